//! Creates, copies and frees the descriptions of resources and recurring operations that C callers hold.

use crate::types::{OperationInfo, ResourceInfo};
use capi_ffi::pacemaker::{allocate, copy, entry, free};
use std::ffi::c_char;
use std::ptr::null_mut;

/// Creates a description of a resource.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn lrmd_new_rsc_info(
    id: *const c_char,
    standard: *const c_char,
    provider: *const c_char,
    kind: *const c_char,
) -> *mut ResourceInfo {
    let info = allocate::<ResourceInfo>();
    // SAFETY: null, or cleared and not shared yet
    if let Some(info) = unsafe { info.as_mut() } {
        // SAFETY: null or strings, by the caller's contract
        unsafe {
            *info = ResourceInfo { id: copy(id), kind: copy(kind), standard: copy(standard), provider: copy(provider) };
        }
    }
    info
}

/// Returns a copy of a resource's description.
///
/// # Safety
/// `info` is null or of this library.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_copy_rsc_info(info: *mut ResourceInfo) -> *mut ResourceInfo {
    // SAFETY: null or of this library, by the caller's contract
    let Some(info) = (unsafe { info.as_ref() }) else { return null_mut() };
    // SAFETY: its strings are null or valid
    unsafe { lrmd_new_rsc_info(info.id, info.standard, info.provider, info.kind) }
}

/// Frees a resource's description.
///
/// # Safety
/// `info` is null or of this library. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_free_rsc_info(info: *mut ResourceInfo) {
    // SAFETY: null or of this library, by the caller's contract
    let Some(own) = (unsafe { info.as_ref() }) else { return };
    // SAFETY: the structure's own strings
    unsafe {
        for text in [own.id, own.kind, own.standard, own.provider] {
            free(text);
        }
        libc::free(info.cast());
    }
}

/// Frees a recurring operation's description.
///
/// # Safety
/// As `lrmd_free_rsc_info()`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_free_op_info(info: *mut OperationInfo) {
    // SAFETY: null or of this library, by the caller's contract
    let Some(own) = (unsafe { info.as_ref() }) else { return };
    // SAFETY: the structure's own strings
    unsafe {
        for text in [own.resource, own.action, own.interval, own.timeout] {
            free(text);
        }
        libc::free(info.cast());
    }
}
