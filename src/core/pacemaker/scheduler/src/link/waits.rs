//! What actions will wait for in the graph, before that is written.

use crate::{
    ActionId, Draft, LinkId,
    action::is_planned_round,
    graph::{belongs_in_graph, will_be_input},
};
use core_status::{RscId, Task};
use std::collections::BTreeSet;

/// Returns a resource's actions with this task that will be in the graph.
pub(super) fn planned(draft: &Draft, rsc: RscId, task: Task) -> Vec<ActionId> {
    let actions = draft.actions.with_task(rsc, task).into_iter();
    actions.filter(|action| belongs_in_graph(&draft.status, &draft[*action])).collect()
}

/// Returns the links through which an action will wait in the graph.
pub(super) fn inputs(draft: &Draft, action: ActionId) -> impl Iterator<Item = LinkId> {
    draft.links.before(action).iter().copied().filter(|id| {
        let link = draft.links[*id];
        will_be_input(draft, *id) || (!link.kinds.is_empty() && is_planned_round(draft, &draft[link.first]))
    })
}

/// Returns all actions that those in `left` wait for, also through others.
pub(super) fn awaited_by(draft: &Draft, mut left: Vec<ActionId>) -> BTreeSet<ActionId> {
    let mut found = BTreeSet::new();
    while let Some(action) = left.pop() {
        left.extend(inputs(draft, action).map(|link| draft.links[link].first).filter(|first| found.insert(*first)));
    }
    found
}
