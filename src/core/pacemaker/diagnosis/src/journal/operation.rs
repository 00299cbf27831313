//! An entry of a resource's history, and what it says about the instance.

use super::{Cause, Level, Millis, Origin, Place, fact::shorten};
use core_agents::{ExecStatus, ocf};
use core_cib_model::status::OperationEntry;
use core_messages::controller::TransitionKey;
use core_secrets::Quoter;
use core_status::{Task, split_operation_key};

/// The task of a probe in the journal, which has no intervals.
pub(super) const PROBE: &str = "probe";

/// Age from which a result is old news, such as one from another partition. The clocks of nodes may differ a little.
const FRESH_MAX: Millis = 3000;
/// Age from which a result has been held up on its way, for example by a short split.
const PROMPT_MAX: Millis = 1000;

/// An entry of a resource's history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The resource.
    pub resource: String,
    /// The node in whose history it is.
    pub node: String,
    /// What is done.
    pub task: Task,
    /// The interval in milliseconds; 0 if it does not recur.
    pub interval: u32,
    /// The exit code; `None` while it runs.
    pub code: Option<i32>,
    /// The agent's reason for a failure.
    pub reason: Option<String>,
    pub(super) status: ExecStatus,
    /// The executor's number of it.
    pub(super) call: i32,
    /// When it began by the clock of its node, in seconds since 1970.
    pub(super) began: Option<i64>,
    /// Its duration in milliseconds.
    pub(super) took: i64,
    /// Its time in the executor's queue in milliseconds.
    pub(super) queued: i64,
    /// The limit of its duration, if the history lacks the real one.
    pub(super) took_max: Option<Millis>,
    /// Whether the same recurring operation has had an earlier result.
    pub(super) has_run_before: bool,
    /// The node to which the resource migrates.
    pub(super) target: Option<String>,
    pub(super) key: Option<TransitionKey>,
}

impl Operation {
    /// Reads an entry in the history of a node. One without an exit code counts as failed, as it does for the controller.
    pub(super) fn read(entry: OperationEntry<'_>, node: &str, quoter: &Quoter<'_>) -> Option<Operation> {
        let (resource, task, interval) = split_operation_key(entry.key()?)?;
        let status = ExecStatus::of(entry.status().unwrap_or(0));
        Some(Operation {
            resource: resource.to_owned(),
            node: node.to_owned(),
            task: Task::of(task),
            interval,
            code: (status != ExecStatus::Pending).then(|| entry.code().unwrap_or(-1)),
            reason: quoter.exit_reason(entry),
            status,
            call: entry.call().unwrap_or(-1),
            began: entry.changed_at(),
            took: entry.duration().unwrap_or(0).max(0).into(),
            queued: entry.queue_time().unwrap_or(0).into(),
            took_max: None,
            has_run_before: false,
            target: entry.migration_target().map(str::to_owned),
            key: entry.transition_key().and_then(TransitionKey::parse).filter(|key| key.transition >= 0),
        })
    }

    pub(super) fn place(&self) -> Place {
        Place { resource: self.resource.clone(), node: self.node.clone() }
    }

    /// Returns the level that a monitor has found. Returns `None` if it has failed.
    pub(super) fn found_level(&self) -> Option<Level> {
        match self.code? {
            _ if self.status != ExecStatus::Done => None,
            ocf::OK | ocf::DEGRADED => Some(Level::Started),
            ocf::PROMOTED | ocf::DEGRADED_PROMOTED => Some(Level::Promoted),
            ocf::NOT_RUNNING => Some(Level::Down),
            ocf::NOT_INSTALLED | ocf::INVALID_PARAMETER if self.interval == 0 => Some(Level::Down),
            _ => None,
        }
    }

    /// Returns the agent's reason for its result, or else what the result means.
    pub(super) fn describe_result(&self) -> String {
        match (&self.reason, self.status) {
            (Some(reason), _) => shorten(reason),
            (None, ExecStatus::Done | ExecStatus::Error) => ocf::describe(self.code.unwrap_or(-1)).to_owned(),
            (None, other) => other.name().to_lowercase(),
        }
    }

    /// Returns whether its result has only just come about.
    pub(super) fn is_fresh(&self, now: Millis) -> bool {
        self.is_younger(FRESH_MAX, now)
    }

    /// Returns the longest time that can have passed since it began, or `None` if its result is no longer fresh.
    pub(super) fn time_since_begin(&self, now: Millis) -> Option<Millis> {
        if self.is_younger(PROMPT_MAX, now) {
            return Some(self.took);
        }
        if self.is_fresh(now) { self.began.map(|began| now - began * 1000) } else { None }
    }

    fn is_younger(&self, age: Millis, now: Millis) -> bool {
        // the time is in whole seconds
        self.began.is_some_and(|began| began.saturating_mul(1000).saturating_add(1000 + self.took + age) >= now)
    }

    /// Returns the name of its task as users know it.
    pub(super) fn task_name(&self) -> &str {
        if self.task == Task::Monitor && self.interval == 0 { PROBE } else { self.task.name() }
    }

    /// Returns its failure as a cause.
    pub(super) fn as_cause(&self) -> Cause {
        let reason = format!("its {} failed on {}: '{}'", self.task_name(), self.node, self.describe_result());
        Cause::direct(Origin::Failure, &self.place(), reason)
    }
}
