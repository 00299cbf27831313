//! Callbacks for events.
//!
//! Counterpart: `stonith_send_notification()` and what belongs to it in `lib/fencing/st_client.c` (2.1.5). Registrations outlive a
//! disconnection, but subscriptions at the fencer do not.

use crate::results::{legacy_code, to_c_result};
use crate::types::{Event, EventCallback, Stonith};
use capi_ffi::pacemaker::c_text;
use capi_ffi::{Backlink, Text};
use core_messages::fencer::{Details, FenceResult};
use core_xml::Document;
use std::cell::{Cell, RefCell};
use std::ffi::CString;
use std::rc::Rc;

/// The event that this library creates itself: the end of the connection.
const DISCONNECTED: &str = "st_notify_disconnect";

/// The callbacks of a client, in the order of their registration.
#[derive(Default)]
pub(crate) struct Notifications(RefCell<Vec<Rc<Registration>>>);

/// A callback for one event.
struct Registration {
    event: String,
    callback: Option<EventCallback>,
    /// Whether the registration still exists. A callback may remove others that were to be called after it.
    is_live: Cell<bool>,
}

impl Notifications {
    /// Passes an event to its callbacks. `operation` is the event's name for them.
    fn deliver(&self, st: &Backlink<Stonith>, event: &str, operation: Option<&str>, details: &Details) {
        let registered: Vec<_> = self.0.borrow().iter().filter(|each| each.event == event).cloned().collect();
        for registration in registered {
            if registration.is_live.get()
                && let Some(callback) = registration.callback
            {
                invoke_callback(st, operation, details, callback);
            }
        }
    }

    /// Passes an event of the fencer to the callbacks that are registered for its name.
    pub(crate) fn report(&self, st: &Backlink<Stonith>, event: &str, details: &Details) {
        self.deliver(st, event, Some(event), details);
    }

    /// Reports the end of the connection. The event has neither a name nor a result.
    pub(crate) fn report_disconnection(&self, st: &Backlink<Stonith>) {
        let nothing = Document::new("notify");
        self.deliver(st, DISCONNECTED, None, &Details::new(FenceResult::of(&nothing, nothing.root())));
    }

    /// Adds a callback. Returns false if the event already has it.
    pub(crate) fn add(&self, event: &str, callback: Option<EventCallback>) -> bool {
        let address = |callback: Option<EventCallback>| callback.map(EventCallback::address);
        let mut all = self.0.borrow_mut();
        if all.iter().any(|each| each.event == event && address(each.callback) == address(callback)) {
            return false;
        }
        all.push(Rc::new(Registration { event: event.to_owned(), callback, is_live: Cell::new(true) }));
        true
    }

    /// Removes the first callback for an event.
    pub(crate) fn remove(&self, event: &str) {
        let mut all = self.0.borrow_mut();
        if let Some(at) = all.iter().position(|each| each.event == event) {
            all.remove(at).is_live.set(false);
        }
    }

    /// Removes all callbacks.
    pub(crate) fn clear(&self) {
        self.0.take().iter().for_each(|each| each.is_live.set(false));
    }

    /// Returns the event of each registration. An event with several callbacks appears once for each.
    pub(crate) fn registered_events(&self) -> Vec<String> {
        self.0.borrow().iter().map(|each| each.event.clone()).collect()
    }
}

/// Calls a callback with a `stonith_event_t` built from `details`, which is valid only during the call.
fn invoke_callback(st: &Backlink<Stonith>, operation: Option<&str>, details: &Details, callback: EventCallback) {
    let result = to_c_result(&details.result);
    let texts = [
        operation,
        details.fencing.as_deref(),
        details.origin.as_deref(),
        details.target.as_deref(),
        details.action.as_deref(),
        details.delegate.as_deref(),
        details.device.as_deref(),
        details.client_name.as_deref(),
    ];
    let texts: [Option<CString>; 8] = texts.map(|text| text.map(c_text));
    let [operation, id, origin, target, action, executioner, device, client] =
        texts.each_ref().map(|text| Text::from(text.as_deref()));
    let mut event = Event {
        id,
        #[cfg(not(pacemaker_3))]
        kind: Text::NULL,
        #[cfg(not(pacemaker_3))]
        message: Text::NULL,
        operation,
        rc: legacy_code(&details.result),
        origin,
        target,
        action,
        executioner,
        device,
        client,
        result: Some(&result),
    };
    callback.report(st, &mut event);
}
