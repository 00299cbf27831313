//! The state and the answers as JSON. Scripts read it: fields may be added, but never renamed or removed.
//!
//! The types of the state and of events are the source of `conf/cluster-status.schema.json`, and their comments its descriptions.

use crate::{
    incidents::Listing,
    preflight::{Preflight, SCOPE},
    questions::{Checked, Planned, Previewed},
    report::{FailCount, Failure, Node, Report, Resource, Running},
    text::{clock, optional, seconds},
    verify::{Verified, output::readiness_json},
};
use core_diagnosis::{
    Disruption, Edit, Finding, Outlook,
    journal::{Absence, Incident, Lane, Millis, Sign, Span},
    why::Explanation,
};
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler::Happening;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Returns a value as a line. Control characters that JSON allows are escaped, too, because terminals obey them.
pub(crate) fn line(value: &Value) -> String {
    let mut line = String::new();
    for character in value.to_string().chars() {
        match character.is_control() {
            true => line += &format!("\\u{:04x}", u32::from(character)),
            false => line.push(character),
        }
    }
    line + "\n"
}

fn list<T>(items: &[T], convert: impl Fn(&T) -> Value) -> Value {
    items.iter().map(convert).collect()
}

/// A problem, or a special state.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Finding")]
struct ShownFinding<'a> {
    /// The name by which it can be accepted.
    id: String,
    /// `ok`, `warning`, `critical` or `unknown`.
    severity: &'a str,
    kind: &'a str,
    subject: Option<&'a str>,
    resources: &'a [String],
    text: &'a str,
    advice: Option<&'a str>,
}

fn findings(all: &[Finding]) -> Vec<ShownFinding<'_>> {
    let shown = all.iter().map(|own| ShownFinding {
        id: own.id(),
        severity: own.severity.name(),
        kind: own.kind,
        subject: optional(&own.subject),
        resources: &own.resources,
        text: &own.text,
        advice: optional(&own.advice),
    });
    shown.collect()
}

/// Returns the result of fencing in a word or two.
pub(crate) fn fencing_result(entry: &HistoryEntry) -> &'static str {
    match entry.state {
        State::Done => "ok",
        State::Failed => "failed",
        _ => "in progress",
    }
}

/// The output of `cluster-status --json`. It has only the verdict and Corosync's state while the CIB is not available.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "State")]
struct ShownState<'a> {
    /// `ok`, `warning`, `critical` or `unknown`.
    verdict: &'a str,
    findings: Vec<ShownFinding<'a>>,
    /// What the verdict does not cover.
    gaps: &'a [String],
    corosync: Option<Ring<'a>>,
    #[serde(flatten)]
    cluster: Option<Cluster<'a>>,
}

/// The state of this node's Corosync.
#[derive(Serialize, JsonSchema)]
struct Ring<'a> {
    quorate: bool,
    ring: &'a str,
    votes: BTreeMap<&'a str, u32>,
    links: &'a [crate::corosync::Link],
    faults: Vec<NetworkFault<'a>>,
}

/// A fault of the network that Corosync works around.
#[derive(Serialize, JsonSchema)]
struct NetworkFault<'a> {
    kind: &'a str,
    /// The id of the other node.
    node: &'a str,
    /// Its name.
    peer: &'a str,
    link: Option<&'a str>,
    text: &'a str,
    advice: &'a str,
}

#[derive(Serialize, JsonSchema)]
struct Cluster<'a> {
    name: &'a str,
    dc: Option<&'a str>,
    quorate: bool,
    version: &'a str,
    nodes: &'a [Node],
    resources: &'a [Resource],
    running: &'a [Running],
    /// What the cluster still has to do.
    planned: &'a [String],
    failures: &'a [Failure],
    fail_counts: Vec<&'a FailCount>,
    /// The newest first.
    fencing: Vec<Fencing<'a>>,
}

/// An entry of the fencing history.
#[derive(Serialize, JsonSchema)]
struct Fencing<'a> {
    node: &'a str,
    task: &'a str,
    /// `ok`, `failed` or `in progress`.
    result: &'a str,
    by: Option<&'a str>,
    /// Seconds since 1970.
    time: Option<i64>,
}

pub(crate) fn state(report: &Report) -> Value {
    let corosync = report.corosync.as_ref().map(|own| {
        let faults =
            own.facts.faults.iter().map(|core_diagnosis::NetworkFault { kind, node, peer, link, text, advice }| {
                NetworkFault { kind, node, peer, link: optional(link), text, advice }
            });
        Ring {
            quorate: own.is_quorate,
            ring: &own.ring,
            votes: own.votes.into(),
            links: &own.links,
            faults: faults.collect(),
        }
    });
    let fencing = report.fencing.iter().map(|entry| Fencing {
        node: &entry.target,
        task: &entry.action,
        result: fencing_result(entry),
        by: entry.delegate.as_deref(),
        time: Some(entry.ended.0).filter(|time| *time > 0),
    });

    let Report { name, version, nodes, resources, running, failures, verdict, .. } = report;
    let cluster = report.problem.is_none().then(|| Cluster {
        dc: report.dc.as_deref(),
        quorate: report.has_quorum,
        planned: &verdict.planned,
        fail_counts: report.fail_counts.iter().filter(|own| own.count > 0).collect(),
        fencing: fencing.collect(),
        name,
        version,
        nodes,
        resources,
        running,
        failures,
    });
    let findings = findings(&verdict.findings);
    json!(ShownState { verdict: verdict.severity().name(), findings, gaps: &verdict.gaps, corosync, cluster })
}

/// Returns an object with the fields of two.
fn merged(mut one: Value, other: Value) -> Value {
    if let (Value::Object(fields), Value::Object(more)) = (&mut one, other) {
        fields.extend(more);
    }
    one
}

fn outlook(outlook: &Outlook) -> Value {
    let changed = outlook.changed.iter().map(|(name, instances)| {
        (name.clone(), list(instances, |instance| json!({ "node": instance.node, "promoted": instance.is_promoted })))
    });
    let down = outlook.down.iter().filter(|down| !down.resources.is_empty());
    let down = down.map(|down| json!({ "resources": down.resources, "reason": down.reason }));
    json!({
        "kind": outlook.fault.kind(),
        "subject": outlook.fault.subject(),
        "node": outlook.fault.node(),
        "survived": outlook.is_survived(),
        "certainty": outlook.certainty().name(),
        "assumptions": outlook.assumptions,
        "quorate": outlook.has_quorum,
        "fenced": outlook.fenced,
        "unfenced": outlook.unfenced,
        "down": down.collect::<Value>(),
        "restarted": outlook.restarted,
        "changed": changed.collect::<Map<_, _>>(),
    })
}

pub(crate) fn verify(verified: &Verified) -> Value {
    json!({
        "node": verified.node,
        "verdict": verified.severity().name(),
        "certainty": verified.certainty().name(),
        "findings": findings(&verified.findings),
        "readiness": readiness_json(&verified.readiness),
    })
}

pub(crate) fn check(checked: &Checked) -> Value {
    json!({
        "verdict": checked.severity().name(),
        "survives_node_loss": checked.survives_any_loss(),
        "certainty": checked.certainty.map(core_diagnosis::Certainty::name),
        "summary": checked.headline(),
        "readiness": readiness_json(&checked.readiness),
        "complete": checked.left == 0,
        "findings": findings(&checked.findings),
        "faults": list(&checked.outlooks, outlook),
    })
}

/// Returns the verdict of a preflight, and an object for each question.
pub(crate) fn preflight(preflight: &Preflight) -> Value {
    let mut all = json!({ "verdict": preflight.severity().name(), "summary": preflight.headline(), "scope": SCOPE });
    for answer in &preflight.answers {
        all[answer.key] = answer.details.clone();
        all[answer.key]["summary"] = answer.summary.as_str().into();
        all[answer.key]["findings"] = json!(findings(&answer.findings));
    }
    all
}

/// Returns what happens to a resource, with its nodes before and afterwards.
fn happening(happening: &Happening) -> Value {
    let name = match happening {
        Happening::IsStuck(_) => "stuck",
        Happening::Stops(_) => "stop",
        Happening::Moves(..) => "move",
        Happening::Restarts(_) => "restart",
        Happening::Demotes(_) => "demote",
        Happening::Repromotes(_) => "repromote",
        Happening::Promotes(_) => "promote",
        Happening::Starts(_) => "start",
        Happening::Reloads(_) => "reload",
        Happening::StaysPromoted(_) | Happening::Stays(_) | Happening::StaysStopped => "none",
    };
    json!({ "effect": name, "from": happening.interrupted_on(), "to": happening.started_on() })
}

fn edit(edit: &Edit) -> Value {
    json!({ "change": edit.kind.name(), "id": optional(&edit.id), "element": edit.description })
}

fn disruption(own: &Disruption) -> Value {
    let effect = own.happening.as_ref().map_or_else(|| json!({ "effect": "fence" }), happening);
    merged(
        effect,
        json!({ "subject": own.subject, "reason": optional(&own.reason), "causes": list(&own.causes, edit), "successors": own.successors }),
    )
}

pub(crate) fn preview(
    Planned { preview, caveat, .. }: &Planned,
    Previewed { verdict, worse, better }: &Previewed,
) -> Value {
    json!({
        "verdict": verdict.severity().name(),
        "findings": findings(&verdict.findings),
        "down": preview.outages.iter().flat_map(|outage| &outage.resources).collect::<Vec<_>>(),
        "assumptions": preview.assumptions,
        "changes": list(&preview.edits, edit),
        "disruptions": list(&preview.disruptions, disruption),
        "pending": list(&preview.pending, disruption),
        "calls": list(&preview.calls, |call| {
            json!({ "resource": call.resource, "task": call.task.name(), "interval": call.interval, "node": call.node })
        }),
        "worse": findings(worse),
        "better": findings(better),
        "caveat": caveat,
    })
}

fn absence(absence: &Absence<'_>) -> Value {
    let attempts = list(&absence.attempts, |attempt| {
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
    json!({
        "name": absence.node,
        "cause": absence.reason().name(),
        "lost": absence.lost_at.map(seconds),
        "fenced": absence.fencing().map(|done| seconds(done.at)),
        "returned": absence.returned_at.map(seconds),
        "devices": absence.devices(),
        "attempts": attempts,
        "evidence": list(&absence.evidence, |own| json!({ "time": seconds(own.at), "text": own.to_string() })),
    })
}

pub(crate) fn why(name: &str, explanation: &Explanation<'_>) -> Value {
    let account = explanation.accounts.last();
    let story = account.into_iter().flat_map(|account| account.links()).map(|(link, what)| {
        let effect = happening(&what.unwrap_or(Happening::StaysStopped));
        merged(effect, json!({ "resource": link.resource, "reason": link.reason }))
    });
    // Plans do not show how long anything has taken.
    let seen = account.filter(|account| account.planned.is_none()).map(|account| account.interruption);
    let downtime = seen.map(|own| own.downtime(crate::journal::now()));
    json!({
        "resource": name,
        "text": explanation.tell(&clock).join("\n"),
        "time": explanation.at().map(|at| at / 1000),
        "input": explanation.input,
        "story": story.collect::<Value>(),
        "awaits_fencing_of": explanation.awaits_fencing_of,
        "ask": Some(&explanation.ask).filter(|nodes| !nodes.is_empty()),
        "origin": seen.map(|own| own.fall.cause.origin),
        "downtime": downtime.map(|time| seconds(time.end - time.start)),
        "unnoticed": seen.and_then(|own| own.unnoticed()).map(seconds),
        "planned": seen.map(|own| own.is_planned()),
        "trigger": account.and_then(|account| account.interruption.fall.cause.trigger.as_ref()).map(|own| {
            json!({ "kind": own.kind, "change": own.change, "time": seconds(own.at), "author": own.author })
        }),
        "double_run": explanation.double_run.and_then(|own| match &own.sign {
            Sign::DoubleRun { nodes, .. } => Some(nodes),
            _ => None,
        }),
        "node": explanation.absence.as_ref().or(account.and_then(|account| account.absence.as_ref())).map(absence),
    })
}

fn incident(incident: &Incident<'_>, now: Millis) -> Value {
    let downtime =
        incident.downtime(now).into_iter().map(|(resource, time)| (resource.to_owned(), seconds(time).into()));
    json!({
        "id": incident.id,
        "begin": seconds(incident.time.start),
        "end": seconds(incident.time.end),
        "cause": incident.cause,
        "downtime": downtime.collect::<Map<_, _>>(),
        "unnoticed": seconds(incident.unnoticed()),
        "unbounded": incident.is_unbounded(),
        "open": incident.is_open(),
    })
}

/// Returns a list of incidents, and the journal's gaps.
pub(crate) fn incidents(listing: &Listing<'_>) -> Value {
    json!({
        "incidents": list(&listing.incidents, |own| incident(own, listing.now)),
        "gaps": list(&listing.gaps, |(begin, end)| json!({ "begin": begin.map(seconds), "end": seconds(*end) })),
        "remarks": listing.remarks,
    })
}

/// Returns an incident with its facts and its timeline.
pub(crate) fn timeline(own: &Incident<'_>, now: Millis) -> Value {
    let span = |span: &Span<'_>| json!({ "phase": span.phase.name(), "begin": seconds(span.time.start), "end": seconds(span.time.end), "text": span.text });
    let lanes = list(&own.timeline(), |(lane, spans)| match lane {
        Lane::Node(node) => json!({ "node": node, "spans": list(spans, span) }),
        Lane::Resource(resource) => json!({ "resource": resource, "spans": list(spans, span) }),
    });
    let facts = list(&own.entries, |entry| json!({ "time": seconds(entry.at), "text": entry.fact.to_string() }));
    merged(incident(own, now), json!({ "facts": facts, "lanes": lanes }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        cibs::Upgrader,
        report::tests::{report, report_on},
    };
    use core_cib_model::values::DateTime;
    use core_xml::{Document, Limits};
    use std::{env, path::PathBuf, process::Command};

    #[test]
    fn the_state_has_no_secret_and_no_control_character() {
        let text = line(&merged(state(&report()), json!({ "more": "\u{9b}31m" })));
        assert!(!text.trim_end().contains(char::is_control) && !text.contains("secret"), "{text}");
        assert_eq!(serde_json::from_str::<Value>(&text).expect("JSON")["more"], "\u{9b}31m");
    }

    /// `UPDATE=1` rewrites the file.
    #[test]
    fn the_installed_schema_is_that_of_the_types() {
        let mut generator = schemars::generate::SchemaSettings::draft2020_12().for_serialize().into_generator();
        let outputs = [generator.subschema_for::<ShownState<'_>>(), generator.subschema_for::<crate::events::Notice>()];
        let meta = generator.settings().meta_schema.clone();
        let schema = json!({ "$schema": meta, "anyOf": outputs, "$defs": generator.take_definitions(true) });

        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../conf/cluster-status.schema.json");
        if env::var_os("UPDATE").is_some() {
            std::fs::write(path, format!("{schema:#}\n")).expect("the file");
        }
        assert_eq!(std::fs::read_to_string(path).expect("the file"), format!("{schema:#}\n"));
    }

    /// Returns what `crm_mon` marks in a file: the list in the JSON, the id or name, the field, and its value.
    fn marks_of_crm_mon(path: &std::path::Path) -> Option<Vec<(&'static str, String, &'static str, bool)>> {
        let output = Command::new("/usr/sbin/crm_mon")
            .args(["--output-as=xml", "--inactive"])
            .env("CIB_file", path)
            .output()
            .ok()?;
        let shown = Document::parse_file(output.stdout, Limits::default()).ok().filter(|_| output.status.success())?;
        let kinds = [
            ("resource", "resources", "id", "failed", true),
            ("resource", "resources", "id", "blocked", true),
            ("resource", "resources", "id", "managed", false),
            ("node", "nodes", "name", "unclean", true),
        ];
        let marks = shown.walk(shown.root()).nodes().flat_map(|node| kinds.map(|kind| (node, kind)));
        let marks = marks.filter_map(|(node, (element, list, key, field, value))| {
            let is_marked = shown.is_named(node, element) && shown.attribute(node, field) == Some(&value.to_string());
            Some((list, shown.attribute(node, key).filter(|_| is_marked)?.to_owned(), field, value))
        });
        Some(marks.collect())
    }

    /// Returns the directory with the scheduler's cases of the installed Pacemaker. It is in the target directory, above this program.
    fn find_cases() -> PathBuf {
        let banner = Command::new("/usr/sbin/crm_mon").arg("--version").output().expect("crm_mon is installed").stdout;
        let banner = String::from_utf8_lossy(&banner);
        let version = banner.split_whitespace().nth(1).expect("a version");

        let program = env::current_exe().expect("the test program's path");
        let mut places = program.ancestors().map(|above| above.join(format!("pacemaker-{version}/cts/scheduler/xml")));
        places.find(|place| place.exists()).expect("`make setup` has downloaded Pacemaker's sources")
    }

    #[test]
    #[ignore = "needs root or upstream"]
    fn what_crm_mon_marks_in_the_scheduler_s_cases_is_marked() {
        let files = std::fs::read_dir(find_cases()).expect("the cases");
        let mut files: Vec<_> = files.map(|file| file.expect("a case").path()).collect();
        files.retain(|file| file.extension().is_some_and(|extension| extension == "xml"));
        files.sort();
        let step = if env::var("CASES").is_ok_and(|cases| cases == "all") { 1 } else { 10 };
        let (upgrader, mut marks, mut missed) = (Upgrader::open().expect("the schemas"), 0, Vec::new());
        for path in files.iter().step_by(step) {
            let Some(expected) = marks_of_crm_mon(path) else { continue };
            let cib = upgrader.upgrade(crate::cibs::read(path).expect("a CIB"));
            let found = state(&report_on(cib, DateTime::from_timestamp(sys_cib::now().timestamp()), None));
            for (list, name, field, value) in expected {
                let is_marked = |own: &Value| (own["id"] == name || own["name"] == name) && own[field] == value;
                marks += 1;
                if !found[list].as_array().expect("a list").iter().any(is_marked) || found["verdict"] == "ok" {
                    missed.push(format!("{}: {name} {field}={value}", path.display()));
                }
            }
        }
        println!("{marks} marks");
        assert!(marks > 20 && missed.is_empty(), "of {marks} marks, these are missing: {missed:#?}");
    }
}
