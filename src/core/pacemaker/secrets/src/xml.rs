//! Hides the credentials in patchsets and other parts of a CIB that are about to be logged.

use crate::rules::{HIDDEN, is_secret};
use core_xml::{Document, Element};
use std::borrow::Cow;

/// The attributes in a CIB that take any text: of pairs, rules and recipients, of bundles, and of most elements.
pub(crate) const FREE_ATTRIBUTES: [&str; 4] = ["value", "options", "run-command", "description"];

/// Returns a patchset or a part of a CIB without its credentials.
#[must_use]
pub fn hide_in_xml(document: &Document) -> Cow<'_, Document> {
    let mut shown = Cow::Borrowed(document);
    for element in document.walk(document.root()).nodes() {
        for attribute in document.attributes(element).filter(|attribute| FREE_ATTRIBUTES.contains(&attribute.name())) {
            // A modification lists each new value under the attribute's name, apart from the element that it belongs to.
            let (holder, field) = match changed_element(document, element) {
                Some(holder) => (holder, document.attribute(element, "name").unwrap_or_default()),
                None => (element, attribute.name()),
            };
            let name = if field == "value" { name_of(document, holder) } else { "" };
            if is_secret(name, attribute.value()) {
                shown.to_mut().set_attribute(element, attribute.name(), HIDDEN);
            }
        }
    }
    shown
}

/// Returns the resulting element of the modification that a `change-attr` belongs to. `None` for other elements.
fn changed_element(patchset: &Document, element: Element) -> Option<Element> {
    if !patchset.is_named(element, "change-attr") {
        return None;
    }
    let change = patchset.parent(patchset.parent(element)?)?;
    patchset.child(patchset.child(change, Some("change-result"))?, None)
}

/// Returns the name of what an element has the `value` of. Without one, only the id hints at it.
fn name_of(document: &Document, element: Element) -> &str {
    ["name", "attribute", "id"].iter().find_map(|name| document.attribute(element, name)).unwrap_or_default()
}
