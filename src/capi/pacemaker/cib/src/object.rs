//! Creates and frees `cib_t` structures for all variants.

use crate::callbacks::remove_all_callbacks;
use crate::types::{Cib, Operations, connection, state};
use crate::{requests, transaction};
use capi_ffi::set;
use std::ffi::{c_char, c_int, c_void};
use std::ptr::null_mut;

/// The private data of a variant of `cib_t`.
pub(crate) trait Variant: Sized {
    const KIND: u32;

    /// Returns the private data of a `cib_t`, or `None` for null and for other variants.
    ///
    /// # Safety
    /// `cib` is null or of this library and lives as long as `'a`.
    unsafe fn of<'a>(cib: *const Cib) -> Option<&'a Self> {
        // SAFETY: the caller's contract; each variant passes its own data to `new_handle`
        unsafe { cib.as_ref().filter(|cib| cib.variant == Self::KIND)?.own.cast::<Self>().as_ref() }
    }
}

/// Creates a disconnected `cib_t` of the variant `kind` with the private data `own`. `adapt` sets the functions that the
/// variant overrides. Also removes all reply callbacks of the process.
pub(crate) fn new_handle(kind: u32, own: *mut c_void, adapt: impl FnOnce(&mut Cib, &mut Operations)) -> *mut Cib {
    remove_all_callbacks();
    let mut operations = Box::new(requests::operations());
    let mut cib = Box::new(Cib {
        state: state::DISCONNECTED,
        kind: connection::NONE,
        variant: kind,
        call_id: 1,
        call_timeout: 0,
        own,
        delegate: None,
        notify_list: null_mut(),
        #[cfg(not(pacemaker_3))]
        op_callback: None,
        cmds: null_mut(),
        transaction: null_mut(),
        user: null_mut(),
    });
    adapt(&mut cib, &mut operations);
    cib.cmds = Box::into_raw(operations);
    Box::into_raw(cib)
}

/// Marks a `cib_t` as signed off, and drops its open transaction.
///
/// # Safety
/// `cib` is of this library.
pub(crate) unsafe fn set_signed_off(cib: *mut Cib) {
    // SAFETY: the caller's contract
    let cib = unsafe { &mut *cib };
    transaction::discard(cib);
    cib.state = state::DISCONNECTED;
    cib.kind = connection::NONE;
}

/// Writes the ids for asynchronous and for synchronous requests to the arguments of `client_id()`, and returns 0.
///
/// # Safety
/// The places are null or valid for a write.
pub(crate) unsafe fn report_ids(places: [*mut *const c_char; 2], ids: [*const c_char; 2]) -> c_int {
    for (place, id) in places.into_iter().zip(ids) {
        // SAFETY: the caller's contract
        unsafe { set(place, id) };
    }
    0
}

/// Frees a `cib_t` of [`new_handle`], except the variant's private data.
///
/// # Safety
/// `cib` was created by [`new_handle`] and is not used any more.
pub(crate) unsafe fn free(cib: *mut Cib) {
    // SAFETY: created by `new_handle`, by the caller's contract
    let cib = unsafe { Box::from_raw(cib) };
    // SAFETY: null or the `cib_t`'s own
    unsafe {
        sys_xml::node::free(cib.transaction);
        capi_ffi::pacemaker::free(cib.user);
    }
    if !cib.cmds.is_null() {
        // SAFETY: created by `new_handle`, and only the `cib_t` owned it
        drop(unsafe { Box::from_raw(cib.cmds) });
    }
}
