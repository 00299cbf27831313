//! Finds out which nodes hear each other, without the cost of an attempt to form a ring. Upstream has no counterpart.
//!
//! A node that ignores another one requests beacons. All nodes then send them, and list whose beacons they receive. So a waiting
//! node learns which members it reaches in both directions, and its own beacon tells them. A healthy cluster sends none.

use crate::wire::Beacon;
use core_types::{MILLIS, Nanos, NodeId, PROCESSOR_COUNT_MAX};
use std::collections::BTreeMap;

/// Time between two beacons of a node.
pub(super) const BEACON_INTERVAL: Nanos = 300 * MILLIS;
/// Silence after which a node no longer counts as heard. It allows for two lost beacons in a row.
pub(super) const GAP: Nanos = 1000 * MILLIS;

/// A node's last beacon.
#[derive(Clone, Copy, Debug)]
struct Contact {
    at: Nanos,
    is_request: bool,
    /// Whether it has listed this node.
    is_mutual: bool,
}

/// The nodes whose beacons reach this one.
#[derive(Debug, Default)]
pub(super) struct Contacts(BTreeMap<NodeId, Contact>);

impl Contacts {
    /// Records a beacon that the node `me` has received.
    pub(super) fn record(&mut self, beacon: &Beacon, me: NodeId, now: Nanos) {
        if self.0.len() < PROCESSOR_COUNT_MAX || self.0.contains_key(&beacon.from) {
            let is_mutual = beacon.heard.iter().any(|(node, _)| *node == me);
            self.0.insert(beacon.from, Contact { at: now, is_request: beacon.is_request, is_mutual });
        }
    }

    /// Returns this node's next beacon, or `None` if nobody wants one. `is_request` says that this node does.
    pub(super) fn next_beacon(&mut self, from: NodeId, is_request: bool, now: Nanos) -> Option<Beacon> {
        self.0.retain(|_, contact| now.saturating_sub(contact.at) <= GAP);

        let is_wanted = is_request || self.0.values().any(|contact| contact.is_request);
        let heard = self.0.iter().map(|(node, contact)| (*node, contact.is_mutual));
        is_wanted.then(|| Beacon { from, is_request, heard: heard.collect() })
    }
}
