//! What a program runs on: its name, the log, the main loop, connections to the daemons, and its end.

mod end;
mod ipc;
mod log;
mod mainloop;

use capi_ffi::Text;
use nix::errno::Errno;
use std::ffi::c_char;
use std::ops::Deref;

/// The program's name, from malloc(3). Programs assign it themselves, too.
#[unsafe(no_mangle)]
static mut crm_system_name: *mut c_char = std::ptr::null_mut();

/// Returns the program's name, if it has one.
pub(crate) fn system_name() -> Option<String> {
    // SAFETY: crm/crm.h: null or a string, and only one thread uses the library
    unsafe { Text::from_ptr(crm_system_name) }.owned()
}

/// A value that exists once in a process. Nothing of it stays borrowed while a user's function runs.
struct Global<T>(T);

// SAFETY: only one thread at a time may use the library (crm/crm.h), and signal handlers use no such value
unsafe impl<T> Sync for Global<T> {}

impl<T> Deref for Global<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

/// Sets the caller's errno, and returns `result`.
fn fail_with<T>(errno: Errno, result: T) -> T {
    errno.set();
    result
}
