//! Tests whether a node is ready to take over. It decides what to ask a [`Host`], and what the answers mean.
//!
//! Only queries run, one at a time: `meta-data` and `validate-all` of resource agents, the read-only actions of fence agents, and
//! tools that print a state. Resources that are disabled or unmanaged are left alone, because somebody may be working on them.
//! Many validations write files or set attributes, so they only run in a sandbox. Tests for single resources run outside it.

mod agent;
mod devices;
mod files;
mod memory;
mod messages;
mod mounts;
mod needs;
mod network;
mod node;
mod plugin;
mod resources;
mod storage;

pub use memory::Memory;
pub use node::PACEMAKER_SETTINGS;

use crate::{
    Certainty, NodeReport, Readiness, Surroundings,
    readiness::{
        report::Warning,
        subjects::{candidates, epoch_of, reconfigured},
    },
};
use core_status::{NodeIndex, Status};
use mounts::Mounts;
use std::{collections::BTreeMap, time::Duration};

/// Timeout for a tool that prints a state, and for metadata.
const TOOL_TIMEOUT: Duration = Duration::from_secs(20);
/// Time after which an agent is killed although its own timeout is longer. It is just above the common setting of 120 s.
const AGENT_TIMEOUT_MAX: Duration = Duration::from_secs(121);

/// A program to run. It has no `Debug`, because it can contain secrets.
#[derive(Clone, Default)]
pub struct Query {
    /// Its path, or a name in the system's directories.
    pub program: String,
    /// Its arguments. They never contain a secret.
    pub arguments: Vec<String>,
    /// Additional environment variables, with their values.
    pub variables: Vec<(Vec<u8>, Vec<u8>)>,
    /// Its standard input.
    pub input: Vec<u8>,
    /// The time after which it is killed.
    pub timeout: Duration,
    /// If it must run in a sandbox, the mount points that it sees there, parents first.
    pub sandbox: Option<Vec<String>>,
    /// Whether it gets the fencer's environment.
    pub is_fence_agent: bool,
}

/// What a program has returned.
#[derive(Clone, Debug, Default)]
pub struct Reply {
    /// Its exit status, or 128 and the number of the signal that killed it.
    pub code: i32,
    /// Its standard output.
    pub stdout: String,
    /// Its standard error.
    pub stderr: String,
    /// Whether the sandbox has kept it from reaching a daemon or another host.
    pub was_refused: bool,
}

/// Why a program has no [`Reply`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoReply {
    /// Its file does not exist.
    Missing,
    /// Its file cannot be executed.
    NotExecutable,
    /// It has exceeded its timeout.
    Timeout,
    /// It was not started, because the whole run is out of time or the host is out of processes.
    NotStarted,
    /// It was not started, because the host cannot provide a sandbox.
    NoSandbox,
    /// It has exceeded its timeout after the sandbox had refused a connection.
    Refused,
}

/// What is known about a file or a directory, after following links.
#[derive(Clone, Debug, Default)]
pub struct FileState {
    /// Its path without links.
    pub real_path: String,
    /// Whether its file system has not answered in time. Nothing else is known then.
    pub is_hanging: bool,
    /// Whether it is an executable file.
    pub is_program: bool,
    /// Whether its owner cannot write to it.
    pub is_read_only: bool,
    /// Whether its file system has next to no space or inodes left.
    pub is_full: bool,
    /// Whether only root can change it, or what its path leads to.
    pub is_root_only: bool,
    /// For a directory, the paths in it. A long list is cut.
    pub entries: Option<Vec<String>>,
}

/// The system of the node that is tested. Each call returns within a deadline.
pub trait Host {
    /// Runs a program as root.
    ///
    /// # Errors
    /// [`NoReply`]
    fn run(&self, query: &Query) -> Result<Reply, NoReply>;
    /// Returns the content of a file. `None` if it cannot be read.
    fn read(&self, path: &str) -> Option<Vec<u8>>;
    /// Returns the state of a path. `None` if it does not exist.
    fn inspect(&self, path: &str) -> Option<FileState>;
    /// Returns the directory of the tests that are installed with this program.
    fn shipped_tests(&self) -> String;
    /// Returns the cluster's configuration at a time since 1970. `None` if the host no longer has it.
    fn configuration_at(&self, time: Duration) -> Option<Status>;
    /// Returns the end of Pacemaker's log.
    fn read_log(&self) -> String;
    /// Returns the value of a parameter that `cibsecret` keeps.
    fn secret(&self, resource: &str, parameter: &str) -> Option<Vec<u8>>;
    /// Returns whether sbd runs.
    fn has_sbd(&self) -> bool;
    /// Returns whether the cluster is fencing a node, or the fencer does not say.
    fn is_fencing(&self) -> bool;
}

/// The node that is tested.
#[derive(Clone, Copy)]
struct Site<'a> {
    status: &'a Status,
    node: NodeIndex,
    surroundings: &'a Surroundings,
    host: &'a dyn Host,
    mounts: &'a Mounts,
}

impl Site<'_> {
    fn run_tool(&self, program: &str, arguments: &[&str]) -> Option<Reply> {
        self.host.run(&tool(program, arguments)).ok()
    }

    /// Returns what a tool prints; nothing if it is missing or hangs.
    fn output_of(&self, program: &str, arguments: &[&str]) -> String {
        self.run_tool(program, arguments).unwrap_or_default().stdout
    }

    /// Returns the query for a tool that can have side effects.
    fn confine(&self, program: &str, arguments: &[&str]) -> Query {
        Query { sandbox: Some(self.mounts.visible.clone()), ..tool(program, arguments) }
    }

    /// Returns whether a tool exits with an error. A tool that is missing or hangs proves nothing.
    fn fails(&self, program: &str, arguments: &[&str]) -> bool {
        self.run_tool(program, arguments).is_some_and(|reply| reply.code != 0)
    }

    fn read_mounts(self) -> Mounts {
        let managed = storage::managed_directories(self);
        Mounts::sort(&self.read_text("/proc/self/mountinfo"), &self.read_text("/etc/fstab"), &managed)
    }

    fn read_text(&self, path: &str) -> String {
        String::from_utf8_lossy(&self.host.read(path).unwrap_or_default()).into_owned()
    }
}

fn tool(program: &str, arguments: &[&str]) -> Query {
    let arguments = arguments.iter().map(|argument| (*argument).to_owned()).collect();
    Query { program: program.to_owned(), arguments, timeout: TOOL_TIMEOUT, ..Query::default() }
}

/// Returns the timeout of an agent for a configured one.
fn agent_timeout(configured: Duration) -> Duration {
    if configured.is_zero() { TOOL_TIMEOUT } else { configured.min(AGENT_TIMEOUT_MAX) }
}

fn warning(subject: &str, text: impl Into<String>, advice: impl Into<String>) -> Warning {
    Warning { subject: subject.to_owned(), text: text.into(), advice: advice.into() }
}

/// Tests the node on which `host` is, and updates its memory.
#[must_use]
pub fn verify(
    status: &Status,
    node: NodeIndex,
    surroundings: &Surroundings,
    host: &dyn Host,
    memory: &mut Memory,
) -> NodeReport {
    let site = Site { status, node, surroundings, host, mounts: &Mounts::default() };
    let site = Site { mounts: &site.read_mounts(), ..site };

    let coverage = surroundings.coverage(&status.input);
    let mut report = NodeReport { at: status.input.now.timestamp(), epoch: epoch_of(status), ..NodeReport::default() };
    report.addresses = network::addresses(site);
    memory.update(site, &coverage, &mut report);

    // If the time runs out, what all resources depend on has been tested.
    node::test(site, &coverage, &mut report);
    devices::test(site, &coverage, &mut report);
    resources::test(site, memory, &mut report);

    let name = &status[node].name;
    let earlier = surroundings.reports.iter().find(|(own, _)| own.eq_ignore_ascii_case(name));
    for (key, tested) in report.results.iter_mut().filter(|(_, tested)| tested.is_skipped) {
        let defect = earlier.and_then(|(_, own)| own.results.get(key)).filter(|own| own.certainty == Certainty::Broken);
        *tested = defect.unwrap_or(tested).clone();
    }

    let own = Surroundings { reports: [(name.clone(), report.clone())].into(), ..Surroundings::default() };
    report.failed =
        Readiness::new(status, &coverage, &own).defects().map(|(_, subject, _)| subject.to_string()).collect();
    report
}

/// Validates the changed parameters of OCF resources on a node, in the sandbox. Returns why those fail that the change breaks.
#[must_use]
pub fn validate_change(
    [old, new]: [&Status; 2],
    name: &str,
    surroundings: &Surroundings,
    host: &dyn Host,
) -> BTreeMap<String, String> {
    let validate = |status: &Status, rsc| {
        let node = status.nodes.find(name)?;
        let is_candidate = candidates(status).iter().any(|(own, nodes)| *own == rsc && nodes.contains(&node));
        let site = Site { status, node, surroundings, host, mounts: &Mounts::default() };
        let site = Site { mounts: &site.read_mounts(), ..site };
        (is_candidate && status.resources.definition(rsc).is_of_class("ocf"))
            .then(|| resources::validate(site, rsc, &storage::Absent::find(site)))
    };
    let judge = |(before, after)| {
        let tested = validate(new, after).filter(|tested| tested.certainty == Certainty::Broken)?;
        validate(old, before).filter(|earlier| earlier.reason != tested.reason)?;
        let reason = format!("with its new parameters on {name}, {}", tested.reason);
        Some((new.resources.definition(after).id.clone(), reason))
    };
    reconfigured(old, new).into_iter().filter_map(judge).collect()
}
