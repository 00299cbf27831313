//! Connections with their handles, descriptors and contexts.

use crate::types::Callback;
use capi_ffi::{HandleState, Handles, guard};
use core_types::CsError;
use core_types::mar::NAME_MAX;
use corosync_client::cmap::Cmap;
use corosync_client::{EventSource, REQUEST_MAX};
use std::ffi::{c_char, c_int, c_void};
use std::sync::Arc;

/// The connection of a `cmap_handle_t`.
pub(crate) struct Connection {
    pub(crate) cmap: Cmap<Callback>,
    pub(crate) handle_state: HandleState,
}

static HANDLES: Handles<Connection> = Handles::new();

/// Returns the connection of a handle, or `CS_ERR_BAD_HANDLE` if the handle is not live.
pub(crate) fn connection(handle: u64) -> Result<Arc<Connection>, CsError> {
    HANDLES.get(handle)
}

/// Returns a caller's key. Returns CS_ERR_INVALID_PARAM for null, and CS_ERR_NAME_TOO_LONG for 256 bytes or more.
///
/// # Safety
/// Unless null, `pointer` is a NUL-terminated string, valid for reads as long as `'a`.
pub(crate) unsafe fn key<'a>(pointer: *const c_char) -> Result<&'a [u8], CsError> {
    // SAFETY: the caller's contract, passed on
    let key = unsafe { capi_ffi::c_str(pointer) }?;
    if key.len() < NAME_MAX { Ok(key) } else { Err(CsError::NameTooLong) }
}

/// Connects to the cmap service of the local corosync. Returns a new handle and its connection.
fn connect() -> Result<(u64, Arc<Connection>), CsError> {
    let connection =
        Arc::new(Connection { cmap: Cmap::connect_with_buffer(REQUEST_MAX)?, handle_state: HandleState::default() });
    Ok((HANDLES.insert(connection.clone()), connection))
}

/// Connects to the local corosync.
///
/// # Safety
/// `handle` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_CMAP_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_initialize(handle: *mut u64) -> u32 {
    guard(|| {
        if handle.is_null() {
            return Err(CsError::InvalidParam);
        }
        let (new, _) = connect()?;
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(handle, new) };
        Ok(())
    })
}

/// Connects to one of corosync's maps. If the map does not exist, returns an error and leaves the handle open, as the
/// reference does.
///
/// # Safety
/// `handle` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_initialize_map(handle: *mut u64, map: u32) -> u32 {
    guard(|| {
        if handle.is_null() {
            return Err(CsError::InvalidParam);
        }
        let (new, connection) = connect()?;
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(handle, new) };
        connection.cmap.set_map(map as i32)
    })
}

/// Closes a connection. A running dispatch ends after its callback.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_finalize(handle: u64) -> u32 {
    guard(|| HANDLES.remove(handle).map(drop))
}

/// Gets the descriptor that is readable when events are waiting.
///
/// # Safety
/// `fd` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_fd_get(handle: u64, fd: *mut c_int) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(fd, connection.cmap.connection().fd()) }
    })
}

/// Gets the context pointer of a handle.
///
/// # Safety
/// `context` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_context_get(handle: u64, context: *mut *const c_void) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(context, connection.handle_state.context().cast_const()) }
    })
}

/// Sets the context pointer of a handle.
///
/// # Safety
/// None: the pointer is never dereferenced.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_context_set(handle: u64, context: *const c_void) -> u32 {
    guard(|| {
        connection(handle)?.handle_state.set_context(context.cast_mut());
        Ok(())
    })
}
