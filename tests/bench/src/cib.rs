//! CIB managers in a cluster of three nodes: Debian's, then Systole's, on Debian's corosync and without pacemaker's other
//! daemons.

use super::table::{Figure, Side, Table};
use std::path::Path;
use testkit::{
    cluster::{Build, CIB_MANAGER_PATH, Cluster, conf::NetworkSettings},
    lan,
    pacemaker::{self, AS_CLUSTER_USER},
};
use xtask::{Result, layout, stage::Stage};

/// Number of nodes.
const HOSTS: usize = 3;

/// Numbers of resources that are configured during a measurement.
const RESOURCES: [u32; 2] = [1, 1000];

/// Time limit until a manager serves clients, in seconds.
const START_TIMEOUT: u64 = 60;

/// Time limit of the program: seconds for each second of a figure.
const TIMEOUT: u32 = 60;

pub(super) fn measure(seconds: u32, stage: &Stage) -> Result<Table> {
    if let Some(reason) = lan::skip_reason() {
        return Err(format!("no cluster of several hosts: {reason}"));
    }
    let program = super::compile_program("cib")?;
    Table::in_turns("resource", |side| measure_one(side, &program, seconds, stage))
}

/// Starts a cluster of CIB managers, and runs the client with Debian's libcib and with that of the manager's side.
fn measure_one(side: Side, program: &Path, seconds: u32, stage: &Stage) -> Result<Vec<Figure>> {
    let folder = layout::target()?.join("bench/clusters");
    let mut cluster = Cluster::start(&vec![Build::debian(); HOSTS], NetworkSettings::KNET, "", &folder)?;
    let members: Vec<usize> = (0..HOSTS).collect();
    for host in &members {
        if side == Side::Systole {
            cluster.replace(*host, &stage.program("pacemaker-based"), CIB_MANAGER_PATH)?;
        }
        let allowed = cluster.lan().host(*host).and_then(pacemaker::allow_cluster_user);
        allowed.map_err(|error| error.to_string())?;
        cluster.start_corosync(*host)?;
    }
    cluster.await_ring(&members)?;
    for host in &members {
        let manager = ["env", "HA_cluster_type=corosync", "PCMK_logfacility=none", CIB_MANAGER_PATH];
        cluster.spawn_background(*host, "based", &[&AS_CLUSTER_USER[..], &manager[..]].concat())?;
    }
    cluster.wait_until(START_TIMEOUT, "a CIB manager on every host", |cluster| {
        let serves = |host: &usize| cluster.run(*host, 5, &["cibadmin", "--query", "--local"]);
        members.iter().all(|host| serves(host).is_ok_and(|output| output.success()))
    })?;
    let mut figures = Vec::new();
    for count in RESOURCES {
        let command = [&*program.to_string_lossy(), &seconds.to_string(), &count.to_string()];
        let run = |start: &[&str]| cluster.run_checked(0, TIMEOUT * seconds.max(1), &[start, &command].concat());
        let debians = run(&[])?;
        let memory = cluster.run_checked(0, 5, &["sh", "-c", &super::resident_memory_script("pacemaker-based")])?;
        figures.extend(Figure::parse_all(&debians));
        figures.push(super::parse_resident_memory(count.into(), &memory)?);
        let libraries = format!("LD_LIBRARY_PATH={}", stage.libdir.display());
        let own = if side == Side::Systole { run(&["env", &libraries])? } else { debians };
        figures.extend(Figure::parse_all(&own).into_iter().map(|figure| figure.prefixed("own libcib")));
    }
    Ok(figures)
}
