//! An operation on a resource, with its state.

use super::OperationId;
use core_agents::{Class, ExecStatus, Invocation, UnitAction, UnitCall, ocf};
use core_cib_model::values::Task;
use core_ipc::ClientId;
use core_messages::executor::{Request, decode_time, decode_timer, encode_timer};
use core_xml::Document;
use std::collections::BTreeMap;
use std::time::Duration;

/// The state of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// Waiting among its resource's pending operations.
    Pending,
    /// Ready, but another process for the resource name is running.
    Blocked,
    /// Its process is being created.
    Starting,
    /// Its process is running. `timed_out` is set when it was killed after its timeout.
    Running { timed_out: bool },
    /// Waiting for the fencer.
    Fencing { registering: bool },
    /// Waiting for the class of its agent, which depends on the agents on this host.
    FindingClass,
    /// Waiting for systemd.
    CallingSystemd,
    /// Waiting for the next run of a recurring operation.
    Waiting,
    /// A recurring operation whose first run showed that it cannot run. Kept until its resource is removed.
    Dormant,
}

/// The last result that was sent to clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LastNotified {
    pub(super) code: i32,
    pub(super) status: ExecStatus,
}

/// The original values of a start or stop that is not complete yet.
#[derive(Clone, Debug)]
pub(super) struct FirstAttempt {
    pub(super) action: Task,
    pub(super) timeout: Option<Duration>,
    pub(super) run: Option<Duration>,
    pub(super) queued: Option<Duration>,
}

/// A recurring monitor's wait for a unit that is starting, stopping or reloading.
#[derive(Clone, Copy, Debug)]
pub(super) struct Unsettled {
    /// When the monitor fails.
    pub(super) deadline: Duration,
    /// When the monitor's interval ends. Earlier runs are extra ones.
    pub(super) regular_run: Duration,
    pub(super) is_reload: bool,
}

/// The times of a monitor's run that follows an exit of its service.
#[derive(Clone, Copy, Debug)]
pub(super) struct ExtraRun {
    pub(super) exit: Duration,
    pub(super) begin: Duration,
}

/// An operation on a resource.
#[derive(Clone, Debug)]
pub(super) struct Operation {
    pub(super) client: ClientId,
    pub(super) call: i32,
    pub(super) options: i32,
    pub(super) resource: String,
    pub(super) action: Task,
    pub(super) user_data: Option<String>,
    /// Interval in milliseconds; 0 runs once.
    pub(super) interval: u32,
    pub(super) timeout: Option<Duration>,
    pub(super) start_delay: Option<Duration>,
    pub(super) parameters: BTreeMap<String, String>,
    pub(super) state: State,
    pub(super) timer: Option<Duration>,
    /// Whether it was cancelled. Its process may still be running.
    pub(super) cancelled: bool,
    /// Class of its agent; set by the first run.
    pub(super) class: Class,
    pub(super) invocation: Option<Invocation>,
    /// Name of the unit, and the last call to systemd.
    pub(super) unit: Option<String>,
    pub(super) unit_action: Option<UnitAction>,
    /// A call that has failed because systemd was off the bus.
    pub(super) call_to_repeat: Option<UnitCall>,
    /// Set while a recurring monitor waits for its unit, which it has found starting, stopping or reloading.
    pub(super) unsettled: Option<Unsettled>,
    /// Path of systemd's job for a start or stop, as long as the job may be open.
    pub(super) job: Option<String>,
    /// Time at which an operation that waits for systemd times out.
    pub(super) deadline: Duration,
    /// Original values of a repeated or monitored operation.
    pub(super) first_attempt: Option<FirstAttempt>,
    pub(super) pid: Option<u32>,
    pub(super) queued: Option<Duration>,
    pub(super) run: Option<Duration>,
    /// Set during the extra run that follows an exit of the service.
    pub(super) after_exit: Option<ExtraRun>,
    /// Seconds since 1970.
    pub(super) run_epoch: i64,
    /// Seconds since 1970.
    pub(super) changed_epoch: i64,
    /// Last result as an OCF exit code.
    pub(super) code: i32,
    pub(super) last_notified: Option<LastNotified>,
    /// Notifications to send to all clients after its end.
    pub(super) deferred_notices: Vec<Document>,
}

impl Operation {
    /// Creates a pending operation from a client's request. `now` is the monotonic time at which it is queued.
    pub(super) fn new(client: ClientId, call: i32, request: &Request<'_>, resource: &str, now: Duration) -> Operation {
        Operation {
            client,
            call,
            options: request.options(),
            resource: resource.to_owned(),
            action: Task::of(request.action().unwrap_or_default()),
            user_data: request.user_data().map(str::to_owned),
            interval: request.interval(),
            timeout: decode_timer(request.timeout()),
            start_delay: decode_timer(request.start_delay()),
            parameters: request.parameters(),
            state: State::Pending,
            timer: None,
            cancelled: false,
            class: Class::Other,
            invocation: None,
            unit: None,
            unit_action: None,
            call_to_repeat: None,
            unsettled: None,
            job: None,
            deadline: Duration::ZERO,
            first_attempt: None,
            pid: None,
            queued: Some(now),
            run: None,
            after_exit: None,
            run_epoch: 0,
            changed_epoch: 0,
            code: ocf::OK,
            last_notified: None,
            deferred_notices: Vec::new(),
        }
    }

    pub(super) fn is_recurring(&self) -> bool {
        self.interval > 0
    }

    /// Returns whether the operation has this action, ignoring case, and this interval in milliseconds.
    pub(super) fn has_action(&self, action: &Task, interval: u32) -> bool {
        self.interval == interval && self.action.ignoring_case() == action.ignoring_case()
    }

    /// Returns whether the action is `monitor`, which includes probes.
    pub(super) fn is_monitor(&self) -> bool {
        self.action.ignoring_case() == Task::Monitor
    }

    /// Returns whether the client requested a probe.
    pub(super) fn is_probe(&self) -> bool {
        !self.is_recurring() && self.requested_action().ignoring_case() == Task::Monitor
    }

    /// Returns whether its process exists or is being created, or the fencer or systemd is working on it.
    pub(super) fn is_in_flight(&self) -> bool {
        matches!(
            self.state,
            State::Starting
                | State::Running { .. }
                | State::Fencing { .. }
                | State::FindingClass
                | State::CallingSystemd
        )
    }

    /// Returns whether to kill its whole process group. With `on-fail=block`, processes that the agent started survive.
    pub(super) fn kills_group(&self) -> bool {
        !self.parameters.get("CRM_meta_on_fail").is_some_and(|value| value.eq_ignore_ascii_case("block"))
    }

    /// Returns the action that the client requested. It differs from `action` while a unit's start or stop is
    /// monitored.
    pub(super) fn requested_action(&self) -> &Task {
        self.first_attempt.as_ref().map_or(&self.action, |first_attempt| &first_attempt.action)
    }

    /// Returns the operation key for log lines: `RESOURCE_ACTION_INTERVAL`.
    pub(super) fn key(&self) -> String {
        format!("{}_{}_{}", self.resource, self.class.action(self.action.name()), self.interval)
    }
}

/// Returns a timeout for others to wait for. That is 0 if the client has set none, or a negative one, which is as good as none.
pub(super) fn finite(timeout: Option<Duration>) -> Duration {
    decode_time(encode_timer(timeout))
}

impl super::Executor {
    /// Returns an id that was never used. Operations and alerts share these ids.
    pub(super) fn new_id(&mut self) -> OperationId {
        self.last_operation += 1;
        OperationId(self.last_operation)
    }
}
