//! Applies the rules of all links until no action changes any more.
//!
//! One list holds the work that is left, and its last item is done next. A change therefore spreads as far as it can before the
//! next link applies. That order decides which of several reasons an action gets, and users compare reasons with the
//! reference's. It is therefore the order of the recursion in `lib/pacemaker/pcmk_sched_actions.c`.

use super::{
    collective::{Summaries, end_action, has_primitives, instance_actions},
    rule::{AFTER, BEFORE, KINDS, OF_CLUSTER, OF_RESOURCES, Pair},
};
use crate::{
    ActionFlags, ActionId, Assignments, Colocations, Draft, Link, LinkId, OrderFlags, action, assign::nth_instance,
};
use core_cib_model::meta;
use core_status::{NodeIndex, Role, RscId, Task};

/// An item on the list of work.
#[derive(Clone, Copy, Debug)]
enum Work {
    /// Apply all links that lead to an action.
    Update(ActionId),
    /// Update the actions after this one, at most `left` more, the newest link first.
    UpdateFollowers { of: ActionId, left: usize },
    /// Continue the current visit with its next link.
    NextLink,
    /// Apply a link's kinds from this index of [`KINDS`] on, and then finish the link.
    NextKind(Pair, usize),
    /// Apply a kind to a pair as the resource `subject` requires.
    Apply { subject: RscId, pair: Pair },
    /// Apply a kind to the parts of the second action's resource, from this index on.
    NextPart { pair: Pair, index: usize, of_group: bool },
    /// Apply a kind to interleaved instances, from this index on.
    NextPartner(Pair, usize),
    /// Note whether the first action still has these flags.
    CheckFirst(ActionId, ActionFlags),
    /// Update the followers of an instance's action if the visit has counted more changes than these.
    CheckInstance(ActionId, u32),
    /// Keep the resources from starting that must run with an action's resource, if it cannot run.
    BlockDependents(ActionId),
    /// Make an action unrunnable because of a colocation with this resource.
    Block(ActionId, RscId),
}

/// An action whose links are being applied.
struct Visit {
    action: ActionId,
    old_flags: ActionFlags,
    links_left: usize,
    /// Number of changes to the action and its parts.
    changes: u32,
    /// Whether the current link has changed its first action.
    has_changed_first: bool,
    /// Number of runnable actions before this one that count for [`crate::Action::enough_inputs`].
    runnable_inputs: u32,
}

/// The spreading of changes along links.
pub(super) struct Propagation<'a> {
    draft: &'a mut Draft,
    colocations: &'a Colocations,
    assignments: &'a mut Assignments,
    summaries: Summaries,
    work: Vec<Work>,
    /// The last one is the current visit.
    visits: Vec<Visit>,
}

impl<'a> Propagation<'a> {
    pub(super) fn new(
        draft: &'a mut Draft,
        colocations: &'a Colocations,
        assignments: &'a mut Assignments,
    ) -> Propagation<'a> {
        Propagation {
            draft,
            colocations,
            assignments,
            summaries: Summaries::default(),
            work: Vec::new(),
            visits: Vec::new(),
        }
    }

    /// Updates each action from those before it, the newest first.
    pub(super) fn update_all(mut self) {
        for action in self.draft.actions.newest_first() {
            if !self.draft.links.before(action).is_empty() || self.draft[action].enough_inputs.is_some() {
                self.run(Work::Update(action));
            }
        }
    }

    /// Keeps resources from starting if the ones that they must run with cannot start.
    pub(super) fn block_all_dependents(mut self) {
        self.draft.actions.newest_first().for_each(|action| self.run(Work::BlockDependents(action)));
    }

    fn run(&mut self, first: Work) {
        self.work.push(first);
        while let Some(work) = self.work.pop() {
            match work {
                Work::Update(action) => self.begin_visit(action),
                Work::UpdateFollowers { of, left } => {
                    let links = self.draft.links.after(of);
                    if let Some(left) = left.min(links.len()).checked_sub(1) {
                        self.then_do([
                            Work::Update(self.draft.links[links[left]].then),
                            Work::UpdateFollowers { of, left },
                        ]);
                    }
                }
                Work::NextLink => self.next_link(),
                Work::NextKind(pair, index) => self.next_kind(pair, index),
                Work::Apply { subject, pair } => self.apply(subject, pair),
                Work::NextPart { pair, index, of_group } => self.next_part(pair, index, of_group),
                Work::NextPartner(pair, index) => self.next_partner(pair, index),
                Work::CheckFirst(first, flags) => self.visit().has_changed_first |= self.draft[first].flags != flags,
                Work::CheckInstance(action, changes) if self.visit().changes > changes => {
                    self.then_do([followers(action)]);
                }
                Work::CheckInstance(..) => {}
                Work::BlockDependents(action) => self.block_dependents(action),
                Work::Block(action, primary) if self.draft[action].is_runnable() => {
                    let reason = format!("colocation with {}", self.draft.status[primary].id);
                    self.draft[action].block();
                    self.draft[action].add_reason(reason);
                    self.then_do([Work::BlockDependents(action), Work::Update(action)]);
                }
                Work::Block(..) => {}
            }
        }
    }

    /// Adds work that is done next, in the given order.
    fn then_do<const N: usize>(&mut self, work: [Work; N]) {
        self.work.extend(work.into_iter().rev());
    }

    fn visit(&mut self) -> &mut Visit {
        self.visits.last_mut().expect("links only apply during a visit")
    }

    /// Counts the steps that work on an action takes. Returns false if planning exceeded its limit of steps.
    fn can_afford(&self, action: ActionId) -> bool {
        self.draft.status.count_steps(self.draft[action].rsc, 50 + 50 * self.draft.links.before(action).len())
    }

    fn begin_visit(&mut self, action: ActionId) {
        if self.can_afford(action) {
            let (old_flags, links_left) = (self.draft[action].flags, self.draft.links.before(action).len());
            self.visits.push(Visit {
                action,
                old_flags,
                links_left,
                changes: 0,
                has_changed_first: false,
                runnable_inputs: 0,
            });
            self.work.push(Work::NextLink);
        }
    }

    /// Ends the current visit. If the action has changed, it is updated again, and so is everything that depends on it.
    fn end_visit(&mut self) {
        let Some(Visit { action, old_flags, changes, runnable_inputs, .. }) = self.visits.pop() else { return };
        let mut has_changed = changes > 0;
        if let Some(enough) = self.draft[action].enough_inputs {
            self.draft[action].flags.set(ActionFlags::RUNNABLE, runnable_inputs >= enough);
            has_changed = self.draft[action].flags != old_flags;
        }
        if has_changed {
            self.then_do([Work::Update(action), followers(action)]);
            if old_flags.contains(ActionFlags::RUNNABLE) && !self.draft[action].is_runnable() {
                self.work.push(Work::BlockDependents(action));
            }
        }
    }

    fn next_link(&mut self) {
        let visit = self.visit();
        let Some(index) = visit.links_left.checked_sub(1) else {
            self.end_visit();
            return;
        };
        visit.links_left = index;
        visit.has_changed_first = false;
        let action = visit.action;
        self.work.push(Work::NextLink);
        if let Some(pair) = self.prepare_link(self.draft.links.before(action)[index]) {
            let is_enough =
                pair.kinds.contains(OrderFlags::ONE_OR_MORE) && pair.first_flags.contains(ActionFlags::RUNNABLE);
            self.visit().runnable_inputs += u32::from(is_enough);
            self.next_kind(pair, 0);
        }
    }

    /// Returns the pair to which a link's rules apply. Returns `None` for a link between different nodes that only counts on
    /// one, and for a link from a collective. That one is replaced by a link from the end of the collective's task.
    fn prepare_link(&mut self, link: LinkId) -> Option<Pair> {
        let Link { first, then, kinds, source, .. } = self.draft.links[link];
        let (first_node, then_node) = (self.node_of(first), self.node_of(then));
        if kinds.contains(OrderFlags::SAME_NODE) && first_node.zip(then_node).is_some_and(|(one, other)| one != other) {
            self.draft.links[link].disable();
            return None;
        }
        let (first_flags, then_flags) = (self.draft[first].flags, self.draft[then].flags);
        let mut pair = Pair { link, kinds, first, then, first_flags, then_flags, node: self.draft[then].node };
        BEFORE.apply(self.draft, pair);
        let end = end_action(self.draft, first, then);
        if end != first {
            if self.draft.link_for(source, end, then, kinds) {
                self.visit().changes += 1;
                self.draft.links[link].disable();
            }
            return None;
        }
        pair.first_flags = self.summaries.seen_from(self.draft, first, then_node);
        pair.then_flags = self.summaries.seen_from(self.draft, then, first_node);
        if kinds.contains(OrderFlags::IMPLIES_THEN_ON_NODE) {
            self.draft.links[link].kinds.toggle(OrderFlags::IMPLIES_THEN_ON_NODE | OrderFlags::IMPLIES_THEN);
            pair.node = self.draft[first].node;
        }
        Some(pair)
    }

    /// Returns the node of an action. A group starts where its members will run.
    fn node_of(&self, action: ActionId) -> Option<NodeIndex> {
        let action = &self.draft[action];
        match action.rsc {
            Some(rsc) if action.task == Task::Start && self.draft.status[rsc].is_group() => {
                self.draft.status.resources.assigned_node(rsc)
            }
            _ => action.node,
        }
    }

    fn next_kind(&mut self, pair: Pair, from: usize) {
        let kinds = self.draft.links[pair.link].kinds;
        let Some(index) = (from..KINDS.len()).find(|index| kinds.contains(KINDS[*index])) else {
            self.finish_link(Pair { kinds, ..pair });
            return;
        };
        self.work.push(Work::NextKind(pair, index + 1));
        let pair = Pair { kinds: KINDS[index], ..pair };
        let subject = if pair.kinds == OrderFlags::INVERSE { pair.first } else { pair.then };
        if let Some(subject) = self.draft[subject].rsc {
            self.apply(subject, pair);
            return;
        }
        let (first_flags, then_flags) = (self.draft[pair.first].flags, self.draft[pair.then].flags);
        OF_CLUSTER.apply(self.draft, pair);
        self.visit().changes += u32::from(self.draft[pair.then].flags != then_flags);
        self.work.push(Work::CheckFirst(pair.first, first_flags));
    }

    /// Applies the last rules of a link. If its first action has changed, that is updated with everything after it.
    fn finish_link(&mut self, pair: Pair) {
        let was_runnable = self.draft[pair.then].is_runnable();
        AFTER.apply(self.draft, pair);
        self.visit().changes += u32::from(was_runnable != self.draft[pair.then].is_runnable());
        if self.visit().has_changed_first {
            self.then_do([followers(pair.first), Work::Update(pair.first)]);
        }
    }

    /// Applies one kind to a pair, and then to the parts of the second action's resource if `subject` is a collective.
    fn apply(&mut self, subject: RscId, pair: Pair) {
        let subject = &self.draft.status[subject];
        let (is_primitive, of_group) = (subject.is_primitive(), subject.is_group());
        let then_rsc = self.draft[pair.then].rsc;
        if subject.has_instances() && self.is_interleaved(pair) {
            self.work.push(Work::NextPartner(pair, 0));
            return;
        }
        if !is_primitive {
            if then_rsc.is_none() {
                return;
            }
            // An optional link has no rules, so it cannot change a primitive's action. Each node's probe has one to its clone, and
            // visiting every instance for each would take quadratic time.
            let is_idle = pair.kinds == OrderFlags::OPTIONAL
                && then_rsc.is_some_and(|rsc| has_primitives(&self.draft.status, rsc));
            if !is_idle {
                self.work.push(Work::NextPart { pair, index: 0, of_group });
            }
        }
        let (first_flags, then_flags) = (self.draft[pair.first].flags, self.draft[pair.then].flags);
        OF_RESOURCES.apply(self.draft, pair);
        self.work.push(Work::CheckFirst(pair.first, first_flags));
        if self.draft[pair.then].flags != then_flags {
            self.visit().changes += 1;
            if then_rsc.is_some_and(|rsc| self.draft.status[rsc].parent.is_some()) {
                self.work.push(Work::Update(pair.then));
            }
        }
    }

    /// Applies a kind to one member of a group, or to one instance that can run the task.
    fn next_part(&mut self, pair: Pair, index: usize, of_group: bool) {
        let (status, then) = (&self.draft.status, &self.draft[pair.then]);
        let part = |outer: RscId| {
            if of_group { status[outer].children.get(index).copied() } else { nth_instance(status, outer, index) }
        };
        let Some(subject) = then.rsc.and_then(part) else { return };
        self.work.push(Work::NextPart { pair, index: index + 1, of_group });
        let Some(own) = self.draft.actions.newest(subject, &then.task, pair.node) else { return };
        let apply = Work::Apply { subject, pair: Pair { then: own, ..pair } };
        if of_group {
            self.work.push(apply);
        } else if self.summaries.flags(self.draft, own, pair.node).contains(ActionFlags::RUNNABLE) {
            let changes = self.visit().changes;
            self.then_do([apply, Work::CheckInstance(own, changes)]);
        }
    }

    /// Returns whether two clones or bundles are linked instance by instance. The dependent one decides that.
    fn is_interleaved(&self, pair: Pair) -> bool {
        let (status, then) = (&self.draft.status, &self.draft[pair.then]);
        let Some((one, other)) = self.draft[pair.first].rsc.zip(then.rsc) else { return false };
        let dependent = if then.key.is_once(&Task::Stop) || then.key.is_once(&Task::Demote) { one } else { other };
        one != other
            && status[one].has_instances()
            && status[other].has_instances()
            && status.resources.meta(dependent, meta::INTERLEAVE)
    }

    /// Links one instance with the other collective's instance on its node, and applies a kind to them. An instance that
    /// needs such a partner and has none does not run.
    fn next_partner(&mut self, pair: Pair, index: usize) {
        let (status, first) = (&self.draft.status, &self.draft[pair.first]);
        let Some((first_rsc, then_rsc)) = first.rsc.zip(self.draft[pair.then].rsc) else { return };
        let Some(instance) = nth_instance(status, then_rsc, index) else { return };
        self.work.push(Work::NextPartner(pair, index + 1));
        let is_going_down = first.key.is_once(&Task::Stopped) || first.key.is_once(&Task::Demoted);
        let Some(partner) = self.assignments.find_partner(status, instance, first_rsc, Role::Unknown, is_going_down)
        else {
            if !is_going_down && pair.kinds.intersects(OrderFlags::NEEDS_FIRST | OrderFlags::IMPLIES_THEN) {
                let had_node = self.assignments.assign_nowhere(&mut self.draft.status, instance);
                action::stop_unassigned(self.draft, self.assignments);
                self.visit().changes += u32::from(had_node);
            }
            return;
        };
        let Some((first, then)) = instance_actions(self.draft, pair, partner, instance) else { return };
        if self.draft.link_for(self.draft.links[pair.link].source, first, then, pair.kinds) {
            self.visit().changes += 1;
            self.visit().has_changed_first = true;
        }
        let first_flags = self.summaries.flags(self.draft, first, pair.node);
        self.work.push(Work::Apply { subject: instance, pair: Pair { first, then, first_flags, ..pair } });
    }

    /// Blocks the mandatory dependents of an unrunnable start or promotion, unless another part of its collective can run it.
    fn block_dependents(&mut self, id: ActionId) {
        let (draft, action) = (&*self.draft, &self.draft[id]);
        let is_blocked = !action.is_runnable() && matches!(action.task, Task::Start | Task::Promote);
        let Some(rsc) = action.rsc.filter(|_| is_blocked && self.can_afford(id)) else { return };
        let top = draft.status.resources.top_level(rsc);
        let outer = draft.status[top].parent.unwrap_or(top);
        let can_run =
            |part: &RscId| draft.actions.newest(*part, &action.task, None).is_none_or(|own| draft[own].is_runnable());
        let colocations = self.colocations.of(&draft.status, outer, crate::constraint::Side::Primary);
        if colocations.is_empty() || draft.status[outer].children.iter().any(can_run) {
            return;
        }
        for colocation in colocations.iter().rev().map(|id| &self.colocations[*id]) {
            if !colocation.is_mandatory() || (action.task == Task::Promote && colocation.primary_role != Role::Promoted)
            {
                continue;
            }
            let task = if colocation.dependent_role == Role::Promoted { Task::Promote } else { Task::Start };
            let parts = draft.status.resources.tree(colocation.dependent).into_iter().rev();
            let blocked = parts.flat_map(|part| draft.actions.of(part)).filter(|own| draft[**own].task == task);
            self.work.extend(blocked.map(|own| Work::Block(*own, rsc)));
        }
    }
}

fn followers(of: ActionId) -> Work {
    Work::UpdateFollowers { of, left: usize::MAX }
}
