//! Orders of sets of resources.

use super::order::{Strictness, Symmetry, invert};
use crate::{ActionFlags, Key, OrderFlags, Plan, constraint::End};
use core_placement::ResourceSet;
use core_status::{RscId, Task};
use core_values::is_true;

impl Plan {
    /// Orders the members of each set, and each set after the one before it. Stops at the first set that cannot be
    /// ordered; orderings that were added stay.
    pub(super) fn order_sets(
        &mut self,
        sets: &[ResourceSet],
        strictness: Strictness,
        symmetry: Symmetry,
        symmetrical: Option<&str>,
    ) {
        let mut last: Option<&ResourceSet> = None;
        for set in sets {
            if self.order_members(set, strictness, symmetrical).is_none() {
                return;
            }
            if let Some(last) = last {
                if self.order_two_sets(last, set, strictness, symmetry).is_none() {
                    return;
                }
                if symmetry == Symmetry::Symmetric
                    && self.order_two_sets(set, last, strictness, Symmetry::Inverse).is_none()
                {
                    return;
                }
            }
            last = Some(set);
        }
    }

    /// Orders the members of a sequential or serialized set (`unpack_order_set()`). Returns `None` if a member is
    /// unknown, or if planning exceeded its limit of steps.
    fn order_members(&mut self, set: &ResourceSet, outer: Strictness, symmetrical: Option<&str>) -> Option<()> {
        let members = set.members.iter().copied().collect::<Option<Vec<RscId>>>()?;
        let field = |name: &str| set.attribute(name);
        let task = field("action").map_or(Task::Start, Task::of);
        let strictness = if field("kind").is_some() { Strictness::of(field) } else { outer };
        let symmetry = Symmetry::of(field, outer, symmetrical);
        let kinds = strictness.kinds(&task, symmetry);
        let is_sequential = field("sequential").is_none_or(is_true);
        if members.len() == 1 {
            return Some(());
        }
        if strictness == Strictness::Serialize {
            for (index, first) in members.iter().enumerate() {
                if self.status.is_too_complex() {
                    return None;
                }
                for then in &members[index + 1..] {
                    let end = |rsc: &RscId| End::Key(*rsc, Key::once(task.clone()));
                    self.add_order(end(first), end(then), kinds);
                }
            }
        } else if is_sequential {
            for pair in members.windows(2) {
                self.order_tasks(pair[0], &task, pair[1], &task, kinds);
            }
        }
        if symmetry == Symmetry::Asymmetric || !is_sequential {
            return Some(());
        }
        let Some(task) = invert(&task) else { return Some(()) };
        let kinds = strictness.kinds(&task, Symmetry::Inverse);
        for pair in members.windows(2) {
            self.order_tasks(pair[1], &task, pair[0], &task, kinds);
        }
        Some(())
    }

    /// Orders the set `then` after the set `first` (`order_rsc_sets()`). Returns `None` if a needed member is unknown,
    /// an action has no inverse, or planning exceeded its limit of steps.
    fn order_two_sets(
        &mut self,
        first: &ResourceSet,
        then: &ResourceSet,
        strictness: Strictness,
        symmetry: Symmetry,
    ) -> Option<()> {
        let is_inverse = symmetry == Symmetry::Inverse;
        let task = |set: &ResourceSet| {
            let task = set.attribute("action").map_or(Task::Start, Task::of);
            if is_inverse { invert(&task) } else { Some(task) }
        };
        let (first_task, then_task) = (task(first)?, task(then)?);
        let needs_all = first.flag("require-all") != Some(false) || matches!(first_task, Task::Stop | Task::Demote);
        let kinds = strictness.kinds(&then_task, symmetry);
        if !needs_all {
            let any = self.ensure_cluster_pseudo_action(&format!("one-or-more:{}", first.id));
            self[any].flags |= ActionFlags::REQUIRES_ANY;
            for rsc in &first.members {
                self.order_after((*rsc)?, &first_task, any, OrderFlags::ONE_OR_MORE | OrderFlags::SHOWS_THEN);
            }
            for rsc in &then.members {
                self.order_before(any, (*rsc)?, &then_task, kinds | OrderFlags::NEEDS_FIRST);
            }
            return Some(());
        }
        // the members next to the other set stand for a set that is explicitly sequential
        let ends = |set: &ResourceSet, is_last: bool| {
            let is_sequential = set.flag("sequential") == Some(true);
            match (&set.members[..], is_sequential) {
                (members, false) => members.to_vec(),
                ([.., last], true) if is_last => vec![*last],
                ([first, ..], true) => vec![*first],
                ([], true) => Vec::new(),
            }
        };
        for first in ends(first, !is_inverse) {
            if self.status.is_too_complex() {
                return None;
            }
            for then in ends(then, is_inverse) {
                self.order_tasks(first?, &first_task, then?, &then_task, kinds);
            }
        }
        Some(())
    }
}
