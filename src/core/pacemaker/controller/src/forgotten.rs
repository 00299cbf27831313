//! Resources that a restarted controller has forgotten.
//!
//! Its join deletes its node's history, and only probes keep the scheduler from starting the resources a second time elsewhere. So
//! the DC then overrides `enable-startup-probes=false`. The join also leaves an empty history for each resource that may be active,
//! which tells later DCs. If a transition does not probe such a resource, as with `resource-discovery=never`, the DC records a
//! failed probe. The scheduler then stops the resource first.

use crate::{
    Context,
    cib::{AS_DC, STATUS, descendants, elements_at, is_online, modify},
    executor::{Agent, REPEATED, status_for},
    node_entries::read_entry,
    peers::Entry,
    transition::is_probe,
};
use core_agents::{ExecStatus, ocf};
use core_history::Record;
use core_messages::cib::CallOptions;
use core_status::{operation_key, set_cluster_option, without_instance};
use core_types::Level;
use core_xml::{Document, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// XPath condition for a history whose last operation shows that the resource is inactive. Pending ones have the call id -1.
const IS_INACTIVE: &str = "not(lrm_rsc_op[@call-id='-1']) and lrm_rsc_op[not(../lrm_rsc_op/@call-id > @call-id)]\
                           [(@operation='stop' and @rc-code='0') or (@operation='monitor' and @interval='0' and \
                           (@rc-code='5' or @rc-code='6' or @rc-code='7'))]";

/// The resources whose elements stay when a node's history is deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Keep {
    /// Those that are locked to the node.
    Locked,
    /// Those, and the ones that may be active.
    Active,
}

/// The forgotten resources in the scheduler's input, by the id of their node and their own.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forgotten(BTreeMap<(String, String), (Entry, Agent)>);

/// Returns whether the scheduler cannot see from a history that its resource may be active: it is empty, or has only an operation
/// that is about to end the resource's role.
fn hides_state(cib: &Document, history: NodeId) -> bool {
    let is_ending = |entry| {
        cib.integer(entry, "call-id") == Some(-1)
            && matches!(cib.attribute(entry, "operation"), Some("stop" | "demote"))
    };
    cib.attribute(history, "shutdown-lock").is_none_or(|since| since == "0") && cib.elements(history).all(is_ending)
}

impl Forgotten {
    /// Finds the forgotten resources on online nodes. Skips those that are no longer configured: without its parameters, a
    /// resource cannot be stopped.
    fn read(cib: &Document) -> Forgotten {
        let mut all = BTreeMap::new();
        for state in elements_at(cib, &[STATUS]).filter(|state| is_online(cib, *state)) {
            let histories = descendants(cib, state, "lrm_resource").filter(|history| hides_state(cib, *history));
            all.extend(histories.filter_map(|history| {
                let node = read_entry(cib, state)?;
                Some(((node.id.clone(), cib.id(history)?.to_owned()), (node, Agent::of(cib, history)?)))
            }));
        }
        if !all.is_empty() {
            let tops = || elements_at(cib, &["configuration", "resources"]);
            let primitives = tops().flat_map(|top| descendants(cib, top, "primitive"));
            let primitives: BTreeSet<&str> = primitives.filter_map(|primitive| cib.id(primitive)).collect();
            let bundles = tops().filter(|top| cib.name(*top) == Some("bundle"));
            let bundles: Vec<String> = bundles.filter_map(|bundle| Some(format!("{}-", cib.id(bundle)?))).collect();
            all.retain(|(_, id), _| {
                primitives.contains(without_instance(id)) || bundles.iter().any(|prefix| id.starts_with(prefix))
            });
        }
        Forgotten(all)
    }

    /// Drops the resources that a transition probes.
    fn drop_probed(&mut self, graph: &Document) {
        if self.0.is_empty() {
            return;
        }
        for probe in descendants(graph, graph.root(), "rsc_op").filter(|action| is_probe(graph, *action)) {
            let resource = graph.child(probe, Some("primitive")).and_then(|resource| graph.id(resource));
            if let (Some(node), Some(resource)) = (graph.attribute(probe, "on_node_uuid"), resource) {
                self.0.remove(&(node.to_owned(), resource.to_owned()));
            }
        }
    }

    /// Looks for forgotten resources in the scheduler's input, and turns probes on there if there are any. The whole status may
    /// have been lost, so a restarted controller is reason enough.
    pub(crate) fn find_forgotten_resources(&mut self, cib: &mut Document, context: &Context) {
        *self = Forgotten::read(cib);
        let is_any_restarted = context.peers.iter().any(|peer| peer.is_restarted());
        if !context.options.has_probes && (is_any_restarted || !self.0.is_empty()) {
            set_cluster_option(cib, "enable-startup-probes", "true");
        }
    }

    /// Records a failed probe for each forgotten resource that a new transition does not probe. Returns whether there were any;
    /// the transition must not run then.
    pub(crate) fn record_unprobed_resources(&mut self, graph: &Document, context: &mut Context) -> bool {
        self.drop_probed(graph);
        let Forgotten(unprobed) = std::mem::take(self);
        for ((_, id), (node, agent)) in &unprobed {
            record_unknown_state(node, id, agent, context);
        }
        !unprobed.is_empty()
    }
}

/// Deletes a node's resource history and transient attributes in the CIB. [`former_history_path`] says
/// what stays.
pub(crate) fn delete_state(host: &str, keep: Keep, options: CallOptions, context: &mut Context) {
    let path = context.state_path(host);
    let all = format!("{}|{path}/transient_attributes", former_history_path(&path, keep, context));
    context.delete_from_cib(format!("all state for node {host}"), all, options);
}

/// Returns the XPath of the history that is no longer valid, in the `node_state` at the path `state`. `keep` says which
/// elements of resources stay.
pub(crate) fn former_history_path(state: &str, keep: Keep, context: &Context) -> String {
    let is_unlocked = context.options.locks_at_shutdown.then_some("not(@shutdown-lock != '0')");
    let conditions: Vec<&str> = is_unlocked.into_iter().chain((keep == Keep::Active).then_some(IS_INACTIVE)).collect();
    if conditions.is_empty() {
        return format!("{state}/lrm");
    }
    format!("{state}//lrm_rsc_op|{state}//lrm_resource[{}]", conditions.join(" and "))
}

/// Writes a failed probe into a node's history. It precedes all of the executor's results, and does not count as a failure.
fn record_unknown_state(node: &Entry, id: &str, agent: &Agent, context: &mut Context) {
    const REASON: &str = "State is unknown after a restart of the controller, and it is not probed";
    let key = operation_key(id, "monitor", 0);
    context.log(Level::Warning, "do_dc_join_ack", format!("Recording {key} on {} as failed: {REASON}", node.name));
    let (mut status, resource) = status_for(node, id, agent);
    let record = Record {
        rsc: id,
        task: "monitor",
        interval: 0,
        status: ExecStatus::Done,
        code: ocf::UNKNOWN_ERROR,
        expected_code: ocf::NOT_RUNNING,
        exit_reason: REASON,
        call: 0,
        time: context.now.epoch,
        parameters: None,
        origin: REPEATED,
        node: None,
        run: None,
    };
    record.write(&mut status, resource);
    context.write_cib(format!("the result of {key}"), modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
}
