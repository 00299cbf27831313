//! Failovers of a service that prefers the last member: with sbd and the kernel's softdog, and over SCTP links.

use super::{
    events::Events,
    members::{on, on_all, rejoin, set_up},
};
use crate::trials::Step;
use testkit::{cluster::Cluster, lan::host_name};

const FENCED: Step = Step {
    name: "fenced: a node is reset on request",
    act: |cluster| fail_over(cluster, |cluster| on(cluster, 0, "stonith_admin --reboot n3 --timeout 120")),
};

const SPLIT: Step = Step {
    name: "split: a node that is cut off is reset before its service moves",
    act: |cluster| {
        fail_over(cluster, |cluster| {
            cluster.lan().split(&[2]);
            Ok(())
        })
    },
};

pub(super) const WATCHDOG: &[Step] = &[
    Step {
        name: "sbd runs without a disk",
        act: |cluster| start_service(cluster, "configure_sbd 15", "add_watchdog_fencing"),
    },
    FENCED,
    SPLIT,
    Step {
        name: "frozen: softdog resets a node whose sbd and Corosync hang",
        act: |cluster| fail_over(cluster, |cluster| on(cluster, 2, "pkill -STOP -x 'sbd|corosync'")),
    },
    Step { name: "stop: a clean stop turns the watchdog off", act: |cluster| stay_up(cluster, "stop_with_sbd") },
];

pub(super) const WATCHDOG_AND_DISK: &[Step] = &[
    Step {
        name: "sbd runs with a disk",
        act: |cluster| start_service(cluster, "configure_sbd_with_disk", "add_disk_fencing"),
    },
    FENCED,
    SPLIT,
    Step { name: "outage: nodes with quorum outlive their disk", act: |cluster| stay_up(cluster, "lose_sbd_disk") },
];

pub(super) const SCTP: &[Step] = &[
    Step {
        name: "a cluster forms on two SCTP links",
        act: |cluster| start_service(cluster, "use_sctp", "add_power_switch"),
    },
    Step { name: "links: each one fails and returns, and no node is lost", act: cut_each_link },
    Step { name: "power: a node loses its power and returns", act: lose_power },
];

/// Starts a new cluster with the service. The command `prepare` first runs on all members, and `add_fencing` later on one.
pub(super) fn start_service(cluster: &Cluster, prepare: &str, add_fencing: &str) -> Result<(), String> {
    set_up(cluster, &format!("{prepare}; install_service; start_cluster"))?;
    let events = Events::from_now(cluster);
    on(cluster, 0, &format!("await_online; allow_slow_nodes; {add_fencing}; add_service; settle"))?;
    events.wait_for(cluster, &format!("start {}", host_name(cluster.size() - 1)))
}

/// Causes a fault of the last member. The service must move away, and return with that member. No other one may be lost.
pub(super) fn fail_over(
    cluster: &mut Cluster,
    fault: impl FnOnce(&mut Cluster) -> Result<(), String>,
) -> Result<(), String> {
    let owner = cluster.size() - 1;
    let events = Events::from_now(cluster);
    fault(cluster)?;
    events.wait_for(cluster, "start")?;

    rejoin(cluster, owner)?;
    events.wait_for(cluster, &format!("start {}", host_name(owner)))?;
    events.check(cluster, &[owner])
}

/// Fails over from a power loss; see [`fail_over`].
pub(super) fn lose_power(cluster: &mut Cluster) -> Result<(), String> {
    fail_over(cluster, |cluster| {
        cluster.power_off(cluster.size() - 1);
        Ok(())
    })
}

/// Runs a command on the last member. No member may be lost.
fn stay_up(cluster: &Cluster, command: &str) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, cluster.size() - 1, command)?;
    events.check(cluster, &[])
}

fn cut_each_link(cluster: &mut Cluster) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on_all(cluster, "await_sctp_links 4")?;
    for network in 0..2 {
        cluster.lan().cut(network, 2);
        on(cluster, 2, &format!("await_sctp_links 2; send_long_attribute cut{network}"))?;
        on_all(cluster, &format!("await_long_attribute cut{network}"))?;

        cluster.lan().heal(network, 2);
        on_all(cluster, "await_sctp_links 4")?;
    }
    events.check(cluster, &[])
}
