//! Finds out from the history of all nodes where resources are active, in which role, and what failed.

mod entry;
mod expiry;
mod migration;
mod orphan;
mod outcome;
mod replay;

pub use entry::{History, HistoryEntry};
pub use expiry::PARAMETER_CHANGE;

use crate::{NodeId, Role, RscFlags, RscId, Status, Task};
use core_types::leading_integer;
use core_xml::NodeId as Element;
use replay::Replay;
use std::collections::HashMap;

/// Histories by name of the node and id of the resource.
pub(crate) type Histories = HashMap<String, HashMap<String, Vec<Element>>>;

/// A failed operation, as users see it.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The operation.
    pub entry: HistoryEntry,
    /// The node on which it ran.
    pub node: NodeId,
    /// The resource.
    pub rsc: RscId,
}

impl Status {
    /// Reads the section `status` of the CIB (`unpack_status()`).
    pub(crate) fn unpack_status(&mut self) {
        let input = self.input.clone();
        let cib = &input.cib;
        let Some(section) = cib.child(cib.root(), Some("status")) else { return };
        for element in cib.elements(section) {
            match cib.name(element) {
                Some("tickets") => self.unpack_ticket_states(element),
                Some("node_state") => self.unpack_node_state(element),
                _ => {}
            }
        }
        // a guest's history only counts once the history of its host shows that it runs
        while self.unpack_histories(section, false) {}
        while self.unpack_histories(section, true) {}
        for container in std::mem::take(&mut self.containers_to_stop).into_iter().rev() {
            if let Some(node) = self.current_node(container) {
                self.demand(container, Task::Stop, 0, node, false);
            }
        }
        for node in self.node_order.clone() {
            if !self.is_guest_or_remote(node) {
                continue;
            }
            if let Some(connection) = self[node].connection.filter(|_| self[node].shutdown) {
                self[connection].next_role = Role::Stopped;
            }
            if !self[node].is_unpacked {
                self.update_remote_node(node);
            }
        }
    }

    /// Reads the unread histories of nodes whose state is known (`unpack_node_history()`). `is_last` says that no
    /// further connection will turn out to be started. Returns whether there were any.
    fn unpack_histories(&mut self, section: Element, is_last: bool) -> bool {
        let input = self.input.clone();
        let cib = &input.cib;
        let mut found = false;
        for state in cib.elements(section).filter(|state| cib.is_named(*state, "node_state")) {
            let (Some(id), Some(name)) = (cib.id(state), cib.attribute(state, "uname")) else { continue };
            let Some(node) = self.find_node_any(id, name) else { continue };
            if self[node].is_unpacked || !self.is_history_ready(node, is_last) {
                continue;
            }
            if self.is_guest_or_remote(node) {
                self.update_remote_node(node);
                self.unpack_remote_attributes(node, state);
            }
            self[node].is_unpacked = true;
            self.unpack_history(node, state);
            found = true;
        }
        found
    }

    /// Returns whether a node's history can be read now. A guest needs its container and connection started, a remote
    /// node its connection, or at last `shutdown-lock`. A cluster node must be online, unless fencing or `shutdown-lock`
    /// is enabled. With fencing, all are read at last.
    fn is_history_ready(&self, node: NodeId, is_last: bool) -> bool {
        let is_started = |rsc: Option<RscId>| rsc.is_some_and(|rsc| self[rsc].role == Role::Started);
        let connection = self[node].connection;
        if is_last && self.options.fencing_enabled {
            true
        } else if let Some(container) = self.guest_container(node) {
            is_started(connection) && is_started(Some(container))
        } else if self.is_remote(node) {
            is_started(connection) || (is_last && connection.is_some() && self.options.shutdown_lock)
        } else {
            self.options.fencing_enabled || self.options.shutdown_lock || self[node].online
        }
    }

    /// Reads the history of a node (`unpack_node_lrm()`).
    fn unpack_history(&mut self, node: NodeId, state: Element) {
        let input = self.input.clone();
        let cib = &input.cib;
        let lists = cib.child(state, Some("lrm")).and_then(|lrm| cib.child(lrm, Some("lrm_resources")));
        let Some(list) = lists else { return };
        let resources: Vec<Element> = cib.elements(list).filter(|rsc| cib.is_named(*rsc, "lrm_resource")).collect();
        let mut has_filler = false;
        for element in &resources {
            let rsc = self.unpack_resource_history(node, *element);
            has_filler |= rsc.is_some_and(|rsc| self[rsc].is(RscFlags::ORPHAN_IN_CONTAINER));
        }
        if has_filler {
            self.link_orphan_fillers(&resources);
        }
    }

    /// Replays the history of a resource on a node and applies the result (`unpack_lrm_resource()`). Creates an orphan
    /// for a resource that is not configured. Returns the resource, or `None` if the history was skipped.
    fn unpack_resource_history(&mut self, node: NodeId, element: Element) -> Option<RscId> {
        let input = self.input.clone();
        let id = input.cib.id(element)?;
        let history = History::read(&input, element);
        if history.entries.is_empty() && !self.options.shutdown_lock {
            return None;
        }
        let rsc = match self.find_recorded_resource(node, id) {
            Some(found) => found,
            None if history.entries.is_empty() => return None,
            None => self.create_orphan(id, element)?,
        };
        if self.options.shutdown_lock {
            self.unpack_lock(rsc, node, element);
        }
        let old_role = std::mem::take(&mut self[rsc].role);
        let mut replay = Replay::new(rsc, node);
        for entry in &history.entries {
            replay.apply(self, entry);
        }
        self.resume_recurring_operations(rsc, node, &history);
        self.apply_outcome(rsc, node, replay.on_fail);
        if let Some(role) = self[rsc].target_role
            && (self[rsc].next_role == Role::Unknown || role < self[rsc].next_role)
        {
            self[rsc].next_role = role;
        }
        self[rsc].role = self[rsc].role.max(old_role);
        Some(rsc)
    }

    /// Reads a lock of a resource to a node that shut down (`unpack_shutdown_lock()`). If the lock has expired,
    /// requires that the resource's history there is deleted.
    fn unpack_lock(&mut self, rsc: RscId, node: NodeId, element: Element) {
        let text = self.input.cib.attribute(element, "shutdown-lock");
        let Some(time) = text.and_then(leading_integer).map(|(time, _)| time).filter(|time| *time != 0) else { return };
        let limit = self.options.shutdown_lock_limit;
        if limit > 0 && self.input.now.timestamp() > time + limit {
            self.demand(rsc, Task::DeleteHistory, 0, node, false);
        } else {
            self[rsc].lock = Some((node, time));
        }
    }

    /// Queues an optional action for each recurring operation since the resource's last start or stop
    /// (`process_recurring()`). Skips pending operations and offline nodes.
    fn resume_recurring_operations(&mut self, rsc: RscId, node: NodeId, history: &History) {
        if !self[node].online {
            return;
        }
        let after_stop = if history.is_stopped() { history.last_stop.map_or(0, |stop| stop + 1) } else { 0 };
        let first = after_stop.max(history.start.unwrap_or(0));
        for entry in &history.entries[first.min(history.entries.len())..] {
            if entry.interval > 0 && entry.status != PENDING {
                self.demand(rsc, entry.task.clone(), entry.interval, node, true);
            }
        }
    }

    /// Returns the histories of all resources by node and id. They are only searched for migrations and blocking failures.
    fn find_histories(&self) -> Histories {
        let cib = &self.input.cib;
        let mut found = Histories::new();
        let states = cib.child(cib.root(), Some("status")).into_iter().flat_map(|section| cib.elements(section));
        for state in states.filter(|state| cib.is_named(*state, "node_state")) {
            let Some(name) = cib.attribute(state, "uname") else { continue };
            let of_node = found.entry(name.to_owned()).or_default();
            let lists = cib.elements(state).flat_map(|lrm| cib.elements(lrm)).flat_map(|list| cib.elements(list));
            for rsc in lists.filter(|rsc| cib.is_named(*rsc, "lrm_resource")) {
                if let Some(id) = cib.id(rsc) {
                    of_node.entry(id.to_owned()).or_default().push(rsc);
                }
            }
        }
        found
    }

    /// Returns the histories of all resources on a node (`lrm_resource`) in document order.
    #[must_use]
    pub fn recorded_resources(&self, node: NodeId) -> Vec<Element> {
        let cib = &self.input.cib;
        let is_node = |state: &Element| cib.attribute(*state, "uname") == Some(self[node].name.as_str());
        let section = cib.child(cib.root(), Some("status"));
        let state = section.and_then(|section| cib.elements(section).find(is_node));
        let list = state.and_then(|state| cib.child(cib.child(state, Some("lrm"))?, Some("lrm_resources")));
        list.map_or_else(Vec::new, |list| {
            cib.elements(list).filter(|entry| cib.is_named(*entry, "lrm_resource")).collect()
        })
    }

    /// Returns the recorded operations of a resource on a node in document order.
    pub(crate) fn recorded_operations(&self, node: &str, rsc: &str) -> Vec<HistoryEntry> {
        let input = &self.input;
        let histories = self.histories.get_or_init(|| self.find_histories());
        let elements = histories.get(node).and_then(|of_node| of_node.get(rsc));
        let operations = elements.into_iter().flatten().flat_map(|element| input.cib.elements(*element));
        operations
            .filter(|operation| input.cib.is_named(*operation, "lrm_rsc_op"))
            .filter_map(|operation| HistoryEntry::read(input, operation))
            .collect()
    }

    /// Adds an operation to [`Status::failures`], unless its node is offline or already has a failure with the same key
    /// (`record_failed_op()`).
    pub(crate) fn record_failure(&mut self, rsc: RscId, node: NodeId, entry: &HistoryEntry) {
        let input = self.input.clone();
        // old entries have no key and count as the same operation
        let key = |entry: &HistoryEntry| {
            input.cib.attribute(entry.element, "operation_key").map_or_else(String::new, str::to_ascii_lowercase)
        };
        let is_known = self.failures.iter().any(|known| known.node == node && key(&known.entry) == key(entry));
        if self[node].online && !is_known {
            self.failures.push(Failure { entry: entry.clone(), node, rsc });
        }
    }
}

/// Status of an operation that has not ended.
const PENDING: i32 = core_agents::ExecStatus::Pending as i32;
