//! Handles, and the delivery of events.

use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Library, Table};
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

capi_ais::export_common! {
    "OPENAIS_EVT_B.01.01", LIBRARY, deliver, SaEvtHandleT, SaEvtCallbacksT,
    saEvtInitialize, saEvtSelectionObjectGet, saEvtDispatch
}

capi_ffi::export! {
    version "OPENAIS_EVT_B.01.01";

    /// Ends a handle and closes its channels.
    fn saEvtFinalize(handle: SaEvtHandleT) {
        LIBRARY.finalize(handle)
    }
}
