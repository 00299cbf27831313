//! Reads what is known about a fencing from the fencer's messages, its log, and the CIB.
//!
//! Upstream's fencer tells its clients neither the device nor the agent's standard error. Both are only in the delegate's log.

use super::{Sign, shorten};
use core_agents::ExecStatus;
use core_fencer::Coverage;
use core_messages::fencer::{FenceResult, HistoryEntry, State};
use core_scheduler::Plan;
use core_secrets::Quoter;
use core_status::{Input, Status};
use core_xml::Document;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Maximum number of an agent's runs that are taken from one part of the log, and of characters of an error.
const RUNS_MAX: usize = 8;
const ERROR_MAX: usize = 200;

/// How a fencing was requested and carried out. The names of the fields are a stored format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Execution {
    /// `reboot` or `off`.
    pub action: Option<String>,
    /// The node on which it was requested.
    pub origin: Option<String>,
    /// The node that ran the device.
    pub delegate: Option<String>,
    /// The devices that the configuration allowed for it.
    pub devices: Vec<String>,
    /// The scheduler's reason, if the cluster has asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Whether the node has missed it, and has learned of it from the fencer's history. Its line then follows later ones.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_late: bool,
}

/// Returns why a fencing has failed, or `None` if it has not.
#[must_use]
pub fn describe_fence_failure(result: &FenceResult) -> Option<String> {
    let outcome = &result.outcome;
    match (&outcome.reason, outcome.status) {
        _ if result.is_success() => None,
        (Some(reason), _) if !reason.is_empty() => Some(shorten(reason)),
        // This status only says that the agent has run to its end.
        (_, ExecStatus::Done) => Some(format!("the fence agent exited with status {}", outcome.code)),
        (_, status) => Some(status.name().to_lowercase()),
    }
}

/// Returns the program in the name of a fencer's client, unless it is the cluster itself.
pub(super) fn manual_client(name: Option<&str>) -> Option<String> {
    let program = name?.split('.').next()?;
    // A fencer passes on the controller's request to fence its own node.
    let is_cluster = matches!(program, "pacemaker-controld" | "crmd" | "pacemaker-fenced" | "stonith-ng");
    (!is_cluster).then(|| shorten(program))
}

/// Names who asked for a fencing, such as `stonith_admin on n2`.
pub(super) fn name_requester(client: Option<&str>, origin: Option<&str>) -> String {
    let place = origin.map_or_default(|node| format!(" on {node}"));
    format!("{}{place}", client.unwrap_or("the cluster's controller"))
}

/// Returns the pending requests in the fencer's history. They tell a node that is switched off on request from a lost one.
pub(super) fn pending_requests(history: &[HistoryEntry]) -> Vec<Sign> {
    let pending =
        history.iter().filter(|own| matches!(own.state, State::Query | State::Running) && !own.is_unfencing());
    let describe = |entry: &HistoryEntry| {
        let client = manual_client(entry.client_name.as_deref());
        let requester = name_requester(client.as_deref(), entry.origin.as_deref());
        Sign::FenceRequest { target: entry.target.clone().into(), requester, is_manual: client.is_some() }
    };
    pending.map(describe).collect()
}

/// Returns the devices with which a delegate can fence a target, according to the configuration.
pub(super) fn configured_devices(input: &Input, target: &str, delegate: &str) -> Vec<String> {
    let coverage = Coverage::read(input, None);
    let devices = coverage.means(target, &[delegate]).into_iter().map(|means| means.device);
    devices.chain(coverage.has_watchdog(target).then(|| "watchdog".to_owned())).collect()
}

/// Returns the scheduler's reason to fence a node, in upstream's words. Returns `None` if it has none.
#[must_use]
pub fn scheduler_reason(status: Status, target: &str) -> Option<String> {
    status.nodes.find(target)?;
    reason_in(&crate::plan(status).0, target)
}

/// Returns a plan's reason to fence a node. The state alone lacks those that arise in planning, such as a lost ticket.
pub(super) fn reason_in(plan: &Plan, target: &str) -> Option<String> {
    let node = plan.status().nodes.find(target)?;
    let fencing = plan.fencings(node).into_iter().find(|fencing| !fencing.is_unfencing)?;

    // Upstream's words for this case are only "node is unclean".
    let remark = if plan.status()[node].is_unseen() { ", as it was never seen (startup-fencing)" } else { "" };
    Some(shorten(&format!("{}{remark}", fencing.reason)))
}

/// Returns the last runs of fence agents in a part of Pacemaker's log, the oldest first. Errors lack the parameter values in `cib`.
#[must_use]
pub fn read_agent_runs(log: &str, cib: &Document) -> Vec<Sign> {
    let mut errors: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut runs = Vec::new();
    for line in log.lines().filter(|line| line.contains("pacemaker-fenced")) {
        if let Some((prefix, text)) = line.split_once("] stderr: [ ") {
            let pid = prefix.rsplit('[').next().unwrap_or_default();
            errors.entry(pid).or_default().push(text.strip_suffix(']').unwrap_or(text).trim());
        } else if let Some(run) = Run::parse(line) {
            runs.push((errors.remove(run.pid).unwrap_or_default(), run));
        }
    }

    let quoter = Quoter::new(cib);
    let last = runs.iter().skip(runs.len().saturating_sub(RUNS_MAX));
    let describe = |(lines, run): &(Vec<&str>, Run<'_>)| {
        // Agents often end with a hint about their usage.
        let is_error = |line: &&&str| ["error", "fail"].iter().any(|word| line.to_lowercase().contains(word));
        let lines =
            lines.iter().filter(|line| !line.is_empty() && !line.contains("Please use") && !line.contains("DEBUG"));
        let line = lines.clone().rfind(is_error).or(lines.clone().next_back()).unwrap_or(&run.result);
        let error = (!run.result.starts_with("returned 0")).then(|| {
            let quoted = quoter.quote(run.device, line);
            to_ascii(quoted.as_deref().unwrap_or(run.result))
        });
        Sign::FenceAgent { target: shorten(run.target), device: shorten(run.device), error }
    };
    last.map(describe).collect()
}

/// The parts of a line such as `Operation 'reboot' [42] targeting n1 using power returned 1 | call 2 from ...`.
struct Run<'a> {
    pid: &'a str,
    target: &'a str,
    device: &'a str,
    result: &'a str,
}

impl Run<'_> {
    fn parse(line: &str) -> Option<Run<'_>> {
        let (action, rest) = line.split_once("Operation '")?.1.split_once("' ")?;
        let (pid, rest) = rest.split_once("targeting ")?;
        let (target, rest) = rest.split_once(" using ")?;
        let (device, rest) = rest.split_once(' ')?;
        let result = rest.split(" | ").next()?;
        let run = Run { pid: pid.trim_matches(['[', ']', ' ']), target, device, result };
        matches!(action, "reboot" | "off").then_some(run)
    }
}

/// Returns the beginning of a message in printable ASCII. Upstream's attribute daemon alters other characters.
fn to_ascii(message: &str) -> String {
    let replace = |letter: char| match letter {
        ' '..='~' => letter,
        _ if letter.is_control() => ' ',
        _ => '?',
    };
    message.chars().take(ERROR_MAX).map(replace).collect()
}
