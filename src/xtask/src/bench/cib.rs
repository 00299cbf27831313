//! CIB managers in a cluster of three nodes: Debian's, then Systole's, on Debian's corosync and without pacemaker's other
//! daemons.

use super::table::{self, Figure};
use crate::{Result, layout, stage::Stage};
use std::path::Path;
use testkit::{
    cluster::{Build, Cluster, conf::NetworkSettings, trials::CIB_MANAGER_PATH},
    lan,
    pacemaker::{self, AS_CLUSTER_USER},
};

/// Number of nodes.
const HOSTS: usize = 3;

/// Numbers of resources that are configured during a measurement.
const RESOURCES: [u32; 2] = [1, 1000];

/// Number of rounds. The table has the medians.
const ROUNDS: usize = 3;

/// Time limit until a manager serves clients, in seconds.
const START_TIMEOUT: u64 = 60;

/// Time limit of the program: seconds for each second of a figure.
const TIMEOUT: u32 = 60;

/// Figures of a manager, for clients with Debian's libcib and with Systole's.
#[derive(Default)]
struct Figures {
    with_debian_libcib: Vec<Figure>,
    with_systole_libcib: Vec<Figure>,
}

/// Measures both implementations, prints the tables and saves them.
pub(super) fn measure(seconds: u32, stage: &Stage) -> Result<()> {
    if let Some(reason) = lan::skip_reason() {
        return Err(format!("no cluster of several hosts: {reason}"));
    }
    let folder = layout::target()?.join("bench/clusters");
    let program = super::compile_program("cib")?;
    let systole_manager = layout::target()?.join("release/pacemaker-based");
    let (mut reference, mut systole) = (Figures::default(), Figures::default());
    for round in 1..=ROUNDS {
        println!("CIB managers, round {round} of {ROUNDS}: the reference's, then Systole's");
        measure_one(&folder.join("reference"), &program, None, seconds, &mut reference)?;
        measure_one(&folder.join("systole"), &program, Some((&systole_manager, stage)), seconds, &mut systole)?;
    }
    let managers = table::format_comparison("resources", &reference.with_debian_libcib, &systole.with_debian_libcib);
    let both = table::format_comparison("resources", &reference.with_debian_libcib, &systole.with_systole_libcib);
    let heading = table::pacemaker_heading(&format!("medians of {ROUNDS} rounds, {seconds} s a figure"));
    let tables = format!(
        "{heading}\n\n{managers}\nThe same with Systole's libcib in the client of Systole's manager:\n\n{both}"
    );
    println!("\n{tables}");
    table::save("cib", &tables)
}

/// Starts a cluster of CIB managers, runs the client `program` and appends the results to `figures`. `replacement` is
/// Systole's manager, with the stage for a second run with Systole's libcib. `None` measures Debian's manager.
fn measure_one(
    folder: &Path,
    program: &Path,
    replacement: Option<(&Path, &Stage)>,
    seconds: u32,
    figures: &mut Figures,
) -> Result<()> {
    let mut cluster = Cluster::start(&vec![Build::debian(); HOSTS], NetworkSettings::KNET, "", folder)?;
    let members: Vec<usize> = (0..HOSTS).collect();
    for host in &members {
        if let Some((replacement, _)) = replacement {
            cluster.replace(*host, replacement, CIB_MANAGER_PATH)?;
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
    for count in RESOURCES {
        let command = [&*program.to_string_lossy(), &seconds.to_string(), &count.to_string()];
        let output = cluster.run_checked(0, TIMEOUT * seconds.max(1), &command)?;
        figures.with_debian_libcib.extend(output.lines().filter_map(Figure::parse_line));
        let output = cluster.run_checked(0, 5, &["sh", "-c", &super::resident_memory_script("pacemaker-based")])?;
        figures.with_debian_libcib.push(super::parse_resident_memory(count.into(), &output)?);
        if let Some((_, stage)) = replacement {
            let systole = format!("LD_LIBRARY_PATH={}", stage.libdir.display());
            let output =
                cluster.run_checked(0, TIMEOUT * seconds.max(1), &[&["env", &systole], &command[..]].concat())?;
            figures.with_systole_libcib.extend(output.lines().filter_map(Figure::parse_line));
        }
    }
    Ok(())
}
