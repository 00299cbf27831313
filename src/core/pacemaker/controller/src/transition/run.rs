//! The progress of a transition, and what follows it.

use super::order::Order;
use crate::{
    cib::task_of,
    context::Context,
    decision::{Decision, JoinDecision, Next},
    in_flight::Holds,
    load::Jobs,
    state::State,
    timers::Timer,
};
use core_messages::exit;
use core_status::Task;
use core_transition::graph::{Action, ActionKind, Counts, End, Transition};
use core_types::{Level, leading_integer};
use core_values::{parse_interval, parse_score};
use core_xml::Document;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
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
    pub(super) graph: Option<Graph>,
    /// Actions that were started and have not ended, by their numbers.
    pub(super) active: BTreeMap<i64, Action>,
    /// Actions that were started.
    pub(super) started: BTreeSet<i64>,
    /// The last exit code of each action that has had a result. That of a recurring operation can change.
    pub(super) codes: BTreeMap<i64, i32>,
    pub(super) holds: Holds,
    pub(super) next: Next,
    pub(super) is_over: bool,
    /// The scheduler's input file, for the log.
    pub(super) input: String,
}

#[derive(Clone, Debug)]
pub(super) struct Graph {
    pub(super) number: i64,
    pub(super) document: Document,
    pub(super) transition: Transition,
    pub(super) order: Order,
    /// Time that messages may take.
    pub(super) network_delay: Duration,
    pub(super) fencing_timeout: Duration,
    /// Fail count after a failed start, and after a failed stop.
    pub(super) start_failures: i32,
    pub(super) stop_failures: i32,
    /// When a rule may change the result, in seconds since 1970.
    pub(super) recheck_by: Option<i64>,
}

impl Graph {
    /// Reads the scheduler's transition graph with its limits and timeouts. Missing ones have defaults.
    pub(super) fn read(document: Document, holds: &Holds) -> Graph {
        let root = document.root();
        let text = |name| document.attribute(root, name);
        let number = |name| text(name).and_then(leading_integer).map(|(number, _)| number);
        let time = |name, default| {
            text(name).and_then(parse_interval).map_or(default, |millis| Duration::from_millis(millis.into()))
        };
        let failures = |name| text(name).map_or(core_values::INFINITY, parse_score);
        let (order, transition) = Order::read(&document, holds);
        Graph {
            number: number("transition_id").unwrap_or(-1),
            transition,
            order,
            network_delay: time("cluster-delay", Duration::from_secs(60)),
            fencing_timeout: time("fencing-timeout", time("stonith-timeout", Duration::from_secs(60))),
            start_failures: failures("failed-start-offset"),
            stop_failures: failures("failed-stop-offset"),
            recheck_by: number("recheck-by").filter(|at| *at > 0),
            document,
        }
    }

    /// Returns the keys and nodes of the actions that match `is_meant`, apart from pseudo actions.
    pub(super) fn work(&self, is_meant: impl Fn(&Action) -> bool) -> BTreeSet<[&str; 2]> {
        let actions = self.transition.actions().filter(|action| action.kind != ActionKind::Pseudo && is_meant(action));
        actions
            .map(|action| ["operation_key", "on_node"].map(|name| self.attribute(action, name).unwrap_or_default()))
            .collect()
    }

    /// Returns an XML attribute of an action's element in the graph.
    pub(super) fn attribute(&self, action: &Action, name: &str) -> Option<&str> {
        self.document.attribute(action.element, name)
    }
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

    /// Prevents actions with a lower priority from starting, and raises what follows to `next`. Returns whether `next`
    /// overrides the former value; false if no transition runs.
    pub(super) fn abort(&mut self, next: Next, priority: i32) -> bool {
        let Some(graph) = self.graph.as_mut().filter(|_| !self.is_over) else { return false };
        graph.transition.abort(priority);
        let is_news = next > self.next;
        self.next = self.next.max(next);
        is_news
    }

    /// Aborts the running transition, as the DC: only actions with at least this priority still start, and `next`
    /// follows. If the DC is idle or waits for the scheduler, requests a new transition after
    /// `transition-delay`.
    pub(crate) fn abort_transition_with(&mut self, next: Next, priority: i32, reason: &str, context: &mut Context) {
        const FUNCTION: &str = "abort_transition_graph";
        let is_over = self.is_over();
        if !context.leads || matches!(context.state, State::Starting | State::Stopping) {
            context.log(Level::Debug, FUNCTION, format!("Abort {reason} suppressed: state={}", context.state.name()));
            return;
        }
        if !context.peers.is_any_missing() {
            context.stop_timer(Timer::Quorum);
        }
        let is_changed = self.abort(next, priority);
        let text = format!("Transition {} aborted: {reason} | complete={is_over}", self.number());
        context.log(if is_changed { Level::Notice } else { Level::Info }, FUNCTION, text);
        if matches!(context.state, State::Planning | State::Idle) {
            context.decide(Decision::PlanAfterDelay);
        }
    }

    /// Replaces the transition with the graph in `document`. `input` is the scheduler's input file, for the log. A transition
    /// that `is_follow_up` and would only repeat the last one does not run.
    pub(crate) fn load_graph(
        &mut self,
        document: Document,
        holds: Holds,
        is_follow_up: bool,
        input: &str,
        context: &mut Context,
    ) {
        let graph = Graph::read(document, &holds);
        let text = format!("Processing graph {} derived from {input}", graph.number);
        context.log(Level::Info, "do_te_invoke", text);
        let repeats = is_follow_up && {
            let (done, wanted) = (self.work_done(), graph.work(|_| true));
            !wanted.is_empty() && wanted.is_subset(&done)
        };
        *self = Run { graph: Some(graph), holds, input: input.to_owned(), ..Run::default() };
        if repeats {
            self.abort_transition_with(Next::Wait, core_values::INFINITY, "It repeats the last one", context);
        }
    }

    /// Returns the work that the transition has started.
    pub(super) fn work_done(&self) -> BTreeSet<[&str; 2]> {
        self.graph.as_ref().map(|graph| graph.work(|action| self.started.contains(&action.id))).unwrap_or_default()
    }

    /// Aborts the running transition with the highest priority, and has a new one computed. Only has an effect on the
    /// DC.
    pub(crate) fn abort_transition(&mut self, reason: &str, context: &mut Context) {
        self.abort_transition_with(Next::Plan, core_values::INFINITY, reason, context);
    }

    /// Starts the next action that can run now. Returns false if there is none.
    pub(crate) fn start_next_action(&mut self, jobs: &Jobs, context: &mut Context) -> bool {
        let Some(action) = self.next_action(jobs, context) else { return false };
        self.start_action(action, context);
        true
    }

    /// Ends the transition if no action runs. The caller has started all that can. While other operations are under way, it lasts
    /// until their results or another event abort it.
    pub(crate) fn end_if_done(&mut self, context: &mut Context) {
        let waits = self.holds.awaits_results() && self.next == Next::Idle;
        if !self.is_over() && self.active.is_empty() && !waits {
            self.end_transition(context);
        }
    }

    /// Returns the next ready action that may start, and marks it as started in the graph.
    pub(super) fn next_action(&mut self, jobs: &Jobs, context: &Context) -> Option<Action> {
        if !context.leads || self.is_over() {
            return None;
        }
        let Graph { transition, order, .. } = self.graph.as_mut()?;
        order.start_next(transition, &self.active, &self.started, jobs, context)
    }

    /// Logs the end of the transition and does what follows it: becomes idle, requests another one or exits. Outside of
    /// `S_TRANSITION_ENGINE`, continues the join instead.
    pub(super) fn end_transition(&mut self, context: &mut Context) {
        let Some(graph) = &self.graph else { return };
        let Counts { started, skipped, left } = graph.transition.counts();
        let has_held = graph.transition.first_ready().next().is_some();
        let (level, result) = match graph.transition.end() {
            _ if has_held => (Level::Notice, "Stopped"),
            End::Terminated => (Level::Warning, "Terminated"),
            End::Complete if skipped > 0 => (Level::Notice, "Stopped"),
            End::Complete => (Level::Notice, "Complete"),
        };
        let counts = format!("Complete={started}, Pending=0, Fired=0, Skipped={skipped}, Incomplete={left}");
        let text = format!("Transition {} ({counts}, Source={}): {result}", graph.number, self.input);
        context.log(level, "run_graph", text);
        self.is_over = true;
        let next = std::mem::take(&mut self.next);
        match context.state {
            State::Running => match next {
                // an action can leave work that only the next plan finds
                Next::Idle if !self.work_done().is_empty() => context.decide(Decision::FollowUp),
                Next::Idle | Next::Wait => context.decide(Decision::BecomeIdle),
                Next::Plan => context.decide(Decision::PlanAfterDelay),
                Next::Stop if context.is_stopping => context.decide(Decision::FinishStop),
                Next::Stop => {
                    let text = "We didn't ask to be shut down, yet the scheduler is telling us to";
                    context.log(Level::Error, "notify_crmd", text);
                    context.decide(Decision::Exit(exit::ERROR));
                }
            },
            // nodes have waited for the end of the transition
            _ => context.decide(JoinDecision::Continue),
        }
    }

    /// Marks a running action as done or failed and stops its timer. Returns it; `None` if it was not running. Does not
    /// abort the transition.
    pub(crate) fn finish_action(&mut self, number: i64, has_failed: bool, context: &mut Context) -> Option<Action> {
        let action = self.active.remove(&number)?;
        context.stop_timer(Timer::Action(number));
        let outcome =
            if has_failed { core_transition::graph::Outcome::Failed } else { core_transition::graph::Outcome::Done };
        if let Some(graph) = &mut self.graph {
            graph.transition.finish(&action, outcome);
        }
        Some(action)
    }

    /// Returns how a started action takes down the node with this id. `None` means
    /// that the transition does not expect the node's loss.
    pub(crate) fn expected_loss(&self, node: &str) -> Option<Loss> {
        let graph = self.graph.as_ref()?;
        let document = &graph.document;
        let takes_down = |action: &&Action| {
            self.started.contains(&action.id) && downed_nodes(document, action).any(|downed| downed == node)
        };
        let action = graph.transition.actions().find(takes_down)?;
        let task = task_of(document, action.element)?;
        Some(if task == Task::Fence { Loss::Fencing } else { Loss::Shutdown { task } })
    }
}

/// Returns the ids of the nodes that an action takes down.
pub(super) fn downed_nodes<'a>(document: &'a Document, action: &Action) -> impl Iterator<Item = &'a str> + use<'a> {
    let downed = document.child(action.element, Some("downed"));
    downed.into_iter().flat_map(|downed| document.elements(downed)).filter_map(|node| document.id(node))
}
