//! The state of a cluster: its nodes and resources as a CIB describes them.
//!
//! Replaces `lib/pengine` (2.1.5). [`Status::read`] reads the configuration (`config`) and then the history of all nodes
//! (`history`). The result is what `crm_mon` shows (`print`), and what the scheduler starts from.
//!
//! A [`Status`] consists of parts that keep their own invariants, such as [`Nodes`], [`Resources`] and [`Demands`]. Its own
//! methods answer questions that concern several parts. `status[id]` is the node or resource with an id. A copy of a [`Status`]
//! is independent of the original.
//!
//! Left to others: location constraints (core/pacemaker/scheduler-base), decisions (core/pacemaker/scheduler), and upgrading the CIB
//! to the newest schema.
#![forbid(unsafe_code)]

mod annotate;
mod config;
mod demand;
mod digest;
mod doubt;
mod failcount;
mod history;
mod ids;
mod input;
mod log;
mod node;
mod operation;
mod options;
mod print;
mod read_attributes;
mod recheck;
mod resource;
mod scores;
pub mod sort;
mod table;
mod ticket;
mod work;

pub use core_agents::split_operation_key;
pub use core_cib_model::{
    meta::Recovery,
    options::{HealthStrategy, NoQuorumPolicy, PlacementStrategy},
    rules::Role,
    values::{Task, operation_key},
};
pub use demand::{DeferredCheck, Demands, Request, RequiredAction, Runnability, StartRequirement};
pub use digest::{Difference, Digest, Digested, Digests, digested_parameters, parameters_digest};
pub use doubt::{Basis, Doubt, IF_UNREACHABLE, Remedy, Unsettled, mark_awaited_nodes};
pub use failcount::{FailCount, Failures};
pub use history::{Failure, History, HistoryEntry, PARAMETER_CHANGE};
pub use ids::{DefinitionId, NodeIndex, RscId};
pub use input::Input;
pub use log::Log;
pub use node::{Intent, Node, NodeKind, Nodes, RemoteState, Standby, Trust};
pub use operation::{OnFail, Operations, Settings, is_probe};
pub use options::{Options, find_option, set_cluster_option};
pub use print::{
    Counts, Details, Health, Markup, Outline, Show, TimeFormat, View, command_line, printable, version_line,
};
pub use read_attributes::ReadAttributes;
pub use recheck::Recheck;
pub use resource::{
    ActiveSummary, Bundle, CloneKind, Definition, Group, Kind, NodeIndices, Operation, Replica, Resource, Resources,
    RscFlags, Search, Tags, without_instance,
};
pub use scores::{Discovery, Entry, Scores};
pub use table::in_hash_order;
pub use ticket::Ticket;

use core_cib_model::rules::Context;
use core_types::Change;
use std::{
    collections::BTreeMap,
    ops::{Index, IndexMut},
    sync::Arc,
};

/// The state of a cluster.
///
/// ```
/// use core_status::{Input, Status};
/// use core_cib_model::values::DateTime;
/// use core_xml::{Document, Limits};
///
/// let cib = "<cib have-quorum='1'><configuration><nodes><node id='1' uname='n1'/></nodes></configuration>\
///     <status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'/></status></cib>";
/// let status = Status::read(Input::new(Document::parse(cib, Limits::default()).unwrap(), DateTime::from_timestamp(0), core_types::Release::OLDEST));
/// assert!(status[status.nodes.find("n1").unwrap()].online);
/// ```
#[derive(Clone, Debug)]
pub struct Status {
    /// What the state was read from.
    pub input: Arc<Input>,
    /// Cluster options.
    pub options: Options,
    /// All nodes.
    pub nodes: Nodes,
    /// The designated controller.
    pub dc: Option<NodeIndex>,
    /// All resources.
    pub resources: Resources,
    /// Names that stand for several resources.
    pub tags: Tags,
    /// Failed operations in the order in which they were found.
    pub failures: Vec<Failure>,
    /// Tickets by name.
    pub tickets: BTreeMap<String, Ticket>,
    /// What the state requires of the scheduler.
    pub demands: Demands,
    /// The resources whose state must be found out before anything that depends on them is done.
    pub unsettled: Vec<Unsettled>,
    /// The time at which the state may change by itself.
    pub recheck: Recheck,
    /// Lines for the log.
    pub log: Log,
    digests: digest::Cache,
    operations: operation::Cache,
    work: work::Work,
}

impl Status {
    /// Reads the state of a cluster.
    #[must_use]
    pub fn read(input: Input) -> Status {
        let recheck = Recheck::after(input.now.timestamp());
        let mut status = Status {
            options: Options::read(&input, &recheck.rule_context(&input)),
            nodes: Nodes::default(),
            dc: None,
            resources: Resources::new(input.release),
            tags: Tags::default(),
            failures: Vec::new(),
            tickets: BTreeMap::new(),
            demands: Demands::default(),
            unsettled: Vec::new(),
            recheck,
            log: Log::default(),
            digests: digest::Cache::default(),
            operations: operation::Cache::default(),
            work: work::Work::default(),
            input: Arc::new(input),
        };
        config::read(&mut status);
        if !status.input.is_configuration_only {
            history::read(&mut status);
        }
        status
    }

    /// Returns whether the release whose rules apply has a change.
    #[must_use]
    pub fn has(&self, change: Change) -> bool {
        self.input.release.has(change)
    }

    /// Returns the context in which rules are evaluated, without a node or an agent.
    pub(crate) fn rule_context(&self) -> Context<'_> {
        self.recheck.rule_context(&self.input)
    }
}

impl Index<NodeIndex> for Status {
    type Output = Node;

    fn index(&self, node: NodeIndex) -> &Node {
        &self.nodes[node]
    }
}

impl IndexMut<NodeIndex> for Status {
    fn index_mut(&mut self, node: NodeIndex) -> &mut Node {
        &mut self.nodes[node]
    }
}

impl Index<RscId> for Status {
    type Output = Resource;

    fn index(&self, rsc: RscId) -> &Resource {
        &self.resources[rsc]
    }
}

impl IndexMut<RscId> for Status {
    fn index_mut(&mut self, rsc: RscId) -> &mut Resource {
        &mut self.resources[rsc]
    }
}
