//! Turns `stonith` and `stonith_host` into fence devices with the same plugins. No message quotes a parameter's value.

use crate::config::{Config, Problem, Stonith};
use crate::convert::input::System;
use crate::convert::primitive::{Agent, Device, Parameters, Primitive, check_text};

/// The longest random delay before fencing, so that the nodes of a split pair do not reset each other at once.
const DELAY_MAX: &str = "5s";

/// Returns the devices that a node uses, and adds notes about the others and about nodes without one.
pub(crate) fn devices(config: &Config, system: &dyn System, notes: &mut Vec<Problem>) -> Result<Vec<Device>, Problem> {
    let used: Vec<_> = config.nodes.iter().map(|node| (node, config.stonith_of(node))).collect();
    let mut devices = Vec::new();
    for stonith in &config.stonith {
        let problem = |reason: &str| config.problem_in(stonith.line, reason);
        let others = used.iter().filter(|(_, device)| *device != Some(stonith));
        let banned: Vec<_> = others.map(|&(node, _)| node.clone()).collect();
        if banned.len() == config.nodes.len() {
            notes.push(problem("this fence device is not carried over, because no node uses it"));
            continue;
        }
        if stonith.host.is_none() {
            notes.push(problem("if the other node has other parameters for this fence device, add a second device"));
        }
        let mut parameters = parameters(stonith, system).map_err(|reason| problem(&reason))?;
        parameters.push(("pcmk_delay_max".into(), DELAY_MAX.into()));
        let id = format!("fence-{}", devices.len() + 1);
        let primitive = Primitive { id, agent: Agent::Stonith(stonith.plugin.clone()), parameters };
        devices.push(Device { primitive, banned });
    }
    if devices.is_empty() {
        let reason = "no fence device, so stonith-enabled is false: after a split both nodes run all groups, and a \
                      failed stop blocks its group instead of rebooting the node; add a device";
        notes.push(config.problem_in(None, reason));
    } else if let Some((node, _)) = used.iter().find(|(_, device)| device.is_none()) {
        let reason = format!("{node} has no fence device, so it will not take over from a dead peer; add one");
        notes.push(config.problem("stonith_host", reason));
    }
    Ok(devices)
}

/// Returns a device's parameters, if the CIB can hold them.
fn parameters(stonith: &Stonith, system: &dyn System) -> Result<Parameters, String> {
    let parameters = stonith.values(&system.plugin_parameters(&stonith.plugin)?, |file| system.read(file))?;
    parameters.iter().try_for_each(|(_, value)| check_text(value))?;
    Ok(parameters)
}
