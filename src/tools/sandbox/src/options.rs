//! The command line.

use crate::{Result, orders};
use clap::value_parser;
use std::{ffi::OsString, path::PathBuf};

/// The exit status when the sandbox itself fails, as with env(1) and timeout(1).
pub const FAILED: u8 = 125;

/// Maximum numbers of members, remote nodes and links.
const NODES_MAX: i64 = 16;
const REMOTES_MAX: i64 = 8;
const LINKS_MAX: i64 = 8;

/// Maximum length of a sandbox's name, which must fit into the address of a socket.
const NAME_MAX: usize = 64;

const USAGE: &str = "\
systole-sandbox [OPTIONS] -- COMMAND...
       systole-sandbox [OPTIONS] --cib FILE --trial RESOURCE
       systole-sandbox up NAME [OPTIONS]
       systole-sandbox down NAME
       systole-sandbox [--name NAME] ORDER...";

/// The orders that a playground lacks.
pub(crate) const OWN_ORDERS: &str = "\
fill NODE, free NODE          fill a node's disk, or give it its space back
repair                        remove all faults, and boot the nodes that are off
reset                         return all nodes to the state after the start";

/// Runs a command in a throw-away cluster of real daemons, without root
#[derive(Debug, clap::Parser)]
#[command(
    name = "systole-sandbox",
    version,
    override_usage = USAGE,
    after_help = format!("Orders, from inside a sandbox, or with --name or $SYSTOLE_SANDBOX:\n{}\n{OWN_ORDERS}", orders::HELP)
)]
pub struct Options {
    /// Start this many nodes: n1, n2 and so on [default: 1, or 3 for a trial]
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u8).range(1..=NODES_MAX))]
    nodes: Option<u8>,
    /// Also start this many remote nodes: r1, r2 and so on
    #[arg(long, value_name = "COUNT", default_value_t = 0, value_parser = value_parser!(u8).range(..=REMOTES_MAX))]
    pub(crate) remotes: u8,
    /// Connect the hosts by this many networks, with a link of Corosync on each
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = value_parser!(u8).range(1..=LINKS_MAX))]
    pub(crate) links: u8,
    /// Run a quorum device on `client`
    #[arg(long)]
    pub(crate) qdevice: bool,
    /// Run the distribution's Corosync and Pacemaker instead of Systole
    #[arg(long)]
    pub(crate) upstream: bool,
    /// Do not start Pacemaker
    #[arg(long, conflicts_with_all = ["agents", "cib", "fence_agent", "remotes"])]
    pub(crate) corosync_only: bool,
    /// Use this corosync.conf
    #[arg(long, value_name = "FILE")]
    pub(crate) corosync_conf: Option<PathBuf>,
    /// Change a setting of corosync.conf, as in totem.token=1000; may be repeated
    #[arg(long = "corosync-set", value_name = "KEY=VALUE")]
    pub(crate) corosync_settings: Vec<String>,
    /// Install this OCF agent as ocf:sandbox:NAME; may be repeated
    #[arg(long = "agent", value_name = "FILE")]
    pub(crate) agents: Vec<PathBuf>,
    /// Install this fence agent, and fence with it
    #[arg(long, value_name = "FILE")]
    pub(crate) fence_agent: Option<PathBuf>,
    /// Validate and add the configuration in this CIB file, or with `-` in standard input
    #[arg(long, value_name = "FILE")]
    pub(crate) cib: Option<PathBuf>,
    /// Run this script on one node after another before the daemons start
    #[arg(long, value_name = "FILE")]
    pub(crate) setup: Option<PathBuf>,
    /// Run the command on this node, or on `client`, which is outside the cluster and never loses its power [default: n1]
    #[arg(long, value_name = "NODE", conflicts_with_all = ["chaos", "name", "trial"])]
    on: Option<String>,
    /// Keep each node's logs and state in this directory, which must be new or empty
    #[arg(long, value_name = "DIRECTORY")]
    pub(crate) logs: Option<PathBuf>,
    /// Let the nodes change this file or directory, like the working directory and /tmp; may be repeated
    #[arg(long = "share", value_name = "PATH")]
    pub(crate) shares: Vec<PathBuf>,
    /// Apply random faults while the command runs on `client`, and then repair them
    #[arg(long, value_name = "SEED", conflicts_with_all = ["name", "trial"])]
    #[allow(clippy::option_option, reason = "clap's form of an option whose value is optional")]
    pub(crate) chaos: Option<Option<u64>>,
    /// Instead of a command, test how this resource starts, moves and recovers
    #[arg(long, value_name = "RESOURCE", requires = "cib", conflicts_with_all = ["command", "name"])]
    pub(crate) trial: Option<String>,
    /// Also write the result of the trial to this file, as JUnit XML
    #[arg(long, value_name = "FILE", requires = "trial")]
    pub(crate) junit: Option<PathBuf>,
    /// With `up`: end the sandbox when this process exits [default: the caller]
    #[arg(long, value_name = "PID", requires = "name", value_parser = value_parser!(u32).range(1..))]
    pub(crate) owner: Option<u32>,
    /// The name after `up`.
    #[arg(long = "up", value_name = "NAME", hide = true, conflicts_with = "command", value_parser = check_name)]
    pub(crate) name: Option<String>,
    /// The command, whose exit status becomes the sandbox's
    #[arg(last = true, required_unless_present_any = ["name", "trial"])]
    pub(crate) command: Vec<OsString>,
}

impl Options {
    /// Returns the number of members.
    pub(crate) fn size(&self) -> usize {
        self.nodes.unwrap_or(if self.trial.is_some() { 3 } else { 1 }).into()
    }

    /// Returns the host of the command.
    pub(crate) fn host(&self) -> &str {
        self.on.as_deref().unwrap_or(if self.chaos.is_some() { "client" } else { "n1" })
    }
}

/// Returns the name of a sandbox if it is valid.
pub(crate) fn check_name(name: &str) -> Result<String> {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "._-".contains(letter);
    if name.is_empty() || name.len() > NAME_MAX || !name.chars().all(is_allowed) {
        return Err(format!("a sandbox's name has 1 to {NAME_MAX} letters, digits, dots, dashes and underscores"));
    }
    Ok(name.to_owned())
}
