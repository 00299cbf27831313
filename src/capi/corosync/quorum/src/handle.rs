//! Connections with their handles, descriptors and contexts.

use crate::types::{Callbacks, Functions, ModelData, ModelV0, ModelV1};
use capi_ffi::{HandleState, Handles, guard};
use core_types::CsError;
use corosync_client::EventSource;
use corosync_client::quorum::{Model, Quorum};
use std::ffi::{c_int, c_void};
use std::sync::Arc;

/// The connection of a `quorum_handle_t`.
pub(crate) struct Connection {
    pub(crate) quorum: Quorum,
    pub(crate) functions: Functions,
    pub(crate) handle_state: HandleState,
}

static HANDLES: Handles<Connection> = Handles::new();

/// Returns the connection of a handle, or `CS_ERR_BAD_HANDLE` if the handle is not live.
pub(crate) fn connection(handle: u64) -> Result<Arc<Connection>, CsError> {
    HANDLES.get(handle)
}

/// Connects. Returns the handle and the daemon's quorum type.
fn initialize(model: Model, functions: Functions, context: *mut c_void) -> Result<(u64, u32), CsError> {
    let quorum = Quorum::connect_with_model(model)?;
    let kind = u32::from(quorum.has_provider());
    let connection = Connection { quorum, functions, handle_state: HandleState::new(context) };
    Ok((HANDLES.insert(Arc::new(connection)), kind))
}

/// Connects to the local corosync, with callbacks of model v0.
///
/// # Safety
/// `handle` and `quorum_type` are null or valid for a write. `callbacks` is null or valid for a read, and its function is
/// callable until the handle is finalised.
#[capi_ffi::symbol_version("COROSYNC_QUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_initialize(
    handle: *mut u64,
    callbacks: *mut Callbacks,
    quorum_type: *mut u32,
) -> u32 {
    guard(|| {
        if handle.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: null or valid for a read by this function's contract
        let notify = unsafe { callbacks.as_ref() }.and_then(|callbacks| callbacks.notify);
        let (new, kind) = initialize(Model::V0, Functions::V0 { notify }, std::ptr::null_mut())?;
        // SAFETY: both are null or valid for a write by this function's contract
        unsafe {
            capi_ffi::set(handle, new);
            capi_ffi::set(quorum_type, kind);
        }
        Ok(())
    })
}

/// Closes the connection. A running dispatch ends after its callback.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_QUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_finalize(handle: u64) -> u32 {
    guard(|| HANDLES.remove(handle).map(drop))
}

/// Connects to the local corosync, with callbacks of a model.
///
/// # Safety
/// `handle` and `quorum_type` are null or valid for a write. `model_data` is null or valid for a read of the structure that
/// belongs to `model`. Its functions are callable until the handle is finalised.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_QUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_model_initialize(
    handle: *mut u64,
    model: u32,
    model_data: *mut ModelData,
    quorum_type: *mut u32,
    context: *mut c_void,
) -> u32 {
    guard(|| {
        let model = Model::from_number(model)?;
        if handle.is_null() {
            return Err(CsError::InvalidParam);
        }
        let functions = match model {
            Model::V0 => {
                // SAFETY: null or a `quorum_model_v0_data_t` by this function's contract
                let data = unsafe { model_data.cast::<ModelV0>().as_ref() };
                Functions::V0 { notify: data.and_then(|data| data.notify) }
            }
            Model::V1 => {
                // SAFETY: null or a `quorum_model_v1_data_t` by this function's contract
                let data = unsafe { model_data.cast::<ModelV1>().as_ref() };
                let (quorum, nodelist) = (data.and_then(|data| data.quorum), data.and_then(|data| data.nodelist));
                Functions::V1 { quorum, nodelist }
            }
        };
        let (new, kind) = initialize(model, functions, context)?;
        // SAFETY: both are null or valid for a write by this function's contract
        unsafe {
            capi_ffi::set(handle, new);
            capi_ffi::set(quorum_type, kind);
        }
        Ok(())
    })
}

/// Gets the descriptor that is readable when events are waiting.
///
/// # Safety
/// `fd` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_QUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_fd_get(handle: u64, fd: *mut c_int) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(fd, connection.quorum.connection().fd()) }
    })
}

/// Gets the context pointer of a handle.
///
/// # Safety
/// `context` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_QUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_context_get(handle: u64, context: *mut *const c_void) -> u32 {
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
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_QUORUM_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn quorum_context_set(handle: u64, context: *const c_void) -> u32 {
    guard(|| {
        connection(handle)?.handle_state.set_context(context.cast_mut());
        Ok(())
    })
}
