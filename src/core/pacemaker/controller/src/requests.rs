//! Requests of clients such as `crm_resource`, `crm_node` and `crmadmin`.

use crate::{
    cib::{Call, append, delete},
    context::Context,
    decision::Decision,
    executor::{Executor, update_last_refresh},
    fencing::Fencing,
    interface::Action,
    leadership::Leadership,
    message::Message,
    quorum::Quorum,
};
use core_cib_model::{status::names, values::pairs_in};
use core_messages::{
    attributes::Failures,
    cib::CallOptions,
    controller::{Header, TRANSITION_KEY, data_in, part, reply, set_sender, task, user_of},
};
use core_peers::Node;
use core_status::operation_key;
use core_types::Level;
use core_xml::Document;
use std::collections::BTreeMap;

/// Removes the node with this id, or else with this name, from the known nodes (`crm_node --remove`), unless it is
/// active. The administrator thereby says that nothing runs there.
pub(crate) fn forget_node(id: Option<u32>, name: Option<&str>, context: &mut Context) {
    let meant = match id {
        Some(id) => context.peers.get(id),
        None => name.and_then(|name| context.peers.find(name)),
    };
    if meant.is_some_and(|peer| peer.is_active()) {
        return;
    }

    let is_connected = |name: &str| context.remote_nodes.find(name).is_some_and(|(_, is_up)| is_up);
    if let Some(name) = meant.map(|peer| -> &str { peer.name() }).or(name)
        && !is_connected(name)
    {
        context.evidence.record_fencing(&name.into());
    }
    if let Some(id) = meant.map(Node::id) {
        context.peers.remove(id);
    }
}

/// Routes a reply with `content` to the sender of a request. `origin` is the reference's function that creates it.
fn send_reply(request: &Document, content: &Document, origin: &str, context: &mut Context) {
    let mut answer = reply(request, origin, content, context.settings.release);
    set_sender(&mut answer, &context.own.name);
    context.decide(Decision::Forward(answer));
}

/// Answers with this controller's state.
pub(crate) fn answer_ping(header: &Header<'_>, request: &Document, context: &mut Context) {
    send_reply(request, &describe_state(header, context), "handle_ping", context);
}

/// Returns the answer to a ping for a DC that is not elected yet. Clients recognise it by its missing sender.
pub(crate) fn reply_without_dc(header: &Header<'_>, request: &Document, context: &mut Context) -> Document {
    reply(request, "create_ping_reply", &describe_state(header, context), context.settings.release)
}

/// Returns the content of an answer to a ping, and logs it.
fn describe_state(header: &Header<'_>, context: &mut Context) -> Document {
    let state = context.state.name();
    context.log(Level::Notice, "handle_ping", format!("Current ping state: {state}"));
    let mut pong = Document::new("ping_response");
    let root = pong.root();
    for (name, value) in [("crm_subsystem", header.to), ("crmd_state", state), ("result", "ok")] {
        pong.set_attribute(root, name, value);
    }
    pong
}

/// Answers with the nodes that this controller knows.
pub(crate) fn answer_node_list(request: &Document, context: &mut Context) {
    let mut nodes = Document::new("nodes");
    let root = nodes.root();
    for peer in context.peers.iter() {
        let attributes = [("id", &*peer.id().to_string()), ("uname", peer.name()), (names::IN_CCM, peer.state_name())];
        append(&mut nodes, root, "node", &attributes);
    }
    send_reply(request, &nodes, "handle_node_list", context);
}

/// Answers with a node's id, name and state. The default is this node.
pub(crate) fn answer_node_info(request: &Document, quorum: &Quorum, context: &mut Context) {
    let root = request.root();
    let id = request.integer(root, "id").and_then(|id| u32::try_from(id).ok()).filter(|id| *id > 0);
    let found = match (id, request.attribute(root, "uname")) {
        (Some(id), _) => context.peers.get(id),
        (None, Some(name)) => context.peers.find(name),
        (None, None) => context.peers.get(context.own.node),
    };
    let mut info = Document::new("node");
    let node = info.root();
    let quorum = if quorum.has_quorum() { "true" } else { "false" };
    let mut attributes = vec![("crm_subsystem", part::CONTROLLER.to_owned()), ("have-quorum", quorum.to_owned())];
    let remote =
        request.attribute(root, "uname").and_then(|name| context.remote_nodes.find(context.remote_name(name)?));
    if let Some((name, is_up)) = remote {
        let state = if is_up { "member" } else { "lost" };
        let values = [("uuid", name), ("uname", name), ("crmd", state), (names::REMOTE_NODE, "true")];
        attributes.extend(values.map(|(name, value)| (name, value.to_owned())));
    } else if let Some(peer) = found {
        let id = peer.id().to_string();
        attributes.extend([("id", id.clone()), ("uuid", id), ("uname", peer.name().to_string())]);
        attributes.extend([("crmd", peer.state_name().to_owned()), (names::REMOTE_NODE, "false".to_owned())]);
    }
    for (name, value) in attributes {
        info.set_attribute(node, name, &value);
    }
    send_reply(request, &info, "handle_node_info_request", context);
}

/// Removes a node from the known ones (`crm_node --remove`). Forwards a local client's request to all controllers.
/// Resets the fencing failures of the name in any case.
pub(crate) fn handle_forget(header: &Header<'_>, message: &Document, fencing: &mut Fencing, context: &mut Context) {
    let id = message.integer(message.root(), "id").and_then(|id| u32::try_from(id).ok()).filter(|id| *id > 0);
    let name = message.attribute(message.root(), "uname").map(str::to_owned);
    if header.sender.is_empty() {
        let mut order = Message::to_all(task::FORGET_NODE);
        for attribute in ["id", "uname"] {
            if let Some(value) = message.attribute(message.root(), attribute) {
                order = order.with(attribute, value);
            }
        }
        context.send(order);
    }
    forget_node(id, name.as_deref(), context);
    if let Some(name) = name {
        fencing.forget_failures(&name);
    }
}

/// Handles `clear_failcount`: clears a resource's fail counts on a node through the attribute daemon, and deletes
/// its last failure from the history.
pub(crate) fn clear_failures(message: &Document, executor: &mut Executor, context: &mut Context) {
    let Some(data) = data_in(message) else { return };
    let resource = message.child(data, Some("primitive")).and_then(|resource| message.id(resource));
    let host = message.attribute(data, names::ON_NODE).map(str::to_owned);
    let (Some(resource), Some(host)) = (resource.map(str::to_owned), host) else {
        context.log(Level::Warning, "handle_failcount_op", "Ignoring clear_failcount without resource or node");
        return;
    };
    let meta: BTreeMap<&str, &str> = pairs_in(message, data).collect();
    let operation = meta.get("CRM_meta_clear_failure_op").copied();
    let interval: u32 = meta.get("CRM_meta_clear_failure_interval").and_then(|text| text.parse().ok()).unwrap_or(0);
    let failures = Failures {
        host: Some(host.clone()),
        resource: Some(resource.clone()),
        operation: operation.map(str::to_owned),
        interval: (interval > 0).then(|| format!("{interval}ms")),
        user: None,
        is_remote: message.attribute(data, "router_node").is_some(),
    };

    let scope = match operation {
        Some(operation) => format!("{} {operation}", failures.interval.as_deref().unwrap_or("nonrecurring")),
        None => "all operations".to_owned(),
    };
    let kind = if failures.is_remote { "Pacemaker Remote" } else { "cluster" };
    let text = format!("Asking attribute manager to clear failure of {scope} for {resource} on {kind} node {host}");
    context.log(Level::Info, "update_attrd_clear_failures", text);

    let key = operation.map(|operation| operation_key(&resource, operation, interval));
    context.add_action(Action::SetAttributes(failures.document()));
    executor.delete_last_failure(&host, &resource, key.as_deref(), context);
}

/// Deletes a resource from the executor, or only its history from the CIB.
pub(crate) fn handle_deletion(
    header: &Header<'_>,
    message: &Document,
    leadership: &Leadership,
    executor: &mut Executor,
    connected: &[String],
    context: &mut Context,
) {
    let Some(data) = data_in(message) else { return };
    if message.attribute(data, "mode") != Some("cib") {
        return executor.handle_executor_request(message, leadership, connected, context);
    }
    let resource = message.child(data, Some("primitive")).and_then(|resource| message.id(resource));
    let (Some(resource), Some(host)) = (resource, message.attribute(data, names::ON_NODE)) else { return };
    let mut command = delete(context.history_path(host, resource), CallOptions::empty());
    command.user = user_of(message).map(str::to_owned);
    context.call_cib(Call::Delete(format!("the history of {resource} on {host}")), command);
    let (resource, is_of_leader) = (resource.to_owned(), header.from == part::TRANSITION);
    report_deletion(header, message, &resource, executor, context);
    if !is_of_leader {
        update_last_refresh(&resource, context);
    }
}

/// Sends the requester a successful result for the deletion of a resource's history.
fn report_deletion(
    header: &Header<'_>,
    message: &Document,
    resource: &str,
    executor: &Executor,
    context: &mut Context,
) {
    let data_key = data_in(message).and_then(|data| message.attribute(data, TRANSITION_KEY));
    let key = message.attribute(message.root(), TRANSITION_KEY).or(data_key).map(str::to_owned);
    let host = Some(header.sender).filter(|sender| !sender.is_empty() && header.from != part::TRANSITION);
    let answer = executor.deletion_result(resource, key, context);
    context
        .decide(Decision::Route(Message::new(task::INVOKE, header.from, part::EXECUTOR, host).with_elements(answer)));
}
