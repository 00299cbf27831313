//! Writes the definition of a resource as an element, also for resources that have none in the CIB.

use crate::{Definition, Kind, RscId, Status};
use core_xml::{Document, Element, sanitize_id};
use std::collections::BTreeMap;

impl Status {
    /// Returns an element that defines a resource: with what it inherits from a template, and with the number of an instance in the
    /// attribute `clone`.
    #[must_use]
    pub fn element_of(&self, rsc: RscId) -> Document {
        let definition = self.resources.definition(rsc);
        let mut document = match definition.source {
            Some(source) => self.input.expanded(source),
            None => generated_element(definition),
        };
        let root = document.root();
        if let (None, Kind::Clone(clone)) = (definition.source, &self[rsc].kind) {
            document.insert_copy(root, None, &self.input.cib, clone.child);
        }
        if let Some(number) = self[rsc].instance {
            let members = document.elements(root).filter(|member| document.is_named(*member, "primitive"));
            for part in members.chain([root]).collect::<Vec<Element>>() {
                document.set_attribute(part, "clone", &number.to_string());
            }
        }
        document
    }
}

/// Returns the element for a resource that the cluster adds itself.
fn generated_element(definition: &Definition) -> Document {
    let mut document = Document::new(&definition.element);
    let root = document.root();
    for (name, value) in definition.identity().chain(pairs(&definition.recorded)) {
        document.set_attribute(root, name, value);
    }
    append_set(&mut document, "meta_attributes", &definition.id, &definition.fixed_meta);
    append_set(&mut document, "instance_attributes", &definition.id, &definition.fixed_parameters);
    if !definition.operations.is_empty() {
        let list = document.append_element(root, "operations");
        for operation in &definition.operations {
            let element = document.append_element(list, "op");
            operation.attributes.iter().for_each(|(name, value)| document.set_attribute(element, name, value));
        }
    }
    document
}

fn pairs(values: &BTreeMap<String, String>) -> impl Iterator<Item = (&str, &str)> {
    values.iter().map(|(name, value)| (name.as_str(), value.as_str()))
}

/// Appends a set of name-value pairs to the root, unless it would be empty.
fn append_set(document: &mut Document, kind: &str, owner: &str, values: &BTreeMap<String, String>) {
    if values.is_empty() {
        return;
    }
    let set = document.append_element(document.root(), kind);
    document.set_attribute(set, "id", &format!("{owner}-{kind}"));
    for (name, value) in pairs(values) {
        let pair = document.append_element(set, "nvpair");
        document.set_attribute(pair, "id", &sanitize_id(&format!("{owner}-{kind}-{name}")));
        document.set_attribute(pair, "name", name);
        document.set_attribute(pair, "value", value);
    }
}
