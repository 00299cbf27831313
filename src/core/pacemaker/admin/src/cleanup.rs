//! Requests that make the cluster forget failures and histories, or invent a failure.

use core_cib_model::status::names;
use core_messages::{
    attributes::Failures,
    client::{HistoryChange, reprobe_data},
    controller::{self, Request, add_data, task},
};
use core_status::{NodeIndex, RscId, Scores, Status};
use core_xml::Document;
use std::collections::HashSet;

pub use core_messages::client::TIMEOUT;

/// The failures that are meant: all, or those of one operation.
#[derive(Clone, Copy, Debug, Default)]
pub struct Selection<'a> {
    /// The operation's name.
    pub operation: Option<&'a str>,
    /// Its interval in milliseconds.
    pub interval: u32,
}

impl Selection<'_> {
    /// Returns the fail counts to remove, by default of all resources on all nodes.
    fn counts(self, status: &Status, rsc: Option<RscId>, node: Option<NodeIndex>) -> Failures {
        Failures {
            host: node.map(|node| status[node].name.clone()),
            resource: rsc.map(|rsc| status.resources.fail_name(rsc).to_owned()),
            operation: self.operation.map(str::to_owned),
            interval: self.operation.map(|_| format!("{}ms", self.interval)),
            user: None,
            is_remote: node.is_some_and(|node| status.is_guest_or_remote(node)),
        }
    }

    /// Returns the histories that have such a failure, each one once.
    #[must_use]
    pub fn failed(self, status: &Status) -> Vec<(RscId, NodeIndex)> {
        let failures = status.failures.iter().filter(|failure| {
            self.operation.is_none_or(|name| {
                failure.entry.task.name().eq_ignore_ascii_case(name) && failure.entry.interval == self.interval
            })
        });
        let mut histories: Vec<(RscId, NodeIndex)> = failures.map(|failure| (failure.rsc, failure.node)).collect();
        histories.sort_unstable();
        histories.dedup();
        histories
    }
}

/// What the cluster forgets beside fail counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// The histories that have a failure.
    Failures,
    /// All histories.
    Histories,
}

/// Fail counts for the attribute daemon to remove, and the requests to the controller that must follow at once.
#[derive(Debug)]
pub struct Step {
    /// The fail counts.
    pub counts: Failures,
    /// The requests about histories.
    pub requests: Vec<Document>,
}

/// The plan of a cleanup or a refresh.
#[derive(Debug)]
pub struct Cleanup<'a> {
    status: &'a Status,
    extent: Extent,
    selection: Selection<'a>,
    /// The only node that is meant.
    node: Option<NodeIndex>,
    /// The histories that have a selected failure.
    failed: Vec<(RscId, NodeIndex)>,
    /// The histories that have had their step. The instances of an anonymous clone share one on each node.
    done: HashSet<(&'a str, NodeIndex)>,
}

impl<'a> Cleanup<'a> {
    /// Begins a plan for one node, or for all.
    #[must_use]
    pub fn new(status: &'a Status, extent: Extent, selection: Selection<'a>, node: Option<NodeIndex>) -> Cleanup<'a> {
        Cleanup { status, extent, selection, node, failed: selection.failed(status), done: HashSet::new() }
    }

    /// Returns the one step for all resources.
    ///
    /// # Errors
    /// The reason why no controller can do that.
    pub fn step_for_all(&self) -> Result<Step, String> {
        let requests = match self.extent {
            Extent::Failures => {
                let failed = self.failed.iter().filter(|(_, place)| self.node.is_none_or(|node| node == *place));
                failed.map(|(rsc, node)| self.deletion(*rsc, *node)).collect::<Result<_, _>>()?
            }
            Extent::Histories => vec![forget_all(self.status, self.node)?],
        };
        Ok(Step { counts: self.selection.counts(self.status, None, self.node), requests })
    }

    /// Returns each primitive of a resource with each of its nodes; see [`nodes_of`].
    #[must_use]
    pub fn places(&self, whole: RscId, wants_all: bool) -> Vec<(RscId, NodeIndex)> {
        let nodes = |rsc| self.node.map_or_else(|| nodes_of(self.status, rsc, wants_all), |node| vec![node]);
        let primitives = self.status.resources.primitives(whole).into_iter();
        primitives.flat_map(|rsc| nodes(rsc).into_iter().map(move |node| (rsc, node))).collect()
    }

    /// Returns the step for one of the [`Cleanup::places`]; `None` if an earlier one has covered it.
    ///
    /// # Errors
    /// The reason why no controller can do that.
    pub fn step(&mut self, rsc: RscId, node: NodeIndex) -> Result<Option<Step>, String> {
        let resources = &self.status.resources;
        let name = resources.fail_name(rsc);
        if !self.done.insert((name, node)) {
            return Ok(None);
        }

        let has_failed = self.failed.iter().any(|(other, place)| *place == node && resources.fail_name(*other) == name);
        let requests =
            if has_failed || self.extent == Extent::Histories { vec![self.deletion(rsc, node)?] } else { Vec::new() };
        Ok(Some(Step { counts: self.selection.counts(self.status, Some(rsc), Some(node)), requests }))
    }

    fn deletion(&self, rsc: RscId, node: NodeIndex) -> Result<Document, String> {
        change_history(self.status, task::DELETE, rsc, node, std::process::id())
    }
}

/// Returns the nodes that are online and have a primitive's history. If none has it, those where it may run, or all of them.
#[must_use]
pub fn nodes_of(status: &Status, rsc: RscId, wants_all: bool) -> Vec<NodeIndex> {
    let (resource, id) = (&status[rsc], |node: NodeIndex| status[node].id.as_str());
    let mut nodes = match resource.known_on[..] {
        [] if wants_all => status.nodes.to_vec(),
        [] => resource.allowed.in_table_order(id),
        _ => resource
            .known_on
            .iter()
            .map(|node| (*node, status.default_entry(*node)))
            .collect::<Scores>()
            .in_table_order(id),
    };
    nodes.retain(|node| status[*node].online && status[*node].probes_enabled);
    nodes.reverse();
    nodes
}

/// Creates a request with data for the controller that is in charge of a node, by default for all. Fails for a remote node
/// without a connection.
fn request(status: &Status, task: &str, node: Option<NodeIndex>, mut data: Document) -> Result<Document, String> {
    let mut host = node;
    if let Some(node) = node.map(|node| &status[node]) {
        data.set_attribute(data.root(), names::ON_NODE, &node.name);
        if let Some(connection) = node.connection.filter(|_| data.attribute(data.root(), "mode").is_none()) {
            let router = status.current_node(connection);
            let router = router
                .ok_or_else(|| format!("No cluster connection to Pacemaker Remote node {} detected", node.name))?;
            data.set_attribute(data.root(), "router_node", &status[router].name);
            host = Some(router);
        }
    }
    let host = host.map(|host| status[host].name.as_str());
    let mut message = Request { task, to: controller::NAME, from: "crm_resource", host, reference: task }
        .document(task, status.input.release);
    add_data(&mut message, &data, data.root());
    Ok(message)
}

/// Creates the request to forget all histories of a node, by default of all nodes.
///
/// # Errors
/// The reason why no controller can do that.
pub fn forget_all(status: &Status, node: Option<NodeIndex>) -> Result<Document, String> {
    request(status, task::REPROBE, node, reprobe_data())
}

/// Creates a request about a primitive's history: [`task::DELETE`] or [`task::FAIL`]. `process` identifies the sender.
///
/// # Errors
/// The reason why no controller can do that.
pub fn change_history(
    status: &Status,
    task: &str,
    rsc: RscId,
    node: NodeIndex,
    process: u32,
) -> Result<Document, String> {
    let (resource, definition) = (&status[rsc], status.resources.definition(rsc));
    let is_offline = !status[node].online;
    if is_offline && task != task::DELETE {
        return Err(format!("Node {} is not online", status[node].name));
    }
    let name = resource.history_name.as_deref().unwrap_or_else(|| status.resources.fail_name(rsc));
    let change = HistoryChange {
        id: Some(name),
        long_id: Some(resource.id.as_str()).filter(|id| *id != name),
        class: definition.class.as_deref(),
        provider: definition.provider.as_deref(),
        agent: definition.agent.as_deref(),
        is_only_in_cib: is_offline,
    };
    let data = change.data(process, status.input.release);
    request(status, task, Some(node), data)
}
