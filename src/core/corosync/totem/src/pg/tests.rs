use super::*;
use crate::action::Delivery;
use crate::buffer::{Bytes, Pool};
use crate::wire::MCAST_HEADER;
use core_types::{Guarantee, NodeId};
use proptest::prelude::*;
use std::collections::VecDeque;

const MTU: usize = 1382;

fn frames(sender: &mut Sender) -> Vec<Bytes> {
    send_frames(sender, usize::MAX)
}

/// Sends up to `count` frames, and returns their contents.
fn send_frames(sender: &mut Sender, count: usize) -> Vec<Bytes> {
    sender.close_open_frame();
    let send = || sender.pop().inspect(|sent| sender.record_sent(&sent.frame, sent.guarantee));
    std::iter::from_fn(send).take(count).map(|sent| sent.frame.part(MCAST_HEADER, sent.frame.len())).collect()
}

fn ready() -> (Sender, Assembler, Pool) {
    let (mut sender, mut assembler) = (Sender::new(MTU, 3000), Assembler::new());
    sender.set_syncing(false);
    assembler.set_syncing(false);
    (sender, assembler, Pool::default())
}

fn unpack(assembler: &mut Assembler, frames: &[Bytes]) -> Vec<Vec<u8>> {
    let mut out = VecDeque::<Delivery>::new();
    for frame in frames {
        assembler.unpack(NodeId(2), frame, false, &mut out).expect("well packed");
    }
    out.iter().map(|delivery| delivery.message.to_vec()).collect()
}

/// Compares two packed messages with the bytes of corosync 3.1.7 on a little-endian machine.
#[test]
fn messages_are_packed_as_by_the_reference() {
    let (mut sender, _, mut pool) = ready();
    sender.push(&mut pool, Group::Services, Guarantee::Agreed, &[b"xy", b"z"]).expect("room");
    sender.push(&mut pool, Group::Sync, Guarantee::Agreed, &[b"!"]).expect("room");
    let frames = frames(&mut sender);
    let expected = b"\0\0\0\0\0\0\x02\0\x08\0\x09\0\x01\0\x01\0axyz\x01\0\x04\0sync!";
    assert_eq!(frames.iter().map(|frame| frame.to_vec()).collect::<Vec<_>>(), [expected.to_vec()]);
}

#[test]
fn frames_in_the_other_byte_order_are_unpacked() {
    let (_, mut assembler, mut pool) = ready();
    let frame = pool.filled(|out| out.extend_from_slice(b"\0\0\0\0\0\0\0\x01\0\x07\0\x01\0\x01axy"));
    let mut out = VecDeque::new();
    assembler.unpack(NodeId(2), &frame, true, &mut out).expect("well packed");
    assert_eq!(&*out[0].message, &b"xy"[..]);
    assert!(out[0].swapped);
}

#[test]
fn a_late_receiver_skips_only_the_partial_message() {
    let (mut sender, mut assembler, mut pool) = ready();
    for body in [&vec![1; 3000][..], b"two", b"three"] {
        sender.push(&mut pool, Group::Services, Guarantee::Agreed, &[body]).expect("room");
    }
    let frames = frames(&mut sender);
    assert_eq!(frames.len(), 3);
    assert_eq!(unpack(&mut assembler, &frames[1..]), [b"two".to_vec(), b"three".to_vec()]);
}

#[test]
fn a_lost_fragment_drops_only_its_message() {
    let (mut sender, mut assembler, mut pool) = ready();
    for body in [&[1; 6000][..], b"next"] {
        sender.push(&mut pool, Group::Services, Guarantee::Agreed, &[body]).expect("room");
    }
    let mut frames = frames(&mut sender);
    frames.remove(1);
    assert_eq!(unpack(&mut assembler, &frames), [b"next".to_vec()]);
}

#[test]
fn partial_messages_of_a_node_that_left_are_dropped() {
    let (mut sender, mut assembler, mut pool) = ready();
    sender.push(&mut pool, Group::Services, Guarantee::Agreed, &[&[1; 2000]]).expect("room");
    let first = frames(&mut sender);
    assert_eq!(unpack(&mut assembler, &first[..1]), Vec::<Vec<u8>>::new());
    assembler.forget(NodeId(2));
    sender.push(&mut pool, Group::Services, Guarantee::Agreed, &[b"new"]).expect("room");
    assert_eq!(unpack(&mut assembler, &frames(&mut sender)), [b"new".to_vec()]);
}

#[test]
fn a_message_above_the_limit_is_dropped() {
    let (_, mut assembler, mut pool) = ready();
    let mut out = VecDeque::new();
    for number in 0..40u8 {
        let frame = pool.filled(|out| {
            out.extend_from_slice(&[0, 0, 0, 0, number + 1, number, 1, 0]);
            out.extend_from_slice(&60_000u16.to_ne_bytes());
            out.extend_from_slice(&[1; 60_000]);
        });
        assembler.unpack(NodeId(2), &frame, false, &mut out).expect("well packed");
    }
    let last = pool.filled(|out| out.extend_from_slice(&[0, 0, 0, 0, 0, 40, 1, 0, 1, 0, 9]));
    assembler.unpack(NodeId(2), &last, false, &mut out).expect("well packed");
    assert!(out.is_empty());
}

#[test]
fn a_restarted_message_follows_a_frame_that_resets_upstreams_receivers() {
    let (mut sender, _, mut pool) = ready();
    sender.push(&mut pool, Group::Services, Guarantee::Agreed, &[&[1; 6000]]).expect("room");
    let start = send_frames(&mut sender, 2);
    sender.restart_messages();

    assert_eq!(&*send_frames(&mut sender, 1)[0], b"\0\0\0\0\0\0\x01\0\x02\0\0\0");
    assert_eq!(send_frames(&mut sender, 2), start);
}

proptest! {
    #[test]
    fn new_members_deliver_the_same_as_old_ones(
        sizes in prop::collection::vec(0usize..9000, 1..12),
        frames_between_joins in prop::collection::vec(0usize..9, 1..8),
    ) {
        let (mut sender, mut old_member, mut pool) = ready();
        let sent: Vec<Vec<u8>> = sizes.iter().map(|&size| (0..size).map(|at| (at % 251) as u8).collect()).collect();
        for body in &sent {
            sender.push(&mut pool, Group::Services, Guarantee::Agreed, &[body]).expect("room");
        }

        let mut delivered = Vec::new();
        for count in frames_between_joins.into_iter().chain([usize::MAX]) {
            sender.restart_messages();
            let frames = send_frames(&mut sender, count);
            let messages = unpack(&mut old_member, &frames);
            prop_assert_eq!(&unpack(&mut Assembler::new(), &frames), &messages);
            delivered.extend(messages);
        }
        prop_assert_eq!(delivered, sent);
    }

    #[test]
    fn packed_messages_are_unpacked_unchanged(messages in prop::collection::vec((0usize..6000, any::<bool>()), 1..40), cut in 0usize..99) {
        let (mut sender, mut assembler, mut pool) = ready();
        let mut sent = Vec::new();
        for (index, &(size, token)) in messages.iter().enumerate() {
            let body: Vec<u8> = (0..size).map(|at| (at * 7 + index) as u8).collect();
            let (a, b) = body.split_at(cut.min(size));
            sender.push(&mut pool, Group::Services, Guarantee::Agreed, &[a, b]).expect("room");
            if token {
                sender.close_open_frame();
            }
            sent.push(body);
        }
        let frames = frames(&mut sender);
        prop_assert!(frames.iter().all(|frame| frame.len() <= MTU));
        prop_assert_eq!(unpack(&mut assembler, &frames), sent);
    }

    #[test]
    fn random_frames_are_refused_or_ignored(frames in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..64), 1..20), swapped: bool) {
        let (_, mut assembler, mut pool) = ready();
        let mut out = VecDeque::new();
        for frame in frames {
            let frame = pool.filled(|out| out.extend_from_slice(&frame));
            let _ = assembler.unpack(NodeId(2), &frame, swapped, &mut out);
        }
    }
}
