//! Finds where a resource's parameter, meta-attribute or utilization is stored, and where a new one belongs.

use crate::{element, store};
use core_cib::attribute::Store;
use core_messages::{cib::Operation, results::Code};
use core_scheduler::{Constraints, Side};
use core_status::{RscId, Status, without_instance};
use core_xml::{Document, Element};
use std::collections::HashSet;

/// The section of the CIB that has the resources.
pub const SECTION: &str = "resources";
/// The element with the parameters for an agent.
pub const INSTANCE: &str = "instance_attributes";
/// The element with meta-attributes.
pub const META: &str = "meta_attributes";

/// A name, and the places in which it is searched.
#[derive(Clone, Copy, Debug)]
pub struct Parameter<'a> {
    /// The cluster's state.
    pub status: &'a Status,
    /// The section `resources` as it is stored, which may be in an older schema.
    pub stored: &'a Document,
    /// The element of its set; `None` searches everything inside a resource.
    pub kind: Option<&'a str>,
    /// The name.
    pub name: &'a str,
    /// The id of its set, if that matters.
    pub set: Option<&'a str>,
    /// The id of its pair, if that matters.
    pub id: Option<&'a str>,
}

/// The pair that has a resource's value, or will have it.
#[derive(Clone, Debug)]
pub struct Slot {
    /// The name of the resource's element.
    pub element: String,
    /// The resource's id.
    pub owner: String,
    /// The element of the set.
    pub kind: String,
    /// The set's id.
    pub set: String,
    /// The pair's id.
    pub id: String,
    /// Its name.
    pub name: String,
    /// Its value; `None` if the pair does not exist.
    pub value: Option<String>,
}

impl Slot {
    /// Sets a value, or removes the pair.
    ///
    /// # Errors
    /// The request has failed.
    pub fn store(&self, cib: &mut impl Store, value: Option<&str>) -> Result<(), Code> {
        match value {
            Some(value) => store::change(cib, Operation::Modify, SECTION, self.with_value(value)),
            None => store::change(cib, Operation::Delete, SECTION, self.pair()),
        }
    }

    /// Returns the data of the request that deletes the pair.
    #[must_use]
    pub fn pair(&self) -> Document {
        element("nvpair", &[("id", &self.id), ("name", &self.name)])
    }

    /// Returns the data of the request that sets a value.
    #[must_use]
    pub fn with_value(&self, value: &str) -> Document {
        let pair = [("id", self.id.as_str()), ("name", &self.name), ("value", value)];
        if self.value.is_some() {
            return element("nvpair", &pair);
        }
        let mut resource = element(&self.element, &[("id", &self.owner)]);
        let set = resource.append_element_with(resource.root(), &self.kind, [("id", self.set.as_str())]);
        resource.append_element_with(set, "nvpair", pair);
        resource
    }
}

impl Parameter<'_> {
    /// Returns a resource's matching pairs.
    #[must_use]
    pub fn pairs(&self, rsc: RscId) -> Vec<Element> {
        let stored = self.stored;
        let has_id = |element, id: Option<&str>| id.is_none() || stored.id(element) == id;
        let children =
            stored.with_id(without_instance(&self.status[rsc].id)).iter().flat_map(|owner| stored.elements(*owner));
        let sets =
            children.filter(|set| self.kind.is_none_or(|kind| stored.is_named(*set, kind) && has_id(*set, self.set)));
        let pairs = sets.flat_map(|set| stored.walk(set).nodes()).filter(|pair| stored.is_named(*pair, "nvpair"));
        pairs.filter(|pair| stored.attribute(*pair, "name") == Some(self.name) && has_id(*pair, self.id)).collect()
    }

    /// Returns the resources to change so that a meta-attribute holds for `rsc`. A clone and its content share one value, which
    /// is the clone's unless the content has one. Members that have their own value change with their group.
    #[must_use]
    pub fn owners(&self, rsc: RscId) -> Vec<RscId> {
        let (status, resource) = (self.status, &self.status[rsc]);
        let has_own = |rsc: &RscId| !self.pairs(*rsc).is_empty();
        if let Some(clone) =
            resource.parent.filter(|parent| status[*parent].is_clone() && !status.resources.is_bundled(rsc))
        {
            return vec![if has_own(&rsc) { rsc } else { clone }];
        }
        if resource.is_clone() {
            return vec![
                resource
                    .children
                    .first()
                    .copied()
                    .filter(|first| status[*first].is_primitive() && has_own(first))
                    .unwrap_or(rsc),
            ];
        }
        resource.children.iter().copied().filter(has_own).chain([rsc]).collect()
    }

    /// Returns a resource's slot; `None` if several pairs match.
    #[must_use]
    pub fn slot(&self, rsc: RscId) -> Option<Slot> {
        let (stored, pairs) = (self.stored, self.pairs(rsc));
        let (owner, kind, pair) =
            (without_instance(&self.status[rsc].id), self.kind.unwrap_or(INSTANCE), pairs.first().copied());
        let set = pair
            .and_then(|pair| stored.id(stored.parent(pair)?))
            .or(self.set)
            .map_or_else(|| format!("{owner}-{kind}"), str::to_owned);
        let element = stored.with_id(owner).first().and_then(|element| stored.name(*element));
        (pairs.len() < 2).then(|| Slot {
            element: element.unwrap_or("primitive").to_owned(),
            owner: owner.to_owned(),
            kind: kind.to_owned(),
            id: pair
                .and_then(|pair| stored.id(pair))
                .or(self.id)
                .map_or_else(|| format!("{set}-{}", self.name), str::to_owned),
            set,
            name: self.name.to_owned(),
            value: pair.map(|pair| stored.attribute(pair, "value").unwrap_or_default().to_owned()),
        })
    }
}

/// Returns all resources that want to be with one of these, directly or through others.
#[must_use]
pub fn followers(status: &Status, leaders: &[RscId]) -> Vec<RscId> {
    let constraints = Constraints::read(status.clone());
    let (mut found, mut seen, mut open) = (Vec::new(), HashSet::new(), leaders.to_vec());
    while let Some(rsc) = open.pop() {
        if seen.insert(rsc) {
            found.extend(Some(rsc).filter(|rsc| !leaders.contains(rsc)));
            let colocations = constraints.colocations(rsc, Side::Primary).rev();
            open.extend(colocations.filter(|colocation| colocation.score > 0).map(|colocation| colocation.dependent));
        }
    }
    found
}
