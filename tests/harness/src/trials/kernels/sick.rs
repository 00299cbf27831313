//! Failovers to a sick survivor. Of two nodes, n2 loses its power, so n1 must form a ring, fence, and start the service alone.
//!
//! Each step demands what upstream achieves. Where that is less than a failover, upstream's cluster also proves it.

use super::{
    events::Events,
    failover::{fail_over, lose_power, start_service},
    members::{on, rejoin},
};
use crate::trials::Step;
use std::time::Duration;
use testkit::{cluster::Cluster, waiting::poll};

/// How long a sickness lasts that prevents the failover: about three failovers.
const OUTAGE: Duration = Duration::from_secs(50);

pub(super) const STEPS: &[Step] = &[
    Step { name: "two nodes run a service", act: |cluster| start_service(cluster, "true", "add_power_switch") },
    Step { name: "full-run: the failover works", act: |cluster| cope(cluster, "fill /run", "rm /run/filler") },
    Step { name: "swapping: the failover works", act: |cluster| cope(cluster, "start_swapping", "stop_swapping") },
    Step {
        name: "stalled-var: the failover works once the disk does",
        act: |cluster| catch_up(cluster, "stall_var", "resume_var"),
    },
    Step {
        name: "stalled-journald: the failover works once journald does",
        act: |cluster| catch_up(cluster, "stall_journald", "resume_journald"),
    },
    Step { name: "read-only-var: the service returns after a reboot", act: lose_var },
    Step {
        name: "memory-scheduler: the failover works although the kernel kills that daemon",
        act: |cluster| lose_daemon(cluster, "pacemaker-schedulerd"),
    },
    // After this, the CIB manager no longer writes, which would make the steps above easier.
    Step { name: "full-var: the failover works", act: |cluster| cope(cluster, "fill /var", "rm /var/filler") },
];

/// Upstream's survivor can be left without a fencer here, and is then fenced by the returning node.
pub(super) const BEYOND_UPSTREAM: &[Step] = &[Step {
    name: "memory-cib: the failover works although the kernel kills the CIB manager",
    act: |cluster| lose_daemon(cluster, "pacemaker-based"),
}];

/// The failover and the node's return must work between these two commands.
fn cope(cluster: &mut Cluster, sicken: &str, cure: &str) -> Result<(), String> {
    on(cluster, 0, sicken)?;
    lose_power(cluster)?;
    on(cluster, 0, cure)
}

/// The failover may wait for the command `cure`, but must then work without help.
fn catch_up(cluster: &mut Cluster, sicken: &str, cure: &str) -> Result<(), String> {
    on(cluster, 0, sicken)?;
    fail_over(cluster, |cluster| {
        suffer_outage(cluster)?;
        on(cluster, 0, cure)
    })
}

/// Cuts the power of n2, and gives n1 time for a failover that upstream does not manage.
fn suffer_outage(cluster: &mut Cluster) -> Result<(), String> {
    let events = Events::from_now(cluster);
    cluster.power_off(1);

    let has_started = poll(OUTAGE, || (events.count(cluster, "start") > 0).then_some(())).is_some();
    if has_started && !cluster.builds()[0].member.is_systole() {
        return Err("upstream has managed the failover, so this step demands too little of Systole".to_owned());
    }
    Ok(())
}

/// Upstream's Corosync exits if it can't store the number of a new ring. Only a reboot makes the file system writable again.
fn lose_var(cluster: &mut Cluster) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, 0, "break_var")?;
    suffer_outage(cluster)?;

    cluster.restore_power(0)?;
    on(cluster, 0, "start_cluster")?;
    rejoin(cluster, 1)?;
    events.wait_for(cluster, "start n2")?;
    events.check(cluster, &[0, 1])
}

fn lose_daemon(cluster: &mut Cluster, daemon: &str) -> Result<(), String> {
    // In the other order, n2 could fence n1.
    fail_over(cluster, |cluster| {
        cluster.power_off(1);
        on(cluster, 0, &format!("kill_for_memory {daemon}"))
    })
}
