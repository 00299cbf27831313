//! Agents' meta-data. Operations wait for it, because the history needs it.

use super::{Agent, Operation};
use crate::{Action, Controller, Now};
use core_history::AgentMetadata;
use core_types::Level;
use std::{collections::BTreeMap, rc::Rc};

/// The meta-data of known agents.
#[derive(Clone, Debug, Default)]
pub(super) struct Metadata {
    /// `None` for agents without readable meta-data.
    known: BTreeMap<Agent, Option<Rc<AgentMetadata>>>,
    /// Agents whose meta-data is being read, with the operations that wait for it.
    waiting: BTreeMap<Agent, Vec<(Operation, Option<i64>)>>,
}

impl Metadata {
    /// Returns an agent's meta-data, if it is known.
    pub(super) fn get(&self, agent: &Agent) -> Option<Rc<AgentMetadata>> {
        self.known.get(agent)?.clone()
    }

    /// Removes and returns the operations that wait for meta-data: those on the same resource as `other`, or all for
    /// `None`.
    pub(super) fn take_waiting(&mut self, other: Option<&Operation>) -> Vec<Operation> {
        let mut taken = Vec::new();
        for operations in self.waiting.values_mut() {
            let (removed, kept) =
                std::mem::take(operations).into_iter().partition(|(operation, _): &(Operation, _)| {
                    other.is_none_or(|other| operation.is_for(&other.node, &other.resource))
                });
            *operations = kept;
            taken.extend(removed.into_iter().map(|(operation, _): (Operation, _)| operation));
        }
        taken
    }
}

impl Controller {
    /// Runs an operation, or queues it if it needs meta-data that is not cached. A start also refreshes cached
    /// meta-data, because the agent may have been replaced, but does not wait for the result. `locked_since` is the
    /// time of the resource's shutdown lock.
    pub(super) fn run_with_metadata(&mut self, operation: Operation, locked_since: Option<i64>) {
        if !operation.needs_metadata() {
            return self.run_operation(operation, locked_since);
        }
        let agent = operation.agent.clone();
        let metadata = &mut self.executor.metadata;
        let (is_known, is_being_read) = (metadata.known.contains_key(&agent), metadata.waiting.contains_key(&agent));
        if !is_being_read && (!is_known || operation.task == "start") {
            metadata.waiting.insert(agent.clone(), Vec::new());
            self.add_action(Action::ReadMetadata(agent.clone()));
        }
        if is_known {
            self.run_operation(operation, locked_since);
        } else if let Some(waiting) = self.executor.metadata.waiting.get_mut(&agent) {
            waiting.push((operation, locked_since));
        }
    }

    /// Caches an agent's meta-data and runs the operations that waited for it. `text` is `None` if the agent could not
    /// be run.
    pub fn metadata_read(&mut self, agent: &Agent, text: Option<&str>, now: Now) {
        self.handle_event(now, |controller| {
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
                controller.log(Level::Warning, "controld_cache_metadata", text);
            }
            let metadata = &mut controller.executor.metadata;
            let parsed = parsed.and_then(Result::ok).map(Rc::new);
            if parsed.is_some() || !metadata.known.contains_key(agent) {
                metadata.known.insert(agent.clone(), parsed);
            }
            for (operation, locked_since) in metadata.waiting.remove(agent).unwrap_or_default() {
                controller.run_operation(operation, locked_since);
            }
        });
    }
}
