//! Transient attributes in the CIB: `status/node_state/transient_attributes/instance_attributes/nvpair`.

use crate::{
    nodes::{Node, Target},
    table::Attribute,
};
use core_cib_model::{
    patchset::{Change as CibChange, ChangeKind, NodePart, Place},
    status::{
        NodeState,
        names::{CRMD, IN_CCM, NODE_FENCED, NODE_STATE, NODE_STATES, REMOTE_NODE, STATUS, TRANSIENT_ATTRIBUTES, UNAME},
    },
    values::NodeName,
};
use core_messages::{
    attributes::{ALL_DIGESTS_ATTRIBUTE, Change, NAME, SECURE_DIGESTS_ATTRIBUTE, Task, UTILIZATION},
    cib::{CLIENT_NAME, CallOptions, Command, ORIGIN, Operation, UPDATE_RESULT, changes_in, is_replacement, rc_of},
};
use core_peers::Host;
use core_types::Release;
use core_xml::{Document, Element, XPath, sanitize_id, sanitize_name};
use std::collections::BTreeMap;

const SET: &str = "instance_attributes";
const PAIR: &str = "nvpair";

/// Creates an XPath query of the local CIB.
fn query(path: String, options: CallOptions) -> Command {
    let options = options | CallOptions::XPATH | CallOptions::SCOPE_LOCAL;
    Command { operation: Operation::Query.name().to_owned(), section: Some(path), options, ..Command::default() }
}

/// Returns the queries for [`crate::Attributes::handle_status`]: values first, then nodes. An error stands for no result.
#[must_use]
pub fn status_queries() -> [Command; 2] {
    [
        query(format!("{NODE_STATES}/{TRANSIENT_ATTRIBUTES}"), CallOptions::MULTIPLE),
        query(NODE_STATES.to_owned(), CallOptions::MULTIPLE | CallOptions::NO_CHILDREN),
    ]
}

/// Returns the path of the attributes of the node with an id.
fn path_of(id: &str) -> String {
    format!("{NODE_STATES}[@id='{id}']/{TRANSIENT_ATTRIBUTES}")
}

/// Returns the query for the values of the local node, from which a daemon without a backup continues ([`values_in`]).
#[must_use]
pub fn own_values_query(own: &Host) -> Command {
    query(path_of(&own.node.to_string()), CallOptions::empty())
}

/// Returns the command that removes the local node's values, also those of a former node with its id or its name. A daemon
/// starts with it, unless it was restarted after a crash.
#[must_use]
pub fn delete_own_values(own: &Host) -> Command {
    let mut path = path_of(&own.node.to_string());
    if !own.name.contains('\'') {
        path += &format!("|{NODE_STATES}[@uname='{}']/{TRANSIENT_ATTRIBUTES}", own.name);
    }
    delete(path)
}

/// Creates the command that deletes the elements at an XPath. It does not need quorum.
fn delete(path: String) -> Command {
    let options = CallOptions::XPATH | CallOptions::MULTIPLE | CallOptions::QUORUM_OVERRIDE;
    Command { operation: Operation::Delete.name().to_owned(), section: Some(path), options, ..Command::default() }
}

/// Returns the command that removes one of a node's values.
pub(crate) fn delete_value(id: &str, name: &str) -> Command {
    delete(path_of_value(id, name))
}

/// Returns the command that removes all values of a node. `None` if the id contains a single quote.
pub(crate) fn delete_values(id: &str) -> Option<Command> {
    (!id.contains('\'')).then(|| delete(path_of(id)))
}

/// Returns the command that removes an offline node's values. It has no effect if the node has come back meanwhile.
pub(crate) fn delete_offline(id: &str) -> Option<Command> {
    let is_offline = format!("not(@{CRMD}) or @{CRMD}='offline' or @{CRMD}='0'");
    (!id.contains('\'')).then(|| delete(format!("{NODE_STATES}[@id='{id}'][{is_offline}]/{TRANSIENT_ATTRIBUTES}")))
}

/// Returns the nodes in the result of a query, by id.
pub(crate) fn nodes_in(nodes: &Document) -> BTreeMap<String, Node> {
    let node = |element| {
        let state = NodeState::new(nodes, element);
        let name = state.name().map(NodeName::from);
        Some((state.id()?.to_owned(), Node { name, is_online: keeps_values(state), is_remote: state.is_remote() }))
    };
    found_in(nodes, NODE_STATE).into_iter().filter_map(node).collect()
}

/// Returns whether a node is up as far as its transient attributes go, or `None` if its state does not say.
///
/// Unlike [`NodeState::is_online`], this must agree with the XPath of [`delete_offline`], and must not take a doubtful remote node
/// for one that has left.
fn keeps_values(state: NodeState<'_>) -> Option<bool> {
    if !state.is_remote() {
        state.has_controller()
    } else if state.is_fenced() {
        Some(false)
    } else if state.text(IN_CCM) == Some("0") {
        // A DC of Pacemaker 3.0.0 also writes this for remote nodes that are online.
        None
    } else {
        state.is_member()
    }
}

/// Returns the values in a node's element as updates, with ids that are not the default ones.
#[must_use]
pub fn values_in(document: &Document, attributes: Element, host: &str) -> Vec<Change> {
    let node = document.id(attributes).unwrap_or_default();
    let sets = document.elements(attributes).filter(|set| matches!(document.name(*set), Some(SET | UTILIZATION)));
    let pairs = sets.flat_map(|set| document.elements(set).map(move |pair| (set, pair)));
    let change = |(set, pair)| {
        let is_utilization = document.is_named(set, UTILIZATION);
        let set = document.id(set).unwrap_or_default();
        let name = document.attribute(pair, "name")?;
        let id = document.id(pair).filter(|id| !has_any_form(id, &pair_id(set, name)));
        Some(Change {
            task: Some(Task::Update),
            name: Some(name.to_owned()),
            value: document.attribute(pair, "value").map(str::to_owned),
            host: Some(host.to_owned()),
            set: (!has_any_form(set, &set_id(node))).then(|| set.to_owned()),
            key: id.map(str::to_owned),
            is_utilization,
            ..Change::default()
        })
    };
    pairs.filter_map(change).collect()
}

/// An `nvpair` in the CIB.
pub(crate) struct Stored<'a> {
    pub(crate) id: &'a str,
    pub(crate) value: &'a str,
}

/// Returns the values in the result of a query, by the id of the node and the name of the attribute.
pub(crate) fn stored_in(values: &Document) -> BTreeMap<&str, BTreeMap<&str, Stored<'_>>> {
    let pair = |pair| {
        let stored = Stored { id: values.id(pair).unwrap_or_default(), value: values.attribute(pair, "value")? };
        Some((values.attribute(pair, "name")?, stored))
    };
    let pairs = |node| values.elements(node).flat_map(|set| values.elements(set)).filter_map(pair).collect();
    found_in(values, TRANSIENT_ATTRIBUTES)
        .into_iter()
        .filter_map(|node| Some((values.id(node)?, pairs(node))))
        .collect()
}

/// Returns the elements that a query found. A single one is the root of the result.
fn found_in(result: &Document, element: &str) -> Vec<Element> {
    let root = result.root();
    if result.name(root) == Some(element) { vec![root] } else { result.elements(root).collect() }
}

/// Returns the default id of a node's `instance_attributes`, `status-<node id>`.
fn set_id(node: &str) -> String {
    format!("{STATUS}-{node}")
}

/// Returns the default id of an attribute's `nvpair`, `<set id>-<name>`.
fn pair_id(set: &str, name: &str) -> String {
    format!("{set}-{name}")
}

/// Returns whether some release of Pacemaker makes this id from a text.
fn has_any_form(id: &str, text: &str) -> bool {
    id == sanitize_id(text) || id == sanitize_name(text)
}

/// A value in a change of the CIB.
#[derive(Clone, Debug)]
pub(crate) struct Pair {
    pub(crate) target: Target,
    /// Name of the set's element.
    pub(crate) set_type: &'static str,
    /// Id of the set.
    pub(crate) set: String,
    /// Id of the `nvpair`.
    pub(crate) id: String,
    pub(crate) name: String,
    /// `None` removes the value.
    pub(crate) value: Option<String>,
    /// The XPath with which the value is deleted, if a modification cannot remove it.
    pub(crate) deletion: Option<String>,
    /// The user whose access rules apply.
    pub(crate) user: Option<String>,
    /// An upper limit for its part of the request, in bytes.
    pub(crate) size: usize,
}

impl Pair {
    /// Returns an attribute's value on a node, to which no access rules apply.
    pub(crate) fn new(
        target: Target,
        name: &str,
        attribute: &Attribute,
        value: Option<&str>,
        release: Release,
    ) -> Pair {
        let is_utilization = attribute.is_utilization && release.has(core_types::Change::TransientUtilization);
        let set_type = if is_utilization { UTILIZATION } else { SET };
        let is_deleted = value.is_none() && release.has(core_types::Change::MixedUpdatesAreGone);
        let deletion = is_deleted.then(|| path_of_value(&target.id, name));

        let sanitize = if release.has(core_types::Change::AttributeIdsAreValid) { sanitize_name } else { sanitize_id };
        let set = sanitize(&attribute.set.clone().unwrap_or_else(|| set_id(&target.id)));
        let id = sanitize(&attribute.key.clone().unwrap_or_else(|| pair_id(&set, name)));
        let size = attribute.size_of(name, &target.id, value) + set.len() + id.len();
        Pair {
            target,
            set_type,
            set,
            id,
            deletion,
            name: name.to_owned(),
            value: value.map(str::to_owned),
            user: None,
            size,
        }
    }

    /// Keeps the id under which another release has stored the value. A second `nvpair` would leave the old value in force.
    pub(crate) fn keep_id(&mut self, stored: &str) {
        if has_any_form(stored, &pair_id(&self.set, &self.name)) {
            stored.clone_into(&mut self.id);
        }
    }
}

/// Returns the path of a node's value in any set.
fn path_of_value(node: &str, name: &str) -> String {
    format!(
        "{NODE_STATES}[@id={}]/{TRANSIENT_ATTRIBUTES}/*/{PAIR}[@name={}]",
        XPath::literal(node),
        XPath::literal(name)
    )
}

/// Returns the command that writes values, or that deletes them. Either all or none of them must have a [`Pair::deletion`].
pub(crate) fn write<'a>(pairs: impl Iterator<Item = &'a Pair> + Clone, user: Option<String>) -> Command {
    let paths: Vec<&str> = pairs.clone().filter_map(|pair| pair.deletion.as_deref()).collect();
    if paths.is_empty() { modify(pairs, user) } else { Command { user, ..delete(paths.join("|")) } }
}

/// Returns the command that sets and removes values with one modification.
fn modify<'a>(pairs: impl Iterator<Item = &'a Pair>, user: Option<String>) -> Command {
    let mut data = Document::new(STATUS);
    let mut options = CallOptions::QUORUM_OVERRIDE;
    let mut sets = BTreeMap::new();
    for Pair { target, set_type, set, id, name, value, .. } in pairs {
        let set =
            *sets.entry((&target.id, set_type, set)).or_insert_with(|| append_set(&mut data, target, set_type, set));
        let pair = data.append_element(set, PAIR);
        data.set_attribute(pair, "id", id);
        data.set_attribute(pair, "name", name);
        data.set_attribute(pair, "value", value.as_deref().unwrap_or_default());
        if value.is_none() {
            data.set_attribute(pair, "__delete__", "value");
            options |= CallOptions::MIXED_UPDATE;
        }
    }
    Command {
        operation: Operation::Modify.name().to_owned(),
        section: Some(STATUS.to_owned()),
        data: Some(data),
        options,
        user,
        host: None,
    }
}

/// Appends a node with one empty set to the data of a change. Returns the set.
fn append_set(data: &mut Document, Target { id, new_name }: &Target, set_type: &str, set: &str) -> Element {
    let mut parent = data.root();
    for (element, id) in [(NODE_STATE, id.as_str()), (TRANSIENT_ATTRIBUTES, id), (set_type, set)] {
        parent = data.append_element(parent, element);
        data.set_attribute(parent, "id", id);
        if let Some(host) = new_name.as_ref().filter(|_| element == NODE_STATE) {
            data.set_attribute(parent, UNAME, host);
        }
    }
    parent
}

/// Returns the command that fails unless a user may write these values. It does not change the CIB.
pub(crate) fn try_write(mut pairs: Vec<Pair>, user: &str) -> Command {
    // the CIB manager lets every user write a value that is there already, or remove one that is not
    for pair in &mut pairs {
        pair.value.get_or_insert_default();
    }
    let mut command = modify(pairs.iter(), Some(user.to_owned()));
    command.options |= CallOptions::DRY_RUN;
    if let Some(data) = &mut command.data {
        let elements: Vec<Element> =
            data.walk(data.root()).nodes().filter(|node| data.name(*node) == Some(PAIR)).collect();
        for element in elements {
            data.set_attribute(element, "trial", "true");
        }
    }
    command
}

/// Returns the `nvpair`s that a client other than an attribute daemon has written to the status, each after its `change`.
fn pairs_written_by_client(notification: &Document) -> Vec<(CibChange<'_>, Element)> {
    let field = |name| notification.attribute(notification.root(), name);
    let result = notification.child(notification.root(), Some(UPDATE_RESULT));
    let diff = result.and_then(|result| notification.child(result, None));
    let Some(diff) = diff.filter(|_| !is_replacement(notification) && field(CLIENT_NAME) != Some(NAME)) else {
        return Vec::new();
    };
    let changes = CibChange::all_in(notification, diff)
        .filter(|change| !matches!(change.place(), Place::Top | Place::Configuration));
    let elements =
        changes.flat_map(|change| notification.walk(change.element()).nodes().map(move |node| (change, node)));
    elements.filter(|(_, node)| notification.name(*node) == Some(PAIR)).collect()
}

/// Returns the names of the attributes that a client other than an attribute daemon has written to the status.
pub(crate) fn names_written_by_client(notification: &Document) -> Vec<&str> {
    let pairs = pairs_written_by_client(notification).into_iter();
    pairs.filter_map(|(_, pair)| notification.attribute(pair, "name")).collect()
}

/// A new value of an attribute with unfencing digests.
pub(crate) struct PatchedDigests<'a> {
    /// Id of the node.
    pub(crate) id: &'a str,
    pub(crate) name: &'a str,
    pub(crate) value: &'a str,
}

/// Returns the unfencing digests that such a client has changed.
pub(crate) fn patched_digests<'a>(notification: &'a Document) -> Vec<PatchedDigests<'a>> {
    let read = |(change, pair): (CibChange<'a>, Element)| {
        let id = change.place().node()?;
        let (name, value) = (notification.attribute(pair, "name")?, notification.attribute(pair, "value")?);
        let is_patch =
            change.kind == ChangeKind::Modify && [ALL_DIGESTS_ATTRIBUTE, SECURE_DIGESTS_ATTRIBUTE].contains(&name);
        is_patch.then_some(PatchedDigests { id, name, value })
    };
    let is_made = rc_of(notification).is_none_or(|rc| rc == 0);
    if is_made { pairs_written_by_client(notification).into_iter().filter_map(read).collect() } else { Vec::new() }
}

/// Returns the node whose attribute daemon has made the change in a notification, or `None` if another client has.
pub(crate) fn writing_node(notification: &Document) -> Option<&str> {
    let field = |name| notification.attribute(notification.root(), name);
    field(ORIGIN).filter(|_| field(CLIENT_NAME) == Some(NAME))
}

/// Returns the ids of the cluster nodes from which a notification's request has deleted all attributes.
pub(crate) fn erased_nodes(notification: &Document) -> Vec<u32> {
    let changes = changes_in(notification).filter(|_| !is_replacement(notification)).unwrap_or_default();
    let deletions = changes.into_iter().filter(|change| change.kind == ChangeKind::Delete);
    let erased = deletions.map(CibChange::place).filter(|place| place.part() == Some(NodePart::Attributes));
    erased.filter_map(|place| place.node()?.parse().ok()).collect()
}

/// Returns whether a notification may report that nodes changed, or that attributes were removed or replaced.
pub(crate) fn is_relevant(notification: &Document) -> bool {
    let Some(changes) = changes_in(notification) else { return true };
    let is_replacement = is_replacement(notification);
    changes.into_iter().any(|change| match change.place().part() {
        Some(NodePart::State) => {
            change.kind != ChangeKind::Modify || change.modifies_any(&[CRMD, IN_CCM, UNAME, REMOTE_NODE, NODE_FENCED])
        }
        Some(part) => part.is_in_attributes() && (is_replacement || change.kind == ChangeKind::Delete),
        None => change.concerns(&format!("/cib/{STATUS}")),
    })
}
