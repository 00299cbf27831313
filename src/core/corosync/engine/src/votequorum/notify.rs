//! Sends events to clients that track votequorum.

use crate::service::{Host, log};
use crate::votequorum::exec::flags;
use crate::votequorum::state::{LOG, Votequorum};
use core_corosync_messages::votequorum::QDEVICE_NODEID;
use core_corosync_messages::votequorum::ipc::{ExpectedVotesEvent, ListedNode, NodelistEvent, QuorumEvent};
use core_types::ConnId;
use zerocopy::IntoBytes;

impl Votequorum {
    /// Sends quorum and all nodes' states to every tracking client.
    pub(crate) fn notify_quorum(&self, host: &mut dyn Host) {
        for (&conn, &context) in &self.trackers {
            self.send_quorum(host, conn, context);
        }
    }

    /// Sends the ring's id and members to every tracking client.
    pub(crate) fn notify_nodelist(&self, host: &mut dyn Host) {
        for (&conn, &context) in &self.trackers {
            self.send_nodelist(host, conn, context);
        }
    }

    /// Sends the local node's expected votes to every tracking client.
    pub(crate) fn notify_expected_votes(&self, host: &mut dyn Host) {
        log!(host, LOG, Debug, "Sending expected votes callback");
        for (&conn, &context) in &self.trackers {
            let expected_votes = self.nodes.local_node().expected_votes;
            host.event(conn, &[ExpectedVotesEvent::new(context, expected_votes).as_bytes()]);
        }
    }

    /// Sends a client an event with quorum and all nodes' states. A registered quorum device is listed as node 0.
    pub(crate) fn send_quorum(&self, host: &mut dyn Host, conn: ConnId, context: u64) {
        log!(host, LOG, Debug, "Sending quorum callback, quorate = {}", u8::from(self.quorate));
        let mut nodes = self.nodes.listed();
        if self.nodes.local_node().has(flags::QDEVICE_REGISTERED) {
            // The reference never sets the device's state.
            nodes.push(ListedNode { nodeid: QDEVICE_NODEID, state: 0 });
        }
        let event = QuorumEvent::new(self.quorate, context, nodes.len());
        host.event(conn, &[event.as_bytes(), nodes.as_bytes()]);
    }

    /// Sends a client an event with the ring's id and members. `context` is the value that the client chose.
    pub(crate) fn send_nodelist(&self, host: &mut dyn Host, conn: ConnId, context: u64) {
        log!(host, LOG, Debug, "Sending nodelist callback. ring_id = {}", self.ring);
        let nodes: Vec<u32> = self.members.iter().map(|node| node.0).collect();
        let event = NodelistEvent::new(context, self.ring, nodes.len());
        host.event(conn, &[event.as_bytes(), nodes.as_bytes()]);
    }
}
