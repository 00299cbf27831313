//! Reads the permissions of access rules. `core_cib::Access` applies them.

use core_xml::{Document, Element};

/// Returns `read`, `write` or `deny` for a permission in the current or the legacy syntax, and the name of any other element.
#[must_use]
pub fn permission_kind(cib: &Document, element: Element) -> Option<&str> {
    match cib.name(element) {
        Some("acl_permission") => cib.attribute(element, "kind"),
        name => name,
    }
}

/// Returns the XPath of a permission, or builds one from its object type, reference and attribute. Returns `None` if it
/// has no XPath, object type or reference.
#[must_use]
pub fn permission_xpath(cib: &Document, permission: Element) -> Option<String> {
    let attribute = |names: [&str; 2]| names.into_iter().find_map(|name| cib.attribute(permission, name));
    if let Some(xpath) = cib.attribute(permission, "xpath") {
        return Some(xpath.to_owned());
    }
    let (tag, reference) = (attribute(["object-type", "tag"]), attribute(["reference", "ref"]));
    if tag.is_none() && reference.is_none() {
        return None;
    }
    let tag = tag.unwrap_or("*");
    Some(match (reference, cib.attribute(permission, "attribute")) {
        (Some(id), Some(attribute)) => format!("//{tag}[@id='{id}' and @{attribute}]"),
        (Some(id), None) => format!("//{tag}[@id='{id}']"),
        (None, Some(attribute)) => format!("//{tag}[@{attribute}]"),
        (None, None) => format!("//{tag}"),
    })
}
