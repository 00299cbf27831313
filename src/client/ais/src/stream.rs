//! One connection to aisd, and the frames on it.

use core_ais_messages::frame::{self, Reader};
use core_ais_messages::limits::{ANSWER_GRACE, FRAME_MAX};
use core_ais_messages::{Error, Hello, Role, SOCKET, SessionId, VERSION, Welcome};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{MsgFlags, recv, send};
use std::io::ErrorKind;
use std::net::Shutdown;
use std::os::fd::{AsFd, AsRawFd, RawFd};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

/// A connection that aisd has accepted. Its functions return `Library` once it has ended.
#[derive(Debug)]
pub(crate) struct Stream(UnixStream);

impl Stream {
    /// Connects and returns the session's number, too. `TryAgain` if aisd does not run.
    pub(crate) fn connect(role: Role) -> Result<(Stream, SessionId), Error> {
        let socket = UnixStream::connect(SOCKET).map_err(|error| match error.kind() {
            ErrorKind::NotFound | ErrorKind::ConnectionRefused | ErrorKind::Interrupted => Error::TryAgain,
            ErrorKind::PermissionDenied => Error::Security,
            _ => Error::NoResources,
        })?;
        socket.set_write_timeout(Some(ANSWER_GRACE)).map_err(|_| Error::Library)?;
        let stream = Stream(socket);
        let _ignored = stream.send(&frame::encode(&Hello { version: VERSION, role })); // a refusal may be waiting
        let deadline = Instant::now() + ANSWER_GRACE;
        let mut reader = Reader::default();
        loop {
            reader.push(stream.receive(&mut [0; 64], Some(deadline))?);
            if let Some(welcome) = reader.take::<Welcome>(FRAME_MAX)? {
                return Ok((stream, welcome?));
            }
        }
    }

    /// Sends all bytes, without SIGPIPE.
    pub(crate) fn send(&self, mut bytes: &[u8]) -> Result<(), Error> {
        while !bytes.is_empty() {
            match send(self.fd(), bytes, MsgFlags::MSG_NOSIGNAL) {
                Ok(sent) => bytes = &bytes[sent..],
                Err(Errno::EINTR) => {}
                Err(_) => return Err(Error::Library),
            }
        }
        Ok(())
    }

    /// Waits for at least one byte, and returns the filled part of the buffer. `Library` after the deadline.
    pub(crate) fn receive<'a>(&self, buffer: &'a mut [u8], deadline: Option<Instant>) -> Result<&'a [u8], Error> {
        loop {
            let timeout = PollTimeout::try_from(time_left(deadline)?).unwrap_or(PollTimeout::MAX);
            // a thread that sleeps in recv(2) would also be woken when aisd reads the request
            let polled = poll(&mut [PollFd::new(self.0.as_fd(), PollFlags::POLLIN)], timeout);
            match polled.and_then(|_| recv(self.fd(), buffer, MsgFlags::MSG_DONTWAIT)) {
                Ok(length @ 1..) => return Ok(&buffer[..length]),
                Err(Errno::EINTR | Errno::EAGAIN) => {}
                _ => return Err(Error::Library),
            }
        }
    }

    /// Ends the connection, which wakes all threads that wait for it.
    pub(crate) fn shut_down(&self) {
        let _ignored = self.0.shutdown(Shutdown::Both); // it may have ended already
    }

    /// Returns the socket's descriptor.
    pub(crate) fn fd(&self) -> RawFd {
        self.0.as_raw_fd()
    }
}

/// Returns the time until a deadline, or `Library` if it has passed.
pub(crate) fn time_left(deadline: Option<Instant>) -> Result<Duration, Error> {
    deadline.map_or(Some(Duration::MAX), |end| end.checked_duration_since(Instant::now())).ok_or(Error::Library)
}
