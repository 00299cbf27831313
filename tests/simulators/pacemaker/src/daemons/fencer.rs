//! The fencer.

use crate::{Cluster, corosync::Delivery, events::Input, part::Part};
use core_fencer::{Action, Address, AgentExit, ClientIdentity, Fencer as Machine, Now, Settings};
use core_ipc::{ClientId, Flags};
use core_messages::{
    cib::{self, CallOptions, Command, Notification, Operation},
    fencer::{self, Call, FenceResult},
};
use core_xml::Document;
use std::{collections::BTreeMap, rc::Rc};

/// The fencer with its clients.
#[derive(Clone)]
pub(crate) struct Fencer {
    pub(crate) machine: Machine,
    pub(crate) clients: BTreeMap<ClientId, Part>,
    cib: ClientId,
}

/// Returns a simulated process id, which differs for each daemon and each of its lives.
pub(super) fn process_id(part: Part, life: u64) -> u32 {
    1000 * (part as u32 + 1) + u32::try_from(life).unwrap_or(0)
}

impl Cluster {
    /// Starts a node's fencer, which requests the CIB. In the model cluster, that takes as long as with a large one.
    pub(super) fn start_fencer(&mut self, node: usize) {
        let cib = self.connect_to_cib(node, Part::Fencer, &[Notification::Diff]);
        let settings = Settings {
            node: self.nodes[node].name.as_str().into(),
            follows_cib: true,
            release: self.nodes[node].release,
            ..Settings::default()
        };
        let clients = BTreeMap::new();
        self.nodes[node].fencer = Some(Fencer { machine: Machine::new(settings), clients, cib });
        if !self.configuration().is_model() {
            return self.read_cib_for_fencer(node);
        }
        let delay = self.random_delay((0, 500));
        self.queue_input(None, node, Part::Fencer, delay, Input::Retry);
    }

    /// Queries the local CIB manager for the whole CIB. The reply replaces the fencer's copy.
    fn read_cib_for_fencer(&mut self, node: usize) {
        let Some(client) = self.nodes[node].fencer.as_ref().map(|fencer| fencer.cib) else { return };
        let options = CallOptions::SCOPE_LOCAL | CallOptions::SYNC_CALL;
        let query = Command { operation: Operation::Query.name().to_owned(), options, ..Command::default() };
        self.call_cib(node, Part::Fencer, client, 2, &query);
    }

    /// Registers the daemon `part` as a client of the fencer; a controller also subscribes to fencing events. Returns
    /// the client id, or `None` if the fencer does not serve.
    pub(crate) fn connect_to_fencer(&mut self, node: usize, part: Part) -> Option<ClientId> {
        self.nodes[node].is_serving(Part::Fencer).then_some(())?;
        let id = self.nodes[node].new_client_id();
        let pid = process_id(part, self.nodes[node].life(part));
        let name = part.daemon().map_or("stonith_admin", |daemon| daemon.definition().name);
        let (register, subscribe) =
            (fencer::registration(Some(name)), fencer::subscription(fencer::Event::Fence.name(), true));
        self.drive_fencer(node, |fencer, now| {
            fencer.connect(id, ClientIdentity { uuid: format!("{node}-{}", id.0), pid, is_privileged: true });
            fencer.receive(id, (1, Flags::CLIENT_RESPONSE), register, now);
            if part == Part::Controller {
                fencer.receive(id, (2, Flags::CLIENT_RESPONSE), subscribe, now);
            }
        });
        self.nodes[node].fencer.as_mut()?.clients.insert(id, part);
        Some(id)
    }

    /// Queues a request of the daemon `part` for the node's fencer. `number` is the call id for the reply.
    pub(crate) fn call_fencer(&mut self, node: usize, part: Part, client: ClientId, number: i32, call: &Call) {
        let flags = if call.is_synchronous() { Flags::CLIENT_RESPONSE } else { Flags::empty() };
        let message = Rc::new(call.document(&format!("{node}-{}", client.0), number));
        let delay = self.random_delay((0, 1));
        self.queue_input(Some(part), node, Part::Fencer, delay, Input::Request(client, number, flags, message));
    }

    /// Passes a timer, a membership, a peer's message, a client's request or a message of the CIB manager to the
    /// fencer. Skips messages for other nodes.
    pub(super) fn handle_fencer_input(&mut self, node: usize, input: Input) {
        let local = self.local_time(node);
        match input {
            Input::Tick(_) => self.drive_fencer(node, Machine::tick),
            Input::Retry => self.read_cib_for_fencer(node),
            Input::Corosync(Delivery::Members(members)) => {
                let hosts = self.hosts(&members);
                self.drive_fencer(node, |fencer, now| fencer.set_members(&hosts, now));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                let from = self.nodes[from].name.clone();
                if message.to.as_ref().is_none_or(|to| *to == self.nodes[node].name) {
                    self.drive_fencer(node, |fencer, now| fencer.receive_from_peer(&from, &message.content, now));
                }
            }
            Input::FenceAgentExit(run, exit) => {
                self.drive_fencer(node, |fencer, now| {
                    fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, now);
                });
            }
            Input::Request(client, id, flags, message) => {
                let message = Rc::unwrap_or_clone(message);
                self.drive_fencer(node, |fencer, now| fencer.receive(client, (id, flags), message, now));
            }
            Input::Message(_, _, message) if cib::Kind::of(&message) == Ok(cib::Kind::Reply) => {
                if let Some(cib) = cib::output_of(&message) {
                    self.drive_fencer(node, |fencer, now| fencer.replace_cib(cib, local, now));
                }
            }
            Input::Message(_, _, message) => {
                self.drive_fencer(node, |fencer, now| fencer.follow_cib(&message, local, now));
            }
            _ => {}
        }
    }

    /// Calls `act` on the fencer, if it runs. Then carries out its actions and sets its timer.
    pub(crate) fn drive_fencer(&mut self, node: usize, act: impl FnOnce(&mut Machine, Now)) {
        let random = (u128::from(self.random.draw()) << 64) | u128::from(self.random.draw());
        let now = Now { random, ..self.now(node) };
        let Some(own) = &mut self.nodes[node].fencer else { return };
        act(&mut own.machine, now);
        let actions = own.machine.take_actions();
        self.carry_out_for_fencer(node, actions);
    }

    /// Carries out the fencer's actions, then sets its timer. A panic action cuts the node's power and schedules its
    /// boot.
    fn carry_out_for_fencer(&mut self, node: usize, actions: Vec<Action>) {
        for action in actions {
            let Some(own) = &mut self.nodes[node].fencer else { return };
            match action {
                Action::Reply { client, options, message } => {
                    let address = own.machine.reply_address(&client, options, &message);
                    self.send_to_fencer_clients(node, address, &message);
                }
                Action::SendEvent { client, message } => {
                    let address = own.machine.client_address(&client);
                    self.send_to_fencer_clients(node, address, &message);
                }
                Action::Notify(event, message) => {
                    let addresses = own.machine.subscribers(event);
                    self.send_to_fencer_clients(node, addresses, &message);
                    if event == fencer::Event::Fence {
                        self.witness_fencing(node, &message);
                    }
                }
                Action::Send { node: to, message } => self.multicast(node, Part::Fencer, to, message),
                Action::Run(run, agent) => self.start_fence_agent(node, run, &agent),
                Action::Kill(run) => self.kill_fence_agent(node, run),
                Action::RequestCib => self.read_cib_for_fencer(node),
                Action::Panic => self.reset(node),
                Action::Log(line) => self.log(node, Part::Fencer, &line),
            }
        }
        let timer = self.nodes[node].fencer.as_ref().and_then(|fencer| fencer.machine.next_timer());
        self.set_timer(node, Part::Fencer, timer);
    }

    /// Records the fencer's reply to a tool. Tools ignore everything else.
    pub(super) fn record_fence_result(&mut self, node: usize, input: &Input) {
        if let Input::Message(Part::Fencer, true, reply) = input
            && let Some(call) = fencer::call_in(reply)
        {
            let result = FenceResult::find(reply).map(|found| FenceResult::of(reply, found));
            self.nodes[node].fence_results.insert(call, result.is_some_and(|result| result.is_success()));
        }
    }

    /// Queues a reply or event of the fencer for each of these clients that is still connected.
    fn send_to_fencer_clients(&mut self, node: usize, to: impl IntoIterator<Item = Address>, message: &Document) {
        for Address { client, request } in to {
            let client = self.nodes[node].fencer.as_ref().and_then(|fencer| fencer.clients.get(&client)).copied();
            if let Some(client) = client {
                let delay = self.random_delay((0, 1));
                let message = Input::Message(Part::Fencer, request.is_some(), Rc::new(message.clone()));
                self.queue_input(Some(Part::Fencer), node, client, delay, message);
            }
        }
    }
}
