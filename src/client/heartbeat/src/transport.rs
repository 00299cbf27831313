//! What a client needs of a connection. libhbclient's is libplumb's channel, because its callers use that, too.

use nix::{
    errno::Errno,
    poll::{PollFd, PollFlags, PollTimeout, poll},
};
use std::{io, os::fd::BorrowedFd, time::Instant};

/// A connection that carries whole payloads.
pub trait Transport {
    /// Sends a payload, or queues it.
    fn send(&mut self, payload: &[u8]) -> io::Result<()>;

    /// Sends queued bytes, and returns the next payload if it has arrived. Never blocks. The end of the connection is the error
    /// `UnexpectedEof`, after the last payload.
    fn receive(&mut self) -> io::Result<Option<Vec<u8>>>;

    /// Returns whether bytes wait for room in the socket.
    fn has_unsent(&self) -> bool;

    /// Returns the socket, or `None` if it is closed.
    fn socket(&self) -> Option<BorrowedFd<'_>>;

    /// Ends the connection.
    fn close(&mut self);

    /// Waits for the next payload. Fails with `TimedOut` at the deadline.
    fn receive_until(&mut self, deadline: Instant) -> io::Result<Vec<u8>> {
        loop {
            if let Some(payload) = self.receive()? {
                return Ok(payload);
            }
            self.wait(deadline)?;
        }
    }

    /// Waits until [`Transport::receive`] may make progress. Fails with `TimedOut` if the deadline has passed.
    fn wait(&self, deadline: Instant) -> io::Result<()> {
        let left = deadline.checked_duration_since(Instant::now()).ok_or(io::ErrorKind::TimedOut)?;
        let events = if self.has_unsent() { PollFlags::POLLIN | PollFlags::POLLOUT } else { PollFlags::POLLIN };
        let socket = PollFd::new(self.socket().ok_or(io::ErrorKind::UnexpectedEof)?, events);
        match poll(&mut [socket], PollTimeout::try_from(left.as_millis() + 1).unwrap_or(PollTimeout::MAX)) {
            Ok(_) | Err(Errno::EINTR) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}
