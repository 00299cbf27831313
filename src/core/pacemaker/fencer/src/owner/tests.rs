//! Tests with the owners of several nodes, simulated delegates and a virtual clock.

mod attempts;
mod clocks;
mod histories;
mod random;
mod requests;
mod safeguards;
mod stalls;
mod topologies;
mod watchdogs;

use super::{Owner, Watchdog};
use crate::{Action, Now};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::NodeName;
use core_messages::fencer::{
    self as messages, ActionSettings, Call, Event, FenceResult, Fencing, HistoryEntry, Level, Notification, Offer,
    Offers, Options, Report, Request, State, Supports, Target, history_in, identify_client, is_reply,
};
use core_types::Release;
use core_xml::Document;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// What a simulated device does when it is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Behaviour {
    Succeeds,
    Fails,
    TimesOut,
    /// The fencer never answers.
    Hangs,
}

/// A device of a simulated delegate. It can fence all nodes.
#[derive(Clone, Debug)]
struct Device {
    offer: Offer,
    behaviour: Behaviour,
    /// Time that a run takes.
    seconds: u64,
}

impl Device {
    fn new(id: &str, behaviour: Behaviour) -> Device {
        let limits = ActionSettings::default();
        let offer = Offer {
            id: id.to_owned(),
            agent: "fence_dummy".to_owned(),
            namespace: None,
            verified: true,
            supports: Supports::REBOOT | Supports::ON,
            limits,
            phases: Some([limits; 2]),
            parameters: None,
        };
        Device { offer, behaviour, seconds: 1 }
    }

    fn change(mut self, change: impl FnOnce(&mut Offer)) -> Device {
        change(&mut self.offer);
        self
    }

    fn lasting(self, seconds: u64) -> Device {
        Device { seconds, ..self }
    }

    fn timeout(self, seconds: i32) -> Device {
        self.change(|offer| {
            offer.limits.timeout = seconds;
            offer.phases = Some([offer.limits; 2]);
        })
    }
}

fn working(id: &str) -> Device {
    Device::new(id, Behaviour::Succeeds)
}

fn failing(id: &str) -> Device {
    Device::new(id, Behaviour::Fails)
}

struct Node {
    owner: Owner,
    devices: Vec<Device>,
    /// Whether the fencer answers queries.
    answers: bool,
}

/// A message on its way: sender, receiver or all, and text.
type Message = (String, Option<String>, Document);

struct Cluster {
    nodes: BTreeMap<String, Node>,
    seconds: f64,
    /// The time of day, in seconds since 1970, at which `seconds` was 0.
    clock: u64,
    random: u128,
    call: i32,
    messages: VecDeque<Message>,
    /// Whether messages wait, because there is no ring.
    is_stalled: bool,
    /// Results that delegates will send.
    runs: Vec<(f64, Message)>,
    /// Runs of devices: `node: action target device`.
    used: Vec<String>,
    /// Times at which a device or person confirmed that a target was fenced.
    confirmed: Vec<(f64, String)>,
    orders: Vec<Fencing>,
    /// Replies to clients by name.
    replies: BTreeMap<String, Vec<FenceResult>>,
    /// Events that clients get without a request: node and event.
    events: Vec<(String, Event)>,
    /// Total timeouts that clients were told.
    totals: Vec<(String, i32)>,
    log: Vec<String>,
    /// The last history that a client got.
    listed: Vec<HistoryEntry>,
}

impl Cluster {
    fn new<const N: usize>(nodes: [(&str, Vec<Device>); N]) -> Cluster {
        let node = |(name, devices): (&str, Vec<Device>)| {
            (name.to_owned(), Node { owner: Owner::new(name, Release::OLDEST), devices, answers: true })
        };
        let mut cluster = Cluster {
            nodes: nodes.into_iter().map(node).collect(),
            seconds: 10.0,
            clock: 1_000_000,
            random: 0,
            call: 0,
            messages: VecDeque::new(),
            is_stalled: false,
            runs: Vec::new(),
            used: Vec::new(),
            confirmed: Vec::new(),
            orders: Vec::new(),
            replies: BTreeMap::new(),
            events: Vec::new(),
            totals: Vec::new(),
            log: Vec::new(),
            listed: Vec::new(),
        };
        cluster.update_members();
        cluster
    }

    fn now(&mut self) -> Now {
        self.random += 1 << 64;
        let monotonic = Duration::from_secs_f64(self.seconds);
        Now { random: self.random, ..Now::new(monotonic, monotonic + Duration::from_secs(self.clock)) }
    }

    fn owner(&mut self, node: &str) -> &mut Owner {
        &mut self.nodes.get_mut(node).expect("a node").owner
    }

    fn update_members(&mut self) {
        let members: BTreeSet<NodeName> = self.nodes.keys().map(|name| name.as_str().into()).collect();
        for name in members.clone() {
            let now = self.now();
            self.owner(&name).set_members(members.clone(), now);
            self.carry_out(&name);
        }
        self.deliver();
    }

    /// Tells a node's fencer that the CIB has the node `n3` with the id 3.
    fn add_n3_to_cib(&mut self, node: &str) {
        let mut nodes = crate::nodes::Nodes::default();
        nodes.configure(vec![core_peers::Host { node: 3, name: "n3".into() }]);
        self.owner(node).set_nodes(nodes);
    }

    /// Removes a node without any message.
    fn kill(&mut self, node: &str) {
        self.nodes.remove(node);
        self.messages.retain(|(from, _, _)| from != node);
        self.runs.retain(|(_, (from, _, _))| from != node);
        self.update_members();
    }

    /// Adds a node, or starts its fencer anew.
    fn join(&mut self, node: &str, devices: Vec<Device>) {
        self.nodes.insert(node.to_owned(), Node { owner: Owner::new(node, Release::OLDEST), devices, answers: true });
        self.update_members();
    }

    fn call(&mut self, node: &str, client: &str, call: &Call) {
        self.send_call(node, client, call);
        self.deliver();
    }

    /// Sends a client's request, but does not deliver messages.
    fn send_call(&mut self, node: &str, client: &str, call: &Call) {
        self.call += 1;
        let mut request = call.document("token", self.call);
        identify_client(&mut request, client, client, node);
        if let (true, Request::Fence { target, .. }) = (call.options.contains(Options::CONFIRMED), &call.request) {
            self.confirmed.push((self.seconds, target.to_string()));
        }
        let now = self.now();
        assert!(self.owner(node).receive_from_client(&request, now));
        self.carry_out(node);
    }

    fn fence(&mut self, node: &str, client: &str, action: &str, target: &str) {
        self.call(node, client, &request(action, target, 10));
    }

    fn add_level(&mut self, node: &str, target: &str, index: i32, devices: &[&str]) {
        let devices = devices.iter().map(|device| (*device).to_owned()).collect();
        let level = Level { target: Target::Name(target.to_owned()), index, devices };
        self.call(node, "admin", &Call::synchronous(Request::AddLevel(level)));
        assert!(self.replies.remove("admin").is_some_and(|replies| replies[0].is_success()));
    }

    fn list(&mut self, node: &str) -> Vec<HistoryEntry> {
        self.call(node, "list", &Call::synchronous(Request::History { target: None }));
        std::mem::take(&mut self.listed)
    }

    /// Returns the target, action and state of each operation in a node's history.
    fn states(&mut self, node: &str) -> Vec<(String, State)> {
        self.list(node).into_iter().map(|entry| (format!("{} {}", entry.action, entry.target), entry.state)).collect()
    }

    fn synchronize(&mut self, node: &str) {
        let options = Options::SYNCHRONOUS | Options::BROADCAST;
        self.call(node, "sync", &Call { request: Request::History { target: None }, options, timeout: 0 });
    }

    /// Returns the only result that a client got; `None` before.
    fn result(&self, client: &str) -> Option<&FenceResult> {
        let results = self.replies.get(client)?;
        assert_eq!(results.len(), 1, "{client} got {results:?}");
        results.first()
    }

    fn is_success(&self, client: &str) -> Option<bool> {
        self.result(client).map(FenceResult::is_success)
    }

    fn status(&self, client: &str) -> Option<ExecStatus> {
        self.result(client).map(|result| result.outcome.status)
    }

    fn has_logged(&self, text: &str) -> bool {
        self.log.iter().any(|line| line.contains(text))
    }

    fn carry_out(&mut self, name: &str) {
        for action in self.owner(name).take_actions() {
            match action {
                Action::Reply { client, message, .. } => {
                    let result = FenceResult::of(&message, message.root());
                    self.replies.entry(client).or_default().push(result);
                    self.listed = history_in(&message);
                }
                Action::SendEvent { client, message } => match Notification::of(&message) {
                    Some(Notification::Timeout(_, total)) => self.totals.push((client, messages::encode_time(total))),
                    other => panic!("unexpected {other:?}"),
                },
                Action::Notify(event, _) => self.events.push((name.to_owned(), event)),
                Action::Send { node, message } => self.messages.push_back((name.to_owned(), node, message)),
                Action::Log(line) => self.log.push(line.text),
                other => panic!("only delegates do this: {other:?}"),
            }
        }
    }

    /// Delivers all messages, in the same order to all nodes.
    fn deliver(&mut self) {
        while !self.is_stalled && self.deliver_next() {}
    }

    /// Delivers a message to all its receivers. Returns false if there is none.
    fn deliver_next(&mut self) -> bool {
        let Some((from, to, message)) = self.messages.pop_front() else { return false };
        let receivers = self.nodes.keys().filter(|name| to.is_none() || to.as_ref() == Some(name));
        for name in receivers.cloned().collect::<Vec<_>>() {
            let now = self.now();
            self.owner(&name).receive_from_peer(&from, &message, now);
            self.carry_out(&name);
            self.delegate(&name, &from, &message);
        }
        true
    }

    /// Does what the delegate's half of a node does with a message.
    fn delegate(&mut self, name: &str, from: &str, message: &Document) {
        let Some(fencing) = Fencing::of(message).filter(|_| !is_reply(message)) else { return };
        let node = &self.nodes[name];
        let reply_to = |message| (name.to_owned(), Some(from.to_owned()), message);
        match messages::Operation::of(message) {
            Some(messages::Operation::Query) if node.answers => {
                let devices = node.devices.iter().map(|device| device.offer.clone()).collect();
                let offers = Offers { fencing: Some(fencing.id), devices };
                self.messages.push_back(reply_to(offers.reply(message, Some(&fencing.target))));
            }
            Some(messages::Operation::Fence) => {
                let is_meant = |device: &&Device| fencing.device.as_ref().is_none_or(|id| *id == device.offer.id);
                let mut time = self.seconds;
                let mut last = Behaviour::Hangs;
                for device in node.devices.iter().filter(is_meant) {
                    self.used.push(format!("{name}: {} {} {}", fencing.action, fencing.target, device.offer.id));
                    time += device.seconds as f64;
                    last = device.behaviour;
                    if last == Behaviour::Succeeds || last == Behaviour::Hangs {
                        break;
                    }
                }
                self.orders.push(fencing.clone());
                let result = match last {
                    Behaviour::Succeeds => FenceResult::success(),
                    Behaviour::Fails => Outcome::with_reason(1, ExecStatus::Done, "broken").into(),
                    Behaviour::TimesOut => Outcome::new(1, ExecStatus::Timeout).into(),
                    Behaviour::Hangs => return,
                };
                if result.is_success() {
                    self.confirmed.push((time, fencing.target.to_string()));
                }
                let report = Report { fencing, delegate: None, merged: false, is_final: false, result };
                self.runs.push((time, reply_to(report.attempt())));
            }
            _ => {}
        }
    }

    /// Advances the clock. Runs devices and timers in the order of their times.
    fn advance(&mut self, seconds: f64) {
        self.deliver();
        let until = self.seconds + seconds;
        loop {
            let run = self.runs.iter().map(|(time, _)| *time).min_by(f64::total_cmp);
            let timers = self.nodes.values().filter_map(|node| node.owner.deadline());
            let timer = timers.min().map(|time| time.as_secs_f64());
            let Some(next) = run.into_iter().chain(timer).min_by(f64::total_cmp).filter(|next| *next <= until) else {
                break;
            };
            self.seconds = self.seconds.max(next);
            if run == Some(next) {
                let place = self.runs.iter().position(|(time, _)| *time == next).expect("a run");
                let (_, message) = self.runs.remove(place);
                self.messages.push_back(message);
            } else {
                for name in self.nodes.keys().cloned().collect::<Vec<_>>() {
                    let now = self.now();
                    self.owner(&name).tick(now);
                    let deadline = self.owner(&name).deadline();
                    assert!(deadline.is_none_or(|deadline| deadline > now.monotonic), "{name} has an expired timer");
                    self.carry_out(&name);
                }
            }
            self.deliver();
        }
        self.seconds = until;
    }
}

/// Returns a request that does not wait for its reply.
fn request(action: &str, target: &str, timeout: i32) -> Call {
    let request = Request::Fence { target: target.into(), action: action.to_owned(), tolerance: 0, delay: 0 };
    Call { request, options: Options::ALLOW_SELF, timeout }
}

fn delayed(call: Call, seconds: i32) -> Call {
    let Request::Fence { target, action, tolerance, .. } = call.request else { panic!("not a fencing request") };
    Call { request: Request::Fence { target, action, tolerance, delay: seconds }, ..call }
}
