//! The progress of a transition, and what follows it.

use super::order::Order;
use crate::{
    cause::Cause,
    context::Context,
    decision::{Decision, JoinDecision, Next},
    graph::{Graph, Step},
    in_flight::InFlight,
    load::Jobs,
    state::State,
    timers::Timer,
};
use core_cib_model::values::INFINITY;
use core_messages::{controller::TransitionKey, exit};
use core_scheduler_base::graph::{Counts, End, Outcome, Transition};
use core_status::Task;
use core_types::Level;
use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

/// The way in which a transition takes a node down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Loss {
    /// The node is fenced.
    Fencing,
    /// The node stops. `task` is that of the action, for the log.
    Shutdown { task: Task },
}

/// The running transition, or the last one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Run {
    pub(super) graph: Option<Rc<Graph>>,
    /// Which of its actions are ready, and what else they need.
    queues: Option<(Order, Transition)>,
    /// The id of this controller in the transition's keys. It contains the term.
    pub(super) controller: String,
    /// Actions that were started and have not ended, by their numbers.
    pub(super) active: BTreeSet<i64>,
    /// Actions that were started.
    pub(super) started: BTreeSet<i64>,
    /// The last exit code of each action that has had a result. That of a recurring operation can change.
    pub(super) codes: BTreeMap<i64, i32>,

    pub(super) next: Next,
    is_aborted: bool,
    pub(super) is_over: bool,
    /// The scheduler's input file, for the log.
    pub(super) input: String,
}

impl Run {
    /// Returns whether no transition runs.
    pub(crate) fn is_over(&self) -> bool {
        self.graph.is_none() || self.is_over
    }

    /// Returns the number of the transition; -1 if there was none.
    pub(crate) fn number(&self) -> i64 {
        self.graph.as_ref().map_or(-1, |graph| graph.number)
    }

    /// Returns when the scheduler wants to run again, in seconds since 1970; `None` if it named no time.
    pub(crate) fn recheck_by(&self) -> Option<i64> {
        self.graph.as_ref()?.recheck_by
    }

    /// Forgets the transition. Its actions may still run.
    pub(crate) fn drop_all(&mut self) {
        *self = Run::default();
    }

    /// Prevents actions with a lower priority from starting, and raises what follows to `next`. Returns whether this is
    /// the first abort, or `next` overrides the former value; false if no transition runs.
    pub(super) fn abort(&mut self, next: Next, priority: i32) -> bool {
        let Some((_, transition)) = self.queues.as_mut().filter(|_| !self.is_over) else { return false };
        transition.abort(priority);
        let is_news = !self.is_aborted || next > self.next;
        self.is_aborted = true;
        self.next = self.next.max(next);
        is_news
    }

    /// Aborts the running transition, as the DC, and makes `next` follow. If the DC is idle or waits for the scheduler,
    /// requests a new transition after `transition-delay`.
    pub(crate) fn abort_transition_with(&mut self, next: Next, reason: &str, context: &mut Context) {
        if self.abort_and_log(next, INFINITY, reason, None, context) {
            context.decide(Decision::PlanAfterDelay);
        }
    }

    /// Does the same for something that the CIB or a result has shown. Actions with at least this priority still start.
    pub(crate) fn abort_for(&mut self, cause: &Cause, priority: i32, reason: &str, context: &mut Context) {
        if self.abort_and_log(Next::Plan, priority, reason, Some(cause), context) {
            context.decide(Decision::PlanAfterChange);
        }
    }

    /// Aborts the transition and logs that, as the DC. Returns whether the caller must request the next one, because none runs.
    pub(super) fn abort_and_log(
        &mut self,
        next: Next,
        priority: i32,
        reason: &str,
        cause: Option<&Cause>,
        context: &mut Context,
    ) -> bool {
        const FUNCTION: &str = "abort_transition_graph";
        if !context.leads || matches!(context.state, State::Starting | State::Stopping) {
            context.log(Level::Debug, FUNCTION, format!("Abort {reason} suppressed: state={}", context.state.name()));
            return false;
        }

        context.stop_timer(Timer::Quorum);
        let (number, is_over) = (self.number(), self.is_over());
        let is_changed = self.abort(next, priority);
        let text = match cause {
            Some(Cause { subject, details }) => {
                format!("Transition {number} aborted by {subject}: {reason} | {details} complete={is_over}")
            }
            None => format!("Transition {number} aborted: {reason} | complete={is_over}"),
        };
        context.log(if is_changed { Level::Notice } else { Level::Info }, FUNCTION, text);
        matches!(context.state, State::Planning | State::Idle)
    }

    /// Lets the running transition start all its actions, and has another one computed after it.
    pub(crate) fn plan_afterwards(&mut self, cause: &Cause, reason: &str, context: &mut Context) {
        if self.next < Next::Plan {
            self.next = Next::Plan;
            let text = format!("Transition {} continues despite {}: {reason}", self.number(), cause.subject);
            context.log(Level::Info, "abort_transition_graph", text);
        }
    }

    /// Replaces the transition with a graph of this `term`. `input` is the scheduler's input file, for the log.
    pub(crate) fn load_graph(&mut self, graph: Graph, term: u32, input: &str, context: &mut Context) {
        debug_assert!(self.active.is_empty(), "the results of the last transition would be lost");
        let text = format!("Processing graph {} derived from {input}", graph.number);
        context.log(Level::Info, "do_te_invoke", text);

        *self = Run {
            queues: Some(Order::new(&graph)),
            graph: Some(Rc::new(graph)),
            controller: TransitionKey::controller_in_term(&context.settings.id, term),
            input: input.to_owned(),
            ..Run::default()
        };
    }

    /// Returns the actions that were started, whether or not they have ended.
    pub(crate) fn started_steps(&self) -> impl Iterator<Item = &Step> {
        self.started.iter().filter_map(|number| self.graph.as_ref()?.step(*number))
    }

    /// Aborts the running transition with the highest priority, and has a new one computed. Only has an effect on the
    /// DC.
    pub(crate) fn abort_transition(&mut self, reason: &str, context: &mut Context) {
        self.abort_transition_with(Next::Plan, reason, context);
    }

    /// Starts the next action that can run now. Returns false if there is none.
    pub(crate) fn start_next_action(&mut self, jobs: &Jobs, context: &mut Context) -> bool {
        if !context.leads || self.is_over {
            return false;
        }
        let Some((graph, (order, transition))) = self.graph.clone().zip(self.queues.as_mut()) else { return false };

        let action = order.start_next(&graph, transition, &self.active, &self.started, jobs, context);
        let Some(step) = action.and_then(|action| graph.step(action.id)) else { return false };
        self.start_action(&graph, step, context);
        true
    }

    /// Ends the transition if no action runs. The caller has started all that can. While other operations are under way, it lasts
    /// until their results or another event abort it.
    pub(crate) fn end_if_done(&mut self, in_flight: &InFlight, context: &mut Context) {
        let waits = !in_flight.is_empty() && self.next == Next::Idle;
        if !self.is_over() && self.active.is_empty() && !waits {
            self.end_transition(context);
        }
    }

    /// Logs the end of the transition and does what follows it: becomes idle, requests another one or exits. Outside of
    /// `S_TRANSITION_ENGINE`, continues the join instead.
    pub(super) fn end_transition(&mut self, context: &mut Context) {
        let Some((_, transition)) = &self.queues else { return };
        let Counts { started, skipped, left } = transition.counts();
        let has_held = transition.first_ready().next().is_some();
        let (level, result) = match transition.end() {
            _ if has_held => (Level::Notice, "Stopped"),
            End::Terminated => (Level::Warning, "Terminated"),
            End::Complete if skipped > 0 => (Level::Notice, "Stopped"),
            End::Complete => (Level::Notice, "Complete"),
        };
        let counts = format!("Complete={started}, Pending=0, Fired=0, Skipped={skipped}, Incomplete={left}");
        let text = format!("Transition {} ({counts}, Source={}): {result}", self.number(), self.input);
        context.log(level, "pcmk__execute_graph", text);
        self.is_over = true;
        let next = std::mem::take(&mut self.next);
        match next {
            Next::Election => context.decide(Decision::CallElection { input: "I_ELECTION" }),
            // nodes have waited for the end of the transition
            _ if context.state != State::Running => context.decide(JoinDecision::Continue),
            Next::Idle | Next::Wait => context.decide(Decision::BecomeIdle),
            Next::Plan => context.decide(Decision::PlanAfterDelay),
            Next::Stop if context.is_stopping => context.decide(Decision::FinishStop),
            Next::Stop => {
                let text = "We didn't ask to be shut down, yet the scheduler is telling us to";
                context.log(Level::Error, "notify_crmd", text);
                context.decide(Decision::Exit(exit::ERROR));
            }
        }
    }

    /// Marks a running action as done or failed and stops its timer. Returns whether it was running. Does not abort the transition.
    pub(crate) fn finish_action(&mut self, number: i64, has_failed: bool, context: &mut Context) -> bool {
        if !self.active.remove(&number) {
            return false;
        }
        debug_assert!(self.started.contains(&number), "action {number} has ended before it began");
        context.stop_timer(Timer::Action(number));

        let step = self.graph.as_ref().and_then(|graph| graph.step(number));
        if let Some((step, (_, transition))) = step.zip(self.queues.as_mut()) {
            transition.finish(&step.action, if has_failed { Outcome::Failed } else { Outcome::Done });
        }
        true
    }

    /// Returns how a started action takes down the node with this id. `None` means
    /// that the transition does not expect the node's loss.
    pub(crate) fn expected_loss(&self, node: &str) -> Option<Loss> {
        // The connection of a remote node that is fenced stops, too.
        let steps = self.started_steps().filter(|step| step.downed.iter().any(|downed| downed == node));
        let task = steps.min_by_key(|step| step.task != Task::Fence)?.task.clone();
        Some(if task == Task::Fence { Loss::Fencing } else { Loss::Shutdown { task } })
    }
}
