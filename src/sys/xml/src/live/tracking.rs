//! Tracks the changes of a document: [`Node`]'s functions record each one as they make it.
//!
//! The marks are those of a tracked [`core_xml::Document`], so the same code makes patchsets and logs of them. As upstream, tracking
//! sees neither changes of text nor those that a program makes with libxml2's own functions.

use super::{
    Node,
    attribute::Property,
    record::{RemovedAttribute, RemovedAttributes},
    state::{Notes, State},
    view::View,
};
use core_xml::{Attribute, Deletion, Marks, Outline, Tracked};
use std::borrow::Cow;

/// The marks of a changed element and its ancestors.
const CHANGED: Marks = Marks::DIRTY.union(Marks::COUNTED);

/// What is known about a document's changes.
#[derive(Clone, Copy, Debug)]
pub enum Changes {
    /// All of the document is new.
    New,
    /// They were accepted, and are not tracked any more.
    Accepted,
    /// They are tracked.
    Tracked(Tracking),
}

/// The handle of a document whose changes are tracked.
#[derive(Clone, Copy, Debug)]
pub struct Tracking {
    pub(super) document: Node,
}

impl Node {
    /// Returns what is known about the changes of this node's document.
    #[must_use]
    #[inline]
    pub fn changes(self) -> Changes {
        let Some(document) = self.owner() else { return Changes::New };
        match document.state() {
            None => Changes::New,
            Some(state) if state.contains(State::TRACKED) => Changes::Tracked(Tracking { document }),
            Some(_) => Changes::Accepted,
        }
    }

    /// Returns the tracking of this node's document, if its changes are tracked.
    #[must_use]
    #[inline]
    pub fn tracking(self) -> Option<Tracking> {
        if let Changes::Tracked(tracking) = self.changes() { Some(tracking) } else { None }
    }

    /// Accepts the changes of this node's document, and tracks the next ones. Only libcrmcommon may call this: in other libraries,
    /// the document may have upstream's private data.
    pub fn track(self) -> Tracking {
        self.accept_changes();

        let document = self.document();
        document.set_state(Some(State::TRACKED));
        Tracking { document }
    }

    /// Forgets the changes of this node's document, and ends tracking. Only libcrmcommon may call this, too.
    pub fn accept_changes(self) {
        if let Some(tracking) = self.tracking() {
            tracking.clear_marks();
            tracking.forget_rules();
        }

        let document = self.document();
        document.drop_record();
        document.set_state(Some(State::empty()));
    }

    /// Returns whether changes of this node are tracked at all.
    fn is_trackable(self) -> bool {
        self.is_element() || self.is_comment()
    }
}

impl Tracking {
    /// Returns whether anything has changed.
    #[must_use]
    #[inline]
    pub fn is_dirty(self) -> bool {
        self.has(State::DIRTY)
    }

    /// Returns the deleted nodes, in order.
    #[must_use]
    pub fn deletions(self) -> Vec<Deletion> {
        if !self.document.has_record() {
            return Vec::new();
        }
        self.document.with_record(|record| record.deletions.clone())
    }

    /// Returns the lines for a log that show the changes from a node down.
    #[must_use]
    pub fn outline(self, top: Node, outline: Outline<'_>) -> Vec<String> {
        if top.is_trackable() { outline.changes(&View::new(top), top) } else { Vec::new() }
    }

    /// Ends tracking, and makes the document a new one again.
    pub fn discard(self) {
        self.document.accept_changes();
        self.document.set_state(None);
    }

    #[inline]
    pub(super) fn has(self, flags: State) -> bool {
        self.document.state().is_some_and(|state| state.contains(flags))
    }

    pub(super) fn set(self, flags: State, is_set: bool) {
        let mut state = self.document.state().unwrap_or(State::empty());
        state.set(flags, is_set);
        self.document.set_state(Some(state));
    }

    /// Forgets the changes so far, but keeps the user's rules.
    pub(super) fn forget_changes(self) {
        self.clear_marks();
        self.set(State::DIRTY, false);

        if self.document.has_record() {
            self.document.with_record(|record| record.deletions.clear());
        }
    }

    /// Clears the marks of changes. Visits only the children of marked nodes.
    fn clear_marks(self) {
        let is_marked = |node: &Node| node.is_trackable() && !node.marks().is_empty();
        let mut marked: Vec<Node> = self.document.children().filter(is_marked).collect();

        while let Some(node) = marked.pop() {
            node.set_marks(Marks::empty(), node.notes() - Notes::LOST_ATTRIBUTES);
            node.properties().for_each(|property| property.set_marks(Marks::empty()));
            marked.extend(node.children().filter(is_marked));
        }
    }

    /// Marks a node and its ancestors as changed.
    pub(super) fn record_change(self, node: Node) {
        for above in node.ancestors().take_while(|above| !above.is_document()) {
            above.add_marks(CHANGED);
        }
        self.set(State::DIRTY, true);
    }

    /// Records that an attribute has another value.
    pub(super) fn record_new_value(self, element: Node, property: Property) {
        property.set_marks(Marks::DIRTY | (property.marks() & Marks::CREATED));
        self.record_change(element);
    }

    /// Records that an attribute was appended.
    pub(super) fn record_new_attribute(self, element: Node, property: Property) {
        if element.notes().contains(Notes::LOST_ATTRIBUTES) {
            let view = View::new(element);
            self.with_removed(element, |removed| removed.forget(view.read(property).name()));
        }

        property.set_marks(Marks::DIRTY | Marks::CREATED);
        self.record_change(element);
    }

    /// Records that an attribute is about to be removed.
    pub(super) fn record_removal(self, element: Node, property: Property) {
        let view = View::new(element);
        let attribute = view.read(property);
        let place = element.properties().take_while(|earlier| *earlier != property).count();

        let lost = RemovedAttribute { place, name: attribute.name().to_owned(), value: attribute.value().to_owned() };
        self.record_lost_attribute(element, lost);
    }

    /// Records that an element no longer has an attribute.
    pub(super) fn record_lost_attribute(self, element: Node, attribute: RemovedAttribute) {
        self.with_removed(element, |removed| removed.add(attribute));
        self.record_change(element);
    }

    /// Records that a node and its descendants are new.
    pub(super) fn record_creation(self, top: Node) {
        if !top.is_trackable() {
            return;
        }

        for node in top.walk().filter(|node| node.is_trackable()) {
            node.add_marks(Marks::CREATED);
        }
        self.record_change(top);
    }

    /// Records that a node has another position among its siblings.
    pub(super) fn record_move(self, node: Node) {
        if let Some(parent) = node.parent().filter(|parent| parent.is_element() && node.is_trackable()) {
            node.add_marks(Marks::MOVED);
            self.record_change(parent);
        }
    }

    /// Describes the deletion of a node that is still in its place. Returns `None` if no patchset needs it.
    pub(super) fn describe_deletion(node: Node) -> Option<Deletion> {
        if node.is_trackable() { View::around(node).describe_deletion(node) } else { None }
    }

    pub(super) fn record_deletion(self, deletion: Deletion) {
        self.document.with_record(|record| record.deletions.push(deletion));
        self.set(State::DIRTY, true);
    }

    /// Calls a function with the attributes that were removed from an element.
    fn with_removed<T>(self, element: Node, body: impl FnOnce(&mut RemovedAttributes) -> T) -> T {
        self.document.with_record(|record| {
            let removed = record.removed.entry(element.as_ptr().addr()).or_default();
            if !element.notes().contains(Notes::LOST_ATTRIBUTES) {
                element.add_notes(Notes::LOST_ATTRIBUTES);
                *removed = RemovedAttributes::default();
            }
            body(removed)
        })
    }
}

/// The view's document must be tracked.
impl Tracked for View {
    #[inline]
    fn marks(&self, node: Node) -> Marks {
        node.marks()
    }

    fn marked_attributes(&self, node: Node) -> impl Iterator<Item = Attribute<'_>> {
        let read = |property: Property| self.read(property).with_marks(property.marks());
        let mut attributes: Vec<Attribute<'_>> = node.distinct_properties().map(read).collect();

        if node.notes().contains(Notes::LOST_ATTRIBUTES)
            && let Some(tracking) = node.tracking()
        {
            // From the last to the first, so that each place counts only existing attributes.
            for removed in tracking.with_removed(node, |removed| removed.clone()).into_vec().into_iter().rev() {
                let attribute = Attribute::new(self.keep(removed.name), self.keep(removed.value));
                attributes.insert(removed.place.min(attributes.len()), attribute.with_marks(Marks::DELETED));
            }
        }
        attributes.into_iter()
    }

    fn deletions(&self) -> Cow<'_, [Deletion]> {
        Cow::Owned(core_xml::Tree::root(self).tracking().map_or_default(Tracking::deletions))
    }
}
