//! Finds the resource failures that can share a simulation, because no constraint connects their resources.
//!
//! A simulation costs time in proportion to the whole cluster, so one for each resource would be quadratic.

use super::Fault;
use crate::ties::{Graph, all_ties, outermost};
use core_status::{PlacementStrategy, RscFlags, RscId, Status};
use core_values::INFINITY;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Up to this number, each failure has its own simulation. Only that shows how unrelated resources are rebalanced.
const SEPARATE_MAX: usize = 50;

/// The sets of resources that constraints connect. Each is named by one of its outermost resources.
#[derive(Debug)]
pub(super) struct Families {
    /// The family for each id and service name.
    by_name: HashMap<String, RscId>,
    /// The families with a plain clone that others depend on. It runs everywhere, and so does not connect its dependents.
    bases: BTreeSet<RscId>,
}

impl Families {
    pub(super) fn find(status: &Status) -> Families {
        let members = status.nodes.ids().filter(|node| !status.is_guest_or_remote(*node)).count();
        let (mut graph, mut bases) = (Graph::default(), Vec::new());
        for tie in all_ties(status) {
            let primary = &status[tie.primary];
            if primary.clone_kind().is_some_and(|clone| clone.max as usize >= members)
                && !primary.is(RscFlags::PROMOTABLE)
            {
                bases.push(tie.primary);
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
        Families { by_name, bases: bases.iter().map(|top| families[top]).collect() }
    }

    /// Returns the family of a resource or a service.
    pub(super) fn of(&self, name: &str) -> Option<RscId> {
        self.by_name.get(name).copied()
    }

    /// Returns the ids and service names in the family of a resource.
    pub(super) fn members(&self, name: &str) -> BTreeSet<&str> {
        let wanted = self.of(name);
        self.by_name.iter().filter(|(_, family)| Some(**family) == wanted).map(|(name, _)| name.as_str()).collect()
    }

    /// Returns whether other families depend on that of a resource.
    pub(super) fn is_base(&self, name: &str) -> bool {
        self.of(name).is_some_and(|family| self.bases.contains(&family))
    }

    /// Divides faults into simulations. Each has one fault, or failures of different families.
    pub(super) fn batch(&self, status: &Status, faults: Vec<Fault>) -> Vec<Vec<Fault>> {
        let is_failure = |fault: &Fault| matches!(fault, Fault::Failure { .. });
        let is_large = faults.iter().filter(|fault| is_failure(fault)).count() > SEPARATE_MAX;
        let reaches_others = |rsc: RscId| {
            // Resources that must move would compete for capacity, or free it for each other.
            let must_move = (1..INFINITY).contains(&status[rsc].migration_threshold);
            (must_move && status.options.placement != PlacementStrategy::Default) || !status[rsc].fillers.is_empty()
        };

        let (mut single, mut shared) = (Vec::new(), Vec::<Vec<Fault>>::new());
        let mut counts: BTreeMap<Option<RscId>, usize> = BTreeMap::new();
        for fault in faults {
            let name = fault.subject();
            if !is_large
                || !is_failure(&fault)
                || self.is_base(name)
                || status.resources.find(name).is_none_or(reaches_others)
            {
                single.push(vec![fault]);
                continue;
            }

            let round = counts.entry(self.of(name)).or_default();
            match shared.get_mut(*round) {
                Some(batch) => batch.push(fault),
                None => shared.push(vec![fault]),
            }
            *round += 1;
        }
        single.extend(shared);
        single
    }
}
