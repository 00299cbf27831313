//! Which nodes the configured devices can fence, without asking any agent.

use crate::{
    DeviceQuery, Output, Settings, WATCHDOG_DEVICE,
    configuration::{Configuration, device_of, placed_status},
    device::{Answer, Device, Features, HOST_LIST, Task},
    levels::Levels,
};
use core_agents::AgentDescription;
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::fencer::Supports;
use core_status::Input;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The fence devices of all nodes, with the levels and the watchdog. A device whose agent decides which nodes it can fence
/// counts for all nodes.
#[derive(Debug, Default)]
pub struct Coverage {
    node_names: BTreeSet<NodeName>,
    /// The devices that each node may use, by the node's name.
    devices: BTreeMap<String, Vec<Device>>,
    /// All devices, also those that no node may use.
    configured: Vec<Device>,
    levels: Levels,
    /// The value of `stonith-action`.
    action: FenceAction,
    /// The nodes that fence themselves by their watchdog. An empty list means all nodes, and `None` means no node.
    watchdog_nodes: Option<Vec<NodeName>>,
    /// The ids of the devices that do not work for a target, by the names of the delegate and the target.
    broken_routes: BTreeMap<[String; 2], BTreeSet<String>>,
    /// The nodes whose fencing fails whatever is configured.
    broken_targets: BTreeSet<String>,
}

/// A device that can fence a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Means {
    /// The device's id.
    pub device: String,
    /// Its agent.
    pub agent: String,
    /// Whether only the agent knows if it can fence the node.
    pub is_assumed: bool,
    /// The fixed delay, with the agent's own.
    pub delay_base: Duration,
    /// The limit of the delay with its random part.
    pub delay_max: Duration,
    /// Its own timeout, if it has one.
    pub timeout: Option<Duration>,
}

impl Coverage {
    /// Reads what each cluster node's fencer would. `sbd_timeout` is the value of `SBD_WATCHDOG_TIMEOUT`.
    #[must_use]
    pub fn read(input: &Input, sbd_timeout: Option<&str>) -> Coverage {
        let status = placed_status(&input.cib, None, input.now, input.release);
        let mut configured = status.resources.all_primitives();
        configured.retain(|rsc| status.resources.definition(*rsc).is_of_class("stonith"));
        configured.dedup_by_key(|rsc| status[*rsc].definition);
        let read = |rsc| Device::new(device_of(&status, rsc, None), input.release, &mut Vec::new());
        let configured = configured.into_iter().map(read).collect();
        let mut coverage = Coverage { configured, action: status.options.fence_action.clone(), ..Coverage::default() };
        coverage.node_names = status.nodes.ids().map(|node| status[node].name.as_str().into()).collect();
        for node in status.nodes.ids().filter(|node| !status.is_guest_or_remote(*node)) {
            let (node, sbd_timeout) = (status[node].name.clone(), sbd_timeout.map(str::to_owned));
            let settings = Settings { node: node.into(), sbd_timeout, release: input.release, ..Settings::default() };
            let configuration = Configuration::of(&status, &settings, &mut Vec::new());
            let (watchdogs, devices): (Vec<_>, Vec<_>) =
                configuration.devices.into_iter().partition(|device| device.id == WATCHDOG_DEVICE);
            let lists = watchdogs.iter().filter_map(|device| HOST_LIST.get(&device.parameters, input.release));
            coverage.watchdog_nodes = configuration.watchdog_timeout.map(|_| lists.flatten().collect());
            coverage.levels.configure(configuration.levels, &mut Output::default());
            coverage.levels.set_attributes(configuration.attributes);
            let devices = devices.into_iter().map(|device| Device::new(device, input.release, &mut Vec::new()));
            coverage.devices.insert(settings.node.into(), devices.collect());
        }
        coverage
    }

    /// Gives each device its agent's metadata, as the fencer does before it uses one. Without any, the agent is taken to be a
    /// usual one, which lists the nodes that it can fence.
    pub fn describe<'a>(&mut self, metadata_of: impl Fn(&str) -> Option<&'a AgentDescription>) {
        let usual = Features { supports: Supports::LIST | Supports::REBOOT, ..Features::default() };
        let devices = self.devices.values_mut().flatten().chain(&mut self.configured);
        for device in devices.filter(|device| device.definition.id != WATCHDOG_DEVICE) {
            let description = metadata_of(&device.definition.agent).filter(|own| !own.actions.is_empty());
            device.features = description.map_or_else(|| usual.clone(), Features::described_by);
        }
    }

    /// Records that a device does not work on a node.
    pub fn remove(&mut self, device: &str, node: &str) {
        if let Some(devices) = self.devices.get_mut(node) {
            devices.retain(|own| own.definition.id != device);
        }
    }

    /// Records that a node cannot fence one target with a device.
    pub fn remove_route(&mut self, device: &str, node: &str, target: &str) {
        self.broken_routes.entry([node, target].map(str::to_owned)).or_default().insert(device.to_owned());
    }

    /// Records that the fencing of a node fails.
    pub fn remove_target(&mut self, target: &str) {
        self.broken_targets.insert(target.to_owned());
    }

    /// Returns the devices that a node may use.
    #[must_use]
    pub fn queries(&self, node: &str) -> Vec<DeviceQuery> {
        self.devices.get(node).into_iter().flatten().map(|device| DeviceQuery::new(device, node)).collect()
    }

    /// Returns a device as it is configured for no particular node.
    #[must_use]
    pub fn definition(&self, id: &str) -> Option<DeviceQuery> {
        self.configured.iter().find(|device| device.definition.id == id).map(|device| DeviceQuery::new(device, ""))
    }

    /// Returns the ids of the devices that are configured for a target, but that none of the nodes `delegates` can use.
    #[must_use]
    pub fn unusable(&self, target: &str, delegates: &[&str]) -> Vec<&str> {
        let (levels, usable) = (self.levels(target), self.means(target, delegates));
        let task = Task { action: &FenceAction::Off, target, local_node: &NodeName::default(), allows_self: false };
        let fitting =
            self.configured.iter().filter(|device| !matches!(device.can_fence(task, Duration::ZERO), Answer::No(_)));
        let ids = fitting.map(|device| device.definition.id.as_str()).filter(|id| *id != WATCHDOG_DEVICE);
        ids.filter(|id| levels.is_empty() || levels.iter().flatten().any(|used| used == id))
            .filter(|id| usable.iter().all(|means| means.device != *id))
            .collect()
    }

    /// Returns the ids of the devices in each fencing level of a target.
    #[must_use]
    pub fn levels(&self, target: &str) -> Vec<Vec<String>> {
        self.levels.of(target, &mut Output::default())
    }

    /// Returns whether a node fences itself by its watchdog.
    #[must_use]
    pub fn has_watchdog(&self, target: &str) -> bool {
        let is_listed = |nodes: &Vec<NodeName>| nodes.iter().any(|node| node == target);
        self.watchdog_nodes.as_ref().is_some_and(|nodes| nodes.is_empty() || is_listed(nodes))
    }

    /// Returns the devices with which one of the nodes `delegates` can fence a target. With levels, only theirs count.
    #[must_use]
    pub fn means(&self, target: &str, delegates: &[&str]) -> Vec<Means> {
        self.find_means(target, delegates, false)
    }

    /// Returns the devices that fence a target if none fails: those of the first complete level, or else the first by its id.
    #[must_use]
    pub fn first_means(&self, target: &str, delegates: &[&str]) -> Vec<Means> {
        let (levels, mut means) = (self.levels(target), self.means(target, delegates));
        let is_usable = |id: &String| {
            means.iter().any(|own| own.device == *id) || (id == WATCHDOG_DEVICE && self.has_watchdog(target))
        };
        match levels.iter().find(|level| level.iter().all(is_usable)) {
            Some(level) => means.retain(|own| level.contains(&own.device)),
            None => means.truncate(levels.is_empty().into()),
        }
        means
    }

    fn find_means(&self, target: &str, delegates: &[&str], allows_self: bool) -> Vec<Means> {
        let levels = self.levels(target);
        let is_used =
            |device: &&Device| levels.is_empty() || levels.iter().flatten().any(|id| *id == device.definition.id);
        let mut found = Vec::new();
        for local_node in delegates {
            let broken = self.broken_routes.get(&[*local_node, target].map(str::to_owned));
            for device in self.devices.get(*local_node).into_iter().flatten().filter(is_used) {
                let is_broken = broken.is_some_and(|broken| broken.contains(&device.definition.id));
                if is_broken || device.would_hit_other_node(target, &self.node_names) {
                    continue;
                }
                let task =
                    Task { action: &FenceAction::Off, target, local_node: &NodeName::from(*local_node), allows_self };
                let is_assumed = match device.can_fence(task, Duration::ZERO) {
                    Answer::No(_) => continue,
                    answer => matches!(answer, Answer::Ask(_)),
                };

                let delays = device.delays(&self.action, Some(target));
                let of_agent = device.parameters.text("delay").and_then(|seconds| seconds.parse::<u32>().ok());
                let of_agent = Duration::from_secs(of_agent.unwrap_or(0).into());
                let delay_base = delays.shortest() + of_agent;
                let delay_max = delays.longest() + of_agent;

                // A level with several devices turns them all off first.
                let is_shared = levels.iter().any(|level| level.len() > 1 && level.contains(&device.definition.id));
                let timeout = device.timeout(if is_shared { &FenceAction::Off } else { &self.action });
                let (device, agent) = (device.definition.id.clone(), device.definition.agent.clone());
                found.push(Means { device, agent, is_assumed, delay_base, delay_max, timeout });
            }
        }
        found.sort();
        found.dedup_by(|one, other| one.device == other.device);
        found
    }

    /// Returns whether the nodes `delegates` can fence a target without the device `broken`.
    #[must_use]
    pub fn can_fence(&self, target: &str, delegates: &[&str], broken: Option<&str>) -> bool {
        // a DC that is alone lets its node fence itself
        let means = self.find_means(target, delegates, delegates == [target]);
        let mut usable: Vec<String> = means.into_iter().map(|means| means.device).collect();
        usable.retain(|device| Some(device.as_str()) != broken);
        !self.broken_targets.contains(target) && self.are_enough(target, usable, self.has_watchdog(target))
    }

    /// Returns whether the devices `usable`, and perhaps the watchdog, complete a level of a target. Without levels, one is enough.
    #[must_use]
    pub fn are_enough(&self, target: &str, mut usable: Vec<String>, has_watchdog: bool) -> bool {
        usable.extend(has_watchdog.then(|| WATCHDOG_DEVICE.to_owned()));
        let levels = self.levels(target);
        let is_complete = |level: &Vec<String>| level.iter().all(|device| usable.contains(device));
        if levels.is_empty() { !usable.is_empty() } else { levels.iter().any(is_complete) }
    }
}
