//! Parses text that is not well-formed, as written by pacemaker's own daemons and by people.
//!
//! Pacemaker 2.1.5 escapes a value only up to its first non-ASCII character (`crm_xml_escape()`). What follows may contain
//! quotation marks, `<` and `&`: `exit-reason="größe "a" fehlt" rc="1"`. libxml2, told to recover, drops the rest of such an
//! element. This reader keeps it:
//!
//! - Such a value ends at the first quotation mark that more markup follows: another attribute, or the end of the tag and
//!   a new tag.
//! - Where an attribute of the same name comes twice, the first one was text of such a value.
//! - An `&` without a known reference is text. Control characters are text, too.
//! - An attribute with an invalid name becomes `<param name="..." value="..."/>`, pacemaker's form for these.
//!
//! Tags that do not match and elements that are not closed are errors.

use crate::{
    builder::{Builder, Limits, Tag, is_name},
    document::Document,
    escape::split_at_non_ascii,
    storage::{Entry, Span},
    unescape::{normalize_spaces, resolve_references},
};
use core_types::text::resolve_stand_ins;
use std::borrow::Cow;

/// Characters between attributes.
const SPACES: [char; 4] = [' ', '\t', '\r', '\n'];

/// An attribute in the text.
#[derive(Clone, Copy)]
struct Attribute<'a> {
    name: &'a str,
    value: &'a str,
    /// Position of the value in the text.
    start: usize,
}

/// Parses a text that is not well-formed. Returns `None` if it cannot be repaired or exceeds the limits.
pub(crate) fn repair(text: &str, limits: Limits) -> Option<Document> {
    if text.contains('\0') {
        return None;
    }
    let mut builder = Builder::new(text.to_owned(), limits);
    let mut ends = ValueEnds::default();
    let mut at = 0;
    while let Some(length) = text[at..].find('<') {
        let end = at + length;
        builder.text(Span::new(at, end), text[end..].starts_with("</")).ok()?;
        at = parse_markup(text, end, &mut builder, &mut ends)?;
    }
    builder.text(Span::new(at, text.len()), false).ok()?;
    builder.end().ok()?;
    Some(builder.document)
}

/// Parses the markup that begins with `<` at a position. Returns the position of its end.
fn parse_markup(text: &str, at: usize, builder: &mut Builder, ends: &mut ValueEnds) -> Option<usize> {
    let rest = &text[at..];
    if rest.starts_with("<!") || rest.starts_with("<?") {
        builder.parse_other_markup(at).ok()
    } else if let Some(name) = rest.strip_prefix("</") {
        let name = &name[..name.find('>')?];
        // prefixes are not compared, because people may have edited them
        let local = |name: &'_ str| name.rsplit(':').next().unwrap_or_default().to_owned();
        let matches = builder.innermost().is_some_and(|open| local(open) == local(name.trim_end()));
        matches.then(|| builder.close())?;
        Some(at + name.len() + 3)
    } else {
        parse_start_tag(text, at, builder, ends)
    }
}

/// Parses a start tag at a position. Returns the position of its end.
fn parse_start_tag(text: &str, at: usize, builder: &mut Builder, ends: &mut ValueEnds) -> Option<usize> {
    let name_end = at + 1 + text[at + 1..].find(|character: char| " \t\r\n/>".contains(character))?;
    // the search for duplicates is quadratic
    let limit = builder.limits.attributes.min(Limits::default().attributes);
    let (attributes, end) = parse_attributes(text, name_end, limit, ends)?;
    let (named, unnamed): (Vec<_>, Vec<_>) = attributes
        .iter()
        .map(|attribute| (attribute.name, attribute_value(attribute.value)))
        .partition(|(name, _)| is_name(name));
    let name = Some(&text[at + 1..name_end]).filter(|name| is_name(name))?;
    open_element(builder, name, &named)?;
    for (name, value) in unnamed {
        open_element(builder, "param", &[("name", name.to_owned()), ("value", value)])?;
        builder.close();
    }
    if text[end..].starts_with('/') {
        builder.close();
        return Some(end + 2);
    }
    Some(end + 1)
}

/// Opens an element from names and values that need not be in the source. Returns `None` if the builder refuses it.
fn open_element(builder: &mut Builder, name: &str, attributes: &[(&str, String)]) -> Option<()> {
    let has_namespaces = |name: &str| name.contains(':') || name == "xmlns";
    let storage = &mut builder.document.storage;
    let mut tag = Tag {
        name: storage.push_text(name),
        attributes: attributes
            .iter()
            .map(|(name, value)| Entry::new(storage.push_text(name), storage.push_text(value)))
            .collect(),
        has_namespaces: has_namespaces(name) || attributes.iter().any(|(name, _)| has_namespaces(name)),
        has_known_names: false,
    };
    builder.open(&mut tag).ok()
}

/// Parses the attributes from a position on. Returns them and the position of `>` or `/>`. Returns `None` for more than
/// `limit` attributes, including duplicates.
fn parse_attributes<'a>(
    text: &'a str,
    mut at: usize,
    limit: usize,
    ends: &mut ValueEnds,
) -> Option<(Vec<Attribute<'a>>, usize)> {
    let mut found: Vec<Attribute<'_>> = Vec::new();
    for _ in 0..=limit {
        at += leading_space(&text[at..]);
        if text[at..].starts_with('>') || text[at..].starts_with("/>") {
            return Some((found, at));
        }
        let (equals, quote, start) = value_start(text, at)?;
        let at_name = at;
        let name = text[at..equals].trim_end();
        if name.contains(['<', '>', '=']) && name.contains(SPACES) {
            return None; // a value without quotation marks, or a tag that does not end
        }
        let end = ends.find(text, start, quote)?;
        at = end + 1;
        let attribute = Attribute { name, start, value: &text[start..end] };
        match found.iter().position(|known| known.name == name) {
            None => found.push(attribute),
            Some(first) => {
                let is_text = |attribute: &Attribute<'_>| !attribute.value.is_ascii();
                if let Some(outer) = found[..first].iter().rposition(is_text) {
                    // the first one is part of the value before it
                    let value_end = text[..at_name].rfind(quote)?;
                    found[outer].value = text.get(found[outer].start..value_end)?;
                    found.truncate(outer + 1);
                    found.push(attribute);
                } else if let Some(outer) = found.iter().rposition(is_text) {
                    // this one is
                    found[outer].value = &text[found[outer].start..end];
                    found.truncate(outer + 1);
                }
                // otherwise, this one is dropped, as in libxml2
            }
        }
    }
    None
}

/// Finds the first value after a position. Returns the position of its equals sign, its quotation mark, and its own position.
fn value_start(text: &str, at: usize) -> Option<(usize, char, usize)> {
    text[at..].match_indices('=').find_map(|(offset, _)| {
        let open = at + offset + 1;
        let open = open + leading_space(&text[open..]);
        let quote = text[open..].chars().next().filter(|character| matches!(character, '"' | '\''))?;
        Some((at + offset, quote, open + 1))
    })
}

/// A search for the ends of a text's values, from the first value to the last.
#[derive(Default)]
struct ValueEnds {
    /// The quotation marks that no markup follows anywhere in the rest of the text. It is not searched again for them.
    exhausted: Vec<char>,
}

impl ValueEnds {
    /// Returns the position of the end of a value that begins at `start`.
    fn find(&mut self, text: &str, start: usize, quote: char) -> Option<usize> {
        let mut ends = text[start..].match_indices(quote).map(|(offset, _)| start + offset);
        let first = ends.next()?;
        let is_end = |end: &usize| is_followed_by_markup(&text[end + 1..], quote);
        if text[start..first].is_ascii() || self.exhausted.contains(&quote) || is_end(&first) {
            return Some(first);
        }
        let later = ends.find(is_end);
        if later.is_none() {
            self.exhausted.push(quote);
        }
        later.or(Some(first))
    }
}

/// Returns whether a text begins with another attribute, or with the end of this tag and then a new tag.
fn is_followed_by_markup(rest: &str, quote: char) -> bool {
    let space = leading_space(rest);
    let next = &rest[space..];
    if let Some(after) = next.strip_prefix("/>").or_else(|| next.strip_prefix('>')) {
        let after = &after[leading_space(after)..];
        let Some(tag) = after.strip_prefix('<') else { return after.is_empty() };
        let tag = tag.strip_prefix('/').unwrap_or(tag);
        return tag.starts_with("!--") || tag.find([' ', '/', '>']).is_some_and(|end| is_name(&tag[..end]));
    }
    let name_end = next.find(|character: char| !(character.is_ascii_alphanumeric() || "_-.:".contains(character)));
    space > 0
        && name_end.is_some_and(|end| {
            is_name(&next[..end]) && next[end..].strip_prefix('=').is_some_and(|value| value.starts_with(quote))
        })
}

/// Returns the number of white space bytes at the start of a text.
fn leading_space(text: &str) -> usize {
    text.len() - text.trim_start_matches(SPACES).len()
}

/// Returns an attribute's value without escapes. If the text after the first non-ASCII character is not valid XML, it is kept as
/// it is.
fn attribute_value(value: &str) -> String {
    // line ends and tabs become spaces, as in all XML attributes
    let value = normalize_spaces(value);
    let (head, tail) = split_at_non_ascii(&value);
    let (resolved, is_xml) = resolve_references(tail);
    let tail = if is_xml && !tail.contains(['"', '<']) { resolved } else { Cow::Borrowed(tail) };
    let value = resolve_references(head).0.into_owned() + &tail;
    resolve_stand_ins(Cow::Owned(value)).into_owned()
}
