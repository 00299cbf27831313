//! The command line.

use clap::Args;
use std::{ffi::OsString, path::PathBuf};
use sys_pacemaker_daemon::arguments::{self, Command};

/// Keeps the transient attributes of nodes, and writes them to the CIB
#[derive(Args)]
struct Arguments {
    /// Run without the CIB manager, for tests
    #[arg(short, long)]
    stand_alone: bool,
    /// Also log to this file
    #[arg(short, long, value_name = "FILE")]
    logfile: Vec<PathBuf>,
}

/// Options for running the daemon.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Options {
    pub(crate) has_cib: bool,
    pub(crate) log_files: Vec<PathBuf>,
    /// How often `--verbose` was given.
    pub(crate) verbose: u8,
}

/// Reads the arguments.
pub(crate) fn parse(words: impl Iterator<Item = OsString>) -> Command<Options> {
    arguments::parse("pacemaker-attrd", words, |own: Arguments, line| {
        Command::Run(Options { has_cib: !own.stand_alone, log_files: own.logfile, verbose: line.verbose })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_options_are_read() {
        let parsed = |arguments: &[&str]| parse(arguments.iter().map(OsString::from));
        assert_eq!(
            parsed(&["-VV", "--verbose"]),
            Command::Run(Options { has_cib: true, log_files: Vec::new(), verbose: 3 })
        );
        assert!(matches!(parsed(&["-x"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["--version"]), Command::Print(_)));
    }
}
