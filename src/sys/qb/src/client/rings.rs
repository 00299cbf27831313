//! The client's end of ring buffers in shared memory.
//!
//! Threads take turns. A signal handler shares the turn of the call that it has interrupted, and leaves things so that this call
//! can go on if the handler returns.

use super::POLL_INTERVAL;
use super::end::{End, errno_of, peek_into, remove};
use super::setup_socket::{SPIN_TIME, SetupSocket};
use crate::ring::Ring;
use crate::spin::SeriesSpin;
use nix::errno::Errno;
use nix::poll::PollFlags;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering, Ordering::SeqCst, fence};
use std::time::{Duration, Instant};
use sys_lock::{Lock, Turn, Turns};

/// The ring buffers. Calls of several threads run one after another, and so does receiving events.
#[derive(Debug)]
pub(super) struct Rings {
    callers: Turns,
    requests: End,
    replies: End,
    /// Whether a call is copying its request into the free space.
    is_copying: AtomicBool,
    /// Whether a call has submitted its request, and may not have woken the server yet.
    is_waking: AtomicBool,
    /// The number of requests in this turn that expect a reply, and of the replies that were read.
    asked: AtomicU64,
    answered: AtomicU64,
    /// Replies to interrupted calls that a signal handler had to read before its own, by their numbers in this turn.
    set_aside: Lock<BTreeMap<u64, Vec<u8>>>,

    listeners: Turns,
    events: End,
    /// Received events whose notifications are still on the socket.
    unread_notifications: AtomicU64,

    spin: SeriesSpin,
    prefixes: [String; 3],
    server_is_systole: bool,
}

/// Maximum number of notifications left on the socket: it holds a few hundred, and the server can't send more until they are
/// read.
const UNREAD_NOTIFICATIONS_MAX: u64 = 64;

/// Maximum time to wait for an event that had no room in the ring buffer. The server moves it within about a millisecond.
const REFILL_TIMEOUT: Duration = Duration::from_millis(20);

/// Maximum number of replies that are set aside. A call that its handler has left with longjmp never fetches its own.
const SET_ASIDE_MAX: usize = 16;

/// Delay between checks whether the server has read all requests.
const DRAIN_INTERVAL: Duration = Duration::from_micros(100);

impl Rings {
    /// Maps the server's ring buffers for requests, replies and events, whose files have these path prefixes.
    pub(super) fn open(prefixes: [&str; 3], max_message: usize, server_is_systole: bool) -> Result<Rings, Errno> {
        let end = |prefix| {
            let ring = Ring::open(prefix, max_message);
            ring.map(End::new).map_err(|error| Errno::from_raw(error.raw_os_error().unwrap_or(libc::EINVAL)))
        };
        Ok(Rings {
            callers: Turns::new(),
            requests: end(prefixes[0])?,
            replies: end(prefixes[1])?,
            is_copying: AtomicBool::new(false),
            is_waking: AtomicBool::new(false),
            asked: AtomicU64::new(0),
            answered: AtomicU64::new(0),
            set_aside: Lock::default(),
            listeners: Turns::new(),
            events: end(prefixes[2])?,
            unread_notifications: AtomicU64::new(0),
            spin: SeriesSpin::new(),
            prefixes: prefixes.map(str::to_owned),
            server_is_systole,
        })
    }

    /// Waits for the calls of other threads, and keeps later ones waiting.
    fn take_callers_turn(&self) -> Turn<'_> {
        let turn = self.callers.take();

        // What a call has left behind after an error, or in the parent of this process, does not concern this one.
        if !turn.is_nested() {
            self.requests.recover();
            self.replies.recover();
            self.is_copying.store(false, Ordering::Relaxed);
            self.is_waking.store(false, Ordering::Relaxed);
            if self.asked.load(SeqCst) != self.answered.load(SeqCst) {
                self.asked.store(self.answered.load(SeqCst), SeqCst);
            }
        }
        turn
    }

    /// Sends a request without waiting for a reply. `EAGAIN` if there is no room or the server's flow control level is from 1 to
    /// `limit`; `ENOTCONN` if the connection is lost.
    pub(super) fn send(&self, setup: &SetupSocket, parts: &[&[u8]], limit: i32) -> Result<(), Errno> {
        let _turn = self.take_callers_turn();
        self.send_request(setup, parts, limit, || ())
    }

    /// Waits for the next reply, copies it into `reply` and returns its length. `ETIMEDOUT` after `timeout` milliseconds (-1:
    /// no limit), `ENOTCONN` if the connection is lost and no reply is left.
    pub(super) fn receive(&self, setup: &SetupSocket, reply: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        let _turn = self.take_callers_turn();
        self.await_reply(setup, timeout, || false, || self.replies.read(reply, &self.answered))
    }

    /// Sends a request and receives its reply. Fails as [`Rings::send`] and [`Rings::receive`] do.
    pub(super) fn call(
        &self,
        setup: &SetupSocket,
        parts: &[&[u8]],
        limit: i32,
        reply: &mut [u8],
        timeout: i32,
    ) -> Result<usize, Errno> {
        let _turn = self.take_callers_turn();
        self.replies.check_usable()?;

        let number = self.send_request(setup, parts, limit, || self.asked.fetch_add(1, SeqCst))?;
        self.await_reply(setup, timeout, || self.answered.load(SeqCst) > number, || self.fetch_reply(number, reply))
    }

    /// Writes a request and wakes the server, unless it is Systole's and awake. Returns the result of `on_commit`.
    fn send_request<T>(
        &self,
        setup: &SetupSocket,
        parts: &[&[u8]],
        limit: i32,
        on_commit: impl FnOnce() -> T,
    ) -> Result<T, Errno> {
        let ring = &self.requests.ring;
        if !ring.is_connected() {
            return Err(setup.record_error(Errno::ENOTCONN));
        }
        setup.check_periodically()?;
        if (1..=limit).contains(&ring.flow_control().load(Ordering::Acquire)) {
            return Err(Errno::EAGAIN);
        }

        // libqb's server blocks until it has a byte for each request. It ignores one too many.
        let was_waking = self.is_waking.load(SeqCst);
        if was_waking {
            setup.notify()?;
        }

        let was_copying = self.is_copying.swap(true, SeqCst);
        let submitted = self.requests.transact(
            |ring| ring.prepare(parts),
            |ring, chunk| {
                self.is_waking.store(true, Ordering::Relaxed);
                self.is_copying.store(was_copying, Ordering::Relaxed);
                ring.submit(chunk).map(|()| on_commit())
            },
        );
        self.is_copying.store(was_copying, Ordering::Release);

        let result = match submitted {
            Ok(result) => self.wake_server(setup).map(|()| result),
            Err(Errno::EAGAIN) => Err(setup.wait_until_ready(0, PollFlags::POLLIN).err().unwrap_or(Errno::EAGAIN)),
            Err(errno) => Err(errno),
        };
        self.is_waking.store(was_waking, Ordering::Release);

        // The interrupted call will go on copying to the place where this request now lies, before it starts again.
        while was_copying && result.is_ok() && !ring.is_drained() && setup.check().is_ok() {
            std::thread::sleep(DRAIN_INTERVAL);
        }
        result
    }

    fn wake_server(&self, setup: &SetupSocket) -> Result<(), Errno> {
        // the server sets its flag and then looks for requests, so one side sees what the other has written
        fence(SeqCst);
        if self.server_is_systole && self.requests.ring.asleep_flag().swap(0, SeqCst) == 0 {
            return Ok(());
        }
        setup.notify()
    }

    /// Calls `fetch` whenever there is a reply or `is_set_aside` holds, until it returns anything but `EAGAIN`.
    fn await_reply(
        &self,
        setup: &SetupSocket,
        timeout: i32,
        is_set_aside: impl Fn() -> bool,
        mut fetch: impl FnMut() -> Result<usize, Errno>,
    ) -> Result<usize, Errno> {
        let deadline = u64::try_from(timeout).ok().map(|timeout| Instant::now() + Duration::from_millis(timeout));
        let is_ready = || self.replies.ring.has_chunk() || is_set_aside();
        if timeout != 0 {
            self.spin.spin_until(SPIN_TIME, is_ready);
        }

        loop {
            // the server may have replied before it exited, so the connection is checked first
            let connected = if is_ready() { Ok(()) } else { setup.check() };
            match fetch() {
                Err(Errno::EAGAIN) => connected?,
                result => return result,
            }

            let left = deadline.map_or(POLL_INTERVAL, |deadline| deadline.saturating_duration_since(Instant::now()));
            if left.is_zero() {
                return Err(Errno::ETIMEDOUT);
            }
            if !is_ready() {
                setup.end_if_orphaned()?;
                self.replies.ring.semaphore().await_count(left.min(POLL_INTERVAL));
            }
        }
    }

    /// Copies the reply with this number into `reply` and returns its length. `EAGAIN` if it has not arrived.
    fn fetch_reply(&self, number: u64, reply: &mut [u8]) -> Result<usize, Errno> {
        while self.answered.load(SeqCst) < number {
            self.set_reply_aside(number)?;
        }

        let peek = |ring: &Ring| match self.answered.load(SeqCst) {
            next if next == number => peek_into(ring, reply),
            _ => Err(Errno::ENOMSG),
        };
        match self.replies.transact(peek, |ring, chunk| remove(ring, chunk, &self.answered)) {
            Err(Errno::ENOMSG) => {}
            result => return result,
        }

        let kept = self.set_aside.lock_if_intact().and_then(|mut all| all.remove(&number)).ok_or(Errno::EDEADLK)?;
        reply.get_mut(..kept.len()).ok_or(Errno::ENOBUFS)?.copy_from_slice(&kept);
        Ok(kept.len())
    }

    /// Keeps the next reply for the interrupted call that waits for it, unless another handler has read all before `own`.
    fn set_reply_aside(&self, own: u64) -> Result<(), Errno> {
        let peek = |ring: &Ring| {
            let number = self.answered.load(SeqCst);
            if number >= own {
                return Ok(None);
            }
            let mut bytes = vec![0; ring.peek().map_err(errno_of)?.length];
            Ok(Some((number, peek_into(ring, &mut bytes)?, bytes)))
        };
        let read = self.replies.transact(peek, |ring, peeked| {
            let Some((number, chunk, bytes)) = peeked else { return Ok(None) };
            remove(ring, chunk, &self.answered).map(|_| Some((number, bytes)))
        })?;

        if let (Some((number, bytes)), Some(mut all)) = (read, self.set_aside.lock_if_intact()) {
            all.insert(number, bytes);
            if all.len() > SET_ASIDE_MAX {
                all.pop_first();
            }
        }
        Ok(())
    }

    /// Waits for other threads that receive events, and keeps later ones waiting.
    fn take_listeners_turn(&self) -> Turn<'_> {
        let turn = self.listeners.take();
        if !turn.is_nested() {
            self.events.recover();
        }
        turn
    }

    /// Waits for the next event if the server has more than fit the ring buffer. Without this, a program that reads what is
    /// there after each long message that it sends would read less than it sends. Returns whether there is an event now.
    fn await_refill(&self) -> bool {
        let (ring, start) = (&self.events.ring, Instant::now());
        while ring.more_events_flag().load(Ordering::Acquire) != 0
            && !ring.has_chunk()
            && start.elapsed() < REFILL_TIMEOUT
        {
            ring.semaphore().await_count(Duration::from_millis(1));
        }
        ring.has_chunk()
    }

    /// Spins briefly for an event, if that is likely to pay. Returns whether there is one.
    pub(super) fn spin_for_event(&self) -> bool {
        let has_event = || self.events.ring.has_chunk();
        has_event() || self.spin.spin_until(SPIN_TIME, has_event)
    }

    /// Waits for an event, copies it into `event` and returns its length. `EAGAIN` after `timeout` milliseconds (-1: no
    /// limit) or a signal. Its notification may stay on the socket until [`Rings::drain_notifications`].
    pub(super) fn receive_event(&self, setup: &SetupSocket, event: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        let mut turn = self.take_listeners_turn();
        if !self.events.ring.has_chunk() && !self.await_refill() {
            self.read_notifications(setup, true)?;
            if timeout == 0 || !self.spin_for_event() {
                drop(turn);
                setup.wait_until_ready(timeout, PollFlags::POLLIN)?;
                turn = self.take_listeners_turn();
            }
        }

        self.read_event(setup, event, turn)
    }

    /// Like [`Rings::receive_event`], but waits for nothing. A notification that comes later is read by a later call.
    pub(super) fn try_receive_event(&self, setup: &SetupSocket, event: &mut [u8]) -> Result<usize, Errno> {
        let turn = self.take_listeners_turn();
        if !self.events.ring.has_chunk() {
            self.read_notifications(setup, false)?;
            setup.wait_until_ready(0, PollFlags::POLLIN)?;
        }

        self.read_event(setup, event, turn)
    }

    /// Moves the next event into `event`, returns its length, and ends the listener's turn. `EAGAIN` if there is none.
    fn read_event(&self, setup: &SetupSocket, event: &mut [u8], _turn: Turn<'_>) -> Result<usize, Errno> {
        let length = self.events.read(event, &self.unread_notifications)?;
        if self.unread_notifications.load(SeqCst) >= UNREAD_NOTIFICATIONS_MAX {
            self.read_notifications(setup, false)?;
        }
        Ok(length)
    }

    /// Reads the notifications of all received events from the socket, unless more events wait in the ring buffer.
    pub(super) fn drain_notifications(&self, setup: &SetupSocket) -> Result<(), Errno> {
        let _turn = self.take_listeners_turn();
        if self.events.ring.has_chunk() {
            return Ok(());
        }
        self.read_notifications(setup, true)
    }

    /// Reads the notifications of received events. Waits for those that have not arrived yet if `wait` is set.
    fn read_notifications(&self, setup: &SetupSocket, wait: bool) -> Result<(), Errno> {
        // They are claimed first, so that a signal handler never waits for bytes that this call has read.
        let mut unread = self.unread_notifications.swap(0, SeqCst) as usize;
        let result = setup.read_notifications(&mut unread, wait);
        self.unread_notifications.fetch_add(unread as u64, SeqCst);
        result
    }

    /// Notifies the server of the end, and removes its files if it died.
    pub(super) fn close(&self, server_died: bool) {
        for end in [&self.requests, &self.replies, &self.events] {
            end.ring.mark_closed();
        }
        if server_died {
            self.prefixes.iter().for_each(|prefix| Ring::remove_files(prefix));
            if let Some(directory) = Path::new(&self.prefixes[0]).parent() {
                let _ignored = std::fs::remove_dir(directory); // it may have other files
            }
        }
    }
}
