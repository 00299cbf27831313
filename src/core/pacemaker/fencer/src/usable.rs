//! The devices from the CIB that this node may use, over a series of configurations.
//!
//! A rule can ban all resources from a node as soon as one of its attributes changes, as recipes for planned maintenance do. That node
//! must still be able to fence its peers. Upstream only reads its devices again when resources, their defaults or constraints change
//! (`update_cib_stonith_devices()`). So only such a change takes a device away, whereas any change can add one.

use core_messages::fencer::Device;
use core_types::{Level, LogLine};
use core_xml::{Document, cib_digest};

/// The sections that say which devices exist, and where they may run.
const SECTIONS: [&str; 3] = ["resources", "rsc_defaults", "constraints"];

/// What an administrator has said about where devices may run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Placement {
    digests: [Option<String>; SECTIONS.len()],
    is_symmetric: bool,
}

/// The devices that this node may use.
#[derive(Clone, Debug, Default)]
pub(crate) struct UsableDevices {
    placement: Placement,
    devices: Vec<Device>,
}

impl UsableDevices {
    /// Returns the devices after a change of the configuration. `allowed` are those that may run here according to `cib`.
    pub(crate) fn update(
        &mut self,
        cib: &Document,
        is_symmetric: bool,
        mut allowed: Vec<Device>,
        lines: &mut Vec<LogLine>,
    ) -> Vec<Device> {
        let configuration = cib.child(cib.root(), Some("configuration"));
        let digests = SECTIONS.map(|name| Some(cib_digest(cib, cib.child(configuration?, Some(name))?)));
        let placement = Placement { digests, is_symmetric };

        if placement == self.placement {
            self.devices.retain(|old| allowed.iter().all(|device| device.id != old.id));
            for kept in &self.devices {
                let text = format!("Device {} stays usable until resources or constraints change", kept.id);
                lines.push(LogLine::new(Level::Info, "cib_device_update", text));
            }
            allowed.append(&mut self.devices);
        }

        self.placement = placement;
        self.devices.clone_from(&allowed);
        allowed
    }
}
