//! Failures that are forgotten after a time, or because the configuration changed.

use crate::{
    DeferredCheck, Difference, Digests, Failures, HistoryEntry, NodeIndex, OnFail, RequiredAction, RscFlags, RscId,
    Status, Task,
};
use core_agents::{ExecStatus, ocf};
use core_messages::departure::Departure;
use core_types::Change;

/// Why a fail count is reset after a change of the configuration.
pub const PARAMETER_CHANGE: &str = "resource parameters have changed";

/// What `failure-timeout` makes of a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Age {
    /// It counts, because it is young or a later failure keeps the fail count alive.
    Current,
    /// It has expired, and there is no fail count.
    Expired,
    /// It has expired together with the fail count.
    ExpiredWithCount,
}

/// Returns whether a result has expired. A probe that found a definite state never does, and neither does a missing agent.
/// Requires that the fail count is reset if it has expired, or if the resource's parameters changed since its last failure.
pub(super) fn has_expired(status: &mut Status, rsc: RscId, node: NodeIndex, entry: &HistoryEntry) -> bool {
    if entry.status == ExecStatus::NotInstalled as i32 {
        return false;
    }
    let age = age_of(status, rsc, node, entry);
    let reset = match age {
        Age::ExpiredWithCount => Some("it expired"),
        _ if !entry.is_last_failure() => None,
        Age::Expired if status[rsc].reconnect_interval.is_some() => Some("reconnect interval is set"),
        Age::Expired => expires_without_fail_count(status, entry).then_some("it expired"),
        Age::Current => has_changed_since(status, rsc, node, entry).then_some(PARAMETER_CHANGE),
    };
    if let Some(reason) = reset {
        reset_fail_count(status, rsc, node, reason);
    }
    let is_definite =
        matches!(entry.code, ocf::OK | ocf::NOT_RUNNING | ocf::PROMOTED | ocf::DEGRADED | ocf::DEGRADED_PROMOTED);
    age != Age::Current && !(entry.is_probe() && is_definite)
}

/// Returns whether a result is cleared at its expiry even without a fail count. Each transition would start a failed monitor again.
fn expires_without_fail_count(status: &Status, entry: &HistoryEntry) -> bool {
    entry.is_last_failure() && entry.interval > 0 && status.has(Change::UncountedFailuresExpire)
}

/// Returns the age of a result, and records when it or its fail count will expire.
fn age_of(status: &mut Status, rsc: RscId, node: NodeIndex, entry: &HistoryEntry) -> Age {
    let Some((changed, timeout)) = entry.changed.zip(status[rsc].failure_timeout) else { return Age::Current };
    let timeout = timeout.as_secs().cast_signed();
    let alive = status.fail_count(node, rsc, Failures::Effective, Some(entry));
    let is_young = status.input.now.timestamp() < changed.saturating_add(timeout);
    if alive.count > 0 {
        status.recheck.add(alive.last.saturating_add(timeout).saturating_add(1));
    } else if is_young && expires_without_fail_count(status, entry) {
        status.recheck.add(changed.saturating_add(timeout).saturating_add(1));
    }
    let is_current = is_young || alive.count != 0 || ignores_timeout(status, rsc, entry);
    if is_current {
        Age::Current
    } else if (awaits_recovery(status, rsc, node, entry) || guest_awaits_recovery(status, rsc, node, entry))
        && status.depart(Departure::FailuresAwaitRecovery, rsc, Some(node))
    {
        status.recheck.overdue.push(rsc);
        Age::Current
    } else if let count = status.recorded_failures(node, rsc).count
        && count != 0
    {
        status.note_failures(node, rsc, count, false);
        Age::ExpiredWithCount
    } else {
        Age::Expired
    }
}

/// Requires that a fail count is reset. A connection that is then tried again waits until its remote node is fenced.
fn reset_fail_count(status: &mut Status, rsc: RscId, node: NodeIndex, reason: &str) {
    status.note_reset(rsc, node, reason);
    status.require(rsc, Task::ClearFailCount, node);
    let reconnects = status[rsc].reconnect_interval.is_some() && status.options.fencing_enabled;
    if let Some(remote) = status.nodes.find(&status[rsc].id).filter(|_| reconnects) {
        status.demands.push(RequiredAction::AfterFencing(remote));
    }
}

/// Returns whether a failed connection must be remembered until its node was fenced.
fn ignores_timeout(status: &Status, rsc: RscId, entry: &HistoryEntry) -> bool {
    status[rsc].reconnect_interval.is_some()
        && status.options.fencing_enabled
        && entry.interval > 0
        && entry.task == Task::Monitor
        && status.nodes.find(&status[rsc].id).is_some_and(|remote| !status[remote].remote.was_fenced)
}

/// Returns whether a result is a failure whose recovery has yet to begin. After a failed action, the resource may be active,
/// however long ago that was. A monitor reports only changes, so its failure must count if no DC has seen it. A probe without
/// a connection may be the only sign that the connection has failed, and would fail again.
fn awaits_recovery(status: &Status, rsc: RscId, node: NodeIndex, entry: &HistoryEntry) -> bool {
    let is_failure = !matches!(entry.code, ocf::OK | ocf::DEGRADED | ocf::DEGRADED_PROMOTED);
    if !is_failure || !status[rsc].is(RscFlags::MANAGED) {
        return false;
    }

    let others = siblings(status, entry);

    // After a failed migration, the source still counts as active, and the controller's evidence has the target probed. Tools get
    // no evidence, but must show the same plan. The migration has ended the monitors, so their entries would hide a dead source.
    let is_ended_monitor = |other: &HistoryEntry| other.interval > 0 && other.call < entry.call;
    let has_evidence = status.options.safeguards.is_on(Departure::EvidenceOutlivesHistory);
    if entry.task == Task::MigrateTo && has_evidence && !others.iter().any(is_ended_monitor) {
        return false;
    }

    let is_disconnected = entry.is_probe() && entry.status == ExecStatus::NotConnected as i32;
    let is_open = if entry.task == Task::Monitor && !is_disconnected {
        let is_unseen = entry.interval > 0 && entry.is_last_failure() && status.recorded_failures(node, rsc).count == 0;
        // The plan that repeats a container's monitor also connects to the dead guest. Meanwhile, the failure would expire again.
        let has_guest = entry.interval > 0 && status.guest_connection(rsc).is_some();

        (is_unseen || has_guest)
            && others.iter().all(|other| (other.call, other.changed) <= (entry.call, entry.changed))
    } else {
        others.iter().all(|other| other.interval > 0 || other.call <= entry.call)
    };

    let on_fail =
        || status.operations(rsc).on(Some(node)).settings(entry.task.name(), entry.interval, &entry.task).on_fail;
    is_open && !matches!(on_fail(), OnFail::Ignore | OnFail::Block)
}

/// Returns whether a result belongs to a guest's container whose last failure awaits its recovery. If it expired, the reset of the
/// fail count would erase that failure while the guest's connection stops.
fn guest_awaits_recovery(status: &Status, rsc: RscId, node: NodeIndex, entry: &HistoryEntry) -> bool {
    let is_open = |other: &HistoryEntry| other.is_last_failure() && awaits_recovery(status, rsc, node, other);
    status.guest_connection(rsc).is_some() && siblings(status, entry).iter().any(is_open)
}

/// Returns all results of the same resource on the same node, including this one.
fn siblings(status: &Status, entry: &HistoryEntry) -> Vec<HistoryEntry> {
    let cib = &status.input.cib;
    let elements = cib.parent(entry.element).into_iter().flat_map(|history| cib.elements(history));
    elements.filter_map(|other| HistoryEntry::read(&status.input, other)).collect()
}

/// Returns whether the resource's parameters changed since a start or monitor failed. If they depend on a container's node, queues a [`DeferredCheck`] and
/// returns false.
fn has_changed_since(status: &mut Status, rsc: RscId, node: NodeIndex, entry: &HistoryEntry) -> bool {
    if !matches!(entry.task, Task::Start | Task::Monitor) {
        return false;
    }
    if status.needs_host_name(rsc) {
        // its parameters depend on where the container will run
        status.demands.defer(DeferredCheck { rsc, node, entry: entry.clone(), is_failure: true });
        return false;
    }

    let digests = Digests::compare(status, rsc, entry, node);
    digests.note_change(status, rsc, entry, node);
    !matches!(digests.change, Difference::None | Difference::Unknown)
}
