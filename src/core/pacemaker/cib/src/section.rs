//! The sections of a CIB (`lib/common/cib.c`).

use crate::Cib;
use core_types::{Change, Release};
use core_xml::{Document, Element};

/// Sections under `/cib/configuration`. `status` and `configuration` itself are under `/cib`.
const IN_CONFIGURATION: [&str; 10] = [
    "crm_config",
    "nodes",
    "resources",
    "constraints",
    "op_defaults",
    "rsc_defaults",
    "acls",
    "fencing-topology",
    "tags",
    "alerts",
];

/// Returns the element names on the path from the root to a section. An unknown name selects the whole CIB.
pub(crate) fn path(section: Option<&str>) -> Vec<&str> {
    match section {
        Some(name @ ("status" | "configuration")) => vec![name],
        Some(name) if IN_CONFIGURATION.contains(&name) => vec!["configuration", name],
        _ => Vec::new(),
    }
}

/// Returns whether a name is that of a section or of the whole CIB.
fn is_known(section: Option<&str>) -> bool {
    !path(section).is_empty() || matches!(section, Some("cib" | "all"))
}

/// Returns whether a request's section is unknown to a release that does not take it for the whole CIB.
pub(crate) fn matches_nothing(section: Option<&str>, release: Release) -> bool {
    let is_unknown = section.is_some_and(|name| !name.eq_ignore_ascii_case("all")) && !is_known(section);
    is_unknown && release.has(Change::UnknownSectionsMatchNothing)
}

/// Returns the XPath of a section, or `None` for an unknown one.
#[must_use]
pub fn xpath(section: &str) -> Option<String> {
    is_known(Some(section)).then(|| [vec!["/cib"], path(Some(section))].concat().join("/"))
}

/// Returns the element of a section, or `None` if it is missing (`pcmk_find_cib_element()`). If the document has another root,
/// searches the first `<cib>` in it.
#[must_use]
pub fn find(cib: &Document, section: Option<&str>) -> Option<Element> {
    let top = cib.walk(cib.root()).nodes().find(|node| cib.name(*node) == Some("cib"))?;
    path(section).into_iter().try_fold(top, |node, name| cib.child(node, Some(name)))
}

/// Returns the section's part of a request's data if the data is a whole CIB, because clients may send either. Returns
/// `None` unless there is exactly one.
#[must_use]
pub fn part_of(document: &Document, data: Element, section: Option<&str>) -> Option<Element> {
    let path = path(section);
    if !is_known(section) || document.name(data) != Some("cib") {
        return Some(data);
    }
    let wholes = document.walk(data).nodes().filter(|node| document.name(*node) == Some("cib")).collect();
    let parts: Vec<Element> = path.into_iter().fold(wholes, |parents: Vec<Element>, name| {
        let children = parents.into_iter().flat_map(|parent| document.elements(parent));
        children.filter(|child| document.name(*child) == Some(name)).collect()
    });
    match parts[..] {
        [part] => Some(part),
        _ => None,
    }
}

impl Cib {
    /// Returns the element of a section and creates it if necessary. Returns `None` if its parent is missing, too.
    pub(crate) fn section_or_new(&mut self, section: Option<&str>) -> Option<Element> {
        if let Some(found) = find(&self.document, section) {
            return Some(found);
        }
        let path = path(section);
        let (name, above) = path.split_last()?;
        let top = find(&self.document, None)?;
        let parent = above.iter().try_fold(top, |node, name| self.document.child(node, Some(name)))?;
        Some(self.document.append_element(parent, name))
    }
}
