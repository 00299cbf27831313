//! A connection to one of the daemon's services: requests with their replies, and events.

use crate::Dispatch;
use core_types::CsError;
use core_types::mar::ResponseHeader;
use std::os::fd::{AsFd, BorrowedFd, RawFd};
use std::time::Instant;
use sys_lock::{Lock, Turns};
use sys_qb::{Client, Errno};
use zerocopy::{FromBytes, IntoBytes};

/// Largest request, in bytes (`IPC_REQUEST_SIZE`).
pub const REQUEST_MAX: usize = 8192 * 128;
/// Largest event, in bytes (`IPC_DISPATCH_SIZE`).
pub const EVENT_MAX: usize = 8192 * 128;

/// A connection to a service of the local daemon. It is readable when there are events.
pub struct Connection {
    pub(crate) client: Client,
    /// Room for an event, between calls of [`Connection::lend_buffer`].
    buffer: Lock<Vec<u8>>,
    /// See [`Connection::read_in_turn`].
    readers: Turns,
}

impl AsFd for Connection {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.client.as_fd()
    }
}

impl Connection {
    /// Connects for messages of up to `buffer` bytes. The daemon reserves three times as much in `/dev/shm`.
    pub(crate) fn open(service: &str, buffer: usize) -> Result<Connection, CsError> {
        let client = Client::connect(service, buffer).map_err(|errno| CsError::from_errno(errno as i32))?;
        Ok(Connection { client, buffer: Lock::default(), readers: Turns::new() })
    }

    /// Returns whether the daemon runs as root, which the kernel vouches for. Any user can take the names of its sockets.
    pub fn is_served_by_root(&self) -> bool {
        matches!(self.client.server_user(), Some((0, _)))
    }

    /// Returns the descriptor that is readable when there are events.
    pub fn fd(&self) -> RawFd {
        self.client.fd()
    }

    /// Returns the descriptors to poll for events and for the end of the connection.
    pub fn event_fds(&self) -> [RawFd; 2] {
        self.client.event_fds()
    }

    /// Sends a request, and returns the daemon's result with the whole reply. The outer error means that there was no reply.
    fn call<'a>(&self, request: &[&[u8]], room: &'a mut [u8]) -> Result<Result<&'a [u8], CsError>, CsError> {
        let length = self.client.call(request, room, -1).map_err(|errno| CsError::from_errno(errno as i32))?;
        let reply = room.get(..length).ok_or(CsError::Library)?;
        Ok(CsError::check(decode::<ResponseHeader>(reply)?.error).map(|()| reply))
    }

    /// Sends a request, and returns its reply in `room` if the daemon's result is `CS_OK`.
    pub(crate) fn request_into<'a>(&self, request: &[u8], room: &'a mut [u8]) -> Result<&'a [u8], CsError> {
        self.call(&[request], room)?
    }

    /// Like [`Connection::request_into`], for a reply of a fixed size.
    pub(crate) fn request<T: FromBytes + IntoBytes>(&self, request: &[u8]) -> Result<T, CsError> {
        decode(self.request_into(request, T::new_zeroed().as_mut_bytes())?)
    }

    /// Sends a request whose reply holds only a result. The outer error means that there was no reply.
    pub(crate) fn try_command(&self, request: &[&[u8]]) -> Result<Result<(), CsError>, CsError> {
        Ok(self.call(request, &mut [0; size_of::<ResponseHeader>()])?.map(drop))
    }

    /// Sends a request whose reply holds only a result, and returns that.
    pub(crate) fn command(&self, request: &[u8]) -> Result<(), CsError> {
        self.try_command(&[request])?
    }

    /// Runs `read` while no other thread reads events. Threads that share a connection must call [`Connection::receive`] and decode
    /// its message in one turn: otherwise they can put the fragments of a long message together in the wrong order.
    pub fn read_in_turn<T>(&self, read: impl FnOnce() -> T) -> T {
        let _turn = self.readers.take();
        read()
    }

    /// Copies at most one event into `room`, and returns its length. A mode that waits only spins briefly; the caller blocks.
    /// The event's notification is read, too, because the caller may never call again.
    pub fn receive(&self, mode: Dispatch, room: &mut [u8]) -> Result<Option<usize>, CsError> {
        if mode.waits() {
            self.client.spin_for_event();
        }
        let length = self.next_event(room);
        // the next call reports a lost connection
        let _ignored = self.client.drain_notifications();
        length
    }

    /// Copies the next event into `room` if it has arrived, and returns its length.
    fn next_event(&self, room: &mut [u8]) -> Result<Option<usize>, CsError> {
        length_if_any(self.client.event(room, 0))
    }

    /// Decodes the next event if it has arrived.
    pub(crate) fn decode_next<'a, T>(
        &self,
        room: &'a mut [u8],
        decode: impl FnOnce(&'a mut [u8]) -> Result<T, CsError>,
    ) -> Result<Option<T>, CsError> {
        self.read_in_turn(|| match self.next_event(room)? {
            Some(length) => decode(&mut room[..length]).map(Some),
            None => Ok(None),
        })
    }

    /// Waits up to `timeout` milliseconds (-1: no limit) for an event or a signal. Other threads can read meanwhile.
    pub(crate) fn wait_for_event(&self, timeout: i32) -> Result<(), CsError> {
        match self.client.wait_for_event(timeout).map_err(|errno| CsError::from_errno(errno as i32)) {
            Err(CsError::TryAgain) => Ok(()),
            result => result,
        }
    }

    /// Passes messages to `decode` until it returns an event. Returns `None` if `deadline` has passed and no message is left.
    pub(crate) fn read_until<T>(
        &self,
        deadline: Option<Instant>,
        mut decode: impl FnMut(&mut [u8]) -> Result<Option<T>, CsError>,
    ) -> Result<Option<T>, CsError> {
        self.with_buffer(|room| {
            loop {
                let timeout = deadline.map_or(-1, milliseconds_until);
                match self.decode_next(room, &mut decode)? {
                    Some(Some(event)) => return Ok(Some(event)),
                    Some(None) => {}
                    // A signal ends the wait early, so only an attempt after the deadline is the last one.
                    None if timeout == 0 => return Ok(None),
                    None => self.wait_for_event(timeout)?,
                }
            }
        })
    }

    /// Passes the messages that have arrived to `decode`, until it returns an event. Never waits, not even for a frozen daemon.
    #[cfg(feature = "tokio")]
    pub(crate) fn read_arrived<T>(
        &self,
        mut decode: impl FnMut(&mut [u8]) -> Result<Option<T>, CsError>,
    ) -> Result<Option<T>, CsError> {
        let _turn = self.readers.take();
        self.lend_buffer(|room| {
            while let Some(length) = length_if_any(self.client.try_event(room))? {
                if let Some(event) = decode(&mut room[..length])? {
                    return Ok(Some(event));
                }
            }
            Ok(None)
        })
    }

    /// Lends `read` a buffer for events, and then reads the notifications of those that it has received.
    pub(crate) fn with_buffer<T>(&self, read: impl FnOnce(&mut [u8]) -> Result<T, CsError>) -> Result<T, CsError> {
        let result = self.lend_buffer(read);
        // the next call reports a lost connection
        let _ignored = self.client.drain_notifications();
        result
    }

    /// Lends `read` a buffer for events. No lock is held meanwhile.
    fn lend_buffer<T>(&self, read: impl FnOnce(&mut [u8]) -> Result<T, CsError>) -> Result<T, CsError> {
        let mut room = std::mem::take(&mut *self.buffer.lock());
        room.try_reserve_exact(EVENT_MAX - room.len()).map_err(|_| CsError::NoMemory)?;
        room.resize(EVENT_MAX, 0);

        let result = read(&mut room);
        *self.buffer.lock() = room;
        result
    }
}

/// Converts the result of an attempt to receive an event. `None` if there was none.
fn length_if_any(received: Result<usize, Errno>) -> Result<Option<usize>, CsError> {
    match received.map_err(|errno| CsError::from_errno(errno as i32)) {
        Err(CsError::TryAgain) => Ok(None),
        length => length.map(Some),
    }
}

/// Returns the time that is left as a timeout for poll(2), rounded up.
fn milliseconds_until(deadline: Instant) -> i32 {
    let left = deadline.saturating_duration_since(Instant::now());
    i32::try_from(left.as_nanos().div_ceil(1_000_000)).unwrap_or(i32::MAX)
}

/// Copies a `T` from the start of a message, and returns the rest, too. `CS_ERR_LIBRARY` if the message is too short.
pub(crate) fn split<T: FromBytes>(message: &[u8]) -> Result<(T, &[u8]), CsError> {
    T::read_from_prefix(message).map_err(|_| CsError::Library)
}

/// Like [`split`], without the rest.
pub(crate) fn decode<T: FromBytes>(message: &[u8]) -> Result<T, CsError> {
    Ok(split(message)?.0)
}

/// Like [`split`], for `count` items in a row.
pub(crate) fn split_list<T: FromBytes>(mut message: &[u8], count: u32) -> Result<(Vec<T>, &[u8]), CsError> {
    let mut list = Vec::new();
    for _ in 0..count {
        let (item, rest) = split(message)?;
        list.push(item);
        message = rest;
    }
    Ok((list, message))
}

/// Returns the kind of an event.
pub(crate) fn id_of(event: &[u8]) -> Result<i32, CsError> {
    Ok(decode::<ResponseHeader>(event)?.id)
}
