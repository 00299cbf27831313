//! A connection between hosts over plain TCP or TLS.

use crate::Session;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, RawFd};

/// Returns the minimum length of a prime in bits, as set in the environment (`PCMK_dh_min_bits`), or 0.
#[must_use]
pub fn min_prime_bits() -> u32 {
    std::env::var("PCMK_dh_min_bits").ok().and_then(|bits| bits.parse().ok()).unwrap_or(0)
}

/// A connection between hosts.
#[derive(Debug)]
pub enum Stream {
    /// Plain TCP, which every host on the path can read.
    Clear(TcpStream),
    /// A TLS session, which begins with its handshake.
    Tls(Session),
}

impl Stream {
    /// Continues a session's handshake. Does nothing without TLS.
    ///
    /// # Errors
    /// As [`Session::handshake`].
    pub fn handshake(&mut self) -> io::Result<()> {
        match self {
            Stream::Clear(_) => Ok(()),
            Stream::Tls(session) => session.handshake(),
        }
    }
}

impl Read for Stream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Stream::Clear(stream) => stream.read(buffer),
            Stream::Tls(session) => session.read(buffer),
        }
    }
}

impl Write for Stream {
    /// As for a [`Session`]: after [`io::ErrorKind::WouldBlock`], the next write must have the same bytes.
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Stream::Clear(stream) => stream.write(bytes),
            Stream::Tls(session) => session.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl AsFd for Stream {
    fn as_fd(&self) -> BorrowedFd<'_> {
        match self {
            Stream::Clear(stream) => stream.as_fd(),
            Stream::Tls(session) => session.stream.as_fd(),
        }
    }
}

impl AsRawFd for Stream {
    fn as_raw_fd(&self) -> RawFd {
        self.as_fd().as_raw_fd()
    }
}
