//! Reads the state of nodes: whether they are online, and whether they must be fenced.

use super::NodeKind;
use crate::{NoQuorumPolicy, NodeId, Role, RscFlags, Status, parse_at_least};
use core_types::Level;
use core_values::{INFINITY, is_controller_online, is_member, is_true};
use core_xml::NodeId as Element;

/// What a `node_state` says about a cluster node, in lower case.
struct Membership {
    is_member: Option<bool>,
    has_controller: bool,
    join: String,
    expected: Option<String>,
}

impl Status {
    /// Reads the state of a cluster node (`unpack_node_state()`). Remote nodes must wait until the state of their connection is
    /// known.
    pub(crate) fn unpack_node_state(&mut self, state: Element) {
        let input = self.input.clone();
        let text = |name| input.cib.attribute(state, name);
        let (Some(id), Some(name)) = (text("id"), text("uname")) else { return };
        let Some(node) = self.find_node_any(id, name) else { return };
        if self.is_guest_or_remote(node) {
            self[node].was_fenced = parse_at_least(text("node_fenced"), 0) != 0;
            return;
        }
        self.add_node_attributes(node, input.cib.child(state, Some("transient_attributes")), true);
        self[node].standby |= self[node].is_set("standby");
        self[node].maintenance |= self[node].is_set("maintenance");
        (self[node].unclean, self[node].unseen) = (false, false);
        let lower = |name| text(name).map(str::to_ascii_lowercase);
        let membership = Membership {
            is_member: text("in_ccm").map(is_member),
            has_controller: text("crmd").is_some_and(is_controller_online),
            join: lower("join").unwrap_or_default(),
            expected: lower("expected"),
        };
        self.update_member(node, &membership);
        let panics = !self.options.has_quorum && self.options.no_quorum_policy == NoQuorumPolicy::Suicide;
        if panics && self[node].online {
            self.fence_node(node, "cluster does not have quorum", false);
        }
    }

    /// Sets whether a cluster node is online, shutting down and expected up (`determine_online_status()`). May fence
    /// the node. Gives it the score `-INFINITY` if it is offline or shutting down.
    fn update_member(&mut self, node: NodeId, membership: &Membership) {
        self[node].shutdown = self[node].requests_shutdown();
        self[node].expected_up = !self[node].shutdown && membership.expected.as_deref() == Some("member");
        let is_online = if self[node].kind == NodeKind::Ping {
            self[node].unclean = false;
            false
        } else if self.options.fencing_enabled {
            self.check_online_with_fencing(node, membership)
        } else {
            self.check_online_without_fencing(node, membership)
        };
        self[node].online |= is_online;
        if !is_online || self[node].shutdown {
            self[node].score = -INFINITY;
        }
        if self[node].unclean {
            let text = format!("{} is unclean", self[node].name);
            self.report(Level::Warning, "determine_online_status", text);
        }
    }

    /// Returns whether a node is a member whose controller has joined, for clusters with fencing disabled. Marks a
    /// member as unclean if its controller is unexpectedly down.
    fn check_online_without_fencing(&mut self, node: NodeId, membership: &Membership) -> bool {
        if membership.is_member != Some(true) {
            return false;
        }
        if !membership.has_controller && self[node].expected_up {
            self.fence_node(node, "peer is unexpectedly down", false);
        }
        membership.has_controller && membership.join == "member"
    }

    /// Returns whether a node is a member, or during its shutdown whether its controller runs. Fences a node that was
    /// lost or must be terminated. Marks a node that is still joining as pending and in standby.
    fn check_online_with_fencing(&mut self, node: NodeId, membership: &Membership) -> bool {
        let terminate = self[node].attribute("terminate").unwrap_or_default();
        let must_end = is_true(terminate) || terminate.starts_with(|first: char| matches!(first, '1'..='9'));
        let is_member = membership.is_member == Some(true);
        let has_controller = membership.has_controller;
        let expected = membership.expected.as_deref().unwrap_or("down");
        if self[node].shutdown {
            return has_controller;
        }
        let mut has_delay = false;
        let reason = match membership.join.as_str() {
            _ if membership.is_member.is_none() => Some("peer has not been seen by the cluster"),
            "banned" => Some("peer failed Pacemaker membership criteria"),
            _ if !must_end && expected == "down" => {
                if is_member || has_controller {
                    (self[node].standby, self[node].pending) = (true, true);
                }
                None
            }
            "down" if must_end && !is_member && !has_controller => None,
            _ if !is_member => {
                has_delay = true;
                Some("peer is no longer part of the cluster")
            }
            _ if !has_controller => Some("peer process is no longer available"),
            _ if must_end => Some("termination was requested"),
            "member" => None,
            "pending" | "down" => {
                (self[node].standby, self[node].pending) = (true, true);
                None
            }
            _ => Some("peer was in an unknown state"),
        };
        if let Some(reason) = reason {
            self.fence_node(node, reason, has_delay);
        }
        is_member
    }

    /// Sets from its connection and container whether a remote node or guest is online, shutting down or must be reset
    /// (`determine_remote_online_status()`).
    pub(crate) fn update_remote_node(&mut self, node: NodeId) {
        let Some(connection) = self[node].connection else {
            self[node].online = false;
            return;
        };
        let resource = &self[connection];
        let (role, next_role) = (resource.role, resource.next_role);
        let has_failed = resource.is(RscFlags::FAILED);
        let container = resource.container;
        let is_host_lost = match resource.running_on[..] {
            [host] if container.is_some() => !self[host].online && self[host].unclean,
            _ => false,
        };
        let container = container.map(|container| &self[container]);
        let container_failed = container.is_some_and(|container| container.is(RscFlags::FAILED));
        let is_stopped = role == Role::Stopped || container.is_some_and(|container| container.role == Role::Stopped);
        let state = &mut self[node];
        state.online |= role == Role::Started;
        state.shutdown |= role == Role::Started && next_role == Role::Stopped;
        if container_failed {
            (state.online, state.requires_reset) = (false, true);
        } else if has_failed {
            state.online = false;
        } else if is_stopped {
            (state.online, state.requires_reset) = (false, false);
        } else if is_host_lost {
            (state.online, state.requires_reset) = (false, true);
        }
    }

    /// Reads the attributes of a remote node or guest (`unpack_handle_remote_attrs()`).
    pub(crate) fn unpack_remote_attributes(&mut self, node: NodeId, state: Element) {
        let input = self.input.clone();
        let cib = &input.cib;
        self[node].knows_maintenance = parse_at_least(cib.attribute(state, "node_in_maintenance"), 0) != 0;
        if !self[node].requires_reset {
            (self[node].unclean, self[node].unseen) = (false, false);
        }
        self.add_node_attributes(node, cib.child(state, Some("transient_attributes")), true);
        let is_unmanaged = self[node].connection.is_some_and(|connection| !self[connection].is(RscFlags::MANAGED));
        self[node].shutdown |= self[node].requests_shutdown();
        self[node].standby |= self[node].is_set("standby");
        self[node].maintenance |= self[node].is_set("maintenance") || is_unmanaged;
        let disables_probes = self[node].attribute("resource-discovery-enabled").is_some_and(|value| !is_true(value));
        // without fencing, only a probe makes sure that a resource is not active on a remote node
        if disables_probes && (self.options.fencing_enabled || !self.is_remote(node)) {
            self[node].probes_enabled = false;
        }
    }
}
