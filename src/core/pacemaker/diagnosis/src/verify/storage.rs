//! Tells a defect of a node from a test that fails only because storage or an address is on another node.

use super::Site;
use crate::{
    readiness::{
        report::Tested,
        subjects::{agent_name, configured},
    },
    ties::{Graph, all_ties, outermost},
};
use core_status::{Role, RscFlags, RscId};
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

/// The resources that provide something to others, but not on the tested node.
pub(super) struct Absent<'a> {
    site: Site<'a>,
    needs: Graph,
    providers: Vec<(RscId, Supply)>,
}

/// Returns the instance of a primitive that is active on the tested node.
pub(super) fn local_instance(site: Site<'_>, rsc: RscId) -> Option<RscId> {
    let resources = &site.status.resources;
    let is_same = |other: &RscId| resources.definition(*other).id == resources.definition(rsc).id;
    site.status[site.node].running.iter().copied().find(is_same)
}

fn paths_in(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|next: char| next.is_whitespace() || "\"'`‘’[]()<>=,;:".contains(next));
    words.filter(|word| word.starts_with('/')).map(|word| word.trim_end_matches(['.', '!']))
}

impl<'a> Absent<'a> {
    pub(super) fn find(site: Site<'a>) -> Absent<'a> {
        let status = site.status;
        let supply = |rsc: RscId| {
            let (agent, parameters) = (agent_name(status, rsc), status.parameters(rsc, Some(site.node)));
            match agent {
                "IPaddr" | "IPaddr2" => parameters.get("ip").cloned().map(Supply::Address),
                "IPv6addr" => parameters.get("ipv6addr").cloned().map(Supply::Address),
                "exportfs" => None,
                _ if agent == "ZFS" || agent.ends_with(".mount") => Some(Supply::Files),
                _ if DEVICE_AGENTS.contains(&agent) => Some(Supply::Device),
                _ => MOUNT_PARAMETERS.iter().find_map(|name| parameters.get(*name)).cloned().map(Supply::Directory),
            }
        };
        let is_present = |rsc: RscId| {
            let is_promotable = status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE);
            local_instance(site, rsc).is_some_and(|own| !is_promotable || status[own].role == Role::Promoted)
        };

        let providers = configured(status).into_iter().filter_map(|rsc| Some((rsc, supply(rsc)?)));
        let providers = providers.filter(|(rsc, _)| !is_present(*rsc)).collect();
        Absent { site, needs: Graph::of_needs(all_ties(status)), providers }
    }

    /// Returns a text with the targets of the links in its paths, since a configuration often links to shared storage.
    fn with_link_targets(&self, text: &str) -> String {
        let arguments: Vec<&str> = ["-m", "--"].into_iter().chain(paths_in(text).take(PATHS_MAX)).collect();
        format!("{text}\n{}", self.site.run_tool("realpath", &arguments).unwrap_or_default().stdout)
    }

    /// Returns the result for a failed test of `rsc`: `failure`, unless an absent resource can explain it. `complaint` is the
    /// cause that was given, and `output` all that was printed.
    pub(super) fn judge(&self, rsc: RscId, failure: Tested, complaint: &str, output: &str) -> Tested {
        let status = self.site.status;
        if self.providers.is_empty() || local_instance(self.site, rsc).is_some() {
            return failure;
        }

        // An agent that misses its program may have missed its data before, but that is not the only defect.
        let lacks_program = MISSING_PROGRAM.iter().any(|mark| complaint.contains(mark));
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

        self.providers.iter().find(explains).map_or(failure, |(provider, _)| {
            let provider = &status.resources.definition(*provider).id;
            Tested::assumed(format!("it cannot be verified while {provider} is not active on that node"))
        })
    }
}
