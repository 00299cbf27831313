//! Packs messages into frames that wait for the token.
//!
//! There are two send queues. During a sync, new messages use the second one. Older messages must not overtake them, and
//! wait in the first one until the sync ends (`new_message_queue_trans`).
//!
//! A message that is half sent when a node joins is sent again from its start. Upstream sends only the rest, which that node drops.

use super::{Group, HEADER, RawPacked};
use crate::buffer::{Bytes, Pool};
use crate::wire::MCAST_HEADER;
use core_types::{Guarantee, MESSAGE_SIZE_MAX};
use std::collections::VecDeque;
use std::sync::Arc;
use zerocopy::byteorder::NativeEndian;
use zerocopy::{FromBytes, IntoBytes};

/// Maximum number of messages in a frame.
const PACKED_MAX: usize = 1024;
/// Room before the blocks for headers and lengths, in bytes.
const HEADROOM: usize = MCAST_HEADER + HEADER + 2 * PACKED_MAX;
/// Minimum room at the end of a frame that is used for a fragment, in bytes.
const FRAGMENT_MIN: usize = 64;
/// Number of frames in a queue that do not count as room (`cs_queue_avail`).
const RESERVED_SLOTS: usize = 2;
/// A message for zero groups, which no receiver delivers.
const FOR_NO_GROUP: [u8; 2] = [0; 2];

/// A frame that waits for the token.
#[derive(Debug)]
pub(crate) struct QueuedFrame {
    /// The frame, in which the first [`MCAST_HEADER`] bytes are not written yet.
    pub(crate) frame: Bytes,
    /// The guarantee for its header.
    pub(crate) guarantee: Guarantee,
}

/// An error for a message that cannot be queued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// The queue has no room now.
    #[error("no room for the message now")]
    TryAgain,
    /// The message is longer than [`MESSAGE_SIZE_MAX`].
    #[error("the message is too big")]
    TooBig,
}

/// A sent part of a message whose end is not sent yet.
#[derive(Debug)]
struct SentFragment {
    block: Bytes,
    /// `fragmented` of its frame.
    number: u8,
    guarantee: Guarantee,
}

/// The frames that wait for the token, and the open frame to which messages are still added.
#[derive(Debug, Default)]
struct SendQueue {
    queue: VecDeque<QueuedFrame>,
    /// The frame that is being packed. Its blocks start at [`HEADROOM`].
    open: Option<Arc<Vec<u8>>>,
    lengths: Vec<u16>,
    /// `fragmented` of the frame before the open one.
    continuation: u8,
    /// The start of the message that the next frame continues.
    half_sent: Vec<SentFragment>,
}

/// The queues of frames to send.
#[derive(Debug)]
pub(crate) struct Sender {
    /// Maximum length of a frame's lengths and blocks together, in bytes.
    capacity: usize,
    queue_max: usize,
    queues: [SendQueue; 2],
    syncing: bool,
}

impl Sender {
    /// Returns empty queues of up to `queue_max` frames with `net_mtu` bytes of contents each. The sync queue is
    /// selected.
    pub(crate) fn new(net_mtu: usize, queue_max: usize) -> Self {
        Sender { capacity: net_mtu - HEADER, queue_max, queues: Default::default(), syncing: true }
    }

    /// Selects the queue for sync (from a configuration change to the sync's end), or the regular one. Closes the open
    /// frame first. At the sync's end, its unsent frames move behind the regular ones.
    pub(crate) fn set_syncing(&mut self, syncing: bool) {
        if syncing == self.syncing {
            return;
        }
        self.send_queue().close(0);
        self.syncing = syncing;
        if !syncing {
            let [regular, sync] = &mut self.queues;
            // Receivers do not combine fragments from within a sync with later ones.
            sync.restart_message();
            regular.queue.append(&mut sync.queue);
        }
    }

    /// Returns the number of waiting frames, without the open one.
    pub(crate) fn backlog(&self) -> usize {
        self.queues[usize::from(self.syncing)].queue.len()
    }

    /// Returns whether the selected queue has neither a waiting nor an open frame.
    pub(crate) fn is_idle(&self) -> bool {
        let send_queue = &self.queues[usize::from(self.syncing)];
        send_queue.queue.is_empty() && send_queue.open.is_none()
    }

    /// Returns the number of frames for which there is room (`totemsrp_avail`).
    pub(crate) fn free_frames(&self) -> usize {
        self.queue_max.saturating_sub(self.backlog() + RESERVED_SLOTS)
    }

    pub(crate) fn queue_max(&self) -> usize {
        self.queue_max
    }

    /// Returns an estimate of the bytes of messages that fit a frame.
    pub(crate) fn bytes_per_frame(&self) -> usize {
        self.capacity - 16
    }

    /// Returns an estimate of the frames that this many bytes need.
    fn frames_needed(&self, bytes: usize) -> usize {
        bytes / self.bytes_per_frame() + 1
    }

    /// Returns whether there is room for a message of this many bytes.
    pub(crate) fn has_room_for(&self, bytes: usize) -> bool {
        let packed = self.queues[usize::from(self.syncing)].lengths.len();
        self.free_frames() >= self.frames_needed(bytes + 2 * packed)
    }

    /// Adds the concatenated `parts` as one message to the selected queue, in fragments if necessary. Queues nothing if
    /// it returns an error.
    pub(crate) fn push(
        &mut self,
        pool: &mut Pool,
        group: Group,
        guarantee: Guarantee,
        parts: &[&[u8]],
    ) -> Result<(), Refused> {
        let total: usize = parts.iter().map(|part| part.len()).sum();
        if total > MESSAGE_SIZE_MAX {
            return Err(Refused::TooBig);
        }
        let (prefix, length) = group.prefix();
        if !self.has_room_for(length + total) {
            return Err(Refused::TryAgain);
        }
        let capacity = self.capacity;
        let send_queue = self.send_queue();
        send_queue.close_if_full(capacity, length + total, guarantee);
        let mut message = MessageWriter { send_queue, pool, capacity, guarantee, length: 0, fragment: 1 };
        message.add(&prefix[..length]);
        for part in parts {
            message.add(part);
        }
        message.end_block();
        Ok(())
    }

    /// Closes the open frame when the token arrives, so that it can be sent. Does nothing if the queue is full.
    pub(crate) fn close_open_frame(&mut self) {
        if self.free_frames() > 0 {
            self.send_queue().close(0);
        }
    }

    /// Removes and returns the selected queue's oldest frame. Never returns the open frame.
    pub(crate) fn pop(&mut self) -> Option<QueuedFrame> {
        self.send_queue().queue.pop_front()
    }

    /// Records that the frame from [`Sender::pop`] is sent. Its header must be written by now, because this may share its buffer.
    pub(crate) fn record_sent(&mut self, frame: &Bytes, guarantee: Guarantee) {
        let Ok((header, lengths)) = RawPacked::<NativeEndian>::read_from_prefix(&frame[MCAST_HEADER..]) else { return };
        let count = usize::from(header.count.get());
        let half_sent = &mut self.send_queue().half_sent;

        let ends_message = count > 1 || header.fragmented == 0;
        if ends_message {
            half_sent.clear();
        }

        if header.fragmented != 0
            && let Some(&length) = lengths[..2 * count].last_chunk()
        {
            let block = frame.part(frame.len() - usize::from(u16::from_ne_bytes(length)), frame.len());
            half_sent.push(SentFragment { block, number: header.fragmented, guarantee });
        }
    }

    /// Queues the start of each half-sent message again, for new members. The queues can exceed their limit by that much.
    pub(crate) fn restart_messages(&mut self) {
        self.queues.iter_mut().for_each(SendQueue::restart_message);
    }

    /// Returns the selected queue: the sync queue during a sync, else the regular one.
    fn send_queue(&mut self) -> &mut SendQueue {
        &mut self.queues[usize::from(self.syncing)]
    }
}

impl SendQueue {
    /// Puts the fragments of a half-sent message back before its rest. No node has delivered that message yet.
    fn restart_message(&mut self) {
        if self.half_sent.is_empty() {
            return;
        }

        // Upstream's receivers discard a message that starts while they await a continuation. But after a frame that ends in no
        // fragment, they await nothing, whatever they had before.
        let mut again = SendQueue::default();
        again.queue_block(&FOR_NO_GROUP, 0, Guarantee::Agreed);
        for fragment in self.half_sent.drain(..) {
            again.queue_block(&fragment.block, fragment.number, fragment.guarantee);
        }

        again.queue.append(&mut self.queue);
        self.queue = again.queue;
    }

    /// Queues a frame with one block. No frame may be open.
    fn queue_block(&mut self, block: &[u8], fragmented: u8, guarantee: Guarantee) {
        self.open = Some(Arc::new([&[0; HEADROOM], block].concat()));
        self.lengths.push(block.len() as u16);
        self.close_with(fragmented, guarantee);
    }

    /// Returns the length of the open frame's lengths and blocks, in bytes.
    fn open_frame_length(&self) -> usize {
        self.open.as_ref().map_or(0, |open| open.len() - HEADROOM + 2 * self.lengths.len())
    }

    /// Closes the open frame before a message of `length` bytes if it has [`PACKED_MAX`] messages. Also closes it if
    /// the message does not fit and a fragment would save little.
    fn close_if_full(&mut self, capacity: usize, length: usize, guarantee: Guarantee) {
        let used = self.open_frame_length();
        let left = capacity.saturating_sub(used + 2);
        let whole_elsewhere = length + 2 <= capacity && 2 * used >= capacity;
        if self.lengths.len() == PACKED_MAX || (length > left && (whole_elsewhere || left < FRAGMENT_MIN)) {
            self.close_with(0, guarantee);
        }
    }

    /// Queues the open frame like [`SendQueue::close_with`], with the guarantee "agreed".
    fn close(&mut self, fragmented: u8) {
        self.close_with(fragmented, Guarantee::Agreed);
    }

    /// Queues the open frame, if any. `fragmented` is 0, or the number with which the next frame continues its last block.
    fn close_with(&mut self, fragmented: u8, guarantee: Guarantee) {
        let Some(mut open) = self.open.take() else { return };
        let lengths = HEADROOM - 2 * self.lengths.len();
        if let Some(bytes) = Arc::get_mut(&mut open) {
            let header = RawPacked::<NativeEndian> {
                version: 0.into(),
                kind: 0.into(),
                fragmented,
                continuation: self.continuation,
                count: (self.lengths.len() as u16).into(),
            };
            bytes[lengths - HEADER..lengths].copy_from_slice(header.as_bytes());
            bytes[lengths..HEADROOM].copy_from_slice(self.lengths.as_bytes());
        }
        self.lengths.clear();
        self.continuation = fragmented;
        let frame = Bytes::from(open, lengths - HEADER - MCAST_HEADER);
        self.queue.push_back(QueuedFrame { frame, guarantee });
    }
}

/// A writer that adds a message to a queue.
struct MessageWriter<'a> {
    send_queue: &'a mut SendQueue,
    pool: &'a mut Pool,
    capacity: usize,
    guarantee: Guarantee,
    /// The message's bytes in the open frame.
    length: usize,
    /// The number with which the next frame would continue it.
    fragment: u8,
}

impl MessageWriter<'_> {
    /// Appends bytes of the message to the open frame. Whenever that is full, queues it and continues in a new one.
    fn add(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let left = self.capacity.saturating_sub(self.send_queue.open_frame_length() + 2);
            if left == 0 {
                self.end_block();
                self.send_queue.close_with(self.fragment, self.guarantee);
                self.fragment = self.fragment.checked_add(1).unwrap_or(1);
                continue;
            }
            let (now, later) = bytes.split_at(left.min(bytes.len()));
            let pool = &mut *self.pool;
            let open = self.send_queue.open.get_or_insert_with(|| pool.take_empty());
            if let Some(open) = Arc::get_mut(open) {
                if open.is_empty() {
                    open.resize(HEADROOM, 0);
                }
                open.extend_from_slice(now);
            }
            self.length += now.len();
            bytes = later;
        }
    }

    /// Stores the length of the block that was added to the open frame.
    fn end_block(&mut self) {
        self.send_queue.lengths.push(self.length as u16);
        self.length = 0;
    }
}
