//! Implements the statistics map for clients. Only `stats.clear.*` is writable. Tracked values are polled every 1.5
//! seconds.

use crate::cmap::connection::{Connection, MapKind};
use crate::cmap::track::{Tracker, notify};
use crate::service::{Host, Request};
use core_corosync_config::map::Value;
use core_corosync_messages::cmap::track;
use core_types::{ConnId, CsError, MILLIS, Nanos};
use std::collections::BTreeMap;

/// The interval at which tracked values are polled.
pub(crate) const INTERVAL: Nanos = 1500 * MILLIS;
/// The key of the service's only timer.
pub(crate) const TIMER: u32 = 0;

/// The prefix of keys that are not reported when they appear or vanish.
const UNTRACKED: &str = "stats.schedmiss";
const CLEAR: &str = "stats.clear.";

/// The prefixes of keys that clear statistics, and the names for [`Request::ClearStats`].
const CLEARS: [(&str, &[&str]); 5] = [
    ("stats.clear.knet", &["knet"]),
    ("stats.clear.ipc", &["ipc"]),
    ("stats.clear.totem", &["totem"]),
    ("stats.clear.schedmiss", &["schedmiss"]),
    ("stats.clear.all", &["knet", "totem", "ipc", "schedmiss"]),
];

/// The keys with their positions in the statistics map and their values.
type Keys = BTreeMap<String, (usize, Value)>;

/// The keys and values at the last poll, for trackers of new and vanished keys. Empty if there are no such trackers.
#[derive(Debug, Default)]
pub(crate) struct KnownKeys {
    keys: Keys,
    armed: bool,
}

/// Returns whether clients may not write this key.
pub(crate) fn is_read_only(key: &str) -> bool {
    !key.starts_with(CLEAR)
}

/// Clears the statistics that a key `stats.clear.*` names. Returns `CS_ERR_NOT_SUPPORTED` for other keys.
pub(crate) fn set(host: &mut dyn Host, key: &str) -> Result<(), CsError> {
    let (_, what) = CLEARS.iter().find(|(name, _)| key.starts_with(name)).ok_or(CsError::NotSupported)?;
    for what in *what {
        host.request(Request::ClearStats(what));
    }
    Ok(())
}

/// Checks a tracker's flags. With a prefix, clients can only track new and vanished keys, and only both together.
pub(crate) fn check_tracker(track_type: i32) -> Result<(), CsError> {
    let both = track::ADD | track::DELETE;
    if track_type & track::PREFIX != 0 && track_type & both != both {
        return Err(CsError::NotSupported);
    }
    Ok(())
}

impl KnownKeys {
    /// Starts the poll timer unless it runs. For the first tracker of new or vanished keys, records the current keys.
    pub(crate) fn tracker_added(&mut self, host: &mut dyn Host, tracker: &Tracker) {
        if tracker.track_type & (track::ADD | track::DELETE) != 0 && self.keys.is_empty() {
            self.keys = read_all(host);
        }
        if !self.armed {
            self.armed = true;
            host.arm(TIMER, INTERVAL);
        }
    }

    /// Polls for changes and notifies the trackers. Arms the timer again as long as there are trackers.
    pub(crate) fn poll(&mut self, host: &mut dyn Host, connections: &mut BTreeMap<ConnId, Connection>) {
        let mut tracking = false;
        let mut tracking_keys = false;
        for (&conn, connection) in
            connections.iter_mut().filter(|(_, connection)| connection.map_kind == MapKind::Stats)
        {
            // newest first, like the reference
            for tracker in connection.trackers.values_mut().rev() {
                tracking = true;
                tracking_keys |= tracker.track_type & (track::ADD | track::DELETE) != 0;
                notify_value(host, conn, tracker);
            }
        }
        if tracking_keys {
            self.notify_keys(host, connections);
        } else {
            self.keys.clear();
        }
        self.armed = tracking;
        if tracking {
            host.arm(TIMER, INTERVAL);
        }
    }

    /// Checks for new and vanished keys and notifies their trackers, if there are any.
    pub(crate) fn notify_keys(&mut self, host: &mut dyn Host, connections: &BTreeMap<ConnId, Connection>) {
        if self.keys.is_empty() {
            return;
        }
        let now = read_all(host);
        let vanished = self.keys.iter().filter(|(key, _)| !now.contains_key(*key)).map(|entry| (track::DELETE, entry));
        let new = now.iter().filter(|(key, _)| !self.keys.contains_key(*key)).map(|entry| (track::ADD, entry));
        let mut changes: Vec<_> = vanished.chain(new).collect();
        changes.sort_by_key(|(event, (_, (position, _)))| (*event, *position));
        for (event, (key, (_, value))) in changes {
            for (&conn, connection) in
                connections.iter().filter(|(_, connection)| connection.map_kind == MapKind::Stats)
            {
                let mut trackers: Vec<_> =
                    connection.trackers.iter().filter(|(_, one)| one.wants(key, event)).collect();
                trackers.sort_by_key(|(handle, tracker)| tracker.sort_key(**handle));
                for (_, tracker) in trackers {
                    // The reference does not know the old value either and sends the same value twice.
                    notify(host, conn, tracker.instance, event, key, Some(value), Some(value));
                }
            }
        }
        self.keys = now;
    }
}

/// Notifies a tracker of a single key if the value changed, whatever events it requested. Like the reference, sends the
/// new value twice.
fn notify_value(host: &mut dyn Host, conn: ConnId, tracker: &mut Tracker) {
    let Some(key) = tracker.key.as_deref().filter(|_| tracker.track_type & track::PREFIX == 0) else { return };
    let Some(value) = host.transport().stats(key) else { return };
    let changed = match &tracker.last {
        Some(last) => *last != value,
        None => value.with_bytes(|bytes| bytes.iter().any(|&byte| byte != 0)),
    };
    if changed {
        notify(host, conn, tracker.instance, track::MODIFY, key, Some(&value), Some(&value));
        tracker.last = Some(value);
    }
}

/// Returns all current statistics, except those below [`UNTRACKED`].
fn read_all(host: &mut dyn Host) -> Keys {
    let transport = host.transport();
    let keys = transport.stats_keys().into_iter().filter(|key| !key.starts_with(UNTRACKED));
    let values = keys.enumerate().filter_map(|(at, key)| transport.stats(&key).map(|value| (key, (at, value))));
    values.collect()
}
