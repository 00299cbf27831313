//! Shows the state of a cluster to programs.

use super::{
    Markup, Show, TimeFormat,
    failure::{ResourceFailures, shown_fail_counts, shown_failures},
    node::{health, shown_attributes},
    resource::{configured_role_name, is_active_without_node, pending_state, shown_resources, shown_role},
};
use crate::{Kind, NodeId, NodeKind, RscFlags, RscId, Status, Task};
use core_agents::{ExecStatus, ocf};
use core_types::Change;
use core_xml::escaped;

/// The attribute in which a node's controller writes its version.
const FEATURE_SET: &str = "#feature-set";
/// Stands for the version of controllers that do not write it.
const OLD_FEATURE_SET: &str = "<3.15.1";

impl Status {
    /// Writes nodes and resources as XML. Adds node attributes, fail counts and failed operations if `show` selects
    /// them.
    pub fn write(&self, show: Show, markup: &mut Markup) {
        markup.begin("nodes");
        self.nodes.ids().for_each(|node| write_node(self, node, markup));
        markup.end();
        write_resources(self, show, markup);
        if show.attributes {
            write_attributes(self, markup);
        }
        if let Some(format) = show.failures {
            write_fail_counts(self, format, markup);
            write_failures(self, format, markup);
        }
    }
}

/// Writes a `<node>` with the node's state.
fn write_node(status: &Status, id: NodeId, markup: &mut Markup) {
    let node = &status[id];
    let kind = match node.kind {
        NodeKind::Member => "member",
        NodeKind::Remote => "remote",
        NodeKind::Ping => "ping",
    };
    let has_feature_set = node.online && !status.is_guest_or_remote(id);
    markup.begin("node").attribute("name", &node.name).attribute("id", &node.id);
    for (name, value) in [
        ("online", node.online),
        ("standby", node.standby),
        ("standby_onfail", node.standby_on_fail),
        ("maintenance", node.maintenance),
        ("pending", node.pending),
        ("unclean", node.unclean),
    ] {
        markup.attribute(name, value);
    }
    markup
        .attribute("health", health(status, id).name())
        .optional("feature_set", has_feature_set.then(|| node.attribute(FEATURE_SET).unwrap_or(OLD_FEATURE_SET)))
        .attribute("shutdown", node.shutdown)
        .attribute("expected_up", node.expected_up)
        .attribute("is_dc", node.is_dc)
        .attribute("resources_running", node.running.len())
        .attribute("type", kind)
        .optional("id_as_resource", status.guest_container(id).map(|container| &status[container].id));
    markup.end();
}

/// Writes `<resources>`, unless there are none to show.
fn write_resources(status: &Status, show: Show, markup: &mut Markup) {
    let mut shown = shown_resources(status).peekable();
    if shown.peek().is_some() {
        markup.begin("resources");
        shown.for_each(|rsc| write_resource(status, rsc, show, markup));
        markup.end();
    }
}

/// Writes a resource with everything inside it. Leaves out groups, clones and bundles that have nothing to show.
fn write_resource(status: &Status, rsc: RscId, show: Show, markup: &mut Markup) {
    let resource = &status[rsc];
    let is = |flag| resource.is(flag);
    let maintenance = status.has(Change::MaintenanceIsShown).then(|| is(RscFlags::MAINTENANCE));
    let visible = |children: &[RscId]| -> Vec<RscId> {
        children.iter().copied().filter(|child| !is_active_without_node(status, *child)).collect()
    };
    match &resource.kind {
        Kind::Primitive => write_primitive(status, rsc, show, markup),
        Kind::Group(_) if resource.children.is_empty() => {}
        Kind::Group(_) => {
            markup
                .begin("group")
                .attribute("id", &resource.id)
                .attribute("number_resources", resource.children.len())
                .optional("maintenance", maintenance)
                .attribute("managed", is(RscFlags::MANAGED))
                .attribute("disabled", status.resources.is_disabled(rsc));
            resource.children.iter().for_each(|member| write_resource(status, *member, show, markup));
            markup.end();
        }
        Kind::Clone(_) => {
            let instances = visible(&resource.children);
            if instances.is_empty() {
                return;
            }
            markup
                .begin("clone")
                .attribute("id", &resource.id)
                .attribute("multi_state", is(RscFlags::PROMOTABLE))
                .attribute("unique", is(RscFlags::UNIQUE))
                .optional("maintenance", maintenance)
                .attribute("managed", is(RscFlags::MANAGED))
                .attribute("disabled", status.resources.is_disabled(rsc))
                .attribute("failed", is(RscFlags::FAILED))
                .attribute("failure_ignored", is(RscFlags::FAILURE_IGNORED))
                .optional("target_role", configured_role_name(status, rsc));
            instances.into_iter().for_each(|instance| write_resource(status, instance, show, markup));
            markup.end();
        }
        Kind::Bundle(bundle) => {
            let mut replicas =
                bundle.replicas.iter().filter(|replica| !is_active_without_node(status, replica.container)).peekable();
            if replicas.peek().is_none() {
                return;
            }
            markup
                .begin("bundle")
                .attribute("id", &resource.id)
                .attribute("type", &bundle.technology)
                .attribute("image", &bundle.image)
                .attribute("unique", is(RscFlags::UNIQUE))
                .optional("maintenance", maintenance)
                .attribute("managed", is(RscFlags::MANAGED))
                .attribute("failed", is(RscFlags::FAILED));
            for replica in replicas {
                markup.begin("replica").attribute("id", replica.offset);
                let parts = [replica.ip, replica.child, Some(replica.container), replica.connection];
                parts.into_iter().flatten().for_each(|part| write_resource(status, part, show, markup));
                markup.end();
            }
            markup.end();
        }
    }
}

/// Shows a primitive.
fn write_primitive(status: &Status, rsc: RscId, show: Show, markup: &mut Markup) {
    let resource = &status[rsc];
    let definition = status.resources.definition(rsc);
    let provider = definition.provider.as_ref().map_or_else(String::new, |provider| format!(":{provider}"));
    let class = definition.class.as_deref().unwrap_or("unknown");
    let agent = definition.agent.as_deref().unwrap_or("unknown");
    let pending = resource.pending.as_ref().filter(|_| show.pending).map(|(task, _)| task);
    let role = pending.and_then(pending_state).unwrap_or(shown_role(status, rsc).name());
    markup
        .begin("resource")
        .attribute("id", status.resources.printable_id(rsc))
        .attribute("resource_agent", format_args!("{class}{provider}:{agent}"))
        .attribute("role", role)
        .optional("target_role", status.resources.meta(rsc, "target-role"))
        .attribute("active", status.is_active(rsc, true));
    for (name, flag) in [
        ("orphaned", RscFlags::ORPHAN),
        ("blocked", RscFlags::BLOCKED),
        ("maintenance", RscFlags::MAINTENANCE),
        ("managed", RscFlags::MANAGED),
        ("failed", RscFlags::FAILED),
        ("failure_ignored", RscFlags::FAILURE_IGNORED),
    ] {
        if flag != RscFlags::MAINTENANCE || status.has(Change::MaintenanceIsShown) {
            markup.attribute(name, resource.is(flag));
        }
    }
    markup
        .attribute("nodes_running_on", resource.running_on.len())
        .optional("pending", pending.filter(|task| **task == Task::Monitor).map(|_| "Monitoring"))
        .optional("locked_to", resource.lock.map(|(node, _)| &status[node].name));
    for node in &resource.running_on {
        let node = &status[*node];
        markup.begin("node").attribute("name", &node.name).attribute("id", &node.id);
        markup.attribute("cached", node.online).end();
    }
    markup.end();
}

/// Writes `<node_attributes>` for online nodes, unless there are none to show.
fn write_attributes(status: &Status, markup: &mut Markup) {
    let nodes = shown_attributes(status);
    if nodes.is_empty() {
        return;
    }
    markup.begin("node_attributes");
    for (node, attributes) in nodes {
        markup.begin("node").attribute("name", &status[node].name);
        for attribute in attributes {
            markup.begin("attribute").attribute("name", attribute.name).attribute("value", attribute.value);
            markup.optional("expected", attribute.expected).end();
        }
        markup.end();
    }
    markup.end();
}

/// Writes `<node_history>` with the fail counts on online nodes. Writes nothing if no node is online.
fn write_fail_counts(status: &Status, format: TimeFormat, markup: &mut Markup) {
    let nodes = shown_fail_counts(status);
    if nodes.is_empty() {
        return;
    }
    markup.begin("node_history");
    for (node, resources) in nodes.into_iter().filter(|(_, resources)| !resources.is_empty()) {
        markup.begin("node").attribute("name", &status[node].name);
        for ResourceFailures { id, rsc, failures } in resources {
            let last = (failures.last > 0).then(|| (format.readable)(failures.last));
            markup.begin("resource_history").attribute("id", id).attribute("orphan", false);
            markup
                .attribute("migration-threshold", status[rsc].migration_threshold)
                .attribute("fail-count", failures.count)
                .optional("last-failure", last)
                .end();
        }
        markup.end();
    }
    markup.end();
}

/// Shows failed operations.
fn write_failures(status: &Status, format: TimeFormat, markup: &mut Markup) {
    let failures = shown_failures(status);
    if failures.is_empty() {
        return;
    }
    markup.begin("failures");
    for failure in failures {
        let entry = &failure.entry;
        let field = |name| status.input.cib.attribute(entry.element, name);
        let key = if field("operation_key").is_some() { "op_key" } else { "id" };
        markup
            .begin("failure")
            .attribute(key, &entry.key)
            .attribute("node", &status[failure.node].name)
            .attribute("exitstatus", ocf::describe_in(status.input.release, entry.code))
            // the reference escapes this twice
            .attribute("exitreason", escaped(field("exit-reason").unwrap_or("none")))
            .attribute("exitcode", entry.code)
            .optional("call", field("call-id"))
            .attribute("status", ExecStatus::of(entry.status).name());
        if let Some(time) = entry.changed.filter(|time| *time > 0) {
            markup
                .attribute("last-rc-change", (format.iso)(time))
                .optional("queued", field("queue-time"))
                .optional("exec", field("exec-time"))
                .attribute("interval", entry.interval)
                .attribute("task", entry.task.name());
        }
        markup.end();
    }
    markup.end();
}
