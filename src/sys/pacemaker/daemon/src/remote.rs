//! A connection to another host, for tasks of the event loop.

use crate::Logger;
use core_ipc::{REMOTE_HEADER_SIZE, RemoteError, StreamDecoder};
use core_types::Level;
use core_values::{DateTime, Notation};
use nix::sys::socket::{setsockopt, sockopt};
use std::cell::RefCell;
use std::io::{self, Read, Write};
use std::net;
use sys_tls::{Session, Stream, TlsError};
use tokio::io::Interest;
use tokio::net::TcpStream;

/// Number of bytes to read at a time: the size of a TLS record.
const READ_SIZE: usize = 16 << 10;
/// Seconds before a certificate's expiry from which on each connection logs a warning.
const EXPIRY_NOTICE: i64 = 30 * 24 * 60 * 60;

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
pub struct RemoteLink {
    /// Duplicate of the socket that reports when it is ready.
    ready: TcpStream,
    stream: RefCell<Stream>,
}

impl RemoteLink {
    /// Creates a link without encryption.
    ///
    /// # Errors
    /// The socket cannot be used.
    pub fn clear(stream: TcpStream) -> io::Result<RemoteLink> {
        RemoteLink::new(stream, |stream| Ok(Stream::Clear(stream)))
    }

    /// Creates a link with a TLS session, which needs a [`handshake`](RemoteLink::handshake). `session` makes it for the stream.
    ///
    /// # Errors
    /// The socket cannot be used, or there is no session.
    pub fn encrypted(
        stream: TcpStream,
        session: impl FnOnce(net::TcpStream) -> Result<Session, TlsError>,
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
        Ok(RemoteLink { ready, stream: RefCell::new(wrap(stream)?) })
    }

    /// Completes the TLS handshake.
    ///
    /// # Errors
    /// The connection is lost, or the other host refuses the session.
    pub async fn handshake(&self) -> io::Result<()> {
        // a client sends first
        self.when_ready(Interest::READABLE | Interest::WRITABLE, Stream::handshake).await
    }

    /// Logs a warning if the handshake has used a certificate of this host that expires soon.
    pub fn warn_of_expiry(&self, logger: &Logger) {
        if let Stream::Tls(session) = &*self.stream.borrow()
            && let Some(expiry) = session.certificate_expiry()
            && let Some(text) = describe_expiry(expiry.cast_signed(), sys_cib::now().timestamp())
        {
            logger.log(Level::Warning, "pcmk__tls_check_cert_expiration", &text);
        }
    }

    /// Performs an operation when the socket is ready. Repeats it while it would block or is interrupted.
    async fn when_ready<T>(
        &self,
        interest: Interest,
        mut operation: impl FnMut(&mut Stream) -> io::Result<T>,
    ) -> io::Result<T> {
        loop {
            match self.ready.async_io(interest, || operation(&mut self.stream.borrow_mut())).await {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                outcome => return outcome,
            }
        }
    }

    /// Waits for data and appends up to [`READ_SIZE`] bytes to `incoming`. [`Ended::Closed`] at the end of the stream.
    async fn read_into(&self, incoming: &mut StreamDecoder) -> Result<(), Ended> {
        let mut buffer = [0; READ_SIZE];
        match self.when_ready(Interest::READABLE, |stream| stream.read(&mut buffer)).await? {
            0 => Err(Ended::Closed),
            count => {
                incoming.push(&buffer[..count]);
                Ok(())
            }
        }
    }

    /// Waits for the next message.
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

    /// Sends an encoded message.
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

/// Returns the warning about a certificate, or `None` if it is too early for one. Times are seconds since 1970.
fn describe_expiry(expiry: i64, now: i64) -> Option<String> {
    let time = DateTime::from_timestamp(expiry).text(Notation::Calendar);
    (expiry - now <= EXPIRY_NOTICE).then(|| format!("TLS certificate will expire on: {time}"))
}

#[cfg(test)]
mod tests {
    use super::describe_expiry;

    #[test]
    fn warnings_begin_30_days_before_a_certificate_expires() {
        assert_eq!(describe_expiry(2_592_001, 0), None);
        assert_eq!(describe_expiry(2_592_001, 1).unwrap(), "TLS certificate will expire on: 1970-01-31 00:00:01Z");
    }
}
