//! Gather: nodes exchange lists of the known and the failed nodes until all have the same lists.

use super::pace::JoinPace;
use super::{RING_SEQ_JUMP, Srp, State};
use crate::config::millis_to_nanos;
use crate::nodes::{is_same_set, is_subset, merge, subtract};
use crate::timers::Timer;
use crate::wire::{self, Join};
use core_types::{Level, MILLIS, Nanos, NodeId, PROCESSOR_COUNT_MAX};

/// Minimum number of join messages within `consensus`.
const JOINS_PER_CONSENSUS: Nanos = 20;
/// Divisor of `consensus`. After a failed commit, in which nobody sends join messages, an accused node gives each candidate that time.
const TIME_AFTER_COMMIT: Nanos = 6;

/// Why a node starts to gather (`enum gather_state_from`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum GatherFrom {
    ConsensusTimeout = 0,
    LostInOperational = 2,
    ConsensusExpired = 3,
    LostInCommit = 4,
    LostInRecovery = 5,
    FailedToReceive = 6,
    ForeignInOperational = 7,
    ForeignInGather = 8,
    MergeInOperational = 9,
    MergeInGather = 10,
    MergeInJoin = 11,
    JoinInOperational = 12,
    JoinInCommit = 13,
    JoinInRecovery = 14,
    InterfaceChange = 15,
}

impl GatherFrom {
    /// Returns the reason as the log line "entering GATHER state" shows it.
    fn text(self) -> &'static str {
        match self {
            GatherFrom::ConsensusTimeout => "consensus timeout",
            GatherFrom::LostInOperational => "The token was lost in the OPERATIONAL state.",
            GatherFrom::ConsensusExpired => "The consensus timeout expired.",
            GatherFrom::LostInCommit => "The token was lost in the COMMIT state.",
            GatherFrom::LostInRecovery => "The token was lost in the RECOVERY state.",
            GatherFrom::FailedToReceive => "failed to receive",
            GatherFrom::ForeignInOperational => "foreign message in operational state",
            GatherFrom::ForeignInGather => "foreign message in gather state",
            GatherFrom::MergeInOperational => "merge during operational state",
            GatherFrom::MergeInGather => "merge during gather state",
            GatherFrom::MergeInJoin => "merge during join",
            GatherFrom::JoinInOperational => "join during operational state",
            GatherFrom::JoinInCommit => "join during commit state",
            GatherFrom::JoinInRecovery => "join during recovery",
            GatherFrom::InterfaceChange => "interface change",
        }
    }
}

impl Srp {
    /// Enters the gather state, or restarts it: sends a join message, and starts the consensus anew with its timeout.
    /// Stops the token's timers, and discards regular tokens from now on.
    pub(super) fn enter_gather(&mut self, from: GatherFrom) {
        self.discard_tokens = true;
        self.originated = false;
        merge(&mut self.procs, &[self.me]);
        if self.state == State::Operational {
            self.interrupted_at = self.now;
            merge(&mut self.procs, &self.backoffs.waiting_nodes(self.now));
        }
        self.watch_candidates();
        if self.state != State::Gather {
            self.join_pace = JoinPace::default();
        }
        match self.join_pace.record_change(self.now) {
            due if due > self.now => self.timers.arm(Timer::Join, due),
            _ => self.send_paced_join(),
        }
        self.arm(Timer::Consensus, self.config.consensus);
        self.disarm_token_loss();
        for timer in [Timer::TokenRetransmit, Timer::TokenHold, Timer::MergeDetect, Timer::Heartbeat] {
            self.timers.disarm(timer);
        }
        self.consensus.clear();
        self.consensus.push(self.me);
        let is_from_join = from == GatherFrom::MergeInJoin;
        self.alone_from = if is_from_join { self.now + Nanos::from(self.config.join) * MILLIS } else { self.now };
        self.log(Level::Debug, format!("entering GATHER state from {}({}).", from as u32, from.text()));
        self.state = State::Gather;
        self.stats.gather_entered += 1;
        if from == GatherFrom::ConsensusExpired {
            self.stats.continuous_gather += 1;
        }
    }

    /// Measures the silence of all candidates. It continues from the last gather unless a ring has begun to run since.
    fn watch_candidates(&mut self) {
        let consensus = millis_to_nanos(self.config.consensus);
        match self.state {
            State::Gather => {}
            State::Commit => self.silences.limit((self.now + consensus / TIME_AFTER_COMMIT).saturating_sub(consensus)),
            State::Operational | State::Recovery => self.silences.clear(),
        }
        self.silences.watch(&self.candidates(), self.now);
        self.arm_silence();
    }

    /// Returns each other candidate with the time at which it fails unless it sends a join message.
    fn deadlines(&self) -> impl Iterator<Item = (NodeId, Nanos)> {
        let consensus = millis_to_nanos(self.config.consensus);
        let others = self.candidates().into_iter().filter(|node| *node != self.me);
        others.filter_map(move |node| Some((node, self.silences.since(node)? + consensus)))
    }

    /// Arms the timer for the earliest deadline of a candidate, if this node is accused.
    fn arm_silence(&mut self) {
        match self.deadlines().map(|(_, deadline)| deadline).min().filter(|_| self.silences.is_accused) {
            Some(deadline) => self.timers.arm(Timer::Silence, deadline),
            None => self.timers.disarm(Timer::Silence),
        }
    }

    /// Returns the candidates that have been silent for `consensus`.
    fn silent_nodes(&self) -> Vec<NodeId> {
        self.deadlines().filter(|(_, deadline)| *deadline <= self.now).map(|(node, _)| node).collect()
    }

    /// Marks the silent candidates as failed, and gathers again if there are any.
    pub(super) fn fail_silent_nodes(&mut self) {
        let silent = self.silent_nodes();
        if silent.is_empty() {
            self.arm_silence();
        } else {
            self.stats.consensus_timeouts += 1;
            merge(&mut self.failed, &silent);
            self.enter_gather(GatherFrom::ConsensusTimeout);
        }
    }

    /// Returns the nodes that would form the ring: all known ones that are not marked as failed.
    pub(super) fn candidates(&self) -> Vec<NodeId> {
        subtract(&self.procs, &self.failed)
    }

    /// Returns whether every candidate has sent the same lists as this node. Without candidates, this is true only if
    /// this node failed to receive.
    fn has_consensus(&self) -> bool {
        let candidates = self.candidates();
        is_subset(&candidates, &self.consensus) && (self.failed_to_recv || !candidates.is_empty())
    }

    /// Marks the nodes that did not agree in time as failed, and gathers again. If all agreed, resets the consensus and
    /// waits one token timeout for the commit token.
    pub(super) fn handle_consensus_timeout(&mut self) {
        self.stats.consensus_timeouts += 1;
        if self.has_consensus() {
            self.consensus.clear();
            self.consensus.push(self.me);
            self.arm_token_loss();
        } else {
            // Those that still talk may only disagree about the silent ones.
            let (silent, dissenting) = (self.silent_nodes(), subtract(&self.procs, &self.consensus));
            merge(&mut self.failed, if silent.is_empty() { &dissenting } else { &silent });
            self.enter_gather(GatherFrom::ConsensusTimeout);
        }
    }

    /// Sends a join message: at once, or after a random delay of up to `send_join` milliseconds if that is set.
    fn send_join(&mut self) {
        if self.config.send_join == 0 {
            self.transmit_join();
        } else if !self.timers.is_armed(Timer::SendJoin) {
            let delay = self.next_random() % (Nanos::from(self.config.send_join) * MILLIS);
            self.timers.arm(Timer::SendJoin, self.now + delay);
        }
    }

    /// Sends the join message whose random delay has ended, if the node is still in gather or commit.
    pub(super) fn send_delayed_join(&mut self) {
        if matches!(self.state, State::Gather | State::Commit) {
            self.transmit_join();
        }
    }

    /// Sends the periodic join message and arms its timer again, if the node is still in gather or commit.
    pub(super) fn repeat_join(&mut self) {
        if matches!(self.state, State::Gather | State::Commit) {
            self.send_paced_join();
        }
    }

    /// Sends a join message, and arms the timer for the next one.
    fn send_paced_join(&mut self) {
        self.send_join();
        let longest = millis_to_nanos(self.config.consensus) / JOINS_PER_CONSENSUS;
        let interval = self.join_pace.record_sent(self.now, millis_to_nanos(self.config.join), longest);
        self.timers.arm(Timer::Join, self.now + interval);
    }

    /// Sends changed lists that still wait for their turn. A node that they accuse would otherwise claim quorum for longer.
    pub(super) fn send_waiting_join(&mut self) {
        if self.join_pace.is_change_waiting() {
            self.transmit_join();
        }
    }

    /// Returns the next pseudo-random number (splitmix64).
    fn next_random(&mut self) -> u64 {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (self.random ^ (self.random >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Multicasts the lists of known and failed nodes now, and queues a copy for this node itself.
    fn transmit_join(&mut self) {
        let join = Join {
            nodeid: self.me,
            from: self.me,
            procs: self.procs.clone(),
            failed: self.failed.clone(),
            ring_seq: self.ring.seq,
            run: Some(self.run),
        };
        self.stats.memb_join_tx += 1;
        let frame = self.pool.filled(|out| wire::put_join(out, &join));
        self.local.push_back(frame.clone());
        self.send_to_all(frame);
    }

    /// Sends a leave message: a join message that lists this node as failed.
    pub(crate) fn leave(&mut self, now: Nanos) {
        self.now = now;
        self.log(Level::Debug, "sending join/leave message".to_owned());
        merge(&mut self.failed, &[self.me]);
        let mut failed = subtract(&self.failed, &[self.me]);
        // Receivers expect the leaving node at the end.
        failed.push(self.me);
        let join = Join {
            nodeid: NodeId(0),
            from: self.me,
            procs: subtract(&self.procs, &[self.me]),
            failed,
            ring_seq: self.ring.seq,
            run: Some(self.run),
        };
        self.stats.memb_join_tx += 1;
        let frame = self.pool.filled(|out| wire::put_join(out, &join));
        self.send_to_all(frame);
    }

    /// Handles a join or leave message, unless it is invalid, outdated or to be ignored. In commit and recovery, only a
    /// member of the forming ring can make this node gather again.
    pub(super) fn receive_join(&mut self, join: &Join) {
        // A node that marks itself as failed because of its own leave message would gather for ever. After a failure to
        // receive, its own join message looks alike, and may be the only one that ends the gather.
        let own_leave = join.from == self.me && join.failed.contains(&self.me) && !self.failed_to_recv;
        if join.from == NodeId(0) || own_leave || join.ring_seq.saturating_sub(self.ring_seq) > RING_SEQ_JUMP {
            self.stats.rx_msg_dropped += 1;
            return;
        }
        if join.from != self.me && self.detect_pause() {
            return;
        }
        self.ring_seq = self.ring_seq.max(join.ring_seq);
        if join.failed.contains(&self.me) {
            self.silences.is_accused |= self.members.contains(&join.from);
        } else {
            self.silences.record_join(join.from, self.now);
        }
        if join.nodeid == NodeId(0) {
            self.record_leave(join);
        }
        self.backoffs.record_join(join, self.now);
        let of_new_ring = self.new_members.contains(&join.from) && join.ring_seq >= self.ring.seq;
        let moved_on = self.state == State::Commit && self.will_refuse_commit(join);
        match self.state {
            State::Operational if self.should_ignore_join(join) => {}
            State::Operational | State::Gather => self.process_join(join),
            State::Commit if of_new_ring || moved_on => {
                self.enter_gather(GatherFrom::JoinInCommit);
                self.process_join(join);
            }
            State::Recovery if of_new_ring => {
                self.abandon_recovery();
                self.enter_gather(GatherFrom::JoinInRecovery);
                self.process_join(join);
            }
            State::Commit | State::Recovery => {}
        }
    }

    /// Returns whether the sender is a member of the new ring and has learnt of more nodes or accused this one since it
    /// agreed. It will refuse the commit token then. The reference waits until that token counts as lost.
    fn will_refuse_commit(&self, join: &Join) -> bool {
        let known = |node| self.new_members.contains(node) || self.procs.contains(node);
        self.new_members.contains(&join.from) && (join.failed.contains(&self.me) || !join.procs.iter().all(known))
    }

    /// Returns whether an operational ring should ignore a join message: an outdated one, or one from a node that
    /// marked members of this ring as failed. Such a node joins again after it has formed a ring without them. Also
    /// ignores a node in backoff.
    ///
    /// Upstream's members only ignore a node that accuses them. So that it does not wait in vain for the others, all members of a
    /// mixed ring do the same.
    fn should_ignore_join(&self, join: &Join) -> bool {
        if join.failed.contains(&self.me) {
            return true;
        }
        if self.members.contains(&join.from) {
            return join.ring_seq < self.ring.seq;
        }

        let accuses_member = join.failed.iter().any(|node| self.members.contains(node));
        (accuses_member && !self.backoffs.is_mixed) || self.backoffs.ignores_joins(join.from, self.now)
    }

    /// Compares a join message's lists with this node's. Equal lists count towards consensus and may form the ring. New
    /// nodes are merged and restart the gather. An operational node always leaves that state.
    fn process_join(&mut self, join: &Join) {
        let leaves = join.nodeid == NodeId(0);
        if is_same_set(&join.procs, &self.procs) && is_same_set(&join.failed, &self.failed) {
            if !leaves && !self.consensus.contains(&join.from) && self.consensus.len() < PROCESSOR_COUNT_MAX {
                self.consensus.push(join.from);
            }
            if self.has_consensus() && self.try_form_ring() {
                return;
            }
        } else if self.failed.contains(&join.from) {
            // The sender's lists do not count.
        } else if is_subset(&join.procs, &self.procs) && is_subset(&join.failed, &self.failed) {
            // The sender knows less than this node, and needs its next message soon.
            if self.state == State::Gather && self.join_pace.record_difference() {
                self.arm(Timer::Join, self.config.join);
            }
        } else if self.merge_join(join) {
            self.enter_gather(GatherFrom::MergeInJoin);
            if leaves {
                // The sender will not answer.
                self.alone_from = self.now;
            }
            return;
        }
        if self.state == State::Operational {
            self.enter_gather(GatherFrom::JoinInOperational);
        }
    }

    /// Adds a join message's nodes to this node's lists. Returns false if none was new. An answer to such a message, as the
    /// reference sends it, would make both nodes answer each other without pause and never time out.
    fn merge_join(&mut self, join: &Join) -> bool {
        let before = (self.procs.len(), self.failed.len());
        merge(&mut self.procs, &join.procs);
        if join.failed.contains(&self.me) {
            merge(&mut self.failed, &[join.from]);
        } else if self.members.contains(&join.from) {
            merge(&mut self.failed, &join.failed);
        } else {
            // Another ring's accusations do not count, but nobody needs to wait for a node that has said goodbye.
            let gone: Vec<NodeId> = join
                .failed
                .iter()
                .copied()
                .filter(|node| self.leaving.contains(node) && join.procs.contains(node))
                .collect();
            merge(&mut self.failed, &gone);
            if self.accuses_live_candidate(join) {
                merge(&mut self.failed, &[join.from]);
            }
        }
        before != (self.procs.len(), self.failed.len())
    }

    /// Returns whether a join message marks a candidate as failed that this node still hears. The sender cannot take that back, so
    /// the two will never agree. The reference finds that out after `consensus`. By then the others may have begun their next
    /// gather, which its late accusations spoil in the same way.
    fn accuses_live_candidate(&self, join: &Join) -> bool {
        let recently = self.now.saturating_sub(millis_to_nanos(self.config.consensus) / 2);
        join.failed.iter().any(|node| !self.failed.contains(node) && self.silences.is_heard_since(*node, recently))
    }

    /// Records that the last failed node of a leave message leaves on purpose, so that it is not logged as failed.
    fn record_leave(&mut self, join: &Join) {
        let node = join.failed.last().copied().unwrap_or_default();
        self.log(Level::Debug, format!("Received LEAVE message from {node}"));
        if node != NodeId(0) && !self.leaving.contains(&node) {
            if self.leaving.len() < PROCESSOR_COUNT_MAX {
                self.leaving.push(node);
            } else {
                self.log(Level::Warning, format!("Cannot set LEAVE nodeid={node}"));
            }
        }
    }

    /// Starts to form the ring after consensus, if this node is the lowest candidate. Returns whether it did. If this node
    /// failed to receive, forms a ring of one.
    ///
    /// A node that is alone because of another node's join message waits until it repeats its own, unless that was a leave
    /// message. The reference does not wait: there, two nodes that marked each other as failed may answer each other's old
    /// messages with rings of one for ever.
    fn try_form_ring(&mut self) -> bool {
        if self.failed_to_recv {
            self.failed_to_recv = false;
            self.procs = vec![self.me];
            self.failed.clear();
        } else if self.candidates().iter().min() != Some(&self.me)
            || (self.candidates().len() == 1 && self.now < self.alone_from)
        {
            return false;
        }
        let token = self.create_commit_token();
        self.enter_commit(token);
        true
    }
}
