//! What the controller knows about the executors. The other files of this module add its steps.

use super::{history::History, metadata::Metadata, starts::Starts};
use crate::{
    context::Context,
    operation::{Agent, Operation},
    timers::Timer,
};
use core_messages::{departure::Departure, exit};
use core_status::Task;
use core_types::Level;
use std::collections::BTreeMap;

/// The operations after which a resource is active, or promoted.
pub(super) const ACTIVATING: [Task; 4] = [Task::Start, Task::Promote, Task::MigrateTo, Task::MigrateFrom];

/// The recipient of the answer to a request: a subsystem of a controller or a client, and the name of its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Requester {
    pub(crate) part: String,
    /// `None` for all nodes.
    pub(crate) host: Option<String>,
}

/// An operation that an executor runs or will run.
#[derive(Clone, Debug)]
pub(super) struct Pending {
    pub(super) operation: Operation,
    /// The executor's call id, once known.
    pub(super) call: Option<i32>,
    pub(super) is_cancelled: bool,
    /// Whether the DC has got a result for it. A recurring operation stays pending after that.
    pub(super) has_result: bool,
    /// The requests to cancel it and to delete its history.
    pub(super) cancel_requests: Vec<Request>,
    /// Time since when the resource is locked to this node because of its shutdown, in seconds since 1970.
    pub(super) locked_since: Option<i64>,
}

impl Pending {
    pub(super) fn new(operation: Operation, call: Option<i32>, locked_since: Option<i64>) -> Pending {
        Pending { operation, call, is_cancelled: false, has_result: false, cancel_requests: Vec::new(), locked_since }
    }
}

/// An operation that has not been sent to its executor yet.
#[derive(Clone, Debug)]
pub(crate) struct Waiting {
    pub(super) operation: Operation,
    pub(super) intent: Intent,
    /// Time since when the resource is locked to this node because of its shutdown, in seconds since 1970.
    pub(super) locked_since: Option<i64>,
}

/// A request that runs no agent, and is answered by a message.
#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) requester: Requester,
    /// The operation that the answer names.
    pub(super) operation: Operation,
}

/// Why the executor was called.
#[derive(Clone, Debug)]
pub(crate) enum Call {
    /// To register or unregister a resource, or to cancel another controller's operation. The result does not matter.
    Prepare,
    /// To run the pending operation with this number.
    Run(u32),
    /// To cancel the pending operation with this number.
    Cancel(u32),
    /// To remove a resource, for the deletion with this number.
    Delete(u32),
    /// To check the connection to a remote node, for the pending operation with this number.
    Poke(u32),
    /// To learn what an executor runs. Has the number of the pending operation that connects to it, if it is on a remote node.
    List(Option<u32>),
    /// To have a remote node check the settings of its watchdog, or to tell an executor about maintenance mode or a shutdown.
    Check,
}

/// The progress of an operation's pending entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Intent {
    /// It has not been sent, or the operation needs none.
    Unwritten,
    /// It is on its way, and has this number.
    Sent(u32),
    /// All members have it.
    Known,
}

/// How far a deletion has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// The CIB manager checks whether the user may delete the history.
    Checking,
    /// Operations on the resource have not ended.
    Waiting,
    /// The executor removes the resource.
    Removing,
    /// The CIB manager deletes the history.
    Erasing,
}

/// The deletions in progress, by number.
#[derive(Clone, Debug, Default)]
pub(super) struct Deletions(pub(super) BTreeMap<u32, (Request, Phase)>);

impl Deletions {
    /// Returns whether an operation has to wait for the deletion of its resource.
    pub(super) fn block(&self, operation: &Operation) -> bool {
        let mut allowed = self.0.values().filter(|(_, phase)| *phase != Phase::Checking);
        allowed.any(|(request, _)| request.operation.is_for(&operation.node, &operation.resource))
    }

    /// Returns the numbers of the deletions that still need a node's executor.
    pub(super) fn numbers_on(&self, node: &str) -> Vec<u32> {
        let open =
            self.0.iter().filter(|(_, (request, phase))| request.operation.node == node && *phase != Phase::Erasing);
        open.map(|(number, _)| *number).collect()
    }

    /// Removes the deletions that only wait for the CIB, and returns their requests.
    pub(super) fn take_erasing(&mut self) -> Vec<Request> {
        let (erasing, others): (BTreeMap<_, _>, _) =
            std::mem::take(&mut self.0).into_iter().partition(|(_, (_, phase))| *phase == Phase::Erasing);
        self.0 = others;
        erasing.into_values().map(|(request, _)| request).collect()
    }
}

/// What the controller knows about the executors.
#[derive(Clone, Debug, Default)]
pub(crate) struct Executor {
    /// Number of the last call.
    pub(super) last: u32,
    pub(super) calls: BTreeMap<u32, Call>,
    pub(super) pending: BTreeMap<u32, Pending>,
    /// Histories by node and resource.
    pub(super) histories: BTreeMap<String, BTreeMap<String, History>>,
    /// The agents that resources are registered with, by node and resource.
    pub(super) registered: BTreeMap<(String, String), Agent>,
    /// Operations that wait for meta-data, a deletion or their entries, in the order of their arrival.
    pub(super) waiting: Vec<Waiting>,
    pub(super) deletions: Deletions,
    pub(super) metadata: Metadata,
    pub(super) starts: Starts,
}

impl Executor {
    /// Returns a new number for a request to an executor or for a pending operation.
    pub(super) fn next_number(&mut self) -> u32 {
        self.last = self.last.wrapping_add(1);
        self.last
    }

    /// Returns the cached history of a resource on a node; `None` if it has no result yet.
    pub(super) fn history(&self, node: &str, resource: &str) -> Option<&History> {
        self.histories.get(node)?.get(resource)
    }

    /// Returns the cached history of a resource on a node; `None` if it has no result yet.
    pub(super) fn history_mut(&mut self, node: &str, resource: &str) -> Option<&mut History> {
        self.histories.get_mut(node)?.get_mut(resource)
    }

    /// Removes and returns the waiting operations. Each must be passed to [`Executor::continue_operation`], in order.
    pub(crate) fn take_waiting(&mut self) -> Vec<Waiting> {
        std::mem::take(&mut self.waiting)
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
    /// only with `is_removed`; otherwise, it has had a result from now on.
    pub(crate) fn end_pending(
        &mut self,
        number: u32,
        is_removed: bool,
        context: &mut Context,
    ) -> Option<(Operation, i32, Option<i64>)> {
        self.pending.get_mut(&number)?.has_result = true;
        context.stop_timer(Timer::Operation(number));
        let pending = if is_removed { self.pending.remove(&number) } else { self.pending.get(&number).cloned() }?;
        Some((pending.operation, pending.call.unwrap_or(0), pending.locked_since))
    }

    /// Returns the call id of a resource's last result; 0 if it has no history.
    pub(crate) fn last_call(&self, node: &str, resource: &str) -> i32 {
        self.history(node, resource).map_or(0, |history| history.last_call)
    }

    /// Returns whether a one-time operation of a resource runs on a node.
    pub(super) fn is_busy_with(&self, node: &str, resource: &str) -> bool {
        let mut all = self.pending.values().map(|pending| &pending.operation);
        all.any(|operation| operation.interval == 0 && operation.is_for(node, resource))
    }

    /// Returns whether the history of a resource on a node has a failure that is not recovered yet.
    pub(crate) fn ends_with_failure(&self, node: &str, resource: &str) -> bool {
        self.history(node, resource).is_some_and(History::ends_with_failure)
    }

    /// Removes the cached history of a resource on a node, and its registration. The CIB does not change.
    pub(super) fn forget_resource(&mut self, node: &str, resource: &str) {
        self.registered.remove(&(node.to_owned(), resource.to_owned()));
        self.starts.forget(node, Some(resource));
        if let Some(histories) = self.histories.get_mut(node) {
            histories.remove(resource);
        }
    }

    /// Removes the cached histories and the registrations of all resources on a node. The CIB does not change.
    pub(super) fn forget_resources(&mut self, node: &str) {
        self.registered.retain(|(known, _), _| known != node);
        self.histories.remove(node);
        self.starts.forget(node, None);
    }

    /// Returns the exit code after the loss of the local executor, whose agents run on. It is fatal if a resource may still
    /// be starting, which probes would miss.
    pub(crate) fn exit_code_after_loss(&self, context: &mut Context) -> u8 {
        let is_activating =
            |operation: &&Operation| context.is_local_node(&operation.node) && ACTIVATING.contains(&operation.task);
        let mut operations = self.pending.values().map(|pending| &pending.operation);
        let Some(Operation { task, resource, .. }) = operations.find(is_activating) else {
            return exit::ERROR;
        };
        if !context.depart(Departure::UnaccountedNodesAreLost, &context.own.name) {
            return exit::ERROR;
        }

        let text =
            format!("Staying down because the executor was lost while {task} of {resource} may still be running");
        context.log(Level::Critical, "lrm_connection_destroy", text);
        exit::FATAL
    }

    /// Ends all that waits for the executor of a remote node, because its connection is closed, and forgets its resources.
    pub(crate) fn forget_executor(&mut self, node: &str, context: &mut Context) {
        self.fail_operations_on(node, context);
        for number in self.deletions.numbers_on(node) {
            self.finish_deletion(number, false, context);
        }
        self.refuse_waiting(
            |operation| operation.node == node,
            "The connection to the remote node was closed",
            context,
        );
        self.forget_resources(node);
    }
}
