//! A client of the cmap service, which holds Corosync's settings, state and statistics under dotted keys.
//!
//! Counterpart: `lib/cmap.c` (3.1.7).
//!
//! ```no_run
//! use corosync_client::{EventSource, cmap::Cmap};
//!
//! let map = Cmap::connect()?;
//! println!("cluster {:?}", map.text("totem.cluster_name"));
//!
//! map.track_prefix("runtime.members.")?;
//! for event in map.events() {
//!     let event = event?;
//!     println!("{} is now {:?}", event.key, event.new);
//! }
//! # Ok::<(), corosync_client::CsError>(())
//! ```

use crate::connection::{id_of, split};
use crate::{Connection, EventSource};
use core_corosync_messages::cmap::{
    self as wire, AdjustRequest, GetRequest, GetResponse, HandleRequest, HandleResponse, IterNextResponse, KeyRequest,
    NotifyEvent, SetMapRequest, SetRequest, TrackRequest, request,
};
use core_types::CsError;
use core_types::mar::{MarName, NAME_MAX, RequestHeader};
use core_types::text::{from_vec, to_bytes};
use std::collections::BTreeMap;
use std::ffi::{CStr, CString};
use sys_lock::{Guard, Lock};
use zerocopy::IntoBytes;

pub use core_corosync_messages::cmap::{Type, VALUE_MAX, Value, map, track};

/// Maximum length of a value that a get returns, in bytes: a string with its NUL.
pub const GET_MAX: usize = VALUE_MAX + 1;
/// The flags of a tracker that reports all kinds of change.
const EVERY_CHANGE: i32 = track::ADD | track::DELETE | track::MODIFY;

/// A connection to the cmap service. `T` is the caller's data for a tracker, which comes back with each of its events.
pub struct Cmap<T = ()> {
    connection: Connection,
    trackers: Lock<Trackers<T>>,
}

struct Trackers<T> {
    last_instance: u64,
    /// The daemon's handle and the caller's data, by instance number.
    live: BTreeMap<u64, (u64, T)>,
}

/// The result of a get.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GetResult {
    /// The value's type (`cmap_value_types_t`).
    pub kind: u8,
    /// The value's length in bytes. A string's length includes its NUL.
    pub length: usize,
    /// The value. Empty if the caller gave no room for it.
    pub value: Vec<u8>,
}

/// A key of an iteration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The key, shorter than [`NAME_MAX`].
    pub key: Vec<u8>,
    /// Its value's length, in bytes.
    pub length: usize,
    /// Its value's type.
    pub kind: u8,
}

/// A value in a [`RawEvent`]. Type 0 without bytes means that there is no value.
#[derive(Clone, Copy, Debug)]
pub struct EventValue<'a> {
    /// Its type.
    pub kind: u8,
    /// Its bytes.
    pub bytes: &'a [u8],
}

/// A change that a tracker reports, with the numbers and bytes that the daemon has sent.
#[derive(Clone, Debug)]
pub struct RawEvent<'a, T = ()> {
    /// The tracker's handle, as [`Cmap::track_add`] returned it.
    pub tracker: u64,
    /// The kind of change (`CMAP_TRACK_*`).
    pub event: i32,
    /// The key.
    pub key: CString,
    /// The value after the change.
    pub new: EventValue<'a>,
    /// The value before the change.
    pub old: EventValue<'a>,
    /// The tracker's data.
    pub data: T,
}

/// What has happened to a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// It is new.
    Added,
    /// It has another value.
    Modified,
    /// It is gone.
    Deleted,
}

/// A change that a tracker reports.
#[derive(Clone, Debug, PartialEq)]
pub struct Event<T = ()> {
    /// The tracker's handle.
    pub tracker: u64,
    /// The kind of change.
    pub change: Change,
    /// The key.
    pub key: String,
    /// The value after the change. `None` if the key was deleted, or the value is malformed.
    pub new: Option<Value>,
    /// The value before the change. `None` if the key was added, or the value is malformed.
    pub old: Option<Value>,
    /// The tracker's data.
    pub data: T,
}

impl<T> From<RawEvent<'_, T>> for Event<T> {
    fn from(event: RawEvent<'_, T>) -> Self {
        let value = |raw: EventValue<'_>| Value::from_client(raw.kind, raw.bytes).ok();
        let (change, new, old) = match event.event {
            track::ADD => (Change::Added, value(event.new), None),
            track::DELETE => (Change::Deleted, None, value(event.old)),
            _ => (Change::Modified, value(event.new), value(event.old)),
        };
        Event { tracker: event.tracker, change, key: from_vec(event.key.into_bytes()), new, old, data: event.data }
    }
}

/// Returns a key in wire format. `CS_ERR_NAME_TOO_LONG` if it has [`NAME_MAX`] bytes or more.
fn encode_key(key: &[u8]) -> Result<MarName, CsError> {
    MarName::new(key).filter(|_| key.len() < NAME_MAX).ok_or(CsError::NameTooLong)
}

impl Cmap {
    /// Connects to the local daemon.
    pub fn connect() -> Result<Self, CsError> {
        Self::connect_with_buffer(crate::REQUEST_MAX)
    }

    /// Requests an event for each change of a key. Returns the tracker's handle, for [`Cmap::track_delete`].
    pub fn track(&self, key: &str) -> Result<u64, CsError> {
        self.track_add(Some(&to_bytes(key)), EVERY_CHANGE, ())
    }

    /// Like [`Cmap::track`], for all keys that begin with a prefix.
    pub fn track_prefix(&self, prefix: &str) -> Result<u64, CsError> {
        self.track_add(Some(&to_bytes(prefix)), EVERY_CHANGE | track::PREFIX, ())
    }
}

impl<T: Clone> Cmap<T> {
    /// Connects for messages of up to `buffer` bytes, and for trackers with any data.
    pub fn connect_with_buffer(buffer: usize) -> Result<Self, CsError> {
        let connection = Connection::open(wire::SERVICE, buffer)?;
        let trackers = Lock::new(Trackers { last_instance: 0, live: BTreeMap::new() });
        Ok(Cmap { connection, trackers })
    }

    fn lock_trackers(&self) -> Guard<'_, Trackers<T>> {
        self.trackers.lock()
    }

    /// Sends a request and returns the handle in its reply.
    fn request_handle(&self, request: &[u8]) -> Result<u64, CsError> {
        Ok(self.connection.request::<HandleResponse>(request)?.handle)
    }

    /// Chooses the map ([`map`]).
    pub fn set_map(&self, map: i32) -> Result<(), CsError> {
        self.connection.command(SetMapRequest::new(map).as_bytes())
    }

    /// Sets a key.
    pub fn set_value(&self, key: &str, value: &Value) -> Result<(), CsError> {
        value.with_bytes(|bytes| self.set(&to_bytes(key), value.kind().number(), bytes))
    }

    /// Sets a key from bytes. `kind` is the value's type (`CMAP_VALUETYPE_*`).
    pub fn set(&self, key: &[u8], kind: u8, value: &[u8]) -> Result<(), CsError> {
        self.connection.try_command(&[SetRequest::new(encode_key(key)?, kind, value).as_bytes(), value])?
    }

    /// Deletes a key.
    pub fn delete(&self, key: &[u8]) -> Result<(), CsError> {
        let header = RequestHeader::new(request::DELETE, size_of::<KeyRequest>());
        self.connection.command(KeyRequest { header, key: encode_key(key)? }.as_bytes())
    }

    /// Adds to an integer key.
    pub fn adjust(&self, key: &[u8], step: i32) -> Result<(), CsError> {
        self.connection.command(AdjustRequest::new(encode_key(key)?, step).as_bytes())
    }

    /// Returns the value of a key if it has at most `room` bytes, else `CS_ERR_INVALID_PARAM`. With `room` 0, only type
    /// and length are returned.
    pub fn get(&self, key: &[u8], room: usize) -> Result<GetResult, CsError> {
        let key = encode_key(key)?;
        // no value is longer, and the reference's daemon always fills the whole requested length
        let room = room.min(GET_MAX);
        let header = RequestHeader::new(request::GET, size_of::<GetRequest>());
        let mut reply = vec![0; size_of::<GetResponse>() + room];
        let request = GetRequest { header, key, value_len: room as u64 };
        let (head, value) = split::<GetResponse>(self.connection.request_into(request.as_bytes(), &mut reply)?)?;
        let length = usize::try_from(head.value_len).map_err(|_| CsError::Library)?;
        let value = match room {
            0 => Vec::new(),
            _ => value.get(..length).ok_or(CsError::Library)?.to_vec(),
        };
        Ok(GetResult { kind: head.kind, length, value })
    }

    /// Returns the value of a key.
    pub fn value(&self, key: &str) -> Result<Value, CsError> {
        let found = self.get(&to_bytes(key), GET_MAX)?;
        // the NUL after a string of the maximum length does not count
        let bytes = found.value.get(..VALUE_MAX).unwrap_or(&found.value);
        Value::from_client(found.kind, bytes).map_err(|_| CsError::Library)
    }

    /// Returns the value of a key, or `None` if it cannot be read or is no string.
    pub fn text(&self, key: &str) -> Option<String> {
        match self.value(key) {
            Ok(Value::String(bytes)) => Some(from_vec(bytes)),
            _ => None,
        }
    }

    /// Returns the value of a key, or `None` if it cannot be read or has no unsigned type.
    pub fn number(&self, key: &str) -> Option<u64> {
        match self.value(key).ok()? {
            Value::U8(number) => Some(number.into()),
            Value::U16(number) => Some(number.into()),
            Value::U32(number) => Some(number.into()),
            Value::U64(number) => Some(number),
            _ => None,
        }
    }

    /// Returns the keys that begin with a prefix.
    pub fn keys(&self, prefix: &str) -> Result<Vec<String>, CsError> {
        let (iteration, mut keys) = (self.iter_init(Some(&to_bytes(prefix)))?, Vec::new());
        let end = loop {
            match self.iter_next(iteration) {
                Ok(entry) => keys.push(from_vec(entry.key)),
                Err(end) => break end,
            }
        };

        // Even a cancelled async call must end its iteration, which the daemon would keep as long as the connection.
        sys_qb::Worker::commit();
        self.iter_finalize(iteration)?;
        if end == CsError::NoSections { Ok(keys) } else { Err(end) }
    }

    /// Returns the ids of the configured nodes, with their names.
    pub fn nodes(&self) -> Result<BTreeMap<u32, Option<String>>, CsError> {
        let node = |key: &String| {
            let name = format!("{}.name", key.strip_suffix(".nodeid")?);
            Some((u32::try_from(self.number(key)?).ok()?, self.text(&name)))
        };
        Ok(self.keys("nodelist.node.")?.iter().filter_map(node).collect())
    }

    /// Starts an iteration over the keys with a prefix, or over all. Returns its handle.
    pub fn iter_init(&self, prefix: Option<&[u8]>) -> Result<u64, CsError> {
        let header = RequestHeader::new(request::ITER_INIT, size_of::<KeyRequest>());
        self.request_handle(KeyRequest { header, key: encode_key(prefix.unwrap_or_default())? }.as_bytes())
    }

    /// Returns the next key of an iteration. `CS_ERR_NO_SECTIONS` after the last one.
    pub fn iter_next(&self, iteration: u64) -> Result<Entry, CsError> {
        let header = RequestHeader::new(request::ITER_NEXT, size_of::<HandleRequest>());
        let next: IterNextResponse = self.connection.request(HandleRequest { header, handle: iteration }.as_bytes())?;
        let key = next.key.get().filter(|key| key.len() < NAME_MAX).ok_or(CsError::Library)?.to_vec();
        let length = usize::try_from(next.value_len).map_err(|_| CsError::Library)?;
        Ok(Entry { key, length, kind: next.kind })
    }

    /// Ends an iteration.
    pub fn iter_finalize(&self, iteration: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::ITER_FINALIZE, size_of::<HandleRequest>());
        self.connection.command(HandleRequest { header, handle: iteration }.as_bytes())
    }

    /// Adds a tracker for a key, a prefix or all keys. `data` comes back with each of its events. Returns the daemon's
    /// handle for the tracker.
    pub fn track_add(&self, key: Option<&[u8]>, track_type: i32, data: T) -> Result<u64, CsError> {
        let key = encode_key(key.unwrap_or_default())?;
        let instance = {
            let mut trackers = self.lock_trackers();
            trackers.last_instance += 1;
            let instance = trackers.last_instance;
            trackers.live.insert(instance, (0, data));
            instance
        };
        let handle = self.request_handle(TrackRequest::new(key, track_type, instance).as_bytes());
        match (handle, self.lock_trackers().live.entry(instance)) {
            (Ok(handle), std::collections::btree_map::Entry::Occupied(mut tracker)) => tracker.get_mut().0 = handle,
            (Err(_), std::collections::btree_map::Entry::Occupied(tracker)) => drop(tracker.remove()),
            _ => {}
        }
        handle
    }

    /// Ends a tracker. Its events that are still queued are not reported.
    pub fn track_delete(&self, tracker: u64) -> Result<(), CsError> {
        let header = RequestHeader::new(request::TRACK_DELETE, size_of::<HandleRequest>());
        let instance = self.request_handle(HandleRequest { header, handle: tracker }.as_bytes())?;
        self.lock_trackers().live.remove(&instance).map(|_| ()).ok_or(CsError::BadHandle)
    }
}

impl<T: Clone> EventSource for Cmap<T> {
    type Event = Event<T>;
    type RawEvent<'a> = RawEvent<'a, T>;

    fn connection(&self) -> &Connection {
        &self.connection
    }

    /// Returns `None` if the change's tracker has been deleted.
    fn decode<'a>(&self, message: &'a mut [u8]) -> Result<Option<RawEvent<'a, T>>, CsError> {
        if id_of(message)? != wire::response::NOTIFY {
            return Err(CsError::Library);
        }
        let (head, values) = split::<NotifyEvent>(message)?;
        let Some((tracker, data)) = self.lock_trackers().live.get(&head.instance).cloned() else { return Ok(None) };
        let (new, old) = split_values(values, head.new_len, head.old_len).ok_or(CsError::Library)?;
        let event = RawEvent {
            tracker,
            event: head.event,
            key: CStr::from_bytes_until_nul(&head.key.value).map_err(|_| CsError::Library)?.to_owned(),
            new: EventValue { kind: head.new_kind, bytes: new },
            old: EventValue { kind: head.old_kind, bytes: old },
            data,
        };
        Ok(Some(event))
    }
}

/// Returns the new and the old value that follow an event's header; `None` if `values` is too short for them.
fn split_values(values: &[u8], new_len: u64, old_len: u64) -> Option<(&[u8], &[u8])> {
    let (new, rest) = values.split_at_checked(usize::try_from(new_len).ok()?)?;
    Some((new, rest.get(..usize::try_from(old_len).ok()?)?))
}
