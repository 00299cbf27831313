//! The files of a schema.

use core_xml::{Document, Limits};
use std::collections::BTreeMap;

/// Returns the file name of a schema.
pub(crate) fn file(schema: &str) -> String {
    format!("{schema}.rng")
}

/// A schema's files, by their names.
pub(crate) struct Grammars {
    /// Name of the schema's main file.
    pub(crate) first: String,
    pub(crate) files: BTreeMap<String, Document>,
    /// The files that each one includes or refers to.
    pub(crate) references: BTreeMap<String, Vec<String>>,
}

impl Grammars {
    /// Loads a file and all files that it refers to. Returns `None` if one is missing, unparsable or in another folder.
    pub(crate) fn load(first: String, source: &dyn Fn(&str) -> Option<String>) -> Option<Grammars> {
        let (mut files, mut references) = (BTreeMap::new(), BTreeMap::new());
        let mut pending = vec![first.clone()];
        while let Some(name) = pending.pop() {
            if files.contains_key(&name) {
                continue;
            }
            let document = Document::parse_owned(source(&name)?, Limits::default()).ok()?;
            let earlier = pending.len();
            for node in document.walk(document.root()).nodes() {
                if matches!(document.name(node), Some("externalRef" | "include")) {
                    let referred = document.attribute(node, "href")?;
                    if referred.contains('/') {
                        return None;
                    }
                    pending.push(referred.to_owned());
                }
            }
            references.insert(name.clone(), pending[earlier..].to_vec());
            files.insert(name, document);
        }
        Some(Grammars { first, files, references })
    }
}
