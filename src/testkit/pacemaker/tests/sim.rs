//! Runs whole clusters with faults (`make sim` runs many more), and checks that the judge notices bugs.

use pacemaker_sim::{
    FIRST_WITH_CLIENTS, Kind, Mutation, Outcome, Rule, UPGRADE_WITH_FAULTS, Violation, moments::Selection, run,
    run_file, run_twice,
};
use scenario::{Story, files_in};
use std::{
    path::Path,
    sync::atomic::{AtomicUsize, Ordering},
    thread,
};

/// Number of seeds.
const SEEDS: u64 = 20;
/// Number of seeds with an administrator, which take longer.
const SCENARIOS: usize = 6;
/// Number of seeds with different releases.
const UPGRADES: u64 = 8;
/// Number of seeds with a story and two disturbances.
const STORY_SEEDS: usize = 20;
/// One in this many cases of each story is played.
const MOMENT_SAMPLE: usize = 400;
/// The cases of `make moments` that have failed in the past.
const FAILED_MOMENTS: &str = include_str!("failed-moments.txt");
/// Number of seeds within which each bug must be noticed, without users and with them.
const BUG_SEEDS: u64 = 40;

/// Stories with two disturbances that violated a guarantee in the past, with the cause.
const FIXED_STORIES: [u64; 2] = [
    601_021, // a node was fenced because the stop of its fence device had queued behind a hanging fencing
    603_398, // the same, when the DC gave up on that stop
];

/// Scenarios in which a node without the safeguards saves a stop, because it shuts down and leaves a VM running.
const SKIPPED_STOPS: [u64; 2] = [2238, 2325];

/// Seeds that violated a guarantee in the past on the real corosync, with the cause.
const FIXED_ON_REAL: [u64; 26] = [
    326_363, // a late request to stop was applied to the successor of a controller that had crashed
    93379,   // a node that had started again and joined another partition stopped when it heard of its fencing
    82511,   // a new DC asked for ever for a CIB that its own CIB manager refused as older
    70090,   // a member from another partition replaced a value of an attribute daemon's backup with an older one
    55451,   // a fencer waited for the answer of another one that had been replaced without a change of the group
    50780,   // a restarted attribute daemon took a value from the CIB that was from before the node's start
    33004,   // a node that was alone lost its attributes because the CIB manager and the attribute daemon died together
    21547,   // a request to stop arrived after the node had started again, and stopped its next controller
    15334,   // the history from a node's join replaced a newer failure, so the resource was not recovered
    15256,   // a node lost its attributes because its daemon crashed right after a merge
    56,      // a DC counted an old failure again that came with the CIB of another partition
    74459,   // the DC stopped a node because the CIB still had the request of its former controller
    55533,   // a restarted controller did not wait for one that crashed before corosync had reported its members
    6226,    // the DC waited for an order that a node had ignored during an election
    20059,   // a node that was back before the result of its fencing did not join
    22435,   // the judge blamed a request for fencing that was older than the node's stop
    20488,   // a node whose controller died before it had joined counted as stopped
    12365,   // a node that was lost before it had answered the offer to join counted as stopped
    15899,   // a DC that had missed a node's request to stop ordered starts there for ever
    16664,   // the same
    6875,    // the DC waited for results of a controller that had been replaced without a change of the group
    25,      // a DC waited for the CIB of a node from an earlier join
    296,     // a node that returned during an election never got the vote
    396,     // a restarted controller had a node fenced whose controller had crashed just before
    1928,    // the correction of a restarted attribute daemon's value replaced a newer one
    994,     // the DCs of two partitions both counted a failure when these merged
];

/// The same on the model.
const FIXED_ON_MODEL: [u64; 16] = [
    9586,    // a result of fencing for an earlier transition was looked up in the current one
    3388,    // a new DC did not know that the former one had begun to start a resource
    2497,    // a node that was lost before it joined counted as stopped
    104,     // the DC's CIB was older than another one, which then stayed different
    48,      // a restarted CIB manager refused the CIB of the others
    227,     // a transition started while a node joined, which then waited for ever
    137,     // the DC waited for the CIB of a node that had lost its power
    188,     // old fencing in the history of others made a node end that had returned
    6575,    // a node waited for a DC that no longer led
    120_769, // a partition kept a node's attributes from before its power loss
    121_541, // a restarted CIB manager did not get an attribute before the controller had returned
    125_422, // a lost node counted as stopped, because an attribute daemon had added it to the CIB
    142_981, // the others restored a node's attributes from before its power loss, because its daemon crashed after the boot
    133_705, // a node stopped before it had looked for active resources, and was fenced
    128_166, // a node was fenced because its fencer had died while a fence device stopped
    217_589, // a node's messages overtook those that had waited for the network
];

/// Calls `job` for each number below `count`, on all processors. Returns the results in no particular order.
fn run_in_parallel<T: Send>(count: usize, job: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let next = AtomicUsize::new(0);
    let work = || {
        let mut results = Vec::new();
        loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            if number >= count {
                return results;
            }
            results.push(job(number));
        }
    };
    thread::scope(|scope| {
        let workers: Vec<_> =
            (0..thread::available_parallelism().map_or(1, usize::from)).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("no panic")).collect()
    })
}

#[test]
fn every_guarantee_holds_in_whole_clusters() {
    assert_guarantees(&FIXED_ON_REAL.into_iter().chain(0..SEEDS).collect::<Vec<u64>>(), Kind::Faults);
}

#[test]
fn every_guarantee_holds_on_the_model_of_corosync() {
    let seeds = FIXED_ON_MODEL.into_iter().chain(0..SEEDS).chain(FIRST_WITH_CLIENTS..FIRST_WITH_CLIENTS + SEEDS);
    assert_guarantees(&seeds.collect::<Vec<u64>>(), Kind::Model);
}

#[test]
fn every_guarantee_holds_during_and_after_a_rolling_upgrade() {
    assert_guarantees(&(0..UPGRADES).map(|number| number * UPGRADE_WITH_FAULTS).collect::<Vec<u64>>(), Kind::Upgrade);
}

#[test]
fn every_guarantee_holds_with_an_administrator() {
    assert_scenarios("administration", Kind::Administration);
}

#[test]
fn the_check_predicts_what_the_loss_of_a_node_leaves_down() {
    assert_scenarios("forecasts", Kind::Forecast);
}

#[test]
fn every_guarantee_holds_in_stories_with_two_disturbances() {
    let seeds: Vec<u64> = (0..).take(STORY_SEEDS).chain(FIXED_STORIES).collect();
    let results = run_in_parallel(seeds.len(), |number| run(seeds[number], Kind::Moments, None, false));
    assert_no_violation(&results);
}

#[test]
fn the_safeguards_add_no_harm_with_at_most_one_fault() {
    let seeds: Vec<u64> = (0..).take(STORY_SEEDS).chain(SKIPPED_STOPS).collect();
    let results = run_in_parallel(seeds.len(), |number| run(seeds[number], Kind::Safeguards, None, false));
    assert_no_violation(&results);

    assert_no_violation(&run_stored("safeguards", Kind::Safeguards));
}

#[test]
fn every_guarantee_holds_in_a_sample_of_each_story_and_at_moments_that_have_failed() {
    let samples = Story::NAMES.map(|story| Selection::new(&format!("{story}/clean"), MOMENT_SAMPLE));
    let failed = FAILED_MOMENTS.lines().filter_map(|line| line.split_whitespace().next().filter(|name| *name != "#"));
    let selections: Vec<Selection> = samples.into_iter().chain(failed.map(|name| Selection::new(name, 1))).collect();
    let results = run_in_parallel(selections.len(), |number| {
        let selection = &selections[number];
        let results: Vec<_> = selection.plots().into_iter().flat_map(|plot| selection.run(plot, false)).collect();
        assert!(!results.is_empty(), "{selection:?} has no case");
        results
    });
    assert_no_violation(&results.concat());
}

fn assert_no_violation(results: &[Result<Outcome, impl ToString>]) {
    let violations: Vec<String> =
        results.iter().filter_map(|result| result.as_ref().err().map(ToString::to_string)).collect();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

/// Runs seeds. They must violate nothing, and must start resources and fence nodes often enough to prove something.
fn assert_guarantees(seeds: &[u64], kind: Kind) {
    let results = run_in_parallel(seeds.len(), |number| run_seed(seeds[number], kind));
    assert_eventful(&results);
}

/// Does the same with some seeds, and with the scenarios in a directory, which have violated a guarantee in the past.
fn assert_scenarios(directory: &str, kind: Kind) {
    let mut results = run_stored(directory, kind);
    results.extend(run_in_parallel(SCENARIOS, |seed| {
        run_seed(seed as u64, kind).map_err(|violation| violation.to_string())
    }));
    assert_eventful(&results);
}

/// Runs each scenario file in a directory beside this file.
fn run_stored(directory: &str, kind: Kind) -> Vec<Result<Outcome, String>> {
    let files = files_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join(directory)).unwrap();
    run_in_parallel(files.len(), |number| run_file(&files[number], kind, false))
}

fn run_seed(seed: u64, kind: Kind) -> Result<Outcome, Violation> {
    if seed.is_multiple_of(20) { run_twice(seed, kind) } else { run(seed, kind, None, false) }
}

fn assert_eventful(results: &[Result<Outcome, impl ToString>]) {
    assert_no_violation(results);
    let starts: usize = results.iter().flatten().map(|outcome| outcome.starts).sum();
    let fencings: usize = results.iter().flatten().map(|outcome| outcome.fencings).sum();
    assert!(starts > 6 * results.len() && fencings > results.len(), "{starts} starts, {fencings} fencings");
}

/// Returns the rule that a bug must be seen to violate.
fn violated_rule(mutation: Mutation) -> Rule {
    match mutation {
        Mutation::LyingDevice | Mutation::LyingAgent => Rule::Once,
        Mutation::AlwaysQuorate => Rule::Fencing,
        Mutation::MissedValues => Rule::Attributes,
        Mutation::RepeatedNotifications => Rule::Failures,
        Mutation::NoRestart => Rule::Running,
        Mutation::MissedChanges
        | Mutation::MissedOrders
        | Mutation::LostAnswers
        | Mutation::LostResults
        | Mutation::LostFencing
        | Mutation::LostNotifications
        | Mutation::LostMetadata
        | Mutation::LostPlans => Rule::Leader,
    }
}

#[test]
fn the_judge_notices_bugs() {
    let missed = run_in_parallel(Mutation::ALL.len(), |number| {
        let mutation = Mutation::ALL[number];
        let mut others = Vec::new();
        for seed in (FIRST_WITH_CLIENTS..FIRST_WITH_CLIENTS + BUG_SEEDS).chain(0..BUG_SEEDS) {
            match run(seed, Kind::Model, Some(mutation), false).map_err(|violation| violation.rule) {
                Err(rule) if rule == violated_rule(mutation) => return None,
                Err(rule) if !others.contains(&rule) => others.push(rule),
                _ => {}
            }
        }
        Some(format!("{mutation:?} violates only {others:?}"))
    });
    let missed: Vec<String> = missed.into_iter().flatten().collect();
    assert!(missed.is_empty(), "{missed:?}");
}
