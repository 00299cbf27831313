//! The client's end of ring buffers in shared memory.

use super::setup_socket::{SetupSocket, spin_briefly};
use super::{POLL_INTERVAL, lock};
use crate::ring::{ReadError, Ring};
use nix::errno::Errno;
use nix::poll::PollFlags;
use std::path::Path;
use std::sync::atomic::{Ordering, fence};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

/// The ring buffers. Calls of several threads run one after another, and so does receiving events.
#[derive(Debug)]
pub(super) struct Rings {
    calls: Mutex<Calls>,
    events: Mutex<Events>,
    prefixes: [String; 3],
    server_is_systole: bool,
}

#[derive(Debug)]
pub(super) struct Calls {
    request: Ring,
    response: Ring,
}

#[derive(Debug)]
struct Events {
    ring: Ring,
    /// Received events whose notifications are still on the socket.
    unread_notifications: usize,
}

/// Maximum number of notifications left on the socket: it holds a few hundred, and the server can't send more until they are
/// read.
const UNREAD_NOTIFICATIONS_MAX: usize = 64;

/// Maximum time to wait for an event that had no room in the ring buffer. The server moves it within about a millisecond.
const REFILL_TIMEOUT: Duration = Duration::from_millis(20);

impl Events {
    /// Waits for the next event if the server has more than fit the ring buffer. Without this, a program that reads what is
    /// there after each long message that it sends would read less than it sends. Returns whether there is an event now.
    fn await_refill(&self) -> bool {
        let start = Instant::now();
        while self.ring.more_events_flag().load(Ordering::Acquire) != 0 && start.elapsed() < REFILL_TIMEOUT {
            if self.ring.semaphore().wait(Duration::from_millis(1)).is_ok() {
                return true;
            }
        }
        self.ring.semaphore().try_wait()
    }
}

impl Rings {
    /// Maps the server's ring buffers for requests, replies and events, whose files have these path prefixes.
    pub(super) fn open(prefixes: [&str; 3], max_message: usize, server_is_systole: bool) -> Result<Rings, Errno> {
        let ring = |prefix| {
            let ring = Ring::open(prefix, max_message);
            ring.map_err(|error| Errno::from_raw(error.raw_os_error().unwrap_or(libc::EINVAL)))
        };
        Ok(Rings {
            calls: Mutex::new(Calls { request: ring(prefixes[0])?, response: ring(prefixes[1])? }),
            events: Mutex::new(Events { ring: ring(prefixes[2])?, unread_notifications: 0 }),
            prefixes: prefixes.map(str::to_owned),
            server_is_systole,
        })
    }

    /// Waits for the calls of other threads, and keeps later ones waiting.
    pub(super) fn lock_calls(&self) -> MutexGuard<'_, Calls> {
        lock(&self.calls)
    }

    /// Writes a request and wakes the server, unless it is Systole's and awake. `EAGAIN` if there is no room or the
    /// server's flow control level is from 1 to `limit`; `ENOTCONN` if the connection is lost.
    pub(super) fn send(
        &self,
        setup: &SetupSocket,
        calls: &mut Calls,
        parts: &[&[u8]],
        limit: i32,
    ) -> Result<(), Errno> {
        if !calls.request.is_connected() {
            return Err(setup.record_error(Errno::ENOTCONN));
        }
        setup.check_periodically()?;
        if (1..=limit).contains(&calls.request.flow_control().load(Ordering::Acquire)) {
            return Err(Errno::EAGAIN);
        }
        calls.request.resume_writing();
        match calls.request.write(parts) {
            Ok(()) => {}
            Err(Errno::EAGAIN) => {
                return Err(setup.wait_until_ready(0, PollFlags::POLLIN).err().unwrap_or(Errno::EAGAIN));
            }
            Err(errno) => return Err(errno),
        }
        // the server sets its flag and then looks for requests, so one side sees what the other has written
        fence(Ordering::SeqCst);
        if self.server_is_systole && calls.request.asleep_flag().swap(0, Ordering::SeqCst) == 0 {
            return Ok(());
        }
        setup.notify()
    }

    /// Waits for a reply, copies it into `reply` and returns its length. `ETIMEDOUT` after `timeout` milliseconds (-1:
    /// no limit), `ENOTCONN` if the connection is lost and no reply is left.
    pub(super) fn receive(
        &self,
        setup: &SetupSocket,
        calls: &mut Calls,
        reply: &mut [u8],
        timeout: i32,
    ) -> Result<usize, Errno> {
        let mut left = u64::try_from(timeout).ok().map(Duration::from_millis);
        let mut has_reply = timeout != 0 && spin_briefly(|| calls.response.semaphore().try_wait());
        while !has_reply {
            // the server may have replied before it exited
            let connected = setup.check();
            let wait = match connected {
                Ok(()) => left.map_or(POLL_INTERVAL, |left| left.min(POLL_INTERVAL)),
                Err(_) => Duration::ZERO,
            };
            match calls.response.semaphore().wait(wait) {
                Ok(()) => has_reply = true,
                Err(Errno::ETIMEDOUT) => connected?,
                Err(errno) => return Err(setup.record_error(errno)),
            }
            left = left.map(|left| left - wait);
            if !has_reply && left == Some(Duration::ZERO) {
                return Err(Errno::ETIMEDOUT);
            }
        }
        calls.response.resume_reading();
        calls.response.read_counted(reply).map_err(errno_of)
    }

    /// Waits for an event, copies it into `event` and returns its length. `EAGAIN` after `timeout` milliseconds (-1: no
    /// limit) or a signal. Its notification may stay on the socket until [`Rings::drain_notifications`].
    pub(super) fn receive_event(&self, setup: &SetupSocket, event: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        let mut events = lock(&self.events);
        if !events.ring.semaphore().try_wait() && !events.await_refill() {
            setup.read_notifications(&mut events.unread_notifications, true)?;
            if timeout == 0 || !spin_briefly(|| events.ring.semaphore().try_wait()) {
                drop(events);
                setup.wait_until_ready(timeout, PollFlags::POLLIN)?;
                events = lock(&self.events);
                if !events.ring.semaphore().try_wait() {
                    return Err(Errno::EAGAIN);
                }
            }
        }
        events.ring.resume_reading();
        let length = events.ring.read_counted(event).map_err(errno_of)?;
        events.unread_notifications += 1;
        if events.unread_notifications >= UNREAD_NOTIFICATIONS_MAX {
            setup.read_notifications(&mut events.unread_notifications, false)?;
        }
        Ok(length)
    }

    /// Reads the notifications of all received events from the socket, unless more events wait in the ring buffer.
    pub(super) fn drain_notifications(&self, setup: &SetupSocket) -> Result<(), Errno> {
        let mut events = lock(&self.events);
        if events.ring.semaphore().value() > 0 {
            return Ok(());
        }
        setup.read_notifications(&mut events.unread_notifications, true)
    }

    /// Notifies the server of the end, and removes its files if it died.
    pub(super) fn close(&self, server_died: bool) {
        let calls = lock(&self.calls);
        for ring in [&calls.request, &calls.response, &lock(&self.events).ring] {
            ring.mark_closed();
        }
        if server_died {
            self.prefixes.iter().for_each(|prefix| Ring::remove_files(prefix));
            if let Some(directory) = Path::new(&self.prefixes[0]).parent() {
                let _ignored = std::fs::remove_dir(directory); // it may have other files
            }
        }
    }
}

/// Converts a read error to the errno that the client's callers get.
fn errno_of(error: ReadError) -> Errno {
    match error {
        ReadError::TooLong => Errno::ENOBUFS,
        ReadError::Empty => Errno::EAGAIN,
        ReadError::Corrupt => Errno::EBADMSG,
    }
}
