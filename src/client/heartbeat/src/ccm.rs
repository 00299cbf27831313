//! A client's connection to CCM, for libccmclient and libclm.

use core_heartbeat_messages::client::ccm::{Event, Notice, SOCKET, Tracker};
use core_heartbeat_messages::frame::Decoder;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{AddressFamily, SockFlag, SockType, UnixAddr, connect, socket};
use std::io::{self, ErrorKind, Read};
use std::os::fd::{AsFd, AsRawFd, RawFd};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

/// Time for which the libraries wait for the first membership.
pub const FIRST_TIMEOUT: Duration = Duration::from_secs(2);

/// A connection. It reads nothing in advance, so its descriptor is readable as long as an event is left.
#[derive(Debug)]
pub struct Connection {
    stream: UnixStream,
    frames: Decoder,
}

impl Connection {
    /// Connects to the local daemon, without blocking.
    pub fn open() -> io::Result<Connection> {
        let flags = SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC;
        let socket = socket(AddressFamily::Unix, SockType::Stream, flags, None)?;
        connect(socket.as_raw_fd(), &UnixAddr::new(SOCKET)?)?;
        Ok(Connection { stream: socket.into(), frames: Decoder::default() })
    }

    /// Returns the descriptor on which a program can wait.
    #[must_use]
    pub fn descriptor(&self) -> RawFd {
        self.stream.as_raw_fd()
    }

    /// Passes notices to the tracker until one yields an event. Returns `None` if no more have arrived.
    ///
    /// # Errors
    /// The daemon has ended, or has sent something invalid. The connection is then unusable.
    pub fn next_event(&mut self, tracker: &mut Tracker) -> io::Result<Option<Event>> {
        loop {
            if let Some(frame) = self.frames.pop().map_err(io::Error::other)? {
                let event = Notice::decode(frame).and_then(|notice| tracker.handle_notice(notice));
                if let Some(event) = event.map_err(io::Error::other)? {
                    return Ok(Some(event));
                }
            }
            let mut buffer = vec![0; self.frames.missing()];
            match self.stream.read(&mut buffer) {
                Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Ok(length) => self.frames.push(&buffer[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(None),
                Err(error) => return Err(error),
            }
        }
    }

    /// Waits until there is something to read. Returns false at the deadline.
    pub fn wait(&self, deadline: Instant) -> bool {
        while let Some(rest) = deadline.checked_duration_since(Instant::now()) {
            let timeout = PollTimeout::try_from(rest).unwrap_or(PollTimeout::MAX);
            match poll(&mut [PollFd::new(self.stream.as_fd(), PollFlags::POLLIN)], timeout) {
                Err(Errno::EINTR) => {}
                result => return result == Ok(1),
            }
        }
        false
    }
}
