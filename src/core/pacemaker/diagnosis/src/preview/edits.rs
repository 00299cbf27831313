//! Finds the elements in which two configurations differ, and applies some of these differences.

use crate::{null_if_empty, word};
use core_xml::{Document, Element};
use schemars::JsonSchema;
use serde::Serialize;
use std::{collections::HashMap, fmt};

/// Elements whose children have an order that matters.
const ORDERED: [&str; 2] = ["group", "resource_set"];

/// What has happened to an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum EditKind {
    /// It is new.
    Added,
    /// It is gone.
    Removed,
    /// Its attributes differ.
    Changed,
    /// Its members have another order.
    Reordered,
}

/// A difference in one element of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Edit {
    /// `added`, `removed`, `changed` or `reordered`.
    #[serde(rename = "change")]
    #[schemars(with = "String")]
    pub kind: EditKind,
    /// The element's id, if it has one.
    #[serde(with = "null_if_empty")]
    #[schemars(with = "Option<String>")]
    pub id: String,
    /// What the element is, such as `parameter ip of web`. It has no values, because they can be secret.
    #[serde(rename = "element")]
    pub description: String,
    /// The element in the old CIB, or its parent if it is added.
    #[serde(skip)]
    old: Element,
    /// The element in the new CIB, unless it is removed.
    #[serde(skip)]
    new: Option<Element>,
    /// For an added element: the next one that the old CIB has, too.
    #[serde(skip)]
    next: Option<Element>,
}

impl Edit {
    /// Returns whether it removes a resource or a node.
    pub(super) fn is_deletion(&self) -> bool {
        let noun = self.description.split(' ').next().unwrap_or_default();
        self.kind == EditKind::Removed && ["primitive", "group", "clone", "bundle", "node"].contains(&noun)
    }
}

impl fmt::Display for Edit {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{} {}", word(self.kind), self.description)
    }
}

/// Returns what identifies an element among its siblings.
fn key(cib: &Document, element: Element) -> (Option<&str>, Option<&str>) {
    (cib.name(element), cib.id(element).or_else(|| cib.attribute(element, "id-ref")))
}

/// Describes an element in the words of administrators.
fn describe(cib: &Document, element: Element) -> String {
    let (name, id) = key(cib, element);
    let (name, id) = (name.unwrap_or_default(), id.unwrap_or_default());
    let mut parents = std::iter::successors(cib.parent(element), |parent| cib.parent(*parent));
    let is_owner = |parent: &Element| {
        let name = cib.name(*parent).unwrap_or_default();
        ["primitive", "group", "clone", "bundle", "template", "node", "op"].contains(&name)
            || name.starts_with("rsc_")
            || name == "op_defaults"
    };
    let owner =
        parents.find(is_owner).and_then(|owner| cib.attribute(owner, "uname").or(cib.id(owner)).or(cib.name(owner)));
    let of = owner.map_or_default(|owner| format!(" of {owner}"));
    let noun = |set: Element| match cib.name(set) {
        Some("instance_attributes") if cib.parent(set).is_some_and(|parent| cib.is_named(parent, "node")) => {
            "attribute"
        }
        Some("instance_attributes") => "parameter",
        Some("meta_attributes") => "meta-attribute",
        Some("utilization") => "utilization",
        _ => "option",
    };
    let pairs = cib.elements(element).filter(|pair| cib.is_named(*pair, "nvpair"));
    let pairs: Vec<&str> = pairs.filter_map(|pair| cib.attribute(pair, "name")).collect();
    match (name, cib.parent(element)) {
        ("nvpair", Some(set)) => format!("{} {}{of}", noun(set), cib.attribute(element, "name").unwrap_or(id)),
        _ if !pairs.is_empty() => format!("{} {}{of}", noun(element), pairs.join(", ")),
        ("op", _) => format!("operation {id}{of}"),
        _ => format!("{} {id}", name.strip_prefix("rsc_").unwrap_or(name)).trim_end().to_owned() + &of,
    }
}

/// Returns the differences between the configurations of two CIBs, each in its smallest element.
pub(crate) fn find(old: &Document, new: &Document) -> Vec<Edit> {
    let configuration = |cib: &Document| cib.child(cib.root(), Some("configuration"));
    let mut left: Vec<(Element, Element)> = configuration(old).zip(configuration(new)).into_iter().collect();
    let mut edits = Vec::new();
    let edit = |kind, cib: &Document, element, old, new| Edit {
        kind,
        id: cib.id(element).unwrap_or_default().to_owned(),
        description: describe(cib, element),
        old,
        new,
        next: None,
    };
    while let Some((before, after)) = left.pop() {
        let is_kept = |cib: &Document, element, other: &Document, counterpart| {
            cib.attributes(element).all(|pair| other.attribute(counterpart, pair.name()) == Some(pair.value()))
        };
        let mut unmatched: HashMap<_, Element> = old.elements(before).map(|child| (key(old, child), child)).collect();
        let children: Vec<(Option<Element>, Element)> =
            new.elements(after).map(|child| (unmatched.remove(&key(new, child)), child)).collect();
        let kept = children.iter().filter_map(|(counterpart, _)| *counterpart);
        let is_ordered = old.name(before).is_some_and(|name| ORDERED.contains(&name));
        if is_ordered && !kept.is_sorted_by_key(|child| old.position(child)) {
            edits.push(edit(EditKind::Reordered, new, after, before, Some(after)));
            continue;
        }
        if !is_kept(old, before, new, after) || !is_kept(new, after, old, before) {
            edits.push(edit(EditKind::Changed, new, after, before, Some(after)));
        }
        let removed = old.elements(before).filter(|child| unmatched.get(&key(old, *child)) == Some(child));
        edits.extend(removed.map(|child| edit(EditKind::Removed, old, child, child, None)));
        for (index, (_, child)) in children.iter().enumerate().filter(|(_, (counterpart, _))| counterpart.is_none()) {
            let next = children[index..].iter().find_map(|(counterpart, _)| *counterpart);
            edits.push(Edit { next, ..edit(EditKind::Added, new, *child, before, Some(*child)) });
        }
        left.extend(children.iter().rev().filter_map(|(counterpart, child)| Some(((*counterpart)?, *child))));
    }
    edits
}

/// Returns a copy of the old CIB with some of its differences to the new one.
pub(crate) fn apply<'a>(old: &Document, new: &Document, edits: impl Iterator<Item = &'a Edit>) -> Document {
    let mut cib = old.clone();
    let mut edits: Vec<&Edit> = edits.collect();
    // a reordered element is replaced, and can then no longer mark the place of an added one
    edits.sort_by_key(|edit| edit.kind == EditKind::Reordered);
    for edit in edits {
        match (edit.kind, edit.new) {
            (EditKind::Added, Some(element)) => drop(cib.insert_copy(edit.old, edit.next, new, element)),
            (EditKind::Reordered, Some(element)) => drop(cib.replace(edit.old, new, element)),
            (EditKind::Changed, Some(element)) => {
                cib.remove_attributes(edit.old, |name| new.attribute(element, name).is_none());
                new.attributes(element).for_each(|pair| cib.set_attribute(edit.old, pair.name(), pair.value()));
            }
            _ => cib.remove(edit.old),
        }
    }
    cib
}
