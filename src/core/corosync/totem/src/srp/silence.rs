//! Measures for how long each candidate for a ring has been silent.
//!
//! Upstream has one consensus timer, which each change of the lists restarts. A node that the others have just excluded then waits
//! a second time for a node that it cannot hear, and claims quorum meanwhile. So once this node is accused, each candidate has its
//! own deadline. Until then, only upstream's timer marks nodes as failed.

use core_types::{Nanos, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// The silences since a ring has last run.
#[derive(Debug, Default)]
pub(super) struct Silences {
    /// For each known node, the time of its last join message that has not accused this one, or else when it became a candidate.
    since: BTreeMap<NodeId, Nanos>,
    /// The watched nodes that have sent such a message.
    heard: BTreeSet<NodeId>,
    /// Whether a member has marked this node as failed.
    pub(super) is_accused: bool,
}

impl Silences {
    /// Forgets everything.
    pub(super) fn clear(&mut self) {
        *self = Silences::default();
    }

    /// Starts to measure the silence of new candidates. That of the others continues.
    pub(super) fn watch(&mut self, candidates: &[NodeId], now: Nanos) {
        for &node in candidates {
            self.since.entry(node).or_insert(now);
        }
    }

    /// Ends the silence of a watched node.
    pub(super) fn record_join(&mut self, node: NodeId, now: Nanos) {
        if let Some(since) = self.since.get_mut(&node) {
            *since = now;
            self.heard.insert(node);
        }
    }

    /// Returns whether a watched node has sent a join message at this time or later.
    pub(super) fn is_heard_since(&self, node: NodeId, time: Nanos) -> bool {
        self.heard.contains(&node) && self.since(node).is_some_and(|since| since >= time)
    }

    /// Returns when a node's silence began, or `None` if it is not watched.
    pub(super) fn since(&self, node: NodeId) -> Option<Nanos> {
        self.since.get(&node).copied()
    }

    /// Leaves a time in which this process did not run out of each silence.
    pub(super) fn skip_pause(&mut self, pause: Nanos, now: Nanos) {
        self.since.values_mut().for_each(|since| *since = (*since + pause).min(now));
    }

    /// Shortens the silences that began before `earliest`.
    pub(super) fn limit(&mut self, earliest: Nanos) {
        self.since.values_mut().for_each(|since| *since = earliest.max(*since));
    }
}
