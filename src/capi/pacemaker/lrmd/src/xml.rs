//! Changes and creates the nodes that C callers see. Values get stand-ins for what upstream's libcrmcommon cannot write.

use capi_ffi::pacemaker::c_text;
use core_xml::{Document, relayable};
use sys_xml::live::Node;
use sys_xml::node::{self, XmlNode};

/// Sets an attribute of a caller's node.
pub(crate) fn set_attribute(node: Node, name: &str, value: &str) {
    node.set(&c_text(name), c_text(&relayable(value)));
}

/// Lends a copy of a document to a function. Does nothing if the document nests deeper than libxml2 can handle.
pub(crate) fn with_node(document: &Document, function: impl FnOnce(*mut XmlNode)) {
    let Some(copy) = node::create(document) else { return };
    function(copy.as_ptr());
    // SAFETY: created above, and only lent
    unsafe { node::free(copy.as_ptr()) };
}
