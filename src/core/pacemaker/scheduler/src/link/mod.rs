//! Links, which are orderings between existing actions, and how they make actions required or unrunnable.

mod apply;
mod collective;
mod connections;
mod holds;
mod loops;
mod probes;
mod propagate;
mod rule;
mod store;
mod waits;

pub(crate) use collective::Summaries;
pub(crate) use store::{Link, LinkId, Links, OrderFlags};

use crate::{Assignments, Colocations, Draft};
use core_status::{RscId, Task};
use core_types::Change;
use propagate::Propagation;

/// Turns all orders into links, and applies their rules until no action changes any more.
pub(crate) fn link_all(draft: &mut Draft, colocations: &Colocations, assignments: &mut Assignments) {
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

/// Returns whether a resource that migrates stops on its source, although it does not arrive on its target.
pub(crate) fn stops_without_arrival(draft: &Draft, rsc: RscId) -> bool {
    waits::planned(draft, rsc, Task::MigrateFrom).is_empty() && !waits::planned(draft, rsc, Task::Stop).is_empty()
}
