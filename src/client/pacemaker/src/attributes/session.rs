//! The attribute daemon's protocol, without I/O. There is no registration and no event: each request has one reply.

use crate::{
    error::{self, RequestError},
    session::{self, CallId, Request},
};
use core_messages::{
    attributes::{self, Change, Failures, SyncPoint, Task, Values},
    exit,
    nodes::NodeKey,
};
use core_xml::Document;
use nix::errno::Errno;
use std::{
    convert::Infallible,
    time::{Duration, Instant},
};

/// The reason why a request to the attribute daemon has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// There is no connection, or no reply. Systole's daemon also ends the connection if the ACLs forbid a change.
    #[error("attribute daemon: {0}")]
    Connection(error::Error),
    /// The change has not reached its [`SyncPoint`] in time.
    #[error("the attribute daemons have not confirmed the change in time: query the attribute before you repeat it")]
    Unconfirmed,
    /// The daemon has refused the request with this exit status.
    #[error("the attribute daemon has refused the request ({}): see its log", exit::describe(*.0))]
    Refused(u8),
}

// Not derived: the cause is part of the text, and a report of all sources would show it twice.
impl From<error::Error> for Error {
    fn from(error: error::Error) -> Error {
        Error::Connection(error)
    }
}

impl From<Error> for RequestError {
    fn from(error: Error) -> RequestError {
        match error {
            Error::Connection(cause) => cause.into(),
            Error::Unconfirmed => Errno::ETIME.into(),
            Error::Refused(status) => RequestError::because(Errno::EPROTO, exit::describe(status)),
        }
    }
}

/// A request that the daemon only acknowledges.
#[derive(Clone, Copy, Debug)]
pub enum Command<'a> {
    /// Make changes of one kind, for one user. Since Pacemaker 2.1.6, the acknowledgement can wait for a [`SyncPoint`].
    Update(&'a [Change], Option<SyncPoint>),
    /// Remove fail counts.
    ClearFailures(&'a Failures),
    /// Write all values to the CIB. The node's name only goes to the log.
    Refresh(Option<&'a str>),
    /// Remove the values of a node, by default of the daemon's own.
    Purge(Option<&'a str>),
    /// Forget a node that was removed from the cluster.
    Forget(NodeKey<'a>),
    /// Any message of `core_messages::attributes`.
    Message(&'a Document),
}

/// The client's side of the attribute daemon's protocol.
#[derive(Debug)]
pub struct Session {
    timeout: Duration,
}

impl Session {
    /// Creates a session whose requests may each take `timeout`.
    #[must_use]
    pub fn new(timeout: Duration) -> Session {
        Session { timeout }
    }

    /// Returns the request for a command. [`Session::read_acknowledgement`] reads its reply.
    #[must_use]
    pub fn command(&self, command: Command<'_>) -> Request {
        let message = match command {
            Command::Update(changes, point) => {
                let mut message = attributes::update(changes);
                attributes::set_user(&mut message, changes.first().and_then(|change| change.user.as_deref()));
                if let Some(point) = point {
                    point.add_to(&mut message);
                }
                message
            }
            Command::ClearFailures(failures) => failures.document(),
            Command::Refresh(node) => attributes::command(Task::Refresh, node),
            Command::Purge(node) => attributes::command(Task::RemovePeer, node),
            Command::Forget(node) => attributes::forget(node),
            Command::Message(message) => message.clone(),
        };
        Request::new(CallId::NONE, message, self.timeout)
    }

    /// Returns the query for an attribute on one node, or on all. [`Session::read_values`] reads its reply.
    #[must_use]
    pub fn query(&self, name: &str, node: Option<&str>) -> Request {
        Request::new(CallId::NONE, attributes::query(name, node), self.timeout)
    }

    /// Reads the reply to a command.
    ///
    /// # Errors
    /// [`Error::Unconfirmed`] or [`Error::Refused`].
    pub fn read_acknowledgement(reply: &Document) -> Result<(), Error> {
        match reply.attribute(reply.root(), "status").and_then(|status| status.parse().ok()) {
            None | Some(exit::OK | exit::INDETERMINATE) => Ok(()),
            Some(exit::TIMEOUT) => Err(Error::Unconfirmed),
            Some(status) => Err(Error::Refused(status)),
        }
    }

    /// Reads the reply to a query. An unknown attribute has no values.
    ///
    /// # Errors
    /// The reply is something else, which must not pass for an attribute without values.
    pub fn read_values(reply: &Document) -> Result<Values, Error> {
        Session::read_acknowledgement(reply)?;
        core_messages::client::check_query_reply(reply).map_err(error::Error::invalid)?;
        Ok(attributes::values_in(reply).unwrap_or_default())
    }
}

impl session::Session for Session {
    type Event = Infallible;

    fn is_reply(&self, _: CallId, _: &Document) -> bool {
        true
    }

    fn handle_message(&mut self, _: Document, _: Instant) -> Option<Infallible> {
        None
    }

    fn cancel(&mut self, _: CallId) {}

    fn handle_disconnect(&mut self) {}

    fn deadline(&self) -> Option<Instant> {
        None
    }

    fn tick(&mut self, _: Instant) -> Option<Infallible> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_types::Release;

    #[test]
    fn only_an_acknowledgement_without_a_failure_is_a_success() {
        let read = |status: u8| Session::read_acknowledgement(&format!("<ack status='{status}'/>").parse().unwrap());
        assert_eq!(read(exit::INDETERMINATE), Ok(()));
        assert_eq!(read(exit::TIMEOUT), Err(Error::Unconfirmed));
        assert_eq!(read(exit::PROTOCOL), Err(Error::Refused(exit::PROTOCOL)));
    }

    #[test]
    fn a_strange_reply_is_no_unknown_attribute() {
        assert_eq!(Session::read_values(&attributes::reply("a", None, Release::OLDEST)), Ok(Vec::new()));
        assert!(Session::read_values(&Document::new("nonsense")).is_err());
    }
}
