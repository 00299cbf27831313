//! The transition while it is being planned, and the steps that all passes use to add to it.

use crate::{Action, ActionFlags, ActionId, Actions, End, Key, Links, Order, OrderFlags, Orders, Settings, action};
use core_status::{NodeIndex, RequiredAction, RscFlags, RscId, Status, Task};
use core_xml::Element;
use std::ops::{Index, IndexMut};

/// The actions so far, with the state of the cluster that they start from. `draft[id]` is the action with an id.
#[derive(Clone, Debug)]
pub(crate) struct Draft {
    pub(crate) status: Status,
    pub(crate) actions: Actions,
    pub(crate) orders: Orders,
    pub(crate) links: Links,
    settings: Settings,
    /// What users should know about changed parameters.
    remarks: Vec<String>,
}

impl Draft {
    pub(crate) fn new(status: Status, settings: Settings) -> Draft {
        let actions = Actions::new(&status);
        Draft { status, actions, orders: Orders::default(), links: Links::default(), settings, remarks: Vec::new() }
    }

    pub(crate) fn settings(&self) -> Settings {
        self.settings
    }

    /// Drops all actions if planning exceeded its limit of steps, because some may be missing. Returns whether it did.
    pub(crate) fn discard_if_too_complex(&mut self) -> bool {
        if !self.status.is_too_complex() {
            return false;
        }
        self.status.report_complexity();
        self.actions = Actions::new(&self.status);
        self.orders = Orders::default();
        self.links = Links::default();
        true
    }

    /// Creates the actions that the status has requested since the last call, such as stops after failures and fencing.
    pub(crate) fn add_demanded(&mut self) {
        let mut last = None;
        for demand in self.status.demands.take_actions() {
            match demand {
                RequiredAction::Action(request) => {
                    let key = Key::Operation(request.task.clone(), request.interval);
                    let node = Some(request.node);
                    let id = self.actions.find_or_add(
                        &self.status,
                        request.rsc,
                        key,
                        &request.task,
                        node,
                        request.is_optional,
                    );
                    self[id].request(request.is_optional, request.is_managed);
                    self[id].apply_verdict(request.verdict);
                    last = Some(id);
                }
                RequiredAction::DropStop(rsc, node) => {
                    for stop in self.actions.claim(rsc, &Key::once(Task::Stop), Some(node)) {
                        self[stop].flags |= ActionFlags::OPTIONAL;
                    }
                }
                RequiredAction::Fence { node, reason, has_delay } => {
                    action::prepare_fencing(self, node, reason, has_delay);
                }
                RequiredAction::AfterFencing(node) => {
                    let fence = action::fencing_of(self, node, None);
                    if let Some(last) = last {
                        self.link(fence, last, OrderFlags::IMPLIES_THEN);
                    }
                }
            }
        }
    }

    /// Marks a node as unclean or in need of a reset, and creates the actions that this requires.
    pub(crate) fn fence_node(&mut self, node: NodeIndex, reason: &str) {
        self.status.fence_node(node, reason, false);
        self.add_demanded();
    }

    /// Returns the action on a resource with this key and node, or creates it. Makes it required unless `is_optional`, and
    /// updates whether it is runnable. Fences the node if an unrunnable stop requires that.
    pub(crate) fn ensure_action(
        &mut self,
        rsc: RscId,
        key: Key,
        task: &Task,
        node: Option<NodeIndex>,
        is_optional: bool,
    ) -> ActionId {
        let id = self.actions.find_or_add(&self.status, rsc, key, task, node, is_optional);
        let action = &mut self.actions[id];
        action.request(is_optional, self.status[rsc].is(RscFlags::MANAGED));
        if action.is(ActionFlags::PSEUDO) {
            return id;
        }
        let verdict = self.status.check_runnable(rsc, &action.task, action.node, action.needs, true);
        if let Some(node) = action.node.filter(|_| action.is_runnable()) {
            self.status.note_obstacle(node, verdict, |status| action.key.text(&status[rsc].id));
        }
        action.apply_verdict(verdict);
        if let Some(node) = action.node.filter(|_| verdict.must_fence) {
            self.fence_node(node, "stop is unrunnable");
        }
        id
    }

    /// Returns or creates a non-recurring action, like [`Draft::ensure_action`].
    pub(crate) fn ensure_operation(
        &mut self,
        rsc: RscId,
        task: Task,
        node: Option<NodeIndex>,
        is_optional: bool,
    ) -> ActionId {
        self.ensure_action(rsc, Key::once(task.clone()), &task, node, is_optional)
    }

    /// Orders two ends. Unlike [`Draft::link`], this takes effect when all actions exist.
    pub(crate) fn order(&mut self, first: impl Into<End>, then: impl Into<End>, kinds: OrderFlags) {
        self.orders.add(
            &self.status,
            &self.actions,
            Order { first: first.into(), then: then.into(), kinds, source: None },
        );
    }

    /// Orders two actions at once.
    pub(crate) fn link(&mut self, first: ActionId, then: ActionId, kinds: OrderFlags) {
        self.link_for(None, first, then, kinds);
    }

    /// Orders two actions because of the constraint `source`. Returns whether the link is new; see [`Links::add`].
    pub(crate) fn link_for(
        &mut self,
        source: Option<Element>,
        first: ActionId,
        then: ActionId,
        kinds: OrderFlags,
    ) -> bool {
        !kinds.is_empty() && self.status.count_steps(self[then].rsc, 200) && self.links.add(first, then, kinds, source)
    }

    /// Returns all nodes in a resource's table of scores, banned ones included. They are sorted by name if the settings say so,
    /// or else in the reference's order.
    pub(crate) fn allowed_nodes(&self, rsc: RscId) -> Vec<NodeIndex> {
        let allowed = &self.status[rsc].allowed;
        if self.settings.sort_names {
            return self.status.nodes.ids().filter(|node| allowed.get(*node).is_some()).collect();
        }
        allowed.in_table_order(|node| &self.status[node].id).into_iter().rev().collect()
    }

    pub(crate) fn add_remark(&mut self, text: String) {
        self.remarks.push(text);
    }

    pub(crate) fn take_remarks(&mut self) -> Vec<String> {
        std::mem::take(&mut self.remarks)
    }
}

impl Index<ActionId> for Draft {
    type Output = Action;

    fn index(&self, action: ActionId) -> &Action {
        &self.actions[action]
    }
}

impl IndexMut<ActionId> for Draft {
    fn index_mut(&mut self, action: ActionId) -> &mut Action {
        &mut self.actions[action]
    }
}
