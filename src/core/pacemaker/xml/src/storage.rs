//! How a document is stored: its text and its attributes are in two lists that only grow. Nodes and attributes refer to ranges of
//! them.
//!
//! A parsed document therefore needs no memory of its own for each name and value, and a copy of it costs little more than the
//! copy of its text. Changes leave unused text behind, which [`crate::Document::accept_changes`] removes once there is
//! much of it.

use crate::node::{Attribute, Element, Marks};
use std::ops::Range;

/// A range of a list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Span {
    start: u32,
    length: u32,
}

impl Span {
    /// Converts a range. A document never has 4 GiB of text or 2^32 attributes, because the length of its text is limited.
    #[inline]
    pub(crate) fn new(start: usize, end: usize) -> Span {
        let number = |index: usize| u32::try_from(index).expect("a document is shorter than 4 GiB");
        Span { start: number(start), length: number(end - start) }
    }

    pub(crate) fn length(self) -> usize {
        self.length as usize
    }

    /// Returns the range without its first elements.
    pub(crate) fn skip(self, count: usize) -> Span {
        let start = self.start as usize;
        Span::new(start + count, start + self.length())
    }

    pub(crate) fn range(self) -> Range<usize> {
        let start = self.start as usize;
        start..start + self.length()
    }
}

/// The kind of a stored node, with the range of its name or content in the document's text.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Content {
    Element(Span),
    Text(Span),
    Comment(Span),
    Cdata(Span),
}

/// A stored node.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(crate) content: Content,
    /// Attributes in document order. Deleted ones stay until the changes are accepted, because a patchset names them.
    pub(crate) attributes: Span,
    pub(crate) marks: Marks,
    pub(crate) parent: Option<Element>,
    pub(crate) previous: Option<Element>,
    pub(crate) next: Option<Element>,
    pub(crate) first: Option<Element>,
    pub(crate) last: Option<Element>,
}

/// A stored attribute.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    pub(crate) name: Span,
    pub(crate) value: Span,
    pub(crate) marks: Marks,
}

impl Entry {
    #[inline]
    pub(crate) fn new(name: Span, value: Span) -> Entry {
        Entry { name, value, marks: Marks::empty() }
    }
}

/// The lists of a document.
#[derive(Clone, Debug, Default)]
pub(crate) struct Storage {
    text: String,
    /// The attributes of all elements. Those of one element are adjacent.
    entries: Vec<Entry>,
    /// Size of both lists in bytes when everything in them was in use.
    used: usize,
}

impl Storage {
    /// Growth that is always accepted, in bytes.
    const GROWTH_MIN: usize = 64 << 10;

    /// Creates a storage without attributes that starts with a text, usually the source of a document.
    pub(crate) fn with_text(text: String) -> Storage {
        Storage { text, entries: Vec::new(), used: 0 }
    }

    /// Returns an empty storage that can become as large as this one without moving.
    pub(crate) fn empty_like(&self) -> Storage {
        Storage {
            text: String::with_capacity(self.text.len()),
            entries: Vec::with_capacity(self.entries.len()),
            used: 0,
        }
    }

    /// Returns the size of both lists in bytes, including unused parts.
    fn size(&self) -> usize {
        self.text.len() + self.entries.len() * size_of::<Entry>()
    }

    /// Returns whether the lists grew by more than half plus [`Storage::GROWTH_MIN`] since everything in them was in
    /// use.
    pub(crate) fn has_grown(&self) -> bool {
        self.size() > self.used + self.used / 2 + Storage::GROWTH_MIN
    }

    /// Declares that everything in the lists is in use.
    pub(crate) fn set_used(&mut self) {
        self.used = self.size();
    }

    /// Returns the approximate size of the document's text.
    pub(crate) fn text_size(&self) -> usize {
        self.text.len() + self.entries.len() * " =\"\"".len()
    }

    /// Returns the source followed by all texts that were added, including unused ones.
    pub(crate) fn whole_text(&self) -> &str {
        &self.text
    }

    pub(crate) fn into_text(self) -> String {
        self.text
    }

    #[inline]
    pub(crate) fn text(&self, span: Span) -> &str {
        &self.text[span.range()]
    }

    /// Appends a text and returns its range. Equal texts are not shared.
    #[inline]
    pub(crate) fn push_text(&mut self, text: &str) -> Span {
        let start = self.text.len();
        self.text.push_str(text);
        Span::new(start, self.text.len())
    }

    /// Returns whether a range contains this text. Most are compared with a constant, for which inlining pays.
    #[inline]
    pub(crate) fn is_text(&self, span: Span, text: &str) -> bool {
        span.length() == text.len() && self.text.as_bytes()[span.range()] == *text.as_bytes()
    }

    /// Returns the stored attributes in a list, also deleted ones.
    #[inline]
    pub(crate) fn entries(&self, list: Span) -> &[Entry] {
        &self.entries[list.range()]
    }

    /// Returns the stored attributes in a list for a change, also deleted ones.
    pub(crate) fn entries_mut(&mut self, list: Span) -> &mut [Entry] {
        &mut self.entries[list.range()]
    }

    /// Returns the attributes in a list, also deleted ones.
    #[inline]
    pub(crate) fn attributes(&self, list: Span) -> impl Iterator<Item = Attribute<'_>> {
        self.entries(list).iter().map(|entry| self.attribute(*entry))
    }

    /// Looks up the name and value of a stored attribute.
    #[inline]
    pub(crate) fn attribute(&self, entry: Entry) -> Attribute<'_> {
        Attribute { name: self.text(entry.name), value: self.text(entry.value), marks: entry.marks }
    }

    /// Stores the name and value of an attribute. Returns an entry that is not yet in any list.
    pub(crate) fn push_attribute(&mut self, attribute: Attribute<'_>) -> Entry {
        let (name, value) = (self.push_text(attribute.name), self.push_text(attribute.value));
        Entry { name, value, marks: attribute.marks }
    }

    /// Appends an attribute to a list and returns the list's new range. Copies the list to the end if another follows.
    pub(crate) fn push_entry(&mut self, list: Span, entry: Entry) -> Span {
        let list = if list.range().end == self.entries.len() { list } else { self.copy_attribute_list(list) };
        self.entries.push(entry);
        Span::new(list.range().start, self.entries.len())
    }

    /// Stores a list of attributes with their names and values, but without their marks.
    pub(crate) fn push_attributes<'a>(&mut self, attributes: impl Iterator<Item = Attribute<'a>>) -> Span {
        let start = self.entries.len();
        for attribute in attributes {
            let entry = Entry::new(self.push_text(attribute.name), self.push_text(attribute.value));
            self.entries.push(entry);
        }
        Span::new(start, self.entries.len())
    }

    /// Adds a list of attributes.
    pub(crate) fn push_list(&mut self, attributes: &[Entry]) -> Span {
        let start = self.entries.len();
        self.entries.extend_from_slice(attributes);
        Span::new(start, self.entries.len())
    }

    /// Appends a copy of an element's list of attributes and returns its range. Both lists share their names and
    /// values.
    pub(crate) fn copy_attribute_list(&mut self, list: Span) -> Span {
        let start = self.entries.len();
        self.entries.extend_from_within(list.range());
        Span::new(start, self.entries.len())
    }

    /// Removes the attributes that `keep` refuses from a list in place, and returns its new range.
    pub(crate) fn retain(&mut self, list: Span, mut keep: impl FnMut(Attribute<'_>) -> bool) -> Span {
        let mut end = list.range().start;
        for index in list.range() {
            let entry = self.entries[index];
            if keep(self.attribute(entry)) {
                self.entries[end] = entry;
                end += 1;
            }
        }
        Span::new(list.range().start, end)
    }

    /// Sorts a list of attributes in place by the bytes of their names.
    pub(crate) fn sort_by_name(&mut self, list: Span) {
        let text = &self.text;
        self.entries[list.range()].sort_by(|one, other| text[one.name.range()].cmp(&text[other.name.range()]));
    }
}
