//! Logs trees, tracked changes and patchsets, in the name of the caller's function.

mod newer;
#[cfg(not(pacemaker_3))]
mod older;

use core_xml::{Document, Element};
use sys_xml::live::Node;

/// Returns a document with a copy of an element or comment, and that copy.
fn copy_of(node: Node) -> Option<(Document, Element)> {
    if let Some(comment) = node.comment() {
        let mut holder = Document::new("holder");
        let copy = holder.append_comment(holder.root(), &super::decode(comment));
        return Some((holder, copy));
    }
    let document = node.read()?;
    let root = document.root();
    Some((document, root))
}
