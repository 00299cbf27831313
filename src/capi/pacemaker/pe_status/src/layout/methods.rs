//! The methods of resources (`resource_class_functions`). All kinds have the same ones, which ask the resource's status.
//!
//! # Safety
//! Resources and nodes are null or from a working set that was not reset since. Other pointers are null or as
//! crm/pengine/pe_types.h describes them.

use super::{Node, Resource, WorkingSet, clear_resource, cluster::add_counts, id_of};
use crate::attributes::cached_parameters;
use crate::find::{pe_find_node_id, search_of};
use crate::snapshot::Snapshot;
use capi_ffi::entry;
use capi_ffi::pacemaker::{c_text, copy, log_line_of, text};
use capi_scheduling::{items, look_up};
use core_status::{Details, Kind, Markup, Outline, RscId, Status, View};
use core_types::{Change, Level};
use glib_sys::{GFALSE, GList, GTRUE, gboolean};
use std::ffi::{c_char, c_int, c_long, c_uint, c_void};
use std::mem::MaybeUninit;
use std::ptr::null_mut;
use std::sync::LazyLock;

/// The beginning of `resource_object_functions_t`, which is all of it in 2.1.5.
#[repr(C)]
#[derive(Clone, Copy)]
pub(crate) struct Methods {
    unpack: unsafe extern "C-unwind" fn(*mut Resource, *mut WorkingSet) -> gboolean,
    find_rsc: unsafe extern "C-unwind" fn(*mut Resource, *const c_char, *const Node, c_int) -> *mut Resource,
    parameter:
        unsafe extern "C-unwind" fn(*mut Resource, *mut Node, gboolean, *const c_char, *mut WorkingSet) -> *mut c_char,
    print: unsafe extern "C-unwind" fn(*mut Resource, *const c_char, c_long, *mut c_void),
    active: unsafe extern "C-unwind" fn(*mut Resource, gboolean) -> gboolean,
    state: unsafe extern "C-unwind" fn(*const Resource, gboolean) -> c_uint,
    location: unsafe extern "C-unwind" fn(*const Resource, *mut *mut GList, c_int) -> *mut Node,
    free: unsafe extern "C-unwind" fn(*mut Resource),
    count: unsafe extern "C-unwind" fn(*mut Resource),
    is_filtered: unsafe extern "C-unwind" fn(*mut Resource, *mut GList, gboolean) -> gboolean,
}

/// `resource_object_functions_t` with the methods of 2.1.6 and 2.1.7.
#[repr(C)]
#[derive(Clone, Copy)]
pub(crate) struct AllMethods {
    first: Methods,
    active_node: unsafe extern "C-unwind" fn(*const Resource, *mut c_uint, *mut c_uint) -> *mut Node,
    max_per_node: unsafe extern "C-unwind" fn(*const Resource) -> c_uint,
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

/// Returns whether a resource is valid. `cluster_status()` has read it with all its parts, so nothing is left to do.
#[entry(on_panic = GFALSE)]
unsafe extern "C-unwind" fn unpack(rsc: *mut Resource, _set: *mut WorkingSet) -> gboolean {
    // SAFETY: the module's contract
    unsafe { Snapshot::of(rsc) }.is_some().into()
}

/// Finds a resource in the tree below `top`. With a node, it must be active there, or nowhere, as the flags say.
#[entry(on_panic = null_mut())]
unsafe extern "C-unwind" fn find_rsc(
    top: *mut Resource,
    name: *const c_char,
    node: *const Node,
    flags: c_int,
) -> *mut Resource {
    let flags = flags.cast_unsigned();
    // SAFETY: the module's contract
    let Some(((snapshot, top), name)) = (unsafe { Snapshot::of(top).zip(text(name)) }) else { return null_mut() };
    // SAFETY: the same
    let wanted = unsafe { snapshot.id_of(node) };
    let is_in_place = |rsc: RscId| match &snapshot.status[rsc].running_on[..] {
        _ if node.is_null() => true,
        [] => flags & FIND_INACTIVE != 0,
        nodes => flags & FIND_CURRENT != 0 && wanted.is_some_and(|wanted| nodes.contains(&wanted)),
    };
    snapshot.resource(snapshot.status.resources.search(top, &name, search_of(flags), &is_in_place))
}

/// Returns a copy of a parameter on a node, else of a meta-attribute, or null.
#[entry(on_panic = null_mut())]
unsafe extern "C-unwind" fn parameter(
    rsc: *mut Resource,
    node: *mut Node,
    _create: gboolean,
    name: *const c_char,
    _set: *mut WorkingSet,
) -> *mut c_char {
    // SAFETY: the module's contract; both tables have strings
    unsafe {
        let Some(((snapshot, id), name)) = Snapshot::of(rsc).zip(text(name)) else { return null_mut() };
        let value: *const c_char = look_up(cached_parameters(snapshot, id, snapshot.id_of(node)), &name);
        copy(if value.is_null() { look_up((*rsc).meta, &name) } else { value })
    }
}

/// Writes a resource's state to a stream, or logs it at a level. Each line begins with `prefix`.
#[entry]
unsafe extern "C-unwind" fn print(rsc: *mut Resource, prefix: *const c_char, options: c_long, target: *mut c_void) {
    // SAFETY: the module's contract
    let (found, prefix) = unsafe { (Snapshot::of(rsc), text(prefix)) };
    let Some((snapshot, rsc)) = found.filter(|_| !target.is_null()) else { return };
    let prefix = prefix.unwrap_or_else(|| " ".to_owned());
    let description = describe(&snapshot.status, rsc, options);
    let lines: Vec<String> = description.lines().map(|line| format!("{prefix}{line}")).collect();
    if options & (PRINT_HTML | PRINT_TEXT | PRINT_XML) != 0 {
        let end = if lines.is_empty() || options & PRINT_NO_NEWLINE != 0 { "" } else { "\n" };
        // SAFETY: fputs(3): a string, and a stream for these options
        unsafe { libc::fputs(c_text(&(lines.join("\n") + end)).as_ptr(), target.cast()) };
    } else if options & PRINT_LOG != 0 {
        // SAFETY: an int for this option
        let priority = unsafe { target.cast::<c_int>().read() };
        let level = LEVELS.into_iter().find(|level| *level as c_int == priority).unwrap_or(Level::Trace);
        lines.iter().for_each(|line| log_line_of(level, "common_print", c"native.c", line));
    }
}

/// Returns whether any part of a resource is active, or every part.
#[entry(on_panic = GFALSE)]
unsafe extern "C-unwind" fn active(rsc: *mut Resource, all: gboolean) -> gboolean {
    // SAFETY: the module's contract
    unsafe { Snapshot::of(rsc) }.is_some_and(|(snapshot, rsc)| snapshot.status.is_active(rsc, all != GFALSE)).into()
}

/// Returns a resource's current or next role.
#[entry(on_panic = 0)]
pub(crate) unsafe extern "C-unwind" fn state(rsc: *const Resource, is_current: gboolean) -> c_uint {
    // SAFETY: the module's contract
    unsafe { Snapshot::of(rsc) }
        .map_or(0, |(snapshot, rsc)| snapshot.status.resources.role(rsc, is_current != GFALSE) as c_uint)
}

/// Finds the nodes to which a resource is assigned (0), where it is active (1), or also pending (2). Appends those to a list
/// that it lacks. Returns the node if there is only one.
#[entry(on_panic = null_mut())]
unsafe extern "C-unwind" fn location(rsc: *const Resource, list: *mut *mut GList, kind: c_int) -> *mut Node {
    // SAFETY: the module's contract
    let Some((snapshot, rsc)) = (unsafe { Snapshot::of(rsc) }) else { return null_mut() };
    let resources = &snapshot.status.resources;
    let nodes = match kind {
        0 => resources.assigned_nodes(rsc),
        2 => resources.active_or_pending_nodes(rsc),
        _ => resources.active_nodes(rsc),
    };
    for node in nodes.iter().map(|node| snapshot.node(*node)) {
        // SAFETY: null or the address of a list of nodes by the module's contract, and a node of the snapshot
        unsafe {
            if !list.is_null() && pe_find_node_id(*list, id_of(&*node)).is_null() {
                *list = glib_sys::g_list_append(*list, node.cast());
            }
        }
    }
    if let [only] = nodes[..] { snapshot.node(only) } else { null_mut() }
}

/// Frees what a resource and its parts own. Their structures go with the working set.
#[entry]
pub(crate) unsafe extern "C-unwind" fn free(rsc: *mut Resource) {
    // SAFETY: the module's contract; the caller no longer uses the resource
    unsafe {
        if let Some((snapshot, rsc)) = Snapshot::of(rsc) {
            snapshot.status.resources.visit_tree(rsc, &mut |part| clear_resource(snapshot.resource(part)));
        }
    }
}

/// Adds the primitives in a resource to the counts of its working set.
#[entry]
pub(crate) unsafe extern "C-unwind" fn count(rsc: *mut Resource) {
    // SAFETY: the module's contract; `cluster` is the resource's working set
    unsafe {
        if let Some((snapshot, id)) = Snapshot::of(rsc) {
            add_counts(&mut *(*rsc).cluster, snapshot.status.counts_in(&[id]));
        }
    }
}

/// Returns whether a list of ids has neither `*`, nor the resource, nor a part of it. With `checks_parent`, what contains the
/// resource counts, too.
#[entry(on_panic = GTRUE)]
unsafe extern "C-unwind" fn is_filtered(rsc: *mut Resource, ids: *mut GList, checks_parent: gboolean) -> gboolean {
    // SAFETY: the module's contract
    let Some((Snapshot { status, .. }, rsc)) = (unsafe { Snapshot::of(rsc) }) else { return GTRUE };
    // SAFETY: the same
    let ids: Vec<String> = unsafe { items(ids).filter_map(|id| text(id)) }.collect();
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
unsafe extern "C-unwind" fn active_node(rsc: *const Resource, all: *mut c_uint, clean: *mut c_uint) -> *mut Node {
    // SAFETY: the module's contract
    let found = unsafe { Snapshot::of(rsc) }.map(|(snapshot, rsc)| (snapshot, snapshot.status.summarize_hosts(rsc)));
    let summary = found.map_or_default(|(_, summary)| summary);
    // SAFETY: null or places for the results
    unsafe {
        capi_ffi::set(all, summary.all.try_into().unwrap_or(c_uint::MAX));
        capi_ffi::set(clean, summary.clean.try_into().unwrap_or(c_uint::MAX));
    }
    found.map_or(null_mut(), |(snapshot, _)| snapshot.node(summary.node))
}

/// Returns how many instances or replicas of a resource may run on one node.
#[entry(on_panic = 0)]
unsafe extern "C-unwind" fn max_per_node(rsc: *const Resource) -> c_uint {
    // SAFETY: the module's contract
    let Some((snapshot, rsc)) = (unsafe { Snapshot::of(rsc) }) else { return 0 };
    match &snapshot.status[rsc].kind {
        Kind::Clone(clone) => clone.node_max,
        Kind::Bundle(bundle) => bundle.per_host,
        Kind::Primitive | Kind::Group(_) => 1,
    }
}
