//! Handles and their callback.

use crate::types::*;
use ais_client::ArmedTimers;
use ais_client::tmr::{Expiration, Timers};
use capi_ais::types::*;
use capi_ais::{Library, Source};
use capi_ffi::{Enum, In, InOut, Out, guard};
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
    function: impl FnOnce(&mut Timers, ais_client::tmr::Clocks) -> Result<T, CsError>,
) -> Result<T, CsError> {
    LIBRARY.session(handle)?.source.0.with(function)
}

/// Calls the callback for an expiration.
fn deliver(callbacks: &SaTmrCallbacksT, Expiration { id, data, count }: Expiration) {
    if let Some(callback) = callbacks.saTmrTimerExpiredCallback {
        capi_ffi::call(|| callback(id, std::ptr::with_exposed_provenance(data), count));
    }
}

/// Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
///
/// SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrInitialize(
    handle: Out<SaTmrHandleT>,
    callbacks: In<SaTmrCallbacksT>,
    version: InOut<SaVersionT>,
) -> u32 {
    guard(|| LIBRARY.initialize(handle, callbacks, version))
}

/// Returns the descriptor that is readable while a callback is pending.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrSelectionObjectGet(handle: SaTmrHandleT, object: Out<SaSelectionObjectT>) -> u32 {
    guard(|| LIBRARY.selection_object(handle, object))
}

/// Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrDispatch(handle: SaTmrHandleT, flags: Enum<SaDispatchFlagsT>) -> u32 {
    guard(|| LIBRARY.dispatch(handle, flags, deliver))
}

// openais exports this without a version node.
/// Ends a handle and its timers.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrFinalize(handle: SaTmrHandleT) -> u32 {
    guard(|| LIBRARY.finalize(handle))
}
