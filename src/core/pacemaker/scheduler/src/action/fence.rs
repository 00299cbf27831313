//! Fencing and shutdown of nodes.

use super::{ActionFlags, ActionId, Key, Reason};
use crate::{OrderFlags, Plan};
use core_status::{Digest, NodeId, NodeKind, RscFlags, RscId, StartRequirement, Task};
use core_types::Level;
use std::borrow::Cow;

/// The reference's function that plans fencing.
const PLANNER: &str = "schedule_fencing_and_shutdowns";

impl Plan {
    /// Returns the action that fences or unfences a node, or creates it (`pe_fence_op()`). `action` defaults to
    /// `stonith-action`. If the node can be fenced, the action is required unless `is_optional`; changed parameters of
    /// unfencing devices require it, too. `has_delay` applies `priority-fencing-delay`.
    pub(crate) fn ensure_fence_action(
        &mut self,
        node: NodeId,
        action: Option<&str>,
        is_optional: bool,
        reason: Option<Cow<'static, str>>,
        has_delay: bool,
    ) -> ActionId {
        let method = action.unwrap_or(&self.status.options.fence_action).to_owned();
        let name = self.status[node].name.clone();
        let key = format!("stonith-{name}-{method}");
        let is_new = !self.cluster_actions.contains_key(&key);
        let fence = self.ensure_cluster_action(&key, Task::Fence, Some(node));
        let mut is_optional = is_optional;
        if is_new {
            let id = self.status[node].id.clone();
            for (name, value) in [("on_node", name), ("on_node_uuid", id), ("stonith_action", method)] {
                self[fence].add_meta(name, value);
            }
            if self.status.options.unfencing {
                is_optional &= !self.add_device_digests(fence, node);
            }
        }
        const DELAY: &str = "priority-fencing-delay";
        if self.status.options.priority_fencing_delay > 0 && (has_delay || self[fence].meta(DELAY).is_some()) {
            let delay = self.fencing_delay(node);
            self[fence].set_meta(DELAY, delay.to_string());
        }
        let reason = reason.map(Reason::Text);
        if !is_optional && self.status.can_fence(node) {
            self[fence].flags.remove(ActionFlags::OPTIONAL);
        }
        self[fence].set_reason(reason, false);
        fence
    }

    /// Adds the digests of all unfencing devices to a fence action. Returns whether parameters that are not private
    /// changed since the node was unfenced.
    fn add_device_digests(&mut self, fence: ActionId, node: NodeId) -> bool {
        let mut devices = Vec::new();
        for rsc in self.status.resource_order.iter().flat_map(|rsc| self.status.primitives(*rsc)) {
            let resource = &self.status[rsc];
            let provides = self.status.meta(rsc, "provides").is_some_and(|word| word.eq_ignore_ascii_case("unfencing"));
            if resource.is(RscFlags::FENCE_DEVICE) && (resource.is(RscFlags::NEEDS_UNFENCING) || provides) {
                devices.push(rsc);
            }
        }
        let (mut all, mut public, mut has_changed) = (String::new(), String::new(), false);
        for rsc in devices.into_iter().rev() {
            let digests = self.status.fencing_digests(rsc, node);
            let agent = self.status.definition(rsc).agent.clone().unwrap_or_default();
            let id = &self.status[rsc].id;
            let (known_all, known_public) = ("#digests-all", "#digests-secure");
            let is_known = |attribute: &str, digest: &Digest| {
                let known = self.status[node].attribute(attribute);
                known.map(|known| digest.forms().any(|form| known.contains(&format!("{id}:{agent}:{form}"))))
            };
            all += &format!("{id}:{agent}:{},", digests.all);
            public += &format!("{id}:{agent}:{},", digests.public);
            let name = &self.status[node].name;
            let remark = match is_known(known_all, &digests.all) {
                None | Some(true) => continue,
                Some(false) if is_known(known_public, &digests.public) == Some(true) => {
                    format!("Only 'private' parameters to {id} for unfencing {name} changed")
                }
                Some(false) => {
                    has_changed = true;
                    let digest = format!("{id}:{agent}:{}", digests.public);
                    format!("Parameters to {id} for unfencing {name} changed, try '{digest}'")
                }
            };
            self.add_remark(|_| remark);
        }
        self[fence].set_meta("digests-all", all);
        self[fence].set_meta("digests-secure", public);
        has_changed
    }

    /// Returns the delay in seconds that lets the node with the most important resources win (`node_priority_fencing_delay()`).
    fn fencing_delay(&self, node: NodeId) -> i32 {
        let status = &self.status;
        let members: Vec<NodeId> = status.nodes().filter(|node| status[*node].kind == NodeKind::Member).collect();
        let online = members.iter().filter(|node| status[**node].online).count();
        let priorities = || members.iter().map(|node| status[*node].priority);
        let (lowest, highest) = (priorities().min(), priorities().max());
        let has_majority = online > members.len() / 2;
        let is_important = lowest != highest && Some(status[node].priority) >= highest;
        let is_lost_member = status[node].kind == NodeKind::Member && !status[node].online;
        if is_lost_member && !has_majority && is_important { status.options.priority_fencing_delay } else { 0 }
    }

    /// Requires unfencing of `node` (`trigger_unfencing()`). If that is missing, offline, unclean or shutting down,
    /// unfences the nodes in the node table of `rsc` that are none of these. Does nothing if the cluster uses no
    /// unfencing, or if `rsc` is given and is no fence device.
    pub(crate) fn schedule_unfencing(&mut self, rsc: Option<RscId>, node: Option<NodeId>, reason: &str) {
        let is_device = |rsc: RscId| self.status[rsc].is(RscFlags::FENCE_DEVICE);
        if !self.status.options.unfencing || !rsc.is_none_or(is_device) {
            return;
        }
        let is_usable = |node: &NodeId| {
            let node = &self.status[*node];
            node.online && !node.unclean && !node.shutdown
        };
        let nodes: Vec<NodeId> = match (node.filter(is_usable), rsc) {
            (Some(node), _) => vec![node],
            (None, Some(rsc)) => self.status[rsc].allowed.nodes().filter(is_usable).collect(),
            (None, None) => Vec::new(),
        };
        for node in nodes {
            self.ensure_fence_action(node, Some("on"), false, Some(reason.to_owned().into()), false);
        }
    }

    /// Returns whether a node was unfenced since it started (`pcmk__node_unfenced()`).
    pub(crate) fn is_unfenced(&self, node: NodeId) -> bool {
        self.status[node].attribute("#node-unfenced").is_some_and(|time| time != "0")
    }

    /// Orders an action after the unfencing of a node, for fence devices and resources that require unfencing
    /// (`pcmk__order_vs_unfence()`). Requires the unfencing if the node was not unfenced yet.
    pub(crate) fn order_after_unfencing(&mut self, rsc: RscId, node: NodeId, action: ActionId, kinds: OrderFlags) {
        let is_device = self.status[rsc].is(RscFlags::FENCE_DEVICE) && self.status.options.unfencing;
        if !is_device && !self.status[rsc].is(RscFlags::NEEDS_UNFENCING) {
            return;
        }
        let unfence = self.ensure_fence_action(node, Some("on"), true, None, false);
        self.link(unfence, action, kinds);
        if !self.is_unfenced(node) {
            let reason = format!("required by {} {}", self.status[rsc].id, self[action].task);
            self.schedule_unfencing(None, Some(node), &reason);
        }
    }

    /// Creates the actions that fence nodes or shut them down (`schedule_fencing_and_shutdowns()`).
    pub(crate) fn schedule_fencing(&mut self) {
        let has_managed = self
            .status
            .resource_order
            .clone()
            .into_iter()
            .any(|rsc| self.status.has_flag_inside(rsc, RscFlags::MANAGED));
        if !has_managed {
            let text = "No fencing will be done until there are resources to manage";
            self.status.note(Level::Notice, PLANNER, |_| text.to_owned());
        }
        let (mut fences, mut shutdowns, mut dc_action) = (Vec::new(), Vec::new(), None);
        let mut is_safe = true;
        for node in self.status.nodes().collect::<Vec<_>>() {
            let state = &self.status[node];
            let (is_dc, is_unclean, must_shut_down) = (state.is_dc, state.unclean, state.online && state.shutdown);
            if self.status.is_guest(node) {
                if state.requires_reset && has_managed && self.status.can_fence(node) {
                    self.fence_guest(node);
                }
                continue;
            }
            let can_fence = has_managed && self.status.can_fence(node);
            if is_unclean && !can_fence {
                is_safe = false;
                let text = format!("Node {} is unclean but cannot be fenced", state.name);
                self.status.report(Level::Warning, PLANNER, text);
            }
            if is_unclean && can_fence {
                let text = format!("Scheduling node {} for fencing", self.status[node].name);
                self.status.report(Level::Warning, "schedule_fencing", text);
                let fence = self.ensure_fence_action(node, None, false, Some("node is unclean".into()), false);
                self.order_around_fencing(fence, node);
                if is_dc {
                    dc_action = Some(fence);
                } else {
                    if let Some(last) = fences.last().filter(|_| !self.status.options.concurrent_fencing) {
                        self.link(*last, fence, OrderFlags::OPTIONAL);
                    }
                    fences.push(fence);
                }
            } else if must_shut_down && !self.status.is_guest_or_remote(node) {
                let shutdown = self.create_shutdown_action(node);
                if is_dc {
                    dc_action = Some(shutdown);
                } else {
                    shutdowns.push(shutdown);
                }
            }
        }
        if !is_safe && !self.status.options.fencing_enabled {
            let text = "Resource functionality and data integrity cannot be guaranteed (configure, enable, and test \
                        fencing to correct this)";
            self.status.report(Level::Warning, PLANNER, text);
        } else if !is_safe && !self.status.options.has_quorum {
            let text = "Unclean nodes will not be fenced until quorum is attained or no-quorum-policy is set to ignore";
            self.status.note(Level::Notice, PLANNER, |_| text.to_owned());
        }
        // the node that runs the transition comes last
        let Some(dc_action) = dc_action else { return };
        if self[dc_action].task == Task::Shutdown {
            for shutdown in shutdowns.into_iter().rev() {
                self.link(shutdown, dc_action, OrderFlags::OPTIONAL);
            }
        }
        let all = self.status.options.concurrent_fencing;
        for fence in fences.into_iter().rev().take(if all { usize::MAX } else { 1 }) {
            self.link(fence, dc_action, OrderFlags::OPTIONAL);
        }
    }

    /// Creates the shutdown of a node, after all stops on it (`pcmk__new_shutdown_action()`).
    fn create_shutdown_action(&mut self, node: NodeId) -> ActionId {
        let key = format!("do_shutdown-{}", self.status[node].name);
        let shutdown = self.ensure_cluster_action(&key, Task::Shutdown, Some(node));
        self[shutdown].flags.remove(ActionFlags::OPTIONAL);
        for stop in self.newest_first() {
            let action = &self[stop];
            let Some(rsc) = action.rsc.filter(|_| action.node == Some(node) && action.task == Task::Stop) else {
                continue;
            };
            let resource = &self.status[rsc];
            let is_left_alone = resource.is(RscFlags::MAINTENANCE) || self.status[node].maintenance;
            if is_left_alone || !resource.flags.intersects(RscFlags::MANAGED | RscFlags::BLOCKED) {
                continue;
            }
            self[stop].flags.remove(ActionFlags::OPTIONAL);
            self.order_actions(stop, shutdown, OrderFlags::OPTIONAL | OrderFlags::NEEDS_FIRST);
        }
        self[shutdown].add_meta("op_no_wait", "true");
        shutdown
    }

    /// Creates the pseudo-action that stands for fencing a guest node (`pcmk__fence_guest()`). It follows the stop of
    /// the guest's container, or the fencing of its host, or else the stop of its connection.
    fn fence_guest(&mut self, node: NodeId) {
        let container = self.status.guest_container(node);
        let find = |plan: &Plan, rsc: Option<RscId>, task| plan.find_newest_action(rsc?, &task, None);
        let stop = find(self, container, Task::Stop);
        let method = if find(self, container, Task::Start).is_some() { "reboot" } else { "off" };
        let fence = self.ensure_fence_action(node, Some(method), false, Some("guest is unclean".into()), false);
        self[fence].flags |= ActionFlags::PSEUDO | ActionFlags::RUNNABLE;
        let needs_stop = OrderFlags::NEEDS_FIRST | OrderFlags::IMPLIES_THEN;
        match stop {
            Some(stop) if self[stop].is(ActionFlags::PSEUDO) => {
                // the container stops because its own node is fenced
                if let Some(host) = self[stop].node {
                    let parent = self.ensure_fence_action(host, None, false, None, false);
                    self.link(parent, fence, needs_stop);
                }
            }
            Some(stop) => drop(self.link(stop, fence, needs_stop)),
            None => {
                if let Some(stop) = find(self, self.status[node].connection, Task::Stop) {
                    self.link(stop, fence, OrderFlags::OPTIONAL);
                }
            }
        }
        self.order_around_fencing(fence, node);
    }

    /// Orders the actions of all resources relative to fencing a node (`pcmk__order_vs_fence()`).
    fn order_around_fencing(&mut self, fence: ActionId, node: NodeId) {
        for top in self.status.resource_order.clone() {
            for rsc in self.status.primitives(top) {
                if self.status[rsc].is(RscFlags::MANAGED) {
                    self.order_start_after_fencing(rsc, fence, node);
                    self.replace_stops_by_fencing(rsc, fence, node);
                }
            }
        }
    }

    /// Orders those actions of a resource after `fence` that require fencing. Starts that only require quorum wait if
    /// the resource's state on the fenced node is unknown.
    fn order_start_after_fencing(&mut self, rsc: RscId, fence: ActionId, node: NodeId) {
        for action in self.rsc(rsc).actions.clone().into_iter().rev() {
            match self[action].needs {
                StartRequirement::Nothing => {}
                StartRequirement::Fencing => drop(self.link(fence, action, OrderFlags::OPTIONAL)),
                // without fencing, only an unknown state must be waited for
                StartRequirement::Quorum => {
                    let may_run = self.status[rsc].allowed.get(node).is_some();
                    if self[action].task == Task::Start && may_run && !self.is_known_on(rsc, node) {
                        self.link(fence, action, OrderFlags::OPTIONAL | OrderFlags::NEEDS_FIRST);
                    }
                }
            }
        }
    }

    /// Returns whether the state of a resource, or of its anonymous clone, is known on a node.
    fn is_known_on(&self, rsc: RscId, node: NodeId) -> bool {
        let resource = &self.status[rsc];
        let clone = resource.parent.map(|parent| &self.status[parent]).filter(|parent| parent.is_anonymous_clone());
        resource.known_on.contains(&node) || clone.is_some_and(|clone| clone.known_on.contains(&node))
    }

    /// Makes stops and demotes on a fenced node pseudo-actions, because fencing does their work (`order_stop_vs_fencing()`).
    /// They follow the fencing if the resource requires that, or if the node is a guest.
    fn replace_stops_by_fencing(&mut self, rsc: RscId, fence: ActionId, node: NodeId) {
        let is_bundled = self.status.is_bundled(rsc);
        let is_implied = self.status[rsc].is(RscFlags::NEEDS_FENCING) || self.status.is_guest(node);
        let stops = self.find_actions(rsc, &Key::once(Task::Stop), Some(node));
        let top = self.status.top_level(rsc);
        let parent_stop =
            if is_implied && !stops.is_empty() { self.find_newest_action(top, &Task::Stop, None) } else { None };
        for stop in stops {
            self[stop].flags |= ActionFlags::PSEUDO | ActionFlags::RUNNABLE;
            if is_implied {
                if !is_bundled {
                    self.link(fence, stop, OrderFlags::PRESERVE);
                }
                if let Some(parent_stop) = parent_stop {
                    self.link(fence, parent_stop, OrderFlags::PRESERVE);
                }
            }
            if self.status[rsc].is(RscFlags::FAILED) {
                self.status.note(Level::Notice, "order_stop_vs_fencing", |status| {
                    let (id, node) = (&status[rsc].id, &status[node].name);
                    let time = if is_implied { "after" } else { "because" };
                    format!("Stop of failed resource {id} is implicit {time} {node} is fenced")
                });
            }
            if self.status[rsc].is(RscFlags::NOTIFY) {
                self.notify_after_fencing(stop, rsc, fence);
            }
        }
        let has_failed = self.status[rsc].is(RscFlags::FAILED);
        for demote in self.find_actions(rsc, &Key::once(Task::Demote), Some(node)) {
            if !self.status[node].online || self.status[node].unclean || has_failed {
                self[demote].flags |= ActionFlags::PSEUDO | ActionFlags::RUNNABLE;
                if is_implied && !is_bundled {
                    self.link(fence, demote, OrderFlags::PRESERVE | OrderFlags::OPTIONAL);
                }
            }
        }
    }
}
