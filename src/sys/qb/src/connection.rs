//! The server's end of a connection.

mod datagrams;
mod rings;

use crate::ring::{Ownership, ReadError, Ring, ignore_eperm};
use crate::spin::{SpinBackoff, spin_until};
use core_qb::handshake::DISCONNECT;
use core_qb::{ConnectionResponse, TransportType};
use datagrams::Datagrams;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{MsgFlags, recv, send};
use rings::Rings;
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The result of [`Connection::receive`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Received {
    /// A message.
    Message,
    /// No message for now.
    Empty,
    /// No message, though the client sent more notifications than messages. Call again after other clients were served.
    Again,
    /// The client has disconnected, and all its messages were received.
    Closed,
}

/// A breach of the protocol by the client. The connection must be closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid data from the client in place of a request")]
pub struct Violation;

/// The reason why a message was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// The client is slow. Try again later.
    #[error("the client's buffer is full")]
    Full,
    /// The message is longer than the maximum that was agreed on.
    #[error("the message is longer than the client asked for")]
    TooLong,
    /// The client has disconnected or damaged its ring buffer.
    #[error("the client is gone")]
    Gone,
}

/// The counters of `qb_ipcs_connection_stats`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are libqb's")]
pub struct Stats {
    pub requests: u64,
    pub responses: u64,
    pub events: u64,
    pub send_retries: u64,
    pub recv_retries: u64,
    pub flow_control_state: u32,
    pub flow_control_count: u64,
}

/// Bytes read from the socket at once, one for each request, and maximum number of reads in a row.
const NOTIFICATIONS: usize = 256;
const READS_MAX: usize = 64;

/// Maximum time to spin for the next request after a reply: less than the cost of blocking and waking up. Systole's clients
/// send it after about a microsecond, and the limit must not be close to that.
const SPIN_TIME: Duration = Duration::from_micros(5);

/// The transport of messages. It is dropped before the connection's files.
#[derive(Debug)]
enum Transport {
    Rings(Rings),
    Datagrams(Datagrams),
}

/// A connected client. Dropping it ends the connection and removes its files.
#[derive(Debug)]
pub struct Connection {
    socket: Option<Arc<OwnedFd>>,
    transport: Transport,
    files: Files,
    max_message: usize,
    hung_up: bool,
    /// Events in the ring buffer that the client was not notified of.
    unnotified: usize,
    /// Whether the client got a reply since its requests last ran out.
    answered: bool,
    spin_backoff: SpinBackoff,
    stats: Stats,
}

/// The directory of a connection's files. Dropping it removes them.
#[derive(Debug)]
struct Files {
    directory: PathBuf,
    /// The path prefixes of the ring buffers; or the control file's path, the base of the sockets' names, and an empty string.
    prefixes: [String; 3],
}

impl Files {
    /// Creates a connection's directory in /dev/shm, with mode 0770, and chooses the names of its files. `pid` is the
    /// client's.
    fn create(service: &str, transport: TransportType, socket: &OwnedFd, pid: i32) -> io::Result<Files> {
        let template = format!("/dev/shm/qb-{}-{pid}-{}-XXXXXX", std::process::id(), socket.as_raw_fd());
        let directory = nix::unistd::mkdtemp(template.as_str())?;
        let path = |name| format!("{}/qb-{name}{service}", directory.display());
        let prefixes = match transport {
            TransportType::Shm => ["request-", "response-", "event-"].map(path),
            TransportType::Socket => [path("control-"), path(""), String::new()],
        };
        let files = Files { directory, prefixes };
        std::fs::set_permissions(&files.directory, std::fs::Permissions::from_mode(0o770))?;
        Ok(files)
    }

    /// Gives the directory to the client. Call this last: the owner of a directory may put another one in its place.
    fn hand_over(&self, owner: Ownership) -> io::Result<()> {
        ignore_eperm(chown(&self.directory, Some(owner.uid), Some(owner.gid)))
    }
}

impl Drop for Files {
    fn drop(&mut self) {
        if self.prefixes[2].is_empty() {
            let _ignored = std::fs::remove_file(&self.prefixes[0]); // the client may have removed it
        } else {
            self.prefixes.iter().for_each(|prefix| Ring::remove_files(prefix));
        }
        let _ignored = std::fs::remove_dir(&self.directory); // it may have other files
    }
}

/// The client and the parameters of its connection.
pub(crate) struct ConnectionParams<'a> {
    pub(crate) service: &'a str,
    pub(crate) transport: TransportType,
    pub(crate) pid: i32,
    /// The client's user.
    pub(crate) uid: u32,
    /// The owner of the files: user, group, mode.
    pub(crate) owner: (u32, u32, u32),
    pub(crate) max_message: u32,
    pub(crate) client_is_systole: bool,
}

impl Connection {
    /// Creates the files and the transport for a client. Returns the connection and the response that completes the
    /// handshake. The connection can't be used before [`Connection::with_socket`].
    pub(crate) fn new(
        socket: &OwnedFd,
        params: &ConnectionParams<'_>,
    ) -> io::Result<(Connection, Box<ConnectionResponse>)> {
        let (uid, gid, mode) = params.owner;
        let owner = Ownership { uid, gid, mode };
        let files = Files::create(params.service, params.transport, socket, params.pid)?;
        let size = params.max_message as usize;
        let paths = files.prefixes.each_ref().map(String::as_str);
        let mut answer = ConnectionResponse::acceptance(params.transport, params.max_message, paths);
        let transport = match params.transport {
            TransportType::Shm => Transport::Rings(Rings::create(&files, size, owner, params.client_is_systole)?),
            TransportType::Socket => {
                Transport::Datagrams(Datagrams::create(&files, socket, (params.pid, params.uid), size, owner)?)
            }
        };
        files.hand_over(owner)?;
        static CONNECTIONS: AtomicU64 = AtomicU64::new(1);
        answer.connection = CONNECTIONS.fetch_add(1, Ordering::Relaxed);
        let connection = Connection {
            socket: None,
            transport,
            files,
            max_message: size,
            hung_up: false,
            unnotified: 0,
            answered: false,
            spin_backoff: SpinBackoff::default(),
            stats: Stats::default(),
        };
        Ok((connection, answer))
    }

    /// Gives the connection the socket of its completed handshake.
    pub(crate) fn with_socket(mut self, socket: Arc<OwnedFd>) -> Connection {
        self.socket = Some(socket);
        self
    }

    /// Returns the socket of the handshake. Panics before [`Connection::with_socket`].
    fn socket(&self) -> &Arc<OwnedFd> {
        self.socket.as_ref().expect("set when the handshake ended")
    }

    /// Returns a descriptor that is readable when [`Connection::receive`] has work to do or the client has disconnected.
    pub fn fd(&self) -> BorrowedFd<'_> {
        self.polled().as_fd()
    }

    /// Returns the same descriptor as [`Connection::fd`], for an event loop. Drop it before the connection, or together with
    /// it: it keeps the client from noticing the end.
    pub fn shared_fd(&self) -> Arc<OwnedFd> {
        self.polled().clone()
    }

    fn polled(&self) -> &Arc<OwnedFd> {
        match &self.transport {
            Transport::Rings(_) => self.socket(),
            Transport::Datagrams(datagrams) => datagrams.fd(),
        }
    }

    /// Returns the directory of the connection's files.
    pub fn directory(&self) -> &std::path::Path {
        &self.files.directory
    }

    /// Returns the maximum length of messages that was agreed on, in bytes.
    pub fn max_message(&self) -> usize {
        self.max_message
    }

    /// Returns the counters.
    pub fn stats(&self) -> &Stats {
        &self.stats
    }

    /// Resets the counters.
    pub fn clear_stats(&mut self) {
        self.stats = Stats::default();
    }

    /// Receives the next request into `message`, which is cleared first. After [`Received::Empty`] the descriptor becomes
    /// readable for the next one.
    pub fn receive(&mut self, message: &mut Vec<u8>) -> Result<Received, Violation> {
        if let Transport::Datagrams(datagrams) = &mut self.transport
            && datagrams.was_last_request()
        {
            self.stats.recv_retries += 1;
            return Ok(Received::Empty);
        }

        match self.try_receive(message)? {
            Received::Empty => {}
            received => return Ok(received),
        }
        match self.spin_for_request(message)? {
            Received::Empty => {}
            received => return Ok(received),
        }
        let all_taken = self.read_notifications();
        if let Transport::Rings(rings) = &self.transport {
            // announced before the last check: a request that is written after it comes with a notification
            rings.announce_sleep();
        }
        match self.try_receive(message)? {
            Received::Empty if self.hung_up => Ok(Received::Closed),
            Received::Empty if !all_taken => Ok(Received::Again),
            Received::Empty => {
                self.stats.recv_retries += 1;
                Ok(Received::Empty)
            }
            received => Ok(received),
        }
    }

    /// Spins briefly for the next request of a client that just got a reply. Gives [`Received::Empty`] at once for
    /// libqb's clients, datagram sockets, and during the backoff after failed spins.
    fn spin_for_request(&mut self, message: &mut Vec<u8>) -> Result<Received, Violation> {
        let is_spinning_useful = matches!(&self.transport, Transport::Rings(rings) if rings.notifies_only_if_asleep());
        if !std::mem::take(&mut self.answered) || !is_spinning_useful || !self.spin_backoff.should_spin() {
            return Ok(Received::Empty);
        }
        let mut taken = Ok(Received::Empty);
        let has_request = spin_until(SPIN_TIME, || {
            taken = self.try_receive(message);
            taken != Ok(Received::Empty)
        });
        self.spin_backoff.record_result(has_request);
        taken
    }

    /// Reads one request from the transport without waiting, and counts it. A request to disconnect gives
    /// [`Received::Closed`], and a corrupt or oversized one a [`Violation`].
    fn try_receive(&mut self, message: &mut Vec<u8>) -> Result<Received, Violation> {
        let taken = match &mut self.transport {
            Transport::Rings(rings) => rings.receive(self.max_message, message),
            Transport::Datagrams(datagrams) => datagrams.receive(self.max_message, message),
        };
        match taken {
            Ok(()) if is_disconnect(message) => {
                self.hung_up = true;
                Ok(Received::Closed)
            }
            Ok(()) => {
                self.stats.requests += 1;
                Ok(Received::Message)
            }
            Err(ReadError::Empty) => Ok(Received::Empty),
            Err(ReadError::Corrupt | ReadError::TooLong) => Err(Violation),
        }
    }

    /// Reads the notifications of requests from the socket. All are read, because only the ring buffer counts. Returns false if
    /// there may be more.
    fn read_notifications(&mut self) -> bool {
        let mut bytes = [0; NOTIFICATIONS];
        for _ in 0..READS_MAX {
            match recv(self.socket().as_raw_fd(), &mut bytes, MsgFlags::MSG_DONTWAIT) {
                Ok(NOTIFICATIONS) | Err(Errno::EINTR) => {}
                Ok(1..) | Err(Errno::EAGAIN) => return true,
                Ok(0) | Err(_) => {
                    self.hung_up = true;
                    return true;
                }
            }
        }
        false
    }

    /// Returns whether the client closed the connection. Unread requests may remain.
    pub fn is_hung_up(&self) -> bool {
        hung_up(self.socket())
    }

    /// Sends a reply that consists of `parts`.
    pub fn respond(&mut self, parts: &[&[u8]]) -> Result<(), SendError> {
        self.check_length(parts)?;
        let sent = match &mut self.transport {
            Transport::Rings(rings) => rings.respond(parts),
            Transport::Datagrams(datagrams) => datagrams.respond(parts),
        };
        self.count_retry(sent)?;
        self.stats.responses += 1;
        self.answered = true;
        Ok(())
    }

    /// Queues an event that consists of `parts`. [`Connection::flush`] notifies the client.
    pub fn event(&mut self, parts: &[&[u8]]) -> Result<(), SendError> {
        self.check_length(parts)?;
        let sent = match &mut self.transport {
            Transport::Rings(rings) => rings.event(parts).map(|()| self.unnotified += 1),
            Transport::Datagrams(datagrams) => datagrams.event(parts),
        };
        self.count_retry(sent)?;
        self.stats.events += 1;
        Ok(())
    }

    /// Returns [`SendError::TooLong`] if the parts together exceed the maximum length of a message.
    fn check_length(&self, parts: &[&[u8]]) -> Result<(), SendError> {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        if length > self.max_message { Err(SendError::TooLong) } else { Ok(()) }
    }

    /// Counts a send that found no room in `send_retries`. Returns `sent` unchanged.
    fn count_retry(&mut self, sent: Result<(), SendError>) -> Result<(), SendError> {
        self.stats.send_retries += u64::from(sent == Err(SendError::Full));
        sent
    }

    /// Notifies the client of queued events with one byte each, as libqb's clients expect. Call again later after `Full`.
    pub fn flush(&mut self) -> Result<(), SendError> {
        const BYTES: [u8; 4096] = [0; 4096];
        while self.unnotified > 0 {
            let bytes = &BYTES[..self.unnotified.min(BYTES.len())];
            match send(self.socket().as_raw_fd(), bytes, MsgFlags::MSG_NOSIGNAL | MsgFlags::MSG_DONTWAIT) {
                Ok(sent) => self.unnotified -= sent,
                Err(Errno::EINTR) => {}
                Err(Errno::EAGAIN | Errno::ENOBUFS) => return Err(SendError::Full),
                Err(_) => return Err(SendError::Gone),
            }
        }
        Ok(())
    }

    /// Sets the flag from which a Systole client learns that more events wait than fit its ring buffer. Does nothing
    /// with datagram sockets.
    pub fn set_more_events(&self, more: bool) {
        if let Transport::Rings(rings) = &self.transport {
            rings.set_more_events(more);
        }
    }

    /// Sets which requests the client must hold back: 0 none, 1 all, 2 those that the server would have to store.
    pub fn set_flow_control(&mut self, level: u32) {
        if self.stats.flow_control_state != level {
            match &self.transport {
                Transport::Rings(rings) => rings.set_flow_control(level as i32),
                Transport::Datagrams(datagrams) => datagrams.set_flow_control(level as i32),
            }
            self.stats.flow_control_state = level;
            self.stats.flow_control_count += 1;
        }
    }
}

/// Returns whether a socket's other end is closed. Unread data may remain.
pub(crate) fn hung_up(socket: &OwnedFd) -> bool {
    let mut polled = [PollFd::new(socket.as_fd(), PollFlags::empty())];
    let _ignored = poll(&mut polled, PollTimeout::ZERO); // after an error, the socket counts as open
    polled[0].any().unwrap_or(true)
}

/// Returns whether a message ends the connection: it is empty or has the id [`DISCONNECT`].
fn is_disconnect(message: &[u8]) -> bool {
    message.is_empty() || message.get(..4) == Some(&DISCONNECT.to_ne_bytes())
}

impl AsFd for Connection {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.fd()
    }
}
