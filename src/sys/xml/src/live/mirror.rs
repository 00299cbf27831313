//! Changes a tree of libxml2 with code that works on documents, at a cost that depends on the change and not on the tree.
//!
//! A mirror is a document with the elements that were opened. Their other children are left out, or only hold their
//! positions. After a change, the opened elements are written back. Nodes that are still there keep their addresses.

use super::{
    Node, Values,
    branches::{Branches, Rest},
};
use crate::{
    node::{self, c_text},
    tree::build_nodes,
};
use core_types::text::from_bytes;
use core_xml::{Document, Element, PatchError, PatchPath, Reach, patch_paths};
use rustc_hash::{FxHashMap, FxHashSet};
use std::ptr::null_mut;

/// A document that stands for an element of libxml2 and some of its descendants.
#[derive(Debug)]
pub struct Mirror {
    document: Document,
    top: Node,
    nodes: FxHashMap<Element, Node>,
    opened: FxHashMap<Element, Children>,
}

/// Which children of an opened element the mirror has.
#[derive(Debug)]
enum Children {
    All,
    /// Only these. A change may delete them, but must not depend on positions.
    Only(Vec<Element>),
}

impl Mirror {
    /// Mirrors an element with all its content. Returns `None` for other nodes.
    #[must_use]
    pub fn whole(top: Node) -> Option<Mirror> {
        let mut mirror = Mirror::closed(top)?;
        let mut closed = vec![(mirror.document.root(), top)];
        while let Some((id, element)) = closed.pop() {
            for child in element.children() {
                let copy = mirror.add(id, child);
                closed.extend(child.is_element().then_some((copy, child)));
            }
            mirror.open(id, Children::All);
        }
        Some(mirror)
    }

    /// Mirrors what the changes on some paths depend on. The first step of each path stands for the element itself.
    fn along(top: Node, paths: &[PatchPath<'_>]) -> Option<Mirror> {
        if paths.iter().any(|path| path.reach == Reach::Document) {
            return Mirror::whole(top);
        }

        let mut mirror = Mirror::closed(top)?;
        let below_top = paths.iter().filter_map(|path| Some(Rest { steps: path.steps.get(1..)?, reach: path.reach }));
        let mut closed = vec![(mirror.document.root(), top, below_top.collect::<Vec<_>>())];
        while let Some((id, element, paths)) = closed.pop() {
            let needs_positions = paths.iter().any(|path| path.needs_positions());
            let mut branches = Branches::of(paths);
            let mut reached = Vec::new();
            for child in element.children() {
                if branches.is_done() && !needs_positions {
                    break;
                }
                let rests = branches.follow(child);
                if !rests.is_empty() {
                    let copy = mirror.add(id, child);
                    reached.push(copy);
                    closed.push((copy, child, rests));
                } else if needs_positions {
                    mirror.hold_position(id, child);
                }
            }
            mirror.open(id, if needs_positions { Children::All } else { Children::Only(reached) });
        }
        Some(mirror)
    }

    /// Mirrors an element and the positions of its children.
    fn top_only(top: Node) -> Option<Mirror> {
        let mut mirror = Mirror::closed(top)?;
        let root = mirror.document.root();
        top.children().for_each(|child| mirror.hold_position(root, child));
        mirror.open(root, Children::All);
        Some(mirror)
    }

    fn closed(top: Node) -> Option<Mirror> {
        let document = top.is_element().then(|| Document::new(&from_bytes(top.name().to_bytes())))?;
        let nodes = FxHashMap::from_iter([(document.root(), top)]);
        Some(Mirror { document, top, nodes, opened: FxHashMap::default() })
    }

    /// Appends the copy of a child, without attributes or content.
    fn add(&mut self, parent: Element, child: Node) -> Element {
        let copy = if child.is_element() {
            // SAFETY: a living element
            self.document.append_element(parent, &unsafe { node::name(child.as_ptr()) })
        } else if let Some(comment) = child.comment() {
            self.document.append_comment(parent, &from_bytes(comment.to_bytes()))
        } else {
            self.document.append_text(parent, "")
        };
        self.nodes.insert(copy, child);
        copy
    }

    /// Appends a node that takes a child's position. No path finds it, unless the child is a comment.
    fn hold_position(&mut self, parent: Element, child: Node) {
        if child.is_element() {
            self.nodes.insert(self.document.append_text(parent, ""), child);
        } else {
            self.add(parent, child);
        }
    }

    /// Reads the attributes of an element whose children were added.
    fn open(&mut self, id: Element, children: Children) {
        // SAFETY: a living element
        unsafe { node::read_attributes(self.nodes[&id].as_ptr(), &mut self.document, id) };
        self.opened.insert(id, children);
    }

    /// Changes the document with tracking, and then the tree.
    ///
    /// # Errors
    /// Those of `change`. The tree is unchanged then.
    ///
    /// # Safety
    /// No handle of a node that `change` deletes or replaces is used again. The top element always stays.
    pub unsafe fn change<E>(
        mut self,
        values: Values,
        change: impl FnOnce(&mut Document) -> Result<(), E>,
    ) -> Result<(), E> {
        // also keeps the ids of deleted nodes from being used again
        self.document.track();
        change(&mut self.document)?;
        let mut open = vec![(self.document.root(), self.top)];
        while let Some((id, element)) = open.pop() {
            self.write_attributes(id, element, values);
            let opened = self.document.elements(id).filter(|child| self.opened.contains_key(child));
            open.extend(opened.map(|child| (child, self.nodes[&child])));

            if let Some(Children::Only(reached)) = self.opened.get(&id) {
                for gone in reached.iter().filter(|child| self.document.parent(**child).is_none()) {
                    // SAFETY: not used again, by the caller's contract
                    unsafe { self.nodes[gone].remove() };
                }
                continue;
            }
            let node_of = |child| {
                let create =
                    || build_nodes(&self.document, child, element.document_ptr(), values, usize::MAX).map(Node);
                self.nodes.get(&child).copied().or_else(create)
            };
            let children: Vec<Node> = self.document.children(id).filter_map(node_of).collect();
            // SAFETY: documents keep nodes below their parents; the caller's contract covers the deleted ones
            unsafe { set_children(element, &children) };
        }
        Ok(())
    }

    /// Gives an element the attributes of its copy. Those that keep their value and position are not touched.
    fn write_attributes(&self, id: Element, element: Node, values: Values) {
        if element.has_attributes_of(&self.document, id) {
            return;
        }

        let Some(old) = element.read_attributes() else { return };
        let pairs = old.attributes(old.root()).zip(self.document.attributes(id));
        let in_place = pairs.take_while(|(old, new)| old.name() == new.name()).count();
        for attribute in old.attributes(old.root()).skip(in_place) {
            element.unset(&c_text(attribute.name()));
        }
        for (index, new) in self.document.attributes(id).enumerate() {
            if index >= in_place || old.attribute(old.root(), new.name()) != Some(new.value()) {
                element.set(&c_text(new.name()), c_text(&values.encode(new.value())));
            }
        }
    }
}

/// Gives an element these children, and frees its other ones. libxml2's functions would join neighbouring texts.
///
/// # Safety
/// Each child is listed once, and is the element's or a new node of its document. No handle of the other ones is used again.
unsafe fn set_children(element: Node, children: &[Node]) {
    if element.children().eq(children.iter().copied()) {
        return;
    }
    let kept: FxHashSet<Node> = children.iter().copied().collect();
    for gone in element.children().filter(|child| !kept.contains(child)) {
        // SAFETY: not used again, by the caller's contract
        unsafe { gone.remove() };
    }
    let at =
        |index: Option<usize>| index.and_then(|index| children.get(index)).map_or(null_mut(), |child| child.as_ptr());
    // SAFETY: living nodes that no other element has, by the caller's contract; all links among them are written
    unsafe {
        for (index, child) in children.iter().enumerate() {
            (*child.as_ptr()).parent = element.as_ptr();
            (*child.as_ptr()).prev = at(index.checked_sub(1));
            (*child.as_ptr()).next = at(Some(index + 1));
        }
        (*element.as_ptr()).children = at(Some(0));
        (*element.as_ptr()).last = at(children.len().checked_sub(1));
    }
}

/// Applies a patchset to a CIB in place. Only a digest or format 1 makes this read the whole CIB.
///
/// # Errors
/// As [`Document::apply`]. The CIB is unchanged, except after [`PatchError::Digest`].
///
/// # Safety
/// No handle of a deleted node is used again. Format 1 replaces all nodes below `cib`.
pub unsafe fn apply_patchset(
    cib: Node,
    mut patchset: Document,
    check_version: bool,
    values: Values,
) -> Result<(), PatchError> {
    let not_an_element = || PatchError::Failed("the CIB is no element".to_owned());
    let Some(paths) = patch_paths(&patchset) else {
        let mut whole = cib.read().ok_or_else(not_an_element)?;
        whole.apply(&patchset, check_version)?;
        let replace = |mirror: &mut Document| {
            mirror.replace(mirror.root(), &whole, whole.root());
            Ok(())
        };
        // SAFETY: the caller's contract, passed on
        return unsafe { Mirror::top_only(cib).ok_or_else(not_an_element)?.change(values, replace) };
    };
    let mirror = Mirror::along(cib, &paths).ok_or_else(not_an_element)?;
    let digest = patchset.attribute(patchset.root(), "digest").map(str::to_owned);
    patchset.remove_attribute(patchset.root(), "digest");
    // SAFETY: the caller's contract, passed on
    unsafe { mirror.change(values, |document| document.apply(&patchset, check_version)) }?;
    digest.map_or(Ok(()), |digest| cib.read().ok_or_else(not_an_element)?.verify_digest(&digest))
}
