//! A group of attribute daemons, and the CIB that they share. The group delivers messages in one order. A partition has its own
//! order.

use core_attributes::{
    Action, Attributes, Backup, Recovered, delete_own_values, is_relevant, own_values_query, status_queries, values_in,
    values_in_backup,
};
use core_cib::Cib;
use core_messages::{
    attributes::{self, Change, Failures, Task},
    cib::{CallOptions, Command, Operation},
};
use core_peers::{Host, election::Clocks};
use core_xml::{Document, Form, Limits};
use std::{collections::VecDeque, time::Duration};
use test_doubles::cib;

/// Creates a request for a value of the local node.
pub(crate) fn update(name: &str, value: &str) -> Change {
    Change { task: Some(Task::Update), name: Some(name.to_owned()), value: Some(value.to_owned()), ..Change::default() }
}

enum Event {
    Members(Vec<Host>),
    Message(String, Document),
    Written(String, bool),
    CibChanged,
}

struct Member {
    host: Host,
    /// `None` while the daemon does not run.
    daemon: Option<Attributes>,
    inbox: VecDeque<Event>,
    partition: usize,
    backup: String,
    started: Duration,
}

pub(crate) struct Group {
    members: Vec<Member>,
    cib: Cib,
    /// Changes of the CIB that daemons have requested.
    writes: VecDeque<(usize, Option<String>, Command)>,
    now: Duration,
    failures: usize,
}

impl Group {
    /// Starts a group. All its nodes are online.
    pub(crate) fn new(size: usize) -> Group {
        let mut group = Group {
            members: Vec::new(),
            cib: Cib::empty("pacemaker-3.9", 1),
            writes: VecDeque::new(),
            now: Duration::from_secs(100),
            failures: 0,
        };
        for index in 0..size {
            let host = Host { node: index as u32 + 1, name: format!("n{}", index + 1) };
            let state = format!("<node_state id='{}' uname='{}' crmd='online'/>", host.node, host.name);
            group.create_state(&state);
            let member = Member {
                host,
                daemon: None,
                inbox: VecDeque::new(),
                partition: 0,
                backup: String::new(),
                started: group.now,
            };
            group.members.push(member);
        }
        (0..size).for_each(|index| group.restart(index, false));
        group.run_until_idle();
        group
    }

    fn create_state(&mut self, state: &str) {
        let data = Document::parse(state, Limits::default()).unwrap();
        let command = Command {
            operation: Operation::Create.name().to_owned(),
            section: Some("status".to_owned()),
            data: Some(data),
            ..Command::default()
        };
        self.change_cib(&command);
    }

    pub(crate) fn add_remote(&mut self, name: &str) {
        self.create_state(&format!("<node_state id='{name}' uname='{name}' remote_node='true' in_ccm='true'/>"));
    }

    pub(crate) fn name(&self, index: usize) -> &str {
        &self.members[index].host.name
    }

    fn clocks(&self, index: usize) -> Clocks {
        Clocks { now: self.now, age: (self.now - self.members[index].started) / 50 }
    }

    /// Makes a change of the CIB and notifies the daemons, as the CIB manager does.
    fn change_cib(&mut self, command: &Command) -> bool {
        let Ok(notification) = cib::change(&mut self.cib, command) else { return false };
        if notification.is_some_and(|notification| is_relevant(&notification)) {
            self.members.iter_mut().for_each(|member| member.inbox.push_back(Event::CibChanged));
        }
        true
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
            let found = cib::query(&self.cib, &own_values_query(&host.name).unwrap());
            recovered = Some(found.map(|found| values_in(&found, found.root(), &host.name)).unwrap_or_default());
        } else {
            self.change_cib(&delete_own_values(&host.name).unwrap());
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
        self.members[index].daemon = Some(Attributes::new(self.members[index].host.clone()));
        self.members[index].started = self.now;
        self.announce_members();
        self.with(index, |daemon, _| daemon.start(recovered));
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

    fn with(&mut self, index: usize, act: impl FnOnce(&mut Attributes, Clocks)) {
        let clocks = self.clocks(index);
        let Some(daemon) = &mut self.members[index].daemon else { return };
        act(daemon, clocks);
        for action in daemon.take_actions() {
            match action {
                Action::Send(to, message) => self.send(index, to.as_deref(), &message),
                Action::Write(name, command) => self.writes.push_back((index, Some(name), command)),
                Action::Delete(command) => self.writes.push_back((index, None, command)),
                Action::ReadStatus => self.members[index].inbox.push_back(Event::CibChanged),
                Action::Backup(Backup::Replace(text)) => self.members[index].backup = text,
                Action::Backup(Backup::Append(text)) => self.members[index].backup += &text,
                Action::Alert(_) | Action::Log(_) => {}
            }
        }
    }

    fn send(&mut self, from: usize, to: Option<&str>, message: &Document) {
        let (name, partition) = (self.members[from].host.name.clone(), self.members[from].partition);
        let is_receiver = |member: &&mut Member| {
            member.daemon.is_some() && member.partition == partition && to.is_none_or(|to| to == member.host.name)
        };
        for member in self.members.iter_mut().filter(is_receiver) {
            member.inbox.push_back(Event::Message(name.clone(), message.clone()));
        }
    }

    /// Sends a request without waiting for its effects.
    pub(crate) fn post(&mut self, index: usize, change: &Change) {
        let message = attributes::update(std::slice::from_ref(change));
        self.with(index, |daemon, _| drop(daemon.handle_request("root", &message)));
    }

    pub(crate) fn request(&mut self, index: usize, change: &Change) {
        self.post(index, change);
        self.run_until_idle();
    }

    pub(crate) fn clear(&mut self, index: usize, failures: &Failures) {
        self.with(index, |daemon, _| drop(daemon.handle_request("root", &failures.document())));
        self.run_until_idle();
    }

    pub(crate) fn remove_peer(&mut self, index: usize, host: &str) {
        let message = attributes::command(Task::RemovePeer, Some(host));
        self.with(index, |daemon, _| drop(daemon.handle_request("root", &message)));
        self.run_until_idle();
    }

    /// Sends a message and returns the reply.
    pub(crate) fn ask(&mut self, index: usize, text: &str) -> String {
        let message = Document::parse(text, Limits::default()).unwrap();
        let mut reply = None;
        self.with(index, |daemon, _| reply = Some(daemon.handle_request("root", &message)));
        let reply = reply.expect("the daemon runs");
        reply.text(reply.root(), Form::Compact)
    }

    /// Delivers all messages, but makes no changes of the CIB.
    pub(crate) fn deliver_messages(&mut self) {
        let queries = status_queries();
        for round in 0.. {
            assert!(round < 10_000, "the daemons never stop talking");
            let mut is_idle = true;
            for index in 0..self.members.len() {
                let Some(event) = self.members[index].inbox.pop_front() else { continue };
                is_idle = false;
                match event {
                    Event::Members(hosts) => self.with(index, |daemon, clocks| daemon.handle_members(&hosts, clocks)),
                    Event::Message(from, message) => {
                        self.with(index, |daemon, clocks| daemon.handle_peer(&from, &message, clocks));
                    }
                    Event::Written(name, is_done) => {
                        let result = if is_done { Ok(()) } else { Err(-62) };
                        self.with(index, |daemon, clocks| daemon.handle_write_result(&name, result, clocks));
                    }
                    Event::CibChanged => {
                        let [values, nodes] = queries.each_ref().map(|command| cib::query(&self.cib, command));
                        self.with(index, |daemon, clocks| {
                            daemon.begin_status();
                            daemon.handle_status(values.as_ref(), nodes.as_ref(), clocks);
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
        self.deliver_messages();
        let mut changes = 0;
        while let Some((index, name, command)) = self.writes.pop_front() {
            changes += 1;
            assert!(changes < 1000, "the daemons never stop writing");
            let fails = self.failures > 0 && name.is_some();
            self.failures -= usize::from(fails);
            let is_done = !fails && self.change_cib(&command);
            if let Some(name) = name {
                self.members[index].inbox.push_back(Event::Written(name, is_done));
            }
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

    pub(crate) fn fail_writes(&mut self, count: usize) {
        self.failures = count;
    }

    /// Removes a node's attributes from the CIB, as the DC does when the node's controller ends.
    pub(crate) fn remove_attributes(&mut self, host: &str) {
        self.change_cib(&delete_own_values(host).unwrap());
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
        let data = Document::parse(state, Limits::default()).unwrap();
        let command = Command {
            operation: Operation::Modify.name().to_owned(),
            section: Some("status".to_owned()),
            data: Some(data),
            ..Command::default()
        };
        assert!(self.change_cib(&command));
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
