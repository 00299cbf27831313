//! The state behind a handle. No lock is held during a callback, so it may call every function.

use crate::tracking::{Listener, Scope};
use crate::types::{CCallbacks, Error};
use capi_ffi::Lock;
use core_heartbeat_messages::client::ccm::{EventKind, Snapshot, Tracker};
use heartbeat_client::ccm::{Connection, FIRST_TIMEOUT};
use std::sync::Arc;
use std::{os::fd::RawFd, time::Instant};

/// The membership that any handle has read last, for the function that takes no handle.
static LATEST: Lock<Option<Arc<Snapshot>>> = Lock::new(None);

/// Returns the membership that any handle has read last.
pub(crate) fn latest() -> Option<Arc<Snapshot>> {
    LATEST.lock().clone()
}

/// A handle.
pub(crate) struct Session {
    callbacks: CCallbacks,
    state: Lock<State>,
}

struct State {
    connection: Connection,
    tracker: Tracker,
    snapshot: Option<Arc<Snapshot>>,
    tracking: Option<(Scope, Listener)>,
}

impl State {
    /// Returns the next membership that differs from the last one, or `None` if none has arrived.
    fn next_change(&mut self) -> Result<Option<Arc<Snapshot>>, Error> {
        while let Some(event) = self.connection.next_event(&mut self.tracker).map_err(|_| Error::Library)? {
            self.snapshot.clone_from(&event.snapshot);
            LATEST.lock().clone_from(&event.snapshot);
            match event.kind {
                EventKind::Quorate | EventKind::Inquorate => return Ok(event.snapshot),
                EventKind::Evicted => return Err(Error::Library),
                EventKind::InFlux | EventKind::Restored => {}
            }
        }
        Ok(None)
    }
}

impl Session {
    /// Connects, and waits for the first membership.
    pub(crate) fn open(callbacks: CCallbacks) -> Result<Session, Error> {
        let connection = Connection::open().map_err(|_| Error::Library)?;
        let mut state = State { connection, tracker: Tracker::default(), snapshot: None, tracking: None };
        state.tracker.include_inquorate();
        let deadline = Instant::now() + FIRST_TIMEOUT;
        while state.next_change()?.is_none() {
            if !state.connection.wait(deadline) {
                return Err(Error::Timeout);
            }
        }
        Ok(Session { callbacks, state: Lock::new(state) })
    }

    pub(crate) fn callbacks(&self) -> CCallbacks {
        self.callbacks
    }

    pub(crate) fn descriptor(&self) -> RawFd {
        self.state.lock().connection.descriptor()
    }

    /// Returns the membership that this handle has read last. `None` after an eviction.
    pub(crate) fn snapshot(&self) -> Option<Arc<Snapshot>> {
        self.state.lock().snapshot.clone()
    }

    /// Replaces the tracking with what `flags` ask for.
    pub(crate) fn start_tracking(&self, flags: u8, listener: Listener) -> Result<(), Error> {
        let scope = [Scope::Changes, Scope::ChangesOnly].into_iter().find(|scope| scope.is_in(flags));
        self.state.lock().tracking = scope.map(|scope| (scope, listener));
        if Scope::Current.is_in(flags) {
            listener.notify(Scope::Current, &*self.snapshot().ok_or(Error::Library)?);
        }
        Ok(())
    }

    pub(crate) fn stop_tracking(&self) {
        self.state.lock().tracking = None;
    }

    /// Reports each change that has arrived.
    pub(crate) fn dispatch(&self) -> Result<(), Error> {
        while !capi_ffi::is_unwinding() {
            let mut state = self.state.lock();
            let Some(snapshot) = state.next_change()? else { break };
            let tracking = state.tracking;
            drop(state);
            if let Some((scope, listener)) = tracking {
                listener.notify(scope, &snapshot);
            }
        }
        Ok(())
    }
}
