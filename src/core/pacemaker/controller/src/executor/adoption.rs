//! Takes over the operations on a remote node whose connection was another controller's.

use super::{Agent, Controller, History, Operation, Pending};
use core_messages::controller::TRANSITION_KEY;
use core_status::split_operation_key;
use core_xml::{Document, NodeId};

impl Controller {
    /// Reads a remote node's history from the CIB, and tracks its recurring operations as pending. The node's executor
    /// still runs them for the former owner of the connection.
    pub(crate) fn adopt_operations(&mut self, node: &str, status: &Document) {
        let all = status.walk(status.root()).nodes();
        for resource in all.filter(|element| status.name(*element) == Some("lrm_resource")) {
            let (Some(id), Some(agent)) = (status.id(resource), Agent::of(status, resource)) else { continue };
            let mut history = History::new(agent.clone());
            for entry in status.elements(resource) {
                let call = status.integer(entry, "call-id").unwrap_or(-1);
                history.last_call = history.last_call.max(call);
                if let Some(operation) = read_recurring(status, entry, node, &agent) {
                    let number = self.executor.next_number();
                    let pending = Pending { has_result: true, ..Pending::new(operation, Some(call), None) };
                    self.executor.pending.insert(number, pending);
                }
            }
            self.executor.registered.entry((node.to_owned(), id.to_owned())).or_insert(agent);
            // a result that arrived before is newer
            self.executor.histories.entry(node.to_owned()).or_default().entry(id.to_owned()).or_insert(history);
        }
    }
}

/// Reads the operation in an `lrm_rsc_op` entry. Returns `None` unless it is recurring, and for the entry of a last
/// failure.
fn read_recurring(status: &Document, entry: NodeId, node: &str, agent: &Agent) -> Option<Operation> {
    let attribute = |name| status.attribute(entry, name);
    let (resource, task, interval) = split_operation_key(attribute("operation_key")?)?;
    let is_failure = attribute("id").is_some_and(|id| id.ends_with("_last_failure_0"));
    (interval > 0 && !is_failure).then(|| Operation {
        node: node.to_owned(),
        resource: resource.to_owned(),
        agent: agent.clone(),
        task: task.to_owned(),
        interval,
        key: attribute(TRANSITION_KEY).map(str::to_owned),
        ..Operation::default()
    })
}
