//! The state of all hosts: whether they run, their rings, and whether the sync has ended there.

use super::Instance;
use crate::event_log::HostEvent;
use core_types::{NodeId, RingId};
use std::collections::BTreeMap;

/// The state of a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HostState {
    /// The number of its current life.
    pub life: u32,
    /// The ring, or `None` before the first one.
    pub ring: Option<RingId>,
    /// Its members.
    pub members: Vec<NodeId>,
    /// Whether a transitional configuration was reported since.
    pub leaving: bool,
    /// Whether clients are served.
    pub serving: bool,
}

impl HostState {
    /// Returns whether the host is in a ring whose sync has not ended.
    pub(super) fn is_syncing(&self) -> bool {
        self.ring.is_some() && !self.serving && !self.leaving
    }
}

/// The state of all hosts.
#[derive(Clone, Debug)]
pub struct View {
    /// Number of hosts, running or not.
    pub hosts: usize,
    /// The hosts that run.
    pub places: BTreeMap<NodeId, HostState>,
}

impl View {
    pub(super) fn new(hosts: usize) -> View {
        View { hosts, places: BTreeMap::new() }
    }

    /// Applies an event to the state of its host. Ignores events that change neither its life, its ring nor its sync.
    pub(super) fn update(&mut self, (node, life): Instance, seen: &HostEvent) {
        match seen {
            HostEvent::Started { .. } => {
                self.places.insert(node, HostState { life, ..HostState::default() });
            }
            HostEvent::Ended => {
                self.places.remove(&node);
            }
            HostEvent::Configured { ring, members, transitional } => {
                let Some(place) = self.places.get_mut(&node) else { return };
                place.leaving = *transitional;
                if !transitional {
                    (place.ring, place.members, place.serving) = (Some(*ring), members.clone(), false);
                }
            }
            HostEvent::Serving => {
                if let Some(place) = self.places.get_mut(&node) {
                    place.serving = true;
                }
            }
            _ => {}
        }
    }

    /// Returns each ring, with its members, in which all members have ended the sync and none has received a
    /// transitional configuration since.
    pub fn stable_rings(&self) -> Vec<(RingId, &[NodeId])> {
        let mut rings = Vec::new();
        for (&node, place) in &self.places {
            let Some(ring) = place.ring.filter(|_| place.members.first() == Some(&node)) else { continue };
            let is_synced = |member: &NodeId| {
                self.places.get(member).is_some_and(|place| place.ring == Some(ring) && place.serving && !place.leaving)
            };
            if place.members.iter().all(is_synced) {
                rings.push((ring, &place.members[..]));
            }
        }
        rings
    }
}
