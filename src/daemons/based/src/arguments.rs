//! The command line.

use clap::Args;
use core_cib_model::options::{Daemon, metadata};
use std::{ffi::OsString, path::PathBuf};
use sys_pacemaker_daemon::arguments::{self, Command};

/// Keeps the cluster's configuration and status (the CIB) equal on all nodes
///
/// With the argument `metadata`, it describes its cluster options as XML and exits.
#[derive(Args)]
struct Arguments {
    /// Run without a cluster and write nothing to disk, for tests
    #[arg(short, long)]
    stand_alone: bool,
    /// After --stand-alone: write to disk nevertheless
    #[arg(short = 'w', long)]
    disk_writes: bool,
    /// Keep the CIB's files in this folder
    #[arg(short = 'r', long, value_name = "FOLDER")]
    cib_root: Option<PathBuf>,
}

/// Options for running the daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Options {
    pub(crate) stand_alone: bool,
    pub(crate) writes: bool,
    pub(crate) root: Option<PathBuf>,
    pub(crate) verbose: u8,
}

/// Reads the arguments. Ignores all operands except `metadata`, as the reference does.
pub(crate) fn parse(words: impl Iterator<Item = OsString>) -> Command<Options> {
    arguments::parse("pacemaker-based", words, |Arguments { stand_alone, disk_writes, cib_root }, line| {
        if line.has_operand("metadata") {
            return Command::Print(metadata(Daemon::CibManager, sys_pacemaker_daemon::nearest_release()));
        }
        let writes = !stand_alone || (disk_writes && line.has_in_order(["stand_alone", "disk_writes"]));
        Command::Run(Options { stand_alone, writes, root: cib_root, verbose: line.verbose })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Command<Options> {
        parse(arguments.iter().map(OsString::from))
    }

    fn options(arguments: &[&str]) -> Options {
        match parsed(arguments) {
            Command::Run(options) => options,
            other => panic!("{arguments:?}: {other:?}"),
        }
    }

    #[test]
    fn stand_alone_disables_writes_unless_disk_writes_follows() {
        assert!(options(&[]).writes && !options(&["-s"]).writes && options(&["-sw"]).writes);
        assert!(!options(&["-w", "--stand"]).writes);
        assert_eq!(options(&["-VV", "--verbose"]).verbose, 3);
    }

    #[test]
    fn the_cib_root_is_accepted_in_every_form() {
        for arguments in [&["-r", "/x"][..], &["-r/x"], &["--cib-root=/x"], &["--cib", "/x"]] {
            assert_eq!(options(arguments).root, Some("/x".into()), "{arguments:?}");
        }
        assert!(matches!(parsed(&["-r"]), Command::Refuse(_)));
    }

    #[test]
    fn the_operand_metadata_prints_the_cluster_options() {
        assert_eq!(
            parsed(&["metadata"]),
            Command::Print(metadata(Daemon::CibManager, sys_pacemaker_daemon::nearest_release()))
        );
    }
}
