//! The command line of pacemaker's daemons (`lib/common/cmdline.c`, 2.1.5).

use crate::exit;
use core_types::arguments::{Argument, Arguments, OptionSpec};
use std::ffi::OsString;
use std::process::ExitCode;

/// `--help`, which every daemon has.
const HELP: OptionSpec = option(0, "help", "Describe the options and exit");
/// `-?` prints the help text, but counts as a mistake: getopt(3) returns it for all mistakes.
const QUESTION_MARK: OptionSpec = OptionSpec { short: b'?', long: None, takes_value: false, help: "" };
/// `--version`
pub const VERSION: OptionSpec = option(b'$', "version", "Print the version and exit");
/// `--verbose`
pub const VERBOSE: OptionSpec = option(b'V', "verbose", "Log more; repeat it for more details");
/// `--logfile`
pub const LOG_FILE: OptionSpec = option_with_value(b'l', "logfile", "Also log to this file");

/// Returns the versions of pacemaker and Systole. Scripts read from it which version of pacemaker a daemon is compatible with.
#[must_use]
pub fn version() -> String {
    format!("{} (Systole {})", crate::nearest_release().version(), env!("CARGO_PKG_VERSION"))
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
    /// What the program does, in sentences.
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
        let mut text = format!("Usage: {program} [OPTION]...\n\n{description}\n\n");
        for option in self.options.iter().chain([&HELP]) {
            let letter = char::from(option.short);
            let short = if letter.is_ascii_graphic() { format!("-{letter},") } else { String::new() };
            let value = if option.takes_value { "=VALUE" } else { "" };
            let long = format!("--{}{value}", option.long.unwrap_or_default());
            text += &format!("  {short:3} {long:19}  {}\n", option.help);
        }
        text + &format!("\nMore: man {program}\n")
    }

    /// Refuses a command line because of its operands.
    #[must_use]
    pub fn refuse_operands<O>(&self, operands: &[OsString]) -> Command<O> {
        let words: Vec<_> = operands.iter().map(|operand| operand.to_string_lossy()).collect();
        Command::Refuse(format!("{}: unexpected arguments: {}\n{}", self.program, words.join(" "), self.help()))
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
    /// Prints a text, or runs the daemon with `run`. Returns the exit code. Ends the process if the release is unknown.
    pub fn execute(self, run: impl FnOnce(O) -> u8) -> ExitCode {
        let code = match self {
            Command::Run(options) => {
                let _checked = crate::release();
                run(options)
            }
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
        description: "Tests.",
        options: &[VERSION, VERBOSE, LOG_FILE, option(1, "long", "No letter")],
    };

    fn parsed(arguments: &[&str]) -> Result<Parsed, String> {
        COMMAND_LINE.parse(arguments.iter().map(OsString::from))
    }

    #[test]
    fn help_lists_all_options() {
        let help = parsed(&["-V", "--help"]).unwrap_err();
        let expected = "\
Usage: it [OPTION]...

Tests.

  -$, --version            Print the version and exit
  -V, --verbose            Log more; repeat it for more details
  -l, --logfile=VALUE      Also log to this file
      --long               No letter
      --help               Describe the options and exit

More: man it
";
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
            Err(format!("Pacemaker {} (Systole {})\n", crate::nearest_release().version(), env!("CARGO_PKG_VERSION")))
        );
    }
}
