//! Where resources are active, and in which role.

use super::{Kind, Recovery, RscFlags};
use crate::{NodeId, Role, RscId, Status};
use core_values::INFINITY;

/// A resource's current node, and two counts of the nodes on which it is active (`pe__find_active_on()`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ActiveSummary {
    /// The node that counts as the current one; `None` if the resource is not active.
    pub node: Option<NodeId>,
    /// Number of nodes on which the resource is active.
    pub all: usize,
    /// Number of those nodes that are online and clean.
    pub clean: usize,
}

/// Which nodes of a resource are meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// Nodes on which the resource is active.
    Now,
    /// Also the node on which an operation has not ended.
    Pending,
}

impl Status {
    /// Counts the nodes on which a resource is active, and selects one as its current node. That is the source of a
    /// partial migration, or the first online and clean node if the resource needs no fencing. Otherwise it is the
    /// first node.
    #[must_use]
    pub fn summarize_active(&self, rsc: RscId) -> ActiveSummary {
        let resource = &self[rsc];
        let is_clean = |node: NodeId| self[node].online && !self[node].unclean;
        let mut active = ActiveSummary { all: resource.running_on.len(), ..ActiveSummary::default() };
        for node in resource.running_on.iter().copied() {
            active.clean += usize::from(is_clean(node));
            let is_preferred = match resource.partial_migration {
                Some((source, _)) => node == source,
                None if resource.is(RscFlags::NEEDS_FENCING) => false,
                None => is_clean(node) && !active.node.is_some_and(is_clean),
            };
            if is_preferred || active.node.is_none() {
                active.node = Some(node);
            }
        }
        active
    }

    /// Returns the node that [`Status::summarize_active`] selects; `None` if the resource is not active (`pe__current_node()`).
    #[must_use]
    pub fn current_node(&self, rsc: RscId) -> Option<NodeId> {
        self.summarize_active(rsc).node
    }

    /// Returns whether a primitive is active on several nodes. Offline and unclean nodes count only if it requires
    /// fencing.
    fn is_multiply_active(&self, rsc: RscId) -> bool {
        let active = self.summarize_active(rsc);
        let count = if self[rsc].is(RscFlags::NEEDS_FENCING) { active.all } else { active.clean };
        self[rsc].is_primitive() && count > 1
    }

    /// Returns whether any part of a resource is active, or with `all` every part (`active()`). A managed primitive
    /// does not count as active on a node that is cleanly offline.
    #[must_use]
    pub fn is_active(&self, rsc: RscId, all: bool) -> bool {
        let resource = &self[rsc];
        let children = &resource.children;
        match &resource.kind {
            Kind::Primitive => resource.running_on.iter().any(|node| {
                let node = &self[*node];
                node.unclean || node.online || !resource.is(RscFlags::MANAGED)
            }),
            Kind::Group(_) if children.is_empty() => false,
            Kind::Group(_) | Kind::Clone(_) if all => children.iter().all(|child| self.is_active(*child, all)),
            Kind::Group(_) | Kind::Clone(_) => children.iter().any(|child| self.is_active(*child, all)),
            Kind::Bundle(bundle) => {
                let mut parts = bundle.replicas.iter().flat_map(|replica| {
                    [replica.ip, replica.child, Some(replica.container), replica.connection].into_iter().flatten()
                });
                if all {
                    parts.all(|part| self.is_active(part, all))
                } else {
                    parts.any(|part| self.is_active(part, all))
                }
            }
        }
    }

    /// Returns the current role, or the next one if `is_current` is false (`state()`). A group or clone has the highest
    /// role of its parts. A bundle's role is unknown.
    #[must_use]
    pub fn role(&self, rsc: RscId, is_current: bool) -> Role {
        let resource = &self[rsc];
        match resource.kind {
            Kind::Primitive if is_current => resource.role,
            Kind::Primitive => resource.next_role,
            Kind::Bundle(_) => Role::Unknown,
            _ => resource.children.iter().map(|child| self.role(*child, is_current)).max().unwrap_or_default(),
        }
    }

    /// Returns the nodes on which a resource or anything inside it is active (`location()`).
    #[must_use]
    pub fn locations(&self, rsc: RscId, when: When) -> Vec<NodeId> {
        let mut found = Vec::new();
        for rsc in self.primitives(rsc) {
            let resource = &self[rsc];
            let pending = resource.pending.as_ref().map(|(_, node)| *node).filter(|_| when == When::Pending);
            for node in resource.running_on.iter().copied().chain(pending) {
                if !found.contains(&node) {
                    found.push(node);
                }
            }
        }
        found
    }

    /// Returns the first node on which a resource or anything inside it is active, or where an operation has not ended.
    pub(crate) fn first_location(&self, rsc: RscId) -> Option<NodeId> {
        let resource = &self[rsc];
        if resource.children.is_empty() {
            let pending = resource.pending.as_ref().map(|(_, node)| *node);
            return resource.running_on.first().copied().or(pending);
        }
        resource.children.iter().find_map(|child| self.first_location(*child))
    }

    /// Records that a resource and its parents are active on a node (`native_add_running()`). Gives an unmanaged
    /// resource the score `INFINITY` there, and applies `multiple-active`. Unless `has_failed` is set, adds its
    /// priority to the node.
    pub(crate) fn add_running(&mut self, rsc: RscId, node: NodeId, has_failed: bool) {
        let (mut rsc, mut has_failed) = (rsc, has_failed);
        while !self[rsc].running_on.contains(&node) {
            self[rsc].running_on.push(node);
            if self[rsc].is_primitive() {
                self[node].running.push(rsc);
                self.add_node_priority(rsc, node, has_failed);
                if self[node].maintenance {
                    self[rsc].flags.remove(RscFlags::MANAGED);
                }
            }
            let parent = self[rsc].parent;
            if !self[rsc].is(RscFlags::MANAGED) {
                self.add_location(rsc, Some(node), INFINITY);
                let mut outer = parent.filter(|_| self[node].online);
                while let Some(parent) = outer {
                    self[parent].running_on.push(node);
                    outer = self[parent].parent;
                }
                return;
            }
            if self.is_multiply_active(rsc) {
                self.handle_multiply_active(rsc);
            }
            match parent {
                Some(parent) => (rsc, has_failed) = (parent, false),
                None => return,
            }
        }
    }

    /// Stops or blocks a resource that is active on several nodes, as its `multiple-active` says.
    fn handle_multiply_active(&mut self, rsc: RscId) {
        match self[rsc].recovery {
            Recovery::StopOnly => self.ban_everywhere(rsc),
            Recovery::Block => {
                let parent = self[rsc].parent.filter(|parent| {
                    let parent = &self[*parent];
                    (parent.is_group() || parent.bundle().is_some()) && parent.recovery == Recovery::Block
                });
                let mut blocked = parent.map_or_else(Vec::new, |parent| self[parent].children.clone());
                blocked.push(rsc);
                for rsc in blocked {
                    self[rsc].flags.remove(RscFlags::MANAGED);
                    self[rsc].flags |= RscFlags::BLOCKED;
                }
            }
            Recovery::StopStart | Recovery::StopUnexpected => {}
        }
    }

    /// Replaces a resource's scores by `-INFINITY` on every node. Does not change those of its children.
    pub(crate) fn ban_everywhere(&mut self, rsc: RscId) {
        let mut scores = crate::Scores::default();
        for node in self.nodes() {
            scores.insert(node, crate::Entry { score: -INFINITY, ..self.default_entry(node) });
        }
        self[rsc].allowed = scores;
    }

    /// Adds a resource's priority to its node, and to the hosts of a guest (`native_priority_to_node()`).
    fn add_node_priority(&mut self, rsc: RscId, node: NodeId, has_failed: bool) {
        let priority = self[rsc].priority;
        if priority == 0 || has_failed {
            return;
        }
        let priority = priority + i32::from(self[rsc].role == Role::Promoted);
        let hosts = self.guest_container(node).map_or_else(Vec::new, |container| self[container].running_on.to_vec());
        for node in hosts.into_iter().chain([node]) {
            self[node].priority = self[node].priority.saturating_add(priority);
        }
    }
}
