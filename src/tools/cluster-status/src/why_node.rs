//! Answers `why NODE` from the journal and the fencer's history. Without a journal, the scheduler's saved inputs and Pacemaker's log
//! add what they can.

use crate::{
    cibs::{self, Upgrader, recorded_input},
    fence_log::FenceLog,
    journal::{self, StoredJournal},
    text::{at_time, clock, seconds},
    why::{Explanation, Why, saved_inputs},
};
use core_diagnosis::journal::{Absence, Fact, Millis, Presence, Reason, Sign, read_agent_runs, scheduler_reason};
use core_status::{Input, Status};
use serde_json::{Value, json};

/// Time before a fencing in which the scheduler's decision is looked for, in seconds.
const DECISION_AGE_MAX: i64 = 600;
/// Maximum number of saved inputs that are searched for it.
const INPUTS_MAX: usize = 500;

fn to_json(absence: &Absence<'_>) -> Value {
    let attempts = absence.attempts.iter().map(|attempt| {
        json!({
            "time": seconds(attempt.at),
            "task": attempt.execution.action,
            "error": attempt.failure,
            "client": attempt.client.as_deref().unwrap_or("pacemaker-controld"),
            "origin": attempt.execution.origin,
            "delegate": attempt.execution.delegate,
            "reason": attempt.execution.reason,
        })
    });
    let evidence = absence.evidence.iter().map(|own| json!({ "time": seconds(own.at), "text": own.to_string() }));
    json!({
        "name": absence.node,
        "cause": absence.reason().name(),
        "lost": absence.lost_at.map(seconds),
        "fenced": absence.fencing().map(|done| seconds(done.at)),
        "returned": absence.returned_at.map(seconds),
        "devices": absence.devices(),
        "attempts": attempts.collect::<Vec<_>>(),
        "evidence": evidence.collect::<Vec<_>>(),
    })
}

impl Explanation {
    /// Adds the facts about a lost or fenced node.
    pub(crate) fn with_absence(self, absence: Option<&Absence<'_>>) -> Explanation {
        Explanation { node: absence.map(to_json), ..self }
    }
}

impl Why {
    /// Answers from the journal and the fencer's history. Returns `None` if neither they nor the cluster have such a node.
    pub(crate) fn answer_for_node(&self, stored: &StoredJournal, live: Option<(&Input, &str)>) -> Option<Explanation> {
        let name = &self.resource;
        let until = self.until_millis();
        let absence = stored.journal.last_absence(name, until, &self.fencing, live);
        let mut states = stored.journal.entries().iter().filter_map(|entry| match &entry.fact {
            Fact::Node { node, state, .. } if node.eq_ignore_ascii_case(name) && entry.at <= until => {
                Some((entry.at, *state))
            }
            _ => None,
        });
        let status =
            live.map(|(input, _)| Status::read(input.clone())).filter(|status| status.nodes.find(name).is_some());
        if absence.is_none() && status.is_none() && states.clone().next().is_none() {
            return None;
        }

        let mut paragraphs = match &absence {
            Some(absence) => absence.tell(&clock),
            None => vec![format!("Neither the journal nor the fencing history has a loss or a fencing of {name}.")],
        };
        let pending = status.filter(|_| self.until.is_none()).and_then(|status| scheduler_reason(status, name));
        paragraphs.extend(pending.iter().map(|reason| format!("The scheduler now wants {name} fenced: '{reason}'.")));

        // The CIB also records a fenced node as stopped, so only a stop after its return is a shutdown.
        let since = absence.as_ref().map_or(0, |own| own.returned_at.unwrap_or(Millis::MAX));
        let shutdown = states.rfind(|(at, state)| *state == Presence::Stopped && *at > since);
        paragraphs.extend(shutdown.map(|(at, _)| format!("{name} shut down cleanly at {}.", clock(at))));

        if let Some((input, _)) =
            live.filter(|_| absence.is_some() && self.until.is_none() && !stored.covers(journal::now()))
        {
            paragraphs.extend(tell_last_run(name, input));
        }
        paragraphs.extend(stored.remarks(until));

        let explanation = Explanation {
            paragraphs,
            is_complete: absence.as_ref().map_or(shutdown.is_some(), |own| own.reason() != Reason::Unknown),
            at: absence.as_ref().map(|own| own.at / 1000),
            awaits_fencing_of: pending.map(|_| name.clone()),
            ..Explanation::default()
        };
        Some(explanation.with_absence(absence.as_ref()))
    }

    /// Adds the scheduler's reason to an answer that has no cause, if this node was the DC.
    pub(crate) fn add_decision(&self, mut explanation: Explanation) -> Explanation {
        let is_lost = explanation.node.as_ref().is_some_and(|node| node["lost"].is_number());
        let at =
            explanation.at.filter(|_| !explanation.is_complete && explanation.awaits_fencing_of.is_none() && !is_lost);
        if let Some(decision) = at.and_then(|at| self.find_decision(at - DECISION_AGE_MAX, at + 5)) {
            explanation.paragraphs.splice(1..1, decision.paragraphs);
            explanation.input = decision.input;
        }
        explanation
    }

    /// Returns the last decision to fence the node in the saved inputs. The times are in seconds since 1970.
    pub(crate) fn find_decision(&self, since: i64, until: i64) -> Option<Explanation> {
        let upgrader = Upgrader::open().ok()?;
        let paths = saved_inputs(&self.folder).ok()?.into_iter().take(INPUTS_MAX);
        let inputs = paths.filter_map(|path| Some((recorded_input(upgrader.upgrade(cibs::read(&path).ok()?)), path)));

        inputs.take_while(|(input, _)| input.now.timestamp() >= since).find_map(|(input, path)| {
            let at = Some(input.now.timestamp()).filter(|at| *at <= until)?;
            let reason = scheduler_reason(Status::read(input), &self.resource)?;
            Some(Explanation {
                paragraphs: vec![format!(
                    "The scheduler decided to fence {} {}: '{reason}'.",
                    self.resource,
                    at_time(at)
                )],
                is_complete: true,
                at: Some(at),
                input: Some(path.to_string_lossy().into_owned()),
                ..Explanation::default()
            })
        })
    }
}

/// Tells the last run of a fence agent against a node, if the local log has one.
fn tell_last_run(node: &str, input: &Input) -> Option<String> {
    let runs = read_agent_runs(&FenceLog::at_start().read().ok()?, &input.cib);
    let last = runs
        .into_iter()
        .rfind(|run| matches!(run, Sign::FenceAgent { target, .. } if target.eq_ignore_ascii_case(node)))?;
    Some(format!("The last attempt in this node's Pacemaker log: {}.", last.noticed_at(0).fact))
}
