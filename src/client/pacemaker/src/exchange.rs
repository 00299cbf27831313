//! The protocol that the controller and pacemakerd share, without I/O: the reply to a request only acknowledges it, and the answer
//! follows as an event.

use crate::{
    blocking,
    error::Error,
    session::{self, CallId, Calls, Request},
};
use core_messages::{
    client::reference_of,
    controller::task::{LIST_NODES, NODE_INFO, PING},
    launcher::STOP,
};
use core_xml::Document;
use std::{
    collections::VecDeque,
    time::{Duration, Instant},
};

/// The tasks whose answers repeat the request's reference. Others change a history, and a controller reports each such change
/// with a message of its own making.
const QUESTIONS: [&str; 4] = [PING, NODE_INFO, LIST_NODES, STOP];

/// The end of a request that was made with [`Session::ask`].
#[derive(Debug)]
pub struct Answer {
    /// The request's call.
    pub call: CallId,
    /// The daemon's message, or why there is none.
    pub message: Result<Document, Error>,
}

/// The client's side of the protocol of the controller or of pacemakerd.
#[derive(Debug)]
pub struct Session {
    calls: Calls<()>,
    /// The open calls that are no [`QUESTIONS`], the oldest first.
    changes: VecDeque<CallId>,
    timeout: Duration,
    is_disconnected: bool,
}

impl Session {
    /// Creates a session in which each acknowledgement may take `timeout`, and so may the answer to each question.
    #[must_use]
    pub fn new(timeout: Duration) -> Session {
        Session { calls: Calls::default(), changes: VecDeque::new(), timeout, is_disconnected: false }
    }

    /// Returns the request for a message that has no answer.
    #[must_use]
    pub fn tell(&self, message: Document) -> Request {
        Request::new(CallId::NONE, message, self.timeout)
    }

    /// Returns the request for a message that ends with an [`Answer`]. Changes of histories queue up in the cluster, so only a
    /// question has a deadline.
    ///
    /// # Errors
    /// Too many calls are open.
    pub fn ask(&mut self, mut message: Document, now: Instant) -> Result<Request, Error> {
        let call = self.calls.next_id();
        if is_question(&message) {
            self.calls.open(call, (), now.checked_add(self.timeout))?;
            let reference = format!("{}-{call}", reference_of(&message).unwrap_or_default());
            message.set_attribute(message.root(), "reference", &reference);
        } else {
            self.calls.open(call, (), None)?;
            self.changes.push_back(call);
        }
        Ok(Request::new(call, message, self.timeout))
    }

    /// Returns the number of changes that have no answer yet.
    #[must_use]
    pub fn open_changes(&self) -> usize {
        self.changes.len()
    }
}

fn is_question(message: &Document) -> bool {
    message.attribute(message.root(), "crm_task").is_some_and(|task| QUESTIONS.contains(&task))
}

impl session::Session for Session {
    type Event = Answer;

    fn is_reply(&self, _: CallId, message: &Document) -> bool {
        core_messages::client::is_acknowledgement(message)
    }

    fn handle_message(&mut self, message: Document, _: Instant) -> Option<Answer> {
        let call = if is_question(&message) {
            CallId(reference_of(&message)?.rsplit_once('-')?.1.parse().ok()?)
        } else {
            self.changes.pop_front()?
        };

        // A late answer finds its call closed.
        self.calls.close(call)?;
        Some(Answer { call, message: Ok(message) })
    }

    fn cancel(&mut self, call: CallId) {
        self.calls.close(call);
        self.changes.retain(|open| *open != call);
    }

    fn handle_disconnect(&mut self) {
        self.is_disconnected = true;
        self.changes.clear();
    }

    fn deadline(&self) -> Option<Instant> {
        self.calls.deadline()
    }

    fn tick(&mut self, now: Instant) -> Option<Answer> {
        if self.is_disconnected {
            return self.calls.close_first().map(|(call, ())| Answer { call, message: Err(Error::Disconnected) });
        }
        self.calls.close_expired(now).map(|(call, ())| Answer { call, message: Err(Error::TimedOut) })
    }
}

impl blocking::Driver<Session> {
    /// Sends a question, and waits for its answer.
    pub(crate) fn ask(&mut self, question: Document) -> Result<Document, Error> {
        let request = self.session().ask(question, Instant::now())?;
        let call = request.call;
        self.call(request)?;

        loop {
            if let Some(answer) = self.next_event(None)?.filter(|answer| answer.call == call) {
                return answer.message;
            }
        }
    }
}

#[cfg(feature = "tokio")]
impl crate::tokio::Driver<Session> {
    /// Sends a question, and waits for its answer. No other task may read the events meanwhile.
    pub(crate) async fn ask(&self, question: Document) -> Result<Document, Error> {
        let request = self.with_session(|session| session.ask(question, Instant::now()))?;
        let call = request.call;
        self.call(request).await?;

        loop {
            let answer = self.next_event().await?;
            if answer.call == call {
                return answer.message;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::session::Session as _;
    use core_messages::{controller::empty_reply, nodes};
    use core_types::Release;

    const TIMEOUT: Duration = Duration::from_secs(5);

    fn ping(session: &mut Session, now: Instant) -> (CallId, Document) {
        let request = session.ask(nodes::ping(None, Release::OLDEST), now).unwrap();
        (request.call, empty_reply(&request.message, None, Release::OLDEST))
    }

    fn change(session: &mut Session, now: Instant) -> CallId {
        session.ask("<request crm_task='lrm_delete'/>".parse().unwrap(), now).unwrap().call
    }

    #[test]
    fn a_late_answer_ends_neither_the_next_question_nor_a_change() {
        let (mut session, now) = (Session::new(TIMEOUT), Instant::now());
        let (first, late) = ping(&mut session, now);
        let expired = session.tick(now + TIMEOUT).unwrap();
        assert_eq!((expired.call, expired.message.err()), (first, Some(Error::TimedOut)));

        change(&mut session, now);
        let (second, answer) = ping(&mut session, now);
        assert!(session.handle_message(late, now).is_none());
        assert_eq!(session.handle_message(answer, now).unwrap().call, second);
        assert_eq!(session.open_changes(), 1);
    }

    #[test]
    fn changes_end_in_their_order_or_with_the_connection() {
        let (mut session, now) = (Session::new(TIMEOUT), Instant::now());
        let calls = [(); 2].map(|()| change(&mut session, now));
        assert_eq!(session.deadline(), None);

        let result = "<result crm_task='lrm_invoke' reference='lrm_invoke-lrmd-1-2'/>".parse().unwrap();
        assert_eq!(session.handle_message(result, now).unwrap().call, calls[0]);

        session.handle_disconnect();
        let lost = session.tick(now).unwrap();
        assert_eq!((lost.call, lost.message.err()), (calls[1], Some(Error::Disconnected)));
        assert!(session.tick(now).is_none());
    }
}
