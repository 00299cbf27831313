//! Parses text into a tree as pacemaker does with libxml2, without blanks between elements.
//!
//! - Text that is not well-formed is handled by [`crate::repair`], which accepts what pacemaker's own daemons write.
//! - Document types are skipped. References to their entities are kept as text and never expanded.
//! - The length of a text and the depth of its tree are limited.
//! - Namespace declarations and their prefixes are dropped, as in the reference when it writes a tree. Other prefixes are part of
//!   the name.
//!
//! CIBs have millions of attributes. Their names and values are not copied, but stay where they are in the text.

use crate::{
    builder::{Builder, Limits, Tag, check_characters, is_in_name, is_name_start},
    document::Document,
    repair::repair,
    storage::{Entry, Span},
    text::plain_length,
    unescape::{normalize_spaces, resolve_references},
};
use core_types::text::resolve_stand_ins;

/// An error in a document with its position: `line 3, column 7: </b> ends <a>`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {reason}")]
pub struct ParseError {
    /// Line, counted from 1.
    pub line: usize,
    /// Column in bytes, counted from 1.
    pub column: usize,
    /// Description of the error.
    pub reason: String,
}

impl std::str::FromStr for Document {
    type Err = ParseError;

    /// Parses a text with the default limits.
    fn from_str(text: &str) -> Result<Document, ParseError> {
        Document::parse(text, Limits::default())
    }
}

impl Document {
    /// Parses a text (`string2xml()`).
    ///
    /// # Errors
    /// [`ParseError`] if the text is not a document or exceeds the limits.
    pub fn parse(text: &str, limits: Limits) -> Result<Document, ParseError> {
        Document::parse_owned(text.to_owned(), limits)
    }

    /// Does the same as [`Document::parse`], without a copy of the text. The document keeps it.
    ///
    /// # Errors
    /// As [`Document::parse`].
    pub fn parse_owned(text: String, limits: Limits) -> Result<Document, ParseError> {
        if text.len() > limits.length {
            return Err(error_at(&text, 0, format!("{} bytes exceed the limit of {}", text.len(), limits.length)));
        }
        let builder = Builder::new(text, limits);
        let mut parser = Parser {
            builder,
            at: 0,
            tag: Tag::default(),
            names: Default::default(),
            list: 0,
            after_non_ascii_value: false,
        };
        match parser.parse() {
            Ok(()) => Ok(parser.builder.document),
            Err(reason) => {
                let text = parser.builder.into_source();
                repair(&text, limits).ok_or_else(|| error_at(&text, parser.at, reason))
            }
        }
    }
}

/// Whether a name without a prefix may contain a byte. Looking it up is faster than computing it.
const IN_LOCAL_NAME: [bool; 256] = {
    let mut table = [false; 256];
    let mut byte = 0;
    while byte < 256 {
        table[byte] = is_in_name(byte as u8) && byte as u8 != b':';
        byte += 1;
    }
    table
};

/// Number of lists of attribute names that a parser keeps.
const NAME_LISTS: usize = 16;

/// A parser for well-formed text.
struct Parser {
    /// The builder, which has the text.
    builder: Builder,
    /// Position of the markup or text that is being parsed.
    at: usize,
    /// The last start tag. Its memory is reused.
    tag: Tag,
    /// Names of attributes, in lists for elements with different names. Most tags have the same attributes as the last one of their
    /// kind. The names in a list differ from each other.
    names: [Vec<Span>; NAME_LISTS],
    /// Index of the list for the current tag.
    list: usize,
    /// Whether the last tag ended with a value that is not ASCII.
    after_non_ascii_value: bool,
}

impl Parser {
    /// Passes all markup and text to the builder. After an error, `at` is the start of the part that caused it.
    fn parse(&mut self) -> Result<(), String> {
        loop {
            let after_non_ascii_value = std::mem::take(&mut self.after_non_ascii_value);
            let rest = self.builder.bytes(self.at);
            self.at = match rest {
                [] => return self.builder.end(),
                [b'<', b'/', ..] => self.parse_end_tag()?,
                [b'<', b'!' | b'?', ..] => self.builder.parse_other_markup(self.at)?,
                [b'<', ..] => self.parse_start_tag()?,
                _ => {
                    let length = rest.iter().position(|byte| *byte == b'<').unwrap_or(rest.len());
                    self.parse_text(self.at + length, after_non_ascii_value)?
                }
            };
        }
    }

    /// Parses the text up to the next markup. Returns its end.
    fn parse_text(&mut self, end: usize, after_non_ascii_value: bool) -> Result<usize, String> {
        let text = Span::new(self.at, end);
        // pacemaker escapes neither the quotation mark nor the `>` in `reason="größe">" rc="1">`
        if after_non_ascii_value && self.builder.document.storage.text(text).contains('"') {
            return Err("a quotation mark after the end of a tag".to_owned());
        }
        let is_before_end_tag = self.builder.source(end).starts_with("</");
        self.builder.text(text, is_before_end_tag)?;
        Ok(end)
    }

    /// Parses an end tag and closes the innermost element, which must have the same name. Returns the tag's end.
    fn parse_end_tag(&mut self) -> Result<usize, String> {
        let rest = self.builder.source(self.at + 2);
        let length = rest.find('>').ok_or("a tag is not closed")?;
        let name = rest[..length].trim_ascii_end();
        match self.builder.innermost() {
            Some(open) if open == name => {}
            Some(open) => return Err(format!("</{name}> ends <{open}>")),
            None => return Err(format!("</{name}> without a start tag")),
        }
        self.builder.close();
        Ok(self.at + 2 + length + 1)
    }

    /// Parses a start tag. Returns its end.
    fn parse_start_tag(&mut self) -> Result<usize, String> {
        self.tag.attributes.clear();
        self.tag.has_namespaces = false;
        self.tag.has_known_names = true;
        self.tag.name = self.parse_name(self.at + 1)?;
        let mut at = self.at + 1 + self.tag.name.length();
        let last_letter = self.builder.bytes(at - 1).first().copied().unwrap_or(0);
        self.list = (self.tag.name.length() + usize::from(last_letter)) % NAME_LISTS;
        at = self.parse_usual_attributes(at);
        loop {
            let rest = self.builder.bytes(at);
            let space = leading_space(rest);
            let next = at + space;
            match rest[space..] {
                [b'>', ..] => {
                    self.builder.open(&mut self.tag)?;
                    return Ok(next + 1);
                }
                [b'/', b'>', ..] => {
                    self.builder.open(&mut self.tag)?;
                    self.builder.close();
                    return Ok(next + 2);
                }
                [] => return Err("a tag is not closed".to_owned()),
                _ if space == 0 => return Err("an attribute without a space before it".to_owned()),
                _ => at = self.parse_attribute(next)?,
            }
        }
    }

    /// Parses the first attributes of a tag as far as they are written as usual, with known names and plain values. Returns their
    /// end.
    fn parse_usual_attributes(&mut self, start: usize) -> usize {
        let (source, mut at) = (self.builder.bytes(0), start);
        for name in &self.names[self.list] {
            let Some([b' ', rest @ ..]) = source.get(at..) else { break };
            let Some([b'=', b'"', rest @ ..]) = rest.strip_prefix(&source[name.range()]) else { break };
            let length = plain_length(rest);
            if rest.get(length) != Some(&b'"') {
                break;
            }
            let value = source.len() - rest.len();
            self.tag.attributes.push(Entry::new(*name, Span::new(value, value + length)));
            at = value + length + 1;
        }
        at
    }

    /// Parses the name at a position and returns its range. Records in the tag whether it may involve a namespace.
    fn parse_name(&mut self, start: usize) -> Result<Span, String> {
        let rest = self.builder.bytes(start);
        let mut length = rest.iter().position(|byte| !IN_LOCAL_NAME[usize::from(*byte)]).unwrap_or(rest.len());
        if rest.get(length) == Some(&b':') {
            self.tag.has_namespaces = true;
            length = rest.iter().position(|byte| !is_in_name(*byte)).unwrap_or(rest.len());
        }
        let name = &rest[..length];
        if !name.first().is_some_and(|byte| is_name_start(*byte)) {
            let end = rest.iter().position(|byte| b" \t\r\n=/><".contains(byte)).unwrap_or(rest.len());
            return Err(format!("invalid name {:?}", String::from_utf8_lossy(&rest[..end])));
        }
        self.tag.has_namespaces |= name == b"xmlns";
        Ok(Span::new(start, start + length))
    }

    /// Parses the name of an attribute. Returns that of an earlier one if they are equal.
    fn parse_attribute_name(&mut self, start: usize) -> Result<Span, String> {
        let index = self.tag.attributes.len();
        let rest = self.builder.bytes(start);
        if let Some(known) = self.names[self.list].get(index)
            && let Some(after) = rest.strip_prefix(self.builder.document.storage.text(*known).as_bytes())
            && after.first() == Some(&b'=')
        {
            return Ok(*known);
        }
        let name = self.parse_name(start)?;
        self.tag.has_known_names = false;
        let names = &mut self.names[self.list];
        names.truncate(index);
        if !self.tag.has_namespaces {
            names.push(name);
        }
        Ok(name)
    }

    /// Parses an attribute. Returns its end.
    fn parse_attribute(&mut self, start: usize) -> Result<usize, String> {
        let name = self.parse_attribute_name(start)?;
        let rest = self.builder.bytes(start + name.length());
        let equals = leading_space(rest);
        let open = equals + 1 + rest.get(equals + 1..).map_or(0, leading_space);
        let (Some(b'='), Some(quote @ (b'"' | b'\''))) = (rest.get(equals), rest.get(open)) else {
            return Err(format!("{} has no value in quotation marks", self.builder.document.storage.text(name)));
        };
        let start = start + name.length() + open + 1;
        let rest = &rest[open + 1..];
        let length = plain_length(rest);
        let (value, end) = if rest.get(length) == Some(quote) {
            self.after_non_ascii_value = false;
            (Span::new(start, start + length), start + length)
        } else {
            self.parse_unusual_value(name, start, char::from(*quote))?
        };
        self.tag.attributes.push(Entry::new(name, value));
        Ok(end + 1)
    }

    /// Parses a value with references, special characters, or characters that are not ASCII. Returns it with its end in the text.
    fn parse_unusual_value(&mut self, name: Span, start: usize, quote: char) -> Result<(Span, usize), String> {
        let name = || self.builder.document.storage.text(name);
        let rest = self.builder.source(start);
        let length = rest.find(quote).ok_or_else(|| format!("the value of {} is not closed", name()))?;
        let raw = &rest[..length];
        if raw.contains('<') {
            return Err(format!("< in the value of {}", name()));
        }
        let normalized = normalize_spaces(raw);
        let (resolved, all_known) = resolve_references(&normalized);
        if !all_known {
            return Err(format!("unknown reference in the value of {}", name()));
        }
        check_characters(&resolved)?;
        self.after_non_ascii_value = !resolved.is_ascii();
        let value = resolve_stand_ins(resolved);
        let value = if *value == *raw {
            Span::new(start, start + length)
        } else {
            let value = value.into_owned();
            self.builder.document.storage.push_text(&value)
        };
        Ok((value, start + length))
    }
}

impl Builder {
    /// Parses a comment, CDATA section, document type or processing instruction. Returns its end.
    pub(crate) fn parse_other_markup(&mut self, at: usize) -> Result<usize, String> {
        let rest = self.source(at);
        let up_to = |start: &str, end: &str| {
            let length = rest.strip_prefix(start)?.find(end)?;
            Some(at + start.len() + length + end.len())
        };
        if rest.starts_with("<!--") {
            let end = up_to("<!--", "-->").ok_or("a comment is not closed")?;
            self.append_comment(Span::new(at + 4, end - 3))?;
            Ok(end)
        } else if rest.starts_with("<![CDATA[") {
            let end = up_to("<![CDATA[", "]]>").ok_or("a CDATA section is not closed")?;
            self.append_cdata(Span::new(at + 9, end - 3))?;
            Ok(end)
        } else if rest.starts_with("<?") {
            up_to("<?", "?>").ok_or_else(|| "a processing instruction is not closed".to_owned())
        } else {
            let length = document_type_length(rest).ok_or("a document type is not closed")?;
            Ok(at + length)
        }
    }
}

/// Returns the length of a document type, with its own declarations in brackets. Returns `None` if it is not closed.
fn document_type_length(rest: &str) -> Option<usize> {
    let end = rest.find('>')?;
    match rest[..end].find('[') {
        Some(bracket) => {
            let close = bracket + rest[bracket..].find(']')?;
            Some(close + rest[close..].find('>')? + 1)
        }
        None => Some(end + 1),
    }
}

/// Returns the number of white space bytes at the start of a text.
fn leading_space(text: &[u8]) -> usize {
    text.iter().take_while(|byte| matches!(byte, b' ' | b'\t' | b'\r' | b'\n')).count()
}

/// Returns an error with the line and column of a byte position.
fn error_at(text: &str, position: usize, reason: String) -> ParseError {
    let before = &text.as_bytes()[..position.min(text.len())];
    let line_start = before.iter().rposition(|byte| *byte == b'\n').map_or(0, |newline| newline + 1);
    let line = before.iter().filter(|byte| **byte == b'\n').count() + 1;
    ParseError { line, column: before.len() - line_start + 1, reason }
}
