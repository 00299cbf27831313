//! The attribute daemon.

use super::connections::Client;
use crate::{Cluster, corosync::Delivery, events::Input, mutation::Mutation, part::Part};
use core_attributes::{
    Action, Attributes as Machine, Backup, Recovered, delete_own_values, status_queries, values_in_backup,
};
use core_types::Now;
use core_xml::Document;
use pacemaker_client::cib::{CibError, Command, Event, Session};
use std::{rc::Rc, time::Duration};

/// Why the CIB manager was called.
#[derive(Clone)]
enum Purpose {
    /// To remove the node's values before the start.
    Wipe,
    /// To write values.
    Write,
    /// To delete something.
    Delete,
    /// To read the values in the status.
    Values,
    /// To read its nodes, after these values.
    Nodes(Option<Rc<Document>>),
}

/// The attribute daemon with its connection to the CIB manager.
#[derive(Clone)]
pub(crate) struct Attributes {
    /// `None` until the CIB is prepared.
    machine: Option<Machine>,
    /// What arrived before.
    backlog: Vec<Input>,
    started: Duration,
    /// Its latest connection, which may have ended.
    cib: Client<Session, Purpose>,
    /// Whether requests of the controller have arrived and are not handled yet.
    is_outbox_due: bool,
}

impl Cluster {
    /// Starts the attribute daemon and connects it to the CIB manager. Unless it is respawned, it clears its backup and
    /// first deletes the node's values from the CIB.
    pub(super) fn start_attributes(&mut self, node: usize, is_respawned: bool) {
        let cib = self.connect_to_cib(node, Part::Attributes);
        let started = self.queue.now;
        self.nodes[node].attributes =
            Some(Attributes { machine: None, backlog: Vec::new(), started, cib, is_outbox_due: false });
        if !is_respawned {
            self.nodes[node].backup.clear();
            self.wipe_attributes(node);
        }
    }

    /// Continues with the backup, after a restarted daemon has joined its group.
    pub(super) fn restore_attributes(&mut self, node: usize) {
        self.start_attributes_machine(node, Some(Recovered::Backup(values_in_backup(&self.nodes[node].backup))));
    }

    fn call_cib_for_attributes(&mut self, node: usize, purpose: Purpose, command: Command) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        let request = own.cib.call_cib(command, purpose);
        self.send_request(node, request);
    }

    fn wipe_attributes(&mut self, node: usize) {
        self.call_cib_for_attributes(node, Purpose::Wipe, delete_own_values(&self.host(node)));
    }

    fn query_status_for_attributes(&mut self, node: usize) {
        let [values, _] = status_queries();
        self.call_cib_for_attributes(node, Purpose::Values, values);
    }

    /// Fails the calls on a connection that has ended, and connects again. Schedules another attempt if the CIB manager does not
    /// serve yet.
    fn reconnect_attributes_to_cib(&mut self, node: usize) {
        let new = self.nodes[node].is_serving(Part::Cib).then(|| self.connect_to_cib(node, Part::Attributes));
        let Some(own) = &mut self.nodes[node].attributes else { return };
        let failed = std::mem::take(&mut own.cib.calls);
        if let Some(new) = new {
            own.cib = new;
            self.drive_attributes(node, |machine, _| machine.handle_cib_connection());
        } else {
            let delay = self.random_delay((20, 80));
            self.queue_input(None, node, Part::Attributes, delay, Input::Retry);
        }

        for (_, purpose) in failed {
            self.handle_attributes_cib_result(node, purpose, Err(CibError::NotConnected.rc()));
        }
    }

    /// Starts the attribute daemon's state machine, and passes it the inputs that have waited. After a crash,
    /// `recovered` has the values of the backup.
    fn start_attributes_machine(&mut self, node: usize, recovered: Option<Recovered>) {
        let (host, release) = (self.host(node), self.nodes[node].release);
        let Some(own) = &mut self.nodes[node].attributes else { return };
        own.machine = Some(Machine::new(host, release));
        let backlog = std::mem::take(&mut own.backlog);
        self.drive_attributes(node, |machine, now| machine.start(recovered, now));
        backlog.into_iter().for_each(|input| self.handle_attributes_input(node, input));
        self.handle_attributes_input(node, Input::Outbox);
    }

    /// Passes an input to the attribute daemon. Deliveries from corosync wait until its state machine has started.
    pub(super) fn handle_attributes_input(&mut self, node: usize, input: Input) {
        let instant = self.instant();
        let Some(own) = &mut self.nodes[node].attributes else { return };
        if own.machine.is_none() && matches!(input, Input::Corosync(_)) {
            return own.backlog.push(input);
        }
        match input {
            Input::Tick(_) => self.drive_attributes(node, Machine::tick),
            Input::Message(Part::Tools, message) => {
                self.drive_attributes(node, |machine, _| drop(machine.handle_request("root", &message)));
            }
            Input::Lost(_) | Input::Retry => self.reconnect_attributes_to_cib(node),
            Input::Outbox => own.is_outbox_due = true,
            Input::Corosync(Delivery::Members(members)) => {
                let hosts = self.hosts(&members);
                self.drive_attributes(node, |machine, now| machine.handle_members(&hosts, now));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                let from = self.nodes[from].name.clone();
                if !self.drops_message(Mutation::MissedValues) {
                    self.drive_attributes(node, |machine, now| machine.handle_peer(&from, &message.content, now));
                }
            }
            Input::Reply(.., reply) => {
                let (purpose, result) = own.cib.read_reply(reply);
                self.handle_attributes_cib_result(node, purpose, result);
            }
            Input::Message(_, event) => {
                if let Some(notification) = own.cib.read_event(event, instant).and_then(Event::into_notification) {
                    self.drive_attributes(node, |machine, now| machine.handle_cib_notification(&notification, now));
                }
            }
            _ => {}
        }
        self.pass_controller_requests(node);
    }

    /// Passes the controller's requests to the attribute daemon, as far as it is ready for them.
    fn pass_controller_requests(&mut self, node: usize) {
        loop {
            let host = &mut self.nodes[node];
            let Some(own) = host.attributes.as_mut().filter(|own| own.is_outbox_due) else { return };
            own.is_outbox_due = !host.outbox.is_empty();
            let is_ready = |message: &Rc<Document>| own.machine.as_ref().is_some_and(|own| own.is_ready_for(message));
            let Some(message) = host.outbox.front().cloned().filter(is_ready) else { return };

            host.outbox.pop_front();
            self.drive_attributes(node, |machine, _| drop(machine.handle_request("hacluster", &message)));
        }
    }

    /// Continues what has waited for the CIB manager. After a lost connection, it repeats the deletion at the start and the queries.
    fn handle_attributes_cib_result(&mut self, node: usize, purpose: Purpose, result: Result<Option<Document>, i32>) {
        let is_lost = matches!(result, Err(rc) if rc == CibError::NotConnected.rc());
        match purpose {
            Purpose::Wipe if is_lost => self.wipe_attributes(node),
            Purpose::Wipe => self.start_attributes_machine(node, None),
            Purpose::Write => {
                self.drive_attributes(node, |machine, now| machine.handle_write_result(result.map(drop), now));
            }
            Purpose::Delete => {}
            Purpose::Values | Purpose::Nodes(_) if is_lost => self.query_status_for_attributes(node),
            Purpose::Values => {
                let [_, nodes] = status_queries();
                self.call_cib_for_attributes(node, Purpose::Nodes(result.ok().flatten().map(Rc::new)), nodes);
            }
            Purpose::Nodes(values) => {
                let nodes = result.ok().flatten();
                self.drive_attributes(node, |machine, now| {
                    machine.handle_status(values.as_deref(), nodes.as_ref(), now);
                });
            }
        }
    }

    /// Passes a request of the user root to the attribute daemon. Returns false if the daemon is not ready for it.
    pub(crate) fn send_attribute_request(&mut self, node: usize, message: &Document) -> bool {
        let is_ready = self.nodes[node].attributes.as_ref().is_some_and(|own| own.machine.is_some());
        self.dispatch_input(node, Part::Attributes, Input::Message(Part::Tools, Rc::new(message.clone())));
        is_ready
    }

    /// Calls `act` on the attribute daemon's state machine, carries out its actions and sets its timer. Does nothing if
    /// the state machine has not started.
    fn drive_attributes(&mut self, node: usize, act: impl FnOnce(&mut Machine, Now)) {
        let Some(started) = self.nodes[node].attributes.as_ref().map(|own| own.started) else { return };
        let now = self.controller_now(node, started);
        let own = self.nodes[node].attributes.as_mut().and_then(|own| own.machine.as_mut());
        let Some(machine) = own else { return };
        act(machine, now);
        let (actions, deadline) = (machine.take_actions(), machine.deadline());
        self.carry_out_for_attributes(node, actions);
        self.set_timer(node, Part::Attributes, deadline);
    }

    /// Carries out the attribute daemon's actions: messages, CIB requests, backups and log lines. Ignores alerts.
    fn carry_out_for_attributes(&mut self, node: usize, actions: Vec<Action>) {
        for action in actions {
            match action {
                Action::Send(to, message) => self.multicast(node, Part::Attributes, to, message),
                Action::Write(command) => self.call_cib_for_attributes(node, Purpose::Write, command),
                Action::Delete(command) => self.call_cib_for_attributes(node, Purpose::Delete, command),
                Action::ReadStatus => self.query_status_for_attributes(node),
                Action::Backup(Backup::Replace(text)) => self.nodes[node].backup = text,
                Action::Backup(Backup::Append(text)) => self.nodes[node].backup += &text,
                Action::Alert(_) | Action::Reply(..) => {}
                Action::Log(line) => self.log(node, Part::Attributes, &line),
            }
        }
    }
}
