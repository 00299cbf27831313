//! A connection to another host, for tasks of the event loop.

use crate::stream::{self, Stream};
use core_ipc::{REMOTE_HEADER_SIZE, RemoteError, StreamDecoder};
use nix::sys::socket::{setsockopt, sockopt};
use std::io::{self, Read, Write};
use std::net;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::io::Interest;
use tokio::net::TcpStream;

/// Number of bytes to read at a time: the size of a TLS record.
const READ_SIZE: usize = 16 << 10;

/// The reason why a connection can no longer be read.
#[derive(Debug, thiserror::Error)]
pub enum Ended {
    /// The other host closed the connection.
    #[error("End of remote data encountered")]
    Closed,
    /// The connection is lost.
    #[error("Error receiving remote data: {0}")]
    Lost(#[from] io::Error),
    /// The received data is not a valid message.
    #[error("{0}")]
    NoMessage(#[from] RemoteError),
}

/// A connection to another host.
#[derive(Debug)]
pub struct RemoteLink {
    /// Duplicate of the socket that reports when it is ready.
    ready: TcpStream,
    stream: Mutex<Stream>,
}

impl RemoteLink {
    /// Creates a link without encryption.
    ///
    /// # Errors
    /// The socket cannot be used.
    pub fn clear(stream: TcpStream) -> io::Result<RemoteLink> {
        RemoteLink::new(stream, |stream| Ok(stream::clear(stream)))
    }

    /// Creates a link with a TLS session, which needs a [`handshake`](RemoteLink::handshake). `session` makes it for the stream.
    ///
    /// # Errors
    /// The socket cannot be used, or there is no session.
    #[cfg(feature = "tls")]
    pub fn encrypted(
        stream: TcpStream,
        session: impl FnOnce(net::TcpStream) -> Result<sys_tls::Session, sys_tls::TlsError>,
    ) -> io::Result<RemoteLink> {
        RemoteLink::new(stream, |stream| session(stream).map(Stream::Tls).map_err(io::Error::other))
    }

    /// Creates a link with `TCP_NODELAY` and keep-alive. `wrap` adds TLS to the socket, or leaves it plain.
    fn new(stream: TcpStream, wrap: impl FnOnce(net::TcpStream) -> io::Result<Stream>) -> io::Result<RemoteLink> {
        stream.set_nodelay(true)?;
        // detects hosts that disappeared without closing the connection
        setsockopt(&stream, sockopt::KeepAlive, &true)?;
        let stream = stream.into_std()?;
        let ready = TcpStream::from_std(stream.try_clone()?)?;
        Ok(RemoteLink { ready, stream: Mutex::new(wrap(stream)?) })
    }

    /// Completes the TLS handshake. If the future is dropped, another call continues it.
    ///
    /// # Errors
    /// The connection is lost, or the other host refuses the session.
    pub async fn handshake(&self) -> io::Result<()> {
        // a client sends first
        self.when_ready(Interest::READABLE | Interest::WRITABLE, stream::handshake).await
    }

    /// Returns when this host's certificate expires, in seconds since 1970; `None` if the handshake has used none.
    #[cfg(feature = "tls")]
    #[must_use]
    pub fn certificate_expiry(&self) -> Option<u64> {
        match &*self.stream() {
            Stream::Tls(session) => session.certificate_expiry(),
            Stream::Clear(_) => None,
        }
    }

    fn stream(&self) -> MutexGuard<'_, Stream> {
        self.stream.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Performs an operation when the socket is ready. Repeats it while it would block or is interrupted.
    async fn when_ready<T>(
        &self,
        interest: Interest,
        mut operation: impl FnMut(&mut Stream) -> io::Result<T>,
    ) -> io::Result<T> {
        loop {
            match self.ready.async_io(interest, || operation(&mut self.stream())).await {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                outcome => return outcome,
            }
        }
    }

    /// Waits for data and appends up to [`READ_SIZE`] bytes to `incoming`. [`Ended::Closed`] at the end of the stream.
    async fn read_into(&self, incoming: &mut StreamDecoder) -> Result<(), Ended> {
        let mut buffer = vec![0; READ_SIZE];
        match self.when_ready(Interest::READABLE, |stream| stream.read(&mut buffer)).await? {
            0 => Err(Ended::Closed),
            count => {
                incoming.push(&buffer[..count]);
                Ok(())
            }
        }
    }

    /// Waits for the next message. If the future is dropped, `incoming` keeps what has arrived.
    ///
    /// # Errors
    /// See [`Ended`].
    pub async fn receive(&self, incoming: &mut StreamDecoder) -> Result<String, Ended> {
        loop {
            if let Some(text) = incoming.next_text()? {
                return Ok(text);
            }
            self.read_into(incoming).await?;
        }
    }

    /// Waits until the socket has room for data.
    pub(super) async fn await_room(&self) -> io::Result<()> {
        self.ready.writable().await
    }

    /// Sends an encoded message. If the future is dropped, the message may be cut short, and the link is then useless.
    ///
    /// # Errors
    /// The connection is lost.
    pub async fn send(&self, message: &[u8]) -> io::Result<()> {
        // Separate TLS records: the reference's clients only read the beginning of a common one.
        let (header, text) = message.split_at(message.len().min(REMOTE_HEADER_SIZE));
        for mut unsent in [header, text] {
            while !unsent.is_empty() {
                let written = self.when_ready(Interest::WRITABLE, |stream| stream.write(unsent)).await?;
                unsent = &unsent[written..];
            }
        }
        Ok(())
    }
}
