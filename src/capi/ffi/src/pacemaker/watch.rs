//! Watches a descriptor in the GLib main loop.

use super::guarded;
use crate::c_callback;
use glib_sys::{G_IO_ERR, G_IO_HUP, G_IO_IN, G_IO_NVAL, GFALSE, GIOCondition, GTRUE, gboolean, gpointer};
use std::{
    cell::Cell,
    ffi::{c_int, c_uint},
    os::fd::RawFd,
    rc::Rc,
};

/// The recipient of a descriptor's events.
pub trait Watched {
    /// Handles input. `live` becomes false when the watch is dropped. Returns whether to continue.
    fn readable(&self, live: &Cell<bool>) -> bool;
    /// Handles the end of a watch that was not dropped: the peer has disconnected, or [`Watched::readable`] returned false.
    fn ended(&self);
}

/// A watch on a descriptor while the caller runs a main loop. It ends on drop.
#[derive(Debug)]
pub struct Watch {
    source: c_uint,
    live: Rc<Cell<bool>>,
}

/// The data that GLib keeps for a [`Watch`].
struct Source {
    watched: Rc<dyn Watched>,
    live: Rc<Cell<bool>>,
}

impl Watch {
    /// Watches a descriptor, which must stay open as long as the watch exists.
    #[must_use]
    pub fn new(fd: RawFd, watched: Rc<dyn Watched>) -> Watch {
        let live = Rc::new(Cell::new(true));
        let data = Box::into_raw(Box::new(Source { watched, live: Rc::clone(&live) }));
        let conditions = G_IO_IN | G_IO_HUP | G_IO_NVAL | G_IO_ERR;
        let priority = glib_sys::G_PRIORITY_HIGH;
        let on_event = c_callback!(on_event, fn(c_int, GIOCondition, gpointer) -> gboolean);
        let free_source = c_callback!(free_source, fn(gpointer));
        // SAFETY: g_unix_fd_add_full(): the data lives until `free_source`, which the source calls once
        let source = unsafe {
            glib_unix_sys::g_unix_fd_add_full(priority, fd, conditions, Some(on_event), data.cast(), Some(free_source))
        };
        Watch { source, live }
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if self.live.replace(false) {
            // SAFETY: g_source_remove(): a source that was added and, because it is live, not removed yet
            unsafe { glib_sys::g_source_remove(self.source) };
        }
    }
}

/// Passes input to [`Watched::readable`]. Makes GLib remove the source if that returns false, the watch was dropped, or
/// the descriptor has a hang-up or an error.
unsafe extern "C-unwind" fn on_event(_fd: c_int, condition: GIOCondition, data: gpointer) -> gboolean {
    guarded(GFALSE, || {
        // SAFETY: the source's own data, which exists as long as it runs
        let source = unsafe { &*data.cast::<Source>() };
        let (watched, live) = (Rc::clone(&source.watched), Rc::clone(&source.live));
        let more = condition & G_IO_IN == 0 || watched.readable(&live);
        if live.get() && more && condition & (G_IO_HUP | G_IO_ERR | G_IO_NVAL) == 0 { GTRUE } else { GFALSE }
    })
}

/// Frees a source's data when GLib destroys the source. Calls [`Watched::ended`] unless the watch was dropped.
unsafe extern "C-unwind" fn free_source(data: gpointer) {
    guarded((), || {
        // SAFETY: created by `Watch::new`; the source calls this once
        let source = unsafe { Box::from_raw(data.cast::<Source>()) };
        if source.live.replace(false) {
            source.watched.ended();
        }
    });
}
