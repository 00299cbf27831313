//! Steps for clusters whose hosts run different releases of Debian.
//!
//! Pacemaker 3.0.0 and 2.1.5 elect a host with the oldest feature set as DC. A host with 3.0.0 is the DC only if it reaches no
//! older one. It then raises the CIB's feature set, and 2.1.5 does not accept this CIB. With Debian's own versions, the host can
//! join the older ones again only after a restart and without its CIB.

use super::{
    ADDRESS, Cluster, SHORT_TIMEOUT, TIMEOUT, await_address_holder, check_replacements,
    cib_manager::{await_same_cib, await_same_cib_of},
    crm_resource, cut_off_until_fenced, cut_power_and_await_fencing, cut_power_of_address_holder, find_dc, host_name,
    kill_corosync, members, place_address, restore_host,
};
use crate::soak;
use std::{
    collections::BTreeSet,
    fs, io,
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::Duration,
};

/// Duration of the steady traffic.
const TRAFFIC: Duration = Duration::from_secs(30);

/// Returns the hosts with the older pacemaker.
fn older_hosts(cluster: &Cluster) -> Vec<usize> {
    members(cluster).into_iter().filter(|host| !cluster.builds()[*host].member.is_debian_13).collect()
}

/// Starts the cluster. The address stays on its host until a step moves it or the host is lost.
pub(super) fn set_up(cluster: &mut Cluster) -> Result<(), String> {
    super::set_up(cluster)?;
    let stickiness = ["--meta", "--set-parameter", "resource-stickiness", "--parameter-value", "100"];
    crm_resource(cluster, &[&["--resource", "vip"], &stickiness[..]].concat())
}

/// Changes the CIB and attributes and queries the daemons from all members for [`TRAFFIC`]. The ring must not change,
/// and the CIB must have each member's last change.
pub(super) fn send_traffic(cluster: &mut Cluster) -> Result<(), String> {
    check_replacements(cluster)?;
    let cluster = &*cluster;
    let ring = || {
        let output = cluster.run_checked(0, SHORT_TIMEOUT, &["corosync-quorumtool", "-s"])?;
        Ok::<_, String>(output.lines().find(|line| line.starts_with("Ring ID:")).map(str::to_owned))
    };
    let (before, ended) = (ring()?, AtomicBool::new(false));
    let rounds: Result<Vec<u64>, String> = thread::scope(|scope| {
        let ended = &ended;
        let work = |host| scope.spawn(move || soak::run_rounds(cluster, host, ended));
        let running: Vec<_> = members(cluster).into_iter().map(work).collect();
        thread::sleep(TRAFFIC);
        ended.store(true, Ordering::Relaxed);
        running.into_iter().map(|one| one.join().unwrap_or_else(|_| Err("a thread panicked".to_owned()))).collect()
    });
    let (rounds, after) = (rounds?, ring()?);
    if before != after {
        return Err(format!("the ring changed: {before:?}, now {after:?}"));
    }
    let cib = await_same_cib(cluster)?;
    for (host, last) in members(cluster).into_iter().zip(rounds) {
        let property = format!("name=\"soak-{}\" value=\"{last}\"", host_name(host));
        if !cib.contains(&property) {
            return Err(format!("the CIB does not have {property}:\n{cib}"));
        }
    }
    Ok(())
}

/// Cuts each host's power while it has the address. It must be fenced and rejoin, and all CIBs must become equal.
pub(super) fn fence_each_host(cluster: &mut Cluster) -> Result<(), String> {
    for host in members(cluster) {
        place_address(cluster, host)?;
        cut_power_of_address_holder(cluster)?;
        await_same_cib(cluster)?;
    }
    Ok(())
}

/// Kills each host's corosync while it has the address. It must be fenced and rejoin, and all CIBs must become equal.
pub(super) fn kill_each_corosync(cluster: &mut Cluster) -> Result<(), String> {
    for host in members(cluster) {
        place_address(cluster, host)?;
        kill_corosync(cluster)?;
        await_same_cib(cluster)?;
    }
    Ok(())
}

/// Makes each host with the older pacemaker the DC, and moves the address from host to host under it. A DC keeps its role until
/// it is lost, so the power of the previous one is cut.
pub(super) fn change_controller(cluster: &mut Cluster) -> Result<(), String> {
    let (candidates, mut before) = (older_hosts(cluster), BTreeSet::new());
    while before.len() < candidates.len() {
        let dc = find_dc(cluster)?;
        if !candidates.contains(&dc) || !before.insert(dc) {
            return Err(format!("{} is the DC; candidates: {candidates:?}, before: {before:?}", host_name(dc)));
        }
        members(cluster).into_iter().try_for_each(|host| place_address(cluster, host))?;
        await_same_cib(cluster)?;
        cut_power_and_await_fencing(cluster, dc)?;
        restore_host(cluster, dc)?;
    }
    await_same_cib(cluster).map(drop)
}

/// Cuts each host off while it has the address and the power switch is broken. A Debian 13 host returns without its CIB.
pub(super) fn cut_off_each_host(cluster: &mut Cluster) -> Result<(), String> {
    let older = older_hosts(cluster);
    for host in members(cluster) {
        place_address(cluster, host)?;
        let lost = cut_off_until_fenced(cluster)?;
        if !older.contains(&lost) {
            let cib = cluster.lan().disk(lost, "/var/lib/pacemaker/cib");
            let files = fs::read_dir(&cib).and_then(Iterator::collect::<io::Result<Vec<_>>>);
            let deleted = files.and_then(|files| files.iter().try_for_each(|file| fs::remove_file(file.path())));
            deleted.map_err(|error| format!("{}: {error}", cib.display()))?;
        }
        restore_host(cluster, lost)?;
        await_same_cib(cluster)?;
    }
    Ok(())
}

/// Cuts each host with the older pacemaker off and connects it again, without fencing. Another host must take the
/// address. After the merge, one host must have it and all CIBs must become equal.
pub(super) fn split_and_merge(cluster: &mut Cluster) -> Result<(), String> {
    let fencing = ["crm_attribute", "-t", "crm_config", "-n", "stonith-enabled", "-v"];
    cluster.run_checked(0, SHORT_TIMEOUT, &[&fencing[..], &["false"]].concat())?;
    let all = members(cluster);
    for host in older_hosts(cluster) {
        place_address(cluster, host)?;
        cluster.lan().split(&[host]);
        let others: Vec<usize> = all.iter().copied().filter(|other| *other != host).collect();
        cluster.await_ring(&others)?;
        cluster.await_online(&others)?;
        cluster.wait_until(
            TIMEOUT,
            &format!("the address on one of the others than {}", host_name(host)),
            |cluster| matches!(cluster.holders(ADDRESS)[..], [one] if one != host),
        )?;
        cluster.lan().heal_all();
        cluster.await_ring(&all)?;
        cluster.await_online(&all)?;
        await_address_holder(cluster)?;
        await_same_cib(cluster)?;
    }
    cluster.run_checked(0, SHORT_TIMEOUT, &[&fencing[..], &["true"]].concat()).map(drop)
}

/// Cuts the power of the hosts with the older pacemaker for good, as at the end of an upgrade. A Debian 13 host becomes the DC.
pub(super) fn retire_older_hosts(cluster: &mut Cluster) -> Result<(), String> {
    let older = older_hosts(cluster);
    let rest: Vec<usize> = members(cluster).into_iter().filter(|host| !older.contains(host)).collect();
    for host in older {
        place_address(cluster, host)?;
        cut_power_and_await_fencing(cluster, host)?;
    }
    cluster.await_online(&rest)?;
    await_address_holder(cluster)?;
    if !rest.contains(&find_dc(cluster)?) {
        return Err("no Debian 13 host is the DC".to_owned());
    }
    rest.iter().try_for_each(|host| place_address(cluster, *host))?;
    await_same_cib_of(cluster, &rest).map(drop)
}
