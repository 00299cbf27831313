//! Tests with invalid frames: they must not cause panics, unlimited growth or endless loops.

use core_totem::wire::{Frame, Packet, Token, parse, put_token};
use core_totem::{Action, Config, Group, State, Totem};
use core_types::{Guarantee, MILLIS, Nanos, NodeId};
use proptest::prelude::*;

const NODES: u32 = 3;
/// Maximum number of actions for one input. A full queue of frames and messages causes far fewer.
const ACTIONS_MAX: usize = 50_000;

/// Nodes on a network without losses, and the frames that they sent.
struct Ring {
    now: Nanos,
    nodes: Vec<Totem>,
    sent: Vec<Vec<u8>>,
    /// Changes the next regular token on its way.
    forgery: Option<fn(&mut Token)>,
}

impl Ring {
    fn formed(nodes: u32) -> Self {
        let timers = |id| Config { token: 100, token_retransmit: 23, hold: 8, consensus: 120, ..Config::new(id) };
        let node = |id| Totem::new(Config { mtu: 1472, ..timers(NodeId(id)) }, 0);
        let mut ring = Ring { now: 0, nodes: (1..=nodes).map(node).collect(), sent: Vec::new(), forgery: None };
        for index in 0..ring.nodes.len() {
            ring.nodes[index].start(0);
        }
        ring.run(400);
        assert!(ring.nodes.iter().all(|node| node.members().len() == nodes as usize), "the ring did not form");
        ring
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms {
            self.now += MILLIS;
            for index in 0..self.nodes.len() {
                self.nodes[index].handle_timeout(self.now);
            }
            self.exchange(4);
        }
    }

    /// Carries out all nodes' actions this many times.
    fn exchange(&mut self, rounds: usize) {
        for _ in 0..rounds {
            for index in 0..self.nodes.len() {
                let mut actions = 0;
                while let Some(action) = self.nodes[index].next_action(self.now) {
                    actions += 1;
                    assert!(actions < ACTIONS_MAX, "one input causes endless actions");
                    match action {
                        Action::SendToken { to, frame } => self.send_token(NodeId(index as u32 + 1), to, &frame),
                        Action::Multicast { frame, .. } => self.send(&frame, |other| other != index),
                        Action::Configuration(configuration) if !configuration.transitional => {
                            self.nodes[index].finish_sync(self.now);
                        }
                        _ => {}
                    }
                }
            }
        }
    }

    fn send_token(&mut self, from: NodeId, to: NodeId, frame: &[u8]) {
        let mut frame = frame.to_vec();
        if let Ok(Frame { packet: Packet::Token(mut token), .. }) = parse(&frame)
            && let Some(forge) = self.forgery.take()
        {
            forge(&mut token);
            frame.clear();
            put_token(&mut frame, from, to, &token);
        }
        self.send(&frame, |other| other == to.0 as usize - 1);
    }

    fn send(&mut self, frame: &[u8], to: impl Fn(usize) -> bool) {
        if self.sent.len() < 2000 {
            self.sent.push(frame.to_vec());
        }
        for index in (0..self.nodes.len()).filter(|&index| to(index)) {
            self.nodes[index].handle_frame(self.now, frame);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 60, ..ProptestConfig::default() })]

    /// Sends valid frames, changed or unchanged, again at any time.
    #[test]
    fn damaged_and_old_frames_do_no_harm(
        damage in prop::collection::vec((any::<prop::sample::Index>(), 0usize..3, any::<[(prop::sample::Index, u8); 3]>(), 0u8..40, any::<bool>()), 1..200),
    ) {
        let mut ring = Ring::formed(NODES);
        for (pick, node, changes, wait, whole) in damage {
            let mut frame = pick.get(&ring.sent).clone();
            if !whole {
                for (at, byte) in changes {
                    // The first four bytes identify the frame. If they are wrong, it is refused at once.
                    let at = 4 + at.index(frame.len() - 4);
                    frame[at] = byte;
                }
            }
            ring.nodes[node].handle_frame(ring.now, &frame);
            let _ = ring.nodes[node].multicast(ring.now, Group::Services, Guarantee::Agreed, &[&[1; 3000]]);
            ring.run(u64::from(wait) / 10);
        }
        ring.run(30);
    }
}

#[test]
fn joins_with_many_nodes_do_not_overflow_the_lists() {
    let mut ring = Ring::formed(NODES);
    for chunk in 0..10u32 {
        let procs = (0..380).map(|id| NodeId(1000 + chunk * 380 + id)).collect::<Vec<_>>();
        let join = core_totem::wire::Join {
            run: None,
            nodeid: NodeId(9),
            from: NodeId(9),
            failed: procs.clone(),
            procs,
            ring_seq: 5,
        };
        let mut frame = Vec::new();
        core_totem::wire::put_join(&mut frame, &join);
        ring.nodes[0].handle_frame(ring.now, &frame);
    }
    let mut joins = 0;
    while let Some(action) = ring.nodes[0].next_action(ring.now) {
        if let Action::Multicast { frame } = action {
            joins += 1;
            assert!(frame.len() <= 33 + 4 * 2 * 384, "{}", frame.len());
        }
    }
    assert!(joins > 0);
}

/// With answers, two nodes that marked different nodes as failed would answer each other without end.
#[test]
fn a_join_without_new_nodes_is_not_answered() {
    let mut totem = Totem::new(Config::new(NodeId(1)), 0);
    totem.start(0);
    while totem.next_action(0).is_some() {}
    let procs = vec![NodeId(1), NodeId(2), NodeId(3)];
    let join = core_totem::wire::Join {
        run: None,
        nodeid: NodeId(2),
        from: NodeId(2),
        procs,
        failed: vec![NodeId(3)],
        ring_seq: 8,
    };
    let mut frame = Vec::new();
    core_totem::wire::put_join(&mut frame, &join);
    let mut answers = Vec::new();
    for _ in 0..5 {
        totem.handle_frame(MILLIS, &frame);
        let actions = std::iter::from_fn(|| totem.next_action(MILLIS));
        answers.push(actions.filter(|action| matches!(action, Action::Multicast { .. })).count());
    }
    assert_eq!(answers, [1, 0, 0, 0, 0]);
}

#[test]
fn an_own_leave_message_is_ignored() {
    let mut ring = Ring::formed(NODES);
    let join = core_totem::wire::Join {
        run: None,
        nodeid: NodeId(1),
        from: NodeId(1),
        procs: Vec::new(),
        failed: vec![NodeId(1)],
        ring_seq: ring.nodes[0].ring().seq,
    };
    let mut frame = Vec::new();
    core_totem::wire::put_join(&mut frame, &join);
    ring.nodes[0].force_gather(ring.now);
    ring.nodes[0].handle_frame(ring.now, &frame);
    ring.run(1000);
    assert!(ring.nodes.iter().all(|node| node.state() == State::Operational && node.members().len() == 3));
}

#[test]
fn the_ring_forms_again_after_invalid_sequence_numbers() {
    let mut ring = Ring::formed(NODES);
    for seq in [u64::MAX, 1 << 62, 1 << 41, 1 << 40, 1 << 39] {
        let join = core_totem::wire::Join {
            run: None,
            nodeid: NodeId(2),
            from: NodeId(2),
            procs: vec![NodeId(1), NodeId(2)],
            failed: vec![NodeId(3)],
            ring_seq: seq,
        };
        let mut frame = Vec::new();
        core_totem::wire::put_join(&mut frame, &join);
        for node in &mut ring.nodes {
            node.handle_frame(ring.now, &frame);
        }
    }
    ring.run(2000);
    assert!(ring.nodes.iter().all(|node| node.state() == State::Operational && node.members().len() == 3));
}

#[test]
fn a_recovery_begins_again_if_its_token_waits_for_no_member() {
    let forgeries: [fn(&mut Token); 2] = [|token| token.retrans_flg = true, |token| token.aru_addr = NodeId(9)];
    for (number, forgery) in forgeries.into_iter().enumerate() {
        let mut ring = Ring::formed(NODES);
        for node in &mut ring.nodes {
            node.force_gather(ring.now);
            while node.next_action(ring.now).is_some() {}
        }

        ring.forgery = Some(forgery);
        ring.run(1000);
        assert!(ring.forgery.is_none());
        for node in &ring.nodes {
            assert_eq!((node.state(), node.members().len()), (State::Operational, 3), "forgery {number}");
        }
    }
}

/// Passes a frame to a node and discards the resulting actions. Returns the node's new state.
fn state_after(ring: &mut Ring, node: usize, frame: &[u8]) -> State {
    ring.nodes[node].handle_frame(ring.now, frame);
    while ring.nodes[node].next_action(ring.now).is_some() {}
    ring.nodes[node].state()
}

#[test]
fn a_leave_message_from_the_only_peer_forms_a_ring_of_one() {
    let mut ring = Ring::formed(2);
    ring.nodes[1].leave(ring.now);
    let leave = std::iter::from_fn(|| ring.nodes[1].next_action(ring.now));
    let mut leave =
        leave.filter_map(|action| if let Action::Multicast { frame } = action { Some(frame) } else { None });
    let frame = leave.next().expect("a leave message").to_vec();
    drop(leave);
    assert_eq!(state_after(&mut ring, 0, &frame), State::Operational);
    assert_eq!(ring.nodes[0].members(), [NodeId(1)]);
}

/// Without the wait, two nodes that marked each other as failed would form rings of one without end.
#[test]
fn a_node_marked_as_failed_waits_before_it_forms_a_ring_of_one() {
    let mut ring = Ring::formed(2);
    ring.nodes[0].force_gather(ring.now);
    let (me, other) = (NodeId(1), NodeId(2));
    let ring_seq = ring.nodes[0].ring().seq;
    let join = core_totem::wire::Join {
        run: None,
        nodeid: other,
        from: other,
        procs: vec![me, other],
        failed: vec![me],
        ring_seq,
    };
    let mut frame = Vec::new();
    core_totem::wire::put_join(&mut frame, &join);
    assert_eq!(state_after(&mut ring, 0, &frame), State::Gather);
    ring.now += 50 * MILLIS;
    ring.nodes[0].handle_timeout(ring.now);
    while ring.nodes[0].next_action(ring.now).is_some() {}
    assert_eq!(ring.nodes[0].state(), State::Operational);
    assert_eq!(ring.nodes[0].members(), [me]);
}
