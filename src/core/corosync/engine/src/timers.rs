//! The timers of all services on a node, with one common deadline for the shell.

use core_types::Nanos;
use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;

/// A set of timers by key. Arming an armed timer moves it.
#[derive(Debug)]
pub(crate) struct Timers<K> {
    due: BTreeSet<(Nanos, K)>,
    armed: HashMap<K, Nanos>,
}

impl<K: Copy + Ord + Hash> Timers<K> {
    pub(crate) fn new() -> Self {
        Timers { due: BTreeSet::new(), armed: HashMap::new() }
    }

    /// Sets a timer to expire at the time `at`, in place of an earlier setting.
    pub(crate) fn arm(&mut self, key: K, at: Nanos) {
        self.disarm(key);
        self.due.insert((at, key));
        self.armed.insert(key, at);
    }

    /// Cancels a timer. Does nothing if it is not armed.
    pub(crate) fn disarm(&mut self, key: K) {
        if let Some(at) = self.armed.remove(&key) {
            self.due.remove(&(at, key));
        }
    }

    /// Returns when the next timer is due.
    pub(crate) fn next(&self) -> Option<Nanos> {
        self.due.first().map(|&(at, _)| at)
    }

    /// Removes and returns the earliest timer that is due, or `None` if none is.
    pub(crate) fn pop_expired(&mut self, now: Nanos) -> Option<K> {
        let &(at, key) = self.due.first().filter(|&&(at, _)| at <= now)?;
        self.due.remove(&(at, key));
        self.armed.remove(&key);
        Some(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_expires_once_at_its_last_time() {
        let mut timers = Timers::new();
        timers.arm('a', 10);
        timers.arm('b', 20);
        timers.arm('a', 30);
        timers.arm('c', 5);
        timers.disarm('c');
        assert_eq!(timers.next(), Some(20));
        assert_eq!(timers.pop_expired(19), None);
        assert_eq!(timers.pop_expired(40), Some('b'));
        assert_eq!(timers.pop_expired(40), Some('a'));
        assert_eq!(timers.pop_expired(40), None);
        assert_eq!(timers.next(), None);
    }
}
