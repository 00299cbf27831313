//! Checks that the values of ha.cf fit together, and finds those that should be changed.

use super::values;
use crate::config::medium::{Medium, Unicast};
use crate::config::problem::Problem;
use crate::config::settings::{Config, Failback, Manager, Timers};
use std::time::Duration;

/// The time that a network may need to work after a boot.
const NETWORK_START: Duration = Duration::from_secs(10);

/// Returns the first reason why the daemon cannot run with this configuration.
pub(super) fn check(config: &Config) -> Result<(), Problem> {
    let Timers { keepalive, deadtime, deadping, initdead, .. } = config.timers;
    for (name, timeout) in [("deadtime", deadtime), ("deadping", deadping)] {
        if timeout <= 2 * keepalive {
            let written = if config.lines.contains_key(name) { name } else { "keepalive" };
            let reason = format!("{name} ({timeout:?}) must be more than twice keepalive ({keepalive:?})");
            return Err(config.problem(written, reason));
        }
    }
    if initdead < deadtime {
        let reason = format!("initdead ({initdead:?}) must be at least deadtime ({deadtime:?})");
        return Err(config.problem("initdead", reason));
    }
    if config.nodes.is_empty() {
        return Err(config.problem("node", "no nodes; add \"node NAME\" for each, with the name from uname -n"));
    }
    let is_alone = config.nodes.len() == 1;
    if !config.media.iter().any(|medium| is_alone || medium.ping_node().is_none()) {
        return Err(config.problem_in(None, "no medium between the nodes; add a ucast, bcast, mcast or serial line"));
    }
    if config.manager == Manager::Pacemaker && !is_alone && !config.media.iter().any(Medium::is_udp) {
        return Err(config.problem("pacemaker", "serial lines are too slow for pacemaker; add ucast, bcast or mcast"));
    }
    Ok(())
}

/// Returns warnings about valid settings.
pub(super) fn advice(config: &Config) -> Vec<Problem> {
    let mut warnings = Vec::new();
    let mut warn = |directive, reason: &str| warnings.push(config.problem(directive, reason));
    if config.timers.initdead < NETWORK_START {
        warn("initdead", "initdead is below 10 seconds, which a network may need to work after a boot");
    }
    if config.manager == Manager::Haresources && config.auto_failback == Failback::Legacy {
        warn("auto_failback", "auto_failback is legacy, so hb_standby and ipfail do not work; set it to on or off");
    }
    if config.lines.contains_key("use_logd") && config.parameter("use_logd").map(values::boolean) == Some(Ok(true)) {
        warn("use_logd", "use_logd applies only to scripts and clients; the daemon logs to syslog and its files");
    }
    for medium in &config.media {
        let (directive, used) = match *medium {
            Medium::Ucast(Unicast { port, .. }) | Medium::Ucast6(Unicast { port, .. }) | Medium::Bcast { port, .. } => {
                ("udpport", port.into())
            }
            Medium::Serial { baud, .. } => ("baud", baud),
            _ => continue,
        };
        if config.parameter(directive).map(str::parse) != Some(Ok(used)) {
            warn(directive, &format!("{} uses {used}, because {directive} is not above the media", medium.name()));
        }
    }
    let used: Vec<_> = config.nodes.iter().filter_map(|node| config.stonith_of(node)).collect();
    for device in config.stonith.iter().filter(|device| !used.contains(device)) {
        let reason = "this fence device is not used: each node uses only the last one with its name or *";
        warnings.push(config.problem_in(device.line, reason));
    }
    warnings
}
