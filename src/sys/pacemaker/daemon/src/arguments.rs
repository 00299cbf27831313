//! The command line of pacemaker's daemons.

use crate::exit;
use clap::{ArgAction, ArgMatches, Args, FromArgMatches};
use std::{ffi::OsString, process::ExitCode};

/// Returns the versions of pacemaker and Systole. Scripts read from it which version of pacemaker a daemon is compatible with.
#[must_use]
pub fn version() -> String {
    format!("{} (Systole {})", crate::nearest_release().version(), env!("CARGO_PKG_VERSION"))
}

#[derive(Args)]
struct Common {
    /// Log more; repeat it for more details
    #[arg(short = 'V', long, action = ArgAction::Count)]
    verbose: u8,
    /// Print the version and exit
    #[arg(short = '$', long)]
    version: bool,
    /// Describe the options and exit
    #[arg(long, action = ArgAction::Help)]
    help: (),
    #[arg(hide = true)]
    operands: Vec<OsString>,
}

/// What a command line says, apart from a daemon's own options.
#[derive(Debug)]
pub struct CommandLine {
    program: &'static str,
    /// How often `--verbose` was given.
    pub verbose: u8,
    operands: Vec<OsString>,
    matches: ArgMatches,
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

/// Reads the arguments after a program's name. Unless they are wrong, or ask for help or the version, `choose` gets them.
pub fn parse<A: Args, O>(
    program: &'static str,
    arguments: impl Iterator<Item = OsString>,
    choose: impl FnOnce(A, CommandLine) -> Command<O>,
) -> Command<O> {
    let known = Common::augment_args(A::augment_args(clap::Command::new(program)));
    let known = known.no_binary_name(true).disable_help_flag(true).args_override_self(true).infer_long_args(true);
    let read = |matches| Ok((A::from_arg_matches(&matches)?, Common::from_arg_matches(&matches)?, matches));
    match known.after_help(format!("More: man {program}")).try_get_matches_from(arguments).and_then(read) {
        Ok((_, common, _)) if common.version => Command::Print(format!("Pacemaker {}\n", version())),
        Ok((own, Common { verbose, operands, .. }, matches)) => {
            choose(own, CommandLine { program, verbose, operands, matches })
        }
        Err(mistake) if mistake.use_stderr() => Command::Refuse(format!("{program}: {mistake}")),
        Err(help) => Command::Print(help.to_string()),
    }
}

impl CommandLine {
    /// Returns whether this word, in any case, is the only one that belongs to no option.
    #[must_use]
    pub fn has_operand(&self, word: &str) -> bool {
        matches!(&self.operands[..], [one] if one.eq_ignore_ascii_case(word))
    }

    /// Returns whether the flags with these ids are both given, in this order.
    #[must_use]
    pub fn has_in_order(&self, ids: [&str; 2]) -> bool {
        ids.iter().all(|id| self.matches.get_flag(id)) && ids.map(|id| self.matches.index_of(id)).is_sorted()
    }

    /// Runs the daemon, unless a word belongs to no option.
    #[must_use]
    pub fn run_without_operands<O>(&self, options: O) -> Command<O> {
        self.operands.first().map_or(Command::Run(options), |word| {
            Command::Refuse(format!("{0}: unexpected argument {1}; see {0} --help\n", self.program, word.display()))
        })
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

    /// Tests
    #[derive(Args)]
    struct Own {
        #[arg(short)]
        one: bool,
        #[arg(short)]
        two: bool,
    }

    fn parsed(arguments: &[&str]) -> Command<(u8, [bool; 3])> {
        parse("it", arguments.iter().map(OsString::from), |Own { one, two }, line| {
            line.run_without_operands((line.verbose, [one, two, line.has_in_order(["one", "two"])]))
        })
    }

    #[test]
    fn options_may_be_joined_repeated_and_abbreviated() {
        assert_eq!(parsed(&["-VVot", "--verb"]), Command::Run((3, [true; 3])));
        assert_eq!(parsed(&["-oto"]), Command::Run((0, [true, true, false])));
        assert_eq!(parsed(&["-o"]), Command::Run((0, [true, false, false])));
    }

    #[test]
    fn help_and_version_are_printed_and_mistakes_named() {
        assert!(matches!(parsed(&["--help"]), Command::Print(text) if text.starts_with("Tests\n\nUsage: it")));
        assert_eq!(parsed(&["-$"]), Command::Print(format!("Pacemaker {}\n", version())));
        for word in ["-x", "--no", "other"] {
            assert!(matches!(parsed(&[word]), Command::Refuse(text) if text.contains(word)), "{word}");
        }
    }
}
