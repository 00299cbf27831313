//! What the configuration says about a resource.

use crate::{Input, NodeIndex, RscId, Status};
use core_cib_model::{
    rules::{Agent, Context},
    values::{parse_boolean, parse_interval, parse_timeout, to_millis},
};
use core_xml::Element;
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
    /// The element in the CIB. `None` for orphans, and for other resources that the cluster adds itself.
    pub source: Option<Element>,
    /// For orphans: the attributes of their history's element.
    pub(crate) recorded: BTreeMap<String, String>,
    /// Meta-attributes that the cluster gives to resources that it adds itself.
    pub(crate) fixed_meta: BTreeMap<String, String>,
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
            interval: parse_interval(field("interval"), input.release).map_or(0, to_millis),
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
            interval: parse_timeout(interval).map_or(0, to_millis),
            is_enabled: true,
            attributes: attributes.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            element: None,
            id,
        }
    }
}

impl Definition {
    /// Returns the id and the agent as attributes of an element.
    pub(crate) fn identity(&self) -> impl Iterator<Item = (&str, &str)> {
        let agent = [("class", &self.class), ("provider", &self.provider), ("type", &self.agent)];
        let agent = agent.into_iter().filter_map(|(name, value)| Some((name, value.as_deref()?)));
        std::iter::once(("id", self.id.as_str())).chain(agent)
    }

    /// Returns the meta-attributes of a resource that the cluster adds itself, without inherited ones.
    pub(crate) fn generated_meta(&self) -> BTreeMap<String, String> {
        let mut meta = self.recorded.clone();
        meta.extend(self.fixed_meta.clone());
        meta.extend(self.identity().map(|(name, value)| (name.to_owned(), value.to_owned())));
        meta
    }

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
    pub fn parameters(&self, rsc: RscId, node: Option<NodeIndex>) -> Cow<'_, BTreeMap<String, String>> {
        self.parameters_of(self.resources.definition(rsc), node)
    }

    /// Returns what [`Status::parameters`] does, for a definition that may have no resource yet.
    pub(crate) fn parameters_of<'a>(
        &self,
        definition: &'a Definition,
        node: Option<NodeIndex>,
    ) -> Cow<'a, BTreeMap<String, String>> {
        let fixed = &definition.fixed_parameters;
        if definition.parameter_sets.is_empty() {
            return Cow::Borrowed(fixed);
        }
        let mut found = fixed.clone();
        let context = Context { node: node.map(|node| &self[node].attributes), ..self.rule_context() };
        context.merge_sets(&self.input.cib, &definition.parameter_sets, false, &mut found);
        Cow::Owned(found)
    }
}
