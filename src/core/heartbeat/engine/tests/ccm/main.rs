//! Simulated clusters of CCM. `SEEDS=0..10000` selects the random runs, and `TRACE=1` prints their messages.

mod cluster;

use cluster::{Cluster, Conditions};
use core_heartbeat_messages::client::ccm::{Membership, NODES_MAX};
use std::collections::BTreeSet;
use virtual_hosts::random::{Random, seeds};

/// Time in which a cluster must agree after its last fault, in milliseconds. A keepalive has 1,000.
const RECOVERY: u64 = 120_000;

/// Splits the nodes into two sides, by the bits of `sides`.
fn split(cluster: &mut Cluster, sides: u64) {
    cluster.cut(|from, to| (sides >> from & 1) != (sides >> to & 1));
}

fn inject_fault(cluster: &mut Cluster, nodes: usize, random: &mut Random) {
    let node = random.below(nodes as u64) as usize;
    match random.below(10) {
        0 => cluster.kill(node),
        1 => cluster.power_off(node),
        2 => split(cluster, random.draw()),
        3 => cluster.cut(|_, _| random.permille(200)),
        4 | 5 => split(cluster, 0),
        6 => cluster.set_conditions(Conditions {
            loss: random.choose(&[0, 20, 200]),
            copies: random.choose(&[0, 100]),
            jitter: random.choose(&[0, 500, 8000]),
        }),
        7 => cluster.start(node),
        _ => (0..nodes).for_each(|node| cluster.start(node)),
    }
}

/// Injects faults. Then each side of a lasting split must agree, and at last the whole cluster.
fn run_seed(seed: u64) {
    let mut random = Random::new(!seed);
    let nodes = 2 + random.below(6) as usize;
    let mut cluster = Cluster::new(nodes, seed);
    for _ in 0..40 {
        inject_fault(&mut cluster, nodes, &mut random);
        let longest = random.choose(&[5, 2000, 20_000]);
        cluster.run(random.below(longest));
    }
    cluster.set_conditions(Conditions { jitter: random.choose(&[0, 20, 500]), ..Conditions::default() });
    let running: Vec<usize> = (0..nodes).filter(|node| cluster.has_power(*node)).collect();
    running.iter().for_each(|node| cluster.start(*node));
    for sides in [if random.permille(500) { random.draw() } else { 0 }, 0] {
        split(&mut cluster, sides);
        cluster.run(RECOVERY);
        let views = cluster.view_count();
        cluster.run(40_000);
        let (left, right): (Vec<usize>, Vec<usize>) = running.iter().partition(|node| sides >> **node & 1 == 0);
        cluster.assert_agreed(&left);
        cluster.assert_agreed(&right);
        assert_eq!(cluster.view_count(), views, "seed {seed}: without faults, nothing changes");
    }
}

#[test]
fn clusters_with_random_faults_keep_the_invariants_and_converge() {
    seeds(0..200).for_each(run_seed);
}

#[test]
fn a_loss_is_agreed_as_soon_as_heartbeat_reports_it() {
    for (lost, others) in [(0, [1, 2]), (2, [0, 1])] {
        let mut cluster = Cluster::formed(3);
        cluster.power_off(lost);
        cluster.run(7100);
        cluster.assert_agreed(&others);
    }
}

#[test]
fn the_majority_keeps_its_quorum_during_a_merge() {
    let mut cluster = Cluster::formed(5);
    let before = cluster.history(0).len();
    split(&mut cluster, 0b11000);
    cluster.run(30_000);
    cluster.assert_agreed(&[3, 4]);
    split(&mut cluster, 0);
    cluster.run(30_000);
    cluster.assert_agreed(&[0, 1, 2, 3, 4]);
    assert!(cluster.history(0)[before..].iter().all(|membership| membership.has_quorum));
}

#[test]
fn a_node_that_reaches_only_the_leader_stays_alone() {
    let mut cluster = Cluster::formed(3);
    cluster.kill(0);
    cluster.cut(|from, to| from + to == 1);
    cluster.run(10_000);
    let before = cluster.history(1).len();
    cluster.start(0);
    cluster.run(RECOVERY);
    let sizes = |history: &[Membership]| history.iter().map(|view| view.members.len()).collect();
    assert_eq!(BTreeSet::from([1]), sizes(cluster.history(0)));
    assert_eq!(BTreeSet::from([2]), sizes(&cluster.history(1)[before..]));
}

#[test]
fn a_live_node_without_a_daemon_only_delays_the_start() {
    let mut cluster = Cluster::new(2, 0);
    cluster.start(1);
    cluster.kill(1);
    cluster.run(2000);
    cluster.start(0);
    cluster.run(35_000);
    assert_eq!(cluster.view_count(), 0);
    cluster.run(2000);
    cluster.assert_agreed(&[0]);
}

#[test]
fn nodes_from_all_over_the_largest_cluster_agree() {
    let mut cluster = Cluster::new(NODES_MAX, 0);
    let running: Vec<usize> = (0..NODES_MAX).step_by(9).collect();
    running.iter().for_each(|node| cluster.start(*node));
    cluster.run(30_000);
    cluster.assert_agreed(&running);
}
