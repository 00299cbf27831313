//! Waits in the main loop for a TCP connection that is being made.

use capi_ffi::pacemaker::{Priority, Source};
use std::ffi::c_int;
use std::net::TcpStream;
use std::os::fd::AsFd;
use std::rc::Rc;

/// Shortest timeout in milliseconds. Callers of the reference rely on it, which first checks a connection after this time.
const TIMEOUT_MIN: c_int = 500;

/// A connection that is being made. Dropping it stops the attempt without a callback.
pub(crate) struct Connecting {
    // dropped in this order: the sources end before the stream is closed
    _writable: Source,
    _timer: Source,
    stream: TcpStream,
}

impl Connecting {
    /// Calls `ended` when the connection is made, has failed, or has taken more than `timeout` milliseconds. `ended` must drop
    /// this object or call [`Connecting::finish`].
    pub(crate) fn new(stream: TcpStream, timeout: c_int, ended: impl Fn() + 'static) -> Connecting {
        let ended = Rc::new(ended);
        let timed_out = Rc::clone(&ended);
        let writable = Source::writable(stream.as_fd(), Priority::Normal, move || {
            ended();
            false
        });
        let timer = Source::after(timeout.max(TIMEOUT_MIN).cast_unsigned(), move || timed_out());
        Connecting { _writable: writable, _timer: timer, stream }
    }

    /// Returns the connected stream, or an errno.
    pub(crate) fn finish(self) -> Result<TcpStream, c_int> {
        match self.stream.take_error() {
            Ok(Some(error)) | Err(error) => Err(error.raw_os_error().unwrap_or(libc::EIO)),
            Ok(None) if self.stream.peer_addr().is_err() => Err(libc::ETIMEDOUT),
            Ok(None) => Ok(self.stream),
        }
    }
}
