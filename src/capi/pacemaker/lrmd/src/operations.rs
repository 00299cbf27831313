//! The operations of an `lrmd_t` (`lrmd_api_operations_t`).

use crate::connection::{Connection, EINVAL, ENOTCONN};
use crate::foreign;
use crate::lists::{lrmd_key_value_freeall, pairs};
use crate::resources::lrmd_new_rsc_info;
use crate::types::{EventCallback, Lrmd, OperationInfo, Operations, ResourceInfo};
use crate::{agents, metadata};
use capi_ffi::pacemaker::{KeyValue, allocate, c_text, entry, log, malloc_text, results, text};
use capi_ffi::set;
use core_agents::Class;
use core_messages::executor::{Command, Execution, RecurringOperation, Registration, recurring_in};
use core_types::text::from_bytes;
use core_xml::Document;
use glib_sys::{GHashTable, GList};
use std::borrow::Cow;
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null_mut;

/// The function table of new `lrmd_t` objects.
pub(crate) const TABLE: Operations = Operations {
    connect: Some(connect),
    connect_async: Some(connect_async),
    is_connected: Some(is_connected),
    poke_connection: Some(poke_connection),
    disconnect: Some(disconnect),
    register_rsc: Some(register_rsc),
    get_rsc_info: Some(get_rsc_info),
    get_recurring_ops: Some(get_recurring_ops),
    unregister_rsc: Some(unregister_rsc),
    set_callback: Some(set_callback),
    exec: Some(exec),
    cancel: Some(cancel),
    get_metadata: Some(metadata::get_metadata),
    list_agents: Some(agents::list_agents),
    list_ocf_providers: Some(agents::list_ocf_providers),
    list_standards: Some(agents::list_standards),
    exec_alert: Some(exec_alert),
    get_metadata_params: Some(metadata::get_metadata_params),
};

/// Returns a new `lrmd_rsc_info_t` for the resource in a reply, or null if data is missing. The caller frees it.
fn resource_info_in(id: &str, reply: &Document) -> *mut ResourceInfo {
    let Registration { class: standard, provider, kind, .. } = Registration::of(reply, reply.root());
    let (Some(standard), Some(kind)) = (standard, kind) else { return null_mut() };
    if Class::of(standard).has_providers() && provider.is_none() {
        return null_mut();
    }
    let provider = provider.map(c_text);
    let provider = provider.as_ref().map_or(std::ptr::null(), |provider| provider.as_ptr());
    // SAFETY: null or strings, which are copied
    unsafe { lrmd_new_rsc_info(c_text(id).as_ptr(), c_text(standard).as_ptr(), provider, c_text(kind).as_ptr()) }
}

/// Prepends a new `lrmd_op_info_t` for each recurring operation of a resource to a list. Returns the list's new head.
fn prepend_recurring<'a>(
    list: *mut GList,
    (id, operations): (Option<&'a str>, impl Iterator<Item = RecurringOperation<'a>>),
) -> *mut GList {
    let Some(id) = id else {
        log!(Error, c"lrmd_api_get_recurring_ops", "Could not parse recurring operation information from executor");
        return list;
    };
    operations.fold(list, |list, RecurringOperation { action, interval, timeout }| {
        let given = |text: Option<&str>| text.map_or(null_mut(), malloc_text);
        let place = allocate::<OperationInfo>();
        // SAFETY: null, or cleared and not shared yet
        let Some(info) = (unsafe { place.as_mut() }) else { return list };
        *info = OperationInfo {
            resource: malloc_text(id),
            action: given(action),
            interval: given(interval),
            timeout: given(timeout),
        };
        // SAFETY: g_list_prepend(): a list created here
        unsafe { glib_sys::g_list_prepend(list, place.cast()) }
    })
}

/// Returns the parameters in a caller's list.
///
/// # Safety
/// `list` is null or a list that lives as long as `'a` and doesn't change.
unsafe fn parameters<'a>(list: *const KeyValue) -> impl Iterator<Item = (Cow<'a, str>, Cow<'a, str>)> {
    // SAFETY: the caller's contract, passed on
    unsafe { pairs(list) }.map(|(name, value)| (from_bytes(name.to_bytes()), from_bytes(value.to_bytes())))
}

/// Connects and registers as `name`. With a null `fd`, the main loop handles events; otherwise `fd` receives the
/// descriptor. Returns 0 or a negative errno.
///
/// # Safety
/// `lrmd` is null or of this library. `name` is null or a string. `fd` is null or valid for a write.
#[entry(on_panic = ENOTCONN)]
pub(crate) unsafe extern "C-unwind" fn connect(lrmd: *mut Lrmd, name: *const c_char, fd: *mut c_int) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        let (Some(connection), name) = (Connection::of(lrmd), text(name)) else { return EINVAL };
        connection.connect(name.as_deref(), fd).err().unwrap_or(0)
    }
}

/// Starts to connect; an event reports the result. Returns `-EINVAL` if no callback is set. `timeout` is in
/// milliseconds and only counts for remote executors.
///
/// # Safety
/// `lrmd` is null or of this library; `name` is null or a string.
#[entry(on_panic = ENOTCONN)]
pub(crate) unsafe extern "C-unwind" fn connect_async(lrmd: *mut Lrmd, name: *const c_char, timeout: c_int) -> c_int {
    // SAFETY: the caller's contract
    let (Some(connection), name) = (unsafe { (Connection::of(lrmd), text(name)) }) else { return EINVAL };
    if connection.callback.get().is_none() {
        return EINVAL;
    }
    connection.connect_async(name.as_deref(), timeout).err().unwrap_or(0)
}

/// Returns 1 if the connection is open, as far as known, and otherwise 0.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry(on_panic = 0)]
pub(crate) unsafe extern "C-unwind" fn is_connected(lrmd: *mut Lrmd) -> c_int {
    // SAFETY: the caller's contract
    unsafe { Connection::of(lrmd) }.is_some_and(|connection| connection.is_connected()).into()
}

/// Sends a request that only tests the connection. Does not wait for a remote executor's reply. Returns 0 or a
/// negative errno.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn poke_connection(lrmd: *mut Lrmd) -> c_int {
    // SAFETY: the caller's contract
    let Some(connection) = (unsafe { Connection::of(lrmd) }) else { return EINVAL };
    connection.request_or_post(&Command::poke()).min(0)
}

/// Closes the connection and returns 0. An event reports it if the main loop handled events.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn disconnect(lrmd: *mut Lrmd) -> c_int {
    // SAFETY: the caller's contract
    let Some(connection) = (unsafe { Connection::of(lrmd) }) else { return EINVAL };
    connection.disconnect();
    0
}

/// Registers a resource with the executor and returns its result. Returns `-EINVAL` if the id, the standard, the
/// type or a required provider is null.
///
/// # Safety
/// `lrmd` is null or of this library; the texts are null or strings.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_rsc(
    lrmd: *mut Lrmd,
    id: *const c_char,
    standard: *const c_char,
    provider: *const c_char,
    kind: *const c_char,
    options: c_uint,
) -> c_int {
    // SAFETY: the caller's contract
    let (connection, [id, standard, provider, kind]) =
        unsafe { (Connection::of(lrmd), [text(id), text(standard), text(provider), text(kind)]) };
    let (Some(connection), Some(id), Some(standard), Some(kind)) = (connection, id, standard, kind) else {
        return EINVAL;
    };
    if Class::of(&standard).has_providers() && provider.is_none() {
        return EINVAL;
    }
    let resource =
        Registration { id: Some(&id), class: Some(&standard), provider: provider.as_deref(), kind: Some(&kind) };
    connection.request_result(&Command::register(&resource).with_options(options))
}

/// Removes a resource from the executor. Returns the executor's result, or a negative errno without a reply.
///
/// # Safety
/// `lrmd` is null or of this library; `id` is null or a string.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn unregister_rsc(lrmd: *mut Lrmd, id: *const c_char, options: c_uint) -> c_int {
    // SAFETY: the caller's contract
    let (Some(connection), id) = (unsafe { (Connection::of(lrmd), text(id)) }) else { return EINVAL };
    connection.request_result(&Command::unregister(id.as_deref()).with_options(options))
}

/// Queries a registered resource's agent. Returns null if the resource is unknown or the request fails. The caller
/// frees the result.
///
/// # Safety
/// `lrmd` is null or of this library; `id` is null or a string.
#[entry(on_panic = null_mut())]
pub(crate) unsafe extern "C-unwind" fn get_rsc_info(
    lrmd: *mut Lrmd,
    id: *const c_char,
    options: c_uint,
) -> *mut ResourceInfo {
    // SAFETY: the caller's contract
    let (Some(connection), id) = (unsafe { (Connection::of(lrmd), text(id)) }) else { return null_mut() };
    let request = Command::information(id.as_deref()).with_options(options);
    let Ok((_, reply)) = connection.request(&request) else { return null_mut() };
    resource_info_in(&id.unwrap_or_default(), &reply)
}

/// Queries the executor's recurring operations. `output` receives a list of `lrmd_op_info_t`, which the caller
/// frees. Returns 0 or a negative code.
///
/// # Safety
/// `lrmd` is null or of this library. `id` is a string, or null for all resources. `output` is null or valid for a write.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn get_recurring_ops(
    lrmd: *mut Lrmd,
    id: *const c_char,
    timeout: c_int,
    options: c_uint,
    output: *mut *mut GList,
) -> c_int {
    if output.is_null() {
        return EINVAL;
    }
    // SAFETY: valid for a write
    unsafe { set(output, null_mut()) };
    // SAFETY: the caller's contract
    let (Some(connection), id) = (unsafe { (Connection::of(lrmd), text(id)) }) else { return EINVAL };
    let request = Command::recurring(id.as_deref()).with_options(options).with_timeout(timeout);
    let reply = match connection.request(&request) {
        Ok((0, reply)) => reply,
        Ok((code, _)) | Err(code) => return code,
    };
    let list = recurring_in(&reply).fold(null_mut(), prepend_recurring);
    // SAFETY: valid for a write
    unsafe { set(output, list) };
    0
}

/// Sets the one callback for all events of the connection. Null removes it.
///
/// # Safety
/// `lrmd` is null or of this library.
#[entry]
pub(crate) unsafe extern "C-unwind" fn set_callback(lrmd: *mut Lrmd, callback: Option<EventCallback>) {
    // SAFETY: the caller's contract
    if let Some(connection) = unsafe { Connection::of(lrmd) } {
        connection.callback.set(callback);
    }
}

/// Requests an operation on a resource; an event reports its result. Times are in milliseconds. Returns the call id
/// or a negative code.
///
/// # Safety
/// `lrmd` is null or of this library. The texts are null or strings. `parameters` is null or a list, which is freed.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn exec(
    lrmd: *mut Lrmd,
    id: *const c_char,
    action: *const c_char,
    user_data: *const c_char,
    interval: c_uint,
    timeout: c_int,
    start_delay: c_int,
    options: c_uint,
    parameters: *mut KeyValue,
) -> c_int {
    // SAFETY: the caller's contract
    let (connection, [id, action, user_data]) =
        unsafe { (Connection::of(lrmd), [text(id), text(action), text(user_data)]) };
    let (resource, action, user_data) = (id.as_deref(), action.as_deref(), user_data.as_deref());
    let execution = Execution { resource, action, user_data, interval, timeout, start_delay };
    // SAFETY: null or a list, by the caller's contract, which is freed after it is read
    let request = unsafe {
        let request = Command::execute(&execution, self::parameters(parameters)).with_options(options);
        lrmd_key_value_freeall(parameters);
        request
    };
    connection.map_or(EINVAL, |connection| connection.request_result(&request))
}

/// Requests that the executor run the alert agent at `path`. `timeout` is in milliseconds. A negative result is an
/// error.
///
/// # Safety
/// As for `exec`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn exec_alert(
    lrmd: *mut Lrmd,
    id: *const c_char,
    path: *const c_char,
    timeout: c_int,
    parameters: *mut KeyValue,
) -> c_int {
    // SAFETY: the caller's contract
    let (connection, [id, path]) = unsafe { (Connection::of(lrmd), [text(id), text(path)]) };
    // SAFETY: null or a list, by the caller's contract, which is freed after it is read
    let request = unsafe {
        let request = Command::alert(id.as_deref(), path.as_deref(), timeout, self::parameters(parameters));
        lrmd_key_value_freeall(parameters);
        request
    };
    connection.map_or(EINVAL, |connection| connection.request_result(&request))
}

/// Cancels a resource's operation with this action and interval in milliseconds. Returns the executor's result, or
/// a negative errno without a reply.
///
/// # Safety
/// `lrmd` is null or of this library; the texts are null or strings.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn cancel(
    lrmd: *mut Lrmd,
    id: *const c_char,
    action: *const c_char,
    interval: c_uint,
) -> c_int {
    // SAFETY: the caller's contract
    let (Some(connection), [id, action]) = (unsafe { (Connection::of(lrmd), [text(id), text(action)]) }) else {
        return EINVAL;
    };
    connection.request_result(&Command::cancel(id.as_deref(), action.as_deref(), interval))
}

/// Requests that a remote executor check `stonith-watchdog-timeout`, which is sent only if the node uses watchdog
/// fencing. Returns a standard result code.
///
/// # Safety
/// `lrmd` is null or of this library. `options` is null or a table of strings.
#[entry(on_panic = libc::EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__validate_remote_settings(lrmd: *mut Lrmd, options: *mut GHashTable) -> c_int {
    // SAFETY: the caller's contract
    let Some(connection) = (unsafe { Connection::of(lrmd) }) else { return libc::EINVAL };
    let name = connection.remote_name().map_or(std::ptr::null(), |name| name.as_ptr());
    // SAFETY: g_hash_table_lookup(): a table of strings; stonith__watchdog_fencing_enabled_for_node(): null or a string
    let watchdog = unsafe {
        let timeout = if options.is_null() {
            null_mut()
        } else {
            glib_sys::g_hash_table_lookup(options, c"stonith-watchdog-timeout".as_ptr().cast())
        };
        let timeout = text(timeout.cast_const().cast());
        timeout.filter(|_| foreign::stonith__watchdog_fencing_enabled_for_node(name) != 0)
    };
    results::legacy_to_rc(connection.request_or_post(&Command::check(watchdog.as_deref())).min(0))
}
