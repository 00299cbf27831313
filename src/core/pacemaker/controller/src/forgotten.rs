//! Resources whose state is not known: a restarted controller has forgotten them, or the owner of a remote node's connection was lost
//! during an operation there.
//!
//! A restarted controller's join deletes its node's history, and only probes keep the scheduler from starting the resources a second time elsewhere. So
//! the DC then overrides `enable-startup-probes=false`. The join also leaves an empty history for each resource that may be active,
//! which later DCs see. If a transition does not probe such a resource, as with `resource-discovery=never` or on a node that has
//! stopped meanwhile, the DC records a failed probe. The scheduler then stops the resource first, or has the node fenced.
//!
//! A forgotten resource may have migrated away. If resources can migrate, it is therefore probed on the other members first.
//! A remote node may have no connection at that time, so the join also empties the history of a migration's remote target.

use crate::{
    cib::{AS_DC, NODE_STATES, STATUS, descendants, elements_at, is_online, modify, task_of},
    context::Context,
    executor::{is_last_failure, status_for},
    graph::{add_inputs, is_probe, resource_of},
    in_flight::InFlight,
    node_entries::{is_remote, read_entry},
    operation::Agent,
    peers::Entry,
};
use core_agents::{ExecStatus, ocf};
use core_messages::cib::CallOptions;
use core_status::{Task, operation_key, without_instance};
use core_transition::history::{REPEATED, Record};
use core_types::Level;
use core_xml::{Document, Element, XPath};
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

/// A forgotten resource on a node.
#[derive(Clone, Debug)]
struct Unknown {
    node: Entry,
    agent: Agent,
}

/// The forgotten resources in the scheduler's input, by the id of their node and their own.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forgotten(BTreeMap<(String, String), Unknown>);

/// Returns whether a history has no result, or if on a remote node the entry of an operation under way has replaced its last
/// one. On a member, the join has removed such entries.
fn is_unknown(cib: &Document, state: Element, history: Element) -> bool {
    let is_pending = |entry| {
        cib.integer(entry, "op-status") == Some(ExecStatus::Pending as i32) && cib.integer(entry, "interval") == Some(0)
    };
    let is_empty =
        cib.child(history, None).is_none() && cib.attribute(history, "shutdown-lock").is_none_or(|since| since == "0");
    is_empty || (is_remote(cib, state) && cib.elements(history).any(is_pending))
}

/// Returns whether the last entry of a history shows its resource as inactive, as [`IS_INACTIVE`] does.
fn is_inactive(cib: &Document, history: Element) -> bool {
    cib.elements(history).max_by_key(|entry| cib.integer(*entry, "call-id")).is_some_and(|entry| {
        let result = (task_of(cib, entry), cib.integer(entry, "rc-code"));
        matches!(result, (Some(Task::Stop), Some(ocf::OK)) | (Some(Task::Monitor), Some(ocf::NOT_RUNNING)))
    })
}

/// Returns whether no operation in a history is later than its last failure.
fn ends_with_failure(cib: &Document, history: Element) -> bool {
    let is_failure = |entry: Element| cib.id(entry).is_some_and(is_last_failure);
    cib.elements(history)
        .max_by_key(|entry| (cib.integer(*entry, "call-id"), is_failure(*entry)))
        .is_some_and(is_failure)
}

/// Returns the histories on the nodes that the scheduler trusts, each with its node's state: online ones, and members that have
/// stopped.
fn histories(cib: &Document) -> impl Iterator<Item = (Element, Element)> {
    let is_trusted = |state: &Element| is_online(cib, *state) || cib.attribute(*state, "expected") == Some("down");
    let states = elements_at(cib, &[STATUS]).filter(is_trusted);
    states.flat_map(|state| descendants(cib, state, "lrm_resource").map(move |history| (state, history)))
}

impl Forgotten {
    /// Finds the forgotten resources. Skips those that are no longer configured: without its parameters, a
    /// resource cannot be stopped.
    pub(crate) fn read(cib: &Document) -> Forgotten {
        let unknown = histories(cib).filter(|(state, history)| is_unknown(cib, *state, *history));
        let unknown = unknown.filter_map(|(state, history)| {
            let (node, agent) = (read_entry(cib, state)?, Agent::of(cib, history)?);
            Some(((node.id.clone(), cib.id(history)?.to_owned()), Unknown { node, agent }))
        });
        let mut all: BTreeMap<_, _> = unknown.collect();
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

    /// Returns whether the plan needs probes. The whole status may have been lost, so a restarted controller is reason enough.
    pub(crate) fn need_probes(&self, context: &Context) -> bool {
        !self.0.is_empty() || context.peers.iter().any(|peer| peer.is_restarted())
    }

    /// Removes the histories from the scheduler's input that would keep it from probing the forgotten resources. Those with an
    /// operation in flight need no probe, because its result shows their state.
    pub(crate) fn remove_histories(&mut self, cib: &mut Document, in_flight: &InFlight, context: &mut Context) {
        self.0.retain(|(_, id), unknown| !in_flight.has(&unknown.node.name, id));
        if self.0.is_empty() {
            return;
        }
        let can_migrate =
            descendants(cib, cib.root(), "nvpair").any(|pair| cib.attribute(pair, "name") == Some("allow-migrate"));
        let moved: BTreeSet<&str> = self.0.keys().filter(|_| can_migrate).map(|(_, id)| id.as_str()).collect();
        let is_outdated = |(state, history): &(Element, Element)| {
            let [node, id] = [*state, *history].map(|element| cib.id(element).unwrap_or_default());
            self.0.contains_key(&(node.to_owned(), id.to_owned())) || (moved.contains(id) && is_inactive(cib, *history))
        };
        for (state, history) in histories(cib).filter(is_outdated).collect::<Vec<_>>() {
            // the probe will replace the stop that has ended a migration, which would then seem to be under way
            if cib.elements(history).any(|entry| task_of(cib, entry) == Some(Task::MigrateTo)) {
                let [node, id] = [cib.attribute(state, "uname"), cib.id(history)].map(Option::unwrap_or_default);
                let path = format!("{}/lrm_rsc_op[@operation='migrate_to']", context.history_path(node, id));
                context.delete_from_cib(format!("a former migration of {id}"), path, AS_DC);
            }
            cib.elements(history).collect::<Vec<_>>().into_iter().for_each(|entry| cib.remove(entry));
        }
    }

    /// Returns the ids of the resources whose state the scheduler does not know: the forgotten ones, and those that have just failed
    /// on a remote node without a connection. It overlooks a failure on a node that it may yet have to fence.
    pub(crate) fn unsettled<'a>(&'a self, cib: &'a Document) -> impl Iterator<Item = &'a str> {
        let is_connected = |state| {
            let mut connections = histories(cib).filter(|(_, history)| cib.id(*history) == cib.id(state));
            connections.any(|(_, history)| cib.child(history, None).is_some() && !is_inactive(cib, history))
        };
        let failed = histories(cib).filter(move |(state, history)| {
            is_remote(cib, *state) && ends_with_failure(cib, *history) && !is_connected(*state)
        });
        self.0.keys().map(|(_, id)| id.as_str()).chain(failed.filter_map(|(_, history)| cib.id(history)))
    }

    /// Makes the probe of each forgotten resource wait for its probes on the other members: after it, nothing would show a
    /// migration. Records a failed probe for those that the transition does not probe. Returns whether there were any; the
    /// transition must not run then.
    pub(crate) fn ensure_probes(mut self, graph: &mut Document, context: &mut Context) -> bool {
        if self.0.is_empty() {
            return false;
        }
        let (mut last, mut first) = (Vec::new(), BTreeMap::<String, Vec<String>>::new());
        for probe in descendants(graph, graph.root(), "rsc_op").filter(|action| is_probe(graph, *action)) {
            let Some(resource) = resource_of(graph, probe) else { continue };
            let node = graph.attribute(probe, "on_node_uuid").unwrap_or_default();
            if self.0.remove(&(node.to_owned(), resource.to_owned())).is_some() {
                last.push((probe, resource.to_owned()));
            } else if graph.attribute(probe, "router_node").is_none() {
                first.entry(resource.to_owned()).or_default().extend(graph.id(probe).map(str::to_owned));
            }
        }
        for (probe, resource) in last {
            add_inputs(graph, probe, first.get(&resource).map_or(&[], Vec::as_slice));
        }
        for ((_, id), Unknown { node, agent }) in &self.0 {
            record_unknown_state(node, id, agent, context);
        }
        !self.0.is_empty()
    }
}

/// Keeps the failures of monitors from expiring in the scheduler's input if they are not recovered and have no fail count. The
/// scheduler would take their resources for healthy, and the executor reports only changes.
pub(crate) fn renew_uncounted_failures(cib: &mut Document, context: &Context) {
    let time_of = |cib: &Document, entry| {
        cib.attribute(entry, "last-rc-change").and_then(|time| time.parse().ok()).unwrap_or(0_i64)
    };
    let find = |(state, history): (Element, Element)| {
        let order = |entry: &Element| (cib.integer(*entry, "call-id"), time_of(cib, *entry));
        let last = cib.elements(history).max_by_key(order).filter(|last| cib.id(*last).is_some_and(is_last_failure))?;
        let interval = cib.integer(last, "interval").filter(|interval| *interval > 0)?;
        let count = format!("fail-count-{}#monitor_{interval}", without_instance(cib.id(history)?));
        descendants(cib, state, "nvpair").all(|pair| cib.attribute(pair, "name") != Some(&count)).then_some(last)
    };
    for failure in histories(cib).filter_map(find).collect::<Vec<_>>() {
        let time = time_of(cib, failure).max(context.now.epoch);
        cib.set_attribute(failure, "last-rc-change", &time.to_string());
    }
}

/// Deletes a node's resource history and transient attributes in the CIB. [`former_history_path`] says what stays.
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

/// Returns the XPath of the results that show a resource as inactive on a remote node, although its last operation on the member
/// `source` is a migration to there.
pub(crate) fn arrivals_path(source: &Entry) -> String {
    const HISTORY: &str = "lrm/lrm_resources/lrm_resource";
    const DEPARTURE: &str =
        "lrm_rsc_op[@operation='migrate_to'][@call-id='-1' or not(../lrm_rsc_op/@call-id > @call-id)]";
    let left = format!("{NODE_STATES}[@id={}]/{HISTORY}[{DEPARTURE}]", XPath::literal(&source.id));
    let targets = format!("node_state[@remote_node='true'][@uname={left}/{DEPARTURE}/@migrate_target]");
    format!("/cib/status[{left}]/{targets}/{HISTORY}[@id={left}/@id][{IS_INACTIVE}]/lrm_rsc_op")
}

/// Writes a failed probe into a node's history. It precedes all of the executor's results, and does not count as a failure.
fn record_unknown_state(node: &Entry, id: &str, agent: &Agent, context: &mut Context) {
    const REASON: &str = "State is unknown after a restart of the controller, and it is not probed";
    let key = operation_key(id, Task::Monitor.name(), 0);
    context.log(Level::Warning, "do_dc_join_ack", format!("Recording {key} on {} as failed: {REASON}", node.name));
    let (mut status, resource) = status_for(node, id, agent);
    let record = Record {
        rsc: id,
        task: Task::Monitor.name(),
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
