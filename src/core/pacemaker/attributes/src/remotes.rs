//! Which table has the newer values of a remote node.
//!
//! A cluster node decides about its own values when partitions merge. A remote node has no daemon that could do so. Each daemon
//! therefore counts the requests about it, and the table that has seen more of them wins. The reference's daemons send no counts.
//!
//! A new daemon's counts are too low until it has received a table. If it has seen all values of a node removed in that time, it
//! still has the newest ones.

use crate::table::key;
use core_messages::attributes::{Change, Revisions};
use std::collections::BTreeSet;

/// Maximum number of remote nodes. For further ones, the table that arrives last wins.
const REMOTES_MAX: usize = 10_000;

/// The remote nodes that a table knows.
#[derive(Clone, Debug, Default)]
pub(crate) struct Remotes {
    /// The number of requests about each one, by [`key`].
    counts: Revisions,
    /// The changes of their values by the message that is being handled.
    changes: Vec<Change>,
    /// Whether the counts have been compared with those of another table.
    has_merged: bool,
    /// The nodes whose values were all removed before that.
    emptied: BTreeSet<String>,
    /// The nodes whose values were all removed, and may still be in the CIB.
    unerased: BTreeSet<String>,
}

/// The remote nodes about which two tables differ, by [`key`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Comparison {
    /// The other table has newer values.
    pub(crate) theirs: BTreeSet<String>,
    /// The local table has newer values.
    pub(crate) ours: BTreeSet<String>,
    /// Whether a local count was raised above the other table's. No other member knows that yet.
    pub(crate) has_overtaken: bool,
}

impl Remotes {
    /// Returns whether a node is known as a remote one.
    pub(crate) fn has(&self, host: &str) -> bool {
        self.counts.contains_key(&key(host))
    }

    /// Counts a request about a node if the request or an earlier one says that it is a remote node.
    pub(crate) fn count_request(&mut self, host: &str, is_remote: bool) {
        if self.has(host) || (is_remote && self.counts.len() < REMOTES_MAX) {
            let count = self.counts.entry(key(host)).or_default();
            *count = count.saturating_add(1);
        }
    }

    /// Records that all values of a node were removed while the tables of the other nodes may still be missing.
    pub(crate) fn record_early_removal(&mut self, host: &str) {
        if !self.has_merged && self.emptied.len() < REMOTES_MAX {
            self.emptied.insert(key(host));
        }
    }

    /// Records that the CIB may still have the removed values of a node.
    pub(crate) fn record_unerased(&mut self, host: &str) {
        if self.unerased.len() < REMOTES_MAX {
            self.unerased.insert(key(host));
        }
    }

    /// Removes and returns the nodes of [`Remotes::record_unerased`].
    pub(crate) fn take_unerased(&mut self) -> BTreeSet<String> {
        std::mem::take(&mut self.unerased)
    }

    /// Records the new value of a remote node for the backup.
    pub(crate) fn record_change(&mut self, change: Change) {
        self.changes.push(change);
    }

    /// Removes and returns the recorded changes, with the counts of their nodes.
    pub(crate) fn take_changes(&mut self) -> (Vec<Change>, Revisions) {
        let changes = std::mem::take(&mut self.changes);
        let hosts = changes.iter().filter_map(|change| change.host.as_deref().map(key));
        let counts = hosts.filter_map(|host| self.counts.get(&host).map(|count| (host, *count))).collect();
        (changes, counts)
    }

    /// Forgets a node that has become a cluster node.
    pub(crate) fn remove(&mut self, host: &str) {
        self.counts.remove(&key(host));
    }

    /// Returns the counts of the chosen nodes.
    pub(crate) fn revisions(&self, is_chosen: impl Fn(&str) -> bool) -> Revisions {
        self.counts.iter().filter(|(host, _)| is_chosen(host)).map(|(host, count)| (host.clone(), *count)).collect()
    }

    /// Compares the counts with those of another table, and takes over the higher ones.
    pub(crate) fn merge(&mut self, other: &Revisions) -> Comparison {
        let count_in = |revisions: &Revisions, host: &str| revisions.get(host).copied().unwrap_or(0);
        let mut comparison = Comparison::default();
        self.has_merged = true;
        for host in std::mem::take(&mut self.emptied) {
            if let Some(count) = other.get(&host).filter(|count| **count >= count_in(&self.counts, &host)) {
                self.counts.insert(host, count.saturating_add(1));
                comparison.has_overtaken = true;
            }
        }
        let ours = self.counts.iter().filter(|(host, count)| **count > count_in(other, host));
        comparison.ours = ours.map(|(host, _)| host.clone()).collect();
        for (host, count) in other {
            if *count > count_in(&self.counts, host) && (self.has(host) || self.counts.len() < REMOTES_MAX) {
                self.counts.insert(host.clone(), *count);
                comparison.theirs.insert(host.clone());
            }
        }
        comparison
    }
}
