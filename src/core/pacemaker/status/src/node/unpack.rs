//! Creates nodes from the configuration.

use super::{Node, NodeKind};
use crate::{Discovery, NodeId, Status, parse_utilization, sort::compare_names};
use core_rules::{Context, sets_in};
use core_values::parse_score;
use core_xml::NodeId as Element;
use std::collections::BTreeMap;

impl Status {
    /// Creates a node (`pe_create_node()`). Returns `None` if there are too many.
    pub(crate) fn create_node(&mut self, id: &str, name: &str, kind: NodeKind, score: i32) -> Option<NodeId> {
        let node = NodeId::new(self.nodes.len())?;
        self.has_remote_nodes |= kind == NodeKind::Remote;
        let kind_name = if kind == NodeKind::Remote { "remote" } else { "cluster" };
        self.nodes.push(Node {
            id: id.to_owned(),
            name: name.to_owned(),
            kind,
            online: false,
            standby: false,
            standby_on_fail: false,
            pending: false,
            unclean: false,
            unseen: false,
            shutdown: false,
            expected_up: false,
            is_dc: false,
            maintenance: false,
            probes_enabled: true,
            requires_reset: false,
            was_fenced: false,
            knows_maintenance: false,
            score,
            discovery: Discovery::Always,
            connection: None,
            running: Vec::new(),
            attributes: [("#kind".to_owned(), kind_name.to_owned())].into(),
            utilization: BTreeMap::new(),
            priority: 0,
            is_unpacked: false,
        });
        let names = &self.nodes;
        // nodes are kept sorted; a new one comes before those with the same name, so it is the one that the name finds
        let place = self.node_order.partition_point(|other| compare_names(&names[other.index()].name, name).is_lt());
        self.node_order.insert(place, node);
        self.node_names.insert(name.to_ascii_lowercase(), node);
        Some(node)
    }

    /// Creates the configured nodes (`unpack_nodes()`).
    pub(crate) fn unpack_nodes(&mut self) {
        let input = self.input.clone();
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
            let Some(node) = self.create_node(id, field("uname").unwrap_or_default(), kind, score) else { return };
            self.mark_unseen(node);
            self.add_node_attributes(node, Some(element), false);
            let context = Context { next_change: Some(&self.next_change), ..Context::at(&input.now) };
            let mut utilization = BTreeMap::new();
            context.merge_sets(cib, &sets_in(cib, element, "utilization", ""), false, &mut utilization);
            self[node].utilization = parse_utilization(&utilization);
        }
    }

    /// Marks a node as unseen, and with `startup-fencing` as unclean, until its state is read
    /// (`handle_startup_fencing()`). Skips remote nodes without a connection.
    pub(crate) fn mark_unseen(&mut self, node: NodeId) {
        if self[node].kind == NodeKind::Remote && self[node].connection.is_none() {
            return;
        }
        self[node].unclean = self.options.startup_fencing;
        self[node].unseen = true;
    }

    /// Adds the built-in attributes such as `#uname`, and the instance attributes in `element`, to a node
    /// (`add_node_attrs()`). Keeps known instance attributes unless `overwrite` is set. Records the node as the DC if
    /// the CIB names it.
    pub(crate) fn add_node_attributes(&mut self, node: NodeId, element: Option<Element>, overwrite: bool) {
        let input = self.input.clone();
        let cluster_name = self.options.text("cluster-name").map(str::to_owned);
        let is_dc =
            input.cib.attribute(input.cib.root(), "dc-uuid").is_some_and(|id| id.eq_ignore_ascii_case(&self[node].id));
        if is_dc {
            self.dc = Some(node);
            self[node].is_dc = true;
        }
        let mut attributes = std::mem::take(&mut self[node].attributes);
        let (id, name) = (self[node].id.clone(), self[node].name.clone());
        for (key, value) in [("#uname", name), ("#id", id), ("#is_dc", is_dc.to_string())] {
            attributes.insert(key.to_owned(), value);
        }
        attributes.extend(cluster_name.clone().map(|name| ("#cluster-name".to_owned(), name)));
        if let Some(element) = element {
            let sets = sets_in(&input.cib, element, "instance_attributes", "");
            let context = Context { next_change: Some(&self.next_change), ..Context::at(&input.now) };
            context.merge_sets(&input.cib, &sets, overwrite, &mut attributes);
        }
        if !attributes.contains_key("#site-name") {
            let site = attributes.get("site-name").cloned().or(cluster_name);
            attributes.extend(site.map(|site| ("#site-name".to_owned(), site)));
        }
        self[node].attributes = attributes;
    }
}
