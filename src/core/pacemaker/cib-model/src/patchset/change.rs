//! The view of one `change` element.

use super::place::Place;
use core_xml::{Document, Element};

/// What a change does to an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    /// Adds it, with its children.
    Create,
    /// Sets or removes some of its attributes.
    Modify,
    /// Gives it another position among its siblings.
    Move,
    /// Removes it, with its children.
    Delete,
}

/// One change in a patchset of format 2.
#[derive(Clone, Copy, Debug)]
pub struct Change<'a> {
    pub(super) document: &'a Document,
    element: Element,
    /// What the change does.
    pub kind: ChangeKind,
    /// The path of the element, or that of its parent if the element is new.
    pub path: &'a str,
}

impl<'a> Change<'a> {
    /// Returns the view of a child of a patchset. Returns `None` if it lacks a path or a known operation, as the version does.
    #[must_use]
    pub fn of(document: &'a Document, element: Element) -> Option<Self> {
        let kind = match document.attribute(element, "operation")? {
            "create" => ChangeKind::Create,
            "modify" => ChangeKind::Modify,
            "move" => ChangeKind::Move,
            "delete" => ChangeKind::Delete,
            _ => return None,
        };
        Some(Change { document, element, kind, path: document.attribute(element, "path")? })
    }

    /// Returns the changes in the element `patchset`, in their order. A patchset of format 1 has none.
    pub fn all_in(document: &'a Document, patchset: Element) -> impl Iterator<Item = Self> {
        document.elements(patchset).filter_map(|element| Self::of(document, element))
    }

    /// Returns the element in the document.
    #[must_use]
    pub fn element(self) -> Element {
        self.element
    }

    /// Returns where the path leads.
    #[must_use]
    pub fn place(self) -> Place<'a> {
        Place::of(self.path)
    }

    /// Returns the new element, or the modified one with all its attributes but without its children.
    #[must_use]
    pub fn result(self) -> Option<Element> {
        let holder = match self.kind {
            ChangeKind::Create => self.element,
            ChangeKind::Modify => self.document.child(self.element, Some("change-result"))?,
            ChangeKind::Move | ChangeKind::Delete => return None,
        };
        self.document.child(holder, None)
    }

    /// Returns the names of the attributes that a modification changes, each with its new value unless it is removed.
    pub fn attributes(self) -> impl Iterator<Item = (&'a str, Option<&'a str>)> {
        let document = self.document;
        let list = document.child(self.element, Some("change-list"));
        let items = list.into_iter().flat_map(|list| document.elements(list));
        items.filter_map(|item| Some((document.attribute(item, "name")?, document.attribute(item, "value"))))
    }

    /// Returns whether a modification sets or removes one of these attributes.
    #[must_use]
    pub fn modifies_any(self, names: &[&str]) -> bool {
        self.attributes().any(|(name, _)| names.contains(&name))
    }

    /// Returns whether the change may concern the element at `path`, or something below it.
    #[must_use]
    pub fn concerns(self, path: &str) -> bool {
        let is_at_or_below = |one: &str, other| {
            let rest: Option<&str> = one.strip_prefix(other);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', '[']))
        };
        is_at_or_below(self.path, path) || (self.kind != ChangeKind::Modify && is_at_or_below(path, self.path))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    #[test]
    fn changes_concern_what_is_below_them_unless_they_set_attributes() {
        for (operation, path, expected) in [
            ("modify", "/cib", false),
            ("create", "/cib/configuration", true),
            ("delete", "/cib/configuration/alerts[@id='a']/alert", true),
            ("modify", "/cib/configuration/alerts/alert", true),
            ("create", "/cib/status", false),
        ] {
            let text = format!("<change operation='{operation}' path=\"{path}\"/>");
            let document = Document::parse(&text, Limits::default()).unwrap();
            let change = Change::of(&document, document.root()).unwrap();
            assert_eq!(change.concerns("/cib/configuration/alerts"), expected, "{text}");
        }
    }
}
