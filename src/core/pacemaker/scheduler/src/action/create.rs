//! Finds and creates actions.

use super::{Action, ActionFlags, ActionId, ActionIds, Key, Reason};
use crate::Plan;
use core_status::{NodeId, RequiredAction, RscFlags, RscId, Runnability, StartRequirement, Task};
use smallvec::SmallVec;

impl Plan {
    /// Creates the actions that the status has requested since the last call, such as stops after failures and fencing.
    pub(crate) fn create_demanded(&mut self) {
        for demand in self.status.take_demands() {
            match demand {
                RequiredAction::Action(request) => {
                    let key = Key::Operation(request.task.clone(), request.interval);
                    let action =
                        self.find_or_add(request.rsc, key, &request.task, Some(request.node), request.is_optional);
                    self.apply_optional(action, request.is_optional, request.is_managed);
                    self.apply_verdict(action, request.verdict);
                    if request.task == Task::ClearFailCount {
                        self[action].add_meta("op_no_wait", "true");
                    }
                    self.last_demanded = Some(action);
                }
                RequiredAction::DropStop(rsc, node) => {
                    for stop in self.find_actions(rsc, &Key::once(Task::Stop), Some(node)) {
                        self[stop].flags |= ActionFlags::OPTIONAL;
                    }
                }
                RequiredAction::Fence { node, reason, has_delay } => {
                    self.ensure_fence_action(node, None, true, Some(reason.into()), has_delay);
                }
                RequiredAction::AfterFencing(node) => {
                    let fence = self.ensure_fence_action(node, None, true, None, false);
                    if let Some(action) = self.last_demanded {
                        self.link(fence, action, crate::OrderFlags::IMPLIES_THEN);
                    }
                }
            }
        }
    }

    /// Returns the action on a resource with this key and node, or creates it (`custom_action()`). Makes it required
    /// unless `is_optional`, and updates whether it is runnable. Schedules fencing if an unrunnable stop requires that.
    pub(crate) fn ensure_action(
        &mut self,
        rsc: RscId,
        key: Key,
        task: &Task,
        node: Option<NodeId>,
        is_optional: bool,
    ) -> ActionId {
        let action = self.find_or_add(rsc, key, task, node, is_optional);
        let is_managed = self.status[rsc].is(RscFlags::MANAGED);
        self.apply_optional(action, is_optional, is_managed);
        if !self[action].is(ActionFlags::PSEUDO) {
            let (node, needs) = (self[action].node, self[action].needs);
            let own_task = self[action].task.clone();
            let verdict = self.status.check_runnable(rsc, &own_task, node, needs, true);
            if let Some(node) = node.filter(|_| self[action].is(ActionFlags::RUNNABLE)) {
                let key = self[action].key.clone();
                self.status.note_obstacle(node, verdict, |status| key.text(&status[rsc].id));
            }
            self.apply_verdict(action, verdict);
            if let Some(node) = node.filter(|_| verdict.must_fence) {
                self.fence_node(node, "stop is unrunnable");
            }
        }
        let is_runnable = self[action].is(ActionFlags::RUNNABLE);
        self.status.update_action_flags(rsc, task, is_runnable);
        action
    }

    /// Returns or creates a non-recurring action, like [`Plan::ensure_action`].
    pub(crate) fn ensure_operation(
        &mut self,
        rsc: RscId,
        task: Task,
        node: Option<NodeId>,
        is_optional: bool,
    ) -> ActionId {
        self.ensure_action(rsc, Key::once(task.clone()), &task, node, is_optional)
    }

    /// Makes an action required unless `is_optional`. Makes it optional if it is a real, non-recurring action on a node
    /// for an unmanaged resource.
    fn apply_optional(&mut self, action: ActionId, is_optional: bool, is_managed: bool) {
        let action = &mut self[action];
        let is_once_on_node = action.node.is_some() && !action.is(ActionFlags::PSEUDO) && action.key.interval() == 0;
        if is_once_on_node && !is_managed {
            action.flags |= ActionFlags::OPTIONAL;
        } else if !is_optional {
            action.flags.remove(ActionFlags::OPTIONAL);
        }
    }

    /// Sets whether an action can run, and why not.
    fn apply_verdict(&mut self, action: ActionId, verdict: Runnability) {
        let action = &mut self[action];
        if let Some(is_runnable) = verdict.is_runnable {
            action.flags.set(ActionFlags::RUNNABLE, is_runnable);
        }
        if let Some(reason) = verdict.reason {
            action.set_reason(reason.map(|reason| Reason::Text(reason.into())), true);
        }
    }

    /// Returns the action on a resource with this key, or creates it without checking whether it can run.
    fn find_or_add(&mut self, rsc: RscId, key: Key, task: &Task, node: Option<NodeId>, is_optional: bool) -> ActionId {
        if let Some(known) = self.find_actions(rsc, &key, node).first() {
            return *known;
        }
        let mut flags = ActionFlags::RUNNABLE;
        flags.set(ActionFlags::OPTIONAL, is_optional);
        flags.set(ActionFlags::ON_DC, *task == Task::DeleteHistory);
        let needs = StartRequirement::of(task, self.status[rsc].flags);
        let _ignored = self.status.count_steps(rsc, 1000); // loops that create many actions check it
        let action = self.add_action(Some(rsc), key, task.clone(), node, flags, needs);
        self.rsc_mut(rsc).actions.push(action);
        action
    }

    /// Appends a new action to the plan. The caller adds it to its resource or to the cluster's actions.
    fn add_action(
        &mut self,
        rsc: Option<RscId>,
        key: Key,
        task: Task,
        node: Option<NodeId>,
        flags: ActionFlags,
        needs: StartRequirement,
    ) -> ActionId {
        let id = ActionId::of_index(self.actions.len());
        self.version += 1;
        self.actions.push(Action {
            rsc,
            task,
            key,
            node,
            flags,
            needs,
            priority: 0,
            reason: None,
            meta: Vec::new(),
            cancelled: None,
            before: SmallVec::new(),
            after: SmallVec::new(),
            combined: (0, flags),
            runnable_before: (0, 0),
        });
        id
    }

    /// Returns the action without a resource that has this key, or creates it. New ones are optional and runnable.
    pub(crate) fn ensure_cluster_action(&mut self, key: &str, task: Task, node: Option<NodeId>) -> ActionId {
        if let Some(known) = self.cluster_actions.get(key) {
            return *known;
        }
        let flags = ActionFlags::RUNNABLE | ActionFlags::OPTIONAL;
        let action = self.add_action(None, Key::Cluster(key.to_owned()), task, node, flags, StartRequirement::Nothing);
        self.cluster_actions.insert(key.to_owned(), action);
        action
    }

    /// Returns a pseudo-action of the cluster, or creates it (`get_pseudo_op()`).
    pub(crate) fn ensure_cluster_pseudo_action(&mut self, name: &str) -> ActionId {
        let action = self.ensure_cluster_action(name, Task::of(name), None);
        self[action].flags |= ActionFlags::PSEUDO;
        action
    }

    /// Returns a resource's actions with a key, oldest first (`find_actions()`). With `node`, returns only those on
    /// that node. As a side effect, matching actions without a node are assigned to `node`.
    pub(crate) fn find_actions(&mut self, rsc: RscId, key: &Key, node: Option<NodeId>) -> ActionIds {
        let mut found = ActionIds::new();
        for index in 0..self.rsc(rsc).actions.len() {
            let id = self.rsc(rsc).actions[index];
            let action = &mut self[id];
            // there can be a probe for each node, and nodes are compared faster than keys
            let is_elsewhere = node.is_some() && action.node.is_some() && action.node != node;
            if is_elsewhere || action.key != *key {
                continue;
            }
            if node.is_some() && action.node.is_none() {
                action.node = node;
            }
            if node.is_none() || action.node == node {
                found.push(id);
            }
        }
        found
    }

    /// Returns a resource's actions with a key on a node, oldest first (`find_actions_exact()`).
    pub(crate) fn find_actions_on(&self, rsc: RscId, key: &Key, node: NodeId) -> Vec<ActionId> {
        let is_match = |action: &ActionId| self[*action].key == *key && self[*action].node == Some(node);
        self.rsc(rsc).actions.iter().copied().filter(is_match).collect()
    }

    /// Returns a resource's newest action with a task, on `node` if one is given (`find_first_action()`).
    #[must_use]
    pub fn find_newest_action(&self, rsc: RscId, task: &Task, node: Option<NodeId>) -> Option<ActionId> {
        let is_match =
            |action: &ActionId| (node.is_none() || self[*action].node == node) && self[*action].task == *task;
        self.rsc(rsc).actions.iter().rev().copied().find(is_match)
    }

    /// Returns a resource's newest action with a key.
    pub(crate) fn find_newest_with_key(&self, rsc: RscId, key: &Key) -> Option<ActionId> {
        self.rsc(rsc).actions.iter().rev().copied().find(|action| self[*action].key == *key)
    }

    /// Returns all actions, newest first.
    pub(crate) fn newest_first(&self) -> impl Iterator<Item = ActionId> + use<> {
        (0..self.actions.len()).rev().map(ActionId::of_index)
    }

    /// Schedules clearing a resource's fail count on a node, and returns the action (`pe__clear_failcount()`). `reason`
    /// is for the log.
    pub(crate) fn clear_fail_count(&mut self, rsc: RscId, node: NodeId, reason: &str) -> ActionId {
        self.status.note_reset(rsc, node, reason);
        let action = self.ensure_operation(rsc, Task::ClearFailCount, Some(node), false);
        self[action].add_meta("op_no_wait", "true");
        action
    }

    /// Marks a node as unclean or in need of a reset, and creates the actions that this requires (`pe_fence_node()`).
    pub(crate) fn fence_node(&mut self, node: NodeId, reason: &str) {
        self.status.fence_node(node, reason, false);
        self.create_demanded();
    }
}
