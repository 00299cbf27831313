//! `make bench ONLY=repeats`: repeats a fault many times on real clusters, and counts or times what happens.

use clap::ValueEnum;
use harness::virtual_ip::{ADDRESS, await_ping_reply};
use harness::{hosts, trials::find_dc};
use std::{
    collections::BTreeMap,
    ffi::OsString,
    fs, thread,
    time::{Duration, Instant, SystemTime},
};
use testkit::{
    cluster::{Cluster, Members, Program, SYSTOLE, conf::NetworkSettings, describe},
    lan::host_name,
};
use xtask::{Result, layout, pool, settings, stage::Stage};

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

/// The folder in which each running dummy resource has a file.
const STATES: &str = "/run";

/// A cluster and its fault.
pub(super) struct Plan {
    /// The fault.
    pub(super) only: Fault,
    /// The members, such as `debian,debian` for the reference.
    pub(super) members: Members,
    /// Number of faults.
    pub(super) rounds: u32,
    /// Time without a token after which a ring of two breaks, in milliseconds.
    pub(super) token: u32,
    /// What each further node adds to that time; corosync's default is 650.
    pub(super) token_coefficient: Option<u32>,
    /// Number of dummy resources beside the address. All must run again after each fault.
    pub(super) resources: usize,
    /// Keep resources where they run, so that only those of a lost node move.
    pub(super) sticky: bool,
    /// Whether the node that loses its power is the DC. With `None`, that is left to the cluster.
    pub(super) loses_dc: Option<bool>,
}

/// What was measured after one fault.
pub(super) struct Round {
    /// Time until the address answered, or until one node of a split had fenced the other.
    pub(super) time: Duration,
    /// The part of that time for which corosync waits for a silent node.
    pub(super) timeouts: Duration,
    /// Time until all dummy resources of the lost node ran again, if it had any.
    pub(super) recovery: Option<Duration>,
    /// Resident memory of pacemaker's daemons, on the node where they have most.
    pub(super) memory_kib: u32,
}

/// A fault that is repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Fault {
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
pub(super) fn repeats(stage: &Stage) -> Result<()> {
    hosts::set_up()?;
    let fault = settings::parse("ONLY", "split".to_owned())?;
    let plan = Plan {
        only: Fault::from_str(&fault, false)
            .map_err(|_| format!("ONLY={fault}: use split, random-split, failover or busy"))?,
        members: settings::parse("MEMBERS", Members(vec![SYSTOLE; 2]))?,
        rounds: settings::parse("ROUNDS", 50)?,
        token: settings::parse("TOKEN", NetworkSettings::KNET.token)?,
        resources: settings::parse("RESOURCES", 0)?,
        token_coefficient: None,
        sticky: false,
        loses_dc: None,
    };
    if matches!(plan.only, Fault::Split | Fault::RandomSplit) && plan.members.len() != 2 {
        return Err("a split needs exactly two members, such as `systole,systole`".to_owned());
    }

    let (count, mut results) = (settings::parse("AT_ONCE", 2_u32)?.clamp(1, plan.rounds.max(1)), Vec::new());
    let run = |number: u32| plan.repeat(number, plan.rounds / count + u32::from(number < plan.rounds % count), stage);
    pool::run((0..count).collect(), count as usize, run, |result| results.push(result));
    let rounds = results.into_iter().collect::<Result<Vec<_>>>()?;
    let mut times: Vec<Duration> = rounds.iter().flatten().map(|round| round.time).collect();
    times.sort_unstable();
    let times_at =
        [0, times.len() / 2, times.len().saturating_sub(1)].map(|at| times.get(at).copied().unwrap_or_default());
    let [first, middle, last] = times_at.map(|time| time.as_secs_f64());
    println!(
        "{}, {:?}: {} of {} rounds are good; {first:.2} s at least, median {middle:.2} s, {last:.2} s at most",
        describe(&plan.members),
        plan.only,
        times.len(),
        plan.rounds
    );
    Ok(())
}

impl Plan {
    /// Returns the plan for failovers with the usual timers, and only the address.
    pub(super) fn failovers(members: Members, rounds: u32) -> Plan {
        let token = NetworkSettings::KNET.token;
        Plan {
            only: Fault::Failover,
            members,
            rounds,
            token,
            token_coefficient: None,
            resources: 0,
            sticky: false,
            loses_dc: None,
        }
    }

    /// Starts cluster `number`, and waits until all its resources run.
    pub(super) fn start_cluster(&self, number: u32, stage: &Stage) -> Result<Cluster> {
        let folder = layout::target()?.join("repeats").join(number.to_string());
        let Plan { token, token_coefficient, .. } = *self;
        let settings = NetworkSettings { crypto: true, token, token_coefficient, ..NetworkSettings::KNET };
        let quorum = if self.members.len() == 2 { "\ttwo_node: 1\n\twait_for_all: 0\n" } else { "" };
        let mut cluster = hosts::start(&folder, &self.members, settings, quorum, stage)?;
        cluster.start_all()?;
        let delay = match self.only {
            Fault::Split | Fault::Busy => "pcmk_delay_base=n1:2s;n2:0s",
            Fault::RandomSplit => "pcmk_delay_max=4s",
            Fault::Failover => "pcmk_delay_base=0s",
        };
        hosts::configure_fencing(&cluster, delay)?;
        hosts::configure_address(&cluster, ADDRESS)?;
        if self.sticky {
            cluster.run_checked(0, 30, &["crm", "configure", "rsc_defaults", "resource-stickiness=100"])?;
        }
        add_resources(&cluster, self.resources)?;
        Ok(cluster)
    }

    /// Repeats the fault on cluster `number`. Restores network and power after each round. Leaves out the rounds in which both
    /// nodes were fenced.
    pub(super) fn repeat(&self, number: u32, count: u32, stage: &Stage) -> Result<Vec<Round>> {
        let mut cluster = self.start_cluster(number, stage)?;
        let all: Vec<usize> = (0..cluster.size()).collect();
        let (timeouts, mut rounds) = (corosync_timeouts(&cluster)?, Vec::new());
        for round in 1..=count {
            let times = match self.only {
                Fault::Split | Fault::RandomSplit => {
                    split_cluster(&mut cluster).map(|time| time.map(|time| (time, None)))
                }
                Fault::Failover => fail_over(&mut cluster, self.loses_dc).map(Some),
                Fault::Busy => stay_busy(&cluster).map(|time| Some((time, None))),
            };
            let place = format!("cluster {number}, round {round} of {count}");
            match times.map_err(|reason| format!("{place}: {reason}"))? {
                Some((time, recovery)) => {
                    await_resources(&cluster, self.resources)?;
                    let memory_kib = pacemaker_memory_kib(&cluster)?;
                    let others = recovery.map_or_default(|time| format!(", all resources {time:.2?}"));
                    println!("{place}: {time:.2?}{others}, pacemaker's daemons use up to {memory_kib} KiB");
                    rounds.push(Round { time, timeouts, recovery, memory_kib });
                }
                None if self.only == Fault::RandomSplit => println!("{place}: both nodes were fenced"),
                None => return Err(format!("{place}: both nodes were fenced")),
            }
            cluster.lan().heal_all();
            for lost in all.iter().copied().filter(|host| !cluster.has_power(*host)).collect::<Vec<_>>() {
                cluster.power_on(lost)?;
            }
            cluster.await_online(&all)?;
        }
        Ok(rounds)
    }
}

/// Returns the sum of `token` and `consensus`, as corosync has derived them from its configuration.
fn corosync_timeouts(cluster: &Cluster) -> Result<Duration> {
    let keys = ["corosync-cmapctl", "-g", "runtime.config.totem.token", "runtime.config.totem.consensus"];
    let lines = cluster.run_checked(0, 30, &keys)?;
    Ok(Duration::from_millis(lines.split_whitespace().filter_map(|word| word.parse::<u64>().ok()).sum()))
}

/// Adds dummy resources with a monitor, and waits until they run.
pub(super) fn add_resources(cluster: &Cluster, count: usize) -> Result<()> {
    let add = "{ echo '<resources>'; for i in $(seq $0); do
            echo \"<primitive id='r$i' class='ocf' provider='pacemaker' type='Dummy'>\"
            echo \"<operations><op id='r$i-monitor' name='monitor' interval='60s'/></operations></primitive>\"
        done; echo '</resources>'; } | cibadmin --modify --allow-create --scope resources --xml-pipe";
    if count > 0 {
        cluster.run_checked(0, 30, &["sh", "-c", add, &count.to_string()])?;
    }
    await_resources(cluster, count)
}

/// Returns the dummy resources that run on a host, with the times of their starts. Asking the cluster would slow it down.
pub(super) fn running_on(cluster: &Cluster, host: usize) -> BTreeMap<OsString, SystemTime> {
    let files = cluster.host(host).and_then(|host| fs::read_dir(host.path(STATES))).into_iter().flatten().flatten();
    let states = files.filter(|file| file.file_name().to_string_lossy().starts_with("Dummy-"));
    states.filter_map(|file| Some((file.file_name(), file.metadata().ok()?.modified().ok()?))).collect()
}

/// Waits until the cluster has settled, and exactly `count` dummy resources run.
pub(super) fn await_resources(cluster: &Cluster, count: usize) -> Result<()> {
    let hosts = || (0..cluster.size()).filter(|host| cluster.has_power(*host));
    let are_all_running =
        |cluster: &Cluster| hosts().map(|host| running_on(cluster, host).len()).sum::<usize>() == count;
    cluster.wait_until(START_TIMEOUT, "all resources running", |cluster| {
        count == 0
            || (are_all_running(cluster)
                && hosts().take(1).all(|host| is_settled(cluster, host))
                && are_all_running(cluster))
    })
}

fn is_settled(cluster: &Cluster, host: usize) -> bool {
    cluster.run_checked(host, 60, &["crm_resource", "--wait"]).is_ok()
}

/// Returns the resident memory of all of pacemaker's daemons on the node where they have most, in KiB.
fn pacemaker_memory_kib(cluster: &Cluster) -> Result<u32> {
    let read = "for pid in $(pgrep pacemaker); do grep -s VmRSS /proc/$pid/status; done; true";
    (0..cluster.size()).filter(|host| cluster.has_power(*host)).try_fold(0, |most, host| {
        let lines = cluster.run_checked(host, 30, &["sh", "-c", read])?;
        Ok(most.max(lines.split_whitespace().filter_map(|word| word.parse::<u32>().ok()).sum()))
    })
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
fn stay_busy(cluster: &Cluster) -> Result<Duration> {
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
    Ok(begin.elapsed())
}

/// Cuts the power of the node with the address. Returns the times until the address answers again, and until the node's dummy
/// resources run elsewhere.
fn fail_over(cluster: &mut Cluster, loses_dc: Option<bool>) -> Result<(Duration, Option<Duration>)> {
    // the returned node is probed for each resource, and may take the address or the fence device
    thread::sleep(SURVIVAL);
    let fenced = |cluster: &Cluster| (0..cluster.size()).find(|host| !cluster.has_power(*host));
    cluster.wait_until(START_TIMEOUT, "the cluster has settled", |cluster| {
        fenced(cluster).is_some() || is_settled(cluster, 0)
    })?;
    if let Some(host) = fenced(cluster) {
        return Err(format!("{} was fenced without a fault", host_name(host)));
    }
    if let Some(loses_dc) = loses_dc {
        let dc = find_dc(cluster)?;
        move_address(cluster, if loses_dc { dc } else { (dc + 1) % cluster.size() })?;
    }
    cluster.wait_until(TIMEOUT, "the address on a node", |cluster| cluster.holders(ADDRESS).len() == 1)?;
    let lost = cluster.holders(ADDRESS).first().copied().unwrap_or_default();
    let (mut down, mut last) = (running_on(cluster, lost), None);
    let _ignored = fs::remove_file(cluster.log_path(cluster.client(), "ping")); // the first round has none
    let _ping = cluster.spawn(cluster.client(), "ping", &["ping", "-n", "-D", "-i", "0.02", ADDRESS])?;
    await_ping_reply(cluster, SystemTime::now(), TIMEOUT)?;
    let begin = SystemTime::now();
    cluster.power_off(lost);
    // an answer may have been on its way
    let answered = await_ping_reply(cluster, SystemTime::now() + IN_FLIGHT, RETURN_TIMEOUT)?;
    if cluster.holders(ADDRESS).contains(&lost) {
        return Err(format!("{} still has the address", host_name(lost)));
    }
    cluster.wait_until(RETURN_TIMEOUT, "the lost node's resources running", |cluster| {
        let running = (0..cluster.size()).flat_map(|host| running_on(cluster, host));
        last = running.filter(|(name, _)| down.remove(name).is_some()).map(|(_, start)| start).max().max(last);
        down.is_empty()
    })?;
    let since = |time: SystemTime| time.duration_since(begin).unwrap_or_default();
    Ok((since(answered), last.map(since)))
}

/// Makes the address prefer a host, and waits until it is there and the cluster has settled.
fn move_address(cluster: &Cluster, host: usize) -> Result<()> {
    let location = format!("<rsc_location id='vip-home' rsc='vip' node='{}' score='100'/>", host_name(host));
    let modify = ["cibadmin", "--modify", "--allow-create", "--scope", "constraints", "--xml-text", &location];
    cluster.run_checked(0, 30, &modify)?;
    cluster.wait_until(TIMEOUT, "the address has moved", |cluster| {
        cluster.holders(ADDRESS) == [host] && is_settled(cluster, 0)
    })
}
