//! Finds the parameters of a fence device that this fencer reads differently from upstream's, for `cluster-status preflight`.

use crate::{
    Action,
    configuration::device_of,
    device::{DELAY_BASE, Device, Features, action_with_timeout},
};
use core_agents::AgentDescription;
use core_cib_model::values::parse_count;
use core_status::{RscId, Status};
use core_types::Release;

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
        let Some(action) = action_with_timeout(name) else { continue };
        let ours = device.parameters.timeout(&action).unwrap_or_default().as_secs();
        let theirs = u64::from(parse_count(value));
        if ignores_units && theirs != ours {
            let text = format!("{name} of {id} means {theirs} s with upstream, but {ours} s with Systole");
            changes.push((text, "Write the timeout in seconds"));
        }
    }

    let delays = device.parameters.get(DELAY_BASE);
    for node in status.nodes.ids().map(|node| &status[node].name) {
        let ours = delays.of(node).as_secs();
        if let Some(theirs) = delays.first_of(node).map(|delay| delay.as_secs()).filter(|theirs| *theirs != ours) {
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
