//! Writes a typed status and a report of `crm_mon` as the same lines.

use cluster_client::{
    Status,
    status::{Activity, Instance, Node, NodeKind, Resource, ResourceKind},
};
use core_xml::{Document, Element};
use std::collections::BTreeSet;

/// The beginnings of the names of attributes that `crm_mon` hides, although the typed status has them.
const HIDDEN: [&str; 4] = ["shutdown", "terminate", "standby", "#"];

/// `crm_mon` shows a fail count only beside a history, so those that have none in its `report` are left out.
pub(crate) fn in_status(status: &Status, report: &Document) -> Vec<String> {
    let histories = report.walk(report.root()).nodes().filter(|element| report.is_named(*element, "resource_history"));
    let histories: BTreeSet<(&str, &str)> = histories
        .filter_map(|history| Some((report.attribute(report.parent(history)?, "name")?, report.id(history)?)))
        .collect();

    // Without a DC, `crm_mon` does not tell about quorum.
    let mut facts = vec![format!("maintenance {}", status.is_in_maintenance)];
    facts.extend(status.dc.iter().map(|dc| format!("dc {dc} {}", status.has_quorum)));

    for node in &status.nodes {
        add_node(node, &mut facts);
        let counts = node.fail_counts.iter().filter(|(resource, _)| histories.contains(&(&node.name, resource)));
        facts.extend(counts.map(|(resource, count)| format!("count {} {resource} {count}", node.name)));
    }
    for resource in &status.resources {
        add_resource(resource, "", &mut facts);
    }
    for failure in &status.failures {
        let key = format!("{}_{}", failure.operation, failure.interval.as_millis());
        facts.push(format!(
            "failure {key} {} {} {:?}",
            failure.node,
            failure.exit_code,
            failure.reason.as_deref().unwrap_or("none")
        ));
    }
    for ticket in &status.tickets {
        facts.push(format!("ticket {} {} {}", ticket.id, ticket.is_granted, ticket.is_standby));
    }

    facts.sort();
    facts
}

fn add_node(node: &Node, facts: &mut Vec<String>) {
    let Node { name, id, .. } = node;
    let states = [
        node.is_online,
        node.is_pending,
        node.is_unclean,
        node.is_standby,
        node.is_in_maintenance,
        node.is_shutting_down,
    ];
    let kind = match node.kind {
        NodeKind::Member => "member",
        NodeKind::Remote => "remote",
        NodeKind::Guest => "guest",
    };
    facts.push(format!("node {name} {id} {kind} {}", states.map(|state| state.to_string()).join(" ")));

    if node.is_online {
        let attributes = node.attributes.iter().filter(|(name, _)| !HIDDEN.iter().any(|start| name.starts_with(start)));
        facts.extend(attributes.map(|(attribute, value)| format!("attribute {name} {attribute} {value}")));
    }
}

fn add_resource(resource: &Resource, path: &str, facts: &mut Vec<String>) {
    let kind = match &resource.kind {
        ResourceKind::Primitive { agent } => {
            facts.extend(resource.instances.iter().map(|instance| describe_instance(instance, agent, path)));
            return;
        }
        ResourceKind::Group => format!("disabled={}", resource.is_disabled),
        ResourceKind::Clone { is_promotable } => {
            format!("disabled={},promotable={is_promotable}", resource.is_disabled)
        }
        ResourceKind::Bundle { image } => image.clone(),
    };

    let path = format!("{path}/{}({kind})", resource.id);
    resource.children.iter().for_each(|child| add_resource(child, &path, facts));
}

fn describe_instance(instance: &Instance, agent: &str, path: &str) -> String {
    let role = match instance.pending.as_ref().map(|pending| pending.activity) {
        None => format!("{:?}", instance.role),
        Some(Activity::Monitoring) => format!("{:?},Monitoring", instance.role),
        Some(activity) => format!("{activity:?}"),
    };
    let flags = [instance.is_failed, instance.is_blocked, instance.is_managed, instance.is_orphaned];
    let flags = flags.map(|flag| flag.to_string()).join(" ");
    format!("resource {path}/{} {agent} {role} {flags} {:?}", instance.id, instance.nodes)
}

pub(crate) fn in_report(report: &Document) -> Vec<String> {
    let mut facts = Vec::new();
    let mut counts = BTreeSet::new();

    for element in report.walk(report.root()).nodes() {
        let field = |name| report.attribute(element, name).unwrap_or_default();
        let parent = report.parent(element).unwrap_or(element);
        let node = || report.attribute(parent, "name").unwrap_or_default();

        match report.name(element).unwrap_or_default() {
            "cluster_options" => facts.push(format!("maintenance {}", field("maintenance-mode"))),
            "current_dc" if field("present") == "true" => {
                facts.push(format!("dc {} {}", field("name"), field("with_quorum")));
            }
            "node" if report.is_named(parent, "nodes") => {
                let kind = if field("id_as_resource").is_empty() { field("type") } else { "guest" };
                let states =
                    ["online", "pending", "unclean", "standby", "maintenance", "shutdown"].map(field).join(" ");
                facts.push(format!("node {} {} {kind} {states}", field("name"), field("id")));
            }
            "attribute" => facts.push(format!("attribute {} {} {}", node(), field("name"), field("value"))),
            "resource_history" if !field("fail-count").is_empty() => {
                counts.insert(format!("count {} {} {}", node(), field("id"), field("fail-count")));
            }
            "resource" => facts.push(describe_primitive(report, element)),
            "failure" => facts.push(describe_failure(report, element)),
            "ticket" => {
                facts.push(format!("ticket {} {} {}", field("id"), field("status") == "granted", field("standby")));
            }
            _ => {}
        }
    }

    facts.extend(counts);
    facts.sort();
    facts
}

fn describe_primitive(report: &Document, primitive: Element) -> String {
    let mut path = String::new();
    for outer in std::iter::successors(report.parent(primitive), |element| report.parent(*element)) {
        let field = |name| report.attribute(outer, name).unwrap_or_default();
        let kind = match report.name(outer).unwrap_or_default() {
            "group" => format!("disabled={}", field("disabled")),
            "clone" => format!("disabled={},promotable={}", field("disabled"), field("multi_state")),
            "bundle" => field("image").to_owned(),
            _ => continue,
        };
        path.insert_str(0, &format!("/{}({kind})", core_status::without_instance(field("id"))));
    }

    let field = |name| report.attribute(primitive, name).unwrap_or_default();
    let role = [Some(field("role")), report.attribute(primitive, "pending")].into_iter().flatten();
    let role = role.collect::<Vec<_>>().join(",");
    let flags = ["failed", "blocked", "managed", "orphaned"].map(field).join(" ");
    let nodes: Vec<&str> = report.elements(primitive).filter_map(|node| report.attribute(node, "name")).collect();
    format!("resource {path}/{} {} {role} {flags} {nodes:?}", field("id"), field("resource_agent"))
}

/// Returns whether each failure has the resource that the report names. In old CIBs, that name is mixed with a parent's or a number.
pub(crate) fn have_same_failed_resources(status: &Status, report: &Document) -> bool {
    let failures = report.walk(report.root()).nodes().filter(|element| report.is_named(*element, "failure"));
    failures.zip(&status.failures).all(|(shown, typed)| key_of(report, shown).contains(&typed.resource))
}

fn key_of(report: &Document, failure: Element) -> &str {
    report.attribute(failure, "op_key").or(report.id(failure)).unwrap_or_default()
}

fn describe_failure(report: &Document, failure: Element) -> String {
    let field = |name| report.attribute(failure, name).unwrap_or_default();
    let (_, task, interval) = core_status::split_operation_key(key_of(report, failure)).expect("an operation's key");

    // The reason is escaped twice.
    let reason: Document = format!("<a text=\"{}\"/>", field("exitreason")).parse().expect("XML");
    let reason = reason.attribute(reason.root(), "text").filter(|text| !text.is_empty()).unwrap_or("none");

    format!("failure {task}_{interval} {} {} {reason:?}", field("node"), field("exitcode"))
}
