//! Exchanges the groups' members between the nodes when the ring changes.

use crate::cpg::exec::{Downlist, JoinListEntry, JoinListHead, message};
use crate::cpg::processes::{PROCESSES_MAX, Process, Processes};
use crate::service::{Guarantee, Host, SyncStep};
use core_types::{CsError, NodeId, RingId};
use zerocopy::IntoBytes;

/// Maximum number of processes in a joinlist, so that it fits a multicast. Longer lists are split.
const JOINLIST_MAX: usize = 4096;

/// The next message to send.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum NextMessage {
    #[default]
    Downlist,
    /// Local processes from this index on.
    Joinlist(usize),
    Nothing,
}

/// The current sync, and the configuration of the last finished one.
#[derive(Default)]
pub(crate) struct Sync {
    ring: RingId,
    members: Vec<NodeId>,
    /// Members as of the last finished sync.
    last_synced: Vec<NodeId>,
    /// Those of them that moved together with this node through all configurations since then.
    continuous: Vec<NodeId>,
    /// Those of them that did not.
    left: Vec<NodeId>,
    is_unfinished: bool,
    next: NextMessage,
    /// The processes in the received joinlists, in order of arrival.
    received: Vec<Process>,
}

impl Sync {
    /// Returns the ring of the last started sync.
    pub(crate) fn ring(&self) -> RingId {
        self.ring
    }

    /// Ends the sync. Returns the nodes that were lost, and the received processes.
    pub(crate) fn finish(&mut self) -> (Vec<NodeId>, Vec<Process>) {
        self.last_synced = std::mem::take(&mut self.members);
        self.is_unfinished = false;
        (std::mem::take(&mut self.left), std::mem::take(&mut self.received))
    }

    /// Returns the ring's members at the last finished sync.
    pub(crate) fn last_synced_members(&self) -> &[NodeId] {
        &self.last_synced
    }

    /// Starts a sync, and determines the lost nodes: those of the last finished sync that were missing from any
    /// transitional configuration since.
    pub(crate) fn start(&mut self, transitional: &[NodeId], members: &[NodeId], ring: RingId) {
        self.next = NextMessage::Downlist;
        // A sync can end without an abort while this node only waits for the other members.
        self.received.clear();
        self.ring = ring;
        self.members = members.to_vec();
        if !std::mem::replace(&mut self.is_unfinished, true) {
            self.continuous.clone_from(&self.last_synced);
        }
        self.continuous.retain(|node| transitional.contains(node));
        self.left = self.last_synced.iter().filter(|node| !self.continuous.contains(node)).copied().collect();
    }

    /// Multicasts the downlist and then the joinlists of the local processes. If totem has no room, returns
    /// [`SyncStep::Again`], and the next call continues there.
    pub(crate) fn send_state(&mut self, host: &mut dyn Host, processes: &Processes) -> SyncStep {
        loop {
            let (sent, next) = match self.next {
                NextMessage::Downlist => (self.send_downlist(host), NextMessage::Joinlist(0)),
                NextMessage::Joinlist(start) => {
                    let local = processes.on_node(host.nodeid());
                    match local.get(start..).unwrap_or_default() {
                        [] => (Ok(()), NextMessage::Nothing),
                        rest => {
                            let part = &rest[..rest.len().min(JOINLIST_MAX)];
                            (send_joinlist(host, part), NextMessage::Joinlist(start + part.len()))
                        }
                    }
                }
                NextMessage::Nothing => return SyncStep::Done,
            };
            if sent.is_err() {
                return SyncStep::Again;
            }
            self.next = next;
        }
    }

    /// Multicasts the lost nodes and the number of members at the last finished sync.
    fn send_downlist(&self, host: &mut dyn Host) -> Result<(), CsError> {
        let downlist = Downlist::new(self.last_synced.len(), &self.left);
        host.multicast(message::DOWNLIST, Guarantee::Agreed, &[downlist.as_bytes()])
    }

    /// Stores a node's processes until the sync ends. Ignores those above [`PROCESSES_MAX`] in all.
    pub(crate) fn add_joinlist(&mut self, node: NodeId, entries: impl Iterator<Item = JoinListEntry>) {
        let room = PROCESSES_MAX - self.received.len();
        self.received.extend(entries.take(room).map(|entry| Process::new(node, entry.pid, entry.group)));
    }

    /// Drops the received joinlists. The next sync still compares with the last finished one.
    pub(crate) fn abort(&mut self) {
        self.received.clear();
    }
}

/// Multicasts one joinlist with these processes. Returns `TryAgain` if totem has no room.
fn send_joinlist(host: &mut dyn Host, processes: &[Process]) -> Result<(), CsError> {
    let entry = |process: &Process| JoinListEntry::new(process.group, process.pid);
    let entries: Vec<JoinListEntry> = processes.iter().map(entry).collect();
    let head = JoinListHead::default();
    let parts = [head.as_bytes(), entries.as_bytes()];
    host.multicast(message::JOINLIST, Guarantee::Agreed, &parts)
}
