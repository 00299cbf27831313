//! What the CIB manager sends. Each type keeps the parsed message and reads it on demand, because it may hold a whole CIB.

use super::error::Error;
use crate::{error, session::CallId};
use core_messages::{
    cib::{CLIENT_NAME, CibError, Kind, Notification, ORIGIN, SUBTYPE, UPDATE_RESULT, call_of, output_of, rc_of},
    results::Code,
};
use core_xml::{Document, Element, Version};
use nix::errno::Errno;

/// Something that the manager has sent outside an awaited reply.
#[derive(Clone, Debug)]
pub enum Event {
    /// The CIB has changed.
    Changed(Change),
    /// Any other notification that the client has subscribed to, such as that of a refused change.
    Notification(Document),
    /// The end of the request that was posted with this tag.
    Answer(u32, Result<Reply, error::Error>),
    /// A reply to no open call, for example to one that has timed out.
    Unclaimed(Reply),
    /// A message of a type that this client does not know.
    Unknown(Document),
}

impl Event {
    /// Reads a message without regard to open calls: every reply is [`Event::Unclaimed`].
    #[must_use]
    pub fn of(message: Document) -> Event {
        match Kind::of(&message) {
            Ok(Kind::Reply) => Event::Unclaimed(Reply(message)),
            Ok(Kind::Notification) => match find_patchset(&message) {
                Some(patchset) => Event::Changed(Change { message, patchset }),
                None => Event::Notification(message),
            },
            Err(_) => Event::Unknown(message),
        }
    }

    /// Returns the message of a notification of any kind; `None` for other events.
    #[must_use]
    pub fn into_notification(self) -> Option<Document> {
        match self {
            Event::Changed(Change { message, .. }) | Event::Notification(message) => Some(message),
            Event::Answer(..) | Event::Unclaimed(_) | Event::Unknown(_) => None,
        }
    }
}

/// Returns the patchset in the notification of a change; `None` for refused changes and other notifications.
fn find_patchset(message: &Document) -> Option<Element> {
    let kind = message.attribute(message.root(), SUBTYPE).and_then(Notification::named);
    if kind != Some(Notification::Diff) || rc_of(message) != Some(0) {
        return None;
    }
    message.child(message.child(message.root(), Some(UPDATE_RESULT))?, None)
}

/// One change of the CIB. All nodes report the same changes in the same order.
#[derive(Clone, Debug)]
pub struct Change {
    message: Document,
    patchset: Element,
}

impl Change {
    /// Returns the CIB's version after the change.
    #[must_use]
    pub fn version(&self) -> Version {
        core_xml::patch_versions_in(&self.message, self.patchset).1
    }

    /// Returns the name of the client that has made the change, if the manager tells it.
    #[must_use]
    pub fn client(&self) -> Option<&str> {
        self.message.attribute(self.message.root(), CLIENT_NAME)
    }

    /// Returns the node of that client, if the manager tells it.
    #[must_use]
    pub fn node(&self) -> Option<&str> {
        self.message.attribute(self.message.root(), ORIGIN)
    }

    /// Returns a copy of the patchset, which [`Document::apply`] applies to a CIB of the previous version.
    #[must_use]
    pub fn patchset(&self) -> Document {
        self.message.extract(self.patchset)
    }

    /// Returns the whole notification.
    #[must_use]
    pub fn message(&self) -> &Document {
        &self.message
    }
}

/// The manager's reply to a request. It may be a refusal.
#[derive(Clone, Debug)]
pub struct Reply(pub(super) Document);

impl Reply {
    /// Returns the call that this answers.
    #[must_use]
    pub fn call(&self) -> Option<CallId> {
        call_of(&self.0).map(CallId)
    }

    /// Returns the result as libcib does: 0, or a negative code.
    #[must_use]
    pub fn rc(&self) -> i32 {
        match rc_of(&self.0) {
            // the managers repair that among themselves
            Some(rc) if rc == CibError::DiffResync.rc() => 0,
            Some(rc) => rc,
            None => -(Errno::EPROTO as i32),
        }
    }

    /// Checks that the request has succeeded.
    ///
    /// # Errors
    /// [`Error::Refused`] or [`Error::Failed`].
    pub fn check(&self) -> Result<(), Error> {
        match self.rc() {
            0 => Ok(()),
            rc => Err(CibError::from_rc(rc).map_or(Error::Failed(Code::new(rc)), Error::Refused)),
        }
    }

    /// Returns a copy of the request's output. A refusal may have one, too, such as the CIB that is not valid.
    #[must_use]
    pub fn output(&self) -> Option<Document> {
        output_of(&self.0)
    }

    /// Returns the whole reply.
    #[must_use]
    pub fn message(&self) -> &Document {
        &self.0
    }
}
