//! Adds sources to the GLib main loop, which the program runs.

use crate::c_callback;
use glib_sys::{
    G_IO_ERR, G_IO_HUP, G_IO_IN, G_IO_OUT, G_SOURCE_CONTINUE, G_SOURCE_REMOVE, GIOCondition, gboolean, gpointer,
};
use std::cell::Cell;
use std::ffi::{c_int, c_uint};
use std::os::fd::{AsRawFd, BorrowedFd, RawFd};
use std::rc::Rc;

/// A source in the main loop. It ends on drop, or when its callback returns false.
#[derive(Debug)]
pub struct Source {
    /// The id of the source, or 0 once it has ended.
    id: Rc<Cell<c_uint>>,
}

/// The priority of a source (`G_PRIORITY_*`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Priority {
    /// The default priority.
    Normal,
    /// Runs only if no other source is ready.
    Low,
}

impl Priority {
    /// Returns GLib's value for the priority.
    fn number(self) -> c_int {
        match self {
            Priority::Normal => glib_sys::G_PRIORITY_DEFAULT,
            Priority::Low => glib_sys::G_PRIORITY_LOW,
        }
    }
}

/// The data that GLib keeps for a source.
struct Callback {
    /// The callback. Gets a descriptor's condition, and returns whether to keep the source.
    call: Box<dyn FnMut(GIOCondition) -> bool>,
    id: Rc<Cell<c_uint>>,
}

impl Source {
    /// Calls `call` when the descriptor is readable or its peer has closed it, until `call` returns false. The source must be
    /// dropped before the descriptor is closed.
    pub fn readable(fd: BorrowedFd<'_>, priority: Priority, call: impl FnMut() -> bool + 'static) -> Source {
        Source::ready(fd, G_IO_IN, priority, call)
    }

    /// Like [`Source::readable`], for a descriptor that accepts data. A socket does so once it is connected.
    pub fn writable(fd: BorrowedFd<'_>, priority: Priority, call: impl FnMut() -> bool + 'static) -> Source {
        Source::ready(fd, G_IO_OUT, priority, call)
    }

    fn ready(
        fd: BorrowedFd<'_>,
        wanted: GIOCondition,
        priority: Priority,
        mut call: impl FnMut() -> bool + 'static,
    ) -> Source {
        Source::descriptor(fd.as_raw_fd(), priority.number(), wanted | G_IO_HUP | G_IO_ERR, move |_| call())
    }

    /// Calls `call` with the descriptor's condition when it has one of `condition`, until `call` returns false. `call` is dropped
    /// when the source ends, but not while it runs.
    pub fn descriptor(
        fd: RawFd,
        priority: c_int,
        condition: GIOCondition,
        call: impl FnMut(GIOCondition) -> bool + 'static,
    ) -> Source {
        let on_descriptor = c_callback!(on_descriptor, fn(c_int, GIOCondition, gpointer) -> gboolean);
        let free_callback = c_callback!(free_callback, fn(gpointer));
        Source::add(Box::new(call), |data| {
            // SAFETY: g_unix_fd_add_full(): the source owns the data until `free_callback`
            unsafe {
                glib_unix_sys::g_unix_fd_add_full(
                    priority,
                    fd,
                    condition,
                    Some(on_descriptor),
                    data,
                    Some(free_callback),
                )
            }
        })
    }

    /// Calls `call` once, after this time.
    pub fn after(milliseconds: u32, call: impl FnOnce() + 'static) -> Source {
        let mut call = Some(call);
        Source::every(milliseconds, move || {
            if let Some(call) = call.take() {
                call();
            }
            false
        })
    }

    /// Calls `call` each time that this time has passed, until it returns false.
    pub fn every(milliseconds: u32, mut call: impl FnMut() -> bool + 'static) -> Source {
        let on_timer = c_callback!(on_timer, fn(gpointer) -> gboolean);
        let free_callback = c_callback!(free_callback, fn(gpointer));
        Source::add(Box::new(move |_| call()), |data| {
            // SAFETY: g_timeout_add_full(): the source owns the data until `free_callback`
            unsafe {
                glib_sys::g_timeout_add_full(
                    Priority::Normal.number(),
                    milliseconds,
                    Some(on_timer),
                    data,
                    Some(free_callback),
                )
            }
        })
    }

    /// Returns whether the source is still in the main loop.
    #[must_use]
    pub fn is_live(&self) -> bool {
        self.id.get() != 0
    }

    /// Passes `call` to `attach` as the data of a GLib source. `attach` creates the source and returns its id.
    fn add(call: Box<dyn FnMut(GIOCondition) -> bool>, attach: impl FnOnce(gpointer) -> c_uint) -> Source {
        let id = Rc::new(Cell::new(0));
        let data = Box::into_raw(Box::new(Callback { call, id: id.clone() }));
        id.set(attach(data.cast()));
        Source { id }
    }
}

impl Drop for Source {
    fn drop(&mut self) {
        let id = self.id.replace(0);
        if id != 0 {
            // SAFETY: g_source_remove(): the source still exists, because its id is not 0
            unsafe { glib_sys::g_source_remove(id) };
        }
    }
}

/// Runs the callback of a timer or descriptor source. Makes GLib remove the source if the callback returns false or
/// panics.
unsafe extern "C-unwind" fn on_descriptor(_fd: c_int, condition: GIOCondition, data: gpointer) -> gboolean {
    super::guarded(G_SOURCE_REMOVE, || {
        // SAFETY: the data of `add`, which GLib keeps until this returns, and which nothing else uses
        let callback = unsafe { &mut *data.cast::<Callback>() };
        if (callback.call)(condition) {
            return G_SOURCE_CONTINUE;
        }
        callback.id.set(0);
        G_SOURCE_REMOVE
    })
}

/// Runs the callback of a timer.
unsafe extern "C-unwind" fn on_timer(data: gpointer) -> gboolean {
    // SAFETY: the same data under the same conditions
    unsafe { on_descriptor(-1, 0, data) }
}

/// Frees a source's data when GLib destroys the source, and marks its [`Source`] as ended.
unsafe extern "C-unwind" fn free_callback(data: gpointer) {
    super::guarded((), || {
        // SAFETY: the data of `add`; GLib calls this once, when the data is not used any more
        let callback = unsafe { Box::from_raw(data.cast::<Callback>()) };
        callback.id.set(0);
    });
}
