//! The blackbox: libqb keeps the last lines of all levels in shared memory. Errors, crashes and SIGTRAP store them in a file.

use super::filter;
use super::qb::{self, Setting, Site, Target};
use crate::runtime::mainloop::set_handler;
use crate::runtime::system_name;
use capi_ffi::In;
use capi_ffi::pacemaker::{c_text, entry, log};
use core_types::{Level, paths};
use libc::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGTRAP};
use std::ffi::{CString, c_char, c_int, c_void};
use std::sync::OnceLock;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU32, AtomicU64};
use std::time::UNIX_EPOCH;

/// Size of the blackbox in bytes.
const SIZE: i32 = 5 << 20;

/// The file for a crash. The other files have a number after its name.
static PATH: OnceLock<CString> = OnceLock::new();

/// Turns the blackbox on or off. While it is on, log files are written through.
fn switch(is_on: bool) {
    Target::BLACKBOX.set(Setting::IsEnabled, is_on);
    for target in Target::all().filter(|target| target.0 >= Target::BLACKBOX.0) {
        target.set(Setting::SyncsFile, is_on);
    }
}

pub(super) fn enable() {
    if Target::BLACKBOX.is_enabled() {
        return;
    }
    let path = PATH.get_or_init(|| {
        let name = system_name().unwrap_or_else(|| "Unknown".to_owned());
        c_text(&format!("{}/{name}-{}", paths::BLACKBOXES, std::process::id()))
    });
    Target::BLACKBOX.set(Setting::Size, SIZE);
    switch(true);
    log!(Notice, c"crm_control_blackbox", "Initiated blackbox recorder: {}", path.to_string_lossy());
    for signal in [SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV] {
        let _ignored = set_handler(signal, on_crash as *const () as usize); // all of them can be caught
    }
    if let Ok(alarm) = filter::ALARM.get_or_init(|| Target::function(on_alarm)) {
        alarm.set(Setting::IsEnabled, true);
    }
    filter::apply();
}

/// Stores the blackbox, and then lets a signal end the process. Runs in a signal handler, so it allocates nothing.
extern "C" fn on_crash(signal: c_int) {
    let Some(path) = PATH.get() else { return };
    let _ignored = set_handler(signal, libc::SIG_DFL); // it has been caught
    qb::write_blackbox(path);
    Target::BLACKBOX.set(Setting::IsEnabled, false);
    // SAFETY: raise(3) takes no pointers
    unsafe { libc::raise(signal) };
}

/// Stores the blackbox in a new file, and empties it. For `signal` 0, that is done at most once a second. Any signal but SIGTRAP
/// is a crash. `site` has logged the reason.
pub(crate) fn store(signal: c_int, site: Option<&Site>) {
    static COUNT: AtomicU32 = AtomicU32::new(1);
    static LAST_SECOND: AtomicU64 = AtomicU64::new(0);
    if signal != 0 && signal != SIGTRAP {
        on_crash(signal);
        return;
    }
    let Some(path) = PATH.get().filter(|_| Target::BLACKBOX.is_enabled()) else { return };
    let second = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    if LAST_SECOND.swap(second, Relaxed) == second && signal == 0 {
        return;
    }
    let path = format!("{}.{}", path.to_string_lossy(), COUNT.fetch_add(1, Relaxed));
    if signal == SIGTRAP {
        log!(Notice, c"crm_write_blackbox", "Blackbox dump requested, please see {path} for contents");
    } else if let Some(site) = site {
        let [function, file] = [site.function(), site.file()].map(|part| part.to_string_lossy());
        let line =
            format!("Problem detected at {function}:{} ({file}), please see {path} for additional details", site.line);
        // SAFETY: syslog(3): the format takes one string. libqb is writing a line, and would drop another one.
        unsafe { libc::syslog(libc::LOG_NOTICE, c"%s".as_ptr(), c_text(&line).as_ptr()) };
    } else {
        log!(Notice, c"crm_write_blackbox", "Problem detected, please see {path} for additional details");
    }
    qb::write_blackbox(&c_text(&path));
    Target::BLACKBOX.set(Setting::IsEnabled, false);
    Target::BLACKBOX.set(Setting::IsEnabled, true);
}

/// Stores the blackbox after an error, and without a limit after anything more severe.
#[entry]
unsafe extern "C-unwind" fn on_alarm(_target: Target, site: In<Site>, _time: *mut c_void, _line: *const c_char) {
    let is_critical = site.is_some_and(|site| site.level < Level::Error as u8);
    store(if is_critical { SIGTRAP } else { 0 }, site);
}

/// Handles a daemon's SIGTRAP in the main loop.
#[entry]
pub(crate) unsafe extern "C-unwind" fn on_request(signal: c_int) {
    enable();
    store(signal, None);
}

/// Starts the blackbox.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn crm_enable_blackbox(_signal: c_int) {
    enable();
}

/// Stops the blackbox.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn crm_disable_blackbox(_signal: c_int) {
    if Target::BLACKBOX.is_enabled() {
        switch(false);
    }
}

/// Stores the blackbox.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_write_blackbox(signal: c_int, site: In<Site>) {
    store(signal, site);
}
