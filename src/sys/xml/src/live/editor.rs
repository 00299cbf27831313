//! Lets core's code change the nodes of libxml2 in place, and undoes the changes if it fails.

use super::{Node, Tracking, Values, view::View};
use crate::tree::{build_nodes, c_text};
use core_xml::{Attribute, Deletion, Editable, Kind, Marks, Tracked, Tree};
use std::{borrow::Cow, ffi::CString};

/// A series of changes of an element and its descendants. They are tracked and checked like all others.
///
/// As for a [`View`], nothing else changes the tree meanwhile. No other view reads it.
pub(super) struct Editor {
    view: View,
    values: Values,
    journal: Vec<Undo>,
}

/// A change with what is needed to undo it.
enum Undo {
    /// An attribute had this value, or did not exist. Only the last attribute is ever removed, so it returns to its place.
    Attribute {
        element: Node,
        name: CString,
        old: Option<CString>,
    },
    Inserted(Node),
    Moved {
        node: Node,
        parent: Node,
        next: Option<Node>,
    },
    /// A node has left its place. It is freed, and its deletion recorded, when all changes have succeeded.
    Removed {
        node: Node,
        parent: Node,
        next: Option<Node>,
        deletion: Option<Deletion>,
    },
}

impl Editor {
    /// Starts to change an element. Returns `None` for other nodes.
    pub(super) fn new(top: Node, values: Values) -> Option<Editor> {
        Some(Editor { view: View::of_element(top)?, values, journal: Vec::new() })
    }

    /// Keeps the changes.
    ///
    /// # Safety
    /// No handle of a deleted node is used again.
    pub(super) unsafe fn commit(self) {
        let tracking = self.view.root().tracking();
        for undo in self.journal {
            let Undo::Removed { node, deletion, .. } = undo else { continue };

            if let Some((tracking, deletion)) = tracking.zip(deletion) {
                tracking.record_deletion(deletion);
            }
            // SAFETY: the caller's contract, passed on
            unsafe { node.remove() };
        }
    }

    /// Undoes the changes. In a tracked document, the elements that they touched stay marked.
    pub(super) fn revert(self) {
        for undo in self.journal.into_iter().rev() {
            match undo {
                Undo::Attribute { element, name, old: Some(old) } => drop(element.set(&name, old)),
                Undo::Attribute { element, name, old: None } => element.unset(&name),
                // SAFETY: only this editor has had its handle, and the later changes are undone
                Undo::Inserted(node) => unsafe { node.remove() },
                // SAFETY: the later changes are undone, so `next` is a child of `parent` again
                Undo::Moved { node, parent, next } | Undo::Removed { node, parent, next, .. } => unsafe {
                    node.move_to(parent, next);
                },
            }
        }
    }

    /// Sets an attribute, or removes it.
    fn change_attribute(&mut self, element: Node, name: CString, value: Option<CString>) {
        let old = element.value(&name);
        match value {
            Some(value) => drop(element.set(&name, value)),
            None => element.unset(&name),
        }
        self.journal.push(Undo::Attribute { element, name, old });
    }
}

impl Editable for Editor {
    fn set_attribute(&mut self, node: Node, name: &str, value: &str) {
        if !self.view.has_value(node, name, value) {
            self.change_attribute(node, c_text(name), Some(c_text(&self.values.encode(value))));
        }
    }

    /// Attributes that keep their position and value are not touched, so a program's pointers to them stay valid.
    fn replace_attributes<T: Tree>(&mut self, node: Node, from: &T, element: T::Node) {
        if !node.check_change() {
            return;
        }

        let mut in_place = 0;
        let mut changed = Vec::new();
        let mut old = self.view.attributes(node);
        let mut is_in_place = true;
        for new in from.attributes(element) {
            let same = if is_in_place { old.next().filter(|old| old.name() == new.name()) } else { None };
            is_in_place = same.is_some();
            in_place += usize::from(is_in_place);

            if same.is_none_or(|old| old.value() != new.value()) {
                changed.push(new);
            }
        }
        drop(old);

        let surplus: Vec<CString> = node.distinct_properties().skip(in_place).map(|old| old.owned_name()).collect();
        for name in surplus.into_iter().rev() {
            self.change_attribute(node, name, None);
        }
        for new in changed {
            self.set_attribute(node, new.name(), new.value());
        }
    }

    fn append_element(&mut self, parent: Node, name: &str) -> Node {
        let element = parent.append_element(&c_text(name)).expect("core appends only to elements");
        self.journal.push(Undo::Inserted(element));
        element
    }

    fn insert_copy<T: Tree>(&mut self, parent: Node, next: Option<Node>, from: &T, top: T::Node) -> Node {
        let copy = build_nodes(from, top, parent.document_ptr(), self.values, usize::MAX);
        let copy = Node(copy.expect("the depth has no limit"));
        // SAFETY: a new node of the same document; core passes an element and one of its children
        unsafe { copy.link(parent, next) };

        if let Some(tracking) = parent.tracking() {
            tracking.record_creation(copy);
        }
        self.journal.push(Undo::Inserted(copy));
        copy
    }

    fn remove(&mut self, node: Node) {
        let Some(parent) = self.view.parent(node) else { return };
        if !node.check_change() {
            return;
        }

        let deletion = node.tracking().and_then(|_| Tracking::describe_deletion(node));
        self.journal.push(Undo::Removed { node, parent, next: node.next(), deletion });
        node.unlink();
    }

    fn reorder(&mut self, node: Node, next: Option<Node>) {
        let Some(parent) = self.view.parent(node) else { return };
        if next == Some(node) {
            return;
        }

        self.journal.push(Undo::Moved { node, parent, next: node.next() });
        // SAFETY: the node's own parent; core passes one of its other children
        unsafe { node.move_to(parent, next) };
    }

    fn mark_moved(&mut self, node: Node) {
        if let Some(tracking) = node.tracking() {
            tracking.record_move(node);
        }
    }
}

impl Tree for Editor {
    type Node = Node;

    fn root(&self) -> Node {
        self.view.root()
    }

    fn parent(&self, node: Node) -> Option<Node> {
        self.view.parent(node)
    }

    fn first_child(&self, node: Node) -> Option<Node> {
        self.view.first_child(node)
    }

    fn next(&self, node: Node) -> Option<Node> {
        self.view.next(node)
    }

    fn kind(&self, node: Node) -> Kind<'_> {
        self.view.kind(node)
    }

    fn attributes(&self, node: Node) -> impl Iterator<Item = Attribute<'_>> {
        self.view.attributes(node)
    }

    fn attribute(&self, node: Node, name: &str) -> Option<&str> {
        self.view.attribute(node, name)
    }

    fn is_named(&self, node: Node, name: &str) -> bool {
        self.view.is_named(node, name)
    }

    fn has_value(&self, node: Node, name: &str, value: &str) -> bool {
        self.view.has_value(node, name, value)
    }
}

/// The document must be tracked.
impl Tracked for Editor {
    fn marks(&self, node: Node) -> Marks {
        self.view.marks(node)
    }

    fn marked_attributes(&self, node: Node) -> impl Iterator<Item = Attribute<'_>> {
        self.view.marked_attributes(node)
    }

    fn deletions(&self) -> Cow<'_, [Deletion]> {
        self.view.deletions()
    }
}
