//! Decides what is wrong with a cluster now, or would keep a failover from working. The terminal, the plugin, the page,
//! the metrics and previews all show this verdict.

mod fencing;

use crate::{
    Corosync, Finding, Risks, Severity, Surroundings, Survey, Unanswered, abridge, advice, group_by,
    journal::Observation,
    null_if_empty, plan,
    readiness::{repair_advice, subjects::is_promotable},
    shell_word, unique,
};
use core_agents::ocf;
use core_cib_model::values::format_score;
use core_messages::fencer::HistoryEntry;
use core_scheduler::{Bond, Ground, Happening, Plan, Tense, enumerate, with_ticket_losses};
use core_status::{NodeIndex, Role, RscFlags, RscId, Status};
use std::collections::{BTreeMap, HashSet};

/// A fault of the network that Systole's Corosync works around, and publishes in its map.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, schemars::JsonSchema)]
pub struct NetworkFault {
    /// `relayed`, `backoff`, `lossy`, `key`, `encrypted` or `unencrypted`.
    pub kind: String,
    /// The id of the other node.
    pub node: String,
    /// The name of that node.
    pub peer: String,
    /// The link's number, if the fault is one of a link.
    #[serde(with = "null_if_empty")]
    #[schemars(with = "Option<String>")]
    pub link: String,
    /// What is wrong.
    pub text: String,
    /// What to do.
    pub advice: String,
}

impl NetworkFault {
    /// The beginning of the faults' keys.
    pub const PREFIX: &str = "runtime.faults.";

    /// Reads a key `runtime.faults.KIND.NODE[.LINK]`, whose value is two sentences, and replaces the ids of nodes with their
    /// `names`. Returns `None` for other keys.
    #[must_use]
    pub fn read(key: &str, value: &str, names: &BTreeMap<u32, String>) -> Option<NetworkFault> {
        // The highest ids come first, because `node 1` is the beginning of `node 12`.
        let value = names.iter().rev().fold(value.to_owned(), |text, (id, name)| {
            text.replace(&format!("node {id}"), name).replace(&format!("Node {id}"), name)
        });
        let (text, advice) = value.split_once(". ").unwrap_or((&value, ""));

        let mut parts = key.strip_prefix(NetworkFault::PREFIX)?.split('.').map(str::to_owned);
        let kind = parts.next()?;
        let node = parts.next()?;
        let peer = node.parse().ok().and_then(|id| names.get(&id)).unwrap_or(&node).clone();
        let link = parts.next().unwrap_or_default();
        Some(NetworkFault { kind, node, peer, link, text: text.to_owned(), advice: advice.to_owned() })
    }
}

/// What is wrong with a cluster, and its special states.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// The worst ones come first.
    pub findings: Vec<Finding>,
    /// What the cluster still has to do, as `crm_simulate` shows it.
    pub planned: Vec<String>,
    /// What the verdict does not cover, as clauses.
    pub gaps: Vec<String>,
}

impl Verdict {
    /// Returns the verdict on a cluster whose CIB is not available. The defects in a survey remain known.
    #[must_use]
    pub fn unknown(reason: &Unanswered, survey: Option<&Survey>) -> Verdict {
        let mut findings = vec![reason.finding()];
        for (node, report) in survey.into_iter().flat_map(|survey| &survey.surroundings().reports) {
            findings.extend(report.failed.iter().map(|subject| {
                let text = format!("{node} was not ready for {subject}");
                Finding::new(Severity::Warning, "not-ready", subject, text).advise(repair_advice(subject, node))
            }));
        }
        Verdict { findings, ..Verdict::default() }
    }

    /// Judges the present state of a cluster. `agent_runs` are the known runs of fence agents, the oldest first. Users only see
    /// the verdict after [`Verdict::with_risks`].
    #[must_use]
    pub fn of(status: &Status, survey: &Survey, agent_runs: &[Observation]) -> Verdict {
        Verdict::within(status, survey.surroundings(), agent_runs)
    }

    /// Does the same as [`Verdict::of`] for a cluster that need not run.
    pub(crate) fn within(status: &Status, surroundings: &Surroundings, agent_runs: &[Observation]) -> Verdict {
        let Surroundings { corosync, fencing, unanswered, .. } = surroundings;
        let (plan, _) = plan(status.clone());
        let status = &*with_ticket_losses(status);

        let mut findings = of_cluster(status);
        findings.extend(unanswered.iter().map(Unanswered::finding));
        findings.extend(status.nodes.ids().filter_map(|node| of_node(status, node, &plan, fencing)));
        findings.extend(fencing::find(&plan, fencing, agent_runs));
        findings.extend(of_resources(&plan, status, status.resources.outermost(), |_| true));
        let failures = of_failures(status, &findings);
        findings.extend(failures);
        findings.extend(of_bans(&plan));
        findings.extend(status.tickets.iter().map(|(name, ticket)| {
            let state = if ticket.is_granted { "granted" } else { "not granted" };
            let standby = if ticket.is_standby { ", and in standby" } else { "" };
            Finding::new(Severity::Ok, "ticket", name, format!("The ticket {name} is {state}{standby}"))
        }));
        findings.extend(corosync.iter().flat_map(of_corosync));
        // the instances of a clone have the same findings
        let mut seen = HashSet::new();
        findings.retain(|finding| seen.insert(finding.text.clone()));
        // the lines are aligned for a terminal
        let planned = plan.summary().iter().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();

        // Between two members, this node's links are all that there are.
        let gap = match corosync.as_ref().map_or(0, |corosync| corosync.votes.members.len()) {
            0 => Some("Corosync's links are not covered"),
            1 | 2 => None,
            _ => Some("only this node's links are covered"),
        };
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
        Verdict { findings, planned, gaps: gap.into_iter().map(str::to_owned).collect() }
    }

    /// Adds the result of a check. Until that covers the loss of each node, the verdict cannot be that all is well.
    #[must_use]
    pub fn with_risks(mut self, risks: &Risks) -> Verdict {
        let Risks { findings, gaps, is_complete } = risks;
        if !is_complete && self.severity() < Severity::Critical {
            let text = "Failover has not been checked: the service cluster-status has no recent check";
            let advice = "Wait for its check, or enable that service";
            self.add([Finding::new(Severity::Unknown, "unchecked", "", text).advise(advice)]);
        }

        let is_known = |risk: &&Finding| {
            let has_same_remedy = |own: &Finding| !risk.advice.is_empty() && own.advice.starts_with(&risk.advice);
            self.findings.iter().any(|own| (own.kind == risk.kind && own.kind != "not-ready") || has_same_remedy(own))
        };
        // The services still run, and that must stay distinguishable from an outage.
        let soften = |risk: &Finding| Finding { severity: Severity::Warning, ..risk.clone() };
        // In an outage, further faults that have not happened only distract.
        if self.severity() < Severity::Critical {
            self.add(findings.iter().filter(|risk| !is_known(risk)).map(soften).collect::<Vec<_>>());
        }
        self.gaps.extend_from_slice(gaps);
        self
    }

    /// Adds that this node's CIB manager cannot write the CIB, for this reason.
    pub fn add_write_failure(&mut self, reason: &str) {
        let text =
            format!("The configuration is not saved on this node's disk, so a restart can lose changes. {reason}");
        let advice = "Free or repair that disk before you stop Pacemaker; the CIB manager keeps trying";
        self.add([Finding::new(Severity::Warning, "unsaved", "", text).advise(advice)]);
    }

    /// Adds findings behind those that are as bad.
    pub(crate) fn add(&mut self, findings: impl IntoIterator<Item = Finding>) {
        self.findings.extend(findings);
        self.findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
    }

    /// Returns the worst finding and the number of the others, followed by the [`Verdict::scope`].
    #[must_use]
    pub fn summary(&self) -> String {
        let mut problems = self.findings.iter().filter(|finding| finding.severity > Severity::Ok);
        let mut text = problems.next().map_or("No problem found", |finding| &finding.text).to_owned();
        if let more @ 1.. = problems.count() {
            text += &format!(" (and {more} more)");
        }
        text.extend(self.scope().map(|scope| format!(". {scope}")));
        text
    }

    /// Returns the gaps as a sentence, if there are any.
    #[must_use]
    pub fn scope(&self) -> Option<String> {
        (!self.gaps.is_empty()).then(|| format!("Note: {}", self.gaps.join("; ")))
    }

    /// Returns the worst severity.
    #[must_use]
    pub fn severity(&self) -> Severity {
        Severity::of(&self.findings)
    }
}

/// What is wrong with one resource.
struct Symptom {
    finding: Finding,
    /// A text that is the same for all resources that suffer from the same cause.
    cause: String,
    /// Whether the resource only suffers because another one does.
    is_secondary: bool,
}

/// Returns one finding for each cause. It is about a resource that suffers directly, and names the others.
fn merge(symptoms: impl Iterator<Item = Symptom>) -> impl Iterator<Item = Finding> {
    let groups = group_by(symptoms, |own| (own.finding.kind, own.finding.severity.code(), own.cause.clone()));
    groups.into_iter().map(|mut group| {
        group.sort_by_key(|symptom| symptom.is_secondary);
        let resources = unique(group.iter().map(|symptom| symptom.finding.subject.clone()));
        let others = abridge(resources.iter().skip(1));
        let mut finding = Finding { resources, ..group.swap_remove(0).finding };
        if !others.is_empty() {
            finding.text += &format!(". This also affects {others}");
        }
        finding
    })
}

fn of_cluster(status: &Status) -> Vec<Finding> {
    use Severity::{Critical, Warning};
    let options = &status.options;
    let mut findings = Vec::new();
    let mut add = |holds: bool, severity, kind, text: &str, advice: &str| {
        findings.extend(holds.then(|| Finding::new(severity, kind, "", text).advise(advice)));
    };

    add(!options.has_quorum, Critical, "no-quorum", "This partition has no quorum", &advice::for_quorum(status));
    add(status.dc.is_none(), Warning, "no-dc", "The cluster has no DC", "Wait for the election");
    let text = "Fencing is disabled: data can be damaged";
    add(!options.fencing_enabled, Warning, "no-fencing", text, "Configure a fence device or sbd, and enable fencing");
    let text = "Fencing is enabled without a device: the cluster starts nothing";
    add(options.fencing_enabled && !options.has_fence_device, Critical, "no-fencing", text, "Configure a fence device");
    let text = "The cluster is in maintenance mode and changes nothing";
    add(options.maintenance_mode, Warning, "maintenance", text, advice::MAINTENANCE);
    let text = "The option stop-all-resources keeps all resources stopped";
    add(options.stop_all, Warning, "stop-all", text, "Remove the option when the resources may run");
    findings
}

fn of_corosync(corosync: &Corosync) -> Vec<Finding> {
    let warn = |kind, subject: &str, text: String| Finding::new(Severity::Warning, kind, subject, text);
    let mut findings = Vec::new();
    if corosync.votes.is_device_silent {
        let text = "The quorum device does not vote".to_owned();
        findings.push(warn("quorum-device", "", text).advise(advice::QUORUM_DEVICE));
    }
    for (number, peers) in &corosync.down_links {
        let peers = enumerate(peers);
        let advice = format!("Check {peers}, and the network in between");
        let text = format!("Corosync gets no answer from {peers} on link {number}");
        findings.push(warn("link", &number.to_string(), text).advise(advice));
    }
    findings.extend(corosync.faults.iter().map(|own| warn("network", &own.node, own.text.clone()).advise(&own.advice)));
    findings
}

/// Judges a node. The state of a bundle's node is that of its container, unless it is unclean.
fn of_node(status: &Status, id: NodeIndex, plan: &Plan, history: &[HistoryEntry]) -> Option<Finding> {
    let (node, name) = (&status[id], &status[id].name);
    let is_red =
        |(name, value): (&String, &String)| name.starts_with("#health") && ["red", "yellow"].contains(&value.as_str());
    let (state, advice) = match node.state() {
        state if node.is_unclean() => (state, fencing::advice_for_node(plan, id, history)),
        _ if status.is_bundle_node(id) => return None,
        "online" if node.is_leaving() => ("shutting down", format!("Start {name} again when your work is done")),
        "online" if node.attributes.iter().any(is_red) => {
            ("not healthy", format!("Repair what the #health attributes of {name} report"))
        }
        "online" => return None,
        state if node.pending => (state, format!("Wait until {name} has joined")),
        state if node.online => (state, format!("Put {name} back into service when your work is done")),
        state => (state, format!("Start {name}")),
    };
    let preposition = if state.starts_with("standby") || state == "maintenance" { "in " } else { "" };
    let finding =
        Finding::new(Severity::Warning, "node", name, format!("{name} is {preposition}{state}")).advise(advice);
    if !node.is_unclean() {
        return Some(finding);
    }

    let lost = status.resources.all_primitives().into_iter().filter(|rsc| status[*rsc].running_on.contains(&id));
    let resources: Vec<String> = lost.map(|rsc| status.resources.printable_id(rsc).to_owned()).collect();
    let mut text = finding.text.clone();
    if !resources.is_empty() {
        text += &format!(", which leaves {} in an unknown state", abridge(&resources));
    }
    Some(Finding { severity: Severity::Critical, text, resources, ..finding })
}

/// Judges some outermost resources, and merges the findings that `is_wanted` selects. `plan` is that for `status`.
pub(crate) fn of_resources(
    plan: &Plan,
    status: &Status,
    tops: &[RscId],
    is_wanted: impl Fn(&Finding) -> bool,
) -> Vec<Finding> {
    let symptoms = tops.iter().flat_map(|top| of_resource(status, plan, *top));
    merge(symptoms.filter(|symptom| is_wanted(&symptom.finding))).collect()
}

/// Judges an outermost resource and everything inside it.
fn of_resource(status: &Status, plan: &Plan, top: RscId) -> Vec<Symptom> {
    let resources = &status.resources;
    let mut parts = resources.shown_parts(top);
    parts.retain(|rsc| !status[*rsc].is(RscFlags::ORPHAN) || !status[*rsc].running_on.is_empty());
    let mut findings: Vec<Symptom> = parts.iter().filter_map(|rsc| of_state(status, *rsc)).collect();
    // a clone or a bundle provides its service as long as one instance runs
    let kin = |rsc: RscId| {
        let is_kin = move |other: &&RscId| match resources.is_bundled(rsc) {
            true => resources.is_content(**other) == resources.is_content(rsc),
            false if status[rsc].is(RscFlags::UNIQUE) => **other == rsc,
            false => status[**other].definition == status[rsc].definition,
        };
        parts.iter().filter(is_kin).copied()
    };
    for rsc in parts.iter().copied().filter(|rsc| kin(*rsc).next() == Some(*rsc) && !resources.is_disabled(*rsc)) {
        let clone = status[resources.top_level(rsc)].clone_kind();
        let wants_promotion = is_promotable(status, rsc) && clone.is_some_and(|clone| clone.promoted_max > 0);
        if kin(rsc).all(|other| status[other].running_on.is_empty()) {
            let starting = kin(rsc).find(|other| plan.happening(*other) != Happening::StaysStopped);
            findings.push(of_stopped(plan, starting.unwrap_or(rsc)));
        } else if wants_promotion && kin(rsc).all(|other| status[other].role != Role::Promoted) {
            let name = resources.printable_id(rsc);
            let is_coming = kin(rsc).any(|other| plan.status()[other].next_role == Role::Promoted);
            let severity = if is_coming { Severity::Warning } else { Severity::Critical };
            let text = format!("No instance of {name} is promoted{}", if is_coming { " yet" } else { "" });
            let advice = format!("For the promotion scores, run: cluster-status explain {}", shell_word(name));
            let finding = Finding::new(severity, "not-promoted", name, text).advise(advice);
            findings.push(Symptom { finding, cause: name.to_owned(), is_secondary: false });
        }
    }
    findings
}

/// Judges the flags of a primitive.
fn of_state(status: &Status, rsc: RscId) -> Option<Symptom> {
    let (resource, name) = (&status[rsc], status.resources.printable_id(rsc));
    let nodes: Vec<&str> = resource.running_on.iter().map(|node| status[*node].name.as_str()).collect();
    let place = if nodes.is_empty() { String::new() } else { format!(" on {}", enumerate(&nodes)) };
    let is_unmanaged = !resource.is(RscFlags::MANAGED) && !status.options.maintenance_mode;
    let cause = if resource.is(RscFlags::FAILED) { " after a failure" } else { "" };
    let repair =
        || advice::for_failure(name, &if nodes.is_empty() { "its node".to_owned() } else { enumerate(&nodes) });

    let (severity, kind, text, advice) = if resource.is(RscFlags::BLOCKED) {
        (Severity::Critical, "blocked", format!("is blocked{cause}{place}"), repair())
    } else if resource.is(RscFlags::FAILED) {
        (Severity::Critical, "failed", format!("has failed{place}"), "Wait for its recovery".to_owned())
    } else if status.is_multiply_active(rsc) {
        let advice = "Stop all copies but one, and check its data".to_owned();
        (Severity::Critical, "multiply-active", format!("is active{place}"), advice)
    } else if resource.is(RscFlags::ORPHAN) {
        let advice = "Stop it, or configure it again".to_owned();
        (Severity::Warning, "orphan", format!("is not configured, but active{place}"), advice)
    } else if is_unmanaged {
        (Severity::Warning, "unmanaged", "is not managed".to_owned(), advice::MAINTENANCE.to_owned())
    } else if resource.is(RscFlags::FAILURE_IGNORED) {
        (Severity::Warning, "failure-ignored", "has a failure that is ignored".to_owned(), repair())
    } else if status.resources.is_disabled(rsc) {
        (Severity::Ok, "disabled", "is disabled (target-role)".to_owned(), String::new())
    } else {
        return None;
    };
    let finding = Finding::new(severity, kind, name, format!("{name} {text}")).advise(advice);
    Some(Symptom { cause: finding.text.clone(), finding, is_secondary: false })
}

/// Judges a primitive that does not run, and is not disabled.
fn of_stopped(plan: &Plan, rsc: RscId) -> Symptom {
    let story = plan.story(rsc);
    let (first, name) = (story.beginning(), &story.end().resource);
    if let Happening::Starts(node) = &story.end().happening {
        let finding =
            Finding::new(Severity::Warning, "down", name, format!("{name} does not run yet, and starts on {node}"))
                .advise("Wait for its start");
        return Symptom { finding, cause: node.clone(), is_secondary: false };
    }
    let has = |is_meant: fn(&Ground) -> bool| first.motives.iter().any(|motive| is_meant(&motive.ground));
    // If other nodes are out of service, a disabled guest is not the only cause.
    let grounds = || story.end().motives.iter().map(|motive| &motive.ground);
    let lacks_nodes = grounds().any(|ground| matches!(ground, Ground::Tie { bond: Bond::Inside, .. }))
        && grounds().any(|ground| matches!(ground, Ground::Node(_)));

    let severity = if has(|ground| matches!(ground, Ground::Ticket(_))) {
        // it runs at another site
        Severity::Ok
    } else if !lacks_nodes && has(|ground| matches!(ground, Ground::Disabled | Ground::StopAll | Ground::Unmanaged)) {
        Severity::Warning
    } else {
        Severity::Critical
    };
    let text = match story.chapters() {
        [only] => format!("{name} does not run, because {}", only.reasons(Tense::Present)),
        _ => format!("{name} does not run: {}, because {}", first.event(Tense::Present), first.reasons(Tense::Present)),
    };
    let advice =
        if severity == Severity::Ok { String::new() } else { advice::for_stopped(plan.status(), first, |_| false) };
    Symptom {
        cause: format!("{}. {advice}", first.reasons(Tense::Present)),
        finding: Finding::new(severity, "down", name, text).advise(advice),
        is_secondary: story.chapters().len() > 1,
    }
}

/// Returns a finding for each resource with fail counts, and for each other failed operation. Leaves out the resources that
/// one of the `known` findings already says to clean up.
fn of_failures(status: &Status, known: &[Finding]) -> Vec<Finding> {
    let resources = &status.resources;
    let finding = |rsc: RscId, text: String| {
        let name = resources.printable_id(rsc);
        let advice = format!("When the cause is gone, run: crm_resource --cleanup --resource {}", shell_word(name));
        Finding::new(Severity::Warning, "failure", name, format!("{name} {text}")).advise(advice)
    };
    let mut findings = Vec::new();
    let nodes: Vec<_> =
        status.nodes.ids().filter(|node| status[*node].online && status[*node].has_fail_counts()).collect();
    for rsc in resources.all_primitives() {
        let counts = nodes.iter().map(|node| (status.recorded_failures(*node, rsc).count, &status[*node].name));
        let counts = counts.filter(|(count, _)| *count > 0);
        let counts: Vec<String> = counts.map(|(count, node)| format!("{} on {node}", format_score(count))).collect();
        if !counts.is_empty() {
            findings.push(finding(rsc, format!("has a fail count of {}", enumerate(&counts))));
        }
    }
    let shown = status.failures.iter().filter(|failure| !failure.entry.is_impossible_probe());
    for failure in shown.filter(|failure| status.recorded_failures(failure.node, failure.rsc).count == 0) {
        let (entry, node) = (&failure.entry, &status[failure.node].name);
        let text = format!("has a failed {} on {node}: {}", entry.task, ocf::describe(entry.code));
        findings.push(finding(failure.rsc, text));
    }
    let is_cause_of = |own: &Finding, down: &Finding| {
        down.kind == "down" && down.subject == own.subject && down.advice.contains("--cleanup")
    };
    findings.retain(|own| !known.iter().any(|down| is_cause_of(own, down)));
    findings
}

/// Returns the bans that a command or a fence handler has left. The others are part of the design.
fn of_bans(plan: &Plan) -> impl Iterator<Item = Finding> {
    let status = plan.status();
    let bans = plan.bans().into_iter().filter(|ban| advice::is_temporary(&ban.constraint));
    bans.map(|ban| {
        let nodes: Vec<&str> = ban.nodes.iter().map(|node| status[*node].name.as_str()).collect();
        let role = if ban.role == Role::Promoted { "being promoted" } else { "running" };
        let (id, name) = (&ban.constraint, status.resources.printable_id(ban.rsc));
        Finding::new(Severity::Ok, "ban", id, format!("{id} keeps {name} from {role} on {}", enumerate(&nodes)))
    })
}
