//! Handles multicasts of the nodes' CPG services in ring order.

use crate::cpg::exec::{Decode, Downlist, Mcast, PartialMcast, ProcJoin, joinlist, message};
use crate::cpg::processes::Process;
use crate::cpg::service::Cpg;
use crate::service::{Host, log};
use core_corosync_messages::cpg::{Address, GroupName, partial, reason};
use core_types::NodeId;
use zerocopy::IntoBytes;

impl Cpg {
    /// Handles a multicast. Returns `None` if it is invalid.
    pub(crate) fn handle_message(
        &mut self,
        host: &mut dyn Host,
        id: u16,
        bytes: &[u8],
        from: NodeId,
        swapped: bool,
    ) -> Option<()> {
        match id {
            message::PROCJOIN => {
                let (join, _) = ProcJoin::decode(bytes, swapped)?;
                join.group.get()?;
                log!(host, "CPG", Debug, "got procjoin message from cluster node {from} for pid {}", join.pid);
                self.handle_process_join(host, Process::new(from, join.pid, join.group));
            }
            message::PROCLEAVE => {
                let (leave, _) = ProcJoin::decode(bytes, swapped)?;
                leave.group.get()?;
                log!(host, "CPG", Debug, "got procleave message from cluster node {from} for pid {}", leave.pid);
                self.handle_process_leave(host, from, leave.pid, &leave.group, leave.reason);
            }
            message::JOINLIST => {
                log!(host, "CPG", Debug, "got joinlist message from node {from}");
                self.sync.add_joinlist(from, joinlist(bytes, swapped)?);
            }
            message::MCAST => self.deliver_mcast(host, bytes, from, swapped)?,
            message::PARTIAL_MCAST => self.deliver_partial(host, bytes, from, swapped)?,
            message::DOWNLIST => {
                let (downlist, _) = Downlist::decode(bytes, swapped)?;
                log!(host, "CPG", Debug, "downlist left_list: {} received", downlist.left);
            }
            message::DOWNLIST_OLD => log!(host, "CPG", Debug, "downlist OLD from node {from}"),
            _ => return None,
        }
        Some(())
    }

    /// Adds a process to its group and notifies the local members. Does nothing if it is known or there are too many.
    fn handle_process_join(&mut self, host: &mut dyn Host, process: Process) {
        if self.processes.add(process) {
            self.notify_change(host, &process.group, &[process.address(reason::JOIN)], &[]);
        }
    }

    /// Removes a process from a group and notifies clients, as in the reference also if it is unknown.
    pub(crate) fn handle_process_leave(
        &mut self,
        host: &mut dyn Host,
        node: NodeId,
        pid: u32,
        group: &GroupName,
        reason: u32,
    ) {
        self.processes.remove(node, pid, group);
        self.notify_change(host, group, &[], &[Address::new(node.0, pid, reason)]);
    }

    /// Delivers a client's message to its group's local members. Returns `None` if the message is invalid.
    fn deliver_mcast(&mut self, host: &mut dyn Host, bytes: &[u8], from: NodeId, swapped: bool) -> Option<()> {
        let (mcast, rest) = Mcast::decode(bytes, swapped)?;
        mcast.group.get()?;
        let payload = rest.get(..mcast.msglen as usize)?;
        let event = mcast.to_event(from.0);
        self.deliver_to_members(host, &mcast.group, from, self.clients.joins, &[event.as_bytes(), payload]);
        Some(())
    }

    /// Delivers a fragment of a large message to its group's local members. Returns `None` if it is invalid or does not
    /// follow the previous one. Silently drops fragments from unknown processes.
    fn deliver_partial(&mut self, host: &mut dyn Host, bytes: &[u8], from: NodeId, swapped: bool) -> Option<()> {
        let (mcast, rest) = PartialMcast::decode(bytes, swapped)?;
        mcast.group.get()?;
        let payload = rest.get(..mcast.fraglen as usize)?;
        // messages from unknown processes are not delivered
        let Some(sender) = self.processes.get_mut(from, mcast.pid, &mcast.group) else { return Some(()) };
        if !sender.fragments.accept(mcast.part, mcast.msglen, mcast.fraglen) {
            return None;
        }

        // A client that has left and joined again has missed fragments. libcpg would add the rest to those that it still has.
        if mcast.part == partial::FIRST {
            sender.joins_before_message = self.clients.joins;
        }
        let joins = sender.joins_before_message;

        let event = mcast.to_event(from.0);
        self.deliver_to_members(host, &mcast.group, from, joins, &[event.as_bytes(), payload]);
        Some(())
    }

    /// Delivers a message to the group's local members that came with one of the first `joins` joins. Drops it if the sender's
    /// node has no process in the group: it was sent before the sync in which this node received the list of members.
    fn deliver_to_members(&self, host: &mut dyn Host, group: &GroupName, from: NodeId, joins: u64, event: &[&[u8]]) {
        let members = self.clients.by_conn.iter().filter(|(_, client)| client.receives_events_of(group));
        let mut receivers = members.filter(|(_, client)| client.join_number <= joins).peekable();
        if receivers.peek().is_some() && !self.processes.has_member_on(from, group) {
            log!(host, "CPG", Warning, "Unknown node -> we will not deliver message");
            return;
        }
        for (&conn, _) in receivers {
            host.event(conn, event);
        }
    }
}
