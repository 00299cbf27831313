//! Reads a client's request: its header, its compression and its XML (`pcmk__client_data2xml()`).

use core_ipc::{ClientId, DecodeError, Flags, Message, TEXT_MAX, decode};
use core_xml::{Document, Limits, ParseError};

/// The reason why a request has no XML.
#[derive(Debug, thiserror::Error)]
pub enum Unreadable {
    /// The header or the compression is invalid.
    #[error("{0}")]
    Encoding(DecodeError),
    /// The text of this client is invalid XML or exceeds the daemon's limits.
    #[error("Invalid XML in message from client {0:?}: {1}")]
    Xml(ClientId, ParseError),
}

/// A request of a client. Unreadable requests reach the daemon too, because their clients may wait for a refusal.
#[derive(Debug)]
pub struct Request {
    /// The sender.
    pub client: ClientId,
    /// Id and flags of the message; `None` if its header is invalid.
    pub header: Option<(i32, Flags)>,
    /// Length of the uncompressed text in bytes; 0 if there is no text.
    pub size: usize,
    /// The content.
    pub message: Result<Document, Unreadable>,
}

impl Request {
    /// Decodes and parses the bytes that a client has sent.
    pub(crate) fn read(client: ClientId, bytes: &[u8], limits: Limits) -> Request {
        match decode(bytes, TEXT_MAX) {
            Ok(Message { id, flags, text }) => {
                let size = text.len();
                let message = Document::parse_owned(text, limits).map_err(|error| Unreadable::Xml(client, error));
                Request { client, header: Some((id, flags)), size, message }
            }
            Err((error, header)) => Request { client, header, size: 0, message: Err(Unreadable::Encoding(error)) },
        }
    }

    /// Returns the id of the message if its client waits for a reply.
    #[must_use]
    pub fn awaited_id(&self) -> Option<i32> {
        self.header.filter(|(_, flags)| flags.contains(Flags::CLIENT_RESPONSE)).map(|(id, _)| id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_ipc::encode;

    fn read(text: &str, flags: Flags) -> Request {
        Request::read(ClientId(1), &encode(text, 7, flags, 1 << 16).unwrap(), Limits::default())
    }

    #[test]
    fn only_a_waiting_client_has_an_awaited_id() {
        let request = read("<a/>", Flags::CLIENT_RESPONSE);
        assert_eq!((request.awaited_id(), request.size, request.message.is_ok()), (Some(7), 4, true));
        assert_eq!(read("<a/>", Flags::empty()).awaited_id(), None);
    }

    #[test]
    fn invalid_xml_keeps_the_header_for_a_refusal() {
        let request = read("<a", Flags::CLIENT_RESPONSE);
        assert_eq!(request.awaited_id(), Some(7));
        assert!(matches!(request.message, Err(Unreadable::Xml(..))));
    }

    #[test]
    fn a_short_message_has_no_header() {
        let request = Request::read(ClientId(1), b"abc", Limits::default());
        assert!(request.header.is_none() && matches!(request.message, Err(Unreadable::Encoding(_))));
    }
}
