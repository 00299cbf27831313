//! Takes nodes out of the cluster: fences them, or shuts them down.
//!
//! No resource that requires fencing starts before all unclean nodes are fenced. Fencing does the work of the stops on its node.
//! The DC runs the transition, so it leaves last.

use super::{fence::require_fencing, notify::notify_after_fencing};
use crate::{ActionFlags, ActionId, Draft, Key, OrderFlags};
use core_cib_model::values::FenceAction;
use core_messages::departure::Departure as Safeguard;
use core_status::{NodeIndex, RscFlags, RscId, StartRequirement, Status, Task};
use core_types::Level;

/// The reference's function that logs these decisions.
const PLANNER: &str = "schedule_fencing_and_shutdowns";

/// What happens to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Departure {
    Fence,
    /// The guest is fenced by the stop of its container.
    ResetGuest,
    Shutdown,
}

impl Departure {
    fn of(status: &Status, id: NodeIndex, may_fence: bool) -> Option<Departure> {
        let node = &status[id];
        let can_fence = may_fence && status.can_fence(id);
        if status.is_guest(id) {
            (node.remote.requires_reset && can_fence).then_some(Departure::ResetGuest)
        } else if node.is_unclean() && can_fence {
            Some(Departure::Fence)
        } else {
            (node.online && node.is_leaving() && !status.is_remote(id)).then_some(Departure::Shutdown)
        }
    }
}

/// Creates and orders the actions that fence nodes or shut them down.
pub(super) fn schedule_departures(draft: &mut Draft) {
    let resources = &draft.status.resources;
    let may_fence = resources.outermost().iter().any(|rsc| resources.has_flag_inside(*rsc, RscFlags::MANAGED));
    if !may_fence {
        let text = "No fencing will be done until there are resources to manage";
        draft.status.note(Level::Notice, PLANNER, |_| text.to_owned());
    }
    let one_by_one = !draft.status.options.concurrent_fencing;
    let (mut fences, mut shutdowns, mut of_dc) = (Vec::new(), Vec::new(), None);
    let mut is_safe = true;
    for node in draft.status.nodes.to_vec() {
        let departure = Departure::of(&draft.status, node, may_fence);
        if draft.status[node].is_unclean() && !draft.status.is_guest(node) && departure != Some(Departure::Fence) {
            is_safe = false;
            draft.status.note_spared(node);
            let text = format!("Node {} is unclean but cannot be fenced", draft.status[node].name);
            draft.status.log.report(Level::Warning, PLANNER, text);
        }
        let is_dc = draft.status[node].is_dc;
        match departure {
            None => {}
            Some(Departure::ResetGuest) => reset_guest(draft, node),
            Some(Departure::Fence) if is_dc => of_dc = Some(fence(draft, node)),
            Some(Departure::Fence) => {
                let fence = fence(draft, node);
                if one_by_one && let Some(previous) = fences.pop() {
                    draft.link(previous, fence, OrderFlags::OPTIONAL);
                }
                fences.push(fence);
            }
            Some(Departure::Shutdown) if is_dc => of_dc = Some(shut_down(draft, node)),
            Some(Departure::Shutdown) => shutdowns.push(shut_down(draft, node)),
        }
    }
    if !is_safe {
        report_missing_fencing(&mut draft.status);
    }
    let Some(last) = of_dc else { return };
    if draft[last].task == Task::Shutdown {
        fences.append(&mut shutdowns);
    }
    fences.into_iter().rev().for_each(|other| draft.link(other, last, OrderFlags::OPTIONAL));
}

/// Logs why unclean nodes are not fenced.
fn report_missing_fencing(status: &mut Status) {
    if !status.options.fencing_enabled {
        let text = "Resource functionality and data integrity cannot be guaranteed (configure, enable, and test fencing to \
                    correct this)";
        status.log.report(Level::Warning, PLANNER, text);
    } else if !status.options.has_quorum {
        let text = "Unclean nodes will not be fenced until quorum is attained or no-quorum-policy is set to ignore";
        status.note(Level::Notice, PLANNER, |_| text.to_owned());
    }
}

/// Creates the shutdown of a node, after all stops on it. Resources that the cluster must leave alone keep running.
fn shut_down(draft: &mut Draft, node: NodeIndex) -> ActionId {
    let key = format!("do_shutdown-{}", draft.status[node].name);
    let shutdown = draft.actions.ensure_for_cluster(&key, Task::Shutdown, Some(node));
    draft[shutdown].require();
    for stop in draft.actions.newest_first() {
        let action = &draft[stop];
        let Some(rsc) = action.rsc.filter(|_| action.node == Some(node) && action.task == Task::Stop) else { continue };
        let resource = &draft.status[rsc];
        let is_in_maintenance = resource.is(RscFlags::MAINTENANCE) || draft.status[node].maintenance;
        if !is_in_maintenance && resource.flags.intersects(RscFlags::MANAGED | RscFlags::BLOCKED) {
            draft[stop].require();
            draft.order(stop, shutdown, OrderFlags::OPTIONAL | OrderFlags::NEEDS_FIRST);
        }
    }
    shutdown
}

fn fence(draft: &mut Draft, node: NodeIndex) -> ActionId {
    let text = format!("Scheduling node {} for fencing", draft.status[node].name);
    draft.status.log.report(Level::Warning, "schedule_fencing", text);
    let fence = require_fencing(draft, node, None, Some("node is unclean".into()));
    Fencing { draft, fence, node }.order_resources();
    fence
}

/// Creates the pseudo-action that stands for fencing a guest. It follows the stops of the guest's container, or the fencing of
/// its hosts, or else the stop of its connection.
fn reset_guest(draft: &mut Draft, node: NodeIndex) {
    let newest = |rsc: Option<RscId>, task| draft.actions.newest(rsc?, &task, None);
    let container = draft.status.guest_container(node);
    let disconnection = newest(draft.status[node].connection, Task::Stop);
    let method = if newest(container, Task::Start).is_some() { FenceAction::Reboot } else { FenceAction::Off };
    let fence = require_fencing(draft, node, Some(method), Some("guest is unclean".into()));
    draft[fence].make_pseudo();

    let stops = container.map_or_default(|container| stops_that_end_guest(draft, container));
    if let Some(disconnection) = disconnection.filter(|_| stops.is_empty()) {
        draft.link(disconnection, fence, OrderFlags::OPTIONAL);
    }
    for stop in stops {
        // the container stops because its own node is fenced
        let is_implied = draft[stop].is(ActionFlags::PSEUDO);
        let cause =
            if is_implied { draft[stop].node.map(|host| require_fencing(draft, host, None, None)) } else { Some(stop) };
        if let Some(cause) = cause {
            draft.link(cause, fence, OrderFlags::NEEDS_FIRST | OrderFlags::IMPLIES_THEN);
        }
    }
    Fencing { draft, fence, node }.order_resources();
}

/// Returns the stops after which a container's guest is down. Upstream only takes the newest, but if the container may be active
/// on several nodes, any of them can have the guest.
fn stops_that_end_guest(draft: &mut Draft, container: RscId) -> Vec<ActionId> {
    let mut stops = Vec::from_iter(draft.actions.newest(container, &Task::Stop, None));

    for host in draft.status[container].running_on.clone() {
        if let Some(stop) = draft.actions.newest(container, &Task::Stop, Some(host))
            && !stops.contains(&stop)
            && draft.status.depart(Safeguard::GuestsStopEverywhere, container, Some(host))
        {
            stops.push(stop);
        }
    }
    stops
}

/// The fencing of a node, around which the actions of resources are ordered.
struct Fencing<'a> {
    draft: &'a mut Draft,
    fence: ActionId,
    node: NodeIndex,
}

impl Fencing<'_> {
    fn order_resources(&mut self) {
        for rsc in self.draft.status.resources.all_primitives() {
            if self.draft.status[rsc].is(RscFlags::MANAGED) {
                self.delay_starts(rsc);
                self.replace_stops(rsc);
                self.replace_demotions(rsc);
            }
        }
    }

    /// Orders those actions of a resource after the fencing that require it. A start that only requires quorum waits if the
    /// resource's state on the fenced node is unknown.
    fn delay_starts(&mut self, rsc: RscId) {
        let (status, resource) = (&self.draft.status, &self.draft.status[rsc]);
        let clone = resource.parent.map(|parent| &status[parent]).filter(|parent| parent.is_anonymous_clone());
        let is_known = clone.into_iter().chain([resource]).any(|resource| resource.known_on.contains(&self.node));
        let may_be_active = !is_known && resource.allowed.get(self.node).is_some();
        for action in self.draft.actions.newest_first_of(rsc) {
            let kinds = match self.draft[action].needs {
                StartRequirement::Fencing => OrderFlags::OPTIONAL,
                StartRequirement::Quorum if may_be_active && self.draft[action].task == Task::Start => {
                    OrderFlags::OPTIONAL | OrderFlags::NEEDS_FIRST
                }
                _ => continue,
            };
            self.draft.link(self.fence, action, kinds);
        }
    }

    /// Returns whether a resource only counts as stopped after the fencing, and not at once.
    fn is_awaited_by(&self, rsc: RscId) -> bool {
        self.draft.status[rsc].is(RscFlags::NEEDS_FENCING) || self.draft.status.is_guest(self.node)
    }

    /// Makes a resource's stops on the node pseudo-actions.
    fn replace_stops(&mut self, rsc: RscId) {
        let (is_awaited, fence, node) = (self.is_awaited_by(rsc), self.fence, self.node);
        let draft = &mut *self.draft;
        for stop in draft.actions.claim(rsc, &Key::once(Task::Stop), Some(node)) {
            draft[stop].make_pseudo();
            if is_awaited {
                let own = (!draft.status.resources.is_bundled(rsc)).then_some(stop);
                let outer = draft.actions.newest(draft.status.resources.top_level(rsc), &Task::Stop, None);
                own.into_iter().chain(outer).for_each(|stop| draft.link(fence, stop, OrderFlags::PRESERVE));
            }
            if draft.status[rsc].is(RscFlags::FAILED) {
                draft.status.note(Level::Notice, "order_stop_vs_fencing", |status| {
                    let time = if is_awaited { "after" } else { "because" };
                    format!(
                        "Stop of failed resource {} is implicit {time} {} is fenced",
                        status[rsc].id, status[node].name
                    )
                });
            } else {
                draft.status.note(Level::Info, "order_stop_vs_fencing", |status| {
                    let time = if is_awaited { "after" } else { "because" };
                    format!("{}_stop_0 is implicit {time} {} is fenced", status[rsc].id, status[node].name)
                });
            }
            notify_after_fencing(draft, rsc, node, fence);
        }
    }

    /// Makes a resource's demotions on the node pseudo-actions, unless it is a guest that can still run them.
    fn replace_demotions(&mut self, rsc: RscId) {
        let status = &self.draft.status;
        let is_lost = !status[self.node].online || status[self.node].is_unclean() || status[rsc].is(RscFlags::FAILED);
        let waits = self.is_awaited_by(rsc) && !status.resources.is_bundled(rsc);
        for demote in
            self.draft.actions.claim(rsc, &Key::once(Task::Demote), Some(self.node)).into_iter().filter(|_| is_lost)
        {
            self.draft[demote].make_pseudo();
            if waits {
                self.draft.link(self.fence, demote, OrderFlags::PRESERVE | OrderFlags::OPTIONAL);
            }
        }
    }
}
