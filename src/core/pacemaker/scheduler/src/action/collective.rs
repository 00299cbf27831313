//! Creates the actions of collectives: those of their parts, and pseudo-actions around them, which begin and end a task of all
//! parts.

use super::{notify::Notifications, primitive};
use crate::{Action, ActionFlags, ActionId, Draft, OrderFlags, assign::sort_by_number};
use core_cib_model::{meta, values::INFINITY};
use core_status::{Kind, RscFlags, RscId, Task};
use core_types::Change;

/// Creates the actions of a resource and of everything inside it.
pub(super) fn create_actions(draft: &mut Draft, notifications: &mut Notifications, rsc: RscId) {
    let mut collective = Collective { draft, notifications, rsc };
    match &collective.draft.status[rsc].kind {
        Kind::Primitive => primitive::create_actions(draft, rsc),
        Kind::Group(_) => collective.create_group(),
        Kind::Clone(_) => collective.create_clone(),
        Kind::Bundle(_) => collective.create_bundle(),
    }
}

/// A group, clone or bundle whose actions are being created.
struct Collective<'a> {
    draft: &'a mut Draft,
    notifications: &'a mut Notifications,
    rsc: RscId,
}

impl Collective<'_> {
    fn create_group(&mut self) {
        self.create_parts(self.draft.status[self.rsc].children.clone());
        let is_promotable = self.draft.status.resources.meta(self.rsc, meta::PROMOTABLE);
        for task in [Task::Start, Task::Stop, Task::Demote, Task::Promote] {
            if is_promotable || !task.is_role_change() {
                self.create_span(task, false).into_iter().for_each(|action| self.draft[action].make_pseudo());
            }
        }
    }

    fn create_clone(&mut self) {
        let clone = self.rsc;
        self.create_instances(&self.draft.status[clone].children.clone());
        let is_ordered = self.draft.status[clone].clone_kind().is_some_and(|kind| kind.is_ordered);
        if is_ordered && !self.draft.status.has(Change::InstancesDoNotShuffle) {
            self.order_instances();
        }
        if !self.draft.status[clone].is(RscFlags::PROMOTABLE) {
            return;
        }
        let instances = self.draft.status[clone].children.clone();
        self.create_parts(instances.clone());
        for task in [Task::Promote, Task::Demote] {
            let is_needed = instances.iter().any(|instance| self.requires(*instance, |action| action.task == task));
            self.create_announced_span(task, is_needed, true);
        }
        // the priorities have chosen the instances to promote, and the graph must not show that
        for instance in instances {
            self.draft.status[instance].priority = self.draft.status[clone].priority;
        }
    }

    fn create_bundle(&mut self) {
        let Some(bundle) = self.draft.status[self.rsc].bundle() else { return };
        let (replicas, content) = (bundle.replicas.clone(), bundle.child);
        self.create_parts(replicas.iter().flat_map(|replica| replica.outer_parts()));
        self.create_instances(&replicas.iter().map(|replica| replica.container).collect::<Vec<_>>());
        self.create_parts(content);
        if content.is_some_and(|content| self.draft.status[content].is(RscFlags::PROMOTABLE)) {
            self.create_announced_span(Task::Promote, false, true);
            self.create_announced_span(Task::Demote, false, true);
        }
    }

    fn create_parts(&mut self, parts: impl IntoIterator<Item = RscId>) {
        parts.into_iter().for_each(|part| create_actions(self.draft, self.notifications, part));
    }

    /// Creates the actions of instances, and the pseudo-actions around their starts and stops.
    fn create_instances(&mut self, instances: &[RscId]) {
        let (mut any_starts, mut any_stops, mut any_restarts) = (false, false, false);
        for instance in instances {
            self.create_parts([*instance]);
            let starts = self.requires(*instance, |action| action.task == Task::Start && action.is_runnable());
            let stops = self.requires(*instance, |action| {
                action.task == Task::Stop && (action.is_runnable() || action.is(ActionFlags::PSEUDO))
            });
            any_starts |= starts;
            any_stops |= stops;
            any_restarts |= starts && stops;
        }
        let is_active = |instance: &RscId| !self.draft.status.resources.active_nodes(*instance).is_empty();
        let will_run = any_starts || instances.iter().any(is_active);
        if self.draft.status.has(Change::NewWording) {
            // the numbers of actions follow from the order in which they are created
            self.create_span(Task::Start, any_starts);
            self.create_span(Task::Stop, any_stops);
        }
        self.create_announced_span(Task::Start, any_starts, will_run);
        let stop = self.create_announced_span(Task::Stop, any_stops, true);
        if !any_restarts {
            self.draft[stop].flags |= ActionFlags::MIGRATABLE;
        }
    }

    /// Returns whether any primitive of an instance has a required action of this kind.
    fn requires(&self, instance: RscId, is_meant: impl Fn(&Action) -> bool) -> bool {
        let primitives = self.draft.status.resources.primitives(instance);
        let mut actions =
            primitives.into_iter().flat_map(|rsc| self.draft.actions.of(rsc)).map(|action| &self.draft[*action]);
        actions.any(|action| action.is_required() && is_meant(action))
    }

    /// Creates the pseudo-actions that begin and end a task. They are not runnable yet.
    fn create_span(&mut self, task: Task, is_required: bool) -> [ActionId; 2] {
        let ending = task.ending().expect("a task of collectives");
        [task, ending].map(|task| {
            let action = self.draft.ensure_operation(self.rsc, task, None, !is_required);
            self.draft[action].flags |= ActionFlags::PSEUDO;
            action
        })
    }

    /// Creates the pseudo-actions around a task of instances, and those around the notifications about it. Returns the first.
    fn create_announced_span(&mut self, task: Task, is_required: bool, can_end: bool) -> ActionId {
        let [begin, end] = self.create_span(task.clone(), is_required);
        self.draft[begin].make_pseudo();
        if can_end {
            self.draft[end].make_pseudo();
        }
        self.draft[end].priority = INFINITY;
        self.notifications.prepare(self.draft, self.rsc, task, [begin, end]);
        begin
    }

    /// Makes instances start by ascending number, and stop by descending number.
    fn order_instances(&mut self) {
        let draft = &mut *self.draft;
        sort_by_number(&mut draft.status, self.rsc);
        let (mut last_start, mut last_stop) = (None, None);
        for instance in draft.status[self.rsc].children.clone() {
            let [stop, start] = [Task::Stop, Task::Start].map(|task| {
                let mut actions = draft.actions.with_task(instance, task);
                actions.retain(|action| draft[*action].is_required());
                actions.first().copied().filter(|_| actions.len() == 1)
            });
            for (first, then) in [stop.zip(last_stop), last_start.zip(start)].into_iter().flatten() {
                draft.link(first, then, OrderFlags::OPTIONAL);
            }
            last_stop = stop.or(last_stop);
            last_start = start.or(last_start);
        }
    }
}
