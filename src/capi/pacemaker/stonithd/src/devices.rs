//! Fence devices at the fencer: their registration, and the actions that do not fence.

use crate::agents::Namespace;
use crate::client::{Answer, Client, EINVAL};
use crate::lists::pairs;
use crate::types::Stonith;
use capi_ffi::pacemaker::{Builder, KeyValue, c_text, entry, malloc_text, text};
use core_cib_model::values::NodeName;
use core_messages::fencer::{Device, Request};
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::{null, null_mut};
use sys_xml::node::{self, XmlNode};

/// Returns a device's definition. An agent that is a Linux-HA plugin becomes a parameter of the agent that runs plugins.
///
/// # Safety
/// `params` is null or a list.
unsafe fn build_device(
    id: String,
    namespace: Namespace,
    agent: String,
    params: *const KeyValue,
    provides: Option<String>,
) -> Device {
    let namespace = if namespace == Namespace::Any { Namespace::of_agent(&agent, None) } else { namespace };
    // SAFETY: the caller's contract, passed on
    let given = unsafe { pairs(params) }.filter_map(|(name, value)| Some((name?, value?)));
    Device { provides, ..Device::new(id, agent, (namespace != Namespace::Invalid).then(|| namespace.name()), given) }
}

/// Sends a request and discards any output. Returns 0 or a negative errno, or the call id of an asynchronous request.
pub(crate) fn send(client: &Client, request: Request, options: c_int, timeout: c_int) -> c_int {
    client.request(request, options, timeout).map_or_else(|code| code, |answer| answer.code())
}

/// Requests that the fencer run an action of the device `id`, for `target` unless that is null. `timeout` is in
/// seconds.
///
/// # Safety
/// `st` is null or of this library. The texts are null or strings.
unsafe fn execute(
    st: *mut Stonith,
    options: c_int,
    [id, target]: [*const c_char; 2],
    action: &str,
    timeout: c_int,
) -> Result<Answer, c_int> {
    // SAFETY: the caller's contract, passed on
    let (Some(client), Some(device), target) = (unsafe { (Client::of(st), text(id), text(target)) }) else {
        return Err(EINVAL);
    };
    client.request(
        Request::Execute { device, action: action.to_owned(), target: target.map(NodeName::from) },
        options,
        timeout,
    )
}

/// Removes a device from the fencer. Returns the same as [`send`].
///
/// # Safety
/// `st` is null or of this library; `id` is null or a string.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_device(st: *mut Stonith, options: c_int, id: *const c_char) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(client), Some(id)) = (unsafe { (Client::of(st), text(id)) }) else { return EINVAL };
    send(&client, Request::RemoveDevice(id), options, 0)
}

/// Registers a device with the fencer. A null namespace is detected from the agent. Returns the same as [`send`].
///
/// # Safety
/// `st` is null or of this library. The texts are null or strings. `params` is null or a list.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_device(
    st: *mut Stonith,
    options: c_int,
    id: *const c_char,
    namespace: *const c_char,
    agent: *const c_char,
    params: *const KeyValue,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (client, id, namespace, agent) = unsafe { (Client::of(st), text(id), text(namespace), text(agent)) };
    let (Some(client), Some(id), Some(agent)) = (client, id, agent) else { return EINVAL };
    // SAFETY: the caller's contract, passed on
    let device = unsafe { build_device(id, Namespace::named(namespace.as_deref()), agent, params, None) };
    send(&client, Request::AddDevice(device), options, 0)
}

/// Runs a device's `list` action. For a synchronous call, `output` receives the agent's output, which the caller
/// frees. Returns the same as [`send`].
///
/// # Safety
/// `st` is null or of this library; `id` is null or a string; `output` is null or valid for a write.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list(
    st: *mut Stonith,
    options: c_int,
    id: *const c_char,
    output: *mut *mut c_char,
    timeout: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let answer = match unsafe { execute(st, options, [id, null()], "list", timeout) } {
        Ok(answer) => answer,
        Err(code) => return code,
    };
    if let Answer::Done(reply) = &answer
        && let Some(text) = &reply.result.output
    {
        // SAFETY: null or valid for a write, by the caller's contract
        unsafe { capi_ffi::set_with(output, || malloc_text(text)) };
    }
    answer.code()
}

/// Runs a device's `monitor` action. Returns the same as [`send`].
///
/// # Safety
/// `st` is null or of this library; `id` is null or a string.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn monitor(
    st: *mut Stonith,
    options: c_int,
    id: *const c_char,
    timeout: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { execute(st, options, [id, null()], "monitor", timeout) }.map_or_else(|code| code, |answer| answer.code())
}

/// Runs a device's `status` action for the node `target`. Returns the same as [`send`].
///
/// # Safety
/// `st` is null or of this library. The texts are null or strings.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn status(
    st: *mut Stonith,
    options: c_int,
    id: *const c_char,
    target: *const c_char,
    timeout: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { execute(st, options, [id, target], "status", timeout) }.map_or_else(|code| code, |answer| answer.code())
}

/// Appends the ids of the devices that can fence a node, or of all devices, to a list. Returns their number.
///
/// # Safety
/// `st` is null or of this library; `target` is null or a string; `devices` is null or points to a list.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn query(
    st: *mut Stonith,
    options: c_int,
    target: *const c_char,
    devices: *mut *mut KeyValue,
    timeout: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(client), target) = (unsafe { (Client::of(st), text(target)) }) else { return EINVAL };
    if devices.is_null() {
        return EINVAL;
    }
    let answer = match client.request(Request::Query { target: target.map(NodeName::from) }, options, timeout) {
        Ok(answer) if answer.code() >= 0 => answer,
        Ok(answer) => return answer.code(),
        Err(code) => return code,
    };
    let Answer::Done(reply) = answer else { return 0 };
    let found = reply.devices();
    // SAFETY: points to a list, by the caller's contract
    let mut list = unsafe { Builder::pairs(devices) };
    found.iter().for_each(|device| list.pair(None, Some(&c_text(&device.id))));
    c_int::try_from(found.len()).unwrap_or(c_int::MAX)
}

/// Creates the definition of a device. The caller frees the node.
///
/// # Safety
/// The texts are null or strings. `params` is null or a list.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn create_device_registration_xml(
    id: *const c_char,
    namespace: c_uint,
    agent: *const c_char,
    params: *const KeyValue,
    provides: *const c_char,
) -> *mut XmlNode {
    // SAFETY: the caller's contract, passed on
    let (Some(id), Some(agent), provides) = (unsafe { (text(id), text(agent), text(provides)) }) else {
        return null_mut();
    };
    // SAFETY: the same
    let device = unsafe { build_device(id, Namespace::of(namespace), agent, params, provides) };
    node::create(&device.element()).map_or(null_mut(), |node| node.as_ptr())
}
