//! The order in which an operation uses the devices of a topology.
//!
//! A reboot at a level of several devices is done as `off` with all of them, then `on` with all of them. Other fencers never see
//! these phases: for them, the operation stays a `reboot`.

use super::context::Context;
use core_cib_model::values::FenceAction;
use core_messages::fencer::Fencing;
use core_types::Level;
use std::collections::{BTreeSet, VecDeque};

/// A phase of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// Devices run the requested action.
    Requested,
    /// Devices turn the target off, as the first half of a reboot.
    Off,
    /// Devices turn the target back on.
    On,
}

impl Phase {
    /// Returns the action that devices run in this phase.
    pub(super) fn action(self, requested: &FenceAction) -> &FenceAction {
        match self {
            Phase::Requested => requested,
            Phase::Off => &FenceAction::Off,
            Phase::On => &FenceAction::On,
        }
    }
}

/// The devices that an operation still needs.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    phase: Phase,
    /// All devices of the current level.
    level: Vec<String>,
    /// Devices of the current level that have not succeeded in this phase.
    devices: VecDeque<String>,
    /// Devices that have succeeded at any level.
    succeeded: BTreeSet<String>,
    later_levels: VecDeque<Vec<String>>,
}

impl Plan {
    /// Creates a plan that starts at the first level. Returns `None` without levels.
    pub(super) fn new(levels: Vec<Vec<String>>, context: &mut Context) -> Option<Plan> {
        let mut plan = Plan {
            phase: Phase::Requested,
            level: Vec::new(),
            devices: VecDeque::new(),
            succeeded: BTreeSet::new(),
            later_levels: levels.into(),
        };
        plan.start_next_level(context).then_some(plan)
    }

    pub(super) fn phase(&self) -> Phase {
        self.phase
    }

    /// Returns the device that is needed next; `None` if the operation has succeeded.
    pub(super) fn device(&self) -> Option<&str> {
        self.devices.front().map(String::as_str)
    }

    /// Returns the devices that have succeeded at any level.
    pub(super) fn succeeded(&self) -> &BTreeSet<String> {
        &self.succeeded
    }

    /// Returns `Off` for a reboot at a level of several devices, else `Requested`.
    fn first_phase(level: &[String], fencing: &Fencing) -> Phase {
        if fencing.action == FenceAction::Reboot && level.len() > 1 { Phase::Off } else { Phase::Requested }
    }

    /// Leaves the current level and starts the next one. Returns false if there is none.
    pub(super) fn start_next_level(&mut self, context: &mut Context) -> bool {
        self.undo_remap(context);
        let Some(level) = self.later_levels.pop_front() else { return false };
        let fencing = context.fencing;
        self.phase = Plan::first_phase(&level, fencing);
        if self.phase == Phase::Off {
            let text = format!(
                "Remapping multiple-device reboot targeting {} to 'off' | id={:.8}",
                fencing.target, fencing.id
            );
            context.output.log(Level::Info, "op_phase_off", text);
        }
        self.devices = level.iter().cloned().collect();
        self.level = level;
        true
    }

    /// Returns to the phase `Requested` if a reboot was split into `off` and `on`, and logs that.
    pub(super) fn undo_remap(&mut self, context: &mut Context) {
        if self.phase != Phase::Requested {
            self.phase = Phase::Requested;
            let Fencing { target, id, .. } = context.fencing;
            let text = format!("Undoing remap of reboot targeting {target} for {} | id={id:.8}", context.client());
            context.output.log(Level::Info, "undo_op_remap", text);
        }
    }

    /// Records that the current device has succeeded, or is not needed. `required` are the devices that must run at
    /// each unfencing. After a level's last device, continues with the phase `On` of a split reboot, or with the
    /// required devices of an unfencing.
    pub(super) fn finish_device(&mut self, required: &BTreeSet<String>, context: &mut Context) {
        self.succeeded.extend(self.devices.pop_front());
        if !self.devices.is_empty() {
            return;
        }
        match self.phase {
            Phase::Requested if context.fencing.action == FenceAction::On => {
                // a level has succeeded: only the required devices of other levels are left, and all of them must succeed
                self.devices = required.difference(&self.succeeded).cloned().collect();
                self.later_levels.clear();
            }
            Phase::Off => {
                let Fencing { target, id, .. } = context.fencing;
                let text = format!(
                    "Remapped 'off' targeting {target} complete, remapping to 'on' for {} | id={id:.8}",
                    context.client()
                );
                context.output.log(Level::Info, "op_phase_on", text);
                self.phase = Phase::On;
                // the cluster itself runs required devices when the node joins again
                self.devices = self.level.iter().filter(|device| !required.contains(*device)).cloned().collect();
            }
            Phase::Requested | Phase::On => {}
        }
    }

    /// Returns all devices that may still run before the target counts as fenced, with their phases.
    pub(super) fn remaining_devices(&self, fencing: &Fencing) -> impl Iterator<Item = (&str, Phase)> {
        let later = self.later_levels.iter().flat_map(|level| {
            let phase = Plan::first_phase(level, fencing);
            level.iter().map(move |device| (device.as_str(), phase))
        });
        self.devices.iter().map(|device| (device.as_str(), self.phase)).chain(later)
    }
}
