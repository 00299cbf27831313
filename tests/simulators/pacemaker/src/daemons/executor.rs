//! The executor.

use super::connections::Client;
use crate::{
    Cluster,
    events::{AgentAction, ClientRequest, Input, Segment},
    part::Part,
};
use core_executor::{
    Action, ClientIdentity, Executor as Machine, Now, OperationId, RelayAction, no_connection, reduce_to_errno,
};
use core_ipc::ClientId;
use core_messages::executor::mark_remote;
use core_xml::Document;
use pacemaker_client::{
    CallId,
    executor::{self, Greeting},
    fencer::{self, Call, Event, FenceResult, Reply, Wait},
};
use pacemaker_controld::executor_settings;
use std::{collections::BTreeMap, rc::Rc, time::Duration};

/// Maximum number of further attempts to connect to the fencer, and the pause between them.
const ATTEMPTS: u32 = 9;
const PAUSE: Duration = Duration::from_secs(2);

/// The executor with its connections.
#[derive(Clone)]
pub(crate) struct Executor {
    machine: Machine,
    /// When its monotonic clock was zero. A remote node reports that clock as its uptime.
    started: Duration,
    /// On the remote node, the connections of controllers.
    pub(super) links: Vec<ClientId>,
    /// Whether it accepts further connections of controllers.
    pub(super) is_listening: bool,
    fencer: Option<Client<fencer::Session, OperationId>>,
    /// The calls to the fencer whose results arrive as events.
    fencings: BTreeMap<CallId, OperationId>,
}

impl Cluster {
    /// Starts a node's executor, without resources and connections. It inherits the activations and agents of earlier ones.
    pub(super) fn start_executor(&mut self, node: usize) {
        let (own, now) = (&self.nodes[node], Now { monotonic: Duration::ZERO, ..self.now(node) });
        let mut machine =
            if own.is_remote() { Machine::for_remote_node(own.release, None) } else { Machine::new(own.release) };
        own.activations.values().for_each(|activation| machine.inherit_activation(activation.clone()));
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
            started: self.queue.now,
            links: Vec::new(),
            is_listening: true,
            fencer: None,
            fencings: BTreeMap::new(),
        };
        self.nodes[node].executor = Some(executor);
        self.carry_out_for_executor(node);
    }

    /// Connects the controller to the executor of its node. Panics if that does not serve.
    pub(super) fn connect_to_executor(&mut self, node: usize) -> (Client<executor::Session, u32>, Greeting) {
        let (id, uuid) = self.open_connection(node, Part::Controller, Part::Executor);
        self.drive_executor(node, |executor, _| {
            executor.connect(id, ClientIdentity { uuid, pid: 1, privileged: true });
        });

        let mut session = executor::Session::local(executor_settings(self.nodes[node].release));
        let welcome = self.shake_hands(node, id, session.register());
        let greeting = session.read_welcome(&welcome).expect("a welcome");
        (Client::new(id, session), greeting)
    }

    /// Passes a timer, a request or a result from the fencer to the executor, or retries a request to the fencer.
    pub(super) fn handle_executor_input(&mut self, node: usize, input: Input) {
        let instant = self.instant();
        let Some(own) = &mut self.nodes[node].executor else { return };
        match input {
            Input::Tick(_) => self.drive_executor(node, Machine::tick),
            Input::Request(ClientRequest { client, id, message, .. }) => {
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
            Input::Lost(_) => {
                own.fencer = None;
                own.fencings.clear();
                self.drive_executor(node, Machine::fencer_lost);
            }
            Input::Connect(ClientRequest { client, id, message, .. }) => {
                own.links.push(client);
                self.drive_executor(node, |executor, now| {
                    executor.connect_remote(client, format!("{node}-{}", client.0));
                    executor.receive(client, id, &message, now);
                });
            }
            Input::Disconnect(client) => {
                own.links.retain(|link| *link != client);
                self.drive_executor(node, |executor, now| executor.disconnect(client, now));
            }
            Input::AskFencer(operation, call, attempts) => {
                self.send_executor_fence_request(node, operation, call, attempts);
            }
            Input::Reply(.., reply) => {
                let Some((call, operation)) = own.fencer.as_mut().map(Client::end_call) else { return };
                let reply = Reply::read(call, Rc::unwrap_or_clone(reply)).expect("the reply to the oldest call");
                let outcome = reduce_to_errno(&reply.result.outcome);
                self.drive_executor(node, |executor, now| executor.handle_fencer_result(operation, outcome, now));
            }
            Input::Message(_, event) => {
                let event = own.fencer.as_mut().and_then(|client| client.read_event(event, instant));
                let Some(Event::Finished { call, result: Ok(FenceResult { outcome, .. }) }) = event else { return };
                let operation = own.fencings.remove(&call).expect("an operation for each call");
                self.drive_executor(node, |executor, now| executor.handle_fencer_result(operation, outcome, now));
            }
            _ => {}
        }
    }

    /// Calls `act` on the executor, if it runs. Then carries out its actions and sets its timer.
    pub(crate) fn drive_executor(&mut self, node: usize, act: impl FnOnce(&mut Machine, Now)) {
        let now = self.now(node);
        let Some(own) = &mut self.nodes[node].executor else { return };
        act(&mut own.machine, Now { monotonic: now.monotonic - own.started, ..now });
        self.carry_out_for_executor(node);
    }

    /// Carries out the executor's actions until none is left, then sets its timer.
    fn carry_out_for_executor(&mut self, node: usize) {
        while let Some(actions) = self.take_executor_actions(node)
            && !actions.is_empty()
        {
            actions.into_iter().for_each(|action| self.carry_out_executor_action(node, action));
        }
        let timer = self.nodes[node].executor.as_ref().and_then(|own| Some(own.started + own.machine.next_timer()?));
        self.set_timer(node, Part::Executor, timer);
        self.carry_out_for_relay(node);
    }

    /// Stores the executor's changed activations, as the daemon does before it acts, and returns the actions.
    fn take_executor_actions(&mut self, node: usize) -> Option<Vec<Action>> {
        let own = &mut self.nodes[node];
        let machine = &mut own.executor.as_mut()?.machine;
        for (resource, activation) in machine.take_changed_activations() {
            match activation {
                Some(activation) => own.activations.insert(resource, activation),
                None => own.activations.remove(&resource),
            };
        }
        Some(machine.take_actions())
    }

    fn carry_out_executor_action(&mut self, node: usize, action: Action) {
        let work = |operation| self.nodes[node].executor.as_ref().and_then(|own| own.machine.work(operation));
        match action {
            Action::Reply(to, id, message) => self.send_to_executor_client(node, to, Some(id), Rc::new(message)),
            Action::Notify(to, message) => {
                to.into_iter().for_each(|client| self.send_to_executor_client(node, client, None, message.clone()));
            }
            Action::Start(operation, invocation) => {
                let record = work(operation);
                self.start_agent(node, operation, &invocation, record);
                self.drive_executor(node, |executor, now| executor.started(operation, 1, now));
            }
            Action::Kill(operation, _) => self.kill_agent(node, operation),
            Action::Fence(operation, call) => self.send_executor_fence_request(node, operation, Rc::new(call), 0),
            Action::CallSystemd(operation, request) => {
                let record = work(operation);
                self.call_systemd(node, operation, &request.call, record);
            }
            Action::Log(line) => self.log(node, Part::Executor, &line),
            _ => {}
        }
    }

    /// Sends the reply to the request with this id, or else a notification.
    fn send_to_executor_client(&mut self, node: usize, to: ClientId, reply_to: Option<i32>, mut message: Rc<Document>) {
        if self.nodes[node].is_remote() {
            mark_remote(Rc::make_mut(&mut message), reply_to);
            self.send_to_link(node, to, Segment::Message(message));
        } else {
            self.send_to_client(node, to, reply_to.is_some(), message);
        }
    }

    /// Carries out the actions of a remote executor's relay. It has no clients.
    fn carry_out_for_relay(&mut self, node: usize) {
        let relay = self.nodes[node].executor.as_mut().and_then(|own| own.machine.relay());
        for action in relay.map_or_default(core_executor::Relay::take_actions) {
            match action {
                RelayAction::Notify(to, message) => self.send_to_executor_client(node, to, None, Rc::new(message)),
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
        let is_new = self.nodes[node].executor.as_ref().is_some_and(|own| own.fencer.is_none());
        let new = if is_new { self.connect_to_fencer(node, Part::Executor) } else { None };
        let instant = self.instant();
        let Some(own) = &mut self.nodes[node].executor else { return };
        own.fencer = own.fencer.take().or(new);
        let Some(client) = &mut own.fencer else {
            if attempts == ATTEMPTS {
                return self.drive_executor(node, |executor, now| {
                    executor.handle_fencer_result(operation, no_connection(), now);
                });
            }
            let again = Input::AskFencer(operation, call, attempts + 1);
            return self.queue_input(None, node, Part::Executor, PAUSE, again);
        };

        let request = if call.is_synchronous() {
            let request = client.session.call(Rc::unwrap_or_clone(call)).expect("a registered session");
            client.call(request, operation)
        } else {
            let request = client.session.start(Rc::unwrap_or_clone(call), Wait::default(), instant).expect("few calls");
            own.fencings.insert(request.call, operation);
            ClientRequest::post(client.id, request)
        };
        self.send_request(node, request);
    }
}
