//! Commit: the representative's token circulates twice. In the first rotation, it collects each member's state of its old
//! ring.

use super::{OldRing, RING_SEQ_JUMP, RING_SEQ_STEP, Srp, State};
use crate::action::Action;
use crate::nodes::is_same_set;
use crate::sort_queue::is_before;
use crate::timers::Timer;
use crate::wire::{self, CommitEntry, CommitToken};
use core_types::{Level, RingId};

impl Srp {
    /// Returns the commit token for a ring of the candidates in ascending order, with this node as the representative.
    pub(super) fn create_commit_token(&mut self) -> CommitToken {
        self.log(Level::Debug, "Creating commit token because I am the rep.".to_owned());
        let mut members = self.candidates();
        members.sort_unstable();
        CommitToken {
            ring: RingId { representative: self.me, seq: self.ring_seq.saturating_add(RING_SEQ_STEP) },
            entries: vec![CommitEntry::default(); members.len()],
            members,
            ..CommitToken::default()
        }
    }

    /// Enters the commit state: saves the old ring's progress, fills in this node's entry, and adopts the token's ring.
    /// Has the ring id stored on disk before it passes the token on.
    pub(super) fn enter_commit(&mut self, mut token: CommitToken) {
        self.send_waiting_join();
        if self.old.is_none() {
            self.old = Some(OldRing { aru: self.aru, high_received: self.high_received });
            self.old_ring = self.ring;
            let line = format!("Saving state aru {:x} high seq received {:x}", self.aru, self.high_received);
            self.log(Level::Debug, line);
        }
        self.fill_commit_entry(&mut token);
        self.new_members.clone_from(&token.members);
        self.token_target = token.members[token.memb_index % token.members.len()];
        for timer in [Timer::Join, Timer::Silence, Timer::Consensus, Timer::SendJoin] {
            self.timers.disarm(timer);
        }
        self.ring = token.ring;
        self.ring_seq = self.ring_seq.max(token.ring.seq);
        self.out.push_back(Action::StoreRingId(self.ring));
        self.log(Level::Debug, "entering COMMIT state.".to_owned());
        self.state = State::Commit;
        self.arm_token_loss();
        self.stats.commit_entered += 1;
        self.stats.continuous_gather = 0;
        (self.trc, self.pbl, self.cbl) = (0, 0, 0);
        self.pass_commit_token(token);
    }

    /// Fills in this node's entry and advances `memb_index`. Clears `received` for members of this node's old ring that
    /// lack messages which another one has.
    fn fill_commit_entry(&mut self, token: &mut CommitToken) {
        let index = token.memb_index;
        let old = self.old.unwrap_or_default();
        token.entries[index] = CommitEntry {
            ring: self.old_ring,
            aru: old.aru,
            high_delivered: self.high_delivered,
            received: self.aru == self.high_received,
        };
        let of_ring = token.entries[..=index].iter().filter(|entry| entry.ring == self.old_ring);
        let high =
            of_ring.map(|entry| entry.aru).fold(old.aru, |high, aru| if is_before(high, aru) { aru } else { high });
        for entry in &mut token.entries[..=index] {
            if entry.ring == self.old_ring && is_before(entry.aru, high) {
                entry.received = false;
            }
        }
        token.memb_index += 1;
    }

    /// Passes the commit token on, and repeats it until another token arrives. Repeats it as often as a join message, not as
    /// the ring's token: the next node may be unreachable still, or accept it only after more join messages.
    pub(super) fn pass_commit_token(&mut self, mut token: CommitToken) {
        token.token_seq = token.token_seq.wrapping_add(1);
        self.stats.memb_commit_token_tx += 1;
        let (me, target) = (self.me, self.token_target);
        let frame = self.pool.filled(|out| wire::put_commit(out, me, target, &token));
        self.pass_token(frame);
        self.await_token();
    }

    /// Handles a commit token. In gather, a token that this node agrees with starts the commit state. In commit, the
    /// complete token starts recovery. In recovery, it makes the representative send the first regular token.
    pub(super) fn receive_commit(&mut self, token: CommitToken) {
        self.log(Level::Debug, "got commit token".to_owned());
        let complete = token.memb_index == token.members.len();
        match self.state {
            State::Operational => {}
            State::Gather => {
                let mine = !complete && token.members[token.memb_index] == self.me;
                if mine && self.agrees_with(&token) {
                    self.enter_commit(token);
                }
            }
            State::Commit => {
                if complete && token.ring == self.ring && token.members == self.new_members {
                    self.enter_recovery(token);
                }
            }
            State::Recovery => {
                if complete && token.ring == self.ring && self.is_representative() && !self.originated {
                    self.originated = true;
                    self.originate_token();
                }
            }
        }
    }

    /// Returns whether a commit token forms the ring that this node agreed to. Its sequence number must be above the
    /// current ring's, and within [`RING_SEQ_JUMP`] of the highest known one.
    fn agrees_with(&self, token: &CommitToken) -> bool {
        is_same_set(&token.members, &self.candidates())
            && token.members.contains(&token.ring.representative)
            && token.ring.seq > self.ring.seq
            && token.ring.seq.saturating_sub(self.ring_seq) <= RING_SEQ_JUMP
    }
}
