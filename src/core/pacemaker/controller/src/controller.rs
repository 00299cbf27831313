//! The state machine's fields, and how it handles events.

use crate::{
    Action, Now, Settings, attributes::Awaited, cib::Calls, executor::Executor, fencing::Fencing, forgotten::Forgotten,
    join::Join, load::Jobs, options::Options, peers::Peers, plan::Plan, remote::Remotes, state::State, stop::Stop,
    timers::Timer, transition::Run,
};
use core_messages::controller::{self, Request, part};
use core_peers::{Host, election::Election};
use core_types::{Level, LogLine};
use core_xml::Document;
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// The state machine of a controller.
#[derive(Debug)]
pub struct Controller {
    pub(crate) own: Host,
    pub(crate) settings: Settings,
    pub(crate) options: Options,
    pub(crate) now: Now,
    pub(crate) state: State,
    /// Whether this controller is the DC. It remains so during an election.
    pub(crate) leads: bool,
    /// Name and feature set of the DC.
    pub(crate) leader: Option<(String, String)>,
    pub(crate) peers: Peers,
    pub(crate) has_quorum: bool,
    /// Whether there was quorum at any time.
    pub(crate) had_quorum: bool,
    pub(crate) election: Election,
    pub(crate) join: Join,
    pub(crate) calls: Calls,
    pub(crate) executor: Executor,
    pub(crate) plan: Plan,
    pub(crate) awaited: Awaited,
    pub(crate) forgotten: Forgotten,
    pub(crate) run: Run,
    pub(crate) jobs: Jobs,
    pub(crate) fencing: Fencing,
    pub(crate) remotes: Remotes,
    pub(crate) stop: Stop,
    pub(crate) timers: BTreeMap<Timer, Duration>,
    /// Messages to this controller itself.
    pub(crate) inbox: VecDeque<Document>,
    /// Number of messages so far.
    sent: u32,
    actions: Vec<Action>,
}

impl Controller {
    /// Creates the state machine of a node that has joined the group.
    #[must_use]
    pub fn new(own: Host, settings: Settings, now: Now) -> Controller {
        let peers = Peers::new(&own, &settings.nodes);
        let mut election = Election::new(own.clone());
        election.set_can_win(false);
        Controller {
            election,
            jobs: Jobs::new(&settings),
            own,
            settings,
            options: Options::default(),
            now,
            state: State::Starting,
            leads: false,
            leader: None,
            peers,
            has_quorum: false,
            had_quorum: false,
            join: Join::default(),
            calls: Calls::default(),
            executor: Executor::default(),
            plan: Plan::default(),
            awaited: Awaited::default(),
            forgotten: Forgotten::default(),
            run: Run::default(),
            fencing: Fencing::default(),
            remotes: Remotes::default(),
            stop: Stop::default(),
            timers: BTreeMap::new(),
            inbox: VecDeque::new(),
            sent: 0,
            actions: Vec::new(),
        }
    }

    /// Requests the cluster's options; the answer ends the startup. After a restart, also clears the node's `shutdown`
    /// attribute.
    pub fn start(&mut self, now: Now) {
        self.handle_event(now, |controller| {
            if controller.settings.is_restarted {
                // the attribute daemon keeps the request if only the controller has stopped
                controller.withdraw_stop_request(&controller.own.name.clone());
            }
            controller.read_options();
        });
    }

    /// Returns the state.
    #[must_use]
    pub fn state(&self) -> State {
        self.state
    }

    /// Returns whether this controller is the DC.
    #[must_use]
    pub fn is_leader(&self) -> bool {
        self.leads
    }

    /// Removes and returns the actions that the daemon must carry out, in order.
    pub fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Adds an action for [`Controller::take_actions`].
    pub(crate) fn add_action(&mut self, action: Action) {
        self.actions.push(action);
    }

    /// Adds a log line to the actions. `function` is the reference's function that logs it.
    pub(crate) fn log(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.add_action(Action::Log(LogLine::new(level, function, text)));
    }

    /// Sets the time and runs the handler of an event. Then routes messages to this controller itself, starts ready
    /// operations and actions of the transition, and continues a request for a new transition.
    pub(crate) fn handle_event<T>(&mut self, now: Now, handle: impl FnOnce(&mut Controller) -> T) -> T {
        self.now = now;
        let result = handle(self);
        loop {
            while let Some(message) = self.inbox.pop_front() {
                self.route(message, false);
            }
            self.continue_operations();
            self.continue_transition();
            self.continue_plan();
            if self.inbox.is_empty() {
                self.watch_oldest_call();
                return result;
            }
        }
    }

    /// Creates a request with a unique reference. `to` and `from` are subsystems or clients. `host` is the receiving
    /// node; `None` stands for all nodes.
    pub(crate) fn new_message(&mut self, task: &str, to: &str, from: &str, host: Option<&str>) -> Document {
        self.sent = self.sent.wrapping_add(1);
        let reference = format!("{task}-{from}-{}-{}", self.now.epoch, self.sent);
        Request { task, to, from, host, reference: &reference }.document("create_request")
    }

    /// Sends a message to the node in its header, or to all. One for this node only is handled at the end of the
    /// current event.
    pub(crate) fn send(&mut self, mut message: Document) {
        let host = controller::Header::of(&message).and_then(|header| header.host).map(str::to_owned);
        if host.as_ref().is_some_and(|host| self.is_local_node(host)) {
            controller::set_sender(&mut message, &self.own.name);
            self.inbox.push_back(message);
        } else {
            self.add_action(Action::Send(host, message));
        }
    }

    /// Sends all controllers a message without data.
    pub(crate) fn broadcast(&mut self, task: &str) {
        let from = if self.leads { part::LEADER } else { part::CONTROLLER };
        let message = self.new_message(task, part::CONTROLLER, from, None);
        self.send(message);
    }

    /// Returns whether `host` is the name of this node, ignoring case.
    pub(crate) fn is_local_node(&self, host: &str) -> bool {
        host.eq_ignore_ascii_case(&self.own.name)
    }
}
