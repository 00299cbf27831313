//! Shows the settings that keep a resource from running. `crm_simulate --explain` has the scheduler's reasons.

use super::Job;
use crate::base::{Outcome, given};
use core_cib_model::{meta, options::NODE_HEALTH_STRATEGY};
use core_status::{Health, HealthStrategy, Markup, NodeIndex, Role, RscFlags, RscId};

impl Job<'_> {
    pub(super) fn show_reasons(&mut self) -> Outcome {
        let (status, node) = (self.status, self.node());
        let host = node.map(|node| &status[node].name);
        self.output.xml(|markup| _ = markup.begin("reason"));
        if let Some(rsc) = self.optional_rsc()? {
            let is_running = self.show_activity(rsc);
            self.output.xml(|markup| {
                _ = markup
                    .optional("running_on", host.filter(|_| is_running))
                    .optional("running", host.is_none().then_some(is_running));
            });
            self.show_obstacles(rsc);
        } else {
            self.output.xml(|markup| _ = markup.begin("resources"));
            for &rsc in node.map_or(status.resources.outermost(), |node| &status[node].running) {
                let is_running = self.show_activity(rsc);
                self.output.xml(|markup| {
                    _ = markup
                        .begin("resource")
                        .attribute("id", &status[rsc].id)
                        .attribute("running", is_running)
                        .optional("host", host);
                });
                self.show_obstacles(rsc);
                self.output.xml(Markup::end);
            }
            self.output.xml(Markup::end);
        }
        self.output.xml(Markup::end);
        Ok(())
    }

    /// Tells whether a resource runs, and returns that.
    fn show_activity(&mut self, rsc: RscId) -> bool {
        let (status, node) = (self.status, self.node());
        let is_running =
            status.resources.active_nodes(rsc).iter().any(|active| node.is_none_or(|node| node == *active));
        let place = node.map_or_default(|node| format!(" on host {}", status[node].name));
        self.output.line(format_args!(
            "Resource {} is {}running{place}",
            status[rsc].id,
            if is_running { "" } else { "not " }
        ));
        is_running
    }

    pub(super) fn show_obstacles(&mut self, rsc: RscId) {
        let (status, top) = (self.status, &self.status[self.status.resources.top_level(rsc)]);
        let (id, role) = (&top.id, status.resources.meta(rsc, meta::TARGET_ROLE));
        let is_unhealthy = |node: &NodeIndex| match status.options.health {
            HealthStrategy::MigrateOnRed => status.health(*node) == Health::Red,
            HealthStrategy::OnlyGreen => status.health(*node) != Health::Green,
            _ => false,
        };
        let nodes: Vec<NodeIndex> =
            self.node().map_or_else(|| status[rsc].allowed.nodes().collect(), |node| vec![node]);
        let lock = status[rsc].lock.map_or("", |(node, _)| &status[node].name);
        let strategy = status.options.all.spelling(NODE_HEALTH_STRATEGY);
        let obstacles = given([
            (
                role == Some(Role::Stopped),
                ("remain_stopped", "true", format!("Configuration specifies '{id}' should remain stopped")),
            ),
            (
                role == Some(Role::Unpromoted) && top.is(RscFlags::PROMOTABLE),
                ("promotable", "false", format!("Configuration specifies '{id}' should not be promoted")),
            ),
            (
                !status.resources.meta(rsc, meta::IS_MANAGED),
                (
                    "unmanaged",
                    "true",
                    format!("Configuration prevents cluster from stopping or starting unmanaged '{id}'"),
                ),
            ),
            (!lock.is_empty(), ("locked-to", lock, format!("'{id}' is locked to node {lock} due to shutdown"))),
            (
                !nodes.is_empty() && nodes.iter().all(is_unhealthy),
                (
                    "unhealthy",
                    "true",
                    format!("'{id}' cannot run on unhealthy nodes due to node-health-strategy='{strategy}'"),
                ),
            ),
        ]);
        self.output.xml(|markup| _ = markup.begin("check").attribute("id", id));
        for (name, value, sentence) in obstacles {
            self.output.line(sentence);
            self.output.xml(|markup| _ = markup.attribute(name, value));
        }
        self.output.xml(Markup::end);
    }
}
