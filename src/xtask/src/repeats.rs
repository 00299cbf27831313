//! `make repeats`: repeats a fault many times on real clusters, and counts or times what happens.

use crate::{
    Result,
    demo::failover::{ADDRESS, await_ping_reply},
    hosts, layout, packages,
    stage::{self, Stage},
};
use clap::{Args, ValueEnum};
use std::{
    thread,
    time::{Duration, Instant, SystemTime},
};
use testkit::{
    cluster::{Cluster, Members, Program, conf::NetworkSettings, describe, power::AGENT},
    lan::{self, host_name},
};

/// Time limit for everything that must happen after a fault, in seconds.
const TIMEOUT: u64 = 60;

/// Time limit for the address to answer again, in seconds. Large clusters on one machine are slow.
const RETURN_TIMEOUT: u64 = 300;

/// Time limit for the start of all additional resources, in seconds. Each is probed on each node.
const START_TIMEOUT: u64 = 1200;

/// Time in which the second node must survive after the first one was fenced.
const SURVIVAL: Duration = Duration::from_secs(3);

/// Time in which answers of the lost node can still arrive.
const IN_FLIGHT: Duration = Duration::from_millis(100);

/// Number of processes that keep the processors busy, and the time in seconds.
const BUSY_PROCESSES: usize = 4;
const BUSY: &str = "60";

/// The fault, and on which clusters it happens.
#[derive(Args)]
pub(crate) struct Choice {
    /// The fault.
    #[arg(long, value_enum, default_value_t = Fault::Split)]
    only: Fault,
    /// The members, such as `debian,debian` for the reference.
    #[arg(long, default_value = "systole,systole")]
    members: Members,
    /// Number of faults.
    #[arg(long, default_value_t = 50)]
    rounds: u32,
    /// Number of clusters that run at the same time.
    #[arg(long, default_value_t = 2)]
    clusters: u32,
    /// Time without a token after which the ring breaks, in milliseconds.
    #[arg(long, default_value_t = 1000)]
    token: u32,
    /// Number of dummy resources beside the address. All must run again after each fault.
    #[arg(long, default_value_t = 0)]
    resources: usize,
    #[command(flatten)]
    build: stage::Choice,
}

/// A fault that is repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Fault {
    /// Two nodes lose contact. Both fence the other one, with delays 2 s apart. One must survive.
    Split,
    /// The same with random delays of up to 4 s (`pcmk_delay_max`). Both may die if the delays are almost equal.
    RandomSplit,
    /// The node with the cluster's address loses its power. The address must answer again soon.
    Failover,
    /// Four processes keep the processors busy for a minute. No node may lose contact.
    Busy,
}

/// Repeats a fault on clusters that run in parallel, and prints the shortest, median and longest time. Returns an error
/// if a round fails. Only [`Fault::RandomSplit`] may end with both nodes fenced.
pub(crate) fn repeats(choice: &Choice) -> Result<()> {
    if matches!(choice.only, Fault::Split | Fault::RandomSplit) && choice.members.len() != 2 {
        return Err("a split needs exactly two members, such as `systole,systole`".to_owned());
    }
    let stage = choice.build.stage()?;
    if let Some(reason) = packages::for_pacemaker().err().or_else(lan::skip_reason) {
        println!("skipped: {reason}");
        return Ok(());
    }
    let count = choice.clusters.clamp(1, choice.rounds.max(1));
    let run = |number: u32| {
        let rounds = choice.rounds / count + u32::from(number < choice.rounds % count);
        repeat_on_cluster(choice, number, rounds, &stage)
    };
    let results: Vec<Result<Vec<Duration>>> = thread::scope(|scope| {
        let clusters: Vec<_> = (0..count).map(|number| scope.spawn(move || run(number))).collect();
        let join =
            |cluster: thread::ScopedJoinHandle<'_, _>| cluster.join().unwrap_or_else(|_| Err("panicked".to_owned()));
        clusters.into_iter().map(join).collect()
    });
    let mut times: Vec<Duration> = results.into_iter().collect::<Result<Vec<_>>>()?.concat();
    times.sort_unstable();
    let (first, last) = (times.first().copied().unwrap_or_default(), times.last().copied().unwrap_or_default());
    let middle = times.get(times.len() / 2).copied().unwrap_or_default();
    let [first, middle, last] = [first, middle, last].map(|time| time.as_secs_f64());
    println!(
        "{}, {:?}: {} of {} rounds are good; {first:.2} s at least, median {middle:.2} s, {last:.2} s at most",
        describe(&choice.members),
        choice.only,
        times.len(),
        choice.rounds
    );
    Ok(())
}

/// Starts cluster `number` and repeats the fault on it. Restores network and power after each round. Returns the
/// measured times, without rounds in which both nodes were fenced.
fn repeat_on_cluster(choice: &Choice, number: u32, rounds: u32, stage: &Stage) -> Result<Vec<Duration>> {
    let folder = layout::target()?.join("repeats").join(number.to_string());
    let settings = NetworkSettings { crypto: true, token: choice.token, ..NetworkSettings::KNET };
    let quorum = if choice.members.len() == 2 { "\ttwo_node: 1\n\twait_for_all: 0\n" } else { "" };
    let mut cluster = hosts::start(&folder, &choice.members, settings, quorum, stage)?;
    cluster.start_all()?;
    configure_fencing_and_address(
        &cluster,
        if choice.only == Fault::RandomSplit { "pcmk_delay_max=4s" } else { "pcmk_delay_base=n1:2s;n2:0s" },
    )?;
    add_resources(&cluster, choice.resources)?;
    let client = cluster.client();
    let ping = ["ping", "-n", "-D", "-i", "0.02", ADDRESS];
    let _ping = cluster.spawn(client, "ping", &ping)?;
    let all: Vec<usize> = (0..cluster.size()).collect();
    let mut times = Vec::new();
    for round in 1..=rounds {
        let time = match choice.only {
            Fault::Split | Fault::RandomSplit => split_cluster(&mut cluster),
            Fault::Failover => fail_over(&mut cluster),
            Fault::Busy => stay_busy(&cluster),
        };
        let place = format!("cluster {number}, round {round}");
        match time.map_err(|reason| format!("{place}: {reason}"))? {
            Some(time) => {
                await_resources(&cluster, choice.resources)?;
                println!("{place} of {rounds}: {:.2} s", time.as_secs_f64());
                times.push(time);
            }
            None if choice.only == Fault::RandomSplit => println!("{place} of {rounds}: both nodes were fenced"),
            None => return Err(format!("{place}: both nodes were fenced")),
        }
        if choice.resources > 0 {
            println!(
                "{place}: pacemaker's daemons use {} KiB on {}",
                pacemaker_memory_kib(&cluster)?,
                host_name(survivor(&cluster))
            );
        }
        cluster.lan().heal_all();
        for lost in all.iter().copied().filter(|host| !cluster.has_power(*host)).collect::<Vec<_>>() {
            cluster.power_on(lost)?;
        }
        cluster.await_online(&all)?;
    }
    Ok(times)
}

/// Configures the fence device and the cluster's address, and waits until one node has the address. `delay` is a
/// parameter of the device, such as `pcmk_delay_max=4s`.
pub(crate) fn configure_fencing_and_address(cluster: &Cluster, delay: &str) -> Result<()> {
    let (ip, port) = (format!("ip={}", cluster.power.address.ip()), format!("ipport={}", cluster.power.address.port()));
    let names: Vec<String> = (0..cluster.size()).map(host_name).collect();
    let names = format!("pcmk_host_list={}", names.join(" "));
    let agent = format!("stonith:{AGENT}");
    let parameters = ["params", &ip, &port, &names, delay];
    cluster.run_checked(0, 30, &[&["crm", "configure", "primitive", "power", &agent], &parameters[..]].concat())?;
    let address = format!("ip={ADDRESS}");
    let vip = ["crm", "configure", "primitive", "vip", "ocf:heartbeat:IPaddr2", "params", &address, "cidr_netmask=24"];
    cluster.run_checked(0, 30, &vip)?;
    cluster.wait_until(TIMEOUT, "the address on a node", |cluster| cluster.holders(ADDRESS).len() == 1)
}

/// Adds dummy resources with a monitor, and waits until they run.
fn add_resources(cluster: &Cluster, count: usize) -> Result<()> {
    let add = "{ echo '<resources>'; for i in $(seq $0); do
            echo \"<primitive id='r$i' class='ocf' provider='pacemaker' type='Dummy'>\"
            echo \"<operations><op id='r$i-monitor' name='monitor' interval='60s'/></operations></primitive>\"
        done; echo '</resources>'; } | cibadmin --modify --allow-create --scope resources --xml-pipe";
    if count > 0 {
        cluster.run_checked(0, 30, &["sh", "-c", add, &count.to_string()])?;
    }
    await_resources(cluster, count)
}

/// Returns the first node that has power, or 0 if none has.
fn survivor(cluster: &Cluster) -> usize {
    (0..cluster.size()).find(|host| cluster.has_power(*host)).unwrap_or_default()
}

/// Waits until `crm_mon` shows exactly `count` started dummy resources. Fails after [`START_TIMEOUT`] seconds.
fn await_resources(cluster: &Cluster, count: usize) -> Result<()> {
    let run = |cluster: &Cluster| {
        let Ok(output) = cluster.run(survivor(cluster), 30, &["crm_mon", "-1"]) else { return false };
        output.stdout.lines().filter(|line| line.contains(":Dummy") && line.contains("Started")).count() == count
    };
    cluster.wait_until(START_TIMEOUT, "all resources running", run)
}

/// Returns the resident memory of all of pacemaker's daemons on the first node with power, in KiB.
fn pacemaker_memory_kib(cluster: &Cluster) -> Result<u64> {
    let read = "for pid in $(pgrep pacemaker); do grep VmRSS /proc/$pid/status; done";
    let lines = cluster.run_checked(survivor(cluster), 30, &["sh", "-c", read])?;
    Ok(lines.split_whitespace().filter_map(|word| word.parse::<u64>().ok()).sum())
}

/// Cuts the network between two nodes until one has fenced the other. The survivor must have the address. Returns the
/// time until the fencing, or `None` if both were fenced.
fn split_cluster(cluster: &mut Cluster) -> Result<Option<Duration>> {
    let begin = Instant::now();
    (0..2).for_each(|node| cluster.lan().cut_direction(0, node, 1 - node));
    let is_on = |cluster: &Cluster| [0, 1].map(|host| cluster.has_power(host));
    cluster.wait_until(TIMEOUT, "a node without power", |cluster| is_on(cluster) != [true, true])?;
    let time = begin.elapsed();
    thread::sleep(SURVIVAL);
    if is_on(cluster) == [false, false] {
        return Ok(None);
    }
    cluster.wait_until(TIMEOUT, "the address on the survivor", |cluster| cluster.holders(ADDRESS).len() == 1)?;
    Ok(Some(time))
}

/// Keeps the processors busy for a minute. Returns for how long, or an error if a node was fenced or the ring has
/// changed.
fn stay_busy(cluster: &Cluster) -> Result<Option<Duration>> {
    let changes = |host| cluster.output(host, "corosync").matches("A new membership").count();
    let before: Vec<usize> = (0..cluster.size()).map(changes).collect();
    let work = ["timeout", BUSY, "sh", "-c", "while :; do :; done"];
    let begin = Instant::now();
    let mut busy = (0..BUSY_PROCESSES)
        .map(|number| cluster.spawn(cluster.client(), &format!("busy-{number}"), &work))
        .collect::<Result<Vec<_>>>()?;
    while busy.iter_mut().any(Program::is_alive) {
        thread::sleep(SURVIVAL);
    }
    let after: Vec<usize> = (0..cluster.size()).map(changes).collect();
    if after != before || !cluster.power.power_cuts().is_empty() {
        return Err("a node lost contact".to_owned());
    }
    Ok(Some(begin.elapsed()))
}

/// Cuts the power of the node with the address. Returns the time until the address answers again.
fn fail_over(cluster: &mut Cluster) -> Result<Option<Duration>> {
    // the returned node is probed for each resource, and may take the address or the fence device
    thread::sleep(SURVIVAL);
    cluster.wait_until(START_TIMEOUT, "the cluster has settled", |cluster| {
        cluster.run_checked(0, 60, &["crm_resource", "--wait"]).is_ok()
    })?;
    cluster.wait_until(TIMEOUT, "the address on a node", |cluster| cluster.holders(ADDRESS).len() == 1)?;
    let lost = cluster.holders(ADDRESS).first().copied().unwrap_or_default();
    let begin = SystemTime::now();
    cluster.power_off(lost);
    // an answer may have been on its way
    let answered = await_ping_reply(cluster, SystemTime::now() + IN_FLIGHT, RETURN_TIMEOUT)?;
    if cluster.holders(ADDRESS).contains(&lost) {
        return Err(format!("{} still has the address", host_name(lost)));
    }
    Ok(Some(answered.duration_since(begin).unwrap_or_default()))
}
