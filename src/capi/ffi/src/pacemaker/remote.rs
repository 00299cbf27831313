//! Connects to a daemon of pacemaker on another host, over TCP or TLS.
//!
//! Counterpart: the client's part of `lib/common/remote.c` (2.1.5).

use core_pcmk_ipc::{REMOTE_HEADER_SIZE, StreamDecoder, encode_remote};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::ffi::{CStr, c_int};
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::os::fd::{AsRawFd, BorrowedFd, RawFd};
use std::time::{Duration, Instant};
use sys_tls::Stream;

/// Timeout of a TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Time that a peer may take to accept more data.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);
/// Size of the read buffer in bytes: a TLS record.
const READ_SIZE: usize = 16 << 10;

/// The reason why a connection failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemoteError {
    /// The server can't be reached.
    Unreachable,
    /// The TLS handshake failed.
    TlsFailed,
}

/// A connection to a daemon on another host.
#[derive(Debug)]
pub struct Remote {
    stream: Stream,
    incoming: StreamDecoder,
    sent: u64,
}

impl Remote {
    /// Connects to a server, with anonymous TLS if `encrypted` is set. Blocks until the handshake has ended.
    ///
    /// # Errors
    /// [`RemoteError`]; the log has the details.
    pub fn connect(server: &str, port: c_int, encrypted: bool) -> Result<Remote, RemoteError> {
        const FUNCTION: &CStr = c"pcmk__connect_remote";
        crate::log!(Info, FUNCTION, "Attempting remote connection to {server}:{port}");
        let port = u16::try_from(port).map_err(|_| RemoteError::Unreachable)?;
        let connected = TcpStream::connect((server, port)).and_then(|stream| {
            stream.set_nonblocking(true)?;
            Ok(stream)
        });
        let stream = connected.map_err(|error| {
            crate::log!(Warning, FUNCTION, "Could not connect socket: {error}");
            RemoteError::Unreachable
        })?;
        let stream = if encrypted { Stream::Tls(start_anonymous_session(stream)?) } else { Stream::Clear(stream) };
        Ok(Remote::from_stream(stream))
    }

    /// Starts a TLS session over a connected stream. `key` is the key that the server knows for `user`.
    ///
    /// # Errors
    /// [`RemoteError`]; the log has the details.
    pub fn with_key(stream: TcpStream, user: &CStr, key: &[u8]) -> Result<Remote, RemoteError> {
        stream.set_nonblocking(true).map_err(|_| RemoteError::Unreachable)?;
        let session =
            start_session("PSK", |priorities, least| sys_tls::Session::with_key(stream, user, key, priorities, least));
        session.map(Stream::Tls).map(Remote::from_stream)
    }

    /// Wraps a stream that is connected, non-blocking and past its TLS handshake, if it has one.
    fn from_stream(stream: Stream) -> Remote {
        Remote { stream, incoming: StreamDecoder::default(), sent: 0 }
    }

    /// Returns the descriptor that is readable when data has arrived.
    #[must_use]
    pub fn fd(&self) -> RawFd {
        self.stream.as_raw_fd()
    }

    /// Sends a message.
    ///
    /// # Errors
    /// An errno if the connection is lost or the peer accepts no data.
    pub fn send(&mut self, text: impl AsRef<[u8]>) -> Result<(), Errno> {
        self.sent += 1;
        let bytes = encode_remote(text, self.sent);
        // Two records: of a record with header and text, the reference's daemons read only the beginning.
        let (header, text) = bytes.split_at(REMOTE_HEADER_SIZE);
        self.write_all(header)?;
        self.write_all(text)
    }

    /// Writes all bytes, waiting up to `SEND_TIMEOUT` each time the socket is full. Returns `ETIME` after that, and
    /// `ENOTCONN` if a write fails.
    fn write_all(&mut self, mut rest: &[u8]) -> Result<(), Errno> {
        const FUNCTION: &CStr = c"pcmk__remote_send_xml";
        while !rest.is_empty() {
            match self.stream.write(rest) {
                Ok(written) => rest = &rest[written..],
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    await_fd(self.stream.as_raw_fd(), PollFlags::POLLOUT, SEND_TIMEOUT)?;
                }
                Err(error) => {
                    crate::log!(Error, FUNCTION, "Could not send remote message: {error}");
                    return Err(Errno::ENOTCONN);
                }
            }
        }
        Ok(())
    }

    /// Reads what has arrived, without blocking. Returns the next message, or `None` if none is complete.
    ///
    /// # Errors
    /// `ENOTCONN` if the connection has ended, `EPROTO` if the message is invalid.
    pub fn try_receive(&mut self) -> Result<Option<String>, Errno> {
        const FUNCTION: &CStr = c"pcmk__read_remote_message";
        let mut piece = [0; READ_SIZE];
        loop {
            let next = self.incoming.next_text().map_err(|error| {
                crate::log!(Error, FUNCTION, "{error}");
                Errno::EPROTO
            })?;
            if next.is_some() {
                return Ok(next);
            }
            match self.stream.read(&mut piece) {
                Ok(0) => return Err(Errno::ENOTCONN),
                Ok(count) => self.incoming.push(&piece[..count]),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(None),
                Err(error) => {
                    crate::log!(Debug, FUNCTION, "Error receiving remote data: {error}");
                    return Err(Errno::ENOTCONN);
                }
            }
        }
    }

    /// Waits for the next message.
    ///
    /// # Errors
    /// As for [`Remote::try_receive`], and `ETIME` after the timeout.
    pub fn receive(&mut self, timeout: Duration) -> Result<String, Errno> {
        let limit = Instant::now() + timeout;
        loop {
            if let Some(text) = self.try_receive()? {
                return Ok(text);
            }
            await_fd(self.stream.as_raw_fd(), PollFlags::POLLIN, limit.saturating_duration_since(Instant::now()))?;
        }
    }
}

/// Starts a TLS session in which neither side is authenticated, and does the handshake.
fn start_anonymous_session(stream: TcpStream) -> Result<sys_tls::Session, RemoteError> {
    start_session("anonymous", |priorities, least| sys_tls::Session::anonymous(stream, priorities, least))
}

/// Creates a TLS session with `make` and does the handshake within `HANDSHAKE_TIMEOUT`. `make` gets the priorities and
/// the minimum prime size from the environment. `kind` is only for the log.
fn start_session(
    kind: &str,
    make: impl FnOnce(&str, u32) -> Result<sys_tls::Session, sys_tls::TlsError>,
) -> Result<sys_tls::Session, RemoteError> {
    let priorities = sys_tls::priorities();
    let mut session = make(&priorities, sys_tls::min_prime_bits()).map_err(|error| {
        let rc = error.0;
        let text = format!("Could not initialize {kind} TLS client session: {error} | rc={rc} priority='{priorities}'");
        crate::log!(Error, c"pcmk__new_tls_session", "{text}");
        RemoteError::TlsFailed
    })?;
    let limit = Instant::now() + HANDSHAKE_TIMEOUT;
    loop {
        match session.handshake() {
            Ok(()) => return Ok(session),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let rest = limit.saturating_duration_since(Instant::now());
                await_fd(session.as_raw_fd(), PollFlags::POLLIN, rest).map_err(|_| RemoteError::TlsFailed)?;
            }
            Err(error) => {
                crate::log!(Info, c"pcmk__tls_client_handshake", "TLS handshake failed: {error}");
                return Err(RemoteError::TlsFailed);
            }
        }
    }
}

/// Waits until a descriptor is ready or has an error. Returns `ETIME` after the timeout.
fn await_fd(fd: RawFd, events: PollFlags, timeout: Duration) -> Result<(), Errno> {
    let limit = Instant::now() + timeout;
    loop {
        let rest = limit.saturating_duration_since(Instant::now());
        let poll_timeout = PollTimeout::try_from(rest).unwrap_or(PollTimeout::MAX);
        // SAFETY: the caller's stream owns the descriptor and keeps it open meanwhile
        let mut fds = [PollFd::new(unsafe { BorrowedFd::borrow_raw(fd) }, events)];
        match poll(&mut fds, poll_timeout) {
            Ok(0) if Instant::now() >= limit => return Err(Errno::ETIME),
            Ok(0) | Err(Errno::EINTR) => {}
            Ok(_) => return Ok(()),
            Err(errno) => return Err(errno),
        }
    }
}
