//! Requests to executors, from the DC and from clients.

use super::{
    cancel::delete_history_entry,
    deletion::{delete_failure_entry, delete_history},
    history::History,
    state::{Executor, Request, Requester},
};
use crate::{
    context::Context,
    decision::Decision,
    leadership::Leadership,
    message::Message,
    operation::{Agent, Finished, Operation},
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::status::names::{LRM, ON_NODE};
use core_messages::{
    cib::CallOptions,
    controller::{Header, data_in, part, task, user_of},
    departure::Departure,
};
use core_peers::is_connection;
use core_status::Task;
use core_types::Level;
use core_xml::{Document, Element};

/// Returns whether a user is root or the cluster's user. A missing or empty name counts as privileged.
fn is_privileged(user: Option<&str>) -> bool {
    user.is_none_or(|user| user.is_empty() || core_messages::is_privileged(user))
}

impl Executor {
    /// Runs or cancels an operation, or fails, deletes or reprobes resources, as a request demands. Refuses actions of
    /// a transition whose sender is not the DC. `connected` has the remote nodes that this controller is connected to.
    pub(crate) fn handle_executor_request(
        &mut self,
        message: &Document,
        leadership: &Leadership,
        connected: &[String],
        context: &mut Context,
    ) {
        const FUNCTION: &str = "do_lrm_invoke";
        let Some(header) = Header::of(message) else { return };
        let is_of_leader = header.from == part::TRANSITION;
        let data = data_in(message);
        let operation = data.and_then(|data| message.attribute(data, "operation")).unwrap_or_default();
        let requester = Requester {
            part: header.from.to_owned(),
            host: Some(header.sender.to_owned()).filter(|sender| !is_of_leader && !sender.is_empty()),
        };
        if is_of_leader && !is_dc(header.sender, leadership, context) {
            let text = format!("Refusing {operation} from {}, which is not the DC", header.sender);
            context.log(Level::Warning, FUNCTION, text);
            // the sender may win the election that is in progress, and would then wait for the result
            if let Some(operation) = read_operation(message, data, Task::of(operation), context) {
                context.decide(Decision::RefuseOperation { operation, reason: "Ordered by a node that is not the DC" });
            }
            return;
        }
        match (header.task, Task::of(operation)) {
            (task::FAIL, _) => self.fail_resource(&requester, message, data, context),
            (task::REPROBE, _) | (_, Task::Reprobe) => {
                let node = target_node(message, data, context);
                let is_for_all = data.and_then(|data| message.attribute(data, ON_NODE)).is_none();
                let remote = if context.is_local_node(&node) {
                    self.refreshed_remotes(is_for_all, connected, context)
                } else {
                    Vec::new()
                };
                self.reprobe_node(&node, &requester, &remote, context);
            }
            (task::DELETE, _) | (_, Task::Delete) => {
                if let Some(operation) = read_operation(message, data, Task::Delete, context) {
                    self.begin_deletion(Request { requester, operation }, user_of(message), context);
                }
            }
            (_, Task::Cancel) => self.read_cancel_request(requester, message, data, context),
            _ if operation.is_empty() => {
                let text = format!("Invalid execution request: unknown command '{}'", header.task);
                context.log(Level::Error, FUNCTION, text);
            }
            (_, name) => match read_operation(message, data, name.clone(), context) {
                Some(operation) if !context.is_local_node(&operation.node) && !connected.contains(&operation.node) => {
                    let text = format!("Failing {name} because there is no connection to {}", operation.node);
                    context.log(Level::Error, FUNCTION, text);
                    self.fail_without_connection(operation, context);
                }
                Some(operation) if operation.agent == Agent::default() => {
                    let text = format!("Invalid resource definition for {}", operation.resource);
                    context.log(Level::Error, FUNCTION, text);
                    let call = self.next_call_id(&operation);
                    let status = (ocf::NOT_CONFIGURED, ExecStatus::Error);
                    let reason = "Invalid resource definition";
                    let failed = Finished::without_agent(operation, call, status, reason, context.now.epoch);
                    self.send_result(&failed, None, context);
                }
                Some(operation) => {
                    let lock = data.and_then(|data| message.attribute(data, "shutdown-lock"));
                    let locked_since = lock.and_then(|since| since.parse().ok());
                    self.queue_operation(operation, locked_since, context);
                }
                None => context.log(Level::Error, FUNCTION, format!("Ignoring {name} without a resource")),
            },
        }
    }

    /// Reads which operation a request wants to cancel, and cancels it.
    fn read_cancel_request(
        &mut self,
        requester: Requester,
        message: &Document,
        data: Option<Element>,
        context: &mut Context,
    ) {
        let Some(cancel) = read_operation(message, data, Task::Cancel, context) else { return };
        let number = |name: &str| cancel.meta(name).and_then(|text| text.parse::<i64>().ok());
        let interval = number("interval").and_then(|interval| u32::try_from(interval).ok()).unwrap_or(0);
        let call = number("call_id").and_then(|call| i32::try_from(call).ok()).filter(|call| *call > 0);
        let task = cancel.meta("operation").map_or(Task::Monitor, Task::of);
        self.handle_cancel_request(
            Request { requester, operation: Operation { task, interval, ..cancel } },
            call,
            context,
        );
    }

    /// Records a simulated failure of a resource (`crm_resource --fail`) and answers the requester. Refuses
    /// unprivileged users and resources without an agent.
    fn fail_resource(
        &mut self,
        requester: &Requester,
        message: &Document,
        data: Option<Element>,
        context: &mut Context,
    ) {
        let Some(mut operation) = read_operation(message, data, Task::of("asyncmon"), context) else { return };
        operation.key = None;
        operation.interval = 0;
        let call = self.next_call_id(&operation);
        let (code, status, reason) = if !is_privileged(user_of(message)) {
            (ocf::INSUFFICIENT_PRIVILEGES, ExecStatus::Error, "Unprivileged user cannot fail resources")
        } else if operation.agent == Agent::default() {
            (ocf::UNKNOWN_ERROR, ExecStatus::Error, "Cannot fail unknown resource")
        } else {
            let failure = (ocf::UNKNOWN_ERROR, ExecStatus::Done);
            let failed =
                Finished::without_agent(operation.clone(), call, failure, "Simulated failure", context.now.epoch);
            self.record_result(failed, None, context);
            // the request itself succeeded
            (ocf::OK, ExecStatus::Done, "")
        };
        let answer = Finished::without_agent(operation, call, (code, status), reason, context.now.epoch);
        self.send_result(&answer, Some(requester), context);
    }

    /// Returns the remote nodes that a refresh of this node includes. One that `is_for_all` nodes also includes those without a
    /// connection, whose histories nobody else would delete.
    fn refreshed_remotes(&self, is_for_all: bool, connected: &[String], context: &Context) -> Vec<String> {
        let mut nodes = connected.to_vec();
        if is_for_all {
            let own = self.histories.get(context.own.name.as_str()).into_iter().flatten();
            let connections =
                own.filter(|(_, History { agent, .. })| is_connection(agent.provider.as_deref(), Some(&agent.kind)));
            nodes.extend(connections.map(|(node, _)| node.clone()).filter(|node| !connected.contains(node)));
        }
        nodes
    }

    /// Deletes the histories of a node and some `remote` ones and cancels their recurring operations, so that the DC probes all
    /// resources again. Connections keep their monitors: the probes may wait for an action on a remote node that is dead.
    fn reprobe_node(&mut self, node: &str, requester: &Requester, remote: &[String], context: &mut Context) {
        const FUNCTION: &str = "handle_reprobe_op";
        context.log(Level::Notice, FUNCTION, "Forcing the status of all resources to be redetected");
        for node in remote.iter().map(String::as_str).chain([node]) {
            self.cancel_recurring(|operation| operation.node == node && !operation.is_on_connection(), context);
            self.unregister_fence_devices(node, context);
            self.forget_resources(node);
            let path = format!("{}/{LRM}", context.state_path(node));
            delete_history(format!("the history of {node}"), path, CallOptions::empty(), context);
        }
        context.set_node_attribute(node, "probe_complete", None);

        if !matches!(requester.part.as_str(), part::TRANSITION | "pengine") {
            let answer = Message::new(task::INVOKE, &requester.part, part::EXECUTOR, requester.host.as_deref());
            context.decide(Decision::Route(answer));
        }
    }

    /// Deletes the entry of a resource's last failure on a node, in the CIB and in the cache. With an operation `key`,
    /// only a failure of that operation is deleted. A monitor that still fails is removed, too: its executor only reports
    /// changes, so the scheduler has to order it again. If an action or a connection has failed and is not recovered yet, the remaining
    /// entries would show the state before that. The whole history is then emptied, and a probe follows.
    pub(crate) fn delete_last_failure(&mut self, node: &str, resource: &str, key: Option<&str>, context: &mut Context) {
        let open = self.history(node, resource).and_then(History::open_failure);
        let is_meant = |failed: &Operation| key.is_none_or(|key| failed.key() == key);
        let is_unrecovered =
            open.is_some_and(|failed| is_meant(failed) && (failed.interval == 0 || failed.is_on_connection()));
        if is_unrecovered && context.depart(Departure::FailuresAwaitRecovery, format!("{resource} on {node}")) {
            self.cancel_recurring(|operation| operation.is_for(node, resource), context);
            self.empty_history(node, resource, context);
            return;
        }
        delete_failure_entry(node, resource, key, context);
        let Some(history) = self.history_mut(node, resource) else { return };
        for monitor in history.forget_failure(key) {
            if !context.depart(Departure::FailuresAwaitRecovery, format!("{resource} on {node}")) {
                continue;
            }
            self.cancel_recurring(|other| other.node == node && other.key() == monitor.key(), context);
            delete_history_entry(&monitor, None, context);
        }
    }

    /// Returns the resources that may still run on this node.
    pub(crate) fn active_resources(&self, context: &Context) -> Vec<&str> {
        let own = self.histories.get(context.own.name.as_str()).into_iter().flatten();
        let active = own.filter(|(_, history)| history.is_active());
        active.map(|(id, _)| id.as_str()).collect()
    }
}

/// Reads the operation in a request's `data`; `None` without a resource. It runs on this node unless `on_node`
/// names another.
fn read_operation(message: &Document, data: Option<Element>, task: Task, context: &Context) -> Option<Operation> {
    Operation::read(message, data?, task, &target_node(message, data, context))
}

/// Returns the node that a request is for: this one, or a remote node.
fn target_node(message: &Document, data: Option<Element>, context: &Context) -> String {
    let named = data.and_then(|data| message.attribute(data, ON_NODE));
    named.filter(|node| !context.is_local_node(node)).unwrap_or(&context.own.name).to_owned()
}

/// Returns whether `host` is the DC, as far as this controller knows.
fn is_dc(host: &str, leadership: &Leadership, context: &Context) -> bool {
    let is_known = leadership.dc().is_some_and(|dc| dc.is_named(host));
    is_known || (context.leads && context.is_local_node(host))
}
