//! Handles, and the delivery of events.

use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Library, Table};
use capi_ffi::{Enum, In, InOut, Out, guard};
use core_ais_messages::Event;
use core_ais_messages::evt::Published;

pub(crate) static LIBRARY: Library<SaEvtCallbacksT> =
    Library::new(b'B', 1, 1).on_close(|channel| drop(EVENTS.remove_children(channel)));
/// The events of each open channel. Allocated ones have the id `SA_EVT_EVENTID_NONE`, and delivered ones another.
pub(crate) static EVENTS: Table<Published> = Table::empty();

/// Gives a delivered event a handle, and calls the callback.
fn deliver(callbacks: &SaEvtCallbacksT, event: Event) {
    if let Event::Delivered { handle, subscription, event } = event
        && let Some(callback) = callbacks.saEvtEventDeliverCallback
        && LIBRARY.owner(handle).is_ok()
    {
        let size = event.content.data.len() as u64;
        let event = EVENTS.insert(handle, event);
        capi_ffi::call(|| callback(subscription, event, size));
    }
}

/// Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
///
/// SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtInitialize(
    handle: Out<SaEvtHandleT>,
    callbacks: In<SaEvtCallbacksT>,
    version: InOut<SaVersionT>,
) -> u32 {
    guard(|| LIBRARY.initialize(handle, callbacks, version))
}

/// Returns the descriptor that is readable while a callback is pending.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtSelectionObjectGet(handle: SaEvtHandleT, object: Out<SaSelectionObjectT>) -> u32 {
    guard(|| LIBRARY.selection_object(handle, object))
}

/// Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtDispatch(handle: SaEvtHandleT, flags: Enum<SaDispatchFlagsT>) -> u32 {
    guard(|| LIBRARY.dispatch(handle, flags, deliver))
}

/// Ends a handle and closes its channels.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtFinalize(handle: SaEvtHandleT) -> u32 {
    guard(|| LIBRARY.finalize(handle))
}
