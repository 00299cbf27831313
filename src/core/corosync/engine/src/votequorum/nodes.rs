//! Stores all known nodes and counts the votes of the current members.

use crate::votequorum::exec::flags;
use core_corosync_messages::votequorum::ipc::ListedNode;
use core_types::{NodeId, PROCESSOR_COUNT_MAX};

/// Maximum number of stored nodes. A new node replaces a dead one if necessary.
pub(crate) const NODES_MAX: usize = PROCESSOR_COUNT_MAX + 1;

/// The state of a node (`nodestate_t`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u32)]
pub enum NodeState {
    /// In the ring.
    Member = 1,
    /// Not in the ring.
    Dead = 2,
    /// In the ring but about to leave. The node's votes do not count.
    Leaving = 3,
}

/// A node, or the quorum device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Node {
    /// The node's id.
    pub id: NodeId,
    /// The node's state.
    pub state: NodeState,
    /// The node's votes.
    pub votes: u32,
    /// The votes that the node expects from the whole cluster.
    pub expected_votes: u32,
    /// A set of `exec::flags`.
    pub flags: u32,
}

impl Node {
    /// Returns a node without votes and flags.
    pub(crate) fn new(id: NodeId, state: NodeState) -> Node {
        Node { id, state, votes: 0, expected_votes: 0, flags: 0 }
    }

    /// Returns whether all of these flags are set.
    pub fn has(&self, wanted: u32) -> bool {
        self.flags & wanted == wanted
    }

    /// Sets or clears these flags, and keeps the others.
    pub(crate) fn set_flags(&mut self, flags: u32, on: bool) {
        if on {
            self.flags |= flags;
        } else {
            self.flags &= !flags;
        }
    }

    /// Returns the quorum device's votes if this node's device casts them now.
    pub(crate) fn cast_qdevice_votes(&self, qdevice_votes: u32) -> Option<u32> {
        self.has(flags::QDEVICE_CAST_VOTE).then_some(qdevice_votes)
    }
}

/// All known nodes, including the local one.
#[derive(Debug)]
pub struct Nodes {
    local: NodeId,
    list: Vec<Node>,
}

impl Nodes {
    /// Returns a list with only the local node, as a member.
    pub fn new(local: NodeId) -> Nodes {
        Nodes { local, list: vec![Node::new(local, NodeState::Member)] }
    }

    /// Returns the local node.
    pub fn local_node(&self) -> &Node {
        self.get(self.local).expect("the local node is never removed")
    }

    /// Returns the local node for changes.
    pub fn local_node_mut(&mut self) -> &mut Node {
        self.get_mut(self.local).expect("the local node is never removed")
    }

    /// Returns a node, or `None` if it is unknown.
    pub fn get(&self, id: NodeId) -> Option<&Node> {
        self.list.iter().find(|node| node.id == id)
    }

    /// Returns a node for changes, or `None` if it is unknown.
    pub fn get_mut(&mut self, id: NodeId) -> Option<&mut Node> {
        self.list.iter_mut().find(|node| node.id == id)
    }

    /// Adds an unknown node as dead. Returns false if the list is full and no other node is dead.
    pub fn add(&mut self, id: NodeId) -> bool {
        if self.list.len() >= NODES_MAX {
            let dead = self.list.iter().position(|node| node.state == NodeState::Dead && node.id != self.local);
            let Some(dead) = dead else { return false };
            self.list.remove(dead);
        }
        // Clients receive the nodes in the reference's order. There, a node with the highest id comes before the last
        // one.
        let place = self.list.iter().position(|node| signed(id) < signed(node.id)).unwrap_or(self.list.len() - 1);
        self.list.insert(place, Node::new(id, NodeState::Dead));
        true
    }

    /// Returns the members, without those about to leave.
    pub fn members(&self) -> impl Iterator<Item = &Node> {
        self.list.iter().filter(|node| node.state == NodeState::Member)
    }

    /// Sets the votes that every member expects. Does nothing if `votes` is 0.
    pub fn set_expected_votes(&mut self, votes: u32) {
        for node in self.list.iter_mut().filter(|node| votes != 0 && node.state == NodeState::Member) {
            node.expected_votes = votes;
        }
    }

    /// Returns the highest number of votes that a member expects.
    pub fn highest_expected(&self) -> u32 {
        self.members().map(|node| node.expected_votes).max().unwrap_or(0)
    }

    /// Returns the sum of the members' votes.
    pub fn votes(&self) -> u32 {
        self.members().fold(0, |votes, node| votes.wrapping_add(node.votes))
    }

    /// Returns the lowest id of the members and the local node.
    pub fn lowest(&self) -> NodeId {
        let ids = self.members().map(|node| node.id).chain([self.local]);
        ids.min_by_key(|&id| signed(id)).unwrap_or(self.local)
    }

    /// Returns the highest id of the members and the local node.
    pub fn highest(&self) -> NodeId {
        let ids = self.members().map(|node| node.id).chain([self.local]);
        ids.max_by_key(|&id| signed(id)).unwrap_or(self.local)
    }

    /// Returns all nodes in the format for clients.
    pub fn listed(&self) -> Vec<ListedNode> {
        self.list.iter().map(|node| ListedNode { nodeid: node.id.0, state: node.state as u32 }).collect()
    }
}

/// Converts a node id for comparisons. Like the reference, compares ids as C's int: all nodes must agree on the lowest
/// one.
fn signed(id: NodeId) -> i32 {
    id.0 as i32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_node_replaces_a_dead_one_but_never_the_local_node() {
        let mut nodes = Nodes::new(NodeId(1));
        nodes.local_node_mut().state = NodeState::Dead;
        for id in 2..=NODES_MAX as u32 {
            assert!(nodes.add(NodeId(id)));
            nodes.get_mut(NodeId(id)).unwrap().state = NodeState::Member;
        }
        assert!(!nodes.add(NodeId(9999)));
        nodes.get_mut(NodeId(7)).unwrap().state = NodeState::Dead;
        assert!(nodes.add(NodeId(9999)));
        assert!(nodes.get(NodeId(7)).is_none());
        assert_eq!(nodes.local_node().id, NodeId(1));
    }

    #[test]
    fn lowest_and_highest_compare_ids_as_signed_numbers() {
        let mut nodes = Nodes::new(NodeId(5));
        for id in [2, 9, 0x8000_0000] {
            nodes.add(NodeId(id));
            nodes.get_mut(NodeId(id)).unwrap().state = NodeState::Member;
        }
        assert_eq!(nodes.lowest(), NodeId(0x8000_0000));
        assert_eq!(nodes.highest(), NodeId(9));
    }
}
