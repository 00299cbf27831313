//! The JSON of `why` and `incidents`. Times are seconds since 1970, and durations are seconds.

use super::forecasts::{Effect, effect};
use crate::{
    incidents::Listing,
    text::{clock, seconds},
};
use core_diagnosis::{
    Author,
    journal::{self, Lane, Millis, Sign},
    why::Explanation,
    word,
};
use core_scheduler::Happening;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

/// The output of `cluster-status why --json`. Times are seconds since 1970, and durations are seconds.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Why<'a> {
    resource: &'a str,
    text: String,
    time: Option<i64>,
    /// The scheduler's saved input with the decision.
    input: Option<&'a str>,
    /// The resources that have passed the cause on, from the first one.
    story: Vec<Step<'a>>,
    awaits_fencing_of: Option<&'a str>,
    /// The nodes that know more.
    ask: Option<&'a Vec<String>>,
    /// The kind of the first cause, such as `loss`, `failure` or `configuration`.
    origin: Option<String>,
    downtime: Option<f64>,
    /// The longest time by which the downtime can have begun earlier.
    unnoticed: Option<f64>,
    planned: Option<bool>,
    trigger: Option<Trigger<'a>>,
    /// The nodes on which the resource was active at once.
    double_run: Option<&'a Vec<String>>,
    node: Option<Absence<'a>>,
}

#[derive(Serialize, JsonSchema)]
struct Step<'a> {
    resource: &'a str,
    reason: &'a str,
    #[serde(flatten)]
    effect: Effect,
}

/// The change that made the scheduler interrupt the resource.
#[derive(Serialize, JsonSchema)]
struct Trigger<'a> {
    kind: String,
    change: &'a str,
    time: f64,
    author: Option<&'a Author>,
}

/// The loss or fencing of a node.
#[derive(Serialize, JsonSchema)]
struct Absence<'a> {
    name: &'a str,
    /// Such as `network`, `halted` or `requested`.
    cause: String,
    lost: Option<f64>,
    fenced: Option<f64>,
    returned: Option<f64>,
    devices: Vec<&'a str>,
    attempts: Vec<Attempt<'a>>,
    evidence: Vec<Fact>,
}

/// An attempt to fence a node.
#[derive(Serialize, JsonSchema)]
struct Attempt<'a> {
    time: f64,
    task: Option<&'a str>,
    error: Option<&'a str>,
    client: &'a str,
    origin: Option<&'a str>,
    delegate: Option<&'a str>,
    reason: Option<&'a str>,
}

#[derive(Serialize, JsonSchema)]
struct Fact {
    time: f64,
    text: String,
}

fn absence<'a>(absence: &'a journal::Absence<'_>) -> Absence<'a> {
    let attempts = absence.attempts.iter().map(|journal::Attempt { at, failure, client, execution }| Attempt {
        time: seconds(*at),
        task: execution.action.as_deref(),
        error: failure.as_deref(),
        client: client.as_deref().unwrap_or("pacemaker-controld"),
        origin: execution.origin.as_deref(),
        delegate: execution.delegate.as_deref(),
        reason: execution.reason.as_deref(),
    });
    Absence {
        name: &absence.node,
        cause: word(absence.reason()),
        lost: absence.lost_at.map(seconds),
        fenced: absence.fencing().map(|done| seconds(done.at)),
        returned: absence.returned_at.map(seconds),
        devices: absence.devices(),
        attempts: attempts.collect(),
        evidence: absence.evidence.iter().map(|own| Fact { time: seconds(own.at), text: own.to_string() }).collect(),
    }
}

pub(crate) fn why<'a>(resource: &'a str, explanation: &'a Explanation<'_>) -> Why<'a> {
    let account = explanation.accounts.last();
    let story = account.into_iter().flat_map(journal::Account::links).map(|(link, happening)| Step {
        resource: &link.resource,
        reason: &link.reason,
        effect: effect(&happening.unwrap_or(Happening::StaysStopped)),
    });
    let trigger = account.and_then(|account| account.interruption.loss.cause.trigger.as_ref()).map(|own| Trigger {
        kind: word(own.kind),
        change: &own.change,
        time: seconds(own.at),
        author: own.author.as_ref(),
    });

    // Plans do not show how long anything has taken.
    let seen = account.filter(|account| account.planned.is_none()).map(|account| account.interruption);
    Why {
        resource,
        text: explanation.tell(&clock).join("\n"),
        time: explanation.at().map(|at| at / 1000),
        input: explanation.input.as_deref(),
        story: story.collect(),
        awaits_fencing_of: explanation.awaits_fencing_of.as_deref(),
        ask: Some(&explanation.ask).filter(|nodes| !nodes.is_empty()),
        origin: seen.map(|own| word(own.loss.cause.origin)),
        downtime: seen.map(|own| own.downtime(crate::journal::now())).map(|time| seconds(time.end - time.start)),
        unnoticed: seen.and_then(|own| own.unnoticed()).map(seconds),
        planned: seen.map(|own| own.is_planned()),
        trigger,
        double_run: explanation.double_run.and_then(|own| match &own.sign {
            Sign::DoubleRun { nodes, .. } => Some(nodes),
            _ => None,
        }),
        node: explanation.absence.as_ref().or(account.and_then(|account| account.absence.as_ref())).map(absence),
    }
}

/// The output of `cluster-status incidents --json`. Times are seconds since 1970, and durations are seconds.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Incidents<'a> {
    incidents: Vec<Incident<'a>>,
    gaps: Vec<Gap>,
    remarks: &'a [String],
}

#[derive(Serialize, JsonSchema)]
struct Incident<'a> {
    id: i64,
    begin: f64,
    end: f64,
    cause: &'a str,
    downtime: BTreeMap<&'a str, f64>,
    /// The longest known time by which a downtime can have begun earlier.
    unnoticed: f64,
    /// Whether one can have begun at any earlier time.
    unbounded: bool,
    /// Whether a resource is still down.
    open: bool,
}

/// A time in which the node saw nothing. That before the journal has no begin.
#[derive(Serialize, JsonSchema)]
struct Gap {
    begin: Option<f64>,
    end: f64,
}

fn incident<'a>(incident: &'a journal::Incident<'_>, now: Millis) -> Incident<'a> {
    Incident {
        id: incident.id,
        begin: seconds(incident.time.start),
        end: seconds(incident.time.end),
        cause: &incident.cause,
        downtime: incident.downtime(now).into_iter().map(|(resource, time)| (resource, seconds(time))).collect(),
        unnoticed: seconds(incident.unnoticed()),
        unbounded: incident.is_unbounded(),
        open: incident.is_open(),
    }
}

pub(crate) fn incidents<'a>(Listing { incidents, gaps, remarks, now }: &'a Listing<'_>) -> Incidents<'a> {
    let gaps = gaps.iter().map(|(begin, end)| Gap { begin: begin.map(seconds), end: seconds(*end) }).collect();
    Incidents { incidents: incidents.iter().map(|own| incident(own, *now)).collect(), gaps, remarks }
}

/// The output of `cluster-status incidents --json ID`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Timeline<'a> {
    #[serde(flatten)]
    incident: Incident<'a>,
    facts: Vec<Fact>,
    lanes: Vec<Row<'a>>,
}

#[derive(Serialize, JsonSchema)]
struct Row<'a> {
    #[serde(flatten)]
    lane: Lane<'a>,
    spans: Vec<Span>,
}

#[derive(Serialize, JsonSchema)]
struct Span {
    /// `detection`, `fencing`, `stop`, `start`, `failure` or `down`.
    phase: String,
    begin: f64,
    end: f64,
    text: String,
}

pub(crate) fn timeline<'a>(own: &'a journal::Incident<'_>, now: Millis) -> Timeline<'a> {
    let span = |journal::Span { phase, time, text, .. }| Span {
        phase: word(phase),
        begin: seconds(time.start),
        end: seconds(time.end),
        text,
    };
    let lanes = own.timeline().into_iter().map(|(lane, all)| Row { lane, spans: all.into_iter().map(span).collect() });
    let facts = own.entries.iter().map(|entry| Fact { time: seconds(entry.at), text: entry.fact.to_string() });
    Timeline { incident: incident(own, now), facts: facts.collect(), lanes: lanes.collect() }
}
