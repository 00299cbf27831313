//! Shows nodes and their attributes.

use super::{Details, Outline, View};
use crate::{HealthStrategy, Intent, NodeIndex, RscId, Standby, Status};
use core_messages::attributes::FEATURE_SET_ATTRIBUTE;
use core_types::{Change, leading_integer};

/// Attributes that are not shown, by the beginnings of their names.
const HIDDEN_ATTRIBUTES: [&str; 6] = ["fail-count", "last-failure", "shutdown", "terminate", "standby", "#"];
/// Name of the attribute that agents which check connections set by default.
const CONNECTIVITY: &str = "pingd";
/// Stands for the feature set of controllers that do not write it.
const OLD_FEATURE_SET: &str = "<3.15.1";

/// How healthy a node is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    /// Healthy.
    Green,
    /// It may fail.
    Yellow,
    /// It fails.
    Red,
}

impl Health {
    /// Returns the colour in lower case, as the XML output shows it.
    pub(super) fn name(self) -> &'static str {
        match self {
            Health::Green => "green",
            Health::Yellow => "yellow",
            Health::Red => "red",
        }
    }
}

/// An attribute of a node as users see it.
pub(super) struct ShownAttribute<'a> {
    pub(super) name: &'a str,
    pub(super) value: &'a str,
    /// The value if all connections work, for attributes that report this.
    pub(super) expected: Option<i64>,
}

impl ShownAttribute<'_> {
    /// Returns a remark if the attribute shows that its node has lost connections.
    fn remark(&self) -> String {
        let Some(expected) = self.expected else { return String::new() };
        match leading_integer(self.value).map_or(0, |(value, _)| value) {
            ..=0 => "\t: Connectivity is lost".to_owned(),
            value if value < expected => format!("\t: Connectivity is degraded (Expected={expected})"),
            _ => String::new(),
        }
    }
}

impl<'a> View<'a> {
    /// Shows the nodes. Those in a special state have a line of their own.
    pub fn print_nodes(self, outline: &mut Outline) {
        let status = self.status;
        if self.shown_nodes().next().is_none() {
            return;
        }
        outline.section("Node List");
        let (special, normal): (Vec<NodeIndex>, Vec<NodeIndex>) = self
            .shown_nodes()
            .partition(|node| self.has(Details::BY_NODE | Details::INTERNALS) || needs_own_line(status, *node));
        special.into_iter().for_each(|node| self.print_node(node, outline));
        // guests that are offline are not worth a line, because their containers are shown
        for (label, is_online, kind) in [
            ("Online", true, "Node"),
            ("OFFLINE", false, "Node"),
            ("RemoteOnline", true, "RemoteNode"),
            ("RemoteOFFLINE", false, "RemoteNode"),
            ("GuestOnline", true, "GuestNode"),
        ] {
            let is_listed = |node: &&NodeIndex| status[**node].online == is_online && kind_name(status, **node) == kind;
            let names: Vec<&str> = normal.iter().filter(is_listed).map(|node| status[*node].name.as_str()).collect();
            if !names.is_empty() {
                outline.labelled_item(
                    if is_online { "online" } else { "offline" },
                    label,
                    format_args!("[ {} ]", names.join(" ")),
                );
            }
        }
        outline.end();
    }

    /// Shows a node's line, such as `Node n1: standby (health is RED)`, and its resources if they belong there.
    fn print_node(self, id: NodeIndex, outline: &mut Outline) {
        let (status, node) = (self.status, &self.status[id]);
        let (class, health) = match status.health(id) {
            Health::Red => ("health_red", " (health is RED)"),
            Health::Yellow => ("health_yellow", " (health is YELLOW)"),
            Health::Green if !node.online || node.is_unclean() => ("offline", ""),
            Health::Green if node.is_standby() => ("standby", ""),
            Health::Green => (if node.maintenance { "maint" } else { "online" }, ""),
        };
        let mut line = format!("{} {}: {}{health}", kind_name(status, id), self.node_name(id), node.state());
        if let Some(version) = status.feature_set(id).filter(|_| self.has(Details::INTERNALS)) {
            line.extend([", feature set ", version]);
        }
        if !self.has(Details::BY_NODE) {
            return outline.styled_item(class, line);
        }
        if self.has(Details::BRIEF) && self.counted(&node.running).next().is_none() {
            return;
        }
        let inside = View { details: self.details - Details::INACTIVE, ..self }.with(Details::NO_NODES);
        outline.begin(line);
        outline.begin("Resources");
        if self.has(Details::BRIEF) {
            inside.print_counts(&node.running, outline);
        } else {
            node.running.iter().for_each(|rsc| inside.print_resource(*rsc, outline));
        }
        outline.end();
        outline.end();
    }

    /// Returns a node's name, with its id and a guest's host if they are shown.
    #[must_use]
    pub fn node_name(self, id: NodeIndex) -> String {
        let (status, node) = (self.status, &self.status[id]);
        let mut name = node.name.clone();
        if self.has(Details::INTERNALS) {
            if let Some(container) = status.guest_container(id) {
                name.extend(["@", status.current_node(container).map_or("", |host| &status[host].name)]);
            }
            if !node.id.eq_ignore_ascii_case(&node.name) {
                name.extend([" (", &node.id, ")"]);
            }
        }
        name
    }

    /// Returns the attributes that are shown, by node. Only nodes that are online have any.
    pub(super) fn shown_attributes(self) -> Vec<(NodeIndex, Vec<ShownAttribute<'a>>)> {
        let status = self.status;
        let is_shown = |name: &str| !HIDDEN_ATTRIBUTES.iter().any(|start| name.starts_with(start));
        let attributes_of = |node: NodeIndex| {
            let attributes = status[node].attributes.iter().filter(|(name, _)| is_shown(name));
            let attributes = attributes.map(|(name, value)| {
                let expected =
                    status[node].running.iter().find_map(|rsc| expected_connectivity(status, node, *rsc, name));
                ShownAttribute { name, value, expected }
            });
            (node, attributes.collect::<Vec<_>>())
        };
        let online = self.shown_nodes().filter(|node| status[*node].online).map(attributes_of);
        online.filter(|(_, attributes)| !attributes.is_empty()).collect()
    }

    /// Shows the attributes of nodes that are online.
    pub fn print_attributes(self, outline: &mut Outline) {
        outline.section("Node Attributes");
        for (node, attributes) in self.shown_attributes() {
            outline.begin(format_args!("Node: {}", self.node_name(node)));
            for attribute in attributes {
                let ShownAttribute { name, value, .. } = attribute;
                outline.item(format_args!("{name:<32}\t: {value:<10}{}", attribute.remark()));
            }
            outline.end();
        }
        outline.end_or_remove();
    }
}

/// Returns whether a node is unclean, pending, in standby, in maintenance or not healthy.
fn needs_own_line(status: &Status, id: NodeIndex) -> bool {
    let node = &status[id];
    node.is_unclean()
        || node.pending
        || node.is_standby()
        || node.maintenance
        || (node.standby == Standby::OnFail && node.online)
        || status.health(id) > Health::Green
}

/// Returns the label of a node's type: `GuestNode`, `RemoteNode` or `Node`.
fn kind_name(status: &Status, node: NodeIndex) -> &'static str {
    if status.is_guest(node) {
        "GuestNode"
    } else if status.is_guest_or_remote(node) {
        "RemoteNode"
    } else {
        "Node"
    }
}

impl Status {
    /// Returns the worst health that an attribute of a node reports.
    #[must_use]
    pub fn health(&self, node: NodeIndex) -> Health {
        if self.options.health == HealthStrategy::None {
            return Health::Green;
        }
        let [red, yellow, green] = self.options.health_scores;
        let attributes = self[node].attributes.iter().filter(|(name, _)| name.starts_with("#health"));
        let health = attributes.map(|(_, value)| match self.options.score(value) {
            // the scores of two colours can be the same
            _ if value.eq_ignore_ascii_case("red") => Health::Red,
            _ if value.eq_ignore_ascii_case("yellow") => Health::Yellow,
            score if score <= red => Health::Red,
            score if score <= yellow && yellow != green => Health::Yellow,
            _ => Health::Green,
        });
        health.max().unwrap_or(Health::Green)
    }

    /// Returns the feature set of a node's controller; `None` if it has none or is offline.
    #[must_use]
    pub fn feature_set(&self, id: NodeIndex) -> Option<&str> {
        let node = &self[id];
        let is_known = node.online
            && !self.is_guest_or_remote(id)
            && (node.intent == Intent::Stay || !self.has(Change::FeatureSetNeedsJoin));
        is_known.then(|| node.attribute(FEATURE_SET_ATTRIBUTE).unwrap_or(OLD_FEATURE_SET))
    }
}

/// Returns the value that an attribute has if a resource reaches all hosts that it checks. Returns `None` if the resource does
/// not set the attribute.
fn expected_connectivity(status: &Status, node: NodeIndex, rsc: RscId, name: &str) -> Option<i64> {
    let agent = status.resources.definition(rsc).agent.as_deref()?.to_ascii_lowercase();
    if !matches!(agent.as_str(), "ping" | "pingd") {
        return None;
    }
    let parameters = status.parameters(rsc, Some(node));
    let own_name = parameters.get("name").map_or(CONNECTIVITY, String::as_str);
    if !own_name.eq_ignore_ascii_case(name) {
        return None;
    }
    let hosts = parameters.get("host_list").map_or(0, |hosts| hosts.split(' ').count());
    let multiplier =
        parameters.get("multiplier").and_then(|text| leading_integer(text)).map_or(1, |(number, _)| number);
    Some(i64::try_from(hosts).unwrap_or(i64::MAX).saturating_mul(multiplier))
}
