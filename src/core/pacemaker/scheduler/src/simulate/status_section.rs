//! Changes the section `status` of a CIB as controllers and executors would.

use super::ORIGIN;
use core_agents::Class;
use core_cib_model::{
    status::{NodeState, OperationEntry, ResourceHistory, names},
    values::evaluate_increment,
};
use core_scheduler_base::history::Record;
use core_types::{Change, Release};
use core_xml::{Document, Element};
use std::collections::HashMap;

/// The agent of a resource.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Agent<'a> {
    pub(super) class: Option<&'a str>,
    pub(super) provider: Option<&'a str>,
    pub(super) name: Option<&'a str>,
}

/// The state of a node in the CIB.
#[derive(Clone, Debug)]
struct IndexedState {
    element: Element,
    /// Histories of resources by name.
    histories: HashMap<String, Element>,
}

/// A CIB whose status is being changed.
#[derive(Clone, Debug)]
pub(super) struct StatusSection {
    pub(super) cib: Document,
    section: Element,
    nodes: HashMap<String, IndexedState>,
    /// Number of changes, by which the CIB's version rises.
    changes: u32,
    release: Release,
    /// See [`StatusSection::without_stale_digests`].
    drops_stale_digests: bool,
}

/// Returns the first child with a name. Adds it if it is missing.
fn child_or_new(cib: &mut Document, parent: Element, name: &str) -> Element {
    cib.child(parent, Some(name)).unwrap_or_else(|| cib.append_element(parent, name))
}

impl StatusSection {
    /// Indexes the node states and resource histories of a CIB. Adds the section `status` if it is missing.
    pub(super) fn new(mut cib: Document, release: Release) -> StatusSection {
        let root = cib.root();
        let section = child_or_new(&mut cib, root, "status");
        let mut nodes = HashMap::new();
        for state in NodeState::all_in(&cib) {
            let Some(name) = state.name() else { continue };
            let histories = state.resources().filter_map(|rsc| Some((rsc.id()?.to_owned(), rsc.element()))).collect();
            nodes.entry(name.to_owned()).or_insert(IndexedState { element: state.element(), histories });
        }
        StatusSection { cib, section, nodes, changes: 0, release, drops_stale_digests: false }
    }

    /// Makes new results drop the digests that need an agent's metadata. The reference's simulation leaves those of the
    /// earlier result, so that a resource with changed parameters would restart in each further transition.
    pub(super) fn without_stale_digests(self) -> StatusSection {
        StatusSection { drops_stale_digests: true, ..self }
    }

    /// Returns the changed CIB, with `num_updates` increased by the number of changes.
    pub(super) fn finish(mut self) -> Document {
        if self.changes > 0 {
            let root = self.cib.root();
            let version = i64::from(self.cib.integer(root, "num_updates").unwrap_or(0)) + i64::from(self.changes);
            self.cib.set_attribute(root, "num_updates", &version.to_string());
        }
        self.cib
    }

    /// Counts a change that the caller made to the CIB, so that [`StatusSection::finish`] increases `num_updates`.
    pub(super) fn count_change(&mut self) {
        self.changes += 1;
    }

    /// Counts a change of the configuration, which increases `epoch` and resets `num_updates`.
    pub(super) fn count_configuration_change(&mut self) {
        let root = self.cib.root();
        let epoch = i64::from(self.cib.integer(root, "epoch").unwrap_or(0)) + 1;
        self.cib.set_attribute(root, "epoch", &epoch.to_string());
        self.cib.set_attribute(root, "num_updates", "0");
        self.changes = 0;
    }

    /// Returns the state of a node. Adds it if it is missing (`pcmk__inject_node()`).
    pub(super) fn ensure_node_state(&mut self, name: &str, id: &str) -> Element {
        if let Some(known) = self.nodes.get(name) {
            return known.element;
        }
        // a node that is still joining may have a state without a name
        let is_meant =
            |state: &Element| self.cib.id(*state) == Some(id) && self.cib.attribute(*state, names::UNAME).is_none();
        let nameless = self.cib.elements(self.section).find(is_meant);
        let element = nameless.unwrap_or_else(|| self.cib.append_element(self.section, names::NODE_STATE));
        self.cib.set_attribute(element, "id", id);
        self.cib.set_attribute(element, names::UNAME, name);
        self.changes += 1;
        self.nodes.insert(name.to_owned(), IndexedState { element, histories: HashMap::new() });
        element
    }

    /// Makes a node join or leave the cluster (`pcmk__inject_node_state_change()`).
    pub(super) fn set_membership(&mut self, name: &str, id: &str, is_member: bool) -> Element {
        let element = self.ensure_node_state(name, id);
        let (controller, join) = if is_member { ("online", "member") } else { ("offline", "down") };
        for (name, value) in [
            (names::IN_CCM, if is_member { "true" } else { "false" }),
            (names::CRMD, controller),
            (names::JOIN, join),
            (names::EXPECTED, join),
            (names::DEBUG_ORIGIN, ORIGIN),
        ] {
            self.cib.set_attribute(element, name, value);
        }
        self.changes += 1;
        element
    }

    /// Removes the history and the transient attributes of a node, as the controller does if a node leaves.
    pub(super) fn erase_node_status(&mut self, name: &str) {
        let Some(state) = self.nodes.get_mut(name) else { return };
        state.histories.clear();
        for part in [names::LRM, names::TRANSIENT_ATTRIBUTES] {
            if let Some(part) = self.cib.child(state.element, Some(part)) {
                self.cib.remove(part);
                self.changes += 1;
            }
        }
    }

    /// Returns the history of a resource on a node, which has one of two names. Adds it under the second one if it is missing
    /// (`pcmk__inject_resource_history()`). The error is a text for users.
    pub(super) fn ensure_history(&mut self, node: &str, names: [&str; 2], agent: Agent<'_>) -> Result<Element, String> {
        let [name, new_name] = names;
        let Some(state) = self.nodes.get_mut(node) else { return Err(format!("Node {node} has no state")) };
        if let Some(known) = names.iter().find_map(|name| state.histories.get(*name)) {
            return Ok(*known);
        }
        let (Some(class), Some(_)) = (agent.class, agent.name) else {
            let id = self.cib.id(state.element).unwrap_or_default();
            return Err(format!(
                "Resource {name} not found in the status section of {id}.  Please supply the class and type to continue"
            ));
        };
        match Class::of(class) {
            Class::Ocf if agent.provider.is_none() => {
                return Err(format!("Please specify the provider for resource {name}"));
            }
            Class::Ocf | Class::Stonith | Class::Service | Class::Systemd | Class::Lsb => {}
            _ if class.eq_ignore_ascii_case("upstart") => {}
            _ => return Err(format!("Invalid class for {name}: {class}")),
        }
        let cib = &mut self.cib;
        let id = cib.id(state.element).unwrap_or_default().to_owned();
        let executor = child_or_new(cib, state.element, names::LRM);
        if cib.id(executor).is_none() {
            cib.set_attribute(executor, "id", &id);
        }
        let list = child_or_new(cib, executor, names::LRM_RESOURCES);
        let history = cib.append_element(list, names::LRM_RESOURCE);
        for (name, value) in
            [("id", Some(new_name)), ("class", agent.class), ("provider", agent.provider), ("type", agent.name)]
        {
            if let Some(value) = value {
                cib.set_attribute(history, name, value);
            }
        }
        state.histories.insert(new_name.to_owned(), history);
        Ok(history)
    }

    /// Records an operation as the newest one of a resource.
    pub(super) fn record(&mut self, node: &str, history: Element, record: &Record<'_>) {
        let calls = ResourceHistory::new(&self.cib, history).entries().filter_map(OperationEntry::call);
        let call = calls.max().unwrap_or(0).max(0).saturating_add(1);
        let node = self.release.has(Change::SimulationsRecordAsControllers).then_some(node);
        Record { call, node, ..record.clone() }.write(&mut self.cib, history);
        if self.drops_stale_digests {
            let entries = ResourceHistory::new(&self.cib, history).entries();
            let written: Vec<Element> =
                entries.filter(|entry| entry.call() == Some(call)).map(OperationEntry::element).collect();
            for entry in written {
                self.cib.remove_attributes(entry, |name| {
                    [names::OP_RESTART_DIGEST, names::OP_SECURE_DIGEST].contains(&name)
                });
            }
        }
        self.changes += 1;
    }

    /// Returns the value that a fail count gets with another failure.
    pub(super) fn next_fail_count(&self, state: Element, name: &str, is_fatal: bool) -> String {
        if is_fatal && self.release.has(Change::SimulationsRecordAsControllers) {
            return "INFINITY".to_owned();
        } else if !self.release.has(Change::NewWording) {
            return "value++".to_owned();
        }
        let attributes = NodeState::new(&self.cib, state).attribute_sets().into_iter();
        let mut pairs = attributes.flat_map(|sets| self.cib.elements(sets)).flat_map(|set| self.cib.elements(set));
        let known = pairs.find(|pair| self.cib.attribute(*pair, "name") == Some(name));
        known.and_then(|pair| self.cib.integer(pair, "value")).unwrap_or(0).saturating_add(1).to_string()
    }

    /// Sets a transient attribute of a node. The value can be an increment, `value++`.
    pub(super) fn set_attribute(&mut self, state: Element, name: &str, value: &str) {
        let cib = &mut self.cib;
        let id = cib.id(state).unwrap_or_default().to_owned();
        let attributes = child_or_new(cib, state, names::TRANSIENT_ATTRIBUTES);
        let set = child_or_new(cib, attributes, "instance_attributes");
        for element in [attributes, set] {
            if cib.id(element).is_none() {
                cib.set_attribute(element, "id", &id);
            }
        }
        let id = format!("{}-{name}", cib.id(set).unwrap_or_default()).replace([':', '#'], ".");
        let known = cib.elements(set).find(|pair| cib.id(*pair) == Some(&id));
        let pair = known.unwrap_or_else(|| cib.append_element(set, "nvpair"));
        let value = evaluate_increment("value", cib.attribute(pair, "value"), value).unwrap_or(value.to_owned());
        for (name, value) in [("id", id.as_str()), ("name", name), ("value", &value)] {
            cib.set_attribute(pair, name, value);
        }
    }
}
