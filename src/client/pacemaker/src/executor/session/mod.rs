//! The client's side of the executor's protocol, without I/O.
//!
//! The protocol has two kinds of numbers. The client numbers its messages, so that it recognises replies from another host. The
//! executor numbers the requests of all its clients, and names that number in its reply and in an operation's results.

#[cfg(test)]
mod tests;

use super::{Event, RegistrationError, Settings};
use crate::{
    Error,
    session::{self, CallId, Calls, Request},
};
use core_messages::executor::{
    Command, Operation, RemoteMessage, Welcome, call_of, mark_inheritance, protocol_version, registration,
    set_remote_id,
};
use core_xml::Document;
use nix::errno::Errno;
use std::time::{Duration, Instant};

/// What an executor says about itself when a client registers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Greeting {
    /// Whether its successor waits for the agents that it leaves running. Only Systole's executor confirms that.
    pub has_inheritance: bool,
    /// For how long a remote node's executor has run. Older ones do not say.
    pub uptime: Option<Duration>,
    /// A remote node's `PCMK_node_start_state`.
    pub start_state: Option<String>,
}

/// A message that no driver has waited for. Only connections to other hosts have more than events.
#[derive(Debug)]
pub enum Incoming {
    /// A notification.
    Event(Event),
    /// The reply to a request of [`Session::post`] or [`Session::relay`].
    Reply(CallId, Document),
    /// The connection has ended without such a reply.
    Unanswered(CallId),
    /// A reply that is not expected, or no longer.
    Outdated {
        /// The client's number for the request.
        id: CallId,
        /// The executor's number for the request.
        call: CallId,
    },
    /// A message of this other kind than reply or notification.
    Unknown(Option<String>),
}

#[derive(Clone, Debug)]
enum State {
    New,
    /// The executor has assigned this client id.
    Registered(String),
    Disconnected,
}

/// One connection's conversation with an executor.
///
/// 1. Send [`Session::register`], and pass its reply to [`Session::read_welcome`].
/// 2. Send each [`Session::request`], and wait for its reply. With another host, [`Session::post`] needs no wait.
/// 3. Pass all other messages to [`handle_message`](session::Session::handle_message).
///
/// ```
/// use core_messages::executor::{new_client, signed_on};
/// use pacemaker_client::executor::{Command, Event, Incoming, Session, Settings};
/// use pacemaker_client::session::Session as _;
///
/// let settings = Settings::new("example");
/// let mut session = Session::local(settings.clone());
/// let hello = session.register();
/// session.read_welcome(&signed_on(0, 1, "token", settings.release))?;
///
/// let poke = session.request(&Command::poke())?;
/// assert_ne!(poke.call, hello.call);
///
/// let incoming = session.handle_message(new_client(), std::time::Instant::now());
/// assert!(matches!(incoming, Some(Incoming::Event(Event::NewClient(_)))));
/// # Ok::<(), pacemaker_client::executor::Error>(())
/// ```
#[derive(Clone, Debug)]
pub struct Session {
    settings: Settings,
    is_remote: bool,
    state: State,
    /// The requests whose replies are handed out as [`Incoming::Reply`].
    calls: Calls<()>,
}

impl Session {
    /// Creates a session with this host's executor.
    #[must_use]
    pub fn local(settings: Settings) -> Session {
        Session { settings, is_remote: false, state: State::New, calls: Calls::default() }
    }

    /// Creates a session with the executor on another host.
    #[must_use]
    pub fn remote(settings: Settings) -> Session {
        Session { is_remote: true, ..Session::local(settings) }
    }

    /// Returns the first request of a connection.
    pub fn register(&mut self) -> Request {
        let Settings { name, is_proxy, release, wants_inheritance, timeouts, .. } = &self.settings;
        let mut message = registration(name.as_deref(), *is_proxy, *release);
        if *wants_inheritance {
            mark_inheritance(&mut message);
        }

        let timeout = timeouts.of_registration();
        self.number(message, timeout)
    }

    /// Reads the reply to [`Session::register`].
    ///
    /// # Errors
    /// The executor has not accepted the client, which should then disconnect.
    pub fn read_welcome(&mut self, reply: &Document) -> Result<Greeting, RegistrationError> {
        let Welcome { rc, operation, version, client, has_inheritance, uptime, start_state } = Welcome::of(reply);

        // As upstream, ignore other results: a proxy that is refused as such may still run agents.
        if rc == Some(-(Errno::EPROTO as i32)) {
            let client = protocol_version(self.settings.release);
            return Err(RegistrationError::Incompatible { client, server: version.map(str::to_owned) });
        }
        if !operation.is_some_and(|name| name.eq_ignore_ascii_case(Operation::SignOn.name())) {
            return Err(RegistrationError::OtherOperation(operation.map(str::to_owned)));
        }

        let token = client.ok_or(RegistrationError::NoToken)?;
        self.state = State::Registered(token.to_owned());

        let uptime = uptime.map(Duration::from_secs);
        Ok(Greeting { has_inheritance, uptime, start_state: start_state.map(str::to_owned) })
    }

    /// Returns a request whose reply the driver waits for.
    ///
    /// # Errors
    /// [`Error::Disconnected`] unless the client is registered.
    pub fn request(&mut self, command: &Command) -> Result<Request, Error> {
        let State::Registered(token) = &self.state else { return Err(Error::Disconnected) };
        let message = command.document(token);
        let timeout = self.settings.timeouts.of_request(command.timeout());
        Ok(self.number(message, timeout))
    }

    /// Returns a request to another host whose reply arrives as [`Incoming::Reply`], in order with the events. It never expires:
    /// whether a silent node has failed is for the cluster's monitor of the connection to decide.
    ///
    /// # Errors
    /// As [`Session::request`], and [`Error::Busy`] if too many replies are missing.
    pub fn post(&mut self, command: &Command) -> Result<Request, Error> {
        let request = self.request(command)?;

        // No executor replies to a check, so its call would stay open for good.
        if command.operation() != Operation::Check {
            self.expect_reply(request.call)?;
        }
        Ok(request)
    }

    /// Returns the request that passes a proxy's message to a program on a remote node. Its reply is only an acknowledgement.
    pub fn relay(&mut self, message: Document) -> Request {
        let request = self.number(message, self.settings.timeouts.of_request(0));

        // The program waits for this message, so send it even if its acknowledgement will count as outdated.
        let _ignored = self.expect_reply(request.call);
        request
    }

    /// Opens a call, unless its reply will come on the separate channel of local IPC.
    fn expect_reply(&mut self, call: CallId) -> Result<(), Error> {
        if self.is_remote { self.calls.open(call, (), None) } else { Ok(()) }
    }

    /// Makes a request of a message. For another host, its number is in the XML; local IPC has it in its header.
    fn number(&mut self, mut message: Document, timeout: Duration) -> Request {
        let call = self.calls.next_id();
        if self.is_remote {
            set_remote_id(&mut message, call.0);
        }
        Request { is_verbatim: self.settings.is_verbatim, ..Request::new(call, message, timeout) }
    }
}

impl session::Session for Session {
    type Event = Incoming;

    fn is_reply(&self, call: CallId, message: &Document) -> bool {
        RemoteMessage::of(message) == RemoteMessage::Reply(call.0)
    }

    fn handle_message(&mut self, message: Document, _now: Instant) -> Option<Incoming> {
        let kind = if self.is_remote { RemoteMessage::of(&message) } else { RemoteMessage::Notification };
        match kind {
            RemoteMessage::Notification => Event::read(message).map(Incoming::Event),
            RemoteMessage::Reply(id) => Some(match self.calls.close(CallId(id)) {
                Some(()) => Incoming::Reply(CallId(id), message),
                None => Incoming::Outdated { id: CallId(id), call: call_of(&message).map_or(CallId::NONE, CallId) },
            }),
            RemoteMessage::Other(kind) => Some(Incoming::Unknown(kind.map(str::to_owned))),
        }
    }

    fn cancel(&mut self, call: CallId) {
        self.calls.close(call);
    }

    fn handle_disconnect(&mut self) {
        self.state = State::Disconnected;
    }

    fn deadline(&self) -> Option<Instant> {
        None
    }

    fn tick(&mut self, _now: Instant) -> Option<Incoming> {
        match self.state {
            State::Disconnected => self.calls.close_first().map(|(call, ())| Incoming::Unanswered(call)),
            State::New | State::Registered(_) => None,
        }
    }
}
