//! The daemon: passes events to the state machine, and carries out its actions.

use crate::{
    agents, attributes,
    executor::Executor,
    fencer::Fencer,
    load::LoadMeter,
    machine::Machine,
    queues::{Queue, RETRY_DELAY, Worker},
    quorum,
    remote::Remotes,
    scheduler::{self, PlanRequest},
};
use core_controller::{Action, Controller, Settings};
use core_messages::{
    acting_user,
    cib::socket,
    controller::{self, ACK, NACK, user_of},
    executor::Command,
};
use core_peers::Kind;
use core_types::{Level, paths};
use core_xml::{Document, Limits};
use corosync_client::quorum::Quorum;
use pacemaker_controld::{Exit, FencerSession, Input};
use std::{
    cell::Cell,
    path::Path,
    rc::Rc,
    sync::Arc,
    time::{Duration, Instant},
};
use sys_pacemaker_daemon::{
    Alerts, CibEvent, CibQueue, Cluster, ClusterEvent, Connections, Delivery, Environment, Logger, Request, Service,
    USER, exit, option,
};
use sys_process::Spawner;
use tokio::{
    sync::Notify,
    task::{spawn_blocking, spawn_local},
};

/// Maximum number of attempts to connect to another daemon that is starting.
const ATTEMPTS: u32 = 600;
/// Interval at which the load is read.
const LOAD_INTERVAL: Duration = Duration::from_secs(30);

/// The controller.
pub(crate) struct Daemon {
    connections: Connections,
    machine: Rc<Machine>,
    cluster: Cluster,
    quorum: Cell<Option<Quorum>>,
    cib: CibQueue,
    alerts: Alerts,
    /// The connection on which the alerts are read.
    alerts_cib: sys_pacemaker_daemon::Cib,
    spawner: Arc<Spawner>,
    executor: Executor,
    /// Requests to the executor, with the controller's numbers.
    commands: Queue<(u32, Command)>,
    remotes: Rc<Remotes>,
    fencer: Rc<Fencer>,
    attributes: Worker<Document>,
    scheduler: Worker<PlanRequest>,
    exit: Cell<Option<Exit>>,
    /// Wakes the task that reads alerts from the CIB.
    alerts_changed: Notify,
}

/// The empty file that the first controller after a boot creates.
const BOOT_MARKER: &str = "controld-has-run";
/// The empty file that a controller leaves after a clean stop, and that the next one removes.
const STOP_MARKER: &str = "controld-has-stopped";

/// Returns what the state machine has to know about this node and the cluster. Returns `None` if no UUID can be
/// created, or the uptime is unknown.
fn settings(logger: &Logger) -> Option<Settings> {
    Some(Settings {
        release: sys_pacemaker_daemon::release(),
        id: sys_os::uuid().ok()?,
        fencer_client: format!("{}.{}", FencerSession::CLIENT, std::process::id()),
        nodes: sys_pacemaker_daemon::configured_nodes(logger),
        cluster_name: sys_pacemaker_daemon::cluster_name(logger),
        has_watchdog: sys_pacemaker_daemon::sbd_pid().is_some(),
        sbd_timeout: std::env::var("SBD_WATCHDOG_TIMEOUT").ok(),
        start_state: option("node_start_state"),
        is_restarted: sys_pacemaker_daemon::is_respawned(),
        is_stopping: std::env::var_os(sys_pacemaker_daemon::STOPPING_VARIABLE).is_some(),
        has_run_since_boot: std::fs::File::create_new(Path::new(paths::RUNTIME).join(BOOT_MARKER)).is_err(),
        has_stopped_cleanly: std::fs::remove_file(Path::new(paths::RUNTIME).join(STOP_MARKER)).is_ok(),
        uptime: sys_os::uptime()?,
        cores: std::thread::available_parallelism().map_or(1, |cores| u32::try_from(cores.get()).unwrap_or(1)),
        jobs_max: option("node_action_limit"),
        cib_timeout: option("cib_timeout"),
        remote_port: option("remote_port"),
    })
}

impl Daemon {
    /// Connects to corosync and to the other daemons. Returns the exit code if this fails.
    ///
    /// A restarted controller joins the group first, so that others see soon that it is back. A new one joins last: elections and
    /// joins wait for all members.
    pub(crate) async fn connect(environment: Environment, spawner: Spawner, logger: Rc<Logger>) -> Result<Daemon, u8> {
        const FUNCTION: &str = "do_ha_control";
        let join = || Cluster::join(controller::NAME, Kind::Controller, logger.clone()).ok_or(exit::FATAL);
        let early = sys_pacemaker_daemon::is_respawned().then(join).transpose()?;
        let buffer = environment.buffer as usize;
        let mut cib = None;
        for _ in 0..ATTEMPTS {
            cib = CibQueue::connect(controller::NAME, buffer).await;
            if cib.is_some() {
                break;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
        let executor = Executor::connect(buffer).await;
        let (Some(cib), Some(executor)) = (cib, executor) else {
            logger.log(Level::Error, FUNCTION, "Could not connect to the CIB manager and the executor");
            return Err(exit::ERROR);
        };
        // the first events need them
        let alerts = Alerts::new(controller::NAME, buffer, logger.clone());
        let alerts_cib = sys_pacemaker_daemon::Cib::connect(controller::NAME, buffer).await.ok_or(exit::ERROR)?;
        if !alerts.read(&alerts_cib).await {
            logger.log(Level::Error, FUNCTION, "Could not read the alerts from the CIB");
            return Err(exit::ERROR);
        }
        let cluster = early.map_or_else(join, Ok)?;
        let quorum = quorum::connect();
        if quorum.is_none() {
            logger.log(Level::Error, FUNCTION, "Corosync quorum is not configured");
            return Err(exit::FATAL);
        }
        let settings = settings(&logger).ok_or(exit::ERROR)?;
        let machine = |now| Controller::new(cluster.own(), settings, now);
        let machine = Rc::new(Machine::new(machine, logger.clone(), buffer));
        Ok(Daemon {
            connections: Connections::new(environment, logger),
            alerts,
            alerts_cib,
            cluster,
            quorum: Cell::new(quorum),
            cib,
            spawner: Arc::new(spawner),
            executor,
            commands: Queue::default(),
            remotes: Rc::default(),
            fencer: Rc::default(),
            attributes: Worker::start(|changes| attributes::serve(machine.clone(), changes)),
            scheduler: Worker::start(|questions| scheduler::serve(machine.clone(), questions)),
            machine,
            exit: Cell::new(None),
            alerts_changed: Notify::new(),
        })
    }

    /// Carries out one action of the controller without waiting. Requests to other daemons are queued; their results
    /// reach the controller later.
    fn carry_out(self: &Rc<Daemon>, action: Action) {
        match action {
            Action::Send(to, message) => {
                self.cluster.send(to.as_deref(), &sys_pacemaker_daemon::message_text(&message));
            }
            Action::Respond(to, message) => self.respond(&to, &message),
            Action::Cib(number, command) => self.cib.post(number, command),
            Action::Execute { remote: None, number, command } => self.commands.push((number, command)),
            Action::Execute { remote: Some(node), number, command } => {
                if !self.remotes.execute(&node, number, command) {
                    self.machine.handle(|controller, now| controller.handle_executor_reply(number, None, now));
                }
            }
            Action::Remote(node, action) => self.remotes.carry_out(&self.machine, node, action),
            Action::ReadMetadata(agent) => {
                let (machine, spawner) = (self.machine.clone(), self.spawner.clone());
                spawn_local(async move {
                    let name = agent.clone();
                    let text = spawn_blocking(move || agents::metadata(&spawner, &name)).await.ok().flatten();
                    machine.handle(|controller, now| controller.handle_metadata(&agent, text.as_deref(), now));
                });
            }
            Action::Fencer(purpose, call) => self.fencer.send(&self.machine, purpose, call),
            Action::FindSbd => {
                if sys_pacemaker_daemon::sbd_pid().is_some() {
                    self.machine.handle(Controller::handle_sbd_found);
                }
            }
            Action::Plan(reference, cib) => self.scheduler.push((reference, cib)),
            Action::SetAttributes(message) => self.attributes.push(message),
            Action::Alert(alert) => {
                let daemon = self.clone();
                spawn_local(async move { daemon.alerts.send(alert.event()).await });
            }
            Action::Reset(origin) => sys_pacemaker_daemon::reset_host(origin, self.machine.logger()),
            Action::RecordCleanStop => {
                // Without the file, the next controller is only more careful.
                let _ignored = std::fs::File::create(Path::new(paths::RUNTIME).join(STOP_MARKER));
            }
            Action::Leave(code) => self.exit.set(self.exit.get().or(Some(Exit::orderly(code, Instant::now())))),
            Action::Exit(code) => self.exit.set(self.exit.get().or(Some(Exit::immediate(code, Instant::now())))),
            Action::Log(_) => {} // the machine has logged it
        }
    }

    /// Runs the controller until it ends or loses a connection that it cannot be without. Returns the exit code.
    pub(crate) async fn run(self: Rc<Daemon>) -> u8 {
        spawn_local(self.clone().follow_alerts());
        spawn_local(self.clone().measure_load());
        self.machine.handle(Controller::handle_start);
        spawn_local(self.fencer.clone().serve(self.machine.clone()));
        let follow_quorum = async {
            if let Some(quorum) = self.quorum.take() {
                quorum::follow(&self.machine, quorum).await;
            }
        };
        let lost_cluster = ("crmd_cs_destroy", "Lost connection to cluster layer, shutting down", exit::DISCONNECT);
        let (function, text, code) = tokio::select! {
            code = self.run_controller() => return code,
            () = self.cluster.listen(|event| self.handle_cluster_event(event)) => lost_cluster,
            () = follow_quorum => lost_cluster,
            () = self.cib.run(|event| self.handle_cib_event(event)) => {
                self.machine.logger().log_closed(socket::ASYNCHRONOUS);
                ("crmd_cib_connection_destroy", "Lost connection to the CIB manager, shutting down", exit::ERROR)
            }
            code = self.executor.serve(&self.machine, &self.commands) => {
                ("lrm_connection_destroy", "Connection to executor failed", code)
            }
        };
        self.log(Level::Critical, function, text);
        code
    }

    /// Passes a change of the CPG group or a peer's message to the controller. Logs and drops invalid XML.
    fn handle_cluster_event(self: &Rc<Daemon>, event: ClusterEvent) {
        match event {
            ClusterEvent::Members(members) => {
                self.machine.handle(|controller, now| controller.handle_group(&members, now));
            }
            ClusterEvent::Message { from, text } => match Document::parse_owned(text, Limits::default()) {
                Ok(message) => {
                    self.machine.handle(|controller, now| controller.handle_peer_message(&from, message, now));
                }
                Err(error) => {
                    let text = format!("Invalid XML in message from {from}: {error}");
                    self.log(Level::Error, "crmd_cs_dispatch", &text);
                }
            },
        }
    }

    /// Passes a reply or notification of the CIB manager to the controller. Has the alerts read again if they may have
    /// changed.
    fn handle_cib_event(self: &Rc<Daemon>, event: CibEvent) {
        if matches!(&event, CibEvent::Notification(message) if core_pacemaker_daemon::alerts::is_relevant(message)) {
            self.alerts_changed.notify_one();
        }
        self.machine.handle_input(Input::Cib(event));
    }

    /// Carries out the controller's actions until it exits, and returns the exit code. Before an orderly exit, waits a
    /// while for queued changes of the CIB and of attributes.
    async fn run_controller(self: &Rc<Daemon>) -> u8 {
        loop {
            self.machine.take_actions().into_iter().for_each(|action| self.carry_out(action));
            if let Some(exit) = self.exit.get() {
                if exit.is_due(self.cib.is_idle() && self.attributes.is_idle(), Instant::now()) {
                    return exit.code;
                }
                tokio::time::sleep(Duration::from_millis(1)).await;
                continue;
            }
            self.machine.wait_for_change().await;
        }
    }

    /// Reads the alerts whenever they have changed.
    async fn follow_alerts(self: Rc<Daemon>) {
        loop {
            self.alerts_changed.notified().await;
            while !self.alerts.read(&self.alerts_cib).await {
                tokio::time::sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Passes this node's load to the controller after every [`LOAD_INTERVAL`], forever.
    async fn measure_load(self: Rc<Daemon>) {
        let mut meter = LoadMeter::default();
        loop {
            tokio::time::sleep(LOAD_INTERVAL).await;
            let load = meter.read();
            self.machine.handle(|controller, now| controller.handle_load(load, now));
        }
    }

    /// Requests the controller's shutdown (SIGTERM). [`Daemon::run`] returns once it is complete.
    pub(crate) fn stop(self: &Rc<Daemon>) {
        self.machine.handle(Controller::handle_stop);
    }

    /// Closes all client connections. Leaves the CPG group only at an orderly exit: after an error, the peers must see that
    /// this controller was lost.
    pub(crate) fn leave(&self) {
        self.connections.close();
        if self.exit.get().is_some_and(|exit| exit.is_orderly) {
            self.cluster.leave();
        }
    }

    /// Sends a message as an event to the client with the UUID `to`. Logs and drops it if there is no such client.
    fn respond(&self, to: &str, message: &Document) {
        match self.connections.find(to) {
            Some(client) => self.connections.send(client, Delivery::Event, message),
            None => {
                let text = format!("Received invalid request: unknown subsystem '{to}'");
                self.log(Level::Info, "send_msg_via_ipc", &text);
            }
        }
    }
}

impl Service for Daemon {
    const ACCEPT_FUNCTION: &'static str = "accept_controller_client";

    fn connections(&self) -> &Connections {
        &self.connections
    }

    fn handle_request(self: &Rc<Daemon>, request: Request) {
        if let Some(id) = request.awaited_id() {
            let ack = if request.message.is_ok() { ACK } else { NACK };
            self.connections.send(request.client, Delivery::Reply(id), &ack.document());
        }
        let (Ok(message), Some(peer)) = (request.message, self.connections.peer(request.client)) else { return };
        let user = acting_user(USER, &peer.user, user_of(&message)).to_owned();
        self.machine.handle(|controller, now| controller.handle_client(&peer.uuid, &user, message, now));
    }
}
