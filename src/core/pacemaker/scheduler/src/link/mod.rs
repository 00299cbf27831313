//! Links, which are orderings between existing actions, and how they make actions required or unrunnable.

mod apply;
mod blocked;
mod collective;
mod connections;
mod holds;
mod loops;
mod probes;
mod propagate;
mod rule;
mod store;
mod stranded;
mod waits;

pub(crate) use blocked::misleading_instances;
pub(crate) use collective::Summaries;
pub(crate) use store::{Link, LinkId, Links, OrderFlags};

use crate::{ActionFlags, ActionId, Assignments, Colocations, Draft};
use core_status::{RscId, Task};
use core_types::Change;
use propagate::Propagation;

/// Turns all orders into links, and applies their rules until no action changes any more.
pub(crate) fn link_all(draft: &mut Draft, colocations: &Colocations, assignments: &mut Assignments) {
    stranded::block_promotions(draft);

    let orders = draft.orders.take();
    orders.iter().for_each(|order| apply::link_order(draft, order));
    Propagation::new(draft, colocations, assignments).block_all_dependents();
    probes::order_probes(draft, assignments, &orders);
    Propagation::new(draft, colocations, assignments).update_all();
    apply::disable_invalid_links(draft);
    while draft.status.has(Change::TransitionsDoNotWaitForThemselves) && loops::break_loops(draft) {
        Propagation::new(draft, colocations, assignments).update_all();
    }
    holds::hold_dependents(draft);
}

/// Asks for another plan right after this one if it recovers a failure whose expiry is overdue. A blocked recovery must not, or
/// the DC would plan endlessly.
pub(crate) fn recheck_after_recovery(draft: &mut Draft) {
    let steps = |rsc: &RscId| [Task::Stop, Task::Demote].map(|task| waits::planned(draft, *rsc, task)).concat();
    let will_run = |step: ActionId| draft[step].is_runnable() && !draft[step].is(ActionFlags::PSEUDO);

    if draft.status.recheck.overdue.iter().flat_map(steps).any(will_run) {
        draft.status.recheck.add(draft.status.input.now.timestamp().saturating_add(1));
    }
}

/// Returns whether a resource that migrates stops on its source, although it does not arrive on its target.
pub(crate) fn stops_without_arrival(draft: &Draft, rsc: RscId) -> bool {
    waits::planned(draft, rsc, Task::MigrateFrom).is_empty() && !waits::planned(draft, rsc, Task::Stop).is_empty()
}
