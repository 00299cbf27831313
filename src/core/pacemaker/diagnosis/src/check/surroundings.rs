//! What a check needs to know beside the CIB.

use super::Accepted;
use crate::{NetworkFault, NodeReport, Unanswered, forecast::members};
use core_agents::{AgentDescription, FENCE_PREFIX};
use core_fencer::Coverage;
use core_messages::fencer::HistoryEntry;
use core_status::{Definition, Input, Status};
use core_xml::Document;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The votes of a partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Votes {
    /// The votes of each member, by its node id.
    pub members: BTreeMap<String, u32>,
    /// The sum of all votes, with those of a quorum device.
    pub total: u32,
    /// The votes of the complete cluster.
    pub expected: u32,
    /// The votes that make a quorum.
    pub needed: u32,
    /// The id of the member whose half keeps the quorum, with `auto_tie_breaker`.
    pub tie_breaker: Option<String>,
    /// Whether a quorum device is configured, but gives no vote.
    pub is_device_silent: bool,
}

impl Votes {
    /// Returns the usual votes for the nodes of a CIB: one for each, and `two_node` if there are two.
    pub(super) fn assume(status: &Status) -> Votes {
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let expected = count(members(status).count());
        let members: BTreeMap<_, _> =
            members(status).filter(|node| node.online).map(|node| (node.id.clone(), 1)).collect();
        let needed = if expected == 2 { 1 } else { expected / 2 + 1 };
        Votes { total: count(members.len()), members, expected, needed, ..Votes::default() }
    }

    /// Returns whether the others have quorum without the node with this id.
    pub(super) fn has_quorum_without(&self, id: &str) -> bool {
        let left = self.total.saturating_sub(self.members.get(id).copied().unwrap_or(0));
        let wins_tie = self.tie_breaker.as_ref().is_some_and(|winner| winner != id);
        left >= self.needed || (wins_tie && left == self.expected / 2)
    }

    /// Returns whether each of two members has quorum alone.
    pub(super) fn can_both_go_on(&self) -> bool {
        self.members.len() == 2 && self.members.values().all(|votes| *votes >= self.needed)
    }
}

/// The settings and the state of corosync.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Corosync {
    /// See [`Votes`].
    pub votes: Votes,
    /// The number of configured links.
    pub links: usize,
    /// The time until a new membership without a lost node: `token` and `consensus`.
    pub detection: Duration,
    /// The `sync_timeout` of the quorum device, if there is one.
    pub device_sync: Option<Duration>,
    /// The members that do not answer on each link, by its number.
    pub down_links: BTreeMap<usize, Vec<String>>,
    /// The faults of the network that it works round.
    pub faults: Vec<NetworkFault>,
}

/// The settings of sbd.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sbd {
    /// The value of `SBD_WATCHDOG_TIMEOUT`.
    pub watchdog_timeout: Option<String>,
    /// Each device, with the timeouts `watchdog` and `msgwait` in seconds if it can be read.
    pub devices: Vec<(String, Option<[u32; 2]>)>,
}

/// The protocol between the kernels' lock managers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DlmProtocol {
    /// The default. It only uses the addresses of Corosync's first link.
    Tcp,
    /// It uses those of all links.
    Sctp,
}

/// What is known about the hosts of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Surroundings {
    /// `None` if corosync was not asked, or did not answer.
    pub corosync: Option<Corosync>,
    /// `None` if sbd is not configured on this host.
    pub sbd: Option<Sbd>,
    /// `None` if DLM does not run on this host.
    pub dlm: Option<DlmProtocol>,
    /// The metadata of agents, by the result of [`Surroundings::agent_of`]. `None` for an agent that is not installed.
    pub agents: BTreeMap<(String, String), Option<AgentDescription>>,
    /// See [`Accepted`].
    pub accepted: Accepted,
    /// The results of `verify`, by the names of the nodes.
    pub reports: BTreeMap<String, NodeReport>,
    /// The fencer's history.
    pub fencing: Vec<HistoryEntry>,
    /// The sources that were asked in vain.
    pub unanswered: Vec<Unanswered>,
    /// The primitives whose new parameters fail their validation, each with the reason.
    pub rejected: BTreeMap<String, String>,
}

impl Surroundings {
    /// Returns the provider and the name of a resource's agent, if it is an OCF agent or a fence agent.
    #[must_use]
    pub fn agent_of(definition: &Definition) -> Option<(String, String)> {
        let Definition { class, provider, agent, .. } = definition;
        Surroundings::agent_key(class.as_deref()?, provider.as_deref(), agent.as_deref()?)
    }

    /// Does the same as [`Surroundings::agent_of`] for the parts of a name. A fence agent has an empty provider.
    #[must_use]
    pub fn agent_key(class: &str, provider: Option<&str>, name: &str) -> Option<(String, String)> {
        // The fencer itself provides fence_watchdog, and fence_legacy has the parameters of its plugin.
        let is_program = name.starts_with(FENCE_PREFIX)
            && !name.contains('/')
            && !["fence_watchdog", "fence_legacy"].contains(&name);
        match class {
            "ocf" => Some((provider.filter(|provider| !provider.is_empty())?.to_owned(), name.to_owned())),
            "stonith" if is_program => Some((String::new(), name.to_owned())),
            _ => None,
        }
    }

    /// Returns whether two CIBs have the same nodes, and so describe the same cluster.
    #[must_use]
    pub fn are_shared(one: &Document, other: &Document) -> bool {
        fn nodes(cib: &Document) -> BTreeSet<[Option<&str>; 2]> {
            let section = cib.child(cib.root(), Some("configuration")).and_then(|all| cib.child(all, Some("nodes")));
            let nodes = section.into_iter().flat_map(|section| cib.elements(section));
            nodes.map(|node| [cib.id(node), cib.attribute(node, "uname")]).collect()
        }
        nodes(one) == nodes(other)
    }

    /// Returns the metadata of a resource's agent, if that is installed and was asked.
    pub(crate) fn description_of(&self, definition: &Definition) -> Option<&AgentDescription> {
        self.agents.get(&Surroundings::agent_of(definition)?)?.as_ref()
    }

    /// Returns what the fencers of a cluster would know about their devices.
    pub(crate) fn coverage(&self, input: &Input) -> Coverage {
        let mut coverage = Coverage::read(input, self.sbd_timeout());
        coverage.describe(|agent| self.agents.get(&(String::new(), agent.to_owned()))?.as_ref());
        coverage
    }

    pub(crate) fn sbd_timeout(&self) -> Option<&str> {
        // sbd's default
        Some(self.sbd.as_ref().and_then(|sbd| sbd.watchdog_timeout.as_deref()).unwrap_or("5"))
    }
}
