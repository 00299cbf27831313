//! Fences a node for a request: asks all fencers for devices, orders one after the other to use them, and decides on the result.
//!
//! Replaces `request_peer_fencing()` and the functions around it in `fenced_remote.c` (2.1.5).

use super::choose::{Offers, Requirement};
use super::context::Context;
use super::phase::{Phase, Plan};
use super::timeouts::{Times, basic_wait, rounded_up};
use crate::{Action, WATCHDOG_DEVICE};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::departure::Departure;
use core_messages::fencer::{Delay, FenceResult, Fencing, Offer, Report, code};
use core_types::{Change, Level};
use std::collections::BTreeSet;
use std::time::Duration;

/// Time in which another fencer must answer the query to replace a delegate that has hung.
const ALTERNATIVES_TIMEOUT: Duration = Duration::from_secs(5);

/// The result of an operation.
#[derive(Clone, Debug)]
pub(super) struct Conclusion {
    /// Name of the node that ran the device.
    pub(super) delegate: Option<String>,
    pub(super) result: FenceResult,
    /// Whether the result comes from a peer's history. The target may have returned since, also in another partition, so
    /// controllers must not take this for new fencing.
    pub(super) is_old: bool,
}

/// Returns a failed result with the generic error code.
fn failure(status: ExecStatus, reason: impl Into<String>) -> FenceResult {
    Outcome::with_reason(code::ERROR, status, reason).into()
}

/// What an operation currently waits for.
#[derive(Clone, Debug)]
enum Attempt {
    /// A fencer runs a device.
    Ordered { peer: String, device: Option<String>, until: Duration },
    /// The target fences itself by its watchdog, and cannot report it.
    Watchdog { peer: Option<String>, until: Duration },
}

/// An operation that this fencer owns and that has no result yet. Steps that return a [`Conclusion`] have ended it.
#[derive(Clone, Debug)]
pub(super) struct ActiveOperation {
    plan: Option<Plan>,
    offers: Offers,
    /// Fencers that have not answered the query.
    unanswered: BTreeSet<NodeName>,
    /// End of the query's timer. It matters until the end: failures after it are timeouts.
    query_until: Duration,
    /// End of [`ALTERNATIVES_TIMEOUT`]; `None` if no delegate has hung, or afterwards.
    alternatives_until: Option<Duration>,
    /// End of the time for all attempts; `None` before the first.
    total_until: Option<Duration>,
    /// The last total timeout, until it is reported.
    new_total: Option<Duration>,
    attempt: Option<Attempt>,
    /// The delay for the next device.
    delay: Delay,
    /// The node that got the last order for a device, or answered one.
    delegate: Option<String>,
    /// Result of the last attempt that failed.
    failure: Option<FenceResult>,
}

impl ActiveOperation {
    /// Starts an operation: sends the query. `levels` are the devices of the target's topology, if there is one.
    pub(super) fn new(levels: Vec<Vec<String>>, context: &mut Context) -> ActiveOperation {
        let plan = Plan::new(levels, context);
        context.output.send(None, context.fencing.query());
        ActiveOperation {
            plan,
            offers: Offers::default(),
            unanswered: context.cluster.members.clone(),
            query_until: context.now + basic_wait(context.fencing),
            alternatives_until: (!context.cluster.hung_delegates.is_empty())
                .then(|| context.now + ALTERNATIVES_TIMEOUT),
            total_until: None,
            new_total: None,
            attempt: None,
            delay: context.fencing.delay,
            delegate: None,
            failure: None,
        }
    }

    /// Returns whether a device was ordered, or the watchdog's time runs.
    pub(super) fn is_running(&self) -> bool {
        self.attempt.is_some()
    }

    /// Returns the total timeout if it changed since the last call.
    pub(super) fn take_new_total(&mut self) -> Option<Duration> {
        self.new_total.take()
    }

    /// Returns the rest of the total timeout in whole seconds, once there is one.
    pub(super) fn remaining(&self, now: Duration) -> Option<Duration> {
        self.total_until.map(|until| Duration::from_secs(until.saturating_sub(now).as_secs()))
    }

    /// Postpones all timeouts. The time of a watchdog is none: it runs on the target.
    pub(super) fn postpone(&mut self, time: Duration) {
        self.query_until += time;
        for until in [&mut self.alternatives_until, &mut self.total_until].into_iter().flatten() {
            *until += time;
        }
        if let Some(Attempt::Ordered { until, .. }) = &mut self.attempt {
            *until += time;
        }
    }

    /// Returns when [`ActiveOperation::tick`] is due.
    pub(super) fn deadline(&self) -> Duration {
        match &self.attempt {
            None => self.total_until.into_iter().chain(self.alternatives_until).fold(self.query_until, Duration::min),
            Some(Attempt::Watchdog { until, .. }) => *until,
            Some(Attempt::Ordered { until, .. }) => self.total_until.map_or(*until, |total| total.min(*until)),
        }
    }

    /// Returns the current phase; always `Requested` without a topology.
    fn phase(&self) -> Phase {
        self.plan.as_ref().map_or(Phase::Requested, Plan::phase)
    }

    /// Returns whether answers to the query are missing and its timeout has not expired.
    fn is_querying(&self, now: Duration) -> bool {
        !self.unanswered.is_empty() && now < self.query_until
    }

    /// Returns the default timeout, the requested delay and the target's watchdog timeout.
    fn times(&self, context: &Context) -> Times {
        let Fencing { target, action, timeout, .. } = context.fencing;
        let watchdog = context.cluster.watchdog_time(target, action);
        Times { timeout: timeout.unwrap_or_default(), delay: self.delay, watchdog }
    }

    /// Stores the devices in a fencer's answer to the query. Starts an attempt if none runs and a delegate can be
    /// chosen.
    pub(super) fn handle_offers(
        &mut self,
        peer: &str,
        devices: Vec<Offer>,
        context: &mut Context,
    ) -> Option<Conclusion> {
        self.unanswered.remove(&peer.into());
        let Fencing { target, action, id, .. } = context.fencing;
        let (count, missing) = (devices.len(), self.unanswered.len());
        let text = format!("Query result from {peer} for {target}/{action} ({count} devices, {missing} missing) {id}");
        context.output.log(Level::Info, "process_remote_stonith_query", text);
        self.offers.add(peer, devices);
        if self.is_running() { None } else { self.start_next_attempt(context) }
    }

    /// Handles that a fencer left. Its attempt has failed, and the next one gets a total timeout of its own. A target that leaves while
    /// its watchdog's time runs does what is expected.
    pub(super) fn peer_left(&mut self, peer: &str, context: &mut Context) -> Option<Conclusion> {
        self.unanswered.remove(&peer.into());
        self.offers.remove_peer(peer);
        match &self.attempt {
            Some(Attempt::Ordered { peer: ordered, .. }) if ordered == peer => {
                self.attempt = None;
                self.total_until = None;
                self.failure = Some(failure(ExecStatus::Error, format!("{peer} left before it returned a result")));
            }
            Some(_) => return None,
            None => {}
        }
        self.start_next_attempt(context)
    }

    /// Handles a delegate's result. Ignores answers to orders that have timed out.
    pub(super) fn handle_delegate_result(
        &mut self,
        peer: &str,
        report: &Report,
        context: &mut Context,
    ) -> Option<Conclusion> {
        let device = report.fencing.device.as_deref();
        let is_expected = match &self.attempt {
            Some(Attempt::Ordered { peer: ordered, device: wanted, .. }) => {
                // a fencer that refuses an order does not name the device
                ordered == peer && (wanted.is_none() || device.is_none() || wanted.as_deref() == device)
            }
            Some(Attempt::Watchdog { peer: ordered, .. }) => ordered.as_deref() == Some(peer),
            None => false,
        };
        let Fencing { target, action, id, .. } = context.fencing;
        let action = self.phase().action(action);
        if !is_expected {
            let text = format!("Ignoring outdated result of '{action}' targeting {target} from {peer} | id={id:.8}");
            context.output.log(Level::Notice, "fenced_process_fencing_reply", text);
            return None;
        }
        let status = report.result.outcome.status.name();
        let using = device.map_or_default(|device| format!(" using {device}"));
        let text = format!("Action '{action}' targeting {target}{using} on behalf of {}: {status}", context.client());
        context.output.log(Level::Notice, "fenced_process_fencing_reply", text);
        self.delegate = Some(peer.to_owned());
        if report.result.is_success() {
            self.handle_success(context)
        } else {
            self.handle_failure(report.result.clone(), context)
        }
    }

    /// Handles an expired timer: the watchdog's time counts as a success, and the total timeout ends the operation.
    /// After the timeout of the query or of an attempt, tries the next delegate.
    pub(super) fn tick(&mut self, context: &mut Context) -> Option<Conclusion> {
        let Fencing { target, action, id, .. } = context.fencing;
        let now = context.now;
        if let Some(Attempt::Watchdog { until, .. }) = &self.attempt {
            if now < *until {
                return None;
            }
            let text =
                format!("Self-fencing ({action}) by {target} for {} assumed complete | id={id:.8}", context.client());
            context.output.log(Level::Notice, "remote_op_watchdog_done", text);
            self.total_until = None;
            return self.handle_success(context);
        }
        if self.total_until.is_some_and(|until| until <= now) {
            return Some(self.conclude_after_timeout(context));
        }
        let has_waited = self.alternatives_until.take_if(|until| *until <= now).is_some();
        match &self.attempt {
            None if has_waited || now >= self.query_until => self.start_next_attempt(context),
            Some(Attempt::Ordered { peer, device, until }) if *until <= now => {
                let action = self.phase().action(action);
                let text = format!(
                    "Peer's '{action}' action targeting {target} for client {} timed out | id={id:.8}",
                    context.client()
                );
                context.output.log(Level::Notice, "remote_op_timeout_one", text);
                self.offers.remove(peer, device.as_deref());
                self.failure = Some(failure(ExecStatus::Timeout, "Peer did not return fence result within timeout"));
                self.start_next_attempt(context)
            }
            _ => None,
        }
    }

    /// Returns the result when the total timeout has expired: a success if only turning the target back on takes too long.
    fn conclude_after_timeout(&mut self, context: &mut Context) -> Conclusion {
        let result = if self.phase() == Phase::On {
            FenceResult::success()
        } else {
            let reason = "Fencing did not complete within a total timeout based on the configured timeout and retries for any \
                          devices attempted";
            failure(ExecStatus::Timeout, reason)
        };
        self.conclude(result, context)
    }

    /// Returns the conclusion with this result and the last delegate. Undoes the split of a reboot.
    fn conclude(&mut self, result: FenceResult, context: &mut Context) -> Conclusion {
        if let Some(plan) = &mut self.plan {
            plan.undo_remap(context);
        }
        Conclusion { delegate: self.delegate.take(), result, is_old: false }
    }

    /// Ends an operation without a topology as a success. With a topology, continues with the next device.
    fn handle_success(&mut self, context: &mut Context) -> Option<Conclusion> {
        if self.plan.is_none() {
            return Some(self.conclude(FenceResult::success(), context));
        }
        self.finish_device(context);
        self.start_next_attempt(context)
    }

    /// Advances the topology past its current device, with the required devices from the offers.
    fn finish_device(&mut self, context: &mut Context) {
        let phase = if context.fencing.action == FenceAction::On { Phase::Requested } else { Phase::On };
        let required = self.offers.required_devices(phase);
        if let Some(plan) = &mut self.plan {
            plan.finish_device(&required, context);
        }
    }

    /// Continues after a failed attempt: with the next level, or without a topology with another fencer. Ends the
    /// operation after the last level, or after a timeout without a topology. Ignores a failure to turn the target back
    /// on.
    fn handle_failure(&mut self, result: FenceResult, context: &mut Context) -> Option<Conclusion> {
        if self.phase() == Phase::On {
            self.ignore_failure(result.outcome.status.name(), context);
            return self.start_next_attempt(context);
        }
        let is_over = match &self.plan {
            Some(_) => !self.start_next_level(context),
            None => result.outcome.status == ExecStatus::Timeout,
        };
        if is_over {
            return Some(self.conclude(result, context));
        }

        // If nobody offers the next level, that is the operation's result.
        let no_device = Outcome::new(code::ERROR, ExecStatus::NoFenceDevice).into();
        self.failure = Some(if self.plan.is_some() { no_device } else { result });
        self.start_next_attempt(context)
    }

    /// Skips a device that did not turn the target back on. The target was off, so the reboot is a success all the same.
    fn ignore_failure(&mut self, reason: &str, context: &mut Context) {
        let device = self.plan.as_ref().and_then(Plan::device).unwrap_or_default();
        let target = &context.fencing.target;
        let text = format!("Ignoring {device} 'on' failure ({reason}) targeting {target} after successful 'off'");
        context.output.log(Level::Warning, "request_peer_fencing", text);
        self.finish_device(context);
    }

    /// Returns why a device must not turn the target back on.
    fn reason_to_stay_off(&self, device: &str, context: &Context) -> Option<&'static str> {
        if context.cluster.devices_staying_off.contains(device) {
            Some("the device is configured to stay off (pcmk_reboot_action='off')")
        } else {
            (!self.offers.can_turn_on(device)).then_some("the agent doesn't support 'on'")
        }
    }

    /// Starts the next attempt, or waits for more offers. Returns the result if nothing is left to do.
    fn start_next_attempt(&mut self, context: &mut Context) -> Option<Conclusion> {
        self.attempt = None;
        let Fencing { target, action, .. } = context.fencing;
        let is_querying = self.is_querying(context.now);
        if is_querying && self.total_until.is_none() && !self.has_offers_for_plan(context.fencing) {
            return None;
        }
        loop {
            let phase = self.phase();
            let device = match self.plan.as_ref().map(Plan::device) {
                Some(None) => return Some(self.conclude(FenceResult::success(), context)),
                device => device.flatten().map(str::to_owned),
            };
            if let Some(device) = device.as_deref().filter(|_| phase == Phase::On)
                && let Some(reason) = self.reason_to_stay_off(device, context)
            {
                let text = format!("Not turning {target} back on using {device} because {reason}");
                context.output.log(Level::Info, "request_peer_fencing", text);
                self.finish_device(context);
                continue;
            }
            let wanted = Requirement { device: device.as_deref(), phase, action: phase.action(action), target };
            if let Some(peer) = self.choose_delegate(&wanted, context) {
                self.send_order(&peer, &wanted, context);
                return None;
            }
            if is_querying {
                let text = format!("Waiting for additional peers capable of fencing ({action}) {target}");
                context.output.log(Level::Info, "request_peer_fencing", text);
                return None;
            }
            if phase == Phase::On {
                self.ignore_failure("no capable peers", context);
                continue;
            }
            let is_watchdog = device.is_none_or(|device| device == WATCHDOG_DEVICE);
            if is_watchdog
                && !context.cluster.is_member(target)
                && self.unanswered.is_empty()
                && self.wait_for_watchdog(None, context)
            {
                return None;
            }
            if !self.start_next_level(context) {
                let result = self.result_without_peers(context);
                return Some(self.conclude(result, context));
            }
        }
    }

    /// Returns the fencer that should run a device; `None` if there is none, or if a better one may still answer.
    fn choose_delegate(&self, wanted: &Requirement, context: &mut Context) -> Option<String> {
        let is_querying = self.is_querying(context.now);
        let usual = self.offers.choose(wanted, &[], is_querying)?;

        // A fencer that has not answered by now may be frozen, and must not hold up the fencing.
        let is_waiting = is_querying && self.alternatives_until.is_some_and(|until| context.now < until);
        let other = self.offers.choose(wanted, &context.cluster.hung_delegates, is_waiting);
        let log = |line| context.output.push(Action::Log(line));
        if other.as_ref() != Some(&usual)
            && context.cluster.safeguards.apply(Departure::HungDelegatesComeLast, &usual, log)
        {
            return other;
        }
        Some(usual)
    }

    /// Starts the next level of the topology. Returns false if there is none. Devices that have succeeded run again if
    /// the next level needs them, unlike in the reference, which then fails.
    fn start_next_level(&mut self, context: &mut Context) -> bool {
        let Some(plan) = &mut self.plan else { return false };
        let has_started = plan.start_next_level(context);
        self.offers.allow_again(plan.succeeded());
        has_started
    }

    /// Returns whether the devices of all levels are offered. Starting earlier could skip a level whose offers are on the way. To turn
    /// a node on, all answers are needed: each can name devices that must run.
    fn has_offers_for_plan(&self, fencing: &Fencing) -> bool {
        let Some(plan) = &self.plan else { return true };
        let Fencing { target, action, .. } = fencing;
        let wanted = |(device, phase): (_, Phase)| Requirement {
            device: Some(device),
            phase,
            action: phase.action(action),
            target,
        };
        *action != FenceAction::On
            && plan.remaining_devices(fencing).map(wanted).all(|wanted| self.offers.has_other_than_target(&wanted))
    }

    /// Returns the result when no fencer is left that could fence the target.
    fn result_without_peers(&mut self, context: &mut Context) -> FenceResult {
        let Fencing { target, action, .. } = context.fencing;
        let text = format!("No remaining peers capable of fencing ({action}) {target} for client {}", context.client());
        context.output.log(Level::Info, "request_peer_fencing", text);
        match self.failure.take() {
            Some(_) if context.now >= self.query_until => {
                failure(ExecStatus::Timeout, "All nodes failed, or are unable, to fence target")
            }
            Some(result) => result,
            None if self.unanswered.is_empty() => Outcome::new(code::ERROR, ExecStatus::NoFenceDevice).into(),
            None => failure(ExecStatus::Timeout, "No capable peers replied to device query within timeout"),
        }
    }

    /// Orders a fencer to run the action, and starts the timer of the attempt. The first order also sets the total
    /// timeout. For self-fencing with a watchdog, waits for the watchdog's time instead.
    fn send_order(&mut self, peer: &str, wanted: &Requirement, context: &mut Context) {
        let fencing = context.fencing;
        let times = self.times(context);
        let limit = times.limit(self.offers.time_needed(peer, wanted, &times));
        if self.total_until.is_none() {
            let total = self.total_time(peer, wanted, &times, fencing);
            self.set_total(total, context);
        }
        let timeout = self.offers.own_timeout(peer, wanted).or(fencing.timeout);
        self.offers.mark_ordered(peer, wanted);
        let device = wanted.device.map(str::to_owned);
        let order = Fencing { action: wanted.action.clone(), timeout, delay: self.delay, device, ..fencing.clone() };
        let using = wanted.device.map_or_default(|device| format!(" using {device}"));
        let text = format!(
            "Requesting that {peer} perform '{}' action targeting {}{using} | for client {} ({}s)",
            wanted.action,
            wanted.target,
            context.client(),
            limit.as_secs()
        );
        context.output.log(Level::Notice, "request_peer_fencing", text);
        context.output.send(Some(peer), order.order());
        self.delay = self.delay.for_later_devices();
        let is_self_fencing = wanted.target == peer || wanted.device == Some(WATCHDOG_DEVICE);
        if !(is_self_fencing && self.wait_for_watchdog(Some(peer), context)) {
            let until = context.now + limit;
            self.delegate = Some(peer.to_owned());
            self.attempt = Some(Attempt::Ordered { peer: peer.to_owned(), device: order.device, until });
        }
    }

    /// Returns the time that all attempts may take.
    fn total_time(&self, peer: &str, wanted: &Requirement, times: &Times, fencing: &Fencing) -> Duration {
        let of_device = |(device, phase): (_, Phase)| {
            let wanted = Requirement {
                device: Some(device),
                phase,
                action: phase.action(&fencing.action),
                target: wanted.target,
            };
            self.offers.longest_time(&wanted, times)
        };
        times.limit(match &self.plan {
            Some(plan) => plan.remaining_devices(fencing).map(of_device).sum(),
            None => self.offers.time_needed(peer, wanted, times),
        })
    }

    /// Starts the total timeout, and keeps it to be reported to clients.
    fn set_total(&mut self, total: Duration, context: &mut Context) {
        self.total_until = Some(context.now + total);
        self.new_total = Some(total);

        let seconds = total.as_secs();
        let Fencing { target, id, .. } = context.fencing;
        let unit = if context.cluster.release.has(Change::TotalTimeoutHasUnit) { "s" } else { "" };
        let text = format!(
            "Total timeout set to {seconds}{unit} for peer's fencing targeting {target} for {} | id={id:.8}",
            context.client()
        );
        context.output.log(Level::Info, "request_peer_fencing", text);
    }

    /// Starts the time after which the target counts as fenced by its watchdog, and extends the total timeout if
    /// needed. Returns false if no watchdog applies. `peer` is the fencer that got an order, if any.
    fn wait_for_watchdog(&mut self, peer: Option<&str>, context: &mut Context) -> bool {
        let Fencing { target, action, id, .. } = context.fencing;
        let action = self.phase().action(action);
        let Some(time) = context.cluster.watchdog_time(target, action) else { return false };
        let until = context.now + time;
        if self.total_until.is_none_or(|total| total < until) {
            self.set_total(rounded_up(time), context);
        }
        let seconds = time.as_secs();
        let text = format!(
            "Waiting {seconds}s for {target} to self-fence ({action}) for client {} | id={id:.8}",
            context.client()
        );
        context.output.log(Level::Notice, "check_watchdog_fencing_and_wait", text);
        self.delegate = None;
        self.attempt = Some(Attempt::Watchdog { peer: peer.map(str::to_owned), until });
        true
    }
}
