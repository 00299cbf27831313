//! The CIB manager: handles the messages of clients and peers.
//!
//! Replaces `based_callbacks.c`, `based_messages.c`, `based_notify.c`, `based_common.c` and `based_remote.c` (2.1.5). Each
//! message results in [`Action`]s: replies, events, messages to peers, a write of the CIB, and log lines. A request that changes
//! the CIB is sent to all nodes in one order. Each node performs it, including the sender. Without a cluster, a node receives
//! only its own messages.
//!
//! Left to others: connections and queues, the managers' CPG group, the disk, and the clock. What a request does to
//! a CIB is in `core_cib`, which libcib shares.
#![forbid(unsafe_code)]

mod access;
mod calls;
mod command;
mod context;
mod epoch;
pub mod login;
mod peers;
pub mod remote;
mod reply;
mod route;
mod saving;
mod sender;
pub mod startup;
mod transaction;
mod watchers;

use core_cib::{Cib, CibError, Options, Schemas};
use core_cib_model::values::{DateTime, NodeName};
pub use core_ipc::ClientId;
use core_ipc::Flags;
use core_messages::cib as messages;
pub use core_types::Now;
use core_types::{Level, LogLine, Release};
use core_xml::{Document, Escapes, Form, Limits};
use messages::{Notification, Subscription};
pub use reply::RawReply;
use std::collections::{BTreeMap, HashSet, VecDeque};
use std::rc::Rc;

/// The identity of a client.
#[derive(Clone, Debug)]
pub struct ClientIdentity {
    /// Globally unique id, also among clients of other nodes.
    pub uuid: String,
    /// Name of the client's user.
    pub user: String,
    /// Whether it connected to an endpoint with write privileges.
    pub writer: bool,
    /// Connection of the client.
    pub channel: Channel,
}

/// The connection of a client.
#[derive(Clone, Debug)]
pub enum Channel {
    /// IPC on this node.
    Local {
        /// Process id.
        pid: u32,
        /// Whether its user is root or the cluster's user, so that its event queue may grow.
        trusted: bool,
        /// Size of its IPC buffers in bytes. Longer messages to the client are compressed.
        buffer: usize,
    },
    /// A TCP stream from another host.
    Remote {
        /// Client name from the login.
        name: Option<String>,
    },
}

/// The id and flags of a message, which its reply needs.
#[derive(Clone, Copy, Debug)]
pub struct Envelope {
    /// Id of the message.
    pub id: i32,
    /// Flags of the message.
    pub flags: Flags,
}

/// Queries that need the local system.
pub trait Host: Schemas {
    /// Returns whether a user is a member of a group.
    fn is_in_group(&self, user: &str, group: &str) -> bool;

    /// Returns the files of all schemas that are newer than the named one, for a node that lacks them.
    fn newer_schemas(&self, than: &str) -> Document;
}

/// The system that the manager runs on, and the time there.
#[derive(Clone, Copy)]
pub struct System<'a> {
    /// The current time.
    pub now: Now,
    /// Local time, for rules.
    pub local_time: DateTime,
    /// Local time in the format of `cib-last-written`: `Mon Nov 23 03:27:16 2026`.
    pub time_text: &'a str,
    /// The local system.
    pub host: &'a dyn Host,
}

/// An action for the daemon.
#[derive(Clone, Debug)]
pub enum Action {
    /// Send a reply.
    Reply(ClientId, Vec<u8>),
    /// Compress a reply on another thread, and then carry out its actions.
    Compress(RawReply),
    /// Send an event after the earlier ones.
    Event(ClientId, Rc<[u8]>),
    /// Send a message to a client on another host, after the earlier ones.
    Remote(ClientId, Rc<[u8]>),
    /// Set the maximum number of queued events of a client.
    QueueLimit(ClientId, usize),
    /// Send a text to the manager of the named node, or to all managers including this one.
    Send(Option<String>, String),
    /// Leave the cluster and end.
    Exit(Exit),
    /// Write the CIB to disk because of this operation. Several writes may be combined. Pass each result to
    /// [`Manager::handle_write_result`].
    Write(&'static str),
    /// Log a line.
    Log(LogLine),
}

/// How a manager ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Regularly.
    Done,
    /// After no peer acknowledged the shutdown in time.
    Unanswered,
}

/// The settings of a manager.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Name of the node.
    pub host: NodeName,
    /// Whether there is no cluster. The manager is then primary and its own only peer.
    pub alone: bool,
    /// The user that the daemon runs as.
    pub user: String,
    /// The release of the host's pacemaker. All messages and the digests in patches have its escapes.
    pub release: Release,
}

/// A connected client.
#[derive(Clone, Debug)]
struct Client {
    identity: ClientIdentity,
    /// Name from the client's first message; `None` before.
    name: Option<String>,
    /// See [`Flags::accepted_offers`].
    accepted: Flags,
    calls: calls::Calls,
    notifications: HashSet<Notification>,
    /// The user for whom it has subscribed, if access rules can apply to that user.
    restricted_user: Option<String>,
}

/// The client and message that a reply belongs to.
#[derive(Clone, Copy, Debug)]
struct Caller {
    client: ClientId,
    /// Id of the request's message. The reply to a synchronous request uses the same id.
    message: i32,
}

/// The CIB manager.
///
/// The calls, in order:
/// 1. [`Manager::new`] with the stored CIB.
/// 2. One event: [`Manager::connect`], [`Manager::receive`], [`Manager::receive_remote`], [`Manager::disconnect`],
///    [`Manager::receive_from_peer`], [`Manager::handle_write_result`], or [`Manager::tick`] at [`Manager::deadline`].
/// 3. [`Manager::take_actions`]. Carry them out in order, and continue with 2.
/// 4. At the end [`Manager::shut_down`], and further events until [`Action::Exit`].
/// 5. When all writes have their results, [`Manager::retry_write`].
///
/// # Example
/// A client adds a node. The manager replies, and requests a write to disk.
/// ```
/// use core_cib::Cib;
/// use core_cib_manager::{Action, Channel, ClientId, ClientIdentity, Envelope, Manager, Now, Setup, System};
/// use core_ipc::Flags;
/// use core_cib_model::values::DateTime;
/// use core_xml::{Document, Limits};
/// # use test_doubles::AnySchema;
///
/// let setup = Setup { host: "n1".into(), alone: true, user: "hacluster".into(), release: core_types::Release::OLDEST };
/// let mut manager = Manager::new(Cib::empty("none", 0, core_types::Release::OLDEST), None, setup, &DateTime::EPOCH);
/// let channel = Channel::Local { pid: 7, trusted: true, buffer: 128 << 10 };
/// manager.connect(ClientId(1), ClientIdentity { uuid: "a".into(), user: "root".into(), writer: true, channel });
///
/// let request = r#"<cib_command cib_op="cib_create" cib_callid="1" cib_callopt="4096" cib_section="nodes">
///     <cib_calldata><node id="1" uname="n1"/></cib_calldata></cib_command>"#;
/// let request = Document::parse(request, Limits::default()).unwrap();
/// let system = System { now: Now::default(), local_time: DateTime::EPOCH, time_text: "now", host: &AnySchema };
/// manager.receive(ClientId(1), Envelope { id: 1, flags: Flags::CLIENT_RESPONSE }, request, system);
/// let actions = manager.take_actions();
/// assert!(actions.iter().any(|action| matches!(action, Action::Reply(ClientId(1), _))));
/// assert!(actions.iter().any(|action| matches!(action, Action::Write(_))));
/// ```
#[derive(Clone, Debug)]
pub struct Manager {
    cib: Cib,
    setup: Setup,
    /// The reason why every request is refused. The CIB is then unusable.
    broken: Option<CibError>,
    /// Whether this manager is the primary.
    primary: bool,
    /// Whether the CIB comes from this node's disk, so that it has no status of before the start.
    is_from_disk: bool,
    clients: BTreeMap<ClientId, Client>,
    watcher_groups: watchers::KnownGroups,
    /// Length of the longest text sent to a client, in bytes.
    longest: usize,
    /// Clients by uuid, which messages contain.
    by_uuid: BTreeMap<String, ClientId>,
    peers: peers::Peers,
    /// Messages that a manager without a cluster sent to itself.
    own_messages: VecDeque<Document>,
    /// Changes that wait for this node's requests for an epoch, one for each that is in transit.
    unanswered: VecDeque<epoch::Unanswered>,
    /// `None` unless the last write has failed.
    unsaved: Option<saving::Unsaved>,
    options: Options,
    /// Time in seconds from which the next patch carries a digest. Peers compare it with their CIB.
    digest_due: u64,
    /// Id of the last event.
    events: i32,
    /// Id of the last message to clients on other hosts.
    remote_messages: u64,
    actions: Vec<Action>,
}

impl Manager {
    /// Creates a manager for a CIB. If `broken` is set, the manager refuses every request with this error.
    #[must_use]
    pub fn new(cib: Cib, broken: Option<CibError>, setup: Setup, now: &DateTime) -> Manager {
        let options = Options::of(cib.document(), now);
        Manager {
            cib,
            broken,
            primary: setup.alone,
            is_from_disk: !setup.alone,
            longest: 0,
            setup,
            clients: BTreeMap::new(),
            watcher_groups: watchers::KnownGroups::default(),
            by_uuid: BTreeMap::new(),
            peers: peers::Peers::default(),
            own_messages: VecDeque::new(),
            unanswered: VecDeque::new(),
            unsaved: None,
            options,
            digest_due: 0,
            events: 0,
            remote_messages: 0,
            actions: Vec::new(),
        }
    }

    /// Returns the CIB.
    #[must_use]
    pub fn cib(&self) -> &Cib {
        &self.cib
    }

    /// Returns the error for all requests, if the CIB is broken.
    #[must_use]
    pub fn broken(&self) -> Option<CibError> {
        self.broken
    }

    /// Returns the length of the longest message sent to a client, in bytes. Buffers of this size avoid compression for new
    /// clients.
    #[must_use]
    pub fn longest(&self) -> usize {
        self.longest
    }

    /// Adds a client.
    pub fn connect(&mut self, id: ClientId, identity: ClientIdentity) {
        let notifications = HashSet::new();
        self.by_uuid.insert(identity.uuid.clone(), id);
        let name = match &identity.channel {
            Channel::Remote { name } => name.clone(),
            Channel::Local { .. } => None,
        };
        self.clients.insert(
            id,
            Client {
                identity,
                name,
                accepted: Flags::empty(),
                calls: calls::Calls::default(),
                notifications,
                restricted_user: None,
            },
        );
    }

    /// Removes a client.
    pub fn disconnect(&mut self, id: ClientId) {
        if let Some(client) = self.clients.remove(&id) {
            self.by_uuid.remove(&client.identity.uuid);
        }
    }

    /// Returns a client's name, or its uuid until the name is known.
    #[must_use]
    pub fn name_of(&self, id: ClientId) -> Option<&str> {
        let client = self.clients.get(&id)?;
        client.name.as_deref().or(Some(&client.identity.uuid))
    }

    /// Removes and returns the pending actions in order.
    pub fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Handles an unreadable message. Sends a negative acknowledgement if its header was readable.
    pub fn refuse(&mut self, from: ClientId, envelope: Option<Envelope>) {
        if let Some(envelope) = envelope {
            self.acknowledge(from, envelope, &messages::NACK);
        }
    }

    /// Handles a local client's message. First sets the client's id, name and user in it. Raises the event queue limit
    /// of a trusted cluster daemon.
    pub fn receive(&mut self, from: ClientId, envelope: Envelope, mut request: Document, system: System<'_>) {
        let root = request.root();
        let Some(client) = self.clients.get_mut(&from) else { return };
        let Channel::Local { pid, trusted, buffer } = &mut client.identity.channel else { return };
        let (pid, trusted) = (*pid, *trusted);
        client.accepted |= envelope.flags.accepted_offers();
        if envelope.flags.contains(Flags::TAKES_PARTS) {
            *buffer = usize::MAX;
        }
        let name = client.name.get_or_insert_with(|| {
            request.attribute(root, messages::CLIENT_NAME).map_or_else(|| pid.to_string(), str::to_owned)
        });
        if trusted && sender::is_daemon(name) {
            self.actions.push(Action::QueueLimit(from, self.options.ipc_limit));
        }
        request.set_attribute(root, messages::CLIENT_ID, &client.identity.uuid);
        request.set_attribute(root, messages::CLIENT_NAME, name);
        sender::set_user(&mut request, &self.setup.user, &client.identity.user);
        self.dispatch(from, envelope, request, system);
    }

    /// Handles a registration, subscription or request of an identified client. Without a cluster, then handles the
    /// messages that the manager sent to itself.
    fn dispatch(&mut self, from: ClientId, envelope: Envelope, mut request: Document, system: System<'_>) {
        let root = request.root();
        match request.attribute(root, messages::OPERATION) {
            Some(messages::REGISTER) => self.register(from, envelope),
            Some(messages::NOTIFY) => self.subscribe(from, envelope, &request),
            _ if is_too_wide(&request) => self.refuse_wide(Caller { client: from, message: envelope.id }, &request),
            _ => {
                request.set_attribute(root, messages::ORIGIN, &self.setup.host);
                if self.setup.alone {
                    // without a cluster, every node name refers to this node
                    request.remove_attribute(root, messages::HOST);
                }
                self.process(Some(Caller { client: from, message: envelope.id }), request, system);
            }
        }
        while let Some(own_message) = self.own_messages.pop_front() {
            let node = self.setup.host.clone();
            self.receive_from_peer(&node, own_message, system);
        }
    }

    /// Refuses a request that [`is_too_wide`].
    fn refuse_wide(&mut self, caller: Caller, request: &Document) {
        let (client, limit) = (self.name_of(caller.client).unwrap_or_default(), Limits::default().attributes);
        let text = format!("Refusing request from {client}: an element has more than {limit} attributes");
        self.log(Level::Error, "cib_process_request", text);
        self.answer_error(caller, request, CibError::TooLong);
    }

    /// Handles a message from the named node's manager.
    pub fn receive_from_peer(&mut self, from: &str, mut message: Document, system: System<'_>) {
        let root = message.root();
        message.set_attribute(root, messages::ORIGIN, from);
        if message.attribute(root, messages::CLIENT_NAME).is_none() {
            message.set_attribute(root, messages::CLIENT_NAME, from);
        }
        self.process(None, message, system);
    }

    /// Replies to a registration with the client's uuid, if the client waits for a reply.
    fn register(&mut self, from: ClientId, envelope: Envelope) {
        let Some(client) = self.clients.get(&from) else { return };
        if envelope.flags.contains(Flags::CLIENT_RESPONSE) {
            let welcome = messages::welcome(messages::WORKER, &client.identity.uuid);
            self.send(from, envelope.id, &welcome, envelope.flags);
        }
    }

    /// Turns one kind of notification on or off for a client. An unknown kind is acknowledged as invalid.
    fn subscribe(&mut self, from: ClientId, envelope: Envelope, request: &Document) {
        let Some(client) = self.clients.get_mut(&from) else { return };
        let Subscription { event, enabled } = Subscription::of(request);
        let on = enabled != 0;
        let text = format!(
            "Setting {} callbacks {} for client {}",
            event.unwrap_or("(null)"),
            if on { "on" } else { "off" },
            client.name.as_deref().unwrap_or_default()
        );
        if let Some(user) = watchers::restricted_user(request) {
            client.restricted_user = Some(user);
            self.watcher_groups = watchers::KnownGroups::default();
        }
        let known = event.and_then(Notification::named);
        match known {
            Some(kind) if on => drop(client.notifications.insert(kind)),
            Some(kind) => drop(client.notifications.remove(&kind)),
            None => {}
        }
        self.log(Level::Debug, "cib_common_callback_worker", text);
        self.acknowledge(from, envelope, if known.is_some() { &messages::ACK } else { &messages::ACK_INVALID });
    }

    /// Sends an acknowledgement if the client waits for a reply.
    fn acknowledge(&mut self, to: ClientId, envelope: Envelope, ack: &messages::Acknowledgement) {
        if envelope.flags.contains(Flags::CLIENT_RESPONSE) {
            self.send(to, envelope.id, &ack.document(), envelope.flags);
        }
    }

    /// Sends a notification to its subscribers, except those to whom access rules apply. See `watchers` for them.
    fn notify(&mut self, kind: Notification, mut message: Document) {
        let has_rules = self.options.access_rules;
        let is_meant =
            |client: &Client| client.notifications.contains(&kind) && !(has_rules && client.restricted_user.is_some());
        let is_daemon = |client: &Client| client.name.as_deref().is_some_and(sender::is_daemon);
        self.notify_those(|client| is_meant(client) && !is_daemon(client), &message);

        // No daemon reads the copy of the request's data, which is as long as the patchset.
        if let Some(copy) = message.child(message.root(), Some(messages::UPDATE)) {
            message.remove(copy);
        }
        self.notify_those(|client| is_meant(client) && is_daemon(client), &message);
    }

    fn notify_those(&mut self, is_meant: impl Fn(&Client) -> bool, message: &Document) {
        let (mut in_parts, mut whole, mut remote) = (Vec::new(), Vec::new(), Vec::new());
        let mut buffer = usize::MAX;
        for (id, client) in self.clients.iter().filter(|(_, client)| is_meant(client)) {
            match client.identity.channel {
                Channel::Local { buffer: usize::MAX, .. } => in_parts.push(*id),
                Channel::Local { buffer: own, .. } => {
                    whole.push(*id);
                    buffer = buffer.min(own);
                }
                Channel::Remote { .. } => remote.push(*id),
            }
        }
        if in_parts.is_empty() && whole.is_empty() && remote.is_empty() {
            return;
        }

        // The small buffer of one subscriber must not keep a notification from those that take any length.
        let text = self.text_of(message);
        self.send_remote(&remote, &text);
        self.notify_local(in_parts, &text, usize::MAX);
        self.notify_local(whole, &text, buffer);
    }

    /// Sends local clients an event of at most `buffer` bytes. Logs an error if the text does not fit.
    fn notify_local(&mut self, to: Vec<ClientId>, text: &str, buffer: usize) {
        if to.is_empty() {
            return;
        }
        let id = self.next_event_id();
        match core_ipc::encode(text, id, Flags::SERVER_EVENT, buffer) {
            Ok(bytes) => {
                let bytes: Rc<[u8]> = bytes.into();
                self.actions.extend(to.into_iter().map(|to| Action::Event(to, bytes.clone())));
            }
            Err(error) => {
                self.log(Level::Error, "pcmk__ipc_prepare_iov", error.to_string());
                let reason = "Could not notify clients: Message too long | rc=90".to_owned();
                self.log(Level::Notice, "cib_notify_send", reason);
            }
        }
    }

    /// Returns the text of a message to a client or peer.
    fn text_of(&self, message: &Document) -> String {
        message.text_with(message.root(), Form::Compact, Escapes::of_release(self.setup.release))
    }

    /// Increments and returns the id for events. It wraps around.
    fn next_event_id(&mut self) -> i32 {
        self.events = self.events.wrapping_add(1);
        self.events
    }

    /// Queues a line for the log, under the name of the reference's function.
    fn log(&mut self, level: Level, function: &'static str, text: String) {
        self.actions.push(Action::Log(LogLine { level, function, text }));
    }
}

/// Returns whether an element of a request has more attributes than peers and other readers of the CIB accept.
fn is_too_wide(request: &Document) -> bool {
    request
        .walk(request.root())
        .nodes()
        .any(|node| request.attributes(node).nth(Limits::default().attributes).is_some())
}
