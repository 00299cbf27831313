//! Shows nodes and their attributes.

use super::Outline;
use crate::{HealthStrategy, NodeId, RscId, Status};
use core_types::leading_integer;

/// Attributes that are not shown, by the beginnings of their names.
const HIDDEN_ATTRIBUTES: [&str; 6] = ["fail-count", "last-failure", "shutdown", "terminate", "standby", "#"];
/// Name of the attribute that agents which check connections set by default.
const CONNECTIVITY: &str = "pingd";

/// How healthy a node is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Health {
    Green,
    Yellow,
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

/// Shows all nodes. Those in a special state have a line of their own. Returns false if there are none.
pub(super) fn print_nodes(status: &Status, outline: &mut Outline) -> bool {
    if status.nodes.count() == 0 {
        return false;
    }
    outline.begin("Node List");
    let (special, normal): (Vec<NodeId>, Vec<NodeId>) =
        status.nodes.ids().partition(|node| needs_own_line(status, *node));
    for node in special {
        outline.item(describe_node(status, node));
    }
    // guests that are offline are not worth a line, because their containers are shown
    for (label, is_online, kind) in [
        ("Online", true, "Node"),
        ("OFFLINE", false, "Node"),
        ("RemoteOnline", true, "RemoteNode"),
        ("RemoteOFFLINE", false, "RemoteNode"),
        ("GuestOnline", true, "GuestNode"),
    ] {
        let is_listed = |node: &&NodeId| status[**node].online == is_online && kind_name(status, **node) == kind;
        let names: Vec<&str> = normal.iter().filter(is_listed).map(|node| status[*node].name.as_str()).collect();
        if !names.is_empty() {
            outline.labelled_item(label, format_args!("[ {} ]", names.join(" ")));
        }
    }
    outline.end();
    true
}

/// Returns whether a node is unclean, pending, in standby, in maintenance or not healthy.
fn needs_own_line(status: &Status, id: NodeId) -> bool {
    let node = &status[id];
    node.unclean
        || node.pending
        || node.standby
        || node.maintenance
        || (node.standby_on_fail && node.online)
        || health(status, id) > Health::Green
}

/// Returns the label of a node's type: `GuestNode`, `RemoteNode` or `Node`.
fn kind_name(status: &Status, node: NodeId) -> &'static str {
    if status.is_guest(node) {
        "GuestNode"
    } else if status.is_guest_or_remote(node) {
        "RemoteNode"
    } else {
        "Node"
    }
}

/// Returns a node's line in the node list, such as `Node n1: standby (health is RED)`.
fn describe_node(status: &Status, id: NodeId) -> String {
    let (node, state) = (&status[id], status[id].state());
    let health = match health(status, id) {
        Health::Green => "",
        Health::Yellow => " (health is YELLOW)",
        Health::Red => " (health is RED)",
    };
    format!("{} {}: {state}{health}", kind_name(status, id), node.name)
}

/// Returns the worst health that an attribute of a node reports.
pub(super) fn health(status: &Status, node: NodeId) -> Health {
    if status.options.health == HealthStrategy::None {
        return Health::Green;
    }
    let [red, yellow, green] = status.options.health_scores;
    let attributes = status[node].attributes.iter().filter(|(name, _)| name.starts_with("#health"));
    let health = attributes.map(|(_, value)| match status.options.score(value) {
        // the scores of two colours can be the same
        _ if value.eq_ignore_ascii_case("red") => Health::Red,
        _ if value.eq_ignore_ascii_case("yellow") => Health::Yellow,
        score if score <= red => Health::Red,
        score if score <= yellow && yellow != green => Health::Yellow,
        _ => Health::Green,
    });
    health.max().unwrap_or(Health::Green)
}

/// Returns the attributes that are shown, by node. Only nodes that are online have any.
pub(super) fn shown_attributes(status: &Status) -> Vec<(NodeId, Vec<ShownAttribute<'_>>)> {
    let is_shown = |name: &str| !HIDDEN_ATTRIBUTES.iter().any(|start| name.starts_with(start));
    let attributes_of = |node: NodeId| {
        let attributes = status[node].attributes.iter().filter(|(name, _)| is_shown(name));
        let attributes = attributes.map(|(name, value)| {
            let expected = status[node].running.iter().find_map(|rsc| expected_connectivity(status, node, *rsc, name));
            ShownAttribute { name, value, expected }
        });
        (node, attributes.collect::<Vec<_>>())
    };
    let online = status.nodes.ids().filter(|node| status[*node].online).map(attributes_of);
    online.filter(|(_, attributes)| !attributes.is_empty()).collect()
}

/// Shows the attributes of nodes that are online.
pub(super) fn print_attributes(status: &Status, outline: &mut Outline) {
    let nodes = shown_attributes(status);
    if nodes.is_empty() {
        return;
    }
    outline.blank();
    outline.begin("Node Attributes");
    for (node, attributes) in nodes {
        outline.begin(format_args!("Node: {}", status[node].name));
        for attribute in attributes {
            let ShownAttribute { name, value, .. } = attribute;
            outline.item(format_args!("{name:<32}\t: {value:<10}{}", attribute.remark()));
        }
        outline.end();
    }
    outline.end();
}

/// Returns the value that an attribute has if a resource reaches all hosts that it checks. Returns `None` if the resource does
/// not set the attribute.
fn expected_connectivity(status: &Status, node: NodeId, rsc: RscId, name: &str) -> Option<i64> {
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
