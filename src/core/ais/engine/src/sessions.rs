//! The sessions of this node: their unfinished calls, timeouts and bells. Each call gets exactly one answer.

use crate::mailbox::Mailbox;
use crate::outbox::Ticket;
use crate::services::{Caller, Wait};
use core_ais_messages::limits::{CALLS_MAX, SESSIONS_MAX};
use core_ais_messages::{Answer, CallId, Error, Event, Mode, Outcome, Reply, SessionId, TIME_END, Time, Welcome};
use std::collections::{BTreeMap, BTreeSet};

/// What the daemon does for the server.
#[derive(Debug, PartialEq, Eq)]
pub enum Action {
    /// Send an answer.
    Answer(SessionId, Answer),
    /// Write a byte to the session's bell.
    Ring(SessionId),
    /// End the session, because it has too many callbacks that it does not dispatch.
    Evict(SessionId),
    /// End the session and all others of its process, because it has lost a lock. The process may be using that lock to
    /// guard a checkpoint, and has no other way to learn of the loss.
    Revoke(SessionId),
    /// Log a line about the normal course of things.
    Notice(String),
    /// Log a line about a loss or a fault.
    Warning(String),
}

/// What can be done when a call's time is up.
#[derive(Clone, Copy)]
pub(crate) enum Remedy {
    /// Take its operation back if that is still possible, and else end its wait.
    Cancel(Option<Ticket>, Option<Wait>),
    /// Answer, although the call may still have its effect.
    Abandon,
}

struct Pending {
    mode: Mode,
    is_lasting_change: bool,
    timeout: Option<(Time, Remedy)>,
}

#[derive(Default)]
struct Session {
    calls: BTreeMap<CallId, Pending>,
    /// The number of outcomes in the mailbox.
    completed: usize,
    mailbox: Mailbox,
    has_rung: bool,
}

/// All sessions, and the actions for the daemon.
#[derive(Default)]
pub(crate) struct Sessions {
    open: BTreeMap<SessionId, Session>,
    last_id: SessionId,
    timeouts: BTreeSet<(Time, SessionId, CallId)>,
    actions: Vec<Action>,
}

impl Sessions {
    pub(crate) fn open(&mut self) -> Welcome {
        if self.open.len() >= SESSIONS_MAX {
            return Err(Error::NoResources);
        }
        self.last_id += 1;
        self.open.insert(self.last_id, Session::default());
        Ok(self.last_id)
    }

    pub(crate) fn close(&mut self, session: SessionId) {
        for (call, pending) in self.open.remove(&session).unwrap_or_default().calls {
            if let Some((time, _)) = pending.timeout {
                self.timeouts.remove(&(time, session, call));
            }
        }
    }

    /// Ends a session that has lost a lock, unless it has ended already.
    pub(crate) fn revoke(&mut self, session: SessionId) {
        if self.open.contains_key(&session) {
            self.close(session);
            self.push(Action::Revoke(session));
        }
    }

    pub(crate) fn push(&mut self, action: Action) {
        self.actions.push(action);
    }

    pub(crate) fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    pub(crate) fn answer(&mut self, caller: Caller, outcome: Outcome) {
        self.push(Action::Answer(caller.session, Answer { id: caller.call, outcome }));
    }

    /// Accepts a call, and answers it if it does not wait. A call that `can_exceed` the limit is one that ends others.
    pub(crate) fn begin(&mut self, caller: Caller, mode: Mode, can_exceed: bool) -> Result<(), Error> {
        let session = self.open.get_mut(&caller.session).ok_or(Error::BadHandle)?;
        if session.calls.contains_key(&caller.call) {
            return Err(Error::MessageError);
        }
        if session.calls.len() + session.completed >= CALLS_MAX + usize::from(can_exceed) {
            return Err(Error::TryAgain);
        }
        session.calls.insert(caller.call, Pending { mode, is_lasting_change: false, timeout: None });
        if mode == Mode::Callback {
            self.answer(caller, Ok(Reply::Done));
        }
        Ok(())
    }

    fn pending(&mut self, session: SessionId, call: CallId) -> Option<&mut Pending> {
        self.open.get_mut(&session)?.calls.get_mut(&call)
    }

    pub(crate) fn is_waiting(&self, caller: Caller) -> bool {
        self.open.get(&caller.session).is_some_and(|session| session.calls.contains_key(&caller.call))
    }

    pub(crate) fn mark_lasting_change(&mut self, caller: Caller) {
        if let Some(pending) = self.pending(caller.session, caller.call) {
            pending.is_lasting_change = true;
        }
    }

    pub(crate) fn is_lasting_change(&self, caller: Caller) -> bool {
        let pending = self.open.get(&caller.session).and_then(|session| session.calls.get(&caller.call));
        pending.is_some_and(|pending| pending.is_lasting_change)
    }

    pub(crate) fn set_timeout(&mut self, caller: Caller, time: Time, remedy: Remedy) {
        if let Some(pending) = self.pending(caller.session, caller.call) {
            pending.timeout = Some((time, remedy));
            self.timeouts.insert((time, caller.session, caller.call));
        }
    }

    pub(crate) fn deadline(&self) -> Time {
        self.timeouts.first().map_or(TIME_END, |(time, ..)| *time)
    }

    /// Takes a call whose time is up.
    pub(crate) fn take_overdue(&mut self, now: Time) -> Option<(SessionId, CallId, Remedy)> {
        let (_, session, call) = if self.deadline() <= now { self.timeouts.pop_first()? } else { return None };
        let (_, remedy) = self.pending(session, call)?.timeout.take()?;
        Some((session, call, remedy))
    }

    /// Ends a call, unless it has ended already.
    pub(crate) fn finish(&mut self, caller: Caller, outcome: Outcome) {
        let Some(session) = self.open.get_mut(&caller.session) else { return };
        let Some(pending) = session.calls.remove(&caller.call) else { return };
        if let Some((time, _)) = pending.timeout {
            self.timeouts.remove(&(time, caller.session, caller.call));
        }
        match pending.mode {
            Mode::Wait | Mode::WaitFor(_) => self.answer(caller, outcome),
            Mode::Callback => {
                session.completed += 1;
                self.post(caller.session, |mailbox| {
                    mailbox.push(Event::Completed(Answer { id: caller.call, outcome }));
                });
            }
        }
    }

    /// Changes a session's mailbox, and rings its bell if needed.
    pub(crate) fn post(&mut self, id: SessionId, change: impl FnOnce(&mut Mailbox)) {
        let Some(session) = self.open.get_mut(&id) else { return };
        change(&mut session.mailbox);
        if session.mailbox.has_overflowed() {
            self.close(id);
            self.push(Action::Evict(id));
        } else if !session.has_rung && !session.mailbox.is_empty() {
            session.has_rung = true;
            self.push(Action::Ring(id));
        }
    }

    pub(crate) fn next_event(&mut self, id: SessionId) -> Outcome {
        let session = self.open.get_mut(&id).ok_or(Error::BadHandle)?;
        let event = session.mailbox.pop();
        session.completed -= usize::from(matches!(event, Some(Event::Completed(_))));
        let clears_bell = session.mailbox.is_empty() && std::mem::take(&mut session.has_rung);
        Ok(Reply::Event { event: event.map(Box::new), clears_bell })
    }
}
