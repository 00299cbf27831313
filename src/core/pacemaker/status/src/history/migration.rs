//! Finds out how far a live migration came. Its operations are in the histories of two nodes.
//!
//! A migration is `migrate_to` on the source, `migrate_from` on the target, and a stop on the source. Where the result of a
//! step is not known, the resource counts as active.

use super::PENDING;
use crate::{HistoryEntry, NodeIndex, RscId, Status, Task};
use core_agents::ocf;
use core_cib_model::status::names;
use core_messages::{controller::TransitionKey, departure::Departure};
use std::cmp::Ordering;

/// What a migration has left, as seen from the node whose history is being read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Aftermath {
    /// The resource is active on this node, and nothing says that it is on the other one.
    ActiveHere,
    /// The resource counts as active on this node until a probe of the target, which has no history, shows more.
    Unprobed { target: NodeIndex },
    /// The resource runs on the target. Only the stop on the source is missing.
    Moved,
    /// The resource has not arrived on the target, and must be stopped on the source.
    Stranded,
    /// The resource may be active on the other node, too.
    AlsoActive { on: NodeIndex, has_failed: bool },
    /// The resource has been recovered here, but may still be active on the other node.
    LeftBehind { on: NodeIndex },
    /// The migration can continue.
    UnderWay { source: NodeIndex, target: NodeIndex },
    /// The target is gone, so the resource must restart.
    Broken,
}

/// One node of a migration, with the resource's history there.
struct Side<'a> {
    name: &'a str,
    /// The node, if it is online.
    node: Option<NodeIndex>,
    operations: Vec<HistoryEntry>,
}

/// A migration, of which `entry` is a step.
pub(super) struct Migration<'a> {
    status: &'a Status,
    entry: &'a HistoryEntry,
    is_connection: bool,
    source: Side<'a>,
    target: Side<'a>,
}

fn has_ended_with(entry: &HistoryEntry, code: i32) -> bool {
    entry.code == code && entry.status == 0
}

impl<'a> Migration<'a> {
    /// Returns the migration that an entry in a node's history belongs to. Returns `None` if the entry names other nodes.
    pub(super) fn of(
        status: &'a Status,
        rsc: RscId,
        node: NodeIndex,
        entry: &'a HistoryEntry,
    ) -> Option<Migration<'a>> {
        let side = |attribute| {
            let name = entry.view(&status.input.cib).text(attribute)?;
            let node = status.nodes.find(name).filter(|node| status[*node].online);
            Some(Side { name, node, operations: status.input.recorded_operations(name, &status[rsc].id) })
        };
        let (source, target) = (side(names::MIGRATE_SOURCE)?, side(names::MIGRATE_TARGET)?);
        let here = if entry.task == Task::MigrateTo { source.name } else { target.name };
        (here == status[node].name).then_some(Migration {
            status,
            entry,
            is_connection: status[rsc].is_connection,
            source,
            target,
        })
    }

    /// Returns what a successful `migrate_to` has left. Returns `None` if later operations have replaced the migration.
    pub(super) fn after_success(&self) -> Option<Aftermath> {
        let arrival = self.arrival();
        let has_source_changed = self.has_later_action(&self.source, self.entry, true);
        let has_target_changed = self.has_later_state(&self.target, arrival);
        if has_source_changed && (arrival.is_some() || has_target_changed || self.is_started_on_target()) {
            return None;
        }

        // Only `migrate_from` opens a connection on the target. An operation that was sent through it would get the remote node fenced.
        if has_source_changed
            && self.is_connection
            && self.status.has_safeguard(Departure::InterruptedMigrationsEndCleanly)
        {
            return None;
        }

        let target = self.target.node.filter(|_| !has_target_changed);
        Some(match (arrival.filter(|arrival| arrival.status != PENDING), target, self.source.node) {
            (Some(arrival), ..) if has_ended_with(arrival, ocf::OK) => Aftermath::Moved,
            (Some(_), Some(on), _) => Aftermath::AlsoActive { on, has_failed: true },
            (None, None, _) if has_source_changed => Aftermath::ActiveHere,
            // a join has removed the arrival. A connection that counts as broken would have its node fenced
            (None, None, _) if self.is_connection && self.target.node.is_some() => Aftermath::Moved,
            (_, None, _) => Aftermath::Broken,
            (None, Some(target), _) if !self.has_result(&self.target) => Aftermath::Unprobed { target },
            (None, Some(target), Some(source)) => Aftermath::UnderWay { source, target },
            (None, Some(on), None) => Aftermath::AlsoActive { on, has_failed: false },
        })
    }

    /// Returns what a failed `migrate_to` has left.
    pub(super) fn after_failure_on_source(&self) -> Aftermath {
        let arrival = self.arrival().filter(|arrival| has_ended_with(arrival, ocf::OK));
        if self.may_be_active(&self.target, arrival) {
            let is_recovered = self.has_later_action(&self.source, self.entry, true)
                && self.status.has_safeguard(Departure::InterruptedMigrationsEndCleanly);
            match self.target.node {
                Some(on) if !is_recovered => Aftermath::AlsoActive { on, has_failed: false },
                Some(on) if !self.is_started_on_target() => Aftermath::LeftBehind { on },
                _ => Aftermath::ActiveHere,
            }
        } else if self.has_later_action(&self.source, self.entry, true) {
            Aftermath::ActiveHere
        } else {
            Aftermath::Stranded
        }
    }

    /// Returns what a failed `migrate_from` has left.
    pub(super) fn after_failure_on_target(&self) -> Aftermath {
        let is_ours = |entry: &HistoryEntry| self.attribute(entry, names::MIGRATE_TARGET) == Some(self.target.name);
        let departure =
            self.only(&self.source, &Task::MigrateTo, is_ours).filter(|entry| has_ended_with(entry, ocf::OK));
        // nothing migrates from where it is stopped. A stop that is the source's last action is newer, whatever the two clocks say
        let is_stopped = self.stop(&self.source).is_some_and(|stop| !self.has_later_action(&self.source, stop, true))
            && self.status.has_safeguard(Departure::InterruptedMigrationsEndCleanly);
        let source = self.source.node.filter(|_| !is_stopped && self.may_be_active(&self.source, departure));
        source.map_or(Aftermath::ActiveHere, |on| Aftermath::AlsoActive { on, has_failed: true })
    }

    /// Returns whether a start, a probe or an arrival shows the resource on the target. Nothing migrates to where it runs, so that
    /// is newer, whatever the two clocks say.
    fn is_started_on_target(&self) -> bool {
        let is_last = |entry| !self.has_later_action(&self.target, entry, true);
        let mut successes = self.target.operations.iter().filter(|entry| has_ended_with(entry, ocf::OK));
        successes.any(|entry| {
            entry.task == Task::Start || ((entry.is_probe() || entry.task == Task::MigrateFrom) && is_last(entry))
        })
    }

    /// Returns the target's `migrate_from`. That of an earlier migration between these nodes has ended before this one began.
    fn arrival(&self) -> Option<&HistoryEntry> {
        let is_ours = |entry: &HistoryEntry| self.attribute(entry, names::MIGRATE_SOURCE) == Some(self.source.name);
        self.only(&self.target, &Task::MigrateFrom, is_ours).filter(|arrival| {
            !self.has_later_action(&self.target, arrival, true) || self.follows(arrival, self.entry) != Some(false)
        })
    }

    /// Returns the successful stop on a node.
    fn stop<'s>(&self, side: &'s Side<'_>) -> Option<&'s HistoryEntry> {
        self.only(side, &Task::Stop, |stop| has_ended_with(stop, ocf::OK))
    }

    /// Returns the matching operation with a task. Returns `None` if there are several, as the reference does.
    fn only<'s>(
        &self,
        side: &'s Side<'_>,
        task: &Task,
        is_match: impl Fn(&HistoryEntry) -> bool,
    ) -> Option<&'s HistoryEntry> {
        let mut found = side.operations.iter().filter(|entry| entry.task == *task && is_match(entry));
        found.next().filter(|_| found.next().is_none())
    }

    /// Returns whether the other node has a history, and nothing in it is later than the migration.
    fn may_be_active(&self, side: &Side<'_>, own_step: Option<&HistoryEntry>) -> bool {
        self.has_result(side) && !self.has_later_state(side, own_step)
    }

    /// Returns whether any operation on a node has a known exit code.
    fn has_result(&self, side: &Side<'_>) -> bool {
        side.operations
            .iter()
            .any(|entry| entry.code != ocf::UNKNOWN && self.attribute(entry, names::RC_CODE).is_some())
    }

    /// Returns whether the resource was started, stopped, migrated or found stopped on the other node after the migration.
    /// `own_step` is that node's part of it, which compares more reliably with its other operations.
    fn has_later_state(&self, side: &Side<'_>, own_step: Option<&HistoryEntry>) -> bool {
        let (step, is_same_node) = (own_step.unwrap_or(self.entry), own_step.is_some());
        let monitor =
            self.only(side, &Task::Monitor, |_| true).filter(|monitor| has_ended_with(monitor, ocf::NOT_RUNNING));
        self.has_later_action(side, step, is_same_node)
            || monitor.is_some_and(|monitor| self.is_later(monitor, step, is_same_node))
    }

    /// Returns whether the resource was started, stopped or migrated on a node after a step.
    fn has_later_action(&self, side: &Side<'_>, step: &HistoryEntry, is_same_node: bool) -> bool {
        side.operations.iter().any(|other| {
            other.element != step.element
                && matches!(other.task, Task::Start | Task::Stop | Task::MigrateTo | Task::MigrateFrom)
                && self.is_later(other, step, is_same_node)
        })
    }

    /// Returns whether an entry is later than a step of the migration. The clocks of two nodes only decide that if nothing else can.
    fn is_later(&self, entry: &HistoryEntry, step: &HistoryEntry, is_same_node: bool) -> bool {
        let known = if is_same_node { None } else { self.follows(entry, step) };
        known.unwrap_or_else(|| entry.compare(step, &self.status.input, is_same_node) == Ordering::Greater)
    }

    /// Returns whether an entry of the other node follows a step, as far as terms and transition numbers show that.
    fn follows(&self, entry: &HistoryEntry, step: &HistoryEntry) -> Option<bool> {
        let key = |entry| {
            TransitionKey::parse(self.attribute(entry, names::TRANSITION_KEY)?).filter(|key| key.transition >= 0)
        };
        let (own, other) = (key(step)?, key(entry)?);
        let order = |key: TransitionKey| other.compare_transitions(&key);
        if let Some(order) = order(own) {
            return Some(order.is_gt() || (order.is_eq() && !matches!(entry.task, Task::Monitor | Task::MigrateTo)));
        }
        let here = if step.task == Task::MigrateTo { &self.source } else { &self.target };
        let mut since =
            here.operations.iter().filter(|action| action.interval == 0 && self.is_later(action, step, true));
        if since.any(|action| key(action).and_then(order).is_some_and(Ordering::is_ge)) {
            return Some(true);
        }
        // if nothing has been done about the migration on its own node, it may still be under way
        (!self.has_later_action(here, step, true)).then_some(false)
    }

    fn attribute(&self, entry: &HistoryEntry, name: &str) -> Option<&'a str> {
        entry.view(&self.status.input.cib).text(name)
    }
}
