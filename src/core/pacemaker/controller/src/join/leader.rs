//! The DC's side of a join.

use super::{IS_RESTARTED, can_join};
use crate::{
    Controller, State,
    attributes::UNFENCED,
    cib::{AS_DC, Call, Fields, NODE_STATE, STATUS, descendants, modify},
    membership::READY_TIMEOUT,
    peers::{Health, Progress},
    stop,
    timers::Timer,
};
use core_messages::{
    cib::{CallOptions, CibError, Command, FEATURE_SET, Operation},
    controller::{FEATURES, Header, IS_LEAVING, JOIN_ID, data_in, part, task},
};
use core_types::Level;
use core_xml::Document;

/// Parts of a CIB's version, the most significant one first.
const VERSION: [&str; 3] = ["admin_epoch", "epoch", "num_updates"];

/// Returns a status section with the states in a confirmation.
fn states_in(message: &Document) -> Document {
    let mut status = Document::new(STATUS);
    for state in descendants(message, message.root(), NODE_STATE) {
        status.insert_copy(status.root(), None, message, state);
    }
    status
}

impl Controller {
    /// Starts a new join round, as the DC: resets the progress of all nodes and sends offers. `input` names the reason
    /// in the log.
    pub(crate) fn start_join(&mut self, input: &str) {
        self.enter_state(State::Integrating, input);
        self.start_timer(Timer::Integration, self.options.integration_timeout);
        self.join.number = self.join.number.wrapping_add(1).max(1);
        (self.join.newest, self.join.unreadable) = (None, Vec::new());
        self.leader = None;
        self.peers.iter_mut().for_each(|peer| peer.progress = Progress::None);
        self.send_join_offers();
    }

    /// Sends join offers to the active nodes that have none, and to this node, and enters `S_INTEGRATION`. Without such
    /// nodes, only checks whether the join can continue.
    pub(crate) fn send_join_offers(&mut self) {
        let names = self.peers.names(|peer| peer.is_active() && peer.progress == Progress::None);
        if names.is_empty() {
            return self.continue_join();
        }
        if self.state != State::Integrating {
            self.enter_state(State::Integrating, "I_NODE_JOIN");
            self.start_timer(Timer::Integration, self.options.integration_timeout);
            self.abort_transition("Node join");
        }
        // this node's CIB takes part in each comparison
        let own = self.own.name.clone();
        self.send_join_offer(&own);
        for name in names.iter().filter(|name| !name.eq_ignore_ascii_case(&own)) {
            self.send_join_offer(name);
        }
    }

    /// Sends an offer to a known node and marks it as welcomed. After a crash, it must answer within [`READY_TIMEOUT`].
    fn send_join_offer(&mut self, name: &str) {
        let Some(peer) = self.peers.find_mut(name) else { return };
        peer.progress = Progress::Welcomed;
        let timer = Timer::Ready(peer.id());
        if peer.health == Health::Crashed && !self.is_timer_running(timer) {
            self.start_timer(timer, READY_TIMEOUT);
        }
        let message = self.new_join_message(task::OFFER, name, &[(FEATURES, FEATURE_SET)]);
        self.log(Level::Info, "join_make_offer", format!("Sending join-{} offer to {name}", self.join.number));
        self.send(message);
    }

    /// Creates a message from the DC to the node `to`. It has the join's number, whether the DC is leaving, and the
    /// attributes in `more`.
    fn new_join_message(&mut self, task: &str, to: &str, more: &[(&str, &str)]) -> Document {
        let mut message = self.new_message(task, part::CONTROLLER, part::LEADER, Some(to));
        let root = message.root();
        message.set_attribute(root, JOIN_ID, &self.join.number.to_string());
        message.set_attribute(root, IS_LEAVING, if self.stop.is_requested() { "true" } else { "false" });
        for (name, value) in more {
            message.set_attribute(root, name, value);
        }
        message
    }

    /// Handles a node that looks for a DC, as the DC: fails its running actions and sends it a new offer. Does nothing
    /// during an election, because the winner sends offers to all nodes.
    pub(crate) fn handle_announcement(&mut self, from: &str) {
        if self.is_voting() {
            return;
        }
        // a controller that looks for a DC has none, so it does not work on orders
        if let Some(peer) = self.peers.find(from) {
            self.fail_actions_on(&peer.id().to_string(), "its controller was restarted");
        }
        if let Some(peer) = self.peers.find_mut(from) {
            peer.progress = Progress::None;
        }
        self.send_join_offers();
    }

    /// Handles a node's answer to an offer, as the DC. Marks the node as integrated and remembers the newest CIB, or
    /// rejects an incompatible node.
    pub(crate) fn handle_join_request(&mut self, header: &Header<'_>, message: &Document) {
        const FUNCTION: &str = "do_dc_join_filter_offer";
        let number = message.integer(message.root(), JOIN_ID).unwrap_or(-1);
        if number != self.join.number {
            return self.continue_join();
        }
        let features = message.attribute(message.root(), FEATURES).unwrap_or("pre-3.1.0");
        let version = data_in(message).map(|node| {
            VERSION.map(|name| message.attribute(node, name).and_then(|text| text.parse().ok()).unwrap_or(-1))
        });
        let is_readable = data_in(message).is_some_and(|node| {
            message.attribute(node, FEATURES).is_none_or(|features| can_join(features, FEATURE_SET))
        });
        let sender = header.sender.to_owned();
        let is_own = self.is_local_node(&sender);
        let Some(peer) = self.peers.find_mut(&sender).filter(|peer| peer.progress == Progress::Welcomed) else {
            return self.log(Level::Info, FUNCTION, format!("Ignoring join-{number} request from {sender}"));
        };
        match version {
            Some(version) if can_join(FEATURE_SET, features) => {
                (peer.progress, peer.expected) = (Progress::Integrated, Some("member"));
                if !is_readable {
                    self.join.unreadable.push((version, sender));
                } else if self
                    .join
                    .newest
                    .as_ref()
                    .is_none_or(|(best, _)| version > *best || (version == *best && is_own))
                {
                    self.join.newest = Some((version, sender));
                }
            }
            _ => {
                let reason = format!("feature set {features} is incompatible with ours ({FEATURE_SET})");
                self.reject_join(&sender, &reason);
            }
        }
        self.continue_join();
    }

    /// Sends a node a negative answer to its join request, which makes its controller exit.
    fn reject_join(&mut self, name: &str, reason: &str) {
        if let Some(peer) = self.peers.find_mut(name) {
            (peer.progress, peer.expected) = (Progress::None, Some("nack"));
        }
        let text = format!("Rejecting join-{} request from node {name}: {reason}", self.join.number);
        self.log(Level::Error, "do_dc_join_filter_offer", text);
        let refusal = self.new_join_message(task::WELCOME, name, &[(task::WELCOME, "false")]);
        self.send(refusal);
    }

    /// Starts the next phase of the join, as the DC, if no answer of the current phase is missing.
    pub(crate) fn continue_join(&mut self) {
        let waits_for = |progress| self.peers.count(progress) > 0;
        match self.state {
            State::Integrating if !waits_for(Progress::Welcomed) => self.finalize_join("I_INTEGRATED"),
            State::Finalizing
                if !self.is_synchronizing() && !waits_for(Progress::Integrated) && !waits_for(Progress::Finalized) =>
            {
                self.finish_join();
            }
            _ => {}
        }
    }

    /// Continues the join without the nodes that have not answered. They count as lost, because the CIB may not have their histories.
    pub(crate) fn end_integration(&mut self) {
        let others = self.peers.ids(|peer| peer.progress == Progress::Welcomed && peer.id() != self.own.node);
        let silent = self.peers.advance(Progress::Welcomed, Progress::None);
        if !silent.is_empty() {
            let text = format!("Nodes did not respond to the join offer: {}", silent.join(", "));
            self.log(Level::Warning, "crm_timer_popped", text);
        }
        others.into_iter().for_each(|id| self.give_up_controller(id));
        self.continue_join();
    }

    /// Returns whether the request to send the newest CIB to all nodes is still unanswered.
    fn is_synchronizing(&self) -> bool {
        self.calls.has(|call| matches!(call, Call::Synchronize(_)))
    }

    /// Has the node with the newest CIB send it to all. A running transition must end before, or its results could get lost.
    fn finalize_join(&mut self, input: &str) {
        if !self.run.is_over() {
            return;
        }
        let Some((version, newest)) = self.join.newest.clone() else { return self.call_election("I_ELECTION") };
        if !self.peers.is_active(&newest) {
            return self.start_join("I_ELECTION_DC");
        }
        // a node that led alone with a newer pacemaker must not stop the whole cluster
        for (other, name) in std::mem::take(&mut self.join.unreadable) {
            if other > version {
                self.reject_join(&name, "it has the newest CIB, which only a later version of pacemaker can read");
            }
        }
        self.enter_state(State::Finalizing, input);
        self.start_timer(Timer::Finalization, self.options.finalization_timeout);
        let text = format!("Finalizing join-{} (sync'ing CIB from {newest})", self.join.number);
        self.log(Level::Info, "do_dc_join_finalize", text);
        let command = Command {
            operation: Operation::SyncToAll.name().to_owned(),
            host: Some(newest.clone()),
            options: CallOptions::QUORUM_OVERRIDE,
            ..Command::default()
        };
        // the node of an earlier attempt may never answer
        self.calls.abandon(|call| matches!(call, Call::Synchronize(_)));
        self.call_cib(Call::Synchronize(newest), command);
    }

    /// Starts a new join round if `lost` is the node whose CIB is being sent to all nodes.
    pub(crate) fn restart_join_if_source_lost(&mut self, lost: &str) {
        if self.calls.has(|call| matches!(call, Call::Synchronize(from) if from.eq_ignore_ascii_case(lost))) {
            self.handle_synchronized(lost, Err(0));
        }
    }

    /// Accepts the integrated nodes after the CIB of `from` was sent to all, as the DC. Starts a new join round after
    /// an error.
    pub(crate) fn handle_synchronized(&mut self, from: &str, result: Result<(), i32>) {
        if !self.leads || self.state != State::Finalizing {
            return;
        }
        if let Err(rc) = result {
            let text = format!("Could not sync CIB from {from} in join-{} | rc={rc}", self.join.number);
            self.log(Level::Warning, "finalize_sync_callback", text);
            self.join.refusals = self.join.refusals.saturating_add(u8::from(rc == CibError::OldData.rc()));
            return self.start_join("I_ELECTION_DC");
        }
        self.write_nodes();
        for name in self.peers.advance(Progress::Integrated, Progress::Finalized) {
            let message = self.new_join_message(task::WELCOME, &name, &[(task::WELCOME, "true")]);
            self.send(message);
        }
    }

    /// Replaces the histories of a node and its remote nodes with those in its join confirmation, as the DC. Ignores
    /// confirmations that are out of sequence.
    pub(crate) fn handle_confirmation(&mut self, header: &Header<'_>, message: &Document) {
        let number = message.integer(message.root(), JOIN_ID).unwrap_or(-1);
        let sender = header.sender.to_owned();
        let peer = self.peers.find_mut(&sender).filter(|peer| peer.progress == Progress::Finalized);
        let (Some(peer), Some(state)) = (peer.filter(|_| number == self.join.number), data_in(message)) else {
            let text = format!("Ignoring out-of-sequence join-{number} confirmation from {sender}");
            return self.log(Level::Info, "do_dc_join_ack", text);
        };
        let is_restarted = message.attribute(message.root(), IS_RESTARTED).map(core_values::is_true);
        (peer.progress, peer.is_restarted) = (Progress::Confirmed, is_restarted == Some(true));
        let is_leaving = peer.is_leaving;
        let path = self.state_path(&sender);
        self.await_node_attributes(&sender);
        let is_empty = descendants(message, state, "lrm_resource").next().is_none();
        let may_have_forgotten = is_empty || is_restarted == Some(true) || !self.options.has_probes;
        let mut old = vec![self.former_history_path(&path, may_have_forgotten)];
        let attribute = |name: &str| format!("{path}/transient_attributes/*/nvpair[@name='{name}']");
        // the CIB may still have the request of an earlier controller. One that wants to stop asks again after its join
        old.extend((!is_leaving).then(|| attribute(stop::ATTRIBUTE)));
        // a node may reboot so fast that corosync never reports its loss
        old.extend((is_empty && is_restarted == Some(false)).then(|| attribute(UNFENCED)));
        self.delete_from_cib(format!("the former history of {sender}"), old.join("|"), AS_DC);
        // operations may have ended since this node confirmed its join
        let status = if self.is_local_node(&sender) { self.own_states() } else { states_in(message) };
        for remote in status.elements(status.root()).skip(1).filter_map(|state| status.id(state)) {
            let old = self.former_history_path(&self.state_path(remote), false);
            self.delete_from_cib(format!("the former history of {remote}"), old, AS_DC);
        }
        self.call_cib(Call::Join(sender), modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
        self.continue_join();
    }

    /// Handles a node's new result in the CIB. If the history from its confirmation is not there yet, that older history will
    /// replace the result. The node then has to join again.
    pub(crate) fn repeat_outdated_join(&mut self, id: u32) {
        if id == self.own.node || self.is_voting() {
            return;
        }
        let Some(peer) = self.peers.get_mut(id) else { return };
        let is_storing = |call: &Call| matches!(call, Call::Join(host) if peer.is_named(host));
        if peer.progress == Progress::Finalized || (peer.progress == Progress::Confirmed && self.calls.has(is_storing))
        {
            peer.progress = Progress::None;
            self.send_join_offers();
        }
    }

    /// Handles a replacement of the CIB's nodes or status, as the DC. Histories that nodes have sent before are lost with it,
    /// whoever has caused it. Those nodes have to join again.
    pub(crate) fn handle_replaced_status(&mut self) {
        match self.state {
            // its winner has all nodes join
            State::Electing => {}
            // this may be the join's own synchronization, and all histories follow it
            State::Finalizing if self.is_synchronizing() && self.peers.count(Progress::Confirmed) == 0 => {}
            State::Integrating | State::Finalizing => self.start_join("I_ELECTION_DC"),
            _ => {
                self.write_nodes();
                self.call_election("I_ELECTION");
            }
        }
    }

    /// Ends the join, as the DC: writes nodes and quorum to the CIB and requests a transition.
    fn finish_join(&mut self) {
        let (joined, active) = (self.peers.count(Progress::Confirmed), self.peers.active_count());
        if joined < active {
            let text = format!("Only {joined} of {active} active cluster nodes fully joined");
            self.log(Level::Warning, "check_join_counts", text);
        }
        self.write_nodes();
        let silent = self.peers.ids(|peer| peer.is_online && peer.is_unaccounted());
        self.write_states(&silent, Fields::all(), "populate_cib_nodes");
        self.write_quorum();
        // the former DC may have got the request
        self.stop.forget_request();
        self.repeat_stop_request();
        self.request_plan("I_FINALIZED");
    }
}
