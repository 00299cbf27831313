//! Transient attributes in the CIB: `status/node_state/transient_attributes/instance_attributes/nvpair`.

use crate::table::{Attribute, key};
use core_messages::{
    attributes::{Change, Task},
    cib::{CallOptions, Command, Operation, changes_in},
};
use core_xml::{Document, NodeId, sanitize_id};
use std::collections::BTreeMap;

const STATUS: &str = "status";
const NODE_STATE: &str = "node_state";
const ATTRIBUTES: &str = "transient_attributes";
const SET: &str = "instance_attributes";
const PAIR: &str = "nvpair";

/// A node as the CIB describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Node {
    pub(crate) id: String,
    /// `None` if the CIB does not say it, as after a restart of the CIB manager.
    pub(crate) is_online: Option<bool>,
    /// Whether the node runs pacemaker_remote.
    pub(crate) is_remote: bool,
}

/// Creates an XPath query of the local CIB.
fn query(path: String, options: CallOptions) -> Command {
    let options = options | CallOptions::XPATH | CallOptions::SCOPE_LOCAL;
    Command { operation: Operation::Query.name().to_owned(), section: Some(path), options, ..Command::default() }
}

/// Returns the queries for [`crate::Attributes::handle_status`]: values first, then nodes. An error stands for no result.
#[must_use]
pub fn status_queries() -> [Command; 2] {
    let path = format!("/cib/{STATUS}/{NODE_STATE}");
    [
        query(format!("{path}/{ATTRIBUTES}"), CallOptions::MULTIPLE),
        query(path, CallOptions::MULTIPLE | CallOptions::NO_CHILDREN),
    ]
}

/// Returns the path of a node's attributes. `None` if the name cannot be part of a path.
fn path_of(host: &str) -> Option<String> {
    (!host.contains('\'')).then(|| format!("//{NODE_STATE}[@uname='{host}']/{ATTRIBUTES}"))
}

/// Returns the query for the values of the local node, from which a daemon without a backup continues ([`values_in`]).
#[must_use]
pub fn own_values_query(host: &str) -> Option<Command> {
    path_of(host).map(|path| query(path, CallOptions::empty()))
}

/// Returns the command that removes the local node's values. A daemon starts with it, unless it was restarted after a crash.
#[must_use]
pub fn delete_own_values(host: &str) -> Option<Command> {
    path_of(host).map(delete)
}

/// Creates the command that deletes the element at an XPath. It does not need quorum.
fn delete(path: String) -> Command {
    let options = CallOptions::XPATH | CallOptions::QUORUM_OVERRIDE;
    Command { operation: Operation::Delete.name().to_owned(), section: Some(path), options, ..Command::default() }
}

/// Returns the command that removes one of a node's values. `None` if a name contains a single quote.
pub(crate) fn delete_value(host: &str, name: &str) -> Option<Command> {
    let path = path_of(host).filter(|_| !name.contains('\''))?;
    Some(delete(format!("{path}/{SET}/{PAIR}[@name='{name}']")))
}

/// Returns the command that removes an offline node's values. It has no effect if the node has come back meanwhile.
pub(crate) fn delete_offline(id: &str) -> Option<Command> {
    let is_offline = "not(@crmd) or @crmd='offline' or @crmd='0'";
    (!id.contains('\'')).then(|| delete(format!("//{NODE_STATE}[@id='{id}'][{is_offline}]/{ATTRIBUTES}")))
}

/// Returns the nodes in the result of a query, by [`key`].
pub(crate) fn nodes_in(nodes: &Document) -> BTreeMap<String, Node> {
    let node = |node| {
        let attribute = |name| nodes.attribute(node, name);
        let is_remote = attribute("remote_node").is_some_and(core_values::is_true);
        let is_online = if is_remote {
            attribute("in_ccm").map(core_values::is_member)
        } else {
            attribute("crmd").map(core_values::is_controller_online)
        };
        let id = attribute("id")?.to_owned();
        Some((key(attribute("uname")?), Node { id, is_online, is_remote }))
    };
    found_in(nodes, NODE_STATE).into_iter().filter_map(node).collect()
}

/// Returns the values in a node's element as updates, with ids that are not the default ones.
#[must_use]
pub fn values_in(document: &Document, attributes: NodeId, host: &str) -> Vec<Change> {
    let node = document.id(attributes).unwrap_or_default();
    let sets = document.elements(attributes).filter(|set| document.name(*set) == Some(SET));
    let pairs = sets.flat_map(|set| document.elements(set).map(move |pair| (set, pair)));
    let change = |(set, pair)| {
        let set = document.id(set).unwrap_or_default();
        let name = document.attribute(pair, "name")?;
        let id = document.id(pair).filter(|id| *id != pair_id(set, name));
        Some(Change {
            task: Some(Task::Update),
            name: Some(name.to_owned()),
            value: document.attribute(pair, "value").map(str::to_owned),
            host: Some(host.to_owned()),
            set: (set != set_id(node)).then(|| set.to_owned()),
            key: id.map(str::to_owned),
            ..Change::default()
        })
    };
    pairs.filter_map(change).collect()
}

/// Returns the elements with the attributes of nodes in the result of a query, with the ids of the nodes.
pub(crate) fn attributes_in(values: &Document) -> Vec<(&str, NodeId)> {
    found_in(values, ATTRIBUTES).into_iter().filter_map(|node| Some((values.id(node)?, node))).collect()
}

/// Returns the elements that a query found. A single one is the root of the result.
fn found_in(result: &Document, element: &str) -> Vec<NodeId> {
    let root = result.root();
    if result.name(root) == Some(element) { vec![root] } else { result.elements(root).collect() }
}

/// Returns the default id of a node's `instance_attributes`, `status-<node id>`.
fn set_id(node: &str) -> String {
    sanitize_id(&format!("{STATUS}-{node}"))
}

/// Returns the default id of an attribute's `nvpair`, `<set id>-<name>`.
fn pair_id(set: &str, name: &str) -> String {
    sanitize_id(&format!("{set}-{name}"))
}

/// A node to which a value is written.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) id: String,
    /// Name of the node if the CIB does not have it.
    pub(crate) new_name: Option<String>,
}

impl Target {
    /// Returns a node that the CIB has.
    pub(crate) fn in_cib(id: &str) -> Target {
        Target { id: id.to_owned(), new_name: None }
    }
}

/// Returns the command that writes values of an attribute.
pub(crate) fn write(name: &str, attribute: &Attribute, values: &[(&Target, Option<&str>)]) -> Command {
    let mut data = Document::new(STATUS);
    let mut options = CallOptions::QUORUM_OVERRIDE;
    for (Target { id, new_name }, value) in values {
        let mut parent = data.root();
        let set = attribute.set.as_deref().map_or_else(|| set_id(id), sanitize_id);
        let pair = attribute.key.as_deref().map_or_else(|| pair_id(&set, name), sanitize_id);
        for (element, id) in [(NODE_STATE, id.as_str()), (ATTRIBUTES, id), (SET, &set), (PAIR, &pair)] {
            parent = data.append_element(parent, element);
            data.set_attribute(parent, "id", id);
            if let Some(host) = new_name.as_ref().filter(|_| element == NODE_STATE) {
                data.set_attribute(parent, "uname", host);
            }
        }
        data.set_attribute(parent, "name", name);
        data.set_attribute(parent, "value", value.unwrap_or_default());
        if value.is_none() {
            data.set_attribute(parent, "__delete__", "value");
            options |= CallOptions::MIXED_UPDATE;
        }
    }
    Command {
        operation: Operation::Modify.name().to_owned(),
        section: Some(STATUS.to_owned()),
        data: Some(data),
        options,
        user: attribute.user.clone(),
        host: None,
    }
}

/// Returns whether a notification may report that nodes changed, or that attributes were removed.
#[must_use]
pub fn is_relevant(notification: &Document) -> bool {
    const NODE: [&str; 4] = ["crmd", "in_ccm", "uname", "remote_node"];
    let Some(changes) = changes_in(notification) else { return true };
    changes.into_iter().any(|change| {
        let below_node = change.path.split_once(&format!("/{NODE_STATE}[")).and_then(|(_, node)| node.split_once(']'));
        match below_node {
            Some((_, "")) if change.operation == "modify" => change.attributes.iter().any(|name| NODE.contains(name)),
            Some((_, "")) => true,
            Some((_, below)) => change.operation == "delete" && below.starts_with(&format!("/{ATTRIBUTES}")),
            None => change.concerns(&format!("/cib/{STATUS}")),
        }
    })
}
