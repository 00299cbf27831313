//! Finds the devices that can fence a target. Some agents must be asked first.

use super::job::{Job, Order, SearchId, Work};
use super::{Delegate, RequestContext};
use crate::device::{Answer, Task};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::FenceAction;
use core_messages::fencer::{Delay, FenceResult, Offers, Supports, code};
use core_types::{Level, Now};
use std::collections::BTreeSet;

/// What the devices are needed for.
#[derive(Clone, Debug)]
pub(super) enum Goal {
    /// To answer a query.
    Answer(Box<RequestContext>),
    /// To fence the target.
    Fence(Box<Order>),
}

impl Goal {
    fn context(&self) -> &RequestContext {
        match self {
            Goal::Answer(context) => context,
            Goal::Fence(order) => &order.context,
        }
    }
}

/// A search for devices.
#[derive(Clone, Debug)]
pub(super) struct Search {
    goal: Goal,
    /// What the devices must be able to do. Without a target, all are found. The timeout also applies to each agent that is asked.
    work: Work,
    allows_self: bool,
    /// Number of agents that have not answered.
    open: usize,
    /// Ids of the devices that can.
    found: BTreeSet<String>,
}

impl Search {
    /// Returns whether this search looks for a device to carry out the fencing operation with this id.
    pub(super) fn is_for_operation(&self, id: &str) -> bool {
        matches!(&self.goal, Goal::Fence(order) if order.fencing.id == id)
    }
}

/// Returns what went wrong with an agent that was asked, for the log.
fn describe_failure(outcome: &Outcome, action: &FenceAction) -> String {
    match outcome {
        Outcome { status: ExecStatus::Done, code, .. } => format!("{action} returned error code {code}"),
        Outcome { status, reason, .. } => {
            let reason = reason.as_ref().map_or_else(String::new, |reason| format!(" ({reason})"));
            format!("{action} could not be executed: {}{reason}", status.name())
        }
    }
}

impl Delegate {
    /// Finds the devices that can run an action on a target (`get_capable_devices()`), and queues `list` or `status`
    /// where needed. Holds the request back while a device waits for metadata.
    pub(super) fn start_search(&mut self, goal: Goal, work: Work, allows_self: bool, now: Now) {
        if self.devices.values().any(|device| self.awaits_metadata(device)) {
            self.held.push(goal.context().clone());
            return;
        }

        let (action, target) = (&work.action, work.target.as_deref());
        let mut found = BTreeSet::new();
        let mut questions = Vec::new();
        let mut lines = Vec::new();
        for (id, device) in &self.devices {
            let Some(target) = target else {
                found.insert(id.clone());
                continue;
            };
            let task = Task { action, target, local_node: &self.local_node, allows_self };
            let (can, reason) = match device.can_fence(task, now.monotonic) {
                _ if device.would_hit_other_node(target, &self.node_names) => {
                    (false, "pcmk_host_map has that name as the port of another node".to_owned())
                }
                Answer::Ask(check) => {
                    questions.push((id.clone(), check));
                    continue;
                }
                Answer::Yes(reason) => (true, reason),
                Answer::No(reason) => (false, reason),
            };
            let port = device.port(target).map_or_else(String::new, |port| format!(" (as '{port}')"));
            let not = if can { "" } else { " not" };
            lines.push(format!("{id} is{not} eligible to fence ({action}) {target}{port}: {reason}"));
            if can {
                found.insert(id.clone());
            }
        }
        lines.into_iter().for_each(|text| self.output.log(Level::Info, "can_fence_host_with_device", text));
        let search = Search { goal, work: work.clone(), allows_self, open: questions.len(), found };
        if search.open == 0 {
            return self.finish_search(search, now);
        }
        let id = self.next_id();
        self.searches.insert(id, search);
        for (device, check) in questions {
            let target = if check == FenceAction::Status { work.target.clone() } else { None };
            let question = Work { action: check, target, timeout: work.timeout, delay: Delay::OfDevices };
            self.queue_command(Job::Check(SearchId(id)), &device, question, now);
        }
    }

    /// Handles the result of `list` or `status` for a search (`dynamic_list_search_cb()`, `status_search_cb()`).
    pub(super) fn check_ended(
        &mut self,
        SearchId(id): SearchId,
        device: &str,
        check: &FenceAction,
        result: &FenceResult,
        now: Now,
    ) {
        let Some(search) = self.searches.get_mut(&id) else { return };
        let target = search.work.target.clone().unwrap_or_default();
        let (mut can, mut lines) = (false, Vec::new());
        let assume = |what: &str| format!("Assuming {device} cannot fence {target} because {what}");
        if let Some(known) = self.devices.get_mut(device) {
            if *check == FenceAction::Status {
                // the codes are those of a node that is on or off
                can = result.outcome.status == ExecStatus::Done && matches!(result.outcome.code, 0 | 2);
                if !can && result.outcome != Outcome::new(code::ERROR, ExecStatus::Done) {
                    lines.push((Level::Warning, assume(&describe_failure(&result.outcome, check))));
                }
            } else {
                if result.is_success() {
                    lines.push((Level::Info, format!("Refreshing target list for {device}")));
                    known.store_list(result.output.as_deref().unwrap_or_default(), now.monotonic);
                } else if known.has_list() {
                    let reason = describe_failure(&result.outcome, check);
                    lines.push((Level::Info, format!("Reusing most recent target list for {device} because {reason}")));
                } else {
                    lines.push((Level::Warning, assume(&describe_failure(&result.outcome, check))));
                    if known.fall_back_to_status() {
                        lines.push((Level::Notice, format!("Switching to pcmk_host_check='status' for {device}")));
                    }
                }
                can = known.is_listed_by_agent(&target);
            }
        }
        if can {
            search.found.insert(device.to_owned());
        }
        search.open -= 1;
        let finished = if search.open == 0 { self.searches.remove(&id) } else { None };
        let function = if *check == FenceAction::Status { "status_search_cb" } else { "dynamic_list_search_cb" };
        lines.into_iter().for_each(|(level, text)| self.output.log(level, function, text));
        if let Some(search) = finished {
            self.finish_search(search, now);
        }
    }

    /// Answers the query with the devices that were found, or queues the fencing on the first of them. Reports a
    /// failure if there is none to fence with.
    fn finish_search(&mut self, search: Search, now: Now) {
        let Search { goal, work, allows_self, mut found, .. } = search;
        let Work { action, target, .. } = &work;
        match goal {
            Goal::Answer(context) => {
                let task =
                    target.as_deref().map(|target| Task { action, target, local_node: &self.local_node, allows_self });
                // a device may have been removed meanwhile
                let devices = found.iter().filter_map(|id| self.devices.get(id));
                let mut devices: Vec<_> = devices.map(|device| device.offer(task)).collect();
                for offer in &mut devices {
                    offer.supports = offer.supports.as_sent_by(self.release);
                }
                let offers = Offers { fencing: None, devices };
                let reply = offers.reply(&context.request, target.as_deref());
                let text = match target {
                    Some(target) => format!("Found {} matching devices for target '{target}'", offers.devices.len()),
                    None => format!("{} devices installed", offers.devices.len()),
                };
                self.output.log(Level::Debug, "stonith_query_capable_device_cb", text);
                self.send_reply(&context, reply);
            }
            Goal::Fence(mut order) => {
                const FUNCTION: &str = "stonith_fence_get_devices_cb";
                if *action == FenceAction::On {
                    let can = |id: &String| {
                        self.devices.get(id).is_some_and(|device| device.features.supports.contains(Supports::ON))
                    };
                    found.retain(can);
                }
                let target = target.as_deref().unwrap_or_default();
                self.output.log(
                    Level::Info,
                    FUNCTION,
                    format!("Found {} matching devices for target '{target}'", found.len()),
                );
                order.next = found.into_iter().collect();
                let Some(first) = order.next.pop_front() else {
                    let reason = format!("No device configured for target '{target}'");
                    let result = Outcome::with_reason(code::ERROR, ExecStatus::NoFenceDevice, reason).into();
                    return self.report_early_failure(&order, &result);
                };
                self.queue_command(Job::Order(order), &first, work, now);
            }
        }
    }
}
