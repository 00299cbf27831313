//! The paths in a patchset of format 2, and which part of a document its changes depend on.

use super::format;
use crate::{document::Document, node::Element};

/// A step of a patchset's path: the name of an element, and its `id` if the path contains it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PathStep<'a> {
    /// The element's name.
    pub name: &'a str,
    /// The element's `id`.
    pub id: Option<&'a str>,
}

/// What a change depends on, besides the elements on its path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// Nothing else.
    Path,
    /// The positions of the last step's siblings, and which of them are comments.
    Siblings,
    /// The positions of the last step's children.
    Children,
    /// Any node.
    Document,
}

/// The path of one change.
#[derive(Clone, Debug)]
pub struct PatchPath<'a> {
    /// The steps, from the root down.
    pub steps: Vec<PathStep<'a>>,
    /// What else the change depends on.
    pub reach: Reach,
}

/// Returns the paths of a patchset's changes, or `None` unless it has format 2. Only a digest depends on more of a document.
#[must_use]
pub fn patch_paths(patchset: &Document) -> Option<Vec<PatchPath<'_>>> {
    let path_of = |change| {
        let steps = path_steps(patchset.attribute(change, "path")?)?;
        Some(PatchPath { reach: reach_of(patchset, change, &steps), steps })
    };
    (format(patchset) == 2).then(|| patchset.elements(patchset.root()).filter_map(path_of).collect())
}

fn reach_of(patchset: &Document, change: Element, steps: &[PathStep<'_>]) -> Reach {
    let Some((last, above)) = steps.split_last() else { return Reach::Path };
    let operation = patchset.attribute(change, "operation");
    let is_comment = |step: &PathStep<'_>| step.name == "comment";

    // After a change of its `id`, later paths find an element under another one.
    let result = patchset.child(change, Some("change-result")).and_then(|result| patchset.child(result, None));
    let may_change_id = result.is_some_and(|result| patchset.id(result) != last.id);
    if may_change_id || above.iter().any(is_comment) {
        return Reach::Document;
    }

    match operation {
        Some("create") if is_comment(last) => Reach::Document,
        Some("create") => Reach::Children,
        Some("move") => Reach::Siblings,
        _ if is_comment(last) => Reach::Siblings,
        _ => Reach::Path,
    }
}

/// Splits a path such as `/a/b[@id='x']` into steps. An id may contain anything but `']`.
pub(super) fn path_steps(path: &str) -> Option<Vec<PathStep<'_>>> {
    let mut steps = Vec::new();
    let mut rest = path;
    while !rest.is_empty() {
        rest = rest.strip_prefix('/')?;
        let end = rest.find(['/', '[']).unwrap_or(rest.len());
        let (name, after) = rest.split_at(end);
        let (id, after) = match after.strip_prefix("[@id='") {
            Some(quoted) => {
                let (id, after) = quoted.split_once("']")?;
                (Some(id), after)
            }
            None => (None, after),
        };
        steps.push(PathStep { name, id });
        rest = after;
    }
    Some(steps)
}
