//! Connections with their handles, descriptors and contexts.

use crate::types::{Callbacks, Model};
use capi_ffi::{HandleState, Handles, guard};
use core_types::CsError;
use corosync_client::EventSource;
use corosync_client::votequorum::Votequorum;
use std::ffi::{c_int, c_void};
use std::sync::Arc;

/// The connection of a `votequorum_handle_t`.
pub(crate) struct Connection {
    pub(crate) votequorum: Votequorum,
    pub(crate) callbacks: Model,
    pub(crate) handle_state: HandleState,
}

static HANDLES: Handles<Connection> = Handles::new();

/// Returns the connection of a handle, or `CS_ERR_BAD_HANDLE` if the handle is not live.
pub(crate) fn connection(handle: u64) -> Result<Arc<Connection>, CsError> {
    HANDLES.get(handle)
}

/// Connects to the local corosync. `callbacks` may be null.
///
/// # Safety
/// `handle` is null or valid for a write. `callbacks` is null or valid for a read, and its functions are callable until the
/// handle is finalised.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_initialize(handle: *mut u64, callbacks: *mut Callbacks) -> u32 {
    // SAFETY: this function's contract, passed on
    guard(|| unsafe { connect(handle, callbacks.as_ref().copied().unwrap_or_default().into()) })
}

/// Connects to the local corosync, with a callback for extra information, too. `model` may be null.
///
/// # Safety
/// As for `votequorum_initialize`.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.1")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_model_initialize(handle: *mut u64, model: *const Model) -> u32 {
    // SAFETY: this function's contract, passed on
    guard(|| unsafe { connect(handle, model.as_ref().copied().unwrap_or_default()) })
}

/// Connects, and stores the new handle.
///
/// # Safety
/// `handle` is null or valid for a write.
unsafe fn connect(handle: *mut u64, callbacks: Model) -> Result<(), CsError> {
    if handle.is_null() {
        return Err(CsError::InvalidParam);
    }

    let connection = Connection { votequorum: Votequorum::connect()?, callbacks, handle_state: HandleState::default() };
    // SAFETY: valid for a write by this function's contract
    unsafe { capi_ffi::set(handle, HANDLES.insert(Arc::new(connection))) };
    Ok(())
}

/// Closes the connection. A running dispatch ends after its callback.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_finalize(handle: u64) -> u32 {
    guard(|| HANDLES.remove(handle).map(drop))
}

/// Gets the context pointer of a handle.
///
/// # Safety
/// `context` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_context_get(handle: u64, context: *mut *mut c_void) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(context, connection.handle_state.context()) }
    })
}

/// Sets the context pointer of a handle.
///
/// # Safety
/// None: the pointer is never dereferenced.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_context_set(handle: u64, context: *mut c_void) -> u32 {
    guard(|| {
        connection(handle)?.handle_state.set_context(context);
        Ok(())
    })
}

/// Gets the descriptor that is readable when events are waiting.
///
/// # Safety
/// `fd` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_fd_get(handle: u64, fd: *mut c_int) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(fd, connection.votequorum.connection().fd()) }
    })
}
