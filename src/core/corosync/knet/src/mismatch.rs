//! Tells from a packet that cannot be used how its sender's encryption differs from this node's.
//!
//! Anybody can send such packets, so the result only goes into messages for the administrator.

use crate::wire::{self, PING_SIZE, Packet};

/// The lengths of the signatures of md5, sha1, sha256, sha384 and sha512, in bytes.
const SIGNATURES: [usize; 5] = [16, 20, 32, 48, 64];
/// Length of an encrypted ping without its signature: the salt and two blocks.
const ENCRYPTED_PING: usize = 48;

/// How a peer's encryption differs from this node's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mismatch {
    /// Both have keys, but not the same key, cipher or hash.
    OtherKeys,
    /// Only this node has keys.
    PeerIsClear,
    /// Only the peer has keys.
    PeerIsSealed,
}

impl Mismatch {
    /// Explains a packet that this node's keys do not open. While a link is down, its only packets are pings and pongs.
    pub(crate) fn of_unopened(packet: &[u8]) -> Mismatch {
        if packet.len() == PING_SIZE && is_ping_or_pong(packet) { Mismatch::PeerIsClear } else { Mismatch::OtherKeys }
    }

    /// Examines a packet for a node without keys. Returns `None` unless it looks like a signed or encrypted ping.
    pub(crate) fn of_clear(packet: &[u8]) -> Option<Mismatch> {
        let has_signature_after = |length| SIGNATURES.iter().any(|signature| length + signature == packet.len());
        let is_signed = has_signature_after(PING_SIZE) && is_ping_or_pong(packet);
        let is_encrypted = has_signature_after(ENCRYPTED_PING) && wire::read(packet).is_none();
        (is_signed || is_encrypted).then_some(Mismatch::PeerIsSealed)
    }
}

fn is_ping_or_pong(packet: &[u8]) -> bool {
    matches!(wire::read(packet), Some((_, Packet::Ping(_) | Packet::Pong(_))))
}
