//! Notifications: the agents of a clone's instances run before and after actions on other instances.
//!
//! The pseudo-actions around notifications are created with the clone's other actions, so that orders can refer to them. The
//! notifications themselves follow when it is known which actions will run.

use crate::{Action, ActionFlags, ActionId, Draft, Key, OrderFlags};
use core_cib_model::values::INFINITY;
use core_status::{NodeIndex, Role, RscFlags, RscId, Status, Task};
use core_types::Change;
use rustc_hash::FxHashMap;

/// Pairs of tasks for which the notifications after the first come before those before the second.
const SEQUENCE: [(Task, Task); 6] = [
    (Task::Stop, Task::Start),
    (Task::Stop, Task::Promote),
    (Task::Start, Task::Promote),
    (Task::Demote, Task::Promote),
    (Task::Demote, Task::Start),
    (Task::Demote, Task::Stop),
];

/// The tasks that instances are notified about.
const TASKS: [Task; 4] = [Task::Start, Task::Stop, Task::Promote, Task::Demote];

/// The notifications either before or after a task, between two pseudo-actions.
#[derive(Clone, Copy, Debug)]
struct Round {
    /// `pre` or `post`.
    time: &'static str,
    begin: ActionId,
    end: ActionId,
}

/// The rounds of notifications about a task.
#[derive(Clone, Debug)]
struct Announcement {
    task: Task,
    before: Option<Round>,
    after: Round,
}

/// The announcements whose notifications are not created yet, by clone and task.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notifications(FxHashMap<(RscId, Task), Announcement>);

impl Notifications {
    /// Creates the pseudo-actions around the notifications about a task, between which the clone's `span` lies. Does nothing if
    /// they exist, or for anything but a clone with `notify`.
    pub(super) fn prepare(&mut self, draft: &mut Draft, clone: RscId, task: Task, span: [ActionId; 2]) {
        let resource = &draft.status[clone];
        if !resource.is_clone() || !resource.is(RscFlags::NOTIFY) || self.0.contains_key(&(clone, task.clone())) {
            return;
        }
        let [begin, end] = span;
        let before = Round::create(draft, clone, &task, begin, ["pre", "confirmed-pre"]);
        draft.link(before.begin, before.end, OrderFlags::OPTIONAL);
        draft.link(before.end, begin, OrderFlags::OPTIONAL);
        let after = Round::create_after(draft, clone, &task, end);
        draft.link(before.end, after.begin, OrderFlags::OPTIONAL);
        // a pair is linked when both of its tasks are prepared
        let pairs = match task {
            Task::Stop => &SEQUENCE[..1],
            Task::Demote => &SEQUENCE[1..],
            _ => &[],
        };
        self.0.insert((clone, task.clone()), Announcement { task, before: Some(before), after });
        for (earlier, later) in pairs {
            let [earlier, later] = [earlier, later].map(|task| self.0.get(&(clone, task.clone())));
            if let Some((earlier, later)) = earlier.zip(later.and_then(|later| later.before)) {
                draft.link(earlier.after.end, later.begin, OrderFlags::OPTIONAL);
            }
        }
    }

    /// Creates the notifications of a clone's instances. The flags of all actions must be final.
    pub(crate) fn create(&mut self, draft: &mut Draft, clone: RscId) {
        for announcement in TASKS.into_iter().filter_map(|task| self.0.remove(&(clone, task))) {
            let is_planned = !planned(draft, clone, &announcement.task).is_empty();
            if is_planned {
                for round in announcement.before.into_iter().chain([announcement.after]) {
                    draft[round.begin].require();
                    draft[round.end].require();
                }
            }
            let variables = variables(draft, clone);
            let is_sent = is_planned || announcement.task == Task::Stop;
            Notifier { draft, announcement, variables }.notify_instances(clone, is_sent);
        }
    }
}

/// Notifies the other instances of its clone that fencing has stopped `rsc` on a node, if it has `notify`.
pub(super) fn notify_after_fencing(draft: &mut Draft, rsc: RscId, node: NodeIndex, fence: ActionId) {
    if !draft.status[rsc].is(RscFlags::NOTIFY) {
        return;
    }
    let announcement =
        Announcement { task: Task::Stop, before: None, after: Round::create_after(draft, rsc, &Task::Stop, fence) };
    let status = &draft.status;
    let variables = vec![
        ("notify_stop_resource".to_owned(), status[rsc].id.clone()),
        ("notify_stop_uname".to_owned(), status[node].name.clone()),
    ];
    let clone = status.resources.top_level(rsc);
    Notifier { draft, announcement, variables }.notify_instances(clone, true);
}

impl Round {
    /// Creates the pseudo-actions of a round about `task`, next to the action `neighbour`. `names` are in their keys.
    fn create(draft: &mut Draft, rsc: RscId, task: &Task, neighbour: ActionId, names: [&'static str; 2]) -> Round {
        let (own_task, is_optional) = (draft[neighbour].task.clone(), !draft[neighbour].is_required());
        let [begin, end] = [(Task::Notify, names[0]), (Task::Notified, names[1])].map(|(kind, name)| {
            let id = draft.ensure_action(rsc, Key::Notification(name, own_task.clone()), &kind, None, is_optional);
            let action = &mut draft[id];
            action.make_pseudo();
            action.add_meta("notify_key_type", name);
            action.add_meta("notify_key_operation", own_task.name());
            action.add_meta("notify_type", names[0]);
            action.add_meta("notify_operation", task.name());
            id
        });
        Round { time: names[0], begin, end }
    }

    /// Creates the round that follows the action `end`, whenever that runs.
    fn create_after(draft: &mut Draft, rsc: RscId, task: &Task, end: ActionId) -> Round {
        let round = Round::create(draft, rsc, task, end, ["post", "confirmed-post"]);
        let is_runnable = draft[end].is_runnable();
        for action in [round.begin, round.end] {
            draft[action].priority = INFINITY;
            draft[action].flags.set(ActionFlags::RUNNABLE, is_runnable);
        }
        draft.link(end, round.begin, OrderFlags::IMPLIES_THEN);
        draft.link(round.begin, round.end, OrderFlags::IMPLIES_THEN);
        round
    }
}

/// An instance, and where it is or will be.
type Entry = (RscId, Option<NodeIndex>);

/// Returns the primitives of a clone for which a task will run, or will be done by fencing.
fn planned(draft: &Draft, clone: RscId, task: &Task) -> Vec<Entry> {
    let will_happen = |action: &&Action| {
        let is_fenced = |node: NodeIndex| *task == Task::Stop && draft.status[node].is_unclean();
        action.task == *task
            && action.is_required()
            && action.node.is_some_and(|node| action.is_runnable() || is_fenced(node))
    };
    let mut primitives = draft.status.resources.primitives(clone);
    primitives.retain(|rsc| draft.status[*rsc].role != Role::Unknown);
    let actions = primitives.into_iter().flat_map(|rsc| draft.actions.of(rsc)).map(|action| &draft[*action]);
    actions.filter(will_happen).filter_map(|action| Some((action.rsc?, action.node))).collect()
}

/// Returns whether an action begins or ends a round that [`Notifications::create`] will make required.
pub(crate) fn is_planned_round(draft: &Draft, action: &Action) -> bool {
    let is_round = matches!(action.task, Task::Notify | Task::Notified) && action.is_runnable();
    let task = action.rsc.filter(|_| is_round).and_then(|clone| Some((clone, action.meta("notify_operation")?)));
    task.is_some_and(|(clone, task)| !planned(draft, clone, &Task::of(task)).is_empty())
}

/// Returns the `notify_*` lists of instances and nodes that agents receive. An empty list is a space.
fn variables(draft: &Draft, clone: RscId) -> Vec<(String, String)> {
    let status = &draft.status;
    let in_role = |is_meant: fn(Role) -> bool| -> Vec<Entry> {
        let primitives = status.resources.primitives(clone).into_iter().filter(|rsc| is_meant(status[*rsc].role));
        primitives.map(|rsc| (rsc, status[rsc].running_on.first().copied())).collect()
    };
    let mut variables = Vec::new();
    let mut add = |name: String, words: Vec<&str>| {
        variables.push((format!("notify_{name}"), if words.is_empty() { " ".to_owned() } else { words.join(" ") }));
    };
    let name_of = |node: NodeIndex| status[node].name.as_str();
    let by_task = TASKS.iter().map(|task| (task.name(), planned(draft, clone, task)));
    let by_role = [
        ("active", in_role(|role| role >= Role::Started)),
        ("unpromoted", in_role(|role| role == Role::Unpromoted)),
        ("slave", in_role(|role| role == Role::Unpromoted)),
        ("promoted", in_role(|role| role == Role::Promoted)),
        ("master", in_role(|role| role == Role::Promoted)),
    ];
    for (name, mut entries) in by_task.chain(by_role) {
        entries.retain(|(_, node)| node.is_some());
        sort_entries(status, &mut entries);
        add(format!("{name}_resource"), entries.iter().map(|(rsc, _)| status[*rsc].id.as_str()).collect());
        add(format!("{name}_uname"), entries.iter().filter_map(|(_, node)| node.map(name_of)).collect());
    }
    let mut inactive = in_role(|role| role == Role::Stopped);
    sort_entries(status, &mut inactive);
    add("inactive_resource".to_owned(), inactive.iter().map(|(rsc, _)| status[*rsc].id.as_str()).collect());
    add("available_uname".to_owned(), draft.allowed_nodes(clone).into_iter().map(name_of).collect());
    add("all_uname".to_owned(), status.nodes.ids().map(name_of).collect());
    if status.resources.meta_text(clone, "container-attribute-target") == Some("host") {
        let host =
            |node| status.guest_container(node).and_then(|container| status.current_node(container)).unwrap_or(node);
        add("all_hosts".to_owned(), status.nodes.ids().map(host).map(name_of).collect());
    }
    variables
}

/// Sorts entries by the ids of their instances and nodes, and keeps the first one of each instance.
fn sort_entries(status: &Status, entries: &mut Vec<Entry>) {
    entries.sort_by_key(|(rsc, node)| (&status[*rsc].id, node.map(|node| &status[node].id)));
    entries.dedup_by_key(|(rsc, _)| *rsc);
}

/// Creates the notifications of one announcement.
struct Notifier<'a> {
    draft: &'a mut Draft,
    announcement: Announcement,
    variables: Vec<(String, String)>,
}

impl Notifier<'_> {
    /// Passes the variables to the required starts, stops and role changes of all primitives in a clone. Creates their
    /// notifications if the announcement `is_sent`.
    fn notify_instances(&mut self, clone: RscId, is_sent: bool) {
        // each instance gets a list of all
        let length: usize = self.variables.iter().map(|(_, value)| value.len()).sum();
        for rsc in self.draft.status.resources.primitives(clone) {
            if !self.draft.status.count_steps(rsc, 100 + 10 * length) {
                return;
            }
            for id in self.draft.actions.newest_first_of(rsc) {
                let action = &self.draft[id];
                if TASKS.contains(&action.task) && action.is_required() && action.node.is_some() {
                    self.pass_variables(id);
                }
            }
            match self.announcement.task {
                _ if !is_sent => {}
                Task::Stop | Task::Demote => self.notify_where_active(rsc),
                _ => self.notify_where_assigned(rsc),
            }
        }
    }

    fn pass_variables(&mut self, action: ActionId) {
        let overrides = self.draft.status.has(Change::ActionsOverrideMeta);
        for (name, value) in &self.variables {
            if overrides || self.draft[action].meta(name).is_none() {
                self.draft[action].set_meta(name.clone(), value);
            }
        }
    }

    /// Notifies an instance about stops and demotions, on the nodes where it is active. After its own stop, it cannot be.
    fn notify_where_active(&mut self, rsc: RscId) {
        if self.draft.status[rsc].role == Role::Stopped {
            return;
        }
        let stop = self.draft.actions.newest(rsc, &Task::Stop, None).map(|stop| &self.draft[stop]);
        let is_fenced = stop.is_some_and(|stop| stop.is(ActionFlags::PSEUDO));
        let outlives_task = self.announcement.task == Task::Demote || stop.is_none_or(|stop| !stop.is_required());
        for node in self.draft.status[rsc].running_on.clone() {
            let state = &self.draft.status[node];
            if !(is_fenced && (state.is_unclean() || state.remote.requires_reset)) {
                self.notify(rsc, node, true, outlives_task);
            }
        }
    }

    /// Notifies an instance about starts and promotions, on the node where it will be active. Before its own start, it cannot be.
    fn notify_where_assigned(&mut self, rsc: RscId) {
        let (draft, resource) = (&*self.draft, &self.draft.status[rsc]);
        let Some(node) = resource.assigned.filter(|_| resource.next_role != Role::Stopped) else { return };
        let start_of = |rsc| draft.actions.newest(rsc, &Task::Start, None).map(|start| &draft[start]);
        let start = start_of(rsc);
        let connection = start.and_then(|start| draft.status[start.node?].connection);
        if connection.and_then(start_of).is_none_or(Action::is_runnable) {
            let is_there = self.announcement.task != Task::Start || start.is_none_or(|start| !start.is_required());
            self.notify(rsc, node, is_there, true);
        }
    }

    /// Notifies an instance on a node before the task, after it, or both. Its recurring operations wait for the end.
    fn notify(&mut self, rsc: RscId, node: NodeIndex, before: bool, after: bool) {
        if let Some(round) = self.announcement.before.filter(|_| before) {
            self.create_notification(rsc, node, round);
        }
        if !after {
            return;
        }
        let round = self.announcement.after;
        if let Some(notification) = self.create_notification(rsc, node, round) {
            self.draft[notification].priority = INFINITY;
        }
        for action in self.draft.actions.newest_first_of(rsc) {
            if self.draft[action].key.interval() > 0 && self.draft[action].task != Task::Cancel {
                self.draft.link(round.end, action, OrderFlags::OPTIONAL);
            }
        }
    }

    /// Creates a notification in a round. Returns `None` if the round cannot begin, or if the node is offline.
    fn create_notification(&mut self, rsc: RscId, node: NodeIndex, round: Round) -> Option<ActionId> {
        let begin = &self.draft[round.begin];
        if !self.draft.status[node].online || !begin.is_runnable() {
            return None;
        }
        let (is_optional, inherited) = (!begin.is_required(), begin.meta.clone());
        let key = Key::Notification(round.time, self.announcement.task.clone());
        let notification = self.draft.ensure_action(rsc, key, &Task::Notify, Some(node), is_optional);
        inherited.into_iter().for_each(|(name, value)| self.draft[notification].add_meta(name, value));
        self.pass_variables(notification);
        self.draft.link(round.begin, notification, OrderFlags::OPTIONAL);
        self.draft.link(notification, round.end, OrderFlags::OPTIONAL);
        Some(notification)
    }
}
