//! Creates and frees schedulers, which programs can do without libpe_status since 3.0.1 (crm/common/scheduler.h).
//!
//! # Safety
//! A scheduler is null, or from `pcmk_new_scheduler()` or `pe_new_working_set()`. Its `input` is null or a CIB that it owns.

use capi_ffi::entry;
use capi_ffi::pacemaker::hand_over;
use capi_scheduling::objects::{NO_QUORUM_STOP, Scheduler, default_flags};
use capi_scheduling::{OwnedXml, library_release};
use pacemaker_client::nearest_release;
use std::ptr::null_mut;

/// Makes a scheduler empty that libpe_status has never filled.
fn reset_unfilled(scheduler: &mut Scheduler) {
    scheduler.input = OwnedXml::default();
    scheduler.flags = default_flags(library_release(nearest_release(), true));
    scheduler.no_quorum_policy = NO_QUORUM_STOP;
}

/// Creates an empty scheduler. Returns null if there is no memory.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_new_scheduler() -> *mut Scheduler {
    let mut scheduler = Scheduler::default();
    reset_unfilled(&mut scheduler);
    hand_over(scheduler)
}

/// Frees the content of a scheduler, including its input, and makes it empty.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_reset_scheduler(scheduler: *mut Scheduler) {
    // SAFETY: null or a scheduler, which only this thread uses
    let Some(fields) = (unsafe { scheduler.as_mut() }) else { return };
    match fields.private {
        // SAFETY: the function of the library that has filled this scheduler; `fields` is not used again
        Some(reset) => unsafe { reset(scheduler) },
        None => reset_unfilled(fields),
    }
}

/// Frees a scheduler with its content.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_free_scheduler(scheduler: *mut Scheduler) {
    // SAFETY: null or a scheduler that the caller gives up; both functions that create one use calloc(3)
    unsafe {
        pcmk_reset_scheduler(scheduler);
        libc::free(scheduler.cast());
    }
}
