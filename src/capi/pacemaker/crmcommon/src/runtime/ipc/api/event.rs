//! The memory that the structure for a user's callback points to.

use capi_ffi::pacemaker::{c_text, log};
use core_messages::{client::Fault, exit};
use core_xml::{Document, Element};
use glib_sys::GList;
use std::ffi::{CString, c_char};
use std::ptr::{NonNull, null, null_mut};
use sys_xml::node::{self, XmlNode};

/// Owns strings, elements and lists until the callback has returned.
#[derive(Default)]
pub(super) struct Storage {
    texts: Vec<CString>,
    elements: Vec<NonNull<XmlNode>>,
    lists: Vec<*mut GList>,
}

impl Storage {
    pub(super) fn text(&mut self, text: Option<&str>) -> *const c_char {
        let Some(text) = text else { return null() };
        self.texts.push(c_text(text));
        self.texts.last().map_or(null(), |text| text.as_ptr())
    }

    /// Returns a copy of one of a message's elements.
    pub(super) fn element(&mut self, message: &Document, element: Option<Element>) -> *mut XmlNode {
        let copy = element.and_then(|element| node::create(&message.extract(element)));
        self.elements.extend(copy);
        copy.map_or(null_mut(), NonNull::as_ptr)
    }

    /// Returns a list with these items, the last one first, as in the reference.
    pub(super) fn list<T: Copy>(&mut self, items: &[T]) -> *mut GList {
        // SAFETY: g_malloc() returns room for any C structure, and g_list_prepend() takes null or a list
        let list = items.iter().fold(null_mut(), |list, item| unsafe {
            let copy = glib_sys::g_malloc(size_of::<T>());
            copy.cast::<T>().write(*item);
            glib_sys::g_list_prepend(list, copy)
        });
        self.lists.push(list);
        list
    }
}

impl Drop for Storage {
    fn drop(&mut self) {
        // SAFETY: the storage's own elements and lists, which the user no longer uses
        unsafe {
            self.elements.iter().for_each(|element| node::free(element.as_ptr()));
            self.lists.iter().for_each(|list| glib_sys::g_list_free_full(*list, Some(glib_sys::g_free)));
        }
    }
}

/// Returns the status for the callback after a daemon's message has been read. Logs a fault.
pub(super) fn status_of(result: Result<(), Fault<'_>>, daemon: &str) -> u8 {
    let Err(fault) = result else { return exit::OK };
    log!(Info, c"dispatch", "Unrecognizable message from {daemon}: {fault}");
    exit::PROTOCOL
}

/// A C structure whose bytes may all be 0.
///
/// # Safety
/// Zeros must be a valid value of the type.
pub(super) unsafe trait Zeroed: Sized {
    fn zeroed() -> Self {
        // SAFETY: whoever implements the trait promises that zeros are a valid value
        unsafe { std::mem::zeroed() }
    }
}
