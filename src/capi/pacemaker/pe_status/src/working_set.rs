//! Creates, fills and frees working sets (crm/pengine/status.h).
//!
//! # Safety
//! A working set is null, or was created by `pe_new_working_set()` or initialised by `set_working_set_defaults()`. Its `input` is
//! null or a CIB that it owns.

use crate::flags;
#[cfg(not(pacemaker_3))]
use crate::layout::later::{self, allocate};
use crate::layout::{self, WorkingSet};
use crate::snapshot::Snapshot;
#[cfg(pacemaker_3)]
use capi_ffi::pacemaker::allocate;
use capi_ffi::pacemaker::log_line_of;
use capi_ffi::{entry, log};
use capi_scheduling::objects::{NO_QUORUM_STOP, default_flags};
use core_status::{Input, Status};
use core_types::Release;
use core_xml::{Document, compare_versions};
use glib_sys::{GFALSE, gboolean};
use std::ptr::null_mut;
use sys_xml::node;

/// Returns the host's release, but none that is older than the library's generation.
pub(crate) fn release() -> Release {
    capi_scheduling::library_release(pacemaker_client::nearest_release(), cfg!(pacemaker_3))
}

/// Returns whether the library refuses a CIB, and logs why. Since 3.0, that is one with a newer feature set.
fn is_refused(cib: &Document) -> bool {
    let own = release().feature_set().to_string();
    let needed = cib.attribute(cib.root(), "crm_feature_set").filter(|_| cfg!(pacemaker_3));
    let Some(needed) = needed.filter(|needed| compare_versions(needed, &own).is_gt()) else { return false };
    log!(Error, c"cluster_status", "Can't process CIB with feature set '{needed}' greater than our own '{own}'");
    true
}

/// Logs what a status has to say. In 2.1, also sets the variables for errors and warnings.
fn report(status: &Status) {
    for line in status.log.notes().iter().chain(status.log.problems()) {
        log_line_of(line.level, line.function, c"unpack.c", &line.text);
    }
    #[cfg(not(pacemaker_3))]
    for problem in status.log.problems() {
        use crate::rules_api::names::{WAS_PROCESSING_ERROR, WAS_PROCESSING_WARNING};
        let is_error = problem.level == core_types::Level::Error;
        let variable = if is_error { &raw mut WAS_PROCESSING_ERROR } else { &raw mut WAS_PROCESSING_WARNING };
        // SAFETY: only one thread at a time uses the library
        unsafe { variable.write(glib_sys::GTRUE) };
    }
}

/// Creates an empty working set. Returns null if there is no memory.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_new_working_set() -> *mut WorkingSet {
    let set = allocate();
    // SAFETY: null, or new memory for the structure
    unsafe { set_working_set_defaults(set) };
    set
}

/// Frees a working set with its content.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_free_working_set(set: *mut WorkingSet) {
    // SAFETY: null, or a working set from calloc(3) in `pe_new_working_set()`, which the caller gives up
    unsafe {
        pe_reset_working_set(set);
        #[cfg(not(pacemaker_3))]
        later::forget(set);
        libc::free(set.cast());
    }
}

/// Makes a structure an empty working set, without freeing anything. Keeps the field `priv`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn set_working_set_defaults(set: *mut WorkingSet) {
    if set.is_null() {
        return;
    }
    let empty = WorkingSet { flags: default_flags(release()), no_quorum_policy: NO_QUORUM_STOP, ..layout::empty() };
    // SAFETY: memory for the structure; it may be uninitialised, so `priv` is copied as bytes
    unsafe {
        let private = (&raw mut (*set).private).cast::<std::mem::MaybeUninit<*mut ()>>();
        let kept = private.read();
        set.write(empty);
        private.write(kept);
        #[cfg(not(pacemaker_3))]
        later::fill(set, None);
    }
}

/// Frees the content of a working set, including its input and its time, and makes it empty.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_reset_working_set(set: *mut WorkingSet) {
    if set.is_null() {
        return;
    }

    // SAFETY: the fields own their values, and the caller gives these up; they are overwritten before anything reads them
    unsafe {
        Snapshot::free_all(set);
        set.drop_in_place();
        set_working_set_defaults(set);
    }
}

/// An older name of [`pe_reset_working_set`].
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cleanup_calculations(set: *mut WorkingSet) {
    // SAFETY: both functions take null or a working set whose content the caller gives up
    unsafe { pe_reset_working_set(set) };
}

/// Fills a working set from its input. Returns false without an input, and if that is refused or too complex.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cluster_status(set: *mut WorkingSet) -> gboolean {
    // SAFETY: null or a working set, which only this thread uses
    let Some(fields) = (unsafe { set.as_mut() }) else { return GFALSE };
    let read = fields.input.read_with_nodes();
    let Some(node::Read { document, nodes }) = read.filter(|read| !is_refused(&read.document)) else { return GFALSE };

    let mut input = Input::new(document, layout::time_of(fields), release());
    input.time_text = Some(sys_os::text_of_time);
    input.assumes_fence_device = fields.flags & flags::HAS_FENCE_DEVICE != 0;
    input.is_configuration_only = fields.flags & flags::QUICK_LOCATION != 0;
    let mut status = Status::read(input);
    status.report_complexity();
    report(&status);

    // SAFETY: the snapshot lives until the working set is reset
    let snapshot = unsafe { &*Snapshot::keep(status, set) };
    fields.dc_node = snapshot.node(snapshot.status.dc);
    fields.flags = flags::of_cluster(&snapshot.status, fields.flags);
    fields.no_quorum_policy = flags::quorum_policy(snapshot.status.options.no_quorum_policy);
    fields.nodes = snapshot.node_list(&snapshot.status.nodes.to_vec());
    #[cfg(pacemaker_3)]
    {
        fields.private = Some(pe_reset_working_set);
    }

    // SAFETY: a working set with a new snapshot of its input; `fields` is not used again
    unsafe {
        layout::fill(set, snapshot, &nodes);
        #[cfg(not(pacemaker_3))]
        later::fill(set, Some(&snapshot.status));
    }
    (!snapshot.status.is_too_complex()).into()
}
