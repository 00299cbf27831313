//! A service of the simulation itself: it records what totem and the sync barrier report to services, and sends messages.
//!
//! Its client's request has an [`Id`] and a length. The reply says whether totem accepted the message.

use crate::{
    event_log::{HostEvent, SharedEventLog},
    message::{Id, PROBE},
};
use core_corosync_engine::service::{Configuration, FlowControl, Guarantee, Host, Service, SyncStep};
use core_types::mar::{RequestHeader, ResponseHeader};
use core_types::{ConnId, CsError, NodeId, RingId, ServiceId};
use zerocopy::{FromBytes, IntoBytes};

/// The type of its client's messages.
const MESSAGE: u16 = 0;
/// The type of the message with which each host reports its ring in a sync.
const STATE: u16 = 1;

/// The probe.
pub(super) struct Probe {
    event_log: SharedEventLog,
    ring: RingId,
    senders: Vec<NodeId>,
}

impl Probe {
    /// Creates a probe that records events in `event_log`.
    pub(super) fn new(event_log: SharedEventLog) -> Probe {
        Probe { event_log, ring: RingId::default(), senders: Vec::new() }
    }

    /// Records an event for the checkers, unless the host has died. This counts as an action towards an injected crash.
    fn record(&self, seen: impl FnOnce() -> HostEvent) {
        self.event_log.borrow_mut().record(seen);
    }
}

/// Returns the IPC request that makes the probe multicast the message `id`, with `length` bytes after the identity.
pub(super) fn request(id: Id, length: usize) -> Vec<u8> {
    let body = id.message(length);
    let header = RequestHeader::new(0, size_of::<RequestHeader>() + body.len());
    [header.as_bytes(), &body].concat()
}

/// Encodes a ring id as the body of a [`STATE`] message, in native byte order.
fn ring_bytes(ring: RingId) -> [u8; 12] {
    let mut bytes = [0; 12];
    bytes[..4].copy_from_slice(&ring.representative.0.to_ne_bytes());
    bytes[4..].copy_from_slice(&ring.seq.to_ne_bytes());
    bytes
}

impl Service for Probe {
    fn id(&self) -> ServiceId {
        PROBE
    }

    fn description(&self) -> &'static str {
        "probe"
    }

    fn requests(&self) -> &'static [FlowControl] {
        &[FlowControl::Required]
    }

    fn messages(&self) -> u16 {
        2
    }

    fn request(&mut self, host: &mut dyn Host, conn: ConnId, _id: u32, message: &[u8]) {
        let body = &message[size_of::<RequestHeader>()..];
        let result = host.multicast(MESSAGE, Guarantee::Agreed, &[body]);
        let header = ResponseHeader::new(0, size_of::<ResponseHeader>(), CsError::code(result));
        host.respond(conn, &[header.as_bytes()]);
    }

    fn deliver(&mut self, _host: &mut dyn Host, id: u16, message: &[u8], from: NodeId, _swapped: bool) {
        let Ok((_, body)) = RequestHeader::read_from_prefix(message) else { return };
        match id {
            MESSAGE => self.record(|| HostEvent::Delivered { from, message: body.to_vec() }),
            _ if body == ring_bytes(self.ring) => self.senders.push(from),
            _ => {}
        }
    }

    fn handle_configuration(&mut self, _host: &mut dyn Host, configuration: &Configuration<'_>) {
        let Configuration { ring, members, transitional, .. } = *configuration;
        self.record(|| HostEvent::Configured { ring, members: members.to_vec(), transitional });
    }

    fn takes_part_in_sync(&self) -> bool {
        true
    }

    fn sync_start(&mut self, _host: &mut dyn Host, _transitional: &[NodeId], _members: &[NodeId], ring: RingId) {
        self.ring = ring;
        self.senders.clear();
    }

    fn sync_process(&mut self, host: &mut dyn Host) -> SyncStep {
        match host.multicast(STATE, Guarantee::Agreed, &[&ring_bytes(self.ring)]) {
            Ok(()) => SyncStep::Done,
            Err(_) => SyncStep::Again,
        }
    }

    fn sync_activate(&mut self, _host: &mut dyn Host) {
        self.record(|| HostEvent::Activated { senders: self.senders.clone() });
    }

    fn quorum_changed(&mut self, _host: &mut dyn Host, quorate: bool, members: &[NodeId], ring: RingId) {
        self.record(|| HostEvent::Quorum { quorate, members: members.to_vec(), ring });
    }
}
