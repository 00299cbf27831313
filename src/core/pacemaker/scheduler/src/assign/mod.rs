//! Chooses a node for each resource: places it.
//!
//! A resource is placed after those that it follows. Users decide how long such chains are, so that the work that is left is on a
//! list of [`Step`]s and not on the call stack.

mod apply;
mod capacity;
mod detail;
mod instance;
mod net;
mod node;
mod preference;
mod primitive;
mod promotable;
mod sort;

pub use detail::PlacementDetail;

use crate::{Plan, constraint::ColocationId, explain::Cause};
use core_status::{Kind, NodeId, Role, RscFlags, RscId, Scores, sort::sort_list};
use core_values::INFINITY;
use instance::Distribution;
use preference::MergeOptions;

/// A part of the assignment that is left to do. The last one on the list is done next.
enum Step {
    /// Place a resource. A preferred node counts if no other one is better.
    Place(RscId, Option<NodeId>),
    /// Place a primitive whose parent is placed or in progress.
    Primitive(RscId, Option<NodeId>),
    /// Place the primary of a colocation, then apply it to the dependent.
    Follow(RscId, ColocationId),
    /// Apply a colocation whose primary is placed. The scores are restored if the colocation leaves no usable node.
    Apply(RscId, ColocationId, Option<Scores>),
    /// Choose a node for a primitive whose scores are complete.
    Choose(RscId, Option<NodeId>),
    EndGroup(RscId),
    /// Place the instances of a clone whose primaries are placed.
    Instances(RscId),
    /// Continue with the instances of a clone or the containers of a bundle.
    Distribute(Box<Distribution>),
    EndClone(RscId),
    /// Place the connection to a replica whose container is placed.
    Connection(RscId, usize, Option<NodeId>),
    /// Place the content of a replica.
    Content(RscId, usize),
    /// The content is placed.
    EndContent(RscId),
    /// Place the clone of all contents.
    Contents(RscId, Option<NodeId>),
    EndBundle(RscId),
}

impl Plan {
    /// Chooses a node for a resource, and before for those that it depends on (`assign()`).
    pub(crate) fn assign(&mut self, rsc: RscId, prefer: Option<NodeId>) {
        let mut steps = vec![Step::Place(rsc, prefer)];
        while let Some(step) = steps.pop() {
            if !self.status.count_steps(rsc, 100 + 10 * self.assigned_counts.len()) {
                return;
            }
            match step {
                Step::Place(rsc, prefer) => self.place(rsc, prefer, &mut steps),
                Step::Primitive(rsc, prefer) => self.place_primitive(rsc, prefer, &mut steps),
                Step::Follow(rsc, colocation) => {
                    let archive = self.backup_scores_for(rsc, colocation);
                    steps.push(Step::Apply(rsc, colocation, archive));
                    steps.push(Step::Place(self.colocation(colocation).primary, None));
                }
                Step::Apply(rsc, colocation, archive) => {
                    self.apply_colocation_or_restore(rsc, colocation, archive);
                    self.record_cause(rsc, Cause::Colocation(colocation));
                }
                Step::Choose(rsc, prefer) => self.choose_node(rsc, prefer),
                Step::EndGroup(group) => {
                    let first = self.status[group].children[0];
                    self.status[group].next_role = self.status[first].next_role;
                    self.status[group].flags.remove(RscFlags::ASSIGNING | RscFlags::PROVISIONAL);
                }
                Step::Instances(clone) => self.place_instances(clone, &mut steps),
                Step::Distribute(distribution) => self.distribute(distribution, &mut steps),
                Step::EndClone(clone) => {
                    if self.status[clone].is(RscFlags::PROMOTABLE) {
                        self.set_instance_roles(clone);
                        self.record_cause(clone, Cause::Promotion);
                    }
                    self.status[clone].flags.remove(RscFlags::ASSIGNING | RscFlags::PROVISIONAL);
                }
                Step::Connection(bundle, index, prefer) => self.place_connection(bundle, index, prefer, &mut steps),
                Step::Content(bundle, index) => self.place_bundled_instance(bundle, index, &mut steps),
                Step::EndContent(clone) => self.status[clone].flags.remove(RscFlags::ASSIGNING),
                Step::Contents(bundle, prefer) => self.place_bundled_clone(bundle, prefer, &mut steps),
                Step::EndBundle(bundle) => {
                    self.status[bundle].flags.remove(RscFlags::ASSIGNING | RscFlags::PROVISIONAL);
                }
            }
        }
    }

    /// Pushes the steps that assign a resource: a primitive after its parent, a clone after its primaries. Skips groups
    /// and clones that are assigned or being assigned.
    fn place(&mut self, rsc: RscId, prefer: Option<NodeId>, steps: &mut Vec<Step>) {
        let is_open = self.status[rsc].is(RscFlags::PROVISIONAL) && !self.status[rsc].is(RscFlags::ASSIGNING);
        match self.status[rsc].kind {
            Kind::Primitive => {
                steps.push(Step::Primitive(rsc, prefer));
                let parent = self.status[rsc].parent.filter(|parent| !self.status[*parent].is(RscFlags::ASSIGNING));
                steps.extend(parent.map(|parent| Step::Place(parent, prefer)));
            }
            Kind::Group(_) if is_open => self.place_group(rsc, prefer, steps),
            Kind::Clone(_) if is_open => {
                if self.status[rsc].is(RscFlags::PROMOTABLE) {
                    self.add_promotion_scores(rsc);
                    self.record_cause(rsc, Cause::Promotion);
                }
                self.status[rsc].flags |= RscFlags::ASSIGNING;
                steps.push(Step::Instances(rsc));
                let primaries = self.rsc(rsc).this_with.iter().rev().map(|id| self.colocation(*id).primary);
                steps.extend(primaries.map(|primary| Step::Place(primary, prefer)));
            }
            Kind::Group(_) | Kind::Clone(_) => {}
            // the reference places bundles again each time that it is asked to
            Kind::Bundle(_) => self.place_bundle(rsc, prefer, steps),
        }
    }

    /// Places the members of a group (`pcmk__group_assign()`).
    fn place_group(&mut self, group: RscId, prefer: Option<NodeId>, steps: &mut Vec<Step>) {
        let members = self.status[group].children.clone();
        let Some(first) = members.first() else {
            self.status[group].flags.remove(RscFlags::PROVISIONAL);
            return;
        };
        self.status[group].flags |= RscFlags::ASSIGNING;
        self.status[group].role = self.status[*first].role;
        self.pass_colocations_to_members(group, &members);
        self.record_scores("pcmk__group_assign", group);
        steps.push(Step::EndGroup(group));
        steps.extend(members.into_iter().rev().map(|member| Step::Place(member, prefer)));
    }

    /// Moves a group's colocations to its members (`expand_group_colocations()`). The first member gets those in which
    /// the group is the dependent, the last member the others. Members after an unmanaged one also get the mandatory
    /// ones of the first kind.
    fn pass_colocations_to_members(&mut self, group: RscId, members: &[RscId]) {
        let this_with = std::mem::take(&mut self.rsc_mut(group).this_with);
        let with_this = std::mem::take(&mut self.rsc_mut(group).with_this);
        let mut has_unmanaged = false;
        for (index, member) in members.iter().enumerate() {
            for colocation in &this_with {
                // the others do not follow an unmanaged member
                if index == 0 || (has_unmanaged && self.colocation(*colocation).is_mandatory()) {
                    self.add_this_with(*member, *colocation);
                }
            }
            has_unmanaged |= !self.status[*member].is(RscFlags::MANAGED);
        }
        if let Some(last) = members.last() {
            for colocation in with_this {
                self.add_with_this(*last, colocation);
            }
        }
    }

    /// Adds the scores of a clone's dependents to its own, sorts its instances, and pushes the steps that assign them
    /// (`pcmk__clone_allocate()`).
    fn place_instances(&mut self, clone: RscId, steps: &mut Vec<Step>) {
        for colocation in self.rsc(clone).with_this.clone() {
            if self.has_influence(self.colocation(colocation), None) {
                let select = MergeOptions { this_with: false, active: true, nonnegative: true };
                self.add_dependent_scores(clone, colocation, select);
            }
        }
        self.record_scores("pcmk__clone_allocate", clone);
        self.sort_instances(clone);
        let Kind::Clone(kind) = &self.status[clone].kind else { return };
        let (max, node_max) = (kind.max, kind.node_max);
        let instances = self.status[clone].children.clone();
        steps.push(Step::EndClone(clone));
        steps.push(Step::Distribute(Box::new(self.new_distribution(clone, instances, max, node_max))));
    }

    /// Places a bundle's containers and what belongs to them (`pcmk__bundle_allocate()`).
    fn place_bundle(&mut self, rsc: RscId, prefer: Option<NodeId>, steps: &mut Vec<Step>) {
        self.status[rsc].flags |= RscFlags::ASSIGNING;
        self.record_scores("pcmk__bundle_allocate", rsc);
        let Kind::Bundle(bundle) = &self.status[rsc].kind else { return };
        let mut containers: Vec<RscId> = bundle.replicas.iter().map(|replica| replica.container).collect();
        let count = u32::try_from(containers.len()).unwrap_or(u32::MAX);
        let per_host = bundle.per_host;
        steps.push(Step::EndBundle(rsc));
        steps.push(Step::Contents(rsc, prefer));
        for (index, replica) in bundle.replicas.iter().enumerate().rev() {
            steps.push(Step::Content(rsc, index));
            steps.push(Step::Connection(rsc, index, prefer));
            steps.extend(replica.ip.map(|ip| Step::Place(ip, prefer)));
        }
        let mut order = self.instance_order();
        sort_list(&mut containers, |one, other| order.compare(self, *one, *other));
        steps.push(Step::Distribute(Box::new(self.new_distribution(rsc, containers, count, per_host))));
    }

    /// Pushes the step that assigns the connection of a bundle's replica. If the container runs on a remote or guest
    /// node, colocates the connection with that node's own.
    fn place_connection(&mut self, bundle: RscId, index: usize, prefer: Option<NodeId>, steps: &mut Vec<Step>) {
        let Some(replica) = self.status[bundle].bundle().map(|bundle| &bundle.replicas[index]) else { return };
        let Some(connection) = replica.connection else { return };
        let host = self.status[replica.container].assigned;
        if let Some(outer) = host.filter(|host| self.status.is_guest_or_remote(*host))
            && let Some(outer) = self.status[outer].connection
        {
            self.add_internal_colocation(connection, outer, INFINITY, true);
        }
        steps.push(Step::Place(connection, prefer));
    }

    /// Restricts the bundled resource's instance in a replica to that replica's guest node, and pushes the steps that
    /// assign it.
    fn place_bundled_instance(&mut self, bundle: RscId, index: usize, steps: &mut Vec<Step>) {
        let Some(replica) = self.status[bundle].bundle().map(|bundle| &bundle.replicas[index]) else { return };
        let (Some(content), Some(node)) = (replica.child, replica.node) else { return };
        let may_run = core_placement::banned_by_threshold(&mut self.status, content, node).is_none();
        for (other, entry) in self.status[content].allowed.iter_mut() {
            if other != node {
                entry.score = -INFINITY;
            } else if may_run {
                entry.score = INFINITY;
            }
        }
        self.record_cause(content, Cause::Container);
        let Some(clone) = self.status[content].parent else { return };
        self.status[clone].flags |= RscFlags::ASSIGNING;
        steps.push(Step::EndContent(clone));
        steps.push(Step::Place(content, Some(node)));
    }

    /// Restricts the clone of a bundle's resource to the bundle's guest nodes, and pushes the step that assigns it.
    fn place_bundled_clone(&mut self, rsc: RscId, prefer: Option<NodeId>, steps: &mut Vec<Step>) {
        let Some(bundle) = self.status[rsc].bundle() else { return };
        let Some(clone) = bundle.child else { return };
        let own: Vec<NodeId> = bundle.replicas.iter().filter_map(|replica| replica.node).collect();
        for (node, entry) in self.status[clone].allowed.iter_mut() {
            entry.score = if own.contains(&node) { 0 } else { -INFINITY };
        }
        self.record_cause(clone, Cause::Container);
        steps.push(Step::Place(clone, prefer));
    }

    /// Sets a resource's next role to `Stopped` (`pe__set_next_role()`). Creates no action.
    fn set_next_role_stopped(&mut self, rsc: RscId) {
        self.status[rsc].next_role = Role::Stopped;
    }
}
