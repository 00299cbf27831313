//! Finds resources by their ids and by their names in the history.

use super::{Kind, RscFlags};
use crate::{RscId, Status};

impl Status {
    /// Returns the first resource with this id, or with this name in the history (`pe_find_resource()`).
    #[must_use]
    pub fn find_resource(&self, name: &str) -> Option<RscId> {
        match self.names.get(name)?[..] {
            [only] => Some(only),
            ref several => self.in_tree_order(several).first().copied(),
        }
    }

    /// Returns all resources with this id or this name in the history, the last one first (`pcmk__rscs_matching_id()`).
    #[must_use]
    pub fn find_resources(&self, name: &str) -> Vec<RscId> {
        let mut found = self.names.get(name).map_or_else(Vec::new, |found| self.in_tree_order(found));
        found.reverse();
        found
    }

    /// Returns the resource that a constraint names (`pcmk__find_constraint_resource()`). A name in the history stands for the
    /// whole clone.
    #[must_use]
    pub fn find_constrained(&self, name: &str) -> Option<RscId> {
        let found = self.find_resource(name)?;
        Some(if self[found].id.eq_ignore_ascii_case(name) { found } else { self.top_level(found) })
    }

    /// Returns the resource that a user names. The name of what a clone contains stands for the whole clone.
    #[must_use]
    pub fn find_for_user(&self, name: &str) -> Option<RscId> {
        let is_copy = |rsc: &RscId| self.definition(*rsc).id == name;
        self.find_constrained(name).or_else(|| self.resources().find(is_copy).map(|copy| self.top_level(copy)))
    }

    /// Returns resources in the order of the list of all resources, in which parents come before their children.
    fn in_tree_order(&self, rscs: &[RscId]) -> Vec<RscId> {
        if rscs.len() < 2 {
            return rscs.to_vec();
        }
        let outermost = |rsc: &RscId| {
            let parents = std::iter::successors(Some(*rsc), |rsc| self[*rsc].parent);
            parents.last().unwrap_or(*rsc)
        };
        let mut outer: Vec<RscId> = rscs.iter().map(outermost).collect();
        outer.sort_unstable();
        outer.dedup();
        if outer.len() > 1 {
            let place = |outer: &RscId| self.resource_order.iter().position(|rsc| rsc == outer).unwrap_or(usize::MAX);
            outer.sort_by_cached_key(place);
        }
        let mut wanted = rscs.to_vec();
        wanted.sort_unstable();
        let mut found = Vec::with_capacity(rscs.len());
        for outer in outer {
            self.visit_tree(outer, &mut |rsc| found.extend(wanted.binary_search(&rsc).is_ok().then_some(rsc)));
        }
        if found.len() < rscs.len() {
            // a resource that is being created is not on the list yet
            found.extend(rscs.iter().filter(|rsc| !found.contains(rsc)).copied().collect::<Vec<_>>());
        }
        found
    }

    /// Adds a resource's id to the index that [`Status::find_resource`] uses.
    pub(crate) fn register_name(&mut self, rsc: RscId) {
        let id = self[rsc].id.clone();
        self.names.entry(id).or_default().push(rsc);
    }

    /// Removes a resource's id and its name in the history from the index that [`Status::find_resource`] uses.
    pub(crate) fn unregister_names(&mut self, rsc: RscId) {
        let resource = &self[rsc];
        let names = [Some(resource.id.clone()), resource.history_name.clone()];
        for name in names.into_iter().flatten() {
            if let Some(found) = self.names.get_mut(&name) {
                found.retain(|other| *other != rsc);
                if found.is_empty() {
                    self.names.remove(&name);
                }
            }
        }
    }

    /// Sets or removes the name under which the history knows a resource.
    pub(crate) fn set_history_name(&mut self, rsc: RscId, name: Option<&str>) {
        self.unregister_names(rsc);
        self[rsc].history_name = name.map(str::to_owned);
        self.register_name(rsc);
        if let Some(name) = name.filter(|name| *name != self[rsc].id) {
            self.names.entry(name.to_owned()).or_default().push(rsc);
        }
    }

    /// Returns the part of an instance of a clone that is made from the element with this id (`find_rsc()` with `pe_find_clone`).
    #[must_use]
    pub fn find_in_instance(&self, instance: RscId, id: &str) -> Option<RscId> {
        let is_match = |rsc: &RscId| self.definition(*rsc).id == id || self[*rsc].id == id;
        if !self[self.top_level(instance)].is_clone() {
            return None;
        }
        self.tree(instance).into_iter().find(is_match)
    }

    /// Returns an instance of a clone by its number (`find_clone_instance()`).
    #[must_use]
    pub fn find_instance(&self, clone: RscId, number: &str) -> Option<RscId> {
        let Kind::Clone(kind) = &self[clone].kind else { return None };
        let id = format!("{}:{number}", self.input.cib.id(kind.child)?);
        let mut instances = self[clone].children.iter().flat_map(|child| self.tree(*child));
        instances.find(|rsc| self[*rsc].id == id || self[*rsc].history_name.as_ref() == Some(&id))
    }

    /// Returns the name for which fail counts of a resource are recorded (`rsc_fail_name()`).
    #[must_use]
    pub fn fail_name(&self, rsc: RscId) -> &str {
        let resource = &self[rsc];
        let name = resource.history_name.as_ref().unwrap_or(&resource.id);
        if resource.is(RscFlags::UNIQUE) { name } else { without_instance(name) }
    }
}

/// Removes the number of a clone's instance from an id (`clone_strip()`): `web:0` becomes `web`.
#[must_use]
pub fn without_instance(id: &str) -> &str {
    match id.rsplit_once(':') {
        Some((base, number)) if !base.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit()) => {
            // a colon at the end belongs to the id
            if number.is_empty() { id } else { base }
        }
        _ => id,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_numbers_after_the_last_colon_are_instances() {
        for (id, base) in
            [("web:0", "web"), ("web:12", "web"), ("a:b:1", "a:b"), ("web", "web"), ("a:b", "a:b"), ("a:", "a:")]
        {
            assert_eq!(without_instance(id), base);
        }
    }
}
