//! What users see of a cluster at one time, as plain data. Parameters of resources are left out, because they can be secret.

use crate::{
    cibs::{self, input_of},
    corosync::Corosync,
    text::empty_as_null,
};
use core_agents::ocf;
use core_cib_model::{
    options::CLUSTER_NAME,
    status::OperationEntry,
    values::{DateTime, parse_score},
};
use core_diagnosis::{Risks, Silence, Source, Survey, Unanswered, Verdict, journal::Observation};
use core_messages::fencer::HistoryEntry;
use core_scheduler::{Settings, Tense, schedule, with_ticket_losses};
use core_status::{Input, Markup, Outline, Show, Status, Task, is_probe, without_instance};
use core_xml::{Document, Element, Form, Limits};
use schemars::JsonSchema;
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Defines properties that are either set or not. Each has the name of an attribute in the XML of `crm_mon`, or else is followed by it.
macro_rules! flags {
    ($name:ident: $($flag:ident $(= $attribute:literal)?),*) => {
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
        pub(crate) struct $name {
            $(pub(crate) $flag: bool),*
        }

        impl $name {
            fn read(shown: &Document, element: Element) -> $name {
                $name { $($flag: shown.attribute(element, [$($attribute,)? stringify!($flag)][0]) == Some("true")),* }
            }

            pub(crate) fn all(self) -> impl Iterator<Item = (&'static str, bool)> {
                [$((stringify!($flag), self.$flag)),*].into_iter()
            }
        }
    };
}
flags!(NodeFlags: online, standby, standby_onfail, maintenance, pending, unclean, shutdown, expected_up, dc = "is_dc");
flags!(ResourceFlags: active, orphaned, blocked, failed, failure_ignored);

/// A node of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct Node {
    pub(crate) name: String,
    /// `member` or `remote`.
    #[serde(rename = "type")]
    pub(crate) kind: String,
    /// The state in words, such as `online`.
    pub(crate) state: &'static str,
    #[serde(flatten)]
    pub(crate) flags: NodeFlags,
    #[serde(skip)]
    pub(crate) resource_count: String,
    pub(crate) attributes: BTreeMap<String, String>,
}

/// A resource, or an instance of one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub(crate) struct Resource {
    pub(crate) id: String,
    pub(crate) agent: String,
    /// The role, or what is being done: `Started`, `Starting`.
    pub(crate) role: String,
    /// The node on which the resource is active, if any.
    #[serde(serialize_with = "empty_as_null")]
    #[schemars(with = "Option<String>")]
    pub(crate) node: String,
    /// Whether that node is lost, and has not been fenced. The role is then only the last one that was known.
    #[serde(rename = "unclean")]
    pub(crate) is_unclean: bool,
    #[serde(rename = "managed")]
    pub(crate) is_managed: bool,
    /// Whether its `target-role` keeps it from running or from being promoted.
    #[serde(rename = "disabled")]
    pub(crate) is_disabled: bool,
    #[serde(flatten)]
    pub(crate) flags: ResourceFlags,
    /// The group that contains the resource, if any.
    #[serde(serialize_with = "empty_as_null")]
    #[schemars(with = "Option<String>")]
    pub(crate) group: String,
    /// The clone or bundle that contains the resource, if any.
    #[serde(serialize_with = "empty_as_null")]
    #[schemars(with = "Option<String>")]
    pub(crate) clone: String,
    #[serde(skip)]
    pub(crate) description: String,
}

impl Resource {
    /// Returns whether the resource is failed or blocked.
    pub(crate) fn has_failed(&self) -> bool {
        self.flags.failed || self.flags.blocked
    }
}

/// A resource with all its instances. It takes one line.
#[derive(Clone, Debug)]
pub(crate) struct Row<'a> {
    pub(crate) first: &'a Resource,
    /// Each state, such as `Promoted` or `Started FAILED`, with its nodes.
    pub(crate) states: Vec<(String, Vec<&'a str>)>,
    pub(crate) has_failed: bool,
}

impl Row<'_> {
    /// Returns the states with their nodes, such as `Promoted n1; Unpromoted n2 n3`.
    pub(crate) fn describe(&self) -> String {
        let states =
            self.states.iter().map(|(state, nodes)| format!("{state} {}", nodes.join(" ")).trim_end().to_owned());
        states.collect::<Vec<_>>().join("; ")
    }

    /// Returns the group and the clone or bundle around the resource.
    pub(crate) fn holders(&self) -> String {
        format!("{} {}", without_instance(&self.first.group), self.first.clone).trim().to_owned()
    }
}

/// A failed operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct Failure {
    pub(crate) resource: String,
    /// Its key, such as `web_monitor_10000`.
    pub(crate) operation: String,
    pub(crate) node: String,
    /// The agent's exit code.
    pub(crate) code: i32,
    /// The meaning of that code.
    pub(crate) result: &'static str,
    /// The agent's own message, if any.
    #[serde(serialize_with = "empty_as_null")]
    #[schemars(with = "Option<String>")]
    pub(crate) reason: String,
    /// Seconds since 1970, if known.
    #[serde(rename = "time")]
    pub(crate) at: Option<i64>,
}

/// An operation that has not ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct Running {
    pub(crate) task: String,
    pub(crate) resource: String,
    pub(crate) node: String,
}

/// How often a resource failed on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct FailCount {
    pub(crate) node: String,
    pub(crate) resource: String,
    pub(crate) count: i32,
    pub(crate) threshold: i32,
}

/// A preference for a node, or against one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Location {
    pub(crate) id: String,
    pub(crate) node: String,
    pub(crate) resource: String,
    pub(crate) role: String,
    pub(crate) score: i32,
}

/// A cluster at one time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Report {
    /// Why there is no state of pacemaker, if there is none.
    pub(crate) problem: Option<String>,
    pub(crate) name: String,
    pub(crate) dc: Option<String>,
    pub(crate) has_quorum: bool,
    pub(crate) is_fencing_enabled: bool,
    pub(crate) is_in_maintenance: bool,
    /// Version of the CIB, as `admin_epoch.epoch.num_updates`.
    pub(crate) version: String,
    /// Length of the CIB as text, in bytes.
    pub(crate) cib_size: usize,
    /// Time of the last change of the configuration, in seconds since 1970.
    pub(crate) configured_at: Option<i64>,
    /// Time of the last result of an operation, in seconds since 1970.
    pub(crate) last_result_at: Option<i64>,
    pub(crate) nodes: Vec<Node>,
    pub(crate) resources: Vec<Resource>,
    pub(crate) running: Vec<Running>,
    /// What users see: the present state, with the result of the last check.
    pub(crate) verdict: Verdict,
    /// The part of the verdict that needs no check.
    pub(crate) present: Verdict,
    pub(crate) failures: Vec<Failure>,
    pub(crate) fail_counts: Vec<FailCount>,
    pub(crate) locations: Vec<Location>,
    /// Fencing, newest first.
    pub(crate) fencing: Vec<HistoryEntry>,
    pub(crate) corosync: Option<Corosync>,
    /// Time that it took to make this report.
    pub(crate) took: Duration,
}

impl Report {
    /// Creates a report with the reason why the CIB is not available.
    pub(crate) fn of_problem(problem: &Unanswered, survey: Option<&Survey>, corosync: Option<Corosync>) -> Report {
        let verdict = Verdict::unknown(problem, survey);
        Report { problem: Some(problem.to_string()), present: verdict.clone(), verdict, corosync, ..Report::default() }
    }

    /// Creates the report of a service that has not heard from all sources yet.
    pub(crate) fn connecting() -> Report {
        Report::of_problem(&Unanswered(Source::Cib, Silence::Failed("connecting".to_owned())), None, None)
    }

    /// Completes the verdict with the result of a check.
    pub(crate) fn with_risks(self, risks: &Risks) -> Report {
        Report { verdict: self.present.clone().with_risks(risks), ..self }
    }

    /// Creates a report from a CIB in the newest schema. `unsaved` is why the CIB manager cannot write that.
    pub(crate) fn of(
        cib: Document,
        now: DateTime,
        survey: &Survey,
        agent_runs: &[Observation],
        corosync: Option<Corosync>,
        unsaved: Option<&str>,
    ) -> Report {
        let cib_size = cib.text(cib.root(), Form::Compact).len();
        let status = Status::read(input_of(cib, now));
        let input = &status.input;
        let cib = &input.cib;
        let mut markup = Markup::new();
        markup.begin("status");
        with_ticket_losses(&status).write(Show { pending: true, attributes: true, failures: None }, &mut markup);
        let shown = Document::parse(&markup.into_text(), Limits::default());
        let shown = shown.unwrap_or_else(|_| Document::new("status")); // written above, and no longer than a CIB may be
        let field = |name| cib.attribute(cib.root(), name);
        let operations = OperationEntry::all_below(cib, cib.root());
        let running = status.resources.ids().filter_map(|rsc| {
            let (task, node) = status[rsc].pending.as_ref()?;
            let resource = status.resources.printable_id(rsc).to_owned();
            Some(Running { task: task.name().to_owned(), resource, node: status[*node].name.clone() })
        });
        let mut present = Verdict::of(&status, survey, agent_runs);
        unsaved.into_iter().for_each(|reason| present.add_write_failure(reason));
        Report {
            verdict: present.clone().with_risks(&Risks::default()),
            present,
            problem: None,
            name: status.options.all.configured(CLUSTER_NAME).unwrap_or("cluster").to_owned(),
            dc: status.dc.map(|dc| status[dc].name.clone()),
            has_quorum: status.options.has_quorum,
            is_fencing_enabled: status.options.fencing_enabled,
            is_in_maintenance: status.options.maintenance_mode,
            version: cibs::version(cib),
            cib_size,
            configured_at: field("cib-last-written").and_then(parse_time),
            last_result_at: operations.filter_map(OperationEntry::changed_at).max(),
            nodes: read_nodes(&status, &shown),
            resources: read_resources(&status, &shown),
            running: running.collect(),
            failures: read_failures(&status),
            fail_counts: read_fail_counts(&status),
            locations: read_locations(input),
            fencing: survey.surroundings().fencing.clone(),
            corosync,
            took: Duration::ZERO,
        }
    }

    /// Returns the number of online nodes, and the number of all nodes.
    pub(crate) fn node_counts(&self) -> (usize, usize) {
        (self.nodes.iter().filter(|node| node.flags.online).count(), self.nodes.len())
    }

    /// Returns the resources, with the instances of a clone in one row.
    pub(crate) fn rows(&self) -> Vec<Row<'_>> {
        let mut rows: Vec<Row<'_>> = Vec::new();
        let mut places = BTreeMap::new();
        for resource in &self.resources {
            let place = *places.entry(without_instance(&resource.id)).or_insert(rows.len());
            if place == rows.len() {
                rows.push(Row { first: resource, states: Vec::new(), has_failed: false });
            }
            let marks = [
                (resource.is_unclean, " UNCLEAN"),
                (resource.flags.failed, " FAILED"),
                (resource.flags.blocked, " BLOCKED"),
                (resource.flags.orphaned, " ORPHANED"),
                (resource.is_disabled, " (disabled)"),
                (!resource.is_managed, " (not managed)"),
            ];
            let marks = marks.into_iter().filter(|(is_set, _)| *is_set).map(|(_, mark)| mark);
            let state: String = [resource.role.as_str()].into_iter().chain(marks).collect();
            let row = &mut rows[place];
            row.has_failed |= resource.has_failed() || resource.is_unclean;
            match row.states.iter_mut().find(|(known, _)| *known == state) {
                Some((_, nodes)) => nodes.push(&resource.node),
                None => row.states.push((state, vec![&resource.node])),
            }
        }
        rows
    }
}

/// Reads a time such as `Thu Dec 24 05:51:17 2026`.
fn parse_time(text: &str) -> Option<i64> {
    const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let [_, month, day, time, year] = text.split_whitespace().collect::<Vec<_>>()[..] else { return None };
    let month = MONTHS.iter().position(|name| *name == month)? + 1;
    crate::text::parse_local(&format!("{year}-{month:02}-{day:0>2} {time}"))
}

/// Returns an element's attribute, or an empty string if it is missing.
fn attribute_text(document: &Document, node: Element, name: &str) -> String {
    document.attribute(node, name).unwrap_or_default().to_owned()
}

/// Returns the elements in the root's child with this name. Returns none if that child is missing.
fn section_elements(document: &Document, name: &str) -> impl Iterator<Item = Element> {
    document.child(document.root(), Some(name)).into_iter().flat_map(|section| document.elements(section))
}

/// Returns all nodes with their flags and attributes. `shown` is the state of the cluster as `crm_mon` prints it in
/// XML.
fn read_nodes(status: &Status, shown: &Document) -> Vec<Node> {
    let attributes_of = |name: &str| -> BTreeMap<String, String> {
        let of_node =
            section_elements(shown, "node_attributes").filter(|node| shown.attribute(*node, "name") == Some(name));
        let attributes = of_node.flat_map(|node| shown.elements(node));
        let read = |attribute| {
            let name = attribute_text(shown, attribute, "name");
            let value = core_secrets::shown(&name, shown.attribute(attribute, "value").unwrap_or_default());
            (name, value.to_owned())
        };
        attributes.map(read).collect()
    };
    let read = |node: Element| {
        let name = attribute_text(shown, node, "name");
        Node {
            state: status.nodes.find(&name).map_or("unknown", |node| status[node].state()),
            attributes: attributes_of(&name),
            kind: attribute_text(shown, node, "type"),
            resource_count: attribute_text(shown, node, "resources_running"),
            flags: NodeFlags::read(shown, node),
            name,
        }
    };
    section_elements(shown, "nodes").map(read).collect()
}

/// Returns all primitives. `shown` is the state of the cluster as `crm_mon` prints it. Interchangeable instances of a clone that
/// do not run are listed once.
fn read_resources(status: &Status, shown: &Document) -> Vec<Resource> {
    let cib = &status.input.cib;
    let disabled = status.resources.ids().filter(|rsc| status.resources.is_disabled(*rsc));
    let disabled: BTreeSet<&str> = disabled.map(|rsc| status.resources.printable_id(rsc)).collect();
    let (mut found, mut seen): (Vec<Resource>, _) = (Vec::new(), BTreeSet::new());
    let mut pending: Vec<(Element, String, String)> =
        section_elements(shown, "resources").map(|element| (element, String::new(), String::new())).collect();
    pending.reverse();
    while let Some((element, group, clone)) = pending.pop() {
        let id = attribute_text(shown, element, "id");
        let (group, clone) = match shown.name(element) {
            Some("resource") => {
                let described = cib.with_id(&id).first().and_then(|element| cib.attribute(*element, "description"));
                let resource = Resource {
                    agent: attribute_text(shown, element, "resource_agent"),
                    role: attribute_text(shown, element, "role"),
                    is_managed: shown.attribute(element, "managed") == Some("true"),
                    is_disabled: disabled.contains(id.as_str()),
                    flags: ResourceFlags::read(shown, element),
                    description: core_secrets::shown("", described.unwrap_or_default()).to_owned(),
                    node: String::new(),
                    is_unclean: false,
                    id,
                    group,
                    clone,
                };
                let nodes: Vec<String> =
                    shown.elements(element).map(|node| attribute_text(shown, node, "name")).collect();
                for node in if nodes.is_empty() { vec![String::new()] } else { nodes } {
                    let is_unclean = status.nodes.find(&node).is_some_and(|node| status[node].is_unclean());
                    let resource = Resource { node, is_unclean, ..resource.clone() };
                    if seen.insert(resource.clone()) {
                        found.push(resource);
                    }
                }
                continue;
            }
            Some("group") => (id, clone),
            Some("clone" | "bundle") => (group, id),
            _ => (group, clone),
        };
        let parts: Vec<Element> = shown.elements(element).collect();
        pending.extend(parts.into_iter().rev().map(|part| (part, group.clone(), clone.clone())));
    }
    found
}

/// Returns the failed operations, without probes that could not run on their node.
fn read_failures(status: &Status) -> Vec<Failure> {
    let shown = status.failures.iter().filter(|failure| !failure.entry.is_impossible_probe());
    let read = |failure: &core_status::Failure| Failure {
        resource: status.resources.printable_id(failure.rsc).to_owned(),
        operation: failure.entry.key.clone(),
        node: status[failure.node].name.clone(),
        code: failure.entry.code,
        result: ocf::describe(failure.entry.code),
        reason: failure.entry.exit_reason.clone(),
        at: failure.entry.changed.filter(|time| *time > 0),
    };
    shown.map(read).collect()
}

/// Returns the fail count and migration threshold of each resource that `crm_mon` lists in the history of a node: those that
/// have done more there than a probe that found nothing.
fn read_fail_counts(status: &Status) -> Vec<FailCount> {
    let input = &status.input;
    let mut counts = Vec::new();
    for node in status.nodes.ids().filter(|node| status[*node].online) {
        for history in input.recorded_resources(&status[node].name) {
            let Some((id, rsc)) = input.cib.id(history).and_then(|id| Some((id, status.resources.find(id)?))) else {
                continue;
            };
            let mut entries =
                input.cib.elements(history).filter_map(|entry| core_status::HistoryEntry::read(input, entry));
            let is_shown = |entry: core_status::HistoryEntry| {
                entry.task != Task::Notify
                    && !(is_probe(entry.task.name(), entry.interval) && entry.code == ocf::NOT_RUNNING)
            };
            if entries.any(is_shown) {
                let (count, threshold) = (status.recorded_failures(node, rsc).count, status[rsc].migration_threshold);
                counts.push(FailCount { node: status[node].name.clone(), resource: id.to_owned(), count, threshold });
            }
        }
    }
    counts
}

/// Returns all `rsc_location` constraints. Rules and sets are not evaluated: missing attributes are empty, and a
/// missing score is 0.
fn read_locations(input: &Input) -> Vec<Location> {
    let cib = &input.cib;
    let elements = input.section("constraints").into_iter().flat_map(|constraints| cib.elements(constraints));
    let read = |element: Element| Location {
        id: attribute_text(cib, element, "id"),
        node: attribute_text(cib, element, "node"),
        resource: attribute_text(cib, element, "rsc"),
        role: attribute_text(cib, element, "role").to_ascii_lowercase(),
        score: cib.attribute(element, "score").map_or(0, parse_score),
    };
    elements.filter(|element| cib.is_named(*element, "rsc_location")).map(read).collect()
}

/// Runs the scheduler. Returns what happens to a resource in a sentence, and the explanation of its scores and actions.
/// Returns `None` if there is no such resource.
pub(crate) fn explain(input: Input, name: &str) -> Option<(String, String)> {
    let settings = Settings { show_scores: true, explain: true, sort_names: true, ..Settings::default() };
    let mut plan = schedule(Status::read(input), settings);
    let _ignored = plan.write_graph(0); // it decides which actions are necessary
    let resource = plan.status().resources.find_for_user(name)?;
    let mut outline = Outline::new();
    let summary = plan.story(resource).tell(Tense::Present, None);
    plan.explain(resource).iter().for_each(|explained| explained.print(&mut outline));
    Some((summary, outline.into_text()))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// A cluster of two nodes with a failed resource, a clone in a group's place, and texts that look like markup.
    pub(crate) const CIB: &str = include_str!("../../../../tests/components/tests/cluster_status/cib.xml");

    /// Returns the report on a cluster whose sources all answer.
    pub(crate) fn report_on(cib: Document, now: DateTime, corosync: Option<Corosync>) -> Report {
        let answers = core_diagnosis::Answers {
            corosync: Ok(corosync.clone().map(|state| state.facts)),
            daemons: [const { Ok(()) }; 4],
            fencing: Ok(Vec::new()),
            reports: Ok(Vec::new()),
            defects: [const { Ok(Vec::new()) }; 2],
            sbd: Ok(None),
            accepted: Ok(Default::default()),
        };
        Report::of(cib, now, &Survey::new(answers, None), &[], corosync, None)
    }

    pub(crate) fn report() -> Report {
        let cib = Document::parse(CIB, Limits::default()).expect("valid XML");
        report_on(cib, DateTime::from_timestamp(1_700_000_100), None)
    }

    #[test]
    fn a_report_has_the_rest_of_a_transition() {
        let role = r#"<meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes>"#;
        let text = CIB
            .replace(r#"call-id="6" rc-code="0" op-status="0""#, r#"call-id="-1" rc-code="193" op-status="-1""#)
            .replace("<operations>", &format!("{role}<operations>"))
            // without a fence device, nothing would be stopped
            .replace(r#"stonith-enabled" value="true"#, r#"stonith-enabled" value="false"#);
        let cib = Document::parse(&text, Limits::default()).expect("valid XML");
        let report = report_on(cib, DateTime::from_timestamp(1_700_000_100), None);
        assert_eq!(report.running, [Running { task: "start".into(), resource: "dlm".into(), node: "n1".into() }]);
        assert_eq!(report.verdict.planned, ["Stop web ( n1 ) due to node availability"]);
    }

    #[test]
    fn an_explanation_lists_the_planned_actions() {
        let text = CIB
            .replace(r#"score="INFINITY"#, r#"score="-INFINITY"#)
            .replace(r#"stonith-enabled" value="true"#, r#"stonith-enabled" value="false"#);
        let cib = Document::parse(&text, Limits::default());
        let (_, text) = explain(input_of(cib.expect("valid XML"), DateTime::from_timestamp(1_700_000_100)), "web")
            .expect("a resource");
        assert!(text.contains("web_stop_0 on n1"), "{text}");
    }

    #[test]
    fn a_report_has_nodes_resources_and_failures() {
        let report = report();
        assert_eq!(report.name.as_str(), "demo");
        assert_eq!(report.dc.as_deref(), Some("n1"));
        assert!(report.has_quorum);
        assert_eq!(
            report.nodes.iter().map(|node| (&*node.name, node.state)).collect::<Vec<_>>(),
            [("n1", "online"), ("n2", "UNCLEAN (offline)")]
        );
        let shown: Vec<(&str, &str, &str, &str)> =
            report.resources.iter().map(|rsc| (&*rsc.id, &*rsc.role, &*rsc.node, &*rsc.clone)).collect();
        assert_eq!(
            shown,
            [("web", "Started", "n1", ""), ("dlm", "Started", "n1", "dlms"), ("dlm", "Stopped", "", "dlms")]
        );
        assert_eq!(report.resources[0].description, "<b>web</b>");
        assert_eq!(report.failures[0].reason, "no \u{1b}[31mdisk");
        assert_eq!(report.fail_counts[0].count, 1);
        assert_eq!(report.version.as_str(), "0.7.3");
        assert!(report.verdict.findings.iter().any(|finding| finding.text == "n2 is UNCLEAN (offline)"), "{report:?}");
        assert!(report.configured_at.is_some());
    }
}
