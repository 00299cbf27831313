//! Functions for quorum devices. The name is checked before the handle, as in the reference.

use crate::handle::connection;
use capi_ffi::{CRingId, guard};
use core_corosync_messages::votequorum::NameField;
use core_types::CsError;
use corosync_client::votequorum::device_name;
use std::ffi::{c_char, c_uint};

/// Returns a caller's device name. Returns CS_ERR_INVALID_PARAM if it is null, empty or too long.
///
/// # Safety
/// Unless null, `name` is a NUL-terminated string.
unsafe fn read_device_name(name: *const c_char) -> Result<NameField, CsError> {
    // SAFETY: the caller's contract, passed on
    device_name(unsafe { capi_ffi::c_str(name) }?)
}

/// Registers a quorum device with the local node.
///
/// # Safety
/// `name` is null or a NUL-terminated string.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_qdevice_register(handle: u64, name: *const c_char) -> u32 {
    guard(|| {
        // SAFETY: null or a string by this function's contract
        let name = unsafe { read_device_name(name) }?;
        connection(handle)?.votequorum.qdevice_register(name)
    })
}

/// Unregisters the quorum device.
///
/// # Safety
/// `name` is null or a NUL-terminated string.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_qdevice_unregister(handle: u64, name: *const c_char) -> u32 {
    guard(|| {
        // SAFETY: null or a string by this function's contract
        let name = unsafe { read_device_name(name) }?;
        connection(handle)?.votequorum.qdevice_unregister(name)
    })
}

/// Reports that the device is alive. The device votes in this ring if `cast_vote` is not 0.
///
/// # Safety
/// `name` is null or a NUL-terminated string.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_qdevice_poll(
    handle: u64,
    name: *const c_char,
    cast_vote: c_uint,
    ring: CRingId,
) -> u32 {
    guard(|| {
        // SAFETY: null or a string by this function's contract
        let name = unsafe { read_device_name(name) }?;
        connection(handle)?.votequorum.qdevice_poll(name, cast_vote, ring.into())
    })
}

/// Renames the registered device.
///
/// # Safety
/// Each name is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_qdevice_update(
    handle: u64,
    oldname: *const c_char,
    newname: *const c_char,
) -> u32 {
    guard(|| {
        // SAFETY: null or strings by this function's contract
        let (old, new) = unsafe { (read_device_name(oldname)?, read_device_name(newname)?) };
        connection(handle)?.votequorum.qdevice_update(old, new)
    })
}

/// Sets whether the partition with the device's vote always has quorum.
///
/// # Safety
/// `name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_qdevice_master_wins(handle: u64, name: *const c_char, allow: c_uint) -> u32 {
    guard(|| {
        // SAFETY: null or a string by this function's contract
        let name = unsafe { read_device_name(name) }?;
        connection(handle)?.votequorum.qdevice_master_wins(name, allow)
    })
}
