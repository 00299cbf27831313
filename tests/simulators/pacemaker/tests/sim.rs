//! Runs whole clusters with faults (`make sim` runs many more), and checks that the judge notices bugs.

use pacemaker_sim::{
    Kind, Mutation, Outcome, UPGRADE_WITH_FAULTS, moments::Selection, run, run_file, run_twice, shrink,
};
use scenario::{Rule, Scenario, Step, files_in};
use std::path::Path;
use xtask::pool;

/// Number of seeds. The module `slow` has further ones, also for the next constants.
const SEEDS: u64 = 8;
/// Number of seeds with an administrator, which take longer.
const SCENARIOS: u64 = 1;
/// Number of seeds with different releases.
const UPGRADES: u64 = 2;
/// Number of seeds with a story and two disturbances.
const STORY_SEEDS: u64 = 4;
/// The cases of `make sim ONLY=fault-points` that have failed in the past.
const FAILED_MOMENTS: &str = include_str!("failed-moments.txt");
/// Number of seeds within which each bug must be noticed.
const BUG_SEEDS: u64 = 80;

/// Stories with two disturbances that violated a guarantee in the past, with the cause.
const FIXED_STORIES: [u64; 2] = [
    601_021, // a node was fenced because the stop of its fence device had queued behind a hanging fencing
    603_398, // the same, when the DC gave up on that stop
];

#[test]
fn every_guarantee_holds_in_whole_clusters() {
    assert_eventful(&run_seeds(0..SEEDS, Kind::Faults));
}

#[test]
fn every_guarantee_holds_on_the_model_of_corosync() {
    assert_eventful(&run_seeds(0..SEEDS, Kind::Model));
    assert_no_violation(&run_stored("model", Kind::Model));
}

#[test]
fn every_guarantee_holds_during_and_after_a_rolling_upgrade() {
    assert_eventful(&run_seeds((0..UPGRADES).map(|number| number * UPGRADE_WITH_FAULTS), Kind::Upgrade));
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
    assert_no_violation(&run_seeds((0..STORY_SEEDS).chain(FIXED_STORIES), Kind::Moments));
}

#[test]
fn the_safeguards_add_no_harm_with_at_most_one_fault() {
    assert_no_violation(&run_seeds(0..STORY_SEEDS, Kind::Safeguards));
    assert_no_violation(&run_stored("safeguards", Kind::Safeguards));
}

#[test]
fn every_guarantee_holds_at_moments_that_have_failed() {
    let failed = FAILED_MOMENTS.lines().filter_map(|line| line.split_whitespace().next().filter(|name| *name != "#"));
    assert_moments(&failed.map(|name| Selection::new(name, 1)).collect::<Vec<_>>());
}

/// `make test ONLY=slow` runs these.
mod slow {
    use super::{
        SCENARIOS, SEEDS, STORY_SEEDS, UPGRADES, assert_eventful, assert_moments, assert_no_violation, run_seeds,
    };
    use pacemaker_sim::{Kind, UPGRADE_WITH_FAULTS, moments::Selection};
    use scenario::Story;

    /// One in this many cases of each story is played.
    const MOMENT_SAMPLE: usize = 400;

    #[test]
    #[ignore = "further seeds"]
    fn every_guarantee_holds_with_faults_and_upgrades() {
        assert_eventful(&run_seeds(SEEDS..40, Kind::Faults));
        assert_eventful(&run_seeds(SEEDS..40, Kind::Model));
        assert_eventful(&run_seeds((UPGRADES..8).map(|number| number * UPGRADE_WITH_FAULTS), Kind::Upgrade));
    }

    #[test]
    #[ignore = "further seeds"]
    fn every_guarantee_holds_with_an_administrator_and_in_stories() {
        assert_no_violation(&run_seeds(SCENARIOS..6, Kind::Administration));
        assert_no_violation(&run_seeds(SCENARIOS..6, Kind::Forecast));
        assert_no_violation(&run_seeds(STORY_SEEDS..20, Kind::Moments));
        assert_no_violation(&run_seeds(STORY_SEEDS..20, Kind::Safeguards));
    }

    #[test]
    #[ignore = "further seeds"]
    fn every_guarantee_holds_in_a_sample_of_each_story() {
        assert_moments(&Story::NAMES.map(|story| Selection::new(&format!("{story}/clean"), MOMENT_SAMPLE)));
    }
}

fn assert_moments(selections: &[Selection]) {
    let results = pool::map(selections, |selection| {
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

/// Runs some seeds, and the scenarios in a directory, which have violated a guarantee in the past.
fn assert_scenarios(directory: &str, kind: Kind) {
    assert_eventful(&[run_stored(directory, kind), run_seeds(0..SCENARIOS, kind)].concat());
}

/// Runs each scenario file in a directory beside this file.
fn run_stored(directory: &str, kind: Kind) -> Vec<Result<Outcome, String>> {
    let files = files_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join(directory)).unwrap();
    pool::map(files, |file| run_file(&file, kind, false))
}

/// Runs seeds on all processors, and a few of them twice.
fn run_seeds(seeds: impl IntoIterator<Item = u64>, kind: Kind) -> Vec<Result<Outcome, String>> {
    pool::map(seeds, |seed| {
        let result = if seed.is_multiple_of(20) { run_twice(seed, kind) } else { run(seed, kind, None, false) };
        result.map_err(|violation| violation.to_string())
    })
}

/// The runs must violate nothing, and must start resources and fence nodes often enough to prove something.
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
    let missed = pool::map(Mutation::ALL, |mutation| {
        let mut others = Vec::new();
        for seed in 0..BUG_SEEDS {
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

#[test]
fn a_failing_storm_shrinks_to_a_file_with_few_faults() {
    let mutation = Some(Mutation::NoRestart);
    let failure = (0..BUG_SEEDS).find_map(|seed| run(seed, Kind::Model, mutation, false).err()).unwrap();

    let (scenario, violation) = shrink(failure.seed, Kind::Model, mutation).unwrap();
    assert_eq!(violation.symptom(), failure.symptom());
    let is_fault = |step: &Step| !matches!(step, Step::AwaitHealth(_) | Step::BusyUsers | Step::Recover);
    assert!(scenario.steps.iter().filter(|(_, step)| is_fault(step)).count() <= 3, "{scenario}");
    assert_eq!(Scenario::parse(Path::new("shrunk"), &scenario.to_string()).unwrap().steps, scenario.steps);
}
