//! The flags of actions. Those of a collective's pseudo-actions depend on the actions of its parts.

use crate::{ActionFlags, ActionId, Key, Plan};
use core_status::{Kind, NodeId, RscFlags, RscId, Task};

/// Returns the task that a collective's pseudo-action begins or ends: `start` for `start` and `running`.
fn task_of_pseudo_action(task: &Task) -> Task {
    match task {
        Task::Started => Task::Start,
        Task::Stopped => Task::Stop,
        Task::Promoted => Task::Promote,
        Task::Demoted => Task::Demote,
        task => task.clone(),
    }
}

/// Returns the task of the pseudo-action that ends a collective's task: `running` for `start`. Returns `None` for other tasks.
fn end_task(task: &Task) -> Option<Task> {
    Some(match task {
        Task::Start | Task::Started => Task::Started,
        Task::Stop | Task::Stopped => Task::Stopped,
        Task::Promote | Task::Promoted => Task::Promoted,
        Task::Demote | Task::Demoted => Task::Demoted,
        _ => return None,
    })
}

impl Plan {
    /// Returns an action's flags; for a collective, they are derived from its children's actions, on `node` if given
    /// (`action_flags()`). May clear the optional and runnable flags of the collective's action.
    ///
    /// Each child has links with the collective's pseudo-actions, so that the same flags are needed many times. Without
    /// `node`, they are cached until any action changes.
    pub(crate) fn combined_flags(&mut self, action: ActionId, node: Option<NodeId>) -> ActionFlags {
        let Some(rsc) = self[action].rsc.filter(|rsc| !self.status[*rsc].is_primitive()) else {
            return self[action].flags;
        };
        match self[action].combined {
            (version, flags) if node.is_none() && version == self.version => return flags,
            _ => {}
        }
        let flags = match &self.status[rsc].kind {
            Kind::Primitive | Kind::Group(_) => self.group_flags(action, rsc, node),
            Kind::Clone(_) => {
                let instances = self.status[rsc].children.clone();
                self.flags_of_instances(action, rsc, &instances, node)
            }
            Kind::Bundle(bundle) => {
                use Task::{Fence, Monitor, Shutdown, Start, Started, Stop, Stopped};
                let is_about_container =
                    matches!(self[action].task, Start | Started | Stop | Stopped | Monitor | Fence | Shutdown);
                let parts = match bundle.child.filter(|_| !is_about_container) {
                    Some(content) => self.status[content].children.clone(),
                    None => self.instances(rsc),
                };
                self.flags_of_instances(action, rsc, &parts, node)
            }
        };
        if node.is_none() {
            self.actions[action.index()].combined = (self.version, flags);
        }
        flags
    }

    /// Removes a flag. The cached flags stay valid if the action does not have it.
    fn remove_flag(&mut self, action: ActionId, flag: ActionFlags) {
        if self[action].is(flag) {
            self[action].flags.remove(flag);
        }
    }

    /// Returns an action's flags as they count for a linked action on this node (`action_flags_for_ordering()`).
    pub(super) fn flags_for_link(&mut self, action: ActionId, node: Option<NodeId>) -> ActionFlags {
        let flags = self.combined_flags(action, None);
        let is_clone = self[action].rsc.is_some_and(|rsc| self.status[rsc].is_clone());
        if node.is_none() || !is_clone {
            return flags;
        }
        // an instance on another node is enough
        self.combined_flags(action, node) | (flags & ActionFlags::RUNNABLE)
    }

    /// Returns the task of a child's action that corresponds to a collective's action, such as `start` for `running`
    /// (`clone_child_action()`).
    pub(super) fn task_of_child(&self, action: ActionId, collective: RscId) -> Task {
        let task = match &self[action].key {
            Key::Notification(_, task) => task,
            _ => &self[action].task,
        };
        let is_primitive =
            self.status[collective].children.first().is_some_and(|part| self.status[*part].is_primitive());
        if is_primitive { task_of_pseudo_action(task) } else { task.clone() }
    }

    /// Returns the flags of a group's pseudo-action, derived from its members' actions (`pcmk__group_action_flags()`).
    /// Makes the action required if a member's is. Makes a completion such as `running` unrunnable if a member's action
    /// is.
    fn group_flags(&mut self, action: ActionId, group: RscId, node: Option<NodeId>) -> ActionFlags {
        let mut flags = ActionFlags::OPTIONAL | ActionFlags::RUNNABLE | ActionFlags::PSEUDO;
        let task = task_of_pseudo_action(&self[action].task);
        let is_end = task != self[action].task;
        for member in self.status[group].children.clone() {
            let Some(found) = self.find_newest_action(member, &task, node) else {
                if !matches!(task, Task::Stop | Task::Demote) {
                    flags.remove(ActionFlags::RUNNABLE);
                }
                continue;
            };
            let part = self.combined_flags(found, node);
            if flags.contains(ActionFlags::OPTIONAL) && !part.contains(ActionFlags::OPTIONAL) {
                flags.remove(ActionFlags::OPTIONAL);
                self.remove_flag(action, ActionFlags::OPTIONAL);
            }
            if is_end && flags.contains(ActionFlags::RUNNABLE) && !part.contains(ActionFlags::RUNNABLE) {
                flags.remove(ActionFlags::RUNNABLE);
                self.remove_flag(action, ActionFlags::RUNNABLE);
            }
        }
        flags
    }

    /// Returns the flags of a pseudo-action of a clone or bundle (`summary_action_flags()`). It is required if any
    /// instance's action is, and runnable if any is. Clears the action's own flags to match, the runnable one only
    /// without `node`.
    fn flags_of_instances(
        &mut self,
        action: ActionId,
        rsc: RscId,
        parts: &[RscId],
        node: Option<NodeId>,
    ) -> ActionFlags {
        let mut flags = ActionFlags::OPTIONAL | ActionFlags::RUNNABLE | ActionFlags::PSEUDO;
        let mut parts = parts;
        if !self.status.count_steps(rsc, 5 * parts.len()) {
            parts = &[];
        }
        let task = self.task_of_child(action, rsc);
        let mut is_any_runnable = false;
        for part in parts {
            let near = node.filter(|_| self.status[*part].children.is_empty());
            let Some(found) = self.find_newest_action(*part, &task, near) else { continue };
            let part = self.combined_flags(found, node);
            if flags.contains(ActionFlags::OPTIONAL) && !part.contains(ActionFlags::OPTIONAL) {
                flags.remove(ActionFlags::OPTIONAL);
                self.remove_flag(action, ActionFlags::OPTIONAL);
            }
            is_any_runnable |= part.contains(ActionFlags::RUNNABLE);
        }
        if !is_any_runnable {
            flags.remove(ActionFlags::RUNNABLE);
            if node.is_none() {
                self.remove_flag(action, ActionFlags::RUNNABLE);
            }
        }
        flags
    }

    /// Returns the action that others wait for instead of a collective's action (`action_for_ordering()`): the
    /// pseudo-action that ends it, or the one that ends the notifications about it.
    pub(super) fn end_action(&self, action: ActionId) -> ActionId {
        let Some(rsc) = self[action].rsc.filter(|rsc| !self.status[*rsc].is_primitive()) else { return action };
        let Key::Operation(task, 0) = &self[action].key else { return action };
        let Some(end) = end_task(task) else { return action };
        let resource = &self.status[rsc];
        let is_outermost =
            resource.parent.is_none_or(|parent| resource.is_clone() && self.status[parent].bundle().is_some());
        let key = if resource.is(RscFlags::NOTIFY) && is_outermost {
            Key::Notification("confirmed-post", end)
        } else {
            Key::once(end)
        };
        self.find_newest_with_key(rsc, &key).unwrap_or(action)
    }
}
