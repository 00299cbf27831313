//! Sends a request to a daemon and waits for its reply. Both steps block.

use crate::{error::Error, release::nearest_release};
use core_ipc::{DecodeError, EncodeError, Flags, Format, Message, TEXT_MAX, decode, encode};
use core_xml::{Document, Escapes, Form};
use nix::errno::Errno;
use std::sync::LazyLock;
use std::time::{Duration, Instant};
use sys_qb::{Client, Worker};

/// Timeout for a connection, and for each reply (`PCMK__IPC_TIMEOUT`).
pub const CALL_TIMEOUT: Duration = Duration::from_secs(120);
/// Size of the IPC buffer that a large CIB needs at least, in bytes. Compressed, it holds the results of 90,000 operations.
pub const CIB_BUFFER_MIN: usize = 1 << 20;
/// Delay before a request is sent again to a daemon whose buffer is full.
const RETRY_DELAY: Duration = Duration::from_millis(1);
/// Maximum time between checks of the connection while a reply is awaited.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The reason why there is no reply.
#[derive(Debug)]
pub enum ReplyError {
    /// The deadline has passed. The reply may still arrive.
    TimedOut,
    /// The connection is lost.
    Lost(Errno),
    /// The daemon sent an invalid message.
    Invalid(DecodeError),
}

impl From<ReplyError> for Error {
    fn from(error: ReplyError) -> Error {
        match error {
            ReplyError::TimedOut => Error::TimedOut,
            ReplyError::Lost(_) => Error::Disconnected,
            ReplyError::Invalid(reason) => Error::invalid(reason),
        }
    }
}

/// Returns the text of a message as the host's release writes it. Up to 2.1.7, values lose their tabs and line breaks.
#[must_use]
pub fn message_text(message: &Document) -> String {
    static ESCAPES: LazyLock<Escapes> = LazyLock::new(|| Escapes::of_release(nearest_release()));
    message.text_with(message.root(), Form::Compact, *ESCAPES)
}

/// Encodes a request for [`send_request`].
///
/// # Errors
/// If the request does not fit the connection's buffer, and the host's release has no messages in parts.
pub fn encode_request(client: &Client, text: impl AsRef<[u8]>, id: i32, flags: Flags) -> Result<Vec<u8>, EncodeError> {
    encode(text, id, flags, Format::of(nearest_release()).limit(client.max_message()))
}

/// Sends an encoded request in the format of the host's release. While the daemon's buffer is full, retries until `deadline`, or forever without one.
///
/// # Errors
/// `EAGAIN` after the deadline, or the errno of a lost connection or of a request that is too long.
pub fn send_request(client: &Client, request: &[u8], deadline: Option<Instant>) -> Result<(), Errno> {
    let Some(parts) = Format::of(nearest_release()).parts(request) else {
        return send_bytes(client, request, deadline);
    };

    for part in &parts {
        send_bytes(client, part, deadline)?;

        // The daemon now expects the other parts, even if this is an async call that gets cancelled.
        Worker::commit();
    }
    Ok(())
}

/// Sends one of libqb's messages; see [`send_request`].
fn send_bytes(client: &Client, bytes: &[u8], deadline: Option<Instant>) -> Result<(), Errno> {
    loop {
        match client.send(&[bytes]) {
            Err(Errno::EAGAIN) if client.is_connected() && !has_passed(deadline) => std::thread::sleep(RETRY_DELAY),
            result => return result,
        }
    }
}

/// Returns the reply to request `id`. Waits until `deadline`, or forever without one. Discards late replies
/// to other requests, and passes their ids to `on_late`. `buffer` must have room for the connection's longest message.
///
/// # Errors
/// See [`ReplyError`].
pub fn receive_reply(
    client: &Client,
    buffer: &mut [u8],
    id: i32,
    deadline: Option<Instant>,
    on_late: impl FnMut(i32),
) -> Result<Message, ReplyError> {
    receive(client, buffer, Some(id), deadline, on_late)
}

/// Does the same as [`receive_reply`], but returns the next event if there is no `id`.
pub(crate) fn receive(
    client: &Client,
    buffer: &mut [u8],
    id: Option<i32>,
    mut deadline: Option<Instant>,
    mut on_late: impl FnMut(i32),
) -> Result<Message, ReplyError> {
    let next = if id.is_some() { Client::receive } else { Client::event };
    let is_late = |found| id.is_some_and(|id| id != found);
    let mut format = Format::default();
    loop {
        let left = deadline.map_or(POLL_INTERVAL, |deadline| deadline.saturating_duration_since(Instant::now()));
        let milliseconds = left.min(POLL_INTERVAL).as_micros().div_ceil(1000) as i32;
        match next(client, buffer, milliseconds) {
            Ok(length) => {
                let mut message = buffer[..length].to_vec();
                match format.receive(&mut message).then(|| decode(&message, TEXT_MAX)) {
                    // the rest of an event is on its way, and would be unreadable for the next call
                    None if id.is_none() => deadline = deadline.map(|end| end.max(Instant::now() + CALL_TIMEOUT)),
                    None => {}
                    Some(Ok(reply)) if !is_late(reply.id) => return Ok(reply),
                    Some(Ok(reply)) => on_late(reply.id),
                    // the first parts of a late reply may have gone to an earlier call
                    Some(Err((_, Some((late, _))))) if is_late(late) => on_late(late),
                    Some(Err((error, _))) => return Err(ReplyError::Invalid(error)),
                }
            }
            Err(errno) if !client.is_connected() => return Err(ReplyError::Lost(errno)),
            Err(_) => {}
        }
        if has_passed(deadline) {
            return Err(ReplyError::TimedOut);
        }
    }
}

/// Returns whether there is a deadline and it is not in the future.
fn has_passed(deadline: Option<Instant>) -> bool {
    deadline.is_some_and(|deadline| Instant::now() >= deadline)
}
