//! Decides what a node must be ready for, and names each test by a key that changes with its configuration.

use crate::ties::{Graph, outermost, read_ties};
use core_cib_model::values::INFINITY;
use core_fencer::DeviceQuery;
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler_base::placement::{Locations, is_in_effect};
use core_secrets::may_hold_secret;
use core_status::{Discovery, NodeIndex, Role, RscFlags, RscId, Status};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet, HashSet};

/// The key of the test of a node's sbd.
pub(crate) const SBD_KEY: &str = "sbd";
/// Length of other keys in bytes.
pub(crate) const KEY_LENGTH: usize = 5;
/// The delegate of a fencing that `stonith_admin --confirm` has ended. It says nothing about a device.
pub(crate) const MANUAL: &str = "a human";

/// Returns the first `length` bytes of a SHA-256 checksum in hexadecimal.
pub(crate) fn checksum(content: &[u8], length: usize) -> String {
    Sha256::digest(content).iter().take(length).map(|byte| format!("{byte:02x}")).collect()
}

/// Returns the key for a primitive on a node, or for a fence device and its target. It does not depend on secrets, so that
/// nobody can test guesses against it.
pub(crate) fn key_of(status: &Status, rsc: RscId, node: NodeIndex, target: Option<&str>) -> String {
    let definition = status.resources.definition(rsc);
    let parameters = status.parameters(rsc, Some(node));

    let mut parts = vec![definition.id.as_str(), target.unwrap_or_default()];
    parts
        .extend([&definition.class, &definition.provider, &definition.agent].into_iter().flatten().map(String::as_str));
    for (name, value) in parameters.iter() {
        parts.extend([name.as_str(), if may_hold_secret(name, value) { "" } else { value }]);
    }
    checksum(parts.join("\0").as_bytes(), KEY_LENGTH)
}

/// Returns the name of the role that a primitive has on a node.
pub(crate) fn role_on(status: &Status, rsc: RscId, node: NodeIndex) -> &'static str {
    match instance_on(status, rsc, node) {
        None => "Stopped",
        Some(own) if status[own].role == Role::Promoted => "Promoted",
        Some(_) if is_promotable(status, rsc) => "Unpromoted",
        Some(_) => "Started",
    }
}

/// Returns the instance of a primitive that is active on a node.
pub(crate) fn instance_on(status: &Status, rsc: RscId, node: NodeIndex) -> Option<RscId> {
    let is_same = |other: &RscId| status.resources.definition(*other).id == status.resources.definition(rsc).id;
    status[node].running.iter().copied().find(is_same)
}

pub(crate) fn is_promotable(status: &Status, rsc: RscId) -> bool {
    status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE)
}

/// Returns the key for the promotion of a primitive on a node. What was found in one role says nothing about another.
pub(crate) fn promotion_key(status: &Status, rsc: RscId, node: NodeIndex) -> String {
    key_of(status, rsc, node, Some(role_on(status, rsc, node)))
}

/// Returns the version of the configuration.
pub(crate) fn epoch_of(status: &Status) -> String {
    let cib = &status.input.cib;
    ["admin_epoch", "epoch"].map(|name| cib.attribute(cib.root(), name).unwrap_or("0")).join(".")
}

/// Returns one instance of each configured primitive.
pub(crate) fn configured(status: &Status) -> Vec<RscId> {
    let mut seen = HashSet::new();
    let mut found = status.resources.all_primitives();
    found.retain(|rsc| !status[*rsc].is(RscFlags::ORPHAN) && seen.insert(&status.resources.definition(*rsc).id));
    found
}

/// Returns the primitives whose parameters differ between two configurations, each in the old one and in the new one.
pub(crate) fn reconfigured(old: &Status, new: &Status) -> Vec<(RscId, RscId)> {
    let pair = |rsc: RscId| {
        let before = old.resources.find(&new[rsc].id)?;
        (old.parameters(before, None) != new.parameters(rsc, None)).then_some((before, rsc))
    };
    configured(new).into_iter().filter_map(pair).collect()
}

/// Returns the fence devices by their ids.
pub(crate) fn devices(status: &Status) -> BTreeMap<&str, RscId> {
    let found = configured(status).into_iter().filter(|rsc| status.resources.definition(*rsc).is_of_class("stonith"));
    found.map(|rsc| (status.resources.definition(rsc).id.as_str(), rsc)).collect()
}

/// Returns the nodes for which a node may use a device. A node need not reach its own management board.
pub(crate) fn targets_of(status: &Status, query: &DeviceQuery) -> Vec<NodeIndex> {
    let is_target = |node: &NodeIndex| !status.is_guest(*node) && query.serves(&status[*node].name) != Some(false);
    status.nodes.ids().filter(is_target).collect()
}

/// Returns the last attempt to fence a node that has ended.
pub(crate) fn last_fencing<'a>(history: &'a [HistoryEntry], target: &str) -> Option<&'a HistoryEntry> {
    let is_attempt = |entry: &&HistoryEntry| {
        matches!(entry.state, State::Done | State::Failed)
            && !entry.is_unfencing()
            && entry.delegate.as_deref() != Some(MANUAL)
    };
    history.iter().filter(is_attempt).filter(|entry| entry.target == *target).max_by_key(|entry| entry.ended)
}

/// Returns the name of a primitive's agent, without its class and provider.
pub(crate) fn agent_name(status: &Status, rsc: RscId) -> &str {
    status.resources.definition(rsc).agent.as_deref().unwrap_or_default()
}

/// Returns whether a fence agent relies on the target's sbd.
pub(crate) fn is_sbd_agent(agent: &str) -> bool {
    matches!(agent, "fence_sbd" | "external/sbd")
}

/// Returns the location constraints that are in effect.
pub(crate) fn read_locations(status: &Status) -> Locations {
    let (mut scratch, mut locations) = (status.clone(), Locations::default());
    let cib = &status.input.cib;
    for element in status.input.section("constraints").into_iter().flat_map(|section| cib.elements(section)) {
        if cib.is_named(element, "rsc_location") && is_in_effect(&mut scratch, element) {
            locations.unpack(&mut scratch, element);
        }
    }
    locations
}

/// Returns each primitive that is no fence device, with the nodes that it could move to. Failures and standby exclude no node,
/// because they end. A ban does, also that of a group's member or of a resource that it must run with.
pub(crate) fn candidates(status: &Status) -> Vec<(RscId, Vec<NodeIndex>)> {
    let locations = read_locations(status);
    let (mut banned, mut invited, mut exclusive) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for location in locations.all().filter(|location| location.role != Role::Promoted) {
        let top = outermost(status, location.rsc);
        if location.discovery == Discovery::Exclusive {
            exclusive.insert(top);
        }
        for (node, score) in &location.nodes {
            let set = if *score <= -INFINITY { &mut banned } else { &mut invited };
            set.insert((top, *node));
        }
    }
    let may_run = |top: RscId, node: NodeIndex| {
        let is_open = status.options.is_symmetric && !exclusive.contains(&top);
        !banned.contains(&(top, node)) && (is_open || invited.contains(&(top, node)))
    };

    let colocations = Graph::of_dependents(read_ties(status, false));
    let excluded_from = |node: NodeIndex| {
        let banned = status.resources.outermost().iter().copied().filter(|top| !may_run(*top, node));
        (node, colocations.reach_from(banned.collect()))
    };
    let hosts: Vec<_> = status.nodes.ids().filter(|node| !status.is_bundle_node(*node)).map(excluded_from).collect();
    let with_nodes = |rsc: RscId| {
        let top = outermost(status, rsc);
        let needs_cluster_node = status[rsc].is_connection || status.resources.meta_text(rsc, "remote-node").is_some();
        let allowed = hosts.iter().filter(|(_, excluded)| !excluded.contains(&top)).map(|(node, _)| *node);
        (rsc, allowed.filter(|node| !(needs_cluster_node && status.is_guest_or_remote(*node))).collect())
    };
    let is_on_host =
        |rsc: &RscId| !status.resources.definition(*rsc).is_of_class("stonith") && !status.resources.is_content(*rsc);
    configured(status).into_iter().filter(is_on_host).map(with_nodes).collect()
}
