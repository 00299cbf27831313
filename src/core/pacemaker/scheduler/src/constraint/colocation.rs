//! Colocations, and the order in which they count for each resource.

use core_cib_model::values::INFINITY;
use core_status::{Kind, NodeIndex, Role, RscFlags, RscId, Status, sort::insert_sorted};
use core_types::Change;
use core_xml::Element;
use rustc_hash::FxHashSet;
use std::{cmp::Reverse, ops::Index, sync::Arc};

/// A colocation constraint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ColocationId(u32);

/// The part that a resource has in a colocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// It follows.
    Dependent,
    /// It is placed first.
    Primary,
}

/// What two nodes must have in common to be one place for a colocation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Place {
    Node(NodeIndex),
    /// The value of the colocation's `node-attribute`, in lower case.
    Value(String),
    /// The attribute is missing, or a guest has no host.
    Unknown,
}

/// A constraint that places a resource with or without another one.
#[derive(Clone, Debug)]
pub struct Colocation {
    /// The resource that follows.
    pub dependent: RscId,
    /// The resource that is placed first.
    pub primary: RscId,
    /// The role in which the dependent follows. [`Role::Unknown`] for all.
    pub dependent_role: Role,
    /// The role that it follows. [`Role::Unknown`] for all.
    pub primary_role: Role,
    /// The score, which is not 0.
    pub score: i32,
    /// The node attribute that must be the same. `None` for the node itself.
    pub attribute: Option<Arc<str>>,
    /// Whether the dependent's preferences count for the primary, even if that is active.
    pub(crate) has_influence: bool,
    /// The constraint. `None` for colocations that the cluster adds.
    pub source: Option<Element>,
}

impl Colocation {
    /// Returns the id of the resource set that has both ends, or else of the constraint.
    #[must_use]
    pub fn configured_id(&self, status: &Status) -> Option<String> {
        let (source, ends) = (self.source?, [Some(self.dependent), Some(self.primary)]);
        let mut sets = core_scheduler_base::placement::sets_of(status, source).into_iter().flatten();
        let set = sets.find(|set| ends.iter().all(|end| set.members.contains(end)));
        set.map(|set| set.id).or_else(|| status.input.cib.id(source).map(str::to_owned))
    }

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

    /// Returns the place that a node is for one of the colocation's resources, or for a part of it.
    pub(crate) fn place(&self, status: &Status, rsc: RscId, node: NodeIndex) -> Place {
        let container = status.guest_container(node).filter(|container| {
            let is_content = status.resources.is_content(rsc) && status.resources.is_bundled(*container);
            status.has(Change::BundlesHaveRoles) && (is_content || status.resources.refers_to_host(rsc))
        });
        match (container.map_or(Some(node), |container| status[container].assigned), &self.attribute) {
            (None, _) => Place::Unknown,
            (Some(node), None) => Place::Node(node),
            (Some(node), Some(name)) => {
                status[node].attribute(name).map_or(Place::Unknown, |value| Place::Value(value.to_ascii_lowercase()))
            }
        }
    }

    /// Returns the resource on a side.
    #[must_use]
    pub fn end(&self, side: Side) -> RscId {
        if side == Side::Dependent { self.dependent } else { self.primary }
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

impl Side {
    /// Returns the other side.
    #[must_use]
    pub fn opposite(self) -> Side {
        if self == Side::Dependent { Side::Primary } else { Side::Dependent }
    }
}

/// All colocations.
#[derive(Clone, Debug)]
pub(crate) struct Colocations {
    all: Vec<Colocation>,
    /// The colocations of each resource, for each [`Side`].
    lists: Vec<[Vec<ColocationId>; 2]>,
    /// The contents of bundles, and their clones, whose roles are being chosen.
    being_promoted: FxHashSet<RscId>,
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
        let lists = vec![Default::default(); status.resources.ids().len()];
        Colocations { all: Vec::new(), lists, being_promoted: FxHashSet::default() }
    }

    /// Adds a colocation to both of its resources. Ignores a score of 0.
    pub(crate) fn add(&mut self, status: &Status, colocation: Colocation) {
        let Colocation { dependent, primary, score, .. } = colocation;
        let known = self.own(primary, Side::Primary).len() + self.own(dependent, Side::Dependent).len();
        if score == 0 || !status.count_steps(dependent, 500 + known) {
            return;
        }
        let id = ColocationId(u32::try_from(self.all.len()).expect("fewer than 2^32 constraints fit into memory"));
        self.all.push(colocation);
        self.hand_to(status, dependent, id, Side::Dependent);
        self.hand_to(status, primary, id, Side::Primary);
    }

    /// Makes `rsc` take one side of a colocation.
    pub(crate) fn hand_to(&mut self, status: &Status, rsc: RscId, id: ColocationId, side: Side) {
        let mut list = std::mem::take(&mut self.lists[rsc.index()][side as usize]);
        self.insert(status, &mut list, id, side);
        self.lists[rsc.index()][side as usize] = list;
    }

    /// Inserts a colocation into a list of those in which one resource is on this side.
    pub(super) fn insert(&self, status: &Status, list: &mut Vec<ColocationId>, id: ColocationId, side: Side) {
        let key = |id: &ColocationId| precedence(status, self[*id].end(side.opposite()));
        insert_sorted(list, id, |one, other| key(one).cmp(&key(other)));
    }

    /// Lets the colocations of a bundle count for its promotable content, or for the clone of that.
    pub(crate) fn begin_promotion(&mut self, status: &Status, rsc: RscId) {
        if status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE) {
            self.being_promoted.insert(rsc);
        }
    }

    pub(super) fn is_being_promoted(&self, rsc: RscId) -> bool {
        self.being_promoted.contains(&rsc)
    }

    /// Moves a group's colocations to its members. The first one follows other resources, and others follow the last one.
    /// Members do not follow an unmanaged member, so those after it get the group's mandatory colocations.
    pub(crate) fn move_to_members(&mut self, status: &Status, group: RscId) {
        let [followed, followers] = std::mem::take(&mut self.lists[group.index()]);
        let members = &status[group].children;
        let unmanaged =
            members.iter().position(|member| !status[*member].is(RscFlags::MANAGED)).unwrap_or(members.len());
        for (index, member) in members.iter().enumerate() {
            for id in &followed {
                if index == 0 || (index > unmanaged && self[*id].is_mandatory()) {
                    self.hand_to(status, *member, *id, Side::Dependent);
                }
            }
        }
        if let Some(last) = members.last() {
            followers.into_iter().for_each(|id| self.hand_to(status, *last, id, Side::Primary));
        }
    }

    /// Returns the colocations that name a resource on this side, or that were handed to it.
    pub(crate) fn own(&self, rsc: RscId, side: Side) -> &[ColocationId] {
        &self.lists[rsc.index()][side as usize]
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
