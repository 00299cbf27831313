//! The state behind a token.

use crate::membership::Delivery;
use capi_ffi::{Guard, Lock};
use core_heartbeat_messages::client::ccm::Tracker;
use heartbeat_client::ccm::{Connection, FIRST_TIMEOUT};
use std::{ffi::c_void, io, os::fd::RawFd, time::Instant};

/// A pointer to an `oc_ev_callback_t`.
pub(crate) type Callback =
    Option<unsafe extern "C-unwind" fn(event: u32, cookie: *mut c_void, size: usize, data: *const c_void)>;

/// A token. It has a subscription from its first callback until it loses the daemon.
#[derive(Default)]
pub(crate) struct Client(Lock<Option<Subscription>>);

impl Client {
    pub(crate) fn subscription(&self) -> Guard<'_, Option<Subscription>> {
        self.0.lock()
    }

    /// Returns the next event that has arrived, with its callback. Ends the subscription if the daemon is gone.
    pub(crate) fn next_event(&self) -> Option<(Callback, Delivery)> {
        let mut slot = self.subscription();
        let subscription = slot.as_mut()?;
        let Ok(delivery) = subscription.receive() else {
            *slot = None;
            return None;
        };
        Some((subscription.callback, delivery?))
    }
}

/// A token's interest in memberships.
#[derive(Default)]
pub(crate) struct Subscription {
    callback: Callback,
    tracker: Tracker,
    connection: Option<Connection>,
    /// As in the reference, the latest membership stays valid after `oc_ev_callback_done`, until the next one.
    latest: Option<Delivery>,
}

impl Subscription {
    /// Sets the callback and returns the previous one.
    pub(crate) fn replace_callback(&mut self, callback: Callback) -> Callback {
        std::mem::replace(&mut self.callback, callback)
    }

    pub(crate) fn include_inquorate(&mut self) {
        self.tracker.include_inquorate();
    }

    /// Returns the id of the local node, once it is known.
    pub(crate) fn own_id(&self) -> Option<u32> {
        self.tracker.own_id()
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.connection.is_some()
    }

    /// Connects and returns the descriptor. Returns `None` if that fails, or if there is a connection already.
    pub(crate) fn connect(&mut self) -> Option<RawFd> {
        if self.is_connected() {
            return None;
        }
        Some(self.connection.insert(Connection::open().ok()?).descriptor())
    }

    /// Reads an event. Waits only for the daemon's first message, which programs may expect right after they have connected.
    fn receive(&mut self) -> io::Result<Option<Delivery>> {
        let Some(connection) = &mut self.connection else { return Ok(None) };
        if self.tracker.own_id().is_none() {
            connection.wait(Instant::now() + FIRST_TIMEOUT);
        }
        let Some(event) = connection.next_event(&mut self.tracker)? else { return Ok(None) };
        self.latest = Some(Delivery::new(&event, self.latest.take()));
        Ok(self.latest.clone())
    }
}
