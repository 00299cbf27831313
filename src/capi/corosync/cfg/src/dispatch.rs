//! Delivers shutdown requests, which are the only events of this library.

use crate::handle::{Connection, ShutdownCallback, connection};
use capi_ffi::{Events, Frame};
use core_types::CsError;
use std::os::fd::RawFd;
use std::sync::Arc;
use sys_corosync::{Dispatch, Flow};

/// The events of this library.
struct CfgEvents;

/// The caller's function, and the flags of the shutdown request.
#[derive(Clone, Copy)]
struct Call(ShutdownCallback, u32);

impl Events for CfgEvents {
    type Connection = Connection;
    type Call = Call;

    /// Returns the dispatch mode. Unknown numbers block, as in the reference.
    fn dispatch_mode(number: u32) -> Result<Dispatch, CsError> {
        Ok(Dispatch::from_number(number).unwrap_or(Dispatch::Blocking))
    }

    fn connection(handle: u64) -> Result<Arc<Connection>, CsError> {
        connection(handle)
    }

    fn event_fds(connection: &Connection) -> [RawFd; 2] {
        connection.cfg.event_fds()
    }

    fn take_event(
        connection: &Connection,
        mode: Dispatch,
        frame: &mut Frame,
    ) -> Result<(Option<Flow>, Option<Call>), CsError> {
        let mut request = None;
        let flow = connection.cfg.dispatch_next(mode, frame.event(), |flags| request = Some(flags))?;
        Ok((flow, connection.callbacks.shutdown.zip(request).map(|(function, flags)| Call(function, flags))))
    }

    unsafe fn call(handle: u64, &Call(function, flags): &Call) {
        // SAFETY: the function may be called by the contract of corosync_cfg_initialize
        unsafe { function(handle, flags) };
    }
}

capi_ffi::export_dispatch! {
    version "COROSYNC_CFG_0.82";
    /// Calls the shutdown callback for each request.
    ///
    /// # Safety
    /// The callback given to `corosync_cfg_initialize` may be called.
    fn corosync_cfg_dispatch for CfgEvents;
}
