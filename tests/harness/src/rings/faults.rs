//! The faults of real rings, and the results that `make rings` expects.
//!
//! Exceptions and limits:
//! - A full disk, 20 % loss on one path, and a one-way cut without the relay are only tested on Systole. With a full disk, the daemon may exit.
//! - SIGSTOP is not tested with two upstream nodes over udpu: they never form a common ring again.
//! - Rings with upstream nodes need only recover after a one-way cut. Their links are cut only after 10 s, because upstream
//!   loses the token before that.
//! - Under loss, a witness on upstream's daemon can rarely fail T4. After a failed recovery, that daemon keeps its count of
//!   rotations, so it can end the next recovery without the missing messages, and deliver later ones.
//! - The loss of a disk's write cache is not simulated.

use super::{
    sick,
    witnessed::{View, WitnessedRing, all_hosts, require_success, to_text},
};
use core_types::{MILLIS, NodeId};
use corosync_sim::sickness::Sickness;
use nix::sys::signal::Signal;
use std::{
    thread,
    time::{Duration, Instant},
};
use testkit::{
    cluster::{DEBIAN, Member, OUR_COROSYNC, conf::NetworkSettings},
    network_conditions::{NetworkConditions, PathConditions},
};

/// A fault. The ring is complete before and after it, and its members send messages all the time.
#[derive(Debug, Clone, Copy)]
pub struct Fault {
    /// Its word in the name of a test.
    pub word: &'static str,
    /// What happens.
    pub kind: Kind,
}

/// What happens in a fault.
#[derive(Debug, Clone, Copy)]
pub enum Kind {
    /// The network of the first nodes is degraded for a while.
    Degraded(Sickness),
    /// The last node is away for a while.
    Absent(Absence),
    /// Its daemon crashes while the disks of all other nodes are slow. Their daemons must have preloaded `slow-disk.c`.
    SlowDisk,
    /// Reloads raise `token` tenfold, and lower it again.
    Reload,
    /// A function causes the fault and checks the results.
    Scripted(fn(&mut WitnessedRing) -> Result<(), String>),
}

/// All faults.
pub const ALL: [Fault; 27] = [
    Fault::new("traffic", Kind::Scripted(send_traffic)),
    Fault::new("processes", Kind::Scripted(replace_processes)),
    Fault::new("crash", Kind::Absent(Absence::Crash)),
    Fault::new("stop", Kind::Absent(Absence::Stop)),
    Fault::new("freeze", Kind::Absent(Absence::Freeze)),
    Fault::new("power-off", Kind::Absent(Absence::PowerOff)),
    Fault::new("split", Kind::Absent(Absence::Split)),
    Fault::new("cut-path", Kind::Scripted(cut_one_way)),
    Fault::new("no-relay", Kind::Scripted(break_path_without_relay)),
    Fault::new("lossy-link", Kind::Scripted(report_lossy_link)),
    Fault::new("each-link", Kind::Scripted(cut_links)),
    Fault::new("heavy-loss", Kind::Scripted(lose_frames)),
    Fault::new("reorder", Kind::Scripted(delay_frames)),
    Fault::new("full-shm", Kind::Scripted(fill_shm)),
    Fault::new("full-disk", Kind::Scripted(fill_disk)),
    Fault::new("cable", Kind::Degraded(Sickness::PulledCable)),
    Fault::new("flap", Kind::Degraded(Sickness::FlappingPort)),
    Fault::new("deaf", Kind::Degraded(Sickness::Deaf)),
    Fault::new("mute", Kind::Degraded(Sickness::Mute)),
    Fault::new("path", Kind::Degraded(Sickness::BrokenPath)),
    Fault::new("bond", Kind::Degraded(Sickness::HalfDeadBond)),
    Fault::new("two-from-two", Kind::Degraded(Sickness::TwoFromTwo)),
    Fault::new("loss", Kind::Degraded(Sickness::Loss)),
    Fault::new("mtu", Kind::Degraded(Sickness::BlackHole)),
    Fault::new("queue", Kind::Degraded(Sickness::FullQueue)),
    Fault::new("slow-disk", Kind::SlowDisk),
    Fault::new("reload", Kind::Reload),
];

impl Fault {
    const fn new(word: &'static str, kind: Kind) -> Fault {
        Fault { word, kind }
    }

    /// Returns what a ring lacks for [`Fault::check`], if anything.
    pub(super) fn find_obstacle(&self, members: &[Member], network: NetworkSettings) -> Option<&'static str> {
        let is_our_knet = network.transport == "knet" && members.iter().all(|member| *member == OUR_COROSYNC);
        match self.word {
            "slow-disk" | "reload" => Some("`make parity`"),
            "stop" | "no-relay" if members.len() < 3 => Some("three nodes"),
            "no-relay" | "lossy-link" if !is_our_knet => Some("knet, and Systole on all nodes"),
            "each-link" if network.links < 2 => Some("two links"),
            "full-disk" if !members.ends_with(&[OUR_COROSYNC]) => Some("Systole on the last node"),
            "freeze" if members == [DEBIAN; 2] && network.transport == "udpu" => Some("knet, Systole or three nodes"),
            _ => None,
        }
    }

    /// Returns whether the word `all` includes this fault in a ring. It leaves out degraded networks, which take a minute each.
    pub(super) fn is_usual_in(&self, members: &[Member], network: NetworkSettings) -> bool {
        !matches!(self.kind, Kind::Degraded(_)) && self.find_obstacle(members, network).is_none()
    }

    /// Causes the fault, repairs it, and checks how the ring reacts.
    pub(super) fn check(&self, ring: &mut WitnessedRing) -> Result<(), String> {
        match self.kind {
            Kind::Degraded(sickness) => {
                sick::degrade(ring, sickness)?;
                ring.await_agreement(&all_hosts(ring))
            }
            Kind::Absent(absence) => check_absence(ring, absence),
            Kind::Scripted(script) => script(ring),
            Kind::SlowDisk | Kind::Reload => Err("only `make parity` has this fault".to_owned()),
        }
    }
}

/// Why a node is away.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Absence {
    /// Its daemon gets SIGKILL.
    Crash,
    /// Its daemon gets SIGTERM.
    Stop,
    /// Its daemon gets SIGSTOP.
    Freeze,
    /// It loses its power, and keeps its disk.
    PowerOff,
    /// It is cut off from the others.
    Split,
}

impl Absence {
    /// Takes a host away. Does not wait for the others to notice.
    pub(super) fn begin(self, ring: &mut WitnessedRing, host: usize) -> Result<(), String> {
        match self {
            Absence::Crash => ring.cluster.kill_corosync(host),
            Absence::Stop => ring.cluster.signal_corosync(host, Signal::SIGTERM)?,
            Absence::Freeze => ring.cluster.signal_corosync(host, Signal::SIGSTOP)?,
            Absence::PowerOff => {
                ring.cluster.power_off(host);
                ring.kill_witness(host);
            }
            Absence::Split => ring.cluster.lan().split(&[host]),
        }
        Ok(())
    }

    /// Brings the host back. Does not wait for the ring.
    pub(super) fn end(self, ring: &mut WitnessedRing, host: usize) -> Result<(), String> {
        match self {
            Absence::Crash | Absence::Stop => ring.cluster.start_corosync(host)?,
            Absence::Freeze => ring.cluster.signal_corosync(host, Signal::SIGCONT)?,
            Absence::PowerOff => {
                ring.cluster.restore_power(host)?;
                ring.start_programs(host)?;
            }
            Absence::Split => ring.cluster.lan().heal_all(),
        }
        Ok(())
    }
}

/// Messages per second from each member, and their maximum length in bytes.
const USUAL_TRAFFIC: (u32, usize) = (50, 1 << 20);
/// Fewer and shorter messages, in the same units.
const LIGHT_TRAFFIC: (u32, usize) = (30, 5000);

/// Number of deliveries that show that traffic continues.
const DELIVERIES_MIN: usize = 100;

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

/// Takes the last host away. The others must form a ring without it. Afterwards, it must rejoin and receive messages.
fn check_absence(ring: &mut WitnessedRing, absence: Absence) -> Result<(), String> {
    let (host, others) = choose_host(ring);
    start_traffic(ring, USUAL_TRAFFIC)?;
    absence.begin(ring, host)?;
    ring.await_agreement(&others)?;

    match absence {
        Absence::Stop => {
            ring.await_views("its end", |ring| Ok(!ring.cluster.has_corosync(host)))?;
            require_success(
                ring,
                0,
                &format!("corosync-quorumtool -s | grep -x 'Expected votes:   {}'", others.len()),
            )?;
        }
        Absence::Freeze => await_deliveries(ring, 0)?,
        Absence::Split => {
            ring.await_agreement(&[host])?;
            await_deliveries(ring, host)?;
        }
        Absence::Crash | Absence::PowerOff => {}
    }

    absence.end(ring, host)?;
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
