//! Changes of a tree.
//!
//! After [`Document::track`], each change marks the changed node and its ancestors. These marks are the basis for a patchset. It
//! also adds an entry to a journal, with which [`Document::revert`] undoes all changes. The cost depends on the size of the
//! changes and not on that of the document. [`Document::accept_changes`] ends tracking and keeps the changes.

use crate::{
    compare::{AttributeOrder, Differing},
    document::Document,
    journal::{Deletion, Journal, Undo},
    node::{Attribute, Element, Kind, Marks},
    storage::{Content, Span},
    tree::{Step, Tracked, Tree},
};
use std::collections::HashSet;

/// A node that changed since tracking began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Touched {
    /// The node is new.
    Created(Element),
    /// The attributes of the node changed.
    Attributes(Element),
    /// The node existed before and was deleted. Its id is valid until the changes are accepted.
    Deleted {
        /// The deleted node.
        node: Element,
        /// Its parent.
        parent: Element,
    },
}

/// The nodes that tracked changes affected.
#[derive(Clone, Debug, Default)]
pub(crate) struct Changes {
    /// Inserted nodes.
    pub(crate) new: HashSet<Element>,
    /// Removed and replaced nodes, but not those that only moved among their siblings.
    pub(crate) gone: Vec<Element>,
    /// Elements with changed attributes, and their old attributes.
    pub(crate) altered: Vec<(Element, Span)>,
    /// Changed nodes and their ancestors.
    pub(crate) around: HashSet<Element>,
}

impl Document {
    /// Starts to track changes, until [`Document::accept_changes`] or [`Document::revert`]. Accepts earlier changes.
    pub fn track(&mut self) {
        self.accept_changes();
        self.journal = Some(Journal::default());
    }

    /// Returns whether anything changed since tracking began. New elements without attributes do not count, as in the reference:
    /// they do not increment the version, and cause no patchset on their own.
    #[must_use]
    pub fn is_dirty(&self) -> bool {
        !self.deletions.is_empty() || self.node(self.root()).marks.intersects(Marks::DIRTY | Marks::CREATED)
    }

    /// Returns the nodes that changes affected since tracking began. Returns `None` without tracking, or if the root was
    /// replaced.
    pub(crate) fn changes(&self) -> Option<Changes> {
        let mut changes = Changes::default();
        for undo in &self.journal.as_ref()?.0 {
            let place = match undo {
                Undo::Link(node) => {
                    changes.new.insert(*node);
                    *node
                }
                Undo::Unlink { node, parent, .. } => {
                    changes.gone.push(*node);
                    *parent
                }
                Undo::Move { node, parent, .. } => {
                    changes.around.extend(self.ancestors(*node));
                    *parent
                }
                Undo::Attributes(node, old) => {
                    changes.altered.push((*node, *old));
                    *node
                }
                Undo::Root(_) => return None,
            };
            changes.around.extend(self.ancestors(place));
        }
        Some(changes)
    }

    /// Returns the attributes whose values changed since tracking began, with their elements. Returns `None` without tracking, or
    /// if anything else changed. Changes in the content of `ignored` do not count.
    #[must_use]
    pub fn changed_values(&self, ignored: Option<Element>) -> Option<Vec<(Element, Attribute<'_>)>> {
        let mut changed = Vec::new();
        for undo in &self.journal.as_ref()?.0 {
            let parent = match undo {
                Undo::Unlink { parent, .. } | Undo::Move { parent, .. } => Some(*parent),
                Undo::Link(node) | Undo::Attributes(node, _) => self.parent(*node),
                Undo::Root(_) => None,
            };
            if parent.is_some_and(|parent| self.ancestors(parent).any(|node| Some(node) == ignored)) {
                continue;
            }

            let Undo::Attributes(node, old) = undo else { return None };
            if self.attributes(*node).count() != old.length() {
                return None;
            }
            for attribute in self.attributes(*node) {
                let before = self.storage.attributes(*old).find(|old| old.name == attribute.name)?;
                if before.value != attribute.value {
                    changed.push((*node, attribute));
                }
            }
        }
        Some(changed)
    }

    /// Keeps the changes and ends tracking.
    pub fn accept_changes(&mut self) {
        if let Some(journal) = self.journal.take() {
            self.clear_marks(self.root());
            self.deletions.clear();
            for undo in journal.0 {
                if let Undo::Unlink { node, .. } | Undo::Root(node) = undo {
                    self.release(node);
                }
            }
        }
        self.compact();
    }

    /// Reverts all changes and ends tracking.
    pub fn revert(&mut self) {
        let Some(journal) = self.journal.take() else { return };
        self.clear_marks(self.root());
        self.deletions.clear();
        for undo in journal.0.into_iter().rev() {
            match undo {
                Undo::Link(node) => {
                    self.unlink(node);
                    self.release(node);
                }
                Undo::Unlink { node, parent, next } => {
                    self.link(node, parent, next);
                    self.clear_marks(node);
                }
                Undo::Move { node, parent, next } => {
                    self.unlink(node);
                    self.link(node, parent, next);
                }
                Undo::Attributes(node, attributes) => self.node_mut(node).attributes = attributes,
                Undo::Root(node) => {
                    let replaced = self.root();
                    self.set_root(node);
                    self.release(replaced);
                    self.clear_marks(node);
                }
            }
        }
    }

    /// Returns the changes since tracking began, deletions last. After a replacement, only nodes without a counterpart count as
    /// deleted.
    #[must_use]
    pub fn touched(&self) -> Vec<Touched> {
        let mut touched = Vec::new();
        let mut walk = self.walk(self.root());
        while let Some(step) = walk.next() {
            let Step::Enter(node) = step else { continue };
            let marks = self.node(node).marks;
            if marks.contains(Marks::CREATED) {
                touched.push(Touched::Created(node));
            } else if self.storage.entries(self.node(node).attributes).iter().any(|entry| !entry.marks.is_empty()) {
                touched.push(Touched::Attributes(node));
            } else if !marks.intersects(Marks::DIRTY | Marks::HAS_NEW) {
                walk.skip_children();
            }
        }
        let gone = self.deletions.iter().filter_map(|deletion| deletion.place);
        touched.extend(gone.map(|(node, parent)| Touched::Deleted { node, parent }));
        touched
    }

    /// Returns the attributes of an element that changed since tracking began, and whether each still exists.
    pub fn changed_attributes(&self, node: Element) -> impl Iterator<Item = (&str, bool)> {
        self.storage
            .attributes(self.node(node).attributes)
            .filter(|attribute| attribute.marks.intersects(Marks::DIRTY | Marks::DELETED))
            .map(|attribute| (attribute.name, !attribute.marks.contains(Marks::DELETED)))
    }

    /// Returns the nodes that existed before tracking began and were deleted since, in order.
    #[must_use]
    pub fn deletions(&self) -> &[Deletion] {
        &self.deletions
    }

    /// Sets an attribute. Existing attributes keep their position; new and previously removed ones are appended. Setting the same
    /// value again is no change.
    pub fn set_attribute(&mut self, node: Element, name: &str, value: &str) {
        let entries = self.storage.entries(self.node(node).attributes);
        let known = entries.iter().position(|entry| self.storage.is_text(entry.name, name));
        if let Some(known) = known.map(|index| self.storage.attribute(entries[index]))
            && known.value == value
            && !known.marks.contains(Marks::DELETED)
        {
            return;
        }
        self.save_attributes(node);
        let marks = self.mark_of_change();
        let list = self.node(node).attributes;
        match known {
            Some(index) if !self.storage.entries(list)[index].marks.contains(Marks::DELETED) => {
                let value = self.storage.push_text(value);
                let entry = &mut self.storage.entries_mut(list)[index];
                entry.value = value;
                entry.marks = marks | (entry.marks & Marks::CREATED);
            }
            _ => {
                if known.is_some() {
                    self.node_mut(node).attributes = self.storage.retain(list, |attribute| attribute.name != name);
                }
                let marks = if marks.is_empty() { marks } else { marks | Marks::CREATED };
                self.push_attribute(node, Attribute { name, value, marks });
            }
        }
        self.mark_dirty(node);
    }

    /// Replaces all attributes of an element, including their order.
    pub(crate) fn set_attributes<'a>(&mut self, node: Element, new: impl Iterator<Item = Attribute<'a>>) {
        let new: Vec<Attribute<'_>> = new.collect();
        let old: Vec<Attribute<'_>> = self.attributes(node).collect();
        let differing = Differing::of(&old, &new, AttributeOrder::Significant);
        self.save_attributes(node);
        self.node_mut(node).attributes = Span::default();
        new.iter().for_each(|attribute| self.append_attribute(node, attribute.name, attribute.value));
        if self.journal.is_some() {
            self.mark_attributes(node, differing);
        }
        self.mark_dirty(node);
    }

    /// Marks the attributes of an element that differ from older ones.
    pub(crate) fn mark_attributes(&mut self, node: Element, differing: Differing) {
        let list = self.node(node).attributes;
        for (entry, marks) in self.storage.entries_mut(list).iter_mut().zip(differing.marks) {
            entry.marks = marks;
        }
        for (name, value) in &differing.deleted {
            self.push_attribute(node, Attribute { name, value, marks: Marks::DELETED });
        }
    }

    /// Returns the mark of a new or changed attribute: `DIRTY`, or none without tracking.
    fn mark_of_change(&self) -> Marks {
        if self.journal.is_some() { Marks::DIRTY } else { Marks::empty() }
    }

    /// Appends an attribute with its marks. Neither checks for duplicates nor writes to the journal.
    fn push_attribute(&mut self, node: Element, attribute: Attribute<'_>) {
        let entry = self.storage.push_attribute(attribute);
        self.node_mut(node).attributes = self.storage.push_entry(self.node(node).attributes, entry);
    }

    /// Adds an attribute that does not exist yet. This is not tracked as a change.
    pub(crate) fn append_attribute(&mut self, node: Element, name: &str, value: &str) {
        self.push_attribute(node, Attribute::new(name, value));
    }

    /// Removes an attribute, if it exists.
    pub fn remove_attribute(&mut self, node: Element, name: &str) {
        self.remove_attributes(node, |attribute| attribute == name);
    }

    /// Removes the attributes whose names match.
    pub fn remove_attributes(&mut self, node: Element, mut matches: impl FnMut(&str) -> bool) {
        if !self.attributes(node).any(|attribute| matches(attribute.name())) {
            return;
        }
        self.save_attributes(node);
        let list = self.node(node).attributes;
        if self.journal.is_some() {
            for index in 0..list.length() {
                if matches(self.storage.text(self.storage.entries(list)[index].name)) {
                    self.storage.entries_mut(list)[index].marks = Marks::DELETED;
                }
            }
        } else {
            self.node_mut(node).attributes = self.storage.retain(list, |attribute| !matches(attribute.name));
        }
        self.mark_dirty(node);
    }

    /// Appends a new element. It counts as a change once it gets an attribute.
    pub fn append_element(&mut self, parent: Element, name: &str) -> Element {
        let node = self.allocate(Kind::Element(name));
        self.insert(node, parent, None, Marks::HAS_NEW);
        node
    }

    /// Appends a new element with attributes, whose names must differ.
    pub fn append_element_with<'a>(
        &mut self,
        parent: Element,
        name: &str,
        attributes: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Element {
        let node = self.append_element(parent, name);
        let marks = self.mark_of_change();
        for (name, value) in attributes {
            self.push_attribute(node, Attribute { name, value, marks });
        }
        if self.node(node).attributes.length() > 0 {
            self.mark_dirty(node);
        }
        node
    }

    /// Appends a new text.
    pub fn append_text(&mut self, parent: Element, text: &str) -> Element {
        self.append_leaf(parent, Kind::Text(text))
    }

    /// Appends a new comment.
    pub fn append_comment(&mut self, parent: Element, comment: &str) -> Element {
        self.append_leaf(parent, Kind::Comment(comment))
    }

    /// Appends a new CDATA section.
    pub fn append_cdata(&mut self, parent: Element, data: &str) -> Element {
        self.append_leaf(parent, Kind::Cdata(data))
    }

    /// Appends a text, comment or CDATA section, which counts as a change at once.
    fn append_leaf(&mut self, parent: Element, kind: Kind<'_>) -> Element {
        let node = self.allocate(kind);
        self.insert(node, parent, None, Marks::DIRTY | Marks::COUNTED);
        node
    }

    /// Inserts a copy of another document's node and its descendants, before `next` or as the last child of `parent`.
    pub fn insert_copy(&mut self, parent: Element, next: Option<Element>, from: &Document, top: Element) -> Element {
        self.insert_tree(parent, next, from, top)
    }

    /// Does the same for a node of any tree.
    pub(crate) fn insert_tree<T: Tree>(
        &mut self,
        parent: Element,
        next: Option<Element>,
        from: &T,
        top: T::Node,
    ) -> Element {
        let copy = self.copy(from, top);
        self.insert(copy, parent, next, Marks::DIRTY | Marks::COUNTED);
        copy
    }

    /// Appends a copy without counting it as a change of the configuration around it (`add_node_copy()`, which only marks the
    /// copy).
    pub fn append_uncounted_copy(&mut self, parent: Element, from: &Document, top: Element) -> Element {
        let copy = self.copy(from, top);
        let is_change = |node| from.name(node).is_none() || from.attributes(node).next().is_some();
        let marks = if from.walk(top).nodes().any(is_change) { Marks::DIRTY } else { Marks::HAS_NEW };
        self.insert(copy, parent, None, marks);
        copy
    }

    /// Counts all new nodes as changes, also those from [`Document::append_element`] that have no attributes.
    pub fn count_new_nodes(&mut self) {
        for touched in self.touched() {
            if let Touched::Created(node) = touched {
                self.mark_dirty(node);
            }
        }
    }

    /// Replaces a node by a copy without marking anything. The old node is kept while changes are tracked.
    pub(crate) fn replace_unmarked(&mut self, node: Element, from: &Document, top: Element) -> Element {
        let new = self.copy(from, top);
        if let Some(parent) = self.parent(node) {
            let next = self.next(node);
            self.unlink(node);
            self.link(new, parent, next);
            self.record_undo(Undo::Unlink { node, parent, next });
            self.record_undo(Undo::Link(new));
        } else {
            self.set_root(new);
            self.record_undo(Undo::Root(node));
        }
        if self.journal.is_none() {
            self.release(node);
        }
        new
    }

    /// Returns a new document with a copy of an element and its descendants.
    #[must_use]
    pub fn extract(&self, node: Element) -> Document {
        self.extract_without(node, node)
    }

    /// Returns a new document with a copy of an element and its descendants. The child `emptied` is copied with its
    /// attributes, but without children.
    #[must_use]
    pub fn extract_without(&self, node: Element, emptied: Element) -> Document {
        let mut document = Document::new(self.name(node).unwrap_or_default());
        let root = document.root();
        document.copy_attributes(root, self, node);
        for child in self.children(node) {
            if child == emptied {
                let copy = document.append_element(root, self.name(child).unwrap_or_default());
                document.copy_attributes(copy, self, child);
            } else {
                document.insert_copy(root, None, self, child);
            }
        }
        document
    }

    /// Deletes a node and its descendants. Does nothing for the root.
    pub fn remove(&mut self, node: Element) {
        let Some(parent) = self.parent(node) else { return };
        let next = self.next(node);
        if self.journal.is_none() {
            self.unlink(node);
            self.release(node);
            return;
        }
        if let Some(deletion) = self.describe_deletion(node) {
            self.deletions.push(Deletion { place: Some((node, parent)), ..deletion });
        }
        self.unlink(node);
        self.record_undo(Undo::Unlink { node, parent, next });
    }

    /// Moves a node before a sibling, or after all of them. Does not mark it (see [`Document::mark_moved`]).
    pub(crate) fn reorder(&mut self, node: Element, next: Option<Element>) {
        let Some(parent) = self.parent(node) else { return };
        let old_next = self.next(node);
        if old_next == next || next == Some(node) {
            return;
        }
        self.unlink(node);
        self.link(node, parent, next);
        self.record_undo(Undo::Move { node, parent, next: old_next });
    }

    /// Removes text between elements, but not CDATA (`pcmk__strip_xml_text()`). Costs nothing in a document without text.
    pub fn strip_text(&mut self, top: Element) {
        if self.texts == 0 {
            return;
        }
        let text: Vec<Element> =
            self.walk(top).nodes().filter(|node| matches!(self.node(*node).content, Content::Text(_))).collect();
        for node in text {
            self.remove(node);
        }
    }

    /// Returns a copy with the attributes of all elements sorted by name. Leaves out text and replaces comments by empty elements
    /// named `comment`, as the reference does (`sorted_xml()`).
    #[must_use]
    pub(crate) fn sorted(&self, top: Element) -> Document {
        let mut sorted = self.extract(top);
        let nodes: Vec<Element> = sorted.walk(sorted.root()).nodes().collect();
        for node in nodes {
            match sorted.kind(node) {
                Kind::Element(_) => sorted.storage.sort_by_name(sorted.node(node).attributes),
                Kind::Comment(_) => sorted.node_mut(node).content = sorted.store(Kind::Element("comment")),
                Kind::Text(_) | Kind::Cdata(_) => sorted.remove(node),
            }
        }
        sorted
    }

    /// Copies a node of another tree and its descendants. The copy has no parent.
    fn copy<T: Tree>(&mut self, from: &T, top: T::Node) -> Element {
        self.copy_reporting(from, top, |_, _| ())
    }

    /// Does the same, and passes each element's copy with the original to `report`.
    pub(crate) fn copy_reporting<T: Tree>(
        &mut self,
        from: &T,
        top: T::Node,
        mut report: impl FnMut(Element, T::Node),
    ) -> Element {
        let mut copies: Vec<Element> = Vec::new();
        let mut top_copy = None;
        for step in from.walk(top) {
            match step {
                Step::Enter(node) => {
                    let kind = from.kind(node);
                    let copy = self.allocate(kind);
                    if matches!(kind, Kind::Element(_)) {
                        self.copy_attributes(copy, from, node);
                        report(copy, node);
                    }
                    if let Some(parent) = copies.last() {
                        self.link(copy, *parent, None);
                    }
                    copies.push(copy);
                }
                Step::Leave(_) => top_copy = copies.pop(),
            }
        }
        top_copy.expect("a walk leaves its top last")
    }

    /// Gives a new element the attributes of another tree's.
    pub(crate) fn copy_attributes<T: Tree>(&mut self, node: Element, from: &T, element: T::Node) {
        self.node_mut(node).attributes = self.storage.push_attributes(from.attributes(element));
    }

    /// Links a new node before `next` or as the last child. With tracking, marks it as created, sets `marks` on it and
    /// its ancestors, and writes to the journal.
    fn insert(&mut self, node: Element, parent: Element, next: Option<Element>, marks: Marks) {
        self.link(node, parent, next);
        if self.journal.is_none() {
            return;
        }
        self.mark_created_and_ancestors(node, marks);
        self.record_undo(Undo::Link(node));
    }

    /// Marks a node and its descendants as new, and the node and its ancestors as changed.
    pub(crate) fn mark_created(&mut self, top: Element) {
        self.mark_created_and_ancestors(top, Marks::DIRTY | Marks::COUNTED);
    }

    /// Marks `top` and its descendants as new. Sets `marks` on `top` and its ancestors, but not on its descendants.
    fn mark_created_and_ancestors(&mut self, top: Element, marks: Marks) {
        let nodes: Vec<Element> = self.walk(top).nodes().collect();
        for node in nodes {
            self.node_mut(node).marks |= Marks::CREATED;
        }
        self.mark_upwards(top, marks);
    }

    /// Appends an entry to the journal. Does nothing without tracking.
    fn record_undo(&mut self, undo: Undo) {
        if let Some(journal) = &mut self.journal {
            journal.0.push(undo);
        }
    }

    /// Prepares a change of an element's attributes. With tracking, saves the old list in the journal before the first
    /// change, unless the element is new.
    fn save_attributes(&mut self, node: Element) {
        self.forget_ids();
        let marks = self.node(node).marks;
        if self.journal.is_some() && !marks.intersects(Marks::SAVED | Marks::CREATED) {
            let old = self.node(node).attributes;
            self.node_mut(node).attributes = self.storage.copy_attribute_list(old);
            self.node_mut(node).marks |= Marks::SAVED;
            self.record_undo(Undo::Attributes(node, old));
        }
    }

    /// Marks an element and its ancestors as changed.
    pub(crate) fn mark_dirty(&mut self, node: Element) {
        self.mark_upwards(node, Marks::DIRTY | Marks::COUNTED);
    }

    /// Marks a node as moved to another position among its siblings.
    pub(crate) fn mark_moved(&mut self, node: Element) {
        if self.journal.is_some()
            && let Some(parent) = self.parent(node)
        {
            self.node_mut(node).marks |= Marks::MOVED;
            self.mark_dirty(parent);
        }
    }

    /// Adds marks to a node and all its ancestors. Does nothing without tracking.
    fn mark_upwards(&mut self, node: Element, marks: Marks) {
        if self.journal.is_none() {
            return;
        }
        let mut current = Some(node);
        while let Some(node) = current {
            self.node_mut(node).marks |= marks;
            current = self.parent(node);
        }
    }

    /// Clears the marks of a node and its descendants, and drops deleted attributes. Only visits marked nodes.
    fn clear_marks(&mut self, top: Element) {
        let mut marked = vec![top];
        while let Some(node) = marked.pop() {
            let list = self.node(node).attributes;
            let list = self.storage.retain(list, |attribute| !attribute.marks.contains(Marks::DELETED));
            self.storage.entries_mut(list).iter_mut().for_each(|entry| entry.marks = Marks::empty());
            let this = self.node_mut(node);
            (this.attributes, this.marks) = (list, Marks::empty());
            marked.extend(self.children(node).filter(|child| !self.node(*child).marks.is_empty()));
        }
    }
}
