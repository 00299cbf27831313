//! How the events of a service reach a program.

use crate::{Connection, Dispatch};
use core_types::CsError;
use std::iter::FusedIterator;
use std::time::{Duration, Instant};

/// A client of a service that sends events.
///
/// Read events promptly, because Corosync queues them for each client. A program with its own event loop waits until
/// [`EventSource::connection`] is readable, and then calls [`EventSource::try_next_event`] until it returns `None`.
pub trait EventSource: Sized {
    /// An event.
    type Event;
    /// An event that may still borrow from the connection's buffer, so that nothing is copied.
    type RawEvent<'a>: Into<Self::Event>;

    /// Returns the connection to the service.
    fn connection(&self) -> &Connection;

    /// Returns the event in a message, or `None` if there is nothing to report. `CS_ERR_LIBRARY` if the message is unknown or
    /// malformed. This is for callers of [`Connection::receive`], which have their own buffer.
    fn decode<'a>(&self, message: &'a mut [u8]) -> Result<Option<Self::RawEvent<'a>>, CsError>;

    /// Returns an iterator that waits for each event. Its last item is an error, mostly that of a lost connection.
    fn events(&self) -> Events<'_, Self> {
        Events { source: Some(self) }
    }

    /// Waits for the next event. `CS_ERR_LIBRARY` if the connection is lost.
    fn next_event(&self) -> Result<Self::Event, CsError> {
        loop {
            if let Some(event) = self.next_event_timeout(Duration::MAX)? {
                return Ok(event);
            }
        }
    }

    /// Waits for the next event, and returns `None` if there is none within `timeout`.
    fn next_event_timeout(&self, timeout: Duration) -> Result<Option<Self::Event>, CsError> {
        let deadline = Instant::now().checked_add(timeout);
        self.connection().read_until(deadline, |message| Ok(self.decode(message)?.map(Into::into)))
    }

    /// Returns the next event if it has arrived, and does not wait for one.
    fn try_next_event(&self) -> Result<Option<Self::Event>, CsError> {
        self.next_event_timeout(Duration::ZERO)
    }

    /// Lends events to `on_event` until the mode or an error ends the dispatch, as the C libraries do. This saves a copy of each
    /// message. A lost connection is `CS_ERR_LIBRARY`.
    fn dispatch(&self, mode: Dispatch, mut on_event: impl FnMut(Self::RawEvent<'_>)) -> Result<(), CsError> {
        let connection = self.connection();
        connection.with_buffer(|room| {
            loop {
                match connection.decode_next(room, |message| self.decode(message))? {
                    Some(Some(event)) => on_event(event),
                    Some(None) => {}
                    None if mode.waits() => {
                        connection.wait_for_event(-1)?;
                        continue;
                    }
                    None => return mode.result_without_event(),
                }

                if mode.is_one() {
                    return Ok(());
                }
            }
        })
    }
}

/// The blocking iterator of [`EventSource::events`].
#[must_use = "events are only read while the iterator runs"]
pub struct Events<'a, S> {
    /// `None` after an error, which a lost connection would repeat forever.
    source: Option<&'a S>,
}

impl<S: EventSource> Iterator for Events<'_, S> {
    type Item = Result<S::Event, CsError>;

    fn next(&mut self) -> Option<Self::Item> {
        let event = self.source?.next_event();
        if event.is_err() {
            self.source = None;
        }
        Some(event)
    }
}

impl<S: EventSource> FusedIterator for Events<'_, S> {}
