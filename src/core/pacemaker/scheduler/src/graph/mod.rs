//! The transition graph: which actions run, and what each waits for.

mod action;
mod dot;
mod input;

use crate::{ActionFlags, ActionId, Plan};
use core_messages::controller::task::MAINTENANCE;
use core_status::{Kind, NodeId, RscId, Task};
use core_types::leading_integer;
use core_xml::{Document, NodeId as Element};

impl Plan {
    /// Returns the transition graph (`pcmk__create_graph()`), with `transition` as its number. Also creates
    /// notifications and marks the actions that are in the graph. The graph is empty if planning exceeded its limit of
    /// steps.
    #[must_use]
    pub fn write_graph(&mut self, transition: u32) -> Document {
        let mut graph = Document::new("transition_graph");
        let root = graph.root();
        let options = &self.status.options;
        let option = |name| options.text(name).unwrap_or_default();
        let limit = option("migration-limit");
        let has_limit = leading_integer(limit).is_some_and(|(limit, _)| limit > 0);
        let failed_start = if options.start_failure_is_fatal { "INFINITY" } else { "1" };
        for (name, value) in [
            ("cluster-delay", Some(option("cluster-delay"))),
            ("stonith-timeout", Some(option("stonith-timeout"))),
            ("failed-stop-offset", Some("INFINITY")),
            ("failed-start-offset", Some(failed_start)),
            ("batch-limit", Some(option("batch-limit"))),
            ("transition_id", Some(transition.to_string().as_str())),
            ("migration-limit", Some(limit).filter(|_| has_limit)),
            ("recheck-by", self.status.recheck_by().map(|time| time.to_string()).as_deref()),
        ] {
            if let Some(value) = value {
                graph.set_attribute(root, name, value);
            }
        }
        if self.drop_if_too_complex() {
            return graph;
        }
        let header = graph.clone();
        for rsc in self.status.resource_order.clone() {
            self.write_resource(&mut graph, rsc);
        }
        if !self.nodes_with_changed_maintenance().is_empty() {
            let update = self.ensure_cluster_pseudo_action(MAINTENANCE);
            self[update].flags |= ActionFlags::PRINTED;
        }
        for action in self.newest_first() {
            self.write_synapse(&mut graph, action);
        }
        if self.drop_if_too_complex() { header } else { graph }
    }

    /// Writes the actions of a resource and of everything inside it (`add_actions_to_graph()`).
    fn write_resource(&mut self, graph: &mut Document, rsc: RscId) {
        match &self.status[rsc].kind {
            Kind::Bundle(bundle) => {
                let (content, replicas) = (bundle.child, bundle.replicas.clone());
                let parts =
                    replicas.into_iter().flat_map(|replica| [replica.ip, Some(replica.container), replica.connection]);
                for part in content.into_iter().chain(parts.flatten()) {
                    self.write_resource(graph, part);
                }
                return;
            }
            Kind::Clone(_) => {
                for action in self.rsc(rsc).actions.clone().into_iter().rev() {
                    self.combined_flags(action, None);
                }
                self.create_notifications(rsc);
                for instance in self.status[rsc].children.clone() {
                    self.write_resource(graph, instance);
                }
            }
            Kind::Primitive | Kind::Group(_) => {}
        }
        for action in self.rsc(rsc).actions.clone().into_iter().rev() {
            self.write_synapse(graph, action);
        }
        for child in self.status[rsc].children.clone() {
            if !self.status[rsc].is_clone() {
                self.write_resource(graph, child);
            }
        }
    }

    /// Writes an action with what it waits for, unless it is written or not needed (`add_action_to_graph()`).
    fn write_synapse(&mut self, graph: &mut Document, action: ActionId) {
        self.merge_links(action);
        if self[action].is(ActionFlags::IN_GRAPH) || !self.belongs_in_graph(action) || self.status.is_too_complex() {
            return;
        }
        self[action].flags |= ActionFlags::IN_GRAPH;
        let root = graph.root();
        let synapse = graph.append_element(root, "synapse");
        graph.set_attribute(synapse, "id", &self.written.to_string());
        self.written += 1;
        let priority = self[action].rsc.map_or(0, |rsc| self.status[rsc].priority).max(self[action].priority);
        if priority > 0 {
            graph.set_attribute(synapse, "priority", &priority.to_string());
        }
        let actions = graph.append_element(synapse, "action_set");
        let inputs = graph.append_element(synapse, "inputs");
        self.write_action(graph, actions, action, true);
        for link in self[action].before.clone() {
            if self.is_input(action, link) {
                self.link_mut(link).is_in_graph = true;
                let trigger = graph.append_element(inputs, "trigger");
                let first = self.get_link(link).first;
                self.write_action(graph, trigger, first, false);
            }
        }
    }

    /// Returns the remote nodes and guests that enter or leave maintenance and do not know it yet.
    fn nodes_with_changed_maintenance(&self) -> Vec<NodeId> {
        let has_changed = |node: &NodeId| {
            self.status.is_guest_or_remote(*node)
                && self.status[*node].maintenance != self.status[*node].knows_maintenance
        };
        self.status.nodes().filter(has_changed).collect()
    }

    /// Returns whether an action reports maintenance to remote nodes.
    fn is_maintenance_update(&self, action: ActionId) -> bool {
        matches!(&self[action].task, Task::Other(name) if &**name == MAINTENANCE)
    }
}

/// Appends an element `node` with this id to `parent`, and returns it.
fn append_node(graph: &mut Document, parent: Element, id: &str) -> Element {
    let element = graph.append_element(parent, "node");
    graph.set_attribute(element, "id", id);
    element
}
