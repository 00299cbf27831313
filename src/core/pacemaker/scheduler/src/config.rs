//! Compares the operations in the history with the configuration, and repeats what changed.

use crate::{ActionFlags, ActionId, Key, OrderFlags, Plan, Reason};
use core_status::{
    Change, DeferredCheck, DefinitionId, Failures, History, HistoryEntry, NodeId, PARAMETER_CHANGE, RscFlags, RscId,
    Task,
};
use core_types::Level;
use core_values::format_millis;
use core_xml::NodeId as Element;
use rustc_hash::FxHashMap;

/// Why an operation is repeated.
const DEFINITION_CHANGE: &str = "resource definition change";

/// A primitive that a name in the history stands for. A name can have many, and each is visited for each node.
struct HistoryMatch {
    rsc: RscId,
    definition: DefinitionId,
    /// The only node on which its history matters while its agent is unchanged, if there is exactly one.
    only_node: Option<NodeId>,
}

impl Plan {
    /// Compares the history of each node with the configuration, and schedules restarts, reloads and cancellations
    /// (`pcmk__handle_rsc_config_changes()`). Skips nodes that cannot run resources, unless they are in maintenance.
    pub(crate) fn apply_changed_definitions(&mut self) {
        let input = self.status.input.clone();
        // most nodes have a history of the same resources
        let mut known_names: FxHashMap<&str, Vec<HistoryMatch>> = FxHashMap::default();
        let has_history = |node: &NodeId| self.status[*node].maintenance || self.is_usable(*node);
        for node in self.status.nodes().filter(has_history).collect::<Vec<_>>() {
            for element in self.status.recorded_resources(node) {
                if input.cib.elements(element).next().is_none() {
                    continue;
                }
                let Some(id) = input.cib.id(element) else { continue };
                let found = known_names.entry(id).or_insert_with(|| self.primitives_with_history_name(id));
                // instances of a clone share their definition
                let mut known = None;
                for &HistoryMatch { rsc, definition, only_node } in &*found {
                    if !self.status.count_steps(rsc, 50) {
                        return;
                    }
                    let has_changed = match known {
                        Some((checked, has_changed)) if checked == definition => has_changed,
                        _ => self.has_agent_changed(rsc, element),
                    };
                    known = Some((definition, has_changed));
                    if has_changed || only_node.is_none_or(|only| only == node) {
                        self.check_history(rsc, node, element, has_changed);
                    }
                }
            }
        }
    }

    /// Returns the primitives that a name in the history stands for, such as all instances of an anonymous clone.
    fn primitives_with_history_name(&self, name: &str) -> Vec<HistoryMatch> {
        let history_match = |rsc: RscId| {
            let resource = &self.status[rsc];
            let only_node = match resource.running_on[..] {
                [node] if !resource.is(RscFlags::ORPHAN) => Some(node),
                _ => None,
            };
            resource.is_primitive().then_some(HistoryMatch { rsc, definition: resource.definition, only_node })
        };
        self.status.find_resources(name).into_iter().filter_map(history_match).collect()
    }

    /// Compares a resource's history on a node with its definition (`process_rsc_history()`). Cleans up orphans, and
    /// stops a resource whose agent changed (`pcmk__rsc_agent_changed()`). Cancels recurring operations in maintenance.
    fn check_history(&mut self, rsc: RscId, node: NodeId, element: Element, has_agent_changed: bool) {
        if self.status[rsc].is(RscFlags::ORPHAN) {
            if !self.status[self.status.top_level(rsc)].is_anonymous_clone() {
                self.schedule_cleanup(rsc, node, false);
            }
            return;
        }
        let is_active = self.status[rsc].running_on.contains(&node);
        if has_agent_changed {
            self.schedule_unfencing(Some(rsc), Some(node), "Device definition changed");
            if is_active {
                self.ensure_operation(rsc, Task::Stop, Some(node), false);
                self.status[rsc].flags |= RscFlags::START_PENDING;
            }
            self.schedule_cleanup(rsc, node, false);
        }
        if !is_active {
            return;
        }
        let history = History::read(&self.status.input, element);
        if history.is_stopped() {
            return;
        }
        for entry in history.entries.into_iter().skip(history.start.unwrap_or(0)) {
            let is_recurring = entry.interval > 0;
            if is_recurring && (self.status[rsc].is(RscFlags::MAINTENANCE) || self.status[node].maintenance) {
                self.schedule_cancel(rsc, &entry, node);
            } else if is_recurring
                || matches!(entry.task, Task::Monitor | Task::Start | Task::Promote | Task::MigrateFrom)
            {
                if self.status.needs_host_name(rsc) {
                    // its parameters depend on where the container will run
                    self.status.deferred_checks.push(DeferredCheck { rsc, node, entry, is_failure: false });
                } else {
                    self.check_active(rsc, &entry, node);
                }
            }
        }
    }

    /// Compares the parameters that could not be compared before resources were assigned to nodes. Repeats changed
    /// operations, and clears the fail counts of changed resources.
    pub(crate) fn apply_deferred_checks(&mut self) {
        for check in std::mem::take(&mut self.status.deferred_checks).into_iter().rev() {
            if !check.is_failure {
                self.check_active(check.rsc, &check.entry, check.node);
            } else if !matches!(
                self.status.compare_digests(check.rsc, &check.entry, check.node).change,
                Change::None | Change::Unknown
            ) {
                self.clear_fail_count(check.rsc, check.node, PARAMETER_CHANGE);
            }
        }
    }

    /// Compares an operation of an active resource with the configuration. If it changed, schedules what that requires
    /// and clears the resource's fail count on the node.
    fn check_active(&mut self, rsc: RscId, entry: &HistoryEntry, node: NodeId) {
        if self.check_operation(rsc, entry, node)
            && self.status.fail_count(node, rsc, Failures::Effective, None).count != 0
        {
            self.clear_fail_count(rsc, node, "action definition changed");
        }
    }

    /// Returns whether a history was recorded with another agent.
    fn has_agent_changed(&self, rsc: RscId, element: Element) -> bool {
        let cib = &self.status.input.cib;
        let definition = self.status.definition(rsc);
        let fields = [("type", &definition.agent), ("class", &definition.class), ("provider", &definition.provider)];
        fields.into_iter().any(|(name, value)| cib.attribute(element, name) != value.as_deref())
    }

    /// Compares a recorded operation with the configuration (`pcmk__check_action_config()`). Schedules a restart, a
    /// reload or a new monitor, or cancels a monitor that was removed. Returns whether the operation changed or was
    /// removed.
    fn check_operation(&mut self, rsc: RscId, entry: &HistoryEntry, node: NodeId) -> bool {
        let input = self.status.input.clone();
        let interval = entry.interval;
        if interval > 0 && self.status.find_operation(rsc, entry.task.name(), interval, false).is_none() {
            if self.status.options.cancel_orphan_operations {
                self.schedule_cancel(rsc, entry, node);
            }
            return true;
        }
        let task = match entry.task {
            Task::Monitor | Task::MigrateFrom | Task::Promote if interval == 0 => Task::Start,
            ref task => task.clone(),
        };
        let digests = self.status.compare_digests(rsc, entry, node);
        let field = |name| input.cib.attribute(entry.element, name);
        let is_private_change = self.settings.ignore_private_changes
            && digests.change != Change::None
            && field("op-secure-digest").is_some_and(|recorded| digests.public.matches(recorded));
        match digests.change {
            _ if is_private_change => {
                self.add_remark(|plan| {
                    let (id, node, interval) =
                        (&plan.status[rsc].id, &plan.status[node].name, format_millis(interval.into()));
                    let magic = field("transition-magic").unwrap_or("<null>");
                    format!(
                        "Only 'private' parameters to {interval}-interval {task} for {id} on {node} changed: {magic}"
                    )
                });
                return false;
            }
            Change::None => return false,
            Change::Any | Change::Unknown if interval > 0 => {
                self.schedule_unfencing(Some(rsc), Some(node), "Device parameters changed (reschedule)");
                let operation =
                    self.ensure_action(rsc, Key::Operation(task.clone(), interval), &task, Some(node), true);
                self[operation].flags |= ActionFlags::RESCHEDULE;
            }
            Change::Any | Change::Unknown if field("op-restart-digest").is_some() => {
                self.schedule_unfencing(Some(rsc), Some(node), "Device parameters changed (reload)");
                self.schedule_reload(rsc, node);
            }
            _ => {
                let operation = self.ensure_action(rsc, Key::Operation(task.clone(), interval), &task, None, false);
                self[operation].set_reason(Some(Reason::Text(DEFINITION_CHANGE.into())), true);
                self.schedule_unfencing(Some(rsc), Some(node), "Device parameters changed");
            }
        }
        true
    }

    /// Schedules `reload-agent` for changed parameters (`schedule_reload()`). Does nothing for unmanaged or failed
    /// resources, and schedules a stop instead while a start is pending.
    fn schedule_reload(&mut self, rsc: RscId, node: NodeId) {
        let resource = &self.status[rsc];
        if !resource.is(RscFlags::MANAGED) || resource.is(RscFlags::FAILED) {
            return;
        }
        if resource.is(RscFlags::START_PENDING) {
            self.ensure_operation(rsc, Task::Stop, Some(node), false);
            return;
        }
        self.status[rsc].flags |= RscFlags::RELOAD;
        let reload = self.ensure_operation(rsc, Task::ReloadAgent, Some(node), false);
        self[reload].set_reason(Some(Reason::Text(DEFINITION_CHANGE.into())), false);
        let kinds = OrderFlags::OPTIONAL | OrderFlags::THEN_CANCELS_FIRST;
        self.order_before(reload, rsc, &Task::Stop, kinds);
        self.order_before(reload, rsc, &Task::Demote, kinds);
    }

    /// Schedules the cancellation of a recurring operation from the history, after any stop of its resource
    /// (`pcmk__schedule_cancel()`).
    fn schedule_cancel(&mut self, rsc: RscId, entry: &HistoryEntry, node: NodeId) {
        let call = self.status.input.cib.attribute(entry.element, "call-id").map(str::to_owned);
        let cancel = self.ensure_cancel_action(rsc, &entry.task, entry.interval, node);
        if let Some(call) = call {
            self[cancel].add_meta("call-id", call);
        }
        self.order_after(rsc, &Task::Stop, cancel, OrderFlags::OPTIONAL);
    }

    /// Creates the cancellation of a recurring operation (`pcmk__new_cancel_action()`). It replaces the operation.
    pub(crate) fn ensure_cancel_action(&mut self, rsc: RscId, task: &Task, interval: u32, node: NodeId) -> ActionId {
        let cancel = self.ensure_action(rsc, Key::Operation(task.clone(), interval), &Task::Cancel, Some(node), false);
        let action = &mut self[cancel];
        action.task = Task::Cancel;
        action.cancelled = Some(task.clone());
        action.set_meta("operation", task.name());
        cancel
    }

    /// Schedules the removal of a resource from a node's executor, between its stop and its start
    /// (`pcmk__schedule_cleanup()`). Does nothing if the resource failed, or if the node is offline or unclean.
    pub(crate) fn schedule_cleanup(&mut self, rsc: RscId, node: NodeId, is_optional: bool) {
        let state = &self.status[node];
        if self.status[rsc].is(RscFlags::FAILED) || state.unclean || !state.online {
            return;
        }
        self.status.note(Level::Notice, "pcmk__schedule_cleanup", |status| {
            format!("Scheduling clean-up of {} on {}", status[rsc].id, status[node].name)
        });
        let kinds = if is_optional { OrderFlags::IMPLIES_THEN } else { OrderFlags::OPTIONAL };
        self.ensure_operation(rsc, Task::Delete, Some(node), is_optional);
        self.order_tasks(rsc, &Task::Stop, rsc, &Task::Delete, kinds);
        self.order_tasks(rsc, &Task::Delete, rsc, &Task::Start, kinds);
    }
}
