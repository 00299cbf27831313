//! The driver. It spawns no task: whoever waits for a reply or an event reads the connection.

use super::{
    connection::{Connection, Events},
    remote::{Ended, RemoteLink},
};
use crate::{
    daemon::parse,
    error::Error,
    inbox::Inbox,
    session::{CallId, Request, Session},
};
use core_ipc::{StreamDecoder, encode_remote};
use core_xml::Document;
use std::{
    sync::{Mutex, MutexGuard, OnceLock, PoisonError},
    time::Instant,
};
use sys_poll::sleep_for;
use tokio::{
    sync::{Mutex as TaskMutex, MutexGuard as TaskGuard, Notify},
    task::coop::unconstrained,
    time::timeout,
};

/// A session and its connection. Several tasks may use it at once, for example one for calls and one for events.
#[derive(Debug)]
pub struct Driver<S> {
    transport: Transport,
    state: Mutex<State<S>>,
    /// Wakes those who wait when another task has received a message or set a timer.
    changed: Notify,
}

#[derive(Debug)]
struct State<S> {
    inbox: Inbox<S>,
    /// The id in the header of the last local request.
    last_message: CallId,
    /// The call to another host whose reply is awaited.
    awaited: Option<CallId>,
    reply: Option<Document>,
}

#[derive(Debug)]
enum Transport {
    /// The reader is created for the first event, because it needs a descriptor and a buffer.
    Local(Connection, TaskMutex<Option<Events>>),
    Remote(Box<Remote>),
}

#[derive(Debug)]
struct Remote {
    link: RemoteLink,
    incoming: TaskMutex<StreamDecoder>,
    /// Number of sent messages. `None` while one is being written, and for good if that was not finished. Requests take turns
    /// by this lock, and a call holds it until its reply has come.
    sent: TaskMutex<Option<u64>>,
    /// The first failure to read or write.
    failure: OnceLock<String>,
}

impl<S: Session> Driver<S> {
    /// Drives a session over a connection to a local daemon.
    #[must_use]
    pub fn local(connection: Connection, session: S) -> Driver<S> {
        Driver::new(Transport::Local(connection, TaskMutex::default()), session)
    }

    /// Drives a session over a connection to another host, whose handshake is complete.
    #[must_use]
    pub fn remote(link: RemoteLink, session: S) -> Driver<S> {
        let sent = TaskMutex::new(Some(0));
        let remote = Remote { link, incoming: TaskMutex::default(), sent, failure: OnceLock::new() };
        Driver::new(Transport::Remote(Box::new(remote)), session)
    }

    fn new(transport: Transport, session: S) -> Driver<S> {
        let state = State { inbox: Inbox::new(session), last_message: CallId::NONE, awaited: None, reply: None };
        Driver { transport, state: Mutex::new(state), changed: Notify::new() }
    }

    /// Returns whether the daemon is this host's.
    #[must_use]
    pub fn is_local(&self) -> bool {
        matches!(self.transport, Transport::Local(..))
    }

    /// Returns the link to another host; `None` for a local daemon. Only the driver may read or write it.
    #[must_use]
    pub fn link(&self) -> Option<&RemoteLink> {
        match &self.transport {
            Transport::Local(..) => None,
            Transport::Remote(remote) => Some(&remote.link),
        }
    }

    /// Returns the first failure to read from or write to another host, as a text for the log; `None` if there was none.
    #[must_use]
    pub fn link_failure(&self) -> Option<&str> {
        match &self.transport {
            Transport::Local(..) => None,
            Transport::Remote(remote) => remote.failure.get().map(String::as_str),
        }
    }

    /// Lends the session to a function that makes a request or reads a reply. The function must not use the driver.
    pub fn with_session<T>(&self, function: impl FnOnce(&mut S) -> T) -> T {
        let mut state = self.state();
        let before = state.inbox.session.deadline();
        let result = function(&mut state.inbox.session);

        if state.inbox.session.deadline() != before {
            self.changed.notify_waiters();
        }
        result
    }

    /// Sends a request whose result, if it has one, arrives as an event.
    ///
    /// If the future is dropped, even before its first poll, the request is not sent any more and the session forgets the call.
    ///
    /// # Errors
    /// The request was not sent. The session has then forgotten the call.
    pub fn send(&self, request: Request) -> impl Future<Output = Result<(), Error>> {
        let open = OpenCall { driver: self, call: request.call };
        async move {
            let limit = request.timeout;
            let text = request.into_text();
            match &self.transport {
                Transport::Local(connection, _) => connection.send_text(self.next_message_id(), text, limit).await?,
                Transport::Remote(remote) => {
                    let sending = async { remote.send(&mut *remote.take_turn().await, text).await };
                    timeout(limit, sending).await.unwrap_or(Err(Error::TimedOut))?;
                }
            }

            open.keep();
            Ok(())
        }
    }

    /// Sends a request and returns its reply. Events that arrive meanwhile are kept.
    ///
    /// If the future is dropped, the request is not sent any more and the session forgets the call.
    ///
    /// # Errors
    /// There is no reply. The session has then forgotten the call.
    pub fn call(&self, request: Request) -> impl Future<Output = Result<Document, Error>> {
        let open = OpenCall { driver: self, call: request.call };
        async move {
            let limit = request.timeout;
            let text = request.into_text();
            let reply = match &self.transport {
                Transport::Local(connection, _) => connection.call_text(self.next_message_id(), text, limit).await?,
                Transport::Remote(remote) => {
                    timeout(limit, self.call_remote(remote, open.call, text)).await.unwrap_or(Err(Error::TimedOut))?
                }
            };

            open.keep();
            Ok(reply)
        }
    }

    /// Waits for the next event. Skips messages that are not XML. No event is lost if the future is dropped.
    ///
    /// # Errors
    /// The connection has ended, and all its events were returned.
    pub async fn next_event(&self) -> Result<S::Event, Error> {
        loop {
            let changed = self.changed.notified();
            let now = Instant::now();
            let deadline = {
                let inbox = &mut self.state().inbox;
                if let Some(event) = inbox.next_event(now)? {
                    return Ok(event);
                }
                inbox.session.deadline()
            };

            // Messages come before timers, so that a slow reader sees no timeout for a result that has arrived.
            tokio::select! {
                biased;
                () = changed => {}
                () = self.receive() => {}
                () = sleep_for(deadline.map(|deadline| deadline.saturating_duration_since(now))) => {
                    if let Some(event) = self.state().inbox.session.tick(Instant::now()) {
                        return Ok(event);
                    }
                }
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State<S>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns a new id for the header of a local request, so that a late reply never answers a later one.
    fn next_message_id(&self) -> i32 {
        let mut state = self.state();
        state.last_message = state.last_message.next();
        state.last_message.0
    }

    /// Sends a request to another host, and reads messages until this or another task has found its reply.
    async fn call_remote(&self, remote: &Remote, call: CallId, text: Vec<u8>) -> Result<Document, Error> {
        let mut turn = remote.take_turn().await;
        {
            let mut state = self.state();
            state.inbox.check_open()?;
            state.awaited = Some(call);
            state.reply = None;
        }
        remote.send(&mut turn, text).await?;

        loop {
            let changed = self.changed.notified();
            {
                let mut state = self.state();
                if let Some(reply) = state.reply.take() {
                    return Ok(reply);
                }
                state.inbox.check_open()?;
            }

            tokio::select! {
                biased;
                () = changed => {}
                () = self.receive() => {}
            }
        }
    }

    /// Waits for one message or for the end of the connection, and records it.
    async fn receive(&self) {
        match &self.transport {
            Transport::Local(connection, events) => {
                let mut events = events.lock().await;
                if events.is_none() {
                    *events = connection.events();
                }
                let received = match &mut *events {
                    Some(events) => events.next().await,
                    None => None,
                };
                self.record(received.map(|(_, message)| message).ok_or(Error::Disconnected));
            }
            Transport::Remote(remote) => {
                // held until the message is recorded, so that no other task can record a later one first
                let mut incoming = remote.incoming.lock().await;
                let received = remote.link.receive(&mut incoming).await;
                match received.inspect_err(|ended| remote.record_failure(ended)).map(parse) {
                    Ok(Ok(message)) => self.record(Ok(message)),
                    Ok(Err(_)) => {}
                    Err(Ended::NoMessage(reason)) => self.record(Err(Error::invalid(reason))),
                    Err(Ended::Closed | Ended::Lost(_)) => self.record(Err(Error::Disconnected)),
                }
            }
        }
    }

    fn record(&self, received: Result<Document, Error>) {
        let mut state = self.state();
        match received {
            Ok(message) if state.awaited.is_some_and(|call| state.inbox.session.is_reply(call, &message)) => {
                state.awaited = None;
                state.reply = Some(message);
            }
            Ok(message) => state.inbox.push(message),
            Err(reason) => state.inbox.close(reason),
        }
        self.changed.notify_waiters();
    }
}

/// A call that the session forgets unless it is kept: after an error, and when its future is dropped.
struct OpenCall<'a, S: Session> {
    driver: &'a Driver<S>,
    call: CallId,
}

impl<S: Session> OpenCall<'_, S> {
    fn keep(self) {
        std::mem::forget(self);
    }
}

impl<S: Session> Drop for OpenCall<'_, S> {
    fn drop(&mut self) {
        self.driver.state().inbox.session.cancel(self.call);
    }
}

impl Remote {
    /// Waits for the earlier requests. Returns the number of sent messages.
    async fn take_turn(&self) -> TaskGuard<'_, Option<u64>> {
        // A task that has used up its budget would otherwise not get its place in the queue at the first poll.
        unconstrained(self.sent.lock()).await
    }

    fn record_failure(&self, failure: &impl ToString) {
        self.failure.get_or_init(|| failure.to_string());
    }

    /// Writes a whole message. After one that was cut short, the other host could not find the start of the next.
    async fn send(&self, sent: &mut Option<u64>, text: Vec<u8>) -> Result<(), Error> {
        let number = sent.ok_or(Error::Disconnected)? + 1;
        let lose_connection = |error| {
            self.record_failure(&error);
            Error::Disconnected
        };

        // The future is mostly dropped during this wait, where that does no harm.
        self.link.await_room().await.map_err(lose_connection)?;

        // Only a full socket may interrupt the message, and not the task's budget.
        *sent = None;
        unconstrained(self.link.send(&encode_remote(text, number))).await.map_err(lose_connection)?;

        *sent = Some(number);
        Ok(())
    }
}
