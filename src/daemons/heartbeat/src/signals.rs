//! The daemon's signals. Between two runs they are blocked, so that none is lost or ends a daemon whose groups are running.

use nix::sys::signal::{SigSet, Signal, raise};
use std::{future::poll_fn, io, task::Poll, time::Duration};
use tokio::signal::unix::{self, SignalKind};

const HANDLED: [Signal; 5] = [Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP, Signal::SIGUSR1, Signal::SIGUSR2];

/// Any wait makes the runtime collect the signals that have been caught.
const SHORTEST_WAIT: Duration = Duration::from_millis(1);

/// Blocks the signals in this thread, and in those that it starts.
pub(crate) fn block() {
    SigSet::from_iter(HANDLED).thread_block().expect("a valid set");
}

/// The handlers of one run. All other threads must block the signals.
pub(crate) struct Signals(Vec<(Signal, unix::Signal)>);

impl Signals {
    /// Installs the handlers, and then lets the pending signals in.
    pub(crate) fn catch() -> io::Result<Signals> {
        let install = |signal| Ok((signal, unix::signal(SignalKind::from_raw(signal as i32))?));
        let handlers = HANDLED.into_iter().map(install).collect::<io::Result<_>>()?;
        SigSet::all().thread_unblock()?;
        Ok(Signals(handlers))
    }

    /// Waits for a signal.
    pub(crate) async fn next(&mut self) -> Signal {
        poll_fn(|context| {
            let caught = self
                .0
                .iter_mut()
                .find_map(|(signal, handler)| handler.poll_recv(context).is_ready().then_some(*signal));
            caught.map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }

    /// Blocks the signals, and leaves those that this run has caught but not handled pending for the next.
    pub(crate) async fn pass_on(mut self) {
        block();
        while let Ok(signal) = tokio::time::timeout(SHORTEST_WAIT, self.next()).await {
            raise(signal).expect("a valid signal");
        }
    }
}
