//! Levels of fencing topologies at the fencer.

use crate::client::EINVAL;
use crate::devices::send;
use crate::types::Stonith;
use capi_ffi::pacemaker::{KeyValue, elements, entry};
use capi_ffi::{Handle, In, Text};
use core_messages::fencer::{Level, Request, Target};
use std::ffi::c_int;
use std::ptr::{NonNull, null_mut};
use sys_xml::node::{self, XmlNode};

/// Returns the first target that is given of a node's name, a pattern, and an attribute with a value.
fn first_target(node: Text, pattern: Text, attribute: Text, value: Text) -> Option<Target> {
    let by_pattern = || pattern.owned().map(Target::Pattern);
    let by_attribute = || Some(Target::Attribute { name: attribute.owned()?, value: value.owned()? });
    node.owned().map(Target::Name).or_else(by_pattern).or_else(by_attribute)
}

/// Returns the level that a caller describes, or `None` without a target.
fn level(target: Option<Target>, index: c_int, devices: In<KeyValue>) -> Option<Level> {
    let devices = elements(devices).filter_map(|device| device.value.owned()).filter(|id| !id.is_empty());
    Some(Level { target: target?, index, devices: devices.collect() })
}

/// Removes level `index` from the fencing topology of a node.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_level(
    st: Handle<Stonith>,
    options: c_int,
    node: Text,
    index: c_int,
) -> c_int {
    let target = node.owned().map(Target::Name);
    send(st, level(target, index, None).map(Request::RemoveLevel), options, 0)
}

/// Registers level `index` in the fencing topology of a node. The values in `devices` are the ids of its devices.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_level(
    st: Handle<Stonith>,
    options: c_int,
    node: Text,
    index: c_int,
    devices: In<KeyValue>,
) -> c_int {
    let target = node.owned().map(Target::Name);
    send(st, level(target, index, devices).map(Request::AddLevel), options, 0)
}

/// Removes a topology level. Its target is the first that is given of a node, a pattern, and an attribute with a
/// value.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_level_full(
    st: Handle<Stonith>,
    options: c_int,
    node: Text,
    pattern: Text,
    attribute: Text,
    value: Text,
    index: c_int,
) -> c_int {
    let target = first_target(node, pattern, attribute, value);
    send(st, level(target, index, None).map(Request::RemoveLevel), options, 0)
}

/// Registers a topology level. Its target is the first that is given of a node, a pattern, and an attribute with a
/// value.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_level_full(
    st: Handle<Stonith>,
    options: c_int,
    node: Text,
    pattern: Text,
    attribute: Text,
    value: Text,
    index: c_int,
    devices: In<KeyValue>,
) -> c_int {
    let target = first_target(node, pattern, attribute, value);
    send(st, level(target, index, devices).map(Request::AddLevel), options, 0)
}

/// Creates the definition of a level. Returns null without a target. The caller frees the node.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn create_level_registration_xml(
    node: Text,
    pattern: Text,
    attribute: Text,
    value: Text,
    index: c_int,
    devices: In<KeyValue>,
) -> *mut XmlNode {
    let target = first_target(node, pattern, attribute, value);
    let element = level(target, index, devices).and_then(|level| node::create(&level.element()));
    element.map_or(null_mut(), NonNull::as_ptr)
}
