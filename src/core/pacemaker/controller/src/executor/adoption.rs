//! Takes over the operations on a remote node whose connection was another controller's, and entries that a client has patched.

use super::{
    cancel::delete_history_entry,
    history::History,
    state::{Executor, Pending},
};
use crate::{
    context::Context,
    operation::{Agent, Finished, Operation},
};
use core_agents::ExecStatus;
use core_cib_model::status::{OperationEntry, ResourceHistory, is_last_failure, names::DEBUG_ORIGIN};
use core_messages::executor::{rc_of, recurring_in};
use core_scheduler_base::history::REPEATED;
use core_status::{Task, operation_key, split_operation_key};
use core_xml::{Document, Element};
use std::{collections::BTreeMap, rc::Rc};

/// The resources that an executor knows, with the keys of their recurring operations.
#[derive(Clone, Debug, Default)]
pub(crate) struct Known(BTreeMap<String, Vec<String>>);

impl Known {
    /// Reads an executor's list. Returns `None` if it has refused the request, as very old ones do.
    pub(crate) fn read(reply: &Document) -> Option<Known> {
        let resources = recurring_in(reply).filter_map(|(id, operations)| {
            let id = id?;
            let keys = operations.filter_map(|row| Some(operation_key(id, row.action?, row.interval?.parse().ok()?)));
            Some((id.to_owned(), keys.collect()))
        });
        (rc_of(reply) == Some(0)).then(|| Known(resources.collect()))
    }
}

impl Executor {
    /// Reads a remote node's history from the CIB, and tracks the recurring operations that its executor still runs for the former
    /// owner of the connection. Deletes the entries of the others, so that the DC orders them again. Returns false if the executor
    /// does not know an active resource: it has started since, and the history is void.
    pub(crate) fn adopt_operations(
        &mut self,
        node: &str,
        status: &Document,
        known: Option<&Known>,
        context: &mut Context,
    ) -> bool {
        for resource in ResourceHistory::all_below(status, status.root()) {
            let (Some(id), Some(agent)) = (resource.id(), Agent::of(status, resource.element())) else { continue };
            let mut history = History::new(agent.clone());
            let results: Vec<(&str, Finished)> = resource
                .entries()
                .filter_map(|entry| Some((entry.id()?, read_result(status, entry, node, &agent)?)))
                .collect();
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
                    if known.is_some_and(|known| {
                        known.0.get(id).is_none_or(|keys| !keys.contains(&finished.operation.key()))
                    }) {
                        delete_history_entry(&finished.operation, None, context);
                        continue;
                    }
                    let number = self.next_number();
                    let pending = Pending::new(finished.operation.clone(), Some(finished.call), None);
                    self.pending.insert(number, Pending { has_result: true, ..pending });
                }
                history.adopt(entry, finished);
            }
            if history.is_active() && known.is_some_and(|known| !known.0.contains_key(id)) {
                return false;
            }
            if known.is_none_or(|known| known.0.contains_key(id)) {
                self.registered.entry((node.to_owned(), id.to_owned())).or_insert(agent);
            }
            // a result that arrived before is newer
            self.histories.entry(node.to_owned()).or_default().entry(id.to_owned()).or_insert(history);
        }
        true
    }

    /// Keeps a history entry whose digests a client has changed, as `pcs stonith update-scsi-devices` does to avoid a restart. The
    /// next join would otherwise write the old ones back.
    pub(crate) fn adopt_digests(&mut self, node: &str, resource: &str, document: &Document, entry: Element) {
        let view = OperationEntry::new(document, entry);
        let call = view.call().filter(|_| !view.id().is_some_and(is_last_failure));
        let history = self.histories.get_mut(node).and_then(|histories| histories.get_mut(resource));
        if let Some(finished) = history.zip(call).and_then(|(history, call)| history.find_call(call)) {
            finished.adopted = Some(copy_entry(document, entry));
        }
    }
}

/// Returns a copy of an `lrm_rsc_op` entry, as a join writes it.
fn copy_entry(document: &Document, entry: Element) -> Rc<Document> {
    let mut copy = document.extract(entry);
    copy.set_attribute(copy.root(), DEBUG_ORIGIN, REPEATED);
    Rc::new(copy)
}

/// Reads an `lrm_rsc_op` entry. Returns `None` if it is incomplete.
fn read_result(status: &Document, entry: OperationEntry<'_>, node: &str, agent: &Agent) -> Option<Finished> {
    let (resource, task, interval) = split_operation_key(entry.key()?)?;
    let operation = Operation {
        agent: agent.clone(),
        interval,
        key: entry.transition_key().map(str::to_owned),
        ..Operation::new(node, resource, Task::of(task))
    };
    let result = (entry.code()?, ExecStatus::of(entry.status()?));
    let time = entry.changed_at().and_then(|time| u32::try_from(time).ok()).unwrap_or(0);
    let finished = Finished::without_agent(operation, entry.call()?, result, "", time.into());
    Some(Finished { adopted: Some(copy_entry(status, entry.element())), ..finished })
}
