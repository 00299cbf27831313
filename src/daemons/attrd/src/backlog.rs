//! Requests of clients that have to wait.

use core_ipc::{ClientId, TEXT_MAX};
use core_xml::Document;
use std::{collections::VecDeque, rc::Rc};

/// Maximum number of waiting requests.
const REQUESTS_MAX: usize = 1000;

/// A client's request.
pub(crate) struct Request {
    pub(crate) client: ClientId,
    pub(crate) user: String,
    pub(crate) id: i32,
    /// Whether the client waits for a reply.
    pub(crate) is_awaited: bool,
    pub(crate) message: Document,
    /// Length of the message in bytes.
    pub(crate) size: usize,
}

/// Requests in the order of their arrival.
#[derive(Default)]
pub(crate) struct Backlog {
    requests: VecDeque<Rc<Request>>,
    /// Length of all messages in bytes.
    size: usize,
}

impl Backlog {
    /// Adds a request. Returns false if there is no room for it.
    pub(crate) fn push(&mut self, request: Rc<Request>) -> bool {
        let has_room = self.requests.len() < REQUESTS_MAX && self.size + request.size <= TEXT_MAX;
        if has_room {
            self.size += request.size;
            self.requests.push_back(request);
        }
        has_room
    }

    /// Returns the oldest request.
    pub(crate) fn first(&self) -> Option<Rc<Request>> {
        self.requests.front().cloned()
    }

    /// Removes and returns the oldest request.
    pub(crate) fn pop(&mut self) -> Option<Rc<Request>> {
        self.requests.pop_front().inspect(|request| self.size -= request.size)
    }

    /// Returns whether a client has a waiting request.
    pub(crate) fn has(&self, client: ClientId) -> bool {
        self.requests.iter().any(|request| request.client == client)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(size: usize) -> Rc<Request> {
        let message = Document::new("m");
        Rc::new(Request { client: ClientId(1), user: String::new(), id: 0, is_awaited: true, message, size })
    }

    #[test]
    fn requests_beyond_the_limits_are_refused() {
        let mut backlog = Backlog::default();
        assert!(backlog.push(request(TEXT_MAX)) && !backlog.push(request(1)));
        backlog.pop();
        assert!((0..REQUESTS_MAX).all(|_| backlog.push(request(1))) && !backlog.push(request(1)));
    }
}
