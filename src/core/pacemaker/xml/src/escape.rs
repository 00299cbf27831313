//! All the ways in which pacemaker and libxml2 escape text in XML.
//!
//! They differ in quotes, white space, control characters and non-ASCII characters. Digests and the tools' output depend
//! on each of these differences. Counterparts: `crm_xml_escape()` (2.1.5), its successor in 2.1.8, and libxml2's output.

use core_types::text::push_stand_in;
use std::{borrow::Cow, fmt::Write};

/// A function that appends an escaped attribute value.
pub(crate) type Escape = fn(value: &str, text: &mut String);

/// Returns a value in a form that the reference's libraries can store, because they escape only ASCII when they write it.
#[must_use]
pub fn relayable(value: &str) -> Cow<'_, str> {
    let (ascii, rest) = split_at_non_ascii(value);
    if rest.is_empty() {
        return Cow::Borrowed(value);
    }
    let mut text = ascii.to_owned();
    push_relayable(rest, &mut text);
    Cow::Owned(text)
}

/// Escapes a value so that the reference can read it and write it again.
pub(crate) fn escape_for_relay(value: &str, text: &mut String) {
    let rest = escape_ascii(value, text);
    // the reference does not escape these, and every parser reads them as spaces
    push_relayable(&rest.replace(['\t', '\n', '\r'], " "), text);
}

/// Appends a text with stand-ins for quotation marks, `&`, `<` and the characters that are invalid in XML.
fn push_relayable(rest: &str, text: &mut String) {
    for character in rest.chars() {
        match character {
            '"' | '&' | '<' | '\0'..='\u{8}' | '\u{b}' | '\u{c}' | '\u{e}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => {
                push_stand_in(character, text);
            }
            _ => text.push(character),
        }
    }
}

/// Escapes a value as the reference does for digests.
pub(crate) fn escape_for_old_digest(value: &str, text: &mut String) {
    let rest = escape_ascii(value, text);
    text.push_str(rest);
}

/// Escapes a value as the reference does since 2.1.8. Characters that XML forbids become stand-ins.
pub(crate) fn escape_standard(value: &str, text: &mut String) {
    for character in value.chars() {
        match character {
            '<' => text.push_str("&lt;"),
            '>' => text.push_str("&gt;"),
            '"' => text.push_str("&quot;"),
            '&' => text.push_str("&amp;"),
            '\t' => text.push_str("&#x09;"),
            '\n' => text.push_str("&#x0A;"),
            '\r' => text.push_str("&#x0D;"),
            '\u{7f}' => text.push_str("&#x7F;"),
            '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => push_stand_in(character, text),
            _ => text.push(character),
        }
    }
}

/// Escapes a value as the reference does since 2.1.8 after it received the value with stand-ins.
pub(crate) fn escape_standard_with_stand_ins(value: &str, text: &mut String) {
    escape_standard(&relayable(value), text);
}

/// Appends a value to `text` with XML's standard escapes. Replaces characters that XML forbids by similar ones.
pub(crate) fn escape_for_any_parser(value: &str, text: &mut String) {
    for character in value.chars() {
        match character {
            '<' => text.push_str("&lt;"),
            '>' => text.push_str("&gt;"),
            '"' => text.push_str("&quot;"),
            '\'' => text.push_str("&apos;"),
            '&' => text.push_str("&amp;"),
            '\t' => text.push_str("&#9;"),
            '\n' => text.push_str("&#10;"),
            '\r' => text.push_str("&#13;"),
            '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => push_stand_in(character, text),
            _ => text.push(character),
        }
    }
}

/// Returns a value with XML's escapes up to its first non-ASCII character, as the reference does (`crm_xml_escape()`).
#[must_use]
pub fn escaped(value: &str) -> String {
    let mut text = String::with_capacity(value.len());
    let rest = escape_ascii(value, &mut text);
    text + rest
}

/// Escapes a value up to its first non-ASCII character as the reference does (`crm_xml_escape()`). Returns the rest.
fn escape_ascii<'a>(value: &'a str, text: &mut String) -> &'a str {
    let (plain, rest) = split_at_non_ascii(value);
    escape_legacy(plain, text);
    rest
}

/// Appends a value with the escapes of the reference up to 2.1.7, also after its first non-ASCII character.
pub fn escape_legacy(value: &str, text: &mut String) {
    for character in value.chars() {
        match character {
            '<' => text.push_str("&lt;"),
            '>' => text.push_str("&gt;"),
            '"' => text.push_str("&quot;"),
            '\'' => text.push_str("&apos;"),
            '&' => text.push_str("&amp;"),
            '\t' => text.push_str("    "),
            '\n' => text.push_str("\\n"),
            '\r' => text.push_str("\\r"),
            ' '..='~' | '\u{80}'.. => text.push(character),
            _ => write!(text, "\\{:03o}", u32::from(character)).expect("a string takes everything"),
        }
    }
}

/// Appends an element's text in ASCII, as libxml2 does (`xmlEncodeEntitiesReentrant()`). Drops control characters that
/// XML forbids.
pub fn escape_entities(value: &str, text: &mut String) {
    for character in value.chars() {
        match character {
            '<' => text.push_str("&lt;"),
            '>' => text.push_str("&gt;"),
            '&' => text.push_str("&amp;"),
            '\r' => text.push_str("&#13;"),
            '\t' | '\n' | ' '..='\u{7f}' => text.push(character),
            '\0'..='\u{1f}' => {}
            _ => write!(text, "&#x{:X};", u32::from(character)).expect("a string takes everything"),
        }
    }
}

/// Appends an element's text with escapes only for markup and control characters, as pacemaker 3.0 does.
pub fn escape_content(content: &str, text: &mut String) {
    for character in content.chars() {
        match character {
            '<' => text.push_str("&lt;"),
            '>' => text.push_str("&gt;"),
            '&' => text.push_str("&amp;"),
            '\n' | '\t' => text.push(character),
            _ if character.is_ascii_control() => text.push_str(&format!("&#x{:02X};", u32::from(character))),
            _ => text.push(character),
        }
    }
}

/// Appends an element's text as libxml2 saves it in a document without an encoding. Drops characters that XML forbids.
pub fn escape_output_text(value: &str, text: &mut String) {
    for character in value.chars() {
        push_output_character(character, text);
    }
}

/// Does the same as [`escape_output_text`] for the value of an attribute.
pub fn escape_output_attribute(value: &str, text: &mut String) {
    for character in value.chars() {
        match character {
            '"' => text.push_str("&quot;"),
            '\t' => text.push_str("&#9;"),
            '\n' => text.push_str("&#10;"),
            _ => push_output_character(character, text),
        }
    }
}

/// Appends one character for [`escape_output_text`].
fn push_output_character(character: char, text: &mut String) {
    match character {
        '\u{7f}' => text.push_str("&#x7F;"),
        '\u{fffe}' | '\u{ffff}' => {}
        _ => escape_entities(character.encode_utf8(&mut [0; 4]), text),
    }
}

/// Splits a value before its first non-ASCII character. The second part is empty if there is none.
pub(crate) fn split_at_non_ascii(value: &str) -> (&str, &str) {
    value.split_at(value.bytes().position(|byte| !byte.is_ascii()).unwrap_or(value.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_escape_has_its_own_text() {
        const VALUE: &str = "<>&\"'\t\n\r\u{1}\u{7f}ü<\u{ffff}";
        let cases: [(Escape, &str); 5] = [
            (escape_for_old_digest, "&lt;&gt;&amp;&quot;&apos;    \\n\\r\\001\\177ü<\u{ffff}"),
            (escape_legacy, "&lt;&gt;&amp;&quot;&apos;    \\n\\r\\001\\177ü&lt;\u{ffff}"),
            (escape_entities, "&lt;&gt;&amp;\"'\t\n&#13;\u{7f}&#xFC;&lt;&#xFFFF;"),
            (escape_output_text, "&lt;&gt;&amp;\"'\t\n&#13;&#x7F;&#xFC;&lt;"),
            (escape_output_attribute, "&lt;&gt;&amp;&quot;'&#9;&#10;&#13;&#x7F;&#xFC;&lt;"),
        ];
        for (escape, expected) in cases {
            let mut text = String::new();
            escape(VALUE, &mut text);
            assert_eq!(text, expected);
        }
    }
}
