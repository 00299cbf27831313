//! Actions, and the passes that create them.

mod changed;
mod cleanup;
mod collective;
mod departure;
mod fence;
mod item;
mod migrate;
mod notify;
mod primitive;
mod probe;
mod recurring;
mod remote;
mod role;
mod store;

pub(crate) use changed::{DEFINITION_CHANGE, repeat_changed_operations};
pub(crate) use fence::{fencing_of, prepare_fencing, unfencing_of};
pub(crate) use item::{Action, ActionFlags, Key, Origin, Reason};
pub(crate) use notify::{Notifications, is_planned_round};
pub(crate) use primitive::stop_unassigned;
pub(crate) use probe::forbidden_doubts;
pub(crate) use remote::connection_host;
pub(crate) use store::{ActionId, ActionIds, Actions};

use crate::Draft;

/// Creates the actions of all resources and nodes, once resources are assigned. Returns the notifications that may follow.
pub(crate) fn create_all(draft: &mut Draft) -> Notifications {
    changed::apply_deferred_checks(draft);
    if draft.status.options.startup_probes {
        probe::schedule_probes(draft);
    }
    probe::schedule_remedies(draft);
    let resources = draft.status.resources.outermost().to_vec();
    if draft.status.options.stop_orphans {
        resources.iter().for_each(|rsc| cleanup::forget_orphan_failures(draft, *rsc));
        resources.iter().for_each(|rsc| cleanup::forget_unrecorded_connection(draft, *rsc));
    }
    let mut notifications = Notifications::default();
    for rsc in resources {
        collective::create_actions(draft, &mut notifications, rsc);
    }
    remote::order_around_connections(draft);
    departure::schedule_departures(draft);
    notifications
}
