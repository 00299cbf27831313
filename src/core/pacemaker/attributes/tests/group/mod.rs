//! A group of attribute daemons, and the CIB that they share. The group delivers messages in one order. A partition has its own
//! order.
#![allow(dead_code, reason = "each test program uses a part")]

use core_attributes::{
    Action, Attributes, Backup, Recovered, Reply, ValueChange, delete_own_values, own_values_query, status_queries,
    values_in, values_in_backup,
};
use core_cib::{Access, Cib, Origin, Request, Versioning};
use core_messages::{
    attributes::{self, Change, Failures, Task},
    cib::{CLIENT_NAME, CallOptions, CibError, Command, ORIGIN, Operation},
};
use core_peers::Host;
use core_types::{Now, Release};
use core_xml::{Document, Form, Limits};
use std::{collections::VecDeque, time::Duration};
use test_doubles::{AnySchema, cib};

/// Creates a request for a value of the local node.
pub(crate) fn update(name: &str, value: &str) -> Change {
    Change { task: Some(Task::Update), name: Some(name.to_owned()), value: Some(value.to_owned()), ..Change::default() }
}

/// Creates a request for a value of the local node and for the attribute's dampening.
pub(crate) fn dampened(name: &str, value: &str, dampening: &str) -> Change {
    Change { task: Some(Task::UpdateBoth), dampening: Some(dampening.to_owned()), ..update(name, value) }
}

enum Event {
    Members(Vec<Host>),
    Message(String, Document),
    Written(Result<(), i32>),
    Notification(Document),
    Status,
}

struct Member {
    host: Host,
    release: Release,
    /// `None` while the daemon does not run.
    daemon: Option<Attributes>,
    inbox: VecDeque<Event>,
    partition: usize,
    backup: String,
    started: Duration,
    /// Whether the daemon handles no events.
    is_frozen: bool,
    /// Whether the daemon's messages get lost, as those that Corosync has not accepted do with a crash.
    is_muted: bool,
}

pub(crate) struct Group {
    members: Vec<Member>,
    cib: Cib,
    /// Changes of the CIB that daemons have requested, and whether they wait for the result.
    writes: VecDeque<(usize, bool, Command)>,
    alerts: Vec<ValueChange>,
    /// The replies for which clients had to wait.
    pub(crate) late_replies: Vec<String>,
    /// All messages between the daemons.
    pub(crate) messages: Vec<String>,
    now: Duration,
    failures: usize,
}

impl Group {
    /// Starts a group. All its nodes are online.
    pub(crate) fn new(size: usize) -> Group {
        Group::of_releases(&vec!["2.1.5"; size])
    }

    /// Starts a group with one member for each release.
    pub(crate) fn of_releases(releases: &[&str]) -> Group {
        let size = releases.len();
        let mut group = Group {
            members: Vec::new(),
            cib: Cib::empty("pacemaker-3.9", 1, Release::OLDEST),
            writes: VecDeque::new(),
            alerts: Vec::new(),
            late_replies: Vec::new(),
            messages: Vec::new(),
            now: Duration::from_secs(100),
            failures: 0,
        };
        for (index, release) in releases.iter().enumerate() {
            let host = Host { node: index as u32 + 1, name: format!("n{}", index + 1).into() };
            let state = format!("<node_state id='{}' uname='{}' crmd='online'/>", host.node, host.name);
            group.create_state(&state);
            let member = Member {
                host,
                release: release.parse().unwrap(),
                daemon: None,
                inbox: VecDeque::new(),
                partition: 0,
                backup: String::new(),
                started: group.now,
                is_frozen: false,
                is_muted: false,
            };
            group.members.push(member);
        }
        (0..size).for_each(|index| group.restart(index, false));
        group.run_until_idle();
        group
    }

    pub(crate) fn create_state(&mut self, state: &str) {
        self.administer(Operation::Create, "status", state);
    }

    pub(crate) fn add_remote(&mut self, name: &str) {
        self.create_state(&format!("<node_state id='{name}' uname='{name}' remote_node='true' in_ccm='true'/>"));
    }

    pub(crate) fn name(&self, index: usize) -> &str {
        &self.members[index].host.name
    }

    fn now(&self, index: usize) -> Now {
        Now { cpu_time: (self.now - self.members[index].started) / 50, ..Now::at(self.now) }
    }

    /// Makes a change of the CIB and notifies the daemons, as the CIB manager does.
    fn change_cib(&mut self, command: &Command) -> bool {
        self.change_cib_as(command, "cibadmin", "n1").is_ok()
    }

    /// Makes a client's change of the CIB. Users with access rules have none that allow it.
    fn change_cib_as(&mut self, command: &Command, client: &str, origin: &str) -> Result<(), i32> {
        self.check_access(command)?;
        if let Some(mut notification) = cib::change(&mut self.cib, command).map_err(CibError::rc)? {
            notification.set_attribute(notification.root(), CLIENT_NAME, client);
            notification.set_attribute(notification.root(), ORIGIN, origin);
            self.members
                .iter_mut()
                .for_each(|member| member.inbox.push_back(Event::Notification(notification.clone())));
        }
        Ok(())
    }

    /// Tries a change on a copy of the CIB, if its user has access rules.
    fn check_access(&self, command: &Command) -> Result<(), i32> {
        let Some(user) = command.user.as_deref().filter(|user| Access::is_needed_by(user)) else { return Ok(()) };
        let access = Access::of(self.cib.document(), user, &|_| false);
        let request = Request {
            operation: Operation::Modify,
            section: command.section.as_deref(),
            options: command.options,
            data: command.data.as_ref().map(|data| (data, data.root())),
            digest: None,
            origin: Origin::default(),
            access: Some(&access),
            newest_schema: None,
        };
        self.cib
            .clone()
            .change(&request, Versioning::Managed, &AnySchema)
            .map(drop)
            .map_err(|failure| failure.error.rc())
    }

    /// Performs an operation on a section, as `cibadmin` does.
    pub(crate) fn administer(&mut self, operation: Operation, section: &str, text: &str) {
        let command = Command {
            operation: operation.name().to_owned(),
            section: Some(section.to_owned()),
            data: Some(Document::parse(text, Limits::default()).unwrap()),
            ..Command::default()
        };
        assert!(self.change_cib(&command));
    }

    /// Returns the CIB's status section.
    pub(crate) fn status(&self) -> String {
        let cib = self.cib.document();
        cib.text(cib.child(cib.root(), Some("status")).unwrap(), Form::Compact)
    }

    /// Gives a node whose daemon does not run another id and name.
    pub(crate) fn rebuild(&mut self, index: usize, node: u32, name: &str) {
        self.members[index].host = Host { node, name: name.into() };
    }

    pub(crate) fn freeze(&mut self, index: usize, is_frozen: bool) {
        self.members[index].is_frozen = is_frozen;
    }

    /// Lets the daemon crash after some steps, before Corosync has accepted their messages.
    pub(crate) fn crash_after(&mut self, index: usize, steps: impl FnOnce(&mut Group)) {
        self.members[index].is_muted = true;
        steps(self);
        self.members[index].is_muted = false;
        self.kill(index);
        self.run_until_idle();
    }

    pub(crate) fn take_alerts(&mut self) -> Vec<ValueChange> {
        std::mem::take(&mut self.alerts)
    }

    /// Delivers a message as if the reference's daemon on a node had sent it.
    pub(crate) fn inject(&mut self, from: usize, change: &Change) {
        self.send(from, None, &attributes::update(std::slice::from_ref(change)));
        self.run_until_idle();
    }

    /// Lets one daemon handle a message before all that waits for it.
    pub(crate) fn deliver_now(&mut self, index: usize, from: &str, message: &Document) {
        self.with(index, |daemon, now| daemon.handle_peer(from, message, now));
    }

    /// Sends a user's request without waiting for its effects. Returns whether it was accepted.
    pub(crate) fn post_as(&mut self, index: usize, user: &str, message: &Document) -> bool {
        let check = self.members[index].daemon.as_ref().and_then(|daemon| daemon.access_check(user, message));
        let mut is_accepted = check.is_none_or(|check| self.check_access(&check).is_ok());
        if is_accepted {
            self.with(index, |daemon, _| is_accepted = daemon.handle_request(user, message).is_some());
        }
        is_accepted
    }

    /// Reports the members of each partition.
    fn announce_members(&mut self) {
        let hosts = |partition: usize| {
            let running = self.members.iter().filter(|member| member.daemon.is_some() && member.partition == partition);
            running.map(|member| member.host.clone()).collect::<Vec<_>>()
        };
        let views = [hosts(0), hosts(1)];
        for member in self.members.iter_mut().filter(|member| member.daemon.is_some()) {
            member.inbox.push_back(Event::Members(views[member.partition].clone()));
        }
    }

    pub(crate) fn kill(&mut self, index: usize) {
        self.members[index].daemon = None;
        self.members[index].inbox.clear();
        self.announce_members();
    }

    /// Starts a daemon. After a crash, it continues with the values in the CIB.
    pub(crate) fn restart(&mut self, index: usize, is_respawned: bool) {
        let host = self.members[index].host.clone();
        let mut recovered = None;
        if is_respawned {
            let found = cib::query(&self.cib, &own_values_query(&host));
            recovered = Some(found.map_or_default(|found| values_in(&found, found.root(), &host.name)));
        } else {
            self.change_cib(&delete_own_values(&host));
        }
        self.start(index, recovered.map(Recovered::Cib));
    }

    /// Starts a daemon that continues with the backup.
    pub(crate) fn restore(&mut self, index: usize) {
        self.start(index, Some(Recovered::Backup(values_in_backup(&self.members[index].backup))));
    }

    pub(crate) fn backup(&mut self, index: usize) -> &mut String {
        &mut self.members[index].backup
    }

    fn start(&mut self, index: usize, recovered: Option<Recovered>) {
        self.members[index].daemon =
            Some(Attributes::new(self.members[index].host.clone(), self.members[index].release));
        self.members[index].started = self.now;
        self.announce_members();
        self.with(index, |daemon, now| daemon.start(recovered, now));
    }

    /// Separates members from the others.
    pub(crate) fn split(&mut self, separated: &[usize]) {
        separated.iter().for_each(|index| self.members[*index].partition = 1);
        self.announce_members();
    }

    pub(crate) fn heal(&mut self) {
        self.members.iter_mut().for_each(|member| member.partition = 0);
        self.announce_members();
    }

    fn with(&mut self, index: usize, act: impl FnOnce(&mut Attributes, Now)) {
        let now = self.now(index);
        let Some(daemon) = &mut self.members[index].daemon else { return };
        act(daemon, now);
        for action in daemon.take_actions() {
            match action {
                Action::Send(..) if self.members[index].is_muted => {}
                Action::Send(to, message) => self.send(index, to.as_deref(), &message),
                Action::Write(command) => self.writes.push_back((index, true, command)),
                Action::Delete(command) => self.writes.push_back((index, false, command)),
                Action::ReadStatus => self.members[index].inbox.push_back(Event::Status),
                Action::Backup(Backup::Replace(text)) => self.members[index].backup = text,
                Action::Backup(Backup::Append(text)) => self.members[index].backup += &text,
                Action::Alert(change) => self.alerts.push(change),
                Action::Reply(_, reply) => self.late_replies.push(reply.text(reply.root(), Form::Compact)),
                Action::Log(_) => {}
            }
        }
    }

    fn send(&mut self, from: usize, to: Option<&str>, message: &Document) {
        self.messages.push(message.text(message.root(), Form::Compact));
        let (name, partition) = (self.members[from].host.name.clone(), self.members[from].partition);
        let is_receiver = |member: &&mut Member| {
            member.daemon.is_some() && member.partition == partition && to.is_none_or(|to| member.host.name == to)
        };
        for member in self.members.iter_mut().filter(is_receiver) {
            member.inbox.push_back(Event::Message(name.to_string(), message.clone()));
        }
    }

    /// Sends a request without waiting for its effects.
    pub(crate) fn post(&mut self, index: usize, change: &Change) {
        let message = attributes::update(std::slice::from_ref(change));
        self.with(index, |daemon, _| drop(daemon.handle_request("root", &message)));
    }

    /// Sends a request as soon as the daemon is ready for it, and waits for its effects.
    pub(crate) fn request(&mut self, index: usize, change: &Change) {
        self.await_readiness(index, &attributes::update(std::slice::from_ref(change)));
        self.post(index, change);
        self.run_until_idle();
    }

    fn await_readiness(&mut self, index: usize, request: &Document) {
        if self.members[index].daemon.as_ref().is_some_and(|daemon| !daemon.is_ready_for(request)) {
            self.run_until_idle();
        }
    }

    pub(crate) fn clear(&mut self, index: usize, failures: &Failures) {
        self.await_readiness(index, &failures.document());
        self.with(index, |daemon, _| drop(daemon.handle_request("root", &failures.document())));
        self.run_until_idle();
    }

    pub(crate) fn remove_peer(&mut self, index: usize, host: &str) {
        let message = attributes::command(Task::RemovePeer, Some(host));
        self.with(index, |daemon, _| drop(daemon.handle_request("root", &message)));
        self.run_until_idle();
    }

    /// Sends a message and returns the reply, which is empty if the client has to wait for it.
    pub(crate) fn ask(&mut self, index: usize, text: &str) -> String {
        let message = Document::parse(text, Limits::default()).unwrap();
        let mut reply = None;
        self.with(index, |daemon, _| reply = daemon.handle_request("root", &message));
        let Reply::Now(reply) = reply.expect("the request is accepted") else { return String::new() };
        reply.text(reply.root(), Form::Compact)
    }

    /// Delivers all messages, but makes no changes of the CIB.
    pub(crate) fn deliver_messages(&mut self) {
        let queries = status_queries();
        for round in 0.. {
            assert!(round < 10_000, "the daemons never stop talking");
            let mut is_idle = true;
            for index in 0..self.members.len() {
                if self.members[index].is_frozen {
                    continue;
                }
                let Some(event) = self.members[index].inbox.pop_front() else { continue };
                is_idle = false;
                match event {
                    Event::Members(hosts) => self.with(index, |daemon, now| daemon.handle_members(&hosts, now)),
                    Event::Message(from, message) => {
                        self.with(index, |daemon, now| daemon.handle_peer(&from, &message, now));
                    }
                    Event::Written(result) => {
                        self.with(index, |daemon, now| daemon.handle_write_result(result, now));
                    }
                    Event::Notification(message) => {
                        self.with(index, |daemon, now| daemon.handle_cib_notification(&message, now));
                    }
                    Event::Status => {
                        let [values, nodes] = queries.each_ref().map(|command| cib::query(&self.cib, command));
                        self.with(index, |daemon, now| {
                            daemon.handle_status(values.as_ref(), nodes.as_ref(), now);
                        });
                    }
                }
            }
            if is_idle {
                return;
            }
        }
    }

    /// Delivers all messages and makes all changes of the CIB.
    pub(crate) fn run_until_idle(&mut self) {
        self.run_and_check(|_| ());
    }

    /// Does the same, and calls `check` after each change of the CIB.
    pub(crate) fn run_and_check(&mut self, check: impl Fn(&Group)) {
        self.deliver_messages();
        let mut changes = 0;
        while let Some((index, is_awaited, command)) = self.writes.pop_front() {
            changes += 1;
            assert!(changes < 1000, "the daemons never stop writing");
            let fails = self.failures > 0 && is_awaited;
            self.failures -= usize::from(fails);
            let origin = self.name(index).to_owned();
            let result = if fails {
                Err(CibError::TimedOut.rc())
            } else {
                self.change_cib_as(&command, attributes::NAME, &origin)
            };
            if is_awaited {
                self.members[index].inbox.push_back(Event::Written(result));
            }
            check(self);
            self.deliver_messages();
        }
    }

    /// Lets time pass, half a second at a time.
    pub(crate) fn pass_seconds(&mut self, seconds: u64) {
        for _ in 0..2 * seconds {
            self.now += Duration::from_millis(500);
            for index in 0..self.members.len() {
                let deadline = self.members[index].daemon.as_ref().and_then(Attributes::deadline);
                if deadline.is_some_and(|deadline| deadline <= self.now) {
                    self.with(index, Attributes::tick);
                }
            }
            self.run_until_idle();
        }
    }

    /// Lets the other requested changes of the CIB overtake the oldest one.
    pub(crate) fn delay_first_write(&mut self) {
        self.writes.rotate_left(1);
    }

    pub(crate) fn fail_writes(&mut self, count: usize) {
        self.failures = count;
    }

    /// Removes a node's attributes from the CIB, as the DC does when the node's controller ends.
    pub(crate) fn remove_attributes(&mut self, host: &str) {
        self.change_cib(&delete_own_values(&Host { node: 0, name: host.into() }));
    }

    /// Removes a node's attributes from the CIB, as its own daemon does when it starts.
    pub(crate) fn remove_attributes_at_start(&mut self, host: &str) {
        self.change_cib_as(&delete_own_values(&Host { node: 0, name: host.into() }), attributes::NAME, host).unwrap();
    }

    /// Changes a node's state in the CIB, as the DC does.
    pub(crate) fn set_online(&mut self, host: &str, is_online: bool) {
        let id = host.trim_start_matches('n');
        self.modify_state(&format!("<node_state id='{id}' crmd='{}'/>", if is_online { "online" } else { "offline" }));
    }

    /// Removes a node from the status.
    pub(crate) fn remove_state(&mut self, host: &str) {
        let command = Command {
            operation: Operation::Delete.name().to_owned(),
            section: Some(format!("//node_state[@uname='{host}']")),
            options: CallOptions::XPATH,
            ..Command::default()
        };
        assert!(self.change_cib(&command));
    }

    pub(crate) fn modify_state(&mut self, state: &str) {
        self.administer(Operation::Modify, "status", state);
    }

    /// Returns a value as each running daemon knows it, with `-` for none.
    pub(crate) fn values(&mut self, name: &str, host: &str) -> Vec<String> {
        let query = format!("<m task='query' attr_name='{name}' attr_host='{host}'/>");
        let running: Vec<usize> =
            (0..self.members.len()).filter(|index| self.members[*index].daemon.is_some()).collect();
        let value = |reply: String| {
            let reply = Document::parse(&reply, Limits::default()).unwrap();
            attributes::values_in(&reply).and_then(|mut values| values.pop()?.1).unwrap_or_else(|| "-".to_owned())
        };
        running.into_iter().map(|index| value(self.ask(index, &query))).collect()
    }

    fn pairs(&self, host: &str) -> Vec<(&str, &str)> {
        let cib = self.cib.document();
        let states = cib.walk(cib.root()).nodes().filter(|node| cib.name(*node) == Some("node_state"));
        let state = states.into_iter().find(|node| cib.attribute(*node, "uname") == Some(host)).expect("a node");
        let pairs = cib.walk(state).nodes().filter(|node| cib.name(*node) == Some("nvpair"));
        pairs.filter_map(|pair| Some((cib.attribute(pair, "name")?, cib.attribute(pair, "value")?))).collect()
    }

    /// Returns a value in the CIB.
    pub(crate) fn stored(&self, host: &str, name: &str) -> Option<&str> {
        self.pairs(host).into_iter().find(|pair| pair.0 == name).map(|pair| pair.1)
    }

    /// Returns the names of a node's attributes in the CIB.
    pub(crate) fn names_in_cib(&self, host: &str) -> Vec<&str> {
        self.pairs(host).into_iter().map(|pair| pair.0).collect()
    }

    /// Returns the daemons that consider themselves the writer.
    pub(crate) fn writers(&self) -> Vec<usize> {
        let is_writer = |index: &usize| self.members[*index].daemon.as_ref().is_some_and(Attributes::is_writer);
        (0..self.members.len()).filter(is_writer).collect()
    }
}
