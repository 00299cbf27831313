//! Common parts of both ends of the socket transport: sockets, their buffer sizes, and the control file.

use crate::mapping::Mapping;
use core_qb::control::{Channel, SIZE};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockType, UnixAddr, getsockopt, sendmsg, setsockopt, socket, sockopt,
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

    /// Returns whether a channel seems to have a message. This is only a hint: a sender counts its message after it has sent it.
    pub(crate) fn has_message(&self, channel: Channel) -> bool {
        self.0.signed(channel.sent()).load(Ordering::Relaxed) > 0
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
    const FLAGS: MsgFlags = MsgFlags::MSG_NOSIGNAL;

    loop {
        let sent = if let [whole] = parts {
            // send(2) is cheaper
            nix::sys::socket::send(socket.as_raw_fd(), whole, FLAGS)
        } else {
            let parts: Vec<IoSlice> = parts.iter().map(|part| IoSlice::new(part)).collect();
            sendmsg::<UnixAddr>(socket.as_raw_fd(), &parts, &[], FLAGS, None)
        };
        if sent != Err(Errno::EINTR) {
            return sent.map(drop);
        }
    }
}

/// Returns whether a descriptor has one of `events` now. Also true after an error, which the next call on it reports.
pub(crate) fn is_ready(fd: &OwnedFd, events: PollFlags) -> bool {
    poll(&mut [PollFd::new(fd.as_fd(), events)], PollTimeout::ZERO) != Ok(0)
}
