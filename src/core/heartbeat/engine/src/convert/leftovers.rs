//! Lists the parts of ha.cf that have no counterpart. A directive is listed unless it is known to be converted.

use crate::config::{Child, Config, Medium, Problem};

/// Directives that are converted, or that have notes of their own.
const HANDLED: &str = "auto_failback autojoin bcast cluster deadtime failfast initdead logfacility mcast mcast6 node \
                       pacemaker respawn serial stonith stonith_host ucast ucast6";

/// Returns the name of a child's program.
fn program(child: &Child) -> &str {
    child.program().rsplit('/').next().unwrap_or_default()
}

/// Returns the hosts whose replies decide where groups run. Without `ipfail`, none do.
pub(crate) fn ping_hosts(config: &Config) -> Vec<&str> {
    if !config.children.iter().any(|child| program(child) == "ipfail") {
        return Vec::new();
    }
    let hosts = config.media.iter().flat_map(|medium| match medium {
        Medium::PingGroup { hosts, .. } => hosts.iter().map(String::as_str).collect(),
        Medium::Ping(host) | Medium::Ping6(host) => vec![host.as_str()],
        _ => Vec::new(),
    });
    hosts.collect()
}

/// Returns the notes about directives, serial lines and children.
pub(crate) fn list(config: &Config) -> Vec<Problem> {
    let pings = !ping_hosts(config).is_empty();
    let note = |what: &str, advice: &str| format!("{what} is not carried over: {advice}");
    let mut notes = Vec::new();
    for name in config.directives().filter(|name| !HANDLED.split(' ').any(|handled| handled == *name)) {
        notes.extend(directive_advice(name, pings).map(|advice| config.problem(name, note(name, advice))));
    }
    for line in config.media.iter().filter(|medium| matches!(medium, Medium::Serial { .. })) {
        let advice = "corosync has no serial links; add another network with --address";
        notes.push(config.problem("serial", note(&format!("serial {}", line.name()), advice)));
    }
    for child in &config.children {
        let advice = match program(child) {
            "ipfail" if pings => continue,
            "ipfail" => "there is no ping node",
            "ccm" => "corosync provides the membership",
            "dopd" => "DRBD's fence-peer handler needs it, and may block a takeover; change that handler first",
            _ => "it ends with Heartbeat; start it with systemd or as a clone",
        };
        notes.push(config.problem_in(child.line, note(child.program(), advice)));
    }
    notes
}

/// Returns what replaces a directive, or `None` if it is converted. `pings` is whether the CIB has a ping resource.
fn directive_advice(name: &str, pings: bool) -> Option<&'static str> {
    Some(match name {
        "ping" | "ping6" | "deadping" if pings => return None,
        "ping_group" if pings => "each of its hosts counts as a ping node",
        "ping" | "ping6" | "ping_group" | "deadping" => "without ipfail and a ping node it moves no group",
        "keepalive" | "warntime" => "corosync derives its intervals from the token timeout",
        "udpport" => "corosync uses UDP port 5405, and the next port for each further link",
        "watchdog" => "nothing resets a node that hangs; set up sbd",
        "logfile" | "debugfile" | "debug" | "use_logd" => "see syslog and /var/log/pacemaker",
        "apiauth" => "root and the group haclient may use pacemaker",
        "env" => "set the variables, with the prefix HA_, in /etc/default/pacemaker",
        _ => "it concerns only Heartbeat's daemon",
    })
}
