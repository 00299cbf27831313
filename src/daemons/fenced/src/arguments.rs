//! The command line.

use clap::Args;
use core_types::Change;
use std::{ffi::OsString, path::PathBuf};
use sys_pacemaker_daemon::arguments::{self, Command};

/// Turns off or restarts nodes that the cluster has lost
///
/// With the argument `metadata`, it describes the parameters of all devices as XML and exits.
#[derive(Args)]
struct Arguments {
    /// Fence without a cluster; since pacemaker 3.0, the same as -c
    #[arg(short, long)]
    stand_alone: bool,
    /// Run without the CIB manager, for tests
    #[arg(short = 'c', long)]
    stand_alone_w_cpg: bool,
    /// Also log to this file
    #[arg(short, long, value_name = "FILE")]
    logfile: Vec<PathBuf>,
}

/// Options for running the daemon.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Options {
    /// Whether there are no other fencers.
    pub(crate) is_alone: bool,
    /// Whether devices and levels come only from clients.
    pub(crate) ignores_cib: bool,
    pub(crate) log_files: Vec<PathBuf>,
    pub(crate) verbose: u8,
}

/// Reads the arguments. The last one of `-s` and `-c` counts.
pub(crate) fn parse(words: impl Iterator<Item = OsString>) -> Command<Options> {
    arguments::parse("pacemaker-fenced", words, |own: Arguments, line| {
        let release = sys_pacemaker_daemon::nearest_release();
        if line.has_operand("metadata") {
            return Command::Print(core_fencer::metadata(release));
        }
        let has_peers =
            release.has(Change::StandAloneFencerHasPeers) || line.has_in_order(["stand_alone", "stand_alone_w_cpg"]);
        line.run_without_operands(Options {
            is_alone: own.stand_alone && !has_peers,
            ignores_cib: own.stand_alone_w_cpg || (own.stand_alone && has_peers),
            log_files: own.logfile,
            verbose: line.verbose,
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Command<Options> {
        parse(arguments.iter().map(OsString::from))
    }

    #[test]
    fn options_select_what_the_fencer_is_connected_to() {
        let has_peers = sys_pacemaker_daemon::nearest_release().has(Change::StandAloneFencerHasPeers);
        let alone = Options { is_alone: !has_peers, ignores_cib: has_peers, ..Options::default() };
        assert_eq!(parsed(&["-s"]), Command::Run(alone));
        let tested = Options { ignores_cib: true, log_files: vec!["/a".into()], verbose: 1, ..Options::default() };
        assert_eq!(parsed(&["-c", "-V", "-l", "/a"]), Command::Run(tested));
        assert_eq!(
            parsed(&["Metadata"]),
            Command::Print(core_fencer::metadata(sys_pacemaker_daemon::nearest_release()))
        );
        assert!(matches!(parsed(&["other"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["-x"]), Command::Refuse(_)));
    }
}
