//! Shows what a new configuration would do, and which of its changes causes each disruption.
//!
//! The causes are found by experiment. An edit causes a disruption if that does not happen without it. If no single edit is
//! necessary, those count that suffice alone.

pub(crate) mod edits;
mod refusal;

pub use edits::{Edit, EditKind};
pub use refusal::{admission_refusal, version_refusal};

use crate::{
    Call, Finding, Severity, Verdict, abridge,
    check::started,
    forecast::{Forecast, Services, input_like, services},
};
use core_scheduler::{Happening, Tense, enumerate};
use core_status::{Input, Status};
use core_xml::Document;
use std::{collections::BTreeSet, mem::discriminant};

/// Maximum number of edits for which causes are looked for. Each needs up to two simulations.
const EDITS_MAX: usize = 200;

/// An interruption of a resource, or the fencing of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Disruption {
    /// The resource or the node.
    pub subject: String,
    /// What happens to the resource. `None` for a node.
    pub happening: Option<Happening>,
    /// Why the scheduler does this. Empty for a node.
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
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Preview {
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
        let entry = cib.append_element(nodes, "node");
        for (name, value) in [("id", node.id.as_str()), ("uname", &node.name), ("type", "remote")] {
            cib.set_attribute(entry, name, value);
        }
        entry
    });

    let mut pairs = cib.elements(entry).flat_map(|set| cib.elements(set));
    let known = pairs.find(|pair| cib.attribute(*pair, "name") == Some("standby"));
    drop(pairs);
    let pair = known.unwrap_or_else(|| {
        let set = cib.append_element(entry, "instance_attributes");
        cib.set_attribute(set, "id", &format!("preview-{}", node.id));
        let pair = cib.append_element(set, "nvpair");
        cib.set_attribute(pair, "id", &format!("preview-{}-standby", node.id));
        cib.set_attribute(pair, "name", "standby");
        pair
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

/// Simulates a cluster in which fencing works. Returns its disruptions and its calls of agents.
fn try_cib(model: &Input, cib: Document) -> (Vec<Disruption>, Vec<Call>) {
    let status = Status::read(input_like(model, cib));
    let before = services(&status);
    let forecast = Forecast::of(status, &|_| true);
    let fencing = |node: String| Disruption { subject: node, ..Disruption::default() };
    let mut disruptions: Vec<Disruption> = forecast.fenced.into_iter().map(fencing).collect();
    for plan in &forecast.plans {
        let is_interrupted =
            |happening: &Happening| happening.interrupted_on().is_some() && !matches!(happening, Happening::IsStuck(_));
        for rsc in
            plan.status().resources.all_primitives().into_iter().filter(|rsc| is_interrupted(&plan.happening(*rsc)))
        {
            let happening = plan.happening(rsc);
            let subject = plan.status().resources.printable_id(rsc).to_owned();
            let node = happening.interrupted_on().unwrap_or_default();
            let successors = find_successors(&subject, node, &before, &forecast.services);
            let reason = plan.story(rsc).end().reasons(Tense::Present);
            disruptions.push(Disruption {
                subject,
                happening: Some(happening),
                reason,
                causes: Vec::new(),
                successors,
            });
        }
    }
    disruptions.sort_by_key(|own| own.successors.is_none());
    (disruptions, forecast.calls)
}

impl Preview {
    /// Returns the verdict on the change. `afterwards` is that on the changed cluster at rest, and `worse` are the findings of
    /// the check that the change adds.
    #[must_use]
    pub fn judge(&self, mut afterwards: Verdict, worse: &[Finding]) -> Verdict {
        let warn = |kind, verb: &str, names: Vec<&str>| {
            let text = format!("The change {verb} {}", abridge(&names));
            (!names.is_empty()).then(|| Finding::new(Severity::Warning, kind, "", text))
        };
        let deleted = self.edits.iter().filter(|edit| edit.is_deletion()).map(|edit| edit.description.as_str());
        let disrupted: BTreeSet<&str> = self.disruptions.iter().map(|own| own.subject.as_str()).collect();
        let mut added: Vec<Finding> = warn("deletion", "deletes", deleted.collect()).into_iter().collect();
        added.extend(warn("disruption", "disrupts", disrupted.into_iter().collect()));

        // What the change causes comes first, and with its full severity.
        afterwards.findings.retain(|own| {
            worse.iter().all(|new| new.kind != own.kind || (new.subject != own.subject && !own.subject.is_empty()))
        });
        let earlier = std::mem::take(&mut afterwards.findings);
        afterwards.add(worse.iter().cloned().chain(added).chain(earlier));
        // A preview is about the configuration, which no link or test changes.
        Verdict { gaps: Vec::new(), ..afterwards }
    }

    /// Compares a cluster with the result of [`with_configuration`]. `progress` gets the number of finished experiments and
    /// that of all.
    #[must_use]
    pub fn of(current: Input, new: &Document, progress: &mut dyn FnMut(usize, usize)) -> Preview {
        let current = started(current).input;
        let old = &current.cib;
        let edits = edits::find(old, new);
        let (baseline, _) = try_cib(&current, old.clone());
        let (all, calls) = try_cib(&current, with_configuration(old, new).unwrap_or_else(|| old.clone()));
        let (pending, mut disruptions): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|own| baseline.iter().any(|other| other.is_like(own)));
        let mut done = 0;
        for is_alone in [false, true] {
            let open: Vec<usize> =
                (0..disruptions.len()).filter(|index| disruptions[*index].causes.is_empty()).collect();
            for (index, edit) in edits.iter().enumerate().filter(|_| !open.is_empty() && edits.len() <= EDITS_MAX) {
                let chosen = edits.iter().enumerate().filter(|(own, _)| (*own == index) == is_alone);
                let (found, _) = try_cib(&current, edits::apply(old, new, chosen.map(|(_, edit)| edit)));
                for own in &open {
                    if found.iter().any(|other| other.is_like(&disruptions[*own])) == is_alone {
                        disruptions[*own].causes.push(edit.clone());
                    }
                }
                done += 1;
                progress(done, 2 * edits.len());
            }
        }
        Preview { edits, disruptions, pending, calls }
    }
}
