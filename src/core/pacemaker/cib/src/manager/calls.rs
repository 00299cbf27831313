//! Client calls that the cluster has not answered yet.
//!
//! A change is sent to all managers and is answered when it comes back. An asynchronous query waits for earlier changes of the
//! same client. The reference's manager answers such a query immediately. The reference's controller then sleeps for a second if
//! the CIB arrives while its own calls are open.
//!
//! All waits are limited. A query waits at most [`QUERY_WAIT`] seconds. A call fails if the cluster does not answer it within
//! [`ANSWER_TIMEOUT`] seconds.

use super::{Caller, ClientId, Manager, Now, System, messages, route::ReplyTargets};
use crate::{CallOptions, CibError, Operation};
use core_types::Level;
use core_xml::Document;
use std::collections::VecDeque;

/// Maximum time that a query waits for earlier changes of its client, in seconds.
const QUERY_WAIT: u64 = 2;
/// Time after which an unanswered call fails, in seconds. libcib waits longer (120 s).
const ANSWER_TIMEOUT: u64 = 110;
/// Maximum number of calls that are remembered for one client. Beyond it, the oldest calls do not time out, and no query waits
/// for them.
const CALLS_MAX: usize = 4096;
/// Maximum number of waiting queries of one client. Further queries are answered immediately.
const QUERIES_MAX: usize = 32;

/// The open calls of a client.
#[derive(Clone, Debug, Default)]
pub(super) struct Calls {
    sent: VecDeque<Sent>,
    queries: VecDeque<Query>,
    /// Number of the last call that was sent.
    last: u64,
}

/// A call that was sent to the cluster.
#[derive(Clone, Debug)]
struct Sent {
    number: u64,
    caller: Caller,
    /// The request without its data, which is enough for an error reply.
    request: Document,
    /// Whether queries wait for this call. A change for another node only does not come back.
    is_change: bool,
    fails_at: u64,
}

/// A query that waits for earlier changes.
#[derive(Clone, Debug)]
struct Query {
    caller: Caller,
    request: Document,
    /// Number of the last call before the query.
    after: u64,
    due: u64,
}

impl Calls {
    /// Returns whether a change with a call number of at most `up_to` is still unanswered.
    fn has_open_change(&self, up_to: u64) -> bool {
        self.sent.iter().take_while(|sent| sent.number <= up_to).any(|sent| sent.is_change)
    }

    /// Returns when the next call or wait ends, in seconds; `None` if nothing is open.
    pub(super) fn deadline(&self) -> Option<u64> {
        let query = self.queries.front().map(|query| query.due);
        self.sent.front().map(|sent| sent.fails_at).into_iter().chain(query).min()
    }

    /// Removes and returns the first query if it no longer has to wait.
    fn next_query(&mut self, now: u64) -> Option<Query> {
        let query = self.queries.front()?;
        if query.due > now && self.has_open_change(query.after) {
            return None;
        }
        self.queries.pop_front()
    }
}

impl Manager {
    /// Records a client's call that is about to be sent to the cluster.
    pub(super) fn open_call(&mut self, caller: Caller, request: &Document, now: Now) {
        let own = &self.setup.host;
        let of_request = |name| request.attribute(request.root(), name);
        let is_change = of_request(messages::OPERATION).and_then(Operation::named).is_some_and(Operation::modifies)
            && of_request(messages::HOST).is_none_or(|host| host.is_empty() || host.eq_ignore_ascii_case(own));
        let Some(client) = self.clients.get_mut(&caller.client) else { return };
        let calls = &mut client.calls;
        calls.last += 1;
        let (number, fails_at) = (calls.last, now.monotonic.as_secs() + ANSWER_TIMEOUT);
        let request = messages::without_data(request);
        calls.sent.push_back(Sent { number, caller, request, is_change, fails_at });
        if calls.sent.len() > CALLS_MAX {
            calls.sent.pop_front();
        }
    }

    /// Removes the call that a message answers. Returns the recipient of the answer, or `None` if no call waits for it.
    pub(super) fn close_call(&mut self, answer: &Document) -> Option<Caller> {
        let of_answer = |name| answer.attribute(answer.root(), name);
        let client = self.by_uuid.get(of_answer(messages::CLIENT_ID)?)?;
        let calls = &mut self.clients.get_mut(client)?.calls;
        let call = of_answer(messages::CALL_ID);
        let is_answered = |sent: &Sent| sent.request.attribute(sent.request.root(), messages::CALL_ID) == call;
        let index = calls.sent.iter().position(is_answered)?;
        calls.sent.remove(index).map(|sent| sent.caller)
    }

    /// Queues an asynchronous query while earlier changes of its client are unanswered, and returns `None`. Returns any
    /// other request, which the caller must perform now.
    pub(super) fn hold_query(&mut self, caller: Caller, request: Document, now: Now) -> Option<Document> {
        let options = messages::call_options(&request);
        let is_query = request.attribute(request.root(), messages::OPERATION) == Some(Operation::Query.name());
        if !is_query || options.intersects(CallOptions::SYNC_CALL | CallOptions::DISCARD_REPLY) {
            return Some(request);
        }
        let Some(client) = self.clients.get_mut(&caller.client) else { return Some(request) };
        let calls = &mut client.calls;
        if !calls.has_open_change(calls.last) || calls.queries.len() >= QUERIES_MAX {
            return Some(request);
        }
        let request = messages::without_data(&request);
        calls.queries.push_back(Query {
            caller,
            request,
            after: calls.last,
            due: now.monotonic.as_secs() + QUERY_WAIT,
        });
        None
    }

    /// Answers those queries of a client that no longer have to wait.
    pub(super) fn answer_queries(&mut self, client: ClientId, system: System<'_>) {
        while let Some(query) =
            self.clients.get_mut(&client).and_then(|client| client.calls.next_query(system.now.monotonic.as_secs()))
        {
            let answered = ReplyTargets { client: true, peer: false };
            self.perform(&query.request, Operation::Query, Some(query.caller), answered, system);
        }
    }

    /// Answers queries whose wait has ended, and fails calls that the cluster did not answer in time.
    pub(super) fn expire_calls(&mut self, system: System<'_>) {
        let now = system.now.monotonic.as_secs();
        let is_due = |calls: &Calls| calls.deadline().is_some_and(|due| due <= now);
        let due: Vec<ClientId> =
            self.clients.iter().filter(|(_, client)| is_due(&client.calls)).map(|(id, _)| *id).collect();
        for id in due {
            while let Some(lost) = self.pop_expired_call(id, now) {
                let of_request = |name| lost.request.attribute(lost.request.root(), name).unwrap_or("(null)");
                let (operation, call) = (of_request(messages::OPERATION), of_request(messages::CALL_ID));
                let text = format!("No reply to {operation} operation within {ANSWER_TIMEOUT} s (call {call})");
                self.log(Level::Warning, "cib_process_request", text);
                self.answer_error(lost.caller, &lost.request, CibError::TimedOut);
            }
            self.answer_queries(id, system);
        }
    }

    /// Removes and returns a client's oldest call if it has timed out at `now`, in seconds.
    fn pop_expired_call(&mut self, client: ClientId, now: u64) -> Option<Sent> {
        let sent = &mut self.clients.get_mut(&client)?.calls.sent;
        if sent.front()?.fails_at <= now { sent.pop_front() } else { None }
    }
}
