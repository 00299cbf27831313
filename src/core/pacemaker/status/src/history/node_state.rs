//! Reads the state of nodes: whether they are online, and whether they must be fenced.

use super::{
    doubts::is_closed,
    presence::{Membership, Presence},
};
use crate::{
    Intent, NoQuorumPolicy, Node, NodeIndex, NodeKind, Role, RscFlags, Standby, Status, Trust,
    config::add_node_attributes, doubt::AWAITED,
};
use core_cib_model::{
    status::NodeState,
    values::{INFINITY, is_true},
};
use core_messages::departure::Departure;
use core_types::Level;

/// Reads the `node_state` of a node. A remote node must wait for most of it until the state of its connection is known.
pub(super) fn read_state(status: &mut Status, id: NodeIndex, state: NodeState<'_>) {
    let input = status.input.clone();
    if status.is_guest_or_remote(id) {
        status[id].remote.was_fenced = state.is_fenced();
        return;
    }
    add_node_attributes(status, id, state.attribute_sets(), true);
    let membership = Membership::read(state);
    let has_fencing = status.options.fencing_enabled;
    let node = &mut status[id];
    node.trust = Trust::Clean;
    node.intent = if membership.is_expected_up() { Intent::Stay } else { Intent::None };
    obey_attributes(node);
    let is_online = node.kind == NodeKind::Member && membership.is_online(has_fencing, node.is_leaving());
    let presence = match has_fencing {
        _ if node.is_leaving() || node.kind == NodeKind::Ping => Presence::Settled,
        true => membership.with_fencing(node.attribute("terminate").is_some_and(is_request), input.release),
        false => membership.without_fencing(),
    };
    if !is_online || node.is_leaving() {
        node.score = -INFINITY;
    }
    let pending = membership.pending_since().zip(status.options.node_pending_timeout);
    let deadline = pending.map(|(since, timeout)| since.saturating_add_unsigned(timeout.as_secs()));
    match presence {
        Presence::Settled => {}
        Presence::Joining if deadline.is_some_and(|deadline| input.now.timestamp() >= deadline) => {
            status.fence_node(id, "peer pending timed out on joining the process group", false);
        }
        Presence::Joining => {
            deadline.into_iter().for_each(|deadline| status.recheck.add(deadline));
            status[id].standby = status[id].standby.max(Standby::Yes);
            status[id].pending = true;
        }
        Presence::Lost => status.fence_node(id, "peer is no longer part of the cluster", true),
        Presence::Faulty(reason) => status.fence_node(id, reason, false),
    }
    status[id].online |= is_online;
    if status[id].is_unclean() {
        status.log.report(Level::Warning, "determine_online_status", format!("{} is unclean", status[id].name));
    } else if status[id].online {
        status.note(Level::Info, "determine_online_status", |status| describe_online(&status[id]));
    }
    let options = &status.options;
    if status[id].online && !options.has_quorum && options.no_quorum_policy == NoQuorumPolicy::Suicide {
        status.fence_node(id, "cluster does not have quorum", false);
    }
}

/// Returns the log line for a member that is online.
fn describe_online(node: &Node) -> String {
    let states = [
        (node.is_leaving(), "shutting down"),
        (node.pending, "pending"),
        (node.is_standby(), "standby"),
        (node.maintenance, "maintenance"),
    ];
    let state = states.into_iter().find_map(|(applies, state)| applies.then_some(state));
    format!("{} is {}", node.name, state.unwrap_or("online"))
}

/// Applies the attributes that put a node into standby or maintenance, or shut it down.
fn obey_attributes(node: &mut Node) {
    node.maintenance |= node.is_set("maintenance");
    if node.is_set("standby") {
        node.standby = node.standby.max(Standby::Yes);
    }
    if node.requests_shutdown() {
        node.intent = Intent::Leave;
    }
}

/// Returns whether the value of the attribute `terminate` requests fencing: it is true, or a time.
fn is_request(value: &str) -> bool {
    is_true(value) || value.starts_with(|first: char| matches!(first, '1'..='9'))
}

/// Sets from its connection and container whether a remote node or guest is online, shutting down or must be reset.
pub(super) fn follow_connection(status: &mut Status, id: NodeIndex) {
    let Some(connection) = status[id].connection.map(|connection| &status[connection]) else {
        status[id].online = false;
        return;
    };
    let container = connection.container.map(|container| &status[container]);
    let is_started = connection.role == Role::Started;
    let is_leaving = is_started && connection.next_role == Role::Stopped;
    let is_stopped =
        connection.role == Role::Stopped || container.is_some_and(|container| container.role == Role::Stopped);
    let is_host_lost = matches!(connection.running_on[..], [host] if !status[host].online && status[host].is_unclean());
    // what takes the node offline, the most important first, and whether it must then be reset
    let outages = [
        (container.is_some_and(|container| container.is(RscFlags::FAILED)), true),
        (connection.is(RscFlags::FAILED), status[id].remote.requires_reset),
        (is_stopped, false),
        (container.is_some() && is_host_lost, true),
    ];
    let outage = outages.into_iter().find_map(|(applies, requires_reset)| applies.then_some(requires_reset));
    let node = &mut status[id];
    if is_leaving {
        node.intent = Intent::Leave;
    }
    node.online = (node.online || is_started) && outage.is_none();
    node.remote.requires_reset = outage.unwrap_or(node.remote.requires_reset);
}

/// Keeps the connection to a remote node or guest stopped while that node reboots. Its start would fail, and get the node reset.
pub(super) fn await_return(status: &mut Status, node: NodeIndex, state: NodeState<'_>) {
    let Some(connection) = status[node].connection.filter(|_| state.text(AWAITED).is_some()) else { return };
    if is_closed(status, connection) && status.depart(Departure::ReconnectComesFirst, connection, None) {
        status[node].intent = Intent::Leave;
    }
}

/// Reads the attributes of a remote node or guest.
pub(super) fn read_remote_attributes(status: &mut Status, node: NodeIndex, state: NodeState<'_>) {
    status[node].remote.knows_maintenance = state.is_in_maintenance();
    if !status[node].remote.requires_reset {
        status[node].trust = Trust::Clean;
    }
    add_node_attributes(status, node, state.attribute_sets(), true);
    let is_unmanaged = status[node].connection.is_some_and(|connection| !status[connection].is(RscFlags::MANAGED));
    status[node].maintenance |= is_unmanaged;
    obey_attributes(&mut status[node]);
    let disables_probes = status[node].attribute("resource-discovery-enabled").is_some_and(|value| !is_true(value));
    // without fencing, only a probe makes sure that a resource is not active on a remote node
    if disables_probes && (status.options.fencing_enabled || !status.is_remote(node)) {
        status[node].probes_enabled = false;
    }
}
