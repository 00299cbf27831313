//! The command line.

use crate::Kind;
use std::ffi::OsString;
use std::path::PathBuf;
use sys_pcmk::arguments::{Command, CommandLine, LOG_FILE, VERBOSE, VERSION, option_with_value};

const LOCAL: CommandLine = CommandLine {
    program: "pacemaker-execd",
    description: "Starts, stops and monitors the resources of this node.",
    options: &[VERSION, VERBOSE, LOG_FILE],
};

const REMOTE: CommandLine = CommandLine {
    program: "pacemaker-remoted",
    description: "Runs resources on this host for a cluster that it is no member of.",
    options: &[VERSION, VERBOSE, LOG_FILE, option_with_value(b'p', "port", "Listen on this port instead of 3121")],
};

/// Options for running the daemon.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Options {
    pub(crate) log_files: Vec<PathBuf>,
    pub(crate) verbose: u8,
    pub(crate) port: Option<String>,
}

/// Reads the arguments. Ignores operands, as the reference does.
pub(crate) fn parse(kind: Kind, arguments: impl Iterator<Item = OsString>) -> Command<Options> {
    let parsed = match (if kind == Kind::Remote { REMOTE } else { LOCAL }).parse(arguments) {
        Ok(parsed) => parsed,
        Err(text) => return Command::Print(text),
    };
    let mut options = Options::default();
    for (letter, value) in parsed.options {
        match letter {
            b'V' => options.verbose = options.verbose.saturating_add(1),
            b'p' => options.port = value.map(|port| port.to_string_lossy().into_owned()),
            _ => options.log_files.extend(value.map(PathBuf::from)),
        }
    }
    parsed.mistakes.map_or(Command::Run(options), Command::Refuse)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Command<Options> {
        parse(Kind::Local, arguments.iter().map(OsString::from))
    }

    #[test]
    fn options_are_read_and_operands_ignored() {
        let options = Options { log_files: vec!["/a".into(), "/b".into()], verbose: 2, port: None };
        assert_eq!(parsed(&["-VV", "-l", "/a", "--logfile=/b", "metadata"]), Command::Run(options));
        assert!(matches!(parsed(&["-p"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["--version"]), Command::Print(_)));
    }
}
