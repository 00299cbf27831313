//! The JSON of `verify`, `check` and `preview`.

use crate::{
    questions::{Checked, Planned, Previewed},
    verify::{Verified, output::age},
};
use core_diagnosis::{Call, Certainty, Down, Edit, Evidence, Finding, Outlook, Readiness, Severity, Subject};
use core_scheduler::Happening;
use schemars::JsonSchema;
use serde::Serialize;

/// The output of `cluster-status verify --json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Verify<'a> {
    node: &'a str,
    verdict: Severity,
    /// The worst result on this node: `no defect found`, `not tested` or `broken`.
    certainty: &'a str,
    findings: &'a [Finding],
    readiness: Vec<NodeReadiness<'a>>,
}

/// The results of `verify` on a node. One that was never tested has no tests.
#[derive(Serialize, JsonSchema)]
struct NodeReadiness<'a> {
    node: &'a str,
    /// Seconds since 1970.
    time: Option<i64>,
    age_seconds: Option<i64>,
    tests: Vec<Test<'a>>,
}

#[derive(Serialize, JsonSchema)]
struct Test<'a> {
    /// `resource`, `promotion`, `fencing` or `sbd`.
    kind: &'a str,
    resource: Option<&'a String>,
    target: Option<&'a String>,
    certainty: &'a str,
    reason: Option<&'a String>,
    /// Seconds since 1970.
    last_worked: Option<i64>,
}

fn test<'a>((subject, evidence): (&'a Subject, &'a Evidence)) -> Test<'a> {
    let (kind, resource, target) = match subject {
        Subject::Resource(id) => ("resource", Some(id), None),
        Subject::Fencing { device, target } => ("fencing", Some(device), Some(target)),
        Subject::Promotion(id) => ("promotion", Some(id), None),
        Subject::Sbd => ("sbd", None, None),
    };
    let reason = Some(&evidence.reason).filter(|reason| !reason.is_empty());
    Test { kind, resource, target, certainty: evidence.certainty.name(), reason, last_worked: evidence.worked_at }
}

fn nodes(readiness: &Readiness) -> Vec<NodeReadiness<'_>> {
    let nodes = readiness.nodes().map(|(node, time)| {
        let tests = if time.is_some() { readiness.tests(node).map(test).collect() } else { Vec::new() };
        NodeReadiness { node, time, age_seconds: time.map(age), tests }
    });
    nodes.collect()
}

pub(crate) fn verify(verified: &Verified) -> Verify<'_> {
    let Verified { node, readiness, findings } = verified;
    let certainty = verified.certainty().name();
    Verify { node, verdict: verified.severity(), certainty, findings, readiness: nodes(readiness) }
}

/// The output of `cluster-status check --json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Check<'a> {
    verdict: Severity,
    survives_node_loss: Option<bool>,
    /// The worst certainty of all node losses.
    certainty: Option<&'a str>,
    summary: String,
    readiness: Vec<NodeReadiness<'a>>,
    /// Whether all faults were simulated.
    complete: bool,
    findings: &'a [Finding],
    faults: Vec<Fault<'a>>,
}

/// A simulated fault.
#[derive(Serialize, JsonSchema)]
struct Fault<'a> {
    /// `node-loss`, `device-failure` or `resource-failure`.
    kind: &'a str,
    subject: &'a str,
    node: &'a str,
    survived: bool,
    certainty: &'a str,
    down: Vec<&'a Down>,
    #[serde(flatten)]
    outlook: &'a Outlook,
}

pub(crate) fn check(checked: &Checked) -> Check<'_> {
    let faults = checked.outlooks.iter().map(|outlook| Fault {
        kind: outlook.fault.kind(),
        subject: outlook.fault.subject(),
        node: outlook.fault.node(),
        survived: outlook.is_survived(),
        certainty: outlook.certainty().name(),
        down: outlook.down.iter().filter(|down| !down.resources.is_empty()).collect(),
        outlook,
    });
    Check {
        verdict: checked.severity(),
        survives_node_loss: checked.survives_any_loss(),
        certainty: checked.certainty.map(Certainty::name),
        summary: checked.headline(),
        readiness: nodes(&checked.readiness),
        complete: checked.left == 0,
        findings: &checked.findings,
        faults: faults.collect(),
    }
}

/// What happens to a resource, with its nodes before and afterwards.
#[derive(Serialize, JsonSchema)]
pub(super) struct Effect {
    /// Such as `stop`, `move`, `restart` or `demote`; for a node, `fence`.
    effect: &'static str,
    from: Option<String>,
    to: Option<String>,
}

pub(super) fn effect(happening: &Happening) -> Effect {
    let effect = match happening {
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
    Effect { effect, from: happening.interrupted_on().map(Into::into), to: happening.started_on().map(Into::into) }
}

/// The output of `cluster-status preview --json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Preview<'a> {
    verdict: Severity,
    findings: &'a [Finding],
    /// The services that would stay down.
    down: Vec<&'a String>,
    assumptions: &'a [String],
    changes: &'a [Edit],
    disruptions: Vec<Disruption<'a>>,
    /// The disruptions that happen without the change, too.
    pending: Vec<Disruption<'a>>,
    calls: &'a [Call],
    /// The findings of the check that the change adds or makes worse.
    worse: &'a [Finding],
    /// Those that it removes.
    better: &'a [Finding],
    /// Why the cluster would accept only the file's configuration.
    caveat: Option<&'a str>,
}

/// An interruption of a resource, or the fencing of a node.
#[derive(Serialize, JsonSchema)]
struct Disruption<'a> {
    #[serde(flatten)]
    effect: Effect,
    #[serde(flatten)]
    details: &'a core_diagnosis::Disruption,
}

fn disruption(details: &core_diagnosis::Disruption) -> Disruption<'_> {
    let fencing = Effect { effect: "fence", from: None, to: None };
    Disruption { effect: details.happening.as_ref().map_or(fencing, effect), details }
}

pub(crate) fn preview<'a>(Planned { preview, caveat, .. }: &'a Planned, previewed: &'a Previewed) -> Preview<'a> {
    Preview {
        verdict: previewed.verdict.severity(),
        findings: &previewed.verdict.findings,
        down: preview.outages.iter().flat_map(|outage| &outage.resources).collect(),
        assumptions: &preview.assumptions,
        changes: &preview.edits,
        disruptions: preview.disruptions.iter().map(disruption).collect(),
        pending: preview.pending.iter().map(disruption).collect(),
        calls: &preview.calls,
        worse: &previewed.worse,
        better: &previewed.better,
        caveat: caveat.as_deref(),
    }
}
