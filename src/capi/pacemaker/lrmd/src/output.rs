//! Formats lists of agents, providers and standards for the tools, as messages of libcrmcommon's output objects.

use crate::lists::lrmd_list_freeall;
use crate::types::List;
use capi_ffi::pacemaker::{OutputMessage, OutputObject, entry, text};
use std::ffi::{CStr, CString, VaList, c_char, c_int};
use std::ptr::null;
use sys_xml::node;

/// The messages. The first argument of each is a list, which it frees.
const MESSAGES: [OutputMessage; 7] = [
    OutputMessage::new(c"alternatives-list", c"default", providers_text),
    OutputMessage::new(c"alternatives-list", c"xml", alternatives_xml),
    OutputMessage::new(c"agents-list", c"default", agents_text),
    OutputMessage::new(c"agents-list", c"xml", agents_xml),
    OutputMessage::new(c"providers-list", c"default", providers_text),
    OutputMessage::new(c"providers-list", c"xml", providers_xml),
    OutputMessage::new(c"standards-list", c"default", standards_text),
];

/// Returns the names in a list.
///
/// # Safety
/// `list` is null or a list that lives as long as `'a` and doesn't change.
unsafe fn names<'a>(list: *const List) -> impl Iterator<Item = &'a CStr> {
    // SAFETY: null or a list's element, by the caller's contract
    std::iter::successors(unsafe { list.as_ref() }, |each| unsafe { each.next.as_ref() })
        .filter(|each| !each.value.is_null())
        // SAFETY: not null, and a string
        .map(|each| unsafe { CStr::from_ptr(each.value) })
}

/// Adds an element to XML output and makes it the parent of the following ones. Leaves out attributes without a value.
///
/// # Safety
/// `out` is a live object. The values are null or strings.
unsafe fn begin_parent(out: *mut OutputObject, name: &CStr, attributes: &[(&str, *const c_char)]) {
    // SAFETY: the caller's contract; a new node
    unsafe {
        let element = OutputObject::add_element(out, name, None);
        for (name, value) in attributes.iter().filter(|(_, value)| !value.is_null() && !element.is_null()) {
            node::set_attribute(element.cast(), name, text(*value).as_deref());
        }
        OutputObject::enter_element(out, element);
    }
}

/// Adds an element for each name, and frees the list. Returns 0.
///
/// # Safety
/// `out` is a live object; `items` is null or a list of this library.
unsafe fn add_name_elements(out: *mut OutputObject, items: *mut List, element: &CStr) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        for name in names(items) {
            OutputObject::add_element(out, element, Some(name));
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

/// Prints names as a list with a title, and frees them. Returns 0.
///
/// # Safety
/// `out` is a live object; `items` is null or a list of this library.
unsafe fn print_list(out: *mut OutputObject, items: *mut List, title: &CStr) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        OutputObject::list(out, title, names(items));
        lrmd_list_freeall(items);
    }
    0
}

/// Prints a list of standards.
///
/// # Safety
/// `out` is a live object. The first argument is null or a list of this library.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn standards_text(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract
    unsafe { print_list(out, arguments.next_arg(), c"Standards") }
}

/// Prints a list of providers.
///
/// # Safety
/// As for [`standards_text`].
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn providers_text(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract
    unsafe { print_list(out, arguments.next_arg(), c"Providers") }
}

/// Prints the XML of `providers-list`: OCF providers, with the agent as an attribute unless it is null.
///
/// # Safety
/// As for [`standards_text`]. The agent follows, which is null or a string.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn providers_xml(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        let items = arguments.next_arg();
        let agent = arguments.next_arg();
        begin_parent(out, c"providers", &[("standard", c"ocf".as_ptr()), ("agent", agent)]);
        add_name_elements(out, items, c"provider")
    }
}

/// Prints the XML of `alternatives-list`: the providers that have an agent.
///
/// # Safety
/// As for [`providers_xml`].
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn alternatives_xml(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        let items = arguments.next_arg();
        let agent = arguments.next_arg();
        begin_parent(out, c"providers", &[("for", agent)]);
        add_name_elements(out, items, c"provider")
    }
}

/// Prints a list of agents, titled with the provider or else the standard.
///
/// # Safety
/// As for [`standards_text`]. The standard and the provider follow, which are null or strings.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn agents_text(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        let items = arguments.next_arg();
        let standard = non_empty(arguments.next_arg());
        let provider = non_empty(arguments.next_arg());

        let named = provider.or(standard).unwrap_or_default();
        let title = CString::new([named.to_bytes(), b" agents"].concat()).unwrap_or_default();
        print_list(out, items, &title)
    }
}

/// Prints the XML of `agents-list`.
///
/// # Safety
/// As for [`agents_text`].
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn agents_xml(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        let items = arguments.next_arg();
        let standard = arguments.next_arg();
        let provider = non_empty(arguments.next_arg()).map_or(null(), CStr::as_ptr);
        begin_parent(out, c"agents", &[("standard", standard), ("provider", provider)]);
        add_name_elements(out, items, c"agent")
    }
}

/// Registers this library's messages with an output object.
///
/// # Safety
/// `out` is a live object.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__register_messages(out: *mut OutputObject) {
    // SAFETY: a live object, by the caller's contract
    unsafe { OutputObject::register_messages(out, &MESSAGES) };
}
