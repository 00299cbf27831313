//! Common parts of both ends of the socket transport: sockets, their buffer sizes, and the control file.

use crate::mapping::Mapping;
use core_qb::control::{Channel, SIZE};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockType, UnixAddr, getsockopt, recv, sendmsg, setsockopt, socket, sockopt,
};
use std::fs::File;
use std::io::{self, IoSlice};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::sync::atomic::{AtomicI32, Ordering};

/// The mapped control file.
#[derive(Debug)]
pub(crate) struct Control(Mapping);

impl Control {
    /// Maps the file for a client, which trusts its server.
    pub(crate) fn open(file: &File) -> io::Result<Control> {
        Mapping::once(file, SIZE).map(Control)
    }

    /// Maps the file for a server, guarded against the client.
    pub(crate) fn guarded(file: &File) -> io::Result<Control> {
        Mapping::once(file, SIZE)?.guarded().map(Control)
    }

    /// Returns whether the other process truncated the file.
    pub(crate) fn is_broken(&self) -> bool {
        self.0.is_broken()
    }

    /// Increments the shared number of a channel's messages that are sent and not received yet.
    pub(crate) fn count_sent(&self, channel: Channel) {
        self.0.signed(channel.sent()).fetch_add(1, Ordering::Relaxed);
    }

    /// Decrements the shared number of a channel's messages that are sent and not received yet.
    pub(crate) fn count_received(&self, channel: Channel) {
        self.0.signed(channel.sent()).fetch_sub(1, Ordering::Relaxed);
    }

    /// Returns the server's flow control of requests.
    pub(crate) fn flow_control(&self) -> &AtomicI32 {
        self.0.signed(Channel::Request.flow_control())
    }
}

/// Opens a datagram socket whose buffers hold a message of `max_message` bytes, as far as the system allows.
pub(crate) fn new(max_message: usize) -> nix::Result<OwnedFd> {
    let flags = SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC;
    let made = socket(AddressFamily::Unix, SockType::Datagram, flags, None)?;
    if getsockopt(&made, sockopt::SndBuf)? <= max_message {
        setsockopt(&made, sockopt::SndBuf, &max_message)?;
    }
    if getsockopt(&made, sockopt::RcvBuf)? <= max_message {
        setsockopt(&made, sockopt::RcvBuf, &max_message)?;
    }
    Ok(made)
}

/// Sends one message that consists of `parts`.
pub(crate) fn send(socket: &OwnedFd, parts: &[&[u8]]) -> nix::Result<()> {
    let parts: Vec<IoSlice> = parts.iter().map(|part| IoSlice::new(part)).collect();
    loop {
        match sendmsg::<UnixAddr>(socket.as_raw_fd(), &parts, &[], MsgFlags::MSG_NOSIGNAL, None) {
            Err(Errno::EINTR) => {}
            result => return result.map(drop),
        }
    }
}

/// Returns whether a connected socket's other end has room for a message.
pub(crate) fn has_room(socket: &OwnedFd) -> bool {
    let mut polled = [PollFd::new(socket.as_fd(), PollFlags::POLLOUT)];
    // the next call reports errors
    poll(&mut polled, PollTimeout::ZERO) != Ok(0)
}

/// Returns the length of the next message without removing it. `EAGAIN` if there is none.
pub(crate) fn next_length(socket: &OwnedFd) -> nix::Result<usize> {
    let flags = MsgFlags::MSG_PEEK | MsgFlags::MSG_TRUNC | MsgFlags::MSG_DONTWAIT;
    loop {
        match recv(socket.as_raw_fd(), &mut [], flags) {
            Err(Errno::EINTR) => {}
            result => return result,
        }
    }
}
