//! Fencing, devices, levels and history, for `stonith_admin` and `pcmk_fence_*()`. Timeouts are in seconds.

use crate::{
    TIMES,
    agents::{self, METADATA_TIMEOUT},
};
use core_admin::{
    monitor::FenceHistory,
    report::{write_list, write_streams},
};
use core_agents::{ExecStatus, Outcome, targets_in};
use core_cib_model::values::{NodeName, Notation};
use core_messages::{
    fencer::{Call, HistoryEntry, Level, Options, Request, State, Target, code},
    results::Code,
};
use core_status::Markup;
use core_types::Release;
use nix::errno::Errno;
use pacemaker_client::{
    Error as ConnectionError, RequestError,
    fencer::{Client, Error, Order, Reply},
};
use std::{collections::BTreeMap, time::Duration};
use sys_agents::plugins;

/// Timeout for a connection to the fencer.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(18);

/// Connects within a time. The history shows `name` as the client. Whatever keeps the fencer out of reach is "not connected".
pub fn connect(name: &str, timeout: Duration) -> Result<Client, RequestError> {
    Client::connect_within(name, timeout).map_err(|error| match error {
        Error::Connection(ConnectionError::Connect(_)) => Errno::ENOTCONN.into(),
        error => error.into(),
    })
}

/// Returns the reply to a request that has succeeded. An administrator may have a node run a device for itself.
pub fn call(fencer: &mut Client, request: Request, options: Options, timeout: i32) -> Result<Reply, RequestError> {
    Ok(fencer.call(Call { request, options: options | Options::ALLOW_SELF, timeout })?)
}

/// Runs an action of a device, and returns the agent's output.
pub fn execute(fencer: &mut Client, device: &str, action: &str, timeout: i32) -> Result<String, RequestError> {
    let request = Request::Execute { device: device.to_owned(), action: action.to_owned(), target: None };
    Ok(call(fencer, request, Options::empty(), timeout)?.result.output.unwrap_or_default())
}

/// Returns the history of a node, by default of all.
pub fn history(
    fencer: &mut Client,
    target: Option<&str>,
    options: Options,
    release: Release,
) -> Result<FenceHistory, RequestError> {
    let reply = call(fencer, Request::History { target: target.map(NodeName::from) }, options, 0)?;
    Ok(FenceHistory::new(reply.history(), TIMES, release))
}

/// Fences a node, and returns how that has ended. A fencer that does not answer in time counts as a timeout of the fencing.
pub fn fence(fencer: Client, order: &Order) -> Result<Outcome, RequestError> {
    match fencer.fence(order) {
        Ok(outcome) | Err(Error::Failed(outcome)) => Ok(outcome),
        Err(Error::NoResult) => Ok(Outcome::new(code::ERROR, ExecStatus::Timeout)),
        Err(error) => Err(error.into()),
    }
}

/// Returns the timeout for an agent that runs without the fencer. A number below 1 selects the default.
pub fn agent_timeout(seconds: i32) -> Duration {
    u64::try_from(seconds).ok().filter(|seconds| *seconds > 0).map_or(METADATA_TIMEOUT, Duration::from_secs)
}

/// Returns a level for `NODE`, `@PATTERN` or `ATTRIBUTE=VALUE`.
pub fn level(target: &str, index: i32, devices: Vec<String>) -> Level {
    let target = match (target.split_once('='), target.strip_prefix('@')) {
        (Some((name, value)), _) => Target::Attribute { name: name.to_owned(), value: value.to_owned() },
        (None, Some(pattern)) => Target::Pattern(pattern.to_owned()),
        (None, None) => Target::Name(target.to_owned()),
    };
    Level { target, index, devices }
}

/// A list of agents, devices or nodes.
pub struct Names {
    title: &'static str,
    /// The word for an item; `None` for nodes.
    pub label: Option<&'static str>,
    /// The items.
    pub names: Vec<String>,
}

impl Names {
    /// Returns this host's fence agents.
    pub fn installed() -> Names {
        Names { title: "installed fence devices", label: Some("device"), names: agents::fence_agents() }
    }

    /// Returns the devices that can fence a node, by default all.
    pub fn registered(fencer: &mut Client, target: Option<&str>, timeout: i32) -> Result<Names, RequestError> {
        let reply = call(fencer, Request::Query { target: target.map(NodeName::from) }, Options::empty(), timeout)?;
        let names = reply.devices().into_iter().map(|device| device.id).collect();

        Ok(Names { title: "registered fence devices", label: Some("device"), names })
    }

    /// Returns the nodes that a device reports.
    pub fn targets(fencer: &mut Client, device: &str, timeout: i32) -> Result<Names, RequestError> {
        let names = targets_in(&execute(fencer, device, "list", timeout)?).into_iter().map(String::from).collect();
        Ok(Names { title: "fence targets", label: None, names })
    }

    /// Adds the list to a document.
    pub fn write(&self, markup: &mut Markup) {
        write_list(self.title, self.label, &self.names, markup);
    }
}

/// Returns all entries of a history, or only its last success.
pub fn select_entries(history: &FenceHistory, wants_all: bool) -> Vec<&HistoryEntry> {
    let entries = history.entries().iter();
    if wants_all { entries.collect() } else { entries.filter(|entry| entry.state == State::Done).take(1).collect() }
}

/// Adds the result of [`select_entries`] to a document.
pub fn write_entries(history: &FenceHistory, entries: &[&HistoryEntry], markup: &mut Markup) {
    markup.begin("list").attribute("name", "fencing history").attribute("count", entries.len());
    entries.iter().for_each(|entry| history.write(entry, markup));
    markup.end();
}

/// Returns when a node was last fenced, in seconds since 1970. `node` is its name, or its id in Corosync.
pub fn find_last(fencer: &mut Client, node: &str, is_id: bool, release: Release) -> Result<Option<i64>, RequestError> {
    let options = if is_id { Options::NODE_ID } else { Options::empty() };
    let history = history(fencer, Some(node), options, release)?;

    Ok(select_entries(&history, false).first().map(|entry| entry.ended.0))
}

/// Adds the result of [`find_last`] to a document.
pub fn write_last(node: &str, time: i64, markup: &mut Markup) {
    let when = sys_cib::local(time).text(Notation::Calendar);
    markup.begin("last-fenced").attribute("target", node).attribute("when", when).end();
}

/// An agent's verdict on a device's parameters.
pub struct Validation<'a> {
    agent: &'a str,
    /// `None` if they are valid.
    pub error: Option<Code>,
    /// The agent's standard output.
    pub stdout: String,
    /// Its standard error, or the reason why it did not run.
    pub stderr: String,
}

impl Validation<'_> {
    /// Runs an agent.
    pub fn run(agent: &str, parameters: BTreeMap<String, String>, timeout: i32) -> Validation<'_> {
        let refuse = |errno: Errno, stderr| Validation {
            agent,
            error: Some(Code::new(errno as i32)),
            stdout: String::new(),
            stderr,
        };

        if sys_agents::fence_agent_exists(agent) {
            let report = agents::validate_device(agent, parameters, agent_timeout(timeout));
            Validation { agent, error: report.fence_error(), stdout: report.stdout, stderr: report.stderr }
        } else if plugins::exists(agent) {
            refuse(Errno::EOPNOTSUPP, String::new())
        } else {
            refuse(Errno::ENOENT, format!("Agent {agent} not found"))
        }
    }

    /// Adds the verdict to a document. `code` is the error as the reader expects it.
    pub fn write(&self, device: Option<&str>, code: i32, markup: &mut Markup) {
        markup.begin("validate").attribute("agent", self.agent).attribute("valid", self.error.is_none());
        markup.optional("device", device);
        write_streams(code, [&self.stdout, &self.stderr], markup);
        markup.end();
    }
}
