//! Adds and removes devices. Those in the CIB are for all nodes. A client's belong to it as well: the executor adds a device when
//! its resource starts.

use super::{Delegate, watchdog};
use crate::agent::base_name;
use crate::device::Device;
use core_agents::PLUGIN_AGENT;
use core_agents::{ExecStatus, Outcome};
use core_messages::fencer::{Device as Definition, FenceResult, code};
use core_types::{Level, Now};
use std::collections::BTreeSet;

/// Maximum number of devices that clients can add.
const DEVICES_MAX: usize = 1000;
/// Prefix of fence agents. Plugins of Linux-HA have other names.
const PREFIX: &str = "fence_";

/// Where a device was defined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// In the cluster's configuration.
    Cib,
    /// By a client of this node.
    Client,
}

/// Returns a text such as `2 active devices`, for the log.
fn active_devices_text(count: usize) -> String {
    format!("{count} active device{}", if count == 1 { "" } else { "s" })
}

/// Returns a definition with the name of the agent's file. Plugins of Linux-HA are run by an agent of their own.
fn with_agent_file(mut definition: Definition) -> Definition {
    let name = base_name(&definition.agent).to_owned();
    let is_plugin = !name.starts_with(PREFIX);
    let given = std::mem::replace(&mut definition.agent, if is_plugin { PLUGIN_AGENT.to_owned() } else { name });
    if is_plugin {
        definition.parameters.insert("plugin".to_owned(), given);
    }
    definition
}

impl Delegate {
    /// Returns the number of devices.
    pub(crate) fn device_count(&self) -> usize {
        self.devices.len()
    }

    /// Adds a device, or replaces the one with its id (`stonith_device_register()`).
    pub(crate) fn add_device(&mut self, definition: Definition, source: Source, now: Now) -> FenceResult {
        const FUNCTION: &str = "stonith_device_register";
        let id = definition.id.clone();
        if !self.devices.contains_key(&id) && source == Source::Client && self.devices.len() >= DEVICES_MAX {
            let reason = format!("Device '{id}' refused: there are {DEVICES_MAX} devices");
            self.output.log(Level::Warning, FUNCTION, reason.clone());
            return Outcome::with_reason(code::ERROR, ExecStatus::Error, reason).into();
        }
        let mut lines = Vec::new();
        let mut device = Device::new(with_agent_file(definition), self.release, &mut lines);
        lines.into_iter().for_each(|line| self.output.log(line.level, line.function, line.text));
        device.features = self.features_of(&device.definition.agent, now);
        let old = self.devices.remove(&id);
        // the executor starts a device without its meta-attributes
        if source == Source::Client && device.definition.provides.is_none() {
            let configured = old.as_ref().filter(|old| old.is_in_cib);
            device.definition.provides = configured.and_then(|old| old.definition.provides.clone());
        }
        let device = match old {
            Some(old) if old.is_same(&device) => {
                let text =
                    format!("Device '{id}' already in device list ({})", active_devices_text(self.devices.len() + 1));
                self.output.log(Level::Debug, FUNCTION, text);
                old
            }
            old => {
                if let Some(old) = old {
                    let keeps_commands = source == Source::Cib && old.is_started;
                    if keeps_commands {
                        self.output.log(Level::Info, FUNCTION, format!("Overwriting existing entry for {id} from CIB"));
                        device.is_started = true;
                    } else {
                        self.drop_commands_of(&id, now);
                    }
                }
                let text = format!("Added '{id}' to device list ({})", active_devices_text(self.devices.len() + 1));
                self.output.log(Level::Notice, FUNCTION, text);
                self.output.extend(device.conflicts());
                device
            }
        };
        let device = self.devices.entry(id).or_insert(device);
        match source {
            Source::Cib => device.is_in_cib = true,
            Source::Client => device.is_started = true,
        }
        FenceResult::success()
    }

    /// Replaces the devices that come from the CIB. Removes those that it no longer has, even if a client registered
    /// them, too.
    pub(crate) fn configure(&mut self, devices: Vec<Definition>, uses_watchdog: bool, now: Now) {
        let (watchdogs, mut devices): (Vec<_>, Vec<_>) =
            devices.into_iter().partition(watchdog::is_watchdog_definition);
        devices.extend(self.configure_watchdog(&watchdogs, uses_watchdog));
        let kept: BTreeSet<String> = devices.iter().map(|device| device.id.clone()).collect();
        for device in devices {
            self.add_device(device, Source::Cib, now);
        }
        let is_old = |device: &&Device| device.is_in_cib && !kept.contains(&device.definition.id);
        let old: Vec<String> =
            self.devices.values().filter(is_old).map(|device| device.definition.id.clone()).collect();
        for id in old {
            self.remove_device(&id, Source::Client, now);
            self.remove_device(&id, Source::Cib, now);
        }
        self.start_commands(now);
    }

    /// Removes the registration of a device by `source` (`stonith_device_remove()`). If the other source has none
    /// either, removes the device and fails its queued actions.
    pub(crate) fn remove_device(&mut self, id: &str, source: Source, now: Now) {
        const FUNCTION: &str = "stonith_device_remove";
        let count = self.devices.len();
        let Some(device) = self.devices.get_mut(id) else {
            return self.output.log(
                Level::Info,
                FUNCTION,
                format!("Device '{id}' not found ({})", active_devices_text(count)),
            );
        };
        match source {
            Source::Cib => device.is_in_cib = false,
            Source::Client => (device.is_started, device.is_verified) = (false, false),
        }
        if device.is_in_cib || device.is_started {
            let by = if device.is_in_cib { "cib" } else { "api" };
            let text = format!("Not removing '{id}' from device list because still registered via: {by}");
            return self.output.log(Level::Trace, FUNCTION, text);
        }
        self.devices.remove(id);
        self.output.log(
            Level::Info,
            FUNCTION,
            format!("Removed '{id}' from device list ({})", active_devices_text(count - 1)),
        );
        self.drop_commands_of(id, now);
    }
}
