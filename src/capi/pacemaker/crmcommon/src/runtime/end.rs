//! Ends the program, and reports conditions that do not hold.
//!
//! Counterparts: `crm_exit()` in `lib/common/results.c`, and `crm_abort()`. The reference's `crm_abort()` also ends a program that
//! only wants a core dump, unless that is a daemon. sbd is none, and its end resets the node. So here a child dumps the core.

use super::{log, mainloop, system_name};
use capi_ffi::Text;
use capi_ffi::pacemaker::{entry, guarded, log};
use core_messages::exit;
use glib_sys::{GFALSE, gboolean};
use nix::errno::Errno;
use nix::sys::wait::waitpid;
use nix::unistd;
use std::ffi::c_int;

/// A condition that does not hold, and its place in the source.
pub(super) struct Violation<'a> {
    pub(super) file: &'a str,
    pub(super) function: &'a str,
    pub(super) line: c_int,
    pub(super) condition: &'a str,
}

impl Violation<'_> {
    fn log(&self) {
        let Violation { file, function, line, condition } = self;
        log::show_to_user();
        log!(Error, c"log_assertion_as", "{function}: Triggered fatal assertion at {file}:{line} : {condition}");
    }

    /// Logs the condition, and waits until a copy of the process has dumped its core.
    pub(super) fn dump_core(&self) {
        let Violation { file, function, line, condition } = self;
        let assertion = format!("non-fatal assertion at {file}:{line} : {condition}");
        log::show_to_user();
        // SAFETY: the child calls only signal(2) and abort(3), which are async-signal-safe
        match unsafe { unistd::fork() } {
            Err(_) => log!(Warning, c"fail_assert_as", "{function}: Cannot dump core for {assertion}"),
            Ok(unistd::ForkResult::Child) => {
                // the blackbox's handler would close the blackbox, which the parent shares
                let _ignored = mainloop::set_handler(libc::SIGABRT, libc::SIG_DFL);
                std::process::abort();
            }
            Ok(unistd::ForkResult::Parent { child }) => {
                log!(Error, c"fail_assert_as", "{function}: Forked child [{child}] to record {assertion}");
                log::store_blackbox(libc::SIGTRAP, None);
                while waitpid(child, None) == Err(Errno::EINTR) {}
            }
        }
    }
}

/// Removes the sources of signals, and closes the log. That removes the blackbox from shared memory.
fn close() {
    mainloop::remove_signals();
    log::close();
}

/// Logs the exit status, closes the log, and ends the process. A status that is out of range becomes `CRM_EX_ERROR`.
#[unsafe(no_mangle)]
extern "C-unwind" fn crm_exit(status: c_int) -> ! {
    let status = u8::try_from(status).unwrap_or(exit::ERROR);
    guarded((), || {
        if cfg!(pacemaker_3) {
            let name = system_name().unwrap_or_else(|| "process".to_owned());
            let (symbol, words) = (exit::symbol(status).unwrap_or("CRM_EX_UNKNOWN"), exit::describe(status));
            log!(Info, c"crm_exit", "Exiting {name} \x07 with status {status} ({symbol}: {words})");
        } else if let Some(name) = system_name() {
            log!(Info, c"crm_exit", "Exiting {name} \x07 with status {status}");
        }
        close();
    });
    // SAFETY: exit(3); the program's exit handlers may call the library
    unsafe { libc::exit(status.into()) }
}

/// Reports a condition that does not hold. Ends the process unless `do_fork` is true.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_abort(
    file: Text,
    function: Text,
    line: c_int,
    condition: Text,
    do_core: gboolean,
    do_fork: gboolean,
) {
    let texts = [file, function, condition].map(Text::decoded);
    let [file, function, condition] = texts.each_ref().map(|part| part.as_deref().unwrap_or("(null)"));
    let violation = Violation { file, function, line, condition };
    if do_fork == GFALSE {
        violation.log();
        std::process::abort();
    } else if do_core == GFALSE {
        violation.log();
    } else {
        violation.dump_core();
    }
}

unsafe extern "C-unwind" {
    safe fn crm_xml_cleanup();
}

/// Frees what the library keeps for the process, for a program that does not end with `crm_exit()`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_common_cleanup() {
    crm_xml_cleanup();
    close();
    // SAFETY: null or from malloc(3), and only one thread uses the library
    unsafe { libc::free((&raw mut super::crm_system_name).replace(std::ptr::null_mut()).cast()) };
}
