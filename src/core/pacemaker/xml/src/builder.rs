//! Builds a document from tags, texts and comments in their order, and checks names and limits.

use crate::{
    document::Document,
    node::{Attribute, Element},
    storage::{Content, Entry, Span},
    unescape::{normalize_line_ends, resolve_references},
};
use std::{
    borrow::Cow,
    collections::{BTreeSet, HashSet},
};

/// The limits for a document. Attributes are limited because each search for one visits all of its element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Maximum length in bytes.
    pub length: usize,
    /// Maximum depth of nested elements.
    pub depth: usize,
    /// Maximum number of attributes of an element.
    pub attributes: usize,
}

impl Limits {
    /// Returns the default limits with any number of attributes in well-formed text. The caller must not search wide elements
    /// for each of their attributes.
    #[must_use]
    pub fn any_width() -> Limits {
        Limits { attributes: usize::MAX, ..Limits::default() }
    }
}

impl Default for Limits {
    /// Returns 256 MiB, 256 levels as in libxml2, and 1024 attributes.
    fn default() -> Limits {
        Limits { length: 256 << 20, depth: 256, attributes: 1024 }
    }
}

/// Maximum number of attributes that the search for duplicates compares in pairs.
const COMPARED_IN_PAIRS_MAX: usize = 64;

/// A start tag. Its names and values are parts of the document's text.
#[derive(Default)]
pub(crate) struct Tag {
    pub(crate) name: Span,
    /// Attributes with unescaped values.
    pub(crate) attributes: Vec<Entry>,
    /// Whether any name may have a namespace prefix or declare a namespace.
    pub(crate) has_namespaces: bool,
    /// Whether the attributes are known to have different names.
    pub(crate) has_known_names: bool,
}

/// Builds a document from the parts of its source, which is the beginning of the document's text. Names and values that the
/// source does not contain literally are added after it.
pub(crate) struct Builder {
    pub(crate) document: Document,
    source_length: usize,
    pub(crate) limits: Limits,
    /// Open elements with their names as written, innermost last.
    open: Vec<(Element, Span)>,
    prefixes: Prefixes,
}

/// The prefixes that the open elements declare.
#[derive(Default)]
struct Prefixes {
    known: BTreeSet<String>,
    /// Prefixes with the number of elements around the one that declares them.
    order: Vec<(usize, String)>,
}

impl Prefixes {
    /// Drops the prefixes of closed elements, before an element starts with `depth` elements around it.
    fn drop_closed(&mut self, depth: usize) {
        while let Some((_, prefix)) = self.order.pop_if(|(own, _)| *own >= depth) {
            self.known.remove(&prefix);
        }
    }

    /// Stores the prefix that an attribute of this element declares, if it does.
    fn declare(&mut self, depth: usize, attribute: Attribute<'_>) {
        if let Some(prefix) = attribute.name.strip_prefix("xmlns:")
            && !attribute.value.is_empty()
            && self.known.insert(prefix.to_owned())
        {
            self.order.push((depth, prefix.to_owned()));
        }
    }

    /// Returns the length of a name's prefix with its colon, or 0 if it has no declared prefix.
    fn prefix_length(&self, name: &str) -> usize {
        let is_declared = |prefix: &str| prefix == "xml" || self.known.contains(prefix);
        match name.split_once(':') {
            Some((prefix, local)) if is_name(local) && is_declared(prefix) => prefix.len() + 1,
            _ => 0,
        }
    }
}

impl Builder {
    pub(crate) fn new(source: String, limits: Limits) -> Builder {
        let source_length = source.len();
        let document = Document::without_root(source);
        Builder { document, source_length, limits, open: Vec::new(), prefixes: Prefixes::default() }
    }

    /// Returns the source from a position on.
    pub(crate) fn source(&self, start: usize) -> &str {
        &self.document.storage.whole_text()[start..self.source_length]
    }

    /// Returns the bytes of the source from a position on.
    pub(crate) fn bytes(&self, start: usize) -> &[u8] {
        &self.document.storage.whole_text().as_bytes()[start..self.source_length]
    }

    /// Discards the document and returns the source, without the texts that were added after it.
    pub(crate) fn into_source(self) -> String {
        let mut text = self.document.storage.into_text();
        text.truncate(self.source_length);
        text
    }

    fn text_of(&self, span: Span) -> &str {
        self.document.storage.text(span)
    }

    /// Returns the name of the innermost open element, as it was written.
    pub(crate) fn innermost(&self) -> Option<&str> {
        self.open.last().map(|(_, name)| self.text_of(*name))
    }

    /// Finishes the document. Fails if an element is not closed or there is no root.
    pub(crate) fn end(&mut self) -> Result<(), String> {
        if let Some(open) = self.innermost() {
            return Err(format!("<{open}> is not closed"));
        }
        if !self.document.has_root() {
            return Err("no element".to_owned());
        }
        self.document.storage.set_used();
        Ok(())
    }

    /// Appends an element to the innermost open one and opens it. Drops namespace declarations and declared prefixes.
    /// Fails for a second root, a duplicate attribute or an exceeded limit.
    pub(crate) fn open(&mut self, tag: &mut Tag) -> Result<(), String> {
        let (depth, written) = (self.open.len(), tag.name);
        if depth == self.limits.depth {
            return Err(format!("more than {depth} nested elements"));
        }
        if tag.attributes.len() > self.limits.attributes {
            return Err(format!("<{}> has more than {} attributes", self.text_of(written), self.limits.attributes));
        }
        self.prefixes.drop_closed(depth);
        if tag.has_namespaces {
            self.resolve_prefixes(tag);
        }
        let name = self.text_of(tag.name);
        if self.open.is_empty() && self.document.has_root() {
            return Err(format!("<{name}> after the end of the root element"));
        }
        if !tag.has_known_names
            && let Some(twice) = self.find_duplicate(&tag.attributes)
        {
            return Err(format!("<{name}> has {twice} twice"));
        }
        let list = self.document.storage.push_list(&tag.attributes);
        let node = self.append(Content::Element(tag.name), list);
        self.open.push((node, written));
        Ok(())
    }

    /// Records the namespace declarations of a tag and removes them from it. Strips declared prefixes from its names.
    fn resolve_prefixes(&mut self, tag: &mut Tag) {
        let storage = &self.document.storage;
        let depth = self.open.len();
        tag.attributes.iter().for_each(|entry| self.prefixes.declare(depth, storage.attribute(*entry)));
        let is_declaration = |name: Span| storage.is_text(name, "xmlns") || storage.text(name).starts_with("xmlns:");
        tag.attributes.retain(|entry| !is_declaration(entry.name));
        for name in tag.attributes.iter_mut().map(|entry| &mut entry.name).chain([&mut tag.name]) {
            *name = name.skip(self.prefixes.prefix_length(storage.text(*name)));
        }
    }

    /// Returns the name that two attributes have. Only compares names that could be equal by their length and ends.
    fn find_duplicate(&self, attributes: &[Entry]) -> Option<&str> {
        if attributes.len() > COMPARED_IN_PAIRS_MAX {
            let mut names = HashSet::new();
            return attributes.iter().map(|entry| self.text_of(entry.name)).find(|name| !names.insert(*name));
        }
        let mut seen = 0_u64;
        for (index, entry) in attributes.iter().enumerate() {
            let text = self.text_of(entry.name);
            let bytes = text.as_bytes();
            let ends = bytes.first().copied().unwrap_or(0).wrapping_mul(5) ^ bytes.last().copied().unwrap_or(0);
            let bit = 1 << ((usize::from(ends) + 3 * bytes.len()) % 64);
            if seen & bit != 0
                && attributes[..index].iter().any(|other| self.document.storage.is_text(other.name, text))
            {
                return Some(text);
            }
            seen |= bit;
        }
        None
    }

    /// Closes the innermost open element.
    pub(crate) fn close(&mut self) {
        self.open.pop();
    }

    /// Creates a node as the last child of the innermost open element, or without a parent if none is open.
    fn append(&mut self, content: Content, attributes: Span) -> Element {
        let node = self.document.allocate_stored(content, attributes);
        if let Some((parent, _)) = self.open.last() {
            self.document.link(node, *parent, None);
        }
        node
    }

    /// Appends a comment to the innermost open element. Drops it outside of the root.
    pub(crate) fn append_comment(&mut self, comment: Span) -> Result<(), String> {
        if !self.open.is_empty() {
            let comment = self.normalize(comment, false)?;
            self.append(Content::Comment(comment), Span::default());
        }
        Ok(())
    }

    /// Appends a CDATA section to the innermost open element. Fails outside of the root.
    pub(crate) fn append_cdata(&mut self, data: Span) -> Result<(), String> {
        if self.open.is_empty() {
            return Err("CDATA outside of the root element".to_owned());
        }
        let data = self.normalize(data, false)?;
        self.append(Content::Cdata(data), Span::default());
        Ok(())
    }

    /// Normalizes the line ends in a part of the text, and resolves references if it may contain any.
    fn normalize(&mut self, text: Span, has_references: bool) -> Result<Span, String> {
        let raw = self.text_of(text);
        let mut normalized = normalize_line_ends(raw);
        if has_references {
            let resolved = resolve_references(&normalized).0.into_owned();
            check_characters(&resolved)?;
            normalized = Cow::Owned(resolved);
        } else if raw.contains('\0') {
            return Err("invalid character '\\0'".to_owned());
        }
        if *normalized == *raw {
            return Ok(text);
        }
        let normalized = normalized.into_owned();
        Ok(self.document.storage.push_text(&normalized))
    }

    /// Appends the text between two tags. Drops blanks where libxml2 does: not next to other text, and not if they are the whole
    /// content of an element. `before_end_tag` means that an end tag follows.
    pub(crate) fn text(&mut self, text: Span, before_end_tag: bool) -> Result<(), String> {
        let raw = self.text_of(text);
        let is_blank = raw.bytes().all(|byte| byte.is_ascii_whitespace());
        let Some((parent, _)) = self.open.last() else {
            return if is_blank { Ok(()) } else { Err("text outside of the root element".to_owned()) };
        };
        if is_blank {
            let node = self.document.node(*parent);
            let is_text = |child: Option<Element>| {
                child.is_some_and(|child| matches!(self.document.node(child).content, Content::Text(_)))
            };
            let is_droppable = match node.first {
                None => !before_end_tag,
                Some(_) => !is_text(node.last) && !is_text(node.first),
            };
            if is_droppable {
                return Ok(());
            }
        }
        let text = self.normalize(text, true)?;
        self.append(Content::Text(text), Span::default());
        Ok(())
    }
}

/// Replaces characters that ids cannot contain (`crm_xml_sanitize_id()`).
#[must_use]
pub fn sanitize_id(id: &str) -> String {
    id.replace([':', '#'], ".")
}

/// Makes a text a name by XML 1.0, section 2.3, of the same length in bytes (`pcmk__xml_sanitize_id()`, 3.0.0). Bytes of other
/// characters become dots, the very first one an underscore.
#[must_use]
pub fn sanitize_name(text: &str) -> String {
    let mut name = String::with_capacity(text.len());
    for character in text.chars() {
        let may_begin = matches!(character,
            ':' | 'A'..='Z' | '_' | 'a'..='z' | '\u{c0}'..='\u{d6}' | '\u{d8}'..='\u{f6}' | '\u{f8}'..='\u{2ff}'
            | '\u{370}'..='\u{37d}' | '\u{37f}'..='\u{1fff}' | '\u{200c}'..='\u{200d}' | '\u{2070}'..='\u{218f}'
            | '\u{2c00}'..='\u{2fef}' | '\u{3001}'..='\u{d7ff}' | '\u{f900}'..='\u{fdcf}' | '\u{fdf0}'..='\u{fffd}'
            | '\u{10000}'..='\u{effff}');
        let may_follow =
            matches!(character, '-' | '.' | '0'..='9' | '\u{b7}' | '\u{300}'..='\u{36f}' | '\u{203f}'..='\u{2040}');
        if may_begin || (may_follow && !name.is_empty()) {
            name.push(character);
        } else {
            name.push(if name.is_empty() { '_' } else { '.' });
            name.extend(std::iter::repeat_n('.', character.len_utf8() - 1));
        }
    }
    name
}

/// Returns whether a text can be the name of an element or an attribute.
#[must_use]
pub fn is_name(text: &str) -> bool {
    text.bytes().next().is_some_and(is_name_start) && text.bytes().all(is_in_name)
}

/// Returns whether a name may begin with this byte.
pub(crate) const fn is_name_start(byte: u8) -> bool {
    byte.is_ascii_alphabetic() || matches!(byte, b'_' | b':' | 0x80..)
}

/// Returns whether a name may contain this byte.
pub(crate) const fn is_in_name(byte: u8) -> bool {
    is_name_start(byte) || byte.is_ascii_digit() || matches!(byte, b'-' | b'.')
}

/// Returns the text, or an error if it has a character that is invalid in XML. References can contain such characters.
pub(crate) fn check_characters(text: &str) -> Result<&str, String> {
    if text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        return Ok(text);
    }
    let is_forbidden = |character: char| matches!(character, '\0'..='\u{8}' | '\u{b}' | '\u{c}' | '\u{e}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}');
    match text.chars().find(|character| is_forbidden(*character)) {
        Some(character) => Err(format!("invalid character {character:?}")),
        None => Ok(text),
    }
}
