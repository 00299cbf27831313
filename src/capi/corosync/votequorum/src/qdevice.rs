//! Functions for quorum devices. The name is checked before the handle, as in the reference.

use crate::handle::connection;
use capi_ffi::{CRingId, guard};
use core_corosync_messages::votequorum::NameField;
use core_types::CsError;
use corosync_client::votequorum::{EXTRA_INFO_MAX, device_name};
use std::ffi::{c_char, c_uint, c_void};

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

/// Gets the extra information of a node's device. The outputs are written only on success.
///
/// # Safety
/// `ei_size` is null or valid for a write. `extra_info` is null or has room for `VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE` bytes.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.1")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_get_qdevice_extra_info(
    handle: u64,
    nodeid: c_uint,
    ei_size: *mut u32,
    extra_info: *mut c_void,
) -> u32 {
    guard(|| {
        if ei_size.is_null() || extra_info.is_null() {
            return Err(CsError::InvalidParam);
        }
        let info = connection(handle)?.votequorum.qdevice_extra_info(nodeid)?;

        // SAFETY: valid for writes by this function's contract; the client refuses longer information
        unsafe {
            capi_ffi::set(ei_size, info.len() as u32);
            extra_info.cast::<u8>().copy_from_nonoverlapping(info.as_ptr(), info.len());
        }
        Ok(())
    })
}

/// Sets the extra information of the registered device. A null pointer or a length of 0 removes it.
///
/// # Safety
/// `extra_info` is null or valid for reads of `ei_size` bytes.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.1")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_set_qdevice_extra_info(
    handle: u64,
    ei_size: u32,
    extra_info: *const c_void,
) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        let length = if extra_info.is_null() { 0 } else { ei_size as usize };
        if length > EXTRA_INFO_MAX {
            return Err(CsError::InvalidParam);
        }

        // SAFETY: valid for that many bytes by this function's contract
        connection.votequorum.set_qdevice_extra_info(unsafe { capi_ffi::bytes(extra_info.cast(), length) }?)
    })
}
