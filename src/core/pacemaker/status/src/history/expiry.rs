//! Failures that are forgotten after a time, or because the configuration changed.

use super::HistoryEntry;
use crate::{Change, DeferredCheck, Failures, NodeId, RequiredAction, RscId, Status, Task};
use core_agents::ocf;

/// Why a fail count is reset after a change of the configuration.
pub const PARAMETER_CHANGE: &str = "resource parameters have changed";

impl Status {
    /// Returns whether an operation's result has expired by `failure-timeout` (`check_operation_expiry()`). A probe
    /// that found a definite state never expires. Requires that the fail count is reset if it expired, or if the
    /// resource's parameters changed since its last failure.
    pub(super) fn check_expiry(&mut self, rsc: RscId, node: NodeId, entry: &HistoryEntry) -> bool {
        let now = self.input.now.timestamp();
        let is_last_failure = entry.is_last_failure();
        let (mut is_expired, mut reset, mut unexpired) = (false, None, 0);
        let timeout = self[rsc].failure_timeout;
        if let Some(changed) = entry.changed.filter(|_| timeout > 0) {
            is_expired = now >= changed.saturating_add(timeout) && !self.ignores_timeout(rsc, entry);
            let failures = self.fail_count(node, rsc, Failures::Effective, Some(entry));
            unexpired = failures.count;
            let end = failures.last.saturating_add(timeout).saturating_add(1);
            if unexpired > 0 && now < end {
                self.recheck_at(end);
            }
        }
        if is_expired {
            if self.fail_count(node, rsc, Failures::All, Some(entry)).count != 0 {
                is_expired = unexpired == 0;
                reset = is_expired.then_some("it expired");
            } else if is_last_failure && self[rsc].reconnect_interval > 0 {
                reset = Some("reconnect interval is set");
            }
        }
        if !is_expired && is_last_failure && self.has_changed_since(rsc, node, entry) {
            reset = Some(PARAMETER_CHANGE);
        }
        if let Some(reason) = reset {
            self.note_reset(rsc, node, reason);
            self.demand(rsc, Task::ClearFailCount, 0, node, false);
            let remote = self.find_node(&self[rsc].id).filter(|_| self[rsc].reconnect_interval > 0);
            if let Some(remote) = remote.filter(|_| self.options.fencing_enabled) {
                self.demands.push(RequiredAction::AfterFencing(remote));
            }
        }
        let has_useful_result = entry.is_probe()
            && matches!(
                entry.code,
                ocf::OK | ocf::NOT_RUNNING | ocf::PROMOTED | ocf::DEGRADED | ocf::DEGRADED_PROMOTED
            );
        is_expired && !has_useful_result
    }

    /// Returns whether a failed connection must be remembered until its node was fenced (`should_ignore_failure_timeout()`).
    fn ignores_timeout(&self, rsc: RscId, entry: &HistoryEntry) -> bool {
        self[rsc].reconnect_interval > 0
            && self.options.fencing_enabled
            && entry.interval > 0
            && entry.task == Task::Monitor
            && self.find_node(&self[rsc].id).is_some_and(|remote| !self[remote].was_fenced)
    }

    /// Returns whether the resource's parameters changed since a start or monitor failed
    /// (`should_clear_for_param_change()`). If they depend on a container's node, queues a [`DeferredCheck`] and
    /// returns false.
    fn has_changed_since(&mut self, rsc: RscId, node: NodeId, entry: &HistoryEntry) -> bool {
        if !matches!(entry.task, Task::Start | Task::Monitor) {
            return false;
        }
        if self.needs_host_name(rsc) {
            // its parameters depend on where the container will run
            self.deferred_checks.push(DeferredCheck { rsc, node, entry: entry.clone(), is_failure: true });
            return false;
        }
        !matches!(self.compare_digests(rsc, entry, node).change, Change::None | Change::Unknown)
    }

    /// Records a time in seconds since 1970 at which the result may change (`pe__update_recheck_time()`). Keeps the
    /// earliest one in the future.
    pub fn recheck_at(&mut self, time: i64) {
        if time > self.input.now.timestamp() {
            self.recheck_by = Some(self.recheck_by.map_or(time, |known| known.min(time)));
        }
    }

    /// Returns the first time in seconds since 1970 at which the result may change.
    #[must_use]
    pub fn recheck_by(&self) -> Option<i64> {
        let rules = self.next_change.get().map(|time| time.timestamp());
        self.recheck_by.into_iter().chain(rules).filter(|time| *time > self.input.now.timestamp()).min()
    }
}
