//! What the log and the list of failures say about a recorded operation.

use super::Failure;
use crate::{HistoryEntry, NodeIndex, RscId, Status};
use core_agents::ocf;
use core_types::{Change, Level};

/// The reference's functions that log these lines.
const RESULT: &str = "unpack_rsc_op";
const FAILURE: &str = "unpack_rsc_op_failure";

/// An operation of a resource on a node, with the exit code that counts.
#[derive(Clone, Copy)]
pub(super) struct Incident<'a> {
    pub(super) rsc: RscId,
    pub(super) node: NodeIndex,
    pub(super) entry: &'a HistoryEntry,
    pub(super) code: i32,
}

impl Incident<'_> {
    /// Adds the operation to [`Status::failures`], unless its node is offline or already has a failure with the same key.
    pub(super) fn record(self, status: &mut Status) {
        let Incident { rsc, node, entry, .. } = self;
        let key = |entry: &HistoryEntry| entry.view(&status.input.cib).key();
        let is_same = |known: &Failure| match (key(&known.entry), key(entry)) {
            _ if known.node != node => false,
            // in the old wording, all entries without a key are one failure
            (None, None) if !status.has(Change::NewWording) => true,
            _ => known.entry.key.eq_ignore_ascii_case(&entry.key),
        };
        if status[node].online && !status.failures.iter().any(is_same) {
            status.failures.push(Failure { entry: entry.clone(), node, rsc });
        }
    }

    /// Notes that the result is not the expected one.
    pub(super) fn note_failure(self, status: &mut Status) {
        let task = if self.entry.is_probe() { "probe" } else { self.entry.task.name() };
        status.note(Level::Warning, FAILURE, |status| {
            let (reason, place, time) = (self.reason(status), self.place(status), self.time(status));
            format!("Unexpected result ({reason}) was recorded for {task} of {place} at {time} | {}", self.details())
        });
        if self.entry.is_probe() && !matches!(self.code, ocf::OK | ocf::NOT_RUNNING | ocf::PROMOTED) {
            status.note(Level::Notice, FAILURE, |status| {
                format!(
                    "If it is not possible for {} to run on {}, see the resource-discovery option for location constraints",
                    status[self.rsc].id, status[self.node].name
                )
            });
        }
    }

    /// Notes a failure that `on-fail` ignores.
    pub(super) fn note_ignored(self, status: &mut Status) {
        status.note(Level::Warning, RESULT, |status| {
            let (task, reason, place, time) =
                (&self.entry.task, self.reason(status), self.place(status), self.time(status));
            format!("Pretending failed {task} ({reason}) of {place} at {time} succeeded | {}", self.details())
        });
    }

    /// Notes that `on-fail` cannot ignore a missing agent.
    pub(super) fn note_not_ignored(self, status: &mut Status) {
        status.note(Level::Warning, RESULT, |status| {
            let (task, place, number) = (&self.entry.task, self.place(status), self.entry.status);
            format!(
                "Cannot ignore failed {task} of {place}: Resource agent doesn't exist | status={number} {}",
                self.details()
            )
        });
    }

    /// Notes that a failed probe counts as a stopped resource.
    pub(super) fn note_impossible_probe(self, status: &mut Status) {
        status.note(Level::Notice, RESULT, |status| {
            format!(
                "Treating probe result '{}' for {} as 'not running'",
                ocf::describe_in(status.input.release, self.entry.code),
                self.place(status)
            )
        });
    }

    /// Notes that the failure bans a resource from a node, or with `None` from all nodes.
    pub(super) fn note_ban(self, status: &mut Status, banned: RscId, node: Option<NodeIndex>) {
        let level = if node.is_some() && self.code == ocf::NOT_INSTALLED { Level::Notice } else { Level::Error };
        status.note(level, RESULT, |status| {
            let (place, kind) = match node {
                Some(node) => (format!("on {}", status[node].name), "hard"),
                None => ("anywhere".to_owned(), "fatal"),
            };
            let (id, reason) = (&status[banned].id, self.reason(status));
            format!("Preventing {id} from restarting {place} because of {kind} failure ({reason})| {}", self.details())
        });
    }

    /// Notes that a resource stays stopped after a failure.
    pub(super) fn note_kept_stopped(status: &mut Status, rsc: RscId) {
        status.note(Level::Notice, FAILURE, |status| {
            format!("{} will not be started under current conditions", status[rsc].id)
        });
    }

    /// Notes a failure that no longer counts because it is old. A recurring operation then starts again.
    pub(super) fn note_expired(self, status: &mut Status) {
        status.note(Level::Notice, RESULT, |status| {
            let (key, node) = (&self.entry.key, &status[self.node].name);
            let text = match self.entry.interval {
                0 => format!("Ignoring expired {key} failure on {node}"),
                _ => format!("Rescheduling {key} after failure expired on {node}"),
            };
            let magic = self.entry.view(&status.input.cib).magic().unwrap_or("(null)");
            format!("{text} | actual={} expected={} magic={magic}", self.code, self.entry.expected())
        });
    }

    /// Notes that a probe has found a resource that the cluster did not start there.
    pub(super) fn note_discovery(self, status: &mut Status) {
        let role = match self.code {
            _ if !self.entry.is_probe() || self.code == self.entry.expected() => return,
            ocf::OK if self.entry.expected() == ocf::NOT_RUNNING => "active",
            ocf::PROMOTED => "active and promoted",
            _ => return,
        };
        status.note(Level::Info, "remap_operation", |status| {
            let (id, node) = (&status[self.rsc].id, &status[self.node].name);
            format!("Probe found {id} {role} on {node} at {}", self.time(status))
        });
    }

    /// Reports a failed stop that fencing cannot solve.
    pub(super) fn report_unrecoverable(self, status: &mut Status) {
        let (id, node, reason, time) =
            (&status[self.rsc].id, &status[self.node].name, self.reason(status), self.time(status));
        let details = self.details();
        let text = format!(
            "No further recovery can be attempted for {id} because stop on {node} failed ({reason}) at {time} | {details}"
        );
        status.log.report(Level::Error, "check_recoverable", text);
    }

    fn place(self, status: &Status) -> String {
        format!("{} on {}", status[self.rsc].id, status[self.node].name)
    }

    fn details(self) -> String {
        format!("rc={} id={}", self.code, self.entry.id)
    }

    /// Describes the exit code, with the agent's own reason.
    fn reason(self, status: &Status) -> String {
        let separator = if self.entry.exit_reason.is_empty() { "" } else { ": " };
        format!("{}{separator}{}", ocf::describe_in(status.input.release, self.code), self.entry.exit_reason)
    }

    /// Returns the time of the operation without the day of the week, or `unknown time`.
    fn time(self, status: &Status) -> String {
        let text = self.entry.changed.zip(status.input.time_text).map(|(time, text)| text(time));
        let date = text.as_ref().and_then(|text| text.split_once(' ')).map(|(_, date)| date);
        date.unwrap_or("unknown time").to_owned()
    }
}
