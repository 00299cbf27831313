//! What splits, merges and clocks do to each service.

use crate::setup::{cluster, has_warned, regroup};
use ais_sim::requests::*;
use ais_sim::{Client, LEASE, Network, SECOND, Votes};
use core_ais_engine::PIECE_MAX;
use core_ais_messages::lck::{Status, Wish};
use core_ais_messages::{Change, Error, Event, Mode, Outcome, Reply, Request, amf, ckpt, lck, msg};

const GRANTED: Outcome = Ok(Reply::Lock(Status::Granted));

fn section(text: &str) -> Outcome {
    Ok(Reply::Vector { data: vec![text.into()], failure: None })
}

#[test]
fn the_side_that_was_quorate_last_wins_against_a_larger_one() {
    let (mut network, [stale, _, _, _, current]) = cluster(&[open_checkpoint("c", Some(ROOMY))]);
    regroup(&mut network, &[0, 0, 1, 1, 1]);
    assert_eq!(network.call(stale, create_section("s", "minority")), Err(Error::TryAgain));
    network.call(current, create_section("s", "majority")).unwrap();
    regroup(&mut network, &[0, 0, 1, 2, 3]);
    regroup(&mut network, &[0, 0, 1, 2, 0]);
    assert_eq!(network.call(stale, read("s")), section("majority"));
    assert!(has_warned(&network, "checkpoint 'c' of the losing side"));
}

/// Gives a new session a checkpoint and a queue with a text in them, and a lock.
fn fill(network: &mut Network, node: usize, text: &str) -> Client {
    let client = network.connect(node);
    let checkpoint = [open_checkpoint("c", Some(ROOMY)), create_section("s", text)];
    let queue = [open_queue(HANDLE, "q", 99, SECOND), send("q", text)];
    for request in checkpoint.into_iter().chain(queue).chain([open_resource(HANDLE, "r"), lock(1, EXCLUSIVE)]) {
        network.call(client, request).unwrap();
    }
    network.advance(SECOND);
    client
}

#[track_caller]
fn assert_filled(network: &mut Network, client: Client, text: &str) {
    assert_eq!(network.call(client, read("s")), section(text));
    assert!(matches!(network.call(client, get()), Ok(Reply::Message(got)) if got.message.data == text.as_bytes()));
    assert_eq!(network.call(client, unlock(1)), Ok(Reply::Done));
}

#[test]
fn a_node_that_has_booted_alone_loses_against_its_running_peer() {
    for votes in [Votes::TwoNode, Votes::NoProvider] {
        for (booted, have_met, is_used) in (0..8).map(|bits| (bits & 1, bits & 2 != 0, bits & 4 != 0)) {
            let mut network = Network::with_votes(2, PIECE_MAX, votes);
            if !have_met {
                network.power_off(booted);
            }
            let running = fill(&mut network, 1 - booted, "old");
            network.power_off(booted);
            network.start(booted);
            network.settle();
            // half of a pair refuses all that
            if is_used && votes == Votes::NoProvider {
                fill(&mut network, booted, "new");
            }
            regroup(&mut network, &[0, 0]);
            assert_filled(&mut network, running, "old");
        }
    }
}

#[test]
fn a_restarted_majority_wins_only_if_it_was_used() {
    for is_used in [false, true] {
        let (mut network, [_, _, _]) = cluster(&[]);
        let old = fill(&mut network, 2, "old");
        regroup(&mut network, &[0, 0, 1]);
        [0, 1].into_iter().for_each(|node| network.kill(node));
        [0, 1].into_iter().for_each(|node| network.start(node));
        network.settle();
        let new = is_used.then(|| fill(&mut network, 0, "new"));
        regroup(&mut network, &[0, 0, 0]);
        match new {
            Some(new) => assert_filled(&mut network, new, "new"),
            None => {
                assert!(network.is_revoked(old));
                let reader = network.connect(2);
                network.call(reader, open_checkpoint("c", None)).unwrap();
                assert_eq!(network.call(reader, read("s")), section("old"));
            }
        }
    }
}

#[test]
fn an_unlinked_checkpoint_of_the_loser_stays_readable() {
    let (mut network, [loser, winner, _]) = cluster(&[open_checkpoint("c", Some(ROOMY))]);
    network.call(loser, create_section("s", "mine")).unwrap();
    network.call(loser, Request::Ckpt(ckpt::Request::Unlink(name("c")))).unwrap();
    regroup(&mut network, &[0, 1, 1]);
    network.call(winner, overwrite("s", "theirs")).unwrap();
    regroup(&mut network, &[0, 0, 0]);
    assert_eq!(network.call(loser, read("s")), section("mine"));
    assert_ne!(network.call(winner, read("s")), section("mine"));
}

#[test]
fn retention_ignores_the_time_of_day_and_the_other_sides_clock() {
    for (seconds, expected) in [(9, Ok(Reply::Done)), (11, Err(Error::NotExist))] {
        let (mut network, [_, reader, _]) = cluster(&[]);
        regroup(&mut network, &[0, 1, 2]);
        network.kill(2);
        network.start(2);
        let creator = network.connect(2);
        network
            .call(creator, open_checkpoint("c", Some(ckpt::Attributes { retention: 10 * SECOND, ..ROOMY })))
            .unwrap();
        network.call(creator, Request::Finalize).unwrap();
        regroup(&mut network, &[0, 0, 0]);
        network.kill(0);
        network.step_clocks(86_400 * SECOND);
        network.advance(seconds * SECOND);
        network.settle();
        assert_eq!(network.call(reader, open_checkpoint("c", None)), expected);
    }
}

#[test]
fn a_merge_brings_each_retained_event_once() {
    let (mut network, clients @ [first, second, _]) = cluster(&[open_channel("e"), subscribe(1, Vec::new())]);
    network.call(first, publish("before", Vec::new(), SECOND)).unwrap();
    regroup(&mut network, &[0, 1, 1]);
    network.call(first, publish("left", Vec::new(), SECOND)).unwrap();
    network.call(second, publish("right", Vec::new(), SECOND)).unwrap();
    regroup(&mut network, &[0, 0, 0]);
    assert_eq!(clients.map(|client| network.events(client).len()), [3; 3]);
}

#[test]
fn an_orphan_lock_of_a_lost_node_stays_until_it_is_purged() {
    let (mut network, [lost, waiter, other]) = cluster(&[open_resource(HANDLE, "r")]);
    assert_eq!(network.call(lost, lock(1, Wish { outlives_holder: true, ..EXCLUSIVE })), GRANTED);
    let waiting = network.begin(waiter, Mode::Wait, lock(1, EXCLUSIVE));
    network.settle();
    regroup(&mut network, &[0, 1, 1]);
    network.wait(LEASE + SECOND);
    assert_eq!(network.finish(waiting), None);
    assert_eq!(network.call(other, lock(1, EXCLUSIVE)), Ok(Reply::Lock(Status::Orphaned)));
    network.call(other, Request::Lck(lck::Request::Purge(HANDLE))).unwrap();
    assert_eq!(network.finish(waiting), Some(GRANTED));
    regroup(&mut network, &[0, 0, 0]);
    assert_eq!(network.call(waiter, unlock(1)), Ok(Reply::Done));
    assert_eq!(network.call(other, lock(2, EXCLUSIVE)), GRANTED);
}

#[test]
fn during_a_join_timeout_0_waits_and_another_one_ends_the_call_without_an_effect() {
    let (mut network, [patient, hasty, _]) = cluster(&[]);
    network.kill(2);
    network.start(2);
    network.deliver_all();
    let waits = network.begin(patient, Mode::WaitFor(0), open_checkpoint("a", Some(ROOMY)));
    let ends = network.begin(hasty, Mode::WaitFor(SECOND), open_checkpoint("b", Some(ROOMY)));
    network.advance(2 * SECOND);
    assert_eq!([waits, ends].map(|call| network.finish(call)), [Some(Ok(Reply::Done)), Some(Err(Error::Timeout))]);
    assert_eq!(network.call(hasty, open_checkpoint("b", None)), Err(Error::NotExist));
}

#[test]
fn a_message_that_corosync_loses_is_noticed_at_the_next_one_and_sent_again() {
    let (mut network, [writer, reader]) = cluster(&[open_checkpoint("c", Some(ROOMY))]);
    network.begin(writer, Mode::Wait, create_section("s", "old"));
    network.next_packet(0).unwrap().clear();
    let second = network.begin(writer, Mode::Wait, overwrite("s", "new"));
    assert_eq!(network.finish(second), None);
    network.advance(SECOND);
    assert_eq!(network.finish(second), Some(Ok(Reply::Done)));
    assert_eq!(network.call(reader, read("s")), section("new"));
    assert!(has_warned(&network, "missing message from node 1"));
}

#[test]
fn a_local_policy_prefers_the_senders_node_until_its_queue_is_full() {
    let (mut network, [far, near]) = cluster(&[]);
    network.call(far, group("g", msg::GroupRequest::Create(msg::Policy::LocalRoundRobin))).unwrap();
    for (client, queue) in [(far, "far"), (near, "near")] {
        network.call(client, open_queue(HANDLE, queue, 2, 0)).unwrap();
        network.call(client, group("g", msg::GroupRequest::Insert(name(queue)))).unwrap();
    }
    for receiver in [near, near, far, far] {
        network.call(near, send("g", "x")).unwrap();
        assert_eq!(network.events(receiver), [Event::MessageReceived(HANDLE)]);
    }
    assert_eq!(network.call(near, send("g", "x")), Err(Error::QueueFull));
}

#[test]
fn an_error_report_reaches_a_component_on_another_node() {
    let (mut network, [agent, reporter]) = cluster(&[]);
    network.call(agent, define("a", String::new(), SECOND)).unwrap();
    for (request, has_failed) in
        [(amf::ClusterRequest::ReportError(name("a")), true), (amf::ClusterRequest::ClearError(name("a")), false)]
    {
        network.call(reporter, Request::Amf(amf::Request::Cluster(request))).unwrap();
        let health = network.call(agent, component("a", amf::Operation::Monitor));
        assert!(matches!(health, Ok(Reply::Health(health)) if health.failure.is_some() == has_failed));
    }
}

#[test]
fn a_losers_queue_handle_stays_valid_unless_the_winner_has_opened_the_queue() {
    let (mut network, [loser, winner, _]) = cluster(&[]);
    network.call(loser, open_queue(HANDLE, "q", 9, SECOND)).unwrap();
    for (request, error) in [(send("q", "news"), None), (open_queue(HANDLE, "q", 9, SECOND), Some(Error::BadHandle))] {
        regroup(&mut network, &[0, 1, 1]);
        network.call(winner, request).unwrap();
        regroup(&mut network, &[0, 0, 0]);
        assert_eq!(network.call(loser, get()).err(), error);
    }
}

/// Gives a session's component a state, and returns what its callback says about the active component.
fn assign(network: &mut Network, client: Client, state: amf::HaState) -> (String, amf::Transition) {
    let command = component(&client.node.to_string(), amf::Operation::Command(amf::Command::Assign(state)));
    let call = network.begin(client, Mode::Wait, command);
    let Some(Event::Component { invocation, callback: amf::Callback::SetCsi(set), .. }) = network.events(client).pop()
    else {
        panic!("no callback")
    };
    network.call(client, Request::Amf(amf::Request::Response { invocation, is_ok: true })).unwrap();
    assert_eq!(network.finish(call), Some(Ok(Reply::Done)));
    (set.active.to_string(), set.transition)
}

#[test]
fn a_new_active_component_learns_how_its_predecessor_has_ended() {
    use amf::{HaState, Transition};
    let (mut network, clients @ [first, second, third]) = cluster(&[]);
    for client in clients {
        network.call(client, define(&client.node.to_string(), String::new(), SECOND)).unwrap();
        network.call(client, component(&client.node.to_string(), amf::Operation::Register)).unwrap();
    }
    assert_eq!(assign(&mut network, first, HaState::Active), (String::new(), Transition::NewAssign));
    network.call(third, Request::Amf(amf::Request::Cluster(amf::ClusterRequest::Track(name("csi"), CHANGES)))).unwrap();
    network.kill(0);
    let list = vec![(amf::Member { component: name("0"), state: HaState::Active, rank: 1 }, Change::Removed)];
    assert_eq!(network.events(third), [Event::ProtectionGroup { csi: name("csi"), list, members: 0 }]);
    assert_eq!(assign(&mut network, second, HaState::Active), ("0".to_owned(), Transition::NotQuiesced));
    assign(&mut network, second, HaState::Quiesced);
    assert_eq!(assign(&mut network, third, HaState::Active), ("1".to_owned(), Transition::Quiesced));
}
