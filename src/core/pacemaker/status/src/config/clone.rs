//! Clones and their instances.

use super::create_configured;
use crate::{CloneKind, Kind, RscFlags, RscId, Status};
use core_cib_model::{meta, rules::limits::INSTANCES_MAX, values::Key};
use core_types::Level;
use core_xml::Element;

/// Reads a clone's options and creates its instances.
pub(super) fn read_clone(status: &mut Status, clone: RscId, element: Element) -> Option<()> {
    let input = status.input.clone();
    let cib = &input.cib;
    let is_content = |child: &Element| matches!(cib.name(*child), Some("primitive" | "group"));
    // a bundle's clone is made from the primitive alone
    let child = if is_content(&element) { element } else { cib.elements(element).find(is_content)? };
    create_instances(status, clone, child)
}

/// Reads a clone's limits and creates `clone-max` instances of the element `child`, at least one. Sets the default
/// stickiness to 1.
fn create_instances(status: &mut Status, clone: RscId, child: Element) -> Option<()> {
    let node_count = u32::try_from(status.nodes.count()).unwrap_or(u32::MAX);
    let is_unique = status[clone].is(RscFlags::UNIQUE);
    let is_promotable = status[clone].is(RscFlags::PROMOTABLE);
    let count = |key: Key<Option<u32>>| status.resources.meta(clone, key);
    let limit =
        |keys: [Key<Option<u32>>; 2]| if is_promotable { keys.into_iter().find_map(count).unwrap_or(1) } else { 0 };
    let kind = CloneKind {
        max: count(meta::CLONE_MAX).unwrap_or(node_count.max(1)).min(INSTANCES_MAX),
        node_max: count(meta::CLONE_NODE_MAX).unwrap_or(1).min(if is_unique { u32::MAX } else { 1 }),
        promoted_max: limit(meta::PROMOTED_MAX),
        promoted_node_max: limit(meta::PROMOTED_NODE_MAX),
        is_ordered: status.resources.meta(clone, meta::CLONE_ORDERED),
        created: 0,
        child,
    };
    status[clone].kind = Kind::Clone(kind);
    let meta = &mut status.resources.definition_mut(clone).meta;
    meta.entry("resource-stickiness".to_owned()).or_insert_with(|| "1".to_owned());
    meta.entry("globally-unique".to_owned()).or_insert_with(|| is_unique.to_string());
    if is_promotable {
        meta.insert("promotable".to_owned(), "true".to_owned());
    }
    create_instance(status, clone)?;
    while status[clone].clone_kind().is_some_and(|kind| kind.created < kind.max) {
        create_instance(status, clone)?;
    }
    Some(())
}

/// Creates the next instance of a clone. Instances beyond the maximum are orphans.
pub(crate) fn create_instance(status: &mut Status, clone: RscId) -> Option<RscId> {
    let kind = status[clone].clone_kind()?.clone();
    let instance = create_configured(status, kind.child, Some(clone), Some(kind.created))?;
    if let Kind::Clone(kind) = &mut status[clone].kind {
        kind.created += 1;
    }
    status[clone].children.push(instance);
    if kind.created >= kind.max {
        for rsc in status.resources.tree(instance) {
            status[rsc].flags |= RscFlags::ORPHAN;
        }
    }
    Some(instance)
}

/// Makes a unique clone anonymous, because the agent class of `instance` does not support unique clones. Limits it to one instance per node and reports a warning.
pub(super) fn make_anonymous(status: &mut Status, clone: RscId, instance: RscId) {
    let (clone_id, id) = (&status[clone].id, &status[instance].id);
    let class = status.resources.definition(instance).class.as_deref().unwrap_or_default();
    let text = format!(
        "Ignoring globally-unique for {clone_id} because {class} resources such as {id} can be used only as anonymous clones"
    );
    status.log.report(Level::Warning, "pe__force_anon", text);
    let node_count = u32::try_from(status.nodes.count()).unwrap_or(u32::MAX);
    if let Kind::Clone(kind) = &mut status[clone].kind {
        kind.node_max = 1;
        kind.max = kind.max.min(node_count);
    }
    let mut rscs = status.resources.tree(clone);
    rscs.push(instance);
    for rsc in rscs {
        status[rsc].flags.remove(RscFlags::UNIQUE);
    }
}
