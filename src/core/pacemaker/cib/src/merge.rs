//! Merges a request's data into the matching elements of a CIB.
//!
//! The parser's limit on nesting also limits the recursion here.

use crate::CibError;
use core_cib_model::{status::names, values::evaluate_increment};
use core_xml::{ChildIndex, Document, Editable, Element, Kind, Limits, Wanted};
use std::{
    collections::{HashMap, VecDeque},
    hash::Hash,
};

/// An element of a request's data.
pub(crate) type Data<'a> = (&'a Document, Element);

/// Maximum number of deletions for which a section is searched again each time, without an index.
const SEARCHES_MAX: usize = 16;

/// A series of merges into a CIB whose changes are tracked. Nothing else may add to the CIB meanwhile.
pub(crate) struct Merger<Node = Element> {
    index: ChildIndex<Node>,
    increments: Increments,
}

/// What a merge does with increments such as `score++`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Increments {
    /// It adds them to existing values.
    Evaluated,
    /// It stores their text.
    Stored,
}

impl Merger {
    /// Merges an element into the first one with the same name and `id`, from `top` down (`update_xml_child()`). Returns
    /// false if there is none.
    pub(crate) fn merge_into_match(
        &mut self,
        cib: &mut Document,
        top: Element,
        (data, element): Data<'_>,
    ) -> Result<bool, CibError> {
        let same = |node: &Element| cib.name(*node) == data.name(element) && cib.id(*node) == data.id(element);
        // each result of an operation would otherwise visit the histories of all earlier nodes
        let state = data.is_named(element, names::NODE_STATE).then(|| cib.elements(top).find(same)).flatten();
        let Some(found) = state.or_else(|| cib.walk(top).nodes().find(same)) else { return Ok(false) };
        self.merge(cib, found, (data, element))?;
        Ok(true)
    }

    /// Adds an element to a parent (`add_cib_object()`). Fails if the parent has one with the same name and `id`.
    pub(crate) fn add(
        &mut self,
        cib: &mut Document,
        parent: Element,
        (data, element): Data<'_>,
    ) -> Result<(), CibError> {
        let name = data.name(element).ok_or(CibError::Invalid)?;
        if self.index.find(cib, parent, Wanted::element(name, data.id(element))).is_some() {
            return Err(CibError::Exists);
        }
        self.add_or_merge(cib, parent, (data, element))
    }

    /// Adds or merges an element with its descendants (`update_cib_object()`). Its attribute `replace` lists child elements,
    /// separated by commas, that are removed first.
    fn add_or_merge(&mut self, cib: &mut Document, parent: Element, (data, element): Data<'_>) -> Result<(), CibError> {
        let Some(name) = data.name(element) else {
            self.merge_comment(cib, parent, (data, element));
            return Ok(());
        };
        let found = self.index.find(cib, parent, Wanted::element(name, data.id(element)));
        let target = found.unwrap_or_else(|| cib.append_element(parent, name));
        for dropped in data.attribute(element, "replace").unwrap_or_default().split(',').filter(|name| !name.is_empty())
        {
            if let Some(child) = self.index.find(cib, target, Wanted::Named(dropped)) {
                cib.remove(child);
            }
        }
        self.merge_attributes(cib, target, (data, element))?;
        if data.attribute(element, "replace").is_some() {
            cib.remove_attribute(target, "replace");
        }
        data.children(element).try_for_each(|child| self.add_or_merge(cib, target, (data, child)))
    }
}

impl<Node: Copy + Eq + Hash> Merger<Node> {
    pub(crate) fn new(increments: Increments) -> Self {
        Merger { index: ChildIndex::default(), increments }
    }

    /// Merges `element` and its descendants into `target` and adds what is missing (`pcmk__xml_update()`). Children match
    /// by name and `id`, or else `id-ref`.
    fn merge(
        &mut self,
        cib: &mut impl Editable<Node = Node>,
        target: Node,
        (data, element): Data<'_>,
    ) -> Result<(), CibError> {
        self.merge_attributes(cib, target, (data, element))?;
        for child in data.children(element) {
            let Some(name) = data.name(child) else {
                self.merge_comment(cib, target, (data, child));
                continue;
            };
            let wanted = match (data.id(child), data.attribute(child, "id-ref")) {
                (None, Some(reference)) => Wanted::WithReference(name, reference),
                (id, _) => Wanted::element(name, id),
            };
            let found = self.index.find(cib, target, wanted).unwrap_or_else(|| cib.append_element(target, name));
            self.merge(cib, found, (data, child))?;
        }
        Ok(())
    }

    /// Copies the attributes of an element to `target`. Increments such as `score++` start from the existing value. Fails
    /// if `target` gets more attributes than a parser accepts, because the CIB could not be read again.
    fn merge_attributes(
        &mut self,
        cib: &mut impl Editable<Node = Node>,
        target: Node,
        (data, element): Data<'_>,
    ) -> Result<(), CibError> {
        // Most elements of a history are new, and need no search for their old values.
        let is_empty = cib.attributes(target).next().is_none();
        let mut has_grown = false;
        for attribute in data.attributes(element) {
            let (name, value) = (attribute.name(), attribute.value());
            let old = if is_empty { None } else { cib.attribute(target, name) };
            has_grown |= old.is_none();
            let assigned = old
                .filter(|_| self.increments == Increments::Evaluated)
                .and_then(|old| evaluate_increment(name, Some(old), value));
            cib.set_attribute(target, name, assigned.as_deref().unwrap_or(value));
        }
        self.index.update(cib, target);
        let is_too_wide = has_grown && cib.attributes(target).count() > Limits::default().attributes;
        if is_too_wide { Err(CibError::TooLong) } else { Ok(()) }
    }

    /// Adds a comment, unless the parent has one with the same text, ignoring case. Ignores other kinds of nodes.
    fn merge_comment(&mut self, cib: &mut impl Editable<Node = Node>, target: Node, (data, node): Data<'_>) {
        if let Kind::Comment(comment) = data.kind(node)
            && self.index.find(cib, target, Wanted::Comment(comment)).is_none()
        {
            let copy = cib.insert_copy(target, None, data, node);
            self.index.update(cib, copy);
        }
    }
}

/// Merges the root of `data` and its descendants into an element, and evaluates increments. A document's changes must be
/// tracked.
///
/// # Errors
/// [`CibError::TooLong`] if an element gets too many attributes.
pub fn merge_into<T: Editable>(document: &mut T, target: T::Node, data: &Document) -> Result<(), CibError> {
    Merger::new(Increments::Evaluated).merge(document, target, (data, data.root()))
}

/// Returns the first element below `top` that a replacement or deletion refers to.
pub(crate) fn find_target(cib: &Document, top: Element, data: Data<'_>, delete: bool) -> Option<Element> {
    cib.walk(top).nodes().skip(1).find(|node| is_target(cib, *node, data, delete))
}

/// Returns whether a replacement or deletion refers to a node (`replace_xml_child()`). The name must match, and the `id` if
/// one is given. With `delete`, all given attributes must match.
fn is_target(cib: &Document, node: Element, (data, element): Data<'_>, delete: bool) -> bool {
    let has =
        |name: &str, value: &str| cib.attribute(node, name).is_some_and(|found| found.eq_ignore_ascii_case(value));
    cib.name(node).is_some_and(|found| found.eq_ignore_ascii_case(data.name(element).unwrap_or_default()))
        && data.id(element).is_none_or(|id| cib.id(node) == Some(id))
        && (!delete || data.attributes(element).all(|wanted| has(wanted.name(), wanted.value())))
}

/// Deletes the first match below `top` for each of these elements of the data. The CIB's changes must be tracked.
pub(crate) fn delete_targets(cib: &mut Document, top: Element, data: &Document, elements: &[Element]) {
    let mut candidates = (elements.len() > SEARCHES_MAX).then(|| Candidates::below(cib, top));
    for element in elements {
        let found = match &mut candidates {
            Some(candidates) => candidates.find(cib, (data, *element)),
            None => find_target(cib, top, (data, *element), true),
        };
        if let Some(found) = found {
            cib.remove(found);
        }
    }
}

/// The elements of a section in document order, under each of their [`search_keys`].
struct Candidates(HashMap<String, VecDeque<Element>>);

impl Candidates {
    fn below(cib: &Document, top: Element) -> Candidates {
        let mut lists: HashMap<String, VecDeque<Element>> = HashMap::new();
        for node in cib.walk(top).nodes().skip(1) {
            for key in search_keys(cib, node) {
                lists.entry(key).or_default().push_back(node);
            }
        }
        Candidates(lists)
    }

    /// Returns the first element that a deletion refers to. Searches only the shortest list that must contain it.
    fn find(&mut self, cib: &Document, data: Data<'_>) -> Option<Element> {
        let rarest = search_keys(data.0, data.1).min_by_key(|key| self.0.get(key).map_or(0, VecDeque::len))?;
        let list = self.0.get_mut(&rarest)?;
        while list.front().is_some_and(|node| !cib.is_attached(*node)) {
            list.pop_front();
        }
        list.iter().copied().find(|node| is_target(cib, *node, data, true) && cib.is_attached(*node))
    }
}

/// Returns an element's name alone and with each of its attributes, in lower case.
fn search_keys(document: &Document, node: Element) -> impl Iterator<Item = String> {
    let name = document.name(node).unwrap_or_default();
    let pairs = document.attributes(node).map(move |pair| format!("{name} {}={}", pair.name(), pair.value()));
    pairs.chain([name.to_owned()]).map(|key| key.to_ascii_lowercase())
}
