//! Handles requests from clients (`process_lrmd_message()`).

use super::fence::Device;
use super::operation::{Operation, State};
use super::{Action, Executor, Now, OperationId, Resource};
use core_agents::{Agent, Backend};
use core_cib_model::values::Task;
use core_ipc::ClientId;
use core_messages::executor::{self as messages, Operation as Requested, Registration, Request, encode_timer};
use core_types::{Change, Level};
use core_xml::Document;
use std::collections::VecDeque;

/// Codes in replies: 0, the number of a call, or a negative errno of Linux.
const OK: i32 = 0;
const NOT_ALLOWED: i32 = -13;
const NO_RESOURCE: i32 = -19;
pub(super) const INVALID: i32 = -22;
const PROTOCOL: i32 = -71;
const NO_PROXY: i32 = -93;
const UNSUPPORTED: i32 = -95;
const IN_PROGRESS: i32 = -115;

/// Maximum number of pending operations of a resource. Further ones are refused with ENOBUFS.
const PENDING_MAX: usize = 10_000;
pub(super) const NO_ROOM: i32 = -105;
/// Maximum number of registered resources.
pub(super) const RESOURCES_MAX: usize = 100_000;

/// The result of a request.
struct Handled {
    code: i32,
    /// Reply; `None` for one with only the code.
    reply: Option<Document>,
    /// Whether all clients are notified of the request.
    notify: bool,
}

impl Handled {
    /// Returns a result whose reply has only this code, and of which other clients are not notified.
    fn with_code(code: i32) -> Handled {
        Handled { code, reply: None, notify: false }
    }
}

impl Executor {
    /// Replies with `-EPROTO` to a request that could not be read, so that the client does not keep waiting.
    pub fn refuse(&mut self, from: ClientId, message: i32) {
        self.actions.push(Action::Reply(from, message, messages::reply("process_lrmd_message", PROTOCOL, 0)));
    }

    /// Handles a client's request, queues the reply and starts operations that are ready. `message` is the id of the
    /// IPC message. Unprivileged clients may only sign on and poke.
    pub fn receive(&mut self, from: ClientId, message: i32, document: &Document, now: Now) {
        let request = Request::new(document);
        let Some(client) = self.clients.get_mut(&from) else { return };
        let name = client
            .name
            .get_or_insert_with(|| request.client_name().map_or_else(|| client.pid.to_string(), str::to_owned));
        let (name, uuid, allowed) = (name.clone(), client.uuid.clone(), client.privileged);
        client.is_stopping |= allowed && request.options() & messages::options::STOPPING != 0;
        self.last_call = self.last_call.checked_add(1).unwrap_or(1);
        let call = self.last_call;
        let operation = request.operation().unwrap_or_default();
        let requested = Requested::named(operation);
        if let Some((relay, requested)) = self.relay.as_mut().zip(requested).filter(|_| allowed) {
            relay.guard.handle_request(requested, request.options());
        }
        let handled = match requested {
            Some(Requested::SignOn) => self.sign_on(from, &request, call, &uuid, now),
            Some(Requested::Poke) => Handled { notify: true, ..Handled::with_code(OK) },
            None | Some(Requested::NewClient) => {
                let text = format!("Unknown IPC request '{operation}' from client {name}");
                self.log(Level::Error, "process_lrmd_message", text);
                Handled::with_code(UNSUPPORTED)
            }
            Some(_) if !allowed => Handled::with_code(NOT_ALLOWED),
            Some(Requested::Register) => self.register(&request, now),
            Some(Requested::Information) => self.describe_resource(&request, call),
            Some(Requested::Unregister) => self.unregister(&request, now),
            Some(Requested::Execute) => Handled::with_code(self.queue_operation(from, call, &request, now)),
            Some(Requested::Cancel) => Handled::with_code(self.handle_cancel_request(&request, now)),
            Some(Requested::Recurring) => {
                if request.options() & messages::options::ANNOUNCE_RUNNING != 0 {
                    self.announce_running(from, now);
                }
                self.list_recurring(&request, call)
            }
            Some(Requested::Relay) => Handled::with_code(self.relay.as_mut().map_or(NO_PROXY, |relay| {
                if relay.handle_controller_message(from, document) { OK } else { NOT_ALLOWED }
            })),
            Some(Requested::Alert) => Handled::with_code(self.run_alert(&uuid, &request)),
            Some(Requested::Check) => {
                if let Some(relay) = &mut self.relay {
                    relay.guard.handle_check(request.watchdog(), request.options());
                }
                self.actions.push(Action::CheckWatchdog(request.watchdog().map(str::to_owned)));
                Handled::with_code(OK)
            }
        };
        if handled.code == NOT_ALLOWED {
            let text = format!("Rejecting IPC request '{operation}' from unprivileged client {name}");
            self.log(Level::Warning, "process_lrmd_message", text);
        }
        // the client does not wait for a reply to this request
        let replies = requested != Some(Requested::Check);
        let (code, notify) = (handled.code, handled.notify);
        let counts = format!("rc={code}, reply={}, notify={}", u8::from(replies), u8::from(notify));
        let text = format!("Processed {operation} operation from {uuid}: {counts}");
        self.log(Level::Debug, "process_lrmd_message", text);
        if replies {
            let reply = handled.reply.unwrap_or_else(|| messages::reply("process_lrmd_message", code, call));
            self.actions.push(Action::Reply(from, message, reply));
        }
        if notify {
            self.notify_request_done(messages::request_done(code, call, operation, request.resource_id()), &request);
        }
        self.start_ready_operations(now);
    }

    /// Notifies all clients of a processed request. If a cancelled process is still running for the resource, waits for its end.
    fn notify_request_done(&mut self, notice: Document, request: &Request<'_>) {
        let running = request.resource_id().and_then(|name| self.run_queues.running_on(name));
        let operation = running.and_then(|id| self.operations.get_mut(&id));
        match operation.filter(|operation| operation.cancelled) {
            Some(operation) => operation.deferred_notices.push(notice),
            None => self.notify_all(notice),
        }
    }

    /// Returns the reply to a client's first request, with the client's `uuid`. Its code is `-EPROTO` for an
    /// incompatible protocol version, and an error for a client that offers to relay but is no controller of a remote node.
    fn sign_on(&mut self, from: ClientId, request: &Request<'_>, call: i32, uuid: &str, now: Now) -> Handled {
        let mut code = OK;
        if !request.is_compatible() {
            let version = request.version().unwrap_or("(null)");
            let text = format!("Cluster API version must be greater than or equal to 1.0, not {version}");
            self.log(Level::Error, "process_lrmd_signon", text);
            code = PROTOCOL;
        }
        match &mut self.relay {
            _ if !request.is_provider() => {}
            None => code = NO_PROXY,
            Some(_) if !self.clients.get(&from).is_some_and(|client| client.is_remote) => code = NOT_ALLOWED,
            Some(relay) if code == OK => {
                relay.add_controller(
                    from,
                    self.release.has(Change::RemoteNodesFetchSchemas) && request.offers_schemas(),
                );
            }
            Some(_) => {}
        }
        let mut reply = messages::signed_on(code, call, uuid, self.release);
        if self.relay.is_some() {
            messages::describe_node(&mut reply, now.monotonic.as_secs(), self.start_state.as_deref());
        }
        if request.asks_for_inheritance() {
            messages::mark_inheritance(&mut reply);
        }
        Handled { code, reply: Some(reply), notify: false }
    }

    /// Registers a resource. Changes nothing if it is registered with the same agent; with another agent, replaces it
    /// and cancels its pending and recurring operations. Fails without an id or beyond [`RESOURCES_MAX`].
    fn register(&mut self, request: &Request<'_>, now: Now) -> Handled {
        let Some(name) = request.resource_id() else { return Handled::with_code(INVALID) };
        let same = |one: Option<&str>, other: Option<&str>| match (one, other) {
            (Some(one), Some(other)) => one.eq_ignore_ascii_case(other),
            (one, other) => one == other,
        };
        let existing = self.resources.get(name);
        let Registration { class, provider, kind, .. } = request.registration();
        if existing.is_some_and(|existing| {
            same(existing.class.as_deref(), class)
                && same(existing.provider.as_deref(), provider)
                && same(existing.kind.as_deref(), kind)
        }) {
            let text = format!("Ignoring duplicate registration of '{name}'");
            self.log(Level::Notice, "process_lrmd_rsc_register", text);
            return Handled { notify: true, ..Handled::with_code(OK) };
        }
        if existing.is_none() && self.resources.len() >= RESOURCES_MAX {
            return Handled::with_code(NO_ROOM);
        }
        let owned = |text: Option<&str>| text.map(str::to_owned);
        let resource = Resource {
            class: owned(class),
            provider: owned(provider),
            kind: owned(kind),
            options: request.options(),
            device: Device::default(),
            active: None,
            pending: VecDeque::new(),
            recurring: Vec::new(),
        };
        if let Some(old) = self.resources.insert(name.to_owned(), resource) {
            self.drop_resource(old, now);
        }
        self.log(Level::Info, "process_lrmd_rsc_register", format!("Cached agent information for '{name}'"));
        Handled { notify: true, ..Handled::with_code(OK) }
    }

    /// Returns a reply with a resource's class, provider and type. The reply has `-ENODEV` if the resource is not
    /// registered.
    fn describe_resource(&mut self, request: &Request<'_>, call: i32) -> Handled {
        let found = request.resource_id().and_then(|id| Some((id, self.resources.get(id)?)));
        let code = if found.is_some() { OK } else { NO_RESOURCE };
        let registration = found.map(|(id, resource)| Registration {
            id: Some(id),
            class: resource.class.as_deref(),
            provider: resource.provider.as_deref(),
            kind: resource.kind.as_deref(),
        });
        let reply = messages::information(code, call, registration);
        if let Some(id) = request.resource_id().filter(|_| code != OK) {
            let text = format!("Agent information for '{id}' not in cache");
            self.log(Level::Info, "process_lrmd_get_rsc_info", text);
        }
        Handled { reply: Some(reply), ..Handled::with_code(OK) }
    }

    /// Removes a resource and cancels its pending and recurring operations. The code is `-EINPROGRESS` if an operation
    /// was active, and 0 for a resource that is not registered.
    fn unregister(&mut self, request: &Request<'_>, now: Now) -> Handled {
        let Some(name) = request.resource_id() else { return Handled::with_code(NO_RESOURCE) };
        self.activations.forget(name);
        let Some(resource) = self.resources.remove(name) else {
            let text = format!("Ignoring unregistration of resource '{name}', which is not registered");
            self.log(Level::Info, "process_lrmd_rsc_unregister", text);
            return Handled { notify: true, ..Handled::with_code(OK) };
        };
        let code = if resource.active.is_some() { IN_PROGRESS } else { OK };
        self.drop_resource(resource, now);
        Handled { notify: true, ..Handled::with_code(code) }
    }

    /// Forgets all clients and resources, cancels pending and recurring operations, and starts no more alerts. Other
    /// running operations continue to their end.
    pub fn shut_down(&mut self, now: Now) {
        self.clients.clear();
        self.draining = true;
        for (_, resource) in std::mem::take(&mut self.resources) {
            self.drop_resource(resource, now);
        }
    }

    /// Cancels the pending and recurring operations of a removed resource. Others run to their end.
    fn drop_resource(&mut self, resource: Resource, now: Now) {
        for id in resource.pending {
            self.cancel_pending(id, now, true);
        }
        for id in resource.recurring {
            match self.operations.get(&id) {
                Some(operation) if operation.state == State::Dormant => {
                    self.operations.remove(&id);
                }
                _ => drop(self.cancel_recurring(id, now)),
            }
        }
    }

    /// Logs that a request named a resource that is not registered. `function` is the name of the reference's function.
    fn log_missing_resource(&mut self, function: &'static str, name: &str) {
        let text = format!("Resource '{name}' not found ({} active resources)", self.resources.len());
        self.log(Level::Info, function, text);
    }

    /// Queues the requested operation, or merges it into an equal recurring one. A stop first cancels the resource's
    /// recurring operations. Returns the call id or a negative errno.
    fn queue_operation(&mut self, from: ClientId, call: i32, request: &Request<'_>, now: Now) -> i32 {
        let Some(name) = request.resource_id() else { return INVALID };
        let Some(resource) = self.resources.get(name) else {
            self.log_missing_resource("process_lrmd_rsc_exec", name);
            return NO_RESOURCE;
        };
        if resource.pending.len() >= PENDING_MAX {
            return NO_ROOM;
        }
        let operation = Operation::new(from, call, request, name, now.monotonic);
        if operation.is_recurring()
            && let Some(id) = self.find_recurring(name, &operation)
            && !self.remove_if_dormant(id)
        {
            self.merge_recurring(id, operation, now);
            return call;
        }
        if operation.action.ignoring_case() == Task::Stop {
            self.cancel_all_recurring(name, None, now);
        }
        let id = self.new_id();
        let delay = operation.start_delay;
        self.operations.insert(id, operation);
        if let Some(resource) = self.resources.get_mut(name) {
            resource.pending.push_back(id);
            if let Some(active) = resource.active {
                self.limit_wait_of_device_stop(active);
            }
        }
        if let Some(delay) = delay {
            self.set_timer(id, Some(now.monotonic + delay));
        }
        self.mark_ready(name);
        call
    }

    /// Returns the resource's pending or recurring operation with the same action and interval, unless it is cancelled.
    fn find_recurring(&self, name: &str, operation: &Operation) -> Option<OperationId> {
        let resource = self.resources.get(name)?;
        resource.pending.iter().chain(&resource.recurring).copied().find(|id| {
            let existing = self.operations.get(id);
            existing.is_some_and(|existing| {
                !existing.cancelled && existing.has_action(&operation.action, operation.interval)
            })
        })
    }

    /// Removes a recurring operation that could not run, because a request that is merged into it would never get a result. Returns
    /// whether it was such a one.
    fn remove_if_dormant(&mut self, id: OperationId) -> bool {
        let is_dormant = self.operations.get(&id).is_some_and(|operation| operation.state == State::Dormant);
        if is_dormant
            && let Some(dormant) = self.operations.remove(&id)
            && let Some(resource) = self.resources.get_mut(&dormant.resource)
        {
            resource.recurring.retain(|other| *other != id);
        }
        is_dormant
    }

    /// Gives an existing recurring operation the call id, user data, timeout and parameters of a duplicate request. Its next result
    /// is reported even if unchanged. If it waits for its next run, it runs immediately.
    fn merge_recurring(&mut self, id: OperationId, new: Operation, now: Now) {
        let Some(existing) = self.operations.get_mut(&id) else { return };
        let Some(resource) = self.resources.get(&existing.resource) else { return };
        let agent = Agent {
            resource: &new.resource,
            class: Some(existing.class.name()),
            provider: resource.provider.as_deref(),
            kind: resource.kind.as_deref(),
        };
        if existing.invocation.is_some()
            && let Ok(Backend::Process(_, invocation)) =
                agent.select_backend(existing.action.name(), true, &new.parameters)
        {
            existing.invocation = Some(invocation);
        }
        existing.parameters = new.parameters;
        existing.timeout = new.timeout;

        (existing.last_notified, existing.user_data, existing.call) = (None, new.user_data, new.call);
        let is_waiting = existing.state == State::Waiting;
        let text =
            format!("Duplicate recurring op entry detected ({}), merging with previous op entry", existing.key());
        self.log(Level::Warning, "merge_recurring_duplicate", text);
        if is_waiting {
            self.repeat_recurring(id, now);
        }
    }

    /// Cancels the operation that a request names. Returns the code of [`Executor::cancel_operation`], or `-EINVAL`
    /// without a resource or an action.
    fn handle_cancel_request(&mut self, request: &Request<'_>, now: Now) -> i32 {
        let (Some(name), Some(action)) = (request.resource_id(), request.action()) else { return INVALID };
        self.cancel_operation(name, &Task::of(action), request.interval(), now)
    }

    /// Cancels a resource's pending or recurring operation with this action and interval. Returns 0, `-ENODEV` for an
    /// unknown resource, or `-EOPNOTSUPP` if there is no such operation to cancel.
    fn cancel_operation(&mut self, name: &str, action: &Task, interval: u32, now: Now) -> i32 {
        let Some(resource) = self.resources.get(name) else { return NO_RESOURCE };
        let is_match = |id: &&OperationId| {
            self.operations
                .get(id)
                .is_some_and(|operation| !operation.cancelled && operation.has_action(action, interval))
        };
        if let Some(id) = resource.pending.iter().find(is_match).copied() {
            self.cancel_pending(id, now, false);
            return OK;
        }
        let found = resource.recurring.iter().find(is_match).copied();
        if found.is_some_and(|id| self.cancel_recurring(id, now)) { OK } else { UNSUPPORTED }
    }

    /// Cancels a resource's recurring operations, either all or only those of one client.
    pub(super) fn cancel_all_recurring(&mut self, name: &str, client: Option<ClientId>, now: Now) {
        let Some(resource) = self.resources.get(name) else { return };
        let all: Vec<(Task, u32)> = resource
            .recurring
            .iter()
            .chain(&resource.pending)
            .filter_map(|id| self.operations.get(id))
            .filter(|operation| operation.is_recurring() && client.is_none_or(|client| client == operation.client))
            .map(|operation| (operation.action.clone(), operation.interval))
            .collect();
        for (action, interval) in all {
            let _ignored = self.cancel_operation(name, &action, interval, now); // may have been cancelled already
        }
    }

    /// Returns a reply that lists the recurring operations of the requested resource, or of all. Leaves out those that
    /// have not started yet or are cancelled. The reply has `-ENODEV` for an unknown resource.
    fn list_recurring(&mut self, request: &Request<'_>, call: i32) -> Handled {
        let requested = request.recurring_resource_id();
        let code = match requested {
            Some(name) if !self.resources.contains_key(name) => {
                self.log_missing_resource("process_lrmd_get_recurring", name);
                NO_RESOURCE
            }
            _ => OK,
        };
        let mut reply = messages::reply("process_lrmd_get_recurring", code, call);
        for (name, resource) in
            self.resources.iter().filter(|(name, _)| requested.is_none_or(|requested| requested == *name))
        {
            let operations = resource.recurring.iter().filter_map(|id| self.operations.get(id));
            let operations = operations.filter(|operation| !operation.cancelled);
            let rows = operations
                .map(|operation| (operation.action.name(), operation.interval, encode_timer(operation.timeout)));
            messages::list_recurring(&mut reply, name, rows);
        }
        if request.options() & messages::options::ANNOUNCE_RUNNING != 0 {
            self.activations.append_to(&mut reply);
        }
        Handled { reply: Some(reply), ..Handled::with_code(OK) }
    }
}
