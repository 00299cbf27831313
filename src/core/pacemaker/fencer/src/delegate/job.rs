//! Why an action of a device runs: for a request, or for a search that must know whether the device can fence a target.

use super::RequestContext;
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::fencer::{Delay, Fencing, Operation};
use std::{collections::VecDeque, time::Duration};

/// Why an action runs.
#[derive(Clone, Debug)]
pub(super) enum Job {
    /// A client or another fencer requested it.
    Order(Box<Order>),
    /// It shows whether the device can fence a target.
    Check(SearchId),
}

/// What a device is to do, and the times that its requester wants.
#[derive(Clone, Debug)]
pub(super) struct Work {
    pub(super) action: FenceAction,
    pub(super) target: Option<NodeName>,
    /// The timeout, unless the device has its own.
    pub(super) timeout: Option<Duration>,
    pub(super) delay: Delay,
}

impl Work {
    /// Returns what a request asks for.
    pub(super) fn of(fencing: &Fencing) -> Work {
        let Fencing { action, target, timeout, delay, .. } = fencing;
        let target = if target.is_empty() { None } else { Some(target.clone()) };
        Work { action: action.clone(), target, timeout: *timeout, delay: *delay }
    }

    /// Returns what a request to fence asks for. That is about one node, even if its name is empty.
    pub(super) fn on_target(fencing: &Fencing) -> Work {
        Work { target: Some(fencing.target.clone()), ..Work::of(fencing) }
    }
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
