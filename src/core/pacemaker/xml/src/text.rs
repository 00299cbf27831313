//! Writes the text of a tree byte for byte as pacemaker does (`pcmk__xml2text()`). This form differs from libxml2's.
//!
//! - Text between elements is left out. An element with text still gets a start tag and an end tag.
//! - Tabs become four spaces, newlines `\n`, other unprintable characters `\` and three octal digits.
//! - The reference escapes nothing after the first non-ASCII character. It reads `ü &quot;` and forwards `ü "`, which no parser
//!   accepts. Quotation marks, `&` and `<` there therefore become stand-in characters ([`core_types::text`]), which
//!   [`Document::parse`] resolves. [`Document::direct_text`] has none, for receivers that do not forward values.
//!
//! Since 2.1.8 the reference writes values without loss, and leaves apostrophes as they are ([`Escapes::Standard`]).

use crate::{
    compare_versions,
    document::Document,
    escape::{
        Escape, escape_for_any_parser, escape_for_old_digest, escape_for_relay, escape_standard,
        escape_standard_with_stand_ins,
    },
    node::{Element, Kind},
    tree::{Step, Tree},
};
use core_types::{Release, text::to_bytes};
use std::{borrow::Cow, fmt};

/// The layout of a tree's text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// A single line, for messages (`dump_xml_unformatted()`).
    Compact,
    /// One line per node, indented by two spaces per level, for files (`dump_xml_formatted()`).
    Formatted,
    /// Like [`Form::Formatted`], with each text as a line of its own. Pacemaker 3.0 shows the metadata of fence agents so.
    WithText,
}

/// The way in which a release of pacemaker writes attribute values. Its digests depend on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Escapes {
    /// Up to 2.1.7. Tabs and line breaks are lost.
    Legacy,
    /// Since 2.1.8.
    Standard,
}

impl Escapes {
    /// Returns the escapes of the release with this feature set.
    #[must_use]
    pub fn of_feature_set(feature_set: &str) -> Escapes {
        if compare_versions(feature_set, "3.19.5").is_lt() { Escapes::Legacy } else { Escapes::Standard }
    }

    /// Returns the escapes of a release.
    #[must_use]
    pub fn of_release(release: Release) -> Escapes {
        Escapes::of_feature_set(&release.feature_set().to_string())
    }

    /// Returns the escapes of a CIB's feature set, which is that of the oldest node. Without one, they are the legacy ones.
    #[must_use]
    pub fn of_cib(cib: &impl Tree) -> Escapes {
        cib.attribute(cib.root(), "crm_feature_set").map_or(Escapes::Legacy, Escapes::of_feature_set)
    }

    /// Returns the function that Systole writes values with.
    pub(crate) fn function(self) -> Escape {
        match self {
            Escapes::Legacy => escape_for_relay,
            Escapes::Standard => escape_standard,
        }
    }

    /// Returns the functions that values in a digest may have been written with, beginning with Systole's own. Both
    /// generations of the reference may hold a value itself or its stand-ins.
    pub(crate) fn accepted_functions(self) -> [Escape; 4] {
        let other = if self == Escapes::Legacy { Escapes::Standard } else { Escapes::Legacy };
        [self.function(), other.function(), escape_for_old_digest, escape_standard_with_stand_ins]
    }
}

/// The attributes that a text contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Attributes {
    /// All attributes.
    All,
    /// All but change metadata.
    Content,
}

/// Change metadata: the origin and time of changes. Digests and patchsets omit them (`pcmk__xa_filterable()`).
const CHANGE_METADATA: [&str; 5] =
    ["crm-debug-origin", "cib-last-written", "update-origin", "update-client", "update-user"];

/// Returns whether an attribute only describes the origin or time of a change.
#[inline]
pub(crate) fn is_change_metadata(name: &str) -> bool {
    CHANGE_METADATA.contains(&name)
}

impl Document {
    /// Returns a node and its descendants as XML with [`Escapes::Legacy`]. Text between elements is left out.
    #[must_use]
    pub fn text(&self, node: Element, form: Form) -> String {
        self.text_with(node, form, Escapes::Legacy)
    }

    /// Does the same as [`Document::text`] with the escapes of the reader's release.
    #[must_use]
    pub fn text_with(&self, node: Element, form: Form, escapes: Escapes) -> String {
        text_of(self, node, form, escapes)
    }

    /// Returns whether all releases write the same text for a node and its descendants, and so have the same digest.
    #[must_use]
    pub fn has_one_text(&self, node: Element) -> bool {
        has_one_text(self, node)
    }

    /// Returns the document in one line for receivers that do not forward values: with XML's own escapes and the original bytes.
    #[must_use]
    pub fn direct_text(&self) -> Vec<u8> {
        let mut text = String::new();
        write_text(self, self.root(), Form::Compact, escape_for_any_parser, Attributes::All, &mut text);
        match to_bytes(&text) {
            Cow::Owned(bytes) => bytes,
            Cow::Borrowed(_) => text.into_bytes(),
        }
    }
}

impl fmt::Display for Document {
    /// Writes one line without the text between elements, or with `{:#}` indented lines with that text.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let form = if formatter.alternate() { Form::WithText } else { Form::Compact };
        let mut text = String::new();
        write_text(self, self.root(), form, escape_for_any_parser, Attributes::All, &mut text);
        formatter.write_str(text.trim_end())
    }
}

impl fmt::Debug for Document {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, formatter)
    }
}

/// Returns a node and its descendants as XML. Text between elements is left out.
#[must_use]
pub fn text_of<T: Tree>(tree: &T, node: T::Node, form: Form, escapes: Escapes) -> String {
    let mut text = String::new();
    write_text(tree, node, form, escapes.function(), Attributes::All, &mut text);
    text
}

/// See [`Document::has_one_text`].
pub(crate) fn has_one_text<T: Tree>(tree: &T, top: T::Node) -> bool {
    let attributes = tree.walk(top).nodes().flat_map(|node| tree.attributes(node));
    attributes.filter(|attribute| !is_plain_text(attribute.value)).all(|attribute| {
        let texts = Escapes::Legacy.accepted_functions().map(|escape| {
            let mut text = String::new();
            escape(attribute.value, &mut text);
            text
        });
        texts.iter().all(|text| *text == texts[0])
    })
}

/// Appends a node and its descendants as XML.
pub(crate) fn write_text<T: Tree>(
    tree: &T,
    top: T::Node,
    form: Form,
    escape: Escape,
    attributes: Attributes,
    text: &mut String,
) {
    let is_formatted = form != Form::Compact;
    let content_only = attributes == Attributes::Content;
    if top == tree.root() {
        text.reserve(tree.text_size());
    }
    let mut depth = 0;
    for step in tree.walk(top) {
        let start = text.len();
        let indent = |text: &mut String, depth: usize| {
            if is_formatted {
                text.extend(std::iter::repeat_n("  ", depth));
            }
        };
        match step {
            Step::Enter(node) => {
                indent(text, depth);
                let indented = text.len();
                match tree.kind(node) {
                    Kind::Text(content) if form == Form::WithText => crate::escape_content(content, text),
                    kind => write_start(tree, node, kind, escape, text, content_only),
                }
                if text.len() == indented {
                    text.truncate(start);
                }
                depth += 1;
            }
            Step::Leave(node) => {
                depth -= 1;
                if tree.first_child(node).is_some()
                    && let Some(name) = tree.name(node)
                {
                    indent(text, depth);
                    text.extend(["</", name, ">"]);
                }
            }
        }
        if is_formatted && text.len() > start {
            text.push('\n');
        }
    }
}

/// Writes the start tag of an element, or a whole comment or CDATA section. Writes nothing for text.
fn write_start<T: Tree>(
    tree: &T,
    node: T::Node,
    kind: Kind<'_>,
    escape: Escape,
    text: &mut String,
    content_only: bool,
) {
    match kind {
        Kind::Element(name) => {
            text.extend(["<", name]);
            for attribute in tree.attributes(node) {
                if !content_only || !is_change_metadata(attribute.name()) {
                    text.extend([" ", attribute.name(), "=\""]);
                    if is_plain_text(attribute.value) {
                        text.push_str(attribute.value);
                    } else {
                        escape(attribute.value, text);
                    }
                    text.push('"');
                }
            }
            text.push_str(if tree.first_child(node).is_some() { ">" } else { "/>" });
        }
        Kind::Text(_) => {}
        Kind::Comment(comment) => text.extend(["<!--", comment, "-->"]),
        Kind::Cdata(data) => text.extend(["<![CDATA[", data, "]]>"]),
    }
}

/// Returns whether a byte of an attribute value is written as it is in all forms.
const fn is_plain(byte: u8) -> bool {
    matches!(byte, b' '..=b'~') && !matches!(byte, b'<' | b'>' | b'&' | b'"' | b'\'')
}

/// Returns whether [`is_plain`] holds for all bytes of a value.
#[inline]
pub(crate) fn is_plain_text(value: &str) -> bool {
    plain_length(value.as_bytes()) == value.len()
}

/// Returns the number of bytes at the start of a text for which [`is_plain`] holds.
pub(crate) fn plain_length(text: &[u8]) -> usize {
    const ONES: u64 = u64::from_ne_bytes([1; 8]);
    // Eight bytes at once. The first byte that is below a limit gets its highest bit set, and none before it does.
    let below = |word: u64, limit: u8| word.wrapping_sub(ONES * u64::from(limit)) & !word;
    let equal = |word: u64, byte: u8| below(word ^ (ONES * u64::from(byte)), 1);
    let (words, rest) = text.as_chunks::<8>();
    for (index, word) in words.iter().map(|bytes| u64::from_le_bytes(*bytes)).enumerate() {
        // `&` and `'` differ in one bit, and so do `<` and `>`
        let markup = equal(word, b'"') | equal(word | ONES, b'\'') | equal(word | (ONES * 2), b'>');
        let found = (word | below(word, b' ') | equal(word, 0x7f) | markup) & (ONES * 0x80);
        if found != 0 {
            return 8 * index + found.trailing_zeros() as usize / 8;
        }
    }
    8 * words.len() + rest.iter().take_while(|byte| is_plain(**byte)).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_text_ends_at_the_first_other_byte() {
        for (first, second, place) in (0..=255)
            .flat_map(|first| (0..=255).flat_map(move |second| [0, 6, 7, 16].map(|place| (first, second, place))))
        {
            let mut text = [b'a'; 19];
            text[place..place + 2].copy_from_slice(&[first, second]);
            let expected = text.iter().take_while(|byte| is_plain(**byte)).count();
            assert_eq!(plain_length(&text), expected, "{text:?}");
        }
    }
}
