//! Elections of the DC, and what a controller does when it gains or loses that role.

use crate::{
    Action, Controller, State,
    cib::{self, AS_DC},
    timers::Timer,
};
use core_messages::{
    cib::{CallOptions, FEATURE_SET, Operation},
    controller::{part, task},
    election::Vote,
    exit,
};
use core_peers::election::{Standing, Step};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time in which a DC answers a node that announces itself. Without an answer, and if all nodes are there, there is no DC.
const ANSWER_GRACE: Duration = Duration::from_millis(500);

impl Controller {
    /// Allows this node to win elections and starts to look for a DC. Called when the first query for the options is
    /// answered.
    pub(crate) fn finish_startup(&mut self) {
        self.election.set_can_win(true);
        self.log(Level::Notice, "do_started", "Pacemaker controller successfully started and accepting connections");
        self.look_for_leader("I_PENDING");
    }

    /// Enters `S_PENDING`, forgets the DC and announces this node. An election starts if no offer arrives in time.
    /// `input` names the reason in the log.
    pub(crate) fn look_for_leader(&mut self, input: &str) {
        self.enter_state(State::Pending, input);
        self.forget_leader();
        self.start_timer(Timer::Leader, self.options.leader_timeout);
        let message = self.new_message(task::ANNOUNCE, part::LEADER, part::CONTROLLER, None);
        self.send(message);
        self.update_no_leader_timer();
    }

    /// Starts a short timer for an election if this node waits for a DC and all configured nodes are active. A DC would
    /// answer within that time. Otherwise, stops the timer.
    pub(crate) fn update_no_leader_timer(&mut self) {
        let are_there = self.peers.iter().filter(|peer| peer.is_configured).all(|peer| peer.is_active());
        if self.state == State::Pending && self.leader.is_none() && are_there && !self.settings.nodes.is_empty() {
            self.start_timer(Timer::NoLeader, ANSWER_GRACE);
        } else {
            self.stop_timer(Timer::NoLeader);
        }
    }

    /// Unsets the known DC, and refuses its operations that still wait.
    pub(crate) fn forget_leader(&mut self) {
        self.join.withdraw_confirmation();
        if let Some((name, _)) = self.leader.take() {
            self.log(Level::Info, "update_dc", format!("Unset DC (was {name})"));
            self.refuse_waiting(|_| true, "Ordered by a former DC");
        }
    }

    /// Records a node as the DC, with its feature set `version`. Returns false if another node is known as the DC.
    pub(crate) fn accept_leader(&mut self, name: &str, version: &str) -> bool {
        let known = match &self.leader {
            _ if self.leads => Some(self.own.name.clone()),
            known => known.as_ref().map(|(known, _)| known.clone()),
        };
        if let Some(known) = known.filter(|known| !known.eq_ignore_ascii_case(name)) {
            self.log(Level::Warning, "update_dc", format!("New DC {name} is not {known}"));
            return false;
        }
        if self.leader.is_none() {
            self.log(Level::Info, "update_dc", format!("Set DC to {name} ({version})"));
        }
        self.leader = Some((name.to_owned(), version.to_owned()));
        self.stop_timer(Timer::NoLeader);
        if let Some(peer) = self.peers.find_mut(name) {
            peer.expected = Some("member");
        }
        true
    }

    /// Starts an election and forgets the DC, unless this controller is starting or stopping. `input` names the reason
    /// in the log.
    pub(crate) fn call_election(&mut self, input: &str) {
        if matches!(self.state, State::Starting | State::Stopping) {
            return;
        }
        self.enter_state(State::Electing, input);
        self.forget_leader();
        let step = self.election.start(self.now);
        self.apply_election_step(Some(step));
    }

    /// Passes a vote or no-vote to the election. Enters `S_ELECTION` if this node answers with its own vote.
    pub(crate) fn handle_vote(&mut self, from: &str, message: &Document) {
        let Some(vote) = Vote::of(message) else {
            return self.log(Level::Warning, "election_count_vote", format!("Ignoring invalid vote from {from}"));
        };
        let step = self.election.receive(from, &vote, self.now);
        if matches!(step, Some(Step::Vote(_))) {
            self.enter_state(State::Electing, "I_ELECTION");
            self.forget_leader();
        }
        self.apply_election_step(step);
    }

    /// Sends the vote or no-vote that an election requires. After a no-vote, gives up the DC role and waits for an
    /// offer. After a win, becomes the DC.
    pub(crate) fn apply_election_step(&mut self, step: Option<Step>) {
        match step {
            None => {}
            Some(Step::Vote(vote)) => self.add_action(Action::Send(None, vote.document(None))),
            Some(Step::Concede(host, vote)) => {
                let message = vote.document(Some(&host.name));
                self.add_action(Action::Send(Some(host.name), message));
                if matches!(self.state, State::Starting | State::Stopping) {
                    return;
                }
                self.release_leadership();
                self.forget_leader();
                self.enter_state(State::Pending, "I_PENDING");
                self.start_timer(Timer::Leader, self.options.leader_timeout);
            }
            Some(Step::Won) if self.state == State::Electing => self.become_dc(),
            Some(Step::Won) => {}
        }
    }

    /// Makes the local CIB manager the primary, writes the DC's properties, cleans up after lost nodes and starts a
    /// join round.
    fn become_dc(&mut self) {
        self.log(Level::Info, "do_dc_takeover", "Taking over DC status for this partition");
        self.leads = true;
        self.write_cib("the role of the CIB manager", cib::request(Operation::Primary, CallOptions::SCOPE_LOCAL));
        let mut root = Document::new("cib");
        let node = root.root();
        root.set_attribute(node, "crm_feature_set", FEATURE_SET);
        self.write_cib("the feature set", cib::modify("cib", root, AS_DC));
        self.write_properties();
        // rules in the options may have another result by now
        self.read_options();
        self.delete_attributes_of_lost_nodes();
        self.record_fenced_former_leaders();
        self.start_join("I_ELECTION_DC");
    }

    /// Gives up the DC role, if this node has it: makes the CIB manager a secondary and drops the transition.
    pub(crate) fn release_leadership(&mut self) {
        if !std::mem::take(&mut self.leads) {
            return;
        }
        self.log(Level::Info, "do_dc_release", "DC role released");
        self.write_cib("the role of the CIB manager", cib::request(Operation::Secondary, CallOptions::SCOPE_LOCAL));
        self.run.drop_all();
        self.plan.cancel();
        self.drop_fencing_requests();
        self.timers.retain(|timer, _| !matches!(timer, Timer::Action(_) | Timer::Ready(_) | Timer::Scheduler));
    }

    /// Makes another node the DC, because this one cannot use a daemon that a DC needs. The controller exits, and its successor
    /// is too young to win an election. Does nothing if there is no other node.
    pub(crate) fn step_down(&mut self, daemon: &str) {
        if self.leads && self.peers.active_count() > 1 {
            self.log(Level::Critical, "do_dc_release", format!("Giving up the DC role: {daemon} does not answer"));
            self.exit(exit::ERROR);
        }
    }

    /// Starts a new join, which writes this node's state and history to the CIB again. On the DC, all nodes join again.
    pub(crate) fn join_again(&mut self) {
        if self.leads {
            self.call_election("I_ELECTION");
        } else if self.state == State::Member {
            self.look_for_leader("I_PENDING");
        }
    }

    /// Returns whether this node has sent its vote and waits for those of the others.
    pub(crate) fn is_voting(&self) -> bool {
        self.election.standing() == Standing::Voting
    }
}
