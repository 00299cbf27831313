//! The resources that a constraint names: directly, in sets, by tags or by templates.

use core_cib_model::{rules::referenced, values::parse_boolean};
use core_status::{RscId, Status};
use core_xml::Element;
use std::collections::BTreeMap;

/// What a name in a constraint stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// A resource.
    Resource(RscId),
    /// Everything with a tag, or everything that is made from a template.
    Tag(Vec<Option<RscId>>),
}

impl Target {
    /// Returns the resource, if the target is one.
    #[must_use]
    pub fn resource(self) -> Option<RscId> {
        match self {
            Target::Resource(rsc) => Some(rsc),
            Target::Tag(_) => None,
        }
    }
}

/// Returns the resource, tag or template that a name in a constraint refers to (`pcmk__valid_resource_or_tag()`).
/// Returns `None` for an unknown name, or a tag or template without members.
#[must_use]
pub fn resolve(status: &Status, name: &str) -> Option<Target> {
    if let Some(rsc) = status.resources.find_whole(name) {
        return Some(Target::Resource(rsc));
    }
    let members = status.tags.members(name)?;
    Some(Target::Tag(members.iter().map(|member| status.resources.find_whole(member)).collect()))
}

/// A set of resources in a constraint.
#[derive(Clone, Debug)]
pub struct ResourceSet {
    /// The id of the set.
    pub id: String,
    /// The resources in document order. `None` for names that are not known.
    pub members: Vec<Option<RscId>>,
    /// The names by which the configuration refers to the members.
    pub names: Vec<String>,
    attributes: BTreeMap<String, String>,
}

impl ResourceSet {
    /// Creates the set that a name in a constraint stands for (`pcmk__tag_to_set()`).
    #[must_use]
    pub fn of_target(id: &str, target: Target) -> ResourceSet {
        let (members, attributes) = match target {
            Target::Resource(rsc) => (vec![Some(rsc)], BTreeMap::new()),
            Target::Tag(members) => (members, [("sequential".to_owned(), "false".to_owned())].into()),
        };
        ResourceSet { id: id.to_owned(), members, names: vec![id.to_owned()], attributes }
    }

    /// Sets an attribute of the set, unless `value` is `None`.
    #[must_use]
    pub fn with(mut self, name: &str, value: Option<&str>) -> ResourceSet {
        self.attributes.extend(value.map(|value| (name.to_owned(), value.to_owned())));
        self
    }

    /// Returns an attribute.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.get(name).map(String::as_str)
    }

    /// Returns an attribute as a boolean. Returns `None` if it is missing or invalid.
    #[must_use]
    pub fn flag(&self, name: &str) -> Option<bool> {
        self.attribute(name).and_then(parse_boolean)
    }
}

/// Returns the sets in a constraint's element, in which tags are replaced by their resources (`pcmk__expand_tags_in_sets()`).
/// Returns `None` if a set refers to one that does not exist.
#[must_use]
pub fn sets_of(status: &Status, constraint: Element) -> Option<Vec<ResourceSet>> {
    let cib = &status.input.cib;
    let sets = cib.elements(constraint).filter(|set| cib.is_named(*set, "resource_set"));
    sets.map(|set| {
        let set = referenced(cib, set)?;
        let references = cib.elements(set).filter(|reference| cib.is_named(*reference, "resource_ref"));
        let (mut members, mut names) = (Vec::new(), Vec::new());
        for name in references.map(|reference| cib.id(reference).unwrap_or_default()) {
            match resolve(status, name) {
                Some(Target::Tag(tagged)) => {
                    members.extend(tagged);
                    names.extend(status.tags.members(name).into_iter().flatten().cloned());
                }
                target => {
                    members.push(target.and_then(|target| target.resource()));
                    names.push(name.to_owned());
                }
            }
        }
        Some(ResourceSet {
            id: cib.id(set).unwrap_or_default().to_owned(),
            members,
            names,
            attributes: cib.attributes(set).map(|pair| (pair.name().to_owned(), pair.value().to_owned())).collect(),
        })
    })
    .collect()
}
