//! The CIB manager.

use super::{connections::Client, readers::decode_message};
use crate::{
    Cluster,
    corosync::{Delivery, Message},
    events::{ClientRequest, Input},
    mutation::Mutation,
    part::Part,
};
use core_cib::{CibError, Schemas, Upgraded};
use core_cib_manager::{Action, Channel, ClientIdentity, Envelope, Host, Manager, Setup, System, startup};
use core_cib_model::values::DateTime;
use core_ipc::ClientId;
use core_messages::{attributes, controller, fencer};
use core_types::Release;
use core_xml::{Document, Limits};
use pacemaker_client::cib::{self, Command, Notification, Session};
use std::{rc::Rc, time::Duration};
use sys_pacemaker_daemon::{CibQueue, cib_result};
use test_doubles::AnySchema;

impl<T> Client<Session, T> {
    /// Prepares a call to the CIB manager.
    pub(crate) fn call_cib(&mut self, command: Command, task: T) -> ClientRequest {
        let request = self.session.call(command);
        self.call(request, task)
    }

    /// Returns the task that has waited for a reply, and its result.
    pub(super) fn read_reply(&mut self, reply: Rc<Document>) -> (T, Result<Option<Document>, i32>) {
        let (call, task) = self.end_call();
        let reply = self.session.read_reply(call, Rc::unwrap_or_clone(reply)).expect("the reply to the oldest call");
        (task, cib_result(&reply))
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
        self.nodes[node].cib = Some(manager);
    }

    /// Returns a node's time of day as a date and time.
    pub(crate) fn local_time(&self, node: usize) -> DateTime {
        DateTime::from_timestamp(self.epoch(node))
    }

    /// Connects the program `part` to the CIB manager, with its subscriptions. Panics if the manager does not serve.
    pub(crate) fn connect_to_cib<T>(&mut self, node: usize, part: Part) -> Client<Session, T> {
        let (id, uuid) = self.open_connection(node, part, Part::Cib);
        let channel = Channel::Local { pid: 100 + part as u32, trusted: true, buffer: usize::MAX };
        let identity = ClientIdentity { uuid, user: "hacluster".to_owned(), writer: true, channel };
        self.drive_cib(node, |manager, _| manager.connect(id, identity));

        let (name, notifications): (_, &[_]) = match part {
            Part::Controller => (controller::NAME, &CibQueue::NOTIFICATIONS),
            Part::Attributes => (attributes::NAME, &[Notification::Diff, Notification::Replace]),
            Part::Fencer => (fencer::NAME, &[Notification::Diff]),
            _ => ("cibadmin", &[]),
        };
        let mut session = Session::new(cib::Channel::Local);
        let welcome = self.shake_hands(node, id, session.register(Some(name)));
        session.handle_welcome(&welcome).expect("a welcome");
        for kind in notifications {
            self.shake_hands(node, id, session.subscribe(Some(kind.name()), true));
        }
        Client::new(id, session)
    }

    /// Has the CIB manager notify the node's journal of its changes. No other tool subscribes.
    pub(crate) fn subscribe_witness(&mut self, node: usize) {
        let Client { id, session, .. } = self.connect_to_cib::<()>(node, Part::Tools);
        self.shake_hands(node, id, session.subscribe(Some(Notification::Diff.name()), true));
    }

    fn is_witness(&self, node: usize, id: ClientId) -> bool {
        self.nodes[node].connections.get(&id).is_some_and(|connection| connection.client == Part::Tools)
    }

    /// Passes a timer, a membership, a peer's message or a client's request to the CIB manager.
    pub(super) fn handle_cib_input(&mut self, node: usize, input: Input) {
        match input {
            Input::Tick(_) => self.drive_cib(node, |manager, system| manager.tick(system)),
            Input::Corosync(Delivery::Members(members)) => {
                self.drive_cib(node, |manager, _| manager.finish_shutdown_if_alone(members.len()));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                let from = self.nodes[from].name.clone();
                if !self.drops_message(Mutation::MissedChanges) {
                    let message = Rc::unwrap_or_clone(message.content);
                    self.drive_cib(node, |manager, system| manager.receive_from_peer(&from, message, system));
                }
            }
            Input::Request(ClientRequest { client, id, flags, message }) => {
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
        let Some(manager) = &mut self.nodes[node].cib else { return };
        act(manager, System { now, local_time, time_text: &text, host: &system });
        let (actions, deadline) = (manager.take_actions(), manager.deadline());
        // several clients get the same event
        let mut last_event: Option<(Rc<[u8]>, Rc<Document>)> = None;
        for action in actions {
            match action {
                Action::Compress(_) => unreachable!("simulated clients have no limit"),
                Action::Reply(to, bytes) => self.send_to_client(node, to, true, decode_message(&bytes)),
                Action::Event(to, bytes) if !self.is_witness(node, to) && self.read_time().is_some() => {
                    self.queue_for_reader(node, to, bytes);
                }
                Action::Event(to, bytes) => {
                    let known = last_event.take().filter(|(last, _)| Rc::ptr_eq(last, &bytes));
                    let (_, message) = last_event.insert(known.unwrap_or_else(|| {
                        let message = decode_message(&bytes);
                        (bytes, message)
                    }));
                    if self.is_witness(node, to) {
                        self.witness_change(node, message);
                    } else {
                        self.send_to_client(node, to, false, message.clone());
                    }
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
}
