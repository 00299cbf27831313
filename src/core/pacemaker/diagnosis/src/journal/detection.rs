//! Knows for how long a failure can have gone unnoticed. A monitor's interval only limits that while the monitor runs, which it
//! does not in maintenance or while it is disabled.

use super::{Fact, Millis, Operation, Place, events::node_name};
use core_cib_model::patchset::{Change, ChangeKind, NodePart};
use core_status::{Task, split_operation_key};
use core_xml::Document;
use std::collections::BTreeMap;

/// For each instance, the last time at which it is known to have worked without a monitor that still runs.
#[derive(Clone, Debug, Default)]
pub(super) struct DetectionDelays(BTreeMap<Place, Millis>);

impl DetectionDelays {
    /// Takes note of a start or promotion, and forgets a removed resource.
    pub(super) fn handle_fact(&mut self, fact: &Fact, now: Millis) {
        match fact {
            Fact::RoleGain { place, is_found: false, .. } => drop(self.0.insert(place.clone(), now)),
            Fact::Removal(resource) => self.0.retain(|place, _| place.resource != *resource),
            _ => {}
        }
    }

    /// Takes note of the monitors that a patchset cancels.
    pub(super) fn handle_change(&mut self, patchset: &Document, cib: &Document, now: Millis) {
        for change in Change::all_in(patchset, patchset.root()) {
            if change.kind == ChangeKind::Delete
                && let Some(node) = change.place().node()
                && let Some(NodePart::Resource { entry: Some(entry), .. }) = change.place().part()
                && let Some((resource, "monitor", interval @ 1..)) = split_operation_key(entry)
            {
                let place = Place { resource: resource.to_owned(), node: node_name(cib, node).to_owned() };
                let last = self.0.entry(place).or_default();
                *last = (now - Millis::from(interval)).max(*last);
            }
        }
    }

    /// Returns for how long an instance can have been down before an operation failed, or `None` if nothing limits that.
    pub(super) fn unnoticed(&self, operation: &Operation, now: Millis) -> Option<Millis> {
        if operation.task_name() == "probe" || !operation.is_fresh(now) {
            return None;
        }

        let took = operation.took_max.unwrap_or(operation.took);
        if operation.task == Task::Monitor && !operation.has_run_before {
            return self.0.get(&operation.place()).map(|since| (now - since).max(0) + took);
        }

        // A repetition has a queue time only if the exit of its service has caused it (`monitor-on-exit`). Its duration is then
        // the real one, even if it is 0.
        if operation.interval > 0 && operation.queued > 0 {
            return Some(operation.queued + operation.took);
        }
        Some(Millis::from(operation.interval) + took)
    }
}
