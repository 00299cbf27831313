//! The command line.

use crate::orders;
use std::{ffi::OsString, path::PathBuf};

/// The exit status when the sandbox itself fails, as with env(1) and timeout(1).
pub const FAILED: u8 = 125;

/// Maximum number of nodes.
const NODES_MAX: i64 = 16;

/// Runs a command in a throw-away cluster of real daemons, without root
#[derive(Debug, clap::Parser)]
#[command(
    name = "systole-sandbox",
    version,
    override_usage = "systole-sandbox [OPTIONS] -- COMMAND...\n       systole-sandbox ORDER...",
    after_help = format!("Orders, from inside a sandbox:\n{}", orders::HELP)
)]
pub struct Options {
    /// Start this many nodes: n1, n2 and so on
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=NODES_MAX))]
    pub(crate) nodes: u8,
    /// Install this OCF agent as ocf:sandbox:NAME; may be repeated
    #[arg(long = "agent", value_name = "FILE")]
    pub(crate) agents: Vec<PathBuf>,
    /// Add the configuration in this CIB file
    #[arg(long, value_name = "FILE")]
    pub(crate) cib: Option<PathBuf>,
    /// Do not start Pacemaker
    #[arg(long, conflicts_with_all = ["agents", "cib"])]
    pub(crate) corosync_only: bool,
    /// Run the command on this node, or on `client`, which is outside the cluster and never loses its power
    #[arg(long, value_name = "NODE", default_value = "n1")]
    pub(crate) on: String,
    /// Keep each node's logs and state in this directory, which must be new or empty
    #[arg(long, value_name = "DIRECTORY")]
    pub(crate) logs: Option<PathBuf>,
    /// Let the nodes change this file or directory, like the working directory and /tmp; may be repeated
    #[arg(long = "share", value_name = "PATH")]
    pub(crate) shares: Vec<PathBuf>,
    /// Be the process that owns the nodes.
    #[arg(long = "server", hide = true)]
    pub is_server: bool,
    /// The command, whose exit status becomes the sandbox's
    #[arg(last = true, required = true)]
    pub(crate) command: Vec<OsString>,
}
