//! Events in the order of their virtual time.

use std::{collections::BTreeMap, time::Duration};

/// The events to come. Some are on a line, on which none overtakes another one.
pub(crate) struct Queue<E, L> {
    pub(crate) now: Duration,
    events: BTreeMap<(Duration, u64), E>,
    /// Time of the last event on each line.
    last: BTreeMap<L, Duration>,
    count: u64,
}

impl<E, L> Default for Queue<E, L> {
    fn default() -> Queue<E, L> {
        Queue { now: Duration::ZERO, events: BTreeMap::new(), last: BTreeMap::new(), count: 0 }
    }
}

impl<E, L: Ord> Queue<E, L> {
    pub(crate) fn add(&mut self, delay: Duration, event: E) {
        self.insert(self.now + delay, event);
    }

    /// Adds an event that happens after all earlier ones on its line.
    pub(crate) fn add_on(&mut self, line: L, delay: Duration, event: E) {
        let last = self.last.entry(line).or_default();
        *last = (*last).max(self.now + delay);
        let at = *last;
        self.insert(at, event);
    }

    fn insert(&mut self, at: Duration, event: E) {
        self.count += 1;
        self.events.insert((at, self.count), event);
    }

    /// Removes events that will not happen.
    pub(crate) fn retain(&mut self, keep: impl Fn(&E) -> bool) {
        self.events.retain(|_, event| keep(event));
    }

    /// Returns the time of the next event, or `until` if that is earlier.
    pub(crate) fn next_time(&self, until: Duration) -> Duration {
        self.events.first_key_value().map_or(until, |((at, _), _)| until.min(*at))
    }

    /// Returns the next event, unless it is later than `until`. The clock moves to its time.
    pub(crate) fn next(&mut self, until: Duration) -> Option<E> {
        let at = self.events.first_key_value().map(|((at, _), _)| *at).filter(|at| *at <= until);
        self.now = at.unwrap_or(until);
        at?;
        self.events.pop_first().map(|(_, event)| event)
    }
}
