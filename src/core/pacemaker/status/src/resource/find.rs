//! Finds resources by their ids and by their names in the history.

use super::RscFlags;
use crate::{Resources, RscId};
use bitflags::bitflags;

bitflags! {
    /// The names by which [`Resources::search`] finds a resource, beside its id.
    #[derive(Clone, Copy, Debug, Default)]
    pub struct Search: u8 {
        /// Its name in the history.
        const HISTORY = 1;
        /// Its id without the number, unless it is unique.
        const ANONYMOUS_BASE = 1 << 1;
        /// Its id without the number.
        const ANY_BASE = 1 << 2;
        /// Only the id of its element, and only in a clone. Overrides the others.
        const CLONED_ONLY = 1 << 3;
    }
}

impl Resources {
    /// Returns the first resource in the tree below `top` that has a name and satisfies a condition. Parents come first.
    pub fn search(&self, top: RscId, name: &str, by: Search, condition: &impl Fn(RscId) -> bool) -> Option<RscId> {
        let resource = &self[top];
        let is_named = if by.contains(Search::CLONED_ONLY) {
            self[self.top_level(top)].is_clone() && (resource.id == name || self.definition(top).id == name)
        } else {
            let is_anonymous = by.contains(Search::ANONYMOUS_BASE) && !resource.is(RscFlags::UNIQUE);
            resource.id == name
                || (by.contains(Search::HISTORY) && resource.history_name.as_deref() == Some(name))
                || ((is_anonymous || by.contains(Search::ANY_BASE)) && without_instance(&resource.id) == name)
        };
        if is_named && condition(top) {
            return Some(top);
        }
        resource.children.iter().find_map(|child| self.search(*child, name, by, condition))
    }

    /// Returns the first resource with this id, or with this name in the history.
    #[must_use]
    pub fn find(&self, name: &str) -> Option<RscId> {
        match self.named(name) {
            [only] => Some(*only),
            several => self.in_tree_order(several).first().copied(),
        }
    }

    /// Returns all resources with this id or this name in the history, parents first.
    #[must_use]
    pub fn find_all(&self, name: &str) -> Vec<RscId> {
        self.in_tree_order(self.named(name))
    }

    /// Returns the resource with this id. If only the history has the name, it stands for the whole clone.
    #[must_use]
    pub fn find_whole(&self, name: &str) -> Option<RscId> {
        self.find(name).map(|rsc| if self[rsc].id.eq_ignore_ascii_case(name) { rsc } else { self.top_level(rsc) })
    }

    /// Returns the resource that a user names. The name of what a clone contains stands for the whole clone.
    #[must_use]
    pub fn find_for_user(&self, name: &str) -> Option<RscId> {
        let is_copy = |rsc: &RscId| self.definition(*rsc).id == name;
        self.find_whole(name).or_else(|| self.ids().find(is_copy).map(|copy| self.top_level(copy)))
    }

    /// Returns the resource with this id, or else the first instance that is made from the element with this id.
    #[must_use]
    pub fn find_or_instance(&self, name: &str) -> Option<RscId> {
        let is_copy = |rsc: &RscId| without_instance(&self[*rsc].id) == name;
        self.find(name).or_else(|| self.ids().find(is_copy))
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
            let place = |outer: &RscId| self.outermost().iter().position(|rsc| rsc == outer).unwrap_or(usize::MAX);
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

    /// Returns the part of an instance of a clone that is made from the element with this id (`find_rsc()` with `pe_find_clone`).
    #[must_use]
    pub fn find_in_instance(&self, instance: RscId, id: &str) -> Option<RscId> {
        self.search(instance, id, Search::CLONED_ONLY, &|_| true)
    }

    /// Returns the id of what a clone contains, without a number. Returns `None` for other resources.
    pub(crate) fn cloned_id(&self, clone: RscId) -> Option<&str> {
        self[clone].clone_kind()?;
        Some(&self.definition(*self[clone].children.first()?).id)
    }

    /// Returns an instance of a clone by its number.
    #[must_use]
    pub fn find_instance(&self, clone: RscId, number: &str) -> Option<RscId> {
        let id = format!("{}:{number}", self.cloned_id(clone)?);
        let mut instances = self[clone].children.iter().flat_map(|child| self.tree(*child));
        instances.find(|rsc| self[*rsc].id == id || self[*rsc].history_name.as_ref() == Some(&id))
    }

    /// Returns the name for which fail counts of a resource are recorded.
    #[must_use]
    pub fn fail_name(&self, rsc: RscId) -> &str {
        let resource = &self[rsc];
        let name = resource.history_name.as_ref().unwrap_or(&resource.id);
        if resource.is(RscFlags::UNIQUE) { name } else { without_instance(name) }
    }
}

/// Removes the number of a clone's instance from an id: `web:0` becomes `web`.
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
