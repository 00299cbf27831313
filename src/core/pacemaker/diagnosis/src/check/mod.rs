//! Finds out what a cluster would not survive: it simulates each single fault, and looks for well-known mistakes.

mod accepted;
mod causes;
mod disks;
mod evidence;
mod families;
mod fault;
mod hazards;
mod links;
mod merge;
mod mistakes;
mod plugs;
mod spelling;
mod surroundings;
mod timeouts;

pub use accepted::Accepted;
pub use fault::{Down, Fault, Outlook};
pub use surroundings::{Corosync, DlmProtocol, Sbd, Surroundings, Votes};
pub(crate) use timeouts::timeout_of;

use crate::{
    Certainty, Finding, NodeReport, Readiness, Services, Severity, Verdict, abridge,
    forecast::{Forecast, delegates, input_like, members, services},
    readiness::subjects::{agent_name, configured, instance_on, is_promotable},
    trigger::set_attribute,
};
use core_cib_model::{status::NodeState, values::promotion_attribute};
use core_fencer::Coverage;
use core_scheduler::{Events, inject};
use core_status::{Input, Role, RscFlags, RscId, Status};
use core_xml::Document;
use families::Families;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    iter::repeat,
    sync::Arc,
};

/// The promotion score of each instance in a CIB without a status.
const ASSUMED_PROMOTION_SCORE: &str = "1000";

/// A cluster at rest, on which faults are tried.
#[derive(Clone, Debug)]
struct Bench {
    status: Status,
    services: Services,
    coverage: Arc<Coverage>,
    votes: Votes,
    readiness: Arc<Readiness>,
    families: Arc<Families>,
    /// The nodes whose last fencing has failed, and whether that was recent.
    failed_fencings: BTreeMap<String, bool>,
    /// The mistakes that are neither remarks nor accepted.
    problems: Arc<[Finding]>,
}

/// A check that is under way or complete.
///
/// [`Check::new`] finds the mistakes. [`Check::step`] then simulates the faults, the losses of nodes first, a few at a time,
/// so that the caller can show progress, pause, or use several threads.
#[derive(Debug)]
pub struct Check {
    bench: Bench,
    mistakes: Vec<Finding>,
    accepted: Accepted,
    /// The faults of each simulation that is still to come.
    faults: VecDeque<Vec<Fault>>,
    outlooks: Vec<Outlook>,
}

/// The simulation of one fault, or of unrelated resource failures. It can run in any thread.
#[derive(Debug)]
pub struct Trial {
    bench: Bench,
    faults: Vec<Fault>,
    /// For the failure of a device: what follows the same loss while it works.
    loss: Option<Outlook>,
}

impl Trial {
    /// Simulates the faults.
    #[must_use]
    pub fn run(self) -> Vec<Outlook> {
        self.bench.try_faults(&self.faults, self.loss)
    }
}

/// The part of a check that belongs to the [`Verdict`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound(deserialize = "'de: 'static"))]
pub struct Risks {
    /// What keeps a failover from working or endangers data, and all that `verify` has found.
    pub(crate) findings: Vec<Finding>,
    /// What it does not cover, as clauses.
    pub gaps: Vec<String>,
    /// Whether the loss of each node was simulated.
    pub is_complete: bool,
}

impl Risks {
    /// Takes the simulated losses of an earlier check in place of those that are missing.
    pub fn complete(&mut self, earlier: Risks) {
        let is_missing = |old: &Finding| old.kind == "node-loss" && self.findings.iter().all(|own| own.id != old.id);
        let missing: Vec<Finding> = earlier.findings.into_iter().filter(is_missing).collect();
        self.findings.extend(missing);
        self.is_complete = earlier.is_complete;
    }
}

/// What a cluster does from a state on if fencing works, and starts fail where `verify` has found a defect.
pub(crate) struct Prediction {
    /// What it would do if all starts succeeded, unless that is the same.
    pub(crate) hoped: Option<Forecast>,
    pub(crate) forecast: Forecast,
    /// The services that a defect keeps down, and the promotions of unfit replicas.
    pub(crate) defects: Vec<Down>,
    /// What the starts rely on, but is not tested, as clauses.
    pub(crate) assumptions: Vec<String>,
}

impl Prediction {
    pub(crate) fn of(status: Status, surroundings: &Surroundings) -> Prediction {
        let hoped = Forecast::of(status.clone(), &|_| true);
        let bench = Bench { services: hoped.services.clone(), ..Bench::new(status, surroundings) };
        let (corrected, failed) = bench.fail_starts(&hoped, Events::default(), &|_| true);
        let (forecast, hoped) = match corrected {
            Some(corrected) => (corrected, Some(hoped)),
            None => (hoped, None),
        };

        // With migration-threshold=0, the scheduler insists on a start however often it has failed.
        let mut working = forecast.services.clone();
        for (resource, node) in evidence::failed_starts(&bench, &forecast.calls) {
            working.entry(resource).or_default().retain(|instance| instance.node != node);
        }
        let mut defects = Vec::new();
        for name in bench.services.keys().filter(|name| bench.has_lost(name, &working)) {
            causes::add_down(&mut defects, name, evidence::blame(&bench, name, &failed));
        }
        defects.extend(evidence::unfit_promotions(&bench, &forecast.calls));

        let assumptions = evidence::untested_takeovers(&bench, &forecast.calls, &failed);
        Prediction { hoped, forecast, defects, assumptions }
    }
}

/// Returns the defects that `verify` knows against what a cluster would do with another CIB, as clauses.
#[must_use]
pub fn find_known_defects(model: &Input, cib: Document, reports: BTreeMap<String, NodeReport>) -> Vec<String> {
    let surroundings = Surroundings { reports, ..Surroundings::default() };
    let bench = Bench::new(Status::read(input_like(model, cib)), &surroundings);
    let calls = Forecast::of(bench.status.clone(), &|_| true).calls;

    let failed = evidence::failed_starts(&bench, &calls);
    let starts = failed.first().map(|(resource, _)| evidence::blame(&bench, resource, &failed));
    let defects = starts.into_iter().chain(evidence::unfit_promotions(&bench, &calls)).map(|down| down.reason);
    defects.chain(evidence::former_defects(&bench, &calls)).collect()
}

impl Bench {
    /// Prepares simulations of a cluster as it is.
    fn new(status: Status, surroundings: &Surroundings) -> Bench {
        let mut coverage = surroundings.coverage(&status.input);
        let readiness = Arc::new(Readiness::new(&status, &coverage, surroundings));
        let failed_fencings = evidence::failed_fencings(&status, &surroundings.fencing);
        evidence::restrict(&mut coverage, &readiness, &failed_fencings);
        for device in
            status.resources.all_primitives().into_iter().filter(|rsc| status[*rsc].is(RscFlags::FENCE_DEVICE))
        {
            for node in causes::nodes_of_failed_device(&status, device) {
                coverage.remove(&status.resources.definition(device).id, node);
            }
        }

        Bench {
            families: Arc::new(Families::find(&status)),
            services: services(&status),
            coverage: Arc::new(coverage),
            votes: Votes::default(),
            readiness,
            failed_fencings,
            problems: Arc::default(),
            status,
        }
    }
}

/// Returns the state of a cluster. A CIB without the state of any node stands for a cluster whose nodes have all just started.
pub(crate) fn started(input: Input) -> Status {
    let status = Status::read(input);
    if NodeState::all_in(&status.input.cib).next().is_some() {
        return status;
    }
    let up = members(&status).map(|node| node.name.clone()).collect();
    let status = after(&status, &Events { quorum: Some("1".to_owned()), up, ..Events::default() });

    // Agents would set the promotion scores, unless the configuration has some.
    with_scores(status, |status, rsc, name| {
        is_promotable(status, rsc) && status.nodes.ids().all(|node| status[node].attribute(name).is_none())
    })
}

/// Gives the replicas of a lost primary of the agent `mariadb` a score. That agent only sets one when it has no primary.
fn with_elections(status: Status) -> Status {
    with_scores(status, |status, rsc, _| {
        let nodes = status.nodes.ids().filter(|node| status[*node].online && !status[*node].is_unclean());
        let mut instances = nodes.filter_map(|node| instance_on(status, rsc, node));
        agent_name(status, rsc) == "mariadb"
            && !instances.any(|own| status[own].role == Role::Promoted && !status[own].is(RscFlags::FAILED))
    })
}

/// Gives primitives a promotion score on all nodes. `is_meant` also gets the name of the score's attribute.
fn with_scores(status: Status, is_meant: impl Fn(&Status, RscId, &str) -> bool) -> Status {
    let named =
        configured(&status).into_iter().map(|rsc| (rsc, promotion_attribute(&status.resources.definition(rsc).id)));
    let names: Vec<String> = named.filter(|(rsc, name)| is_meant(&status, *rsc, name)).map(|(_, name)| name).collect();
    if names.is_empty() {
        return status;
    }

    let mut cib = status.input.cib.clone();
    for node in status.nodes.ids() {
        for name in &names {
            set_attribute(&mut cib, &status[node].name, name, Some(ASSUMED_PROMOTION_SCORE));
        }
    }
    Status::read(input_like(&status.input, cib))
}

/// Returns the state after events that only name the cluster's nodes.
fn after(status: &Status, events: &Events) -> Status {
    let input = &status.input;
    let Ok((mut cib, _)) = inject(status, input.cib.clone(), events, input.now.timestamp()) else {
        return status.clone();
    };
    // as the CIB manager does: without it, the scheduler would ignore today's fail counts
    if cib.attribute(cib.root(), "crm_feature_set").is_none() {
        cib.set_attribute(cib.root(), "crm_feature_set", &input.release.feature_set().to_string());
    }
    // as the controller does: `no-quorum-policy=suicide` only holds for a partition that has had quorum
    if status.options.has_quorum {
        cib.set_attribute(cib.root(), "no-quorum-panic", "1");
    }
    Status::read(input_like(input, cib))
}

/// For the failure of a device, returns what follows the same loss while it works: the first outlook for its node.
fn plain_loss(outlooks: &[Outlook], fault: &Fault) -> Option<Outlook> {
    let is_about_device = matches!(fault, Fault::LossWithoutDevice { .. });
    is_about_device.then(|| outlooks.iter().find(|outlook| outlook.fault.node() == fault.node()).cloned())?
}

impl Check {
    /// Begins a check. It is about the cluster as it will be when it has done what it has to do now.
    #[must_use]
    pub fn new(input: Input, surroundings: &Surroundings) -> Check {
        let mut bench = Bench::new(started(input), surroundings);
        let members = delegates(&bench.status);
        let can_fence = |node: &str| bench.coverage.can_fence(node, &members, None);
        let hoped = Forecast::of(bench.status.clone(), &can_fence);
        let forecast = bench.fail_starts(&hoped, Events::default(), &can_fence).0.unwrap_or(hoped);
        if !forecast.plans.is_empty() {
            let input = &forecast.last.status().input;
            bench.status = Status::read(input_like(input, input.cib.clone()));
            bench.families = Arc::new(Families::find(&bench.status));
        }
        bench.services = forecast.services;
        bench.votes =
            surroundings.corosync.as_ref().map_or_else(|| Votes::assume(&bench.status), |own| own.votes.clone());

        let mistakes = mistakes::find(&bench, surroundings, &forecast.last);
        let accepted = surroundings.accepted.clone();
        let judged = mistakes.iter().map(|finding| accepted.apply(finding.clone()));
        bench.problems = judged.filter(|finding| finding.severity > Severity::Ok).collect();

        let faults = bench.families.batch(&bench.status, bench.faults()).into();
        Check { faults, mistakes, accepted, bench, outlooks: Vec::new() }
    }

    /// Runs the next simulation. Returns false if none was left.
    pub fn step(&mut self) -> bool {
        let Some(faults) = self.faults.pop_front() else { return false };
        let loss = plain_loss(&self.outlooks, &faults[0]);
        self.outlooks.extend(self.bench.try_faults(&faults, loss));
        true
    }

    /// Has `run` do up to `count` simulations of one kind, and return their outlooks in the same order. Returns false if no
    /// fault was left.
    pub fn step_by(&mut self, count: usize, run: impl FnOnce(Vec<Trial>) -> Vec<Outlook>) -> bool {
        let Some(kind) = self.faults.front().map(|faults| faults[0].kind()) else { return false };
        let count = self.faults.iter().take(count).take_while(|faults| faults[0].kind() == kind).count();
        // threads cannot share a state, because it has caches
        let prepare = |faults: Vec<Fault>| Trial {
            bench: self.bench.clone(),
            loss: plain_loss(&self.outlooks, &faults[0]),
            faults,
        };
        let outlooks = run(self.faults.drain(..count).map(prepare).collect());
        self.outlooks.extend(outlooks);
        true
    }

    /// Returns the number of faults that were simulated, and the number of all.
    #[must_use]
    pub fn progress(&self) -> (usize, usize) {
        (self.outlooks.len(), self.outlooks.len() + self.faults.iter().map(Vec::len).sum::<usize>())
    }

    /// Returns whether nothing is known against surviving the loss of any one node. `None` until all losses were simulated.
    #[must_use]
    pub fn survives_any_loss(&self) -> Option<bool> {
        self.certainty().map(|certainty| certainty != Certainty::Broken)
    }

    /// Returns the worst certainty of all node losses. A critical mistake counts as broken, because the simulation does not
    /// show damaged data or a fencing timeout. `None` until all losses were simulated.
    #[must_use]
    pub fn certainty(&self) -> Option<Certainty> {
        if self.faults.front().is_some_and(|faults| matches!(faults[0], Fault::Loss { .. })) {
            return None;
        }
        if Severity::of(&self.bench.problems) >= Severity::Critical {
            return Some(Certainty::Broken);
        }

        let losses = self.outlooks.iter().filter(|outlook| matches!(outlook.fault, Fault::Loss { .. }));
        Some(losses.map(Outlook::certainty).max().unwrap_or(Certainty::NotTested))
    }

    /// Returns what `verify` has found on each node.
    #[must_use]
    pub fn readiness(&self) -> Arc<Readiness> {
        self.bench.readiness.clone()
    }

    /// Returns what happens after each fault that was simulated.
    #[must_use]
    pub fn outlooks(&self) -> &[Outlook] {
        &self.outlooks
    }

    /// Returns the mistakes and the faults that the cluster does not survive, the worst ones first.
    #[must_use]
    pub fn findings(&self) -> Vec<Finding> {
        self.select(|_| true)
    }

    /// Returns the findings that another check lacks, or that are less bad there.
    #[must_use]
    pub fn worse_than(&self, other: &Check) -> Vec<Finding> {
        let known: Vec<Finding> = other.unmerged().map(|(finding, _)| finding).collect();
        self.select(|finding| finding.is_worse_than(&known))
    }

    fn unmerged(&self) -> impl Iterator<Item = (Finding, Option<&Fault>)> {
        let simulated = self.outlooks.iter().flat_map(|own| own.findings().into_iter().zip(repeat(Some(&own.fault))));
        let all = simulated.chain(self.mistakes.iter().cloned().zip(repeat(None)));
        all.map(|(finding, fault)| (self.accepted.apply(finding), fault))
    }

    /// Returns one finding for each cause of those that are wanted.
    fn select(&self, is_wanted: impl Fn(&Finding) -> bool) -> Vec<Finding> {
        let mut wanted: Vec<_> = self.unmerged().filter(|(finding, _)| is_wanted(finding)).collect();
        wanted.sort_by_key(|(finding, _)| std::cmp::Reverse(finding.severity));
        merge::by_cause(wanted)
    }

    /// Returns what the verdict needs, as far as it is known.
    #[must_use]
    pub fn risks(&self) -> Risks {
        let Bench { readiness, services, problems, .. } = &self.bench;
        let is_risk = |finding: &Finding| match finding.severity {
            // Without a monitor, the cluster would not notice that a service is down.
            Severity::Warning if finding.kind == "no-monitor" => services.contains_key(&finding.subject),
            Severity::Warning => readiness.findings().contains(finding),
            severity => severity == Severity::Critical,
        };

        let mut gaps = readiness.gaps();
        let warnings = problems.iter().filter(|own| own.severity == Severity::Warning && own.kind != "down");
        let others: BTreeSet<&str> = warnings.filter(|own| !is_risk(own)).map(|own| own.kind).collect();
        if !others.is_empty() {
            gaps.push(format!("check also warns of {}", abridge(others)));
        }
        Risks { findings: self.select(is_risk), gaps, is_complete: self.certainty().is_some() }
    }

    /// Returns the verdict on the cluster once it has done what it has to do now.
    #[must_use]
    pub fn verdict_at_rest(&self) -> Verdict {
        let mut verdict = Verdict::within(&self.bench.status, &Surroundings::default(), &[]);
        // No simulation elects a DC.
        verdict.findings.retain(|finding| finding.kind != "no-dc");
        verdict.with_risks(&self.risks())
    }

    /// Returns the worst severity of the findings.
    #[must_use]
    pub fn severity(&self) -> Severity {
        Severity::of(&self.findings())
    }
}
