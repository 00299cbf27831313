//! The nodes in the CIB's status, and which of them gets the values of a name.
//!
//! The table knows nodes by name, the CIB by id. For a cluster node, only the group says which id belongs to a name: the CIB
//! may still have the name under a former id, or the id with a former name.

use crate::table::key;
use core_cib_model::values::NodeName;
use core_peers::Host;
use std::collections::{BTreeMap, BTreeSet};

/// A `node_state`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Node {
    /// `None` if only attributes were written so far.
    pub(crate) name: Option<NodeName>,
    /// `None` if the CIB does not say it, as after a restart of the CIB manager.
    pub(crate) is_online: Option<bool>,
    /// Whether the node runs pacemaker_remote.
    pub(crate) is_remote: bool,
}

/// A node to which a value is written.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) id: String,
    /// Name of the node if the CIB does not have it.
    pub(crate) new_name: Option<NodeName>,
}

/// The members of the group, and the nodes in the CIB.
#[derive(Clone, Debug, Default)]
pub(crate) struct Nodes {
    /// Names may still be empty.
    members: Vec<Host>,
    /// The CIB's nodes by id.
    states: BTreeMap<String, Node>,
    /// Ids of the CIB's remote nodes, by [`key`].
    remote_ids: BTreeMap<String, String>,
    /// Ids of members whose controllers have stopped, as long as the CIB does not say so.
    stopped: BTreeSet<u32>,
}

impl Nodes {
    /// Returns the members of the group.
    pub(crate) fn members(&self) -> &[Host] {
        &self.members
    }

    /// Sets the members of the group, and returns the former ones.
    pub(crate) fn set_members(&mut self, members: &[Host]) -> Vec<Host> {
        self.stopped.retain(|id| members.iter().any(|member| member.node == *id));
        std::mem::replace(&mut self.members, members.to_vec())
    }

    /// Sets the CIB's nodes.
    pub(crate) fn set_states(&mut self, states: BTreeMap<String, Node>) {
        let remotes = states.iter().filter(|(_, node)| node.is_remote);
        self.remote_ids = remotes.map(|(id, node)| (key(node.name.as_deref().unwrap_or(id)), id.clone())).collect();
        self.states = states;
        self.stopped = self.stopped.iter().copied().filter(|id| !self.is_lost(*id)).collect();
    }

    /// Records that a member's controller has stopped. Its values are no longer written.
    pub(crate) fn mark_stopped(&mut self, host: &str) {
        self.stopped.extend(self.member(host).map(|member| member.node));
    }

    /// Records that a member has a controller. Returns whether it counted as stopped.
    pub(crate) fn mark_running(&mut self, host: &str) -> bool {
        self.member(host).map(|member| member.node).is_some_and(|id| self.stopped.remove(&id))
    }

    /// Returns the member with this name, ignoring case.
    pub(crate) fn member(&self, host: &str) -> Option<&Host> {
        self.members.iter().find(|member| !host.is_empty() && member.name == host)
    }

    /// Returns the name of the cluster node with an id: that of the member, or else the one in the CIB.
    pub(crate) fn name_of(&self, id: u32) -> Option<&str> {
        match self.members.iter().find(|member| member.node == id) {
            Some(member) => Some(member.name.as_str()).filter(|name| !name.is_empty()),
            // a member may have the name now
            None => self.states.get(&id.to_string())?.name.as_deref().filter(|name| self.member(name).is_none()),
        }
    }

    /// Returns the id of the `node_state` for a node's values. `None` if it is neither a member nor a remote node.
    pub(crate) fn id_of(&self, host: &str, is_remote: bool) -> Option<String> {
        match self.member(host) {
            Some(member) => Some(member.node.to_string()),
            None => self.remote_ids.get(&key(host)).cloned().or_else(|| is_remote.then(|| host.to_owned())),
        }
    }

    /// Returns where a node's values are written. `None` if it has no id, has stopped, or is an offline member.
    pub(crate) fn target(&self, host: &str, is_remote: bool) -> Option<Target> {
        if self.member(host).is_some_and(|member| self.stopped.contains(&member.node)) {
            return None;
        }
        let id = self.id_of(host, is_remote)?;
        if let Some(state) = self.states.get(&id) {
            return (state.is_remote || state.is_online != Some(false)).then_some(Target { id, new_name: None });
        }
        let new_name = self.member(host).map(|member| member.name.clone());
        // the DC replaces the state with the former id. Until then, the name must not be there twice
        let has_name = |node: &Node| node.name.as_ref().is_some_and(|name| name == host);
        (new_name.is_none() || !self.states.values().any(has_name)).then_some(Target { id, new_name })
    }

    /// Returns whether the CIB has a remote node of this name that is offline or fenced.
    pub(crate) fn is_remote_down(&self, host: &str) -> bool {
        let state = self.id_of(host, false).and_then(|id| self.states.get(&id));
        state.is_some_and(|node| node.is_remote && node.is_online == Some(false))
    }

    /// Returns whether the CIB says that the node with an id is offline.
    pub(crate) fn is_lost(&self, id: u32) -> bool {
        self.states.get(&id.to_string()).is_some_and(|node| node.is_online == Some(false))
    }

    /// Returns whether an id is that of a cluster node that must have no values in the CIB.
    pub(crate) fn is_offline(&self, id: &str) -> bool {
        let is_member = || self.members.iter().any(|member| member.node.to_string() == id);
        let is_cluster_node = |node: &&Node| !node.is_remote && node.name.is_some();
        self.states.get(id).filter(is_cluster_node).is_some_and(|node| !node.is_online.unwrap_or_else(is_member))
    }
}
