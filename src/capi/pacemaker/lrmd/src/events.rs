//! Creates events from notifications, and copies and frees them for callers.

use crate::types::{Event, EventCallback, EventTime, event};
use capi_ffi::pacemaker::{allocate, c_text, copy, entry, free, insert, malloc_text, table};
use core_messages::executor::ResultNotice;
use core_xml::Document;
use glib_sys::{GHashTable, gpointer};
use pacemaker_client::executor;
use std::ffi::{CStr, CString, c_char, c_int, c_uint};
use std::ptr::null_mut;

impl Event {
    /// Creates an event of this kind without further data. `remote_name` is the remote node, or `None` for the local executor.
    pub(crate) fn new(kind: u32, remote_name: Option<&CStr>) -> Event {
        // SAFETY: a structure of numbers and pointers, for which zero is a value
        let mut event: Event = unsafe { std::mem::zeroed() };
        event.kind = kind;
        event.remote_name = remote_name.map_or(null_mut(), |name| name.as_ptr().cast_mut());
        event
    }
}

/// Returns the operation's parameters in a notification as a new GLib table, which the caller frees.
fn parameters(notice: &Document) -> *mut GHashTable {
    let table = table();
    for (name, value) in ResultNotice::parameters_in(notice) {
        // SAFETY: a table created above, and strings
        unsafe { insert(table, c_text(name).as_ptr(), c_text(value).as_ptr()) };
    }
    table
}

/// Returns the `enum lrmd_callback_event` for an event, or `None` if C has none.
fn kind_of(received: &executor::Event) -> Option<u32> {
    Some(match received {
        executor::Event::Registered(_) => event::REGISTER,
        executor::Event::Unregistered(_) => event::UNREGISTER,
        executor::Event::Finished(_) => event::EXEC_COMPLETE,
        executor::Event::NewClient(_) => event::NEW_CLIENT,
        executor::Event::Poked(_) => event::POKE,
        _ => return None,
    })
}

/// Converts milliseconds for an event. Negative ones wrap around, but since pacemaker 3.0 become 0.
fn to_duration(milliseconds: i32) -> c_uint {
    if cfg!(pacemaker_3) { milliseconds.max(0) } else { milliseconds }.cast_unsigned()
}

/// Calls a callback with an event of the executor. Ignores those that C does not have.
///
/// # Safety
/// The callback is a function that the caller set for this connection.
pub(crate) unsafe fn report(callback: EventCallback, remote_name: Option<&CStr>, received: &executor::Event) {
    let Some(kind) = kind_of(received) else { return };
    let common = received.notice();
    let notice = common.message();
    let is_result = kind == event::EXEC_COMPLETE;
    let result = if is_result { ResultNotice::of(notice) } else { ResultNotice::default() };
    // these live until the callback has returned
    let texts: [Option<CString>; 3] = [common.resource(), result.action, result.user_data].map(|text| text.map(c_text));
    let [resource, action, user_data] =
        texts.each_ref().map(|text| text.as_ref().map_or(null_mut(), |text| text.as_ptr().cast_mut()));
    let mut event = Event::new(kind, remote_name);
    event.call_id = common.call().0;
    event.resource = resource;
    if is_result {
        event.timeout = result.timeout;
        event.interval = result.interval;
        event.start_delay = result.start_delay;
        event.code = result.code;
        event.status = result.status;
        event.deleted = result.deleted.into();
        event.run = result.run as EventTime;
        event.changed = result.changed as EventTime;
        event.execution = to_duration(result.execution);
        event.queue = to_duration(result.queue);
        event.action = action;
        event.user_data = user_data;
        // the callback may take ownership of these
        event.output = result.output.map_or(null_mut(), malloc_text);
        event.exit_reason = result.reason.map_or(null_mut(), malloc_text);
        event.parameters = parameters(notice);
    }
    let place = &raw mut event;
    // SAFETY: the caller's function, by this function's contract; the event lives until it returns
    capi_ffi::pacemaker::call(|| unsafe { callback(place) });
    // SAFETY: frees what the callback did not take
    unsafe {
        lrmd__reset_result(&raw mut event);
        if !event.parameters.is_null() {
            glib_sys::g_hash_table_destroy(event.parameters);
        }
    }
}

/// Inserts copies of a key and a value into `table`, for `g_hash_table_foreach()`.
unsafe extern "C" fn copy_pair(key: gpointer, value: gpointer, table: gpointer) {
    // SAFETY: g_hash_table_foreach(): strings of the table that is copied, and the copy
    unsafe { insert(table.cast(), key.cast(), value.cast()) };
}

/// Frees a string and stores a copy of another one in its place.
///
/// # Safety
/// `place` is null or allocated with malloc(3). `text` is null or a string.
unsafe fn replace(place: &mut *mut c_char, text: *const c_char) {
    // SAFETY: the caller's contract; copied before the old one is freed, because both may be the same
    let old = std::mem::replace(place, unsafe { copy(text) });
    // SAFETY: null or allocated with malloc(3)
    unsafe { free(old) };
}

/// Creates an event.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_new_event(
    resource: *const c_char,
    action: *const c_char,
    interval: c_uint,
) -> *mut Event {
    let event = allocate::<Event>();
    // SAFETY: null, or cleared and not shared yet
    if let Some(event) = unsafe { event.as_mut() } {
        // SAFETY: null or strings, by the caller's contract
        unsafe {
            event.resource = copy(resource);
            event.action = copy(action);
        }
        event.interval = interval;
    }
    event
}

/// Returns a copy of an event.
///
/// # Safety
/// `event` is null or an event of this library.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_copy_event(event: *const Event) -> *mut Event {
    let new = allocate::<Event>();
    // SAFETY: null or an event; null, or cleared and not shared yet
    let (Some(old), false) = (unsafe { event.as_ref() }, new.is_null()) else { return null_mut() };
    // SAFETY: a structure of numbers and of pointers, which are replaced by copies
    unsafe {
        new.copy_from_nonoverlapping(old, 1);
        let new = &mut *new;
        for (to, from) in [
            (&mut new.resource, old.resource),
            (&mut new.action, old.action),
            (&mut new.user_data, old.user_data),
            (&mut new.output, old.output),
            (&mut new.remote_name, old.remote_name),
            (&mut new.exit_reason, old.exit_reason),
        ] {
            *to = copy(from);
        }
        if !old.parameters.is_null() {
            new.parameters = table();
            glib_sys::g_hash_table_foreach(old.parameters, Some(copy_pair), new.parameters.cast());
        }
    }
    new
}

/// Frees an event.
///
/// # Safety
/// `event` is null, or was made by `lrmd_new_event()` or `lrmd_copy_event()`. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_free_event(event: *mut Event) {
    // SAFETY: null or an event, by the caller's contract
    let Some(own) = (unsafe { event.as_ref() }) else { return };
    // SAFETY: the event owns its strings and its table
    unsafe {
        for text in [own.resource, own.action, own.user_data, own.remote_name] {
            free(text);
        }
        let parameters = own.parameters;
        lrmd__reset_result(event);
        if !parameters.is_null() {
            glib_sys::g_hash_table_destroy(parameters);
        }
        libc::free(event.cast());
    }
}

/// Sets an event's result.
///
/// # Safety
/// `event` is null or an event; `reason` is null or a string.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__set_result(event: *mut Event, code: c_int, status: c_int, reason: *const c_char) {
    // SAFETY: null or an event, by the caller's contract
    let Some(event) = (unsafe { event.as_mut() }) else { return };
    event.code = code;
    event.status = status;
    // SAFETY: the event's own string; null or a string
    unsafe { replace(&mut event.exit_reason, reason) };
}

/// Frees the exit reason and the output in an event.
///
/// # Safety
/// `event` is null or an event.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__reset_result(event: *mut Event) {
    // SAFETY: null or an event, by the caller's contract
    let Some(event) = (unsafe { event.as_mut() }) else { return };
    // SAFETY: the event's own strings
    unsafe {
        replace(&mut event.exit_reason, std::ptr::null());
        replace(&mut event.output, std::ptr::null());
    }
}
