//! What users see of a cluster at one time, as plain data. Parameters of resources are left out, because they can be secret.

use crate::{cibs, corosync::Corosync};
use core_agents::ocf;
use core_cib_model::{options::CLUSTER_NAME, status::OperationEntry, values::parse_score};
use core_diagnosis::{
    Risks, Silence, Source, Survey, Unanswered, Verdict, group_by, journal::Observation, null_if_empty, unique,
};
use core_messages::fencer::HistoryEntry;
use core_scheduler::{Settings, Tense, schedule, with_ticket_losses};
use core_status::{Input, Markup, Outline, Show, Status, Task, is_probe, without_instance};
use core_xml::{Document, Element, Limits};
use schemars::JsonSchema;
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    iter::successors,
    time::Duration,
};

/// The states of a node. The metrics use the same names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct NodeFlags {
    pub(crate) online: bool,
    standby: bool,
    standby_onfail: bool,
    maintenance: bool,
    pending: bool,
    pub(crate) unclean: bool,
    shutdown: bool,
    expected_up: bool,
    pub(crate) dc: bool,
}

/// The states of a resource. The metrics use the same names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub(crate) struct ResourceFlags {
    active: bool,
    orphaned: bool,
    blocked: bool,
    failed: bool,
    failure_ignored: bool,
}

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
    pub(crate) resource_count: usize,
    pub(crate) attributes: BTreeMap<String, String>,
}

/// A resource, or an instance of one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub(crate) struct Resource {
    pub(crate) id: String,
    pub(crate) agent: String,
    /// The role, or what is being done: `Started`, `Starting`.
    pub(crate) role: String,
    /// The node on which the resource is active, if any.
    #[serde(with = "null_if_empty")]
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
    #[serde(with = "null_if_empty")]
    #[schemars(with = "Option<String>")]
    pub(crate) group: String,
    /// The clone or bundle that contains the resource, if any.
    #[serde(with = "null_if_empty")]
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

    /// Returns the role with its marks, such as `Started FAILED`.
    fn describe_state(&self) -> String {
        let parts = [
            (true, self.role.as_str()),
            (self.is_unclean, " UNCLEAN"),
            (self.flags.failed, " FAILED"),
            (self.flags.blocked, " BLOCKED"),
            (self.flags.orphaned, " ORPHANED"),
            (self.is_disabled, " (disabled)"),
            (!self.is_managed, " (not managed)"),
        ];
        parts.into_iter().filter(|(is_set, _)| *is_set).map(|(_, part)| part).collect()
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
    #[serde(with = "null_if_empty")]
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

impl fmt::Display for Running {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{} of {} on {}", self.task, self.resource, self.node)
    }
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
    /// Length of the CIB as text, in bytes. Only the service measures it.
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

    /// Creates a report from the result of [`cibs::input_of`]. `unsaved` is why the CIB manager cannot write the CIB.
    pub(crate) fn of(
        input: Input,
        survey: &Survey,
        agent_runs: &[Observation],
        corosync: Option<Corosync>,
        unsaved: Option<&str>,
    ) -> Report {
        let status = Status::read(input);
        let input = &status.input;
        let cib = &input.cib;
        let mut markup = Markup::new();
        markup.begin("status");
        with_ticket_losses(&status).write(Show { pending: true, attributes: true, failures: None }, &mut markup);
        let shown = Document::parse(&markup.into_text(), Limits::default());
        let shown = shown.unwrap_or_else(|_| Document::new("status")); // written above, and no longer than a CIB may be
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
            name: status.options.all.configured(CLUSTER_NAME).unwrap_or("cluster").to_owned(),
            dc: status.dc.map(|dc| status[dc].name.clone()),
            has_quorum: status.options.has_quorum,
            is_fencing_enabled: status.options.fencing_enabled,
            is_in_maintenance: status.options.maintenance_mode,
            version: cibs::version(cib),
            configured_at: cib.attribute(cib.root(), "cib-last-written").and_then(parse_time),
            last_result_at: operations.filter_map(OperationEntry::changed_at).max(),
            nodes: read_nodes(&status, &shown),
            resources: read_resources(&status, &shown),
            running: running.collect(),
            failures: read_failures(&status),
            fail_counts: read_fail_counts(&status),
            locations: read_locations(input),
            fencing: survey.surroundings().fencing.clone(),
            corosync,
            ..Report::default()
        }
    }

    /// Returns the number of online nodes, and the number of all nodes.
    pub(crate) fn node_counts(&self) -> (usize, usize) {
        (self.nodes.iter().filter(|node| node.flags.online).count(), self.nodes.len())
    }

    /// Returns the resources, with the instances of a clone in one row.
    pub(crate) fn rows(&self) -> Vec<Row<'_>> {
        let rows = group_by(&self.resources, |own| without_instance(&own.id)).into_iter().map(|instances| {
            let states = group_by(instances.iter().copied(), |own| own.describe_state()).into_iter();
            let states =
                states.map(|same| (same[0].describe_state(), same.iter().map(|own| own.node.as_str()).collect()));
            let has_failed = instances.iter().any(|own| own.has_failed() || own.is_unclean);
            Row { first: instances[0], states: states.collect(), has_failed }
        });
        rows.collect()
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
        let is = |flag| shown.attribute(node, flag) == Some("true");
        Node {
            state: status.nodes.find(&name).map_or("unknown", |node| status[node].state()),
            attributes: attributes_of(&name),
            kind: attribute_text(shown, node, "type"),
            resource_count: attribute_text(shown, node, "resources_running").parse().unwrap_or(0),
            flags: NodeFlags {
                online: is("online"),
                standby: is("standby"),
                standby_onfail: is("standby_onfail"),
                maintenance: is("maintenance"),
                pending: is("pending"),
                unclean: is("unclean"),
                shutdown: is("shutdown"),
                expected_up: is("expected_up"),
                dc: is("is_dc"),
            },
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
    let read = |element: Element, node: String| {
        let id = attribute_text(shown, element, "id");
        let described = cib.with_id(&id).first().and_then(|element| cib.attribute(*element, "description"));
        let is = |flag| shown.attribute(element, flag) == Some("true");
        let holder = |kinds: &[&str]| {
            let mut parents = successors(shown.parent(element), |parent| shown.parent(*parent));
            let holder = parents.find(|parent| kinds.iter().any(|kind| shown.is_named(*parent, kind)));
            holder.map_or_default(|holder| attribute_text(shown, holder, "id"))
        };
        Resource {
            agent: attribute_text(shown, element, "resource_agent"),
            role: attribute_text(shown, element, "role"),
            is_unclean: status.nodes.find(&node).is_some_and(|node| status[node].is_unclean()),
            is_managed: is("managed"),
            is_disabled: disabled.contains(id.as_str()),
            flags: ResourceFlags {
                active: is("active"),
                orphaned: is("orphaned"),
                blocked: is("blocked"),
                failed: is("failed"),
                failure_ignored: is("failure_ignored"),
            },
            group: holder(&["group"]),
            clone: holder(&["clone", "bundle"]),
            description: core_secrets::shown("", described.unwrap_or_default()).to_owned(),
            id,
            node,
        }
    };

    let mut found = Vec::new();
    for element in shown.walk(shown.root()).nodes().filter(|element| shown.is_named(*element, "resource")) {
        let nodes: Vec<String> = shown.elements(element).map(|node| attribute_text(shown, node, "name")).collect();
        let nodes = if nodes.is_empty() { vec![String::new()] } else { nodes };
        found.extend(nodes.into_iter().map(|node| read(element, node)));
    }
    unique(found)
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

/// The output of `cluster-status explain --json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Scores {
    pub(crate) resource: String,
    /// What happens to the resource, in a sentence.
    pub(crate) summary: String,
    /// The explanation of its scores and actions.
    pub(crate) text: String,
}

/// Runs the scheduler to explain a resource's placement. The error is a text for users.
pub(crate) fn explain(input: Input, name: &str) -> Result<Scores, String> {
    let settings = Settings { show_scores: true, explain: true, sort_names: true, ..Settings::default() };
    let mut plan = schedule(Status::read(input), settings);
    let _ignored = plan.write_graph(0); // it decides which actions are necessary
    let resource = plan.status().resources.find_for_user(name);
    let resource = resource.ok_or_else(|| format!("The configuration has no resource {name}"))?;
    let mut outline = Outline::new();
    let summary = plan.story(resource).tell(Tense::Present, None);
    plan.explain(resource).iter().for_each(|explained| explained.print(&mut outline));
    Ok(Scores { resource: name.to_owned(), summary, text: outline.into_text() })
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::cibs::input_of;
    use core_cib_model::values::DateTime;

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
        Report::of(input_of(cib, now), &Survey::new(answers, None), &[], corosync, None)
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
        let Scores { text, .. } =
            explain(input_of(cib.expect("valid XML"), DateTime::from_timestamp(1_700_000_100)), "web")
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
