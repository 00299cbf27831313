//! Daemons on a model of Heartbeat, with a virtual clock. The invariants are checked at each membership that a daemon publishes.
//!
//! The model is harsher than Heartbeat: messages between live nodes can be lost for good, or arrive twice.

use core_heartbeat_engine::ccm::{Action, CLIENT_NAME, Ccm, Roster, Timing};
use core_heartbeat_messages::client::ccm::Membership;
use core_heartbeat_messages::{Message, field, kind};
use core_types::Now;
use std::{collections::BTreeMap, time::Duration};
use virtual_hosts::random::Random;

const TIMING: Timing = Timing { keepalive: Duration::from_secs(1), deadtime: Duration::from_secs(6) };

/// Faults of single messages.
#[derive(Clone, Copy, Default)]
pub(crate) struct Conditions {
    /// Lost messages, per mille.
    pub(crate) loss: u32,
    /// Duplicated messages, per mille.
    pub(crate) copies: u32,
    /// Maximum additional delay in milliseconds.
    pub(crate) jitter: u64,
}

/// What one node's Heartbeat knows of a peer.
#[derive(Clone, Default)]
struct Link {
    is_cut: bool,
    is_dead: bool,
    heard_at: Duration,
    /// Whether the peer's daemon ran, as last reported.
    has_daemon: bool,
}

#[derive(Default)]
struct Host {
    has_power: bool,
    daemon: Option<Ccm>,
    links: Vec<Link>,
    /// The cookie of the membership that the clients have now.
    cookie: Option<String>,
    /// All that the running daemon has published.
    history: Vec<Membership>,
}

enum Event {
    Heartbeat { from: usize },
    Arrival { to: usize, message: Message },
}

pub(crate) struct Cluster {
    seed: u64,
    random: Random,
    conditions: Conditions,
    now: Duration,
    hosts: Vec<Host>,
    /// Future events by their time and a serial number.
    events: BTreeMap<(Duration, u64), Event>,
    serial: u64,
    /// All memberships so far, by cookie.
    views: BTreeMap<String, Membership>,
    is_traced: bool,
}

fn name(node: usize) -> String {
    format!("n{node:02}")
}

impl Cluster {
    /// Returns hosts without power.
    pub(crate) fn new(nodes: usize, seed: u64) -> Cluster {
        let mut cluster = Cluster {
            seed,
            random: Random::new(seed),
            conditions: Conditions::default(),
            now: Duration::ZERO,
            hosts: (0..nodes).map(|_| Host { links: vec![Link::default(); nodes], ..Host::default() }).collect(),
            events: BTreeMap::new(),
            serial: 0,
            views: BTreeMap::new(),
            is_traced: std::env::var_os("TRACE").is_some(),
        };
        for from in 0..nodes {
            let phase = Duration::from_millis(cluster.random.below(1000));
            cluster.schedule(phase, Event::Heartbeat { from });
        }
        cluster
    }

    /// Returns a cluster in which all nodes are members. The last node leads.
    pub(crate) fn formed(nodes: usize) -> Cluster {
        let mut cluster = Cluster::new(nodes, 0);
        (0..nodes).for_each(|node| cluster.start(node));
        cluster.run(30_000);
        cluster.assert_agreed(&(0..nodes).collect::<Vec<_>>());
        cluster
    }

    /// Starts a host and its daemon, unless they run.
    pub(crate) fn start(&mut self, node: usize) {
        let roster = Roster::new((0..self.hosts.len()).map(name).collect(), &name(node)).unwrap();
        let now = Now { random: self.random.draw().into(), ..Now::at(self.now) };
        let host = &mut self.hosts[node];
        let dead: Vec<String> = (0..host.links.len()).filter(|peer| host.links[*peer].is_dead).map(name).collect();
        host.has_power = true;
        host.daemon.get_or_insert_with(|| Ccm::new(roster, &dead, TIMING, now));
    }

    /// Ends a daemon. Peers do not learn of it if the next one starts before a heartbeat reaches them.
    pub(crate) fn kill(&mut self, node: usize) {
        let host = &mut self.hosts[node];
        host.cookie = None;
        host.history.clear();
        if host.daemon.take().is_some() {
            self.hosts.iter_mut().for_each(|peer| peer.links[node].has_daemon = true);
        }
    }

    pub(crate) fn power_off(&mut self, node: usize) {
        self.kill(node);
        self.hosts[node].has_power = false;
    }

    /// Cuts the directions for which `is_cut(from, to)` holds, and restores all others.
    pub(crate) fn cut(&mut self, mut is_cut: impl FnMut(usize, usize) -> bool) {
        for (to, host) in self.hosts.iter_mut().enumerate() {
            for (from, link) in host.links.iter_mut().enumerate() {
                link.is_cut = from != to && is_cut(from, to);
            }
        }
    }

    pub(crate) fn set_conditions(&mut self, conditions: Conditions) {
        self.conditions = conditions;
    }

    pub(crate) fn has_power(&self, node: usize) -> bool {
        self.hosts[node].has_power
    }

    /// Returns all memberships that a running daemon has published.
    pub(crate) fn history(&self, node: usize) -> &[Membership] {
        &self.hosts[node].history
    }

    /// Returns the number of memberships that any node has published.
    pub(crate) fn view_count(&self) -> usize {
        self.views.len()
    }

    /// Fails unless these nodes have one membership of exactly themselves.
    #[track_caller]
    pub(crate) fn assert_agreed(&self, nodes: &[usize]) {
        for node in nodes {
            let cookie = &self.hosts[*node].cookie;
            let members = cookie.iter().flat_map(|cookie| &self.views[cookie].members);
            let members: Vec<usize> = members.map(|member| member.id as usize).collect();
            assert_eq!(members, nodes, "seed {}: members of node {node} at {:?}", self.seed, self.now);
            assert_eq!(cookie, &self.hosts[nodes[0]].cookie, "seed {}: cookie of node {node}", self.seed);
        }
    }

    /// Lets time pass.
    pub(crate) fn run(&mut self, milliseconds: u64) {
        let end = self.now + Duration::from_millis(milliseconds);
        loop {
            let timers =
                self.hosts.iter().zip(0..).filter_map(|(host, node)| Some((host.daemon.as_ref()?.deadline(), node)));
            let (next_event, _) = *self.events.keys().next().expect("heartbeats never end");
            let timer = timers.min().filter(|(deadline, _)| *deadline < next_event);
            self.now = timer.map_or(next_event, |(deadline, _)| deadline).clamp(self.now, end);
            if self.now == end {
                return;
            }
            if let Some((_, node)) = timer {
                self.call(node, Ccm::tick);
                continue;
            }
            match self.events.pop_first().expect("heartbeats never end").1 {
                Event::Heartbeat { from } => self.send_heartbeat(from),
                Event::Arrival { to, message } => self.deliver(to, &message),
            }
        }
    }

    fn schedule(&mut self, delay: Duration, event: Event) {
        self.serial += 1;
        self.events.insert((self.now + delay, self.serial), event);
    }

    /// Updates what all nodes know of one node and its daemon, and reports the changes.
    fn send_heartbeat(&mut self, from: usize) {
        self.schedule(TIMING.keepalive, Event::Heartbeat { from });
        let has_power = self.hosts[from].has_power;
        let has_daemon = self.hosts[from].daemon.is_some();
        let report = |kind, status| Message::new(kind).with(field::SOURCE, name(from)).with(field::STATUS, status);
        for to in 0..self.hosts.len() {
            let link = &mut self.hosts[to].links[from];
            let before = link.clone();
            if has_power && !link.is_cut {
                link.heard_at = self.now;
                link.has_daemon = has_daemon;
            }
            link.is_dead = self.now > link.heard_at + TIMING.deadtime;
            let after = link.clone();
            if after.is_dead != before.is_dead {
                self.deliver(to, &report(kind::STATUS, if after.is_dead { "dead" } else { "active" }));
            }
            if after.has_daemon != before.has_daemon {
                let change = report(kind::CLIENT_CHANGE, if has_daemon { "join" } else { "leave" });
                self.deliver(to, &change.with(field::FROM_CLIENT, CLIENT_NAME));
            }
        }
    }

    fn deliver(&mut self, to: usize, message: &Message) {
        if self.is_traced {
            let text = String::from_utf8_lossy(&core_heartbeat_messages::encode(message)).replace(['\n', '\0'], " ");
            println!("{:?} {} gets {text}", self.now, name(to));
        }
        self.call(to, |daemon, now| daemon.handle_message(message, now));
    }

    /// Calls a daemon, if it runs, and carries out its actions.
    fn call(&mut self, node: usize, input: impl FnOnce(&mut Ccm, Now)) {
        let Some(daemon) = &mut self.hosts[node].daemon else { return };
        input(daemon, Now::at(self.now));
        for action in daemon.take_actions() {
            match action {
                Action::Send(message) => self.send(node, &message.with(field::SOURCE, name(node))),
                Action::Publish { cookie, membership } => self.publish(node, cookie, membership),
                Action::Withdraw => self.hosts[node].cookie = None,
                Action::Log(_, line) if self.is_traced => println!("{:?} {}: {line}", self.now, name(node)),
                Action::Log(..) => {}
            }
        }
    }

    fn send(&mut self, from: usize, message: &Message) {
        let destination = message.text(field::DESTINATION);
        for to in (0..self.hosts.len()).filter(|to| destination.is_none_or(|destination| destination == name(*to))) {
            if self.hosts[to].links[from].is_cut || self.random.permille(self.conditions.loss) {
                continue;
            }
            for _ in 0..=u8::from(self.random.permille(self.conditions.copies)) {
                let delay = Duration::from_millis(1 + self.random.below(self.conditions.jitter + 1));
                self.schedule(delay, Event::Arrival { to, message: message.clone() });
            }
        }
    }

    /// Checks the invariants, and records a membership.
    fn publish(&mut self, node: usize, cookie: String, membership: Membership) {
        let (seed, nodes) = (self.seed, self.hosts.len());
        let ids = |view: &Membership| view.members.iter().map(|member| member.id as usize).collect::<Vec<_>>();
        let known = self.views.entry(cookie.clone()).or_insert_with(|| membership.clone());
        assert_eq!(ids(known), ids(&membership), "seed {seed}: one cookie has one list");
        assert_eq!(known.instance, membership.instance, "seed {seed}: one cookie has one instance");
        assert!(ids(&membership).contains(&node), "seed {seed}: a node is in its own list");
        let has_quorum = nodes == 2 || 2 * membership.members.len() > nodes;
        assert_eq!(membership.has_quorum, has_quorum, "seed {seed}: quorum needs a majority");
        let host = &mut self.hosts[node];
        let has_grown = host.history.last().is_none_or(|last| last.instance < membership.instance);
        assert!(has_grown, "seed {seed}: the instances of node {node} grow at {:?}", self.now);
        host.cookie = Some(cookie);
        host.history.push(membership);
    }
}
