//! Which actions of a transition wait for resources whose state is about to change, or is not known.
//!
//! The scheduler has planned from the state before, so its order does not cover them. What counts is the top of each resource: a
//! group, clone or bundle waits as a whole.

use super::operations::InFlight;
use crate::{
    cib::{descendants, elements_at},
    graph::resource_of,
};
use core_messages::controller::task;
use core_status::{Task, without_instance};
use core_xml::{Document, Element};
use std::collections::{BTreeMap, BTreeSet};

/// The ids of top-level resources.
type Tops = BTreeSet<String>;

/// The top-level resources that each id in the configuration stands for.
#[derive(Clone, Debug, Default)]
struct Names {
    tops: BTreeMap<String, Tops>,
    /// Bundles make up the ids of their parts, which begin with their own.
    bundles: Vec<String>,
}

impl Names {
    /// Reads the ids of resources, templates and tags.
    fn read(cib: &Document) -> Names {
        let mut names = Names::default();
        for (top, id) in section(cib, "resources").filter_map(|top| Some((top, cib.id(top)?))) {
            let parts = cib
                .walk(top)
                .nodes()
                .filter(|part| *part == top || matches!(cib.name(*part), Some("primitive" | "group")));
            for name in parts.flat_map(|part| [cib.id(part), cib.attribute(part, "template")]).flatten() {
                names.tops.entry(name.to_owned()).or_default().insert(id.to_owned());
            }
            names.bundles.extend((cib.name(top) == Some("bundle")).then(|| id.to_owned()));
        }
        for (tag, id) in section(cib, "tags").filter_map(|tag| Some((tag, cib.id(tag)?))) {
            let tops = cib.elements(tag).filter_map(|member| cib.id(member)).flat_map(|id| names.tops_of(id)).collect();
            names.tops.insert(id.to_owned(), tops);
        }
        names
    }

    /// Returns the top-level resources for an id. One that is not configured stands for itself.
    fn tops_of(&self, id: &str) -> Tops {
        let id = without_instance(id);
        let is_part = |bundle: &&String| id.strip_prefix(bundle.as_str()).is_some_and(|rest| rest.starts_with('-'));
        let own = || [self.bundles.iter().find(is_part).map_or(id, String::as_str).to_owned()].into();
        self.tops.get(id).cloned().unwrap_or_else(own)
    }

    /// Returns the resources that an order or colocation connects: those that come first, and those that depend on them. Unless the
    /// constraint is a plain one, each depends on all others.
    fn link_in(&self, cib: &Document, constraint: Element) -> Option<(Tops, Tops)> {
        let attribute = |name| cib.attribute(constraint, name);
        let activates =
            |name| attribute(name).is_none_or(|action| matches!(Task::of(action), Task::Start | Task::Promote));
        let (sides, is_plain) = match cib.name(constraint) {
            Some("rsc_order") => (["first", "then"], activates("first-action") && activates("then-action")),
            Some("rsc_colocation") => {
                (["with-rsc", "rsc"], attribute("score").is_none_or(|score| !score.starts_with('-')))
            }
            _ => return None,
        };
        if let ([Some(first), Some(then)], true) =
            (sides.map(attribute), is_plain && attribute("kind") != Some("Serialize"))
        {
            return Some((self.tops_of(first), self.tops_of(then)));
        }
        let members = descendants(cib, constraint, "resource_ref").filter_map(|member| cib.id(member));
        let all: Tops =
            members.chain(sides.into_iter().filter_map(attribute)).flat_map(|id| self.tops_of(id)).collect();
        Some((all.clone(), all))
    }
}

/// Returns the elements in a section of the configuration.
fn section<'a>(cib: &'a Document, name: &str) -> impl Iterator<Item = Element> + use<'a> {
    elements_at(cib, &["configuration", name])
}

/// Returns `start` and all resources that can be reached from there. Each link leads from any of its first resources to all others.
fn reach<'a>(start: &Tops, links: impl Iterator<Item = (&'a Tops, &'a Tops)>) -> Tops {
    let mut next: BTreeMap<&str, Vec<&Tops>> = BTreeMap::new();
    for (from, to) in links {
        from.iter().for_each(|top| next.entry(top).or_default().push(to));
    }
    let (mut reached, mut open) = (start.clone(), start.iter().cloned().collect::<Vec<_>>());
    while let Some(top) = open.pop() {
        let others = next.get(top.as_str()).into_iter().flatten().copied().flatten();
        open.extend(others.filter(|other| reached.insert((*other).clone())).cloned());
    }
    reached
}

/// What a transition must hold back.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holds {
    names: Names,
    /// The resources with an operation under way. Nothing is done with them, on any node.
    busy: Tops,
    /// Those, and the resources whose state only a probe can show. Their roles do not change.
    unsettled: Tops,
    /// These and what they need. None of them ends a role.
    needed: Tops,
    /// These and what needs them. None of them changes its role.
    dependent: Tops,
    /// The nodes with operations under way and the members that have reported them, in lower case. They and their connections stay.
    nodes: BTreeSet<String>,
}

impl Holds {
    /// Returns what has to wait for the operations `in_flight`, and for the probes of the resources with the ids `unknown`.
    pub(crate) fn new<'a>(cib: &Document, in_flight: &InFlight, unknown: impl Iterator<Item = &'a str>) -> Holds {
        let mut unknown = unknown.peekable();
        if in_flight.is_empty() && unknown.peek().is_none() {
            return Holds::default();
        }
        let names = Names::read(cib);
        let busy: Tops = in_flight.0.iter().flat_map(|entry| names.tops_of(&entry.resource)).collect();
        let unsettled: Tops = unknown.flat_map(|id| names.tops_of(id)).chain(busy.iter().cloned()).collect();
        let links: Vec<_> =
            section(cib, "constraints").filter_map(|constraint| names.link_in(cib, constraint)).collect();
        Holds {
            needed: reach(&unsettled, links.iter().map(|(first, then)| (then, first))),
            dependent: reach(&unsettled, links.iter().map(|(first, then)| (first, then))),
            nodes: in_flight
                .0
                .iter()
                .flat_map(|entry| [&entry.node, &entry.member])
                .map(|name| name.to_ascii_lowercase())
                .collect(),
            names,
            busy,
            unsettled,
        }
    }

    /// Returns whether the results of operations under way will end the transition.
    pub(crate) fn awaits_results(&self) -> bool {
        !self.busy.is_empty()
    }

    /// Returns whether an action of a transition graph has to wait. Pseudo actions and fencing are not passed.
    pub(crate) fn holds(&self, graph: &Document, action: Element) -> bool {
        if self.unsettled.is_empty() {
            return false;
        }
        let attribute = |name| graph.attribute(action, name).unwrap_or_default();
        let is_node = |name: &str| self.nodes.contains(&name.to_ascii_lowercase());
        let Some(resource) = resource_of(graph, action) else {
            return attribute("operation") == task::SHUTDOWN && is_node(attribute("on_node"));
        };
        let tops = self.names.tops_of(resource);
        let is_in = |set: &Tops| !set.is_disjoint(&tops);
        is_in(&self.busy)
            || match Task::of(attribute("operation")) {
                Task::Stop | Task::Demote | Task::MigrateTo => {
                    is_in(&self.needed) || is_in(&self.dependent) || is_node(resource)
                }
                Task::Start | Task::Promote => is_in(&self.dependent),
                Task::Notify | Task::Cancel => is_in(&self.unsettled),
                _ => false,
            }
    }
}
