//! Functions that create and read parts of the fencer's messages as nodes, for pacemaker's own programs.
//!
//! Counterpart: parts of `lib/fencing/{st_actions,st_client}.c` (2.1.5).

use crate::results::legacy_code_of_agent;
use capi_ffi::pacemaker::{ActionResult, entry, free, malloc_text, text};
use core_agents::{ExecStatus, Outcome};
use core_messages::fencer::{FenceResult, Options, command_with_data};
use core_xml::Document;
use std::ffi::{c_char, c_int};
use std::ptr::null_mut;
use sys_xml::node::{self, XmlNode};

/// Creates a request to the fencer with a copy of the data. The caller frees the node.
///
/// # Safety
/// The texts are null or strings. `data` is null or a node.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_create_op(
    call: c_int,
    token: *const c_char,
    operation: *const c_char,
    data: *mut XmlNode,
    options: c_int,
) -> *mut XmlNode {
    // SAFETY: the caller's contract, passed on
    let (Some(token), operation, data) = (unsafe { (text(token), text(operation), node::read(data)) }) else {
        return null_mut();
    };
    let (operation, options) = (operation.unwrap_or_default(), Options::from_bits_retain(options));
    let request = command_with_data(&operation, &token, call, options, data.as_ref());
    node::create(&request).map_or(null_mut(), |node| node.as_ptr())
}

/// Writes a result into a node. Without a result, writes a success.
///
/// # Safety
/// `xml` is null or a node; `result` is null or live.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__xe_set_result(xml: *mut XmlNode, result: *const ActionResult) {
    let (mut written, mut code) = (FenceResult::success(), 0);
    // SAFETY: null or live, by the caller's contract
    if let Some(result) = unsafe { result.as_ref() } {
        // SAFETY: null or strings
        let (reason, output) = unsafe { (text(result.exit_reason), text(result.stdout)) };
        let status = ExecStatus::of(result.execution_status);
        written = FenceResult { outcome: Outcome { code: result.exit_status, status, reason }, output };
        // SAFETY: live, by the caller's contract
        code = unsafe { legacy_code_of_agent(result) };
    }
    let mut attributes = Document::new("result");
    let root = attributes.root();
    written.write_with_errno(&mut attributes, root, -code);
    for attribute in attributes.attributes(root) {
        // SAFETY: null or a node, by the caller's contract
        unsafe { node::set_attribute(xml, attribute.name(), Some(attribute.value())) };
    }
}

/// Reads the result in a node. Replaces the strings in `result`.
///
/// # Safety
/// `xml` is null or a node. `result` is null or a result whose strings are null or allocated with malloc(3).
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__xe_get_result(xml: *const XmlNode, result: *mut ActionResult) {
    // SAFETY: the caller's contract, passed on
    let (Some(attributes), Some(result)) = (unsafe { (node::attributes_of(xml), result.as_mut()) }) else { return };
    let FenceResult { outcome, output } = FenceResult::of(&attributes, attributes.root());
    (result.exit_status, result.execution_status) = (outcome.code, outcome.status as c_int);
    let texts = [(&mut result.exit_reason, outcome.reason), (&mut result.stdout, output), (&mut result.stderr, None)];
    for (place, text) in texts {
        let old = std::mem::replace(place, text.as_deref().map_or(null_mut(), malloc_text));
        // SAFETY: null or allocated with malloc(3), by the caller's contract
        unsafe { free(old) };
    }
}

/// Returns the first node in a message with a result, or null.
///
/// # Safety
/// `xml` is null or a node.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__find_xe_with_result(xml: *mut XmlNode) -> *mut XmlNode {
    // SAFETY: the caller's contract, passed on
    let Some(read) = (unsafe { node::read_with_nodes(xml) }) else { return null_mut() };
    let found = FenceResult::find(&read.document);
    found.and_then(|found| read.nodes.get(&found)).copied().unwrap_or(null_mut())
}
