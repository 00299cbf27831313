//! Creates the actions that bring a primitive to its desired role and node.
//!
//! Every primitive gets the actions of a restart. They stay optional unless its [`Course`] needs them, but a link can require
//! them later. The actions that change its role follow.

use super::{
    migrate, recurring,
    role::{Step, Walker, way},
};
use crate::{ActionFlags, Assignments, Draft};
use core_status::{NodeIndex, Recovery, Role, RscFlags, RscId, Status, Task};
use core_types::Level;

/// What a primitive goes through before it takes its next role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Course {
    /// It stays as it is.
    Keep,
    /// It was demoted after a failure, and is promoted again.
    Repromote,
    /// It stops and starts on the same node, or stops because it is active where it should not be.
    Restart,
    /// It stops and starts on another node.
    Move,
    /// It moves from this node without a restart, if its links allow that.
    Migrate(NodeIndex),
}

impl Course {
    /// Returns the course that the primitive's state and its assigned node call for.
    fn of(status: &Status, rsc: RscId) -> Course {
        let resource = &status[rsc];
        let source = status.current_node(rsc).filter(|source| {
            resource.assigned.is_some_and(|target| target != *source) && resource.next_role >= Role::Started
        });
        let has_failed = resource.is(RscFlags::FAILED);
        let must_stop = resource.is(if has_failed { RscFlags::NEEDS_STOP } else { RscFlags::BLOCKED });
        let stops_copies = matches!(resource.recovery, Recovery::StopStart | Recovery::StopUnexpected);
        match source {
            Some(source) if migrate::is_possible(status, rsc, source) => Course::Migrate(source),
            Some(_) => Course::Move,
            None if must_stop || resource.partial_migration.is_some() => Course::Restart,
            None if stops_copies && status.is_multiply_active(rsc) => Course::Restart,
            None if has_failed && resource.next_role == Role::Promoted => Course::Repromote,
            None => Course::Keep,
        }
    }

    /// Returns whether the course needs a step of the restart.
    fn requires(self, step: Step) -> bool {
        match self {
            Course::Keep => false,
            Course::Repromote => step == Step::Promote,
            Course::Restart | Course::Move | Course::Migrate(_) => true,
        }
    }
}

/// Creates all actions that bring an assigned primitive to its next role and node. This includes recovery, recurring operations
/// and live migration.
pub(super) fn create_actions(draft: &mut Draft, rsc: RscId) {
    let resource = &mut draft.status[rsc];
    if resource.next_role == Role::Unknown {
        resource.next_role = if resource.assigned.is_some() { Role::Started } else { Role::Stopped };
    }
    migrate::stop_dangling(draft, rsc);
    let mut course = Course::of(&draft.status, rsc);
    let has_copies = draft.status[rsc].partial_migration.is_none() && draft.status.is_multiply_active(rsc);
    if has_copies {
        report_multiply_active(&mut draft.status, rsc);
    }
    if !matches!(course, Course::Migrate(_))
        && let Some((source, _)) = draft.status[rsc].partial_migration.take()
        && draft.status.resources.definition(rsc).is_connection()
    {
        // The target has not connected, so the stops on the remote node must go through the source.
        draft.status[rsc].running_on.sort_by_key(|node| *node != source);
    }
    let assigned = draft.status[rsc].assigned;
    if draft.status[rsc].is(RscFlags::START_PENDING) {
        // users see that the start is repeated
        let start = draft.ensure_operation(rsc, Task::Start, assigned, true);
        draft[start].flags |= ActionFlags::PRINTED;
    }
    if matches!(course, Course::Keep | Course::Restart) && is_instance_start_required(draft, rsc) {
        course = Course::Restart;
    }
    let stops_unexpected = has_copies && draft.status[rsc].recovery == Recovery::StopUnexpected;
    create_restart(Walker { draft, rsc, stops_unexpected }, course);
    let steps = way(draft.status[rsc].role, draft.status[rsc].next_role);
    let mut walker = Walker { draft, rsc, stops_unexpected: false };
    steps.iter().for_each(|step| walker.take(*step, true));
    recurring::create_recurring_actions(draft, rsc);
    if let Course::Migrate(source) = course {
        migrate::create_migration(draft, rsc, source);
    }
}

/// Returns whether a healthy instance of a promotable clone must start again, as after a change of its parameters. It must
/// then be demoted and stopped first. Creates the start.
fn is_instance_start_required(draft: &mut Draft, rsc: RscId) -> bool {
    let resource = &draft.status[rsc];
    let is_healthy =
        !resource.flags.intersects(RscFlags::FAILED | RscFlags::BLOCKED) && !resource.running_on.is_empty();
    let Some(node) = resource.assigned.filter(|_| is_healthy && resource.role > Role::Started) else { return false };
    let start = draft.ensure_operation(rsc, Task::Start, Some(node), true);
    draft[start].is_required()
}

/// Creates the actions that stop a primitive and bring it back to its role, unless that is more than its next role.
fn create_restart(mut walker: Walker<'_>, course: Course) {
    let role = walker.draft.status[walker.rsc].role;
    way(role, Role::Stopped).iter().for_each(|step| walker.take(*step, course.requires(*step)));
    for step in way(Role::Stopped, role) {
        // without quorum, creating a start can lower the next role
        let resource = &walker.draft.status[walker.rsc];
        if role <= resource.next_role && !resource.is(RscFlags::BLOCKED) {
            walker.take(*step, course.requires(*step));
        }
    }
}

/// Requires the stops of the primitives that have lost their nodes since the last call, and blocks their starts and
/// recurring operations.
pub(crate) fn stop_unassigned(draft: &mut Draft, assignments: &mut Assignments) {
    for rsc in assignments.take_stopped() {
        for id in draft.actions.newest_first_of(rsc) {
            let action = &mut draft[id];
            let monitors_active = action.key.interval() > 0 && action.meta("op_target_rc") != Some("7");
            if action.task == Task::Stop {
                action.require();
            } else if action.task == Task::Start || monitors_active {
                action.block();
            }
        }
    }
}

/// Reports as an error that a resource may be active on several nodes, and what its `multiple-active` policy does.
fn report_multiply_active(status: &mut Status, rsc: RscId) {
    let reaction = match status[rsc].recovery {
        Recovery::StopStart => "attempting recovery",
        Recovery::StopOnly => "shutting it down",
        Recovery::Block => "waiting for an administrator",
        Recovery::StopUnexpected => "stopping unexpected instances",
    };
    let class = status.resources.definition(rsc).class.as_deref().unwrap_or("Untyped");
    let (id, nodes) = (&status[rsc].id, status[rsc].running_on.len());
    let text = format!("{class} resource {id} might be active on {nodes} nodes ({reaction})");
    status.log.report(Level::Error, "pcmk__primitive_create_actions", text);
    status.note(Level::Notice, "pcmk__primitive_create_actions", |_| {
        "See https://wiki.clusterlabs.org/wiki/FAQ#Resource_is_Too_Active for more information".to_owned()
    });
}
