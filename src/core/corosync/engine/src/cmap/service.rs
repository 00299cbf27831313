//! Handles clients' requests and notifies trackers.

use crate::cmap::config_version::{self, ConfigVersion};
use crate::cmap::connection::{Connection, MapKind};
use crate::cmap::stats_map::{self, KnownKeys};
use crate::cmap::track::{Tracker, encode, event_of, notify, old_value_of};
use crate::service::{FlowControl, Host, Peer, Service, SyncStep, read_request};
use core_corosync_config::map::{Change, Value};
use core_corosync_messages::cmap::{
    AdjustRequest, GetRequest, GetResponse, HandleRequest, HandleResponse, IterNextResponse, KeyRequest, SetMapRequest,
    SetRequest, TrackRequest, bytes_before_nul, map, request, response, track,
};
use core_types::mar::{MarName, ResponseHeader};
use core_types::{ConnId, CsError, NodeId, RingId, ServiceId};
use std::borrow::Cow;
use std::collections::BTreeMap;
use zerocopy::{FromZeros, IntoBytes};

/// The cmap service.
#[derive(Debug, Default)]
pub struct Cmap {
    connections: BTreeMap<ConnId, Connection>,
    config_version: ConfigVersion,
    known_keys: KnownKeys,
    /// The number of pending map changes that trackers were already notified of.
    notified: usize,
}

const REQUESTS: [FlowControl; 10] = [FlowControl::NotRequired; 10];

/// Converts a name to a key. A name that is not UTF-8 never matches a key.
fn key_of(name: &MarName) -> Cow<'_, str> {
    String::from_utf8_lossy(bytes_before_nul(name))
}

/// Sends a reply with a handle, which is 0 after an error.
fn reply_handle(host: &mut dyn Host, conn: ConnId, id: i32, result: Result<u64, CsError>) {
    let header = ResponseHeader::new(id, size_of::<HandleResponse>(), CsError::code(result));
    host.respond(conn, &[HandleResponse { header, handle: result.unwrap_or(0) }.as_bytes()]);
}

impl Cmap {
    /// Returns a service without clients.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns a client's state. Creates it if the client is unknown.
    fn connection(&mut self, conn: ConnId) -> &mut Connection {
        self.connections.entry(conn).or_default()
    }

    /// Handles `cmap_set`. Returns `CS_ERR_ACCESS` for a read-only key. In the statistics map, only clears statistics.
    fn set(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<(), CsError> {
        let request: SetRequest = read_request(message)?;
        let key = key_of(&request.key);
        match self.connection(conn).map_kind {
            MapKind::Stats if stats_map::is_read_only(&key) => Err(CsError::Access),
            MapKind::Stats => stats_map::set(host, &key),
            MapKind::Icmap if host.map().is_read_only(&key) => Err(CsError::Access),
            MapKind::Icmap => {
                let length = usize::try_from(request.value_len).map_err(|_| CsError::InvalidParam)?;
                let bytes = &message[size_of::<SetRequest>()..];
                let value = Value::from_client(request.kind, bytes.get(..length).ok_or(CsError::InvalidParam)?)?;
                host.map().set(&key, value)
            }
        }
    }

    /// Handles `cmap_delete`. Returns `CS_ERR_ACCESS` for a read-only key. Statistics cannot be deleted.
    fn delete(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<(), CsError> {
        let request: KeyRequest = read_request(message)?;
        let key = key_of(&request.key);
        match self.connection(conn).map_kind {
            MapKind::Stats if stats_map::is_read_only(&key) => Err(CsError::Access),
            MapKind::Stats => Err(CsError::NotSupported),
            MapKind::Icmap if host.map().is_read_only(&key) => Err(CsError::Access),
            MapKind::Icmap => host.map().delete(&key),
        }
    }

    /// Handles `cmap_inc` and `cmap_dec`. Returns `CS_ERR_ACCESS` for a read-only key. Statistics cannot be adjusted.
    fn adjust(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<(), CsError> {
        let request: AdjustRequest = read_request(message)?;
        let key = key_of(&request.key);
        match self.connection(conn).map_kind {
            MapKind::Stats if stats_map::is_read_only(&key) => Err(CsError::Access),
            MapKind::Stats => Err(CsError::NotSupported),
            MapKind::Icmap if host.map().is_read_only(&key) => Err(CsError::Access),
            MapKind::Icmap => host.map().adjust(&key, request.step),
        }
    }

    /// Returns a value's type, length and, if requested, bytes. Returns `CS_ERR_INVALID_PARAM` if the client has too
    /// little room.
    fn get(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<(u8, usize, Vec<u8>), CsError> {
        let request: GetRequest = read_request(message)?;
        let key = key_of(&request.key);
        let statistic;
        let value = match self.connection(conn).map_kind {
            MapKind::Icmap => host.map().get(&key),
            MapKind::Stats => {
                statistic = host.transport().stats(&key);
                statistic.as_ref()
            }
        };
        let value = value.ok_or(CsError::NotExist)?;
        let length = value.client_len();
        match request.value_len {
            0 => Ok((value.kind().number(), length, Vec::new())),
            room if room < length as u64 => Err(CsError::InvalidParam),
            _ => {
                let (kind, bytes) = encode(Some(value));
                Ok((kind, length, bytes))
            }
        }
    }

    /// Handles `cmap_get` and sends the reply. After an error, its type and length are 0.
    fn reply_get(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) {
        let result = self.get(host, conn, message);
        let error = CsError::code(result.as_ref().map_err(|&error| error));
        let (kind, length, bytes) = result.unwrap_or_default();
        host.respond(conn, &[GetResponse::new(error, kind, length, &bytes).as_bytes(), &bytes]);
    }

    /// Handles `cmap_iter_init` and returns the iterator's handle. A name of length 0 selects all keys.
    fn iter_init(&mut self, conn: ConnId, message: &[u8]) -> Result<u64, CsError> {
        let request: KeyRequest = read_request(message)?;
        let prefix = if request.key.length > 0 { key_of(&request.key) } else { Cow::default() };
        self.connection(conn).add_iterator(prefix.into_owned())
    }

    /// Sends an iteration's next key with the type and length of its value, or `CS_ERR_NO_SECTIONS` at the end.
    fn reply_iter_next(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) {
        let connection = self.connection(conn);
        let map_kind = connection.map_kind;
        let iteration = read_request::<HandleRequest>(message).and_then(|request| connection.iterator(request.handle));
        let next = iteration.and_then(|iteration| {
            let entry = match map_kind {
                MapKind::Icmap => iteration.next_in_map(host.map()),
                MapKind::Stats => iteration.next_in_stats(host.transport()),
            };
            entry.ok_or(CsError::NoSections)
        });
        let error = CsError::code(next.as_ref().map_err(|&error| error));
        let (key, length, kind) = match next {
            Ok((key, length, kind)) => (key, length, kind.number()),
            Err(_) => (String::new(), 0, 0),
        };
        let key = MarName::new(key.as_bytes()).unwrap_or_else(MarName::new_zeroed);
        host.respond(conn, &[IterNextResponse::new(error, key, kind, length).as_bytes()]);
    }

    /// Handles `cmap_track_add` and returns the daemon's handle of the tracker. Fails if the client's map does not
    /// support the flags, or if the client has too many trackers.
    fn track_add(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<u64, CsError> {
        let request: TrackRequest = read_request(message)?;
        let key = (request.key.length > 0).then(|| key_of(&request.key).into_owned());
        let map_kind = self.connection(conn).map_kind;
        let last = match map_kind {
            MapKind::Icmap
                if request.track_type & !(track::ADD | track::DELETE | track::MODIFY | track::PREFIX) != 0 =>
            {
                return Err(CsError::InvalidParam);
            }
            MapKind::Icmap => None,
            MapKind::Stats => {
                stats_map::check_tracker(request.track_type)?;
                key.as_deref().and_then(|key| host.transport().stats(key))
            }
        };
        let tracker = Tracker { instance: request.instance, key, track_type: request.track_type, last };
        let handle = self.connection(conn).add_tracker(tracker)?;
        match map_kind {
            MapKind::Icmap => self.update_watches(host),
            MapKind::Stats => self.known_keys.tracker_added(host, &self.connections[&conn].trackers[&handle]),
        }
        Ok(handle)
    }

    /// Handles `cmap_track_delete`. Returns the handle that the client chose for the tracker.
    fn track_delete(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<u64, CsError> {
        let request: HandleRequest = read_request(message)?;
        let tracker = self.connection(conn).remove_tracker(request.handle)?;
        self.update_watches(host);
        Ok(tracker.instance)
    }

    /// Selects the map that a client uses. Returns `CS_ERR_BUSY` while it has iterators or trackers, and
    /// `CS_ERR_NOT_EXIST` for an unknown map.
    fn set_map(&mut self, conn: ConnId, message: &[u8]) -> Result<(), CsError> {
        let request: SetMapRequest = read_request(message)?;
        let connection = self.connection(conn);
        if connection.is_busy() {
            return Err(CsError::Busy);
        }
        connection.map_kind = match request.map {
            map::ICMAP => MapKind::Icmap,
            map::STATS => MapKind::Stats,
            _ => return Err(CsError::NotExist),
        };
        Ok(())
    }

    /// Sets the keys whose fast adjustments the configuration map reports, from the trackers of all clients.
    fn update_watches(&self, host: &mut dyn Host) {
        let clients = self.connections.values().filter(|connection| connection.map_kind == MapKind::Icmap);
        host.map().watch(clients.flat_map(|one| one.trackers.values()).filter_map(Tracker::watch).collect());
    }

    /// Notifies trackers before the client that made the changes gets its reply: other clients may expect the events
    /// then.
    fn notify_pending(&mut self, host: &mut dyn Host) {
        let pending: Vec<Change> = host.map().pending().skip(self.notified).cloned().collect();
        self.notified += pending.len();
        for change in &pending {
            self.notify_trackers(host, change);
        }
    }

    /// Sends an event for a change of the configuration map to each tracker that requested it, in libqb's order.
    fn notify_trackers(&mut self, host: &mut dyn Host, change: &Change) {
        let event = event_of(change);
        for (&conn, connection) in self.connections.iter().filter(|(_, one)| one.map_kind == MapKind::Icmap) {
            let all = connection.trackers.iter();
            let mut trackers: Vec<_> = all.filter(|(_, tracker)| tracker.wants(&change.key, event)).collect();
            trackers.sort_by_key(|(handle, tracker)| tracker.sort_key(**handle));
            for (_, tracker) in trackers {
                notify(host, conn, tracker.instance, event, &change.key, change.new.as_ref(), old_value_of(change));
            }
        }
    }
}

impl Service for Cmap {
    fn id(&self) -> ServiceId {
        ServiceId::Cmap
    }

    fn description(&self) -> &'static str {
        "corosync configuration map access"
    }

    fn requests(&self) -> &'static [FlowControl] {
        &REQUESTS
    }

    fn messages(&self) -> u16 {
        1
    }

    fn connected(&mut self, _host: &mut dyn Host, conn: ConnId, _peer: Peer) {
        self.connections.insert(conn, Connection::default());
    }

    fn request(&mut self, host: &mut dyn Host, conn: ConnId, id: u32, message: &[u8]) {
        let id = id as i32;
        match id {
            request::GET => self.reply_get(host, conn, message),
            request::ITER_NEXT => self.reply_iter_next(host, conn, message),
            request::SET | request::DELETE | request::ADJUST => {
                let result = match id {
                    request::SET => self.set(host, conn, message),
                    request::DELETE => self.delete(host, conn, message),
                    _ => self.adjust(host, conn, message),
                };
                self.notify_pending(host);
                host.respond_result(conn, id, result);
            }
            request::ITER_INIT => {
                let result = self.iter_init(conn, message);
                reply_handle(host, conn, id, result);
            }
            request::ITER_FINALIZE => {
                let connection = self.connection(conn);
                let result =
                    read_request(message).and_then(|one: HandleRequest| connection.remove_iterator(one.handle));
                host.respond_result(conn, id, result);
            }
            request::TRACK_ADD => {
                let result = self.track_add(host, conn, message);
                reply_handle(host, conn, id, result);
            }
            request::TRACK_DELETE => {
                let result = self.track_delete(host, conn, message);
                reply_handle(host, conn, id, result);
            }
            _ => {
                let result = self.set_map(conn, message);
                host.respond_result(conn, response::SET_MAP, result);
            }
        }
    }

    fn disconnected(&mut self, host: &mut dyn Host, conn: ConnId) {
        if self.connections.remove(&conn).is_some_and(|connection| !connection.trackers.is_empty()) {
            self.update_watches(host);
        }
    }

    fn clients_changed(&mut self, host: &mut dyn Host) {
        self.known_keys.notify_keys(host, &self.connections);
    }

    fn deliver(&mut self, host: &mut dyn Host, _id: u16, message: &[u8], from: NodeId, swapped: bool) {
        self.config_version.deliver(host, message, from, swapped);
    }

    fn takes_part_in_sync(&self) -> bool {
        true
    }

    fn sync_start(&mut self, host: &mut dyn Host, transitional: &[NodeId], _members: &[NodeId], _ring: RingId) {
        self.config_version.sync_start(host, transitional.len());
    }

    fn sync_process(&mut self, host: &mut dyn Host) -> SyncStep {
        self.config_version.sync_process(host)
    }

    fn sync_activate(&mut self, host: &mut dyn Host) {
        self.config_version.sync_activate(host);
    }

    fn timer(&mut self, host: &mut dyn Host, key: u32) {
        if key == stats_map::TIMER {
            self.known_keys.poll(host, &mut self.connections);
        }
    }

    fn map_changed(&mut self, host: &mut dyn Host, change: &Change) {
        if self.notified > 0 {
            self.notified -= 1;
        } else {
            self.notify_trackers(host, change);
        }
        if change.key == config_version::KEY {
            self.config_version.handle_key_change(host, change);
        }
    }
}
