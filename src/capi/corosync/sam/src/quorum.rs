//! The quorum state of the local node, for a supervisor.

use core_types::CsError;
use corosync_client::{
    Dispatch, EventSource,
    quorum::{Event, Model, Quorum as Service, track},
};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::atomic::{AtomicBool, Ordering};

/// A connection to the quorum service that keeps the latest state.
pub(crate) struct Quorum {
    service: Service,
    quorate: AtomicBool,
}

impl Quorum {
    /// Connects, and waits for the first state.
    pub(crate) fn connect() -> Result<Quorum, CsError> {
        let service = Service::connect_with_model(Model::V0)?;
        service.track_start(track::CHANGES)?;
        let quorum = Quorum { service, quorate: AtomicBool::new(false) };
        quorum.dispatch(Dispatch::One)?;
        Ok(quorum)
    }

    /// Returns the descriptor that is readable when events are waiting.
    pub(crate) fn fd(&self) -> BorrowedFd<'_> {
        self.service.connection().as_fd()
    }

    /// Handles all waiting events. Fails if the daemon has ended.
    pub(crate) fn dispatch_all(&self) -> Result<(), CsError> {
        self.dispatch(Dispatch::All)
    }

    /// Reads events as `flags` selects, and records the quorum state that they report.
    fn dispatch(&self, flags: Dispatch) -> Result<(), CsError> {
        self.service.dispatch(flags, |event| {
            if let Event::Quorum(membership) = event {
                self.quorate.store(membership.is_quorate, Ordering::Relaxed);
            }
        })
    }

    /// Returns whether there is quorum, according to the latest event.
    pub(crate) fn is_quorate(&self) -> bool {
        self.quorate.load(Ordering::Relaxed)
    }
}
