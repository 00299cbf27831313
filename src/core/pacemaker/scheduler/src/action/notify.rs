//! Notifications: the agents of a clone's instances run before and after actions on other instances.

use super::{Action, ActionFlags, ActionId, Key};
use crate::{OrderFlags, Plan};
use core_status::{NodeId, Role, RscFlags, RscId, Task};
use core_values::INFINITY;

/// The pseudo-actions of a clone around the notifications of its instances about a task.
#[derive(Clone, Debug)]
pub(crate) struct Notification {
    task: Task,
    /// The begin and the end of notifications before the task.
    pre: Option<[ActionId; 2]>,
    /// The begin and the end of notifications after the task.
    post: Option<[ActionId; 2]>,
}

/// An instance, and where it is or will be.
type Entry = (RscId, Option<NodeId>);

/// The roles of a clone's instances, and the actions on them (`notify_data_t`).
#[derive(Default)]
struct NotifyData {
    starts: Vec<Entry>,
    stops: Vec<Entry>,
    promotes: Vec<Entry>,
    demotes: Vec<Entry>,
    active: Vec<Entry>,
    unpromoted: Vec<Entry>,
    promoted: Vec<Entry>,
    inactive: Vec<Entry>,
    /// Names and values of the agents' variables.
    variables: Vec<(&'static str, String)>,
}

/// Returns the index of a task's notification in [`crate::plan::RscPlan::notifications`].
fn notification_index(task: &Task) -> usize {
    match task {
        Task::Start => 0,
        Task::Stop => 1,
        Task::Promote => 2,
        _ => 3,
    }
}

/// Joins names for a variable. A variable without names is a space.
fn join_names(words: &[&str]) -> String {
    if words.is_empty() { " ".to_owned() } else { words.join(" ") }
}

impl NotifyData {
    /// Returns whether an action with this task is planned for an instance. Stops always count.
    fn has_action(&self, task: &Task) -> bool {
        match task {
            Task::Start => !self.starts.is_empty(),
            Task::Promote => !self.promotes.is_empty(),
            Task::Demote => !self.demotes.is_empty(),
            _ => true,
        }
    }

    /// Adds the agents' variables to an action.
    fn add_variables_to(&self, action: &mut Action) {
        for (name, value) in &self.variables {
            action.add_meta(*name, value.clone());
        }
    }
}

impl Plan {
    /// Creates the pseudo-actions around a clone's notifications about a task (`pe__clone_notif_pseudo_ops()`). `begin`
    /// and `end` are the clone's pseudo-actions around the task. Does nothing if they exist, or for anything but a
    /// clone with `notify`.
    pub(super) fn add_notification_pseudo_actions(
        &mut self,
        clone: RscId,
        task: &Task,
        begin: ActionId,
        end: ActionId,
    ) {
        if !self.status[clone].is_clone() || self.rsc(clone).notifications[notification_index(task)].is_some() {
            return;
        }
        let Some(notification) = self.create_notification(clone, task, Some(begin), end) else { return };
        self.rsc_mut(clone).notifications[notification_index(task)] = Some(notification);
        let last = |plan: &Plan, task: Task| {
            plan.rsc(clone).notifications[notification_index(&task)].as_ref()?.post.map(|post| post[1])
        };
        let first = |plan: &Plan, task: Task| {
            plan.rsc(clone).notifications[notification_index(&task)].as_ref()?.pre.map(|pre| pre[0])
        };
        let orders: &[(Task, Task)] = match task {
            Task::Stop => &[(Task::Stop, Task::Start)],
            Task::Demote => &[
                (Task::Stop, Task::Promote),
                (Task::Start, Task::Promote),
                (Task::Demote, Task::Promote),
                (Task::Demote, Task::Start),
                (Task::Demote, Task::Stop),
            ],
            _ => &[],
        };
        for (earlier, later) in orders {
            if let (Some(last), Some(first)) = (last(self, earlier.clone()), first(self, later.clone())) {
                self.link(last, first, OrderFlags::OPTIONAL);
            }
        }
    }

    /// Creates the pseudo-actions around notifications about a task. Without `begin`, there are only notifications after the
    /// task. Returns `None` if notifications are disabled.
    fn create_notification(
        &mut self,
        rsc: RscId,
        task: &Task,
        begin: Option<ActionId>,
        end: ActionId,
    ) -> Option<Notification> {
        if !self.status[rsc].is(RscFlags::NOTIFY) {
            return None;
        }
        let pre = begin.map(|begin| {
            let pre = [(Task::Notify, "pre"), (Task::Notified, "confirmed-pre")]
                .map(|(kind, when)| self.create_notify_pseudo_action(rsc, begin, kind, when, "pre", task));
            self.link(pre[0], pre[1], OrderFlags::OPTIONAL);
            self.link(pre[1], begin, OrderFlags::OPTIONAL);
            pre
        });
        let post = [(Task::Notify, "post"), (Task::Notified, "confirmed-post")]
            .map(|(kind, when)| self.create_notify_pseudo_action(rsc, end, kind, when, "post", task));
        let is_runnable = self[end].is(ActionFlags::RUNNABLE);
        for action in post {
            self[action].priority = INFINITY;
            self[action].flags.set(ActionFlags::RUNNABLE, is_runnable);
        }
        self.link(end, post[0], OrderFlags::IMPLIES_THEN);
        self.link(post[0], post[1], OrderFlags::IMPLIES_THEN);
        if let Some(pre) = pre {
            self.link(pre[1], post[0], OrderFlags::OPTIONAL);
        }
        Some(Notification { task: task.clone(), pre, post: Some(post) })
    }

    /// Creates a pseudo-action around notifications. `about` is the clone's pseudo-action that they precede or follow.
    fn create_notify_pseudo_action(
        &mut self,
        rsc: RscId,
        about: ActionId,
        kind: Task,
        when: &'static str,
        time: &str,
        task: &Task,
    ) -> ActionId {
        let about_task = self[about].task.clone();
        let is_optional = self[about].is(ActionFlags::OPTIONAL);
        let id = self.ensure_action(rsc, Key::Notification(when, about_task.clone()), &kind, None, is_optional);
        let action = &mut self[id];
        action.flags |= ActionFlags::PSEUDO | ActionFlags::RUNNABLE;
        action.add_meta("notify_key_type", when);
        action.add_meta("notify_key_operation", about_task.name());
        action.add_meta("notify_type", time);
        action.add_meta("notify_operation", task.name());
        id
    }

    /// Creates the notifications of a clone's instances (`pe__create_notifications()`). The flags of all actions must be final.
    pub(crate) fn create_notifications(&mut self, clone: RscId) {
        for task in [Task::Start, Task::Stop, Task::Promote, Task::Demote] {
            let Some(notification) = self.rsc_mut(clone).notifications[notification_index(&task)].take() else {
                continue;
            };
            let mut data = self.collect_notify_data(clone, true);
            self.set_notify_variables(clone, &mut data);
            let is_needed = match task {
                Task::Stop => data.stops.iter().any(|(_, node)| node.is_some()),
                _ => data.has_action(&task),
            };
            if is_needed {
                for action in [notification.pre, notification.post].into_iter().flatten().flatten() {
                    self[action].flags.remove(ActionFlags::OPTIONAL);
                }
            }
            self.notify_instances(clone, &notification, &data);
        }
    }

    /// Creates the post-stop notifications for the clone of `rsc`, whose `stop` is implied by `fence`
    /// (`pe__order_notifs_after_fencing()`).
    pub(super) fn notify_after_fencing(&mut self, stop: ActionId, rsc: RscId, fence: ActionId) {
        let Some(notification) = self.create_notification(rsc, &Task::Stop, None, fence) else { return };
        let mut data = self.collect_notify_data(rsc, false);
        let node = self[stop].node.map_or_else(String::new, |node| self.status[node].name.clone());
        data.variables = vec![("notify_stop_resource", self.status[rsc].id.clone()), ("notify_stop_uname", node)];
        self.notify_instances(self.status.top_level(rsc), &notification, &data);
    }

    /// Lists instances by their roles, and `with_actions` also by the actions on them (`collect_resource_data()`).
    fn collect_notify_data(&self, outer: RscId, with_actions: bool) -> NotifyData {
        let mut data = NotifyData::default();
        for rsc in self.status.primitives(outer) {
            let resource = &self.status[rsc];
            let entry = (rsc, resource.running_on.first().copied());
            match resource.role {
                Role::Stopped => data.inactive.push(entry),
                Role::Started => {}
                Role::Unpromoted => data.unpromoted.push(entry),
                Role::Promoted => data.promoted.push(entry),
                Role::Unknown => continue,
            }
            if resource.role >= Role::Started {
                data.active.push(entry);
            }
            for action in self.rsc(rsc).actions.iter().filter(|_| with_actions) {
                let action = &self[*action];
                let Some(node) = action.node.filter(|_| !action.is(ActionFlags::OPTIONAL)) else { continue };
                let is_implied = action.task == Task::Stop && self.status[node].unclean;
                if !is_implied && !action.is(ActionFlags::RUNNABLE) {
                    continue;
                }
                let entry = (rsc, Some(node));
                match action.task {
                    Task::Start => data.starts.push(entry),
                    Task::Stop => data.stops.push(entry),
                    Task::Promote => data.promotes.push(entry),
                    Task::Demote => data.demotes.push(entry),
                    _ => {}
                }
            }
        }
        data
    }

    /// Fills `data.variables` with the `notify_*` lists of instances and nodes that agents receive
    /// (`add_notif_keys()`).
    fn set_notify_variables(&self, clone: RscId, data: &mut NotifyData) {
        let mut variables = Vec::new();
        for (resources, nodes, entries) in [
            ("notify_stop_resource", "notify_stop_uname", &data.stops),
            ("notify_start_resource", "notify_start_uname", &data.starts),
            ("notify_demote_resource", "notify_demote_uname", &data.demotes),
            ("notify_promote_resource", "notify_promote_uname", &data.promotes),
            ("notify_active_resource", "notify_active_uname", &data.active),
            ("notify_unpromoted_resource", "notify_unpromoted_uname", &data.unpromoted),
            ("notify_slave_resource", "notify_slave_uname", &data.unpromoted),
            ("notify_promoted_resource", "notify_promoted_uname", &data.promoted),
            ("notify_master_resource", "notify_master_uname", &data.promoted),
            ("notify_inactive_resource", "", &data.inactive),
        ] {
            let names = self.names_of(entries, !nodes.is_empty());
            variables.push((resources, join_names(&names.iter().map(|(rsc, _)| *rsc).collect::<Vec<_>>())));
            if !nodes.is_empty() {
                variables.push((nodes, join_names(&names.iter().map(|(_, node)| *node).collect::<Vec<_>>())));
            }
        }
        let name = |node: NodeId| self.status[node].name.as_str();
        let available: Vec<&str> = self.allowed_nodes(clone).into_iter().map(name).collect();
        variables.push(("notify_available_uname", join_names(&available)));
        variables.push(("notify_all_uname", join_names(&self.status.nodes().map(name).collect::<Vec<_>>())));
        if self.status.meta(clone, "container-attribute-target") == Some("host") {
            let host = |node: NodeId| {
                let container = self.status.guest_container(node);
                container.and_then(|container| self.status.current_node(container)).unwrap_or(node)
            };
            variables.push((
                "notify_all_hosts",
                join_names(&self.status.nodes().map(|node| name(host(node))).collect::<Vec<_>>()),
            ));
        }
        data.variables = variables;
    }

    /// Returns the names of instances and their nodes, each instance once (`notify_entries_to_strings()`).
    fn names_of(&self, entries: &[Entry], with_nodes: bool) -> Vec<(&str, &str)> {
        let mut entries = entries.to_vec();
        let id = |node: Option<NodeId>| node.map(|node| self.status[node].id.as_str());
        entries.sort_by_key(|(rsc, node)| (self.status[*rsc].id.as_str(), node.is_none(), id(*node)));
        entries.retain(|(_, node)| node.is_some() || !with_nodes);
        entries.dedup_by_key(|(rsc, _)| *rsc);
        let name = |node: Option<NodeId>| node.map_or("", |node| self.status[node].name.as_str());
        entries.into_iter().map(|(rsc, node)| (self.status[rsc].id.as_str(), name(node))).collect()
    }

    /// Creates the notify actions of all primitives in `outer` (`create_notify_actions()`). Also adds the `notify_*`
    /// variables to their required starts, stops and role changes.
    fn notify_instances(&mut self, outer: RscId, notification: &Notification, data: &NotifyData) {
        // each instance gets a list of all
        let length: usize = data.variables.iter().map(|(_, value)| value.len()).sum();
        for rsc in self.status.primitives(outer) {
            if !self.status.count_steps(rsc, 100 + 10 * length) {
                return;
            }
            for action in self.rsc(rsc).actions.clone() {
                let action = &mut self[action];
                let is_notified = matches!(action.task, Task::Start | Task::Stop | Task::Promote | Task::Demote);
                if is_notified && !action.is(ActionFlags::OPTIONAL) && action.node.is_some() {
                    data.add_variables_to(action);
                }
            }
            if !data.has_action(&notification.task) {
                continue;
            }
            match notification.task {
                Task::Stop | Task::Demote => self.notify_where_active(rsc, notification, data),
                _ => self.notify_where_assigned(rsc, notification, data),
            }
        }
    }

    /// Notifies an instance about stops and demotions, on the nodes where it is active.
    fn notify_where_active(&mut self, rsc: RscId, notification: &Notification, data: &NotifyData) {
        if self.status[rsc].role == Role::Stopped {
            return;
        }
        let stop = self.find_newest_action(rsc, &Task::Stop, None);
        let is = |plan: &Plan, flag| stop.is_some_and(|stop| plan[stop].is(flag));
        for node in self.status[rsc].running_on.clone() {
            let state = &self.status[node];
            if is(self, ActionFlags::PSEUDO) && (state.unclean || state.requires_reset) {
                continue;
            }
            self.create_notify_action(rsc, node, notification.pre, data);
            if notification.task == Task::Demote || stop.is_none() || is(self, ActionFlags::OPTIONAL) {
                self.notify_after_task(rsc, node, notification, data);
            }
        }
    }

    /// Notifies an instance about starts and promotions, on the node where it will be active.
    fn notify_where_assigned(&mut self, rsc: RscId, notification: &Notification, data: &NotifyData) {
        if self.status[rsc].next_role == Role::Stopped {
            return;
        }
        let start = self.find_newest_action(rsc, &Task::Start, None);
        let connection = start.and_then(|start| self.status[self[start].node?].connection);
        let connect = connection.and_then(|connection| self.find_newest_action(connection, &Task::Start, None));
        let Some(node) = self.status[rsc].assigned else { return };
        if connect.is_some_and(|connect| !self[connect].is(ActionFlags::RUNNABLE)) {
            return;
        }
        let is_active = start.is_none_or(|start| self[start].is(ActionFlags::OPTIONAL));
        if notification.task != Task::Start || is_active {
            self.create_notify_action(rsc, node, notification.pre, data);
        }
        self.notify_after_task(rsc, node, notification, data);
    }

    /// Notifies an instance after the task, and orders its recurring operations after that (`new_post_notify_action()`).
    fn notify_after_task(&mut self, rsc: RscId, node: NodeId, notification: &Notification, data: &NotifyData) {
        if let Some(notify) = self.create_notify_action(rsc, node, notification.post, data) {
            self[notify].priority = INFINITY;
        }
        let Some([_, done]) = notification.post else { return };
        for action in self.rsc(rsc).actions.clone().into_iter().rev() {
            if self[action].key.interval() > 0 && self[action].task != Task::Cancel {
                self.link(done, action, OrderFlags::OPTIONAL);
            }
        }
    }

    /// Creates a notify action for an instance between the two pseudo-actions in `around` (`new_notify_action()`).
    /// Returns `None` without them, if the first is unrunnable, or if the node is offline.
    fn create_notify_action(
        &mut self,
        rsc: RscId,
        node: NodeId,
        around: Option<[ActionId; 2]>,
        data: &NotifyData,
    ) -> Option<ActionId> {
        let [begin, end] = around?;
        if !self.status[node].online || !self[begin].is(ActionFlags::RUNNABLE) {
            return None;
        }
        let when = if self[begin].meta("notify_type") == Some("pre") { "pre" } else { "post" };
        let about = Task::of(self[begin].meta("notify_operation")?);
        let is_optional = self[begin].is(ActionFlags::OPTIONAL);
        let variables = self[begin].meta.clone();
        let notify = self.ensure_action(rsc, Key::Notification(when, about), &Task::Notify, Some(node), is_optional);
        for (name, value) in variables {
            self[notify].add_meta(name, value);
        }
        data.add_variables_to(&mut self[notify]);
        self.link(begin, notify, OrderFlags::OPTIONAL);
        self.link(notify, end, OrderFlags::OPTIONAL);
        Some(notify)
    }
}
