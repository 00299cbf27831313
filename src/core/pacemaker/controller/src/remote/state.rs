//! Whether remote nodes are up: the DC and the owner of a connection know it, and the CIB has it.

use crate::{
    Action, Alert, Controller,
    cib::{IS_REMOTE, NODE_STATE, ORIGIN, STATUS, append, append_history, elements_at, modify},
    executor::is_connection,
};
use core_messages::{
    attributes::{self, Task},
    cib::CallOptions,
    controller::{Header, data_in, part, task},
};
use core_peers::Host;
use core_types::Level;
use core_xml::{Document, NodeId};

/// Whether a node is a member of the cluster.
const IS_MEMBER: &str = "in_ccm";
/// When a remote node was fenced; 0 after it is back.
const FENCED: &str = "node_fenced";
/// The state of a node that is up.
const UP: [(&str, &str); 2] = [(IS_MEMBER, "true"), (FENCED, "0")];
const IN_MAINTENANCE: &str = "node_in_maintenance";

fn bool_text(is_set: bool) -> &'static str {
    if is_set { "true" } else { "false" }
}

/// Appends a remote node's `node_state` with further XML attributes to a status section, and returns it.
fn append_remote_state(status: &mut Document, node: &str, attributes: &[(&str, &str)], origin: &str) -> NodeId {
    let all = [&[(IS_REMOTE, "true"), ("id", node), ("uname", node)], attributes, &[(ORIGIN, origin)]].concat();
    append(status, status.root(), NODE_STATE, &all)
}

impl Controller {
    /// Appends the states and histories of this controller's remote nodes to a status section, for a join. The CIB may have
    /// lost them just like those of this node.
    pub(crate) fn append_remote_states(&self, status: &mut Document, origin: &str) {
        for node in self.nodes_with_history() {
            let state = append_remote_state(status, &node, &UP, origin);
            let resources = append_history(status, state, &node);
            self.append_histories(&node, status, resources);
        }
    }

    /// Records a newly connected remote node as up, in the CIB and at the DC. Deletes its former history and
    /// attributes.
    pub(super) fn record_remote_up(&mut self, node: &str) {
        self.log(Level::Info, "remote_node_up", format!("Announcing Pacemaker Remote node {node}"));
        self.forget_attributes(node);
        let options = self.history_options();
        self.delete_state(node, !self.options.has_probes, options);
        self.remotes.nodes.entry(node.to_owned()).or_default();
        // the attribute daemon learns from this that the node is a remote one
        self.set_node_attribute(node, "probe_complete", None);
        self.report_remote(node, true);
        self.write_remote_state(node, &UP, "remote_node_up");
    }

    /// Records a remote node as down, in the CIB and at the DC, and deletes its attributes. Deletes its history only if
    /// it was fenced.
    pub(super) fn record_remote_down(&mut self, node: &str, is_fenced: bool) {
        self.forget_attributes(node);
        let options = self.history_options();
        if is_fenced {
            self.delete_state(node, false, options);
        } else {
            let path = format!("{}/transient_attributes", self.state_path(node));
            self.delete_from_cib(format!("the transient attributes of {node}"), path, options);
        }
        self.report_remote(node, false);
        self.write_remote_state(node, &[(IS_MEMBER, "false")], "remote_node_down");
    }

    /// Makes the attribute daemons remove all values of a node.
    fn forget_attributes(&mut self, node: &str) {
        self.add_action(Action::SetAttributes(attributes::command(Task::RemovePeer, Some(node))));
    }

    /// Stores whether a remote node is up, and notifies the DC if that is another node.
    fn report_remote(&mut self, node: &str, is_up: bool) {
        self.set_remote_state(node, is_up);
        let Some((leader, _)) = self.leader.clone().filter(|_| !self.leads) else { return };
        let mut message = self.new_message(task::REMOTE_STATE, part::LEADER, part::CONTROLLER, Some(&leader));
        let root = message.root();
        message.set_attribute(root, "id", node);
        message.set_attribute(root, IS_MEMBER, bool_text(is_up));
        self.send(message);
    }

    /// Handles the report of another controller about a remote node, as the DC.
    pub(crate) fn handle_remote_state(&mut self, header: &Header<'_>, message: &Document) {
        let root = message.root();
        let is_up = message.attribute(root, IS_MEMBER).map(core_values::is_member);
        match (message.id(root).map(str::to_owned), is_up) {
            (Some(node), Some(is_up)) => self.set_remote_state(&node, is_up),
            _ => {
                let text = format!("Ignoring invalid state of a remote node from {}", header.sender);
                self.log(Level::Warning, "handle_remote_state", text);
            }
        }
    }

    /// Stores whether a remote node is up, and sends alerts if that has changed. The DC then writes it to the CIB, and
    /// aborts the transition unless it expected the loss.
    fn set_remote_state(&mut self, node: &str, is_up: bool) {
        const FUNCTION: &str = "peer_update_callback";
        if self.remotes.nodes.insert(node.to_owned(), is_up).unwrap_or_default() == is_up {
            return;
        }
        let state = if is_up { "member" } else { "lost" };
        self.log(Level::Info, FUNCTION, format!("Remote node {node} is now {state}"));
        self.add_action(Action::Alert(Alert::Node { host: Host { node: 0, name: node.to_owned() }, state }));
        if !self.leads {
            return;
        }
        if is_up {
            self.abort_transition("Pacemaker Remote node integrated");
        } else if self.expected_loss(node).is_none() {
            let text = format!("Stonith/shutdown of node {node} was not expected");
            self.log(Level::Warning, FUNCTION, text);
            self.abort_transition("Node failure");
            self.fail_actions_on(node, "the node is offline");
        }
        self.write_remote_state(node, &[(IS_MEMBER, bool_text(is_up))], FUNCTION);
    }

    /// Sets XML attributes of a remote node's `node_state` in the CIB. Creates the element if it is missing.
    fn write_remote_state(&mut self, node: &str, attributes: &[(&str, &str)], origin: &str) {
        let mut status = Document::new(STATUS);
        append_remote_state(&mut status, node, attributes, origin);
        let options = self.history_options() | CallOptions::CAN_CREATE;
        self.write_cib(format!("the state of {node}"), modify(STATUS, status, options));
    }

    /// Records that a remote node was fenced, as the DC. It counts as up until its connection was closed.
    pub(crate) fn record_fenced_remote(&mut self, node: &str) {
        let now = self.now.epoch.to_string();
        self.write_remote_state(node, &[(FENCED, &now)], "send_stonith_update");
        self.delete_state(node, false, CallOptions::SCOPE_LOCAL);
    }

    /// Records the guests in the `downed` list of a pseudo action as fenced. They went down with their host.
    pub(crate) fn record_fenced_guests(&mut self, document: &Document, action: NodeId) {
        let downed = document.child(action, Some("downed"));
        let nodes = downed.into_iter().flat_map(|downed| document.elements(downed));
        let names: Vec<String> = nodes.filter_map(|node| document.id(node).map(str::to_owned)).collect();
        names.iter().for_each(|name| self.record_remote_down(name, true));
    }

    /// Handles the DC's message about nodes that enter or leave maintenance mode.
    pub(crate) fn handle_maintenance_message(&mut self, message: &Document) {
        if let Some(action) = data_in(message) {
            self.handle_maintenance(message, action);
        }
    }

    /// Stores the maintenance mode of the remote nodes that an action lists, also in the CIB. Skips nodes that this
    /// controller is not connected to.
    pub(crate) fn handle_maintenance(&mut self, document: &Document, action: NodeId) {
        let list = document.child(action, Some("maintenance"));
        let nodes = list.into_iter().flat_map(|list| document.elements(list));
        let is_set = |node| document.integer(node, IN_MAINTENANCE).unwrap_or(0) != 0;
        let nodes: Vec<(String, bool)> =
            nodes.filter_map(|node| Some((document.id(node)?.to_owned(), is_set(node)))).collect();
        for (node, is_in_maintenance) in nodes {
            if !self.is_connected(&node) {
                continue;
            }
            if let Some(connection) = self.remotes.connections.get_mut(&node) {
                connection.is_in_maintenance = is_in_maintenance;
            }
            let value = if is_in_maintenance { "1" } else { "0" };
            self.write_remote_state(&node, &[(IN_MAINTENANCE, value)], "remote_ra_maintenance");
        }
    }

    /// Adds the remote nodes and guests in a CIB to the known ones, and removes those that it lacks. Known nodes keep
    /// their state.
    pub(crate) fn update_remotes_from_cib(&mut self, cib: &Document) {
        let mut found: Vec<(String, bool)> = Vec::new();
        for state in elements_at(cib, &[STATUS]) {
            let attribute = |name| cib.attribute(state, name);
            if let Some(id) = attribute("id").filter(|_| attribute(IS_REMOTE) == Some("true")) {
                found.push((id.to_owned(), attribute(IS_MEMBER).is_none_or(core_values::is_member)));
            }
        }
        for node in elements_at(cib, &["configuration", "resources"]).flat_map(|top| cib.walk(top).nodes()) {
            let attribute = |name| cib.attribute(node, name);
            let name = match cib.name(node) {
                Some("primitive") if is_connection(attribute("provider"), attribute("type")) => attribute("id"),
                Some("nvpair") if attribute("name") == Some("remote-node") => attribute("value"),
                _ => None,
            };
            found.extend(name.map(|name| (name.to_owned(), false)));
        }
        let is_known = |name: &String| found.iter().any(|(known, _)| known == name);
        self.remotes.nodes.retain(|name, _| is_known(name));
        for (name, is_up) in found {
            self.remotes.nodes.entry(name).or_insert(is_up);
        }
    }
}
