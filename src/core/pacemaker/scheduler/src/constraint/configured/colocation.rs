//! Reads `rsc_colocation`.

use super::{Constraint, Subjects, parse_role};
use crate::{Colocation, Colocations, OrderFlags};
use core_cib_model::values::{INFINITY, parse_boolean, parse_score};
use core_scheduler_base::placement::{ResourceSet, Target, resolve};
use core_status::{Role, RscFlags, RscId, Status, Task};
use std::sync::Arc;

/// A resource in a role.
type InRole = (RscId, Role);

/// A dependent and its primary.
type Couple = (InRole, InRole);

impl Constraint<'_> {
    /// Adds the colocations of an `rsc_colocation`. Two tags cannot be colocated.
    pub(in super::super) fn read_colocation(&mut self, colocations: &mut Colocations) {
        const ENDS: [&str; 2] = ["rsc", "with-rsc"];
        let score = self.field("score").map_or(0, parse_score);
        let is_tag =
            |end| matches!(self.field(end).and_then(|name| resolve(&self.draft.status, name)), Some(Target::Tag(_)));
        match self.subjects(ENDS, "role") {
            Some(Subjects::Single([dependent, primary])) => {
                let couple = (
                    (dependent, parse_role(self.field("rsc-role"))),
                    (primary, parse_role(self.field("with-rsc-role"))),
                );
                self.colocate(colocations, [couple], score, self.field("node-attribute"));
            }
            Some(Subjects::Sets(sets)) if !ENDS.into_iter().all(is_tag) => {
                for (index, set) in sets.iter().enumerate() {
                    self.colocate_members(colocations, set, set.attribute("score").map_or(score, parse_score));
                    if let Some(previous) = index.checked_sub(1) {
                        self.colocate(colocations, between_sets(&sets[previous], set), score, None);
                    }
                }
            }
            _ => {}
        }
    }

    /// Colocates the members of a sequential set: each with the one before it, or all pairs if they avoid each other.
    fn colocate_members(&mut self, colocations: &mut Colocations, set: &ResourceSet, score: i32) {
        if !is_sequential(set) {
            return;
        }
        let role = parse_role(set.attribute("role"));
        let follows_previous = set.attribute("ordering").is_none_or(|word| word.eq_ignore_ascii_case("group"));
        let members: Vec<RscId> = set.members.iter().map_while(|member| *member).collect();
        let in_role = |(dependent, primary)| ((dependent, role), (primary, role));
        if score > 0 {
            let chain =
                members.windows(2).map(|pair| if follows_previous { (pair[1], pair[0]) } else { (pair[0], pair[1]) });
            self.colocate(colocations, chain.map(in_role), score, None);
            return;
        }
        for member in members {
            let earlier = members_before(&self.draft.status, set, member);
            self.colocate(
                colocations,
                earlier.iter().map_while(|other| Some(in_role((member, (*other)?)))),
                score,
                None,
            );
            if earlier.contains(&None) || self.draft.status.is_too_complex() {
                return;
            }
        }
    }

    /// Adds a colocation for each couple. Resources that must not run together also wait for each other to leave.
    fn colocate(
        &mut self,
        colocations: &mut Colocations,
        couples: impl IntoIterator<Item = Couple>,
        score: i32,
        attribute: Option<&str>,
    ) {
        let influence = self.field("influence").and_then(parse_boolean);
        for (one, other) in couples.into_iter().take_while(|_| score != 0) {
            let status = &self.draft.status;
            if status.is_too_complex() {
                return;
            }
            let ((dependent, dependent_role), (primary, primary_role)) = (one, other);
            let has_influence = influence.unwrap_or(status[dependent].is(RscFlags::CRITICAL));
            let (attribute, source) = (attribute.map(Arc::from), Some(self.element));
            colocations.add(
                status,
                Colocation {
                    dependent,
                    primary,
                    dependent_role,
                    primary_role,
                    score,
                    attribute,
                    has_influence,
                    source,
                },
            );
            if score <= -INFINITY {
                self.order_handover(one, other);
                self.order_handover(other, one);
            }
        }
    }

    /// Orders the actions with which one resource leaves its role before those with which the other one enters its role.
    fn order_handover(&mut self, (first, first_role): InRole, (then, then_role): InRole) {
        for leaving in entering(first_role).iter().filter_map(Task::opposite) {
            for task in entering(then_role) {
                self.order((first, leaving.clone()), (then, task.clone()), OrderFlags::ANTI_COLOCATION);
            }
        }
    }
}

/// Returns the tasks with which a resource enters a role. Their opposites leave it.
fn entering(role: Role) -> &'static [Task] {
    match role {
        Role::Promoted => &[Task::Promote],
        Role::Unpromoted => &[Task::Start, Task::Demote],
        _ => &[Task::Start],
    }
}

fn is_sequential(set: &ResourceSet) -> bool {
    set.flag("sequential") != Some(false)
}

/// Returns the members before the one with the id of `member`. A clone that the set names by its content is not found that
/// way, so all members count as earlier, as in the reference.
fn members_before<'a>(status: &Status, set: &'a ResourceSet, member: RscId) -> &'a [Option<RscId>] {
    let end = set.names.iter().position(|name| *name == status[member].id).unwrap_or(set.names.len());
    &set.members[..end.min(set.members.len())]
}

/// Returns the couples of two sets. The first member of a sequential set of dependents stands for all of them, and so does
/// the last member of a sequential set of primaries.
fn between_sets<'a>(dependents: &'a ResourceSet, primaries: &'a ResourceSet) -> impl Iterator<Item = Couple> + 'a {
    let roles = [dependents, primaries].map(|set| parse_role(set.attribute("role")));
    let count = if is_sequential(dependents) { 1 } else { usize::MAX };
    let skipped = if is_sequential(primaries) { primaries.members.len().saturating_sub(1) } else { 0 };
    let pairs = dependents
        .members
        .iter()
        .take(count)
        .flat_map(move |one| primaries.members[skipped..].iter().map(move |other| one.zip(*other)));
    pairs.map_while(move |pair| pair.map(|(dependent, primary)| ((dependent, roles[0]), (primary, roles[1]))))
}
