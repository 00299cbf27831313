//! XML for logs: one line for each tag, after a prefix. Counterpart: `log_data_element()` (2.1.5).
//!
//! Text is left out. The values of attributes that an element lists in its attribute `hidden` are masked.

use crate::{
    escape::{escape_for_old_digest, escape_standard},
    node::{Kind, Marks},
    patchset::DIFFERENCE_MARKER,
    text::{Escapes, is_plain_text},
    tree::{Step, Tracked, Tree},
};

/// The layout of log lines.
#[derive(Clone, Copy, Debug)]
pub struct Outline<'a> {
    /// The start of each line. A space follows it.
    pub prefix: &'a str,
    /// The level of the top node, or `None` for no indentation at all.
    pub level: Option<usize>,
    /// How values are written.
    pub escapes: Escapes,
    /// Whether the markers of format 1 patchsets are shown.
    pub shows_markers: bool,
}

impl<'a> Outline<'a> {
    /// Returns the usual layout with a prefix.
    #[must_use]
    pub fn new(prefix: &'a str) -> Outline<'a> {
        Outline { prefix, level: Some(0), escapes: Escapes::Legacy, shows_markers: true }
    }

    /// Returns the lines for a node and its descendants.
    #[must_use]
    pub fn tree<T: Tree>(self, document: &T, top: T::Node) -> Vec<String> {
        let mut lines = Vec::new();
        for_each_step(document, top, |step, depth| {
            let tag = match step {
                Step::Enter(node) => self.start_tag(document, node, document.first_child(node).is_some()),
                Step::Leave(node) => end_tag(document, node),
            };
            lines.extend(tag.map(|tag| self.below(depth).line(&tag)));
            true
        });
        lines
    }

    /// Returns the lines for a half of a format 1 patchset. Only nodes that are empty, or removed or added as a whole, are
    /// changes: they get `sign` as the second character of the prefix. Their ancestors are shown unless `is_short` is set.
    #[must_use]
    pub fn half<T: Tree>(self, diff: &T, top: T::Node, sign: char, is_short: bool) -> Vec<String> {
        let is_change = |node| diff.first_child(node).is_none() || diff.attribute(node, DIFFERENCE_MARKER).is_some();
        let outline = Outline { shows_markers: false, ..self };
        if !is_short && !is_change(top) {
            return outline.tree(diff, top);
        }
        let prefix = &self.signed(sign);
        let mut lines = Vec::new();
        for_each_step(diff, top, |step, depth| match step {
            Step::Enter(node) if is_change(node) => {
                lines.extend(Outline { prefix, ..outline.below(depth) }.tree(diff, node));
                false
            }
            _ => true,
        });
        lines
    }

    /// Returns the lines for the tracked changes from a node down: new nodes, and changed elements with their ancestors.
    #[must_use]
    pub fn changes<T: Tracked>(self, document: &T, top: T::Node) -> Vec<String> {
        let (new, moved) = (self.signed('+'), self.signed('~'));
        let deleted: String = "--".chars().chain(self.prefix.chars().skip(2)).collect();
        let prefix_for = |marks: Marks| match marks {
            _ if marks.contains(Marks::DELETED) => &deleted,
            _ if marks.contains(Marks::CREATED) => &new,
            _ if marks.contains(Marks::MOVED) => &moved,
            _ => self.prefix,
        };
        let mut lines = Vec::new();
        for_each_step(document, top, |step, depth| {
            let (Step::Enter(node) | Step::Leave(node)) = step;
            let marks = document.marks(node);
            let here = |marks| Outline { prefix: prefix_for(marks), ..self.below(depth) };
            match (step, marks.contains(Marks::CREATED), marks.contains(Marks::DIRTY)) {
                (Step::Enter(_), true, _) => lines.extend(here(marks).tree(document, node)),
                (Step::Enter(_), false, true) => {
                    lines.extend(self.start_tag(document, node, false).map(|tag| here(marks).line(&tag)));
                    let attributes = document.marked_attributes(node);
                    for attribute in attributes.filter(|attribute| !attribute.marks.is_empty()) {
                        let value = if is_hidden(document, node, attribute.name) { MASK } else { attribute.value };
                        lines.push(here(attribute.marks).line(&format!(" @{}={value}", attribute.name)));
                    }
                }
                (Step::Leave(_), false, true) => {
                    lines.extend(end_tag(document, node).map(|tag| self.below(depth).line(&tag)));
                }
                _ => {}
            }
            !marks.contains(Marks::CREATED)
        });
        lines
    }

    /// Returns the prefix with another second character.
    #[must_use]
    pub fn signed(self, sign: char) -> String {
        self.prefix.chars().enumerate().map(|(index, character)| if index == 1 { sign } else { character }).collect()
    }

    fn below(self, depth: usize) -> Outline<'a> {
        Outline { level: self.level.map(|level| level + depth), ..self }
    }

    fn line(self, text: &str) -> String {
        format!("{} {}{text}", self.prefix, "  ".repeat(self.level.unwrap_or(0)))
    }

    /// Returns an element's start tag, or a whole comment.
    fn start_tag<T: Tree>(self, document: &T, node: T::Node, stays_open: bool) -> Option<String> {
        let mut tag = match document.kind(node) {
            Kind::Element(name) => format!("<{name}"),
            Kind::Comment(comment) => return Some(format!("<!--{comment}-->")),
            Kind::Text(_) | Kind::Cdata(_) => return None,
        };
        let escape = if self.escapes == Escapes::Legacy { escape_for_old_digest } else { escape_standard };
        let hides_any = document.attribute(node, "hidden").is_some();
        for attribute in document.attributes(node).filter(|found| self.shows_markers || found.name != DIFFERENCE_MARKER)
        {
            tag.extend([" ", attribute.name, "=\""]);
            match attribute.value {
                _ if hides_any && is_hidden(document, node, attribute.name) => tag.push_str(MASK),
                value if is_plain_text(value) => tag.push_str(value),
                value => escape(value, &mut tag),
            }
            tag.push('"');
        }
        Some(tag + if stays_open { ">" } else { "/>" })
    }
}

/// Shown in place of a hidden value.
const MASK: &str = "*****";

fn is_hidden<T: Tree>(document: &T, node: T::Node, attribute: &str) -> bool {
    document.attribute(node, "hidden").is_some_and(|hidden| hidden.contains(attribute))
}

fn end_tag<T: Tree>(document: &T, node: T::Node) -> Option<String> {
    document.first_child(node).and(document.name(node)).map(|name| format!("</{name}>"))
}

/// Walks a tree and passes each step with its depth below `top`. Enters a node's children only if `visit` returns true.
fn for_each_step<T: Tree>(document: &T, top: T::Node, mut visit: impl FnMut(Step<T::Node>, usize) -> bool) {
    let mut depth = 0;
    let mut walk = document.walk(top);
    while let Some(step) = walk.next() {
        if let Step::Enter(_) = step {
            if !visit(step, depth) {
                walk.skip_children();
            }
            depth += 1;
        } else {
            depth -= 1;
            visit(step, depth);
        }
    }
}
