//! What a node knows about another one as a relay, and as the end of a relayed path.

use crate::wire::{Reach, Report};
use core_types::{Nanos, NodeId};

/// The way to a node through a relay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Route {
    pub(crate) via: NodeId,
    /// Maximum frame data in a packet on the relay's own path, in bytes.
    pub(crate) payload: usize,
    /// Since when the node has needed a relay.
    pub(crate) since: Nanos,
}

/// What another node offers as a relay.
#[derive(Debug, Default)]
pub(crate) struct Offer {
    /// Whether its last ping had the marker.
    is_marked: bool,
    /// The nodes in its reports, by ascending id. They count for as long as it answers: a lost report is repeated.
    reached: Vec<Reach>,
}

impl Offer {
    /// Returns whether the node takes part in the relay.
    pub(crate) fn is_marked(&self) -> bool {
        self.is_marked
    }

    /// Records whether a ping of the node had the marker. Returns whether that has changed.
    pub(crate) fn record_marker(&mut self, is_marked: bool) -> bool {
        let has_changed = self.is_marked != is_marked;
        if has_changed {
            *self = Offer { is_marked, reached: Vec::new() };
        }
        has_changed
    }

    /// Returns whether the node has reported any other one.
    pub(crate) fn reaches_any(&self) -> bool {
        !self.reached.is_empty()
    }

    /// Forgets the node's reports.
    pub(crate) fn withdraw(&mut self) {
        self.reached.clear();
    }

    /// Stores a report. Returns whether it differs from the last one.
    pub(crate) fn record_report(&mut self, report: Report) -> bool {
        let start = self.reached.partition_point(|reach| reach.node < *report.ids.start());
        let end = self.reached.partition_point(|reach| reach.node <= *report.ids.end());
        let has_changed = self.reached[start..end] != report.reached;
        if has_changed {
            self.reached.splice(start..end, report.reached);
        }
        has_changed
    }

    /// Returns the payload of the relay's path to a node, or `None` if it does not reach that node.
    pub(crate) fn payload_to(&self, node: NodeId) -> Option<usize> {
        let index = self.reached.binary_search_by_key(&node.0, |reach| reach.node.into()).ok()?;
        Some(self.reached[index].payload.into())
    }
}
