//! Fills resources.

use super::node::{node_table, with_own_score, with_score};
use super::{Resource, Slot, Source, methods, utilization_table};
use crate::attributes::{add_instance_meta, cached_parameters, clone_max};
use crate::flags;
use capi_ffi::pacemaker::{OwnedTable, OwnedText};
use capi_scheduling::{OwnedXml, ParameterCache};
use core_cib_model::{rules::referenced, values::to_millis};
use core_status::{Kind, RscId, Status};
use std::ffi::{c_int, c_uint};
use std::ptr::{NonNull, null_mut};
use sys_xml::node::{self, XmlNode};

/// The elements of a resource.
struct Elements {
    /// The definition, with the template.
    whole: *mut XmlNode,
    /// Null, or `whole` if that is not in the input.
    own: OwnedXml,
    /// The definition without the template. Null if there is no template.
    original: *mut XmlNode,
    /// Null or the list of operations.
    operations: *mut XmlNode,
}

impl Elements {
    /// Finds the elements in the input. Creates them for an instance, for a resource with a template, and for one that the cluster
    /// adds itself.
    fn of(source: Source<'_>, rsc: RscId) -> Elements {
        let status = &source.snapshot.status;
        let (cib, element) = (&status.input.cib, status.resources.definition(rsc).source);
        let with_template = element.filter(|element| cib.attribute(*element, "template").is_some());
        if let Some(element) = element.filter(|_| with_template.is_none() && status[rsc].instance.is_none()) {
            let operations = cib.child(element, Some("operations")).and_then(|list| referenced(cib, list));
            let (whole, operations) = (source.xml(Some(element)), source.xml(operations));
            return Elements { whole, own: OwnedXml::default(), original: null_mut(), operations };
        }
        let document = status.element_of(rsc);
        let own = OwnedXml::new(&document);
        let list = document.child(document.root(), Some("operations"));
        let operations = match list.and_then(|list| document.attribute(list, "id-ref")) {
            Some(id) => source.xml(cib.with_id(id).iter().copied().find(|list| cib.is_named(*list, "operations"))),
            // SAFETY: null or a new element
            None => unsafe { node::child(own.as_ptr(), Some("operations")) }.map_or(null_mut(), NonNull::as_ptr),
        };
        Elements { whole: own.as_ptr(), own, original: source.xml(with_template), operations }
    }
}

/// Creates the table of a resource's meta-attributes.
fn meta_table(status: &Status, rsc: RscId) -> OwnedTable {
    let shared = &status.resources.definition(rsc).meta;
    if status[rsc].instance.is_none() {
        return OwnedTable::with_pairs(shared);
    }
    let mut meta = shared.clone();
    add_instance_meta(&mut meta, status[rsc].instance, clone_max(status, rsc));
    if let Some(address) = status.resources.external_address(rsc) {
        meta.entry("external-ip".to_owned()).or_insert_with(|| address.to_owned());
    }
    OwnedTable::with_pairs(&meta)
}

/// Converts a kind to an `enum pe_obj_types`.
fn variant_of(kind: &Kind) -> u8 {
    match kind {
        Kind::Primitive => 0,
        Kind::Group(_) => 1,
        Kind::Clone(_) => 2,
        Kind::Bundle(_) => 3,
    }
}

/// Fills a resource.
///
/// # Safety
/// Its structure is empty, and all nodes are filled.
pub(super) unsafe fn fill(source: Source<'_>, id: RscId) {
    let (snapshot, status) = (source.snapshot, &source.snapshot.status);
    let (rsc, elements) = (&status[id], Elements::of(source, id));
    let known = rsc.known_on.iter().map(|node| with_own_score(snapshot, *node));
    let allowed = rsc.allowed.iter().map(|(node, entry)| with_score(snapshot, node, *entry));
    // SAFETY: all nodes are filled, and a snapshot frees its resources before them
    let (known_on, allowed_nodes) = unsafe { (node_table(known), node_table(allowed)) };
    let public = Resource {
        id: OwnedText::new(&rsc.id),
        clone_name: rsc.history_name.as_deref().map_or_default(OwnedText::new),
        xml: elements.whole,
        orig_xml: elements.original,
        ops_xml: elements.operations,
        cluster: source.set,
        parent: snapshot.resource(rsc.parent),
        variant: variant_of(&rsc.kind).into(),
        private: std::ptr::from_ref(snapshot).cast_mut().cast(),
        fns: methods::of_variant(variant_of(&rsc.kind)),
        cmds: null_mut(),
        recovery_type: rsc.recovery as c_uint,
        restart_type: (!rsc.restarts_with_optional).into(),
        priority: rsc.priority,
        stickiness: rsc.stickiness,
        sort_index: 0,
        failure_timeout: rsc.failure_timeout.unwrap_or_default().as_secs().try_into().unwrap_or(c_int::MAX),
        migration_threshold: rsc.migration_threshold,
        remote_reconnect_ms: rsc.reconnect_interval.map_or(0, to_millis),
        pending_task: rsc.pending.as_ref().map_or_default(|(task, _)| OwnedText::new(task.name())),
        flags: flags::of_resource(status, id),
        is_remote_node: rsc.is_connection.into(),
        exclusive_discover: rsc.exclusive_discovery.into(),
        internal: [null_mut(); 5],
        allocated_to: null_mut(),
        partial_migration_target: snapshot.node(rsc.partial_migration.map(|(_, target)| target)),
        partial_migration_source: snapshot.node(rsc.partial_migration.map(|(source, _)| source)),
        running_on: snapshot.node_list(&rsc.running_on),
        known_on,
        allowed_nodes,
        role: rsc.role as c_uint,
        next_role: rsc.next_role as c_uint,
        meta: meta_table(status, id),
        parameters: null_mut(),
        utilization: utilization_table(&status.resources.definition(id).utilization),
        children: snapshot.resource_list(&rsc.children),
        dangling_migrations: snapshot.node_list(&rsc.dangling_migrations),
        container: snapshot.resource(rsc.container),
        fillers: snapshot.resource_list(&rsc.fillers),
        pending_node: snapshot.node(rsc.pending.as_ref().map(|(_, node)| *node)),
        lock_node: snapshot.node(rsc.lock.map(|(node, _)| node)),
        lock_time: rsc.lock.map_or(0, |(_, time)| time),
        parameter_cache: ParameterCache::default(),
    };

    // SAFETY: a structure of the snapshot, which is empty, so that no reference to it exists
    unsafe {
        snapshot.slot(id).write(Slot { public, own_xml: elements.own });
        (*snapshot.resource(id)).parameters = cached_parameters(snapshot, id, None).as_ptr();
    }
}

/// Returns a resource's cache of parameters.
pub(crate) fn parameter_cache(slot: &mut Slot) -> &mut ParameterCache {
    &mut slot.public.parameter_cache
}
