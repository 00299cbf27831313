//! Resources: primitives, and collectives, which are groups, clones with their instances, and bundles.

mod bundle;
mod clone;
mod definition;
mod find;
mod remote;
mod running;
mod template;
mod unpack;

pub use bundle::{Bundle, Replica};
pub use definition::{Definition, Operation};
pub use find::without_instance;
pub(crate) use remote::Guest;
pub use running::{ActiveSummary, When};

use crate::{DefinitionId, NodeId, Role, RscId, Scores, Status, Task};
use bitflags::bitflags;
use smallvec::SmallVec;

/// A list of nodes. Most are short, and then need no memory of their own.
pub type NodeIds = SmallVec<[NodeId; 8]>;

bitflags! {
    /// Properties of a resource that are either set or not.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct RscFlags: u32 {
        /// The resource is in a node's history but not in the configuration.
        const ORPHAN = 1;
        /// The cluster may start and stop the resource.
        const MANAGED = 1 << 1;
        /// A failure blocks all actions until an administrator clears it.
        const BLOCKED = 1 << 2;
        /// An orphan that was the connection to a guest.
        const ORPHAN_IN_CONTAINER = 1 << 3;
        /// Instances are notified about actions on others.
        const NOTIFY = 1 << 4;
        /// Not a clone instance that is interchangeable with others.
        const UNIQUE = 1 << 5;
        /// The resource is a fence device.
        const FENCE_DEVICE = 1 << 6;
        /// Instances can be promoted.
        const PROMOTABLE = 1 << 7;
        /// The resource has no node yet.
        const PROVISIONAL = 1 << 8;
        /// The resource's node is being chosen.
        const ASSIGNING = 1 << 9;
        /// The resource's scores are being added to others.
        const MERGING = 1 << 10;
        /// The actions that are being created restart the resource.
        const RESTARTING = 1 << 11;
        /// A failure requires that the resource stops.
        const NEEDS_STOP = 1 << 12;
        /// The agent will reload its parameters.
        const RELOAD = 1 << 13;
        /// A connection that may be established from another remote node.
        const REMOTE_ON_REMOTE = 1 << 14;
        /// Colocated resources consider the preferences of this one.
        const CRITICAL = 1 << 15;
        /// The resource failed.
        const FAILED = 1 << 16;
        /// A start was in progress.
        const START_PENDING = 1 << 17;
        /// There is a runnable start.
        const STARTING = 1 << 18;
        /// There is a stop.
        const STOPPING = 1 << 19;
        /// Only unexpected instances of a multiply active resource stop.
        const STOP_UNEXPECTED = 1 << 20;
        /// The resource can move to another node without a restart.
        const ALLOW_MIGRATE = 1 << 21;
        /// A failure was ignored.
        const FAILURE_IGNORED = 1 << 22;
        /// The resource is in maintenance mode.
        const MAINTENANCE = 1 << 23;
        /// Other resources run inside this one.
        const CONTAINER = 1 << 24;
        /// Starts need quorum.
        const NEEDS_QUORUM = 1 << 25;
        /// Starts need quorum, and that lost nodes were fenced.
        const NEEDS_FENCING = 1 << 26;
        /// Starts also need that their node was unfenced.
        const NEEDS_UNFENCING = 1 << 27;
    }
}

/// What happens to a resource that is active on several nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Recovery {
    /// It stops everywhere and starts on one node.
    #[default]
    StopStart,
    /// It stops everywhere.
    StopOnly,
    /// It is left to an administrator.
    Block,
    /// It stops where it should not run.
    StopUnexpected,
}

/// The kind of a resource.
#[derive(Clone, Debug)]
pub enum Kind {
    /// A resource with an agent.
    Primitive,
    /// Primitives that start one after the other.
    Group(Group),
    /// Instances of a primitive or group.
    Clone(CloneKind),
    /// Containers with their addresses and content.
    Bundle(Box<Bundle>),
}

/// Properties of a group.
#[derive(Clone, Copy, Debug)]
pub struct Group {
    /// Whether members start in order.
    pub is_ordered: bool,
    /// Whether members run on the same node.
    pub is_colocated: bool,
}

/// Properties of a clone.
#[derive(Clone, Debug)]
pub struct CloneKind {
    /// Maximum number of instances.
    pub max: u32,
    /// Maximum number of instances on one node.
    pub node_max: u32,
    /// Maximum number of promoted instances.
    pub promoted_max: u32,
    /// Maximum number of promoted instances on one node.
    pub promoted_node_max: u32,
    /// Whether instances start in order.
    pub is_ordered: bool,
    /// Number of instances that were created, with orphans.
    pub created: u32,
    /// The element that is cloned.
    pub(crate) child: core_xml::NodeId,
}

/// A resource.
#[derive(Clone, Debug)]
pub struct Resource {
    /// The id, for instances of clones with their number: `web:0`.
    pub id: String,
    /// The name in the history if it is another one (`clone_name`).
    pub history_name: Option<String>,
    /// What the configuration says.
    pub definition: DefinitionId,
    /// See [`Kind`].
    pub kind: Kind,
    /// The group, clone or bundle that contains the resource.
    pub parent: Option<RscId>,
    /// Members, instances, or parts of a bundle.
    pub children: Vec<RscId>,
    /// Number of the instance, for instances of clones and their members.
    pub instance: Option<u32>,
    /// See [`RscFlags`].
    pub flags: RscFlags,
    /// The current role.
    pub role: Role,
    /// The role that the configuration limits the resource to, if it does.
    pub(crate) target_role: Option<Role>,
    /// The desired role. [`Role::Unknown`] if it depends on whether there is a node for the resource.
    pub next_role: Role,
    /// See [`Recovery`].
    pub recovery: Recovery,
    /// Importance for the order in which resources are placed. Changes while instances are promoted.
    pub priority: i32,
    /// Preference for the current node.
    pub stickiness: i32,
    /// Number of failures after which the resource leaves a node.
    pub migration_threshold: i32,
    /// Seconds after which a failure is forgotten. 0 means never.
    pub failure_timeout: i64,
    /// Delay before a lost connection to a remote node is tried again, in milliseconds.
    pub reconnect_interval: u32,
    /// Whether the resource is the connection to a remote node or guest.
    pub is_connection: bool,
    /// Whether probes only run where a constraint says so.
    pub exclusive_discovery: bool,
    /// Whether optional orders restart the resource (the obsolete `restart-type`).
    pub restarts_with_optional: bool,
    /// Nodes on which the resource is active, in the order in which they were found.
    pub running_on: NodeIds,
    /// Nodes on which the state of the resource is known.
    pub known_on: NodeIds,
    /// Nodes on which the resource may run, with scores.
    pub allowed: Scores,
    /// An operation that has not ended, with its node.
    pub pending: Option<(Task, NodeId)>,
    /// Source and target of a live migration that has not ended.
    pub partial_migration: Option<(NodeId, NodeId)>,
    /// Sources of migrations whose last step, a stop, is missing.
    pub dangling_migrations: Vec<NodeId>,
    /// The resource that contains this one.
    pub container: Option<RscId>,
    /// Resources that this one contains.
    pub fillers: Vec<RscId>,
    /// The node that the scheduler chose.
    pub assigned: Option<NodeId>,
    /// The node to which the resource is locked while it is shut down, with the time of the shutdown.
    pub lock: Option<(NodeId, i64)>,
}

impl Resource {
    /// Returns whether all of these flags are set.
    #[must_use]
    pub fn is(&self, flags: RscFlags) -> bool {
        self.flags.contains(flags)
    }

    /// Returns whether the resource is a primitive.
    #[must_use]
    pub fn is_primitive(&self) -> bool {
        matches!(self.kind, Kind::Primitive)
    }

    /// Returns whether the resource is a group.
    #[must_use]
    pub fn is_group(&self) -> bool {
        matches!(self.kind, Kind::Group(_))
    }

    /// Returns whether the resource is a clone (`pe_rsc_is_clone()`).
    #[must_use]
    pub fn is_clone(&self) -> bool {
        matches!(self.kind, Kind::Clone(_))
    }

    /// Returns whether the resource is a clone whose instances are interchangeable (`pe_rsc_is_anon_clone()`).
    #[must_use]
    pub fn is_anonymous_clone(&self) -> bool {
        self.is_clone() && !self.is(RscFlags::UNIQUE)
    }

    /// Returns the bundle's properties. Returns `None` for other resources.
    #[must_use]
    pub fn bundle(&self) -> Option<&Bundle> {
        match &self.kind {
            Kind::Bundle(bundle) => Some(bundle),
            _ => None,
        }
    }

    /// Returns a number that grows with the complexity of the kind (`variant`), for sorting.
    #[must_use]
    pub fn variant_rank(&self) -> u8 {
        match self.kind {
            Kind::Primitive => 0,
            Kind::Group(_) => 1,
            Kind::Clone(_) => 2,
            Kind::Bundle(_) => 3,
        }
    }
}

impl Status {
    /// Returns a resource's definition.
    #[must_use]
    pub fn definition(&self, rsc: RscId) -> &Definition {
        &self.definitions[self[rsc].definition.index()]
    }

    /// Returns a meta-attribute of a resource, also one that comes from its parents, its template or the defaults.
    #[must_use]
    pub fn meta(&self, rsc: RscId, name: &str) -> Option<&str> {
        self.definition(rsc).meta.get(name).map(String::as_str)
    }

    /// Returns the outermost resource that contains this one, but no bundle (`uber_parent()`).
    #[must_use]
    pub fn top_level(&self, rsc: RscId) -> RscId {
        let mut top = rsc;
        while let Some(parent) = self[top].parent.filter(|parent| self[*parent].bundle().is_none()) {
            top = parent;
        }
        top
    }

    /// Returns whether a resource belongs to a bundle (`pe_rsc_is_bundled()`).
    #[must_use]
    pub fn is_bundled(&self, rsc: RscId) -> bool {
        self[self.top_level(rsc)].parent.is_some()
    }

    /// Returns whether a resource is inside another one (`is_parent()`).
    #[must_use]
    pub fn is_inside(&self, rsc: RscId, outer: RscId) -> bool {
        std::iter::successors(self[rsc].parent, |parent| self[*parent].parent).any(|parent| parent == outer)
    }

    /// Returns the id as users know it (`rsc_printable_id()`): without a number for anonymous instances.
    #[must_use]
    pub fn printable_id(&self, rsc: RscId) -> &str {
        if self[rsc].is(RscFlags::UNIQUE) { &self[rsc].id } else { &self.definition(rsc).id }
    }

    /// Calls a function for a resource and everything inside it, parents first.
    pub fn visit_tree(&self, rsc: RscId, visit: &mut impl FnMut(RscId)) {
        // at most four levels: a bundle's clone of a group's primitives
        visit(rsc);
        for child in &self[rsc].children {
            self.visit_tree(*child, visit);
        }
    }

    /// Returns whether a resource or anything inside it has a flag.
    #[must_use]
    pub fn has_flag_inside(&self, rsc: RscId, flag: RscFlags) -> bool {
        self.any_inside(rsc, &|resource| resource.is(flag))
    }

    /// Returns whether a condition holds for a resource or anything inside it.
    pub fn any_inside(&self, rsc: RscId, condition: &impl Fn(&Resource) -> bool) -> bool {
        condition(&self[rsc]) || self[rsc].children.iter().any(|child| self.any_inside(*child, condition))
    }

    /// Returns the primitives in a resource, or the resource itself.
    #[must_use]
    pub fn primitives(&self, rsc: RscId) -> Vec<RscId> {
        let mut found = Vec::new();
        self.visit_tree(rsc, &mut |rsc| found.extend(self[rsc].children.is_empty().then_some(rsc)));
        found
    }
}
