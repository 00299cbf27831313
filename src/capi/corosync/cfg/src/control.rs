//! Commands for the daemon.

use crate::handle::connection;
use capi_ffi::guard;
use core_types::CsError;
use core_types::mar::NAME_MAX;
use std::ffi::{c_char, c_uint};

/// Removes a member from the ring; its daemon logs the reason and exits. The reason must be shorter than 256 bytes.
///
/// # Safety
/// `reason` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CFG_0.82"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_kill_node(handle: u64, nodeid: c_uint, reason: *const c_char) -> u32 {
    guard(|| {
        // SAFETY: null or a string by this function's contract
        let reason = unsafe { capi_ffi::c_str(reason) }?;
        if reason.len() >= NAME_MAX {
            return Err(CsError::NameTooLong);
        }
        connection(handle)?.cfg.kill_node(nodeid, reason)
    })
}

/// Shuts the local node down and waits for the decision. `flags` are `corosync_cfg_shutdown_flags_t`.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CFG_0.82"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_try_shutdown(handle: u64, flags: c_uint) -> u32 {
    guard(|| connection(handle)?.cfg.try_shutdown(flags))
}

/// Replies to a shutdown request. 0 refuses it.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CFG_0.82"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_replyto_shutdown(handle: u64, response: c_uint) -> u32 {
    guard(|| connection(handle)?.cfg.reply_to_shutdown(response))
}

/// Makes every node reload corosync.conf.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CFG_0.82"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_reload_config(handle: u64) -> u32 {
    guard(|| connection(handle)?.cfg.reload_config())
}

/// Makes the daemon reopen its log files.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CFG_0.82"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_reopen_log_files(handle: u64) -> u32 {
    guard(|| connection(handle)?.cfg.reopen_log_files())
}

/// Gets the local node's id.
///
/// # Safety
/// `nodeid` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CFG_0.82"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_local_get(handle: u64, nodeid: *mut c_uint) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        if nodeid.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(nodeid, connection.cfg.local_node()?) };
        Ok(())
    })
}
