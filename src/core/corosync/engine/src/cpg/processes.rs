//! The members of all groups in the ring.

use crate::cpg::fragments::FragmentCheck;
use core_corosync_messages::cpg::{Address, GroupName};
use core_types::NodeId;

/// Maximum number of recorded processes. Further joins are ignored.
pub(crate) const PROCESSES_MAX: usize = 65_536;

/// A process in a group (`process_info`).
#[derive(Clone, Copy, Debug)]
pub(crate) struct Process {
    pub(crate) node: NodeId,
    pub(crate) pid: u32,
    pub(crate) group: GroupName,
    /// The check of the large message that is arriving from it.
    pub(crate) fragments: FragmentCheck,
    /// The number of local joins before the first fragment of that message.
    pub(crate) joins_before_message: u64,
}

impl Process {
    pub(crate) fn new(node: NodeId, pid: u32, group: GroupName) -> Process {
        Process { node, pid, group, fragments: FragmentCheck::default(), joins_before_message: 0 }
    }

    fn sort_key(&self) -> (NodeId, u32) {
        (self.node, self.pid)
    }

    /// Returns whether node, process id and group are all equal. An invalid group name never matches.
    fn matches(&self, node: NodeId, pid: u32, group: &GroupName) -> bool {
        self.node == node && self.pid == pid && self.group.is(group)
    }

    /// Returns the process's entry for an event.
    pub(crate) fn address(&self, reason: u32) -> Address {
        Address::new(self.node.0, self.pid, reason)
    }
}

/// All processes, ordered by node, process id and time of the join, which gives the same order on every node.
#[derive(Default)]
pub(crate) struct Processes(Vec<Process>);

impl Processes {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Process> {
        self.0.iter()
    }

    /// Returns the processes of a node.
    pub(crate) fn on_node(&self, node: NodeId) -> &[Process] {
        let start = self.0.partition_point(|process| process.node < node);
        let length = self.0[start..].partition_point(|process| process.node == node);
        &self.0[start..start + length]
    }

    /// Returns a group's processes, ordered by node and process id.
    pub(crate) fn members(&self, group: &GroupName) -> impl Iterator<Item = &Process> {
        self.0.iter().filter(|process| process.group.is(group))
    }

    /// Returns whether any process of a node is in the group.
    pub(crate) fn has_member_on(&self, node: NodeId, group: &GroupName) -> bool {
        self.on_node(node).iter().any(|process| process.group.is(group))
    }

    /// Returns whether this process is a member of the group.
    pub(crate) fn contains(&self, node: NodeId, pid: u32, group: &GroupName) -> bool {
        self.on_node(node).iter().any(|process| process.matches(node, pid, group))
    }

    /// Returns a process's entry for a group, or `None` if it is not a member.
    pub(crate) fn get_mut(&mut self, node: NodeId, pid: u32, group: &GroupName) -> Option<&mut Process> {
        self.0.iter_mut().find(|process| process.matches(node, pid, group))
    }

    /// Adds a process. Returns false if it is recorded already or there are too many.
    pub(crate) fn add(&mut self, process: Process) -> bool {
        if self.0.len() >= PROCESSES_MAX || self.contains(process.node, process.pid, &process.group) {
            return false;
        }
        let place = self.0.partition_point(|other| other.sort_key() <= process.sort_key());
        self.0.insert(place, process);
        true
    }

    /// Removes a process from one group, if it is a member.
    pub(crate) fn remove(&mut self, node: NodeId, pid: u32, group: &GroupName) {
        self.0.retain(|process| !process.matches(node, pid, group));
    }

    /// Removes and returns all processes of these nodes.
    pub(crate) fn remove_nodes(&mut self, nodes: &[NodeId]) -> Vec<Process> {
        let gone = self.0.iter().filter(|process| nodes.contains(&process.node)).copied().collect();
        self.0.retain(|process| !nodes.contains(&process.node));
        gone
    }
}
