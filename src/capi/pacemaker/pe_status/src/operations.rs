//! The operations in the history of resources (crm/pengine/status.h).
//!
//! # Safety
//! Each pointer is null or as the header describes it.

use crate::layout::WorkingSet;
use crate::snapshot::Snapshot;
use crate::working_set::release;
use capi_ffi::pacemaker::{c_text, text};
use capi_ffi::{entry, set};
use capi_scheduling::{items, list_of};
use core_cib_model::{status::names, values::DateTime};
use core_status::{History, HistoryEntry, Input, Status};
use core_xml::Document;
use glib_sys::{GFALSE, GList, gboolean};
use std::ffi::{CStr, c_char, c_int};
use std::ptr::{NonNull, null_mut};
use sys_xml::node::{self, XmlNode};

unsafe extern "C" {
    fn crm_xml_add(element: *mut XmlNode, name: *const c_char, value: *const c_char) -> *const c_char;
}

/// Returns the children with a name of the element at the end of a path.
///
/// # Safety
/// `top` is null or a node of a living tree.
unsafe fn elements_at(top: *mut XmlNode, path: &[&str], name: &str) -> Vec<*mut XmlNode> {
    // SAFETY: null or nodes of the same tree
    unsafe {
        let parent = path.iter().try_fold(top, |parent, name| node::child(parent, Some(name)).map(NonNull::as_ptr));
        let first = parent.and_then(|parent| node::child(parent, None));
        let all = std::iter::successors(first, |node| NonNull::new(node.as_ref().next)).map(NonNull::as_ptr);
        all.filter(|node| node::name(*node) == name).collect()
    }
}

/// Returns the operations in a resource's history, oldest first. All of them get the attributes in `labels`.
///
/// # Safety
/// `element` is an element of a tree that nothing else uses meanwhile.
unsafe fn operations_in(
    status: &Status,
    element: *mut XmlNode,
    labels: [(&CStr, &str); 2],
    is_active_only: bool,
) -> Vec<*mut XmlNode> {
    // SAFETY: the caller's contract, passed on
    let Some(node::Read { document, nodes }) = (unsafe { node::read_with_nodes(element) }) else { return Vec::new() };
    let input = Input::new(document, status.input.now, status.input.release);
    let history = History::read(&input, input.cib.root());
    for entry in &history.entries {
        for (name, value) in labels {
            // SAFETY: an element of the caller's tree, and strings
            unsafe { crm_xml_add(nodes[&entry.element], name.as_ptr(), c_text(value).as_ptr()) };
        }
    }
    let wanted = if is_active_only { history.since_start() } else { &history.entries };
    wanted.iter().map(|entry| nodes[&entry.element]).collect()
}

/// Returns the names of the nodes whose history counts.
fn nodes_with_history(status: &Status) -> Vec<&str> {
    let is_all = status.options.fencing_enabled;

    // `quick_location` skips the section that says which nodes are online
    let reread = (status.input.is_configuration_only && !is_all).then(|| {
        let mut input = Input::clone(&status.input);
        input.is_configuration_only = false;
        Status::read(input)
    });
    let whole = reread.as_ref().unwrap_or(status);

    let names = status.nodes.ids().map(|node| status[node].name.as_str());
    names.filter(|name| is_all || whole.nodes.find(name).is_some_and(|node| whole[node].online)).collect()
}

/// Returns the elements of the operations of a resource on a node. Null stands for all. Skips offline nodes without fencing.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn find_operations(
    rsc: *const c_char,
    node: *const c_char,
    is_active_only: gboolean,
    set: *mut WorkingSet,
) -> *mut GList {
    // SAFETY: the module's contract; a snapshot lives until its working set is reset
    unsafe {
        let Some(Snapshot { status, .. }) = Snapshot::newest(set).as_ref() else { return null_mut() };
        let (wanted_rsc, wanted_node) = (text(rsc), text(node));
        let is_rsc =
            |wanted: &str, id: &str| if cfg!(pacemaker_3) { wanted == id } else { wanted.eq_ignore_ascii_case(id) };
        let counted = nodes_with_history(status);
        let mut found = Vec::new();
        for state in elements_at((*set).input, &["status"], names::NODE_STATE) {
            let Some(name) = node::attribute(state, "uname") else { continue };
            let counts = counted.iter().any(|counted| counted.eq_ignore_ascii_case(&name));
            if !counts || wanted_node.as_ref().is_some_and(|wanted| !wanted.eq_ignore_ascii_case(&name)) {
                continue;
            }
            for history in elements_at(state, &[names::LRM, names::LRM_RESOURCES], names::LRM_RESOURCE) {
                let id = node::attribute(history, "id").unwrap_or_default();
                if wanted_rsc.as_ref().is_none_or(|wanted| is_rsc(wanted, &id)) {
                    let labels = [(c"resource", &*id), (c"uname", &*name)];
                    found.extend(operations_in(status, history, labels, is_active_only != GFALSE));
                }
            }
        }
        list_of(found)
    }
}

/// Finds the places of the last start and the last stop in a list of operations. -1 means that there is none.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn calculate_active_ops(operations: *const GList, start: *mut c_int, stop: *mut c_int) {
    let mut list = Document::new(names::LRM_RESOURCE);
    // SAFETY: the module's contract
    for operation in unsafe { items(operations).map(|operation| node::attributes_of(operation)) } {
        let operation = operation.unwrap_or_else(|| Document::new("none"));
        list.insert_copy(list.root(), None, &operation, operation.root());
    }
    let input = Input::new(list, DateTime::EPOCH, release());
    let entries = input.cib.elements(input.cib.root()).filter_map(|element| HistoryEntry::read(&input, element));
    let history = History::of_sorted(entries.collect());
    let place = |index: Option<usize>| c_int::try_from(input.cib.position(history.entries[index?].element)).ok();
    // SAFETY: the module's contract
    unsafe {
        set(start, place(history.start).unwrap_or(-1));
        set(stop, place(history.last_stop).unwrap_or(-1));
    }
}
