//! The CIB manager.

use crate::{
    Cluster,
    corosync::{Delivery, Message},
    events::Input,
    mutation::Mutation,
    part::Part,
};
use core_cib::{
    manager::{Action, Channel, ClientIdentity, Envelope, Manager, Now, Setup, System},
    stored,
};
use core_messages::cib::{self, CallOptions, Command, Notification, Subscription};
use core_pcmk_ipc::{ClientId, Flags, TEXT_MAX, decode};
use core_values::DateTime;
use core_xml::{Document, Limits};
use std::{collections::BTreeMap, rc::Rc, time::Duration};
use test_doubles::AnySchema;

/// The manager with its clients.
pub(crate) struct Cib {
    pub(crate) manager: Manager,
    pub(crate) clients: BTreeMap<ClientId, Part>,
}

fn message_in(bytes: &[u8]) -> Rc<Document> {
    let text = decode(bytes, TEXT_MAX).expect("a message").text;
    Rc::new(Document::parse(&text, Limits::default()).expect("valid XML"))
}

impl Cluster {
    pub(super) fn start_cib(&mut self, node: usize) {
        let mut document = self.nodes[node].disk.clone();
        stored::prepare_for_start(&mut document, true);
        let cib = core_cib::Cib::new(document).expect("a CIB");
        let setup = Setup { host: self.nodes[node].name.clone(), alone: false, user: "hacluster".to_owned() };
        let manager = Manager::new(cib, None, setup, &self.local_time());
        self.nodes[node].cib = Some(Cib { manager, clients: BTreeMap::new() });
    }

    pub(crate) fn local_time(&self) -> DateTime {
        DateTime::from_timestamp(self.epoch().cast_signed())
    }

    /// Connects a daemon to the CIB manager.
    pub(super) fn connect_to_cib(&mut self, node: usize, part: Part, notifications: &[Notification]) -> ClientId {
        let id = self.nodes[node].new_client();
        let uuid = format!("{node}-{}", id.0);
        let channel = Channel::Local { pid: 100 + part as u32, trusted: true, buffer: usize::MAX };
        let (text, local) = (self.epoch().to_string(), self.local_time());
        let now = Now { seconds: self.queue.now.as_secs(), text: &text, local };
        let cib = self.nodes[node].cib.as_mut().expect("a running manager");
        cib.manager.connect(id, ClientIdentity { uuid, user: "hacluster".to_owned(), writer: true, channel });
        let name = match part {
            Part::Controller => "crmd",
            Part::Attributes => "attrd",
            _ => "stonith-ng",
        };
        let subscription = |kind: &Notification| Subscription { event: Some(kind.name()), enabled: 1 };
        let subscriptions = notifications.iter().map(|kind| subscription(kind).document(cib::CALLBACK));
        for message in [cib::registration(Some(name))].into_iter().chain(subscriptions) {
            let envelope = Envelope { id: 0, flags: Flags::empty() };
            cib.manager.receive(id, envelope, message, System { now, host: &AnySchema });
        }
        cib.clients.insert(id, part);
        id
    }

    /// Sends a request to the CIB manager.
    pub(super) fn call_cib(&mut self, node: usize, part: Part, client: ClientId, call: i32, command: &Command) {
        let is_synchronous = command.options.contains(CallOptions::SYNC_CALL);
        let flags = if is_synchronous { Flags::CLIENT_RESPONSE } else { Flags::empty() };
        let message = Rc::new(command.document(call, &format!("{node}-{}", client.0)));
        let delay = self.delay((0, 1));
        self.post(Some(part), node, Part::Cib, delay, Input::Request(client, call, flags, message));
    }

    pub(super) fn input_cib(&mut self, node: usize, input: Input) {
        match input {
            Input::Tick(_) => self.act_cib(node, |manager, system| manager.tick(system)),
            Input::Corosync(Delivery::Members(members)) => {
                self.act_cib(node, |manager, _| manager.finish_shutdown_if_alone(members.len()));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                let from = self.nodes[from].name.clone();
                let is_missed = self.misses(Mutation::MissedChanges);
                if !is_missed && message.to.as_ref().is_none_or(|to| *to == self.nodes[node].name) {
                    let message = Rc::unwrap_or_clone(message.content);
                    self.act_cib(node, |manager, system| manager.receive_from_peer(&from, message, system));
                }
            }
            Input::Request(client, id, flags, message) => {
                let message = Rc::unwrap_or_clone(message);
                let envelope = Envelope { id, flags };
                self.act_cib(node, |manager, system| manager.receive(client, envelope, message, system));
            }
            _ => {}
        }
    }

    fn act_cib(&mut self, node: usize, act: impl FnOnce(&mut Manager, System<'_>)) {
        let (text, local) = (self.epoch().to_string(), self.local_time());
        let now = Now { seconds: self.queue.now.as_secs(), text: &text, local };
        let Some(cib) = &mut self.nodes[node].cib else { return };
        act(&mut cib.manager, System { now, host: &AnySchema });
        let (actions, deadline) = (cib.manager.take_actions(), cib.manager.deadline());
        // several clients get the same event
        let mut last_event: Option<(Rc<[u8]>, Rc<Document>)> = None;
        for action in actions {
            match action {
                Action::Reply(to, bytes) => self.answer_from_cib(node, to, true, message_in(&bytes)),
                Action::Event(to, bytes) => {
                    let known = last_event.take().filter(|(last, _)| Rc::ptr_eq(last, &bytes));
                    let (_, message) = last_event.insert(known.unwrap_or_else(|| {
                        let message = message_in(&bytes);
                        (bytes, message)
                    }));
                    let message = message.clone();
                    self.answer_from_cib(node, to, false, message);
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

    fn answer_from_cib(&mut self, node: usize, to: ClientId, is_reply: bool, message: Rc<Document>) {
        let client = self.nodes[node].cib.as_ref().and_then(|cib| cib.clients.get(&to)).copied();
        if let Some(client) = client {
            let delay = self.delay((0, 1));
            self.post(Some(Part::Cib), node, client, delay, Input::Message(Part::Cib, is_reply, message));
        }
    }
}
