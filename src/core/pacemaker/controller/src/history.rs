//! Reads resource histories from the CIB, its patchsets and messages into types. `executor` writes them.

use crate::{diff::Found, peers::Peers};
use core_agents::{ExecStatus, ocf};
use core_cib_model::{
    status::{NodeState, OperationEntry},
    values::NodeName,
};
use core_messages::controller::TransitionKey;
use core_scheduler_base::history::REPEATED;
use core_status::{Task, split_operation_key};
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// Origin of a result that a node stores in the CIB when it gets it.
pub(crate) const STORED: &str = "do_update_resource";
/// The same origin as Pacemaker 3.0 names it.
const STORED_BY_3_0: &str = "controld_update_resource_history";

/// Why an entry was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The operation has just begun or ended.
    Executor,
    /// A join has repeated an earlier result.
    Join,
    Other,
}

impl Origin {
    /// Returns the origin of an entry.
    pub(crate) fn of(document: &Document, entry: Element) -> Origin {
        match OperationEntry::new(document, entry).origin() {
            Some(STORED | STORED_BY_3_0) => Origin::Executor,
            Some(REPEATED) => Origin::Join,
            _ => Origin::Other,
        }
    }
}

/// An operation in a history (`lrm_rsc_op`).
#[derive(Clone, Debug)]
pub(crate) struct HistoryEntry<'a> {
    /// Resource, task and interval, as in `web_monitor_10000`.
    pub(crate) operation: &'a str,
    pub(crate) resource: &'a str,
    pub(crate) task: Task,
    /// The interval in milliseconds; 0 if the operation runs once.
    pub(crate) interval: u32,
    pub(crate) key: TransitionKey,
    pub(crate) status: ExecStatus,
    /// The exit code. A degraded result has the code of the healthy one.
    pub(crate) code: i32,
    /// The executor's call id; -1 if the operation is pending, or the DC has given it up.
    pub(crate) call: i32,
    pub(crate) migration_target: Option<&'a str>,
    pub(crate) origin: Origin,
}

impl<'a> HistoryEntry<'a> {
    /// Reads an entry. Returns `None` if it is incomplete.
    pub(crate) fn read(document: &'a Document, element: Element) -> Option<HistoryEntry<'a>> {
        let entry = OperationEntry::new(document, element);

        let operation = entry.key()?;
        let (resource, task, interval) = split_operation_key(operation)?;
        let task = Task::of(task);
        Some(HistoryEntry {
            key: TransitionKey::parse(entry.transition_key()?)?,
            status: ExecStatus::of(entry.status()?),
            // Upstream's `process_graph_event()` has these defaults, so a result without an exit code is a failure.
            code: match entry.code().unwrap_or(-1) {
                ocf::DEGRADED => ocf::OK,
                ocf::DEGRADED_PROMOTED => ocf::PROMOTED,
                code => code,
            },
            call: entry.call().unwrap_or(-1),
            migration_target: if task == Task::MigrateTo { entry.migration_target() } else { None },
            origin: Origin::of(document, element),
            operation,
            resource,
            task,
            interval,
        })
    }

    pub(crate) fn is_pending(&self) -> bool {
        self.status == ExecStatus::Pending
    }

    /// Returns whether the exit code differs from the one that the transition key expects.
    pub(crate) fn has_failed(&self) -> bool {
        self.code != self.key.expected_code
    }

    /// Returns whether this is a probe that has failed without finding out anything.
    pub(crate) fn is_inconclusive(&self) -> bool {
        let is_active = matches!(self.code, ocf::OK | ocf::PROMOTED | ocf::FAILED_PROMOTED);
        self.task == Task::Monitor && !is_active && !self.has_found_nothing()
    }

    /// Returns whether this is a probe that shows its resource as stopped. Upstream also concludes that where it cannot run.
    pub(crate) fn has_found_nothing(&self) -> bool {
        self.task == Task::Monitor
            && matches!(self.code, ocf::NOT_RUNNING | ocf::NOT_INSTALLED | ocf::INVALID_PARAMETER)
    }

    /// Compares two entries of one history in time.
    pub(crate) fn compare(&self, other: &HistoryEntry) -> std::cmp::Ordering {
        // An operation without a call id is later than all that have one.
        let call = |entry: &HistoryEntry| u32::try_from(entry.call).unwrap_or(u32::MAX);
        let transitions = self.key.compare_transitions(&other.key).filter(|order| order.is_ne());
        transitions.unwrap_or_else(|| call(self).cmp(&call(other)))
    }
}

/// The one-time operations in a document, by node and resource.
#[derive(Debug, Default)]
pub(crate) struct Histories<'a>(BTreeMap<NodeName, BTreeMap<&'a str, Vec<HistoryEntry<'a>>>>);

impl<'a> Histories<'a> {
    /// Reads all histories in a CIB.
    pub(crate) fn of_cib(cib: &'a Document) -> Histories<'a> {
        Histories::of_nodes(cib, |_| true)
    }

    /// Reads the histories of the nodes whose names match.
    pub(crate) fn of_nodes(cib: &'a Document, is_meant: impl Fn(&str) -> bool) -> Histories<'a> {
        let mut histories = Histories::default();
        for state in NodeState::all_in(cib) {
            if let Some(node) = state.name().filter(|node| is_meant(node)) {
                histories.add(node, cib, OperationEntry::all_below(cib, state.element()).map(OperationEntry::element));
            }
        }
        histories
    }

    /// Reads the entries that a patchset creates or changes. It names nodes by their ids, and a remote node's id is its name.
    pub(crate) fn of_change(notification: &'a Document, findings: &[Found], peers: &Peers) -> Histories<'a> {
        let mut histories = Histories::default();
        for (element, id) in findings.iter().flat_map(Found::results) {
            histories.add(peers.name_of(id).unwrap_or(id), notification, [element].into_iter());
        }
        histories
    }

    fn add(&mut self, node: &str, document: &'a Document, elements: impl Iterator<Item = Element>) {
        let of_node = self.0.entry(node.into()).or_default();
        for entry in elements.filter_map(|element| HistoryEntry::read(document, element)) {
            if entry.interval == 0 {
                of_node.entry(entry.resource).or_default().push(entry);
            }
        }
    }

    /// Returns the entries of a resource on a node, in no particular order.
    pub(crate) fn get(&self, node: &NodeName, resource: &str) -> &[HistoryEntry<'a>] {
        self.0.get(node).and_then(|of_node| of_node.get(resource)).map_or(&[], Vec::as_slice)
    }

    /// Returns each history with its node.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&NodeName, &[HistoryEntry<'a>])> {
        self.0.iter().flat_map(|(node, of_node)| of_node.values().map(move |entries| (node, entries.as_slice())))
    }
}
