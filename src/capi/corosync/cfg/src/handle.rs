//! Connections with their handles, descriptors and events.

use capi_ffi::{Handles, guard};
use core_types::CsError;
use corosync_client::EventSource;
use corosync_client::cfg::Cfg;
use std::ffi::c_int;
use std::sync::Arc;

/// `corosync_cfg_shutdown_callback_t`: the handle, and the flags of the shutdown request.
pub(crate) type ShutdownCallback = unsafe extern "C-unwind" fn(u64, u32);

/// `corosync_cfg_callbacks_t`.
#[derive(Clone, Copy, Default)]
#[repr(C)]
pub(crate) struct Callbacks {
    pub(crate) shutdown: Option<ShutdownCallback>,
}

/// The connection of a `corosync_cfg_handle_t`.
pub(crate) struct Connection {
    pub(crate) cfg: Cfg,
    pub(crate) callbacks: Callbacks,
}

static HANDLES: Handles<Connection> = Handles::new();

/// Returns the connection of a handle, or `CS_ERR_BAD_HANDLE` if the handle is not live.
pub(crate) fn connection(handle: u64) -> Result<Arc<Connection>, CsError> {
    HANDLES.get(handle)
}

/// Connects to the local corosync. `callbacks` may be null.
///
/// # Safety
/// `handle` is null or valid for a write. `callbacks` is null or valid for a read. `corosync_cfg_dispatch` may call the
/// functions in it.
#[capi_ffi::symbol_version("COROSYNC_CFG_0.82")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_initialize(handle: *mut u64, callbacks: *const Callbacks) -> u32 {
    guard(|| {
        if handle.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: null or valid for a read by this function's contract
        let callbacks = unsafe { callbacks.as_ref() }.copied().unwrap_or_default();
        let connection = Connection { cfg: Cfg::connect()?, callbacks };
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(handle, HANDLES.insert(Arc::new(connection))) };
        Ok(())
    })
}

/// Gets the descriptor that is readable when events are waiting.
///
/// # Safety
/// `fd` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_CFG_0.82")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_fd_get(handle: u64, fd: *mut c_int) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        // SAFETY: null or valid for a write by this function's contract
        unsafe { capi_ffi::set_required(fd, connection.cfg.connection().fd()) }
    })
}

/// Closes a connection. A running dispatch ends after its callback.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_CFG_0.82")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_finalize(handle: u64) -> u32 {
    guard(|| HANDLES.remove(handle).map(drop))
}

/// Subscribes to shutdown requests. Ignores `flags`.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_CFG_0.82")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_trackstart(handle: u64, flags: u8) -> u32 {
    guard(|| connection(handle)?.cfg.track_start(flags))
}

/// Ends the subscription of `corosync_cfg_trackstart`.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_CFG_0.82")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_trackstop(handle: u64) -> u32 {
    guard(|| connection(handle)?.cfg.track_stop())
}
