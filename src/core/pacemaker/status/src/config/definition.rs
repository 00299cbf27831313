//! Reads the definition of a resource, with its template, its parent's settings and the defaults.

use super::{parse_utilization, template::Parts};
use crate::{Definition, DefinitionId, NodeIndex, RscId, Status};
use core_cib_model::rules::{Context, sets_among};
use core_xml::Element;
use std::collections::BTreeMap;

/// Copies those entries of `from` whose names are not in `table`.
fn add_missing(table: &mut BTreeMap<String, String>, from: &BTreeMap<String, String>) {
    for (name, value) in from {
        if !table.contains_key(name) {
            table.insert(name.clone(), value.clone());
        }
    }
}

/// Returns the id of an element's definition, and reads it on first use.
/// Instances of a clone share it. Returns `None` if it is invalid.
pub(super) fn define(status: &mut Status, element: Element, parent: Option<RscId>) -> Option<DefinitionId> {
    status.resources.defined_by(element).or_else(|| {
        let definition = read_definition(status, element, parent)?;
        status.resources.define(definition, Some(element))
    })
}

/// Reads a resource's agent, meta-attributes, operations and utilization, with what it inherits. Returns `None` if
/// it has no id or names an unknown template.
fn read_definition(status: &Status, element: Element, parent: Option<RscId>) -> Option<Definition> {
    let input = &status.input;
    let cib = &input.cib;
    let parts = Parts::of(input, element)?;
    let outer = parent.map(|parent| status.resources.definition(parent));
    let sets = |name| sets_among(cib, parts.children(cib), name, "");
    let mut definition = Definition {
        id: cib.id(element)?.to_owned(),
        element: cib.name(element)?.to_owned(),
        source: Some(element),
        meta: parts.attributes(cib),
        parameter_sets: sets("instance_attributes"),
        operations: parts.operations(input),
        ..Definition::default()
    };
    let meta = |name: &str| definition.meta.get(name).cloned();
    definition.class = meta("class");
    definition.provider = meta("provider");
    definition.agent = meta("type");
    definition.description = meta("description");
    complete_definition(status, &mut definition, &sets("meta_attributes"), outer);
    let mut utilization = BTreeMap::new();
    status.rule_context().merge_sets(cib, &sets("utilization"), false, &mut utilization);
    definition.utilization = parse_utilization(&utilization);
    Some(definition)
}

/// Adds meta-attributes to a definition from `meta_sets`, its parent `outer` and `rsc_defaults`. The first value
/// counts. Also appends the parameter sets of its parent or of the defaults.
pub(super) fn complete_definition(
    status: &Status,
    definition: &mut Definition,
    meta_sets: &[Element],
    outer: Option<&Definition>,
) {
    let cib = &status.input.cib;
    let mut meta = std::mem::take(&mut definition.meta);
    let mut inheritable = std::mem::take(&mut definition.inheritable);
    let context = Context { agent: Some(definition.rule_agent()), ..status.rule_context() };
    context.merge_sets(cib, meta_sets, false, &mut meta);
    context.merge_sets(cib, meta_sets, false, &mut inheritable);
    if let Some(outer) = outer {
        add_missing(&mut meta, &outer.inheritable);
        add_missing(&mut inheritable, &outer.inheritable);
    }
    context.merge_sets(cib, &default_sets(status, "meta_attributes"), false, &mut meta);
    if let Some(outer) = outer {
        add_missing(&mut meta, &outer.meta);
    }
    match outer {
        Some(outer) => definition.parameter_sets.extend(&outer.parameter_sets),
        None => definition.parameter_sets.extend(default_sets(status, "instance_attributes")),
    }
    definition.meta = meta;
    definition.inheritable = inheritable;
}

/// Returns the sets with defaults of all resources.
fn default_sets(status: &Status, element: &str) -> Vec<Element> {
    let cib = &status.input.cib;
    let defaults = status.input.section("rsc_defaults");
    defaults.map_or_else(Vec::new, |defaults| sets_among(cib, cib.elements(defaults), element, ""))
}

impl Status {
    /// Returns the meta-attributes that a resource would have if their rules could refer to a node (`get_meta_attributes()`). Leaves
    /// out the defaults that a clone gives itself.
    #[must_use]
    pub fn meta_on(&self, rsc: RscId, node: Option<NodeIndex>) -> BTreeMap<String, String> {
        let (input, definition) = (&*self.input, self.resources.definition(rsc));
        let parts_of = |definition: &Definition| Parts::of(input, definition.source?);
        let node = node.map(|node| &self[node].attributes);
        let context = Context { node, agent: Some(definition.rule_agent()), ..self.rule_context() };
        let mut meta =
            parts_of(definition).map_or_else(|| definition.generated_meta(), |parts| parts.attributes(&input.cib));
        let add_own = |from: &Definition, to: &mut BTreeMap<String, String>| match parts_of(from) {
            Some(parts) => {
                let sets = sets_among(&input.cib, parts.children(&input.cib), "meta_attributes", "");
                context.merge_sets(&input.cib, &sets, false, to);
            }
            None => add_missing(to, &from.fixed_meta),
        };
        add_own(definition, &mut meta);
        let mut inherited = BTreeMap::new();
        for outer in std::iter::successors(self[rsc].parent, |outer| self[*outer].parent) {
            add_own(self.resources.definition(outer), &mut inherited);
        }
        add_missing(&mut meta, &inherited);
        context.merge_sets(&input.cib, &default_sets(self, "meta_attributes"), false, &mut meta);
        if let Some(parent) = self[rsc].parent {
            add_missing(&mut meta, &self.resources.definition(parent).meta);
        }
        meta
    }
}
