//! Live migrations, which replace a stop and a start.

use super::cleanup::delete_from_executor;
use crate::{ActionFlags, Draft, OrderFlags};
use core_cib_model::status::names;
use core_status::{NodeIndex, RscFlags, RscId, Status, Task};

/// Returns whether a primitive can move from `source` to its assigned node without a restart. A migration that has begun can
/// only continue between the same two nodes.
pub(super) fn is_possible(status: &Status, rsc: RscId, source: NodeIndex) -> bool {
    let resource = &status[rsc];
    let Some(target) = resource.assigned else { return false };
    resource.is(RscFlags::ALLOW_MIGRATE | RscFlags::MANAGED)
        && !resource.flags.intersects(RscFlags::FAILED | RscFlags::START_PENDING)
        && !status[source].is_unclean()
        && !status[target].is_unclean()
        && resource.partial_migration.is_none_or(|begun| begun == (source, target) && resource.running_on.len() == 2)
}

/// Creates and orders `migrate_to` and `migrate_from`. The start becomes a pseudo-action. A migration that has begun needs no
/// `migrate_to`.
pub(super) fn create_migration(draft: &mut Draft, rsc: RscId, source: NodeIndex) {
    let Some(target) = draft.status[rsc].assigned else { return };
    let is_new = draft.status[rsc].partial_migration.is_none();
    let mut ensure = |task, node| {
        let action = draft.ensure_operation(rsc, task, Some(node), true);
        draft[action].flags |= ActionFlags::MIGRATABLE;
        action
    };
    let start = ensure(Task::Start, target);
    ensure(Task::Stop, source);
    let departure = is_new.then(|| ensure(Task::MigrateTo, source));
    let arrival = ensure(Task::MigrateFrom, target);
    let first = departure.unwrap_or(arrival);
    draft[start].flags |= ActionFlags::PSEUDO;
    draft[first].needs = draft[start].needs;
    for action in departure.into_iter().chain([arrival]) {
        draft.actions[action].add_meta(names::MIGRATE_SOURCE, &draft.status[source].name);
        draft.actions[action].add_meta(names::MIGRATE_TARGET, &draft.status[target].name);
    }
    if let Some(departure) = departure.filter(|_| !draft.status[rsc].is_connection) {
        draft[departure].set_meta("record-pending", "true");
    }
    let step = OrderFlags::OPTIONAL | OrderFlags::MIGRATION_STEP;
    draft.order((rsc, Task::Monitor), (rsc, draft[first].task.clone()), OrderFlags::OPTIONAL);
    if is_new {
        draft.order((rsc, Task::MigrateTo), (rsc, Task::MigrateFrom), step);
    }
    draft.order((rsc, Task::MigrateFrom), (rsc, Task::Stop), step);
    draft.order((rsc, Task::MigrateFrom), (rsc, Task::Start), step | OrderFlags::REPLACES_PSEUDO);
}

/// Stops a primitive on the sources of migrations that were interrupted.
pub(super) fn stop_dangling(draft: &mut Draft, rsc: RscId) {
    for source in draft.status[rsc].dangling_migrations.clone() {
        let stop = draft.ensure_operation(rsc, Task::Stop, Some(source), false);
        draft[stop].flags |= ActionFlags::DANGLING;
        if draft.status.options.remove_after_stop {
            delete_from_executor(draft, rsc, source, false);
        }
    }
}
