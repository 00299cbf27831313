//! Fence devices, the levels of the topology, and the configuration that describes them.

use super::mutation::Mutation;
use core_xml::{Document, Limits};
use std::{collections::BTreeSet, fmt::Write as _};
use virtual_hosts::random::Random;

/// A node that never runs a fencer. All others can fence it at any time.
pub(super) const SPARE: &str = "spare";

/// What agents print about themselves.
pub(super) const METADATA: &str = "<resource-agent name='fence_sim'><parameters><parameter name='port'/></parameters>\
                                   <actions><action name='on'/><action name='off'/><action name='reboot'/>\
                                   <action name='list'/><action name='status'/><action name='monitor'/></actions></resource-agent>";

/// A fence device.
#[derive(Clone, Debug)]
pub(super) struct Device {
    pub(super) id: String,
    /// Names of the nodes that it can fence.
    pub(super) targets: BTreeSet<String>,
    /// Whether the configuration names them. Otherwise, the agent does.
    is_listed: bool,
    /// Names of the nodes that must not use it.
    pub(super) banned: BTreeSet<String>,
    /// Maximum number of agents at the same time; `None` for any.
    pub(super) limit: Option<usize>,
    delay: u64,
}

/// The devices of a level, by target.
#[derive(Clone, Debug)]
pub(super) struct Level {
    pub(super) target: String,
    index: usize,
    pub(super) devices: Vec<String>,
}

/// Everything about fencing that the CIB contains.
#[derive(Clone, Debug)]
pub(super) struct Topology {
    /// Names of all nodes, also of [`SPARE`].
    pub(super) nodes: Vec<String>,
    pub(super) devices: Vec<Device>,
    pub(super) levels: Vec<Level>,
}

/// Chooses each name with a probability of `chance` per mille. Returns the first name if none was chosen.
fn random_subset(random: &mut Random, names: &[String], chance: u32) -> BTreeSet<String> {
    let mut chosen: BTreeSet<String> = names.iter().filter(|_| random.permille(chance)).cloned().collect();
    if chosen.is_empty() {
        chosen.extend(names.first().cloned());
    }
    chosen
}

impl Topology {
    /// Draws one to four devices, and up to two levels for each target, for `count` nodes and [`SPARE`].
    pub(super) fn new(random: &mut Random, count: usize) -> Topology {
        let members: Vec<String> = (1..=count).map(|number| format!("n{number}")).collect();
        let nodes: Vec<String> = members.iter().cloned().chain([SPARE.to_owned()]).collect();
        let devices: Vec<Device> = (0..=random.below(4))
            .map(|number| Device {
                id: format!("d{number}"),
                targets: if random.permille(600) {
                    nodes.iter().cloned().collect()
                } else {
                    random_subset(random, &nodes, 600)
                },
                is_listed: random.permille(600),
                banned: members.iter().filter(|_| random.permille(150)).cloned().collect(),
                limit: [Some(1), Some(1), Some(2), None][usize::try_from(random.below(4)).unwrap_or(0)],
                delay: if random.permille(200) { 1 + random.below(3) } else { 0 },
            })
            .collect();
        let ids: Vec<String> = devices.iter().map(|device| device.id.clone()).collect();
        let mut levels = Vec::new();
        for target in &nodes {
            let count = [0, 0, 1, 2][usize::try_from(random.below(4)).unwrap_or(0)];
            for index in 1..=count {
                let devices = random_subset(random, &ids, 500).into_iter().collect();
                levels.push(Level { target: target.clone(), index, devices });
            }
        }
        Topology { nodes, devices, levels }
    }

    /// Returns a CIB with the nodes, devices, bans and levels. `mutation` may leave out devices, limits or bans, or
    /// shorten levels.
    pub(super) fn cib(&self, mutation: Option<Mutation>) -> Document {
        let (mut nodes, mut devices, mut bans, mut levels) =
            (String::new(), String::new(), String::new(), String::new());
        for (number, name) in self.nodes.iter().enumerate() {
            // writing to a string cannot fail
            let _ignored = write!(nodes, "<node id='{}' uname='{name}'/>", number + 1);
        }
        for Device { id, targets, is_listed, banned, limit, delay } in &self.devices {
            let limit = match limit {
                Some(limit) if mutation != Some(Mutation::NoLimits) => limit.to_string(),
                _ => "-1".to_owned(),
            };
            let names: Vec<&str> = targets.iter().map(String::as_str).collect();
            let list =
                is_listed.then(|| format!("<nvpair id='{id}-l' name='pcmk_host_list' value='{}'/>", names.join(" ")));
            let _ignored = write!(
                devices,
                "<primitive id='{id}' class='stonith' type='fence_sim'><instance_attributes id='{id}-a'>{}\
                 <nvpair id='{id}-n' name='pcmk_action_limit' value='{limit}'/>\
                 <nvpair id='{id}-d' name='pcmk_delay_base' value='{delay}s'/></instance_attributes></primitive>",
                list.unwrap_or_default()
            );
            for node in banned.iter().filter(|_| mutation != Some(Mutation::NoBans)) {
                let _ignored =
                    write!(bans, "<rsc_location id='{id}-{node}' rsc='{id}' node='{node}' score='-INFINITY'/>");
            }
        }
        if mutation == Some(Mutation::NoDevices) {
            devices.clear();
        }
        for Level { target, index, devices } in &self.levels {
            let count = if mutation == Some(Mutation::ShortLevels) { 1 } else { devices.len() };
            let devices = devices[..count].join(",");
            let _ignored = write!(
                levels,
                "<fencing-level id='{target}-{index}' target='{target}' index='{index}' devices='{devices}'/>"
            );
        }
        let text = format!(
            "<cib><configuration><crm_config/><nodes>{nodes}</nodes><resources>{devices}</resources>\
             <constraints>{bans}</constraints><fencing-topology>{levels}</fencing-topology></configuration></cib>"
        );
        Document::parse(&text, Limits::default()).expect("valid XML")
    }

    pub(super) fn device(&self, id: &str) -> Option<&Device> {
        self.devices.iter().find(|device| device.id == id)
    }

    /// Returns the alternatives for fencing a target; each lists devices that must all succeed. These are the target's
    /// levels, or each single device if it has none.
    pub(super) fn fencing_alternatives(&self, target: &str) -> Vec<Vec<&str>> {
        let levels = self.levels.iter().filter(|level| level.target == target);
        let ways: Vec<Vec<&str>> = levels.map(|level| level.devices.iter().map(String::as_str).collect()).collect();
        if ways.is_empty() { self.devices.iter().map(|device| vec![device.id.as_str()]).collect() } else { ways }
    }

    /// Returns whether a device can fence the target and is not banned from the node.
    pub(super) fn can_use(&self, node: &str, device: &str, target: &str) -> bool {
        let device = self.device(device);
        device.is_some_and(|device| device.targets.contains(target) && !device.banned.contains(node))
    }
}
