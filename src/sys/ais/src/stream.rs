//! One connection to aisd, and the frames on it.

use core_ais_messages::frame::{self, Reader};
use core_ais_messages::limits::{ANSWER_GRACE, FRAME_MAX};
use core_ais_messages::{Error, Hello, Role, SOCKET, SessionId, VERSION, Welcome};
use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, recv, send};
use std::io::ErrorKind;
use std::net::Shutdown;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

/// Time after which a reader wakes up to check its deadline.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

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
        socket.set_read_timeout(Some(READ_TIMEOUT)).map_err(|_| Error::Library)?;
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
            match recv(self.fd(), buffer, MsgFlags::empty()) {
                Ok(length @ 1..) => return Ok(&buffer[..length]),
                Err(Errno::EINTR | Errno::EAGAIN) if deadline.is_none_or(|end| Instant::now() < end) => {}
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
