//! How the pseudo-actions of a collective stand for the actions of its parts.

use super::rule::Pair;
use crate::{ActionFlags, ActionId, Draft, Key, assign::instances};
use core_status::{NodeIndex, RscFlags, RscId, Status, Task};
use core_types::Change;
use rustc_hash::FxHashMap;

/// Sums up the flags of the parts' actions.
///
/// Each part has links with the collective's pseudo-actions, so that the same sums are needed many times. Those for all nodes are
/// kept until any action changes.
#[derive(Default)]
pub(crate) struct Summaries(FxHashMap<ActionId, (u64, ActionFlags)>);

/// What the parts of a collective make of its pseudo-action.
struct Sum {
    is_required: bool,
    is_runnable: bool,
    /// Whether the pseudo-action itself becomes unrunnable, and not only counts so.
    is_blocked: bool,
}

impl Summaries {
    /// Returns an action's flags. For a collective, they sum up those of its parts, on `node` if given. The pseudo-action
    /// itself becomes required or unrunnable to match.
    pub(crate) fn flags(&mut self, draft: &mut Draft, action: ActionId, node: Option<NodeIndex>) -> ActionFlags {
        let Some(rsc) = draft[action].rsc.filter(|rsc| !draft.status[*rsc].is_primitive()) else {
            return draft[action].flags;
        };
        if let Some((_, flags)) =
            self.0.get(&action).filter(|(version, _)| node.is_none() && *version == draft.actions.version())
        {
            return *flags;
        }
        let sum = if draft.status[rsc].is_group() {
            sum_members(draft, action, rsc, node)
        } else {
            self.sum_instances(draft, action, rsc, node)
        };
        // without a change, the other sums stay valid
        if sum.is_required && !draft[action].is_required() {
            draft[action].require();
        }
        if sum.is_blocked && draft[action].is_runnable() {
            draft[action].block();
        }
        let mut flags = ActionFlags::PSEUDO;
        flags.set(ActionFlags::OPTIONAL, !sum.is_required);
        flags.set(ActionFlags::RUNNABLE, sum.is_runnable);
        if node.is_none() {
            self.0.insert(action, (draft.actions.version(), flags));
        }
        flags
    }

    /// Returns an action's flags as they count for a linked action on this node. A clone is only required by its instance
    /// there, but an instance on any node makes it runnable.
    pub(super) fn seen_from(&mut self, draft: &mut Draft, action: ActionId, node: Option<NodeIndex>) -> ActionFlags {
        let anywhere = self.flags(draft, action, None);
        if node.is_some() && draft[action].rsc.is_some_and(|rsc| draft.status[rsc].is_clone()) {
            self.flags(draft, action, node) | (anywhere & ActionFlags::RUNNABLE)
        } else {
            anywhere
        }
    }

    /// Sums up the instances of a clone or bundle. One required action is enough, and so is one runnable action.
    fn sum_instances(&mut self, draft: &mut Draft, action: ActionId, rsc: RscId, node: Option<NodeIndex>) -> Sum {
        let is_about_container = matches!(draft[action].task.beginning(), Task::Start | Task::Stop | Task::Monitor);
        let content = draft.status[rsc].bundle().and_then(|bundle| bundle.child).filter(|_| !is_about_container);
        let mut parts = instances(&draft.status, content.unwrap_or(rsc));
        if !draft.status.count_steps(rsc, 5 * parts.len()) {
            parts.clear();
        }
        let task = task_of_parts(draft, action, rsc);
        let (mut is_required, mut is_runnable) = (false, false);
        for part in parts {
            let near = node.filter(|_| draft.status[part].children.is_empty());
            let Some(own) = draft.actions.newest(part, &task, near) else { continue };
            let flags = self.flags(draft, own, node);
            is_required |= !flags.contains(ActionFlags::OPTIONAL);
            is_runnable |= flags.contains(ActionFlags::RUNNABLE);

            // The sum is final now. Cloned groups must still be visited, because that updates their own pseudo-actions.
            if is_required && is_runnable && draft.status[part].is_primitive() {
                break;
            }
        }
        Sum { is_required, is_runnable, is_blocked: !is_runnable && node.is_none() }
    }
}

/// Sums up the members of a group. One required action is enough. A task can only end if all members can run it.
fn sum_members(draft: &Draft, action: ActionId, group: RscId, node: Option<NodeIndex>) -> Sum {
    let task = draft[action].task.beginning();
    let is_end = task != draft[action].task;
    let mut sum = Sum { is_required: false, is_runnable: true, is_blocked: false };
    for member in &draft.status[group].children {
        match draft.actions.newest(*member, &task, node).map(|own| &draft[own]) {
            // a member that is down needs no action to go down
            None => sum.is_runnable &= matches!(task, Task::Stop | Task::Demote),
            Some(own) => {
                sum.is_required |= own.is_required();
                sum.is_blocked |= is_end && sum.is_runnable && !own.is_runnable();
                sum.is_runnable &= !sum.is_blocked;
            }
        }
    }
    sum
}

/// Returns the task of a part's action that corresponds to a collective's action, such as `start` for `running`.
fn task_of_parts(draft: &Draft, action: ActionId, collective: RscId) -> Task {
    let task = match &draft[action].key {
        Key::Notification(_, task) => task,
        _ => &draft[action].task,
    };
    if has_primitives(&draft.status, collective) { task.beginning() } else { task.clone() }
}

/// Returns whether a collective's members or instances are primitives. They are all of one kind.
pub(super) fn has_primitives(status: &Status, collective: RscId) -> bool {
    status[collective].children.first().is_some_and(|part| status[*part].is_primitive())
}

/// Returns the action that `then` must wait for instead of `first`. Outside of a collective, that is the pseudo-action that ends
/// its task, or the one that ends the notifications about it.
pub(super) fn end_action(draft: &Draft, first: ActionId, then: ActionId) -> ActionId {
    let status = &draft.status;
    let find = || {
        let rsc = draft[first].rsc.filter(|rsc| !status[*rsc].is_primitive())?;
        draft[then].rsc.filter(|other| *other != rsc && !status.resources.is_inside(*other, rsc))?;
        let Key::Operation(task, 0) = &draft[first].key else { return None };
        let resource = &status[rsc];
        let is_outermost =
            resource.parent.is_none_or(|parent| resource.is_clone() && status[parent].bundle().is_some());
        let key = if resource.is(RscFlags::NOTIFY) && is_outermost {
            Key::Notification("confirmed-post", task.ending()?)
        } else {
            Key::once(task.ending()?)
        };
        draft.actions.find(rsc, &key, None).pop()
    };
    find().unwrap_or(first)
}

/// Returns the actions of two interleaved instances that correspond to a pair of actions of their clones or bundles.
pub(super) fn instance_actions(draft: &Draft, pair: Pair, first: RscId, then: RscId) -> Option<(ActionId, ActionId)> {
    let (first_action, then_action) = (&draft[pair.first], &draft[pair.then]);
    let is_fixed = draft.status.has(Change::InterleavingFindsContent);
    let find = |outer: RscId, instance: RscId, is_content_meant: bool, task: &Task| {
        let mut replicas = draft.status[outer].bundle().into_iter().flat_map(|bundle| &bundle.replicas);
        let replica = replicas.find(|replica| is_content_meant && replica.container == instance);
        match replica.and_then(|replica| Some((replica.child?, replica.node))) {
            Some((content, _)) if is_fixed => draft.actions.newest(content, task, None),
            Some((content, node)) if node.is_some() && node == pair.node => draft.actions.newest(content, task, node),
            _ => draft.actions.newest(instance, task, pair.node),
        }
    };
    // a container starts before its content and stops after it, and only content changes its role
    let first_task = task_of_parts(draft, pair.first, first_action.rsc?);
    let first = find(first_action.rsc?, first, (first_action.task.beginning() == Task::Stop) != is_fixed, &first_task);
    first.zip(find(then_action.rsc?, then, then_action.task.is_role_change(), &then_action.task))
}
