//! Work that an earlier executor left behind when it ended. The reference has no counterpart.
//!
//! Agents and systemd's jobs run on without their executor. A probe would not see a resource that is still starting, and the
//! cluster would start it on another node, too. So the daemon keeps a record of each [`Work`], and its successor passes the
//! records to [`Executor::inherit`].
//!
//! Operations also outlive the controller that has requested them. Its successor asks for them, and for inherited work.

use super::{Action, Executor, Now, OperationId};
use core_agents::{ExecStatus, ocf};
use core_cib_model::values::Task;
use core_ipc::ClientId;
use core_messages::executor::{self as messages, Registration, ResultNotice, encode_time, encode_timer};
use core_types::Level;
use std::{collections::BTreeMap, time::Duration};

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
    /// A job of systemd. It is recorded before systemd gets the call, so its path is unknown.
    Job {
        /// Name of the unit.
        unit: String,
        /// The time that its operation has left.
        timeout: Duration,
    },
}

impl Worker {
    /// Deducts the time that has passed since the work began from its timeout.
    pub fn deduct(&mut self, age: Duration) {
        if let Worker::Agent { timeout: Some(timeout), .. } | Worker::Job { timeout, .. } = self {
            *timeout = timeout.saturating_sub(age);
        }
    }
}

/// Returns what is known about inherited work on a resource, which is neither its action nor its call.
fn describe_agent(resource: &str) -> ResultNotice<'_> {
    let (code, status) = (ocf::UNKNOWN, ExecStatus::Pending as i32);
    ResultNotice { resource: Some(resource), action: Some("unknown"), code, status, ..ResultNotice::default() }
}

impl Executor {
    /// Returns the work of an operation that the daemon must have a record of; `None` if there is none, or no longer.
    /// Monitors change nothing. The daemon asks before it starts an agent, and before each call to systemd.
    #[must_use]
    pub fn work(&self, id: OperationId) -> Option<Work> {
        let Some(operation) = self.operations.get(&id) else { return self.inherited.get(&id).cloned() };
        let is_change = !operation.is_recurring() && !operation.is_probe();
        let worker = match operation.unit.clone().filter(|_| operation.unit_action.is_some()) {
            Some(unit) if is_change => Worker::Job { unit, timeout: operation.timeout.unwrap_or_default() },
            // a probe has taken over an inherited job
            Some(unit) if operation.job.is_some() => Worker::Job { unit, timeout: Duration::ZERO },
            Some(_) => return None,
            None if operation.invocation.is_none() || !is_change => return None,
            None => Worker::Agent { timeout: operation.timeout, kills_group: operation.kills_group() },
        };
        Some(Work { resource: operation.resource.clone(), worker })
    }

    /// Takes over work of an earlier executor. No operation runs on an agent's resource until the daemon reports its end to
    /// [`Executor::ended`]; after its timeout, it is killed by [`Action::Kill`]. A job holds up operations until its end or its
    /// timeout, and after that only a probe.
    pub fn inherit(&mut self, work: Work, now: Now) -> OperationId {
        let id = self.new_id();
        match &work.worker {
            Worker::Agent { timeout, .. } => self.timers.extend(timeout.map(|timeout| (now.monotonic + timeout, id))),
            Worker::Job { unit, timeout } => self.watch_job(id, unit, *timeout, now),
        }
        self.run_queues.add_running(&work.resource, id);
        let text = format!("Operations on {} wait for an agent that an earlier executor started", work.resource);
        self.log(Level::Notice, "main", text);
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
        self.release_inherited(id, now);
        self.inherited.remove(&id).is_some()
    }

    /// Reports the end of inherited work, and starts the operations that waited for it. Does nothing for other ids.
    pub(super) fn release_inherited(&mut self, id: OperationId, now: Now) {
        let Some(Work { resource, .. }) = self.inherited.get(&id).cloned() else { return };
        self.timers.retain(|(_, timed)| *timed != id);
        self.log(
            Level::Info,
            "log_finished",
            format!("The agent that an earlier executor started for {resource} has ended"),
        );
        let followers = self.clients.iter().filter(|(_, client)| client.follows_running).map(|(id, _)| *id).collect();
        let ended = ResultNotice { status: ExecStatus::Cancelled as i32, ..describe_agent(&resource) };
        self.notify(followers, messages::result(&ended, &BTreeMap::new()));
        self.release_run_queue(id, now);
    }

    /// Notifies a client of each inherited agent and job, and of each operation apart from monitors that has not ended.
    pub(super) fn announce_running(&mut self, to: ClientId, now: Now) {
        self.clients.get_mut(&to).into_iter().for_each(|client| client.follows_running = true);
        let mut notices = Vec::new();
        for (id, Work { resource, worker }) in &self.inherited {
            let end = match (worker, self.jobs.get(id)) {
                (Worker::Agent { .. }, _) => {
                    self.timers.iter().find(|(_, timed)| timed == id).map_or(now.monotonic, |(end, _)| *end)
                }
                (Worker::Job { .. }, Some(watch)) => watch.deadline,
                (Worker::Job { .. }, None) => continue,
            };
            let fields =
                ResultNotice { timeout: encode_time(end.saturating_sub(now.monotonic)), ..describe_agent(resource) };
            let agent = Registration { id: Some(resource), ..Registration::default() };
            notices.push(messages::under_way(&fields, &BTreeMap::new(), &agent));
        }
        for operation in self.operations.values().filter(|operation| *operation.requested_action() != Task::Monitor) {
            let Some(resource) = self.resources.get(&operation.resource).filter(|_| !operation.is_recurring()) else {
                continue;
            };
            let first = operation.first_attempt.as_ref();
            let (timeout, run) = first.map_or((operation.timeout, operation.run), |first| (first.timeout, first.run));
            let fields = ResultNotice {
                timeout: encode_timer(timeout),
                execution: run.map_or(0, |run| encode_time(now.monotonic.saturating_sub(run))),
                call: operation.call,
                action: Some(operation.requested_action().name()),
                user_data: operation.user_data.as_deref(),
                ..describe_agent(&operation.resource)
            };
            let agent = Registration {
                id: Some(&operation.resource),
                class: resource.class.as_deref(),
                provider: resource.provider.as_deref(),
                kind: resource.kind.as_deref(),
            };
            notices.push(messages::under_way(&fields, &operation.parameters, &agent));
        }
        notices.into_iter().for_each(|notice| self.notify(vec![to], notice));
    }

    /// Removes the inherited job of a resource. Returns whether there was one.
    pub(super) fn take_inherited_job(&mut self, resource: &str) -> bool {
        let count = self.inherited.len();
        self.inherited.retain(|id, work| {
            work.resource != resource || !matches!(work.worker, Worker::Job { .. }) || self.jobs.contains_key(id)
        });
        self.inherited.len() < count
    }
}
