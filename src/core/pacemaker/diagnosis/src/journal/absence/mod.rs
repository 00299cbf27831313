//! Finds the times at which a node was lost or fenced, and weighs the evidence for their causes. `words` tells them.

mod words;

use super::{
    Entry, Execution, Fact, Journal, Millis, Observation, Presence, Sign, describe_fence_failure,
    fencing::{configured_devices, manual_client, name_requester},
    incident::within,
};
use crate::unique;
use core_messages::fencer::{HistoryEntry, State};
use core_status::Input;
use std::collections::BTreeMap;

/// Time by which the clocks of nodes may differ, and by which the CIB may lag behind Corosync.
pub(super) const SLACK: Millis = 5000;
/// Time before a loss in which its cause is looked for, if Corosync's timeouts are not known.
const DETECTION_DEFAULT: Millis = 70_000;
/// Time for which a fencing request is expected to be under way at most: the default `stonith-timeout`.
const FENCING_MAX: Millis = 60_000;
/// The same for a request that was seen, and has had no result. Slow devices have longer timeouts.
const PENDING_MAX: Millis = 300_000;
/// Time after a loss in which a paused node may resume and report the pause.
const PAUSE_MAX: Millis = 3_600_000;

/// Why a node left the cluster. If the evidence supports several reasons, the first one is the cause of the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// The scheduler had it fenced although it was not lost, for example after a failed stop.
    #[serde(rename = "scheduled")]
    Condemned,
    /// A user or another program had it fenced.
    Requested,
    /// The whole host was paused, and resumed later.
    Paused,
    /// Corosync hung or got no CPU time.
    CorosyncStalled,
    /// It ran on without its links.
    Network,
    /// Corosync exited.
    CorosyncExited,
    /// Pacemaker exited.
    PacemakerExited,
    /// It stopped without warning: a power loss, a reset, a crash, or a freeze from which it did not resume.
    Halted,
    /// The evidence does not tell.
    Unknown,
}

/// An attempt to fence a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// When it ended.
    pub at: Millis,
    /// The reason if it has failed.
    pub failure: Option<String>,
    /// The program that asked for it, unless that is the cluster itself.
    pub client: Option<String>,
    /// See [`Execution`]. It is empty in the journals of earlier releases.
    pub execution: Execution,
}

impl Attempt {
    /// Names who asked, such as `stonith_admin on n2`.
    #[must_use]
    pub fn requester(&self) -> String {
        name_requester(self.client.as_deref(), self.execution.origin.as_deref())
    }
}

/// The loss or fencing of a node, up to its return.
#[derive(Clone, Debug, Default)]
pub struct Absence<'a> {
    /// The node.
    pub node: String,
    /// The time of its loss or of the first attempt, whichever came first.
    pub at: Millis,
    /// When it left the membership without a shutdown, if that was seen.
    pub lost_at: Option<Millis>,
    /// The attempts to fence it, the oldest first.
    pub attempts: Vec<Attempt>,
    /// When it joined again.
    pub returned_at: Option<Millis>,
    /// The observations that concern it, the oldest first.
    pub evidence: Vec<&'a Observation>,
    /// When it last joined before. Earlier observations belong to another absence.
    joined_at: Millis,
    /// The time that Corosync needs to notice a loss, if it is known.
    detection: Option<Millis>,
    /// Whether it is the journal's own node.
    is_local: bool,
    /// Whether the journal's node has watched its links.
    are_links_watched: bool,
}

impl<'a> Absence<'a> {
    /// Returns the absence of a node at a time.
    pub(super) fn find<'b>(all: &'b [Absence<'a>], node: &str, at: Millis) -> Option<&'b Absence<'a>> {
        all.iter().rfind(|own| own.node == node && own.covers(at))
    }

    /// Returns the attempt that fenced the node.
    #[must_use]
    pub fn fencing(&self) -> Option<&Attempt> {
        // When a node is switched off on request, the controller notices the loss and adds a request of its own.
        let done = self.attempts.iter().filter(|attempt| attempt.failure.is_none());
        let manual = done.clone().find(|attempt| attempt.client.is_some() && self.reason() == Reason::Requested);
        manual.or(done.clone().next())
    }

    /// Returns the devices that have fenced the node according to the delegate's log, or else the only one that can have.
    #[must_use]
    pub fn devices(&self) -> Vec<&str> {
        let logged = unique(self.evidence.iter().filter_map(|own| match &own.sign {
            Sign::FenceAgent { device, error: None, .. } => Some(device.as_str()),
            _ => None,
        }));
        match self.fencing().map(|attempt| &attempt.execution.devices[..]) {
            Some([only]) if logged.is_empty() => vec![only],
            _ => logged,
        }
    }

    /// Returns the cause.
    #[must_use]
    pub fn reason(&self) -> Reason {
        self.weigh().0
    }

    /// Returns when the scheduler decided to fence the node, if that is the cause.
    pub(super) fn condemned_at(&self) -> Option<Millis> {
        self.weigh().1.filter(|proof| matches!(proof.sign, Sign::Condemned { .. })).map(|proof| proof.at)
    }

    /// Returns the time of the last thing that is known about it.
    #[must_use]
    pub fn last_event_at(&self) -> Millis {
        self.attempts.last().map_or(self.at, |attempt| attempt.at).max(self.returned_at.unwrap_or(0))
    }

    /// Returns since when the whole host has not run, if its own journal tells.
    pub(super) fn silent_since(&self) -> Option<Millis> {
        let proof = self.weigh().1?;
        match proof.sign {
            Sign::HostPaused(length) => Some(proof.at.saturating_sub(length)),
            Sign::Halted => Some(proof.at),
            _ => None,
        }
    }

    /// Returns whether the node was absent at a time, or about to be recorded as such.
    pub(super) fn covers(&self, at: Millis) -> bool {
        self.at - SLACK <= at && self.returned_at.is_none_or(|end| at <= end)
    }

    fn is_by_victim(&self, observation: &Observation) -> bool {
        observation.node.as_ref().map_or(self.is_local, |node| node.eq_ignore_ascii_case(&self.node))
    }

    /// Returns the cause, and the observation that shows it.
    fn weigh(&self) -> (Reason, Option<&'a Observation>) {
        let left_at = self.lost_at.unwrap_or(self.at);
        // A node is only dropped after a good part of the detection time, so a shorter pause is harmless.
        let is_fatal = |end: Millis, length: Millis| {
            end.saturating_sub(length) <= left_at && length >= self.detection.map_or(0, |time| time / 3)
        };
        // Whatever the node noticed later than that is a consequence: its daemons exit when they learn that they were fenced.
        let is_in_time = |own: &Observation| own.at <= left_at.saturating_add(SLACK);

        let judge = |own: &Observation| match own.sign {
            Sign::Condemned { .. } if own.at <= left_at => Some(Reason::Condemned),
            Sign::FenceRequest { is_manual: true, .. } if own.at < left_at => Some(Reason::Requested),
            _ if !self.is_by_victim(own) => None,
            Sign::HostPaused(length) if is_fatal(own.at, length) => Some(Reason::Paused),
            Sign::CorosyncPaused(length) if is_fatal(own.at, length) => Some(Reason::CorosyncStalled),
            _ if !is_in_time(own) => None,
            Sign::CorosyncHung if !self.has_recovered_from(own, left_at) => Some(Reason::CorosyncStalled),
            Sign::Unreachable(ref peers) if self.is_isolation(peers) => Some(Reason::Network),
            Sign::CorosyncExited => Some(Reason::CorosyncExited),
            Sign::PacemakerExited => Some(Reason::PacemakerExited),
            // The fencing also ends the journal, but only after the loss.
            Sign::Halted if self.has_halted_first(own.at) => Some(Reason::Halted),
            _ => None,
        };
        let found = self.evidence.iter().filter_map(|own| Some((judge(own)?, Some(*own))));

        // Merged requests end together, in any order.
        let until = self.lost_at.unwrap_or(self.at + 1000);
        let is_requested = self.attempts.iter().any(|attempt| attempt.client.is_some() && attempt.at <= until);
        let fallback = (if is_requested { Reason::Requested } else { Reason::Unknown }, None);
        found.chain([fallback]).min_by_key(|(reason, _)| *reason).unwrap_or(fallback)
    }

    /// Returns whether Corosync reported something between a hang and the loss, so that the hang was only a brief one.
    fn has_recovered_from(&self, hang: &Observation, left_at: Millis) -> bool {
        let mut later =
            self.evidence.iter().filter(|own| self.is_by_victim(own) && (hang.at..left_at).contains(&own.at));
        later.any(|own| matches!(own.sign, Sign::Unreachable(_) | Sign::CorosyncExited))
    }

    /// Returns whether the node lost its links to a peer that survived. Peers only copy such signs about themselves.
    fn is_isolation(&self, peers: &[String]) -> bool {
        let mut requesters = self.attempts.iter().filter_map(|attempt| attempt.execution.origin.as_ref());
        !self.is_local || requesters.any(|node| peers.contains(node))
    }

    /// Returns whether the node was dead before it was fenced: its journal had ended, and its links were down.
    fn has_halted_first(&self, end: Millis) -> bool {
        let Some(lost_at) = self.lost_at else { return false };
        end < lost_at && self.were_links_down(lost_at)
    }

    /// Returns whether a peer had lost all links to the node by a time.
    fn were_links_down(&self, at: Millis) -> bool {
        let is_down = |own: &&Observation| matches!(own.sign, Sign::Unreachable(_)) && own.at <= at;
        self.evidence.iter().filter(|own| !self.is_by_victim(own)).any(is_down)
    }

    /// Picks its evidence from observations that are sorted by time.
    fn gather(&mut self, all: &[&'a Observation]) {
        let is_victim = |node: &String| node.eq_ignore_ascii_case(&self.node);
        let end = self.returned_at.unwrap_or(Millis::MAX);

        // A node does not see its own loss, but its peers tell it.
        let since_join = within(all, &(self.joined_at..end), |own| own.at);
        if self.lost_at.is_none() {
            let is_loss = |own: &&&Observation| matches!(&own.sign, Sign::Lost(node) if is_victim(node));
            let losses = since_join.iter().filter(is_loss).map(|own| own.at);
            let last_loss = |until: Millis| losses.clone().filter(|at| *at <= until).max();

            // If it has rejoined while its fencing was under way, the later loss is only the effect of that fencing.
            let mut recent = within(since_join, &(self.at - PENDING_MAX..self.at), |own| own.at).iter();
            let request = recent.rfind(
                |own| matches!(&own.sign, Sign::FenceRequest { target, is_manual: false, .. } if is_victim(target)),
            );
            let rejoined = request.and_then(|own| last_loss(own.at).filter(|at| *at >= self.at - PENDING_MAX));
            self.lost_at = rejoined.or_else(|| last_loss(self.at.saturating_add(SLACK)));
        }
        let first = self.lost_at.map_or(self.at, |lost_at| lost_at.min(self.at));
        let last = self.attempts.last().map_or(first, |attempt| attempt.at);
        let begin = first.saturating_sub(self.detection.unwrap_or(DETECTION_DEFAULT)).saturating_sub(SLACK);
        let is_near = |own: &Observation| (begin..=first.saturating_add(SLACK)).contains(&own.at);

        let concerns = |own: &&Observation| match &own.sign {
            Sign::FenceAgent { target, .. } => {
                is_victim(target) && (begin..=last.saturating_add(SLACK)).contains(&own.at)
            }
            // A fencing delay can lie between these and the loss.
            Sign::FenceRequest { target, .. } | Sign::Condemned { target, .. } => {
                is_victim(target) && own.at >= begin.saturating_sub(DETECTION_DEFAULT)
            }
            Sign::HostPaused(length) | Sign::CorosyncPaused(length) => {
                let is_around = own.at >= begin && own.at.saturating_sub(*length) <= first;
                is_around && (own.node.is_none() || self.is_by_victim(own))
            }
            Sign::Watching(_) | Sign::Lost(_) | Sign::DoubleRun { .. } => false,
            _ if own.at > end => false,
            Sign::Link { peer, .. } => is_victim(peer) && is_near(own),
            Sign::Unreachable(peers) if !self.is_by_victim(own) => peers.iter().any(is_victim) && is_near(own),
            Sign::Halted => self.is_by_victim(own) && (begin..=last.saturating_add(SLACK)).contains(&own.at),
            _ => self.is_by_victim(own) && is_near(own),
        };
        let until = end.saturating_add(SLACK).min(last.saturating_add(PAUSE_MAX));
        self.evidence = within(all, &(self.joined_at..until), |own| own.at).iter().copied().filter(concerns).collect();
    }
}

/// The absences so far, while a journal is read from its beginning.
#[derive(Default)]
struct Roll<'a> {
    all: Vec<Absence<'a>>,
    /// The position of each node's absence that has not ended.
    open: BTreeMap<String, usize>,
    joined_at: BTreeMap<String, Millis>,
    /// When the fencing of each node was last requested.
    requested_at: BTreeMap<String, Millis>,
    are_links_watched: bool,
}

impl<'a> Roll<'a> {
    /// Returns a node's open absence, or begins one.
    fn absence(&mut self, node: &str, at: Millis) -> &mut Absence<'a> {
        let index = *self.open.entry(node.to_owned()).or_insert(self.all.len());
        if index == self.all.len() {
            let joined_at = self.joined_at.get(node).copied().unwrap_or(0);
            let are_links_watched = self.are_links_watched;
            self.all.push(Absence { node: node.to_owned(), at, joined_at, are_links_watched, ..Absence::default() });
        }
        &mut self.all[index]
    }

    /// Continues a node's last absence if it has only just returned while its fencing was under way. That fencing then hits it.
    /// Returns the time of that return.
    fn reopen(&mut self, node: &str, at: Millis) -> Option<Millis> {
        let (index, last) = self.all.iter_mut().enumerate().rfind(|(_, own)| own.node == node)?;
        let limit = if last.attempts.is_empty() { PENDING_MAX } else { FENCING_MAX };
        let returned_at = last.returned_at.filter(|time| at - time <= limit)?;

        // A node that resumes learns of the request and of its own loss in either order.
        let since = last.joined_at.max(last.at - SLACK);
        let was_requested = self.requested_at.get(node).is_some_and(|time| *time >= since);
        if last.fencing().is_some() || (!was_requested && last.attempts.is_empty()) {
            return None;
        }
        last.returned_at = None;
        self.open.insert(node.to_owned(), index);
        Some(returned_at)
    }

    /// Forgets a node's open absence if `is_over` says so. The journal has then missed the node's return, or it never left.
    fn close_if(&mut self, node: &str, is_over: impl Fn(&Absence<'a>) -> bool) {
        if let Some(own) = self.open.get(node).map(|index| &self.all[*index]).filter(|own| is_over(own)) {
            let end = own.attempts.last().map_or(own.at, |attempt| attempt.at);
            self.joined_at.insert(node.to_owned(), end.saturating_add(1));
            self.open.remove(node);
        }
    }

    fn join(&mut self, node: &str, at: Millis) {
        self.joined_at.insert(node.to_owned(), at);
        if let Some(index) = self.open.remove(node) {
            self.all[index].returned_at = Some(at);
        }
    }

    fn follow(&mut self, Entry { at, fact }: &Entry, local: Option<&str>) {
        let at = *at;
        match fact {
            Fact::Node { node, state: Presence::Lost, unnoticed } => {
                let detection = unnoticed.unwrap_or(DETECTION_DEFAULT).saturating_add(SLACK);
                self.close_if(node, |own| at - own.attempts.last().map_or(own.at, |last| last.at) > detection);
                self.reopen(node, at);
                let absence = self.absence(node, at);
                absence.lost_at.get_or_insert(at);
                absence.detection = *unnoticed;
            }
            // A node that only begins to join may still be fenced for its loss.
            Fact::Node { node, state: Presence::Online, .. } => self.join(node, at),
            Fact::Fencing { node, failure, client, execution } => {
                // The fencer reports each of several requests that it has merged.
                self.close_if(node, |own| {
                    let limit = if own.lost_at.is_some() { FENCING_MAX } else { SLACK };
                    own.fencing().is_some_and(|done| at - done.at > limit)
                });
                let execution = execution.clone().unwrap_or_default();
                let attempt = Attempt { at, failure: failure.clone(), client: client.clone(), execution };

                // An attempt that fails after the node's return does not make it absent again.
                let returned_at = self.reopen(node, at);
                self.absence(node, at).attempts.push(attempt);
                if let (Some(time), Some(_)) = (returned_at, failure) {
                    self.join(node, time);
                }
            }
            Fact::Gap(_) => local.into_iter().for_each(|node| self.join(node, at)),
            Fact::Observation(Observation { node: None, sign, .. }) => match sign {
                Sign::FenceRequest { target, .. } => drop(self.requested_at.insert(target.clone(), at)),
                Sign::Watching(_) => self.are_links_watched = true,
                Sign::CorosyncExited | Sign::ServiceStopped | Sign::Halted => self.are_links_watched = false,
                _ => {}
            },
            _ => {}
        }
    }
}

impl Journal {
    /// Returns the absences of all nodes, the oldest first.
    #[must_use]
    pub fn absences(&self) -> Vec<Absence<'_>> {
        self.absences_of(self.local_name())
    }

    /// Returns a node's last absence up to a time. `live` is the running cluster with the name of this node.
    #[must_use]
    pub fn last_absence(&self, node: &str, until: Millis, live: Option<(&Input, &str)>) -> Option<Absence<'_>> {
        let all = self.absences_of(live.map(|(_, name)| name).or(self.local_name()));
        let mut last = all.into_iter().rfind(|own| own.node.eq_ignore_ascii_case(node) && own.at <= until)?;

        for Attempt { execution, .. } in last.attempts.iter_mut().filter(|attempt| attempt.failure.is_none()) {
            if let Some((input, _)) = live
                && let (Some(delegate), []) = (&execution.delegate, &execution.devices[..])
            {
                execution.devices = configured_devices(input, node, delegate);
            }
        }
        Some(last)
    }

    /// Returns entries for the attempts in the fencer's history that the journal lacks, such as the fencing of its own node.
    #[must_use]
    pub fn missed_fencings(&self, history: &[HistoryEntry]) -> Vec<Entry> {
        let ended =
            history.iter().filter(|own| matches!(own.state, State::Done | State::Failed) && !own.is_unfencing());
        ended.filter_map(|entry| self.missed_attempt(entry)).collect()
    }

    /// Converts an entry of the fencer's history. Returns `None` if the journal has it.
    fn missed_attempt(&self, entry: &HistoryEntry) -> Option<Entry> {
        let (seconds, nanoseconds) = entry.ended;
        let at = seconds.saturating_mul(1000).saturating_add(nanoseconds / 1_000_000).clamp(0, Millis::MAX / 2);
        let is_done = entry.state == State::Done;
        let is_same = |known: &Entry| matches!(&known.fact, Fact::Fencing { node, failure, .. } if entry.target.eq_ignore_ascii_case(node) && failure.is_none() == is_done);
        // The history has the time of another node, and a membership change can hold up the notification.
        if within(&self.entries, &(at - SLACK..at + FENCING_MAX), |known| known.at).iter().any(is_same) {
            return None;
        }

        let execution = Execution {
            action: Some(entry.action.clone()),
            origin: entry.origin.clone().map(String::from),
            delegate: entry.delegate.clone(),
            is_late: true,
            ..Execution::default()
        };
        let fact = Fact::Fencing {
            node: entry.target.clone().into(),
            failure: (!is_done)
                .then(|| describe_fence_failure(&entry.result).unwrap_or_else(|| "unknown error".to_owned())),
            client: manual_client(entry.client_name.as_deref()),
            execution: Some(execution),
        };
        Some(Entry { at, fact })
    }

    fn absences_of(&self, local: Option<&str>) -> Vec<Absence<'_>> {
        let mut roll = Roll::default();
        self.entries.iter().for_each(|entry| roll.follow(entry, local));

        let mut observations: Vec<&Observation> = self.observations().collect();
        observations.sort_by_key(|own| own.at);
        for absence in &mut roll.all {
            absence.is_local = local.is_some_and(|name| name.eq_ignore_ascii_case(&absence.node));
            absence.gather(&observations);
        }
        roll.all
    }
}
