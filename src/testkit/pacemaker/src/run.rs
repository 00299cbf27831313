//! Runs a seed.

use crate::{
    Cluster, Corosync,
    administration::{self, Administrator},
    events::Event,
    judge::{Flaw, Rule},
    moments,
    mutation::Mutation,
    node::{Node, node_id},
    outcome::{Outcome, Violation, observe},
    safeguards, upgrade,
};
use core_xml::{Document, Limits};
use scenario::Scenario;
use std::{path::Path, time::Duration};

/// The first seed with users who change attributes, on the model of corosync. On the real one, all seeds have them.
pub const FIRST_WITH_CLIENTS: u64 = 100_000;
/// Time until a new cluster must run.
const START: Duration = Duration::from_secs(60);
/// Maximum number of faults that are aimed at a protocol step. Half of the seeds have them.
const TARGETED_FAULTS_MAX: usize = 12;
/// Time with faults.
const FAULTS: Duration = Duration::from_secs(90);
/// Time after the faults in which everything must be well again. Nodes may boot, and a last fencing may take its time.
const RECOVERY: Duration = Duration::from_secs(300);
/// Time in which everything must be well after the last change of a daemon, a node or the network.
const STABILIZE_TIMEOUT: Duration = Duration::from_secs(30);
/// Time after which everything must still be well.
const CALM: Duration = Duration::from_secs(20);
/// Time for a repair that is under way then.
const REPAIR: Duration = Duration::from_secs(10);

/// The seeds of [`Kind::Upgrade`] that are multiples of this have faults after the upgrade.
pub const UPGRADE_WITH_FAULTS: u64 = 17;

/// What happens to a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// 2, 3 or 5 nodes with one fixed configuration have many faults, also in corosync's network.
    Faults,
    /// The same on a model of corosync, which delivers messages at once or in the next ring.
    Model,
    /// 3 nodes follow the configuration and the steps of a [`Scenario`].
    Administration,
    /// Nodes with 2.1.5, 2.1.7 and 3.0.0 are upgraded to 3.0.0 one by one. Multiples of [`UPGRADE_WITH_FAULTS`] then have
    /// the faults of [`Kind::Faults`], which take much longer.
    Upgrade,
    /// A story of [`moments`] has two disturbances.
    Moments,
    /// An administered cluster loses a node in a calm state, for which `cluster-status check` has made a prediction.
    Forecast,
    /// A scenario with at most one fault runs with all safeguards and with none.
    Safeguards,
}

impl Kind {
    /// Returns the scenario of a seed. `None` if this kind chooses its faults while the cluster runs.
    #[must_use]
    pub fn scenario(self, seed: u64) -> Option<Scenario> {
        match self {
            Kind::Administration | Kind::Forecast => Some(Scenario::new(seed)),
            Kind::Safeguards => Some(Scenario::with_one_fault(seed)),
            Kind::Faults | Kind::Model | Kind::Upgrade | Kind::Moments => None,
        }
    }
}

/// Simulates a cluster for a seed. `mutation` injects a bug. `is_traced` prints all events.
///
/// # Errors
/// The first violation of a [`Rule`].
pub fn run(seed: u64, kind: Kind, mutation: Option<Mutation>, is_traced: bool) -> Result<Outcome, Violation> {
    if kind == Kind::Moments {
        return moments::run_seed(seed, is_traced);
    }
    if let Some(scenario) = kind.scenario(seed) {
        return run_scenario(&scenario, kind, mutation, is_traced);
    }

    let corosync = if kind == Kind::Model { Corosync::Model } else { Corosync::Real };
    observe(&mut Cluster::new(seed, new_nodes(seed), corosync, mutation, is_traced), seed, |cluster| {
        if kind != Kind::Upgrade {
            cluster.schedule_first_boots();
            return run_phases(cluster, seed);
        }
        upgrade::run(cluster)?;
        if seed.is_multiple_of(UPGRADE_WITH_FAULTS) { run_phases(cluster, seed) } else { Ok(Duration::ZERO) }
    })
}

/// Simulates a scenario file. [`Kind::Forecast`] and [`Kind::Safeguards`] add their checks.
///
/// # Errors
/// The first line that is invalid or that the simulator lacks, or else the first violation of a [`Rule`].
pub fn run_file(path: &Path, kind: Kind, is_traced: bool) -> Result<Outcome, String> {
    let scenario = Scenario::read(path)?;
    if let Some(reason) = scenario.unsimulated {
        return Err(reason);
    }
    run_scenario(&scenario, kind, None, is_traced).map_err(|violation| format!("{violation} ({})", path.display()))
}

fn run_scenario(
    scenario: &Scenario,
    kind: Kind,
    mutation: Option<Mutation>,
    is_traced: bool,
) -> Result<Outcome, Violation> {
    if kind == Kind::Safeguards {
        return safeguards::run(scenario, is_traced);
    }

    let cluster = administration::new_cluster(scenario.seed, &scenario.configuration, Corosync::Real, is_traced);
    observe(&mut Cluster { mutation, ..cluster }, scenario.seed, |cluster| match kind {
        Kind::Forecast => administration::forecast::run(cluster, scenario),
        _ => Administrator::run(cluster, &scenario.steps),
    })
}

/// Prints all events while one of two nodes, the one with the virtual IP, loses its power. `make demo` shows them.
///
/// # Errors
/// The first violation of a [`Rule`].
pub fn trace_failover() -> Result<Outcome, Violation> {
    /// A seed with two nodes and corosync's default timers.
    const SEED: u64 = 1;

    observe(&mut Cluster::new(SEED, new_nodes(SEED), Corosync::Real, None, true), SEED, |cluster| {
        cluster.schedule_first_boots();
        await_health(cluster, START, Cluster::find_recovery_flaw)?;

        let begin = cluster.queue.now;
        cluster.power_off_address_node();
        await_health(cluster, STABILIZE_TIMEOUT, Cluster::find_failover_flaw)?;
        Ok(cluster.queue.now - begin)
    })
}

/// Returns the nodes for a seed, each with the fixed configuration on its disk.
fn new_nodes(seed: u64) -> Vec<Node> {
    let count = [3, 2, 3, 5][usize::try_from(seed % 4).unwrap_or(0)];
    let names: Vec<String> = (1..=count).map(|number| format!("n{number}")).collect();
    let text = include_str!("cib.xml").replace("NODES", &names.join(" "));
    let cib = Document::parse(&text, Limits::default()).expect("valid XML");
    names.into_iter().enumerate().map(|(index, name)| Node::new(name, Some(node_id(index)), cib.clone())).collect()
}

/// Waits for the cluster, injects faults, and checks that it recovers and stays healthy. Then checks the failover from a
/// node that stays off. Returns the time for the recovery, or the first violation.
fn run_phases(cluster: &mut Cluster, seed: u64) -> Result<Duration, Flaw> {
    await_health(cluster, START, Cluster::find_recovery_flaw)?;
    cluster.judge.only_daemons = seed.is_multiple_of(3);
    cluster.queue.add(Duration::ZERO, Event::Fault);
    if cluster.corosync == Corosync::Real && !(seed / 8).is_multiple_of(2) {
        cluster.targeted_faults_left = TARGETED_FAULTS_MAX;
    }
    // older seeds stay as they were when they found bugs
    if seed >= FIRST_WITH_CLIENTS || cluster.corosync == Corosync::Real {
        cluster.start_clients();
    }
    cluster.run_until(cluster.queue.now + FAULTS)?;
    cluster.queue.retain(|event| !matches!(event, Event::Fault | Event::TargetedFault | Event::Change));
    cluster.repair_faults();
    let begin = cluster.queue.now;
    await_health(cluster, RECOVERY, Cluster::find_recovery_flaw)?;
    let recovery = cluster.queue.now - begin;
    cluster.run_until(cluster.queue.now + CALM)?;
    // a failure that had not been noticed yet may just be repaired
    await_health(cluster, REPAIR, Cluster::find_recovery_flaw)?;
    // failover must not depend on the return of the lost node
    cluster.power_off_address_node();
    await_health(cluster, STABILIZE_TIMEOUT, Cluster::find_failover_flaw)?;
    Ok(recovery)
}

/// Runs the cluster until `find_flaw`, called every virtual second, finds nothing. Fails with the flaw after `limit`,
/// or after [`STABILIZE_TIMEOUT`] without a disturbance.
fn await_health(cluster: &mut Cluster, limit: Duration, find_flaw: fn(&Cluster) -> Option<Flaw>) -> Result<(), Flaw> {
    let (begin, end) = (cluster.queue.now, cluster.queue.now + limit);
    loop {
        cluster.run_until(cluster.queue.now + Duration::from_secs(1))?;
        match find_flaw(cluster) {
            None => return Ok(()),
            Some(flaw)
                if cluster.queue.now >= end.min(begin.max(cluster.judge.last_disturbance) + STABILIZE_TIMEOUT) =>
            {
                return Err(flaw);
            }
            Some(_) => {}
        }
    }
}

/// Runs a seed twice. Fails also if the results differ.
///
/// # Errors
/// The first violation of a [`Rule`].
pub fn run_twice(seed: u64, kind: Kind) -> Result<Outcome, Violation> {
    let (first, second) = (run(seed, kind, None, false)?, run(seed, kind, None, false)?);
    if first == second {
        return Ok(first);
    }
    let text = format!("{first:?}, then {second:?}");
    Err(Violation { seed, at: Duration::ZERO, rule: Rule::Determinism, text })
}
