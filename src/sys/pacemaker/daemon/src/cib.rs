//! The client of the CIB manager, as the daemons' state machines need it: errors are the codes of the manager's replies.

use core_messages::{
    cib::{CallOptions, Operation, UNSAVED},
    results::rc_to_legacy,
};
use core_xml::Document;
use pacemaker_client::{
    Error as ConnectionError,
    cib::{AsyncClient, CibError, Command, Error, Event, Notification, Reply, Section, socket},
};
use std::{cell::RefCell, collections::VecDeque};
use tokio::sync::Notify;

/// A connection to the CIB manager. Clones share it.
#[derive(Clone)]
pub struct Cib(AsyncClient);

impl Cib {
    /// Connects as a client with this name. `buffer` is the size of the IPC buffer in bytes. Returns `None` if the
    /// connection or the registration fails.
    pub async fn connect(name: &str, buffer: usize) -> Option<Cib> {
        AsyncClient::connect_with(socket::COMMANDS, buffer, name).await.ok().map(Cib)
    }

    /// Sends a request and waits up to [`crate::CALL_TIMEOUT`] for its result. Returns the reply's output; `None` if it has
    /// none.
    ///
    /// # Errors
    /// A negative code as in the CIB manager's replies ([`CibError::rc`]).
    pub async fn call(&self, command: Command) -> Result<Option<Document>, i32> {
        cib_result(&self.0.call(command).await.map_err(code_of)?)
    }

    /// Returns the local manager's whole CIB.
    ///
    /// # Errors
    /// A negative code as in the CIB manager's replies ([`CibError::rc`]).
    pub async fn query_all(&self) -> Result<Document, i32> {
        self.0.query(Section::All).await.map_err(code_of)
    }

    /// Returns why the manager's last write to disk has failed; `None` if it has not, or if the manager is upstream's. The request
    /// is cheap enough to check that the manager answers.
    ///
    /// # Errors
    /// A negative code as in the CIB manager's replies ([`CibError::rc`]).
    pub async fn write_failure(&self) -> Result<Option<String>, i32> {
        let root_only = Command::new(Operation::Query, CallOptions::SCOPE_LOCAL | CallOptions::NO_CHILDREN);
        let reply = self.0.call(root_only).await.map_err(code_of)?;
        cib_result(&reply)?;
        Ok(reply.message().attribute(reply.message().root(), UNSAVED).map(str::to_owned))
    }

    /// Subscribes to a kind of notification.
    ///
    /// # Errors
    /// The manager has not acknowledged it.
    pub async fn subscribe(&self, notification: Notification) -> Result<(), Error> {
        self.0.subscribe(notification).await
    }

    /// Passes notifications to a function until the connection is lost.
    pub async fn listen(&self, mut handle: impl FnMut(Document)) {
        while let Ok(event) = self.0.next_event().await {
            if let Some(notification) = event.into_notification() {
                handle(notification);
            }
        }
    }
}

/// Returns the output of a successful request.
///
/// # Errors
/// The reply's negative code.
pub fn cib_result(reply: &Reply) -> Result<Option<Document>, i32> {
    match reply.rc() {
        0 => Ok(reply.output()),
        rc => Err(rc),
    }
}

/// Returns the code that stands for an error.
fn code_of(error: Error) -> i32 {
    match error {
        Error::Refused(reason) => reason.rc(),
        Error::Failed(code) => rc_to_legacy(code.standard()),
        Error::Mismatch(_) => CibError::NoMessage.rc(),
        Error::Connection(ConnectionError::TooLong(_)) => CibError::TooLong.rc(),
        _ => CibError::NotConnected.rc(),
    }
}

/// What the CIB manager sends to a [`CibQueue`].
#[derive(Clone, Debug)]
pub enum CibEvent {
    /// The answer to the request with this number. An error is a negative number.
    Answer(u32, Result<Option<Document>, i32>),
    /// A notification.
    Notification(Document),
}

impl CibEvent {
    /// Converts an event of the session. A request that has ended with the connection gets no answer, because the caller gives up
    /// all of them then.
    #[must_use]
    pub fn of(event: Event) -> Option<CibEvent> {
        match event {
            Event::Answer(number, reply) => Some(CibEvent::Answer(number, cib_result(&reply.ok()?))),
            event => event.into_notification().map(CibEvent::Notification),
        }
    }
}

/// A connection whose requests are sent one after the other without waiting for answers.
pub struct CibQueue {
    client: AsyncClient,
    requests: RefCell<VecDeque<(u32, Command)>>,
    wake: Notify,
}

impl CibQueue {
    /// The notifications that it subscribes to.
    pub const NOTIFICATIONS: [Notification; 2] = [Notification::Diff, Notification::Replace];

    /// Connects as a client with this name, and subscribes to changes. `buffer` is the size of the IPC buffer in bytes.
    /// Returns `None` if either fails.
    pub async fn connect(name: &str, buffer: usize) -> Option<CibQueue> {
        let client = AsyncClient::connect_with(socket::ASYNCHRONOUS, buffer, name).await.ok()?;
        for notification in CibQueue::NOTIFICATIONS {
            client.subscribe(notification).await.ok()?;
        }
        Some(CibQueue { client, requests: RefCell::default(), wake: Notify::new() })
    }

    /// Queues a request, which [`CibQueue::run`] sends after all earlier ones. `number` comes back in its
    /// [`CibEvent::Answer`].
    pub fn post(&self, number: u32, command: Command) {
        self.requests.borrow_mut().push_back((number, command));
        self.wake.notify_one();
    }

    /// Returns whether all requests were answered.
    pub fn is_idle(&self) -> bool {
        self.requests.borrow().is_empty() && self.client.is_idle()
    }

    /// Sends requests and passes answers and notifications to a function, until the connection is lost.
    pub async fn run(&self, handle: impl Fn(CibEvent)) {
        tokio::select! {
            () = self.send_requests(&handle) => {}
            () = self.receive_events(&handle) => {}
        }
    }

    async fn send_requests(&self, handle: &impl Fn(CibEvent)) {
        loop {
            let next = self.requests.borrow_mut().pop_front();
            let Some((number, command)) = next else {
                self.wake.notified().await;
                continue;
            };

            // the controller has its own timeouts
            match self.client.post(number, command, None).await {
                Ok(()) => {}
                Err(error @ Error::Connection(ConnectionError::TooLong(_) | ConnectionError::Busy)) => {
                    handle(CibEvent::Answer(number, Err(code_of(error))));
                }
                Err(_) => return,
            }
        }
    }

    async fn receive_events(&self, handle: &impl Fn(CibEvent)) {
        while let Ok(event) = self.client.next_event().await {
            if let Some(event) = CibEvent::of(event) {
                handle(event);
            }
        }
    }
}
