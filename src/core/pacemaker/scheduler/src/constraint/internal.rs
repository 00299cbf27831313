//! Constraints that the cluster adds: how a resource restarts, and how the parts of a collective depend on each other.

use crate::{
    ActionId, Cause, Colocation, Colocations, Draft, OrderFlags, Trace, action::unfencing_of, assign::sort_by_number,
};
use core_cib_model::values::INFINITY;
use core_status::{
    Group, Kind, NodeIndex, PlacementStrategy, Role, RscFlags, RscId,
    Task::{
        self, DeleteHistory, Demote, Demoted, MigrateTo, Monitor, Promote, Promoted, Start, Started, Stop, Stopped,
    },
};
use core_types::Change;

/// Preference of a connection for the node of its container, if it may run behind another connection.
const NEAR_CONTAINER: i32 = 10_000;

const OPTIONAL: OrderFlags = OrderFlags::OPTIONAL;
const NEEDS_FIRST: OrderFlags = OrderFlags::NEEDS_FIRST;
const SHOWS_FIRST: OrderFlags = OrderFlags::SHOWS_FIRST;
const SHOWS_THEN: OrderFlags = OrderFlags::SHOWS_THEN;
/// The second action needs the first one, and is repeated with it.
const DEPENDS: OrderFlags = OrderFlags::IMPLIES_THEN.union(NEEDS_FIRST);

/// Orders between the actions of one resource.
type OwnOrders = [(Task, Task, OrderFlags)];

const OF_GROUP: &OwnOrders = &[(Stop, Stopped, NEEDS_FIRST), (Stopped, Start, OPTIONAL), (Start, Started, NEEDS_FIRST)];
const OF_CLONE: &OwnOrders = &[(Stopped, Start, OPTIONAL), (Start, Started, NEEDS_FIRST), (Stop, Stopped, NEEDS_FIRST)];
const OF_PROMOTABLE_CLONE: &OwnOrders = &[(Demoted, Stop, OPTIONAL), (Started, Promote, NEEDS_FIRST)];
const OF_PROMOTABLE_PRIMITIVE: &OwnOrders =
    &[(Demote, Stop, OrderFlags::IMPLIES_FIRST_IF_PROMOTED), (Start, Promote, NEEDS_FIRST)];
/// Demotions come before stops, and these before starts and promotions.
const OF_ROLE_CHANGES: &OwnOrders = &[
    (Stopped, Start, OPTIONAL),
    (Stopped, Promote, OPTIONAL),
    (Demoted, Stop, OPTIONAL),
    (Demoted, Start, OPTIONAL),
    (Demoted, Promote, OPTIONAL),
    (Started, Promote, OPTIONAL),
    (Demote, Demoted, OPTIONAL),
];

/// Adds the implicit orders, colocations and bans of all resources.
pub(super) fn constrain_all(draft: &mut Draft, colocations: &mut Colocations, trace: &mut Trace) {
    let resources = draft.status.resources.outermost().to_vec();
    let mut internal = Internal { draft, colocations, trace };
    resources.into_iter().for_each(|rsc| internal.constrain(rsc));
}

struct Internal<'a> {
    draft: &'a mut Draft,
    colocations: &'a mut Colocations,
    trace: &'a mut Trace,
}

impl Internal<'_> {
    fn constrain(&mut self, rsc: RscId) {
        match self.draft.status[rsc].kind {
            Kind::Primitive if self.draft.status[rsc].is(RscFlags::MANAGED) => self.constrain_primitive(rsc),
            Kind::Primitive => {}
            Kind::Group(group) => self.constrain_group(rsc, group),
            Kind::Clone(_) => self.constrain_clone(rsc),
            Kind::Bundle(_) => self.constrain_bundle(rsc),
        }
    }

    fn order_own(&mut self, rsc: RscId, orders: &OwnOrders) {
        for (first, then, kinds) in orders {
            self.draft.order((rsc, first.clone()), (rsc, then.clone()), *kinds);
        }
    }

    /// Orders the same task of two resources.
    fn order_same(&mut self, task: Task, first: RscId, then: RscId, kinds: OrderFlags) {
        self.draft.order((first, task.clone()), (then, task), kinds);
    }

    /// Orders a part's task before the end of that task in its collective.
    fn order_before_end(&mut self, task: Task, part: RscId, outer: RscId, kinds: OrderFlags) {
        if let Some(ending) = task.ending() {
            self.draft.order((part, task), (outer, ending), kinds);
        }
    }

    /// Orders a part's task between the pseudo-actions of its collective, with the kinds of the two orders.
    fn enclose(&mut self, task: Task, outer: RscId, part: RscId, [begin, end]: [OrderFlags; 2]) {
        self.order_same(task.clone(), outer, part, begin);
        self.order_before_end(task, part, outer, end);
    }

    fn colocate(&mut self, colocation: Colocation) {
        self.colocations.add(&self.draft.status, colocation);
    }

    fn is_promotable(&self, rsc: RscId) -> bool {
        self.draft.status[self.draft.status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE)
    }

    /// Adds what a managed primitive needs for restarts, promotion, unfencing, capacity and its container.
    fn constrain_primitive(&mut self, rsc: RscId) {
        let (status, resource) = (&self.draft.status, &self.draft.status[rsc]);
        let is_promotable = self.is_promotable(rsc) || resource.role > Role::Unpromoted;
        let is_device = resource.is(RscFlags::FENCE_DEVICE);
        let needs_unfencing = !is_device && status.options.unfencing && resource.is(RscFlags::NEEDS_UNFENCING);
        let needs_capacity = !status.resources.definition(rsc).utilization.is_empty()
            && status.options.placement != PlacementStrategy::Default;
        self.order_own(rsc, &[(Stop, Start, OPTIONAL | OrderFlags::IMPLIES_THEN | OrderFlags::RESTART)]);
        if is_promotable {
            self.order_own(rsc, OF_PROMOTABLE_PRIMITIVE);
        }
        self.order_own(rsc, &[(DeleteHistory, Monitor, OrderFlags::SAME_NODE | OrderFlags::THEN_CANCELS_FIRST)]);
        if needs_unfencing {
            self.restart_around_unfencing(rsc);
        }
        if needs_capacity {
            self.wait_for_capacity(rsc);
        }
        if let Some(container) = self.draft.status[rsc].container {
            self.constrain_to_container(rsc, container);
        }
        if is_device || self.draft.status[rsc].is_connection {
            self.ban_by_connection(rsc, |connection| connection.is_some());
        }
    }

    /// Makes a resource stop before a node is unfenced, and start afterwards.
    fn restart_around_unfencing(&mut self, rsc: RscId) {
        for node in self.draft.allowed_nodes(rsc) {
            let unfence = unfencing_of(self.draft, node);
            self.draft.order((rsc, Stop), unfence, OPTIONAL | OrderFlags::SAME_NODE);
            self.draft.order(unfence, (rsc, Start), OrderFlags::IMPLIES_THEN_ON_NODE | OrderFlags::SAME_NODE);
        }
    }

    /// Orders starts on a node after stops there, because they may need the same capacity.
    fn wait_for_capacity(&mut self, rsc: RscId) {
        for node in self.draft.status[rsc].running_on.clone() {
            let freed = self.capacity_freed(node);
            self.draft.order((rsc, Stop), freed, OrderFlags::LOAD);
        }
        for node in self.draft.allowed_nodes(rsc) {
            let freed = self.capacity_freed(node);
            self.draft.order(freed, (rsc, Start), OrderFlags::LOAD);
            self.draft.order(freed, (rsc, MigrateTo), OrderFlags::LOAD);
        }
    }

    /// Returns the pseudo-action after which the capacity of everything that leaves a node is free.
    fn capacity_freed(&mut self, node: NodeIndex) -> ActionId {
        let action =
            self.draft.actions.ensure_pseudo_for_cluster(&format!("load_stopped_{}", self.draft.status[node].name));
        self.draft[action].node.get_or_insert(node);
        self.draft[action].require();
        action
    }

    /// Orders and colocates a resource with its `container`. If that leads to a remote node or a guest, the resource runs on
    /// that node instead. A guest's own connection is always ordered and colocated.
    fn constrain_to_container(&mut self, rsc: RscId, container: RscId) {
        let status = &self.draft.status;
        let may_be_remote = status[rsc].is(RscFlags::REMOTE_ON_REMOTE);
        let connection =
            if status[container].is_connection { Some(container) } else { status.guest_connection(container) };
        if status[rsc].is_connection {
            if !may_be_remote {
                self.ban_by_connection(container, |connection| connection.is_some());
            }
            self.draft.order((container, Monitor), (rsc, Stop), OPTIONAL);
        } else if connection.is_some() {
            self.ban_by_connection(rsc, |other| other != connection);
            return;
        }
        self.order_same(Start, container, rsc, DEPENDS);
        self.order_same(Stop, rsc, container, OrderFlags::INVERSE);
        self.colocate(Colocation::internal(rsc, container, if may_be_remote { NEAR_CONTAINER } else { INFINITY }));
    }

    /// Bans a resource from the nodes whose connection resource satisfies `is_forbidden`. Cluster nodes have `None`.
    fn ban_by_connection(&mut self, rsc: RscId, is_forbidden: impl Fn(Option<RscId>) -> bool) {
        let status = &mut self.draft.status;
        for (node, entry) in status.resources[rsc].allowed.iter_mut() {
            if is_forbidden(status.nodes[node].connection) {
                entry.score = -INFINITY;
            }
        }
        self.trace.record(status, rsc, &Cause::Container);
    }

    fn constrain_group(&mut self, rsc: RscId, group: Group) {
        self.order_own(rsc, OF_GROUP);
        let (mut previous, mut last_active) = (None, None);
        for member in self.draft.status[rsc].children.clone() {
            self.constrain(member);
            if let Some(previous) = previous.filter(|_| group.is_colocated) {
                let has_influence = self.draft.status[member].is(RscFlags::CRITICAL);
                self.colocate(Colocation { has_influence, ..Colocation::internal(member, previous, INFINITY) });
            }
            self.enclose_member(rsc, member, group.is_ordered && previous.is_none());
            match previous {
                _ if !group.is_ordered => self.order_rise(rsc, member, DEPENDS | SHOWS_FIRST),
                Some(previous) => self.order_neighbours(previous, member),
                None => self.order_rise(rsc, member, OrderFlags::empty()),
            }
            if !self.draft.status[member].running_on.is_empty() {
                // stops keep their order across members that are stopped already
                if let Some(active) = last_active.filter(|_| group.is_ordered && last_active != previous) {
                    self.order_same(Stop, member, active, OPTIONAL);
                }
                last_active = Some(member);
            }
            previous = Some(member);
        }
    }

    /// Orders a member's tasks between those of its group. The member that `goes_down_last` ends the group's stop and demotion.
    fn enclose_member(&mut self, group: RscId, member: RscId, goes_down_last: bool) {
        let down =
            if goes_down_last { [SHOWS_FIRST | OPTIONAL, OrderFlags::IMPLIES_THEN] } else { [SHOWS_FIRST, SHOWS_THEN] };
        let up = [SHOWS_FIRST, DEPENDS | SHOWS_THEN];
        if self.is_promotable(group) {
            self.enclose(Demote, group, member, down);
            self.order_before_end(Promote, member, group, up[1]);
            self.order_same(Promote, group, member, up[0]);
        }
        self.enclose(Stop, group, member, down);
        self.enclose(Start, group, member, up);
    }

    /// Orders the start and the promotion of a member after those of `first`.
    fn order_rise(&mut self, first: RscId, member: RscId, kinds: OrderFlags) {
        self.order_same(Start, first, member, kinds);
        if self.is_promotable(member) {
            self.order_same(Promote, first, member, kinds);
        }
    }

    /// Makes a member go up after the one before it, and down before it.
    fn order_neighbours(&mut self, previous: RscId, member: RscId) {
        self.order_rise(previous, member, DEPENDS);
        self.order_same(Stop, member, previous, OPTIONAL | OrderFlags::RESTART);
        let status = &self.draft.status;
        let is_ahead = status[previous].running_on.is_empty() && !status[member].running_on.is_empty();
        if is_ahead && status.has(Change::MembersStartAfterLaterStops) {
            self.draft.order((member, Stop), (previous, Start), OrderFlags::INVERSE | NEEDS_FIRST);
        }
        if self.is_promotable(member) {
            self.order_same(Demote, member, previous, OPTIONAL);
        }
    }

    /// Orders the tasks of a clone's instances between the clone's pseudo-actions.
    fn constrain_clone(&mut self, rsc: RscId) {
        let is_promotable = self.draft.status[rsc].is(RscFlags::PROMOTABLE);
        self.order_own(rsc, OF_CLONE);
        if is_promotable {
            self.order_own(rsc, OF_PROMOTABLE_CLONE);
        }
        let is_ordered = self.draft.status[rsc].clone_kind().is_some_and(|kind| kind.is_ordered);
        if is_ordered {
            sort_by_number(&mut self.draft.status, rsc);
        }
        let instances = self.draft.status[rsc].children.clone();
        let before = |index: usize| index.checked_sub(1).filter(|_| is_ordered).map(|index| instances[index]);
        let waits_for_all = is_ordered && self.draft.status.has(Change::OrderedInstancesWaitForAll);
        for (index, instance) in instances.iter().enumerate() {
            self.constrain(*instance);
            let previous = before(index).filter(|_| !waits_for_all);
            self.enclose_instance(Start, rsc, (previous, *instance), [NEEDS_FIRST | SHOWS_FIRST, SHOWS_THEN]);
            for later in instances[index + 1..].iter().take_while(|_| waits_for_all) {
                self.order_same(Start, *instance, *later, OPTIONAL);
                self.order_same(Stop, *later, *instance, OPTIONAL);
            }
        }
        if !is_promotable {
            return;
        }
        self.order_own(rsc, OF_ROLE_CHANGES);
        for (index, instance) in instances.iter().enumerate() {
            self.order_own(*instance, &[(Demote, Promote, OPTIONAL)]);
            self.enclose_instance(Promote, rsc, (before(index), *instance), [OPTIONAL, OPTIONAL]);
        }
    }

    /// Orders an instance's task `up` and its opposite between the clone's. It goes up after `previous`, and down before it.
    fn enclose_instance(
        &mut self,
        up: Task,
        clone: RscId,
        (previous, instance): (Option<RscId>, RscId),
        kinds: [OrderFlags; 2],
    ) {
        let Some(down) = up.opposite() else { return };
        self.enclose(up.clone(), clone, instance, kinds);
        if let Some(previous) = previous {
            self.order_same(up, previous, instance, OPTIONAL);
        }
        self.enclose(down.clone(), clone, instance, [SHOWS_FIRST, SHOWS_THEN]);
        if let Some(previous) = previous {
            self.order_same(down, instance, previous, OPTIONAL);
        }
    }

    /// Orders a bundle's containers and content between the bundle's pseudo-actions. Each address follows its container.
    fn constrain_bundle(&mut self, rsc: RscId) {
        let Some(bundle) = self.draft.status[rsc].bundle() else { return };
        let (content, replicas) = (bundle.child, bundle.replicas.clone());
        if let Some(content) = content {
            [Start, Stop].into_iter().for_each(|task| self.order_same(task, rsc, content, SHOWS_FIRST));
            [Started, Stopped].into_iter().for_each(|task| self.order_same(task, content, rsc, SHOWS_THEN));
        }
        for replica in replicas {
            let container = replica.container;
            self.constrain(container);
            self.order_same(Start, rsc, container, NEEDS_FIRST | SHOWS_FIRST);
            replica.child.into_iter().chain([container]).for_each(|part| self.order_same(Stop, rsc, part, SHOWS_FIRST));
            [Start, Stop].into_iter().for_each(|task| self.order_before_end(task, container, rsc, SHOWS_THEN));
            if let Some(ip) = replica.ip {
                self.constrain(ip);
                self.order_same(Start, ip, container, NEEDS_FIRST | OrderFlags::PRESERVE);
                self.order_same(Stop, container, ip, OrderFlags::INVERSE | OrderFlags::PRESERVE);
                self.colocate(Colocation::internal(ip, container, INFINITY));
            }
            replica.connection.into_iter().for_each(|connection| self.constrain(connection));
        }
        let Some(content) = content else { return };
        self.constrain(content);
        if self.draft.status[content].is(RscFlags::PROMOTABLE) {
            self.order_own(rsc, OF_ROLE_CHANGES);
            for (task, ending) in [(Demote, Demoted), (Promote, Promoted)] {
                self.order_same(ending, content, rsc, SHOWS_THEN);
                self.order_same(task, rsc, content, SHOWS_FIRST);
            }
        }
    }
}
