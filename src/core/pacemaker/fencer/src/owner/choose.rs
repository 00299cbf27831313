//! The devices that fencers offer for an operation, and the choice of a delegate among these fencers.

use super::phase::Phase;
use super::timeouts::Times;
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::fencer::{ActionSettings, Offer, Supports};
use std::collections::{BTreeMap, BTreeSet};
use std::{cmp::Reverse, time::Duration};

/// Maximum number of devices that are accepted from one fencer.
const DEVICES_MAX: usize = 1_000;

/// The action, target and device for which a delegate is needed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Requirement<'a> {
    /// The device. `None` if the delegate may use any.
    pub(super) device: Option<&'a str>,
    pub(super) phase: Phase,
    /// The action in this phase.
    pub(super) action: &'a FenceAction,
    pub(super) target: &'a NodeName,
}

/// A device of one fencer.
#[derive(Clone, Debug)]
struct Candidate {
    offer: Offer,
    /// Phases in which the fencer was ordered to use the device.
    ordered: Vec<Phase>,
}

/// Returns the timeout, delays and flags of an offered device in a phase. Uses those of the requested action if the
/// offer has no phases.
fn limits_in_phase(offer: &Offer, phase: Phase) -> ActionSettings {
    match (phase, offer.phases) {
        (Phase::Off, Some([off, _])) => off,
        (Phase::On, Some([_, on])) => on,
        _ => offer.limits,
    }
}

impl Candidate {
    /// Returns whether this is the wanted device, its fencer may run the action, and it has not been ordered in this
    /// phase. For `on`, the agent must support that action.
    fn is_usable(&self, wanted: &Requirement) -> bool {
        wanted.device.is_none_or(|device| device == self.offer.id)
            && !self.ordered.contains(&wanted.phase)
            && !limits_in_phase(&self.offer, wanted.phase).disallowed
            && (*wanted.action != FenceAction::On || self.offer.supports.contains(Supports::ON))
    }
}

#[derive(Clone, Debug)]
struct Peer {
    name: NodeName,
    devices: Vec<Candidate>,
}

impl Peer {
    /// Returns this fencer's devices that meet a requirement and have not been ordered in its phase.
    fn usable_offers<'a>(&'a self, wanted: &Requirement<'a>) -> impl Iterator<Item = &'a Offer> {
        let wanted = *wanted;
        self.devices.iter().filter(move |device| device.is_usable(&wanted)).map(|device| &device.offer)
    }

    /// Returns the time that the fencer's usable devices need; 0 without any.
    fn time_needed(&self, wanted: &Requirement, times: &Times) -> Duration {
        self.usable_offers(wanted).map(|offer| times.of_device(&offer.id, &limits_in_phase(offer, wanted.phase))).sum()
    }
}

/// All devices that were offered for an operation.
#[derive(Clone, Debug, Default)]
pub(super) struct Offers {
    /// The fencers that offer devices. Those with most devices come first.
    peers: Vec<Peer>,
}

impl Offers {
    /// Adds a fencer's devices. Ignores a second answer of the same fencer.
    pub(super) fn add(&mut self, name: &str, offers: Vec<Offer>) {
        if offers.is_empty() || self.peers.iter().any(|peer| peer.name == name) {
            return;
        }
        let by_id: BTreeMap<String, Offer> = offers.into_iter().map(|offer| (offer.id.clone(), offer)).collect();
        let devices = by_id.into_values().take(DEVICES_MAX).map(|offer| Candidate { offer, ordered: Vec::new() });
        self.peers.push(Peer { name: name.into(), devices: devices.collect() });
        self.peers.sort_by_key(|peer| Reverse(peer.devices.len()));
    }

    /// Removes a fencer that left.
    pub(super) fn remove_peer(&mut self, name: &str) {
        self.peers.retain(|peer| peer.name != name);
    }

    /// Removes a fencer's device, or all, because the fencer did not answer in time. A late answer is then never taken for the
    /// answer to a later order.
    pub(super) fn remove(&mut self, name: &str, device: Option<&str>) {
        for peer in self.peers.iter_mut().filter(|peer| peer.name == name) {
            peer.devices.retain(|candidate| device.is_some_and(|device| device != candidate.offer.id));
        }
    }

    /// Returns the name of the fencer that should run the device. Prefers one other than the target with verified access. Unless
    /// `is_querying`, falls back to any other one, then to the `hung` ones in their order, and then to the target, except for turning
    /// it back on.
    pub(super) fn choose(&self, wanted: &Requirement, hung: &[NodeName], is_querying: bool) -> Option<String> {
        let rank = |peer: &Peer| {
            let is_unverified = peer.usable_offers(wanted).all(|offer| !offer.verified);
            (peer.name == wanted.target, hung.iter().position(|name| *name == peer.name), is_unverified)
        };
        let capable = self.peers.iter().filter(|peer| peer.usable_offers(wanted).next().is_some());
        let best = capable.min_by_key(|peer| rank(peer))?;

        let is_acceptable = match rank(best) {
            (false, None, false) => true,
            (true, ..) if wanted.phase == Phase::On => false,
            _ => !is_querying,
        };
        is_acceptable.then(|| best.name.to_string())
    }

    /// Returns whether a fencer other than the target offers the device.
    pub(super) fn has_other_than_target(&self, wanted: &Requirement) -> bool {
        let others = self.peers.iter().filter(|peer| peer.name != wanted.target);
        others.flat_map(|peer| peer.usable_offers(wanted)).next().is_some()
    }

    /// Returns whether any fencer's agent for the device can turn nodes on.
    pub(super) fn can_turn_on(&self, device: &str) -> bool {
        let offers = self.peers.iter().flat_map(|peer| &peer.devices).map(|candidate| &candidate.offer);
        offers.filter(|offer| offer.id == device).any(|offer| offer.supports.contains(Supports::ON))
    }

    /// Returns the devices that must run whenever the target is turned on. `phase` is the one in which this operation does that.
    pub(super) fn required_devices(&self, phase: Phase) -> BTreeSet<String> {
        let offers = self.peers.iter().flat_map(|peer| &peer.devices).map(|candidate| &candidate.offer);
        offers.filter(|offer| limits_in_phase(offer, phase).required).map(|offer| offer.id.clone()).collect()
    }

    /// Records that a fencer was ordered to use a device, or any.
    pub(super) fn mark_ordered(&mut self, name: &str, wanted: &Requirement) {
        let devices = self.peers.iter_mut().filter(|peer| peer.name == name).flat_map(|peer| &mut peer.devices);
        for candidate in devices.filter(|candidate| candidate.is_usable(wanted)) {
            candidate.ordered.push(wanted.phase);
        }
    }

    /// Allows fencers to use devices again that they were ordered to use.
    pub(super) fn allow_again(&mut self, devices: &BTreeSet<String>) {
        let candidates = self.peers.iter_mut().flat_map(|peer| &mut peer.devices);
        candidates
            .filter(|candidate| devices.contains(&candidate.offer.id))
            .for_each(|candidate| candidate.ordered.clear());
    }

    /// Returns the time that a fencer needs, with the delays of its devices.
    pub(super) fn time_needed(&self, name: &str, wanted: &Requirement, times: &Times) -> Duration {
        self.peers.iter().find(|peer| peer.name == name).map_or_default(|peer| peer.time_needed(wanted, times))
    }

    /// Returns the time that the slowest fencer needs, with the delays of its devices; 0 if no fencer can do it.
    pub(super) fn longest_time(&self, wanted: &Requirement, times: &Times) -> Duration {
        self.peers.iter().map(|peer| peer.time_needed(wanted, times)).max().unwrap_or_default()
    }

    /// Returns the timeout of a device's action, without delays; `None` if it has none of its own, or if any device may be used.
    pub(super) fn own_timeout(&self, name: &str, wanted: &Requirement) -> Option<Duration> {
        wanted.device?;
        let peer = self.peers.iter().find(|peer| peer.name == name)?;
        limits_in_phase(peer.usable_offers(wanted).next()?, wanted.phase).own_timeout()
    }
}
