//! The command line.

use std::ffi::OsString;
use sys_pcmk::arguments::{Command, CommandLine, VERBOSE, VERSION, version};

const COMMAND_LINE: CommandLine = CommandLine {
    program: "pacemaker-controld",
    description: "Elects the DC, lets nodes join, and carries out what the scheduler plans.\n\
                  With the argument `metadata`, it describes its cluster options as XML and exits.",
    options: &[VERSION, VERBOSE],
};

/// Reads the arguments. The daemon's only option is how often `--verbose` was given.
pub(crate) fn parse(arguments: impl Iterator<Item = OsString>) -> Command<u8> {
    let parsed = match COMMAND_LINE.parse(arguments) {
        Ok(parsed) => parsed,
        Err(text) => return Command::Print(text),
    };
    let verbose = u8::try_from(parsed.options.len()).unwrap_or(u8::MAX);
    match parsed.operands.as_slice() {
        [one] if one.eq_ignore_ascii_case("metadata") => {
            Command::Print(core_controller::metadata(sys_pcmk::nearest_release()))
        }
        // crmsh reads this
        [one] if one.eq_ignore_ascii_case("version") => Command::Print(format!("CRM Version: {}\n", version())),
        [] => parsed.mistakes.map_or(Command::Run(verbose), Command::Refuse),
        operands => COMMAND_LINE.refuse_operands(operands),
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
        assert!(matches!(parsed(&["other"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["metadata"]), Command::Print(_)));
        assert!(matches!(parsed(&["version"]), Command::Print(text) if text.starts_with("CRM Version: 2.1.5 (")));
    }
}
