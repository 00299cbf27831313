//! The [`Controller`], its parts, and how it runs their steps.

use crate::{
    cib::Calls,
    context::Context,
    decision::Decisions,
    evidence::Evidence,
    executor::Executor,
    fencing::Fencing,
    in_flight::InFlight,
    interface::{Action, Settings},
    join::{DcJoin, MemberJoin},
    leadership::Leadership,
    load::Jobs,
    options::Options,
    peers::Peers,
    plan::Plan,
    quorum::Quorum,
    remote::{Remotes, Sessions},
    remote_nodes::RemoteNodes,
    route::Source,
    state::State,
    stop::Stop,
    timers::{Timer, Timers},
    transition::Run,
};
use core_peers::Host;
use core_status::Role;
use core_types::{Level, LogLine, Now};
use core_xml::Document;
use std::{collections::VecDeque, time::Duration};

/// The parts of a controller. Each owns its state.
#[derive(Clone, Debug)]
pub(super) struct Parts {
    pub(super) leadership: Leadership,
    pub(super) dc_join: DcJoin,
    pub(super) member_join: MemberJoin,
    pub(super) quorum: Quorum,
    pub(super) plan: Plan,
    pub(super) run: Run,
    pub(super) in_flight: InFlight,
    pub(super) jobs: Jobs,
    pub(super) fencing: Fencing,
    pub(super) executor: Executor,
    pub(super) remotes: Remotes,
    pub(super) sessions: Sessions,
    pub(super) stop: Stop,
}

/// The state machine of a controller.
///
/// The daemon calls, in this order:
/// 1. [`Controller::new`] and [`Controller::handle_start`], once it has joined the controllers' group.
/// 2. A `handle_*` method for each event, or [`Controller::tick`] when the deadline has passed.
/// 3. [`Controller::take_actions`] after each of these. It carries out the actions in order. [`Action`] says which
///    method gets each result.
/// 4. [`Controller::deadline`], to learn how long it may wait. Then it goes on with step 2.
///
/// # Example
/// A node that is alone finds no DC, and elects itself.
/// ```
/// use core_controller::{Action, Controller, Now, Settings, State};
/// use core_peers::Host;
///
/// let nodes = [Host { node: 1, name: "n1".into() }];
/// let settings = Settings { nodes: nodes.to_vec(), ..Settings::default() };
/// let mut now = Now::default();
/// let mut controller = Controller::new(nodes[0].clone(), settings, now);
/// controller.handle_start(now);
/// controller.handle_quorum(&nodes, true, now);
/// controller.handle_group(&nodes, now);
///
/// while !controller.is_leader() {
///     let actions = controller.take_actions();
///     if actions.is_empty() {
///         now.monotonic = controller.deadline().expect("the controller waits for a DC");
///         controller.tick(now);
///     }
///     for action in actions {
///         match action {
///             // the group delivers messages to their sender, too
///             Action::Send(_, message) => controller.handle_peer_message("n1", message, now),
///             // this CIB has no options
///             Action::Cib(number, _) => controller.handle_cib_reply(number, Ok(None), now),
///             _ => {}
///         }
///     }
/// }
/// assert_eq!(controller.state(), State::Integrating);
/// ```
#[derive(Clone, Debug)]
pub struct Controller {
    pub(super) own: Host,
    pub(super) settings: Settings,
    pub(super) options: Options,
    pub(super) now: Now,
    pub(super) state: State,
    pub(super) peers: Peers,
    pub(super) remote_nodes: RemoteNodes,
    pub(super) evidence: Evidence,
    pub(super) parts: Parts,
    pub(super) calls: Calls,
    pub(super) timers: Timers,
    /// Messages to this controller itself.
    pub(super) inbox: VecDeque<Document>,
    /// Number of messages so far.
    pub(super) sent: u32,
    pub(super) actions: Vec<Action>,
}

impl Controller {
    /// Creates the state machine of a node that has joined the group.
    #[must_use]
    pub fn new(own: Host, settings: Settings, now: Now) -> Controller {
        let parts = Parts {
            leadership: Leadership::new(own.clone(), settings.release),
            dc_join: DcJoin::default(),
            member_join: MemberJoin::default(),
            quorum: Quorum::default(),
            plan: Plan::default(),
            run: Run::default(),
            in_flight: InFlight::default(),
            jobs: Jobs::new(&settings),
            fencing: Fencing::new(now.monotonic),
            executor: Executor::default(),
            remotes: Remotes::default(),
            sessions: Sessions::default(),
            stop: Stop::default(),
        };
        Controller {
            peers: Peers::new(&own, &settings.nodes),
            own,
            settings,
            options: Options::default(),
            now,
            state: State::Starting,
            remote_nodes: RemoteNodes::default(),
            evidence: Evidence::default(),
            parts,
            calls: Calls::default(),
            timers: Timers::default(),
            inbox: VecDeque::new(),
            sent: 0,
            actions: Vec::new(),
        }
    }

    /// Returns the state.
    #[must_use]
    pub fn state(&self) -> State {
        self.state
    }

    /// Returns whether this controller is the DC.
    #[must_use]
    pub fn is_leader(&self) -> bool {
        self.parts.leadership.leads()
    }

    /// Returns the highest role that a resource may have on a node, according to this controller's evidence.
    #[must_use]
    pub fn possible_role(&self, node: &str, resource: &str) -> Role {
        self.evidence.role(&node.into(), resource)
    }

    /// Removes and returns the actions that the daemon must carry out, in order.
    pub fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Returns when to call [`Controller::tick`].
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        self.timers.deadline().into_iter().chain(self.parts.leadership.deadline()).min()
    }

    /// Runs a step of a part, and then carries out its decisions in order. Each is complete, with all steps that it
    /// causes, before the next one begins.
    pub(super) fn step<T>(&mut self, step: impl FnOnce(&mut Parts, &mut Context) -> T) -> T {
        let mut decisions = Decisions::default();
        let mut context = Context {
            own: &self.own,
            settings: &self.settings,
            options: &self.options,
            now: self.now,
            state: self.state,
            leads: self.parts.leadership.leads(),
            dc_feature_set: self.parts.leadership.dc_feature_set(),
            is_voting: self.parts.leadership.is_voting(),
            has_joined: self.parts.member_join.has_joined(),
            is_stopping: self.parts.stop.is_requested(),
            timers: &self.timers,
            calls: &self.calls,
            peers: &mut self.peers,
            remote_nodes: &mut self.remote_nodes,
            evidence: &mut self.evidence,
            decisions: &mut decisions,
        };
        let result = step(&mut self.parts, &mut context);
        for decision in decisions.into_list() {
            self.carry_out(decision);
        }
        result
    }

    /// Sets the time and runs the handler of an input. Then routes messages to this controller itself, and continues
    /// the work that the input may have unblocked.
    pub(super) fn handle_input(&mut self, now: Now, handle: impl FnOnce(&mut Controller)) {
        self.now = now;
        handle(self);
        loop {
            while let Some(message) = self.inbox.pop_front() {
                self.route(message, Source::Controller);
            }
            self.continue_work();
            if self.inbox.is_empty() {
                break;
            }
        }
        let node_count = self.peers.active_count() + self.remote_nodes.count();
        self.calls.watch_oldest(node_count, &self.settings, &mut self.timers, now);
        self.check_invariants();
    }

    /// Asserts what holds between any two inputs, in tests and simulations.
    fn check_invariants(&self) {
        let Parts { run, in_flight, .. } = &self.parts;
        debug_assert!(self.is_leader() || run.is_over(), "only the DC runs a transition");
        debug_assert!(self.is_leader() || in_flight.is_empty(), "only the DC waits for operations");
        debug_assert!(in_flight.is_empty() || self.timers.is_running(Timer::InFlight), "each hold has a deadline");
        debug_assert!(
            run.is_over() || !matches!(self.state, State::Planning | State::Idle),
            "one transition at a time"
        );
        debug_assert!(self.state != State::Running || !run.is_over(), "the end of a transition leads to another state");
    }

    /// Handles an input that is one step of a part.
    pub(super) fn handle_step(&mut self, now: Now, step: impl FnOnce(&mut Parts, &mut Context)) {
        self.handle_input(now, |controller| controller.step(step));
    }

    /// Starts the operations and the actions of the transition that are ready, and continues a request for a new
    /// transition.
    pub(super) fn continue_work(&mut self) {
        self.step(|parts, context| parts.executor.continue_deletions(context));
        for waiting in self.parts.executor.take_waiting() {
            self.step(|parts, context| parts.executor.continue_operation(waiting, context));
        }
        while self.step(|parts, context| parts.run.start_next_action(&parts.jobs, context)) {}
        self.step(|parts, context| parts.run.end_if_done(&parts.in_flight, context));
        self.step(|parts, context| parts.plan.continue_plan(context));
    }

    /// Adds a log line to the actions. `function` is the reference's function that logs it.
    pub(super) fn log(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.actions.push(Action::Log(LogLine::new(level, function, text)));
    }
}
