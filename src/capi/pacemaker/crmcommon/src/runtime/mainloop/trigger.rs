//! Triggers: sources that run once after they were set. Signal handlers may set them.

use capi_ffi::pacemaker::{c_callback, call, entry, log};
use capi_ffi::{In, Text};
use glib_sys::{
    G_SOURCE_CONTINUE, G_SOURCE_REMOVE, GFALSE, GSource, GSourceFunc, GSourceFuncs, GTRUE, gboolean, gpointer,
};
use std::cell::{Cell, UnsafeCell};
use std::ffi::{c_int, c_uint};
use std::ptr::null_mut;
use std::sync::LazyLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;

/// Maximum time in milliseconds that the main loop sleeps while a trigger exists. A program's own signal handler may set one just
/// before the loop sleeps, and does not wake it.
const SLEEP_MAX: c_int = 500;

type Dispatch = unsafe extern "C-unwind" fn(gpointer) -> c_int;

/// A function that handles a signal in the main loop.
pub(crate) type Handler = unsafe extern "C-unwind" fn(c_int);

/// What a trigger does.
#[derive(Clone, Copy)]
pub(super) enum Action {
    /// Calls a function with the user's data.
    Call(Option<Dispatch>, gpointer),
    /// Handles this signal.
    Signal(c_int, Option<Handler>),
}

/// `crm_trigger_t`. GLib allocates it, and the creator holds a reference until [`Trigger::destroy`].
#[repr(C)]
pub(super) struct Trigger {
    source: UnsafeCell<GSource>,
    is_set: AtomicBool,
    /// Whether the work of its last run is not complete yet.
    is_busy: Cell<bool>,
    pub(super) action: Action,
}

static FUNCTIONS: LazyLock<GSourceFuncs> = LazyLock::new(|| GSourceFuncs {
    prepare: Some(prepare),
    check: Some(check),
    dispatch: Some(c_callback!(dispatch, fn(*mut GSource, GSourceFunc, gpointer) -> gboolean)),
    finalize: None,
    closure_callback: None,
    closure_marshal: None,
});

/// Calls a signal's function in the main loop.
fn handle_signal(signal: c_int, handler: Option<Handler>) {
    if signal != libc::SIGCHLD {
        // SAFETY: strsignal(3) returns a string
        let name = unsafe { Text::from_ptr(libc::strsignal(signal)) }.owned().unwrap_or_default();
        let which = if handler.is_some() { "invoking" } else { "no" };
        log!(Notice, c"crm_signal_dispatch", "Caught '{name}' signal \x07 {signal} ({which} handler)");
    }
    if let Some(handler) = handler {
        // SAFETY: mainloop.h: the user's function takes the number of the signal
        call(|| unsafe { handler(signal) });
    }
}

impl Trigger {
    /// Adds a trigger to the main loop.
    pub(super) fn add(priority: c_int, action: Action) -> *mut Trigger {
        // SAFETY: g_source_new(): only reads the functions, and returns enough zeroed memory, which begins with the source; zeros
        // are valid for both flags
        unsafe {
            let source = glib_sys::g_source_new((&raw const *FUNCTIONS).cast_mut(), size_of::<Trigger>() as c_uint);
            let trigger = source.cast::<Trigger>();
            (&raw mut (*trigger).action).write(action);
            glib_sys::g_source_set_priority(source, priority);
            glib_sys::g_source_attach(source, null_mut());
            trigger
        }
    }

    /// Removes a trigger from the main loop. GLib frees it when it no longer runs.
    ///
    /// # Safety
    /// `trigger` is null, or of [`Trigger::add`] and not used again.
    pub(super) unsafe fn destroy(trigger: *mut Trigger) {
        if !trigger.is_null() {
            // SAFETY: a source, and the creator's reference to it
            unsafe {
                glib_sys::g_source_destroy(trigger.cast());
                glib_sys::g_source_unref(trigger.cast());
            }
        }
    }

    pub(super) fn set(&self) {
        self.is_set.store(true, SeqCst);
    }

    /// Runs the action. Returns whether the trigger may run again.
    fn run(&self) -> bool {
        self.is_set.store(false, SeqCst);
        match self.action {
            Action::Signal(number, handler) => handle_signal(number, handler),
            Action::Call(None, _) => {}
            Action::Call(Some(function), data) => {
                // SAFETY: mainloop.h: the user's function takes the data that came with it
                let result = call(|| unsafe { function(data) }).unwrap_or(1);
                self.is_busy.set(result < 0);
                return result != 0;
            }
        }
        true
    }
}

unsafe extern "C" fn prepare(source: *mut GSource, timeout: *mut c_int) -> gboolean {
    // SAFETY: GSourceFuncs: a source with these functions, and a place for the timeout
    unsafe {
        timeout.write(SLEEP_MAX);
        check(source)
    }
}

unsafe extern "C" fn check(source: *mut GSource) -> gboolean {
    // SAFETY: GSourceFuncs: a source with these functions
    let trigger = unsafe { &*source.cast::<Trigger>() };
    (trigger.is_set.load(SeqCst) && !trigger.is_busy.get()).into()
}

/// Sets a trigger. Is async-signal-safe, so it has no panic boundary.
#[unsafe(no_mangle)]
unsafe extern "C" fn mainloop_set_trigger(trigger: In<Trigger>) {
    if let Some(trigger) = trigger {
        trigger.set();
    }
}

/// Runs a trigger for GLib.
#[entry(on_panic = G_SOURCE_CONTINUE)]
pub(crate) unsafe extern "C-unwind" fn dispatch(
    source: *mut GSource,
    _callback: GSourceFunc,
    _data: gpointer,
) -> gboolean {
    // SAFETY: GSourceFuncs: a source with these functions, which GLib keeps meanwhile
    if unsafe { &*source.cast::<Trigger>() }.run() { G_SOURCE_CONTINUE } else { G_SOURCE_REMOVE }
}

/// Creates a trigger.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_add_trigger(
    priority: c_int,
    function: Option<Dispatch>,
    data: gpointer,
) -> *mut Trigger {
    Trigger::add(priority, Action::Call(function, data))
}

/// Lets a trigger run again whose function has returned a negative number.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_trigger_complete(trigger: In<Trigger>) {
    if let Some(trigger) = trigger {
        trigger.is_busy.set(false);
    }
}

/// Frees a trigger.
///
/// # Safety
/// `trigger` is null, or a trigger that is not used again.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_destroy_trigger(trigger: *mut Trigger) -> gboolean {
    // SAFETY: null or a trigger from `mainloop_add_trigger()`, which the caller gives up
    unsafe { Trigger::destroy(trigger) };
    GTRUE
}
