//! The device `watchdog`: this node fences itself by its watchdog, which resets it unless a daemon keeps it alive. No agent runs.

use super::Delegate;
use super::command::Command;
use crate::action::{Action, RunId};
use crate::{WATCHDOG_DEVICE as ID, device::HOST_LIST};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::fencer::{Device as Definition, FenceResult, code};
use core_types::{Level, Now};

/// Agents of the device. The second one is for internal use in the reference.
const AGENTS: [&str; 2] = ["fence_watchdog", "fence_watchdog_internal"];

/// Returns whether a device has the watchdog's id or one of its agents. It may still be invalid.
pub(super) fn is_watchdog_definition(device: &Definition) -> bool {
    device.id == ID || AGENTS.contains(&device.agent.as_str())
}

impl Delegate {
    /// Stores which nodes fence themselves: all, unless the watchdog `resources` have a `pcmk_host_list`. Logs and
    /// skips invalid resources. Returns the device if this node has one.
    pub(super) fn configure_watchdog(&mut self, resources: &[Definition], is_enabled: bool) -> Option<Definition> {
        let mut nodes = Vec::new();
        for device in resources {
            match validate_watchdog(device, is_enabled) {
                Ok(()) => {
                    nodes.extend(HOST_LIST.get(&device.parameters, self.release).unwrap_or_default());
                }
                Err(reason) => self.output.log(Level::Error, "stonith_device_register", reason),
            }
        }
        self.watchdog_nodes = is_enabled.then_some(nodes);
        self.own_watchdog()
    }

    /// Returns the names of nodes that fence themselves by their watchdog. An empty list means all nodes, and `None` means no node.
    pub(crate) fn watchdog_nodes(&self) -> Option<&[NodeName]> {
        self.watchdog_nodes.as_deref()
    }

    /// Returns the device if this node fences itself by its watchdog.
    fn own_watchdog(&self) -> Option<Definition> {
        let nodes = self.watchdog_nodes()?;
        let is_own = |node: &NodeName| self.local_node == node;
        (nodes.is_empty() || nodes.iter().any(is_own)).then(|| Definition {
            id: ID.to_owned(),
            agent: AGENTS[0].to_owned(),
            parameters: [(HOST_LIST.name.to_owned(), self.local_node.to_string())].into(),
            ..Definition::default()
        })
    }

    /// Returns the device that a client adds: this node's watchdog if that is meant, or nothing if the node has none.
    ///
    /// # Errors
    /// The device cannot be the watchdog.
    pub(super) fn device_to_register(&self, device: Definition) -> Result<Option<Definition>, FenceResult> {
        if !is_watchdog_definition(&device) {
            return Ok(Some(device));
        }
        let refuse = |reason| Outcome::with_reason(code::ERROR, ExecStatus::NoFenceDevice, reason);
        validate_watchdog(&device, self.watchdog_nodes.is_some()).map_err(refuse)?;
        Ok(self.own_watchdog())
    }

    /// Returns the result of `list` or `monitor` on the watchdog, or an error for any action if it is not configured.
    /// Returns `None` for other actions and devices.
    pub(super) fn watchdog_result(&self, device: &str, action: &FenceAction) -> Option<FenceResult> {
        if device != ID {
            return None;
        }
        let Some(nodes) = self.watchdog_nodes() else {
            let reason = "Watchdog fence device not configured";
            return Some(Outcome::with_reason(code::ERROR, ExecStatus::NoFenceDevice, reason).into());
        };
        let output = (*action == FenceAction::List).then(|| nodes.iter().map(|node| format!("{node}\n")).collect());
        matches!(action, FenceAction::List | FenceAction::Monitor)
            .then(|| FenceResult { output, ..FenceResult::success() })
    }

    /// Returns whether an action is for the watchdog.
    pub(super) fn is_watchdog(&self, id: RunId) -> bool {
        let device = self.commands.get(&id).and_then(|command| self.devices.get(&command.device));
        device.is_some_and(|device| AGENTS.contains(&device.definition.agent.as_str()))
    }

    /// Carries out an action of the watchdog: resets this node if it is the target.
    pub(super) fn run_watchdog(&mut self, id: RunId, now: Now) {
        let Some(Command { action, target, .. }) = self.commands.get(&id) else { return };
        let is_own = target.as_ref().is_some_and(|target| self.local_node == target);
        let result = match action {
            action if action.is_fencing() && is_own => return self.output.push(Action::Panic),
            // a node that answers is on
            FenceAction::On if is_own => FenceResult::success(),
            action if action.is_fencing() || *action == FenceAction::On => {
                let reason = format!("The watchdog cannot run '{action}' for this target");
                Outcome::with_reason(code::ERROR, ExecStatus::NotSupported, reason).into()
            }
            _ => FenceResult::success(),
        };
        self.complete_command(id, &result, 0, now);
    }
}

/// Checks the id and agent of a watchdog device, and that `stonith-watchdog-timeout` is set. An error is the line for
/// the log.
fn validate_watchdog(device: &Definition, is_enabled: bool) -> Result<(), String> {
    let Definition { id, agent, .. } = device;
    if !is_enabled {
        return Err("Ignoring watchdog fence device without stonith-watchdog-timeout set.".to_owned());
    }
    if !AGENTS.contains(&agent.as_str()) {
        return Err(format!("Ignoring watchdog fence device with unknown agent '{agent}' unequal '{}'.", AGENTS[0]));
    }
    if id != ID {
        return Err(format!("Ignoring watchdog fence device named {id} !='{ID}'."));
    }
    Ok(())
}
