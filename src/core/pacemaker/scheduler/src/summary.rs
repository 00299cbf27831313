//! Describes a transition for users: what happens to nodes and resources, and why.

use crate::{ActionFlags, ActionId, Key, Plan, Reason};
use core_status::{Markup, NodeId, Role, RscFlags, RscId, Task};
use std::fmt;

/// What happens to a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// It starts.
    Start,
    /// It stops.
    Stop,
    /// It stops and starts on the same node.
    Restart,
    /// It restarts because it failed.
    Recover,
    /// It stops and starts on another node.
    Move,
    /// It moves to another node without a restart.
    Migrate,
    /// Its agent reads changed parameters.
    Reload,
    /// It is promoted.
    Promote,
    /// It is demoted.
    Demote,
    /// It is demoted and promoted again.
    RePromote,
}

impl fmt::Display for Change {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.pad(match self {
            Change::Start => "Start",
            Change::Stop => "Stop",
            Change::Restart => "Restart",
            Change::Recover => "Recover",
            Change::Move => "Move",
            Change::Migrate => "Migrate",
            Change::Reload => "Reload",
            Change::Promote => "Promote",
            Change::Demote => "Demote",
            Change::RePromote => "Re-promote",
        })
    }
}

/// A change of a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceChange {
    /// See [`Change`].
    pub change: Change,
    /// The resource.
    pub rsc: RscId,
    /// The node on which it is active.
    pub origin: Option<NodeId>,
    /// The node on which it will be active.
    pub destination: Option<NodeId>,
    /// Why this happens.
    pub reason: Option<String>,
    /// Whether the change is needed but impossible.
    pub is_blocked: bool,
}

/// A change of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeChange {
    /// What happens: `Shutdown` or, for example, `Fence (reboot)`.
    pub task: String,
    /// The node's name. Guests are shown with their container.
    pub node: String,
    /// Why this happens.
    pub reason: Option<String>,
}

impl Plan {
    /// Returns why an action is required or unrunnable, such as `required web start`. Returns `None` if no reason was
    /// recorded.
    #[must_use]
    pub fn reason(&self, action: ActionId) -> Option<String> {
        let (word, other) = match self[action].reason.as_ref()? {
            Reason::Text(text) => return Some(text.clone().into_owned()),
            Reason::Required(other) => ("required", *other),
            Reason::Unrunnable(other) => ("unrunnable", *other),
        };
        let other = &self[other];
        Some(match other.rsc {
            Some(rsc) => format!("{word} {} {}", self.status[rsc].id, other.task),
            None => format!("{word} {}", other.task),
        })
    }

    /// Returns the nodes that are fenced or shut down, the last ones first.
    #[must_use]
    pub fn node_changes(&self) -> Vec<NodeChange> {
        let mut changes = Vec::new();
        for id in self.newest_first() {
            let action = &self[id];
            if action.rsc.is_some() || action.is(ActionFlags::OPTIONAL) {
                continue;
            }
            let task = match action.task {
                Task::Shutdown => "Shutdown".to_owned(),
                Task::Fence => format!("Fence ({})", action.meta("stonith_action").unwrap_or_default()),
                _ => continue,
            };
            let Some(node) = action.node else { continue };
            let name = self.status[node].name.clone();
            let node = match self.status.guest_container(node) {
                Some(container) => format!("{name} (resource: {})", self.status[container].id),
                None => name,
            };
            changes.push(NodeChange { task, node, reason: self.reason(id) });
        }
        changes
    }

    /// Returns the starts, stops, moves and other changes of all primitives, for the transition summary
    /// (`pcmk__output_resource_actions()`).
    pub fn resource_changes(&mut self) -> Vec<ResourceChange> {
        let mut changes = Vec::new();
        for top in self.status.resource_order.clone() {
            for rsc in self.status.shown_parts(top) {
                changes.extend(self.changes_of(rsc));
            }
        }
        changes
    }

    /// Returns how the transition changes a primitive (`rsc_action_default()`): at most one change, or a stop for each
    /// node where it is active. Returns nothing for unmanaged resources.
    fn changes_of(&mut self, rsc: RscId) -> Vec<ResourceChange> {
        let current = self.status.current_node(rsc);
        let next = self.status[rsc].assigned;
        let is_orphan = self.status[rsc].is(RscFlags::ORPHAN);
        if !self.status[rsc].is(RscFlags::MANAGED) || (current.is_none() && (next.is_none() || is_orphan)) {
            return Vec::new();
        }
        let start = self.first_action(rsc, Task::Start, next);
        let can_start = start.is_some_and(|start| self[start].is(ActionFlags::RUNNABLE));
        let stop = self.first_action(rsc, Task::Stop, current.filter(|_| can_start)).or_else(|| {
            let stops_unexpected = self.status[rsc].is(RscFlags::STOP_UNEXPECTED);
            if stops_unexpected { self.first_action(rsc, Task::Stop, None) } else { None }
        });
        let promote = self.first_action(rsc, Task::Promote, next);
        let demote = self.first_action(rsc, Task::Demote, next);
        let resource = &self.status[rsc];
        let is_moving = current.is_some() && next.is_some() && current != next;
        let is = |flag| resource.is(flag);
        let is_required = |action: Option<ActionId>| action.is_some_and(|id| !self[id].is(ActionFlags::OPTIONAL));
        let item = |change, destination, action, source| {
            self.describe_change(rsc, change, (current, destination), action, source)
        };
        let only = |change: Option<ResourceChange>| change.into_iter().collect();
        if resource.role == resource.next_role {
            let Some(node) = next else { return Vec::new() };
            let migration = self.find_actions_on(rsc, &Key::once(Task::MigrateFrom), node);
            let migrates = migration.first().is_some_and(|id| self[*id].is(ActionFlags::RUNNABLE));
            return only(if migrates && current.is_some() {
                item(Change::Migrate, next, start, None)
            } else if is(RscFlags::RELOAD) {
                item(Change::Reload, next, start, None)
            } else if !is_required(start) {
                let repromotes = is_required(demote) && is_required(promote);
                if repromotes { item(Change::RePromote, next, promote, demote) } else { None }
            } else if !can_start {
                let has_reason = stop.is_some_and(|stop| self[stop].reason.is_some());
                item(Change::Stop, None, stop, if has_reason { stop } else { start })
            } else if is_moving {
                item(if is(RscFlags::FAILED) { Change::Recover } else { Change::Move }, next, stop, None)
            } else if is(RscFlags::FAILED) {
                item(Change::Recover, None, stop, None)
            } else {
                item(Change::Restart, next, start, None)
            });
        }
        if stop.is_some() && (resource.next_role == Role::Stopped || (start.is_some() && !can_start)) {
            let running = resource.running_on.clone();
            return running.into_iter().filter_map(|node| self.describe_stop(rsc, node, start)).collect();
        }
        only(if stop.is_some() && is(RscFlags::FAILED | RscFlags::NEEDS_STOP) {
            item(Change::Recover, next, stop, start)
        } else if is_moving {
            item(Change::Move, next, stop, None)
        } else if is(RscFlags::RELOAD) {
            item(Change::Reload, next, start, None)
        } else if is_required(stop) {
            item(Change::Restart, next, start, None)
        } else if resource.role == Role::Promoted {
            item(Change::Demote, next, demote, None)
        } else if resource.next_role == Role::Promoted {
            item(Change::Promote, next, promote, None)
        } else if resource.role == Role::Stopped && resource.next_role > Role::Stopped {
            item(Change::Start, next, start, None)
        } else {
            None
        })
    }

    /// Returns a resource's oldest non-recurring action with a task, on `node` if given. See [`Plan::find_actions`] for
    /// the side effect.
    fn first_action(&mut self, rsc: RscId, task: Task, node: Option<NodeId>) -> Option<ActionId> {
        self.find_actions(rsc, &Key::once(task), node).first().copied()
    }

    /// Describes a resource's stop on a node, with the reason of `start` if the stop has none. Returns `None` if there
    /// is no stop.
    fn describe_stop(&self, rsc: RscId, node: NodeId, start: Option<ActionId>) -> Option<ResourceChange> {
        let stop = self.find_actions_on(rsc, &Key::once(Task::Stop), node).first().copied();
        let source = stop.filter(|stop| self[*stop].reason.is_some()).or(start);
        self.describe_change(rsc, Change::Stop, (Some(node), None), stop, source)
    }

    /// Describes a change that `action` makes. The reason is that of `source`, or else of `action`. Returns `None` without an
    /// action.
    fn describe_change(
        &self,
        rsc: RscId,
        change: Change,
        (origin, destination): (Option<NodeId>, Option<NodeId>),
        action: Option<ActionId>,
        source: Option<ActionId>,
    ) -> Option<ResourceChange> {
        let action = action?;
        let reason = self.reason(source.unwrap_or(action));
        let is_blocked = !self[action].is(ActionFlags::RUNNABLE);
        Some(ResourceChange { change, rsc, origin, destination, reason, is_blocked })
    }

    /// Returns the text in a summary line's brackets, such as `node1 -> node2` (`rsc_action_item()`). Promotable
    /// resources also show their roles.
    fn describe_nodes_and_roles(&self, change: &ResourceChange) -> String {
        let resource = &self.status[change.rsc];
        let name = |node: NodeId| &self.status[node].name;
        let (role, next) = (resource.role.name(), resource.next_role.name());
        let has_role = resource.role > Role::Started || resource.next_role > Role::Unpromoted;
        let is_same_role = resource.role == resource.next_role;
        match (change.origin, change.destination) {
            (None, Some(to)) if has_role => format!("{role} -> {next} {}", name(to)),
            (None, Some(to)) => name(to).clone(),
            (Some(from), None) if has_role => format!("{role} {}", name(from)),
            (Some(from), None) => name(from).clone(),
            (Some(from), Some(to)) if from == to => match (is_same_role, has_role) {
                (true, true) => format!("{role} {}", name(from)),
                (true, false) => name(from).clone(),
                (false, _) => format!("{role} -> {next} {}", name(from)),
            },
            (Some(from), Some(to)) => match (is_same_role, has_role) {
                (true, true) => format!("{} -> {} {role}", name(from), name(to)),
                (true, false) => format!("{} -> {}", name(from), name(to)),
                (false, _) => format!("{role} {} -> {next} {}", name(from), name(to)),
            },
            (None, None) => String::new(),
        }
    }

    /// Returns the summary of the transition as lines of text (`pcmk__output_actions()`), after [`Plan::write_graph`].
    pub fn summary(&mut self) -> Vec<String> {
        let nodes = self.node_changes().into_iter().filter_map(|change| {
            let reason = change.reason?;
            Some(format!("{} {} '{reason}'", change.task, change.node))
        });
        let mut lines: Vec<String> = nodes.collect();
        let changes = self.resource_changes();
        let (mut id_width, mut details_width) = (5, 5);
        for change in &changes {
            let length = self.status[change.rsc].id.len();
            if length > id_width {
                id_width = length + 2;
            }
            details_width = details_width.max(self.describe_nodes_and_roles(change).len());
        }
        for change in changes {
            let (id, details) = (&self.status[change.rsc].id, self.describe_nodes_and_roles(&change));
            let reason = match (&change.reason, change.is_blocked) {
                (Some(reason), true) => format!("  due to {reason} (blocked)"),
                (Some(reason), false) => format!("  due to {reason}"),
                (None, true) => "  blocked".to_owned(),
                (None, false) => String::new(),
            };
            lines.push(format!("{:<8}   {id:<id_width$}   ( {details:>details_width$} ){reason}", change.change));
        }
        lines
    }

    /// Adds the summary of the transition to a document, after [`Plan::write_graph`].
    pub fn write_summary(&mut self, markup: &mut Markup) {
        for change in self.node_changes() {
            if let Some(reason) = change.reason {
                markup.begin("node_action").attribute("task", change.task).attribute("node", change.node);
                markup.attribute("reason", reason).end();
            }
        }
        for change in self.resource_changes() {
            let action = change.change.to_string().to_ascii_lowercase();
            markup.begin("rsc_action").attribute("action", action).attribute("resource", &self.status[change.rsc].id);
            for (name, value) in self.location_attributes(&change) {
                markup.attribute(name, value);
            }
            let blocked = change.is_blocked.then_some(true);
            markup.optional("reason", change.reason).optional("blocked", blocked).end();
        }
    }

    /// Returns where a resource is and will be as attributes for programs (`rsc_action_item_xml()`).
    fn location_attributes(&self, change: &ResourceChange) -> Vec<(&'static str, &str)> {
        let resource = &self.status[change.rsc];
        let name = |node: NodeId| self.status[node].name.as_str();
        let (role, next) = (("role", resource.role.name()), ("next-role", resource.next_role.name()));
        let has_role = resource.role > Role::Started || resource.next_role > Role::Unpromoted;
        let is_same_role = resource.role == resource.next_role;
        match (change.origin, change.destination) {
            (None, Some(to)) if has_role => vec![role, next, ("dest", name(to))],
            (Some(node), None) if has_role => vec![role, ("node", name(node))],
            (None, Some(node)) | (Some(node), None) => vec![("node", name(node))],
            (Some(from), Some(to)) if from == to => match (is_same_role, has_role) {
                (true, true) => vec![role, ("source", name(from))],
                (true, false) => vec![("source", name(from))],
                (false, _) => vec![role, next, ("source", name(from))],
            },
            (Some(from), Some(to)) => match (is_same_role, has_role) {
                (true, true) => vec![("source", name(from)), ("dest", name(to)), role],
                (true, false) => vec![("source", name(from)), ("dest", name(to))],
                (false, _) => vec![role, ("source", name(from)), next, ("dest", name(to))],
            },
            (None, None) => Vec::new(),
        }
    }
}
