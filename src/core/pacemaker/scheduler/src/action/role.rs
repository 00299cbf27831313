//! The steps that lead a primitive from one role to another, and the actions of each step.

use super::{
    cleanup::delete_from_executor,
    fence::{order_after_unfencing, unfencing_of},
};
use crate::{ActionFlags, Draft, Key, OrderFlags, Reason};
use core_status::{NodeIndex, Role, RscFlags, RscId, Task};
use core_types::Level;

/// A step from one role to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Start,
    Stop,
    Promote,
    Demote,
}

/// Returns the way from one role to another. A resource in an unknown role may be active, so it stops first.
pub(super) fn way(from: Role, to: Role) -> &'static [Step] {
    use Step::{Demote, Promote, Start, Stop};
    #[rustfmt::skip]
    const WAYS: [[&[Step]; 5]; 5] = [
        //           to Unknown  Stopped          Started                 Unpromoted      Promoted
        /* Unknown */    [&[],   &[Stop],         &[Stop, Start],         &[Stop, Start], &[Stop, Start, Promote]],
        /* Stopped */    [&[],   &[],             &[Start],               &[Start],       &[Start, Promote]],
        /* Started */    [&[],   &[Stop],         &[],                    &[],            &[Promote]],
        /* Unpromoted */ [&[],   &[Stop],         &[Stop, Start],         &[],            &[Promote]],
        /* Promoted */   [&[],   &[Demote, Stop], &[Demote, Stop, Start], &[Demote],      &[]],
    ];
    WAYS[from as usize][to as usize]
}

/// Creates the actions of a primitive's steps. It goes down wherever it is active, and up where it is assigned.
pub(super) struct Walker<'a> {
    pub(super) draft: &'a mut Draft,
    pub(super) rsc: RscId,
    /// Whether the steps only remove the copies of a multiply active resource that are not on its assigned node.
    pub(super) stops_unexpected: bool,
}

impl Walker<'_> {
    pub(super) fn take(&mut self, step: Step, is_required: bool) {
        let resource = &self.draft.status[self.rsc];
        let nodes = match step {
            Step::Stop | Step::Demote => resource.running_on.clone(),
            Step::Start | Step::Promote => resource.assigned.into_iter().collect(),
        };
        let keeps_copy = self.stops_unexpected && resource.next_role > Role::Stopped;
        let kept = resource.assigned.filter(|_| keeps_copy);
        for node in nodes {
            let is_kept = kept == Some(node);
            match step {
                Step::Stop | Step::Demote if is_kept => {}
                Step::Stop => self.stop(node, is_required),
                Step::Demote => drop(self.draft.ensure_operation(self.rsc, Task::Demote, Some(node), !is_required)),
                Step::Start => self.start(node, is_required, is_kept),
                Step::Promote => self.promote(node, is_required, is_kept),
            }
        }
    }

    /// Creates a stop, before unfencing if the resource requires that. A migration that continues needs the stop on its source,
    /// and has none on its target.
    fn stop(&mut self, node: NodeIndex, is_required: bool) {
        let (draft, rsc) = (&mut *self.draft, self.rsc);
        let target = draft.status[rsc].partial_migration.map(|(_, target)| target);
        if target == Some(node) && draft.status[rsc].assigned == target {
            return;
        }
        let is_optional = !is_required && target.is_none();
        let stop = draft.ensure_operation(rsc, Task::Stop, Some(node), is_optional);
        if draft.status[rsc].assigned.is_none() {
            draft[stop].reason = Some(Reason::Text("node availability".into()));
        } else if self.stops_unexpected {
            draft[stop].reason = Some(Reason::Text("being multiply active".into()));
        }
        if !draft.status[rsc].is(RscFlags::MANAGED) {
            draft[stop].block();
        }
        if draft.status.options.remove_after_stop {
            delete_from_executor(draft, rsc, node, is_optional);
        }
        if draft.status[rsc].is(RscFlags::NEEDS_UNFENCING) {
            let unfence = unfencing_of(draft, node);
            draft.link(stop, unfence, OrderFlags::INVERSE);
            if draft.status[rsc].is(RscFlags::MANAGED) && !draft.status[node].is_unfenced() {
                draft.status.note(Level::Error, "stop_resource", |status| {
                    format!("Stopping {} until {} can be unfenced", status[rsc].id, status[node].name)
                });
            }
        }
    }

    /// Creates a start, after any unfencing. One that cannot run is not required. A copy that `is_kept` needs no real one.
    fn start(&mut self, node: NodeIndex, is_required: bool, is_kept: bool) {
        let start = self.draft.ensure_operation(self.rsc, Task::Start, Some(node), true);
        order_after_unfencing(self.draft, self.rsc, node, start, OrderFlags::IMPLIES_THEN);
        let start = &mut self.draft[start];
        if is_required && start.is_runnable() {
            start.require();
        }
        if is_kept {
            start.flags |= ActionFlags::PSEUDO;
        }
    }

    /// Creates a promotion. If the resource cannot start on the node, makes existing promotions unrunnable instead.
    fn promote(&mut self, node: NodeIndex, is_required: bool, is_kept: bool) {
        let (draft, rsc) = (&mut *self.draft, self.rsc);
        if draft
            .actions
            .on_node(rsc, &Key::once(Task::Start), node)
            .into_iter()
            .any(|start| !draft[start].is_runnable())
        {
            draft
                .actions
                .on_node(rsc, &Key::once(Task::Promote), node)
                .into_iter()
                .for_each(|promote| draft[promote].block());
            return;
        }
        let promote = draft.ensure_operation(rsc, Task::Promote, Some(node), !is_required);
        if is_kept {
            draft[promote].flags |= ActionFlags::PSEUDO;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An agent is only started while stopped, promoted while active, and stopped while not promoted.
    #[test]
    fn each_way_has_valid_steps_and_ends_in_its_role() {
        let level = |role| [0, 0, 1, 1, 2][role as usize];
        let roles = [Role::Stopped, Role::Started, Role::Unpromoted, Role::Promoted];
        for (from, to) in roles.into_iter().flat_map(|from| roles.map(|to| (from, to))) {
            let end = way(from, to).iter().fold(level(from), |level, step| match (level, step) {
                (0, Step::Start) | (2, Step::Demote) => 1,
                (1, Step::Stop) => 0,
                (1, Step::Promote) => 2,
                _ => panic!("{step:?} on the way from {from:?} to {to:?}"),
            });
            assert_eq!(end, level(to), "{from:?} to {to:?}");
        }
    }
}
