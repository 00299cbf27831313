//! A session with aisd that several threads share.
//!
//! Answers come in any order. One of the waiting threads reads them for all, and passes that job on when it has its own.

use crate::stream::{Stream, time_left};
use core_ais_messages::frame::{self, Reader};
use core_ais_messages::limits::{ANSWER_GRACE, FRAME_MAX};
use core_ais_messages::{Answer, Call, CallId, Error, Event, Mode, Outcome, Reply, Request, Role};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::os::fd::RawFd;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Maximum number of bytes that one system call reads.
const READ_MAX: usize = 64 << 10;

thread_local! {
    /// The address of the session on which this thread is making a call, or 0.
    static CALLING: Cell<usize> = const { Cell::new(0) };
}

/// A session. After a failure of its connection, all calls return `Library`, and aisd closes its handles.
#[derive(Debug)]
pub struct Client {
    calls: Stream,
    bell: Stream,
    next_id: AtomicU64,
    /// Keeps the frames of several threads apart.
    sending: Mutex<()>,
    inbox: Mutex<Inbox>,
    inbox_changed: Condvar,
}

#[derive(Debug)]
struct Inbox {
    /// `None` while a thread reads.
    receiver: Option<Receiver>,
    /// At most one answer for each waiting thread.
    answers: BTreeMap<CallId, Outcome>,
}

#[derive(Debug)]
struct Receiver {
    reader: Reader,
    buffer: Vec<u8>,
}

impl Receiver {
    /// Waits for the next answer, whichever thread it is for.
    fn receive(&mut self, stream: &Stream, deadline: Option<Instant>) -> Result<Answer, Error> {
        loop {
            if let Some(answer) = self.reader.take(FRAME_MAX).map_err(|_| Error::Library)? {
                return Ok(answer);
            }
            self.reader.push(stream.receive(&mut self.buffer, deadline)?);
        }
    }
}

impl Client {
    /// Opens a session. `TryAgain` if aisd does not run, `Security` if it refuses the user.
    pub fn connect() -> Result<Client, Error> {
        let (calls, session) = Stream::connect(Role::Calls)?;
        let (bell, _) = Stream::connect(Role::Bell(session))?;
        let receiver = Some(Receiver { reader: Reader::default(), buffer: vec![0; READ_MAX] });
        Ok(Client {
            calls,
            bell,
            next_id: AtomicU64::new(1),
            sending: Mutex::default(),
            inbox: Mutex::new(Inbox { receiver, answers: BTreeMap::new() }),
            inbox_changed: Condvar::new(),
        })
    }

    /// Sends a request and waits for its answer.
    pub fn call(&self, mode: Mode, request: Request) -> Outcome {
        self.submit(&self.prepare(mode, request))
    }

    /// Numbers a request, for a caller that must know the number before another thread can get the call's event.
    pub fn prepare(&self, mode: Mode, request: Request) -> Call {
        Call { id: self.next_id.fetch_add(1, Ordering::Relaxed), mode, request }
    }

    /// Sends a prepared call and waits for its answer. Ends the session if that is overdue, since the result is unknown.
    /// `Library` in a signal handler that has interrupted a call on this session, whose locks it would wait for.
    pub fn submit(&self, call: &Call) -> Outcome {
        let own = std::ptr::from_ref(self).addr();
        let interrupted = CALLING.replace(own);
        let outcome = if interrupted == own { Err(Error::Library) } else { self.exchange(call) };
        CALLING.set(interrupted);
        outcome
    }

    fn exchange(&self, call: &Call) -> Outcome {
        let frame = frame::encode(call);
        if frame.len() > FRAME_MAX {
            return Err(Error::TooBig);
        }
        let turn = self.sending.lock().unwrap_or_else(PoisonError::into_inner);
        self.calls.send(&frame).inspect_err(|_| self.disconnect())?;
        drop(turn);
        self.await_answer(call.id, deadline_of(call)).inspect_err(|_| self.disconnect())?
    }

    /// Waits for the answer to a call. The outer error is that of the connection.
    fn await_answer(&self, id: CallId, deadline: Option<Instant>) -> Result<Outcome, Error> {
        let lock_inbox = || self.inbox.lock().unwrap_or_else(PoisonError::into_inner);
        let mut inbox = lock_inbox();
        loop {
            if let Some(outcome) = inbox.answers.remove(&id) {
                return Ok(outcome);
            }
            if let Some(mut receiver) = inbox.receiver.take() {
                drop(inbox);
                let answer = receiver.receive(&self.calls, deadline);
                inbox = lock_inbox();
                inbox.receiver = Some(receiver);
                self.inbox_changed.notify_all();
                let answer = answer?;
                inbox.answers.insert(answer.id, answer.outcome);
            } else {
                let woken = self.inbox_changed.wait_timeout(inbox, time_left(deadline)?);
                inbox = woken.unwrap_or_else(PoisonError::into_inner).0;
            }
        }
    }

    /// Takes the next event, or returns `None` if none is waiting.
    pub fn next_event(&self) -> Result<Option<Event>, Error> {
        let Reply::Event { event, clears_bell } = self.call(Mode::Wait, Request::NextEvent)? else {
            return Err(Error::Library);
        };
        if clears_bell {
            self.bell.receive(&mut [0], Some(Instant::now() + ANSWER_GRACE))?;
        }
        Ok(event.map(|event| *event))
    }

    /// Returns the descriptor that is readable while events wait, and after the session's end.
    pub fn fd(&self) -> RawFd {
        self.bell.fd()
    }

    /// Ends the session, and with it the calls of other threads.
    pub fn disconnect(&self) {
        self.calls.shut_down();
        self.bell.shut_down();
    }
}

/// Returns the time after which the answer to a call that is sent now is overdue.
fn deadline_of(call: &Call) -> Option<Instant> {
    let allowed = match call.mode {
        Mode::Wait if call.request.can_block() => return None,
        Mode::WaitFor(timeout) if call.request.can_block() => Duration::from_nanos(timeout.unsigned_abs()),
        _ => Duration::ZERO,
    };
    Instant::now().checked_add(allowed + ANSWER_GRACE)
}
