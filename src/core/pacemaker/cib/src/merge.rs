//! Merges a request's data into the matching elements of a CIB.
//!
//! The parser's limit on nesting also limits the recursion here.

use crate::CibError;
use core_values::evaluate_increment;
use core_xml::{Document, Kind, NodeId};

/// An element of a request's data.
pub(crate) type Data<'a> = (&'a Document, NodeId);

/// Copies the attributes of an element to `target`. Increments such as `score++` start from the existing value.
pub(crate) fn merge_attributes(cib: &mut Document, target: NodeId, (data, element): Data<'_>) {
    for attribute in data.attributes(element) {
        let (name, value) = (attribute.name(), attribute.value());
        let old = cib.attribute(target, name);
        let assigned = old.and_then(|old| evaluate_increment(name, Some(old), value));
        cib.set_attribute(target, name, assigned.as_deref().unwrap_or(value));
    }
}

/// Merges `element` and its descendants into `target` and adds what is missing (`pcmk__xml_update()`).
pub(crate) fn merge(cib: &mut Document, target: NodeId, (data, element): Data<'_>) {
    merge_attributes(cib, target, (data, element));
    for child in data.children(element) {
        match data.kind(child) {
            Kind::Element(name) => {
                let found = matching_child(cib, target, name, identity(data, child));
                let found = found.unwrap_or_else(|| cib.append_element(target, name));
                merge(cib, found, (data, child));
            }
            Kind::Comment(comment) => merge_comment(cib, target, comment, (data, child)),
            Kind::Text(_) | Kind::Cdata(_) => {}
        }
    }
}

/// Adds a comment, unless the parent has one with the same text, ignoring case.
fn merge_comment(cib: &mut Document, target: NodeId, comment: &str, (data, node): Data<'_>) {
    let same = |other: NodeId| matches!(cib.kind(other), Kind::Comment(text) if text.eq_ignore_ascii_case(comment));
    if !cib.children(target).any(same) {
        cib.insert_copy(target, None, data, node);
    }
}

/// Returns the attribute that identifies an element among siblings of the same name: `id`, or else `id-ref`.
fn identity(data: &Document, element: NodeId) -> Option<(&'static str, &str)> {
    ["id", "id-ref"].into_iter().find_map(|name| data.attribute(element, name).map(|value| (name, value)))
}

/// Returns the first child with this element name and, if `identity` is given, with this attribute and value.
fn matching_child(
    cib: &Document,
    parent: NodeId,
    name: &str,
    identity: Option<(&'static str, &str)>,
) -> Option<NodeId> {
    cib.elements(parent).find(|child| {
        cib.name(*child) == Some(name)
            && identity.is_none_or(|(attribute, value)| cib.attribute(*child, attribute) == Some(value))
    })
}

/// Merges an element into the first one with the same name and `id`, from `top` down (`update_xml_child()`). Returns false if
/// there is none.
pub(crate) fn merge_into_match(cib: &mut Document, top: NodeId, (data, element): Data<'_>) -> bool {
    let same = |node: &NodeId| cib.name(*node) == data.name(element) && cib.id(*node) == data.id(element);
    let found = cib.walk(top).nodes().find(same);
    if let Some(found) = found {
        merge(cib, found, (data, element));
    }
    found.is_some()
}

/// Returns the first element below `top` that a replacement or deletion refers to (`replace_xml_child()`). The name must match,
/// and the `id` if one is given. With `delete`, all given attributes must match.
pub(crate) fn find_target(cib: &Document, top: NodeId, (data, element): Data<'_>, delete: bool) -> Option<NodeId> {
    let name = data.name(element).unwrap_or_default();
    let id = data.id(element);
    let has = |node: NodeId, attribute: &str, value: &str| {
        cib.attribute(node, attribute).is_some_and(|found| found.eq_ignore_ascii_case(value))
    };
    cib.walk(top).nodes().skip(1).find(|node| {
        cib.name(*node).is_some_and(|found| found.eq_ignore_ascii_case(name))
            && (id.is_none() || cib.id(*node) == id)
            && (!delete || data.attributes(element).all(|wanted| has(*node, wanted.name(), wanted.value())))
    })
}

/// Adds an element to a parent (`add_cib_object()`). Fails if the parent has one with the same name and `id`.
pub(crate) fn add(cib: &mut Document, parent: NodeId, (data, element): Data<'_>) -> Result<(), CibError> {
    let name = data.name(element).ok_or(CibError::Invalid)?;
    if matching_child(cib, parent, name, data.id(element).map(|id| ("id", id))).is_some() {
        return Err(CibError::Exists);
    }
    add_or_merge(cib, parent, (data, element));
    Ok(())
}

/// Adds or merges an element with its descendants (`update_cib_object()`). Its attribute `replace` lists child elements,
/// separated by commas, that are removed first.
fn add_or_merge(cib: &mut Document, parent: NodeId, (data, element): Data<'_>) {
    let Some(name) = data.name(element) else {
        if let Kind::Comment(comment) = data.kind(element) {
            merge_comment(cib, parent, comment, (data, element));
        }
        return;
    };
    let found = matching_child(cib, parent, name, data.id(element).map(|id| ("id", id)));
    let target = found.unwrap_or_else(|| cib.append_element(parent, name));
    for dropped in data.attribute(element, "replace").unwrap_or_default().split(',').filter(|name| !name.is_empty()) {
        if let Some(child) = cib.child(target, Some(dropped)) {
            cib.remove(child);
        }
    }
    merge_attributes(cib, target, (data, element));
    if data.attribute(element, "replace").is_some() {
        cib.remove_attribute(target, "replace");
    }
    for child in data.children(element) {
        add_or_merge(cib, target, (data, child));
    }
}
