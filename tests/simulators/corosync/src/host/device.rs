//! The quorum device's process on a host, and the arbiter behind all of them, which gives its vote to one ring at a time.

use crate::event_log;
use core_corosync_messages::votequorum::encode_name;
use core_corosync_messages::votequorum::ipc::{NameRequest, PollRequest, request};
use core_types::{CsError, MILLIS, Nanos, NodeId, RingId};
use std::collections::BTreeMap;
use zerocopy::IntoBytes;

/// Interval between polls.
const POLL: Nanos = 200 * MILLIS;
const NAME: &[u8] = b"arbiter";

/// The last request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LastRequest {
    Register,
    Unregister,
    Poll(bool),
}

/// The quorum device's process.
#[derive(Debug)]
pub struct Device {
    /// The time of its next action.
    pub next: Nanos,
    registered: bool,
    pending: Option<LastRequest>,
    should_unregister: bool,
}

impl Device {
    /// Creates a process that has just started.
    pub fn new(now: Nanos) -> Device {
        Device { next: now + POLL, registered: false, pending: None, should_unregister: false }
    }

    /// Pauses the process, or makes it unregister if `pause` is 0.
    pub fn disturb(&mut self, now: Nanos, pause: Nanos) {
        if pause == 0 {
            self.should_unregister = true;
        } else {
            self.next = now + pause;
        }
    }

    /// Schedules the next poll and returns the request that is due: register, unregister, or a poll with the arbiter's
    /// vote for `ring`. Returns `None` while the process waits for a reply.
    pub fn next_request(&mut self, now: Nanos, node: NodeId, ring: RingId, arbiter: &mut Arbiter) -> Option<Vec<u8>> {
        self.next = now + POLL;
        if self.pending.is_some() {
            return None;
        }
        let pending = match (self.registered, std::mem::take(&mut self.should_unregister)) {
            (true, true) => LastRequest::Unregister,
            (true, false) => LastRequest::Poll(arbiter.request_vote(now, node, ring)),
            (false, _) => LastRequest::Register,
        };
        self.pending = Some(pending);
        Some(encode_request(pending, ring))
    }

    /// Handles the `cs_error_t` for the last request. Returns the event to record, or `None` if the request failed or
    /// none was pending.
    pub fn handle_reply(&mut self, error: i32) -> Option<event_log::Device> {
        let pending = self.pending.take()?;
        let is_success = error == CsError::code(Ok(()));
        match pending {
            LastRequest::Register if is_success => {
                self.registered = true;
                Some(event_log::Device::Registered)
            }
            LastRequest::Unregister if is_success => {
                self.registered = false;
                Some(event_log::Device::Unregistered)
            }
            LastRequest::Poll(cast) if is_success => Some(event_log::Device::Polled { cast }),
            _ => None,
        }
    }
}

/// Returns the votequorum IPC request of the device. Only a poll uses `ring`.
fn encode_request(pending: LastRequest, ring: RingId) -> Vec<u8> {
    let name = encode_name(NAME).expect("a short name");
    match pending {
        LastRequest::Register => NameRequest::new(request::QDEVICE_REGISTER, name).as_bytes().to_vec(),
        LastRequest::Unregister => NameRequest::new(request::QDEVICE_UNREGISTER, name).as_bytes().to_vec(),
        LastRequest::Poll(cast) => PollRequest::new(name, cast.into(), ring).as_bytes().to_vec(),
    }
}

/// Grants the device's vote to one ring at a time, for a limited time.
#[derive(Debug)]
pub struct Arbiter {
    lease: Nanos,
    grants: BTreeMap<NodeId, (RingId, Nanos)>,
}

impl Arbiter {
    /// Creates an arbiter whose vote counts for at most `lease` after a poll.
    pub fn new(lease: Nanos) -> Arbiter {
        Arbiter { lease, grants: BTreeMap::new() }
    }

    /// Grants or renews a node's lease on the vote for `ring`. Returns false, and ends the node's lease, if another
    /// node holds one for another ring.
    fn request_vote(&mut self, now: Nanos, node: NodeId, ring: RingId) -> bool {
        let taken =
            |(&other, &(held, until)): (&NodeId, &(RingId, Nanos))| other != node && held != ring && until > now;
        if self.grants.iter().any(taken) {
            self.grants.remove(&node);
            return false;
        }
        self.grants.insert(node, (ring, now + self.lease));
        true
    }
}
