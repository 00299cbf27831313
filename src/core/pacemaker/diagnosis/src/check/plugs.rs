//! Finds fence devices that would switch the same machine for several nodes, from the input that the fencer gives their agents.

use super::{Bench, Surroundings};
use crate::{
    Finding, Severity,
    readiness::subjects::{agent_name, devices},
};
use core_cib_model::values::is_true;
use core_scheduler::enumerate;
use std::collections::{BTreeMap, BTreeSet};

/// Common agents for management boards, for hosts on which their metadata is not available.
const BOARD_AGENTS: [&str; 5] = ["fence_ipmilan", "fence_idrac", "fence_ilo4", "fence_ilo5", "fence_redfish"];
/// Parameters that select no machine.
const IRRELEVANT: [&str; 4] = ["nodename", "nodeid", "delay", "action"];

/// Returns the parameters that select a machine. `None` if only the agent knows how it finds that.
fn machine_in(input: Vec<(String, String)>, is_board: bool) -> Option<BTreeMap<String, String>> {
    // Agents accept former names, and use the last value.
    let modernize = |name: String| match name.as_str() {
        "port" => "plug".to_owned(),
        "ipaddr" => "ip".to_owned(),
        _ => name,
    };
    let mut parameters: BTreeMap<String, String> =
        input.into_iter().map(|(name, value)| (modernize(name), value)).collect();
    parameters.retain(|name, _| !IRRELEVANT.contains(&name.as_str()));

    let ignores_plug =
        is_board && parameters.contains_key("ip") && !parameters.get("port_as_ip").is_some_and(|own| is_true(own));
    if ignores_plug {
        parameters.remove("plug");
    }
    (ignores_plug || parameters.contains_key("plug")).then_some(parameters)
}

/// Returns a finding for each device that shares a machine between nodes, alone or with a copy of itself.
pub(super) fn find(bench: &Bench, members: &[&str], surroundings: &Surroundings) -> Vec<Finding> {
    let status = &bench.status;
    if !status.options.fencing_enabled {
        return Vec::new();
    }

    let names = status.nodes.ids().filter(|node| !status.is_guest(*node)).map(|node| status[node].name.as_str());
    let served: Vec<_> = names.map(|name| (name, bench.coverage.means(name, members))).collect();
    let mut machines: BTreeMap<_, BTreeSet<(&str, &str)>> = BTreeMap::new();
    for (id, rsc) in devices(status) {
        let Some(query) = bench.coverage.definition(id) else { continue };
        let agent = agent_name(status, rsc);
        // The library of fence-agents offers this parameter for all devices that have no plugs.
        let description = surroundings.description_of(status.resources.definition(rsc));
        let is_board = BOARD_AGENTS.contains(&agent) || description.is_some_and(|own| own.has_parameter("port_as_ip"));

        for &(target, _) in served.iter().filter(|(_, means)| means.iter().any(|own| own.device == id)) {
            // For a Linux-HA plugin, `port` is a TCP port.
            let machine = if query.is_plugin() { None } else { machine_in(query.input_for(target), is_board) };
            let key =
                machine.map(|machine| (agent, machine)).ok_or((id, query.port(target).unwrap_or(target).to_owned()));
            machines.entry(key).or_default().insert((id, target));
        }
    }

    let mut findings = BTreeMap::new();
    for users in machines.into_values() {
        let (ids, targets): (BTreeSet<&str>, BTreeSet<&str>) = users.into_iter().unzip();
        let (Some(&first), 2..) = (ids.first(), targets.len()) else { continue };
        let text = format!("{} would power off the same machine for several nodes", enumerate(&Vec::from_iter(ids)));
        let advice = "Give each node its own port in pcmk_host_map and set no plug or port, or its own device with its own address";
        findings.insert(first, Finding::new(Severity::Critical, "unsafe-device", first, text).advise(advice));
    }
    findings.into_values().collect()
}
