//! The messages of pacemaker 3.0.1 and later: the header has one size, and a long text comes in parts instead of compressed.
//!
//! A connection converts them, so that services and clients know only one format.

use crate::BUFFER_DEFAULT;
use crate::message::{Flags, HEADER_SIZE, TEXT_MAX, add_flags, disassemble, encode, flags_of, invalid};
use core_types::{Change, Release, mar::ResponseHeader};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The header, `pcmk__ipc_header_t` since 3.0.1. It is as long as the older one.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default, FromBytes, IntoBytes, Immutable, KnownLayout)]
struct Header {
    qb: ResponseHeader,
    /// Length of this part's text with its NUL byte.
    size: u32,
    flags: u32,
    version: u8,
    pad1: u8,
    /// Number of the part, from 0.
    part: u16,
    /// Contains the version in the older header, and 0 here.
    older_version: u32,
}

const _: () = assert!(size_of::<Header>() == HEADER_SIZE, "both headers have the same length");

/// Version of this format in its header.
const VERSION: u8 = 1;
/// Maximum length of a part's text in bytes. Clients have a buffer of a fixed size.
const TEXT_OF_PART_MAX: usize = BUFFER_DEFAULT as usize - HEADER_SIZE - 1;

/// The format that a client uses, and the parts of its unfinished message.
#[derive(Debug, Default)]
pub struct Format {
    /// Whether the client reads messages with the newer header.
    is_newer: bool,
    /// Whether the client passes replies on to another host. It does not wait for them.
    is_proxy: bool,
    /// See [`Flags::accepted_offers`].
    accepted: Flags,
    /// Id and flags of the unfinished message.
    begun: Option<(i32, Flags)>,
    text: Vec<u8>,
    /// Number of the next part.
    next: u16,
}

impl Format {
    /// Returns the format in which a client must send to the daemons of a release.
    #[must_use]
    pub fn of(release: Release) -> Format {
        Format { is_newer: release.has(Change::MessagesComeInParts), ..Format::default() }
    }

    /// Returns the length above which a message must be compressed, for an IPC buffer of `buffer` bytes.
    #[must_use]
    pub fn limit(&self, buffer: usize) -> usize {
        if self.is_newer { usize::MAX } else { buffer }
    }

    /// Returns the size that an IPC buffer needs for this format, in bytes. Parts are as long whatever `PCMK_ipc_buffer` says.
    #[must_use]
    pub fn buffer_min(&self) -> usize {
        if self.is_newer { BUFFER_DEFAULT as usize } else { 0 }
    }

    /// Returns the flags that messages for the client get.
    #[must_use]
    pub fn accepted_offers(&self) -> Flags {
        self.accepted
    }

    /// Converts a received message to the older format. Returns false if more parts follow. An invalid part becomes an invalid
    /// message, which the service refuses.
    pub fn receive(&mut self, message: &mut Vec<u8>) -> bool {
        let Ok((header, text)) = Header::read_from_prefix(message) else { return true };
        self.is_newer = header.older_version == 0 && header.version != 0;
        if !self.is_newer {
            let flags = flags_of(message);
            self.is_proxy |= flags.contains(Flags::PROXIED);
            self.accepted |= flags.accepted_offers();
            // a proxy passes on the flags of its client, and may not know parts itself
            if flags.contains(Flags::OFFERS_PARTS) && !self.is_proxy {
                self.is_newer = true;
                *message = add_flags(message, Flags::TAKES_PARTS);
            }
            return true;
        }
        let flags = Flags::from_bits_retain(header.flags);
        self.is_proxy |= flags.contains(Flags::PROXIED);
        let added = self.append_part(&header, flags, text);
        if added && flags.contains(Flags::PART) && !flags.contains(Flags::LAST_PART) {
            return false;
        }
        let (id, flags) = self.begun.take().unwrap_or((header.qb.id, flags));
        let text = std::mem::take(&mut self.text);
        let flags = flags.difference(Flags::PART | Flags::LAST_PART) | Flags::TAKES_PARTS;
        let whole = if added { encode(text, id, flags, usize::MAX).ok() } else { None };
        *message = whole.unwrap_or_else(|| invalid(id, flags));
        true
    }

    /// Appends a part to the unfinished message; part 0 begins a new one. Returns false if the part is out of sequence
    /// or malformed, or the text would reach [`TEXT_MAX`].
    fn append_part(&mut self, header: &Header, flags: Flags, text: &[u8]) -> bool {
        let is_first = header.part == 0;
        if is_first {
            self.begun = Some((header.qb.id, flags));
            self.text.clear();
            self.next = 0;
        }
        let continues = self.begun.is_some_and(|(id, _)| id == header.qb.id) && header.part == self.next;
        let text = usize::try_from(header.size).ok().and_then(|size| text.get(..size)?.strip_suffix(b"\0"));
        let Some(text) = text.filter(|text| continues && self.text.len() + text.len() < TEXT_MAX) else { return false };
        self.text.extend_from_slice(text);
        self.next = self.next.wrapping_add(1);
        true
    }

    /// Converts a reply into an event if the client is a proxy for another host. Returns `None` for other clients.
    #[must_use]
    pub fn as_event(&self, reply: &[u8]) -> Option<Vec<u8>> {
        self.is_proxy.then(|| add_flags(reply, Flags::SERVER_EVENT | Flags::PROXIED_RELAY_RESPONSE))
    }

    /// Converts a message to this format. Returns its parts, or `None` if it can be sent as it is.
    #[must_use]
    pub fn parts(&self, message: &[u8]) -> Option<Vec<Vec<u8>>> {
        if !self.is_newer {
            return None;
        }
        let (id, flags, text) = disassemble(message)?;
        // a remote node's request has the flags of its first part
        let flags = flags.difference(Flags::COMPRESSED | Flags::TAKES_PARTS | Flags::PART | Flags::LAST_PART);
        let chunks: Vec<&[u8]> = if text.is_empty() { vec![&[]] } else { text.chunks(TEXT_OF_PART_MAX).collect() };
        let last = chunks.len() - 1;
        let part = |(index, text): (usize, &&[u8])| {
            let marks = match index {
                0 if last == 0 => Flags::empty(),
                index if index == last => Flags::PART | Flags::LAST_PART,
                _ => Flags::PART,
            };
            let header = Header {
                qb: ResponseHeader::new(id, HEADER_SIZE + text.len() + 1, 0),
                size: u32::try_from(text.len() + 1).unwrap_or(u32::MAX),
                flags: (flags | marks).bits(),
                version: VERSION,
                part: u16::try_from(index).unwrap_or(u16::MAX),
                ..Header::default()
            };
            [header.as_bytes(), text, b"\0"].concat()
        };
        Some(chunks.iter().enumerate().map(part).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Message, decode};

    /// Returns a message as pacemaker 3.0.1 sends it, in parts if it is long.
    fn newer(id: i32, flags: Flags, text: &str) -> Vec<Vec<u8>> {
        let format = Format::of("3.0.1".parse().unwrap());
        format.parts(&encode(text, id, flags, usize::MAX).unwrap()).unwrap()
    }

    fn received(format: &mut Format, mut part: Vec<u8>) -> Option<Message> {
        format.receive(&mut part).then(|| decode(&part, TEXT_MAX).unwrap())
    }

    #[test]
    fn older_messages_stay_as_they_are() {
        let mut format = Format::default();
        let message = encode("<a/>", 7, Flags::CLIENT_RESPONSE, 1000).unwrap();
        let mut same = message.clone();
        assert!(format.receive(&mut same));
        assert_eq!(same, message);
        assert_eq!(format.parts(&message), None);
    }

    #[test]
    fn clients_that_relay_replies_get_them_as_events() {
        let reply = encode("<ack/>", 7, Flags::SERVER_FREE, 1000).unwrap();
        let mut format = Format::default();
        assert!(format.receive(&mut encode("<a/>", 7, Flags::CLIENT_RESPONSE, 1000).unwrap()));
        assert_eq!(format.as_event(&reply), None);
        let flags = Flags::CLIENT_RESPONSE | Flags::PROXIED;
        for mut message in
            [vec![encode("<a/>", 7, flags, 1000).unwrap()], newer(7, flags, "<a/>")].into_iter().flatten()
        {
            let mut format = Format::default();
            assert!(format.receive(&mut message));
            let event = decode(&format.as_event(&reply).unwrap(), TEXT_MAX).unwrap();
            let flags = Flags::SERVER_FREE | Flags::SERVER_EVENT | Flags::PROXIED_RELAY_RESPONSE;
            assert_eq!(event, Message { id: 7, flags, text: "<ack/>".to_owned() });
        }
    }

    #[test]
    fn a_short_message_is_one_part() {
        let parts = newer(7, Flags::CLIENT_RESPONSE, "<a/>");
        let mut expected = Vec::new();
        for word in [7u32, 0, 45, 0, 0, 0, 5, 0x200, 1, 0] {
            expected.extend_from_slice(&word.to_ne_bytes());
        }
        expected.extend_from_slice(b"<a/>\0");
        assert_eq!(parts, [expected]);
        let mut format = Format::default();
        let flags = Flags::CLIENT_RESPONSE | Flags::TAKES_PARTS;
        let message = received(&mut format, parts[0].clone());
        assert_eq!(message, Some(Message { id: 7, flags, text: "<a/>".to_owned() }));
        assert!(format.parts(&encode("<b/>", 7, flags, 1000).unwrap()).is_some());
    }

    #[test]
    fn long_messages_come_in_parts_and_are_sent_in_parts() {
        for length in [TEXT_OF_PART_MAX, TEXT_OF_PART_MAX + 1, 3 * TEXT_OF_PART_MAX, 1 << 20] {
            let text = "abcdefg".repeat(length / 7 + 1)[..length].to_owned();
            let parts = newer(7, Flags::empty(), &text);
            assert_eq!(parts.len(), length.div_ceil(TEXT_OF_PART_MAX));
            assert!(parts.iter().all(|part| part.len() <= BUFFER_DEFAULT as usize));
            let mut format = Format::default();
            let messages: Vec<Message> = parts.into_iter().filter_map(|part| received(&mut format, part)).collect();
            assert_eq!(messages, [Message { id: 7, flags: Flags::TAKES_PARTS, text }]);
        }
    }

    #[test]
    fn compressed_messages_are_sent_in_parts() {
        let format = Format::of("3.0.1".parse().unwrap());
        let text = "a".repeat(300_000);
        let parts = format.parts(&encode(&text, 1, Flags::SERVER_EVENT, 100_000).unwrap()).unwrap();
        assert_eq!(parts.len(), 3);
        let mut format = Format::default();
        let whole = parts.into_iter().find_map(|part| received(&mut format, part)).unwrap();
        assert_eq!(whole.flags, Flags::SERVER_EVENT | Flags::TAKES_PARTS);
        assert_eq!(whole.text, text);
    }

    #[test]
    fn a_relayed_request_does_not_keep_the_marks_of_its_former_parts() {
        for marks in [Flags::PART, Flags::PART | Flags::LAST_PART] {
            for text in ["<a/>".to_owned(), "a".repeat(2 * TEXT_OF_PART_MAX)] {
                assert!(newer(7, Flags::PROXIED | marks, &text) == newer(7, Flags::PROXIED, &text), "{marks:?}");
            }
        }
    }

    #[test]
    fn wrong_parts_become_invalid_messages() {
        let parts = newer(7, Flags::empty(), &"a".repeat(3 * TEXT_OF_PART_MAX));
        let other = newer(8, Flags::empty(), &"a".repeat(3 * TEXT_OF_PART_MAX));
        for wrong in [&parts[2], &other[1], &parts[1][..50].to_vec()] {
            let mut format = Format::default();
            assert!(!format.receive(&mut parts[0].clone()));
            let mut message = wrong.clone();
            assert!(format.receive(&mut message));
            assert!(decode(&message, TEXT_MAX).is_err());
            let message = received(&mut format, newer(9, Flags::empty(), "<a/>").remove(0));
            assert_eq!(message.map(|message| message.id), Some(9));
        }
    }

    proptest::proptest! {
        #[test]
        fn random_messages_do_not_cause_a_panic(messages: Vec<Vec<u8>>) {
            let mut format = Format::default();
            for mut message in messages {
                format.receive(&mut message);
                drop(format.parts(&message));
            }
        }
    }
}
