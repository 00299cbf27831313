//! Requests of clients: to fence a node, to confirm that a person did it, and to change levels.

use super::Owner;
use super::op::{Caller, Operation, Stage};

use super::work::Conclusion;
use crate::{Action, Now, TEXT_MAX};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::FenceAction;
use core_messages::fencer::{
    self as messages, FenceResult, Fencing, Options, Request, State, code, decode_time, reply_to,
};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Delegate of an operation that a person confirms.
const PERSON: &str = "a human";

/// Returns whether an operation has a target, and all its names are short enough to be stored.
pub(super) fn has_valid_names(fencing: &Fencing) -> bool {
    let Fencing { id, target, action, origin, client, client_name, client_node, .. } = fencing;
    let optional =
        [origin.as_deref(), client.as_deref(), client_name.as_deref(), client_node.as_deref()].into_iter().flatten();
    !target.is_empty()
        && [id, target.as_str(), action.name()].into_iter().chain(optional).all(|name| name.len() <= TEXT_MAX)
}

impl Owner {
    /// Handles a client's request. The daemon must have written the client's id, name and node into it
    /// ([`messages::identify_client`]). Returns false if the request is not for the owner's half, or incomplete.
    pub(crate) fn receive_from_client(&mut self, request: &Document, now: Now) -> bool {
        if messages::Operation::of(request) == Some(messages::Operation::Relay) {
            return false;
        }
        match Request::of(request) {
            Some(Request::Fence { tolerance, .. }) => self.handle_fence_request(request, decode_time(tolerance), now),
            Some(Request::History { target }) => self.handle_history_request(request, target.map(String::from), now),
            Some(Request::AddLevel(level)) => {
                let result = self.levels.add(&level, &mut self.output);
                self.reply(request, &result);
            }
            Some(Request::RemoveLevel(level)) => {
                let result = self.levels.remove(&level, &mut self.output);
                self.reply(request, &result);
            }
            _ => return false,
        }
        true
    }

    /// Answers a request whose result is known at once.
    pub(super) fn reply(&mut self, request: &Document, result: &FenceResult) {
        if let Some(caller) = Caller::of(request) {
            self.reply_to_caller(caller, result);
        }
    }

    /// Writes a result into the prepared reply and sends it to the waiting client.
    pub(super) fn reply_to_caller(&mut self, caller: Caller, result: &FenceResult) {
        let Caller { client, options, mut reply } = caller;
        let root = reply.root();
        result.write(&mut reply, root);
        self.output.push(Action::Reply { client, options, message: reply });
    }

    /// Starts an operation for a client, or ends it at once for a manual confirmation. Replies with success if the same
    /// was done within `tolerance`. Refuses invalid names, and requests while the history is full.
    fn handle_fence_request(&mut self, request: &Document, tolerance: Duration, now: Now) {
        let Some(fencing) = Fencing::of(request) else { return };
        let origin = Some(self.cluster.node.clone());
        let mut fencing = Fencing { id: self.history.new_id(now), origin, device: None, replaces: None, ..fencing };
        if fencing.options.contains(Options::NODE_ID) {
            fencing.options.remove(Options::NODE_ID);
            // a device would take the number for one of its plugs
            let Some(name) = self.node_name(&fencing.target) else {
                let reason = format!("No node with id {:.20} is known", fencing.target);
                let outcome = Outcome::with_reason(code::ERROR, ExecStatus::NoFenceDevice, reason);
                return self.reply(request, &outcome.into());
            };
            fencing.target = name.into();
        }
        let Fencing { target, action, .. } = &fencing;
        if !has_valid_names(&fencing) {
            let result =
                FenceResult::refused(code::INVALID_PARAMETER, "A name in the fencing request is empty or too long");
            return self.reply(request, &result);
        }
        if self.history.is_full() {
            return self.reply(request, &FenceResult::refused(code::ERROR, "Too many fencing operations are pending"));
        }
        if fencing.options.contains(Options::CONFIRMED) {
            let text = format!("Received manual confirmation that {target} has been fenced");
            self.output.log(Level::Notice, "fenced_handle_manual_confirmation", text);
            let id = self.add_request(fencing, Caller::of(request), now);
            return self.send_end(
                &id,
                Conclusion { delegate: Some(PERSON.to_owned()), result: FenceResult::success(), is_old: false },
                now,
            );
        }
        let client = fencing.client_name.as_deref().unwrap_or("unknown");
        let text = format!("Client {client} wants to fence ({action}) {target} using any device");
        self.output.log(Level::Notice, "handle_fence_request", text);
        if self.was_fenced_recently(target, action, tolerance, now) {
            return self.reply(request, &FenceResult::success());
        }
        let id = self.add_request(fencing, Caller::of(request), now);
        self.start_request(&id, true, now);
    }

    /// Adds an operation that [`Owner::start_request`] or [`Owner::send_end`] must handle next. Returns its id.
    pub(super) fn add_request(&mut self, fencing: Fencing, caller: Option<Caller>, now: Now) -> String {
        self.watch_for_stalls(now);

        let operation = self.history.add(fencing);
        operation.caller = caller;
        operation.began = Some(now.monotonic);
        operation.stage = Stage::Ending;
        operation.fencing.id.clone()
    }

    /// Returns the name of the node with this id in corosync. Logs and returns `None` if the node is unknown.
    pub(super) fn node_name(&mut self, id: &str) -> Option<String> {
        let name = id.parse().ok().and_then(|number| self.cluster.nodes.name(number)).map(str::to_owned);
        if name.is_none() {
            let text = format!("Could not expand nodeid '{id}' into a host name");
            self.output.log(Level::Warning, "create_remote_stonith_op", text);
        }
        name
    }

    /// Returns whether this fencer saw this action on the target succeed less than `tolerance` ago, and logs it if so.
    fn was_fenced_recently(&mut self, target: &str, action: &FenceAction, tolerance: Duration, now: Now) -> bool {
        let is_recent = |operation: &&Operation| {
            operation.has_target(target)
                && operation.fencing.action == *action
                && operation.state() == State::Done
                && operation.ended.age(now).is_some_and(|age| age < tolerance)
        };
        let Some(found) = self.history.iter().find(is_recent) else { return false };
        let delegate = found.delegate.as_deref().unwrap_or("unknown node");
        let text = format!(
            "Target {target} was fenced ({action}) less than {}s ago by {delegate} on behalf of {}",
            tolerance.as_secs(),
            found.requester()
        );
        self.output.log(Level::Notice, "stonith_check_fence_tolerance", text);
        true
    }
}

impl Caller {
    /// Returns the client that sent a request; `None` if the request does not name it.
    pub(super) fn of(request: &Document) -> Option<Caller> {
        let client = messages::client_of(request)?.to_owned();
        let reply = reply_to(request, &FenceResult::success());
        Some(Caller { client, options: messages::options_in(request), reply })
    }
}
