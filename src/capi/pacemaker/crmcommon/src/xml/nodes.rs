//! Copies and frees trees.

use capi_ffi::pacemaker::entry;
use glib_sys::gboolean;
use sys_xml::live::{self, Node};

/// Creates an element below a parent, or as the root of a new document. Returns `None` for an empty name.
pub(super) fn create(parent: Option<Node>, name: &std::ffi::CStr) -> Option<Node> {
    match parent {
        _ if name.is_empty() => None,
        Some(parent) => parent.append_element(name),
        None => Node::new_root(name),
    }
}

/// Copies an element with its attributes sorted by name, and its children either likewise or as they are. Text is left out. 3.0 also
/// leaves out comments, which 2.1 sorts as if they were elements.
pub(super) fn sorted(top: Node, parent: Option<Node>, is_recursive: bool) -> Option<Node> {
    let is_copied = |child: &Node| if cfg!(pacemaker_3) { child.is_element() } else { !child.is_text() };
    let result = create(parent, top.name())?;
    let mut open = vec![(top, result)];
    while let Some((original, copy)) = open.pop() {
        let mut attributes = original.attributes();
        attributes.sort();
        for (name, value) in attributes {
            copy.set(&name, value);
        }
        for child in original.children().filter(is_copied).filter(|child| *child != result) {
            if is_recursive {
                open.extend(create(Some(copy), child.name()).map(|copy| (child, copy)));
            } else {
                copy.append_copy(child);
            }
        }
    }
    Some(result)
}

/// Prepares libxml2. Finds the release and the schemas, while the program still has its environment and its files.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_init() {
    live::initialize();
    let _release = pacemaker_client::nearest_release();
    super::schemas::load();
}

/// Frees the schemas. libxml2 stays usable, because other libraries of the program may still need it.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn crm_xml_cleanup() {
    super::schemas::unload();
}

/// Copies a node into a new document.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn copy_xml(node: Option<Node>) -> Option<Node> {
    node?.copy()
}

/// Copies an element with sorted attributes.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn sorted_xml(node: Option<Node>, parent: Option<Node>, recursive: gboolean) -> Option<Node> {
    sorted(node?, parent, recursive != 0)
}

/// Frees a node, and its document if it is the root.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn free_xml(node: Option<Node>) {
    if let Some(node) = node {
        // SAFETY: not used again, by the header's contract
        unsafe { node.free() };
    }
}

/// Frees a node, but never its document.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_free_xml_subtree(node: Option<Node>) {
    if let Some(node) = node {
        // SAFETY: not used again, by the header's contract
        unsafe { node.remove() };
    }
}
