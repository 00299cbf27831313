//! Formats lists of agents, providers and standards for the tools, as messages of libcrmcommon's output objects. `variable.c`
//! reads their arguments from a va_list.

use crate::lists::lrmd_list_freeall;
use crate::types::List;
use capi_ffi::pacemaker::{OutputObject, entry, text};
use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::ptr::null;
use sys_xml::node;

/// Functions for the messages of output objects, which `variable.c` calls. Each one frees the list.
#[repr(C)]
#[derive(Debug)]
struct Renderers {
    list: unsafe extern "C-unwind" fn(*mut OutputObject, *mut List, *const c_char) -> c_int,
    providers_for: unsafe extern "C-unwind" fn(*mut OutputObject, *mut List, *const c_char) -> c_int,
    agents: unsafe extern "C-unwind" fn(*mut OutputObject, *mut List, *const c_char, *const c_char, bool) -> c_int,
    providers: unsafe extern "C-unwind" fn(*mut OutputObject, *mut List, *const c_char) -> c_int,
}

unsafe extern "C" {
    // variable.c
    fn systole_lrmd_messages(renderers: *const Renderers) -> *const c_void;
}

static RENDERERS: Renderers = Renderers { list, providers_for, agents, providers };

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

/// Prints names as a list with a title, and frees them.
///
/// # Safety
/// `out` is a live object; `items` is null or a list of this library; `title` is a string.
#[entry(on_panic = libc::EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list(out: *mut OutputObject, items: *mut List, title: *const c_char) -> c_int {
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
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn providers_for(out: *mut OutputObject, items: *mut List, agent: *const c_char) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        begin_parent(out, c"providers", &[("for", agent)]);
        add_name_elements(out, items, c"provider")
    }
}

/// Prints `agents-list`, as XML or as a list titled with the provider or else the standard. Frees the list.
///
/// # Safety
/// As for `list`; the texts are null or strings.
#[entry(on_panic = libc::EINVAL)]
pub(crate) unsafe extern "C-unwind" fn agents(
    out: *mut OutputObject,
    items: *mut List,
    standard: *const c_char,
    provider: *const c_char,
    xml: bool,
) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        let provider = non_empty(provider);
        if xml {
            let provider = provider.map_or(null(), CStr::as_ptr);
            begin_parent(out, c"agents", &[("standard", standard), ("provider", provider)]);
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
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn providers(out: *mut OutputObject, items: *mut List, agent: *const c_char) -> c_int {
    // SAFETY: the caller's contract
    unsafe {
        begin_parent(out, c"providers", &[("standard", c"ocf".as_ptr()), ("agent", agent)]);
        add_name_elements(out, items, c"provider")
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
    unsafe { OutputObject::register_messages(out, systole_lrmd_messages(&raw const RENDERERS)) };
}
