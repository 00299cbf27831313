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
    let procs = procs.iter().copied().map(NodeId).collect();
    let join = Join { run: None, nodeid: NodeId(2), from: NodeId(2), procs, failed: Vec::new(), ring_seq: 0 };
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
