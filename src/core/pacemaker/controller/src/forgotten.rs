//! Resources that a restarted controller has forgotten.
//!
//! Its join deletes its node's history, and only probes keep the scheduler from starting the resources a second time elsewhere. So
//! the DC then overrides `enable-startup-probes=false`. The join also leaves an empty history for each resource that may be active,
//! which tells later DCs. If a transition does not probe such a resource, as with `resource-discovery=never`, the DC records a
//! failed probe. The scheduler then stops the resource first.

use crate::{
    Controller,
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
}

impl Controller {
    /// Returns the XPath of the history that is no longer valid, in the `node_state` at the path `state`. The elements of locked
    /// resources stay, and with `keeps_active` those of resources that may be active.
    pub(crate) fn former_history_path(&self, state: &str, keeps_active: bool) -> String {
        let is_unlocked = self.options.locks_at_shutdown.then_some("not(@shutdown-lock != '0')");
        let conditions: Vec<&str> = is_unlocked.into_iter().chain(keeps_active.then_some(IS_INACTIVE)).collect();
        if conditions.is_empty() {
            return format!("{state}/lrm");
        }
        format!("{state}//lrm_rsc_op|{state}//lrm_resource[{}]", conditions.join(" and "))
    }

    /// Looks for forgotten resources in the scheduler's input, and turns probes on there if there are any. The whole status may
    /// have been lost, so a restarted controller is reason enough.
    pub(crate) fn find_forgotten_resources(&mut self, cib: &mut Document) {
        self.forgotten = Forgotten::read(cib);
        let is_any_restarted = self.peers.iter().any(|peer| peer.is_restarted);
        if !self.options.has_probes && (is_any_restarted || !self.forgotten.0.is_empty()) {
            set_cluster_option(cib, "enable-startup-probes", "true");
        }
    }

    /// Records a failed probe for each forgotten resource that a new transition does not probe. Returns whether there were any;
    /// the transition must not run then.
    pub(crate) fn record_unprobed_resources(&mut self, graph: &Document) -> bool {
        self.forgotten.drop_probed(graph);
        let Forgotten(unprobed) = std::mem::take(&mut self.forgotten);
        for ((_, id), (node, agent)) in &unprobed {
            self.record_unknown_state(node, id, agent);
        }
        !unprobed.is_empty()
    }

    /// Writes a failed probe into a node's history. It precedes all of the executor's results, and does not count as a failure.
    fn record_unknown_state(&mut self, node: &Entry, id: &str, agent: &Agent) {
        const REASON: &str = "State is unknown after a restart of the controller, and it is not probed";
        let key = operation_key(id, "monitor", 0);
        self.log(Level::Warning, "do_dc_join_ack", format!("Recording {key} on {} as failed: {REASON}", node.name));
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
            time: self.now.epoch,
            parameters: None,
            origin: REPEATED,
            run: None,
        };
        record.write(&mut status, resource);
        self.write_cib(format!("the result of {key}"), modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
    }
}
