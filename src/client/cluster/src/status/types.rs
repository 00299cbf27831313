//! The types, and how to find a node or a resource in them.

use crate::error::Error;
use std::{
    collections::BTreeMap,
    time::{Duration, SystemTime},
};

/// The state of a cluster at one moment, as one node sees it.
///
/// ```
/// use cluster_client::Status;
///
/// let status = Status::from_xml(
///     "<cib validate-with='none' have-quorum='1' dc-uuid='1'>
///        <configuration><nodes><node id='1' uname='n1'/></nodes></configuration>
///        <status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'/></status>
///      </cib>",
/// )?;
/// assert_eq!(status.dc.as_deref(), Some("n1"));
/// assert!(status.node("n1")?.is_online);
/// # Ok::<(), cluster_client::Error>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Status {
    /// The name of the designated controller, which makes the decisions. There is none during an election.
    pub dc: Option<String>,
    /// Whether this partition has quorum.
    pub has_quorum: bool,
    /// Whether the whole cluster is in maintenance mode.
    pub is_in_maintenance: bool,
    /// All nodes, by name.
    pub nodes: Vec<Node>,
    /// The resources that are not inside others.
    pub resources: Vec<Resource>,
    /// The operations that have failed, until they are cleaned up or expire.
    pub failures: Vec<Failure>,
    /// The tickets of a cluster at several sites.
    pub tickets: Vec<Ticket>,
}

impl Status {
    /// Returns the node with this name. Case does not count.
    pub fn node(&self, name: &str) -> Result<&Node, Error> {
        let node = self.nodes.iter().find(|node| node.name.eq_ignore_ascii_case(name));
        node.ok_or_else(|| Error::NoSuchNode(name.to_owned()))
    }

    /// Returns the resource with this id, also if it is inside a group, a clone or a bundle.
    pub fn resource(&self, id: &str) -> Result<&Resource, Error> {
        self.all_resources().find(|resource| resource.id == id).ok_or_else(|| Error::NoSuchResource(id.to_owned()))
    }

    /// Returns all resources, each before those inside it.
    pub fn all_resources(&self) -> impl Iterator<Item = &Resource> {
        let mut open: Vec<&Resource> = self.resources.iter().rev().collect();
        std::iter::from_fn(move || {
            let resource = open.pop()?;
            open.extend(resource.children.iter().rev());
            Some(resource)
        })
    }
}

/// A node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Node {
    /// Its name.
    pub name: String,
    /// Its id in the CIB, which for a member is Corosync's.
    pub id: String,
    /// How it belongs to the cluster.
    pub kind: NodeKind,
    /// Whether it is part of the cluster now.
    pub is_online: bool,
    /// Whether it is joining the cluster.
    pub is_pending: bool,
    /// Whether it awaits fencing. Its resources may still run.
    pub is_unclean: bool,
    /// Whether it may run no resources.
    pub is_standby: bool,
    /// Whether the cluster leaves its resources alone.
    pub is_in_maintenance: bool,
    /// Whether it has asked to leave the cluster.
    pub is_shutting_down: bool,
    /// Its permanent and transient attributes, without Pacemaker's internal ones. Where it has both, the transient value counts.
    pub attributes: BTreeMap<String, String>,
    /// How often resources have failed here, by their ids. 1,000,000 stands for `INFINITY`.
    pub fail_counts: BTreeMap<String, u32>,
}

/// How a node belongs to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum NodeKind {
    /// It runs Corosync and Pacemaker.
    Member,
    /// It runs Pacemaker Remote.
    Remote,
    /// It runs Pacemaker Remote, inside a virtual machine or a container that is a resource.
    Guest,
}

/// A resource as it is configured. The content of a clone appears once, with all its [`instances`](Resource::instances).
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Resource {
    /// Its id.
    pub id: String,
    /// What it is.
    pub kind: ResourceKind,
    /// The nodes on which it, or a part of it, has started and not stopped, by name. It may have failed there, or the node may be
    /// unclean. For a bundle, these are the hosts of the containers.
    pub running_on: Vec<String>,
    /// The nodes on which its promotion has finished, by name. For a bundle, these are the hosts of the containers.
    pub promoted_on: Vec<String>,
    /// Whether it, or a part of it, has failed and is not recovered yet.
    pub is_failed: bool,
    /// Whether its `target-role` keeps it from running or from being promoted.
    pub is_disabled: bool,
    /// Whether the cluster may start and stop it.
    pub is_managed: bool,
    /// The members of a group, or the content of a clone. A bundle also has a container, a connection and an address for each replica.
    pub children: Vec<Resource>,
    /// A primitive's instances: one, or more inside a clone or a bundle. Other resources have none.
    pub instances: Vec<Instance>,
}

/// What a resource is.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum ResourceKind {
    /// A service that an agent controls.
    Primitive {
        /// The agent, such as `ocf:heartbeat:IPaddr2`.
        agent: String,
    },
    /// Primitives that run on one node, and start in order.
    Group,
    /// A primitive or a group that runs on several nodes.
    Clone {
        /// Whether instances can be promoted.
        is_promotable: bool,
    },
    /// Containers, perhaps with a primitive inside.
    Bundle {
        /// The containers' image.
        image: String,
    },
}

/// One copy of a primitive.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Instance {
    /// The primitive's id. In a clone whose instances differ, their number follows, as in `ip:1`.
    pub id: String,
    /// Its role. While it starts or is promoted, this is the role that it is about to have.
    pub role: Role,
    /// The nodes on which it is active or starting. Several mean a live migration, or a conflict.
    pub nodes: Vec<String>,
    /// The operation that has begun and not ended.
    pub pending: Option<Pending>,
    /// Whether it has failed and is not recovered yet.
    pub is_failed: bool,
    /// Whether a failure keeps the cluster from acting on it.
    pub is_blocked: bool,
    /// Whether the cluster may start and stop it.
    pub is_managed: bool,
    /// Whether it is no longer in the configuration.
    pub is_orphaned: bool,
}

/// The role of an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Role {
    /// The cluster does not know it.
    Unknown,
    /// It does not run.
    Stopped,
    /// It runs, and cannot be promoted.
    Started,
    /// It runs, and could be promoted.
    Unpromoted,
    /// It runs as a primary.
    Promoted,
}

/// An operation that has begun and not ended.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Pending {
    /// What it does.
    pub activity: Activity,
    /// Where it runs.
    pub node: String,
}

/// What a pending operation does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Activity {
    /// `start`.
    Starting,
    /// `stop`.
    Stopping,
    /// `promote`.
    Promoting,
    /// `demote`.
    Demoting,
    /// `migrate_to` or `migrate_from`.
    Migrating,
    /// The first run of a `monitor`.
    Monitoring,
}

/// An operation that has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Failure {
    /// The id of the primitive.
    pub resource: String,
    /// The node on which it ran.
    pub node: String,
    /// Its name, such as `start` or `monitor`.
    pub operation: String,
    /// Its interval; zero if it does not recur.
    pub interval: Duration,
    /// The agent's exit code, as OCF defines it.
    pub exit_code: i32,
    /// The result in words, such as `not running` or `Timed Out`.
    pub result: String,
    /// The reason that the agent or the executor gave.
    pub reason: Option<String>,
    /// When it failed, by that node's clock.
    pub time: Option<SystemTime>,
}

/// A ticket, which a cluster at several sites needs to run a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Ticket {
    /// Its id.
    pub id: String,
    /// Whether this site has it.
    pub is_granted: bool,
    /// Whether this site must not use it for now.
    pub is_standby: bool,
}
