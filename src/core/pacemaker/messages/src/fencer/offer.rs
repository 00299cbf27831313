//! Answers to a query: the devices of one fencer that can fence a target.

use super::{
    ACTION, CALL_DATA, DEVICE, FENCING_ID, FenceResult, TARGET, decode_time, decode_timeout, encode_time,
    find_with_attribute, owned_attribute,
};
use bitflags::bitflags;
use core_cib_model::values::append_pairs;
use core_types::{Change, Release};
use core_xml::{Document, Element};
use std::{collections::BTreeMap, time::Duration};

const COUNT: &str = "st-available-devices";
const VERIFIED: &str = "st_monitor_verified";
const SUPPORTS: &str = "st_device_support_flags";
const REQUIRED: &str = "st_required";
const ACTION_TIMEOUT: &str = "st_action_timeout";
const DELAY_MAX: &str = "st_delay_max";
const DELAY_BASE: &str = "st_delay_base";
const DISALLOWED: &str = "st_action_disallowed";

bitflags! {
    /// What a device's agent supports (`enum st_device_flags`).
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct Supports: i32 {
        /// Action `list`.
        const LIST = 0x1;
        /// Action `status`.
        const STATUS = 0x2;
        /// Action `reboot`.
        const REBOOT = 0x4;
        /// Parameter `plug`.
        const PLUG = 0x8;
        /// Parameter `port`.
        const PORT = 0x10;
        /// Action `on`.
        const ON = 0x20;
    }
}

impl Supports {
    /// The values of [`Supports::ON`] and [`Supports::STATUS`] since [`Change::SupportFlagsAreRenumbered`].
    const LATER_ON: Supports = Supports::from_bits_retain(0x2);
    const LATER_STATUS: Supports = Supports::from_bits_retain(0x8);

    /// Returns the flags that a release sends to its peers. The old flag for `on` stays, so that older peers can still unfence.
    #[must_use]
    pub fn as_sent_by(self, release: Release) -> Supports {
        if !release.has(Change::SupportFlagsAreRenumbered) {
            return self;
        }

        let mut sent = self & (Supports::LIST | Supports::REBOOT | Supports::ON);
        sent.set(Supports::LATER_ON, self.contains(Supports::ON));
        sent.set(Supports::LATER_STATUS, self.contains(Supports::STATUS));
        sent
    }

    /// Returns what a release makes of a peer's flags. The old flag for `on` counts, too.
    #[must_use]
    pub fn as_received_by(self, release: Release) -> Supports {
        if !release.has(Change::SupportFlagsAreRenumbered) {
            return self;
        }

        let mut meant = self & (Supports::LIST | Supports::REBOOT);
        meant.set(Supports::ON, self.intersects(Supports::ON | Supports::LATER_ON));
        meant.set(Supports::STATUS, self.contains(Supports::LATER_STATUS));
        meant
    }
}

/// The settings for one action of a device on one host: whether it is required or disallowed, its timeout and its
/// delays.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ActionSettings {
    /// Whether the action must run on this device, whatever others do.
    pub required: bool,
    /// Whether this host must not run the action.
    pub disallowed: bool,
    /// The action's own timeout in seconds; 0 for none.
    pub timeout: i32,
    /// Maximum delay in seconds.
    pub delay_max: i32,
    /// Minimum delay in seconds.
    pub delay_base: i32,
}

impl ActionSettings {
    /// Creates the settings of an action that is neither required nor disallowed.
    #[must_use]
    pub fn with_times(timeout: Option<Duration>, delay_base: Duration, delay_max: Duration) -> ActionSettings {
        ActionSettings {
            timeout: timeout.map_or(0, encode_time),
            delay_base: encode_time(delay_base),
            delay_max: encode_time(delay_max),
            ..ActionSettings::default()
        }
    }

    /// Returns the action's own timeout, if it has one.
    #[must_use]
    pub fn own_timeout(&self) -> Option<Duration> {
        decode_timeout(self.timeout)
    }

    /// Returns the longest time for which the device may wait before the action.
    #[must_use]
    pub fn longest_delay(&self) -> Duration {
        decode_time(self.delay_base.max(self.delay_max))
    }

    /// Sets `required`, `disallowed`, the timeout and both delays as attributes of an element. Leaves out flags that
    /// are false and numbers that are not positive.
    fn write(&self, message: &mut Document, node: Element) {
        let numbers = [
            (REQUIRED, i32::from(self.required)),
            (ACTION_TIMEOUT, self.timeout),
            (DELAY_MAX, self.delay_max),
            (DELAY_BASE, self.delay_base),
        ];
        for (name, number) in numbers.into_iter().filter(|(_, number)| *number > 0) {
            message.set_attribute(node, name, &number.to_string());
        }
        if self.disallowed {
            message.set_attribute(node, DISALLOWED, "true");
        }
    }

    /// Reads `required`, `disallowed`, the timeout and both delays from an element. Missing flags are false; missing
    /// and negative numbers are 0.
    fn of(message: &Document, node: Element) -> ActionSettings {
        let number = |name| message.integer(node, name).unwrap_or(0).max(0);
        ActionSettings {
            required: number(REQUIRED) != 0,
            disallowed: message.attribute(node, DISALLOWED).is_some_and(core_cib_model::values::is_true),
            timeout: number(ACTION_TIMEOUT),
            delay_max: number(DELAY_MAX),
            delay_base: number(DELAY_BASE),
        }
    }
}

/// A device that a fencer can use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// Id of the device.
    pub id: String,
    /// Name of its agent.
    pub agent: String,
    /// Kind of the agent.
    pub namespace: Option<String>,
    /// Whether the host has reached the device.
    pub verified: bool,
    /// What its agent supports.
    pub supports: Supports,
    /// What applies to the action in question.
    pub limits: ActionSettings,
    /// What applies to `off` and `on`, in case they replace a `reboot`.
    pub phases: Option<[ActionSettings; 2]>,
    /// The device's parameters, for queries without a target.
    pub parameters: Option<BTreeMap<String, String>>,
}

/// The elements for [`Offer::phases`].
const PHASES: [&str; 2] = ["off", "on"];

impl Offer {
    /// Appends the device's element to `list`, with the settings for the action, those for `off` and `on`, and its
    /// parameters.
    fn write(&self, message: &mut Document, list: Element) {
        let node = message.append_element(list, DEVICE);
        let attributes = [
            ("id", Some(&*self.id)),
            ("namespace", self.namespace.as_deref()),
            ("agent", Some(&*self.agent)),
            (VERIFIED, Some(if self.verified { "1" } else { "0" })),
            (SUPPORTS, Some(&*self.supports.bits().to_string())),
        ];
        crate::set_attributes(message, node, &attributes);
        self.limits.write(message, node);
        for (name, limits) in PHASES.iter().zip(self.phases.iter().flatten()) {
            let phase = message.append_element(node, ACTION);
            message.set_attribute(phase, "id", name);
            limits.write(message, phase);
        }
        if let Some(parameters) = &self.parameters {
            append_pairs(message, node, parameters);
        }
    }

    /// Reads a device's element, but not its parameters. Returns `None` without an id.
    fn of(message: &Document, node: Element) -> Option<Offer> {
        let phase = |name| {
            let is_meant = |child: &Element| message.attribute(*child, "id") == Some(name);
            message.elements(node).find(is_meant).map(|child| ActionSettings::of(message, child))
        };
        let [off, on] = PHASES.map(phase);
        // fencers that do not say what they support are old, and assume that all devices can turn nodes on
        let supports = message.integer(node, SUPPORTS).map_or(Supports::ON, Supports::from_bits_retain);
        Some(Offer {
            id: owned_attribute(message, node, "id")?,
            agent: owned_attribute(message, node, "agent").unwrap_or_default(),
            namespace: owned_attribute(message, node, "namespace"),
            verified: message.integer(node, VERIFIED).is_some_and(|verified| verified != 0),
            supports,
            limits: ActionSettings::of(message, node),
            phases: off.zip(on).map(<[ActionSettings; 2]>::from),
            parameters: None,
        })
    }
}

/// The devices of a fencer that can fence a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offers {
    /// Id of the operation that the query was for.
    pub fencing: Option<String>,
    /// The devices.
    pub devices: Vec<Offer>,
}

impl Offers {
    /// Creates the answer to a query.
    #[must_use]
    pub fn reply(&self, query: &Document, target: Option<&str>) -> Document {
        let mut reply = super::report::reply_to(query, &FenceResult::success());
        let root = reply.root();
        let data = reply.append_element(root, CALL_DATA);
        let list = reply.append_element(data, "stonith_query_capable_device_cb");
        let count = self.devices.len().to_string();
        crate::set_attributes(&mut reply, list, &[(TARGET, target), (COUNT, Some(&count))]);
        for device in &self.devices {
            device.write(&mut reply, list);
        }
        reply
    }

    /// Reads an answer. Returns `None` for other messages.
    #[must_use]
    pub fn of(message: &Document) -> Option<Offers> {
        let list = find_with_attribute(message, COUNT)?;
        let devices = message.elements(list).filter_map(|node| Offer::of(message, node)).collect();
        let fencing =
            find_with_attribute(message, FENCING_ID).and_then(|node| owned_attribute(message, node, FENCING_ID));
        Some(Offers { fencing, devices })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peers_of_all_releases_find_their_flag_for_on() {
        let sent = |supports: Supports, release: &str| supports.as_sent_by(release.parse().unwrap()).bits();
        assert_eq!(sent(Supports::ON | Supports::PLUG, "3.0.0"), 0x28);
        assert_eq!(sent(Supports::ON | Supports::PLUG, "3.0.1"), 0x22);
        assert_eq!(sent(Supports::STATUS | Supports::REBOOT, "3.0.1"), 0xc);
    }
}
