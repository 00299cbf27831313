//! Creates and frees schedulers, which programs can do without libpe_status since 3.0.1 (crm/common/scheduler.h).
//!
//! # Safety
//! A scheduler is null, or from `pcmk_new_scheduler()` or `pe_new_working_set()`. Its `input` is null or a CIB that it owns.

use capi_ffi::{entry, pacemaker::allocate};
use capi_scheduling::{
    library_release,
    objects::{NO_QUORUM_STOP, Scheduler, default_flags},
};
use pacemaker_client::nearest_release;
use std::ptr::null_mut;
use sys_xml::node::XmlNode;

unsafe extern "C-unwind" {
    fn free_xml(node: *mut XmlNode);
}

/// Creates an empty scheduler. Returns null if there is no memory.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_new_scheduler() -> *mut Scheduler {
    let scheduler = allocate();
    // SAFETY: null or a cleared structure
    unsafe { pcmk_reset_scheduler(scheduler) };
    scheduler
}

/// Frees the content of a scheduler, including its input, and makes it empty.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_reset_scheduler(scheduler: *mut Scheduler) {
    // SAFETY: the module's contract
    let Some(fields) = (unsafe { scheduler.as_mut() }) else { return };
    if let Some(reset) = fields.private {
        // SAFETY: the function of the library that has filled this scheduler
        unsafe { reset(scheduler) };
        return;
    }

    // SAFETY: the module's contract
    unsafe { free_xml(std::mem::take(&mut fields.input)) };
    fields.flags = default_flags(library_release(nearest_release(), true));
    fields.no_quorum_policy = NO_QUORUM_STOP;
}

/// Frees a scheduler with its content.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_free_scheduler(scheduler: *mut Scheduler) {
    // SAFETY: the module's contract; both functions for creating it use calloc(3)
    unsafe {
        pcmk_reset_scheduler(scheduler);
        libc::free(scheduler.cast());
    }
}
