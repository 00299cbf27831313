//! What the scheduler writes to the log about a transition.

use crate::{NodeChange, Plan, Remark, action::ActionFlags};
use core_status::{NoQuorumPolicy, RscFlags, Task};
use core_types::{Level, LogLine};

impl Plan {
    /// Returns the lines for the log, after [`Plan::write_graph`]: `remarks` about the configuration, what was found in the
    /// cluster's state, problems, and the planned actions.
    pub fn log(&mut self, remarks: &[Remark]) -> Vec<LogLine> {
        let mut lines: Vec<LogLine> = remarks.iter().map(|remark| remark.line.clone()).collect();
        lines.extend_from_slice(&self.status.notes);
        lines.extend_from_slice(&self.status.problems);
        lines.extend(self.describe_blocked_shutdowns());
        // the summary leaves out changes of nodes that have no reason
        let changes = self.node_changes().into_iter().filter(|change| change.reason.is_none());
        lines.extend(changes.map(|NodeChange { task, node, .. }| {
            LogLine::new(Level::Notice, "node_action", format!(" * {task} {node}"))
        }));
        let actions = self.summary().into_iter();
        lines.extend(actions.map(|line| LogLine::new(Level::Notice, "log_list_item", format!("Actions: {line}"))));
        lines
    }

    /// Returns a log line for each required but unrunnable stop on a node that is shutting down. Returns none without
    /// quorum, unless `no-quorum-policy` is `ignore`.
    fn describe_blocked_shutdowns(&self) -> Vec<LogLine> {
        let options = &self.status.options;
        if !options.has_quorum && options.no_quorum_policy != NoQuorumPolicy::Ignore {
            return Vec::new();
        }
        let stops = self.actions.iter().filter(|action| {
            action.task == Task::Stop && !action.flags.intersects(ActionFlags::OPTIONAL | ActionFlags::RUNNABLE)
        });
        let describe = |action: &crate::Action| {
            let (rsc, node) = (&self.status[action.rsc?], &self.status[action.node?]);
            if !node.shutdown || rsc.is(RscFlags::MAINTENANCE) {
                return None;
            }
            let effect = if node.unclean { "fence" } else { "shut down" };
            let state = if rsc.is(RscFlags::MANAGED) { "blocked" } else { "unmanaged" };
            let failure = if rsc.is(RscFlags::FAILED) { " failed" } else { "" };
            let (node, id, key) = (&node.name, &rsc.id, action.key.text(&rsc.id));
            let text = format!("Cannot {effect} {node} because of {id}: {state}{failure} ({key})");
            Some(LogLine::new(Level::Critical, "pcmk__create_graph", text))
        };
        stops.filter_map(describe).collect()
    }
}
