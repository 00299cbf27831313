//! The handshake with a connecting process: its credentials, and whether it is accepted.

use crate::connection::{Connection, ConnectionParams, hung_up};
use core_qb::{ConnectionRequest, ConnectionResponse, TransportType};
use nix::errno::Errno;
use nix::sys::socket::{
    ControlMessageOwned, MsgFlags, UnixAddr, UnixCredentials, getsockopt, recvmsg, send, setsockopt, sockopt,
};
use std::io::{self, IoSliceMut};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::sync::Arc;
use zerocopy::IntoBytes;

/// A connecting process and its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hello {
    /// Its process id.
    pub pid: u32,
    /// Its user id, from the kernel.
    pub uid: u32,
    /// Its group id, from the kernel.
    pub gid: u32,
    /// Maximum length of messages that it requests, in bytes.
    pub max_message: u32,
}

/// The conditions on which a client is accepted.
#[derive(Clone, Copy, Debug)]
pub struct Accept {
    /// Minimum of the length agreed on for messages, in bytes (`qb_ipcs_enforce_buffer_size`).
    pub message_floor: u32,
    /// Maximum of this length. A client that requests more gets this.
    pub message_cap: u32,
    /// User, group and mode of the connection's files (`qb_ipcs_connection_auth_set`). `None` selects the client's user and
    /// group.
    pub owner: Option<(u32, u32, u32)>,
}

impl Default for Accept {
    fn default() -> Self {
        Accept { message_floor: 12328, message_cap: 2 << 20, owner: None }
    }
}

/// A connection whose client has not sent its whole request yet.
#[derive(Debug)]
pub struct Handshake {
    service: String,
    transport: TransportType,
    socket: Arc<OwnedFd>,
    request: [u8; size_of::<ConnectionRequest>()],
    received: usize,
    credentials: Option<UnixCredentials>,
    wants: Option<ConnectionRequest>,
}

impl Handshake {
    /// Starts the handshake on an accepted socket, and makes the kernel attach the client's credentials to its request.
    pub(crate) fn new(service: &str, transport: TransportType, socket: OwnedFd) -> io::Result<Handshake> {
        setsockopt(&socket, sockopt::PassCred, &true)?;
        Ok(Handshake {
            service: service.to_owned(),
            transport,
            socket: Arc::new(socket),
            request: Default::default(),
            received: 0,
            credentials: None,
            wants: None,
        })
    }

    /// Returns a descriptor that is readable when [`Handshake::progress`] has work to do.
    pub fn fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }

    /// Returns the same descriptor as [`Handshake::fd`], for an event loop.
    pub fn shared_fd(&self) -> Arc<OwnedFd> {
        self.socket.clone()
    }

    /// Returns user and group of the connecting process. They are known before it sends anything.
    pub fn peer_credentials(&self) -> io::Result<(u32, u32)> {
        let credentials = getsockopt(&self.socket, sockopt::PeerCredentials)?;
        Ok((credentials.uid(), credentials.gid()))
    }

    /// Reads available data. Returns `None` while the request is incomplete. An error ends the handshake: the client has
    /// disconnected or its request is invalid.
    pub fn progress(&mut self) -> io::Result<Option<Hello>> {
        while self.received < self.request.len() {
            let mut parts = [IoSliceMut::new(&mut self.request[self.received..])];
            let mut space = nix::cmsg_space!(UnixCredentials);
            match recvmsg::<UnixAddr>(self.socket.as_raw_fd(), &mut parts, Some(&mut space), MsgFlags::empty()) {
                Ok(message) if message.bytes == 0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                Ok(message) => {
                    for control in message.cmsgs()? {
                        if let ControlMessageOwned::ScmCredentials(credentials) = control {
                            self.credentials.get_or_insert(credentials);
                        }
                    }
                    self.received += message.bytes;
                }
                Err(Errno::EAGAIN) => return Ok(None),
                Err(Errno::EINTR) => {}
                Err(errno) => return Err(errno.into()),
            }
        }
        setsockopt(&self.socket, sockopt::PassCred, &false)?;
        let request = ConnectionRequest::read(&self.request).ok_or(io::ErrorKind::InvalidData)?;
        let credentials = self.credentials.ok_or(io::ErrorKind::PermissionDenied)?;
        self.wants = Some(request);
        Ok(Some(Hello {
            pid: credentials.pid() as u32,
            uid: credentials.uid(),
            gid: credentials.gid(),
            max_message: request.max_message,
        }))
    }

    /// Creates the transport for messages and sends its address to the client. Call this after [`Handshake::progress`] returned
    /// a [`Hello`]; nothing is allocated for the client before. The client is notified of errors.
    pub fn accept(self, options: Accept) -> io::Result<Connection> {
        let (Some(request), Some(credentials)) = (self.wants, self.credentials) else {
            return Err(io::ErrorKind::NotConnected.into());
        };
        if hung_up(&self.socket) {
            return Err(io::ErrorKind::NotConnected.into());
        }
        if !self.is_admitted(credentials, options) {
            self.refuse(libc::EACCES);
            return Err(io::ErrorKind::PermissionDenied.into());
        }

        let max_message = request.max_message.max(options.message_floor).min(options.message_cap);
        let params = ConnectionParams {
            service: &self.service,
            transport: self.transport,
            pid: credentials.pid(),
            uid: credentials.uid(),
            owner: options.owner.unwrap_or((credentials.uid(), credentials.gid(), 0o600)),
            max_message,
            client_is_systole: request.is_systole(),
        };
        match Connection::new(&self.socket, &params) {
            Ok((connection, response)) => {
                send_response(&self.socket, &response)?;
                Ok(connection.with_socket(self.socket))
            }
            Err(error) => {
                self.refuse(error.raw_os_error().unwrap_or(libc::EIO));
                Err(error)
            }
        }
    }

    /// Applies the files' ownership to the socket transport, where a client can send requests without opening any file.
    fn is_admitted(&self, client: UnixCredentials, options: Accept) -> bool {
        let (TransportType::Socket, Some((user, group, _))) = (self.transport, options.owner) else { return true };
        [0, user, nix::unistd::geteuid().as_raw()].contains(&client.uid())
            || client.gid() == group
            || peer_groups(&self.socket).contains(&group)
    }

    /// Refuses the client with a positive errno.
    pub fn refuse(self, errno: i32) {
        let _ignored = send_response(&self.socket, &ConnectionResponse::refusal(errno)); // the client may have disconnected
    }
}

/// Returns the supplementary groups that the other end had when it connected, or none if the kernel does not tell.
fn peer_groups(socket: &OwnedFd) -> Vec<libc::gid_t> {
    const GROUPS_MAX: usize = 1 << 16; // Linux's NGROUPS_MAX

    let mut groups: Vec<libc::gid_t> = vec![0; GROUPS_MAX];
    let mut size = size_of_val(&groups[..]) as libc::socklen_t;
    // SAFETY: getsockopt(2): a writable buffer and its size
    let result = unsafe {
        libc::getsockopt(
            socket.as_raw_fd(),
            libc::SOL_SOCKET,
            libc::SO_PEERGROUPS,
            groups.as_mut_ptr().cast(),
            &mut size,
        )
    };
    groups.truncate(if result == 0 { size as usize / size_of::<libc::gid_t>() } else { 0 });
    groups
}

/// Sends the whole response at once: it fits into a new socket's buffer.
fn send_response(socket: &OwnedFd, response: &ConnectionResponse) -> io::Result<()> {
    let bytes = response.as_bytes();
    match send(socket.as_raw_fd(), bytes, MsgFlags::MSG_NOSIGNAL)? {
        sent if sent == bytes.len() => Ok(()),
        _ => Err(io::ErrorKind::WriteZero.into()),
    }
}
