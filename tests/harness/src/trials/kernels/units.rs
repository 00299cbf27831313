//! Units of the real systemd as resources. Each step has four side by side: simple, forking, oneshot and notify. They prefer n1, and
//! only misbehave there.

use super::{
    events::Events,
    members::{on, rejoin, set_up},
};
use crate::trials::Step;
use testkit::cluster::Cluster;

pub(super) const STEPS: &[Step] = &[
    Step { name: "two nodes have the units", act: start },
    Step { name: "failing: units that die at their start move", act: |cluster| run(cluster, "failing", "true", 1) },
    Step { name: "brief: units that die just after their start move", act: |cluster| run(cluster, "brief", "true", 1) },
    Step { name: "masked: such units move", act: |cluster| run(cluster, "masked", "true", 1) },
    Step { name: "killed: units that die later start again", act: |cluster| run(cluster, "killed", "kill_units", 0) },
    Step {
        name: "restarting: the cluster sees the failures of units with Restart=",
        act: |cluster| run(cluster, "restarting", "kill_units", 0),
    },
    Step {
        name: "slow: units move after systemd has ended their stop",
        act: |cluster| run(cluster, "slow", "ban_units", 1),
    },
    Step {
        name: "reload: units outlive daemon-reload, daemon-reexec and a restart of the bus",
        act: |cluster| run(cluster, "reload", "disturb_systemd", 0),
    },
    Step { name: "reboot: a node hands its units over, and is not fenced", act: reboot },
    Step { name: "hanging: a node whose units never stop is fenced", act: hang },
];

fn start(cluster: &mut Cluster) -> Result<(), String> {
    set_up(cluster, "install_units; start_cluster")?;
    on(cluster, 0, "await_online; allow_slow_nodes; add_power_switch")
}

/// Adds the units of a kind, and runs a command with that kind on n1. The units must end up on `owner`, without any fencing.
fn run(cluster: &Cluster, kind: &str, command: &str, owner: usize) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, 0, &format!("add_units {kind}; {command} {kind}"))?;
    check_and_remove(cluster, kind, owner)?;
    events.check(cluster, &[])
}

fn check_and_remove(cluster: &Cluster, kind: &str, owner: usize) -> Result<(), String> {
    on(cluster, owner, &format!("await_units {kind}"))?;
    on(cluster, 1 - owner, &format!("expect_no_units {kind}"))?;
    on(cluster, owner, &format!("remove_units {kind}"))
}

fn reboot(cluster: &mut Cluster) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, 0, "add_units reboot; await_units reboot; soon reboot")?;
    events.wait_for(cluster, "boot n1")?;
    on(cluster, 1, "await_units reboot")?;

    rejoin(cluster, 0)?;
    on(cluster, 0, "expect_orderly_reboot")?;
    check_and_remove(cluster, "reboot", 0)?;
    events.check(cluster, &[0])
}

fn hang(cluster: &mut Cluster) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, 0, "add_units hanging; ban_units hanging")?;
    events.wait_for(cluster, "cut n1")?;
    on(cluster, 1, "await_units hanging")?;

    rejoin(cluster, 0)?;
    check_and_remove(cluster, "hanging", 1)?;
    events.check(cluster, &[0])
}
