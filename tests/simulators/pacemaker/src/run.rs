//! Runs a seed.

use crate::{
    Cluster, Corosync,
    administration::{self, Administrator},
    events::Event,
    faults::Storm,
    moments,
    mutation::Mutation,
    outcome::{Outcome, Violation, observe},
    safeguards, upgrade,
};
use scenario::{Flaw, Rule, Scenario, Step, Venue};
use std::{path::Path, time::Duration};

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
    /// Returns the scenario of a seed. That of a storm has no faults yet, and a story has none.
    fn scenario(self, seed: u64) -> Option<Scenario> {
        match self {
            Kind::Administration | Kind::Forecast => Some(Scenario::new(seed, Venue::Simulator)),
            Kind::Safeguards => Some(Scenario::with_one_fault(seed)),
            Kind::Faults | Kind::Model | Kind::Upgrade => Some(Scenario::storm(seed)),
            Kind::Moments => None,
        }
    }

    /// Returns whether a seed draws its faults while the cluster runs.
    fn is_storm(self) -> bool {
        matches!(self, Kind::Faults | Kind::Model | Kind::Upgrade)
    }
}

/// Simulates a cluster for a seed. `mutation` injects a bug. `is_traced` prints all events.
///
/// # Errors
/// The first violation of a [`Rule`].
pub fn run(seed: u64, kind: Kind, mutation: Option<Mutation>, is_traced: bool) -> Result<Outcome, Violation> {
    match kind.scenario(seed) {
        Some(scenario) if kind.is_storm() => {
            play_storm(&mut new_cluster(&scenario, kind, mutation, is_traced), &scenario, kind)
        }
        Some(scenario) => run_scenario(&scenario, kind, mutation, is_traced),
        None => moments::run_seed(seed, is_traced),
    }
}

/// Returns a short scenario that fails as a seed does, with its violation. `None` if the seed passes or has no scenario.
#[must_use]
pub fn shrink(seed: u64, kind: Kind, mutation: Option<Mutation>) -> Option<(Scenario, Violation)> {
    let mut scenario = kind.scenario(seed)?;
    if kind.is_storm() {
        let mut cluster = new_cluster(&scenario, kind, mutation, false);
        play_storm(&mut cluster, &scenario, kind).err()?;
        insert_faults(&mut scenario, &cluster.storm_steps);
    }

    let violation_of = |scenario: &Scenario| run_scenario(scenario, kind, mutation, false).err();
    let symptom = violation_of(&scenario)?.symptom();
    let scenario = scenario.shrink(|scenario| violation_of(scenario).is_some_and(|other| other.symptom() == symptom));
    violation_of(&scenario).map(|violation| (scenario, violation))
}

/// Writes the faults that a storm has had, each with its time, into its scenario.
fn insert_faults(scenario: &mut Scenario, faults: &[(Duration, Step)]) {
    let first = scenario.steps.iter().position(|(_, step)| *step == Step::Recover).expect("a storm");
    // The first fault comes at once.
    let mut previous = faults.first().map_or_default(|(at, _)| *at);
    for (recovery, &(at, step)) in (first..).zip(faults) {
        scenario.steps[recovery].0 -= at - previous;
        scenario.steps.insert(recovery, (at - previous, step));
        previous = at;
    }
}

/// Simulates a scenario file. The `kind` can add checks, an upgrade before the steps, or the model of corosync.
///
/// # Errors
/// The first line that is invalid or that the simulator lacks, or else the first violation of a [`Rule`].
pub fn run_file(path: &Path, kind: Kind, is_traced: bool) -> Result<Outcome, String> {
    let scenario = Scenario::read(path)?;
    scenario.check_venue(Venue::Simulator)?;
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

    observe(&mut new_cluster(scenario, kind, mutation, is_traced), scenario.seed, |cluster| {
        if kind == Kind::Forecast {
            return administration::forecast::run(cluster, scenario);
        }
        start(cluster, kind)?;
        Administrator::take_steps(cluster, &scenario.steps)
    })
}

/// Prints all events while one of two nodes, the one with the virtual IP, loses its power. `make demo` shows them.
///
/// # Errors
/// The first violation of a [`Rule`].
pub fn trace_failover() -> Result<Outcome, Violation> {
    /// A seed with corosync's default timers.
    const SEED: u64 = 1;

    run_scenario(&Scenario::failover(SEED), Kind::Faults, None, true)
}

/// Returns the cluster of a scenario, without power.
fn new_cluster(scenario: &Scenario, kind: Kind, mutation: Option<Mutation>, is_traced: bool) -> Cluster {
    let corosync = if kind == Kind::Model { Corosync::Model } else { Corosync::Real };
    let cluster = Cluster { mutation, ..Cluster::new(scenario.seed, &scenario.configuration, corosync, is_traced) };
    cluster.trace(&format!("{:?}", scenario.configuration));
    cluster
}

/// Boots a cluster, and upgrades it if that is the kind of the run.
fn start(cluster: &mut Cluster, kind: Kind) -> Result<(), Flaw> {
    if kind == Kind::Upgrade {
        return upgrade::run(cluster);
    }
    cluster.schedule_first_boots();
    Ok(())
}

/// Takes the steps of a storm. From the end of the first one until [`Step::Recover`], its seed draws faults.
fn play_storm(cluster: &mut Cluster, scenario: &Scenario, kind: Kind) -> Result<Outcome, Violation> {
    observe(cluster, scenario.seed, |cluster| {
        start(cluster, kind)?;
        if kind == Kind::Upgrade && !scenario.seed.is_multiple_of(UPGRADE_WITH_FAULTS) {
            return Ok(Duration::ZERO);
        }

        let (first, others) = scenario.steps.split_at(1);
        Administrator::take_steps(cluster, first)?;
        cluster.storm = Some(Storm::new(scenario.seed, cluster.corosync));
        cluster.queue.add(Duration::ZERO, Event::Fault);
        Administrator::take_steps(cluster, others)
    })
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
