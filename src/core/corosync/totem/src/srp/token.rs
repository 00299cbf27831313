//! Handles the token, whose holder may send: flow control, retransmits, holding an idle token.

use super::gather::GatherFrom;
use super::{Event, Srp, State};
use crate::action::Action;
use crate::buffer::Bytes;
use crate::config::millis_to_nanos;
use crate::nodes::merge;
use crate::sort_queue::{Item, SPAN, is_before};
use crate::timers::Timer;
use crate::wire::{self, Mcast, RETRANSMIT_ENTRIES_MAX, Retransmit, Token};
use core_types::{Guarantee, Level, Nanos, NodeId, RingId};

/// Idle rotations before a ring of one holds its token. Delivered messages are released after two.
const SINGLE_NODE_IDLE_ROTATIONS: u32 = 2;
/// Requests for the same multicast that a node always answers. Then it leaves every other one to other nodes.
const ALWAYS_ANSWERED: u32 = 3;
/// Maximum number of requests to release the token between two of its visits.
const RELEASES_MAX: u32 = 6;

impl Srp {
    /// Handles a visit of the regular token: retransmits requested multicasts, sends new ones as flow control allows,
    /// updates `aru`, and passes the token on or holds it. Ignores copies, tokens of other rings, and tokens in gather
    /// and commit.
    pub(super) fn receive_token(&mut self, mut token: Token) {
        let wanted = !self.discard_tokens && matches!(self.state, State::Operational | State::Recovery);
        if !wanted || token.ring != self.ring || !is_before(self.token_seq, token.token_seq) {
            return;
        }
        if token.seq.wrapping_sub(self.aru) >= SPAN {
            self.stats.rx_msg_dropped += 1;
            return;
        }
        self.token_pace.record_arrival(self.now);
        self.update_idle_state(token.seq);
        if self.state == State::Operational {
            self.free_messages(token.aru);
            self.sender.close_open_frame();
        }
        self.stats.record_token_received(self.now);
        let mut forward = !(self.token_held && self.is_representative());

        let last_aru = self.last_aru;
        self.last_aru = token.aru;
        let mut allowed = self.transmits_allowed(&token);
        let again = self.serve_retransmits(&mut token, allowed);
        allowed -= again;
        if self.config.cancel_token_hold_on_retransmit && self.token_held && (!token.retransmit.is_empty() || again > 0)
        {
            self.token_held = false;
            forward = true;
        }
        let allowed = self.limit_to_span(&token, allowed);
        let fresh = self.send_queued_frames(&mut token, allowed);
        self.update_flow_control(&mut token, again + fresh);
        if self.update_token_aru(&mut token, last_aru) {
            self.handle_failure_to_receive();
            return;
        }
        if self.state == State::Recovery && self.detect_stalled_recovery(&token) {
            self.handle_token_loss();
            return;
        }
        self.token_seq = token.token_seq;
        token.token_seq = token.token_seq.wrapping_add(1);
        if self.state == State::Recovery {
            self.update_recovery(&mut token);
        }
        self.finish_token_visit(&token, forward);
    }

    /// Stores the token and, if `forward` is true, passes it on. Only then delivers messages, so that the next member
    /// need not wait. Restarts the token's timers.
    fn finish_token_visit(&mut self, token: &Token, forward: bool) {
        let (me, target) = (self.me, self.token_target);
        let frame = self.pool.filled(|out| wire::put_token(out, me, target, token));
        self.store_token(frame);
        if forward {
            self.send_stored_token();
        }
        if self.state == State::Operational {
            self.deliver(self.high_received, false);
        }
        self.arm_token_loss();
        self.token_pace.restart((!self.token_held).then_some(self.now));
        self.arm_retransmit(if self.token_held { self.config.hold } else { 0 });
        if self.is_representative() && self.token_held {
            self.arm(Timer::TokenHold, self.config.hold);
        }
        self.stats.record_token_sent(self.now);
        self.events.push_back(Event::TokenSent);
        match self.config.heartbeat_timeout() {
            Some(timeout) if forward => self.timers.arm(Timer::Heartbeat, self.now + millis_to_nanos(timeout)),
            _ => self.timers.disarm(Timer::Heartbeat),
        }
    }

    /// Starts to wait for a token whose rotation is not measured.
    pub(super) fn await_token(&mut self) {
        self.token_pace.restart(None);
        self.arm_retransmit(0);
    }

    /// Arms the timer that sends the last token again when the next one is late. The representative may hold that one for
    /// `hold` milliseconds. A commit token is repeated as often as a join message.
    fn arm_retransmit(&mut self, hold: u32) {
        let retransmit = millis_to_nanos(self.config.token_retransmit);
        let delay = match self.state {
            // Early repeats would keep a lossy node in a ring that upstream's members then stall with each loss.
            _ if self.backoffs.is_mixed => retransmit,
            State::Commit => millis_to_nanos(self.config.join.max(1)),
            _ => millis_to_nanos(hold) + self.token_pace.delay(retransmit),
        };
        self.timers.arm(Timer::TokenRetransmit, self.now + delay.min(retransmit));
    }

    /// Sends the last token again, because it may be lost. Also requests its release again if this node needs it.
    pub(super) fn repeat_token(&mut self) {
        self.send_stored_token();
        self.token_pace.record_repeat();
        self.arm_retransmit(0);
        if self.state == State::Operational && (self.notify_token || !self.sender.is_idle()) {
            self.request_release();
        }
    }

    /// Requests the release of the token, because there is a message to send. Does nothing unless the token may be held. It
    /// may be if it is late: the reference counts copies of a token as idle rotations, and so holds it sooner.
    pub(crate) fn cancel_hold(&mut self, now: Nanos) {
        if self.token_held || (self.token_pace.is_late() && self.releases_left == RELEASES_MAX) {
            self.now = now;
            self.request_release();
        }
    }

    /// Sends the request to release the token to all members, unless that has been done too often.
    fn request_release(&mut self) {
        let Some(left) = self.releases_left.checked_sub(1) else { return };
        self.releases_left = left;
        self.stats.token_hold_cancel_tx += 1;
        if self.members.len() > 1 {
            let (me, ring) = (self.me, self.ring);
            let frame = self.pool.filled(|out| wire::put_hold_cancel(out, me, ring));
            self.send_to_all(frame);
        }
        self.stats.token_hold_cancel_rx += 1;
        self.receive_hold_cancel(self.ring);
    }

    /// Ends the idle phase of this ring: the representative passes the held token on, and all members expect it soon. Ignores
    /// requests of other rings.
    pub(super) fn receive_hold_cancel(&mut self, ring: RingId) {
        if ring != self.ring {
            return;
        }
        self.seq_unchanged = 0;
        let was_held = std::mem::take(&mut self.token_held);
        if self.state == State::Gather {
            return;
        }
        if self.is_representative() {
            self.send_stored_token();
        }
        if was_held {
            self.await_token();
        }
    }

    /// Counts the rotations in which the token's `seq` did not change, and decides whether to hold the token. Arms the
    /// timer for merge detection while the ring is idle.
    fn update_idle_state(&mut self, seq: u32) {
        if seq == self.last_seq {
            if !self.timers.is_armed(Timer::MergeDetect) {
                self.arm(Timer::MergeDetect, self.config.merge);
            }
            self.seq_unchanged = self.seq_unchanged.saturating_add(1);
        } else {
            self.timers.disarm(Timer::MergeDetect);
            self.timers.disarm(Timer::TokenHold);
            self.seq_unchanged = 0;
        }
        self.last_seq = seq;
        let limit = self.config.seqno_unchanged_const;
        self.token_held = if self.state == State::Operational && self.members.len() == 1 {
            self.seq_unchanged > SINGLE_NODE_IDLE_ROTATIONS.min(limit) && self.sender.is_idle()
        } else if self.is_representative() {
            self.seq_unchanged > limit
        } else {
            self.seq_unchanged >= limit
        };
        self.releases_left = if self.seq_unchanged > 0 || self.token_held { RELEASES_MAX } else { 0 };
    }

    /// Drops messages that all members have received and that this node has delivered.
    fn free_messages(&mut self, token_aru: u32) {
        let mut to = token_aru;
        for bound in [self.last_aru, self.high_delivered] {
            if is_before(bound, to) {
                to = bound;
            }
        }
        if is_before(self.last_released, to) {
            let pool = &mut self.pool;
            self.regular.release(to, |frame| pool.recycle(frame));
            self.last_released = to;
        }
    }

    /// Returns the number of frames that wait to be sent in this state, and records it in the statistics.
    fn measure_backlog(&mut self) -> u32 {
        let frames = match self.state {
            State::Operational => self.sender.backlog(),
            State::Recovery => self.retrans.len(),
            State::Gather | State::Commit => 0,
        } as u32;
        self.stats.record_backlog(frames);
        frames
    }

    /// Returns how many frames may be sent now (`fcc_calculate`): at most a share of the window, by this node's backlog.
    fn transmits_allowed(&mut self, token: &Token) -> u32 {
        let window = self.config.window_size;
        let allowed = self.config.max_messages.min(window.saturating_sub(token.fcc));
        self.cbl = self.measure_backlog();
        let total = token.backlog.wrapping_add(self.cbl).wrapping_sub(self.pbl);
        match window.saturating_mul(self.pbl).checked_div(total) {
            Some(share) if share > 0 => allowed.min(share),
            _ => allowed,
        }
    }

    /// Returns 0 if new frames might not fit the slowest member's queue, or else `allowed` (`fcc_rtr_limit`).
    fn limit_to_span(&self, token: &Token, allowed: u32) -> u32 {
        let keep = allowed.saturating_add(self.config.window_size).min(SPAN);
        let last = self.last_released.wrapping_add(SPAN - keep);
        if is_before(last, token.seq) { 0 } else { allowed }
    }

    /// Replaces this node's share of the token's `fcc` and `backlog` by the values of this visit. `sent` counts new and
    /// retransmitted frames.
    fn update_flow_control(&mut self, token: &mut Token, sent: u32) {
        token.fcc = token.fcc.wrapping_add(sent).wrapping_sub(self.trc);
        token.backlog = token.backlog.wrapping_add(self.cbl).wrapping_sub(self.pbl);
        self.trc = sent;
        self.pbl = self.cbl;
    }

    /// Retransmits up to `allowed` multicasts that the token requests, and adds requests for those missing here.
    /// Returns the number sent.
    fn serve_retransmits(&mut self, token: &mut Token, allowed: u32) -> u32 {
        if !token.retransmit.is_empty() {
            let wanted: String = token.retransmit.iter().map(|item| format!("{:x} ", item.seq)).collect();
            self.log(Level::Notice, format!("Retransmit List: {wanted}"));
        }
        let mut sent = 0;
        let others = self.new_members.len() > 2;
        let queue = if self.state == State::Recovery { &mut self.recovery } else { &mut self.regular };
        token.retransmit.retain(|wanted| {
            let item =
                if sent < allowed && wanted.ring == self.ring { queue.get_for_retransmit(wanted.seq) } else { None };
            let Some((item, times)) = item else { return true };
            // After many requests, the path from this node may be cut. Every other time, another node answers.
            if others && times > ALWAYS_ANSWERED && times % 2 == 1 {
                return true;
            }
            self.out.push_back(Action::Multicast { frame: item.frame.clone() });
            self.stats.mcast_retx += 1;
            sent += 1;
            false
        });
        let mut seq = self.aru;
        while seq != token.seq && token.retransmit.len() < RETRANSMIT_ENTRIES_MAX {
            seq = seq.wrapping_add(1);
            if !queue.covers(seq) {
                break;
            }
            // Frames may overtake each other and the token, so they count as missing only after some visits.
            if queue.get(seq).is_none()
                && queue.record_missing(seq) >= self.config.miss_count_const
                && !token.retransmit.iter().any(|item| item.seq == seq)
            {
                token.retransmit.push(Retransmit { ring: self.ring, seq });
            }
        }
        sent
    }

    /// Multicasts up to `allowed` queued frames and advances the token's `seq`. In recovery, these are the old ring's
    /// frames. Returns the number sent.
    fn send_queued_frames(&mut self, token: &mut Token, allowed: u32) -> u32 {
        let mut sent = 0;
        while sent < allowed {
            let encapsulated = self.state == State::Recovery;
            let (frame, guarantee) = if encapsulated {
                let Some(frame) = self.retrans.pop_front() else { break };
                (frame, Guarantee::Agreed)
            } else {
                let Some(waiting) = self.sender.pop() else { break };
                (waiting.frame, waiting.guarantee)
            };
            token.seq = token.seq.wrapping_add(1);
            self.send_mcast(frame, guarantee, encapsulated, token.seq);
            sent += 1;
        }
        if sent > 0 {
            self.high_received = token.seq;
        }
        self.update_aru();
        sent
    }

    /// Writes the header into the start of `frame`, stores the frame for delivery and retransmits, and multicasts it.
    /// `encapsulated` marks an old ring's frame in recovery.
    fn send_mcast(&mut self, mut frame: Bytes, guarantee: Guarantee, encapsulated: bool, seq: u32) {
        let header = wire::mcast_header(&Mcast {
            nodeid: self.me,
            from: self.me,
            encapsulated,
            seq,
            this_seqno: self.this_seqno,
            ring: self.ring,
            guarantee: guarantee as u32,
        });
        self.this_seqno = self.this_seqno.wrapping_add(1);
        if let Some(bytes) = frame.get_mut() {
            bytes[..header.len()].copy_from_slice(&header);
        }
        if !encapsulated {
            self.sender.record_sent(&frame, guarantee);
        }
        let queue = if encapsulated { &mut self.recovery } else { &mut self.regular };
        queue.add(seq, Item { frame: frame.clone(), from: self.me, swapped: false });
        self.stats.mcast_tx += u64::from(!encapsulated);
        self.stats.mcast_rx += 1;
        self.out.push_back(Action::Multicast { frame });
    }

    /// Lowers the token's `aru` to this node's, or raises it unless another node had lowered it. Returns true if this
    /// node has held it back for more than `fail_recv_const` rotations, and so probably cannot receive. These must also
    /// have taken `token`: a fast ring needs less time for them than the transport needs to adapt to a narrower path.
    fn update_token_aru(&mut self, token: &mut Token, last_aru: u32) -> bool {
        if is_before(self.aru, token.aru) || token.aru_addr == self.me || token.aru_addr == NodeId(0) {
            token.aru = self.aru;
            token.aru_addr = if token.aru == token.seq { NodeId(0) } else { self.me };
        }
        let stuck = token.aru == last_aru && token.aru_addr != NodeId(0);
        self.aru_count = if stuck { self.aru_count.saturating_add(1) } else { 0 };
        if self.aru_count <= 1 {
            self.aru_stuck_since = self.now;
        }
        self.aru_count > self.config.fail_recv_const
            && self.now - self.aru_stuck_since >= millis_to_nanos(self.config.token)
            && token.aru_addr == self.me
    }

    /// Marks this node itself as failed and starts a gather, after which it forms a ring of one.
    fn handle_failure_to_receive(&mut self) {
        self.log(Level::Error, "FAILED TO RECEIVE".to_owned());
        self.failed_to_recv = true;
        merge(&mut self.failed, &[self.me]);
        self.enter_gather(GatherFrom::FailedToReceive);
    }
}
