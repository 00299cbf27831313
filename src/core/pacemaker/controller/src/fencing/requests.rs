//! The connection to the fencer, and the DC's requests to fence nodes.
//!
//! A request waits for the connection. Every request ends with a result or a timeout.

use super::{
    results::{look_for_own_fencing, record_fenced},
    state::{Fencing, Open, Phase, Purpose},
    watchdog::handle_watchdog_nodes,
};
use crate::{
    context::Context,
    decision::{Decision, JoinDecision, Next},
    graph::FencingOrder,
    interface::Action,
    leadership::Leadership,
    peers::Progress,
    remote::Remotes,
    timers::{FencingTimer, Timer},
};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::NodeName;
use core_messages::{
    attributes::{ALL_DIGESTS_ATTRIBUTE, SECURE_DIGESTS_ATTRIBUTE, UNFENCED_ATTRIBUTE},
    fencer::{Call, Event, FenceResult, Notification, Options, Request, code},
};
use core_scheduler_base::graph::Action as GraphAction;
use core_types::Level;
use std::time::Duration;

/// Call ids up to this one belong to the daemon's registration.
const RESERVED_CALLS: i32 = 100;
/// Time that the fencer gets for its answer, in addition to the timeout of the fencing.
const ANSWER_GRACE: Duration = Duration::from_secs(60);
/// Delay before the fencers exchange their histories after the connection to a new fencer.
const FIRST_HISTORY_DELAY: Duration = Duration::from_secs(30);
/// Timeout of requests that fence no node.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);

impl Fencing {
    /// Handles a new connection to the fencer: sends the requests that have waited for it.
    pub(crate) fn handle_fencer_connected(&mut self, remotes: &Remotes, context: &mut Context) {
        self.requests.is_connected = true;
        if !std::mem::replace(&mut self.has_connected, true) {
            look_for_own_fencing(context);
        }
        context.start_timer(Timer::Fencing(FencingTimer::History), FIRST_HISTORY_DELAY);
        self.review_watchdogs(remotes, context);
        let numbers: Vec<u32> = self.requests.open.keys().copied().collect();
        numbers.into_iter().for_each(|number| self.send_request(number, context));
    }

    /// Handles the loss of the fencer: the requests that it had have failed.
    pub(crate) fn handle_fencer_lost(&mut self, context: &mut Context) {
        self.has_lost_fencer = true;
        let requests = &mut self.requests;
        requests.is_connected = false;
        requests.calls.clear();
        let sent = requests.open.iter().filter(|(_, open)| open.phase != Phase::Unsent);
        let sent: Vec<u32> = sent.map(|(number, _)| *number).collect();
        let lost = Outcome::new(code::ERROR, ExecStatus::NotConnected).into();
        sent.into_iter().for_each(|number| self.end_request(number, &lost, context));
    }

    /// Handles a message of the fencer: a result, a longer timeout or a notification.
    pub(crate) fn handle_fencer_message(
        &mut self,
        message: Notification,
        leadership: &Leadership,
        remotes: &Remotes,
        context: &mut Context,
    ) {
        match message {
            Notification::Result(call, result) => match self.requests.calls.remove(&call) {
                Some(Purpose::Fence(number)) => self.end_request(number, &result, context),
                Some(Purpose::Watchdog) => handle_watchdog_nodes(&result, remotes, context),
                None => {}
            },
            Notification::Timeout(call, timeout) => {
                if let Some(Purpose::Fence(number)) = self.requests.calls.get(&call).copied() {
                    start_result_timer(number, timeout, context);
                }
            }
            Notification::Event(name, details) => match Event::named(&name) {
                Some(Event::Fence) => self.handle_fencing_notification(&details, leadership, context),
                Some(Event::HistorySynchronized) => context.stop_timer(Timer::Fencing(FencingTimer::History)),
                _ => {}
            },
        }
    }

    /// Sends a request to the fencer, if there is a connection. Without a `purpose`, its answer is ignored.
    fn call_fencer(&mut self, purpose: Option<Purpose>, call: Call, context: &mut Context) {
        let requests = &mut self.requests;
        if requests.is_connected {
            let id = requests.last_call.checked_add(1).unwrap_or(0).max(RESERVED_CALLS + 1);
            requests.last_call = id;
            requests.calls.retain(|_, earlier| Some(*earlier) != purpose);
            requests.calls.extend(purpose.map(|purpose| (id, purpose)));
            context.add_action(Action::Fencer(id, call));
        }
    }

    /// Sends a request that fences no node.
    pub(super) fn query_fencer(
        &mut self,
        purpose: Option<Purpose>,
        request: Request,
        options: Options,
        context: &mut Context,
    ) {
        self.call_fencer(purpose, Call::new(request, options, QUERY_TIMEOUT), context);
    }

    /// Begins a fencing action of the transition. An incomplete action fails and aborts the transition.
    pub(crate) fn request_fencing(&mut self, action: GraphAction, order: Option<FencingOrder>, context: &mut Context) {
        let Some(order) = order else {
            context.decide(Decision::FinishAction { number: action.id, has_failed: true });
            context.abort_transition("Stonith failed");
            return;
        };
        let timeout = order.timeout;
        let requests = &mut self.requests;
        requests.recorded.remove(&order.target.to_ascii_lowercase());
        requests.last_request = requests.last_request.wrapping_add(1);
        let number = requests.last_request;
        requests.open.insert(number, Open { action, order, phase: Phase::Unsent, is_outdated: false });
        start_result_timer(number, timeout, context);
        self.send_request(number, context);
    }

    /// Sends an unsent request to the fencer, if there is a connection.
    fn send_request(&mut self, number: u32, context: &mut Context) {
        let Some(open) = self.requests.open.get_mut(&number) else { return };
        if !self.requests.is_connected || open.phase != Phase::Unsent {
            return;
        }

        open.phase = Phase::Sent;
        let (FencingOrder { target, action, timeout, delay, .. }, id) = (open.order.clone(), open.action.id);
        let seconds = timeout.as_secs();
        let text = format!("Requesting fencing ({action}) of node {target} | action={id} timeout={seconds}s");
        context.log(Level::Notice, "controld_execute_fence_action", text);
        // the last node may fence itself
        let is_alone = context.peers.count(Progress::Confirmed) == 1;
        let options = if is_alone { Options::ALLOW_SELF } else { Options::empty() };
        let call = Call::new(Request::fence(target, &action, delay), options, timeout);
        start_result_timer(number, timeout + delay.requested(), context);
        self.call_fencer(Some(Purpose::Fence(number)), call, context);
    }

    /// Removes a request with its calls and timers.
    fn remove_request(&mut self, number: u32, context: &mut Context) -> Option<Open> {
        context.stop_timer(Timer::Fencing(FencingTimer::Result(number)));
        let requests = &mut self.requests;
        requests.calls.retain(|_, purpose| *purpose != Purpose::Fence(number));
        requests.open.remove(&number)
    }

    /// Marks the requests for a node as outdated, because its controller has left or joined the group.
    pub(crate) fn outdate_fencing_requests(&mut self, target: &str) {
        let all = self.requests.open.values_mut();
        all.for_each(|open| open.is_outdated |= open.order.target == target);
    }

    /// Fails the requests that were not sent yet, because they were planned with quorum.
    pub(crate) fn withdraw_fencing_requests(&mut self, context: &mut Context) {
        let unsent = self.requests.open.iter().filter(|(_, open)| open.phase == Phase::Unsent);
        for number in unsent.map(|(number, _)| *number).collect::<Vec<_>>() {
            if let Some(open) = self.remove_request(number, context) {
                context.decide(Decision::FinishAction { number: open.action.id, has_failed: true });
            }
        }
    }

    /// Gives up all requests, because this node is no longer the DC. A fencing that was sent goes on, and a notification reports
    /// its result.
    pub(crate) fn drop_fencing_requests(&mut self, context: &mut Context) {
        let mut dropped = Vec::new();
        for (number, open) in &mut self.requests.open {
            if open.phase == Phase::Unsent || open.order.is_unfencing() {
                dropped.push(*number);
            } else {
                open.phase = Phase::Orphaned;
            }
        }
        for number in dropped {
            self.remove_request(number, context);
        }
    }

    /// Returns the nodes that are still being fenced for a time in which this node was the DC.
    pub(crate) fn orphaned_targets(&self) -> Vec<NodeName> {
        let orphaned = self.requests.open.values().filter(|open| open.phase == Phase::Orphaned);
        orphaned.map(|open| open.order.target.clone()).collect()
    }

    /// Ends a request's action. A success is recorded, and a failure aborts the transition.
    fn end_request(&mut self, number: u32, result: &FenceResult, context: &mut Context) {
        const FUNCTION: &str = "tengine_stonith_callback";
        let Some(Open { action, order, phase, is_outdated }) = self.remove_request(number, context) else { return };
        if phase == Phase::Orphaned {
            context.decide(JoinDecision::RepeatRequest);
            return;
        }
        if is_outdated && order.is_unfencing() {
            context.decide(Decision::FinishAction { number: action.id, has_failed: true });
            context.abort_transition("Node failure");
            return;
        }
        let target = &order.target;
        context.decide(Decision::FinishAction { number: action.id, has_failed: !result.is_success() });
        if !result.is_success() {
            let Outcome { status, reason, .. } = &result.outcome;
            let fallback = if *status == ExecStatus::Done { "Agent returned error" } else { status.name() };
            let reason = reason.as_deref().unwrap_or(fallback);
            let text = format!("Fence operation {number} for {target} failed: {reason} (aborting transition)");
            context.log(Level::Notice, FUNCTION, text);
            let next = self.count_fencing_failure(target, *status, context);
            context.decide(Decision::Abort { next, reason: "Stonith failed" });
            return;
        }
        context.log(Level::Info, FUNCTION, format!("Fence operation {number} for {target} succeeded"));
        self.forget_failures(target);
        if order.is_unfencing() {
            record_unfenced(&order, context);
        } else {
            self.requests.recorded.insert(target.to_ascii_lowercase());
            record_fenced(target, context);
        }
    }

    /// Counts a failed attempt to fence a node, and returns what follows the transition. Without a device, another
    /// attempt would fail, too.
    fn count_fencing_failure(&mut self, target: &str, status: ExecStatus, context: &mut Context) -> Next {
        let failures = self.failures_of(target);
        *failures += 1;
        if *failures >= context.options.fencing_attempts_max {
            context.log(
                Level::Warning,
                "too_many_st_failures",
                format!("Too many failures to fence {target}, giving up"),
            );
            return Next::Wait;
        }
        if status == ExecStatus::NoFenceDevice { Next::Wait } else { Next::Plan }
    }

    /// Carries out what an expired timer stands for; see [`FencingTimer`].
    pub(crate) fn handle_fencing_timer(&mut self, timer: FencingTimer, remotes: &Remotes, context: &mut Context) {
        match timer {
            FencingTimer::Result(number) => {
                let outcome =
                    Outcome::with_reason(code::ERROR, ExecStatus::Timeout, "The fencer did not answer in time");
                self.end_request(number, &outcome.into(), context);
            }
            FencingTimer::History => {
                self.query_fencer(None, Request::History { target: None }, Options::BROADCAST, context);
            }
            FencingTimer::Unguarded => self.leave_unguarded(context),
            // The winner of an election makes offers to all nodes.
            FencingTimer::Exit if context.is_voting => {}
            FencingTimer::Exit => context.decide(JoinDecision::SendOffers),
            FencingTimer::Loss(_) => {}
            FencingTimer::Watchdog => self.query_watchdog_nodes(remotes, context),
        }
    }
}

/// Gives the fencer a time for a request, and [`ANSWER_GRACE`].
fn start_result_timer(number: u32, timeout: Duration, context: &mut Context) {
    context.start_timer(Timer::Fencing(FencingTimer::Result(number)), timeout + ANSWER_GRACE);
}

/// Sets the node attributes with the time of an unfencing and with the digests of the devices' parameters.
fn record_unfenced(order: &FencingOrder, context: &mut Context) {
    let now = context.now.epoch.to_string();
    let values = [
        (UNFENCED_ATTRIBUTE, Some(now.as_str())),
        (ALL_DIGESTS_ATTRIBUTE, order.all_digests.as_deref()),
        (SECURE_DIGESTS_ATTRIBUTE, order.secure_digests.as_deref()),
    ];
    context.set_node_attributes(&order.target, &values);
}
