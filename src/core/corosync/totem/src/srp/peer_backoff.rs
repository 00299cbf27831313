//! Backoff for nodes whose frames arrive, but that receive nothing.
//!
//! Each frame of such a node starts a gather that ends with the old membership. The reference repeats this without end.
//! Systole ignores the node for some time after a failed gather, twice as long each time. It always accepts join messages
//! that name this node, since they show that the sender receives.

use super::{Srp, State};
use crate::config::millis_to_nanos;
use core_types::{Nanos, NodeId, PROCESSOR_COUNT_MAX};
use std::collections::BTreeMap;

/// Maximum number of times that the backoff doubles, starting at the consensus timeout.
const DOUBLINGS_MAX: u32 = 4;

/// The nodes that caused failed gathers.
#[derive(Debug, Default)]
pub(super) struct PeerBackoff {
    /// The failed gathers in a row and the end of the backoff, by node.
    nodes: BTreeMap<NodeId, (u32, Nanos)>,
    /// The node that caused the current gather.
    cause: Option<NodeId>,
}

impl Srp {
    /// Returns whether a node is ignored for now, because it caused a gather and then did not join the ring.
    pub(super) fn is_in_backoff(&self, node: NodeId) -> bool {
        self.backoff.nodes.get(&node).is_some_and(|&(_, until)| self.now < until)
    }

    /// Records that a frame from a node outside this ring starts a gather.
    pub(super) fn record_gather_cause(&mut self, node: NodeId) {
        if self.state == State::Operational {
            self.backoff.cause = Some(node);
        }
    }

    /// Clears the backoff of the new ring's members. Extends it for a node that caused the gather but did not join.
    pub(super) fn update_backoff(&mut self) {
        for member in &self.members {
            self.backoff.nodes.remove(member);
        }
        let Some(cause) = self.backoff.cause.take() else { return };
        if self.members.contains(&cause) {
            return;
        }
        let nodes = &mut self.backoff.nodes;
        if nodes.len() < PROCESSOR_COUNT_MAX || nodes.contains_key(&cause) {
            let (times, until) = nodes.entry(cause).or_default();
            *until = self.now + (millis_to_nanos(self.config.consensus) << (*times).min(DOUBLINGS_MAX));
            *times = times.saturating_add(1);
        }
    }
}
