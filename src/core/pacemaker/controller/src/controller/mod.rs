//! The state machine. It passes each input to the part that it concerns, and carries decisions from part to part.
//!
//! Only this module and its files see all parts. A part gets a [`Context`], and the other parts that its step names.

mod decisions;
mod inputs;
mod messages;

use crate::{
    Action, Context, Decisions, Now, Settings, State,
    cib::Calls,
    executor::Executor,
    fencing::Fencing,
    in_flight::InFlight,
    join::{DcJoin, MemberJoin},
    leadership::Leadership,
    load::Jobs,
    options::Options,
    peers::Peers,
    plan::Plan,
    quorum::Quorum,
    remote::{RemoteNodes, Remotes, Sessions},
    route::Source,
    stop::Stop,
    timers::Timers,
    transition::Run,
};
use core_peers::Host;
use core_types::{Level, LogLine};
use core_xml::Document;
use std::{collections::VecDeque, time::Duration};

/// The parts of a controller. Each owns its state.
#[derive(Clone, Debug)]
struct Parts {
    leadership: Leadership,
    dc_join: DcJoin,
    member_join: MemberJoin,
    quorum: Quorum,
    plan: Plan,
    run: Run,
    in_flight: InFlight,
    jobs: Jobs,
    fencing: Fencing,
    executor: Executor,
    remotes: Remotes,
    sessions: Sessions,
    stop: Stop,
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
    own: Host,
    settings: Settings,
    options: Options,
    now: Now,
    state: State,
    peers: Peers,
    remote_nodes: RemoteNodes,
    parts: Parts,
    calls: Calls,
    timers: Timers,
    /// Messages to this controller itself.
    inbox: VecDeque<Document>,
    /// Number of messages so far.
    sent: u32,
    actions: Vec<Action>,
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
            fencing: Fencing::default(),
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
    fn step<T>(&mut self, step: impl FnOnce(&mut Parts, &mut Context) -> T) -> T {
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
    fn handle_input(&mut self, now: Now, handle: impl FnOnce(&mut Controller)) {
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
    }

    /// Handles an input that is one step of a part.
    fn handle_step(&mut self, now: Now, step: impl FnOnce(&mut Parts, &mut Context)) {
        self.handle_input(now, |controller| controller.step(step));
    }

    /// Starts the operations and the actions of the transition that are ready, and continues a request for a new
    /// transition.
    fn continue_work(&mut self) {
        self.step(|parts, context| parts.executor.continue_deletions(context));
        for waiting in self.parts.executor.take_waiting() {
            self.step(|parts, context| parts.executor.continue_operation(waiting, context));
        }
        while self.step(|parts, context| parts.run.start_next_action(&parts.jobs, context)) {}
        self.step(|parts, context| parts.run.end_if_done(context));
        self.step(|parts, context| parts.plan.continue_plan(context));
    }

    /// Adds a log line to the actions. `function` is the reference's function that logs it.
    fn log(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.actions.push(Action::Log(LogLine::new(level, function, text)));
    }
}
