//! The state and the answers as JSON. Scripts read it: fields may be added, but never renamed or removed.

use crate::{
    incidents::Listing,
    preflight::{Preflight, SCOPE},
    questions::{Checked, Previewed},
    report::Report,
    text::seconds,
    verify::{Verified, output::readiness_json},
    why::Explanation,
};
use core_diagnosis::{
    Disruption, Edit, Finding, Outlook,
    journal::{Incident, Lane, Millis, Span},
};
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler::Happening;
use serde_json::{Map, Value, json};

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

/// Returns a text, or null for an empty one.
fn optional(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}

fn finding(finding: &Finding) -> Value {
    json!({
        "id": finding.id(),
        "severity": finding.severity.name(),
        "kind": finding.kind,
        "subject": optional(&finding.subject),
        "resources": finding.resources,
        "text": finding.text,
        "advice": optional(&finding.advice),
    })
}

/// Returns the result of fencing in a word or two.
pub(crate) fn fencing_result(entry: &HistoryEntry) -> &'static str {
    match entry.state {
        State::Done => "ok",
        State::Failed => "failed",
        _ => "in progress",
    }
}

/// Returns the state of the cluster. Only the verdict and corosync's state are there if pacemaker's is not available.
pub(crate) fn state(report: &Report) -> Value {
    let corosync = report.corosync.as_ref().map(|corosync| {
        let links = list(
            &corosync.links,
            |link| json!({ "number": link.number, "address": link.address, "faulty": link.is_faulty }),
        );
        let votes: Map<String, Value> =
            corosync.votes.iter().map(|(name, votes)| ((*name).to_owned(), (*votes).into())).collect();
        let faults = list(&corosync.faults, |fault| {
            json!({ "kind": fault.kind, "node": fault.node, "link": optional(&fault.link), "text": fault.text, "advice": fault.advice })
        });
        json!({ "quorate": corosync.is_quorate, "ring": corosync.ring, "votes": votes, "links": links, "faults": faults })
    });
    let verdict = json!({
        "verdict": report.verdict.severity().name(),
        "findings": list(&report.verdict.findings, finding),
        "gaps": report.verdict.gaps,
        "corosync": corosync,
    });
    if report.problem.is_some() {
        return verdict;
    }
    let nodes = list(&report.nodes, |node| {
        let attributes: Map<String, Value> =
            node.attributes.iter().map(|(name, value)| (name.clone(), value.clone().into())).collect();
        merged(
            json!({ "name": node.name, "type": node.kind, "state": node.state, "attributes": attributes }),
            json!(node.flags),
        )
    });
    let resources = list(&report.resources, |resource| {
        let fields = json!({
            "id": resource.id,
            "agent": resource.agent,
            "role": resource.role,
            "node": optional(&resource.node),
            "unclean": resource.is_unclean,
            "managed": resource.is_managed,
            "disabled": resource.is_disabled,
            "group": optional(&resource.group),
            "clone": optional(&resource.clone),
        });
        merged(fields, json!(resource.flags))
    });
    let failures = list(
        &report.failures,
        |own| json!({ "operation": own.operation, "node": own.node, "result": own.result, "reason": optional(&own.reason), "time": own.at }),
    );
    let counts = report.fail_counts.iter().filter(|own| own.count > 0);
    let counts = counts.map(
        |own| json!({ "resource": own.resource, "node": own.node, "count": own.count, "threshold": own.threshold }),
    );
    let fencing = list(&report.fencing, |entry| {
        let time = Some(entry.ended.0).filter(|time| *time > 0);
        json!({ "node": entry.target.as_str(), "task": entry.action, "result": fencing_result(entry), "by": entry.delegate, "time": time })
    });
    let cluster = json!({
        "name": report.name,
        "dc": report.dc,
        "quorate": report.has_quorum,
        "version": report.version,
        "nodes": nodes,
        "resources": resources,
        "running": list(&report.running, |(task, resource, node)| json!({ "task": task, "resource": resource, "node": node })),
        "planned": report.verdict.planned,
        "failures": failures,
        "fail_counts": counts.collect::<Value>(),
        "fencing": fencing,
    });
    merged(verdict, cluster)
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
        "findings": list(&verified.findings, finding),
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
        "findings": list(&checked.findings, finding),
        "faults": list(&checked.outlooks, outlook),
    })
}

/// Returns the verdict of a preflight, and an object for each question.
pub(crate) fn preflight(preflight: &Preflight) -> Value {
    let mut all = json!({ "verdict": preflight.severity().name(), "summary": preflight.headline(), "scope": SCOPE });
    for answer in &preflight.answers {
        all[answer.key] = answer.details.clone();
        all[answer.key]["summary"] = answer.summary.as_str().into();
        all[answer.key]["findings"] = list(&answer.findings, finding);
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

pub(crate) fn preview(Previewed { preview, verdict, worse, better, caveat }: &Previewed) -> Value {
    json!({
        "verdict": verdict.severity().name(),
        "findings": list(&verdict.findings, finding),
        "changes": list(&preview.edits, edit),
        "disruptions": list(&preview.disruptions, disruption),
        "pending": list(&preview.pending, disruption),
        "calls": list(&preview.calls, |call| {
            json!({ "resource": call.resource, "task": call.task.name(), "interval": call.interval, "node": call.node })
        }),
        "worse": list(worse, finding),
        "better": list(better, finding),
        "caveat": caveat,
    })
}

pub(crate) fn why(resource: &str, explanation: &Explanation) -> Value {
    let chapters = list(&explanation.story, |(resource, what, reason)| {
        merged(
            happening(what.as_ref().unwrap_or(&Happening::StaysStopped)),
            json!({ "resource": resource, "reason": reason }),
        )
    });
    json!({
        "resource": resource,
        "text": explanation.paragraphs.join("\n"),
        "time": explanation.at,
        "input": explanation.input,
        "story": chapters,
        "awaits_fencing_of": explanation.awaits_fencing_of,
        "ask": explanation.ask,
        "origin": explanation.recorded.map(|(origin, _)| origin),
        "downtime": explanation.recorded.map(|(_, downtime)| downtime),
        "unnoticed": explanation.unnoticed.map(seconds),
        "planned": explanation.is_planned,
        "trigger": explanation.trigger.as_ref().map(|own| {
            json!({ "kind": own.kind, "change": own.change, "time": seconds(own.at), "author": own.author })
        }),
        "double_run": explanation.double_run,
        "node": explanation.node,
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
    use crate::{cibs::Upgrader, report::tests::report};
    use core_cib_model::values::DateTime;
    use core_xml::{Document, Limits};
    use std::{env, path::PathBuf, process::Command};

    #[test]
    fn the_state_has_no_secret_and_no_control_character() {
        let text = line(&merged(state(&report()), json!({ "more": "\u{9b}31m" })));
        assert!(!text.trim_end().contains(char::is_control) && !text.contains("secret"), "{text}");
        assert_eq!(serde_json::from_str::<Value>(&text).expect("JSON")["more"], "\u{9b}31m");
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
            let found =
                state(&Report::of(cib, DateTime::from_timestamp(sys_cib::now().timestamp()), Vec::new(), &[], None));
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
