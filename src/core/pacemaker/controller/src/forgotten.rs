//! Resources that a restarted controller has forgotten.
//!
//! Its join deletes its node's history, and probes normally find the resources again. With `enable-startup-probes=false` or
//! `resource-discovery=never` nothing does, and the scheduler would start them a second time elsewhere. The DC therefore records
//! a failed probe for each forgotten resource that the transition does not probe. The scheduler then stops it first.

use crate::{
    Controller,
    cib::{AS_DC, STATUS, descendants, elements_at, modify},
    executor::{Agent, REPEATED, status_for},
    node_entries::find_state,
    peers::Entry,
};
use core_agents::{ExecStatus, ocf};
use core_history::Record;
use core_messages::cib::CallOptions;
use core_status::{operation_key, without_instance};
use core_types::Level;
use core_xml::{Document, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// The resources that may have been active before a join, by the id of their node and their own.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forgotten(BTreeMap<u32, BTreeMap<String, Agent>>);

/// Returns whether the last operation in a resource's history leaves open that the resource is active.
fn may_be_active(history: &Document, resource: NodeId) -> bool {
    // a pending operation has the call id -1, and is the latest
    let call = |entry: &NodeId| history.integer(*entry, "call-id").unwrap_or(0).cast_unsigned();
    history.elements(resource).max_by_key(call).is_some_and(|last| {
        let number = |name| history.integer(last, name);
        let is_inactive = match history.attribute(last, "operation") {
            Some("stop") => number("rc-code") == Some(ocf::OK),
            Some("monitor") if number("interval") == Some(0) => {
                matches!(number("rc-code"), Some(ocf::NOT_RUNNING | ocf::NOT_INSTALLED | ocf::NOT_CONFIGURED))
            }
            _ => false,
        };
        !is_inactive
    })
}

impl Forgotten {
    /// Adds the resources that may be active according to the history that a node had before its join.
    pub(crate) fn add(&mut self, node: u32, history: &Document) {
        let active =
            descendants(history, history.root(), "lrm_resource").filter(|resource| may_be_active(history, *resource));
        let with_agent = |resource| Some((history.id(resource)?.to_owned(), Agent::of(history, resource)?));
        self.0.entry(node).or_default().extend(active.filter_map(with_agent));
    }

    /// Drops the resources that have a history in the scheduler's input, and those that are no longer configured: without its
    /// parameters, a resource cannot be stopped.
    pub(crate) fn drop_known(&mut self, cib: &Document) {
        if self.0.is_empty() {
            return;
        }
        let tops = || elements_at(cib, &["configuration", "resources"]);
        let primitives = tops().flat_map(|top| descendants(cib, top, "primitive"));
        let primitives: BTreeSet<&str> = primitives.filter_map(|primitive| cib.id(primitive)).collect();
        let bundles = tops().filter(|top| cib.name(*top) == Some("bundle"));
        let bundles: Vec<String> = bundles.filter_map(|bundle| Some(format!("{}-", cib.id(bundle)?))).collect();
        let is_configured =
            |id: &str| primitives.contains(without_instance(id)) || bundles.iter().any(|prefix| id.starts_with(prefix));
        for (node, resources) in &mut self.0 {
            let recorded = find_state(cib, *node).into_iter().flat_map(|state| descendants(cib, state, "lrm_resource"));
            let recorded: BTreeSet<&str> = recorded.filter_map(|resource| cib.id(resource)).collect();
            resources.retain(|id, _| is_configured(id) && !recorded.contains(id.as_str()));
        }
        self.0.retain(|_, resources| !resources.is_empty());
    }

    /// Removes all resources. Returns those that a transition does not probe.
    fn take_unprobed(&mut self, graph: &Document) -> BTreeMap<u32, BTreeMap<String, Agent>> {
        let mut all = std::mem::take(&mut self.0);
        if all.is_empty() {
            return all;
        }
        for action in descendants(graph, graph.root(), "rsc_op") {
            let Some(id) = graph.child(action, Some("primitive")).and_then(|resource| graph.id(resource)) else {
                continue;
            };
            let node = graph.attribute(action, "on_node_uuid").and_then(|node| all.get_mut(&node.parse().ok()?));
            // the key of an instance has its number
            let is_probe = graph.attribute(action, "operation_key").is_some_and(|key| key.ends_with("_monitor_0"));
            if let Some(resources) = node.filter(|_| is_probe) {
                resources.remove(id);
            }
        }
        all
    }
}

impl Controller {
    /// Records a failed probe for each forgotten resource that a new transition does not probe. Returns whether there were any;
    /// the transition must not run then.
    pub(crate) fn record_unprobed_resources(&mut self, graph: &Document) -> bool {
        let mut has_recorded = false;
        for (node, resources) in self.forgotten.take_unprobed(graph) {
            let Some(node) = self.peers.get(node).filter(|peer| peer.is_active()).map(Entry::of) else { continue };
            for (id, agent) in resources {
                self.record_unknown_state(&node, &id, &agent);
                has_recorded = true;
            }
        }
        has_recorded
    }

    /// Writes a failed probe into a node's history. It precedes all of the executor's results, and does not count as a failure.
    fn record_unknown_state(&mut self, node: &Entry, id: &str, agent: &Agent) {
        const REASON: &str = "State is unknown after a restart of the controller, and probes are off";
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
