//! Compares the operations in the history with the configuration, and repeats what changed.

use super::{
    cleanup::{cancel, delete_from_executor, reset_fail_count},
    fence::unfence_for_device,
};
use crate::{ActionFlags, Draft, Key, OrderFlags, Reason};
use core_agents::ocf;
use core_cib_model::{status::names, values::format_millis_with};
use core_status::{
    DeferredCheck, DefinitionId, Difference, Digests, Failures, History, HistoryEntry, NodeIndex, PARAMETER_CHANGE,
    RscFlags, RscId, Status, Task,
};
use core_types::{Change, Level};
use core_xml::Element;
use rustc_hash::FxHashMap;

/// Why an operation is repeated.
pub(crate) const DEFINITION_CHANGE: &str = "resource definition change";

/// A primitive that a name in the history stands for. A name can have many, and each is visited for each node.
struct HistoryMatch {
    rsc: RscId,
    definition: DefinitionId,
    /// The only node on which its history matters while its agent is unchanged, if there is exactly one.
    only_node: Option<NodeIndex>,
}

/// What brings a recorded operation in line with the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Remedy {
    /// Nothing is needed.
    Unchanged,
    /// Only private parameters differ, which the input does not have.
    Unverifiable,
    /// The recurring operation is no longer configured.
    Cancel,
    /// The recurring operation starts again with its new parameters.
    Reschedule,
    /// The agent can apply the new parameters to the running resource.
    Reload,
    /// The operation runs again, which for a start is a restart.
    Repeat,
}

/// Compares the history of each node with the configuration, and schedules restarts, reloads and cancellations. Skips nodes
/// that cannot run resources, unless they are in maintenance.
pub(crate) fn repeat_changed_operations(draft: &mut Draft) {
    let input = draft.status.input.clone();
    // most nodes have a history of the same resources
    let mut known_names: FxHashMap<&str, Vec<HistoryMatch>> = FxHashMap::default();
    let mut nodes = draft.status.nodes.to_vec();
    nodes.retain(|node| draft.status[*node].maintenance || draft.status[*node].is_usable());
    for node in nodes {
        for element in input.recorded_resources(&draft.status[node].name) {
            let Some(id) = input.cib.id(element).filter(|_| input.cib.elements(element).next().is_some()) else {
                continue;
            };
            // instances of a clone share their definition
            let mut known = None;
            for found in known_names.entry(id).or_insert_with(|| primitives_named(&draft.status, id)) {
                if !draft.status.count_steps(found.rsc, 50) {
                    return;
                }
                let has_other_agent = match known {
                    Some((checked, differs)) if checked == found.definition => differs,
                    _ => agent_changes(&draft.status, found.rsc, element).next().is_some(),
                };
                known = Some((found.definition, has_other_agent));
                if has_other_agent || found.only_node.is_none_or(|only| only == node) {
                    Recorded { draft, rsc: found.rsc, node }.check_history(element, has_other_agent);
                }
            }
        }
    }
}

/// Compares the parameters that could not be compared before resources were assigned to nodes. Repeats changed operations,
/// and resets the fail counts of changed resources.
pub(super) fn apply_deferred_checks(draft: &mut Draft) {
    for DeferredCheck { rsc, node, entry, is_failure } in draft.status.demands.take_deferred().into_iter().rev() {
        if !is_failure {
            Recorded { draft, rsc, node }.check_operation(&entry);
            continue;
        }

        let digests = Digests::compare(&mut draft.status, rsc, &entry, node);
        if matches!(digests.change, Difference::Restart | Difference::Any) {
            digests.note_change(&mut draft.status, rsc, &entry, node);
            reset_fail_count(draft, rsc, node, PARAMETER_CHANGE);
        }
    }
}

/// Returns the primitives that a name in the history stands for, such as all instances of an anonymous clone, the last first.
fn primitives_named(status: &Status, name: &str) -> Vec<HistoryMatch> {
    let history_match = |rsc: RscId| {
        let resource = &status[rsc];
        let only_node = match resource.running_on[..] {
            [node] if !resource.is(RscFlags::ORPHAN) => Some(node),
            _ => None,
        };
        resource.is_primitive().then_some(HistoryMatch { rsc, definition: resource.definition, only_node })
    };
    status.resources.find_all(name).into_iter().rev().filter_map(history_match).collect()
}

/// Returns the parts of an agent's name that differ from the history's, each with its recorded and its configured value.
fn agent_changes(status: &Status, rsc: RscId, element: Element) -> impl Iterator<Item = (&'static str, &str, &str)> {
    let definition = status.resources.definition(rsc);
    let fields = [("type", &definition.agent), ("class", &definition.class), ("provider", &definition.provider)];
    fields.into_iter().filter_map(move |(name, value)| {
        let (old, new) = (status.input.cib.attribute(element, name), value.as_deref());
        (old != new).then(|| (name, old.unwrap_or_default(), new.unwrap_or_default()))
    })
}

/// A resource that has a history on a node.
struct Recorded<'a> {
    draft: &'a mut Draft,
    rsc: RscId,
    node: NodeIndex,
}

impl Recorded<'_> {
    /// Compares the history with the definition. Cleans up orphans, and stops a resource whose agent changed. Cancels
    /// recurring operations in maintenance.
    fn check_history(&mut self, element: Element, has_other_agent: bool) {
        let (rsc, node, status) = (self.rsc, self.node, &self.draft.status);
        if status[rsc].is(RscFlags::ORPHAN) {
            if !status[status.resources.top_level(rsc)].is_anonymous_clone() {
                delete_from_executor(self.draft, rsc, node, false);
            }
            return;
        }
        let is_active = status[rsc].running_on.contains(&node);
        let is_in_maintenance = status[rsc].is(RscFlags::MAINTENANCE) || status[node].maintenance;
        let history = is_active.then(|| History::read(&status.input, element)).filter(|history| !history.is_stopped());
        if has_other_agent {
            unfence_for_device(self.draft, rsc, node, "Device definition changed");
            if is_active {
                self.note_other_agent(element);
                self.draft.ensure_operation(rsc, Task::Stop, Some(node), false);
                self.draft.status[rsc].flags |= RscFlags::START_PENDING;
            }
            delete_from_executor(self.draft, rsc, node, false);
        }
        let Some(history) = history else { return };
        for entry in history.entries.into_iter().skip(history.start.unwrap_or(0)) {
            let is_recurring = entry.interval > 0;
            if is_recurring && is_in_maintenance {
                self.cancel(&entry, "maintenance mode");
            } else if !is_recurring && !shows_start_parameters(&entry) {
                // it says nothing about the running resource
            } else if self.draft.status.needs_host_name(rsc) {
                // its parameters depend on where the container will run
                self.draft.status.demands.defer(DeferredCheck { rsc, node, entry, is_failure: false });
            } else {
                self.check_operation(&entry);
            }
        }
    }

    fn note_other_agent(&mut self, element: Element) {
        let changes = agent_changes(&self.draft.status, self.rsc, element);
        let changes: Vec<String> =
            changes.map(|(name, old, new)| format!("{name} changed from '{old}' to '{new}'")).collect();
        for change in changes {
            self.draft.status.note(Level::Notice, "pcmk__rsc_agent_changed", |status| {
                format!("Forcing restart of {} on {} because {change}", status[self.rsc].id, status[self.node].name)
            });
        }
    }

    /// Compares an operation of the active resource with the configuration. If it changed, schedules the remedy and resets the
    /// resource's fail count on the node.
    fn check_operation(&mut self, entry: &HistoryEntry) {
        let (rsc, node) = (self.rsc, self.node);
        let task = if shows_start_parameters(entry) { Task::Start } else { entry.task.clone() };
        let key = Key::Operation(task.clone(), entry.interval);
        match self.choose_remedy(entry) {
            Remedy::Unchanged => return,
            Remedy::Unverifiable => {
                self.remark_on_private_change(entry, &task);
                return;
            }
            Remedy::Cancel if self.draft.status.options.cancel_orphan_operations => self.cancel(entry, "orphan"),
            Remedy::Cancel => {}
            Remedy::Reschedule => {
                unfence_for_device(self.draft, rsc, node, "Device parameters changed (reschedule)");
                let operation = self.draft.ensure_action(rsc, key, &task, Some(node), true);
                self.draft[operation].flags |= ActionFlags::RESCHEDULE;
            }
            Remedy::Reload => {
                unfence_for_device(self.draft, rsc, node, "Device parameters changed (reload)");
                self.reload();
            }
            Remedy::Repeat => {
                let operation = self.draft.ensure_action(rsc, key, &task, None, false);
                self.draft[operation].reason = Some(Reason::Text(DEFINITION_CHANGE.into()));
                unfence_for_device(self.draft, rsc, node, "Device parameters changed");
            }
        }
        if self.draft.status.fail_count(node, rsc, Failures::Effective, None).count != 0 {
            reset_fail_count(self.draft, rsc, node, "action definition changed");
        }
    }

    fn choose_remedy(&mut self, entry: &HistoryEntry) -> Remedy {
        let lacks_private = self.draft.settings().ignore_private_changes;
        let status = &mut self.draft.status;
        if entry.interval > 0 && status.operations(self.rsc).find(entry.task.name(), entry.interval, false).is_none() {
            return Remedy::Cancel;
        }
        let digests = Digests::compare(status, self.rsc, entry, self.node);
        if digests.change != Difference::None && repeats_start(status, self.rsc, entry, self.node) {
            return Remedy::Unchanged;
        }
        digests.note_change(status, self.rsc, entry, self.node);

        let recorded = |name| entry.view(&status.input.cib).text(name);
        match digests.change {
            Difference::None => Remedy::Unchanged,
            _ if lacks_private && recorded(names::OP_SECURE_DIGEST).is_some_and(|own| digests.public.matches(own)) => {
                Remedy::Unverifiable
            }
            Difference::Restart => Remedy::Repeat,
            _ if entry.interval > 0 => Remedy::Reschedule,
            _ if recorded(names::OP_RESTART_DIGEST).is_some() => Remedy::Reload,
            _ => Remedy::Repeat,
        }
    }

    fn remark_on_private_change(&mut self, entry: &HistoryEntry, task: &Task) {
        let status = &self.draft.status;
        let (id, node) = (&status[self.rsc].id, &status[self.node].name);
        let interval = format_millis_with(entry.interval.into(), status.has(Change::TimesHaveSingleUnits));
        let magic = entry.view(&status.input.cib).magic().unwrap_or("<null>");
        self.draft.add_remark(format!(
            "Only 'private' parameters to {interval}-interval {task} for {id} on {node} changed: {magic}"
        ));
    }

    /// Schedules `reload-agent`, which a stop or a demotion makes unnecessary. Does nothing for unmanaged or failed resources,
    /// and schedules a stop instead while a start is pending.
    fn reload(&mut self) {
        let (rsc, node, resource) = (self.rsc, Some(self.node), &self.draft.status[self.rsc]);
        if !resource.is(RscFlags::MANAGED) || resource.is(RscFlags::FAILED) {
            return;
        }
        if resource.is(RscFlags::START_PENDING) {
            self.draft.ensure_operation(rsc, Task::Stop, node, false);
            return;
        }
        let reload = self.draft.ensure_operation(rsc, Task::ReloadAgent, node, false);
        self.draft[reload].add_reason(DEFINITION_CHANGE);
        for task in [Task::Stop, Task::Demote] {
            self.draft.order(reload, (rsc, task), OrderFlags::OPTIONAL | OrderFlags::THEN_CANCELS_FIRST);
        }
    }

    /// Schedules the cancellation of a recorded recurring operation, after any stop of its resource. `reason` is for the log.
    fn cancel(&mut self, entry: &HistoryEntry, reason: &str) {
        self.draft.status.note(Level::Info, "pcmk__schedule_cancel", |status| {
            let (interval, id, node) = (
                format_millis_with(entry.interval.into(), status.has(Change::TimesHaveSingleUnits)),
                &status[self.rsc].id,
                &status[self.node].name,
            );
            format!("Recurring {interval}-interval {} for {id} will be stopped on {node}: {reason}", entry.task)
        });

        let action = cancel(self.draft, self.rsc, &entry.task, entry.interval, self.node);
        let is_wanted =
            self.draft.status.has(Change::ActionsOverrideMeta) || self.draft[action].meta(names::CALL_ID).is_none();
        if let Some(call) = entry.view(&self.draft.status.input.cib).text(names::CALL_ID).filter(|_| is_wanted) {
            self.draft.actions[action].set_meta(names::CALL_ID, call);
        }
        self.draft.order((self.rsc, Task::Stop), action, OrderFlags::OPTIONAL);
    }
}

/// Returns whether an operation has the parameters with which the resource was started.
fn shows_start_parameters(entry: &HistoryEntry) -> bool {
    entry.interval == 0 && matches!(entry.task, Task::Monitor | Task::Start | Task::Promote | Task::MigrateFrom)
}

/// Returns whether an entry is a probe with the configured parameters of a start or promotion. After a crash, Systole's controller probes with
/// those, and they differ from a probe's if either operation has parameters of its own.
fn repeats_start(status: &mut Status, rsc: RscId, entry: &HistoryEntry, node: NodeIndex) -> bool {
    if entry.task != Task::Monitor || entry.interval > 0 {
        return false;
    }

    let promotion = matches!(entry.code, ocf::PROMOTED | ocf::DEGRADED_PROMOTED).then_some(Task::Promote);
    [Task::Start, Task::MigrateFrom].into_iter().chain(promotion).any(|task| {
        Digests::compare(status, rsc, &HistoryEntry { task, ..entry.clone() }, node).change == Difference::None
    })
}
