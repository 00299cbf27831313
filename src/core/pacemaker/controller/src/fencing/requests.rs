//! The connection to the fencer, and the DC's requests to fence nodes.
//!
//! A request waits for the connection, but not for ever. Once it is sent, the daemon's session with the fencer ends it: with a
//! result, a timeout or the connection.

use super::{
    results::{look_for_own_fencing, record_fenced},
    state::{Fencing, Open, Phase},
    watchdog::handle_watchdog_nodes,
};
use crate::{
    context::Context,
    decision::{Decision, JoinDecision, Next},
    graph::FencingOrder,
    interface::{Action, FencerPurpose, NoResult},
    leadership::Leadership,
    peers::Progress,
    remote::Remotes,
    timers::{FencingTimer, Timer},
};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::NodeName;
use core_messages::{
    attributes::{ALL_DIGESTS_ATTRIBUTE, SECURE_DIGESTS_ATTRIBUTE, UNFENCED_ATTRIBUTE},
    fencer::{Call, Details, Event, FenceResult, Options, Request, code},
};
use core_scheduler_base::graph::Action as GraphAction;
use core_types::Level;
use std::time::Duration;

/// Time for which a request waits for a connection, in addition to the timeout of the fencing.
const CONNECTION_GRACE: Duration = Duration::from_secs(60);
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

    /// Handles the loss of the fencer: further requests wait for the next one.
    pub(crate) fn handle_fencer_lost(&mut self) {
        self.has_lost_fencer = true;
        self.requests.is_connected = false;
    }

    /// Handles the end of a request that was sent.
    pub(crate) fn handle_fencer_result(
        &mut self,
        purpose: FencerPurpose,
        result: Result<FenceResult, NoResult>,
        remotes: &Remotes,
        context: &mut Context,
    ) {
        match purpose {
            FencerPurpose::Fence(number) => self.end_request(number, result, context),
            FencerPurpose::Watchdog => handle_watchdog_nodes(&result.unwrap_or_else(failure_for), remotes, context),
        }
    }

    /// Handles a notification of the fencer.
    pub(crate) fn handle_fencer_notification(
        &mut self,
        topic: Event,
        details: &Details,
        leadership: &Leadership,
        context: &mut Context,
    ) {
        match topic {
            Event::Fence => self.handle_fencing_notification(details, leadership, context),
            Event::HistorySynchronized => context.stop_timer(Timer::Fencing(FencingTimer::History)),
            _ => {}
        }
    }

    /// Sends a request that fences no node, if there is a connection. Without a `purpose`, its answer is ignored.
    pub(super) fn query_fencer(
        &self,
        purpose: Option<FencerPurpose>,
        request: Request,
        options: Options,
        context: &mut Context,
    ) {
        if self.requests.is_connected {
            context.add_action(Action::Fencer(purpose, Call::new(request, options, QUERY_TIMEOUT)));
        }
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
        context.start_timer(Timer::Fencing(FencingTimer::Connection(number)), timeout + CONNECTION_GRACE);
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
        context.stop_timer(Timer::Fencing(FencingTimer::Connection(number)));
        context.add_action(Action::Fencer(Some(FencerPurpose::Fence(number)), call));
    }

    /// Removes a request with its timer.
    fn remove_request(&mut self, number: u32, context: &mut Context) -> Option<Open> {
        context.stop_timer(Timer::Fencing(FencingTimer::Connection(number)));
        self.requests.open.remove(&number)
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
    fn end_request(&mut self, number: u32, result: Result<FenceResult, NoResult>, context: &mut Context) {
        const FUNCTION: &str = "tengine_stonith_callback";
        let has_lost_fencer = matches!(result, Err(NoResult::Disconnected));
        let result = result.unwrap_or_else(failure_for);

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

            // The loss of the fencer says nothing about the devices. The next request waits for its return, and counts if that takes too long.
            let next = if has_lost_fencer { Next::Plan } else { self.count_fencing_failure(target, *status, context) };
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
            FencingTimer::Connection(number) => self.end_request(number, Err(NoResult::TimedOut), context),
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

/// Returns the failure that stands for a missing result.
fn failure_for(reason: NoResult) -> FenceResult {
    let outcome = match reason {
        NoResult::TimedOut => {
            Outcome::with_reason(code::ERROR, ExecStatus::Timeout, "The fencer did not answer in time")
        }
        NoResult::Disconnected => Outcome::new(code::ERROR, ExecStatus::NotConnected),
    };
    outcome.into()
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
