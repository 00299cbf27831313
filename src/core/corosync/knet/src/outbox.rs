//! Keeps the packets that the kernel has no room for, and offers them again.
//!
//! A shaped interface may queue less than one frame. If the rest were dropped, each retransmission would fail in the same way.
//! libknet's threads sleep and retry (`transport_udp.c`). Here nothing sleeps, and each link has its own queues.

use crate::shell::{Endpoints, SendError};
use core_types::{MILLIS, Nanos};
use std::collections::VecDeque;

/// Delay before refused packets are offered again.
const RETRY_DELAY: Nanos = MILLIS;
/// Time after which a frame is dropped if none of its packets could leave. It must not outlive its sequence number.
const WAIT_MAX: Nanos = 1000 * MILLIS;
/// Maximum number of bytes in one queue. Totem's default window of 50 frames fits.
const QUEUED_MAX: usize = 4 << 20;
/// Maximum number of packets that one retry sends, so that other work is not delayed.
const PACKETS_PER_RETRY: usize = 256;
/// Time after a loss for which packets are sent one by one.
const UNBATCHED_TIME: Nanos = 10_000 * MILLIS;

/// The non-blocking sockets below an [`Outbox`].
pub trait Sockets {
    /// Sends packets of `size` bytes each until the kernel has no room. Returns the number of bytes that it has accepted.
    fn offer(&mut self, ends: &Endpoints, packets: &[u8], size: usize) -> Result<usize, SendError>;
}

/// The kinds of packets, which do not wait for each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Traffic {
    /// Frames. They keep their order, so that a token follows its messages.
    Data,
    /// Pings, MTU probes and their replies. A busy link would count as down if they waited behind frames.
    Control,
}

/// The unsent end of a frame, or a control packet.
#[derive(Debug)]
struct Waiting {
    packets: Vec<u8>,
    size: usize,
    /// Number of bytes of `packets` that have left.
    sent: usize,
    expires: Nanos,
}

/// One link's waiting packets of one kind.
#[derive(Debug)]
struct Queue {
    ends: Endpoints,
    traffic: Traffic,
    waiting: VecDeque<Waiting>,
    bytes: usize,
}

impl Queue {
    /// Appends all of the packets, or none if the queue is full.
    fn push(&mut self, packets: &[u8], size: usize, now: Nanos) -> Result<(), SendError> {
        if self.bytes + packets.len() > QUEUED_MAX {
            return Err(SendError::Failed);
        }

        self.bytes += packets.len();
        self.waiting.push_back(Waiting { packets: packets.to_vec(), size, sent: 0, expires: now + WAIT_MAX });
        Ok(())
    }

    /// Offers the next packet, and removes what is finished or too old. Returns false if the kernel has no room.
    fn send_next(&mut self, now: Nanos, sockets: &mut dyn Sockets) -> bool {
        let Some(first) = self.waiting.front_mut() else { return true };
        let end = first.packets.len().min(first.sent + first.size);
        let result = sockets.offer(&self.ends, &first.packets[first.sent..end], first.size);
        match result {
            Ok(0) => {}
            Ok(_) => {
                first.sent = end;
                first.expires = now + WAIT_MAX;
            }
            // The frame is useless without this packet.
            Err(_) => first.expires = now,
        }

        while let Some(first) = self.waiting.front()
            && (first.sent == first.packets.len() || now >= first.expires)
        {
            self.bytes -= first.packets.len();
            self.waiting.pop_front();
        }
        result != Ok(0)
    }
}

/// The waiting packets of all links. Pass all packets to [`Outbox::send`], and call [`Outbox::tick`] at [`Outbox::deadline`].
#[derive(Debug, Default)]
pub struct Outbox {
    /// The queues that have packets, in the order of their next turns.
    queues: VecDeque<Queue>,
    retry_at: Nanos,
    unbatched_until: Nanos,
}

impl Outbox {
    /// Sends packets of `size` bytes each, and keeps those that must wait. Fails if their queue is full.
    pub fn send(
        &mut self,
        ends: &Endpoints,
        traffic: Traffic,
        packets: &[u8],
        size: usize,
        now: Nanos,
        sockets: &mut dyn Sockets,
    ) -> Result<(), SendError> {
        let known = self.queues.iter().position(|queue| queue.ends == *ends && queue.traffic == traffic);
        let is_behind = known.is_some() && traffic == Traffic::Data;
        let sent = if is_behind { 0 } else { self.offer(ends, packets, size, now, sockets)? };
        if sent == packets.len() {
            return Ok(());
        }

        // A queue that refuses a part of this frame could cut the next one.
        if packets.len() > size {
            self.handle_loss(now);
        }

        let index = known.unwrap_or(self.queues.len());
        if known.is_none() {
            self.queues.push_back(Queue { ends: *ends, traffic, waiting: VecDeque::new(), bytes: 0 });
        }
        self.queues[index].push(&packets[sent..], size, now)
    }

    /// Offers packets as a batch, or one by one after a loss. Returns the number of bytes that were accepted.
    fn offer(
        &self,
        ends: &Endpoints,
        packets: &[u8],
        size: usize,
        now: Nanos,
        sockets: &mut dyn Sockets,
    ) -> Result<usize, SendError> {
        if now >= self.unbatched_until {
            return sockets.offer(ends, packets, size);
        }

        let mut sent = 0;
        for packet in packets.chunks(size.max(1)) {
            if sockets.offer(ends, packet, size)? == 0 {
                break;
            }
            sent += packet.len();
        }
        Ok(sent)
    }

    /// Stops batching for a while, because a frame was lost. The shaper tbf reports success for a batch of which it has kept
    /// only the beginning, but an error for a single packet that it drops.
    pub fn handle_loss(&mut self, now: Nanos) {
        self.unbatched_until = now + UNBATCHED_TIME;
    }

    /// Returns whether a frame waits.
    pub fn has_frames(&self) -> bool {
        self.queues.iter().any(|queue| queue.traffic == Traffic::Data)
    }

    /// Returns when [`Outbox::tick`] is due, or [`Nanos::MAX`].
    pub fn deadline(&self) -> Nanos {
        if self.queues.is_empty() { Nanos::MAX } else { self.retry_at }
    }

    /// Offers waiting packets again, if that is due. The queues take turns, because they may share an interface.
    pub fn tick(&mut self, now: Nanos, sockets: &mut dyn Sockets) {
        if now < self.deadline() {
            return;
        }

        let mut refused = VecDeque::new();
        let mut sent = 0;
        while sent < PACKETS_PER_RETRY
            && let Some(mut queue) = self.queues.pop_front()
        {
            let had_room = queue.send_next(now, sockets);
            sent += usize::from(had_room);
            if !queue.waiting.is_empty() {
                let turns = if had_room { &mut self.queues } else { &mut refused };
                turns.push_back(queue);
            }
        }

        self.retry_at = if self.queues.is_empty() { now + RETRY_DELAY } else { now };
        refused.append(&mut self.queues);
        self.queues = refused;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The port of a link that never has room.
    const BLOCKED: u16 = 9;

    /// An interface that cuts batches as tbf does. Packets have one byte.
    #[derive(Default)]
    struct Shaper {
        room: usize,
        sent: Vec<u8>,
    }

    impl Sockets for Shaper {
        fn offer(&mut self, ends: &Endpoints, packets: &[u8], _size: usize) -> Result<usize, SendError> {
            let kept = if ends.remote.port() == BLOCKED { 0 } else { packets.len().min(self.room) };
            self.room -= kept;
            self.sent.extend(&packets[..kept]);
            Ok(if kept == 0 { 0 } else { packets.len() })
        }
    }

    fn link(port: u16) -> Endpoints {
        Endpoints { local: ([192, 0, 2, 1], 1).into(), remote: ([192, 0, 2, 2], port).into() }
    }

    /// Makes room for one packet at a time, until none waits. Returns all that were sent.
    fn drain(mut outbox: Outbox, mut shaper: Shaper, interval: Nanos) -> Vec<u8> {
        for step in 1..20 {
            shaper.room = 1;
            outbox.tick(step * interval, &mut shaper);
        }
        assert_eq!(outbox.deadline(), Nanos::MAX);
        shaper.sent
    }

    #[test]
    fn frames_keep_their_order_and_take_turns_with_other_links_and_pings() {
        let mut outbox = Outbox::default();
        let mut shaper = Shaper::default();
        outbox.send(&link(1), Traffic::Data, b"abc", 1, 0, &mut shaper).unwrap();
        outbox.send(&link(2), Traffic::Data, b"ABC", 1, 0, &mut shaper).unwrap();
        outbox.send(&link(1), Traffic::Control, b"?", 1, 0, &mut shaper).unwrap();

        shaper.room = 1;
        outbox.send(&link(1), Traffic::Data, b"d", 1, 0, &mut shaper).unwrap();
        assert_eq!(drain(outbox, shaper, RETRY_DELAY), b"aA?bBcCd");
    }

    #[test]
    fn batches_pause_after_a_loss_and_a_frame_that_advances_never_expires() {
        for (now, expected) in [(0, "abcdefgh"), (UNBATCHED_TIME, "ab")] {
            let mut outbox = Outbox::default();
            let mut shaper = Shaper { room: 2, ..Shaper::default() };
            outbox.handle_loss(0);
            outbox.send(&link(1), Traffic::Data, b"abcdefgh", 1, now, &mut shaper).unwrap();
            assert_eq!(drain(outbox, shaper, WAIT_MAX / 2), expected.as_bytes());
        }
    }

    #[test]
    fn a_blocked_link_has_limits_and_delays_no_other() {
        let mut outbox = Outbox::default();
        let mut shaper = Shaper { room: 1, ..Shaper::default() };
        outbox.send(&link(BLOCKED), Traffic::Data, &vec![0; QUEUED_MAX], 1, 0, &mut shaper).unwrap();
        assert_eq!(outbox.send(&link(BLOCKED), Traffic::Data, b"x", 1, 0, &mut shaper), Err(SendError::Failed));

        outbox.send(&link(1), Traffic::Data, b"ab", 1, 0, &mut shaper).unwrap();
        shaper.room = 1;
        outbox.tick(RETRY_DELAY, &mut shaper);
        assert_eq!(shaper.sent, b"ab");
        assert!(outbox.has_frames());

        outbox.tick(WAIT_MAX, &mut shaper);
        assert!(!outbox.has_frames());
    }
}
