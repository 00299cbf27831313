//! What this node knows about another one: whether it and its links are alive, and which of its messages have arrived.
//!
//! Only a message with a higher number is a sign of life, so a replayed packet keeps no node alive.

use crate::config::Timers;
use crate::messaging::event::{Event, PeerChange};
use crate::messaging::inbox::{Arrival, Inbox};
use core_heartbeat_messages::{Message, NodeName, NodeStatus, api::filter, field, kind};
use core_types::{Level, Now};
use std::time::Duration;

/// Longest deadtime that a node can announce.
const DEADTIME_MAX: Duration = Duration::from_secs(86_400);
/// How much longer than its deadtime a node's missing message is waited for.
const GAP_TIMEOUT: Duration = Duration::from_secs(5);

/// What follows from a step of a node.
pub(crate) enum Output {
    Event(Event),
    /// The node's next message, other than a heartbeat.
    Received(Message),
    /// A message to send to the node.
    Reply(Message),
}

#[derive(Debug)]
struct Link {
    name: String,
    /// `None` while the link is dead.
    heard_at: Option<Duration>,
    /// The generation and the number of its newest message.
    newest: (u64, u64),
}

impl Link {
    fn status(&self) -> &'static str {
        if self.heard_at.is_some() { "up" } else { "dead" }
    }

    fn report(&self, node: &NodeName, out: &mut Vec<Output>) {
        log(out, Level::Info, format!("Link {node}:{} {}.", self.name, self.status()));
        let change = Message::new(kind::LINK_STATUS).with(field::NODE, node).with(field::INTERFACE, &self.name);
        out.push(Output::Event(Event::Deliver(change.with(field::STATUS, self.status()))));
    }
}

/// One run of the node's daemon.
#[derive(Debug)]
struct Run {
    generation: u64,
    inbox: Inbox,
    /// It needs none of this node's messages up to this number.
    acknowledged: u64,
}

/// The role of a node, from this one's point of view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Local,
    Peer,
    Ping,
}

/// A node of the cluster, or a ping node.
#[derive(Debug)]
pub(crate) struct Node {
    name: NodeName,
    role: Role,
    timers: Timers,
    status: NodeStatus,
    heard_at: Duration,
    /// The silence after which it is dead: `initdead` until it is heard, then its own choice.
    deadtime: Duration,
    links: Vec<Link>,
    run: Option<Run>,
}

fn log(out: &mut Vec<Output>, level: Level, text: String) {
    out.push(Output::Event(Event::Log(level, text)));
}

impl Node {
    pub(crate) fn new(name: &NodeName, role: Role, links: &[&str], timers: Timers, now: Duration) -> Node {
        let links =
            links.iter().map(|name| Link { name: (*name).to_owned(), heard_at: None, newest: (0, 0) }).collect();
        Node {
            name: name.clone(),
            role,
            timers,
            status: NodeStatus::Init,
            heard_at: now,
            deadtime: timers.initdead,
            links,
            run: None,
        }
    }

    pub(crate) fn name(&self) -> &NodeName {
        &self.name
    }

    pub(crate) fn role(&self) -> Role {
        self.role
    }

    pub(crate) fn status(&self) -> NodeStatus {
        self.status
    }

    /// Sets the status of the local node.
    pub(crate) fn set_status(&mut self, status: NodeStatus) {
        self.status = status;
    }

    /// Returns the name and status of each link.
    pub(crate) fn links(&self) -> impl Iterator<Item = (&str, &str)> {
        self.links.iter().map(|link| (link.name.as_str(), link.status()))
    }

    /// Returns how far a living peer has acknowledged this node's messages. `None` for other nodes.
    pub(crate) fn acknowledged(&self) -> Option<u64> {
        self.run.as_ref().filter(|_| self.status != NodeStatus::Dead).map(|run| run.acknowledged)
    }

    /// Returns whether a message comes from the newest known run of the node's daemon.
    pub(crate) fn is_current(&self, message: &Message) -> bool {
        self.run.as_ref().is_some_and(|run| message.hex(field::GENERATION) == Some(run.generation))
    }

    pub(crate) fn handle_acknowledgement(&mut self, number: u64) {
        if let Some(run) = &mut self.run {
            run.acknowledged = run.acknowledged.max(number);
        }
    }

    /// Stops waiting for the messages up to `number`.
    pub(crate) fn abandon(&mut self, number: u64, now: Duration, out: &mut Vec<Output>) {
        if let Some(run) = &mut self.run {
            run.inbox.abandon(number);
        }
        self.deliver(now, out);
    }

    /// Handles the echo of a ping.
    pub(crate) fn handle_echo(&mut self, link: &str, message: Message, now: Duration, out: &mut Vec<Output>) {
        let Some(link) = self.links.iter_mut().find(|known| known.name == link) else { return };
        if link.heard_at.replace(now).is_none() {
            link.report(&self.name, out);
        }
        self.heard_at = now;
        self.deadtime = self.timers.deadping;
        self.handle_status(message, out);
    }

    /// Handles a message with a number. `sent` is the number of this node's last message.
    pub(crate) fn handle_sequenced(
        &mut self,
        link: &str,
        message: Message,
        sent: u64,
        now: Duration,
        out: &mut Vec<Output>,
    ) {
        let position = message.hex(field::GENERATION).zip(message.hex(field::SEQUENCE).filter(|number| *number > 0));
        let Some(position @ (generation, number)) = position else { return };
        let newest = self.run.as_ref().map(|run| (run.generation, run.inbox.highest()));
        let is_newest = Some(position) > newest;
        let is_in_contact = self.is_current(&message) && self.status != NodeStatus::Dead;
        if self.role == Role::Local {
            self.refresh_link(link, position, now, out);
            out.push(Output::Event(Event::Observe(filter::DUPLICATE, message)));
            return;
        }
        if !is_in_contact {
            if !is_newest || !message.parse(field::STATUS).is_some_and(is_alive) || message.kind() != kind::STATUS {
                out.push(Output::Event(Event::Observe(filter::DROPPED, message)));
                return;
            }
            self.report_contact(&message, out);
            if self.status == NodeStatus::Active && message.parse(field::STATUS) == Some(NodeStatus::Active) {
                // each run's becoming active is reported, even if its first heartbeats were lost
                self.status = NodeStatus::Up;
            }
            self.run = Some(Run { generation, inbox: Inbox::new(number), acknowledged: sent });
            self.heard_at = now;
            self.deadtime = self.timers.deadtime;
        }
        self.refresh_link(link, position, now, out);
        if is_newest {
            self.refresh(&message, now, out);
        }
        match self.run.as_mut().filter(|run| !run.inbox.has_seen(number)) {
            Some(run) => run.inbox.insert(number, message),
            None => out.push(Output::Event(Event::Observe(filter::DUPLICATE, message))),
        }
        self.deliver(now, out);
    }

    /// Returns whether a message comes from an earlier run of the node's daemon.
    pub(crate) fn is_outdated(&self, message: &Message) -> bool {
        self.run.as_ref().is_some_and(|run| message.hex(field::GENERATION) < Some(run.generation))
    }

    /// Reports the first heartbeat of a new run, or the first one after the node's death.
    fn report_contact(&self, heartbeat: &Message, out: &mut Vec<Output>) {
        // A run that has become active without this node considers it dead, even if the two never met.
        let was_apart = self.is_current(heartbeat) || heartbeat.parse(field::STATUS) == Some(NodeStatus::Active);
        let change = if self.status == NodeStatus::Dead && was_apart {
            log(out, Level::Critical, format!("Cluster node {} returning after partition.", self.name));
            PeerChange::Returned
        } else {
            if self.run.is_some() {
                log(out, Level::Info, format!("Heartbeat restart on node {}", self.name));
            }
            PeerChange::Started
        };
        out.push(Output::Event(Event::Peer(self.name.clone(), change)));
    }

    fn refresh_link(&mut self, name: &str, position: (u64, u64), now: Duration, out: &mut Vec<Output>) {
        if let Some(link) = self.links.iter_mut().find(|link| link.name == name && link.newest < position) {
            link.newest = position;
            if link.heard_at.replace(now).is_none() {
                link.report(&self.name, out);
            }
        }
    }

    /// Counts a message as a sign of life.
    fn refresh(&mut self, message: &Message, now: Duration, out: &mut Vec<Output>) {
        let silence = now.saturating_sub(self.heard_at);
        if silence > self.timers.warntime {
            log(
                out,
                Level::Warning,
                format!("Late heartbeat: Node {}: interval {} ms", self.name, silence.as_millis()),
            );
        }
        self.heard_at = now;
        if let Some(millis @ 1..) = message.hex(field::SENDERS_DEADTIME).filter(|_| message.kind() == kind::STATUS) {
            self.deadtime = Duration::from_millis(millis).min(DEADTIME_MAX);
        }
    }

    /// Passes on the messages that are in order, and acknowledges them.
    fn deliver(&mut self, now: Duration, out: &mut Vec<Output>) {
        while let Some(arrival) = self.run.as_mut().and_then(|run| run.inbox.pop(now)) {
            match arrival {
                Arrival::Message(message) if message.kind() == kind::STATUS => self.handle_status(message, out),
                Arrival::Message(message) => out.push(Output::Received(message)),
                Arrival::Loss => {
                    log(out, Level::Error, format!("Messages from {} are lost; check the network", self.name));
                    out.push(Output::Event(Event::Peer(self.name.clone(), PeerChange::LostMessages)));
                }
            }
        }
        if let Some(number) = self.run.as_mut().and_then(|run| run.inbox.take_acknowledgement()) {
            out.push(self.reply(Message::new(kind::ACK).with_hex(field::ACKNOWLEDGED, number)));
        }
    }

    fn reply(&self, message: Message) -> Output {
        Output::Reply(message.with(field::DESTINATION, &self.name))
    }

    fn handle_status(&mut self, message: Message, out: &mut Vec<Output>) {
        match message.parse(field::STATUS).filter(|status| is_alive(*status) && *status != self.status) {
            Some(status) => {
                self.status = status;
                log(out, Level::Info, format!("Status update for node {}: status {status}", self.name));
                out.push(Output::Event(Event::Deliver(message)));
            }
            None => out.push(Output::Event(Event::Observe(filter::UNCHANGED, message))),
        }
    }

    /// Does not count a pause in which this daemon read no packets as the node's silence.
    pub(crate) fn excuse(&mut self, pause: Duration, now: Duration) {
        for heard_at in self.links.iter_mut().filter_map(|link| link.heard_at.as_mut()).chain([&mut self.heard_at]) {
            *heard_at = now.min(*heard_at + pause);
        }
    }

    fn death(&self) -> Option<Duration> {
        (self.role != Role::Local && self.status != NodeStatus::Dead).then(|| self.heard_at + self.deadtime)
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        let links = self.links.iter().filter_map(|link| Some(link.heard_at? + self.deadtime));
        let request = self.run.as_ref().and_then(|run| run.inbox.deadline(self.timers.max_rexmit_delay));
        links.chain(request).chain(self.death()).min()
    }

    pub(crate) fn tick(&mut self, now: Now, out: &mut Vec<Output>) {
        let is_due = |deadline: Option<Duration>| deadline.is_some_and(|deadline| deadline <= now.monotonic);
        if is_due(self.death()) {
            self.declare_dead(now, out);
        }
        for link in self.links.iter_mut().filter(|link| is_due(link.heard_at.map(|heard| heard + self.deadtime))) {
            link.heard_at = None;
            link.report(&self.name, out);
        }
        if let Some(run) = self.run.as_mut().filter(|run| is_due(run.inbox.deadline(self.timers.max_rexmit_delay))) {
            for gap in run.inbox.take_gaps(self.deadtime + GAP_TIMEOUT, now.monotonic) {
                // these two numbers alone are decimal
                let request = Message::new(kind::RETRANSMIT).with(field::FIRST_SEQUENCE, gap.start());
                out.push(self.reply(request.with(field::LAST_SEQUENCE, gap.end())));
            }
            self.deliver(now.monotonic, out);
        }
    }

    fn declare_dead(&mut self, now: Now, out: &mut Vec<Output>) {
        // its last words may be that it has stopped its resources
        self.abandon(u64::MAX, now.monotonic, out);
        self.status = NodeStatus::Dead;
        log(out, Level::Warning, format!("node {}: is dead", self.name));
        let notice = Message::death_notice(&self.name, now.time_of_day());
        if self.role == Role::Ping {
            out.push(Output::Event(Event::Deliver(notice.with(field::INFO, NodeStatus::Ping))));
        } else {
            out.push(Output::Event(Event::Deliver(notice)));
            out.push(Output::Event(Event::Peer(self.name.clone(), PeerChange::Died)));
        }
    }
}

/// Returns whether a node can report this status about itself.
fn is_alive(status: NodeStatus) -> bool {
    status != NodeStatus::Dead
}
