//! A simulated host: a whole engine with its disk and clients.

mod client;
mod device;
mod probe;
mod shell;
mod transport;

pub use client::{Client, ClientAction};
pub use device::{Arbiter, Device};
pub use shell::{Disk, Owner, SimulatedShell};

use super::event_log::{self, HostEvent, Process, SharedEventLog};
use super::message::{Id, PROBE};
use super::mutation::{FaultyService, Mutation};
use super::plan::Plan;
use super::voting::Voting;
use core_corosync_engine::service::{Peer, Service};
use core_corosync_engine::{Admission, Engine};
use core_totem::Totem;
use core_types::mar::ResponseHeader;
use core_types::{ConnId, CsError, MILLIS, Nanos, NodeId, RingId, ServiceId};
use probe::Probe;
use shell::{Connection, SimulatedStateDirectory};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use test_doubles::{FakeBufferFiles, Shared};
use transport::Transport;
use zerocopy::FromBytes;

/// Number of frames that the sockets of a paused process hold.
const SOCKET_FRAMES_MAX: usize = 500;
/// Delay before a client tries again.
const RETRY_DELAY: Nanos = 10 * MILLIS;
const PROBE_CONN: ConnId = ConnId(1);
const DEVICE_CONN: ConnId = ConnId(2);

/// A simulated host.
pub struct Host {
    /// Its node id, from 1.
    pub id: NodeId,
    /// Number of its lives, including this one.
    pub life: u32,
    /// The running engine and its environment, if the host runs.
    pub running: Option<Running>,
    /// The host is paused until this time.
    pub asleep_until: Nanos,
    disk: Disk,
    /// Whether the disk is the one of its last life.
    kept_disk: bool,
    connections: u64,
}

/// A host that runs.
pub struct Running {
    engine: Engine,
    /// The engine's next deadline. The cluster asks each host for it before each event.
    deadline: Option<Nanos>,
    /// The engine's environment.
    pub shell: SimulatedShell,
    /// The recorded events.
    pub event_log: SharedEventLog,
    /// The processes that use groups.
    pub clients: BTreeMap<ConnId, Client>,
    /// Memory that the engine uses, in bytes.
    pub memory: i64,
    /// The quorum device's process.
    pub device: Option<Device>,
    /// The last ring that services received.
    pub ring: RingId,
    /// Its knet, if the run has one.
    pub transport: Option<Transport>,
    /// What has arrived during a pause, each with the index of its sender.
    socket: VecDeque<(usize, Rc<[u8]>)>,
    retry_at: Option<Nanos>,
    /// Number of the probe's messages that were accepted in this life.
    sent: u64,
    /// The identity and length of the probe's message that waits for its reply.
    pending_probe: Option<(Id, usize)>,
}

impl Host {
    /// Creates a host that has never run.
    pub fn new(index: usize) -> Host {
        Host {
            id: NodeId(index as u32 + 1),
            life: 0,
            running: None,
            asleep_until: 0,
            disk: Disk::default(),
            kept_disk: true,
            connections: 10,
        }
    }

    /// Starts a new life of the host: a new engine on the host's disk, with the probe and any quorum device connected.
    /// With `watched`, records all log lines, not only warnings and errors.
    pub fn start(&mut self, plan: &Plan, now: Nanos, mutation: Option<&Mutation>, watched: bool) {
        self.life += 1;
        let event_log = SharedEventLog::default();
        let disk = self.disk.clone();
        event_log.borrow_mut().record(|| HostEvent::Started { disk: self.kept_disk });
        let index = self.id.0 as usize - 1;
        let (id, mut engine, mut shell) = (self.id, None, SimulatedShell::new(now, event_log.clone(), disk, watched));
        let services = create_services(plan, id, &event_log, &shell.disk, mutation);
        let map = plan.voting.map(plan.hosts, index);
        let config = plan.totem(id, shell.reserve.used());
        let transport = Transport::new(plan, index, config.token, now, watched);
        let info = allocation_counter::measure(|| {
            let totem = Totem::new(config, now);
            let mut fresh = Engine::new(id, map, totem);
            fresh.load(&mut shell, services).expect("the services start");
            fresh.start(&mut shell);
            engine = Some(fresh);
        });
        let Some(engine) = engine else { return };
        let mut running = Running {
            deadline: engine.next_deadline(),
            engine,
            shell,
            event_log,
            clients: BTreeMap::new(),
            memory: info.bytes_current,
            device: None,
            ring: RingId::default(),
            transport,
            socket: VecDeque::new(),
            retry_at: None,
            sent: 0,
            pending_probe: None,
        };
        running.connect(PROBE_CONN, PROBE, Owner::Probe);
        if plan.voting == Voting::Device {
            running.connect(DEVICE_CONN, ServiceId::Votequorum, Owner::Device);
            running.device = Some(Device::new(now));
        }
        self.running = Some(running);
    }

    /// Ends the host. Its disk is kept or lost. `forgets` is a bug: the disk is empty although it was kept.
    pub fn end(&mut self, keep_disk: bool, forgets: bool) {
        if let Some(mut running) = self.running.take() {
            running.shell.run_disk();
            // A number that had not reached the disk is lost like all numbers of a lost disk.
            self.kept_disk = keep_disk && running.shell.reserve.used() <= running.shell.disk.ring_seq;
            self.disk = if keep_disk && !forgets { running.shell.disk } else { Disk::default() };
        }
        self.asleep_until = 0;
    }

    /// Returns whether the host runs and is not paused.
    pub fn is_awake(&self, now: Nanos) -> bool {
        self.running.is_some() && self.asleep_until <= now
    }

    /// Returns the next time at which the engine, knet, a client's retry, the quorum device or a queued frame needs a call,
    /// but not before the end of a pause. `None` if the host does not run or nothing is due.
    pub fn deadline(&self) -> Option<Nanos> {
        let running = self.running.as_ref()?;
        let device = running.device.as_ref().map(|device| device.next);
        let waits = (!running.socket.is_empty()).then_some(self.asleep_until);
        let links = running.transport.as_ref().map(Transport::deadline);
        let next = [running.deadline, running.retry_at, device, waits, links].into_iter().flatten().min();
        next.map(|at| at.max(self.asleep_until))
    }

    /// Starts a process that will join a group. Returns `None` if the host does not run.
    pub fn start_process(&mut self, pid: u32, group: u8) -> Option<Process> {
        let running = self.running.as_mut()?;
        self.connections += 1;
        let (conn, process) = (ConnId(self.connections), Process { node: self.id, pid });
        running.connect(conn, ServiceId::Cpg, Owner::Process(process));
        running.clients.insert(conn, Client::new(process, group));
        Some(process)
    }

    /// Makes the probe multicast a message with `length` bytes after its identity. Does nothing if the host does not
    /// run or the probe still waits for a reply.
    pub fn send_probe_message(&mut self, length: usize) {
        let (from, life) = (self.id, self.life);
        let Some(running) = &mut self.running else { return };
        let id = Id { from, life, count: running.sent };
        if running.pending_probe.is_none() {
            running.pending_probe = Some((id, length));
            running.send_request(PROBE_CONN, &probe::request(id, length));
            running.handle_replies();
        }
    }
}

/// Returns the services of one engine: cmap, CPG, quorum, the probe, and votequorum if the plan uses it. Wraps the
/// service that the mutation concerns.
fn create_services(
    plan: &Plan,
    id: NodeId,
    event_log: &SharedEventLog,
    disk: &Disk,
    mutation: Option<&Mutation>,
) -> Vec<Box<dyn Service>> {
    let with_bug = |service: Box<dyn Service>| match mutation {
        Some(mutation) => FaultyService::wrap(service, *mutation, id),
        None => service,
    };
    let mut services: Vec<Box<dyn Service>> = vec![
        Box::new(core_corosync_engine::cmap::Cmap::new()),
        with_bug(Box::new(core_corosync_engine::cpg::Cpg::new(Shared::<FakeBufferFiles>::default()))),
        Box::new(core_corosync_engine::quorum::Quorum::new()),
        with_bug(Box::new(Probe::new(event_log.clone()))),
    ];
    if plan.voting != Voting::None {
        let state = SimulatedStateDirectory { event_log: event_log.clone(), files: disk.files.clone() };
        services.push(with_bug(Box::new(core_corosync_engine::votequorum::Votequorum::new(state))));
    }
    services
}

impl Running {
    /// Runs `call` on the engine. Adds the bytes that it leaves allocated to `memory`, and updates the engine's
    /// deadline.
    fn call_engine(&mut self, call: impl FnOnce(&mut Engine, &mut SimulatedShell)) {
        let (engine, shell) = (&mut self.engine, &mut self.shell);
        self.memory += allocation_counter::measure(|| call(engine, shell)).bytes_current;
        self.deadline = self.engine.next_deadline();
    }

    /// Opens a connection from a client to a service. The client runs as root, and its process id is the number of
    /// `conn`.
    fn connect(&mut self, conn: ConnId, service: ServiceId, owner: Owner) {
        self.shell.connections.insert(conn, Connection { owner, stalled: false, backlog: 0 });
        let pid = conn.0 as u32;
        self.call_engine(|engine, shell| engine.client_connected(shell, conn, service, Peer { pid, uid: 0, gid: 0 }));
    }

    /// Closes a connection and notifies the engine. Records the end of a CPG client. Does nothing for an unknown
    /// connection.
    pub fn close(&mut self, conn: ConnId) {
        let Some(connection) = self.shell.connections.remove(&conn) else { return };
        self.clients.remove(&conn);
        if let Owner::Process(process) = connection.owner {
            self.event_log.borrow_mut().record(|| HostEvent::Cpg(process, event_log::Event::Gone));
        }
        self.call_engine(|engine, shell| engine.client_disconnected(shell, conn));
    }

    /// Handles a frame or a packet of knet from the host with index `from`. If this host is paused (`asleep`), queues it in its
    /// socket, or drops it if that is full.
    pub fn receive(&mut self, from: usize, bytes: Rc<[u8]>, asleep: bool) {
        if !asleep {
            self.handle_received(from, &bytes);
        } else if self.socket.len() < SOCKET_FRAMES_MAX {
            self.socket.push_back((from, bytes));
        }
    }

    /// Passes a frame to the engine, unless that has requested to discard frames. With knet, `bytes` are a packet.
    fn handle_received(&mut self, from: usize, bytes: &[u8]) {
        let whole = self.transport.as_mut().map(|transport| transport.receive(from, bytes, self.shell.now));
        let frame = whole.as_ref().map_or(Some(bytes), Option::as_deref);
        if let Some(frame) = frame.filter(|_| !self.shell.discard) {
            self.call_engine(|engine, shell| engine.handle_frame(shell, frame));
        }
    }

    /// Passes the frames that arrived during a pause to the engine, ends a retry delay that has passed, and sends the
    /// quorum device's request if it is due. [`Running::run_until_idle`] fires the timers.
    pub fn wake(&mut self, id: NodeId, arbiter: &mut Arbiter) {
        while let Some((from, bytes)) = self.socket.pop_front() {
            self.handle_received(from, &bytes);
        }
        let now = self.shell.now;
        if self.retry_at.is_some_and(|at| at <= now) {
            self.retry_at = None;
        }
        let ring = self.ring;
        if let Some(request) = self
            .device
            .as_mut()
            .filter(|device| device.next <= now)
            .and_then(|device| device.next_request(now, id, ring, arbiter))
        {
            self.send_request(DEVICE_CONN, &request);
        }
    }

    /// Stops the services and announces the host's end.
    pub fn stop(&mut self) {
        self.call_engine(|engine, shell| {
            engine.stop(shell);
            engine.leave(shell);
        });
        self.shell.disk.ring_seq = self.shell.reserve.used();
    }

    /// Applies the plan's timers, as a reload does.
    pub fn reload(&mut self, plan: &Plan, id: NodeId) {
        let config = plan.totem(id, 0);
        self.call_engine(|engine, shell| engine.reconfigure_totem(shell, &config));
        if let Some(transport) = &mut self.transport {
            transport.reconfigure(config.token, self.shell.now);
        }
    }

    /// Passes a client's request to the engine. [`Admission::Later`] means that the client must send it again.
    fn send_request(&mut self, conn: ConnId, request: &[u8]) -> Admission {
        let mut admission = Admission::Handled;
        self.call_engine(|engine, shell| admission = engine.client_request(shell, conn, request));
        admission
    }

    /// Runs the engine, handles its replies, sends the clients' requests and closes ended connections. Repeats this
    /// until nothing is left to do at this time, or the host has died.
    pub fn run_until_idle(&mut self) {
        loop {
            self.call_engine(|engine, shell| engine.run(shell));
            self.handle_replies();
            let ended = std::mem::take(&mut self.shell.ended);
            let has_progressed = self.send_client_requests();
            ended.iter().for_each(|&conn| self.close(conn));
            if self.event_log.borrow().is_dead() || (ended.is_empty() && !has_progressed) {
                self.shell.discard = false;
                return;
            }
        }
    }

    /// Sends the queued requests of all CPG clients, until one must be retried after [`RETRY_DELAY`]. Returns whether
    /// the engine handled a request or a client ended.
    fn send_client_requests(&mut self) -> bool {
        if self.retry_at.is_some() {
            return false;
        }
        let mut has_progressed = false;
        let conns: Vec<ConnId> =
            self.clients.iter().filter(|(_, c)| !c.actions.is_empty()).map(|(&conn, _)| conn).collect();
        for conn in conns {
            while let Some(client) = self.clients.get(&conn)
                && let Some(&action) = client.actions.front()
                && self.retry_at.is_none()
                && !self.event_log.borrow().is_dead()
                && !self.shell.ended.contains(&conn)
            {
                let Some(request) = client.request(action) else {
                    self.shell.ended.push(conn);
                    has_progressed = true;
                    break;
                };
                if self.send_request(conn, &request) == Admission::Later {
                    self.retry_at = Some(self.shell.now + RETRY_DELAY);
                    break;
                }
                has_progressed = true;
                if matches!(action, ClientAction::Send(_)) && !self.shell.ended.contains(&conn) {
                    self.handle_reply(conn, CsError::code(Ok(())));
                }
                self.handle_replies();
            }
        }
        has_progressed
    }

    /// Passes the error code of each waiting reply to its client. Skips replies that are too short for a header.
    fn handle_replies(&mut self) {
        while let Some((conn, answer)) = self.shell.replies.pop_front() {
            let Ok((header, _)) = ResponseHeader::read_from_prefix(&answer) else { continue };
            self.handle_reply(conn, header.error);
        }
    }

    /// Passes a reply's `cs_error_t` to the connection's client and records the resulting event. Schedules a retry if a
    /// CPG client must try again.
    fn handle_reply(&mut self, conn: ConnId, error: i32) {
        let Some(owner) = self.shell.connections.get(&conn).map(|connection| connection.owner) else { return };
        match owner {
            Owner::Probe => {
                let Some((id, length)) = self.pending_probe.take() else { return };
                if error == CsError::code(Ok(())) {
                    self.sent += 1;
                    self.event_log.borrow_mut().record(|| HostEvent::Accepted { id, length });
                } else {
                    self.event_log.borrow_mut().record(|| HostEvent::Refused(id));
                }
            }
            Owner::Process(process) => {
                let Some(client) = self.clients.get_mut(&conn) else { return };
                let (seen, again) = client.handle_reply(error);
                if let Some(seen) = seen {
                    self.event_log.borrow_mut().record(|| HostEvent::Cpg(process, seen));
                }
                if again {
                    self.retry_at = Some(self.shell.now + RETRY_DELAY);
                }
            }
            Owner::Device => {
                if let Some(seen) = self.device.as_mut().and_then(|device| device.handle_reply(error)) {
                    self.event_log.borrow_mut().record(|| HostEvent::Device(seen));
                }
            }
        }
    }
}
