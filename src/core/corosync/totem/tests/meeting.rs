//! Tests of how fast nodes form a ring when they discover each other.

use core_totem::wire::{Frame, Join, Packet, parse, put_join};
use core_totem::{Action, Config, State, Totem};
use core_types::{MILLIS, Nanos, NodeId};

fn drain(totem: &mut Totem, now: Nanos) -> Vec<Action> {
    std::iter::from_fn(|| totem.next_action(now)).collect()
}

fn alone() -> Totem {
    let mut totem = Totem::new(Config::new(NodeId(1)), 0);
    totem.start(0);
    drain(&mut totem, 0);
    totem.finish_sync(0);
    assert_eq!(totem.state(), State::Operational);
    totem
}

/// Handles a join message from node 2 with these known nodes. Returns the resulting actions.
fn receive_join(totem: &mut Totem, now: Nanos, procs: &[u32]) -> Vec<Action> {
    receive_lists(totem, now, 2, procs, &[])
}

/// Handles a node's join message with these known and failed nodes. Returns the resulting actions.
fn receive_lists(totem: &mut Totem, now: Nanos, from: u32, procs: &[u32], failed: &[u32]) -> Vec<Action> {
    let [procs, failed] = [procs, failed].map(|nodes| nodes.iter().copied().map(NodeId).collect());
    let join = Join { run: None, nodeid: NodeId(from), from: NodeId(from), procs, failed, ring_seq: 0 };
    let mut frame = Vec::new();
    put_join(&mut frame, &join);
    totem.handle_frame(now, &frame);
    drain(totem, now)
}

fn tokens(actions: &[Action]) -> usize {
    actions.iter().filter(|action| matches!(action, Action::SendToken { to: NodeId(2), .. })).count()
}

/// Returns a node that has agreed with node 2 on a ring of two.
fn committed() -> Totem {
    let mut totem = alone();
    receive_join(&mut totem, MILLIS, &[1, 2]);
    let actions = receive_join(&mut totem, MILLIS, &[1, 2]);
    assert_eq!(totem.state(), State::Commit);
    assert_eq!(tokens(&actions), 1);
    totem
}

#[test]
fn a_member_that_learns_of_more_nodes_restarts_the_gather() {
    let mut totem = committed();
    receive_join(&mut totem, 2 * MILLIS, &[1, 2]);
    assert_eq!(totem.state(), State::Commit, "a join without new nodes restarted the gather");
    receive_join(&mut totem, 3 * MILLIS, &[1, 2, 3]);
    assert_eq!(totem.state(), State::Gather);
}

#[test]
fn a_node_that_is_accused_during_its_commit_does_not_wait_for_the_token() {
    let mut totem = committed();
    receive_lists(&mut totem, 2 * MILLIS, 2, &[1, 2], &[1]);
    run_until(&mut totem, 200 * MILLIS);
    assert_eq!(totem.state(), State::Operational);
    assert_eq!(totem.members(), [NodeId(1)]);
}

#[test]
fn a_commit_token_is_repeated_as_often_as_a_join() {
    let mut totem = committed();
    let config = Config::new(NodeId(1));
    assert!(config.join < config.token_retransmit);
    for times in 1..=3 {
        let now = MILLIS + Nanos::from(config.join) * MILLIS * times;
        totem.handle_timeout(now);
        assert_eq!(totem.state(), State::Commit);
        assert_eq!(tokens(&drain(&mut totem, now)), 1);
    }
}

#[test]
fn a_ring_is_announced_to_new_reachable_nodes() {
    let announcements =
        |actions: Vec<Action>| actions.iter().filter(|action| matches!(action, Action::Multicast { .. })).count();
    let mut totem = alone();
    totem.nodes_appeared(MILLIS);
    assert_eq!(announcements(drain(&mut totem, MILLIS)), 1);
    receive_join(&mut totem, MILLIS, &[1, 2, 3]);
    assert_eq!(totem.state(), State::Gather);
    totem.nodes_appeared(2 * MILLIS);
    assert_eq!(announcements(drain(&mut totem, 2 * MILLIS)), 0, "join messages already announce a node that gathers");
}

/// Runs a node's timers until this time, as a process that is not paused does. Returns the failed nodes of its last join message.
fn run_until(totem: &mut Totem, end: Nanos) -> Vec<NodeId> {
    let mut failed = Vec::new();
    while let Some(now) = totem.next_timeout().filter(|due| *due <= end) {
        totem.handle_timeout(now);
        for action in drain(totem, now) {
            if let Action::Multicast { frame } = action
                && let Ok(Frame { packet: Packet::Join(join), .. }) = parse(&frame)
            {
                failed = join.failed;
            }
        }
    }
    failed
}

#[test]
fn a_change_of_the_lists_gives_a_silent_node_another_consensus() {
    let mut totem = alone();
    receive_join(&mut totem, 0, &[1, 2, 3]);
    run_until(&mut totem, 3000 * MILLIS);
    receive_join(&mut totem, 3000 * MILLIS, &[1, 2, 3, 4]);
    assert_eq!(run_until(&mut totem, 6599 * MILLIS), []);
    assert!(run_until(&mut totem, 6600 * MILLIS).contains(&NodeId(3)));
}

#[test]
fn a_node_of_another_ring_is_given_up_at_once_if_it_accuses_a_node_that_is_still_heard() {
    let now = 3000 * MILLIS;
    for (last_heard, failed) in [(Some(now), vec![NodeId(2)]), (Some(0), Vec::new()), (None, Vec::new())] {
        let mut totem = alone();
        receive_join(&mut totem, 0, &[1, 2, 3]);
        if let Some(time) = last_heard {
            run_until(&mut totem, time);
            receive_lists(&mut totem, time, 3, &[1, 3], &[]);
        }

        run_until(&mut totem, now);
        receive_lists(&mut totem, now, 2, &[1, 2, 3], &[3]);
        assert_eq!(run_until(&mut totem, now + 500 * MILLIS), failed, "last heard at {last_heard:?}");
    }
}

/// Returns node 1 in a ring with node 2, whose join messages look like upstream's if wanted. They have just excluded node 3.
fn after_exclusion(is_mixed: bool, end: Nanos) -> Totem {
    let mut nodes = [1, 2].map(|id| Totem::new(Config::new(NodeId(id)), 0));
    nodes.iter_mut().for_each(|node| node.start(0));
    receive_lists(&mut nodes[0], 0, 3, &[1, 2, 3], &[]);

    for now in (1..=end / MILLIS).map(|millis| millis * MILLIS) {
        for from in [0, 1] {
            nodes[from].handle_timeout(now);
            for action in drain(&mut nodes[from], now) {
                let (Action::Multicast { frame } | Action::SendToken { frame, .. }) = action else { continue };
                let mut frame = frame.to_vec();
                if is_mixed && let Ok(Frame { packet: Packet::Join(join), .. }) = parse(&frame) {
                    frame.clear();
                    put_join(&mut frame, &Join { run: None, ..join });
                }
                nodes[1 - from].handle_frame(now, &frame);
            }
        }
    }

    let [first, _] = nodes;
    assert_eq!((first.state(), first.members()), (State::Operational, &[NodeId(1), NodeId(2)][..]));
    first
}

#[test]
fn a_member_of_a_mixed_ring_answers_an_excluded_node_as_upstream_does() {
    // The node is excluded after 3.6 s. It returns at once, or later with an accusation of the other member.
    for (now, failed) in [(4000 * MILLIS, &[][..]), (6000 * MILLIS, &[2])] {
        for (is_mixed, state) in [(true, State::Gather), (false, State::Operational)] {
            let mut totem = after_exclusion(is_mixed, now);
            receive_lists(&mut totem, now, 3, &[1, 2, 3], failed);
            assert_eq!(totem.state(), state, "mixed: {is_mixed}, failed: {failed:?}");
        }
    }
}

#[test]
fn a_starved_node_gives_up_on_silent_nodes_after_one_consensus() {
    let mut totem = alone();
    let old_ring = totem.ring();
    receive_join(&mut totem, 0, &[1, 2, 3]);

    // The process stands still for a second, and runs for a quarter. Consensus is due at 3.6 s.
    for resumed in [1000, 2250, 3500].map(|time| time * MILLIS) {
        totem.handle_timeout(resumed);
        drain(&mut totem, resumed);
        assert_eq!(totem.ring(), old_ring);
        run_until(&mut totem, resumed + 250 * MILLIS);
    }
    assert_ne!(totem.ring(), old_ring);
}
