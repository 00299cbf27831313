//! The server's end of ring buffers in shared memory.

use super::{Files, SendError};
use crate::ring::{Ownership, ReadError, Ring};
use nix::errno::Errno;
use std::io;
use std::sync::atomic::{Ordering, fence};

/// A client's ring buffers.
#[derive(Debug)]
pub(super) struct Rings {
    request: Ring,
    response: Ring,
    event: Ring,
    client_is_systole: bool,
}

impl Rings {
    /// Creates the ring buffers for requests, replies and events. The first request comes with a notification.
    pub(super) fn create(
        files: &Files,
        max_message: usize,
        owner: Ownership,
        client_is_systole: bool,
    ) -> io::Result<Rings> {
        let [request, response, event] = &files.prefixes;
        let rings = Rings {
            request: Ring::create(request, max_message, owner)?,
            response: Ring::create(response, max_message, owner)?,
            event: Ring::create(event, max_message, owner)?,
            client_is_systole,
        };
        rings.announce_sleep();
        Ok(rings)
    }

    /// Announces that the server blocks. From now on a request must come with a notification on the socket.
    pub(super) fn announce_sleep(&self) {
        if self.client_is_systole {
            self.request.asleep_flag().store(1, Ordering::SeqCst);
            fence(Ordering::SeqCst);
        }
    }

    /// Returns whether the client sends notifications only after [`Rings::announce_sleep`].
    pub(super) fn notifies_only_if_asleep(&self) -> bool {
        self.client_is_systole
    }

    /// Reads the next request, of up to `max` bytes, into `out` without waiting.
    pub(super) fn receive(&mut self, max: usize, out: &mut Vec<u8>) -> Result<(), ReadError> {
        self.request.read(max, out)
    }

    /// Writes a reply and wakes a client that waits for it.
    pub(super) fn respond(&mut self, parts: &[&[u8]]) -> Result<(), SendError> {
        write(&mut self.response, parts)
    }

    /// Writes an event. The caller must send its notification on the socket.
    pub(super) fn event(&mut self, parts: &[&[u8]]) -> Result<(), SendError> {
        write(&mut self.event, parts)
    }

    /// Sets the shared flag that more events wait for room in the ring buffer.
    pub(super) fn set_more_events(&self, more: bool) {
        self.event.more_events_flag().store(more.into(), Ordering::Release);
    }

    /// Stores the flow control level in shared memory, where the client checks it before each request.
    pub(super) fn set_flow_control(&self, level: i32) {
        self.request.flow_control().store(level, Ordering::Release);
    }
}

impl Drop for Rings {
    fn drop(&mut self) {
        for ring in [&self.request, &self.response, &self.event] {
            ring.mark_closed();
        }
    }
}

/// Writes one message to a ring buffer. `Full` if there is no room, `Gone` if the client has damaged the ring buffer.
fn write(ring: &mut Ring, parts: &[&[u8]]) -> Result<(), SendError> {
    let result = ring.write(parts);
    if ring.is_broken() {
        return Err(SendError::Gone);
    }
    result.map_err(|errno| if errno == Errno::EAGAIN { SendError::Full } else { SendError::Gone })
}
