//! Measures for how long each candidate for a ring has been silent.
//!
//! The reference has one consensus timer, which each change of the lists restarts. A node that the others have just excluded then
//! waits a second time for a node that it cannot hear, and claims quorum meanwhile. Here each candidate has its own time limit.

use core_types::{Nanos, NodeId};
use std::collections::BTreeMap;

/// For each known node, the time of its last join message, or else the time at which it became a candidate.
#[derive(Debug, Default)]
pub(super) struct Silences(BTreeMap<NodeId, Nanos>);

impl Silences {
    /// Forgets all nodes.
    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    /// Starts to measure the silence of new candidates. That of the others continues.
    pub(super) fn watch(&mut self, candidates: &[NodeId], now: Nanos) {
        for &node in candidates {
            self.0.entry(node).or_insert(now);
        }
    }

    /// Ends the silence of a watched node.
    pub(super) fn record_join(&mut self, node: NodeId, now: Nanos) {
        self.0.entry(node).and_modify(|since| *since = now);
    }

    /// Returns when a node's silence began, or `None` if it is not watched.
    pub(super) fn since(&self, node: NodeId) -> Option<Nanos> {
        self.0.get(&node).copied()
    }

    /// Leaves a time in which this process did not run out of each silence.
    pub(super) fn skip_pause(&mut self, pause: Nanos, now: Nanos) {
        self.0.values_mut().for_each(|since| *since = (*since + pause).min(now));
    }

    /// Shortens the silences that began before `earliest`.
    pub(super) fn limit(&mut self, earliest: Nanos) {
        self.0.values_mut().for_each(|since| *since = earliest.max(*since));
    }
}
