//! What the public macro `LRMD_SUPPORTS_SCHEMA_XFER` calls since 3.0.3 (crm/lrmd_compat.h).

use capi_ffi::entry;
use std::ffi::{c_char, c_int};

unsafe extern "C-unwind" {
    /// libcrmcommon's function.
    fn compare_version(one: *const c_char, other: *const c_char) -> c_int;
}

/// Compares two versions, and returns -1, 0 or 1.
///
/// # Safety
/// Both are null or strings.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_compare_versions(one: *const c_char, other: *const c_char) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { compare_version(one, other) }
}
