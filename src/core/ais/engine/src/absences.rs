//! Decides when the programs of a lost node can no longer be at work.
//!
//! That is so when its daemon has exited, or when it was powered off. If nobody is going to fence it, or the fencing leaves it
//! running, its lease must have run out.
//!
//! The lease does not help in a pair, where the lost node may be quorate, too. So half of a pair changes nothing until it has
//! fenced the other half. If it could itself be fenced and keep running, it also gives up its locks after [`FENCING_TIME`].

use crate::lease::PULSE_INTERVAL;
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
/// Time in which half of a pair must win a fabric fencing to keep its locks.
const FENCING_TIME: Time = 30 * SECOND;

/// Corosync's settings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// The time for which the loss of a node stalls the ring: `token`, `consensus`, and a quorum device's `sync_timeout`.
    pub stall: Time,
    /// Whether each of two nodes is quorate alone, as with `two_node`.
    pub is_pair: bool,
    /// The other node of a pair.
    pub peer: Option<u32>,
}

/// What Pacemaker knows about a node. The default applies if Pacemaker does not run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Fencing {
    /// The time of day at which its last successful fencing has ended.
    pub last_success: Option<Time>,
    /// Whether Pacemaker fences the node if it is lost.
    pub is_expected: bool,
    /// Whether a fencing may only cut the node off, and leave its programs running.
    pub is_fabric: bool,
}

/// How far the fencing of a lost node has come.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// Pacemaker has not answered yet.
    Unknown,
    /// Nothing fences it.
    Unfenced,
    Awaited,
    /// It was fenced, but its programs may still have their locks.
    CutOff,
    /// It was fenced, and its programs have lost their locks.
    Silent,
}

struct Absence {
    /// The time of day before which a fencing belongs to an earlier absence.
    fencing_counts_from: Time,
    stage: Stage,
    /// See [`Fencing::is_fabric`]. It is assumed until Pacemaker has answered.
    is_fabric: bool,
    /// Whether the node may have had a daemon when it left the ring.
    had_daemon: bool,
    /// The steady time since which this node has had the quorum without the lost one.
    excluded_since: Option<Time>,
}

impl Absence {
    fn is_fenced(&self) -> bool {
        matches!(self.stage, Stage::CutOff | Stage::Silent)
    }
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
    /// The nodes that have left the ring since the last round.
    departed: BTreeSet<u32>,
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

    /// Returns whether this node is alone, and a peer that runs would be quorate, too.
    pub(crate) fn is_half_of_pair(&self) -> bool {
        self.settings.is_pair && self.ring.len() == 1
    }

    fn begin_absence(&self, joined: Time, now: Stamp) -> Absence {
        // a fencing can be the cause of the loss, which shows only after the stall
        let fencing_counts_from = joined.max(now.wall.saturating_sub(self.lease()));
        Absence { fencing_counts_from, stage: Stage::Unknown, is_fabric: true, had_daemon: true, excluded_since: None }
    }

    pub(crate) fn handle_ring(&mut self, nodes: BTreeSet<u32>) {
        self.departed.extend(self.ring.difference(&nodes));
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

        // A daemon that starts during a split has never met the peer.
        let peer = self.settings.peer.iter().filter(|_| self.is_half_of_pair());
        let suspects = self.holders.iter().chain(peer);
        new.extend(suspects.filter(|node| !self.gone.contains(node) && !self.lost.contains_key(node)));
        for node in new {
            self.lost.insert(node, self.begin_absence(0, now));
        }

        // A peer without a daemon may start one during the split, and then win a fabric fencing.
        for node in std::mem::take(&mut self.departed) {
            if self.is_half_of_pair() && self.gone.remove(&node) {
                self.lost.insert(node, Absence { had_daemon: false, ..self.begin_absence(0, now) });
            }
        }

        // a node of the ring would be in the group if its daemon ran
        self.lost.retain(|node, _| !self.ring.contains(node));
        self.gone.extend(self.ring.iter().filter(|node| !self.members.contains_key(node)));

        if self.is_quorate {
            for absence in self.lost.values_mut() {
                absence.excluded_since.get_or_insert(now.steady);
            }
        }
    }

    /// Returns the lost nodes whose fencing would let programs continue.
    pub(crate) fn awaited(&self) -> Vec<u32> {
        let is_awaited = |node: &u32| self.is_quorate && (self.is_half_of_pair() || self.holders.contains(node));
        let unfenced = self.lost.iter().filter(|(_, absence)| !absence.is_fenced());
        unfenced.map(|(node, _)| *node).filter(is_awaited).collect()
    }

    pub(crate) fn handle_fencing(&mut self, node: u32, fencing: Fencing, local: &mut Local) {
        let Some(absence) = self.lost.get_mut(&node).filter(|absence| !absence.is_fenced()) else { return };
        let is_fenced = fencing.last_success.is_some_and(|time| time >= absence.fencing_counts_from);
        let may_fence_back = fencing.is_fabric && fencing.is_expected && !is_fenced;
        if !absence.had_daemon && !may_fence_back {
            self.set_gone(node);
            return;
        }
        if is_fenced && !fencing.is_fabric {
            local.push(Output::Notice(format!("Node {node} was fenced")));
            self.set_gone(node);
            return;
        }

        absence.is_fabric = fencing.is_fabric;
        let stage = match (is_fenced, fencing.is_expected) {
            (true, _) => Stage::CutOff,
            (false, true) => Stage::Awaited,
            (false, false) => Stage::Unfenced,
        };
        if std::mem::replace(&mut absence.stage, stage) == stage {
            return;
        }

        local.push(if is_fenced {
            Output::Notice(format!(
                "Node {node} was fenced, but may still run; it keeps its locks until its lease has run out"
            ))
        } else if fencing.is_expected {
            Output::Notice(format!("Waiting until Pacemaker has fenced node {node}"))
        } else if self.is_half_of_pair() {
            Output::Warning(format!(
                "Locks and changes are refused, because node {node} may still run and nothing fences it; \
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
        if !self.is_half_of_pair() {
            return Permit::Locking;
        }

        let permits = self.lost.values().map(|absence| match absence.stage {
            Stage::Unknown | Stage::Unfenced | Stage::Awaited => Permit::Reading,
            // It changes nothing itself, but may hold locks that this daemon has never heard of.
            Stage::CutOff => Permit::Changing,
            Stage::Silent => Permit::Locking,
        });
        permits.min().unwrap_or(if self.gone.is_empty() { Permit::Reading } else { Permit::Locking })
    }

    /// Returns whether this node must give up its locks, because the other half of its pair may have fenced it by now.
    pub(crate) fn must_yield(&self, now: Stamp) -> bool {
        let is_rival = |absence: &Absence| {
            let is_overdue =
                absence.excluded_since.is_some_and(|since| now.steady >= since.saturating_add(FENCING_TIME));
            absence.is_fabric && !absence.is_fenced() && is_overdue
        };
        self.is_half_of_pair() && self.lost.values().any(is_rival)
    }

    /// Returns the steady time at which the programs of a lost node have noticed the loss of their locks.
    fn end_of_lease(&self, absence: &Absence) -> Time {
        let extension = match absence.stage {
            // It notices the split within its lease, and yields at a pulse.
            Stage::CutOff if self.is_half_of_pair() => FENCING_TIME + PULSE_INTERVAL,
            Stage::CutOff | Stage::Unfenced if !self.is_half_of_pair() => 0,
            _ => return TIME_END,
        };
        let since = absence.excluded_since.filter(|_| self.is_quorate);
        since.map_or(TIME_END, |since| since.saturating_add(self.lease()).saturating_add(extension + REACTION_TIME))
    }

    /// Returns the steady time at which a node's locks may be released.
    fn release_time(&self, node: u32) -> Time {
        match self.lost.get(&node) {
            _ if !self.is_quorate => TIME_END,
            None | Some(Absence { stage: Stage::Silent, .. }) => Time::MIN,
            Some(absence) => self.end_of_lease(absence),
        }
    }

    /// Returns the nodes that were fenced and may still run, each with the steady time at which that no longer matters.
    fn cut_off(&self) -> impl Iterator<Item = (u32, Time)> {
        let absences = self.lost.iter().filter(|(_, absence)| absence.stage == Stage::CutOff);
        absences.map(|(node, absence)| (*node, self.end_of_lease(absence)))
    }

    pub(crate) fn deadline(&self) -> Time {
        let releases = self.holders.iter().map(|node| self.release_time(*node));
        releases.chain(self.cut_off().map(|(_, end)| end)).min().unwrap_or(TIME_END)
    }

    /// Ends the wait for the fenced nodes whose leases have run out.
    pub(crate) fn tick(&mut self, now: Stamp) {
        let due: Vec<u32> = self.cut_off().filter(|(_, end)| *end <= now.steady).map(|(node, _)| node).collect();
        for node in due {
            self.lost.entry(node).and_modify(|absence| absence.stage = Stage::Silent);
        }
    }

    /// Takes a node whose locks may be released now.
    pub(crate) fn take_due(&mut self, now: Stamp) -> Option<u32> {
        let node = self.holders.iter().copied().find(|node| self.release_time(*node) <= now.steady)?;
        self.holders.take(&node)
    }
}
