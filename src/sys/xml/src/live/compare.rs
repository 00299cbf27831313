//! Compares the names and values of nodes where they are, without copying or decoding them.

use super::{Node, c_str, value_of};
use core_xml::{Document, Element};
use std::ffi::CStr;

/// Returns whether a string of libxml2 has these bytes and no more, with `is_same` for each pair. Null has none.
///
/// # Safety
/// `text` is null or a string.
#[inline]
unsafe fn matches(text: *const u8, bytes: &[u8], is_same: impl Fn(&u8, &u8) -> bool) -> bool {
    if text.is_null() {
        return bytes.is_empty();
    }
    // SAFETY: each byte is only read if none before it has ended the string
    let at = |index: usize| unsafe { text.add(index).read() };
    bytes.iter().enumerate().all(|(index, byte)| at(index) != 0 && is_same(&at(index), byte)) && at(bytes.len()) == 0
}

/// Returns whether a string of libxml2 has exactly these bytes. Most strings differ early, so it does not find their end first.
///
/// # Safety
/// As for [`matches`].
#[inline]
pub(super) unsafe fn is_text(text: *const u8, bytes: &[u8]) -> bool {
    // SAFETY: the caller's contract, passed on
    unsafe { matches(text, bytes, u8::eq) }
}

impl Node {
    /// Returns whether [`Node::name`] is this one.
    #[must_use]
    #[inline]
    pub fn is_named(self, name: &CStr) -> bool {
        // SAFETY: all kinds of nodes have this field: null or a string
        unsafe { is_text((*self.as_ptr()).name, name.to_bytes()) }
    }

    /// Does the same, but ignores the case of ASCII letters.
    #[must_use]
    #[inline]
    pub fn is_named_ignoring_case(self, name: &CStr) -> bool {
        // SAFETY: all kinds of nodes have this field: null or a string
        unsafe { matches((*self.as_ptr()).name, name.to_bytes(), u8::eq_ignore_ascii_case) }
    }

    /// Returns whether [`Node::value`] is this one. `None` stands for no such attribute.
    #[must_use]
    #[inline]
    pub fn has_value(self, name: &CStr, value: Option<&CStr>) -> bool {
        let own = self.value_ptr(name);
        // SAFETY: null or a string
        value.map_or(own.is_null(), |value| !own.is_null() && unsafe { is_text(own.cast(), value.to_bytes()) })
    }

    /// Returns whether the `id` has exactly these bytes. A missing one has none.
    #[inline]
    pub(super) fn has_id(self, id: &str) -> bool {
        // SAFETY: null or a string
        unsafe { is_text(self.value_ptr(c"id").cast(), id.as_bytes()) }
    }

    /// Returns whether an attribute has this value, and ignores the case of ASCII letters.
    #[must_use]
    pub fn has_value_ignoring_case(self, name: &CStr, value: &CStr) -> bool {
        let own = self.value_ptr(name);
        // SAFETY: a string
        !own.is_null() && unsafe { matches(own.cast(), value.to_bytes(), u8::eq_ignore_ascii_case) }
    }

    /// Returns whether the attributes are those of a document's element, in its order and byte for byte. Values that only
    /// decode to the same text count as different.
    pub(super) fn has_attributes_of(self, document: &Document, element: Element) -> bool {
        let mut own = self.properties();
        // SAFETY: null or a string of a living attribute. They are mostly equal and often long, which the C library compares faster.
        let is_equal = |text, other: &str| unsafe { c_str(text) }.map(CStr::to_bytes) == Some(other.as_bytes());
        let has_all = document.attributes(element).all(|other| {
            // SAFETY: an attribute of a living element
            let strings = own.next().map(|own| unsafe { (own.as_ref().name, value_of(own)) });
            strings.is_some_and(|(name, value)| is_equal(name, other.name()) && is_equal(value, other.value()))
        });
        has_all && own.next().is_none()
    }
}
