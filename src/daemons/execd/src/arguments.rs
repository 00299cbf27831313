//! The command line.

use crate::Kind;
use clap::Args;
use std::{ffi::OsString, path::PathBuf};
use sys_pacemaker_daemon::arguments::{self, Command};

/// Starts, stops and monitors the resources of this node
#[derive(Args)]
struct Local {
    /// Also log to this file
    #[arg(short, long, value_name = "FILE")]
    logfile: Vec<PathBuf>,
}

/// Runs resources on this host for a cluster that it is no member of
#[derive(Args)]
struct Remote {
    #[command(flatten)]
    local: Local,
    /// Listen on this port instead of 3121
    #[arg(short, long)]
    port: Option<String>,
}

/// Options for running the daemon.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Options {
    pub(crate) log_files: Vec<PathBuf>,
    pub(crate) verbose: u8,
    pub(crate) port: Option<String>,
}

/// Reads the arguments. Ignores operands, as the reference does.
pub(crate) fn parse(kind: Kind, words: impl Iterator<Item = OsString>) -> Command<Options> {
    let run = |local: Local, port, verbose| Command::Run(Options { log_files: local.logfile, verbose, port });
    if kind == Kind::Remote {
        arguments::parse("pacemaker-remoted", words, |Remote { local, port }, line| run(local, port, line.verbose))
    } else {
        arguments::parse("pacemaker-execd", words, |local, line| run(local, None, line.verbose))
    }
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
