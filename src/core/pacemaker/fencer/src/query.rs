//! Read-only queries of a fence device, with the input that the fencer would give its agent.
//!
//! A fencer only monitors devices that were started on its node, and a query in its queue would delay real fencing. So
//! `cluster-status verify` runs the agent itself.

use crate::{
    Agent,
    agent::agent_for,
    device::{Answer, Device, Features, Task},
};
use core_agents::{FENCE_PREFIX, PLUGIN_AGENT};
use core_cib_model::values::{FenceAction, NodeName};
use std::time::Duration;

/// The actions of fence agents that switch nothing.
pub const READ_ONLY_ACTIONS: [&str; 5] = ["monitor", "status", "list", "list-status", "metadata"];

/// A fence device as one node would use it. It only creates runs of [`READ_ONLY_ACTIONS`].
#[derive(Clone, Debug)]
pub struct DeviceQuery {
    device: Device,
    node: NodeName,
}

impl DeviceQuery {
    pub(crate) fn new(device: &Device, node: &str) -> DeviceQuery {
        DeviceQuery { device: device.clone(), node: node.into() }
    }

    /// Returns the device's id.
    #[must_use]
    pub fn id(&self) -> &str {
        &self.device.definition.id
    }

    /// Returns whether the agent is a Linux-HA plugin. Its `status` is about the device, not about a node.
    #[must_use]
    pub fn is_plugin(&self) -> bool {
        !self.device.definition.agent.starts_with(FENCE_PREFIX)
    }

    /// Returns the run that prints the agent's metadata.
    #[must_use]
    pub fn metadata(&self) -> Agent {
        Agent::without_device(if self.is_plugin() { PLUGIN_AGENT } else { &self.device.definition.agent }, "metadata")
    }

    /// Stores the agent's metadata, which decides how a target is passed.
    pub fn store_metadata(&mut self, metadata: &str) {
        self.device.features = Features::of(metadata).unwrap_or_default();
    }

    /// Returns the run of an action. `None` if its parameters cannot be passed, or if it could switch something, as with
    /// `pcmk_status_action=off`.
    #[must_use]
    pub fn run(&self, action: &FenceAction, target: Option<&str>, node_id: Option<u32>) -> Option<Agent> {
        let node_id = if self.device.wants_node_id() { node_id } else { None };
        let mut run = agent_for(&self.device, action, target, node_id, &mut Vec::new());
        if self.is_plugin() {
            run.path = self.metadata().path;
            run.parameters.insert(0, ("plugin".to_owned(), self.device.definition.agent.clone()));
        }

        // A further line could hide an action.
        if run.parameters.iter().any(|(name, value)| name.contains(['=', '\n']) || value.trim_end().contains('\n')) {
            return None;
        }

        // Agents trim names, and some still accept former names for the action.
        let is_action = |name: &str| ["action", "option", "operation"].contains(&name.trim().to_lowercase().as_str());
        let is_harmless =
            |(name, value): &(String, String)| !is_action(name) || READ_ONLY_ACTIONS.contains(&value.as_str());
        run.parameters.iter().all(is_harmless).then_some(run)
    }

    /// Returns the parameters that the agent gets for a target, in their order.
    #[must_use]
    pub fn input_for(&self, target: &str) -> Vec<(String, String)> {
        agent_for(&self.device, &FenceAction::Status, Some(target), None, &mut Vec::new()).parameters
    }

    /// Returns what the agent gets for an action, after `pcmk_ACTION_action`.
    #[must_use]
    pub fn action(&self, action: &FenceAction) -> FenceAction {
        self.device.parameters.action(self.device.supported_action(action))
    }

    /// Returns `pcmk_ACTION_timeout`, if it is set.
    #[must_use]
    pub fn timeout(&self, action: &FenceAction) -> Option<Duration> {
        self.device.timeout(action)
    }

    /// Returns how often the fencer tries an action.
    #[must_use]
    pub fn attempts(&self, action: &FenceAction) -> u32 {
        self.device.parameters.attempts(action)
    }

    /// Returns a node's port in `pcmk_host_map`.
    #[must_use]
    pub fn port(&self, target: &str) -> Option<&str> {
        self.device.port(target)
    }

    fn answer(&self, target: &str) -> Answer {
        let task = Task { action: &FenceAction::Off, target, local_node: &self.node, allows_self: false };
        self.device.can_fence(task, Duration::ZERO)
    }

    /// Returns whether the node may use the device for a target. `None` if the agent decides.
    #[must_use]
    pub fn serves(&self, target: &str) -> Option<bool> {
        match self.answer(target) {
            Answer::Yes(_) => Some(true),
            Answer::No(_) => Some(false),
            Answer::Ask(_) => None,
        }
    }

    /// Returns whether the fencer would look for a target in the output of `list`.
    #[must_use]
    pub fn needs_list(&self, target: &str) -> bool {
        self.answer(target) == Answer::Ask(FenceAction::List)
    }
}
