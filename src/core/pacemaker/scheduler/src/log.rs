//! What the scheduler writes to the log about a transition.

use crate::{
    Action, Draft, Remark,
    summary::{self, NodeChange},
};
use core_status::{NoQuorumPolicy, RscFlags, Task};
use core_types::{Level, LogLine};

/// Returns the lines for the log: `remarks` about the configuration, what was found in the
/// cluster's state, problems, and the planned actions.
pub(crate) fn lines(draft: &Draft, remarks: &[Remark]) -> Vec<LogLine> {
    let mut lines: Vec<LogLine> = remarks.iter().map(|remark| remark.line.clone()).collect();
    lines.extend_from_slice(draft.status.log.notes());
    lines.extend_from_slice(draft.status.log.problems());
    lines.extend(describe_blocked_shutdowns(draft));
    // the summary leaves out changes of nodes that have no reason
    let changes = summary::node_changes(draft).into_iter().filter(|change| change.reason.is_none());
    lines.extend(
        changes.map(|NodeChange { task, node, .. }| {
            LogLine::new(Level::Notice, "node_action", format!(" * {task} {node}"))
        }),
    );
    let actions = summary::lines(draft).into_iter();
    lines.extend(actions.map(|line| LogLine::new(Level::Notice, "log_list_item", format!("Actions: {line}"))));
    lines
}

/// Returns a log line for each required but unrunnable stop on a node that is shutting down. Returns none without
/// quorum, unless `no-quorum-policy` is `ignore`.
fn describe_blocked_shutdowns(draft: &Draft) -> Vec<LogLine> {
    let options = &draft.status.options;
    if !options.has_quorum && options.no_quorum_policy != NoQuorumPolicy::Ignore {
        return Vec::new();
    }
    let stops = draft
        .actions
        .newest_first()
        .rev()
        .map(|id| &draft[id])
        .filter(|action| action.task == Task::Stop && action.is_required() && !action.is_runnable());
    let describe = |action: &Action| {
        let (rsc, node) = (&draft.status[action.rsc?], &draft.status[action.node?]);
        if !node.is_leaving() || rsc.is(RscFlags::MAINTENANCE) {
            return None;
        }
        let effect = if node.is_unclean() { "fence" } else { "shut down" };
        let state = if rsc.is(RscFlags::MANAGED) { "blocked" } else { "unmanaged" };
        let failure = if rsc.is(RscFlags::FAILED) { " failed" } else { "" };
        let (node, id, key) = (&node.name, &rsc.id, action.key.text(&rsc.id));
        let text = format!("Cannot {effect} {node} because of {id}: {state}{failure} ({key})");
        Some(LogLine::new(Level::Critical, "pcmk__create_graph", text))
    };
    stops.filter_map(describe).collect()
}
