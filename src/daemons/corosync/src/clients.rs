//! Keeps the connected clients: their connections and the events that wait for them.

use crate::backlog::Backlog;
use crate::clock;
use core_corosync_engine::pace::{Pace, QUEUED_MAX, QUEUED_TOTAL_MAX};
use core_corosync_engine::service::Peer;
use core_types::{ConnId, ServiceId};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use sys_qb::{Connection, SendError};
use tokio::sync::Notify;

/// Size of a backlog from which on its memory is returned to the system when its client has gone, in bytes.
const LARGE_BACKLOG: usize = 1 << 20;
/// Size of a backlog from which on its memory is returned to the system when its client has read it, in bytes.
const HUGE_BACKLOG: usize = 16 << 20;

/// The state of a client's connection.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Open,
    /// The client closed the connection. It gets no more events, but its remaining requests are handled.
    HungUp,
    /// The connection is to be closed at once.
    Closing,
}

/// The limits on unread events.
#[derive(Clone, Copy)]
enum Overflow {
    /// [`QUEUED_MAX`].
    Own,
    /// [`QUEUED_TOTAL_MAX`].
    Total,
}

/// A process that is connected to a service.
pub(crate) struct Client {
    pub(crate) service: ServiceId,
    pub(crate) peer: Peer,
    pub(crate) process: String,
    pub(crate) connection: Connection,
    /// A deferred request, which is handled before any other.
    pub(crate) deferred: Option<Vec<u8>>,
    pub(crate) counts: Counts,
    backlog: Backlog,
    pace: Pace,
    /// Bytes of events that were written to the ring buffer since [`Clients::flush`] last counted them.
    written: usize,
    /// The limit that has ended the connection, if any.
    overflow: Option<Overflow>,
    /// Whether events were written without notifying the client.
    unnotified: bool,
    state: State,
    /// Ends the client's task, and with it the connection.
    pub(crate) end: Rc<Notify>,
}

/// The counters in the statistics map that the ring buffers do not keep.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) invalid_request: u64,
    pub(crate) overload: u64,
    pub(crate) sent: u32,
}

impl Client {
    pub(crate) fn new(service: ServiceId, peer: Peer, process: String, connection: Connection) -> Client {
        Client {
            service,
            peer,
            process,
            connection,
            deferred: None,
            counts: Counts::default(),
            backlog: Backlog::default(),
            pace: Pace::default(),
            written: 0,
            overflow: None,
            unnotified: false,
            state: State::Open,
            end: Rc::new(Notify::new()),
        }
    }

    /// Returns the number of events in the backlog.
    pub(crate) fn queued(&self) -> usize {
        self.backlog.events()
    }

    pub(crate) fn is_closing(&self) -> bool {
        self.state == State::Closing
    }

    /// Returns the log line for a client that was disconnected because of its unread events.
    pub(crate) fn describe_overflow(&self) -> Option<String> {
        let reason = match self.overflow? {
            Overflow::Own => format!("its unread events exceed {} MiB", QUEUED_MAX >> 20),
            Overflow::Total => {
                format!("all clients' unread events exceed {} MiB, and it has the most", QUEUED_TOTAL_MAX >> 20)
            }
        };
        let client = describe_client(self.service, &self.process, self.peer);
        Some(format!("Disconnected {client}: {reason}. Check whether that process hangs."))
    }

    /// Returns whether the client's backlog has needed memory that is worth returning to the system.
    pub(crate) fn had_large_backlog(&self) -> bool {
        self.backlog.peak() >= LARGE_BACKLOG
    }

    /// Returns whether the client's next message must wait because the client has too many unread events.
    fn is_behind(&self) -> bool {
        self.queued() > 0 && self.pace.is_held(clock::tick(), self.backlog.bytes())
    }

    /// Writes an event to the ring buffer, or queues it behind those that wait already. Disconnects the client on an
    /// error or if its backlog exceeds [`QUEUED_MAX`] bytes.
    fn event(&mut self, parts: &[&[u8]]) {
        if self.state != State::Open {
            return;
        }
        if self.queued() == 0 {
            match self.connection.event(parts) {
                Ok(()) => return self.record_event_sent(parts.iter().map(|part| part.len()).sum()),
                Err(SendError::Full) => {}
                Err(_) => return self.stop_events(State::Closing),
            }
            self.pace.record_read(clock::tick());
        }
        self.backlog.push(parts);
        self.connection.set_more_events(true);
        if self.backlog.bytes() > QUEUED_MAX {
            self.overflow = Some(Overflow::Own);
            self.stop_events(State::Closing);
        }
    }

    /// Counts an event that was written to the ring buffer, and notes that the client must be notified.
    fn record_event_sent(&mut self, bytes: usize) {
        self.written = self.written.saturating_add(bytes);
        self.counts.sent = self.counts.sent.wrapping_add(1);
        self.unnotified = true;
    }

    /// Sends waiting events while there is room and notifies the client. Returns whether this must be repeated later.
    fn flush(&mut self) -> bool {
        let before = self.queued();
        while let Some(event) = self.backlog.first() {
            match self.connection.event(&[event]) {
                Ok(()) => {}
                Err(SendError::Full) => break,
                Err(_) => {
                    self.stop_events(State::Closing);
                    return false;
                }
            }
            self.record_event_sent(event.len());
            self.backlog.pop();
        }
        if before > 0 {
            self.connection.set_more_events(self.queued() > 0);
            if self.queued() == 0 && self.backlog.peak() >= HUGE_BACKLOG {
                self.backlog.reset_peak();
                sys_os::trim_heap();
            }
        }
        if self.unnotified && self.state == State::Open {
            match self.connection.flush() {
                Ok(()) => self.unnotified = false,
                Err(SendError::Full) => {}
                Err(_) => self.stop_events(State::HungUp),
            }
        }
        if self.queued() < before {
            self.pace.record_read(clock::tick());
        } else if before > 0 && self.connection.is_hung_up() {
            // The client's requests may wait until it reads its events. Without this check, its end would go unnoticed.
            self.stop_events(State::HungUp);
        }
        self.unnotified || self.queued() > 0
    }

    /// Drops the waiting events and sends no more. [`State::Closing`] also ends the client's task.
    fn stop_events(&mut self, state: State) {
        self.backlog.clear();
        self.unnotified = false;
        self.connection.set_more_events(false);
        if self.state != State::Closing {
            self.state = state;
        }
        if state == State::Closing {
            self.end.notify_one();
        }
    }
}

/// Returns a client's name for the log. A process chooses its own name, so that is escaped.
pub(crate) fn describe_client(service: ServiceId, process: &str, peer: Peer) -> String {
    format!("{} client {}[{}]", service.name(), process.escape_debug(), peer.pid)
}

/// All connected clients, by connection id.
#[derive(Default)]
pub(crate) struct Clients {
    clients: BTreeMap<ConnId, Client>,
    last: u64,
    /// The size of all clients' backlogs in bytes.
    waiting: Rc<Cell<usize>>,
    /// Clients to notify of events that were written since the last notification.
    unnotified: Vec<ConnId>,
    behind: bool,
    /// The number of closed connections.
    pub(crate) closed: u64,
}

impl Clients {
    /// Adds a client and returns its connection id. Ids are never reused.
    pub(crate) fn insert(&mut self, mut client: Client) -> ConnId {
        self.last += 1;
        client.backlog = Backlog::counted_in(&self.waiting);
        self.clients.insert(ConnId(self.last), client);
        ConnId(self.last)
    }

    /// Returns whether a client's next message must wait.
    pub(crate) fn is_behind(&self, conn: ConnId) -> bool {
        self.clients.get(&conn).is_some_and(Client::is_behind)
    }

    /// Returns whether to accept a client's next message now, and counts it. First moves waiting events to the client: some
    /// programs read once after each message that was accepted, and find only what is there by then.
    pub(crate) fn accepts_message(&mut self, conn: ConnId) -> bool {
        let Some(client) = self.clients.get_mut(&conn).filter(|client| client.queued() > 0) else { return true };
        self.behind |= client.flush();
        if client.is_behind() {
            return false;
        }
        client.pace.record_message();
        true
    }

    pub(crate) fn get(&mut self, conn: ConnId) -> Option<&mut Client> {
        self.clients.get_mut(&conn)
    }

    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (&ConnId, &Client)> {
        self.clients.iter()
    }

    /// Removes and returns a client, and counts its connection as closed. Returns `None` for an unknown id.
    pub(crate) fn remove(&mut self, conn: ConnId) -> Option<Client> {
        let client = self.clients.remove(&conn)?;
        self.closed += 1;
        Some(client)
    }

    /// Sends a response, after as many waiting events as fit. Disconnects the client if the response cannot be sent.
    pub(crate) fn respond(&mut self, conn: ConnId, parts: &[&[u8]]) {
        // the client may look for the request's events on another connection as soon as it has the response
        self.notify();
        let Some(client) = self.clients.get_mut(&conn) else { return };
        if client.unnotified || client.queued() > 0 {
            // The client must find all earlier events when it receives this response, or as many as fit.
            client.flush();
        }
        if client.connection.respond(parts).is_err() {
            client.stop_events(State::Closing);
        }
    }

    /// Sends or queues an event; [`Clients::notify`] wakes the client later. If all backlogs exceed
    /// [`QUEUED_TOTAL_MAX`] bytes, disconnects the client with the largest.
    pub(crate) fn event(&mut self, conn: ConnId, parts: &[&[u8]]) {
        let Some(client) = self.clients.get_mut(&conn) else { return };
        if !client.unnotified && client.queued() == 0 {
            self.unnotified.push(conn);
        }
        client.event(parts);
        if self.waiting.get() > QUEUED_TOTAL_MAX
            && let Some(most) = self.clients.values_mut().max_by_key(|client| client.backlog.bytes())
        {
            most.overflow = Some(Overflow::Total);
            most.stop_events(State::Closing);
        }
    }

    /// Drops a client's waiting events and makes its task close the connection.
    pub(crate) fn disconnect(&mut self, conn: ConnId) {
        if let Some(client) = self.clients.get_mut(&conn) {
            client.stop_events(State::Closing);
        }
    }

    /// Resets the counters of all clients and the number of closed connections (`stats.clear.ipc`).
    pub(crate) fn clear_statistics(&mut self) {
        self.closed = 0;
        for client in self.clients.values_mut() {
            client.counts = Counts::default();
            client.connection.clear_stats();
        }
    }

    /// Returns whether an event or notification could not be sent, so that [`Clients::flush`] must be called later.
    pub(crate) fn need_flush(&self) -> bool {
        self.behind
    }

    /// Notifies clients of the events written since the last call.
    pub(crate) fn notify(&mut self) {
        while let Some(conn) = self.unnotified.pop() {
            if let Some(client) = self.clients.get_mut(&conn) {
                self.behind |= client.flush();
            }
        }
    }

    /// Sends waiting events while there is room. Returns the bytes that clients with a backlog got since the last call.
    pub(crate) fn flush(&mut self) -> usize {
        self.behind = false;
        let mut bytes: usize = 0;
        for client in self.clients.values_mut() {
            let is_behind = client.flush();
            let written = std::mem::take(&mut client.written);
            if is_behind {
                self.behind = true;
                bytes = bytes.saturating_add(written);
            }
        }
        bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
    use std::os::fd::AsFd;
    use sys_qb::{Accept, Server, TransportType};

    /// Adds a client. Returns its id and its own end of the connection.
    fn connect(clients: &mut Clients, name: &str) -> (ConnId, sys_qb::Client) {
        let name = format!("systole-{name}-{}", std::process::id());
        let server = Server::bind(&name, TransportType::Shm).unwrap();
        let connecting = std::thread::spawn(move || sys_qb::Client::connect(&name, 1 << 16).unwrap());
        let mut handshake = std::iter::repeat_with(|| server.accept().unwrap()).flatten().next().unwrap();
        while handshake.progress().unwrap().is_none() {}
        let connection = handshake.accept(Accept::default()).unwrap();
        let client = Client::new(ServiceId::Cmap, Peer { pid: 0, uid: 0, gid: 0 }, String::new(), connection);
        (clients.insert(client), connecting.join().unwrap())
    }

    #[test]
    fn other_clients_are_notified_of_events_before_a_response_is_sent() {
        let mut clients = Clients::default();
        let (tracker, its_end) = connect(&mut clients, "tracker");
        let (writer, _its_end) = connect(&mut clients, "writer");
        clients.event(tracker, &[&[1; 24]]);
        clients.respond(writer, &[&[1; 24]]);
        assert_eq!(poll(&mut [PollFd::new(its_end.as_fd(), PollFlags::POLLIN)], PollTimeout::ZERO), Ok(1));
    }
}
