//! The daemons' protocols without I/O, for programs with an event loop of their own.
//!
//! A session is the client's side of one daemon's protocol. It owns the registration, call ids, the matching of replies,
//! subscriptions, timeouts and what a disconnection means for open calls. It does no I/O and reads no clock. It never calls
//! its user either: it returns events, so that it is not borrowed while the user's code runs.
//!
//! A driver moves its messages: [`crate::blocking::Driver`], `tokio::Driver`, or a C library with GLib's main loop.
//!
//! ```text
//! session.some_request(..)  ->  Request  ->  driver.call()  ->  reply  ->  session.read_some_reply(..)
//!                                        ->  driver.send()
//! any other message  ->  Session::handle_message()  ->  event  ->  driver.next_event()
//! ```
//!
//! # Adding a daemon
//! 1. Define its messages in `core_messages`, for both ends.
//! 2. Add a module with a `Session` and an `Event`. Give the session one method for each kind of [`Request`] and one for each
//!    kind of awaited reply, keep its open calls in [`Calls`], and implement [`Session`]. Test it without a daemon.
//! 3. Add a `Client` on the blocking driver and an `AsyncClient` on tokio's. They connect, register and forward; they decide nothing.

use crate::{error::Error, request::message_text};
use core_xml::Document;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    time::{Duration, Instant},
};

/// Maximum number of calls of a session whose results have not arrived.
pub const OPEN_CALLS_MAX: usize = 100_000;

/// The client's side of a daemon's protocol, as a driver sees it.
pub trait Session {
    /// What the daemon reports outside the replies that a driver waits for.
    type Event;

    /// Returns whether a message from another host is the reply to a call. Local replies need no test, because IPC has a
    /// separate channel for them.
    fn is_reply(&self, call: CallId, message: &Document) -> bool;

    /// Takes a message that no driver waits for. Returns `None` if it means nothing to the user.
    fn handle_message(&mut self, message: Document, now: Instant) -> Option<Self::Event>;

    /// Forgets a call whose request was not sent, or whose reply did not come. The driver reports the error.
    fn cancel(&mut self, call: CallId);

    /// Records that the connection has ended. [`Session::tick`] then returns the events for the open calls.
    fn handle_disconnect(&mut self);

    /// Returns when [`Session::tick`] has the next event; `None` if there is no timer.
    fn deadline(&self) -> Option<Instant>;

    /// Returns the next event that is due without a message, such as a timeout. Call it until it returns `None`.
    fn tick(&mut self, now: Instant) -> Option<Self::Event>;
}

/// The number by which a client recognises the result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CallId(pub i32);

impl CallId {
    /// The id of requests that have no number in their protocol, such as subscriptions.
    pub const NONE: CallId = CallId(0);

    /// Returns the id after this one. Ids are positive, and start again at 1 after the maximum.
    #[must_use]
    pub fn next(self) -> CallId {
        CallId(self.0.checked_add(1).unwrap_or(1).max(1))
    }
}

impl fmt::Display for CallId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// A message that a session wants sent.
pub struct Request {
    /// The call that it starts.
    pub call: CallId,
    /// The content.
    pub message: Document,
    /// How long a driver waits for room at the daemon and, in a `call()`, for the reply.
    pub timeout: Duration,
    /// Whether values must arrive byte for byte. Otherwise, they are escaped as the host's release does.
    pub is_verbatim: bool,
}

impl Request {
    /// Creates a request that is escaped as the host's release does.
    #[must_use]
    pub fn new(call: CallId, message: Document, timeout: Duration) -> Request {
        Request { call, message, timeout, is_verbatim: false }
    }

    /// Returns the text to send.
    #[must_use]
    pub fn into_text(self) -> Vec<u8> {
        if self.is_verbatim { self.message.direct_text() } else { message_text(&self.message).into_bytes() }
    }
}

impl fmt::Debug for Request {
    /// Leaves out the message, which may contain a password.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Request").field("call", &self.call).finish_non_exhaustive()
    }
}

/// A session's call ids, and its open calls: those whose results arrive as events. `T` is what it must remember of each.
#[derive(Clone, Debug)]
pub struct Calls<T> {
    last: CallId,
    open: BTreeMap<CallId, (T, Option<Instant>)>,
    deadlines: BTreeSet<(Instant, CallId)>,
}

impl<T> Default for Calls<T> {
    fn default() -> Calls<T> {
        Calls { last: CallId::NONE, open: BTreeMap::new(), deadlines: BTreeSet::new() }
    }
}

impl<T> Calls<T> {
    /// Returns a new id. The first is 1.
    pub fn next_id(&mut self) -> CallId {
        self.last = self.last.next();
        self.last
    }

    /// Returns the newest id.
    #[must_use]
    pub fn last_id(&self) -> CallId {
        self.last
    }

    /// Lets the ids continue after `last`. The C libraries need this, because their callers can see and change the counter.
    pub fn continue_after(&mut self, last: CallId) {
        self.last = last;
    }

    /// Records an open call, which expires at `deadline` if there is one.
    ///
    /// # Errors
    /// [`Error::Busy`] if [`OPEN_CALLS_MAX`] calls are open.
    pub fn open(&mut self, call: CallId, value: T, deadline: Option<Instant>) -> Result<(), Error> {
        self.close(call);
        if self.open.len() >= OPEN_CALLS_MAX {
            return Err(Error::Busy);
        }

        self.open.insert(call, (value, deadline));
        self.deadlines.extend(deadline.map(|deadline| (deadline, call)));
        Ok(())
    }

    /// Removes a call. Returns `None` if it is not open.
    pub fn close(&mut self, call: CallId) -> Option<T> {
        let (value, deadline) = self.open.remove(&call)?;
        if let Some(deadline) = deadline {
            self.deadlines.remove(&(deadline, call));
        }
        Some(value)
    }

    /// Removes the call with the lowest id.
    pub fn close_first(&mut self) -> Option<(CallId, T)> {
        let call = *self.open.first_key_value()?.0;
        Some((call, self.close(call)?))
    }

    /// Removes the call that has expired first; `None` if none has by `now`.
    pub fn close_expired(&mut self, now: Instant) -> Option<(CallId, T)> {
        let &(_, call) = self.deadlines.first().filter(|(deadline, _)| *deadline <= now)?;
        Some((call, self.close(call)?))
    }

    /// Returns when the next call expires.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        self.deadlines.first().map(|(deadline, _)| *deadline)
    }

    /// Returns the number of open calls.
    #[must_use]
    pub fn len(&self) -> usize {
        self.open.len()
    }

    /// Returns whether no call is open.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_start_again_at_one_and_are_never_negative() {
        let mut calls = Calls::<()>::default();
        assert_eq!(calls.next_id(), CallId(1));
        for last in [i32::MAX, -5] {
            calls.continue_after(CallId(last));
            assert_eq!(calls.next_id(), CallId(1));
        }
    }

    #[test]
    fn calls_expire_in_the_order_of_their_deadlines_unless_they_were_closed() {
        let start = Instant::now();
        let after = |seconds| start + Duration::from_secs(seconds);
        let mut calls = Calls::default();
        for (id, deadline) in [(1, Some(after(3))), (2, Some(after(2))), (3, Some(after(1))), (4, None)] {
            calls.open(CallId(id), id, deadline).unwrap();
        }

        assert_eq!(calls.close(CallId(3)), Some(3));
        assert_eq!(calls.deadline(), Some(after(2)));
        assert_eq!(calls.close_expired(after(1)), None);
        assert_eq!(calls.close_expired(after(9)), Some((CallId(2), 2)));
        assert_eq!(calls.close_expired(after(9)), Some((CallId(1), 1)));
        assert_eq!(calls.close_expired(after(9)), None);
        assert_eq!(calls.close_first(), Some((CallId(4), 4)));
    }

    #[test]
    fn too_many_open_calls_are_refused() {
        let mut calls = Calls::default();
        for _ in 0..OPEN_CALLS_MAX {
            let call = calls.next_id();
            calls.open(call, (), None).unwrap();
        }

        let call = calls.next_id();
        assert_eq!(calls.open(call, (), None), Err(Error::Busy));
    }
}
