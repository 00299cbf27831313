//! Deletes a resource from an executor, together with its history: `crm_resource --refresh`, or a changed agent.
//!
//! A deletion takes no result away from the DC. It waits for the resource's running operations, and later operations wait for it.

use super::{Finished, Operation, Request};
use crate::{
    Controller,
    cib::{self, delete},
};
use core_agents::{ExecStatus, ocf};
use core_messages::{
    cib::{CallOptions, CibError},
    controller::part,
    executor::Command,
};
use core_types::Level;
use std::collections::BTreeMap;

/// How far a deletion has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The CIB manager checks whether the user may delete the history.
    Checking,
    /// Operations on the resource have not ended.
    Waiting,
    /// The executor removes the resource.
    Removing,
}

/// The deletions in progress, by number.
#[derive(Clone, Debug, Default)]
pub(super) struct Deletions(BTreeMap<u32, (Request, Phase)>);

impl Deletions {
    /// Returns whether an operation has to wait for the deletion of its resource.
    pub(super) fn block(&self, operation: &Operation) -> bool {
        let mut allowed = self.0.values().filter(|(_, phase)| *phase != Phase::Checking);
        allowed.any(|(request, _)| request.operation.is_for(&operation.node, &operation.resource))
    }

    /// Returns the numbers of the deletions on a node.
    pub(super) fn numbers_on(&self, node: &str) -> Vec<u32> {
        self.0.iter().filter(|(_, (request, _))| request.operation.node == node).map(|(number, _)| *number).collect()
    }
}

impl Controller {
    /// Begins a deletion with a dry run, which shows whether `user` may delete the resource's history in the CIB.
    pub(super) fn begin_deletion(&mut self, request: Request, user: Option<&str>) {
        let number = self.executor.next_number();
        let path = self.history_path(&request.operation.node, &request.operation.resource);
        let mut check = delete(path, CallOptions::DRY_RUN);
        check.user = user.map(str::to_owned);
        self.executor.deletions.0.insert(number, (request, Phase::Checking));
        self.call_cib(cib::Call::Permission(number), check);
    }

    /// Lets a deletion go on if its dry run succeeded or found nothing. Otherwise, reports insufficient privileges.
    pub(crate) fn handle_permission(&mut self, number: u32, result: Result<(), i32>) {
        let Some((request, _)) = self.executor.deletions.0.remove(&number) else { return };
        match result.err().filter(|rc| *rc != CibError::NotFound.rc()) {
            None => drop(self.executor.deletions.0.insert(number, (request, Phase::Waiting))),
            Some(rc) => {
                let text = format!("Could not delete resource status of {} | rc={rc}", request.operation.resource);
                self.log(Level::Error, "controld_delete_resource_history", text);
                self.answer_request(request, (ocf::INSUFFICIENT_PRIVILEGES, ExecStatus::Error));
            }
        }
    }

    /// Removes the resources from their executors whose deletions no longer wait for an operation. The connection to a remote
    /// node stays as it is, and only its history is removed.
    pub(super) fn continue_deletions(&mut self) {
        let waiting = self.executor.deletions.0.iter().filter(|(_, (_, phase))| *phase == Phase::Waiting);
        let waiting: Vec<(u32, Operation)> =
            waiting.map(|(number, (request, _))| (*number, request.operation.clone())).collect();
        for (number, deleted) in waiting {
            if self.executor.is_busy_with(&deleted) {
                continue;
            }
            if deleted.is_on_connection() {
                self.finish_deletion(number, true);
                continue;
            }
            self.executor.deletions.0.entry(number).and_modify(|(_, phase)| *phase = Phase::Removing);
            self.call_executor(
                &deleted.node,
                super::Call::Delete(number),
                Command::unregister(Some(&deleted.resource)),
            );
        }
    }

    /// Reports the result of a deletion to the requester. If `is_done`, first removes the resource's recurring operations and its
    /// history. A client's request updates `last-lrm-refresh`.
    pub(super) fn finish_deletion(&mut self, number: u32, is_done: bool) {
        let Some((request, _)) = self.executor.deletions.0.remove(&number) else { return };
        let Operation { node, resource, .. } = request.operation.clone();
        if is_done {
            let is_dropped =
                |operation: &Operation| operation.is_for(&node, &resource) && !operation.is_on_connection();
            for pending in self.executor.pending_numbers(is_dropped) {
                self.drop_cancelled(pending);
            }
            self.executor.forget_resource(&node, &resource);
            let (path, options) = (self.history_path(&node, &resource), self.history_options());
            self.delete_from_cib(format!("the history of {resource}"), path, options);
        }
        if request.requester.part != part::TRANSITION {
            self.update_last_refresh(&resource);
        }
        let result = if is_done { (ocf::OK, ExecStatus::Done) } else { (ocf::UNKNOWN_ERROR, ExecStatus::Error) };
        self.answer_request(request, result);
    }

    /// Sends the result of a request that ran no agent.
    pub(super) fn answer_request(&mut self, request: Request, result: (i32, ExecStatus)) {
        let answer = Finished::without_agent(request.operation, 0, result, "", self.now.epoch);
        self.send_result(&answer, Some(&request.requester));
    }

    /// Sets the cluster option `last-lrm-refresh` to the current time after a cleanup, as tools expect.
    pub(crate) fn update_last_refresh(&mut self, resource: &str) {
        let text = format!("Triggering a refresh after cleaning {resource}");
        self.log(Level::Debug, "controld_trigger_delete_refresh", text);
        let now = self.now.epoch.to_string();
        self.write_property("last-lrm-refresh", &now);
    }
}
