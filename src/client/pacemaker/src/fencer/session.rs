//! The client's side of the fencer's protocol, without I/O.
//!
//! A wrong result makes a cluster recover resources that still run. So a result counts only for the call that it names, and
//! each awaited call ends exactly once. The one exception to the first rule is explained at [`Session::fence`].

use super::{
    error::Error as FencerError,
    requests::Order,
    wait::{Timer, Updates, Wait, with_grace},
};
use crate::{
    error::Error,
    session::{self, CallId, Calls, Request},
};
use core_agents::Outcome;
use core_messages::fencer::{self, Call, Details, Event as Topic, FenceResult, Notification, Options};
use core_xml::Document;
use std::time::{Duration, Instant};

/// What a client learns outside the replies to synchronous calls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Something has happened that the client has subscribed to.
    Notification {
        /// What has happened.
        topic: Topic,
        /// The result, and for [`Topic::Fence`] the target, the action and who took part.
        details: Box<Details>,
    },
    /// A notification of another topic. Upstream's fencer sends those of fencing levels to all clients.
    OtherNotification {
        /// The topic's name in messages.
        name: String,
        /// The result.
        details: Box<Details>,
    },
    /// An awaited call has ended.
    Finished {
        /// The call.
        call: CallId,
        /// The fencer's result, which may be a failure. After an error, the fencer may still carry out the call.
        result: Result<FenceResult, Error>,
    },
    /// The result of a call that the session does not await, for example because it has timed out.
    OtherResult {
        /// The call.
        call: CallId,
        /// The fencer's result.
        result: FenceResult,
    },
    /// The fencer has announced how long a call can take with all its devices.
    TimeoutUpdate {
        /// The call.
        call: CallId,
        /// The announced time.
        seconds: i32,
        /// How long the session waits from now on, if the announcement has changed that.
        limit: Option<Duration>,
    },
}

impl Event {
    /// Returns how the call has ended if this event reports that, with a failure as an error.
    pub(super) fn into_end_of(self, awaited: CallId) -> Option<Result<Outcome, FencerError>> {
        match self {
            Event::Finished { call, result } if call == awaited => Some(match result {
                Ok(result) if result.is_success() => Ok(result.outcome),
                Ok(result) => Err(FencerError::Failed(result.outcome)),
                Err(Error::TimedOut) => Err(FencerError::NoResult),
                Err(error) => Err(error.into()),
            }),
            _ => None,
        }
    }
}

/// The requests that fence a node.
#[derive(Debug)]
pub struct Fencing {
    /// A subscription that the fencer must acknowledge first.
    pub subscription: Option<Request>,
    /// The order. [`Event::Finished`] reports its end.
    pub request: Request,
}

/// A client's session with the fencer.
///
/// 1. Send the [`registration`](Session::registration), and pass its reply to [`handle_welcome`](Session::handle_welcome).
/// 2. Make requests. [`Reply::read`](super::Reply::read) takes the reply to a [`call`](Session::call); the results of
///    [`start`](Session::start) and [`fence`](Session::fence) are events.
/// 3. Pass all other messages, the time and the end of the connection to the methods of [`session::Session`].
///
/// ```
/// use pacemaker_client::{Error, fencer::{Event, Order, Session}, session::Session as _};
/// use std::time::{Duration, Instant};
///
/// let mut session = Session::new(Duration::from_secs(10));
/// session.handle_welcome(&core_messages::fencer::welcome("client-1"))?;
/// let call = session.fence(&Order::off("node2"), Instant::now())?.request.call;
///
/// let deadline = session.deadline().unwrap();
/// assert_eq!(session.tick(deadline), Some(Event::Finished { call, result: Err(Error::TimedOut) }));
/// # Ok::<(), Error>(())
/// ```
#[derive(Clone, Debug)]
pub struct Session {
    /// The id that the fencer has given this client. `None` without a working connection.
    token: Option<String>,
    calls: Calls<Timer>,
    /// Timeout for the steps that have none of their own.
    timeout: Duration,
    /// Whether notifications of fencing were ever requested, so that some may be on their way.
    has_followed_fencing: bool,
    /// The order that a notification can end.
    order: Option<(CallId, Order)>,
}

impl Session {
    /// Creates a session that is not registered. `timeout` limits the registration, subscriptions and the wait for room at the
    /// fencer. Synchronous calls get at least as much.
    #[must_use]
    pub fn new(timeout: Duration) -> Session {
        // The fencer logs call ids, and libstonithd's begin with 2.
        let mut calls = Calls::default();
        calls.continue_after(CallId(1));

        Session { token: None, calls, timeout, has_followed_fencing: false, order: None }
    }

    /// Returns the first request of a connection. The history shows `name` as the client.
    #[must_use]
    pub fn registration(&self, name: Option<&str>) -> Request {
        Request::new(CallId::NONE, fencer::registration(name), self.timeout)
    }

    /// Takes the reply to the registration, and returns the client's id. Awaited calls of an earlier connection stay open.
    ///
    /// # Errors
    /// The reply has no id.
    pub fn handle_welcome<'a>(&mut self, reply: &'a Document) -> Result<&'a str, Error> {
        let token = fencer::client_id(reply).ok_or_else(|| Error::invalid("the fencer has assigned no client id"))?;
        self.token = Some(token.to_owned());
        Ok(token)
    }

    /// Returns whether the session can make calls.
    #[must_use]
    pub fn is_registered(&self) -> bool {
        self.token.is_some()
    }

    /// Returns the request that begins or ends the notifications of the [`Topic`] with this name. The fencer acknowledges it, also
    /// for an unknown name. Subscriptions end with the connection.
    pub fn subscription(&mut self, topic: &str, is_wanted: bool) -> Request {
        self.has_followed_fencing |= is_wanted && topic == Topic::Fence.name();
        Request::new(CallId::NONE, fencer::subscription(topic, is_wanted), self.timeout)
    }

    /// Returns the request for a call whose reply has the result.
    ///
    /// # Errors
    /// The session is not registered.
    pub fn call(&mut self, mut call: Call) -> Result<Request, Error> {
        call.options.insert(Options::SYNCHRONOUS);
        let id = self.calls.next_id();
        self.request_with_id(id, &call)
    }

    /// Returns the request for a call that ends with [`Event::Finished`].
    ///
    /// # Errors
    /// The session is not registered, or awaits too many results.
    pub fn start(&mut self, mut call: Call, wait: Wait, now: Instant) -> Result<Request, Error> {
        call.options.remove(Options::SYNCHRONOUS);
        let id = self.calls.next_id();
        let request = self.request_with_id(id, &call)?;

        self.await_result(id, wait, now)?;
        Ok(request)
    }

    /// Returns the requests for an order, which ends with [`Event::Finished`].
    ///
    /// A request that another node takes over has no reply. So the order also ends with the first notification of the same action
    /// on its target. That is safe only with a new subscription: an older one may still deliver the result of an earlier fencing.
    /// A session that has followed fencing before therefore waits for the reply alone.
    ///
    /// # Errors
    /// As [`Session::start`].
    pub fn fence(&mut self, order: &Order, now: Instant) -> Result<Fencing, Error> {
        let seconds = order.timeout_seconds.saturating_add(order.delay_seconds.max(0));
        let wait = Wait { limit: Some(with_grace(seconds)), updates: Updates::Extend };
        let request = self.start(order.call(), wait, now)?;
        if self.has_followed_fencing {
            return Ok(Fencing { subscription: None, request });
        }

        self.order = Some((request.call, order.clone()));
        Ok(Fencing { subscription: Some(self.subscription(Topic::Fence.name(), true)), request })
    }

    /// Returns the request for a call that the user has numbered: the callers of libstonithd keep their own counter. The
    /// call's options say whether it is synchronous. The session does not await its result.
    ///
    /// # Errors
    /// The session is not registered.
    pub fn request_with_id(&self, id: CallId, call: &Call) -> Result<Request, Error> {
        let token = self.token.as_ref().ok_or(Error::Disconnected)?;
        let timeout = if call.is_synchronous() { with_grace(call.timeout).max(self.timeout) } else { self.timeout };
        Ok(Request::new(id, call.document(token, id.0), timeout))
    }

    /// Awaits the result of a call, or replaces the limit for it.
    ///
    /// # Errors
    /// [`Error::Busy`] if too many results are awaited.
    pub fn await_result(&mut self, call: CallId, wait: Wait, now: Instant) -> Result<(), Error> {
        let timer = Timer::start(wait, now);
        self.calls.open(call, timer, timer.deadline())
    }

    /// Takes a decoded message of the fencer.
    pub fn handle_notification(&mut self, notification: Notification, now: Instant) -> Event {
        match notification {
            Notification::Result(call, result) => self.handle_result(CallId(call), result),
            Notification::Timeout(call, timeout) => {
                let call = CallId(call);
                let seconds = fencer::encode_time(timeout);
                Event::TimeoutUpdate { call, seconds, limit: self.update_timer(call, seconds, now) }
            }
            Notification::Event(name, details) => match Topic::named(&name) {
                Some(topic) => self.handle_topic(topic, details),
                None => Event::OtherNotification { name, details },
            },
        }
    }

    fn handle_result(&mut self, call: CallId, result: FenceResult) -> Event {
        match self.calls.close(call) {
            Some(_) => Event::Finished { call, result: Ok(result) },
            None => Event::OtherResult { call, result },
        }
    }

    /// Applies an announced timeout to an awaited call. Returns its new limit if that has changed.
    fn update_timer(&mut self, call: CallId, seconds: i32, now: Instant) -> Option<Duration> {
        let mut timer = self.calls.close(call)?;
        let limit = timer.update(seconds, now);

        // Closing the call has made room for it.
        self.calls.open(call, timer, timer.deadline()).ok()?;
        limit
    }

    fn handle_topic(&mut self, topic: Topic, details: Box<Details>) -> Event {
        let is_meant = |(_, order): &mut (CallId, Order)| {
            topic == Topic::Fence
                && details.target.as_ref() == Some(&order.target)
                && details.action.as_ref() == Some(&order.action)
        };
        if let Some((call, _)) = self.order.take_if(is_meant)
            && self.calls.close(call).is_some()
        {
            return Event::Finished { call, result: Ok(details.result) };
        }

        Event::Notification { topic, details }
    }
}

impl session::Session for Session {
    type Event = Event;

    fn is_reply(&self, call: CallId, message: &Document) -> bool {
        fencer::call_in(message) == Some(call.0)
    }

    fn handle_message(&mut self, message: Document, now: Instant) -> Option<Event> {
        Some(self.handle_notification(Notification::of(&message)?, now))
    }

    fn cancel(&mut self, call: CallId) {
        self.calls.close(call);
    }

    fn handle_disconnect(&mut self) {
        self.token = None;
    }

    fn deadline(&self) -> Option<Instant> {
        self.calls.deadline()
    }

    fn tick(&mut self, now: Instant) -> Option<Event> {
        let ((call, _), error) = if self.is_registered() {
            (self.calls.close_expired(now)?, Error::TimedOut)
        } else {
            (self.calls.close_first()?, Error::Disconnected)
        };
        Some(Event::Finished { call, result: Err(error) })
    }
}
