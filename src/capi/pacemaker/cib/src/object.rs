//! Creates and frees `cib_t` structures for all variants.

use crate::callbacks::remove_all_callbacks;
use crate::requests;
use crate::types::{Cib, Operations, connection, state};
use std::ffi::c_void;
use std::ptr::null_mut;

/// Creates a disconnected `cib_t` of the variant `kind` with the private data `own`. `set` sets the functions that the
/// variant overrides. Also removes all reply callbacks of the process.
pub(crate) fn new_handle(kind: u32, own: *mut c_void, set: impl FnOnce(&mut Cib, &mut Operations)) -> *mut Cib {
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
        op_callback: None,
        cmds: null_mut(),
    });
    set(&mut cib, &mut operations);
    cib.cmds = Box::into_raw(operations);
    Box::into_raw(cib)
}

/// Frees a `cib_t` of [`new_handle`], except the variant's private data.
///
/// # Safety
/// `cib` was created by [`new_handle`] and is not used any more.
pub(crate) unsafe fn free(cib: *mut Cib) {
    // SAFETY: created by `new_handle`, by the caller's contract
    let cib = unsafe { Box::from_raw(cib) };
    if !cib.cmds.is_null() {
        // SAFETY: created by `new_handle`, and only the `cib_t` owned it
        drop(unsafe { Box::from_raw(cib.cmds) });
    }
}
