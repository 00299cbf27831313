//! What all phases share: the time, the reachable nodes, the numbering of views, and the actions for the daemon.

use crate::ccm::message::{Body, PeerMessage, Stamp};
use crate::ccm::nodes::{Node, NodeSet, Roster};
use crate::ccm::view::{Cookie, View, ViewId};
use crate::ccm::wire;
use core_heartbeat_messages::Message;
use core_heartbeat_messages::client::ccm::Membership;
use core_types::Level;
use std::{collections::BTreeMap, time::Duration};

/// Heartbeat's settings, from which all time limits follow.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// The interval of heartbeats.
    pub keepalive: Duration,
    /// The silence after which a node is dead.
    pub deadtime: Duration,
}

/// A time limit. Where daemons wait for each other, the limits are the reference's.
#[derive(Clone, Copy)]
pub(crate) enum Timer {
    /// Until a seeker asks again, and until the leader of a new view looks for other views.
    Retry,
    /// For the votes of an election, and for the admission of a node.
    Exchange,
    /// For the reports to a claim.
    Reports,
    /// For the senior's claim, and for its verdict.
    Verdict,
    /// Until a silent seeker is forgotten. The reference asks every 9 keepalives.
    Seeker,
    /// Until a seeker stops waiting for live nodes that do not answer.
    Founding,
    /// Between two checks of a view. It exceeds the dead time, so that a cut that Heartbeat tolerates fails no check.
    Check,
}

/// Something for the daemon to do.
#[derive(Clone, Debug)]
pub enum Action {
    /// Send a message through Heartbeat: to the node in its field `dest`, or else to all.
    Send(Message),
    /// Report a membership to the clients.
    Publish {
        /// The name under which all members know this membership.
        cookie: String,
        /// The members.
        membership: Membership,
    },
    /// Report to the clients that the last membership is in doubt.
    Withdraw,
    /// Log a line.
    Log(Level, String),
}

/// The phase that a phase selects as its successor.
pub(crate) enum Next {
    Seek,
    Enter {
        leader: Node,
        view: ViewId,
    },
    Elect(Stamp),
    Settle(View),
    /// Found a view, and leave the others in peace until its first regular check.
    StandAside,
}

/// The surroundings of the current phase.
pub(crate) struct Context {
    roster: Roster,
    timing: Timing,
    now: Duration,
    /// Nodes that Heartbeat reports as dead.
    dead: NodeSet,
    /// Nodes whose daemon has signed off.
    stopped: NodeSet,
    /// The instance of this node's last view.
    last_instance: u32,
    /// The highest instance of any node that may be in the next view.
    highest_instance: u32,
    last_cookie: u64,
    actions: Vec<Action>,
}

impl Context {
    /// Creates a context in which all nodes are reachable. Cookies count from `seed`.
    pub(crate) fn new(roster: Roster, timing: Timing, now: Duration, seed: u64) -> Context {
        Context {
            roster,
            timing,
            now,
            dead: NodeSet::default(),
            stopped: NodeSet::default(),
            last_instance: 0,
            highest_instance: 0,
            last_cookie: seed,
            actions: Vec::new(),
        }
    }

    pub(crate) fn roster(&self) -> &Roster {
        &self.roster
    }

    pub(crate) fn own(&self) -> Node {
        self.roster.own()
    }

    pub(crate) fn set_time(&mut self, now: Duration) {
        self.now = now;
    }

    /// Returns the deadline of a timer that starts now.
    pub(crate) fn after(&self, timer: Timer) -> Duration {
        let keepalives = |count| self.timing.keepalive.max(Duration::from_millis(1)) * count;
        let limit = match timer {
            Timer::Retry => keepalives(2),
            Timer::Exchange => keepalives(5),
            Timer::Reports | Timer::Seeker => keepalives(12),
            Timer::Verdict => keepalives(18),
            Timer::Founding => keepalives(36),
            Timer::Check => self.timing.deadtime + keepalives(10),
        };
        self.now + limit
    }

    pub(crate) fn has_passed(&self, deadline: Duration) -> bool {
        self.now >= deadline
    }

    /// Returns the nodes that may have a running daemon, including this one.
    pub(crate) fn reachable(&self) -> NodeSet {
        self.roster.all() - self.dead - self.stopped
    }

    /// Records that Heartbeat reports a peer as dead. Its daemon may start unnoticed from now on.
    pub(crate) fn mark_dead(&mut self, node: Node) {
        self.dead.insert(node);
        self.stopped.remove(node);
    }

    /// Records that Heartbeat hears a peer. Returns whether the peer was dead.
    pub(crate) fn mark_alive(&mut self, node: Node) -> bool {
        self.dead.remove(node)
    }

    /// Records that a peer's daemon has signed off.
    pub(crate) fn mark_stopped(&mut self, node: Node) {
        self.stopped.insert(node);
    }

    /// Records that a peer's daemon runs.
    pub(crate) fn mark_running(&mut self, node: Node) {
        self.stopped.remove(node);
    }

    pub(crate) fn last_instance(&self) -> u32 {
        self.last_instance
    }

    pub(crate) fn highest_instance(&self) -> u32 {
        self.highest_instance
    }

    /// Records an instance that the result of the next election must exceed.
    pub(crate) fn note_instance(&mut self, instance: u32) {
        self.highest_instance = self.highest_instance.max(instance);
    }

    /// Returns a new view that this node leads.
    pub(crate) fn create_view(&mut self, instance: u32, births: BTreeMap<Node, u32>) -> View {
        self.last_cookie = self.last_cookie.wrapping_add(1);
        let id = ViewId { cookie: Cookie::of(self.last_cookie), instance };
        let has_quorum = self.roster.has_quorum(births.keys().copied().collect());
        View { id, leader: self.own(), births, has_quorum }
    }

    /// Returns a new view of only this node, which is senior to all that join it.
    pub(crate) fn found_view(&mut self) -> View {
        self.create_view(self.highest_instance.saturating_add(1), BTreeMap::from([(self.own(), 1)]))
    }

    /// Reports this node's new view to the clients and the log.
    pub(crate) fn publish(&mut self, view: &View) {
        let instance = view.id.instance;
        self.last_instance = instance;
        self.note_instance(instance);
        let names: Vec<&str> = view.members().iter().map(|node| self.roster.name(node)).collect();
        let quorum = if view.has_quorum { "with" } else { "without" };
        let leader = self.roster.name(view.leader);
        let line = format!("Membership {instance} {quorum} quorum: {}; leader {leader}", names.join(" "));
        self.act(Action::Log(Level::Info, line));
        self.act(Action::Publish { cookie: view.id.cookie.as_str().to_owned(), membership: view.membership() });
    }

    /// Sends a message to one node, or to all (`None`).
    pub(crate) fn send(&mut self, to: Option<Node>, message: &PeerMessage) {
        self.act(Action::Send(wire::write(message, to, &self.roster)));
    }

    /// Sends a message about a view to one node.
    pub(crate) fn unicast(&mut self, to: Node, stamp: &Stamp, body: Body) {
        self.send(Some(to), &PeerMessage::About(stamp.clone(), body));
    }

    /// Sends a message about a view to all nodes.
    pub(crate) fn broadcast(&mut self, stamp: &Stamp, body: Body) {
        self.send(None, &PeerMessage::About(stamp.clone(), body));
    }

    pub(crate) fn act(&mut self, action: Action) {
        self.actions.push(action);
    }

    pub(crate) fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Returns what follows a leader's new view: this node adopts it if it is a member, and else starts over.
    pub(crate) fn follow(&self, view: &View) -> Next {
        if view.members().contains(self.own()) { Next::Settle(view.clone()) } else { Next::Seek }
    }
}
