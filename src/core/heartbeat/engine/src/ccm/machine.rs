//! The state machine: passes inputs to the current phase, and changes phases.

use crate::ccm::context::{Action, Context, Next, Timer, Timing};
use crate::ccm::election::Election;
use crate::ccm::entering::Entering;
use crate::ccm::message::{Body, PeerMessage, Stamp};
use crate::ccm::nodes::{Node, NodeSet, Roster};
use crate::ccm::seeking::Seeking;
use crate::ccm::settled::Settled;
use crate::ccm::wire::{self, Input};
use core_heartbeat_messages::Message;
use core_types::{Level, Now};
use std::{collections::BTreeMap, time::Duration};

enum Phase {
    Seeking(Seeking),
    Entering(Entering),
    Settled(Settled),
    Election(Election),
}

/// The membership protocol of one node.
///
/// Call [`Ccm::handle_message`] with all that Heartbeat delivers, and [`Ccm::tick`] at [`Ccm::deadline`]. After each call, carry
/// out [`Ccm::take_actions`].
///
/// ```
/// use core_heartbeat_engine::ccm::{Action, Ccm, Roster, Timing};
/// use std::time::Duration;
///
/// let roster = Roster::new(vec!["left".into(), "right".into()], "left")?;
/// let timing = Timing { keepalive: Duration::from_secs(1), deadtime: Duration::from_secs(6) };
/// let now = core_types::Now::default();
/// let mut ccm = Ccm::new(roster, &["right".into()], timing, now);
/// ccm.tick(now);
/// assert!(matches!(ccm.take_actions().last(), Some(Action::Publish { membership, .. }) if membership.has_quorum));
/// # Ok::<(), core_heartbeat_engine::ccm::RosterError>(())
/// ```
pub struct Ccm {
    context: Context,
    phase: Phase,
    /// Nodes that wait for an offer.
    askers: NodeSet,
    /// Each peer's last vote or request for admission. It may have overtaken the announcement of its view, so each new phase
    /// gets it again.
    requests: BTreeMap<Node, PeerMessage>,
    /// Nodes whose invalid messages are in the log already.
    reported: NodeSet,
}

impl Ccm {
    /// Creates a node without a membership. `dead` names the nodes that Heartbeat reports as dead. Needs [`Now::random`].
    #[must_use]
    pub fn new(roster: Roster, dead: &[String], timing: Timing, now: Now) -> Ccm {
        let dead: NodeSet = dead.iter().filter_map(|name| roster.find(name)).collect();
        let mut context = Context::new(roster, timing, now.monotonic, now.random as u64);
        for node in (dead - NodeSet::only(context.own())).iter() {
            context.mark_dead(node);
        }
        let phase = Phase::Seeking(Seeking::new(&context));
        Ccm { context, phase, askers: NodeSet::default(), requests: BTreeMap::new(), reported: NodeSet::default() }
    }

    /// Handles a message of a peer's daemon, or Heartbeat's report about a peer. Ignores other messages.
    pub fn handle_message(&mut self, message: &Message, now: Now) {
        self.context.set_time(now.monotonic);
        let roster = self.context.roster();
        let Some(from) = wire::sender(message, roster).filter(|node| *node != roster.own()) else { return };
        match wire::read(message, from, roster) {
            Ok(Some(input)) => self.handle_input(from, input),
            Err(error) if !self.reported.contains(from) => {
                let line = format!("Ignoring messages of {}: {error}", roster.name(from));
                self.context.act(Action::Log(Level::Error, line));
                self.reported.insert(from);
            }
            _ => {}
        }
        self.tick(now);
    }

    /// Does what is due.
    pub fn tick(&mut self, now: Now) {
        self.context.set_time(now.monotonic);
        while let Some(next) = self.advance() {
            self.change_phase(next);
        }
        if let Phase::Settled(settled) = &self.phase {
            settled.answer(&mut self.askers, &mut self.context);
        }
    }

    /// Returns the monotonic time of the next [`Ccm::tick`].
    #[must_use]
    pub fn deadline(&self) -> Duration {
        match &self.phase {
            Phase::Seeking(phase) => phase.deadline(),
            Phase::Entering(phase) => phase.deadline(),
            Phase::Settled(phase) => phase.deadline(),
            Phase::Election(phase) => phase.deadline(),
        }
    }

    /// Removes and returns the actions, in their order.
    pub fn take_actions(&mut self) -> Vec<Action> {
        self.context.take_actions()
    }

    fn handle_input(&mut self, from: Node, input: Input) {
        match input {
            Input::NodeDead => self.context.mark_dead(from),
            Input::NodeAlive => {
                if self.context.mark_alive(from)
                    && let Phase::Settled(settled) = &mut self.phase
                {
                    settled.probe(from, &mut self.context);
                }
            }
            Input::DaemonStopped => self.context.mark_stopped(from),
            Input::DaemonStarted => {
                self.context.mark_running(from);
                self.reported.remove(from);
            }
            Input::Peer(message) => self.handle_peer_message(from, &message),
        }
        if !self.context.reachable().contains(from) {
            self.requests.remove(&from);
            self.askers.remove(from);
        }
    }

    fn handle_peer_message(&mut self, from: Node, message: &PeerMessage) {
        match message {
            PeerMessage::Seek { instance } | PeerMessage::Probe { instance } => {
                // The reports of a daemon's end and its next start may arrive in the wrong order.
                self.context.mark_running(from);
                self.context.note_instance(*instance);
                self.askers.insert(from);
            }
            PeerMessage::About(_, Body::Vote | Body::Enter) => {
                self.requests.insert(from, message.clone());
            }
            _ => {}
        }
        if self.context.reachable().contains(from)
            && let Some(next) = self.deliver(from, message)
        {
            self.change_phase(next);
        }
    }

    fn deliver(&mut self, from: Node, message: &PeerMessage) -> Option<Next> {
        let context = &mut self.context;
        match &mut self.phase {
            Phase::Seeking(phase) => phase.handle(from, message, context),
            Phase::Entering(phase) => phase.handle(from, message, context),
            Phase::Settled(phase) => phase.handle(from, message, context),
            Phase::Election(phase) => phase.handle(from, message, context),
        }
    }

    fn advance(&mut self) -> Option<Next> {
        let context = &mut self.context;
        match &mut self.phase {
            Phase::Seeking(phase) => phase.advance(context),
            Phase::Entering(phase) => phase.advance(context),
            Phase::Settled(phase) => phase.advance(context),
            Phase::Election(phase) => phase.advance(context),
        }
    }

    /// Begins a phase and gives it the peers' requests, which may end it at once.
    fn change_phase(&mut self, first: Next) {
        let mut pending = Some(first);
        while let Some(next) = pending {
            if matches!(self.phase, Phase::Settled(_)) && !matches!(next, Next::Settle(_)) {
                self.context.act(Action::Withdraw);
            }
            self.phase = begin(next, &mut self.context);
            pending = self.requests.clone().iter().find_map(|(from, request)| self.deliver(*from, request));
        }
    }
}

/// Creates a phase, which sends its first messages.
fn begin(next: Next, context: &mut Context) -> Phase {
    match next {
        Next::Seek => Phase::Seeking(Seeking::new(context)),
        // An admission would give this node's clients a lower instance than they had.
        Next::Enter { view, .. } if view.instance < context.last_instance() => {
            Phase::Election(Election::new(Stamp { view, round: 1, birth: None }, context))
        }
        Next::Enter { leader, view } => Phase::Entering(Entering::new(leader, view, context)),
        Next::Elect(stamp) => Phase::Election(Election::new(stamp, context)),
        Next::Settle(view) => Phase::Settled(Settled::new(view, Timer::Retry, context)),
        Next::StandAside => Phase::Settled(Settled::new(context.found_view(), Timer::Check, context)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_with_other_nodes_is_logged_once_and_gets_no_offer() {
        let roster = Roster::new(vec!["a".into(), "b".into()], "b").unwrap();
        let timing = Timing { keepalive: Duration::from_secs(1), deadtime: Duration::from_secs(6) };
        let mut ccm = Ccm::new(roster, &[], timing, Now::default());
        let mut seek = |nodes: u32| {
            let message = Message::new("CCM_TYPE_PROTOVERSION").with("src", "a").with("ccmmajor", 0);
            ccm.handle_message(&message.with("numnodes", nodes), Now::default());
            ccm.take_actions()
        };
        assert!(matches!(&seek(3)[0], Action::Log(Level::Error, line) if line.contains("of a: it knows 3 nodes")));
        assert!(seek(3).is_empty());
        assert!(matches!(seek(2).last(), Some(Action::Send(offer)) if offer.kind() == "CCM_TYPE_PROTOVERSION_RESP"));
    }
}
