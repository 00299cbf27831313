//! An exclusive lock has one holder, whatever happens to the holder's node.

use crate::setup::{cluster, has_warned, regroup};
use ais_sim::requests::*;
use ais_sim::{Client, LEASE, Network, SECOND, Votes};
use core_ais_engine::PIECE_MAX;
use core_ais_messages::lck::Status;
use core_ais_messages::{CallId, Error, Mode, Outcome, Reply};

const GRANTED: Outcome = Ok(Reply::Lock(Status::Granted));

/// Gives the first node the lock `r`. Returns its holder, and the call with which the second node waits for it.
fn contend(network: &mut Network) -> (Client, CallId) {
    network.settle();
    let [holder, waiter] = [0, 1].map(|node| open(network, node, "r"));
    assert_eq!(network.call(holder, lock(1, EXCLUSIVE)), GRANTED);

    let waiting = network.begin(waiter, Mode::Wait, lock(1, EXCLUSIVE));
    network.wait(SECOND);
    (holder, waiting)
}

fn open(network: &mut Network, node: usize, resource: &str) -> Client {
    let client = network.connect(node);
    network.call(client, open_resource(HANDLE, resource)).unwrap();
    client
}

#[test]
fn a_holder_that_is_cut_off_or_hangs_is_revoked_before_the_next_grant() {
    for hung in [None, Some(0)] {
        let mut network = Network::new(3, PIECE_MAX);
        let (holder, waiting) = contend(&mut network);
        network.hang(hung);
        regroup(&mut network, &[0, 1, 1]);
        assert_eq!(network.is_revoked(holder), hung.is_none());

        network.wait(LEASE);
        assert!(network.is_revoked(holder));
        assert_eq!(network.finish(waiting), None);

        network.wait(SECOND);
        assert_eq!(network.finish(waiting), Some(GRANTED));
    }
}

#[test]
fn the_loss_of_another_node_neither_revokes_nor_delays_a_lock() {
    let mut network = Network::new(3, PIECE_MAX);
    let (holder, waiting) = contend(&mut network);
    regroup(&mut network, &[0, 0, 1]);
    let other = open(&mut network, 1, "other");
    assert_eq!(network.call(other, lock(1, EXCLUSIVE)), GRANTED);

    network.wait(3 * LEASE);
    assert_eq!(network.call(holder, unlock(1)), Ok(Reply::Done));
    assert_eq!(network.finish(waiting), Some(GRANTED));
}

#[test]
fn the_locks_of_a_daemon_that_has_exited_are_released_at_once() {
    for (nodes, votes) in [(3, Votes::Majority), (2, Votes::TwoNode)] {
        let mut network = Network::with_votes(nodes, PIECE_MAX, votes);
        network.enable_fencing();
        let (_, waiting) = contend(&mut network);
        network.kill(0);
        regroup(&mut network, &[0, 1, 1][..nodes]);
        assert_eq!(network.finish(waiting), Some(GRANTED));
    }
}

#[test]
fn with_fencing_a_lost_node_keeps_its_locks_until_a_new_fencing() {
    for (nodes, votes) in [(3, Votes::Majority), (2, Votes::TwoNode)] {
        let mut network = Network::with_votes(nodes, PIECE_MAX, votes);
        network.enable_fencing();
        network.confirm_fencing(0);
        network.step_clocks(SECOND);
        let (_, waiting) = contend(&mut network);
        regroup(&mut network, &[0, 1, 1][..nodes]);
        network.wait(3 * LEASE);
        assert_eq!(network.finish(waiting), None);

        network.confirm_fencing(0);
        network.wait(SECOND);
        assert_eq!(network.finish(waiting), Some(GRANTED));
    }
}

#[test]
fn a_split_pair_without_fencing_keeps_its_holder_and_grants_nothing() {
    let mut network = Network::with_votes(2, PIECE_MAX, Votes::TwoNode);
    let (holder, waiting) = contend(&mut network);
    regroup(&mut network, &[0, 1]);
    network.wait(3 * LEASE);

    assert!(!network.is_revoked(holder));
    assert_eq!(network.finish(waiting), None);
    for node in [0, 1] {
        let other = open(&mut network, node, "other");
        assert_eq!(network.call(other, lock(1, EXCLUSIVE)), Err(Error::TryAgain));
    }
    assert!(has_warned(&network, "corosync-quorumtool -e 1"));
}

#[test]
fn after_fabric_fencing_the_holder_is_revoked_before_the_next_grant() {
    for (nodes, votes, hung) in [(3, Votes::Majority, Some(0)), (2, Votes::TwoNode, Some(0)), (2, Votes::TwoNode, None)]
    {
        let mut network = Network::with_votes(nodes, PIECE_MAX, votes);
        network.enable_fabric_fencing();
        let (holder, waiting) = contend(&mut network);
        network.hang(hung);
        regroup(&mut network, &[0, 1, 1][..nodes]);
        network.confirm_fencing(0);

        let granted = (0..60).find_map(|_| {
            let was_revoked = network.is_revoked(holder);
            network.wait(SECOND);
            Some((network.finish(waiting)?, was_revoked))
        });
        assert_eq!(granted, Some((GRANTED, true)), "{votes:?}, {hung:?}");
    }
}

#[test]
fn the_half_of_a_pair_that_wins_a_fabric_fencing_keeps_its_lock() {
    let mut network = Network::with_votes(2, PIECE_MAX, Votes::TwoNode);
    network.enable_fabric_fencing();
    let (holder, _) = contend(&mut network);
    regroup(&mut network, &[0, 1]);
    network.wait(20 * SECOND);

    network.confirm_fencing(1);
    network.wait(60 * SECOND);
    assert_eq!(network.call(holder, unlock(1)), Ok(Reply::Done));
}

#[test]
fn a_daemon_that_starts_in_half_of_a_pair_grants_nothing_before_a_fencing() {
    let mut network = Network::with_votes(2, PIECE_MAX, Votes::TwoNode);
    contend(&mut network);
    regroup(&mut network, &[0, 1]);
    network.kill(1);
    network.start(1);
    network.wait(3 * LEASE);

    let rival = open(&mut network, 1, "r");
    assert_eq!(network.call(rival, lock(1, EXCLUSIVE)), Err(Error::TryAgain));

    network.confirm_fencing(0);
    network.wait(SECOND);
    assert_eq!(network.call(rival, lock(1, EXCLUSIVE)), GRANTED);
}

#[test]
fn a_holder_yields_to_a_peer_that_starts_its_daemon_in_the_split_and_wins_a_fabric_fencing() {
    let mut network = Network::with_votes(2, PIECE_MAX, Votes::TwoNode);
    network.enable_fabric_fencing();
    let (holder, _) = contend(&mut network);
    network.kill(1);
    network.settle();
    regroup(&mut network, &[0, 1]);
    network.start(1);
    network.confirm_fencing(0);

    let rival = open(&mut network, 1, "r");
    while !network.is_revoked(holder) {
        assert_eq!(network.call(rival, lock(1, EXCLUSIVE)), Err(Error::TryAgain));
        network.wait(SECOND);
    }

    network.wait(2 * LEASE);
    assert_eq!(network.call(rival, lock(1, EXCLUSIVE)), GRANTED);
}

#[test]
fn half_of_a_pair_does_not_wait_for_a_peer_that_had_no_daemon() {
    let mut network = Network::with_votes(2, PIECE_MAX, Votes::TwoNode);
    [0, 1].into_iter().for_each(|node| network.kill(node));
    network.start(1);
    network.settle();
    regroup(&mut network, &[0, 1]);

    let client = open(&mut network, 1, "r");
    assert_eq!(network.call(client, lock(1, EXCLUSIVE)), GRANTED);
}

#[test]
fn a_grant_that_the_other_nodes_have_missed_is_not_reported() {
    let (mut network, [cut, other, _]) = cluster(&[open_resource(HANDLE, "r")]);
    let unseen = network.begin(cut, Mode::Wait, lock(1, EXCLUSIVE));
    network.regroup(&[0, 1, 1], 9);

    assert_eq!(network.finish(unseen), None);
    assert!(network.is_revoked(cut));
    assert_eq!(network.call(other, lock(1, EXCLUSIVE)), GRANTED);
}

#[test]
fn a_majority_that_was_split_itself_still_waits_for_a_hung_holder() {
    let mut network = Network::new(3, PIECE_MAX);
    contend(&mut network);
    network.hang(Some(0));
    regroup(&mut network, &[0, 1, 2]);
    regroup(&mut network, &[0, 1, 1]);

    let rival = open(&mut network, 2, "r");
    assert_eq!(network.call(rival, lock(1, EXCLUSIVE)), Err(Error::Timeout));
}

#[test]
fn beside_a_daemon_that_sends_no_removals_the_round_itself_releases_a_lost_node() {
    const REMOVALS: [u8; 2] = [1, 3];
    let mut network = Network::new(3, PIECE_MAX);
    let (_, waiting) = contend(&mut network);
    network.regroup(&[0, 1, 1], 0);
    network.deliver_all();
    while (0..3).any(|node| network.order(node)) {
        network.deliver_all();
        network.next_packet(2).into_iter().filter(|packet| packet.starts_with(&REMOVALS)).for_each(Vec::clear);
    }
    assert_eq!(network.finish(waiting), Some(GRANTED));
}
