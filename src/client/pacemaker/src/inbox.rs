//! What both drivers keep between a transport and a session: received messages, and the end of the connection.

use crate::{error::Error, session::Session};
use core_xml::Document;
use std::{collections::VecDeque, time::Instant};

/// Maximum number of messages from another host that wait while the user only makes calls. One more ends the connection, as a
/// local daemon drops a client that does not read. No event is ever skipped silently.
const BACKLOG_MAX: usize = 10_000;

/// A session, and the messages that it has not seen yet.
#[derive(Debug)]
pub(crate) struct Inbox<S> {
    pub(crate) session: S,
    backlog: VecDeque<Document>,
    /// Why the connection has ended.
    end: Option<Error>,
    /// Whether the session knows of the end.
    is_end_handled: bool,
}

impl<S: Session> Inbox<S> {
    pub(crate) fn new(session: S) -> Inbox<S> {
        Inbox { session, backlog: VecDeque::new(), end: None, is_end_handled: false }
    }

    /// Keeps a message for [`Inbox::next_event`].
    pub(crate) fn push(&mut self, message: Document) {
        if self.backlog.len() >= BACKLOG_MAX {
            self.close(Error::Busy);
        } else if self.end.is_none() {
            self.backlog.push_back(message);
        }
    }

    /// Records that no more messages will come. The first reason counts.
    pub(crate) fn close(&mut self, reason: Error) {
        self.end.get_or_insert(reason);
    }

    /// Fails if the connection has ended.
    pub(crate) fn check_open(&self) -> Result<(), Error> {
        self.end.clone().map_or(Ok(()), Err)
    }

    /// Returns the next event of the received messages; `None` if the driver has to wait. After the end of the connection,
    /// returns the remaining events, and then its reason.
    pub(crate) fn next_event(&mut self, now: Instant) -> Result<Option<S::Event>, Error> {
        while let Some(message) = self.backlog.pop_front() {
            if let Some(event) = self.session.handle_message(message, now) {
                return Ok(Some(event));
            }
        }

        let Some(reason) = &self.end else { return Ok(None) };
        if !self.is_end_handled {
            self.is_end_handled = true;
            self.session.handle_disconnect();
        }
        self.session.tick(now).map(Some).ok_or_else(|| reason.clone())
    }
}
