//! No node is lost, but n2 has to join again during a long operation. The operation must succeed as if nothing had happened.

use super::{
    super::{handover::await_calm, kills::kill_and_await_restart, members, move_to, run_script},
    cluster::{ACTOR, DC, POWER, THIRD, add_service, add_stopped_service, check_dc, outlast_timers, start_service},
    journal::{Journal, Order, order, release},
};
use crate::cluster::Cluster;

/// Replaces the section `nodes` during a migration from n2 to n3 that takes longer than `dc-deadtime`.
pub(super) fn replace_nodes(cluster: &mut Cluster) -> Result<(), String> {
    add_service(cluster, &[POWER, include_str!("files/migration.xml")])?;
    check_dc(cluster)?;
    let journal = Journal::from_now(cluster)?;
    order(cluster, "migrate_to service n2", Order::Wait)?;
    move_to(cluster, "service", THIRD)?;
    journal.await_line(cluster, "begin migrate_to service n2")?;
    run_script(cluster, DC, include_str!("files/replace-nodes.sh"))?;
    outlast_timers();
    outlast_timers();
    release(cluster, "migrate_to service n2")?;
    journal.await_line(cluster, "end monitor service n3 0")?;
    await_calm(cluster, DC)?;
    journal.check_calls("service", &["migrate_to service n2", "migrate_from service n3", "stop service n2"])?;
    journal.check_fenced_at_most(&[])
}

/// Kills the controller of n2 during a start. After the next controller's join, the start takes longer than the probe's timeout
/// and `cluster-delay` together.
pub(super) fn kill_controller(cluster: &mut Cluster) -> Result<(), String> {
    add_stopped_service(cluster, &[POWER, include_str!("files/short-probe.xml")])?;
    check_dc(cluster)?;
    let journal = Journal::from_now(cluster)?;
    order(cluster, "start service n2", Order::Wait)?;
    start_service(cluster)?;
    journal.await_line(cluster, "begin start service n2")?;
    kill_and_await_restart(cluster, ACTOR, "pacemaker-controld")?;
    cluster.await_online(&members(cluster))?;
    outlast_timers();
    outlast_timers();
    release(cluster, "start service n2")?;
    journal.await_line(cluster, "end start service n2 0")?;
    await_calm(cluster, DC)?;
    journal.check_calls("service", &["start service n2"])?;
    journal.await_line(cluster, "end monitor service n2 0")?;
    journal.check_fenced_at_most(&[])
}
