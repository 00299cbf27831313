//! Faults for a cluster, and the expected results.

use super::ring::{Cluster, View};
use crate::{
    lan::Disk,
    network_conditions::{NetworkConditions, PathConditions},
};
use core_types::MILLIS;
use nix::sys::signal::Signal;
use std::{
    ffi::OsStr,
    thread,
    time::{Duration, Instant},
};

/// A fault with all its steps and the checks of their results. The cluster is complete before and after it, and its members
/// send messages all the time.
#[derive(Debug, Clone, Copy)]
pub struct Fault {
    /// The name in reports.
    pub name: &'static str,
    /// Minimum number of hosts.
    pub hosts: usize,
    /// Minimum number of links.
    pub links: usize,
    /// Which hosts must run Systole, because the reference's behaviour is not tested.
    pub needs: Needs,
    /// Causes the fault and checks the results.
    pub act: fn(&mut Cluster) -> Result<(), String>,
}

/// The hosts that must run Systole for a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Needs {
    /// None.
    Any,
    /// The last one.
    Last,
    /// All of them, with knet.
    AllWithKnet,
}

/// All faults.
pub const ALL: [Fault; 15] = [
    new_fault("traffic, 1 byte to 1 MiB", 1, 1, send_traffic),
    new_fault("processes leave, join and are killed", 1, 1, replace_processes),
    new_fault("kill -9 of a daemon", 2, 1, kill_daemon),
    new_fault("a daemon is stopped in order", 3, 1, stop_daemon),
    new_fault("SIGSTOP past the token's time", 2, 1, pause_daemon),
    new_fault("power loss", 2, 1, lose_power),
    new_fault("cut and healed", 2, 1, split_network),
    new_fault("one-way cut", 2, 1, cut_one_way),
    Fault { needs: Needs::AllWithKnet, ..new_fault("a broken path without the relay", 3, 1, break_path_without_relay) },
    Fault { needs: Needs::AllWithKnet, ..new_fault("a lossy link is reported", 2, 1, report_lossy_link) },
    new_fault("one of two links cut and healed, then the other", 2, 2, cut_links),
    new_fault("30 % loss", 2, 1, lose_frames),
    new_fault("delay, jitter, reorder, duplicates", 2, 1, delay_frames),
    new_fault("/dev/shm full", 1, 1, fill_shm),
    Fault { name: "disk full", hosts: 2, links: 1, needs: Needs::Last, act: fill_disk },
];

/// Returns a fault that needs at least `hosts` hosts and `links` links, and applies to any build.
const fn new_fault(
    name: &'static str,
    hosts: usize,
    links: usize,
    act: fn(&mut Cluster) -> Result<(), String>,
) -> Fault {
    Fault { name, hosts, links, needs: Needs::Any, act }
}

/// Messages per second from each member, and their maximum length in bytes.
const USUAL_TRAFFIC: (u32, usize) = (50, 1 << 20);
/// Fewer and shorter messages, in the same units.
const LIGHT_TRAFFIC: (u32, usize) = (30, 5000);

/// Number of deliveries that show that traffic continues.
const DELIVERIES_MIN: usize = 100;

pub(super) fn to_text(error: std::io::Error) -> String {
    error.to_string()
}

/// Returns the indexes of all hosts, with or without power.
fn all_hosts(cluster: &Cluster) -> Vec<usize> {
    (0..cluster.size()).collect()
}

/// Returns the host that the fault happens to, which is always the last, and the others.
fn choose_host(cluster: &Cluster) -> (usize, Vec<usize>) {
    let last = cluster.size() - 1;
    (last, (0..last).collect())
}

/// Makes every witness send `rate` messages per second of up to `largest` bytes. Waits until the first host receives
/// them.
fn start_traffic(cluster: &mut Cluster, (rate, largest): (u32, usize)) -> Result<(), String> {
    cluster.set_traffic(rate, largest).map_err(to_text)?;
    await_deliveries(cluster, 0)
}

/// Waits until a host's witness has received [`DELIVERIES_MIN`] more messages.
fn await_deliveries(cluster: &mut Cluster, host: usize) -> Result<(), String> {
    let before = cluster.view(host).map_err(to_text)?.delivered;
    cluster.wait_until("messages are delivered", |cluster| Ok(cluster.view(host)?.delivered >= before + DELIVERIES_MIN))
}

/// Returns how many rings each host has seen. The numbers stay the same while the ring does.
fn count_rings(cluster: &mut Cluster) -> Result<Vec<usize>, String> {
    let views = all_hosts(cluster).into_iter().map(|host| cluster.view(host));
    Ok(views.collect::<std::io::Result<Vec<View>>>().map_err(to_text)?.iter().map(|view| view.rings).collect())
}

/// Fails if any host has seen a new ring since [`count_rings`] returned `before`.
fn check_same_rings(cluster: &mut Cluster, before: &[usize]) -> Result<(), String> {
    let after = count_rings(cluster)?;
    if after == before {
        Ok(())
    } else {
        Err(format!("the ring changed: each host saw {before:?} rings, now {after:?}"))
    }
}

/// Sends messages without any fault. Every host must receive messages, and the ring must not change.
fn send_traffic(cluster: &mut Cluster) -> Result<(), String> {
    let before = count_rings(cluster)?;
    start_traffic(cluster, USUAL_TRAFFIC)?;
    for host in all_hosts(cluster) {
        await_deliveries(cluster, host)?;
    }
    check_same_rings(cluster, &before)
}

/// Makes the last host's witness leave and join the group, then kills and replaces it. All hosts must agree on the
/// group after each join, and the other hosts must see no new ring.
fn replace_processes(cluster: &mut Cluster) -> Result<(), String> {
    let before = count_rings(cluster)?;
    let (host, _) = choose_host(cluster);
    start_traffic(cluster, USUAL_TRAFFIC)?;
    cluster.send_command(host, "leave").map_err(to_text)?;
    cluster.wait_until("it left", |cluster| Ok(cluster.view(host)?.me.is_none()))?;
    cluster.send_command(host, "join").map_err(to_text)?;
    cluster.await_agreement(&all_hosts(cluster))?;
    await_deliveries(cluster, host)?;
    cluster.kill_witness(host);
    cluster.start_witness(host).map_err(to_text)?;
    cluster.await_agreement(&all_hosts(cluster))?;
    let after = count_rings(cluster)?;
    if after[..host] == before[..host] { Ok(()) } else { Err(format!("the ring changed: {before:?}, {after:?}")) }
}

/// Kills the last host's daemon with SIGKILL. The others must form a ring without it. After its restart, the host must
/// rejoin and receive messages.
fn kill_daemon(cluster: &mut Cluster) -> Result<(), String> {
    let (host, others) = choose_host(cluster);
    start_traffic(cluster, USUAL_TRAFFIC)?;
    cluster.kill_daemon(host);
    cluster.await_agreement(&others)?;
    cluster.start_daemon(host).map_err(to_text)?;
    cluster.await_agreement(&all_hosts(cluster))?;
    await_deliveries(cluster, host)
}

/// Stops the last host's daemon with SIGTERM. The others must form a ring and no longer expect its vote. After its
/// restart, the host must rejoin and receive messages.
fn stop_daemon(cluster: &mut Cluster) -> Result<(), String> {
    let (host, others) = choose_host(cluster);
    start_traffic(cluster, USUAL_TRAFFIC)?;
    cluster.daemon(host).and_then(|daemon| daemon.signal(Signal::SIGTERM)).map_err(to_text)?;
    cluster.wait_until("its end", |cluster| Ok(!cluster.daemon(host)?.is_alive()))?;
    cluster.await_agreement(&others)?;
    require_success(cluster, 0, &format!("corosync-quorumtool -s | grep -x 'Expected votes:   {}'", others.len()))?;
    cluster.start_daemon(host).map_err(to_text)?;
    cluster.await_agreement(&all_hosts(cluster))?;
    await_deliveries(cluster, host)
}

/// Pauses the last host's daemon with SIGSTOP until the others deliver messages in a ring without it. After SIGCONT,
/// the host must rejoin and receive messages.
fn pause_daemon(cluster: &mut Cluster) -> Result<(), String> {
    let (host, others) = choose_host(cluster);
    start_traffic(cluster, USUAL_TRAFFIC)?;
    cluster.daemon(host).and_then(|daemon| daemon.signal(Signal::SIGSTOP)).map_err(to_text)?;
    cluster.await_agreement(&others)?;
    await_deliveries(cluster, 0)?;
    cluster.daemon(host).and_then(|daemon| daemon.signal(Signal::SIGCONT)).map_err(to_text)?;
    cluster.await_agreement(&all_hosts(cluster))?;
    await_deliveries(cluster, host)
}

/// Cuts the last host's power. The others must form a ring without it. After a restart with its disk, the host must
/// rejoin and receive messages.
fn lose_power(cluster: &mut Cluster) -> Result<(), String> {
    let (host, others) = choose_host(cluster);
    start_traffic(cluster, USUAL_TRAFFIC)?;
    cluster.power_off(host);
    cluster.await_agreement(&others)?;
    cluster.power_on(host, Disk::Kept).map_err(to_text)?;
    cluster.await_agreement(&all_hosts(cluster))?;
    await_deliveries(cluster, host)
}

/// Cuts the last host off from the others. Both partitions must form rings, and the lone host must still deliver
/// messages. After healing, they must merge.
fn split_network(cluster: &mut Cluster) -> Result<(), String> {
    let (host, others) = choose_host(cluster);
    start_traffic(cluster, USUAL_TRAFFIC)?;
    cluster.lan.split(&[host]);
    cluster.await_agreement(&others)?;
    cluster.await_agreement(&[host])?;
    await_deliveries(cluster, host)?;
    cluster.lan.heal_all();
    cluster.await_agreement(&all_hosts(cluster))?;
    await_deliveries(cluster, host)
}

/// Blocks packets from the last host to the first. If all hosts run Systole, a third one must relay, and the ring must
/// stay. Without a relay, the two must end up in separate, stable rings; the reference's rings keep changing. After healing,
/// all hosts must form one ring.
fn cut_one_way(cluster: &mut Cluster) -> Result<(), String> {
    let (host, _) = choose_host(cluster);
    start_traffic(cluster, LIGHT_TRAFFIC)?;
    let before = count_rings(cluster)?;
    (0..cluster.lan.networks()).for_each(|network| cluster.lan.cut_direction(network, host, 0));
    if cluster.runs_only_systole() && has_knet(cluster) && cluster.size() > 2 {
        await_fault(cluster, &[host], "relayed.1")?;
        thread::sleep(STEADY);
        await_deliveries(cluster, host)?;
        check_same_rings(cluster, &before)?;
    } else if cluster.runs_only_systole() {
        await_separate_rings(cluster)?;
    } else {
        thread::sleep(3 * STEADY);
    }
    cluster.lan.heal_all();
    cluster.await_agreement(&all_hosts(cluster))
}

/// Returns whether the ring runs on knet.
fn has_knet(cluster: &Cluster) -> bool {
    cluster.settings().transport == "knet"
}

/// Waits until one of these hosts has a key that begins with `runtime.faults.KEY`.
fn await_fault(cluster: &mut Cluster, hosts: &[usize], key: &str) -> Result<(), String> {
    let line = format!("corosync-cmapctl runtime.faults.{key} | grep . || ! sleep 0.2");
    cluster.wait_until(&format!("the fault {key} in the map"), |cluster| {
        let results: Result<Vec<_>, _> = hosts.iter().map(|host| run_shell(cluster, *host, &line)).collect();
        Ok(results.map_err(std::io::Error::other)?.iter().any(|(has_key, _)| *has_key))
    })
}

/// Switches the relay off, and breaks the path between the last host and the first. The others must report a backoff. After
/// healing, all hosts must form one ring.
fn break_path_without_relay(cluster: &mut Cluster) -> Result<(), String> {
    let (host, _) = choose_host(cluster);
    let set_relay = |cluster: &Cluster, mode| {
        let line = format!("corosync-cmapctl -s totem.knet_relay str {mode}");
        all_hosts(cluster).into_iter().try_for_each(|host| require_success(cluster, host, &line))
    };
    set_relay(cluster, "no")?;
    start_traffic(cluster, LIGHT_TRAFFIC)?;
    (0..cluster.lan.networks()).for_each(|network| cluster.lan.cut_direction(network, host, 0));
    await_fault(cluster, &all_hosts(cluster), "backoff")?;
    cluster.lan.heal_all();
    set_relay(cluster, "auto")?;
    cluster.await_agreement(&all_hosts(cluster))
}

/// Loses a fifth of the packets from the first host to the last on the first link. That must be reported, and the ring must stay.
fn report_lossy_link(cluster: &mut Cluster) -> Result<(), String> {
    let (host, _) = choose_host(cluster);
    start_traffic(cluster, LIGHT_TRAFFIC)?;
    let before = count_rings(cluster)?;
    cluster.lan.set_path(0, 0, host, PathConditions { loss: 200, ..PathConditions::OPEN });
    await_fault(cluster, &[host], "lossy.1.0")?;
    await_deliveries(cluster, host)?;
    cluster.lan.heal_all();
    check_same_rings(cluster, &before)
}

/// Waits until the first and the last host are in different rings, and no new rings form.
fn await_separate_rings(cluster: &mut Cluster) -> Result<(), String> {
    let last = cluster.size() - 1;
    let mut steady = (count_rings(cluster)?, Instant::now());
    cluster.wait_until("the first and the last host in rings of their own, which stay", |cluster| {
        let now = count_rings(cluster).map_err(std::io::Error::other)?;
        if now != steady.0 {
            steady = (now, Instant::now());
        }
        let with = |view: View, node: usize| view.ring.is_some_and(|ring| ring.1.contains(&(node as u32 + 1)));
        let apart = !with(cluster.view(0)?, last) && !with(cluster.view(last)?, 0);
        Ok(apart && steady.1.elapsed() > STEADY)
    })
}

/// Minimum duration of a settled membership, and duration of faults that must go unnoticed.
const STEADY: Duration = Duration::from_secs(3);

/// Time for which libknet waits up to ten times longer for answers on a new link. If it fails then, the reference loses the
/// token.
const LINK_BACKOFF: Duration = Duration::from_secs(10);

/// Cuts and heals the last host's second link, then its first. The host must receive messages during each cut, and the
/// ring must not change.
fn cut_links(cluster: &mut Cluster) -> Result<(), String> {
    let (host, _) = choose_host(cluster);
    if !cluster.runs_only_systole() {
        thread::sleep(LINK_BACKOFF);
    }
    start_traffic(cluster, USUAL_TRAFFIC)?;
    let before = count_rings(cluster)?;
    for network in [1, 0] {
        cluster.lan.cut(network, host);
        thread::sleep(STEADY);
        await_deliveries(cluster, host)?;
        cluster.lan.heal(network, host);
        thread::sleep(STEADY);
    }
    check_same_rings(cluster, &before)
}

/// Loses 30 % of all packets for six seconds. Links and rings may break, in the reference as in Systole. Afterwards,
/// all hosts must form one ring and receive messages.
fn lose_frames(cluster: &mut Cluster) -> Result<(), String> {
    start_traffic(cluster, LIGHT_TRAFFIC)?;
    set_conditions(cluster, NetworkConditions { loss: 300, ..NetworkConditions::default() });
    thread::sleep(2 * STEADY);
    cluster.lan.heal_all();
    cluster.await_agreement(&all_hosts(cluster))?;
    all_hosts(cluster).into_iter().try_for_each(|host| await_deliveries(cluster, host))
}

/// Starts light traffic, then delays, reorders and duplicates packets on all networks for a while. Fails if a host
/// stops receiving messages or the ring changes. Heals the networks only if every host has received messages. Leaves
/// the traffic running.
fn delay_frames(cluster: &mut Cluster) -> Result<(), String> {
    start_traffic(cluster, LIGHT_TRAFFIC)?;
    let before = count_rings(cluster)?;
    let bad = NetworkConditions {
        delay: 10 * MILLIS,
        jitter: 20 * MILLIS,
        held: 50,
        late: 40 * MILLIS,
        copies: 50,
        ..NetworkConditions::default()
    };
    set_conditions(cluster, bad);
    thread::sleep(STEADY);
    for host in all_hosts(cluster) {
        await_deliveries(cluster, host)?;
    }
    cluster.lan.heal_all();
    check_same_rings(cluster, &before)
}

/// Applies loss, delay and copies to all of the cluster's networks.
fn set_conditions(cluster: &Cluster, conditions: NetworkConditions) {
    (0..cluster.lan.networks()).for_each(|network| cluster.lan.set_conditions(network, conditions));
}

/// Runs a shell command on a host, for at most 20 seconds. Returns whether it succeeded, and its stdout followed by its
/// stderr.
fn run_shell(cluster: &Cluster, host: usize, line: &str) -> Result<(bool, String), String> {
    let outcome = cluster.lan.host(host).and_then(|host| host.run(None, 20, &["sh", "-c", line].map(OsStr::new)));
    let outcome = outcome.map_err(to_text)?;
    Ok((outcome.success(), outcome.stdout + &outcome.stderr))
}

/// Runs a shell command on a host. Fails with its output unless it succeeds.
pub(super) fn require_success(cluster: &Cluster, host: usize, line: &str) -> Result<(), String> {
    let (success, output) = run_shell(cluster, host, line)?;
    if success { Ok(()) } else { Err(format!("`{line}` failed: {output}")) }
}

/// Fills /dev/shm. Connected clients must stay connected. New ones are refused, and served when there is room again.
fn fill_shm(cluster: &mut Cluster) -> Result<(), String> {
    let (host, _) = choose_host(cluster);
    let before = count_rings(cluster)?;
    start_traffic(cluster, USUAL_TRAFFIC)?;
    require_success(
        cluster,
        host,
        "used=$(df -k --output=used /dev/shm | tail -1); mount -o remount,size=$((used + 64))k /dev/shm",
    )?;
    require_success(cluster, host, "cat /dev/zero > /dev/shm/filler 2>/dev/null; test -s /dev/shm/filler")?;
    await_deliveries(cluster, host)?;
    if run_shell(cluster, host, "corosync-cpgtool")?.0 {
        return Err("a client was served without shared memory".to_owned());
    }
    await_deliveries(cluster, host)?;
    require_success(cluster, host, "rm /dev/shm/filler; mount -o remount,size=1g /dev/shm")?;
    require_success(cluster, host, "corosync-cpgtool")?;
    check_same_rings(cluster, &before)
}

/// Fills the last host's state directory and forces a new ring, whose id it cannot store. Its daemon may end or
/// continue, but the ring id file must keep its 8 bytes. With room again, all hosts must form one ring.
fn fill_disk(cluster: &mut Cluster) -> Result<(), String> {
    let (host, _) = choose_host(cluster);
    start_traffic(cluster, LIGHT_TRAFFIC)?;
    require_success(cluster, host, FILL_DISK)?;
    // The others must form a new ring.
    cluster.kill_daemon(0);
    cluster.wait_until("the others notice", |cluster| {
        let gone = |view: View| view.ring.is_some_and(|ring| !ring.1.contains(&1));
        Ok(!cluster.daemon(host)?.is_alive() || gone(cluster.view(host)?))
    })?;
    require_success(cluster, host, "test \"$(stat -c %s /var/lib/corosync/ringid_*)\" = 8")?;
    require_success(cluster, host, "rm /var/lib/corosync/filler")?;
    if !cluster.daemon(host).map_err(to_text)?.is_alive() {
        cluster.start_daemon(host).map_err(to_text)?;
    }
    cluster.start_daemon(0).map_err(to_text)?;
    cluster.await_agreement(&all_hosts(cluster))?;
    require_success(cluster, host, RESTORE_DISK)
}

/// Replaces the state directory's disk by a small one with the same content, and fills it.
const FILL_DISK: &str = include_str!("scripts/faults-fill-disk.sh");

/// Reverts [`FILL_DISK`] and keeps what was stored since.
const RESTORE_DISK: &str = "cp -a /var/lib/corosync/. /run/kept && umount -l /var/lib/corosync &&
    cp -a /run/kept/. /var/lib/corosync && rm -r /run/kept";
