//! Applies the result of a sync to the groups.

use crate::cpg::clients::Ring;
use crate::cpg::processes::Process;
use crate::cpg::service::Cpg;
use crate::service::{Host, log};
use core_corosync_messages::cpg::{Address, reason};
use core_types::NodeId;
use std::collections::BTreeMap;

/// Membership changes by group. Each group gets one event.
type Changes = BTreeMap<Vec<u8>, (Process, Vec<Address>)>;

/// Adds a process that joined or left to the changes of its group.
fn record_change(changes: &mut Changes, process: Process, reason: u32) {
    let name = process.group.get().unwrap_or_default().to_vec();
    changes.entry(name).or_insert_with(|| (process, Vec::new())).1.push(process.address(reason));
}

impl Cpg {
    /// Applies the received joinlists, after every member has sent its own: removes lost members and adds new ones.
    pub(crate) fn activate(&mut self, host: &mut dyn Host) {
        let before = self.sync.last_synced_members().len();
        let (left, received) = self.sync.finish();
        log!(host, "CPG", Debug, "my downlist: members(old:{before} left:{})", left.len());
        self.remove_nodes(host, &left);
        self.add_processes(host, &received);
        self.remove_stale_processes(host, &received);
        let ring = Ring { id: self.sync.ring(), members: self.sync.last_synced_members() };
        self.clients.notify_ring_change(host, ring);
    }

    /// Removes all processes of the nodes that left the ring. Notifies each affected group once, with the reason
    /// `NODEDOWN`.
    fn remove_nodes(&mut self, host: &mut dyn Host, nodes: &[NodeId]) {
        let mut changes = Changes::new();
        for process in self.processes.remove_nodes(nodes) {
            record_change(&mut changes, process, reason::NODEDOWN);
        }
        for (process, left) in changes.values() {
            self.notify_change(host, &process.group, &[], left);
        }
    }

    /// Adds new processes of other nodes. The last received one comes first, as in the reference's lists. Notifies each
    /// affected group once, with the reason `NODEUP`.
    fn add_processes(&mut self, host: &mut dyn Host, received: &[Process]) {
        let local = host.nodeid();
        let mut changes = Changes::new();
        for &process in received.iter().rev().filter(|process| process.node != local) {
            if self.processes.add(process) {
                record_change(&mut changes, process, reason::NODEUP);
            }
        }
        for (process, joined) in changes.values() {
            self.notify_change(host, &process.group, joined, &[]);
        }
    }

    /// Removes processes that left while this node was separated, and are therefore missing in the joinlists.
    fn remove_stale_processes(&mut self, host: &mut dyn Host, received: &[Process]) {
        let local = host.nodeid();
        let known: std::collections::BTreeSet<_> =
            received.iter().map(|process| (process.node, process.pid, process.group.get())).collect();
        let gone = |process: &&Process| {
            process.node != local && !known.contains(&(process.node, process.pid, process.group.get()))
        };
        let stale: Vec<Process> = self.processes.iter().filter(gone).copied().collect();
        for process in stale {
            self.handle_process_leave(host, process.node, process.pid, &process.group, reason::PROCDOWN);
        }
    }
}
