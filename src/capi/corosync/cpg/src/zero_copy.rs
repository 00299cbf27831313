//! Sends messages from zero-copy buffers: shared memory, from which the daemon reads them, so that they are not copied into the
//! ring buffer.
//!
//! A buffer starts with a [`ZcHeader`] and a [`McastRequest`]; the caller's bytes follow.

use crate::buffers::{create_mapped_file, remove_file};
use crate::handle::connection;
use capi_ffi::guard;
use core_corosync_messages::cpg::ipc::{McastRequest, ZcHeader};
use core_types::CsError;
use corosync_client::REQUEST_MAX;
use std::ffi::c_void;

/// Size of the headers in front of the caller's bytes.
const HEADERS_SIZE: usize = size_of::<ZcHeader>() + size_of::<McastRequest>();

/// Allocates a buffer for messages of up to `size` bytes. Returns CS_ERR_TRY_AGAIN if the daemon cannot accept it now.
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
        let (new, mut path) = create_mapped_file(size.checked_add(HEADERS_SIZE).ok_or(CsError::NoMemory)?)?;
        // SAFETY: the mapping starts with a header, and nothing else uses it yet
        unsafe { (&raw mut (*new.header()).map_size).write(new.size as i32) };
        let registered = connection.cpg.buffer_alloc(&path, new.size as u64);
        if let Err(error) =
            registered.and_then(|()| if new.server_address() == 0 { Err(CsError::TryAgain) } else { Ok(()) })
        {
            path.push(0);
            remove_file(&path);
            new.unmap();
            return Err(error);
        }
        let place = new.start + HEADERS_SIZE;
        connection.buffers.lock().insert(place, new);
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(buffer, place as *mut c_void) };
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
        let connection = connection(handle)?;
        let buffers = || connection.buffers.lock();
        let old = buffers().get(&(buffer as usize)).copied().ok_or(CsError::InvalidParam)?;
        connection.cpg.buffer_free(old.size as u64, old.server_address())?;
        if buffers().remove(&(buffer as usize)).is_some() {
            old.unmap();
        }
        Ok(())
    })
}

/// Sends the first `msg_len` bytes of a buffer to the group that this handle joined.
///
/// # Safety
/// None: `msg` only identifies a buffer of this handle.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_zcb_mcast_joined(handle: u64, guarantee: u32, msg: *mut c_void, msg_len: usize) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        if msg_len > REQUEST_MAX {
            return Err(CsError::TooBig);
        }
        let buffer = connection.buffers.lock().get(&(msg as usize)).copied();
        let buffer = buffer.filter(|buffer| msg_len <= buffer.size - HEADERS_SIZE).ok_or(CsError::InvalidParam)?;
        // SAFETY: the mapping has room for it after the header, aligned to 8, and lives until cpg_zcb_free
        unsafe { buffer.header().add(1).cast::<McastRequest>().write_volatile(McastRequest::new(guarantee, msg_len)) };
        connection.cpg.buffer_mcast(buffer.server_address())
    })
}
