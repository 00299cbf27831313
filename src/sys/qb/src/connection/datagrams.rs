//! The server's end of datagram sockets.
//!
//! Any process on the host may send to an abstract socket until it is connected. The server therefore connects it as soon as
//! the client's socket exists, after which the kernel rejects other senders. Earlier messages of others are discarded: a
//! message counts only if it comes from the address that the client binds. The first one must also come from the user or the
//! process that connected: a client may change its user before it sends anything.

use super::{Files, SendError};
use crate::address;
use crate::datagram::{self, Control};
use crate::ring::{Ownership, ReadError, create_file};
use core_qb::control::{Channel, EVENT, EVENT_TX, REQUEST, RESPONSE, SIZE};
use nix::errno::Errno;
use nix::poll::PollFlags;
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags};
use nix::sys::socket::{
    ControlMessageOwned, MsgFlags, SockaddrLike, UnixAddr, UnixCredentials, bind, connect, recvmsg, setsockopt, sockopt,
};
use std::cell::RefCell;
use std::io::{self, IoSliceMut};
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Maximum number of foreign messages that are discarded in a row: more than a socket's queue holds.
const FOREIGN_MAX: usize = 4096;

thread_local! {
    /// Room for the longest request of any client. Copying a request out of it is cheaper than asking for its length first.
    static INBOX: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// A client's datagram sockets and control file.
#[derive(Debug)]
pub(super) struct Datagrams {
    /// Readable when a request waits or the connection's own socket has an event.
    ready: Arc<OwnedFd>,
    requests: ClientSocket,
    events: ClientSocket,
    control: Control,
    /// The client's process id and user id.
    client: (i32, u32),
    /// Whether a message with these ids came from the client's address.
    is_proven: bool,
    /// Whether a request was received since [`Datagrams::was_last_request`] was called.
    has_received: bool,
}

/// A socket that is connected to the client's socket once that exists.
#[derive(Debug)]
struct ClientSocket {
    socket: OwnedFd,
    client: UnixAddr,
    is_connected: bool,
    /// Whether the last message did not fit.
    is_full: bool,
}

impl ClientSocket {
    /// Binds a socket to the address `BASE-SERVER_NAME`. It is connected to `BASE-CLIENT_NAME` later.
    fn new(base: &str, (server_name, client_name): (&str, &str), max_message: usize) -> nix::Result<ClientSocket> {
        let socket = datagram::new(max_message)?;
        bind(socket.as_raw_fd(), &address::of_datagrams(base, server_name)?)?;
        Ok(ClientSocket {
            socket,
            client: address::of_datagrams(base, client_name)?,
            is_connected: false,
            is_full: false,
        })
    }

    /// Connects to the client's socket, unless that is done. Fails while the client has not bound it.
    fn connect(&mut self) -> nix::Result<()> {
        if !self.is_connected {
            connect(self.socket.as_raw_fd(), &self.client)?;
            self.is_connected = true;
        }
        Ok(())
    }

    /// Sends one message without waiting. `Full` if there is no room or the client's socket does not exist.
    fn send(&mut self, parts: &[&[u8]]) -> Result<(), SendError> {
        // the client is about to bind its socket, or is gone, which is about to be noticed
        self.connect().map_err(|_| SendError::Full)?;
        // the kernel copies a message before it checks for room
        if self.is_full && !datagram::is_ready(&self.socket, PollFlags::POLLOUT) {
            return Err(SendError::Full);
        }
        let sent = datagram::send(&self.socket, parts);
        self.is_full = matches!(sent, Err(Errno::EAGAIN | Errno::ENOBUFS));
        sent.map_err(|errno| match errno {
            Errno::EAGAIN | Errno::ENOBUFS => SendError::Full,
            Errno::EMSGSIZE => SendError::TooLong,
            _ => SendError::Gone,
        })
    }
}

impl Datagrams {
    /// Creates the control file and the server's sockets for requests and events. `connection` is the socket of the
    /// handshake; `client` has the process id and the user id.
    pub(super) fn create(
        files: &Files,
        connection: &OwnedFd,
        client: (i32, u32),
        max_message: usize,
        owner: Ownership,
    ) -> io::Result<Datagrams> {
        let [control, base, _] = &files.prefixes;
        let control = Control::guarded(&create_file(Path::new(control), SIZE, owner)?)?;
        let requests = ClientSocket::new(base, (REQUEST, RESPONSE), max_message)?;
        setsockopt(&requests.socket, sockopt::PassCred, &true)?;
        let ready = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC)?;
        for fd in [connection, &requests.socket] {
            ready.add(fd, EpollEvent::new(EpollFlags::EPOLLIN, 0))?;
        }
        let events = ClientSocket::new(base, (EVENT_TX, EVENT), max_message)?;
        Ok(Datagrams {
            ready: Arc::new(ready.0),
            requests,
            events,
            control,
            client,
            is_proven: false,
            has_received: false,
        })
    }

    /// Returns a descriptor that is readable when a request waits or the client has disconnected.
    pub(super) fn fd(&self) -> &Arc<OwnedFd> {
        &self.ready
    }

    /// Returns whether a request was just received, and neither another one nor the end of the connection has followed. That is
    /// the usual case, and takes one system call instead of one for each socket.
    pub(super) fn was_last_request(&mut self) -> bool {
        std::mem::take(&mut self.has_received) && !datagram::is_ready(&self.ready, PollFlags::POLLIN)
    }

    /// Receives the next request into `out` without waiting, and discards messages of other senders. `Empty` if there
    /// is none; `Corrupt` if it exceeds `max` bytes, the socket fails or the control file was truncated.
    pub(super) fn receive(&mut self, max: usize, out: &mut Vec<u8>) -> Result<(), ReadError> {
        let _ignored = self.requests.connect(); // the client's socket may not exist yet

        INBOX.with_borrow_mut(|inbox| {
            if inbox.len() < max {
                *inbox = vec![0; max];
            }
            let room = &mut inbox[..max];

            for _ in 0..FOREIGN_MAX {
                let Some(length) = self.receive_from_client(room)? else { continue };
                self.control.count_received(Channel::Request);
                if length > max || self.control.is_broken() {
                    return Err(ReadError::Corrupt);
                }

                room[..length].clone_into(out);
                self.has_received = true;
                return Ok(());
            }
            Err(ReadError::Empty)
        })
    }

    /// Removes the next message from the socket, copies as much of it as fits into `room`, and returns its whole length. Returns
    /// `None` if it is not from the client, or after a signal.
    fn receive_from_client(&mut self, room: &mut [u8]) -> Result<Option<usize>, ReadError> {
        let mut space = nix::cmsg_space!(UnixCredentials);
        let mut parts = [IoSliceMut::new(room)];
        let fd = self.requests.socket.as_raw_fd();
        let flags = MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_TRUNC;
        let message = match recvmsg::<UnixAddr>(fd, &mut parts, Some(&mut space), flags) {
            Ok(message) => message,
            Err(Errno::EINTR) => return Ok(None),
            Err(Errno::EAGAIN) if !self.control.is_broken() => return Err(ReadError::Empty),
            Err(_) => return Err(ReadError::Corrupt),
        };

        let mut controls = message.cmsgs().map_err(|_| ReadError::Corrupt)?;
        let (pid, uid) = self.client;
        // process 0 stands for all that are not visible from here
        let is_sender = |credentials: UnixCredentials| credentials.uid() == uid || credentials.pid() == pid && pid != 0;
        let is_known =
            |control| matches!(control, ControlMessageOwned::ScmCredentials(credentials) if is_sender(credentials));
        let is_proven = self.is_proven || controls.any(is_known);
        let client = self.requests.client;
        // the address of a sender without a name has length 0 and must not be read
        let is_named = |address: &UnixAddr| address.len() == client.len();
        let is_client = is_proven && message.address.filter(is_named) == Some(client);
        self.is_proven |= is_client;
        Ok(is_client.then_some(message.bytes))
    }

    /// Sends a reply without waiting, and counts it in the control file.
    pub(super) fn respond(&mut self, parts: &[&[u8]]) -> Result<(), SendError> {
        self.requests.send(parts)?;
        self.count_sent(Channel::Response)
    }

    /// Sends an event without waiting, and counts it in the control file.
    pub(super) fn event(&mut self, parts: &[&[u8]]) -> Result<(), SendError> {
        self.events.send(parts)?;
        self.count_sent(Channel::Event)
    }

    /// Counts a sent message in the control file. `Gone` if the client has truncated that file.
    fn count_sent(&self, channel: Channel) -> Result<(), SendError> {
        self.control.count_sent(channel);
        if self.control.is_broken() { Err(SendError::Gone) } else { Ok(()) }
    }

    /// Stores the flow control level in the control file, where the client checks it before each request.
    pub(super) fn set_flow_control(&self, level: i32) {
        self.control.flow_control().store(level, Ordering::Release);
    }
}
