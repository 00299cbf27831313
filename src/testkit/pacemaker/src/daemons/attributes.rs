//! The attribute daemon.

use super::answer_in;
use crate::{Cluster, corosync::Delivery, events::Input, mutation::Mutation, part::Part};
use core_attributes::{
    Action, Attributes as Machine, Backup, Recovered, delete_own_values, is_relevant, status_queries, values_in_backup,
};
use core_messages::cib::{CallOptions, CibError, Command, Kind, Notification};
use core_pcmk_ipc::ClientId;
use core_peers::election::Clocks;
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// Why the CIB manager was called.
enum Purpose {
    /// To remove the node's values before the start.
    Wipe,
    /// To write this attribute.
    Write(String),
    /// To delete something.
    Delete,
    /// To read a part of the status.
    Status(usize),
}

/// The attribute daemon with its connection to the CIB manager.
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
    must_read: bool,
    /// Attributes that could not be written because the CIB manager is away.
    unwritten: Vec<String>,
}

impl Cluster {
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
            unwritten: Vec::new(),
        });
        if !is_respawned {
            self.nodes[node].backup.clear();
            self.call_for_attributes(
                node,
                Purpose::Wipe,
                delete_own_values(&self.nodes[node].name).expect("a simple name"),
            );
        }
    }

    /// Continues with the backup, after a restarted daemon has joined its group.
    pub(super) fn restore_attributes(&mut self, node: usize) {
        self.finish_preparation(node, Some(Recovered::Backup(values_in_backup(&self.nodes[node].backup))));
    }

    fn call_for_attributes(&mut self, node: usize, purpose: Purpose, mut command: Command) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        let Some(client) = own.cib else {
            if let Purpose::Write(name) = purpose {
                own.unwritten.push(name);
                self.post(None, node, Part::Attributes, Duration::from_millis(10), Input::Retry);
            }
            return;
        };
        own.last_call += 1;
        let call = own.last_call;
        own.calls.insert(call, purpose);
        command.options |= CallOptions::SYNC_CALL;
        self.call_cib(node, Part::Attributes, client, call, &command);
    }

    /// Handles the end of the CIB manager.
    pub(super) fn lose_cib(&mut self, node: usize) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        own.cib = None;
        own.status = None;
        own.must_read = true;
        let mut has_not_wiped = false;
        for purpose in std::mem::take(&mut own.calls).into_values() {
            match purpose {
                Purpose::Write(name) => own.unwritten.push(name),
                Purpose::Wipe => has_not_wiped = true,
                _ => {}
            }
        }
        self.post(None, node, Part::Attributes, Duration::from_millis(10), Input::Retry);
        if has_not_wiped {
            self.finish_preparation(node, None);
        }
    }

    /// Tries to reach the CIB manager again, and reports what was not written.
    fn retry_attributes(&mut self, node: usize) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        for name in std::mem::take(&mut own.unwritten) {
            self.act_attributes(node, |machine, clocks| {
                machine.handle_write_result(&name, Err(CibError::NotConnected.rc()), clocks);
            });
        }
        let own = &self.nodes[node];
        if own.attributes.as_ref().is_none_or(|own| own.cib.is_some()) {
            return;
        }
        if own.cib.is_none() {
            let delay = self.delay((20, 80));
            return self.post(None, node, Part::Attributes, delay, Input::Retry);
        }
        let cib = self.connect_to_cib(node, Part::Attributes, &[Notification::Diff, Notification::Replace]);
        if let Some(own) = &mut self.nodes[node].attributes {
            own.cib = Some(cib);
        }
        self.read_status(node);
    }

    /// Reads nodes and values from the CIB. Another request for this waits until the current one is complete.
    fn read_status(&mut self, node: usize) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        own.must_read = own.status.is_some() || own.cib.is_none();
        if own.must_read {
            return;
        }
        own.status = Some([None, None]);
        self.act_attributes(node, |machine, _| machine.begin_status());
        for (index, query) in status_queries().into_iter().enumerate() {
            self.call_for_attributes(node, Purpose::Status(index), query);
        }
    }

    /// Starts the state machine. After a crash, `recovered` has the values of the backup.
    fn finish_preparation(&mut self, node: usize, recovered: Option<Recovered>) {
        let host = self.host(node);
        let Some(own) = &mut self.nodes[node].attributes else { return };
        own.machine = Some(Machine::new(host));
        let backlog = std::mem::take(&mut own.backlog);
        self.act_attributes(node, |machine, _| machine.start(recovered));
        backlog.into_iter().for_each(|input| self.input_attributes(node, input));
        self.input_attributes(node, Input::Outbox);
    }

    pub(super) fn input_attributes(&mut self, node: usize, input: Input) {
        let Some(own) = &mut self.nodes[node].attributes else { return };
        if own.machine.is_none() && matches!(input, Input::Corosync(_)) {
            return own.backlog.push(input);
        }
        match input {
            Input::Tick(_) => self.act_attributes(node, Machine::tick),
            Input::Retry => self.retry_attributes(node),
            Input::Outbox if own.machine.is_some() => {
                while let Some(message) = self.nodes[node].outbox.pop_front() {
                    self.act_attributes(node, |machine, _| drop(machine.handle_request("hacluster", &message)));
                }
            }
            Input::Corosync(Delivery::Members(members)) => {
                let hosts = self.hosts(&members);
                self.act_attributes(node, |machine, clocks| machine.handle_members(&hosts, clocks));
            }
            Input::Corosync(Delivery::Message(from, message)) => {
                if from == node {
                    self.nodes[node].expected.deliver(self.queue.now, &message.content);
                }
                let from = self.nodes[from].name.clone();
                let is_missed = self.misses(Mutation::MissedValues);
                if !is_missed && message.to.as_ref().is_none_or(|to| *to == self.nodes[node].name) {
                    self.act_attributes(node, |machine, clocks| machine.handle_peer(&from, &message.content, clocks));
                }
            }
            Input::Message(_, is_reply, message) if is_reply || Kind::of(&message) == Ok(Kind::Reply) => {
                self.answer_to_attributes(node, &message);
            }
            Input::Message(_, _, message) if is_relevant(&message) => self.read_status(node),
            _ => {}
        }
    }

    fn answer_to_attributes(&mut self, node: usize, message: &Document) {
        let Some((call, result)) = answer_in(message) else { return };
        let Some(own) = &mut self.nodes[node].attributes else { return };
        match own.calls.remove(&call) {
            Some(Purpose::Wipe) => self.finish_preparation(node, None),
            Some(Purpose::Write(name)) => {
                self.act_attributes(node, |machine, clocks| {
                    machine.handle_write_result(&name, result.map(drop), clocks);
                });
            }
            Some(Purpose::Status(index)) => {
                let Some(status) = &mut own.status else { return };
                status[index] = Some(result.ok().flatten());
                if let [Some(_), Some(_)] = status {
                    let [values, nodes] = own.status.take().unwrap_or_default().map(Option::flatten);
                    let must_read = own.must_read;
                    self.act_attributes(node, |machine, clocks| {
                        machine.handle_status(values.as_ref(), nodes.as_ref(), clocks);
                    });
                    if must_read {
                        self.read_status(node);
                    }
                }
            }
            Some(Purpose::Delete) | None => {}
        }
    }

    /// Passes a client's request to the daemon. Returns false if it does not run yet.
    pub(crate) fn request_attributes(&mut self, node: usize, message: &Document) -> bool {
        let is_ready = self.nodes[node].attributes.as_ref().is_some_and(|own| own.machine.is_some());
        self.act_attributes(node, |machine, _| drop(machine.handle_request("root", message)));
        is_ready
    }

    fn act_attributes(&mut self, node: usize, act: impl FnOnce(&mut Machine, Clocks)) {
        let Some(started) = self.nodes[node].attributes.as_ref().map(|own| own.started) else { return };
        let clocks = self.clocks(started);
        let own = self.nodes[node].attributes.as_mut().and_then(|own| own.machine.as_mut());
        let Some(machine) = own else { return };
        act(machine, clocks);
        let (actions, deadline) = (machine.take_actions(), machine.deadline());
        self.carry_out_for_attributes(node, actions);
        self.set_timer(node, Part::Attributes, deadline);
    }

    fn carry_out_for_attributes(&mut self, node: usize, actions: Vec<Action>) {
        for action in actions {
            match action {
                Action::Send(to, message) => self.multicast(node, Part::Attributes, to, message),
                Action::Write(name, command) => self.call_for_attributes(node, Purpose::Write(name), command),
                Action::Delete(command) => self.call_for_attributes(node, Purpose::Delete, command),
                Action::ReadStatus => self.read_status(node),
                Action::Backup(Backup::Replace(text)) => self.nodes[node].backup = text,
                Action::Backup(Backup::Append(text)) => self.nodes[node].backup += &text,
                Action::Alert(_) => {}
                Action::Log(line) => self.log(node, Part::Attributes, &line),
            }
        }
    }
}
