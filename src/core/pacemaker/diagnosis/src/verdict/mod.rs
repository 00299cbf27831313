//! Decides what is wrong with a cluster now, or would keep a failover from working. The terminal, the plugin, the page,
//! the metrics and previews all show this verdict.

mod fencing;

use crate::{Finding, Risks, Severity, abridge, advice, journal::Observation, plan, shell_word};
use core_agents::ocf;
use core_cib_model::values::format_score;
use core_messages::fencer::HistoryEntry;
use core_scheduler::{Ground, Happening, Plan, Tense, enumerate, with_ticket_losses};
use core_status::{NodeIndex, Role, RscFlags, RscId, Status};
use std::collections::{HashMap, HashSet};

/// What is known about a cluster beside its CIB.
#[derive(Clone, Copy, Debug, Default)]
pub struct Reach<'a> {
    /// The fencer's history, newest first.
    pub fencing: &'a [HistoryEntry],
    /// The known runs of fence agents, oldest first.
    pub agent_runs: &'a [Observation],
    /// The numbers and addresses of corosync's links on which a member does not answer.
    pub faulty_links: &'a [(usize, &'a str)],
    /// The number of Corosync's members. 0 if it does not answer.
    pub members: usize,
    /// The faults of the network that corosync works round.
    pub network_faults: &'a [NetworkFault],
    /// Whether a quorum device is configured, but gives no vote.
    pub is_quorum_device_silent: bool,
}

/// A fault of the network that Systole's corosync works round, and publishes in its map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkFault {
    /// `relayed`, `backoff`, `lossy` or `key`.
    pub kind: String,
    /// The id of the other node.
    pub node: String,
    /// The link's number. Empty unless the fault is one of a link.
    pub link: String,
    /// What is wrong.
    pub text: String,
    /// What to do.
    pub advice: String,
}

impl NetworkFault {
    /// The beginning of the faults' keys.
    pub const PREFIX: &str = "runtime.faults.";

    /// Reads a key `runtime.faults.KIND.NODE[.LINK]`, whose value is two sentences. Returns `None` for other keys.
    #[must_use]
    pub fn read(key: &str, value: &str) -> Option<NetworkFault> {
        let mut parts = key.strip_prefix(NetworkFault::PREFIX)?.split('.').map(str::to_owned);
        let (text, advice) = value.split_once(". ").unwrap_or((value, ""));
        Some(NetworkFault {
            kind: parts.next()?,
            node: parts.next()?,
            link: parts.next().unwrap_or_default(),
            text: text.to_owned(),
            advice: advice.to_owned(),
        })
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
    /// Returns the verdict on a cluster whose state is not available.
    #[must_use]
    pub fn unknown(reason: &str) -> Verdict {
        Verdict { findings: vec![Finding::new(Severity::Unknown, "no-state", "", reason)], ..Verdict::default() }
    }

    /// Judges the present state of a cluster. Users only see it after [`Verdict::with_risks`].
    #[must_use]
    pub fn of(status: &Status, reach: Reach<'_>) -> Verdict {
        let (plan, _) = plan(status.clone());
        let status = &*with_ticket_losses(status);
        let mut findings = of_cluster(status);
        findings.extend(status.nodes.ids().filter_map(|node| {
            Some(of_node(status, node)?.advise(fencing::advice_for_node(&plan, node, reach.fencing)))
        }));
        findings.extend(fencing::find(&plan, reach.fencing, reach.agent_runs));
        findings.extend(merge(status.resources.outermost().iter().flat_map(|top| of_resource(status, &plan, *top))));
        findings.extend(reach.is_quorum_device_silent.then(|| {
            Finding::new(Severity::Warning, "quorum-device", "", "The quorum device does not vote")
                .advise(advice::QUORUM_DEVICE)
        }));
        let failures = of_failures(status, &findings);
        findings.extend(failures);
        findings.extend(of_bans(&plan));
        findings.extend(status.tickets.iter().map(|(name, ticket)| {
            let state = if ticket.is_granted { "granted" } else { "not granted" };
            let standby = if ticket.is_standby { ", and in standby" } else { "" };
            Finding::new(Severity::Ok, "ticket", name, format!("The ticket {name} is {state}{standby}"))
        }));
        findings.extend(reach.faulty_links.iter().map(|(number, address)| {
            Finding::new(
                Severity::Warning,
                "link",
                &number.to_string(),
                format!("Corosync's link {number} ({address}) is down"),
            )
        }));
        findings.extend(reach.network_faults.iter().map(|fault| {
            Finding::new(Severity::Warning, "network", &fault.node, fault.text.as_str()).advise(fault.advice.as_str())
        }));
        // the instances of a clone have the same findings
        let mut seen = HashSet::new();
        findings.retain(|finding| seen.insert(finding.text.clone()));
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
        // the lines are aligned for a terminal
        let planned = plan.summary().iter().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();

        // Between two members, this node's links are all that there are.
        let gap = match reach.members {
            0 => Some("Corosync's links are not covered"),
            1 | 2 => None,
            _ => Some("only this node's links are covered"),
        };
        Verdict { findings, planned, gaps: gap.into_iter().map(str::to_owned).collect() }
    }

    /// Adds the result of a check. Until there is one, the verdict cannot be that all is well.
    #[must_use]
    pub fn with_risks(mut self, risks: Option<&Risks>) -> Verdict {
        let Some(Risks { findings, gaps }) = risks else {
            if self.severity() == Severity::Ok {
                self.add([Finding::new(Severity::Unknown, "unchecked", "", "Failover has not been checked yet")]);
            }
            return self;
        };

        let is_known = |risk: &&Finding| {
            let has_same_remedy = |own: &Finding| !risk.advice.is_empty() && own.advice.starts_with(&risk.advice);
            self.findings.iter().any(|own| own.kind == risk.kind || has_same_remedy(own))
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
    let (mut groups, mut places) = (Vec::<Vec<Symptom>>::new(), HashMap::new());
    for symptom in symptoms {
        let key = (symptom.finding.kind, symptom.finding.severity.code(), symptom.cause.clone());
        let place = *places.entry(key).or_insert(groups.len());
        match groups.get_mut(place) {
            Some(group) => group.push(symptom),
            None => groups.push(vec![symptom]),
        }
    }
    groups.into_iter().map(|mut group| {
        group.sort_by_key(|symptom| symptom.is_secondary);
        let mut seen = HashSet::new();
        let names = group.iter().map(|symptom| symptom.finding.subject.clone());
        let resources: Vec<String> = names.filter(|name| seen.insert(name.clone())).collect();
        let others = abridge(resources.iter().skip(1));
        let mut finding = Finding { resources, ..group.swap_remove(0).finding };
        if !others.is_empty() {
            finding.text += &format!(". This also affects {others}");
        }
        finding
    })
}

fn of_cluster(status: &Status) -> Vec<Finding> {
    let options = &status.options;
    let lacks_device = options.fencing_enabled && !options.has_fence_device;
    [
        (!options.has_quorum, Severity::Critical, "no-quorum", "This partition has no quorum"),
        (status.dc.is_none(), Severity::Warning, "no-dc", "The cluster has no DC"),
        (!options.fencing_enabled, Severity::Warning, "no-fencing", "Fencing is disabled: data can be damaged"),
        (
            lacks_device,
            Severity::Critical,
            "no-fencing",
            "Fencing is enabled without a device: the cluster starts nothing",
        ),
        (
            options.maintenance_mode,
            Severity::Warning,
            "maintenance",
            "The cluster is in maintenance mode and changes nothing",
        ),
        (options.stop_all, Severity::Warning, "stop-all", "The option stop-all-resources keeps all resources stopped"),
    ]
    .into_iter()
    .filter(|(holds, ..)| *holds)
    .map(|(_, severity, kind, text)| {
        Finding::new(severity, kind, "", text).advise(if kind == "maintenance" { advice::MAINTENANCE } else { "" })
    })
    .collect()
}

/// Judges a node. The state of a bundle's node is that of its container, unless it is unclean.
fn of_node(status: &Status, id: NodeIndex) -> Option<Finding> {
    let node = &status[id];
    let is_red =
        |(name, value): (&String, &String)| name.starts_with("#health") && ["red", "yellow"].contains(&value.as_str());
    let state = match node.state() {
        _ if status.is_bundle_node(id) && !node.is_unclean() => return None,
        "online" if node.is_leaving() => "shutting down",
        "online" if node.attributes.iter().any(is_red) => "not healthy",
        "online" => return None,
        state => state,
    };
    let finding = Finding::new(Severity::Warning, "node", &node.name, format!("{} is {state}", node.name));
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

/// Judges an outermost resource and everything inside it.
fn of_resource(status: &Status, plan: &Plan, top: RscId) -> Vec<Symptom> {
    let resources = &status.resources;
    let mut parts = resources.shown_parts(top);
    parts.retain(|rsc| !status[*rsc].is(RscFlags::ORPHAN) || !status[*rsc].running_on.is_empty());
    let mut findings: Vec<Symptom> = parts.iter().filter_map(|rsc| of_state(status, *rsc)).collect();
    // a clone or a bundle provides its service as long as one instance runs
    let kin = |rsc: RscId| {
        let is_bundled = resources.is_bundled(rsc);
        let is_kin = move |other: &&RscId| match is_bundled {
            true => resources.is_content(**other) == resources.is_content(rsc),
            false => {
                **other == rsc
                    || (!status[rsc].is(RscFlags::UNIQUE) && status[**other].definition == status[rsc].definition)
            }
        };
        parts.iter().filter(is_kin).copied()
    };
    for rsc in parts.iter().copied().filter(|rsc| kin(*rsc).next() == Some(*rsc) && !resources.is_disabled(*rsc)) {
        let is_promotable = status[resources.top_level(rsc)].is(RscFlags::PROMOTABLE);
        let wants_promotion =
            status[resources.top_level(rsc)].clone_kind().is_some_and(|clone| is_promotable && clone.promoted_max > 0);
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
    [
        (resource.is(RscFlags::BLOCKED), Severity::Critical, "blocked", format!("is blocked{cause}{place}")),
        (resource.is(RscFlags::FAILED), Severity::Critical, "failed", format!("is failed{place}")),
        (status.is_multiply_active(rsc), Severity::Critical, "multiply-active", format!("is active{place}")),
        (resource.is(RscFlags::ORPHAN), Severity::Warning, "orphan", format!("is not configured, but active{place}")),
        (is_unmanaged, Severity::Warning, "unmanaged", "is not managed".to_owned()),
        (
            resource.is(RscFlags::FAILURE_IGNORED),
            Severity::Warning,
            "failure-ignored",
            "has a failure that is ignored".to_owned(),
        ),
        (status.resources.is_disabled(rsc), Severity::Ok, "disabled", "is disabled (target-role)".to_owned()),
    ]
    .into_iter()
    .find(|(holds, ..)| *holds)
    .map(|(_, severity, kind, text)| {
        let finding = Finding::new(severity, kind, name, format!("{name} {text}"));
        Symptom { cause: finding.text.clone(), finding, is_secondary: false }
    })
}

/// Judges a primitive that does not run, and is not disabled.
fn of_stopped(plan: &Plan, rsc: RscId) -> Symptom {
    let story = plan.story(rsc);
    let (first, name) = (story.beginning(), &story.end().resource);
    if let Happening::Starts(node) = &story.end().happening {
        let finding =
            Finding::new(Severity::Warning, "down", name, format!("{name} does not run yet, and starts on {node}"));
        return Symptom { finding, cause: node.clone(), is_secondary: false };
    }
    let has = |is_meant: fn(&Ground) -> bool| first.motives.iter().any(|motive| is_meant(&motive.ground));
    let severity = if has(|ground| matches!(ground, Ground::Ticket(_))) {
        // it runs at another site
        Severity::Ok
    } else if has(|ground| matches!(ground, Ground::Disabled | Ground::StopAll | Ground::Unmanaged)) {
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
        let counts: Vec<String> = counts
            .filter(|(count, _)| *count > 0)
            .map(|(count, node)| format!("{} on {node}", format_score(count)))
            .collect();
        if !counts.is_empty() {
            findings.push(finding(rsc, format!("has a fail count of {}", enumerate(&counts))));
        }
    }
    let shown = status.failures.iter().filter(|failure| !failure.entry.is_impossible_probe());
    for failure in shown.filter(|failure| status.recorded_failures(failure.node, failure.rsc).count == 0) {
        let (entry, node) = (&failure.entry, &status[failure.node].name);
        findings.push(finding(
            failure.rsc,
            format!("has a failed {} on {node}: {}", entry.task, ocf::describe(entry.code)),
        ));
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
