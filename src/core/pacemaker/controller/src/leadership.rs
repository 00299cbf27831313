//! Elections of the DC, and what a controller does when it gains or loses that role.

use crate::{
    cib::{self, AS_DC},
    context::Context,
    decision::{Decision, JoinDecision},
    interface::Action,
    message::Message,
    peers::Expected,
    state::State,
    timers::Timer,
};
use core_cib_model::values::NodeName;
use core_messages::{
    cib::{CallOptions, Command, Operation},
    controller::{Header, part, task},
    election::Vote,
    exit,
};
use core_peers::{
    Host,
    election::{Election, Standing, Step},
};
use core_types::{Level, Now, Release};
use core_xml::Document;
use std::{sync::Arc, time::Duration};

/// Attribute of the announcement of a controller that has never joined. The reference ignores it.
pub(crate) const IS_NEW: &str = "is_new";

/// The DC, as a member knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Dc {
    pub(crate) name: NodeName,
    pub(crate) feature_set: String,
}

impl Dc {
    /// Returns the sender of a message.
    pub(crate) fn of(header: &Header<'_>) -> Dc {
        Dc { name: header.sender.into(), feature_set: header.version.to_owned() }
    }

    /// Returns whether the DC has this name, ignoring case.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        self.name == name
    }
}

/// What a controller knows about the DC role.
#[derive(Clone, Debug)]
pub(crate) struct Leadership {
    election: Election,
    /// Whether this controller is the DC. It remains so during an election.
    leads: bool,
    /// The DC whose offer this node has accepted. That can be its own.
    dc: Option<Dc>,
    /// The feature set of the last DC, also while none is known. At first, it is this node's.
    dc_feature_set: Arc<str>,
}

impl Leadership {
    /// Creates the state of a node that knows no DC, and cannot win an election yet.
    pub(crate) fn new(own: Host, release: Release) -> Leadership {
        let mut election = Election::new(own, release);
        election.set_can_win(false);
        Leadership { election, leads: false, dc: None, dc_feature_set: release.feature_set().to_string().into() }
    }

    /// Returns whether this controller is the DC.
    pub(crate) fn leads(&self) -> bool {
        self.leads
    }

    /// Returns the DC whose offer this node has accepted.
    pub(crate) fn dc(&self) -> Option<&Dc> {
        self.dc.as_ref()
    }

    /// Returns the feature set of the DC, or of the last one.
    pub(crate) fn dc_feature_set(&self) -> Arc<str> {
        self.dc_feature_set.clone()
    }

    /// Returns whether this node has sent its vote and waits for those of the others.
    pub(crate) fn is_voting(&self) -> bool {
        self.election.standing() == Standing::Voting
    }

    /// Returns when the election times out.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.election.deadline()
    }

    /// Sets the time after which an election ends without the missing votes.
    pub(crate) fn set_election_timeout(&mut self, timeout: Duration) {
        self.election.set_timeout(timeout);
    }

    /// Sets the nodes that vote. The result is for [`Leadership::apply_election_step`], after the other parts know them.
    pub(crate) fn set_voters(&mut self, hosts: &[Host], now: Now) -> Option<Step> {
        self.election.set_members(hosts, now)
    }

    /// Unsets the known DC without further consequences, because this node starts a join round.
    pub(crate) fn clear_dc(&mut self) {
        self.dc = None;
    }

    /// Forgets the DC and announces this node, in `S_PENDING`. An election starts if no offer arrives in time.
    pub(crate) fn announce(&mut self, context: &mut Context) {
        self.forget_leader(context);
        context.start_timer(Timer::Leader, context.options.leader_timeout);
        let announcement = Message::new(task::ANNOUNCE, part::LEADER, part::CONTROLLER, None);
        context.send(if context.has_joined { announcement } else { announcement.with(IS_NEW, true) });
    }

    /// Forgets the DC and sends this node's vote, in `S_ELECTION`.
    pub(crate) fn start_election(&mut self, context: &mut Context) {
        self.forget_leader(context);
        let step = self.election.start(context.now);
        self.apply_election_step(Some(step), context);
    }

    /// Ends an election whose time is over.
    pub(crate) fn tick_election(&mut self, context: &mut Context) {
        let step = self.election.tick(context.now);
        self.apply_election_step(step, context);
    }

    /// Returns whether this node is the DC and a message is from another DC. Starts an election then.
    pub(crate) fn handle_rival(&self, header: &Header<'_>, context: &mut Context) -> bool {
        if !self.leads || header.from != part::LEADER || context.is_local_node(header.sender) {
            return false;
        }
        let text = format!("Another DC detected: {} (op={})", header.sender, header.task);
        context.log(Level::Warning, "crmd_ha_msg_filter", text);
        if context.state != State::Electing {
            context.decide(Decision::CallElection { input: "I_ELECTION" });
        }
        true
    }

    /// Allows this node to win elections and starts to look for a DC. Called when the first query for the options is
    /// answered.
    pub(crate) fn finish_startup(&mut self, context: &mut Context) {
        self.election.set_can_win(true);
        context.log(Level::Notice, "do_started", "Pacemaker controller successfully started and accepting connections");
        context.decide(Decision::LookForLeader { input: "I_PENDING" });
    }

    /// Unsets the known DC, and refuses its operations that still wait.
    fn forget_leader(&mut self, context: &mut Context) {
        context.decide(JoinDecision::WithdrawConfirmation);
        if let Some(Dc { name, .. }) = self.dc.take() {
            context.log(Level::Info, "update_dc", format!("Unset DC (was {name})"));
            context.decide(Decision::RefuseWaitingOperations);
        }
    }

    /// Records a node as the DC. Returns false if another node is known as the DC.
    pub(crate) fn accept_leader(&mut self, dc: &Dc, context: &mut Context) -> bool {
        let Dc { name, feature_set } = dc;
        let known = if self.leads { Some(&context.own.name) } else { self.dc.as_ref().map(|known| &known.name) };
        if let Some(known) = known.filter(|known| **known != name) {
            context.log(Level::Warning, "update_dc", format!("New DC {name} is not {known}"));
            return false;
        }
        if self.dc.is_none() {
            context.log(Level::Info, "update_dc", format!("Set DC to {name} ({feature_set})"));
        }
        self.dc = Some(dc.clone());
        self.dc_feature_set = feature_set.as_str().into();
        if let Some(peer) = context.peers.find_mut(name) {
            peer.set_expected(Expected::Member);
        }
        true
    }

    /// Passes a vote or no-vote to the election. Enters `S_ELECTION` if this node answers with its own vote. `None` stands
    /// for an invalid message.
    pub(crate) fn handle_vote(&mut self, from: &str, vote: Option<Vote>, context: &mut Context) {
        let Some(vote) = vote else {
            context.log(Level::Warning, "election_count_vote", format!("Ignoring invalid vote from {from}"));
            return;
        };
        // the others would wait for a winner that is gone
        if context.state == State::Stopping {
            return;
        }
        let step = self.election.receive(from, &vote, context.now);
        if matches!(step, Some(Step::Vote(_))) {
            context.decide(Decision::EnterState { state: State::Electing, input: "I_ELECTION" });
            self.forget_leader(context);
        }
        self.apply_election_step(step, context);
    }

    /// Sends the vote or no-vote that an election requires. After a no-vote, gives up the DC role and waits for an
    /// offer. After a win, becomes the DC.
    pub(crate) fn apply_election_step(&mut self, step: Option<Step>, context: &mut Context) {
        match step {
            None => {}
            Some(Step::Vote(vote)) => {
                context.add_action(Action::Send(None, vote.document(None, context.settings.release)));
            }
            Some(Step::Concede(host, vote)) => {
                let message = vote.document(Some(&host.name), context.settings.release);
                context.add_action(Action::Send(Some(host.name.into()), message));
                if context.state == State::Starting {
                    return;
                }
                self.release_leadership(context);
                self.forget_leader(context);
                context.decide(Decision::EnterState { state: State::Pending, input: "I_PENDING" });
                context.start_timer(Timer::Leader, context.options.leader_timeout);
            }
            Some(Step::Won) if context.state == State::Electing => self.become_dc(context),
            Some(Step::Won) => {}
        }
    }

    /// Takes the DC role, and makes the local CIB manager the primary.
    fn become_dc(&mut self, context: &mut Context) {
        context.log(Level::Info, "election_check", "election-DC won by local node");
        context.log(Level::Info, "do_dc_takeover", "Taking over DC status for this partition");
        self.leads = true;
        self.dc_feature_set = context.feature_set().into();
        context.write_cib("the role of the CIB manager", Command::new(Operation::Primary, CallOptions::SCOPE_LOCAL));
        let mut root = Document::new("cib");
        let node = root.root();
        root.set_attribute(node, "crm_feature_set", &self.dc_feature_set);
        context.write_cib("the feature set", cib::modify("cib", root, AS_DC));
        context.decide(Decision::BeginDcWork);
    }

    /// Gives up the DC role, if this node has it: makes the CIB manager a secondary and drops the transition.
    pub(crate) fn release_leadership(&mut self, context: &mut Context) {
        if !std::mem::take(&mut self.leads) {
            return;
        }
        context.log(Level::Info, "do_dc_release", "DC role released");
        context.write_cib("the role of the CIB manager", Command::new(Operation::Secondary, CallOptions::SCOPE_LOCAL));
        context.decide(Decision::EndDcWork);
    }
}

/// Makes another node the DC, because this one cannot use a daemon that a DC needs. The controller exits, and its successor
/// is too young to win an election. Does nothing if there is no other node.
pub(crate) fn step_down(daemon: &str, context: &mut Context) {
    if context.leads && context.peers.active_count() > 1 {
        context.log(Level::Critical, "do_dc_release", format!("Giving up the DC role: {daemon} does not answer"));
        context.decide(Decision::Exit(exit::ERROR));
    }
}

/// Starts a new join, which writes this node's state and history to the CIB again. On the DC, all nodes join again.
pub(crate) fn join_again(context: &mut Context) {
    if context.leads {
        context.decide(Decision::CallElection { input: "I_ELECTION" });
    } else if context.state == State::Member {
        context.decide(Decision::LookForLeader { input: "I_PENDING" });
    }
}
