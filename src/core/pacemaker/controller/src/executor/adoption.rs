//! Takes over the operations on a remote node whose connection was another controller's.

use super::{
    Executor, Pending,
    history::{History, REPEATED, is_last_failure},
    operation::{Agent, Finished, Operation},
};
use crate::cib::{ORIGIN, descendants};
use core_agents::ExecStatus;
use core_messages::controller::TRANSITION_KEY;
use core_status::split_operation_key;
use core_xml::{Document, NodeId};
use std::rc::Rc;

impl Executor {
    /// Reads a remote node's history from the CIB, and tracks its recurring operations as pending. The node's executor
    /// still runs them for the former owner of the connection.
    pub(crate) fn adopt_operations(&mut self, node: &str, status: &Document) {
        for resource in descendants(status, status.root(), "lrm_resource") {
            let (Some(id), Some(agent)) = (status.id(resource), Agent::of(status, resource)) else { continue };
            let mut history = History::new(agent.clone());
            let read = |entry| Some((status.id(entry)?, read_result(status, entry, node, &agent)?));
            let results: Vec<(&str, Finished)> = status.elements(resource).filter_map(read).collect();
            let changes = results
                .iter()
                .filter(|(_, finished)| finished.operation.interval == 0 && !finished.operation.is_probe());
            let last_change = changes.map(|(_, finished)| finished.call).max();
            for (entry, finished) in results {
                if finished.operation.interval > 0 && !is_last_failure(entry) {
                    // the entry of a recurring operation outlasts its end
                    if last_change > Some(finished.call) {
                        continue;
                    }
                    let number = self.next_number();
                    let pending = Pending::new(finished.operation.clone(), Some(finished.call), None);
                    self.pending.insert(number, Pending { has_result: true, ..pending });
                }
                history.adopt(entry, finished);
            }
            self.registered.entry((node.to_owned(), id.to_owned())).or_insert(agent);
            // a result that arrived before is newer
            self.histories.entry(node.to_owned()).or_default().entry(id.to_owned()).or_insert(history);
        }
    }
}

/// Reads an `lrm_rsc_op` entry. Returns `None` if it is incomplete.
fn read_result(status: &Document, entry: NodeId, node: &str, agent: &Agent) -> Option<Finished> {
    let (attribute, number) = (|name| status.attribute(entry, name), |name| status.integer(entry, name));
    let (resource, task, interval) = split_operation_key(attribute("operation_key")?)?;
    let operation = Operation {
        node: node.to_owned(),
        resource: resource.to_owned(),
        agent: agent.clone(),
        task: task.to_owned(),
        interval,
        key: attribute(TRANSITION_KEY).map(str::to_owned),
        ..Operation::default()
    };
    let result = (number("rc-code")?, ExecStatus::of(number("op-status")?));
    let time = attribute("last-rc-change").and_then(|time| time.parse::<u32>().ok()).unwrap_or(0);
    let finished = Finished::without_agent(operation, number("call-id")?, result, "", time.into());
    let mut copy = status.extract(entry);
    copy.set_attribute(copy.root(), ORIGIN, REPEATED);
    Some(Finished { adopted: Some(Rc::new(copy)), ..finished })
}
