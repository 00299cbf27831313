//! This node's side of the protocol between Heartbeat's daemons: heartbeats, the start, and the way of each message.

use crate::config::{Config, Medium, NodeIds, Timers};
use crate::messaging::event::{Event, PeerChange};
use crate::messaging::hosts::{Host, Hosts};
use crate::messaging::node::{Node, Output, Role};
use crate::messaging::outbox::{ACK_INTERVAL, Identity, Outbox, is_sequenced};
use core_heartbeat_messages::{Keys, Message, NodeName, NodeStatus, api::filter, field, kind};
use core_types::{Level, Now};
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

/// Number of unacknowledged messages at which clients must wait. The reference does not request a gap above 250.
const WINDOW: u64 = 200;
/// Interval of heartbeats while this node waits for an acknowledgement, which only further messages can cause.
const HURRIED_KEEPALIVE: Duration = Duration::from_millis(100);
/// Maximum number of these heartbeats after another message.
const HURRIED_MAX: u64 = 3 * ACK_INTERVAL;
/// Interval at which a starting node asks a peer for its list of nodes.
const QUERY_INTERVAL: Duration = Duration::from_secs(1);
/// Minimum time between log lines about bad packets.
const COMPLAINT_INTERVAL: Duration = Duration::from_secs(10);
/// Maximum number of forgotten messages that are reported in reply to one request.
const GONE_MAX: usize = 50;

/// The nodes of a cluster, as this one sees them.
///
/// Call [`Cluster::tick`] at the [`Cluster::deadline`] and before other inputs, and [`Cluster::next_event`] after each call.
#[derive(Debug)]
pub struct Cluster {
    name: NodeName,
    timers: Timers,
    keys: Keys,
    nodes: Vec<Node>,
    hosts: Hosts,
    /// corosync's node ids, which each heartbeat announces. `None` without `pacemaker on`.
    ids: Option<NodeIds>,
    outbox: Outbox,
    /// When the last heartbeat went out.
    beat_at: Duration,
    /// When a peer is next asked for its list of nodes.
    query_at: Option<Duration>,
    is_leaving: bool,
    /// When a bad packet may be logged again, or `None` for never.
    complain_from: Option<Duration>,
    events: VecDeque<Event>,
}

impl Cluster {
    /// Starts a node. `hosts` is the text of `hostcache`.
    #[must_use]
    pub fn new(
        config: &Config,
        identity: Identity,
        keys: Keys,
        hosts: &str,
        ids: Option<NodeIds>,
        now: Now,
    ) -> Cluster {
        let mut seen = BTreeSet::new();
        let media = config.media.iter().filter(|medium| medium.ping_node().is_none());
        let links: Vec<&str> = media.map(Medium::name).filter(|name| seen.insert(*name)).collect();
        let node = |name, role, links: &[&str]| Node::new(name, role, links, config.timers, now.monotonic);
        let role = |name| if name == &identity.name { Role::Local } else { Role::Peer };
        let members = config.nodes.iter().map(|name| node(name, role(name), &links));
        let pings =
            config.media.iter().filter_map(Medium::ping_node).map(|name| node(name, Role::Ping, &[name.as_str()]));
        let mut cluster = Cluster {
            name: identity.name.clone(),
            timers: config.timers,
            keys,
            nodes: members.chain(pings).collect(),
            hosts: Hosts::new(&config.nodes, hosts),
            ids,
            outbox: Outbox::new(config, identity.clone()),
            beat_at: now.monotonic,
            query_at: None,
            is_leaving: false,
            complain_from: config.logging.log_badpack.then_some(Duration::ZERO),
            events: VecDeque::new(),
        };
        cluster.update_host(&identity.name, |host| host.uuid = identity.uuid);
        cluster.beat(now);
        cluster.set_status(NodeStatus::Up, now);
        cluster.continue_start(now);
        cluster
    }

    /// Returns the name of this node.
    #[must_use]
    pub fn name(&self) -> &NodeName {
        &self.name
    }

    pub(crate) fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    pub(crate) fn node(&self, name: &NodeName) -> Option<&Node> {
        self.nodes.iter().find(|node| node.name() == name)
    }

    /// Returns the names of all nodes but ping nodes.
    pub(crate) fn members(&self) -> impl Iterator<Item = &NodeName> {
        self.nodes.iter().filter(|node| node.role() != Role::Ping).map(Node::name)
    }

    pub(crate) fn hosts(&self) -> &Hosts {
        &self.hosts
    }

    /// Returns the status of a node. Unknown ones are dead.
    #[must_use]
    pub fn status_of(&self, name: &NodeName) -> NodeStatus {
        self.node(name).map_or(NodeStatus::Dead, Node::status)
    }

    /// Replaces the keys.
    pub fn set_keys(&mut self, keys: Keys) {
        self.keys = keys;
    }

    /// Sets the line of `/proc/loadavg` that messages carry.
    pub fn set_load(&mut self, load: String) {
        self.outbox.set_load(load);
    }

    /// Returns the number up to which all living peers have this node's messages.
    fn acknowledged(&self) -> u64 {
        self.nodes.iter().filter_map(Node::acknowledged).min().unwrap_or(self.outbox.highest())
    }

    /// Returns whether clients must wait before they send more messages.
    #[must_use]
    pub fn is_congested(&self) -> bool {
        self.outbox.highest() - self.acknowledged() >= WINDOW
    }

    /// Prompts the peers for acknowledgements from now on, because this daemon is about to end.
    pub fn begin_leaving(&mut self) {
        self.is_leaving = true;
    }

    /// Returns whether all living peers have all messages but heartbeats.
    #[must_use]
    pub fn is_acknowledged(&self) -> bool {
        self.acknowledged() >= self.outbox.last_news()
    }

    /// Returns whether a type of message belongs to this protocol, so that clients and scripts must not send it.
    #[must_use]
    pub fn is_reserved(kind: &str) -> bool {
        use kind::{
            ACK, CLIENT_CHANGE, GONE, LINK_STATUS, NODES_QUERY, NODES_REPLY, PING_STATUS, REPLY, RETRANSMIT, STATUS,
        };
        [STATUS, PING_STATUS, LINK_STATUS, ACK, RETRANSMIT, GONE, NODES_QUERY, NODES_REPLY, REPLY, CLIENT_CHANGE]
            .iter()
            .any(|reserved| reserved.eq_ignore_ascii_case(kind))
    }

    /// Sends a message to its destination, or else to all nodes including this one.
    pub fn send(&mut self, mut message: Message, now: Now) {
        if let Some(name) = self.destination(&message) {
            let uuid = self.hosts.get(&name).map_or_default(|host| host.uuid);
            message = message.with(field::DESTINATION, name).with_binary(field::DESTINATION_UUID, uuid);
        }
        let kind = message.kind().to_owned();
        match self.outbox.seal(message, &self.keys, now) {
            Ok((message, packet)) => {
                self.events.push_back(Event::Transmit(packet));
                self.handle_message(&self.name.clone(), message, now);
            }
            Err(_) => self
                .log(Level::Error, format!("Message of type {kind} not sent: it exceeds 64 KB even when compressed")),
        }
    }

    fn destination(&self, message: &Message) -> Option<NodeName> {
        message.node(field::DESTINATION).or_else(|| self.hosts.name_of(message.uuid(field::DESTINATION_UUID)?).cloned())
    }

    fn is_for_this_node(&self, message: &Message) -> bool {
        self.destination(message).map_or(message.uuid(field::DESTINATION_UUID).is_none(), |name| name == self.name)
    }

    /// Handles bytes from the medium `link`.
    pub fn handle_packet(&mut self, link: &str, packet: &[u8], now: Now) {
        let handled = self.keys.open(packet).map_err(|error| error.to_string());
        if let Err(reason) = handled.and_then(|message| self.handle_authentic(link, message, now))
            && self.complain_from.is_some_and(|from| from <= now.monotonic)
        {
            self.complain_from = Some(now.monotonic + COMPLAINT_INTERVAL);
            self.log(Level::Warning, format!("Dropped a packet on {link}: {reason}"));
        }
    }

    /// Passes a message to the record of its sender. The error is the reason why it is dropped.
    fn handle_authentic(&mut self, link: &str, message: Message, now: Now) -> Result<(), String> {
        let source = message.node(field::SOURCE).ok_or("it names no sender")?;
        let (is_for_this_node, sent) = (self.is_for_this_node(&message), self.outbox.highest());
        let node = self.nodes.iter_mut().find(|node| *node.name() == source);
        let node = node.ok_or_else(|| format!("its sender {source} is not in ha.cf"))?;
        if node.is_outdated(&message) {
            return Err(format!(
                "it is from an earlier run of {source}; if this goes on, raise the number in its hb_generation"
            ));
        }
        let uuid = message.uuid(field::SOURCE_UUID).filter(|_| node.role() == Role::Peer);
        let ids = message.text(field::NODE_IDS).filter(|_| message.kind() == kind::STATUS).map(NodeIds::parse);
        let mut out = Vec::new();
        match message.kind() {
            _ if node.role() == Role::Ping => node.handle_echo(link, message, now.monotonic, &mut out),
            _ if is_sequenced(&message) => node.handle_sequenced(link, message, sent, now.monotonic, &mut out),
            _ if !node.is_current(&message) => {}
            kind::ACK if is_for_this_node => {
                node.handle_acknowledgement(
                    message.hex(field::ACKNOWLEDGED).filter(|number| *number <= sent).unwrap_or(0),
                );
            }
            kind::GONE => node.abandon(message.hex(field::FIRST_SEQUENCE).unwrap_or(0), now.monotonic, &mut out),
            _ => out.push(Output::Received(message)),
        }
        if let Some(uuid) = uuid {
            self.update_host(&source, |host| host.uuid = uuid);
        }
        if let Some(ids) = ids {
            self.learn_ids(&ids, now);
        }
        self.carry_out(&source, out, now);
        self.continue_start(now);
        Ok(())
    }

    fn carry_out(&mut self, source: &NodeName, outputs: Vec<Output>, now: Now) {
        for output in outputs {
            match output {
                Output::Event(event @ Event::Peer(_, PeerChange::Started | PeerChange::Returned)) => {
                    // the peer ignores all else until it has a heartbeat
                    self.send_status(now);
                    self.events.push_back(event);
                }
                Output::Event(event) => self.events.push_back(event),
                Output::Received(message) => self.handle_message(source, message, now),
                Output::Reply(message) => self.send(message, now),
            }
        }
    }

    /// Handles a node's next message.
    fn handle_message(&mut self, source: &NodeName, message: Message, now: Now) {
        match message.kind() {
            _ if !self.is_for_this_node(&message) => self.events.push_back(Event::Observe(filter::DROPPED, message)),
            kind::STATUS => self.events.push_back(Event::Observe(filter::UNCHANGED, message)),
            kind::RETRANSMIT => {
                self.retransmit(source, &message, now);
                self.events.push_back(Event::Observe(filter::PROTOCOL, message));
            }
            kind::NODES_QUERY => {
                let names: String = self.members().flat_map(|name| [name.as_str(), " "]).collect();
                let reply = Message::new(kind::NODES_REPLY).with(field::DESTINATION, source);
                self.send(reply.with(field::NODE_LIST, names).with(field::DELETED_NODES, " "), now);
            }
            kind::NODES_REPLY if self.query_at.is_some() => {
                self.compare_members(source, message.text(field::NODE_LIST).unwrap_or_default());
                self.activate(now);
            }
            kind::NODES_REPLY => {}
            kind::SET_WEIGHT => {
                if let Some((name, weight)) = message.node(field::NODE).zip(message.parse(field::WEIGHT)) {
                    self.update_host(&name, |host| host.weight = weight);
                }
            }
            kind::SET_SITE => {
                if let Some((name, site)) = message.node(field::NODE).zip(message.parse(field::SITE)) {
                    self.update_host(&name, |host| host.site = site);
                }
            }
            kind::ADD_NODE | kind::DELETE_NODE => {
                self.log(
                    Level::Error,
                    format!("{source} has changed its list of nodes; change ha.cf on all nodes to match"),
                );
            }
            _ => self.events.push_back(Event::Deliver(message)),
        }
    }

    fn retransmit(&mut self, source: &NodeName, request: &Message, now: Now) {
        let (Some(first), Some(last)) = (request.parse(field::FIRST_SEQUENCE), request.parse(field::LAST_SEQUENCE))
        else {
            return;
        };
        for number in (first..=self.outbox.forgotten().min(last)).rev().take(GONE_MAX) {
            let gone = Message::new(kind::GONE).with_hex(field::FIRST_SEQUENCE, number);
            self.send(gone.with(field::DESTINATION, source).with(field::INFO, "seqno too low"), now);
        }
        let packets = self.outbox.repeat(&(first..=last), self.timers.max_rexmit_delay / 2, now.monotonic);
        self.events.extend(packets.into_iter().map(Event::Retransmit));
    }

    fn compare_members(&mut self, peer: &NodeName, list: &str) {
        let listed: BTreeSet<NodeName> = list.split_whitespace().map(NodeName::new).collect();
        if listed != self.members().cloned().collect() {
            self.log(Level::Error, format!("{peer} has other nodes than ha.cf: {}; make the lists equal", list.trim()));
        }
    }

    fn update_host(&mut self, name: &NodeName, change: impl FnOnce(&mut Host)) {
        self.events.extend(self.hosts.update(name, change).map(Event::StoreHosts));
    }

    /// Adds a peer's ids. Only an active node gives new ones, because it has heard all peers that run.
    fn learn_ids(&mut self, theirs: &NodeIds, now: Now) {
        let Some(old) = self.ids.clone().filter(|old| old != theirs) else { return };
        let members: Vec<_> = self.members().cloned().collect();
        let mut new = old.merged(theirs, &members);
        if self.status_of(&self.name) == NodeStatus::Active {
            new = new.completed(&members, now.time_of_day().as_secs());
            self.events.extend((new != old).then(|| Event::StoreIds(new.clone())));
            self.events.extend(members.into_iter().filter(|name| new.of(name) != old.of(name)).map(Event::Renumbered));
        }
        self.ids = Some(new);
    }

    /// Asks a peer for its list of nodes once each node has been heard or is dead. Its reply proves that it knows this run.
    fn continue_start(&mut self, now: Now) {
        if self.status_of(&self.name) == NodeStatus::Active {
            return;
        }
        if self.query_at.is_none() && self.nodes.iter().any(|node| node.status() == NodeStatus::Init) {
            return;
        }
        match self.nodes.iter().find(|node| node.acknowledged().is_some()) {
            None => self.activate(now),
            Some(peer) if self.query_at.is_none_or(|at| at <= now.monotonic) => {
                self.query_at = Some(now.monotonic + QUERY_INTERVAL);
                self.send(Message::new(kind::NODES_QUERY).with(field::DESTINATION, peer.name()), now);
            }
            Some(_) => {}
        }
    }

    fn activate(&mut self, now: Now) {
        self.query_at = None;
        let members: Vec<_> = self.members().cloned().collect();
        self.ids = self.ids.take().map(|ids| ids.completed(&members, now.time_of_day().as_secs()));
        self.events.extend(self.ids.clone().map(Event::StoreIds));
        self.set_status(NodeStatus::Active, now);
        self.events.push_back(Event::Active);
    }

    fn set_status(&mut self, status: NodeStatus, now: Now) {
        self.nodes.iter_mut().filter(|node| node.role() == Role::Local).for_each(|node| node.set_status(status));
        self.log(Level::Info, format!("Local status now set to: '{status}'"));
        self.send_status(now);
    }

    fn send_status(&mut self, now: Now) {
        let mut status = Message::new(kind::STATUS).with(field::STATUS, self.status_of(&self.name));
        if let Some(ids) = self.ids.as_ref().filter(|ids| **ids != NodeIds::default()) {
            status = status.with(field::NODE_IDS, ids);
        }
        self.send(
            status.with_hex(field::SENDERS_DEADTIME, self.timers.deadtime.as_millis()).with(field::PROTOCOL, 1),
            now,
        );
    }

    /// Sends a heartbeat and pings. A ping contains the heartbeat of the ping node, which only returns it.
    fn beat(&mut self, now: Now) {
        self.beat_at = now.monotonic;
        self.send_status(now);
        for name in self.nodes.iter().filter(|node| node.role() == Role::Ping).map(Node::name) {
            let echo = Message::new(kind::PING_STATUS)
                .with(field::STATUS, NodeStatus::Ping)
                .with(field::INFO, NodeStatus::Ping);
            let echo = echo.with(field::SOURCE, name).with_hex(field::TIME, now.time_of_day().as_secs());
            self.events.push_back(Event::Ping(name.clone(), self.keys.seal(&echo)));
        }
        self.events.push_back(Event::Beat);
    }

    fn next_beat(&self) -> Duration {
        let is_waiting = self.is_congested() || (self.is_leaving && !self.is_acknowledged());
        let is_hurried = is_waiting && self.outbox.highest() - self.outbox.last_news() < HURRIED_MAX;
        self.beat_at + if is_hurried { self.timers.keepalive.min(HURRIED_KEEPALIVE) } else { self.timers.keepalive }
    }

    /// Returns the time of the next timer.
    #[must_use]
    pub fn deadline(&self) -> Duration {
        self.nodes.iter().filter_map(Node::deadline).chain(self.query_at).fold(self.next_beat(), Duration::min)
    }

    /// Runs the timers that are due.
    pub fn tick(&mut self, now: Now) {
        let silence = now.monotonic.saturating_sub(self.beat_at);
        if silence >= self.timers.deadtime {
            self.log(
                Level::Error,
                format!("No local heartbeat for {} ms, which exceeds deadtime", silence.as_millis()),
            );
            self.events.push_back(Event::Stalled);
        }
        if silence > self.timers.keepalive * 3 / 2 {
            self.nodes.iter_mut().for_each(|node| node.excuse(silence, now.monotonic));
        }
        if self.next_beat() <= now.monotonic {
            self.beat(now);
        }
        for index in 0..self.nodes.len() {
            let mut out = Vec::new();
            self.nodes[index].tick(now, &mut out);
            if !out.is_empty() {
                self.carry_out(&self.nodes[index].name().clone(), out, now);
            }
        }
        self.continue_start(now);
    }

    fn log(&mut self, level: Level, text: String) {
        self.events.push_back(Event::Log(level, text));
    }

    /// Removes and returns the oldest event.
    pub fn next_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }
}
