//! A simulated host: a whole engine with its disk and clients.

mod client;
mod device;
mod probe;
mod shell;

pub use client::{Client, ClientAction};
pub use device::{Arbiter, Device};
pub use shell::{Disk, Owner, SimulatedShell};

use super::event_log::{self, HostEvent, Process, SharedEventLog};
use super::message::{Id, PROBE};
use super::mutation::{FaultyService, Mutation};
use super::plan::Plan;
use super::voting::Voting;
use core_engine::{Admission, Engine};
use core_service::{Peer, Service};
use core_totem::Totem;
use core_types::mar::ResponseHeader;
use core_types::{ConnId, CsError, MILLIS, Nanos, NodeId, RingId, ServiceId};
use probe::Probe;
use shell::{Connection, SimulatedStateDirectory};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use test_doubles::{FakeBufferFiles, Shared};
use zerocopy::FromBytes;

/// Number of frames that the sockets of a paused process hold.
const SOCKET: usize = 500;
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
    socket: VecDeque<Rc<[u8]>>,
    retry_at: Option<Nanos>,
    sent: u64,
    asked: Option<(Id, usize)>,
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

    /// Starts the host.
    pub fn start(&mut self, plan: &Plan, now: Nanos, mutation: Option<&Mutation>, watched: bool) {
        self.life += 1;
        let event_log = SharedEventLog::default();
        let disk = self.disk.clone();
        event_log.borrow_mut().note(|| HostEvent::Started { disk: self.kept_disk });
        let index = self.id.0 as usize - 1;
        let (id, mut engine, mut shell) = (self.id, None, SimulatedShell::new(now, event_log.clone(), disk, watched));
        let services = services(plan, id, &event_log, &shell.disk, mutation);
        let map = plan.voting.map(plan.hosts, index);
        let info = allocation_counter::measure(|| {
            let totem = Totem::new(plan.totem(id, shell.disk.ring_seq), now);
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
            socket: VecDeque::new(),
            retry_at: None,
            sent: 0,
            asked: None,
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
        if let Some(running) = self.running.take() {
            self.disk = if keep_disk && !forgets { running.shell.disk } else { Disk::default() };
            self.kept_disk = keep_disk;
        }
        self.asleep_until = 0;
    }

    /// Returns whether the host runs and is not paused.
    pub fn is_awake(&self, now: Nanos) -> bool {
        self.running.is_some() && self.asleep_until <= now
    }

    /// Returns when the host must be called even if nothing happens.
    pub fn deadline(&self) -> Option<Nanos> {
        let running = self.running.as_ref()?;
        let device = running.device.as_ref().map(|device| device.next);
        let waits = (!running.socket.is_empty()).then_some(self.asleep_until);
        let next = [running.deadline, running.retry_at, device, waits].into_iter().flatten().min();
        next.map(|at| at.max(self.asleep_until))
    }

    /// Starts a process that will join a group. Returns `None` if the host does not run.
    pub fn open(&mut self, pid: u32, group: u8) -> Option<Process> {
        let running = self.running.as_mut()?;
        self.connections += 1;
        let (conn, process) = (ConnId(self.connections), Process { node: self.id, pid });
        running.connect(conn, ServiceId::Cpg, Owner::Process(process));
        running.clients.insert(conn, Client::new(process, group));
        Some(process)
    }

    /// Makes the probe send a message, unless it still waits for the reply to its last request.
    pub fn probe(&mut self, length: usize) {
        let (from, life) = (self.id, self.life);
        let Some(running) = &mut self.running else { return };
        let id = Id { from, life, count: running.sent };
        if running.asked.is_none() {
            running.asked = Some((id, length));
            running.request(PROBE_CONN, &probe::request(id, length));
            running.answers();
        }
    }
}

fn services(
    plan: &Plan,
    id: NodeId,
    event_log: &SharedEventLog,
    disk: &Disk,
    mutation: Option<&Mutation>,
) -> Vec<Box<dyn Service>> {
    let seeded = |service: Box<dyn Service>| match mutation {
        Some(mutation) => FaultyService::around(service, *mutation, id),
        None => service,
    };
    let mut services: Vec<Box<dyn Service>> = vec![
        Box::new(core_cmap::Cmap::new()),
        seeded(Box::new(core_cpg::Cpg::new(Shared::<FakeBufferFiles>::default()))),
        Box::new(core_quorum::Quorum::new()),
        seeded(Box::new(Probe::new(event_log.clone()))),
    ];
    if plan.voting != Voting::None {
        let state = SimulatedStateDirectory { event_log: event_log.clone(), files: disk.files.clone() };
        services.push(seeded(Box::new(core_votequorum::Votequorum::new(state))));
    }
    services
}

impl Running {
    /// Calls the engine and counts the memory that it keeps.
    fn call(&mut self, call: impl FnOnce(&mut Engine, &mut SimulatedShell)) {
        let (engine, shell) = (&mut self.engine, &mut self.shell);
        self.memory += allocation_counter::measure(|| call(engine, shell)).bytes_current;
        self.deadline = self.engine.next_deadline();
    }

    fn connect(&mut self, conn: ConnId, service: ServiceId, owner: Owner) {
        self.shell.connections.insert(conn, Connection { owner, stalled: false, backlog: 0 });
        let pid = conn.0 as u32;
        self.call(|engine, shell| engine.client_connected(shell, conn, service, Peer { pid, uid: 0, gid: 0 }));
    }

    /// Ends a client.
    pub fn close(&mut self, conn: ConnId) {
        let Some(connection) = self.shell.connections.remove(&conn) else { return };
        self.clients.remove(&conn);
        if let Owner::Process(process) = connection.owner {
            self.event_log.borrow_mut().note(|| HostEvent::Cpg(process, event_log::Cpg::Gone));
        }
        self.call(|engine, shell| engine.client_disconnected(shell, conn));
    }

    /// Handles a frame. A paused host keeps it in its socket.
    pub fn frame(&mut self, frame: Rc<[u8]>, asleep: bool) {
        if !asleep {
            self.call(|engine, shell| engine.handle_frame(shell, &frame));
        } else if self.socket.len() < SOCKET {
            self.socket.push_back(frame);
        }
    }

    /// Handles the passing of time. A host that was paused reads its sockets first.
    pub fn wake(&mut self, id: NodeId, arbiter: &mut Arbiter) {
        while let Some(frame) = self.socket.pop_front() {
            self.call(|engine, shell| engine.handle_frame(shell, &frame));
            if std::mem::take(&mut self.shell.discard) {
                self.socket.clear();
            }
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
            .and_then(|device| device.act(now, id, ring, arbiter))
        {
            self.request(DEVICE_CONN, &request);
        }
    }

    /// Stops the services and announces the host's end.
    pub fn stop(&mut self) {
        self.call(|engine, shell| {
            engine.stop(shell);
            engine.leave(shell);
        });
    }

    fn request(&mut self, conn: ConnId, request: &[u8]) -> Admission {
        let mut admission = Admission::Handled;
        self.call(|engine, shell| admission = engine.client_request(shell, conn, request));
        admission
    }

    /// Handles all consequences of earlier calls.
    pub fn settle(&mut self) {
        loop {
            self.call(|engine, shell| engine.run(shell));
            self.answers();
            let ended = std::mem::take(&mut self.shell.ended);
            let asked = self.ask();
            ended.iter().for_each(|&conn| self.close(conn));
            if self.event_log.borrow().is_dead() || (ended.is_empty() && !asked) {
                self.shell.discard = false;
                return;
            }
        }
    }

    /// Sends the clients' next requests, as far as they are accepted. Returns whether any was.
    fn ask(&mut self) -> bool {
        if self.retry_at.is_some() {
            return false;
        }
        let mut asked = false;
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
                    asked = true;
                    break;
                };
                if self.request(conn, &request) == Admission::Later {
                    self.retry_at = Some(self.shell.now + RETRY_DELAY);
                    break;
                }
                asked = true;
                if matches!(action, ClientAction::Send(_)) && !self.shell.ended.contains(&conn) {
                    self.answer(conn, CsError::code(Ok(())));
                }
                self.answers();
            }
        }
        asked
    }

    fn answers(&mut self) {
        while let Some((conn, answer)) = self.shell.answers.pop_front() {
            let Ok((header, _)) = ResponseHeader::read_from_prefix(&answer) else { continue };
            self.answer(conn, header.error);
        }
    }

    fn answer(&mut self, conn: ConnId, error: i32) {
        let Some(owner) = self.shell.connections.get(&conn).map(|connection| connection.owner) else { return };
        match owner {
            Owner::Probe => {
                let Some((id, length)) = self.asked.take() else { return };
                if error == CsError::code(Ok(())) {
                    self.sent += 1;
                    self.event_log.borrow_mut().note(|| HostEvent::Accepted { id, length });
                } else {
                    self.event_log.borrow_mut().note(|| HostEvent::Refused(id));
                }
            }
            Owner::Process(process) => {
                let Some(client) = self.clients.get_mut(&conn) else { return };
                let (seen, again) = client.answered(error);
                if let Some(seen) = seen {
                    self.event_log.borrow_mut().note(|| HostEvent::Cpg(process, seen));
                }
                if again {
                    self.retry_at = Some(self.shell.now + RETRY_DELAY);
                }
            }
            Owner::Device => {
                if let Some(seen) = self.device.as_mut().and_then(|device| device.answered(error)) {
                    self.event_log.borrow_mut().note(|| HostEvent::Device(seen));
                }
            }
        }
    }
}
