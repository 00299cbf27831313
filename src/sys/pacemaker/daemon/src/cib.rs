//! The connection to the CIB manager.

use crate::{CALL_TIMEOUT, CallError, Connection};
use core_messages::cib::{
    self, CallOptions, CibError, Command, Notification, Operation, Subscription, call_of, output_of, rc_of, socket,
};
use core_xml::Document;
use pacemaker_client::CIB_BUFFER_MIN;
use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, VecDeque},
    rc::Rc,
};
use tokio::sync::Notify;

/// A connection to the CIB manager. Clones share it.
#[derive(Clone)]
pub struct Cib {
    connection: Connection,
    token: Rc<str>,
    last_call: Rc<Cell<i32>>,
}

impl Cib {
    /// Connects as a client with this name. `buffer` is the size of the IPC buffer in bytes. Returns `None` if the
    /// connection or the registration fails.
    pub async fn connect(name: &str, buffer: usize) -> Option<Cib> {
        Cib::connect_to(socket::COMMANDS, name, buffer).await
    }

    /// Connects to one of the CIB manager's sockets and registers as `name`; `None` if either fails. The IPC buffer has
    /// at least [`CIB_BUFFER_MIN`] bytes.
    async fn connect_to(socket: &'static str, name: &str, buffer: usize) -> Option<Cib> {
        let (connection, reply) =
            Connection::open(socket, buffer.max(CIB_BUFFER_MIN), &cib::registration(Some(name))).await.ok()?;
        let token = cib::client_id(&reply).ok()??.into();
        Some(Cib { connection, token, last_call: Rc::new(Cell::new(1)) })
    }

    /// Returns a new call id. It starts again at 1 after the maximum.
    fn next_call(&self) -> i32 {
        let call = self.last_call.get().checked_add(1).unwrap_or(1);
        self.last_call.set(call);
        call
    }

    /// Sends a request and waits up to [`CALL_TIMEOUT`] for its result. Returns the reply's output; `None` if it has
    /// none.
    ///
    /// # Errors
    /// A negative code as in the CIB manager's replies ([`CibError::rc`]).
    pub async fn call(&self, mut command: Command) -> Result<Option<Document>, i32> {
        command.options |= CallOptions::SYNC_CALL;
        let call = self.next_call();
        let reply = self.connection.call(call, &command.document(call, &self.token), CALL_TIMEOUT).await;
        let reply = reply.map_err(|error| match error {
            CallError::TooLong(_) => CibError::TooLong.rc(),
            _ => CibError::NotConnected.rc(),
        })?;
        match rc_of(&reply).filter(|_| call_of(&reply) == Some(call)) {
            Some(0) => Ok(output_of(&reply)),
            Some(rc) => Err(rc),
            None => Err(CibError::NoMessage.rc()),
        }
    }

    /// Returns the local manager's whole CIB.
    ///
    /// # Errors
    /// A negative code as in the CIB manager's replies ([`CibError::rc`]).
    pub async fn query_all(&self) -> Result<Document, i32> {
        let operation = Operation::Query.name().to_owned();
        let query = Command { operation, options: CallOptions::SCOPE_LOCAL, ..Command::default() };
        self.call(query).await?.ok_or(CibError::NoMessage.rc())
    }

    /// Subscribes to a kind of notification.
    ///
    /// # Errors
    /// [`CallError`]
    pub async fn subscribe(&self, notification: Notification) -> Result<(), CallError> {
        let subscription = Subscription { event: Some(notification.name()), enabled: 1 };
        // the reference's manager logs an error if it has to acknowledge a message with the id 0
        self.connection.call(self.next_call(), &subscription.document(cib::CALLBACK), CALL_TIMEOUT).await.map(drop)
    }

    /// Passes notifications to a function until the connection is lost.
    pub async fn listen(&self, handle: impl FnMut(Document)) {
        self.connection.listen(handle).await;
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

/// A connection whose requests are sent one after the other without waiting for answers.
pub struct CibQueue {
    cib: Cib,
    requests: RefCell<VecDeque<(u32, Command)>>,
    /// Numbers of requests without an answer, by the numbers of their calls.
    open: RefCell<BTreeMap<i32, u32>>,
    wake: Notify,
}

impl CibQueue {
    /// Connects as a client with this name, and subscribes to changes. `buffer` is the size of the IPC buffer in bytes.
    /// Returns `None` if either fails.
    pub async fn connect(name: &str, buffer: usize) -> Option<CibQueue> {
        let cib = Cib::connect_to(socket::ASYNCHRONOUS, name, buffer).await?;
        for notification in [Notification::Diff, Notification::Replace] {
            cib.subscribe(notification).await.ok()?;
        }
        Some(CibQueue { cib, requests: RefCell::default(), open: RefCell::default(), wake: Notify::new() })
    }

    /// Queues a request, which [`CibQueue::run`] sends after all earlier ones. `number` comes back in its
    /// [`CibEvent::Answer`].
    pub fn post(&self, number: u32, command: Command) {
        self.requests.borrow_mut().push_back((number, command));
        self.wake.notify_one();
    }

    /// Returns whether all requests were answered.
    pub fn is_idle(&self) -> bool {
        self.requests.borrow().is_empty() && self.open.borrow().is_empty()
    }

    /// Sends requests and passes answers and notifications to a function, until the connection is lost.
    pub async fn run(&self, handle: impl Fn(CibEvent)) {
        let send = async {
            loop {
                let next = self.requests.borrow_mut().pop_front();
                let Some((number, command)) = next else {
                    self.wake.notified().await;
                    continue;
                };
                let call = self.cib.next_call();
                self.open.borrow_mut().insert(call, number);
                match self.cib.connection.send(call, &command.document(call, &self.cib.token)).await {
                    Ok(()) => {}
                    Err(CallError::TooLong(_)) => {
                        self.open.borrow_mut().remove(&call);
                        handle(CibEvent::Answer(number, Err(CibError::TooLong.rc())));
                    }
                    Err(_) => return,
                }
            }
        };
        let listen = self.cib.listen(|message| {
            if cib::Kind::of(&message) != Ok(cib::Kind::Reply) {
                return handle(CibEvent::Notification(message));
            }
            let number = call_of(&message).and_then(|call| self.open.borrow_mut().remove(&call));
            if let Some(number) = number {
                let result = match rc_of(&message) {
                    Some(0) => Ok(output_of(&message)),
                    rc => Err(rc.unwrap_or(CibError::NoMessage.rc())),
                };
                handle(CibEvent::Answer(number, result));
            }
        });
        tokio::select! {
            () = send => {}
            () = listen => {}
        }
    }
}
