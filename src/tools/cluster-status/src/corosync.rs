//! Reads the state of this node's corosync: membership, votes, and links.

use core_diagnosis::{Answer, NetworkFault, Silence, Source, Votes};
use core_types::{CsError, INTERFACE_MAX};
use corosync_client::{
    EventSource,
    cfg::Cfg,
    cmap::{Cmap, Value, map},
    quorum::{Event, Membership, Model, Quorum},
    votequorum::{QDEVICE_SYNC_TIMEOUT, Votequorum},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};
use tokio::task::spawn_blocking;

/// Size of the IPC buffers in bytes. With the libraries' 1 MiB, the connections would take 15 of a container's 64 MiB of `/dev/shm`.
const BUFFER: usize = 64 << 10;

/// A member of the ring.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) id: u32,
    pub(crate) name: String,
    pub(crate) votes: u32,
}

/// A local link.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, schemars::JsonSchema)]
pub(crate) struct Link {
    pub(crate) number: usize,
    pub(crate) address: String,
    /// Whether a member does not answer on it.
    #[serde(rename = "faulty")]
    pub(crate) is_faulty: bool,
}

/// Another configured node, which need not be a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Peer {
    pub(crate) id: u32,
    pub(crate) name: String,
    /// The number of each link to it, and whether that is connected.
    pub(crate) links: Vec<(usize, bool)>,
}

/// The state of corosync.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Corosync {
    pub(crate) is_quorate: bool,
    pub(crate) ring: String,
    /// This node's id.
    pub(crate) node: u32,
    /// Numbers of votes, by the names that the metrics use.
    pub(crate) votes: [(&'static str, u32); 4],
    pub(crate) members: Vec<Member>,
    pub(crate) peers: Vec<Peer>,
    pub(crate) links: Vec<Link>,
    /// Average time of an answer in microseconds, by the id of the other node and the link.
    pub(crate) latencies: Vec<(u32, usize, u64)>,
    /// What the verdict and a check need.
    pub(crate) facts: core_diagnosis::Corosync,
    /// Time in which corosync answered.
    pub(crate) took: Duration,
}

impl Corosync {
    /// Returns whether anything differs other than the latencies and the time of the query.
    pub(crate) fn differs_from(&self, other: &Corosync) -> bool {
        let without_times =
            |state: &Corosync| Corosync { latencies: Vec::new(), took: Duration::ZERO, ..state.clone() };
        without_times(self) != without_times(other)
    }
}

/// Returns the text before the first NUL. Invalid UTF-8 is replaced.
fn text_before_nul(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes.split(|byte| *byte == 0).next().unwrap_or_default()).into_owned()
}

/// Returns the id of the member whose half of the cluster keeps the quorum, if `auto_tie_breaker` is in effect.
fn read_tie_breaker(map: &Cmap<()>, members: &[u32]) -> Option<u32> {
    map.number("runtime.votequorum.atb_type").filter(|kind| *kind != 0)?;
    match map.text("quorum.auto_tie_breaker_node").as_deref() {
        None | Some("lowest") => members.iter().copied().min(),
        Some("highest") => members.iter().copied().max(),
        Some(list) => list.split_whitespace().filter_map(|id| id.parse().ok()).find(|id| members.contains(id)),
    }
}

/// Reads the settings that a check needs.
fn read_facts(map: &Cmap<()>, votes: Votes) -> core_diagnosis::Corosync {
    let millis = |key: &str| map.number(key).and_then(|millis| u32::try_from(millis).ok());
    let time = |millis: u32| Duration::from_millis(millis.into());
    let has_link = |number: &usize| map.text(&format!("nodelist.node.0.ring{number}_addr")).is_some();
    let has_device = map.text("quorum.device.model").is_some();
    let timeouts = ["token", "consensus"].map(|name| millis(&format!("runtime.config.totem.{name}")));
    core_diagnosis::Corosync {
        votes,
        links: (0..INTERFACE_MAX).filter(has_link).count(),
        detection: timeouts.into_iter().flatten().map(time).sum(),
        device_sync: has_device.then(|| time(millis("quorum.device.sync_timeout").unwrap_or(QDEVICE_SYNC_TIMEOUT))),
        ..Default::default()
    }
}

pub(crate) fn silence_of(error: CsError) -> Silence {
    match error {
        CsError::Library => Silence::NotRunning,
        CsError::Access => Silence::Denied,
        CsError::TryAgain => Silence::Timeout,
        other => Silence::Failed(other.to_string()),
    }
}

/// Reads the state once. Corosync asks to try again while a new membership is being synchronised.
pub(crate) async fn read() -> Answer<Corosync> {
    let talk = async {
        loop {
            let outcome = spawn_blocking(|| Session::connect()?.read()).await;
            match outcome.map_err(|error| Silence::Failed(error.to_string()))? {
                Err(CsError::TryAgain) => tokio::time::sleep(Duration::from_millis(100)).await,
                state => return state.map_err(silence_of),
            }
        }
    };
    crate::daemons::ask(Source::Corosync, talk).await
}

/// The connections to Corosync. All calls block.
pub(crate) struct Session {
    quorum: Quorum,
    votes: Votequorum,
    settings: Cmap<()>,
    statistics: Cmap<()>,
    cfg: Cfg,
    membership: Membership,
}

impl Session {
    pub(crate) fn connect() -> Result<Session, CsError> {
        let quorum = Quorum::connect_with_buffer(Model::V1, BUFFER)?;
        quorum.track()?;
        let statistics = Cmap::connect_with_buffer(BUFFER)?;
        statistics.set_map(map::STATS)?;

        Ok(Session {
            membership: quorum.next_membership()?,
            quorum,
            votes: Votequorum::connect_with_buffer(BUFFER)?,
            settings: Cmap::connect_with_buffer(BUFFER)?,
            statistics,
            cfg: Cfg::connect_with_buffer(BUFFER)?,
        })
    }

    /// Takes the events that have arrived. Returns whether the membership or the quorum has changed.
    pub(crate) fn follow_membership(&mut self) -> Result<bool, CsError> {
        let mut has_changed = false;
        while let Some(event) = self.quorum.try_next_event()? {
            if let Event::Quorum(membership) = event {
                self.membership = membership;
                has_changed = true;
            }
        }
        Ok(has_changed)
    }

    /// Returns the number of each link to a node, whether it is connected, and its local address.
    fn read_links_to(&self, node: u32) -> Result<Vec<(usize, bool, String)>, CsError> {
        let status = match self.cfg.node_status(node) {
            Ok(status) => status,
            Err(error @ (CsError::TryAgain | CsError::Library)) => return Err(error),
            // The node has been removed, or the transport knows no links.
            Err(_) => return Ok(Vec::new()),
        };
        let enabled = status.links.iter().enumerate().filter(|(_, link)| link.enabled != 0);
        Ok(enabled.map(|(number, link)| (number, link.connected != 0, text_before_nul(&link.source))).collect())
    }

    /// Returns whether each link is up, by its peer's name and its number.
    pub(crate) fn sample_links(&self, peers: &[Peer]) -> Result<BTreeMap<(String, usize), bool>, CsError> {
        let mut links = BTreeMap::new();
        for peer in peers {
            for (number, is_up, _) in self.read_links_to(peer.id)? {
                links.insert((peer.name.clone(), number), is_up);
            }
        }
        Ok(links)
    }

    /// Returns the timestamp of the last scheduling pause, and its length in milliseconds.
    #[expect(clippy::cast_possible_truncation, reason = "whole milliseconds are enough, and the cast saturates")]
    pub(crate) fn read_pause(&self) -> Result<Option<(u64, i64)>, CsError> {
        match self.statistics.value("stats.schedmiss.0.delay") {
            Ok(Value::Float(delay)) => {
                Ok(self.statistics.number("stats.schedmiss.0.timestamp").map(|at| (at, delay as i64)))
            }
            Err(error @ (CsError::TryAgain | CsError::Library)) => Err(error),
            _ => Ok(None),
        }
    }

    /// Reads the whole state, which takes dozens of calls.
    pub(crate) fn read(&self) -> Result<Corosync, CsError> {
        let begin = Instant::now();
        let (map, ids) = (&self.settings, &self.membership.members);
        let own = self.votes.info(0)?;
        let names = map.nodes()?;
        let name = |id: u32| names.get(&id).cloned().flatten().unwrap_or_else(|| id.to_string());
        let member = |id: &u32| {
            let votes = self.votes.info(*id).map_or(0, |info| info.votes);
            Member { id: *id, name: name(*id), votes }
        };
        let members: Vec<Member> = ids.iter().map(member).collect();
        let of_members: u64 = members.iter().map(|member| u64::from(member.votes)).sum();
        let tally = Votes {
            is_device_silent: map.text("quorum.device.model").is_some() && u64::from(own.total_votes) <= of_members,
            members: members.iter().map(|member| (member.id.to_string(), member.votes)).collect(),
            total: own.total_votes,
            expected: own.highest_expected,
            needed: own.quorum,
            tie_breaker: read_tie_breaker(map, ids).map(|id| id.to_string()),
        };

        let keys = map.keys(NetworkFault::PREFIX)?;
        let mut state = Corosync {
            is_quorate: self.membership.is_quorate,
            ring: self.membership.ring.to_string(),
            node: own.nodeid,
            votes: [
                ("expected_votes", own.expected_votes),
                ("highest_expected", own.highest_expected),
                ("total_votes", own.total_votes),
                ("quorum", own.quorum),
            ],
            members,
            facts: read_facts(map, tally),
            ..Corosync::default()
        };

        let known = names.iter().filter_map(|(id, name)| Some((*id, name.clone()?))).collect();
        state.facts.faults = keys.iter().filter_map(|key| NetworkFault::read(key, &map.text(key)?, &known)).collect();

        let others: BTreeSet<u32> = names.keys().chain(ids).copied().filter(|id| *id != own.nodeid).collect();
        for id in others {
            self.add_peer(&mut state, Peer { id, name: name(id), links: Vec::new() })?;
        }
        state.links.sort_by_key(|link| link.number);
        Ok(Corosync { took: begin.elapsed(), ..state })
    }

    /// Adds a peer with its links. Only members count for the local links and the latencies.
    fn add_peer(&self, state: &mut Corosync, mut peer: Peer) -> Result<(), CsError> {
        let node = peer.id;
        for (number, is_up, address) in self.read_links_to(node)? {
            peer.links.push((number, is_up));
            if !self.membership.members.contains(&node) {
                continue;
            }

            if !is_up {
                state.facts.down_links.entry(number).or_default().push(peer.name.clone());
            }
            match state.links.iter_mut().find(|known| known.number == number) {
                Some(known) => known.is_faulty |= !is_up,
                None => state.links.push(Link { number, address, is_faulty: !is_up }),
            }
            let latency = self.statistics.number(&format!("stats.knet.node{node}.link{number}.latency_ave"));
            state.latencies.extend(latency.map(|latency| (node, number, latency)));
        }
        state.peers.push(peer);
        Ok(())
    }
}

/// Returns this node's name in the cluster: that in corosync's list of nodes, or else the host's.
pub(crate) fn local_name(corosync: Option<&Corosync>) -> String {
    let own = corosync.and_then(|corosync| corosync.members.iter().find(|member| member.id == corosync.node));
    let listed = own.filter(|member| member.name != member.id.to_string()).map(|member| member.name.clone());
    listed.or_else(sys_os::node_name).unwrap_or_default()
}
