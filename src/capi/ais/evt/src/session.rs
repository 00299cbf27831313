//! Handles, and the delivery of events.

use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Enum, In, InOut, Library, Out, Table};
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

capi_ffi::export! {
    version "OPENAIS_EVT_B.01.01";

    /// Creates a handle for events. `callbacks` may be null. `version` names the wanted version, and is set to B.1.1.
    fn saEvtInitialize(handle: Out<SaEvtHandleT>, callbacks: In<SaEvtCallbacksT>, version: InOut<SaVersionT>) {
        LIBRARY.initialize(handle, callbacks, version)
    }

    /// Returns the descriptor that is readable when saEvtDispatch() has work.
    fn saEvtSelectionObjectGet(handle: SaEvtHandleT, object: Out<SaSelectionObjectT>) {
        LIBRARY.selection_object(handle, object)
    }

    /// Calls the pending callbacks of a handle from saEvtInitialize(). SA_DISPATCH_ONE waits for one.
    fn saEvtDispatch(handle: SaEvtHandleT, flags: Enum<SaDispatchFlagsT>) {
        LIBRARY.dispatch(handle, flags, deliver)
    }

    /// Ends a handle and closes its channels.
    fn saEvtFinalize(handle: SaEvtHandleT) {
        LIBRARY.finalize(handle)
    }
}
