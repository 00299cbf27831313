//! A transition leaves work behind. The cluster must do it at the next event.

use super::{
    super::{
        SHORT_TIMEOUT,
        handover::await_calm,
        members, move_to,
        remotes::{SHARE_KEY, start_remote},
        run_script,
    },
    cluster::{ACTOR, DC, POWER, STORE, THIRD, configure, outlast_timers, set_promotion_score},
    journal::{Journal, Order, TIMEOUT, order, release},
};
use crate::cluster::Cluster;

/// The name of the process of `pacemaker-remoted`, as the kernel shortens it.
const REMOTE_PROCESS: &str = "pacemaker-remot";

/// Makes the DC plan again, as `cluster-recheck-interval` would.
fn recheck(cluster: &Cluster) -> Result<(), String> {
    run_script(cluster, DC, "crm_attribute --name last-lrm-refresh --update \"$(date +%s)\"")
}

/// Lets a monitor with `on-fail=demote` fail once. The instance must be promoted again, and then be monitored.
pub(super) fn demote(cluster: &mut Cluster) -> Result<(), String> {
    set_promotion_score(cluster, ACTOR, 10)?;
    configure(cluster, &[POWER, STORE])?;
    Journal::whole(cluster).await_line(cluster, "end monitor store n2 8")?;
    await_calm(cluster, DC)?;
    let journal = Journal::from_now(cluster)?;
    order(cluster, "monitor store n2", Order::FailOnce(1))?;
    journal.await_line(cluster, "end promote store n2 0")?;
    recheck(cluster)?;
    // The second monitor shows that it recurs.
    for _ in 0..2 {
        Journal::from_now(cluster)?.await_line(cluster, "end monitor store n2 8")?;
    }
    journal.check_calls("store", &["demote store n2", "promote store n2"])
}

/// Adds the remote node n5, whose connection is on n2, and waits until a resource runs there.
fn add_remote_node(cluster: &mut Cluster) -> Result<(), String> {
    members(cluster).into_iter().chain([cluster.remote()]).try_for_each(|host| run_script(cluster, host, SHARE_KEY))?;
    start_and_await_remote(cluster)?;
    configure(cluster, &[POWER, include_str!("files/remote.xml")])?;
    Journal::whole(cluster).await_line(cluster, "end monitor service n5 0")?;
    await_calm(cluster, DC)
}

/// Returns whether a command prints something on the remote host.
fn prints_on_remote(cluster: &Cluster, command: &[&str]) -> Option<bool> {
    cluster.run(cluster.remote(), SHORT_TIMEOUT, command).ok().map(|output| !output.stdout.is_empty())
}

/// Starts `pacemaker-remoted`, and waits until it listens.
fn start_and_await_remote(cluster: &mut Cluster) -> Result<(), String> {
    start_remote(cluster)?;
    cluster.wait_until(TIMEOUT, "pacemaker-remoted listens", |cluster| {
        prints_on_remote(cluster, &["ss", "--no-header", "--listening", "--tcp", "sport = 3121"]) == Some(true)
    })
}

/// Waits until the resource has started again on the remote node, and has a monitor.
fn await_restart(cluster: &Cluster, journal: &Journal) -> Result<(), String> {
    journal.await_line(cluster, "end start service n5 0")?;
    Journal::from_now(cluster)?.await_line(cluster, "end monitor service n5 0")
}

/// Restarts `pacemaker-remoted` with its connection on n2, and then on the DC. That changes the order in which the node's
/// attributes and state reach the CIB.
pub(super) fn restart_remote(cluster: &mut Cluster) -> Result<(), String> {
    add_remote_node(cluster)?;
    restart_remote_once(cluster)?;
    move_to(cluster, "n5", DC)?;
    await_calm(cluster, DC)?;
    restart_remote_once(cluster)
}

/// Stops `pacemaker-remoted` in order and starts it again. Its resource must stop and return, without fencing.
fn restart_remote_once(cluster: &mut Cluster) -> Result<(), String> {
    let journal = Journal::from_now(cluster)?;
    order(cluster, "stop service n5", Order::Wait)?;
    run_script(cluster, cluster.remote(), &format!("pkill -TERM -x {REMOTE_PROCESS}"))?;
    journal.await_line(cluster, "begin stop service n5")?;
    // A late consequence of the request to stop would make the DC plan again.
    outlast_timers();
    release(cluster, "stop service n5")?;
    journal.await_line(cluster, "end stop service n5 0")?;
    cluster.wait_until(TIMEOUT, "pacemaker-remoted has ended", |cluster| {
        prints_on_remote(cluster, &["pgrep", "--runstates", "D,R,S", "-x", REMOTE_PROCESS]) == Some(false)
    })?;
    start_and_await_remote(cluster)?;
    recheck(cluster)?;
    await_restart(cluster, &journal)?;
    journal.check_fenced_at_most(&[])
}

/// Reboots the remote node unnoticed, and moves its connection to n3. Its resource must run again.
pub(super) fn reboot_remote(cluster: &mut Cluster) -> Result<(), String> {
    add_remote_node(cluster)?;
    cluster.restore_power(cluster.remote())?;
    let journal = Journal::from_now(cluster)?;
    start_and_await_remote(cluster)?;
    move_to(cluster, "n5", THIRD)?;
    let has_recovered = |_: &Cluster| journal.has("cut n5") || journal.has("end start service n5 0");
    cluster.wait_until(TIMEOUT, "the resource starts again, or the remote node is fenced", has_recovered)?;
    if journal.has("cut n5") {
        // The power switch can only turn a host off.
        cluster.restore_power(cluster.remote())?;
        start_and_await_remote(cluster)?;
        recheck(cluster)?;
    }
    await_restart(cluster, &journal)?;
    journal.check_fenced_at_most(&["n5"])
}
