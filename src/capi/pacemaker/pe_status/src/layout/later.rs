//! The fields that 2.1.7 and 2.1.10 appended to a working set.
//!
//! Programs for earlier releases may allocate a working set themselves, without room for these fields. So they are only written in
//! the working sets that this library has allocated.

use super::WorkingSet;
use capi_ffi::Lock;
use core_status::Status;
use std::collections::BTreeSet;
use std::ffi::c_uint;

/// `pe_working_set_t`.
#[repr(C)]
struct WholeSet {
    first: WorkingSet,
    node_pending_timeout: c_uint,
    fence_remote_without_quorum: bool,
}

/// The addresses of the working sets that have the fields.
static WHOLE: Lock<BTreeSet<usize>> = Lock::new(BTreeSet::new());

/// Returns a cleared working set for free(3), or null if there is no memory.
pub(crate) fn allocate() -> *mut WorkingSet {
    let set = capi_ffi::pacemaker::allocate::<WholeSet>();
    if !set.is_null() {
        WHOLE.lock().insert(set.addr());
    }
    set.cast()
}

/// Records that a working set is about to be freed.
pub(crate) fn forget(set: *const WorkingSet) {
    WHOLE.lock().remove(&set.addr());
}

/// Fills the fields if the working set has them, or clears them for `None`.
///
/// # Safety
/// `set` is a working set, and no reference to it is in use.
pub(crate) unsafe fn fill(set: *mut WorkingSet, status: Option<&Status>) {
    if !WHOLE.lock().contains(&set.addr()) {
        return;
    }

    let options = status.map(|status| &status.options);
    let timeout = options.and_then(|options| options.node_pending_timeout).unwrap_or_default();
    // SAFETY: `WHOLE` has only memory from `allocate`, and no other reference to it is in use
    let whole = unsafe { &mut *set.cast::<WholeSet>() };
    whole.node_pending_timeout = timeout.as_secs().try_into().unwrap_or(c_uint::MAX);
    whole.fence_remote_without_quorum =
        options.is_some_and(|options| options.fences_remote_without_quorum == Some(true));
}
