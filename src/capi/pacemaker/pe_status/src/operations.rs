//! The operations in the history of resources (crm/pengine/status.h).

use crate::layout::WorkingSet;
use crate::snapshot::Snapshot;
use crate::working_set::release;
use capi_ffi::pacemaker::{List, OwnedList, c_text};
use capi_ffi::{In, Out, Text, entry, write_optional};
use capi_scheduling::Filled;
use core_cib_model::status::names;
use core_cib_model::values::DateTime;
use core_status::{History, HistoryEntry, Input, Status};
use core_xml::Document;
use glib_sys::{GFALSE, GList, gboolean};
use std::ffi::{CStr, c_char, c_int};
use std::ptr::null_mut;
use sys_xml::live::Node;
use sys_xml::node::{self, XmlNode};

unsafe extern "C" {
    fn crm_xml_add(element: *mut XmlNode, name: *const c_char, value: *const c_char) -> *const c_char;
}

/// Returns the children with a name of the element at the end of a path.
fn elements_at(top: Node, path: &[&str], name: &str) -> Vec<Node> {
    let is_named = |node: &Node, name: &str| node.name().to_bytes() == name.as_bytes();
    let parent = path.iter().try_fold(top, |parent, name| parent.elements().find(|child| is_named(child, name)));
    parent.into_iter().flat_map(Node::elements).filter(|child| is_named(child, name)).collect()
}

/// Returns the value of an element's attribute.
fn attribute(element: Node, name: &str) -> Option<String> {
    let copy = element.read_attributes()?;
    copy.attribute(copy.root(), name).map(str::to_owned)
}

/// Returns the operations in a resource's history, oldest first. All of them get the attributes in `labels`.
fn operations_in(
    status: &Status,
    element: Node,
    labels: [(&CStr, &str); 2],
    is_active_only: bool,
) -> Vec<*mut XmlNode> {
    // SAFETY: a `Node` belongs to a living tree, which no other thread changes
    let Some(node::Read { document, nodes }) = (unsafe { node::read_with_nodes(element.as_ptr()) }) else {
        return Vec::new();
    };
    let input = Input::new(document, status.input.now, status.input.release);
    let history = History::read(&input, input.cib.root());
    for entry in &history.entries {
        for (name, value) in labels {
            // SAFETY: crm_xml_add(): an element of that tree, and strings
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
    rsc: Text,
    node: Text,
    is_active_only: gboolean,
    set: In<Filled<WorkingSet>>,
) -> *mut GList {
    let Some(set) = set else { return null_mut() };
    // SAFETY: null, or a snapshot that lives until the working set is reset
    let Some(Snapshot { status, .. }) = (unsafe { Snapshot::newest(set.as_ptr()).as_ref() }) else { return null_mut() };
    // SAFETY: null, or the element that the working set owns until it is reset
    let Some(cib) = (unsafe { Node::from_ptr(set.get(|fields| fields.input.as_ptr())) }) else { return null_mut() };

    let wanted_rsc = rsc.owned();
    let wanted_node = node.owned();
    let is_rsc =
        |wanted: &str, id: &str| if cfg!(pacemaker_3) { wanted == id } else { wanted.eq_ignore_ascii_case(id) };
    let counted = nodes_with_history(status);

    let mut found = Vec::new();
    for state in elements_at(cib, &["status"], names::NODE_STATE) {
        let Some(name) = attribute(state, "uname") else { continue };
        let counts = counted.iter().any(|counted| counted.eq_ignore_ascii_case(&name));
        if !counts || wanted_node.as_ref().is_some_and(|wanted| !wanted.eq_ignore_ascii_case(&name)) {
            continue;
        }

        for history in elements_at(state, &[names::LRM, names::LRM_RESOURCES], names::LRM_RESOURCE) {
            let id = attribute(history, "id").unwrap_or_default();
            if wanted_rsc.as_ref().is_none_or(|wanted| is_rsc(wanted, &id)) {
                let labels = [(c"resource", &*id), (c"uname", &*name)];
                found.extend(operations_in(status, history, labels, is_active_only != GFALSE));
            }
        }
    }
    OwnedList::from_iter(found).into_raw()
}

/// Finds the places of the last start and the last stop in a list of operations. -1 means that there is none.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn calculate_active_ops(operations: List<XmlNode>, start: Out<c_int>, stop: Out<c_int>) {
    let mut list = Document::new(names::LRM_RESOURCE);
    for operation in operations.pointers() {
        // SAFETY: status.h: each item is null or an element of a living tree
        let operation = unsafe { node::attributes_of(operation.cast()) }.unwrap_or_else(|| Document::new("none"));
        list.insert_copy(list.root(), None, &operation, operation.root());
    }

    let input = Input::new(list, DateTime::EPOCH, release());
    let entries = input.cib.elements(input.cib.root()).filter_map(|element| HistoryEntry::read(&input, element));
    let history = History::of_sorted(entries.collect());
    let place = |index: Option<usize>| c_int::try_from(input.cib.position(history.entries[index?].element)).ok();

    write_optional(start, place(history.start).unwrap_or(-1));
    write_optional(stop, place(history.last_stop).unwrap_or(-1));
}
