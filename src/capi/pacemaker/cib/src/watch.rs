//! Watches a connection's descriptor in the GLib main loop.

use crate::types::Cib;
use std::cell::Cell;
use std::os::fd::RawFd;
use std::ptr::null_mut;
use std::rc::Rc;

/// A descriptor in the main loop. It is removed on drop.
pub(crate) struct Watch {
    watched: Rc<Watched>,
    _source: capi_ffi::pacemaker::Watch,
}

/// The connection of a descriptor, and its handlers.
pub(crate) struct Watched {
    /// Null once the connection has ended, because the `cib_t` may be freed then.
    cib: Cell<*mut Cib>,
    ready: Box<Ready>,
    lost: unsafe fn(*mut Cib),
}

/// A function that handles input. Returns whether the connection is still open.
pub(crate) type Ready = dyn Fn(&Watched) -> bool;

impl Watched {
    /// Returns the live connection, or null if it has ended.
    pub(crate) fn cib(&self) -> *mut Cib {
        self.cib.get()
    }

    /// Returns whether the connection is still watched. After that, the `cib_t` may have been freed.
    pub(crate) fn is_live(&self) -> bool {
        !self.cib.get().is_null()
    }
}

impl capi_ffi::pacemaker::Watched for Watched {
    fn readable(&self, _live: &Cell<bool>) -> bool {
        (self.ready)(self)
    }

    fn ended(&self) {
        let cib = self.cib.replace(null_mut());
        if !cib.is_null() {
            // SAFETY: live: the watch is dropped before the `cib_t` is freed
            unsafe { (self.lost)(cib) };
        }
    }
}

impl Watch {
    /// Watches a connection's descriptor. Both must stay valid until this object is dropped or `lost` is called, which happens
    /// when the connection ends on its own.
    pub(crate) fn new(cib: *mut Cib, fd: RawFd, ready: Box<Ready>, lost: unsafe fn(*mut Cib)) -> Watch {
        let watched = Rc::new(Watched { cib: Cell::new(cib), ready, lost });
        let source = capi_ffi::pacemaker::Watch::new(fd, Rc::clone(&watched) as Rc<dyn capi_ffi::pacemaker::Watched>);
        Watch { watched, _source: source }
    }

    /// Returns the connection and its handlers, for callers outside the main loop.
    pub(crate) fn watched(&self) -> Rc<Watched> {
        Rc::clone(&self.watched)
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.watched.cib.set(null_mut());
    }
}
