//! Tells a defect of a node from a test that fails only because storage or an address is on another node.

use super::{Reply, Site, messages::complaint, mounts::is_below};
use crate::{
    readiness::{
        report::Tested,
        subjects::{agent_name, configured, instance_on, is_promotable},
    },
    ties::{Graph, all_ties, outermost},
};
use core_status::{Role, RscId};
use std::path::Path;

/// Agents that provide block devices or network interfaces.
const DEVICE_AGENTS: [&str; 17] = [
    "drbd",
    "LVM",
    "LVM-activate",
    "iscsi",
    "Raid1",
    "mdraid",
    "crypt",
    "rbd",
    "vdo-vol",
    "sg_persist",
    "mpathpersist",
    "scsi2reservation",
    "gcp-pd-move",
    "openstack-cinder-volume",
    "iface-vlan",
    "iface-bridge",
    "iface-macvlan",
];
/// Parameters that name the place at which a resource makes files appear.
const MOUNT_PARAMETERS: [&str; 4] = ["directory", "mountpoint", "mount_point", "link"];
/// How agents say that a program is not installed.
const MISSING_PROGRAM: [&str; 3] = ["couldn't find command", "program not found", "binary not found"];
/// Further agents whose validation opens a device.
const DEVICE_USERS: [&str; 5] = ["ZFS", "sfex", "storage-mon", "HealthSMART", "iSCSILogicalUnit"];
/// The errors that the sandbox causes. It copies each file that is opened for writing, so a large log exhausts its space.
const DENIALS: [&str; 5] = [
    "Operation not permitted",
    "Read-only file system",
    "must be root",
    "No space left on device",
    "Invalid cross-device link",
];
/// Maximum number of paths in an agent's output whose links are resolved.
const PATHS_MAX: usize = 50;

/// What a resource provides to others.
enum Supply {
    /// Files below a directory.
    Directory(String),
    /// Files at a place that the CIB does not name.
    Files,
    Device,
    Address(String),
}

impl Supply {
    fn directory(&self) -> Option<&str> {
        if let Supply::Directory(directory) = self { Some(directory) } else { None }
    }
}

/// The resources that provide something to others, but not on the tested node or not in its sandbox.
pub(super) struct Absent<'a> {
    pub(super) site: Site<'a>,
    needs: Graph,
    providers: Vec<(RscId, Supply)>,
}

/// Returns the instance of a primitive that is active on the tested node.
pub(super) fn local_instance(site: Site<'_>, rsc: RscId) -> Option<RscId> {
    instance_on(site.status, rsc, site.node)
}

pub(super) fn paths_in(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|next: char| next.is_whitespace() || "\"'`‘’[]()<>=,;:".contains(next));
    words.filter(|word| word.starts_with('/')).map(|word| word.trim_end_matches(['.', '!']))
}

fn supply_of(site: Site<'_>, rsc: RscId) -> Option<Supply> {
    let (agent, parameters) = (agent_name(site.status, rsc), site.status.parameters(rsc, Some(site.node)));
    match agent {
        "IPaddr" | "IPaddr2" => parameters.get("ip").cloned().map(Supply::Address),
        "IPv6addr" => parameters.get("ipv6addr").cloned().map(Supply::Address),
        "exportfs" => None,
        _ if agent == "ZFS" || agent.ends_with(".mount") => Some(Supply::Files),
        _ if DEVICE_AGENTS.contains(&agent) => Some(Supply::Device),
        _ => MOUNT_PARAMETERS.iter().find_map(|name| parameters.get(*name)).cloned().map(Supply::Directory),
    }
}

/// Returns the directories that resources provide.
pub(super) fn managed_directories(site: Site<'_>) -> Vec<String> {
    let supplies = configured(site.status).into_iter().filter_map(|rsc| supply_of(site, rsc));
    supplies.filter_map(|supply| supply.directory().map(str::to_owned)).collect()
}

/// Returns whether an agent's complaint is that a program is not installed.
fn lacks_program(complaint: &str) -> bool {
    MISSING_PROGRAM.iter().any(|mark| complaint.contains(mark))
}

/// Returns whether the sandbox can explain why a test of an agent has failed.
pub(super) fn is_due_to_sandbox(agent: &str, reply: &Reply) -> bool {
    let is_denial = |line: &str| {
        DENIALS.iter().any(|text| line.contains(text)) || (line.contains("/dev/") && line.contains("Permission denied"))
    };
    let opens_devices =
        DEVICE_USERS.contains(&agent) || (DEVICE_AGENTS.contains(&agent) && !agent.starts_with("iface-"));
    let is_denied = reply.stderr.lines().chain(reply.stdout.lines()).any(is_denial);
    !lacks_program(complaint(reply)) && (reply.was_refused || opens_devices || is_denied)
}

impl<'a> Absent<'a> {
    pub(super) fn find(site: Site<'a>) -> Absent<'a> {
        let status = site.status;
        let is_hidden = |supply: &Supply| {
            matches!(supply, Supply::Files) || supply.directory().is_some_and(|own| is_below(own, &site.mounts.hidden))
        };
        let is_present = |rsc: RscId| {
            local_instance(site, rsc)
                .is_some_and(|own| !is_promotable(status, rsc) || status[own].role == Role::Promoted)
        };

        let providers = configured(status).into_iter().filter_map(|rsc| Some((rsc, supply_of(site, rsc)?)));
        let providers = providers.filter(|(rsc, supply)| !is_present(*rsc) || is_hidden(supply)).collect();
        Absent { site, needs: Graph::of_needs(all_ties(status)), providers }
    }

    /// Returns the directories that other resources than `rsc` provide.
    pub(super) fn directories(&self, rsc: RscId) -> Vec<&str> {
        let others = self.providers.iter().filter(|(provider, _)| *provider != rsc);
        others.filter_map(|(_, supply)| supply.directory()).collect()
    }

    /// Returns a text with the targets of the links in its paths, since a configuration often links to shared storage.
    fn with_link_targets(&self, text: &str) -> String {
        let arguments: Vec<&str> = ["-m", "--"].into_iter().chain(paths_in(text).take(PATHS_MAX)).collect();
        format!("{text}\n{}", self.site.output_of("realpath", &arguments))
    }

    /// Returns the result for a failed test of `rsc`: `failure`, unless an absent resource can explain it. `complaint` is the
    /// cause that was given, and `output` all that was printed.
    pub(super) fn judge(&self, rsc: RscId, failure: Tested, complaint: &str, output: &str) -> Tested {
        let status = self.site.status;

        // An agent that misses its program may have missed its data before, but that is not the only defect.
        let lacks_program = lacks_program(complaint);
        let text = self.with_link_targets(if lacks_program { complaint } else { output });
        let is_vague = !lacks_program && paths_in(complaint).next().is_none();

        let top = outermost(status, rsc);
        let needed = self.needs.reach(top);
        let earlier: Vec<RscId> = status.resources.primitives(top).into_iter().take_while(|own| *own != rsc).collect();
        let agent = agent_name(status, rsc);
        let is_address = agent.starts_with("IPaddr") || agent == "IPv6addr";
        let explains = |(provider, supply): &&(RscId, Supply)| {
            let own_top = outermost(status, *provider);
            let is_needed = if own_top == top { earlier.contains(provider) } else { needed.contains(&own_top) };
            match supply {
                _ if *provider == rsc => false,
                _ if is_address => is_needed && agent_name(status, *provider).starts_with("iface-"),
                Supply::Directory(directory) => {
                    let has_blanks = directory.contains(' ') && text.contains(directory);
                    has_blanks
                        || paths_in(&text).any(|path| Path::new(path).starts_with(directory))
                        || (is_needed && is_vague)
                }
                Supply::Files => is_needed && !lacks_program,
                Supply::Device => is_needed && (is_vague || complaint.contains("/dev/")),
                Supply::Address(address) => is_needed && (text.contains(address) || agent == "Route"),
            }
        };

        match self.providers.iter().find(explains) {
            Some((provider, _)) if local_instance(self.site, rsc).is_none() => {
                let provider = &status.resources.definition(*provider).id;
                Tested::untested(format!("it depends on {provider}, so only a real start tests it"))
            }
            None if !paths_in(&text).any(|path| is_below(path, &self.site.mounts.hidden)) => failure,
            _ => Tested::untested("its validation needs shared storage, which the sandbox hides"),
        }
    }
}
