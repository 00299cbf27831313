//! The roles that resources may have, for the rule that none runs or is promoted too often. The sandbox's trial and the judge of
//! the scenarios share it.
//!
//! An action is an interval: a resource counts as active from the beginning of its start to the end of its stop, and likewise as
//! promoted.

use std::collections::{BTreeMap, BTreeSet};

/// The roles at each place. Roles are ordered, and the default one is the lowest and means stopped.
#[derive(Clone, Debug)]
pub struct Claims<Place, Role> {
    /// The roles that ended actions have left.
    roles: BTreeMap<Place, Role>,
    /// The roles to which running actions lead.
    targets: BTreeMap<Place, Role>,
}

impl<Place, Role> Default for Claims<Place, Role> {
    fn default() -> Self {
        Claims { roles: BTreeMap::new(), targets: BTreeMap::new() }
    }
}

impl<Place: Copy + Ord, Role: Copy + Default + Ord> Claims<Place, Role> {
    /// Returns the roles that ended actions have left, where the resource is not stopped.
    #[must_use]
    pub fn roles(&self) -> &BTreeMap<Place, Role> {
        &self.roles
    }

    /// Returns the role that ended actions have left at a place.
    pub fn role(&self, place: Place) -> Role {
        self.roles.get(&place).copied().unwrap_or_default()
    }

    /// Returns the highest role that a resource may have at a place.
    pub fn claim(&self, place: Place) -> Role {
        self.role(place).max(self.targets.get(&place).copied().unwrap_or_default())
    }

    /// Returns the places that may have the role which is limited there, or a higher one.
    pub fn holders(&self, limited: impl Fn(Place) -> Role) -> BTreeSet<Place> {
        let places = self.roles.keys().chain(self.targets.keys()).copied();
        places.filter(|place| self.claim(*place) >= limited(*place)).collect()
    }

    /// Records the role to which a start or a promotion leads while it runs. The default role ends that.
    pub fn set_target(&mut self, place: Place, role: Role) {
        set(&mut self.targets, place, role);
    }

    /// Records the role that an action has left.
    pub fn set_role(&mut self, place: Place, role: Role) {
        set(&mut self.roles, place, role);
    }

    /// Ends everything at the places that have lost their power.
    pub fn clear(&mut self, is_lost: impl Fn(Place) -> bool) {
        self.roles.retain(|place, _| !is_lost(*place));
        self.targets.retain(|place, _| !is_lost(*place));
    }
}

fn set<Place: Ord, Role: Default + Eq>(roles: &mut BTreeMap<Place, Role>, place: Place, role: Role) {
    if role == Role::default() {
        roles.remove(&place);
    } else {
        roles.insert(place, role);
    }
}
