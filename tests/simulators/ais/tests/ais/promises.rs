//! A merge takes back no change that was acknowledged.

use crate::setup::{cluster, regroup};
use ais_sim::requests::*;
use ais_sim::{LEASE, Network, SECOND, Votes};
use core_ais_engine::PIECE_MAX;
use core_ais_messages::limits::REMOVALS_MAX;
use core_ais_messages::{Error, Mode, Reply, Request, TIME_END, ckpt, evt, msg};

fn unlink_checkpoint(text: &str) -> Request {
    Request::Ckpt(ckpt::Request::Unlink(name(text)))
}

/// Returns a change of each service, for a session that has made the requests of [`objects`].
fn changes() -> [Request; 5] {
    [
        create_section("s", "data"),
        send("q", "data"),
        unlink_checkpoint("c"),
        Request::Evt(evt::Request::Unlink(name("e"))),
        Request::Msg(msg::Request::Unlink(name("q"))),
    ]
}

fn objects() -> [Request; 3] {
    [open_checkpoint("c", Some(ROOMY)), open_channel("e"), open_queue(HANDLE, "q", 99, TIME_END)]
}

#[test]
fn a_minority_refuses_changes_and_still_reads_and_publishes() {
    let (mut network, [client, _, _]) = cluster(&[]);
    for request in objects() {
        network.call(client, request).unwrap();
    }
    regroup(&mut network, &[0, 1, 1]);

    for request in changes() {
        assert_eq!(network.call(client, request), Err(Error::TryAgain));
    }
    network.call(client, query(ckpt::Query::Status)).unwrap();
    network.call(client, publish("news", Vec::new(), SECOND)).unwrap();
}

#[test]
fn a_change_at_the_moment_of_a_split_succeeds_only_on_the_quorate_side() {
    for change in changes() {
        // with `late`, the change reaches only its sender's side of the old ring
        for (sides, late, error) in
            [([0, 1, 1], 9, Some(Error::Timeout)), ([0, 1, 1], 0, Some(Error::TryAgain)), ([0, 0, 1], 9, None)]
        {
            let (mut network, [client, _, _]) = cluster(&[]);
            for request in objects() {
                network.call(client, request).unwrap();
            }

            let call = network.begin(client, Mode::Wait, change.clone());
            network.regroup(&sides, late);
            assert_eq!(network.finish(call).unwrap().err(), error, "{change:?}");
        }
    }
}

#[test]
fn half_of_a_pair_accepts_changes_only_after_a_fencing() {
    for has_fencing in [false, true] {
        let mut network = Network::with_votes(2, PIECE_MAX, Votes::TwoNode);
        network.settle();
        let client = network.connect(0);
        for request in objects() {
            network.call(client, request).unwrap();
        }
        if has_fencing {
            network.enable_fencing();
        }

        let under_way = network.begin(client, Mode::Wait, send("q", "early"));
        network.regroup(&[0, 1], 9);
        network.wait(3 * LEASE);
        assert_eq!(network.finish(under_way), None);
        assert_eq!(network.call(client, create_section("s", "data")), Err(Error::TryAgain));

        network.confirm_fencing(1);
        network.wait(SECOND);
        assert_eq!(network.finish(under_way), Some(Ok(Reply::Done)));
        for request in changes() {
            network.call(client, request).unwrap();
        }
    }
}

#[test]
fn the_half_of_a_pair_that_has_fenced_the_other_wins_the_merge() {
    for (winner, is_restarted) in [(0, false), (1, false), (0, true), (1, true)] {
        let mut network = Network::with_votes(2, PIECE_MAX, Votes::TwoNode);
        network.enable_fabric_fencing();
        network.settle();
        let loser = network.connect(1 - winner);
        network.call(loser, open_checkpoint("c", Some(ROOMY))).unwrap();
        regroup(&mut network, &[0, 1]);
        if is_restarted {
            network.kill(winner);
            network.start(winner);
        }

        network.confirm_fencing(1 - winner);
        network.wait(SECOND);
        let writer = network.connect(winner);
        network.call(writer, open_checkpoint("c", Some(ROOMY))).unwrap();
        network.call(writer, create_section("s", "kept")).unwrap();
        assert_eq!(network.call(loser, create_section("s", "lost")), Err(Error::TryAgain));

        regroup(&mut network, &[0, 0]);
        assert_eq!(network.call(loser, read("s")), Ok(Reply::Vector { data: vec!["kept".into()], failure: None }));
    }
}

#[test]
fn a_returning_node_does_not_bring_back_what_was_removed() {
    let (mut network, [_, remover, other]) = cluster(&[]);
    network.call(remover, open_checkpoint("c", Some(ROOMY))).unwrap();
    network.call(other, open_channel("unlinked")).unwrap();
    network.call(remover, open_channel("e")).unwrap();
    let Ok(Reply::Published(event)) = network.call(remover, publish("old", Vec::new(), TIME_END)) else { panic!() };

    regroup(&mut network, &[0, 1, 1]);
    let removals = [
        unlink_checkpoint("c"),
        Request::Evt(evt::Request::Unlink(name("unlinked"))),
        Request::Evt(evt::Request::ClearRetention(HANDLE, event)),
    ];
    for request in removals.clone() {
        network.call(remover, request).unwrap();
    }

    regroup(&mut network, &[0, 0, 0]);
    for request in removals {
        assert_eq!(network.call(remover, request), Err(Error::NotExist));
    }
}

#[test]
fn only_the_latest_removals_are_remembered() {
    let (mut network, [_, remover, _]) = cluster(&[]);
    let names: Vec<_> = (0..=REMOVALS_MAX).map(|number| number.to_string()).collect();
    for text in &names {
        network.call(remover, open_checkpoint(text, Some(ROOMY))).unwrap();
        network.call(remover, Request::Ckpt(ckpt::Request::Close(HANDLE))).unwrap();
    }

    regroup(&mut network, &[0, 1, 1]);
    for text in &names {
        network.call(remover, unlink_checkpoint(text)).unwrap();
    }
    regroup(&mut network, &[0, 0, 0]);

    assert_eq!(network.call(remover, unlink_checkpoint("0")), Ok(Reply::Done));
    assert_eq!(network.call(remover, unlink_checkpoint("1")), Err(Error::NotExist));
}
