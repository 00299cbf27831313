//! Members of a CPG group and the names of their nodes.

use crate::{Compression, Host, Node, Nodes};
use core_corosync_messages::cpg::{Address, reason};
use core_types::{Level, LogLine};
use std::collections::BTreeSet;

/// The reference's function that logs changes of a group.
const MEMBERSHIP: &str = "pcmk_cpg_membership";

/// A change of a group's membership that corosync reports.
#[derive(Clone, Copy, Debug)]
pub struct Change<'a> {
    /// Current members.
    pub members: &'a [Address],
    /// Processes that left.
    pub left: &'a [Address],
    /// Processes that joined.
    pub joined: &'a [Address],
}

#[derive(Clone, Debug, Default)]
struct Peer {
    is_member: bool,
    /// The node's processes in the group.
    pids: Vec<u32>,
}

/// The members of a CPG group.
#[derive(Clone, Debug)]
pub struct Members {
    group: String,
    own: Host,
    pid: u32,
    peers: Nodes<Peer>,
    /// The other nodes whose latest process has not offered zlib. Those that have left count, too: one may return while a
    /// message is on its way.
    needing_bzip2: BTreeSet<u32>,
    /// Number of changes so far, for the log.
    changes: u32,
}

impl Members {
    /// Creates the membership of a group that the process `pid` on node `own` has joined. Counts it as a member immediately.
    #[must_use]
    pub fn new(group: &str, own: Host, pid: u32) -> Members {
        let own_peer = Peer { is_member: true, pids: vec![pid] };
        Members {
            group: group.to_owned(),
            peers: Nodes::new(own.clone(), own_peer),
            needing_bzip2: BTreeSet::new(),
            own,
            pid,
            changes: 0,
        }
    }

    /// Returns the log lines which say that the local node is a member.
    #[must_use]
    pub fn describe_own_join(&self) -> Vec<LogLine> {
        let mut lines = Vec::new();
        let states = ("online", "member", "unknown");
        log_state_change(&self.own.name, self.own.node, "cluster_connect_cpg", states, &mut lines);
        lines
    }

    /// Returns the local node.
    #[must_use]
    pub fn own(&self) -> &Host {
        &self.own
    }

    /// Returns the number of nodes with a member of the group.
    #[must_use]
    pub fn active_count(&self) -> usize {
        self.peers.iter().filter(|peer| peer.is_member).count()
    }

    /// Returns the nodes with a member of the group, in the order of their ids. Names may still be empty.
    #[must_use]
    pub fn hosts(&self) -> Vec<Host> {
        self.peers.iter().filter(|peer| peer.is_member).map(|peer| peer.host().clone()).collect()
    }

    /// Returns the node with a name. Its id is 0 if the name is unknown.
    #[must_use]
    pub fn host(&self, name: &str) -> Host {
        Host { node: self.peers.find(name).map_or(0, Node::id), name: name.into() }
    }

    /// Returns the name of a node, if known.
    #[must_use]
    pub fn name(&self, node: u32) -> Option<&str> {
        Some(self.peers.get(node)?.name().as_str()).filter(|name| !name.is_empty())
    }

    /// Stores the name of a known node. What a node says about itself replaces the name from corosync's configuration. Returns
    /// whether the name has changed.
    pub fn set_name(&mut self, node: u32, name: &str) -> bool {
        self.peers.get(node).is_some() && self.peers.learn(&Host { node, name: name.into() }).has_changed
    }

    /// Records that a node's process has offered zlib.
    pub fn accept_zlib(&mut self, node: u32) {
        self.needing_bzip2.remove(&node);
    }

    /// Returns the fastest format that all nodes read.
    #[must_use]
    pub fn compression(&self) -> Compression {
        // A daemon that has just started knows nothing about the others yet.
        if self.active_count() > 1 && self.needing_bzip2.is_empty() { Compression::Zlib } else { Compression::Bzip2 }
    }

    /// Returns the members without the nodes on which a change brings a new process, or `None` if there is no such node.
    ///
    /// Corosync can report a restarted daemon before the end of the old one. Others would not notice the restart, and would wait
    /// for answers of the old one. They therefore get these members before those of the change.
    #[must_use]
    pub fn hosts_before(&self, change: Change<'_>) -> Option<Vec<Host>> {
        let is_replaced = |node: u32| {
            let is_new = |member: &Address| self.peers.get(node).is_some_and(|peer| !peer.pids.contains(&member.pid));
            node != self.own.node && change.members.iter().any(|member| member.nodeid == node && is_new(member))
        };
        let (replaced, others): (Vec<Host>, _) = self.hosts().into_iter().partition(|host| is_replaced(host.node));
        (!replaced.is_empty()).then_some(others)
    }

    /// Handles a change of the group. `name_of` returns a node's name from corosync's map. Returns log lines, and whether the
    /// local process is still a member.
    pub fn change(&mut self, change: Change<'_>, name_of: &dyn Fn(u32) -> Option<String>) -> (Vec<LogLine>, bool) {
        let mut lines = Vec::new();
        let event = format!("Group {} event {}:", self.group, self.changes);
        for process in change.left {
            let rival = change.members.iter().find(|member| member.nodeid == process.nodeid);
            self.remove_process(&event, process, rival, &mut lines);
        }
        for new in change.joined {
            let text = format!("{event} node {} pid {} joined{}", new.nodeid, new.pid, reason_text(new.reason));
            lines.push(LogLine::new(Level::Info, MEMBERSHIP, text));
        }
        for member in change.members {
            self.confirm_member(&event, member, name_of, &mut lines);
        }
        for peer in self.peers.iter_mut() {
            let node = peer.id();
            peer.pids = change.members.iter().filter(|member| member.nodeid == node).map(|member| member.pid).collect();
        }
        self.changes = self.changes.wrapping_add(1);
        let is_in = change.members.iter().any(|member| member.nodeid == self.own.node && member.pid == self.pid);
        if !is_in {
            let text = format!("Local node was evicted from group {}", self.group);
            lines.push(LogLine::new(Level::Error, MEMBERSHIP, text));
        }
        (lines, is_in)
    }

    /// Handles a process that left. Its node stays if another process remains.
    fn remove_process(&mut self, event: &str, process: &Address, rival: Option<&Address>, lines: &mut Vec<LogLine>) {
        let Address { nodeid: node, pid, .. } = *process;
        let reason = reason_text(process.reason);
        let name = self.log_name(node);
        if let Some(rival) = rival {
            let text = if node == self.own.node {
                format!("{event} duplicate local pid {pid} left{reason}")
            } else {
                format!("{event} {name} (node {node}) duplicate pid {pid} left{reason} ({} remains)", rival.pid)
            };
            return lines.push(LogLine::new(Level::Warning, "node_left", text));
        }
        lines.push(LogLine::new(
            Level::Info,
            "node_left",
            format!("{event} {name} (node {node} pid {pid}) left{reason}"),
        ));
        if self.peers.remove(node).is_some_and(|peer| peer.is_member) {
            log_state_change(&name, node, "node_left", ("offline", "lost", "member"), lines);
        }
    }

    /// Marks the node of a process as a member, looks up its name if needed, and logs it. Only warns about a second
    /// process on the local node.
    fn confirm_member(
        &mut self,
        event: &str,
        member: &Address,
        name_of: &dyn Fn(u32) -> Option<String>,
        lines: &mut Vec<LogLine>,
    ) {
        let Address { nodeid: node, pid, .. } = *member;
        if node == self.own.node && pid != self.pid {
            let text = format!("{event} detected duplicate local pid {pid}");
            return lines.push(LogLine::new(Level::Warning, MEMBERSHIP, text));
        }
        if !self.peers.get_or_add(node).pids.contains(&pid) {
            self.needing_bzip2.insert(node);
        }
        if self.name(node).is_none()
            && let Some(name) = name_of(node)
        {
            lines.push(LogLine::new(Level::Info, "crm_get_peer", format!("Node {node} is now known as {name}")));
            self.set_name(node, &name);
        }
        let name = self.log_name(node);
        lines.push(LogLine::new(Level::Info, MEMBERSHIP, format!("{event} {name} (node {node} pid {pid}) is member")));
        let peer = self.peers.get_or_add(node);
        if !std::mem::replace(&mut peer.is_member, true) {
            log_state_change(&name, node, MEMBERSHIP, ("online", "member", "unknown"), lines);
        }
    }

    /// Returns a node's name for the log.
    fn log_name(&self, node: u32) -> String {
        let default = if self.peers.get(node).is_some() { "peer node" } else { "unknown node" };
        self.name(node).unwrap_or(default).to_owned()
    }
}

/// Logs that a node joined or left: the state of its process, and its new and old state.
fn log_state_change(name: &str, node: u32, source: &str, states: (&str, &str, &str), lines: &mut Vec<LogLine>) {
    let (process, now, before) = states;
    let text = format!("{source}: Node {name}[{node}] - corosync-cpg is now {process}");
    lines.push(LogLine::new(Level::Info, "crm_update_peer_proc", text));
    let text = format!("Node {name} state is now {now} | nodeid={node} previous={before} source=crm_update_peer_proc");
    lines.push(LogLine::new(Level::Notice, "update_peer_state_iter", text));
}

/// Returns the end of a log line for a CPG reason code, with a leading space; empty for an unknown code.
fn reason_text(number: u32) -> &'static str {
    match number {
        reason::JOIN => " via cpg_join",
        reason::LEAVE => " via cpg_leave",
        reason::NODEDOWN => " via cluster exit",
        reason::NODEUP => " via cluster join",
        reason::PROCDOWN => " for unknown reason",
        _ => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members() -> Members {
        Members::new("cib", Host { node: 1, name: "n1".into() }, 11)
    }

    fn at(node: u32) -> Address {
        Address::new(node, 10 + node, reason::JOIN)
    }

    fn name_of(node: u32) -> Option<String> {
        (node < 4).then(|| format!("n{node}"))
    }

    fn texts(lines: &[LogLine]) -> Vec<&str> {
        lines.iter().map(|line| line.text.as_str()).collect()
    }

    #[test]
    fn joining_nodes_get_their_names_and_leaving_nodes_are_removed() {
        let mut members = members();
        assert_eq!(members.active_count(), 1);
        let (lines, is_in) = members.change(Change { members: &[at(1), at(2)], left: &[], joined: &[at(2)] }, &name_of);
        assert!(is_in);
        assert_eq!(
            texts(&lines),
            [
                "Group cib event 0: node 2 pid 12 joined via cpg_join",
                "Group cib event 0: n1 (node 1 pid 11) is member",
                "Node 2 is now known as n2",
                "Group cib event 0: n2 (node 2 pid 12) is member",
                "pcmk_cpg_membership: Node n2[2] - corosync-cpg is now online",
                "Node n2 state is now member | nodeid=2 previous=unknown source=crm_update_peer_proc",
            ]
        );
        assert_eq!(members.active_count(), 2);
        assert_eq!(members.hosts()[1], Host { node: 2, name: "n2".into() });
        assert_eq!(members.host("N2").node, 2);
        assert_eq!(members.host("n3").node, 0);
        let process = Address::new(2, 12, reason::PROCDOWN);
        let (lines, _) = members.change(Change { members: &[at(1)], left: &[process], joined: &[] }, &name_of);
        assert_eq!(texts(&lines)[0], "Group cib event 1: n2 (node 2 pid 12) left for unknown reason");
        assert_eq!(members.active_count(), 1);
        assert_eq!(members.name(2), None);
    }

    #[test]
    fn a_second_process_of_a_node_does_not_change_the_members() {
        let mut members = members();
        let (other, second) = (Address::new(2, 12, 0), Address::new(2, 99, reason::LEAVE));
        members.change(Change { members: &[at(1), other, second], left: &[], joined: &[other] }, &name_of);
        let (lines, _) = members.change(Change { members: &[at(1), other], left: &[second], joined: &[] }, &name_of);
        assert_eq!(lines[0].text, "Group cib event 1: n2 (node 2) duplicate pid 99 left via cpg_leave (12 remains)");
        assert_eq!(members.active_count(), 2);
    }

    #[test]
    fn a_node_is_missing_once_if_its_new_process_joins_before_the_old_one_leaves() {
        let mut members = members();
        let (new, own_new) = (Address::new(2, 99, reason::JOIN), Address::new(1, 98, reason::JOIN));
        let mut nodes_before = |change: Change<'_>| {
            let hosts = members.hosts_before(change);
            members.change(change, &name_of);
            hosts.map(|hosts| hosts.iter().map(|host| host.node).collect::<Vec<u32>>())
        };
        assert_eq!(nodes_before(Change { members: &[at(1), at(2), at(3)], left: &[], joined: &[at(2), at(3)] }), None);
        let overlap = Change { members: &[at(1), at(2), new, at(3)], left: &[], joined: &[new] };
        assert_eq!(nodes_before(overlap), Some(vec![1, 3]));
        assert_eq!(nodes_before(Change { members: &[at(1), new, at(3)], left: &[at(2)], joined: &[] }), None);
        assert_eq!(
            nodes_before(Change { members: &[at(1), own_new, new, at(3)], left: &[], joined: &[own_new] }),
            None
        );
    }

    #[test]
    fn a_process_that_is_not_in_the_list_was_evicted() {
        let (lines, is_in) = members().change(Change { members: &[at(2)], left: &[], joined: &[] }, &name_of);
        assert!(!is_in && texts(&lines).contains(&"Local node was evicted from group cib"));
        let namesake = Address::new(1, 77, 0);
        assert!(!members().change(Change { members: &[namesake], left: &[], joined: &[] }, &name_of).1);
    }

    #[test]
    fn a_name_belongs_to_one_node_only() {
        let mut members = members();
        members.change(Change { members: &[at(1), at(5), at(6)], left: &[], joined: &[] }, &name_of);
        assert_eq!(members.name(5), None);
        assert!(members.set_name(5, "as-in-an-old-configuration") && members.set_name(5, "n5"));
        assert!(!members.set_name(5, "n5") && !members.set_name(9, "n9"));
        assert_eq!(members.host("n5").node, 5);
        members.set_name(6, "n5");
        assert_eq!(members.host("n5").node, 6);
        assert_eq!(members.name(5), None);
        assert_eq!(members.active_count(), 3);
    }

    #[test]
    fn zlib_needs_an_offer_from_the_latest_process_of_each_node() {
        let mut group = Members::new("cib", Host { node: 1, name: "n1".into() }, 1);
        let [own, second, third, restarted] =
            [(1, 1), (2, 2), (3, 3), (2, 4)].map(|(node, pid)| Address::new(node, pid, reason::JOIN));
        let after = |group: &mut Members, members: &[Address], left: &[Address], offers: &[u32]| {
            group.change(Change { members, left, joined: &[] }, &|_| None);
            offers.iter().for_each(|node| group.accept_zlib(*node));
            group.compression()
        };

        assert_eq!(after(&mut group, &[own], &[], &[]), Compression::Bzip2);
        assert_eq!(after(&mut group, &[own, second, third], &[], &[2]), Compression::Bzip2);
        assert_eq!(after(&mut group, &[own, second], &[third], &[]), Compression::Bzip2, "it may return");
        assert_eq!(after(&mut group, &[own, second, third], &[], &[3]), Compression::Zlib);
        assert_eq!(after(&mut group, &[own, second], &[third], &[]), Compression::Zlib);
        assert_eq!(
            after(&mut group, &[own, restarted], &[second], &[]),
            Compression::Bzip2,
            "it may be upstream's now"
        );
    }
}
