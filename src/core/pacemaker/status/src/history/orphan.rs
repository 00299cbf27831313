//! Finds the resource of a history entry, or creates one for what is not configured any more.

use crate::config::{create_generated, create_instance, link_remote_node};
use crate::{Definition, Intent, NodeIndex, RscFlags, RscId, Status, without_instance};
use core_cib_model::values::INFINITY;
use core_xml::Element;
use std::collections::BTreeMap;

/// Links an orphaned connection with the container of its guest, if a history names both.
pub(super) fn link_filler(status: &mut Status, history: Element) {
    let find = |name| status.resources.find(status.input.cib.attribute(history, name)?);
    let (Some(container), Some(rsc)) = (find("container"), find("id")) else { return };
    if status[rsc].is(RscFlags::ORPHAN_IN_CONTAINER) && status[rsc].container.is_none() {
        status[rsc].container = Some(container);
        status[container].fillers.push(rsc);
    }
}

/// Returns the primitive that a name in a node's history refers to. For an anonymous
/// clone, selects or creates an instance regardless of the name's number. Records the name if it differs from the
/// id.
pub(super) fn find_recorded_resource(status: &mut Status, node: NodeIndex, name: &str) -> Option<RscId> {
    let base = without_instance(name);
    let mut found = match status.resources.find(name) {
        Some(found) if !status[found].is_primitive() => return None,
        Some(found) => found,
        None => status.resources.find(&format!("{base}:0")).filter(|found| !status[*found].is(RscFlags::UNIQUE))?,
    };
    let clone = status.resources.top_level(found);
    if status[clone].is_anonymous_clone() {
        found = match status[clone].parent {
            Some(bundle) => {
                let replicas = &status[bundle].bundle()?.replicas;
                replicas.iter().find(|replica| replica.node == Some(node))?.child?
            }
            None => find_anonymous_instance(status, node, clone, base)?,
        };
    }
    let resource = &status[found];
    let is_name = |known: &str| known.eq_ignore_ascii_case(name);
    if !is_name(&resource.id) && !resource.history_name.as_deref().is_some_and(is_name) {
        status.resources.set_history_name(found, Some(name));
    }
    Some(found)
}

/// Returns the primitive `id` in the clone instance to which a node's history is assigned. Prefers an instance that is active on the node, then the first inactive one.
/// Otherwise creates an orphaned instance.
fn find_anonymous_instance(status: &mut Status, node: NodeIndex, clone: RscId, id: &str) -> Option<RscId> {
    if !status.count_steps(clone, 5 * status[clone].children.len()) {
        return None;
    }
    let resources = &status.resources;
    let at = |place: Option<NodeIndex>| {
        let instances = status[clone].children.iter().copied();
        instances.filter(move |instance| resources.first_location(*instance) == place)
    };
    let part_of = |instance: RscId| resources.find_in_instance(instance, id);
    let is_free = |part: &RscId| status[*part].pending.as_ref().is_none_or(|(_, pending)| *pending == node);
    let here: Vec<RscId> = at(Some(node)).filter_map(part_of).collect();
    let found = if here.is_empty() {
        at(None).filter(|instance| !status[*instance].is(RscFlags::BLOCKED)).filter_map(part_of).find(is_free)
    } else {
        // if the part is active here already, the history is that of a second copy
        here.into_iter().find(|part| status[*part].running_on.is_empty())
    };
    let runs_everywhere = status[clone].clone_kind().is_some_and(|kind| kind.max as usize == status.nodes.count());
    let is_lost = !status[node].online || status[node].is_unclean();
    let is_usable = |part: &RscId| {
        status[*part].is(RscFlags::NEEDS_FENCING) || !is_lost || status.is_guest(node) || runs_everywhere
    };
    if let Some(found) = found.filter(is_usable) {
        return Some(found);
    }
    let orphan = create_instance(status, clone)?;
    status.resources.find_in_instance(orphan, id)
}

/// Creates a resource that is only known from the history. It is banned from all
/// nodes with `stop-orphan-resources`, and otherwise unmanaged. An orphaned connection gets a node that is shutting
/// down.
pub(super) fn create_orphan(status: &mut Status, id: &str, element: Element) -> Option<RscId> {
    let input = status.input.clone();
    let field = |name| input.cib.attribute(element, name).map(str::to_owned);
    let attributes = input.cib.attributes(element);
    let definition = Definition {
        class: field("class"),
        provider: field("provider"),
        agent: field("type"),
        recorded: attributes.map(|pair| (pair.name().to_owned(), pair.value().to_owned())).collect::<BTreeMap<_, _>>(),
        ..Definition::default()
    };
    add_orphan(status, id, definition, field("container").is_some())
}

/// Creates the connection to a remote node as an orphan, although no history has it.
pub(super) fn create_orphaned_connection(status: &mut Status, node: &str) -> Option<RscId> {
    let recorded = [("id", node), ("class", "ocf"), ("provider", "pacemaker"), ("type", "remote")];
    let recorded = BTreeMap::from(recorded.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let field = |name: &str| recorded.get(name).cloned();
    let definition = Definition {
        class: field("class"),
        provider: field("provider"),
        agent: field("type"),
        ..Definition::default()
    };
    add_orphan(status, node, Definition { recorded, ..definition }, false)
}

fn add_orphan(status: &mut Status, id: &str, definition: Definition, is_filler: bool) -> Option<RscId> {
    let rsc = create_generated(status, None, id.to_owned(), "primitive", definition, None)?;
    if status[rsc].is_connection {
        let node = status.nodes.find_or_add_remote(id);
        link_remote_node(status, rsc);
        if let Some(node) = node {
            status[node].intent = Intent::Leave;
        }
    }
    status[rsc].flags |= RscFlags::ORPHAN;
    status[rsc].flags.set(RscFlags::ORPHAN_IN_CONTAINER, is_filler);
    status.resources.add_outermost(rsc);
    if status.options.stop_orphans {
        status.add_location(rsc, None, -INFINITY);
    } else {
        status[rsc].flags.remove(RscFlags::MANAGED);
    }
    Some(rsc)
}
