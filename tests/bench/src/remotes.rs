//! Three members manage many remote nodes with three services each, as in OpenStack. They start them all, and then lose their DC.

use super::{
    daemons::{DAEMONS, Daemons},
    repeats::running_on,
    table::{Figure, MEDIAN, Side, Table},
    takeover::{dc_of, install_light_agent},
};
use core_types::paths::REMOTE_KEY;
use harness::hosts;
use std::{
    thread,
    time::{Duration, Instant},
};
use testkit::{
    cluster::{Cluster, DEBIAN, SYSTOLE, conf::NetworkSettings},
    lan::host_name,
};
use xtask::{Result, layout, stage::Stage};

const MEMBERS: [usize; 3] = [0, 1, 2];
const SERVICES: usize = 3;

/// The numbers of remote nodes. Upstream would take too long for the larger one.
const RUNS: [(Side, usize); 3] = [(Side::Reference, 64), (Side::Systole, 64), (Side::Systole, 200)];

/// Time limit for each step, in seconds.
const TIMEOUT: u64 = 600;
/// The questions themselves cost CPU time.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) fn measure(stage: &Stage) -> Result<Table> {
    hosts::set_up()?;
    let mut table = Table::new("one run", "", MEDIAN);
    for (side, count) in RUNS {
        let name = format!("{count} remote nodes");
        println!("{name}: {}", side.choose("upstream", "Systole"));

        let mut cluster = start_cluster(side, count, stage)?;
        let mut figures = start_services(&cluster)?;
        figures.push(lose_dc(&mut cluster)?);
        table.add(side, figures.into_iter().map(|figure| figure.prefixed(&name)));
    }
    Ok(table)
}

/// Starts the members, and the daemons of the remote nodes. These are always Systole's, so that only the members differ.
fn start_cluster(side: Side, count: usize, stage: &Stage) -> Result<Cluster> {
    let all = [vec![side.choose(DEBIAN, SYSTOLE); MEMBERS.len()], vec![DEBIAN; count]].concat();
    let network = NetworkSettings { token: 6000, is_bridged: true, ..NetworkSettings::KNET };
    let mut cluster = hosts::start(&layout::target()?.join("bench/remotes"), &all, network, "", stage)?;
    cluster.set_configuration(network.configuration_with(MEMBERS.len(), "")).map_err(|error| error.to_string())?;
    install_light_agent(&mut cluster)?;

    let daemon = stage.program(layout::REMOTE_DAEMON).display().to_string();
    for host in 0..cluster.size() {
        cluster.run_checked(
            host,
            30,
            &["sh", "-ec", "mkdir -p ${0%/*}; echo key-of-the-benchmark > $0", REMOTE_KEY],
        )?;
        if !MEMBERS.contains(&host) {
            cluster.spawn_background(host, "remoted", &[&daemon])?;
        }
    }

    MEMBERS.iter().try_for_each(|host| cluster.start_corosync(*host))?;
    cluster.await_ring(&MEMBERS)?;
    MEMBERS.iter().try_for_each(|host| cluster.start_pacemaker(*host))?;
    cluster.await_online(&MEMBERS)?;

    // Each node would take the load of all hosts for its own.
    cluster.run_checked(0, 30, &["crm_attribute", "--name", "load-threshold", "--update", "0%"])?;
    hosts::configure_fencing(&cluster, "pcmk_delay_base=0s")?;
    Ok(cluster)
}

/// Configures the remote nodes. Returns the time until the DC is idle with all services running, and its CPU time since its start.
fn start_services(cluster: &Cluster) -> Result<Vec<Figure>> {
    let begin = Instant::now();
    cluster.run_checked(
        0,
        60,
        &["sh", "-ec", include_str!("scripts/remotes-configure.sh"), &cluster.size().to_string()],
    )?;
    for host in MEMBERS.len()..cluster.size() {
        cluster.wait_until(TIMEOUT, "all services running", |cluster| running_on(cluster, host).len() == SERVICES)?;
    }
    await_idle(cluster, 0)?;

    let mut figures = vec![Figure::without_size("start of all services, s", begin.elapsed().as_secs_f64())];
    let times = Daemons::on(cluster, dc_of(cluster, 0)?)?.cpu_times()?;
    figures.push(Figure::without_size("the DC's daemons, CPU ms", times.iter().sum()));
    figures.extend(
        DAEMONS.iter().zip(times).map(|((_, name), time)| Figure::without_size(format!("its {name}, CPU ms"), time)),
    );
    Ok(figures)
}

/// Cuts the DC's power, and returns the time from its fencing until the cluster is idle. No service may restart.
fn lose_dc(cluster: &mut Cluster) -> Result<Figure> {
    let starts =
        |cluster: &Cluster| (MEMBERS.len()..cluster.size()).map(|host| running_on(cluster, host)).collect::<Vec<_>>();
    let before = starts(cluster);
    let lost = dc_of(cluster, 0)?;

    cluster.power_off(lost);
    cluster.wait_until(TIMEOUT, "the DC's fencing", |cluster| !cluster.power.power_cuts().is_empty())?;
    let fenced = Instant::now();
    await_idle(cluster, (lost + 1) % MEMBERS.len())?;
    let time = fenced.elapsed();

    if starts(cluster) != before {
        return Err(format!("the loss of the DC has interrupted a service; logs are in {}", cluster.folder.display()));
    }
    Ok(Figure::without_size("idle again after the DC's fencing, s", time.as_secs_f64()))
}

/// Waits until the DC that a member knows is idle.
fn await_idle(cluster: &Cluster, member: usize) -> Result<()> {
    cluster.wait_until(TIMEOUT, "an idle DC", |cluster| {
        let state = dc_of(cluster, member)
            .and_then(|dc| cluster.run_checked(dc, 30, &["crmadmin", "--status", &host_name(dc)]));
        let is_idle = state.is_ok_and(|state| state.contains("S_IDLE"));
        if !is_idle {
            thread::sleep(POLL_INTERVAL);
        }
        is_idle
    })
}
