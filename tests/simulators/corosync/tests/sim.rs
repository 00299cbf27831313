//! Runs whole clusters with faults, seed by seed (`make sim` runs many more), and checks that each checker detects its bugs. A
//! seed that violates a guarantee prints a report and the command that repeats it.

use corosync_sim::{Mutation, Plan, SECOND, VARIED_FROM, Violation, figures, run, run_twice, sick};
use std::ops::Range;
use xtask::pool;

/// Number of seeds, on healthy and on sick networks. The module `slow` has further ones.
const SEEDS: u64 = 40;
/// Every so many seeds one is run twice.
const TWICE_INTERVAL: u64 = 10;
/// Number of seeds within which each injected bug must be detected.
const BUG_SEEDS: u64 = 120;

/// Panics with the full report of each violation, if there are any.
fn assert_no_violations(violations: impl Iterator<Item = Box<Violation>>) {
    let reports: Vec<String> = violations.map(|violation| violation.to_string()).collect();
    assert!(reports.is_empty(), "{} seeds violated guarantees:\n{}", reports.len(), reports.join("\n"));
}

#[test]
fn every_guarantee_holds() {
    assert_guarantees(0..SEEDS);
}

/// Runs seeds. They must violate nothing, and must have enough messages and rings to prove something.
fn assert_guarantees(seeds: Range<u64>) {
    let outcomes = pool::map(seeds, |number| match number % TWICE_INTERVAL {
        0 => run_twice(VARIED_FROM + number),
        _ => run(Plan::new(VARIED_FROM + number), None, false),
    });
    let held: Vec<_> = outcomes.iter().filter_map(|outcome| outcome.as_ref().ok().copied()).collect();
    let sum = |of: fn(&corosync_sim::Outcome) -> usize| held.iter().map(of).sum::<usize>() / held.len().max(1);
    let (sent, delivered) = (sum(|one| one.counts.sent), sum(|one| one.counts.delivered));
    let (groups, rings) = (sum(|one| one.counts.group_delivered), sum(|one| one.counts.rings));
    assert_no_violations(outcomes.into_iter().filter_map(Result::err));
    assert!(sent > 200 && delivered > sent && groups > 200 && rings > 10, "{sent} {delivered} {groups} {rings}");
}

#[test]
fn every_rule_holds_on_sick_networks() {
    let fixed = [
        91,        // with short timers, the usual pauses between frames ended each backoff
        523,       // after a pause, a node went on with an old token
        2040,      // a node entered commit before it had sent its accusation
        3326,      // an outdated join message made a healthy node wait for five minutes
        3852,      // a node that had failed to receive gathered for ever
        6415,      // after a pause, a node committed a ring that the others had given up
        6752,      // the frames of a node that had restarted unnoticed counted as duplicates
        10336,     // a node that had agreed and then stalled was excluded sooner than upstream would
        10428,     // a node that was accused during its commit claimed quorum for too long
        20203,     // after random cuts, the late accusations of each failed merge spoiled the next one
        24564,     // misleading beacons ended one backoff after another
        1_002_240, // attempts to join that failed at once started no backoff, and never ended
        7_000_963, // a mute representative ignored the accusations during its commit, and kept its quorum
    ];
    assert_rules_on_sick_networks((0..SEEDS).map(|number| sick::SEQUELS_FROM + number).chain(fixed));
}

fn assert_rules_on_sick_networks(seeds: impl Iterator<Item = u64>) {
    let outcomes = pool::map(seeds, |seed| sick::run_seed(seed, false));
    assert_no_violations(outcomes.into_iter().filter_map(Result::err));
}

#[test]
fn twice_as_many_hosts_form_a_ring_with_at_most_five_times_the_packets() {
    let [half, all] = [64, 128].map(|hosts| figures::measure_with_knet(hosts).expect("the ring is there").frames);
    assert!(all <= 5 * half, "{half} packets for 64 hosts, {all} for 128");
}

/// Seeds that violated a guarantee in the past, with the cause.
#[test]
fn fixed_seeds_still_pass() {
    let seeds = [
        5,             // a host alone in its ring waited forever for a poll of its quorum device
        0,             // a process died during a sync, and its leave overtook its join
        183,           // the same with the process's messages
        2589, // the window of last_man_standing ended during a sync, and hosts that had not answered yet counted as gone
        1157, // groups learned in an aborted sync were still used in the next one
        8_000_157, // four small rings ignored each other in turns, and never merged
        3_441_731_511, // a message from before a sync brought back the vote of a dead quorum device
    ];
    assert_no_violations(seeds.into_iter().filter_map(|seed| run(Plan::new(seed), None, false).err()));
}

/// Each bug must be detected by its own checker.
#[test]
fn every_injected_bug_is_detected() {
    let missed: Vec<String> = pool::map(Mutation::ALL, check_detection).into_iter().filter_map(Result::err).collect();
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

/// Runs seeds with an injected bug until one violates a guarantee that the bug should violate. Fails after
/// [`BUG_SEEDS`] seeds, and lists the guarantees that were violated instead.
fn check_detection(mutation: Mutation) -> Result<(), String> {
    let mut seen = Vec::new();
    for seed in 0..BUG_SEEDS {
        let hosts = 4 + 2 * (seed as usize % 2);
        let mut plan = Plan::with_hosts(seed, hosts);
        (plan.one_way, plan.faults) = (false, 25 * SECOND);
        plan.voting = mutation.voting().unwrap_or(plan.voting);
        let Err(violation) = run(plan, Some(mutation), false) else { continue };
        let rules = violation.broken.iter().map(|broken| broken.rule);
        if rules.clone().any(|rule| mutation.violated_rules().contains(&rule)) {
            return Ok(());
        }
        seen.extend(rules);
    }
    seen.sort_unstable();
    seen.dedup();
    let wanted = mutation.violated_rules();
    Err(format!("{mutation:?} should violate one of {wanted:?}; in {BUG_SEEDS} seeds it violated {seen:?}"))
}

#[test]
fn rings_of_32_hosts_form_again_after_a_split() {
    let (form, again) = figures::measure(32, false).expect("the ring is there");
    assert!(form.frames > 0 && again.frames > 0);
}

#[test]
fn hosts_that_announce_their_end_are_not_waited_for() {
    let cost = figures::measure_clean_stop(3).expect("the ring of two is there");
    assert!(cost.time < SECOND, "{cost:?}: as slow as a lost token");
}

/// `make test ONLY=slow` runs these.
mod slow {
    use super::{SEEDS, assert_guarantees, assert_rules_on_sick_networks};
    use corosync_sim::sick;

    #[test]
    #[ignore = "further seeds"]
    fn every_guarantee_holds() {
        assert_guarantees(SEEDS..200);
    }

    #[test]
    #[ignore = "further seeds"]
    fn every_rule_holds_on_sick_networks() {
        assert_rules_on_sick_networks((SEEDS..200).map(|number| sick::SEQUELS_FROM + number));
    }
}
