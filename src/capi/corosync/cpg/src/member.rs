//! Joins and leaves groups, sends messages, and lists members.

use crate::handle::connection;
use crate::types::{CpgAddress, CpgName, read_group_name};
use capi_ffi::guard;
use core_types::CsError;
use corosync_client::cpg::PIECES_MAX;
use std::ffi::{c_int, c_uint};

/// Joins a group. An event reports the change.
///
/// # Safety
/// `name` is null or a valid `cpg_name`.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_join(handle: u64, name: *const CpgName) -> u32 {
    guard(|| {
        // SAFETY: null or valid by this function's contract
        let group = unsafe { read_group_name(name) }?;
        connection(handle)?.cpg.join(group)
    })
}

/// Leaves the group. An event reports the change.
///
/// # Safety
/// `name` is null or a valid `cpg_name`.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_leave(handle: u64, name: *const CpgName) -> u32 {
    guard(|| {
        // SAFETY: null or valid by this function's contract
        let group = unsafe { read_group_name(name) }?;
        connection(handle)?.cpg.leave(group)
    })
}

/// Sends a message of at most 63 pieces to the group that this handle joined. Returns CS_ERR_TRY_AGAIN if there is no room
/// now; then nothing was sent. CS_ERR_NOT_EXIST without a group.
///
/// # Safety
/// `pieces` is null or valid for reads of `count` entries. Each entry describes bytes that are valid for reads.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_mcast_joined(
    handle: u64,
    guarantee: u32,
    pieces: *const libc::iovec,
    count: c_uint,
) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        let count = count as usize;
        if count > PIECES_MAX || (pieces.is_null() && count > 0) {
            return Err(CsError::InvalidParam);
        }
        let mut slices: [&[u8]; PIECES_MAX] = [&[]; PIECES_MAX];
        for (index, slice) in slices.iter_mut().take(count).enumerate() {
            // SAFETY: not null, and valid for `count` entries by this function's contract
            let piece = unsafe { pieces.add(index).read() };
            // SAFETY: each entry's bytes are valid by this function's contract
            *slice = unsafe { capi_ffi::bytes(piece.iov_base.cast(), piece.iov_len) }?;
        }
        connection.cpg.mcast(guarantee, &slices[..count])
    })
}

/// Lists the members of a group.
///
/// # Safety
/// `name` is null or a valid `cpg_name`. `members` is null or has room for all members (`CPG_MEMBERS_MAX` in the header).
/// `count` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_membership_get(
    handle: u64,
    name: *mut CpgName,
    members: *mut CpgAddress,
    count: *mut c_int,
) -> u32 {
    guard(|| {
        // SAFETY: null or valid by this function's contract
        let group = unsafe { read_group_name(name) }?;
        if members.is_null() || count.is_null() {
            return Err(CsError::InvalidParam);
        }
        let found = connection(handle)?.cpg.members(group)?;
        for (index, member) in found.iter().enumerate() {
            // SAFETY: there is room for all members by this function's contract
            unsafe { members.add(index).write(member.into()) };
        }
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(count, found.len() as c_int) };
        Ok(())
    })
}

/// Gets the local node's id.
///
/// # Safety
/// `nodeid` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_local_get(handle: u64, nodeid: *mut c_uint) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        if nodeid.is_null() {
            return Err(CsError::InvalidParam);
        }
        let local = connection.cpg.local_node()?;
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(nodeid, local) };
        Ok(())
    })
}
