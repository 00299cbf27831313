//! Applies the result of a replay: the resource's role on the node, and the reaction to failures.

use crate::{NodeId, OnFail, RequiredAction, Role, RscFlags, RscId, Status, Task};
use core_values::INFINITY;

impl Status {
    /// Applies the role and the worst reaction to failures that the history left (`process_rsc_state()`).
    pub(super) fn apply_outcome(&mut self, rsc: RscId, node: NodeId, on_fail: OnFail) {
        self.remember_known_state(rsc, node);
        self.fence_lost_host(rsc, node);
        // a node that will be fenced needs no other recovery
        let reaction = if self[node].unclean { OnFail::Ignore } else { on_fail };
        self.apply_on_fail(rsc, node, reaction);
        if self[rsc].is(RscFlags::FAILED)
            && self[rsc].is_connection
            && let Some(remote) = self.find_node(&self[rsc].id)
            && self[remote].unclean
        {
            // a failed connection cannot show that its node is healthy
            self[remote].unseen = false;
        }
        let has_colon = self[rsc].history_name.as_ref().is_some_and(|name| name.contains(':'));
        if !matches!(self[rsc].role, Role::Stopped | Role::Unknown) {
            self.add_running(rsc, node, on_fail != OnFail::Ignore);
            self[rsc].flags |= match reaction {
                OnFail::Ignore => RscFlags::empty(),
                OnFail::Demote | OnFail::Block => RscFlags::FAILED,
                _ => RscFlags::FAILED | RscFlags::NEEDS_STOP,
            };
        } else if has_colon {
            // an inactive instance is free for other nodes
            self.set_history_name(rsc, None);
        } else {
            self.demands.push(RequiredAction::DropStop(rsc, node));
        }
        let resource = &self[rsc];
        if resource.role == Role::Stopped
            && resource.partial_migration.is_some_and(|(source, _)| source == node)
            && !resource.running_on.is_empty()
        {
            self[rsc].role = Role::Started;
        }
    }

    /// Records that the resource's state is known on the node. For anonymous instances, this holds for the whole clone.
    fn remember_known_state(&mut self, rsc: RscId, node: NodeId) {
        let mut next = Some(rsc).filter(|rsc| self[*rsc].role != Role::Unknown);
        while let Some(rsc) = next {
            if !self[rsc].known_on.contains(&node) {
                self[rsc].known_on.push(node);
            }
            next = self[rsc].parent.filter(|_| !self[rsc].is(RscFlags::UNIQUE));
        }
    }

    /// Fences a node that is offline although a managed resource is active there. Skips nodes in maintenance, and all
    /// but guests if fencing is disabled.
    fn fence_lost_host(&mut self, rsc: RscId, node: NodeId) {
        let state = &self[node];
        let is_lost = !state.online && !state.maintenance;
        if self[rsc].role <= Role::Stopped || !is_lost || !self[rsc].is(RscFlags::MANAGED) {
            return;
        }
        let id = self[rsc].id.clone();
        let mut reason = format!("{id} is thought to be active there");
        if self.is_guest(node) {
            self[rsc].flags |= RscFlags::FAILED | RscFlags::NEEDS_STOP;
        } else if !self.options.fencing_enabled {
            return;
        } else if self.is_remote(node)
            && self[node].connection.is_some_and(|connection| !self[connection].is(RscFlags::FAILED))
        {
            self[node].unseen = true;
            reason = format!(
                "{id} is active there (fencing will be revoked if remote connection can be re-established elsewhere)"
            );
        }
        self.fence_node(node, &reason, false);
    }

    /// Applies the `on-fail` reaction to an unresolved failure. It can require a stop or demotion, block or ban the
    /// resource, fence the node, or put the node in standby.
    fn apply_on_fail(&mut self, rsc: RscId, node: NodeId, reaction: OnFail) {
        let failed = RscFlags::FAILED | RscFlags::NEEDS_STOP;
        let is_active = !matches!(self[rsc].role, Role::Stopped | Role::Unknown);
        match reaction {
            OnFail::Ignore => {}
            OnFail::Demote => {
                self[rsc].flags |= RscFlags::FAILED;
                self.demand(rsc, Task::Demote, 0, node, false);
            }
            OnFail::Fence => {
                let reason = format!("{} failed there", self[rsc].id);
                self.fence_node(node, &reason, false);
            }
            OnFail::Standby => (self[node].standby, self[node].standby_on_fail) = (true, true),
            OnFail::Block => {
                self[rsc].flags.remove(RscFlags::MANAGED);
                self[rsc].flags |= RscFlags::BLOCKED;
            }
            OnFail::Migrate => self.add_location(rsc, Some(node), -INFINITY),
            OnFail::Stop => self[rsc].next_role = Role::Stopped,
            OnFail::Recover if is_active => {
                self[rsc].flags |= failed;
                self.demand(rsc, Task::Stop, 0, node, false);
            }
            OnFail::Recover => {}
            OnFail::RestartContainer => {
                self[rsc].flags |= failed;
                match self[rsc].container {
                    // its node is known when all histories are read
                    Some(container) if self.is_bundled(rsc) => self.containers_to_stop.push(container),
                    Some(container) => self.demand(container, Task::Stop, 0, node, false),
                    None if is_active => self.demand(rsc, Task::Stop, 0, node, false),
                    None => {}
                }
            }
            OnFail::ResetRemote => {
                self[rsc].flags |= failed;
                let remote = self.find_node(&self[rsc].id).filter(|_| self[rsc].is_connection);
                if let Some(remote) = remote.filter(|remote| self.is_remote(*remote) && !self[*remote].was_fenced)
                    && self.options.fencing_enabled
                {
                    self.fence_node(remote, "remote connection is unrecoverable", false);
                }
                if self[rsc].role > Role::Stopped {
                    self.demand(rsc, Task::Stop, 0, node, false);
                }
                if self[rsc].reconnect_interval > 0 {
                    self[rsc].next_role = Role::Stopped;
                }
            }
        }
    }
}
