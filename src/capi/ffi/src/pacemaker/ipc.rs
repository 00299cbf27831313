//! Connects to a daemon of pacemaker.
//!
//! Counterpart: `lib/common/ipc_client.c` (2.1.5). Each request has an id. A reply with another id is a late one and is dropped.
//! After a timeout, no request is sent until the late reply has arrived. Nothing stays borrowed during a call, because a signal
//! handler may make another one.

use core_ipc::{DecodeError, Flags, Format, Message, TEXT_MAX, decode};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use pacemaker_client::{ConnectError, ReplyError, encode_request, receive_reply};
use std::cell::Cell;
use std::ffi::CStr;
use std::os::fd::{BorrowedFd, RawFd};
use std::time::{Duration, Instant};
use sys_qb::Client;

const SEND: &CStr = c"crm_ipc_send";
/// Maximum number of events per iteration of the main loop.
const EVENTS_MAX: usize = 10;

/// Passes waiting events to `handle`, at most `EVENTS_MAX`. Returns false if the connection is lost, or as soon as
/// `live` returns false after an event.
pub fn dispatch_events(ipc: &Ipc, live: &dyn Fn() -> bool, handle: impl Fn(&str)) -> bool {
    for _ in 0..EVENTS_MAX {
        if crate::is_unwinding() {
            break;
        }
        let Ok(Some(text)) = ipc.next_event() else { break };
        handle(&text);
        if !live() {
            return false;
        }
    }
    ipc.drain_notifications().is_ok() && ipc.is_connected()
}

/// A connection to a daemon.
pub struct Ipc {
    client: Client,
    service: String,
    buffer: Cell<Vec<u8>>,
    /// The parts of an event that is not complete yet.
    parts: Cell<Format>,
    last_id: Cell<i32>,
    /// Whether a late reply has not arrived yet.
    is_reply_pending: Cell<bool>,
}

impl std::fmt::Debug for Ipc {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Ipc").field("service", &self.service).finish_non_exhaustive()
    }
}

impl Ipc {
    /// Connects to a service. `least` is the minimum size of the message buffer in bytes; `PCMK_ipc_buffer` may raise
    /// it.
    ///
    /// # Errors
    /// An errno if the service can't be reached. `ECONNABORTED` if it is not a daemon of pacemaker.
    pub fn connect(service: &str, least: usize) -> Result<Ipc, Errno> {
        let client = pacemaker_client::connect(service, least).map_err(|error| match error {
            ConnectError::System(errno) => {
                let number = errno as i32;
                crate::log!(
                    Debug,
                    c"crm_ipc_connect",
                    "Could not establish {service} IPC connection: {} ({number})",
                    super::results::describe(number)
                );
                errno
            }
            ConnectError::Foreign { .. } => {
                crate::log!(Error, c"crm_ipc_connect", "{service} IPC provider authentication failed: {error}");
                Errno::ECONNABORTED
            }
        })?;
        let buffer = Cell::new(vec![0; client.max_message()]);
        Ok(Ipc {
            client,
            service: service.to_owned(),
            buffer,
            parts: Cell::default(),
            last_id: Cell::new(0),
            is_reply_pending: Cell::new(false),
        })
    }

    /// Lends room for the longest message to a function. A signal handler that has interrupted such a function gets its own.
    fn with_buffer<T>(&self, function: impl FnOnce(&mut [u8]) -> T) -> T {
        let mut buffer = self.buffer.take();
        buffer.resize(self.client.max_message(), 0);
        let result = function(&mut buffer);
        self.buffer.set(buffer);
        result
    }

    /// Returns the descriptor that is readable when events are waiting.
    pub fn fd(&self) -> RawFd {
        self.client.fd()
    }

    /// Returns whether the connection is open, as far as known.
    pub fn is_connected(&self) -> bool {
        self.client.is_connected()
    }

    /// Returns whether an event is waiting, or the connection has just been lost.
    ///
    /// # Errors
    /// `ENOTCONN` if the connection is known to be lost.
    pub fn has_event(&self) -> Result<bool, Errno> {
        if !self.is_connected() {
            return Err(Errno::ENOTCONN);
        }
        // SAFETY: the client owns the descriptor and keeps it open meanwhile
        let mut fds = [PollFd::new(unsafe { BorrowedFd::borrow_raw(self.fd()) }, PollFlags::POLLIN)];
        Ok(poll(&mut fds, PollTimeout::ZERO)? > 0)
    }

    /// Sends a request without waiting for a reply. Without a timeout, waits forever for room.
    ///
    /// # Errors
    /// An errno if the request was not sent.
    pub fn send(&self, text: &[u8], timeout: Option<Duration>) -> Result<(), Errno> {
        self.send_with(text, Flags::empty(), timeout)
    }

    /// Does the same as [`Ipc::send`], with these flags.
    ///
    /// # Errors
    /// An errno if the request was not sent.
    pub fn send_with(&self, text: &[u8], flags: Flags, timeout: Option<Duration>) -> Result<(), Errno> {
        self.send_request(text, flags, timeout)
            .map(drop)
            .inspect_err(|errno| self.log_failure(*errno, timeout.unwrap_or_default()))
    }

    /// Sends a request and waits for its reply. Without a timeout, waits forever.
    ///
    /// # Errors
    /// An errno if there is no reply.
    pub fn call(&self, text: &[u8], timeout: Option<Duration>) -> Result<String, Errno> {
        self.call_with(text, Flags::CLIENT_RESPONSE, timeout).map(|reply| reply.text)
    }

    /// Does the same as [`Ipc::call`], with these flags. Returns the reply's flags, too.
    ///
    /// # Errors
    /// An errno if there is no reply.
    pub fn call_with(&self, text: &[u8], flags: Flags, timeout: Option<Duration>) -> Result<Message, Errno> {
        let limit = timeout.map(|timeout| Instant::now() + timeout + Duration::from_secs(1));
        let reply = self.send_request(text, flags, timeout).and_then(|id| self.await_reply(id, limit));
        reply.inspect_err(|errno| self.log_failure(*errno, timeout.unwrap_or_default()))
    }

    /// Logs why the last request failed. `timeout` appears only in the line for `ETIMEDOUT`.
    fn log_failure(&self, errno: Errno, timeout: Duration) {
        let (service, id, rc) = (&self.service, self.last_id.get(), -(errno as i32));
        let reason = super::results::describe(rc);
        if !self.is_connected() {
            crate::log!(Notice, SEND, "Couldn't send {service} IPC request {id}: Connection closed | rc={rc}");
        } else if errno == Errno::ETIMEDOUT {
            let waited = timeout.as_millis();
            crate::log!(Warning, SEND, "{service} IPC request {id} failed: {reason} after {waited}ms | rc={rc}");
        } else {
            crate::log!(Warning, SEND, "{service} IPC request {id} failed: {reason} | rc={rc}");
        }
    }

    /// Sends a request with a new id and returns the id. First waits for a late reply, if one is due. While the
    /// daemon's buffer is full, retries until one second after `timeout`.
    fn send_request(&self, text: &[u8], flags: Flags, timeout: Option<Duration>) -> Result<i32, Errno> {
        if !self.is_connected() {
            return Err(Errno::ENOTCONN);
        }
        self.drain_pending_reply(timeout)?;
        let id = self.last_id.get().checked_add(1).unwrap_or(1);
        self.last_id.set(id);
        let bytes = encode_request(&self.client, text, id, flags).map_err(|error| {
            crate::log!(Error, c"pcmk__ipc_prepare_iov", "{error}");
            Errno::EMSGSIZE
        })?;
        let limit = timeout.map(|timeout| Instant::now() + timeout + Duration::from_secs(1));
        pacemaker_client::send_request(&self.client, &bytes, limit)?;
        Ok(id)
    }

    /// Receives and discards the reply to a request that timed out, if one is due. Returns `EALREADY` if it does not
    /// arrive within `timeout`.
    fn drain_pending_reply(&self, timeout: Option<Duration>) -> Result<(), Errno> {
        if !self.is_reply_pending.get() {
            return Ok(());
        }
        let wait = timeout.map_or(-1, |timeout| i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX));
        let service = &self.service;
        match self.with_buffer(|buffer| self.client.receive(buffer, wait)) {
            Ok(_) => {
                crate::log!(Notice, SEND, "Sending {service} IPC re-enabled after pending reply received");
                self.is_reply_pending.set(false);
                Ok(())
            }
            Err(_) => {
                crate::log!(Warning, SEND, "Sending {service} IPC disabled until pending reply received");
                Err(Errno::EALREADY)
            }
        }
    }

    /// Waits for the reply with this id and discards other replies. After `limit`, returns `ETIMEDOUT` and records that
    /// the reply is still due.
    fn await_reply(&self, id: i32, limit: Option<Instant>) -> Result<Message, Errno> {
        const FUNCTION: &CStr = c"internal_ipc_get_reply";
        let log_late = |late| crate::log!(Error, FUNCTION, "Discarding old reply {late} (need {id})");
        self.with_buffer(|buffer| receive_reply(&self.client, buffer, id, limit, log_late)).map_err(|error| match error
        {
            ReplyError::TimedOut => {
                self.is_reply_pending.set(true);
                Errno::ETIMEDOUT
            }
            ReplyError::Lost(errno) => {
                let service = &self.service;
                crate::log!(Error, FUNCTION, "{service} IPC provider disconnected while waiting for message {id}");
                errno
            }
            ReplyError::Invalid(error) => self.report_invalid_message(&error),
        })
    }

    /// Logs why a received message is invalid, and returns `EBADMSG`.
    fn report_invalid_message(&self, error: &DecodeError) -> Errno {
        crate::log!(Error, c"crm_ipc_decompress", "{} message: {error}", self.service);
        Errno::EBADMSG
    }

    /// Returns the next event, or `None` if none is waiting.
    ///
    /// # Errors
    /// An errno if the connection is lost or the message is invalid.
    pub fn next_event(&self) -> Result<Option<String>, Errno> {
        Ok(self.next_message()?.map(|event| event.text))
    }

    /// Does the same as [`Ipc::next_event`], and returns the event's flags, too.
    ///
    /// # Errors
    /// An errno if the connection is lost or the message is invalid.
    pub fn next_message(&self) -> Result<Option<Message>, Errno> {
        loop {
            let event = self.with_buffer(|buffer| self.client.event(buffer, 0).map(|length| buffer[..length].to_vec()));
            let mut message = match event {
                Ok(message) => message,
                Err(Errno::EAGAIN) => return Ok(None),
                Err(errno) => return Err(errno),
            };

            let mut parts = self.parts.take();
            let is_complete = parts.receive(&mut message);
            self.parts.set(parts);
            if is_complete {
                return decode(&message, TEXT_MAX).map(Some).map_err(|(error, _)| self.report_invalid_message(&error));
            }
        }
    }

    /// Reads libqb's notification bytes for received events from the socket, unless more events are waiting. Call it
    /// after a batch of events; otherwise the descriptor stays readable.
    ///
    /// # Errors
    /// An errno if the connection is lost.
    pub fn drain_notifications(&self) -> Result<(), Errno> {
        self.client.drain_notifications()
    }
}
