//! The operations of an `lrmd_t` (`lrmd_api_operations_t`).

use crate::connection::{EINVAL, ENOTCONN};
use crate::types::{EventCallback, Lrmd, OperationInfo, Operations, ResourceInfo};
use crate::{agents, foreign, metadata};
use capi_ffi::pacemaker::{Chain, KeyValue, Owned, Table, entry, hand_over, log, results, to_glist};
use capi_ffi::{Handle, Out, Text};
use core_agents::Class;
use core_messages::executor::{Command, Execution, RecurringOperation, Registration, recurring_in};
use core_xml::Document;
use glib_sys::{GFALSE, GList};
use std::ffi::{c_int, c_uint};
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

/// Returns the description of the resource in a reply, or `None` if data is missing.
fn resource_info_in(id: &str, reply: &Document) -> Option<ResourceInfo> {
    let Registration { class: standard, provider, kind, .. } = Registration::of(reply, reply.root());
    if Class::of(standard?).has_providers() && provider.is_none() {
        return None;
    }
    Some(ResourceInfo { id: id.into(), kind: kind?.into(), standard: standard.into(), provider: provider.into() })
}

/// Returns the descriptions of the recurring operations in a reply.
fn operation_infos_in(reply: &Document) -> Vec<OperationInfo> {
    let mut infos = Vec::new();
    for (id, operations) in recurring_in(reply) {
        let Some(id) = id else {
            log!(Error, c"lrmd_api_get_recurring_ops", "Could not parse recurring operation information from executor");
            continue;
        };
        infos.extend(operations.map(|RecurringOperation { action, interval, timeout }| OperationInfo {
            resource: id.into(),
            action: action.into(),
            interval: interval.into(),
            timeout: timeout.into(),
        }));
    }
    infos
}

/// Connects and registers as `name`. With a null `fd`, the main loop handles events; otherwise `fd` receives the
/// descriptor. Returns 0 or a negative errno.
#[entry(on_panic = ENOTCONN)]
pub(crate) unsafe extern "C-unwind" fn connect(lrmd: Handle<Lrmd>, name: Text, fd: Out<c_int>) -> c_int {
    let Some(connection) = lrmd.state() else { return EINVAL };
    connection.connect(name.owned().as_deref(), fd).err().unwrap_or(0)
}

/// Starts to connect; an event reports the result. Returns `-EINVAL` if no callback is set. `timeout` is in
/// milliseconds and only counts for remote executors.
#[entry(on_panic = ENOTCONN)]
pub(crate) unsafe extern "C-unwind" fn connect_async(lrmd: Handle<Lrmd>, name: Text, timeout: c_int) -> c_int {
    let Some(connection) = lrmd.state() else { return EINVAL };
    if connection.callback.get().is_none() {
        return EINVAL;
    }
    connection.connect_async(name.owned().as_deref(), timeout).err().unwrap_or(0)
}

/// Returns 1 if the connection is open, as far as known, and otherwise 0.
#[entry(on_panic = 0)]
pub(crate) unsafe extern "C-unwind" fn is_connected(lrmd: Handle<Lrmd>) -> c_int {
    lrmd.state().is_some_and(|connection| connection.is_connected()).into()
}

/// Sends a request that only tests the connection. Does not wait for a remote executor's reply. Returns 0 or a
/// negative errno.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn poke_connection(lrmd: Handle<Lrmd>) -> c_int {
    lrmd.state().map_or(EINVAL, |connection| connection.request_or_post(&Command::poke()).min(0))
}

/// Closes the connection and returns 0. An event reports it if the main loop handled events.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn disconnect(lrmd: Handle<Lrmd>) -> c_int {
    let Some(connection) = lrmd.state() else { return EINVAL };
    connection.disconnect();
    0
}

/// Registers a resource with the executor and returns its result. Returns `-EINVAL` if the id, the standard, the
/// type or a required provider is null.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_rsc(
    lrmd: Handle<Lrmd>,
    id: Text,
    standard: Text,
    provider: Text,
    kind: Text,
    options: c_uint,
) -> c_int {
    let Some(connection) = lrmd.state() else { return EINVAL };
    let [Some(id), Some(standard), provider, Some(kind)] = [id, standard, provider, kind].map(Text::decoded) else {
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
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn unregister_rsc(lrmd: Handle<Lrmd>, id: Text, options: c_uint) -> c_int {
    let Some(connection) = lrmd.state() else { return EINVAL };
    connection.request_result(&Command::unregister(id.decoded().as_deref()).with_options(options))
}

/// Queries a registered resource's agent. Returns null if the resource is unknown or the request fails. The caller
/// frees the result.
#[entry(on_panic = null_mut())]
pub(crate) unsafe extern "C-unwind" fn get_rsc_info(
    lrmd: Handle<Lrmd>,
    id: Text,
    options: c_uint,
) -> *mut ResourceInfo {
    let Some(connection) = lrmd.state() else { return null_mut() };
    let id = id.owned();

    let request = Command::information(id.as_deref()).with_options(options);
    let Ok((_, reply)) = connection.request(&request) else { return null_mut() };
    resource_info_in(&id.unwrap_or_default(), &reply).map_or(null_mut(), hand_over)
}

/// Queries the executor's recurring operations; a null `id` stands for all resources. `output` receives a list of
/// `lrmd_op_info_t`, which the caller frees. Returns 0 or a negative code.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn get_recurring_ops(
    lrmd: Handle<Lrmd>,
    id: Text,
    timeout: c_int,
    options: c_uint,
    output: Out<*mut GList>,
) -> c_int {
    let Some(output) = output else { return EINVAL };
    let output = output.write(null_mut());
    let Some(connection) = lrmd.state() else { return EINVAL };

    let request = Command::recurring(id.decoded().as_deref()).with_options(options).with_timeout(timeout);
    let reply = match connection.request(&request) {
        Ok((0, reply)) => reply,
        Ok((code, _)) | Err(code) => return code,
    };

    // Upstream's list has the reverse order of the reply.
    let infos = operation_infos_in(&reply).into_iter().rev();
    *output = to_glist(infos.filter_map(Owned::new).map(Owned::into_raw));
    0
}

/// Sets the one callback for all events of the connection. Null removes it.
#[entry]
pub(crate) unsafe extern "C-unwind" fn set_callback(lrmd: Handle<Lrmd>, callback: Option<EventCallback>) {
    if let Some(connection) = lrmd.state() {
        connection.callback.set(callback);
    }
}

/// Requests an operation on a resource; an event reports its result. Times are in milliseconds. Returns the call id
/// or a negative code.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn exec(
    lrmd: Handle<Lrmd>,
    id: Text,
    action: Text,
    user_data: Text,
    interval: c_uint,
    timeout: c_int,
    start_delay: c_int,
    options: c_uint,
    parameters: Chain<KeyValue>,
) -> c_int {
    let Some(connection) = lrmd.state() else { return EINVAL };
    let texts = [id, action, user_data].map(Text::decoded);
    let [resource, action, user_data] = texts.each_ref().map(Option::as_deref);

    let execution = Execution { resource, action, user_data, interval, timeout, start_delay };
    connection.request_result(&Command::execute(&execution, KeyValue::pairs(parameters.first())).with_options(options))
}

/// Requests that the executor run the alert agent at `path`. `timeout` is in milliseconds. A negative result is an
/// error.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn exec_alert(
    lrmd: Handle<Lrmd>,
    id: Text,
    path: Text,
    timeout: c_int,
    parameters: Chain<KeyValue>,
) -> c_int {
    let Some(connection) = lrmd.state() else { return EINVAL };
    let variables = KeyValue::pairs(parameters.first());
    connection.request_result(&Command::alert(id.decoded().as_deref(), path.decoded().as_deref(), timeout, variables))
}

/// Cancels a resource's operation with this action and interval in milliseconds. Returns the executor's result, or
/// a negative errno without a reply.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn cancel(lrmd: Handle<Lrmd>, id: Text, action: Text, interval: c_uint) -> c_int {
    let Some(connection) = lrmd.state() else { return EINVAL };
    connection.request_result(&Command::cancel(id.decoded().as_deref(), action.decoded().as_deref(), interval))
}

/// Requests that a remote executor check `stonith-watchdog-timeout`, which is sent only if the node uses watchdog
/// fencing. Returns a standard result code.
#[entry(on_panic = libc::EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__validate_remote_settings(lrmd: Handle<Lrmd>, options: Table) -> c_int {
    let Some(connection) = lrmd.state() else { return libc::EINVAL };
    let option = options.entries().into_iter().find(|(name, _)| name == c"stonith-watchdog-timeout");
    let timeout = option.and_then(|(_, value)| Text::from(value.as_deref()).owned());

    let uses_watchdog =
        || foreign::stonith__watchdog_fencing_enabled_for_node(connection.remote_name().into()) != GFALSE;
    let watchdog = if timeout.is_some() && uses_watchdog() { timeout.as_deref() } else { None };
    results::legacy_to_rc(connection.request_or_post(&Command::check(watchdog)).min(0))
}
