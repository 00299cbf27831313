//! Plays a scenario with all safeguards and with none, and checks that they add no harm.
//!
//! Both runs continue from one calm cluster, and their agents and reboots take equally long. Only the delays of messages
//! differ, once the runs have diverged.

use crate::{Cluster, Corosync, Outcome, Violation, administration::Administrator, harm::Harm, outcome::observe};
use core_messages::departure::Safeguards;
use scenario::{Rule, Scenario, Step};
use std::time::Duration;
use virtual_hosts::random::Random;

/// The number of timings with which a difference must show. Where steps race, either side can be the lucky one.
/// Some races have a window of a few milliseconds. Only a scenario that is about to fail tries all timings.
const TIMINGS: u64 = 64;

/// Runs a scenario whose first step waits for the calm.
/// All rules must hold with the safeguards. If they also hold without, that run must have at least as much harm.
pub(crate) fn run(scenario: &Scenario, is_traced: bool) -> Result<Outcome, Violation> {
    let seed = scenario.seed;
    let (start, steps) = scenario.steps.split_at(1);
    let mut calm = Cluster::new(seed, &scenario.configuration, Corosync::Model, is_traced);
    observe(&mut calm, seed, |cluster| Administrator::run(cluster, start))?;

    // A safeguard can save a transition, so that a resource moves before a node is back, and again after that. Such luck
    // depends on how long a reboot takes, so the harm must also show with other durations. That misses harm which needs rare ones.
    compare(calm.clone(), scenario, seed, steps).or_else(|violation| match violation.rule {
        Rule::Safeguards => {
            calm.is_traced = false;
            compare(calm, scenario, !seed, steps).map_err(|_| violation)
        }
        _ => Err(violation),
    })
}

/// Takes the steps with and without the safeguards. `durations` seeds the times of agents, fencings and reboots.
fn compare(
    mut calm: Cluster,
    scenario: &Scenario,
    durations: u64,
    steps: &[(Duration, Step)],
) -> Result<Outcome, Violation> {
    let seed = scenario.seed;
    calm.duration_seed = Some(durations);
    let (mut on, outcome) = play(&calm, seed, "none", steps);
    let outcome = outcome?;

    let mut excesses = Vec::new();
    let rounds = if scenario.configuration.has_batch_limit() { 2 } else { 1 };
    for timing in 0..rounds * TIMINGS {
        // The limit only decides how far a transition gets before it is aborted, so a second round tries that without it.
        if timing == TIMINGS {
            calm.set_option("batch-limit", "0");
        }
        let (mut off, result) = play(&calm, seed, "all", steps);
        let end = on.harm.counted_until().max(on.queue.now).max(off.queue.now);
        on.harm.advance(&on.nodes, end);
        off.harm.advance(&off.nodes, end);

        match on.harm.find_excess(&off.harm) {
            Some(excess) if result.is_ok() => excesses.push(excess),
            _ => return Ok(outcome),
        }
        calm.random = Random::new(seed + timing);
        calm.is_traced = false;
    }
    Err(Violation { seed, at: on.queue.now, rule: Rule::Safeguards, text: excesses.swap_remove(0) })
}

/// Takes the steps on a copy of a cluster, after `disabled` has become the value of the switch.
fn play(
    calm: &Cluster,
    seed: u64,
    disabled: &str,
    steps: &[(Duration, Step)],
) -> (Cluster, Result<Outcome, Violation>) {
    let mut cluster = Cluster { harm: Harm::since(calm.queue.now), ..calm.clone() };
    cluster.trace(&format!("{}={disabled}", Safeguards::PROPERTY));
    cluster.set_option(Safeguards::PROPERTY, disabled);

    let result = observe(&mut cluster, seed, |cluster| {
        Administrator::new(cluster).take_step(Step::CheckAll)?;
        Administrator::take_steps(cluster, steps)
    });
    (cluster, result)
}
