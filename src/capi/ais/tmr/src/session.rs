//! Handles and their callback.

use crate::types::*;
use ais_client::ArmedTimers;
use capi_ais::types::*;
use capi_ais::{Library, Source};
use core_ais_tmr::{Expiration, Timers};
use core_types::CsError;
use std::os::fd::RawFd;

pub(crate) static LIBRARY: Library<SaTmrCallbacksT, Local> = Library::new(b'A', 1, 1);

/// The timers of a handle.
pub(crate) struct Local(ArmedTimers);

impl Source for Local {
    type Event = Expiration;

    fn open() -> Result<Local, CsError> {
        ArmedTimers::new().map(Local)
    }

    fn fd(&self) -> RawFd {
        self.0.fd()
    }

    fn deliver_next(&self, deliver: impl FnOnce(Expiration)) -> Result<bool, CsError> {
        let expiration = self.0.with(|timers, now| Ok(timers.take_expiration(now)))?;
        Ok(expiration.map(deliver).is_some())
    }

    fn close(&self) {
        self.0.stop();
    }
}

/// Passes a handle's timers and the time to a function.
pub(crate) fn with_timers<T>(
    handle: SaTmrHandleT,
    function: impl FnOnce(&mut Timers, core_ais_tmr::Clocks) -> Result<T, CsError>,
) -> Result<T, CsError> {
    LIBRARY.session(handle)?.source.0.with(function)
}

/// Calls the callback for an expiration.
fn deliver(callbacks: &SaTmrCallbacksT, Expiration { id, data, count }: Expiration) {
    if let Some(callback) = callbacks.saTmrTimerExpiredCallback {
        capi_ffi::call(|| callback(id, std::ptr::with_exposed_provenance(data), count));
    }
}

capi_ais::export_common! {
    "OPENAIS_TMR_A.01.01", LIBRARY, deliver, SaTmrHandleT, SaTmrCallbacksT,
    saTmrInitialize, saTmrSelectionObjectGet, saTmrDispatch
}

// openais exports this without a version node.
capi_ffi::export! {
    /// Ends a handle and its timers.
    fn saTmrFinalize(handle: SaTmrHandleT) {
        LIBRARY.finalize(handle)
    }
}
