//! A connection to a local daemon. Each step blocks, by default for at most [`CALL_TIMEOUT`].

use crate::{
    connect_until,
    error::{ConnectError, Error},
    request::{CALL_TIMEOUT, CIB_BUFFER_MIN, ReplyError, encode_request, message_text, receive, send_request},
    session::CallId,
};
use core_ipc::Flags;
use core_xml::{Document, Limits};
use nix::errno::Errno;
use std::{
    thread,
    time::{Duration, Instant},
};
use sys_qb::Client;

/// Delay before another connection to a daemon that has too many waiting ones.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// Parses a daemon's message.
pub(crate) fn parse(text: String) -> Result<Document, Error> {
    Document::parse_owned(text, Limits::default()).map_err(Error::invalid)
}

/// Connects as [`crate::connect`] does, within `timeout`. Tries again while the daemon has too many waiting connections.
pub(crate) fn connect_patiently(service: &str, least: usize, timeout: Duration) -> Result<Client, ConnectError> {
    let deadline = Instant::now() + timeout;
    loop {
        match connect_until(service, least, Some(deadline)) {
            Err(ConnectError::System(Errno::EAGAIN)) if Instant::now() < deadline => thread::sleep(RETRY_DELAY),
            connected => return connected,
        }
    }
}

/// A connection to a daemon.
#[derive(Debug)]
pub struct Daemon {
    client: Client,
    buffer: Vec<u8>,
    last_id: CallId,
    /// Time limit for each step.
    pub timeout: Duration,
}

impl Daemon {
    /// Connects as [`crate::connect`] does.
    ///
    /// # Errors
    /// The daemon does not run, does not answer, or refuses this user.
    pub fn connect(service: &str, least: usize) -> Result<Daemon, Error> {
        Daemon::connect_within(service, least, CALL_TIMEOUT)
    }

    /// Does the same with another time limit, which also holds for later steps.
    ///
    /// # Errors
    /// As [`Daemon::connect`].
    pub fn connect_within(service: &str, least: usize, timeout: Duration) -> Result<Daemon, Error> {
        let client = connect_patiently(service, least, timeout)?;
        Ok(Daemon { buffer: vec![0; client.max_message()], client, last_id: CallId::NONE, timeout })
    }

    /// Sends a request that has no reply.
    ///
    /// # Errors
    /// The request is too long, or the connection is lost.
    pub fn send(&mut self, request: &Document) -> Result<(), Error> {
        self.send_text(message_text(request).as_bytes())
    }

    /// Sends a request and returns its reply.
    ///
    /// # Errors
    /// As [`Daemon::send`] and [`Daemon::event`].
    pub fn call(&mut self, request: &Document) -> Result<Document, Error> {
        self.call_text(message_text(request).as_bytes())
    }

    /// Returns the next event.
    ///
    /// # Errors
    /// The connection is lost, or the daemon sends nothing valid in time.
    pub fn event(&mut self) -> Result<Document, Error> {
        self.event_within(self.timeout)?.ok_or(Error::TimedOut)
    }

    /// Returns the next event; `None` if none arrives in time.
    ///
    /// # Errors
    /// The connection is lost, or the event is invalid.
    pub fn event_within(&mut self, time: Duration) -> Result<Option<Document>, Error> {
        self.receive(None, time)
    }

    /// Does the same as [`Daemon::send`] with the text of a message.
    pub(crate) fn send_text(&mut self, text: &[u8]) -> Result<(), Error> {
        self.send_with(text, Flags::empty())
    }

    /// Does the same as [`Daemon::call`] with the text of a message.
    pub(crate) fn call_text(&mut self, text: &[u8]) -> Result<Document, Error> {
        self.send_with(text, Flags::CLIENT_RESPONSE)?;
        self.receive(Some(self.last_id.0), self.timeout)?.ok_or(Error::TimedOut)
    }

    fn send_with(&mut self, text: &[u8], mut flags: Flags) -> Result<(), Error> {
        // a large CIB then needs no compression
        flags.set(Flags::OFFERS_PARTS, self.buffer.len() >= CIB_BUFFER_MIN);
        self.last_id = self.last_id.next();
        let message = encode_request(&self.client, text, self.last_id.0, flags)?;
        send_request(&self.client, &message, Instant::now().checked_add(self.timeout)).map_err(Error::unsent)
    }

    fn receive(&mut self, id: Option<i32>, time: Duration) -> Result<Option<Document>, Error> {
        match receive(&self.client, &mut self.buffer, id, Instant::now().checked_add(time), drop) {
            Ok(message) => parse(message.text).map(Some),
            Err(ReplyError::TimedOut) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}
