//! The executor.

use crate::{
    Cluster,
    events::{AgentAction, Input, Segment},
    part::Part,
};
use core_executor::{
    Action, ClientIdentity, Executor as Machine, Now, OperationId, RelayAction, no_connection, reduce_to_errno,
};
use core_ipc::ClientId;
use core_messages::{
    executor,
    fencer::{Call, Notification},
};
use std::{collections::BTreeMap, rc::Rc, time::Duration};

/// Maximum number of further attempts to connect to the fencer, and the pause between them.
const ATTEMPTS: u32 = 9;
const PAUSE: Duration = Duration::from_secs(2);

/// The executor with its connections.
#[derive(Clone)]
pub(crate) struct Executor {
    machine: Machine,
    pub(super) controller: Option<ClientId>,
    /// On the remote node, the connections of controllers.
    pub(super) links: Vec<ClientId>,
    /// Whether it accepts further connections of controllers.
    pub(super) is_listening: bool,
    fencer: Option<ClientId>,
    last_call: i32,
    /// Open requests to the fencer.
    fencings: BTreeMap<i32, OperationId>,
}

impl Cluster {
    /// Starts a node's executor, without resources and connections. It inherits the agents of earlier ones.
    pub(super) fn start_executor(&mut self, node: usize) {
        let (own, now) = (&self.nodes[node], self.now(node));
        let mut machine =
            if own.is_remote() { Machine::for_remote_node(own.release, None) } else { Machine::new(own.release) };
        for (_, process) in self.processes.iter_mut().filter(|((owner, _), _)| *owner == node) {
            let Some(mut record) = process.record.clone() else { continue };
            record.worker.deduct(self.queue.now - process.since);
            let inherited = machine.inherit(record, now);
            if let AgentAction::Resource(operation, _) = &mut process.work {
                *operation = inherited;
                process.life = own.life(Part::Executor);
            }
        }
        let executor = Executor {
            machine,
            controller: None,
            links: Vec::new(),
            is_listening: true,
            fencer: None,
            last_call: 1,
            fencings: BTreeMap::new(),
        };
        self.nodes[node].executor = Some(executor);
        self.carry_out_for_executor(node);
    }

    /// Registers the controller as a client of the executor. Returns its client id. Panics if no executor runs.
    pub(super) fn connect_to_executor(&mut self, node: usize) -> ClientId {
        let id = self.nodes[node].new_client_id();
        self.register_at_executor(node, id, false);
        self.nodes[node].executor.as_mut().expect("a running executor").controller = Some(id);
        id
    }

    /// Connects and registers a controller, which runs on another node if `is_remote`.
    fn register_at_executor(&mut self, node: usize, id: ClientId, is_remote: bool) {
        let uuid = format!("{node}-{}", id.0);
        let hello = executor::registration(Some("crmd"), is_remote, self.nodes[node].release);
        self.drive_executor(node, |executor, now| {
            if is_remote {
                executor.connect_remote(id, uuid);
            } else {
                executor.connect(id, ClientIdentity { uuid, pid: 1, privileged: true });
            }
            executor.receive(id, 1, &hello, now);
        });
    }

    /// Removes a client.
    fn disconnect_from_executor(&mut self, node: usize, client: ClientId) {
        self.nodes[node].executor.iter_mut().for_each(|own| own.links.retain(|link| *link != client));
        self.drive_executor(node, |executor, now| executor.disconnect(client, now));
    }

    /// Passes a timer, a request or a result from the fencer to the executor, or retries a request to the fencer.
    pub(super) fn handle_executor_input(&mut self, node: usize, input: Input) {
        match input {
            Input::Tick(_) => self.drive_executor(node, Machine::tick),
            Input::Request(client, id, _, message) => {
                self.drive_executor(node, |executor, now| executor.receive(client, id, &message, now));
            }
            Input::AgentExit(operation, exit) => {
                self.drive_executor(node, |executor, now| executor.ended(operation, exit, now));
            }
            Input::Systemd(operation, answer) => {
                self.drive_executor(node, |executor, now| executor.handle_systemd_reply(operation, Ok(answer), now));
            }
            Input::JobRemoved(job) => self.drive_executor(node, |executor, now| executor.job_removed(&job, now)),
            Input::ServiceExit(resource) => {
                self.drive_executor(node, |executor, now| executor.handle_service_exit(resource, false, now));
            }
            Input::Stop => self.drive_executor(node, |executor, now| {
                executor.relay().into_iter().for_each(|relay| relay.handle_termination(now.monotonic));
            }),
            Input::Lost(_) => self.drive_executor(node, Machine::fencer_lost),
            Input::Connect(client) => {
                self.nodes[node].executor.iter_mut().for_each(|own| own.links.push(client));
                self.register_at_executor(node, client, true);
            }
            Input::Disconnect(client) => self.disconnect_from_executor(node, client),
            Input::AskFencer(operation, call, attempts) => {
                self.send_executor_fence_request(node, operation, call, attempts);
            }
            Input::Message(_, is_reply, message) => {
                let Some(Notification::Result(call, result)) = Notification::of(&message) else { return };
                let outcome = if is_reply { reduce_to_errno(&result.outcome) } else { result.outcome };
                if let Some(operation) = self.nodes[node].executor.as_mut().and_then(|own| own.fencings.remove(&call)) {
                    self.drive_executor(node, |executor, now| executor.handle_fencer_result(operation, outcome, now));
                }
            }
            _ => {}
        }
    }

    /// Calls `act` on the executor, if it runs. Then carries out its actions and sets its timer.
    pub(crate) fn drive_executor(&mut self, node: usize, act: impl FnOnce(&mut Machine, Now)) {
        let now = self.now(node);
        let Some(own) = &mut self.nodes[node].executor else { return };
        act(&mut own.machine, now);
        self.carry_out_for_executor(node);
    }

    /// Carries out the executor's actions until none is left, then sets its timer. Only controllers receive replies
    /// and notifications.
    fn carry_out_for_executor(&mut self, node: usize) {
        let is_remote = self.nodes[node].is_remote();
        loop {
            let Some(own) = &mut self.nodes[node].executor else { return };
            let (actions, controller) = (own.machine.take_actions(), own.controller);
            if actions.is_empty() {
                break;
            }
            for action in actions {
                let answer = match action {
                    Action::Reply(to, id, message) if is_remote => {
                        self.send_to_link(node, to, Segment::Reply(id, Rc::new(message)));
                        continue;
                    }
                    Action::Notify(to, message) if is_remote => {
                        to.into_iter()
                            .for_each(|client| self.send_to_link(node, client, Segment::Event(message.clone())));
                        continue;
                    }
                    Action::Reply(to, _, message) if Some(to) == controller => (true, Rc::new(message)),
                    Action::Notify(to, message) if controller.is_some_and(|known| to.contains(&known)) => {
                        (false, message)
                    }
                    Action::Start(operation, invocation) => {
                        let record = self.nodes[node].executor.as_ref().and_then(|own| own.machine.work(operation));
                        self.start_agent(node, operation, &invocation, record);
                        self.drive_executor(node, |executor, now| executor.started(operation, 1, now));
                        continue;
                    }
                    Action::Kill(operation, _) => {
                        self.kill_agent(node, operation);
                        continue;
                    }
                    Action::Fence(operation, call) => {
                        self.send_executor_fence_request(node, operation, Rc::new(call), 0);
                        continue;
                    }
                    Action::CallSystemd(operation, request) => {
                        let record = self.nodes[node].executor.as_ref().and_then(|own| own.machine.work(operation));
                        self.call_systemd(node, operation, &request.call, record);
                        continue;
                    }
                    Action::Log(line) => {
                        self.log(node, Part::Executor, &line);
                        continue;
                    }
                    _ => continue,
                };
                let delay = self.random_delay((0, 1));
                let message = Input::Message(Part::Executor, answer.0, answer.1);
                self.queue_input(Some(Part::Executor), node, Part::Controller, delay, message);
            }
        }
        let timer = self.nodes[node].executor.as_ref().and_then(|executor| executor.machine.next_timer());
        self.set_timer(node, Part::Executor, timer);
        self.carry_out_for_relay(node);
    }

    /// Carries out the actions of a remote executor's relay. It has no clients.
    fn carry_out_for_relay(&mut self, node: usize) {
        let relay = self.nodes[node].executor.as_mut().and_then(|own| own.machine.relay());
        for action in relay.map_or_default(core_executor::Relay::take_actions) {
            match action {
                RelayAction::Notify(to, message) => self.send_to_link(node, to, Segment::Event(Rc::new(message))),
                RelayAction::StopListening => {
                    self.nodes[node].executor.iter_mut().for_each(|own| own.is_listening = false);
                }
                RelayAction::Exit => self.exit_daemon(node, Part::Executor, core_messages::exit::OK),
                RelayAction::Log(line) => self.log(node, Part::Executor, &line),
                RelayAction::Deliver(..) | RelayAction::Disconnect(_) | RelayAction::FetchSchemas => {}
            }
        }
    }

    /// Sends the executor's request for an operation to the fencer, and connects first if necessary. Without a fencer,
    /// retries every [`PAUSE`] and fails the operation after [`ATTEMPTS`] retries.
    fn send_executor_fence_request(&mut self, node: usize, operation: OperationId, call: Rc<Call>, attempts: u32) {
        let known = self.nodes[node].executor.as_ref().and_then(|executor| executor.fencer);
        let is_known =
            |id: &ClientId| self.nodes[node].fencer.as_ref().is_some_and(|fencer| fencer.clients.contains_key(id));
        let client = known.filter(is_known).or_else(|| self.connect_to_fencer(node, Part::Executor));
        let Some(own) = &mut self.nodes[node].executor else { return };
        let Some(client) = client else {
            if attempts == ATTEMPTS {
                return self.drive_executor(node, |executor, now| {
                    executor.handle_fencer_result(operation, no_connection(), now);
                });
            }
            let again = Input::AskFencer(operation, call, attempts + 1);
            return self.queue_input(None, node, Part::Executor, PAUSE, again);
        };
        own.fencer = Some(client);
        own.last_call += 1;
        let number = own.last_call;
        own.fencings.insert(number, operation);
        self.call_fencer(node, Part::Executor, client, number, &call);
    }
}
