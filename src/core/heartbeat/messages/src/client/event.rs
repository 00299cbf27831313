//! The messages with which Heartbeat reports a change.

use crate::{Message, field, kind};

/// A new status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum Event<'a> {
    /// A node is `init`, `up`, `active`, `ping` or `dead`.
    Node { node: &'a str, status: &'a str },
    /// A link to a node is `up` or `dead`.
    Link { node: &'a str, link: &'a str, status: &'a str },
    /// A client has changed (`join`, `leave`), or a node answers a query about it (`online`, `offline`).
    Client { node: &'a str, client: &'a str, status: &'a str },
}

impl Event<'_> {
    /// Returns the event that a message reports. `None` for other messages, and if a field is missing.
    #[must_use]
    pub fn read(message: &Message) -> Option<Event<'_>> {
        let is = |kind: &str| message.kind().eq_ignore_ascii_case(kind);
        let text = |name| message.text(name);
        let (source, status) = (text(field::SOURCE), text(field::STATUS));
        if is(kind::STATUS) || is(kind::PING_STATUS) {
            Some(Event::Node { node: source?, status: status? })
        } else if is(kind::LINK_STATUS) {
            Some(Event::Link { node: text(field::NODE)?, link: text(field::INTERFACE)?, status: status? })
        } else if is(kind::CLIENT_CHANGE) {
            Some(Event::Client { node: source?, client: text(field::FROM_CLIENT)?, status: status? })
        } else if is(kind::CLIENT_REPLY) {
            Some(Event::Client {
                node: source?,
                client: text(field::CLIENT_NAME)?,
                status: text(field::CLIENT_STATUS)?,
            })
        } else {
            None
        }
    }
}
