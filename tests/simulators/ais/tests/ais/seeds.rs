//! A few seeds of the simulation, and tests of its judge.

use ais_sim::{Flaw, Rule, run};
use std::collections::BTreeSet;

#[test]
fn clusters_with_faults_keep_all_guarantees() {
    let kinds =
        |seed| run(seed, None, false).unwrap_or_else(|violation| panic!("seed {seed}: {violation:?}")).into_keys();
    let seen: BTreeSet<_> = (0..125).flat_map(kinds).collect();
    for kind in [
        "writes",
        "received messages",
        "granted locks",
        "revoked locks",
        "joins",
        "crashes in a round",
        "new rings in a round",
        "merges in a pair",
    ] {
        assert!(seen.contains(kind), "no {kind}");
    }
}

/// Without the time of a boot, both states of this pair are equally old.
#[test]
fn the_node_of_a_pair_that_boots_later_loses_their_first_merge() {
    run(4_309_584_689, None, false).unwrap();
}

#[test]
fn a_slow_round_does_not_make_a_state_younger_than_that_of_a_booting_node() {
    run(9_000_979, None, false).unwrap();
}

#[test]
fn a_lone_daemon_does_not_report_a_change_after_it_has_lost_a_merge() {
    run(1374, None, false).unwrap();
}

#[test]
fn the_judge_names_the_rule_that_a_flaw_breaks() {
    for (flaw, rule) in [
        (Flaw::FalseQuorum, Rule::Quorum),
        (Flaw::EmptyWrites, Rule::WritesLast),
        (Flaw::EmptyMessages, Rule::MessagesArriveOnce),
        (Flaw::WeakLocks, Rule::NoConflict),
        (Flaw::LeakedSessions, Rule::Answers),
    ] {
        assert!(
            (0..20).any(|seed| run(seed, Some(flaw), false).is_err_and(|violation| violation.0 == rule)),
            "{flaw:?}"
        );
    }
}
