//! The fencer.

use super::connections::Client;
use crate::{
    Cluster,
    corosync::Delivery,
    events::{ClientRequest, Input},
    part::Part,
};
use core_fencer::{Action, Address, AgentExit, ClientIdentity, Fencer as Machine, Now, Settings};
use core_xml::Document;
use pacemaker_client::{
    CALL_TIMEOUT,
    cib::{self, CallOptions, Command, Event, Operation},
    fencer::{Session, Topic},
};
use pacemaker_controld::FencerSession;
use std::rc::Rc;

/// The fencer with its connection to the CIB manager.
#[derive(Clone)]
pub(crate) struct Fencer {
    pub(crate) machine: Machine,
    cib: Client<cib::Session>,
}

/// Returns a simulated process id, which differs for each daemon and each of its lives.
pub(super) fn process_id(part: Part, life: u64) -> u32 {
    1000 * (part as u32 + 1) + u32::try_from(life).unwrap_or(0)
}

impl Cluster {
    /// Starts a node's fencer, which requests the CIB. In the model cluster, that takes as long as with a large one.
    pub(super) fn start_fencer(&mut self, node: usize) {
        let cib = self.connect_to_cib(node, Part::Fencer);
        let settings = Settings {
            node: self.nodes[node].name.as_str().into(),
            follows_cib: true,
            release: self.nodes[node].release,
            ..Settings::default()
        };
        self.nodes[node].fencer = Some(Fencer { machine: Machine::new(settings), cib });
        if !self.configuration().is_model() {
            return self.read_cib_for_fencer(node);
        }
        let delay = self.random_delay((0, 500));
        self.queue_input(None, node, Part::Fencer, delay, Input::Retry);
    }

    /// Queries the local CIB manager for the whole CIB. The reply replaces the fencer's copy.
    fn read_cib_for_fencer(&mut self, node: usize) {
        let Some(own) = &mut self.nodes[node].fencer else { return };
        let request = own.cib.call_cib(Command::new(Operation::Query, CallOptions::SCOPE_LOCAL), ());
        self.send_request(node, request);
    }

    /// Connects the program `part` to the fencer, with its subscriptions. Returns `None` if the fencer does not serve.
    pub(crate) fn connect_to_fencer<T>(&mut self, node: usize, part: Part) -> Option<Client<Session, T>> {
        self.nodes[node].is_serving(Part::Fencer).then_some(())?;
        let (id, uuid) = self.open_connection(node, part, Part::Fencer);
        let pid = process_id(part, self.nodes[node].life(part));
        self.drive_fencer(node, |fencer, _| fencer.connect(id, ClientIdentity { uuid, pid, is_privileged: true }));

        let name = part.daemon().map_or("stonith_admin", |daemon| daemon.definition().name);
        let mut session = Session::new(CALL_TIMEOUT);
        let welcome = self.shake_hands(node, id, session.registration(Some(name)));
        session.handle_welcome(&welcome).expect("a welcome");
        for topic in FencerSession::TOPICS.iter().filter(|_| part == Part::Controller) {
            self.shake_hands(node, id, session.subscription(topic.name(), true));
        }
        Some(Client::new(id, session))
    }

    /// Passes a timer, a membership, a peer's message, a client's request or a message of the CIB manager to the fencer.
    pub(super) fn handle_fencer_input(&mut self, node: usize, input: Input) {
        let (local, instant) = (self.local_time(node), self.instant());
        let Some(own) = &mut self.nodes[node].fencer else { return };
        match input {
            Input::Tick(_) => self.drive_fencer(node, Machine::tick),
            Input::Retry => self.read_cib_for_fencer(node),
            Input::Corosync(Delivery::Members(members)) => {
                let hosts = self.hosts(&members);
                self.drive_fencer(node, |fencer, now| fencer.set_members(&hosts, now));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                let from = self.nodes[from].name.clone();
                self.drive_fencer(node, |fencer, now| fencer.receive_from_peer(&from, &message.content, now));
            }
            Input::FenceAgentExit(run, exit) => {
                self.drive_fencer(node, |fencer, now| {
                    fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, now);
                });
            }
            Input::Request(ClientRequest { client, id, flags, message }) => {
                let message = Rc::unwrap_or_clone(message);
                self.drive_fencer(node, |fencer, now| fencer.receive(client, (id, flags), message, now));
            }
            Input::Reply(.., reply) => {
                if let ((), Ok(Some(cib))) = own.cib.read_reply(reply) {
                    self.drive_fencer(node, |fencer, now| fencer.replace_cib(cib, local, now));
                }
            }
            Input::Message(_, event) => {
                if let Some(notification) = own.cib.read_event(event, instant).and_then(Event::into_notification) {
                    self.drive_fencer(node, |fencer, now| fencer.follow_cib(&notification, local, now));
                }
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
                    if event == Topic::Fence {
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

    /// Queues a reply or event of the fencer for each of these clients that is still connected.
    fn send_to_fencer_clients(&mut self, node: usize, to: impl IntoIterator<Item = Address>, message: &Document) {
        for Address { client, request } in to {
            self.send_to_client(node, client, request.is_some(), Rc::new(message.clone()));
        }
    }
}
