//! Compares the names and values of nodes where they are, without copying or decoding them.

use super::Node;
use std::ffi::{CStr, c_char, c_int};

unsafe extern "C" {
    fn strcmp(one: *const c_char, other: *const c_char) -> c_int;
}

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

/// Returns whether two strings of libxml2 are equal. Null equals only null.
///
/// # Safety
/// Both are null or strings.
#[inline]
pub(super) unsafe fn is_equal(one: *const u8, other: *const u8) -> bool {
    // SAFETY: strcmp(3): strings, by the caller's contract
    one == other || (!one.is_null() && !other.is_null() && unsafe { strcmp(one.cast(), other.cast()) } == 0)
}

/// Returns whether a string of libxml2 decodes to `wanted`, or `None` if only decoding can tell: the first difference is not
/// between ASCII characters, so it may be due to a stand-in.
///
/// # Safety
/// As for [`matches`].
#[inline]
pub(super) unsafe fn is_ascii_match(text: *const u8, wanted: &str) -> Option<bool> {
    if text.is_null() {
        return Some(wanted.is_empty());
    }

    for (index, byte) in wanted.bytes().enumerate() {
        // SAFETY: no byte before it has ended the string
        let own = unsafe { text.add(index).read() };
        if own != byte || own == 0 {
            return (own | byte).is_ascii().then_some(false);
        }
    }

    // SAFETY: as above
    let after = unsafe { text.add(wanted.len()).read() };
    after.is_ascii().then_some(after == 0)
}

impl Node {
    /// Returns whether [`Node::name`] is this one.
    #[must_use]
    #[inline]
    pub fn is_named(self, name: &CStr) -> bool {
        // SAFETY: null or a string
        unsafe { is_text(self.name_ptr(), name.to_bytes()) }
    }

    /// Does the same, but ignores the case of ASCII letters.
    #[must_use]
    #[inline]
    pub fn is_named_ignoring_case(self, name: &CStr) -> bool {
        // SAFETY: null or a string
        unsafe { matches(self.name_ptr(), name.to_bytes(), u8::eq_ignore_ascii_case) }
    }

    /// Returns whether [`Node::value`] is this one. `None` stands for no such attribute.
    #[must_use]
    #[inline]
    pub fn has_value(self, name: &CStr, value: Option<&CStr>) -> bool {
        let own = self.value_ptr(name);
        // SAFETY: null or a string
        value.map_or(own.is_null(), |value| !own.is_null() && unsafe { is_text(own.cast(), value.to_bytes()) })
    }

    /// Returns whether an attribute has this value, and ignores the case of ASCII letters.
    #[must_use]
    pub fn has_value_ignoring_case(self, name: &CStr, value: &CStr) -> bool {
        let own = self.value_ptr(name);
        // SAFETY: a string
        !own.is_null() && unsafe { matches(own.cast(), value.to_bytes(), u8::eq_ignore_ascii_case) }
    }
}
