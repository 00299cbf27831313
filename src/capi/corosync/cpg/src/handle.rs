//! Connections with their handles, descriptors, contexts and iterations.

use crate::types::{CpgCallbacks, CpgModelData, CpgModelV1};
use capi_ffi::{HandleState, Handles, Lock, guard};
use core_corosync_messages::cpg::ipc::FLAG_INITIAL_TOTEM_CONF;
use core_types::CsError;
use corosync_client::EventSource;
use corosync_client::cpg::{ATOMIC_MAX, Cpg};
use std::collections::BTreeMap;
use std::ffi::{c_int, c_void};
use std::sync::Arc;

/// `CPG_MODEL_V1`, the only supported model.
const MODEL_V1: u32 = 1;
/// `CPG_FLOW_CONTROL_DISABLED`, the only state that is reported.
const FLOW_CONTROL_DISABLED: u32 = 0;

/// The connection of a `cpg_handle_t`.
pub(crate) struct Connection {
    pub(crate) cpg: Cpg,
    pub(crate) callbacks: CpgModelV1,
    pub(crate) handle_state: HandleState,
    /// Handles of the connection's iterations, which end together with it.
    pub(crate) iterations: Lock<Vec<u64>>,
    /// The sizes of the buffers of `cpg_zcb_alloc`, by their addresses. They outlive the connection, since callers may still use them.
    pub(crate) buffers: Lock<BTreeMap<usize, usize>>,
}

/// The iteration of a `cpg_iteration_handle_t`.
pub(crate) struct Iteration {
    pub(crate) connection: Arc<Connection>,
    /// The daemon's handle for the iteration.
    pub(crate) handle: u64,
}

static HANDLES: Handles<Connection> = Handles::new();
/// The iterations of all connections.
pub(crate) static ITERATIONS: Handles<Iteration> = Handles::new();

/// Returns the connection of a handle, or `CS_ERR_BAD_HANDLE` if the handle is not live.
pub(crate) fn connection(handle: u64) -> Result<Arc<Connection>, CsError> {
    HANDLES.get(handle)
}

/// Connects to the CPG service and returns a new handle. Unknown flags cause `CS_ERR_INVALID_PARAM`, but only after the
/// connection succeeded.
fn initialize(callbacks: CpgModelV1, context: *mut c_void) -> Result<u64, CsError> {
    let connection = Connection {
        cpg: Cpg::connect_with_flags(callbacks.flags)?,
        callbacks,
        handle_state: HandleState::new(context),
        iterations: Lock::default(),
        buffers: Lock::default(),
    };
    if callbacks.flags & !FLAG_INITIAL_TOTEM_CONF != 0 {
        return Err(CsError::InvalidParam);
    }
    Ok(HANDLES.insert(Arc::new(connection)))
}

/// Connects to the local corosync.
///
/// # Safety
/// `handle` is null or valid for a write. `callbacks` is null or valid, and its functions are callable until the handle is
/// finalised.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_initialize(handle: *mut u64, callbacks: *mut CpgCallbacks) -> u32 {
    guard(|| {
        if handle.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: null or valid by this function's contract
        let functions = unsafe { callbacks.as_ref() };
        let mut model = CpgModelV1 { model: MODEL_V1, ..CpgModelV1::default() };
        if let Some(functions) = functions {
            (model.deliver, model.confchg) = (functions.deliver, functions.confchg);
        }
        let new = initialize(model, std::ptr::null_mut())?;
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(handle, new) };
        Ok(())
    })
}

/// Leaves the group and closes the connection. A running dispatch ends after its callback.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_finalize(handle: u64) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        if !connection.handle_state.finalize() {
            return Err(CsError::BadHandle);
        }
        let result = connection.cpg.finalize();
        for &iteration in connection.iterations.lock().iter() {
            let _ignored = ITERATIONS.remove(iteration); // another thread may have finalised it meanwhile
        }
        HANDLES.remove(handle)?;
        result
    })
}

/// Gets the descriptor that is readable when events are waiting.
///
/// # Safety
/// `fd` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_fd_get(handle: u64, fd: *mut c_int) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(fd, connection.cpg.connection().fd()) }
    })
}

/// Gets the context pointer of a handle.
///
/// # Safety
/// `context` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_context_get(handle: u64, context: *mut *mut c_void) -> u32 {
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
#[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_context_set(handle: u64, context: *mut c_void) -> u32 {
    guard(|| {
        connection(handle)?.handle_state.set_context(context);
        Ok(())
    })
}

/// Connects to the local corosync, with callbacks of a model.
///
/// # Safety
/// `handle` is null or valid for a write. `model_data` is null or a valid `cpg_model_v1_data_t`, and its functions are
/// callable until the handle is finalised.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_model_initialize(
    handle: *mut u64,
    model: u32,
    model_data: *mut CpgModelData,
    context: *mut c_void,
) -> u32 {
    guard(|| {
        if model != MODEL_V1 || handle.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: null or valid by this function's contract
        let data = unsafe { model_data.cast::<CpgModelV1>().as_ref() };
        let new = initialize(data.copied().unwrap_or_default(), context)?;
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(handle, new) };
        Ok(())
    })
}

/// Gets the maximum size of a message that is sent without fragmentation.
///
/// # Safety
/// `size` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_max_atomic_msgsize_get(handle: u64, size: *mut u32) -> u32 {
    guard(|| {
        connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(size, ATOMIC_MAX as u32) }
    })
}

/// Always reports that flow control is disabled, as the reference does.
///
/// # Safety
/// `state` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_flow_control_state_get(handle: u64, state: *mut u32) -> u32 {
    guard(|| {
        connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(state, FLOW_CONTROL_DISABLED) }
    })
}
