//! Client calls that the cluster has not answered yet.
//!
//! A change is sent to all managers and is answered when it comes back. An asynchronous query waits for earlier changes of the
//! same client. The reference's manager answers such a query immediately. The reference's controller then sleeps for a second if
//! the CIB arrives while its own calls are open.
//!
//! A query waits at most [`QUERY_WAIT`] seconds. Only its client decides how long a call may take, as with the reference: a change
//! that waits for Corosync is still made.

use super::{Caller, ClientId, Manager, Now, System, messages, route::ReplyTargets};
use core_cib::{CallOptions, Operation};
use core_xml::Document;
use std::collections::VecDeque;

/// Maximum time that a query waits for earlier changes of its client, in seconds.
const QUERY_WAIT: u64 = 2;
/// Age in seconds from which on an unanswered change holds up no query. libcib has given it up by default.
const CHANGE_AGE_MAX: u64 = 120;
/// Maximum number of calls that are remembered for one client. Beyond it, the oldest calls are forgotten, and no query waits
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
    /// The client's id for the call.
    call: Option<String>,
    /// Whether queries wait for this call. A change for another node only does not come back.
    is_change: bool,
    /// Monotonic time in seconds.
    sent_at: u64,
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
    /// Returns whether a change with a call number of at most `up_to` is still expected. `now` is in seconds.
    fn has_open_change(&self, up_to: u64, now: u64) -> bool {
        let mut earlier = self.sent.iter().take_while(|sent| sent.number <= up_to);
        earlier.any(|sent| sent.is_change && now < sent.sent_at + CHANGE_AGE_MAX)
    }

    /// Returns when the wait of the next query ends, in seconds; `None` if none waits.
    pub(super) fn deadline(&self) -> Option<u64> {
        self.queries.front().map(|query| query.due)
    }

    /// Removes and returns the first query if it no longer has to wait.
    fn next_query(&mut self, now: u64) -> Option<Query> {
        let query = self.queries.front()?;
        if query.due > now && self.has_open_change(query.after, now) {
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
        let call = of_request(messages::CALL_ID).map(str::to_owned);
        calls.sent.push_back(Sent { number: calls.last, caller, call, is_change, sent_at: now.monotonic.as_secs() });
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
        let index = calls.sent.iter().position(|sent| sent.call.as_deref() == call)?;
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
        if !calls.has_open_change(calls.last, now.monotonic.as_secs()) || calls.queries.len() >= QUERIES_MAX {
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

    /// Answers queries whose wait has ended.
    pub(super) fn answer_due_queries(&mut self, system: System<'_>) {
        let now = system.now.monotonic.as_secs();
        let is_due = |calls: &Calls| calls.deadline().is_some_and(|due| due <= now);
        let due: Vec<ClientId> =
            self.clients.iter().filter(|(_, client)| is_due(&client.calls)).map(|(id, _)| *id).collect();
        for id in due {
            self.answer_queries(id, system);
        }
    }
}
