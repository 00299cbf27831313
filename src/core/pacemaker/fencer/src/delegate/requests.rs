//! Requests of clients and peers about devices.

use super::job::{Job, Order, Work};
use super::register::Source;
use super::result::Summary;
use super::search::Goal;
use super::{Delegate, RequestContext};
use crate::action::Action;
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::FenceAction;
use core_messages::fencer::{
    Event, FenceResult, Fencing, Operation, Options, Request, code, device_change, options_in, reply_to,
};
use core_types::{Level, Now};
use core_xml::Document;

/// Maximum number of actions and of searches. Further requests are refused.
const COMMANDS_MAX: usize = 1000;
/// Value that stands for a device in queries about confirmations by a person. They need no answer.
const CONFIRMATION: &str = "manual_ack";

impl Delegate {
    /// Handles a request of a client.
    pub(crate) fn receive(&mut self, request: &Document, now: Now) {
        let context = RequestContext { request: request.clone(), peer: None };
        self.handle_request(context, now);
    }

    /// Handles a request of a node's fencer.
    pub(crate) fn receive_from(&mut self, peer: &str, request: &Document, now: Now) {
        self.handle_request(RequestContext { request: request.clone(), peer: Some(peer.into()) }, now);
    }

    /// Calls the handler for a request, then starts queued actions. A handler returns `Err` for a result that is known
    /// at once, even a success; it is sent as the reply.
    pub(super) fn handle_request(&mut self, context: RequestContext, now: Now) {
        let operation = Operation::of(&context.request);
        let handled = match operation {
            Some(Operation::AddDevice | Operation::RemoveDevice) => self.change_devices(&context, now),
            Some(Operation::Execute | Operation::Query | Operation::Fence) if self.is_full() => {
                Err(Outcome::with_reason(code::ERROR, ExecStatus::Error, "The fencer has too many requests").into())
            }
            Some(Operation::Execute) => self.handle_execute(&context, now),
            Some(Operation::Query) => self.handle_query(&context, now),
            Some(Operation::Fence) => self.handle_fence(&context, now),
            _ => Err(invalid_request()),
        };
        if let Err(result) = handled {
            self.send_reply(&context, reply_to(&context.request, &result));
        }
        self.start_commands(now);
    }

    /// Returns whether actions, searches and waiting requests together have reached [`COMMANDS_MAX`].
    fn is_full(&self) -> bool {
        self.commands.len() + self.searches.len() + self.held.len() >= COMMANDS_MAX
    }

    /// Adds or removes a device for a client, notifies subscribers and replies. Returns an error if the request is
    /// incomplete.
    fn change_devices(&mut self, context: &RequestContext, now: Now) -> Result<(), FenceResult> {
        let (event, id, result) = match Request::of(&context.request) {
            Some(Request::AddDevice(device)) => {
                let id = device.id.clone();
                let result = match self.device_to_register(device) {
                    Ok(Some(device)) => self.add_device(device, Source::Client, now),
                    Ok(None) => FenceResult::success(),
                    Err(result) => result,
                };
                (Event::DeviceAdded, id, result)
            }
            Some(Request::RemoveDevice(id)) => {
                self.remove_device(&id, Source::Client, now);
                (Event::DeviceRemoved, id, FenceResult::success())
            }
            _ => return Err(invalid_request()),
        };
        let change = device_change(event, &result, Some(&id), self.device_count());
        self.output.push(Action::Notify(event, change));
        self.send_reply(context, reply_to(&context.request, &result));
        Ok(())
    }

    /// Queues an action such as `monitor` or `list` on the device that a request names (`execute_agent_action()`).
    /// `Err` is a result that is known at once.
    fn handle_execute(&mut self, context: &RequestContext, now: Now) -> Result<(), FenceResult> {
        const FUNCTION: &str = "execute_agent_action";
        let fencing = Fencing::of_execution(&context.request).ok_or_else(invalid_request)?;
        let id = fencing.device.clone().ok_or_else(invalid_request)?;
        if self.devices.get(&id).is_some_and(|device| self.awaits_metadata(device)) {
            self.held.push(context.clone());
            return Ok(());
        }
        let action = fencing.action.clone();
        if let Some(result) = self.watchdog_result(&id, &action) {
            return Err(result);
        }
        let reason = match self.devices.get(&id) {
            None => Some("found"),
            // the executor starts a device before it monitors it
            Some(device) if action == FenceAction::Monitor && !device.is_started => Some("active"),
            Some(_) => None,
        };
        if let Some(reason) = reason {
            let text = format!("Ignoring API '{action}' action request because device {id} not {reason}");
            self.output.log(Level::Info, FUNCTION, text);
            let reason = format!("'{id}' not {reason}");
            return Err(Outcome::with_reason(code::ERROR, ExecStatus::NoFenceDevice, reason).into());
        }
        let work = Work::of(&fencing);
        let order = Order::new(context.clone(), Operation::Execute, fencing);
        let job = Job::Order(Box::new(order));
        self.queue_command(job, &id, work, now);
        Ok(())
    }

    /// Handles a query for the devices that can fence a target (`handle_query_request()`).
    fn handle_query(&mut self, context: &RequestContext, now: Now) -> Result<(), FenceResult> {
        let fencing = Fencing::of_execution(&context.request).unwrap_or_default();
        if fencing.device.as_deref() == Some(CONFIRMATION) {
            return Ok(());
        }

        let allows_self = options_in(&context.request).contains(Options::ALLOW_SELF);
        let goal = Goal::Answer(Box::new(context.clone()));
        self.start_search(goal, Work::of(&fencing), allows_self, now);
        Ok(())
    }

    /// Handles an order to fence a target, with a certain device or any (`fence_locally()`).
    fn handle_fence(&mut self, context: &RequestContext, now: Now) -> Result<(), FenceResult> {
        let fencing = Fencing::of(&context.request).ok_or_else(invalid_request)?;
        let device = fencing.device.clone();
        let named = device.as_ref().and_then(|id| self.devices.get(id));
        if named.is_some_and(|device| self.awaits_metadata(device)) {
            self.held.push(context.clone());
            return Ok(());
        }
        let work = Work::on_target(&fencing);
        let order = Order::new(context.clone(), Operation::Fence, fencing);
        match device {
            Some(id) if self.devices.contains_key(&id) => {
                let job = Job::Order(Box::new(order));
                self.queue_command(job, &id, work, now);
            }
            Some(id) => {
                self.output.log(Level::Error, "fence_locally", format!("Requested device '{id}' is not available"));
                let reason = format!("Requested device '{id}' not found");
                self.report_early_failure(
                    &order,
                    &Outcome::with_reason(code::ERROR, ExecStatus::NoFenceDevice, reason).into(),
                );
            }
            // whoever sends the order has chosen this node, so that it may fence itself
            None => self.start_search(Goal::Fence(Box::new(order)), work, true, now),
        }
        Ok(())
    }

    /// Logs and reports the failure of an order for which no device was found.
    pub(super) fn report_early_failure(&mut self, order: &Order, result: &FenceResult) {
        let Fencing { action, target, .. } = &order.fencing;
        let summary = Summary { action, target: Some(target), device: None, pid: 0 };
        self.log_result(order, summary, result, None, false);
        self.report_result(order, None, result, false);
    }
}

/// Returns the result of a request that lacks something.
fn invalid_request() -> FenceResult {
    FenceResult::refused(code::PROTOCOL, "Request is incomplete or unknown")
}
