//! Creates nodes from the configuration.

use super::parse_utilization;
use crate::{Node, NodeIndex, NodeKind, Status, Trust};
use core_cib_model::{options::CLUSTER_NAME, rules::sets_in, values::parse_score};
use core_types::Change;
use core_xml::Element;
use std::collections::BTreeMap;

/// Creates the configured nodes.
pub(super) fn read_nodes(status: &mut Status) {
    let input = status.input.clone();
    let cib = &input.cib;
    let Some(section) = input.section("nodes") else { return };
    for element in cib.elements(section).filter(|element| cib.is_named(*element, "node")) {
        let field = |name| cib.attribute(element, name);
        let Some(id) = field("id") else { continue };
        let kind = match field("type").map(str::to_ascii_lowercase).as_deref() {
            None | Some("member") => NodeKind::Member,
            Some("remote") => NodeKind::Remote,
            Some(_) => NodeKind::Ping,
        };
        let score = field("score").map_or(0, parse_score);
        let Some(node) = status.nodes.add(Node::new(id, field("uname").unwrap_or_default(), kind, score)) else {
            return;
        };
        mark_unseen(status, node);
        add_node_attributes(status, node, Some(element), false);
        add_utilization(status, node, element);
    }
}

/// Adds those kinds of capacity in `element` that a node does not have yet.
fn add_utilization(status: &mut Status, node: NodeIndex, element: Element) {
    let (cib, mut found) = (&status.input.cib, BTreeMap::new());
    status.rule_context().merge_sets(cib, &sets_in(cib, element, "utilization", ""), false, &mut found);
    for (kind, amount) in parse_utilization(&found) {
        status[node].utilization.entry(kind).or_insert(amount);
    }
}

/// Marks a node as unseen, and with `startup-fencing` as unclean, until its state is read. Skips remote nodes without a connection.
pub(super) fn mark_unseen(status: &mut Status, node: NodeIndex) {
    if status[node].kind == NodeKind::Remote && status[node].connection.is_none() {
        return;
    }
    status[node].trust = if status.options.startup_fencing { Trust::Suspect } else { Trust::Unseen };
}

/// Adds the built-in attributes such as `#uname`, and the instance attributes in `element`, to a node. Keeps known instance attributes unless `overwrite` is set. Records the node as the DC if
/// the CIB names it.
pub(crate) fn add_node_attributes(status: &mut Status, node: NodeIndex, element: Option<Element>, overwrite: bool) {
    let input = status.input.clone();
    let cluster_name = status.options.all.configured(CLUSTER_NAME).map(str::to_owned);
    let is_dc =
        input.cib.attribute(input.cib.root(), "dc-uuid").is_some_and(|id| id.eq_ignore_ascii_case(&status[node].id));
    if is_dc {
        status.dc = Some(node);
        status[node].is_dc = true;
    }
    let mut attributes = std::mem::take(&mut status[node].attributes);
    let (id, name) = (status[node].id.clone(), status[node].name.clone());
    for (key, value) in [("#uname", name), ("#id", id), ("#is_dc", is_dc.to_string())] {
        attributes.insert(key.to_owned(), value);
    }
    attributes.extend(cluster_name.clone().map(|name| ("#cluster-name".to_owned(), name)));
    if let Some(element) = element {
        let sets = sets_in(&input.cib, element, "instance_attributes", "");
        let context = status.rule_context();
        if overwrite {
            context.override_with_sets(&input.cib, sets, input.release, &mut attributes);
        } else {
            context.merge_sets(&input.cib, &sets, false, &mut attributes);
        }
        if overwrite && status.has(Change::TransientUtilization) {
            add_utilization(status, node, element);
        }
    }
    if !attributes.contains_key("#site-name") {
        let site = attributes.get("site-name").cloned().or(cluster_name);
        attributes.extend(site.map(|site| ("#site-name".to_owned(), site)));
    }
    status[node].attributes = attributes;
}
