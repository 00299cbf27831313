//! Requests to executors, from the DC and from clients.

use super::{Agent, Asker, Deletion, Finished, Operation};
use crate::{
    Controller,
    cib::{Call, delete, history_path, state_path},
};
use core_agents::{ExecStatus, ocf};
use core_messages::{
    DAEMON_USER,
    cib::{CallOptions, CibError},
    controller::{Header, data_in, part, task, user_of},
};
use core_types::Level;
use core_xml::{Document, NodeId};

/// Returns whether a user may do what only the cluster's administrators may do.
fn is_privileged(user: Option<&str>) -> bool {
    user.is_none_or(|user| matches!(user, "" | "root" | DAEMON_USER))
}

impl Controller {
    /// Reads an operation in a request. The default node is this one.
    fn read_operation(&self, message: &Document, data: Option<NodeId>, task: &str) -> Option<Operation> {
        Operation::read(message, data?, task, &self.node_in(message, data))
    }

    /// Returns the node that a request is for: this one, or a remote node.
    fn node_in(&self, message: &Document, data: Option<NodeId>) -> String {
        let named = data.and_then(|data| message.attribute(data, "on_node"));
        named.filter(|node| !self.is_own(node)).unwrap_or(&self.own.name).to_owned()
    }

    /// Handles a request to an executor.
    pub(crate) fn invoke(&mut self, message: &Document) {
        const FUNCTION: &str = "do_lrm_invoke";
        let Some(header) = Header::of(message) else { return };
        let is_of_leader = header.from == part::TRANSITION;
        let data = data_in(message);
        let operation = data.and_then(|data| message.attribute(data, "operation")).unwrap_or_default();
        let asker = Asker {
            part: header.from.to_owned(),
            host: Some(header.sender.to_owned()).filter(|sender| !is_of_leader && !sender.is_empty()),
        };
        if is_of_leader && !self.is_led_by(header.sender) {
            let text = format!("Refusing {operation} from {}, which is not the DC", header.sender);
            self.log(Level::Warning, FUNCTION, text);
            // the sender may win the election that is in progress, and would then wait for the result
            if let Some(operation) = self.read_operation(message, data, operation) {
                self.refuse_operation(operation, "Ordered by a node that is not the DC");
            }
            return;
        }
        match (header.task, operation) {
            (task::FAIL, _) => self.fail_resource(&asker, message, data),
            (task::REPROBE, _) | (_, task::REPROBE) => {
                let node = self.node_in(message, data);
                self.probe_again(&node, &asker);
            }
            (task::DELETE, _) | (_, "delete") => self.delete_resource(asker, message, data),
            (_, "cancel") => self.cancel(&asker, message, data),
            (_, "") => {
                let text = format!("Invalid execution request: unknown command '{}'", header.task);
                self.log(Level::Error, FUNCTION, text);
            }
            (_, name) => match self.read_operation(message, data, name) {
                Some(operation) if !self.is_own(&operation.node) && !self.is_connected(&operation.node) => {
                    let text = format!("Failing {name} because there is no connection to {}", operation.node);
                    self.log(Level::Error, FUNCTION, text);
                    self.fail_without_connection(operation);
                }
                Some(operation) if operation.agent == Agent::default() => {
                    let text = format!("Invalid resource definition for {}", operation.resource);
                    self.log(Level::Error, FUNCTION, text);
                    let call = self.next_call(&operation);
                    let status = (ocf::NOT_CONFIGURED, ExecStatus::Error);
                    let reason = "Invalid resource definition";
                    let failed = Finished::without_agent(operation, call, status, reason, self.now.epoch);
                    self.report(&failed, None);
                }
                Some(operation) => {
                    let lock = data.and_then(|data| message.attribute(data, "shutdown-lock"));
                    let locked_since = lock.and_then(|since| since.parse().ok());
                    // nothing that the DC ordered before may run after this
                    for waiting in self.executor.metadata.take_waiting(Some(&operation)) {
                        self.refuse_operation(waiting, "Superseded by a later operation");
                    }
                    self.run_with_metadata(operation, locked_since);
                }
                None => self.log(Level::Error, FUNCTION, format!("Ignoring {name} without a resource")),
            },
        }
    }

    /// Drops what a former DC has ordered and has not begun.
    pub(crate) fn drop_former_orders(&mut self) {
        for waiting in self.executor.metadata.take_waiting(None) {
            self.refuse_operation(waiting, "Ordered by a former DC");
        }
    }

    /// Returns whether a node is the DC.
    fn is_led_by(&self, host: &str) -> bool {
        let is_known = self.leader.as_ref().is_some_and(|(leader, _)| leader.eq_ignore_ascii_case(host));
        is_known || (self.leads && self.is_own(host))
    }

    fn cancel(&mut self, asker: &Asker, message: &Document, data: Option<NodeId>) {
        let Some(request) = self.read_operation(message, data, "cancel") else { return };
        let number = |name: &str| request.meta(name).and_then(|text| text.parse::<i64>().ok());
        let interval = number("interval").and_then(|interval| u32::try_from(interval).ok()).unwrap_or(0);
        let call = number("call_id").and_then(|call| i32::try_from(call).ok()).filter(|call| *call > 0);
        let Some(task) = request.meta("operation").map(str::to_owned) else { return };
        let key = core_status::operation_key(&request.resource, &task, interval);
        let answer = Operation { task, interval, ..request };
        let deletion = Deletion { asker: asker.clone(), operation: answer.clone() };
        if !self.cancel_operation((&answer.node, &answer.resource), &key, call, true, Some(deletion)) {
            self.log(Level::Info, "do_lrm_cancel", format!("Nothing known about operation {key}"));
            self.erase(&answer, &key, call);
            self.acknowledge(asker, answer);
        }
    }

    /// Deletes a resource from its executor and from the CIB, if the CIB allows it to the user.
    fn delete_resource(&mut self, asker: Asker, message: &Document, data: Option<NodeId>) {
        let Some(operation) = self.read_operation(message, data, "delete") else { return };
        let number = self.executor.next();
        let path = history_path(&operation.node, &operation.resource);
        let mut check = delete(path, CallOptions::DRY_RUN);
        check.user = user_of(message).map(str::to_owned);
        self.executor.questions.insert(number, Deletion { asker, operation });
        self.call(Call::Permission(number), check);
    }

    /// Handles the CIB manager's answer whether a user may delete a resource's history. An error is a negative number.
    pub(crate) fn continue_deletion(&mut self, number: u32, result: Result<(), i32>) {
        let Some(deletion) = self.executor.questions.remove(&number) else { return };
        match result {
            Ok(()) => self.unregister(deletion),
            Err(rc) if rc == CibError::NotFound.rc() => self.unregister(deletion),
            Err(rc) => {
                let text = format!("Could not delete resource status of {} | rc={rc}", deletion.operation.resource);
                self.log(Level::Error, "controld_delete_resource_history", text);
                let refused = (ocf::INSUFFICIENT_PRIVILEGES, ExecStatus::Error);
                let answer = Finished::without_agent(deletion.operation, 0, refused, "", self.now.epoch);
                self.report(&answer, Some(&deletion.asker));
            }
        }
    }

    /// Ends the deletion of a resource.
    pub(super) fn finish_deletion(&mut self, deletion: Deletion, is_done: bool) {
        let Deletion { asker, operation } = deletion;
        let resource = operation.resource.clone();
        if is_done {
            self.forget(&operation.node, &resource);
            self.acknowledge(&asker, operation);
        } else {
            let failed = (ocf::UNKNOWN_ERROR, ExecStatus::Error);
            let answer = Finished::without_agent(operation, 0, failed, "", self.now.epoch);
            self.report(&answer, Some(&asker));
        }
        if asker.part != part::TRANSITION {
            self.note_refresh(&resource);
        }
    }

    /// Forgets a node's resource, and deletes its history.
    pub(super) fn forget(&mut self, node: &str, resource: &str) {
        if let Some(histories) = self.executor.histories.get_mut(node) {
            histories.remove(resource);
        }
        let is_kept = |operation: &Operation| operation.is_on_connection() || !operation.is_for(node, resource);
        self.executor.pending.retain(|_, pending| is_kept(&pending.operation));
        let (path, options) = (history_path(node, resource), self.history_options());
        self.delete(format!("the history of {resource}"), path, options);
    }

    /// Changes the configuration after a user has cleaned up, so that all nodes notice it.
    pub(crate) fn note_refresh(&mut self, resource: &str) {
        self.log(
            Level::Debug,
            "controld_trigger_delete_refresh",
            format!("Triggering a refresh after cleaning {resource}"),
        );
        let now = self.now.epoch.to_string();
        self.write_property("last-lrm-refresh", &now);
    }

    /// Records a failure that a user wants to see the consequences of.
    fn fail_resource(&mut self, asker: &Asker, message: &Document, data: Option<NodeId>) {
        let Some(mut operation) = self.read_operation(message, data, "asyncmon") else { return };
        (operation.key, operation.interval) = (None, 0);
        let call = self.next_call(&operation);
        let (code, status, reason) = if !is_privileged(user_of(message)) {
            (ocf::INSUFFICIENT_PRIVILEGES, ExecStatus::Error, "Unprivileged user cannot fail resources")
        } else if operation.agent == Agent::default() {
            (ocf::UNKNOWN_ERROR, ExecStatus::Error, "Cannot fail unknown resource")
        } else {
            let failure = (ocf::UNKNOWN_ERROR, ExecStatus::Done);
            let failed = Finished::without_agent(operation.clone(), call, failure, "Simulated failure", self.now.epoch);
            self.finish(failed, None);
            // the request itself succeeded
            (ocf::OK, ExecStatus::Done, "")
        };
        let answer = Finished::without_agent(operation, call, (code, status), reason, self.now.epoch);
        self.report(&answer, Some(asker));
    }

    /// Forgets what runs on a node, so that the DC probes all of its resources again. Connections to remote nodes stay open, but the
    /// resources there are probed, too.
    fn probe_again(&mut self, node: &str, asker: &Asker) {
        const FUNCTION: &str = "handle_reprobe_op";
        self.log(Level::Notice, FUNCTION, "Forcing the status of all resources to be redetected");
        let remote = if self.is_own(node) { self.connected_nodes() } else { Vec::new() };
        for node in remote.iter().map(String::as_str).chain([node]) {
            for resource in self.executor.histories.remove(node).unwrap_or_default().into_keys() {
                self.cancel_recurring(node, &resource);
            }
            let path = format!("{}/lrm", state_path(node));
            self.delete(format!("the history of {node}"), path, CallOptions::empty());
            self.set_attribute(node, "probe_complete", None);
        }
        if !matches!(asker.part.as_str(), part::TRANSITION | "pengine") {
            let answer = self.message(task::INVOKE, &asker.part, part::EXECUTOR, asker.host.as_deref());
            self.route(answer, true);
        }
    }

    /// Removes the record of a resource's last failure on a node.
    pub(crate) fn clear_failure(&mut self, node: &str, resource: &str, key: Option<&str>) {
        let entry = core_status::operation_key(resource, "last_failure", 0);
        let only = key.map(|key| format!(" and @operation_key='{key}'")).unwrap_or_default();
        let path = format!("{}/lrm_rsc_op[@id='{entry}'{only}]", history_path(node, resource));
        self.delete(format!("the last failure of {resource}"), path, CallOptions::empty());
        if let Some(history) = self.executor.history_mut(node, resource) {
            let is_meant = |failed: &Finished| key.is_none_or(|key| failed.operation.key() == key);
            if history.failed.as_ref().is_some_and(is_meant) {
                history.failed = None;
            }
        }
    }

    /// Returns the resources that may still run on this node.
    pub(crate) fn active_resources(&self) -> Vec<&str> {
        let own = self.executor.histories.get(&self.own.name).into_iter().flatten();
        let active = own.filter(|(_, history)| history.is_active());
        active.map(|(id, _)| id.as_str()).collect()
    }
}
