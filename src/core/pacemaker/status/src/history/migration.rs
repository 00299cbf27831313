//! Live migrations, whose operations are in the histories of two nodes.

use super::HistoryEntry;
use crate::{NodeId, Role, RscFlags, RscId, Status, Task};
use core_agents::ocf;
use std::cmp::Ordering;

impl Status {
    /// Returns the names of a migration's source and target.
    pub(super) fn migration_nodes(&self, entry: &HistoryEntry) -> (Option<String>, Option<String>) {
        let field = |name| self.input.cib.attribute(entry.element, name).map(str::to_owned);
        (field("migrate_source"), field("migrate_target"))
    }

    /// Returns the only recorded operation with this task (`find_lrm_op()`). `peer` is the other node of a migration. With
    /// several matches there is no result, as in the reference.
    fn find_recorded(&self, rsc: &str, node: &str, task: &Task, peer: Option<&str>) -> Option<HistoryEntry> {
        let is_match = |entry: &HistoryEntry| {
            let (source, target) = self.migration_nodes(entry);
            let other = if *task == Task::MigrateTo { target } else { source };
            entry.task == *task && peer.is_none_or(|peer| other.as_deref() == Some(peer))
        };
        let mut found = self.recorded_operations(node, rsc).into_iter().filter(is_match);
        let first = found.next()?;
        found.next().is_none().then_some(first)
    }

    /// Returns the result of [`Status::find_recorded`] if the operation completed with the exit code `code`.
    fn find_successful(
        &self,
        rsc: &str,
        node: &str,
        task: &Task,
        peer: Option<&str>,
        code: i32,
    ) -> Option<HistoryEntry> {
        self.find_recorded(rsc, node, task, peer).filter(|entry| entry.code == code && entry.status == 0)
    }

    /// Returns whether any operation of a resource on a node has a known exit code (the opposite of
    /// `unknown_on_node()`).
    fn has_result(&self, rsc: &str, node: &str) -> bool {
        let unknown = ocf::UNKNOWN.to_string();
        let code = |entry: &HistoryEntry| self.input.cib.attribute(entry.element, "rc-code");
        self.recorded_operations(node, rsc).iter().any(|entry| code(entry).is_some_and(|code| code != unknown))
    }

    /// Returns whether the resource was started, stopped or migrated on a node after an operation (`non_monitor_after()`).
    fn has_newer_action(&self, rsc: &str, node: &str, entry: &HistoryEntry, same_node: bool) -> bool {
        self.recorded_operations(node, rsc).iter().any(|other| {
            other.element != entry.element
                && matches!(other.task, Task::Start | Task::Stop | Task::MigrateTo | Task::MigrateFrom)
                && other.compare(entry, &self.input, same_node) == Ordering::Greater
        })
    }

    /// Returns whether the resource was started, stopped, migrated or found stopped on a node after a migration
    /// (`newer_state_after_migrate()`). `to` and `from` are the migration's `migrate_to` and `migrate_from`.
    fn has_newer_state(&self, rsc: &str, node: &str, to: Option<&HistoryEntry>, from: Option<&HistoryEntry>) -> bool {
        let Some(known) = from.or(to) else { return false };
        let (source, target) = self.migration_nodes(known);
        let is_node = |name: Option<String>| name.is_some_and(|name| name.eq_ignore_ascii_case(node));
        let (entry, same_node) = if is_node(target) {
            (known, from.is_some())
        } else if is_node(source) {
            (to.unwrap_or(known), to.is_some())
        } else {
            (known, false)
        };
        self.has_newer_action(rsc, node, entry, same_node)
            || self
                .find_successful(rsc, node, &Task::Monitor, None, ocf::NOT_RUNNING)
                .is_some_and(|monitor| monitor.compare(entry, &self.input, same_node) == Ordering::Greater)
    }

    /// Applies a successful `migrate_to` (`unpack_migrate_to_success()`). Depending on the target's `migrate_from`,
    /// records a dangling or partial migration, marks the resource as active on the target, or requires a restart.
    pub(super) fn apply_migration(&mut self, rsc: RscId, node: NodeId, entry: &HistoryEntry) {
        let (Some(source), Some(target)) = self.migration_nodes(entry) else { return };
        if source != self[node].name {
            return;
        }
        let id = self[rsc].id.clone();
        let source_is_newer = self.has_newer_action(&id, &source, entry, true);
        let from = self.find_recorded(&id, &target, &Task::MigrateFrom, Some(&source));
        if source_is_newer && from.is_some() {
            return;
        }
        let target_is_newer = self.has_newer_state(&id, &target, Some(entry), from.as_ref());
        // nothing migrates to where it runs, so that a start there is newer, whatever the two clocks have said
        let is_started = || self.find_successful(&id, &target, &Task::Start, None, ocf::OK).is_some();
        if source_is_newer && (target_is_newer || is_started()) {
            return;
        }
        self[rsc].role = Role::Started;
        let online = |name: &str| self.find_node(name).filter(|node| self[*node].online);
        let (source, target) = (online(&source), online(&target).filter(|_| !target_is_newer));
        let mut must_restart = false;
        match from {
            Some(from) if from.code == ocf::OK && from.status == 0 => {
                // only the stop on the source is missing
                self[rsc].role = Role::Stopped;
                self[rsc].dangling_migrations.insert(0, node);
            }
            Some(from) if from.status != super::PENDING => match target {
                Some(target) => self.add_running(rsc, target, true),
                None => must_restart = true,
            },
            // the target's history was removed, so that a probe will find out more
            _ if target.is_some_and(|target| !self.has_result(&id, &self[target].name)) => {}
            _ => match target {
                Some(target) => {
                    self.add_running(rsc, target, false);
                    if let Some(source) = source {
                        self[rsc].partial_migration = Some((source, target));
                    }
                }
                None => must_restart = !source_is_newer,
            },
        }
        if must_restart {
            self[rsc].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
            self[rsc].flags.remove(RscFlags::ALLOW_MIGRATE);
        }
    }

    /// Applies a failed `migrate_to` (`unpack_migrate_to_failure()`). The resource may be active on both nodes.
    pub(super) fn apply_failed_migration_to(&mut self, rsc: RscId, node: NodeId, entry: &HistoryEntry) {
        let (Some(source), Some(target)) = self.migration_nodes(entry) else { return };
        if source != self[node].name {
            return;
        }
        self[rsc].role = Role::Started;
        let id = self[rsc].id.clone();
        let from = self.find_successful(&id, &target, &Task::MigrateFrom, Some(&source), ocf::OK);
        if self.has_result(&id, &target) && !self.has_newer_state(&id, &target, Some(entry), from.as_ref()) {
            if let Some(target) = self.find_node(&target).filter(|target| self[*target].online) {
                self.add_running(rsc, target, false);
            }
        } else if !self.has_newer_action(&id, &source, entry, true) {
            self[rsc].dangling_migrations.insert(0, node);
        }
    }

    /// Applies a failed `migrate_from` (`unpack_migrate_from_failure()`). The resource also counts as active on the
    /// source if that is online and has a known state that is not newer.
    pub(super) fn apply_failed_migration_from(&mut self, rsc: RscId, node: NodeId, entry: &HistoryEntry) {
        let (Some(source), Some(target)) = self.migration_nodes(entry) else { return };
        if target != self[node].name {
            return;
        }
        self[rsc].role = Role::Started;
        let id = self[rsc].id.clone();
        let to = self.find_successful(&id, &source, &Task::MigrateTo, Some(&target), ocf::OK);
        if self.has_result(&id, &source)
            && !self.has_newer_state(&id, &source, to.as_ref(), Some(entry))
            && let Some(source) = self.find_node(&source).filter(|source| self[*source].online)
        {
            self.add_running(rsc, source, true);
        }
    }
}
