//! A client of Heartbeat's socket: sign-on, requests and messages. `core_heartbeat_messages::client` makes the decisions.

use crate::{stream::Stream, transport::Transport};
use core_heartbeat_messages::client::{Inbox, Reply, Settings};
use core_heartbeat_messages::{Message, NodeName, api::Request, decode, encode, field, kind, paths};
use nix::unistd::{getegid, geteuid};
use std::{
    io::{self, ErrorKind},
    os::fd::{AsFd, BorrowedFd},
    time::{Duration, Instant},
};

/// Time limit for a reply, beside the deadtime: a daemon reads no requests while a silent node acknowledges nothing.
const REPLY_TIMEOUT: Duration = Duration::from_secs(60);

/// Maximum number of messages that requests leave in memory for a program that does not read them.
pub(crate) const UNREAD_MAX: usize = 65_536;

/// A client that has signed on. For the daemon, dropping it is the same as the end of its process.
#[derive(Debug)]
pub struct Client<T = Stream> {
    connection: Connection<T>,
    settings: Settings,
    /// Whether the reply to a query of [`Client::client_status`] may still come.
    is_status_overdue: bool,
}

impl Client {
    /// Signs on at this node's daemon. A client without a name can't send messages. A refusal is `PermissionDenied`.
    pub fn sign_on(name: Option<&str>) -> io::Result<Client> {
        Client::sign_on_over(Stream::connect(paths::SOCKET)?, name)
    }
}

impl<T: Transport> Client<T> {
    /// Does the same as [`Client::sign_on`] over a given connection.
    pub fn sign_on_over(transport: T, name: Option<&str>) -> io::Result<Client<T>> {
        let pid = std::process::id();
        let name = name.map_or_else(|| pid.to_string(), str::to_owned);
        let mut connection = Connection { transport, name, pid, inbox: Inbox::default() };
        let request = Request::SignOn { uid: geteuid().as_raw(), gid: getegid().as_raw() };
        let settings = connection.exchange(&request, REPLY_TIMEOUT)?.pop().and_then(Settings::read);
        Ok(Client { connection, settings: settings.ok_or(ErrorKind::InvalidData)?, is_status_overdue: false })
    }

    /// Returns this node's name and the daemon's times.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Returns the client's name, or its process id if it has none.
    pub fn name(&self) -> &str {
        &self.connection.name
    }

    /// Returns the connection.
    pub fn transport(&self) -> &T {
        &self.connection.transport
    }

    /// Sends a request and waits for its reply. See [`Client::request_list`].
    pub fn request(&mut self, request: &Request) -> io::Result<Message> {
        Ok(self.request_list(request)?.pop().unwrap_or_default())
    }

    /// Sends a request and waits for all of its replies, if it has any. A refusal is `PermissionDenied`, a full queue `WouldBlock`.
    /// Any other failure ends the connection, because a late reply would pass for that of the next request.
    pub fn request_list(&mut self, request: &Request) -> io::Result<Vec<Message>> {
        self.connection.exchange(request, REPLY_TIMEOUT + self.settings.deadtime).inspect_err(|error| {
            if !matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::WouldBlock) {
                self.connection.transport.close();
            }
        })
    }

    /// Returns whether a client is `online` or `offline` on a node. The connection survives a timeout; `None` is that of other requests.
    pub fn client_status(&mut self, node: NodeName, client: &str, timeout: Option<Duration>) -> io::Result<String> {
        if self.is_status_overdue {
            // The daemon replies in order, so this request drops the overdue reply.
            self.request(&Request::NodeCount)?;
        }
        let request = Request::ClientStatus { node, client: client.to_owned() };
        let replies = self.connection.exchange(&request, timeout.unwrap_or(REPLY_TIMEOUT + self.settings.deadtime));
        self.is_status_overdue = replies.is_err();
        Ok(replies?.pop().and_then(|reply| reply.parse(field::CLIENT_STATUS)).ok_or(ErrorKind::InvalidData)?)
    }

    /// Queries all nodes about a client. Their replies come as [`Event::Client`](crate::Event::Client).
    pub fn query_clients(&mut self, client: &str) -> io::Result<()> {
        self.send(&Message::new(kind::CLIENT_QUERY).with(field::CLIENT_NAME, client))
    }

    /// Sends a message to the clients of the same name on all nodes, this one included, or on that in [`field::DESTINATION`].
    pub fn send(&mut self, message: &Message) -> io::Result<()> {
        self.check_may_send()?;
        self.connection.transport.send(&encode(message))
    }

    /// Fails for a client without a name. The daemon would disconnect it for a message.
    pub fn check_may_send(&self) -> io::Result<()> {
        if self.name().parse() == Ok(self.connection.pid) {
            return Err(io::Error::new(ErrorKind::PermissionDenied, "a client without a name can't send messages"));
        }
        Ok(())
    }

    /// Returns the next message if one is due. Never blocks. The end of the connection is the error `UnexpectedEof`.
    pub fn receive(&mut self) -> io::Result<Option<Message>> {
        self.has_message()?;
        Ok(self.connection.inbox.pop())
    }

    /// Returns whether [`Client::receive`] has a message.
    pub fn has_message(&mut self) -> io::Result<bool> {
        let Connection { transport, inbox, .. } = &mut self.connection;
        while inbox.due() == 0 {
            let Some(payload) = transport.receive()? else { return Ok(false) };
            // One invalid message of another node's client must not end this one.
            if let Ok(message) = decode(&payload) {
                inbox.push(message);
            }
        }
        Ok(true)
    }

    /// Signs off, and waits until all queued messages are sent. Drops what arrives meanwhile.
    pub fn sign_off(&mut self) -> io::Result<()> {
        self.request(&Request::SignOff)?;
        let deadline = Instant::now() + REPLY_TIMEOUT + self.settings.deadtime;
        let transport = &mut self.connection.transport;
        while transport.has_unsent() {
            transport.wait(deadline)?;
            transport.receive()?;
        }
        Ok(())
    }
}

impl AsFd for Client {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.transport().as_fd()
    }
}

/// What a client has before it has signed on.
#[derive(Debug)]
struct Connection<T> {
    transport: T,
    name: String,
    /// The process that has signed on. A child that takes over the connection keeps it.
    pid: u32,
    inbox: Inbox,
}

impl<T: Transport> Connection<T> {
    /// Sends a request and returns its replies. Other messages go to the inbox.
    fn exchange(&mut self, request: &Request, timeout: Duration) -> io::Result<Vec<Message>> {
        let (sent, deadline) = (request.to_message(&self.name, self.pid), Instant::now() + timeout);
        self.transport.send(&encode(&sent))?;
        let mut replies = Vec::new();
        let mut is_complete = matches!(request, Request::SignOff | Request::SetQueueLength(_));
        while !is_complete {
            if self.inbox.due() + replies.len() >= UNREAD_MAX {
                return Err(io::Error::other(format!("the program has not read {UNREAD_MAX} messages")));
            }
            let Ok(message) = decode(&self.transport.receive_until(deadline)?) else { continue };
            match Reply::read(&sent, &message) {
                None => self.inbox.push(message),
                Some(Reply::Refusal(reason)) => {
                    return Err(io::Error::new(ErrorKind::PermissionDenied, format!("heartbeat refuses: {reason}")));
                }
                Some(reply) => {
                    is_complete = reply == Reply::Last;
                    replies.push(message);
                }
            }
        }
        Ok(replies)
    }
}
