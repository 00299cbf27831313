//! Formats lists of agents, providers and standards for the tools, as messages of libcrmcommon's output objects. `variable.c`
//! reads their arguments from a va_list.

use crate::foreign;
use crate::lists::{lrmd_list_freeall, names};
use crate::types::{List, Renderers};
use capi_ffi::pacemaker::{OutputObject, functions};
use core_types::text::from_bytes;
use std::ffi::{CStr, CString, c_char, c_int};
use std::ptr::null;
use sys_xml::node::{self, XmlNode};

static RENDERERS: Renderers = Renderers { list, providers_for, agents, providers };

/// Adds an element to XML output and makes it the parent of the following ones. It has `attribute` unless `value` is
/// null.
///
/// # Safety
/// `out` is a live object. `name` is a string, `value` is null or a string.
unsafe fn begin_parent(out: *mut OutputObject, name: &CStr, attribute: &CStr, value: *const c_char) -> *mut XmlNode {
    let end: *const c_char = null();
    // SAFETY: pcmk__output_xml_create_parent(): pairs of strings, terminated by null; a null value ends them, too
    unsafe { foreign::pcmk__output_xml_create_parent(out, name.as_ptr(), attribute.as_ptr(), value, end) }
}

/// Adds an element for each name, and frees the list. Returns 0.
///
/// # Safety
/// `out` is a live object; `items` is null or a list of this library.
unsafe fn add_name_elements(out: *mut OutputObject, items: *mut List, element: &CStr) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        for name in names(items) {
            foreign::pcmk__output_create_xml_text_node(out, element.as_ptr(), name.as_ptr());
        }
        lrmd_list_freeall(items);
    }
    0
}

/// Returns the caller's string, or `None` if it is null or empty.
///
/// # Safety
/// `text` is null or a string that lives as long as `'a`.
unsafe fn non_empty<'a>(text: *const c_char) -> Option<&'a CStr> {
    // SAFETY: not null, and a string
    let text = if text.is_null() { None } else { Some(unsafe { CStr::from_ptr(text) }) };
    text.filter(|text| !text.is_empty())
}

functions! {
    /// Prints names as a list with a title, and frees them.
    ///
    /// # Safety
    /// `out` is a live object; `items` is null or a list of this library; `title` is a string.
    local fn list(out: *mut OutputObject, items: *mut List, title: *const c_char) -> c_int, or libc::EINVAL => {
        // SAFETY: the caller's contract
        unsafe {
            OutputObject::list(out, CStr::from_ptr(title), names(items));
            lrmd_list_freeall(items);
        }
        0
    }

    /// Prints the XML of `alternatives-list`: the providers that have `agent`. Frees the list.
    ///
    /// # Safety
    /// As for `list`; `agent` is null or a string.
    local fn providers_for(out: *mut OutputObject, items: *mut List, agent: *const c_char) -> c_int, or libc::EINVAL => {
        // SAFETY: the caller's contract
        unsafe {
            begin_parent(out, c"providers", c"for", agent);
            add_name_elements(out, items, c"provider")
        }
    }

    /// Prints `agents-list`, as XML or as a list titled with the provider or else the standard. Frees the list.
    ///
    /// # Safety
    /// As for `list`; the texts are null or strings.
    local fn agents(
        out: *mut OutputObject, items: *mut List, standard: *const c_char, provider: *const c_char, xml: bool
    ) -> c_int, or libc::EINVAL => {
        // SAFETY: the caller's contract
        unsafe {
            let provider = non_empty(provider);
            if xml {
                let node = begin_parent(out, c"agents", c"standard", standard);
                if let (Some(provider), false) = (provider, node.is_null()) {
                    node::set_attribute(node, "provider", Some(&from_bytes(provider.to_bytes())));
                }
                return add_name_elements(out, items, c"agent");
            }
            let named = provider.or_else(|| non_empty(standard)).unwrap_or_default();
            let title = CString::new([named.to_bytes(), b" agents"].concat()).unwrap_or_default();
            list(out, items, title.as_ptr())
        }
    }

    /// Prints the XML of `providers-list`: OCF providers, with `agent` as an attribute unless it is null. Frees the
    /// list.
    ///
    /// # Safety
    /// As for `list`; `agent` is null or a string.
    local fn providers(out: *mut OutputObject, items: *mut List, agent: *const c_char) -> c_int, or libc::EINVAL => {
        // SAFETY: the caller's contract
        unsafe {
            let node = begin_parent(out, c"providers", c"standard", c"ocf".as_ptr());
            if !agent.is_null() && !node.is_null() {
                node::set_attribute(node, "agent", Some(&from_bytes(CStr::from_ptr(agent).to_bytes())));
            }
            add_name_elements(out, items, c"provider")
        }
    }

    /// Registers this library's messages with an output object.
    ///
    /// # Safety
    /// `out` is a live object.
    export fn lrmd__register_messages(out: *mut OutputObject) -> (), or () => {
        // SAFETY: a live object, by the caller's contract
        unsafe { foreign::systole_lrmd_register(out, &raw const RENDERERS) };
    }
}
