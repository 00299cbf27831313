//! Checks T12: once faults stop, one configuration forms.

use super::view::{HostState, View};
use super::{BrokenGuarantee, broken};
use core_types::NodeId;

/// Returns a violation of T12 unless every host is in a stable ring (see [`View::stable_rings`]). With `one`, all hosts
/// must also be in the same ring.
pub(super) fn find_unstable_hosts(view: &View, one: bool) -> Option<BrokenGuarantee> {
    let rings = view.stable_rings();
    let settled: usize = rings.iter().map(|(_, members)| members.len()).sum();
    if settled == view.hosts && (!one || rings.len() == 1) {
        return None;
    }
    let describe = |(node, place): (&NodeId, &HostState)| {
        let ring = place.ring.unwrap_or_default();
        format!(
            "{node}: {ring} {:?}{}",
            place.members.iter().map(|node| node.0).collect::<Vec<_>>(),
            state_suffix(place)
        )
    };
    let places: Vec<String> = view.places.iter().map(describe).collect();
    Some(broken!("T12", "{} of {} hosts are settled: {}", settled, view.hosts, places.join("; ")))
}

/// Returns the word that a report appends to a host's ring, or an empty text if the host serves clients in it.
fn state_suffix(place: &HostState) -> &'static str {
    match (place.leaving, place.serving) {
        (true, _) => " leaving",
        (_, false) => " syncing",
        _ => "",
    }
}
