//! Parts of the XML that the tools and libpacemaker write, and the form that it has in the library.
//!
//! Upstream's tools choose a style for their lists, and its library uses the default one. Until 2.1.7, that is a `list` with the title
//! of the text output. Later, it is an element of its own, whose name may then contain spaces.

use core_status::Markup;
use core_types::{Change, Release};
use core_xml::{Document, Element, Kind};
use std::fmt::Display;

/// The sections of the tools' XML, with their titles as a `list`. The first two contain further sections.
const TITLES: [(&str, &str); 16] = [
    ("cluster_status", "current cluster status"),
    ("revised_cluster_status", "revised cluster status"),
    ("actions", "transition summary"),
    ("allocations", "allocation scores"),
    ("allocations_utilizations", "allocation scores and utilization information"),
    ("bans", "negative location constraints"),
    ("failures", "failed resource actions"),
    ("fence_history", "fencing history"),
    ("node_attributes", "node attributes"),
    ("node_history", "migration summary"),
    ("nodes", "nodes"),
    ("resources", "full list of resources"),
    ("summary", "cluster summary"),
    ("tickets", "tickets"),
    ("transition", "executing cluster transition"),
    ("utilizations", "utilization information"),
];

/// Adds a result code.
pub fn write_code(code: i32, name: Option<String>, description: Option<String>, markup: &mut Markup) {
    markup
        .begin("result-code")
        .attribute("code", code)
        .optional("name", name)
        .optional("description", description)
        .end();
}

/// Adds names that have no element of their own, as a `list` whose items have a label.
pub fn write_list(title: &str, label: Option<&str>, items: &[impl Display], markup: &mut Markup) {
    markup.begin("list").attribute("name", title).attribute("count", items.len());
    items.iter().for_each(|item| markup.begin("item").optional("name", label).end_with_text(item));
    markup.end();
}

/// Adds what an agent has written to its standard output and standard error.
pub fn write_streams(code: i32, streams: [&str; 2], markup: &mut Markup) {
    markup.begin("command").attribute("code", code);
    for (source, text) in ["stdout", "stderr"].into_iter().zip(streams).filter(|(_, text)| !text.is_empty()) {
        markup.begin("output").attribute("source", source).end_with_text(text);
    }
    markup.end();
}

/// The form of libpacemaker's reports.
#[derive(Clone, Copy, Debug)]
pub struct LibraryForm {
    /// The library's release.
    pub release: Release,
    /// Whether the history has operations, and not only fail counts. Its title depends on that.
    pub has_operations: bool,
}

impl LibraryForm {
    /// Converts the XML of a tool, and removes its indentation.
    #[must_use]
    pub fn convert(self, from: &Document) -> Document {
        let mut report = Document::new("pacemaker-result");
        let root = report.root();

        self.copy_content(from, from.root(), &mut report, root);
        if self.has_lists() {
            report.remove_attribute(root, "request");
        }
        report
    }

    fn has_lists(self) -> bool {
        !self.release.has(Change::LibraryReportsLikeTools)
    }

    /// Returns the title of an element that becomes a `list`.
    fn title_of(self, from: &Document, parent: Element, element: Element) -> Option<&'static str> {
        let is_section = parent == from.root() || TITLES[..2].iter().any(|(name, _)| from.is_named(parent, name));
        if !is_section || !self.has_lists() {
            return None;
        }

        match from.name(element)? {
            "node_history" if self.has_operations => Some("operations"),
            "allocations" if self.release.has(Change::ScoresAreForAssignment) => Some("assignment scores"),
            "allocations_utilizations" if self.release.has(Change::ScoresAreForAssignment) => {
                Some("assignment scores and utilization information")
            }
            // this one only says why the history is missing
            "fence_history" if from.attribute(element, "status").is_some() => None,
            name => TITLES.iter().find(|(section, _)| *section == name).map(|(_, title)| *title),
        }
    }

    fn copy_content(self, from: &Document, source: Element, to: &mut Document, target: Element) {
        for attribute in from.attributes(source) {
            to.set_attribute(target, attribute.name(), attribute.value());
        }

        let is_indented = from.child(source, None).is_some();
        for child in from.children(source) {
            match from.kind(child) {
                Kind::Element(_) => self.copy_element(from, source, child, to, target),
                Kind::Text(text) if !is_indented => _ = to.append_text(target, text),
                Kind::Cdata(text) => _ = to.append_cdata(target, text),
                Kind::Text(_) | Kind::Comment(_) => {}
            }
        }
    }

    fn copy_element(self, from: &Document, parent: Element, element: Element, to: &mut Document, target: Element) {
        let name = from.name(element).unwrap_or_default();
        let title = self.title_of(from, parent, element);
        let is_renamed_list = name == "list" && parent == from.root() && !self.has_lists();
        let new_name = match title {
            Some(_) => "list",
            None if is_renamed_list => from.attribute(element, "name").unwrap_or(name),
            None => name,
        };

        let copy = to.append_element(target, new_name);
        self.copy_content(from, element, to, copy);
        if is_renamed_list {
            to.remove_attributes(copy, |_| true);
        }
        if let Some(title) = title {
            to.set_attribute(copy, "name", title);
        }

        // upstream also counts the content of a few elements that are no `list`
        let count = from.elements(element).count();
        let is_counted = match name {
            "modifications" => true,
            "resource_history" => count > 0,
            "node" => {
                from.attribute(element, "online").is_some()
                    || from.is_named(parent, "node_attributes")
                    || from.is_named(parent, "node_history")
            }
            _ => title.is_some(),
        };
        if is_counted && self.has_lists() {
            to.set_attribute(copy, "count", &count.to_string());
        }
    }
}
