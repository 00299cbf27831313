//! Results of actions: the next device, the answer to the request, and requests that share the result.

use super::command::{Command, State, removed_device};
use super::job::{Job, Order, Work};
use super::{Delegate, RequestContext};
use crate::action::{Action, RunId};
use core_agents::{ExecStatus, Outcome, output_lines};
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::departure::Departure;
use core_messages::fencer::{
    Event, FenceResult, Fencing, Operation, Options, Report, client_of, fenced, notification, options_in,
};
use core_types::{Level, Now};
use core_xml::Document;
use std::collections::VecDeque;

impl Delegate {
    /// Sends a message to the peer or the local client that a request came from.
    pub(super) fn send_reply(&mut self, context: &RequestContext, message: Document) {
        self.output.push(match &context.peer {
            Some(node) => Action::Send { node: Some(node.to_string()), message },
            None => Action::Reply {
                client: client_of(&context.request).unwrap_or_default().to_owned(),
                options: options_in(&context.request),
                message,
            },
        });
    }

    /// Removes an action that has its final result. A check continues its search. An order continues with the next
    /// device, or else its result is reported. `pid` is 0 if no agent ran.
    pub(super) fn complete_command(&mut self, id: RunId, result: &FenceResult, pid: u32, now: Now) {
        let Some(Command { job, action, target, device, is_outdated, .. }) = self.commands.remove(&id) else { return };
        let (action, device) = (&action, device.as_str());
        let mut order = match job {
            Job::Check(search) => return self.check_ended(search, device, action, result, now),
            Job::Order(order) => order,
        };
        let is_required = self.devices.get(device).is_some_and(|device| device.is_required(action));
        if result.is_success()
            && matches!(action, FenceAction::List | FenceAction::Monitor | FenceAction::Status)
            && let Some(device) = self.devices.get_mut(device)
        {
            device.is_verified = true;
        }
        let next = self.next_device(&mut order.next, action, result.is_success(), is_required);
        let summary = Summary { action, target: target.as_deref(), device: Some(device), pid };
        self.log_result(&order, summary, result, next.as_deref(), false);
        match next {
            // a delay is only for the first device, unless all delays are disabled
            Some(next) => {
                let Fencing { timeout, delay, .. } = order.fencing;
                let work = Work { action: action.clone(), target, timeout, delay: delay.for_later_devices() };
                self.queue_command(Job::Order(order), &next, work, now);
            }
            None => {
                self.report_result(&order, Some(device), result, false);
                if result.is_success() {
                    self.share_result(&order, summary, result, is_outdated);
                }
            }
        }
    }

    /// Removes and returns the device to use next: after a failure any, after a success only one that is required, too.
    /// Returns `None` after the failure of a required device.
    fn next_device(
        &self,
        next: &mut VecDeque<String>,
        action: &FenceAction,
        is_success: bool,
        is_required: bool,
    ) -> Option<String> {
        if !is_success && is_required {
            return None;
        }
        while let Some(id) = next.pop_front() {
            let device = self.devices.get(&id);
            if device.is_some_and(|device| !is_success || device.is_required(action)) {
                return Some(id);
            }
        }
        None
    }

    /// Sends the result of an order to its requester (`send_async_reply()`). Sends a successful fencing without
    /// topology to all fencers instead if its owner is the target or is gone. In stand-alone mode, also notifies
    /// clients.
    pub(super) fn report_result(&mut self, order: &Order, device: Option<&str>, result: &FenceResult, merged: bool) {
        let Order { context, operation, .. } = order;
        let fencing = Fencing { device: device.map(str::to_owned), ..order.fencing.clone() };
        // An owner that was fenced or is gone cannot tell the others. With a topology, only the owner knows what else is needed.
        let is_lost = |owner: &NodeName| *owner == fencing.target || !self.members.contains(owner);
        let is_final = context.peer.as_ref().is_some_and(is_lost)
            && result.is_success()
            && fencing.action.is_fencing()
            && !fencing.options.contains(Options::TOPOLOGY);
        let report = Report { fencing, delegate: None, merged, is_final, result: result.clone() };
        let message = if *operation == Operation::Execute { report.execution() } else { report.attempt() };
        if is_final {
            self.output.push(Action::Send { node: None, message });
        } else {
            self.send_reply(context, message);
        }
        if self.is_alone {
            let report = Report { delegate: Some(self.local_node.to_string()), ..report };
            self.output.push(Action::Notify(Event::Fence, fenced(&report)));
            let changed = notification(Event::History, &FenceResult::success(), None);
            self.output.push(Action::Notify(Event::History, changed));
        }
    }

    /// Answers other clients' queued requests for the same action, target and device with this result
    /// (`reply_to_duplicates()`). Requests whose agents already run get their own results.
    fn share_result(&mut self, order: &Order, done: Summary<'_>, result: &FenceResult, is_outdated: bool) {
        let is_same = |command: &Command| match &command.job {
            Job::Order(other) => {
                matches!(command.state, State::Queued { .. })
                    && other.fencing.client != order.fencing.client
                    && command.target.as_deref().map(str::to_ascii_lowercase)
                        == done.target.map(str::to_ascii_lowercase)
                    && command.action == *done.action
                    && Some(command.device.as_str()) == done.device
            }
            Job::Check(_) => false,
        };
        let same: Vec<RunId> =
            self.commands.iter().filter(|(_, command)| is_same(command)).map(|(id, _)| *id).collect();
        let log = |line| self.output.push(Action::Log(line));
        let target = done.target.unwrap_or_default();
        if is_outdated && !same.is_empty() && self.safeguards.apply(Departure::ReturnedNodesAreFencedAgain, target, log)
        {
            return;
        }

        for id in same {
            let Some(Command { job: Job::Order(other), action, target, .. }) = self.commands.remove(&id) else {
                continue;
            };
            let target = target.map_or_else(String::new, |target| format!(" targeting {target}"));
            let text = format!(
                "Merging fencing action '{action}'{target} originating from client {} with identical fencing request from \
                 client {}",
                other.client(),
                order.client()
            );
            self.output.log(Level::Notice, "reply_to_duplicates", text);
            self.log_result(&other, done, result, None, true);
            self.report_result(&other, done.device, result, true);
        }
    }

    /// Starts no more agents for an operation that has failed: its owner no longer expects a result. A running agent
    /// continues, but without a retry or another device.
    pub(crate) fn forget_operation(&mut self, id: &str) {
        self.held.retain(|context| Fencing::of(&context.request).is_none_or(|fencing| fencing.id != id));
        self.searches.retain(|_, search| !search.is_for_operation(id));
        self.commands.retain(|_, command| match (&mut command.job, &mut command.state) {
            (Job::Order(order), State::Running(attempt)) if order.fencing.id == id => {
                order.next.clear();
                attempt.forbid_retries();
                true
            }
            (Job::Order(order), _) => order.fencing.id != id,
            (Job::Check(_), _) => true,
        });
    }

    /// Fails the queued actions of a device that was removed. Running agents continue.
    pub(super) fn drop_commands_of(&mut self, device: &str, now: Now) {
        let is_meant = |command: &Command| command.device == device && matches!(command.state, State::Queued { .. });
        let queued = self.commands.iter().filter(|(_, command)| is_meant(command));
        let queued: Vec<_> = queued.map(|(id, command)| (*id, command.action.clone())).collect();
        for (id, action) in queued {
            let text = format!("Removal of device '{device}' purged operation '{action}'");
            self.output.log(Level::Warning, "free_device", text);
            self.complete_command(id, &removed_device(), 0, now);
        }
    }

    /// Logs a result (`log_async_result()`). `next` is the device that is tried now.
    pub(super) fn log_result(
        &mut self,
        order: &Order,
        summary: Summary<'_>,
        result: &FenceResult,
        next: Option<&str>,
        merged: bool,
    ) {
        const FUNCTION: &str = "log_async_result";
        let Summary { action, target, device, pid } = summary;
        let (level, output_level) = match (result.is_success(), target) {
            (true, Some(_)) => (Level::Notice, Level::Debug),
            (true, None) => (Level::Debug, Level::Debug),
            (false, Some(_)) => (Level::Error, Level::Warning),
            (false, None) => (Level::Notice, Level::Warning),
        };
        let mut text = format!("Operation '{action}' ");
        if pid != 0 {
            text += &format!("[{pid}] ");
        }
        text += &target.map_or_else(String::new, |target| format!("targeting {target} "));
        text += &device.map_or_else(String::new, |device| format!("using {device} "));
        let Outcome { code, status, reason } = &result.outcome;
        text += &match status {
            ExecStatus::Done => format!("returned {code}"),
            status => format!("could not be executed: {}", status.name()),
        };
        text += &reason.as_ref().map_or_else(String::new, |reason| format!(" ({reason})"));
        if let Some(next) = next.filter(|_| !result.is_success()) {
            text += &format!(", retrying with {next}");
        }
        let left = order.next.len();
        if left > 0 {
            text += &format!(" ({left} device{} remaining)", if left == 1 { "" } else { "s" });
        }
        let merged = if merged { "merged " } else { "" };
        text += &format!(" | {merged}call {} from {}", order.fencing.call, order.client());
        self.output.log(level, FUNCTION, text);
        let prefix = format!("{}[{pid}]", device.unwrap_or_default());
        let output = result.output.as_deref().unwrap_or_default();
        output_lines(&prefix, output).for_each(|line| self.output.log(output_level, FUNCTION, line));
    }
}

/// An action as the log describes it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Summary<'a> {
    pub(super) action: &'a FenceAction,
    pub(super) target: Option<&'a str>,
    pub(super) device: Option<&'a str>,
    /// Process id of the agent; 0 without one.
    pub(super) pid: u32,
}
