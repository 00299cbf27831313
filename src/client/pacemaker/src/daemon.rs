//! A tool's connection to a local daemon. Each step blocks, by default for at most [`TIMEOUT`].

use crate::{
    CIB_BUFFER_MIN, ConnectError, connect_until,
    request::{ReplyError, TIMEOUT, encode_request, message_text, receive, send_request},
};
use core_ipc::Flags;
use core_messages::results::Code;
use core_xml::{Document, Limits};
use nix::errno::Errno;
use std::{
    thread,
    time::{Duration, Instant},
};
use sys_qb::Client;

/// Delay before another connection to a daemon that has too many waiting ones.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// The reason why a tool has no connection or no reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{code}{}", .cause.as_ref().map(|cause| format!(": {cause}")).unwrap_or_default())]
pub struct RequestError {
    /// The reason as a number.
    pub code: Code,
    /// What the number does not tell the user.
    pub cause: Option<String>,
}

impl RequestError {
    /// Returns an error with its cause.
    pub fn because(code: impl Into<RequestError>, cause: impl ToString) -> RequestError {
        RequestError { cause: Some(cause.to_string()), ..code.into() }
    }
}

impl From<Code> for RequestError {
    fn from(code: Code) -> RequestError {
        RequestError { code, cause: None }
    }
}

impl From<std::io::Error> for RequestError {
    fn from(error: std::io::Error) -> RequestError {
        error.raw_os_error().map_or_else(|| RequestError::because(Errno::EIO, error), |errno| Code::new(errno).into())
    }
}

impl From<Errno> for RequestError {
    fn from(errno: Errno) -> RequestError {
        Code::new(errno as i32).into()
    }
}

/// Parses a daemon's message.
pub(crate) fn parse(text: String) -> Result<Document, RequestError> {
    Document::parse_owned(text, Limits::default()).map_err(|error| RequestError::because(Errno::EPROTO, error))
}

/// A connection to a daemon.
#[derive(Debug)]
pub struct Daemon {
    client: Client,
    buffer: Vec<u8>,
    last_id: i32,
    /// Time limit for each step.
    pub timeout: Duration,
}

impl Daemon {
    /// Connects as [`crate::connect`] does.
    ///
    /// # Errors
    /// The daemon does not run, does not answer, or refuses this user.
    pub fn connect(service: &str, least: usize) -> Result<Daemon, RequestError> {
        Daemon::connect_within(service, least, TIMEOUT)
    }

    /// Does the same with another time limit, which also holds for later steps.
    ///
    /// # Errors
    /// As [`Daemon::connect`].
    pub fn connect_within(service: &str, least: usize, timeout: Duration) -> Result<Daemon, RequestError> {
        let deadline = Instant::now() + timeout;
        loop {
            match connect_until(service, least, Some(deadline)) {
                Ok(client) => return Ok(Daemon { buffer: vec![0; client.max_message()], client, last_id: 0, timeout }),
                Err(ConnectError::System(Errno::EAGAIN)) if Instant::now() < deadline => thread::sleep(RETRY_DELAY),
                Err(ConnectError::System(errno)) => return Err(errno.into()),
                Err(foreign) => return Err(RequestError::because(Errno::ECONNABORTED, foreign)),
            }
        }
    }

    /// Sends a request that has no reply.
    ///
    /// # Errors
    /// The request is too long, or the connection is lost.
    pub fn send(&mut self, request: &Document) -> Result<(), RequestError> {
        self.send_with(request, Flags::empty())
    }

    /// Sends a request and returns its reply.
    ///
    /// # Errors
    /// As [`Daemon::send`] and [`Daemon::event`].
    pub fn call(&mut self, request: &Document) -> Result<Document, RequestError> {
        self.send_with(request, Flags::CLIENT_RESPONSE)?;
        Ok(self.receive(Some(self.last_id), self.timeout)?.ok_or(Errno::ETIMEDOUT)?)
    }

    /// Returns the next event.
    ///
    /// # Errors
    /// The connection is lost, or the daemon sends nothing valid in time.
    pub fn event(&mut self) -> Result<Document, RequestError> {
        Ok(self.event_within(self.timeout)?.ok_or(Errno::ETIMEDOUT)?)
    }

    /// Returns the next event; `None` if none arrives in time.
    ///
    /// # Errors
    /// The connection is lost, or the event is invalid.
    pub fn event_within(&mut self, time: Duration) -> Result<Option<Document>, RequestError> {
        self.receive(None, time)
    }

    fn send_with(&mut self, request: &Document, mut flags: Flags) -> Result<(), RequestError> {
        // a large CIB then needs no compression
        flags.set(Flags::OFFERS_PARTS, self.buffer.len() >= CIB_BUFFER_MIN);
        self.last_id += 1;
        let message = encode_request(&self.client, message_text(request), self.last_id, flags);
        let message = message.map_err(|error| RequestError::because(Errno::EMSGSIZE, error))?;
        Ok(send_request(&self.client, &message, Some(Instant::now() + self.timeout))?)
    }

    fn receive(&mut self, id: Option<i32>, time: Duration) -> Result<Option<Document>, RequestError> {
        match receive(&self.client, &mut self.buffer, id, Some(Instant::now() + time), drop) {
            Ok(message) => parse(message.text).map(Some),
            Err(ReplyError::TimedOut) => Ok(None),
            Err(ReplyError::Lost(_)) => Err(Errno::ENOTCONN.into()),
            Err(ReplyError::Invalid(error)) => Err(RequestError::because(Errno::EPROTO, error)),
        }
    }
}
