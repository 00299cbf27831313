//! Builds, searches and edits trees. Pacemaker 3.0 has made all these functions internal.

use super::{Text, decode, nodes::create};
use capi_ffi::InOut;
use capi_ffi::pacemaker::{c_text, entry, log, malloc_text};
use core_cib_model::values::evaluate_increment;
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::{
    ffi::{CStr, c_char, c_int},
    iter::successors,
    ptr::null_mut,
};
use sys_xml::live::{Node, Tracking};

/// A node that the C caller gives up, or null. Only such a caller creates one.
#[repr(transparent)]
struct GivenUp(Option<Node>);

impl GivenUp {
    fn free(self) {
        if let Some(node) = self.0 {
            // SAFETY: not used again, by the type's invariant
            unsafe { node.free() };
        }
    }
}

/// Returns the children that are not text.
fn contents(parent: Option<Node>) -> impl Iterator<Item = Node> {
    parent.into_iter().flat_map(Node::children).filter(|child| !child.is_text())
}

/// Sets an attribute. Evaluates increments such as `score++` if it exists.
fn assign(node: Node, name: &CStr, value: &CStr) {
    let sum = node.value(name).and_then(|old| evaluate_increment(&decode(name), Some(&decode(&old)), &decode(value)));
    node.set(name, sum.map_or_else(|| value.to_owned(), |sum| c_text(&sum)));
}

fn create_with_text(parent: Option<Node>, name: Text, text: Text) -> Option<Node> {
    let element = create(parent, name.get()?)?;
    if let Some(text) = text.get() {
        element.fill_with_text(text);
    }
    Some(element)
}

/// Deletes the descendants that say nothing: they have only an id, and no children that stay. A reference says something by its id
/// alone, and is kept as it is. Returns whether the node itself says nothing.
///
/// # Safety
/// No handle of a deleted node is used again.
pub(super) unsafe fn prune(top: Node) -> bool {
    let is_reference = |node: Node| {
        [c"resource_ref", c"obj_ref", c"role", c"role_ref"].iter().any(|name| node.is_named_ignoring_case(name))
    };
    let is_empty =
        |node: Node| !is_reference(node) && contents(Some(node)).next().is_none() && !node.has_other_attribute(c"id");
    let below: Vec<Node> = top.walk_into(|node| !is_reference(node)).skip(1).filter(|node| !node.is_text()).collect();
    for node in below.into_iter().rev().filter(|node| is_empty(*node)) {
        // SAFETY: its descendants have had their turn; the caller's contract covers other handles
        unsafe { node.free() };
    }
    is_empty(top)
}

/// Creates an element below a parent, or in a new document.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn create_xml_node(parent: Option<Node>, name: Text) -> Option<Node> {
    create(parent, name.get()?)
}

/// Creates an element with text.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_create_xml_text_node(parent: Option<Node>, name: Text, text: Text) -> Option<Node> {
    create_with_text(parent, name, text)
}

/// Creates an element with text, a class and an id.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_create_html_node(
    parent: Option<Node>,
    name: Text,
    id: Text,
    class: Text,
    text: Text,
) -> Option<Node> {
    let element = create_with_text(parent, name, text)?;
    for (name, value) in [(c"class", class.get()), (c"id", id.get())] {
        if let Some(value) = value {
            element.set(name, value);
        }
    }
    Some(element)
}

/// Appends a copy of a node. Without a parent, the copy gets a document of its own.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn add_node_copy(parent: Option<Node>, node: Option<Node>) -> Option<Node> {
    parent.map_or_else(|| node?.copy(), |parent| parent.append_copy(node?))
}

/// Appends a copy of a node, and frees the original.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn add_node_nocopy(parent: Option<Node>, _name: Text, node: GivenUp) -> c_int {
    if let Some((parent, node)) = parent.zip(node.0) {
        parent.append_copy(node);
    }
    node.free();
    1
}

/// `free_xml()` for GLib's containers.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_destroy_xml(node: GivenUp) {
    node.free();
}

/// Appends a field with a copy of a node to a message.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn add_message_xml(message: Option<Node>, field: Text, node: Option<Node>) -> gboolean {
    let holder = message.and_then(|message| create(Some(message), field.get()?));
    if let Some((holder, node)) = holder.zip(node) {
        holder.append_copy(node);
    }
    GTRUE
}

/// Returns the node in a message's field.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_message_xml(message: Option<Node>, field: Text) -> Option<Node> {
    contents(message?.elements().find(|child| field.get().is_none_or(|field| child.is_named(field)))).next()
}

/// `xmlDoc`.
#[repr(C)]
struct XmlDoc([u8; 0]);

/// Returns a node's document. Creates one if there is none.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn getDocPtr(node: Option<Node>) -> *mut XmlDoc {
    node.map_or(null_mut(), |node| node.document().as_ptr().cast())
}

/// Returns whether a node has any content.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_has_children(node: Option<Node>) -> gboolean {
    node.and_then(Node::first_child).is_some().into()
}

/// Returns a node's path as in patchsets, for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_get_path(node: Option<Node>) -> *mut c_char {
    node.map_or(null_mut(), |node| malloc_text(&node.path()))
}

/// Returns the first child element with a name, or with any.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn first_named_child(parent: Option<Node>, name: Text) -> Option<Node> {
    let name = name.get();
    parent?.elements().find(|child| name.is_none_or(|name| child.is_named(name)))
}

/// Returns the next sibling element with the same name.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_next_same_xml(node: Option<Node>) -> Option<Node> {
    let node = node?;
    let name = node.name();
    successors(node.next(), |next| next.next()).find(|next| next.is_element() && next.is_named(name))
}

/// Returns the first child with a name. Logs a warning if there must be one.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn find_xml_node(parent: Option<Node>, name: Text, must_find: gboolean) -> Option<Node> {
    let name = name.get()?;
    let found = contents(parent).find(|child| child.is_named(name));
    if found.is_none() && must_find != 0 {
        let parent = parent.as_ref().map_or(c"NULL", Node::name);
        log!(Warning, c"find_xml_node", "Could not find {} in {}.", decode(name), decode(parent));
    }
    found
}

/// Returns the first child with a name and an id, each of which may be left open.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn find_entity(parent: Option<Node>, name: Text, id: Text) -> Option<Node> {
    let (name, id) = (name.get(), id.get());
    let has_id = |child: &Node| id.is_none_or(|id| child.has_value(c"id", Some(id)));
    contents(parent).filter(|child| name.is_none_or(|name| child.is_named(name))).find(has_id)
}

/// Collects copies of the matching nodes from `top` down. Returns their number.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn find_xml_children(
    copies: InOut<Option<Node>>,
    top: Option<Node>,
    name: Text,
    field: Text,
    value: Text,
    enters_matches: gboolean,
) -> c_int {
    let Some((copies, top)) = copies.zip(top) else { return 0 };
    let (name, field, value) = (name.get(), field.get(), value.get());
    let matches = |node: Node| {
        let has_value = |value| field.is_some_and(|field| node.has_value_ignoring_case(field, value));
        !node.is_text() && name.is_none_or(|name| node.is_named_ignoring_case(name)) && value.is_none_or(has_value)
    };
    let found: Vec<Node> =
        top.walk_into(|node| enters_matches != 0 || !matches(node)).filter(|node| matches(*node)).collect();
    if !found.is_empty() {
        *copies = copies.or_else(|| Node::new_root(c"find_xml_children"));
    }
    let copied = found.into_iter().filter_map(|node| copies.as_ref()?.append_copy(node));
    c_int::try_from(copied.count()).unwrap_or(c_int::MAX)
}

/// Sets an attribute, and evaluates an increment.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn expand_plus_plus(node: Option<Node>, name: Text, value: Text) {
    if let (Some(node), Some(name), Some(value)) = (node, name.get(), value.get()) {
        assign(node, name, value);
    }
}

/// Does the same for all attributes of another element. Stops once a change of the document was refused.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn copy_in_properties(target: Option<Node>, source: Option<Node>) {
    let Some((target, source)) = target.zip(source) else { return };
    for (name, value) in source.attributes() {
        assign(target, &name, &value);
        if target.tracking().is_some_and(Tracking::is_denied) {
            break;
        }
    }
}

/// Evaluates the increments in a tree, starting from 0.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn fix_plus_plus_recursive(top: Option<Node>) {
    let may_increment = |_: &CStr, value: &CStr| value.to_bytes().contains(&b'+');
    for node in top.into_iter().flat_map(Node::walk) {
        for (name, value) in node.attributes_where(may_increment) {
            if let Some(sum) = evaluate_increment(&decode(&name), None, &decode(&value)) {
                node.set(&name, c_text(&sum));
            }
        }
    }
}

/// Merges an element into the first one with its name and id. Returns whether there is one.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn update_xml_child(top: Option<Node>, update: Option<Node>) -> gboolean {
    let Some((top, update)) = top.zip(update) else { return GFALSE };
    let (name, id) = (update.name(), update.value(c"id"));
    let found =
        top.walk().find(|node| node.is_element() && node.is_named(name) && node.has_value(c"id", id.as_deref()));
    found.zip(update.read()).is_some_and(|(found, data)| found.merge(&data).is_ok()).into()
}

/// Replaces or deletes the first element that `update` refers to. Returns whether there is one.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn replace_xml_child(
    parent: Option<Node>,
    top: Option<Node>,
    update: Option<Node>,
    delete_only: gboolean,
) -> gboolean {
    let Some((top, update)) = top.zip(update) else { return GFALSE };
    let (id, wanted) = (update.value(c"id"), if delete_only == 0 { Vec::new() } else { update.attributes() });
    let is_target = |node: &Node| {
        node.is_named_ignoring_case(update.name())
            && (id.is_none() || node.has_value(c"id", id.as_deref()))
            && wanted.iter().all(|(name, value)| node.has_value_ignoring_case(name, value))
    };
    let mut candidates = top.walk().skip(parent.is_none().into()).filter(|node| !node.is_text());
    let Some(found) = candidates.find(is_target) else { return GFALSE };
    // SAFETY: not used again, by the header's contract
    unsafe { if delete_only == 0 { found.replace_by_copy(update) } else { found.free() } };
    GTRUE
}

/// Deletes the descendants that say nothing. Returns whether the node itself says nothing.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn can_prune_leaf(top: Option<Node>) -> gboolean {
    // SAFETY: deleted nodes are not used again, by the header's contract
    top.is_none_or(|top| unsafe { prune(top) }).into()
}
