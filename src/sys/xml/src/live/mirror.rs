//! Changes a tree of libxml2 with code that works on documents, at a cost that depends on the change and not on the tree.
//!
//! A mirror is a document with the elements that were opened. Of their other children it has only the names and ids. After a
//! change, the opened elements are written back. Nodes that are still there keep their addresses.

use super::{Node, Values};
use crate::{
    node::{self, c_text},
    tree::build_nodes,
};
use core_types::text::from_bytes;
use core_xml::{Document, Element, PatchError, PathStep, patch_paths};
use std::{
    collections::{HashMap, HashSet},
    ptr::null_mut,
};

/// A document that stands for an element of libxml2 and some of its descendants.
#[derive(Debug)]
pub struct Mirror {
    document: Document,
    top: Node,
    nodes: HashMap<Element, Node>,
    opened: HashSet<Element>,
}

impl Mirror {
    /// Mirrors an element with all its content. Returns `None` for other nodes.
    #[must_use]
    pub fn whole(top: Node) -> Option<Mirror> {
        let mut mirror = Mirror::closed(top)?;
        let mut closed = vec![mirror.document.root()];
        while let Some(element) = closed.pop() {
            mirror.open(element);
            closed.extend(mirror.document.elements(element));
        }
        Some(mirror)
    }

    /// Mirrors an element and all those on some paths. The first step of each path stands for the element itself.
    fn along(top: Node, paths: &[Vec<PathStep<'_>>]) -> Option<Mirror> {
        let mut mirror = Mirror::closed(top)?;
        let below_top: Vec<&[PathStep<'_>]> = paths.iter().filter_map(|path| path.get(1..)).collect();
        let mut closed = vec![(mirror.document.root(), below_top)];
        while let Some((element, paths)) = closed.pop() {
            mirror.open(element);
            let mut by_step: HashMap<PathStep<'_>, Vec<&[PathStep<'_>]>> = HashMap::new();
            for (step, rest) in paths.into_iter().filter_map(<[_]>::split_first) {
                by_step.entry(*step).or_default().push(rest);
            }
            for child in mirror.document.elements(element) {
                let name = mirror.document.name(child).unwrap_or_default();
                let ids = [Some(None), mirror.document.id(child).map(Some)].into_iter().flatten();
                let rests: Vec<_> =
                    ids.filter_map(|id| by_step.get(&PathStep { name, id })).flatten().copied().collect();
                if !rests.is_empty() {
                    closed.push((child, rests));
                }
            }
        }
        Some(mirror)
    }

    fn closed(top: Node) -> Option<Mirror> {
        let document = top.is_element().then(|| Document::new(&from_bytes(top.name().to_bytes())))?;
        Some(Mirror { nodes: HashMap::from([(document.root(), top)]), document, top, opened: HashSet::new() })
    }

    /// Reads an element's attributes, and the names and ids of its children.
    fn open(&mut self, id: Element) {
        let (element, document) = (self.nodes[&id], &mut self.document);
        self.opened.insert(id);
        document.remove_attribute(id, "id");
        // SAFETY: a living element
        unsafe { node::read_attributes(element.as_ptr(), document, id) };
        for child in element.children() {
            let copy = if child.is_element() {
                // SAFETY: a living element
                let key = unsafe { node::attribute(child.as_ptr(), "id") };
                document.append_element_with(
                    id,
                    &from_bytes(child.name().to_bytes()),
                    key.as_deref().map(|key| ("id", key)),
                )
            } else if let Some(comment) = child.comment() {
                document.append_comment(id, &from_bytes(comment.to_bytes()))
            } else {
                // only its position matters
                document.append_text(id, "")
            };
            self.nodes.insert(copy, child);
        }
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
            let mut children = Vec::new();
            for child in self.document.children(id) {
                let known = self.nodes.get(&child).copied();
                open.extend(known.filter(|_| self.opened.contains(&child)).map(|known| (child, known)));
                let create =
                    || build_nodes(&self.document, child, element.document_ptr(), values, usize::MAX).map(Node);
                children.extend(known.or_else(create));
            }
            // SAFETY: documents keep nodes below their parents; the caller's contract covers the deleted ones
            unsafe { set_children(element, &children) };
        }
        Ok(())
    }

    /// Gives an element the attributes of its copy. Those that keep their value and position are not touched.
    fn write_attributes(&self, id: Element, element: Node, values: Values) {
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
    let kept: HashSet<Node> = children.iter().copied().collect();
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
        return unsafe { Mirror::closed(cib).ok_or_else(not_an_element)?.change(values, replace) };
    };
    let mirror = Mirror::along(cib, &paths).ok_or_else(not_an_element)?;
    let digest = patchset.attribute(patchset.root(), "digest").map(str::to_owned);
    patchset.remove_attribute(patchset.root(), "digest");
    // SAFETY: the caller's contract, passed on
    unsafe { mirror.change(values, |document| document.apply(&patchset, check_version)) }?;
    digest.map_or(Ok(()), |digest| cib.read().ok_or_else(not_an_element)?.verify_digest(&digest))
}
