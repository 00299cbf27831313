//! Keeps the state of a client's connection: its map, iterations and trackers.

use crate::cmap::track::Tracker;
use crate::service::Transport;
use core_corosync_config::map::{Map, Type};
use core_types::CsError;
use std::collections::BTreeMap;

/// Maximum number of open iterations of a client.
pub const ITERATORS_MAX: usize = 4096;
/// Maximum number of trackers of a client.
pub const TRACKERS_MAX: usize = 4096;

/// The map that a client uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum MapKind {
    #[default]
    Icmap,
    Stats,
}

#[derive(Debug, Default)]
pub(crate) struct Connection {
    pub(crate) map_kind: MapKind,
    last_handle: u64,
    iterators: BTreeMap<u64, Iteration>,
    /// Trackers by handle. Newer trackers have higher handles.
    pub(crate) trackers: BTreeMap<u64, Tracker>,
}

/// An iteration through a map that may change meanwhile.
#[derive(Debug)]
pub(crate) enum Iteration {
    /// Keys of the configuration map with a prefix, after the last returned one.
    Icmap { prefix: String, last: Option<String> },
    /// Keys of the statistics map with a prefix, before the first request.
    Stats { prefix: String },
    /// The remaining keys of the statistics map.
    Keys(std::vec::IntoIter<String>),
    /// There are no more keys.
    Done,
}

/// A key, the length of its value in the client's format, and its type.
pub(crate) type Entry = (String, usize, Type);

impl Connection {
    /// Allocates a handle for an iterator or tracker. Handles start at 1 and are not reused.
    fn next_handle(&mut self) -> u64 {
        self.last_handle += 1;
        self.last_handle
    }

    /// Returns whether the client has an iterator or a tracker, so that it cannot switch to the other map.
    pub(crate) fn is_busy(&self) -> bool {
        !self.iterators.is_empty() || !self.trackers.is_empty()
    }

    /// Starts an iteration over the keys with a prefix and returns its handle. Returns `CS_ERR_NO_MEMORY` if the client
    /// has [`ITERATORS_MAX`].
    pub(crate) fn add_iterator(&mut self, prefix: String) -> Result<u64, CsError> {
        if self.iterators.len() >= ITERATORS_MAX {
            return Err(CsError::NoMemory);
        }
        let handle = self.next_handle();
        let iteration = match self.map_kind {
            MapKind::Icmap => Iteration::Icmap { prefix, last: None },
            MapKind::Stats => Iteration::Stats { prefix },
        };
        self.iterators.insert(handle, iteration);
        Ok(handle)
    }

    /// Returns an open iteration, or `CS_ERR_BAD_HANDLE`.
    pub(crate) fn iterator(&mut self, handle: u64) -> Result<&mut Iteration, CsError> {
        self.iterators.get_mut(&handle).ok_or(CsError::BadHandle)
    }

    /// Ends an iteration. Returns `CS_ERR_BAD_HANDLE` if there is none with this handle.
    pub(crate) fn remove_iterator(&mut self, handle: u64) -> Result<(), CsError> {
        self.iterators.remove(&handle).map(|_| ()).ok_or(CsError::BadHandle)
    }

    /// Stores a tracker and returns its handle. Returns `CS_ERR_NO_MEMORY` if the client has [`TRACKERS_MAX`].
    pub(crate) fn add_tracker(&mut self, tracker: Tracker) -> Result<u64, CsError> {
        if self.trackers.len() >= TRACKERS_MAX {
            return Err(CsError::NoMemory);
        }
        let handle = self.next_handle();
        self.trackers.insert(handle, tracker);
        Ok(handle)
    }

    /// Removes and returns a tracker. Returns `CS_ERR_BAD_HANDLE` if there is none with this handle.
    pub(crate) fn remove_tracker(&mut self, handle: u64) -> Result<Tracker, CsError> {
        self.trackers.remove(&handle).ok_or(CsError::BadHandle)
    }
}

impl Iteration {
    /// Returns the next key of the configuration map. Returns `None` at the end and for iterations of the other map.
    pub(crate) fn next_in_map(&mut self, map: &Map) -> Option<Entry> {
        let Iteration::Icmap { prefix, last } = self else { return None };
        let next = match last {
            Some(last) => map.next_after(last, prefix),
            None => map.iter(prefix).next(),
        };
        let entry = next.map(|(key, value)| (key.to_owned(), value.client_len(), value.kind()));
        match &entry {
            Some((key, ..)) => *last = Some(key.clone()),
            None => *self = Iteration::Done,
        }
        entry
    }

    /// Returns the next key of the statistics map. Returns `None` at the end and for iterations of the other map. Like
    /// the reference, returns 0 as a string's length.
    pub(crate) fn next_in_stats(&mut self, transport: &dyn Transport) -> Option<Entry> {
        if let Iteration::Stats { prefix } = self {
            let mut keys = transport.stats_keys();
            keys.retain(|key| key.starts_with(prefix.as_str()));
            keys.sort_unstable();
            *self = Iteration::Keys(keys.into_iter());
        }
        let Iteration::Keys(keys) = self else { return None };
        let entry = keys.find_map(|key| transport.stats(&key).map(|value| (key, value)));
        entry.map(|(key, value)| match value.kind() {
            Type::String => (key, 0, Type::String),
            kind => (key, value.client_len(), kind),
        })
    }
}
