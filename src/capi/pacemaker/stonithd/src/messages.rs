//! Functions that create and read parts of the fencer's messages as nodes, for pacemaker's own programs.
//!
//! Counterpart: parts of `lib/fencing/{st_actions,st_client}.c` (2.1.5).

use crate::results::{legacy_code_of_agent, outcome_of, to_c_result};
use capi_ffi::pacemaker::{ActionResult, c_text, entry};
use capi_ffi::{In, InOut, Text};
use core_messages::fencer::{FenceResult, Options, command_with_data};
use core_xml::{Document, relayable};
use std::ffi::c_int;
use std::ptr::{NonNull, null_mut};
use sys_xml::live::Node;
use sys_xml::node::{self, XmlNode};

/// Creates a request to the fencer with a copy of the data. The caller frees the node.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_create_op(
    call: c_int,
    token: Text,
    operation: Text,
    data: Option<Node>,
    options: c_int,
) -> *mut XmlNode {
    let Some(token) = token.decoded() else { return null_mut() };
    let operation = operation.decoded().unwrap_or_default();
    let data = data.and_then(Node::read);

    let request = command_with_data(&operation, &token, call, Options::from_bits_retain(options), data.as_ref());
    node::create(&request).map_or(null_mut(), NonNull::as_ptr)
}

/// Writes a result into a node. Without a result, writes a success.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__xe_set_result(xml: Option<Node>, result: In<ActionResult>) {
    let Some(xml) = xml else { return };
    let written = result.map_or_else(FenceResult::success, |result| FenceResult {
        outcome: outcome_of(Some(result)),
        output: result.stdout.owned(),
    });

    let mut attributes = Document::new("result");
    let root = attributes.root();
    written.write_with_errno(&mut attributes, root, -result.map_or(0, legacy_code_of_agent));
    for attribute in attributes.attributes(root) {
        xml.set(&c_text(attribute.name()), c_text(&relayable(attribute.value())));
    }
}

/// Reads the result in a node. Replaces the strings in `result`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__xe_get_result(xml: Option<Node>, result: InOut<ActionResult>) {
    if let (Some(attributes), Some(result)) = (xml.and_then(Node::read_attributes), result) {
        *result = to_c_result(&FenceResult::of(&attributes, attributes.root()));
    }
}

/// Returns the first node in a message with a result, or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__find_xe_with_result(xml: Option<Node>) -> *mut XmlNode {
    // SAFETY: a `Node` is in a living tree, and no other code runs meanwhile
    let Some(read) = xml.and_then(|xml| unsafe { node::read_with_nodes(xml.as_ptr()) }) else { return null_mut() };
    let found = FenceResult::find(&read.document);
    found.and_then(|found| read.nodes.get(&found)).copied().unwrap_or(null_mut())
}
