//! Evidence that the CIB does not hold, and its exchange between nodes. The names of fields and variants are a stored format.
//!
//! To its peers, a node whose Corosync was killed looks like one that lost its power or its network. Only the node itself knows
//! more, and only the delegate of a fencing knows the device and the agent's error. Each node therefore publishes its latest
//! observations as a *bulletin*, and the others copy what concerns them into their journals.

use super::{Entry, Fact, Journal, Millis, Presence, absence::SLACK, format_duration, incident::within};
use core_scheduler::enumerate;
use serde::{Deserialize, Serialize};
use std::{fmt, ops::Range};

/// Maximum number of observations in a bulletin, and its maximum length in bytes.
const BULLETIN_ITEMS_MAX: usize = 20;
const BULLETIN_BYTES_MAX: usize = 4000;

/// Something that one node has noticed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sign {
    /// The service has connected to Corosync, where the node has this name.
    Watching(String),
    /// The service was stopped.
    ServiceStopped,
    /// The journal ended although the service was not stopped.
    Halted,
    /// Corosync exited.
    CorosyncExited,
    /// Corosync ceased to answer while the service ran.
    CorosyncHung,
    /// Corosync was not scheduled for this long, until now.
    CorosyncPaused(Millis),
    /// The service was not scheduled for this long, until now.
    HostPaused(Millis),
    /// Pacemaker's CIB manager exited.
    PacemakerExited,
    /// pacemakerd has replaced the daemon with this name, which had crashed or hung.
    DaemonReplaced(String),
    /// The wall clock has stepped by this much. A negative step sets it back.
    ClockStepped(Millis),
    /// A link went up or down.
    Link {
        /// The node at its other end.
        peer: String,
        /// Its number.
        number: usize,
        /// Its new state.
        is_up: bool,
    },
    /// The last link to each of these nodes went down.
    Unreachable(Vec<String>),
    /// This other node was lost. Only bulletins have it, for nodes that have missed the loss, such as that one.
    Lost(String),
    /// The fencer has accepted a request.
    FenceRequest {
        /// The node to be fenced.
        target: String,
        /// Who asked, such as `stonith_admin on n2`.
        requester: String,
        /// Whether that is not the cluster itself.
        is_manual: bool,
    },
    /// The scheduler wants a node fenced that is not simply lost.
    Condemned {
        /// The node.
        target: String,
        /// Why, as a clause.
        reason: String,
    },
    /// A fence agent has run.
    FenceAgent {
        /// The node to be fenced.
        target: String,
        /// The device.
        device: String,
        /// The agent's error, if it has failed.
        error: Option<String>,
    },
    /// A resource that is no clone was found active on several nodes.
    DoubleRun {
        /// The resource.
        resource: String,
        /// The nodes.
        nodes: Vec<String>,
    },
}

/// A sign with its observer and time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observation {
    /// The observer, unless that is the journal's own node.
    pub node: Option<String>,
    /// The time by the observer's clock. It can be long before the entry's.
    pub at: Millis,
    /// See [`Sign`].
    pub sign: Sign,
}

impl Sign {
    /// Returns the entry for a sign that the journal's own node has noticed.
    #[must_use]
    pub fn noticed_at(self, at: Millis) -> Entry {
        Entry { at, fact: Fact::Observation(Observation { node: None, at, sign: self }) }
    }
}

impl Observation {
    /// Returns whether two are the same, except for the words of an agent, which each node masks by itself.
    fn is_same(&self, other: &Observation) -> bool {
        let is_same_sign = match (&self.sign, &other.sign) {
            (
                Sign::FenceAgent { target, device, error: Some(_) },
                Sign::FenceAgent { target: other_target, device: other_device, error: Some(_) },
            ) => target == other_target && device == other_device,
            (own, other) => own == other,
        };
        self.at == other.at && self.node == other.node && is_same_sign
    }
}

impl Journal {
    /// Returns the observations in the order in which they were added.
    pub fn observations(&self) -> impl DoubleEndedIterator<Item = &Observation> {
        self.entries.iter().filter_map(|entry| match &entry.fact {
            Fact::Observation(observation) => Some(observation),
            _ => None,
        })
    }

    /// Returns the name of the journal's node, if the journal has it.
    pub(super) fn local_name(&self) -> Option<&str> {
        self.observations().rev().find_map(|own| match &own.sign {
            Sign::Watching(name) if own.node.is_none() => Some(name.as_str()),
            _ => None,
        })
    }

    /// Returns whether the journal's node has seen a node's loss at about a time.
    #[must_use]
    pub fn has_seen_loss(&self, name: &str, at: Millis) -> bool {
        let near = within(&self.entries, &(at.saturating_sub(SLACK)..at.saturating_add(SLACK)), |entry| entry.at);
        near.iter().any(|own| matches!(&own.fact, Fact::Node { node, state: Presence::Lost, .. } if node == name))
    }

    /// Returns whether a peer has reported nothing that kept it from watching the cluster during a period.
    #[must_use]
    pub fn was_watching(&self, peer: &str, period: &Range<Millis>) -> bool {
        let mut reported =
            self.observations().filter(|own| own.node.as_deref() == Some(peer) && period.contains(&own.at));
        !reported.any(|own| {
            matches!(own.sign, Sign::ServiceStopped | Sign::Halted | Sign::CorosyncExited | Sign::PacemakerExited)
        })
    }

    /// Returns whether the last service that watched Corosync for this journal has ended without being stopped.
    #[must_use]
    pub fn has_ended_abruptly(&self) -> bool {
        let mut signs = self.observations().filter(|own| own.node.is_none()).map(|own| &own.sign);
        let last = signs.rfind(|sign| matches!(sign, Sign::Watching(_) | Sign::ServiceStopped | Sign::Halted));
        matches!(last, Some(Sign::Watching(_)))
    }

    /// Returns this node's latest observations for its peers as JSON, the newest first.
    #[must_use]
    pub fn bulletin(&self) -> String {
        let shared = self.entries.iter().rev().filter_map(|entry| match &entry.fact {
            Fact::Node { node, state: Presence::Lost, .. } => Some((entry.at, Sign::Lost(node.clone()))),
            Fact::Observation(Observation { node: None, at, sign }) => match sign {
                Sign::Watching(_) | Sign::Link { .. } | Sign::DoubleRun { .. } | Sign::ClockStepped(_) => None,
                Sign::FenceRequest { is_manual: false, .. } => None,
                _ => Some((*at, sign.clone())),
            },
            _ => None,
        });

        let mut length = 1;
        let items = shared.take(BULLETIN_ITEMS_MAX).filter_map(|item| serde_json::to_string(&item).ok());
        let fitting = items.take_while(|item| {
            length += item.len() + 1;
            length <= BULLETIN_BYTES_MAX
        });
        format!("[{}]", fitting.collect::<Vec<_>>().join(","))
    }

    /// Returns entries for the news in a peer's bulletin. Items that cannot be read, such as those of later releases, are skipped.
    #[must_use]
    pub fn read_bulletin(&self, peer: &str, local: &str, bulletin: &str, now: Millis) -> Vec<Entry> {
        if bulletin.len() > BULLETIN_BYTES_MAX {
            return Vec::new();
        }
        let is_local = |node: &String| node.eq_ignore_ascii_case(local);
        let is_relevant = |sign: &Sign| match sign {
            Sign::Lost(_) => true,
            // This node has seen these for all targets but itself.
            Sign::Condemned { target, .. } | Sign::FenceRequest { target, .. } => is_local(target),
            Sign::Unreachable(nodes) => nodes.iter().any(is_local),
            Sign::Watching(_) | Sign::Link { .. } | Sign::DoubleRun { .. } => false,
            _ => true,
        };

        let items: Vec<serde_json::Value> = serde_json::from_str(bulletin).unwrap_or_default();
        let items =
            items.into_iter().take(BULLETIN_ITEMS_MAX).rev().filter_map(|item| serde_json::from_value(item).ok());
        items
            .map(|(at, sign)| Observation { node: Some(peer.to_owned()), at, sign })
            .filter(|new| !matches!(&new.sign, Sign::Lost(node) if !is_local(node) && self.has_seen_loss(node, new.at)))
            .filter(|new| is_relevant(&new.sign) && !self.observations().rev().any(|known| known.is_same(new)))
            .map(|new| Entry { at: now, fact: Fact::Observation(new) })
            .collect()
    }
}

impl fmt::Display for Observation {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node.as_deref().unwrap_or("this node");
        match &self.sign {
            Sign::Watching(_) => write!(to, "cluster-status connected to Corosync on {node}"),
            Sign::ServiceStopped => write!(to, "cluster-status was stopped on {node}"),
            Sign::Halted => write!(to, "the journal of {node} ended abruptly"),
            Sign::CorosyncExited => write!(to, "Corosync exited on {node}"),
            Sign::CorosyncHung => write!(to, "Corosync stopped answering on {node}"),
            Sign::CorosyncPaused(time) => {
                write!(to, "Corosync on {node} resumed after {} without CPU time", format_duration(*time))
            }
            Sign::HostPaused(time) => write!(to, "{node} resumed after a pause of {}", format_duration(*time)),
            Sign::PacemakerExited => write!(to, "Pacemaker's CIB manager exited on {node}"),
            Sign::DaemonReplaced(name) => write!(to, "{name} crashed or hung on {node}, and was replaced"),
            Sign::ClockStepped(step) => write!(to, "the clock of {node} stepped by {:+} s", step / 1000),
            Sign::Link { peer, number, is_up } => {
                write!(to, "link {number} from {node} to {peer} went {}", if *is_up { "up" } else { "down" })
            }
            Sign::Unreachable(peers) => write!(to, "{node} lost all links to {}", enumerate(peers)),
            Sign::Lost(target) => write!(to, "{node} saw {target} leave without a shutdown"),
            Sign::FenceRequest { target, requester, .. } => write!(to, "{requester} requested the fencing of {target}"),
            Sign::Condemned { target, reason } => write!(to, "{target} had to be fenced: {reason}"),
            Sign::FenceAgent { target, device, error: None } => {
                write!(to, "{node} fenced {target} through device {device}")
            }
            Sign::FenceAgent { target, device, error: Some(error) } => {
                write!(to, "device {device} on {node} failed to fence {target}: '{error}'")
            }
            Sign::DoubleRun { resource, nodes } => {
                write!(to, "{resource} was found active on several nodes at once ({})", enumerate(nodes))
            }
        }
    }
}
