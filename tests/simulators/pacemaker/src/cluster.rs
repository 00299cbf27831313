//! The cluster: hands events to the daemons, and their messages to corosync.

use crate::{
    agents::AgentFaults,
    applied,
    corosync::{Corosync, Deliveries, Delivery, Engines, Message, Model, Network},
    events::{Event, Events, Input, Process},
    faults::Storm,
    harm::Harm,
    moments::Witnesses,
    mutation::Mutation,
    node::{Node, node_id},
    observer::Observer,
    part::Part,
};
use core_controller::Now;
use core_peers::Host;
use core_types::LogLine;
use core_xml::{Document, Limits};
use scenario::{Configuration, Flaw, Judge, Rule, Site, Step};
use std::{
    collections::BTreeMap,
    rc::Rc,
    time::{Duration, Instant},
};
use virtual_hosts::random::Random;

/// Seconds since 1970 at the start of a run.
const EPOCH: u64 = 1_800_000_000;

/// Everything in a run.
#[derive(Clone)]
pub(crate) struct Cluster {
    pub(crate) queue: Events,
    /// The start of the run on the sessions' clock. Only the distance to it counts.
    pub(crate) origin: Instant,
    pub(crate) random: Random,
    /// If set, the durations of healthy actions, fencings and reboots do not depend on earlier events.
    pub(crate) duration_seed: Option<u64>,
    pub(crate) corosync: Corosync,
    pub(crate) network: Box<dyn Network>,
    pub(crate) nodes: Vec<Node>,
    pub(crate) judge: Judge,
    pub(crate) observer: Observer,
    /// Processes of agents that run, by node and number.
    pub(crate) processes: BTreeMap<(usize, u64), Process>,
    pub(crate) last_process: u64,
    pub(crate) agent_faults: AgentFaults,
    /// What waits for the end of a split on the connections to remote nodes, each with the index of its sender.
    pub(crate) held_segments: Vec<(usize, Event)>,
    /// Whether users start Pacemaker again where it has stopped as requested.
    pub(crate) has_busy_users: bool,
    /// What draws the faults, while a seed's storm lasts.
    pub(crate) storm: Option<Storm>,
    /// The faults of the storm so far, and their ends, each with its time.
    pub(crate) storm_steps: Vec<(Duration, Step)>,
    /// The times of the steps that [`crate::moments`] disturbs.
    pub(crate) moments: Vec<Duration>,
    /// When a story's main action began.
    pub(crate) main_begin: Option<Duration>,
    /// The kind of the first device that was asked to fence.
    pub(crate) first_device: Option<String>,
    /// Whether the requests of attribute daemons take longer than a join and a plan.
    pub(crate) are_attribute_daemons_busy: bool,
    /// The journals of `cluster-status`, if they are judged.
    pub(crate) witnesses: Option<Witnesses>,
    /// When a scheduler has last computed a transition.
    pub(crate) last_plan: Duration,
    pub(crate) harm: Harm,
    pub(crate) is_traced: bool,
    pub(crate) mutation: Option<Mutation>,
    /// Hash of all log lines.
    pub(crate) digest: u64,
}

impl Cluster {
    /// Creates a cluster of nodes without power. Remote nodes come last. `is_traced` prints all events.
    pub(crate) fn new(seed: u64, configuration: &Configuration, corosync: Corosync, is_traced: bool) -> Cluster {
        let site = Site { remote_address: "192.0.2.1", has_reference_tools: false, storage_agent: "fence_scsi" };
        let cib = Document::parse(&configuration.cib(site), Limits::default()).expect("valid XML");
        let mut nodes = Vec::new();
        for (index, &host) in configuration.hosts().iter().enumerate() {
            let mut node = Node::new(host, (!host.is_remote()).then(|| node_id(index)), cib.clone());
            if let Some(release) = configuration.release {
                node.release = release.parse().expect("a known release");
            }
            node.is_kept_off = configuration.machine_of(host).is_some();
            nodes.push(node);
        }

        let mut judge = Judge::new(configuration);
        judge.expect_escalation_reports();
        let members = nodes.iter().filter(|node| !node.is_remote()).count();
        Cluster {
            queue: Events::default(),
            origin: Instant::now(),
            random: Random::new(seed),
            duration_seed: None,
            corosync,
            network: match corosync {
                Corosync::Real => Box::new(Engines::new(seed, members)),
                Corosync::Model => Box::new(Model::new(members)),
            },
            mutation: None,
            nodes,
            judge,
            observer: Observer::new(configuration),
            processes: BTreeMap::new(),
            last_process: 0,
            agent_faults: AgentFaults::default(),
            held_segments: Vec::new(),
            has_busy_users: false,
            storm: None,
            storm_steps: Vec::new(),
            moments: Vec::new(),
            main_begin: None,
            first_device: None,
            are_attribute_daemons_busy: false,
            witnesses: None,
            last_plan: Duration::ZERO,
            harm: Harm::default(),
            is_traced,
            digest: 0,
        }
    }

    /// Returns the configuration with which the cluster has started.
    pub(crate) fn configuration(&self) -> &Configuration {
        self.judge.configuration()
    }

    /// Returns the index of a host's node.
    pub(crate) fn node_of(&self, host: scenario::Host) -> usize {
        self.nodes.iter().position(|node| node.host == host).expect("a host of the scenario")
    }

    /// Returns a random duration between two bounds, which are inclusive and in milliseconds.
    pub(crate) fn random_delay(&mut self, (least, most): (u64, u64)) -> Duration {
        Duration::from_micros(least * 1000 + self.random.below((most - least) * 1000 + 1))
    }

    /// Adds a log line of the daemon `part` to the run's digest, and prints it if the run is traced.
    pub(crate) fn log(&mut self, node: usize, part: Part, line: &LogLine) {
        applied::record(line);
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

    /// Records and traces a step after which a disturbance can have another effect than before.
    pub(crate) fn record_moment(&mut self, text: &str) {
        self.trace(text);
        self.moments.push(self.queue.now);
    }

    /// Returns the nodes except for remote ones.
    pub(crate) fn members(&self) -> &[Node] {
        &self.nodes[..self.nodes.partition_point(|node| !node.is_remote())]
    }

    /// Returns a node's time of day since 1970.
    pub(crate) fn time_of_day(&self, node: usize) -> Duration {
        Duration::from_secs(EPOCH.saturating_add_signed(self.nodes[node].clock_offset)) + self.queue.now
    }

    /// Returns a node's time of day in seconds since 1970.
    pub(crate) fn epoch(&self, node: usize) -> i64 {
        self.time_of_day(node).as_secs().cast_signed()
    }

    /// Returns a node's clocks.
    pub(crate) fn now(&self, node: usize) -> Now {
        Now::new(self.queue.now, self.time_of_day(node))
    }

    /// Returns the virtual time for a session.
    pub(crate) fn instant(&self) -> Instant {
        self.origin + self.queue.now
    }

    /// Returns the clocks of a node's daemon that began at `started`. Its CPU time is a thousandth of its uptime.
    pub(crate) fn controller_now(&self, node: usize, started: Duration) -> Now {
        Now { cpu_time: (self.queue.now - started) / 1000, ..self.now(node) }
    }

    /// Returns the node id and name of the node with this index.
    pub(crate) fn host(&self, node: usize) -> Host {
        Host { node: self.nodes[node].id, name: self.nodes[node].name.as_str().into() }
    }

    /// Runs corosync and all events up to the virtual time `until`. Fails at the first violation of a rule.
    pub(crate) fn run_until(&mut self, until: Duration) -> Result<(), Flaw> {
        self.record_truth();
        while self.observer.violation().is_none() {
            if let Some((now, deliveries)) = self.network.advance(self.queue.next_time(until)) {
                self.queue.now = now;
                if deliveries.iter().any(|(.., delivery)| !matches!(delivery, Delivery::Message(..))) {
                    self.observer.record_disturbance(self.queue.now);
                }
                self.queue_deliveries(deliveries);
            } else if let Some(text) = self.network.violation() {
                self.observer.record_violation(Rule::Corosync, text);
            } else if let Some(event) = self.queue.next(until) {
                self.handle_event(event);
                self.record_truth();
            } else {
                break;
            }
        }
        self.observer.violation().cloned().map_or(Ok(()), Err)
    }

    /// Carries out an event, unless it is for an earlier life of its daemon or an earlier boot of its node. All but
    /// inputs, agent exits and attribute changes count as a disturbance for the observer.
    fn handle_event(&mut self, event: Event) {
        if !matches!(event, Event::Input(..) | Event::End(..) | Event::Change | Event::Read(..) | Event::Escalation(..))
        {
            self.observer.record_disturbance(self.queue.now);
        }
        match event {
            Event::Input(node, part, life, _) | Event::Start { node, part, life, .. }
                if self.nodes[node].life(part) != life => {}
            Event::Input(node, part, _, input) => self.dispatch_input(node, part, input),
            Event::Start { node, part, is_respawned, .. } => self.start_daemon(node, part, is_respawned),
            Event::End(node, number) => self.end_process(node, number),
            Event::Boot(node) => self.boot(node),
            Event::Resume(node, boots) if self.nodes[node].boots == boots => {
                self.judge.record_step(Step::Start(self.nodes[node].host));
                self.resume_pacemaker(node);
            }
            Event::Resume(..) => {}
            Event::Escalation(node, boots) => self.record_escalation(node, boots),
            Event::Rings => {
                let deliveries = self.network.form_rings();
                self.queue_deliveries(deliveries);
            }
            Event::Step(step) => self.take_storm_step(step),
            Event::Fault => self.next_fault(),
            Event::TargetedFault => self.inject_fault(),
            Event::Change => self.change_attribute(),
            Event::Burst(node, left) => self.continue_burst(node, left),
            Event::Read(node, client) => self.continue_reading(node, client),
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
}
