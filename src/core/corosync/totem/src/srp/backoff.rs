//! Keeps nodes that a ring has excluded from stopping it again and again.
//!
//! Each frame of such a node starts a gather, in which nothing is delivered until `consensus` has passed. The reference repeats
//! this without end. Here an operational ring ignores the node for a time:
//!
//! - after each exclusion, until the sync has ended. Only then do both sides know whether they have quorum;
//! - after a failed attempt to join, twice as long each time;
//! - after its third exclusion in ten minutes, until it has been heard for a minute without a gap. This is the quarantine.
//!
//! The last two hold only in a quorate ring with most of the configured nodes, so two rings never wait for each other. After a
//! failed attempt, any other ring only stops to begin attempts itself: it still answers join messages.
//!
//! A backoff only delays the start of a gather. In one, every node is heard, and its vote counts.

use super::pace::doubled;
use super::{RESTART_SEQ_GAP, RING_SEQ_STEP};
use crate::config::{Config, millis_to_nanos};
use core_types::{MILLIS, Nanos, NodeId, PROCESSOR_COUNT_MAX};
use std::collections::BTreeMap;

/// Time after the end of the sync for which the nodes that were just excluded are still ignored.
const AFTER_SYNC: Nanos = 1000 * MILLIS;
/// Time for which an exclusion counts towards a quarantine.
const EXCLUSION_MEMORY: Nanos = 600_000 * MILLIS;
/// Number of exclusions that cause a quarantine.
const EXCLUSIONS_MAX: usize = 3;
/// Maximum number of times that the backoff of a ring without a majority doubles.
const MINORITY_DOUBLINGS_MAX: u32 = 4;
/// Minimum silence that counts as a gap, also with a shorter `token`. An idle ring can be silent for nearly as long.
const GAP_MIN: Nanos = 1000 * MILLIS;
/// Time for which a node in quarantine must be heard without a gap.
const PROBATION: Nanos = 60_000 * MILLIS;

/// Why a ring ignores a node for a long time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backoff {
    /// The node has tried to join, but not all members reach it.
    FailedToJoin,
    /// The node has been excluded three times in ten minutes.
    Quarantine,
}

/// A new ring, and the nodes that its members have agreed to leave out.
pub(super) struct Exclusion<'a> {
    pub(super) members: &'a [NodeId],
    /// The previous ring's members and sequence number.
    pub(super) old_members: &'a [NodeId],
    pub(super) old_seq: u64,
    /// When that ring stopped.
    pub(super) interrupted_at: Nanos,
    /// The failed nodes without those that have left on purpose, each with the time since which it has been silent.
    pub(super) failed: Vec<(NodeId, Nanos)>,
}

/// What a ring remembers about a node that it has excluded.
#[derive(Debug, Default)]
struct Record {
    /// The last long backoff, and its end.
    backoff: Option<(Backoff, Nanos)>,
    /// Number of attempts to join that have failed in a row.
    failed_attempts: u32,
    /// Whether the last backoff after such an attempt has ended early.
    has_ended_early: bool,
    /// When the node was excluded as a member, within [`EXCLUSION_MEMORY`].
    exclusions: Vec<Nanos>,
    /// Sequence number of the last ring that had the node; 0 if it is a member again.
    shared_seq: u64,
    /// The time of its last frame, and of the first one after a gap.
    last_heard: Nanos,
    heard_since: Nanos,
}

impl Record {
    /// Starts a quarantine if the node has been excluded too often.
    fn record_exclusion(&mut self, old_seq: u64, now: Nanos, config: &Config) {
        self.shared_seq = old_seq;
        self.exclusions.retain(|at| now - at < EXCLUSION_MEMORY);
        self.exclusions.push(now);
        if self.exclusions.len() >= EXCLUSIONS_MAX {
            self.exclusions.drain(..=self.exclusions.len() - EXCLUSIONS_MAX);
            self.backoff = Some((Backoff::Quarantine, now + millis_to_nanos(config.rejoin_backoff)));
        }
    }

    /// Starts a backoff that is twice as long as the last one.
    fn record_failed_attempt(&mut self, has_majority: bool, now: Nanos, config: &Config) {
        self.failed_attempts = self.failed_attempts.saturating_add(1);
        let doublings =
            if has_majority { self.failed_attempts } else { self.failed_attempts.min(MINORITY_DOUBLINGS_MAX) };
        let length = doubled(millis_to_nanos(config.consensus), doublings);
        self.backoff = Some((Backoff::FailedToJoin, now + length.min(millis_to_nanos(config.rejoin_backoff))));
    }

    /// Handles a frame of the node, whose ring has the number `seq`. Ends a backoff whose reason seems to be gone.
    fn record_frame(&mut self, seq: u64, now: Nanos, config: &Config) {
        let is_after_gap = now.saturating_sub(self.last_heard) > millis_to_nanos(config.token).max(GAP_MIN);
        self.last_heard = now;
        if is_after_gap {
            self.heard_since = now;
        }
        // what was wrong before its restart says nothing about it
        if (1..seq).contains(&self.shared_seq) && !self.is_later_ring_of_same_run(seq) {
            self.exclusions.clear();
        }
        match self.backoff {
            Some((Backoff::FailedToJoin, until)) if now >= until => {
                self.has_ended_early = false;
                self.backoff = None;
            }
            // a broken path works again
            Some((Backoff::FailedToJoin, _)) if is_after_gap && !self.has_ended_early => {
                self.has_ended_early = true;
                self.backoff = None;
            }
            Some((Backoff::Quarantine, _)) if !self.is_later_ring_of_same_run(seq) => {
                self.exclusions.clear();
                self.backoff = None;
            }
            Some((Backoff::Quarantine, _)) if now - self.heard_since >= PROBATION => self.backoff = None,
            _ => {}
        }
    }

    /// Returns whether the node has formed the ring `seq` since its exclusion, without a restart. A node that has formed none
    /// still claims quorum, and must learn the truth at once. A node that has restarted, as after its fencing, may be healthy.
    fn is_later_ring_of_same_run(&self, seq: u64) -> bool {
        let ahead = seq.saturating_sub(self.shared_seq);
        (1..RESTART_SEQ_GAP).contains(&ahead) && ahead.is_multiple_of(RING_SEQ_STEP)
    }
}

/// The backoffs of all nodes.
#[derive(Debug, Default)]
pub(super) struct Backoffs {
    /// The nodes that the current ring has excluded, and until when all of them are ignored.
    just_excluded: Vec<NodeId>,
    just_excluded_until: Nanos,
    records: BTreeMap<NodeId, Record>,
    has_majority: bool,
    pub(super) is_quorate: bool,
}

impl Backoffs {
    /// Ends the backoffs of a new ring's members, and starts those of the failed nodes.
    pub(super) fn record_ring(&mut self, ring: &Exclusion<'_>, now: Nanos, config: &Config) {
        self.just_excluded = ring.failed.iter().map(|(node, _)| *node).collect();
        self.just_excluded_until = now + millis_to_nanos(config.consensus) / 2;
        self.has_majority = 2 * ring.members.len() > config.nodes;
        self.records.retain(|node, record| {
            if ring.members.contains(node) {
                *record = Record { exclusions: std::mem::take(&mut record.exclusions), ..Record::default() };
            }
            record.failed_attempts > 0 || record.exclusions.last().is_some_and(|at| now - at < EXCLUSION_MEMORY)
        });
        // an attempt that fails at once has only met an outdated join message
        let was_costly = now - ring.interrupted_at >= millis_to_nanos(config.consensus) / 2;
        for &(node, silent_since) in &ring.failed {
            if self.records.len() >= PROCESSOR_COUNT_MAX && !self.records.contains_key(&node) {
                continue;
            }
            let record = self.records.entry(node).or_default();
            record.last_heard = silent_since;
            record.heard_since = now;
            match ring.old_members.contains(&node) {
                true if self.has_majority => record.record_exclusion(ring.old_seq, now, config),
                false if was_costly => record.record_failed_attempt(self.has_majority, now, config),
                _ => {}
            }
        }
    }

    /// Shortens the backoff of the nodes that were just excluded, because the sync has ended.
    pub(super) fn record_end_of_sync(&mut self, now: Nanos) {
        self.just_excluded_until = self.just_excluded_until.min(now + AFTER_SYNC);
    }

    /// Handles a frame that a node has sent in the ring with the number `seq`.
    pub(super) fn record_frame(&mut self, node: NodeId, seq: u64, now: Nanos, config: &Config) {
        if let Some(record) = self.records.get_mut(&node) {
            record.record_frame(seq, now, config);
        }
    }

    /// Forgets a node that was stopped in order. An administrator can end a backoff in this way.
    pub(super) fn record_leave(&mut self, node: NodeId) {
        self.records.remove(&node);
    }

    /// Returns whether an operational ring ignores a node's multicasts and announcements.
    pub(super) fn ignores_frames(&self, node: NodeId, now: Nanos) -> bool {
        self.ignores_joins(node, now) || self.running_backoff(node, now) == Some(Backoff::FailedToJoin)
    }

    /// Returns whether an operational ring also ignores a node's join messages.
    pub(super) fn ignores_joins(&self, node: NodeId, now: Nanos) -> bool {
        (now < self.just_excluded_until && self.just_excluded.contains(&node)) || self.long_backoff(node, now).is_some()
    }

    /// Returns the nodes that are ignored for a long time.
    pub(super) fn long_backoffs(&self, now: Nanos) -> impl Iterator<Item = (NodeId, Backoff)> {
        self.records.keys().filter_map(move |&node| Some((node, self.long_backoff(node, now)?)))
    }

    fn long_backoff(&self, node: NodeId, now: Nanos) -> Option<Backoff> {
        self.running_backoff(node, now).filter(|_| self.has_majority && self.is_quorate)
    }

    fn running_backoff(&self, node: NodeId, now: Nanos) -> Option<Backoff> {
        let (backoff, until) = self.records.get(&node)?.backoff?;
        (now < until).then_some(backoff)
    }
}
