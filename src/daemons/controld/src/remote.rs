//! Connections to the executors of remote nodes.

use crate::{
    machine::Machine,
    queues::{Queue, Worker},
    sessions::Sessions,
};
use core_controller::{ConnectFailure, Greeting, RemoteAction};
use core_types::{Change, Level};
use core_xml::Document;
use pacemaker_client::{
    executor::{Command, REMOTE_USER},
    tokio::{Driver, RemoteLink},
};
use pacemaker_controld::{Input, RemoteSession};
use std::{cell::RefCell, collections::BTreeMap, rc::Rc, time::Duration};
use sys_pacemaker_daemon::{nearest_release, warn_of_expiry};
use sys_tls::{Certificates, Identity, Session, is_refusal, min_prime_bits, priorities};
use tokio::{
    net::{TcpStream, lookup_host},
    task::{spawn_blocking, spawn_local},
    time::timeout,
};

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
    let result =
        timeout(limit, connect(&node, &endpoint)).await.unwrap_or_else(|_| Err(temporary_failure("no answer")));
    let (channel, greeting) = match result {
        Ok(connected) => connected,
        Err(failure) => {
            remotes.forget(&node);
            let text = format!("Could not connect to Pacemaker Remote at {host}:{port}: {}", failure.reason);
            machine.log(Level::Info, "lrmd_tcp_connect_cb", &text);
            return machine.handle_input(Input::RemoteConnected(node, Err(failure)));
        }
    };
    if let Some(link) = channel.driver.link() {
        warn_of_expiry(link, machine.logger());
    }
    let text = format!("TLS connection to Pacemaker Remote server {host}:{port} succeeded");
    machine.log(Level::Info, "lrmd_tcp_connect_cb", &text);
    machine.handle_input(Input::RemoteConnected(node.clone(), Ok(greeting)));
    let reason = channel.serve(&machine, &outgoing).await;
    remotes.forget(&node);
    machine.log(Level::Info, "lrmd_tls_dispatch", &format!("Lost {node} executor connection: {reason}"));
    for input in channel.driver.with_session(RemoteSession::close) {
        machine.handle_input(input);
    }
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
async fn connect(node: &str, endpoint: &Endpoint) -> Result<(Channel, Greeting), ConnectFailure> {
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
                Session::with_key(stream, REMOTE_USER, &key, &priorities(), min_prime_bits())
            })
        }
    };
    let link = link.map_err(temporary_failure)?;
    link.handshake().await.map_err(|error| match is_refusal(&error) {
        true => refused(format!("Key was rejected by service: {error}")),
        false => temporary_failure(error),
    })?;

    let session = RemoteSession::new(node, host, *port, nearest_release());
    let channel = Channel { driver: Driver::remote(link, session) };

    let reply = channel.driver.call(channel.driver.with_session(RemoteSession::register)).await;
    let reply = reply.map_err(|error| temporary_failure(channel.describe(&error)))?;
    let greeting = channel.driver.with_session(|session| session.read_welcome(&reply))?;
    Ok((channel, greeting))
}

/// A connection to a node's executor.
struct Channel {
    driver: Driver<RemoteSession>,
}

impl Channel {
    /// Sends requests and handles messages until the connection is lost. Returns the reason.
    async fn serve(&self, machine: &Machine, outgoing: &Queue<Outgoing>) -> String {
        let error = tokio::select! {
            error = self.send_all(machine, outgoing) => error,
            error = self.receive_all(machine) => error,
        };
        self.describe(&error)
    }

    /// Sends the queue's messages in order, without waiting for replies, until that fails.
    async fn send_all(&self, machine: &Machine, outgoing: &Queue<Outgoing>) -> pacemaker_client::Error {
        loop {
            let request = match outgoing.next().await {
                Outgoing::Command(number, command) => {
                    let Some(request) = self.driver.with_session(|session| session.post(number, &command)) else {
                        machine.handle_input(Input::ExecutorReply(number, None));
                        continue;
                    };
                    request
                }
                Outgoing::Message(message) => self.driver.with_session(|session| session.relay(message)),
            };

            if let Err(error) = self.driver.send(request).await {
                return error;
            }
        }
    }

    /// Passes notifications and replies to the controller in the order of their arrival, until the connection is lost.
    async fn receive_all(&self, machine: &Machine) -> pacemaker_client::Error {
        loop {
            match self.driver.next_event().await {
                Ok(input) => machine.handle_input(input),
                Err(error) => return error,
            }
        }
    }

    /// Returns why the connection has failed, for the log and for the exit reason of its operation.
    fn describe(&self, error: &pacemaker_client::Error) -> String {
        self.driver.link_failure().map_or_else(|| error.to_string(), str::to_owned)
    }
}
