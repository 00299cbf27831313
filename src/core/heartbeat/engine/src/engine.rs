//! Passes inputs and messages between the parts of a node, and ends them in order: groups, programs, and then messaging.

use crate::action::{Action, Ending};
use crate::children::{ChildExit, Children, Program};
use crate::config::{Config, Group, Manager, NodeIds, TOTEM_FRAME};
use crate::messaging::{ClientAction, ClientId, Clients, Cluster, Credentials, Event, Identity, Permitted};
use crate::resources::{Holding, Pair, PairAction};
use core_heartbeat_messages::{Keys, Message, NodeStatus, decode, kind};
use core_types::{Level, Now};
use std::{collections::BTreeMap, rc::Rc, time::Duration};

/// Time for stopping all groups and programs.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3600);
/// Time for the peers to acknowledge the last messages. Without them, they would fence this node.
const LINGER_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns whether Heartbeat runs the groups of haresources. Their protocol knows only two nodes.
#[must_use]
pub fn manages_resources(config: &Config) -> bool {
    config.manager == Manager::Haresources && config.nodes.len() <= 2
}

/// All that a run begins with.
#[derive(Debug)]
pub struct Setup {
    /// ha.cf.
    pub config: Rc<Config>,
    /// authkeys.
    pub keys: Keys,
    /// This run.
    pub identity: Identity,
    /// The text of `hostcache`.
    pub hosts: String,
    /// The node ids that corosync has had here; `None` without `pacemaker on`.
    pub ids: Option<NodeIds>,
    /// Whether the previous run has ended without stopping everything.
    pub has_crashed: bool,
    /// The rules of `apiauth`.
    pub rules: BTreeMap<String, Permitted>,
    /// The programs to supervise, in the order of their start.
    pub programs: Vec<Program>,
    /// The manager of resources, if there is one.
    pub pair: Option<Pair>,
}

/// Something that has happened.
#[derive(Debug)]
pub enum Input {
    /// Bytes have arrived on the medium with this name.
    Packet(Rc<str>, Vec<u8>),
    /// The FIFO has had this text of one message.
    Fifo(Vec<u8>),
    /// A client has sent a message.
    Client(ClientId, Credentials, Message),
    /// A connection has ended, for this reason.
    Disconnect(ClientId, &'static str),
    /// The reply to [`Action::ReadGroups`].
    Groups(Vec<Group>),
    /// The script of [`Action::Run`] has ended, with or without success.
    ScriptExit(bool),
    /// The command of [`Action::UseDevice`] has ended, with or without success.
    DeviceExit(bool),
    /// The program with this index has ended.
    ChildExit(usize, ChildExit),
    /// The line of `/proc/loadavg`.
    Load(String),
    /// authkeys was read again.
    Keys(Keys),
    /// ha.cf has changed: a new run shall take over, and the groups shall keep running.
    Reload,
    /// The administrator stops Heartbeat.
    Shutdown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Goal {
    Run,
    Reload,
    Exit,
}

/// A node.
///
/// Call [`Engine::handle`] for each input and [`Engine::tick`] at the [`Engine::deadline`]. Then carry out
/// [`Engine::take_actions`] in order.
#[derive(Debug)]
pub struct Engine {
    cluster: Cluster,
    clients: Clients,
    pair: Option<Pair>,
    children: Children,
    goal: Goal,
    /// Whether this node's corosync has the id of another node, and must not meet it.
    has_foreign_id: bool,
    /// When a shutdown is given up.
    abort_at: Option<Duration>,
    /// When this node stops waiting for acknowledgements.
    linger_until: Option<Duration>,
    actions: Vec<Action>,
}

impl Engine {
    /// Starts a run.
    #[must_use]
    pub fn new(setup: Setup, now: Now) -> Engine {
        let mut engine = Engine {
            cluster: Cluster::new(&setup.config, setup.identity, setup.keys, &setup.hosts, setup.ids, now),
            clients: Clients::new(setup.config, setup.rules),
            pair: setup.pair,
            children: Children::new(setup.programs, setup.has_crashed),
            goal: Goal::Run,
            has_foreign_id: false,
            abort_at: None,
            linger_until: None,
            actions: Vec::new(),
        };
        engine.settle(now);
        engine
    }

    /// Returns whether clients must wait before they send messages that are retransmitted.
    #[must_use]
    pub fn is_congested(&self) -> bool {
        self.cluster.is_congested()
    }

    /// Returns this node's status.
    #[must_use]
    pub fn status(&self) -> NodeStatus {
        self.cluster.status_of(self.cluster.name())
    }

    /// Returns what this node holds, or `None` during a transition.
    #[must_use]
    pub fn settled_holding(&self) -> Option<Holding> {
        self.pair.as_ref().map_or(Some(Holding::NONE), Pair::settled_holding)
    }

    /// Handles an input.
    pub fn handle(&mut self, input: Input, now: Now) {
        // a pause of the daemon must be noticed before an input from that time starts anything
        if self.cluster.deadline() <= now.monotonic {
            self.cluster.tick(now);
        }
        match input {
            Input::Packet(link, bytes) => self.cluster.handle_packet(&link, &bytes, now),
            Input::Fifo(text) => match decode(&text) {
                Ok(message) => self.submit(message, now),
                Err(error) => self.log(Level::Warning, format!("Dropped a message from the FIFO: {error}")),
            },
            Input::Client(id, process, message) => {
                let resources = self.pair.as_ref().map(Pair::describe);
                self.clients.handle_message(id, process, message, &self.cluster, resources);
            }
            Input::Disconnect(id, reason) => self.clients.remove(id, reason),
            Input::Groups(groups) => self.with_pair(|pair| pair.handle_groups(&groups)),
            Input::ScriptExit(is_success) => self.with_pair(|pair| pair.handle_script_exit(is_success, now)),
            Input::DeviceExit(is_success) => self.with_pair(|pair| pair.handle_device_exit(is_success, now)),
            Input::ChildExit(index, exit) => self.children.handle_exit(index, exit, now.monotonic, &mut self.actions),
            Input::Load(load) => self.cluster.set_load(load),
            Input::Keys(keys) => self.cluster.set_keys(keys),
            Input::Reload => self.goal = self.goal.max(Goal::Reload),
            Input::Shutdown => {
                self.log(Level::Info, "Heartbeat shutdown in progress.".to_owned());
                self.goal = Goal::Exit;
                self.with_pair(Pair::shut_down);
            }
        }
        self.settle(now);
    }

    /// Returns the time of the next timer.
    #[must_use]
    pub fn deadline(&self) -> Duration {
        let others =
            [self.pair.as_ref().and_then(Pair::deadline), self.children.deadline(), self.abort_at, self.linger_until];
        others.into_iter().flatten().fold(self.cluster.deadline(), Duration::min)
    }

    /// Runs the timers that are due.
    pub fn tick(&mut self, now: Now) {
        self.cluster.tick(now);
        self.settle(now);
    }

    /// Removes and returns what the daemon must do.
    pub fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    fn with_pair(&mut self, step: impl FnOnce(&mut Pair)) {
        if let Some(pair) = &mut self.pair {
            step(pair);
        }
    }

    /// Sends a message of a client or script, unless it would interfere with the daemons' own protocols.
    fn submit(&mut self, message: Message, now: Now) {
        let kind = message.kind();
        if [kind::ADD_NODE, kind::DELETE_NODE].contains(&kind) {
            self.log(
                Level::Error,
                format!("hb_{kind} is not supported: change ha.cf on all nodes, then reload Heartbeat"),
            );
        } else if kind.is_empty() || kind.contains('\0') || Cluster::is_reserved(kind) {
            self.log(
                Level::Warning,
                format!("Dropped a local message: clients and scripts cannot use the type \"{kind}\""),
            );
        } else if let Some(message) = match &mut self.pair {
            Some(pair) => pair.handle_submission(message, now),
            None => Some(message),
        } {
            self.cluster.send(message, now);
        }
    }

    /// Passes the parts' outputs on until none has any.
    fn settle(&mut self, now: Now) {
        loop {
            if let Some(event) = self.cluster.next_event() {
                self.handle_event(event, now);
            } else if let Some(action) = self.clients.next_action() {
                self.handle_client_action(action, now);
            } else {
                self.with_pair(|pair| pair.tick(now));
                let Some(action) = self.pair.as_mut().and_then(Pair::next_action) else { break };
                self.handle_pair_action(action, now);
            }
        }
        self.continue_ending(now.monotonic);
    }

    fn handle_event(&mut self, event: Event, now: Now) {
        match event {
            Event::Transmit(packet) if self.has_foreign_id && packet.kind == TOTEM_FRAME => {}
            Event::Deliver(message) if self.has_foreign_id && message.kind() == TOTEM_FRAME => {}
            Event::Transmit(packet) => self.actions.push(Action::Transmit(packet)),
            Event::Retransmit(packet) => {
                self.with_pair(|pair| pair.handle_retransmission(&packet.kind));
                self.actions.push(Action::Transmit(packet));
            }
            Event::Ping(node, bytes) => self.actions.push(Action::Ping(node, bytes)),
            Event::Beat => self.actions.push(Action::Beat),
            Event::Deliver(message) => {
                self.clients.handle_delivery(&message);
                self.with_pair(|pair| pair.handle_delivery(&message, now));
            }
            Event::Observe(class, message) => self.clients.distribute(class, &message),
            Event::Active => {
                self.actions.push(Action::Listen);
                self.children.start();
                self.with_pair(Pair::start);
            }
            Event::Peer(_, change) => self.with_pair(|pair| pair.handle_peer_change(change, now)),
            Event::Stalled => self.with_pair(Pair::handle_stall),
            Event::StoreHosts(text) => self.actions.push(Action::StoreHosts(text)),
            Event::StoreIds(ids) => self.actions.push(Action::StoreIds(ids)),
            Event::Renumbered(node) => {
                self.log(
                    Level::Warning,
                    format!("A peer has an older id for {node}; restarting corosync and pacemaker"),
                );
                self.has_foreign_id |= node == *self.cluster.name();
                self.goal = self.goal.max(Goal::Reload);
            }
            Event::Log(level, text) => self.log(level, text),
        }
    }

    fn handle_client_action(&mut self, action: ClientAction, now: Now) {
        match action {
            ClientAction::Deliver(id, message, signal) => self.actions.push(Action::Deliver(id, message, signal)),
            ClientAction::Close(id) => self.actions.push(Action::Close(id)),
            ClientAction::Send(message) => self.cluster.send(message, now),
            ClientAction::Submit(message) => self.submit(message, now),
            ClientAction::Log(level, text) => self.log(level, text),
        }
    }

    fn handle_pair_action(&mut self, action: PairAction, now: Now) {
        match action {
            PairAction::Send(message) => self.cluster.send(message, now),
            PairAction::ReadGroups => self.actions.push(Action::ReadGroups),
            PairAction::Run(script) => self.actions.push(Action::Run(script)),
            PairAction::UseDevice(command) => self.actions.push(Action::UseDevice(command)),
            PairAction::Log(level, text) => self.log(level, text),
        }
    }

    /// Returns how this run ends, once its groups allow that.
    fn ending(&self) -> Option<Ending> {
        match (self.goal, self.pair.as_ref().map(Pair::is_stopped)) {
            (Goal::Exit, None | Some(true)) => Some(Ending::Exit),
            (_, Some(true)) => Some(Ending::Restart(Holding::NONE)),
            (Goal::Reload, _) => self.settled_holding().map(Ending::Restart),
            _ => None,
        }
    }

    fn continue_ending(&mut self, now: Duration) {
        let is_shutting_down = self.goal == Goal::Exit || self.pair.as_ref().is_some_and(Pair::is_ending);
        if is_shutting_down && *self.abort_at.get_or_insert(now + SHUTDOWN_TIMEOUT) <= now {
            self.log(
                Level::Critical,
                "Emergency Shutdown: a script or program has not ended within an hour".to_owned(),
            );
            self.actions.push(Action::End(Ending::Abort));
            return;
        }
        let ending = self.ending();
        if ending.is_some() {
            self.children.stop(&mut self.actions);
        }
        self.children.tick(now, &mut self.actions);
        let Some(ending) = ending.filter(|_| self.children.are_stopped()) else {
            self.linger_until = None;
            return;
        };
        self.cluster.begin_leaving();
        if self.cluster.is_acknowledged() || *self.linger_until.get_or_insert(now + LINGER_TIMEOUT) <= now {
            self.actions.push(Action::End(ending));
        }
    }

    fn log(&mut self, level: Level, text: String) {
        self.actions.push(Action::Log(level, text));
    }
}
