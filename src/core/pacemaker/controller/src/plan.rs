//! Requests transitions from the scheduler, and aborts them.

use crate::{
    Action, Controller, Now, State,
    cib::{Call, query},
    stop,
    timers::Timer,
    transition::Next,
};
use core_messages::{cib::CallOptions, exit};
use core_status::set_cluster_option;
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time in which the scheduler must answer.
const SCHEDULER_TIMEOUT: Duration = Duration::from_secs(120);

/// Time for which the scheduler may be lost again and again, before another node becomes the DC.
const SCHEDULER_LOSS_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval at which an idle DC reads the time of day, while a rule waits for it.
const CLOCK_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum number of corrections of the CIB's nodes for one transition. If they do not last, the cluster must still go on.
const CORRECTIONS_MAX: u8 = 3;

/// The progress of a request for a new transition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum Step {
    /// None is wanted.
    #[default]
    None,
    /// The changes up to the request with this number must be in the CIB first.
    Waiting(u32),
    /// The request with this number reads the CIB.
    Reading(u32),
    /// The CIB lacked attributes that are on their way.
    Held,
    /// The scheduler was asked. Its answer has this reference.
    Asked(String),
}

/// The DC's request for a new transition.
#[derive(Clone, Debug, Default)]
pub(crate) struct Plan {
    step: Step,
    /// Number of corrections of the CIB since the scheduler was last asked.
    corrections: u8,
    /// When the scheduler was first lost since its last answer.
    lost_since: Option<Duration>,
}

impl Plan {
    /// Drops the request. A later answer of the CIB manager or the scheduler is ignored.
    pub(crate) fn cancel(&mut self) {
        self.step = Step::None;
    }

    /// Returns whether the request waits for attributes.
    pub(crate) fn is_held(&self) -> bool {
        self.step == Step::Held
    }
}

impl Controller {
    /// Starts a request for a new transition, as the DC, and drops an earlier one. It first waits for the open changes
    /// of the CIB. `input` names the reason in the log.
    pub(crate) fn request_plan(&mut self, input: &str) {
        if self.leads {
            self.enter_state(State::Planning, input);
            self.stop_timer(Timer::Scheduler);
            self.plan.step = Step::Waiting(self.calls.last());
        }
    }

    /// Queries the CIB for the scheduler, once the earlier changes are done and no node is expected to join.
    pub(crate) fn continue_plan(&mut self) {
        let Step::Waiting(until) = self.plan.step else { return };
        if self.state == State::Planning && self.calls.are_changes_done(until) && !self.awaits_nodes() {
            self.call_cib(Call::Plan, query(None, CallOptions::empty()));
            self.plan.step = Step::Reading(self.calls.last());
        }
    }

    /// Sends the queried CIB to the scheduler, with the current DC, quorum and watchdog. Reads it again if its nodes
    /// were wrong, or when missing attributes arrive. Ignores the answer to an outdated query. Exits if the query failed.
    pub(crate) fn handle_plan_input(&mut self, number: u32, result: Result<Option<Document>, i32>) {
        if self.plan.step != Step::Reading(number) {
            return;
        }
        let mut cib = match result {
            Ok(Some(cib)) => cib,
            result => {
                let text = format!("Could not retrieve the Cluster Information Base: {:?}", result.err());
                self.log(Level::Error, "do_pe_invoke_callback", text);
                return self.exit(1);
            }
        };
        self.update_remotes_from_cib(&cib);
        if self.plan.corrections < CORRECTIONS_MAX && self.correct_nodes(&cib) {
            self.plan.corrections += 1;
            // after a join, the plan follows its end
            if self.state == State::Planning {
                self.request_plan("I_PE_CALC");
            }
            return;
        }
        if self.lacks_attributes(&cib) {
            self.plan.step = Step::Held;
            return;
        }
        self.plan.corrections = 0;
        self.mark_unaccounted_nodes(&mut cib);
        self.find_forgotten_resources(&mut cib);
        let root = cib.root();
        cib.set_attribute(root, "dc-uuid", &self.own.node.to_string());
        cib.set_attribute(root, "have-quorum", if self.has_quorum { "1" } else { "0" });
        if self.had_quorum && !self.has_quorum {
            cib.set_attribute(root, "no-quorum-panic", "1");
        }
        set_cluster_option(&mut cib, "have-watchdog", if self.settings.has_watchdog { "true" } else { "false" });
        let reference = format!("pe_calc-dc-{}-{number}", self.now.epoch);
        self.start_timer(Timer::Scheduler, SCHEDULER_TIMEOUT);
        self.plan.step = Step::Asked(reference.clone());
        self.add_action(Action::Plan(reference, cib));
    }

    /// Starts the transition in the scheduler's answer, unless `reference` is that of an outdated request. `input` is
    /// the file with the CIB that the graph was computed from.
    pub fn handle_graph(&mut self, reference: &str, graph: Document, input: &str, now: Now) {
        self.handle_event(now, |controller| {
            controller.plan.lost_since = None;
            if controller.plan.step != Step::Asked(reference.to_owned()) {
                let text = format!("pe_calc calculation {reference} is obsolete");
                return controller.log(Level::Info, "handle_reply", text);
            }
            controller.plan.step = Step::None;
            controller.stop_timer(Timer::Scheduler);
            if controller.record_unprobed_resources(&graph) {
                controller.request_plan("I_PE_CALC");
            } else {
                controller.start_transition(graph, input);
            }
        });
    }

    /// Repeats the request for a transition if the lost scheduler had not answered it. If that goes on, another node
    /// becomes the DC.
    pub fn scheduler_lost(&mut self, now: Now) {
        self.handle_event(now, |controller| {
            if matches!(controller.plan.step, Step::Asked(_)) {
                if controller.plan.lost_since.is_none() {
                    controller.log(Level::Critical, "handle_disconnect", "Connection to the scheduler failed");
                }
                controller.request_plan("I_PE_CALC");
                if now.monotonic >= *controller.plan.lost_since.get_or_insert(now.monotonic) + SCHEDULER_LOSS_TIMEOUT {
                    controller.step_down("the scheduler");
                }
            } else {
                let text = "Connection to the scheduler failed, connecting again for the next transition";
                controller.log(Level::Warning, "handle_disconnect", text);
            }
        });
    }

    /// Exits with a fatal error because the scheduler has not answered in time.
    pub(crate) fn handle_scheduler_timeout(&mut self) {
        self.log(Level::Critical, "controld_sched_timeout", "The scheduler did not answer in time");
        self.exit(exit::FATAL);
    }

    /// Aborts the running transition with the highest priority, and has a new one computed. Only has an effect on the
    /// DC.
    pub(crate) fn abort_transition(&mut self, reason: &str) {
        self.abort_transition_with(Next::Plan, core_values::INFINITY, reason);
    }

    /// Aborts the running transition, as the DC: only actions with at least this priority still start, and `next`
    /// follows. If the DC is idle or waits for the scheduler, requests a new transition after
    /// `transition-delay`.
    pub(crate) fn abort_transition_with(&mut self, next: Next, priority: i32, reason: &str) {
        const FUNCTION: &str = "abort_transition_graph";
        let is_over = self.run.is_over();
        if !self.leads || matches!(self.state, State::Starting | State::Stopping) {
            return self.log(Level::Debug, FUNCTION, format!("Abort {reason} suppressed: state={}", self.state.name()));
        }
        if !self.peers.is_any_missing() {
            self.stop_timer(Timer::Quorum);
        }
        let is_changed = self.run.abort(next, priority);
        let text = format!("Transition {} aborted: {reason} | complete={is_over}", self.run.number());
        self.log(if is_changed { Level::Notice } else { Level::Info }, FUNCTION, text);
        if matches!(self.state, State::Planning | State::Idle) {
            self.plan_after_delay();
        }
    }

    /// Requests a new transition after `transition-delay`.
    pub(crate) fn plan_after_delay(&mut self) {
        if self.options.delay.is_zero() {
            self.request_plan("I_PE_CALC");
        } else {
            self.enter_state(State::Idle, "I_TE_SUCCESS");
            self.start_timer(Timer::Delay, self.options.delay);
        }
    }

    /// Enters `S_IDLE` and starts the recheck timer. If this controller is to stop, repeats its shutdown request when
    /// that is due.
    pub(crate) fn become_idle(&mut self) {
        self.enter_state(State::Idle, "I_TE_SUCCESS");
        if self.stop.is_requested() {
            self.repeat_stop_request();
        }
        let interval = self.options.recheck_interval;
        let until = self.run.recheck_by().map(|at| u64::try_from(at - self.now.epoch).unwrap_or(0));
        let until = until.map(|seconds| Duration::from_secs(seconds).max(Duration::from_millis(500)));
        let wait = until.into_iter().chain(Some(interval).filter(|interval| !interval.is_zero())).min();
        let wait = if self.stop.is_requested() { Some(stop::REPEAT_INTERVAL) } else { wait };
        if let Some(wait) = wait {
            self.start_timer(Timer::Recheck, wait);
        }
        if until.is_some() {
            self.start_timer(Timer::Clock, CLOCK_INTERVAL);
        }
    }

    /// Requests a transition if the time that the scheduler has named has passed. Otherwise, restarts the timer.
    pub(crate) fn check_clock(&mut self) {
        if self.run.recheck_by().is_some_and(|at| at <= self.now.epoch) {
            self.request_plan("I_PE_CALC");
        } else {
            self.start_timer(Timer::Clock, CLOCK_INTERVAL);
        }
    }
}
