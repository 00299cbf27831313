//! The state that all tasks share, and the execution of the manager's actions.

use crate::SERVICES;
use crate::disk::Disk;
use crate::schemas::ThisHost;
use core_cib_manager::login::Login;
use core_cib_manager::{Action, Channel, ClientId, ClientIdentity, Envelope, Exit, Manager, RawReply, System};
use core_types::Level;
use core_xml::{Document, Limits};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;
use sys_pacemaker_daemon::{
    Cluster, ClusterEvent, Connections, Environment, Logger, Peer, Remotes, Request, Service, Unreadable, exit,
};
use tokio::{sync::Notify, task::spawn_blocking};

/// Maximum number of replies that await their compression. Further ones are compressed at once, which slows all clients down.
const RAW_REPLIES_MAX: usize = 8;

/// The CIB manager's daemon.
pub(crate) struct Daemon {
    manager: RefCell<Manager>,
    host: ThisHost,
    connections: Connections,
    pub(crate) remotes: Remotes,
    /// Connection to the managers of other nodes; `None` with `--stand-alone`.
    cluster: Option<Cluster>,
    /// Exit code; `None` until the daemon has to end.
    exit: Cell<Option<u8>>,
    exiting: Notify,
    /// Notified when the manager's deadline may have changed.
    rescheduled: Notify,
    /// Replies that await their compression.
    raw_replies: RefCell<VecDeque<RawReply>>,
    has_raw_reply: Notify,
    shutting_down: Cell<bool>,
    logger: Rc<Logger>,
    disk: Rc<Disk>,
}

impl Daemon {
    pub(crate) fn new(
        manager: Manager,
        host: ThisHost,
        cluster: Option<Cluster>,
        logger: Rc<Logger>,
        disk: Disk,
        environment: Environment,
    ) -> Daemon {
        Daemon {
            manager: RefCell::new(manager),
            host,
            connections: Connections::new(environment, logger.clone()),
            remotes: Remotes::new(logger.clone()),
            cluster,
            exit: Cell::new(None),
            raw_replies: RefCell::default(),
            has_raw_reply: Notify::new(),
            exiting: Notify::new(),
            rescheduled: Notify::new(),
            shutting_down: Cell::new(false),
            logger,
            disk: Rc::new(disk),
        }
    }

    /// Compresses long replies on another thread, one after the other.
    pub(crate) async fn compress_replies(self: Rc<Self>) {
        loop {
            let Some(reply) = self.raw_replies.borrow_mut().pop_front() else {
                self.has_raw_reply.notified().await;
                continue;
            };
            if let Ok((compressed, reply)) = spawn_blocking(move || (reply.compress(), reply)).await {
                self.run_actions(reply.into_actions(compressed));
            }
        }
    }

    /// Carries out the manager's actions. Writes log lines last, so that replies are not delayed.
    fn run_actions(&self, actions: Vec<Action>) {
        let mut lines = Vec::new();
        for action in actions {
            match action {
                Action::Reply(to, message) => self.connections.respond(to, &message),
                Action::Compress(reply) if self.raw_replies.borrow().len() < RAW_REPLIES_MAX => {
                    self.raw_replies.borrow_mut().push_back(reply);
                    self.has_raw_reply.notify_one();
                }
                Action::Compress(reply) => {
                    let compressed = reply.compress();
                    self.run_actions(reply.into_actions(compressed));
                }
                Action::Event(to, message) => self.connections.event(to, message),
                Action::Remote(to, message) => self.remotes.send(to, message),
                Action::QueueLimit(to, limit) => self.connections.set_queue_limit(to, limit),
                Action::Write(operation) => self.request_write(operation),
                Action::Send(to, text) => {
                    if let Some(cluster) = &self.cluster {
                        cluster.send(to.as_deref(), &text);
                    }
                }
                Action::Exit(how) => self.request_exit(match how {
                    Exit::Done => exit::OK,
                    Exit::Unanswered => exit::ERROR,
                }),
                Action::Log(line) => lines.push(line),
            }
        }
        self.logger.log_all(&lines);
    }

    /// Calls a function of the manager and carries out the resulting actions.
    fn with_manager(&self, call: impl FnOnce(&mut Manager, System<'_>)) {
        let now = self.connections.clock().now();
        let local = sys_os::local_time_at(now.time_of_day().as_secs());
        let text = local.text();
        let mut manager = self.manager.borrow_mut();
        call(
            &mut manager,
            System {
                now,
                local_time: sys_cib::to_date_time(&local).for_release(sys_pacemaker_daemon::release()),
                time_text: &text,
                host: &self.host,
            },
        );
        let (actions, deadline) = (manager.take_actions(), manager.deadline());
        drop(manager);
        self.host.log_messages(&self.logger);
        self.run_actions(actions);
        if deadline.is_some() {
            self.rescheduled.notify_one();
        }
    }

    /// Closes all connections, accepts no new ones, and announces the shutdown to the peers. Does nothing when called
    /// again.
    pub(crate) fn shut_down(&self) {
        if self.shutting_down.replace(true) {
            return;
        }
        let ended = self.connections.close() + self.remotes.close();
        self.log(Level::Info, "cib_shutdown", &format!("Disconnected {ended} clients"));
        self.log(Level::Info, "cib_shutdown", "All clients disconnected (0)");
        let active = self.cluster.as_ref().map_or(1, Cluster::active);
        self.with_manager(|manager, system| manager.shut_down(active, system.now));
    }

    /// Keeps restricted users from the files with copies of the CIB, if it enables access rules.
    pub(crate) fn protect_files(&self) {
        if self.manager.borrow().has_access_rules() {
            crate::privacy::close_directories(&self.logger);
        }
    }

    /// Returns an attribute of the CIB's root element.
    pub(crate) fn cib_attribute(&self, name: &str) -> Option<String> {
        let manager = self.manager.borrow();
        let cib = manager.cib().document();
        cib.attribute(cib.root(), name).map(str::to_owned)
    }

    /// Registers a client that has logged in from another host.
    pub(crate) fn remote_connected(&self, id: ClientId, uuid: String, login: Login) {
        let channel = Channel::Remote { name: login.name };
        self.with_manager(|manager, _| {
            manager.connect(id, ClientIdentity { uuid, user: login.user, writer: true, channel });
            manager.welcome(id);
        });
    }

    /// Handles a message from a client on another host.
    pub(crate) fn handle_remote_request(&self, from: ClientId, text: &str) {
        match Document::parse(text, Limits::any_width()) {
            Ok(request) => self.with_manager(|manager, system| manager.receive_remote(from, request, system)),
            Err(error) => {
                let text = format!("Invalid XML in message from client {from:?}: {error}");
                self.log(Level::Error, "pcmk__remote_message_xml", &text);
            }
        }
    }

    /// Removes a client on another host.
    pub(crate) fn remote_disconnected(&self, id: ClientId) {
        self.manager.borrow_mut().disconnect(id);
    }

    /// Makes [`Daemon::wait_for_exit`] return this exit code. The first code counts.
    fn request_exit(&self, code: u8) {
        if self.exit.get().is_none() {
            self.exit.set(Some(code));
            self.exiting.notify_one();
        }
    }

    /// Waits until the daemon has to end. Returns its exit code.
    pub(crate) async fn wait_for_exit(&self) -> u8 {
        loop {
            if let Some(code) = self.exit.get() {
                return code;
            }
            self.exiting.notified().await;
        }
    }

    /// Leaves the cluster, unless there is none or the exit code says that the connection to it is lost.
    pub(crate) fn leave(&self, code: u8) {
        if let Some(cluster) = self.cluster.as_ref().filter(|_| code != exit::DISCONNECT) {
            cluster.leave();
        }
    }

    /// Calls the manager at its deadlines.
    pub(crate) async fn run_timers(self: Rc<Daemon>) {
        loop {
            let deadline = self.manager.borrow().deadline().map(Duration::from_secs);
            tokio::select! {
                () = self.connections.clock().sleep_until(deadline) => {
                    self.with_manager(Manager::tick);
                }
                () = self.rescheduled.notified() => {}
            }
        }
    }

    /// Receives messages from the cluster until the connection is lost, which ends the daemon.
    pub(crate) async fn listen(self: Rc<Daemon>) {
        let Some(cluster) = &self.cluster else { return };
        cluster.listen(|event| self.handle_cluster_event(event)).await;
        if self.shutting_down.get() {
            self.log(Level::Info, "cib_cs_destroy", "Corosync disconnection complete");
            return self.request_exit(exit::OK);
        }
        self.log(Level::Critical, "cib_cs_destroy", "Lost connection to cluster layer, shutting down");
        self.request_exit(exit::DISCONNECT);
    }

    /// Passes the number of members or a peer's message to the manager. Logs and drops invalid XML.
    fn handle_cluster_event(&self, event: ClusterEvent) {
        match event {
            ClusterEvent::Members(members) => {
                self.with_manager(|manager, _| manager.finish_shutdown_if_alone(members.len()));
            }
            ClusterEvent::Message { from, text } => match Document::parse_owned(text, Limits::default()) {
                Ok(message) => self.with_manager(|manager, system| manager.receive_from_peer(&from, message, system)),
                Err(error) => {
                    let text = format!("Invalid XML in message from {from}: {error}");
                    self.log(Level::Error, "cib_cs_dispatch", &text);
                }
            },
        }
    }

    /// Requests a write to disk, unless the manager reports its CIB as broken. `operation` is for the log.
    fn request_write(&self, operation: &str) {
        self.protect_files();
        if self.manager.borrow().broken().is_none() {
            self.disk.request_write(operation);
        }
    }

    /// Enables writes to disk, and repeats a failed one at once (SIGPIPE).
    pub(crate) fn enable_writes(&self) {
        self.disk.enable_writes();
        self.with_manager(|manager, _| manager.retry_write());
    }

    /// Starts the writes to disk, beginning with the initial CIB.
    pub(crate) fn start_writing(self: &Rc<Daemon>) {
        let daemon = self.clone();
        let newest = move || daemon.manager.borrow().cib().clone();
        let daemon = self.clone();
        let report = move |is_written, lines| {
            daemon.with_manager(|manager, system| manager.handle_write_result(is_written, lines, system.now));
        };
        self.disk.start(newest, report);
        self.request_write("start");
    }

    /// Waits until the newest CIB is on the disk, or the last attempt has failed.
    pub(crate) async fn finish_writing(&self) {
        self.disk.flush().await;
        self.with_manager(|manager, _| manager.retry_write());
        self.disk.flush().await;

        if let Some(reason) = self.manager.borrow().write_failure() {
            let text = format!("Exiting without the latest configuration on this node's disk: {reason}");
            self.log(Level::Critical, "cib_diskwrite_complete", &text);
        }
    }
}

impl Service for Daemon {
    const ACCEPT_FUNCTION: &'static str = "cib_ipc_accept";

    fn connections(&self) -> &Connections {
        &self.connections
    }

    fn request_limits() -> Limits {
        Limits::any_width()
    }

    fn longest_message(&self) -> usize {
        self.manager.borrow().longest()
    }

    fn handle_connect(self: &Rc<Daemon>, id: ClientId, peer: &Peer, socket: usize) {
        let writer = SERVICES.get(socket).is_some_and(|service| service.1);
        let buffer = self.connections.max_message(id);
        let Peer { uuid, pid, user, is_privileged: trusted } = peer.clone();
        let channel = Channel::Local { pid, trusted, buffer };
        self.manager.borrow_mut().connect(id, ClientIdentity { uuid, user, writer, channel });
    }

    fn handle_disconnect(self: &Rc<Daemon>, id: ClientId, _peer: &Peer) {
        self.manager.borrow_mut().disconnect(id);
    }

    fn handle_request(self: &Rc<Daemon>, request: Request) {
        let from = request.client;
        let envelope = request.header.map(|(id, flags)| Envelope { id, flags });
        match (request.message, envelope) {
            (Ok(message), Some(envelope)) => {
                self.with_manager(|manager, system| manager.receive(from, envelope, message, system));
            }
            (Ok(_), None) => {}
            (Err(error), _) => {
                let function =
                    if matches!(error, Unreadable::Xml(..)) { "cib_common_callback" } else { "pcmk__client_data2xml" };
                self.log(Level::Error, function, &error.to_string());
                self.with_manager(|manager, _| manager.refuse(from, envelope));
            }
        }
    }
}
