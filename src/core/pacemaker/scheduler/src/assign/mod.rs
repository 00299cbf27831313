//! Chooses a node for each resource.
//!
//! A resource is assigned after those that it follows. Users decide how long such chains are, so that the work that is left is on
//! a list of [`Step`]s and not on the call stack.

mod assignments;
mod capacity;
mod follow;
mod instance;
mod net;
mod preference;
mod primitive;
mod promotable;
mod sort;
mod sums;
mod unshuffle;

pub(crate) use assignments::Assignments;

use crate::{
    Cause, Colocation, ColocationId, Colocations, Trace,
    constraint::{Side, Tickets},
};
use core_cib_model::values::INFINITY;
use core_scheduler_base::placement::Locations;
use core_status::{Kind, NodeIndex, PlacementStrategy, Replica, RscFlags, RscId, Scores, Status};
use core_types::Change;
use follow::decides_node;
use instance::Distribution;
use preference::{MergeOptions, Preferences, sees_hosts};
use promotable::Promotions;
use sums::KnownSums;

/// What the choice of nodes reads and changes.
pub(crate) struct Placing<'a> {
    pub(crate) status: &'a mut Status,
    pub(crate) colocations: &'a mut Colocations,
    pub(crate) locations: &'a Locations,
    pub(crate) assignments: &'a mut Assignments,
    pub(crate) trace: &'a mut Trace,
}

impl Placing<'_> {
    /// Attributes to `cause` how the scores of a resource and of everything inside it changed.
    fn record(&mut self, rsc: RscId, cause: &Cause) {
        self.trace.record(self.status, rsc, cause);
    }

    fn ban_everywhere(&mut self, rsc: RscId, cause: &Cause) {
        self.status.add_location(rsc, None, -INFINITY);
        self.record(rsc, cause);
    }

    fn preferences(&self) -> Preferences<'_> {
        Preferences::new(self.status, self.colocations, self.locations)
    }

    /// Adds the scores of a resource's dependents, and of theirs, to its own.
    fn add_dependents_scores(&mut self, rsc: RscId, round: Round, sums: &mut KnownSums) {
        let select = MergeOptions { this_with: false, active: true, nonnegative: self.status[rsc].is_clone() };
        let mut ids = self.colocations.influencing(self.status, rsc);
        ids.retain(|id| round.includes(&self.colocations[*id]));
        for id in ids {
            let mut preferences = self.preferences();
            // The sums for a resource that sees hosts differ from those for other resources.
            if !sees_hosts(self.status, rsc) {
                preferences = preferences.keeping(sums);
            }
            let scores = preferences.add((rsc, &self.status[rsc].allowed), self.colocations[id].dependent, id, select);
            self.status[rsc].allowed = scores;
            sums.forget(rsc);
            self.record(rsc, &Cause::Preferences(id));
        }
    }
}

/// The colocations of a resource that are applied together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Round {
    All,
    /// Those with the score `INFINITY` or `-INFINITY`.
    Mandatory,
    Optional,
}

impl Round {
    /// Returns the rounds for a primitive.
    fn all(status: &Status) -> &'static [Round] {
        if status.has(Change::MandatoryColocationsFirst) { &[Round::Mandatory, Round::Optional] } else { &[Round::All] }
    }

    fn includes(self, colocation: &Colocation) -> bool {
        self == Round::All || (self == Round::Mandatory) == (colocation.score.abs() >= INFINITY)
    }
}

/// Returns the instance of a clone or the container of a bundle with this index.
pub(crate) fn nth_instance(status: &Status, outer: RscId, index: usize) -> Option<RscId> {
    match status[outer].bundle() {
        Some(bundle) => bundle.replicas.get(index).map(|replica| replica.container),
        None => status[outer].children.get(index).copied(),
    }
}

/// Returns the instances of a clone, or the containers of a bundle.
pub(crate) fn instances(status: &Status, outer: RscId) -> Vec<RscId> {
    match status[outer].bundle() {
        Some(bundle) => bundle.replicas.iter().map(|replica| replica.container).collect(),
        None => status[outer].children.clone(),
    }
}

/// Sorts a clone's instances by number.
pub(crate) fn sort_by_number(status: &mut Status, clone: RscId) {
    let mut instances = std::mem::take(&mut status[clone].children);
    instances.sort_by_key(|instance| status[*instance].instance);
    status[clone].children = instances;
}

/// Returns whether a resource with these scores can run anywhere.
fn has_usable_node(status: &Status, scores: &Scores) -> bool {
    scores.iter().any(|(node, entry)| entry.score >= 0 && status[node].is_usable())
}

/// Chooses a node for each resource. Connections to remote nodes come first, because other resources may run on those nodes.
/// Connections stay stopped if all of them have the names of cluster nodes.
pub(crate) fn assign_all(mut placing: Placing<'_>, tickets: &Tickets) {
    if placing.status.options.placement != PlacementStrategy::Default {
        sort::sort_resources(&mut placing);
    }
    capacity::show_free(&mut placing, "Original");
    let status = &*placing.status;
    let (mut connections, others): (Vec<RscId>, Vec<RscId>) =
        status.resources.outermost().iter().partition(|rsc| status[**rsc].is_connection);
    connections.retain(|_| status.nodes.has_remote());
    let in_progress = vec![false; status.resources.ids().len()];
    let promotions = Promotions::new(tickets);
    let mut placer = Placer { placing, promotions, steps: Vec::new(), in_progress, sums: KnownSums::default() };
    for connection in connections {
        let target = placer.placing.status[connection].partial_migration.map(|(_, target)| target);
        placer.run(connection, target);
    }
    others.into_iter().for_each(|rsc| placer.run(rsc, None));
    if placer.placing.status.has(Change::InstancesKeepTheirNodes) {
        unshuffle::keep_nodes(&mut placer.placing);
    }
    capacity::show_free(&mut placer.placing, "Remaining");
}

/// A part of the assignment that is left to do. A node in a step is preferred if no other one is better.
enum Step {
    /// Assign a resource.
    Place(RscId, Option<NodeIndex>),
    /// Assign a primitive whose parent is assigned or in progress.
    Primitive(RscId, Option<NodeIndex>),
    /// Assign the primary of a colocation, then apply it to the dependent.
    Follow(RscId, ColocationId),
    /// Apply a colocation whose primary is assigned. The scores are restored if the colocation leaves no usable node.
    Apply(RscId, ColocationId, Option<Scores>),
    /// Add the scores of the dependents of a primitive.
    Consider(RscId, Round),
    /// Choose a node for a primitive whose scores are complete.
    Choose(RscId, Option<NodeIndex>),
    /// Assign the instances of a clone whose primaries are assigned.
    Instances(RscId),
    /// Continue with the instances of a clone or the containers of a bundle.
    Distribute(Box<Distribution>),
    /// Assign the connection to a replica whose container is assigned.
    Connection(Replica, Option<NodeIndex>),
    /// Assign the content of a replica.
    Content(Replica),
    /// The content of a replica is assigned.
    EndContent(RscId),
    /// Assign the clone of a bundle's contents.
    Contents(RscId, Option<NodeIndex>),
    /// All parts of a collective are assigned.
    End(RscId),
}

impl Step {
    /// Returns the only resource whose scores or colocations the step can change. Returns `None` if it may change others, or the
    /// state or host of a node.
    fn only_subject(&self, status: &Status) -> Option<RscId> {
        let (Step::Place(rsc, _)
        | Step::Primitive(rsc, _)
        | Step::Follow(rsc, _)
        | Step::Apply(rsc, ..)
        | Step::Consider(rsc, _)
        | Step::Choose(rsc, _)
        | Step::End(rsc)) = *self
        else {
            return None;
        };
        let outermost = status[rsc].parent.unwrap_or(rsc);
        let is_plain = status[outermost].parent.is_none() && !status[outermost].has_instances();
        (is_plain && !status[rsc].is_connection && status[rsc].fillers.is_empty()).then_some(rsc)
    }
}

/// Decides in which order resources are assigned.
struct Placer<'a> {
    placing: Placing<'a>,
    promotions: Promotions<'a>,
    /// The last one is done next.
    steps: Vec<Step>,
    /// Resources that are being assigned. A cycle of colocations ends at them.
    in_progress: Vec<bool>,
    /// What dependents prefer. Without it, each member of a chain would sum the scores of all members after it.
    sums: KnownSums,
}

impl Placer<'_> {
    /// Chooses a node for a resource, and before for those that it depends on.
    fn run(&mut self, rsc: RscId, prefer: Option<NodeIndex>) {
        self.steps = vec![Step::Place(rsc, prefer)];
        while let Some(step) = self.steps.pop() {
            if !self.placing.status.count_steps(rsc, 100 + 10 * self.placing.status.nodes.count()) {
                return;
            }
            let subject = step.only_subject(self.placing.status);
            self.take(step);
            match subject {
                Some(subject) => self.sums.forget(subject),
                None => self.sums.forget_all(),
            }
        }
    }

    fn take(&mut self, step: Step) {
        match step {
            Step::Place(rsc, prefer) => self.place(rsc, prefer),
            Step::Primitive(rsc, prefer) if self.begin(rsc) => {
                self.steps.push(Step::Choose(rsc, prefer));
                let Placing { status, colocations, .. } = &mut self.placing;
                let followed = colocations.followed(status, rsc);
                for round in Round::all(status).iter().rev() {
                    self.steps.push(Step::Consider(rsc, *round));
                    let ids = followed.iter().rev().filter(|id| round.includes(&colocations[**id]));
                    self.steps.extend(ids.map(|id| Step::Follow(rsc, *id)));
                }
            }
            Step::Primitive(..) => {}
            Step::Follow(rsc, id) => {
                let colocation = &self.placing.colocations[id];
                let backup =
                    follow::may_be_undone(colocation).then(|| self.placing.status[rsc].allowed.copy_without_counts());
                self.steps.push(Step::Apply(rsc, id, backup));
                if self.placing.assignments.is_open(colocation.primary)
                    || !self.placing.status.has(Change::MandatoryColocationsFirst)
                {
                    self.steps.push(Step::Place(colocation.primary, None));
                }
            }
            Step::Apply(rsc, id, backup) => {
                follow::follow(&mut self.placing, rsc, id);
                let status = &mut *self.placing.status;
                if let Some(backup) = backup.filter(|_| !has_usable_node(status, &status[rsc].allowed)) {
                    status[rsc].allowed = backup;
                }
                self.placing.record(rsc, &Cause::Colocation(id));
            }
            Step::Consider(rsc, round) => self.placing.add_dependents_scores(rsc, round, &mut self.sums),
            Step::Choose(rsc, prefer) => {
                primitive::choose_node(&mut self.placing, rsc, prefer);
                self.in_progress[rsc.index()] = false;
            }
            Step::Instances(clone) => {
                self.placing.add_dependents_scores(clone, Round::All, &mut self.sums);
                self.placing.trace.show_scores(self.placing.status, clone);
                self.steps.extend([
                    Step::End(clone),
                    Step::Distribute(Box::new(Distribution::new(&mut self.placing, clone))),
                ]);
            }
            Step::Distribute(mut distribution) => {
                if let Some((instance, prefer)) = distribution.next(&mut self.placing, &self.in_progress) {
                    self.steps.extend([Step::Distribute(distribution), Step::Place(instance, prefer)]);
                }
            }
            Step::Connection(replica, prefer) => self.place_connection(&replica, prefer),
            Step::Content(replica) => self.place_content(&replica),
            Step::EndContent(content) => {
                self.in_progress[self.placing.status.resources.top_level(content).index()] = false;
                self.placing.colocations.begin_promotion(self.placing.status, content);
            }
            Step::Contents(bundle, prefer) => self.place_contents(bundle, prefer),
            Step::End(collective) => self.end(collective),
        }
    }

    /// Marks an open resource as in progress. Returns false if it is decided or in progress already.
    fn begin(&mut self, rsc: RscId) -> bool {
        self.placing.assignments.is_open(rsc) && !std::mem::replace(&mut self.in_progress[rsc.index()], true)
    }

    fn end(&mut self, collective: RscId) {
        let status = &mut *self.placing.status;
        match (&status[collective].kind, status[collective].children.first()) {
            (Kind::Group(_), Some(first)) => status[collective].next_role = status[*first].next_role,
            (Kind::Clone(_), _) if status[collective].is(RscFlags::PROMOTABLE) => {
                self.promotions.choose_roles(&mut self.placing, collective);
            }
            _ => {}
        }
        self.in_progress[collective.index()] = false;
        self.placing.assignments.close(collective);
    }

    /// Adds the steps that assign a resource: a primitive after its parent, a clone after its primaries.
    fn place(&mut self, rsc: RscId, prefer: Option<NodeIndex>) {
        let resource = &self.placing.status[rsc];
        if resource.is_primitive() {
            let parent = resource.parent.filter(|parent| !self.in_progress[parent.index()]);
            self.steps.push(Step::Primitive(rsc, prefer));
            self.steps.extend(parent.map(|parent| Step::Place(parent, prefer)));
        } else if resource.bundle().is_some() {
            // a bundle is assigned again each time that something follows it, as in the reference
            self.place_bundle(rsc, prefer);
        } else if !self.begin(rsc) {
            // it is decided or in progress
        } else if self.placing.status[rsc].is_group() {
            self.place_group(rsc, prefer);
        } else {
            if self.placing.status[rsc].is(RscFlags::PROMOTABLE) {
                self.promotions.add_scores(&mut self.placing, rsc);
            }
            let Placing { status, colocations, .. } = &self.placing;
            self.steps.push(Step::Instances(rsc));
            self.steps.extend(
                colocations
                    .of(status, rsc, Side::Dependent)
                    .iter()
                    .rev()
                    .map(|id| Step::Place(colocations[*id].primary, prefer)),
            );
        }
    }

    fn place_group(&mut self, group: RscId, prefer: Option<NodeIndex>) {
        let Placing { status, colocations, trace, .. } = &mut self.placing;
        self.steps.push(Step::End(group));
        let Some(first) = status[group].children.first() else { return };
        status[group].role = status[*first].role;
        if !status.has(Change::InheritedColocations) {
            colocations.move_to_members(status, group);
            status[group].children.iter().for_each(|member| self.sums.forget(*member));
        }
        trace.show_scores(status, group);
        self.steps.extend(status[group].children.iter().rev().map(|member| Step::Place(*member, prefer)));
    }

    /// Adds the steps for a bundle: first all containers, then what belongs to each, then the clone of its contents.
    fn place_bundle(&mut self, rsc: RscId, prefer: Option<NodeIndex>) {
        self.in_progress[rsc.index()] = true;
        self.placing.trace.show_scores(self.placing.status, rsc);
        self.steps.extend([Step::End(rsc), Step::Contents(rsc, prefer)]);
        for replica in self.placing.status[rsc].bundle().into_iter().flat_map(|bundle| &bundle.replicas).rev() {
            self.steps.extend([Step::Content(replica.clone()), Step::Connection(replica.clone(), prefer)]);
            self.steps.extend(replica.ip.map(|ip| Step::Place(ip, prefer)));
        }
        self.steps.push(Step::Distribute(Box::new(Distribution::new(&mut self.placing, rsc))));
    }

    /// Adds the step for a replica's connection. If the container runs on a remote node, it runs with that node's connection.
    fn place_connection(&mut self, replica: &Replica, prefer: Option<NodeIndex>) {
        let Some(connection) = replica.connection else { return };
        let status = &*self.placing.status;
        let host = status[replica.container].assigned.filter(|host| status.is_guest_or_remote(*host));
        if let Some(outer) = host.and_then(|host| status[host].connection) {
            self.placing.colocations.add(status, Colocation::internal(connection, outer, INFINITY));
        }
        self.steps.push(Step::Place(connection, prefer));
    }

    /// Restricts a replica's content to the node inside its container, and adds the steps that assign it.
    fn place_content(&mut self, replica: &Replica) {
        let Some((content, node)) = replica.child.zip(replica.node) else { return };
        let may_run = core_scheduler_base::placement::banned_by_threshold(self.placing.status, content, node).is_none();
        for (other, entry) in self.placing.status[content].allowed.iter_mut() {
            if other != node {
                entry.score = -INFINITY;
            } else if may_run {
                entry.score = INFINITY;
            }
        }
        self.placing.record(content, &Cause::Container);
        let Some(clone) = self.placing.status[content].parent else { return };
        self.in_progress[clone.index()] = true;
        self.steps.extend([Step::EndContent(content), Step::Place(content, Some(node))]);
    }

    /// Restricts the clone of a bundle's contents to the bundle's nodes, and adds the step that assigns it.
    fn place_contents(&mut self, rsc: RscId, prefer: Option<NodeIndex>) {
        let Some(bundle) = self.placing.status[rsc].bundle() else { return };
        let Some(clone) = bundle.child else { return };
        let own: Vec<NodeIndex> = bundle.replicas.iter().filter_map(|replica| replica.node).collect();
        for (node, entry) in self.placing.status[clone].allowed.iter_mut() {
            entry.score = if own.contains(&node) { 0 } else { -INFINITY };
        }
        self.placing.record(clone, &Cause::Container);
        self.steps.push(Step::Place(clone, prefer));
    }
}
