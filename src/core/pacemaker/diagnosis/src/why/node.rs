//! Finds the last time that a node left the cluster, and why.

use super::{Explanation, Inquiry, Question};
use crate::journal::{Fact, Millis, Presence, Reason, Sign, scheduler_reason};
use core_status::Status;
use std::ops::Range;

/// Time before a fencing in which the scheduler's decision is looked for, and the number of inputs that are searched at most.
const DECISION_AGE_MAX: Millis = 600_000;
const INPUTS_MAX: usize = 500;
/// Time after a loss or fencing in which the CIB records the node as stopped because of that. No node restarts so quickly.
const AFTERMATH: Millis = 10_000;

/// A departure without an absence in the journal: a shutdown, or a loss or restart that this node has not seen.
struct Departure {
    at: Millis,
    sentences: Vec<String>,
    /// The nodes that have seen the cause. `None` if it is known.
    witnesses: Option<Vec<String>>,
}

impl Inquiry<'_> {
    /// Adds the node's last absence and what has happened since. Returns false if nothing knows such a node.
    pub(super) fn add_node<'b>(&'b self, explanation: &mut Explanation<'b>) -> bool {
        let Question { name, until, journal, live, .. } = &self.question;
        let absence = journal.last_absence(name, self.until, live.as_ref().map(|live| (&live.input, &*live.node)));
        let status = self.status.as_ref().filter(|status| status.nodes.find(name).is_some());
        let (departure, was_seen) = self.find_departure();
        let mismatch = self.tell_mismatch();
        if absence.is_none() && status.is_none() && !was_seen && mismatch.is_none() {
            return false;
        }

        let since = absence.as_ref().map_or(0, |own| own.returned_at.unwrap_or(own.last_event_at() + AFTERMATH));
        let mut has_cause = false;
        if let Some(Departure { at, sentences, witnesses }) = departure.filter(|own| own.at > since) {
            has_cause = witnesses.is_none();
            explanation.ask = witnesses.unwrap_or_default();
            explanation.departure = Some((at, sentences));
        } else if let Some(own) = &absence {
            has_cause = own.reason() != Reason::Unknown;
            if !has_cause && !own.lost_at.is_some_and(|at| journal.has_seen_loss(&own.node, at)) {
                explanation.ask = self.find_witnesses(&(own.lost_at.unwrap_or(own.at)..own.last_event_at()));
            }
        } else if mismatch.is_none() {
            let text = format!("Neither the journal nor the fencing history has a loss or a fencing of {name}.");
            explanation.preface.push(text);
        }

        if until.is_none()
            && let Some(reason) = status.and_then(|own| scheduler_reason(own.clone(), name))
        {
            explanation.remarks.push(format!("The scheduler now wants {name} fenced: '{reason}'."));
            explanation.awaits_fencing_of = Some((*name).to_owned());
        } else if let Some(own) = absence.as_ref().filter(|own| !has_cause && own.lost_at.is_none()) {
            self.add_decision(explanation, own.at - DECISION_AGE_MAX..own.at + 5000);
        }

        explanation.is_complete |= has_cause || mismatch.is_some();
        explanation.preface.extend(mismatch);
        explanation.absence = absence;
        true
    }

    /// Tells that the node cannot join because its key or its use of encryption differs, if that is so now.
    fn tell_mismatch(&self) -> Option<String> {
        let Question { name, until, live, .. } = &self.question;
        let (Some(live), None) = (live, until) else { return None };
        let mut faults = live.faults.iter().filter(|own| ["key", "encrypted", "unencrypted"].contains(&&*own.kind));
        let fault = faults.find(|own| [&own.peer, &live.node].iter().any(|node| node.eq_ignore_ascii_case(name)))?;
        Some(format!("{name} is cut off: {}. {}.", fault.text, fault.advice))
    }

    /// Returns the node's last departure, and whether the journal has any state of it.
    fn find_departure(&self) -> (Option<Departure>, bool) {
        let Question { name, journal, live, clock, .. } = &self.question;
        let is_local = live.as_ref().is_some_and(|live| live.node.eq_ignore_ascii_case(name));
        let is_offline =
            self.status.as_ref().is_some_and(|own| own.nodes.find(name).is_some_and(|node| !own[node].online));
        let departure = |at, text, witnesses| Departure { at, sentences: vec![text], witnesses };

        let mut found: Vec<Departure> = Vec::new();
        let mut presence = None;
        for entry in journal.entries().iter().take_while(|entry| entry.at <= self.until) {
            match &entry.fact {
                Fact::Node { node, state, .. } if node.eq_ignore_ascii_case(name) => {
                    // The CIB also records a lost node as stopped once it is fenced.
                    if presence.replace(*state) != Some(Presence::Lost) && *state == Presence::Stopped {
                        let text = format!("{name} shut down cleanly at {}.", clock(entry.at));
                        found.push(departure(entry.at, text, None));
                    } else if let (Presence::Online, Some(last)) = (state, found.last_mut()) {
                        last.sentences.truncate(1);
                        last.sentences.push(format!("{name} rejoined the cluster at {}.", clock(entry.at)));
                    }
                }
                Fact::Observation(own)
                    if matches!(&own.sign, Sign::Lost(node) if node.eq_ignore_ascii_case(name))
                        && !journal.has_seen_loss(name, own.at) =>
                {
                    let witnesses = Vec::from_iter(own.node.clone());
                    found.push(departure(own.at, format!("{own} at {}.", clock(own.at)), Some(witnesses)));
                }
                Fact::Gap(Some(_)) if is_local && presence == Some(Presence::Stopped) => {
                    presence = Some(Presence::Online);
                }
                Fact::Gap(Some(begin))
                    if (is_local || is_offline)
                        && entry.at.saturating_sub(*begin) >= AFTERMATH
                        && !matches!(presence, Some(Presence::Stopped | Presence::Lost)) =>
                {
                    let event = match is_local {
                        true => "or its cluster-status service was down",
                        false => "is offline, and may have left during the time",
                    };
                    let text = format!("{name} {event} from {} to {}.", clock(*begin), clock(entry.at));
                    found.push(departure(*begin, text, Some(self.find_witnesses(&(*begin..entry.at)))));
                }
                _ => {}
            }
        }
        (found.into_iter().max_by_key(|own| own.at), presence.is_some())
    }

    /// Adds the last decision to fence the node within a period, if this node was the DC. Returns whether there is one.
    pub(super) fn add_decision(&self, explanation: &mut Explanation<'_>, period: Range<Millis>) -> bool {
        let Question { name, inputs, .. } = &self.question;
        for index in 0..inputs.count.min(INPUTS_MAX) {
            let Ok(input) = (inputs.read)(index) else { continue };
            let at = input.now.timestamp().saturating_mul(1000);
            if at < period.start {
                break;
            }
            if at <= period.end
                && let Some(reason) = scheduler_reason(Status::read(input), name)
            {
                explanation.decision = Some((at, reason));
                explanation.input = Some((inputs.path)(index));
                explanation.is_complete |= explanation.at() == Some(at);
                return true;
            }
        }
        false
    }
}
