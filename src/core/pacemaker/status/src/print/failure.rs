//! Shows how often resources failed, and which operations did.

use super::{Outline, TimeFormat};
use crate::{FailCount, Failure, NodeId, RscId, Status};
use core_agents::{ExecStatus, ocf};

/// Failures of a resource on a node.
pub(super) struct ResourceFailures {
    /// The resource's name in the history.
    pub(super) id: String,
    pub(super) rsc: RscId,
    pub(super) failures: FailCount,
}

/// Returns how often resources failed, for each node that is online.
pub(super) fn shown_fail_counts(status: &Status) -> Vec<(NodeId, Vec<ResourceFailures>)> {
    let (input, cib) = (&status.input, &status.input.cib);
    let mut nodes = Vec::new();
    for state in input.status_elements("node_state") {
        let is_meant = |id: &str| cib.id(state).is_some_and(|own| own.eq_ignore_ascii_case(id));
        let Some(node) = status.nodes.ids().find(|node| is_meant(&status[*node].id)) else { continue };
        if !status[node].online {
            continue;
        }
        let mut counts = Vec::new();
        for id in input.recorded_resources(&status[node].name).into_iter().filter_map(|element| cib.id(element)) {
            let Some(rsc) = status.resources.find(id) else { continue };
            let failures = status.recorded_failures(node, rsc);
            if failures.count > 0 {
                counts.push(ResourceFailures { id: id.to_owned(), rsc, failures });
            }
        }
        nodes.push((node, counts));
    }
    nodes
}

/// Shows the fail counts on nodes that are online.
pub(super) fn print_fail_counts(status: &Status, format: TimeFormat, outline: &mut Outline) {
    let nodes = shown_fail_counts(status);
    if nodes.is_empty() {
        return;
    }
    outline.blank();
    outline.begin("Migration Summary");
    for (node, resources) in nodes.into_iter().filter(|(_, resources)| !resources.is_empty()) {
        outline.begin(format_args!("Node: {}", status[node].name));
        for ResourceFailures { id, rsc, failures } in resources {
            let (threshold, count) = (status[rsc].migration_threshold, failures.count);
            let last = if failures.last > 0 {
                format!(" last-failure='{}'", (format.readable)(failures.last))
            } else {
                String::new()
            };
            outline.item(format_args!("{id}: migration-threshold={threshold} fail-count={count}{last}"));
        }
        outline.end();
    }
    outline.end();
}

/// Returns the failed operations that are shown. A probe that cannot succeed on a node is no failure for users.
pub(super) fn shown_failures(status: &Status) -> Vec<&Failure> {
    status.failures.iter().filter(|failure| !failure.entry.is_impossible_probe()).collect()
}

/// Shows failed operations.
pub(super) fn print_failures(status: &Status, format: TimeFormat, outline: &mut Outline) {
    let failures = shown_failures(status);
    if failures.is_empty() {
        return;
    }
    outline.blank();
    outline.begin("Failed Resource Actions");
    for failure in failures {
        let entry = &failure.entry;
        let field = |name| status.input.cib.attribute(entry.element, name).filter(|value| !value.is_empty());
        let mut text = format!(
            "{} on {} '{}' ({}): call={}, status='{}'",
            entry.key,
            status[failure.node].name,
            ocf::describe_in(status.input.release, entry.code),
            entry.code,
            field("call-id").unwrap_or("unknown"),
            ExecStatus::of(entry.status).name()
        );
        if !entry.exit_reason.is_empty() {
            text += &format!(", exitreason='{}'", entry.exit_reason);
        }
        if let Some(time) = entry.changed {
            text += &format!(", last-rc-change='{}'", (format.readable)(time));
        }
        for (label, name) in [("queued", "queue-time"), ("exec", "exec-time")] {
            if let Some(millis) = field(name) {
                text += &format!(", {label}={millis}ms");
            }
        }
        outline.item(text);
    }
    outline.end();
}
