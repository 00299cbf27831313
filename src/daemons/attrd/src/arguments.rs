//! The command line.

use std::ffi::OsString;
use sys_pcmk::arguments::{Command, CommandLine, VERBOSE, VERSION};

const COMMAND_LINE: CommandLine = CommandLine {
    program: "pacemaker-attrd",
    description: "Keeps the transient attributes of nodes, and writes them to the CIB.",
    options: &[VERSION, VERBOSE],
};

/// Reads the arguments. The daemon's only option is how often `--verbose` was given.
pub(crate) fn parse(arguments: impl Iterator<Item = OsString>) -> Command<u8> {
    match COMMAND_LINE.parse(arguments) {
        Ok(parsed) => {
            let verbose = u8::try_from(parsed.options.len()).unwrap_or(u8::MAX);
            parsed.mistakes.map_or(Command::Run(verbose), Command::Refuse)
        }
        Err(text) => Command::Print(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_verbose_is_an_option() {
        let parsed = |arguments: &[&str]| parse(arguments.iter().map(OsString::from));
        assert_eq!(parsed(&["-VV", "--verbose"]), Command::Run(3));
        assert!(matches!(parsed(&["-x"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["--version"]), Command::Print(_)));
    }
}
