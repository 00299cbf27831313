//! Finds the node at a path of a patchset, such as `/a/b[@id='x']`.

use crate::{
    child_index::{ChildIndex, Wanted},
    node::Kind,
    tree::Tree,
};

/// A step of a path: the name of an element, and its `id` if the path contains it.
#[derive(Clone, Copy)]
struct PathStep<'a> {
    name: &'a str,
    id: Option<&'a str>,
}

impl<'a> PathStep<'a> {
    /// Splits a path into its first step and the rest. An id may contain anything but `']`.
    fn split(path: &'a str) -> Option<(PathStep<'a>, &'a str)> {
        let path = path.strip_prefix('/')?;
        let end = path.bytes().position(|byte| matches!(byte, b'/' | b'[')).unwrap_or(path.len());
        let (name, rest) = path.split_at(end);

        let Some(quoted) = rest.strip_prefix("[@id='") else { return Some((PathStep { name, id: None }, rest)) };
        let end = quoted.as_bytes().array_windows().position(|pair| pair == b"']")?;
        Some((PathStep { name, id: Some(&quoted[..end]) }, &quoted[end + 2..]))
    }

    /// Returns whether the step matches comments, besides elements with the name `comment`.
    fn is_comment(self) -> bool {
        self.name == "comment" && self.id.is_none()
    }

    fn wanted(self) -> Wanted<'a> {
        Wanted::element(self.name, self.id)
    }
}

/// Returns the node at a path. `position` selects among the comments at the end of the path.
pub(super) fn find<T: Tree>(
    tree: &T,
    path: &str,
    position: Option<usize>,
    index: &mut ChildIndex<T::Node>,
) -> Option<T::Node> {
    let (first, mut rest) = PathStep::split(path)?;
    let mut node = tree.root();
    if !first.wanted().matches(tree, node) {
        return None;
    }

    while !rest.is_empty() {
        let step;
        (step, rest) = PathStep::split(rest)?;
        if !step.is_comment() {
            node = index.find(tree, node, step.wanted())?;
            continue;
        }

        let position = if rest.is_empty() { position } else { None };
        let is_match = |(index, child): &(usize, T::Node)| match tree.kind(*child) {
            Kind::Comment(_) => position.is_none_or(|position| position == *index),
            kind => kind == Kind::Element(step.name),
        };
        (_, node) = tree.children(node).enumerate().find(is_match)?;
    }
    Some(node)
}
