//! Which colocations count for a resource: its own, and those that it has from its collectives.
//!
//! In 2.1.5, a collective hands its colocations to its parts when it is assigned. Later releases look them up, so that they also
//! count while other resources are assigned.

use super::colocation::{ColocationId, Colocations, Side};
use core_status::{Kind, RscFlags, RscId, Status};
use core_types::Change;
use std::borrow::Cow;

/// The colocations of a resource while they are gathered.
struct Gathering<'a> {
    status: &'a Status,
    colocations: &'a Colocations,
    side: Side,
    found: Cow<'a, [ColocationId]>,
}

impl Colocations {
    /// Returns the colocations in which a resource is on this side, in the order in which they count.
    pub(crate) fn of<'a>(&'a self, status: &'a Status, rsc: RscId, side: Side) -> Cow<'a, [ColocationId]> {
        let mut gathering = Gathering { status, colocations: self, side, found: self.own(rsc, side).into() };
        if (status[rsc].parent.is_some() || status[rsc].is_group()) && status.has(Change::InheritedColocations) {
            gathering.inherit(rsc);
        }
        gathering.found
    }

    /// Returns the colocations with a primary whose dependents' preferences count.
    pub(crate) fn influencing(&self, status: &Status, rsc: RscId) -> Vec<ColocationId> {
        let mut found = self.of(status, rsc, Side::Primary).into_owned();
        found.retain(|id| self[*id].influences(status, self[*id].primary));
        found
    }
}

impl Gathering<'_> {
    /// A group is represented by its first member as a dependent, and by its last one as a primary.
    fn inherit(&mut self, rsc: RscId) {
        let status = self.status;
        let group = [Some(rsc), status[rsc].parent].into_iter().flatten().find(|rsc| status[*rsc].is_group());
        let Some(group) = group else { return self.inherit_from_instances(rsc) };
        let members = &status[group].children;
        let representative = if self.side == Side::Dependent { members.first() } else { members.last() };
        match representative {
            None => return self.found = Cow::default(),
            Some(_) if rsc == group => {}
            Some(member) if rsc == *member => self.add_all(group),
            Some(_) => return self.bridge_unmanaged(group, rsc),
        }
        self.inherit_from_instances(group);
        if matches!(status[group].kind, Kind::Group(kind) if kind.is_colocated) && status.has(Change::InnerMembersCount)
        {
            let colocations = self.colocations;
            let others = members.iter().filter(|member| **member != rsc);
            let theirs: Vec<_> = others.flat_map(|member| colocations.own(*member, self.side)).collect();
            theirs.into_iter().filter(|id| colocations[**id].source.is_some()).for_each(|id| self.add(*id));
        }
    }

    /// Members do not follow an unmanaged member, so those after it get the group's mandatory colocations.
    fn bridge_unmanaged(&mut self, group: RscId, member: RscId) {
        let (status, colocations) = (self.status, self.colocations);
        let followed = colocations.own(group, Side::Dependent);
        let mut earlier = status[group].children.iter().take_while(|other| **other != member);
        if self.side == Side::Dependent
            && !followed.is_empty()
            && earlier.any(|other| !status[*other].is(RscFlags::MANAGED))
        {
            followed.iter().filter(|id| colocations[**id].is_mandatory()).for_each(|id| self.add(*id));
        }
    }

    /// Adds the colocations of the clone and the bundle around a resource. Those of a bundle are about its containers, and about
    /// the promotion of its content.
    fn inherit_from_instances(&mut self, rsc: RscId) {
        let status = self.status;
        if !status.has(Change::InstancesDoNotShuffle) {
            return;
        }
        for outer in std::iter::successors(status[rsc].parent, |outer| status[*outer].parent) {
            let is_meant = status[outer].bundle().is_none_or(|bundle| {
                self.colocations.is_being_promoted(rsc)
                    || bundle.replicas.iter().any(|replica| replica.container == rsc)
            });
            if is_meant {
                self.add_all(outer);
            }
        }
    }

    fn add_all(&mut self, outer: RscId) {
        let theirs = self.colocations.own(outer, self.side);
        if self.found.is_empty() {
            self.found = theirs.into();
        } else if self.status.has(Change::FirstInheritedColocationRepeats) {
            theirs.iter().for_each(|_| self.add(theirs[0]));
        } else {
            theirs.iter().for_each(|id| self.add(*id));
        }
    }

    fn add(&mut self, id: ColocationId) {
        self.colocations.insert(self.status, self.found.to_mut(), id, self.side);
    }
}
