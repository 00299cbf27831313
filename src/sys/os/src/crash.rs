//! Ends a process that fails by its own fault with a signal, after a log line or a last function.

use crate::Syslog;
use std::ffi::CStr;
use std::io::{self, Write};
use std::sync::OnceLock;
use std::{mem, ptr};

static CRASH_HOOK: OnceLock<fn()> = OnceLock::new();

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Adds the version to the location and the message that a panic prints.
pub fn name_version_on_panic() {
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        report(panic);

        // One write, because another thread may panic and abort at the same time.
        let line = format!("This is a bug in Systole {VERSION}.\n");
        let _ignored = io::stderr().write_all(line.as_bytes()); // it may be closed
    }));
}

/// Makes every panic, in any thread, end the process by SIGABRT, as a failed assertion ends the reference's daemons.
/// `name` is the daemon's name in syslog, which gets the version and the panic's location and message. Call this first in `main()`.
///
/// A daemon that continued could serve a partial change. Rust's exit status for panics, 101, would reset the node: pacemakerd
/// reads it as a request to do so (`CRM_EX_PANIC`).
pub fn abort_on_panic(name: &'static CStr) {
    name_version_on_panic();
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        report(panic);
        let text = format!("Systole {VERSION} {panic}").replace('\n', " ");
        Syslog::open(name, libc::LOG_DAEMON).write(CRITICAL, &text);
        std::process::abort();
    }));
}

/// `LOG_CRIT`
const CRITICAL: u8 = 2;

/// Calls `hook` when SIGSEGV, SIGABRT, SIGBUS, SIGILL or SIGFPE is about to end the process, which then dies of that signal.
/// `hook` runs in a signal handler, in any thread and at any point of the program: it must neither allocate nor wait for a lock.
/// A second fault in it ends the process at once.
///
/// Only the first call counts. It must come before the process serves clients, because it would replace the handler of SIGBUS
/// that guards their ring buffers.
pub fn on_crash(hook: fn()) {
    if CRASH_HOOK.set(hook).is_err() {
        return;
    }
    // Before SIGSEGV, the stack may have overflowed. Otherwise it has more room than the few KiB of the alternate one.
    for signal in [libc::SIGSEGV, libc::SIGABRT, libc::SIGBUS, libc::SIGILL, libc::SIGFPE] {
        let stack = if signal == libc::SIGSEGV { libc::SA_ONSTACK } else { 0 };
        // SAFETY: a plain structure for which all zeros is a value.
        let mut action: libc::sigaction = unsafe { mem::zeroed() };
        action.sa_sigaction = on_fatal_signal as extern "C" fn(libc::c_int) as usize;
        // The default action is restored before the handler starts.
        action.sa_flags = stack | libc::SA_RESETHAND;
        // SAFETY: sigaction(2): a filled structure; the old action is not requested.
        unsafe { libc::sigaction(signal, &action, ptr::null_mut()) };
    }
}

/// Runs the crash hook, then raises the signal again so that it ends the process.
extern "C" fn on_fatal_signal(signal: libc::c_int) {
    if let Some(hook) = CRASH_HOOK.get() {
        hook();
    }
    // SAFETY: raise(3) is safe in a signal handler. The signal is blocked until the handler returns, then it ends
    // the process.
    unsafe { libc::raise(signal) };
}
