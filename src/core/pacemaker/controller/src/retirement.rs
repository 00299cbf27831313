//! Retires the evidence about resources and nodes that the administrator has removed, so that a successor with the same name
//! does not inherit it. Only the DC reads the whole CIB, so it tells the other controllers.
//!
//! Disabling or deleting a remote node's connection stops nothing on that node. Its evidence stays until `crm_node --remove`, or
//! until a resource turns up on another node, to which the administrator has moved it.

use crate::{
    cib::{append, descendants, elements_at},
    context::Context,
    message::Message,
};
use core_cib_model::status::{NodeState, ResourceHistory};
use core_messages::controller::task;
use core_status::{Doubt, without_instance};
use core_xml::Document;
use std::collections::BTreeSet;

/// The element of a notice that names a resource on a node. Upstream ignores it.
const RETIRED: &str = "retired_fact";

/// The names of the resources and nodes that a CIB still has.
#[derive(Default)]
struct Subjects<'a> {
    names: BTreeSet<&'a str>,
    bundles: Vec<&'a str>,
    /// The primitives with `target-role=Stopped`.
    disabled: BTreeSet<&'a str>,
}

impl<'a> Subjects<'a> {
    fn of(cib: &'a Document) -> Subjects<'a> {
        let mut subjects = Subjects::default();
        for element in elements_at(cib, &["configuration"]).flat_map(|section| cib.walk(section).nodes()) {
            let text = |name| cib.attribute(element, name);
            match cib.name(element) {
                Some("primitive") => subjects.names.extend(text("id")),
                Some("bundle") => subjects.bundles.extend(text("id")),
                Some("node") if text("type") != Some("remote") => subjects.names.extend(text("uname")),
                Some("nvpair") if text("name") == Some("remote-node") => subjects.names.extend(text("value")),
                Some("nvpair") if text("name") == Some("target-role") => {
                    let owner = cib.parent(element).and_then(|set| cib.id(cib.parent(set)?));
                    let is_stopped = text("value").is_some_and(|role| role.eq_ignore_ascii_case("stopped"));
                    subjects.disabled.extend(owner.filter(|_| is_stopped));
                }
                _ => {}
            }
        }

        // A removed resource or connection lives on as an orphan while it has a history.
        let histories = NodeState::all_in(cib).flat_map(NodeState::resources);
        subjects.names.extend(histories.filter_map(ResourceHistory::id));
        subjects
    }

    fn has(&self, name: &str) -> bool {
        let is_part_of = |bundle: &&str| name.strip_prefix(*bundle).is_some_and(|rest| rest.starts_with('-'));
        self.names.contains(without_instance(name)) || self.bundles.iter().any(is_part_of)
    }
}

/// Returns the remote nodes that still have a state in a CIB, but no connection.
pub(crate) fn deleted_nodes(cib: &Document) -> BTreeSet<&str> {
    let mut nodes: BTreeSet<&str> =
        NodeState::all_in(cib).filter(|state| state.is_remote()).filter_map(NodeState::id).collect();
    if !nodes.is_empty() {
        let subjects = Subjects::of(cib);
        nodes.retain(|node| !subjects.has(node));
    }
    nodes
}

/// Removes the doubts whose resource or node is gone, and has all controllers forget their evidence.
pub(crate) fn retire_removed(doubts: &mut Vec<Doubt>, cib: &Document, deleted: &BTreeSet<&str>, context: &mut Context) {
    if doubts.is_empty() {
        return;
    }

    let subjects = Subjects::of(cib);
    let is_gone = |doubt: &Doubt| {
        let exists = |name: &str| subjects.has(name) || (deleted.contains(name) && !doubt.was_fenced);
        !exists(&doubt.resource) || !(exists(&doubt.node) || context.peers.find(&doubt.node).is_some())
    };
    let was_moved = |Doubt { node, resource, .. }: &Doubt| {
        let is_unwanted = deleted.contains(node.as_str()) || subjects.disabled.contains(node.as_str());
        let is_down = context.remote_nodes.find(node).is_some_and(|(_, is_up)| !is_up);
        is_unwanted && is_down && context.evidence.has_successor(&node.as_str().into(), resource)
    };
    let retired: Vec<Doubt> = doubts.extract_if(.., |doubt| is_gone(doubt) || was_moved(doubt)).collect();
    if retired.is_empty() {
        return;
    }

    let mut notice = Document::new("retired_facts");
    let root = notice.root();
    for Doubt { node, resource, .. } in &retired {
        append(&mut notice, root, RETIRED, &[("node", node), ("resource", resource)]);
    }
    handle_retirement_notice(&notice, context);
    context.send(Message::to_all(task::NOOP).with_data(notice));
}

/// Forgets the evidence that a message of the DC names, if any.
pub(crate) fn handle_retirement_notice(message: &Document, context: &mut Context) {
    for element in descendants(message, message.root(), RETIRED) {
        if let Some((node, resource)) = message.attribute(element, "node").zip(message.attribute(element, "resource")) {
            context.evidence.forget(&node.into(), resource);
        }
    }
}
