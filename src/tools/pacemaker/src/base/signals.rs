//! Signals for a tool that must tidy up before it ends.

use super::{Explain, Outcome};
use nix::sys::{
    signal::{SigSet, Signal},
    signalfd::{SfdFlags, SignalFd},
};
use std::os::fd::{AsFd, BorrowedFd};

/// The signals that have arrived.
pub(crate) struct Signals(SignalFd);

impl Signals {
    /// Keeps the signals that end a program, and these others, from having their effect.
    pub(crate) fn catch(others: &[Signal]) -> Outcome<Signals> {
        let set: SigSet =
            [Signal::SIGHUP, Signal::SIGINT, Signal::SIGQUIT, Signal::SIGTERM].iter().chain(others).copied().collect();
        let caught = set
            .thread_block()
            .and_then(|()| SignalFd::with_flags(&set, SfdFlags::SFD_NONBLOCK | SfdFlags::SFD_CLOEXEC));
        caught.map(Signals).or_fail("Could not handle signals")
    }

    /// Returns the next signal, and does not wait.
    pub(crate) fn take(&self) -> Option<Signal> {
        Signal::try_from(self.0.read_signal().ok()??.ssi_signo.cast_signed()).ok()
    }
}

impl AsFd for Signals {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}
