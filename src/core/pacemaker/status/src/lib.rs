//! The state of a cluster: its nodes and resources as a CIB describes them.
//!
//! Replaces `lib/pengine` (2.1.5). [`Status::read`] unpacks the configuration and then the history of all
//! nodes. The result is what `crm_mon` shows, and what the scheduler starts from.
//!
//! Nodes and resources are in arenas and refer to each other by ids. `status[id]` is the node or resource with an id. A copy of a
//! [`Status`] is independent of the original.
//!
//! Left to others: location constraints (core/pacemaker/placement), decisions (core/pacemaker/scheduler), and upgrading the CIB
//! to the newest schema.
#![forbid(unsafe_code)]

mod annotate;
mod demand;
mod digest;
mod failcount;
mod history;
mod ids;
mod metadata;
mod node;
mod note;
mod operation;
mod options;
mod print;
mod resource;
mod role;
mod scores;
pub mod sort;
mod table;
mod task;
mod ticket;
mod work;

pub use core_messages::cib::FEATURE_SET;
pub use demand::{Request, RequiredAction, Runnability, StartRequirement};
pub use digest::{Change, Digest, Digests, digested_parameters, escapes_of_dc, parameters_digest, recorded_digest};
pub use failcount::{FailCount, Failures};
pub use history::{Failure, History, HistoryEntry, PARAMETER_CHANGE};
pub use ids::{DefinitionId, NodeId, RscId};
pub use metadata::metadata;
pub use node::{Node, NodeKind};
pub use operation::{OnFail, Settings, is_probe, parse_at_least};
pub use options::{HealthStrategy, NoQuorumPolicy, Options, PlacementStrategy, default_option, set_cluster_option};
pub use print::{Counts, Markup, Outline, Show, TimeFormat};
pub use resource::{
    ActiveSummary, Bundle, CloneKind, Definition, Group, Kind, NodeIds, Operation, Recovery, Replica, Resource,
    RscFlags, When, without_instance,
};
pub use role::Role;
pub use scores::{Discovery, Entry, Scores};
pub use table::in_hash_order;
pub use task::{Task, operation_key, split_operation_key};
pub use ticket::Ticket;

use core_rules::Context;
use core_types::{Level, LogLine, leading_integer};
use core_values::DateTime;
use core_xml::{Document, NodeId as Element};
use history::Histories;
use operation::OperationMeta;
use resource::Guest;
use rustc_hash::FxHashMap;
use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::{BTreeMap, HashMap, HashSet},
    ops::{Index, IndexMut},
    sync::Arc,
};
use work::Work;

/// What a [`Status`] is read from.
#[derive(Clone, Debug)]
pub struct Input {
    /// The CIB in the newest schema.
    pub cib: Document,
    /// The time for which rules and timeouts are evaluated.
    pub now: DateTime,
    /// Maximum number of steps to compute the cluster's state and to plan a transition.
    pub steps_max: u64,
    /// Formats times as ctime(3) does, for the log. Without it, [`Status::notes`] stays empty.
    pub time_text: Option<fn(i64) -> String>,
    configuration: Option<Element>,
}

impl Input {
    /// Creates an input from a CIB.
    #[must_use]
    pub fn new(cib: Document, now: DateTime) -> Input {
        let configuration = cib.child(cib.root(), Some("configuration"));
        Input { cib, now, steps_max: work::STEPS_MAX, time_text: None, configuration }
    }

    /// Returns a section of the configuration, such as `constraints`; `None` if it is missing.
    #[must_use]
    pub fn section(&self, name: &str) -> Option<Element> {
        self.cib.child(self.configuration?, Some(name))
    }
}

/// A comparison with the configuration that must wait until a container's node is known.
#[derive(Clone, Debug)]
pub struct DeferredCheck {
    /// The resource.
    pub rsc: RscId,
    /// The node on which the operation ran.
    pub node: NodeId,
    /// The operation.
    pub entry: HistoryEntry,
    /// Whether the operation failed. Otherwise, the resource is active since.
    pub is_failure: bool,
}

/// The state of a cluster.
#[derive(Clone, Debug)]
pub struct Status {
    /// What the state was read from.
    pub input: Arc<Input>,
    /// Cluster options.
    pub options: Options,
    /// The designated controller.
    pub dc: Option<NodeId>,
    /// Resources outside of others, in the order in which they are placed. Those with a high priority come first.
    pub resource_order: Vec<RscId>,
    /// Failed operations in the order in which they were found.
    pub failures: Vec<Failure>,
    /// Tickets by name.
    pub tickets: BTreeMap<String, Ticket>,
    /// Warnings and errors for the log, oldest first. The worst one decides in which files the input is saved.
    pub problems: Vec<LogLine>,
    /// Other lines for the log, oldest first.
    pub notes: Vec<LogLine>,
    /// See [`DeferredCheck`].
    pub deferred_checks: Vec<DeferredCheck>,
    nodes: Vec<Node>,
    /// Nodes sorted by name.
    node_order: Vec<NodeId>,
    /// The first node with each name, in lower case.
    node_names: HashMap<String, NodeId>,
    /// See [`Status::has_remote_nodes`].
    has_remote_nodes: bool,
    resources: Vec<Resource>,
    definitions: Vec<Definition>,
    known_definitions: FxHashMap<Element, DefinitionId>,
    /// Resources by id, and by their name in the history.
    names: FxHashMap<String, Vec<RscId>>,
    /// Resources that are made from each template.
    templates: BTreeMap<String, Vec<String>>,
    tags: BTreeMap<String, Vec<String>>,
    guests: Vec<Guest>,
    /// Computed when it is first needed.
    histories: OnceCell<Histories>,
    /// Recurring operations whose failures are forgotten.
    expired: HashSet<Element>,
    digests: FxHashMap<(NodeId, RscId, Task, u32), Digests>,
    /// Digests by parameters.
    known_digests: RefCell<HashMap<BTreeMap<String, String>, Digest>>,
    operation_meta: RefCell<OperationMeta>,
    demands: Vec<RequiredAction>,
    /// Resources and nodes whose fail counts will be reset.
    cleared: HashSet<(RscId, NodeId)>,
    /// Containers of bundles that must stop because of their content.
    containers_to_stop: Vec<RscId>,
    recheck_by: Option<i64>,
    /// First time at which a rule may change the result.
    next_change: Cell<Option<DateTime>>,
    work: Work,
}

impl Status {
    /// Reads the state of a cluster (`cluster_status()`).
    #[must_use]
    pub fn read(input: Input) -> Status {
        let next_change = Cell::new(None);
        let context = Context { next_change: Some(&next_change), ..Context::at(&input.now) };
        let options = Options::read(&input.cib, input.section("crm_config"), &context);
        let mut status = Status {
            options,
            dc: None,
            resource_order: Vec::new(),
            nodes: Vec::new(),
            node_order: Vec::new(),
            node_names: HashMap::new(),
            has_remote_nodes: false,
            resources: Vec::new(),
            definitions: Vec::new(),
            known_definitions: FxHashMap::default(),
            names: FxHashMap::default(),
            templates: BTreeMap::new(),
            failures: Vec::new(),
            tickets: BTreeMap::new(),
            problems: Vec::new(),
            notes: Vec::new(),
            deferred_checks: Vec::new(),
            tags: BTreeMap::new(),
            guests: Vec::new(),
            histories: OnceCell::new(),
            expired: HashSet::new(),
            digests: FxHashMap::default(),
            known_digests: RefCell::default(),
            operation_meta: RefCell::default(),
            demands: Vec::new(),
            cleared: HashSet::new(),
            containers_to_stop: Vec::new(),
            recheck_by: None,
            work: Work::default(),
            next_change,
            input: Arc::new(input),
        };
        status.note_options();
        status.unpack_nodes();
        status.unpack_remote_nodes();
        status.unpack_resources();
        status.unpack_tags();
        status.unpack_status();
        status
    }

    /// Adds a line to [`Status::problems`], with the name of the reference's function that logs it.
    pub fn report(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.problems.push(LogLine::new(level, function, text));
    }

    /// Returns all resources, also those inside others.
    pub fn resources(&self) -> impl Iterator<Item = RscId> + use<> {
        (0..self.resources.len()).filter_map(RscId::new)
    }
}

impl Index<NodeId> for Status {
    type Output = Node;

    fn index(&self, node: NodeId) -> &Node {
        &self.nodes[node.index()]
    }
}

impl IndexMut<NodeId> for Status {
    fn index_mut(&mut self, node: NodeId) -> &mut Node {
        &mut self.nodes[node.index()]
    }
}

impl Index<RscId> for Status {
    type Output = Resource;

    fn index(&self, rsc: RscId) -> &Resource {
        &self.resources[rsc.index()]
    }
}

impl IndexMut<RscId> for Status {
    fn index_mut(&mut self, rsc: RscId) -> &mut Resource {
        &mut self.resources[rsc.index()]
    }
}

/// Converts capacities to numbers. Invalid ones are 0.
fn parse_utilization(values: &BTreeMap<String, String>) -> BTreeMap<String, i32> {
    let parse = |value: &str| {
        let (number, _) = leading_integer(value)?;
        i32::try_from(number.clamp(i32::MIN.into(), i32::MAX.into())).ok()
    };
    values.iter().map(|(name, value)| (name.clone(), parse(value).unwrap_or(0))).collect()
}
