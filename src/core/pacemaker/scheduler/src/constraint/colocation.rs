//! Colocations, and the order in which they count for each resource.

use core_status::{Kind, Role, RscFlags, RscId, Status, sort::insert_sorted};
use core_values::INFINITY;
use core_xml::NodeId as Element;
use std::{cmp::Reverse, ops::Index, sync::Arc};

/// A colocation constraint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ColocationId(u32);

/// A constraint that places a resource with or without another one.
#[derive(Clone, Debug)]
pub(crate) struct Colocation {
    /// The resource that follows.
    pub(crate) dependent: RscId,
    /// The resource that is placed first.
    pub(crate) primary: RscId,
    pub(crate) dependent_role: Role,
    pub(crate) primary_role: Role,
    pub(crate) score: i32,
    /// The node attribute that must be the same. `None` for the node itself.
    pub(crate) attribute: Option<Arc<str>>,
    /// Whether the dependent's preferences count for the primary, even if that is active.
    pub(crate) has_influence: bool,
    /// The constraint. `None` for colocations that the cluster adds.
    pub(crate) source: Option<Element>,
}

impl Colocation {
    /// Returns a colocation that the cluster adds. It holds for all roles.
    pub(crate) fn internal(dependent: RscId, primary: RscId, score: i32) -> Colocation {
        let (dependent_role, primary_role) = (Role::Unknown, Role::Unknown);
        Colocation {
            dependent,
            primary,
            dependent_role,
            primary_role,
            score,
            attribute: None,
            has_influence: true,
            source: None,
        }
    }

    /// Returns whether the dependent's preferences count for `primary`, which may be an instance of the colocation's.
    pub(crate) fn influences(&self, status: &Status, primary: RscId) -> bool {
        let primary = &status[primary];
        let is_settled = !primary.is(RscFlags::FAILED) && primary.running_on.len() == 1;
        // a bundle's connection can follow its container anywhere, so it must not move that
        let is_indifferent = is_settled && status[self.dependent].is(RscFlags::REMOTE_ON_REMOTE);
        !is_indifferent && (self.has_influence || primary.running_on.is_empty())
    }

    /// Returns the score divided by `INFINITY`, from -1 to 1. Scores of colocated resources are multiplied by it.
    #[expect(clippy::cast_precision_loss, reason = "scores are less than 2^24")]
    pub(crate) fn factor(&self) -> f32 {
        self.score as f32 / INFINITY as f32
    }

    /// Returns whether the score is `INFINITY`. A score of `-INFINITY` does not count.
    pub(crate) fn is_mandatory(&self) -> bool {
        self.score >= INFINITY
    }
}

/// All colocations. Members and instances take over those of their collectives when they are assigned.
#[derive(Clone, Debug)]
pub(crate) struct Colocations {
    all: Vec<Colocation>,
    by_dependent: Vec<Vec<ColocationId>>,
    by_primary: Vec<Vec<ColocationId>>,
}

/// Returns a key by which the colocations with a resource are sorted. Higher priority comes first, then bundles before clones,
/// groups and primitives, then promotable clones, then the lower id.
fn precedence(status: &Status, rsc: RscId) -> (Reverse<i32>, u8, &str) {
    let resource = &status[rsc];
    let rank = match resource.kind {
        Kind::Bundle(_) => 0,
        Kind::Clone(_) if resource.is(RscFlags::PROMOTABLE) => 1,
        Kind::Clone(_) => 2,
        Kind::Group(_) => 3,
        Kind::Primitive => 4,
    };
    (Reverse(resource.priority), rank, &resource.id)
}

impl Colocations {
    pub(crate) fn new(status: &Status) -> Colocations {
        let lists = vec![Vec::new(); status.resources.ids().len()];
        Colocations { all: Vec::new(), by_dependent: lists.clone(), by_primary: lists }
    }

    /// Adds a colocation to both of its resources. Ignores a score of 0.
    pub(crate) fn add(&mut self, status: &Status, colocation: Colocation) {
        let Colocation { dependent, primary, score, .. } = colocation;
        if score == 0
            || !status.count_steps(dependent, 500 + self.of_primary(primary).len() + self.of_dependent(dependent).len())
        {
            return;
        }
        let id = ColocationId(u32::try_from(self.all.len()).expect("fewer than 2^32 constraints fit into memory"));
        self.all.push(colocation);
        self.add_dependent(status, id, dependent);
        self.add_primary(status, id, primary);
    }

    /// Makes `rsc` follow the primary of a colocation.
    pub(crate) fn add_dependent(&mut self, status: &Status, id: ColocationId, rsc: RscId) {
        let key = |id: &ColocationId| precedence(status, self.all[id.0 as usize].primary);
        insert_sorted(&mut self.by_dependent[rsc.index()], id, |one, other| key(one).cmp(&key(other)));
    }

    /// Makes `rsc` consider the dependent of a colocation.
    pub(crate) fn add_primary(&mut self, status: &Status, id: ColocationId, rsc: RscId) {
        let key = |id: &ColocationId| precedence(status, self.all[id.0 as usize].dependent);
        insert_sorted(&mut self.by_primary[rsc.index()], id, |one, other| key(one).cmp(&key(other)));
    }

    /// Moves a group's colocations to its members. The first one follows other resources, and others follow the last one.
    /// Members do not follow an unmanaged member, so those after it get the group's mandatory colocations.
    pub(crate) fn move_to_members(&mut self, status: &Status, group: RscId) {
        let followed = std::mem::take(&mut self.by_dependent[group.index()]);
        let followers = std::mem::take(&mut self.by_primary[group.index()]);
        let members = &status[group].children;
        let unmanaged =
            members.iter().position(|member| !status[*member].is(RscFlags::MANAGED)).unwrap_or(members.len());
        for (index, member) in members.iter().enumerate() {
            for id in &followed {
                if index == 0 || (index > unmanaged && self[*id].is_mandatory()) {
                    self.add_dependent(status, *id, *member);
                }
            }
        }
        if let Some(last) = members.last() {
            followers.into_iter().for_each(|id| self.add_primary(status, id, *last));
        }
    }

    /// Returns the colocations in which a resource follows another one, in the order in which they count.
    pub(crate) fn of_dependent(&self, rsc: RscId) -> &[ColocationId] {
        &self.by_dependent[rsc.index()]
    }

    /// Returns the colocations in which another resource follows this one, in the order in which they count.
    pub(crate) fn of_primary(&self, rsc: RscId) -> &[ColocationId] {
        &self.by_primary[rsc.index()]
    }

    /// Returns those of [`Colocations::of_primary`] whose dependents' preferences count.
    pub(crate) fn influencing(&self, status: &Status, rsc: RscId) -> Vec<ColocationId> {
        self.of_primary(rsc).iter().copied().filter(|id| self[*id].influences(status, self[*id].primary)).collect()
    }

    /// Returns the colocations that users have configured.
    pub(crate) fn configured(&self) -> impl Iterator<Item = &Colocation> {
        self.all.iter().filter(|colocation| colocation.source.is_some())
    }
}

impl Index<ColocationId> for Colocations {
    type Output = Colocation;

    fn index(&self, id: ColocationId) -> &Colocation {
        &self.all[id.0 as usize]
    }
}
