//! Encodes and decodes single messages.

use crate::packing::{as_c_text, deflate, pack, unpack};
use bitflags::bitflags;
use core_types::mar::ResponseHeader;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// Newest version of the message format (`PCMK__IPC_VERSION`).
const VERSION: u8 = 1;
/// Maximum length of the text in a received message, in bytes.
pub const TEXT_MAX: usize = 64 << 20;
/// The message header, `pcmk__ipc_header_t`. It begins with libqb's header for replies, also in requests.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default, FromBytes, IntoBytes, Immutable, KnownLayout)]
struct Header {
    qb: ResponseHeader,
    /// Length of the text with its NUL byte.
    size_uncompressed: u32,
    /// Length of the compressed text; 0 if uncompressed.
    size_compressed: u32,
    flags: u32,
    version: u8,
    pad3: [u8; 3],
}

/// Size of the header in bytes.
pub const HEADER_SIZE: usize = size_of::<Header>();

bitflags! {
    /// `enum crm_ipc_flags`.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct Flags: u32 {
        /// The text is compressed.
        const COMPRESSED = 0x1;
        /// The sender forwards messages from another host. Replies must be sent as events.
        const PROXIED = 0x100;
        /// The sender waits for a reply.
        const CLIENT_RESPONSE = 0x200;
        /// An event, not a reply.
        const SERVER_EVENT = 0x1_0000;
        /// Internal flag of the reference: its server frees the message after sending it. It is part of the sent message.
        const SERVER_FREE = 0x2_0000;
        /// A reply that is sent as an event (see [`Flags::PROXIED`]).
        const PROXIED_RELAY_RESPONSE = 0x4_0000;
        /// One of several parts of a message (since 3.0.1).
        const PART = 0x8_0000;
        /// The last of several parts (since 3.0.1).
        const LAST_PART = 0x10_0000;
        /// Systole's flag for a request: its client reads zlib's format beside bzip2's. The reference ignores or repeats it.
        const OFFERS_ZLIB = 0x0800_0000;
        /// Systole's answer to that offer: both ends read zlib's format, and a long text may have it.
        const ALLOWS_ZLIB = 0x1000_0000;
        /// Systole's flag for a request with the older header: its client reads both formats. The reference ignores it.
        const OFFERS_PARTS = 0x2000_0000;
        /// Internal flag of received messages: the client takes long messages in parts, so that replies need no compression.
        const TAKES_PARTS = 0x4000_0000;
    }
}

impl Flags {
    /// Returns what a request with these flags adds to all later messages for its client. A proxy's offers are not its own.
    #[must_use]
    pub fn accepted_offers(self) -> Flags {
        if self.contains(Flags::OFFERS_ZLIB) && !self.contains(Flags::PROXIED) {
            Flags::ALLOWS_ZLIB
        } else {
            Flags::empty()
        }
    }
}

/// A received message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// Id that the sender chose. The reply has the same.
    pub id: i32,
    /// Flags of the message, including unknown ones.
    pub flags: Flags,
    /// Text of the message, which should be XML.
    pub text: String,
}

/// An error in a received message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The message is shorter than the header.
    #[error("{0} bytes, a header has {HEADER_SIZE}")]
    Short(usize),
    /// From a newer pacemaker.
    #[error("Filtering incompatible v{0} IPC message (only versions <= {VERSION} supported)")]
    Version(u8),
    /// The lengths in the header do not match the received bytes.
    #[error("the header claims {claimed} bytes of text, but there are {there}")]
    Length {
        /// Length according to the header.
        claimed: usize,
        /// Length of the received text.
        there: usize,
    },
    /// The text exceeds the limit, possibly only after decompression.
    #[error("the text exceeds {0} bytes")]
    TooLong(usize),
    /// Decompression failed.
    #[error("Decompression failed: {0}")]
    Unpacking(String),
    /// The text does not end with a NUL byte.
    #[error("the text does not end with a NUL byte")]
    NoEnd,
}

/// A text that is too long to be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "Could not compress {length}-byte message into less than IPC limit of {limit} bytes; \
     set PCMK_ipc_buffer to higher value ({} bytes suggested)",
    length.saturating_mul(4)
)]
pub struct EncodeError {
    /// Length of the text with its NUL byte, in bytes.
    pub length: usize,
    /// Maximum size of a message in bytes.
    pub limit: usize,
}

/// Decodes a message with at most `text_max` bytes of text.
///
/// # Errors
/// [`DecodeError`] if the message is invalid. If its header is complete, also returns the id and flags, for a negative reply.
pub fn decode(bytes: &[u8], text_max: usize) -> Result<Message, (DecodeError, Option<(i32, Flags)>)> {
    let Ok((header, rest)) = Header::read_from_prefix(bytes) else {
        return Err((DecodeError::Short(bytes.len()), None));
    };
    let flags = Flags::from_bits_retain(header.flags);
    match text_of(&header, rest, text_max) {
        Ok(text) => Ok(Message { id: header.qb.id, flags, text }),
        Err(error @ DecodeError::Version(_)) => Err((error, None)),
        Err(error) => Err((error, Some((header.qb.id, flags)))),
    }
}

/// Returns the flags of a message. It has none if it is shorter than its header.
pub(crate) fn flags_of(message: &[u8]) -> Flags {
    Header::read_from_prefix(message).map_or(Flags::empty(), |(header, _)| Flags::from_bits_retain(header.flags))
}

/// Returns a copy of a message with more flags.
pub(crate) fn add_flags(message: &[u8], flags: Flags) -> Vec<u8> {
    let mut changed = message.to_vec();
    if let Ok((header, _)) = Header::mut_from_prefix(&mut changed) {
        header.flags |= flags.bits();
    }
    changed
}

/// Returns the text in `rest`, the bytes after the header. Refuses a newer version of the format.
fn text_of(header: &Header, rest: &[u8], text_max: usize) -> Result<String, DecodeError> {
    if header.version > VERSION {
        return Err(DecodeError::Version(header.version));
    }
    read_text(rest, header.size_uncompressed as usize, header.size_compressed as usize, text_max)
}

/// Reads a text of `length` bytes with its NUL byte, compressed to `packed` bytes unless that is 0. Refuses a length
/// above `text_max`.
pub(crate) fn read_text(rest: &[u8], length: usize, packed: usize, text_max: usize) -> Result<String, DecodeError> {
    if length > text_max {
        return Err(DecodeError::TooLong(text_max));
    }
    as_c_text(read_bytes(rest, length, packed)?)
}

/// Returns the first `length` bytes of `rest`. If `packed` is not 0, decompresses them from that many bytes.
fn read_bytes(rest: &[u8], length: usize, packed: usize) -> Result<Vec<u8>, DecodeError> {
    match packed {
        0 => Ok(rest.get(..length).ok_or(DecodeError::Length { claimed: length, there: rest.len() })?.to_vec()),
        packed => {
            let packed = rest.get(..packed).ok_or(DecodeError::Length { claimed: packed, there: rest.len() })?;
            unpack(packed, length)
        }
    }
}

/// Returns the id, the flags and the text of a message that [`encode`] made.
pub(crate) fn disassemble(message: &[u8]) -> Option<(i32, Flags, Vec<u8>)> {
    let (header, rest) = Header::read_from_prefix(message).ok()?;
    let mut text = read_bytes(rest, header.size_uncompressed as usize, header.size_compressed as usize).ok()?;
    text.pop();
    Some((header.qb.id, Flags::from_bits_retain(header.flags), text))
}

/// Returns a message that [`decode`] refuses, with this id and these flags.
pub(crate) fn invalid(id: i32, flags: Flags) -> Vec<u8> {
    let qb = ResponseHeader::new(id, HEADER_SIZE, 0);
    Header { qb, flags: flags.bits(), version: VERSION, ..Header::default() }.as_bytes().to_vec()
}

/// Encodes a message of at most `limit` bytes, including the header. Compresses the text if it would be longer.
///
/// # Errors
/// [`EncodeError`] if the compressed text is too long, too. The caller must not pass a NUL byte: the receiver ignores the text
/// after it.
pub fn encode(text: impl AsRef<[u8]>, id: i32, flags: Flags, limit: usize) -> Result<Vec<u8>, EncodeError> {
    let text = text.as_ref();
    let length = text.len() + 1;
    let error = EncodeError { length, limit };
    let mut header = Header {
        flags: flags.bits(),
        version: VERSION,
        size_uncompressed: u32::try_from(length).map_err(|_| error)?,
        ..Header::default()
    };
    let mut message = Vec::with_capacity(limit.min(HEADER_SIZE + length));
    message.resize(HEADER_SIZE, 0);
    if HEADER_SIZE + length < limit {
        message.extend_from_slice(text);
        message.push(0);
    } else {
        if !flags.contains(Flags::ALLOWS_ZLIB) || deflate(text, limit, &mut message).is_none() {
            pack(text, limit, &mut message).ok_or(error)?;
        }
        header.flags |= Flags::COMPRESSED.bits();
        header.size_compressed = u32::try_from(message.len() - HEADER_SIZE).map_err(|_| error)?;
    }
    i32::try_from(message.len()).map_err(|_| error)?;
    header.qb = ResponseHeader::new(id, message.len(), 0);
    message[..HEADER_SIZE].copy_from_slice(header.as_bytes());
    Ok(message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Checks the layout with `<ack/>` as pacemaker 2.1.5 sends it.
    #[test]
    fn zlib_needs_an_offer_and_enough_room() {
        let text = "<a b='c'/>".repeat(100_000);
        for (request, limit, is_bzip2) in [
            (Flags::OFFERS_ZLIB, 100_000, false),
            (Flags::OFFERS_ZLIB, 500, true),
            (Flags::OFFERS_ZLIB | Flags::PROXIED, 100_000, true),
            (Flags::empty(), 100_000, true),
        ] {
            let message = encode(&text, 1, request.accepted_offers(), limit).unwrap();
            assert_eq!(message[HEADER_SIZE..].starts_with(b"BZh"), is_bzip2, "{request:?}, {limit}");
            assert!(decode(&message, TEXT_MAX).unwrap().text == text);
        }
    }

    #[test]
    fn short_messages_consist_of_header_and_text_with_nul() {
        let bytes = encode("<ack/>", 7, Flags::CLIENT_RESPONSE, 1000).unwrap();
        let mut expected = Vec::new();
        for word in [7u32, 0, 47, 0, 0, 0, 7, 0, 0x200, 1] {
            expected.extend_from_slice(&word.to_ne_bytes());
        }
        expected.extend_from_slice(b"<ack/>\0");
        assert_eq!(bytes, expected);
        let message = decode(&bytes, TEXT_MAX).unwrap();
        assert_eq!(message, Message { id: 7, flags: Flags::CLIENT_RESPONSE, text: "<ack/>".to_owned() });
    }

    #[test]
    fn only_messages_at_the_limit_are_compressed() {
        let text = "<a/>".repeat(100);
        let whole = HEADER_SIZE + text.len() + 1;
        let plain = encode(&text, 1, Flags::empty(), whole + 1).unwrap();
        assert_eq!(plain.len(), whole);
        let packed = encode(&text, 1, Flags::empty(), whole).unwrap();
        assert!(packed.len() < whole);
        let message = decode(&packed, TEXT_MAX).unwrap();
        assert_eq!(message.text, text);
        assert_eq!(message.flags, Flags::COMPRESSED);
    }

    #[test]
    fn incompressible_messages_are_refused_with_a_suggestion() {
        let mut state = 1u64;
        let noise: String = (0..20_000)
            .map(|_| {
                state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                char::from(b'!' + (state >> 33) as u8 % 90)
            })
            .collect();
        let error = encode(&noise, 1, Flags::empty(), 12_336).unwrap_err();
        assert!(error.to_string().contains("20001-byte message"), "{error}");
        assert!(error.to_string().contains("80004 bytes suggested"), "{error}");
    }

    fn header(size_uncompressed: u32, size_compressed: u32, rest: &[u8]) -> Vec<u8> {
        let header = Header { version: VERSION, size_uncompressed, size_compressed, ..Header::default() };
        [header.as_bytes(), rest].concat()
    }

    #[test]
    fn lengths_in_headers_are_checked() {
        let error = |bytes: &[u8]| decode(bytes, 1 << 20).unwrap_err().0;
        assert_eq!(error(&[0; 39]), DecodeError::Short(39));
        assert_eq!(error(&header(1 << 30, 0, b"x\0")), DecodeError::TooLong(1 << 20));
        assert_eq!(error(&header(1 << 30, 9, b"BZh91AY&SY")), DecodeError::TooLong(1 << 20));
        assert_eq!(error(&header(u32::MAX, u32::MAX, b"")), DecodeError::TooLong(1 << 20));
        assert_eq!(error(&header(3, 0, b"x\0")), DecodeError::Length { claimed: 3, there: 2 });
        assert_eq!(error(&header(0, 0, b"")), DecodeError::NoEnd);
        assert_eq!(error(&header(1, 0, b"x")), DecodeError::NoEnd);
        assert_eq!(decode(&header(3, 0, b"\xfc<\0"), 100).unwrap().text, "\u{fc}\u{fe0d}<");
        assert!(matches!(error(&header(10, 4, b"nope")), DecodeError::Unpacking(_)));
        let mut newer = header(1, 0, b"\0");
        newer[36] = 2;
        assert_eq!(decode(&newer, 100), Err((DecodeError::Version(2), None)));
    }

    #[test]
    fn decompression_stops_at_the_length_in_the_header() {
        let bomb = encode("a".repeat(30 << 20), 1, Flags::empty(), 100_000).unwrap();
        assert!(bomb.len() < 1000);
        assert_eq!(decode(&bomb, 1 << 20).unwrap_err().0, DecodeError::TooLong(1 << 20));
        let mut liar = bomb;
        liar[24..28].copy_from_slice(&1000u32.to_ne_bytes());
        assert_eq!(decode(&liar, 1 << 20).unwrap_err().0, DecodeError::Length { claimed: 1000, there: 1001 });
    }

    proptest! {
        #[test]
        fn encoded_messages_can_be_decoded(text in "[^\0]{0,400}", id: i32, limit in 100usize..1000) {
            if let Ok(bytes) = encode(&text, id, Flags::SERVER_EVENT, limit) {
                prop_assert!(bytes.len() <= limit);
                let message = decode(&bytes, 1 << 20).unwrap();
                prop_assert_eq!(message.id, id);
                prop_assert_eq!(message.text, text);
            }
        }

        #[test]
        fn random_bytes_do_not_cause_a_panic(bytes: Vec<u8>) {
            let _ignored = decode(&bytes, 1 << 16);
        }
    }
}
