//! Queries quorum, and subscribes to its changes.

use crate::handle::connection;
use capi_ffi::guard;
use core_types::CsError;
use std::ffi::{c_int, c_uint};

/// Gets whether this partition has quorum.
///
/// # Safety
/// `quorate` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_QUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_getquorate(handle: u64, quorate: *mut c_int) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        if quorate.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(quorate, c_int::from(connection.quorum.is_quorate()?)) };
        Ok(())
    })
}

/// Subscribes to events. `flags` are `CS_TRACK_*`.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_QUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_trackstart(handle: u64, flags: c_uint) -> u32 {
    guard(|| connection(handle)?.quorum.track_start(flags))
}

/// Ends the subscription. Succeeds even if there was none.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_QUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_trackstop(handle: u64) -> u32 {
    guard(|| connection(handle)?.quorum.track_stop())
}
