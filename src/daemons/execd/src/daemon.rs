//! The state that all tasks share, and the execution of the executor's actions.

use crate::Kind;
use crate::activations::Activations;
use crate::events::{Event, Events};
use crate::fencer::{self, Fencer};
use crate::processes;
use crate::records::{self, Records};
use crate::remote::Remote;
use crate::units::{self, Systemd};
use crate::watches::Watches;
use core_agents::Invocation;
use core_executor::{
    Action, ClientIdentity, Executor, Now, OperationId, Relay, RelayAction, RelayedClient, check_watchdog_timeout,
};
use core_ipc::ClientId;
use core_messages::executor::without_output;
use core_types::Level;
use core_xml::Document;
use nix::errno::Errno;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;
use sys_pacemaker_daemon::{
    Connections, Delivery, Environment, Logger, Peer, Processes, Request, Service, Unreadable, exit,
};
use sys_process::Spawner;
use tokio::sync::Notify;
use tokio::task::spawn_local;

/// Interval at which the shutdown checks for running alert agents.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The executor's daemon.
pub(crate) struct Daemon {
    executor: RefCell<Executor>,
    connections: Connections,
    logger: Rc<Logger>,
    processes: Rc<Processes<OperationId>>,
    fencer: Rc<Fencer>,
    systemd: Rc<Systemd>,
    watches: Watches,
    records: Records,
    activations: Activations,
    /// Events that the executor has not handled yet.
    events: Rc<Events>,
    /// Notified when the executor's next timer may have changed.
    timer: Notify,
    pub(crate) remote: Remote,
    /// The clients of the relay's sockets.
    relayed: RefCell<BTreeSet<ClientId>>,
    /// Notified when the daemon is to end.
    pub(crate) exit: Notify,
}

impl Daemon {
    pub(crate) fn new(kind: Kind, environment: Environment, spawner: Spawner, logger: Rc<Logger>) -> Daemon {
        let events = Rc::new(Events::default());
        let ended = events.clone();
        let on_end = move |id, result| match result {
            Ok(exit) => ended.add(Event::Ended(id, exit)),
            Err(error) => ended.add(Event::NotRun(id, error)),
        };
        let fencer = Fencer::new(environment.buffer as usize, events.clone(), logger.clone());
        let (release, connections) = (sys_pacemaker_daemon::release(), Connections::new(environment, logger.clone()));
        let (executor, connections) = match kind {
            Kind::Local => (Executor::new(release), connections.with_configured_limit()),
            Kind::Remote => {
                (Executor::for_remote_node(release, sys_pacemaker_daemon::option("node_start_state")), connections)
            }
        };
        let systemd = Rc::new(Systemd::new(events.clone(), logger.clone()));
        Daemon {
            executor: RefCell::new(executor),
            connections,
            remote: Remote::new(logger.clone()),
            relayed: RefCell::default(),
            exit: Notify::new(),
            processes: Rc::new(Processes::new(spawner, logger.clone(), on_end)),
            fencer: Rc::new(fencer),
            watches: Watches::new(systemd.clone(), events.clone()),
            systemd,
            records: Records::new(events.clone(), logger.clone()),
            activations: Activations::new(logger.clone()),
            events,
            logger,
            timer: Notify::new(),
        }
    }

    /// Takes over what earlier executors left running. Must be called before clients are served.
    pub(crate) fn inherit_work(&self) {
        self.activations.inherit(&mut self.executor.borrow_mut());
        self.with_executor(|executor, now| self.records.inherit(executor, now));
    }

    /// Calls the executor when its timers expire.
    pub(crate) async fn run_timers(self: &Rc<Daemon>) {
        loop {
            let deadline = self.executor.borrow().next_timer();
            tokio::select! {
                () = self.connections.clock().sleep_until(deadline) => self.with_executor(Executor::tick),
                () = self.timer.notified() => {}
            }
        }
    }

    /// Calls the executor for events of processes, the fencer and systemd.
    pub(crate) async fn run_events(self: Rc<Daemon>) {
        loop {
            self.events.added().await;
            self.with_executor(|_, _| {});
        }
    }

    /// Calls a function of the executor after it has handled all earlier events. Carries out the resulting actions.
    pub(crate) fn with_executor(&self, call: impl FnOnce(&mut Executor, Now)) {
        while let Some(event) = self.events.next() {
            self.handle_event(event);
        }
        let now = self.connections.clock().now();
        call(&mut self.executor.borrow_mut(), now);
        self.run_actions();
    }

    /// Does the same for a function of the relay.
    fn with_relay(&self, call: impl FnOnce(&mut Relay)) {
        self.with_executor(|executor, _| _ = executor.relay().map(call));
    }

    /// Passes an event of a process, the fencer or systemd to the executor, and carries out the resulting actions.
    fn handle_event(&self, event: Event) {
        let now = self.connections.clock().now();
        let mut executor = self.executor.borrow_mut();
        match event {
            Event::Ended(id, exit) => executor.ended(id, exit, now),
            Event::NotRun(id, error) => executor.not_started(id, error, now),
            Event::Fenced(id, answer) => executor.handle_fencer_result(id, answer, now),
            Event::FencerLost => executor.fencer_lost(now),
            Event::Answered(id, answer) => executor.handle_systemd_reply(id, answer, now),
            Event::JobRemoved(job) => executor.job_removed(&job, now),
            Event::Found(id, class) => executor.handle_service_class(id, class, now),
            Event::ServiceExited { resource, is_host_stopping } => {
                executor.handle_service_exit(&resource, is_host_stopping, now);
            }
            Event::NotWatched(resource, reason) => executor.handle_watch_failure(&resource, &reason),
        }
        drop(executor);
        self.run_actions();
    }

    /// Carries out the executor's actions until there are none left.
    fn run_actions(&self) {
        loop {
            self.activations.update(&mut self.executor.borrow_mut());
            let actions = self.executor.borrow_mut().take_actions();
            if actions.is_empty() {
                break;
            }
            for action in actions {
                match action {
                    Action::Reply(to, message, reply) => self.reply(to, message, &reply),
                    Action::Notify(to, notice) => to.into_iter().for_each(|to| self.notify(to, &notice)),
                    Action::Start(id, invocation) => self.start_agent(id, &invocation),
                    Action::Kill(id, group) => {
                        self.processes.kill(id, group);
                        self.records.kill(id, group);
                    }
                    Action::Fence(id, request) => {
                        drop(spawn_local(fencer::send_request(self.fencer.clone(), id, request)));
                    }
                    Action::CallSystemd(id, question) => {
                        drop(self.executor.borrow().work(id).and_then(|work| self.records.write(id, &work)));
                        units::call_systemd(&self.systemd, id, question);
                    }
                    Action::Forget(id) => units::ignore_reply(&self.systemd, id),
                    Action::Find(id, kind) => units::find_service_class(&self.systemd, id, kind),
                    Action::Watch(resource, service) => self.watches.set(resource, service),
                    Action::CheckWatchdog(value) => self.check_watchdog(value.as_deref()),
                    Action::Log(line) => self.log(line.level, line.function, &line.text),
                }
            }
        }
        let actions = self.executor.borrow_mut().relay().map(Relay::take_actions);
        actions.into_iter().flatten().for_each(|action| self.relay(action));
        self.records.remove_ended(&self.executor.borrow());
        self.timer.notify_one();
    }

    /// Carries out an action of the relay.
    fn relay(&self, action: RelayAction) {
        let connections = self.connections();
        match action {
            RelayAction::Notify(to, message) => _ = self.remote.send(to, Delivery::Event, &message),
            RelayAction::Deliver(to, id, message) => {
                if let Err(error) = connections.try_send(to, id.map_or(Delivery::Event, Delivery::Reply), &message) {
                    // the client would wait for it, or miss a change
                    connections.log_too_long(error);
                    connections.disconnect(to);
                }
            }
            RelayAction::Disconnect(client) => connections.disconnect(client),
            RelayAction::FetchSchemas => self.remote.fetch_schemas.notify_one(),
            RelayAction::StopListening => self.remote.stop_listening.notify_one(),
            RelayAction::Exit => self.exit.notify_one(),
            RelayAction::Log(line) => self.log(line.level, line.function, &line.text),
        }
    }

    /// Ends the daemon if the cluster relies on a watchdog that does not act in time.
    fn check_watchdog(&self, value: Option<&str>) {
        let sbd = std::env::var("SBD_WATCHDOG_TIMEOUT").ok();
        let (level, text, can_continue) =
            check_watchdog_timeout(value, sbd.as_deref(), || sys_pacemaker_daemon::sbd_pid().is_some());
        self.log(level, "pcmk__valid_sbd_timeout", &text);
        if !can_continue {
            // immediately, without carrying out further actions
            self.connections.close();
            std::process::exit(exit::FATAL.into());
        }
    }

    /// Records and starts an agent. Reports to the executor its process id, or why it did not start. The caller carries
    /// out the resulting actions.
    fn start_agent(&self, id: OperationId, invocation: &Invocation) {
        let record = self.executor.borrow().work(id).and_then(|work| self.records.write(id, &work));
        let started = processes::start(&self.processes, &self.logger, id, invocation);
        if let (Some(record), Ok(pid)) = (record, &started) {
            records::add_process(record, *pid);
        }
        let now = self.connections.clock().now();
        let mut executor = self.executor.borrow_mut();
        match started {
            Ok(pid) => executor.started(id, pid, now),
            Err(error) => executor.not_started(id, error, now),
        }
    }

    fn reply(&self, to: ClientId, message: i32, reply: &Document) {
        if !self.remote.send(to, Delivery::Reply(message), reply) {
            self.connections.send(to, Delivery::Reply(message), reply);
        }
    }

    /// Sends an event. If it is too long, leaves out the agent's output, so that the result arrives.
    fn notify(&self, to: ClientId, notice: &Document) {
        if !self.remote.send(to, Delivery::Event, notice)
            && let Err(error) = self.connections.try_send_result(to, Delivery::Event, notice, without_output)
        {
            self.connections.log_too_long(error);
            self.log(Level::Warning, "send_client_notify", "Could not notify client: Message too long | rc=90");
        }
    }

    /// Closes all connections and kills the agents of recurring operations.
    pub(crate) fn shut_down(self: &Rc<Daemon>) {
        let text = format!("Terminating with {} clients", self.executor.borrow().clients());
        self.log(Level::Info, "lrmd_exit", &text);
        self.connections.close();
        self.remote.close();
        self.with_executor(Executor::shut_down);
    }

    /// Waits for running alert agents, limited by their timeouts.
    pub(crate) async fn wait_for_alerts(self: &Rc<Daemon>) {
        let Some(limit) = self.executor.borrow().alerts_to_await() else { return };
        let ended = async {
            while self.executor.borrow().alerts_to_await().is_some() {
                let _ignored = tokio::time::timeout(POLL_INTERVAL, self.run_timers()).await; // always times out
            }
        };
        let _ignored = tokio::time::timeout(limit, ended).await; // the daemon ends in any case
    }
}

/// Interface of the daemon for the tasks that serve clients.
impl Service for Daemon {
    const ACCEPT_FUNCTION: &'static str = "lrmd_ipc_accept";

    fn connections(&self) -> &Connections {
        &self.connections
    }

    // The executor's own socket comes before the relay's.
    fn refusal(&self, socket: usize, pid: u32) -> Option<Errno> {
        let socket = socket.checked_sub(1)?;
        let mut executor = self.executor.borrow_mut();
        let relay = executor.relay()?;
        if relay.admits(socket) && !relay.is_dismissed(pid) {
            return None;
        }
        if !sys_pacemaker_daemon::is_sbd(pid) {
            return Some(Errno::EREMOTEIO);
        }

        relay.handle_sbd_activity(self.connections.clock().now().monotonic);
        let is_admitted = relay.admits_sbd(socket);
        drop(executor);
        self.run_actions();
        (!is_admitted).then_some(Errno::EREMOTEIO)
    }

    fn handle_connect(self: &Rc<Daemon>, id: ClientId, peer: &Peer, socket: usize) {
        if let Some(socket) = socket.checked_sub(1) {
            self.relayed.borrow_mut().insert(id);
            let client = RelayedClient { uuid: peer.uuid.clone(), pid: peer.pid, user: peer.user.clone() };
            return self.with_relay(|relay| {
                if relay.admits_sbd(socket) {
                    relay.handle_sbd_connect(id, client.pid);
                } else {
                    relay.handle_connect(id, client, socket);
                }
            });
        }
        let identity = ClientIdentity { uuid: peer.uuid.clone(), pid: peer.pid, privileged: peer.is_privileged };
        self.with_executor(|executor, _| executor.connect(id, identity));
    }

    fn handle_disconnect(self: &Rc<Daemon>, id: ClientId, _peer: &Peer) {
        if self.relayed.borrow_mut().remove(&id) {
            self.with_relay(|relay| relay.handle_disconnect(id));
        } else {
            self.with_executor(|executor, now| executor.disconnect(id, now));
        }
    }

    fn handle_request(self: &Rc<Daemon>, request: Request) {
        let from = request.client;
        if self.executor.borrow_mut().relay().is_some_and(|relay| relay.is_sbd(from)) {
            let (message, now) = (request.message.as_ref().ok(), self.connections.clock().now());
            return self.with_relay(|relay| {
                relay.handle_sbd_request(from, request.awaited_id(), message, sys_pacemaker_daemon::release(), now);
            });
        }
        if self.relayed.borrow().contains(&from) {
            let message = request
                .message
                .inspect_err(|error| self.log(Level::Error, "pcmk__client_data2xml", &error.to_string()));
            let request = request.header.zip(message.as_ref().ok()).map(|((id, flags), message)| (id, flags, message));
            return self.with_relay(|relay| relay.handle_request(from, request));
        }
        match (request.awaited_id(), request.message) {
            (Some(id), Ok(message)) => self.with_executor(|executor, now| executor.receive(from, id, &message, now)),
            (None, Ok(_) | Err(Unreadable::Xml(..))) => {
                self.log(Level::Error, "lrmd_ipc_dispatch", &format!("Invalid client request: {from:?}"));
            }
            (id, Err(error)) => {
                self.log(Level::Error, "pcmk__client_data2xml", &error.to_string());
                if let Some(id) = id {
                    self.with_executor(|executor, _| executor.refuse(from, id));
                }
            }
        }
    }
}
