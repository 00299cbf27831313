//! The state and the answers as JSON. Scripts read it: fields may be added, but never renamed or removed.
//!
//! Their types are the source of `conf/cluster-status.schema.json`, and their comments its descriptions.

pub(crate) mod forecasts;
pub(crate) mod history;

use crate::report::{FailCount, Failure, Node, Report, Resource, Running};
use core_diagnosis::{Finding, NetworkFault, Severity};
use core_messages::fencer::{HistoryEntry, State};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;

/// Returns a value as a line, with its keys in alphabetical order. Control characters that JSON allows are escaped, too, because
/// terminals obey them.
pub(crate) fn line(value: &impl Serialize) -> String {
    let mut line = String::new();
    for character in json!(value).to_string().chars() {
        match character.is_control() {
            true => line += &format!("\\u{:04x}", u32::from(character)),
            false => line.push(character),
        }
    }
    line + "\n"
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
pub(crate) struct ShownState<'a> {
    verdict: Severity,
    findings: &'a [Finding],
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
    faults: &'a [NetworkFault],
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

pub(crate) fn state(report: &Report) -> ShownState<'_> {
    let corosync = report.corosync.as_ref().map(|own| Ring {
        quorate: own.is_quorate,
        ring: &own.ring,
        votes: own.votes.into(),
        links: &own.links,
        faults: &own.facts.faults,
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
    ShownState { verdict: verdict.severity(), findings: &verdict.findings, gaps: &verdict.gaps, corosync, cluster }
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
    use serde_json::Value;
    use std::{env, path::PathBuf, process::Command};

    #[test]
    fn the_state_has_no_secret_and_no_control_character() {
        let text = line(&json!({ "state": state(&report()), "more": "\u{9b}31m" }));
        assert!(!text.trim_end().contains(char::is_control) && !text.contains("secret"), "{text}");
        assert_eq!(serde_json::from_str::<Value>(&text).expect("JSON")["more"], "\u{9b}31m");
    }

    /// `UPDATE=1` rewrites the file.
    #[test]
    fn the_installed_schema_is_that_of_the_types() {
        let mut generator = schemars::generate::SchemaSettings::draft2020_12().for_serialize().into_generator();
        let outputs = [
            generator.subschema_for::<ShownState<'_>>(),
            generator.subschema_for::<crate::events::Notice>(),
            generator.subschema_for::<forecasts::Verify<'_>>(),
            generator.subschema_for::<forecasts::Check<'_>>(),
            generator.subschema_for::<forecasts::Preview<'_>>(),
            generator.subschema_for::<history::Why<'_>>(),
            generator.subschema_for::<history::Incidents<'_>>(),
            generator.subschema_for::<history::Timeline<'_>>(),
            generator.subschema_for::<crate::report::Scores>(),
            generator.subschema_for::<crate::preflight::Preflight>(),
        ];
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
            let found = json!(state(&report_on(cib, DateTime::from_timestamp(sys_cib::now().timestamp()), None)));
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
