//! Connections to the executors of remote nodes.

use crate::{
    machine::Machine,
    queues::{Queue, Worker},
    sessions::Sessions,
};
use core_controller::{ConnectFailure, Greeting, RemoteAction};
use core_ipc::{StreamDecoder, encode_remote};
use core_messages::executor::{Command, REMOTE_ID, REMOTE_KIND, Welcome, registration, remote_kind, set_remote_id};
use core_types::{Change, Level};
use core_xml::{Document, Limits};
use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, VecDeque},
    ffi::CStr,
    io,
    rc::Rc,
    time::Duration,
};
use sys_pacemaker_daemon::{Ended, RemoteLink, warn_of_expiry};
use sys_tls::{Certificates, Identity, Session, is_refusal, min_prime_bits, priorities};
use tokio::{
    net::{TcpStream, lookup_host},
    task::{spawn_blocking, spawn_local},
    time::timeout,
};

/// The user that the key belongs to.
const USER: &CStr = c"lrmd";

/// A message to a remote node's executor.
enum Outgoing {
    /// A request of the controller, which waits for the reply with this number.
    Command(u32, Command),
    /// A message to one of the node's clients.
    Message(Document),
}

/// Where a node's executor listens.
struct Endpoint {
    host: String,
    port: u16,
    /// Maximum time until one of the host's addresses accepts the connection.
    tcp_timeout: Duration,
}

impl Endpoint {
    /// Resolves the host's name, and opens a TCP connection to the first of its addresses that accepts one.
    async fn open(&self) -> Result<TcpStream, ConnectFailure> {
        let mut failure = temporary_failure("no address");
        for address in lookup_host((self.host.as_str(), self.port)).await.map_err(temporary_failure)? {
            failure = match timeout(self.tcp_timeout, TcpStream::connect(address)).await {
                Ok(Ok(stream)) => return Ok(stream),
                Ok(Err(error)) => temporary_failure(error),
                Err(_) => temporary_failure("no answer"),
            };
        }
        Err(failure)
    }
}

/// A connection, or an attempt to connect.
struct Remote {
    outgoing: Worker<Outgoing>,
    sessions: Sessions,
}

/// The connections to remote nodes, by name.
#[derive(Default)]
pub(crate) struct Remotes(RefCell<BTreeMap<String, Remote>>);

impl Remotes {
    /// Sends a request to a node's executor. Returns false without a connection.
    pub(crate) fn execute(&self, node: &str, number: u32, command: Command) -> bool {
        let remotes = self.0.borrow();
        let remote = remotes.get(node);
        if let Some(remote) = remote {
            remote.outgoing.push(Outgoing::Command(number, command));
        }
        remote.is_some()
    }

    /// Forgets a connection that was lost.
    fn forget(&self, node: &str) {
        self.0.borrow_mut().remove(node);
    }

    /// Queues a message for a client on a node. Drops it without a connection.
    fn send(&self, node: &str, message: Document) {
        if let Some(remote) = self.0.borrow().get(node) {
            remote.outgoing.push(Outgoing::Message(message));
        }
    }

    /// Opens, uses or closes the connection to a remote node or the session of one of its clients. Connecting replaces
    /// an existing connection; other actions do nothing without one.
    pub(crate) fn carry_out(self: &Rc<Remotes>, machine: &Rc<Machine>, node: String, action: RemoteAction) {
        match action {
            RemoteAction::Connect { address, port, timeout, tcp_timeout } => {
                self.0.borrow_mut().remove(&node);
                let endpoint = Endpoint { host: address, port, tcp_timeout };
                let (remotes, machine) = (self.clone(), machine.clone());
                let outgoing = Worker::start(|queue| serve(remotes, machine, node.clone(), endpoint, timeout, queue));
                self.0.borrow_mut().insert(node, Remote { outgoing, sessions: Sessions::default() });
            }
            RemoteAction::TryPort { address, port, timeout } => {
                spawn_local(try_port(machine.clone(), node, (address, port), timeout));
            }
            RemoteAction::Disconnect => drop(self.0.borrow_mut().remove(&node)),
            RemoteAction::Send(message) => self.send(&node, message),
            RemoteAction::OpenSession { session, socket } => {
                if let Some(remote) = self.0.borrow().get(&node) {
                    let outgoing = remote.outgoing.queue();
                    let send = move |message| outgoing.push(Outgoing::Message(message));
                    remote.sessions.open(machine, node.clone(), session, socket, send);
                }
            }
            RemoteAction::Request(request) => {
                if let Some(remote) = self.0.borrow().get(&node) {
                    remote.sessions.pass_on(request);
                }
            }
            RemoteAction::CloseSession(session) => {
                if let Some(remote) = self.0.borrow().get(&node) {
                    remote.sessions.close(&session);
                }
            }
        }
    }
}

/// Connects to a node's executor within `limit`, and serves the connection until it is lost. Reports the attempt's
/// result and the loss to the controller.
async fn serve(
    remotes: Rc<Remotes>,
    machine: Rc<Machine>,
    node: String,
    endpoint: Endpoint,
    limit: Duration,
    outgoing: Rc<Queue<Outgoing>>,
) {
    let Endpoint { host, port, .. } = &endpoint;
    let result = timeout(limit, connect(&endpoint)).await.unwrap_or_else(|_| Err(temporary_failure("no answer")));
    let (mut channel, greeting) = match result {
        Ok(connected) => connected,
        Err(failure) => {
            remotes.forget(&node);
            let text = format!("Could not connect to Pacemaker Remote at {host}:{port}: {}", failure.reason);
            machine.log(Level::Info, "lrmd_tcp_connect_cb", &text);
            return machine.handle(|controller, now| controller.handle_remote_connected(&node, Err(failure), now));
        }
    };
    warn_of_expiry(&channel.link, machine.logger());
    let text = format!("TLS connection to Pacemaker Remote server {host}:{port} succeeded");
    machine.log(Level::Info, "lrmd_tcp_connect_cb", &text);
    machine.handle(|controller, now| controller.handle_remote_greeting(&node, greeting, now));
    machine.handle(|controller, now| controller.handle_remote_connected(&node, Ok(()), now));
    let reason = channel.serve(&machine, &node, &outgoing).await;
    remotes.forget(&node);
    machine.log(Level::Info, "lrmd_tls_dispatch", &format!("Lost {node} executor connection: {reason}"));
    // requests without a reply
    let waiting: Vec<u32> = channel.unanswered.take().into_values().collect();
    for number in waiting {
        machine.handle(|controller, now| controller.handle_executor_reply(number, None, now));
    }
    machine.handle(|controller, now| controller.handle_remote_lost(&node, now));
}

/// Tells the controller whether a node accepts a TCP connection within `limit`.
async fn try_port(machine: Rc<Machine>, node: String, address: (String, u16), limit: Duration) {
    let is_open = matches!(timeout(limit, TcpStream::connect(address)).await, Ok(Ok(_)));
    machine.handle(|controller, now| controller.handle_remote_port(&node, is_open, now));
}

/// Returns a failure to connect after which another attempt may succeed.
fn temporary_failure(reason: impl ToString) -> ConnectFailure {
    ConnectFailure { reason: reason.to_string(), is_final: false }
}

/// Connects, proves with certificates or the common key that both ends belong to the cluster, and registers.
async fn connect(endpoint: &Endpoint) -> Result<(Channel, Greeting), ConnectFailure> {
    let Endpoint { host, port, .. } = endpoint;
    let stream = endpoint.open().await?;
    let refused = |reason: String| ConnectFailure { reason, is_final: true };
    let link = match Certificates::from_environment()
        .filter(|_| sys_pacemaker_daemon::release().has(Change::Certificates))
    {
        Some(files) => {
            let identity = Identity::read(&files).map_err(|error| refused(error.to_string()))?;
            RemoteLink::encrypted(stream, |stream| Session::with_certificate(stream, identity, &priorities()))
        }
        None => {
            let key = spawn_blocking(pacemaker_client::find_key).await.map_err(temporary_failure)?.map_err(refused)?;
            RemoteLink::encrypted(stream, |stream| {
                Session::with_key(stream, USER, &key, &priorities(), min_prime_bits())
            })
        }
    };
    let link = link.map_err(temporary_failure)?;
    link.handshake().await.map_err(|error| match is_refusal(&error) {
        true => refused(format!("Key was rejected by service: {error}")),
        false => temporary_failure(error),
    })?;
    let mut channel = Channel {
        link,
        incoming: StreamDecoder::default(),
        early: VecDeque::new(),
        token: String::new(),
        last_id: Cell::new(0),
        unanswered: RefCell::default(),
    };
    let name = format!("pacemaker-remote-{host}:{port}");
    let id = channel
        .send(registration(Some(&name), true, sys_pacemaker_daemon::release()))
        .await
        .map_err(temporary_failure)?;
    loop {
        let message = receive(&channel.link, &mut channel.incoming).await.map_err(temporary_failure)?;
        if message.integer(message.root(), REMOTE_ID) != Some(id) {
            channel.early.push_back(message);
            continue;
        }
        let Welcome { client, uptime, start_state, .. } = Welcome::of(&message);
        return match client {
            Some(token) => {
                channel.token = token.to_owned();
                let uptime = uptime.map(Duration::from_secs);
                Ok((channel, Greeting { uptime, start_state: start_state.map(str::to_owned) }))
            }
            None => Err(temporary_failure("the executor refused the registration")),
        };
    }
}

/// Waits for the next message. Skips invalid ones.
async fn receive(link: &RemoteLink, incoming: &mut StreamDecoder) -> Result<Document, Ended> {
    loop {
        let text = link.receive(incoming).await?;
        if let Ok(message) = Document::parse(&text, Limits::default()) {
            return Ok(message);
        }
    }
}

/// A connection to a node's executor.
struct Channel {
    link: RemoteLink,
    incoming: StreamDecoder,
    /// Notifications that arrived before the reply to the registration.
    early: VecDeque<Document>,
    /// Id that the executor assigned.
    token: String,
    /// Id of the last request.
    last_id: Cell<i32>,
    /// Requests without a reply, with the controller's numbers.
    unanswered: RefCell<BTreeMap<i32, u32>>,
}

impl Channel {
    /// Returns the id for the next request. Ids count from 1, and start again after `i32::MAX`.
    fn next_id(&self) -> i32 {
        self.last_id.set(self.last_id.get().checked_add(1).unwrap_or(1));
        self.last_id.get()
    }

    /// Sends a request. Returns the id of its reply.
    async fn send(&self, message: Document) -> io::Result<i32> {
        let id = self.next_id();
        self.send_with_id(message, id).await?;
        Ok(id)
    }

    /// Marks a message as a request with this id and sends it. Does not wait for the reply.
    async fn send_with_id(&self, mut message: Document, id: i32) -> io::Result<()> {
        set_remote_id(&mut message, id);
        let text = sys_pacemaker_daemon::message_text(&message);
        self.link.send(&encode_remote(text, u64::from(id.unsigned_abs()))).await
    }

    /// Sends requests and handles messages until the connection is lost. Returns the reason.
    async fn serve(&mut self, machine: &Machine, node: &str, outgoing: &Queue<Outgoing>) -> String {
        for notice in std::mem::take(&mut self.early) {
            machine.handle(|controller, now| controller.handle_executor_event(Some(node), &notice, now));
        }
        let mut incoming = std::mem::take(&mut self.incoming);
        let send = async {
            loop {
                let id = self.next_id();
                let sent = match outgoing.next().await {
                    Outgoing::Command(number, command) => {
                        self.unanswered.borrow_mut().insert(id, number);
                        self.send_with_id(command.document(&self.token), id).await
                    }
                    Outgoing::Message(message) => self.send_with_id(message, id).await,
                };
                if let Err(error) = sent {
                    return error.to_string();
                }
            }
        };
        let receive = async {
            loop {
                match receive(&self.link, &mut incoming).await {
                    Ok(message) => self.handle_message(machine, node, &message),
                    Err(ended) => return ended.to_string(),
                }
            }
        };
        tokio::select! {
            reason = send => reason,
            reason = receive => reason,
        }
    }

    /// Passes a notification or the result in a reply to the controller. Drops replies that no request waits for.
    fn handle_message(&self, machine: &Machine, node: &str, message: &Document) {
        let root = message.root();
        if message.attribute(root, REMOTE_KIND) == Some(remote_kind::NOTIFICATION) {
            return machine.handle(|controller, now| controller.handle_executor_event(Some(node), message, now));
        }
        let answered = message.integer(root, REMOTE_ID).and_then(|id| self.unanswered.borrow_mut().remove(&id));
        if let Some(number) = answered {
            machine.handle(|controller, now| controller.handle_executor_reply(number, Some(message), now));
        }
    }
}
