//! The command line.

use clap::Args;
use core_cib_model::options::{self, Daemon};
use std::ffi::OsString;
use sys_pacemaker_daemon::arguments::{self, Command};

/// Elects the DC, lets nodes join, and carries out what the scheduler plans
///
/// With the argument `metadata`, it describes its cluster options as XML and exits.
#[derive(Args)]
struct Arguments;

/// Reads the arguments. The daemon's only option is how often `--verbose` was given.
pub(crate) fn parse(words: impl Iterator<Item = OsString>) -> Command<u8> {
    arguments::parse("pacemaker-controld", words, |Arguments, line| {
        if line.has_operand("metadata") {
            Command::Print(options::metadata(Daemon::Controller, sys_pacemaker_daemon::nearest_release()))
        } else if line.has_operand("version") {
            // crmsh reads this
            Command::Print(format!("CRM Version: {}\n", arguments::version()))
        } else {
            line.run_without_operands(line.verbose)
        }
    })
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
        let version = format!("CRM Version: {} (", sys_pacemaker_daemon::nearest_release().version());
        assert!(matches!(parsed(&["version"]), Command::Print(text) if text.starts_with(&version)));
    }
}
