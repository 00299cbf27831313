//! The cluster: hands events to the daemons, and their messages to corosync.

use crate::{
    corosync::{Corosync, Deliveries, Delivery, Engines, Message, Model, Network},
    events::{Event, Events, Input, Process},
    judge::{Judge, Rule},
    mutation::Mutation,
    node::Node,
    part::Part,
};
use core_controller::Now;
use core_peers::{Host, election::Clocks};
use core_types::LogLine;
use core_xml::{Document, Limits};
use std::{collections::BTreeMap, rc::Rc, time::Duration};
use testkit::random::Random;

/// Seconds since 1970 at the start of a run.
pub(crate) const EPOCH: u64 = 1_800_000_000;
/// Time until corosync notices that a node is lost, and time until one can join.
const LOSS: (u64, u64) = (1000, 2500);
const JOIN: (u64, u64) = (100, 500);

/// Everything in a run.
pub(crate) struct Cluster {
    pub(crate) queue: Events,
    pub(crate) random: Random,
    pub(crate) corosync: Corosync,
    pub(crate) network: Box<dyn Network>,
    pub(crate) nodes: Vec<Node>,
    pub(crate) judge: Judge,
    /// Processes of agents that run, by node and number.
    pub(crate) processes: BTreeMap<(usize, u64), Process>,
    pub(crate) last_process: u64,
    /// Number of faults that may still happen at bad moments.
    pub(crate) strikes: usize,
    pub(crate) is_traced: bool,
    pub(crate) mutation: Option<Mutation>,
    /// Hash of all log lines.
    pub(crate) digest: u64,
}

impl Cluster {
    pub(crate) fn new(
        seed: u64,
        nodes: usize,
        corosync: Corosync,
        mutation: Option<Mutation>,
        is_traced: bool,
    ) -> Cluster {
        let names: Vec<String> = (1..=nodes).map(|number| format!("n{number}")).collect();
        let text = include_str!("cib.xml").replace("NODES", &names.join(" "));
        let cib = Document::parse(&text, Limits::default()).expect("valid XML");
        Cluster {
            queue: Events::default(),
            random: Random::new(seed),
            corosync,
            network: match corosync {
                Corosync::Real => Box::new(Engines::new(seed, nodes)),
                Corosync::Model => Box::new(Model::new(nodes)),
            },
            mutation,
            nodes: (0..nodes).map(|index| Node::new(index, cib.clone())).collect(),
            judge: Judge::default(),
            processes: BTreeMap::new(),
            last_process: 0,
            strikes: 0,
            is_traced,
            digest: 0,
        }
    }

    /// Returns a random time in milliseconds.
    pub(crate) fn delay(&mut self, (least, most): (u64, u64)) -> Duration {
        Duration::from_micros(least * 1000 + self.random.below((most - least) * 1000 + 1))
    }

    pub(crate) fn log(&mut self, node: usize, part: Part, line: &LogLine) {
        for byte in line.text.bytes() {
            self.digest = (self.digest ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
        if self.is_traced {
            let LogLine { level, function, text } = line;
            self.trace(&format!("{} {part:?} {level:?} ({function}) {text}", self.nodes[node].name));
        }
    }

    pub(crate) fn trace(&self, text: &str) {
        if self.is_traced {
            println!("{:9.3} {text}", self.queue.now.as_secs_f64());
        }
    }

    pub(crate) fn epoch(&self) -> u64 {
        EPOCH + self.queue.now.as_secs()
    }

    /// Returns the readings of a daemon's clocks. A process uses a thousandth of its time.
    pub(crate) fn clocks(&self, started: Duration) -> Clocks {
        Clocks { now: self.queue.now, age: (self.queue.now - started) / 1000 }
    }

    pub(crate) fn controller_now(&self, started: Duration) -> Now {
        Now { clocks: self.clocks(started), epoch: self.epoch().cast_signed() }
    }

    pub(crate) fn host(&self, node: usize) -> Host {
        Host { node: self.nodes[node].id, name: self.nodes[node].name.clone() }
    }

    /// Handles all events until a time.
    pub(crate) fn run_until(&mut self, until: Duration) {
        while self.judge.violation().is_none() {
            if let Some((now, deliveries)) = self.network.advance(self.queue.next_time(until)) {
                self.queue.now = now;
                if deliveries.iter().any(|(.., delivery)| !matches!(delivery, Delivery::Message(..))) {
                    self.judge.disturbed(self.queue.now);
                }
                self.deliver(deliveries);
            } else if let Some(text) = self.network.violation() {
                self.judge.accuse(Rule::Corosync, text);
            } else if let Some(event) = self.queue.next(until) {
                self.handle(event);
            } else {
                return;
            }
        }
    }

    fn handle(&mut self, event: Event) {
        if !matches!(event, Event::Input(..) | Event::End(..) | Event::Change) {
            self.judge.disturbed(self.queue.now);
        }
        match event {
            Event::Input(node, part, life, input) => {
                if self.nodes[node].runs(part) && self.nodes[node].life(part) == life {
                    self.input(node, part, input);
                }
            }
            Event::Start(node, part, boots) => {
                let is_meant = self.network.is_up(node) && self.nodes[node].boots == boots;
                if is_meant && !self.nodes[node].is_stopped && !self.nodes[node].runs(part) {
                    self.start_daemon(node, part);
                }
            }
            Event::End(node, boots, process) => {
                if self.nodes[node].has_power && self.nodes[node].boots == boots {
                    self.end_process(node, process);
                }
            }
            Event::Boot(node) => self.boot(node),
            Event::Resume(node, boots) => {
                if self.nodes[node].boots == boots && self.nodes[node].has_power {
                    self.resume(node);
                }
            }
            Event::Rings => {
                let deliveries = self.network.form_rings();
                self.deliver(deliveries);
            }
            Event::Heal => {
                self.network.heal();
                self.join_rings();
            }
            Event::Fault => self.next_fault(),
            Event::Strike => self.inject_fault(),
            Event::Change => self.change_attribute(),
        }
    }

    /// Passes an input to a running daemon.
    pub(crate) fn post(&mut self, from: Option<Part>, node: usize, to: Part, delay: Duration, input: Input) {
        let life = self.nodes[node].life(to);
        self.queue.send(from, delay, Event::Input(node, to, life, input));
    }

    pub(crate) fn deliver(&mut self, deliveries: Deliveries) {
        for (node, part, mut delivery) in deliveries {
            let delay = self.delay((0, 3));
            let mut line = None;
            if let Delivery::Quorum(_, is_quorate) = &mut delivery {
                *is_quorate |= self.has(Mutation::AlwaysQuorate);
                // quorum has a connection of its own, whose events can overtake those of the group
                line = (self.corosync == Corosync::Real).then_some(part);
            }
            self.post(line, node, part, delay, Input::Corosync(delivery));
        }
    }

    /// Sends a message to the daemons of the same kind.
    pub(crate) fn multicast(&mut self, node: usize, part: Part, to: Option<String>, content: Document) {
        self.send(node, Message { part, to, content: Rc::new(content), length: None });
    }

    /// Passes a message to corosync.
    pub(crate) fn send(&mut self, node: usize, message: Message) {
        let deliveries = self.network.send(node, message);
        self.deliver(deliveries);
    }

    pub(crate) fn join_rings(&mut self) {
        let delay = self.delay(JOIN);
        self.queue.add(delay, Event::Rings);
    }

    pub(crate) fn lose_rings(&mut self) {
        let delay = self.delay(LOSS);
        self.queue.add(delay, Event::Rings);
    }

    pub(crate) fn boot(&mut self, node: usize) {
        if self.nodes[node].has_power || self.nodes[node].is_broken {
            return;
        }
        let own = &mut self.nodes[node];
        own.has_power = true;
        (own.is_stopped, own.is_stopping) = (false, false);
        own.started.clear();
        self.trace(&format!("{} boots", self.nodes[node].name));
        self.network.start(node);
        self.join_rings();
        self.start_all(node);
    }

    /// Has `pacemakerd` start all daemons.
    pub(crate) fn start_all(&mut self, node: usize) {
        let boots = self.nodes[node].boots;
        for part in Part::ALL {
            let delay = self.delay((50, 200));
            self.queue.add(delay, Event::Start(node, part, boots));
        }
    }

    fn resume(&mut self, node: usize) {
        if self.nodes[node].is_stopped {
            self.trace(&format!("pacemaker starts on {}", self.nodes[node].name));
            (self.nodes[node].is_stopped, self.nodes[node].is_stopping) = (false, false);
            self.nodes[node].started.clear();
            self.judge.resumed(node);
            self.start_all(node);
        }
    }

    /// Ends everything on a node at once.
    pub(crate) fn cut_power(&mut self, node: usize) {
        if !self.nodes[node].has_power {
            return;
        }
        self.trace(&format!("{} loses its power", self.nodes[node].name));
        Part::ALL.into_iter().for_each(|part| self.nodes[node].end(part));
        let own = &mut self.nodes[node];
        own.has_power = false;
        own.boots += 1;
        own.resources.clear();
        own.expected.leave();
        self.processes.retain(|(owner, _), _| *owner != node);
        self.network.stop(node);
        self.judge.lost_power(node);
        self.lose_rings();
    }

    /// Kills corosync. Pacemaker's daemons end, but resources still run.
    pub(crate) fn kill_corosync(&mut self, node: usize) {
        self.trace(&format!("corosync dies on {}", self.nodes[node].name));
        self.nodes[node].expected.leave();
        Part::ALL.into_iter().for_each(|part| self.nodes[node].end(part));
        self.network.stop(node);
        self.judge.lost_corosync(node);
        self.lose_rings();
    }
}
