//! What the configuration says about a resource.

use crate::{DefinitionId, Input, NodeId, RscId, Status};
use core_rules::{Agent, Context, sets_among};
use core_values::{parse_boolean, parse_interval};
use core_xml::NodeId as Element;
use std::{borrow::Cow, collections::BTreeMap};

/// The definition of a resource, with its template, defaults and what it inherits.
#[derive(Clone, Debug, Default)]
pub struct Definition {
    /// The id in the configuration. Instances of clones add their number.
    pub id: String,
    /// Name of the element: `primitive`, `group`, `clone` or `bundle`.
    pub element: String,
    /// Class of the agent.
    pub class: Option<String>,
    /// Provider of the agent.
    pub provider: Option<String>,
    /// Name of the agent.
    pub agent: Option<String>,
    /// A description for users.
    pub description: Option<String>,
    /// Meta-attributes, with the element's own attributes.
    pub meta: BTreeMap<String, String>,
    /// Configured operations in document order.
    pub operations: Vec<Operation>,
    /// Required capacity.
    pub utilization: BTreeMap<String, i32>,
    /// Parameters of resources that the cluster adds itself.
    pub(crate) fixed_parameters: BTreeMap<String, String>,
    /// Sets of parameters in the order in which they count.
    pub(crate) parameter_sets: Vec<Element>,
    /// Meta-attributes that members and instances inherit with precedence over defaults.
    pub(crate) inheritable: BTreeMap<String, String>,
}

/// A configured operation.
#[derive(Clone, Debug, Default)]
pub struct Operation {
    /// The id in the configuration.
    pub id: String,
    /// The name: `monitor`, `start`, or any other that the agent knows.
    pub name: String,
    /// The interval in milliseconds. 0 for operations that do not recur.
    pub interval: u32,
    /// Whether the operation is enabled.
    pub is_enabled: bool,
    /// All attributes of the element in document order.
    pub attributes: Vec<(String, String)>,
    /// The element, if the operation is in the CIB.
    pub(crate) element: Option<Element>,
}

impl Operation {
    /// Returns an attribute of the element.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Reads an operation from its element.
    pub(crate) fn read(input: &Input, element: Element) -> Operation {
        let cib = &input.cib;
        let field = |name| cib.attribute(element, name).unwrap_or_default();
        Operation {
            id: field("id").to_owned(),
            name: field("name").to_owned(),
            interval: parse_interval(field("interval")).unwrap_or(0),
            is_enabled: parse_boolean(field("enabled")) != Some(false),
            attributes: cib
                .attributes(element)
                .map(|attribute| (attribute.name().to_owned(), attribute.value().to_owned()))
                .collect(),
            element: Some(element),
        }
    }

    /// Creates an operation for a resource that the cluster adds itself.
    pub(crate) fn generated(resource: &str, name: &str, interval: &str, timeout: Option<&str>) -> Operation {
        let id = format!("{resource}-{name}-{interval}");
        let mut attributes = vec![("id", id.as_str()), ("interval", interval), ("name", name)];
        attributes.extend(timeout.map(|timeout| ("timeout", timeout)));
        Operation {
            name: name.to_owned(),
            interval: parse_interval(interval).unwrap_or(0),
            is_enabled: true,
            attributes: attributes.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            element: None,
            id,
        }
    }
}

impl Definition {
    /// Returns the agent as rules name it.
    #[must_use]
    pub fn rule_agent(&self) -> Agent<'_> {
        Agent { class: self.class.as_deref(), provider: self.provider.as_deref(), name: self.agent.as_deref() }
    }

    /// Returns whether the agent connects to a remote node (`xml_contains_remote_node()`).
    #[must_use]
    pub fn is_connection(&self) -> bool {
        let is =
            |field: &Option<String>, name: &str| field.as_ref().is_some_and(|field| field.eq_ignore_ascii_case(name));
        is(&self.agent, "remote") && is(&self.class, "ocf") && is(&self.provider, "pacemaker")
    }

    /// Returns whether the agent is of a class.
    #[must_use]
    pub fn is_of_class(&self, class: &str) -> bool {
        self.class.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(class))
    }
}

impl Status {
    /// Returns the parameters that a resource's agent gets on a node (`pe_rsc_params()`). Without a node, rules about nodes are
    /// false.
    #[must_use]
    pub fn parameters(&self, rsc: RscId, node: Option<NodeId>) -> Cow<'_, BTreeMap<String, String>> {
        self.parameters_of(self.definition(rsc), node)
    }

    /// Returns what [`Status::parameters`] does, for a definition that may have no resource yet.
    pub(crate) fn parameters_of<'a>(
        &self,
        definition: &'a Definition,
        node: Option<NodeId>,
    ) -> Cow<'a, BTreeMap<String, String>> {
        let fixed = &definition.fixed_parameters;
        if definition.parameter_sets.is_empty() {
            return Cow::Borrowed(fixed);
        }
        let mut found = fixed.clone();
        let context = Context {
            node: node.map(|node| &self[node].attributes),
            next_change: Some(&self.next_change),
            ..Context::at(&self.input.now)
        };
        context.merge_sets(&self.input.cib, &definition.parameter_sets, false, &mut found);
        Cow::Owned(found)
    }

    /// Stores a definition and returns its id; `None` if there are too many.
    pub(crate) fn add_definition(&mut self, definition: Definition) -> Option<DefinitionId> {
        let id = DefinitionId::new(self.definitions.len())?;
        self.definitions.push(definition);
        Some(id)
    }

    /// Returns the id of an element's definition, and reads it on first use (`get_meta_attributes()` and others).
    /// Instances of a clone share it. Returns `None` if it is invalid.
    pub(crate) fn define(&mut self, element: Element, parent: Option<RscId>) -> Option<DefinitionId> {
        if let Some(known) = self.known_definitions.get(&element) {
            return Some(*known);
        }
        let definition = self.read_definition(element, parent)?;
        let id = self.add_definition(definition)?;
        self.known_definitions.insert(element, id);
        Some(id)
    }

    /// Reads a resource's agent, meta-attributes, operations and utilization, with what it inherits. Returns `None` if
    /// it has no id or names an unknown template.
    fn read_definition(&self, element: Element, parent: Option<RscId>) -> Option<Definition> {
        let input = &self.input;
        let cib = &input.cib;
        let parts = self.with_template(element)?;
        let outer = parent.map(|parent| self.definition(parent));
        let sets = |name| sets_among(cib, parts.children(cib), name, "");
        let mut definition = Definition {
            id: cib.id(element)?.to_owned(),
            element: cib.name(element)?.to_owned(),
            parameter_sets: sets("instance_attributes"),
            operations: self.operations_of(&parts),
            ..Definition::default()
        };
        // the template's attributes count, except for its id
        for attribute in cib.attributes(parts.attribute_source()).filter(|attribute| attribute.name() != "id") {
            definition.meta.insert(attribute.name().to_owned(), attribute.value().to_owned());
        }
        definition.meta.insert("id".to_owned(), definition.id.clone());
        let meta = |name: &str| definition.meta.get(name).cloned();
        (definition.class, definition.provider, definition.agent) = (meta("class"), meta("provider"), meta("type"));
        definition.description = meta("description");
        self.complete_definition(&mut definition, &sets("meta_attributes"), outer);
        let mut utilization = BTreeMap::new();
        Context { next_change: Some(&self.next_change), ..Context::at(&input.now) }.merge_sets(
            cib,
            &sets("utilization"),
            false,
            &mut utilization,
        );
        definition.utilization = crate::parse_utilization(&utilization);
        Some(definition)
    }

    /// Adds meta-attributes to a definition from `meta_sets`, its parent `outer` and `rsc_defaults`. The first value
    /// counts. Also appends the parameter sets of its parent or of the defaults.
    pub(crate) fn complete_definition(
        &self,
        definition: &mut Definition,
        meta_sets: &[Element],
        outer: Option<&Definition>,
    ) {
        let cib = &self.input.cib;
        let mut meta = std::mem::take(&mut definition.meta);
        let mut inheritable = std::mem::take(&mut definition.inheritable);
        let context = Context {
            agent: Some(definition.rule_agent()),
            next_change: Some(&self.next_change),
            ..Context::at(&self.input.now)
        };
        context.merge_sets(cib, meta_sets, false, &mut meta);
        context.merge_sets(cib, meta_sets, false, &mut inheritable);
        if let Some(outer) = outer {
            add_missing(&mut meta, &outer.inheritable);
            add_missing(&mut inheritable, &outer.inheritable);
        }
        context.merge_sets(cib, &self.default_sets("meta_attributes"), false, &mut meta);
        if let Some(outer) = outer {
            add_missing(&mut meta, &outer.meta);
        }
        match outer {
            Some(outer) => definition.parameter_sets.extend(&outer.parameter_sets),
            None => definition.parameter_sets.extend(self.default_sets("instance_attributes")),
        }
        (definition.meta, definition.inheritable) = (meta, inheritable);
    }

    /// Returns the sets with defaults of all resources.
    fn default_sets(&self, element: &str) -> Vec<Element> {
        let cib = &self.input.cib;
        let defaults = self.input.configuration.and_then(|section| cib.child(section, Some("rsc_defaults")));
        defaults.map_or_else(Vec::new, |defaults| sets_among(cib, cib.elements(defaults), element, ""))
    }
}

/// Copies those entries of `from` whose names are not in `table`.
fn add_missing(table: &mut BTreeMap<String, String>, from: &BTreeMap<String, String>) {
    for (name, value) in from {
        if !table.contains_key(name) {
            table.insert(name.clone(), value.clone());
        }
    }
}
