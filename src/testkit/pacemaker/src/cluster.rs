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
    /// Number of faults that may still be aimed at a protocol step.
    pub(crate) targeted_faults_left: usize,
    pub(crate) is_traced: bool,
    pub(crate) mutation: Option<Mutation>,
    /// Hash of all log lines.
    pub(crate) digest: u64,
}

impl Cluster {
    /// Creates a cluster of nodes without power, each with the initial CIB on its disk. `is_traced` prints all events.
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
            targeted_faults_left: 0,
            is_traced,
            digest: 0,
        }
    }

    /// Returns a random duration between two bounds, which are inclusive and in milliseconds.
    pub(crate) fn random_delay(&mut self, (least, most): (u64, u64)) -> Duration {
        Duration::from_micros(least * 1000 + self.random.below((most - least) * 1000 + 1))
    }

    /// Adds a log line of the daemon `part` to the run's digest, and prints it if the run is traced.
    pub(crate) fn log(&mut self, node: usize, part: Part, line: &LogLine) {
        for byte in line.text.bytes() {
            self.digest = (self.digest ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
        if self.is_traced {
            let LogLine { level, function, text } = line;
            self.trace(&format!("{} {part:?} {level:?} ({function}) {text}", self.nodes[node].name));
        }
    }

    /// Prints a line with the virtual time in seconds, if the run is traced.
    pub(crate) fn trace(&self, text: &str) {
        if self.is_traced {
            println!("{:9.3} {text}", self.queue.now.as_secs_f64());
        }
    }

    /// Returns the virtual wall clock in seconds since 1970.
    pub(crate) fn epoch(&self) -> u64 {
        EPOCH + self.queue.now.as_secs()
    }

    /// Returns the election clocks of a daemon that began at `started`. Its CPU time is a thousandth of its uptime.
    pub(crate) fn clocks(&self, started: Duration) -> Clocks {
        Clocks { now: self.queue.now, age: (self.queue.now - started) / 1000 }
    }

    /// Returns the election clocks and the wall clock for a controller that began at `started`.
    pub(crate) fn controller_now(&self, started: Duration) -> Now {
        Now { clocks: self.clocks(started), epoch: self.epoch().cast_signed() }
    }

    /// Returns the node id and name of the node with this index.
    pub(crate) fn host(&self, node: usize) -> Host {
        Host { node: self.nodes[node].id, name: self.nodes[node].name.clone() }
    }

    /// Runs corosync and all events up to the virtual time `until`. Stops early at the first violation of a rule.
    pub(crate) fn run_until(&mut self, until: Duration) {
        while self.judge.violation().is_none() {
            if let Some((now, deliveries)) = self.network.advance(self.queue.next_time(until)) {
                self.queue.now = now;
                if deliveries.iter().any(|(.., delivery)| !matches!(delivery, Delivery::Message(..))) {
                    self.judge.record_disturbance(self.queue.now);
                }
                self.queue_deliveries(deliveries);
            } else if let Some(text) = self.network.violation() {
                self.judge.record_violation(Rule::Corosync, text);
            } else if let Some(event) = self.queue.next(until) {
                self.handle_event(event);
            } else {
                return;
            }
        }
    }

    /// Carries out an event, unless it is for an earlier life of its daemon or an earlier boot of its node. All but
    /// inputs, agent exits and attribute changes count as a disturbance for the judge.
    fn handle_event(&mut self, event: Event) {
        if !matches!(event, Event::Input(..) | Event::End(..) | Event::Change) {
            self.judge.record_disturbance(self.queue.now);
        }
        match event {
            Event::Input(node, part, life, input) => {
                if self.nodes[node].is_running(part) && self.nodes[node].life(part) == life {
                    self.dispatch_input(node, part, input);
                }
            }
            Event::Start(node, part, boots) => {
                let is_same_boot = self.network.is_up(node) && self.nodes[node].boots == boots;
                if is_same_boot && !self.nodes[node].is_stopped && !self.nodes[node].is_running(part) {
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
                    self.resume_pacemaker(node);
                }
            }
            Event::Rings => {
                let deliveries = self.network.form_rings();
                self.queue_deliveries(deliveries);
            }
            Event::Heal => {
                self.network.heal();
                self.schedule_rings_after_join();
            }
            Event::Fault => self.next_fault(),
            Event::TargetedFault => self.inject_fault(),
            Event::Change => self.change_attribute(),
        }
    }

    /// Queues an input for the daemon `to`, after `delay` and after earlier inputs from the same sender. The input is
    /// dropped if that daemon ends first. `from` is `None` for corosync and other senders that are not daemons.
    pub(crate) fn queue_input(&mut self, from: Option<Part>, node: usize, to: Part, delay: Duration, input: Input) {
        let life = self.nodes[node].life(to);
        self.queue.send(from, delay, Event::Input(node, to, life, input));
    }

    /// Queues corosync's deliveries for their daemons, each with a delay of up to 3 ms.
    pub(crate) fn queue_deliveries(&mut self, deliveries: Deliveries) {
        for (node, part, mut delivery) in deliveries {
            let delay = self.random_delay((0, 3));
            let mut line = None;
            if let Delivery::Quorum(_, is_quorate) = &mut delivery {
                *is_quorate |= self.has_mutation(Mutation::AlwaysQuorate);
                // quorum has a connection of its own, whose events can overtake those of the group
                line = (self.corosync == Corosync::Real).then_some(part);
            }
            self.queue_input(line, node, part, delay, Input::Corosync(delivery));
        }
    }

    /// Sends a message from the daemon `part` to its CPG group. Only the node `to` handles it, or all if that is
    /// `None`.
    pub(crate) fn multicast(&mut self, node: usize, part: Part, to: Option<String>, content: Document) {
        self.send(node, Message { part, to, content: Rc::new(content), length: None });
    }

    /// Passes a message to a node's corosync, and queues the deliveries that follow at once.
    pub(crate) fn send(&mut self, node: usize, message: Message) {
        let deliveries = self.network.send(node, message);
        self.queue_deliveries(deliveries);
    }

    /// Schedules new rings for the time that nodes need to join. Only the model of corosync acts on the event.
    pub(crate) fn schedule_rings_after_join(&mut self) {
        let delay = self.random_delay(JOIN);
        self.queue.add(delay, Event::Rings);
    }

    /// Schedules new rings for the time at which corosync notices a lost node. Only the model acts on the event.
    pub(crate) fn schedule_rings_after_loss(&mut self) {
        let delay = self.random_delay(LOSS);
        self.queue.add(delay, Event::Rings);
    }

    /// Powers a node on, starts its corosync and schedules the start of its daemons. Does nothing if the node has power
    /// or is permanently broken.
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
        self.schedule_rings_after_join();
        self.schedule_daemon_starts(node);
    }

    /// Schedules the start of each of a node's daemons within 200 ms, as `pacemakerd` starts them.
    pub(crate) fn schedule_daemon_starts(&mut self, node: usize) {
        let boots = self.nodes[node].boots;
        for part in Part::ALL {
            let delay = self.random_delay((50, 200));
            self.queue.add(delay, Event::Start(node, part, boots));
        }
    }

    /// Starts pacemaker again on a node where it has stopped. Does nothing on other nodes.
    fn resume_pacemaker(&mut self, node: usize) {
        if self.nodes[node].is_stopped {
            self.trace(&format!("pacemaker starts on {}", self.nodes[node].name));
            (self.nodes[node].is_stopped, self.nodes[node].is_stopping) = (false, false);
            self.nodes[node].started.clear();
            self.judge.record_restart(node);
            self.schedule_daemon_starts(node);
        }
    }

    /// Ends a node's daemons, agents, resources and corosync at once. Does nothing if the node has no power.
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
        own.expected.record_node_left();
        self.processes.retain(|(owner, _), _| *owner != node);
        self.network.stop(node);
        self.judge.record_power_loss(node);
        self.schedule_rings_after_loss();
    }

    /// Kills corosync. Pacemaker's daemons end, but resources still run.
    pub(crate) fn kill_corosync(&mut self, node: usize) {
        self.trace(&format!("corosync dies on {}", self.nodes[node].name));
        self.nodes[node].expected.record_node_left();
        Part::ALL.into_iter().for_each(|part| self.nodes[node].end(part));
        self.network.stop(node);
        self.judge.record_corosync_loss(node);
        self.schedule_rings_after_loss();
    }
}
