//! Which colocations count for a resource: its own, and those that it has from its collectives.
//!
//! In 2.1.5, a collective hands its colocations to its parts when it is assigned. Later releases look them up, so that they also
//! count while other resources are assigned.

use super::colocation::{ColocationId, Colocations, Side};
use core_cib_model::values::INFINITY;
use core_messages::departure::Departure;
use core_status::{Kind, RscFlags, RscId, Status};
use core_types::Change;
use std::borrow::Cow;

/// The colocations of a resource while they are gathered.
struct Gathering<'a, 's> {
    status: &'s Status,
    colocations: &'a Colocations,
    side: Side,
    found: Cow<'a, [ColocationId]>,
    /// Whether `found` has a mandatory colocation that upstream loses.
    has_restored: bool,
}

impl Colocations {
    /// Returns the colocations in which a resource is on this side, in the order in which they count.
    pub(crate) fn of(&self, status: &Status, rsc: RscId, side: Side) -> Cow<'_, [ColocationId]> {
        self.gather(status, rsc, side).found
    }

    /// Returns the colocations that a resource follows when it is assigned, and notes if a safeguard has added one.
    pub(crate) fn followed(&self, status: &mut Status, rsc: RscId) -> Cow<'_, [ColocationId]> {
        let Gathering { found, has_restored, .. } = self.gather(status, rsc, Side::Dependent);
        if has_restored {
            status.depart(Departure::MandatoryColocationsAreInherited, rsc, None);
        }
        found
    }

    fn gather<'s>(&self, status: &'s Status, rsc: RscId, side: Side) -> Gathering<'_, 's> {
        let found = self.own(rsc, side).into();
        let mut gathering = Gathering { status, colocations: self, side, found, has_restored: false };
        if (status[rsc].parent.is_some() || status[rsc].is_group()) && status.has(Change::InheritedColocations) {
            gathering.inherit(rsc);
        }
        gathering
    }

    /// Returns the colocations with a primary whose dependents' preferences count.
    pub(crate) fn influencing(&self, status: &Status, rsc: RscId) -> Vec<ColocationId> {
        let mut found = self.of(status, rsc, Side::Primary).into_owned();
        found.retain(|id| self[*id].influences(status, self[*id].primary));
        found
    }
}

impl Gathering<'_, '_> {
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
            self.restore_mandatory(theirs);
        } else {
            theirs.iter().for_each(|id| self.add(*id));
        }
    }

    /// Adds those of a collective's colocations that a part must obey, but has not inherited. The optional ones stay lost, so that
    /// no resource moves when an upstream node becomes the DC.
    fn restore_mandatory(&mut self, theirs: &[ColocationId]) {
        if self.side != Side::Dependent || !self.status.has_safeguard(Departure::MandatoryColocationsAreInherited) {
            return;
        }

        for id in theirs {
            if self.colocations[*id].score.abs() >= INFINITY && !self.found.contains(id) {
                self.add(*id);
                self.has_restored = true;
            }
        }
    }

    fn add(&mut self, id: ColocationId) {
        self.colocations.insert(self.status, self.found.to_mut(), id, self.side);
    }
}
