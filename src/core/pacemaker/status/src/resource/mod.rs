//! Resources: primitives, and collectives, which are groups, clones with their instances, and bundles.

mod definition;
mod find;
mod running;
mod table;
mod tags;

pub use definition::{Definition, Operation};
pub use find::{Search, without_instance};
pub use running::ActiveSummary;
pub use table::Resources;
pub use tags::Tags;

use crate::{DefinitionId, NodeIndex, Recovery, Role, RscId, Scores, Task};
use bitflags::bitflags;
use smallvec::SmallVec;
use std::time::Duration;

/// A list of nodes. Most are short, and then need no memory of their own.
pub type NodeIndices = SmallVec<NodeIndex, 8>;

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
        /// A failure requires that the resource stops.
        const NEEDS_STOP = 1 << 8;
        /// A connection that may be established from another remote node.
        const REMOTE_ON_REMOTE = 1 << 9;
        /// Colocated resources consider the preferences of this one.
        const CRITICAL = 1 << 10;
        /// The resource failed.
        const FAILED = 1 << 11;
        /// A start was in progress.
        const START_PENDING = 1 << 12;
        /// The resource can move to another node without a restart.
        const ALLOW_MIGRATE = 1 << 13;
        /// A failure was ignored.
        const FAILURE_IGNORED = 1 << 14;
        /// The resource is in maintenance mode.
        const MAINTENANCE = 1 << 15;
        /// Starts need quorum.
        const NEEDS_QUORUM = 1 << 16;
        /// Starts need quorum, and that lost nodes were fenced.
        const NEEDS_FENCING = 1 << 17;
        /// Starts also need that their node was unfenced.
        const NEEDS_UNFENCING = 1 << 18;
    }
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
    pub(crate) child: core_xml::Element,
}

/// Properties of a bundle.
#[derive(Clone, Debug, Default)]
pub struct Bundle {
    /// The technology, which is also the name of the containers' agent: `docker`, `podman` or `rkt`.
    pub technology: String,
    /// The container image.
    pub image: String,
    /// The clone of the resource inside the containers.
    pub child: Option<RscId>,
    /// The replicas.
    pub replicas: Vec<Replica>,
    /// Maximum number of replicas on one node.
    pub per_host: u32,
}

/// A replica of a bundle.
#[derive(Clone, Debug)]
pub struct Replica {
    /// Number of the replica, from 0.
    pub offset: u32,
    /// Address of the container.
    pub address: Option<String>,
    /// The resource that brings up the address.
    pub ip: Option<RscId>,
    /// The instance of the bundle's resource.
    pub child: Option<RscId>,
    /// The container.
    pub container: RscId,
    /// The connection to the executor in the container.
    pub connection: Option<RscId>,
    /// The node inside the container.
    pub node: Option<NodeIndex>,
}

impl Replica {
    /// Returns the resources on the container's host in the order in which they start: address, container, connection.
    pub fn outer_parts(&self) -> impl Iterator<Item = RscId> + use<> {
        [self.ip, Some(self.container), self.connection].into_iter().flatten()
    }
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
    /// Time after which a failure is forgotten, in whole seconds; `None` for never.
    pub failure_timeout: Option<Duration>,
    /// Delay before a lost connection to a remote node is tried again; `None` to try at once.
    pub reconnect_interval: Option<Duration>,
    /// Whether the resource is the connection to a remote node or guest.
    pub is_connection: bool,
    /// Whether probes only run where a constraint says so.
    pub exclusive_discovery: bool,
    /// Whether optional orders restart the resource (the obsolete `restart-type`).
    pub restarts_with_optional: bool,
    /// Nodes on which the resource is active, in the order in which they were found.
    pub running_on: NodeIndices,
    /// Nodes on which the state of the resource is known.
    pub known_on: NodeIndices,
    /// Nodes on which the resource may run, with scores.
    pub allowed: Scores,
    /// An operation that has not ended, with its node.
    pub pending: Option<(Task, NodeIndex)>,
    /// Source and target of a live migration that has not ended.
    pub partial_migration: Option<(NodeIndex, NodeIndex)>,
    /// Sources of migrations whose last step, a stop, is missing.
    pub dangling_migrations: Vec<NodeIndex>,
    /// The resource that contains this one.
    pub container: Option<RscId>,
    /// Resources that this one contains.
    pub fillers: Vec<RscId>,
    /// The node that the scheduler chose.
    pub assigned: Option<NodeIndex>,
    /// The node to which the resource is locked while it is shut down, with the time of the shutdown.
    pub lock: Option<(NodeIndex, i64)>,
}

impl Resource {
    /// Returns whether all of these flags are set.
    #[must_use]
    pub fn is(&self, flags: RscFlags) -> bool {
        self.flags.contains(flags)
    }

    /// Leaves the resource to an administrator.
    pub fn block(&mut self) {
        self.flags.remove(RscFlags::MANAGED);
        self.flags |= RscFlags::BLOCKED;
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

    /// Returns the clone's properties. Returns `None` for other resources.
    #[must_use]
    pub fn clone_kind(&self) -> Option<&CloneKind> {
        match &self.kind {
            Kind::Clone(kind) => Some(kind),
            _ => None,
        }
    }

    /// Returns whether the resource is a clone or a bundle.
    #[must_use]
    pub fn has_instances(&self) -> bool {
        matches!(self.kind, Kind::Clone(_) | Kind::Bundle(_))
    }

    /// Returns the bundle's properties. Returns `None` for other resources.
    #[must_use]
    pub fn bundle(&self) -> Option<&Bundle> {
        match &self.kind {
            Kind::Bundle(bundle) => Some(bundle),
            _ => None,
        }
    }
}
