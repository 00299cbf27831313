//! Decodes the content of XML files: UTF-8, UTF-16, and the encoding that a file declares.

use crate::{builder::Limits, document::Document, parse::ParseError};
use core_types::text::from_vec;
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// Maximum length of the part in which a file can declare its encoding, in bytes.
const DECLARATION_MAX: usize = 200;

impl Document {
    /// Parses the content of a file. Invalid bytes in UTF-8 are kept as stand-in characters; in other encodings, they
    /// become U+FFFD.
    ///
    /// # Errors
    /// As [`Document::parse`].
    pub fn parse_file(content: Vec<u8>, limits: Limits) -> Result<Document, ParseError> {
        Document::parse_owned(decode_file(content), limits)
    }
}

/// Decodes a file by its byte-order mark, a first `<` in UTF-16, or its XML declaration. The default is UTF-8.
#[must_use]
pub fn decode_file(content: Vec<u8>) -> String {
    if let Some((encoding, bom_length)) = Encoding::for_bom(&content) {
        return decode_as(encoding, content, bom_length);
    }
    let encoding = match content.as_slice() {
        [b'<', 0, ..] => UTF_16LE,
        [0, b'<', ..] => UTF_16BE,
        // a file whose declaration could be read as ASCII is not UTF-16, even if it says so
        _ => declared_encoding(&content).filter(|encoding| encoding.is_ascii_compatible()).unwrap_or(UTF_8),
    };
    decode_as(encoding, content, 0)
}

/// Decodes a file after its byte-order mark. Invalid bytes become stand-ins in UTF-8, and U+FFFD in other encodings.
fn decode_as(encoding: &'static Encoding, mut content: Vec<u8>, bom_length: usize) -> String {
    if encoding == UTF_8 {
        content.drain(..bom_length);
        return from_vec(content);
    }
    encoding.decode_without_bom_handling(&content[bom_length..]).0.into_owned()
}

/// Returns the encoding that an XML declaration names.
fn declared_encoding(content: &[u8]) -> Option<&'static Encoding> {
    let start = &content[..content.len().min(DECLARATION_MAX)];
    let start = std::str::from_utf8(start.split(|byte| *byte == b'>').next()?).ok()?;
    let (_, after) = start.strip_prefix("<?xml")?.split_once("encoding")?;
    let value = after.trim_start().strip_prefix('=')?.trim_start();
    let quote = value.chars().next().filter(|quote| matches!(quote, '"' | '\''))?;
    Encoding::for_label(value[1..].split(quote).next()?.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Form;
    use core_types::text::to_bytes;

    fn description(content: &[u8]) -> Vec<u8> {
        let document = Document::parse_file(content.to_vec(), Limits::default()).expect("a document");
        let text = document.text(document.root(), Form::Compact);
        let (_, value) = text.split_once("d=\"").expect("an attribute");
        to_bytes(value.split('"').next().expect("its end")).into_owned()
    }

    fn utf_16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(unit).collect()
    }

    #[test]
    fn files_are_decoded_with_their_actual_encoding() {
        let expected = "für".as_bytes();
        assert_eq!(description("<a d='für'/>".as_bytes()), expected);
        assert_eq!(description("\u{feff}<a d='für'/>".as_bytes()), expected);
        assert_eq!(description(b"<?xml version='1.0' encoding = 'ISO-8859-1' ?>\r\n<a d='f\xfcr'/>"), expected);
        assert_eq!(description(b"<?xml version=\"1.0\" encoding=\"windows-1252\"?><a d='f\xfcr'/>"), expected);
        let text = "<?xml version=\"1.0\" encoding=\"UTF-16\"?><a d='für'/>";
        for marked in [text.to_owned(), format!("\u{feff}{text}")] {
            assert_eq!(description(&utf_16(&marked, u16::to_le_bytes)), expected);
            assert_eq!(description(&utf_16(&marked, u16::to_be_bytes)), expected);
        }
        assert_eq!(description(text.as_bytes()), expected);
    }

    #[test]
    fn invalid_bytes_are_kept_as_stand_ins() {
        assert_eq!(description(b"<a d='f\xfcr'/>"), b"f\xfcr");
        assert_eq!(description(b"<?xml version='1.0' encoding='klingon'?><a d='f\xfcr'/>"), b"f\xfcr");
    }
}
