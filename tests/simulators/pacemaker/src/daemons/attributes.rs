//! The attribute daemon.

use super::parse_cib_reply;
use crate::{Cluster, corosync::Delivery, events::Input, mutation::Mutation, part::Part};
use core_attributes::{
    Action, Attributes as Machine, Backup, Recovered, delete_own_values, status_queries, values_in_backup,
};
use core_ipc::ClientId;
use core_messages::cib::{CallOptions, CibError, Command, Kind, Notification};
use core_types::Now;
use core_xml::Document;
use std::{collections::BTreeMap, rc::Rc, time::Duration};

/// Why the CIB manager was called.
#[derive(Clone)]
enum Purpose {
    /// To remove the node's values before the start.
    Wipe,
    /// To write values.
    Write,
    /// To delete something.
    Delete,
    /// To read a part of the status.
    Status(usize),
}

/// The attribute daemon with its connection to the CIB manager.
#[derive(Clone)]
pub(crate) struct Attributes {
    /// `None` until the CIB is prepared.
    machine: Option<Machine>,
    /// What arrived before.
    backlog: Vec<Input>,
    started: Duration,
    cib: Option<ClientId>,
    last_call: i32,
    calls: BTreeMap<i32, Purpose>,
    /// Results of the queries for the status, while they run.
    status: Option<[Option<Option<Document>>; 2]>,
    /// Whether the queries for the status wait for the CIB manager's return.
    must_read: bool,
    /// Whether values could not be written because the CIB manager is away.
    has_lost_write: bool,
    /// Whether requests of the controller have arrived and are not handled yet.
    is_outbox_due: bool,
}

impl Cluster {
    /// Starts the attribute daemon and connects it to the CIB manager. Unless it is respawned, it clears its backup and
    /// first deletes the node's values from the CIB.
    pub(super) fn start_attributes(&mut self, node: usize, is_respawned: bool) {
        let cib = self.connect_to_cib(node, Part::Attributes, &[Notification::Diff, Notification::Replace]);
        self.nodes[node].attributes = Some(Attributes {
            machine: None,
            backlog: Vec::new(),
            started: self.queue.now,
            cib: Some(cib),
            last_call: 1,
            calls: BTreeMap::new(),
            status: None,
            must_read: false,
            has_lost_write: false,
            is_outbox_due: false,
        });
        if !is_respawned {
            self.nodes[node].backup.clear();
            self.send_attributes_cib_request(node, Purpose::Wipe, delete_own_values(&self.host(node)));
        }
    }

    /// Continues with the backup, after a restarted daemon has joined its group.
    pub(super) fn restore_attributes(&mut self, node: usize) {
        self.start_attributes_machine(node, Some(Recovered::Backup(values_in_backup(&self.nodes[node].backup))));
    }

    /// Sends a synchronous request of the attribute daemon to the CIB manager. Without a connection, a write is
    /// reported as failed 10 ms later, and other requests are dropped.
    fn send_attributes_cib_request(&mut self, node: usize, purpose: Purpose, mut command: Command) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        let Some(client) = own.cib else {
            if matches!(purpose, Purpose::Write) {
                own.has_lost_write = true;
                self.queue_input(None, node, Part::Attributes, Duration::from_millis(10), Input::Retry);
            }
            return;
        };
        own.last_call += 1;
        let call = own.last_call;
        own.calls.insert(call, purpose);
        command.options |= CallOptions::SYNC_CALL;
        self.call_cib(node, Part::Attributes, client, call, &command);
    }

    /// Handles the end of the CIB manager in the attribute daemon: abandons open requests and schedules a reconnect. If
    /// the initial deletion of values was still open, the daemon starts without it.
    fn handle_cib_manager_loss(&mut self, node: usize) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        own.cib = None;
        own.must_read |= own.status.take().is_some();
        let mut has_not_wiped = false;
        for purpose in std::mem::take(&mut own.calls).into_values() {
            match purpose {
                Purpose::Write => own.has_lost_write = true,
                Purpose::Wipe => has_not_wiped = true,
                _ => {}
            }
        }
        self.queue_input(None, node, Part::Attributes, Duration::from_millis(10), Input::Retry);
        if has_not_wiped {
            self.start_attributes_machine(node, None);
        }
    }

    /// Reports the attribute daemon's lost writes as failed, then reconnects it to the CIB manager and reads the
    /// status. Schedules another attempt if the CIB manager does not run yet.
    fn reconnect_attributes_to_cib(&mut self, node: usize) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        if std::mem::take(&mut own.has_lost_write) {
            self.drive_attributes(node, |machine, now| {
                machine.handle_write_result(Err(CibError::NotConnected.rc()), now);
            });
        }
        let own = &self.nodes[node];
        if own.attributes.as_ref().is_none_or(|own| own.cib.is_some()) {
            return;
        }
        if !own.is_serving(Part::Cib) {
            let delay = self.random_delay((20, 80));
            return self.queue_input(None, node, Part::Attributes, delay, Input::Retry);
        }
        let cib = self.connect_to_cib(node, Part::Attributes, &[Notification::Diff, Notification::Replace]);
        let Some(own) = &mut self.nodes[node].attributes else { return };
        own.cib = Some(cib);
        if own.must_read {
            self.query_status_for_attributes(node);
        }
        self.drive_attributes(node, |machine, _| machine.handle_cib_connection());
    }

    /// Queries the CIB for nodes and values for the attribute daemon. If there is no connection, it is done later.
    fn query_status_for_attributes(&mut self, node: usize) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        own.must_read = own.cib.is_none();
        if own.must_read {
            return;
        }
        own.status = Some([None, None]);
        for (index, query) in status_queries().into_iter().enumerate() {
            self.send_attributes_cib_request(node, Purpose::Status(index), query);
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
        let Some(own) = &mut self.nodes[node].attributes else { return };
        if own.machine.is_none() && matches!(input, Input::Corosync(_)) {
            return own.backlog.push(input);
        }
        match input {
            Input::Tick(_) => self.drive_attributes(node, Machine::tick),
            Input::Lost(_) => self.handle_cib_manager_loss(node),
            Input::Message(Part::Tools, _, message) => {
                self.drive_attributes(node, |machine, _| drop(machine.handle_request("root", &message)));
            }
            Input::Retry => self.reconnect_attributes_to_cib(node),
            Input::Outbox => own.is_outbox_due = true,
            Input::Corosync(Delivery::Members(members)) => {
                let hosts = self.hosts(&members);
                self.drive_attributes(node, |machine, now| machine.handle_members(&hosts, now));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                let from = self.nodes[from].name.clone();
                let is_missed = self.drops_message(Mutation::MissedValues);
                if !is_missed && message.to.as_ref().is_none_or(|to| *to == self.nodes[node].name) {
                    self.drive_attributes(node, |machine, now| machine.handle_peer(&from, &message.content, now));
                }
            }
            Input::Message(_, is_reply, message) if is_reply || Kind::of(&message) == Ok(Kind::Reply) => {
                self.handle_attributes_cib_reply(node, &message);
            }
            Input::Message(_, _, message) => {
                self.drive_attributes(node, |machine, now| machine.handle_cib_notification(&message, now));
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

    /// Handles the CIB manager's reply to a request of the attribute daemon, according to the request's [`Purpose`].
    fn handle_attributes_cib_reply(&mut self, node: usize, message: &Document) {
        let Some((call, result)) = parse_cib_reply(message) else { return };
        let Some(own) = &mut self.nodes[node].attributes else { return };
        match own.calls.remove(&call) {
            Some(Purpose::Wipe) => self.start_attributes_machine(node, None),
            Some(Purpose::Write) => {
                self.drive_attributes(node, |machine, now| {
                    machine.handle_write_result(result.map(drop), now);
                });
            }
            Some(Purpose::Status(index)) => {
                let Some(status) = &mut own.status else { return };
                status[index] = Some(result.ok().flatten());
                if let [Some(_), Some(_)] = status {
                    let [values, nodes] = own.status.take().unwrap_or_default().map(Option::flatten);
                    self.drive_attributes(node, |machine, now| {
                        machine.handle_status(values.as_ref(), nodes.as_ref(), now);
                    });
                }
            }
            Some(Purpose::Delete) | None => {}
        }
    }

    /// Passes a request of the user root to the attribute daemon. Returns false if the daemon is not ready for it.
    pub(crate) fn send_attribute_request(&mut self, node: usize, message: &Document) -> bool {
        let is_ready = self.nodes[node].attributes.as_ref().is_some_and(|own| own.machine.is_some());
        self.dispatch_input(node, Part::Attributes, Input::Message(Part::Tools, false, Rc::new(message.clone())));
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
                Action::Write(command) => self.send_attributes_cib_request(node, Purpose::Write, command),
                Action::Delete(command) => self.send_attributes_cib_request(node, Purpose::Delete, command),
                Action::ReadStatus => self.query_status_for_attributes(node),
                Action::Backup(Backup::Replace(text)) => self.nodes[node].backup = text,
                Action::Backup(Backup::Append(text)) => self.nodes[node].backup += &text,
                Action::Alert(_) | Action::Reply(..) => {}
                Action::Log(line) => self.log(node, Part::Attributes, &line),
            }
        }
    }
}
