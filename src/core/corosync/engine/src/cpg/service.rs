//! The service's state, and the dispatch of events to their handlers.

use crate::cpg::buffers::Buffers;
use crate::cpg::clients::{Client, Clients, Ring};
use crate::cpg::exec::{ProcJoin, message};
use crate::cpg::iteration::Iterations;
use crate::cpg::processes::Processes;
use crate::cpg::sync::Sync;
use crate::service::{BufferFiles, FlowControl, Guarantee, Host, Peer, Request, Service, SyncStep, log};
use core_corosync_messages::cpg::ipc::request;
use core_corosync_messages::cpg::{GroupName, reason};
use core_types::{ConnId, CsError, MILLIS, Nanos, NodeId, RingId, ServiceId};
use std::collections::VecDeque;
use zerocopy::IntoBytes;

/// The service's only timer, which sends postponed leave messages again.
const RETRY_LEAVES: u32 = 0;
const RETRY_DELAY: Nanos = 10 * MILLIS;

/// The group of DLM's daemons. DLM connects all members directly, and relies on corosync to exclude one that it cannot reach.
const DLM_GROUP: &[u8] = b"dlm:controld";

const REQUESTS: [FlowControl; 13] = {
    use FlowControl::{Deferrable, NotRequired, Required};
    let mut requests = [Required; 13];
    requests[request::MCAST as usize] = Deferrable;
    requests[request::MEMBERSHIP as usize] = NotRequired;
    requests[request::LOCAL_GET as usize] = NotRequired;
    requests[request::ITERATION_INITIALIZE as usize] = NotRequired;
    requests[request::ITERATION_NEXT as usize] = NotRequired;
    requests[request::ITERATION_FINALIZE as usize] = NotRequired;
    requests
};

/// The closed process group service.
pub struct Cpg {
    pub(crate) clients: Clients,
    pub(crate) processes: Processes,
    pub(crate) iterations: Iterations,
    pub(crate) buffers: Buffers,
    pub(crate) sync: Sync,
    /// Postponed leave messages of ended processes, oldest first. There is at most one for each connection.
    unsent_leaves: VecDeque<(u32, GroupName)>,
}

impl Cpg {
    /// Returns a service without clients and groups. `files` gives access to the clients' zero-copy buffers.
    pub fn new(files: impl BufferFiles + 'static) -> Self {
        Cpg {
            clients: Clients::default(),
            processes: Processes::default(),
            iterations: Iterations::default(),
            buffers: Buffers::new(files),
            sync: Sync::default(),
            unsent_leaves: VecDeque::new(),
        }
    }

    /// Notifies a group's local members of a membership change, and the daemon of one in DLM's group.
    pub(crate) fn notify_change(
        &mut self,
        host: &mut dyn Host,
        group: &GroupName,
        joined: &[core_corosync_messages::cpg::Address],
        left: &[core_corosync_messages::cpg::Address],
    ) {
        let ring = Ring { id: self.sync.ring(), members: self.sync.last_synced_members() };
        self.clients.notify_membership_change(host, &self.processes, ring, group, joined, left);
        if group.get().is_some_and(|name| name.strip_suffix(b"\0").unwrap_or(name) == DLM_GROUP) {
            host.request(Request::NeedDirectPaths(self.processes.members(group).next().is_some()));
        }
    }

    /// Multicasts that a local process joins or leaves a group. `id` is `PROCJOIN` or `PROCLEAVE`. Returns `TryAgain`
    /// if totem has no room.
    pub(crate) fn send_join_or_leave(
        host: &mut dyn Host,
        id: u16,
        pid: u32,
        group: &GroupName,
        reason: u32,
    ) -> Result<(), CsError> {
        let announced = ProcJoin::new(*group, pid, reason);
        host.multicast(id, Guarantee::Agreed, &[announced.as_bytes()])
    }

    /// Sends postponed leave messages. Tries again later if totem has no room, and during a sync, where they would
    /// overtake the process's join and messages.
    fn send_leaves(&mut self, host: &mut dyn Host) {
        while let Some((pid, group)) = self.unsent_leaves.front() {
            if host.is_syncing()
                || Cpg::send_join_or_leave(host, message::PROCLEAVE, *pid, group, reason::PROCDOWN).is_err()
            {
                host.arm(RETRY_LEAVES, RETRY_DELAY);
                return;
            }
            self.unsent_leaves.pop_front();
        }
    }
}

impl Service for Cpg {
    fn id(&self) -> ServiceId {
        ServiceId::Cpg
    }

    fn description(&self) -> &'static str {
        "corosync cluster closed process group service v1.01"
    }

    fn requests(&self) -> &'static [FlowControl] {
        &REQUESTS
    }

    fn messages(&self) -> u16 {
        message::COUNT
    }

    fn stop(&mut self, host: &mut dyn Host) {
        // The connections end with the service, so the members leave before their node does.
        let members = self.clients.by_conn.values().filter(|client| client.is_listed());
        self.unsent_leaves.extend(members.map(|client| (client.pid, client.group)));
        self.send_leaves(host);
    }

    fn connected(&mut self, _host: &mut dyn Host, conn: ConnId, peer: Peer) {
        self.clients.by_conn.insert(conn, Client::new(peer));
    }

    fn request(&mut self, host: &mut dyn Host, conn: ConnId, id: u32, message: &[u8]) {
        self.handle_request(host, conn, id as i32, message);
    }

    fn disconnected(&mut self, host: &mut dyn Host, conn: ConnId) {
        log!(host, "CPG", Debug, "exit_fn for conn={}", conn.0);
        self.iterations.finish_all(conn);
        self.buffers.free_all(conn);
        if let Some(client) = self.clients.by_conn.remove(&conn).filter(Client::is_listed) {
            self.unsent_leaves.push_back((client.pid, client.group));
            self.send_leaves(host);
        }
    }

    fn deliver(&mut self, host: &mut dyn Host, id: u16, message: &[u8], from: NodeId, swapped: bool) {
        if self.handle_message(host, id, message, from, swapped).is_none() {
            log!(host, "CPG", Warning, "invalid message {id} of {} bytes from node {from} dropped", message.len());
        }
    }

    fn takes_part_in_sync(&self) -> bool {
        true
    }

    fn sync_start(&mut self, _host: &mut dyn Host, transitional: &[NodeId], members: &[NodeId], ring: RingId) {
        self.sync.start(transitional, members, ring);
    }

    fn sync_process(&mut self, host: &mut dyn Host) -> SyncStep {
        self.sync.send_state(host, &self.processes)
    }

    fn sync_activate(&mut self, host: &mut dyn Host) {
        self.activate(host);
    }

    fn sync_abort(&mut self, _host: &mut dyn Host) {
        self.sync.abort();
    }

    fn timer(&mut self, host: &mut dyn Host, _key: u32) {
        self.send_leaves(host);
    }
}
