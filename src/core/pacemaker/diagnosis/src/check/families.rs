//! Finds the resource failures that can share a simulation, because no constraint connects their resources.
//!
//! A simulation costs time in proportion to the whole cluster, so one for each resource would be quadratic.

use super::Fault;
use crate::{
    forecast::members,
    ties::{Graph, outermost, read_ties},
};
use core_cib_model::values::INFINITY;
use core_status::{PlacementStrategy, RscFlags, RscId, Status};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Up to this number, each failure has its own simulation. Only that shows how unrelated resources are rebalanced.
const SEPARATE_MAX: usize = 50;

/// Number of ties from which a clone does not connect its dependents.
const BASE_TIES_MIN: usize = 16;
/// Number of failures in a family that are simulated apart from each other. The rest share a simulation for each node.
const ROUNDS_MAX: usize = 8;

/// The sets of resources that constraints connect. Each is named by one of its outermost resources.
#[derive(Debug)]
pub(super) struct Families {
    /// The family for each id and service name.
    by_name: HashMap<String, RscId>,
    /// The ids and service names in each family.
    names: BTreeMap<RscId, Vec<String>>,
    /// The families with a clone that others share. It runs everywhere or is promotable, and does not connect its dependents.
    bases: BTreeSet<RscId>,
    /// For each family, the bases with whose promoted instance it must run.
    leaders: BTreeMap<RscId, BTreeSet<RscId>>,
}

fn must_move(status: &Status, rsc: RscId) -> bool {
    (1..INFINITY).contains(&status[rsc].migration_threshold)
}

impl Families {
    pub(super) fn find(status: &Status) -> Families {
        let members = members(status).count();
        let is_promotable = |rsc: RscId| status[rsc].is(RscFlags::PROMOTABLE);
        let ties = [false, true].map(|is_order| read_ties(status, is_order));
        let mut counts: BTreeMap<RscId, usize> = BTreeMap::new();
        ties.iter().flatten().for_each(|tie| *counts.entry(tie.primary).or_default() += 1);
        let is_shared = |rsc: &RscId| {
            status[*rsc].clone_kind().is_some_and(|clone| clone.max as usize >= members || is_promotable(*rsc))
                && counts.get(rsc).is_some_and(|count| *count >= BASE_TIES_MIN)
        };

        let (mut graph, mut bases) = (Graph::default(), Vec::new());
        for tie in ties.iter().flatten() {
            // Sets tie their members both ways.
            if let Some(base) = [tie.primary, tie.dependent].into_iter().find(is_shared) {
                bases.push(base);
            } else {
                graph.add(tie.dependent, tie.primary);
                graph.add(tie.primary, tie.dependent);
            }
        }

        let mut families = BTreeMap::new();
        let mut by_name = HashMap::new();
        for rsc in status.resources.ids() {
            let top = outermost(status, rsc);
            if !families.contains_key(&top) {
                families.extend(graph.reach(top).into_iter().map(|member| (member, top)));
            }
            for name in [&status[rsc].id, status.resources.printable_id(rsc)] {
                by_name.insert(name.to_owned(), families[&top]);
            }
        }

        let (mut names, mut leaders) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, BTreeSet<_>>::new());
        for (name, family) in &by_name {
            names.entry(*family).or_default().push(name.clone());
        }
        let [colocations, _] = &ties;
        for tie in colocations.iter().filter(|tie| tie.is_mandatory && tie.is_on_promoted) {
            if is_promotable(tie.primary) && is_shared(&tie.primary) {
                leaders.entry(families[&tie.dependent]).or_default().insert(families[&tie.primary]);
            }
        }
        Families { by_name, names, bases: bases.iter().map(|top| families[top]).collect(), leaders }
    }

    /// Returns the family of a resource or a service.
    pub(super) fn of(&self, name: &str) -> Option<RscId> {
        self.by_name.get(name).copied()
    }

    /// Returns the bases whose promotion a failing resource takes along when it must leave its node.
    pub(super) fn dragged_by(&self, status: &Status, name: &str) -> Option<&BTreeSet<RscId>> {
        status.resources.find(name).filter(|rsc| must_move(status, *rsc))?;
        self.leaders.get(&self.of(name)?)
    }

    /// Returns the ids and service names in the family of a resource, and in those that it drags along.
    pub(super) fn members(&self, status: &Status, name: &str) -> BTreeSet<&str> {
        let families = self.dragged_by(status, name).into_iter().flatten().copied().chain(self.of(name));
        families.filter_map(|family| self.names.get(&family)).flatten().map(String::as_str).collect()
    }

    /// Returns the families of which only one resource fails. Effects in the others cannot be told apart.
    pub(super) fn with_one_of(&self, faults: &[Fault]) -> BTreeSet<RscId> {
        let mut counts: BTreeMap<RscId, usize> = BTreeMap::new();
        faults.iter().filter_map(|fault| self.of(fault.subject())).for_each(|own| *counts.entry(own).or_default() += 1);
        counts.into_iter().filter(|(_, count)| *count == 1).map(|(family, _)| family).collect()
    }

    /// Returns whether other families depend on that of a resource.
    pub(super) fn is_base(&self, name: &str) -> bool {
        self.of(name).is_some_and(|family| self.bases.contains(&family))
    }

    /// Divides faults into simulations. Each has one fault, or failures of resources.
    pub(super) fn batch(&self, status: &Status, faults: Vec<Fault>) -> Vec<Vec<Fault>> {
        let is_failure = |fault: &Fault| matches!(fault, Fault::Failure { .. });
        let is_large = faults.iter().filter(|fault| is_failure(fault)).count() > SEPARATE_MAX;
        let reaches_others = |rsc: RscId| {
            // Resources that must move would compete for capacity, or free it for each other.
            (must_move(status, rsc) && status.options.placement != PlacementStrategy::Default)
                || (!status[rsc].fillers.is_empty() && !status.resources.is_bundled(rsc))
        };

        let (mut single, mut shared) = (Vec::new(), BTreeMap::<_, Vec<Fault>>::new());
        let mut counts: BTreeMap<Option<RscId>, usize> = BTreeMap::new();
        for fault in faults {
            let name = fault.subject();
            let can_share = is_large && is_failure(&fault) && !self.is_base(name);
            if !can_share || status.resources.find(name).is_none_or(reaches_others) {
                single.push(vec![fault]);
                continue;
            }

            let count = counts.entry(self.of(name)).or_default();
            let round = ROUNDS_MAX.min(*count);
            *count += 1;

            // Those that move the same promotion away from the same node do so together as they would alone.
            let moved = self.dragged_by(status, name);
            let node = (moved.is_some() || round == ROUNDS_MAX).then(|| fault.node().to_owned());
            shared.entry((round, moved, node)).or_default().push(fault);
        }
        single.extend(shared.into_values());
        single
    }
}
