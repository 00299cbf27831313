//! Matches the reports of `verify` with today's configuration: what is broken or not tested on each node.
//!
//! A passed test only counts if it is recent, and was about the same agent with the same parameters.
//! A defect stands until a later test no longer finds it. After a change of parameters it is only a warning.

pub(crate) mod dates;
pub(crate) mod report;
pub(crate) mod subjects;

use crate::{Finding, Severity, Surroundings, abridge};
use core_fencer::Coverage;
use core_scheduler::enumerate;
use core_secrets::may_hold_secret;
use core_status::{NodeIndex, Role, RscId, Status};
use dates::{LastRun, fencing_key, run_key};
use report::{ALSO_WHERE_ACTIVE, CHECKSUM_MARK, NodeReport, Tested};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use subjects::{SBD_KEY, candidates, devices, epoch_of, is_promotable, key_of, promotion_key, targets_of};

/// What the tests have found, from the best to the worst. None of these promises that a failover works.
///
/// Reports keep the names of earlier releases, so that defects reach all nodes during an upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Certainty {
    /// Its tests have passed.
    #[serde(rename = "verified")]
    NoDefect,
    /// A test is missing, or could not tell.
    #[serde(rename = "assumed")]
    NotTested,
    /// It is known to fail.
    Broken,
}

impl Certainty {
    /// All values, from the best to the worst.
    pub const ALL: [Certainty; 3] = [Certainty::NoDefect, Certainty::NotTested, Certainty::Broken];

    /// Returns the name in lower case.
    #[must_use]
    pub fn name(self) -> &'static str {
        ["no defect found", "not tested", "broken"][self as usize]
    }
}

/// What is known about a [`Subject`] on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evidence {
    /// See [`Certainty`].
    pub certainty: Certainty,
    /// Why it is broken or not tested, as a clause.
    pub reason: String,
    /// When it was tested, in seconds since 1970. `None` if it was not.
    pub at: Option<i64>,
    /// When the resource last really ran, or the device last really fenced, in seconds since 1970.
    pub worked_at: Option<i64>,
    /// Whether a start that fails like this stops the resource on all nodes.
    pub(crate) is_fatal: bool,
}

/// Something that a node must be ready for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// Starting a primitive, or reaching a fence device.
    Resource(String),
    /// Promoting a primitive.
    Promotion(String),
    /// Fencing another node.
    Fencing {
        /// The fence device.
        device: String,
        /// The other node.
        target: String,
    },
    /// Being reset by its own sbd.
    Sbd,
}

impl std::fmt::Display for Subject {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Subject::Resource(id) => to.write_str(id),
            Subject::Fencing { device, target } => write!(to, "fencing of {target} with {device}"),
            Subject::Promotion(id) => write!(to, "promotion of {id}"),
            Subject::Sbd => to.write_str("sbd"),
        }
    }
}

#[derive(Clone, Debug, Default)]
struct NodeReadiness {
    at: Option<i64>,
    tests: BTreeMap<Subject, Evidence>,
}

/// The readiness of all nodes.
#[derive(Clone, Debug, Default)]
pub struct Readiness {
    nodes: BTreeMap<String, NodeReadiness>,
    /// For each node, the fencings that a device with a dynamic host list does not offer. That alone is no defect.
    foreign: Vec<(String, Subject)>,
    /// For each node, what was broken, and has not been tested since its parameters or its role changed.
    doubted: Vec<(String, Subject)>,
    /// The online nodes without a report, and those whose report is expired or lacks a test.
    untested: Vec<String>,
    outdated: Vec<String>,
    findings: Vec<Finding>,
}

/// Returns what a report says about the test with a key. `has_secret` says that the key would not show a change.
fn look_up(status: &Status, report: &NodeReport, key: &str, has_secret: bool) -> Evidence {
    let found = report.results.get(key);
    let Tested { certainty, reason, is_fatal, .. } = match found {
        None => Tested::untested("verify has not tested its current configuration and role"),
        Some(tested) if tested.certainty != Certainty::NoDefect => tested.clone(),
        Some(_) if report.is_expired(status.input.now.timestamp()) => {
            Tested::untested("its test is more than a day old")
        }
        Some(_) if has_secret && report.epoch != epoch_of(status) => {
            Tested::untested("the configuration has changed since its test, perhaps also its secret")
        }
        Some(_) => Tested::PASSED,
    };
    Evidence { certainty, reason, at: found.map(|_| report.at), worked_at: None, is_fatal }
}

/// The reports of a cluster's nodes.
struct Reports<'a> {
    status: &'a Status,
    by_node: BTreeMap<NodeIndex, &'a NodeReport>,
    rejected: &'a BTreeMap<String, String>,
}

impl Reports<'_> {
    /// Returns the result of a test of a primitive or a fence device.
    fn tested(&self, rsc: RscId, node: NodeIndex, key: impl FnOnce() -> String) -> Evidence {
        let status = self.status;
        let without_report =
            |certainty, reason| Evidence { certainty, reason, at: None, worked_at: None, is_fatal: false };
        if let Some(reason) = self.rejected.get(&status.resources.definition(rsc).id) {
            return without_report(Certainty::Broken, reason.clone());
        }
        let Some(report) = self.by_node.get(&node) else {
            return without_report(Certainty::NotTested, not_run_on(&status[node].name));
        };
        let has_secret = status.parameters(rsc, Some(node)).iter().any(|(name, value)| may_hold_secret(name, value));
        look_up(status, report, &key(), has_secret)
    }

    /// Returns what is known about a primitive in a role.
    fn of_role(&self, rsc: RscId, node: NodeIndex, role: Role) -> Evidence {
        let status = self.status;
        let key =
            || if role == Role::Promoted { promotion_key(status, rsc, node) } else { key_of(status, rsc, node, None) };
        let mut evidence = self.tested(rsc, node, key);
        let Some(report) = self.by_node.get(&node) else { return evidence };

        let last = LastRun::read(status, rsc, node);
        if matches!(last, LastRun::Failed) && evidence.certainty == Certainty::NoDefect {
            evidence.certainty = Certainty::NotTested;
            "its last run on that node failed, and no test shows why".clone_into(&mut evidence.reason);
        }

        let date = report.dates.get(&run_key(&status.resources.definition(rsc).id, role)).copied();
        evidence.worked_at = if role == Role::Promoted { date } else { date.max(last.until(status)) };
        evidence
    }

    /// Returns whether a node reaches a fence device through its target, which works only until the target fails.
    fn is_behind_target(&self, device: RscId, node: NodeIndex, target: NodeIndex) -> bool {
        let hop = self.by_node.get(&node).and_then(|own| own.first_hops.get(&key_of(self.status, device, node, None)));
        hop.zip(self.by_node.get(&target)).is_some_and(|(hop, report)| report.addresses.contains(hop))
    }

    /// Returns when a device, or else the watchdog, last fenced a target.
    fn fenced_at(&self, target: &str, device: Option<&str>) -> Option<i64> {
        let key = fencing_key(target, device);
        self.by_node.values().filter_map(|report| report.dates.get(&key).copied()).max()
    }

    /// Returns what is known about a node's sbd. `None` if its fencing does not rely on that.
    fn of_sbd(&self, node: NodeIndex) -> Option<Evidence> {
        let report = self.by_node.get(&node).filter(|report| report.results.contains_key(SBD_KEY))?;
        let worked_at = self.fenced_at(&self.status[node].name, None);
        Some(Evidence { worked_at, ..look_up(self.status, report, SBD_KEY, false) })
    }
}

/// Returns the clause for a node without a report.
fn not_run_on(node: &str) -> String {
    format!("verify has not run on {node}")
}

/// Returns what to do about something that is broken on some nodes.
pub(crate) fn repair_advice(what: &str, nodes: &str) -> String {
    format!("Repair {what} on {nodes}, then run there: cluster-status verify")
}

impl Readiness {
    /// Matches the reports in `surroundings` with a cluster.
    #[must_use]
    pub fn read(status: &Status, surroundings: &Surroundings) -> Readiness {
        Readiness::new(status, &surroundings.coverage(&status.input), surroundings)
    }

    pub(crate) fn new(status: &Status, coverage: &Coverage, surroundings: &Surroundings) -> Readiness {
        // The attribute daemons ignore the case of names, and can remember a node that the CIB no longer has.
        let known = surroundings.reports.iter().filter(|(_, report)| !report.is_empty());
        let by_node = known.filter_map(|(name, report)| Some((status.nodes.find(name)?, report))).collect();
        let reports = Reports { status, by_node, rejected: &surroundings.rejected };

        let (candidates, devices) = (candidates(status), devices(status));
        let mut readiness = Readiness::default();
        for node in status.nodes.ids().filter(|node| !status.is_bundle_node(*node)) {
            let name = &status[node].name;
            let report = reports.by_node.get(&node);
            let mut tests = BTreeMap::new();
            for (rsc, _) in candidates.iter().filter(|(_, nodes)| nodes.contains(&node)) {
                let id = &status.resources.definition(*rsc).id;
                tests.insert(Subject::Resource(id.clone()), reports.of_role(*rsc, node, Role::Started));
                if is_promotable(status, *rsc) {
                    tests.insert(Subject::Promotion(id.clone()), reports.of_role(*rsc, node, Role::Promoted));
                }
            }

            for query in coverage.queries(name) {
                let Some(&rsc) = devices.get(query.id()) else { continue };
                for index in targets_of(status, &query) {
                    let target = &status[index].name;
                    let whole = tests
                        .entry(Subject::Resource(query.id().to_owned()))
                        .or_insert_with(|| reports.tested(rsc, node, || key_of(status, rsc, node, None)));
                    let subject = Subject::Fencing { device: query.id().to_owned(), target: target.clone() };
                    let mut own = reports.tested(rsc, node, || key_of(status, rsc, node, Some(target)));
                    own.worked_at = reports.fenced_at(target, Some(query.id()));
                    if reports.is_behind_target(rsc, node, index) {
                        own.certainty = Certainty::Broken;
                        own.reason = format!("the route to the device leads through {target}");
                    }

                    if own.certainty == Certainty::Broken
                        && whole.certainty != Certainty::Broken
                        && query.serves(target).is_none()
                    {
                        readiness.foreign.push((name.clone(), subject));
                    } else {
                        tests.insert(subject, own);
                    }
                }
            }

            tests.extend(reports.of_sbd(node).map(|own| (Subject::Sbd, own)));

            for (subject, _) in
                tests.iter().filter(|(_, own)| own.at.is_none() && own.certainty == Certainty::NotTested)
            {
                if report.is_some_and(|report| report.failed.contains(&subject.to_string())) {
                    readiness.doubted.push((name.clone(), subject.clone()));
                }
            }

            let is_expired = report.is_some_and(|own| own.is_expired(status.input.now.timestamp()));
            if status[node].online && report.is_none() {
                readiness.untested.push(name.clone());
            } else if status[node].online && (is_expired || tests.values().any(|own| own.at.is_none())) {
                readiness.outdated.push(name.clone());
            }
            readiness.nodes.insert(name.clone(), NodeReadiness { at: report.map(|report| report.at), tests });
        }

        readiness.untested.sort();
        readiness.excuse_strict_validations();
        readiness.findings = readiness.find_defects();
        readiness.findings.extend(compare_hosts(status, &reports.by_node));
        readiness
    }

    /// Returns what is known about a primitive or a fence device on a node. `None` if the node would not use it.
    #[must_use]
    pub fn of(&self, resource: &str, node: &str) -> Option<&Evidence> {
        self.get(&Subject::Resource(resource.to_owned()), node)
    }

    pub(crate) fn get(&self, subject: &Subject, node: &str) -> Option<&Evidence> {
        self.nodes.get(node)?.tests.get(subject)
    }

    /// Returns each node, and when `verify` last ran there in seconds since 1970.
    pub fn nodes(&self) -> impl Iterator<Item = (&str, Option<i64>)> {
        self.nodes.iter().map(|(name, node)| (name.as_str(), node.at))
    }

    /// Returns all that a node must be ready for.
    pub fn tests<'a>(&'a self, node: &str) -> impl Iterator<Item = (&'a Subject, &'a Evidence)> + use<'a> {
        self.nodes.get(node).into_iter().flat_map(|node| &node.tests)
    }

    /// Returns what is broken, the risky settings of hosts, and their differences.
    #[must_use]
    pub fn findings(&self) -> &[Finding] {
        &self.findings
    }

    /// Returns the remark about the online nodes that have no results.
    pub(crate) fn find_untested(&self) -> Option<Finding> {
        let text = format!("Agents and fence devices were not tested on {}", enumerate(&self.untested));
        let advice = "On each of them, run as root: cluster-status verify. Or: systemctl enable --now cluster-status-verify.timer";
        (!self.untested.is_empty()).then(|| Finding::new(Severity::Ok, "unverified", "", text).advise(advice))
    }

    /// Names the online nodes whose results are missing or no longer count, as clauses.
    pub(crate) fn gaps(&self) -> Vec<String> {
        let gaps = [(&self.untested, ""), (&self.outdated, " for a day, or since a change")].into_iter();
        gaps.filter(|(nodes, _)| !nodes.is_empty()).map(|(nodes, time)| not_run_on(&abridge(nodes)) + time).collect()
    }

    /// Returns the broken tests, each with its node and its reason.
    pub(crate) fn defects(&self) -> impl Iterator<Item = (&str, &Subject, &str)> {
        self.nodes.iter().flat_map(|(name, node)| {
            let broken = node.tests.iter().filter(|(_, evidence)| evidence.certainty == Certainty::Broken);
            broken.map(move |(subject, evidence)| (name.as_str(), subject, evidence.reason.as_str()))
        })
    }

    /// Returns whether something was broken on a node, and has not been tested since its parameters or its role changed.
    pub(crate) fn was_broken(&self, subject: &Subject, node: &str) -> bool {
        self.doubted.iter().any(|(name, own)| name == node && own == subject)
    }

    /// Returns all that would not work, each with its node and its reason.
    pub(crate) fn obstacles(&self) -> impl Iterator<Item = (&str, &Subject, &str)> {
        let foreign =
            self.foreign.iter().map(|(node, subject)| (node.as_str(), subject, "the device does not know that node"));
        self.defects().chain(foreign)
    }

    /// Returns why something is broken or not tested on a node, as a clause. `None` if no defect was found.
    pub(crate) fn doubt(&self, subject: &Subject, node: &str) -> Option<String> {
        if self.nodes.get(node).is_some_and(|node| node.at.is_none()) {
            return Some(not_run_on(node));
        }
        match self.get(subject, node) {
            Some(Evidence { certainty: Certainty::NoDefect, .. }) => None,
            Some(evidence) => Some(format!("{subject} on {node}: {}", evidence.reason)),
            None => Some(format!("{subject} was not tested on {node}")),
        }
    }

    /// Takes back the failures of a validation that fails in the same way where the resource works.
    fn excuse_strict_validations(&mut self) {
        let all = self.nodes.values().flat_map(|node| &node.tests);
        let excused: BTreeMap<Subject, String> = all
            .filter_map(|(subject, own)| {
                Some((subject.clone(), own.reason.strip_suffix(ALSO_WHERE_ACTIVE)?.to_owned()))
            })
            .collect();

        for (subject, evidence) in self.nodes.values_mut().flat_map(|node| &mut node.tests) {
            if excused.get(subject) == Some(&evidence.reason) {
                evidence.certainty = Certainty::NotTested;
                evidence.reason += ALSO_WHERE_ACTIVE;
            }
        }
    }

    fn find_defects(&self) -> Vec<Finding> {
        let mut grouped: BTreeMap<(&Subject, &str), Vec<&str>> = BTreeMap::new();
        let doubt = "it was broken before its parameters or its role changed, and has not been tested since";
        let doubted = self.doubted.iter().map(|(node, subject)| (node.as_str(), subject, doubt));
        for (node, subject, reason) in self.defects().chain(doubted) {
            let is_repeated = matches!(subject, Subject::Fencing { device, .. }
                if self.of(device, node).is_some_and(|whole| whole.certainty == Certainty::Broken));
            if !is_repeated {
                grouped.entry((subject, reason)).or_default().push(node);
            }
        }

        let describe = |((subject, reason), nodes): ((&Subject, &str), Vec<&str>)| {
            let (severity, id) = match subject {
                // The others would take the node for fenced while it runs on.
                Subject::Sbd => (Severity::Critical, "sbd"),
                Subject::Resource(id) | Subject::Promotion(id) | Subject::Fencing { device: id, .. } => {
                    (Severity::Warning, id.as_str())
                }
            };
            let verb = if nodes.len() == 1 { "is" } else { "are" };
            let nodes = enumerate(&nodes);
            let advice = repair_advice(id, &nodes);
            Finding::new(severity, "not-ready", id, format!("{nodes} {verb} not ready for {subject}: {reason}"))
                .advise(advice)
        };
        grouped.into_iter().map(describe).collect()
    }
}

/// Finds the warnings in reports, and the facts that differ between recent ones.
fn compare_hosts(status: &Status, reports: &BTreeMap<NodeIndex, &NodeReport>) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut facts: BTreeMap<&str, BTreeMap<&str, Vec<&str>>> = BTreeMap::new();
    for (node, report) in reports {
        let node = &status[*node].name;
        for warning in &report.warnings {
            let text = format!("On {node}, {}", warning.text);
            findings
                .push(Finding::new(Severity::Warning, "host-setting", &warning.subject, text).advise(&warning.advice));
        }
        if report.is_expired(status.input.now.timestamp()) {
            continue;
        }
        for (name, value) in &report.facts {
            facts.entry(name).or_default().entry(value).or_default().push(node);
        }
    }

    for (name, values) in facts.into_iter().filter(|(_, values)| values.len() > 1) {
        let describe = |(value, nodes): (&&str, &Vec<&str>)| match value.starts_with(CHECKSUM_MARK) {
            true => format!("one on {}", enumerate(nodes)),
            false => format!("{value} on {}", enumerate(nodes)),
        };
        let mut variants: Vec<String> = values.iter().map(describe).collect();
        variants.sort();
        let text = format!("The {name} differs between nodes: {}", variants.join("; "));
        let advice = "Unless an upgrade is under way, make them equal. Then run on each node: cluster-status verify";
        findings.push(Finding::new(Severity::Warning, "difference", name, text).advise(advice));
    }
    findings
}
