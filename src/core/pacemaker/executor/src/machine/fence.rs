//! Runs operations on fence devices by requests to the fencer (`execute_stonith_action()`).

use super::operation::{Operation, State, finite};
use super::{Action, Executor, Now, OperationId};
use core_agents::{Class, ExecStatus, FENCER_LOST, Outcome, ocf};
use core_cib_model::values::{FenceAction, Task};
use core_messages::fencer::{self, Call, Options, Request, code, provider_namespace};
use core_types::Level;
use std::time::Duration;

/// The known state of a fence device, for probes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Device {
    /// Never started on this node, or stopped.
    #[default]
    Stopped,
    /// Started.
    Started,
    /// Started, but the fencer was lost since.
    Lost,
}

/// Returns a result with the fencer's generic error code.
fn failed(status: ExecStatus, reason: &str) -> Outcome {
    Outcome::with_reason(code::ERROR, status, reason)
}

/// Returns the failure to report for a request to the fencer whose reply is missing or unreadable.
#[must_use]
pub fn lost_reply() -> Outcome {
    failed(ExecStatus::Error, "Communication error on send")
}

/// Returns the failure to report for a request to the fencer when there is no connection to it.
#[must_use]
pub fn no_connection() -> Outcome {
    failed(ExecStatus::NotConnected, "No connection to fencer")
}

impl Device {
    /// Returns the result of a probe in the fencer's codes. The fencer is not queried. Its loss fails only one probe: a DC that
    /// takes the failure for expired repeats the probe at once.
    fn probe(&mut self) -> Outcome {
        match self {
            Device::Started => Outcome::new(code::OK, ExecStatus::Done),
            Device::Stopped => Outcome::new(code::ERROR, ExecStatus::NoFenceDevice),
            Device::Lost => {
                *self = Device::Stopped;
                failed(ExecStatus::NotConnected, FENCER_LOST)
            }
        }
    }
}

/// Returns the request that makes the fencer run a device's monitor action.
fn monitor_request(operation: &Operation) -> Call {
    let request = Request::execute(&operation.resource, &FenceAction::Monitor);
    Call::new(request, Options::empty(), finite(operation.timeout))
}

/// Converts the fencer's result of an action to an OCF exit code and a status. A stop without a connection to the
/// fencer counts as a success.
fn to_resource_outcome(action: &Task, cancelled: bool, answer: Outcome) -> Outcome {
    let code = if answer.code == code::OK { ocf::OK } else { ocf::UNKNOWN_ERROR };
    let (code, status) = match answer.status {
        _ if cancelled => (code, ExecStatus::Cancelled),
        // a fencer that has ended has no devices; a failed stop would get the node fenced
        ExecStatus::NotConnected if *action == Task::Stop => (ocf::OK, ExecStatus::Done),
        ExecStatus::NotConnected | ExecStatus::Invalid => (code, ExecStatus::Error),
        ExecStatus::NoFenceDevice => match action {
            Task::Monitor => (ocf::NOT_RUNNING, ExecStatus::Error),
            Task::Stop => (ocf::OK, ExecStatus::Error),
            _ => (ocf::NOT_INSTALLED, ExecStatus::Error),
        },
        ExecStatus::NotSupported => (ocf::UNIMPLEMENTED, ExecStatus::NotSupported),
        status => (code, status),
    };
    Outcome { code, status, reason: answer.reason }
}

impl Executor {
    /// Sends the fencer the request for an operation on a fence device: start registers the device, stop removes it,
    /// and a recurring monitor checks it. Probes and unknown actions complete at once.
    ///
    /// The fencer enforces the timeout, from the moment at which the agent starts. Until then, the device may be busy with fencings.
    pub(super) fn begin_device_operation(&mut self, id: OperationId, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        let Some(resource) = self.resources.get_mut(&operation.resource) else { return };
        operation.class = Class::Stonith;
        let device = operation.resource.clone();
        let request = match operation.action.ignoring_case() {
            Task::Monitor if operation.interval == 0 => {
                let probe_result = resource.device.probe();
                return self.complete_device_operation(id, probe_result, now);
            }
            Task::Start => Call::synchronous(Request::AddDevice(fencer::Device {
                id: device,
                agent: resource.kind.clone().unwrap_or_default(),
                namespace: resource.provider.as_deref().and_then(provider_namespace).map(str::to_owned),
                provides: None,
                parameters: operation.parameters.clone(),
            })),
            Task::Stop => Call::synchronous(Request::RemoveDevice(device)),
            Task::Monitor => monitor_request(operation),
            _ => {
                let answer = failed(ExecStatus::Error, "Invalid fence device action (bug?)");
                return self.complete_device_operation(id, answer, now);
            }
        };
        operation.state = State::Fencing { registering: matches!(request.request, Request::AddDevice(_)) };
        self.limit_wait_of_device_stop(id);

        // An earlier operation may have used up all the time of a waiting stop.
        if self.operations.get(&id).is_some_and(|operation| operation.timer.is_some_and(|due| due <= now.monotonic)) {
            self.time_out_device_operation(id, now);
        } else {
            self.actions.push(Action::Fence(id, request));
        }
    }

    /// Makes a fence device's active start or monitor end, at the latest, when a stop has waited behind it for the stop's timeout.
    ///
    /// The fencer runs a monitor only after the device's fencings, however long they take. A stop needs no agent, and if the DC
    /// gave up on it, this node would be fenced.
    pub(super) fn limit_wait_of_device_stop(&mut self, id: OperationId) {
        let is_stop = |operation: &&Operation| operation.action.ignoring_case() == Task::Stop;
        let Some(active) = self.operations.get(&id) else { return };
        let Some(resource) = self.resources.get(&active.resource) else { return };
        if !matches!(active.state, State::Fencing { .. }) || is_stop(&active) {
            return;
        }

        let stops = resource.pending.iter().filter_map(|id| self.operations.get(id)).filter(is_stop);
        let deadlines = stops.filter_map(|stop| Some(stop.queued? + stop.timeout.unwrap_or_default()));
        self.set_timer(id, deadlines.min());
    }

    /// Fails an operation for which a stop can wait no longer.
    pub(super) fn time_out_device_operation(&mut self, id: OperationId, now: Now) {
        self.complete_device_operation(id, failed(ExecStatus::Timeout, "The fencer did not answer in time"), now);
    }

    /// Handles the fencer's result for an operation on a fence device. A successful registration is followed by a
    /// monitor; any other result completes the operation. Ignored if the operation no longer waits for the fencer.
    pub fn handle_fencer_result(&mut self, id: OperationId, answer: Outcome, now: Now) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        match operation.state {
            // a registered device counts as started only after a successful monitor
            State::Fencing { registering: true } if answer.is_success() => {
                operation.state = State::Fencing { registering: false };
                let request = monitor_request(operation);
                self.actions.push(Action::Fence(id, request));
            }
            State::Fencing { .. } => self.complete_device_operation(id, answer, now),
            // it failed when the fencer was lost
            _ => {}
        }
        self.start_ready_operations(now);
    }

    /// Handles the loss of the fencer: fails all operations of fence devices.
    pub fn fencer_lost(&mut self, now: Now) {
        let text = "Connection to fencer lost (any pending operations for fence devices will be considered failed)";
        self.log(Level::Warning, "stonith_connection_failed", text.to_owned());
        let mut affected = Vec::new();
        for resource in self.resources.values_mut().filter(|resource| resource.is_fence_device()) {
            if resource.device == Device::Started {
                resource.device = Device::Lost;
            }
            affected.extend(&resource.recurring);
            affected.extend(resource.active.filter(|active| !resource.recurring.contains(active)));
            affected.extend(resource.pending.drain(..));
        }
        for id in affected {
            self.complete_device_operation(id, failed(ExecStatus::NotConnected, FENCER_LOST), now);
        }
        self.start_ready_operations(now);
    }

    /// Reports the result of an operation on a fence device (`stonith_action_complete()`). Records a successful start
    /// or stop for later probes, and schedules the next run of a recurring operation.
    fn complete_device_operation(&mut self, id: OperationId, answer: Outcome, now: Now) {
        self.set_timer(id, None);
        let Some(operation) = self.operations.get_mut(&id) else { return };
        let outcome = to_resource_outcome(&operation.action, operation.cancelled, answer);
        operation.code = outcome.code;
        let recurs = operation.is_recurring() && outcome.status != ExecStatus::Cancelled;
        let pause = Duration::from_millis(operation.interval.into());
        let name = operation.resource.clone();
        let resource = self.resources.get_mut(&name);
        if let Some(resource) = resource {
            match operation.action.ignoring_case() {
                _ if !outcome.is_success() => {}
                Task::Start => resource.device = Device::Started,
                Task::Stop => resource.device = Device::Stopped,
                _ => {}
            }
            if recurs && !resource.recurring.contains(&id) {
                resource.recurring.push(id);
            }
        }
        if recurs {
            operation.state = State::Waiting;
            self.set_timer(id, Some(now.monotonic + pause));
        }
        self.report_and_finalize(id, &outcome, &super::run::Output::default(), false, now);
    }

    /// Moves a recurring operation of a fence device to the end of its resource's pending operations.
    pub(super) fn requeue_device_monitor(&mut self, id: OperationId, now: Duration) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        let name = operation.resource.clone();
        let Some(resource) = self.resources.get_mut(&name) else { return };
        resource.recurring.retain(|other| *other != id);
        resource.pending.push_back(id);
        (operation.state, operation.queued) = (State::Pending, Some(now));
        self.mark_ready(&name);
    }
}
