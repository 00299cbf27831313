//! Waits for descriptors and timers in the event loop, and limits the number of connecting clients.

mod gate;

pub use gate::{AdmissionGate, HANDSHAKE_TIMEOUT, HandshakeSlot};
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd, RawFd};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::Interest;
use tokio::io::unix::{AsyncFd, AsyncFdReadyGuard};

/// Sleeps until a state machine's next timer expires in `wait`. Never returns for `None`, which means no timer.
pub async fn sleep_for(wait: Option<Duration>) {
    match wait {
        Some(wait) => tokio::time::sleep(wait).await,
        None => std::future::pending().await,
    }
}

/// Reports when a descriptor becomes readable. It keeps the descriptor open.
#[derive(Debug)]
pub struct Readable(AsyncFd<Arc<OwnedFd>>);

impl Readable {
    /// Registers a duplicate of a descriptor. Call this within the event loop.
    pub fn of(fd: impl AsFd) -> io::Result<Readable> {
        Readable::shared(Arc::new(fd.as_fd().try_clone_to_owned()?))
    }

    /// Registers a descriptor without using another one. Fails while it is registered already.
    pub fn shared(fd: Arc<OwnedFd>) -> io::Result<Readable> {
        // SAFETY: an owned descriptor stays open and the same as long as the AsyncFd has it
        let registered = unsafe { AsyncFd::register_with_interest(fd, Interest::READABLE) };
        Ok(Readable(registered.map_err(io::Error::from)?))
    }

    /// Waits until the descriptor is readable or its other end is closed. Call `clear_ready` on the result once all data are
    /// read.
    pub async fn ready(&self) -> io::Result<AsyncFdReadyGuard<'_, Arc<OwnedFd>>> {
        self.0.readable().await
    }
}

impl AsRawFd for Readable {
    /// Returns the registered descriptor.
    fn as_raw_fd(&self) -> RawFd {
        self.0.as_raw_fd()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn a_pipe_becomes_readable_when_written_to() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let (reader, mut writer) = io::pipe().unwrap();
            let readable = Readable::of(&reader).unwrap();
            let wait = std::time::Duration::from_millis(20);
            assert!(tokio::time::timeout(wait, readable.ready()).await.is_err());
            writer.write_all(b"x").unwrap();
            readable.ready().await.unwrap().clear_ready();
        });
    }
}
