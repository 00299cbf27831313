//! A remote node whose only fence device is Debian's sbd without a disk. The members run sbd, too, and have a power switch.
//!
//! A file stands in for the watchdog. sbd itself calls reboot(2) when its timeout has passed, which ends a virtual host.

use super::{
    SHORT_TIMEOUT, Stack, Step, TIMEOUT, add_power_switch, configure, crm_resource,
    kills::kill_and_await_restart,
    locate_resource, members,
    remotes::{REMOTE, RESOURCE, SHARE_KEY, STATE, await_status, remote_address, resource_start_stamp},
    run_script,
};
use crate::lan::host_name;
use std::{fs, thread, time::Duration};

/// Three members and a remote node, each with sbd.
pub const WATCHDOG: [Step; 8] = [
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

/// Starts sbd for the node `$1` with the timeout `$2`. It must not reach this machine, whose namespace of processes is `$0`.
const START_SBD: &str = include_str!("scripts/watchdog-start-sbd.sh");

/// Starts sbd on a host whose corosync or remote daemon runs.
fn start_sbd(stack: &Stack, host: usize, node: &str) -> Result<(), String> {
    let machine = fs::read_link("/proc/self/ns/pid").map_err(|error| error.to_string())?;
    let arguments = ["sh", "-e", "-c", START_SBD, &machine.to_string_lossy(), node, &SBD_TIMEOUT.to_string()];
    stack.run_checked(host, SHORT_TIMEOUT, &arguments).map(drop)
}

/// Returns whether the remote node has not been reset.
fn is_remote_alive(stack: &Stack) -> bool {
    stack.lan().host(stack.remote()).is_ok_and(crate::host::Host::is_alive)
}

/// Fails if sbd resets the remote node because of what has happened so far.
fn check_not_reset(stack: &Stack) -> Result<(), String> {
    thread::sleep(RESET_DELAY);
    if is_remote_alive(stack) { Ok(()) } else { Err("the remote node was reset".to_owned()) }
}

/// Does the same, and fails if the resource has been restarted since it had the stamp `before`.
fn check_undisturbed(stack: &Stack, before: &str) -> Result<(), String> {
    check_not_reset(stack)?;
    if resource_start_stamp(stack)? == before { Ok(()) } else { Err(format!("{RESOURCE} was restarted")) }
}

fn await_resource_on_remote(stack: &Stack) -> Result<(), String> {
    stack.wait_until(TIMEOUT, "the resource on the remote node", |stack| resource_start_stamp(stack).is_ok())
}

/// Moves the connection to a member. It may still run on all others.
fn move_connection(stack: &Stack, host: usize) -> Result<(), String> {
    configure(stack, &format!("location owner {REMOTE} 1000: {}\n", host_name(host)))?;
    stack.wait_until(TIMEOUT, &format!("the connection on {}", host_name(host)), |stack| {
        locate_resource(stack, REMOTE).is_ok_and(|owner| owner == host)
    })?;
    // a migration is shown on its target before it has ended
    crm_resource(stack, &["--wait"])
}

fn start_members(stack: &mut Stack) -> Result<(), String> {
    let all = members(stack);
    all.iter().try_for_each(|host| stack.start_corosync(*host)).map_err(|error| error.to_string())?;
    stack.await_ring(&all)?;
    for host in &all {
        start_sbd(stack, *host, &host_name(*host))?;
        stack.start_pacemaker(*host).map_err(|error| error.to_string())?;
    }
    stack.await_online(&all)?;
    add_power_switch(stack, &all)?;
    configure(stack, &format!("property stonith-watchdog-timeout={}s\n", 2 * SBD_TIMEOUT))
}

fn start_remote(stack: &mut Stack) -> Result<(), String> {
    stack.spawn_background(stack.remote(), "remoted", &[DAEMON])?;
    start_sbd(stack, stack.remote(), REMOTE)
}

fn start_unused_remote(stack: &mut Stack) -> Result<(), String> {
    let (remote, program) = (stack.remote(), stack.remote_daemon()?);
    // a file over which the daemon can be mounted
    stack.add_script("pacemaker-remoted", "").map_err(|error| error.to_string())?;
    stack.power_off(remote);
    stack.restore_power(remote).map_err(|error| error.to_string())?;
    stack.replace_tool(remote, &program, DAEMON).map_err(|error| error.to_string())?;
    members(stack).into_iter().chain([remote]).try_for_each(|host| run_script(stack, host, SHARE_KEY))?;
    start_remote(stack)?;
    check_not_reset(stack)
}

fn add_remote_node(stack: &mut Stack) -> Result<(), String> {
    let server = remote_address(stack);
    configure(
        stack,
        &format!(
            "primitive {REMOTE} ocf:pacemaker:remote params server={server} op monitor interval=3s timeout=10s
primitive {RESOURCE} ocf:pacemaker:Dummy params state={STATE} op monitor interval=2s timeout=20s
location {RESOURCE}-far {RESOURCE} 100: {REMOTE}
"
        ),
    )?;
    await_resource_on_remote(stack)?;
    check_undisturbed(stack, &resource_start_stamp(stack)?)?;
    let status = stack.run_checked(stack.remote(), SHORT_TIMEOUT, &["crm_mon", "-1"])?;
    if status.contains("RemoteOnline: [ far ]") { Ok(()) } else { Err(format!("the remote node shows {status}")) }
}

fn restart_connection(stack: &mut Stack) -> Result<(), String> {
    let set_role = |role| crm_resource(stack, &["-r", REMOTE, "--meta", "-p", "target-role", "-v", role]);
    set_role("Stopped")?;
    await_status(stack, &[&format!("Node {REMOTE}: OFFLINE")])?;
    check_not_reset(stack)?;
    set_role("Started")?;
    await_resource_on_remote(stack)?;
    check_undisturbed(stack, &resource_start_stamp(stack)?)
}

/// Stops sbd after the daemon. Under systemd, its unit is a part of the daemon's.
fn restart_remote(stack: &mut Stack) -> Result<(), String> {
    let stop = "for name in pacemaker-remot sbd; do
  pkill -TERM --oldest -x $name
  while pgrep -r R,S,D -x $name; do sleep 0.1; done
done";
    run_script(stack, stack.remote(), stop)?;
    await_status(stack, &[&format!("Node {REMOTE}: OFFLINE")])?;
    start_remote(stack)?;
    crm_resource(stack, &["--resource", REMOTE, "--refresh"])?;
    await_resource_on_remote(stack)?;
    check_undisturbed(stack, &resource_start_stamp(stack)?)
}

/// Kills the first member's controller while it has the connection, and then moves the connection to each other member.
fn disturb_connection(stack: &mut Stack) -> Result<(), String> {
    let before = resource_start_stamp(stack)?;
    move_connection(stack, 0)?;
    kill_and_await_restart(stack, 0, "pacemaker-controld")?;
    check_undisturbed(stack, &before)?;
    members(stack).into_iter().skip(1).try_for_each(|host| move_connection(stack, host))?;
    check_undisturbed(stack, &before)
}

fn lose_owner(stack: &mut Stack) -> Result<(), String> {
    let (before, lost) = (resource_start_stamp(stack)?, locate_resource(stack, REMOTE)?);
    stack.power_off(lost);
    stack.wait_until(TIMEOUT, "the connection on another member", |stack| {
        locate_resource(stack, REMOTE).is_ok_and(|owner| owner != lost)
    })?;
    check_undisturbed(stack, &before)
}

fn cut_off_remote(stack: &mut Stack) -> Result<(), String> {
    move_connection(stack, 1)?;
    await_resource_on_remote(stack)?;
    stack.lan().split(&[stack.remote()]);
    stack.wait_until(TIMEOUT + 2 * SBD_TIMEOUT, "the resource on a member", |stack| {
        let has_resource = |host| stack.run_checked(host, SHORT_TIMEOUT, &["test", "-e", STATE]).is_ok();
        members(stack).into_iter().any(has_resource)
    })?;
    if is_remote_alive(stack) { Err(format!("{RESOURCE} runs twice")) } else { Ok(()) }
}
