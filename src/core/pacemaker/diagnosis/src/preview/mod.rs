//! Shows what a new configuration would do, and which of its changes causes each disruption.
//!
//! The causes are found by experiment. An edit causes a disruption if that does not happen without it. If no single edit is
//! necessary, those count that suffice alone.

pub(crate) mod edits;
mod refusal;

pub use edits::{Edit, EditKind};
pub use refusal::{admission_refusal, version_refusal};

use crate::{
    Call, Finding, Severity, Surroundings, Unanswered, Verdict, abridge,
    check::{Prediction, started},
    forecast::{Services, input_like, service_of, services},
    null_if_empty,
    readiness::subjects::reconfigured,
    verdict::of_resources,
};
use core_scheduler::{Happening, Tense, enumerate};
use core_status::{Input, Status};
use core_xml::Document;
use std::{collections::BTreeSet, mem::discriminant};

/// Maximum number of edits for which causes are looked for. Each needs up to two simulations.
const EDITS_MAX: usize = 200;

/// An interruption of a resource, or the fencing of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, schemars::JsonSchema)]
pub struct Disruption {
    /// The resource or the node.
    pub subject: String,
    /// What happens to the resource. `None` for a node.
    #[serde(skip)]
    pub happening: Option<Happening>,
    /// Why the scheduler does this. None for a node.
    #[serde(with = "null_if_empty")]
    #[schemars(with = "Option<String>")]
    pub reason: String,
    /// The edits that cause it. There are none if there are too many edits, or if only several together suffice.
    pub causes: Vec<Edit>,
    /// If a promoted instance is interrupted: the nodes that are promoted in its place, which may be none or its own.
    pub successors: Option<Vec<String>>,
}

impl Disruption {
    /// Returns what happens, such as `web moves from n1 to n2`.
    #[must_use]
    pub fn describe(&self) -> String {
        let what = self.happening.as_ref().map_or_else(|| "is fenced".to_owned(), |own| own.describe(Tense::Present));
        let from = self.happening.as_ref().and_then(Happening::interrupted_on).unwrap_or_default();
        let primary = match self.successors.as_deref() {
            None => String::new(),
            Some([]) => format!("No primary replaces {from}: "),
            Some([same]) if same == from => format!("The primary on {from} is interrupted: "),
            Some(nodes) => format!("The primary changes from {from} to {}: ", enumerate(nodes)),
        };
        format!("{primary}{} {what}", self.subject)
    }

    /// Returns whether the same kind of thing happens to the same subject at the same place.
    fn is_like(&self, other: &Disruption) -> bool {
        fn sign(own: &Disruption) -> Option<(std::mem::Discriminant<Happening>, Option<&str>)> {
            own.happening.as_ref().map(|happening| (discriminant(happening), happening.interrupted_on()))
        }
        self.subject == other.subject && sign(self) == sign(other)
    }
}

/// What a new configuration would do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Preview {
    /// The services that the change leaves down, and the unfit replicas that it promotes.
    pub outages: Vec<Finding>,
    /// What the prediction relies on, but is not tested, as clauses.
    pub assumptions: Vec<String>,
    /// The sources that did not answer, so that defects may be missing.
    pub unanswered: Vec<Finding>,
    /// The differences from the current configuration.
    pub edits: Vec<Edit>,
    /// What the change stops, restarts, moves, demotes or fences. Interruptions of primaries come first.
    pub disruptions: Vec<Disruption>,
    /// The disruptions that happen without the change, too.
    pub pending: Vec<Disruption>,
    /// All calls of agents that follow, in a possible order.
    pub calls: Vec<Call>,
}

/// Returns a cluster's CIB with the configuration of a document, which is a CIB or a bare `configuration`. Returns `None`
/// for other documents.
#[must_use]
pub fn with_configuration(cib: &Document, new: &Document) -> Option<Document> {
    let is_bare = new.is_named(new.root(), "configuration");
    let configuration = if is_bare { new.root() } else { new.child(new.root(), Some("configuration"))? };
    let mut changed = cib.clone();
    let root = changed.root();
    if let Some(old) = changed.child(root, Some("configuration")) {
        changed.remove(old);
    }
    changed.insert_copy(root, changed.first_child(root), new, configuration);
    if let Some(schema) = new.attribute(new.root(), "validate-with") {
        changed.set_attribute(root, "validate-with", schema);
    }
    Some(changed)
}

/// Returns a cluster's CIB with a node in standby. Returns `None` if there is no such node.
#[must_use]
pub fn with_standby(cluster: Input, name: &str) -> Option<Document> {
    let status = Status::read(cluster);
    let node = &status[status.nodes.find(name)?];
    let mut cib = status.input.cib.clone();
    let nodes = cib.child(cib.child(cib.root(), Some("configuration"))?, Some("nodes"))?;

    // Remote nodes and guests need no entry until they get an attribute.
    let known = cib.elements(nodes).find(|entry| cib.id(*entry) == Some(&node.id));
    let entry = known.unwrap_or_else(|| {
        cib.append_element_with(nodes, "node", [("id", node.id.as_str()), ("uname", &node.name), ("type", "remote")])
    });

    let mut pairs = cib.elements(entry).flat_map(|set| cib.elements(set));
    let known = pairs.find(|pair| cib.attribute(*pair, "name") == Some("standby"));
    drop(pairs);
    let pair = known.unwrap_or_else(|| {
        let set = cib.append_element_with(entry, "instance_attributes", [("id", &*format!("preview-{}", node.id))]);
        cib.append_element_with(set, "nvpair", [("id", &*format!("preview-{}-standby", node.id)), ("name", "standby")])
    });
    cib.set_attribute(pair, "value", "on");
    Some(cib)
}

/// Returns the nodes that are promoted in the place of a service's instance on a node. Returns `None` if that was not promoted.
fn find_successors(service: &str, node: &str, before: &Services, after: &Services) -> Option<Vec<String>> {
    let promoted = |services: &Services| -> Vec<String> {
        let instances = services.get(service).into_iter().flatten();
        instances.filter(|own| own.is_promoted).map(|own| own.node.clone()).collect()
    };
    let (old, mut new) = (promoted(before), promoted(after));
    new.retain(|own| own == node || !old.contains(own));
    old.iter().any(|own| own == node).then_some(new)
}

/// Returns the services that stay down, because of a defect or for the scheduler's own reasons. Leaves out the `known` ones.
fn find_outages(Prediction { hoped, forecast, defects, .. }: &Prediction, known: &[Finding]) -> Vec<Finding> {
    let is_new = |name: &String| known.iter().all(|outage| !outage.resources.contains(name));
    let plan = &hoped.as_ref().unwrap_or(forecast).last;
    let status = plan.status();
    let mut tops = status.resources.outermost().to_vec();
    tops.retain(|top| status.resources.primitives(*top).into_iter().any(|rsc| service_of(status, rsc).is_some()));

    let is_outage = |own: &Finding| own.severity == Severity::Critical && ["down", "not-promoted"].contains(&own.kind);
    let mut outages = of_resources(plan, status, &tops, |own| is_outage(own) && is_new(&own.subject));
    outages.iter_mut().for_each(|own| own.text.insert_str(0, "After the change: "));

    for down in defects.iter().filter(|down| down.resources.is_empty() || down.resources.iter().any(is_new)) {
        let text = match &down.resources[..] {
            [] => format!("After the change: {}", down.reason),
            names => format!("{} would stay down: {}", enumerate(names), down.reason),
        };
        let subject = down.resources.first().map_or("", String::as_str);
        let finding = Finding::new(Severity::Critical, "down", subject, text).advise(&down.advice);
        outages.push(Finding { resources: down.resources.clone(), ..finding });
    }
    outages.retain(|own| !known.contains(own));
    outages
}

/// Returns all that a cluster does with a CIB, whatever its causes, apart from the `known` outages.
fn try_cib(model: &Input, cib: Document, surroundings: &Surroundings, known: &[Finding]) -> Preview {
    let status = Status::read(input_like(model, cib));
    let before = services(&status);
    let prediction = Prediction::of(status, surroundings);
    let outages = find_outages(&prediction, known);
    let Prediction { forecast, defects, assumptions, .. } = prediction;

    let fencing = |node: String| Disruption { subject: node, ..Disruption::default() };
    let mut disruptions: Vec<Disruption> = forecast.fenced.into_iter().map(fencing).collect();
    for plan in &forecast.plans {
        for rsc in plan.status().resources.all_primitives() {
            let happening = plan.happening(rsc);
            if happening.interrupted_on().is_none() || matches!(happening, Happening::IsStuck(_)) {
                continue;
            }
            let subject = plan.status().resources.printable_id(rsc).to_owned();
            let node = happening.interrupted_on().unwrap_or_default();
            let successors = find_successors(&subject, node, &before, &forecast.services);
            // The scheduler would blame failures that are only predicted.
            let defect = defects.iter().find(|down| down.resources.contains(&subject));
            let reason =
                defect.map_or_else(|| plan.story(rsc).end().reasons(Tense::Present), |down| down.reason.clone());
            let happening = Some(happening);
            disruptions.push(Disruption { subject, happening, reason, causes: Vec::new(), successors });
        }
    }
    disruptions.sort_by_key(|own| own.successors.is_none());
    Preview { outages, assumptions, disruptions, calls: forecast.calls, ..Preview::default() }
}

impl Preview {
    /// Returns what the change itself does, the worst first.
    #[must_use]
    pub fn findings(&self) -> Vec<Finding> {
        let warn = |kind, verb: &str, names: Vec<&str>, advice: &str| {
            let text = format!("The change {verb} {}", abridge(&names));
            (!names.is_empty()).then(|| Finding::new(Severity::Warning, kind, "", text).advise(advice))
        };
        let deleted = self.edits.iter().filter(|edit| edit.is_deletion()).map(|edit| edit.description.as_str());
        let disrupted: BTreeSet<&str> = self.disruptions.iter().map(|own| own.subject.as_str()).collect();

        let mut findings = [&self.outages[..], &self.unanswered].concat();
        findings.extend(warn("deletion", "deletes", deleted.collect(), "Keep a backup of the CIB"));
        findings.extend(warn(
            "disruption",
            "disrupts",
            Vec::from_iter(disrupted),
            "Apply it at a time when the disruption is acceptable",
        ));
        findings
    }

    /// Returns whether a finding is about a service that the change leaves down.
    #[must_use]
    pub fn concerns_outage(&self, finding: &Finding) -> bool {
        let mut down = self.outages.iter().flat_map(|outage| &outage.resources);
        down.any(|name| finding.resources.contains(name) || (finding.kind == "failure" && finding.subject == *name))
    }

    /// Returns the verdict on the change. `afterwards` is that on the changed cluster at rest, and `worse` are the findings of
    /// the check that the change adds.
    #[must_use]
    pub fn judge(&self, mut afterwards: Verdict, worse: &[Finding]) -> Verdict {
        // What the change causes comes first, and with its full severity.
        afterwards.findings.retain(|own| {
            worse.iter().all(|new| new.kind != own.kind || (new.subject != own.subject && !own.subject.is_empty()))
        });
        let earlier = std::mem::take(&mut afterwards.findings);
        let others = worse.iter().cloned().chain(earlier).filter(|finding| !self.concerns_outage(finding));
        afterwards.add(self.findings().into_iter().chain(others));
        // A preview is about the configuration, which no link changes.
        Verdict { gaps: Vec::new(), ..afterwards }
    }

    /// Compares a cluster with the result of [`with_configuration`]. `progress` gets the number of finished experiments and
    /// that of all.
    #[must_use]
    pub fn of(
        current: Input,
        new: &Document,
        surroundings: &Surroundings,
        progress: &mut dyn FnMut(usize, usize),
    ) -> Preview {
        let status = started(current);
        let (current, old) = (&status.input, &status.input.cib);
        let edits = edits::find(old, new);
        let changed = with_configuration(old, new).unwrap_or_else(|| old.clone());
        let baseline =
            try_cib(current, old.clone(), &Surroundings { rejected: [].into(), ..surroundings.clone() }, &[]);
        let Preview { outages, mut assumptions, disruptions, calls, .. } =
            try_cib(current, changed.clone(), surroundings, &baseline.outages);

        let changed = Status::read(input_like(current, changed));
        let ids = reconfigured(&status, &changed).into_iter().map(|(_, rsc)| &changed.resources.definition(rsc).id);
        assumptions.splice(0..0, ids.map(|id| format!("the new parameters of {id} are not tested")));

        let (pending, mut disruptions): (Vec<_>, Vec<_>) =
            disruptions.into_iter().partition(|own| baseline.disruptions.iter().any(|other| other.is_like(own)));
        if let [only] = &edits[..] {
            disruptions.iter_mut().for_each(|own| own.causes.push(only.clone()));
        }
        let mut done = 0;
        for is_alone in [false, true] {
            let open: Vec<usize> =
                (0..disruptions.len()).filter(|index| disruptions[*index].causes.is_empty()).collect();
            if open.is_empty() || edits.len() > EDITS_MAX {
                break;
            }
            for (index, edit) in edits.iter().enumerate() {
                let chosen = edits.iter().enumerate().filter(|(own, _)| (*own == index) == is_alone);
                let found = try_cib(current, edits::apply(old, new, chosen.map(|(_, edit)| edit)), surroundings, &[])
                    .disruptions;
                for own in &open {
                    if found.iter().any(|other| other.is_like(&disruptions[*own])) == is_alone {
                        disruptions[*own].causes.push(edit.clone());
                    }
                }
                done += 1;
                progress(done, 2 * edits.len());
            }
        }
        let unanswered = surroundings.unanswered.iter().map(Unanswered::finding).collect();
        Preview { outages, assumptions, unanswered, edits, disruptions, pending, calls }
    }
}
