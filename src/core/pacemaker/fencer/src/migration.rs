//! Finds the parameters of a fence device that this fencer reads differently from upstream's, for `cluster-status preflight`.

use crate::{
    Action,
    configuration::device_of,
    device::{Device, Features},
};
use core_agents::AgentDescription;
use core_status::{RscId, Status};
use core_types::{Release, leading_integer};

/// The first release whose fencer heeds the unit of a timeout. This is no `Change`, because ours does in all releases.
const FIRST_WITH_UNITS: &str = "2.1.8";

/// Returns a description of each difference, and what to do about it.
#[must_use]
pub fn changed_parameters(
    status: &Status,
    rsc: RscId,
    agent: Option<&AgentDescription>,
) -> Vec<(String, &'static str)> {
    let release = status.input.release;
    let mut device = Device::new(device_of(status, rsc, None), release, &mut Vec::new());
    device.features = agent.map_or_default(Features::described_by);
    let id = &device.definition.id;
    let mut changes = Vec::new();

    let ignores_units = FIRST_WITH_UNITS.parse().is_ok_and(|first: Release| release.version() < first.version());
    for (name, value) in device.parameters.all() {
        let action = name.strip_prefix("pcmk_").and_then(|rest| rest.strip_suffix("_timeout"));
        let Some(ours) = action.and_then(|action| device.parameters.timeout(action)) else { continue };
        let theirs = leading_integer(value).map_or(0, |(number, _)| number);
        if ignores_units && theirs != i64::from(ours) {
            let text = format!("{name} of {id} means {theirs} s with upstream, but {ours} s with Systole");
            changes.push((text, "Write the timeout in seconds"));
        }
    }

    for node in status.nodes.ids().map(|node| &status[node].name) {
        let (ours, _) = device.parameters.delays(Some(node), release);
        if let Some(theirs) = device.parameters.first_delay(node, release).filter(|theirs| *theirs != ours) {
            let text =
                format!("pcmk_delay_base of {id} delays {node} by {theirs} s with upstream, but {ours} s with Systole");
            changes.push((text, "List the longer name first"));
        }
    }

    for conflict in device.conflicts() {
        if let Action::Log(line) = conflict {
            changes.push((line.text, "Upstream may use either one. Delete the wrong one"));
        }
    }
    changes
}
