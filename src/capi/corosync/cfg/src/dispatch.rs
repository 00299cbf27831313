//! Delivers shutdown requests, which are the only events of this library.

use crate::handle::{Connection, ShutdownCallback, connection};
use capi_ffi::{Events, Frame};
use core_types::CsError;
use corosync_client::{Dispatch, EventSource};
use std::sync::Arc;

/// The events of this library.
struct CfgEvents;

/// The caller's function, and the flags of the shutdown request.
#[derive(Clone, Copy)]
struct Call(ShutdownCallback, u32);

impl Events for CfgEvents {
    type Handle = Connection;
    type Call = Call;

    fn handle(handle: u64) -> Result<Arc<Connection>, CsError> {
        connection(handle)
    }

    fn connection(handle: &Connection) -> &corosync_client::Connection {
        handle.cfg.connection()
    }

    fn prepare(handle: &Connection, _: Dispatch, frame: &mut Frame, length: usize) -> Result<Option<Call>, CsError> {
        let request = handle.cfg.decode(frame.event(length))?;
        Ok(handle.callbacks.shutdown.zip(request).map(|(function, request)| Call(function, request.flags)))
    }

    unsafe fn call(handle: u64, &Call(function, flags): &Call) {
        // SAFETY: the function may be called by the contract of corosync_cfg_initialize
        unsafe { function(handle, flags) };
    }
}

/// Calls the shutdown callback for each request.
///
/// # Safety
/// The callback given to `corosync_cfg_initialize` may be called.
#[capi_ffi::symbol_version("COROSYNC_CFG_0.82")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn corosync_cfg_dispatch(handle: u64, flags: u32) -> u32 {
    // SAFETY: this function's contract, passed on
    unsafe { capi_ffi::dispatch::<CfgEvents>(handle, flags) }
}
