//! Actions that the state of the cluster requires, such as fencing a lost node or stopping a failed resource.
//!
//! The state is complete without them. The scheduler creates them before its own actions, in the same order, because the ids of
//! all actions count from the first one.

use crate::{NoQuorumPolicy, NodeId, Role, RscFlags, RscId, Status, Task, task::operation_key};
use core_types::Level;

/// What a start or promotion needs (`enum rsc_start_requirement`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartRequirement {
    /// Nothing.
    Nothing,
    /// Quorum.
    Quorum,
    /// Quorum, and that lost nodes were fenced.
    Fencing,
}

impl StartRequirement {
    /// Returns the needs of a task for a resource with these flags.
    #[must_use]
    pub fn of(task: &Task, flags: RscFlags) -> StartRequirement {
        match task {
            Task::Start | Task::Promote if flags.contains(RscFlags::NEEDS_FENCING) => StartRequirement::Fencing,
            Task::Start | Task::Promote if flags.contains(RscFlags::NEEDS_QUORUM) => StartRequirement::Quorum,
            _ => StartRequirement::Nothing,
        }
    }
}

/// What the state of the cluster means for an action. `None` changes nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Runnability {
    /// Whether the action can run.
    pub is_runnable: Option<bool>,
    /// A new reason, or `Some(None)` to remove the reason.
    pub reason: Option<Option<&'static str>>,
    /// Whether the node must be fenced because the resource cannot stop there.
    pub must_fence: bool,
    /// The state of the node that the action would need to leave first.
    pub obstacle: Option<&'static str>,
}

/// An action on a resource that the state requires.
#[derive(Clone, Debug)]
pub struct Request {
    /// The resource.
    pub rsc: RscId,
    /// What to do.
    pub task: Task,
    /// Interval in milliseconds of a recurring operation.
    pub interval: u32,
    /// The node.
    pub node: NodeId,
    /// Whether the action is only needed if something else requires it.
    pub is_optional: bool,
    /// Whether the resource was managed at this time.
    pub is_managed: bool,
    /// See [`Runnability`].
    pub verdict: Runnability,
}

/// A requirement for the scheduler.
#[derive(Clone, Debug)]
pub enum RequiredAction {
    /// An action.
    Action(Request),
    /// A stop is not needed any more, because the resource is stopped.
    DropStop(RscId, NodeId),
    /// A node must be fenced.
    Fence {
        /// The node.
        node: NodeId,
        /// Why, for users.
        reason: String,
        /// Whether the delay for important nodes applies.
        has_delay: bool,
    },
    /// The last action must wait until a remote node is fenced.
    AfterFencing(NodeId),
}

impl Status {
    /// Returns and clears the actions that the state requires.
    pub fn take_demands(&mut self) -> Vec<RequiredAction> {
        std::mem::take(&mut self.demands)
    }

    /// Returns whether a resource's fail count on a node will be reset.
    #[must_use]
    pub fn will_reset_fail_count(&self, rsc: RscId, node: NodeId) -> bool {
        self.cleared.contains(&(rsc, node))
    }

    /// Queues a mandatory action without an interval for the scheduler.
    pub fn require(&mut self, rsc: RscId, task: Task, node: NodeId) {
        self.demand(rsc, task, 0, node, false);
    }

    /// Queues an action on a resource for the scheduler, with whether it can run. `interval` is in milliseconds.
    /// Updates the resource's flags, and fences an offline node on which a managed resource must stop.
    pub(crate) fn demand(&mut self, rsc: RscId, task: Task, interval: u32, node: NodeId, is_optional: bool) {
        let needs = StartRequirement::of(&task, self[rsc].flags);
        let verdict = self.check_runnable(rsc, &task, Some(node), needs, true);
        self.note_obstacle(node, verdict, |status| operation_key(&status[rsc].id, task.name(), interval));
        self.update_action_flags(rsc, &task, verdict.is_runnable != Some(false));
        if task == Task::ClearFailCount {
            self.cleared.insert((rsc, node));
        }
        let is_managed = self[rsc].is(RscFlags::MANAGED);
        self.demands.push(RequiredAction::Action(Request {
            rsc,
            task,
            interval,
            node,
            is_optional,
            is_managed,
            verdict,
        }));
        if verdict.must_fence {
            self.fence_node(node, "stop is unrunnable", false);
        }
    }

    /// Updates the resource's flags [`RscFlags::STARTING`] and [`RscFlags::STOPPING`] for an action
    /// (`update_resource_flags_for_action()`).
    pub fn update_action_flags(&mut self, rsc: RscId, task: &Task, is_runnable: bool) {
        match task {
            Task::Stop => self[rsc].flags |= RscFlags::STOPPING,
            Task::Start => self[rsc].flags.set(RscFlags::STARTING, is_runnable),
            _ => {}
        }
    }

    /// Returns whether an action can run, given its node's state and the quorum (`update_resource_action_runnable()`).
    /// Only with `is_real` can the verdict require fencing. Under `no-quorum-policy=demote`, may lower the resource's
    /// next role.
    pub fn check_runnable(
        &mut self,
        rsc: RscId,
        task: &Task,
        node: Option<NodeId>,
        needs: StartRequirement,
        is_real: bool,
    ) -> Runnability {
        let verdict = |is_runnable| Runnability { is_runnable: Some(is_runnable), ..Runnability::default() };
        let Some(node) = node else { return verdict(false) };
        let runs_on_dc = *task == Task::DeleteHistory;
        let is_guest = self.is_guest(node);
        let state = &self[node];
        if !runs_on_dc && !state.online && (!is_guest || state.requires_reset) {
            let must_fence = is_real && *task == Task::Stop && !state.unclean && self[rsc].is(RscFlags::MANAGED);
            return Runnability { must_fence, obstacle: Some("offline"), ..verdict(false) };
        }
        if !runs_on_dc && state.pending {
            return Runnability { obstacle: Some("pending"), ..verdict(false) };
        }
        if needs == StartRequirement::Nothing {
            return Runnability { reason: Some(None), ..verdict(!is_guest || self.can_fence(node)) };
        }
        match self.quorum_policy(rsc) {
            NoQuorumPolicy::Stop => Runnability { reason: Some(Some("no quorum")), ..verdict(false) },
            NoQuorumPolicy::Freeze if !self.is_active(rsc, true) || self[rsc].next_role > self[rsc].role => {
                Runnability { reason: Some(Some("quorum freeze")), ..verdict(false) }
            }
            NoQuorumPolicy::Freeze => Runnability::default(),
            _ => verdict(true),
        }
    }

    /// Returns the `no-quorum-policy` that applies to a resource; `Ignore` with quorum (`effective_quorum_policy()`).
    /// With `demote`, limits the next role of a promoted or unpromoted instance to unpromoted, and returns `Stop` for
    /// other resources.
    fn quorum_policy(&mut self, rsc: RscId) -> NoQuorumPolicy {
        let policy = self.options.no_quorum_policy;
        if self.options.has_quorum {
            return NoQuorumPolicy::Ignore;
        }
        match (policy, self[rsc].role) {
            (NoQuorumPolicy::Demote, Role::Promoted | Role::Unpromoted) => {
                self[rsc].next_role = self[rsc].next_role.min(Role::Unpromoted);
                NoQuorumPolicy::Ignore
            }
            (NoQuorumPolicy::Demote, _) => NoQuorumPolicy::Stop,
            _ => policy,
        }
    }

    /// Marks a node as unclean and requires that it is fenced (`pe_fence_node()`). A guest is fenced by restarting its
    /// container, if that is managed. `has_delay` applies `priority-fencing-delay` to a cluster node.
    pub fn fence_node(&mut self, node: NodeId, reason: &str, has_delay: bool) {
        const FENCE: &str = "pe_fence_node";
        let connection = self[node].connection;
        if let Some(container) = self.guest_container(node) {
            if self[container].is(RscFlags::FAILED) {
                return;
            }
            if !self[container].is(RscFlags::MANAGED) {
                self.note(Level::Notice, FENCE, |status| {
                    let (node, container) = (&status[node].name, &status[container].id);
                    format!(
                        "Not fencing guest node {node} (otherwise would because {reason}): its guest resource {container} is \
                         unmanaged"
                    )
                });
                return;
            }
            self.note(Level::Warning, FENCE, |status| {
                let (node, container) = (&status[node].name, &status[container].id);
                format!("Guest node {node} will be fenced (by recovering its guest resource {container}): {reason}")
            });
            self[node].requires_reset = true;
            self[container].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
            return;
        }
        let effect = if self.can_fence(node) { "will be fenced" } else { "is unclean" };
        if let Some(connection) = connection.filter(|connection| self[*connection].is(RscFlags::ORPHAN_IN_CONTAINER)) {
            self[connection].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
            return;
        }
        let has_delay = if self.is_remote(node) {
            if connection.is_some_and(|connection| !self[connection].is(RscFlags::MANAGED)) {
                self.note(Level::Notice, FENCE, |status| {
                    let node = &status[node].name;
                    format!(
                        "Not fencing remote node {node} (otherwise would because {reason}): connection is unmanaged"
                    )
                });
            } else if !self[node].requires_reset {
                self.note(Level::Warning, FENCE, |status| {
                    format!("Remote node {} {effect}: {reason}", status[node].name)
                });
                self[node].requires_reset = true;
            }
            false
        } else if self[node].unclean {
            return;
        } else {
            self.note(Level::Warning, FENCE, |status| format!("Cluster node {} {effect}: {reason}", status[node].name));
            has_delay
        };
        self[node].unclean = true;
        self.demands.push(RequiredAction::Fence { node, reason: reason.to_owned(), has_delay });
    }
}
