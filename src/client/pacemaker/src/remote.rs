//! Connects to a daemon of pacemaker on another host, over TCP or TLS.
//!
//! Counterpart: the client's part of `lib/common/remote.c` (2.1.5).

use crate::stream::{Security, Stream, handshake, protect};
use core_ipc::{REMOTE_HEADER_SIZE, StreamDecoder, encode_remote};
use core_types::{Level, LogLine};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{AddressFamily, SockFlag, SockType, SockaddrStorage, connect, socket};
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::os::fd::{AsFd, AsRawFd, RawFd};
use std::time::{Duration, Instant};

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

/// Whether [`connect_tcp`] blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Connect {
    /// It returns a connected stream.
    Wait,
    /// It only starts to connect. The stream becomes writable at the end, and [`TcpStream::take_error`] has the result.
    Start,
}

/// Receives the details of failures.
pub type Log = fn(LogLine);

/// A connection to a daemon on another host.
#[derive(Debug)]
pub struct Remote {
    stream: Stream,
    incoming: StreamDecoder,
    sent: u64,
    log: Log,
}

impl Remote {
    /// Connects to a server. Blocks until the handshake has ended.
    ///
    /// # Errors
    /// [`RemoteError`]; the log has the details.
    pub fn connect(server: &str, port: i32, security: Security<'_>, log: Log) -> Result<Remote, RemoteError> {
        Remote::over(connect_tcp(server, port, Connect::Wait, log)?, security, log)
    }

    /// Does the same as [`Remote::connect`] with a stream that is connected.
    ///
    /// # Errors
    /// [`RemoteError`]; the log has the details.
    pub fn over(stream: TcpStream, security: Security<'_>, log: Log) -> Result<Remote, RemoteError> {
        stream.set_nonblocking(true).map_err(|_| RemoteError::Unreachable)?;
        let mut stream = protect(stream, security).map_err(|reason| {
            log(LogLine::new(Level::Error, "pcmk__new_tls_session", reason));
            RemoteError::TlsFailed
        })?;
        shake_hands(&mut stream, log)?;
        Ok(Remote { stream, incoming: StreamDecoder::default(), sent: 0, log })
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
        const FUNCTION: &str = "pcmk__remote_send_xml";
        while !rest.is_empty() {
            match self.stream.write(rest) {
                Ok(written) => rest = &rest[written..],
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    await_fd(&self.stream, PollFlags::POLLOUT, SEND_TIMEOUT)?;
                }
                Err(error) => {
                    (self.log)(LogLine::new(Level::Error, FUNCTION, format!("Could not send remote message: {error}")));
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
        const FUNCTION: &str = "pcmk__read_remote_message";
        let mut piece = vec![0; READ_SIZE];
        loop {
            let next = self.incoming.next_text().map_err(|error| {
                (self.log)(LogLine::new(Level::Error, FUNCTION, error.to_string()));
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
                    (self.log)(LogLine::new(Level::Debug, FUNCTION, format!("Error receiving remote data: {error}")));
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
            await_fd(&self.stream, PollFlags::POLLIN, limit.saturating_duration_since(Instant::now()))?;
        }
    }
}

/// Connects to the first of a server's addresses that does not fail. Resolving the name always blocks.
///
/// # Errors
/// [`RemoteError::Unreachable`]; the log has the details.
pub fn connect_tcp(server: &str, port: i32, mode: Connect, log: Log) -> Result<TcpStream, RemoteError> {
    const FUNCTION: &str = "pcmk__connect_remote";
    let port = u16::try_from(port).map_err(|_| RemoteError::Unreachable)?;
    let mut addresses = (server, port).to_socket_addrs().map_err(|error| {
        log(LogLine::new(Level::Error, FUNCTION, format!("Unable to get IP address info for {server}: {error}")));
        RemoteError::Unreachable
    })?;
    let attempt = |address: SocketAddr| {
        log(LogLine::new(Level::Info, FUNCTION, format!("Attempting remote connection to {}:{port}", address.ip())));
        let stream = match mode {
            Connect::Wait => TcpStream::connect(address),
            Connect::Start => start_connecting(address),
        };
        let report = |error: &io::Error| format!("Could not connect socket: {error}");
        stream.inspect_err(|error| log(LogLine::new(Level::Warning, FUNCTION, report(error)))).ok()
    };
    addresses.find_map(attempt).ok_or(RemoteError::Unreachable)
}

/// Returns a socket that does not block and is connecting to an address.
fn start_connecting(address: SocketAddr) -> io::Result<TcpStream> {
    let family = if address.is_ipv4() { AddressFamily::Inet } else { AddressFamily::Inet6 };
    let socket = socket(family, SockType::Stream, SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC, None)?;
    match connect(socket.as_raw_fd(), &SockaddrStorage::from(address)) {
        Ok(()) | Err(Errno::EINPROGRESS) => Ok(socket.into()),
        Err(errno) => Err(errno.into()),
    }
}

/// Does the handshake within `HANDSHAKE_TIMEOUT`.
fn shake_hands(stream: &mut Stream, log: Log) -> Result<(), RemoteError> {
    let limit = Instant::now() + HANDSHAKE_TIMEOUT;
    loop {
        match handshake(stream) {
            Ok(()) => return Ok(()),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let rest = limit.saturating_duration_since(Instant::now());
                await_fd(stream, PollFlags::POLLIN, rest).map_err(|_| RemoteError::TlsFailed)?;
            }
            Err(error) => {
                log(LogLine::new(Level::Info, "pcmk__tls_client_handshake", format!("TLS handshake failed: {error}")));
                return Err(RemoteError::TlsFailed);
            }
        }
    }
}

/// Waits until a descriptor is ready or has an error. Returns `ETIME` after the timeout.
fn await_fd(stream: &Stream, events: PollFlags, timeout: Duration) -> Result<(), Errno> {
    let limit = Instant::now() + timeout;
    loop {
        let rest = limit.saturating_duration_since(Instant::now());
        let poll_timeout = PollTimeout::try_from(rest).unwrap_or(PollTimeout::MAX);
        let mut fds = [PollFd::new(stream.as_fd(), events)];
        match poll(&mut fds, poll_timeout) {
            Ok(0) if Instant::now() >= limit => return Err(Errno::ETIME),
            Ok(0) | Err(Errno::EINTR) => {}
            Ok(_) => return Ok(()),
            Err(errno) => return Err(errno),
        }
    }
}
