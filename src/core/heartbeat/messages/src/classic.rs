//! The classic format: `>>>`, one line `name=value` for each field, and `<<<`.
//!
//! Control characters stand for the line breaks within a value, and have no escape. Some messages therefore do not fit.

use crate::message::{DEPTH_MAX, Error, Message, Value, split_at_byte};
use crate::netstring;
use base64::{Engine, engine::general_purpose::STANDARD as BASE64};

pub(crate) const START: &[u8] = b">>>\n";
pub(crate) const END: &[u8] = b"<<<\n";

/// The byte for a line break in a text.
const TEXT_BREAK: u8 = 19;
/// The byte for a line break in a nested message, by the depth of the outer one.
const NESTED_BREAKS: [u8; DEPTH_MAX] = [20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 15, 16, 17, 18];

fn replace(bytes: &[u8], old: u8, new: u8) -> Vec<u8> {
    bytes.iter().map(|byte| if *byte == old { new } else { *byte }).collect()
}

/// Replaces line breaks by `symbol`. `None` if that could not be undone.
fn fold(bytes: &[u8], symbol: u8) -> Option<Vec<u8>> {
    (!bytes.contains(&symbol)).then(|| replace(bytes, b'\n', symbol))
}

/// Encodes the fields of a message that lies within `depth` others. `None` if they do not fit the format.
pub(crate) fn write_lines(message: &Message, depth: usize) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    for (name, value) in message.fields() {
        let bytes = match value {
            Value::Text(text) => fold(text, TEXT_BREAK)?,
            Value::Binary(bytes) | Value::Compressed(bytes) => BASE64.encode(bytes).into_bytes(),
            Value::Nested(inner) => {
                fold(&[START, &write_lines(inner, depth + 1)?, END].concat(), *NESTED_BREAKS.get(depth)?)?
            }
            Value::List(items) => netstring::write_list(items),
            Value::Compressible(_) => return None,
        };
        if bytes.contains(&b'\n') || bytes.contains(&0) {
            return None;
        }
        if !matches!(value, Value::Text(_)) {
            out.extend([b'(', value.type_digit(), b')']);
        }
        out.extend([name.as_bytes(), b"=", &bytes, b"\n"].concat());
    }
    Some(out)
}

/// Returns the lines between a message's markers, each with its line break. Leaves out empty ones.
pub(crate) fn lines(input: &[u8]) -> Result<impl Iterator<Item = &[u8]>, Error> {
    let body = input.strip_suffix(b"\0").unwrap_or(input).strip_prefix(START).and_then(|rest| rest.strip_suffix(END));
    Ok(body.ok_or(Error::Malformed)?.split_inclusive(|byte| *byte == b'\n').filter(|line| *line != b"\n"))
}

/// Decodes a message that lies within `depth` others.
pub(crate) fn read(input: &[u8], depth: usize) -> Result<Message, Error> {
    let mut message = Message::default();
    for line in lines(input)? {
        let (name, bytes) = split_at_byte(line.strip_suffix(b"\n").ok_or(Error::Malformed)?, b'=')?;
        let binary = || BASE64.decode(bytes).map_err(|_| Error::Malformed);
        let (name, value) = match name {
            [b'(', b'1', b')', name @ ..] => (name, Value::Binary(binary()?)),
            [b'(', b'2', b')', name @ ..] => {
                let symbol = *NESTED_BREAKS.get(depth).ok_or(Error::TooLarge)?;
                (name, Value::Nested(read(&replace(bytes, symbol, b'\n'), depth + 1)?))
            }
            [b'(', b'3', b')', name @ ..] => (name, netstring::read_list(bytes)?),
            [b'(', b'4', b')', name @ ..] => (name, Value::Compressed(binary()?)),
            name => (name, Value::Text(replace(bytes, TEXT_BREAK, b'\n'))),
        };
        message.push_checked(name, value)?;
    }
    Ok(message)
}
