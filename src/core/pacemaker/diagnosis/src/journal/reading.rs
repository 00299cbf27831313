//! What the recorder reads from a CIB and its patchsets, apart from events.

use super::{Fact, Level, Millis, Operation, Place, events::node_name, fact::shorten, reasons::primitives_named};
use core_cib_model::{
    patchset::{self, Change, ChangeKind, NodePart},
    status::{Join, NodeState, names},
};
use core_status::{Role, RscFlags, Status, Task, without_instance};
use core_xml::{Document, Element};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of ids in the fact of a changed configuration.
const IDS_MAX: usize = 5;

/// Returns whether a patchset changes whether a node takes part in the cluster.
pub(super) fn changes_membership(patchset: &Document) -> bool {
    let membership = [names::IN_CCM, names::CRMD, names::EXPECTED, names::NODE_FENCED];
    Change::all_in(patchset, patchset.root()).any(|change| change.modifies_any(&membership))
}

/// Returns whether a patchset can make the CIB unlike the one that the DC has just planned on.
pub(super) fn disturbs_plan(patchset: &Document) -> bool {
    let mut changes = Change::all_in(patchset, patchset.root());
    changes.any(|change| change.kind == ChangeKind::Delete || is_in_configuration(change))
        || changes_membership(patchset)
}

fn is_in_configuration(change: Change<'_>) -> bool {
    change.place() == patchset::Place::Configuration
}

/// Returns the fact of a change of the configuration. It has ids and the names of nodes, but no values.
pub(super) fn describe_change(patchset: &Document, cib: &Document) -> Fact {
    let mut ids = BTreeSet::new();
    for change in Change::all_in(patchset, patchset.root()).filter(|change| is_in_configuration(*change)) {
        let outermost = change.path.split("[@id='").nth(1).and_then(|rest| rest.split('\'').next());
        ids.extend(outermost.or_else(|| patchset.id(change.result()?)).map(|id| shorten(node_name(cib, id))));
    }
    Fact::Configuration(ids.into_iter().take(IDS_MAX).collect())
}

/// Returns the instances that the scheduler calls active, each with its level if it is known to work.
pub(super) fn active_instances(status: &Status) -> BTreeMap<Place, Option<Level>> {
    let mut found = BTreeMap::new();
    for rsc in status.resources.ids().filter(|rsc| status[*rsc].is_primitive()) {
        let own = &status[rsc];
        let level = if own.role == Role::Promoted { Level::Promoted } else { Level::Started };
        let is_acting = own.pending.as_ref().is_some_and(|(task, _)| *task != Task::Monitor);
        for node in own.running_on.iter().map(|node| &status[*node]) {
            // a node that stops in maintenance leaves its resources running
            let is_trusted = !node.is_unclean() && ((node.online && !node.pending) || !own.is(RscFlags::MANAGED));
            let place = Place { resource: status.resources.printable_id(rsc).to_owned(), node: node.name.clone() };
            found.insert(place, (is_trusted && !own.is(RscFlags::FAILED) && !is_acting).then_some(level));
        }
    }
    found
}

/// Returns whether a CIB has a remote node or a guest with a name.
pub(super) fn is_remote(cib: &Document, name: &str) -> bool {
    cib.with_id(name).iter().any(|element| cib.attribute(*element, "type") == Some("remote"))
}

/// Returns whether a node is recorded as out of the cluster, or as fenced.
pub(super) fn is_recorded_down(cib: &Document, id: &str) -> bool {
    cib.with_id(id).iter().filter_map(|element| NodeState::of(cib, *element)).any(|state| {
        let has_stopped = state.join() == Some(Join::Down) && state.expected() == Some(Join::Down);
        state.is_member() == Some(false) || has_stopped || state.is_fenced()
    })
}

/// Returns whether a resource is configured. The cluster adds the parts of bundles and the connections of guests by itself.
pub(super) fn is_configured(cib: &Document, name: &str) -> bool {
    let is_implied_by = |element| match cib.name(element) {
        Some("bundle") => cib.id(element).is_some_and(|id| name.starts_with(id)),
        _ => cib.attribute(element, "name") == Some("remote-node") && cib.attribute(element, "value") == Some(name),
    };
    cib.with_id(without_instance(name)).iter().any(|element| cib.is_named(*element, "primitive"))
        || configuration(cib).any(is_implied_by)
}

fn configuration(cib: &Document) -> impl Iterator<Item = Element> {
    cib.child(cib.root(), Some("configuration")).into_iter().flat_map(|section| cib.walk(section).nodes())
}

/// Returns whether any operation has `on-fail=fence`.
pub(super) fn fences_after_failures(cib: &Document) -> bool {
    configuration(cib)
        .any(|element| ["on-fail", "value"].iter().any(|name| cib.attribute(element, name) == Some("fence")))
}

/// Returns whether a patchset changes more than the CIB's version and the histories of resources.
pub(super) fn changes_more_than_results(patchset: &Document) -> bool {
    let mut changes = Change::all_in(patchset, patchset.root());
    changes.any(|change| change.path != "/cib" && !change.place().part().is_some_and(NodePart::is_in_history))
}

/// Returns the configured timeout of an operation.
pub(super) fn timeout_of(status: &Status, operation: &Operation) -> Option<Millis> {
    let rsc = primitives_named(status, &operation.resource).next()?;
    let settings = status.operations(rsc).settings(operation.task.name(), operation.interval, &operation.task);
    u32::try_from(settings.timeout().as_millis()).ok().map(Millis::from)
}

/// Returns whether a resource is a primitive that may only run on one node at a time.
pub(super) fn is_single(cib: &Document, name: &str) -> bool {
    let primitive = cib.with_id(name).iter().copied().find(|element| cib.is_named(*element, "primitive"));
    let mut owners = std::iter::successors(primitive, |element| cib.parent(*element));
    primitive.is_some() && !owners.any(|owner| matches!(cib.name(owner), Some("clone" | "master" | "bundle")))
}

/// Returns whether only one instance of a resource may have a level.
pub(super) fn is_exclusive(status: &Status, name: &str, level: Level) -> bool {
    primitives_named(status, name).all(|rsc| {
        let top = &status[status.resources.top_level(rsc)];
        top.clone_kind().map_or(!top.has_instances(), |kind| level == Level::Promoted && kind.promoted_max <= 1)
    })
}

/// Returns the nodes on which a resource is known to be active. During a live migration there are none.
pub(super) fn active_nodes(status: &Status, name: &str) -> Vec<String> {
    let settled = primitives_named(status, name).filter(|rsc| status[*rsc].partial_migration.is_none());
    let nodes = settled.flat_map(|rsc| &status[rsc].running_on).map(|node| &status[*node]);
    nodes.filter(|node| node.online).map(|node| node.name.clone()).collect()
}
