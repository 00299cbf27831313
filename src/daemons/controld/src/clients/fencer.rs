//! The session with the fencer. [`fencer::Session`] numbers, matches and times the calls; this adds what each one is for.

use super::input::Input;
use core_controller::{FencerPurpose, NoResult};
use core_xml::Document;
use pacemaker_client::{
    CallId, Error,
    fencer::{self, Call, Event, Topic, Updates, Wait, with_grace},
    session::{Request, Session},
};
use std::{collections::BTreeMap, iter, time::Instant};

/// One connection's conversation with the fencer.
///
/// 1. Register the inner session as [`FencerSession::CLIENT`], and subscribe it to [`FencerSession::TOPICS`].
/// 2. [`post`](FencerSession::post) the controller's requests, and pass messages and the time to the methods of [`Session`].
/// 3. Call [`FencerSession::close`] when the connection has ended, or a request could not be sent.
#[derive(Clone, Debug)]
pub struct FencerSession {
    session: fencer::Session,
    purposes: BTreeMap<CallId, FencerPurpose>,
}

impl FencerSession {
    /// Name with which the controller registers. The fencer adds its process id.
    pub const CLIENT: &str = "pacemaker-controld";
    /// The notifications that the controller needs.
    pub const TOPICS: [Topic; 2] = [Topic::Fence, Topic::HistorySynchronized];

    /// Wraps a session that has no open calls.
    #[must_use]
    pub fn new(session: fencer::Session) -> FencerSession {
        FencerSession { session, purposes: BTreeMap::new() }
    }

    /// Returns the inner session, for the registration and the subscriptions.
    pub fn inner(&mut self) -> &mut fencer::Session {
        &mut self.session
    }

    /// Returns the request for an [`Action::Fencer`](core_controller::Action::Fencer), whose time runs from `now`. Returns `None`
    /// if the session cannot take it; no [`Input`] follows then.
    pub fn post(&mut self, purpose: Option<FencerPurpose>, call: Call, now: Instant) -> Option<Request> {
        let wait = wait_for(&call);
        let request = self.session.start(call, wait, now).ok()?;
        let Some(purpose) = purpose else {
            self.session.cancel(request.call);
            return Some(request);
        };

        // The answer to an earlier query may describe an earlier configuration.
        for (replaced, _) in self.purposes.extract_if(.., |_, earlier| *earlier == purpose) {
            self.session.cancel(replaced);
        }
        self.purposes.insert(request.call, purpose);
        Some(request)
    }

    /// Ends the session and its open calls. The loss comes first, so that the controller holds back what their failures cause.
    pub fn close(&mut self, now: Instant) -> Vec<Input> {
        self.session.handle_disconnect();
        iter::once(Input::FencerLost).chain(iter::from_fn(|| self.tick(now))).collect()
    }

    fn convert(&mut self, event: Event) -> Option<Input> {
        match event {
            Event::Finished { call, result } => {
                let result = result.map_err(|error| match error {
                    Error::TimedOut => NoResult::TimedOut,
                    _ => NoResult::Disconnected,
                });
                Some(Input::FencerResult(self.purposes.remove(&call)?, result))
            }
            Event::Notification { topic, details } => Some(Input::FencerNotification(topic, details)),
            Event::OtherResult { .. } | Event::OtherNotification { .. } | Event::TimeoutUpdate { .. } => None,
        }
    }
}

/// Returns the limit for a call's result. Queries have none, because the controller repeats them.
fn wait_for(call: &Call) -> Wait {
    let fencer::Request::Fence { delay, .. } = call.request else { return Wait::default() };
    let seconds = call.timeout.saturating_add(delay.max(0));
    Wait { limit: Some(with_grace(seconds)), updates: Updates::Replace }
}

impl Session for FencerSession {
    type Event = Input;

    fn is_reply(&self, call: CallId, message: &Document) -> bool {
        self.session.is_reply(call, message)
    }

    fn handle_message(&mut self, message: Document, now: Instant) -> Option<Input> {
        let event = self.session.handle_message(message, now)?;
        self.convert(event)
    }

    /// Keeps the call, because the controller waits for its end. [`FencerSession::close`] reports that.
    fn cancel(&mut self, _call: CallId) {}

    /// Leaves the open calls to [`FencerSession::close`].
    fn handle_disconnect(&mut self) {}

    fn deadline(&self) -> Option<Instant> {
        self.session.deadline()
    }

    fn tick(&mut self, now: Instant) -> Option<Input> {
        // each awaited call has a purpose
        let event = self.session.tick(now)?;
        self.convert(event)
    }
}
