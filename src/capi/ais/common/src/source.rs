//! What a library needs to dispatch callbacks.

use core_types::CsError;
use std::os::fd::RawFd;

/// The origin of a session's callbacks: aisd, or timers.
pub trait Source: Sized {
    /// The cause of a callback.
    type Event;

    /// Creates the source of a new session.
    fn open() -> Result<Self, CsError>;
    /// Returns the descriptor that is readable while events wait, and after [`Source::close`].
    fn fd(&self) -> RawFd;
    /// Handles the next event. Returns false if none is waiting.
    fn deliver_next(&self, deliver: impl FnOnce(Self::Event)) -> Result<bool, CsError>;
    /// Releases all that the session has, while other threads may still use it.
    fn close(&self);
}
