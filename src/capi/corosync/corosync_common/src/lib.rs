//! `libcorosync_common.so.4`: converts result codes to text, and those of libqb and handle databases to `cs_error_t`.
//!
//! Counterpart: `common_lib/error_conversion.c` (3.1.7).

use capi_ffi::guard;
use core_types::CsError;
use std::ffi::{CStr, c_char, c_int, c_uint};

/// Returns the name of a `cs_error_t`, "success" for `CS_OK`, or "unknown error" for an unknown number.
fn error_text(error: c_int) -> &'static CStr {
    match CsError::check(error) {
        Ok(()) => c"success",
        // `check` returns CS_ERR_LIBRARY for an unknown number
        Err(CsError::Library) if error != CsError::Library as c_int => c"unknown error",
        Err(known) => known.c_name(),
    }
}

/// Returns the name of a `cs_error_t`. It is never null, and the caller must not free it.
#[unsafe(no_mangle)]
pub extern "C" fn cs_strerror(error: c_uint) -> *const c_char {
    error_text(error.cast_signed()).as_ptr()
}

/// Converts the result of a libqb call, which is a negative errno in case of an error.
///
/// # Safety
/// None.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn qb_to_cs_error(result: c_int) -> u32 {
    guard(|| if result >= 0 { Ok(()) } else { Err(CsError::from_errno(result.wrapping_neg())) })
}

/// Converts the result of a handle database, which is a negative errno or 0.
///
/// # Safety
/// None.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn hdb_error_to_cs(result: c_int) -> u32 {
    guard(|| {
        Err(match result.wrapping_neg() {
            0 => return Ok(()),
            libc::EBADF => CsError::BadHandle,
            libc::ENOMEM => CsError::NoMemory,
            libc::EMFILE => CsError::NoResources,
            libc::EACCES => CsError::Access,
            _ => CsError::Library,
        })
    })
}
