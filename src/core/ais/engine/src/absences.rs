//! Decides when the programs of a lost node can no longer be at work.
//!
//! That is so when its daemon has exited, or when it was fenced. If nobody is going to fence it, its lease must have run out.
//! The lease does not help in a pair, where the lost node may be quorate, too.

use crate::permit::Permit;
use crate::replica::Installation;
use crate::services::{Local, Output, Stamp};
use core_ais_messages::{TIME_END, Time};
use std::collections::{BTreeMap, BTreeSet};

const SECOND: Time = 1_000_000_000;
/// The shortest lease, which leaves room for a busy node even if the token timeout is short.
const LEASE_MIN: Time = 5 * SECOND;
/// Time for a program to notice the end of its lease.
const REACTION_TIME: Time = SECOND;

/// Corosync's settings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// The time for which the loss of a node stalls the ring: `token`, `consensus`, and a quorum device's `sync_timeout`.
    pub stall: Time,
    /// Whether each of two nodes is quorate alone, as with `two_node`.
    pub is_pair: bool,
}

/// What Pacemaker knows about a node. The default applies if Pacemaker does not run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Fencing {
    /// The time of day at which its last successful fencing has ended.
    pub last_success: Option<Time>,
    /// Whether Pacemaker fences the node if it is lost.
    pub is_expected: bool,
}

struct Absence {
    /// The time of day before which a fencing belongs to an earlier absence.
    fencing_counts_from: Time,
    /// Whether a fencing is to come. `None` until Pacemaker has answered.
    awaits_fencing: Option<bool>,
    /// The steady time since which this node has had the quorum without the lost one.
    excluded_since: Option<Time>,
}

/// The daemons that have left the group, as this node sees them.
#[derive(Default)]
pub(crate) struct Absences {
    settings: Settings,
    ring: BTreeSet<u32>,
    /// The group's members, each with the time of day of its join.
    members: BTreeMap<u32, Time>,
    is_quorate: bool,
    /// The nodes whose programs may still be at work.
    lost: BTreeMap<u32, Absence>,
    /// The nodes whose programs are known to have lost their sessions.
    gone: BTreeSet<u32>,
    /// The nodes outside the group that hold locks.
    holders: BTreeSet<u32>,
}

impl Absences {
    pub(crate) fn set_settings(&mut self, settings: Settings) {
        self.settings = settings;
    }

    /// Returns the duration of a lease. It outlasts the stall that the loss of another node causes.
    pub(crate) fn lease(&self) -> Time {
        self.settings.stall.saturating_add(self.settings.stall / 2).max(LEASE_MIN)
    }

    /// Returns whether a daemon may come back with an old state.
    pub(crate) fn has_lost_nodes(&self) -> bool {
        !self.lost.is_empty()
    }

    fn is_half_of_pair(&self) -> bool {
        self.settings.is_pair && self.ring.len() == 1
    }

    fn begin_absence(&self, joined: Time, now: Stamp) -> Absence {
        // a fencing can be the cause of the loss, which shows only after the stall
        let fencing_counts_from = joined.max(now.wall.saturating_sub(self.lease()));
        Absence { fencing_counts_from, awaits_fencing: None, excluded_since: None }
    }

    pub(crate) fn handle_ring(&mut self, nodes: BTreeSet<u32>) {
        self.ring = nodes;
    }

    pub(crate) fn handle_group(&mut self, members: &BTreeSet<u32>, now: Stamp) {
        let left: Vec<_> = self.members.extract_if(.., |node, _| !members.contains(node)).collect();
        for (node, joined) in left {
            self.lost.insert(node, self.begin_absence(joined, now));
        }

        for node in members {
            self.members.entry(*node).or_insert(now.wall);
            self.lost.remove(node);
            self.gone.remove(node);
        }
    }

    /// Records that a node's programs have lost their sessions.
    pub(crate) fn set_gone(&mut self, node: u32) {
        self.lost.remove(&node);
        self.gone.insert(node);
    }

    /// Continues in a new round. `holders` are all nodes that hold locks.
    pub(crate) fn handle_installation(&mut self, installation: &Installation, holders: BTreeSet<u32>, now: Stamp) {
        self.is_quorate = installation.is_quorate;
        self.holders = holders;
        self.holders.retain(|node| !self.members.contains_key(node));

        // While this node was out of the quorum, the absent ones may have been in it.
        let mut new: BTreeSet<u32> = BTreeSet::new();
        if !installation.is_continuous() {
            self.gone.clear();
            new.extend(self.lost.keys());
        }
        new.extend(self.holders.iter().filter(|node| !self.gone.contains(node) && !self.lost.contains_key(node)));
        for node in new {
            self.lost.insert(node, self.begin_absence(0, now));
        }

        // a node of the ring would be in the group if its daemon ran
        self.gone.extend(self.lost.extract_if(.., |node, _| self.ring.contains(node)).map(|(node, _)| node));

        if self.is_quorate {
            for absence in self.lost.values_mut() {
                absence.excluded_since.get_or_insert(now.steady);
            }
        }
    }

    /// Returns the lost nodes whose fencing would let programs continue.
    pub(crate) fn awaited(&self) -> Vec<u32> {
        let is_awaited = |node: &u32| self.is_quorate && (self.is_half_of_pair() || self.holders.contains(node));
        self.lost.keys().copied().filter(is_awaited).collect()
    }

    pub(crate) fn handle_fencing(&mut self, node: u32, fencing: Fencing, local: &mut Local) {
        let Some(absence) = self.lost.get_mut(&node) else { return };
        if fencing.last_success.is_some_and(|time| time >= absence.fencing_counts_from) {
            local.push(Output::Notice(format!("Node {node} was fenced")));
            self.set_gone(node);
            return;
        }
        if absence.awaits_fencing.replace(fencing.is_expected) == Some(fencing.is_expected) {
            return;
        }

        local.push(if fencing.is_expected {
            Output::Notice(format!("Waiting until Pacemaker has fenced node {node}"))
        } else if self.is_half_of_pair() {
            Output::Warning(format!(
                "No locks are granted, because node {node} may still run and nothing fences it; \
                 if it is down, run: corosync-quorumtool -e 1"
            ))
        } else {
            Output::Notice(format!("Node {node} keeps its locks until its lease has run out"))
        });
    }

    /// Returns what this node's partition may do.
    pub(crate) fn permit(&self) -> Permit {
        if !self.is_quorate {
            return Permit::Reading;
        }
        if !self.is_half_of_pair() || self.lost.is_empty() {
            return Permit::Locking;
        }

        // Without fencing, `two_node` asks for a node that works alone. It could not otherwise take over from a dead peer.
        let is_unfenced = self.lost.values().all(|absence| absence.awaits_fencing == Some(false));
        if is_unfenced { Permit::Changing } else { Permit::Reading }
    }

    /// Returns the steady time at which a node's locks may be released.
    fn release_time(&self, node: u32) -> Time {
        match self.lost.get(&node) {
            _ if !self.is_quorate => TIME_END,
            None => Time::MIN,
            Some(Absence { awaits_fencing: Some(false), excluded_since: Some(since), .. })
                if !self.is_half_of_pair() =>
            {
                since.saturating_add(self.lease()).saturating_add(REACTION_TIME)
            }
            Some(_) => TIME_END,
        }
    }

    pub(crate) fn deadline(&self) -> Time {
        self.holders.iter().map(|node| self.release_time(*node)).min().unwrap_or(TIME_END)
    }

    /// Takes a node whose locks may be released now.
    pub(crate) fn take_due(&mut self, now: Stamp) -> Option<u32> {
        let node = self.holders.iter().copied().find(|node| self.release_time(*node) <= now.steady)?;
        self.holders.take(&node)
    }
}
