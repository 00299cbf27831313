//! Agents' meta-data. The history needs it, so operations wait for it.
//!
//! Each start reads it again, because the agent may have been replaced. The start runs meanwhile, and only its result waits.

use super::{
    Executor,
    operation::{Agent, Finished, Operation},
};
use crate::{Action, Context};
use core_status::Task;
use core_transition::history::AgentMetadata;
use core_types::Level;
use std::{collections::BTreeMap, rc::Rc};

/// The meta-data of known agents.
#[derive(Clone, Debug, Default)]
pub(super) struct Metadata {
    /// `None` for agents without readable meta-data.
    known: BTreeMap<Agent, Option<Rc<AgentMetadata>>>,
    /// Agents whose meta-data is being read, with the results that wait for it and the numbers of their pending operations.
    reading: BTreeMap<Agent, Vec<(u32, Finished)>>,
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

impl Executor {
    /// Requests the meta-data of an operation's agent, if it is unknown or the operation is a start.
    pub(super) fn request_metadata(&mut self, operation: &Operation, context: &mut Context) {
        let metadata = &mut self.metadata;
        let is_needed = metadata.blocks(operation) || (operation.task == Task::Start && operation.needs_metadata());
        if is_needed && !metadata.reading.contains_key(&operation.agent) {
            metadata.reading.insert(operation.agent.clone(), Vec::new());
            context.add_action(Action::ReadMetadata(operation.agent.clone()));
        }
    }

    /// Caches an agent's meta-data and records the results that waited for it. `text` is `None` if the agent could not
    /// be run.
    pub(crate) fn handle_metadata(&mut self, agent: &Agent, text: Option<&str>, context: &mut Context) {
        let parsed = text.map(AgentMetadata::parse);
        let reason = match &parsed {
            None => Some("the agent could not be run".to_owned()),
            Some(Err(error)) => Some(format!("Metadata is not valid XML: {error}")),
            Some(Ok(_)) => None,
        };
        if let Some(reason) = reason {
            let Agent { class, provider, kind } = agent;
            let provider = provider.as_deref().map(|provider| format!(":{provider}")).unwrap_or_default();
            let text = format!("Unable to update metadata for {class}{provider}:{kind}: {reason}");
            context.log(Level::Warning, "controld_cache_metadata", text);
        }
        let metadata = &mut self.metadata;
        let parsed = parsed.and_then(Result::ok).map(Rc::new);
        if parsed.is_some() || !metadata.known.contains_key(agent) {
            metadata.known.insert(agent.clone(), parsed);
        }
        for (number, finished) in metadata.reading.remove(agent).unwrap_or_default() {
            self.record_pending_result(number, finished, context);
        }
    }
}
