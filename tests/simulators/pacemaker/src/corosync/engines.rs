//! Systole's corosync below pacemaker's daemons: a cluster of `corosync_sim`, whose checkers watch it.
//!
//! Those checkers know the bytes of each message. A daemon's message therefore travels as such bytes, with the length of its text.

use super::{Deliveries, Delivery, Message, Network};
use crate::{node::node_id, part::Part};
use core_cib_model::values::NodeName;
use core_corosync_messages::cpg::Address;
use core_peers::{Change, Host, Members};
use core_types::{Nanos, NodeId};
use core_xml::Form;
use corosync_sim::{
    Id, Plan,
    check::BrokenGuarantee,
    cluster::Cluster,
    event_log::{Event, HostEvent, Process, Reason},
    faults::Fault,
    host::ClientAction,
    voting::Voting,
};
use std::{collections::BTreeMap, time::Duration};

/// A daemon's connection to its group.
struct Connection {
    process: Process,
    members: Members,
}

/// The engines of all nodes.
pub(crate) struct Engines {
    cluster: Cluster,
    /// The engines' time at the start of the run.
    begin: Nanos,
    /// Each node's network partition.
    sides: Vec<usize>,
    /// Whether frames may be lost or late for another reason than the partitions.
    is_disturbed: bool,
    connections: BTreeMap<(usize, Part), Connection>,
    /// Each node's last event about quorum, which a new controller gets at once.
    quorum: BTreeMap<usize, Delivery>,
    /// Messages, each with the number of nodes that have not received it.
    messages: BTreeMap<Id, (Message, usize)>,
    broken: Option<BrokenGuarantee>,
}

/// Returns the index of the node with an id.
fn node_index(id: u32) -> usize {
    id as usize - 1
}

/// Returns a violated guarantee as `rule: text`.
fn describe(BrokenGuarantee { rule, text }: &BrokenGuarantee) -> String {
    format!("{rule}: {text}")
}

impl Engines {
    /// Creates engines that do not run yet. The seed chooses between corosync's default timers and short ones.
    pub(crate) fn new(seed: u64, nodes: usize) -> Engines {
        let voting = if nodes == 2 { Voting::TwoNode } else { Voting::Plain };
        let default_timers = (seed / 4).is_multiple_of(2);
        let cluster =
            Cluster::for_programs(Plan { voting, default_timers, ..Plan::without_faults(seed, nodes) }, false);
        Engines {
            begin: cluster.moment.now,
            cluster,
            sides: vec![0; nodes],
            is_disturbed: false,
            connections: BTreeMap::new(),
            quorum: BTreeMap::new(),
            messages: BTreeMap::new(),
            broken: None,
        }
    }

    /// Calls the simulated corosync cluster. Returns `None` if it violates a guarantee, and records the first
    /// violation.
    fn call_cluster<T>(&mut self, call: impl FnOnce(&mut Cluster) -> Result<T, BrokenGuarantee>) -> Option<T> {
        call(&mut self.cluster).map_err(|broken| self.broken.get_or_insert(broken)).ok()
    }

    /// Returns a daemon's process, which joins its group if it has not done so. Returns `None` if corosync does not run.
    fn connect(&mut self, node: usize, part: Part) -> Option<Process> {
        if let Some(connection) = self.connections.get(&(node, part)) {
            return Some(connection.process);
        }
        let process = self.call_cluster(|cluster| cluster.start_process(node, part as u8))??;
        let members = Members::new("group", Host { node: process.node.0, name: NodeName::default() }, process.pid);
        self.connections.insert((node, part), Connection { process, members });
        Some(process)
    }

    /// Removes the engines' pending events, and returns those about quorum and CPG as deliveries for connected daemons.
    fn take_deliveries(&mut self) -> Deliveries {
        let mut deliveries = Deliveries::new();
        for (node, event) in self.cluster.take_events() {
            match event {
                HostEvent::Quorum { quorate, members, .. } => {
                    let delivery = Delivery::Quorum(members.iter().map(|id| node_index(id.0)).collect(), quorate);
                    if self.connections.contains_key(&(node, Part::Controller)) {
                        deliveries.push((node, Part::Controller, delivery.clone()));
                    }
                    self.quorum.insert(node, delivery);
                }
                HostEvent::Cpg(process, event) => {
                    deliveries.extend(self.convert_cpg_event(process, event).unwrap_or_default());
                }
                _ => {}
            }
        }
        deliveries
    }

    /// Converts a CPG event for a process into deliveries for its daemon, and updates the known members. `None` for
    /// other kinds of events, and for unknown processes or messages.
    fn convert_cpg_event(&mut self, process: Process, event: Event) -> Option<Deliveries> {
        let (&(node, part), connection) = self.connections.iter_mut().find(|(_, own)| own.process == process)?;
        match event {
            Event::Changed(change) => {
                let address = |(process, reason): Reason| Address::new(process.node.0, process.pid, reason);
                let members: Vec<Address> = change.members.into_iter().map(|member| address((member, 0))).collect();
                let [joined, left] =
                    [change.joined, change.left].map(|list| list.into_iter().map(address).collect::<Vec<_>>());
                let change = Change { members: &members, left: &left, joined: &joined };
                let before = connection.members.hosts_before(change);
                connection.members.change(change, &|_| None);
                let delivery =
                    |hosts: Vec<Host>| Delivery::Members(hosts.iter().map(|host| node_index(host.node)).collect());
                let reports = before.into_iter().chain([connection.members.hosts()]);
                Some(reports.map(|hosts| (node, part, delivery(hosts))).collect())
            }
            Event::Delivered { from, number, .. } => {
                let id = Id { from: from.node, life: from.pid, count: number };
                let (message, missing) = self.messages.remove(&id)?;
                if missing > 1 {
                    self.messages.insert(id, (message.clone(), missing - 1));
                }
                Some(vec![(node, part, Delivery::Message(node_index(from.node.0), message))])
            }
            _ => None,
        }
    }
}

impl Network for Engines {
    fn start(&mut self, node: usize) {
        self.call_cluster(|cluster| cluster.start(node));
    }

    fn stop(&mut self, node: usize) {
        if self.is_up(node) {
            self.call_cluster(|cluster| cluster.crash_host(node, true));
        }
        self.connections.retain(|(own, _), _| *own != node);
        self.quorum.remove(&node);
    }

    fn is_up(&self, node: usize) -> bool {
        self.cluster.judge.view.places.contains_key(&NodeId(node_id(node)))
    }

    fn cut(&mut self, node: usize, side: usize) {
        self.sides[node] = side;
        self.call_cluster(|cluster| cluster.inject(Fault::Heal));
        for node in (0..self.sides.len()).filter(|node| self.sides[*node] != 0).collect::<Vec<usize>>() {
            self.call_cluster(|cluster| cluster.inject(Fault::Isolate(node)));
        }
    }

    fn is_in_full_ring(&self, node: usize) -> bool {
        let view = &self.cluster.judge.view;
        let has_all = |(_, members): &(_, &[_])| members.len() == view.places.len();
        let is_reached = view.places.keys().all(|id| self.sides[node_index(id.0)] == self.sides[node]);
        !self.is_disturbed && is_reached && view.stable_rings().iter().any(has_all)
    }

    fn join(&mut self, node: usize, part: Part) -> Deliveries {
        self.connect(node, part);
        let quorum = self.quorum.get(&node).filter(|_| part == Part::Controller);
        let quorum = quorum.map(|quorum| (node, part, quorum.clone()));
        quorum.into_iter().chain(self.take_deliveries()).collect()
    }

    fn leave(&mut self, node: usize, part: Part) -> Deliveries {
        if let Some(Connection { process, .. }) = self.connections.remove(&(node, part)) {
            self.call_cluster(|cluster| cluster.request(process, ClientAction::End));
        }
        self.take_deliveries()
    }

    fn send(&mut self, from: usize, message: Message) -> Deliveries {
        if let Some(process) = self.connect(from, message.part)
            && let Some(id) = self.cluster.next_id(process)
        {
            let content = &message.content;
            let length = message.length.unwrap_or_else(|| content.text(content.root(), Form::Compact).len());
            self.messages.insert(id, (message, self.sides.len()));
            self.call_cluster(|cluster| cluster.request(process, ClientAction::Send(length)));
        }
        self.take_deliveries()
    }

    fn accepts_members(&self, node: usize) -> bool {
        self.cluster.judge.view.places.get(&NodeId(node_id(node))).is_some_and(|place| place.serving)
    }

    fn advance(&mut self, until: Duration) -> Option<(Duration, Deliveries)> {
        let end = self.begin + Nanos::try_from(until.as_nanos()).expect("a short run");
        loop {
            let deliveries = self.take_deliveries();
            let now = self.cluster.moment.now;
            if !deliveries.is_empty() {
                return Some((Duration::from_nanos(now - self.begin), deliveries));
            }
            if now >= end || self.broken.is_some() {
                return None;
            }
            self.call_cluster(|cluster| cluster.run_until(end));
        }
    }

    fn inject_corosync_fault(&mut self, fault: Fault) {
        self.is_disturbed = true;
        let fault = if let Fault::Pause(node, until) = fault { Fault::Pause(node, self.begin + until) } else { fault };
        self.call_cluster(|cluster| cluster.inject(fault));
    }

    fn heal(&mut self) {
        self.sides.fill(0);
        self.is_disturbed = false;
        self.cluster.heal();
    }

    fn violation(&self) -> Option<String> {
        self.broken.as_ref().map(describe)
    }

    fn find_recovery_flaw(&self) -> Option<String> {
        let judge = &self.cluster.judge;
        judge.find_unstable_hosts(true).or_else(|| judge.finish(true).into_iter().next()).as_ref().map(describe)
    }
}
