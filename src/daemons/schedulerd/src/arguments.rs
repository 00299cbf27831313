//! The command line.

use clap::Args;
use core_cib_model::options::{self, Daemon};
use std::ffi::OsString;
use sys_pacemaker_daemon::arguments::{self, Command};

/// Plans the actions that bring the cluster to its configured state
///
/// With the argument `metadata`, it describes its cluster options as XML and exits.
#[derive(Args)]
struct Arguments;

/// Reads the arguments. The daemon's only option is how often `--verbose` was given.
pub(crate) fn parse(words: impl Iterator<Item = OsString>) -> Command<u8> {
    arguments::parse("pacemaker-schedulerd", words, |Arguments, line| {
        if line.has_operand("metadata") {
            return Command::Print(options::metadata(Daemon::Scheduler, sys_pacemaker_daemon::nearest_release()));
        }
        line.run_without_operands(line.verbose)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Command<u8> {
        parse(arguments.iter().map(OsString::from))
    }

    #[test]
    fn the_manual_page_has_each_cluster_option_with_its_default() {
        let page = include_str!("../../../../man/pacemaker-schedulerd.7").replace('\\', "");
        let metadata = options::metadata(Daemon::Scheduler, core_types::Release::OLDEST);
        let parameters: Vec<&str> = metadata.split("<parameter name=\"").skip(1).collect();
        assert!(!parameters.is_empty());
        for parameter in parameters {
            let (name, rest) = parameter.split_once('"').expect("a name");
            let default = rest.split("default=\"").nth(1).and_then(|rest| rest.split('"').next()).expect("a default");
            let entry = page.split(".TP\n").find(|entry| entry.starts_with(&format!(".B {name}\n"))).expect(name);
            assert!(entry.contains(&format!("The default is {default}.")), "{entry}");
        }
    }

    #[test]
    fn only_verbose_is_an_option() {
        assert_eq!(parsed(&["-VV", "--verbose"]), Command::Run(3));
        assert!(matches!(parsed(&["-x"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["other"]), Command::Refuse(_)));
        for text in ["--version", "metadata"] {
            assert!(matches!(parsed(&[text]), Command::Print(_)), "{text}");
        }
    }
}
