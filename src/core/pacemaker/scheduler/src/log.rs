//! What the scheduler writes to the log about a transition.

use crate::{
    Action, Draft, Remark,
    summary::{self, NodeChange},
};
use core_status::{NoQuorumPolicy, RscFlags, Task};
use core_types::{Level, LogLine};
use std::collections::HashSet;

/// Returns the lines for the log: `remarks` about the configuration, what was found in the
/// cluster's state, problems, and the planned actions.
pub(crate) fn lines(draft: &Draft, remarks: &[Remark]) -> Vec<LogLine> {
    let mut lines: Vec<LogLine> = remarks.iter().map(|remark| remark.line.clone()).collect();

    // Several passes ask for the same fail count, and an instance may be assigned more than once.
    let mut details = HashSet::new();
    let notes = draft.status.log.notes().iter();
    lines.extend(notes.filter(|line| line.level != Level::Info || details.insert(&line.text)).cloned());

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
    lines.extend(describe_unchanged(draft));
    lines
}

/// Returns a log line for each primitive that the transition leaves as it is.
fn describe_unchanged(draft: &Draft) -> impl Iterator<Item = LogLine> {
    let status = &draft.status;
    let primitives = status.resources.outermost().iter().flat_map(|rsc| status.resources.shown_parts(*rsc));

    primitives.filter_map(move |rsc| {
        let resource = &status[rsc];
        let is_unchanged = resource.role == resource.next_role && summary::changes_of(draft, rsc).is_empty();
        let place = match resource.assigned {
            _ if resource.is(RscFlags::ORPHAN) && resource.running_on.is_empty() => return None,
            _ if !resource.is(RscFlags::MANAGED) => " unmanaged".to_owned(),
            None if resource.running_on.is_empty() => String::new(),
            Some(node) if is_unchanged => format!(" {}", status[node].name),
            _ => return None,
        };
        let text = format!("Leave   {}\t({}{place})", resource.id, resource.role.name());
        Some(LogLine::new(Level::Info, "rsc_action_default", text))
    })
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
