//! A Unix stream with libplumb's frames, as on the sockets of Heartbeat and CCM.

use crate::transport::Transport;
use core_heartbeat_messages::{MESSAGE_MAX, frame};
use nix::sys::socket::{MsgFlags, send};
use socket2::{Domain, SockAddr, Socket, Type};
use std::{
    collections::VecDeque,
    io::{self, ErrorKind, Read},
    net::Shutdown,
    os::{
        fd::{AsFd, AsRawFd, BorrowedFd},
        unix::net::UnixStream,
    },
    path::Path,
    time::Duration,
};

/// Maximum number of bytes that wait for room in the socket.
const UNSENT_MAX: usize = 4 * MESSAGE_MAX;

/// Time limit for a place in the queue of a server that accepts no connections.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// One end of a connection. Sending never blocks: beyond 1 MiB of queued bytes it fails with `WouldBlock`, and the stream stays usable.
#[derive(Debug)]
pub struct Stream {
    socket: UnixStream,
    received: frame::Decoder,
    unsent: VecDeque<u8>,
}

impl Stream {
    /// Connects to a server. The error names the path.
    pub fn connect(path: impl AsRef<Path>) -> io::Result<Stream> {
        let (socket, path) = (Socket::new(Domain::UNIX, Type::STREAM, None)?, path.as_ref());
        socket.set_write_timeout(Some(CONNECT_TIMEOUT))?;
        let connected = socket.connect(&SockAddr::unix(path)?);
        connected.map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))?;
        Stream::new(socket.into())
    }

    /// Uses a connected socket.
    pub fn new(socket: UnixStream) -> io::Result<Stream> {
        socket.set_nonblocking(true)?;
        Ok(Stream { socket, received: frame::Decoder::default(), unsent: VecDeque::new() })
    }

    /// Sends as many queued bytes as fit.
    pub fn flush(&mut self) -> io::Result<()> {
        while self.has_unsent() {
            // a C program may not ignore SIGPIPE
            match send(self.socket.as_raw_fd(), self.unsent.as_slices().0, MsgFlags::MSG_NOSIGNAL) {
                Ok(count) => drop(self.unsent.drain(..count)),
                Err(nix::Error::EAGAIN) => break,
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }
}

impl Transport for Stream {
    fn send(&mut self, payload: &[u8]) -> io::Result<()> {
        let frame = frame::wrap(payload).map_err(|error| io::Error::new(ErrorKind::InvalidInput, error))?;
        self.flush()?;
        if self.unsent.len() + frame.len() > UNSENT_MAX {
            return Err(io::Error::new(ErrorKind::WouldBlock, "the other end does not read"));
        }
        self.unsent.extend(frame);
        self.flush()
    }

    fn receive(&mut self) -> io::Result<Option<Vec<u8>>> {
        // what has arrived comes before a failure to send
        let flushed = self.flush();
        loop {
            if let Some(payload) = self.received.pop().map_err(|error| io::Error::new(ErrorKind::InvalidData, error))? {
                return Ok(Some(payload.to_vec()));
            }
            let mut buffer = [0; 16 << 10];
            match self.socket.read(&mut buffer) {
                Ok(count @ 1..) => self.received.push(&buffer[..count]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return flushed.map(|()| None),
                Err(error) if error.kind() != ErrorKind::ConnectionReset => return Err(error),
                _ => return Err(io::Error::new(ErrorKind::UnexpectedEof, "the connection has ended")),
            }
        }
    }

    fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    fn socket(&self) -> Option<BorrowedFd<'_>> {
        Some(self.as_fd())
    }

    fn close(&mut self) {
        let _ignored = self.socket.shutdown(Shutdown::Both); // it may have ended
    }
}

impl AsFd for Stream {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}
