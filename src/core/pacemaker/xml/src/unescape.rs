//! Resolves references such as `&lt;` and `&#65;`, and spaces in attribute values.

use std::borrow::Cow;

/// Replaces references by their characters. Also returns whether each `&` begins a known reference. Others are kept.
pub(crate) fn resolve_references(text: &str) -> (Cow<'_, str>, bool) {
    if !text.contains('&') {
        return (Cow::Borrowed(text), true);
    }
    let (mut resolved, mut all_known, mut rest) = (String::with_capacity(text.len()), true, text);
    while let Some(start) = rest.find('&') {
        resolved.push_str(&rest[..start]);
        rest = &rest[start + 1..];
        let end = rest.find(|character: char| !(character.is_ascii_alphanumeric() || character == '#'));
        let found = end
            .filter(|end| rest[*end..].starts_with(';'))
            .and_then(|end| Some((end, referenced_character(&rest[..end])?)));
        all_known &= found.is_some();
        resolved.push(found.map_or('&', |(_, character)| character));
        rest = found.map_or(rest, |(end, _)| &rest[end + 1..]);
    }
    resolved.push_str(rest);
    (Cow::Owned(resolved), all_known)
}

/// Returns the character for a reference without `&` and `;`. Returns `None` for unknown names and invalid numbers,
/// including 0.
fn referenced_character(reference: &str) -> Option<char> {
    let Some(number) = reference.strip_prefix('#') else {
        return match reference {
            "lt" => Some('<'),
            "gt" => Some('>'),
            "amp" => Some('&'),
            "apos" => Some('\''),
            "quot" => Some('"'),
            _ => None,
        };
    };
    let code = match number.strip_prefix('x') {
        Some(digits) => u32::from_str_radix(digits, 16),
        None => number.parse(),
    };
    code.ok().and_then(char::from_u32).filter(|character| *character != '\0')
}

/// Replaces each line end and tab in an attribute's value by a space.
pub(crate) fn normalize_spaces(value: &str) -> Cow<'_, str> {
    if value.contains(['\t', '\r', '\n']) {
        Cow::Owned(value.replace("\r\n", " ").replace(['\t', '\r', '\n'], " "))
    } else {
        Cow::Borrowed(value)
    }
}

/// Replaces each line end in text by a newline.
pub(crate) fn normalize_line_ends(text: &str) -> Cow<'_, str> {
    if text.contains('\r') { Cow::Owned(text.replace("\r\n", "\n").replace('\r', "\n")) } else { Cow::Borrowed(text) }
}
