//! The methods of resources (`resource_class_functions`). All kinds have the same ones, which ask the resource's status.

use super::cluster::add_counts;
use super::{Node, Resource, Slot, WorkingSet};
use crate::attributes::cached_parameters;
use crate::find::search_of;
use crate::snapshot::Snapshot;
use capi_ffi::pacemaker::{List, Table, TextList, c_text, log_line_of, malloc_text};
use capi_ffi::{In, InOut, Out, Text, entry, write_optional};
use capi_scheduling::{Filled, OwnedXml, ParameterCache, find_node};
use core_status::{Details, Kind, Markup, NodeIndex, Outline, RscId, Status, View};
use core_types::{Change, Level};
use glib_sys::{GFALSE, GList, GTRUE, gboolean};
use std::ffi::{c_char, c_int, c_long, c_uint, c_void};
use std::mem::{MaybeUninit, take};
use std::ptr::null_mut;
use std::sync::LazyLock;

/// The resource whose method is called.
type Rsc<'a> = In<'a, Filled<Resource>>;

/// A caller's `GList *` of nodes, which a method extends.
#[repr(transparent)]
pub(crate) struct NodeList(*mut GList);

impl NodeList {
    /// Appends a node, unless the list has one with its id.
    fn add_missing(&mut self, snapshot: &Snapshot, node: NodeIndex) {
        let id = c_text(&snapshot.status[node].id);
        // SAFETY: a list of nodes by the type's invariant, which stays one with a node of the snapshot
        unsafe {
            if find_node(&List::from_ptr(self.0), id.as_c_str().into(), Filled::<Node>::id).is_null() {
                self.0 = glib_sys::g_list_append(self.0, snapshot.node(node).cast());
            }
        }
    }
}

/// The beginning of `resource_object_functions_t`, which is all of it in 2.1.5.
#[repr(C)]
#[derive(Clone, Copy)]
pub(crate) struct Methods {
    unpack: unsafe extern "C-unwind" fn(Rsc, *mut WorkingSet) -> gboolean,
    find_rsc: unsafe extern "C-unwind" fn(Rsc, Text, In<Filled<Node>>, c_int) -> *mut Resource,
    parameter: unsafe extern "C-unwind" fn(Rsc, In<Filled<Node>>, gboolean, Text, *mut WorkingSet) -> *mut c_char,
    print: unsafe extern "C-unwind" fn(Rsc, Text, c_long, *mut c_void),
    active: unsafe extern "C-unwind" fn(Rsc, gboolean) -> gboolean,
    state: unsafe extern "C-unwind" fn(Rsc, gboolean) -> c_uint,
    location: unsafe extern "C-unwind" fn(Rsc, InOut<NodeList>, c_int) -> *mut Node,
    free: unsafe extern "C-unwind" fn(Rsc),
    count: unsafe extern "C-unwind" fn(Rsc),
    is_filtered: unsafe extern "C-unwind" fn(Rsc, TextList, gboolean) -> gboolean,
}

/// `resource_object_functions_t` with the methods of 2.1.6 and 2.1.7.
#[repr(C)]
#[derive(Clone, Copy)]
pub(crate) struct AllMethods {
    first: Methods,
    active_node: unsafe extern "C-unwind" fn(Rsc, Out<c_uint>, Out<c_uint>) -> *mut Node,
    max_per_node: unsafe extern "C-unwind" fn(Rsc) -> c_uint,
}

const FIRST: Methods =
    Methods { unpack, find_rsc, parameter, print, active, state, location, free, count, is_filtered };

/// The methods for each `enum pe_obj_types`, for programs that were built with the headers of 2.1.5. They know the array's size.
#[unsafe(export_name = "resource_class_functions")]
static mut FIRST_METHODS: [Methods; 4] = [FIRST; 4];

/// The same for all other programs.
#[unsafe(export_name = "systole_resource_class_functions")]
static mut METHODS: [AllMethods; 4] = [AllMethods { first: FIRST, active_node, max_per_node }; 4];

/// Whether the program was built for 2.1.5 and uses the array. The loader has then copied that into the program.
static USES_FIRST_METHODS: LazyLock<bool> = LazyLock::new(|| {
    let object_of = |address: *const c_void| {
        let mut found = MaybeUninit::<libc::Dl_info>::uninit();
        // SAFETY: dladdr(3) takes any address, and fills the structure if it succeeds
        unsafe { (libc::dladdr(address, found.as_mut_ptr()) != 0).then(|| found.assume_init().dli_fbase) }
    };
    let is_copied = object_of((&raw const FIRST_METHODS).cast()) != object_of(of_variant as *const c_void);
    is_copied && !pacemaker_client::nearest_release().has(Change::MoreResourceMethods)
});

/// Returns the methods for an `enum pe_obj_types`, as an element of the array that the program knows.
pub(super) fn of_variant(variant: u8) -> *mut c_void {
    if *USES_FIRST_METHODS {
        (&raw mut FIRST_METHODS).cast::<Methods>().wrapping_add(variant.into()).cast()
    } else {
        (&raw mut METHODS).cast::<AllMethods>().wrapping_add(variant.into()).cast()
    }
}

/// Bits of `enum pe_find`.
const FIND_CURRENT: c_uint = 0x8;
const FIND_INACTIVE: c_uint = 0x10;

/// Bits of `enum pe_print_options`.
const PRINT_LOG: c_long = 1;
const PRINT_HTML: c_long = 1 << 1;
const PRINT_TEXT: c_long = 1 << 2 | 1 << 3;
const PRINT_NO_NEWLINE: c_long = 1 << 9;
const PRINT_XML: c_long = 1 << 10;

/// The levels of syslog(3).
const LEVELS: [Level; 8] = [
    Level::Emergency,
    Level::Alert,
    Level::Critical,
    Level::Error,
    Level::Warning,
    Level::Notice,
    Level::Info,
    Level::Debug,
];

/// Describes a resource as `crm_mon` does, in the format and with the details of an `enum pe_print_options`.
fn describe(status: &Status, rsc: RscId, options: c_long) -> String {
    const ACTIVE_INSTANCES: c_long = 1 << 14;
    let bits = [(1 << 11, Details::BRIEF), (1 << 12, Details::PENDING), (1 << 13 | 1 << 15, Details::INTERNALS)];
    let mut details: Details =
        bits.into_iter().filter(|(bit, _)| options & bit != 0).map(|(_, detail)| detail).collect();
    details.set(Details::INACTIVE, options & ACTIVE_INSTANCES == 0 || !status[rsc].is_clone());
    let view = View::new(status, details);
    if options & PRINT_XML != 0 {
        let mut markup = Markup::new();
        view.write_resource(rsc, &mut markup);
        return markup.into_text();
    }
    let mut outline = if options & PRINT_HTML == 0 { Outline::new() } else { Outline::html() };
    view.print_resource(rsc, &mut outline);
    outline.into_text()
}

/// Frees what a resource owns, and sets these fields to null.
fn clear(Slot { public: rsc, own_xml }: &mut Slot) {
    drop([&mut rsc.id, &mut rsc.clone_name, &mut rsc.pending_task].map(take));
    drop([&mut rsc.running_on, &mut rsc.dangling_migrations].map(take));
    drop([&mut rsc.children, &mut rsc.fillers].map(take));
    drop([&mut rsc.known_on, &mut rsc.allowed_nodes].map(take));
    drop([&mut rsc.meta, &mut rsc.utilization].map(take));

    rsc.parameters = null_mut();
    rsc.parameter_cache = ParameterCache::default();
    rsc.xml = null_mut();
    rsc.ops_xml = null_mut();
    *own_xml = OwnedXml::default();
}

/// Returns whether a resource is valid. `cluster_status()` has read it with all its parts, so nothing is left to do.
#[entry(on_panic = GFALSE)]
unsafe extern "C-unwind" fn unpack(rsc: Rsc, _set: *mut WorkingSet) -> gboolean {
    rsc.and_then(Snapshot::of).is_some().into()
}

/// Finds a resource in the tree below `top`. With a node, it must be active there, or nowhere, as the flags say.
#[entry(on_panic = null_mut())]
unsafe extern "C-unwind" fn find_rsc(top: Rsc, name: Text, node: In<Filled<Node>>, flags: c_int) -> *mut Resource {
    let flags = flags.cast_unsigned();
    let (Some((snapshot, top)), Some(name)) = (top.and_then(Snapshot::of), name.decoded()) else { return null_mut() };

    let wanted = snapshot.id_of(node);
    let is_in_place = |rsc: RscId| match &snapshot.status[rsc].running_on[..] {
        _ if node.is_none() => true,
        [] => flags & FIND_INACTIVE != 0,
        nodes => flags & FIND_CURRENT != 0 && wanted.is_some_and(|wanted| nodes.contains(&wanted)),
    };
    snapshot.resource(snapshot.status.resources.search(top, &name, search_of(flags), &is_in_place))
}

/// Returns a copy of a parameter on a node, else of a meta-attribute, or null.
#[entry(on_panic = null_mut())]
unsafe extern "C-unwind" fn parameter(
    rsc: Rsc,
    node: In<Filled<Node>>,
    _create: gboolean,
    name: Text,
    _set: *mut WorkingSet,
) -> *mut c_char {
    let (Some(rsc), Some(name)) = (rsc, name.decoded()) else { return null_mut() };
    let Some((snapshot, id)) = Snapshot::of(rsc) else { return null_mut() };

    let meta = rsc.get(|fields| fields.meta.as_table().as_ptr());
    // SAFETY: null, or the resource's table of strings, which stays until the resource is freed
    let meta = unsafe { Table::from_ptr(meta) };
    let value = cached_parameters(snapshot, id, snapshot.id_of(node)).value(&name).or_else(|| meta.value(&name));
    value.as_deref().map_or(null_mut(), malloc_text)
}

/// Writes a resource's state to a stream, or logs it at a level. Each line begins with `prefix`.
#[entry]
unsafe extern "C-unwind" fn print(rsc: Rsc, prefix: Text, options: c_long, target: *mut c_void) {
    let Some((snapshot, rsc)) = rsc.and_then(Snapshot::of) else { return };
    if target.is_null() {
        return;
    }

    let prefix = prefix.decoded().unwrap_or_else(|| " ".into());
    let description = describe(&snapshot.status, rsc, options);
    let lines: Vec<String> = description.lines().map(|line| format!("{prefix}{line}")).collect();
    if options & (PRINT_HTML | PRINT_TEXT | PRINT_XML) != 0 {
        let end = if lines.is_empty() || options & PRINT_NO_NEWLINE != 0 { "" } else { "\n" };
        // SAFETY: fputs(3): a string, and a stream for these options
        unsafe { libc::fputs(c_text(&(lines.join("\n") + end)).as_ptr(), target.cast()) };
    } else if options & PRINT_LOG != 0 {
        // SAFETY: with this option, the target is an int
        let priority = unsafe { target.cast::<c_int>().read() };
        let level = LEVELS.into_iter().find(|level| *level as c_int == priority).unwrap_or(Level::Trace);
        lines.iter().for_each(|line| log_line_of(level, "common_print", c"native.c", line));
    }
}

/// Returns whether any part of a resource is active, or every part.
#[entry(on_panic = GFALSE)]
unsafe extern "C-unwind" fn active(rsc: Rsc, all: gboolean) -> gboolean {
    rsc.and_then(Snapshot::of).is_some_and(|(snapshot, rsc)| snapshot.status.is_active(rsc, all != GFALSE)).into()
}

/// Returns a resource's current or next role.
#[entry(on_panic = 0)]
pub(crate) unsafe extern "C-unwind" fn state(rsc: Rsc, is_current: gboolean) -> c_uint {
    rsc.and_then(Snapshot::of)
        .map_or(0, |(snapshot, rsc)| snapshot.status.resources.role(rsc, is_current != GFALSE) as c_uint)
}

/// Finds the nodes to which a resource is assigned (0), where it is active (1), or also pending (2). Appends those to a list
/// that it lacks. Returns the node if there is only one.
#[entry(on_panic = null_mut())]
unsafe extern "C-unwind" fn location(rsc: Rsc, list: InOut<NodeList>, kind: c_int) -> *mut Node {
    let Some((snapshot, rsc)) = rsc.and_then(Snapshot::of) else { return null_mut() };
    let resources = &snapshot.status.resources;
    let nodes = match kind {
        0 => resources.assigned_nodes(rsc),
        2 => resources.active_or_pending_nodes(rsc),
        _ => resources.active_nodes(rsc),
    };

    if let Some(list) = list {
        nodes.iter().for_each(|node| list.add_missing(snapshot, *node));
    }
    if let [only] = nodes[..] { snapshot.node(only) } else { null_mut() }
}

/// Frees what a resource and its parts own. Their structures go with the working set.
#[entry]
pub(crate) unsafe extern "C-unwind" fn free(rsc: Rsc) {
    let Some((snapshot, rsc)) = rsc.and_then(Snapshot::of) else { return };

    // SAFETY: structures of the snapshot, to which no other reference exists; the caller gives up their values
    snapshot.status.resources.visit_tree(rsc, &mut |part| clear(unsafe { &mut *snapshot.slot(part) }));
}

/// Adds the primitives in a resource to the counts of its working set.
#[entry]
pub(crate) unsafe extern "C-unwind" fn count(rsc: Rsc) {
    let Some(rsc) = rsc else { return };
    let Some((snapshot, id)) = Snapshot::of(rsc) else { return };

    // SAFETY: the working set of a snapshot's resource, which only this thread uses
    let set = unsafe { &mut *rsc.get(|fields| fields.cluster) };
    add_counts(set, snapshot.status.counts_in(&[id]));
}

/// Returns whether a list of ids has neither `*`, nor the resource, nor a part of it. With `checks_parent`, what contains the
/// resource counts, too.
#[entry(on_panic = GTRUE)]
unsafe extern "C-unwind" fn is_filtered(rsc: Rsc, ids: TextList, checks_parent: gboolean) -> gboolean {
    let Some((Snapshot { status, .. }, rsc)) = rsc.and_then(Snapshot::of) else { return GTRUE };
    let ids = ids.texts();
    let resources = ids.iter().all(|id| id != "*").then_some(&ids[..]);
    let view = View { resources, ..View::new(status, Details::empty()) };
    let is_in_wanted = match status[rsc].kind {
        _ if checks_parent == GFALSE => false,
        Kind::Primitive => view.concerns(rsc),
        Kind::Group(_) => view.includes(rsc),
        _ => false,
    };
    (!is_in_wanted && !view.mentions(rsc)).into()
}

/// Returns the node that counts as a resource's current one, or null. Stores the numbers of all nodes on which it is active, and of
/// the clean ones. For a bundle, only the containers count.
#[entry(on_panic = null_mut())]
unsafe extern "C-unwind" fn active_node(rsc: Rsc, all: Out<c_uint>, clean: Out<c_uint>) -> *mut Node {
    let found = rsc.and_then(Snapshot::of).map(|(snapshot, rsc)| (snapshot, snapshot.status.summarize_hosts(rsc)));
    let summary = found.map_or_default(|(_, summary)| summary);

    write_optional(all, summary.all.try_into().unwrap_or(c_uint::MAX));
    write_optional(clean, summary.clean.try_into().unwrap_or(c_uint::MAX));
    found.map_or(null_mut(), |(snapshot, _)| snapshot.node(summary.node))
}

/// Returns how many instances or replicas of a resource may run on one node.
#[entry(on_panic = 0)]
unsafe extern "C-unwind" fn max_per_node(rsc: Rsc) -> c_uint {
    let Some((snapshot, rsc)) = rsc.and_then(Snapshot::of) else { return 0 };
    match &snapshot.status[rsc].kind {
        Kind::Clone(clone) => clone.node_max,
        Kind::Bundle(bundle) => bundle.per_host,
        Kind::Primitive | Kind::Group(_) => 1,
    }
}
