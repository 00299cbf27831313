//! The public interface of totem, which joins the ring protocol and the packing layer.

use crate::action::{Action, Delivery};
use crate::config::Config;
use crate::pg::{Assembler, Group};
use crate::srp::{Backoff, Event, Srp, State};
use crate::stats::{PgStats, SrpStats};
use core_types::{Guarantee, Level, Nanos, NodeId, RingId};
use std::collections::VecDeque;

pub use crate::pg::Refused;

/// The state of totem on one node.
///
/// The calls, in order:
/// 1. [`Totem::new`] and [`Totem::start`].
/// 2. Any number of inputs: [`Totem::handle_frame`], [`Totem::multicast`] and [`Totem::handle_timeout`].
/// 3. [`Totem::next_action`] until it returns `None`. When the services have synced in a new ring,
///    [`Totem::finish_sync`].
/// 4. Wait for an input or for [`Totem::next_timeout`], and continue with 2.
/// 5. At the end [`Totem::leave`], and 3 once more.
///
/// # Example
/// A node forms a ring of one and receives its own message.
/// ```
/// use core_totem::{Action, Config, Group, Totem};
/// use core_types::{Guarantee, NodeId};
///
/// let mut now = 0;
/// let mut totem = Totem::new(Config::new(NodeId(1)), now);
/// totem.start(now);
/// while totem.next_action(now).is_some() {}
/// assert_eq!(totem.members(), [NodeId(1)]);
/// totem.finish_sync(now);
///
/// totem.multicast(now, Group::Services, Guarantee::Agreed, &[b"hello"]).unwrap();
/// let mut delivered = 0;
/// for _ in 0..3 {
///     while let Some(action) = totem.next_action(now) {
///         delivered += usize::from(matches!(action, Action::Deliver(_)));
///     }
///     now = totem.next_timeout().unwrap();
///     totem.handle_timeout(now);
/// }
/// assert_eq!(delivered, 1);
/// ```
#[derive(Debug)]
pub struct Totem {
    srp: Srp,
    assembler: Assembler,
    ready: VecDeque<Delivery>,
}

impl Totem {
    /// Returns a node that is not in a ring yet.
    pub fn new(config: Config, now: Nanos) -> Self {
        Totem { srp: Srp::new(config, now), assembler: Assembler::new(), ready: VecDeque::new() }
    }

    /// Starts to form a ring. The network interfaces must be up.
    pub fn start(&mut self, now: Nanos) {
        self.srp.start(now);
    }

    /// Forms the ring anew after a network interface went down or came up.
    pub fn interface_changed(&mut self, now: Nanos) {
        self.srp.interface_changed(now);
    }

    /// Announces this ring at once to nodes outside it that have just become reachable.
    pub fn nodes_appeared(&mut self, now: Nanos) {
        self.srp.nodes_appeared(now);
    }

    /// Sends a leave message, so that other members need not wait until the token is lost. Accepts no input after this.
    pub fn leave(&mut self, now: Nanos) {
        self.srp.leave(now);
    }

    /// Applies new parameters, except for `nodeid`, `ring_seq`, `seed` and `mtu`, which are fixed at run time.
    pub fn reconfigure(&mut self, config: &Config, now: Nanos) {
        self.srp.reconfigure(config, now);
    }

    /// Handles a frame from the network.
    pub fn handle_frame(&mut self, now: Nanos, frame: &[u8]) {
        self.srp.handle_frame(now, frame);
    }

    /// Returns when [`handle_timeout`](Self::handle_timeout) is due. Other input may change that time.
    pub fn next_timeout(&self) -> Option<Nanos> {
        self.srp.timers.next()
    }

    /// Handles all timers that have expired.
    pub fn handle_timeout(&mut self, now: Nanos) {
        self.srp.handle_timeout(now);
    }

    /// Acts as if the token were lost (`totempg_force_gather`).
    pub fn force_gather(&mut self, now: Nanos) {
        self.srp.force_gather(now);
    }

    /// Queues a message for all members, this one included. The message consists of the concatenated `parts`. Also
    /// requests the release of a held token.
    pub fn multicast(
        &mut self,
        now: Nanos,
        group: Group,
        guarantee: Guarantee,
        parts: &[&[u8]],
    ) -> Result<(), Refused> {
        self.srp.cancel_hold(now);
        self.srp.sender.push(&mut self.srp.pool, group, guarantee, parts)
    }

    /// Returns whether no message waits for the token.
    pub fn is_idle(&self) -> bool {
        self.srp.sender.is_idle()
    }

    /// Returns whether the queue has room for a message of this many bytes.
    pub fn has_room_for(&self, bytes: usize) -> bool {
        self.srp.sender.has_room_for(bytes + GROUP_NAME)
    }

    /// Checks that a message of this many bytes could be sent now.
    pub fn check_room(&self, bytes: usize) -> Result<(), Refused> {
        if bytes + GROUP_NAME >= self.size_limit() {
            return Err(Refused::TooBig);
        }
        if self.has_room_for(bytes) { Ok(()) } else { Err(Refused::TryAgain) }
    }

    /// Requests one [`Action::TokenSent`] after the token is passed on. During the delivery of messages, the current visit
    /// of the token counts, as in the reference. Members then continue a sync in the same order as there.
    pub fn notify_token(&mut self, now: Nanos) {
        self.srp.cancel_hold(now);
        self.srp.notify_token = true;
    }

    /// Ends the sync phase. Messages from before the configuration change may be sent now (`totempg_trans_ack`).
    pub fn finish_sync(&mut self, now: Nanos) {
        self.srp.finish_sync(now);
        self.srp.sender.set_syncing(false);
        self.assembler.set_syncing(false);
        if !self.srp.sender.is_idle() {
            self.srp.cancel_hold(now);
        }
    }

    /// Records whether this node's partition is quorate. Only then does its ring ignore nodes for a long time.
    pub fn set_quorate(&mut self, is_quorate: bool) {
        self.srp.set_quorate(is_quorate);
    }

    /// Returns the nodes that this ring ignores for a long time, each with the reason.
    pub fn backoffs(&self, now: Nanos) -> impl Iterator<Item = (NodeId, Backoff)> {
        self.srp.backoffs(now)
    }

    /// Returns the next action, or `None` to wait for input.
    pub fn next_action(&mut self, now: Nanos) -> Option<Action> {
        loop {
            if let Some(action) = self.srp.out.pop_front() {
                return Some(action);
            }
            if let Some(delivery) = self.ready.pop_front() {
                return Some(Action::Deliver(delivery));
            }
            if let Some(event) = self.srp.events.pop_front() {
                if let Some(action) = self.handle_event(event) {
                    return Some(action);
                }
                continue;
            }
            if !self.srp.handle_local_frame(now) {
                return None;
            }
        }
    }

    /// Applies an event of the ring protocol, and returns the action for the host, if any. Unpacks a frame's messages
    /// into `ready`, and returns only a warning if that fails.
    fn handle_event(&mut self, event: Event) -> Option<Action> {
        match event {
            Event::Frame(item) => {
                let contents = item.frame.part(crate::wire::MCAST_HEADER, item.frame.len());
                let unpacked = self.assembler.unpack(item.from, &contents, item.swapped, &mut self.ready);
                let line =
                    |bad| format!("Message (totempg_mcast) received from node {}: {bad}...  Ignoring.", item.from);
                unpacked.err().map(|bad| Action::Log { level: Level::Warning, line: line(bad) })
            }
            Event::Configuration(configuration) => {
                for &node in &configuration.left {
                    self.assembler.forget(node);
                }
                if !configuration.joined.is_empty() {
                    self.srp.sender.restart_messages();
                }
                Some(Action::Configuration(configuration))
            }
            Event::Log(level, line) => Some(Action::Log { level, line }),
            Event::StartSyncSending => {
                self.srp.sender.set_syncing(true);
                None
            }
            Event::StartSyncReceiving => {
                self.assembler.set_syncing(true);
                None
            }
            Event::TokenSent => std::mem::take(&mut self.srp.notify_token).then_some(Action::TokenSent),
        }
    }

    /// Returns the length in bytes from which on messages are always refused (`totempg_size_limit`).
    fn size_limit(&self) -> usize {
        let sender = &self.srp.sender;
        (sender.queue_max() - 3) * sender.bytes_per_frame()
    }

    /// Returns the id of the current or the forming ring.
    pub fn ring(&self) -> RingId {
        self.srp.ring
    }

    /// Returns the members of the last regular configuration, in ring order.
    pub fn members(&self) -> &[NodeId] {
        &self.srp.members
    }

    /// Returns whether a node is a member or, during a gather, a known node, even a failed one
    /// (`totemsrp_nodestatus_get`).
    pub fn knows_node(&self, node: NodeId) -> bool {
        self.srp.procs.contains(&node)
    }

    /// Returns this node's state in the ring protocol.
    pub fn state(&self) -> State {
        self.srp.state
    }

    /// Returns the ring protocol's counters, so that the caller can update them.
    pub fn srp_stats(&mut self) -> &mut SrpStats {
        &mut self.srp.stats
    }

    /// Returns the ring protocol's counters.
    pub fn srp(&self) -> &SrpStats {
        &self.srp.stats
    }

    /// Returns the packing layer's counters.
    pub fn pg_stats(&self) -> PgStats {
        // between requests, the reference always has one frame reserved
        PgStats { msg_queue_avail: self.srp.sender.free_frames() as u32, msg_reserved: 1 }
    }

    /// Resets the ring protocol's counters.
    pub fn clear_stats(&mut self) {
        self.srp.stats = SrpStats::default();
    }
}

/// Length of the group's name in computations of room, in bytes.
const GROUP_NAME: usize = 1;
