//! The operations that executors run for this controller, and their history (`controld_execd.c`, 2.1.5): the executor of its own
//! node, and those of the remote nodes that it has connections to.

mod adoption;
mod history;
mod invoke;
mod metadata;
mod operation;
mod requests;
mod results;

pub use operation::Agent;

pub(crate) use operation::{Finished, Operation, is_connection};

use crate::Controller;
use history::History;
use metadata::Metadata;
use std::collections::BTreeMap;

/// Origin of a result that a node stores in the CIB when it gets it.
pub(crate) const STORED: &str = "do_update_resource";

/// The recipient of the answer to a request: a subsystem of a controller or a client, and the name of its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Requester {
    pub(crate) part: String,
    /// `None` for all nodes.
    pub(crate) host: Option<String>,
}

/// An operation that an executor runs or will run.
#[derive(Clone, Debug)]
struct Pending {
    operation: Operation,
    /// The executor's call id, once known.
    call: Option<i32>,
    is_cancelled: bool,
    /// Whether its history is deleted when it has been cancelled.
    is_removed: bool,
    /// Time since when the resource is locked to this node because of its shutdown, in seconds since 1970.
    locked_since: Option<i64>,
}

/// A resource that is being deleted.
#[derive(Clone, Debug)]
pub(crate) struct Deletion {
    requester: Requester,
    /// The request for it.
    operation: Operation,
}

/// Why the executor was called.
#[derive(Clone, Debug)]
pub(crate) enum Call {
    /// To register a resource.
    Register,
    /// To run the pending operation with this number.
    Run(u32),
    /// To cancel the pending operation with this number. The requester is answered if nothing was cancelled.
    Cancel(u32, Option<Deletion>),
    /// To remove a resource.
    Delete(Deletion),
    /// To check the connection to a remote node, for the pending operation with this number.
    Poke(u32),
    /// To have a remote node check the settings of its watchdog.
    Check,
}

/// Histories by resource.
type Histories = BTreeMap<String, History>;

/// What the controller knows about the executors.
#[derive(Clone, Debug, Default)]
pub(crate) struct Executor {
    /// Number of the last call.
    last: u32,
    calls: BTreeMap<u32, Call>,
    pending: BTreeMap<u32, Pending>,
    /// Histories by node.
    histories: BTreeMap<String, Histories>,
    /// Resources whose deletion waits for the end of an operation.
    deletions: Vec<Deletion>,
    metadata: Metadata,
    /// Deletions that wait for the CIB manager's permission.
    permission_checks: BTreeMap<u32, Deletion>,
}

impl Executor {
    /// Returns a new number for a request to an executor or for a pending operation.
    fn next_number(&mut self) -> u32 {
        self.last = self.last.wrapping_add(1);
        self.last
    }

    /// Returns the cached history of a resource on a node; `None` if it has no result yet.
    fn history(&self, node: &str, resource: &str) -> Option<&History> {
        self.histories.get(node)?.get(resource)
    }

    /// Returns the cached history of a resource on a node; `None` if it has no result yet.
    fn history_mut(&mut self, node: &str, resource: &str) -> Option<&mut History> {
        self.histories.get_mut(node)?.get_mut(resource)
    }

    /// Returns the pending operation with this number.
    pub(crate) fn operation(&self, number: u32) -> Option<&Operation> {
        self.pending.get(&number).map(|pending| &pending.operation)
    }

    /// Returns the numbers of the pending operations that match `is_meant`.
    pub(crate) fn pending_numbers(&self, is_meant: impl Fn(&Operation) -> bool) -> Vec<u32> {
        let meant = self.pending.iter().filter(|(_, pending)| is_meant(&pending.operation));
        meant.map(|(number, _)| *number).collect()
    }

    /// Returns a pending operation, its call id (0 if unknown) and the time of its shutdown lock. Removes the operation
    /// only with `is_removed`.
    pub(crate) fn end_pending(&mut self, number: u32, is_removed: bool) -> Option<(Operation, i32, Option<i64>)> {
        let pending = if is_removed { self.pending.remove(&number) } else { self.pending.get(&number).cloned() }?;
        Some((pending.operation, pending.call.unwrap_or(0), pending.locked_since))
    }

    /// Returns the agent of a resource and the call id for its next result; `None` if it has no history.
    pub(crate) fn agent_and_next_call(&self, node: &str, resource: &str) -> Option<(Agent, i32)> {
        let history = self.history(node, resource)?;
        Some((history.agent.clone(), history.last_call.saturating_add(1)))
    }

    /// Removes the cached histories and the pending operations of a remote node. The CIB does not change.
    pub(crate) fn forget_node(&mut self, node: &str) {
        self.histories.remove(node);
        self.pending.retain(|_, pending| pending.operation.node != node);
    }
}
