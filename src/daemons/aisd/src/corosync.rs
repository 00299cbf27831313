//! The connections to corosync: the group, quorum, and the map with names, addresses and permitted users.

use crate::system::now;
use core_ais_engine::{GROUP, Host, PIECE_MAX, Quorum, Server, Settings, Stamp};
use core_ais_messages::{Error, Name, Time};
use core_types::{CsError, mar::track};
use corosync_client::cmap::{Cmap, GET_MAX, Value};
use corosync_client::cpg::{Cpg, Event, FLAG_INITIAL_TOTEM_CONF, GroupName, reason};
use corosync_client::votequorum::{QDEVICE_SYNC_TIMEOUT, Votequorum, info};
use corosync_client::{Dispatch, EventSource, quorum};
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

/// Time for which each step of the start waits for corosync.
const START_TIMEOUT: Duration = Duration::from_secs(60);
const START_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Time for which corosync's settings count as current.
const SETTINGS_LIFETIME: Duration = Duration::from_secs(1);
/// The key with the number of a ring in which this node has outlived the peer of its pair. It lasts as long as Corosync runs.
const SURVIVED_RING: &str = "aisd.survived_ring";
const MILLISECOND: Time = 1_000_000;

/// The local corosync.
pub(crate) struct Corosync {
    group: Cpg,
    quorum: quorum::Quorum,
    map: Cmap<()>,
    /// `None` without a quorum provider.
    votes: Option<Votequorum>,
    /// `None` if the settings must be read again.
    settings_read: Option<Instant>,
    ring: Option<u64>,
    /// What this daemon has stored as [`SURVIVED_RING`].
    survived_ring: Option<u64>,
    /// A message that corosync had no room for.
    refused: Option<Vec<u8>>,
}

/// Repeats a step while corosync is starting or busy.
fn patiently<T>(mut step: impl FnMut() -> Result<T, CsError>) -> Result<T, CsError> {
    let start = Instant::now();
    loop {
        match step() {
            Err(CsError::TryAgain | CsError::Library) if start.elapsed() < START_TIMEOUT => {
                std::thread::sleep(START_POLL_INTERVAL);
            }
            result => return result,
        }
    }
}

/// Passes the next event of a service to `on_event`, if there is one.
fn next<S: EventSource>(service: &S, on_event: impl FnMut(S::RawEvent<'_>)) -> Result<(), CsError> {
    match service.dispatch(Dispatch::OneNonblocking, on_event) {
        Err(CsError::TryAgain) => Ok(()),
        result => result,
    }
}

/// Returns the names and addresses of nodes. A node without a name has its address instead.
fn describe(map: &Cmap<()>, nodes: &[u32]) -> Vec<Host> {
    let mut names = map.nodes().unwrap_or_default();
    let host = |&id: &u32| {
        // "r(0) ip(10.0.0.1) r(1) ip(10.0.1.1) "
        let links = map.text(&format!("runtime.members.{id}.ip")).unwrap_or_default();
        let address = links.split(['(', ')']).nth(3).unwrap_or_default().to_owned();
        let name = names.remove(&id).flatten().unwrap_or_else(|| address.clone());
        Host { id, name: Name::new(name).unwrap_or_default(), address }
    };
    nodes.iter().map(host).collect()
}

impl Corosync {
    /// Connects. `CS_ERR_SECURITY` if the other end does not run as root, since any user can take corosync's socket names.
    pub(crate) fn connect() -> Result<Corosync, CsError> {
        let group = patiently(|| Cpg::connect_with_flags(FLAG_INITIAL_TOTEM_CONF))?;
        let map = patiently(Cmap::connect)?;
        if !group.connection().is_served_by_root() || !map.connection().is_served_by_root() {
            return Err(CsError::Security);
        }
        let quorum = patiently(|| quorum::Quorum::connect_with_model(quorum::Model::V0))?;
        let votes = quorum.has_provider().then(|| patiently(Votequorum::connect)).transpose()?;
        Ok(Corosync { group, quorum, map, votes, settings_read: None, ring: None, survived_ring: None, refused: None })
    }

    pub(crate) fn node(&self) -> Result<u32, CsError> {
        patiently(|| self.group.local_node())
    }

    /// Returns whether corosync is configured for real-time scheduling.
    pub(crate) fn is_real_time(&self) -> bool {
        self.map.text("system.sched_rr").is_none_or(|text| text == "yes")
    }

    /// Returns the milliseconds for which a new ring may wait for the quorum device. This comes from the configuration, because
    /// all nodes need the same lease, also those whose device does not run.
    fn read_device_wait(&self) -> Result<u64, CsError> {
        match self.map.value("quorum.device.model") {
            Ok(_) => Ok(self.map.number("quorum.device.sync_timeout").unwrap_or(QDEVICE_SYNC_TIMEOUT.into())),
            Err(CsError::NotExist) => Ok(0),
            Err(error) => Err(error),
        }
    }

    fn read_settings(&self) -> Result<Settings, CsError> {
        let timer = |name| self.map.number(&format!("runtime.config.totem.{name}")).ok_or(CsError::TryAgain);
        let stall = timer("token")?.saturating_add(timer("consensus")?).saturating_add(self.read_device_wait()?);
        let milliseconds = Time::try_from(stall).unwrap_or(Time::MAX);

        // with one expected vote, the administrator has said that the peer is down
        let votes = self.votes.as_ref().map(|votes| votes.info(0)).transpose()?;
        let is_pair = votes.is_some_and(|votes| votes.flags & info::TWONODE != 0 && votes.highest_expected > 1);

        let peer = match votes.filter(|_| is_pair) {
            Some(own) => self.map.nodes()?.into_keys().find(|node| *node != own.nodeid),
            None => None,
        };

        Ok(Settings { stall: milliseconds.saturating_mul(MILLISECOND), is_pair, peer })
    }

    /// Passes corosync's settings to the server, unless it has just got them. While corosync is busy, the old ones stay.
    pub(crate) fn refresh_settings(&mut self, server: &mut Server) {
        if self.settings_read.is_none_or(|time| time.elapsed() >= SETTINGS_LIFETIME)
            && let Ok(settings) = self.read_settings()
        {
            self.settings_read = Some(Instant::now());
            server.handle_settings(settings);
        }
    }

    /// Joins the group, and returns when the server knows the ring.
    pub(crate) fn join(&mut self, server: &mut Server) -> Result<(), CsError> {
        let settings = patiently(|| self.read_settings())?;
        server.handle_settings(settings);
        if self.quorum.has_provider() {
            patiently(|| self.quorum.track_start(track::CHANGES))?;
        } else {
            server.handle_quorum(Quorum::Always);
        }
        patiently(|| self.group.join(GroupName::new(GROUP).ok_or(CsError::NameTooLong)?))?;
        patiently(|| {
            self.receive(server)?;
            self.ring.ok_or(CsError::TryAgain)
        })?;

        if let Some(peer) = settings.peer
            && self.map.number(SURVIVED_RING) == self.ring
        {
            server.handle_exit(peer);
        }
        Ok(())
    }

    /// Stores that the peer of this pair is down. Otherwise a restarted daemon would wait for a fencing that never comes.
    pub(crate) fn store_survival(&mut self, server: &Server) {
        if let Some(ring) = self.ring
            && self.survived_ring != self.ring
            && server.has_outlived_peer()
            && self.map.set_value(SURVIVED_RING, &Value::U64(ring)).is_ok()
        {
            self.survived_ring = self.ring;
        }
    }

    pub(crate) fn group_fd(&self) -> BorrowedFd<'_> {
        self.group.connection().as_fd()
    }

    pub(crate) fn quorum_fd(&self) -> BorrowedFd<'_> {
        self.quorum.connection().as_fd()
    }

    /// Passes the group's next event to the server, if there is one.
    pub(crate) fn receive(&mut self, server: &mut Server) -> Result<(), CsError> {
        next(&self.group, |event| match event {
            Event::Message { nodeid, bytes, .. } => server.handle_packet(nodeid, &bytes, now()),
            Event::Change { members, left, .. } => {
                server.handle_group(members.iter().map(|member| member.nodeid).collect(), now());
                for exited in left.iter().filter(|member| [reason::LEAVE, reason::PROCDOWN].contains(&member.reason)) {
                    server.handle_exit(exited.nodeid);
                }
            }
            Event::Ring { ring, members } => {
                self.ring = Some(ring.seq);
                self.settings_read = None;
                server.handle_ring(ring.seq, describe(&self.map, &members));
            }
        })?;

        self.refresh_settings(server);
        Ok(())
    }

    /// Passes the next news about quorum to the server, if there are any.
    pub(crate) fn receive_quorum(&mut self, server: &mut Server) -> Result<(), CsError> {
        next(&self.quorum, |event| {
            if let quorum::Event::Quorum(quorum::Membership { is_quorate, ring, .. }) = event {
                server.handle_quorum(if is_quorate { Quorum::Held(ring.seq) } else { Quorum::Lacking(ring.seq) });
            }
        })
    }

    /// Sends the server's messages. Returns false if corosync has no room for all of them yet.
    pub(crate) fn send(&mut self, server: &mut Server, now: Stamp) -> Result<bool, CsError> {
        while let Some(packet) = self.refused.take().or_else(|| server.take_packet(PIECE_MAX, now)) {
            match self.group.try_send(&packet) {
                Err(CsError::TryAgain) => {
                    self.refused = Some(packet);
                    return Ok(false);
                }
                result => result?,
            }
        }
        Ok(true)
    }

    /// Admits root, and the users and groups of corosync's files. Pacemaker adds all of `haclient` under other keys.
    pub(crate) fn admit(&self, user: u32, group: u32) -> Result<(), Error> {
        if user == 0 {
            return Ok(());
        }
        for (kind, id) in [("uid", user), ("gid", group)] {
            match self.map.get(format!("uidgid.config.{kind}.{id}").as_bytes(), GET_MAX) {
                Ok(found) if found.value == [1] => return Ok(()),
                Ok(_) | Err(CsError::NotExist) => {}
                Err(_) => return Err(Error::TryAgain),
            }
        }
        Err(Error::Security)
    }
}
