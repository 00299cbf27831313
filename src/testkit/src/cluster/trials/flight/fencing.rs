//! A resource on n2 cannot be stopped, or not in time. It must not start elsewhere while n2 can still run it.

use super::{
    super::{SHORT_TIMEOUT, handover::await_calm, members, run_script},
    cluster::{ACTOR, DC, POWER, THIRD, add_service, add_stopped_service, check_dc, outlast_timers, start_service},
    journal::{Journal, Order, order, release},
};
use crate::cluster::Cluster;
use nix::sys::signal::Signal;

/// How often a node is fenced from its disk. Its pacemaker ends at about the time at which the DC plans again.
const DISK_ROUNDS: usize = 3;

/// Lets a start hang and survive SIGKILL. Its node must be fenced, and the resource must then start on n3.
pub(super) fn hang_agent(cluster: &mut Cluster) -> Result<(), String> {
    add_stopped_service(cluster, &[POWER, include_str!("files/short-timeouts.xml")])?;
    let journal = Journal::from_now(cluster)?;
    order(cluster, "start service n2", Order::Hang)?;
    start_service(cluster)?;
    journal.await_line(cluster, "held start service n2")?;
    journal.await_line(cluster, "cut n2")?;
    journal.await_line(cluster, "end start service n3 0")?;
    journal.check_order(&["cut n2"], "begin start service n3")?;
    journal.check_fenced_at_most(&["n2"])
}

/// Lets a stop fail, so that its node is fenced from a disk while the resource runs on. Only a reboot may unfence the node.
pub(super) fn fence_from_disk(cluster: &mut Cluster) -> Result<(), String> {
    add_service(cluster, &[include_str!("files/disk.xml")])?;
    for _ in 0..DISK_ROUNDS {
        let journal = Journal::from_now(cluster)?;
        order(cluster, "stop service n2", Order::Fail)?;
        order(cluster, "monitor service n2", Order::FailOnce(1))?;
        journal.await_line(cluster, "end start service n3 0")?;
        journal.check_order(&["disk off n2"], "begin start service n3")?;
        outlast_timers();
        journal.check_absent("disk on n2")?;

        cluster.power_off(ACTOR);
        release(cluster, "stop service n2")?;
        cluster.await_ring(&[DC, THIRD])?;
        let journal = Journal::from_now(cluster)?;
        cluster.restore_power(ACTOR).and_then(|()| cluster.start_corosync(ACTOR))?;
        cluster.await_ring(&members(cluster))?;
        cluster.start_pacemaker(ACTOR)?;
        journal.await_line(cluster, "end start service n2 0")?;
        journal.check_order(&["disk on n2"], "begin start service n2")?;
        await_calm(cluster, DC)?;
    }
    Ok(())
}

/// Stops pacemaker on n2, with a stop that takes longer than `shutdown-escalation`. If pacemaker ends meanwhile, corosync is
/// stopped too, as by `pcs cluster stop`. The resource may start on n3 only after its stop or a fencing.
pub(super) fn escalate_shutdown(cluster: &mut Cluster) -> Result<(), String> {
    add_service(cluster, &[POWER, include_str!("files/escalation.xml")])?;
    check_dc(cluster)?;
    let journal = Journal::from_now(cluster)?;
    order(cluster, "stop service n2", Order::Wait)?;
    run_script(cluster, ACTOR, "pkill -TERM -x pacemakerd")?;
    journal.await_line(cluster, "begin stop service n2")?;
    outlast_timers();
    let has_ended = cluster.run(ACTOR, SHORT_TIMEOUT, &["pidof", "pacemakerd"]).is_ok_and(|found| !found.success());
    if has_ended && cluster.has_power(ACTOR) {
        // The node may be fenced at this moment.
        let _ignored = cluster.signal_corosync(ACTOR, Signal::SIGTERM);
    }
    outlast_timers();
    release(cluster, "stop service n2")?;
    journal.await_line(cluster, "end start service n3 0")?;
    journal.check_order(&["end stop service n2 0", "cut n2"], "begin start service n3")?;
    journal.check_fenced_at_most(&["n2"])
}
