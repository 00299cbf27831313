//! The history: all operations that a fencer knows, those that run included.
//!
//! Replaces the table and its bound in `fenced_history.c` (2.1.5).

use super::op::Operation;
use crate::Now;
use core_messages::fencer::Fencing;
use std::collections::BTreeMap;

/// Maximum number of operations. Beyond it, the oldest ended operations are dropped until half of it is left.
pub(crate) const OPERATIONS_MAX: usize = 500;

/// All operations by their ids.
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    operations: BTreeMap<String, Operation>,
    last_number: u64,
}

impl History {
    pub(crate) fn get(&self, id: &str) -> Option<&Operation> {
        self.operations.get(id)
    }

    pub(crate) fn get_mut(&mut self, id: &str) -> Option<&mut Operation> {
        self.operations.get_mut(id)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Operation> {
        self.operations.values()
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Operation> {
        self.operations.values_mut()
    }

    /// Returns the ids of the operations that match `is_wanted`, in the order in which this fencer learned of them.
    pub(crate) fn ids(&self, is_wanted: impl Fn(&Operation) -> bool) -> Vec<String> {
        let mut found: Vec<&Operation> = self.iter().filter(|operation| is_wanted(operation)).collect();
        found.sort_by_key(|operation| operation.number);
        found.into_iter().map(|operation| operation.fencing.id.clone()).collect()
    }

    /// Returns the id for a new operation: a random UUID.
    pub(crate) fn new_id(&self, now: Now) -> String {
        let random = now.random ^ u128::from(self.last_number);
        let text = format!("{:032x}", random & !(0xf << 76 | 0x3 << 62) | 0x4 << 76 | 0x2 << 62);
        [&text[..8], &text[8..12], &text[12..16], &text[16..20], &text[20..]].join("-")
    }

    /// Returns whether too many operations have not ended to accept another one.
    pub(crate) fn is_full(&self) -> bool {
        self.operations.len() >= OPERATIONS_MAX
            && self.iter().filter(|operation| !operation.has_ended()).count() >= OPERATIONS_MAX
    }

    /// Adds an operation in the stage `Remote` and returns it; one with the same id stays as it is. Drops old
    /// operations if there are too many.
    pub(crate) fn add(&mut self, fencing: Fencing) -> &mut Operation {
        if self.operations.len() >= OPERATIONS_MAX {
            self.trim();
        }
        self.last_number += 1;
        let operation = Operation::remote(fencing, self.last_number);
        self.operations.entry(operation.fencing.id.clone()).or_insert(operation)
    }

    pub(crate) fn remove(&mut self, id: &str) -> Option<Operation> {
        self.operations.remove(id)
    }

    /// Removes the ended operations with this target, or all ended ones for `None`.
    pub(crate) fn remove_ended(&mut self, target: Option<&str>) {
        let is_meant = |operation: &Operation| target.is_none_or(|target| operation.has_target(target));
        self.operations.retain(|_, operation| !(operation.has_ended() && is_meant(operation)));
    }

    /// Removes the oldest ended operations until half of [`OPERATIONS_MAX`] is left, or no ended one.
    fn trim(&mut self) {
        let mut ended: Vec<&Operation> = self.iter().filter(|operation| operation.has_ended()).collect();
        ended.sort_by_key(|operation| (operation.ended.order(), operation.number));
        let excess = (self.operations.len() - OPERATIONS_MAX / 2).min(ended.len());
        let oldest: Vec<String> = ended[..excess].iter().map(|operation| operation.fencing.id.clone()).collect();
        for id in oldest {
            self.operations.remove(&id);
        }
    }
}
