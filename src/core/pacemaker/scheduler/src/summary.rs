//! Describes a transition for users: what happens to nodes and resources, and why. Scripts parse this text.

use crate::{Action, ActionId, Draft, Key, Reason};
use core_cib_model::values::FenceAction;
use core_status::{Markup, NodeIndex, Recovery, Resource, Role, RscFlags, RscId, Task};
use std::fmt;

/// What happens to a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Difference {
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

impl fmt::Display for Difference {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.pad(match self {
            Difference::Start => "Start",
            Difference::Stop => "Stop",
            Difference::Restart => "Restart",
            Difference::Recover => "Recover",
            Difference::Move => "Move",
            Difference::Migrate => "Migrate",
            Difference::Reload => "Reload",
            Difference::Promote => "Promote",
            Difference::Demote => "Demote",
            Difference::RePromote => "Re-promote",
        })
    }
}

/// A change of a resource.
pub(crate) struct ResourceChange {
    pub(crate) change: Difference,
    rsc: RscId,
    /// The node on which it is active.
    pub(crate) origin: Option<NodeIndex>,
    /// The node on which it will be active.
    destination: Option<NodeIndex>,
    reason: Option<String>,
    /// Whether the change is needed but impossible.
    pub(crate) is_blocked: bool,
}

/// A change of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeChange {
    /// What happens: `Shutdown` or, for example, `Fence (reboot)`.
    pub(crate) task: String,
    /// The node's name. Guests are shown with their container.
    pub(crate) node: String,
    /// Why this happens.
    pub(crate) reason: Option<String>,
}

/// Returns why an action is required or unrunnable, such as `required web start`. Returns `None` if no reason was recorded.
pub(crate) fn reason_of(draft: &Draft, action: &Action) -> Option<String> {
    let (word, other) = match action.reason.as_ref()? {
        Reason::Text(text) => return Some(text.clone().into_owned()),
        Reason::Required(origin) => ("required", &draft[origin.action]),
        Reason::Unrunnable(origin) => ("unrunnable", &draft[origin.action]),
        Reason::Unmigratable(origin) => ("unmigrateable", &draft[origin.action]),
    };
    Some(match other.rsc {
        Some(rsc) => format!("{word} {} {}", draft.status[rsc].id, other.task),
        None => format!("{word} {}", other.task),
    })
}

/// A decision to fence or unfence a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedFencing {
    /// Whether the node gets its access back.
    pub is_unfencing: bool,
    /// The reason, as the summary has it.
    pub reason: String,
    /// Whether it is part of the transition. Without quorum, for example, it is not.
    pub is_required: bool,
}

pub(crate) fn fencings(draft: &Draft, node: NodeIndex) -> Vec<PlannedFencing> {
    let actions = draft.actions.newest_first().map(|id| &draft[id]);
    let describe = |action: &Action| {
        Some(PlannedFencing {
            is_unfencing: action.fence_action() == Some(FenceAction::On),
            reason: reason_of(draft, action)?,
            is_required: action.is_required(),
        })
    };
    actions.filter(|action| action.task == Task::Fence && action.node == Some(node)).filter_map(describe).collect()
}

/// Returns the nodes that are fenced or shut down, the last ones first.
pub(crate) fn node_changes(draft: &Draft) -> Vec<NodeChange> {
    let mut changes = Vec::new();
    for id in draft.actions.newest_first() {
        let action = &draft[id];
        if action.rsc.is_some() || !action.is_required() {
            continue;
        }
        let task = match action.task {
            Task::Shutdown => "Shutdown".to_owned(),
            Task::Fence => format!("Fence ({})", action.fence_action().unwrap_or_default()),
            _ => continue,
        };
        let Some(node) = action.node else { continue };
        let name = draft.status[node].name.clone();
        let node = match draft.status.guest_container(node) {
            Some(container) => format!("{name} (resource: {})", draft.status[container].id),
            None => name,
        };
        changes.push(NodeChange { task, node, reason: reason_of(draft, action) });
    }
    changes
}

/// Returns whether a primitive is in the summary: it is managed, and runs now or will.
fn is_listed(resource: &Resource) -> bool {
    let will_run = resource.assigned.is_some() && !resource.is(RscFlags::ORPHAN);
    resource.is(RscFlags::MANAGED) && (will_run || !resource.running_on.is_empty())
}

/// Gives the actions of listed primitives that have no node the one where they would run. Users see these nodes in drawings.
/// A primitive that is active somewhere counts as started from now on.
pub(crate) fn complete_nodes(draft: &mut Draft) {
    for rsc in draft.status.resources.all_primitives() {
        let current = draft.status.current_node(rsc);
        let resource = &mut draft.status[rsc];
        if current.is_some() && resource.role == Role::Stopped {
            resource.role = Role::Started;
        }
        if !is_listed(resource) {
            continue;
        }
        let mut claim = |task, node| draft.actions.claim(rsc, &Key::once(task), node).first().copied();
        let [start, ..] = [Task::Start, Task::Promote, Task::Demote].map(|task| claim(task, resource.assigned));
        if resource.role == resource.next_role {
            claim(Task::MigrateFrom, resource.assigned);
        }
        if start.is_some_and(|start| draft[start].is_runnable()) {
            draft.actions.claim(rsc, &Key::once(Task::Stop), current);
        }
    }
}

/// Returns the changes of all primitives.
fn resource_changes(draft: &Draft) -> Vec<ResourceChange> {
    let resources = &draft.status.resources;
    let primitives = resources.outermost().iter().flat_map(|rsc| resources.shown_parts(*rsc));
    primitives.flat_map(|rsc| changes_of(draft, rsc)).collect()
}

/// Returns the changes of a primitive.
pub(crate) fn changes_of(draft: &Draft, rsc: RscId) -> Vec<ResourceChange> {
    if is_listed(&draft.status[rsc]) { Outlook::of(draft, rsc).changes() } else { Vec::new() }
}

/// The actions that tell what happens to a primitive.
struct Outlook<'a> {
    draft: &'a Draft,
    rsc: RscId,
    current: Option<NodeIndex>,
    next: Option<NodeIndex>,
    start: Option<&'a Action>,
    stop: Option<&'a Action>,
}

/// A change, with the action that makes it and the one that has its reason.
type Finding<'a> = (Difference, Option<&'a Action>, Option<&'a Action>);

fn is_required(action: Option<&Action>) -> bool {
    action.is_some_and(Action::is_required)
}

impl<'a> Outlook<'a> {
    fn of(draft: &'a Draft, rsc: RscId) -> Outlook<'a> {
        let (current, next) = (draft.status.current_node(rsc), draft.status[rsc].assigned);
        let mut outlook = Outlook { draft, rsc, current, next, start: None, stop: None };
        outlook.start = outlook.find(Task::Start, next);
        // the copy on the current node may be the one that stays
        let has_copies = draft.status[rsc].recovery == Recovery::StopUnexpected && draft.status.is_multiply_active(rsc);
        let own_stop = outlook.find(Task::Stop, current.filter(|_| outlook.can_start()));
        outlook.stop = own_stop.or_else(|| outlook.find(Task::Stop, None).filter(|_| has_copies));
        outlook
    }

    /// Returns the oldest action with a task, on `node` if given.
    fn find(&self, task: Task, node: Option<NodeIndex>) -> Option<&'a Action> {
        self.draft.actions.find(self.rsc, &Key::once(task), node).first().map(|action: &ActionId| &self.draft[*action])
    }

    fn can_start(&self) -> bool {
        self.start.is_some_and(Action::is_runnable)
    }

    fn is_moving(&self) -> bool {
        self.current.zip(self.next).is_some_and(|(current, next)| current != next)
    }

    fn reloads(&self) -> bool {
        is_required(self.find(Task::ReloadAgent, None))
    }

    /// Returns at most one change, or a stop for each node where the primitive is active.
    fn changes(&self) -> Vec<ResourceChange> {
        let resource = &self.draft.status[self.rsc];
        let keeps_role = resource.role == resource.next_role;
        let ends_stopped = resource.next_role == Role::Stopped || (self.start.is_some() && !self.can_start());
        if !keeps_role && ends_stopped && self.stop.is_some() {
            let stop_on =
                |node: &NodeIndex| self.draft.actions.on_node(self.rsc, &Key::once(Task::Stop), *node).first().copied();
            let describe =
                |node| self.describe(self.stopping(stop_on(node).map(|stop| &self.draft[stop])), Some(*node), None);
            return resource.running_on.iter().filter_map(describe).collect();
        }
        let finding = if keeps_role { self.in_same_role() } else { self.in_new_role() };
        let describe = |finding: Finding<'a>| {
            let shows_next =
                finding.0 != Difference::Stop && (finding.0 != Difference::Recover || self.is_moving() || !keeps_role);
            self.describe(finding, self.current, self.next.filter(|_| shows_next))
        };
        finding.and_then(describe).into_iter().collect()
    }

    /// Returns a stop, which may be there because the start is impossible.
    fn stopping(&self, stop: Option<&'a Action>) -> Finding<'a> {
        (Difference::Stop, stop, stop.filter(|stop| stop.reason.is_some()).or(self.start))
    }

    /// Returns the first change that applies to a primitive that keeps its role.
    fn in_same_role(&self) -> Option<Finding<'a>> {
        self.next?;
        let (start, stop) = (self.start, self.stop);
        let (promote, demote) = (self.find(Task::Promote, self.next), self.find(Task::Demote, self.next));
        let migrates =
            self.current.is_some() && self.find(Task::MigrateFrom, self.next).is_some_and(Action::is_runnable);
        let restarts = is_required(start);
        first_that_applies([
            (migrates, (Difference::Migrate, start, None)),
            (self.reloads(), (Difference::Reload, start, None)),
            (!restarts && is_required(demote) && is_required(promote), (Difference::RePromote, promote, demote)),
            (restarts && !self.can_start(), self.stopping(stop)),
            (restarts && self.draft.status[self.rsc].is(RscFlags::FAILED), (Difference::Recover, stop, None)),
            (restarts && self.is_moving(), (Difference::Move, stop, None)),
            (restarts, (Difference::Restart, start, None)),
        ])
    }

    /// Returns the first change that applies to a primitive that will be active in another role.
    fn in_new_role(&self) -> Option<Finding<'a>> {
        let (resource, start, stop) = (&self.draft.status[self.rsc], self.start, self.stop);
        first_that_applies([
            (
                stop.is_some() && resource.is(RscFlags::FAILED | RscFlags::NEEDS_STOP),
                (Difference::Recover, stop, start),
            ),
            (self.is_moving(), (Difference::Move, stop, None)),
            (self.reloads(), (Difference::Reload, start, None)),
            (is_required(stop), (Difference::Restart, start, None)),
            (resource.role == Role::Promoted, (Difference::Demote, self.find(Task::Demote, self.next), None)),
            (resource.next_role == Role::Promoted, (Difference::Promote, self.find(Task::Promote, self.next), None)),
            (resource.role == Role::Stopped && resource.next_role > Role::Stopped, (Difference::Start, start, None)),
        ])
    }

    /// Describes a finding. Returns `None` if its action does not exist.
    fn describe(
        &self,
        (change, action, cause): Finding<'_>,
        origin: Option<NodeIndex>,
        destination: Option<NodeIndex>,
    ) -> Option<ResourceChange> {
        let action = action?;
        let reason = reason_of(self.draft, cause.unwrap_or(action));
        Some(ResourceChange { change, rsc: self.rsc, origin, destination, reason, is_blocked: !action.is_runnable() })
    }
}

fn first_that_applies<const N: usize>(rows: [(bool, Finding<'_>); N]) -> Option<Finding<'_>> {
    rows.into_iter().find_map(|(applies, finding)| applies.then_some(finding))
}

/// Returns the text in a summary line's brackets, such as `node1 -> node2`. Promotable
/// resources also show their roles.
fn describe_nodes_and_roles(draft: &Draft, change: &ResourceChange) -> String {
    let resource = &draft.status[change.rsc];
    let name = |node: NodeIndex| &draft.status[node].name;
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

/// Returns the summary of the transition as lines of text.
pub(crate) fn lines(draft: &Draft) -> Vec<String> {
    let nodes = node_changes(draft).into_iter().filter_map(|change| {
        let reason = change.reason?;
        Some(format!("{} {} '{reason}'", change.task, change.node))
    });
    let mut lines: Vec<String> = nodes.collect();
    let changes = resource_changes(draft);
    let (mut id_width, mut details_width) = (5, 5);
    for change in &changes {
        let length = draft.status[change.rsc].id.len();
        if length > id_width {
            id_width = length + 2;
        }
        details_width = details_width.max(describe_nodes_and_roles(draft, change).len());
    }
    for change in changes {
        let (id, details) = (&draft.status[change.rsc].id, describe_nodes_and_roles(draft, &change));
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

/// Adds the summary of the transition to a document.
pub(crate) fn write(draft: &Draft, markup: &mut Markup) {
    for change in node_changes(draft) {
        if let Some(reason) = change.reason {
            markup.begin("node_action").attribute("task", change.task).attribute("node", change.node);
            markup.attribute("reason", reason).end();
        }
    }
    for change in resource_changes(draft) {
        let action = change.change.to_string().to_ascii_lowercase();
        markup.begin("rsc_action").attribute("action", action).attribute("resource", &draft.status[change.rsc].id);
        for (name, value) in location_attributes(draft, &change) {
            markup.attribute(name, value);
        }
        let blocked = change.is_blocked.then_some(true);
        markup.optional("reason", change.reason).optional("blocked", blocked).end();
    }
}

/// Returns where a resource is and will be as attributes for programs.
fn location_attributes<'a>(draft: &'a Draft, change: &ResourceChange) -> Vec<(&'static str, &'a str)> {
    let resource = &draft.status[change.rsc];
    let name = |node: NodeIndex| draft.status[node].name.as_str();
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
