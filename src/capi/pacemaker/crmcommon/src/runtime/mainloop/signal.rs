//! Signals. Their handler only sets a trigger, and the main loop calls the user's function.

use super::trigger::{Action, Handler, Trigger};
use capi_ffi::pacemaker::{entry, log, results::describe};
use glib_sys::{G_PRIORITY_HIGH, GFALSE, gboolean};
use libc::sighandler_t;
use nix::errno::Errno;
use std::ffi::{CStr, c_int};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, Ordering::SeqCst};

/// The trigger of each signal up to `NSIG`, or null.
static TRIGGERS: [AtomicPtr<Trigger>; 65] = [const { AtomicPtr::new(null_mut()) }; 65];

fn slot(signal: c_int) -> Option<&'static AtomicPtr<Trigger>> {
    TRIGGERS.get(usize::try_from(signal).ok()?)
}

/// Like [`slot`], and logs the failure of the reference's `function`.
fn checked_slot(signal: c_int, function: &CStr) -> Option<&'static AtomicPtr<Trigger>> {
    let slot = slot(signal);
    if slot.is_none() {
        log!(Error, function, "Signal {signal} is out of range");
    }
    slot
}

fn clear(slot: &AtomicPtr<Trigger>) {
    // SAFETY: null, or a trigger that the signal's handler no longer finds
    unsafe { Trigger::destroy(slot.swap(null_mut(), SeqCst)) };
}

/// Installs an ordinary handler, or `SIG_DFL` or `SIG_IGN`. Returns the previous one. Is async-signal-safe.
pub(crate) fn set_handler(signal: c_int, handler: sighandler_t) -> Result<sighandler_t, Errno> {
    // SAFETY: sigaction(2): valid pointers; zeros are an empty mask and no flags
    unsafe {
        let mut previous: libc::sigaction = std::mem::zeroed();
        let action = libc::sigaction { sa_sigaction: handler, sa_flags: libc::SA_RESTART, ..previous };
        Errno::result(libc::sigaction(signal, &action, &mut previous)).map(|_| previous.sa_sigaction)
    }
}

/// Like [`set_handler`], and logs a failure.
fn install(signal: c_int, handler: sighandler_t) -> Option<sighandler_t> {
    let report = |errno: &Errno| {
        log!(Error, c"crm_signal_handler", "Could not set handler for signal {signal}: {}", describe(*errno as i32));
        errno.set();
    };
    set_handler(signal, handler).inspect_err(report).ok()
}

/// Sets a signal's trigger, and wakes the main loop, which may be about to sleep.
extern "C" fn on_signal(signal: c_int) {
    // SAFETY: `clear` removes a trigger from its slot before it frees it
    if let Some(trigger) = slot(signal).and_then(|slot| unsafe { slot.load(SeqCst).as_ref() }) {
        trigger.set();
        let errno = Errno::last_raw();
        // SAFETY: the default context exists, because it has the trigger; waking it only writes to an eventfd
        unsafe { glib_sys::g_main_context_wakeup(null_mut()) };
        Errno::set_raw(errno);
    }
}

/// Lets the main loop call a function after a signal. Fails if it calls another one.
pub(crate) fn add(signal: c_int, handler: Option<Handler>) -> bool {
    const FUNCTION: &CStr = c"mainloop_add_signal";
    let Some(slot) = checked_slot(signal, FUNCTION) else { return false };
    // SAFETY: a slot is null or has a living trigger, and only this thread clears it
    if let Some(Trigger { action: Action::Signal(_, current), .. }) = unsafe { slot.load(SeqCst).as_ref() } {
        let is_same = current.map(|function| function as usize) == handler.map(|function| function as usize);
        if !is_same {
            log!(Error, FUNCTION, "Different signal handler for {signal} is already installed");
        }
        return is_same;
    }
    // a request to stop comes before all other signals, and these before everything else
    let priority = G_PRIORITY_HIGH - if signal == libc::SIGTERM { 2 } else { 1 };
    slot.store(Trigger::add(priority, Action::Signal(signal, handler)), SeqCst);
    let is_installed = install(signal, on_signal as *const () as usize).is_some();
    if !is_installed {
        clear(slot);
    }
    is_installed
}

/// Removes the triggers of all signals. Their handlers stay, and do nothing.
pub(crate) fn remove_all() {
    TRIGGERS.iter().for_each(clear);
}

/// Installs an ordinary signal handler. Returns the previous one, or `SIG_ERR`.
///
/// # Safety
/// `handler` is as for signal(2).
#[entry(on_panic = libc::SIG_ERR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_signal_handler(signal: c_int, handler: sighandler_t) -> sighandler_t {
    install(signal, handler).unwrap_or(libc::SIG_ERR)
}

/// Lets the main loop call a function after a signal.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_add_signal(signal: c_int, handler: Option<Handler>) -> gboolean {
    add(signal, handler).into()
}

/// Restores a signal's default action.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_destroy_signal(signal: c_int) -> gboolean {
    let slot = checked_slot(signal, c"mainloop_destroy_signal");
    slot.filter(|_| install(signal, libc::SIG_DFL).is_some()).map(clear).is_some().into()
}

/// Frees the sources of all signals.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_cleanup() {
    remove_all();
}

/// Installs an ordinary signal handler.
///
/// # Safety
/// `handler` is as for signal(2).
#[cfg(not(pacemaker_3))]
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_signal(signal: c_int, handler: sighandler_t) -> gboolean {
    install(signal, handler).is_some().into()
}
