//! Recovery: members of the same old ring retransmit its missing messages on the new ring.

use super::{Srp, State};
use crate::nodes::is_subset;
use crate::sort_queue::{Item, SPAN, is_before};
use crate::wire::{self, CommitToken, MCAST_HEADER, Mcast, Packet, Token};
use core_types::{Level, NodeId};

/// Number of rotations without progress after which a recovery is given up. One that has nothing left to send ends within six.
const IDLE_ROTATIONS_MAX: u32 = 20;

impl Srp {
    /// Enters the recovery state with the complete commit token, and passes that on. Determines the transitional
    /// configuration, queues the old ring's messages that its members may lack, and resets the sequence numbers.
    pub(super) fn enter_recovery(&mut self, token: CommitToken) {
        self.log(Level::Debug, "entering RECOVERY state.".to_owned());
        self.discard_tokens = false;
        self.recovery.restart(0);
        self.retrans.clear();
        self.token_seq = u32::MAX;
        self.store_transitional(&token);
        self.queue_old_messages(&token);
        self.aru = 0;
        self.aru_count = 0;
        self.seq_unchanged = 0;
        self.releases_left = 0;
        self.high_received = 0;
        self.last_released = 0;
        self.install_seq = 0;
        self.retrans_flg_count = 0;
        self.rotation_counter = 0;
        self.idle_rotations = 0;
        self.state = State::Recovery;
        self.arm_token_loss();
        self.pass_commit_token(token);
        self.stats.recovery_entered += 1;
        self.stats.continuous_gather = 0;
    }

    /// Stores the members that come from the same ring as this node, and logs every member's state.
    fn store_transitional(&mut self, token: &CommitToken) {
        let together = |node: &NodeId| {
            let index = token.members.iter().position(|member| member == node)?;
            (token.entries[index].ring == self.old_ring).then_some(*node)
        };
        self.transitional = self.members.iter().filter_map(together).collect();
        for (index, (node, entry)) in token.members.iter().zip(&token.entries).enumerate() {
            let lines = [
                format!("position [{index}] member {node}:"),
                format!("previous ringid ({})", entry.ring),
                format!(
                    "aru {:x} high delivered {:x} received flag {}",
                    entry.aru,
                    entry.high_delivered,
                    u8::from(entry.received)
                ),
            ];
            for line in lines {
                self.log(Level::Debug, line);
            }
        }
    }

    /// Queues the old ring's messages for retransmission, from above the lowest `aru` in the transitional
    /// configuration. Queues none if all its members have all messages.
    fn queue_old_messages(&mut self, token: &CommitToken) {
        let old = self.old.unwrap_or_default();
        let together = token.members.iter().zip(&token.entries);
        let together = together.filter(|(node, _)| is_subset(&[**node], &self.transitional));
        let (mut all_received, mut low) = (true, old.high_received);
        for (_, entry) in together {
            all_received &= entry.received;
            if is_before(entry.aru, low) {
                low = entry.aru;
            }
        }
        let range = old.high_received.wrapping_sub(low).min(SPAN);
        if all_received || range == 0 {
            self.log(Level::Debug, "Did not need to originate any messages in recovery.".to_owned());
            return;
        }
        let first = old.high_received.wrapping_sub(range).wrapping_add(1);
        let line = format!("copying all old ring messages from {first:x}-{:x}.", old.high_received);
        self.log(Level::Debug, line);
        for offset in 0..range {
            let Some(item) = self.regular.get(first.wrapping_add(offset)) else { continue };
            let frame = self.pool.filled(|out| {
                out.resize(MCAST_HEADER, 0);
                out.extend_from_slice(&item.frame);
            });
            self.retrans.push_back(frame);
        }
        self.log(Level::Debug, format!("Originated {} messages in RECOVERY.", self.retrans.len()));
    }

    /// Restores the old ring's state after the new ring has failed to form.
    pub(super) fn abandon_recovery(&mut self) {
        let old = self.old.unwrap_or_default();
        self.aru = old.aru;
        self.high_received = old.high_received;
        self.stats.recovery_token_lost += 1;
        let line = format!("Restoring my_aru {:x} my high seq received {:x}", self.aru, self.high_received);
        self.log(Level::Debug, line);
    }

    /// Sends the new ring's first token. Only the representative does this.
    pub(super) fn originate_token(&mut self) {
        self.log(Level::Debug, "Sending initial ORF token".to_owned());
        self.set_retrans_flg = !self.retrans.is_empty();
        let token = Token {
            aru: u32::MAX,
            aru_addr: self.me,
            ring: self.ring,
            retrans_flg: self.set_retrans_flg,
            ..Token::default()
        };
        let (me, target) = (self.me, self.token_target);
        let frame = self.pool.filled(|out| wire::put_token(out, me, target, &token));
        self.pass_token(frame);
        self.arm_token_loss();
        self.await_token();
    }

    /// Counts the rotations in which no member has sent a message or waited for one. Returns whether there were too many.
    ///
    /// Only the member that has raised a token's `retrans_flg` or `fcc`, or lowered its `aru`, takes that back. So a value that
    /// none of them has set stays, and the reference passes such a token round for ever.
    pub(super) fn detect_stalled_recovery(&mut self, token: &Token) -> bool {
        let is_idle = self.seq_unchanged > 0 && !self.new_members.contains(&token.aru_addr);
        self.idle_rotations = if is_idle { self.idle_rotations + 1 } else { 0 };
        self.idle_rotations > IDLE_ROTATIONS_MAX
    }

    /// Updates the token's recovery fields. Enters the operational state once all members know that no message is missing.
    pub(super) fn update_recovery(&mut self, token: &mut Token) {
        if !self.retrans.is_empty() {
            if !token.retrans_flg {
                token.retrans_flg = true;
                self.set_retrans_flg = true;
            }
        } else if token.retrans_flg && self.set_retrans_flg {
            token.retrans_flg = false;
            self.set_retrans_flg = false;
        }
        self.retrans_flg_count = if token.retrans_flg { 0 } else { self.retrans_flg_count + 1 };
        if self.retrans_flg_count == 2 {
            self.install_seq = token.seq;
        }
        if self.retrans_flg_count >= 3 && !is_before(token.aru, self.install_seq) {
            self.rotation_counter += 1;
        } else {
            self.rotation_counter = 0;
        }
        if self.rotation_counter == 2 {
            self.enter_operational();
        }
    }

    /// Copies the old ring's messages that were retransmitted in recovery into the regular queue. Raises
    /// `high_received` to the highest added one.
    pub(super) fn restore_recovered(&mut self, high_received: &mut u32) {
        let line = format!("recovery to regular 1-{:x}", self.aru);
        self.log(Level::Debug, line);
        for seq in 1..=self.aru.min(SPAN) {
            let Some(item) = self.recovery.get(seq) else { continue };
            let inner = item.frame.part(MCAST_HEADER, item.frame.len());
            let Ok(wire::Frame { swapped, packet: Packet::Mcast(mcast) }) = wire::parse(&inner) else { continue };
            let Mcast { nodeid, ring, seq, .. } = mcast;
            if ring != self.old_ring {
                continue;
            }
            let added = self.regular.add(seq, Item { frame: inner, from: nodeid, swapped });
            if added && is_before(*high_received, seq) {
                *high_received = seq;
            }
        }
    }
}
