//! Encodes and decodes messages: a header and XML text with a NUL byte at its end. Long text is compressed.

use core_cib_model::values::NodeName;
use core_ipc::{TEXT_MAX, as_c_text, deflate, pack, unpack};
use core_types::{CsError, mar::ResponseHeader};
use std::mem::offset_of;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// Size of a node name in bytes (`MAX_NAME`).
const NAME_MAX: usize = 256;
/// Minimum length of text that is compressed, in bytes with the NUL byte (`CRM_BZ2_THRESHOLD`).
const PACKED_FROM: usize = 128 << 10;

/// What a sender that reads [`Compression::Zlib`] puts in the recipient's process id. Upstream neither sets nor reads that field.
const ZLIB_OFFER: u32 = u32::from_le_bytes(*b"zlib");

/// The format of a long text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compression {
    /// Upstream's. It needs a third of a second for the CIB of a large cluster, which each join sends.
    Bzip2,
    /// Thirty times as fast, but only for receivers that have offered it.
    Zlib,
}

/// Returns whether the sender of a message reads [`Compression::Zlib`].
#[must_use]
pub fn offers_zlib(message: &[u8]) -> bool {
    split(message).is_ok_and(|(header, _)| header.to.pid == ZLIB_OFFER)
}

/// The kind of daemon that a message is for or from (`enum crm_ais_msg_types`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The CIB manager.
    Cib = 3,
    /// The controller. Elections of attribute daemons use it, too.
    Controller = 4,
    /// The attribute daemon.
    Attributes = 5,
    /// The fencer.
    Fencer = 9,
}

/// A sender or recipient, `pcmk__cpg_host_t`.
#[repr(C)]
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
struct WireHost {
    node: u32,
    pid: u32,
    /// Ignored by all receivers.
    local: u32,
    kind: u32,
    /// Length of the name without a NUL byte.
    name_size: u32,
    name: [u8; NAME_MAX],
}

/// The message header, `pcmk__cpg_msg_t`.
#[repr(C)]
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
struct Header {
    qb: ResponseHeader,
    id: u32,
    is_packed: u32,
    to: WireHost,
    from: WireHost,
    /// Length of the text with its NUL byte.
    size: u32,
    /// Length of the compressed text; 0 if uncompressed.
    packed_size: u32,
}

/// Size of the header in bytes.
pub const HEADER_SIZE: usize = size_of::<Header>();

/// Position of the sender's name in a message, in bytes.
pub const SENDER_NAME_AT: usize = offset_of!(Header, from.name);

/// Returns the size that a message has according to its header, in bytes.
#[must_use]
pub fn claimed_size(header: &[u8; HEADER_SIZE]) -> usize {
    Header::read_from_bytes(header).map_or(0, |header| usize::try_from(header.qb.size).unwrap_or(0))
}

/// A node of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host {
    /// Node id in corosync; 0 if unknown.
    pub node: u32,
    /// Name of the node; empty if unknown.
    pub name: NodeName,
}

impl Host {
    /// Returns the node in the form for messages. Leaves out a name that is too long.
    fn to_wire(&self, kind: u32, pid: u32) -> WireHost {
        let mut place = WireHost { node: self.node, pid, local: 0, kind, name_size: 0, name: [0; NAME_MAX] };
        if let Some(name) = place.name.get_mut(..self.name.len()).filter(|name| name.len() < NAME_MAX) {
            name.copy_from_slice(self.name.as_bytes());
            place.name_size = self.name.len() as u32;
        }
        place
    }
}

impl WireHost {
    /// Returns the name up to the first NUL byte; `None` if the message has none.
    fn name(&self) -> Result<Option<&str>, DecodeError> {
        if self.name_size == 0 {
            return Ok(None);
        }
        let end = self.name.iter().position(|byte| *byte == 0).ok_or(DecodeError::Name)?;
        std::str::from_utf8(&self.name[..end]).map(Some).map_err(|_| DecodeError::Name)
    }
}

/// A received message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerMessage {
    /// Name of the sending node, if the message contains it.
    pub from: Option<String>,
    /// Text of the message, which should be XML.
    pub text: String,
}

/// An error in a received message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The message is shorter than the header.
    #[error("{0} bytes, a header has {HEADER_SIZE}")]
    Short(usize),
    /// The message names another node than its actual sender.
    #[error("claimed nodeid={0}")]
    Sender(u32),
    /// The name of a node has no NUL byte or is not UTF-8.
    #[error("invalid node name")]
    Name,
    /// The message has an unknown class.
    #[error("unknown message class {0}")]
    Class(i32),
    /// The sender reports an error.
    #[error("Sender indicated error {0}")]
    Error(i32),
    /// The lengths in the header do not match the received bytes.
    #[error("Total size {there} inconsistent with payload size {claimed}")]
    Length {
        /// Length according to the header.
        claimed: usize,
        /// Length of the received text.
        there: usize,
    },
    /// The text is invalid.
    #[error(transparent)]
    Text(#[from] core_ipc::DecodeError),
}

/// Decodes a message from node `sender`. Returns `None` if it is not for the node `own`.
///
/// # Errors
/// [`DecodeError`] if the message is invalid.
pub fn decode(bytes: &[u8], sender: u32, own: &Host) -> Result<Option<PeerMessage>, DecodeError> {
    let (header, _) = split(bytes)?;
    if header.from.node != 0 && header.from.node != sender {
        return Err(DecodeError::Sender(header.from.node));
    }
    if header.to.node != 0 && header.to.node != own.node {
        return Ok(None);
    }
    if header.to.name()?.is_some_and(|name| own.name != name) {
        return Ok(None);
    }
    decode_any(bytes).map(Some)
}

/// Returns a message's header and the bytes after it.
fn split(bytes: &[u8]) -> Result<(Header, &[u8]), DecodeError> {
    Header::read_from_prefix(bytes).map_err(|_| DecodeError::Short(bytes.len()))
}

/// Decodes a message, whichever node it is from or for.
///
/// # Errors
/// [`DecodeError`] if the message is invalid.
pub fn decode_any(bytes: &[u8]) -> Result<PeerMessage, DecodeError> {
    let (header, rest) = split(bytes)?;
    if header.qb.id != 0 {
        return Err(DecodeError::Class(header.qb.id));
    }
    if CsError::check(header.qb.error).is_err() {
        return Err(DecodeError::Error(header.qb.error));
    }
    let from = header.from.name()?.map(str::to_owned);
    Ok(PeerMessage { from, text: text_of(&header, rest)? })
}

/// Returns the text in the bytes after the header, decompressed if needed. Fails if the lengths do not match or the
/// text is invalid or too long.
fn text_of(header: &Header, rest: &[u8]) -> Result<String, DecodeError> {
    let is_packed = header.is_packed != 0 && header.size > 0;
    let claimed = if is_packed { header.packed_size } else { header.size } as usize;
    let total = usize::try_from(header.qb.size).ok();
    if claimed != rest.len() || total != Some(HEADER_SIZE + claimed) {
        return Err(DecodeError::Length { claimed, there: rest.len() });
    }
    let length = header.size as usize;
    if length > TEXT_MAX {
        return Err(core_ipc::DecodeError::TooLong(TEXT_MAX).into());
    }
    let text = if is_packed { unpack(rest, length)? } else { rest.to_vec() };
    Ok(as_c_text(text)?)
}

/// Encodes a message from the daemon `pid` on `own` to a node or, for `None`, to all. `id` is the sender's count.
#[must_use]
pub fn encode(
    text: &str,
    id: u32,
    kind: Kind,
    to: Option<&Host>,
    own: &Host,
    pid: u32,
    compression: Compression,
) -> Vec<u8> {
    let envelope = Envelope { to, to_kind: kind as u32, is_local: false, from: &own.name, from_kind: kind as u32, pid };
    envelope.encode_with(text.as_bytes(), id, ZLIB_OFFER, compression)
}

/// The recipient and the sender of a message of any program.
#[derive(Clone, Copy, Debug)]
pub struct Envelope<'a> {
    /// The receiving node; `None` for all.
    pub to: Option<&'a Host>,
    /// The kind of recipient: a [`Kind`], or another number of `enum crm_ais_msg_types`.
    pub to_kind: u32,
    /// A mark that no receiver acts on.
    pub is_local: bool,
    /// The name of the sending node.
    pub from: &'a str,
    /// The kind of sender. A program that is no daemon uses its process id.
    pub from_kind: u32,
    /// The sender's process id.
    pub pid: u32,
}

impl Envelope<'_> {
    /// Encodes a message with a text that has no NUL byte. `id` is the sender's count.
    #[must_use]
    pub fn encode(&self, text: &[u8], id: u32) -> Vec<u8> {
        self.encode_with(text, id, 0, Compression::Bzip2)
    }

    fn encode_with(&self, text: &[u8], id: u32, offer: u32, compression: Compression) -> Vec<u8> {
        let all = Host { node: 0, name: NodeName::default() };
        let to = WireHost { local: self.is_local.into(), ..self.to.unwrap_or(&all).to_wire(self.to_kind, offer) };
        let from = Host { node: 0, name: self.from.into() }.to_wire(self.from_kind, self.pid);
        let length = text.len() + 1;
        let mut header =
            Header { qb: ResponseHeader::default(), id, is_packed: 0, to, from, size: length as u32, packed_size: 0 };
        let mut message = vec![0; HEADER_SIZE];
        let compress = if compression == Compression::Zlib { deflate } else { pack };
        // only if that makes it shorter
        if length >= PACKED_FROM && compress(text, HEADER_SIZE + length, &mut message).is_some() {
            header.is_packed = 1;
            header.packed_size = (message.len() - HEADER_SIZE) as u32;
        } else {
            message.truncate(HEADER_SIZE);
            message.extend_from_slice(text);
            message.push(0);
        }
        header.qb = ResponseHeader::new(0, message.len(), CsError::code(Ok(())));
        message[..HEADER_SIZE].copy_from_slice(header.as_bytes());
        message
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn host(node: u32, name: &str) -> Host {
        Host { node, name: name.into() }
    }

    fn to_n2(text: &str) -> Vec<u8> {
        encode(text, 7, Kind::Cib, Some(&host(2, "n2")), &host(1, "n1"), 99, Compression::Bzip2)
    }

    #[test]
    fn short_messages_consist_of_header_and_text_with_nul() {
        let bytes = to_n2("<a/>");
        let word = |at: usize| u32::from_le_bytes(bytes[at..at + 4].try_into().unwrap());
        assert_eq!(HEADER_SIZE, 592);
        // class, size, error; id, compression; for recipient and sender: node, process, local, kind, length of the name; sizes
        let words = [0, 8, 16, 24, 28, 32, 36, 40, 44, 48, 308, 312, 316, 320, 324, 584, 588].map(word);
        assert_eq!(words, [0, 597, 1, 7, 0, 2, ZLIB_OFFER, 0, 3, 2, 0, 99, 0, 3, 2, 5, 0]);
        assert_eq!(bytes[52..54], *b"n2");
        assert_eq!(bytes[328..330], *b"n1");
        assert_eq!(bytes[592..], *b"<a/>\0");
        let expected = PeerMessage { from: Some("n1".to_owned()), text: "<a/>".to_owned() };
        assert_eq!(decode(&bytes, 1, &host(2, "N2")), Ok(Some(expected)));
    }

    #[test]
    fn only_daemons_offer_zlib_and_they_read_both_formats() {
        let long = "<a b=\"c\"/>".repeat(20_000);
        for (compression, start) in [(Compression::Bzip2, b'B'), (Compression::Zlib, 0x78)] {
            let bytes = encode(&long, 1, Kind::Cib, None, &host(1, "n1"), 9, compression);
            assert_eq!((offers_zlib(&bytes), bytes[HEADER_SIZE]), (true, start));
            assert_eq!(decode_any(&bytes).unwrap().text, long);
        }

        let program = Envelope { to: None, to_kind: 0, is_local: false, from: "n1", from_kind: 9, pid: 9 };
        assert!(!offers_zlib(&program.encode(b"<a/>", 1)));
    }

    #[test]
    fn messages_for_other_nodes_are_ignored() {
        for other in [host(3, "n2"), host(2, "n3")] {
            assert_eq!(decode(&to_n2("<a/>"), 1, &other), Ok(None));
        }
        let to_all = encode("<a/>", 1, Kind::Cib, None, &host(1, "n1"), 9, Compression::Bzip2);
        let by_name = encode("<a/>", 1, Kind::Cib, Some(&host(0, "n2")), &host(1, "n1"), 9, Compression::Bzip2);
        for bytes in [to_all, by_name] {
            assert!(decode(&bytes, 1, &host(2, "n2")).unwrap().is_some());
        }
    }

    #[test]
    fn long_messages_are_compressed_if_that_makes_them_shorter() {
        let long = "<a b=\"c\"/>".repeat(20_000);
        let bytes = to_n2(&long);
        assert!(bytes.len() < 10_000);
        assert_eq!(decode(&bytes, 1, &host(2, "n2")).unwrap().unwrap().text, long);
        let noise: String = (0..PACKED_FROM as u64)
            .map(|n| {
                char::from_u32((n.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 45) as u32 % 0x0d_0000 + 0x100).unwrap_or('x')
            })
            .collect();
        let bytes = to_n2(&noise);
        assert_eq!(decode(&bytes, 1, &host(2, "n2")).unwrap().unwrap().text, noise);
    }

    #[test]
    fn inconsistent_messages_are_refused() {
        let good = to_n2("<a/>");
        let with = |at: usize, value: u32| {
            let mut bytes = good.clone();
            bytes[at..at + 4].copy_from_slice(&value.to_le_bytes());
            decode(&bytes, 1, &host(2, "n2"))
        };
        assert_eq!(decode(&good[..100], 1, &host(2, "n2")), Err(DecodeError::Short(100)));
        assert_eq!(with(308, 3), Err(DecodeError::Sender(3)));
        assert_eq!(with(0, 1), Err(DecodeError::Class(1)));
        assert_eq!(with(16, 6), Err(DecodeError::Error(6)));
        for size in [0, 4, 6, u32::MAX] {
            assert_eq!(with(584, size), Err(DecodeError::Length { claimed: size as usize, there: 5 }));
        }
        assert_eq!(with(8, 596), Err(DecodeError::Length { claimed: 5, there: 5 }));
        assert!(matches!(with(28, 1), Err(DecodeError::Length { claimed: 0, there: 5 })));
        let mut endless = good.clone();
        endless[328..584].fill(b'n');
        assert_eq!(decode(&endless, 1, &host(2, "n2")), Err(DecodeError::Name));
    }

    proptest! {
        #[test]
        fn random_bytes_do_not_cause_a_panic(bytes in proptest::collection::vec(any::<u8>(), 0..700)) {
            let _ignored = decode(&bytes, 1, &host(2, "n2"));
        }

        #[test]
        fn damaged_messages_do_not_cause_a_panic(at in 0usize..620, value in any::<u8>()) {
            let mut bytes = to_n2(&"<abc/>".repeat(5));
            bytes[at] = value;
            let _ignored = decode(&bytes, 1, &host(2, "n2"));
        }
    }
}
