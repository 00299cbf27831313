//! Compares the operations in the history with the configuration, and repeats what changed.

use crate::{ActionFlags, ActionId, Key, Kinds, Plan, Reason};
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
struct Namesake {
    rsc: RscId,
    definition: DefinitionId,
    /// The only node on which its history matters while its agent is unchanged, if there is exactly one.
    only_node: Option<NodeId>,
}

impl Plan {
    /// Schedules what changed definitions require (`pcmk__handle_rsc_config_changes()`).
    pub(crate) fn apply_changed_definitions(&mut self) {
        let input = self.status.input.clone();
        // most nodes have a history of the same resources
        let mut known_names: FxHashMap<&str, Vec<Namesake>> = FxHashMap::default();
        let has_history = |node: &NodeId| self.status[*node].maintenance || self.is_usable(*node);
        for node in self.status.nodes().filter(has_history).collect::<Vec<_>>() {
            for element in self.status.recorded_resources(node) {
                if input.cib.elements(element).next().is_none() {
                    continue;
                }
                let Some(id) = input.cib.id(element) else { continue };
                let found = known_names.entry(id).or_insert_with(|| self.namesakes(id));
                // instances of a clone share their definition
                let mut known = None;
                for &Namesake { rsc, definition, only_node } in &*found {
                    if !self.status.spend(rsc, 50) {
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

    /// Returns the primitives that a name in the history stands for.
    fn namesakes(&self, name: &str) -> Vec<Namesake> {
        let namesake = |rsc: RscId| {
            let resource = &self.status[rsc];
            let only_node = match resource.running_on[..] {
                [node] if !resource.is(RscFlags::ORPHAN) => Some(node),
                _ => None,
            };
            resource.is_primitive().then_some(Namesake { rsc, definition: resource.definition, only_node })
        };
        self.status.find_resources(name).into_iter().filter_map(namesake).collect()
    }

    /// Checks a resource's history on a node (`process_rsc_history()`). A resource whose agent changed stops
    /// (`pcmk__rsc_agent_changed()`).
    fn check_history(&mut self, rsc: RscId, node: NodeId, element: Element, has_agent_changed: bool) {
        if self.status[rsc].is(RscFlags::ORPHAN) {
            if !self.status[self.status.top(rsc)].is_anonymous_clone() {
                self.clean_up(rsc, node, false);
            }
            return;
        }
        let is_active = self.status[rsc].running_on.contains(&node);
        if has_agent_changed {
            self.unfence(Some(rsc), Some(node), "Device definition changed");
            if is_active {
                self.operation(rsc, Task::Stop, Some(node), false);
                self.status[rsc].flags |= RscFlags::START_PENDING;
            }
            self.clean_up(rsc, node, false);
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
                self.cancel(rsc, &entry, node);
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

    /// Makes the comparisons that had to wait until all nodes were chosen.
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

    /// Repeats an operation if its definition changed. A changed resource gets a new chance.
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

    /// Compares an operation with the configuration (`pcmk__check_action_config()`). Returns whether something must be done.
    fn check_operation(&mut self, rsc: RscId, entry: &HistoryEntry, node: NodeId) -> bool {
        let input = self.status.input.clone();
        let interval = entry.interval;
        if interval > 0 && self.status.find_operation(rsc, entry.task.name(), interval, false).is_none() {
            if self.status.options.cancel_orphan_operations {
                self.cancel(rsc, entry, node);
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
            && field("op-secure-digest") == Some(&*digests.public);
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
                self.unfence(Some(rsc), Some(node), "Device parameters changed (reschedule)");
                let operation = self.action(rsc, Key::Operation(task.clone(), interval), &task, Some(node), true);
                self[operation].flags |= ActionFlags::RESCHEDULE;
            }
            Change::Any | Change::Unknown if field("op-restart-digest").is_some() => {
                self.unfence(Some(rsc), Some(node), "Device parameters changed (reload)");
                self.reload(rsc, node);
            }
            _ => {
                let operation = self.action(rsc, Key::Operation(task.clone(), interval), &task, None, false);
                self[operation].set_reason(Some(Reason::Text(DEFINITION_CHANGE.into())), true);
                self.unfence(Some(rsc), Some(node), "Device parameters changed");
            }
        }
        true
    }

    /// Makes an agent use changed parameters without a restart (`schedule_reload()`).
    fn reload(&mut self, rsc: RscId, node: NodeId) {
        let resource = &self.status[rsc];
        if !resource.is(RscFlags::MANAGED) || resource.is(RscFlags::FAILED) {
            return;
        }
        if resource.is(RscFlags::START_PENDING) {
            self.operation(rsc, Task::Stop, Some(node), false);
            return;
        }
        self.status[rsc].flags |= RscFlags::RELOAD;
        let reload = self.operation(rsc, Task::ReloadAgent, Some(node), false);
        self[reload].set_reason(Some(Reason::Text(DEFINITION_CHANGE.into())), false);
        let kinds = Kinds::OPTIONAL | Kinds::THEN_CANCELS_FIRST;
        self.order_before(reload, rsc, &Task::Stop, kinds);
        self.order_before(reload, rsc, &Task::Demote, kinds);
    }

    /// Cancels a recurring operation that should not run any more (`pcmk__schedule_cancel()`).
    fn cancel(&mut self, rsc: RscId, entry: &HistoryEntry, node: NodeId) {
        let call = self.status.input.cib.attribute(entry.element, "call-id").map(str::to_owned);
        let cancel = self.cancel_action(rsc, &entry.task, entry.interval, node);
        if let Some(call) = call {
            self[cancel].add_meta("call-id", call);
        }
        self.order_after(rsc, &Task::Stop, cancel, Kinds::OPTIONAL);
    }

    /// Creates the cancellation of a recurring operation (`pcmk__new_cancel_action()`). It replaces the operation.
    pub(crate) fn cancel_action(&mut self, rsc: RscId, task: &Task, interval: u32, node: NodeId) -> ActionId {
        let cancel = self.action(rsc, Key::Operation(task.clone(), interval), &Task::Cancel, Some(node), false);
        let action = &mut self[cancel];
        action.task = Task::Cancel;
        action.cancelled = Some(task.clone());
        action.set_meta("operation", task.name());
        cancel
    }

    /// Removes a resource from a node's executor after it stopped (`pcmk__schedule_cleanup()`).
    pub(crate) fn clean_up(&mut self, rsc: RscId, node: NodeId, is_optional: bool) {
        let state = &self.status[node];
        if self.status[rsc].is(RscFlags::FAILED) || state.unclean || !state.online {
            return;
        }
        self.status.note(Level::Notice, "pcmk__schedule_cleanup", |status| {
            format!("Scheduling clean-up of {} on {}", status[rsc].id, status[node].name)
        });
        let kinds = if is_optional { Kinds::IMPLIES_THEN } else { Kinds::OPTIONAL };
        self.operation(rsc, Task::Delete, Some(node), is_optional);
        self.order_tasks(rsc, &Task::Stop, rsc, &Task::Delete, kinds);
        self.order_tasks(rsc, &Task::Delete, rsc, &Task::Start, kinds);
    }
}
