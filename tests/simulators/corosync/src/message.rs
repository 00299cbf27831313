//! The simulation's messages. Their bytes show the sender and the whole expected content.

use core_types::{NodeId, ServiceId};
use ring_judge::{Body, Event, Process};
use std::fmt;

/// The id of the service that sends them, the probe.
pub(crate) const PROBE: ServiceId = ServiceId::Mon;

/// A message's identity: its sender, and the number of the sender's earlier messages.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Id {
    /// The host that sent it.
    pub from: NodeId,
    /// The number of the host's life, or the process id.
    pub life: u32,
    /// Its number among the sender's messages.
    pub count: u64,
}

impl fmt::Debug for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}#{}", self.from, self.life, self.count)
    }
}

impl Id {
    /// Returns the message with this identity and `length` more bytes.
    pub fn message(self, length: usize) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(length + 16);
        bytes.extend_from_slice(&self.from.0.to_ne_bytes());
        bytes.extend_from_slice(&self.life.to_ne_bytes());
        bytes.extend_from_slice(&self.count.to_ne_bytes());
        let seed = self.count.wrapping_mul(31) + u64::from(self.from.0);
        bytes.extend((0..length as u64).map(|at| (at.wrapping_mul(7) + seed) as u8));
        bytes
    }

    /// Returns the event that this message was accepted, with `length` bytes after its identity.
    pub(crate) fn accepted(self, length: usize) -> Event {
        Event::Sending { number: self.count, body: body_of(&self.message(length)), is_accepted: true }
    }

    /// Returns a message's identity, or `None` if the message is too short.
    pub fn of(message: &[u8]) -> Option<Id> {
        let word = |at: usize| Some(u32::from_ne_bytes(message.get(at..at + 4)?.try_into().ok()?));
        let count = u64::from_ne_bytes(message.get(8..16)?.try_into().ok()?);
        Some(Id { from: NodeId(word(0)?), life: word(4)?, count })
    }
}

/// Returns the event that these bytes were delivered as a message of `from`.
pub(crate) fn delivered(from: Process, message: &[u8]) -> Event {
    Event::Delivered { from, number: Id::of(message).map_or(0, |id| id.count), body: body_of(message) }
}

/// Returns a message's length and hash. Each step of the hash is reversible, so a change within one word always shows.
fn body_of(message: &[u8]) -> Body {
    let mix = |hash: u64, word: u64| (hash ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(23);
    let (words, rest) = message.as_chunks();
    let hash = words.iter().map(|word| u64::from_ne_bytes(*word)).fold(0, mix);
    Body { length: message.len(), hash: rest.iter().copied().map(u64::from).fold(hash, mix) }
}
