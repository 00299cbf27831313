//! Conversions between C and Rust: texts, nodes and result codes.

pub(crate) use capi_ffi::pacemaker::{c_text, malloc_text, parse, text};
pub(crate) use capi_ffi::{set, set_with};
use core_xml::Document;
use std::ffi::c_int;
use std::ptr::null_mut;
use sys_xml::node::{self, XmlNode};

pub(crate) const EINVAL: c_int = -libc::EINVAL;
pub(crate) const ENOTCONN: c_int = -libc::ENOTCONN;
pub(crate) const EPROTO: c_int = -libc::EPROTO;
pub(crate) const ECOMM: c_int = -libc::ECOMM;
pub(crate) const ENOMSG: c_int = -libc::ENOMSG;
pub(crate) const ENXIO: c_int = -libc::ENXIO;
pub(crate) const UNSUPPORTED: c_int = -libc::EPROTONOSUPPORT;

/// Converts a document to nodes that the caller frees. Returns null if it nests too deep for libxml2.
pub(crate) fn to_c_node(document: &Document) -> *mut XmlNode {
    node::create(document).map_or(null_mut(), |node| node.as_ptr())
}

/// Returns an attribute of the root element as a number, or `None` if it is missing (`crm_element_value_int()`).
pub(crate) fn root_integer(document: &Document, name: &str) -> Option<c_int> {
    document.integer(document.root(), name)
}

/// Returns the first element inside a message's child `name`, or null if there is none (`get_message_xml()`).
///
/// # Safety
/// `message` is null or a node of a living tree.
pub(crate) unsafe fn message_field(message: *const XmlNode, name: &str) -> *mut XmlNode {
    // SAFETY: the caller's contract, passed on
    let field = unsafe { node::child(message, Some(name)) };
    // SAFETY: a node of the same tree
    field.and_then(|field| unsafe { node::child(field.as_ptr(), None) }).map_or(null_mut(), |node| node.as_ptr())
}

/// Results that report a communication error with the manager, not a failed request.
pub(crate) const COMM_CODES: [c_int; 2] = [EPROTO, ENOMSG];
