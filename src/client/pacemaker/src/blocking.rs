//! Drives a [`Session`] with calls that block. It starts no thread.

use crate::{
    daemon::{Daemon, parse},
    error::Error,
    inbox::Inbox,
    remote::Remote,
    session::{CallId, Request, Session},
};
use core_xml::Document;
use nix::errno::Errno;
use std::time::{Duration, Instant};

/// The longest single wait for an event. Longer ones are repeated.
const WAIT_MAX: Duration = Duration::from_secs(3600);

/// A session and its connection.
#[derive(Debug)]
pub struct Driver<S> {
    transport: Transport,
    inbox: Inbox<S>,
}

#[derive(Debug)]
enum Transport {
    Local(Box<Daemon>),
    Remote(Remote),
}

impl<S: Session> Driver<S> {
    /// Drives a session over a connection to a local daemon.
    #[must_use]
    pub fn local(daemon: Daemon, session: S) -> Driver<S> {
        Driver { transport: Transport::Local(Box::new(daemon)), inbox: Inbox::new(session) }
    }

    /// Drives a session over a connection to another host.
    #[must_use]
    pub fn remote(remote: Remote, session: S) -> Driver<S> {
        Driver { transport: Transport::Remote(remote), inbox: Inbox::new(session) }
    }

    /// Returns whether the daemon is this host's.
    #[must_use]
    pub fn is_local(&self) -> bool {
        matches!(self.transport, Transport::Local(_))
    }

    /// Returns the session, which makes requests and reads replies.
    pub fn session(&mut self) -> &mut S {
        &mut self.inbox.session
    }

    /// Sends a request whose result, if it has one, arrives as an event.
    ///
    /// # Errors
    /// The request was not sent. The session has then forgotten the call.
    pub fn send(&mut self, request: Request) -> Result<(), Error> {
        let call = request.call;
        let sent = self.inbox.check_open().and_then(|()| match &mut self.transport {
            Transport::Local(daemon) => {
                daemon.timeout = request.timeout;
                daemon.send_text(&request.into_text())
            }
            Transport::Remote(remote) => remote.send(request.into_text()).map_err(Error::unsent),
        });
        sent.inspect_err(|_| self.inbox.session.cancel(call))
    }

    /// Sends a request and returns its reply. Events that arrive meanwhile are kept.
    ///
    /// # Errors
    /// There is no reply. The session has then forgotten the call.
    pub fn call(&mut self, request: Request) -> Result<Document, Error> {
        let (call, timeout) = (request.call, request.timeout);
        let reply = match &mut self.transport {
            Transport::Local(daemon) => {
                daemon.timeout = timeout;
                daemon.call_text(&request.into_text())
            }
            Transport::Remote(_) => self.send(request).and_then(|()| self.await_reply(call, timeout)),
        };
        reply.inspect_err(|_| self.inbox.session.cancel(call))
    }

    /// Returns the next event; `None` if there is none within `timeout`. Without a timeout, waits until there is one.
    ///
    /// # Errors
    /// The daemon has sent an invalid message, or the connection has ended and all its events were returned.
    pub fn next_event(&mut self, timeout: Option<Duration>) -> Result<Option<S::Event>, Error> {
        let limit = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        loop {
            if let Some(event) = self.inbox.next_event(Instant::now())? {
                return Ok(Some(event));
            }

            // Messages come before timers, so that a slow reader sees no timeout for a result that has arrived.
            let wake_at = [limit, self.inbox.session.deadline()].into_iter().flatten().min();
            match self.receive(wake_at) {
                Ok(Some(message)) => self.inbox.push(message),
                Ok(None) => {
                    let now = Instant::now();
                    let event = self.inbox.session.tick(now);
                    if event.is_some() || limit.is_some_and(|limit| now >= limit) {
                        return Ok(event);
                    }
                }
                // the inbox has the last events
                Err(_) if self.inbox.check_open().is_err() => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// Reads messages from another host until one is the reply to `call`.
    fn await_reply(&mut self, call: CallId, timeout: Duration) -> Result<Document, Error> {
        let limit = Instant::now().checked_add(timeout);
        loop {
            match self.receive(limit)? {
                Some(message) if self.inbox.session.is_reply(call, &message) => return Ok(message),
                Some(message) => self.inbox.push(message),
                None => {}
            }

            self.inbox.check_open()?;
            if limit.is_some_and(|limit| Instant::now() >= limit) {
                return Err(Error::TimedOut);
            }
        }
    }

    /// Waits for a local daemon's next event, or for any message from another host. Closes the inbox if no more can come.
    fn receive(&mut self, limit: Option<Instant>) -> Result<Option<Document>, Error> {
        let wait = limit.map_or(WAIT_MAX, |limit| limit.saturating_duration_since(Instant::now()).min(WAIT_MAX));
        let end = match &mut self.transport {
            Transport::Local(daemon) => match daemon.event_within(wait) {
                Err(Error::Disconnected) => Error::Disconnected,
                received => return received,
            },
            Transport::Remote(remote) => match remote.receive(wait) {
                Ok(text) => return parse(text).map(Some),
                Err(Errno::ETIME) => return Ok(None),
                Err(Errno::EPROTO) => Error::invalid("the stream is unreadable"),
                Err(_) => Error::Disconnected,
            },
        };

        self.inbox.close(end.clone());
        Err(end)
    }
}
