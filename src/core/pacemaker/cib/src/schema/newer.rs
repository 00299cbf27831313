//! The files of schemas for nodes that have only older ones (`pcmk__schema_files_later_than()`, since 2.1.8).

use crate::schema::{Engine, Schemas, grammars::file};
use core_xml::{Document, Element, Kind, Limits};
use std::collections::BTreeSet;

impl<E: Engine> Schemas<E> {
    /// Returns the files of all schemas that are newer than the named one, with the stylesheets of their upgrades. Each file is
    /// there once. Files that are missing or in another folder are left out.
    #[must_use]
    pub fn files_newer_than(&self, than: &str) -> Document {
        let mut answer = Document::new("schemas");
        let mut sent = BTreeSet::new();
        for schema in self.catalogue().newer(than) {
            let upgrade = schema.upgrade.iter();
            let stylesheets =
                upgrade.flat_map(|upgrade| upgrade.enter.iter().chain(&upgrade.main).chain(&upgrade.leave));
            for first in [file(&schema.name)].into_iter().chain(stylesheets.map(|name| format!("{name}.xsl"))) {
                let element = answer.append_element(answer.root(), "schema");
                answer.set_attribute(element, "version", &first);
                self.append_files(&mut answer, element, &schema.name, first, &mut sent);
                if answer.children(element).next().is_none() {
                    answer.remove(element);
                }
            }
        }
        answer
    }

    /// Appends a file and those that it refers to, unless they were sent already.
    fn append_files(
        &self,
        answer: &mut Document,
        element: Element,
        schema: &str,
        first: String,
        sent: &mut BTreeSet<String>,
    ) {
        let mut pending = vec![first];
        while let Some(name) = pending.pop() {
            if name.contains('/') || !sent.insert(name.clone()) {
                continue;
            }
            let Some(text) = self.engine().source(schema, &name) else { continue };
            let holder = answer.append_element(element, "file");
            answer.set_attribute(holder, "path", &name);
            answer.append_cdata(holder, &text);
            if let Ok(document) = Document::parse(&text, Limits::default()) {
                let refers = |node: &Element| {
                    let name = document.name(*node).unwrap_or_default();
                    matches!(name.rsplit(':').next(), Some("externalRef" | "include"))
                };
                let referring = document.walk(document.root()).nodes().filter(refers);
                pending.extend(referring.filter_map(|node| document.attribute(node, "href")).map(str::to_owned));
            }
        }
    }
}

/// Returns the names and texts of the files in an answer of [`Schemas::files_newer_than`]. Leaves out names that would leave a folder.
#[must_use]
pub fn files_in(answer: &Document) -> Vec<(&str, &str)> {
    let file = |node| {
        let name = answer
            .attribute(node, "path")
            .filter(|name| !name.contains('/') && !name.starts_with('.') && !name.is_empty())?;
        answer
            .children(node)
            .find_map(|child| if let Kind::Cdata(text) = answer.kind(child) { Some((name, text)) } else { None })
    };
    answer.walk(answer.root()).nodes().filter(|node| answer.is_named(*node, "file")).filter_map(file).collect()
}
