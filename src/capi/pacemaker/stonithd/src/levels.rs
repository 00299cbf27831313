//! Levels of fencing topologies at the fencer.

use crate::client::{Client, EINVAL};
use crate::devices::send;
use crate::lists::pairs;
use crate::types::Stonith;
use capi_ffi::pacemaker::{KeyValue, entry, text};
use core_messages::fencer::{Level, Request, Target};
use std::ffi::{c_char, c_int};
use std::ptr::{null, null_mut};
use sys_xml::node::{self, XmlNode};

/// Returns the level that a caller describes, or `None` without a target. `target` has a node's name, a pattern, and the name and
/// value of an attribute. The first one that is not null counts.
///
/// # Safety
/// The texts are null or strings. `devices` is null or a list.
unsafe fn read_level(target: [*const c_char; 4], index: c_int, devices: *const KeyValue) -> Option<Level> {
    // SAFETY: the caller's contract, passed on
    let [node, pattern, name, value] = target.map(|each| unsafe { text(each) });
    let by_attribute = || Some(Target::Attribute { name: name?, value: value? });
    let target = node.map(Target::Name).or_else(|| pattern.map(Target::Pattern)).or_else(by_attribute)?;
    // SAFETY: the same
    let devices = unsafe { pairs(devices) }.filter_map(|(_, id)| id.filter(|id| !id.is_empty())).collect();
    Some(Level { target, index, devices })
}

/// Sends the request that `make` creates from a level. Returns `-EINVAL` without a level, and otherwise the same as
/// [`send`].
///
/// # Safety
/// `st` is null or of this library.
unsafe fn send_level_request(
    st: *mut Stonith,
    options: c_int,
    level: Option<Level>,
    make: fn(Level) -> Request,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(client), Some(level)) = (unsafe { Client::of(st) }, level) else { return EINVAL };
    send(&client, make(level), options, 0)
}

/// Removes level `index` from the fencing topology of a node.
///
/// # Safety
/// `st` is null or of this library; `node` is null or a string.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_level(
    st: *mut Stonith,
    options: c_int,
    node: *const c_char,
    index: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        send_level_request(st, options, read_level([node, null(), null(), null()], index, null()), Request::RemoveLevel)
    }
}

/// Registers level `index` in the fencing topology of a node. The values in `devices` are the ids of its devices.
///
/// # Safety
/// `st` is null or of this library; `node` is null or a string; `devices` is null or a list.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_level(
    st: *mut Stonith,
    options: c_int,
    node: *const c_char,
    index: c_int,
    devices: *const KeyValue,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        send_level_request(st, options, read_level([node, null(), null(), null()], index, devices), Request::AddLevel)
    }
}

/// Removes a topology level. Its target is the first that is given of a node, a pattern, and an attribute with a
/// value.
///
/// # Safety
/// `st` is null or of this library. The texts are null or strings.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove_level_full(
    st: *mut Stonith,
    options: c_int,
    node: *const c_char,
    pattern: *const c_char,
    attribute: *const c_char,
    value: *const c_char,
    index: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        send_level_request(
            st,
            options,
            read_level([node, pattern, attribute, value], index, null()),
            Request::RemoveLevel,
        )
    }
}

/// Registers a topology level. Its target is the first that is given of a node, a pattern, and an attribute with a
/// value.
///
/// # Safety
/// `st` is null or of this library. The texts are null or strings. `devices` is null or a list.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn register_level_full(
    st: *mut Stonith,
    options: c_int,
    node: *const c_char,
    pattern: *const c_char,
    attribute: *const c_char,
    value: *const c_char,
    index: c_int,
    devices: *const KeyValue,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        send_level_request(
            st,
            options,
            read_level([node, pattern, attribute, value], index, devices),
            Request::AddLevel,
        )
    }
}

/// Creates the definition of a level. Returns null without a target. The caller frees the node.
///
/// # Safety
/// The texts are null or strings. `devices` is null or a list.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn create_level_registration_xml(
    node: *const c_char,
    pattern: *const c_char,
    attribute: *const c_char,
    value: *const c_char,
    index: c_int,
    devices: *const KeyValue,
) -> *mut XmlNode {
    // SAFETY: the caller's contract, passed on
    let level = unsafe { read_level([node, pattern, attribute, value], index, devices) };
    level.and_then(|level| node::create(&level.element())).map_or(null_mut(), |node| node.as_ptr())
}
