//! The cluster of a trial with an operation in flight: its start, its configuration, and what a user does to it.

use super::{
    super::{LONG_TIMEOUT, crm_resource, find_dc, handover::await_calm, members, run_script},
    journal::Journal,
};
use crate::{
    cluster::{Cluster, power::install_script},
    lan::host_name,
};
use std::{fs, io, thread, time::Duration};

/// The first DC, n1.
pub(super) const DC: usize = 0;
/// The node that runs the operation, n2.
pub(super) const ACTOR: usize = 1;
/// The third node, n3.
pub(super) const THIRD: usize = 2;

/// More than `dc-deadtime`, `cluster-delay` and `shutdown-escalation`, and than any two of them together.
const TIMERS: Duration = Duration::from_secs(12);

/// The agent of Debian's that the trials' own replaces.
const AGENT_PATH: &str = "/usr/lib/ocf/resource.d/pacemaker/Stateful";

/// The fence device `power`.
pub(super) const POWER: &str = include_str!("files/power.xml");
/// The promotable clone of `store`.
pub(super) const STORE: &str = include_str!("files/store.xml");

/// Replaces the placeholders for the shared folder and the power switch in a file's text.
fn fill(cluster: &Cluster, text: &str) -> String {
    text.replace("@FOLDER@", &cluster.folder.to_string_lossy())
        .replace("@IP@", &cluster.power.address.ip().to_string())
        .replace("@PORT@", &cluster.power.address.port().to_string())
}

/// Writes the agents, and starts the journal.
fn install_files(cluster: &Cluster) -> io::Result<()> {
    Journal::create(cluster)?;
    fs::write(cluster.folder.join("cib.xml"), include_str!("files/cib.xml"))?;
    fs::write(cluster.folder.join("hold_exit.py"), include_str!("files/hold_exit.py"))?;
    cluster.add_script("fence_disk", &fill(cluster, include_str!("files/fence_disk")))?;
    install_script(&cluster.folder, "agent", &fill(cluster, include_str!("files/agent")))
}

/// Starts a cluster without resources. The members join one by one, so that n1 is the DC.
pub(super) fn start(cluster: &mut Cluster) -> Result<(), String> {
    let all = members(cluster);
    install_files(cluster).map_err(|error| format!("the agents: {error}"))?;
    for host in members(cluster).into_iter().chain([cluster.remote()]) {
        cluster.restore_power(host)?;
        cluster.replace(host, &cluster.folder.join("agent"), AGENT_PATH)?;
    }
    run_script(cluster, DC, "install --owner=hacluster --mode=600 \"$0/cib.xml\" /var/lib/pacemaker/cib")?;
    all.iter().try_for_each(|host| cluster.start_corosync(*host))?;
    cluster.await_ring(&all)?;
    for count in 1..=all.len() {
        cluster.start_pacemaker(all[count - 1])?;
        cluster.await_online(&all[..count])?;
    }
    // The reference does not read the options of the CIB that it gets at its join until one of them changes.
    run_script(cluster, DC, "crm_attribute --type crm_config --name load-threshold --update 0%")?;
    check_dc(cluster)
}

/// Fails unless n1 is the DC.
pub(super) fn check_dc(cluster: &Cluster) -> Result<(), String> {
    match find_dc(cluster)? {
        DC => Ok(()),
        other => Err(format!("{} is the DC instead of n1", host_name(other))),
    }
}

/// Adds parts to the configuration, one after the other. Each is the XML of a `configuration` element.
pub(super) fn configure(cluster: &Cluster, parts: &[&str]) -> Result<(), String> {
    parts.iter().try_for_each(|part| {
        let part = fill(cluster, part);
        let command = ["cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text", &part];
        cluster.run_checked(DC, LONG_TIMEOUT, &command).map(drop)
    })
}

/// Adds the resource `service` and further parts of the configuration. It is probed, but does not start yet.
pub(super) fn add_stopped_service(cluster: &Cluster, parts: &[&str]) -> Result<(), String> {
    configure(cluster, &[include_str!("files/service.xml")])?;
    configure(cluster, parts)?;
    await_calm(cluster, DC)
}

/// Lets the resource `service` start.
pub(super) fn start_service(cluster: &Cluster) -> Result<(), String> {
    crm_resource(cluster, &["--resource", "service", "--meta", "--delete-parameter", "target-role"])
}

/// Adds the resource `service` and further parts of the configuration, and waits until it runs on n2.
pub(super) fn add_service(cluster: &Cluster, parts: &[&str]) -> Result<(), String> {
    add_stopped_service(cluster, parts)?;
    start_service(cluster)?;
    Journal::whole(cluster).await_line(cluster, "end start service n2 0")?;
    await_calm(cluster, DC)
}

/// Sets the promotion score of `store` on a node.
pub(super) fn set_promotion_score(cluster: &Cluster, host: usize, score: u32) -> Result<(), String> {
    run_script(cluster, DC, &format!("crm_attribute --node {} --name master-store --update {score}", host_name(host)))
}

/// Lets all timers of the controller expire. A cluster that is going to do something wrong has then had its chance.
pub(super) fn outlast_timers() {
    thread::sleep(TIMERS);
}
