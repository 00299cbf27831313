//! Finds the cluster's nodes by name or id, and sets their standby mode.
//!
//! Counterpart: `lib/cib/cib_attrs.c` (2.1.5).

use crate::attributes::Caller;
use crate::convert::{EINVAL, ENXIO, c_text, malloc_text, set, set_with, text};
use crate::requests::cib_internal_op;
use crate::types::Cib;
use capi_ffi::pacemaker::{Output, entry, log, results};
use core_cib::attribute::{Location, Node};
use core_messages::cib::{CallOptions, Operation};
use core_xml::Element;
use std::ffi::{CStr, c_char, c_int};
use std::ptr::{null, null_mut};
use sys_xml::node;

/// Gets a node's id by its name, and whether it is a remote node. The caller frees the id.
///
/// # Safety
/// `cib` is null or of this library. `name` is null or a string. `id` and `is_remote` are null or valid for writes.
#[entry(on_panic = ENXIO)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn query_node_uuid(
    cib: *mut Cib,
    name: *const c_char,
    id: *mut *mut c_char,
    is_remote: *mut c_int,
) -> c_int {
    const FUNCTION: &CStr = c"query_node_uuid";
    // SAFETY: null or valid for writes, and a string, by the caller's contract
    let name = unsafe {
        set(id, null_mut());
        set(is_remote, 0);
        text(name)
    };
    let Some(name) = name else { return EINVAL };
    // SAFETY: the caller's contract, passed on
    match Node::find(&mut unsafe { Caller::new(cib, Output::Log) }, &name) {
        Ok(Node { id: found, is_remote: remote }) => {
            log!(Info, FUNCTION, "Mapped node name '{name}' to UUID {found}");
            // SAFETY: null or valid for a write, by the caller's contract
            unsafe { set_with(id, || malloc_text(&found)) };
            // SAFETY: null or valid for a write
            unsafe { set(is_remote, c_int::from(remote)) };
            0
        }
        Err(_) => {
            log!(Debug, FUNCTION, "Could not map node name '{name}' to a UUID: {}", results::describe(ENXIO));
            ENXIO
        }
    }
}

/// Gets a node's name by its id. The caller frees the name.
///
/// # Safety
/// `cib` is null or of this library. `id` is null or a string. `name` is null or valid for a write.
#[entry(on_panic = ENXIO, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn query_node_uname(cib: *mut Cib, id: *const c_char, name: *mut *mut c_char) -> c_int {
    // SAFETY: null or a string, by the caller's contract
    let Some(id) = (unsafe { text(id) }).filter(|_| !name.is_null()) else { return EINVAL };
    let options = (CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL).bits().cast_signed();
    let operation = c_text(Operation::Query.name());
    let mut output = null_mut();
    // SAFETY: the caller's contract, and a valid pointer
    let code = unsafe {
        cib_internal_op(cib, operation.as_ptr(), null(), c"nodes".as_ptr(), null_mut(), &mut output, options, null())
    };
    if code != 0 {
        return code;
    }
    // SAFETY: null or owned by this function
    let nodes = unsafe {
        set(name, null_mut());
        let nodes = node::read(output);
        node::free(output);
        nodes
    };
    let Some(nodes) = nodes.filter(|nodes| nodes.name(nodes.root()) == Some("nodes")) else { return -libc::ENOMSG };
    let has_id = |node: &Element| nodes.id(*node).is_some_and(|known| known.eq_ignore_ascii_case(&id));
    let mut elements = nodes.elements(nodes.root()).filter(|node| nodes.name(*node) == Some("node"));
    let found = elements.find(has_id).and_then(|node| nodes.attribute(node, "uname"));
    match found {
        Some(found) => {
            // SAFETY: valid for a write, by the caller's contract
            unsafe { set(name, malloc_text(found)) };
            0
        }
        None => ENXIO,
    }
}

/// Sets a node's standby mode, either permanently or until the node restarts.
///
/// # Safety
/// `cib` is null or of this library. The texts are null or strings.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn set_standby(
    cib: *mut Cib,
    node: *const c_char,
    scope: *const c_char,
    value: *const c_char,
) -> c_int {
    // SAFETY: null or strings, by the caller's contract
    let (Some(node), scope, Some(value)) = (unsafe { (text(node), text(scope), text(value)) }) else { return EINVAL };
    let transient = scope.is_some_and(|scope| ["reboot", "status"].iter().any(|word| scope.eq_ignore_ascii_case(word)));
    let (section, prefix) = if transient { ("status", "transient-standby") } else { ("nodes", "standby") };
    let short: String = node.chars().take(256).collect();
    let at = Location {
        section: section.to_owned(),
        id: Some(format!("{prefix}-{short}")),
        node: Some(Node { id: node, is_remote: false }),
        name: Some("standby".to_owned()),
        ..Location::default()
    };
    // SAFETY: the caller's contract, passed on
    let caller = unsafe { Caller::new(cib, Output::Console) };
    results::rc_to_legacy(caller.update(at, &value, None, CallOptions::SYNC_CALL))
}
