//! A fake host for one service.

use crate::FakeTransport;
use core_corosync_config::map::Map;
use core_corosync_engine::service::{Guarantee, Host, Request, Service, Transport};
use core_types::mar::{RequestHeader, ResponseHeader};
use core_types::{ConnId, CsError, Level, MESSAGE_SIZE_MAX, Nanos, NodeId, RingId, ServiceId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use zerocopy::{FromBytes, IntoBytes};

/// A host that records the actions of its only service and checks its contract. The service may multicast only with the
/// permitted guarantees. Every message to a client must have the right length and fit into a client's ring buffer.
pub struct FakeHost {
    /// The service.
    pub service: ServiceId,
    /// The guarantees that it may multicast with.
    pub guarantees: &'static [Guarantee],
    /// The virtual clock.
    pub now: Nanos,
    /// The local node. The default is node 1.
    pub node: NodeId,
    /// The ring's members. The default is node 1 alone.
    pub members: Vec<NodeId>,
    /// Whether the partition is quorate.
    pub quorate: bool,
    /// Whether a sync is running.
    pub syncing: bool,
    /// The configuration map.
    pub map: Map,
    /// Links and statistics.
    pub transport: FakeTransport,
    /// Number of multicasts that may wait before totem accepts no more.
    pub room: usize,
    /// Whether totem accepts no multicasts.
    pub full: bool,
    /// Multicasts that were not delivered yet: their numbers and whole messages.
    pub sent: VecDeque<(u16, Vec<u8>)>,
    /// The connected clients, if the test keeps account of them. The service may send to no others.
    pub clients: Option<BTreeSet<ConnId>>,
    /// Replies that the test has not read yet.
    pub replies: VecDeque<(ConnId, Vec<u8>)>,
    /// Events that the test has not read yet.
    pub events: VecDeque<(ConnId, Vec<u8>)>,
    /// Connections that the service ended.
    pub ended: Vec<ConnId>,
    /// Armed timers and their times.
    pub timers: BTreeMap<u32, Nanos>,
    /// Quorum updates from the service that the test has not read yet.
    pub quorum_updates: VecDeque<(bool, Vec<NodeId>, RingId)>,
    /// The error of reopening the log files.
    pub reopening: Option<CsError>,
    /// The service's requests to the daemon.
    pub requests: Vec<Request>,
    /// The lines that were logged.
    pub log: Vec<String>,
}

impl FakeHost {
    /// Returns the host of node 1, alone and quorate, for a service that multicasts with these guarantees (none: never).
    pub fn new(service: ServiceId, guarantees: &'static [Guarantee]) -> FakeHost {
        FakeHost {
            service,
            guarantees,
            now: 0,
            node: NodeId(1),
            members: vec![NodeId(1)],
            quorate: true,
            syncing: false,
            map: Map::new(),
            transport: FakeTransport::default(),
            room: usize::MAX,
            full: false,
            sent: VecDeque::new(),
            clients: None,
            replies: VecDeque::new(),
            events: VecDeque::new(),
            ended: Vec::new(),
            timers: BTreeMap::new(),
            quorum_updates: VecDeque::new(),
            reopening: None,
            requests: Vec::new(),
            log: Vec::new(),
        }
    }

    /// Notifies the service of changes to the map, as the engine does.
    pub fn deliver_map_changes(&mut self, service: &mut dyn Service) {
        while let Some(change) = self.map.next_change() {
            service.map_changed(self, &change);
        }
    }

    /// Sends a client's request: its number, and the bytes after the header.
    pub fn send_request(&mut self, service: &mut dyn Service, conn: u64, id: i32, body: &[u8]) {
        let header = RequestHeader::new(id, size_of::<RequestHeader>() + body.len());
        service.request(self, ConnId(conn), id as u32, &[header.as_bytes(), body].concat());
    }

    /// Removes the oldest unread reply and returns its connection, message id and error code. `None` if there is none.
    pub fn reply(&mut self) -> Option<(u64, i32, i32)> {
        let (conn, bytes) = self.replies.pop_front()?;
        let (header, _) = ResponseHeader::read_from_prefix(&bytes).expect("checked when it was sent");
        Some((conn.0, header.id, header.error))
    }

    /// Delivers all waiting multicasts, with `from` as their sender.
    pub fn deliver(&mut self, service: &mut dyn Service, from: NodeId) {
        for (id, message) in std::mem::take(&mut self.sent) {
            service.deliver(self, id, &message, from, false);
        }
    }

    /// Fires the timer that is due first, if its time is not after `until`. Returns whether there was one.
    pub fn expire_next(&mut self, service: &mut dyn Service, until: Nanos) -> bool {
        let due = self.timers.iter().min_by_key(|(_, at)| **at).filter(|(_, at)| **at <= until);
        let Some((&key, &at)) = due else { return false };
        self.timers.remove(&key);
        self.now = self.now.max(at);
        service.timer(self, key);
        true
    }

    /// Joins the parts of a message to a client and returns it with `conn`. Panics if its header has the wrong size, it
    /// is too long for a ring buffer, or `clients` lacks the client.
    fn check_message(&self, conn: ConnId, parts: &[&[u8]]) -> (ConnId, Vec<u8>) {
        let message = parts.concat();
        let (header, _) = ResponseHeader::read_from_prefix(&message).expect("a message has its header");
        assert_eq!(header.size as usize, message.len(), "message {} has the right length", header.id);
        assert!(message.len() <= MESSAGE_SIZE_MAX, "message {} of {} bytes fits a ring", header.id, message.len());
        let is_connected = self.clients.as_ref().is_none_or(|clients| clients.contains(&conn));
        assert!(is_connected, "message {} is for a connected client", header.id);
        (conn, message)
    }
}

impl Host for FakeHost {
    fn now(&self) -> Nanos {
        self.now
    }
    fn wall_clock(&self) -> u64 {
        self.now + 1
    }
    fn nodeid(&self) -> NodeId {
        self.node
    }
    fn members(&self) -> &[NodeId] {
        &self.members
    }
    fn is_syncing(&self) -> bool {
        self.syncing
    }
    fn set_quorum(&mut self, quorate: bool, members: &[NodeId], ring: RingId) {
        self.quorate = quorate;
        self.quorum_updates.push_back((quorate, members.to_vec(), ring));
    }
    fn map(&mut self) -> &mut Map {
        &mut self.map
    }
    fn transport(&self) -> &dyn Transport {
        &self.transport
    }
    fn respond(&mut self, conn: ConnId, parts: &[&[u8]]) {
        let reply = self.check_message(conn, parts);
        self.replies.push_back(reply);
    }
    fn event(&mut self, conn: ConnId, parts: &[&[u8]]) {
        let event = self.check_message(conn, parts);
        self.events.push_back(event);
    }
    fn disconnect(&mut self, conn: ConnId) {
        self.ended.push(conn);
    }
    fn multicast(&mut self, id: u16, guarantee: Guarantee, parts: &[&[u8]]) -> Result<(), CsError> {
        assert!(self.guarantees.contains(&guarantee), "{:?} multicasts with {guarantee:?}", self.service);
        if self.full || self.sent.len() >= self.room {
            return Err(CsError::TryAgain);
        }
        let body = parts.concat();
        let number = i32::from(self.service as u16) << 16 | i32::from(id);
        let header = RequestHeader::new(number, size_of::<RequestHeader>() + body.len());
        self.sent.push_back((id, [header.as_bytes(), &body].concat()));
        Ok(())
    }
    fn reopen_logs(&mut self) -> Result<(), CsError> {
        self.reopening.map_or(Ok(()), Err)
    }
    fn arm(&mut self, key: u32, after: Nanos) {
        self.timers.insert(key, self.now.saturating_add(after));
    }
    fn disarm(&mut self, key: u32) {
        self.timers.remove(&key);
    }
    fn request(&mut self, request: Request) {
        self.requests.push(request);
    }
    fn log(&mut self, _: &'static str, _: Level, line: fmt::Arguments<'_>) {
        self.log.push(line.to_string());
    }
}
