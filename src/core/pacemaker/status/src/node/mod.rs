//! Nodes of the cluster: cluster nodes, remote nodes, and guests.

mod states;
mod table;

pub use states::{Intent, RemoteState, Standby, Trust};
pub use table::Nodes;

use crate::{NodeIndex, RscId, Status, scores::Discovery};
use core_cib_model::values::is_true;
use core_messages::{
    attributes::{FAIL_COUNT, UNFENCED_ATTRIBUTE},
    departure::Departure,
};
use std::collections::BTreeMap;

/// The type of a node in the configuration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NodeKind {
    /// A cluster node, which runs corosync.
    #[default]
    Member,
    /// A node that is reached through a resource: a remote node or a guest.
    Remote,
    /// An obsolete type that never runs resources.
    Ping,
}

/// A node of the cluster.
#[derive(Clone, Debug, Default)]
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
    pub standby: Standby,
    /// Whether the node is joining.
    pub pending: bool,
    /// Whether it must be fenced.
    pub trust: Trust,
    /// Whether the histories of its resources were read. Those of a guest that does not run may be ignored.
    pub is_history_read: bool,
    /// Whether it stays or shuts down.
    pub intent: Intent,
    /// Whether the node is the designated controller.
    pub is_dc: bool,
    /// Whether its resources are left alone.
    pub maintenance: bool,
    /// Whether resources are probed on the node.
    pub probes_enabled: bool,
    /// For remote nodes and guests: what has happened to them.
    pub remote: RemoteState,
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
}

impl Node {
    /// Creates a node that is offline and runs nothing.
    pub(crate) fn new(id: &str, name: &str, kind: NodeKind, score: i32) -> Node {
        let kind_name = if kind == NodeKind::Remote { "remote" } else { "cluster" };
        Node {
            id: id.to_owned(),
            name: name.to_owned(),
            kind,
            probes_enabled: true,
            score,
            attributes: [("#kind".to_owned(), kind_name.to_owned())].into(),
            ..Node::default()
        }
    }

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

    /// Returns whether the node's state is unsafe until it is fenced.
    #[must_use]
    pub fn is_unclean(&self) -> bool {
        matches!(self.trust, Trust::Suspect | Trust::Unclean)
    }

    /// Returns whether nothing was heard of the node.
    #[must_use]
    pub fn is_unseen(&self) -> bool {
        matches!(self.trust, Trust::Unseen | Trust::Suspect)
    }

    /// Returns whether the node is in standby, for any reason.
    #[must_use]
    pub fn is_standby(&self) -> bool {
        self.standby != Standby::No
    }

    /// Returns whether the node is shutting down.
    #[must_use]
    pub fn is_leaving(&self) -> bool {
        self.intent == Intent::Leave
    }

    /// Returns whether the node can run resources: it is online, clean, and not shutting down, in standby or in maintenance.
    #[must_use]
    pub fn is_usable(&self) -> bool {
        self.online && !self.is_leaving() && !self.is_unclean() && !self.is_standby() && !self.maintenance
    }

    /// Returns the state of a node as users read it, such as `online` or `UNCLEAN (offline)`.
    #[must_use]
    pub fn state(&self) -> &'static str {
        match (self.online, self.is_unclean()) {
            (true, true) => "UNCLEAN (online)",
            (false, true) if self.pending => "UNCLEAN (pending)",
            (false, true) => "UNCLEAN (offline)",
            _ if self.pending => "pending",
            (true, _) if self.standby == Standby::OnFail => "standby (on-fail)",
            (true, _) if self.is_standby() && !self.running.is_empty() => "standby (with active resources)",
            (true, _) if self.is_standby() => "standby",
            (false, _) if self.is_standby() => "OFFLINE (standby)",
            (true, _) if self.maintenance => "maintenance",
            (false, _) if self.maintenance => "OFFLINE (maintenance)",
            (true, _) => "online",
            (false, _) => "OFFLINE",
        }
    }

    /// Returns whether any resource has a fail count on the node.
    #[must_use]
    pub fn has_fail_counts(&self) -> bool {
        self.attributes.keys().any(|name| name.starts_with(FAIL_COUNT))
    }

    /// Returns whether the node has been unfenced since it joined.
    #[must_use]
    pub fn is_unfenced(&self) -> bool {
        self.attribute(UNFENCED_ATTRIBUTE).is_some_and(|time| time != "0")
    }

    /// Returns whether the node asked to be shut down (`pe__shutdown_requested()`).
    #[must_use]
    pub fn requests_shutdown(&self) -> bool {
        self.attribute("shutdown").is_some_and(|value| value != "0")
    }
}

impl Status {
    /// Returns the resource that contains a guest. Returns `None` for other nodes.
    #[must_use]
    pub fn guest_container(&self, node: NodeIndex) -> Option<RscId> {
        (self[node].kind == NodeKind::Remote).then_some(())?;
        self[self[node].connection?].container
    }

    /// Returns whether a node runs inside a resource, such as a virtual machine or a bundle (`pe__is_guest_node()`).
    #[must_use]
    pub fn is_guest(&self, node: NodeIndex) -> bool {
        self.guest_container(node).is_some()
    }

    /// Returns whether a node is reached through a resource but does not run inside one (`pe__is_remote_node()`).
    #[must_use]
    pub fn is_remote(&self, node: NodeIndex) -> bool {
        self.is_guest_or_remote(node) && !self.is_guest(node)
    }

    /// Returns whether a node is reached through a resource (`pe__is_guest_or_remote_node()`).
    #[must_use]
    pub fn is_guest_or_remote(&self, node: NodeIndex) -> bool {
        self[node].kind == NodeKind::Remote
    }

    /// Returns whether a node is a bundle's replica (`pe__is_bundle_node()`).
    #[must_use]
    pub fn is_bundle_node(&self, node: NodeIndex) -> bool {
        self.is_guest(node) && self[node].connection.is_some_and(|connection| self.resources.is_bundled(connection))
    }

    /// Returns whether a node can be fenced (`pe_can_fence()`). A guest can if each host of its container is online or
    /// can be fenced. Other nodes need fencing enabled and a fence device, and offline ones also quorum or
    /// `no-quorum-policy=ignore`.
    #[must_use]
    pub fn can_fence(&self, node: NodeIndex) -> bool {
        if let Some(container) = self.guest_container(node) {
            // a guest's hosts are no guests themselves, so this does not go deeper
            let is_fencible = |host: NodeIndex| self[host].online || (!self.is_guest(host) && self.can_fence(host));
            return self[container].running_on.iter().all(|host| is_fencible(*host));
        }
        let is_spared = self.has_safeguard(Departure::MinoritiesSpareRemoteNodes);
        self.can_fence_with_device(node, is_spared)
    }

    /// Notes if only a safeguard keeps a remote node from being fenced.
    pub fn note_spared(&mut self, node: NodeIndex) {
        if let Some(connection) = self[node].connection
            && !self.can_fence(node)
            && self.can_fence_with_device(node, false)
        {
            self.depart(Departure::MinoritiesSpareRemoteNodes, connection, None);
        }
    }

    /// Returns whether a member or remote node can be fenced. `is_spared` applies in releases without `fence-remote-without-quorum`.
    fn can_fence_with_device(&self, node: NodeIndex, is_spared: bool) -> bool {
        let options = &self.options;
        // without quorum, another partition may have taken over a remote node
        let is_contested = self[node]
            .connection
            .filter(|_| !options.fences_remote_without_quorum.unwrap_or(!is_spared))
            .is_some_and(|connection| self[connection].allowed.nodes().any(|host| !self[host].online));
        let is_ours = self[node].online && !is_contested;
        options.fencing_enabled
            && options.has_fence_device
            && (options.has_quorum || options.no_quorum_policy == crate::NoQuorumPolicy::Ignore || is_ours)
    }

    /// Returns an attribute of a node as a resource sees it (`pe_node_attribute_calculated()`): resources in a bundle can refer to
    /// the attributes of its host.
    #[must_use]
    pub fn attribute_for(&self, rsc: RscId, node: NodeIndex, name: &str) -> Option<&str> {
        match self.guest_container(node) {
            Some(container) if self.resources.refers_to_host(rsc) => {
                self[*self[container].running_on.first()?].attribute(name)
            }
            _ => self[node].attribute(name),
        }
    }
}
