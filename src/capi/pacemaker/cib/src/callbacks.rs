//! Manages the callbacks for replies and events.
//!
//! As in the reference, the callbacks for replies belong to the process. They are found by the call's id, whatever connection the
//! call used. No lock is held during a caller's callback.

use crate::convert::{EINVAL, UNSUPPORTED, message_field, text, to_c_node};
use crate::types::variant;
use crate::types::{CallCallback, CallbackClient, Cib, FreeFunction, NotifyCallback, NotifyClient, Timer};
use capi_ffi::pacemaker::{c_callback, call as call_user, entry, log, results};
use capi_ffi::{Guard, Lock};
use core_messages::cib::{CALL_DATA, CibError, SUBTYPE, TYPE, call_of, rc_of};
use core_xml::Document;
use glib_sys::{GFALSE, GTRUE, gboolean, gpointer};
use pacemaker_client::cib::Event;
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char, c_int, c_void};
use std::ptr::{null, null_mut};
use sys_xml::node::{self, XmlNode};

/// A [`CallbackClient`] that this library owns.
struct PendingCall(*mut CallbackClient);

// SAFETY: as with the reference, only one thread at a time uses the library; the table's lock only protects the map itself
unsafe impl Send for PendingCall {}

static CALLS: Lock<BTreeMap<c_int, PendingCall>> = Lock::new(BTreeMap::new());

/// Locks the process's table of reply callbacks by call id.
fn lock_calls() -> Guard<'static, BTreeMap<c_int, PendingCall>> {
    CALLS.lock()
}

impl Drop for PendingCall {
    fn drop(&mut self) {
        // SAFETY: created by `register_call`; only the table owned it
        let client = unsafe { Box::from_raw(self.0) };
        if !client.timer.is_null() {
            // SAFETY: created by `register_call` for this client only
            let timer = unsafe { Box::from_raw(client.timer) };
            if timer.source > 0 {
                // SAFETY: g_source_remove(): a source that was added and not removed yet
                unsafe { glib_sys::g_source_remove(timer.source) };
            }
        }
        if let Some(free) = client.free_function.filter(|_| !client.user_data.is_null()) {
            let data = client.user_data;
            // SAFETY: the caller passed this function for this data
            call_user(|| unsafe { free(data) });
        }
    }
}

/// Removes the callbacks of all calls.
pub(crate) fn remove_all_callbacks() {
    let removed = std::mem::take(&mut *lock_calls());
    drop(removed);
}

/// Removes a call's callback, if it has one. Stops its timer and frees its user data after the table is unlocked.
fn remove_callback(call: c_int) {
    let removed = lock_calls().remove(&call);
    drop(removed);
}

/// Frees a connection's list of notification callbacks.
///
/// # Safety
/// `cib` is null or of this library.
pub(crate) unsafe fn free_notify(cib: *mut Cib) {
    // SAFETY: null or of this library, by the caller's contract
    let Some(cib) = (unsafe { cib.as_mut() }) else { return };
    let list = std::mem::replace(&mut cib.notify_list, null_mut());
    let mut at = list;
    // SAFETY: null or an item of the list
    while let Some(item) = unsafe { at.as_ref() } {
        // SAFETY: an item that `cib_client_add_notify_callback` added
        drop(unsafe { Box::from_raw(item.data.cast::<NotifyClient>()) });
        at = item.next;
    }
    // SAFETY: g_list_free(): null or a list that is not used any more
    unsafe { glib_sys::g_list_free(list) };
}

/// Returns the connection's notification callbacks. Later changes of the list do not affect the result.
///
/// # Safety
/// `cib` is of this library.
unsafe fn notify_clients(cib: *const Cib) -> Vec<*mut NotifyClient> {
    let mut found = Vec::new();
    // SAFETY: of this library, by the caller's contract
    let mut at = unsafe { (*cib).notify_list };
    // SAFETY: null or an item of the list
    while let Some(item) = unsafe { at.as_ref() } {
        found.push(item.data.cast());
        at = item.next;
    }
    found
}

/// Returns whether there is a callback for an event.
///
/// # Safety
/// `cib` is of this library, `event` a string.
unsafe fn has_callback_for(cib: *const Cib, event: *const c_char) -> bool {
    // SAFETY: the caller's contract, passed on; an item has an event
    unsafe { notify_clients(cib) }.into_iter().any(|client| unsafe { is_same_text((*client).event, event) })
}

/// Returns whether two C strings are equal, byte for byte.
///
/// # Safety
/// Both are strings.
unsafe fn is_same_text(one: *const c_char, other: *const c_char) -> bool {
    // SAFETY: strings, by the caller's contract
    unsafe { CStr::from_ptr(one) == CStr::from_ptr(other) }
}

/// Subscribes a connection to an event, or unsubscribes it.
///
/// # Safety
/// `cib` is of this library, `event` a string.
unsafe fn subscribe(cib: *mut Cib, event: *const c_char, enabled: c_int) {
    // SAFETY: a live `cib_t` has its operations
    if let Some(register) = unsafe { (*(*cib).cmds).register_notification } {
        // SAFETY: the variant's own function
        unsafe { register(cib, event, enabled) };
    }
}

/// Passes a reply or a notification to its callbacks. A callback may disconnect or free the connection; then `is_live`
/// returns false and the remaining notification callbacks are skipped.
///
/// # Safety
/// `cib` is of this library and live as long as `is_live` returns true.
pub(crate) unsafe fn dispatch(cib: *mut Cib, message: Document, is_live: &dyn Fn() -> bool) {
    let node = to_c_node(&message);
    match Event::of(message) {
        Event::Answer(..) | Event::Unclaimed(_) => {
            // SAFETY: the caller's contract, passed on
            unsafe { cib_native_callback(cib, node, 0, 0) };
        }
        Event::Changed(_) | Event::Notification(_) => {
            // SAFETY: the caller's contract, passed on
            for client in unsafe { notify_clients(cib) } {
                // SAFETY: the same; an earlier callback may have removed this client from the list
                if !is_live() || !unsafe { notify_clients(cib) }.contains(&client) {
                    continue;
                }
                // SAFETY: an item of the list, and the message
                unsafe { cib_native_notify(client.cast(), node.cast()) };
            }
        }
        Event::Unknown(message) => {
            let kind = message.attribute(message.root(), TYPE).unwrap_or("(null)");
            log!(Error, c"cib_native_dispatch_internal", "Unknown message type: {kind}");
        }
    }
    // SAFETY: null or created above; callbacks copy what they keep
    unsafe { node::free(node) };
}

/// Passes `-ETIME` to the callbacks of an asynchronous call that got no reply in time. GLib calls this.
unsafe extern "C-unwind" fn on_call_timeout(timer: gpointer) -> gboolean {
    capi_ffi::pacemaker::guarded(GTRUE, || {
        // SAFETY: the timer of a pending call, which removes the source when it ends
        let (cib, call, timeout) = unsafe {
            let timer = &*timer.cast::<Timer>();
            (timer.cib, timer.call_id, timer.timeout)
        };
        log!(Debug, c"cib_async_timeout_handler", "Async call {call} timed out after {timeout}ms");
        // SAFETY: the call's connection
        unsafe { cib_native_callback(cib, null_mut(), call, -libc::ETIME) };
        // the source was removed together with the call
        GTRUE
    })
}

/// The arguments of a callback registration.
struct Registration {
    timeout: c_int,
    only_success: gboolean,
    user_data: *mut c_void,
    name: *const c_char,
    callback: Option<CallCallback>,
    free_function: Option<FreeFunction>,
}

/// Registers the callback for a call's reply, with a timer if the timeout in seconds is positive. A negative `call` is
/// the error of a failed call: it is reported at once, and the result is false.
///
/// # Safety
/// `cib` is of this library. The callback and the free function accept the caller's data.
unsafe fn register_call(cib: *mut Cib, call: c_int, registration: Registration) -> gboolean {
    let Registration { timeout, only_success, user_data, name, callback, free_function } = registration;
    if call < 0 {
        match callback {
            Some(callback) if only_success == GFALSE => {
                // SAFETY: the caller's function
                call_user(|| unsafe { callback(null_mut(), call, call, null_mut(), user_data) });
            }
            _ => log!(Warning, c"cib_client_register_callback_full", "CIB call failed: {}", results::describe(call)),
        }
        if let Some(free) = free_function.filter(|_| !user_data.is_null()) {
            // SAFETY: the caller passed this function for this data
            call_user(|| unsafe { free(user_data) });
        }
        return GFALSE;
    }
    let mut timer = null_mut();
    if timeout > 0 {
        let milliseconds = timeout.saturating_mul(1000);
        timer = Box::into_raw(Box::new(Timer { call_id: call, timeout: milliseconds, source: 0, cib }));
        let expired = c_callback!(on_call_timeout, fn(gpointer) -> gboolean);
        // SAFETY: g_timeout_add(): the timer lives until the end of its call, which removes the source
        let source = unsafe { glib_sys::g_timeout_add(milliseconds.cast_unsigned(), Some(expired), timer.cast()) };
        // SAFETY: created above
        unsafe { (*timer).source = source };
    }
    let client = CallbackClient { callback, id: name, user_data, only_success, timer, free_function };
    let replaced = lock_calls().insert(call, PendingCall(Box::into_raw(Box::new(client))));
    drop(replaced);
    GTRUE
}

/// Frees the notification callbacks of a connection.
///
/// # Safety
/// `cib` is null or of this library.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_free_notify(cib: *mut Cib) {
    // SAFETY: the caller's contract, passed on
    unsafe { free_notify(cib) };
}

/// Sets the callback for all replies (`set_op_callback()` of all variants).
///
/// # Safety
/// `cib` is null or of this library.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_set_op_callback(
    cib: *mut Cib,
    callback: Option<crate::types::OpCallback>,
) -> c_int {
    // SAFETY: null or of this library, by the caller's contract
    let Some(cib) = (unsafe { cib.as_mut() }) else { return EINVAL };
    if callback.is_none() {
        log!(Info, c"cib_client_set_op_callback", "Un-Setting operation callback");
    }
    cib.op_callback = callback;
    0
}

/// Adds a callback for an event (`add_notify_callback()`). The string `event` must stay valid.
///
/// # Safety
/// `cib` is null or of this library; `event` is null or a string.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_add_notify_callback(
    cib: *mut Cib,
    event: *const c_char,
    callback: Option<NotifyCallback>,
) -> c_int {
    if cib.is_null() || event.is_null() {
        return EINVAL;
    }
    // SAFETY: of this library, by the caller's contract
    if !matches!(unsafe { (*cib).variant }, variant::NATIVE | variant::REMOTE) {
        return UNSUPPORTED;
    }
    let client = NotifyClient { event, object_id: null(), object_type: null(), callback };
    // SAFETY: items of the list and a similar one
    let known = unsafe { notify_clients(cib) }
        .into_iter()
        .any(|other| unsafe { ciblib_GCompareFunc(other.cast(), (&raw const client).cast()) } == 0);
    if known {
        log!(Warning, c"cib_client_add_notify_callback", "Callback already present");
        return EINVAL;
    }
    let client = Box::into_raw(Box::new(client));
    // SAFETY: g_list_append(): null or a list; the `cib_t` owns the new item
    unsafe { (*cib).notify_list = glib_sys::g_list_append((*cib).notify_list, client.cast()) };
    // SAFETY: the caller's contract, passed on
    unsafe { subscribe(cib, event, 1) };
    0
}

/// Removes a callback for an event (`del_notify_callback()`).
///
/// # Safety
/// As `cib_client_add_notify_callback()`.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_del_notify_callback(
    cib: *mut Cib,
    event: *const c_char,
    callback: Option<NotifyCallback>,
) -> c_int {
    if cib.is_null() || event.is_null() {
        return EINVAL;
    }
    // SAFETY: of this library, by the caller's contract
    if !matches!(unsafe { (*cib).variant }, variant::NATIVE | variant::REMOTE) {
        return UNSUPPORTED;
    }
    // SAFETY: the caller's contract, passed on
    if !unsafe { has_callback_for(cib, event) } {
        return 0;
    }
    let wanted = NotifyClient { event, object_id: null(), object_type: null(), callback };
    // SAFETY: items of the list and a similar one
    let found = unsafe { notify_clients(cib) }
        .into_iter()
        .find(|client| unsafe { ciblib_GCompareFunc(client.cast(), (&raw const wanted).cast()) } == 0);
    if let Some(client) = found {
        // SAFETY: g_list_remove(): an item of the list, which nothing else uses
        unsafe { (*cib).notify_list = glib_sys::g_list_remove((*cib).notify_list, client.cast()) };
        // SAFETY: an item that `cib_client_add_notify_callback` added
        drop(unsafe { Box::from_raw(client) });
    }
    // SAFETY: the caller's contract, passed on
    if !unsafe { has_callback_for(cib, event) } {
        // SAFETY: the same
        unsafe { subscribe(cib, event, 0) };
    }
    0
}

/// Compares callbacks by event, then by address.
///
/// # Safety
/// Both are items of a list of notifications.
#[entry(on_panic = 0, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn ciblib_GCompareFunc(a: *const c_void, b: *const c_void) -> c_int {
    // SAFETY: items, by the caller's contract
    let (a, b) = unsafe { (&*a.cast::<NotifyClient>(), &*b.cast::<NotifyClient>()) };
    if a.event.is_null() || b.event.is_null() {
        return 0;
    }
    // SAFETY: strcmp(3): strings
    let events = unsafe { libc::strcmp(a.event, b.event) };
    let address = |client: &NotifyClient| client.callback.map_or(0, |callback| callback as usize);
    if events == 0 { address(a).cmp(&address(b)) as c_int } else { events }
}

/// Sets the callback for the reply to one call (`register_callback()`). `timeout` is in seconds; 0 stands for no limit.
///
/// # Safety
/// `cib` is of this library. The callback accepts the data.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_register_callback(
    cib: *mut Cib,
    call: c_int,
    timeout: c_int,
    only_success: gboolean,
    user_data: *mut c_void,
    name: *const c_char,
    callback: Option<CallCallback>,
) -> gboolean {
    // SAFETY: the caller's contract, passed on
    unsafe {
        register_call(cib, call, Registration { timeout, only_success, user_data, name, callback, free_function: None })
    }
}

/// Like `cib_client_register_callback()`, and frees the data afterwards (`register_callback_full()`).
///
/// # Safety
/// As `cib_client_register_callback()`; only this library frees the data.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_register_callback_full(
    cib: *mut Cib,
    call: c_int,
    timeout: c_int,
    only_success: gboolean,
    user_data: *mut c_void,
    name: *const c_char,
    callback: Option<CallCallback>,
    free_function: Option<FreeFunction>,
) -> gboolean {
    // SAFETY: the caller's contract, passed on
    unsafe {
        register_call(cib, call, Registration { timeout, only_success, user_data, name, callback, free_function })
    }
}

/// Removes the callback of one call, or of all.
///
/// # Safety
/// As every function of this library, only one thread at a time may call this.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remove_cib_op_callback(call: c_int, all: gboolean) {
    if all == GFALSE {
        remove_callback(call);
    } else {
        remove_all_callbacks();
    }
}

/// Returns the number of pending calls with a callback.
///
/// # Safety
/// As `remove_cib_op_callback()`.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn num_cib_op_callbacks() -> c_int {
    c_int::try_from(lock_calls().len()).unwrap_or(c_int::MAX)
}

/// Logs the pending calls.
///
/// # Safety
/// As `remove_cib_op_callback()`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_dump_pending_callbacks() {
    // SAFETY: the table's items are live; a name is null or a string that its caller keeps
    let pending: Vec<(c_int, Option<String>)> =
        lock_calls().iter().map(|(call, pending)| (*call, unsafe { text((*pending.0).id) })).collect();
    for (call, name) in pending {
        let name = name.as_deref().unwrap_or("without ID");
        log!(Debug, c"cib_dump_pending_op", "Call {call} ({name}): pending");
    }
}

/// Returns the callback of a call, or null.
///
/// # Safety
/// As `remove_cib_op_callback()`.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__lookup_id(call: c_int) -> *mut CallbackClient {
    lock_calls().get(&call).map_or(null_mut(), |pending| pending.0)
}

/// Passes a reply to its callback. `message` is null if no reply came; then `result` is the reason.
///
/// # Safety
/// `cib` is null or of this library. `message` is null or a node.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_callback(cib: *mut Cib, message: *mut XmlNode, call: c_int, result: c_int) {
    const FUNCTION: &CStr = c"cib_native_callback";
    let (mut call, mut result, mut output) = (call, result, null_mut());
    // SAFETY: null or a node, by the caller's contract
    if let Some(reply) = unsafe { node::attributes_of(message) } {
        result = rc_of(&reply).unwrap_or(result);
        call = call_of(&reply).unwrap_or(call);
        // SAFETY: a node
        output = unsafe { message_field(message, CALL_DATA) };
    }
    if result == CibError::DiffResync.rc() {
        result = 0;
    }
    // SAFETY: null or of this library, by the caller's contract
    let global = unsafe { cib.as_ref() }.map(Cib::op_callback);
    // SAFETY: as for every function of this library
    let client = unsafe { cib__lookup_id(call).as_ref() };
    let registered = client.map(|client| (client.callback, client.only_success, client.user_data));
    match registered {
        Some((Some(callback), only_success, user_data)) if result == 0 || only_success == GFALSE => {
            // SAFETY: the caller's function with its own data
            call_user(|| unsafe { callback(message, call, result, output, user_data) });
        }
        _ if result != 0 && global == Some(None) => {
            log!(Warning, FUNCTION, "CIB command failed: {}", results::describe(result));
        }
        _ => {}
    }
    if registered.is_some() {
        remove_callback(call);
    }
    if let Some(Some(global)) = global {
        // SAFETY: the caller's function
        call_user(|| unsafe { global(message, call, result, output) });
    }
}

/// Calls a notification callback if the message is about its event.
///
/// # Safety
/// `item` is null or an item of a list of notification callbacks. `message` is null or a node.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_notify(item: *mut c_void, message: *mut c_void) {
    const FUNCTION: &CStr = c"cib_native_notify";
    let message: *mut XmlNode = message.cast();
    if message.is_null() {
        log!(Warning, FUNCTION, "Skipping callback - NULL message");
        return;
    }
    // SAFETY: null or an item, by the caller's contract
    let Some(client) = (unsafe { item.cast::<NotifyClient>().as_ref() }) else {
        log!(Warning, FUNCTION, "Skipping callback - NULL callback client");
        return;
    };
    let Some(callback) = client.callback else {
        log!(Warning, FUNCTION, "Skipping callback - NULL callback");
        return;
    };
    // SAFETY: a node, by the caller's contract, and a string that the caller keeps
    let (event, wanted) = unsafe { (node::attribute(message, SUBTYPE), text(client.event)) };
    if let (Some(event), Some(wanted)) = (event, wanted)
        && event.eq_ignore_ascii_case(&wanted)
    {
        let event = crate::convert::c_text(&event);
        // SAFETY: the caller's function
        call_user(|| unsafe { callback(event.as_ptr(), message) });
    }
}
