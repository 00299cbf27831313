//! Unpacks messages from frames, which must arrive in order.

use super::{Group, HEADER, RawPacked};
use crate::action::Delivery;
use crate::buffer::{Bytes, Pool};
use crate::wire::FRAME_SIZE_MAX;
use core_types::{MESSAGE_SIZE_MAX, NodeId};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use zerocopy::FromBytes;
use zerocopy::byteorder::{BigEndian, ByteOrder, LittleEndian, U16};

/// Maximum length of a reassembled message with its group names, in bytes.
const ASSEMBLY_MAX: usize = MESSAGE_SIZE_MAX + FRAME_SIZE_MAX;

/// A message with missing fragments.
#[derive(Debug, Default)]
struct PartialMessage {
    /// The fragments so far, or `None` if one was lost.
    fragments: Option<Arc<Vec<u8>>>,
    /// `fragmented` of its sender's last frame.
    number: u8,
}

/// The partial message of each sender. Frames of a sync come from another queue of their sender (see
/// [`Sender`](super::Sender)) and have separate ones.
#[derive(Debug, Default)]
pub(crate) struct Assembler {
    partial: [BTreeMap<NodeId, PartialMessage>; 2],
    syncing: bool,
    pool: Pool,
}

/// An error in the lengths of a packed frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("packed message has impossible lengths")]
pub(crate) struct BadPacking;

impl Assembler {
    pub(crate) fn new() -> Self {
        Assembler { syncing: true, ..Default::default() }
    }

    /// Selects the partial messages for sync, or the regular ones.
    pub(crate) fn set_syncing(&mut self, syncing: bool) {
        self.syncing = syncing;
    }

    /// Drops the partial messages of a node.
    pub(crate) fn forget(&mut self, node: NodeId) {
        for partial in &mut self.partial {
            partial.remove(&node);
        }
    }

    /// Unpacks a frame's contents and appends complete messages to `out`. Returns an error if the lengths do not match
    /// the frame. Silently drops messages for unknown groups and those that lack a fragment.
    pub(crate) fn unpack(
        &mut self,
        from: NodeId,
        frame: &Bytes,
        swapped: bool,
        out: &mut VecDeque<Delivery>,
    ) -> Result<(), BadPacking> {
        if swapped == cfg!(target_endian = "big") {
            self.unpack_in::<LittleEndian>(from, frame, swapped, out)
        } else {
            self.unpack_in::<BigEndian>(from, frame, swapped, out)
        }
    }

    /// Implements [`Assembler::unpack`] for the sender's byte order `O`.
    fn unpack_in<O: ByteOrder>(
        &mut self,
        from: NodeId,
        frame: &Bytes,
        swapped: bool,
        out: &mut VecDeque<Delivery>,
    ) -> Result<(), BadPacking> {
        let (header, _) = RawPacked::<O>::read_from_prefix(frame).map_err(|_| BadPacking)?;
        let count = usize::from(header.count.get());
        let mut at = HEADER + 2 * count;
        let lengths = frame.get(HEADER..at).ok_or(BadPacking)?;
        let lengths = <[U16<O>]>::ref_from_bytes(lengths).map_err(|_| BadPacking)?;
        let lengths = lengths.iter().map(|length| usize::from(length.get()));
        if count == 0 || at + lengths.clone().sum::<usize>() != frame.len() {
            return Err(BadPacking);
        }
        let mut deliver = |message: Bytes| {
            if let Some((group, start)) = Group::parse_prefix(&message, swapped) {
                let end = message.len();
                out.push_back(Delivery { from, group, message: message.part(start, end), swapped });
            }
        };
        let partial = &mut self.partial[usize::from(self.syncing)];
        let mut message_so_far = partial.remove(&from).unwrap_or_default();
        if header.continuation != message_so_far.number {
            message_so_far.fragments = None;
        }
        for (index, length) in lengths.enumerate() {
            let block = frame.part(at, at + length);
            at += length;
            let continues = index == 0 && header.continuation != 0;
            let goes_on = index + 1 == count && header.fragmented != 0;
            if !continues && !goes_on {
                deliver(block);
                continue;
            }
            if !continues {
                message_so_far.fragments = Some(self.pool.take_empty());
            }
            append_fragment(&mut message_so_far.fragments, &block);
            if !goes_on && let Some(fragments) = message_so_far.fragments.take() {
                let message = Bytes::from(fragments, 0);
                deliver(message.clone());
                self.pool.recycle(message);
            }
        }
        if header.fragmented != 0 {
            message_so_far.number = header.fragmented;
            partial.insert(from, message_so_far);
        }
        Ok(())
    }
}

/// Appends a block to a partial message. Does nothing for `None`, and sets `None` if the message would exceed
/// [`ASSEMBLY_MAX`].
fn append_fragment(fragments: &mut Option<Arc<Vec<u8>>>, block: &[u8]) {
    let Some(bytes) = fragments.as_mut().and_then(Arc::get_mut) else { return };
    if bytes.len() + block.len() > ASSEMBLY_MAX {
        *fragments = None;
        return;
    }
    bytes.extend_from_slice(block);
}
