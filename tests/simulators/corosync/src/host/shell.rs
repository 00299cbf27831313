//! The environment of a simulated host: disk, network and clients, as its engine uses them.

use crate::event_log::{HostEvent, Process, SharedEventLog};
use core_corosync_config::map::Change;
use core_corosync_engine::service::{Link, NodeStatus, Request, StateDirectory};
use core_corosync_engine::statistics::Statistics;
use core_corosync_engine::{Destination, Shell};
use core_totem::RingReserve;
use core_types::{ConnId, CsError, Level, Nanos, NodeId, RingId, ServiceId};
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::net::IpAddr;
use std::rc::Rc;
use test_doubles::null_shell::NoStatistics;
use test_doubles::{FakeStateDirectory, Shared};

/// Maximum size of the events that wait for a client, in bytes. A client that exceeds it is disconnected.
pub(super) const BACKLOG_MAX: usize = 2 << 20;
/// Size of waiting events above which a client's own messages must wait.
const BACKLOG_HIGH: usize = 256 << 10;

/// Data that survive a crash.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    /// The stored sequence number of a ring.
    pub ring_seq: u64,
    /// The time that a write takes.
    pub latency: Nanos,
    /// The state directory.
    pub files: Shared<FakeStateDirectory>,
}

/// The state directory of a host, which a dead host cannot change.
pub(super) struct SimulatedStateDirectory {
    pub(super) event_log: SharedEventLog,
    pub(super) files: Shared<FakeStateDirectory>,
}

impl StateDirectory for SimulatedStateDirectory {
    fn load(&self, name: &str) -> Option<Vec<u8>> {
        self.files.load(name)
    }

    fn save(&mut self, name: &str, content: &[u8]) -> Result<(), String> {
        if !self.event_log.borrow().is_dead() {
            allocation_counter::opt_out(|| {
                self.files.borrow_mut().insert(name.to_owned(), content.to_vec());
            });
        }
        Ok(())
    }
}

/// The owner of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// The probe's only client.
    Probe,
    /// A process of a group.
    Process(Process),
    /// The quorum device.
    Device,
}

/// A connection, as the daemon sees it.
#[derive(Debug)]
pub struct Connection {
    /// The client.
    pub owner: Owner,
    /// Whether the client has stopped reading its events.
    pub stalled: bool,
    /// Size of the waiting events, in bytes.
    pub backlog: usize,
}

/// A frame to send.
pub(super) type Sent = (Destination, Rc<[u8]>);

/// The environment of one engine.
pub struct SimulatedShell {
    /// The virtual clock.
    pub now: Nanos,
    /// The events for the checkers.
    pub event_log: SharedEventLog,
    /// The content of the disk.
    pub disk: Disk,
    /// The ring numbers that the daemon has used and stored.
    pub reserve: RingReserve,
    /// The number that is being written, and when it will be on the disk.
    writing: Option<(u64, Nanos)>,
    /// Frames to be sent.
    pub sent: Vec<Sent>,
    /// The ring's members, as reported to the transport.
    pub members: Vec<NodeId>,
    /// Whether the received frames must be discarded.
    pub discard: bool,
    /// The clients.
    pub connections: BTreeMap<ConnId, Connection>,
    /// Replies that were not read yet.
    pub replies: VecDeque<(ConnId, Vec<u8>)>,
    /// Connections that the daemon ends.
    pub ended: Vec<ConnId>,
    /// Log lines from `Warning` up, or all lines if `watched` is set.
    pub lines: Vec<String>,
    /// Whether to record all log lines.
    pub watched: bool,
    statistics: NoStatistics,
}

impl SimulatedShell {
    /// Creates the environment with a disk, before the engine starts.
    pub fn new(now: Nanos, event_log: SharedEventLog, mut disk: Disk, watched: bool) -> SimulatedShell {
        let mut reserve = RingReserve::new(disk.ring_seq);
        disk.ring_seq = reserve.begin_write().expect("a new reserve is empty");
        reserve.end_write(true);

        SimulatedShell {
            now,
            event_log,
            disk,
            reserve,
            writing: None,
            sent: Vec::new(),
            members: Vec::new(),
            discard: false,
            connections: BTreeMap::new(),
            replies: VecDeque::new(),
            ended: Vec::new(),
            lines: Vec::new(),
            watched,
            statistics: NoStatistics::default(),
        }
    }

    /// Ends the write of a ring number if the disk has had the time, and begins the next one.
    pub(super) fn run_disk(&mut self) {
        loop {
            self.writing = self.writing.or_else(|| Some((self.reserve.begin_write()?, self.now + self.disk.latency)));
            let Some((seq, _)) = self.writing.take_if(|(_, end)| *end <= self.now) else { return };
            self.disk.ring_seq = seq;
            self.reserve.end_write(true);
        }
    }

    /// Returns false once an injected crash has happened, even in the middle of a call of the engine.
    fn is_alive(&self) -> bool {
        !self.event_log.borrow().is_dead()
    }

    /// Records an event for the checkers, unless the host has died. This counts as an action towards an injected crash.
    fn record(&self, seen: impl FnOnce() -> HostEvent) {
        self.event_log.borrow_mut().record(seen);
    }
}

impl Shell for SimulatedShell {
    fn now(&self) -> Nanos {
        self.now
    }

    fn wall_clock(&self) -> u64 {
        self.now
    }

    fn send(&mut self, destination: Destination, frame: &[u8]) -> bool {
        if self.event_log.borrow_mut().count_action() {
            allocation_counter::opt_out(|| self.sent.push((destination, frame.into())));
        }
        true
    }

    fn discard_received(&mut self) {
        self.discard = true;
    }

    fn store_ring_id(&mut self, ring: RingId) -> bool {
        let stored = self.is_alive();
        self.record(|| HostEvent::Stored(ring));
        if stored {
            self.reserve.record_use(ring.seq);
            self.run_disk();
        }
        stored
    }

    fn reopen_logs(&mut self) -> Result<(), CsError> {
        Ok(())
    }

    fn set_members(&mut self, members: &[NodeId]) {
        allocation_counter::opt_out(|| self.members = members.to_vec());
    }

    fn respond(&mut self, conn: ConnId, parts: &[&[u8]]) {
        if self.event_log.borrow_mut().count_action() {
            allocation_counter::opt_out(|| self.replies.push_back((conn, parts.concat())));
        }
    }

    fn refused(&mut self, _conn: ConnId, _error: CsError) {}

    fn event(&mut self, conn: ConnId, parts: &[&[u8]]) {
        if !self.event_log.borrow_mut().count_action() {
            return;
        }
        let Some(connection) = self.connections.get_mut(&conn) else { return };
        if connection.backlog > BACKLOG_MAX {
            return;
        }
        if connection.stalled {
            connection.backlog += parts.iter().map(|part| part.len()).sum::<usize>();
        }
        allocation_counter::opt_out(|| {
            if connection.backlog > BACKLOG_MAX {
                self.ended.push(conn);
            }
            // Waiting events are recorded now, because their position among the host's other events counts.
            let bytes = parts.concat();
            if let Owner::Process(process) = connection.owner
                && let Some(event) = super::client::decode_event(process, &bytes)
            {
                self.event_log.borrow_mut().record(|| event);
            }
        });
    }

    fn accepts_message(&mut self, conn: ConnId) -> bool {
        self.connections.get(&conn).is_none_or(|connection| connection.backlog <= BACKLOG_HIGH)
    }

    fn disconnect(&mut self, conn: ConnId) {
        allocation_counter::opt_out(|| self.ended.push(conn));
    }

    fn listen(&mut self, _service: ServiceId) -> Result<(), String> {
        Ok(())
    }

    fn remove_socket(&mut self, _service: ServiceId) {}

    fn serve_clients(&mut self, open: bool) {
        if open {
            self.record(|| HostEvent::Serving);
        }
    }

    fn map_changed(&mut self, _change: &Change) {}

    fn request(&mut self, request: Request) {
        self.record(|| HostEvent::Alarm(format!("{request:?}")));
    }

    fn log(&mut self, subsystem: &'static str, level: Level, line: fmt::Arguments<'_>) {
        if self.watched || level <= Level::Warning {
            allocation_counter::opt_out(|| self.lines.push(format!("[{subsystem}] {line}")));
        }
    }

    fn addresses(&self, _node: NodeId) -> Vec<(u8, IpAddr)> {
        Vec::new()
    }

    fn links(&self, _node: NodeId) -> Option<Vec<Link>> {
        None
    }

    fn node_status(&self, _node: NodeId, _heard: bool) -> Result<NodeStatus, CsError> {
        Err(CsError::NotExist)
    }

    fn statistics(&self) -> &dyn Statistics {
        &self.statistics
    }
}
