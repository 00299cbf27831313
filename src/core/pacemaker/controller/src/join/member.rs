//! A member's side of a join. The DC's own node takes part in the same way.

use super::{IS_RESTARTED, REFUSALS_MAX, can_join};
use crate::{
    Controller, State,
    cib::{Call, Fields, NODE_STATE, STATUS, append, append_history, append_state, descendants, modify, query},
    peers::Entry,
    timers::Timer,
};
use core_messages::{
    attributes::FEATURE_SET_ATTRIBUTE,
    cib::{CallOptions, FEATURE_SET},
    controller::{FEATURES, Header, IS_LEAVING, JOIN_ID, add_data, part, task},
    exit::FATAL,
};
use core_types::Level;
use core_xml::{Document, NodeId};

/// Name of the permanent node attribute that `PCMK_node_start_state` sets.
const STANDBY: &str = "standby";

impl Controller {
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
        self.join.withdraw_confirmation();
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

    /// Handles the DC's answer to this node's join request. If accepted, sets the start state and confirms the join.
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
        self.join.unconfirmed = Some(number);
        if self.calls.has(|call| matches!(call, Call::ReadStartState | Call::WriteStartState)) {
            return;
        }
        if self.join.has_joined || self.stop.is_requested() || self.start_standby().is_none() {
            return self.confirm_join();
        }
        let id = self.own.node;
        let path =
            format!("//nodes/node[@id='{id}']|//{NODE_STATE}[@id='{id}']//nvpair[@name='{FEATURE_SET_ATTRIBUTE}']");
        self.call_cib(Call::ReadStartState, query(Some(&path), CallOptions::XPATH));
    }

    /// Confirms the join that this node was accepted in, with the resource history.
    pub(crate) fn confirm_join(&mut self) {
        let (Some(number), Some((leader, _))) = (self.join.unconfirmed.take(), self.leader.clone()) else { return };
        self.join.has_joined = true;
        self.set_node_attribute(&self.own.name.clone(), FEATURE_SET_ATTRIBUTE, Some(FEATURE_SET));
        self.jobs.forget_report();
        self.report_load();
        let mut answer = self.new_message(task::CONFIRM, part::LEADER, part::CONTROLLER, Some(&leader));
        let root = answer.root();
        answer.set_attribute(root, JOIN_ID, &number.to_string());
        answer.set_attribute(root, IS_RESTARTED, &self.settings.is_restarted.to_string());
        let status = self.own_states();
        for state in status.elements(status.root()) {
            add_data(&mut answer, &status, state);
        }
        self.send(answer);
        if !self.leads {
            self.enter_state(State::Member, "I_NOT_DC");
            self.fencing.forget_former_leaders();
            self.repeat_stop_request();
        }
    }

    /// Returns the value of `standby` that `PCMK_node_start_state` demands, if any. Warns about an unknown state.
    fn start_standby(&mut self) -> Option<&'static str> {
        let state = self.settings.start_state.as_deref()?;
        match state.to_ascii_lowercase().as_str() {
            "standby" => Some("on"),
            "online" => Some("off"),
            "default" => None,
            _ => {
                let text = format!("Unrecognized start state '{state}', using 'default' ({})", self.own.name);
                self.log(Level::Warning, "set_join_state", text);
                None
            }
        }
    }

    /// Sets `standby` in the pairs that this node has for it, or else in a new one. The join is confirmed afterwards, so that
    /// nothing starts here before. `found` has the node's entry in the CIB, and [`FEATURE_SET_ATTRIBUTE`] if the node
    /// has joined since its start.
    pub(crate) fn write_start_state(&mut self, found: Option<&Document>) {
        let empty = Document::new("nodes");
        let found = found.unwrap_or(&empty);
        let named = |name: &'static str| {
            descendants(found, found.root(), "nvpair").filter(move |pair| found.attribute(*pair, "name") == Some(name))
        };
        // users may have changed the state before this controller's predecessor crashed
        let is_set = self.settings.is_restarted && named(FEATURE_SET_ATTRIBUTE).next().is_some();
        let Some(standby) = self.start_standby().filter(|_| !is_set) else { return self.confirm_join() };
        let text = format!("Forcing node {} to join with standby={standby} per configured environment", self.own.name);
        self.log(Level::Notice, "set_join_state", text);
        let id = self.own.node.to_string();
        let with_set = |pair: NodeId| {
            let set = found.parent(pair).filter(|set| found.name(*set) == Some("instance_attributes"))?;
            Some((found.id(set)?.to_owned(), found.id(pair)?.to_owned()))
        };
        let mut pairs: Vec<(String, String)> = named(STANDBY).filter_map(with_set).collect();
        if pairs.is_empty() {
            pairs.push((format!("nodes-{id}"), format!("nodes-{id}-{STANDBY}")));
        }
        let mut nodes = Document::new("nodes");
        let root = nodes.root();
        let node = append(&mut nodes, root, "node", &[("id", &id), ("uname", &self.own.name)]);
        for (set, pair) in &pairs {
            let set = append(&mut nodes, node, "instance_attributes", &[("id", set)]);
            append(&mut nodes, set, "nvpair", &[("id", pair), ("name", STANDBY), ("value", standby)]);
        }
        self.call_cib(Call::WriteStartState, modify("nodes", nodes, CallOptions::CAN_CREATE));
    }

    /// Creates a status section with the states and histories of this node and its remote nodes.
    pub(super) fn own_states(&self) -> Document {
        const ORIGIN: &str = "controld_query_executor_state";
        let mut status = Document::new(STATUS);
        let own = self.peers.get(self.own.node).expect("the local node is never removed");
        let (entry, fields) = (Entry::of(own), Fields::CLUSTER | Fields::PEER);
        let state = append_state(&mut status, &entry, own, fields, ORIGIN);
        let resources = append_history(&mut status, state, &entry.id);
        self.append_histories(&self.own.name, &mut status, resources);
        self.append_remote_states(&mut status, ORIGIN);
        status
    }
}
