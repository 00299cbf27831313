//! The nodes that a query visits: the document, its nodes and attributes, along axes and in document order.

use super::{
    XPathError,
    budget::StepBudget,
    expression::{Axis, Test},
};
use crate::{
    document::Document,
    node::{Element, Kind},
    tree::{Step, Tree},
};
use std::borrow::Cow;

/// A node in the sense of XPath.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Item {
    /// The document, which is the parent of the root element.
    Document,
    Node(Element),
    /// An attribute: its element and its index.
    Attribute(Element, usize),
}

/// The numbers of all nodes in document order, by their places in the arena. They are computed at the first use.
#[derive(Default)]
pub(super) struct Order(Vec<usize>);

impl Order {
    /// Sorts nodes in document order and removes duplicates.
    pub(super) fn sort(
        &mut self,
        document: &Document,
        items: &mut Vec<Item>,
        budget: &mut StepBudget,
    ) -> Result<(), XPathError> {
        if items.len() < 2 {
            return Ok(());
        }
        if self.0.is_empty() {
            for (number, node) in document.walk(document.root()).nodes().enumerate() {
                self.0.resize(self.0.len().max(node.index() + 1), 0);
                self.0[node.index()] = number;
                budget.spend(1)?;
            }
        }
        budget.spend(items.len().saturating_mul(items.len().ilog2() as usize))?;
        items.sort_unstable_by_key(|item| match item {
            Item::Document => (0, 0),
            Item::Node(node) => (self.0[node.index()] + 1, 0),
            Item::Attribute(node, place) => (self.0[node.index()] + 1, place + 1),
        });
        items.dedup();
        Ok(())
    }
}

/// Calls `visit` for all nodes on an axis, nearest first.
pub(super) fn visit_axis<E>(
    document: &Document,
    axis: Axis,
    from: Item,
    mut visit: impl FnMut(Item) -> Result<(), E>,
) -> Result<(), E> {
    let Some(node) = (match from {
        Item::Node(node) => Some(node),
        Item::Document | Item::Attribute(..) => None,
    }) else {
        return visit_axis_from_document_or_attribute(document, axis, from, visit);
    };
    match axis {
        Axis::Itself => visit(from),
        Axis::Child => document.children(node).try_for_each(|child| visit(Item::Node(child))),
        Axis::Descendant => visit_descendants(document, node, false, visit),
        Axis::DescendantOrSelf => visit_descendants(document, node, true, visit),
        Axis::Parent => visit(parent(document, node)),
        Axis::Ancestor => visit_ancestors(document, node, false, visit),
        Axis::AncestorOrSelf => visit_ancestors(document, node, true, visit),
        Axis::Attribute => {
            (0..document.attributes(node).count()).try_for_each(|place| visit(Item::Attribute(node, place)))
        }
        Axis::FollowingSibling => std::iter::successors(document.next(node), |next| document.next(*next))
            .try_for_each(|node| visit(Item::Node(node))),
        Axis::PrecedingSibling => {
            std::iter::successors(document.previous(node), |previous| document.previous(*previous))
                .try_for_each(|node| visit(Item::Node(node)))
        }
        Axis::Following => visit_following(document, node, visit),
        Axis::Preceding => visit_preceding(document, node, visit),
        Axis::Namespace => Ok(()),
    }
}

/// Calls `visit` for all nodes on an axis, nearest first, where `from` is not a node of the tree.
fn visit_axis_from_document_or_attribute<E>(
    document: &Document,
    axis: Axis,
    from: Item,
    mut visit: impl FnMut(Item) -> Result<(), E>,
) -> Result<(), E> {
    match (from, axis) {
        (_, Axis::Itself) => visit(from),
        (Item::Document, Axis::Child) => visit(Item::Node(document.root())),
        (Item::Document, Axis::Descendant) => visit_descendants(document, document.root(), true, visit),
        (Item::Document, Axis::DescendantOrSelf) => {
            visit(from)?;
            visit_descendants(document, document.root(), true, visit)
        }
        (_, Axis::DescendantOrSelf) => visit(from),
        (Item::Document, Axis::AncestorOrSelf) => visit(from),
        (Item::Attribute(node, _), Axis::Parent) => visit(Item::Node(node)),
        (Item::Attribute(node, _), Axis::Ancestor) => visit_ancestors(document, node, true, visit),
        (Item::Attribute(node, _), Axis::AncestorOrSelf) => {
            visit(from)?;
            visit_ancestors(document, node, true, visit)
        }
        // as in libxml2: the nodes after the element, without its children
        (Item::Attribute(node, _), Axis::Following) => visit_following(document, node, visit),
        (Item::Attribute(node, _), Axis::Preceding) => visit_preceding(document, node, visit),
        _ => Ok(()),
    }
}

/// Returns a node's parent. That of the root element is the document.
fn parent(document: &Document, node: Element) -> Item {
    document.parent(node).map_or(Item::Document, Item::Node)
}

/// Calls `visit` for the descendants of a node in document order. Stops at the first error.
fn visit_descendants<E>(
    document: &Document,
    top: Element,
    include_self: bool,
    mut visit: impl FnMut(Item) -> Result<(), E>,
) -> Result<(), E> {
    let mut nodes = document.walk(top).nodes();
    if !include_self {
        nodes.next();
    }
    nodes.try_for_each(|node| visit(Item::Node(node)))
}

/// Calls `visit` for the ancestors of a node, nearest first and the document last. Stops at the first error.
fn visit_ancestors<E>(
    document: &Document,
    node: Element,
    include_self: bool,
    mut visit: impl FnMut(Item) -> Result<(), E>,
) -> Result<(), E> {
    document.ancestors(node).skip(usize::from(!include_self)).try_for_each(|node| visit(Item::Node(node)))?;
    visit(Item::Document)
}

/// Calls `visit` for all nodes after a node in document order, except its descendants.
fn visit_following<E>(
    document: &Document,
    node: Element,
    mut visit: impl FnMut(Item) -> Result<(), E>,
) -> Result<(), E> {
    for ancestor in document.ancestors(node) {
        let siblings = std::iter::successors(document.next(ancestor), |next| document.next(*next));
        for sibling in siblings {
            visit_descendants(document, sibling, true, &mut visit)?;
        }
    }
    Ok(())
}

/// Calls `visit` for all nodes before a node in reverse document order, except its ancestors.
fn visit_preceding<E>(
    document: &Document,
    node: Element,
    mut visit: impl FnMut(Item) -> Result<(), E>,
) -> Result<(), E> {
    for ancestor in document.ancestors(node) {
        let siblings = std::iter::successors(document.previous(ancestor), |previous| document.previous(*previous));
        for sibling in siblings {
            let nodes: Vec<Element> = document.walk(sibling).nodes().collect();
            nodes.into_iter().rev().try_for_each(|node| visit(Item::Node(node)))?;
        }
    }
    Ok(())
}

/// Returns whether a node passes the test of a step.
#[inline]
pub(super) fn passes(document: &Document, item: Item, test: &Test) -> bool {
    match (item, test) {
        (_, Test::Node) => true,
        (Item::Node(node), Test::Any) => document.name(node).is_some(),
        (Item::Node(node), Test::Name(name)) => document.is_named(node, name),
        (Item::Node(node), Test::Text) => matches!(document.kind(node), Kind::Text(_) | Kind::Cdata(_)),
        (Item::Node(node), Test::Comment) => matches!(document.kind(node), Kind::Comment(_)),
        (Item::Attribute(..), Test::Any) => true,
        (Item::Attribute(node, place), Test::Name(name)) => {
            document.attributes(node).nth(place).is_some_and(|attribute| attribute.name == &**name)
        }
        _ => false,
    }
}

/// Returns the text of a node, or the combined text of its descendants.
pub(super) fn text<'a>(
    document: &'a Document,
    item: Item,
    budget: &mut StepBudget,
) -> Result<Cow<'a, str>, XPathError> {
    let top = match item {
        Item::Attribute(node, place) => {
            let text = document.attributes(node).nth(place).map_or("", |attribute| attribute.value());
            budget.spend_text(text.len())?;
            return Ok(Cow::Borrowed(text));
        }
        Item::Document => document.root(),
        Item::Node(node) => node,
    };
    if let Kind::Comment(comment) = document.kind(top) {
        budget.spend_text(comment.len())?;
        return Ok(Cow::Borrowed(comment));
    }
    let mut text = String::new();
    for step in document.walk(top) {
        if let Step::Enter(node) = step {
            let part = match document.kind(node) {
                Kind::Text(part) | Kind::Cdata(part) => part,
                _ => "",
            };
            budget.spend_text(part.len())?;
            text.push_str(part);
        }
    }
    Ok(Cow::Owned(text))
}

/// Returns the name of a node; empty if it has none.
pub(super) fn name(document: &Document, item: Item) -> &str {
    match item {
        Item::Document => "",
        Item::Node(node) => document.name(node).unwrap_or_default(),
        Item::Attribute(node, place) => document.attributes(node).nth(place).map_or("", |attribute| attribute.name()),
    }
}
