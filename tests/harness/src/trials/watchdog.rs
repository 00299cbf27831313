//! A remote node whose only fence device is Debian's sbd without a disk. The members run sbd, too, and have a power switch.
//!
//! A file stands in for the watchdog. sbd itself calls reboot(2) when its timeout has passed, which ends a virtual host.

use super::{
    Cluster, SHORT_TIMEOUT, Step, TIMEOUT, add_power_switch, configure, crm_resource, kill_and_await_restart,
    locate_resource, members,
    remotes::{REMOTE, RESOURCE, SHARE_KEY, STATE, await_status, remote_address, resource_start_stamp},
    run_script,
};
use std::{thread, time::Duration};
use testkit::lan::host_name;

/// Three members and a remote node, each with sbd.
pub(super) const WATCHDOG: [Step; 8] = [
    Step { name: "pacemaker starts with sbd", act: start_members },
    Step { name: "a remote node waits for the cluster, and is not reset", act: start_unused_remote },
    Step { name: "the remote node joins and runs a resource", act: add_remote_node },
    Step { name: "the connection stops and starts, and the remote node is not reset", act: restart_connection },
    Step { name: "the remote node's daemon stops and starts, and the node is not reset", act: restart_remote },
    Step { name: "the connection is killed and moved, and the resource runs on", act: disturb_connection },
    Step { name: "the node with the connection loses its power, and the resource runs on", act: lose_owner },
    Step { name: "the remote node is cut off, and resets itself before its resource moves", act: cut_off_remote },
];

/// `SBD_WATCHDOG_TIMEOUT`, in seconds. It is longer than the members need to replace the owner of the connection.
const SBD_TIMEOUT: u64 = 30;
/// Time after which sbd has reset a node that it considers lost.
const RESET_DELAY: Duration = Duration::from_secs(SBD_TIMEOUT + 8);
/// The only path at which sbd accepts the remote node's daemon.
const DAEMON: &str = "/usr/sbin/pacemaker-remoted";

/// Returns whether the remote node has not been reset.
fn is_remote_alive(cluster: &Cluster) -> bool {
    cluster.lan().host(cluster.remote()).is_ok_and(testkit::host::Host::is_alive)
}

/// Fails if sbd resets the remote node because of what has happened so far.
fn check_not_reset(cluster: &Cluster) -> Result<(), String> {
    thread::sleep(RESET_DELAY);
    if is_remote_alive(cluster) { Ok(()) } else { Err("the remote node was reset".to_owned()) }
}

/// Does the same, and fails if the resource has been restarted since it had the stamp `before`.
fn check_undisturbed(cluster: &Cluster, before: &str) -> Result<(), String> {
    check_not_reset(cluster)?;
    if resource_start_stamp(cluster)? == before { Ok(()) } else { Err(format!("{RESOURCE} was restarted")) }
}

fn await_resource_on_remote(cluster: &Cluster) -> Result<(), String> {
    cluster.wait_until(TIMEOUT, "the resource on the remote node", |cluster| resource_start_stamp(cluster).is_ok())
}

/// Moves the connection to a member. It may still run on all others.
fn move_connection(cluster: &Cluster, host: usize) -> Result<(), String> {
    configure(cluster, &format!("location owner {REMOTE} 1000: {}\n", host_name(host)))?;
    cluster.wait_until(TIMEOUT, &format!("the connection on {}", host_name(host)), |cluster| {
        locate_resource(cluster, REMOTE).is_ok_and(|owner| owner == host)
    })?;
    // a migration is shown on its target before it has ended
    crm_resource(cluster, &["--wait"])
}

fn start_members(cluster: &mut Cluster) -> Result<(), String> {
    let all = members(cluster);
    all.iter().try_for_each(|host| cluster.start_corosync(*host))?;
    cluster.await_ring(&all)?;
    for host in &all {
        cluster.start_sbd(*host, &host_name(*host), SBD_TIMEOUT)?;
        cluster.start_pacemaker(*host)?;
    }
    cluster.await_online(&all)?;
    add_power_switch(cluster, &all)?;
    // Virtual hosts see the load of other tests. A throttled DC would start the resource only after all attempts to reconnect.
    configure(cluster, &format!("property load-threshold=0% stonith-watchdog-timeout={}s\n", 2 * SBD_TIMEOUT))
}

fn start_remote(cluster: &mut Cluster) -> Result<(), String> {
    cluster.spawn_background(cluster.remote(), "remoted", &[DAEMON])?;
    cluster.start_sbd(cluster.remote(), REMOTE, SBD_TIMEOUT)
}

fn start_unused_remote(cluster: &mut Cluster) -> Result<(), String> {
    let (remote, program) = (cluster.remote(), crate::hosts::remote_daemon(cluster)?);
    // a file over which the daemon can be mounted
    cluster.add_script("pacemaker-remoted", "").map_err(|error| error.to_string())?;
    cluster.power_off(remote);
    cluster.restore_power(remote)?;
    cluster.replace(remote, &program, DAEMON)?;
    members(cluster).into_iter().chain([remote]).try_for_each(|host| run_script(cluster, host, SHARE_KEY))?;
    start_remote(cluster)?;
    check_not_reset(cluster)
}

fn add_remote_node(cluster: &mut Cluster) -> Result<(), String> {
    let server = remote_address(cluster);
    configure(
        cluster,
        &format!(
            "primitive {REMOTE} ocf:pacemaker:remote params server={server} op monitor interval=3s timeout=10s
primitive {RESOURCE} ocf:pacemaker:Dummy params state={STATE} op monitor interval=2s timeout=20s
location {RESOURCE}-far {RESOURCE} 100: {REMOTE}
"
        ),
    )?;
    await_resource_on_remote(cluster)?;
    check_undisturbed(cluster, &resource_start_stamp(cluster)?)?;
    let status = cluster.run_checked(cluster.remote(), SHORT_TIMEOUT, &["crm_mon", "-1"])?;
    if status.contains("RemoteOnline: [ far ]") { Ok(()) } else { Err(format!("the remote node shows {status}")) }
}

fn restart_connection(cluster: &mut Cluster) -> Result<(), String> {
    let set_role = |role| crm_resource(cluster, &["-r", REMOTE, "--meta", "-p", "target-role", "-v", role]);
    set_role("Stopped")?;
    await_status(cluster, &[&format!("Node {REMOTE}: OFFLINE")])?;
    check_not_reset(cluster)?;
    set_role("Started")?;
    await_resource_on_remote(cluster)?;
    check_undisturbed(cluster, &resource_start_stamp(cluster)?)
}

/// Stops sbd after the daemon. Under systemd, its unit is a part of the daemon's.
fn restart_remote(cluster: &mut Cluster) -> Result<(), String> {
    let stop = "for name in pacemaker-remot sbd; do
  pkill -TERM --oldest -x $name
  while pgrep -r R,S,D -x $name; do sleep 0.1; done
done";
    run_script(cluster, cluster.remote(), stop)?;
    await_status(cluster, &[&format!("Node {REMOTE}: OFFLINE")])?;
    start_remote(cluster)?;
    crm_resource(cluster, &["--resource", REMOTE, "--refresh"])?;
    await_resource_on_remote(cluster)?;
    check_undisturbed(cluster, &resource_start_stamp(cluster)?)
}

/// Kills the first member's controller while it has the connection, and then moves the connection to each other member.
fn disturb_connection(cluster: &mut Cluster) -> Result<(), String> {
    let before = resource_start_stamp(cluster)?;
    move_connection(cluster, 0)?;
    kill_and_await_restart(cluster, 0, "pacemaker-controld")?;
    check_undisturbed(cluster, &before)?;
    members(cluster).into_iter().skip(1).try_for_each(|host| move_connection(cluster, host))?;
    check_undisturbed(cluster, &before)
}

fn lose_owner(cluster: &mut Cluster) -> Result<(), String> {
    let (before, lost) = (resource_start_stamp(cluster)?, locate_resource(cluster, REMOTE)?);
    cluster.power_off(lost);
    cluster.wait_until(TIMEOUT, "the connection on another member", |cluster| {
        locate_resource(cluster, REMOTE).is_ok_and(|owner| owner != lost)
    })?;
    check_undisturbed(cluster, &before)
}

fn cut_off_remote(cluster: &mut Cluster) -> Result<(), String> {
    move_connection(cluster, 1)?;
    await_resource_on_remote(cluster)?;
    cluster.lan().split(&[cluster.remote()]);
    cluster.wait_until(TIMEOUT + 2 * SBD_TIMEOUT, "the resource on a member", |cluster| {
        let has_resource = |host| cluster.run_checked(host, SHORT_TIMEOUT, &["test", "-e", STATE]).is_ok();
        members(cluster).into_iter().any(has_resource)
    })?;
    if is_remote_alive(cluster) { Err(format!("{RESOURCE} runs twice")) } else { Ok(()) }
}
