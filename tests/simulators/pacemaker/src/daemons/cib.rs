//! The CIB manager.

use super::readers::{Reader, decode_message};
use crate::{
    Cluster,
    corosync::{Delivery, Message},
    events::Input,
    mutation::Mutation,
    part::Part,
};
use core_cib::{CibError, Schemas, Upgraded};
use core_cib_manager::{Action, Channel, ClientIdentity, Envelope, Host, Manager, Setup, System, startup};
use core_cib_model::values::DateTime;
use core_ipc::{ClientId, Flags};
use core_messages::cib::{self, CallOptions, Command, Notification, Subscription};
use core_types::Release;
use core_xml::{Document, Limits};
use std::{collections::BTreeMap, rc::Rc, time::Duration};
use test_doubles::AnySchema;

/// The client that keeps the journal of `cluster-status`.
const WITNESS: ClientId = ClientId(u64::MAX);

/// The manager with its clients.
#[derive(Clone)]
pub(crate) struct Cib {
    pub(crate) manager: Manager,
    pub(crate) clients: BTreeMap<ClientId, Part>,
    /// Number of requests of tools that have no reply yet.
    pub(crate) open_calls: usize,
    pub(super) readers: BTreeMap<ClientId, Reader>,
}

impl Cib {
    pub(super) fn remove_client(&mut self, id: ClientId) {
        self.clients.remove(&id);
        self.readers.remove(&id);
        self.manager.disconnect(id);
    }
}

/// The system of a node with a release. It accepts every CIB that is not from a later release.
struct SchemasOf(Release);

impl Schemas for SchemasOf {
    fn release(&self) -> Release {
        self.0
    }

    fn is_valid(&self, cib: &Document) -> bool {
        AnySchema.is_valid(cib)
    }

    fn allows_change_origin(&self, schema: &str) -> bool {
        AnySchema.allows_change_origin(schema)
    }

    fn upgrade(&self, cib: &Document, newest: Option<&str>) -> Result<Option<Upgraded>, CibError> {
        AnySchema.upgrade(cib, newest)
    }
}

impl Host for SchemasOf {
    fn is_in_group(&self, user: &str, group: &str) -> bool {
        AnySchema.is_in_group(user, group)
    }

    fn newer_schemas(&self, than: &str) -> Document {
        AnySchema.newer_schemas(than)
    }
}

impl Cluster {
    /// Starts a node's CIB manager with the CIB from the node's disk.
    pub(super) fn start_cib(&mut self, node: usize) {
        let mut document = self.nodes[node].disk.clone();
        startup::prepare_for_start(&mut document, true);
        let cib = core_cib::Cib::new(document).expect("a CIB");
        let setup = Setup {
            host: self.nodes[node].name.as_str().into(),
            alone: false,
            user: "hacluster".to_owned(),
            release: self.nodes[node].release,
        };
        let manager = Manager::new(cib, None, setup, &self.local_time(node));
        self.nodes[node].cib = Some(Cib { manager, clients: BTreeMap::new(), open_calls: 0, readers: BTreeMap::new() });
    }

    /// Returns a node's time of day as a date and time.
    pub(crate) fn local_time(&self, node: usize) -> DateTime {
        DateTime::from_timestamp(self.epoch(node))
    }

    /// Registers the daemon `part` as a client of the CIB manager and subscribes it to `notifications`. Returns its
    /// client id. Panics if the CIB manager does not run.
    pub(crate) fn connect_to_cib(&mut self, node: usize, part: Part, notifications: &[Notification]) -> ClientId {
        let id = self.nodes[node].new_client_id();
        self.register_at_cib(node, id, part, notifications).clients.insert(id, part);
        id
    }

    /// Has the CIB manager notify the node's journal of its changes.
    pub(crate) fn subscribe_witness(&mut self, node: usize) {
        self.register_at_cib(node, WITNESS, Part::Tools, &[Notification::Diff]);
    }

    fn register_at_cib(&mut self, node: usize, id: ClientId, part: Part, notifications: &[Notification]) -> &mut Cib {
        let uuid = format!("{node}-{}", id.0);
        let channel = Channel::Local { pid: 100 + part as u32, trusted: true, buffer: usize::MAX };
        let (text, local_time) = (self.epoch(node).to_string(), self.local_time(node));
        let now = self.now(node);
        let system = SchemasOf(self.nodes[node].release);
        let cib = self.nodes[node].cib.as_mut().expect("a running manager");
        cib.manager.connect(id, ClientIdentity { uuid, user: "hacluster".to_owned(), writer: true, channel });
        let name = match part {
            Part::Controller => "crmd",
            Part::Attributes => "attrd",
            Part::Fencer => "stonith-ng",
            _ => "cibadmin",
        };
        let subscription = |kind: &Notification| Subscription { event: Some(kind.name()), enabled: 1 };
        let subscriptions = notifications.iter().map(|kind| subscription(kind).document(cib::CALLBACK));
        for message in [cib::registration(Some(name))].into_iter().chain(subscriptions) {
            let envelope = Envelope { id: 0, flags: Flags::empty() };
            cib.manager.receive(id, envelope, message, System { now, local_time, time_text: &text, host: &system });
        }
        cib
    }

    /// Queues a request of the daemon `part` for the node's CIB manager. `call` is the call id for the reply.
    pub(crate) fn call_cib(&mut self, node: usize, part: Part, client: ClientId, call: i32, command: &Command) {
        let is_synchronous = command.options.contains(CallOptions::SYNC_CALL);
        let flags = if is_synchronous { Flags::CLIENT_RESPONSE } else { Flags::empty() };
        let message = Rc::new(command.document(call, &format!("{node}-{}", client.0)));
        let is_busy = part == Part::Attributes && self.are_attribute_daemons_busy;
        let delay = self.random_delay(if is_busy { (100, 300) } else { (0, 1) });
        self.queue_input(Some(part), node, Part::Cib, delay, Input::Request(client, call, flags, message));
    }

    /// Passes a timer, a membership, a peer's message or a client's request to the CIB manager. Skips messages for
    /// other nodes.
    pub(super) fn handle_cib_input(&mut self, node: usize, input: Input) {
        match input {
            Input::Tick(_) => self.drive_cib(node, |manager, system| manager.tick(system)),
            Input::Corosync(Delivery::Members(members)) => {
                self.drive_cib(node, |manager, _| manager.finish_shutdown_if_alone(members.len()));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                let from = self.nodes[from].name.clone();
                let is_missed = self.drops_message(Mutation::MissedChanges);
                if !is_missed && message.to.as_ref().is_none_or(|to| *to == self.nodes[node].name) {
                    let message = Rc::unwrap_or_clone(message.content);
                    self.drive_cib(node, |manager, system| manager.receive_from_peer(&from, message, system));
                }
            }
            Input::Request(client, id, flags, message) => {
                let message = Rc::unwrap_or_clone(message);
                let envelope = Envelope { id, flags };
                self.drive_cib(node, |manager, system| manager.receive(client, envelope, message, system));
            }
            _ => {}
        }
    }

    /// Calls `act` on the CIB manager, if it runs. Then sends its replies, events and messages, and sets its timer.
    /// Ignores its requests to write the CIB or to exit.
    fn drive_cib(&mut self, node: usize, act: impl FnOnce(&mut Manager, System<'_>)) {
        let (text, local_time) = (self.epoch(node).to_string(), self.local_time(node));
        let now = self.now(node);
        let system = SchemasOf(self.nodes[node].release);
        let Some(cib) = &mut self.nodes[node].cib else { return };
        act(&mut cib.manager, System { now, local_time, time_text: &text, host: &system });
        let (actions, deadline) = (cib.manager.take_actions(), cib.manager.deadline());
        // several clients get the same event
        let mut last_event: Option<(Rc<[u8]>, Rc<Document>)> = None;
        for action in actions {
            match action {
                Action::Compress(_) => unreachable!("simulated clients have no limit"),
                Action::Reply(to, bytes) => self.send_to_cib_client(node, to, true, decode_message(&bytes)),
                Action::Event(to, bytes) if to != WITNESS && self.read_time().is_some() => {
                    self.queue_for_reader(node, to, bytes);
                }
                Action::Event(to, bytes) => {
                    let known = last_event.take().filter(|(last, _)| Rc::ptr_eq(last, &bytes));
                    let (_, message) = last_event.insert(known.unwrap_or_else(|| {
                        let message = decode_message(&bytes);
                        (bytes, message)
                    }));
                    let message = message.clone();
                    self.send_to_cib_client(node, to, false, message);
                }
                Action::Send(to, text) => {
                    let content = Rc::new(Document::parse(&text, Limits::default()).expect("valid XML"));
                    self.send(node, Message { part: Part::Cib, to, content, length: Some(text.len()) });
                }
                Action::Log(line) => self.log(node, Part::Cib, &line),
                Action::Exit(_) | Action::Remote(..) | Action::QueueLimit(..) | Action::Write(_) => {}
            }
        }
        self.set_timer(node, Part::Cib, deadline.map(Duration::from_secs));
    }

    /// Queues a reply or event of the CIB manager for a client. Drops it if the client is not connected.
    fn send_to_cib_client(&mut self, node: usize, to: ClientId, is_reply: bool, message: Rc<Document>) {
        if to == WITNESS && !is_reply {
            self.witness_change(node, &message);
        }
        let client = self.nodes[node].cib.as_ref().and_then(|cib| cib.clients.get(&to)).copied();
        if let Some(client) = client {
            let delay = self.random_delay((0, 1));
            self.queue_input(Some(Part::Cib), node, client, delay, Input::Message(Part::Cib, is_reply, message));
        }
    }
}
