//! Constraints that the cluster adds: how a resource restarts, and how the parts of a collective depend on each other.

use crate::{OrderFlags, Plan, explain::Cause};
use core_status::{Group, Kind, NodeId, PlacementStrategy, Role, RscFlags, RscId, Task};
use core_values::INFINITY;

/// Preference of a connection for the node of its container, if it may run behind another connection.
const NEAR_CONTAINER: i32 = 10_000;

/// The previous member of a group, and the last one before the current member that is active.
#[derive(Default)]
struct EarlierMembers {
    member: Option<RscId>,
    active: Option<RscId>,
}

impl Plan {
    /// Adds the implicit orderings and colocations of a resource and of everything inside it
    /// (`internal_constraints()`).
    pub(crate) fn add_internal_constraints(&mut self, rsc: RscId) {
        match self.status[rsc].kind {
            Kind::Primitive => self.constrain_primitive(rsc),
            Kind::Group(group) => self.constrain_group(rsc, group),
            Kind::Clone(_) => self.constrain_clone(rsc),
            Kind::Bundle(_) => self.constrain_bundle(rsc),
        }
    }

    /// Orders the start of `first` before the start of `then`.
    fn order_starts(&mut self, first: RscId, then: RscId, kinds: OrderFlags) {
        self.order_tasks(first, &Task::Start, then, &Task::Start, kinds);
    }

    /// Orders the stop of `first` before the stop of `then`.
    fn order_stops(&mut self, first: RscId, then: RscId, kinds: OrderFlags) {
        self.order_tasks(first, &Task::Stop, then, &Task::Stop, kinds);
    }

    /// Adds the implicit constraints of a managed primitive (`pcmk__primitive_internal_constraints()`). They cover
    /// restarts, promotion, unfencing, utilization and its container, and ban fence devices and connections from remote
    /// nodes.
    fn constrain_primitive(&mut self, rsc: RscId) {
        let resource = &self.status[rsc];
        if !resource.is(RscFlags::MANAGED) {
            return;
        }
        let is_promotable =
            self.status[self.status.top_level(rsc)].is(RscFlags::PROMOTABLE) || resource.role > Role::Unpromoted;
        let is_device = resource.is(RscFlags::FENCE_DEVICE);
        let needs_unfencing = !is_device && self.status.options.unfencing && resource.is(RscFlags::NEEDS_UNFENCING);
        let needs_capacity = !self.status.definition(rsc).utilization.is_empty()
            && self.status.options.placement != PlacementStrategy::Default;
        let restart = OrderFlags::OPTIONAL | OrderFlags::IMPLIES_THEN | OrderFlags::RESTART;
        self.order_tasks(rsc, &Task::Stop, rsc, &Task::Start, restart);
        if is_promotable {
            self.order_tasks(rsc, &Task::Demote, rsc, &Task::Stop, OrderFlags::IMPLIES_FIRST_IF_PROMOTED);
            self.order_tasks(rsc, &Task::Start, rsc, &Task::Promote, OrderFlags::NEEDS_FIRST);
        }
        let cleared = OrderFlags::SAME_NODE | OrderFlags::THEN_CANCELS_FIRST;
        self.order_tasks(rsc, &Task::DeleteHistory, rsc, &Task::Monitor, cleared);
        if needs_unfencing {
            for node in self.allowed_nodes(rsc) {
                self.order_restart_around_unfencing(rsc, node);
            }
        }
        if needs_capacity {
            let allowed = self.allowed_nodes(rsc);
            self.order_by_capacity(rsc, &allowed);
        }
        if let Some(container) = self.status[rsc].container {
            self.constrain_to_container(rsc, container);
        }
        if is_device || self.status[rsc].is_connection {
            self.ban_from_remote_nodes(rsc);
        }
    }

    /// Makes a resource stop before a node is unfenced, and start afterwards (`pcmk__order_restart_vs_unfence()`).
    fn order_restart_around_unfencing(&mut self, rsc: RscId, node: NodeId) {
        let unfence = self.ensure_fence_action(node, Some("on"), true, None, false);
        self.order_after(rsc, &Task::Stop, unfence, OrderFlags::OPTIONAL | OrderFlags::SAME_NODE);
        self.order_before(unfence, rsc, &Task::Start, OrderFlags::IMPLIES_THEN_ON_NODE | OrderFlags::SAME_NODE);
    }

    /// Orders and colocates a resource with its `container`. If that is a remote node's connection or a guest node's
    /// container, bans the resource from all other nodes instead. A guest's own connection is always ordered and
    /// colocated.
    fn constrain_to_container(&mut self, rsc: RscId, container: RscId) {
        let may_be_remote = self.status[rsc].is(RscFlags::REMOTE_ON_REMOTE);
        let mut connection = None;
        if self.status[rsc].is_connection {
            if !may_be_remote {
                self.ban_from_remote_nodes(container);
            }
            self.order_tasks(container, &Task::Monitor, rsc, &Task::Stop, OrderFlags::OPTIONAL);
        } else if self.status[container].is_connection {
            connection = Some(container);
        } else {
            connection = self.status.guest_connection(container);
        }
        if let Some(connection) = connection {
            // the resource runs on the guest itself
            self.ban_by_connection(rsc, |other| other != Some(connection));
            return;
        }
        self.order_starts(container, rsc, OrderFlags::IMPLIES_THEN | OrderFlags::NEEDS_FIRST);
        self.order_stops(rsc, container, OrderFlags::IMPLIES_FIRST);
        self.add_internal_colocation(rsc, container, if may_be_remote { NEAR_CONTAINER } else { INFINITY }, true);
    }

    /// Bans a resource from the nodes whose connection resource satisfies `is_forbidden`. Cluster nodes have `None`.
    fn ban_by_connection(&mut self, rsc: RscId, is_forbidden: impl Fn(Option<RscId>) -> bool) {
        let allowed = &self.status[rsc].allowed;
        let nodes: Vec<NodeId> = allowed.nodes().filter(|node| is_forbidden(self.status[*node].connection)).collect();
        for node in nodes {
            if let Some(entry) = self.status[rsc].allowed.get_mut(node) {
                entry.score = -INFINITY;
            }
        }
        self.record_cause(rsc, Cause::Container);
    }

    /// Bans a resource from all remote and guest nodes.
    fn ban_from_remote_nodes(&mut self, rsc: RscId) {
        self.ban_by_connection(rsc, |connection| connection.is_some());
    }

    /// Orders a group's pseudo-actions, and adds the orderings and colocations of its members
    /// (`pcmk__group_internal_constraints()`).
    fn constrain_group(&mut self, rsc: RscId, group: Group) {
        self.order_tasks(rsc, &Task::Stop, rsc, &Task::Stopped, OrderFlags::NEEDS_FIRST);
        self.order_tasks(rsc, &Task::Stopped, rsc, &Task::Start, OrderFlags::OPTIONAL);
        self.order_tasks(rsc, &Task::Start, rsc, &Task::Started, OrderFlags::NEEDS_FIRST);
        let mut before = EarlierMembers::default();
        for member in self.status[rsc].children.clone() {
            self.add_internal_constraints(member);
            self.constrain_member(rsc, group, member, &before);
            if !self.status[member].running_on.is_empty() {
                let is_gap = before.member.is_some_and(|member| self.status[member].running_on.is_empty());
                if let Some(active) = before.active.filter(|_| group.is_ordered && is_gap) {
                    self.order_stops(member, active, OrderFlags::OPTIONAL);
                }
                before.active = Some(member);
            }
            before.member = Some(member);
        }
    }

    /// Orders a member relative to its group and to the member before it, and colocates it with that member
    /// (`member_internal_constraints()`).
    fn constrain_member(&mut self, rsc: RscId, group: Group, member: RscId, before: &EarlierMembers) {
        let is_promotable = self.status[self.status.top_level(rsc)].is(RscFlags::PROMOTABLE);
        let is_first = before.member.is_none();
        let (down, after_down) = if is_first && group.is_ordered {
            (OrderFlags::SHOWS_FIRST | OrderFlags::OPTIONAL, OrderFlags::IMPLIES_THEN)
        } else {
            (OrderFlags::SHOWS_FIRST, OrderFlags::SHOWS_THEN)
        };
        if let Some(previous) = before.member.filter(|_| group.is_colocated) {
            self.add_internal_colocation(member, previous, INFINITY, self.status[member].is(RscFlags::CRITICAL));
        }
        let after_up = OrderFlags::NEEDS_FIRST | OrderFlags::IMPLIES_THEN | OrderFlags::SHOWS_THEN;
        if is_promotable {
            self.order_tasks(rsc, &Task::Demote, member, &Task::Demote, down);
            self.order_tasks(member, &Task::Demote, rsc, &Task::Demoted, after_down);
            self.order_tasks(member, &Task::Promote, rsc, &Task::Promoted, after_up);
            self.order_tasks(rsc, &Task::Promote, member, &Task::Promote, OrderFlags::SHOWS_FIRST);
        }
        self.order_stops(rsc, member, down);
        self.order_tasks(member, &Task::Stop, rsc, &Task::Stopped, after_down);
        self.order_starts(rsc, member, OrderFlags::SHOWS_FIRST);
        self.order_tasks(member, &Task::Start, rsc, &Task::Started, after_up);
        let needed = OrderFlags::IMPLIES_THEN | OrderFlags::NEEDS_FIRST;
        let (first, kinds) = match before.member {
            _ if !group.is_ordered => (rsc, needed | OrderFlags::SHOWS_FIRST),
            None => (rsc, OrderFlags::empty()),
            Some(previous) => (previous, needed),
        };
        self.order_starts(first, member, kinds);
        let previous = before.member.filter(|_| group.is_ordered);
        if let Some(previous) = previous {
            self.order_stops(member, previous, OrderFlags::OPTIONAL | OrderFlags::RESTART);
        }
        if is_promotable {
            self.order_tasks(first, &Task::Promote, member, &Task::Promote, kinds);
            if let Some(previous) = previous {
                self.order_tasks(member, &Task::Demote, previous, &Task::Demote, OrderFlags::OPTIONAL);
            }
        }
    }

    /// Orders the starts, stops and role changes of a clone's instances between the clone's pseudo-actions
    /// (`clone_internal_constraints()`). Instances of an ordered clone start by ascending number and stop in reverse.
    fn constrain_clone(&mut self, rsc: RscId) {
        self.order_tasks(rsc, &Task::Stopped, rsc, &Task::Start, OrderFlags::OPTIONAL);
        self.order_tasks(rsc, &Task::Start, rsc, &Task::Started, OrderFlags::NEEDS_FIRST);
        self.order_tasks(rsc, &Task::Stop, rsc, &Task::Stopped, OrderFlags::NEEDS_FIRST);
        let is_promotable = self.status[rsc].is(RscFlags::PROMOTABLE);
        if is_promotable {
            self.order_tasks(rsc, &Task::Demoted, rsc, &Task::Stop, OrderFlags::OPTIONAL);
            self.order_tasks(rsc, &Task::Started, rsc, &Task::Promote, OrderFlags::NEEDS_FIRST);
        }
        let is_ordered = self.status[rsc].clone_kind().is_some_and(|kind| kind.is_ordered);
        if is_ordered {
            self.sort_by_number(rsc);
        }
        let mut previous = None;
        for instance in self.status[rsc].children.clone() {
            self.add_internal_constraints(instance);
            self.order_starts(rsc, instance, OrderFlags::NEEDS_FIRST | OrderFlags::SHOWS_FIRST);
            self.order_tasks(instance, &Task::Start, rsc, &Task::Started, OrderFlags::SHOWS_THEN);
            if let Some(previous) = previous {
                self.order_starts(previous, instance, OrderFlags::OPTIONAL);
            }
            self.order_stops(rsc, instance, OrderFlags::SHOWS_FIRST);
            self.order_tasks(instance, &Task::Stop, rsc, &Task::Stopped, OrderFlags::SHOWS_THEN);
            if let Some(previous) = previous {
                self.order_stops(instance, previous, OrderFlags::OPTIONAL);
            }
            previous = Some(instance).filter(|_| is_ordered);
        }
        if is_promotable {
            self.constrain_promotion(rsc, is_ordered);
        }
    }

    /// Orders promotions and demotions of instances (`pcmk__order_promotable_instances()`).
    fn constrain_promotion(&mut self, rsc: RscId, is_ordered: bool) {
        self.order_role_changes(rsc);
        let mut previous = None;
        for instance in self.status[rsc].children.clone() {
            let (promote, demote) = (&Task::Promote, &Task::Demote);
            self.order_tasks(instance, demote, instance, promote, OrderFlags::OPTIONAL);
            self.order_tasks(rsc, promote, instance, promote, OrderFlags::OPTIONAL);
            self.order_tasks(instance, promote, rsc, &Task::Promoted, OrderFlags::OPTIONAL);
            if let Some(previous) = previous {
                self.order_tasks(previous, promote, instance, promote, OrderFlags::OPTIONAL);
            }
            self.order_tasks(rsc, demote, instance, demote, OrderFlags::SHOWS_FIRST);
            self.order_tasks(instance, demote, rsc, &Task::Demoted, OrderFlags::SHOWS_THEN);
            if let Some(previous) = previous {
                self.order_tasks(instance, demote, previous, demote, OrderFlags::OPTIONAL);
            }
            previous = Some(instance).filter(|_| is_ordered);
        }
    }

    /// Orders demotions before stops, and these before starts and promotions (`pcmk__promotable_restart_ordering()`).
    fn order_role_changes(&mut self, rsc: RscId) {
        for (first, then) in [
            (Task::Stopped, Task::Start),
            (Task::Stopped, Task::Promote),
            (Task::Demoted, Task::Stop),
            (Task::Demoted, Task::Start),
            (Task::Demoted, Task::Promote),
            (Task::Started, Task::Promote),
            (Task::Demote, Task::Demoted),
        ] {
            self.order_tasks(rsc, &first, rsc, &then, OrderFlags::OPTIONAL);
        }
    }

    /// Orders a bundle's containers and bundled resource between the bundle's pseudo-actions
    /// (`pcmk__bundle_internal_constraints()`). Also orders and colocates each IP address with its container.
    fn constrain_bundle(&mut self, rsc: RscId) {
        let Some(bundle) = self.status[rsc].bundle() else { return };
        let (content, replicas) = (bundle.child, bundle.replicas.clone());
        let (shows_first, shows_then) = (OrderFlags::SHOWS_FIRST, OrderFlags::SHOWS_THEN);
        if let Some(content) = content {
            self.order_starts(rsc, content, shows_first);
            self.order_stops(rsc, content, shows_first);
            self.order_tasks(content, &Task::Started, rsc, &Task::Started, shows_then);
            self.order_tasks(content, &Task::Stopped, rsc, &Task::Stopped, shows_then);
        }
        for replica in replicas {
            let container = replica.container;
            self.add_internal_constraints(container);
            self.order_starts(rsc, container, OrderFlags::NEEDS_FIRST | shows_first);
            if let Some(child) = replica.child {
                self.order_stops(rsc, child, shows_first);
            }
            self.order_stops(rsc, container, shows_first);
            self.order_tasks(container, &Task::Start, rsc, &Task::Started, shows_then);
            self.order_tasks(container, &Task::Stop, rsc, &Task::Stopped, shows_then);
            if let Some(ip) = replica.ip {
                self.add_internal_constraints(ip);
                self.order_starts(ip, container, OrderFlags::NEEDS_FIRST | OrderFlags::PRESERVE);
                self.order_stops(container, ip, OrderFlags::IMPLIES_FIRST | OrderFlags::PRESERVE);
                self.add_internal_colocation(ip, container, INFINITY, true);
            }
            if let Some(connection) = replica.connection {
                self.add_internal_constraints(connection);
            }
        }
        let Some(content) = content else { return };
        self.add_internal_constraints(content);
        if self.status[content].is(RscFlags::PROMOTABLE) {
            self.order_role_changes(rsc);
            self.order_tasks(content, &Task::Demoted, rsc, &Task::Demoted, shows_then);
            self.order_tasks(rsc, &Task::Demote, content, &Task::Demote, shows_first);
            self.order_tasks(content, &Task::Promoted, rsc, &Task::Promoted, shows_then);
            self.order_tasks(rsc, &Task::Promote, content, &Task::Promote, shows_first);
        }
    }
}
