//! Keeps a clone from promoting an instance in place of one that cannot be demoted. Upstream has no counterpart.
//!
//! If Pacemaker exits on a node that still runs resources, as after `shutdown-escalation`, and Corosync goes on, the node is pending.
//! Nothing can stop there, and it is not fenced. That blocks the start of a primitive elsewhere, but upstream orders a promotion after
//! a demotion only if both can run.

use crate::Draft;
use core_messages::departure::Departure;
use core_status::{Role, RscId, Status, Task};

/// Blocks the promotions of each clone that has a promoted instance on a pending node, until that node joins or is fenced.
pub(super) fn block_promotions(draft: &mut Draft) {
    if !draft.status.nodes.ids().any(|node| draft.status[node].pending) {
        return;
    }

    for rsc in draft.status.resources.all_primitives() {
        if !is_stranded(&draft.status, rsc) {
            continue;
        }

        let clone = draft.status.resources.top_level(rsc);
        let others = draft.status.resources.tree(clone).into_iter().filter(|other| draft.status[*other].is_primitive());
        let promotions: Vec<_> = others.flat_map(|other| draft.actions.with_task(other, Task::Promote)).collect();
        for promotion in promotions {
            let is_planned = draft[promotion].is_required() && draft[promotion].is_runnable();
            if is_planned && draft.status.depart(Departure::UnaccountedNodesAreLost, rsc, None) {
                draft[promotion].block();
            }
        }
    }
}

/// Returns whether an instance is to give up its promoted role on a node that can neither demote it nor will be fenced.
fn is_stranded(status: &Status, rsc: RscId) -> bool {
    let resource = &status[rsc];
    let is_to_demote = resource.role == Role::Promoted && resource.next_role != Role::Promoted;
    is_to_demote && resource.running_on.iter().any(|node| status[*node].pending && !status[*node].is_unclean())
}
