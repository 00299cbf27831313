//! Three real CIB managers, the group that orders their messages, and their disks.

use core_cib::{Cib, CibError, Operation, Schemas, Upgraded, stored};
use core_cib_manager::{Action, Channel, ClientId, ClientIdentity, Envelope, Host, Manager, Now, Setup, System};
use core_cib_model::values::DateTime;
use core_ipc::{Flags, TEXT_MAX, decode};
use core_types::Release;
use core_xml::{Document, Escapes, Limits, Version};
use std::{collections::VecDeque, time::Duration};

pub(crate) const NODES: usize = 3;
const CLIENT: ClientId = ClientId(1);

pub(crate) fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("XML")
}

fn name(node: usize) -> String {
    format!("n{node}")
}

/// A host on which every CIB is valid, and can be upgraded.
pub(crate) struct Lenient(pub(crate) Release);

impl Schemas for Lenient {
    fn is_valid(&self, _: &Document) -> bool {
        true
    }

    fn allows_change_origin(&self, _: &str) -> bool {
        false
    }

    fn release(&self) -> Release {
        self.0
    }

    fn upgrade(&self, cib: &Document, _: Option<&str>) -> Result<Option<Upgraded>, CibError> {
        let schema = cib.attribute(cib.root(), "validate-with").map(|old| format!("{old}-next"));
        Ok(Some(Upgraded { transformed: None, schema }))
    }
}

impl Host for Lenient {
    fn is_in_group(&self, _: &str, _: &str) -> bool {
        false
    }

    fn newer_schemas(&self, _: &str) -> Document {
        Document::new("schemas")
    }
}

/// Returns what a CIB looks like on disk.
pub(crate) fn file_of(cib: &Cib) -> String {
    stored::store(cib, "then", Escapes::Legacy).text
}

pub(crate) struct Disk {
    pub(crate) file: String,
    pub(crate) is_full: bool,
}

/// A running daemon.
struct Daemon {
    manager: Manager,
    /// The senders and texts of the messages that were not delivered yet.
    inbox: VecDeque<(usize, String)>,
    /// The file that is being written; `None` inside if it has already met a full disk.
    write: Option<Option<String>>,
    is_write_requested: bool,
    has_exited: bool,
}

pub(crate) struct Cluster {
    daemons: [Option<Daemon>; NODES],
    pub(crate) disks: [Disk; NODES],
    pub(crate) release: Release,
    seconds: u64,
    /// Number of the last call.
    pub(crate) calls: i32,
    /// The calls that were answered, with their results and the version of the client's CIB at that time.
    pub(crate) answers: Vec<(i32, i32, Version)>,
}

impl Cluster {
    pub(crate) fn new(release: Release) -> Cluster {
        let file = file_of(&Cib::empty("first", 1, release));
        let disks = [(); NODES].map(|()| Disk { file: file.clone(), is_full: false });
        let mut cluster =
            Cluster { daemons: [const { None }; NODES], disks, release, seconds: 100, calls: 0, answers: Vec::new() };
        (0..NODES).for_each(|node| cluster.start(node));
        cluster.join(0);
        cluster
    }

    pub(crate) fn running(&self) -> Vec<usize> {
        (0..NODES).filter(|node| self.daemons[*node].is_some()).collect()
    }

    pub(crate) fn manager(&self, node: usize) -> &Manager {
        &self.daemons[node].as_ref().expect("a running node").manager
    }

    pub(crate) fn version(&self, node: usize) -> Version {
        let cib = self.manager(node).cib().document();
        Version::of(cib, cib.root(), Version::default())
    }

    fn daemon(&mut self, node: usize) -> &mut Daemon {
        self.daemons[node].as_mut().expect("a running node")
    }

    /// Calls a manager, and carries out its actions.
    fn call(&mut self, node: usize, call: impl FnOnce(&mut Manager, System<'_>)) {
        let (now, host) = (Now::at(Duration::from_secs(self.seconds)), Lenient(self.release));
        let manager = &mut self.daemon(node).manager;
        call(manager, System { now, local_time: DateTime::EPOCH, time_text: "now", host: &host });

        for action in manager.take_actions() {
            match action {
                Action::Send(to, text) => {
                    for other in
                        self.running().into_iter().filter(|other| to.as_ref().is_none_or(|to| *to == name(*other)))
                    {
                        self.daemon(other).inbox.push_back((node, text.clone()));
                    }
                }
                Action::Event(_, bytes) => {
                    let reply = parse(&decode(&bytes, TEXT_MAX).expect("a message").text);
                    let [call, rc] =
                        ["cib_callid", "cib_rc"].map(|name| reply.integer(reply.root(), name).expect(name));
                    self.answers.push((call, rc, self.version(node)));
                }
                Action::Write(_) => self.daemon(node).is_write_requested = true,
                Action::Exit(_) => self.daemon(node).has_exited = true,
                _ => {}
            }
        }
        self.begin_write(node);
    }

    fn begin_write(&mut self, node: usize) {
        let is_full = self.disks[node].is_full;
        let daemon = self.daemon(node);
        if daemon.write.is_none() && std::mem::take(&mut daemon.is_write_requested) {
            daemon.write = Some((!is_full).then(|| file_of(daemon.manager.cib())));
        }
    }

    /// Ends the write that is under way. Returns false if there is none.
    pub(crate) fn end_write(&mut self, node: usize) -> bool {
        let Some(write) = self.daemon(node).write.take() else { return false };
        let file = write.filter(|_| !self.disks[node].is_full);
        self.call(node, |manager, system| manager.handle_write_result(file.is_some(), Vec::new(), system.now));
        if let Some(file) = file {
            self.disks[node].file = file;
        }
        true
    }

    pub(crate) fn flush(&mut self, node: usize) {
        while self.end_write(node) {}
    }

    /// Delivers a node's next message. Returns false if there is none.
    pub(crate) fn deliver(&mut self, node: usize) -> bool {
        let Some((from, text)) = self.daemon(node).inbox.pop_front() else { return false };
        self.call(node, |manager, system| manager.receive_from_peer(&name(from), parse(&text), system));
        true
    }

    pub(crate) fn deliver_all(&mut self) {
        while self.running().into_iter().any(|node| self.deliver(node)) {}
    }

    /// Advances the clock by a second.
    pub(crate) fn tick(&mut self) {
        self.seconds += 1;
        for node in self.running() {
            if self.manager(node).deadline().is_some_and(|due| due <= self.seconds) {
                self.call(node, Manager::tick);
            }
        }
    }

    /// Sends an asynchronous request of a node's client.
    pub(crate) fn request(&mut self, node: usize, operation: Operation, attributes: &str, data: &str) {
        self.calls += 1;
        let (operation, call) = (operation.name(), self.calls);
        let text = format!(
            "<cib_command t='cib' cib_op='{operation}' cib_callid='{call}' {attributes}>\
             <cib_calldata>{data}</cib_calldata></cib_command>"
        );
        let envelope = Envelope { id: 1, flags: Flags::empty() };
        self.call(node, |manager, system| manager.receive(CLIENT, envelope, parse(&text), system));
    }

    pub(crate) fn start(&mut self, node: usize) {
        let mut cib = parse(&self.disks[node].file);
        core_cib_manager::startup::prepare_for_start(&mut cib, true);
        let setup = Setup { host: name(node).into(), alone: false, user: "root".to_owned(), release: self.release };
        let mut manager = Manager::new(Cib::new(cib).expect("a CIB"), None, setup, &DateTime::EPOCH);

        let channel = Channel::Local { pid: 1, trusted: true, buffer: 128 << 10 };
        manager.connect(CLIENT, ClientIdentity { uuid: name(node), user: "root".to_owned(), writer: true, channel });
        self.daemons[node] =
            Some(Daemon { manager, inbox: VecDeque::new(), write: None, is_write_requested: true, has_exited: false });
        self.begin_write(node);
    }

    /// Does what a new DC does: all nodes get the CIB with the highest version. Among equals, the DC keeps its own.
    pub(crate) fn join(&mut self, dc: usize) {
        for node in self.running() {
            self.request(node, if node == dc { Operation::Primary } else { Operation::Secondary }, "", "");
        }
        let newest = self.running().into_iter().max_by_key(|node| (self.version(*node), *node == dc));
        self.request(dc, Operation::SyncToAll, &format!("cib_host='{}'", name(newest.expect("a node"))), "");
        self.deliver_all();

        // Both the CIB itself and the reply answer that request.
        let sync = self.calls;
        self.answers.dedup_by(|one, other| one.0 == sync && other.0 == sync);
    }

    /// Stops a node cleanly.
    pub(crate) fn stop(&mut self, node: usize) {
        let active = self.running().len();
        self.call(node, |manager, system| manager.shut_down(active, system.now));
        self.deliver_all();
        assert!(self.daemon(node).has_exited, "n{node} does not stop");

        self.flush(node);
        self.call(node, |manager, _| manager.retry_write());
        self.flush(node);
        self.daemons[node] = None;
    }
}
