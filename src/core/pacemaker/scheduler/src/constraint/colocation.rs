//! Colocation constraints.

use crate::Plan;
use core_placement::{ResourceSet, Target, resolve, sets_of};
use core_status::{Kind, Role, RscFlags, RscId, Task, sort::insert_sorted};
use core_values::{INFINITY, parse_boolean, parse_score};
use core_xml::NodeId as Element;
use std::{
    cmp::{Ordering, Reverse},
    sync::Arc,
};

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

/// What a colocation changes for its dependent (`enum pcmk__coloc_affects`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ColocationEffect {
    Nothing,
    Location,
    Role,
}

impl Colocation {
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

/// Parses a role in a constraint. Returns [`Role::Unknown`], which means any role, for `Started` and for missing or
/// invalid roles.
pub(super) fn parse_role(role: Option<&str>) -> Role {
    role.and_then(Role::parse).filter(|role| *role != Role::Started).unwrap_or_default()
}

impl Plan {
    pub(crate) fn colocation(&self, id: ColocationId) -> &Colocation {
        &self.colocations[id.0 as usize]
    }

    /// Adds a colocation to both of its resources (`pcmk__new_colocation()`). Ignores a score of 0. With `-INFINITY`,
    /// also orders each resource's stop before the other's start.
    pub(crate) fn add_colocation(&mut self, colocation: Colocation) {
        let (followers, followed) =
            (&self.rsc(colocation.primary).with_this, &self.rsc(colocation.dependent).this_with);
        if colocation.score == 0
            || !self.status.count_steps(colocation.dependent, 500 + followers.len() + followed.len())
        {
            return;
        }
        let id =
            ColocationId(u32::try_from(self.colocations.len()).expect("fewer than 2^32 constraints fit into memory"));
        let Colocation { dependent, primary, dependent_role, primary_role, score, .. } = colocation;
        self.colocations.push(colocation);
        self.add_this_with(dependent, id);
        self.add_with_this(primary, id);
        if score <= -INFINITY {
            self.order_anti_colocation((dependent, dependent_role), (primary, primary_role));
            self.order_anti_colocation((primary, primary_role), (dependent, dependent_role));
        }
    }

    /// Adds an implicit colocation, such as one between members of a group. It holds for all roles.
    pub(crate) fn add_internal_colocation(
        &mut self,
        dependent: RscId,
        primary: RscId,
        score: i32,
        has_influence: bool,
    ) {
        let (dependent_role, primary_role) = (Role::Unknown, Role::Unknown);
        let colocation = Colocation {
            dependent,
            primary,
            dependent_role,
            primary_role,
            score,
            attribute: None,
            has_influence,
            source: None,
        };
        self.add_colocation(colocation);
    }

    /// Adds a colocation to those in which `rsc` is the dependent, sorted by the priority of their primaries
    /// (`pcmk__add_this_with()`).
    pub(crate) fn add_this_with(&mut self, rsc: RscId, colocation: ColocationId) {
        let mut list = std::mem::take(&mut self.rsc_mut(rsc).this_with);
        let primary = |id: &ColocationId| self.colocation(*id).primary;
        insert_sorted(&mut list, colocation, |one, other| {
            self.compare_colocation_priority(primary(one), primary(other))
        });
        self.rsc_mut(rsc).this_with = list;
    }

    /// Adds a colocation to those in which `rsc` is the primary, sorted by the priority of their dependents
    /// (`pcmk__add_with_this()`).
    pub(crate) fn add_with_this(&mut self, rsc: RscId, colocation: ColocationId) {
        let mut list = std::mem::take(&mut self.rsc_mut(rsc).with_this);
        let dependent = |id: &ColocationId| self.colocation(*id).dependent;
        insert_sorted(&mut list, colocation, |one, other| {
            self.compare_colocation_priority(dependent(one), dependent(other))
        });
        self.rsc_mut(rsc).with_this = list;
    }

    /// Compares resources for the order in which their colocations apply. Higher priority comes first, then bundles
    /// before clones, groups and primitives, then promotable clones, then the lower id.
    fn compare_colocation_priority(&self, one: RscId, other: RscId) -> Ordering {
        let key = |rsc: RscId| {
            let resource = &self.status[rsc];
            let is_promotable = resource.is_clone() && resource.is(RscFlags::PROMOTABLE);
            (Reverse(resource.priority), Reverse(resource.variant_rank()), Reverse(is_promotable))
        };
        key(one).cmp(&key(other)).then_with(|| self.status[one].id.cmp(&self.status[other].id))
    }

    /// Orders the actions with which `first` leaves its role before those with which `then` enters its role
    /// (`anti_colocation_order()`).
    fn order_anti_colocation(&mut self, (first, first_role): (RscId, Role), (then, then_role): (RscId, Role)) {
        let first_tasks: &[Task] = match first_role {
            Role::Promoted => &[Task::Demote],
            Role::Unpromoted => &[Task::Stop, Task::Promote],
            _ => &[Task::Stop],
        };
        let then_tasks: &[Task] = match then_role {
            Role::Promoted => &[Task::Promote],
            Role::Unpromoted => &[Task::Start, Task::Demote],
            _ => &[Task::Start],
        };
        for first_task in first_tasks {
            for then_task in then_tasks {
                self.order_tasks(first, first_task, then, then_task, crate::OrderFlags::ANTI_COLOCATION);
            }
        }
    }

    /// Returns whether the dependent's preferences count for its primary, of which `rsc` may be an instance
    /// (`pcmk__colocation_has_influence()`).
    pub(crate) fn has_influence(&self, colocation: &Colocation, rsc: Option<RscId>) -> bool {
        let primary = &self.status[rsc.unwrap_or(colocation.primary)];
        let is_nested_connection = self.status[colocation.dependent].is(RscFlags::REMOTE_ON_REMOTE);
        if is_nested_connection && !primary.is(RscFlags::FAILED) && primary.running_on.len() == 1 {
            return false;
        }
        colocation.has_influence || primary.running_on.is_empty()
    }

    /// Adds the constraint in an element `rsc_colocation` (`pcmk__unpack_colocation()`).
    pub(super) fn unpack_colocation(&mut self, element: Element) {
        let input = self.status.input.clone();
        let field = |name| input.cib.attribute(element, name);
        let score = field("score").map_or(0, parse_score);
        let influence = field("influence").and_then(parse_boolean);
        let Some(mut sets) = sets_of(&self.status, element) else { return };
        if sets.is_empty() {
            let (Some(dependent), Some(primary)) = (field("rsc"), field("with-rsc")) else { return };
            let targets = (resolve(&self.status, dependent), resolve(&self.status, primary));
            let roles = (field("rsc-role"), field("with-rsc-role"));
            match targets {
                (Some(Target::Resource(dependent)), Some(Target::Resource(primary))) => {
                    let instances = (field("rsc-instance"), field("with-rsc-instance"));
                    let (Some(dependent), Some(primary)) =
                        (self.instance_of(dependent, instances.0), self.instance_of(primary, instances.1))
                    else {
                        return;
                    };
                    self.add_colocation(Colocation {
                        source: self.source,
                        dependent,
                        primary,
                        dependent_role: parse_role(roles.0),
                        primary_role: parse_role(roles.1),
                        score,
                        attribute: field("node-attribute").map(Arc::from),
                        has_influence: self.resolve_influence(influence, dependent),
                    });
                    return;
                }
                (Some(Target::Tag(_)), Some(Target::Tag(_))) | (None, _) | (_, None) => return,
                (Some(one), Some(other)) => {
                    sets = vec![
                        ResourceSet::of_target(dependent, one).with("role", roles.0),
                        ResourceSet::of_target(primary, other).with("role", roles.1),
                    ];
                }
            }
        }
        let mut last: Option<&ResourceSet> = None;
        for set in &sets {
            self.colocate_members(set, score, influence);
            if let Some(last) = last {
                self.colocate_sets(last, set, score, influence);
            }
            last = Some(set);
        }
    }

    /// Returns the instance of a clone with this number, or the resource itself without a number. Returns `None` if
    /// there is no such instance.
    pub(super) fn instance_of(&self, rsc: RscId, instance: Option<&str>) -> Option<RscId> {
        match instance {
            Some(number) => self.status.find_instance(rsc, number),
            None => Some(rsc),
        }
    }

    /// Returns a colocation's `influence`: the configured value, or else the dependent's `critical` meta-attribute.
    fn resolve_influence(&self, configured: Option<bool>, dependent: RscId) -> bool {
        configured.unwrap_or(self.status[dependent].is(RscFlags::CRITICAL))
    }

    /// Colocates the members of a set with each other (`unpack_colocation_set()`).
    fn colocate_members(&mut self, set: &ResourceSet, score: i32, influence: Option<bool>) {
        let score = set.attribute("score").map_or(score, parse_score);
        if score == 0 || set.flag("sequential") == Some(false) {
            return;
        }
        let role = parse_role(set.attribute("role"));
        let add = |plan: &mut Plan, dependent: RscId, primary: RscId| {
            plan.add_colocation(Colocation {
                source: plan.source,
                dependent,
                primary,
                dependent_role: role,
                primary_role: role,
                score,
                attribute: None,
                has_influence: plan.resolve_influence(influence, dependent),
            });
        };
        let follows_previous = set.attribute("ordering").is_none_or(|word| word.eq_ignore_ascii_case("group"));
        let mut previous = None;
        for member in &set.members {
            let Some(member) = *member else { return };
            if score > 0 {
                match previous {
                    Some(previous) if follows_previous => add(self, member, previous),
                    Some(previous) => add(self, previous, member),
                    None => {}
                }
                previous = Some(member);
                continue;
            }
            // members that avoid each other must do so in pairs. A name of what a clone contains stands for the clone, but does
            // not end the list as its own name does, as in the reference
            for (other, name) in set.members.iter().zip(&set.names) {
                match *other {
                    _ if self.status.is_too_complex() => return,
                    _ if *name == self.status[member].id => break,
                    Some(other) => add(self, member, other),
                    None => return,
                }
            }
        }
    }

    /// Colocates two sets (`colocate_rsc_sets()`). The first member of a sequential set stands for all of them, and so does the
    /// last member of the second set.
    fn colocate_sets(&mut self, one: &ResourceSet, other: &ResourceSet, score: i32, influence: Option<bool>) {
        if score == 0 {
            return;
        }
        let is_sequential = |set: &ResourceSet| set.flag("sequential") != Some(false);
        let dependents = if is_sequential(one) { one.members.get(..1) } else { Some(&one.members[..]) };
        let primaries = match &other.members[..] {
            [.., last] if is_sequential(other) => std::slice::from_ref(last),
            members => members,
        };
        let roles = (parse_role(one.attribute("role")), parse_role(other.attribute("role")));
        for dependent in dependents.unwrap_or_default() {
            for primary in primaries {
                let (Some(dependent), Some(primary), false) = (*dependent, *primary, self.status.is_too_complex())
                else {
                    return;
                };
                self.add_colocation(Colocation {
                    source: self.source,
                    dependent,
                    primary,
                    dependent_role: roles.0,
                    primary_role: roles.1,
                    score,
                    attribute: None,
                    has_influence: self.resolve_influence(influence, dependent),
                });
            }
        }
    }

    /// Returns whether a colocation affects the dependent's location, its role, or nothing
    /// (`pcmk__colocation_affects()`). With `is_preview`, it does not matter for the location whether the two are
    /// assigned yet.
    pub(crate) fn colocation_effect(
        &self,
        dependent: RscId,
        primary: RscId,
        colocation: &Colocation,
        is_preview: bool,
    ) -> ColocationEffect {
        let (dependent, primary) = (&self.status[dependent], &self.status[primary]);
        if !is_preview && primary.is(RscFlags::PROVISIONAL) {
            return ColocationEffect::Nothing;
        }
        let is_provisional = dependent.is(RscFlags::PROVISIONAL);
        let is_instance = dependent.parent.is_some_and(|parent| self.status[parent].is(RscFlags::PROMOTABLE));
        if colocation.dependent_role >= Role::Unpromoted && is_instance && !is_provisional {
            return ColocationEffect::Role;
        }
        if !is_preview && !is_provisional {
            return ColocationEffect::Nothing;
        }
        let roles = [(colocation.dependent_role, dependent), (colocation.primary_role, primary)];
        let is_void = roles.into_iter().filter(|(role, _)| *role != Role::Unknown).any(|(role, rsc)| {
            // negative colocations work the wrong way round, as in the reference
            (colocation.score > 0) != (role == rsc.next_role)
        });
        if is_void { ColocationEffect::Nothing } else { ColocationEffect::Location }
    }

    /// Returns whether a resource's `interleave` meta-attribute is true.
    pub(crate) fn is_interleaved(&self, rsc: RscId) -> bool {
        self.status.meta(rsc, "interleave").is_some_and(core_values::is_true)
    }

    /// Returns how many instances of a resource can run on a node (`copies_per_node()`).
    pub(crate) fn copies_per_node(&self, rsc: RscId) -> u32 {
        match &self.status[rsc].kind {
            Kind::Primitive | Kind::Group(_) => 1,
            Kind::Clone(_) => {
                let count = core_status::parse_at_least(self.status.meta(rsc, "clone-node-max"), 0);
                if self.status.meta(rsc, "clone-node-max").is_some() { count.unsigned_abs() } else { 1 }
            }
            Kind::Bundle(bundle) => bundle.per_host,
        }
    }
}
