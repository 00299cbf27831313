//! Sources for descriptors and for connections to daemons. However one ends, its owner is told once, and never while one of its
//! own functions runs.

use crate::runtime::ipc::Connection;
use crate::runtime::{fail_with, log};
use capi_ffi::Text;
use capi_ffi::pacemaker::results::describe;
use capi_ffi::pacemaker::{Source, call, entry, is_unwinding, log};
use glib_sys::{G_IO_ERR, G_IO_HUP, G_IO_IN, G_IO_NVAL, GIOCondition, gpointer};
use nix::errno::Errno;
use std::cell::RefCell;
use std::ffi::{c_char, c_int};
use std::os::fd::RawFd;
use std::ptr::null;
use std::rc::{Rc, Weak};

/// The conditions that end a source.
const BROKEN: GIOCondition = G_IO_HUP | G_IO_ERR | G_IO_NVAL;
/// Maximum number of a connection's events in one iteration of the main loop.
const EVENTS_MAX: usize = 10;

/// `struct mainloop_fd_callbacks` and `struct ipc_client_callbacks`.
#[derive(Clone, Copy)]
#[repr(C)]
struct Callbacks<Dispatch> {
    dispatch: Option<Dispatch>,
    destroy: Option<unsafe extern "C-unwind" fn(gpointer)>,
}

type OnInput = unsafe extern "C-unwind" fn(gpointer) -> c_int;
type OnEvent = unsafe extern "C-unwind" fn(*const c_char, isize, gpointer) -> c_int;

/// `mainloop_io_t`. It belongs to its source.
pub(crate) struct Io {
    /// `None` once the source has been removed.
    source: RefCell<Option<Source>>,
    connection: Option<Rc<Connection>>,
}

/// What the source keeps. GLib drops it after the last dispatch.
struct Owner<F: FnMut()> {
    io: Rc<Io>,
    on_end: F,
}

impl<F: FnMut()> Drop for Owner<F> {
    fn drop(&mut self) {
        if let Some(connection) = &self.io.connection {
            connection.close();
        }
        (self.on_end)();
    }
}

impl Io {
    /// Adds a source. `on_input` returns whether to keep it.
    fn add(
        fd: RawFd,
        priority: c_int,
        connection: Option<Rc<Connection>>,
        on_input: impl Fn(&Io) -> bool + 'static,
        on_end: impl FnMut() + 'static,
    ) -> Weak<Io> {
        let io = Rc::new(Io { source: RefCell::new(None), connection });
        let owner = Owner { io: Rc::clone(&io), on_end };
        let on_condition = move |condition| {
            // the closure must own all of it
            let owner = &owner;
            (condition & G_IO_IN == 0 || on_input(&owner.io)) && condition & BROKEN == 0
        };
        io.source.replace(Some(Source::descriptor(fd, priority, G_IO_IN | BROKEN, on_condition)));
        Rc::downgrade(&io)
    }

    /// Adds a source for an open connection, which it closes at its end. `on_event` gets the length of each event with its NUL,
    /// and returns whether to continue.
    pub(crate) fn for_connection(
        connection: &Rc<Connection>,
        priority: c_int,
        on_event: impl Fn(&Connection, usize) -> bool + 'static,
        on_end: impl FnMut() + 'static,
    ) -> Weak<Io> {
        let fd = connection.fd().unwrap_or(-1);
        Io::add(fd, priority, Some(Rc::clone(connection)), move |io| io.pass_events(&on_event), on_end)
    }

    /// Passes waiting events on. Returns whether the source stays.
    fn pass_events(&self, on_event: &dyn Fn(&Connection, usize) -> bool) -> bool {
        let Some(connection) = &self.connection else { return false };
        for _ in 0..EVENTS_MAX {
            let Ok(length) = connection.read() else { break };
            if !on_event(connection, length) || self.source.borrow().is_none() {
                return false;
            }
            if is_unwinding() {
                break;
            }
        }
        let is_connected = connection.is_connected();
        if !is_connected {
            log!(Error, c"mainloop_gio_callback", "Connection to {} closed", connection.name());
        }
        is_connected
    }

    /// Removes a source, unless it has ended.
    pub(crate) fn remove(io: &Weak<Io>) {
        drop(io.upgrade().and_then(|io| io.source.take()));
    }
}

/// Returns the function that calls a user's `destroy`.
fn destroyer<T>(callbacks: &Callbacks<T>, data: gpointer) -> impl FnMut() + use<T> {
    let destroy = callbacks.destroy;
    move || {
        // SAFETY: mainloop.h: the user's function takes the data that came with it
        destroy.and_then(|destroy| call(|| unsafe { destroy(data) }));
    }
}

/// Connects to a daemon, and passes its events to a user's functions.
fn connect(
    connection: Connection,
    priority: c_int,
    data: gpointer,
    callbacks: Callbacks<OnEvent>,
) -> Result<Weak<Io>, Errno> {
    if let Err(errno) = connection.connect() {
        if log::level() == u32::from(log::STDOUT) {
            sys_os::print_error(format_args!("Connection to {} failed: {}", connection.name(), describe(errno as i32)));
        }
        return Err(errno);
    }
    let on_event = move |connection: &Connection, length: usize| {
        let text = connection.text();
        // SAFETY: the user's function and data, and a string that lives meanwhile
        let result = callbacks
            .dispatch
            .and_then(|dispatch| call(|| unsafe { dispatch(text.as_ptr(), length.cast_signed(), data) }));
        result.is_none_or(|result| result >= 0)
    };
    Ok(Io::for_connection(&Rc::new(connection), priority, on_event, destroyer(&callbacks, data)))
}

/// Watches a descriptor, which stays the caller's. The reference uses the name only to trace.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_add_fd(
    _name: Text,
    priority: c_int,
    fd: c_int,
    data: gpointer,
    callbacks: Option<&Callbacks<OnInput>>,
) -> *const Io {
    if fd < 0 {
        return fail_with(Errno::EINVAL, null());
    }
    let callbacks = callbacks.copied().unwrap_or(Callbacks { dispatch: None, destroy: None });
    let on_input = move |_: &Io| {
        // SAFETY: mainloop.h: the user's function takes the data that came with it
        callbacks.dispatch.and_then(|dispatch| call(|| unsafe { dispatch(data) })).is_none_or(|result| result >= 0)
    };
    Io::add(fd, priority, None, on_input, destroyer(&callbacks, data)).as_ptr()
}

/// Removes a source.
///
/// # Safety
/// `io` is null, or a source whose `destroy` has not returned yet.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_del_fd(io: *const Io) {
    // SAFETY: null, or an object that its source still owns; the reference ends before dropping the source frees it
    let source = unsafe { io.as_ref() }.and_then(|io| io.source.take());
    drop(source);
}

/// Connects to a daemon, and waits for its events.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_add_ipc_client(
    name: Text,
    priority: c_int,
    least: usize,
    data: gpointer,
    callbacks: Option<&Callbacks<OnEvent>>,
) -> *const Io {
    let (Some(name), Some(callbacks)) = (name.to_c_string(), callbacks) else {
        return fail_with(Errno::EINVAL, null());
    };
    match connect(Connection::new(name, least), priority, data, *callbacks) {
        Ok(io) => io.as_ptr(),
        Err(errno) => fail_with(errno, null()),
    }
}

/// Returns the connection of a source.
///
/// # Safety
/// As for `mainloop_del_fd()`.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_get_ipc_client(io: Option<&Io>) -> *const Connection {
    io.and_then(|io| io.connection.as_ref()).map_or(null(), Rc::as_ptr)
}

/// Ends a connection, and removes its source.
///
/// # Safety
/// As for `mainloop_del_fd()`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_del_ipc_client(io: *const Io) {
    // SAFETY: both functions take null or a source whose `destroy` has not returned
    unsafe { mainloop_del_fd(io) }
}
