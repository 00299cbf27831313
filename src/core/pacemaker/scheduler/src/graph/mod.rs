//! The transition graph: which actions run, and what each waits for.

mod action;
mod dot;
mod input;

pub(crate) use dot::write_dot;
pub(crate) use input::{belongs_in_graph, is_input, will_be_input};

use crate::{ActionFlags, ActionId, Draft, action::Notifications, link::Summaries};
use action::{nodes_with_changed_maintenance, write_action};
use core_cib_model::options::{BATCH_LIMIT, CLUSTER_DELAY, FENCING_TIMEOUT, MIGRATION_LIMIT};
use core_messages::controller::task::MAINTENANCE;
use core_status::{Kind, RscId, Status};
use core_xml::Document;

/// Returns the transition graph, with `transition` as its number. Also creates notifications and marks the actions that are in
/// the graph. The graph is empty if planning exceeded its limit of steps.
pub(crate) fn write(draft: &mut Draft, notifications: &mut Notifications, transition: u32) -> Document {
    let empty = empty_graph(&draft.status, transition);
    if draft.discard_if_too_complex() {
        return empty;
    }
    let resources = draft.status.resources.outermost().to_vec();
    let mut writer =
        Writer { draft, notifications, summaries: Summaries::default(), graph: empty.clone(), synapses: 0 };
    resources.into_iter().for_each(|rsc| writer.write_resource(rsc));
    if !nodes_with_changed_maintenance(&writer.draft.status).is_empty() {
        let update = writer.draft.actions.ensure_pseudo_for_cluster(MAINTENANCE);
        writer.draft[update].flags |= ActionFlags::PRINTED;
    }
    writer.draft.actions.newest_first().for_each(|action| writer.write_synapse(action));
    if writer.draft.discard_if_too_complex() { empty } else { writer.graph }
}

/// Returns a graph that has the options for the controller, but no actions.
fn empty_graph(status: &Status, transition: u32) -> Document {
    let mut graph = Document::new("transition_graph");
    let root = graph.root();

    // As upstream's, the graph repeats the user's spelling. The controller reads it with the same keys.
    let options = &status.options.all;
    let has_limit = options.get(MIGRATION_LIMIT).is_some();
    let failed_start = if status.options.start_failure_is_fatal { "INFINITY" } else { "1" };
    for (name, value) in [
        (CLUSTER_DELAY.name(), Some(options.spelling(CLUSTER_DELAY))),
        (FENCING_TIMEOUT.option.preferred_name(status.input.release), Some(options.spelling(FENCING_TIMEOUT))),
        ("failed-stop-offset", Some("INFINITY")),
        ("failed-start-offset", Some(failed_start)),
        (BATCH_LIMIT.name(), Some(options.spelling(BATCH_LIMIT))),
        ("transition_id", Some(transition.to_string().as_str())),
        (MIGRATION_LIMIT.name(), has_limit.then(|| options.spelling(MIGRATION_LIMIT))),
        ("recheck-by", status.recheck.earliest().map(|time| time.to_string()).as_deref()),
    ] {
        if let Some(value) = value {
            graph.set_attribute(root, name, value);
        }
    }
    graph
}

struct Writer<'a> {
    draft: &'a mut Draft,
    notifications: &'a mut Notifications,
    summaries: Summaries,
    graph: Document,
    synapses: u32,
}

impl Writer<'_> {
    /// Writes the actions of a resource and of everything inside it. A clone's come after those of its instances, and a bundle's
    /// are left for the end.
    fn write_resource(&mut self, rsc: RscId) {
        let resource = &self.draft.status[rsc];
        let children = resource.children.clone();
        match &resource.kind {
            Kind::Primitive | Kind::Group(_) => {
                self.write_own_actions(rsc);
                children.into_iter().for_each(|member| self.write_resource(member));
            }
            Kind::Clone(_) => {
                for action in self.draft.actions.newest_first_of(rsc) {
                    self.summaries.flags(self.draft, action, None);
                }
                self.notifications.create(self.draft, rsc);
                children.into_iter().for_each(|instance| self.write_resource(instance));
                self.write_own_actions(rsc);
            }
            Kind::Bundle(bundle) => {
                let parts =
                    bundle.child.into_iter().chain(bundle.replicas.iter().flat_map(|replica| replica.outer_parts()));
                parts.collect::<Vec<_>>().into_iter().for_each(|part| self.write_resource(part));
            }
        }
    }

    fn write_own_actions(&mut self, rsc: RscId) {
        self.draft.actions.newest_first_of(rsc).into_iter().for_each(|action| self.write_synapse(action));
    }

    /// Writes an action with what it waits for, unless it is written or not needed.
    fn write_synapse(&mut self, id: ActionId) {
        let (draft, graph) = (&mut *self.draft, &mut self.graph);
        draft.links.merge_inputs(id);
        let (status, action) = (&draft.status, &draft[id]);
        if action.is(ActionFlags::IN_GRAPH) || !belongs_in_graph(status, action) || status.is_too_complex() {
            return;
        }
        let synapse = graph.append_element_with(graph.root(), "synapse", [("id", self.synapses.to_string().as_str())]);
        self.synapses += 1;
        let priority = action.rsc.map_or(0, |rsc| status[rsc].priority).max(action.priority);
        if priority > 0 {
            graph.set_attribute(synapse, "priority", &priority.to_string());
        }
        draft[id].flags |= ActionFlags::IN_GRAPH;
        let actions = graph.append_element(synapse, "action_set");
        let inputs = graph.append_element(synapse, "inputs");
        write_action(draft, graph, actions, id, true);
        for index in 0..draft.links.before(id).len() {
            let link = draft.links.before(id)[index];
            if is_input(draft, link) {
                draft.links[link].is_in_graph = true;
                let trigger = graph.append_element(inputs, "trigger");
                write_action(draft, graph, trigger, draft.links[link].first, false);
            }
        }
    }
}
