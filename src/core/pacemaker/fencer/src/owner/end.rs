//! The end of operations: the owner sends the result to all fencers, and each of them handles it when it arrives.

use super::op::{EndTime, Operation, Stage, for_history};
use super::work::Conclusion;
use super::{Owner, is_presumed};
use crate::{Action, Now};
use core_agents::ExecStatus;
use core_messages::fencer::{self as messages, Event, Fencing, Report, code, fenced};
use core_types::Level;
use std::time::Duration;

/// Returns an exit code's text in the log (`crm_exit_str()`).
fn describe_exit_code(exit: i32) -> &'static str {
    match exit {
        code::OK => "OK",
        code::ERROR => "Error occurred",
        code::EXPIRED => "Item has expired",
        _ => "Error",
    }
}

impl Operation {
    /// Creates the report of the stored result. `merged` says that the result is that of another operation.
    fn final_report(&self, merged: bool) -> Report {
        let (fencing, delegate, result) = (self.fencing.clone(), self.delegate.clone(), self.result.clone());
        Report { fencing, delegate, merged, is_final: true, result }
    }
}

impl Owner {
    /// Sends the result of an own operation to all fencers, including this one.
    pub(super) fn send_end(&mut self, id: &str, end: Conclusion, now: Now) {
        let Some(operation) = self.history.get_mut(id) else { return };
        operation.stage = Stage::Ending;
        operation.delegate = end.delegate;
        operation.result = end.result;

        // The target compares this with its uptime, to learn whether it has booted since the request.
        let mut message = operation.final_report(false).end();
        if let Some(began) = operation.began.filter(|_| operation.has_target_returned) {
            messages::set_duration(&mut message, now.monotonic.saturating_sub(began));
        }
        self.output.send(None, message);
    }

    /// Handles the result of an operation. The first one counts, so that all fencers agree. Only a presumed failure can
    /// be replaced. An unknown operation is added to the history if its owner reports a success.
    pub(super) fn handle_final_report(&mut self, peer: &str, report: Report, duration: Option<Duration>, now: Now) {
        let Report { fencing, delegate, merged, result, .. } = report;
        let id = fencing.id.clone();
        // a delegate that reports for the owner does not name the action
        let is_from_delegate = fencing.action.name() == messages::Operation::Fence.name();
        // as in the reference, the sender stands for a missing delegate, unless nothing was tried
        let was_tried = result.outcome.status != ExecStatus::NoFenceDevice && !is_presumed(&result);
        let delegate = delegate.or_else(|| was_tried.then(|| peer.to_owned()));
        match self.history.get(&id) {
            Some(known) if known.has_ended() && (!is_presumed(&known.result) || is_presumed(&result)) => {
                let Fencing { target, action, .. } = &known.fencing;
                let text = format!(
                    "Operation '{action}' targeting {target} for {}: Result arrived too late | id={id:.8}",
                    known.requester()
                );
                return self.output.log(Level::Notice, "finalize_op", text);
            }
            Some(_) => {}
            None if result.is_success() && !is_from_delegate && super::request::has_valid_names(&fencing) => {
                self.history.add(fencing).missed_start = true;
            }
            None => {
                let text = format!("Received peer result of unknown or expired operation {id}");
                return self.output.log(Level::Info, "fenced_process_fencing_reply", text);
            }
        }
        if let Some(operation) = self.history.get_mut(&id) {
            operation.duration = duration;
        }
        self.finalize_operation(&id, &Conclusion { delegate, result, is_old: false }, EndTime::witnessed(now), merged);
    }

    /// Records the result of an operation, answers its client and notifies others. Then does the same for requests that
    /// share the result.
    pub(super) fn finalize_operation(&mut self, id: &str, end: &Conclusion, time: EndTime, merged: bool) {
        let Some(operation) = self.history.get_mut(id) else { return };
        operation.stage = Stage::Ended;
        operation.delegate.clone_from(&end.delegate);
        operation.result = end.result.clone();
        let mut notification = fenced(&operation.final_report(merged));
        let is_target = self.cluster.is_local(&operation.fencing.target);
        let has_returned = if is_target { operation.missed_start } else { operation.has_target_returned };
        if has_returned {
            messages::mark_absent(&mut notification);
        }
        if let Some(duration) = operation.duration {
            messages::set_duration(&mut notification, duration);
        }
        operation.result = for_history(&end.result);
        operation.ended = time;
        let caller = operation.caller.take();
        let is_own = operation.has_owner(&self.cluster.node);
        let level = if end.result.is_success() || merged || !is_own { Level::Notice } else { Level::Error };
        let outcome = &end.result.outcome;
        let reason = outcome.reason.as_ref().map_or_default(|reason| format!(": {reason}"));
        let text = format!(
            "Operation '{}' targeting {} by {} for {}{}: {} ({}{reason}) | id={id:.8}",
            operation.fencing.action,
            operation.fencing.target,
            end.delegate.as_deref().unwrap_or("unknown node"),
            operation.requester(),
            if merged { " (merged)" } else { "" },
            describe_exit_code(outcome.code),
            outcome.status.name()
        );
        self.output.log(level, "finalize_op", text);
        if let Some(caller) = caller {
            self.reply_to_caller(caller, &end.result);
        }
        if !end.is_old {
            self.output.push(Action::Notify(Event::Fence, notification));
        }
        self.notify_history();
        for waiting in self.history.ids(|operation| operation.awaited_id() == Some(id)) {
            self.share_result(&waiting, end, time);
        }
    }

    /// Ends a request with the result of the operation that it waited for. A forwarded request is answered and removed
    /// from the history.
    fn share_result(&mut self, id: &str, end: &Conclusion, time: EndTime) {
        let is_forwarded = |operation: &Operation| matches!(operation.stage, Stage::Forwarded { .. });
        if self.history.get(id).is_some_and(is_forwarded) {
            // the new owner's operation is in the history in its place
            if let Some(caller) = self.history.remove(id).and_then(|operation| operation.caller) {
                self.reply_to_caller(caller, &end.result);
            }
        } else {
            self.finalize_operation(id, end, time, true);
        }
    }
}
