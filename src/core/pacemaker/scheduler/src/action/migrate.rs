//! Live migrations, which replace a stop and a start.

use super::{ActionFlags, ActionId};
use crate::{OrderFlags, Plan};
use core_status::{NodeId, RscFlags, RscId, Task};

impl Plan {
    /// Returns whether a resource can move without a restart (`pcmk__rsc_can_migrate()`).
    pub(super) fn can_migrate(&self, rsc: RscId, current: Option<NodeId>) -> bool {
        let resource = &self.status[rsc];
        let is_clean = |node: Option<NodeId>| node.is_some_and(|node| !self.status[node].unclean);
        resource.is(RscFlags::ALLOW_MIGRATE | RscFlags::MANAGED)
            && !resource.flags.intersects(RscFlags::FAILED | RscFlags::START_PENDING)
            && is_clean(current)
            && is_clean(resource.assigned)
    }

    /// Creates and orders `migrate_to` and `migrate_from` (`pcmk__create_migration_actions()`). The start becomes a
    /// pseudo-action. A partial migration needs no `migrate_to`.
    pub(super) fn create_migration(&mut self, rsc: RscId, current: NodeId) {
        let Some(target) = self.status[rsc].assigned else { return };
        let is_new = self.status[rsc].partial_migration.is_none();
        let start = self.ensure_operation(rsc, Task::Start, Some(target), true);
        let stop = self.ensure_operation(rsc, Task::Stop, Some(current), true);
        let to = is_new.then(|| self.ensure_operation(rsc, Task::MigrateTo, Some(current), true));
        let from = self.ensure_operation(rsc, Task::MigrateFrom, Some(target), true);
        for action in [Some(start), Some(stop), Some(from), to].into_iter().flatten() {
            self[action].flags |= ActionFlags::MIGRATABLE;
        }
        self[start].flags |= ActionFlags::PSEUDO;
        let needs = self[start].needs;
        self[to.unwrap_or(from)].needs = needs;
        let implied = OrderFlags::OPTIONAL | OrderFlags::IMPLIES_FIRST_MIGRATION;
        if is_new {
            self.order_tasks(rsc, &Task::Monitor, rsc, &Task::MigrateTo, OrderFlags::OPTIONAL);
            self.order_tasks(rsc, &Task::MigrateTo, rsc, &Task::MigrateFrom, implied);
        } else {
            self.order_tasks(rsc, &Task::Monitor, rsc, &Task::MigrateFrom, OrderFlags::OPTIONAL);
        }
        self.order_tasks(rsc, &Task::MigrateFrom, rsc, &Task::Stop, implied);
        self.order_tasks(rsc, &Task::MigrateFrom, rsc, &Task::Start, implied | OrderFlags::REPLACES_PSEUDO);
        if let Some(to) = to {
            self.add_migration_meta(to, current, target);
            if !self.status[rsc].is_connection {
                self[to].set_meta("record-pending", "true");
            }
        }
        self.add_migration_meta(from, current, target);
    }

    /// Adds the meta-attributes `migrate_source` and `migrate_target` to an action, unless it has them.
    fn add_migration_meta(&mut self, action: ActionId, source: NodeId, target: NodeId) {
        let [source, target] = [source, target].map(|node| self.status[node].name.clone());
        self[action].add_meta("migrate_source", source);
        self[action].add_meta("migrate_target", target);
    }

    /// Stops a resource on the source of a migration that was interrupted (`pcmk__abort_dangling_migration()`).
    pub(super) fn abort_dangling_migration(&mut self, rsc: RscId, source: NodeId) {
        let stop = self.ensure_operation(rsc, Task::Stop, Some(source), false);
        self[stop].flags |= ActionFlags::DANGLING;
        if self.status.options.remove_after_stop {
            self.schedule_cleanup(rsc, source, false);
        }
    }
}
