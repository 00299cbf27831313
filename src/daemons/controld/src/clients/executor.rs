//! The sessions with the executors. The local one needs only settings, because its requests take turns.

use super::input::Input;
use core_controller::{ConnectFailure, Greeting};
use core_messages::controller;
use core_types::Release;
use core_xml::Document;
use pacemaker_client::{
    CALL_TIMEOUT, CallId,
    executor::{self, Command, Incoming, Settings, Timeouts},
    session::{Request, Session},
};
use std::{
    collections::BTreeMap,
    mem,
    time::{Duration, Instant},
};

/// Returns the settings of the session with the local executor.
#[must_use]
pub fn executor_settings(release: Release) -> Settings {
    Settings {
        release,
        timeouts: Timeouts::Extended(CALL_TIMEOUT),
        is_verbatim: false,
        wants_inheritance: true,
        ..Settings::new(controller::NAME)
    }
}

/// One connection's conversation with the executor of a remote node.
///
/// 1. Send [`RemoteSession::register`], and pass its reply to [`RemoteSession::read_welcome`].
/// 2. [`post`](RemoteSession::post) the controller's requests, and pass all messages to [`Session::handle_message`].
/// 3. Call [`RemoteSession::close`] when the connection has ended, or a request could not be sent.
#[derive(Clone, Debug)]
pub struct RemoteSession {
    node: String,
    session: executor::Session,
    /// The controller's numbers for the requests without a reply.
    numbers: BTreeMap<CallId, u32>,
}

impl RemoteSession {
    /// Creates a session with the node whose executor listens on this host and port.
    #[must_use]
    pub fn new(node: &str, host: &str, port: u16, release: Release) -> RemoteSession {
        // The session sets no deadline. The controller has its own for connecting and for each monitor, and a slow node that meets
        // those must not be fenced.
        let settings = Settings {
            release,
            timeouts: Timeouts::Fixed(Duration::MAX),
            is_verbatim: false,
            is_proxy: true,
            ..Settings::new(&Settings::remote_name(host, port.into()))
        };
        RemoteSession { node: node.to_owned(), session: executor::Session::remote(settings), numbers: BTreeMap::new() }
    }

    /// Returns the first request.
    pub fn register(&mut self) -> Request {
        self.session.register()
    }

    /// Reads the reply to the first request.
    ///
    /// # Errors
    /// The executor has not accepted the controller.
    pub fn read_welcome(&mut self, reply: &Document) -> Result<Greeting, ConnectFailure> {
        match self.session.read_welcome(reply) {
            Ok(executor::Greeting { uptime, start_state, .. }) => Ok(Greeting { uptime, start_state }),
            Err(_) => {
                Err(ConnectFailure { reason: "the executor refused the registration".to_owned(), is_final: false })
            }
        }
    }

    /// Returns the request for the controller's command with this number. Returns `None` if the session cannot take it; no
    /// [`Input`] follows then.
    pub fn post(&mut self, number: u32, command: &Command) -> Option<Request> {
        let request = self.session.post(command).ok()?;
        self.numbers.insert(request.call, number);
        Some(request)
    }

    /// Returns the request that passes a message to one of the node's clients.
    pub fn relay(&mut self, message: Document) -> Request {
        self.session.relay(message)
    }

    /// Ends the session: first its requests without a reply, and then the connection.
    pub fn close(&mut self) -> Vec<Input> {
        self.session.handle_disconnect();
        let unanswered = mem::take(&mut self.numbers).into_values().map(|number| Input::ExecutorReply(number, None));
        unanswered.chain([Input::RemoteLost(self.node.clone())]).collect()
    }
}

impl Session for RemoteSession {
    type Event = Input;

    fn is_reply(&self, call: CallId, message: &Document) -> bool {
        self.session.is_reply(call, message)
    }

    fn handle_message(&mut self, message: Document, now: Instant) -> Option<Input> {
        match self.session.handle_message(message, now)? {
            Incoming::Event(event) => Some(Input::ExecutorEvent(Some(self.node.clone()), event)),
            // the acknowledgement of a relayed message has no number
            Incoming::Reply(call, reply) => Some(Input::ExecutorReply(self.numbers.remove(&call)?, Some(reply))),
            Incoming::Unanswered(_) | Incoming::Outdated { .. } | Incoming::Unknown(_) => None,
        }
    }

    /// Keeps the controller's number, which [`RemoteSession::close`] reports.
    fn cancel(&mut self, call: CallId) {
        self.session.cancel(call);
    }

    fn handle_disconnect(&mut self) {
        self.session.handle_disconnect();
    }

    fn deadline(&self) -> Option<Instant> {
        None
    }

    fn tick(&mut self, _now: Instant) -> Option<Input> {
        None
    }
}
