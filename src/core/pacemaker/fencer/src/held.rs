//! Requests that wait until the fencer knows its configuration and its peers.
//!
//! An earlier answer would be wrong: "no device" makes the controller give up, and without its levels a node with two power
//! supplies counts as fenced when one is off.

use core_messages::fencer::{Fencing, timeout_in};
use core_xml::Document;
use std::time::Duration;

/// Maximum number of waiting requests.
const REQUESTS_MAX: usize = 1000;
/// Time that a request without a timeout waits. Its client waits for 60 s.
const TIMEOUT: Duration = Duration::from_secs(50);

/// A waiting request.
#[derive(Clone, Debug)]
pub(crate) struct HeldRequest {
    /// Name of the node whose fencer sent it, or `None` for a client of this node.
    pub(crate) peer: Option<String>,
    pub(crate) message: Document,
    until: Duration,
}

/// All waiting requests, in order.
#[derive(Clone, Debug, Default)]
pub(crate) struct HeldRequests(Vec<HeldRequest>);

impl HeldRequests {
    /// Adds a request, which waits at most for its own timeout. Returns it if too many wait.
    pub(crate) fn add(&mut self, peer: Option<&str>, message: Document, now: Duration) -> Option<HeldRequest> {
        let until = now + timeout_in(&message).unwrap_or(TIMEOUT);
        let request = HeldRequest { peer: peer.map(str::to_owned), message, until };
        if self.0.len() >= REQUESTS_MAX {
            return Some(request);
        }
        self.0.push(request);
        None
    }

    /// Returns when the next request expires.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.0.iter().map(|request| request.until).min()
    }

    /// Removes and returns the requests that have waited too long.
    pub(crate) fn take_expired(&mut self, now: Duration) -> Vec<HeldRequest> {
        self.0.extract_if(.., |request| request.until <= now).collect()
    }

    /// Removes and returns all requests.
    pub(crate) fn take_all(&mut self) -> Vec<HeldRequest> {
        std::mem::take(&mut self.0)
    }

    /// Removes the queries and orders of an operation that has failed.
    pub(crate) fn forget_operation(&mut self, id: &str) {
        let is_meant = |request: &HeldRequest| Fencing::of(&request.message).is_some_and(|fencing| fencing.id == id);
        self.0.retain(|request| request.peer.is_none() || !is_meant(request));
    }
}
