//! Agents' meta-data. The history needs it, so operations wait for it.
//!
//! Each start reads it again, because the agent may have been replaced. The start runs meanwhile, and only its result waits.

use crate::operation::{Agent, Finished, Operation};
use core_scheduler_base::history::AgentMetadata;
use core_status::Task;
use std::{collections::BTreeMap, rc::Rc};

/// The meta-data of known agents.
#[derive(Clone, Debug, Default)]
pub(super) struct Metadata {
    /// `None` for agents without readable meta-data.
    pub(super) known: BTreeMap<Agent, Option<Rc<AgentMetadata>>>,
    /// Agents whose meta-data is being read, with the results that wait for it and the numbers of their pending operations.
    pub(super) reading: BTreeMap<Agent, Vec<(u32, Finished)>>,
}

impl Metadata {
    /// Returns an agent's meta-data, if it is known.
    pub(super) fn get(&self, agent: &Agent) -> Option<Rc<AgentMetadata>> {
        self.known.get(agent)?.clone()
    }

    /// Returns whether an operation has to wait for the first reading of its agent's meta-data.
    pub(super) fn blocks(&self, operation: &Operation) -> bool {
        operation.needs_metadata() && !self.known.contains_key(&operation.agent)
    }

    /// Keeps the result of a start until the meta-data has been read again. Returns other results.
    pub(super) fn hold_result(&mut self, number: u32, finished: Finished) -> Option<Finished> {
        match self.reading.get_mut(&finished.operation.agent).filter(|_| finished.operation.task == Task::Start) {
            Some(results) => {
                results.push((number, finished));
                None
            }
            None => Some(finished),
        }
    }
}
