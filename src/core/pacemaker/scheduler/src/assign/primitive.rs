//! Chooses a node for a primitive, and records the choice.

use super::{Step, preference::MergeOptions};
use crate::{ActionFlags, Plan, constraint::ColocationId, explain::Cause};
use core_status::{NoQuorumPolicy, NodeId, Role, RscFlags, RscId, Scores, Task};
use core_values::INFINITY;

impl Plan {
    /// Pushes the steps that assign a primitive's primaries, apply its colocations and choose its node
    /// (`pcmk__primitive_assign()`). Does nothing if it is assigned or being assigned.
    pub(super) fn place_primitive(&mut self, rsc: RscId, prefer: Option<NodeId>, steps: &mut Vec<Step>) {
        let resource = &self.status[rsc];
        if !resource.is(RscFlags::PROVISIONAL) || resource.is(RscFlags::ASSIGNING) {
            return;
        }
        self.status[rsc].flags |= RscFlags::ASSIGNING;
        steps.push(Step::Choose(rsc, prefer));
        steps.extend(self.rsc(rsc).this_with.iter().rev().map(|colocation| Step::Follow(rsc, *colocation)));
    }

    /// Returns a copy of a resource's node scores if the colocation may have to be undone. That is so for the promoted
    /// role and for finite negative scores.
    pub(super) fn backup_scores_for(&self, rsc: RscId, colocation: ColocationId) -> Option<Scores> {
        let colocation = self.colocation(colocation);
        let is_soft_ban = colocation.score < 0 && colocation.score > -INFINITY;
        (colocation.dependent_role >= Role::Promoted || is_soft_ban)
            .then(|| self.status[rsc].allowed.copy_without_counts())
    }

    /// Applies a colocation. Restores the scores in `archive` if it leaves no usable node.
    pub(super) fn apply_colocation_or_restore(
        &mut self,
        rsc: RscId,
        colocation: ColocationId,
        archive: Option<Scores>,
    ) {
        let primary = self.colocation(colocation).primary;
        self.apply_colocation(rsc, primary, colocation);
        if let Some(archive) = archive.filter(|_| !self.has_usable_node(&self.status[rsc].allowed)) {
            self.status[rsc].allowed = archive;
        }
    }

    /// Adds the node scores of a primitive's dependents to its own, and assigns it to a node or to none. An unmanaged
    /// primitive stays on its current node.
    pub(super) fn choose_node(&mut self, rsc: RscId, prefer: Option<NodeId>) {
        for colocation in self.rsc(rsc).with_this.clone() {
            if self.has_influence(self.colocation(colocation), None) {
                let select = MergeOptions { active: true, ..MergeOptions::default() };
                self.add_dependent_scores(rsc, colocation, select);
            }
        }
        let (role, next_role) = (self.status[rsc].role, self.status[rsc].next_role);
        let options = &self.status.options;
        if next_role == Role::Stopped {
            self.ban_everywhere(rsc, Cause::Stopped);
        } else if next_role > role && !options.has_quorum && options.no_quorum_policy == NoQuorumPolicy::Freeze {
            self.status[rsc].next_role = role;
        }
        self.record_scores("pcmk__primitive_assign", rsc);
        let options = &self.status.options;
        let stops_all = options.stop_all;
        if options.fencing_enabled && !options.has_fence_device {
            self.status[rsc].flags.remove(RscFlags::MANAGED);
        }
        if !self.status[rsc].is(RscFlags::MANAGED) {
            self.status[rsc].next_role = role;
            self.finalize_assignment(rsc, self.status.current_node(rsc), true);
        } else if stops_all {
            self.finalize_assignment(rsc, None, true);
        } else {
            self.choose_best_node(rsc, prefer);
        }
        self.status[rsc].flags.remove(RscFlags::ASSIGNING);
        if self.status[rsc].is_connection {
            self.update_connected_node(rsc);
        }
    }

    /// Bans a resource from every node and clears its assigned node. `cause` is recorded for explanations.
    pub(super) fn ban_everywhere(&mut self, rsc: RscId, cause: Cause) {
        self.status.add_location(rsc, None, -INFINITY);
        self.record_cause(rsc, cause);
        self.status[rsc].assigned = None;
    }

    /// Assigns a primitive to the usable node with the highest score, or to none (`assign_best_node()`). Among equal
    /// scores, `prefer` wins. So does the current node if the score is positive, except for instances of unique clones.
    fn choose_best_node(&mut self, rsc: RscId, prefer: Option<NodeId>) {
        let prefer = prefer.or(self.ban_insufficient_capacity(rsc));
        let current = self.status.current_node(rsc);
        let allowed = &self.status[rsc].allowed;
        let score = |node: NodeId| allowed.score(node).unwrap_or(-INFINITY);
        let Some(best) = self.best_node(allowed, current) else {
            self.finalize_assignment(rsc, None, false);
            return;
        };
        let preferred = prefer.filter(|node| {
            allowed.get(*node).is_some() && score(*node) >= score(best) && score(*node) >= 0 && self.is_usable(*node)
        });
        let is_free_instance = self.status[rsc]
            .parent
            .is_some_and(|parent| self.status[parent].is_clone() && self.status[parent].is(RscFlags::UNIQUE));
        let stays = current.filter(|node| {
            !is_free_instance
                && score(best) > 0
                && self.is_usable(best)
                && self.is_usable(*node)
                && self.status[*node].score >= 0
                && score(*node) == score(best)
        });
        self.finalize_assignment(rsc, preferred.or(stays).or(Some(best)), false);
    }

    /// Assigns a primitive to `chosen` and consumes that node's capacity (`pcmk__finalize_assignment()`). Without a
    /// node, or with a banned or unusable one, the primitive will stop. With `force`, any node is accepted.
    fn finalize_assignment(&mut self, rsc: RscId, chosen: Option<NodeId>, force: bool) {
        let score_on = |node: NodeId| match self.status[rsc].allowed.score(node) {
            Some(score) if !force => score,
            _ => self.status[node].score,
        };
        let is_possible =
            |node: &NodeId| force || (score_on(*node) >= 0 && (self.is_usable(*node) || self.status.is_guest(*node)));
        let chosen = chosen.filter(is_possible).map(|node| (node, score_on(node)));
        self.unassign(rsc);
        self.status[rsc].flags.remove(RscFlags::PROVISIONAL);
        match chosen {
            Some((node, score)) => {
                self.status[rsc].assigned = Some(node);
                self.rsc_mut(rsc).assigned_score = score;
                self.assigned_counts[node.index()] += 1;
                self.consume_capacity(node, rsc);
                self.record_utilization(rsc, node);
            }
            None => {
                self.set_next_role_stopped(rsc);
                self.disable_actions(rsc);
            }
        }
    }

    /// Requires the stop of a resource that will not run, and disables its start and recurring operations.
    fn disable_actions(&mut self, rsc: RscId) {
        for index in 0..self.rsc(rsc).actions.len() {
            let id = self.rsc(rsc).actions[index];
            let action = &mut self[id];
            let expects_stopped = action.meta("op_target_rc") == Some("7");
            match action.task {
                Task::Stop => action.flags.remove(ActionFlags::OPTIONAL),
                Task::Start => action.flags.remove(ActionFlags::RUNNABLE),
                _ if action.key.interval() > 0 && !expects_stopped => action.flags.remove(ActionFlags::RUNNABLE),
                _ => {}
            }
        }
    }

    /// Undoes a primitive's assignment, if any, and releases the node's capacity (`pcmk__unassign_resource()`).
    pub(super) fn unassign(&mut self, rsc: RscId) {
        if let Some(node) = self.status[rsc].assigned.take() {
            self.status[rsc].flags |= RscFlags::PROVISIONAL;
            self.assigned_counts[node.index()] -= 1;
            self.release_capacity(node, rsc);
        }
    }

    /// Assigns a resource and everything inside it to no node, so that they stop (`pcmk__assign_resource()`). Returns
    /// whether any had a node before.
    pub(crate) fn assign_nowhere(&mut self, rsc: RscId) -> bool {
        let mut has_changed = false;
        for rsc in self.status.primitives(rsc) {
            has_changed |= self.status[rsc].assigned.is_some();
            self.finalize_assignment(rsc, None, true);
        }
        has_changed
    }

    /// Marks a remote or guest node as online if its connection will run, or else as shutting down
    /// (`remote_connection_assigned()`).
    fn update_connected_node(&mut self, connection: RscId) {
        let Some(node) = self.status.find_node(&self.status[connection].id) else { return };
        if self.status[connection].assigned.is_some() && self.status[connection].next_role != Role::Stopped {
            self.status[node].online = true;
            if self.status[node].unseen {
                self.status[node].unclean = false;
            }
        } else {
            self.status[node].shutdown = true;
        }
    }
}
