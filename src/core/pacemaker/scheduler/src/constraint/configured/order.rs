//! Reads `rsc_order`.

use super::{Constraint, Subjects};
use crate::{ActionId, OrderFlags};
use core_cib_model::{
    meta,
    values::{is_true, parse_boolean, parse_score},
};
use core_scheduler_base::placement::ResourceSet;
use core_status::{RscId, Task};
use core_types::Change;

/// The `kind` of an ordering constraint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Strictness {
    Optional,
    Mandatory,
    Serialize,
}

/// Whether an order has an inverse, and which of the two it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Symmetry {
    Asymmetric,
    Symmetric,
    Inverse,
}

impl Strictness {
    /// Reads the strictness from the attributes of a constraint or set.
    fn of<'a>(field: impl Fn(&str) -> Option<&'a str>) -> Strictness {
        match (field("kind").map(str::to_ascii_lowercase).as_deref(), field("score")) {
            (Some("optional"), _) => Strictness::Optional,
            (Some("serialize"), _) => Strictness::Serialize,
            (None, Some(score)) if parse_score(score) == 0 => Strictness::Optional,
            _ => Strictness::Mandatory,
        }
    }

    /// Returns the ordering flags for a constraint of this `kind` whose first action is `first`.
    fn kinds(self, first: &Task, symmetry: Symmetry) -> OrderFlags {
        OrderFlags::OPTIONAL
            | match (self, symmetry) {
                (Strictness::Optional, _) => OrderFlags::empty(),
                (Strictness::Serialize, _) => OrderFlags::SERIALIZE,
                (Strictness::Mandatory, Symmetry::Asymmetric) => OrderFlags::ASYMMETRIC,
                (Strictness::Mandatory, Symmetry::Inverse) => OrderFlags::INVERSE,
                (Strictness::Mandatory, Symmetry::Symmetric) => match first {
                    Task::Start | Task::Promote => OrderFlags::IMPLIES_THEN | OrderFlags::NEEDS_FIRST,
                    _ => OrderFlags::IMPLIES_THEN,
                },
            }
    }
}

impl Symmetry {
    /// Reads the symmetry from the attributes of a constraint or set.
    fn of<'a>(field: impl Fn(&str) -> Option<&'a str>, outer: Strictness, outer_symmetrical: Option<&str>) -> Symmetry {
        let has_own = field("kind").is_some() || field("score").is_some();
        let strictness = if has_own { Strictness::of(&field) } else { outer };
        let own = field("symmetrical").and_then(parse_boolean);
        let is_symmetric = own.or(outer_symmetrical.map(is_true)).unwrap_or(true);
        if is_symmetric && strictness != Strictness::Serialize { Symmetry::Symmetric } else { Symmetry::Asymmetric }
    }
}

/// How the inputs of a pseudo-action are linked if some of them are enough.
const ONE_OF_SEVERAL: OrderFlags = OrderFlags::ONE_OR_MORE.union(OrderFlags::SHOWS_THEN);

fn task_of(set: &ResourceSet) -> Task {
    set.attribute("action").map_or(Task::Start, Task::of)
}

/// Returns the members that stand for a set next to another one: all, or one end of a set that is explicitly sequential.
fn edge(set: &ResourceSet, is_last: bool) -> &[Option<RscId>] {
    match &set.members[..] {
        all if set.flag("sequential") != Some(true) => all,
        [.., last] if is_last => std::slice::from_ref(last),
        all => &all[..all.len().min(1)],
    }
}

impl Constraint<'_> {
    /// Adds the orders of an `rsc_order`, and their inverses if it is symmetrical.
    pub(in super::super) fn read_order(&mut self) {
        let strictness = Strictness::of(|name| self.field(name));
        let symmetry = Symmetry::of(|name| self.field(name), strictness, None);
        match self.subjects(["first", "then"], "action") {
            Some(Subjects::Single([first, then])) => self.order_resources(first, then, strictness, symmetry),
            Some(Subjects::Sets(sets)) => {
                let _ignored = self.order_sets(&sets, strictness, symmetry); // what was added before an invalid set stays
            }
            None => {}
        }
    }

    /// Orders two resources. With `clone-min` or `require-all=false`, `then` only waits for enough instances of `first`.
    fn order_resources(&mut self, first: RscId, then: RscId, strictness: Strictness, symmetry: Symmetry) {
        let first_task = self.field("first-action").map_or(Task::Start, Task::of);
        let then_task = self.field("then-action").map_or(first_task.clone(), Task::of);
        let restarts = strictness == Strictness::Optional && self.draft.status[then].restarts_with_optional;
        let if_restarting = |kinds| if restarts { kinds } else { OrderFlags::empty() };
        let kinds = strictness.kinds(&first_task, symmetry) | if_restarting(OrderFlags::IMPLIES_THEN);
        if let Some(enough) = self.enough_instances(first) {
            let name = format!("clone-one-or-more:{}", self.field("id").unwrap_or_default());
            let gate = self.create_gate(&name, enough);
            for instance in self.draft.status[first].children.clone() {
                self.order((instance, first_task.clone()), gate, ONE_OF_SEVERAL);
            }
            self.order(gate, (then, then_task.clone()), kinds | OrderFlags::NEEDS_FIRST);
        } else {
            self.order((first, first_task.clone()), (then, then_task.clone()), kinds);
        }
        if let (Symmetry::Symmetric, Some(earlier), Some(later)) =
            (symmetry, then_task.opposite(), first_task.opposite())
        {
            let kinds = strictness.kinds(&later, Symmetry::Inverse) | if_restarting(OrderFlags::INVERSE);
            self.order((then, earlier), (first, later), kinds);
        }
    }

    /// Returns how many instances of a clone are enough for its dependent. Returns `None` if it waits for the whole resource.
    fn enough_instances(&self, rsc: RscId) -> Option<u32> {
        let status = &self.draft.status;
        let enough = match status.resources.meta(rsc, meta::CLONE_MIN) {
            Some(minimum) => minimum,
            None => u32::from(self.field("require-all").is_some_and(|all| !is_true(all))),
        };
        (enough > 0 && status[rsc].is_clone()).then_some(enough)
    }

    /// Creates a pseudo-action that can run if `enough` of the actions before it can.
    fn create_gate(&mut self, name: &str, enough: u32) -> ActionId {
        let gate = self.draft.actions.ensure_pseudo_for_cluster(name);
        self.draft[gate].enough_inputs = Some(enough);
        gate
    }

    /// Orders the members of each set, and each set after the one before it. Returns `None` at the first unknown member or
    /// action without an inverse, or if planning exceeded its limit of steps.
    fn order_sets(&mut self, sets: &[ResourceSet], strictness: Strictness, symmetry: Symmetry) -> Option<()> {
        for (index, set) in sets.iter().enumerate() {
            self.order_members(set, strictness)?;
            if let Some(previous) = index.checked_sub(1).map(|index| &sets[index]) {
                self.order_two_sets(previous, set, strictness, symmetry)?;
                if symmetry == Symmetry::Symmetric {
                    self.order_two_sets(set, previous, strictness, Symmetry::Inverse)?;
                }
            }
        }
        Some(())
    }

    /// Orders the members of a set: all pairs if it is serialized, or neighbours if it is sequential.
    fn order_members(&mut self, set: &ResourceSet, outer: Strictness) -> Option<()> {
        let members: Vec<RscId> = set.members.iter().copied().collect::<Option<_>>()?;
        let field = |name: &str| set.attribute(name);
        let strictness = if field("kind").is_some() { Strictness::of(field) } else { outer };
        let symmetry = Symmetry::of(field, outer, self.field("symmetrical"));
        let (task, is_sequential) = (task_of(set), field("sequential").is_none_or(is_true));
        let reach = if strictness == Strictness::Serialize { usize::MAX } else { usize::from(is_sequential) };
        for (index, first) in members.iter().enumerate() {
            if self.draft.status.is_too_complex() {
                return None;
            }
            for then in members[index + 1..].iter().take(reach) {
                self.order((*first, task.clone()), (*then, task.clone()), strictness.kinds(&task, symmetry));
            }
        }
        if let Some(task) = task.opposite().filter(|_| is_sequential && symmetry == Symmetry::Symmetric) {
            for pair in members.windows(2) {
                self.order(
                    (pair[1], task.clone()),
                    (pair[0], task.clone()),
                    strictness.kinds(&task, Symmetry::Inverse),
                );
            }
        }
        Some(())
    }

    /// Orders the set `then` after the set `first`. With `require-all=false`, one member of `first` is enough to go up.
    fn order_two_sets(
        &mut self,
        first: &ResourceSet,
        then: &ResourceSet,
        strictness: Strictness,
        symmetry: Symmetry,
    ) -> Option<()> {
        let is_inverse = symmetry == Symmetry::Inverse;
        let task = |set| if is_inverse { task_of(set).opposite() } else { Some(task_of(set)) };
        let (first_task, then_task) = (task(first)?, task(then)?);
        let judged = if self.draft.status.has(Change::SetsOrderByFirstAction) { &first_task } else { &then_task };
        let kinds = strictness.kinds(judged, symmetry);
        if first.flag("require-all") == Some(false) && !matches!(first_task, Task::Stop | Task::Demote) {
            let gate = self.create_gate(&format!("one-or-more:{}", first.id), 1);
            for rsc in &first.members {
                self.order(((*rsc)?, first_task.clone()), gate, ONE_OF_SEVERAL);
            }
            for rsc in &then.members {
                self.order(gate, ((*rsc)?, then_task.clone()), kinds | OrderFlags::NEEDS_FIRST);
            }
            return Some(());
        }
        for earlier in edge(first, !is_inverse) {
            if self.draft.status.is_too_complex() {
                return None;
            }
            for later in edge(then, is_inverse) {
                self.order(((*earlier)?, first_task.clone()), ((*later)?, then_task.clone()), kinds);
            }
        }
        Some(())
    }
}
