//! Holds back the actions that depend on a resource in doubt. Upstream has no counterpart.
//!
//! The plan assumes a state for such a resource. Each action that would be wrong in another state gets a *hold* as an input: a
//! pseudo action that names what it waits for. The controller plans again when that has ended, so a held action is only delayed.
//!
//! Fencing, pseudo actions and notifications are not held. They would not be in the next plan. An unfencing is held only for a
//! resource that may have outlived the fencing.

use super::waits::{awaited_by, planned};
use crate::{ActionFlags, ActionId, Draft, OrderFlags, action::unfencing_of, graph::belongs_in_graph};
use core_agents::ocf;
use core_cib_model::meta;
use core_messages::scheduler::{ASSUMED_CODE, AWAIT_RESULT, PLAN_AGAIN};
use core_status::{Basis, NodeIndex, OnFail, Remedy, Role, RscFlags, RscId, Status, Task, Unsettled, without_instance};
use std::collections::{BTreeMap, BTreeSet};

/// The task of the only hold that completes, like any other pseudo action. All doubts share it, because an action gets only one hold.
const AWAIT_PROBES: &str = "await_probes";

/// The way in which an action changes a role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Direction {
    Up,
    Down,
}

impl Direction {
    fn of(task: &Task) -> Option<Direction> {
        match task {
            Task::Start | Task::Promote => Some(Direction::Up),
            Task::Stop | Task::Demote => Some(Direction::Down),
            _ => None,
        }
    }
}

/// Which of the actions that are ordered after another one must wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Followers {
    All(Direction),
    /// The starts and promotions on one node.
    RisingOn(NodeIndex),
}

impl Followers {
    /// Returns the followers of an action of a resource in doubt that need a hold of their own, if any do.
    fn of(draft: &Draft, doubt: &Unsettled, action: ActionId, direction: Direction) -> Option<Followers> {
        if doubt.basis == Basis::Uncounted {
            return Some(Followers::All(direction));
        }

        // The graph already orders what follows a planned action. Beyond that, the plan relies only on the roles that it keeps.
        let status = &draft.status;
        let role = if draft[action].task == Task::Promote { Role::Promoted } else { Role::Started };
        if direction == Direction::Down || !keeps_role(status, doubt.rsc, role) {
            return None;
        }

        let is_local = doubt.basis == Basis::History && has_substitute(status, doubt.rsc, role);
        Some(if is_local { Followers::RisingOn(doubt.node) } else { Followers::All(direction) })
    }
}

/// Returns whether a primitive has at least this role before and after the transition.
fn keeps_role(status: &Status, rsc: RscId, role: Role) -> bool {
    let resource = &status[rsc];
    resource.assigned.is_some() && resource.role.min(resource.next_role) >= role
}

/// Returns whether instances that are not in doubt keep a role of a clone, so that nothing on other nodes needs this instance.
fn has_substitute(status: &Status, rsc: RscId, role: Role) -> bool {
    let clone = status.resources.top_level(rsc);
    if !status[clone].is_anonymous_clone() || status.resources.is_bundled(rsc) {
        return false;
    }

    let is_substitute = |other: &RscId| {
        without_instance(&status[*other].id) == without_instance(&status[rsc].id)
            && keeps_role(status, *other, role)
            && status.unsettled.iter().all(|doubt| doubt.rsc != *other)
    };
    let needed = status.resources.meta(clone, meta::CLONE_MIN).unwrap_or(1).max(1) as usize;
    status.resources.tree(clone).into_iter().filter(is_substitute).take(needed).count() == needed
}

/// Adds a hold for each doubt that an operation under way or an action of this transition will settle.
pub(super) fn hold_dependents(draft: &mut Draft) {
    let unsettled = draft.status.unsettled.clone();
    if unsettled.is_empty() {
        return;
    }
    let mut holder = Holder::new(draft);

    for doubt in &unsettled {
        if let Remedy::Await(key) = &doubt.remedy {
            let hold = create_hold(draft, AWAIT_RESULT, doubt);
            draft[hold].set_meta("awaits", key.clone());
            holder.hold_all(draft, doubt, hold);
        }
    }

    // A remedy must not wait for itself. On a remote node, it does wait for that of the connection.
    let remedies: Vec<(&Unsettled, ActionId)> =
        unsettled.iter().filter_map(|doubt| Some((doubt, find_remedy(draft, doubt)?))).collect();
    let doubted: BTreeSet<RscId> = remedies.iter().map(|(doubt, _)| doubt.rsc).collect();
    let is_first = |node| !gateways(draft, node).any(|rsc| doubted.contains(&rsc));
    let first: Vec<ActionId> =
        remedies.iter().filter(|(doubt, _)| is_first(doubt.node)).map(|(_, remedy)| *remedy).collect();
    let assumed: Vec<(ActionId, i32)> =
        remedies.iter().filter_map(|(doubt, remedy)| Some((*remedy, assumed_code(draft, doubt)?))).collect();
    let stays_valid = first.len() == unsettled.len() && assumed.len() == unsettled.len();
    holder.decided.extend(awaited_by(draft, first.clone()).into_iter().chain(first));

    // A needless abort can make the next plan swap clone instances, and a refresh would cost a plan for every few resources.
    for (probe, code) in assumed.into_iter().filter(|(_, code)| stays_valid && *code != ocf::NOT_RUNNING) {
        draft[probe].set_meta(ASSUMED_CODE, code.to_string());
    }
    let common = stays_valid.then(|| create_hold(draft, AWAIT_PROBES, &unsettled[0]));
    for (doubt, remedy) in remedies {
        let hold = common.unwrap_or_else(|| create_hold(draft, PLAN_AGAIN, doubt));
        draft.link(remedy, hold, OrderFlags::OPTIONAL);
        holder.hold_all(draft, doubt, hold);
    }
}

/// Returns the exit code with which a doubt's probe confirms the plan. Any other one aborts the transition. Returns `None` if the
/// DC must plan again in any case.
fn assumed_code(draft: &Draft, doubt: &Unsettled) -> Option<i32> {
    let resource = &draft.status[doubt.rsc];
    let probe =
        draft.status.operations(doubt.rsc).on(Some(doubt.node)).settings(Task::Monitor.name(), 0, &Task::Monitor);
    if doubt.remedy != Remedy::Probe || probe.on_fail == OnFail::Ignore {
        return None;
    }

    // A probe can set a promotion score or change a digest, so only a plan that has seen its result may change a role.
    let changes = [Task::Start, Task::Stop, Task::Promote, Task::Demote];
    let stays = || changes.into_iter().all(|task| planned(draft, doubt.rsc, task).is_empty());
    match doubt.basis {
        Basis::Uncounted | Basis::Survivor if !resource.running_on.contains(&doubt.node) => Some(ocf::NOT_RUNNING),
        Basis::Evidence if resource.running_on[..] == [doubt.node] && stays() => {
            Some(if resource.role == Role::Promoted { ocf::PROMOTED } else { ocf::OK })
        }
        _ => None,
    }
}

/// Returns the connection and the container through which a node is reached.
fn gateways(draft: &Draft, node: NodeIndex) -> impl Iterator<Item = RscId> {
    draft.status[node].connection.into_iter().chain(draft.status.guest_container(node))
}

/// Returns the action of the graph that settles a doubt.
fn find_remedy(draft: &Draft, doubt: &Unsettled) -> Option<ActionId> {
    let task = match doubt.remedy {
        Remedy::Await(_) => return None,
        Remedy::Probe => Task::Monitor,
        Remedy::Refresh => Task::Delete,
    };
    planned(draft, doubt.rsc, task).into_iter().find(|action| draft[*action].node == Some(doubt.node))
}

fn create_hold(draft: &mut Draft, task: &str, doubt: &Unsettled) -> ActionId {
    let key = format!("{task}-{}-{}", draft.status[doubt.rsc].id, draft.status[doubt.node].name);
    let hold = draft.actions.ensure_for_cluster(&key, Task::of(task), None);
    draft[hold].make_pseudo();
    draft[hold].require();
    hold
}

/// Finds the dependents of all doubts, and visits each action once in each direction.
#[derive(Default)]
struct Holder {
    /// The actions that have a hold already, or must not get one.
    decided: BTreeSet<ActionId>,
    visited: BTreeSet<(ActionId, Followers)>,
    /// The actions on the node behind each connection and container.
    behind: BTreeMap<RscId, Vec<ActionId>>,
    shutdowns: BTreeMap<NodeIndex, ActionId>,
}

impl Holder {
    fn new(draft: &Draft) -> Holder {
        let mut holder = Holder::default();
        for action in draft.actions.newest_first() {
            let Some(node) = draft[action].node else { continue };
            for gateway in gateways(draft, node) {
                holder.behind.entry(gateway).or_default().push(action);
            }
            if draft[action].task == Task::Shutdown {
                holder.shutdowns.insert(node, action);
            }
        }
        holder
    }

    /// Holds the actions of a resource in doubt, and those that are ordered after a change of its role. If it may have outlived a
    /// fencing, only the unfencing depends on it.
    fn hold_all(&mut self, draft: &mut Draft, doubt: &Unsettled, hold: ActionId) {
        if doubt.basis == Basis::Survivor {
            let unfencing = unfencing_of(draft, doubt.node);
            if self.decided.insert(unfencing) {
                draft.link(hold, unfencing, OrderFlags::OPTIONAL);
            }
            return;
        }

        let mut own = draft.actions.of(doubt.rsc).to_vec();
        if !draft.status[doubt.rsc].running_on.contains(&doubt.node) {
            // The plan does not count this copy, so nothing orders the other instances around it.
            own.extend(draft.actions.of(draft.status.resources.top_level(doubt.rsc)));
        }

        let mut dependents = self.behind.remove(&doubt.rsc).unwrap_or_default();
        dependents.extend(self.shutdowns.remove(&doubt.node));
        for action in own {
            match Direction::of(&draft[action].task) {
                Some(direction) => {
                    dependents.push(action);
                    if let Some(followers) = Followers::of(draft, doubt, action, direction) {
                        self.collect_followers(draft, action, followers, &mut dependents);
                    }
                }
                // Other probes are only wrong while an operation can still change what they find.
                None if draft[action].key.is_once(&Task::Monitor) && !matches!(doubt.remedy, Remedy::Await(_)) => {}
                None => dependents.push(action),
            }
        }

        // A failed copy on another node stops whatever the probe finds. If it waited, the resource would count as active twice.
        if draft.status[doubt.rsc].is(RscFlags::FAILED) && !matches!(doubt.remedy, Remedy::Await(_)) {
            let stops = draft.actions.with_task(doubt.rsc, Task::Stop);
            dependents.retain(|id| !stops.contains(id) || draft[*id].node == Some(doubt.node));
        }

        for id in dependents {
            let action = &draft[id];
            let is_exempt = action.is(ActionFlags::PSEUDO) || matches!(action.task, Task::Notify | Task::Fence);
            if !is_exempt && belongs_in_graph(&draft.status, action) && self.decided.insert(id) {
                draft.link(hold, id, OrderFlags::OPTIONAL);
            }
        }
    }

    /// Adds an action and all that follow it in its direction, whether they are planned or not. A stop that is not planned
    /// restarts nothing, so the search never turns from stops to starts.
    fn collect_followers(&mut self, draft: &Draft, first: ActionId, followers: Followers, found: &mut Vec<ActionId>) {
        let (direction, node) = match followers {
            Followers::All(direction) => (direction, None),
            Followers::RisingOn(node) => (Direction::Up, Some(node)),
        };

        let mut left = vec![first];
        while let Some(action) = left.pop() {
            let task = &draft[action].task;
            let is_turn = Direction::of(task).is_some_and(|own| own != direction);
            if is_turn || *task == Task::Fence || !self.visited.insert((action, followers)) {
                continue;
            }
            if node.is_none() || draft[action].node == node {
                found.push(action);
            }

            let links = draft.links.after(action).iter().map(|link| draft.links[*link]);
            let orders = links.filter(|link| !(OrderFlags::LOAD | OrderFlags::ANTI_COLOCATION).contains(link.kinds));
            left.extend(orders.map(|link| link.then));
        }
    }
}
