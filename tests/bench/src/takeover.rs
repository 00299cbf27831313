//! A large cluster loses its DC: what the new DC computes until it starts a resource, and when the virtual IP is back.
//!
//! Real nodes do not share their CPUs, so one node's CPU time says more about them than the time that passes here.

use super::daemons::{DAEMONS, Daemons};
use super::repeats::{Plan, add_resources, await_resources};
use super::table::{Figure, MEDIAN, Side, Table};
use harness::virtual_ip::{ADDRESS, await_ping_reply};
use std::{
    path::PathBuf,
    thread,
    time::{Duration, Instant, SystemTime},
};
use testkit::{
    cluster::{Cluster, Members, SYSTOLE, power::install_script},
    lan::host_name,
};
use xtask::{Result, layout, packages, stage::Stage};

const NODES: usize = 8;
const RESOURCES: usize = 500;
const ROUNDS: usize = 3;

/// Time limit for each step, in seconds.
const TIMEOUT: u32 = 120;
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The agent creates this file when it begins a start.
const STARTED: &str = "/run/started";

pub(super) fn measure(stage: &Stage) -> Result<Table> {
    packages::for_pacemaker()?;
    let mut cluster = start_cluster(stage)?;
    let mut table = Table::new(format!("medians of {ROUNDS} rounds"), "", MEDIAN);

    for (name, stickiness) in [("sticky", "100"), ("not sticky", "0")] {
        shell(&cluster, 0, &format!("crm_attribute -t rsc_defaults -n resource-stickiness -v {stickiness}"))?;
        for round in 1..=ROUNDS {
            println!("{name}: round {round} of {ROUNDS}");
            table.add(Side::Systole, lose_dc(&mut cluster)?.into_iter().map(|figure| figure.prefixed(name)));
        }
    }
    Ok(table)
}

fn shell(cluster: &Cluster, host: usize, script: &str) -> Result<String> {
    cluster.run_checked(host, TIMEOUT, &["sh", "-ec", script])
}

fn start_cluster(stage: &Stage) -> Result<Cluster> {
    let plan = Plan { token: 3000, token_coefficient: Some(0), ..Plan::failovers(Members(vec![SYSTOLE; NODES]), 0) };
    let mut cluster = plan.start_cluster(0, stage)?;

    install_light_agent(&mut cluster)?;
    shell(&cluster, 0, "crm_resource -r vip --meta -p priority -v 100")?;
    add_resources(&cluster, RESOURCES)?;
    Ok(cluster)
}

/// Replaces the dummy agent on all members by one that needs almost no CPU time.
pub(super) fn install_light_agent(cluster: &mut Cluster) -> Result<()> {
    let folder = layout::target()?.join("bench");
    install_script(&folder, "Dummy", include_str!("scripts/takeover-agent.sh")).map_err(|error| error.to_string())?;
    (0..cluster.size())
        .try_for_each(|host| cluster.replace(host, &folder.join("Dummy"), "/usr/lib/ocf/resource.d/pacemaker/Dummy"))
}

/// Returns the DC that a member knows.
pub(super) fn dc_of(cluster: &Cluster, member: usize) -> Result<usize> {
    let name = shell(cluster, member, "crmadmin --dc_lookup --quiet 2>&1")?;
    (0..NODES).find(|host| host_name(*host) == name.trim()).ok_or_else(|| format!("there is no DC: {name}"))
}

/// Moves the virtual IP to the DC, cuts its power, measures the takeover, and brings the node back.
fn lose_dc(cluster: &mut Cluster) -> Result<Vec<Figure>> {
    let lost = dc_of(cluster, 0)?;
    let prefer = format!("<rsc_location id='on-dc' rsc='vip' node='{}' score='INFINITY'/>", host_name(lost));
    shell(cluster, 0, &format!("cibadmin --modify --allow-create -o constraints -X \"{prefer}\""))?;
    await_resources(cluster, RESOURCES)?;

    let others = (0..NODES).filter(|host| *host != lost);
    let survivors = others.map(|host| Survivor::watch(cluster, host)).collect::<Result<Vec<_>>>()?;
    let witness = survivors[0].host;
    let rings = |cluster: &Cluster| cluster.output(witness, "corosync").matches("A new membership").count();
    let rings_before = rings(cluster);
    let cpu_times = || survivors.iter().map(|survivor| survivor.daemons.cpu_times()).collect::<Result<Vec<_>>>();
    let _ping = cluster.spawn(cluster.client(), "ping", &["ping", "-n", "-D", "-i", "0.02", ADDRESS])?;
    await_ping_reply(cluster, SystemTime::now(), TIMEOUT.into())?;

    cluster.power_off(lost);
    let detected = await_moment("a new membership", || rings(cluster) > rings_before)?;
    let before = cpu_times()?;
    let started = await_moment("a start", || survivors.iter().any(|survivor| survivor.started.exists()))?;
    let after = cpu_times()?;
    let answered = await_ping_reply(cluster, detected, TIMEOUT.into())?;

    let dc = dc_of(cluster, witness)?;
    let dc = survivors.iter().position(|survivor| survivor.host == dc).ok_or("the lost node is still the DC")?;
    let spent: Vec<f64> = after[dc].iter().zip(&before[dc]).map(|(after, before)| after - before).collect();
    let since = |time: SystemTime| time.duration_since(detected).unwrap_or_default().as_secs_f64();
    let mut figures = vec![
        Figure::without_size("the first start, s", since(started)),
        Figure::without_size("the virtual IP answers, s", since(answered)),
        Figure::without_size("the new DC's daemons, CPU ms", spent.iter().sum()),
    ];
    figures.extend(
        DAEMONS.iter().zip(spent).map(|((_, name), time)| Figure::without_size(format!("its {name}, CPU ms"), time)),
    );

    await_resources(cluster, RESOURCES)?;
    cluster.power_on(lost)?;
    cluster.await_online(&(0..NODES).collect::<Vec<_>>())?;
    Ok(figures)
}

/// Returns when a condition became true, more exactly than [`Cluster::wait_until`] would.
fn await_moment(what: &str, has_come: impl Fn() -> bool) -> Result<SystemTime> {
    let deadline = Instant::now() + Duration::from_secs(TIMEOUT.into());
    while Instant::now() < deadline {
        if has_come() {
            return Ok(SystemTime::now());
        }
        thread::sleep(POLL_INTERVAL);
    }
    Err(format!("waited {TIMEOUT} s for {what}"))
}

/// A node that may become the DC.
struct Survivor {
    host: usize,
    /// Its [`STARTED`].
    started: PathBuf,
    daemons: Daemons,
}

impl Survivor {
    fn watch(cluster: &Cluster, host: usize) -> Result<Survivor> {
        shell(cluster, host, &format!("rm -f {STARTED}"))?;
        let files = cluster.host(host).map_err(|error| error.to_string())?;
        Ok(Survivor { host, started: files.path(STARTED), daemons: Daemons::on(cluster, host)? })
    }
}
