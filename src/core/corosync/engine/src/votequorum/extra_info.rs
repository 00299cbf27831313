//! Distributes the extra information that each node's quorum device may set. It has no effect on votes.
//!
//! Invariant: only known nodes have information, and each has at most `EXTRA_INFO_MAX` bytes.

use crate::service::{Guarantee, Host};
use crate::votequorum::exec::{self, ExtraInfo};
use crate::votequorum::nodes::Nodes;
use core_corosync_messages::votequorum::extra_info::{ExtraInfoEvent, take};
use core_types::{ConnId, CsError, NodeId};
use std::collections::BTreeMap;
use zerocopy::{FromBytes, IntoBytes};

/// The information of all nodes, and the clients that follow it.
#[derive(Debug, Default)]
pub(crate) struct ExtraInfos {
    /// No entry is empty. The local one changes with a request, the others with a delivery.
    by_node: BTreeMap<NodeId, Vec<u8>>,
    /// The tracking clients that understand the event, and their contexts.
    trackers: BTreeMap<ConnId, u64>,
}

fn send_event(host: &mut dyn Host, conn: ConnId, context: u64, node: NodeId, info: &[u8]) {
    host.event(conn, &[ExtraInfoEvent::new(context, node.0, info.len()).as_bytes(), info]);
}

impl ExtraInfos {
    /// Returns a node's information, which is empty if it has none.
    pub(crate) fn get(&self, node: NodeId) -> &[u8] {
        self.by_node.get(&node).map_or(&[], Vec::as_slice)
    }

    /// Returns whether a node has information.
    pub(crate) fn has(&self, node: NodeId) -> bool {
        self.by_node.contains_key(&node)
    }

    /// Stores a node's information. Empty information removes it.
    pub(crate) fn set(&mut self, node: NodeId, info: &[u8]) {
        if info.is_empty() {
            self.by_node.remove(&node);
        } else {
            self.by_node.insert(node, info.to_vec());
        }
    }

    /// Multicasts the local node's information, also if it is empty. Returns `TryAgain` if totem has no room.
    pub(crate) fn multicast(&self, host: &mut dyn Host) -> Result<(), CsError> {
        let info = self.get(host.nodeid());
        let head = ExtraInfo { nodeid: host.nodeid().0, length: info.len() as u32 };
        host.multicast(exec::EXTRA_INFO, Guarantee::Agreed, &[head.as_bytes(), info])
    }

    /// Handles a message without its header. Ignores it if its length is wrong or its sender is not among `nodes`.
    pub(crate) fn handle_message(
        &mut self,
        host: &mut dyn Host,
        nodes: &Nodes,
        body: &[u8],
        from: NodeId,
        swapped: bool,
    ) {
        let Ok((head, rest)) = ExtraInfo::read_from_prefix(body) else { return };
        let length = if swapped { head.length.swap_bytes() } else { head.length };
        let Some(info) = take(rest, length) else { return };
        if nodes.get(from).is_none() {
            return;
        }

        // The local device may have set newer information meanwhile.
        if from != host.nodeid() {
            self.by_node.retain(|node, _| nodes.get(*node).is_some());
            self.set(from, info);
        }
        self.notify(host, from, info);
    }

    /// Forgets the information of another node that says it has none, as after its restart.
    pub(crate) fn handle_absence(&mut self, host: &mut dyn Host, node: NodeId) {
        if node != host.nodeid() && self.by_node.remove(&node).is_some() {
            self.notify(host, node, &[]);
        }
    }

    fn notify(&self, host: &mut dyn Host, node: NodeId, info: &[u8]) {
        for (&conn, &context) in &self.trackers {
            send_event(host, conn, context, node, info);
        }
    }

    /// Sends a client an event for each node that has information.
    pub(crate) fn send_all(&self, host: &mut dyn Host, nodes: &Nodes, conn: ConnId, context: u64) {
        for node in nodes.listed().iter().map(|node| NodeId(node.nodeid)).filter(|node| self.has(*node)) {
            send_event(host, conn, context, node, self.get(node));
        }
    }

    /// Subscribes a client to changes.
    pub(crate) fn add_tracker(&mut self, conn: ConnId, context: u64) {
        self.trackers.insert(conn, context);
    }

    /// Ends a client's subscription, if it has one.
    pub(crate) fn remove_tracker(&mut self, conn: ConnId) {
        self.trackers.remove(&conn);
    }
}
