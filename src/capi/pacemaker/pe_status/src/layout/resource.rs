//! Fills and frees resources.

use super::node::{node_table, with_own_score, with_score};
use super::{Resource, Slot, Source, methods, new_xml, utilization_table};
use crate::attributes::{add_instance_meta, cached_parameters, clone_max, free_table};
use crate::{flags, working_set::free_xml};
use capi_ffi::pacemaker::{free, malloc_text};
use capi_scheduling::string_table;
use core_cib_model::rules::referenced;
use core_status::{Kind, RscId, Status};
use glib_sys::{GHashTable, g_list_free};
use std::ffi::{c_int, c_uint};
use std::mem::take;
use std::ptr::{NonNull, null_mut};
use sys_xml::node::{self, XmlNode};

/// The elements of a resource.
struct Elements {
    /// The definition, with the template.
    whole: *mut XmlNode,
    /// Null, or `whole` if that is not in the input.
    own: *mut XmlNode,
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
            return Elements { whole, own: null_mut(), original: null_mut(), operations };
        }
        let document = status.element_of(rsc);
        let own = new_xml(&document);
        let list = document.child(document.root(), Some("operations"));
        let operations = match list.and_then(|list| document.attribute(list, "id-ref")) {
            Some(id) => source.xml(cib.with_id(id).iter().copied().find(|list| cib.is_named(*list, "operations"))),
            // SAFETY: null or a new element
            None => unsafe { node::child(own, Some("operations")) }.map_or(null_mut(), NonNull::as_ptr),
        };
        Elements { whole: own, own, original: source.xml(with_template), operations }
    }
}

/// Creates the table of a resource's meta-attributes.
fn meta_table(status: &Status, rsc: RscId) -> *mut GHashTable {
    let shared = &status.resources.definition(rsc).meta;
    if status[rsc].instance.is_none() {
        return string_table(shared);
    }
    let mut meta = shared.clone();
    add_instance_meta(&mut meta, status[rsc].instance, clone_max(status, rsc));
    if let Some(address) = status.resources.external_address(rsc) {
        meta.entry("external-ip".to_owned()).or_insert_with(|| address.to_owned());
    }
    string_table(&meta)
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
    // SAFETY: the caller's contract; a snapshot frees resources before nodes
    let (known_on, allowed_nodes) = unsafe { (node_table(known), node_table(allowed)) };
    let public = Resource {
        id: malloc_text(&rsc.id),
        clone_name: rsc.history_name.as_deref().map_or(null_mut(), malloc_text),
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
        failure_timeout: rsc.failure_timeout.try_into().unwrap_or(c_int::MAX),
        migration_threshold: rsc.migration_threshold,
        remote_reconnect_ms: rsc.reconnect_interval,
        pending_task: rsc.pending.as_ref().map_or(null_mut(), |(task, _)| malloc_text(task.name())),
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
        parameter_cache: null_mut(),
    };
    // SAFETY: the caller's contract; a snapshot's resources are slots
    unsafe {
        snapshot.resource(id).cast::<Slot>().write(Slot { public, own_xml: elements.own });
        (*snapshot.resource(id)).parameters = cached_parameters(snapshot, id, None);
    }
}

/// Returns the address of a resource's cache of parameters.
///
/// # Safety
/// The resource belongs to a living snapshot.
pub(crate) unsafe fn parameter_cache(rsc: *mut Resource) -> *mut *mut GHashTable {
    // SAFETY: the caller's contract
    unsafe { &raw mut (*rsc).parameter_cache }
}

/// Frees what a resource owns, and sets these fields to null.
///
/// # Safety
/// The resource belongs to a snapshot, and these values are not used any more.
pub(crate) unsafe fn clear_resource(rsc: *mut Resource) {
    // SAFETY: a snapshot's resources are slots; the fields are null or own their values
    unsafe {
        let Slot { public: rsc, own_xml } = &mut *rsc.cast::<Slot>();
        for text in [&mut rsc.id, &mut rsc.clone_name, &mut rsc.pending_task] {
            free(take(text));
        }
        for list in [&mut rsc.running_on, &mut rsc.children, &mut rsc.dangling_migrations, &mut rsc.fillers] {
            g_list_free(take(list));
        }
        let nodes = [&mut rsc.known_on, &mut rsc.allowed_nodes];
        for table in nodes.into_iter().chain([&mut rsc.meta, &mut rsc.utilization, &mut rsc.parameter_cache]) {
            free_table(take(table).cast());
        }
        rsc.parameters = null_mut();
        rsc.xml = null_mut();
        rsc.ops_xml = null_mut();
        free_xml(take(own_xml));
    }
}
