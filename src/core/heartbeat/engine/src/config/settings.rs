//! The values of ha.cf. The module `hacf` reads them.

use crate::config::{medium::Medium, problem::Problem};
use core_heartbeat_messages::{Compression, NodeName};
use core_log::Facility;
use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

/// The content of ha.cf, with defaults. It is the same for all nodes.
#[derive(Clone, Debug)]
pub struct Config {
    /// The cluster's name (`cluster`).
    pub cluster: String,
    /// The nodes in the file's order, without ping nodes; at least one.
    pub nodes: Vec<NodeName>,
    /// The media in the file's order, with ping nodes; at least one.
    pub media: Vec<Medium>,
    /// The line of each medium.
    pub media_lines: Vec<usize>,
    /// Intervals and timeouts.
    pub timers: Timers,
    /// The hops that a message may take beyond the number of nodes.
    pub hopfudge: u8,
    /// What manages resources (`pacemaker`, `crm`).
    pub manager: Manager,
    /// Whether groups return to their node.
    pub auto_failback: Failback,
    /// The fence devices of all nodes; see [`Config::stonith_of`].
    pub stonith: Vec<Stonith>,
    /// The programs of `respawn` and `failfast`, in the order of their start.
    pub children: Vec<Child>,
    /// The rules by client name, with the built-in ones. `anon` is for clients without a name, and `default` for
    /// names without a rule.
    pub apiauth: BTreeMap<String, Access>,
    /// The watchdog device.
    pub watchdog: Option<PathBuf>,
    /// What is logged where.
    pub logging: Logging,
    /// Whether the daemon locks its memory and runs with a real-time priority.
    pub realtime: bool,
    /// That priority, from 1 to 99.
    pub rtprio: Option<u8>,
    /// Whether the daemon and its children may dump core.
    pub coredumps: bool,
    /// The algorithm for large messages.
    pub compression: Compression,
    /// The size in bytes above which a message is large.
    pub compression_threshold: usize,
    /// Whether whole messages are compressed, and not only marked fields.
    pub traditional_compression: bool,
    /// The origin of the node's UUID.
    pub uuidfrom: UuidSource,
    /// The origin of the node's generation.
    pub hbgenmethod: GenerationSource,
    /// The variables of `env`, without the prefix `HA_`; see [`Config::environment`].
    pub env: BTreeMap<String, String>,
    /// What is accepted but has no effect or should be changed.
    pub warnings: Vec<Problem>,
    pub(crate) file: String,
    pub(crate) parameters: BTreeMap<&'static str, String>,
    /// The last line of each directive in the file.
    pub(crate) lines: BTreeMap<String, usize>,
}

impl Config {
    /// Returns the answer to `cl_status hbparameter`: a directive's value as written, or its default.
    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters.get(if name == "crm" { "pacemaker" } else { name }).map(String::as_str)
    }

    /// Returns the names and values of all parameters.
    pub fn parameters(&self) -> impl Iterator<Item = (&str, &str)> {
        self.parameters.iter().map(|(name, value)| (*name, value.as_str()))
    }

    /// Returns the variables for scripts and children: `HA_NAME` for each parameter and each `env`.
    pub fn environment(&self) -> impl Iterator<Item = (String, &str)> {
        let own = self.env.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        own.chain(self.parameters()).map(|(name, value)| (format!("HA_{name}"), value))
    }

    /// Returns the names of the directives that the file contains.
    pub fn directives(&self) -> impl Iterator<Item = &str> {
        self.lines.keys().map(String::as_str)
    }

    /// Returns a problem in the last line with this directive, or in the whole file if there is none.
    pub fn problem(&self, directive: &str, reason: impl Into<String>) -> Problem {
        self.problem_in(self.lines.get(directive).copied(), reason)
    }

    /// Returns a problem in a line of the file.
    pub fn problem_in(&self, line: impl Into<Option<usize>>, reason: impl Into<String>) -> Problem {
        Problem::new(&self.file, line, reason)
    }

    /// Returns the node with this host name. Fails if there is none.
    pub fn local_node(&self, host: &str) -> Result<&NodeName, Problem> {
        let missing = || self.problem("node", format!("this host is not listed; add \"node {host}\" (see uname -n)"));
        self.node(host).ok_or_else(missing)
    }

    /// Returns the node with this name, in any case.
    pub fn node(&self, name: &str) -> Option<&NodeName> {
        let name = NodeName::new(name);
        self.nodes.iter().find(|node| **node == name)
    }

    /// Returns the other node of a pair, or `None` if `node` is alone.
    pub fn peer_of(&self, node: &NodeName) -> Option<&NodeName> {
        self.nodes.iter().find(|name| *name != node)
    }

    /// Returns the device with which `node` fences its peers: the last one that it may use.
    pub fn stonith_of(&self, node: &NodeName) -> Option<&Stonith> {
        self.stonith.iter().rfind(|device| device.host.as_ref().is_none_or(|host| host == node))
    }
}

/// Intervals and timeouts, in whole milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timers {
    /// The interval of heartbeats.
    pub keepalive: Duration,
    /// The silence after which a heartbeat is late.
    pub warntime: Duration,
    /// The silence after which a node is dead; more than two intervals.
    pub deadtime: Duration,
    /// The same for ping nodes.
    pub deadping: Duration,
    /// The same after the start; at least `deadtime`.
    pub initdead: Duration,
    /// The longest wait before a missing message is requested.
    pub max_rexmit_delay: Duration,
}

/// The manager of resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Manager {
    /// Heartbeat itself, with haresources.
    Haresources,
    /// Pacemaker. Heartbeat starts ccm, corosync and pacemakerd.
    Pacemaker,
    /// None that Heartbeat starts. It starts only ccm.
    CcmOnly,
}

/// The value of `auto_failback`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failback {
    /// Groups return to their node.
    On,
    /// Groups stay where they are.
    Off,
    /// Groups return, with the older protocol.
    Legacy,
}

/// A fence device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stonith {
    /// The line in ha.cf.
    pub line: usize,
    /// The node that uses the device, or `None` for all nodes. This is not the node that it fences.
    pub host: Option<NodeName>,
    /// The plugin of cluster-glue, such as `external/ipmi`.
    pub plugin: String,
    /// The plugin's parameters.
    pub parameters: StonithParameters,
}

/// The values of a plugin's parameters, in the plugin's order. They may contain passwords.
#[derive(Clone, PartialEq, Eq)]
pub enum StonithParameters {
    /// A file with the values (`stonith`).
    File(PathBuf),
    /// The values (`stonith_host`).
    Inline(String),
}

impl fmt::Debug for StonithParameters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StonithParameters::File(path) => f.debug_tuple("File").field(path).finish(),
            StonithParameters::Inline(_) => f.debug_tuple("Inline").finish_non_exhaustive(),
        }
    }
}

/// A program that runs as long as the daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Child {
    /// The line in ha.cf.
    pub line: usize,
    /// The name of its user.
    pub user: String,
    /// The command for the shell. It starts with an absolute path.
    pub command: String,
    /// What follows its exit.
    pub on_exit: OnExit,
}

impl Child {
    /// Returns the program's path.
    pub fn program(&self) -> &str {
        crate::config::lines::split_word(&self.command).0
    }
}

/// The reaction to the exit of a child.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnExit {
    /// The program starts again (`respawn`).
    Respawn,
    /// The machine reboots (`failfast`).
    Reboot,
}

/// The users and groups that may sign on with a client name. One match is enough.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Access {
    /// Names of users.
    pub users: Vec<String>,
    /// Names of groups.
    pub groups: Vec<String>,
}

/// The targets and the detail of the log. There is at least one target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Logging {
    /// The facility for syslog, if that is a target.
    pub facility: Option<Facility>,
    /// The file for all but debug messages.
    pub logfile: Option<PathBuf>,
    /// The file for all messages.
    pub debugfile: Option<PathBuf>,
    /// The debug level.
    pub debug: u8,
    /// Whether invalid packets are logged.
    pub log_badpack: bool,
}

/// The value of `uuidfrom`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UuidSource {
    /// A random UUID, stored in `hb_uuid`.
    File,
    /// The node's name.
    NodeName,
}

/// The value of `hbgenmethod`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GenerationSource {
    /// A counter, stored in `hb_generation`.
    File,
    /// The time of the start.
    Time,
}
