//! Measures how time and number of frames grow with the ring's size, when it forms and when it forms again after a partition.

use super::check::BrokenGuarantee;
use super::cluster::Cluster;
use super::plan::{Plan, SECOND};
use core_types::{MILLIS, Nanos};

/// Numbers of hosts in the measured rings.
pub const SIZES: [usize; 5] = [2, 4, 8, 16, 32];
/// Interval between checks whether the ring has formed.
const STEP: Nanos = MILLIS;

/// The cost until one ring exists and its sync has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cost {
    /// Virtual time.
    pub time: Nanos,
    /// Number of frames that arrived at any host.
    pub frames: u64,
}

/// Returns the costs of a ring of `hosts`: when all start at once, and when two halves with rings of their own meet again.
/// `default_timers` selects corosync's timers instead of the simulation's short ones.
pub fn measure(hosts: usize, default_timers: bool) -> Result<(Cost, Cost), BrokenGuarantee> {
    let mut cluster = Cluster::new(Plan { default_timers, ..Plan::without_faults(1, hosts) }, None, false);
    cluster.start_all()?;
    let form = measure_until_stable(&mut cluster, true)?;
    cluster.run_until(cluster.moment.now + 5 * SECOND)?;
    cluster.split((1 << (hosts / 2)) - 1);
    measure_until_stable(&mut cluster, false)?;
    cluster.run_until(cluster.moment.now + 5 * SECOND)?;
    cluster.split(0);
    let again = measure_until_stable(&mut cluster, true)?;
    Ok((form, again))
}

/// Returns the cost of forming a ring of `hosts` with knet and `token_coefficient: 0`.
/// Its `frames` are packets, without the pings, probes and reports that also flow while no ring forms.
pub fn measure_with_knet(hosts: usize) -> Result<Cost, BrokenGuarantee> {
    let plan = Plan::without_faults(1, hosts);
    let plan = Plan { default_timers: true, token_coefficient: 0, relays: vec![true; hosts], ..plan };
    let mut cluster = Cluster::new(plan, None, false);
    cluster.start_all()?;
    measure_until_stable(&mut cluster, true)
}

/// Returns the cost until the others have a ring when one of `hosts` is stopped in order. Uses corosync's timers.
pub fn measure_clean_stop(hosts: usize) -> Result<Cost, BrokenGuarantee> {
    let mut cluster = Cluster::new(Plan { default_timers: true, ..Plan::without_faults(1, hosts) }, None, false);
    cluster.start_all()?;
    measure_until_stable(&mut cluster, true)?;
    cluster.run_until(cluster.moment.now + 5 * SECOND)?;
    cluster.stop(hosts - 1)?;
    measure_until(&mut cluster, |cluster| {
        let rings = cluster.judge.view.stable_rings();
        let left = rings.iter().any(|(_, members)| members.len() == hosts - 1);
        if left { Ok(()) } else { Err(BrokenGuarantee { rule: "T12", text: format!("rings: {rings:?}") }) }
    })
}

/// Runs the cluster until all hosts have ended the sync in one ring, or in exactly two rings if `one` is false. Returns
/// the cost.
fn measure_until_stable(cluster: &mut Cluster, one: bool) -> Result<Cost, BrokenGuarantee> {
    let halves = |cluster: &Cluster| cluster.judge.view.stable_rings().len() == 2;
    measure_until(cluster, |cluster| match cluster.judge.find_unstable_hosts(one) {
        None if one || halves(cluster) => Ok(()),
        None => Err(BrokenGuarantee { rule: "T12", text: "the halves form no rings".to_owned() }),
        Some(broken) => Err(broken),
    })
}

/// Runs the cluster until `check` succeeds, and returns the time and frames that this took. Fails with the error of
/// `check` after 120 virtual seconds, or if a guarantee is violated.
fn measure_until(
    cluster: &mut Cluster,
    check: impl Fn(&Cluster) -> Result<(), BrokenGuarantee>,
) -> Result<Cost, BrokenGuarantee> {
    let (start, frames) = (cluster.moment.now, cluster.frames);
    let bound = start + 120 * SECOND;
    loop {
        cluster.run_until(cluster.moment.now + STEP)?;
        match check(cluster) {
            Ok(()) => return Ok(Cost { time: cluster.moment.now - start, frames: cluster.frames - frames }),
            Err(broken) if cluster.moment.now > bound => return Err(broken),
            Err(_) => {}
        }
    }
}
