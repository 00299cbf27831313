//! Runs clusters of fencers with faults (`make sim` runs many more), and checks that the judge notices bugs.

use pacemaker_sim::fencing::{Mutation, run, run_twice};
use scenario::Rule;

/// Number of seeds.
const SEEDS: u64 = 300;
/// Number of seeds within which each bug must be noticed.
const BUG_SEEDS: u64 = 200;

/// Seeds that violated a guarantee in the past, with the cause.
const FIXED: [u64; 1] = [
    196, // a device that had succeeded at one level was not used again for the next one
];

#[test]
fn every_guarantee_holds() {
    let mut fencings = 0;
    for seed in FIXED.into_iter().chain(0..SEEDS) {
        let result = if seed.is_multiple_of(20) { run_twice(seed) } else { run(seed, None, false) };
        fencings += result.unwrap_or_else(|violation| panic!("{violation}")).fencings;
    }
    assert!(fencings > 1000, "{fencings} fencings");
}

/// Returns the rule that a bug must be seen to violate.
fn violated_rule(mutation: Mutation) -> Rule {
    match mutation {
        Mutation::FailureIsSuccess | Mutation::ShortLevels => Rule::Fencing,
        Mutation::LostRequests | Mutation::RepeatedResults | Mutation::UnnoticedDeaths => Rule::Answers,
        Mutation::DifferentReports => Rule::Agreement,
        Mutation::NoLimits | Mutation::NoBans => Rule::Devices,
        Mutation::LostHistories => Rule::Leftovers,
        Mutation::LostEnds | Mutation::LostMessages | Mutation::NoDevices => Rule::Recovery,
    }
}

#[test]
fn the_judge_notices_bugs() {
    let mut missed = Vec::new();
    for mutation in Mutation::ALL {
        let rules = || (0..BUG_SEEDS).filter_map(|seed| Some(run(seed, Some(mutation), false).err()?.rule));
        if !rules().any(|rule| rule == violated_rule(mutation)) {
            missed.push(format!("{mutation:?} violates only {:?}", rules().take(10).collect::<Vec<Rule>>()));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}
