//! Decides who carries out a request: another operation that does the same, another fencer, or this one.

use super::context::Context;
use super::op::{EndTime, Operation, Stage};
use super::timeouts::basic_wait;
use super::work::{ActiveOperation, Conclusion};
use super::{Owner, presumed_failure};
use crate::{Action, Now};
use core_agents::ExecStatus;
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::departure::Departure;
use core_messages::fencer::{Event, FenceResult, Fencing, Options, notification, timeout_update, total_timeout};
use core_types::Level;
use std::time::Duration;

/// Maximum time that unfencing waits for the target's fencer to join.
const TARGET_TIMEOUT: Duration = Duration::from_secs(10);

impl Owner {
    /// Merges a request with an identical operation, or else becomes its owner. With `can_forward`, a local client's
    /// request to fence this node goes to another fencer instead. Also restarts a request whose awaited operation was
    /// lost.
    pub(super) fn start_request(&mut self, id: &str, can_forward: bool, now: Now) {
        let Some(operation) = self.history.get(id) else { return };
        if let Some(original) = self.find_original(operation, now) {
            let is_outdated = original.is_outdated;
            let original = original.fencing.id.clone();
            let log = |line| self.output.push(Action::Log(line));
            let target = &operation.fencing.target;
            if !(is_outdated && self.cluster.safeguards.apply(Departure::ReturnedNodesAreFencedAgain, target, log)) {
                return self.merge_duplicate(id, &original, now);
            }
        }
        if self.cluster.is_local(&operation.fencing.target) && operation.caller.is_some() {
            let is_other = |peer: &&NodeName| !self.cluster.is_local(peer);
            match self.cluster.members.iter().find(is_other).cloned().filter(|_| can_forward) {
                Some(peer) => return self.forward_request(id, peer, now),
                None => {
                    let text = "Will handle own fencing because no peer can";
                    self.output.log(Level::Warning, "check_alternate_host", text);
                }
            }
        }
        self.become_owner(id, now);
    }

    /// Looks up the target's levels and sends the query for devices to all fencers.
    fn become_owner(&mut self, id: &str, now: Now) {
        let Some(operation) = self.history.get_mut(id) else { return };
        let levels = self.levels.of(&operation.fencing.target, &mut self.output);
        operation.fencing.options.set(Options::TOPOLOGY, !levels.is_empty());
        let fencing = &operation.fencing;
        let Fencing { target, action, timeout, .. } = fencing;
        let timeout = timeout.unwrap_or_default().as_secs();
        let text = format!("Requesting peer fencing ({action}) targeting {target} | id={id:.8} base_timeout={timeout}");
        self.output.log(Level::Notice, "initiate_remote_stonith_op", text);
        let (cluster, output) = (&self.cluster, &mut self.output);
        let work = ActiveOperation::new(levels, &mut Context { fencing, cluster, output, now: now.monotonic });
        operation.stage = Stage::Active(Box::new(work));
        self.notify_history();
    }

    /// Finds the operation whose result a request can share: the oldest one that does the same for a client of another name.
    /// Outdated ones come last.
    fn find_original(&self, request: &Operation, now: Now) -> Option<&Operation> {
        let Fencing { id, target, action, client_name, replaces, .. } = &request.fencing;
        if replaces.is_some() {
            return None; // the target waits until this operation is announced
        }
        let is_same = |other: &&Operation| {
            other.can_be_shared()
                && other.shared_until.is_none_or(|until| now.monotonic <= until)
                && other.fencing.id != *id
                && other.has_target(target)
                && other.fencing.action == *action
                && other.fencing.client_name != *client_name
        };
        self.history.iter().filter(is_same).min_by_key(|operation| (operation.is_outdated, operation.number))
    }

    /// Makes a request wait for the result of the operation `original`, and reports a total timeout to its client.
    fn merge_duplicate(&mut self, id: &str, original: &str, now: Now) {
        let (Some(request), Some(other)) = (self.history.get(id), self.history.get(original)) else { return };
        let known = match &other.stage {
            Stage::Active(work) => work.remaining(now.monotonic),
            _ => None,
        };
        let Fencing { target, action, client_name, .. } = &request.fencing;
        let total = known.unwrap_or_else(|| basic_wait(&request.fencing));
        let seconds = total.as_secs();
        // the reference calls the new request the original, and tools search for its line
        let text = format!(
            "Merging fencing action '{action}' targeting {target} originating from client {} with identical request from {} | \
             original={id:.8} duplicate={original:.8} total_timeout={seconds}s",
            client_name.as_deref().unwrap_or("unknown"),
            other.requester()
        );
        self.output.log(Level::Notice, "merge_duplicates", text);

        if let Some(other) = self.history.get_mut(original).filter(|other| matches!(other.stage, Stage::Remote)) {
            other.shared_until.get_or_insert(now.monotonic + total);
        }
        if let Some(operation) = self.history.get_mut(id) {
            operation.stage = Stage::Duplicate { original: original.to_owned() };
        }
        self.report_total(id, total);
    }

    /// Lets the fencer of another node carry out a request whose target is this node.
    fn forward_request(&mut self, id: &str, peer: NodeName, now: Now) {
        let Some(operation) = self.history.get_mut(id) else { return };
        self.output.log(Level::Notice, "check_alternate_host", format!("Forwarding self-fencing request to {peer}"));
        let until = now.monotonic + basic_wait(&operation.fencing);
        self.output.send(Some(&peer), operation.fencing.forwarded());
        operation.stage = Stage::Forwarded { peer, successor: None, until };
    }

    /// Carries out a request that has waited too long for another fencer.
    pub(super) fn check_waiting(&mut self, id: &str, now: Now) {
        let is_due = |operation: &&Operation| operation.deadline().is_some_and(|due| due <= now.monotonic);
        match self.history.get(id).filter(is_due).map(|operation| &operation.stage) {
            Some(Stage::Forwarded { .. }) => self.start_request(id, false, now),
            Some(Stage::AwaitingTarget { .. }) => self.become_owner(id, now),
            _ => {}
        }
    }

    /// Postpones the result "no device" of an unfencing while the target's fencer is missing, but only once. Only that
    /// fencer may have the device, and the controller gives up after this result. Returns whether the operation waits.
    pub(super) fn await_target(&mut self, id: &str, end: &Conclusion, now: Now) -> bool {
        let Some(operation) = self.history.get_mut(id) else { return false };
        let Fencing { target, action, timeout, .. } = &operation.fencing;
        let is_missing = self.cluster.nodes.id(target).is_some() && !self.cluster.is_member(target);
        let lacks_device = *action == FenceAction::On && end.result.outcome.status == ExecStatus::NoFenceDevice;
        if !is_missing || !lacks_device || operation.has_awaited_target {
            return false;
        }
        let text = format!("Waiting for the fencer of {target} to join | id={id:.8}");
        self.output.log(Level::Info, "request_peer_fencing", text);
        operation.stage =
            Stage::AwaitingTarget { until: now.monotonic + TARGET_TIMEOUT.min(timeout.unwrap_or_default()) };
        operation.has_awaited_target = true;
        true
    }

    /// Handles that a node's fencer joined. Unfencing that waited for it starts again. Open fencing of the node proves
    /// nothing for later requests: the device may have acted before the node returned.
    pub(super) fn target_joined(&mut self, node: &str, now: Now) {
        for operation in self.history.iter_mut().filter(|operation| operation.has_target(node)) {
            operation.has_target_returned = true;
            operation.is_outdated |= operation.fencing.action != FenceAction::On;
        }
        let is_waiting = |operation: &Operation| matches!(operation.stage, Stage::AwaitingTarget { .. });
        for id in self.history.ids(|operation| is_waiting(operation) && operation.has_target(node)) {
            self.become_owner(&id, now);
        }
    }

    /// Presumes that the operations of a fencer that left have failed. Restarts the requests that were forwarded to it
    /// and not announced yet. Its open unfencing proves nothing for later requests: the node may reboot meanwhile.
    pub(super) fn owner_left(&mut self, peer: &str, now: Now) {
        for operation in self.history.iter_mut().filter(|operation| operation.has_target(peer)) {
            operation.is_outdated |= operation.fencing.action == FenceAction::On;
        }
        let is_its = |operation: &Operation| match &operation.stage {
            Stage::Remote => operation.has_owner(peer),
            _ => false,
        };
        for id in self.history.ids(is_its) {
            self.presume_failed(&id, now);
        }
        let is_forwarded = |operation: &Operation| match &operation.stage {
            Stage::Forwarded { peer: owner, successor: None, .. } => owner == peer,
            _ => false,
        };
        for id in self.history.ids(is_forwarded) {
            self.start_request(&id, true, now);
        }
    }

    /// Presumes that another fencer's operation has failed. Requests that waited for it start anew.
    pub(super) fn presume_failed(&mut self, id: &str, now: Now) {
        let Some(operation) = self.history.get_mut(id) else { return };
        operation.stage = Stage::Ended;
        operation.result = presumed_failure();
        operation.ended = EndTime::witnessed(now);
        let Fencing { target, action, .. } = &operation.fencing;
        let text = format!(
            "Failing action '{action}' targeting {target} originating from client {}: Originator is dead | id={id:.8}",
            operation.requester()
        );
        self.output.log(Level::Notice, "merge_duplicates", text);
        self.notify_history();
        for waiting in self.history.ids(|operation| operation.awaited_id() == Some(id)) {
            self.start_request(&waiting, true, now);
        }
    }

    /// Notifies clients that the history changed.
    pub(super) fn notify_history(&mut self) {
        self.output.push(Action::Notify(Event::History, notification(Event::History, &FenceResult::success(), None)));
    }

    /// Reports a total timeout to the clients of an operation that do not wait for the reply.
    pub(super) fn report_total(&mut self, id: &str, total: Duration) {
        let is_concerned = |operation: &&Operation| operation.fencing.id == id || operation.awaited_id() == Some(id);
        for operation in self.history.iter().filter(is_concerned) {
            let fencing = &operation.fencing;
            match (&operation.caller, &fencing.client_node) {
                _ if fencing.options.contains(Options::SYNCHRONOUS) => {}
                (Some(caller), _) => {
                    let message = total_timeout(fencing.call, total);
                    self.output.push(Action::SendEvent { client: caller.client.clone(), message });
                }
                (None, Some(node)) => self.output.send(Some(node), timeout_update(fencing, total)),
                (None, None) => {}
            }
        }
    }
}
