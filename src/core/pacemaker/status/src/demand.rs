//! Actions that the state of the cluster requires, such as fencing a lost node or stopping a failed resource.
//!
//! The state is complete without them. The scheduler creates them before its own actions, in the same order, because the ids of
//! all actions count from the first one.

use crate::{HistoryEntry, NoQuorumPolicy, NodeIndex, Role, RscFlags, RscId, Status, Task, Unsettled, operation_key};
use core_types::Level;
use std::collections::HashSet;

/// What a start or promotion needs.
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
    pub node: NodeIndex,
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
    DropStop(RscId, NodeIndex),
    /// A node must be fenced.
    Fence {
        /// The node.
        node: NodeIndex,
        /// Why, for users.
        reason: String,
        /// Whether the delay for important nodes applies.
        has_delay: bool,
    },
    /// The last action must wait until a remote node is fenced.
    AfterFencing(NodeIndex),
}

/// A comparison with the configuration that must wait until a container's node is known.
#[derive(Clone, Debug)]
pub struct DeferredCheck {
    /// The resource.
    pub rsc: RscId,
    /// The node on which the operation ran.
    pub node: NodeIndex,
    /// The operation.
    pub entry: HistoryEntry,
    /// Whether the operation failed. Otherwise, the resource is active since.
    pub is_failure: bool,
}

/// What the state requires of the scheduler.
#[derive(Clone, Debug, Default)]
pub struct Demands {
    actions: Vec<RequiredAction>,
    /// Resources and nodes whose fail counts will be reset.
    resets: HashSet<(RscId, NodeIndex)>,
    checks: Vec<DeferredCheck>,
}

impl Demands {
    pub(crate) fn push(&mut self, action: RequiredAction) {
        if let RequiredAction::Action(Request { rsc, node, task: Task::ClearFailCount, .. }) = action {
            self.resets.insert((rsc, node));
        }
        self.actions.push(action);
    }

    /// Removes and returns the required actions, oldest first.
    pub fn take_actions(&mut self) -> Vec<RequiredAction> {
        std::mem::take(&mut self.actions)
    }

    /// Returns the resources for which a stop was required, some of them several times.
    pub fn stops(&self) -> impl Iterator<Item = RscId> + '_ {
        self.actions.iter().filter_map(|action| match action {
            RequiredAction::Action(Request { rsc, task: Task::Stop, .. }) => Some(*rsc),
            _ => None,
        })
    }

    /// Returns whether a resource's fail count on a node will be reset.
    #[must_use]
    pub fn will_reset_fail_count(&self, rsc: RscId, node: NodeIndex) -> bool {
        self.resets.contains(&(rsc, node))
    }

    /// Queues a comparison until resources are assigned to nodes.
    pub fn defer(&mut self, check: DeferredCheck) {
        self.checks.push(check);
    }

    /// Removes and returns the deferred comparisons, oldest first.
    pub fn take_deferred(&mut self) -> Vec<DeferredCheck> {
        std::mem::take(&mut self.checks)
    }
}

impl Status {
    /// Queues a mandatory action without an interval for the scheduler.
    pub fn require(&mut self, rsc: RscId, task: Task, node: NodeIndex) {
        self.demand(rsc, task, 0, node, false);
    }

    /// Queues an action on a resource for the scheduler, with whether it can run. `interval` is in milliseconds.
    /// Fences an offline node on which a managed resource must stop.
    pub(crate) fn demand(&mut self, rsc: RscId, task: Task, interval: u32, node: NodeIndex, is_optional: bool) {
        let needs = StartRequirement::of(&task, self[rsc].flags);
        let verdict = self.check_runnable(rsc, &task, Some(node), needs, true);
        self.note_obstacle(node, verdict, |status| operation_key(&status[rsc].id, task.name(), interval));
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

    /// Returns whether a partition without quorum can neither run a task on a remote node nor have it done by fencing.
    ///
    /// Such a node still counts as online, because its connection is assigned. If its actions were runnable, the stops on other nodes
    /// would wait for them forever.
    fn is_beyond_minority(&self, node: NodeIndex, task: &Task) -> bool {
        if self.options.has_quorum || !self.is_remote(node) {
            return false;
        }

        let is_lost = |node: NodeIndex| self[node].is_unclean() && !self.can_fence(node);
        let host = self[node].connection.and_then(|connection| self.current_node(connection));
        // Other tasks are ordered around the connection's move, which blocks them.
        is_lost(node) || (*task == Task::Notify && host.is_some_and(is_lost))
    }

    /// Returns whether an action can run, given its node's state and the quorum.
    /// Only with `is_real` can the verdict require fencing. Under `no-quorum-policy=demote`, may lower the resource's
    /// next role.
    pub fn check_runnable(
        &mut self,
        rsc: RscId,
        task: &Task,
        node: Option<NodeIndex>,
        needs: StartRequirement,
        is_real: bool,
    ) -> Runnability {
        let verdict = |is_runnable| Runnability { is_runnable: Some(is_runnable), ..Runnability::default() };
        let Some(node) = node else { return verdict(false) };
        let runs_on_dc = *task == Task::DeleteHistory;
        let is_guest = self.is_guest(node);
        let state = &self[node];
        if !runs_on_dc && !state.online && (!is_guest || state.remote.requires_reset) {
            let must_fence = is_real && *task == Task::Stop && !state.is_unclean() && self[rsc].is(RscFlags::MANAGED);
            return Runnability { must_fence, obstacle: Some("offline"), ..verdict(false) };
        }
        if !runs_on_dc && self.is_beyond_minority(node, task) {
            return Runnability { obstacle: Some("offline"), ..verdict(false) };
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
            // A migration may have taken it to a node that nobody can fence now.
            NoQuorumPolicy::Freeze if self.may_run_on_unclean_node(rsc) => {
                Runnability { reason: Some(Some("quorum freeze")), ..verdict(false) }
            }
            NoQuorumPolicy::Freeze => Runnability::default(),
            _ => verdict(true),
        }
    }

    fn may_run_on_unclean_node(&self, rsc: RscId) -> bool {
        let is_active = |own: &Unsettled| own.doubt.as_ref().is_some_and(|doubt| doubt.role > Role::Stopped);
        self.unsettled.iter().any(|own| own.rsc == rsc && self[own.node].is_unclean() && is_active(own))
    }

    /// Returns the `no-quorum-policy` that applies to a resource; `Ignore` with quorum.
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

    /// Requires that a node is fenced, and marks it as unclean. A guest is fenced by restarting its container.
    /// `has_delay` applies `priority-fencing-delay` to a cluster node.
    pub fn fence_node(&mut self, node: NodeIndex, reason: &str, has_delay: bool) {
        let method = Fencing::of(self, node);
        if let Some((level, text)) = method.describe(self, node, reason) {
            self.note(level, "pe_fence_node", |_| text);
        }
        if matches!(method, Fencing::Guest(_) | Fencing::Remote) {
            self[node].remote.requires_reset = true;
        }
        match method {
            Fencing::Underway | Fencing::UnmanagedGuest(_) => {}
            Fencing::Guest(rsc) | Fencing::OrphanedGuest(rsc) => {
                self[rsc].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
            }
            Fencing::Member | Fencing::Remote | Fencing::RemoteAgain | Fencing::UnmanagedRemote => {
                self[node].trust = self[node].trust.condemned();
                let has_delay = has_delay && method == Fencing::Member;
                self.demands.push(RequiredAction::Fence { node, reason: reason.to_owned(), has_delay });
            }
        }
    }
}

/// What it means to fence a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fencing {
    /// Nothing more, because the node is already being fenced.
    Underway,
    /// This container of the guest is recovered.
    Guest(RscId),
    /// Nothing, because the cluster must not touch this container.
    UnmanagedGuest(RscId),
    /// This connection is stopped, because the guest is no longer configured.
    OrphanedGuest(RscId),
    /// A device fences the cluster node.
    Member,
    /// A device fences the remote node.
    Remote,
    /// The same for a remote node that has another reason already.
    RemoteAgain,
    /// The remote node is unclean, but the cluster must not touch its connection.
    UnmanagedRemote,
}

impl Fencing {
    fn of(status: &Status, node: NodeIndex) -> Fencing {
        let is_remote = status.is_remote(node);
        match (status.guest_container(node), status[node].connection) {
            (Some(container), _) if status[container].is(RscFlags::FAILED) => Fencing::Underway,
            (Some(container), _) if status[container].is(RscFlags::MANAGED) => Fencing::Guest(container),
            (Some(container), _) => Fencing::UnmanagedGuest(container),
            (_, Some(rsc)) if status[rsc].is(RscFlags::ORPHAN_IN_CONTAINER) => Fencing::OrphanedGuest(rsc),
            (_, Some(rsc)) if is_remote && !status[rsc].is(RscFlags::MANAGED) => Fencing::UnmanagedRemote,
            _ if is_remote && status[node].remote.requires_reset => Fencing::RemoteAgain,
            _ if is_remote => Fencing::Remote,
            _ if status[node].is_unclean() => Fencing::Underway,
            _ => Fencing::Member,
        }
    }

    /// Returns the line for the log, if there is one.
    fn describe(self, status: &Status, node: NodeIndex, reason: &str) -> Option<(Level, String)> {
        let name = &status[node].name;
        let effect = if status.can_fence(node) { "will be fenced" } else { "is unclean" };
        let refusal = |kind| format!("Not fencing {kind} node {name} (otherwise would because {reason})");
        Some(match self {
            Fencing::Underway | Fencing::OrphanedGuest(_) | Fencing::RemoteAgain => return None,
            Fencing::Guest(container) => {
                let id = &status[container].id;
                (
                    Level::Warning,
                    format!("Guest node {name} will be fenced (by recovering its guest resource {id}): {reason}"),
                )
            }
            Fencing::UnmanagedGuest(container) => (
                Level::Notice,
                format!("{}: its guest resource {} is unmanaged", refusal("guest"), status[container].id),
            ),
            Fencing::Member => (Level::Warning, format!("Cluster node {name} {effect}: {reason}")),
            Fencing::Remote => (Level::Warning, format!("Remote node {name} {effect}: {reason}")),
            Fencing::UnmanagedRemote => (Level::Notice, format!("{}: connection is unmanaged", refusal("remote"))),
        })
    }
}
