//! Daemons on a model of CPG and votequorum. Nodes are counted from 0; node 0 has the id 1.
//!
//! Each daemon reads its events at its own pace, and those about quorum separately. When a ring breaks, a message that is
//! under way reaches only its sender's side, or is delivered in the next ring. The nodes' clocks differ by hours.

use core_ais_engine::{Action, Fencing, Host, Identity, Process, Quorum, Server, Settings, Stamp};
use core_ais_messages::{Call, CallId, Event, Mode, Outcome, Reply, Request, SessionId, Time};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

/// One second.
pub const SECOND: Time = 1_000_000_000;

/// The time for which a node keeps its locks without a quorate ring.
pub const LEASE: Time = 6 * SECOND;

/// One run of a daemon.
pub(crate) type Incarnation = u64;

/// A session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Client {
    /// Its node.
    pub node: usize,
    /// Its number there.
    pub session: SessionId,
}

/// A membership of the group.
pub(crate) struct View {
    pub(crate) members: BTreeSet<Incarnation>,
    pub(crate) is_quorate: bool,
    /// Whether its state must win the next merge. In a pair both sides are quorate, and one that has just booted must lose.
    pub(crate) must_win: bool,
    /// The members that have completed a round in it.
    pub(crate) synchronized: BTreeSet<Incarnation>,
}

/// A message's place in the order.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    pub(crate) number: u64,
    pub(crate) view: usize,
    /// Whether it goes to all members of the view.
    pub(crate) is_for_all: bool,
}

enum Input {
    Packet(u32, Rc<Vec<u8>>, Place),
    Group(BTreeSet<u32>),
    Exit(u32),
    Ring(u64, BTreeSet<u32>),
}

struct Daemon {
    server: Server,
    incarnation: Incarnation,
    view: usize,
    inputs: VecDeque<Input>,
    quorum: VecDeque<Quorum>,
    unordered: VecDeque<Vec<u8>>,
    /// The last message after which it was synchronized.
    place: Option<Place>,
    /// The sessions that it has ended because they had lost a lock.
    revoked: BTreeSet<SessionId>,
}

/// corosync's rule for quorum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Votes {
    /// A ring needs more than half of the nodes.
    #[default]
    Majority,
    /// Every ring is quorate, as with `two_node` and `wait_for_all: 0`.
    TwoNode,
    /// No provider is configured.
    NoProvider,
}

/// A cluster.
#[derive(Default)]
pub struct Network {
    daemons: BTreeMap<usize, Daemon>,
    /// Each node's ring.
    rings: Vec<u64>,
    views: Vec<View>,
    time: Time,
    wall_offset: Time,
    /// The source of all numbers: of rings, messages, daemons and calls.
    counter: u64,
    piece_max: usize,
    votes: Votes,
    /// The node that has booted, and has not met the others yet.
    newcomer: Option<usize>,
    is_always_quorate: bool,
    /// Whether Pacemaker is going to fence lost nodes.
    has_fencing: bool,
    /// Whether a fenced node keeps running.
    has_fabric_fencing: bool,
    /// The time of day of each node's last fencing.
    fenced: BTreeMap<u32, Time>,
    /// The node whose Corosync hangs, so that its daemon learns nothing.
    hung: Option<usize>,
    answers: BTreeMap<CallId, (Outcome, Option<Place>)>,
    /// The actions other than answers.
    pub log: Vec<Action>,
}

fn id(node: usize) -> u32 {
    node as u32 + 1
}

impl Network {
    /// Starts the daemons of one ring. They have not heard of each other yet.
    pub fn new(nodes: usize, piece_max: usize) -> Network {
        Network::with_votes(nodes, piece_max, Votes::Majority)
    }

    /// Like [`Network::new`], with another rule for quorum.
    pub fn with_votes(nodes: usize, piece_max: usize, votes: Votes) -> Network {
        let mut network = Network { rings: vec![1; nodes], counter: 1, piece_max, votes, ..Network::default() };
        (0..nodes).for_each(|node| network.start(node));
        network
    }

    /// Makes corosync call all later rings quorate.
    pub(crate) fn lie_about_quorum(&mut self) {
        self.is_always_quorate = true;
    }

    pub(crate) fn views(&self) -> &[View] {
        &self.views
    }

    fn count(&mut self) -> u64 {
        self.counter += 1;
        self.counter
    }

    /// Returns a node's clocks.
    pub fn now(&self, node: usize) -> Stamp {
        Stamp { steady: self.time + (node as Time * 3 + 2) % 5 * 3600 * SECOND, wall: self.time + self.wall_offset }
    }

    /// Returns whether a node's daemon runs.
    pub fn is_running(&self, node: usize) -> bool {
        self.daemons.contains_key(&node)
    }

    fn daemon(&mut self, node: usize) -> &mut Daemon {
        self.daemons.get_mut(&node).expect("a running daemon")
    }

    /// Returns a running daemon's state machine.
    pub fn server(&mut self, node: usize) -> &mut Server {
        &mut self.daemon(node).server
    }

    fn ring_of(&self, node: usize) -> Vec<usize> {
        (0..self.rings.len()).filter(|other| self.rings[*other] == self.rings[node]).collect()
    }

    fn group_of(&self, node: usize) -> Vec<usize> {
        self.ring_of(node).into_iter().filter(|other| self.is_running(*other)).collect()
    }

    fn is_quorate(&self, node: usize) -> bool {
        self.votes != Votes::Majority || 2 * self.ring_of(node).len() > self.rings.len()
    }

    /// Starts a daemon. For it, each process exists and has no children.
    pub fn start(&mut self, node: usize) {
        let incarnation = self.count();
        let mut server = Server::new(Identity { node: id(node), incarnation, boot_time: 0 }, |pid, _| {
            vec![Process { pid, start: 0 }]
        });
        let is_pair = self.votes == Votes::TwoNode;
        server.handle_settings(Settings { stall: LEASE / 3 * 2, is_pair, peer: is_pair.then(|| id(1 - node)) });
        self.daemons.insert(
            node,
            Daemon {
                server,
                incarnation,
                view: 0,
                inputs: VecDeque::new(),
                quorum: VecDeque::new(),
                unordered: VecDeque::new(),
                place: None,
                revoked: BTreeSet::new(),
            },
        );
        self.announce_view(node);
        self.announce_ring(node);
    }

    /// Kills a daemon.
    pub fn kill(&mut self, node: usize) {
        self.daemons.remove(&node);
        self.announce_view(node);
        for member in self.group_of(node) {
            self.daemon(member).inputs.push_back(Input::Exit(id(node)));
        }
    }

    /// Lets Pacemaker expect to fence each lost node.
    pub fn enable_fencing(&mut self) {
        self.has_fencing = true;
    }

    /// Like [`Network::enable_fencing`], with a device that leaves its target running.
    pub fn enable_fabric_fencing(&mut self) {
        self.enable_fencing();
        self.has_fabric_fencing = true;
    }

    /// Records a node's fencing in Pacemaker's history.
    pub fn confirm_fencing(&mut self, node: usize) {
        self.fenced.insert(id(node), self.now(node).wall);
    }

    /// Lets a node's Corosync hang, or with `None` continue.
    pub fn hang(&mut self, node: Option<usize>) {
        self.hung = node;
    }

    /// Returns whether a session was ended because it had lost a lock.
    pub fn is_revoked(&self, client: Client) -> bool {
        self.daemons.get(&client.node).is_some_and(|daemon| daemon.revoked.contains(&client.session))
    }

    /// Returns whether a daemon has yet to read the end of a round that others have completed, before the view `current`.
    pub(crate) fn is_behind(&self, node: usize, current: usize) -> bool {
        let Daemon { inputs, incarnation, .. } = &self.daemons[&node];
        inputs.iter().any(|input| {
            let Input::Packet(_, _, Place { view, .. }) = input else { return false };
            let synchronized = &self.views[*view].synchronized;
            *view < current && !synchronized.is_empty() && !synchronized.contains(incarnation)
        })
    }

    /// Fences a node. Its next daemon finds a ring of its own, until the next [`Network::regroup`] joins it to others.
    pub fn power_off(&mut self, node: usize) {
        self.daemons.remove(&node);
        self.newcomer = Some(node);
        // the fencer's history is only in memory, so the node will not know of its peer's earlier fencing
        self.fenced.clear();
        self.confirm_fencing(node);
        let sides: Vec<u64> = (0..self.rings.len()).map(|other| u64::from(other == node)).collect();
        self.regroup(&sides, 0);
        // the number of a ring says nothing about a ring that has never met it
        if self.counter.is_multiple_of(2) {
            self.rings[node] = self.count();
        }
    }

    /// Returns whether all nodes are in one ring.
    pub(crate) fn is_whole(&self) -> bool {
        self.ring_of(0).len() == self.rings.len()
    }

    fn announce_view(&mut self, node: usize) {
        let group = self.group_of(node);
        let members = group.iter().map(|member| self.daemons[member].incarnation).collect();
        for &member in &group {
            self.daemon(member).view = self.views.len();
            self.daemon(member).inputs.push_back(Input::Group(group.iter().copied().map(id).collect()));
        }
        let is_quorate = self.is_quorate(node);
        let is_newcomer = self.newcomer == Some(node) && self.ring_of(node).len() == 1;
        let must_win = is_quorate && !is_newcomer;
        self.views.push(View { members, is_quorate, must_win, synchronized: BTreeSet::new() });
    }

    fn announce_ring(&mut self, node: usize) {
        let ring = self.rings[node];
        let quorum = match self.votes {
            Votes::NoProvider => Quorum::Always,
            _ if self.is_quorate(node) || self.is_always_quorate => Quorum::Held(ring),
            _ => Quorum::Lacking(ring),
        };
        let nodes = self.ring_of(node).into_iter().map(id).collect();
        self.daemon(node).inputs.push_back(Input::Ring(ring, nodes));
        self.daemon(node).quorum.push_back(quorum);
    }

    /// Forms a ring from the nodes with the same number in `sides`. Each node first gets up to `late` messages through.
    pub fn regroup(&mut self, sides: &[u64], late: usize) {
        for node in 0..sides.len() {
            let companions: Vec<_> =
                self.group_of(node).into_iter().filter(|other| sides[*other] == sides[node]).collect();
            for _ in 0..late {
                self.order_for(node, &companions);
            }
        }
        let rings: BTreeMap<u64, u64> = sides.iter().map(|side| (*side, self.count())).collect();
        self.rings = sides.iter().map(|side| rings[side]).collect();
        for node in self.daemons.keys().copied().collect::<Vec<_>>() {
            if self.group_of(node)[0] == node {
                self.announce_view(node);
            }
            self.announce_ring(node);
        }
    }

    /// Returns the next message of a node that is not ordered yet.
    pub fn next_packet(&mut self, node: usize) -> Option<&mut Vec<u8>> {
        self.daemons.get_mut(&node)?.unordered.front_mut()
    }

    /// Gives a node's next message its place. Returns whether it had one.
    pub fn order(&mut self, node: usize) -> bool {
        self.hung != Some(node)
            && self.next_packet(node).is_some()
            && self.order_for(node, &self.group_of(node)).is_some()
    }

    fn order_for(&mut self, node: usize, receivers: &[usize]) -> Option<()> {
        let bytes = Rc::new(self.daemons.get_mut(&node)?.unordered.pop_front()?);
        let view = self.daemon(node).view;
        let place = Place { number: self.count(), view, is_for_all: receivers.len() == self.views[view].members.len() };
        for receiver in receivers {
            self.daemon(*receiver).inputs.push_back(Input::Packet(id(node), bytes.clone(), place));
        }
        Some(())
    }

    /// Lets a daemon read the group's next event. Returns the place of a message after which it is synchronized.
    pub(crate) fn deliver(&mut self, node: usize) -> Option<Place> {
        let now = self.now(node);
        let Daemon { server, inputs, incarnation, .. } = self.daemons.get_mut(&node)?;
        let mut reached = None;
        match inputs.pop_front()? {
            Input::Group(members) => server.handle_group(members, now),
            Input::Exit(node) => server.handle_exit(node),
            Input::Ring(ring, nodes) => {
                server.handle_ring(ring, nodes.into_iter().map(|id| Host { id, ..Host::default() }).collect());
            }
            Input::Packet(from, bytes, place) => {
                server.handle_packet(from, &bytes, now);
                if server.is_synchronized() {
                    self.views[place.view].synchronized.insert(*incarnation);
                    reached = Some(place);
                }
            }
        }
        self.collect(node, reached);
        reached
    }

    /// Lets a daemon read its next event about quorum.
    pub(crate) fn deliver_quorum(&mut self, node: usize) {
        if let Some(quorum) = self.daemons.get_mut(&node).and_then(|daemon| daemon.quorum.pop_front()) {
            self.server(node).handle_quorum(quorum);
            self.collect(node, None);
        }
    }

    fn collect(&mut self, node: usize, place: Option<Place>) {
        let now = self.now(node);
        let Some(Daemon { server, unordered, place: last, revoked, .. }) = self.daemons.get_mut(&node) else { return };
        let mut place = place;
        *last = place.or(*last);
        for lost in server.awaited_nodes() {
            let last_success = self.fenced.get(&lost).copied();
            server.handle_fencing(
                lost,
                Fencing { last_success, is_expected: self.has_fencing, is_fabric: self.has_fabric_fencing },
            );
            // the news can release answers that have waited since the last message
            place = *last;
        }

        server.tick(now);
        for action in server.take_actions() {
            match action {
                Action::Answer(_, answer) => assert!(
                    self.answers.insert(answer.id, (answer.outcome, place)).is_none(),
                    "a call is answered twice"
                ),
                Action::Revoke(session) => {
                    revoked.insert(session);
                    server.close_session(session);
                }
                other => self.log.push(other),
            }
        }
        unordered.extend(std::iter::from_fn(|| server.take_packet(self.piece_max, now)));
    }

    /// Lets all daemons read all their events.
    pub fn deliver_all(&mut self) {
        let hung = self.hung;
        for node in (0..self.rings.len()).filter(|node| hung != Some(*node)) {
            while self.daemons.get(&node).is_some_and(|daemon| daemon.inputs.len() + daemon.quorum.len() > 0) {
                self.deliver_quorum(node);
                self.deliver(node);
            }
        }
    }

    /// Runs until no message is left. No time passes.
    pub fn settle(&mut self) {
        self.deliver_all();
        while (0..self.rings.len()).any(|node| self.order(node)) {
            self.deliver_all();
        }
    }

    /// Lets time pass.
    pub fn advance(&mut self, time: Time) {
        self.time += time;
        (0..self.rings.len()).for_each(|node| self.collect(node, None));
    }

    /// Lets time pass in steps, and settles after each.
    pub fn wait(&mut self, time: Time) {
        for _ in 0..time / (SECOND / 2) {
            self.advance(SECOND / 2);
            self.settle();
        }
    }

    /// Moves the time of day.
    pub fn step_clocks(&mut self, by: Time) {
        self.wall_offset += by;
    }

    /// Opens a session.
    pub fn connect(&mut self, node: usize) -> Client {
        Client { node, session: self.server(node).open_session().expect("a session") }
    }

    /// Ends a session.
    pub fn disconnect(&mut self, client: Client) {
        self.server(client.node).close_session(client.session);
        self.collect(client.node, None);
    }

    /// Makes a call without waiting for its answer.
    pub fn begin(&mut self, client: Client, mode: Mode, request: Request) -> CallId {
        let id = self.count();
        let now = self.now(client.node);
        self.server(client.node).handle_call(client.session, Call { id, mode, request }, now);
        self.collect(client.node, None);
        id
    }

    /// Takes a call's answer, with the place of the message that caused it.
    pub(crate) fn take_answer(&mut self, call: CallId) -> Option<(Outcome, Option<Place>)> {
        self.answers.remove(&call)
    }

    /// Settles, and takes a call's answer if it has one.
    pub fn finish(&mut self, call: CallId) -> Option<Outcome> {
        self.settle();
        Some(self.take_answer(call)?.0)
    }

    /// Makes a call that waits for no other program.
    pub fn call(&mut self, client: Client, request: Request) -> Outcome {
        let call = self.begin(client, Mode::WaitFor(0), request);
        self.finish(call).expect("a call gets an answer")
    }

    /// Settles, and takes all events of a session.
    pub fn events(&mut self, client: Client) -> Vec<Event> {
        self.settle();
        let mut events = Vec::new();
        while let Ok(Reply::Event { event: Some(event), .. }) = self.call(client, Request::NextEvent) {
            events.push(*event);
        }
        events
    }
}
