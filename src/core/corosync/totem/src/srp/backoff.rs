//! Keeps nodes that a ring has excluded from stopping it again and again.
//!
//! Each frame of such a node starts a gather, in which nothing is delivered until `consensus` has passed. Upstream repeats this
//! without end. Here an operational ring ignores the node:
//!
//! - after each exclusion, until the sync has ended. Only then do both sides know whether they have quorum;
//! - after a failed attempt to join, twice as long each time;
//! - after its third exclusion in ten minutes. This is the quarantine.
//!
//! The last two end as soon as the node's beacons show that it and all members hear each other steadily, or when it restarts.
//! Upstream's nodes send no beacons, so neither applies to them. They also ignore nobody, so a ring with one of them has no backoff.
//!
//! Only a quorate ring with most of the configured nodes ignores join messages for long, so two rings never wait for each other.
//! A backoff only delays the start of a gather: a waiting node that can be heard is a candidate in each one.

use super::contacts::GAP;
use super::pace::doubled;
use crate::config::{Config, millis_to_nanos};
use crate::wire::{Beacon, Join};
use core_types::{MILLIS, Nanos, NodeId, PROCESSOR_COUNT_MAX};
use std::collections::BTreeMap;

/// Time after the end of the sync for which a majority still ignores the nodes that it has just excluded.
const AFTER_SYNC: Nanos = 1000 * MILLIS;
/// Time for which an exclusion counts towards a quarantine.
const EXCLUSION_MEMORY: Nanos = 600_000 * MILLIS;
/// Number of exclusions that cause a quarantine.
const EXCLUSIONS_MAX: usize = 3;
/// Maximum number of times that the backoff of a ring without a majority doubles.
const MINORITY_DOUBLINGS_MAX: u32 = 4;
/// Number of attempts to join that may fail at once without a backoff. They may only have met an outdated join message.
const QUICK_FAILURES_MAX: u32 = 3;
/// Time for which a node that has failed to join must reach all members.
const STEADY: Nanos = 500 * MILLIS;
/// Number of attempts for which that is enough. Beacons can mislead, but attempts also fail while several rings merge.
const EARLY_ENDS_MAX: u32 = 3;
/// The time after those attempts, and for a node whose paths come and go. A watchdog tolerates 60 s without quorum.
const PROBATION: Nanos = 10_000 * MILLIS;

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
    /// The failed nodes without those that have left on purpose.
    pub(super) failed: Vec<NodeId>,
}

/// What a ring remembers about a node that it has excluded.
#[derive(Debug, Default)]
struct Record {
    /// The last long backoff, and its end.
    backoff: Option<(Backoff, Nanos)>,
    /// Number of attempts to join that have failed in a row.
    failed_attempts: u32,
    /// Number of attempts that have failed at once since it was a member.
    quick_failures: u32,
    /// Number of backoffs that beacons have ended since it was a member.
    early_ends: u32,
    /// When the node was excluded as a member, within [`EXCLUSION_MEMORY`].
    exclusions: Vec<Nanos>,
    /// Sequence number of the last ring that had the node; 0 if it is a member again.
    shared_seq: u64,
    /// The time of its last frame since the current ring has formed.
    last_heard: Option<Nanos>,
    /// The times of the first and the last beacon in a row in which it has reached all members.
    reach: Option<(Nanos, Nanos)>,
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

    /// Starts a backoff that is twice as long as the last one, except after the first few attempts that cost the ring little time.
    fn record_failed_attempt(&mut self, was_costly: bool, has_majority: bool, now: Nanos, config: &Config) {
        if !was_costly && self.quick_failures < QUICK_FAILURES_MAX {
            self.quick_failures += 1;
            return;
        }

        self.failed_attempts = self.failed_attempts.saturating_add(1);
        let doublings =
            if has_majority { self.failed_attempts } else { self.failed_attempts.min(MINORITY_DOUBLINGS_MAX) };
        let length = doubled(millis_to_nanos(config.consensus), doublings);
        self.backoff = Some((Backoff::FailedToJoin, now + length.min(millis_to_nanos(config.rejoin_backoff))));
    }

    /// Handles a frame of the node, whose ring has the number `seq`.
    fn record_frame(&mut self, seq: u64, now: Nanos) {
        self.last_heard = Some(now);

        // A node that has formed no ring since its exclusion still claims quorum, and must learn the truth at once.
        if seq <= self.shared_seq && self.backoff.take_if(|(backoff, _)| *backoff == Backoff::Quarantine).is_some() {
            self.exclusions.clear();
        }
    }

    /// Handles a beacon of the node. Ends its backoff once it has reached all members for long enough.
    fn record_beacon(&mut self, reaches_all: bool, now: Nanos) {
        self.last_heard = Some(now);
        let since = self.reach.filter(|(_, last)| now - last <= GAP).map_or(now, |(since, _)| since);
        self.reach = reaches_all.then_some((since, now));

        let needed = match self.backoff {
            Some((Backoff::FailedToJoin, _)) if self.early_ends < EARLY_ENDS_MAX => STEADY,
            Some(_) => PROBATION,
            None => return,
        };
        if reaches_all && now - since >= needed {
            self.backoff = None;
            self.early_ends = self.early_ends.saturating_add(1);
        }
    }
}

/// The backoffs of all nodes.
#[derive(Debug, Default)]
pub(super) struct Backoffs {
    /// The nodes that the current ring has excluded, and until when all of them are ignored.
    just_excluded: Vec<NodeId>,
    just_excluded_until: Nanos,
    records: BTreeMap<NodeId, Record>,
    /// The run in each node's last join message; `None` for a node of upstream's.
    runs: BTreeMap<NodeId, Option<u32>>,
    /// Whether a member is upstream's.
    pub(super) is_mixed: bool,
    has_majority: bool,
    pub(super) is_quorate: bool,
}

impl Backoffs {
    /// Ends the backoffs of a new ring's members, and starts those of the failed nodes.
    pub(super) fn record_ring(&mut self, ring: &Exclusion<'_>, now: Nanos, config: &Config) {
        self.is_mixed = ring.members.iter().any(|node| self.is_upstream(*node));
        self.just_excluded.clone_from(&ring.failed);
        self.just_excluded_until = now + millis_to_nanos(config.consensus) / 2;
        self.has_majority = 2 * ring.members.len() > config.nodes;
        self.records.retain(|node, record| {
            if ring.members.contains(node) {
                *record = Record { exclusions: std::mem::take(&mut record.exclusions), ..Record::default() };
            }
            let has_failed = record.failed_attempts > 0 || record.quick_failures > 0;
            has_failed || record.exclusions.last().is_some_and(|at| now - at < EXCLUSION_MEMORY)
        });
        let was_costly = now - ring.interrupted_at >= millis_to_nanos(config.consensus) / 2;
        for &node in &ring.failed {
            if self.records.len() >= PROCESSOR_COUNT_MAX && !self.records.contains_key(&node) {
                continue;
            }
            let record = self.records.entry(node).or_default();
            record.last_heard = None;
            record.reach = None;
            if !ring.old_members.contains(&node) {
                record.record_failed_attempt(was_costly, self.has_majority, now, config);
            } else if self.has_majority {
                record.record_exclusion(ring.old_seq, now, config);
            }
        }
    }

    /// Shortens the backoff of the nodes that were just excluded, because the sync has ended.
    pub(super) fn record_end_of_sync(&mut self, now: Nanos) {
        // Small rings that ignore each other in turns would never all be in the same gather.
        let rest = if self.has_majority { AFTER_SYNC } else { 0 };
        self.just_excluded_until = self.just_excluded_until.min(now + rest);
    }

    /// Handles a frame that a node has sent in the ring with the number `seq`.
    pub(super) fn record_frame(&mut self, node: NodeId, seq: u64, now: Nanos) {
        if let Some(record) = self.records.get_mut(&node) {
            record.record_frame(seq, now);
        }
    }

    /// Handles a join or leave message. What was wrong before a node's restart says nothing about it.
    pub(super) fn record_join(&mut self, join: &Join, now: Nanos) {
        if self.runs.len() >= PROCESSOR_COUNT_MAX && !self.runs.contains_key(&join.from) {
            self.runs.pop_first();
        }

        let has_restarted = self.runs.insert(join.from, join.run).is_some_and(|run| run != join.run);
        if has_restarted || join.nodeid == NodeId(0) {
            self.records.remove(&join.from);
        }
        self.record_frame(join.from, join.ring_seq, now);
    }

    /// Handles a beacon in a ring of these members.
    pub(super) fn record_beacon(&mut self, beacon: &Beacon, members: &[NodeId], now: Nanos) {
        if let Some(record) = self.records.get_mut(&beacon.from) {
            record.record_beacon(members.iter().all(|member| beacon.heard.contains(&(*member, true))), now);
        }
    }

    /// Returns whether beacons could end a backoff.
    pub(super) fn needs_beacons(&self, now: Nanos) -> bool {
        self.records.keys().any(|node| self.running_backoff(*node, now).is_some())
    }

    /// Returns the excluded nodes that can be heard. Upstream would have begun a gather with them.
    pub(super) fn waiting_nodes(&self, now: Nanos) -> Vec<NodeId> {
        let heard = self.records.iter().filter(|(_, record)| record.last_heard.is_some_and(|at| now - at <= GAP));
        heard.map(|(node, _)| *node).collect()
    }

    /// Returns whether an operational ring ignores a node's multicasts and announcements.
    pub(super) fn ignores_frames(&self, node: NodeId, now: Nanos) -> bool {
        self.ignores_joins(node, now) || self.running_backoff(node, now) == Some(Backoff::FailedToJoin)
    }

    /// Returns whether an operational ring also ignores a node's join messages.
    pub(super) fn ignores_joins(&self, node: NodeId, now: Nanos) -> bool {
        let is_just_excluded = now < self.just_excluded_until && self.just_excluded.contains(&node);
        (is_just_excluded && !self.is_mixed) || self.long_backoff(node, now).is_some()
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
        (now < until && !self.is_mixed && !self.is_upstream(node)).then_some(backoff)
    }

    fn is_upstream(&self, node: NodeId) -> bool {
        self.runs.get(&node) == Some(&None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBERS: [NodeId; 2] = [NodeId(1), NodeId(2)];
    const WAITING: NodeId = NodeId(3);
    /// A time at which only the long backoff still runs.
    const LATER: Nanos = 7000 * MILLIS;

    fn join(from: NodeId, run: Option<u32>) -> Join {
        Join { nodeid: from, from, procs: Vec::new(), failed: Vec::new(), ring_seq: 8, run }
    }

    /// Returns the backoffs after a failed attempt to join. `upstream` is a node that knows no beacons.
    fn after_failed_attempt(upstream: Option<NodeId>) -> Backoffs {
        let mut backoffs = Backoffs { is_quorate: true, ..Backoffs::default() };
        for node in [MEMBERS[1], WAITING] {
            backoffs.record_join(&join(node, (upstream != Some(node)).then_some(1)), 0);
        }

        let ring = Exclusion {
            members: &MEMBERS,
            old_members: &MEMBERS,
            old_seq: 4,
            interrupted_at: 0,
            failed: vec![WAITING],
        };
        backoffs.record_ring(&ring, 4000 * MILLIS, &Config { nodes: 3, ..Config::new(MEMBERS[0]) });
        backoffs
    }

    #[test]
    fn a_backoff_ends_once_the_node_and_all_members_hear_each_other_without_a_gap() {
        for (is_mutual, pause, is_ignored) in [(true, STEADY, false), (false, STEADY, true), (true, 2 * GAP, true)] {
            let mut backoffs = after_failed_attempt(None);
            let beacon =
                Beacon { from: WAITING, is_request: false, heard: vec![(MEMBERS[0], true), (MEMBERS[1], is_mutual)] };
            backoffs.record_beacon(&beacon, &MEMBERS, LATER);
            backoffs.record_beacon(&beacon, &MEMBERS, LATER + pause);
            assert_eq!(backoffs.ignores_joins(WAITING, LATER + pause), is_ignored, "{is_mutual} {pause}");
        }
    }

    #[test]
    fn a_restart_ends_a_backoff() {
        let mut backoffs = after_failed_attempt(None);
        for run in [1, 2] {
            backoffs.record_join(&join(WAITING, Some(run)), LATER);
            assert_eq!(backoffs.ignores_joins(WAITING, LATER), run == 1);
        }
    }

    #[test]
    fn there_is_no_backoff_that_beacons_could_not_end() {
        for upstream in [MEMBERS[1], WAITING] {
            let backoffs = after_failed_attempt(Some(upstream));
            assert!(!backoffs.ignores_frames(WAITING, LATER) && !backoffs.needs_beacons(LATER));
        }
    }
}
