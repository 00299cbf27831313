//! Nodes of the cluster: cluster nodes, remote nodes, and guests.

mod state;
mod unpack;

use crate::{NodeId, RscId, Status, scores::Discovery, sort::compare_names};
use core_values::is_true;
use std::collections::BTreeMap;

/// The type of a node in the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeKind {
    /// A cluster node, which runs corosync.
    Member,
    /// A node that is reached through a resource: a remote node or a guest.
    Remote,
    /// An obsolete type that never runs resources.
    Ping,
}

/// A node of the cluster.
#[derive(Clone, Debug)]
pub struct Node {
    /// The id in the CIB.
    pub id: String,
    /// The name.
    pub name: String,
    /// The type in the configuration. See also [`Status::is_guest`].
    pub kind: NodeKind,
    /// Whether the node is an active member, or its connection is established.
    pub online: bool,
    /// Whether the node must not run resources.
    pub standby: bool,
    /// Whether a failure with `on-fail="standby"` caused this.
    pub standby_on_fail: bool,
    /// Whether the node is joining.
    pub pending: bool,
    /// Whether the node's state is unsafe until it is fenced.
    pub unclean: bool,
    /// Whether the CIB has no state of the node.
    pub unseen: bool,
    /// Whether the node is shutting down.
    pub shutdown: bool,
    /// Whether the node should be a member.
    pub expected_up: bool,
    /// Whether the node is the designated controller.
    pub is_dc: bool,
    /// Whether its resources are left alone.
    pub maintenance: bool,
    /// Whether resources are probed on the node.
    pub probes_enabled: bool,
    /// For remote nodes and guests: whether the node must be restarted.
    pub requires_reset: bool,
    /// For remote nodes: whether the node was fenced.
    pub was_fenced: bool,
    /// For remote nodes: whether the node knows that it is in maintenance.
    pub knows_maintenance: bool,
    /// Default score of all resources on the node.
    pub score: i32,
    /// Default of where resources are probed.
    pub discovery: Discovery,
    /// For remote nodes and guests: the resource that is the connection.
    pub connection: Option<RscId>,
    /// Primitives that are active on the node, in the order in which they were found.
    pub running: Vec<RscId>,
    /// Node attributes, permanent and transient ones.
    pub attributes: BTreeMap<String, String>,
    /// Capacity.
    pub utilization: BTreeMap<String, i32>,
    /// Sum of the priorities of its active resources.
    pub priority: i32,
    /// Whether the node's history was unpacked.
    pub(crate) is_unpacked: bool,
}

impl Node {
    /// Returns an attribute.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.get(name).map(String::as_str)
    }

    /// Returns whether an attribute has a value that means true.
    #[must_use]
    pub fn is_set(&self, name: &str) -> bool {
        self.attribute(name).is_some_and(is_true)
    }

    /// Returns whether the node asked to be shut down (`pe__shutdown_requested()`).
    #[must_use]
    pub fn requests_shutdown(&self) -> bool {
        self.attribute("shutdown").is_some_and(|value| value != "0")
    }
}

impl Status {
    /// Returns all nodes in the order in which they are shown.
    pub fn nodes(&self) -> impl DoubleEndedIterator<Item = NodeId> + '_ {
        self.node_order.iter().copied()
    }

    /// Returns whether any node is a remote node or a guest. A connection with the name of a cluster node creates none.
    #[must_use]
    pub fn has_remote_nodes(&self) -> bool {
        self.has_remote_nodes
    }

    /// Returns the node with a name. Ignores case.
    #[must_use]
    pub fn find_node(&self, name: &str) -> Option<NodeId> {
        self.node_names.get(&name.to_ascii_lowercase()).copied()
    }

    /// Returns the node with an id, or else with a name. Ignores case.
    #[must_use]
    pub fn find_node_any(&self, id: &str, name: &str) -> Option<NodeId> {
        self.nodes().find(|node| self[*node].id.eq_ignore_ascii_case(id)).or_else(|| self.find_node(name))
    }

    /// Returns the resource that contains a guest. Returns `None` for other nodes.
    #[must_use]
    pub fn guest_container(&self, node: NodeId) -> Option<RscId> {
        (self[node].kind == NodeKind::Remote).then_some(())?;
        self[self[node].connection?].container
    }

    /// Returns whether a node runs inside a resource, such as a virtual machine or a bundle (`pe__is_guest_node()`).
    #[must_use]
    pub fn is_guest(&self, node: NodeId) -> bool {
        self.guest_container(node).is_some()
    }

    /// Returns whether a node is reached through a resource but does not run inside one (`pe__is_remote_node()`).
    #[must_use]
    pub fn is_remote(&self, node: NodeId) -> bool {
        self.is_guest_or_remote(node) && !self.is_guest(node)
    }

    /// Returns whether a node is reached through a resource (`pe__is_guest_or_remote_node()`).
    #[must_use]
    pub fn is_guest_or_remote(&self, node: NodeId) -> bool {
        self[node].kind == NodeKind::Remote
    }

    /// Returns whether a node is a bundle's replica (`pe__is_bundle_node()`).
    #[must_use]
    pub fn is_bundle_node(&self, node: NodeId) -> bool {
        self.is_guest(node) && self[node].connection.is_some_and(|connection| self.is_bundled(connection))
    }

    /// Returns whether a node can be fenced (`pe_can_fence()`). A guest can if each host of its container is online or
    /// can be fenced. Other nodes need fencing enabled and a fence device, and offline ones also quorum or
    /// `no-quorum-policy=ignore`.
    #[must_use]
    pub fn can_fence(&self, node: NodeId) -> bool {
        if let Some(container) = self.guest_container(node) {
            // a guest's hosts are no guests themselves, so this does not go deeper
            let is_fencible = |host: NodeId| self[host].online || (!self.is_guest(host) && self.can_fence(host));
            return self[container].running_on.iter().all(|host| is_fencible(*host));
        }
        let options = &self.options;
        options.fencing_enabled
            && options.has_fence_device
            && (options.has_quorum || options.no_quorum_policy == crate::NoQuorumPolicy::Ignore || self[node].online)
    }

    /// Sorts nodes by name, with numbers in names compared by value.
    pub fn sort_nodes_by_name(&self, nodes: &mut [NodeId]) {
        crate::sort::sort_list(nodes, |one, other| compare_names(&self[*one].name, &self[*other].name));
    }

    /// Returns an attribute of a node as a resource sees it (`pe_node_attribute_calculated()`): resources in a bundle can refer to
    /// the attributes of its host.
    #[must_use]
    pub fn attribute_for(&self, rsc: RscId, node: NodeId, name: &str) -> Option<&str> {
        let target = self.meta(rsc, "container-attribute-target");
        match self.guest_container(node) {
            Some(container) if target.is_some_and(|target| target.eq_ignore_ascii_case("host")) => {
                self[*self[container].running_on.first()?].attribute(name)
            }
            _ => self[node].attribute(name),
        }
    }
}
