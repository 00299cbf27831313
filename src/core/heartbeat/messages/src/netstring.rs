//! The netstring format: `###`, one `LENGTH:(TYPE)name=value,` for each field, and `%%%`. It can carry every message.

use crate::message::{DEPTH_MAX, Error, Message, Value, split_at_byte};

pub(crate) const START: &[u8] = b"###\n";
const END: &[u8] = b"%%%\n";

/// Appends one netstring, whose content is the concatenation of `parts`.
pub(crate) fn push(out: &mut Vec<u8>, parts: &[&[u8]]) {
    let length: usize = parts.iter().map(|part| part.len()).sum();
    out.extend_from_slice(format!("{length}:").as_bytes());
    parts.iter().for_each(|part| out.extend_from_slice(part));
    out.push(b',');
}

/// Removes the first netstring from `input` and returns its content.
pub(crate) fn pop<'a>(input: &mut &'a [u8]) -> Result<&'a [u8], Error> {
    let (digits, rest) = split_at_byte(input, b':')?;
    let length = str::from_utf8(digits).ok().and_then(|digits| digits.parse().ok());
    let (content, rest) = length.and_then(|length| rest.split_at_checked(length)).ok_or(Error::Malformed)?;
    *input = rest.strip_prefix(b",").ok_or(Error::Malformed)?;
    Ok(content)
}

/// Encodes a list, as both formats do.
pub(crate) fn write_list(items: &[Vec<u8>]) -> Vec<u8> {
    let mut out = Vec::new();
    items.iter().for_each(|item| push(&mut out, &[item]));
    out
}

/// Decodes a list. The reference refuses empty lists and items, so no message may bring one into the cluster.
pub(crate) fn read_list(mut input: &[u8]) -> Result<Value, Error> {
    let mut items = vec![pop(&mut input)?.to_vec()];
    while !input.is_empty() {
        items.push(pop(&mut input)?.to_vec());
    }
    if items.iter().any(Vec::is_empty) { Err(Error::Malformed) } else { Ok(Value::List(items)) }
}

/// Encodes a message.
pub(crate) fn write(message: &Message) -> Vec<u8> {
    let mut out = START.to_vec();
    for (name, value) in message.fields() {
        let bytes = match value {
            Value::Text(bytes) | Value::Binary(bytes) | Value::Compressed(bytes) => bytes,
            Value::Nested(inner) | Value::Compressible(inner) => &write(inner),
            Value::List(items) => &write_list(items),
        };
        push(&mut out, &[&[b'(', value.type_digit(), b')'], name.as_bytes(), b"=", bytes]);
    }
    out.extend_from_slice(END);
    out
}

/// Decodes a message that lies within `depth` others. Ignores what follows its end.
pub(crate) fn read(input: &[u8], depth: usize) -> Result<Message, Error> {
    if depth > DEPTH_MAX {
        return Err(Error::TooLarge);
    }
    let mut input = input.strip_prefix(START).ok_or(Error::Malformed)?;
    let mut message = Message::default();
    while !input.starts_with(END) {
        let [b'(', digit, b')', field @ ..] = pop(&mut input)? else { return Err(Error::Malformed) };
        let (name, bytes) = split_at_byte(field, b'=')?;
        let value = match digit {
            b'0' => Value::Text(bytes.to_vec()),
            b'1' => Value::Binary(bytes.to_vec()),
            b'2' => Value::Nested(read(bytes, depth + 1)?),
            b'3' => read_list(bytes)?,
            b'4' => Value::Compressed(bytes.to_vec()),
            b'5' => Value::Compressible(read(bytes, depth + 1)?),
            _ => return Err(Error::Malformed),
        };
        message.push_checked(name, value)?;
    }
    Ok(message)
}
