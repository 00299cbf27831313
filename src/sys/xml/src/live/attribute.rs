//! Reads and changes the attributes of elements.

use super::{Node, c_str, compare, state::Intent};
use crate::ffi;
use core_xml::Marks;
use std::{
    ffi::{CStr, CString, c_char},
    iter::successors,
    ptr::{NonNull, null, null_mut, without_provenance_mut},
};

/// An attribute of a living element. Its handle is not used after a change of that element's attributes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Property(NonNull<ffi::xmlAttr>);

impl Property {
    #[inline]
    fn fields(&self) -> &ffi::xmlAttr {
        // SAFETY: a living attribute, by the type's invariant
        unsafe { self.0.as_ref() }
    }

    /// Returns the name, which is a string.
    #[inline]
    pub(super) fn name(self) -> *const u8 {
        self.fields().name
    }

    /// Returns the value, which is null or a string.
    #[inline]
    pub(super) fn value(self) -> *const u8 {
        // SAFETY: an attribute's child is null or a node
        unsafe { self.fields().children.as_ref() }.map_or(null(), |text| text.content)
    }

    /// Returns a copy of the name.
    pub(super) fn owned_name(self) -> CString {
        // SAFETY: a string, which is copied at once
        unsafe { c_str(self.name()) }.unwrap_or_default().to_owned()
    }

    /// Returns whether another attribute has the same name and value, byte for byte.
    #[inline]
    pub(super) fn is_equal(self, other: Property) -> bool {
        // SAFETY: the strings of attributes
        unsafe { compare::is_equal(self.name(), other.name()) && compare::is_equal(self.value(), other.value()) }
    }

    /// Returns the marks of an attribute in a tracked document.
    #[expect(clippy::used_underscore_binding, reason = "the name is libxml2's")]
    pub(super) fn marks(self) -> Marks {
        Marks::from_bits_truncate(self.fields()._private.addr().to_le_bytes()[0])
    }

    /// Replaces the marks of an attribute in a tracked document.
    #[expect(clippy::used_underscore_binding, reason = "the name is libxml2's")]
    pub(super) fn set_marks(self, marks: Marks) {
        // SAFETY: a living attribute, by the type's invariant
        unsafe { (*self.0.as_ptr())._private = without_provenance_mut(marks.bits().into()) };
    }
}

impl Node {
    /// Returns an element's attributes, which must not change meanwhile.
    #[inline]
    pub(super) fn properties(self) -> impl Iterator<Item = Property> {
        // SAFETY: an element has this field
        let first = if self.is_element() { unsafe { (*self.as_ptr()).properties } } else { null_mut() };
        successors(NonNull::new(first).map(Property), |property| NonNull::new(property.fields().next).map(Property))
    }

    /// Does the same, but returns only the first of those whose names differ in nothing but their namespace. Pacemaker ignores
    /// namespaces, and a text with two equal names is no XML.
    #[inline]
    pub(super) fn distinct_properties(self) -> impl Iterator<Item = Property> {
        let mut has_namespaces = false;
        self.properties().filter(move |property| {
            has_namespaces |= !property.fields().ns.is_null();
            // SAFETY: the names of attributes
            let has_same_name = |other: &Property| unsafe { compare::is_equal(other.name(), property.name()) };
            !has_namespaces || self.properties().find(has_same_name) == Some(*property)
        })
    }

    #[inline]
    fn property(self, name: &CStr) -> Option<Property> {
        // SAFETY: an attribute's name is a string
        self.properties().find(|property| unsafe { compare::is_text(property.name(), name.to_bytes()) })
    }

    /// Returns the address of an attribute's value, or null. It is valid until the attribute changes.
    #[must_use]
    pub fn value_ptr(self, name: &CStr) -> *const c_char {
        self.property(name).map_or(null(), |property| property.value().cast())
    }

    /// Returns a copy of an attribute's value.
    #[must_use]
    pub fn value(self, name: &CStr) -> Option<CString> {
        // SAFETY: null or a string, which is copied at once
        unsafe { c_str(self.value_ptr(name).cast()) }.map(CStr::to_owned)
    }

    /// Returns whether an element has any attribute but this one.
    #[must_use]
    pub fn has_other_attribute(self, name: &CStr) -> bool {
        let known = self.property(name);
        self.properties().any(|property| Some(property) != known)
    }

    /// Returns the names and values of the attributes that have a value.
    #[must_use]
    pub fn attributes(self) -> Vec<(CString, CString)> {
        self.attributes_where(|_, _| true)
    }

    /// Does the same for those whose name and value `is_wanted` accepts. It captures no node, so it cannot change them.
    #[must_use]
    #[inline]
    pub fn attributes_where(self, is_wanted: fn(&CStr, &CStr) -> bool) -> Vec<(CString, CString)> {
        let copy = |property: Property| {
            // SAFETY: the strings of a living attribute, which are copied at once
            let (name, value) = unsafe { (c_str(property.name())?, c_str(property.value())?) };
            is_wanted(name, value).then(|| (name.to_owned(), value.to_owned()))
        };
        self.properties().filter_map(copy).collect()
    }

    /// Sets an element's attribute, and returns [`Node::value_ptr`]. That stays valid if the value is the same as before.
    /// Returns null if access rules forbid the change.
    pub fn set(self, name: &CStr, value: impl Into<CString>) -> *const c_char {
        // C callers may pass the old value or a part of it, which libxml2 frees before it reads the new one.
        let value = value.into();
        let old = self.property(name);
        // SAFETY: the value of an attribute
        if let Some(old) = old.filter(|old| unsafe { compare::is_equal(old.value(), value.as_ptr().cast()) }) {
            return old.value().cast();
        }

        let tracking = self.tracking();
        let intent = if old.is_some() { Intent::Change } else { Intent::AddAttribute };
        if tracking.is_some_and(|tracking| !tracking.check(self, intent)) {
            return null();
        }

        let Some(property) = self.set_untracked(name, &value) else { return null() };
        match tracking {
            Some(tracking) if old.is_some() => tracking.record_new_value(self, property),
            Some(tracking) => tracking.record_new_attribute(self, property),
            None => {}
        }
        property.value().cast()
    }

    /// Sets an attribute to a value that is no part of its old one. Returns `None` unless this is an element.
    pub(super) fn set_untracked(self, name: &CStr, value: &CStr) -> Option<Property> {
        // SAFETY: xmlSetProp(): a node of any kind, and strings
        NonNull::new(unsafe { ffi::xmlSetProp(self.as_ptr(), name.as_ptr().cast(), value.as_ptr().cast()) })
            .map(Property)
    }

    /// Removes an attribute, if it exists and access rules allow it.
    pub fn unset(self, name: &CStr) {
        let Some(property) = self.property(name) else { return };

        if let Some(tracking) = self.tracking() {
            if !tracking.check(self, Intent::Change) {
                return;
            }
            tracking.record_removal(self, property);
        }
        self.unset_untracked(name);
    }

    pub(super) fn unset_untracked(self, name: &CStr) {
        if let Some(property) = self.property(name) {
            // SAFETY: xmlRemoveProp(): an attribute of a living element, whose handles are not used after a change
            unsafe { ffi::xmlRemoveProp(property.0.as_ptr()) };
        }
    }
}
