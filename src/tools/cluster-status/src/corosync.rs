//! Reads the state of this node's corosync: membership, votes, and links.

use core_types::mar::track;
use std::{
    str::from_utf8,
    time::{Duration, Instant},
};
use sys_client::{
    Dispatch,
    cfg::Cfg,
    cmap::{Cmap, GET_MAX},
    quorum::{Event, Model, Quorum},
    votequorum::Votequorum,
};

/// The cmap map with statistics (`CMAP_MAP_STATS`).
const STATISTICS: i32 = 1;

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

/// The state of corosync.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Corosync {
    pub(crate) is_quorate: bool,
    pub(crate) ring: String,
    /// This node's id.
    pub(crate) node: u32,
    /// Numbers of votes, by the names that the metrics use.
    pub(crate) votes: [(&'static str, u32); 4],
    pub(crate) members: Vec<Member>,
    pub(crate) links: Vec<Link>,
    /// Average time of an answer in microseconds, by the id of the other node and the link.
    pub(crate) latencies: Vec<(u32, usize, u64)>,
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

/// Returns a cmap key's value as an unsigned number. Returns `None` if the key cannot be read or is longer than 8
/// bytes.
fn read_number(map: &Cmap<()>, key: &str) -> Option<u64> {
    let value = map.get(key.as_bytes(), GET_MAX).ok()?.value;
    let mut bytes = [0; 8];
    bytes.get_mut(..value.len())?.copy_from_slice(&value);
    Some(u64::from_le_bytes(bytes))
}

/// Returns a cmap key's value as a string. Returns `None` if the key cannot be read or is not UTF-8.
fn read_string(map: &Cmap<()>, key: &str) -> Option<String> {
    let value = map.get(key.as_bytes(), GET_MAX).ok()?.value;
    Some(from_utf8(value.strip_suffix(&[0]).unwrap_or(&value)).ok()?.to_owned())
}

/// Returns the text before the first NUL. Invalid UTF-8 is replaced.
fn text_before_nul(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes.split(|byte| *byte == 0).next().unwrap_or_default()).into_owned()
}

/// Reads the state. Returns `None` if corosync does not run, or if this user may not use it.
pub(crate) fn read() -> Option<Corosync> {
    let begin = Instant::now();
    let (quorum, _) = Quorum::connect(Model::V1).ok()?;
    quorum.track_start(track::CURRENT).ok()?;
    let mut state = None;
    // the membership may come first
    for _ in 0..2 {
        let store_quorum = |event| {
            if let Event::Quorum { quorate, ring, members } = event {
                state = Some((quorate != 0, ring, members));
            }
            false
        };
        quorum.dispatch(Dispatch::One, store_quorum).ok()?;
        if state.is_some() {
            break;
        }
    }
    let (is_quorate, ring, members) = state?;
    let votes = Votequorum::connect().ok()?;
    let own = votes.info(0).ok()?;
    let map: Cmap<()> = Cmap::connect().ok()?;
    let names: Vec<(u32, String)> = (0..)
        .map_while(|index| {
            let id = read_number(&map, &format!("nodelist.node.{index}.nodeid"))?;
            Some((u32::try_from(id).ok()?, read_string(&map, &format!("nodelist.node.{index}.name"))?))
        })
        .collect();
    let name =
        |id: u32| names.iter().find(|(known, _)| *known == id).map_or_else(|| id.to_string(), |(_, name)| name.clone());
    let member = |id: &u32| {
        let votes = votes.info(*id).map_or(0, |info| info.votes);
        Member { id: *id, name: name(*id), votes }
    };
    let (links, latencies) = read_links(&map, own.nodeid, &members);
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
        members: members.iter().map(member).collect(),
        links,
        latencies,
        took: begin.elapsed(),
    })
}

/// Returns the local links, and the latencies of the links to other members.
fn read_links(map: &Cmap<()>, own: u32, members: &[u32]) -> (Vec<Link>, Vec<(u32, usize, u64)>) {
    let (mut links, mut latencies): (Vec<Link>, _) = (Vec::new(), Vec::new());
    let Ok(cfg) = Cfg::connect() else { return (links, latencies) };
    let has_statistics = map.set_map(STATISTICS).is_ok();
    for node in members.iter().copied().filter(|node| *node != own) {
        let Ok(status) = cfg.node_status(node) else { continue };
        for (number_of_link, link) in status.links.iter().enumerate().filter(|(_, link)| link.enabled != 0) {
            let is_faulty = link.connected == 0;
            match links.iter_mut().find(|known| known.number == number_of_link) {
                Some(known) => known.is_faulty |= is_faulty,
                None => links.push(Link { number: number_of_link, address: text_before_nul(&link.source), is_faulty }),
            }
            let key = format!("stats.knet.node{node}.link{number_of_link}.latency_ave");
            if let Some(latency) = read_number(map, &key).filter(|_| has_statistics) {
                latencies.push((node, number_of_link, latency));
            }
        }
    }
    links.sort_by_key(|link| link.number);
    (links, latencies)
}
