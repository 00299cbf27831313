//! Decides what the result of one operation means.

use crate::{HistoryEntry, Role, Task, is_probe};
use core_agents::{ExecStatus, ocf};
use core_types::{Change, Release};

/// What an operation says about its resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Nothing.
    Cancelled,
    /// The operation has not ended.
    Pending,
    Success,
    /// A probe shows that the resource cannot run on the node, so it is stopped there.
    CannotRunHere,
    Failure(Fault),
}

/// Why an operation failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// Another attempt may work.
    Soft,
    /// The connection to the remote node was lost.
    Disconnected,
    /// The agent is not installed on the node. `on-fail="ignore"` does not apply.
    AgentMissing,
    /// The agent says that it cannot work on the node.
    Refused,
    /// The executor says that the operation cannot work on the node.
    Hard,
    /// The operation cannot work on any node.
    Fatal,
}

/// The meaning of a recorded result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Reading {
    pub(super) verdict: Verdict,
    /// The exit code that counts.
    pub(super) code: i32,
    /// The role that the exit code shows, whatever the operation was.
    pub(super) role: Option<Role>,
    /// Whether a monitor reports that the resource works, but not well. Users see that as a failure.
    pub(super) is_degraded: bool,
}

impl HistoryEntry {
    /// Returns whether the operation is a monitor without an interval.
    pub(crate) fn is_probe(&self) -> bool {
        is_probe(self.task.name(), self.interval)
    }

    /// Returns whether a probe shows that the resource cannot run on the node, and therefore that it is stopped.
    #[must_use]
    pub fn is_impossible_probe(&self) -> bool {
        self.is_probe() && core_agents::is_impossible(self.status, self.code)
    }

    /// Returns whether the operation is one that changes or checks a resource's state, and has a result that an agent can have.
    fn is_about_state(&self) -> bool {
        let is_known = self.task.is_role_change()
            || matches!(self.task, Task::Monitor | Task::Start | Task::Stop | Task::MigrateTo | Task::MigrateFrom)
            || self.task.name() == "asyncmon";
        is_known && u8::try_from(self.code).is_ok() && self.status != ExecStatus::Cancelled as i32
    }

    /// Returns the exit code that means success, or -1 if the entry does not say.
    pub(crate) fn expected(&self) -> i32 {
        self.expected_code.unwrap_or(-1)
    }
}

impl Reading {
    /// Interprets an entry. Returns `None` for notifications, `meta-data` and unknown statuses, which say nothing.
    pub(super) fn of(entry: &HistoryEntry, release: Release, is_managed: bool, is_bundled: bool) -> Option<Reading> {
        let is_known = (ExecStatus::Pending as i32..=ExecStatus::NoSecrets as i32).contains(&entry.status);
        if !is_known || matches!(entry.task, Task::Notify | Task::MetaData) {
            return None;
        }
        if release.has(Change::OnlyKnownResultsCount) && !entry.is_about_state() {
            return None;
        }
        let code = match (entry.task == Task::Monitor || release.has(Change::DegradedAlwaysSucceeds), entry.code) {
            (true, ocf::DEGRADED) => ocf::OK,
            (true, ocf::DEGRADED_PROMOTED) => ocf::PROMOTED,
            (_, code) => code,
        };
        let is_degraded = code != entry.code;
        if entry.is_impossible_probe() && !is_bundled {
            let role = Some(Role::Stopped);
            return Some(Reading { verdict: Verdict::CannotRunHere, code: ocf::NOT_RUNNING, role, is_degraded });
        }
        let (verdict, role) = match ExecStatus::of(entry.status) {
            ExecStatus::Done | ExecStatus::Error => read_exit_code(entry, code, is_managed),
            ExecStatus::Pending => (Verdict::Pending, None),
            ExecStatus::Cancelled => (Verdict::Cancelled, None),
            ExecStatus::NotConnected => (Verdict::Failure(Fault::Disconnected), None),
            ExecStatus::NotInstalled => (Verdict::Failure(Fault::AgentMissing), None),
            ExecStatus::ErrorHard | ExecStatus::NoFenceDevice | ExecStatus::NoSecrets => {
                (Verdict::Failure(Fault::Hard), None)
            }
            ExecStatus::ErrorFatal => (Verdict::Failure(Fault::Fatal), None),
            _ => (Verdict::Failure(Fault::Soft), None),
        };
        Some(Reading { verdict, code, role, is_degraded })
    }
}

/// Returns what the exit code of an agent means, and the role that it shows. A probe accepts each definite state.
fn read_exit_code(entry: &HistoryEntry, code: i32, is_managed: bool) -> (Verdict, Option<Role>) {
    let (is_expected, is_probe) = (code == entry.expected(), entry.is_probe());
    let soft = Verdict::Failure(Fault::Soft);
    match code {
        ocf::OK if is_expected || (is_probe && entry.expected() == ocf::NOT_RUNNING) => (Verdict::Success, None),
        ocf::NOT_RUNNING if is_expected || is_probe || !is_managed => (Verdict::Success, Some(Role::Stopped)),
        ocf::PROMOTED if is_expected || is_probe => (Verdict::Success, Some(Role::Promoted)),
        ocf::PROMOTED | ocf::FAILED_PROMOTED | ocf::DEGRADED_PROMOTED => (soft, Some(Role::Promoted)),
        ocf::NOT_CONFIGURED => (Verdict::Failure(Fault::Fatal), None),
        ocf::UNIMPLEMENTED if entry.interval > 0 => (soft, None),
        ocf::UNIMPLEMENTED | ocf::NOT_INSTALLED | ocf::INVALID_PARAMETER | ocf::INSUFFICIENT_PRIVILEGES => {
            (Verdict::Failure(Fault::Refused), None)
        }
        _ => (soft, None),
    }
}
