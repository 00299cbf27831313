//! Passes the settings of the log on to agents, in the environment.

use capi_ffi::pacemaker::c_text;
use pacemaker_client::settings::option;

pub(super) fn set_variable(name: &str, value: &str) {
    // SAFETY: setenv(3): strings, which are copied; programs start their log before other threads
    unsafe { libc::setenv(c_text(name).as_ptr(), c_text(value).as_ptr(), 1) };
}

/// Sets an option that has no value yet, so that agents log where the program does.
pub(super) fn publish(name: &str, value: &str) {
    if option(name).is_none() {
        set_variable(&format!("PCMK_{name}"), value);
        set_variable(&format!("HA_{name}"), value);
    }
}
