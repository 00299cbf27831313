//! Runs a seed.

use crate::{
    Cluster, Corosync,
    administration::{self, Administrator},
    events::Event,
    faults::Storm,
    judge::{Flaw, Rule},
    moments,
    mutation::Mutation,
    node::{Node, node_id},
    outcome::{Outcome, Violation, observe},
    safeguards, upgrade,
};
use core_xml::{Document, Limits};
use scenario::{Resource, Scenario, Venue, WATCH};
use std::{path::Path, time::Duration};

/// Time until a new cluster must run.
const START: Duration = Duration::from_secs(60);
/// The part of it in which its controllers only wait for a DC, by default.
const DEADTIME: Duration = Duration::from_secs(20);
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
    /// A storm: 2, 3 or 5 nodes have many faults, also in corosync's network.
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
    /// Returns the scenario of a seed. That of a storm has no steps yet, and a story has none.
    fn scenario(self, seed: u64) -> Option<Scenario> {
        match self {
            Kind::Administration | Kind::Forecast => Some(Scenario::new(seed, Venue::Simulator)),
            Kind::Safeguards => Some(Scenario::with_one_fault(seed)),
            Kind::Faults | Kind::Model | Kind::Upgrade => Some(Scenario::storm(seed)),
            Kind::Moments => None,
        }
    }
}

/// Simulates a cluster for a seed. `mutation` injects a bug. `is_traced` prints all events.
///
/// # Errors
/// The first violation of a [`Rule`].
pub fn run(seed: u64, kind: Kind, mutation: Option<Mutation>, is_traced: bool) -> Result<Outcome, Violation> {
    match kind.scenario(seed) {
        Some(scenario) => run_scenario(&scenario, kind, mutation, is_traced),
        None => moments::run_seed(seed, is_traced),
    }
}

/// Returns a short scenario that fails as a seed does, with its violation. `None` if the seed passes or has no scenario.
#[must_use]
pub fn shrink(seed: u64, kind: Kind, mutation: Option<Mutation>) -> Option<(Scenario, Violation)> {
    let mut scenario = kind.scenario(seed)?;
    if scenario.is_storm {
        let mut cluster = new_storm_cluster(&scenario, kind, mutation, false);
        play_storm(&mut cluster, &scenario, kind).err()?;
        scenario.steps = cluster.storm_steps;
        for index in (1..scenario.steps.len()).rev() {
            let previous = scenario.steps[index - 1].0;
            scenario.steps[index].0 -= previous;
        }
        // The first fault comes at once.
        scenario.steps.iter_mut().take(1).for_each(|(pause, _)| *pause = Duration::ZERO);
    }

    let violation_of = |scenario: &Scenario| run_scenario(scenario, kind, mutation, false).err();
    let symptom = violation_of(&scenario)?.symptom();
    let scenario = scenario.shrink(|scenario| violation_of(scenario).is_some_and(|other| other.symptom() == symptom));
    violation_of(&scenario).map(|violation| (scenario, violation))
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
    if scenario.is_storm {
        return play_storm(&mut new_storm_cluster(scenario, kind, mutation, is_traced), scenario, kind);
    }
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
    /// A seed with corosync's default timers.
    const SEED: u64 = 1;

    observe(&mut new_storm_cluster(&Scenario::plain_pair(SEED), Kind::Faults, None, true), SEED, |cluster| {
        cluster.schedule_first_boots();
        await_health(cluster, START, Cluster::find_recovery_flaw)?;

        let begin = cluster.queue.now;
        cluster.power_off_address_node();
        await_health(cluster, STABILIZE_TIMEOUT, Cluster::find_failover_flaw)?;
        Ok(cluster.queue.now - begin)
    })
}

/// Returns the cluster of a storm, without power.
fn new_storm_cluster(scenario: &Scenario, kind: Kind, mutation: Option<Mutation>, is_traced: bool) -> Cluster {
    let configuration =
        scenario.own_configuration().replace("</configuration>", "<nodes/><constraints/></configuration>");
    let text = format!(
        "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'>\
         {configuration}<status/></cib>"
    );
    let cib = Document::parse(&text, Limits::default()).expect("valid XML");
    let hosts = scenario.hosts().iter().enumerate();
    let nodes = hosts.map(|(index, host)| Node::new(host.name().to_owned(), Some(node_id(index)), cib.clone()));

    let corosync = if kind == Kind::Model { Corosync::Model } else { Corosync::Real };
    let mut cluster = Cluster::new(scenario.seed, nodes.collect(), corosync, mutation, is_traced);
    cluster.judge.resources = cib.walk(cib.root()).nodes().filter_map(|node| Resource::named(cib.id(node)?)).collect();
    cluster
}

/// Boots or upgrades the cluster of a storm, and has its faults happen.
fn play_storm(cluster: &mut Cluster, scenario: &Scenario, kind: Kind) -> Result<Outcome, Violation> {
    observe(cluster, scenario.seed, |cluster| {
        if kind == Kind::Upgrade {
            upgrade::run(cluster)?;
            if scenario.steps.is_empty() && !scenario.seed.is_multiple_of(UPGRADE_WITH_FAULTS) {
                return Ok(Duration::ZERO);
            }
        } else {
            cluster.schedule_first_boots();
        }
        run_phases(cluster, scenario)
    })
}

/// Waits for the cluster, injects faults, and checks that it recovers and stays healthy. Then checks the failover from a
/// node that stays off. Without steps, the seed draws the faults. Returns the time for the recovery, or the first violation.
fn run_phases(cluster: &mut Cluster, scenario: &Scenario) -> Result<Duration, Flaw> {
    await_health(cluster, START, Cluster::find_recovery_flaw)?;

    cluster.judge.only_daemons = true;
    if scenario.steps.is_empty() {
        cluster.storm = Some(Storm::new(scenario.seed, cluster.corosync));
        cluster.queue.add(Duration::ZERO, Event::Fault);
    }
    let mut delay = Duration::ZERO;
    for (pause, step) in &scenario.steps {
        delay += *pause;
        cluster.queue.add(delay, Event::Step(*step));
    }
    cluster.start_clients();
    cluster.run_until(cluster.queue.now + FAULTS.max(delay))?;

    cluster.repair_faults();
    let begin = cluster.queue.now;
    await_health(cluster, RECOVERY, Cluster::find_recovery_flaw)?;
    let recovery = cluster.queue.now - begin;
    cluster.run_until(cluster.queue.now + CALM)?;
    if cluster.queue.now >= cluster.last_plan.max(cluster.judge.last_disturbance) + WATCH {
        cluster.check_idle_dc()?;
    }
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
    let (begin, end) = (cluster.queue.now.max(DEADTIME), cluster.queue.now + limit);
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
