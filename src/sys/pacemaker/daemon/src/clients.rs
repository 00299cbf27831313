//! The connected clients: their identities, the replies and events for them, and events that they have not received yet.

use crate::{Clock, Environment, Logger};
use core_ipc::{ClientId, EncodeError, EventQueue, Flags, Flushed, Format, HEADER_SIZE, Sent, encode};
use core_types::Level;
use core_xml::Document;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::rc::Rc;
use std::time::Duration;
use sys_poll::AdmissionGate;
use sys_qb::{Connection, Received, SendError};
use tokio::sync::Notify;

/// Maximum number of bytes of a message that are logged.
const TRACED_MAX: usize = 200;

/// Interval at which the rest of a long reply is sent. libqb does not report when a client has read.
const REPLY_INTERVAL: Duration = Duration::from_millis(1);
/// Interval at which a client whose socket is full is notified again. It is still busy with hundreds of earlier events.
const NOTICE_INTERVAL: Duration = Duration::from_millis(20);

/// The reference's function that encodes messages.
const ENCODE_FUNCTION: &str = "pcmk__ipc_prepare_iov";

/// A client's process and user.
#[derive(Clone, Debug)]
pub struct Peer {
    /// Globally unique id.
    pub uuid: String,
    /// Process id.
    pub pid: u32,
    /// Name of the user.
    pub user: String,
    /// Whether the user is root or the cluster's.
    pub is_privileged: bool,
}

/// The way in which a message reaches a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// As the reply to the client's message with this id.
    Reply(i32),
    /// As an event, after the earlier ones.
    Event,
}

/// One connected client.
struct Client {
    peer: Rc<Peer>,
    uid: u32,
    connection: Connection,
    format: Format,
    /// Parts of a long reply that have no room yet. The client waits for them.
    reply: VecDeque<Vec<u8>>,
    queue: EventQueue,
    /// Wakes the client's task, which then checks [`Client::due`] and [`Client::ended`].
    wake: Rc<Notify>,
    /// When to send queued events again, as a time of [`Connections::clock`].
    due: Option<Duration>,
    /// Whether the connection is to end.
    ended: bool,
}

/// A log message about a slow client, with the number of queued events.
enum SlowClient {
    Warned(usize),
    Evicted(usize),
}

impl Client {
    /// Sends queued events and the rest of a reply as far as there is room, and schedules the next attempt. Ends the
    /// connection if the client does not read. Returns what to log about a slow client, if anything.
    fn flush(&mut self, now: Duration) -> Option<SlowClient> {
        let connection = &mut self.connection;
        let flushed = self.queue.flush(now, |event| match connection.event(&[event]) {
            Ok(()) => Sent::Yes,
            Err(SendError::Full) => Sent::Full,
            Err(SendError::TooLong | SendError::Gone) => Sent::Never,
        });
        let notified = connection.flush();
        let (due, slow) = match flushed {
            Flushed::Done => (None, None),
            Flushed::At(next) => (Some(next), None),
            Flushed::Behind(waiting, next) => (Some(next), Some(SlowClient::Warned(waiting))),
            Flushed::Evict(waiting) => {
                self.end();
                (None, Some(SlowClient::Evicted(waiting)))
            }
        };
        // the ring buffer has events that the client was not notified of
        self.due = due.or_else(|| (notified == Err(SendError::Full)).then(|| now + NOTICE_INTERVAL));
        if self.continue_reply() == Err(SendError::Full) {
            self.due = Some(now + REPLY_INTERVAL);
        }
        if self.due.is_some() {
            self.wake.notify_one();
        }
        slow
    }

    /// Sends the rest of a reply, as far as there is room. Fails only with `Full`; parts that fail otherwise are
    /// dropped.
    fn continue_reply(&mut self) -> Result<(), SendError> {
        while let Some(part) = self.reply.front() {
            let sent = self.connection.respond(&[part]);
            if sent == Err(SendError::Full) {
                return sent;
            }
            self.reply.pop_front();
        }
        Ok(())
    }

    /// Marks the connection as ended and wakes the client's task, which closes it.
    fn end(&mut self) {
        self.ended = true;
        self.wake.notify_one();
    }
}

/// The connections of all clients.
pub struct Connections {
    clients: RefCell<BTreeMap<ClientId, Client>>,
    last: Cell<u64>,
    /// Pending handshakes.
    pub(crate) gate: AdmissionGate<()>,
    clock: Clock,
    closed: Cell<bool>,
    /// Id of the last event. Clients ignore it.
    last_event: Cell<i32>,
    /// Maximum length of encoded messages in bytes; `None` if each client's buffer is the limit.
    message_limit: Option<usize>,
    environment: Environment,
    logger: Rc<Logger>,
}

impl Connections {
    /// Returns an empty set. Slow clients are reported to `logger`.
    #[must_use]
    pub fn new(environment: Environment, logger: Rc<Logger>) -> Connections {
        Connections {
            clients: RefCell::default(),
            last: Cell::new(0),
            gate: AdmissionGate::default(),
            clock: Clock::start(),
            closed: Cell::new(false),
            last_event: Cell::new(0),
            message_limit: None,
            environment,
            logger,
        }
    }

    /// Limits the messages for clients that take no parts to the configured buffer size, even if they have larger buffers.
    #[must_use]
    pub fn with_configured_limit(self) -> Connections {
        Connections { message_limit: Some(self.environment.buffer as usize), ..self }
    }

    /// Returns the daemon's settings.
    pub(crate) fn environment(&self) -> &Environment {
        &self.environment
    }

    /// Returns the identity of a client, or `None` if it has gone.
    #[must_use]
    pub fn peer(&self, id: ClientId) -> Option<Rc<Peer>> {
        self.clients.borrow().get(&id).map(|client| client.peer.clone())
    }

    /// Returns the client with a UUID.
    #[must_use]
    pub fn find(&self, uuid: &str) -> Option<ClientId> {
        self.clients.borrow().iter().find(|(_, client)| client.peer.uuid == uuid).map(|(id, _)| *id)
    }

    /// Returns the clock that was started with this set. A daemon uses it for its state machine, too.
    #[must_use]
    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    /// Returns whether new connections are refused.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.closed.get()
    }

    /// Ends all connections and refuses new ones. Returns how many there were.
    pub fn close(&self) -> usize {
        self.closed.set(true);
        let mut clients = self.clients.borrow_mut();
        clients.values_mut().for_each(Client::end);
        clients.len()
    }

    /// Ends a client's connection. Its further requests are not handled.
    pub fn disconnect(&self, id: ClientId) {
        self.with_client(id, Client::end);
    }

    /// Returns a new client id, also for clients that are not in this set.
    pub fn next_id(&self) -> ClientId {
        self.last.set(self.last.get() + 1);
        ClientId(self.last.get())
    }

    /// Adds a client. Returns its new id, and the signal that wakes its task for a new timer or the connection's end.
    pub(crate) fn insert(&self, peer: Rc<Peer>, uid: u32, connection: Connection) -> (ClientId, Rc<Notify>) {
        let id = self.next_id();
        let wake = Rc::new(Notify::new());
        let queue = EventQueue::default();
        let client = Client {
            peer,
            uid,
            connection,
            format: Format::default(),
            reply: VecDeque::new(),
            queue,
            wake: wake.clone(),
            due: None,
            ended: false,
        };
        self.clients.borrow_mut().insert(id, client);
        (id, wake)
    }

    /// Closes a client's connection and discards its queued events.
    pub(crate) fn remove(&self, id: ClientId) {
        drop(self.clients.borrow_mut().remove(&id));
    }

    /// Returns the number of clients.
    pub(crate) fn count(&self) -> usize {
        self.clients.borrow().len()
    }

    /// Returns the number of a user's connections.
    pub(crate) fn count_of_user(&self, uid: u32) -> usize {
        self.clients.borrow().values().filter(|client| client.uid == uid).count()
    }

    /// Calls `act` with a client and returns its result; `None` if the client is unknown or its connection is to end.
    fn with_client<T>(&self, id: ClientId, act: impl FnOnce(&mut Client) -> T) -> Option<T> {
        self.clients.borrow_mut().get_mut(&id).filter(|client| !client.ended).map(act)
    }

    /// Receives a client's next request into `bytes`. Gives [`Received::Again`] while parts of a request are missing.
    /// Returns `None` if the connection has ended or the client broke the protocol.
    pub(crate) fn receive(&self, id: ClientId, bytes: &mut Vec<u8>) -> Option<Received> {
        let received = self.with_client(id, |client| {
            let received = client.connection.receive(bytes).ok()?;
            if received == Received::Message && client.connection.stats().requests == 1 && !client.peer.is_privileged {
                close_to_group(&client.connection);
            }

            // the other parts of the request may be there
            let is_part = received == Received::Message && !client.format.receive(bytes);
            Some(if is_part { Received::Again } else { received })
        });
        let received = received.flatten();
        if received == Some(Received::Message) {
            self.trace("pcmk__client_data2xml", "Received", id, bytes);
        }
        received
    }

    /// Returns the daemon's log.
    pub fn logger(&self) -> &Rc<Logger> {
        &self.logger
    }

    /// Logs the first [`TRACED_MAX`] bytes of a message's payload at trace level. `what` starts the line.
    fn trace(&self, function: &'static str, what: &str, id: ClientId, bytes: &[u8]) {
        if self.logger.is_logged(Level::Trace, function) {
            let payload = bytes.get(HEADER_SIZE..).unwrap_or_default();
            let shown = String::from_utf8_lossy(&payload[..payload.len().min(TRACED_MAX)]);
            let shown = core_secrets::cut_at_values(shown.trim_end_matches('\0')).replace(char::is_control, " ");
            let text = format!("{what} {} bytes (client {}): {shown}", bytes.len(), id.0);
            self.logger.log(Level::Trace, function, &text);
        }
    }

    /// Returns the time until a client's queued events are sent again, if there are any. The outer `None` means that the
    /// connection is to end.
    pub(crate) fn time_until_flush(&self, id: ClientId) -> Option<Option<Duration>> {
        self.with_client(id, |client| client.due.map(|due| due.saturating_sub(self.clock.monotonic())))
    }

    /// Returns whether a client's requests must wait until it has read more of its events. One that has hung up never will.
    pub(crate) fn is_congested(&self, id: ClientId) -> bool {
        self.with_client(id, |client| client.queue.is_congested() && !client.connection.is_hung_up()) == Some(true)
    }

    /// Sends a message to a client. Logs and drops a message that is too long.
    pub fn send(&self, to: ClientId, delivery: Delivery, message: &Document) {
        if let Err(error) = self.try_send(to, delivery, message) {
            self.log_too_long(error);
        }
    }

    /// Sends a message to a client.
    ///
    /// # Errors
    /// As [`Connections::try_send_text`].
    pub fn try_send(&self, to: ClientId, delivery: Delivery, message: &Document) -> Result<(), EncodeError> {
        self.try_send_text(to, delivery, &crate::message_text(message))
    }

    /// Sends an agent's result to a client. If it is too long, sends what `without_output` makes of it.
    ///
    /// # Errors
    /// As [`Connections::try_send_text`].
    pub fn try_send_result(
        &self,
        to: ClientId,
        delivery: Delivery,
        message: &Document,
        without_output: fn(&Document) -> Option<Document>,
    ) -> Result<(), EncodeError> {
        self.try_send(to, delivery, message).or_else(|error| {
            let shorter = without_output(message).ok_or(error)?;
            self.logger.log(Level::Warning, ENCODE_FUNCTION, &format!("{error}: sent without the agent's output"));
            self.try_send(to, delivery, &shorter)
        })
    }

    /// Encodes the text of a message and sends it to a client.
    ///
    /// # Errors
    /// [`EncodeError`] if the client takes no parts, and the text is too long even with compression. A client that has gone has
    /// no room for any text.
    pub fn try_send_text(&self, to: ClientId, delivery: Delivery, text: &str) -> Result<(), EncodeError> {
        let buffer = self.message_limit.unwrap_or_else(|| self.max_message(to));
        let limit = self.clients.borrow().get(&to).map_or(buffer, |client| client.format.limit(buffer));
        let flags =
            Flags::SERVER_FREE | self.with_client(to, |client| client.format.accepted_offers()).unwrap_or_default();
        match delivery {
            Delivery::Reply(id) => self.respond(to, &encode(text, id, flags, limit)?),
            Delivery::Event => {
                let id = self.last_event.get().wrapping_add(1);
                let bytes = encode(text, id, flags | Flags::SERVER_EVENT, limit)?;
                self.last_event.set(id);
                self.event(to, bytes.into());
            }
        }
        Ok(())
    }

    /// Logs that a message was too long to be sent.
    pub fn log_too_long(&self, error: EncodeError) {
        self.logger.log(Level::Error, ENCODE_FUNCTION, &error.to_string());
    }

    /// Sends a client the encoded reply to its request; a failure is logged. A client that passes it on to another host
    /// gets it as an event.
    pub fn respond(&self, to: ClientId, message: &[u8]) {
        self.trace("pcmk__ipc_send_iov", "Response", to, message);
        let mut clients = self.clients.borrow_mut();
        let Some(client) = clients.get_mut(&to) else { return };
        if let Some(event) = client.format.as_event(message) {
            drop(clients);
            return self.event(to, event.into());
        }
        if let Some(parts) = client.format.parts(message) {
            client.reply.extend(parts);
            if client.continue_reply() == Err(SendError::Full) {
                client.due = Some(self.clock.monotonic() + REPLY_INTERVAL);
                client.wake.notify_one();
            }
        } else if let Err(error) = client.connection.respond(&[message]) {
            let text = format!("Response to pid {} failed: {error}", client.peer.pid);
            self.logger.log(Level::Notice, "pcmk__ipc_send_iov", &text);
        }
    }

    /// Sends a client an encoded event, or queues it while there is no room.
    pub fn event(&self, to: ClientId, message: Rc<[u8]>) {
        self.trace("crm_ipcs_flush_events", "Event", to, &message);
        if let Some(client) = self.clients.borrow_mut().get_mut(&to) {
            match client.format.parts(&message) {
                Some(parts) => parts.into_iter().for_each(|part| client.queue.push(part.into())),
                None => client.queue.push(message),
            }
        }
        self.flush(to);
    }

    /// Returns the maximum length of a message to a client, in bytes. 0 for an unknown client.
    #[must_use]
    pub fn max_message(&self, id: ClientId) -> usize {
        self.clients.borrow().get(&id).map_or(0, |client| client.connection.max_message())
    }

    /// Sets how many events may be queued for a client that does not read.
    pub fn set_queue_limit(&self, id: ClientId, limit: usize) {
        if let Some(client) = self.clients.borrow_mut().get_mut(&id) {
            client.queue.set_limit(limit);
        }
    }

    /// Sends a client's queued events and the rest of its reply as far as there is room. Logs a long backlog, and
    /// disconnects a client that does not read it.
    pub(crate) fn flush(&self, id: ClientId) {
        const FUNCTION: &str = "crm_ipcs_flush_events";
        let Some((pid, Some(slow))) =
            self.with_client(id, |client| (client.peer.pid, client.flush(self.clock.monotonic())))
        else {
            return;
        };
        match slow {
            SlowClient::Warned(waiting) => {
                let text = format!("Client with process ID {pid} has a backlog of {waiting} messages");
                self.logger.log(Level::Warning, FUNCTION, &text);
            }
            SlowClient::Evicted(waiting) => {
                let text = format!("Evicting client with process ID {pid} due to backlog of {waiting} messages");
                self.logger.log(Level::Error, FUNCTION, &text);
            }
        }
    }
}

/// Keeps the other members of the cluster's group from a connection's shared memory, which will hold what its user may read.
/// The group's permissions have admitted the client, and it needs them no longer once it has sent a request.
fn close_to_group(connection: &Connection) {
    let _ignored = fs::set_permissions(connection.directory(), Permissions::from_mode(0o700)); // it may have been removed
}
