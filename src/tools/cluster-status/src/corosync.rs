//! Reads the state of this node's corosync: membership, votes, and links.

use core_diagnosis::{NetworkFault, Votes};
use core_types::{INTERFACE_MAX, mar::track};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};
use sys_corosync::{
    cfg::Cfg,
    cmap::Cmap,
    quorum::{Membership, Model, Quorum},
    votequorum::Votequorum,
};
use tokio::{
    task::{JoinHandle, spawn_blocking},
    time::timeout,
};

/// Time limit for corosync's answers. It gives none while a new membership is being synchronised.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Default of a quorum device's `sync_timeout`, in milliseconds.
const DEVICE_SYNC_TIMEOUT: i64 = 30_000;
/// The cmap map with statistics (`CMAP_MAP_STATS`).
pub(crate) const STATISTICS: i32 = 1;

/// A member of the ring.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) id: u32,
    pub(crate) name: String,
    pub(crate) votes: u32,
}

/// A local link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub(crate) number: usize,
    pub(crate) address: String,
    /// Whether a member does not answer on it.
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
    pub(crate) faults: Vec<NetworkFault>,
    /// Average time of an answer in microseconds, by the id of the other node and the link.
    pub(crate) latencies: Vec<(u32, usize, u64)>,
    /// What a check needs.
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
    let millis = |key: &str| map.number(key).and_then(|millis| i64::try_from(millis).ok());
    let has_link = |number: &usize| map.text(&format!("nodelist.node.0.ring{number}_addr")).is_some();
    let has_device = map.text("quorum.device.model").is_some();
    core_diagnosis::Corosync {
        votes,
        links: (0..INTERFACE_MAX).filter(has_link).count(),
        detection: ["token", "consensus"]
            .iter()
            .filter_map(|name| millis(&format!("runtime.config.totem.{name}")))
            .sum(),
        device_sync: has_device.then(|| millis("quorum.device.sync_timeout").unwrap_or(DEVICE_SYNC_TIMEOUT)),
    }
}

/// Reads corosync's state on another thread, so that a corosync that hangs stops nothing else.
#[derive(Debug, Default)]
pub(crate) struct Reader {
    /// The query that has not ended in time. No other one begins before it ends.
    hanging: Option<JoinHandle<Option<Corosync>>>,
}

impl Reader {
    /// Returns the state, or `None` if corosync does not answer within [`TIMEOUT`].
    pub(crate) async fn read(&mut self) -> Option<Corosync> {
        let mut query =
            self.hanging.take().filter(|query| !query.is_finished()).unwrap_or_else(|| spawn_blocking(read));
        let answer = timeout(TIMEOUT, &mut query).await;
        self.hanging = answer.is_err().then_some(query);
        answer.ok()?.ok()?
    }
}

/// Reads the state. Returns `None` if corosync does not run, or if this user may not use it.
fn read() -> Option<Corosync> {
    let begin = Instant::now();
    let (quorum, _) = Quorum::connect(Model::V1).ok()?;
    quorum.track_start(track::CURRENT).ok()?;
    let Membership { is_quorate, ring, members: ids } = quorum.next_membership().ok()?;
    let votes = Votequorum::connect().ok()?;
    let own = votes.info(0).ok()?;
    let map: Cmap<()> = Cmap::connect().ok()?;
    let names = map.nodes().ok()?;
    let name = |id: u32| names.get(&id).cloned().flatten().unwrap_or_else(|| id.to_string());
    let member = |id: &u32| {
        let votes = votes.info(*id).map_or(0, |info| info.votes);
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
        tie_breaker: read_tie_breaker(&map, &ids).map(|id| id.to_string()),
    };
    let facts = read_facts(&map, tally);
    let keys = map.keys(NetworkFault::PREFIX).unwrap_or_default();
    let faults = keys.iter().filter_map(|key| NetworkFault::read(key, &map.text(key)?)).collect();
    let others: BTreeSet<u32> = names.keys().chain(&ids).copied().filter(|id| *id != own.nodeid).collect();
    let mut peers: Vec<Peer> = others.into_iter().map(|id| Peer { id, name: name(id), links: Vec::new() }).collect();
    let (links, latencies) = read_links(&map, &mut peers, &ids);
    Some(Corosync {
        is_quorate,
        ring: ring.to_string(),
        node: own.nodeid,
        votes: [
            ("expected_votes", own.expected_votes),
            ("highest_expected", own.highest_expected),
            ("total_votes", own.total_votes),
            ("quorum", own.quorum),
        ],
        members,
        peers,
        links,
        faults,
        latencies,
        facts,
        took: begin.elapsed(),
    })
}

/// Returns the local links, and the latencies of the links to other members. Fills in the links of all peers.
fn read_links(map: &Cmap<()>, peers: &mut [Peer], members: &[u32]) -> (Vec<Link>, Vec<(u32, usize, u64)>) {
    let (mut links, mut latencies): (Vec<Link>, _) = (Vec::new(), Vec::new());
    let Ok(cfg) = Cfg::connect() else { return (links, latencies) };
    let has_statistics = map.set_map(STATISTICS).is_ok();
    for peer in peers {
        let node = peer.id;
        let Ok(status) = cfg.node_status(node) else { continue };
        for (number_of_link, link) in status.links.iter().enumerate().filter(|(_, link)| link.enabled != 0) {
            let is_faulty = link.connected == 0;
            peer.links.push((number_of_link, !is_faulty));
            if !members.contains(&node) {
                continue;
            }
            match links.iter_mut().find(|known| known.number == number_of_link) {
                Some(known) => known.is_faulty |= is_faulty,
                None => links.push(Link { number: number_of_link, address: text_before_nul(&link.source), is_faulty }),
            }
            let key = format!("stats.knet.node{node}.link{number_of_link}.latency_ave");
            if let Some(latency) = map.number(&key).filter(|_| has_statistics) {
                latencies.push((node, number_of_link, latency));
            }
        }
    }
    links.sort_by_key(|link| link.number);
    (links, latencies)
}

/// Returns this node's name in the cluster: that in corosync's list of nodes, or else the host's.
pub(crate) fn local_name(corosync: Option<&Corosync>) -> String {
    let own = corosync.and_then(|corosync| corosync.members.iter().find(|member| member.id == corosync.node));
    let listed = own.filter(|member| member.name != member.id.to_string()).map(|member| member.name.clone());
    listed.or_else(sys_os::node_name).unwrap_or_default()
}
