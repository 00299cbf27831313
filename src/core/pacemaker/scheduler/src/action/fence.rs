//! The actions that fence and unfence a node. They are optional until something requires them.

use super::item::FENCE_ACTION;
use crate::{ActionId, Draft, OrderFlags};
use core_cib_model::{
    status::names,
    values::{FenceAction, INFINITY},
};
use core_messages::departure::Departure;
use core_status::{
    Basis, Digest, Digests, IF_UNREACHABLE, NodeIndex, NodeKind, RscFlags, RscId, Status, Task, Unsettled,
};
use std::borrow::Cow;

const DELAY: &str = "priority-fencing-delay";

/// Returns the action that fences a node, or creates it. `method` defaults to `stonith-action`. A new one is required if the
/// parameters of unfencing devices have changed.
pub(crate) fn fencing_of(draft: &mut Draft, node: NodeIndex, method: Option<FenceAction>) -> ActionId {
    let method = method.unwrap_or_else(|| draft.status.options.fence_action.clone());
    let is_last_resort = method == FenceAction::On && draft.status[node].remote.may_be_cut_off;
    let (name, id) = (draft.status[node].name.clone(), draft.status[node].id.clone());
    let key = format!("stonith-{name}-{method}");
    if let Some(known) = draft.actions.of_cluster(&key) {
        if draft[known].meta(DELAY).is_some() {
            set_delay(draft, known, node);
        }
        return known;
    }
    let fence = draft.actions.ensure_for_cluster(&key, Task::Fence, Some(node));
    for (name, value) in [(names::ON_NODE, name), ("on_node_uuid", id), (FENCE_ACTION, method.to_string())] {
        draft[fence].add_meta(name, value);
    }
    if is_last_resort {
        // No abort may skip it, because the connection's start would then fail.
        draft[fence].set_meta(IF_UNREACHABLE, "true".to_owned());
        draft[fence].priority = INFINITY;
    }
    if draft.status.options.unfencing && add_device_digests(draft, fence, node) && draft.status.can_fence(node) {
        draft[fence].require();
    }
    fence
}

/// Returns the action that unfences a node, or creates it.
pub(crate) fn unfencing_of(draft: &mut Draft, node: NodeIndex) -> ActionId {
    fencing_of(draft, node, Some(FenceAction::On))
}

/// Records why a node is unclean, in case that it will be fenced. `has_delay` applies `priority-fencing-delay`.
pub(crate) fn prepare_fencing(draft: &mut Draft, node: NodeIndex, reason: String, has_delay: bool) {
    let fence = fencing_of(draft, node, None);
    draft[fence].add_reason(reason);
    if has_delay && draft.status.options.priority_fencing_delay.is_some() {
        set_delay(draft, fence, node);
    }
}

/// Returns the action that fences a node, and requires it if the node can be fenced.
pub(super) fn require_fencing(
    draft: &mut Draft,
    node: NodeIndex,
    method: Option<FenceAction>,
    reason: Option<Cow<'static, str>>,
) -> ActionId {
    let fence = fencing_of(draft, node, method);
    if draft.status.can_fence(node) {
        draft[fence].require();
    }
    if let Some(reason) = reason {
        draft[fence].add_reason(reason);
    }
    fence
}

/// Sets the delay in seconds that lets the node with the most important resources win if two halves fence each other.
fn set_delay(draft: &mut Draft, fence: ActionId, node: NodeIndex) {
    let status = &draft.status;
    let members = || status.nodes.ids().map(|node| &status[node]).filter(|node| node.kind == NodeKind::Member);
    let has_majority = members().filter(|member| member.online).count() > members().count() / 2;
    let target = &status[node];
    let is_most_important = members().all(|member| member.priority <= target.priority)
        && members().any(|member| member.priority < target.priority);
    let is_delayed = target.kind == NodeKind::Member && !target.online && !has_majority && is_most_important;
    let delay = if is_delayed { status.options.priority_fencing_delay } else { None };
    draft[fence].set_meta(DELAY, delay.unwrap_or_default().as_secs().to_string());
}

/// Adds the digests of all unfencing devices to a fence action. Returns whether parameters that are not private changed since
/// the node was unfenced.
fn add_device_digests(draft: &mut Draft, fence: ActionId, node: NodeIndex) -> bool {
    let mut devices = draft.status.resources.all_primitives();
    devices.retain(|rsc| draft.status.is_unfencing_device(*rsc));
    let (mut all, mut public, mut has_changed) = (String::new(), String::new(), false);
    for rsc in devices.into_iter().rev() {
        let digests = Digests::of_fence_device(&mut draft.status, rsc, node);
        let status = &draft.status;
        let (id, name) = (&status[rsc].id, &status[node].name);
        let device = format!("{id}:{}", status.resources.definition(rsc).agent.as_deref().unwrap_or_default());
        let is_known = |attribute: &str, digest: &Digest| {
            let known = status[node].attribute(attribute);
            known.map(|known| digest.forms().any(|form| known.contains(&format!("{device}:{form}"))))
        };
        all += &format!("{device}:{},", digests.all);
        public += &format!("{device}:{},", digests.public);
        if is_known("#digests-all", &digests.all) != Some(false) {
            continue;
        }
        let is_private = is_known("#digests-secure", &digests.public) == Some(true);
        has_changed |= !is_private;
        draft.add_remark(if is_private {
            format!("Only 'private' parameters to {id} for unfencing {name} changed")
        } else {
            format!("Parameters to {id} for unfencing {name} changed, try '{device}:{}'", digests.public)
        });
    }
    draft[fence].set_meta("digests-all", all);
    draft[fence].set_meta("digests-secure", public);
    has_changed
}

fn can_unfence(status: &Status, node: NodeIndex) -> bool {
    status.options.unfencing && status[node].online && !status[node].is_unclean() && !status[node].is_leaving()
}

/// Returns whether a resource has outlived a node's fencing and runs elsewhere, too. Its stop precedes the unfencing, but
/// maintenance has no stops. It has no starts either, so nothing needs the disks meanwhile. Upstream unfences the node.
fn must_stay_fenced(status: &mut Status, node: NodeIndex) -> bool {
    let survivor = status.second_copy_in_maintenance(node);
    survivor.is_some_and(|rsc| status.depart(Departure::EvidenceOutlivesHistory, rsc, Some(node)))
}

/// Requires unfencing because `rsc` has changed on a node, if it is a fence device. If that node cannot be unfenced, all others
/// in the device's table of scores are.
pub(super) fn unfence_for_device(draft: &mut Draft, rsc: RscId, node: NodeIndex, reason: &'static str) {
    let status = &draft.status;
    let nodes: Vec<NodeIndex> = match can_unfence(status, node) {
        _ if !status[rsc].is(RscFlags::FENCE_DEVICE) => return,
        true => vec![node],
        false => status[rsc].allowed.nodes().filter(|node| can_unfence(status, *node)).collect(),
    };
    for node in nodes {
        require_fencing(draft, node, Some(FenceAction::On), Some(reason.into()));
    }
}

/// Orders an action after the unfencing of a node, for fence devices and resources that require unfencing. Requires the
/// unfencing if the node was not unfenced since it started. The probe of a resource that may have outlived a fencing comes first.
pub(super) fn order_after_unfencing(
    draft: &mut Draft,
    rsc: RscId,
    node: NodeIndex,
    action: ActionId,
    kinds: OrderFlags,
) {
    let is_device = draft.status[rsc].is(RscFlags::FENCE_DEVICE) && draft.status.options.unfencing;
    if !is_device && !draft.status[rsc].is(RscFlags::NEEDS_UNFENCING) {
        return;
    }
    let unfence = unfencing_of(draft, node);
    let may_have_survived =
        |doubt: &Unsettled| doubt.rsc == rsc && doubt.node == node && doubt.basis == Basis::Survivor;
    let is_due = !draft.status[node].is_unfenced() && can_unfence(&draft.status, node);
    let is_withheld = is_due && must_stay_fenced(&mut draft.status, node);

    let is_probe = draft[action].task == Task::Monitor;
    if is_probe && draft.status.unsettled.iter().any(may_have_survived) {
        draft.link(action, unfence, kinds | OrderFlags::NEEDS_FIRST);
    } else if is_probe && is_withheld {
        draft[action].block();
    } else {
        draft.link(unfence, action, kinds);
    }

    if is_due && !is_withheld {
        let reason = format!("required by {} {}", draft.status[rsc].id, draft[action].task);
        require_fencing(draft, node, Some(FenceAction::On), Some(reason.into()));
    }
}
