//! All actions of a transition, and how they are found.

use crate::{Action, ActionFlags, Key};
use core_status::{NodeIndex, RscId, StartRequirement, Status, Task};
use smallvec::SmallVec;
use std::{
    collections::HashMap,
    ops::{Index, IndexMut},
};

/// An action. Ids count in the order of creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct ActionId(u32);

/// A list of actions. Most are short, and then need no memory of their own.
pub(crate) type ActionIds = SmallVec<ActionId, 8>;

impl ActionId {
    /// Returns the number by which the graph refers to the action, from 1.
    pub(crate) fn number(self) -> u32 {
        self.0 + 1
    }

    /// Returns the action's index, from 0.
    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }
}

/// The actions in the order of their creation. Lists of actions have the oldest first.
#[derive(Clone, Debug)]
pub(crate) struct Actions {
    all: Vec<Action>,
    of_resource: Vec<ActionIds>,
    of_cluster: HashMap<String, ActionId>,
    /// Grows whenever an action may have changed.
    version: u64,
}

impl Actions {
    pub(crate) fn new(status: &Status) -> Actions {
        let of_resource = vec![ActionIds::new(); status.resources.ids().len()];
        Actions { all: Vec::new(), of_resource, of_cluster: HashMap::new(), version: 0 }
    }

    fn add(&mut self, action: Action) -> ActionId {
        let id = ActionId(self.count());
        self.version += 1;
        self.all.push(action);
        id
    }

    fn count(&self) -> u32 {
        u32::try_from(self.all.len()).expect("fewer than 2^32 actions fit into memory")
    }

    /// Returns a number that stays the same as long as all actions do.
    pub(crate) fn version(&self) -> u64 {
        self.version
    }

    /// Returns the action on a resource with this key, or creates it without checking whether it can run.
    pub(crate) fn find_or_add(
        &mut self,
        status: &Status,
        rsc: RscId,
        key: Key,
        task: &Task,
        node: Option<NodeIndex>,
        is_optional: bool,
    ) -> ActionId {
        if let Some(known) = self.claim(rsc, &key, node).first() {
            return *known;
        }
        let _ignored = status.count_steps(rsc, 1000); // loops that create many actions check it
        let mut action = Action::new(Some(rsc), key, task.clone(), node);
        action.flags.set(ActionFlags::OPTIONAL, is_optional);
        action.needs = StartRequirement::of(task, status[rsc].flags);
        let id = self.add(action);
        self.of_resource[rsc.index()].push(id);
        id
    }

    /// Returns the action without a resource that has this key, if there is one.
    pub(crate) fn of_cluster(&self, key: &str) -> Option<ActionId> {
        self.of_cluster.get(key).copied()
    }

    /// Returns the action without a resource that has this key, or creates it. New ones are optional and runnable.
    pub(crate) fn ensure_for_cluster(&mut self, key: &str, task: Task, node: Option<NodeIndex>) -> ActionId {
        self.of_cluster(key).unwrap_or_else(|| {
            let id = self.add(Action::new(None, Key::Cluster(key.to_owned()), task, node));
            self.of_cluster.insert(key.to_owned(), id);
            id
        })
    }

    /// Returns a pseudo-action of the cluster, or creates it.
    pub(crate) fn ensure_pseudo_for_cluster(&mut self, name: &str) -> ActionId {
        let action = self.ensure_for_cluster(name, Task::of(name), None);
        self[action].flags |= ActionFlags::PSEUDO;
        action
    }

    /// Returns all actions, newest first.
    pub(crate) fn newest_first(&self) -> impl DoubleEndedIterator<Item = ActionId> + ExactSizeIterator + use<> {
        (0..self.count()).rev().map(ActionId)
    }

    /// Returns a resource's actions.
    pub(crate) fn of(&self, rsc: RscId) -> &[ActionId] {
        &self.of_resource[rsc.index()]
    }

    /// Returns a resource's actions, newest first, for loops that add or change actions.
    pub(crate) fn newest_first_of(&self, rsc: RscId) -> ActionIds {
        self.of(rsc).iter().rev().copied().collect()
    }

    /// Returns a resource's non-recurring actions with a task.
    pub(crate) fn with_task(&self, rsc: RscId, task: Task) -> ActionIds {
        self.find(rsc, &Key::once(task), None)
    }

    /// Returns a resource's actions with a key. With `node`, leaves out those that are on another node.
    pub(crate) fn find(&self, rsc: RscId, key: &Key, node: Option<NodeIndex>) -> ActionIds {
        // there can be a probe for each node, and nodes are compared faster than keys
        let is_match =
            |action: &Action| (node.is_none() || action.node.is_none() || action.node == node) && action.key == *key;
        self.of(rsc).iter().copied().filter(|action| is_match(&self[*action])).collect()
    }

    /// Returns what [`Actions::find`] does, and gives `node` to those that have none.
    pub(crate) fn claim(&mut self, rsc: RscId, key: &Key, node: Option<NodeIndex>) -> ActionIds {
        let found = self.find(rsc, key, node);
        for action in &found {
            self[*action].node = self[*action].node.or(node);
        }
        found
    }

    /// Returns a resource's actions with a key that are on this node.
    pub(crate) fn on_node(&self, rsc: RscId, key: &Key, node: NodeIndex) -> ActionIds {
        let mut found = self.find(rsc, key, Some(node));
        found.retain(|action| self[*action].node.is_some());
        found
    }

    /// Returns a resource's newest action with a task, on `node` if one is given.
    pub(crate) fn newest(&self, rsc: RscId, task: &Task, node: Option<NodeIndex>) -> Option<ActionId> {
        let is_match = |action: &Action| (node.is_none() || action.node == node) && action.task == *task;
        self.of(rsc).iter().copied().rfind(|action| is_match(&self[*action]))
    }
}

impl Index<ActionId> for Actions {
    type Output = Action;

    fn index(&self, action: ActionId) -> &Action {
        &self.all[action.index()]
    }
}

impl IndexMut<ActionId> for Actions {
    fn index_mut(&mut self, action: ActionId) -> &mut Action {
        self.version += 1;
        &mut self.all[action.index()]
    }
}
