//! Whether remote nodes are up: the DC and the owner of a connection know it, and the CIB has it.

use super::remotes::Remotes;
use crate::{
    cib::{append, append_history, modify},
    context::Context,
    decision::{Decision, RemoteDecision},
    diff::{ARRIVAL_ORIGIN, REMOTE_UP},
    executor::Executor,
    interface::{Action, Alert, Greeting},
    leadership::Leadership,
    message::Message,
    node_entries::{delete_state, former_history_path},
    remote_nodes::{CONNECTION_HOST, RemoteState},
    start_state::write_remote_start_state,
    transition::Run,
};
use core_cib_model::status::{
    names::{DEBUG_ORIGIN, IN_CCM, NODE_FENCED, NODE_STATE, REMOTE_NODE, STATUS, TRANSIENT_ATTRIBUTES, UNAME},
    parse_membership,
};
use core_messages::{
    attributes::{self, Task},
    cib::CallOptions,
    controller::{part, task},
};
use core_peers::Host;
use core_types::{Change, Level};
use core_xml::{Document, Element};

/// The state of a node that is up.
const UP: [(&str, &str); 2] = [(IN_CCM, "true"), (NODE_FENCED, "0")];

impl RemoteState {
    /// Reads a report. Returns `None` if it is incomplete.
    pub(crate) fn read(message: &Document) -> Option<RemoteState> {
        let is_up = message.attribute(message.root(), IN_CCM).map(parse_membership)?;
        let host = message.attribute(message.root(), CONNECTION_HOST).map(str::to_owned);
        Some(RemoteState { node: message.id(message.root())?.to_owned(), is_up, host })
    }

    /// Creates the report: for all controllers if they need the connection's host, or else for another node that is the DC.
    fn message(&self, leadership: &Leadership, context: &Context) -> Option<Message> {
        let message = if context.settings.release.has(Change::RemoteAttributesOutliveHost) {
            let message = Message::to_all(task::REMOTE_STATE);
            self.host.iter().fold(message, |message, host| message.with(CONNECTION_HOST, host))
        } else {
            let dc = leadership.dc().filter(|_| !context.leads)?;
            Message::new(task::REMOTE_STATE, part::LEADER, part::CONTROLLER, Some(&dc.name))
        };
        Some(message.with("id", &self.node).with(IN_CCM, self.is_up))
    }
}

fn bool_text(is_set: bool) -> &'static str {
    if is_set { "true" } else { "false" }
}

/// Appends a remote node's `node_state` with further XML attributes to a status section, and returns it.
fn append_remote_state(status: &mut Document, node: &str, attributes: &[(&str, &str)], origin: &str) -> Element {
    let all = [&[(REMOTE_NODE, "true"), ("id", node), (UNAME, node)], attributes, &[(DEBUG_ORIGIN, origin)]].concat();
    append(status, status.root(), NODE_STATE, &all)
}

impl Remotes {
    /// Appends the states and histories of this controller's remote nodes to a status section, for a join. The CIB may have
    /// lost them just like those of this node.
    pub(crate) fn append_remote_states(
        &self,
        status: &mut Document,
        origin: &str,
        executor: &Executor,
        context: &Context,
    ) {
        for node in self.nodes_with_history(context) {
            let state = append_remote_state(status, &node, &UP, origin);
            let resources = append_history(status, state, &node);
            executor.append_histories(&node, status, resources, context);
        }
    }
}

/// Records a newly connected remote node as up, in the CIB and at the DC. Its history is deleted, so that it is probed.
/// Its attributes stay only if nothing but the host of its last connection has failed.
pub(super) fn record_remote_up(node: &str, greeting: &Greeting, context: &mut Context) {
    context.log(Level::Info, "remote_node_up", format!("Announcing Pacemaker Remote node {node}"));
    let release = context.settings.release;
    let uptime = greeting.uptime.filter(|_| release.has(Change::RemoteAttributesOutliveHost));
    let options = context.history_options();
    let mut old = vec![former_history_path(node, context)];
    if !uptime.is_some_and(|uptime| context.remote_nodes.has_outlived_host(node, uptime, context.now.monotonic)) {
        forget_attributes(node, context);
        old.push(format!("{}/{TRANSIENT_ATTRIBUTES}", context.state_path(node)));
    }
    context.delete_from_cib(format!("the former state of {node}"), old.join("|"), options);
    if let Some(state) = greeting.start_state.as_deref().filter(|_| release.has(Change::RemoteStartState)) {
        write_remote_start_state(node, state, context);
    }
    context.remote_nodes.add(node);
    // the attribute daemon learns from this that the node is a remote one
    context.set_node_attribute(node, "probe_complete", None);
    let host = Some(context.own.name.clone());
    context.decide(RemoteDecision::Report(RemoteState {
        node: node.to_owned(),
        is_up: true,
        host: host.map(String::from),
    }));
    write_remote_state(node, &UP, ARRIVAL_ORIGIN, context);
}

/// Records a remote node as down, in the CIB and at the DC, and deletes its attributes. Its history stays.
pub(super) fn record_remote_down(node: &str, context: &mut Context) {
    forget_attributes(node, context);
    let path = format!("{}/{TRANSIENT_ATTRIBUTES}", context.state_path(node));
    context.delete_from_cib(format!("the transient attributes of {node}"), path, context.history_options());
    announce_down(node, context);
}

/// Records a guest as down that was fenced with its host, and deletes its attributes and its history.
pub(crate) fn record_fenced_guest(node: &str, context: &mut Context) {
    context.decide(Decision::RecordFencing(node.into()));
    forget_attributes(node, context);
    delete_state(node, context.history_options(), context);
    announce_down(node, context);
}

/// Reports a remote node as down, to the DC and in the CIB.
fn announce_down(node: &str, context: &mut Context) {
    context.decide(RemoteDecision::Report(RemoteState { node: node.to_owned(), is_up: false, host: None }));
    write_remote_state(node, &[(IN_CCM, "false")], "remote_node_down", context);
}

/// Makes the attribute daemons remove all values of a node.
fn forget_attributes(node: &str, context: &mut Context) {
    context.add_action(Action::SetAttributes(attributes::command(Task::RemovePeer, Some(node))));
}

/// Stores whether a remote node is up, and notifies the other controllers that need to know.
pub(crate) fn report_remote(state: &RemoteState, run: &Run, leadership: &Leadership, context: &mut Context) {
    set_remote_state(&state.node, state.is_up, run, context);
    context.remote_nodes.set_host(&state.node, state.host.as_deref(), context.now.monotonic);
    if let Some(message) = state.message(leadership, context) {
        context.send(message);
    }
}

/// Handles the report of another controller about a remote node. Only the DC records whether the node is up. `None` stands for
/// an invalid report.
pub(crate) fn handle_remote_state(sender: &str, state: Option<RemoteState>, run: &Run, context: &mut Context) {
    match state {
        // this controller has applied its own report, and may know better by now
        Some(_) if context.is_local_node(sender) => {}
        Some(RemoteState { node, is_up, host }) => {
            context.remote_nodes.set_host(&node, host.as_deref(), context.now.monotonic);
            if context.leads {
                set_remote_state(&node, is_up, run, context);
            }
        }
        None => {
            let text = format!("Ignoring invalid state of a remote node from {sender}");
            context.log(Level::Warning, "handle_remote_state", text);
        }
    }
}

/// Stores whether a remote node is up, and sends alerts if that has changed. The DC then writes it to the CIB, and
/// aborts the transition unless it expected the loss.
fn set_remote_state(node: &str, is_up: bool, run: &Run, context: &mut Context) {
    const FUNCTION: &str = "peer_update_callback";
    // A new connection erases the node's history, also if the loss of the former one's host was never reported as the node's.
    if is_up && context.leads {
        context.abort_transition(REMOTE_UP);
    }
    if !context.remote_nodes.set_up(node, is_up) {
        return;
    }

    let state = if is_up { "member" } else { "lost" };
    context.log(Level::Info, FUNCTION, format!("Remote node {node} is now {state}"));
    context.add_action(Action::Alert(Alert::Node { host: Host { node: 0, name: node.into() }, state }));
    if !context.leads {
        return;
    }
    if !is_up && run.expected_loss(node).is_none() {
        let text = format!("Stonith/shutdown of node {node} was not expected");
        context.log(Level::Warning, FUNCTION, text);
        context.abort_transition("Node failure");
        context.decide(Decision::FailActions { node: node.to_owned(), reason: "the node is offline" });
    }
    write_remote_state(node, &[(IN_CCM, bool_text(is_up))], FUNCTION, context);
}

/// Sets XML attributes of a remote node's `node_state` in the CIB. Creates the element if it is missing.
pub(super) fn write_remote_state(node: &str, attributes: &[(&str, &str)], origin: &str, context: &mut Context) {
    let mut status = Document::new(STATUS);
    append_remote_state(&mut status, node, attributes, origin);
    let options = context.history_options() | CallOptions::CAN_CREATE;
    context.write_cib(format!("the state of {node}"), modify(STATUS, status, options));
}

/// Records that a remote node was fenced, as the DC. It counts as up until its connection was closed.
pub(crate) fn record_fenced_remote(node: &str, context: &mut Context) {
    let now = context.now.epoch.to_string();
    write_remote_state(node, &[(NODE_FENCED, &now)], "send_stonith_update", context);

    // The attribute daemons keep the node's other values: its fence agent may have set one for the recovery.
    context.set_node_attribute(node, attributes::UNFENCED_ATTRIBUTE, None);
    delete_state(node, CallOptions::SCOPE_LOCAL, context);
}
