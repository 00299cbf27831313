//! Shows the state of a cluster to programs.

use super::{Details, Markup, View, collective::configured_role_name, resource::pending_state};
use crate::{Intent, Kind, NodeIndex, NodeKind, RscFlags, RscId, Standby, Task};
use core_types::Change;

impl View<'_> {
    /// Writes `<nodes>`.
    pub fn write_nodes(self, markup: &mut Markup) {
        markup.begin("nodes");
        self.shown_nodes().for_each(|node| self.write_node(node, markup));
        markup.end();
    }

    /// Writes a `<node>` with the node's state.
    fn write_node(self, id: NodeIndex, markup: &mut Markup) {
        let (status, node) = (self.status, &self.status[id]);
        let kind = match node.kind {
            NodeKind::Member => "member",
            NodeKind::Remote => "remote",
            NodeKind::Ping => "ping",
        };
        markup.begin("node").attribute("name", &node.name).attribute("id", &node.id);
        for (name, value) in [
            ("online", node.online),
            ("standby", node.is_standby()),
            ("standby_onfail", node.standby == Standby::OnFail),
            ("maintenance", node.maintenance),
            ("pending", node.pending),
            ("unclean", node.is_unclean()),
        ] {
            markup.attribute(name, value);
        }
        markup
            .attribute("health", status.health(id).name())
            .optional("feature_set", status.feature_set(id))
            .attribute("shutdown", node.is_leaving())
            .attribute("expected_up", node.intent == Intent::Stay)
            .attribute("is_dc", node.is_dc)
            .attribute("resources_running", node.running.len())
            .attribute("type", kind)
            .optional("id_as_resource", status.guest_container(id).map(|container| &status[container].id));
        if self.has(Details::BY_NODE) {
            node.running.iter().for_each(|rsc| self.with(Details::NO_NODES).write_resource(*rsc, markup));
        }
        markup.end();
    }

    /// Writes `<resources>`, unless there are none to show.
    pub fn write_resources(self, markup: &mut Markup) {
        markup.list("resources", self.listed().unwrap_or_default(), |markup, rsc| self.write_resource(rsc, markup));
    }

    /// Writes a resource with everything inside it. Leaves out groups, clones and bundles that have nothing to show.
    pub fn write_resource(self, rsc: RscId, markup: &mut Markup) {
        let (status, resource) = (self.status, &self.status[rsc]);
        let is = |flag| resource.is(flag);
        let maintenance = status.has(Change::MaintenanceIsShown).then(|| is(RscFlags::MAINTENANCE));
        match &resource.kind {
            _ if !self.concerns(rsc) => {}
            Kind::Primitive => self.write_primitive(rsc, markup),
            Kind::Group(_) if self.members(rsc).next().is_none() => {}
            Kind::Group(_) => {
                markup
                    .begin("group")
                    .attribute("id", &resource.id)
                    .attribute("number_resources", resource.children.len())
                    .optional("maintenance", maintenance)
                    .attribute("managed", is(RscFlags::MANAGED))
                    .attribute("disabled", status.resources.is_disabled(rsc))
                    .optional("description", self.description(rsc));
                self.members(rsc).for_each(|member| self.write_resource(member, markup));
                markup.end();
            }
            Kind::Clone(_) if self.instances(rsc).next().is_none() => {}
            Kind::Clone(_) => {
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
                    .optional("target_role", configured_role_name(status, rsc))
                    .optional("description", self.description(rsc));
                self.instances(rsc)
                    .for_each(|instance| View { resources: None, ..self }.write_resource(instance, markup));
                markup.end();
            }
            Kind::Bundle(_) if self.replicas(rsc).next().is_none() => {}
            Kind::Bundle(bundle) => {
                markup
                    .begin("bundle")
                    .attribute("id", &resource.id)
                    .attribute("type", &bundle.technology)
                    .attribute("image", &bundle.image)
                    .attribute("unique", is(RscFlags::UNIQUE))
                    .optional("maintenance", maintenance)
                    .attribute("managed", is(RscFlags::MANAGED))
                    .attribute("failed", is(RscFlags::FAILED))
                    .optional("description", self.description(rsc));
                for (replica, parts) in self.replicas(rsc) {
                    markup.begin("replica").attribute("id", replica.offset);
                    parts.into_iter().for_each(|part| self.write_resource(part, markup));
                    markup.end();
                }
                markup.end();
            }
        }
    }

    /// Shows a primitive.
    fn write_primitive(self, rsc: RscId, markup: &mut Markup) {
        let (status, resource) = (self.status, &self.status[rsc]);
        let definition = status.resources.definition(rsc);
        let provider = definition.provider.as_ref().map_or_else(String::new, |provider| format!(":{provider}"));
        let class = definition.class.as_deref().unwrap_or("unknown");
        let agent = definition.agent.as_deref().unwrap_or("unknown");
        let pending = resource.pending.as_ref().filter(|_| self.has(Details::PENDING)).map(|(task, _)| task);
        let role = pending.and_then(pending_state).unwrap_or(status.shown_role(rsc).name());
        markup
            .begin("resource")
            .attribute("id", status.resources.printable_id(rsc))
            .attribute("resource_agent", format_args!("{class}{provider}:{agent}"))
            .attribute("role", role)
            .optional("target_role", status.resources.meta_text(rsc, "target-role"))
            .attribute("active", status.is_active(rsc, true))
            .attribute("orphaned", resource.is(RscFlags::ORPHAN))
            .optional("removed", status.has(Change::NewOptionNames).then(|| resource.is(RscFlags::ORPHAN)));
        for (name, flag) in [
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
            .optional("locked_to", resource.lock.map(|(node, _)| &status[node].name))
            .optional("description", self.description(rsc));
        for node in &resource.running_on {
            let node = &status[*node];
            markup.begin("node").attribute("name", &node.name).attribute("id", &node.id);
            markup.attribute("cached", node.online).end();
        }
        markup.end();
    }

    /// Writes `<node_attributes>` for online nodes, unless there are none to show.
    pub fn write_attributes(self, markup: &mut Markup) {
        markup.list("node_attributes", self.shown_attributes(), |markup, (node, attributes)| {
            markup.begin("node").attribute("name", &self.status[node].name);
            for attribute in attributes {
                markup.begin("attribute").attribute("name", attribute.name).attribute("value", attribute.value);
                markup.optional("expected", attribute.expected).end();
            }
            markup.end();
        });
    }
}
