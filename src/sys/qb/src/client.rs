//! The client's end of a connection (`qb_ipcc_*`).

mod datagrams;
mod end;
mod rings;
mod setup_socket;
mod socket;

use crate::{address, worker};
use core_qb::{ConnectionRequest, ConnectionResponse, TransportType};
use datagrams::Datagrams;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::kill;
use nix::sys::socket::{
    AddressFamily, ControlMessageOwned, MsgFlags, SockFlag, SockType, UnixAddr, UnixCredentials, connect, recvmsg,
    send, setsockopt, socket, sockopt,
};
use nix::unistd::Pid;
use rings::Rings;
use setup_socket::SetupSocket;
use std::io::IoSliceMut;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::time::{Duration, Instant};
use zerocopy::{FromBytes, IntoBytes};

/// Maximum time until a client that waits for a reply notices the server's death. libqb's clients need 2 seconds
/// (`QB_IPC_MAX_WAIT_MS`).
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Number of checks whether a server has exited, and the delay between them, before its files are left behind.
const SERVER_EXIT_CHECKS: (u32, Duration) = (4, Duration::from_millis(10));

/// Levels of flow control: the server accepts no requests, or none that it would have to store.
const NO_REQUESTS: i32 = 1;
const NO_STORED_REQUESTS: i32 = 2;

/// A connection to a service. One thread may make calls while another receives events. Calls of several threads run one after
/// another, and a signal handler may call in the middle of a call. Errors are those of `qb_ipcc_*`, as positive numbers.
#[derive(Debug)]
pub struct Client {
    setup: SetupSocket,
    transport: Transport,
    max_message: usize,
    server: Option<Pid>,
    user: Option<(u32, u32)>,
    is_systole: bool,
}

#[derive(Debug)]
enum Transport {
    Rings(Box<Rings>),
    Datagrams(Datagrams),
}

impl AsFd for Client {
    /// Returns the same descriptor as [`Client::fd`].
    fn as_fd(&self) -> BorrowedFd<'_> {
        // SAFETY: the descriptor is the connection's own, which stays open as long as the client lives.
        unsafe { BorrowedFd::borrow_raw(self.fd()) }
    }
}

impl Client {
    /// Connects to a service, for messages of up to `max_message` bytes.
    pub fn connect(service: &str, max_message: usize) -> Result<Client, Errno> {
        Client::connect_until(service, max_message, None)
    }

    /// Connects as [`Client::connect`] does. `ETIMEDOUT` if the server has not accepted the connection by `deadline`.
    pub fn connect_until(service: &str, max_message: usize, deadline: Option<Instant>) -> Result<Client, Errno> {
        // This reads files, which the program may forbid itself once it is connected.
        crate::spin::has_several_processors();
        worker::check_job()?;

        let flags = SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC;
        let socket = socket(AddressFamily::Unix, SockType::Stream, flags, None)?;
        connect(socket.as_raw_fd(), &address::of_service(service)?)?;
        setsockopt(&socket, sockopt::PassCred, &true)?;
        let max_message = u32::try_from(max_message.max(size_of::<ConnectionResponse>())).map_err(|_| Errno::EINVAL)?;
        send_all(&socket, ConnectionRequest::new(max_message).as_bytes())?;

        // It has 12 KiB, which the stack of a thread may not have. Long words align it.
        let mut room = vec![0_u64; size_of::<ConnectionResponse>().div_ceil(size_of::<u64>())];
        let bytes = &mut room.as_mut_bytes()[..size_of::<ConnectionResponse>()];
        let credentials = receive_response(&socket, bytes, deadline)?;
        let response = ConnectionResponse::ref_from_bytes(bytes).map_err(|_| Errno::EINVAL)?;

        setsockopt(&socket, sockopt::PassCred, &false)?;
        if response.header.error != 0 {
            return Err(Errno::from_raw(response.header.error.wrapping_neg()));
        }
        Client::open(socket, response, credentials)
    }

    /// Opens the ring buffers or datagram sockets that the server's response to the handshake names. `EINVAL` for
    /// invalid paths, `ENOTSUP` for another transport.
    fn open(
        socket: OwnedFd,
        response: &ConnectionResponse,
        credentials: Option<UnixCredentials>,
    ) -> Result<Client, Errno> {
        let (max_message, is_systole) = (response.max_message as usize, response.is_systole());
        let paths = response.paths().ok_or(Errno::EINVAL)?;
        let transport = match response.transport {
            kind if kind == TransportType::Shm as i32 => {
                Transport::Rings(Box::new(Rings::open(paths, max_message, is_systole)?))
            }
            kind if kind == TransportType::Socket as i32 => {
                Transport::Datagrams(Datagrams::open(paths[0], paths[1], max_message)?)
            }
            _ => return Err(Errno::ENOTSUP),
        };
        let server = credentials.map(|credentials| Pid::from_raw(credentials.pid())).filter(|pid| pid.as_raw() > 0);
        let user = credentials.map(|credentials| (credentials.uid(), credentials.gid()));
        Ok(Client { setup: SetupSocket::new(socket), transport, max_message, server, user, is_systole })
    }

    /// Returns the descriptor that is readable when an event waits (`qb_ipcc_fd_get`).
    pub fn fd(&self) -> RawFd {
        match &self.transport {
            Transport::Rings(_) => self.setup.fd(),
            Transport::Datagrams(datagrams) => datagrams.fd(),
        }
    }

    /// Returns the descriptors to poll for events and for the end of the server. They may be the same.
    pub fn event_fds(&self) -> [RawFd; 2] {
        [self.fd(), self.setup.fd()]
    }

    /// Returns the maximum length of messages that was agreed on, in bytes.
    pub fn max_message(&self) -> usize {
        self.max_message
    }

    /// Returns the user and the group that the server runs as, which the kernel vouches for.
    pub fn server_user(&self) -> Option<(u32, u32)> {
        self.user
    }

    /// Returns the server's process id, which the kernel vouches for.
    pub fn server_pid(&self) -> Option<u32> {
        self.server.map(|pid| pid.as_raw().cast_unsigned())
    }

    /// Returns whether the server is still there (`qb_ipcc_is_connected`). Events that it sent before may be left.
    pub fn is_connected(&self) -> bool {
        self.setup.check().is_ok()
    }

    /// Returns whether the server is Systole's.
    pub fn is_systole(&self) -> bool {
        self.is_systole
    }

    /// Returns whether the next [`Client::send`] may wait for the server.
    pub fn may_block_on_send(&self) -> bool {
        !self.await_room_to_notify(0)
    }

    /// Waits up to `timeout` milliseconds until a request cannot block. Returns whether that is so. With ring buffers, libqb's server
    /// needs a byte on its socket for each request, and a frozen one lets that socket fill up.
    fn await_room_to_notify(&self, timeout: i32) -> bool {
        let notifies_each = !self.is_systole && matches!(self.transport, Transport::Rings(_));
        !notifies_each || self.setup.wait_until_ready(timeout, PollFlags::POLLOUT) != Err(Errno::EAGAIN)
    }

    /// Sends a request that consists of `parts`. `EAGAIN` if there is no room or the server accepts no requests.
    pub fn send(&self, parts: &[&[u8]]) -> Result<(), Errno> {
        self.send_with(parts, NO_REQUESTS)
    }

    /// Like [`Client::send`], for requests that the server would have to store: `EAGAIN` also if it is short of room
    /// (`qb_ipcc_fc_enable_max_set` to 2).
    pub fn send_bulk(&self, parts: &[&[u8]]) -> Result<(), Errno> {
        self.send_with(parts, NO_STORED_REQUESTS)
    }

    /// Sends a request without waiting for its reply. `EAGAIN` if there is no room or the server's flow control level
    /// is from 1 to `limit`.
    fn send_with(&self, parts: &[&[u8]], limit: i32) -> Result<(), Errno> {
        self.check_length(parts)?;
        self.admit_job()?;
        match &self.transport {
            Transport::Rings(rings) => rings.send(&self.setup, parts, limit),
            Transport::Datagrams(datagrams) => {
                let _turn = datagrams.take_turn();
                datagrams.send(&self.setup, parts, limit)
            }
        }
    }

    /// Returns `EMSGSIZE` if the parts together exceed the maximum length of a message.
    fn check_length(&self, parts: &[&[u8]]) -> Result<(), Errno> {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        if length > self.max_message { Err(Errno::EMSGSIZE) } else { Ok(()) }
    }

    /// Fails if the caller is a worker's job that must not send now: with `ECANCELED` if it is cancelled, and with `EAGAIN` if the
    /// request would block where it can no longer be cancelled.
    fn admit_job(&self) -> Result<(), Errno> {
        if !worker::is_in_job() {
            return Ok(());
        }

        let has_room = self.await_room_to_notify(POLL_INTERVAL.as_millis() as i32);
        worker::check_job()?;
        if has_room { Ok(()) } else { Err(Errno::EAGAIN) }
    }

    /// Receives a reply into `reply` and returns its length. `ETIMEDOUT` after `timeout` milliseconds (-1: no limit), `ENOBUFS`
    /// if the reply is too long.
    pub fn receive(&self, reply: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        match &self.transport {
            Transport::Rings(rings) => rings.receive(&self.setup, reply, timeout),
            Transport::Datagrams(datagrams) => {
                let _turn = datagrams.take_turn();
                datagrams.receive(&self.setup, reply, timeout)
            }
        }
    }

    /// Sends a request, receives its reply into `reply` and returns the reply's length. `timeout` is in milliseconds
    /// (-1: no limit). Calls of other threads wait meanwhile.
    pub fn call(&self, parts: &[&[u8]], reply: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        self.call_with(parts, NO_REQUESTS, reply, timeout)
    }

    /// Like [`Client::call`], for requests that the server would have to store.
    pub fn call_bulk(&self, parts: &[&[u8]], reply: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        self.call_with(parts, NO_STORED_REQUESTS, reply, timeout)
    }

    /// Like [`Client::call`]. `EAGAIN` if the server's flow control level is from 1 to `limit`.
    fn call_with(&self, parts: &[&[u8]], limit: i32, reply: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        self.check_length(parts)?;
        self.admit_job()?;
        match &self.transport {
            Transport::Rings(rings) => rings.call(&self.setup, parts, limit, reply, timeout),
            Transport::Datagrams(datagrams) => {
                let _turn = datagrams.take_turn();
                datagrams.send(&self.setup, parts, limit)?;
                datagrams.receive(&self.setup, reply, timeout)
            }
        }
    }

    /// Receives an event into `event` and returns its length. `EAGAIN` after `timeout` milliseconds (-1: no limit) or a signal.
    /// Call [`Client::drain_notifications`] after the last of several events.
    pub fn event(&self, event: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        match &self.transport {
            Transport::Rings(rings) => rings.receive_event(&self.setup, event, timeout),
            Transport::Datagrams(datagrams) => datagrams.receive_event(&self.setup, event, timeout),
        }
    }

    /// Receives an event that has arrived, for an event loop that waits on [`Client::fd`]. `EAGAIN` if there is none. Unlike
    /// [`Client::event`], it does not wait for a server that has frozen between an event and its notification.
    pub fn try_event(&self, event: &mut [u8]) -> Result<usize, Errno> {
        match &self.transport {
            Transport::Rings(rings) => rings.try_receive_event(&self.setup, event),
            Transport::Datagrams(datagrams) => datagrams.receive_event(&self.setup, event, 0),
        }
    }

    /// Waits until an event may have arrived, after [`Client::event`] has found none. `EAGAIN` after `timeout` milliseconds (-1: no
    /// limit) or a signal.
    pub fn wait_for_event(&self, timeout: i32) -> Result<(), Errno> {
        match &self.transport {
            Transport::Rings(rings) if rings.spin_for_event() => Ok(()),
            Transport::Rings(_) => self.setup.wait_until_ready(timeout, PollFlags::POLLIN),
            Transport::Datagrams(datagrams) => datagrams.wait_for_event(&self.setup, timeout),
        }
    }

    /// Spins briefly for an event, if that is likely to pay. For callers that block on [`Client::event_fds`] themselves.
    pub fn spin_for_event(&self) {
        match &self.transport {
            Transport::Rings(rings) => _ = rings.spin_for_event(),
            Transport::Datagrams(datagrams) => datagrams.spin_for_event(),
        }
    }

    /// Reads the notification bytes of all received events from the socket, so that [`Client::fd`] is no longer
    /// readable. Does nothing while more events wait, or with datagram sockets. Waits for bytes that have not arrived
    /// yet; `ENOTCONN` if the connection is lost meanwhile.
    pub fn drain_notifications(&self) -> Result<(), Errno> {
        match &self.transport {
            Transport::Rings(rings) => rings.drain_notifications(&self.setup),
            Transport::Datagrams(_) => Ok(()),
        }
    }

    /// Returns whether the server died, after which the client must remove its files. The end of its process may take a moment.
    fn server_died(&self) -> bool {
        let _ignored = self.setup.wait_until_ready(0, PollFlags::POLLIN); // records whether the connection is lost
        let Some(server) = self.server.filter(|_| self.setup.is_lost()) else { return false };
        (0..SERVER_EXIT_CHECKS.0).any(|_| {
            let dead = kill(server, None) == Err(Errno::ESRCH);
            if !dead {
                std::thread::sleep(SERVER_EXIT_CHECKS.1);
            }
            dead
        })
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        let died = self.server_died();
        self.setup.shut_down();
        match &self.transport {
            Transport::Rings(rings) => rings.close(died),
            Transport::Datagrams(datagrams) => datagrams.close(),
        }
    }
}

/// Sends all bytes, without SIGPIPE. `EAGAIN` if the socket is full.
fn send_all(socket: &OwnedFd, mut bytes: &[u8]) -> Result<(), Errno> {
    while !bytes.is_empty() {
        match send(socket.as_raw_fd(), bytes, MsgFlags::MSG_NOSIGNAL) {
            Ok(sent) => bytes = &bytes[sent..],
            Err(Errno::EINTR) => {}
            Err(errno) => return Err(errno),
        }
    }
    Ok(())
}

/// Waits until `deadline` for the response to the handshake, which fills `bytes`. Returns the server's credentials. `ENOTCONN` if
/// the server closes the connection.
fn receive_response(
    socket: &OwnedFd,
    bytes: &mut [u8],
    deadline: Option<Instant>,
) -> Result<Option<UnixCredentials>, Errno> {
    let (mut received, mut server) = (0, None);
    while received < bytes.len() {
        let mut parts = [IoSliceMut::new(&mut bytes[received..])];
        let mut space = nix::cmsg_space!(UnixCredentials);
        match recvmsg::<UnixAddr>(socket.as_raw_fd(), &mut parts, Some(&mut space), MsgFlags::empty()) {
            Ok(message) if message.bytes == 0 => return Err(Errno::ENOTCONN),
            Ok(message) => {
                for control in message.cmsgs()? {
                    if let ControlMessageOwned::ScmCredentials(credentials) = control {
                        server.get_or_insert(credentials);
                    }
                }
                received += message.bytes;
            }
            Err(Errno::EINTR) => {}
            Err(Errno::EAGAIN) => await_response(socket, deadline)?,
            Err(errno) => return Err(errno),
        }
    }
    Ok(server)
}

/// Waits a while for the socket to become readable. `ETIMEDOUT` if `deadline` has passed, `ECANCELED` in a cancelled job.
fn await_response(socket: &OwnedFd, deadline: Option<Instant>) -> Result<(), Errno> {
    worker::check_job()?;

    let left = deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(Instant::now()));
    let is_last_wait = left <= POLL_INTERVAL;
    let wait = PollTimeout::try_from(left.min(POLL_INTERVAL)).unwrap_or(PollTimeout::MAX);

    match poll(&mut [PollFd::new(socket.as_fd(), PollFlags::POLLIN)], wait) {
        Ok(0) if is_last_wait => Err(Errno::ETIMEDOUT),
        Ok(_) | Err(Errno::EINTR) => Ok(()),
        Err(errno) => Err(errno),
    }
}
