//! Requests of clients such as `crm_resource`, `crm_node` and `crmadmin`.

use crate::{
    Controller,
    cib::{Call, append, delete},
};
use core_messages::{
    attributes::Failures,
    cib::CallOptions,
    controller::{Header, TRANSITION_KEY, add_data, data_in, part, reply, set_sender, task, user_of},
};
use core_status::operation_key;
use core_types::Level;
use core_values::pairs_in;
use core_xml::Document;
use std::collections::BTreeMap;

impl Controller {
    /// Routes a reply with `content` to the sender of a request. `origin` is the reference's function that creates it.
    fn send_reply(&mut self, request: &Document, content: &Document, origin: &str) {
        let mut answer = reply(request, origin, content);
        set_sender(&mut answer, &self.own.name);
        self.route(answer, true);
    }

    /// Answers with this controller's state.
    pub(crate) fn answer_ping(&mut self, header: &Header<'_>, request: &Document) {
        let state = self.state.name();
        self.log(Level::Notice, "handle_ping", format!("Current ping state: {state}"));
        let mut pong = Document::new("ping_response");
        let root = pong.root();
        for (name, value) in [("crm_subsystem", header.to), ("crmd_state", state), ("result", "ok")] {
            pong.set_attribute(root, name, value);
        }
        self.send_reply(request, &pong, "handle_ping");
    }

    /// Answers with the nodes that this controller knows.
    pub(crate) fn answer_node_list(&mut self, request: &Document) {
        let mut nodes = Document::new("nodes");
        let root = nodes.root();
        for peer in self.peers.iter() {
            let attributes = [("id", &*peer.id().to_string()), ("uname", peer.name()), ("in_ccm", peer.state_name())];
            append(&mut nodes, root, "node", &attributes);
        }
        self.send_reply(request, &nodes, "handle_node_list");
    }

    /// Answers with a node's id, name and state. The default is this node.
    pub(crate) fn answer_node_info(&mut self, request: &Document) {
        let root = request.root();
        let id = request.integer(root, "id").and_then(|id| u32::try_from(id).ok()).filter(|id| *id > 0);
        let found = match (id, request.attribute(root, "uname")) {
            (Some(id), _) => self.peers.get(id),
            (None, Some(name)) => self.peers.find(name),
            (None, None) => self.peers.get(self.own.node),
        };
        let mut info = Document::new("node");
        let node = info.root();
        let quorum = if self.has_quorum { "true" } else { "false" };
        let mut attributes = vec![("crm_subsystem", part::CONTROLLER.to_owned()), ("have-quorum", quorum.to_owned())];
        let remote = request.attribute(root, "uname").and_then(|name| self.remotes.find(self.remote_name(name)?));
        if let Some((name, is_up)) = remote {
            let state = if is_up { "member" } else { "lost" };
            let values = [("uuid", name), ("uname", name), ("crmd", state), ("remote_node", "true")];
            attributes.extend(values.map(|(name, value)| (name, value.to_owned())));
        } else if let Some(peer) = found {
            let id = peer.id().to_string();
            attributes.extend([("id", id.clone()), ("uuid", id), ("uname", peer.name().to_owned())]);
            attributes.extend([("crmd", peer.state_name().to_owned()), ("remote_node", "false".to_owned())]);
        }
        for (name, value) in attributes {
            info.set_attribute(node, name, &value);
        }
        self.send_reply(request, &info, "handle_node_info_request");
    }

    /// Removes a node from the known ones (`crm_node --remove`). Forwards a local client's request to all controllers.
    pub(crate) fn handle_forget(&mut self, header: &Header<'_>, message: &Document) {
        let id = message.integer(message.root(), "id").and_then(|id| u32::try_from(id).ok()).filter(|id| *id > 0);
        let name = message.attribute(message.root(), "uname").map(str::to_owned);
        if header.sender.is_empty() {
            let mut order = self.new_message(task::FORGET_NODE, part::CONTROLLER, part::CONTROLLER, None);
            let root = order.root();
            for attribute in ["id", "uname"] {
                if let Some(value) = message.attribute(message.root(), attribute) {
                    order.set_attribute(root, attribute, value);
                }
            }
            self.send(order);
        }
        self.forget_node(id, name.as_deref());
    }

    /// Handles `clear_failcount`: clears a resource's fail counts on a node through the attribute daemon, and deletes
    /// its last failure from the history.
    pub(crate) fn clear_failures(&mut self, message: &Document) {
        let Some(data) = data_in(message) else { return };
        let resource = message.child(data, Some("primitive")).and_then(|resource| message.id(resource));
        let host = message.attribute(data, "on_node").map(str::to_owned);
        let (Some(resource), Some(host)) = (resource.map(str::to_owned), host) else {
            return self.log(
                Level::Warning,
                "handle_failcount_op",
                "Ignoring clear_failcount without resource or node",
            );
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
        let key = operation.map(|operation| operation_key(&resource, operation, interval));
        self.add_action(crate::Action::SetAttributes(failures.document()));
        self.delete_last_failure(&host, &resource, key.as_deref());
    }

    /// Deletes a resource from the executor, or only its history from the CIB.
    pub(crate) fn handle_deletion(&mut self, header: &Header<'_>, message: &Document) {
        let Some(data) = data_in(message) else { return };
        if message.attribute(data, "mode") != Some("cib") {
            return self.handle_executor_request(message);
        }
        let resource = message.child(data, Some("primitive")).and_then(|resource| message.id(resource));
        let (Some(resource), Some(host)) = (resource, message.attribute(data, "on_node")) else { return };
        let mut command = delete(self.history_path(host, resource), CallOptions::empty());
        command.user = user_of(message).map(str::to_owned);
        self.call_cib(Call::Delete(format!("the history of {resource} on {host}")), command);
        let (resource, is_of_leader) = (resource.to_owned(), header.from == part::TRANSITION);
        self.report_deletion(header, message, &resource);
        if !is_of_leader {
            self.update_last_refresh(&resource);
        }
    }

    /// Sends the requester a successful result for the deletion of a resource's history.
    fn report_deletion(&mut self, header: &Header<'_>, message: &Document, resource: &str) {
        let data_key = data_in(message).and_then(|data| message.attribute(data, TRANSITION_KEY));
        let key = message.attribute(message.root(), TRANSITION_KEY).or(data_key).map(str::to_owned);
        let host = Some(header.sender).filter(|sender| !sender.is_empty() && header.from != part::TRANSITION);
        let answer = self.deletion_result(resource, key);
        let mut reply = self.new_message(task::INVOKE, header.from, part::EXECUTOR, host);
        if let Some(state) = answer.child(answer.root(), None) {
            add_data(&mut reply, &answer, state);
        }
        self.route(reply, true);
    }
}
