//! Runs a seed: a phase with faults, a phase without, and the final checks.

use super::check::{BrokenGuarantee, Counts};
use super::cluster::Cluster;
use super::mutation::Mutation;
use super::plan::{Plan, SECOND};
use super::report::Violation;
use core_types::Nanos;

/// Maximum number of rings that each host may enter within [`Plan::settle`] while one direction is cut, because it may try
/// again now and then.
const CHANGES_MAX: usize = 12;
/// Time after the last client's request until no message is on its way.
const QUIET: Nanos = 5 * SECOND;

/// The result of a run. A seed always gives the same one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// What the checkers counted.
    pub counts: Counts,
    /// A hash of all frames that arrived.
    pub digest: u64,
    /// Virtual time from the last fault until all hosts were in stable rings.
    pub time_to_stable: Nanos,
}

/// Runs a plan. Fails if it violates a guarantee.
pub fn run(plan: Plan, mutation: Option<Mutation>, trace: bool) -> Result<Outcome, Box<Violation>> {
    let mut cluster = Cluster::new(plan, mutation, trace);
    match run_phases(&mut cluster) {
        Ok(time_to_stable) => Ok(Outcome { counts: cluster.judge.counts(), digest: cluster.digest(), time_to_stable }),
        Err(broken) => Err(Box::new(cluster.history.report(&cluster.plan, cluster.moment, broken))),
    }
}

/// Runs a seed twice. Fails also if the results differ.
pub fn run_twice(seed: u64) -> Result<Outcome, Box<Violation>> {
    let first = run(Plan::new(seed), None, false)?;
    let second = run(Plan::new(seed), None, false)?;
    if first == second {
        return Ok(first);
    }
    let cluster = Cluster::new(Plan::new(seed), None, false);
    let text = format!("the second run of the seed differs: {first:?}, {second:?}");
    let broken = vec![BrokenGuarantee { rule: "determinism", text }];
    Err(Box::new(cluster.history.report(&cluster.plan, cluster.moment, broken)))
}

/// Runs the phase with faults, the phase without, and the final checks. Returns the virtual time from the end of the
/// faults until all rings were stable, or the violated guarantees.
fn run_phases(cluster: &mut Cluster) -> Result<Nanos, Vec<BrokenGuarantee>> {
    let one = |broken| vec![broken];
    cluster.start_all().map_err(one)?;
    cluster.faulty = true;
    cluster.next_act = cluster.moment.now;
    let end = cluster.moment.now + cluster.plan.faults;
    cluster.run_until(end).map_err(one)?;
    cluster.stop_faults().map_err(one)?;
    let faults_ended = cluster.moment.now;
    if cluster.plan.one_way {
        check_ring_changes(cluster).map_err(one)?;
    }
    await_stable_rings(cluster).map_err(one)?;
    let time_to_stable = cluster.moment.now - faults_ended;
    cluster.next_act = Nanos::MAX;
    check_idle(cluster).map_err(one)?;
    let broken = cluster.judge.finish(!cluster.plan.one_way);
    if broken.is_empty() { Ok(time_to_stable) } else { Err(broken) }
}

/// Checks that rings do not change all the time while one direction is cut. There may be several rings then.
fn check_ring_changes(cluster: &mut Cluster) -> Result<(), BrokenGuarantee> {
    cluster.run_until(cluster.moment.now + cluster.plan.settle)?;
    let before = cluster.judge.counts().rings;
    cluster.run_until(cluster.moment.now + cluster.plan.settle)?;
    let changes = cluster.judge.counts().rings - before;
    if changes > CHANGES_MAX * cluster.plan.hosts {
        let seconds = cluster.plan.settle / SECOND;
        return Err(BrokenGuarantee { rule: "T12", text: format!("{changes} rings in {seconds} s, one way cut") });
    }
    Ok(())
}

/// Runs the cluster until all hosts have ended the sync in one ring, or in any rings if one direction stays cut. Fails
/// (T12) after [`Plan::settle`].
fn await_stable_rings(cluster: &mut Cluster) -> Result<(), BrokenGuarantee> {
    let bound = cluster.moment.now + cluster.plan.settle;
    // Hosts that paused or lost the token have not noticed it yet.
    if !cluster.plan.one_way {
        cluster.run_until(cluster.moment.now + 2 * SECOND)?;
    }
    loop {
        match cluster.judge.find_unstable_hosts(!cluster.plan.one_way) {
            None => return Ok(()),
            Some(broken) if cluster.moment.now >= bound => return Err(broken),
            Some(_) => cluster.run_until(cluster.moment.now + SECOND / 4)?,
        }
    }
}

/// Runs the cluster after the clients have stopped, so that the last messages arrive. Fails if an idle engine uses too
/// much memory (T13), or if the hosts are not in one stable ring (T12) although no path is cut.
fn check_idle(cluster: &mut Cluster) -> Result<(), BrokenGuarantee> {
    cluster.run_until(cluster.moment.now + QUIET)?;
    let bound = cluster.moment.now + cluster.plan.settle;
    let done = |cluster: &Cluster| {
        cluster.judge.all_delivered() && cluster.judge.find_unstable_hosts(!cluster.plan.one_way).is_none()
    };
    if !cluster.plan.one_way
        && let Some(broken) = cluster.judge.find_unstable_hosts(true)
    {
        return Err(broken);
    }
    while cluster.plan.one_way && !done(cluster) && cluster.moment.now < bound {
        cluster.run_until(cluster.moment.now + SECOND / 4)?;
    }
    cluster.check_idle_memory()
}
