//! The cluster: nodes with their fencers, agents and clients.

use super::{
    devices::{METADATA, Topology},
    judge::{Judge, Request, Run},
    mutation::Mutation,
};
use crate::{
    corosync::{Deliveries, Delivery, Message, Model, Network},
    part::Part,
    queue::Queue,
};
use core_agents::ProcessExit;
use core_cib_model::values::DateTime;
use core_fencer::{Action, Agent, AgentExit, ClientIdentity, Fencer, Now, RunId, Settings};
use core_ipc::{ClientId, Flags};
use core_messages::fencer::{self, Call, Event as Subject, HistoryEntry, Notification, Operation, Options};
use core_peers::Host;
use core_xml::Document;
use scenario::Rule;
use std::{collections::BTreeMap, rc::Rc, time::Duration};
use virtual_hosts::random::Random;

/// The client of each fencer.
const CLIENT: ClientId = ClientId(1);
/// Seconds since 1970 at the start of a run.
const EPOCH: u64 = 1_800_000_000;
/// Timeout of requests in seconds.
const TIMEOUT: i32 = 20;
/// Part of the events that a mutation suppresses, per mille.
const MISSED: u32 = 50;
/// Times in milliseconds.
const LOSS: (u64, u64) = (1000, 2500);
const JOIN: (u64, u64) = (100, 500);
const BOOT: (u64, u64) = (3000, 15_000);
/// Time after which a new fencer is known to all others and has its devices.
const STABLE_AFTER: Duration = Duration::from_secs(2);

/// A node of the cluster.
#[derive(Default)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) has_power: bool,
    /// Counts the fencers that have run here.
    pub(super) life: u64,
    pub(super) fencer: Option<Fencer>,
    timer: Option<Duration>,
}

/// Something that happens.
#[derive(Clone, Debug)]
pub(super) enum Event {
    /// A fencer receives something, in this life.
    Input(usize, u64, Input),
    /// An agent ends.
    End(u64),
    /// A node gets power, if it has none.
    Boot(usize),
    /// A fencer starts on a node without one, if the node has power.
    Start(usize),
    /// Corosync forms new rings.
    Rings,
    /// The network works again.
    Heal,
    /// The next fault happens.
    Fault,
    /// The next request of a client.
    Request,
}

/// What a fencer receives.
#[derive(Clone, Debug)]
pub(super) enum Input {
    Corosync(Delivery),
    Request(i32, Flags, Rc<Document>),
    Configuration,
    Tick(Duration),
}

/// A running agent.
#[derive(Clone, Debug)]
struct Process {
    node: usize,
    life: u64,
    id: RunId,
    run: Run,
    exit: ProcessExit,
}

/// Everything in a run.
pub(super) struct Cluster {
    pub(super) queue: Queue<Event, usize>,
    pub(super) random: Random,
    pub(super) network: Model,
    pub(super) nodes: Vec<Node>,
    pub(super) topology: Topology,
    pub(super) judge: Judge,
    /// Time of the last change of the ring or of a fencer.
    changed: Duration,
    /// Whether all devices work.
    pub(super) are_devices_reliable: bool,
    pub(super) histories: Vec<Vec<HistoryEntry>>,
    processes: BTreeMap<u64, Process>,
    last_process: u64,
    last_call: i32,
    mutation: Option<Mutation>,
    is_traced: bool,
    /// Hash of all log lines.
    pub(super) digest: u64,
}

impl Cluster {
    /// Creates `count` nodes without power, and random devices and levels. `is_traced` prints these and all events.
    pub(super) fn new(seed: u64, count: usize, mutation: Option<Mutation>, is_traced: bool) -> Cluster {
        let mut random = Random::new(seed);
        let topology = Topology::new(&mut random, count);
        if is_traced {
            println!("{topology:#?}");
        }
        let nodes = topology.nodes[..count].iter().map(|name| Node { name: name.clone(), ..Node::default() });
        Cluster {
            queue: Queue::default(),
            network: Model::new(count),
            nodes: nodes.collect(),
            topology,
            random,
            judge: Judge::default(),
            changed: Duration::ZERO,
            are_devices_reliable: false,
            histories: Vec::new(),
            processes: BTreeMap::new(),
            last_process: 0,
            last_call: 0,
            mutation,
            is_traced,
            digest: 0,
        }
    }

    /// Returns a random duration between two bounds, which are inclusive and in milliseconds.
    pub(super) fn random_delay(&mut self, (least, most): (u64, u64)) -> Duration {
        Duration::from_micros(least * 1000 + self.random.below((most - least) * 1000 + 1))
    }

    /// Prints a line with the virtual time in seconds, if the run is traced.
    pub(super) fn trace(&self, text: &str) {
        if self.is_traced {
            println!("{:9.3} {text}", self.queue.now.as_secs_f64());
        }
    }

    /// Returns true at random ([`MISSED`]) if this bug is injected, else false.
    fn is_hit_by(&mut self, mutation: Mutation) -> bool {
        self.mutation == Some(mutation) && self.random.permille(MISSED)
    }

    /// Handles all events up to the virtual time `until`. Stops early at the first violation of a rule.
    pub(super) fn run_until(&mut self, until: Duration) {
        while self.judge.violation().is_none() {
            let Some(event) = self.queue.next(until) else { return };
            match event {
                Event::Input(node, life, input) if self.nodes[node].life == life => self.handle_input(node, input),
                Event::Input(..) => {}
                Event::End(number) => self.end_process(number),
                Event::Boot(node) => self.boot(node),
                Event::Start(node) => self.start_fencer(node),
                Event::Rings => {
                    self.changed = self.queue.now;
                    let deliveries = self.network.form_rings();
                    self.queue_deliveries(deliveries);
                }
                Event::Heal => self.heal(),
                Event::Fault => self.next_fault(),
                Event::Request => self.next_request(),
            }
        }
    }

    /// Powers a node on and starts its corosync and its fencer. Does nothing if it has power.
    fn boot(&mut self, node: usize) {
        if !self.nodes[node].has_power {
            self.trace(&format!("{} boots", self.nodes[node].name));
            self.nodes[node].has_power = true;
            self.network.start(node);
            self.schedule_rings(JOIN);
            self.start_fencer(node);
        }
    }

    /// Schedules new rings after a random delay between two bounds in milliseconds.
    pub(super) fn schedule_rings(&mut self, after: (u64, u64)) {
        let delay = self.random_delay(after);
        self.queue.add(delay, Event::Rings);
    }

    /// Schedules new rings for the time at which corosync notices a lost node.
    pub(super) fn schedule_rings_after_loss(&mut self) {
        self.schedule_rings(LOSS);
    }

    /// Ends a node's fencer, agents and corosync at once. Does nothing if the node has no power.
    pub(super) fn cut_power(&mut self, node: usize) {
        if self.nodes[node].has_power {
            self.trace(&format!("{} loses its power", self.nodes[node].name));
            self.nodes[node].has_power = false;
            self.end_fencer(node);
            self.processes.retain(|_, process| process.node != node);
            self.network.stop(node);
            self.schedule_rings_after_loss();
        }
    }

    /// Removes a node's fencer and increments its life, so that queued inputs are dropped. Its agents keep running, and
    /// the caller must notify corosync.
    pub(super) fn end_fencer(&mut self, node: usize) {
        let own = &mut self.nodes[node];
        (own.fencer, own.timer, own.life) = (None, None, own.life + 1);
    }

    /// Starts a fencer with one client and joins it to its CPG group. The CIB follows within 100 ms. Does nothing if
    /// the node has a fencer or no power.
    fn start_fencer(&mut self, node: usize) {
        let own = &mut self.nodes[node];
        if own.fencer.is_some() || !own.has_power {
            return;
        }
        own.fencer =
            Some(Fencer::new(Settings { node: own.name.as_str().into(), follows_cib: true, ..Settings::default() }));
        self.changed = self.queue.now;
        let uuid = format!("{}-{}", own.name, own.life);
        self.drive_fencer(node, |fencer, now| {
            fencer.connect(CLIENT, ClientIdentity { uuid, pid: 7, is_privileged: true });
            fencer.receive(CLIENT, (0, Flags::CLIENT_RESPONSE), fencer::registration(Some("pacemaker-controld")), now);
        });
        let deliveries = self.network.join(node, Part::Fencer);
        self.queue_deliveries(deliveries);
        self.queue_input(node, (1, 100), Input::Configuration);
    }

    /// Queues an input for a node's current fencer, after earlier ones. `after` bounds the random delay in
    /// milliseconds.
    pub(super) fn queue_input(&mut self, node: usize, after: (u64, u64), input: Input) {
        let (delay, life) = (self.random_delay(after), self.nodes[node].life);
        self.queue.add_in_order(node, delay, Event::Input(node, life, input));
    }

    /// Queues corosync's deliveries for the fencers, each with a delay of up to 3 ms.
    pub(super) fn queue_deliveries(&mut self, deliveries: Deliveries) {
        for (node, _, delivery) in deliveries {
            self.queue_input(node, (0, 3), Input::Corosync(delivery));
        }
    }

    /// Passes an input to a node's fencer. Drops replaced timers, messages for other nodes, and what the injected bug
    /// loses.
    fn handle_input(&mut self, node: usize, input: Input) {
        match input {
            Input::Tick(at) => {
                if self.nodes[node].timer == Some(at) {
                    self.nodes[node].timer = None;
                    self.drive_fencer(node, Fencer::tick);
                }
            }
            Input::Configuration => {
                let cib = self.topology.cib(self.mutation);
                self.drive_fencer(node, |fencer, now| fencer.replace_cib(cib, DateTime::EPOCH, now));
            }
            Input::Request(call, flags, message) => {
                let message = Document::clone(&message);
                self.drive_fencer(node, |fencer, now| fencer.receive(CLIENT, (call, flags), message, now));
            }
            Input::Corosync(Delivery::Members(members)) => {
                let host = |node: &usize| Host {
                    node: u32::try_from(*node + 1).expect("few nodes"),
                    name: self.nodes[*node].name.as_str().into(),
                };
                let hosts: Vec<Host> = members.iter().map(host).collect();
                if self.mutation == Some(Mutation::UnnoticedDeaths) && hosts.len() < self.nodes.len() {
                    return;
                }
                self.drive_fencer(node, |fencer, now| fencer.set_members(&hosts, now));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                let is_history = Operation::of(&message.content) == Some(Operation::History);
                if self.is_hit_by(Mutation::LostMessages)
                    || (is_history && self.mutation == Some(Mutation::LostHistories))
                {
                    return;
                }
                let from = self.nodes[from].name.clone();
                if message.is_for(&self.nodes[node].name) {
                    self.drive_fencer(node, |fencer, now| fencer.receive_from_peer(&from, &message.content, now));
                }
            }
            Input::Corosync(Delivery::Quorum(..)) => {}
        }
    }

    /// Calls `act` on a node's fencer, if it runs. Then carries out its actions and sets its timer.
    fn drive_fencer(&mut self, node: usize, act: impl FnOnce(&mut Fencer, Now)) {
        let random = (u128::from(self.random.draw()) << 64) | u128::from(self.random.draw());
        let now = Now { random, ..Now::new(self.queue.now, Duration::from_secs(EPOCH) + self.queue.now) };
        let Some(fencer) = &mut self.nodes[node].fencer else { return };
        act(fencer, now);
        for action in fencer.take_actions() {
            self.carry_out(node, action);
        }
        let own = &mut self.nodes[node];
        let due = own.fencer.as_ref().and_then(Fencer::next_timer).map(|due| due.max(self.queue.now));
        if let Some(due) = due.filter(|due| own.timer.is_none_or(|known| known > *due)) {
            own.timer = Some(due);
            self.queue.add(due - self.queue.now, Event::Input(node, own.life, Input::Tick(due)));
        }
    }

    /// Carries out a fencer's action. Results and fencing notifications go to the judge; histories are collected.
    fn carry_out(&mut self, node: usize, action: Action) {
        match action {
            Action::Reply { message, .. } if Operation::of(&message) == Some(Operation::History) => {
                let history = fencer::history_in(&message);
                self.trace(&format!("{} has a history of {} operations", self.nodes[node].name, history.len()));
                self.histories.push(history);
            }
            Action::Reply { message, .. } => {
                if let Some(Notification::Result(call, result)) = Notification::of(&message) {
                    self.trace(&format!("{} answers call {call}: {result:?}", self.nodes[node].name));
                    if self.is_hit_by(Mutation::RepeatedResults) {
                        self.judge.check_result(&self.topology, call, result.clone(), self.queue.now);
                    }
                    self.judge.check_result(&self.topology, call, result, self.queue.now);
                }
            }
            Action::Notify(Subject::Fence, message) => {
                if let Some(Notification::Event(_, details)) = Notification::of(&message)
                    && let Some(id) = details.fencing
                {
                    let is_success = details.result.is_success() || self.is_hit_by(Mutation::DifferentReports);
                    let since =
                        details.target.and_then(|target| self.judge.fencing_start_time(&target, self.queue.now));
                    let is_stable = since.is_some_and(|since| self.changed + STABLE_AFTER < since);
                    self.judge.check_end_notification((node, self.nodes[node].life), id, is_success, is_stable);
                }
            }
            Action::SendEvent { .. } | Action::Notify(..) | Action::RequestCib => {}
            Action::Send { node: to, message } => {
                let message = Message { part: Part::Fencer, to, content: Rc::new(message), length: None };
                let deliveries = self.network.send(node, message);
                self.queue_deliveries(deliveries);
            }
            Action::Run(id, agent) => self.start_process(node, id, &agent),
            Action::Kill(id) => self.kill_agent(node, id),
            Action::Panic => self.judge.record_violation(Rule::Fencing, "a node without a watchdog resets itself"),
            Action::Log(line) => {
                for byte in line.text.bytes() {
                    self.digest = (self.digest ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
                }
                self.trace(&format!("{} ({}) {}", self.nodes[node].name, line.function, line.text));
            }
        }
    }

    /// Starts a simulated fence agent and draws its result and duration. While devices are unreliable, 30% of the power
    /// actions fail and 10% hang until they are killed.
    fn start_process(&mut self, node: usize, id: RunId, agent: &Agent) {
        let parameter = |wanted: &str| {
            let found = agent.parameters.iter().find(|(name, _)| name == wanted);
            found.map_or_default(|(_, value)| value.clone())
        };
        let (action, target) = (parameter("action"), parameter("nodename"));
        let run = Run { node: self.nodes[node].name.clone(), device: agent.device.clone(), action, target };
        let done = |text: String| ProcessExit { code: Some(0), stdout: text, ..ProcessExit::default() };
        let (exit, duration) = match run.action.as_str() {
            "metadata" => (done(METADATA.to_owned()), Some((1, 50))),
            "list" => {
                let targets = self.topology.device(&run.device).map_or_default(|device| device.targets.clone());
                (done(targets.into_iter().collect::<Vec<_>>().join("\n")), Some((1, 50)))
            }
            "off" | "reboot" | "on" => {
                self.report_agent_start(node, &run);
                self.trace(&format!("{run:?} begins"));
                match self.random.below(10) {
                    _ if self.are_devices_reliable => (done(String::new()), Some((20, 1000))),
                    0..6 => (done(String::new()), Some((20, 3000))),
                    6..9 => (ProcessExit { code: Some(1), ..ProcessExit::default() }, Some((10, 2000))),
                    _ => (ProcessExit::default(), None),
                }
            }
            _ => (done(String::new()), Some((1, 50))),
        };
        self.last_process += 1;
        self.processes.insert(self.last_process, Process { node, life: self.nodes[node].life, id, run, exit });
        if let Some(duration) = duration {
            let delay = self.random_delay(duration);
            self.queue.add(delay, Event::End(self.last_process));
        }
    }

    /// Reports the start of a power action to the judge, with the fencer's running power actions and the other nodes
    /// that could use the device.
    fn report_agent_start(&mut self, node: usize, run: &Run) {
        let life = self.nodes[node].life;
        let is_own = |process: &&Process| process.node == node && process.life == life;
        let is_fencing = |process: &&Process| matches!(process.run.action.as_str(), "off" | "reboot" | "on");
        let running: Vec<Run> =
            self.processes.values().filter(is_own).filter(is_fencing).map(|process| process.run.clone()).collect();
        // a fencer that has joined later was not asked
        let since = self.judge.fencing_start_time(&run.target, self.queue.now).unwrap_or_default();
        let is_stable = self.changed + STABLE_AFTER < since && self.network.is_in_full_ring(node);
        let can_help = |other: &&Node| {
            is_stable
                && other.name != run.node
                && other.fencer.is_some()
                && self.topology.can_use(&other.name, &run.device, &run.target)
        };
        let others: Vec<&str> = self.nodes.iter().filter(can_help).map(|other| other.name.as_str()).collect();
        self.judge.check_agent_start(&self.topology, run, &running, &others, self.queue.now);
    }

    /// Kills a fence agent before it has an effect, and reports signal 9 to the fencer.
    fn kill_agent(&mut self, node: usize, id: RunId) {
        let life = self.nodes[node].life;
        self.processes.retain(|_, process| process.node != node || process.life != life || process.id != id);
        let exit = ProcessExit { signal: Some((9, "Killed".to_owned())), ..ProcessExit::default() };
        self.drive_fencer(node, |fencer, now| fencer.handle_agent_exit(id, AgentExit { pid: 1, exit: Ok(exit) }, now));
    }

    /// Ends an agent that was not killed: applies a successful power action, and reports the exit to its fencer if that
    /// still runs.
    fn end_process(&mut self, number: u64) {
        let Some(Process { node, life, id, run, mut exit }) = self.processes.remove(&number) else { return };
        let is_fencing = matches!(run.action.as_str(), "off" | "reboot" | "on");
        if is_fencing && exit.code == Some(0) {
            self.change_power(&run);
        }
        if self.nodes[node].life != life || (is_fencing && self.is_hit_by(Mutation::LostEnds)) {
            return;
        }
        if is_fencing && self.mutation == Some(Mutation::FailureIsSuccess) {
            exit.code = Some(0);
        }
        self.drive_fencer(node, |fencer, now| fencer.handle_agent_exit(id, AgentExit { pid: 1, exit: Ok(exit) }, now));
    }

    /// Applies a successful power action. `on` boots the target. `off` and `reboot` are reported to the judge, cut the
    /// target's power and schedule its boot.
    fn change_power(&mut self, run: &Run) {
        self.trace(&format!("{run:?} succeeds"));
        let target = self.nodes.iter().position(|node| node.name == run.target);
        if run.action == "on" {
            target.into_iter().for_each(|target| self.boot(target));
            return;
        }
        self.judge.record_fencing(&run.device, &run.target, self.queue.now);
        if let Some(target) = target {
            self.cut_power(target);
            // an administrator switches it on again after `off`
            let delay = self.random_delay(BOOT);
            self.queue.add(delay, Event::Boot(target));
        }
    }

    /// Queues a request of a node's client for its fencer, with the next call id. Records fencing requests for the
    /// judge.
    pub(super) fn send_request(&mut self, node: usize, request: fencer::Request, options: Options) {
        self.last_call += 1;
        let call = self.last_call;
        if let fencer::Request::Fence { target, action, .. } = &request {
            let (now, life) = (self.queue.now, self.nodes[node].life);
            self.trace(&format!("call {call} on {}: {action} of {target}, {options:?}", self.nodes[node].name));
            let since = self.judge.fencing_start_time(target, now).unwrap_or(now);
            let request = Request { node, life, target: target.to_string(), options, since, at: now, result: None };
            self.judge.requests.insert(call, request);
        }
        if !self.is_hit_by(Mutation::LostRequests) {
            let flags = if options.contains(Options::SYNCHRONOUS) { Flags::CLIENT_RESPONSE } else { Flags::empty() };
            let message = Call { request, options, timeout: TIMEOUT }.document("token", call);
            self.queue_input(node, (0, 1), Input::Request(call, flags, Rc::new(message)));
        }
    }
}
