//! Fence devices at the fencer: their registration, and the actions that do not fence.

use crate::agents::Namespace;
use crate::client::{Answer, EINVAL};
use crate::types::Stonith;
use capi_ffi::pacemaker::{Chain, KeyValue, OwnedText, entry};
use capi_ffi::{Handle, In, InOut, Out, Text, write_optional};
use core_cib_model::values::NodeName;
use core_messages::fencer::{Device, Request};
use std::ffi::{c_int, c_uint};
use std::ptr::{NonNull, null_mut};
use sys_xml::node::{self, XmlNode};

/// Returns a device's definition, or `None` without an id or an agent. An agent that is a Linux-HA plugin becomes a parameter of
/// the agent that runs plugins.
fn build_device(id: Text, namespace: Namespace, agent: Text, params: In<KeyValue>) -> Option<Device> {
    let id = id.owned()?;
    let agent = agent.owned()?;
    let namespace = if namespace == Namespace::Any { Namespace::of_agent(&agent, None) } else { namespace };

    let given = KeyValue::pairs(params).map(|(name, value)| (name.into_owned(), value.into_owned()));
    Some(Device::new(id, agent, (namespace != Namespace::Invalid).then(|| namespace.name()), given))
}

/// Sends a request and discards any output. Returns 0 or a negative errno, or the call id of an asynchronous request. A request
/// that is `None` lacks an argument, and gives `-EINVAL`.
pub(crate) fn send(st: Handle<Stonith>, request: Option<Request>, options: c_int, timeout: c_int) -> c_int {
    let (Some(client), Some(request)) = (st.state(), request) else { return EINVAL };
    client.send(request, options, timeout)
}

/// Returns the request to run an action of the device `id`, for `target` unless that is null. Returns `None` without an id.
fn execution(id: Text, action: &str, target: Text) -> Option<Request> {
    Some(Request::Execute {
        device: id.owned()?,
        action: action.to_owned(),
        target: target.owned().map(NodeName::from),
    })
}

/// Removes a device from the fencer. Returns the same as [`send`].
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_device(st: Handle<Stonith>, options: c_int, id: Text) -> c_int {
    send(st, id.owned().map(Request::RemoveDevice), options, 0)
}

/// Registers a device with the fencer. A null namespace is detected from the agent. Returns the same as [`send`].
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_device(
    st: Handle<Stonith>,
    options: c_int,
    id: Text,
    namespace: Text,
    agent: Text,
    params: In<KeyValue>,
) -> c_int {
    let device = build_device(id, Namespace::named(namespace.decoded().as_deref()), agent, params);
    send(st, device.map(Request::AddDevice), options, 0)
}

/// Runs a device's `list` action. For a synchronous call, `output` receives the agent's output, which the caller
/// frees. Returns the same as [`send`].
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list(
    st: Handle<Stonith>,
    options: c_int,
    id: Text,
    output: Out<OwnedText>,
    timeout: c_int,
) -> c_int {
    let (Some(client), Some(request)) = (st.state(), execution(id, "list", Text::NULL)) else { return EINVAL };
    let answer = match client.request(request, options, timeout) {
        Ok(answer) => answer,
        Err(code) => return code,
    };

    if let Answer::Done(reply) = &answer
        && let Some(text) = &reply.result.output
    {
        write_optional(output, text.as_str().into());
    }
    answer.code()
}

/// Runs a device's `monitor` action. Returns the same as [`send`].
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn monitor(st: Handle<Stonith>, options: c_int, id: Text, timeout: c_int) -> c_int {
    send(st, execution(id, "monitor", Text::NULL), options, timeout)
}

/// Runs a device's `status` action for the node `target`. Returns the same as [`send`].
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn status(
    st: Handle<Stonith>,
    options: c_int,
    id: Text,
    target: Text,
    timeout: c_int,
) -> c_int {
    send(st, execution(id, "status", target), options, timeout)
}

/// Appends the ids of the devices that can fence a node, or of all devices, to a list. Returns their number.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn query(
    st: Handle<Stonith>,
    options: c_int,
    target: Text,
    devices: InOut<Chain<KeyValue>>,
    timeout: c_int,
) -> c_int {
    let (Some(client), Some(devices)) = (st.state(), devices) else { return EINVAL };
    let answer = match client.request(Request::Query { target: target.owned().map(NodeName::from) }, options, timeout) {
        Ok(answer) if answer.code() >= 0 => answer,
        Ok(answer) => return answer.code(),
        Err(code) => return code,
    };
    let Answer::Done(reply) = answer else { return 0 };

    let found = reply.devices();
    devices.extend(found.iter().map(|device| KeyValue::new(Text::NULL, device.id.as_str())));
    c_int::try_from(found.len()).unwrap_or(c_int::MAX)
}

/// Creates the definition of a device. The caller frees the node.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn create_device_registration_xml(
    id: Text,
    namespace: c_uint,
    agent: Text,
    params: In<KeyValue>,
    provides: Text,
) -> *mut XmlNode {
    let Some(device) = build_device(id, Namespace::of(namespace), agent, params) else { return null_mut() };
    let device = Device { provides: provides.owned(), ..device };
    node::create(&device.element()).map_or(null_mut(), NonNull::as_ptr)
}
