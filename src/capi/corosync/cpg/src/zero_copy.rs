//! The calls for zero-copy buffers. As in Corosync 3.2, whose daemon has no such buffers, they are ordinary memory, and their messages
//! are sent like any other.

use crate::handle::connection;
use capi_ffi::guard;
use core_types::CsError;
use corosync_client::REQUEST_MAX;
use std::ffi::c_void;

/// Allocates a buffer for messages of up to `size` bytes.
///
/// # Safety
/// `buffer` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_zcb_alloc(handle: u64, size: usize, buffer: *mut *mut c_void) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        if buffer.is_null() {
            return Err(CsError::InvalidParam);
        }
        capi_ffi::check_memory()?;

        // SAFETY: calloc has no requirements. An empty buffer needs an address of its own, too
        let new = unsafe { libc::calloc(size.max(1), 1) };
        if new.is_null() {
            return Err(CsError::NoMemory);
        }
        connection.buffers.lock().insert(new.addr(), size);

        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(buffer, new) };
        Ok(())
    })
}

/// Frees a buffer. Returns CS_ERR_INVALID_PARAM if the buffer does not belong to this handle.
///
/// # Safety
/// The buffer is not used any more.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_zcb_free(handle: u64, buffer: *mut c_void) -> u32 {
    guard(|| {
        connection(handle)?.buffers.lock().remove(&buffer.addr()).ok_or(CsError::InvalidParam)?;

        // SAFETY: allocated by `cpg_zcb_alloc`, removed from the table just now, and unused by this function's contract
        unsafe { libc::free(buffer) };
        Ok(())
    })
}

/// Sends the first `msg_len` bytes of a buffer to the group that this handle joined.
///
/// # Safety
/// `msg` is null, a buffer of this handle, or valid for reads of `msg_len` bytes.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_zcb_mcast_joined(handle: u64, guarantee: u32, msg: *mut c_void, msg_len: usize) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        let size = connection.buffers.lock().get(&msg.addr()).copied();
        if size.is_some_and(|size| msg_len > size) {
            // Corosync 3.1 refuses such a length whatever the buffer is.
            return Err(if msg_len > REQUEST_MAX { CsError::TooBig } else { CsError::InvalidParam });
        }

        // SAFETY: a buffer with that many bytes, or valid by this function's contract
        let message = unsafe { capi_ffi::bytes(msg.cast_const().cast(), msg_len) }?;
        connection.cpg.mcast(guarantee, &[message])
    })
}
