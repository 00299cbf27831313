//! Cancels recurring operations. The request gets an answer in any case, and so does the action that began the operation.

use super::{
    deletion::delete_failure_entry,
    results::announce_result,
    running::result_timeout,
    state::{Call, Executor, Pending, Request},
};
use crate::{
    cib::delete,
    context::Context,
    decision::Decision,
    operation::{Finished, Operation},
    timers::Timer,
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::status::names::{CALL_ID, LRM_RSC_OP, TRANSITION_KEY};
use core_messages::{cib::CallOptions, executor::Command};
use core_types::Level;
use core_xml::XPath;

impl Executor {
    /// Cancels the operation that a request names, and deletes its history entry. `call` limits that to one call id. Answers at
    /// once if the operation is not pending.
    pub(super) fn handle_cancel_request(&mut self, request: Request, call: Option<i32>, context: &mut Context) {
        let wanted = &request.operation;
        let key = wanted.key();
        // the scheduler would take this entry for the monitor, and never order that again
        if self
            .history_mut(&wanted.node, &wanted.resource)
            .is_some_and(|history| history.forget_harmless_failure(wanted))
        {
            delete_failure_entry(&wanted.node, &wanted.resource, None, context);
        }
        let is_meant = |pending: &Pending| {
            let is_call = call.is_none_or(|call| pending.call.is_none_or(|known| known == call));
            pending.operation.is_for(&wanted.node, &wanted.resource) && pending.operation.key() == key && is_call
        };
        // an earlier operation with this key may still be ending
        match self.pending.iter_mut().rev().find(|(_, pending)| is_meant(pending)) {
            Some((number, pending)) => {
                let number = *number;
                pending.cancel_requests.push(request);
                self.cancel_pending(number, context);
            }
            None => {
                context.log(Level::Info, "do_lrm_cancel", format!("Nothing known about operation {key}"));
                delete_history_entry(wanted, call.map(|call| (CALL_ID, call.to_string())), context);
                self.answer_request(request, (ocf::OK, ExecStatus::Done), context);
            }
        }
    }

    /// Cancels the recurring operations that match `is_meant`. Their history entries stay.
    pub(super) fn cancel_recurring(&mut self, is_meant: impl Fn(&Operation) -> bool, context: &mut Context) {
        for number in self.pending_numbers(|operation| operation.interval > 0 && is_meant(operation)) {
            self.cancel_pending(number, context);
        }
    }

    /// Requests the cancellation of a pending operation, unless that was done before.
    fn cancel_pending(&mut self, number: u32, context: &mut Context) {
        let Some(pending) = self.pending.get_mut(&number) else { return };
        if std::mem::replace(&mut pending.is_cancelled, true) {
            return;
        }
        let operation = &pending.operation;
        if operation.is_on_connection() {
            context.stop_connection_timers(number);
            return self.drop_cancelled(number, context);
        }
        let command = Command::cancel(Some(&operation.resource), Some(operation.task.name()), operation.interval);
        let node = operation.node.clone();
        if !context.is_local_node(&node) {
            // Without a monitor of the connection, nothing else notices that it is dead.
            context.start_timer(Timer::Cancellation(number), result_timeout(operation, context));
        }
        self.call_executor(&node, Call::Cancel(number), command, context);
    }

    /// Ends a pending operation as cancelled, without a notification of its executor.
    pub(crate) fn drop_cancelled(&mut self, number: u32, context: &mut Context) {
        let Some(pending) = self.pending.remove(&number) else { return };
        let (operation, call) = (pending.operation.clone(), pending.call.unwrap_or(0));
        let finished =
            Finished::without_agent(operation, call, (ocf::OK, ExecStatus::Cancelled), "", context.now.epoch);
        self.finish_cancelled(&finished, pending, context);
    }

    /// Stops tracking a recurring operation on a remote node, where it may go on for another controller.
    pub(super) fn drop_recurring(&mut self, number: u32, context: &mut Context) {
        if let Some(pending) = self.pending.remove(&number) {
            self.answer_for_cancelled(pending, context);
        }
    }

    /// Logs a cancelled operation, sends alerts and removes it from the cached history. Answers its open requests.
    pub(super) fn finish_cancelled(&mut self, finished: &Finished, pending: Pending, context: &mut Context) {
        // an earlier executor's agent ends in this way, too
        let has_run = finished.call > 0 || finished.operation.interval > 0;
        // Upstream drops the monitor of a connection without a result, so alert agents never hear of that.
        if has_run && !finished.operation.is_on_connection() {
            announce_result(finished, context);
        }
        if let Some(history) = self.history_mut(&pending.operation.node, &pending.operation.resource) {
            history.add(finished);
        }
        self.answer_for_cancelled(pending, context);
    }

    /// Answers the requests to cancel an operation that has ended, and its own action if that has had no result.
    fn answer_for_cancelled(&self, pending: Pending, context: &mut Context) {
        let Pending { operation, has_result, cancel_requests, .. } = pending;
        if !cancel_requests.is_empty() {
            // the entry of an operation that has not run yet has no call id
            delete_history_entry(&operation, operation.key.clone().map(|key| (TRANSITION_KEY, key)), context);
        }
        // a DC also takes the deletion for an answer, but there may be no entry
        for request in cancel_requests {
            self.answer_request(request, (ocf::OK, ExecStatus::Cancelled), context);
        }
        if !has_result {
            context.decide(Decision::RefuseOperation { operation, reason: "Cancelled before it had a result" });
        }
    }
}

/// Deletes a recurring operation's `lrm_rsc_op` in the CIB. With `only`, that attribute must have that value.
pub(super) fn delete_history_entry(operation: &Operation, only: Option<(&str, String)>, context: &mut Context) {
    let id = operation.key();
    let only = only.map_or_default(|(name, value)| format!(" and @{name}={}", XPath::literal(&value)));
    let history = context.history_path(&operation.node, &operation.resource);
    let path = format!("{history}/{LRM_RSC_OP}[@id={}{only}]", XPath::literal(&id));
    context.call_cib(crate::cib::Call::Delete(format!("the history of {id}")), delete(path, CallOptions::empty()));
}
