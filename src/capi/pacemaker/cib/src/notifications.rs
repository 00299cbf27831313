//! A connection's callbacks for events, such as changes of the CIB.

use crate::codes::{EINVAL, UNSUPPORTED};
use crate::connection::{Connection, Variant};
use crate::subscribers::NotifyClient;
use crate::types::{Cib, NotifyCallback, variant};
use capi_ffi::pacemaker::{c_text, call, entry, log};
use capi_ffi::{Handle, In, Text};
use core_messages::cib::SUBTYPE;
use std::ffi::{CStr, c_int};
use std::rc::Rc;
use sys_xml::live::Node;

/// Removes a connection's callbacks.
pub(crate) fn remove_all(cib: &Connection) {
    cib.set_notify_list(cib.subscribers().change(Vec::clear));
}

/// Passes a notification to the callbacks for its event, as long as `is_live` returns true.
pub(crate) fn deliver(cib: &Connection, message: Option<Node>, is_live: &dyn Fn() -> bool) {
    let clients = cib.subscribers().all();
    for client in clients {
        // An earlier callback may have removed this one.
        if is_live() && cib.subscribers().has(|other| Rc::ptr_eq(other, &client)) {
            notify(Some(*client), message);
        }
    }
}

/// Calls a callback if the message is about its event.
fn notify(client: Option<NotifyClient>, message: Option<Node>) {
    const FUNCTION: &CStr = c"cib_native_notify";
    let Some(message) = message else {
        log!(Warning, FUNCTION, "Skipping callback - NULL message");
        return;
    };
    let Some(client) = client else {
        log!(Warning, FUNCTION, "Skipping callback - NULL callback client");
        return;
    };
    let Some(callback) = client.callback else {
        log!(Warning, FUNCTION, "Skipping callback - NULL callback");
        return;
    };

    if let Some(event) = message.value(&c_text(SUBTYPE))
        && client.event.get().is_some_and(|wanted| wanted.to_bytes().eq_ignore_ascii_case(event.as_bytes()))
    {
        call(|| callback(event.as_c_str().into(), Some(message)));
    }
}

/// Returns the variant of a connection that can have callbacks for `event`, or else a negative code.
fn sender<'a>(cib: &'a Connection, event: Text) -> Result<&'a dyn Variant, c_int> {
    if event.get().is_none() {
        return Err(EINVAL);
    }
    cib.variant().filter(|variant| variant.kind() != variant::FILE).ok_or(UNSUPPORTED)
}

/// Adds a callback for an event, and subscribes to that (`add_notify_callback()`).
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_add_notify_callback(
    cib: Handle<Cib>,
    event: Text<'static>,
    callback: Option<NotifyCallback>,
) -> c_int {
    let Some(cib) = cib.state() else { return EINVAL };
    let variant = match sender(&cib, event) {
        Ok(variant) => variant,
        Err(code) => return code,
    };

    let client = NotifyClient::new(event, callback);
    if cib.subscribers().has(|other| other.compare(&client).is_eq()) {
        log!(Warning, c"cib_client_add_notify_callback", "Callback already present");
        return EINVAL;
    }

    cib.set_notify_list(cib.subscribers().change(|clients| clients.push(Rc::new(client))));
    variant.subscribe(&cib, event.decoded().as_deref(), true);
    0
}

/// Removes a callback for an event, and unsubscribes if it was the last one (`del_notify_callback()`). Does not keep `event`.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_del_notify_callback(
    cib: Handle<Cib>,
    event: Text<'static>,
    callback: Option<NotifyCallback>,
) -> c_int {
    let Some(cib) = cib.state() else { return EINVAL };
    let variant = match sender(&cib, event) {
        Ok(variant) => variant,
        Err(code) => return code,
    };
    if !cib.subscribers().has_event(event) {
        return 0;
    }

    let unwanted = NotifyClient::new(event, callback);
    cib.set_notify_list(cib.subscribers().change(|clients| clients.retain(|client| client.compare(&unwanted).is_ne())));

    if !cib.subscribers().has_event(event) {
        variant.subscribe(&cib, event.decoded().as_deref(), false);
    }
    0
}

/// Removes a connection's callbacks.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_free_notify(cib: Handle<Cib>) {
    if let Some(cib) = cib.state() {
        remove_all(&cib);
    }
}

/// Compares two items of a `notify_list`.
#[entry(on_panic = 0, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn ciblib_GCompareFunc(one: In<NotifyClient>, other: In<NotifyClient>) -> c_int {
    one.zip(other).map_or(0, |(one, other)| one.compare(other) as c_int)
}

/// Calls the callback of an item of a `notify_list`, if the message is about its event.
///
/// # Safety
/// `item` is null or such an item. It is no reference, because the callback may remove it.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_notify(item: *const NotifyClient, message: Option<Node>) {
    // SAFETY: null or an item, which is copied before its callback runs
    notify(unsafe { item.as_ref() }.copied(), message);
}
