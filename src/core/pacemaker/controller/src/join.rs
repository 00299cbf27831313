//! How nodes join the DC's cluster (`controld_join_{dc,client}.c`, 2.1.5).
//!
//! The DC offers all nodes to join. They answer with the versions of their CIBs. The newest CIB becomes that of all nodes. Then the
//! DC accepts the nodes, and each sends the history of its executor, which replaces the one in the CIB.

use crate::{
    Controller, State,
    cib::{AS_DC, Call, Fields, STATUS, append, append_history, delete, modify, query, state_path},
    peers::Progress,
    stop,
    timers::Timer,
};
use core_messages::{
    attributes::{self, Change, Task},
    cib::{CallOptions, CibError, Command, FEATURE_SET, Operation},
    controller::{self, FEATURES, Header, IS_LEAVING, JOIN_ID, add_data, data_in, part, task},
    exit::FATAL,
};
use core_types::{Level, leading_integer};
use core_xml::{Document, NodeId};

/// Parts of a CIB's version, the most significant one first.
const VERSION: [&str; 3] = ["admin_epoch", "epoch", "num_updates"];
/// Number of times that a DC asks for another node's CIB although its own CIB manager refuses that as older.
const REFUSALS_MAX: u8 = 3;

/// A join as the DC and its members see it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Join {
    /// Number of the DC's last join.
    number: i32,
    /// The newest CIB among those of the nodes, and the name of its node.
    newest: Option<([i64; 3], String)>,
    /// CIBs of newer versions of pacemaker, which this one cannot read.
    unreadable: Vec<([i64; 3], String)>,
    /// Whether this node has joined before.
    has_joined: bool,
    /// Number of times that the local CIB manager has refused the CIB for a join as older than its own.
    refusals: u8,
}

impl Join {
    /// Returns whether this node has joined since this controller started.
    pub(crate) fn has_joined(&self) -> bool {
        self.has_joined
    }
}

/// Returns whether a controller with the feature set `member` can join a DC with the feature set `leader`.
fn can_join(leader: &str, member: &str) -> bool {
    let numbers = |text: &str| {
        let mut parts = text.split('.').map(|part| leading_integer(part).map_or(0, |(number, _)| number));
        (parts.next(), parts.next())
    };
    let (leader, member) = (numbers(leader), numbers(member));
    leader.0 == member.0 && leader.1 <= member.1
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
        self.peers.0.values_mut().for_each(|peer| peer.progress = Progress::None);
        self.send_join_offers();
    }

    /// Sends join offers to the active nodes that have none, and to this node, and enters `S_INTEGRATION`. Without such
    /// nodes, only checks whether the join can continue.
    pub(crate) fn send_join_offers(&mut self) {
        let is_new = |peer: &crate::peers::Peer| peer.is_active() && peer.progress == Progress::None;
        let new = self.peers.0.values().filter(|peer| is_new(peer) && !peer.name.is_empty());
        let names: Vec<String> = new.map(|peer| peer.name.clone()).collect();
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

    /// Sends an offer to a known node and marks it as welcomed.
    fn send_join_offer(&mut self, name: &str) {
        let Some(peer) = self.peers.find_mut(name) else { return };
        peer.progress = Progress::Welcomed;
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
        if let Some((id, _)) = self.peers.find(from) {
            self.fail_actions_on(&id.to_string(), "its controller was restarted");
        }
        if let Some(peer) = self.peers.find_mut(from) {
            peer.progress = Progress::None;
        }
        self.send_join_offers();
    }

    /// Accepts the sender of a join offer as the DC, and queries the local CIB's version for the answer. Exits if the
    /// feature sets are incompatible. Looks for the DC again if another one is known.
    pub(crate) fn handle_offer(&mut self, header: &Header<'_>, message: &Document) {
        let version = message.attribute(message.root(), FEATURES).unwrap_or("3.0.14");
        if !can_join(version, FEATURE_SET) {
            let text = format!("Local feature set ({FEATURE_SET}) is incompatible with DC's ({version})");
            self.log(Level::Error, "verify_feature_set", text);
            return self.exit(FATAL);
        }
        // an open vote decides who leads, and its winner offers again
        if matches!(self.state, State::Starting | State::Stopping) || (self.is_voting() && !self.leads) {
            return;
        }
        if !self.accept_leader(header.sender, header.version) {
            return self.look_for_leader("I_JOIN_OFFER");
        }
        if matches!(self.state, State::Member | State::Electing) && !self.leads {
            self.enter_state(State::Pending, "I_JOIN_OFFER");
        }
        if self.state == State::Pending {
            self.start_timer(Timer::Leader, self.options.leader_timeout);
        }
        self.record_if_dc_is_leaving(message);
        if let Some(number) = message.integer(message.root(), JOIN_ID) {
            self.call_cib(Call::Version(number), query(None, CallOptions::NO_CHILDREN));
        }
    }

    /// Marks the DC as leaving if its join message says so.
    fn record_if_dc_is_leaving(&mut self, message: &Document) {
        let is_leaving = message.attribute(message.root(), IS_LEAVING) == Some("true");
        let leader = self.leader.as_ref().map(|(name, _)| name.clone()).unwrap_or_default();
        if let Some(peer) = self.peers.find_mut(&leader).filter(|_| is_leaving) {
            peer.is_leaving = true;
        }
    }

    /// Answers the offer of the join `number` with the version of the local CIB. `cib` has the attributes of the CIB's
    /// root.
    pub(crate) fn send_join_request(&mut self, number: i32, cib: &Document) {
        let Some((leader, _)) = self.leader.clone() else { return };
        let mut message = self.new_message(task::JOIN, part::LEADER, part::CONTROLLER, Some(&leader));
        let root = message.root();
        message.set_attribute(root, JOIN_ID, &number.to_string());
        message.set_attribute(root, FEATURES, FEATURE_SET);
        let mut version = Document::new("generation_tuple");
        let node = version.root();
        for attribute in cib.attributes(cib.root()) {
            version.set_attribute(node, attribute.name(), attribute.value());
        }
        // the CIB manager may have started with this controller, and its status is then incomplete. So others' CIBs come first,
        // unless it does not take them
        if !self.join.has_joined && self.join.refusals < REFUSALS_MAX {
            version.set_attribute(node, "num_updates", "0");
        }
        add_data(&mut message, &version, node);
        self.send(message);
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

    /// Continues the join without the nodes that have not answered.
    pub(crate) fn end_integration(&mut self) {
        let silent = self.peers.0.values_mut().filter(|peer| peer.progress == Progress::Welcomed);
        let names: Vec<String> = silent.map(|peer| (peer.progress = Progress::None, peer.name.clone()).1).collect();
        let text = format!("Nodes did not respond to the join offer: {}", names.join(", "));
        self.log(Level::Warning, "crm_timer_popped", text);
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
        if !self.peers.find(&newest).is_some_and(|(_, peer)| peer.is_active()) {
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
        let is_integrated = |peer: &&mut crate::peers::Peer| peer.progress == Progress::Integrated;
        let accepted = self.peers.0.values_mut().filter(is_integrated);
        let names: Vec<String> =
            accepted.map(|peer| (peer.progress = Progress::Finalized, peer.name.clone()).1).collect();
        for name in names {
            let message = self.new_join_message(task::WELCOME, &name, &[(task::WELCOME, "true")]);
            self.send(message);
        }
    }

    /// Handles the DC's answer to this node's join request. If accepted, confirms the join with the resource history.
    /// If rejected, exits.
    pub(crate) fn handle_welcome(&mut self, header: &Header<'_>, message: &Document) {
        const FUNCTION: &str = "do_cl_join_finalize_respond";
        let number = message.integer(message.root(), JOIN_ID).unwrap_or(-1);
        if message.attribute(message.root(), task::WELCOME) != Some("true") {
            let text = format!("Shutting down because cluster join with leader {} failed", header.sender);
            self.log(Level::Error, FUNCTION, text);
            return self.exit(FATAL);
        }
        if !matches!(self.state, State::Pending | State::Member) && !self.leads {
            return;
        }
        if !self.accept_leader(header.sender, header.version) {
            return self.look_for_leader("I_JOIN_RESULT");
        }
        self.record_if_dc_is_leaving(message);
        self.set_node_attribute(&self.own.name.clone(), "#feature-set", Some(FEATURE_SET));
        if !std::mem::replace(&mut self.join.has_joined, true) && !self.stop.is_requested() {
            self.set_start_state();
        }
        let leader = header.sender.to_owned();
        let mut answer = self.new_message(task::CONFIRM, part::LEADER, part::CONTROLLER, Some(&leader));
        let root = answer.root();
        answer.set_attribute(root, JOIN_ID, &number.to_string());
        let (state, node) = self.own_history();
        add_data(&mut answer, &state, node);
        self.send(answer);
        if !self.leads {
            self.enter_state(State::Member, "I_NOT_DC");
            self.fencing.forget_former_leaders();
            self.repeat_stop_request();
        }
    }

    /// Writes this node's permanent attribute `standby` if `PCMK_node_start_state` is `standby` or `online`.
    fn set_start_state(&mut self) {
        let standby = match self.settings.start_state.as_deref() {
            Some("standby") => "on",
            Some("online") => "off",
            _ => return,
        };
        let id = self.own.node.to_string();
        let text = format!("Forcing node {} to join with standby={standby} per configured environment", self.own.name);
        self.log(Level::Notice, "set_join_state", text);
        let mut nodes = Document::new("nodes");
        let root = nodes.root();
        let node = append(&mut nodes, root, "node", &[("id", &id)]);
        let set_id = format!("nodes-{id}");
        let set = append(&mut nodes, node, "instance_attributes", &[("id", &set_id)]);
        let pair = format!("{set_id}-standby");
        append(&mut nodes, set, "nvpair", &[("id", &pair), ("name", "standby"), ("value", standby)]);
        self.write_cib("the node's start state", modify("nodes", nodes, CallOptions::CAN_CREATE));
    }

    /// Creates this node's `node_state` with its resource history. Returns the document and that element.
    fn own_history(&self) -> (Document, NodeId) {
        let mut status = Document::new(STATUS);
        let root = status.root();
        let id = self.own.node;
        let peer = self.peers.0.get(&id).cloned().unwrap_or_default();
        let fields = Fields::CLUSTER | Fields::PEER;
        let state = crate::cib::append_state(&mut status, root, id, &peer, fields, "controld_query_executor_state");
        let resources = append_history(&mut status, state, &id.to_string());
        self.append_histories(&mut status, resources);
        (status, state)
    }

    /// Replaces a node's history in the CIB with the one in its join confirmation, as the DC. Ignores confirmations
    /// that are out of sequence.
    pub(crate) fn handle_confirmation(&mut self, header: &Header<'_>, message: &Document) {
        let number = message.integer(message.root(), JOIN_ID).unwrap_or(-1);
        let sender = header.sender.to_owned();
        let peer = self.peers.find_mut(&sender).filter(|peer| peer.progress == Progress::Finalized);
        let (Some(peer), Some(state)) = (peer.filter(|_| number == self.join.number), data_in(message)) else {
            let text = format!("Ignoring out-of-sequence join-{number} confirmation from {sender}");
            return self.log(Level::Info, "do_dc_join_ack", text);
        };
        peer.progress = Progress::Confirmed;
        let path = state_path(&sender);
        let mut old = if self.options.locks_at_shutdown {
            format!("{path}//lrm_rsc_op|{path}//lrm_resource[not(@shutdown-lock)]")
        } else {
            format!("{path}/lrm")
        };
        // the CIB may still have the request of an earlier controller. One that wants to stop asks again after its join
        if !peer.is_leaving {
            old = format!("{old}|{path}/transient_attributes/*/nvpair[@name='{}']", stop::ATTRIBUTE);
        }
        self.call_cib(Call::Delete(format!("the former history of {sender}")), delete(old, AS_DC));
        let mut status = Document::new(STATUS);
        let root = status.root();
        if self.is_local_node(&sender) {
            // operations may have ended since this node confirmed its join
            let (own, node) = self.own_history();
            status.insert_copy(root, None, &own, node);
        } else {
            status.insert_copy(root, None, message, state);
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
        let Some(peer) = self.peers.0.get_mut(&id) else { return };
        let is_storing = |call: &Call| matches!(call, Call::Join(host) if host.eq_ignore_ascii_case(&peer.name));
        if peer.progress == Progress::Finalized || (peer.progress == Progress::Confirmed && self.calls.has(is_storing))
        {
            peer.progress = Progress::None;
            self.send_join_offers();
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
        self.write_quorum();
        // the former DC may have got the request
        self.stop.forget_request();
        self.repeat_stop_request();
        self.request_plan("I_FINALIZED");
    }

    /// Sets a node's transient attribute through the attribute daemon. `None` removes it.
    pub(crate) fn set_node_attribute(&mut self, host: &str, name: &str, value: Option<&str>) {
        self.set_node_attributes(host, &[(name, value)]);
    }

    /// Sets several transient attributes of a node with one request to the attribute daemon. `None` removes a value.
    pub(crate) fn set_node_attributes(&mut self, host: &str, values: &[(&str, Option<&str>)]) {
        let change = |(name, value): &(&str, Option<&str>)| Change {
            task: Some(Task::Update),
            name: Some((*name).to_owned()),
            value: value.map(str::to_owned),
            host: Some(host.to_owned()),
            is_remote: self.remotes.has(host),
            ..Change::default()
        };
        let changes: Vec<Change> = values.iter().map(change).collect();
        self.add_action(crate::Action::SetAttributes(attributes::update(&changes)));
    }
}

/// Returns whether the sender of a message acts as the DC.
pub(crate) fn is_from_dc(header: &Header<'_>) -> bool {
    header.from == controller::part::LEADER
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_may_be_newer_than_the_dc() {
        for (leader, member, fits) in [
            ("3.16.1", "3.16.1", true),
            ("3.16.1", "3.20.0", true),
            ("3.20.0", "3.16.1", false),
            ("4.0.0", "3.16.1", false),
        ] {
            assert_eq!(can_join(leader, member), fits, "{leader} {member}");
        }
    }
}
