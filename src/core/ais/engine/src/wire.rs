//! The messages of the CPG group.
//!
//! In each round, every node sends one stream of frames: its [`Report`], its state if others need it, and then operations.
//! A [`Packet`] carries a piece of that stream, so large items need no special case, and small ones share a message.

use crate::services::{Removal, Stamp};
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::Time;
use std::collections::BTreeSet;

/// The name of the group.
pub const GROUP: &[u8] = b"systole-aisd";
/// Maximum size of a piece, in bytes. Other users of corosync wait for at most a few of them.
pub const PIECE_MAX: usize = 64 << 10;
/// The first byte of a packet. Raise it when an encoding or the effect of an operation changes. Daemons skip unknown packets.
const VERSION: u8 = 1;

/// A round's id, which no other round has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub(crate) struct RoundId {
    pub(crate) incarnation: u64,
    pub(crate) count: u64,
}

/// A CPG message.
#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) enum Packet {
    /// Ends the current round, and begins another.
    Begin(RoundId),
    Piece(Piece),
    /// Precedes the sender's [`Report`]. Release 0.4.0 expects it as a packet of its own.
    Birth(RoundId, Option<Birth>),
    /// Precedes the sender's [`Report`], too, and shows that it knows the packets below. Release 0.4.0 does not.
    Removals(RoundId, Vec<Removal>),
    Pulse(Pulse),
    /// Releases the locks of a lost node.
    Release(RoundId, u32),
}

/// A message whose return shows that the ring works. Each member also sends one when it has completed a round.
#[derive(Clone, Copy, BorshSerialize, BorshDeserialize)]
pub(crate) struct Pulse {
    /// `None` unless the sender is synchronized.
    pub(crate) round: Option<RoundId>,
    pub(crate) number: u64,
    /// The time on the sender's own steady clock.
    pub(crate) sent: Time,
}

/// The first operation of a state. It stays the same through splits, and a merge keeps the winner's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Birth {
    pub(crate) round: RoundId,
    /// The time on the state's steady clock.
    pub(crate) at: Time,
}

/// A part of a node's stream.
#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) struct Piece {
    pub(crate) round: RoundId,
    /// The number of earlier pieces in the stream.
    pub(crate) index: u64,
    /// The sender's time, which counts for the frames that end in this piece.
    pub(crate) sent: Stamp,
    pub(crate) bytes: Vec<u8>,
}

impl Packet {
    pub(crate) fn encode(&self) -> Option<Vec<u8>> {
        borsh::to_vec(&(VERSION, self)).ok()
    }

    /// Returns `None` for an invalid packet, or one of another version.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Packet> {
        borsh::from_slice(bytes.strip_prefix(&[VERSION])?).ok()
    }
}

/// The way in which a state came about. Nodes with equal histories have equal states.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub(crate) struct History {
    /// The number of the last ring in which the state was that of a quorate partition.
    pub(crate) term: u64,
    /// The last round that was completed.
    pub(crate) round: RoundId,
    /// A digest of the senders of the operations since then. A count would not do: when a ring breaks, its parts may
    /// deliver different last messages.
    pub(crate) trail: u64,
}

impl History {
    /// Adds an operation of a node, with the constants of the generator splitmix64.
    pub(crate) fn record(&mut self, node: u32) {
        let mixed =
            (self.trail.wrapping_add(0x9e37_79b9_7f4a_7c15) ^ u64::from(node)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        self.trail = mixed ^ mixed >> 31;
    }
}

/// A node's first frame in a round.
#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) struct Report {
    pub(crate) members: BTreeSet<u32>,
    /// `None` for a daemon without a state, or with one that no operation has reached.
    pub(crate) history: Option<History>,
    /// The ring's number if it is quorate; 0 if that quorum does not show that no other state is in use.
    pub(crate) term: Option<u64>,
    pub(crate) boot_time: Time,
}
