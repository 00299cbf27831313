//! Encodes replies. Compression takes a second for 10 MB, and other clients must not wait for that.

use super::{Action, Channel, ClientId, Manager, sender};
use core_ipc::{EncodeError, Flags, HEADER_SIZE, encode};
use core_messages::cib::{CibError, error};
use core_types::{Level, LogLine};
use core_xml::Document;

/// Length in bytes up to which a reply is compressed at once.
const SHORT_MAX: usize = 512 << 10;

/// A reply that is not compressed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RawReply {
    to: ClientId,
    id: i32,
    flags: Flags,
    buffer: usize,
    text: String,
    /// What the client gets if the reply does not fit its buffer.
    refusal: String,
}

impl RawReply {
    /// Compresses the reply, on any thread.
    ///
    /// # Errors
    /// It is too long for the client.
    pub fn compress(&self) -> Result<Vec<u8>, EncodeError> {
        encode(&self.text, self.id, self.flags, self.buffer)
    }

    /// Returns the actions for the result of [`RawReply::compress`].
    #[must_use]
    pub fn into_actions(self, compressed: Result<Vec<u8>, EncodeError>) -> Vec<Action> {
        let line = compressed
            .as_ref()
            .err()
            .map(|error| Action::Log(LogLine::new(Level::Error, "pcmk__ipc_prepare_iov", error.to_string())));
        let message = compressed.or_else(|_| encode(&self.refusal, self.id, self.flags, self.buffer)).map(|bytes| {
            if self.flags.contains(Flags::SERVER_EVENT) {
                Action::Event(self.to, bytes.into())
            } else {
                Action::Reply(self.to, bytes)
            }
        });
        message.into_iter().chain(line).collect()
    }
}

impl Manager {
    /// Sends a message to one client: a reply, or with `SERVER_EVENT` an event. If it is too long, sends an error.
    pub(super) fn send(&mut self, to: ClientId, id: i32, message: &Document, flags: Flags) {
        let Some(client) = self.clients.get(&to) else { return };
        let (text, is_event) = (self.text_of(message), flags.contains(Flags::SERVER_EVENT));
        let Channel::Local { buffer, .. } = client.identity.channel else { return self.send_remote(&[to], &text) };
        // daemons and subscribers rely on the order of their messages
        let may_wait = client.notifications.is_empty() && !client.name.as_deref().is_some_and(sender::is_daemon);
        let flags = flags | client.accepted | Flags::SERVER_FREE;
        let id = if is_event { self.next_event_id() } else { id };
        self.longest = self.longest.max(text.len());
        let needs_compression = text.len().saturating_add(HEADER_SIZE + 1) >= buffer;
        let refusal = if needs_compression { self.text_of(&error(message, CibError::TooLong)) } else { String::new() };
        let reply = RawReply { to, id, flags, buffer, text, refusal };
        if may_wait && needs_compression && reply.text.len() > SHORT_MAX {
            self.actions.push(Action::Compress(reply));
        } else {
            let compressed = reply.compress();
            self.actions.extend(reply.into_actions(compressed));
        }
    }
}
