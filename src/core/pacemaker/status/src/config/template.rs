//! Templates, from which primitives inherit.

use crate::{Input, Operation};
use core_cib_model::rules::referenced;
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// A resource's element, with its template's.
pub(super) struct Parts {
    template: Option<Element>,
    own: Element,
}

impl Parts {
    /// Returns the attributes that count: those of the template if there is one, but always the resource's id.
    pub(super) fn attributes(&self, cib: &Document) -> BTreeMap<String, String> {
        let attributes = cib.attributes(self.template.unwrap_or(self.own));
        let pairs = attributes.map(|pair| (pair.name(), pair.value())).chain(cib.id(self.own).map(|id| ("id", id)));
        pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    /// Returns the template's children, and then the resource's.
    pub(super) fn children<'a>(&self, cib: &'a Document) -> impl Iterator<Item = Element> + use<'a> {
        self.template.into_iter().chain([self.own]).flat_map(|part| cib.elements(part))
    }

    /// Returns a resource's element together with its template, if it names one. Returns `None`
    /// if the named template does not exist.
    pub(super) fn of(input: &Input, element: Element) -> Option<Parts> {
        let cib = &input.cib;
        let Some(name) = cib.attribute(element, "template") else {
            return Some(Parts { template: None, own: element });
        };
        let resources = input.section("resources")?;
        let is_template = |node: &Element| cib.is_named(*node, "template") && cib.id(*node) == Some(name);
        let template = cib.elements(resources).find(is_template)?;
        Some(Parts { template: Some(template), own: element })
    }

    /// Returns a resource's operations. A template's operation gives way to one with the same name and role.
    pub(super) fn operations(&self, input: &Input) -> Vec<Operation> {
        let cib = &input.cib;
        let lists: Vec<Element> = self.children(cib).filter(|node| cib.is_named(*node, "operations")).collect();
        let read = |list: Element| {
            let list = referenced(cib, list);
            let elements = list.into_iter().flat_map(|list| cib.elements(list));
            elements.filter(|node| cib.is_named(*node, "op")).map(|node| Operation::read(input, node)).collect()
        };
        match lists[..] {
            [template, own, ..] if self.template.is_some() => {
                let mut operations: Vec<Operation> = read(own);
                let keys: Vec<String> = operations.iter().map(role_key).collect();
                operations.extend(read(template).into_iter().filter(|operation| !keys.contains(&role_key(operation))));
                operations
            }
            [list, ..] => read(list),
            [] => Vec::new(),
        }
    }
}

/// Returns the key by which a resource's operation replaces its template's.
fn role_key(operation: &Operation) -> String {
    let role = operation
        .attribute("role")
        .filter(|role| !["Started", "Unpromoted", "Slave"].iter().any(|default| default.eq_ignore_ascii_case(role)));
    format!("{}-{}", operation.name, role.unwrap_or("Unknown"))
}

impl Input {
    /// Returns a copy of a resource's element with all that it inherits from its template.
    #[must_use]
    pub fn expanded(&self, element: Element) -> Document {
        let cib = &self.cib;
        let Some(parts @ Parts { template: Some(template), .. }) = Parts::of(self, element) else {
            return cib.extract(element);
        };
        let mut whole = Document::new(cib.name(element).unwrap_or_default());
        let root = whole.root();
        cib.attributes(template).for_each(|attribute| whole.set_attribute(root, attribute.name(), attribute.value()));
        whole.set_attribute(root, "id", cib.id(element).unwrap_or_default());
        let lists = [template, element].map(|part| cib.child(part, Some("operations")));
        for child in parts.children(cib).filter(|child| lists[1].is_none() || lists[0] != Some(*child)) {
            let copy = whole.insert_copy(root, None, cib, child);
            let operations = if lists[1] == Some(child) { parts.operations(self) } else { Vec::new() };
            for inherited in
                operations.iter().filter_map(|operation| operation.element).filter(|op| cib.parent(*op) == lists[0])
            {
                whole.insert_copy(copy, None, cib, inherited);
            }
        }
        whole
    }
}
