//! Requests that make the cluster forget failures and histories, or invent a failure.

use core_cib_model::status::names;
use core_messages::{
    attributes::Failures,
    client::{HistoryChange, reprobe_data},
    controller::{self, Request, add_data, task},
};
use core_status::{NodeIndex, RscId, Scores, Status};
use core_xml::Document;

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
    /// Returns the request that the attribute daemon forgets fail counts, by default of all resources on all nodes.
    #[must_use]
    pub fn forget_counts(self, status: &Status, rsc: Option<RscId>, node: Option<NodeIndex>) -> Document {
        let failures = Failures {
            host: node.map(|node| status[node].name.clone()),
            resource: rsc.map(|rsc| status.resources.fail_name(rsc).to_owned()),
            operation: self.operation.map(str::to_owned),
            interval: self.operation.map(|_| format!("{}ms", self.interval)),
            user: None,
            is_remote: node.is_some_and(|node| status.is_guest_or_remote(node)),
        };
        failures.document()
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
