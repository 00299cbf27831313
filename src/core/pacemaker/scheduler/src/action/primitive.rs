//! Creates the actions that bring a primitive to its desired role and node.

use super::{ActionFlags, Key, Reason};
use crate::{OrderFlags, Plan};
use core_status::{NodeId, Recovery, Role, RscFlags, RscId, Task};
use core_types::Level;

/// A step from one role to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Start,
    Stop,
    Promote,
    Demote,
}

/// Returns the role after the next step from one role to another, and the step if one is needed.
fn next_step(from: Role, to: Role) -> (Role, Option<Step>) {
    match (from, to) {
        (Role::Unknown, Role::Unknown) => (Role::Unknown, None),
        (Role::Unknown, _) => (Role::Stopped, Some(Step::Stop)),
        (Role::Stopped, Role::Unknown | Role::Stopped) => (Role::Stopped, None),
        (Role::Stopped, Role::Started) => (Role::Started, Some(Step::Start)),
        (Role::Stopped, _) => (Role::Unpromoted, Some(Step::Start)),
        (Role::Started | Role::Unpromoted, Role::Promoted) => (Role::Promoted, Some(Step::Promote)),
        (Role::Started, Role::Started | Role::Unpromoted) | (Role::Unpromoted, Role::Unpromoted) => (to, None),
        (Role::Started | Role::Unpromoted, _) => (Role::Stopped, Some(Step::Stop)),
        (Role::Promoted, Role::Promoted) => (Role::Promoted, None),
        (Role::Promoted, Role::Unknown) => (Role::Stopped, Some(Step::Demote)),
        (Role::Promoted, _) => (Role::Unpromoted, Some(Step::Demote)),
    }
}

impl Plan {
    /// Reports as an error that a resource may be active on several nodes, and what its `multiple-active` policy does.
    fn report_multiply_active(&mut self, rsc: RscId, nodes: usize) {
        let reaction = match self.status[rsc].recovery {
            Recovery::StopStart => "attempting recovery",
            Recovery::StopOnly => "shutting it down",
            Recovery::Block => "waiting for an administrator",
            Recovery::StopUnexpected => "stopping unexpected instances",
        };
        let class = self.status.definition(rsc).class.as_deref().unwrap_or("Untyped");
        let id = &self.status[rsc].id;
        let text = format!("{class} resource {id} might be active on {nodes} nodes ({reaction})");
        self.status.report(Level::Error, "pcmk__primitive_create_actions", text);
        self.status.note(Level::Notice, "pcmk__primitive_create_actions", |_| {
            "See https://wiki.clusterlabs.org/wiki/FAQ#Resource_is_Too_Active for more information".to_owned()
        });
    }

    /// Creates all actions that bring an assigned primitive to its next role and node
    /// (`pcmk__primitive_create_actions()`). This includes recovery, recurring operations and live migration.
    pub(super) fn create_primitive_actions(&mut self, rsc: RscId) {
        let assigned = self.status[rsc].assigned;
        if self.status[rsc].next_role == Role::Unknown {
            self.status[rsc].next_role = if assigned.is_some() { Role::Started } else { Role::Stopped };
        }
        let active = self.status.summarize_active(rsc);
        for source in self.status[rsc].dangling_migrations.clone() {
            self.abort_dangling_migration(rsc, source);
        }
        let is_moving = active.node.is_some()
            && assigned.is_some()
            && active.node != assigned
            && self.status[rsc].next_role >= Role::Started;
        let mut migrates = is_moving && self.can_migrate(rsc, active.node);
        let mut needs_stop = is_moving;
        let needs_fencing = self.status[rsc].is(RscFlags::NEEDS_FENCING);
        let mut is_multiply_active = false;
        match self.status[rsc].partial_migration {
            Some((source, target))
                if migrates && active.all == 2 && active.node == Some(source) && assigned == Some(target) => {}
            Some(_) => {
                // the resource starts anew where it should be
                self.status[rsc].partial_migration = None;
                (needs_stop, migrates) = (true, false);
            }
            None => is_multiply_active = if needs_fencing { active.all > 1 } else { active.clean > 1 },
        }
        let recovery = self.status[rsc].recovery;
        needs_stop |= is_multiply_active && matches!(recovery, Recovery::StopStart | Recovery::StopUnexpected);
        if is_multiply_active {
            self.report_multiply_active(rsc, active.all);
        }
        let stops_unexpected = is_multiply_active && recovery == Recovery::StopUnexpected;
        if stops_unexpected || !is_multiply_active {
            self.status[rsc].flags.set(RscFlags::STOP_UNEXPECTED, stops_unexpected);
        }
        if self.status[rsc].is(RscFlags::START_PENDING) {
            // users see that the start is repeated
            let start = self.ensure_operation(rsc, Task::Start, assigned, true);
            self[start].flags |= ActionFlags::PRINTED;
        }
        let mut needs_promotion = false;
        if !is_moving {
            let resource = &self.status[rsc];
            if resource.is(RscFlags::FAILED) {
                needs_stop |= resource.is(RscFlags::NEEDS_STOP);
                needs_promotion = !resource.is(RscFlags::NEEDS_STOP) && resource.next_role == Role::Promoted;
            } else if resource.is(RscFlags::BLOCKED) {
                needs_stop = true;
            } else if resource.role > Role::Started && active.node.is_some() && assigned.is_some() {
                let start = self.ensure_operation(rsc, Task::Start, assigned, true);
                needs_stop |= !self[start].is(ActionFlags::OPTIONAL);
            }
        }
        self.create_restart(rsc, active.node, needs_stop, needs_promotion);
        self.create_role_changes(rsc);
        self.create_recurring_actions(rsc);
        if let Some(current) = active.node.filter(|_| migrates) {
            self.create_migration(rsc, current);
        }
    }

    /// Creates the actions that stop a resource and bring it back to its role (`schedule_restart_actions()`). They are optional
    /// unless the resource must stop, but then others can require them.
    fn create_restart(&mut self, rsc: RscId, current: Option<NodeId>, needs_stop: bool, needs_promotion: bool) {
        let own = self.status[rsc].role;
        let mut role = own;
        self.status[rsc].flags |= RscFlags::RESTARTING;
        while role != Role::Stopped {
            let (next, Some(step)) = next_step(role, Role::Stopped) else { break };
            self.create_step(rsc, step, current, !needs_stop);
            role = next;
        }
        while own <= self.status[rsc].next_role && role != own && !self.status[rsc].is(RscFlags::BLOCKED) {
            let (next, Some(step)) = next_step(role, own) else { break };
            let is_required = needs_stop || (next == Role::Promoted && needs_promotion);
            self.create_step(rsc, step, self.status[rsc].assigned, !is_required);
            role = next;
        }
        self.status[rsc].flags.remove(RscFlags::RESTARTING);
    }

    /// Creates the actions that lead from the current role to the desired one (`schedule_role_transition_actions()`).
    fn create_role_changes(&mut self, rsc: RscId) {
        let mut role = self.status[rsc].role;
        while role != self.status[rsc].next_role {
            let (next, Some(step)) = next_step(role, self.status[rsc].next_role) else { break };
            self.create_step(rsc, step, self.status[rsc].assigned, false);
            role = next;
        }
    }

    /// Creates the actions of one step between two roles. Starts and promotions need a node.
    fn create_step(&mut self, rsc: RscId, step: Step, node: Option<NodeId>, is_optional: bool) {
        match (step, node) {
            (Step::Stop, _) => self.stop_everywhere(rsc, is_optional),
            (Step::Demote, _) => {
                for node in self.status[rsc].running_on.clone() {
                    if !self.is_expected_node(rsc, node) {
                        self.ensure_operation(rsc, Task::Demote, Some(node), is_optional);
                    }
                }
            }
            (Step::Start, Some(node)) => self.start_on(rsc, node, is_optional),
            (Step::Promote, Some(node)) => self.promote_on(rsc, node, is_optional),
            (Step::Start | Step::Promote, None) => {}
        }
    }

    /// Returns whether a restart skips `node`: the resource has `multiple-active=stop_unexpected`, is assigned to
    /// `node` and is meant to keep running (`is_expected_node()`). Returns false unless a restart is being created.
    fn is_expected_node(&self, rsc: RscId, node: NodeId) -> bool {
        let resource = &self.status[rsc];
        resource.is(RscFlags::STOP_UNEXPECTED | RscFlags::RESTARTING)
            && resource.next_role > Role::Stopped
            && resource.assigned == Some(node)
    }

    /// Creates a stop on each node where a resource is active, ordered before unfencing if the resource requires that.
    /// Skips the expected node of a multiply active resource, and the target of a partial migration that continues.
    fn stop_everywhere(&mut self, rsc: RscId, is_optional: bool) {
        for node in self.status[rsc].running_on.clone() {
            let resource = &self.status[rsc];
            let target = resource.partial_migration.map(|(_, target)| target);
            if self.is_expected_node(rsc, node) || (target == Some(node) && resource.assigned == target) {
                continue;
            }
            let is_optional = is_optional && target.is_none();
            let stop = self.ensure_operation(rsc, Task::Stop, Some(node), is_optional);
            let resource = &self.status[rsc];
            let (is_managed, needs_unfencing) =
                (resource.is(RscFlags::MANAGED), resource.is(RscFlags::NEEDS_UNFENCING));
            let reason = if resource.assigned.is_none() {
                Some("node availability")
            } else if resource.is(RscFlags::RESTARTING | RscFlags::STOP_UNEXPECTED) {
                Some("being multiply active")
            } else {
                None
            };
            if let Some(reason) = reason {
                self[stop].set_reason(Some(Reason::Text(reason.into())), true);
            }
            if !is_managed {
                self[stop].flags.remove(ActionFlags::RUNNABLE);
            }
            if self.status.options.remove_after_stop {
                self.schedule_cleanup(rsc, node, is_optional);
            }
            if needs_unfencing {
                let unfence = self.ensure_fence_action(node, Some("on"), true, None, false);
                self.link(stop, unfence, OrderFlags::IMPLIES_FIRST);
            }
        }
    }

    /// Creates a start on a node, after any unfencing. It is required if it is runnable and not `is_optional`. On the
    /// expected node of a multiply active resource, it is a pseudo-action.
    fn start_on(&mut self, rsc: RscId, node: NodeId, is_optional: bool) {
        let start = self.ensure_operation(rsc, Task::Start, Some(node), true);
        self.order_after_unfencing(rsc, node, start, OrderFlags::IMPLIES_THEN);
        if self[start].is(ActionFlags::RUNNABLE) && !is_optional {
            self[start].flags.remove(ActionFlags::OPTIONAL);
        }
        if self.is_expected_node(rsc, node) {
            self[start].flags |= ActionFlags::PSEUDO;
        }
    }

    /// Creates a promotion on a node. If a start there is unrunnable, makes existing promotions unrunnable instead.
    fn promote_on(&mut self, rsc: RscId, node: NodeId, is_optional: bool) {
        let starts = self.find_actions_on(rsc, &Key::once(Task::Start), node);
        if starts.into_iter().all(|start| self[start].is(ActionFlags::RUNNABLE)) {
            let promote = self.ensure_operation(rsc, Task::Promote, Some(node), is_optional);
            if self.is_expected_node(rsc, node) {
                self[promote].flags |= ActionFlags::PSEUDO;
            }
            return;
        }
        for promote in self.find_actions_on(rsc, &Key::once(Task::Promote), node) {
            self[promote].flags.remove(ActionFlags::RUNNABLE);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn promotion_comes_after_start() {
        let mut role = Role::Stopped;
        let mut steps = Vec::new();
        while role != Role::Promoted {
            let (next, step) = next_step(role, Role::Promoted);
            steps.extend(step);
            role = next;
        }
        assert_eq!(steps, [Step::Start, Step::Promote]);
    }
}
