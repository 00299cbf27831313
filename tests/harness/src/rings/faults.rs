//! Faults for a cluster, and the expected results.
//!
//! Exceptions and limits:
//! - A full disk, 20 % loss on one path, and a one-way cut without the relay are only tested on Systole. With a full disk, the daemon may exit.
//! - SIGSTOP is not tested with two upstream nodes over udpu: they never form a common ring again.
//! - Rings with upstream nodes need only recover after a one-way cut. Their links are cut only after 10 s, because upstream
//!   loses the token before that.
//! - Under loss, a witness on upstream's daemon can rarely fail T4. After a failed recovery, that daemon keeps its count of
//!   rotations, so it can end the next recovery without the missing messages, and deliver later ones.
//! - The loss of a disk's write cache is not simulated.

use super::witnessed::{View, WitnessedRing};
use core_types::{MILLIS, NodeId};
use nix::sys::signal::Signal;
use std::{
    thread,
    time::{Duration, Instant},
};
use testkit::network_conditions::{NetworkConditions, PathConditions};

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
    pub act: fn(&mut WitnessedRing) -> Result<(), String>,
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
    act: fn(&mut WitnessedRing) -> Result<(), String>,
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
fn all_hosts(ring: &WitnessedRing) -> Vec<usize> {
    (0..ring.cluster.size()).collect()
}

/// Returns the host that the fault happens to, which is always the last, and the others.
fn choose_host(ring: &WitnessedRing) -> (usize, Vec<usize>) {
    let last = ring.cluster.size() - 1;
    (last, (0..last).collect())
}

/// Makes every witness send `rate` messages per second of up to `largest` bytes. Waits until the first host receives
/// them.
fn start_traffic(ring: &mut WitnessedRing, (rate, largest): (u32, usize)) -> Result<(), String> {
    ring.set_traffic(rate, largest).map_err(to_text)?;
    await_deliveries(ring, 0)
}

/// Waits until a host's witness has received [`DELIVERIES_MIN`] more messages.
fn await_deliveries(ring: &mut WitnessedRing, host: usize) -> Result<(), String> {
    let before = ring.view(host).map_err(to_text)?.delivered;
    ring.await_views("messages are delivered", |ring| Ok(ring.view(host)?.delivered >= before + DELIVERIES_MIN))
}

/// Returns how many rings each host has seen. The numbers stay the same while the ring does.
fn count_rings(ring: &mut WitnessedRing) -> Result<Vec<usize>, String> {
    let views = all_hosts(ring).into_iter().map(|host| ring.view(host));
    Ok(views.collect::<std::io::Result<Vec<View>>>().map_err(to_text)?.iter().map(|view| view.rings).collect())
}

/// Fails if any host has seen a new ring since [`count_rings`] returned `before`.
fn check_same_rings(ring: &mut WitnessedRing, before: &[usize]) -> Result<(), String> {
    let after = count_rings(ring)?;
    if after == before {
        Ok(())
    } else {
        Err(format!("the ring changed: each host saw {before:?} rings, now {after:?}"))
    }
}

/// Sends messages without any fault. Every host must receive messages, and the ring must not change.
fn send_traffic(ring: &mut WitnessedRing) -> Result<(), String> {
    let before = count_rings(ring)?;
    start_traffic(ring, USUAL_TRAFFIC)?;
    for host in all_hosts(ring) {
        await_deliveries(ring, host)?;
    }
    check_same_rings(ring, &before)
}

/// Makes the last host's witness leave and join the group, then kills and replaces it. All hosts must agree on the
/// group after each join, and the other hosts must see no new ring.
fn replace_processes(ring: &mut WitnessedRing) -> Result<(), String> {
    let before = count_rings(ring)?;
    let (host, _) = choose_host(ring);
    start_traffic(ring, USUAL_TRAFFIC)?;
    ring.send_command(host, "leave").map_err(to_text)?;
    ring.await_views("it left", |ring| Ok(ring.view(host)?.me.is_none()))?;
    ring.send_command(host, "join").map_err(to_text)?;
    ring.await_agreement(&all_hosts(ring))?;
    await_deliveries(ring, host)?;
    ring.kill_witness(host);
    ring.start_witness(host).map_err(to_text)?;
    ring.await_agreement(&all_hosts(ring))?;
    let after = count_rings(ring)?;
    if after[..host] == before[..host] { Ok(()) } else { Err(format!("the ring changed: {before:?}, {after:?}")) }
}

/// Kills the last host's daemon with SIGKILL. The others must form a ring without it. After its restart, the host must
/// rejoin and receive messages.
fn kill_daemon(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, others) = choose_host(ring);
    start_traffic(ring, USUAL_TRAFFIC)?;
    ring.cluster.kill_corosync(host);
    ring.await_agreement(&others)?;
    ring.cluster.start_corosync(host)?;
    ring.await_agreement(&all_hosts(ring))?;
    await_deliveries(ring, host)
}

/// Stops the last host's daemon with SIGTERM. The others must form a ring and no longer expect its vote. After its
/// restart, the host must rejoin and receive messages.
fn stop_daemon(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, others) = choose_host(ring);
    start_traffic(ring, USUAL_TRAFFIC)?;
    ring.cluster.signal_corosync(host, Signal::SIGTERM)?;
    ring.await_views("its end", |ring| Ok(!ring.cluster.has_corosync(host)))?;
    ring.await_agreement(&others)?;
    require_success(ring, 0, &format!("corosync-quorumtool -s | grep -x 'Expected votes:   {}'", others.len()))?;
    ring.cluster.start_corosync(host)?;
    ring.await_agreement(&all_hosts(ring))?;
    await_deliveries(ring, host)
}

/// Pauses the last host's daemon with SIGSTOP until the others deliver messages in a ring without it. After SIGCONT,
/// the host must rejoin and receive messages.
fn pause_daemon(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, others) = choose_host(ring);
    start_traffic(ring, USUAL_TRAFFIC)?;
    ring.cluster.signal_corosync(host, Signal::SIGSTOP)?;
    ring.await_agreement(&others)?;
    await_deliveries(ring, 0)?;
    ring.cluster.signal_corosync(host, Signal::SIGCONT)?;
    ring.await_agreement(&all_hosts(ring))?;
    await_deliveries(ring, host)
}

/// Cuts the last host's power. The others must form a ring without it. After a restart with its disk, the host must
/// rejoin and receive messages.
fn lose_power(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, others) = choose_host(ring);
    start_traffic(ring, USUAL_TRAFFIC)?;
    ring.cluster.power_off(host);
    ring.kill_witness(host);
    ring.await_agreement(&others)?;
    ring.cluster.restore_power(host)?;
    ring.start_programs(host)?;
    ring.await_agreement(&all_hosts(ring))?;
    await_deliveries(ring, host)
}

/// Cuts the last host off from the others. Both partitions must form rings, and the lone host must still deliver
/// messages. After healing, they must merge.
fn split_network(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, others) = choose_host(ring);
    start_traffic(ring, USUAL_TRAFFIC)?;
    ring.cluster.lan().split(&[host]);
    ring.await_agreement(&others)?;
    ring.await_agreement(&[host])?;
    await_deliveries(ring, host)?;
    ring.cluster.lan().heal_all();
    ring.await_agreement(&all_hosts(ring))?;
    await_deliveries(ring, host)
}

/// Blocks packets from the last host to the first. If all hosts run Systole, a third one must relay, and the ring must
/// stay. Without a relay, the two must end up in separate, stable rings; the reference's rings keep changing. After healing,
/// all hosts must form one ring.
fn cut_one_way(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, _) = choose_host(ring);
    start_traffic(ring, LIGHT_TRAFFIC)?;
    let before = count_rings(ring)?;
    (0..ring.cluster.settings().links).for_each(|network| ring.cluster.lan().cut_direction(network, host, 0));
    if ring.runs_only_systole() && has_knet(ring) && ring.cluster.size() > 2 {
        await_fault(ring, &[host], "relayed.1")?;
        thread::sleep(STEADY);
        await_deliveries(ring, host)?;
        check_same_rings(ring, &before)?;
    } else if ring.runs_only_systole() {
        await_separate_rings(ring)?;
    } else {
        thread::sleep(3 * STEADY);
    }
    ring.cluster.lan().heal_all();
    ring.await_agreement(&all_hosts(ring))
}

/// Returns whether the ring runs on knet.
fn has_knet(ring: &WitnessedRing) -> bool {
    ring.cluster.settings().transport == "knet"
}

/// Waits until one of these hosts has a key that begins with `runtime.faults.KEY`.
fn await_fault(ring: &mut WitnessedRing, hosts: &[usize], key: &str) -> Result<(), String> {
    let line = format!("corosync-cmapctl runtime.faults.{key} | grep . || ! sleep 0.2");
    ring.await_views(&format!("the fault {key} in the map"), |ring| {
        Ok(hosts.iter().any(|host| require_success(ring, *host, &line).is_ok()))
    })
}

/// Switches the relay off, and breaks the path between the last host and the first. The others must report a backoff. After
/// healing, all hosts must form one ring.
fn break_path_without_relay(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, _) = choose_host(ring);
    let set_relay = |ring: &WitnessedRing, mode| {
        let line = format!("corosync-cmapctl -s totem.knet_relay str {mode}");
        all_hosts(ring).into_iter().try_for_each(|host| require_success(ring, host, &line))
    };
    set_relay(ring, "no")?;
    start_traffic(ring, LIGHT_TRAFFIC)?;
    (0..ring.cluster.settings().links).for_each(|network| ring.cluster.lan().cut_direction(network, host, 0));
    await_fault(ring, &all_hosts(ring), "backoff")?;
    ring.cluster.lan().heal_all();
    set_relay(ring, "auto")?;
    ring.await_agreement(&all_hosts(ring))
}

/// Loses a fifth of the packets from the first host to the last on the first link. That must be reported, and the ring must stay.
fn report_lossy_link(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, _) = choose_host(ring);
    start_traffic(ring, LIGHT_TRAFFIC)?;
    let before = count_rings(ring)?;
    ring.cluster.lan().set_path(0, 0, host, PathConditions { loss: 200, ..PathConditions::OPEN });
    await_fault(ring, &[host], "lossy.1.0")?;
    await_deliveries(ring, host)?;
    ring.cluster.lan().heal_all();
    check_same_rings(ring, &before)
}

/// Waits until the first and the last host are in different rings, and no new rings form.
fn await_separate_rings(ring: &mut WitnessedRing) -> Result<(), String> {
    let last = ring.cluster.size() - 1;
    let mut steady = (count_rings(ring)?, Instant::now());
    ring.await_views("the first and the last host in rings of their own, which stay", |ring| {
        let now = count_rings(ring).map_err(std::io::Error::other)?;
        if now != steady.0 {
            steady = (now, Instant::now());
        }
        let with = |view: View, node: usize| view.ring.is_some_and(|ring| ring.1.contains(&NodeId(node as u32 + 1)));
        let apart = !with(ring.view(0)?, last) && !with(ring.view(last)?, 0);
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
fn cut_links(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, _) = choose_host(ring);
    if !ring.runs_only_systole() {
        thread::sleep(LINK_BACKOFF);
    }
    start_traffic(ring, USUAL_TRAFFIC)?;
    let before = count_rings(ring)?;
    for network in [1, 0] {
        ring.cluster.lan().cut(network, host);
        thread::sleep(STEADY);
        await_deliveries(ring, host)?;
        ring.cluster.lan().heal(network, host);
        thread::sleep(STEADY);
    }
    check_same_rings(ring, &before)
}

/// Loses 30 % of all packets for six seconds. Links and rings may break, in the reference as in Systole. Afterwards,
/// all hosts must form one ring and receive messages.
fn lose_frames(ring: &mut WitnessedRing) -> Result<(), String> {
    start_traffic(ring, LIGHT_TRAFFIC)?;
    set_conditions(ring, NetworkConditions { loss: 300, ..NetworkConditions::default() });
    thread::sleep(2 * STEADY);
    ring.cluster.lan().heal_all();
    ring.await_agreement(&all_hosts(ring))?;
    all_hosts(ring).into_iter().try_for_each(|host| await_deliveries(ring, host))
}

/// Starts light traffic, then delays, reorders and duplicates packets on all networks for a while. Fails if a host
/// stops receiving messages or the ring changes. Heals the networks only if every host has received messages. Leaves
/// the traffic running.
fn delay_frames(ring: &mut WitnessedRing) -> Result<(), String> {
    start_traffic(ring, LIGHT_TRAFFIC)?;
    let before = count_rings(ring)?;
    let bad = NetworkConditions {
        delay: 10 * MILLIS,
        jitter: 20 * MILLIS,
        held: 50,
        late: 40 * MILLIS,
        copies: 50,
        ..NetworkConditions::default()
    };
    set_conditions(ring, bad);
    thread::sleep(STEADY);
    for host in all_hosts(ring) {
        await_deliveries(ring, host)?;
    }
    ring.cluster.lan().heal_all();
    check_same_rings(ring, &before)
}

/// Applies loss, delay and copies to all of the cluster's networks.
fn set_conditions(ring: &WitnessedRing, conditions: NetworkConditions) {
    (0..ring.cluster.settings().links).for_each(|network| ring.cluster.lan().set_conditions(network, conditions));
}

/// Runs a shell command on a host, for at most 20 seconds. Fails with its output unless it succeeds.
pub(super) fn require_success(ring: &WitnessedRing, host: usize, line: &str) -> Result<(), String> {
    ring.cluster.run_checked(host, 20, &["sh", "-c", line]).map(drop)
}

/// Fills /dev/shm. Connected clients must stay connected. New ones are refused, and served when there is room again.
fn fill_shm(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, _) = choose_host(ring);
    let before = count_rings(ring)?;
    start_traffic(ring, USUAL_TRAFFIC)?;
    require_success(
        ring,
        host,
        "used=$(df -k --output=used /dev/shm | tail -1); mount -o remount,size=$((used + 64))k /dev/shm",
    )?;
    require_success(ring, host, "cat /dev/zero > /dev/shm/filler 2>/dev/null; test -s /dev/shm/filler")?;
    await_deliveries(ring, host)?;
    if ring.cluster.run(host, 20, &["corosync-cpgtool"]).map_err(to_text)?.success() {
        return Err("a client was served without shared memory".to_owned());
    }
    await_deliveries(ring, host)?;
    require_success(ring, host, "rm /dev/shm/filler; mount -o remount,size=1g /dev/shm")?;
    require_success(ring, host, "corosync-cpgtool")?;
    check_same_rings(ring, &before)
}

/// Fills the last host's state directory and forces a new ring, whose id it cannot store. Its daemon may end or
/// continue, but the ring id file must keep its 8 bytes. With room again, all hosts must form one ring.
fn fill_disk(ring: &mut WitnessedRing) -> Result<(), String> {
    let (host, _) = choose_host(ring);
    start_traffic(ring, LIGHT_TRAFFIC)?;
    require_success(ring, host, FILL_DISK)?;
    // The others must form a new ring.
    ring.cluster.kill_corosync(0);
    ring.await_views("the others notice", |ring| {
        let gone = |view: View| view.ring.is_some_and(|ring| !ring.1.contains(&NodeId(1)));
        Ok(!ring.cluster.has_corosync(host) || gone(ring.view(host)?))
    })?;
    require_success(ring, host, "test \"$(stat -c %s /var/lib/corosync/ringid_*)\" = 8")?;
    require_success(ring, host, "rm /var/lib/corosync/filler")?;
    if !ring.cluster.has_corosync(host) {
        ring.cluster.start_corosync(host)?;
    }
    ring.cluster.start_corosync(0)?;
    ring.await_agreement(&all_hosts(ring))?;
    require_success(ring, host, RESTORE_DISK)
}

/// Replaces the state directory's disk by a small one with the same content, and fills it.
const FILL_DISK: &str = include_str!("scripts/faults-fill-disk.sh");

/// Reverts [`FILL_DISK`] and keeps what was stored since.
const RESTORE_DISK: &str = "cp -a /var/lib/corosync/. /run/kept && umount -l /var/lib/corosync &&
    cp -a /run/kept/. /var/lib/corosync && rm -r /run/kept";
