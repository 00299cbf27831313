//! Replays the operations of a resource on a node, oldest first.

use super::{HistoryEntry, PENDING};
use crate::{NodeId, OnFail, Role, RscFlags, RscId, Status, Task, operation::is_probe};
use core_agents::ocf;
use core_types::Level;
use core_values::INFINITY;

/// Numbers of statuses. The history can also have unknown ones.
mod status {
    use core_agents::ExecStatus;

    pub(super) const DONE: i32 = ExecStatus::Done as i32;
    pub(super) const CANCELLED: i32 = ExecStatus::Cancelled as i32;
    pub(super) const NOT_SUPPORTED: i32 = ExecStatus::NotSupported as i32;
    pub(super) const ERROR: i32 = ExecStatus::Error as i32;
    pub(super) const ERROR_HARD: i32 = ExecStatus::ErrorHard as i32;
    pub(super) const ERROR_FATAL: i32 = ExecStatus::ErrorFatal as i32;
    pub(super) const NOT_INSTALLED: i32 = ExecStatus::NotInstalled as i32;
    pub(super) const NOT_CONNECTED: i32 = ExecStatus::NotConnected as i32;
    pub(super) const NO_FENCE_DEVICE: i32 = ExecStatus::NoFenceDevice as i32;
    pub(super) const NO_SECRETS: i32 = ExecStatus::NoSecrets as i32;
}

/// The state of a replay.
#[derive(Debug)]
pub(super) struct Replay {
    rsc: RscId,
    node: NodeId,
    /// The worst reaction that is still due.
    pub(super) on_fail: OnFail,
    /// Key of the last failed operation.
    last_failure: Option<String>,
}

impl HistoryEntry {
    /// Returns whether the operation is a monitor without an interval.
    pub(crate) fn is_probe(&self) -> bool {
        is_probe(self.task.name(), self.interval)
    }

    /// Returns whether a probe shows that the resource cannot run on the node, and therefore that it is stopped
    /// (`pcmk_xe_mask_probe_failure()`).
    #[must_use]
    pub fn is_impossible_probe(&self) -> bool {
        self.is_probe()
            && (matches!(self.code, ocf::NOT_INSTALLED | ocf::INVALID_PARAMETER)
                || self.status == status::NOT_INSTALLED)
    }
}

impl Replay {
    pub(super) fn new(rsc: RscId, node: NodeId) -> Replay {
        Replay { rsc, node, on_fail: OnFail::Ignore, last_failure: None }
    }

    /// Updates the resource's role, failures and bans for one operation of its history (`unpack_rsc_op()`). Skips
    /// notifications, `meta-data`, unknown statuses and expired failures.
    pub(super) fn apply(&mut self, cluster: &mut Status, entry: &HistoryEntry) {
        let (rsc, node) = (self.rsc, self.node);
        let is_known_status = (PENDING..=status::NO_SECRETS).contains(&entry.status);
        if !is_known_status || matches!(entry.task, Task::Notify | Task::MetaData) {
            return;
        }
        let banned = if cluster[rsc].is(RscFlags::UNIQUE) { rsc } else { cluster.top_level(rsc) };
        let is_expired = entry.status != status::NOT_INSTALLED && cluster.check_expiry(rsc, node, entry);
        let expected = entry.expected_code.unwrap_or(-1);
        let (code, status) = self.remap_result(cluster, entry, expected);
        let is_impossible = !cluster.is_bundled(rsc) && entry.is_impossible_probe();
        if is_expired && is_impossible && entry.code != expected {
            if cluster[rsc].role <= Role::Stopped {
                cluster[rsc].role = Role::Unknown;
            }
            return;
        }
        if is_expired && code != expected {
            if entry.interval == 0 {
                cluster.note_expired_failure(node, entry, code);
                return;
            }
            if cluster[node].online && !cluster[node].unclean {
                // the monitor must be scheduled again, which a changed digest causes
                cluster.note_expired_failure(node, entry, code);
                cluster.expired.insert(entry.element);
                return;
            }
        }
        if is_impossible {
            cluster.note(Level::Notice, "unpack_rsc_op", |cluster| {
                let (result, rsc, node) = (ocf::describe(entry.code), &cluster[rsc].id, &cluster[node].name);
                format!("Treating probe result '{result}' for {rsc} on {node} as 'not running'")
            });
            self.update_role(cluster, entry, expected);
            cluster.record_failure(rsc, node, entry);
            cluster.add_location(banned, Some(node), -INFINITY);
            return;
        }
        match status {
            status::CANCELLED => {}
            PENDING => self.apply_pending(cluster, entry),
            status::DONE => self.update_role(cluster, entry, code),
            status::NOT_INSTALLED => {
                if self.configured_reaction(cluster, entry) == OnFail::Ignore {
                    cluster.note(Level::Warning, "unpack_rsc_op", |cluster| {
                        let (id, node, status) = (&cluster[rsc].id, &cluster[node].name, entry.status);
                        format!(
                            "Cannot ignore failed {} of {id} on {node}: Resource agent doesn't exist | status={status} \
                             rc={code} id={}",
                            entry.task, entry.id
                        )
                    });
                    self.on_fail = OnFail::Migrate;
                }
                cluster.add_location(banned, Some(node), -INFINITY);
                self.apply_failure(cluster, entry, code);
            }
            _ => self.apply_error(cluster, entry, (code, status, expected), banned),
        }
    }

    /// Returns the `on-fail` of an operation.
    fn configured_reaction(&self, cluster: &Status, entry: &HistoryEntry) -> OnFail {
        cluster.operation_settings(self.rsc, entry.task.name(), entry.interval, &entry.task).on_fail
    }

    /// Applies an operation that failed or could not run. `expected` is the exit code that means success. Some errors ban
    /// `banned`, the resource or its clone, from the node.
    fn apply_error(
        &mut self,
        cluster: &mut Status,
        entry: &HistoryEntry,
        (code, status, expected): (i32, i32, i32),
        banned: RscId,
    ) {
        let (rsc, node) = (self.rsc, self.node);
        if status == status::NOT_CONNECTED
            && let Some(connection) = cluster[node].connection.filter(|_| cluster.is_guest_or_remote(node))
            && cluster[connection].is(RscFlags::MANAGED)
        {
            cluster[connection].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
        }
        let reaction = self.configured_reaction(cluster, entry);
        let restarts_container = reaction == OnFail::RestartContainer;
        if reaction == OnFail::Ignore || (restarts_container && entry.task == Task::Stop) {
            cluster.note_ignored_failure(rsc, node, entry, code);
            self.update_role(cluster, entry, expected);
            cluster[rsc].flags |= RscFlags::FAILURE_IGNORED;
            cluster.record_failure(rsc, node, entry);
            if restarts_container && self.on_fail <= OnFail::Recover {
                self.on_fail = reaction;
            }
            return;
        }
        self.apply_failure(cluster, entry, code);
        match status {
            status::ERROR_HARD | status::NO_FENCE_DEVICE | status::NO_SECRETS => {
                cluster.note_ban(banned, Some(node), entry, code);
                cluster.add_location(banned, Some(node), -INFINITY);
            }
            status::ERROR_FATAL => {
                cluster.note_ban(banned, None, entry, code);
                cluster.add_location(banned, None, -INFINITY);
            }
            _ => {}
        }
    }

    /// Applies an operation that has not ended: a start or promotion sets the role, and a migration from an unclean
    /// node requires a stop on its target. Records the first pending operation that is no probe.
    fn apply_pending(&self, cluster: &mut Status, entry: &HistoryEntry) {
        let (rsc, node) = (self.rsc, self.node);
        match entry.task {
            Task::Start => {
                cluster[rsc].flags |= RscFlags::START_PENDING;
                cluster.set_active_role(rsc);
            }
            Task::Promote => cluster[rsc].role = Role::Promoted,
            Task::MigrateTo if cluster[node].unclean => {
                let target = cluster.migration_nodes(entry).1.and_then(|target| cluster.find_node(&target));
                if let Some(target) = target {
                    cluster.demand(rsc, Task::Stop, 0, target, false);
                }
            }
            _ => {}
        }
        if cluster[rsc].pending.is_none() && !entry.is_probe() {
            cluster[rsc].pending = Some((entry.task.clone(), node));
        }
    }

    /// Returns the exit code and status that count for the operation (`remap_operation()`). Updates the role if the
    /// code shows it. Records a degraded monitor as a failure, and blocks the resource after a hard stop failure if its
    /// node cannot be fenced.
    fn remap_result(&mut self, cluster: &mut Status, entry: &HistoryEntry, expected: i32) -> (i32, i32) {
        let (rsc, node) = (self.rsc, self.node);
        let (mut code, mut status) = (entry.code, entry.status);
        if entry.task == Task::Monitor && matches!(code, ocf::DEGRADED | ocf::DEGRADED_PROMOTED) {
            if !cluster[node].shutdown || cluster[node].online {
                cluster.record_failure(rsc, node, entry);
            }
            code = if code == ocf::DEGRADED { ocf::OK } else { ocf::PROMOTED };
        }
        if !cluster.is_bundled(rsc) && entry.is_impossible_probe() {
            (code, status) = (ocf::NOT_RUNNING, status::DONE);
        }
        if !matches!(status, status::DONE | status::ERROR) {
            return (code, status);
        }
        let is_probe = entry.is_probe();
        status = if expected == code { status::DONE } else { status::ERROR };
        match code {
            ocf::OK if is_probe && expected == ocf::NOT_RUNNING => status = status::DONE,
            ocf::OK => {}
            ocf::NOT_RUNNING if is_probe || expected == code || !cluster[rsc].is(RscFlags::MANAGED) => {
                status = status::DONE;
                cluster[rsc].role = Role::Stopped;
                self.on_fail = OnFail::Ignore;
                cluster[rsc].next_role = Role::Unknown;
            }
            ocf::NOT_RUNNING => {}
            ocf::PROMOTED => {
                if is_probe {
                    status = status::DONE;
                }
                cluster[rsc].role = Role::Promoted;
            }
            ocf::FAILED_PROMOTED | ocf::DEGRADED_PROMOTED => {
                cluster[rsc].role = Role::Promoted;
                status = status::ERROR;
            }
            ocf::NOT_CONFIGURED => status = status::ERROR_FATAL,
            ocf::UNIMPLEMENTED if entry.interval > 0 => status = status::NOT_SUPPORTED,
            ocf::UNIMPLEMENTED | ocf::NOT_INSTALLED | ocf::INVALID_PARAMETER | ocf::INSUFFICIENT_PRIVILEGES => {
                // a failed stop that fencing cannot solve is left to an administrator
                if entry.task == Task::Stop && !cluster.can_fence(node) {
                    cluster[rsc].flags.remove(RscFlags::MANAGED);
                    cluster[rsc].flags |= RscFlags::BLOCKED;
                    let (id, name, time) = (&cluster[rsc].id, &cluster[node].name, cluster.time_of(entry));
                    let text = format!(
                        "No further recovery can be attempted for {id} because stop on {name} failed ({}) at {time} | \
                         rc={code} id={}",
                        entry.reason(code),
                        entry.id
                    );
                    cluster.report(Level::Error, "check_recoverable", text);
                }
                status = status::ERROR_HARD;
            }
            _ => status = status::ERROR,
        }
        (code, status)
    }

    /// Sets the role after an operation that counts as successful (`update_resource_state()`). Clears the reaction to
    /// earlier failures if the operation resolves them.
    fn update_role(&mut self, cluster: &mut Status, entry: &HistoryEntry, code: i32) {
        let rsc = self.rsc;
        let is_impossible = !cluster.is_bundled(rsc) && entry.is_impossible_probe();
        let mut clears_failure = true;
        match entry.task {
            _ if code == ocf::NOT_INSTALLED || is_impossible => {
                cluster[rsc].role = Role::Stopped;
                clears_failure = false;
            }
            _ if code == ocf::NOT_RUNNING => {}
            Task::Monitor => {
                clears_failure = self.last_failure.as_ref().is_some_and(|key| key.eq_ignore_ascii_case(&entry.key));
                if cluster[rsc].role < Role::Started {
                    cluster.set_active_role(rsc);
                }
            }
            Task::Start | Task::MigrateFrom => cluster[rsc].role = Role::Started,
            Task::Stop => cluster[rsc].role = Role::Stopped,
            Task::Promote => cluster[rsc].role = Role::Promoted,
            Task::Demote => {
                clears_failure = self.on_fail == OnFail::Demote;
                cluster[rsc].role = Role::Unpromoted;
            }
            Task::MigrateTo => {
                cluster.apply_migration(rsc, self.node, entry);
                clears_failure = false;
            }
            _ => {
                if cluster[rsc].role < Role::Started {
                    cluster.set_active_role(rsc);
                }
                clears_failure = false;
            }
        }
        if clears_failure {
            self.clear_failure(cluster);
        }
    }

    /// Resets the pending `on-fail` reaction and the next role after a success. Keeps `stop`, `fence`, `migrate` and
    /// `standby`, and the reset of a remote node with a reconnect interval.
    fn clear_failure(&mut self, cluster: &mut Status) {
        match self.on_fail {
            OnFail::Stop | OnFail::Fence | OnFail::Migrate | OnFail::Standby => return,
            OnFail::ResetRemote if cluster[self.rsc].reconnect_interval > 0 => return,
            _ => {}
        }
        self.on_fail = OnFail::Ignore;
        cluster[self.rsc].next_role = Role::Unknown;
    }

    /// Records a failed operation and keeps the most severe `on-fail` reaction (`unpack_rsc_op_failure()`). Sets the
    /// role that the failure leaves. Bans the resource from the node after a failed stop, and from all nodes if it must
    /// stay stopped.
    fn apply_failure(&mut self, cluster: &mut Status, entry: &HistoryEntry, code: i32) {
        let (rsc, node) = (self.rsc, self.node);
        self.last_failure = Some(entry.key.clone());
        // in an asymmetric cluster, an agent need not be installed on every node
        if cluster.options.is_symmetric || code != ocf::NOT_INSTALLED {
            cluster.note_failure(rsc, node, entry, code);
            cluster.record_failure(rsc, node, entry);
        }
        let settings = cluster.operation_settings(rsc, entry.task.name(), entry.interval, &entry.task);
        self.on_fail = self.on_fail.max(settings.on_fail);
        match entry.task {
            Task::Stop => cluster.add_location(rsc, Some(node), -INFINITY),
            Task::MigrateTo => cluster.apply_failed_migration_to(rsc, node, entry),
            Task::MigrateFrom => cluster.apply_failed_migration_from(rsc, node, entry),
            Task::Promote => cluster[rsc].role = Role::Promoted,
            Task::Demote if settings.on_fail == OnFail::Block => {
                cluster[rsc].role = Role::Promoted;
                cluster[rsc].next_role = Role::Stopped;
            }
            Task::Demote if code == ocf::NOT_RUNNING => cluster[rsc].role = Role::Stopped,
            Task::Demote => cluster[rsc].role = Role::Unpromoted,
            _ => {}
        }
        if entry.is_probe() && code == ocf::NOT_INSTALLED {
            cluster[rsc].role = Role::Stopped;
        } else if cluster[rsc].role < Role::Started {
            cluster.set_active_role(rsc);
        }
        let role = settings.role_after_failure;
        if role != Role::Started && cluster[rsc].next_role < role {
            cluster[rsc].next_role = role;
        }
        if role == Role::Stopped {
            let top = cluster.top_level(rsc);
            let banned = if cluster[top].is_anonymous_clone() { top } else { rsc };
            cluster.note(Level::Notice, "unpack_rsc_op_failure", |cluster| {
                format!("{} will not be started under current conditions", cluster[banned].id)
            });
            cluster.ban_everywhere(banned);
        }
    }
}

impl Status {
    /// Sets the role of an active resource that is not known to be promoted (`set_active()`).
    fn set_active_role(&mut self, rsc: RscId) {
        let is_promotable = self[self.top_level(rsc)].is(RscFlags::PROMOTABLE);
        self[rsc].role = if is_promotable { Role::Unpromoted } else { Role::Started };
    }
}
