//! `libsam.so.4`: lets a process fork itself, so that the parent supervises the child, warns, kills and restarts it.
//!
//! Counterpart: `lib/sam.c` (3.1.7), man page `sam_overview(3)`. As in the reference, the library has one state for the whole
//! process. The caller of `sam_register` becomes the parent and stays in that call; the child returns from it.

mod child;
mod health;
mod keys;
mod pipes;
mod quorum;
mod state;
mod supervisor;

use capi_ffi::guard;
use core_types::CsError;
use state::HealthCallback;
use std::ffi::{c_int, c_uint, c_void};

/// Stops the supervision and removes the stored data.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_SAM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_finalize() -> u32 {
    guard(child::finalize)
}

/// Starts the supervision: the parent expects health checks and recovers the process.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_SAM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_start() -> u32 {
    guard(child::start)
}

/// Stops the supervision.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_SAM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_stop() -> u32 {
    guard(child::stop)
}

/// Sends a health check to the parent.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_SAM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_hc_send() -> u32 {
    guard(child::send_health_check)
}

/// Starts a thread that calls `callback` regularly and sends health checks while it returns 0.
///
/// # Safety
/// `callback` is null or a function that any thread may call.
#[capi_ffi::symbol_version("COROSYNC_SAM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_hc_callback_register(callback: Option<HealthCallback>) -> u32 {
    guard(|| health::register(callback))
}

/// Forks. The child returns, also after each recovery. `instance` receives the number of children so far and may be null. The
/// parent returns only after an error.
///
/// # Safety
/// `instance` is null or valid for a write. The process may fork here.
#[capi_ffi::symbol_version("COROSYNC_SAM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_register(instance: *mut c_uint) -> u32 {
    guard(|| {
        let number = supervisor::register()?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set(instance, number) };
        Ok(())
    })
}

/// Initializes the library. `interval` is in milliseconds; 0 disables health checks.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_SAM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_initialize(interval: c_int, policy: c_uint) -> u32 {
    guard(|| state::initialize(interval, policy))
}

/// Sets the signal that the parent sends before it kills the process. The default is SIGTERM.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_SAM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_warn_signal_set(signal: c_int) -> u32 {
    guard(|| child::set_warn_signal(signal))
}

/// Makes the parent kill this process and mark it as failed in the map.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_SAM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_mark_failed() -> u32 {
    guard(child::mark_failed)
}

/// Gets the size of the stored data, in bytes.
///
/// # Safety
/// `size` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_SAM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_data_getsize(size: *mut usize) -> u32 {
    guard(|| {
        if size.is_null() {
            return Err(CsError::InvalidParam);
        }
        let stored = state::lock_data_if_live()?.len();
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(size, stored) };
        Ok(())
    })
}

/// Gets the stored data. Returns CS_ERR_INVALID_PARAM if it is longer than `size` bytes.
///
/// # Safety
/// `data` is null or valid for writes of `size` bytes.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_SAM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_data_restore(data: *mut c_void, size: usize) -> u32 {
    guard(|| {
        if data.is_null() {
            return Err(CsError::InvalidParam);
        }
        let stored = state::lock_data_if_live()?;
        if size < stored.len() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: `data` has room for `size` bytes by this function's contract, which is enough, and this library owns the stored
        // data
        unsafe { data.cast::<u8>().copy_from_nonoverlapping(stored.as_ptr(), stored.len()) };
        Ok(())
    })
}

/// Stores data that the process can restore after a recovery. Null removes it.
///
/// # Safety
/// `data` is null or valid for reads of `size` bytes.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_SAM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sam_data_store(data: *const c_void, size: usize) -> u32 {
    guard(|| {
        let size = if data.is_null() { 0 } else { size };
        // SAFETY: no bytes, or as many as `data` is valid for
        let bytes = unsafe { capi_ffi::bytes(data.cast(), size) };
        child::store_data(bytes)
    })
}
