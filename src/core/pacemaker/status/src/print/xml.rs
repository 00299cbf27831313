//! Shows the state of a cluster to programs (`cluster_status_xml()`).

use super::{Markup, Show, TimeFormat, failure::ResourceFailures, resource::pending_state};
use crate::{Kind, NodeId, NodeKind, RscFlags, RscId, Status, Task};
use core_agents::{ExecStatus, ocf};
use core_xml::escaped;

/// The attribute in which a node's controller writes its version.
const FEATURE_SET: &str = "#feature-set";
/// Stands for the version of controllers that do not write it.
const OLD_FEATURE_SET: &str = "<3.15.1";

impl Status {
    /// Writes nodes and resources as XML. Adds node attributes, fail counts and failed operations if `show` selects
    /// them.
    pub fn write(&mut self, show: Show, markup: &mut Markup) {
        markup.begin("nodes");
        self.nodes().for_each(|node| self.write_node(node, markup));
        markup.end();
        self.write_resources(show, markup);
        if show.attributes {
            self.write_attributes(markup);
        }
        if let Some(format) = show.failures {
            self.write_fail_counts(format, markup);
            self.write_failures(format, markup);
        }
    }

    /// Writes a `<node>` with the node's state.
    fn write_node(&self, id: NodeId, markup: &mut Markup) {
        let node = &self[id];
        let kind = match node.kind {
            NodeKind::Member => "member",
            NodeKind::Remote => "remote",
            NodeKind::Ping => "ping",
        };
        let has_feature_set = node.online && !self.is_guest_or_remote(id);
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
            .attribute("health", self.health(id).name())
            .optional("feature_set", has_feature_set.then(|| node.attribute(FEATURE_SET).unwrap_or(OLD_FEATURE_SET)))
            .attribute("shutdown", node.shutdown)
            .attribute("expected_up", node.expected_up)
            .attribute("is_dc", node.is_dc)
            .attribute("resources_running", node.running.len())
            .attribute("type", kind)
            .optional("id_as_resource", self.guest_container(id).map(|container| &self[container].id));
        markup.end();
    }

    /// Writes `<resources>`, unless there are none to show.
    fn write_resources(&self, show: Show, markup: &mut Markup) {
        let mut shown = self.shown_resources().peekable();
        if shown.peek().is_some() {
            markup.begin("resources");
            shown.for_each(|rsc| self.write_resource(rsc, show, markup));
            markup.end();
        }
    }

    /// Writes a resource with everything inside it. Leaves out groups, clones and bundles that have nothing to show.
    fn write_resource(&self, rsc: RscId, show: Show, markup: &mut Markup) {
        let resource = &self[rsc];
        let is = |flag| resource.is(flag);
        let visible = |children: &[RscId]| -> Vec<RscId> {
            children.iter().copied().filter(|child| !self.is_active_without_node(*child)).collect()
        };
        match &resource.kind {
            Kind::Primitive => self.write_primitive(rsc, show, markup),
            Kind::Group(_) if resource.children.is_empty() => {}
            Kind::Group(_) => {
                markup
                    .begin("group")
                    .attribute("id", &resource.id)
                    .attribute("number_resources", resource.children.len())
                    .attribute("managed", is(RscFlags::MANAGED))
                    .attribute("disabled", self.is_disabled(rsc));
                resource.children.iter().for_each(|member| self.write_resource(*member, show, markup));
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
                    .attribute("managed", is(RscFlags::MANAGED))
                    .attribute("disabled", self.is_disabled(rsc))
                    .attribute("failed", is(RscFlags::FAILED))
                    .attribute("failure_ignored", is(RscFlags::FAILURE_IGNORED))
                    .optional("target_role", self.configured_role_name(rsc));
                instances.into_iter().for_each(|instance| self.write_resource(instance, show, markup));
                markup.end();
            }
            Kind::Bundle(bundle) => {
                let mut replicas =
                    bundle.replicas.iter().filter(|replica| !self.is_active_without_node(replica.container)).peekable();
                if replicas.peek().is_none() {
                    return;
                }
                markup
                    .begin("bundle")
                    .attribute("id", &resource.id)
                    .attribute("type", &bundle.technology)
                    .attribute("image", &bundle.image)
                    .attribute("unique", is(RscFlags::UNIQUE))
                    .attribute("managed", is(RscFlags::MANAGED))
                    .attribute("failed", is(RscFlags::FAILED));
                for replica in replicas {
                    markup.begin("replica").attribute("id", replica.offset);
                    let parts = [replica.ip, replica.child, Some(replica.container), replica.connection];
                    parts.into_iter().flatten().for_each(|part| self.write_resource(part, show, markup));
                    markup.end();
                }
                markup.end();
            }
        }
    }

    /// Shows a primitive (`pe__resource_xml()`).
    fn write_primitive(&self, rsc: RscId, show: Show, markup: &mut Markup) {
        let resource = &self[rsc];
        let definition = self.definition(rsc);
        let provider = definition.provider.as_ref().map_or_else(String::new, |provider| format!(":{provider}"));
        let class = definition.class.as_deref().unwrap_or("unknown");
        let agent = definition.agent.as_deref().unwrap_or("unknown");
        let pending = resource.pending.as_ref().filter(|_| show.pending).map(|(task, _)| task);
        let role = pending.and_then(pending_state).unwrap_or(self.shown_role(rsc).name());
        markup
            .begin("resource")
            .attribute("id", self.printable_id(rsc))
            .attribute("resource_agent", format_args!("{class}{provider}:{agent}"))
            .attribute("role", role)
            .optional("target_role", self.meta(rsc, "target-role"))
            .attribute("active", self.is_active(rsc, true));
        for (name, flag) in [
            ("orphaned", RscFlags::ORPHAN),
            ("blocked", RscFlags::BLOCKED),
            ("managed", RscFlags::MANAGED),
            ("failed", RscFlags::FAILED),
            ("failure_ignored", RscFlags::FAILURE_IGNORED),
        ] {
            markup.attribute(name, resource.is(flag));
        }
        markup
            .attribute("nodes_running_on", resource.running_on.len())
            .optional("pending", pending.filter(|task| **task == Task::Monitor).map(|_| "Monitoring"))
            .optional("locked_to", resource.lock.map(|(node, _)| &self[node].name));
        for node in &resource.running_on {
            let node = &self[*node];
            markup.begin("node").attribute("name", &node.name).attribute("id", &node.id);
            markup.attribute("cached", node.online).end();
        }
        markup.end();
    }

    /// Writes `<node_attributes>` for online nodes, unless there are none to show.
    fn write_attributes(&self, markup: &mut Markup) {
        let nodes = self.shown_attributes();
        if nodes.is_empty() {
            return;
        }
        markup.begin("node_attributes");
        for (node, attributes) in nodes {
            markup.begin("node").attribute("name", &self[node].name);
            for attribute in attributes {
                markup.begin("attribute").attribute("name", attribute.name).attribute("value", attribute.value);
                markup.optional("expected", attribute.expected).end();
            }
            markup.end();
        }
        markup.end();
    }

    /// Writes `<node_history>` with the fail counts on online nodes. Writes nothing if no node is online.
    fn write_fail_counts(&mut self, format: TimeFormat, markup: &mut Markup) {
        let nodes = self.shown_fail_counts();
        if nodes.is_empty() {
            return;
        }
        markup.begin("node_history");
        for (node, resources) in nodes.into_iter().filter(|(_, resources)| !resources.is_empty()) {
            markup.begin("node").attribute("name", &self[node].name);
            for ResourceFailures { id, rsc, failures } in resources {
                let last = (failures.last > 0).then(|| (format.readable)(failures.last));
                markup.begin("resource_history").attribute("id", id).attribute("orphan", false);
                markup
                    .attribute("migration-threshold", self[rsc].migration_threshold)
                    .attribute("fail-count", failures.count)
                    .optional("last-failure", last)
                    .end();
            }
            markup.end();
        }
        markup.end();
    }

    /// Shows failed operations (`failed_action_xml()`).
    fn write_failures(&self, format: TimeFormat, markup: &mut Markup) {
        let failures = self.shown_failures();
        if failures.is_empty() {
            return;
        }
        markup.begin("failures");
        for failure in failures {
            let entry = &failure.entry;
            let field = |name| self.input.cib.attribute(entry.element, name);
            let key = if field("operation_key").is_some() { "op_key" } else { "id" };
            markup
                .begin("failure")
                .attribute(key, &entry.key)
                .attribute("node", &self[failure.node].name)
                .attribute("exitstatus", ocf::describe(entry.code))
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
}
