//! Orders probes before the actions that their results may make unnecessary.
//!
//! A probe that finds its resource active aborts the transition. Nothing should have stopped or moved on by then because the
//! resource seemed to be stopped.

use crate::{Action, ActionFlags, ActionId, Assignments, Draft, Link, Order, OrderFlags};
use core_cib_model::{meta, values::FenceAction};
use core_status::{Role, RscId, Task};
use core_types::Change;
use rustc_hash::FxHashSet;

/// Marks actions that were visited. Each visit has its own number, so that nothing must be cleared.
#[derive(Default)]
struct Marks {
    marks: Vec<u32>,
    current: u32,
}

impl Marks {
    /// Marks an action. Returns false if the current search has marked it before.
    fn visit(&mut self, action: ActionId) -> bool {
        let index = action.index();
        if self.marks.len() <= index {
            self.marks.resize(index + 1, 0);
        }
        std::mem::replace(&mut self.marks[index], self.current) != self.current
    }
}

/// Orders all probes before restarts, and before what `orders` put after stops.
pub(super) fn order_probes(draft: &mut Draft, assignments: &Assignments, orders: &[Order]) {
    let mut marks = Marks::default();
    let relevant = &leading_to_restarts(draft);
    for rsc in draft.status.resources.all_primitives() {
        for probe in draft.actions.with_task(rsc, Task::Monitor) {
            for link in draft.links.after(probe).to_vec().into_iter().rev() {
                marks.current += 1;
                hold_inactive_instances(draft, probe, draft.links[link]);
                let start = draft.links[link].then;
                Search { draft, assignments, relevant, probe, probed: rsc }.order_before_restarts(start, &mut marks);
            }
        }
    }
    orders.iter().for_each(|order| order_like_stop(draft, order));
}

/// Keeps the inactive instances of a clone from starting if a probe of it cannot run. `link` leads from that probe to the start
/// of the clone, which stays possible for the sake of the active instances.
fn hold_inactive_instances(draft: &mut Draft, probe: ActionId, link: Link) {
    let status = &draft.status;
    let starts_in = |action: &Action| {
        action.rsc.filter(|_| action.task == Task::Start).map(|rsc| (rsc, status.resources.top_level(rsc)))
    };
    let clone = draft[probe].rsc.map(|rsc| status.resources.top_level(rsc)).filter(|top| status[*top].has_instances());
    let Some(clone) = clone.filter(|clone| starts_in(&draft[link.then]) == Some((*clone, *clone))) else { return };
    let is_active = draft[probe].rsc.is_some_and(|rsc| !status[rsc].running_on.is_empty());
    if draft[probe].is_runnable()
        || link.original.contains(OrderFlags::NEEDS_FIRST)
        || (is_active && !status.has(Change::InactiveInstancesAwaitAllProbes))
    {
        return;
    }
    let mut starts: Vec<ActionId> =
        draft.links.after(link.then).iter().rev().map(|link| draft.links[*link].then).collect();
    starts.retain(|start| {
        starts_in(&draft[*start]).is_some_and(|(rsc, top)| top == clone && status[rsc].running_on.is_empty())
    });
    starts.into_iter().for_each(|start| draft.link(probe, start, OrderFlags::OPTIONAL | OrderFlags::NEEDS_FIRST));
}

/// Returns the real stops or demotions that undo an action, if that starts or promotes a primitive.
fn undoing(draft: &Draft, action: ActionId) -> Vec<ActionId> {
    let Action { rsc, task, .. } = &draft[action];
    let rsc = rsc.filter(|rsc| draft.status[*rsc].is_primitive() && matches!(task, Task::Start | Task::Promote));
    let Some(rsc) = rsc else { return Vec::new() };
    let opposites = task.opposite().map_or_default(|task| draft.actions.with_task(rsc, task));
    opposites.into_iter().filter(|opposite| !draft[*opposite].is(ActionFlags::PSEUDO)).collect()
}

/// Returns the actions from which any [`Search`] may reach a restart. At a cold start there are none, and each probe would
/// otherwise follow its whole chain of orders.
fn leading_to_restarts(draft: &Draft) -> FxHashSet<ActionId> {
    let mut left: Vec<ActionId> =
        draft.actions.newest_first().filter(|action| !undoing(draft, *action).is_empty()).collect();
    let mut found = FxHashSet::default();
    while let Some(action) = left.pop() {
        if found.insert(action) {
            let links = draft.links.before(action).iter().map(|link| draft.links[*link]);
            left.extend(links.filter(|link| may_have_consequence(draft, link)).map(|link| link.first));
        }
    }
    found
}

/// Returns whether [`Search::add_consequences`] may follow a link for any probe.
fn may_have_consequence(draft: &Draft, link: &Link) -> bool {
    let is_of_collective = draft[link.first].rsc.is_some_and(|rsc| !draft.status[rsc].is_primitive());
    is_of_collective || link.original.contains(OrderFlags::IMPLIES_THEN)
}

/// The search for the resources that restart if a probed one starts.
struct Search<'a> {
    draft: &'a mut Draft,
    assignments: &'a Assignments,
    /// The actions that are worth a visit.
    relevant: &'a FxHashSet<ActionId>,
    probe: ActionId,
    probed: RscId,
}

impl Search<'_> {
    /// Follows what `start` requires, and orders the probe before the stops and demotions that undo it.
    fn order_before_restarts(&mut self, start: ActionId, marks: &mut Marks) {
        let mut left = vec![start];
        while let Some(action) = left.pop() {
            if !self.relevant.contains(&action) || !marks.visit(action) {
                continue;
            }
            if !self.draft.status.count_steps(self.probed, 10 + 2 * self.draft.links.after(action).len()) {
                return;
            }
            self.order_before_opposite(action);
            self.add_consequences(action, &mut left);
        }
    }

    /// Orders the probe before the real stops or demotions of another primitive that starts or is promoted.
    fn order_before_opposite(&mut self, action: ActionId) {
        if self.draft[action].rsc == Some(self.probed) {
            return;
        }
        for opposite in undoing(self.draft, action) {
            self.draft.link(self.probe, opposite, OrderFlags::OPTIONAL);
        }
    }

    /// Adds the actions that this one requires, and for another collective those of its parts. Of interleaved instances, only
    /// the one next to the probed resource counts.
    fn add_consequences(&self, action: ActionId, found: &mut Vec<ActionId>) {
        let (draft, status) = (&*self.draft, &self.draft.status);
        let collective =
            draft[action].rsc.filter(|rsc| !status[*rsc].is_primitive() && status[self.probed].parent != Some(*rsc));
        let interleaved =
            collective.filter(|rsc| status[*rsc].has_instances() && status.resources.meta(*rsc, meta::INTERLEAVE));
        let partner =
            interleaved.map(|rsc| self.assignments.find_partner(status, self.probed, rsc, Role::Unknown, false));
        let is_part = |rsc: RscId| {
            status[rsc].parent == collective
                && !status[rsc].has_instances()
                && partner.is_none_or(|partner| partner == Some(rsc))
        };
        let follows = |link: &Link| {
            link.original.contains(OrderFlags::IMPLIES_THEN)
                || (collective.is_some() && draft[link.then].rsc.is_some_and(is_part))
        };
        found.extend(
            draft.links.after(action).iter().map(|link| draft.links[*link]).filter(follows).map(|link| link.then),
        );
    }
}

/// Orders a resource's probes before what an order puts after its stop. A probe may show that the stop is needed.
fn order_like_stop(draft: &mut Draft, order: &Order) {
    let is_stop = |end: &crate::End| *end.task(&draft.actions) == Task::Stop;
    let (Some(rsc), other) = (order.first.rsc(&draft.actions), order.then.rsc(&draft.actions)) else { return };
    let stops_own_container = other.is_some() && draft.status[rsc].container == other && is_stop(&order.then);
    if order.kinds.is_empty() || other == Some(rsc) || !is_stop(&order.first) || stops_own_container {
        return;
    }
    let kinds = match order.kinds {
        OrderFlags::ANTI_COLOCATION | OrderFlags::LOAD => order.kinds,
        kinds => OrderFlags::OPTIONAL | (kinds & (OrderFlags::NOT_IF_MIGRATING | OrderFlags::SAME_NODE)),
    };
    let waiting = order.then.actions(&draft.actions);
    for probe in draft.actions.with_task(rsc, Task::Monitor) {
        for then in &waiting {
            if must_wait(&draft[*then], &draft[probe]) {
                draft.link(probe, *then, kinds);
            }
        }
    }
}

/// Returns whether an action must wait for a probe.
fn must_wait(action: &Action, probe: &Action) -> bool {
    let Some((own, other)) = action.node.zip(probe.node) else { return true };
    match action.task {
        // probes themselves wait for unfencing
        Task::Fence => own != other || action.fence_action() != Some(FenceAction::On),
        Task::Shutdown => own == other,
        _ => true,
    }
}
