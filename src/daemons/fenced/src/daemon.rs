//! The state that all tasks share, and the execution of the fencer's actions.

use core_fencer::{Action, Address, Agent, AgentExit, ClientIdentity, Fencer, Now, RunId, Settings};
use core_ipc::ClientId;
use core_messages::fencer::{NACK, without_output};
use core_secrets::Secrets;
use core_types::Level;
use core_xml::{Document, Limits};
use std::cell::RefCell;
use std::collections::{HashMap, VecDeque};
use std::path::Path;
use std::rc::Rc;
use sys_pacemaker_daemon::{
    Cluster, ClusterEvent, Connections, Delivery, Environment, Logger, Peer, Processes, Request, Service, reset_host,
};
use sys_process::{Input, Program, Spawner};
use tokio::sync::Notify;

/// Name of a fencer without a cluster.
const ALONE: &str = "localhost";

/// Exits of agents that the fencer has not handled yet.
#[derive(Default)]
struct ProcessExits {
    queue: RefCell<VecDeque<(RunId, AgentExit)>>,
    /// Ids of running processes.
    pids: RefCell<HashMap<RunId, u32>>,
    added: Notify,
}

impl ProcessExits {
    /// Queues an agent's exit or failed start, and wakes the task that passes it to the fencer.
    fn add(&self, run: RunId, ending: AgentExit) {
        self.queue.borrow_mut().push_back((run, ending));
        self.added.notify_one();
    }
}

/// The fencer's daemon.
pub(crate) struct Daemon {
    fencer: RefCell<Fencer>,
    connections: Connections,
    pub(crate) logger: Rc<Logger>,
    processes: Rc<Processes<RunId>>,
    exits: Rc<ProcessExits>,
    /// Connection to the fencers of other nodes; `None` with `--stand-alone`.
    cluster: Option<Cluster>,
    /// Notified when the fencer needs the whole CIB.
    pub(crate) cib_requested: Notify,
    /// Notified when the fencer's next timer may have changed.
    timer: Notify,
}

impl Daemon {
    pub(crate) fn new(
        environment: Environment,
        spawner: Spawner,
        cluster: Option<Cluster>,
        follows_cib: bool,
        logger: Rc<Logger>,
    ) -> Daemon {
        let exits = Rc::new(ProcessExits::default());
        let ended = exits.clone();
        let processes = Processes::new(spawner, logger.clone(), move |run, exit| {
            let pid = ended.pids.borrow_mut().remove(&run).unwrap_or(0);
            ended.add(run, AgentExit { pid, exit });
        });
        let settings = Settings {
            node: cluster.as_ref().map_or_else(|| ALONE.to_owned(), Cluster::own_name).into(),
            is_alone: cluster.is_none(),
            follows_cib,
            sbd_timeout: std::env::var("SBD_WATCHDOG_TIMEOUT").ok(),
            release: sys_pacemaker_daemon::release(),
        };
        Daemon {
            fencer: RefCell::new(Fencer::new(settings)),
            connections: Connections::new(environment, logger.clone()),
            logger,
            processes: Rc::new(processes),
            exits,
            cluster,
            cib_requested: Notify::new(),
            timer: Notify::new(),
        }
    }

    /// Calls the fencer when its timers expire.
    pub(crate) async fn run_timers(&self) {
        loop {
            let deadline = self.fencer.borrow().next_timer();
            tokio::select! {
                () = self.connections.clock().sleep_until(deadline) => self.with_fencer(Fencer::tick),
                () = self.timer.notified() => {}
            }
        }
    }

    /// Passes the exits of agents to the fencer.
    pub(crate) async fn handle_exits(self: Rc<Daemon>) {
        loop {
            self.exits.added.notified().await;
            loop {
                let Some((run, ending)) = self.exits.queue.borrow_mut().pop_front() else { break };
                self.with_fencer(|fencer, now| fencer.handle_agent_exit(run, ending, now));
            }
        }
    }

    /// Calls a function of the fencer and carries out the resulting actions. Agents do not wait for the log, which may have a
    /// line for each device.
    pub(crate) fn with_fencer(&self, call: impl FnOnce(&mut Fencer, Now)) {
        let now = self.connections.clock().now_with_random();
        call(&mut self.fencer.borrow_mut(), now);
        let actions = self.fencer.borrow_mut().take_actions();
        let mut lines = Vec::new();
        for action in actions {
            match action {
                Action::Reply { client, options, message } => {
                    let address = self.fencer.borrow_mut().reply_address(&client, options, &message);
                    self.send(address, &message);
                }
                Action::SendEvent { client, message } => {
                    let address = self.fencer.borrow_mut().client_address(&client);
                    self.send(address, &message);
                }
                Action::Notify(event, message) => {
                    let addresses = self.fencer.borrow().subscribers(event);
                    self.send(addresses, &message);
                }
                Action::Send { node, message } => {
                    if let Some(cluster) = &self.cluster {
                        cluster.send(node.as_deref(), &sys_pacemaker_daemon::message_text(&message));
                    }
                }
                Action::Run(run, agent) => self.start_agent(run, &agent),
                Action::Kill(run) => self.processes.kill(run, true),
                Action::Panic => {
                    self.logger.log_all(&std::mem::take(&mut lines));
                    reset_host("stonith_device_execute", &self.logger);
                }
                Action::RequestCib => self.cib_requested.notify_one(),
                Action::Log(line) => lines.push(line),
            }
        }
        self.logger.log_all(&lines);
        self.timer.notify_one();
    }

    /// Starts a fence agent. If that fails, reports its exit at once.
    fn start_agent(&self, run: RunId, agent: &Agent) {
        let mut secrets = Secrets::of_action(agent.action(), &agent.parameters);
        let release = sys_pacemaker_daemon::nearest_release();
        let read = |name: &str| {
            sys_agents::secret(&agent.device, name, release).ok().inspect(|value| secrets.add_stored(value))
        };
        let started = agent.input(read).and_then(|input| {
            let path = Path::new(&agent.path);
            let program = Program { path, arguments: &[], environment: &[], user: None, input: Input::Text(&input) };
            self.processes.start(run, program, secrets)
        });
        match started {
            Ok(pid) => drop(self.exits.pids.borrow_mut().insert(run, pid)),
            Err(error) => self.exits.add(run, AgentExit { pid: 0, exit: Err(error) }),
        }
    }

    /// Sends a message to clients. If it is too long, leaves out the agent's output, so that the result arrives. If it
    /// is still too long, sends a refusal.
    fn send(&self, to: impl IntoIterator<Item = Address>, message: &Document) {
        for Address { client, request } in to {
            let delivery = request.map_or(Delivery::Event, Delivery::Reply);
            if let Err(error) = self.connections.try_send_result(client, delivery, message, without_output) {
                self.connections.log_too_long(error);
                self.connections.send(client, delivery, &NACK.document());
            }
        }
    }

    /// Receives messages of other fencers until the connection to the cluster is lost. Never returns without a cluster.
    pub(crate) async fn listen(&self) {
        let Some(cluster) = &self.cluster else { return std::future::pending().await };
        cluster.listen(|event| self.handle_cluster_event(event)).await;
        self.log(Level::Critical, "stonith_peer_cs_destroy", "Lost connection to cluster layer, shutting down");
    }

    /// Passes a membership change or a peer's message to the fencer. Logs and drops invalid XML.
    fn handle_cluster_event(&self, event: ClusterEvent) {
        match event {
            ClusterEvent::Members(hosts) => self.with_fencer(|fencer, now| fencer.set_members(&hosts, now)),
            ClusterEvent::Message { from, text } => match Document::parse(&text, Limits::default()) {
                Ok(message) => self.with_fencer(|fencer, now| fencer.receive_from_peer(&from, &message, now)),
                Err(error) => {
                    let text = format!("Invalid XML in message from {from}: {error}");
                    self.log(Level::Error, "stonith_peer_ais_callback", &text);
                }
            },
        }
    }

    /// Closes all client connections and leaves the cluster.
    pub(crate) fn shut_down(&self) {
        let text = format!("Terminating with {} clients", self.fencer.borrow().client_count());
        self.log(Level::Info, "stonith_shutdown", &text);
        self.connections.close();
        if let Some(cluster) = &self.cluster {
            cluster.leave();
        }
    }
}

impl Service for Daemon {
    const ACCEPT_FUNCTION: &'static str = "st_ipc_accept";

    fn connections(&self) -> &Connections {
        &self.connections
    }

    fn handle_connect(self: &Rc<Daemon>, id: ClientId, peer: &Peer, _socket: usize) {
        let identity = ClientIdentity { uuid: peer.uuid.clone(), pid: peer.pid, is_privileged: peer.is_privileged };
        self.fencer.borrow_mut().connect(id, identity);
    }

    fn handle_disconnect(self: &Rc<Daemon>, id: ClientId, _peer: &Peer) {
        self.fencer.borrow_mut().disconnect(id);
    }

    fn handle_request(self: &Rc<Daemon>, request: Request) {
        if let Err(error) = &request.message {
            self.log(Level::Error, "pcmk__client_data2xml", &error.to_string());
        }
        let Some(header) = request.header else { return };
        match request.message {
            Ok(message) => self.with_fencer(|fencer, now| fencer.receive(request.client, header, message, now)),
            Err(_) => self.with_fencer(|fencer, _| fencer.reject(request.client, header)),
        }
    }
}
