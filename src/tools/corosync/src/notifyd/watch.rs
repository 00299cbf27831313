//! Follows Corosync's members, statistics and quorum. Each has a thread, so that a slow DNS lookup delays no other kind of event.

use crate::event::{Event, Node, keys};
use core_corosync_messages::cmap::{map, track};
use core_types::{CsError, mar};
use corosync_client::{
    Dispatch, EventSource,
    cfg::Cfg,
    cmap::Cmap,
    quorum::{Model, Quorum},
};
use std::{
    collections::BTreeMap,
    sync::mpsc::{self, Receiver, SyncSender},
    thread,
};

/// Events that may wait for the outputs. Further ones wait in Corosync's queues.
const WAITING_MAX: usize = 1024;

/// The result of waiting for one notification, which need not be an event.
type Next = Result<Option<Event>, CsError>;

/// Connects to Corosync. Returns the local node and the events, among which `None` means that a connection was lost.
pub(crate) fn start(resolves_names: bool) -> Result<(Node, Receiver<Option<Event>>), CsError> {
    let id = Cfg::connect()?.local_node()?;
    let local = Node { name: sys_os::node_name().unwrap_or_else(|| "localhost".to_owned()), id };
    let (sender, events) = mpsc::sync_channel(WAITING_MAX);

    let members = Cmap::connect()?;
    members.track_add(Some(keys::MEMBERS.as_bytes()), track::ADD | track::MODIFY | track::PREFIX, ())?;
    follow(sender.clone(), move || next_member(&members, resolves_names))?;

    let quorum = Quorum::connect_with_model(Model::V0)?;
    quorum.track_start(mar::track::CHANGES)?;
    let mut was_quorate = false;
    follow(sender.clone(), move || {
        let is_quorate = quorum.next_membership()?.is_quorate;
        let has_changed = is_quorate != was_quorate;
        was_quorate = is_quorate;
        Ok(has_changed.then_some(Event::Quorum(is_quorate)))
    })?;

    let mut statistics = Statistics::connect()?;
    follow(sender, move || statistics.next_event())?;
    Ok((local, events))
}

/// Starts a thread that forwards the events of one connection.
fn follow(sender: SyncSender<Option<Event>>, mut next: impl FnMut() -> Next + Send + 'static) -> Result<(), CsError> {
    let forward = move || loop {
        match next() {
            Ok(None) | Err(CsError::TryAgain) => {}
            Ok(event) => sender.send(event)?,
            Err(_) => return sender.send(None),
        }
    };
    thread::Builder::new().spawn(forward).map(drop).map_err(|_| CsError::NoResources)
}

/// A change of a cmap key.
struct Change {
    /// One of [`track`].
    kind: i32,
    key: String,
    /// The new value of a string. It is valid UTF-8 without NUL, as D-Bus demands.
    text: String,
}

fn next_change(map: &Cmap<()>) -> Result<Change, CsError> {
    let mut change = None;
    map.dispatch(Dispatch::One, |event| {
        let text = event.new.bytes.split(|byte| *byte == 0).next().unwrap_or_default();
        let text = String::from_utf8_lossy(text).into_owned();
        change = Some(Change { kind: event.event, key: event.key.to_string_lossy().into_owned(), text });
    })?;
    change.ok_or(CsError::TryAgain)
}

fn next_member(map: &Cmap<()>, resolves_names: bool) -> Next {
    let change = next_change(map)?;
    let Some(id) = keys::parse_member(&change.key) else { return Ok(None) };
    let addresses = map.text(&format!("{}{id}.ip", keys::MEMBERS)).unwrap_or_default();
    let Some(address) = keys::last_address(&addresses) else { return Ok(None) };

    let name = if resolves_names { address.parse().ok().and_then(sys_os::name_of) } else { None };
    let node = Node { name: name.unwrap_or_else(|| address.to_owned()), id };
    Ok(Some(Event::Member { node, address: address.to_owned(), status: change.text }))
}

/// The statistics of clients and links. Corosync reports new values there only to the trackers of single keys.
struct Statistics {
    map: Cmap<()>,
    link_trackers: BTreeMap<String, u64>,
}

impl Statistics {
    fn connect() -> Result<Statistics, CsError> {
        let mut own = Statistics { map: Cmap::connect()?, link_trackers: BTreeMap::new() };
        own.map.set_map(map::STATS)?;
        for prefix in [keys::CLIENTS, keys::LINKS] {
            own.map.track_add(Some(prefix.as_bytes()), track::ADD | track::DELETE | track::PREFIX, ())?;
        }

        for key in own.map.keys(keys::LINKS)?.into_iter().filter(|key| keys::parse_link(key).is_some()) {
            own.track_link(key)?;
        }
        Ok(own)
    }

    fn track_link(&mut self, key: String) -> Result<(), CsError> {
        self.forget_link(&key)?;
        let tracker = self.map.track_add(Some(key.as_bytes()), track::MODIFY, ())?;
        self.link_trackers.insert(key, tracker);
        Ok(())
    }

    fn forget_link(&mut self, key: &str) -> Result<(), CsError> {
        self.link_trackers.remove(key).map_or(Ok(()), |tracker| self.map.track_delete(tracker))
    }

    fn next_event(&mut self) -> Next {
        let Change { kind, key, text } = next_change(&self.map)?;
        if let Some(name) = keys::name_client(&key, &text) {
            return Ok(Some(Event::Client { name, is_connected: kind == track::ADD }));
        }

        let Some((peer, link)) = keys::parse_link(&key) else { return Ok(None) };
        match kind {
            track::ADD => self.track_link(key).map(|()| None),
            track::DELETE => self.forget_link(&key).map(|()| None),
            _ => Ok(self.map.number(&key).map(|state| Event::Link { peer, link, is_up: state != 0 })),
        }
    }
}
