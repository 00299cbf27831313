//! Tells an absence: its cause first, then the fencing, and then the evidence.

use super::{Absence, Attempt, Reason};
use crate::journal::{Millis, Observation, Sign, account::times, format_duration};
use crate::readiness::subjects::MANUAL;
use core_scheduler::enumerate;

/// Maximum number of observations that are listed as evidence, and of errors of fence agents.
const EVIDENCE_MAX: usize = 10;
const ERRORS_MAX: usize = 3;

impl Absence<'_> {
    /// Returns the cause as a clause. Returns `None` if the evidence does not tell.
    #[must_use]
    pub fn describe_cause(&self) -> Option<String> {
        let (reason, proof) = self.weigh();
        let node = &self.node;
        let requester = || Some(self.attempts.iter().find(|own| own.client.is_some())?.requester());
        let only = |what: &str| format!("{what} on {node} while the host kept running");
        Some(match (reason, proof.map(|own| &own.sign)) {
            (_, Some(Sign::Condemned { reason, .. })) => reason.clone(),
            (_, Some(Sign::FenceRequest { requester, .. })) => format!("{requester} requested the fencing of {node}"),
            (Reason::Requested, _) => format!("{} requested the fencing of {node}", requester()?),
            (_, Some(Sign::HostPaused(time))) => format!("{node} was frozen for {}", format_duration(*time)),
            (_, Some(Sign::CorosyncPaused(time))) => {
                format!("Corosync on {node} was not scheduled for {}", format_duration(*time))
            }
            (Reason::CorosyncStalled, _) => only("Corosync hung"),
            (Reason::Network, _) => format!("{node} kept running but was cut off from the cluster network"),
            (Reason::CorosyncExited, _) => only("Corosync crashed or was killed"),
            (Reason::PacemakerExited, _) => only("Pacemaker crashed or was killed"),
            (Reason::Halted, _) => format!(
                "{node} stopped without warning, as after a power loss, a reset, a kernel crash or a lasting freeze"
            ),
            _ => return None,
        })
    }

    /// Returns the account as paragraphs. `clock` formats a time.
    #[must_use]
    pub fn tell(&self, clock: &dyn Fn(Millis) -> String) -> Vec<String> {
        let node = &self.node;
        let is_deliberate = matches!(self.reason(), Reason::Condemned | Reason::Requested);
        let lost = if is_deliberate { None } else { self.lost_at.map(clock) };
        let event = match (lost, self.fencing().map(|done| clock(done.at))) {
            (Some(lost), Some(fenced)) => format!("{node} was lost at {lost} and fenced at {fenced}"),
            (Some(lost), None) if self.returned_at.is_some() => {
                format!("{node} was lost at {lost}, and was not fenced")
            }
            (Some(lost), None) => format!("{node} was lost at {lost}, and has not been fenced"),
            (None, Some(fenced)) => format!("{node} was fenced at {fenced}"),
            (None, None) => format!("{node} was to be fenced at {}, but no attempt has succeeded", clock(self.at)),
        };

        let mut paragraphs = vec![format!("{event}. {}", self.tell_cause())];
        if !is_deliberate && let Some(reason) = self.attempts.iter().find_map(|own| own.execution.reason.as_ref()) {
            paragraphs.push(format!("The scheduler's reason to fence it: '{reason}'."));
        }
        paragraphs.extend(self.tell_failures(clock));
        paragraphs.extend(self.tell_agent_errors());
        paragraphs.extend(self.fencing().map(|done| self.tell_fencing(done)));
        paragraphs.extend(self.tell_evidence(clock));
        paragraphs.extend(self.returned_at.map(|at| format!("{node} rejoined the cluster at {}.", clock(at))));
        paragraphs
    }

    /// Tells the cause, or else what is known and what is missing.
    pub(in crate::journal) fn tell_cause(&self) -> String {
        if let Some(cause) = self.describe_cause() {
            return format!("Cause: {cause}.");
        }
        let node = &self.node;
        let links = match self.lost_at {
            // The fencer's history can be ahead of the journal's file, which then lacks the loss.
            at if self.were_links_down(at.unwrap_or(self.at)) => format!(
                "All links to {node} went down. From outside, a power loss, a network failure and a dead Corosync cannot be told apart."
            ),
            // Only the members of Corosync's ring have a detection time.
            Some(_) if self.are_links_watched && self.detection.is_some() => format!(
                "This node saw no link to {node} fail before the loss, which suggests a failed daemon or packet loss there."
            ),
            _ => format!("This node has no record of the links to {node}."),
        };
        let testimony = match self.returned_at {
            _ if self.evidence.iter().any(|own| self.is_by_victim(own)) => {
                format!("The journal of {node} shows no cause, so read its system log.")
            }
            None if self.lost_at.is_some() || self.are_links_watched => {
                format!("The journal of {node} may tell more once that node is back.")
            }
            _ => format!("No journal of {node} has reported on that time, so read its system log."),
        };
        format!("{links} {testimony}")
    }

    fn tell_fencing(&self, done: &Attempt) -> String {
        let execution = &done.execution;
        if execution.delegate.as_deref() == Some(MANUAL) {
            return format!("No device was used: {} confirmed manually that {} was down.", done.requester(), self.node);
        }

        let action = execution.action.as_ref().map_or_default(|action| format!(" ({action})"));
        let delegate = execution.delegate.as_ref().map_or_default(|node| format!(" by {node}"));
        let device = match (&self.devices()[..], &execution.devices[..]) {
            ([], []) => "a device that was not recorded".to_owned(),
            ([], candidates) => format!("one of the devices {}", enumerate(candidates)),
            ([device], _) => format!("device {device}"),
            (devices, _) => format!("the devices {}", enumerate(devices)),
        };
        format!("The fencing{action} was requested by {} and executed{delegate} through {device}.", done.requester())
    }

    fn tell_failures(&self, clock: &dyn Fn(Millis) -> String) -> Option<String> {
        let failed: Vec<&Attempt> = self.attempts.iter().take_while(|attempt| attempt.failure.is_some()).collect();
        let last = failed.last()?;
        let delegate = last.execution.delegate.as_ref().map_or_default(|node| format!(" on {node}"));
        let (count, at, error) = (times(failed.len()), clock(last.at), last.failure.as_ref()?);
        Some(format!("Fencing failed {count}, last at {at}{delegate} for {}: '{error}'.", last.requester()))
    }

    /// Tells the last error of each fence device.
    pub(in crate::journal) fn tell_agent_errors(&self) -> Option<String> {
        let mut errors: Vec<(&String, String)> = Vec::new();
        for Observation { node, sign, .. } in self.evidence.iter().rev() {
            if let Sign::FenceAgent { device, error: Some(error), .. } = sign
                && errors.iter().all(|(known, _)| *known != device)
            {
                let node = node.as_deref().unwrap_or("this node");
                errors.push((device, format!("The agent of fence device {device} failed on {node}: '{error}'.")));
            }
        }
        errors.into_iter().take(ERRORS_MAX).map(|(_, text)| text).reduce(|all, text| format!("{all} {text}"))
    }

    fn tell_evidence(&self, clock: &dyn Fn(Millis) -> String) -> Option<String> {
        let is_redundant = |own: &Observation| match own.sign {
            Sign::FenceAgent { .. } | Sign::FenceRequest { .. } | Sign::Condemned { .. } => true,
            // Every fencing ends a journal.
            Sign::Halted => self.reason() < Reason::Halted,
            // Each of its links is listed.
            Sign::Unreachable(_) => own.node.is_none() && !self.is_local,
            _ => false,
        };
        let listed = self.evidence.iter().filter(|own| !is_redundant(own)).take(EVIDENCE_MAX);
        let clauses: Vec<String> = listed.map(|own| format!("{own} at {}", clock(own.at))).collect();
        (!clauses.is_empty()).then(|| format!("Evidence: {}.", clauses.join("; ")))
    }
}
