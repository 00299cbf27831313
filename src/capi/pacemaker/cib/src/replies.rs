//! The callbacks for replies to asynchronous calls.
//!
//! As in upstream's library, they belong to the process, and are found by the call's id, whatever connection the call used. No lock
//! is held during a caller's callback.

use crate::connection::Connection;
use crate::types::{CallCallback, Cib, FreeFunction};
use crate::xml::message_field;
use capi_ffi::pacemaker::{c_callback, call as call_user, entry, log, results};
use capi_ffi::{Handle, Lock, Text};
use core_messages::cib::{CALL_DATA, CibError, call_of, rc_of};
use glib_sys::{GFALSE, GTRUE, gboolean, gpointer};
use std::collections::BTreeMap;
use std::ffi::{c_int, c_uint, c_void};
use std::ptr::{null, null_mut, without_provenance_mut};
use std::rc::{Rc, Weak};
use sys_xml::live::Node;

static CALLS: Lock<BTreeMap<c_int, Box<PendingCall>>> = Lock::new(BTreeMap::new());

/// A registered callback, and the connection that its timeout is reported for.
struct PendingCall {
    client: CallbackClient,
    cib: Weak<Connection>,
}

#[expect(clippy::non_send_fields_in_send_ty, reason = "the callers keep their threads apart")]
// SAFETY: cib_overview(3): only one thread at a time uses the library
unsafe impl Send for PendingCall {}

/// `cib_callback_client_t`. Its functions accept `user_data`, which it frees on drop.
#[repr(C)]
#[derive(Debug)]
struct CallbackClient {
    callback: Option<CallCallback>,
    /// The caller keeps it until the callback has run or is removed.
    name: Text<'static>,
    user_data: *mut c_void,
    only_success: gboolean,
    timer: Option<Box<Timer>>,
    free_function: Option<FreeFunction>,
}

impl CallbackClient {
    /// Returns the callback and its data, unless it does not want this result.
    fn callback_for(&self, result: c_int) -> Option<(CallCallback, *mut c_void)> {
        if result != 0 && self.only_success != GFALSE {
            return None;
        }
        Some((self.callback?, self.user_data))
    }
}

impl Drop for CallbackClient {
    fn drop(&mut self) {
        // The free function may run the main loop.
        self.timer = None;

        let user_data = self.user_data;
        if let Some(free) = self.free_function
            && !user_data.is_null()
        {
            // SAFETY: `register_callback_full()` in crm/cib/cib_types.h: the library frees the data, once, with this function
            call_user(|| unsafe { free(user_data) });
        }
    }
}

/// `struct timer_rec_s`. It stops on drop.
#[repr(C)]
#[derive(Debug)]
struct Timer {
    call_id: c_int,
    /// Milliseconds.
    timeout: c_int,
    source: c_uint,
    cib: *mut Cib,
}

impl Timer {
    fn start(cib: *mut Cib, call_id: c_int, seconds: c_int) -> Timer {
        let timeout = seconds.saturating_mul(1000);
        let on_timeout = c_callback!(on_timeout, fn(gpointer) -> gboolean);
        let data = without_provenance_mut(call_id.cast_unsigned() as usize);

        // SAFETY: g_timeout_add(): the function reads its data as a number, never as a pointer
        let source = unsafe { glib_sys::g_timeout_add(timeout.cast_unsigned(), Some(on_timeout), data) };
        Timer { call_id, timeout, source, cib }
    }
}

impl Drop for Timer {
    fn drop(&mut self) {
        // SAFETY: g_source_remove(): the source exists, because `on_timeout` never has GLib remove it
        unsafe { glib_sys::g_source_remove(self.source) };
    }
}

/// Passes `-ETIME` to the callbacks of the call whose id is `data`. That removes the call, and with it the timer.
#[entry(on_panic = GTRUE)]
unsafe extern "C-unwind" fn on_timeout(data: gpointer) -> gboolean {
    let call = data.addr() as c_int;
    let expired = |pending: &PendingCall| Some((pending.cib.upgrade(), pending.client.timer.as_ref()?.timeout));
    let Some((cib, timeout)) = CALLS.lock().get(&call).and_then(|pending| expired(pending)) else { return GTRUE };

    log!(Debug, c"cib_async_timeout_handler", "Async call {call} timed out after {timeout}ms");
    deliver(cib.as_deref(), None, call, -libc::ETIME);
    GTRUE
}

/// Removes the callbacks of all calls.
pub(crate) fn remove_all() {
    let removed = std::mem::take(&mut *CALLS.lock());
    drop(removed);
}

/// Removes a call's callback, if it has one. Frees its data after the table is unlocked.
fn remove(call: c_int) {
    let removed = CALLS.lock().remove(&call);
    drop(removed);
}

/// Registers the callback for a call's reply, with a timer if `seconds` is positive. A negative `call` is the error of a failed
/// call: it is reported at once, and the result is false.
fn register(cib: Option<Rc<Connection>>, call: c_int, seconds: c_int, mut client: CallbackClient) -> gboolean {
    if call < 0 {
        if let Some((callback, user_data)) = client.callback_for(call) {
            // SAFETY: a client's callback accepts its data, which is freed only when this function returns
            call_user(|| unsafe { callback(None, call, call, None, user_data) });
        } else {
            log!(Warning, c"cib_client_register_callback_full", "CIB call failed: {}", results::describe(call));
        }
        return GFALSE;
    }

    if seconds > 0 {
        let object = cib.as_ref().map_or(null_mut(), |cib| cib.as_ptr());
        client.timer = Some(Box::new(Timer::start(object, call, seconds)));
    }

    let pending = PendingCall { client, cib: cib.as_ref().map_or_default(Rc::downgrade) };
    let replaced = CALLS.lock().insert(call, Box::new(pending));
    drop(replaced);
    GTRUE
}

/// Passes a reply to the call's callback, and then to the connection's. Without a reply, `call` and `result` say what has failed.
pub(crate) fn deliver(cib: Option<&Connection>, reply: Option<Node>, mut call: c_int, mut result: c_int) {
    if let Some(fields) = reply.and_then(Node::read_attributes) {
        call = call_of(&fields).unwrap_or(call);
        result = rc_of(&fields).unwrap_or(result);
    }
    if result == CibError::DiffResync.rc() {
        result = 0;
    }
    let output = reply.and_then(|reply| message_field(reply, CALL_DATA));

    // Read first, because the call's callback may free the connection.
    let op_callback = cib.and_then(Connection::op_callback);
    let registered = CALLS.lock().get(&call).map(|pending| pending.client.callback_for(result));

    if let Some((callback, user_data)) = registered.flatten() {
        // SAFETY: a client's callback accepts its data, and the client is still in the table
        call_user(|| unsafe { callback(reply, call, result, output, user_data) });
    } else if result != 0 && cib.is_some() && op_callback.is_none() {
        log!(Warning, c"cib_native_callback", "CIB command failed: {}", results::describe(result));
    }
    if registered.is_some() {
        remove(call);
    }

    if let Some(callback) = op_callback {
        call_user(|| callback(reply, call, result, output));
    }
}

/// Sets the callback for all replies (`set_op_callback()`).
#[cfg(not(pacemaker_3))]
#[entry(on_panic = crate::codes::EINVAL)]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_set_op_callback(
    cib: Handle<Cib>,
    callback: Option<crate::types::OpCallback>,
) -> c_int {
    let Some(cib) = cib.state() else { return crate::codes::EINVAL };
    if callback.is_none() {
        log!(Info, c"cib_client_set_op_callback", "Un-Setting operation callback");
    }

    cib.set_op_callback(callback);
    0
}

/// Sets the callback for the reply to one call (`register_callback()`). `timeout` is in seconds; 0 stands for no limit.
///
/// # Safety
/// The callback accepts `user_data`.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_register_callback(
    cib: Handle<Cib>,
    call: c_int,
    timeout: c_int,
    only_success: gboolean,
    user_data: *mut c_void,
    name: Text<'static>,
    callback: Option<CallCallback>,
) -> gboolean {
    let client = CallbackClient { callback, name, user_data, only_success, timer: None, free_function: None };
    register(cib.state(), call, timeout, client)
}

/// Like `cib_client_register_callback()`, and frees the data afterwards (`register_callback_full()`).
///
/// # Safety
/// Both functions accept `user_data`, and only this library frees it.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_client_register_callback_full(
    cib: Handle<Cib>,
    call: c_int,
    timeout: c_int,
    only_success: gboolean,
    user_data: *mut c_void,
    name: Text<'static>,
    callback: Option<CallCallback>,
    free_function: Option<FreeFunction>,
) -> gboolean {
    let client = CallbackClient { callback, name, user_data, only_success, timer: None, free_function };
    register(cib.state(), call, timeout, client)
}

/// Removes the callback of one call, or of all.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn remove_cib_op_callback(call: c_int, all: gboolean) {
    if all == GFALSE {
        remove(call);
    } else {
        remove_all();
    }
}

/// Returns the number of pending calls with a callback.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn num_cib_op_callbacks() -> c_int {
    c_int::try_from(CALLS.lock().len()).unwrap_or(c_int::MAX)
}

/// Logs the pending calls.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_dump_pending_callbacks() {
    let names: Vec<_> = CALLS.lock().iter().map(|(call, pending)| (*call, pending.client.name.owned())).collect();
    for (call, name) in names {
        let name = name.as_deref().unwrap_or("without ID");
        log!(Debug, c"cib_dump_pending_op", "Call {call} ({name}): pending");
    }
}

/// Returns the callback of a call, or null.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__lookup_id(call: c_int) -> *const CallbackClient {
    CALLS.lock().get(&call).map_or(null(), |pending| &raw const pending.client)
}

/// Passes a reply to its callback. `message` is null if no reply came; then `result` is the reason.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_callback(cib: Handle<Cib>, message: Option<Node>, call: c_int, result: c_int) {
    deliver(cib.state().as_deref(), message, call, result);
}
