//! Fills a caller's buffer with a membership, and calls the callback for tracking.

use crate::types::{CNotification, Change, Error, OK, TrackCallback};
use capi_ffi::call;
use core_heartbeat_messages::client::ccm::{NamedMember, Snapshot};
use std::ffi::{c_uint, c_ulong};

/// The nodes that a notification lists, with the bits of `SA_TRACK_*`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The members, all as unchanged.
    Current = 1,
    /// The members, and the nodes that have left.
    Changes = 2,
    /// The nodes that have joined or left.
    ChangesOnly = 4,
}

impl Scope {
    pub(crate) fn is_in(self, flags: u8) -> bool {
        flags & self as u8 != 0
    }

    /// Returns the nodes of this scope.
    pub(crate) fn select(self, snapshot: &Snapshot) -> impl Iterator<Item = (&NamedMember, Change)> {
        let has_changes = self != Scope::Current;
        let present = if self == Scope::ChangesOnly { &snapshot.joined } else { &snapshot.members };
        let change =
            move |node| if has_changes && snapshot.joined.contains(node) { Change::Joined } else { Change::None };
        let left = snapshot.left.iter().filter(move |_| has_changes).map(|node| (node, Change::Left));
        present.iter().map(move |node| (node, change(node))).chain(left)
    }
}

/// A caller's buffer and the function that reads it.
#[derive(Clone, Copy)]
pub(crate) struct Listener {
    callback: TrackCallback,
    buffer: *mut CNotification,
    capacity: c_ulong,
}

// SAFETY: `ais_membership.h` lends the buffer to whichever thread dispatches
unsafe impl Send for Listener {}

impl Listener {
    /// Creates a listener.
    ///
    /// # Safety
    /// While the listener is used, `callback` can be called, and `buffer` is valid for writes of `capacity` items.
    pub(crate) unsafe fn new(callback: TrackCallback, buffer: *mut CNotification, capacity: c_ulong) -> Listener {
        Listener { callback, buffer, capacity }
    }

    /// Reports a membership. A buffer that is too small stays as it is.
    pub(crate) fn notify(self, scope: Scope, snapshot: &Snapshot) {
        let needed = scope.select(snapshot).count() as c_ulong;
        let error = if needed > self.capacity { Error::NoSpace as c_uint } else { OK };
        if error == OK {
            for (index, (node, change)) in scope.select(snapshot).enumerate() {
                // SAFETY: the contract of `new`; the index is below the capacity
                unsafe { self.buffer.add(index).write(CNotification::new(node, change)) };
            }
        }
        let items = needed.min(self.capacity);
        let members = snapshot.members.len() as c_ulong;
        // SAFETY: the contract of `new`
        call(|| unsafe { (self.callback)(self.buffer, items, members, snapshot.instance.into(), error) });
    }
}
