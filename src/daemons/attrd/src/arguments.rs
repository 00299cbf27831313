//! The command line.

use clap::Args;
use std::ffi::OsString;
use sys_pacemaker_daemon::arguments::{self, Command};

/// Keeps the transient attributes of nodes, and writes them to the CIB
#[derive(Args)]
struct Arguments;

/// Reads the arguments. The daemon's only option is how often `--verbose` was given.
pub(crate) fn parse(words: impl Iterator<Item = OsString>) -> Command<u8> {
    arguments::parse("pacemaker-attrd", words, |Arguments, line| Command::Run(line.verbose))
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
