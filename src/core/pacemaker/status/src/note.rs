//! Lines for the log that tell administrators why the cluster acts as it does. They do not count as problems.

use crate::{HistoryEntry, NoQuorumPolicy, NodeId, Options, RscId, Runnability, Status, Task, operation_key};
use core_agents::ocf;
use core_types::{Level, LogLine};

impl Status {
    /// Adds a line to [`Status::notes`], with the name of the reference's function that logs it. Does nothing without
    /// [`crate::Input::time_text`].
    pub fn note(&mut self, level: Level, function: &'static str, text: impl FnOnce(&Status) -> String) {
        if self.input.time_text.is_some() {
            let text = text(self);
            self.notes.push(LogLine::new(level, function, text));
        }
    }

    /// Notes disabled startup probes, an unusual `no-quorum-policy`, and a lack of quorum.
    pub(crate) fn note_options(&mut self) {
        const OPTIONS: &str = "unpack_config";
        let Options { startup_probes, fencing_enabled, has_quorum, no_quorum_policy, .. } = self.options;
        if !startup_probes {
            self.note(Level::Info, OPTIONS, |_| "Startup probes: disabled (dangerous)".to_owned());
        }
        let panics = self.options.text("no-quorum-policy").is_some_and(|policy| policy.eq_ignore_ascii_case("suicide"));
        let effect = match no_quorum_policy {
            NoQuorumPolicy::Suicide => "On loss of quorum: Fence all remaining nodes",
            NoQuorumPolicy::Ignore => "On loss of quorum: Ignore",
            _ if panics && fencing_enabled => "Resetting no-quorum-policy to 'stop': cluster has never had quorum",
            _ => "",
        };
        if !effect.is_empty() {
            self.note(Level::Notice, OPTIONS, |_| effect.to_owned());
        }
        if !has_quorum && no_quorum_policy != NoQuorumPolicy::Ignore {
            let text = "Fencing and resource management disabled due to lack of quorum";
            self.note(Level::Warning, "cluster_status", |_| text.to_owned());
        }
    }

    /// Notes that an action cannot run if the verdict names an offline or pending node. `action` returns the action's
    /// key.
    pub fn note_obstacle(&mut self, node: NodeId, verdict: Runnability, action: impl FnOnce(&Status) -> String) {
        let Some(obstacle) = verdict.obstacle else { return };
        self.note(Level::Warning, "update_resource_action_runnable", |status| {
            let label = if obstacle == "pending" { "Action " } else { "" };
            format!("{label}{} on {} is unrunnable (node is {obstacle})", action(status), status[node].name)
        });
    }

    /// Notes an operation whose result is not the expected one (`unpack_rsc_op_failure()`).
    pub(crate) fn note_failure(&mut self, rsc: RscId, node: NodeId, entry: &HistoryEntry, code: i32) {
        const FAILURE: &str = "unpack_rsc_op_failure";
        self.note(Level::Warning, FAILURE, |status| {
            let (id, node, time) = (&status[rsc].id, &status[node].name, status.time_of(entry));
            let (task, reason) = (if entry.is_probe() { "probe" } else { entry.task.name() }, entry.reason(code));
            format!(
                "Unexpected result ({reason}) was recorded for {task} of {id} on {node} at {time} | rc={code} id={}",
                entry.id
            )
        });
        if entry.is_probe() && !matches!(code, ocf::OK | ocf::NOT_RUNNING | ocf::PROMOTED) {
            self.note(Level::Notice, FAILURE, |status| {
                format!(
                    "If it is not possible for {} to run on {}, see the resource-discovery option for location constraints",
                    status[rsc].id, status[node].name
                )
            });
        }
    }

    /// Notes a failure that `on-fail` ignores.
    pub(crate) fn note_ignored_failure(&mut self, rsc: RscId, node: NodeId, entry: &HistoryEntry, code: i32) {
        self.note(Level::Warning, "unpack_rsc_op", |status| {
            let (id, node, time) = (&status[rsc].id, &status[node].name, status.time_of(entry));
            let (task, reason) = (&entry.task, entry.reason(code));
            format!(
                "Pretending failed {task} ({reason}) of {id} on {node} at {time} succeeded | rc={code} id={}",
                entry.id
            )
        });
    }

    /// Notes that a hard failure bans a resource from a node, or with `None` that a fatal one bans it from all nodes.
    pub(crate) fn note_ban(&mut self, banned: RscId, node: Option<NodeId>, entry: &HistoryEntry, code: i32) {
        let level = if node.is_some() && code == ocf::NOT_INSTALLED { Level::Notice } else { Level::Error };
        self.note(level, "unpack_rsc_op", |status| {
            let (place, kind) = match node {
                Some(node) => (format!("on {}", status[node].name), "hard"),
                None => ("anywhere".to_owned(), "fatal"),
            };
            let (id, reason) = (&status[banned].id, entry.reason(code));
            format!(
                "Preventing {id} from restarting {place} because of {kind} failure ({reason})| rc={code} id={}",
                entry.id
            )
        });
    }

    /// Notes that a fail count will be reset.
    pub fn note_reset(&mut self, rsc: RscId, node: NodeId, reason: &str) {
        self.note(Level::Notice, "pe__clear_failcount", |status| {
            let (id, node) = (&status[rsc].id, &status[node].name);
            let action = operation_key(id, Task::ClearFailCount.name(), 0);
            format!("Clearing failure of {id} on {node} because {reason} | {action}")
        });
    }

    /// Notes a failure that no longer counts because it is old. A recurring operation then starts again.
    pub(crate) fn note_expired_failure(&mut self, node: NodeId, entry: &HistoryEntry, code: i32) {
        self.note(Level::Notice, "unpack_rsc_op", |status| {
            let (key, node, expected) = (&entry.key, &status[node].name, entry.expected_code.unwrap_or(-1));
            let text = if entry.interval == 0 {
                format!("Ignoring expired {key} failure on {node}")
            } else {
                format!("Rescheduling {key} after failure expired on {node}")
            };
            let magic = status.input.cib.attribute(entry.element, "transition-magic").unwrap_or("(null)");
            format!("{text} | actual={code} expected={expected} magic={magic}")
        });
    }

    /// Returns the time of an operation for the log, without the day of the week; `unknown time` if it is not
    /// available.
    pub(crate) fn time_of(&self, entry: &HistoryEntry) -> String {
        let text = entry.changed.zip(self.input.time_text).map(|(time, text)| text(time));
        let date = text.as_ref().and_then(|text| text.split_once(' ')).map(|(_, date)| date);
        date.unwrap_or("unknown time").to_owned()
    }
}

impl HistoryEntry {
    /// Describes an exit code, with the agent's own reason.
    pub(crate) fn reason(&self, code: i32) -> String {
        let separator = if self.exit_reason.is_empty() { "" } else { ": " };
        format!("{}{separator}{}", ocf::describe(code), self.exit_reason)
    }
}
