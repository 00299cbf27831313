//! Values of the local node that are in the CIB only.
//!
//! Another partition may have kept them since before the node's start. Those are removed. Values that a client has written to
//! the CIB itself stay, as `crm_attribute` does while the attribute daemon is away.

use std::{collections::BTreeSet, time::Duration};

/// Time in which the table gets a value that is in the CIB already. Longer than a merge of partitions takes.
const DELAY: Duration = Duration::from_secs(5);
/// Maximum total length of the names that clients have written, in bytes. Beyond it, no value is removed.
const DIRECT_MAX: usize = 1 << 20;

/// The values to remove, and those to keep.
#[derive(Clone, Debug, Default)]
pub(crate) struct Strays {
    /// Names of the values to remove, and when.
    found: Option<(Duration, Vec<String>)>,
    /// Names that clients have written to the CIB themselves.
    direct: BTreeSet<String>,
    /// Total length of these names, in bytes.
    direct_size: usize,
}

impl Strays {
    /// Records that a client has written an attribute to the CIB.
    pub(crate) fn keep(&mut self, name: &str) {
        if self.direct_size <= DIRECT_MAX && self.direct.insert(name.to_owned()) {
            self.direct_size += name.len();
        }
    }

    /// Sets the names that the CIB has and the table lacks.
    pub(crate) fn set(&mut self, names: Vec<String>, now: Duration) {
        let due = self.deadline().unwrap_or(now + DELAY);
        self.found = (!names.is_empty()).then_some((due, names));
    }

    /// Returns when to call [`Strays::take_due`].
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.found.as_ref().map(|(due, _)| *due)
    }

    /// Returns the names to remove now.
    pub(crate) fn take_due(&mut self, now: Duration) -> Vec<String> {
        let mut names = self.found.take_if(|(due, _)| *due <= now).map_or_default(|(_, names)| names);
        names.retain(|name| self.direct_size <= DIRECT_MAX && !self.direct.contains(name));
        names
    }
}
