//! Messages between hosts over TCP or TLS: a header and XML text with a NUL byte at its end.
//!
//! Replaces `lib/common/remote.c` (2.1.5). [`StreamDecoder`] receives bytes and returns complete messages. Numbers are in the
//! sender's byte order, which a mark shows. Systole never sends compressed text but accepts it.

use crate::message::{DecodeError, TEXT_MAX, read_text};

/// First word of the header, in the sender's byte order (`ENDIAN_LOCAL`).
const MARK: u32 = 0xBADA_DBBD;
/// `REMOTE_MSG_VERSION`
const VERSION: u32 = 1;
/// Size of `struct remote_header_v0` in bytes: byte order, version, id (8), flags (8), total size, and the text's offset,
/// compressed size and size.
pub const REMOTE_HEADER_SIZE: usize = 40;
const HEADER_SIZE: usize = REMOTE_HEADER_SIZE;
/// Maximum number of additional bytes in the header of a newer version.
const MORE_HEADER_MAX: usize = 1 << 10;

/// An error that makes the rest of a stream unreadable.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RemoteError {
    /// The first word matches no byte order.
    #[error("Invalid message detected, endian mismatch: {0:x}")]
    Mark(u32),
    /// The sizes in the header are inconsistent or exceed the limit.
    #[error("the header claims {size} bytes with a text of {text} at {offset}")]
    Size {
        /// Size of the message.
        size: usize,
        /// Offset of the text.
        offset: usize,
        /// Size of the text as sent.
        text: usize,
    },
    /// The text is invalid.
    #[error("{0}")]
    Text(#[from] DecodeError),
}

/// Encodes a message. `id` is the sender's count of messages. The size in the header is limited to 4 GiB; no receiver accepts
/// such a text.
#[must_use]
pub fn encode_remote(text: impl AsRef<[u8]>, id: u64) -> Vec<u8> {
    let text = text.as_ref();
    let length = u32::try_from(text.len() + 1).unwrap_or(u32::MAX);
    let header = HEADER_SIZE as u32;
    let mut bytes = Vec::with_capacity(HEADER_SIZE + text.len() + 1);
    bytes.extend_from_slice(&MARK.to_ne_bytes());
    bytes.extend_from_slice(&VERSION.to_ne_bytes());
    bytes.extend_from_slice(&id.to_ne_bytes());
    bytes.extend_from_slice(&0u64.to_ne_bytes());
    for size in [header.saturating_add(length), header, 0, length] {
        bytes.extend_from_slice(&size.to_ne_bytes());
    }
    bytes.extend_from_slice(text);
    bytes.push(0);
    bytes
}

/// A buffer for the bytes of a stream, from which complete messages are decoded.
#[derive(Debug)]
pub struct StreamDecoder {
    bytes: Vec<u8>,
    /// Maximum length of a text in bytes, with its NUL byte.
    text_max: usize,
}

impl Default for StreamDecoder {
    fn default() -> StreamDecoder {
        StreamDecoder::limited(TEXT_MAX)
    }
}

impl StreamDecoder {
    /// Creates a decoder for untrusted peers, with this maximum length of texts.
    #[must_use]
    pub fn limited(text_max: usize) -> StreamDecoder {
        StreamDecoder { bytes: Vec::new(), text_max }
    }

    /// Changes the maximum length of texts. Keeps the received bytes.
    pub fn set_limit(&mut self, text_max: usize) {
        self.text_max = text_max;
    }

    /// Appends received bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Returns the text of the next message; `None` until it is complete.
    ///
    /// # Errors
    /// [`RemoteError`] if the stream is unreadable from here on.
    pub fn next_text(&mut self) -> Result<Option<String>, RemoteError> {
        let Some(header) = self.bytes.first_chunk::<HEADER_SIZE>() else { return Ok(None) };
        let sizes = read_sizes(header, self.text_max)?;
        if self.bytes.len() < sizes.size {
            return Ok(None);
        }
        let text = read_text(&self.bytes[sizes.offset..sizes.size], sizes.text, sizes.packed, self.text_max)?;
        self.bytes.drain(..sizes.size);
        Ok(Some(text))
    }
}

/// The sizes in a header in bytes.
struct Sizes {
    size: usize,
    offset: usize,
    packed: usize,
    text: usize,
}

/// Reads the sizes from a header in either byte order. Fails for an unknown byte order, a message that is too long for
/// `text_max`, or a text outside the message.
fn read_sizes(header: &[u8; HEADER_SIZE], text_max: usize) -> Result<Sizes, RemoteError> {
    let word = |at: usize| u32::from_ne_bytes([header[at], header[at + 1], header[at + 2], header[at + 3]]);
    let mark = word(0);
    let swapped = mark == MARK.swap_bytes();
    if !swapped && mark != MARK {
        return Err(RemoteError::Mark(mark));
    }
    let size = |at| (if swapped { word(at).swap_bytes() } else { word(at) }) as usize;
    let found = Sizes { size: size(24), offset: size(28), packed: size(32), text: size(36) };
    let sent = if found.packed == 0 { found.text } else { found.packed };
    let size_max = HEADER_SIZE + MORE_HEADER_MAX + text_max;
    let is_valid =
        found.size <= size_max && found.offset >= HEADER_SIZE && found.offset.saturating_add(sent) <= found.size;
    if is_valid { Ok(found) } else { Err(RemoteError::Size { size: found.size, offset: found.offset, text: sent }) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn header(words: [u32; 4]) -> Vec<u8> {
        let mut bytes = encode_remote("", 1);
        bytes.truncate(24);
        words.iter().for_each(|word| bytes.extend_from_slice(&word.to_ne_bytes()));
        bytes
    }

    fn read(bytes: &[u8]) -> Result<Option<String>, RemoteError> {
        let mut incoming = StreamDecoder::default();
        incoming.push(bytes);
        incoming.next_text()
    }

    /// Checks the layout that pacemaker 2.1.5 sends.
    #[test]
    fn messages_consist_of_header_and_text_with_nul() {
        let mut expected = Vec::new();
        for word in [MARK, 1, 7, 0, 0, 0, 45, 40, 0, 5] {
            expected.extend_from_slice(&word.to_ne_bytes());
        }
        expected.extend_from_slice(b"<a/>\0");
        assert_eq!(encode_remote("<a/>", 7), expected);
    }

    #[test]
    fn both_byte_orders_are_accepted() {
        let mut bytes = encode_remote("<a/>", 7);
        for range in [0..4, 4..8, 24..28, 28..32, 32..36, 36..40] {
            bytes[range].reverse();
        }
        assert_eq!(read(&bytes), Ok(Some("<a/>".to_owned())));
        bytes[0] = 0;
        assert!(matches!(read(&bytes), Err(RemoteError::Mark(_))));
    }

    #[test]
    fn sizes_are_checked_before_the_text_arrives() {
        for words in [
            [u32::MAX, 40, 0, 5],
            [45, 39, 0, 5],
            [45, 40, 0, 6],
            [45, u32::MAX, 0, 5],
            [45, 40, u32::MAX, 5],
            [39, 40, 0, 0],
            [0, 0, 0, 0],
        ] {
            assert!(matches!(read(&header(words)), Err(RemoteError::Size { .. })), "{words:?}");
        }
        // the sizes are consistent, but the text has no NUL byte
        assert_eq!(read(&header([40, 40, 0, 0])), Err(RemoteError::Text(DecodeError::NoEnd)));
        let too_long = [1 << 20, 40, 100, u32::MAX];
        let mut bytes = header(too_long);
        bytes.resize(1 << 20, 0);
        assert_eq!(read(&bytes), Err(RemoteError::Text(DecodeError::TooLong(TEXT_MAX))));
    }

    #[test]
    fn changed_limits_apply_to_the_next_message() {
        let text = "x".repeat(2000);
        let mut incoming = StreamDecoder::limited(100);
        incoming.push(&encode_remote(&text[..99], 1));
        incoming.push(&encode_remote(&text, 2));
        assert_eq!(incoming.next_text(), Ok(Some(text[..99].to_owned())));
        assert!(matches!(incoming.next_text(), Err(RemoteError::Size { size: 2041, .. })));
        incoming.set_limit(2001);
        assert_eq!(incoming.next_text(), Ok(Some(text)));
    }

    proptest! {
        #[test]
        fn messages_are_complete_regardless_of_the_stream_s_fragments(
            texts in proptest::collection::vec("[^\0]{0,60}", 1..5), cuts in proptest::collection::vec(1usize..50, 1..40)
        ) {
            let stream: Vec<u8> = texts.iter().zip(1..).flat_map(|(text, id)| encode_remote(text, id)).collect();
            let (mut incoming, mut found, mut rest) = (StreamDecoder::default(), Vec::new(), stream.as_slice());
            for cut in cuts.into_iter().cycle() {
                let (part, after) = rest.split_at(cut.min(rest.len()));
                incoming.push(part);
                while let Some(text) = incoming.next_text().unwrap() {
                    found.push(text);
                }
                rest = after;
                if rest.is_empty() {
                    break;
                }
            }
            prop_assert_eq!(found, texts);
        }

        #[test]
        fn random_bytes_do_not_cause_a_panic(bytes: Vec<u8>, has_valid_mark: bool) {
            let mut bytes = bytes;
            if has_valid_mark && bytes.len() >= 4 {
                bytes[..4].copy_from_slice(&MARK.to_ne_bytes());
            }
            let _ignored = read(&bytes);
        }
    }
}
