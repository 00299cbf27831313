//! Tests whether a node is ready to take over. It decides what to ask a [`Host`], and what the answers mean.
//!
//! Only queries run, one at a time: `meta-data` and `validate-all` of resource agents, the read-only actions of fence agents, and
//! tools that print a state. Resources that are disabled or unmanaged are left alone, because somebody may be working on them.

mod devices;
mod messages;
mod needs;
mod node;
mod resources;
mod storage;

pub use node::PACEMAKER_SETTINGS;

use crate::{
    NodeReport, Surroundings,
    readiness::{report::Warning, subjects::epoch_of},
};
use core_fencer::Coverage;
use core_status::{NodeIndex, Status};
use std::time::Duration;

/// Timeout for a tool that prints a state, and for metadata.
const TOOL_TIMEOUT: Duration = Duration::from_secs(20);
/// Longest timeout for an agent, in milliseconds.
const AGENT_TIMEOUT_MAX: i64 = 120_000;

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
}

impl Site<'_> {
    fn run_tool(&self, program: &str, arguments: &[&str]) -> Option<Reply> {
        let arguments = arguments.iter().map(|argument| (*argument).to_owned()).collect();
        self.host.run(&Query { program: program.to_owned(), arguments, timeout: TOOL_TIMEOUT, ..Query::default() }).ok()
    }

    /// Returns whether a tool exits with an error. A tool that is missing or hangs proves nothing.
    fn fails(&self, program: &str, arguments: &[&str]) -> bool {
        self.run_tool(program, arguments).is_some_and(|reply| reply.code != 0)
    }

    fn read_text(&self, path: &str) -> String {
        String::from_utf8_lossy(&self.host.read(path).unwrap_or_default()).into_owned()
    }
}

/// Returns the timeout of an agent for a configured one in milliseconds.
fn agent_timeout(millis: Option<i64>) -> Duration {
    let positive = millis.filter(|millis| *millis > 0);
    positive.map_or(TOOL_TIMEOUT, |millis| Duration::from_millis(millis.min(AGENT_TIMEOUT_MAX).unsigned_abs()))
}

fn warning(subject: &str, text: impl Into<String>, advice: impl Into<String>) -> Warning {
    Warning { subject: subject.to_owned(), text: text.into(), advice: advice.into() }
}

/// Tests the node on which `host` is.
#[must_use]
pub fn verify(status: &Status, node: NodeIndex, surroundings: &Surroundings, host: &dyn Host) -> NodeReport {
    let site = Site { status, node, surroundings, host };
    let coverage = Coverage::read(&status.input, surroundings.sbd_timeout());
    let mut report = NodeReport { at: status.input.now.timestamp(), epoch: epoch_of(status), ..NodeReport::default() };

    // If the time runs out, what all resources depend on has been tested.
    node::test(site, &coverage, &mut report);
    devices::test(site, &coverage, &mut report);
    resources::test(site, &mut report);
    report
}
