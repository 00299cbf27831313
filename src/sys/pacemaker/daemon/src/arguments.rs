//! The command line of pacemaker's daemons (`lib/common/cmdline.c`, 2.1.5).

use crate::exit;
use core_types::{
    PACEMAKER_VERSION,
    arguments::{Argument, Arguments, OptionSpec},
};
use std::ffi::OsString;
use std::process::ExitCode;

/// `--help`, which every daemon has.
const HELP: OptionSpec = option(0, "help", "This text");
/// The help text also shows `-?`, but it counts as a mistake: getopt(3) returns it for all mistakes.
const QUESTION_MARK: OptionSpec = OptionSpec { short: b'?', long: None, takes_value: false, help: "" };
/// `--version`
pub const VERSION: OptionSpec = option(b'$', "version", "Version information");
/// `--verbose`
pub const VERBOSE: OptionSpec = option(b'V', "verbose", "Increase debug output");

/// Returns the versions of pacemaker and Systole. Scripts read from it which version of pacemaker a daemon is compatible with.
#[must_use]
pub fn version() -> String {
    format!("{PACEMAKER_VERSION} (Systole {})", env!("CARGO_PKG_VERSION"))
}

/// Creates an option without a value.
#[must_use]
pub const fn option(short: u8, long: &'static str, help: &'static str) -> OptionSpec {
    OptionSpec { short, long: Some(long), takes_value: false, help }
}

/// Creates an option with a value.
#[must_use]
pub const fn option_with_value(short: u8, long: &'static str, help: &'static str) -> OptionSpec {
    OptionSpec { takes_value: true, ..option(short, long, help) }
}

/// What a daemon accepts on its command line.
#[derive(Clone, Copy, Debug)]
pub struct CommandLine {
    /// Name of the program.
    pub program: &'static str,
    /// What the program does.
    pub description: &'static str,
    /// Options in the order of the help text, without `--help`.
    pub options: &'static [OptionSpec],
}

/// Parsed arguments.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parsed {
    /// Options by their short names, in order, with their values.
    pub options: Vec<(u8, Option<OsString>)>,
    /// Arguments that belong to no option.
    pub operands: Vec<OsString>,
    /// Text for standard error if there are mistakes.
    pub mistakes: Option<String>,
}

/// What a command line requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command<O> {
    /// Run the daemon with these options.
    Run(O),
    /// Print a text.
    Print(String),
    /// Print a text about mistakes to standard error.
    Refuse(String),
}

impl CommandLine {
    /// Returns the text for `--help`. It also follows the description of mistakes.
    #[must_use]
    pub fn help(&self) -> String {
        let CommandLine { program, description, .. } = self;
        let mut text =
            format!("{program} - {description}\nUsage: {program} [options]\nOptions:\n -?, --help\t\t{}\n", HELP.help);
        for option in self.options {
            let (long, value) = (option.long.unwrap_or_default(), if option.takes_value { "=value" } else { "" });
            text += &format!(" -{}, --{long}{value}\t\t{}\n", char::from(option.short), option.help);
        }
        text
    }

    /// Parses arguments.
    ///
    /// # Errors
    /// The text to print for `--help` or `--version`.
    pub fn parse(&self, arguments: impl Iterator<Item = OsString>) -> Result<Parsed, String> {
        let known = [self.options, &[HELP, QUESTION_MARK]].concat();
        let (mut parsed, mut mistakes, mut is_wrong) = (Parsed::default(), String::new(), false);
        for argument in Arguments::new(&known, arguments) {
            match argument {
                Argument::Option(letter, _) if letter == HELP.short => return Err(self.help()),
                Argument::Option(letter, _) if letter == VERSION.short => {
                    return Err(format!("Pacemaker {}\n", version()));
                }
                Argument::Option(letter, _) if letter == QUESTION_MARK.short => is_wrong = true,
                Argument::Option(letter, value) => parsed.options.push((letter, value)),
                Argument::Operand(operand) => parsed.operands.push(operand),
                Argument::Mistake(reason) => {
                    is_wrong = true;
                    mistakes += &format!("{}: {reason}\n", self.program);
                }
            }
        }
        parsed.mistakes = is_wrong.then(|| mistakes + &self.help());
        Ok(parsed)
    }
}

impl<O> Command<O> {
    /// Prints a text, or runs the daemon with `run`. Returns the exit code.
    pub fn execute(self, run: impl FnOnce(O) -> u8) -> ExitCode {
        let code = match self {
            Command::Run(options) => run(options),
            Command::Print(text) => {
                sys_os::print(&text);
                exit::OK
            }
            Command::Refuse(text) => {
                sys_os::print_error(format_args!("{text}"));
                exit::USAGE
            }
        };
        ExitCode::from(code)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMMAND_LINE: CommandLine = CommandLine {
        program: "it",
        description: "a test",
        options: &[VERSION, VERBOSE, option_with_value(b'l', "logfile", "Log there")],
    };

    fn parsed(arguments: &[&str]) -> Result<Parsed, String> {
        COMMAND_LINE.parse(arguments.iter().map(OsString::from))
    }

    #[test]
    fn help_lists_all_options() {
        let help = parsed(&["-V", "--help"]).unwrap_err();
        let expected = "it - a test\nUsage: it [options]\nOptions:\n -?, --help\t\tThis text\n \
                        -$, --version\t\tVersion information\n -V, --verbose\t\tIncrease debug output\n \
                        -l, --logfile=value\t\tLog there\n";
        assert_eq!(help, expected);
    }

    #[test]
    fn mistakes_are_followed_by_the_help_text() {
        let mistakes = |arguments: &[&str]| parsed(arguments).unwrap().mistakes;
        assert_eq!(mistakes(&["-V", "-lx", "operand"]), None);
        assert_eq!(mistakes(&["-?"]), Some(COMMAND_LINE.help()));
        let text = "it: invalid option -- 'x'\nit: unrecognized option '--no'\n".to_owned();
        assert_eq!(mistakes(&["-x", "--no"]), Some(text + &COMMAND_LINE.help()));
        assert_eq!(
            parsed(&["-$"]),
            Err(concat!("Pacemaker 2.1.5 (Systole ", env!("CARGO_PKG_VERSION"), ")\n").to_owned())
        );
    }
}
