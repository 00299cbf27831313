//! Work that an earlier executor left behind when it ended. The reference has no counterpart.
//!
//! Agents and systemd's jobs run on without their executor. A probe would not see a resource that is still starting, and the
//! cluster would start it on another node, too. So the daemon keeps a record of each [`Work`], and its successor passes the
//! records to [`Executor::inherit`].

use super::operation::unsigned_millis;
use super::{Action, Executor, Now, OperationId};
use core_types::Level;
use std::time::Duration;

/// Something that changes a resource and would outlive the executor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Work {
    /// Name of the resource.
    pub resource: String,
    /// What does the work.
    pub worker: Worker,
}

/// What changes a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Worker {
    /// An agent's process.
    Agent {
        /// The time that it may still run; `None` for no limit.
        timeout: Option<Duration>,
        /// Whether its whole process group is killed after that time.
        kills_group: bool,
    },
    /// The job of systemd with this path.
    Job(String),
}

impl Executor {
    /// Returns the work of an operation that the daemon must have a record of; `None` if there is none, or no longer.
    /// Monitors change nothing. The daemon asks before it starts an agent, and after each reply of systemd.
    #[must_use]
    pub fn work(&self, id: OperationId) -> Option<Work> {
        let Some(operation) = self.operations.get(&id) else { return self.inherited.get(&id).cloned() };
        let worker = match &operation.job {
            Some(job) => Worker::Job(job.clone()),
            None if operation.invocation.is_none() || operation.is_recurring() || operation.is_monitor() => {
                return None;
            }
            None => Worker::Agent {
                timeout: (operation.timeout != 0).then(|| unsigned_millis(operation.timeout)),
                kills_group: operation.kills_group(),
            },
        };
        Some(Work { resource: operation.resource.clone(), worker })
    }

    /// Takes over work of an earlier executor. No operation runs on an agent's resource until the daemon reports its end to
    /// [`Executor::ended`]; after its timeout, it is killed by [`Action::Kill`]. A probe waits for a job.
    pub fn inherit(&mut self, work: Work, now: Now) -> OperationId {
        let id = self.new_id();
        if let Worker::Agent { timeout, .. } = work.worker {
            self.run_queues.add_running(&work.resource, id);
            self.timers.extend(timeout.map(|timeout| (now.monotonic + timeout, id)));
            let text = format!("Operations on {} wait for an agent that an earlier executor started", work.resource);
            self.log(Level::Notice, "main", text);
        }
        self.inherited.insert(id, work);
        id
    }

    /// Kills an inherited agent after its timeout.
    pub(super) fn time_out_inherited(&mut self, id: OperationId) {
        if let Some(Work { resource, worker: Worker::Agent { kills_group, .. } }) = self.inherited.get(&id) {
            let text = format!("The agent that an earlier executor started for {resource} timed out");
            self.actions.push(Action::Kill(id, *kills_group));
            self.log(Level::Warning, "child_timeout_callback", text);
        }
    }

    /// Starts the operations that waited for an inherited agent. Returns false if `id` is not one.
    pub(super) fn end_inherited(&mut self, id: OperationId, now: Now) -> bool {
        let Some(Work { resource, .. }) = self.inherited.remove(&id) else { return false };
        self.timers.retain(|(_, timed)| *timed != id);
        self.log(
            Level::Info,
            "log_finished",
            format!("The agent that an earlier executor started for {resource} has ended"),
        );
        self.release_run_queue(id, now);
        true
    }

    /// Removes and returns the inherited job of a resource.
    pub(super) fn take_inherited_job(&mut self, resource: &str) -> Option<String> {
        let is_meant = |work: &Work| work.resource == resource && matches!(work.worker, Worker::Job(_));
        let (&id, _) = self.inherited.iter().find(|(_, work)| is_meant(work))?;
        match self.inherited.remove(&id)?.worker {
            Worker::Job(job) => Some(job),
            Worker::Agent { .. } => None,
        }
    }
}
