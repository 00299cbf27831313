//! Timers that can be stopped and started again.

use capi_ffi::pacemaker::{Source, call, entry};
use glib_sys::{GFALSE, gboolean, gpointer};
use std::cell::{Cell, RefCell};
use std::ffi::{c_char, c_uint};
use std::ptr::null;
use std::rc::{Rc, Weak};

type Callback = unsafe extern "C-unwind" fn(gpointer) -> gboolean;

/// `mainloop_timer_t`. The user owns one reference.
struct Timer {
    itself: Weak<Timer>,
    /// In milliseconds.
    period: Cell<c_uint>,
    repeats: bool,
    callback: Option<Callback>,
    data: gpointer,
    /// Its source while it runs. During the callback, it counts as stopped.
    source: RefCell<Option<Source>>,
}

impl Timer {
    fn is_running(&self) -> bool {
        self.source.borrow().is_some()
    }

    fn start(&self) {
        let timer = self.itself.clone();
        let expire = move || timer.upgrade().map(|timer| timer.expire()).is_some();
        let period = self.period.get();
        self.source.replace((period > 0).then(|| Source::every(period, expire)));
    }

    /// Calls the callback. Keeps the source if the timer repeats, unless the callback has started another one.
    fn expire(&self) {
        let source = self.source.take();
        let data = self.data;
        // SAFETY: mainloop.h: the user's function takes the data that came with it
        let result = self.callback.and_then(|callback| call(|| unsafe { callback(data) }));
        if self.repeats && result.is_some_and(|result| result != GFALSE) && !self.is_running() {
            self.source.replace(source);
        }
    }
}

// All of these functions take null or a timer that has not been freed.

/// Creates a timer that does not run yet. The reference uses the name only to trace.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_timer_add(
    _name: *const c_char,
    period: c_uint,
    repeats: bool,
    callback: Option<Callback>,
    data: gpointer,
) -> *const Timer {
    Rc::into_raw(Rc::new_cyclic(|itself| {
        let (itself, period) = (itself.clone(), Cell::new(period));
        Timer { itself, period, repeats, callback, data, source: RefCell::new(None) }
    }))
}

/// Starts a timer's period anew, unless that is 0.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_timer_start(timer: Option<&Timer>) {
    if let Some(timer) = timer {
        timer.start();
    }
}

/// Stops a timer.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_timer_stop(timer: Option<&Timer>) {
    drop(timer.and_then(|timer| timer.source.take()));
}

/// Returns whether a timer waits for the end of its period.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_timer_running(timer: Option<&Timer>) -> bool {
    timer.is_some_and(Timer::is_running)
}

/// Sets a timer's period, and returns the previous one.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_timer_set_period(timer: Option<&Timer>, period: c_uint) -> c_uint {
    let Some(timer) = timer else { return 0 };
    let previous = timer.period.replace(period);
    if previous != period && timer.is_running() {
        timer.start();
    }
    previous
}

/// Stops and frees a timer.
///
/// # Safety
/// `timer` is null, or a timer that is not used again.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_timer_del(timer: *const Timer) {
    if !timer.is_null() {
        // SAFETY: the reference from `mainloop_timer_add()`, which the user gives up
        drop(unsafe { Rc::from_raw(timer) }.source.take());
    }
}
