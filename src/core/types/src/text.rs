//! Decodes bytes as text without losing any, and replaces characters that a message or document cannot contain.
//!
//! Programs, agents and files may contain any bytes. Messages, documents and Systole's own strings are UTF-8. An
//! invalid byte is stored as a *stand-in*: the Latin-1 character with its value, followed by [`MARK`]. So people can
//! read `für` even if a program wrote it in Latin-1, and [`to_bytes`] restores the byte. Characters that XML or
//! pacemaker cannot pass on have stand-ins of the same form.

use std::{borrow::Cow, ffi::OsString, os::unix::ffi::OsStringExt, path::PathBuf};

/// The character after each stand-in: an invisible variation selector (VS14) that no script uses.
pub const MARK: char = '\u{fe0d}';
/// The Unicode block Control Pictures: U+2401 stands for U+0001.
const CONTROL_PICTURES: u32 = 0x2400;

/// Decodes bytes as UTF-8. Invalid bytes become stand-ins, so nothing is lost.
#[must_use]
pub fn from_bytes(bytes: &[u8]) -> Cow<'_, str> {
    if let Ok(text) = std::str::from_utf8(bytes) {
        return Cow::Borrowed(text);
    }
    let mut text = String::with_capacity(bytes.len() + 16);
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        push_byte_stand_ins(chunk.invalid(), &mut text);
    }
    Cow::Owned(text)
}

/// Decodes bytes like [`from_bytes`], but does not copy valid UTF-8.
#[must_use]
pub fn from_vec(bytes: Vec<u8>) -> String {
    String::from_utf8(bytes).unwrap_or_else(|error| from_bytes(error.as_bytes()).into_owned())
}

/// Restores the bytes that [`from_bytes`] decoded.
#[must_use]
pub fn to_bytes(text: &str) -> Cow<'_, [u8]> {
    if text.is_ascii() || !text.contains(MARK) {
        return Cow::Borrowed(text.as_bytes());
    }
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text;
    while let Some(end) = rest.find(MARK) {
        let (before, after) = (&rest[..end], &rest[end + MARK.len_utf8()..]);
        match before.chars().next_back() {
            Some(character @ '\u{80}'..='\u{ff}') => {
                bytes.extend_from_slice(&before.as_bytes()[..end - character.len_utf8()]);
                bytes.extend(u8::try_from(u32::from(character)));
            }
            _ => bytes.extend_from_slice(&rest.as_bytes()[..end + MARK.len_utf8()]),
        }
        rest = after;
    }
    bytes.extend_from_slice(rest.as_bytes());
    Cow::Owned(bytes)
}

/// Returns the path whose bytes [`from_bytes`] decoded.
#[must_use]
pub fn to_path(text: &str) -> PathBuf {
    OsString::from_vec(to_bytes(text).into_owned()).into()
}

/// Appends the stand-in of a character: markup, a control character, or a character that XML does not permit.
pub fn push_stand_in(character: char, text: &mut String) {
    let visible = match character {
        '"' => '\u{201d}',
        '&' => '\u{ff06}',
        '<' => '\u{2039}',
        '\0'..='\u{1f}' => char::from_u32(CONTROL_PICTURES + u32::from(character)).unwrap_or(character),
        _ => return push_byte_stand_ins(character.encode_utf8(&mut [0; 4]).as_bytes(), text),
    };
    text.extend([visible, MARK]);
}

/// Appends each byte as the Latin-1 character with its value, followed by [`MARK`].
fn push_byte_stand_ins(bytes: &[u8], text: &mut String) {
    for byte in bytes {
        text.extend([char::from(*byte), MARK]);
    }
}

/// Replaces stand-ins of characters with the characters. Keeps stand-ins of bytes, which only [`to_bytes`] can resolve.
#[must_use]
pub fn resolve_stand_ins(text: Cow<'_, str>) -> Cow<'_, str> {
    if text.is_ascii() || !text.contains(MARK) {
        return text;
    }
    let mut resolved = String::with_capacity(text.len());
    for character in text.chars() {
        let original = match resolved.chars().next_back() {
            Some(previous) if character == MARK => match previous {
                '\u{201d}' => Some('"'),
                '\u{ff06}' => Some('&'),
                '\u{2039}' => Some('<'),
                '\u{2401}'..='\u{241f}' => char::from_u32(u32::from(previous) - CONTROL_PICTURES),
                _ => None,
            },
            _ => None,
        };
        if original.is_some() {
            resolved.pop();
        }
        resolved.push(original.unwrap_or(character));
    }
    Cow::Owned(resolved)
}

/// Writes C1 control characters in the form `\u{9b}`. XML allows them in any value, and terminals execute them as escape sequences.
#[must_use]
pub fn escape_c1(text: &str) -> Cow<'_, str> {
    let is_c1 = |character: char| character.is_control() && !character.is_ascii();
    if text.is_ascii() || !text.contains(is_c1) {
        return Cow::Borrowed(text);
    }

    let mut escaped = String::new();
    for character in text.chars() {
        if is_c1(character) { escaped.extend(character.escape_unicode()) } else { escaped.push(character) }
    }
    Cow::Owned(escaped)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn latin_1_stays_readable_and_restorable() {
        let text = from_bytes(b"f\xfcr alle");
        assert_eq!(text, format!("f\u{fc}{MARK}r alle"));
        assert_eq!(to_bytes(&text).as_ref(), b"f\xfcr alle");
        assert_eq!(from_bytes("für alle".as_bytes()), "für alle");
    }

    #[test]
    fn markup_and_control_characters_have_stand_ins() {
        let mut text = String::new();
        "\"&<\u{1b}".chars().for_each(|character| push_stand_in(character, &mut text));
        assert_eq!(text, format!("”{MARK}＆{MARK}‹{MARK}␛{MARK}"));
        assert_eq!(resolve_stand_ins(Cow::Borrowed(&text)), "\"&<\u{1b}");
        assert_eq!(resolve_stand_ins(Cow::Borrowed("”")), "”");
        let mut text = String::new();
        push_stand_in('\u{ffff}', &mut text);
        assert_eq!(to_bytes(&text).as_ref(), "\u{ffff}".as_bytes());
    }

    proptest! {
        #[test]
        fn any_bytes_are_restored(bytes: Vec<u8>) {
            let text = from_bytes(&bytes);
            prop_assert_eq!(resolve_stand_ins(Cow::Borrowed(&text)), text.as_ref());
            let restored = to_bytes(&text);
            prop_assert_eq!(restored.as_ref(), bytes.as_slice());
        }
    }

    #[test]
    fn c1_controls_are_escaped_also_as_single_bytes() {
        assert_eq!(escape_c1("\u{80}ä\t\u{9f}\u{a0}"), "\\u{80}ä\t\\u{9f}\u{a0}");
        assert!(!to_bytes(&escape_c1(&from_bytes(b"\x9b2J"))).contains(&0x9b));
    }
}
