//! Sources for GLib's default main context, and functions that dispatch them.
//!
//! Counterpart: `lib/common/mainloop.c` (2.1.5 and 3.0.0). Nothing here starts a thread or spins: sbd has real-time priority. A
//! user's function may remove its own source, so each object lives until its function has returned.

mod child;
mod descriptor;
mod server;
mod signal;
mod timer;
mod trigger;

pub(super) use descriptor::Io;
pub(super) use signal::{add as add_signal, remove_all as remove_signals, set_handler};

use capi_ffi::pacemaker::{Source, call, entry};
use glib_sys::{GFALSE, GMainContext, GMainLoop, GTRUE, gboolean};
use std::ffi::c_uint;
use std::time::Instant;

unsafe extern "C-unwind" {
    /// Runs users' functions, which may end with an exception.
    fn g_main_context_iteration(context: *mut GMainContext, may_block: gboolean) -> gboolean;
}

/// Dispatches the sources of a main loop once. Returns whether one was ready, or `None` after an exception.
///
/// # Safety
/// `main_loop` is a main loop.
unsafe fn iterate(main_loop: *mut GMainLoop, may_block: gboolean) -> Option<bool> {
    // SAFETY: a main loop, which keeps its context while that dispatches
    call(|| unsafe { g_main_context_iteration(glib_sys::g_main_loop_get_context(main_loop), may_block) } != GFALSE)
}

/// Dispatches ready sources at most `count` times, and then ends a running main loop.
///
/// # Safety
/// `main_loop` is null or a main loop.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_quit_main_loop(main_loop: *mut GMainLoop, count: c_uint) {
    // SAFETY: mainloop.h: null, which returns at once, or a main loop that outlives the call
    unsafe {
        if main_loop.is_null() || glib_sys::g_main_loop_is_running(main_loop) == GFALSE {
            return;
        }
        for _ in 0..count {
            if iterate(main_loop, GFALSE) != Some(true) {
                break;
            }
        }
        glib_sys::g_main_loop_quit(main_loop);
    }
}

/// Dispatches sources for at most `milliseconds`, as long as `check` returns true for the remaining time.
///
/// # Safety
/// `main_loop` is null or a main loop.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_drain_main_loop(
    main_loop: *mut GMainLoop,
    milliseconds: c_uint,
    check: Option<unsafe extern "C-unwind" fn(c_uint) -> bool>,
) {
    let Some(check) = check.filter(|_| !main_loop.is_null()) else { return };
    let start = Instant::now();
    let limit = Source::after(milliseconds, || {});
    while limit.is_live() {
        let left = milliseconds.saturating_sub(start.elapsed().as_millis().try_into().unwrap_or(c_uint::MAX));
        // SAFETY: mainloop.h: the function takes the remaining time, and the main loop, which is not null, outlives the call
        if call(|| unsafe { check(left) }) != Some(true) || unsafe { iterate(main_loop, GTRUE) }.is_none() {
            break;
        }
    }
}
