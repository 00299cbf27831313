//! Capacity of nodes, which limits what can run there.

use super::{Placing, decides_node};
use crate::{Cause, Colocation, constraint::Side};
use core_cib_model::values::INFINITY;
use core_status::{Kind, NodeIndex, PlacementStrategy, RscId, Status};
use core_types::Change;
use std::{
    cmp::Ordering,
    collections::{BTreeMap, HashSet},
};

type Amounts = BTreeMap<String, i32>;

/// Amounts by kind, such as `memory`. A missing kind counts as 0, and sums saturate.
#[derive(Clone, Debug, Default)]
pub(super) struct Capacity(Amounts);

impl From<Amounts> for Capacity {
    fn from(amounts: Amounts) -> Capacity {
        Capacity(amounts)
    }
}

impl Capacity {
    fn get(&self, kind: &str) -> i32 {
        self.0.get(kind).copied().unwrap_or(0)
    }

    pub(super) fn add(&mut self, amounts: &Amounts) {
        for (kind, amount) in amounts {
            self.0.insert(kind.clone(), self.get(kind).saturating_add(*amount));
        }
    }

    /// Subtracts amounts.
    pub(super) fn consume(&mut self, status: &Status, amounts: &Amounts) {
        for (kind, amount) in amounts {
            let counts = self.0.contains_key(kind) || status.has(Change::MissingCapacityIsZero);
            self.0.insert(kind.clone(), if counts { self.get(kind).saturating_sub(*amount) } else { 0 });
        }
    }

    fn covers(&self, needed: &Amounts) -> bool {
        needed.iter().all(|(kind, amount)| *amount <= self.get(kind))
    }

    /// Compares by which one has more of the most kinds. That one is less. With three kinds or more, this is no total order.
    pub(super) fn compare(&self, other: &Capacity) -> Ordering {
        let kinds = self.0.keys().chain(other.0.keys().filter(|kind| !self.0.contains_key(*kind)));
        kinds.map(|kind| other.get(kind).cmp(&self.get(kind)) as i32).sum::<i32>().cmp(&0)
    }
}

/// Records the free capacity of all nodes for users. `time` is `Original` or `Remaining`.
pub(super) fn show_free(placing: &mut Placing<'_>, time: &'static str) {
    let hides_bundles = placing.status.has(Change::BundleNodesShowNoCapacity);
    for node in placing.status.nodes.ids() {
        if hides_bundles && placing.status.is_bundle_node(node) {
            continue;
        }
        placing.trace.show_capacity(time, node, &placing.assignments.free_capacity(node).0);
    }
}

/// Bans a primitive from nodes that lack the capacity for it and the resources that must run with it. If no node has enough
/// for all, only its own utilization counts, and the node with the most capacity is returned. Does nothing with the default
/// `placement-strategy`.
pub(super) fn ban_full_nodes(placing: &mut Placing<'_>, rsc: RscId) -> Option<NodeIndex> {
    let status = &*placing.status;
    if status.options.placement == PlacementStrategy::Default {
        return None;
    }
    let together = total_utilization(placing, &companions(placing, rsc));
    let allowed = &status[rsc].allowed;
    let mut nodes = allowed.in_table_order(|node| &status[node].id);
    nodes.retain(|node| allowed.score(*node).is_some_and(|score| score >= 0) && status[*node].is_usable());
    let free = |node: NodeIndex| placing.assignments.free_capacity(node);
    let fits_anywhere = nodes.iter().any(|node| free(*node).covers(&together.0));
    let needed = if fits_anywhere { &together.0 } else { &status.resources.definition(rsc).utilization };
    let roomiest =
        nodes.iter().copied().reduce(|best, node| if free(node).compare(free(best)).is_lt() { node } else { best });
    nodes.retain(|node| !free(*node).covers(needed));
    nodes.into_iter().for_each(|node| placing.status.add_location(rsc, Some(node), -INFINITY));
    placing.record(rsc, &Cause::Capacity);
    roomiest.filter(|_| !fits_anywhere)
}

/// Returns the members of a group that must run with its first one. Returns none for other resources.
fn members_together(status: &Status, rsc: RscId) -> &[RscId] {
    let resource = &status[rsc];
    let is_instance = resource.parent.is_some_and(|parent| status[parent].is_clone());
    match resource.kind {
        Kind::Group(group) if group.is_colocated || is_instance => &resource.children,
        Kind::Group(_) => &resource.children[..resource.children.len().min(1)],
        _ => &[],
    }
}

/// Returns a resource and all that must run on the same node.
fn companions(placing: &Placing<'_>, rsc: RscId) -> HashSet<RscId> {
    let (status, colocations) = (&*placing.status, &*placing.colocations);
    let binds = |colocation: &Colocation, ends| {
        colocation.is_mandatory() && decides_node(status, placing.assignments, colocation, ends)
    };
    let (mut found, mut left) = (HashSet::new(), vec![rsc]);
    while let Some(next) = left.pop() {
        if !found.insert(next) {
            continue;
        }
        left.extend(members_together(status, next));
        let [followed, followers] = [Side::Dependent, Side::Primary].map(|side| colocations.of(status, next, side));
        let followed = followed.iter().map(|id| &colocations[*id]);
        left.extend(followed.filter(|own| binds(own, [next, own.primary])).map(|own| own.primary));
        // it is not known with which instance of a clone another resource will run
        let is_certain = |own: &&Colocation| !status[next].is_clone() || status[own.dependent].is_clone();
        let followers = followers.iter().map(|id| &colocations[*id]).filter(is_certain);
        left.extend(followers.filter(|own| binds(own, [own.dependent, next])).map(|own| own.dependent));
    }
    found
}

/// Returns the utilization of those resources that are not assigned yet. A clone or bundle counts as one instance.
fn total_utilization(placing: &Placing<'_>, listed: &HashSet<RscId>) -> Capacity {
    let status = &*placing.status;
    let mut sum = Capacity::default();
    let mut left: Vec<RscId> = listed.iter().copied().collect();
    left.sort_unstable();
    while let Some(rsc) = left.pop() {
        let resource = &status[rsc];
        match &resource.kind {
            _ if !placing.assignments.is_open(rsc) => {}
            Kind::Primitive => sum.add(&status.resources.definition(rsc).utilization),
            Kind::Group(_) => {
                left.extend(members_together(status, rsc).iter().filter(|member| !listed.contains(member)));
            }
            Kind::Clone(_) => {
                let is_involved =
                    |instance: &&RscId| status.resources.tree(**instance).iter().any(|part| listed.contains(part));
                let involved: Vec<&RscId> = resource.children.iter().filter(is_involved).collect();
                left.extend(resource.children.first().filter(|_| involved.is_empty()));
                left.extend(involved.into_iter().filter(|instance| !listed.contains(instance)));
            }
            Kind::Bundle(bundle) => left.extend(bundle.replicas.first().map(|replica| replica.container)),
        }
    }
    sum
}
