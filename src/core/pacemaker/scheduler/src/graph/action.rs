//! Writes an action of the graph.

use crate::{ActionFlags, ActionId, Draft, Key, action::connection_host};
use core_agents::MonitorOnExit;
use core_cib_model::status::names;
use core_messages::controller::task::MAINTENANCE;
use core_messages::departure::Departure;
use core_status::{NodeIndex, RscFlags, RscId, Status, Task, operation_key};
use core_types::Change;
use core_xml::{Document, Element};
use std::ops::Range;

/// The parameters and meta-attributes for an action's agent or the controller.
struct Attributes {
    /// All names and values, because there can be millions.
    text: String,
    /// Attributes, sorted by name.
    named: Vec<Pair>,
    /// Parameters whose names start with a digit, which no attribute's does.
    numbered: Vec<Pair>,
}

/// The places of a name and its value in a text.
struct Pair {
    name: Range<usize>,
    value: Range<usize>,
}

impl Attributes {
    fn new() -> Attributes {
        Attributes { text: String::with_capacity(500), named: Vec::with_capacity(15), numbered: Vec::new() }
    }

    /// Adds an attribute unless there is one.
    fn add(&mut self, name: &str, value: &str) {
        self.insert(|text| text.push_str(name), value, false);
    }

    /// Sets an attribute, and replaces an existing value.
    fn set(&mut self, name: &str, value: &str) {
        self.insert(|text| text.push_str(name), value, true);
    }

    /// Stores a value under the name that `write_name` appends to the text. An existing value stays unless `replaces`
    /// is set.
    fn insert(&mut self, write_name: impl Fn(&mut String), value: &str, replaces: bool) {
        let start = self.text.len();
        write_name(&mut self.text);
        let name = start..self.text.len();
        let place = self.named.binary_search_by(|known| self.text[known.name.clone()].cmp(&self.text[start..]));
        if place.is_ok() && !replaces {
            self.text.truncate(start);
            return;
        }
        let pair = Pair { name, value: self.push(value) };
        match place {
            Ok(index) => self.named[index] = pair,
            Err(index) => self.named.insert(index, pair),
        }
    }

    /// Appends `part` to the text. Returns its range of bytes.
    fn push(&mut self, part: &str) -> Range<usize> {
        let start = self.text.len();
        self.text.push_str(part);
        start..self.text.len()
    }

    /// Adds a parameter of an agent unless there is one.
    fn add_parameter(&mut self, name: &str, value: &str) {
        if name.starts_with(|first: char| first.is_ascii_digit()) {
            let pair = Pair { name: self.push(name), value: self.push(value) };
            self.numbered.push(pair);
        } else {
            self.add(name, value);
        }
    }

    /// Adds a meta-attribute as `CRM_meta_NAME`, unless it exists. Ignores names that contain `#` or `:`.
    fn add_meta(&mut self, name: &str, value: &str) {
        if !name.contains(['#', ':']) {
            self.insert(|text| push_meta_name(text, name), value, false);
        }
    }

    /// Sets a meta-attribute as `CRM_meta_NAME`, and replaces an existing value.
    fn set_meta(&mut self, name: &str, value: &str) {
        self.insert(|text| push_meta_name(text, name), value, true);
    }

    /// Returns the names and values in a list.
    fn resolve<'a>(&'a self, pairs: &'a [Pair]) -> impl Iterator<Item = (&'a str, &'a str)> {
        pairs.iter().map(|pair| (&self.text[pair.name.clone()], &self.text[pair.value.clone()]))
    }
}

/// Appends `CRM_meta_` and `name`, with underscores for hyphens.
fn push_meta_name(text: &mut String, name: &str) {
    text.push_str("CRM_meta");
    name.split('-').for_each(|part| text.extend(["_", part]));
}

/// Returns the fields that have a value.
fn present_fields<'a>(
    fields: impl IntoIterator<Item = (&'a str, Option<&'a str>)>,
) -> impl Iterator<Item = (&'a str, &'a str)> {
    fields.into_iter().filter_map(|(name, value)| Some((name, value?)))
}

/// Returns the remote nodes and guests that enter or leave maintenance and do not know it yet.
pub(super) fn nodes_with_changed_maintenance(status: &Status) -> Vec<NodeIndex> {
    let has_changed = |node: &NodeIndex| {
        status.is_guest_or_remote(*node) && status[*node].maintenance != status[*node].remote.knows_maintenance
    };
    status.nodes.ids().filter(has_changed).collect()
}

/// Appends an element `node` with this id to `parent`, and returns it.
fn append_node(graph: &mut Document, parent: Element, id: &str) -> Element {
    graph.append_element_with(parent, "node", [("id", id)])
}

/// Appends an action's element to `parent`. Without `with_details`, leaves out its
/// resource and attributes, as the inputs of a synapse do.
pub(super) fn write_action(draft: &Draft, graph: &mut Document, parent: Element, id: ActionId, with_details: bool) {
    let action = &draft[id];
    let is_pseudo = action.is(ActionFlags::PSEUDO);
    let name = match action.task {
        Task::Fence if is_pseudo => "pseudo_event",
        Task::Fence | Task::Shutdown | Task::ClearFailCount | Task::DeleteHistory => "crm_event",
        _ if is_pseudo => "pseudo_event",
        _ => "rsc_op",
    };
    let has_node = !is_pseudo || matches!(name, "crm_event") || action.task == Task::Fence;
    let node = action.node.filter(|_| has_node);
    let mode = (action.task == Task::DeleteHistory).then_some("cib");
    let (number, key) = (id.number().to_string(), action.key_text(&draft.status));
    let history_name = action.rsc.and_then(|rsc| draft.status[rsc].history_name.as_deref());
    let key_in_history = history_name.map(|name| key_in_history(draft, id, name));
    let router = node.and_then(|_| connection_host(&draft.status, action));
    let fields = [
        ("mode", mode),
        ("id", Some(&*number)),
        ("operation", Some(action.task.name())),
        (names::OPERATION_KEY, Some(key_in_history.as_ref().unwrap_or(&key))),
        ("internal_operation_key", key_in_history.is_some().then_some(&key)),
        (names::ON_NODE, node.map(|node| &*draft.status[node].name)),
        ("on_node_uuid", node.map(|node| &*draft.status[node].id)),
        ("router_node", router.map(|router| &*draft.status[router].name)),
    ];
    let element = graph.append_element_with(parent, name, present_fields(fields));
    if !with_details {
        return;
    }
    if let Some(rsc) = action.rsc.filter(|_| !is_pseudo) {
        write_primitive(draft, graph, element, id, rsc);
    }
    let found = attributes_of(draft, id, node);
    if !draft.status.count_steps(action.rsc, 1000 + 4 * found.text.len()) {
        graph.append_element(element, "attributes");
        return;
    }
    let attributes = graph.append_element_with(element, "attributes", found.resolve(&found.named));
    for (name, value) in found.resolve(&found.numbered) {
        graph.append_element_with(attributes, "param", [("name", name), ("value", value)]);
    }
    if let Some(node) = node {
        write_downed_nodes(draft, graph, element, id, node);
    }
    if action.task.name() == MAINTENANCE {
        let list = graph.append_element(element, "maintenance");
        for node in nodes_with_changed_maintenance(&draft.status) {
            let entry = append_node(graph, list, &draft.status[node].id);
            let value = if draft.status[node].maintenance { "1" } else { "0" };
            graph.set_attribute(entry, names::NODE_IN_MAINTENANCE, value);
        }
    }
}

/// Returns an action's key with the name that the history knows.
fn key_in_history(draft: &Draft, id: ActionId, name: &str) -> String {
    let action = &draft[id];
    match (&action.key, action.task == Task::Notify) {
        (Key::Notification(..), true) => {
            let (when, about) = (action.meta("notify_type"), action.meta("notify_operation"));
            format!("{name}_{}_notify_{}_0", when.unwrap_or_default(), about.unwrap_or_default())
        }
        (key, _) => {
            let task = action.cancelled.as_ref().unwrap_or(&action.task);
            operation_key(name, task.name(), key.interval())
        }
    }
}

/// Writes the resource of an action.
fn write_primitive(draft: &Draft, graph: &mut Document, element: Element, id: ActionId, rsc: RscId) {
    let action = &draft[id];
    let resource = &draft.status[rsc];
    if let Some((node, time)) = resource.lock.filter(|(node, _)| action.node == Some(*node))
        && (!draft.status[node].is_leaving() || action.task == Task::Stop)
    {
        graph.set_attribute(element, "shutdown-lock", &time.to_string());
    }
    let definition = draft.status.resources.definition(rsc);
    let known = resource.history_name.as_deref();
    let (id, long_id) = match known {
        Some(known) if resource.is(RscFlags::ORPHAN) => (known, Some(resource.id.as_str())),
        _ if resource.is(RscFlags::UNIQUE) => (resource.id.as_str(), None),
        _ => (definition.id.as_str(), Some(known.filter(|known| *known != definition.id).unwrap_or(&resource.id))),
    };
    let agent = ["class", "provider", "type"].map(|name| (name, draft.status.resources.meta_text(rsc, name)));
    let fields = [("id", Some(id)), ("long-id", long_id)].into_iter().chain(agent);
    graph.append_element_with(element, &definition.element, present_fields(fields));
}

/// Returns the parameters and meta-attributes for an action's agent or the controller.
/// `shown_node` is the node that the graph names.
fn attributes_of(draft: &Draft, id: ActionId, shown_node: Option<NodeIndex>) -> Attributes {
    let action = &draft[id];
    let mut attributes = Attributes::new();
    attributes.add("crm_feature_set", &draft.status.input.release.feature_set().to_string());
    let Some(rsc) = action.rsc else {
        action.meta.iter().for_each(|(name, value)| attributes.add_meta(name, value));
        add_node_meta(draft, &mut attributes, shown_node);
        if let Some(node) =
            action.node.filter(|_| action.task == Task::Fence && !draft.status.has(Change::FencingWithoutAttributes))
        {
            draft.status[node].attributes.iter().for_each(|(name, value)| attributes.add_meta(name, value));
        }
        return attributes;
    };
    let task = action.cancelled.as_ref().unwrap_or(&action.task);
    let name = match &action.key {
        Key::Notification(_, about) => format!("x_notify_{about}"),
        Key::Operation(task, _) => task.name().to_owned(),
        Key::Cluster(name) => name.clone(),
    };
    let interval = action.key.interval();
    if let Some(node) = action.node {
        let parameters = draft.status.operations(rsc).parameters(&name, interval, node);
        parameters.iter().for_each(|(name, value)| attributes.add(name, value));
    }
    if action.node.is_some() || draft.status[rsc].is_primitive() {
        let host = draft.status.host_name_of(rsc);
        for (name, value) in draft.status.parameters(rsc, action.node).iter() {
            let value = host.as_ref().filter(|_| name == "addr").unwrap_or(value);
            attributes.add_parameter(name, value);
        }
    }
    add_node_meta(draft, &mut attributes, shown_node);
    let settings = draft.status.operations(rsc).on(action.node).settings(&name, interval, task);
    if draft.status.has(Change::ActionsOverrideMeta) {
        action.meta.iter().for_each(|(name, value)| attributes.add_meta(name, value));
    }
    settings.meta.iter().for_each(|(name, value)| attributes.add_meta(name, value));
    action.meta.iter().for_each(|(name, value)| attributes.add_meta(name, value));
    // Upstream passes on an operation's meta-attributes, but not a resource's.
    if let Some(service) = draft.status.resources.meta_text(rsc, MonitorOnExit::NAME).filter(|_| interval > 0) {
        attributes.add_meta(MonitorOnExit::NAME, service);
    }
    let parents = std::iter::successors(Some(rsc), |rsc| draft.status[*rsc].parent);
    parents.for_each(|rsc| add_resource_meta(draft, &mut attributes, rsc));
    add_host_meta(draft, &mut attributes, id, rsc);
    attributes
}

/// Adds meta-attributes with the name and id of an action's node.
fn add_node_meta(draft: &Draft, attributes: &mut Attributes, node: Option<NodeIndex>) {
    if let Some(node) = node {
        attributes.set_meta(names::ON_NODE, &draft.status[node].name);
        attributes.set_meta("on_node_uuid", &draft.status[node].id);
    }
}

/// Adds meta-attributes about an agent's resource and its clone.
fn add_resource_meta(draft: &Draft, attributes: &mut Attributes, rsc: RscId) {
    let resource = &draft.status[rsc];
    if resource.is_primitive() {
        if let Some(instance) = resource.instance {
            attributes.set_meta("clone", &instance.to_string());
        }
        if let Some(guest) = draft.status.resources.meta_text(rsc, "remote-node") {
            attributes.set_meta("remote-node", guest);
        }
        if let Some(address) = draft.status.resources.external_address(rsc) {
            attributes.set("pcmk_external_ip", address);
        }
        let mut parents = std::iter::successors(Some(rsc), |rsc| draft.status[*rsc].parent);
        if let Some(container) = parents.find_map(|rsc| draft.status[rsc].container) {
            attributes.set_meta("container", &draft.status[container].id);
        }
    }
    let Some(clone) = resource.clone_kind() else { return };
    for (name, flag) in [("globally-unique", RscFlags::UNIQUE), ("notify", RscFlags::NOTIFY)] {
        attributes.set_meta(name, &resource.is(flag).to_string());
    }
    attributes.set_meta("clone-max", &clone.max.to_string());
    attributes.set_meta("clone-node-max", &clone.node_max.to_string());
    if resource.is(RscFlags::PROMOTABLE) {
        for name in ["promoted-max", "master-max"] {
            attributes.set_meta(name, &clone.promoted_max.to_string());
        }
        for name in ["promoted-node-max", "master-node-max"] {
            attributes.set_meta(name, &clone.promoted_node_max.to_string());
        }
    }
}

/// Adds the host of a guest on which an action runs.
fn add_host_meta(draft: &Draft, attributes: &mut Attributes, id: ActionId, rsc: RscId) {
    let action = &draft[id];
    let Some(container) = action.node.and_then(|node| draft.status.guest_container(node)) else { return };
    let task = match action.task {
        Task::Notify | Task::Notified => action.meta("notify_operation").map(Task::of),
        ref task => Some(task.clone()),
    };
    let host = match task {
        Some(Task::Stop | Task::Stopped | Task::Demote | Task::Demoted) => draft.status.current_node(container),
        Some(Task::Start | Task::Started | Task::Monitor | Task::Promote | Task::Promoted) => {
            draft.status[container].assigned
        }
        _ => None,
    };
    let Some(host) = host else { return };
    if let Some(target) = draft.status.resources.meta_text(rsc, "container-attribute-target") {
        attributes.add_meta("container-attribute-target", target);
    }
    attributes.add_meta("physical_host", &draft.status[host].name);
}

/// Writes the nodes that an action takes down, so that the controller expects it.
fn write_downed_nodes(draft: &Draft, graph: &mut Document, element: Element, id: ActionId, node: NodeIndex) {
    let action = &draft[id];
    let mut downed = Vec::new();
    match (&action.task, action.rsc) {
        (Task::Shutdown, _) => downed.push(&draft.status[node].id),
        (Task::Fence, _) if action.fence_action().is_some_and(|method| method.is_fencing()) => {
            downed.push(&draft.status[node].id);
            let is_guest = |rsc: &&RscId| draft.status[**rsc].is_connection && draft.status[**rsc].container.is_some();
            for rsc in draft.status[node].running.iter().filter(is_guest) {
                downed.extend(draft.status.nodes.find(&draft.status[*rsc].id).map(|node| &draft.status[node].id));
            }
        }
        (Task::Stop, Some(rsc)) if draft.status[rsc].is_connection => {
            let mut inputs = draft.links.before(id).iter().map(|link| &draft[draft.links[*link].first]);
            // a loss that the DC does not expect aborts the transition, and the next one restarts a guest without a connection
            let protects_guest = draft.status[rsc].container.is_some()
                && draft.status.has_safeguard(Departure::InterruptedMigrationsEndCleanly);
            let migrates = inputs.any(|input| {
                input.rsc == Some(rsc) && input.task == Task::MigrateFrom && (input.is_runnable() || !protects_guest)
            });
            if !migrates {
                downed.push(&draft.status[rsc].id);
            }
        }
        _ => {}
    }
    if !downed.is_empty() {
        let list = graph.append_element(element, "downed");
        for id in downed {
            append_node(graph, list, id);
        }
    }
}
