//! Subscribes to changes of keys.

use crate::handle::{connection, key};
use crate::types::{Callback, NotifyFn};
use capi_ffi::guard;
use core_types::CsError;
use std::ffi::{c_char, c_void};

/// Subscribes to changes of a key, of all keys with a prefix, or of all keys.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `notify` is null or may be called in later dispatches with `user_data`.
/// `tracker` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_track_add(
    handle: u64,
    key_name: *const c_char,
    track_type: i32,
    notify: Option<NotifyFn>,
    user_data: *mut c_void,
    tracker: *mut u64,
) -> u32 {
    guard(|| {
        let Some(notify) = notify.filter(|_| !tracker.is_null()) else {
            return Err(CsError::InvalidParam);
        };
        let connection = connection(handle)?;
        // SAFETY: a string by this function's contract
        let key = if key_name.is_null() { None } else { Some(unsafe { key(key_name) }?) };
        capi_ffi::check_memory()?;
        let new = connection.cmap.track_add(key, track_type, Callback { notify, user_data })?;
        // SAFETY: not null, and valid for a write by this function's contract
        unsafe { capi_ffi::set(tracker, new) };
        Ok(())
    })
}

/// Ends a tracker.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_track_delete(handle: u64, tracker: u64) -> u32 {
    guard(|| connection(handle)?.cmap.track_delete(tracker))
}
