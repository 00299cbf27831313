//! Deletes a resource from an executor, together with its history: `crm_resource --refresh`, or a changed agent.
//!
//! A deletion takes no result away from the DC. It waits for the resource's running operations, and later operations wait for it.

use super::state::{Call, Executor, Phase, Request};
use crate::{
    cib::{self, delete},
    context::Context,
    decision::JoinDecision,
    message::Message,
    operation::{Finished, Operation},
    properties::write_property,
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::status::names::{LRM_RSC_OP, OPERATION_KEY};
use core_messages::{
    cib::{CallOptions, CibError},
    controller::{part, task},
    executor::Command,
};
use core_types::Level;
use core_xml::{Document, XPath};

/// Attribute of the message that follows a deletion. The reference ignores it.
const HAS_DELETED: &str = "has_deleted";

impl Executor {
    /// Begins a deletion with a dry run, which shows whether `user` may delete the resource's history in the CIB.
    pub(super) fn begin_deletion(&mut self, request: Request, user: Option<&str>, context: &mut Context) {
        let number = self.next_number();
        let path = context.history_path(&request.operation.node, &request.operation.resource);
        let mut check = delete(path, CallOptions::DRY_RUN);
        check.user = user.map(str::to_owned);
        self.deletions.0.insert(number, (request, Phase::Checking));
        context.call_cib(cib::Call::Permission(number), check);
    }

    /// Lets a deletion go on if its dry run succeeded or found nothing. Otherwise, reports insufficient privileges.
    pub(crate) fn handle_permission(&mut self, number: u32, result: Result<(), i32>, context: &mut Context) {
        let Some((request, _)) = self.deletions.0.remove(&number) else { return };
        match result.err().filter(|rc| *rc != CibError::NotFound.rc()) {
            None => drop(self.deletions.0.insert(number, (request, Phase::Waiting))),
            Some(rc) => {
                let text = format!("Could not delete resource status of {} | rc={rc}", request.operation.resource);
                context.log(Level::Error, "controld_delete_resource_history", text);
                self.answer_request(request, (ocf::INSUFFICIENT_PRIVILEGES, ExecStatus::Error), context);
            }
        }
    }

    /// Removes the resources from their executors whose deletions no longer wait for an operation. The connection to a remote
    /// node stays as it is, and only its history is removed. Answers the deletions whose histories are gone.
    pub(crate) fn continue_deletions(&mut self, context: &mut Context) {
        let is_deleting = || context.calls.has(|call| matches!(call, cib::Call::Delete(_)));
        if !self.deletions.0.is_empty() && !is_deleting() {
            for request in self.deletions.take_erasing() {
                self.answer_request(request, (ocf::OK, ExecStatus::Done), context);
            }
        }

        let waiting = self.deletions.0.iter().filter(|(_, (_, phase))| *phase == Phase::Waiting);
        let waiting: Vec<(u32, Operation)> =
            waiting.map(|(number, (request, _))| (*number, request.operation.clone())).collect();
        for (number, deleted) in waiting {
            if self.is_busy_with(&deleted.node, &deleted.resource) {
                continue;
            }
            if deleted.is_on_connection() {
                self.finish_deletion(number, true, context);
                continue;
            }
            self.deletions.0.entry(number).and_modify(|(_, phase)| *phase = Phase::Removing);
            self.call_executor(
                &deleted.node,
                Call::Delete(number),
                Command::unregister(Some(&deleted.resource)),
                context,
            );
        }
    }

    /// Reports the result of a deletion to the requester. If `is_done`, first removes the resource's recurring operations and its
    /// history. A client's request updates `last-lrm-refresh`.
    pub(super) fn finish_deletion(&mut self, number: u32, is_done: bool, context: &mut Context) {
        let Some((request, _)) = self.deletions.0.remove(&number) else { return };
        let Operation { node, resource, .. } = request.operation.clone();
        if is_done {
            let is_dropped =
                |operation: &Operation| operation.is_for(&node, &resource) && !operation.is_on_connection();
            for pending in self.pending_numbers(is_dropped) {
                self.drop_cancelled(pending, context);
            }
            self.forget_resource(&node, &resource);
            let (path, options) = (context.history_path(&node, &resource), context.history_options());
            delete_history(format!("the history of {resource}"), path, options, context);
        }
        if request.requester.part != part::TRANSITION {
            update_last_refresh(&resource, context);
        } else if is_done {
            // The DC plans as soon as it has the answer, and must not find the old history then.
            self.deletions.0.insert(number, (request, Phase::Erasing));
            return;
        }
        let result = if is_done { (ocf::OK, ExecStatus::Done) } else { (ocf::UNKNOWN_ERROR, ExecStatus::Error) };
        self.answer_request(request, result, context);
    }

    /// Removes a node's idle fence devices from its executor. Their probes then find them stopped, and their starts test them again.
    pub(super) fn unregister_fence_devices(&mut self, node: &str, context: &mut Context) {
        let histories = self.histories.get(node).into_iter().flatten();
        let devices: Vec<String> = histories
            .filter(|(resource, history)| history.agent.class == "stonith" && !self.is_busy_with(node, resource))
            .map(|(device, _)| device.clone())
            .collect();

        for device in devices {
            self.call_executor(node, Call::Prepare, Command::unregister(Some(&device)), context);
        }
    }

    /// Removes a resource's results on a node, so that the DC has it probed.
    pub(super) fn empty_history(&mut self, node: &str, resource: &str, context: &mut Context) {
        if let Some(histories) = self.histories.get_mut(node) {
            histories.remove(resource);
        }
        let path = format!("{}/{LRM_RSC_OP}", context.history_path(node, resource));
        delete_history(format!("the history of {resource}"), path, CallOptions::empty(), context);
    }

    /// Sends the result of a request that ran no agent.
    pub(super) fn answer_request(&self, request: Request, result: (i32, ExecStatus), context: &mut Context) {
        let answer = Finished::without_agent(request.operation, 0, result, "", context.now.epoch);
        self.send_result(&answer, Some(&request.requester), context);
    }
}

/// Deletes a part of a node's history in the CIB, and notifies the DC. There may be nothing to delete yet, and then no change to see.
pub(super) fn delete_history(what: String, path: String, options: CallOptions, context: &mut Context) {
    context.delete_from_cib(what, path, options);
    context.send(Message::to_all(task::NOOP).with(HAS_DELETED, true));
}

/// Deletes the entry of a resource's last failure on a node. With an operation `key`, only a failure of that operation is deleted.
pub(super) fn delete_failure_entry(node: &str, resource: &str, key: Option<&str>, context: &mut Context) {
    let entry = XPath::literal(&core_status::operation_key(resource, "last_failure", 0));
    let only = key.map_or_default(|key| format!(" and @{OPERATION_KEY}={}", XPath::literal(key)));
    let path = format!("{}/{LRM_RSC_OP}[@id={entry}{only}]", context.history_path(node, resource));
    delete_history(format!("the last failure of {resource}"), path, CallOptions::empty(), context);
}

/// Handles a message that may report a deletion. If the DC has yet to store the history from that node's join, it would undo it.
pub(crate) fn handle_deletion_notice(from: &str, message: &Document, context: &mut Context) {
    if context.leads && message.attribute(message.root(), HAS_DELETED).is_some() {
        for id in context.peers.ids(|peer| peer.is_named(from)) {
            context.decide(JoinDecision::RepeatIfOutdated(id));
        }
    }
}

/// Sets the cluster option `last-lrm-refresh` to the current time after a cleanup, as tools expect.
pub(crate) fn update_last_refresh(resource: &str, context: &mut Context) {
    let text = format!("Triggering a refresh after cleaning {resource}");
    context.log(Level::Debug, "controld_trigger_delete_refresh", text);
    let now = context.now.epoch.to_string();
    write_property("last-lrm-refresh", &now, context);
}
