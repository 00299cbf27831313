//! Checks T7: a ring's id stands for its members, and increases.

use crate::{Ring, Verdict, broken};
use core_types::NodeId;
use std::collections::BTreeMap;

/// The rings that were reported.
#[derive(Debug, Default)]
pub(crate) struct Rings {
    members: BTreeMap<Ring, Vec<NodeId>>,
    last: BTreeMap<NodeId, Ring>,
}

impl Rings {
    /// Checks that a ring has the same members in all reports, and that the reporting `node` is one of them.
    pub(crate) fn check_members(&mut self, node: NodeId, ring: Ring, nodes: &[NodeId]) -> Verdict {
        let known = self.members.entry(ring).or_insert_with(|| nodes.to_vec());
        if known != nodes {
            return Err(broken!("T7", "ring {ring:?} is {nodes:?} for node {node} and {known:?} for another"));
        }
        if !nodes.contains(&node) {
            return Err(broken!("T7", "node {node} is not in its own ring {ring:?} {nodes:?}"));
        }
        Ok(())
    }

    /// Checks that a node's ring is later than its last one. With `may_repeat`, it may also be the same.
    pub(crate) fn check_increase(&mut self, node: NodeId, ring: Ring, may_repeat: bool) -> Verdict {
        let last = self.last.insert(node, ring);
        let is_repeated = may_repeat && last == Some(ring);
        if ring.seq <= last.map_or(0, |last| last.seq) && !is_repeated {
            return Err(broken!("T7", "node {node} reports ring {ring:?} after {last:?}"));
        }
        Ok(())
    }

    pub(crate) fn forget(&mut self, node: NodeId) {
        self.last.remove(&node);
    }
}
