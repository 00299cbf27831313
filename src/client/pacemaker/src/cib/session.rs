//! The client's side of the CIB manager's protocol.

use super::{
    error::Mismatch,
    event::{Event, Reply},
};
use crate::{
    error::Error,
    request::CALL_TIMEOUT,
    session::{self, CallId, Calls, Request},
};
use core_messages::cib::{self, CallOptions, Command, Kind, Subscription};
use core_xml::Document;
use std::time::{Duration, Instant};

/// How a client reaches the manager. The protocol differs a little.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Channel {
    /// IPC on this host.
    Local,
    /// TCP or TLS.
    Remote,
}

/// A client's session with a CIB manager. It does no I/O; see [`crate::session`].
///
/// 1. Call [`Session::register`] locally, or [`Session::log_in`] on another host, and pass the reply to
///    [`Session::handle_welcome`]. On another host, then send [`Session::introduce`].
/// 2. Call [`Session::call`] and pass the reply to [`Session::read_reply`], or send [`Session::post`] and await its event.
///
/// ```
/// use pacemaker_client::cib::{CallOptions, Channel, Command, Operation, Session};
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let mut session = Session::new(Channel::Local);
/// let _hello = session.register(Some("example"));
/// session.handle_welcome(&"<reply cib_op='register' cib_clientid='1'/>".parse()?)?;
///
/// let request = session.call(Command::new(Operation::Bump, CallOptions::empty()));
/// let reply = session.read_reply(request.call, "<reply t='cib' cib_callid='2' cib_rc='0'/>".parse()?)?;
/// reply.check()?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Session {
    channel: Channel,
    /// The id that the manager has given this client. Empty before its welcome.
    client_id: String,
    /// The tags of posted requests.
    calls: Calls<u32>,
    timeout: Duration,
    is_disconnected: bool,
}

impl Session {
    /// Creates a session that has not registered yet.
    #[must_use]
    pub fn new(channel: Channel) -> Session {
        let mut calls = Calls::default();
        // in the manager's log, the registration is call 1
        calls.next_id();
        Session { channel, client_id: String::new(), calls, timeout: CALL_TIMEOUT, is_disconnected: false }
    }

    /// Sets how long a driver waits for each later request. The default is [`CALL_TIMEOUT`].
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Returns a local client's first request. The CIB records `name` with each of its changes.
    #[must_use]
    pub fn register(&self, name: Option<&str>) -> Request {
        self.unnumbered(cib::registration(name))
    }

    /// Returns a remote client's first request.
    #[must_use]
    pub fn log_in(&self, user: &str, password: Option<&str>) -> Request {
        Request { is_verbatim: true, ..self.unnumbered(cib::login(user, password)) }
    }

    /// Takes the reply to the first request.
    ///
    /// # Errors
    /// The reply is no welcome.
    pub fn handle_welcome(&mut self, reply: &Document) -> Result<(), Mismatch> {
        let id = cib::client_id(reply).map_err(|operation| Mismatch::Operation(operation.to_owned()))?;
        id.ok_or(Mismatch::NoClientId)?.clone_into(&mut self.client_id);
        Ok(())
    }

    /// Returns the message with a remote client's name. It has no reply.
    #[must_use]
    pub fn introduce(&self, name: Option<&str>) -> Request {
        self.unnumbered(cib::remote_registration(name, &self.client_id))
    }

    /// Returns the id that the manager has given this client.
    #[must_use]
    pub fn client_id(&self) -> &str {
        &self.client_id
    }

    /// Returns the request that starts or ends a kind of notification, see [`cib::Notification::name`]. Only a local manager
    /// replies to it.
    #[must_use]
    pub fn subscribe(&self, name: Option<&str>, is_wanted: bool) -> Request {
        let element = match self.channel {
            Channel::Local => cib::CALLBACK,
            Channel::Remote => cib::COMMAND,
        };
        self.unnumbered(Subscription { event: name, enabled: is_wanted.into() }.document(element))
    }

    /// Returns a request whose reply the driver waits for.
    pub fn call(&mut self, mut command: Command) -> Request {
        command.options |= CallOptions::SYNC_CALL;
        let call = self.calls.next_id();
        self.request(call, &command)
    }

    /// Returns a request that ends with an [`Event::Answer`] with this tag: with its reply, at `deadline` if there is one, or with
    /// the connection.
    ///
    /// # Errors
    /// Too many requests are open.
    pub fn post(&mut self, tag: u32, mut command: Command, deadline: Option<Instant>) -> Result<Request, Error> {
        // with these, the reply would not come as an event
        command.options -= CallOptions::SYNC_CALL | CallOptions::DISCARD_REPLY;
        let call = self.calls.next_id();
        self.calls.open(call, tag, deadline)?;
        Ok(self.request(call, &command))
    }

    /// Returns a request with a given id, and records nothing. This is for libcib, whose ABI shows its callers the counter and
    /// the table of open calls, and whose signal handlers may make a request in the middle of another one.
    #[must_use]
    pub fn request(&self, call: CallId, command: &Command) -> Request {
        Request::new(call, command.document(call.0, &self.client_id), self.timeout)
    }

    /// Reads the reply that a driver has waited for.
    ///
    /// # Errors
    /// It is not the reply to this call.
    pub fn read_reply(&self, call: CallId, message: Document) -> Result<Reply, Mismatch> {
        let reply = Reply(message);
        match reply.call() {
            Some(found) if found == call => Ok(reply),
            Some(found) if found > CallId::NONE => Err(Mismatch::OtherCall(found)),
            _ => Err(Mismatch::NoCall),
        }
    }

    /// Returns whether all posted requests have ended.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.calls.is_empty()
    }

    /// Returns the number of posted requests that have not ended.
    #[must_use]
    pub fn open_calls(&self) -> usize {
        self.calls.len()
    }

    fn unnumbered(&self, message: Document) -> Request {
        Request::new(CallId::NONE, message, self.timeout)
    }
}

impl session::Session for Session {
    type Event = Event;

    fn is_reply(&self, call: CallId, message: &Document) -> bool {
        // The notification of a change has the call id of whichever client has made it.
        if Kind::of(message) == Ok(Kind::Notification) {
            return false;
        }
        call == CallId::NONE || cib::call_of(message) == Some(call.0)
    }

    fn handle_message(&mut self, message: Document, _now: Instant) -> Option<Event> {
        Some(match Event::of(message) {
            Event::Unclaimed(reply) => match reply.call().and_then(|call| self.calls.close(call)) {
                Some(tag) => Event::Answer(tag, Ok(reply)),
                None => Event::Unclaimed(reply),
            },
            event => event,
        })
    }

    fn cancel(&mut self, call: CallId) {
        self.calls.close(call);
    }

    fn handle_disconnect(&mut self) {
        self.is_disconnected = true;
    }

    fn deadline(&self) -> Option<Instant> {
        self.calls.deadline()
    }

    fn tick(&mut self, now: Instant) -> Option<Event> {
        if self.is_disconnected {
            let (_, tag) = self.calls.close_first()?;
            return Some(Event::Answer(tag, Err(Error::Disconnected)));
        }

        let (_, tag) = self.calls.close_expired(now)?;
        Some(Event::Answer(tag, Err(Error::TimedOut)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cib, session::Session as _};
    use core_messages::cib::{CibError, Operation, call_options, change, welcome};
    use core_messages::results::Code;

    const SECOND: Duration = Duration::from_secs(1);

    fn registered(channel: Channel) -> Session {
        let mut session = Session::new(channel);
        session.handle_welcome(&welcome("reply", "id")).unwrap();
        session
    }

    fn bump() -> Command {
        Command::new(Operation::Bump, CallOptions::empty())
    }

    /// Returns the manager's reply to a request.
    fn reply_to(request: &Request, rc: i32) -> Document {
        let request = &request.message;
        core_messages::cib::Reply { request, options: call_options(request), rc, output: None }.document()
    }

    /// Returns the manager's notification of a request's change.
    fn notification_of(request: &Request, rc: i32) -> Document {
        let patchset = "<diff format='2'><version><source epoch='1'/><target epoch='2'/></version></diff>";
        change(&Document::new("cib"), &request.message, rc, None, &patchset.parse().unwrap())
    }

    #[test]
    fn a_welcome_needs_its_operation_and_an_id() {
        let handle = |text: &str| Session::new(Channel::Local).handle_welcome(&text.parse().unwrap());
        assert_eq!(handle("<a cib_op='x' cib_clientid='1'/>"), Err(Mismatch::Operation("x".to_owned())));
        assert_eq!(handle("<a cib_op='register'/>"), Err(Mismatch::NoClientId));
        assert_eq!(registered(Channel::Local).client_id(), "id");
    }

    #[test]
    fn a_reply_answers_only_its_own_call() {
        let mut session = registered(Channel::Local);
        let first = session.call(bump());
        let second = session.call(bump());

        let read = |message| session.read_reply(second.call, message).map(|reply| reply.rc());
        assert_eq!(read(reply_to(&second, 0)), Ok(0));
        assert_eq!(read(reply_to(&first, 0)), Err(Mismatch::OtherCall(CallId(2))));
        assert_eq!(read(Document::new("nack")), Err(Mismatch::NoCall));
    }

    #[test]
    fn a_notification_with_the_same_call_id_is_no_reply() {
        let mut session = registered(Channel::Remote);
        let request = session.call(bump());
        assert!(session.is_reply(request.call, &reply_to(&request, 0)));
        assert!(!session.is_reply(request.call, &notification_of(&request, 0)));
    }

    #[test]
    fn results_become_errors_by_name_or_by_code() {
        let mut session = registered(Channel::Local);
        let request = session.call(bump());
        let check = |rc| session.read_reply(request.call, reply_to(&request, rc)).unwrap().check();
        assert_eq!(check(CibError::Schema.rc()), Err(cib::Error::Refused(CibError::Schema)));
        assert_eq!(check(-5), Err(cib::Error::Failed(Code::new(5))));
        assert_eq!(check(CibError::DiffResync.rc()), Ok(()));
    }

    #[test]
    fn posted_requests_are_answered_once_in_any_order() {
        let now = Instant::now();
        let mut session = registered(Channel::Local);
        let first = session.post(10, bump(), None).unwrap();
        let second = session.post(20, bump(), None).unwrap();

        assert!(matches!(session.handle_message(reply_to(&second, 0), now), Some(Event::Answer(20, Ok(_)))));
        assert!(matches!(session.handle_message(reply_to(&second, 0), now), Some(Event::Unclaimed(_))));
        assert!(!session.is_idle());
        assert!(matches!(session.handle_message(reply_to(&first, 0), now), Some(Event::Answer(10, Ok(_)))));
        assert!(session.is_idle());
    }

    #[test]
    fn a_posted_request_times_out_at_its_deadline_and_a_late_reply_is_unclaimed() {
        let start = Instant::now();
        let mut session = registered(Channel::Local);
        let request = session.post(10, bump(), Some(start + 2 * SECOND)).unwrap();

        assert_eq!(session.deadline(), Some(start + 2 * SECOND));
        assert!(session.tick(start + SECOND).is_none());
        assert!(matches!(session.tick(start + 2 * SECOND), Some(Event::Answer(10, Err(Error::TimedOut)))));
        assert_eq!(session.deadline(), None);

        let late = session.handle_message(reply_to(&request, 0), start + 3 * SECOND);
        assert!(matches!(late, Some(Event::Unclaimed(_))));
    }

    #[test]
    fn a_disconnection_ends_the_open_requests_but_not_the_cancelled_ones() {
        let now = Instant::now();
        let mut session = registered(Channel::Local);
        let requests = [10, 20, 30].map(|tag| session.post(tag, bump(), None).unwrap());
        session.cancel(requests[1].call);
        session.handle_disconnect();

        assert!(matches!(session.tick(now), Some(Event::Answer(10, Err(Error::Disconnected)))));
        assert!(matches!(session.tick(now), Some(Event::Answer(30, Err(Error::Disconnected)))));
        assert!(session.tick(now).is_none());
    }

    #[test]
    fn only_a_successful_change_is_a_change() {
        let now = Instant::now();
        let mut session = registered(Channel::Local);
        let request = session.post(10, bump(), None).unwrap();

        let refused = session.handle_message(notification_of(&request, CibError::Schema.rc()), now);
        assert!(matches!(refused, Some(Event::Notification(_))));

        let Some(Event::Changed(change)) = session.handle_message(notification_of(&request, 0), now) else {
            panic!("no change");
        };
        assert_eq!(change.version().epoch, 2);
        assert!(!session.is_idle(), "a notification answers no request");
    }
}
