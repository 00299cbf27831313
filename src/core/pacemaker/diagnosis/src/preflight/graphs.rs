//! Compares transition graphs, apart from the numbers and the sequence of their actions.

use super::abridge;
use crate::Call;
use core_cib_model::status::names;
use core_scheduler_base::graph::{End, Outcome, Transition};
use core_status::{Task, split_operation_key};
use core_xml::{Document, Element};
use std::collections::{BTreeMap, BTreeSet};

/// What identifies an action.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    is_pseudo: bool,
    /// Such as `start web on n1`.
    text: String,
    resource: Option<String>,
}

impl Key {
    fn read(graph: &Document, action: Element) -> Key {
        let get = |name| graph.attribute(action, name).unwrap_or_default();
        let is_pseudo = graph.is_named(action, "pseudo_event");
        let node = get(names::ON_NODE);
        let key = get(names::OPERATION_KEY);

        let task = Task::of(get("operation"));
        let parts = if task == Task::Fence { None } else { split_operation_key(key) };
        let resource = parts.map(|(resource, ..)| resource.to_owned());
        let text = match (task, parts) {
            (Task::Fence, _) if key.ends_with("-on") => format!("unfence {node}"),
            (Task::Fence, _) => format!("fence {node}"),
            (Task::Shutdown, _) => format!("shut down {node}"),
            (task, Some((resource, named, interval))) if task.name() == named && !node.is_empty() => {
                Call { resource: resource.to_owned(), task, interval, node: node.to_owned() }.to_string()
            }
            _ if node.is_empty() => key.to_owned(),
            (task, _) => format!("{task} {key} on {node}"),
        };
        Key { is_pseudo, text, resource }
    }
}

#[derive(Default, PartialEq, Eq)]
struct Action {
    /// The actions that it waits for.
    inputs: BTreeSet<Key>,
    /// Its parameters and meta-attributes, with their values.
    parameters: BTreeSet<(String, String)>,
}

/// The actions of a transition. It has no `Debug`, because it contains secrets.
#[derive(PartialEq, Eq)]
pub(super) struct Graph(BTreeMap<Key, Action>);

impl Graph {
    pub(super) fn read(graph: &Document) -> Graph {
        let below = |parent, name| graph.child(parent, Some(name)).into_iter().flat_map(|list| graph.elements(list));
        let mut actions = BTreeMap::<Key, Action>::new();

        for synapse in graph.elements(graph.root()) {
            for element in below(synapse, "action_set") {
                let action = actions.entry(Key::read(graph, element)).or_default();
                let inputs = below(synapse, "inputs").flat_map(|trigger| graph.elements(trigger));
                action.inputs.extend(inputs.map(|input| Key::read(graph, input)));

                let parameters =
                    graph.child(element, Some("attributes")).into_iter().flat_map(|all| graph.attributes(all));
                let pairs = parameters.map(|pair| (pair.name().to_owned(), pair.value().to_owned()));
                action.parameters.extend(pairs.filter(|(name, _)| name != "crm_feature_set"));
            }
        }
        Graph(actions)
    }

    /// Returns the actions with an effect that `other` lacks.
    fn surplus<'a>(&'a self, other: &'a Graph) -> impl Iterator<Item = &'a Key> {
        self.0.keys().filter(|key| !key.is_pseudo && !other.0.contains_key(key))
    }

    /// Returns whether both graphs run the same actions, in whichever order.
    pub(super) fn has_actions_of(&self, other: &Graph) -> bool {
        self.surplus(other).chain(other.surplus(self)).next().is_none()
    }

    /// Returns the resources with an action that only one of the graphs has.
    pub(super) fn affected<'a>(&'a self, other: &'a Graph) -> BTreeSet<&'a str> {
        self.surplus(other).chain(other.surplus(self)).filter_map(|key| key.resource.as_deref()).collect()
    }

    /// Describes how Systole's graph differs from upstream's. Names parameters, but never their values.
    pub(super) fn contrast(&self, upstream: &Graph) -> String {
        let mut clauses = Vec::new();
        let mut add = |introduction: &str, list: String| {
            if !list.is_empty() {
                clauses.push(format!("{introduction} {list}"));
            }
        };
        add("only upstream would", abridge(upstream.surplus(self).map(|key| &key.text)));
        add("only Systole would", abridge(self.surplus(upstream).map(|key| &key.text)));

        // Other actions always cause another order.
        if self.has_actions_of(upstream) {
            let pairs = || self.0.iter().filter_map(|(key, ours)| Some((key, ours, upstream.0.get(key)?)));
            let reordered = pairs().filter(|(_, ours, theirs)| ours.inputs != theirs.inputs);
            add("these wait for other actions:", abridge(reordered.map(|(key, ..)| &key.text)));

            let changed =
                pairs().flat_map(|(_, ours, theirs)| ours.parameters.symmetric_difference(&theirs.parameters));
            add("the same actions differ in", abridge(changed.map(|(name, _)| name).collect::<BTreeSet<_>>()));
        }
        clauses.join("; ")
    }
}

/// Returns whether some actions of a transition wait for each other.
pub(super) fn never_ends(graph: &Document) -> bool {
    let mut transition = Transition::read(graph);
    while let Some(action) = transition.start_next() {
        transition.finish(&action, Outcome::Done);
    }
    transition.end() == End::Terminated
}
