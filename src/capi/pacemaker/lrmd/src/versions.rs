//! What the public macro `LRMD_SUPPORTS_SCHEMA_XFER` calls since 3.0.3 (crm/lrmd_compat.h).

use capi_ffi::{Text, entry};
use std::ffi::c_int;

unsafe extern "C-unwind" {
    /// libcrmcommon's function.
    safe fn compare_version(one: Text, other: Text) -> c_int;
}

/// Compares two versions, and returns -1, 0 or 1.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_compare_versions(one: Text, other: Text) -> c_int {
    compare_version(one, other)
}
