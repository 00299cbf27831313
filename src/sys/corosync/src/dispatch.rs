//! The dispatch loop that all client libraries share.

use core_types::CsError;
use core_types::mar::ResponseHeader;
use std::sync::{Mutex, PoisonError};
use sys_qb::Client;
use zerocopy::FromBytes;

/// Largest event, in bytes (`IPC_DISPATCH_SIZE`).
pub const EVENT_MAX: usize = 8192 * 128;

/// The end of a dispatch (`cs_dispatch_flags_t`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dispatch {
    /// Wait for one event.
    One,
    /// Handle all pending events.
    All,
    /// Handle events until the connection ends.
    Blocking,
    /// Handle one event if there is one, else return CS_ERR_TRY_AGAIN.
    OneNonblocking,
}

impl Dispatch {
    /// Converts a number of the C enumeration. CS_ERR_INVALID_PARAM for other numbers.
    pub fn from_number(number: u32) -> Result<Dispatch, CsError> {
        Ok(match number {
            1 => Dispatch::One,
            2 => Dispatch::All,
            3 => Dispatch::Blocking,
            4 => Dispatch::OneNonblocking,
            _ => return Err(CsError::InvalidParam),
        })
    }

    /// Returns whether the dispatch waits for events.
    #[must_use]
    pub fn waits(self) -> bool {
        matches!(self, Dispatch::One | Dispatch::Blocking)
    }

    /// Returns whether the dispatch ends after one event.
    #[must_use]
    pub fn is_one(self) -> bool {
        matches!(self, Dispatch::One | Dispatch::OneNonblocking)
    }

    /// Returns the result of a dispatch that does not wait, when no event is left.
    ///
    /// # Errors
    /// `CS_ERR_TRY_AGAIN` if a single event was requested.
    pub fn result_without_event(self) -> Result<(), CsError> {
        if self.is_one() { Err(CsError::TryAgain) } else { Ok(()) }
    }
}

/// Maximum time that [`dispatch_next`] waits for an event, in milliseconds. The caller sleeps for the rest of its timeout.
const TAKE_TIMEOUT: i32 = 1;

/// The next step of a dispatch after an event was handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flow {
    /// Continue as the flags say.
    Continue,
    /// The callback finalized the handle. End the loop with this result, which differs between the libraries.
    Stop(Result<(), CsError>),
}

/// Receives events and passes each to `handle` (its id and all its bytes, header included), which calls the user's
/// callback. `buffer` belongs to the connection. No lock is held during callbacks, so that they may use the handle in
/// any way.
pub fn dispatch(
    client: &Client,
    buffer: &Mutex<Vec<u8>>,
    flags: Dispatch,
    mut handle: impl FnMut(i32, &[u8]) -> Result<Flow, CsError>,
) -> Result<(), CsError> {
    dispatch_mut(client, buffer, flags, |id, event| handle(id, event))
}

/// Like [`dispatch`], for a `handle` that may change the event in place.
pub fn dispatch_mut(
    client: &Client,
    buffer: &Mutex<Vec<u8>>,
    flags: Dispatch,
    mut handle: impl FnMut(i32, &mut [u8]) -> Result<Flow, CsError>,
) -> Result<(), CsError> {
    let take_buffer = || std::mem::take(&mut *buffer.lock().unwrap_or_else(PoisonError::into_inner));
    let mut event = take_buffer();
    event.resize(EVENT_MAX, 0);
    let result = handle_events(client, &mut event, flags, &mut handle);
    // the next call reports a lost connection
    let _ignored = client.drain_notifications();
    *buffer.lock().unwrap_or_else(PoisonError::into_inner) = event;
    result
}

/// A handler for an event: its id, and all its bytes.
type Handler<'a> = dyn FnMut(i32, &mut [u8]) -> Result<Flow, CsError> + 'a;

/// Receives at most one event into `buffer` and passes its id and bytes to `handle`. Returns `Ok(None)` if there was
/// none, `Flow::Stop(Ok(()))` if the connection is lost, else the result of `handle`. Flags that wait do so for
/// `TAKE_TIMEOUT` only. The event's notification is read, too, because the caller may never call again.
pub fn dispatch_next(
    client: &Client,
    buffer: &mut [u8],
    flags: Dispatch,
    mut handle: impl FnMut(i32, &mut [u8]) -> Result<Flow, CsError>,
) -> Result<Option<Flow>, CsError> {
    let timeout = if flags.waits() { TAKE_TIMEOUT } else { 0 };
    let result = handle_next_event(client, buffer, timeout, &mut handle);
    // the next call reports a lost connection
    let _ignored = client.drain_notifications();
    result
}

/// Waits up to `timeout` milliseconds (-1: no limit) for an event and passes it to `handle`. Returns `Ok(None)` if
/// there was none, `Flow::Stop(Ok(()))` if the connection is lost, else the result of `handle`.
fn handle_next_event(
    client: &Client,
    buffer: &mut [u8],
    timeout: i32,
    handle: &mut Handler<'_>,
) -> Result<Option<Flow>, CsError> {
    let event = match client.event(buffer, timeout).map_err(|errno| CsError::from_errno(errno as i32)) {
        Ok(length) => &mut buffer[..length],
        // the reference treats a connection that is lost during a dispatch as the normal end of the dispatch
        Err(CsError::BadHandle) => return Ok(Some(Flow::Stop(Ok(())))),
        Err(CsError::TryAgain) => return Ok(None),
        Err(error) => return Err(error),
    };
    let (header, _) = ResponseHeader::read_from_prefix(event).map_err(|_| CsError::Library)?;
    handle(header.id, event).map(Some)
}

/// Passes events to `handle` until `flags` end the dispatch, `handle` stops it, or the connection is lost.
fn handle_events(client: &Client, buffer: &mut [u8], flags: Dispatch, handle: &mut Handler<'_>) -> Result<(), CsError> {
    let timeout = if flags.waits() { -1 } else { 0 };
    loop {
        match handle_next_event(client, buffer, timeout, handle)? {
            Some(Flow::Stop(result)) => return result,
            Some(Flow::Continue) if flags.is_one() => return Ok(()),
            None if !flags.waits() => return flags.result_without_event(),
            Some(Flow::Continue) | None => {}
        }
    }
}
