//! Replays the operations of a resource on a node, oldest first.
//!
//! Each result changes the resource's role. A failure leaves a reaction due, until a later success resolves it.

use super::{
    active::{add_running, ban_everywhere},
    expiry::has_expired,
    migration::{Aftermath, Migration},
    note::Incident,
    verdict::{Fault, Reading, Verdict},
};
use crate::{
    Basis, History, HistoryEntry, NodeIndex, OnFail, Remedy, Resource, Role, RscFlags, RscId, Settings, Status, Task,
    Unsettled,
};
use core_agents::ocf;
use core_cib_model::values::INFINITY;
use core_messages::departure::Departure;
use core_types::Change;

/// The state of a replay.
pub(super) struct Replay<'a> {
    status: &'a mut Status,
    rsc: RscId,
    node: NodeIndex,
    /// The worst reaction that is still due.
    due: OnFail,
    last_failure: Option<&'a HistoryEntry>,
}

/// Returns the role that a successful operation leads to. Returns `None` if it only shows that the resource is active.
fn role_after_success(task: &Task) -> Option<Role> {
    match task {
        Task::Start | Task::MigrateFrom => Some(Role::Started),
        Task::Stop => Some(Role::Stopped),
        Task::Promote => Some(Role::Promoted),
        Task::Demote => Some(Role::Unpromoted),
        _ => None,
    }
}

impl<'a> Replay<'a> {
    /// Updates a resource's role, failures and bans from its history on a node. Returns the reaction that is due.
    pub(super) fn run(status: &'a mut Status, rsc: RscId, node: NodeIndex, history: &'a History) -> OnFail {
        let mut replay = Replay { status, rsc, node, due: OnFail::Ignore, last_failure: None };
        history.entries.iter().for_each(|entry| replay.apply(entry));
        replay.due
    }

    fn apply(&mut self, entry: &'a HistoryEntry) {
        let (rsc, node) = (self.rsc, self.node);
        let is_managed = self.status[rsc].is(RscFlags::MANAGED);
        let Some(reading) =
            Reading::of(entry, self.status.input.release, is_managed, self.status.resources.is_bundled(rsc))
        else {
            return;
        };
        let incident = Incident { rsc, node, entry, code: reading.code };
        let is_expired = has_expired(self.status, rsc, node, entry);
        if reading.verdict == Verdict::Success {
            incident.note_discovery(self.status);
        }
        self.apply_facts(incident, reading, is_expired && self.status.has(Change::ExpiredResultsAreIgnored));
        if is_expired && self.forget(incident, reading.verdict) {
            return;
        }
        match reading.verdict {
            Verdict::Cancelled => {}
            Verdict::Pending => self.apply_pending(entry),
            Verdict::Success => self.apply_success(entry, reading.code),
            Verdict::CannotRunHere => {
                incident.note_impossible_probe(self.status);
                incident.record(self.status);
                self.status.add_location(self.interchangeable(), Some(node), -INFINITY);
            }
            Verdict::Failure(fault) => self.apply_fault(incident, fault),
        }
    }

    /// Applies what a result says apart from its verdict. If it `is_outdated`, only an expected role and a stop count.
    fn apply_facts(&mut self, incident: Incident<'_>, reading: Reading, is_outdated: bool) {
        if reading.is_degraded && !is_outdated {
            incident.record(self.status);
        }
        let is_expected = reading.code == incident.entry.expected();
        if let Some(role) = reading.role.filter(|role| !is_outdated || is_expected || *role == Role::Stopped) {
            self.resource().role = role;
        }
        if reading.role == Some(Role::Stopped) {
            self.clear_reaction();
        }
        let cannot_stop = reading.verdict == Verdict::Failure(Fault::Refused) && incident.entry.task == Task::Stop;
        if cannot_stop && !is_outdated && !self.status.can_fence(self.node) {
            self.resource().block();
            incident.report_unrecoverable(self.status);
        }
    }

    /// Forgets an expired result if it is a failure, so that the operation runs again. Returns false if it still counts.
    fn forget(&mut self, incident: Incident<'_>, verdict: Verdict) -> bool {
        let entry = incident.entry;
        if verdict == Verdict::CannotRunHere && entry.code != entry.expected() {
            self.resource().role = Role::Unknown;
            return true;
        }
        let can_repeat = entry.interval == 0 || (self.status[self.node].online && !self.status[self.node].is_unclean());
        if incident.code == entry.expected() || !can_repeat {
            return false;
        }
        incident.note_expired(self.status);
        if entry.interval > 0 {
            self.status.digests.outdate(entry);
        }
        true
    }

    /// Applies an operation that has not ended. It may have had its effect already.
    fn apply_pending(&mut self, entry: &HistoryEntry) {
        let is_same = |failure: &&HistoryEntry| failure.task == entry.task && failure.interval == entry.interval;
        let has_failed = self.last_failure.filter(is_same).is_some_and(|failure| failure.changed >= entry.changed);
        if has_failed && self.status.has(Change::FailuresEndPending) {
            return;
        }
        match entry.task {
            Task::Start => {
                self.resource().flags |= RscFlags::START_PENDING;
                self.resource().role = self.active_role();
            }
            Task::Promote => self.resource().role = Role::Promoted,
            Task::MigrateTo if self.status[self.node].is_unclean() => {
                let target = entry.view(&self.status.input.cib).migration_target();
                if let Some(target) = target.and_then(|target| self.status.nodes.find(target)) {
                    self.status.require(self.rsc, Task::Stop, target);
                }
            }
            _ => {}
        }
        if !entry.is_probe() {
            self.status[self.rsc].pending.get_or_insert_with(|| (entry.task.clone(), self.node));
        }
    }

    /// Applies an operation that counts as successful with this exit code.
    fn apply_success(&mut self, entry: &HistoryEntry, code: i32) {
        let resolves_failure = match entry.task {
            _ if code == ocf::NOT_RUNNING => true,
            Task::Start | Task::MigrateFrom | Task::Stop | Task::Promote => true,
            Task::Monitor => self.last_failure.is_some_and(|failure| failure.key.eq_ignore_ascii_case(&entry.key)),
            Task::Demote => self.due == OnFail::Demote,
            _ => false,
        };
        match role_after_success(&entry.task) {
            _ if code == ocf::NOT_RUNNING => {}
            Some(role) => self.resource().role = role,
            None if entry.task == Task::MigrateTo => self.apply_migration(entry, |migration| migration.after_success()),
            None => self.assume_active(),
        }
        let outlasts_success = match self.due {
            OnFail::Stop | OnFail::Fence | OnFail::Migrate | OnFail::Standby => true,
            OnFail::ResetRemote => self.status[self.rsc].reconnect_interval.is_some(),
            _ => false,
        };
        if resolves_failure && !outlasts_success {
            self.clear_reaction();
        }
    }

    /// Applies a failed operation as its `on-fail` says. A fault that will not go away also bans the resource.
    fn apply_fault(&mut self, incident: Incident<'a>, fault: Fault) {
        let (entry, banned) = (incident.entry, self.interchangeable());
        if fault == Fault::Disconnected {
            self.fail_connection();
        }
        let settings = self.status.operations(self.rsc).on(Some(self.node)).settings(
            entry.task.name(),
            entry.interval,
            &entry.task,
        );
        // the restart of its container stops the resource
        let is_left_to_container = settings.on_fail == OnFail::RestartContainer && entry.task == Task::Stop;
        if fault == Fault::AgentMissing {
            if settings.on_fail == OnFail::Ignore {
                incident.note_not_ignored(self.status);
                self.due = OnFail::Migrate;
            }
            self.status.add_location(banned, Some(self.node), -INFINITY);
        } else if settings.on_fail == OnFail::Ignore || is_left_to_container {
            self.ignore_failure(incident);
            if is_left_to_container && self.due <= OnFail::Recover {
                self.due = OnFail::RestartContainer;
            }
            return;
        }
        self.apply_failure(incident, &settings);
        let place = match fault {
            Fault::Refused | Fault::Hard => Some(self.node),
            Fault::Fatal => None,
            Fault::Soft | Fault::Disconnected | Fault::AgentMissing => return,
        };
        incident.note_ban(self.status, banned, place);
        self.status.add_location(banned, place, -INFINITY);
    }

    /// Shows a failure to users, but assumes the expected result.
    fn ignore_failure(&mut self, incident: Incident<'_>) {
        incident.note_ignored(self.status);
        self.apply_success(incident.entry, incident.entry.expected());
        self.resource().flags |= RscFlags::FAILURE_IGNORED;
        incident.record(self.status);
    }

    /// Makes the reaction to a failure due, and assumes the most active role that the operation may have left.
    fn apply_failure(&mut self, incident: Incident<'a>, settings: &Settings) {
        let Incident { rsc, node, entry, code } = incident;
        self.last_failure = Some(entry);
        self.due = self.due.max(settings.on_fail);
        // in an asymmetric cluster, an agent need not be installed on every node
        if self.status.options.is_symmetric || code != ocf::NOT_INSTALLED {
            incident.note_failure(self.status);
            incident.record(self.status);
        }
        match entry.task {
            Task::Stop => self.status.add_location(rsc, Some(node), -INFINITY),
            Task::MigrateTo => self.apply_migration(entry, |migration| Some(migration.after_failure_on_source())),
            Task::MigrateFrom => self.apply_migration(entry, |migration| Some(migration.after_failure_on_target())),
            Task::Promote => self.resource().role = Role::Promoted,
            Task::Demote if settings.on_fail == OnFail::Block => {
                self.resource().role = Role::Promoted;
                self.resource().next_role = Role::Stopped;
            }
            Task::Demote if code == ocf::NOT_RUNNING => self.resource().role = self.active_role(),
            Task::Demote => self.resource().role = Role::Unpromoted,
            _ => {}
        }
        if entry.is_probe() && code == ocf::NOT_INSTALLED {
            self.resource().role = Role::Stopped;
        } else {
            self.assume_active();
        }
        self.limit_next_role(settings.role_after_failure);
    }

    /// Applies the role that a resource gets after a failure. A stopped one is banned from all nodes.
    fn limit_next_role(&mut self, role: Role) {
        let resource = self.resource();
        if role != Role::Started {
            resource.next_role = resource.next_role.max(role);
        }
        if role == Role::Stopped {
            let top = self.status.resources.top_level(self.rsc);
            let banned = if self.status[top].is_anonymous_clone() { top } else { self.rsc };
            Incident::note_kept_stopped(self.status, banned);
            ban_everywhere(self.status, banned);
        }
    }

    /// Applies what `judge` finds out about the migration that an entry belongs to.
    fn apply_migration(&mut self, entry: &HistoryEntry, judge: fn(&Migration<'_>) -> Option<Aftermath>) {
        let (rsc, node) = (self.rsc, self.node);
        let Some(aftermath) = Migration::of(self.status, rsc, node, entry).as_ref().and_then(judge) else { return };
        self.resource().role = if aftermath == Aftermath::Moved { Role::Stopped } else { Role::Started };
        match aftermath {
            Aftermath::ActiveHere => {}
            Aftermath::Unprobed { target } => {
                // Even a probe that finds nothing changes the plan: the resource then runs nowhere.
                let is_meant = self.status[rsc].is(RscFlags::MANAGED) && !self.status[rsc].is_connection;
                if is_meant && self.status.depart(Departure::EvidenceOutlivesHistory, rsc, Some(target)) {
                    let (remedy, basis) = (Remedy::Probe, Basis::History);
                    self.status.unsettled.push(Unsettled { rsc, node: target, remedy, basis, doubt: None });
                }
            }
            Aftermath::Moved | Aftermath::Stranded => self.resource().dangling_migrations.insert(0, node),
            Aftermath::AlsoActive { on, has_failed } => add_running(self.status, rsc, on, has_failed),
            Aftermath::LeftBehind { on } => {
                add_running(self.status, rsc, on, false);
                self.status.require(rsc, Task::Stop, on);
                self.status.depart(Departure::InterruptedMigrationsEndCleanly, rsc, Some(on));
            }
            Aftermath::UnderWay { source, target } => {
                add_running(self.status, rsc, target, false);
                self.resource().partial_migration = Some((source, target));
            }
            Aftermath::Broken => {
                self.resource().flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
                self.resource().flags.remove(RscFlags::ALLOW_MIGRATE);
            }
        }
    }

    /// Marks the managed connection to the node as failed.
    fn fail_connection(&mut self) {
        let connection = self.status[self.node].connection.filter(|_| self.status.is_guest_or_remote(self.node));
        if let Some(connection) = connection.filter(|connection| self.status[*connection].is(RscFlags::MANAGED)) {
            self.status[connection].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
        }
    }

    fn clear_reaction(&mut self) {
        self.due = OnFail::Ignore;
        self.resource().next_role = Role::Unknown;
    }

    /// Makes the resource active unless it is.
    fn assume_active(&mut self) {
        if self.status[self.rsc].role < Role::Started {
            self.resource().role = self.active_role();
        }
    }

    /// Returns the role of the resource while it is active but not promoted.
    fn active_role(&self) -> Role {
        let top = self.status.resources.top_level(self.rsc);
        if self.status[top].is(RscFlags::PROMOTABLE) { Role::Unpromoted } else { Role::Started }
    }

    /// Returns what a ban applies to: the whole clone for an anonymous instance, or else the resource.
    fn interchangeable(&self) -> RscId {
        if self.status[self.rsc].is(RscFlags::UNIQUE) { self.rsc } else { self.status.resources.top_level(self.rsc) }
    }

    fn resource(&mut self) -> &mut Resource {
        &mut self.status[self.rsc]
    }
}
