//! Why an action of a device runs: for a request, or for a search that must know whether the device can fence a target.

use super::RequestContext;
use core_messages::fencer::{Fencing, Operation};
use std::collections::VecDeque;

/// Why an action runs.
#[derive(Clone, Debug)]
pub(super) enum Job {
    /// A client or another fencer requested it.
    Order(Box<Order>),
    /// It shows whether the device can fence a target.
    Check(SearchId),
}

/// The id of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SearchId(pub(super) u64);

/// A request for an action, and the devices that can be tried next.
#[derive(Clone, Debug)]
pub(super) struct Order {
    pub(super) context: RequestContext,
    pub(super) operation: Operation,
    pub(super) fencing: Fencing,
    pub(super) next: VecDeque<String>,
}

impl Order {
    pub(super) fn new(context: RequestContext, operation: Operation, fencing: Fencing) -> Order {
        Order { context, operation, fencing, next: VecDeque::new() }
    }

    /// Returns the name of the client that requested it, for the log.
    pub(super) fn client(&self) -> &str {
        self.fencing.client_name.as_deref().unwrap_or("unknown")
    }
}
