//! Defines trackers: which changes they are notified of, their order, and the format of events.

use crate::service::Host;
use core_corosync_config::map::{Change, Value, Watch};
use core_corosync_messages::cmap::{NotifyEvent, track};
use core_types::ConnId;
use core_types::mar::MarName;
use std::cmp::Reverse;
use zerocopy::IntoBytes;

#[derive(Debug)]
pub(crate) struct Tracker {
    /// The handle that the client chose.
    pub(crate) instance: u64,
    /// The key or prefix, or `None` for all keys.
    pub(crate) key: Option<String>,
    /// The requested events: bits of [`track`].
    pub(crate) track_type: i32,
    /// For the statistics map: the last value sent to the client.
    pub(crate) last: Option<Value>,
}

impl Tracker {
    /// Returns whether the tracker must be notified of `event` on `key`.
    pub(crate) fn wants(&self, key: &str, event: i32) -> bool {
        self.track_type & event != 0 && self.scope().is_some_and(|watch| watch.covers(key))
    }

    /// Returns the keys whose fast adjustments the tracker needs, or `None` if it tracks no modifications.
    pub(crate) fn watch(&self) -> Option<Watch> {
        self.scope().filter(|_| self.track_type & track::MODIFY != 0)
    }

    /// Returns the tracked keys. A tracker of all keys without the prefix flag tracks nothing.
    fn scope(&self) -> Option<Watch> {
        let prefix = self.track_type & track::PREFIX != 0;
        match &self.key {
            Some(key) => Some(Watch { key: key.clone(), prefix }),
            None => prefix.then(|| Watch { key: String::new(), prefix }),
        }
    }

    /// Returns a sort key for the trackers of a change. As in libqb's trie, longer names come first. With equal names,
    /// trackers of the key come first, newest first, then those of the prefix, oldest first. Trackers of all keys are
    /// last, newest first.
    pub(crate) fn sort_key(&self, handle: u64) -> (Reverse<usize>, bool, bool, u64) {
        let prefix = self.track_type & track::PREFIX != 0;
        match &self.key {
            Some(key) if prefix => (Reverse(key.len()), false, true, handle),
            Some(key) => (Reverse(key.len()), false, false, u64::MAX - handle),
            None => (Reverse(0), true, true, u64::MAX - handle),
        }
    }
}

/// Returns the type of a change: [`track::ADD`], [`track::DELETE`] or [`track::MODIFY`].
pub(crate) fn event_of(change: &Change) -> i32 {
    match (&change.old, &change.new) {
        (None, _) => track::ADD,
        (_, None) => track::DELETE,
        _ => track::MODIFY,
    }
}

/// Returns the old value for clients. Returns `None` for a new key, and after a fast adjustment, where it is unknown.
pub(crate) fn old_value_of(change: &Change) -> Option<&Value> {
    change.old.as_ref().filter(|_| change.old != change.new)
}

/// Sends an event with both values to the tracker that the client knows as `instance`. Sends nothing if the key is too
/// long.
pub(crate) fn notify(
    host: &mut dyn Host,
    conn: ConnId,
    instance: u64,
    event: i32,
    key: &str,
    new: Option<&Value>,
    old: Option<&Value>,
) {
    let Some(key) = MarName::new(key.as_bytes()) else { return };
    let ((new_kind, new), (old_kind, old)) = (encode(new), encode(old));
    let head = NotifyEvent::new(instance, key, event, (new_kind, &new), (old_kind, &old));
    host.event(conn, &[head.as_bytes(), &new, &old]);
}

/// Returns a value's type and bytes in the format for clients. A string includes its NUL. Returns type 0 and no bytes
/// for `None`.
pub(crate) fn encode(value: Option<&Value>) -> (u8, Vec<u8>) {
    let Some(value) = value else { return (0, Vec::new()) };
    let mut bytes = value.with_bytes(<[u8]>::to_vec);
    bytes.resize(value.client_len(), 0);
    (value.kind().number(), bytes)
}
