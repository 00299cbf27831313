//! The state of a transition that is being planned, and the passes that plan it.

use crate::{
    Action, ActionId, OrderFlags,
    action::{ActionIds, Notification},
    assign::PlacementDetail,
    constraint::{Colocation, ColocationId, Order, TicketConstraint},
    explain::Explanations,
    link::Link,
};
use core_placement::Locations;
use core_status::{NodeId, PlacementStrategy, RscId, Status};
use core_xml::NodeId as Element;
use rustc_hash::FxHashMap;
use std::{
    collections::HashMap,
    ops::{Index, IndexMut},
};

/// How a transition is planned.
#[derive(Clone, Copy, Debug, Default)]
pub struct Settings {
    /// Whether scores are recorded for users.
    pub show_scores: bool,
    /// Whether the capacity of nodes and its use are recorded for users.
    pub show_utilization: bool,
    /// Whether changes of private parameters are ignored, because the input does not contain them.
    pub ignore_private_changes: bool,
    /// Whether all lists of nodes are sorted by name, so that users can compare results.
    pub sort_names: bool,
    /// Whether the parts of scores are recorded (see [`Plan::explain`]).
    pub explain: bool,
}

/// What the plan knows about a resource.
#[derive(Clone, Debug, Default)]
pub(crate) struct RscPlan {
    /// Actions, oldest first.
    pub(crate) actions: ActionIds,
    /// Colocations in which the resource follows another one, in the order in which they count.
    pub(crate) this_with: Vec<ColocationId>,
    /// Colocations in which another resource follows this one.
    pub(crate) with_this: Vec<ColocationId>,
    pub(crate) tickets: Vec<TicketConstraint>,
    /// The score of the chosen node.
    pub(crate) assigned_score: i32,
    /// Order in which instances are promoted.
    pub(crate) sort_index: i32,
    pub(crate) has_promotion_scores: bool,
    pub(crate) is_promotion_sorted: bool,
    /// Notifications about starts, stops, promotions and demotions of a clone's instances.
    pub(crate) notifications: [Option<Notification>; 4],
}

/// A planned transition.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The state of the cluster, with what the plan changes of it.
    pub status: Status,
    /// The numbers behind the choice of nodes, if they are recorded.
    pub placement_details: Vec<PlacementDetail>,
    pub(crate) settings: Settings,
    pub(crate) locations: Locations,
    pub(crate) actions: Vec<Action>,
    /// Grows with each change of an action.
    pub(crate) version: u64,
    pub(crate) cluster_actions: HashMap<String, ActionId>,
    pub(crate) last_demanded: Option<ActionId>,
    pub(crate) links: Vec<Link>,
    /// Kinds of all links between two actions.
    pub(crate) linked: FxHashMap<(ActionId, ActionId), OrderFlags>,
    pub(crate) colocations: Vec<Colocation>,
    pub(crate) orders: Vec<Order>,
    /// The configured constraint that is being unpacked.
    pub(crate) source: Option<Element>,
    pub(crate) explanations: Option<Explanations>,
    rscs: Vec<RscPlan>,
    /// Number of actions that are written to the graph.
    pub(crate) written: u32,
    /// Number of resources that are assigned to each node.
    pub(crate) assigned_counts: Vec<i32>,
}

/// Plans the transition from a cluster's state to the desired one (`pcmk__schedule_actions()`).
#[must_use]
pub fn schedule(status: Status, settings: Settings) -> Plan {
    let mut plan = Plan::new(status, settings);
    plan.create_demanded();
    plan.locations.add_health(&mut plan.status);
    plan.unpack_constraints();
    plan.apply_criteria();
    plan.create_demanded();
    for rsc in plan.status.resource_order.clone() {
        plan.add_internal_constraints(rsc);
    }
    plan.apply_changed_definitions();
    plan.assign_resources();
    plan.schedule_actions();
    plan.order_remote_actions();
    plan.schedule_fencing();
    plan.apply_orders();
    plan.set_missing_nodes();
    plan.drop_if_too_complex();
    plan
}

impl Plan {
    /// Creates a plan without constraints and actions.
    pub(crate) fn new(status: Status, settings: Settings) -> Plan {
        Plan {
            rscs: vec![RscPlan::default(); status.resources().count()],
            assigned_counts: vec![0; status.nodes().count()],
            explanations: settings.explain.then(|| Explanations::new(&status)),
            source: None,
            status,
            placement_details: Vec::new(),
            settings,
            locations: Locations::default(),
            actions: Vec::new(),
            version: 1,
            cluster_actions: HashMap::new(),
            last_demanded: None,
            links: Vec::new(),
            linked: FxHashMap::default(),
            colocations: Vec::new(),
            orders: Vec::new(),
            written: 0,
        }
    }

    /// Drops all actions if planning exceeded its limit of steps, because some may be missing. Returns whether it did.
    pub(crate) fn drop_if_too_complex(&mut self) -> bool {
        if !self.status.is_too_complex() {
            return false;
        }
        self.status.report_complexity();
        self.rscs.fill(RscPlan::default());
        self.actions.clear();
        self.cluster_actions.clear();
        self.links.clear();
        self.linked.clear();
        self.orders.clear();
        true
    }

    /// Chooses a node for each resource (`allocate_resources()`). Connections to remote nodes come first, because other
    /// resources may run on those nodes. Connections stay stopped if all of them have the names of cluster nodes.
    fn assign_resources(&mut self) {
        if self.status.options.placement != PlacementStrategy::Default {
            self.sort_resources();
        }
        self.record_capacities("Original");
        let resources = self.status.resource_order.clone();
        let is_connection = |plan: &Plan, rsc: RscId| plan.status[rsc].is_connection;
        for rsc in resources.iter().copied() {
            if is_connection(self, rsc) && self.status.has_remote_nodes() {
                let target = self.status[rsc].partial_migration.map(|(_, target)| target);
                self.assign(rsc, target);
            }
        }
        for rsc in resources {
            if !is_connection(self, rsc) {
                self.assign(rsc, None);
            }
        }
        self.record_capacities("Remaining");
    }

    /// Returns the actions, colocations and other data that the plan holds for a resource.
    pub(crate) fn rsc(&self, rsc: RscId) -> &RscPlan {
        &self.rscs[rsc.index()]
    }

    /// Returns the same as [`Plan::rsc`], for changes.
    pub(crate) fn rsc_mut(&mut self, rsc: RscId) -> &mut RscPlan {
        &mut self.rscs[rsc.index()]
    }

    /// Returns the nodes to which a resource and everything inside it are assigned (`location()`).
    pub(crate) fn assigned_nodes(&self, rsc: RscId) -> Vec<NodeId> {
        let mut found = Vec::new();
        for node in self.status.primitives(rsc).into_iter().filter_map(|rsc| self.status[rsc].assigned) {
            if !found.contains(&node) {
                found.push(node);
            }
        }
        found
    }

    /// Returns the node to which a resource is assigned. Returns `None` if it has none, or its children have different
    /// ones.
    pub(crate) fn assigned_node(&self, rsc: RscId) -> Option<NodeId> {
        if self.status[rsc].children.is_empty() {
            return self.status[rsc].assigned;
        }
        match self.assigned_nodes(rsc)[..] {
            [node] => Some(node),
            _ => None,
        }
    }
}

impl Index<ActionId> for Plan {
    type Output = Action;

    fn index(&self, action: ActionId) -> &Action {
        &self.actions[action.index()]
    }
}

impl IndexMut<ActionId> for Plan {
    fn index_mut(&mut self, action: ActionId) -> &mut Action {
        self.version += 1;
        &mut self.actions[action.index()]
    }
}
