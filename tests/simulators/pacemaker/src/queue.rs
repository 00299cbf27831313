//! Events in the order of their virtual time.

use std::{collections::BTreeMap, time::Duration};

/// The events to come. Some belong to a channel (`L`), on which none overtakes another.
#[derive(Clone)]
pub(crate) struct Queue<E, L> {
    pub(crate) now: Duration,
    events: BTreeMap<(Duration, u64), E>,
    /// Time of the last event on each channel.
    last: BTreeMap<L, Duration>,
    count: u64,
}

impl<E, L> Default for Queue<E, L> {
    fn default() -> Queue<E, L> {
        Queue { now: Duration::ZERO, events: BTreeMap::new(), last: BTreeMap::new(), count: 0 }
    }
}

impl<E, L: Ord> Queue<E, L> {
    /// Schedules an event for `delay` after the current time. Events for the same time keep their order.
    pub(crate) fn add(&mut self, delay: Duration, event: E) {
        self.insert(self.now + delay, event);
    }

    /// Schedules an event for `delay` after the current time, but not before any earlier event on the same channel.
    pub(crate) fn add_in_order(&mut self, channel: L, delay: Duration, event: E) {
        let last = self.last.entry(channel).or_default();
        *last = (*last).max(self.now + delay);
        let at = *last;
        self.insert(at, event);
    }

    /// Schedules an event for the absolute time `at`, after all others for that time.
    fn insert(&mut self, at: Duration, event: E) {
        self.count += 1;
        self.events.insert((at, self.count), event);
    }

    /// Removes the events for which `keep` returns false.
    pub(crate) fn retain(&mut self, keep: impl Fn(&E) -> bool) {
        self.events.retain(|_, event| keep(event));
    }

    /// Returns the time of the next event, or `until` if that is earlier.
    pub(crate) fn next_time(&self, until: Duration) -> Duration {
        self.events.first_key_value().map_or(until, |((at, _), _)| until.min(*at))
    }

    /// Removes and returns the next event, and moves the clock to its time. If none is due by `until`, moves the clock
    /// to `until` and returns `None`.
    pub(crate) fn next(&mut self, until: Duration) -> Option<E> {
        let at = self.events.first_key_value().map(|((at, _), _)| *at).filter(|at| *at <= until);
        self.now = at.unwrap_or(until);
        at?;
        self.events.pop_first().map(|(_, event)| event)
    }
}
