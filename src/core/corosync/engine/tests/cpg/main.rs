//! Tests of groups on several nodes: the events of their clients and their order.

mod fake;

use core_corosync_engine::cpg::exec::{self, PartialMcast};
use core_corosync_engine::service::{FlowControl, Request, Service, SyncStep};
use core_corosync_messages::cpg::ipc::{self, request};
use core_corosync_messages::cpg::{GroupName, partial};
use core_types::mar::{MessageSource, RequestHeader};
use core_types::{ConnId, CsError, NodeId, RingId};
use fake::{Net, Node, fragment, fragment_of, header_only, join, leave, mcast};
use proptest::prelude::*;
use zerocopy::{FromBytes, IntoBytes};

#[test]
fn members_on_all_nodes_receive_events_in_the_same_order() {
    let mut net = Net::new(2);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    net.join(1, 3, 300, b"other");
    net.clear_events();
    for (node, conn, text) in [(1, 2, "b"), (0, 1, "a")] {
        assert!(net.request(node, conn, &mcast(text.as_bytes())).is_none(), "a message got a reply");
    }
    assert_eq!(net.code(0, 1, &leave(100, b"g")), 1);
    net.flush();
    let seen = ["g 1:100 a", "g [2:200/0] left [1:100/2] joined []", "g 2:200 b"];
    assert_eq!(net.events(0, 1), seen[..2], "its own leave is a member's last event");
    assert_eq!(net.events(1, 2), seen);
    assert!(net.events(1, 3).is_empty());
}

#[test]
fn joins_and_leaves_return_the_codes_of_the_reference() {
    let mut net = Net::new(1);
    net.connect(0, 1);
    assert_eq!(net.code(0, 1, &leave(7, b"g")), CsError::NotExist as i32);
    assert_eq!(net.code(0, 1, &join(7, b"g", 0)), 1);
    assert_eq!(net.code(0, 1, &leave(7, b"g")), CsError::Busy as i32);
    assert_eq!(net.code(0, 1, &join(7, b"g", 0)), CsError::Exist as i32);
    net.flush();
    assert_eq!(net.code(0, 1, &join(7, b"h", 0)), CsError::Exist as i32);
    net.connect(0, 2);
    assert_eq!(net.code(0, 2, &join(7, b"g", 0)), CsError::Exist as i32, "a process joined a group twice");
    assert_eq!(net.code(0, 1, &leave(7, b"g")), 1);
    assert_eq!(net.code(0, 1, &leave(7, b"g")), CsError::NotExist as i32);
    assert_eq!(net.code(0, 1, &join(7, b"h", 0)), CsError::Busy as i32);
    net.flush();
    let mut long = join(7, b"g", 0);
    long[16..20].copy_from_slice(&129u32.to_ne_bytes());
    assert_eq!(net.code(0, 2, &long), CsError::NameTooLong as i32);
}

#[test]
fn a_process_that_has_left_can_join_any_group_with_any_connection() {
    for (conn, group) in [(1, "g"), (1, "h"), (2, "g")] {
        let mut net = Net::new(1);
        net.join(0, 1, 7, b"g");
        net.connect(0, 2);
        assert_eq!(net.code(0, 1, &leave(7, b"g")), 1);

        // libcpg repeats the request until the leave is delivered.
        let again = join(7, group.as_bytes(), 0);
        assert_eq!(net.code(0, conn, &again), CsError::Busy as i32);
        net.flush();
        net.clear_events();
        assert_eq!(net.code(0, conn, &again), 1);
        net.request(0, conn, &mcast(b"back"));
        net.flush();

        assert_eq!(
            net.events(0, conn),
            [format!("{group} [1:7/0] left [] joined [1:7/1]"), format!("{group} 1:7 back")]
        );
        assert!(net.events(0, 3 - conn).is_empty());
    }
}

#[test]
fn a_member_that_returns_during_a_long_message_gets_no_more_of_it() {
    let mut net = Net::new(2);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    for part in [partial::FIRST, partial::CONTINUED, partial::LAST] {
        assert_eq!(net.code(1, 2, &fragment_of(part, 12, b"data")), 1);
    }
    let mut fragments = std::mem::take(&mut net.nodes[1].host.sent).into_iter();
    let mut deliver_fragment = |net: &mut Net| {
        net.clear_events();
        net.nodes[1].host.sent.extend(fragments.next());
        net.flush();
        net.events(0, 1).len()
    };

    assert_eq!(deliver_fragment(&mut net), 1);
    assert_eq!(net.code(0, 1, &leave(100, b"g")), 1);
    net.flush();
    assert_eq!(deliver_fragment(&mut net), 0);
    assert_eq!(net.code(0, 1, &join(100, b"g", 0)), 1);
    net.flush();
    assert_eq!(deliver_fragment(&mut net), 0);
    assert_eq!(net.events(1, 2), ["part 3 of 12 from 2:200"]);
}

#[test]
fn the_end_of_a_process_is_reported_after_totem_was_full() {
    let mut net = Net::new(2);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    net.clear_events();
    let Node { cpg, host, .. } = &mut net.nodes[0];
    host.full = true;
    cpg.disconnected(host, ConnId(1));
    assert!(!host.timers.is_empty());
    net.flush();
    assert!(net.events(1, 2).is_empty());
    net.connect(0, 3);
    assert_eq!(net.code(0, 3, &join(100, b"g", 0)), CsError::TryAgain as i32, "joined before the leave was delivered");
    let Node { cpg, host, .. } = &mut net.nodes[0];
    host.full = false;
    cpg.timer(host, 0);
    net.flush();
    assert_eq!(net.events(1, 2), ["g [2:200/0] left [1:100/5] joined []"]);
    assert_eq!(net.code(0, 3, &join(100, b"g", 0)), 1);
}

#[test]
fn the_leave_of_a_process_that_ends_during_a_sync_is_sent_later() {
    let mut net = Net::new(2);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    net.clear_events();
    let Node { cpg, host, .. } = &mut net.nodes[0];
    host.syncing = true;
    cpg.disconnected(host, ConnId(1));
    cpg.timer(host, 0);
    assert!(host.sent.is_empty() && !host.timers.is_empty());
    host.syncing = false;
    cpg.timer(host, 0);
    net.flush();
    assert_eq!(net.events(1, 2), ["g [2:200/0] left [1:100/5] joined []"]);
}

#[test]
fn joinlists_of_an_unfinished_sync_are_discarded() {
    let mut net = Net::new(2);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    let ring = |seq| RingId { representative: NodeId(1), seq };
    let members = [NodeId(1), NodeId(2)];
    for Node { cpg, host, .. } in &mut net.nodes {
        cpg.sync_start(host, &members, &members, ring(100));
        assert_eq!(cpg.sync_process(host), SyncStep::Done);
    }
    // All joinlists arrive, but the sync does not finish. Then node 1's process leaves.
    net.flush();
    assert_eq!(net.code(0, 1, &leave(100, b"g")), 1);
    net.flush();
    net.clear_events();
    for Node { cpg, host, .. } in &mut net.nodes {
        cpg.sync_start(host, &members, &members, ring(104));
        assert_eq!(cpg.sync_process(host), SyncStep::Done);
    }
    net.flush();
    for Node { cpg, host, .. } in &mut net.nodes {
        cpg.sync_activate(host);
    }
    assert!(!net.events(1, 2).iter().any(|line| line.contains("joined [1:100")), "{:?}", net.events(1, 2));
}

#[test]
fn nodes_that_were_lost_during_an_unfinished_sync_are_reported() {
    let mut net = Net::new(2);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    net.clear_events();
    let ring = |seq| RingId { representative: NodeId(1), seq };
    let all = [NodeId(1), NodeId(2)];
    // Node 1 returns from another ring before the sync without it has finished. Then both nodes move on together.
    for transitional in [&all[1..], &all] {
        for Node { cpg, host, .. } in &mut net.nodes {
            cpg.sync_start(host, transitional, &all, ring(100));
            assert_eq!(cpg.sync_process(host), SyncStep::Done);
        }
    }
    net.flush();
    for Node { cpg, host, .. } in &mut net.nodes {
        cpg.sync_activate(host);
    }
    let seen = net.events(1, 2);
    assert!(seen.iter().any(|line| line.contains("left [1:100/3]")), "{seen:?}");
    assert!(seen.iter().any(|line| line.contains("joined [1:100/4]")), "{seen:?}");
}

#[test]
fn split_and_merged_rings_cause_one_change_for_each_group() {
    let mut net = Net::new(3);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    net.join(1, 3, 201, b"g");
    net.join(2, 4, 300, b"g");
    net.clear_events();
    net.regroup(vec![vec![0], vec![1, 2]]);
    assert_eq!(net.events(0, 1), ["g [1:100/0] left [2:200/3 2:201/3 3:300/3] joined []", "ring of [1]"]);
    let other = ["g [2:200/0 2:201/0 3:300/0] left [1:100/3] joined []", "ring of [2, 3]"];
    assert_eq!(net.events(1, 2), other);
    assert_eq!(net.events(2, 4), other);
    net.regroup(vec![vec![0, 1, 2]]);
    let all = "1:100/0 2:200/0 2:201/0 3:300/0";
    // as in the reference, the last received process comes first
    let back = format!("g [{all}] left [] joined [3:300/4 2:201/4 2:200/4]");
    assert_eq!(net.events(0, 1), [back.as_str(), "ring of [1, 2, 3]"]);
    assert_eq!(net.events(1, 2), [format!("g [{all}] left [] joined [1:100/4]").as_str(), "ring of [1, 2, 3]"]);
}

#[test]
fn a_leave_during_a_nodes_absence_is_reported_later() {
    let mut net = Net::new(2);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    net.clear_events();
    // node 1 was paused: it was in no other ring, but node 2's process has ended in the meantime
    let Node { cpg, host, .. } = &mut net.nodes[1];
    cpg.disconnected(host, ConnId(2));
    let leave = std::mem::take(&mut host.sent);
    for (id, message) in leave {
        cpg.deliver(host, id, &message, NodeId(2), false);
    }
    net.regroup(vec![vec![0, 1]]);
    assert_eq!(net.events(0, 1), ["g [1:100/0] left [2:200/5] joined []", "ring of [1, 2]"]);
}

#[test]
fn an_aborted_sync_has_no_effect() {
    let mut net = Net::new(2);
    net.join(1, 2, 200, b"g");
    let Node { cpg, host, .. } = &mut net.nodes[1];
    let all = [NodeId(1), NodeId(2)];
    cpg.sync_start(host, &all, &all, RingId { representative: NodeId(1), seq: 99 });
    host.full = true;
    assert_eq!(cpg.sync_process(host), SyncStep::Again);
    host.full = false;
    assert_eq!(cpg.sync_process(host), SyncStep::Done);
    assert_eq!(cpg.sync_process(host), SyncStep::Done);
    assert_eq!(host.sent.iter().map(|(id, _)| *id).collect::<Vec<_>>(), [5, 2], "not one downlist and one joinlist");
    net.flush();
    for Node { cpg, host, .. } in &mut net.nodes {
        cpg.sync_abort(host);
    }
    net.clear_events();
    net.regroup(vec![vec![0, 1]]);
    assert_eq!(net.events(1, 2), ["ring of [1, 2]"]);
}

#[test]
fn the_first_configuration_is_sent_on_request() {
    let mut net = Net::new(1);
    net.connect(0, 1);
    assert_eq!(net.code(0, 1, &join(100, b"g", ipc::FLAG_INITIAL_TOTEM_CONF)), 1);
    net.flush();
    assert_eq!(net.events(0, 1), ["g [1:100/0] left [] joined [1:100/1]", "ring of [1]"]);
    net.join(0, 2, 200, b"g");
    assert_eq!(net.events(0, 1).len(), 1);
}

#[test]
fn a_membership_change_interrupts_a_fragmented_message() {
    let mut net = Net::new(1);
    net.connect(0, 1);
    assert_eq!(net.code(0, 1, &fragment(partial::FIRST)), CsError::NotExist as i32);
    assert_eq!(net.code(0, 1, &join(100, b"g", 0)), 1);
    net.flush();
    net.clear_events();
    assert_eq!(net.code(0, 1, &fragment(partial::FIRST)), 1);
    assert_eq!(net.code(0, 1, &fragment(partial::CONTINUED)), 1);
    net.join(0, 2, 200, b"g");
    assert_eq!(net.code(0, 1, &fragment(partial::LAST)), CsError::Interrupt as i32);
    assert_eq!(net.code(0, 1, &fragment(partial::FIRST)), 1);
    net.flush();
    let first = "part 1 of 3000000 from 1:100";
    let events = net.events(0, 1);
    assert_eq!(events.iter().filter(|event| *event == first).count(), 2);
    assert_eq!(events.len(), 4);
}

#[test]
fn invalid_fragments_are_refused() {
    let mut net = Net::new(1);
    net.join(0, 1, 100, b"g");
    net.clear_events();
    for (part, msglen, bytes) in [(partial::FIRST, 3, b"data"), (partial::LAST, 4, b"data"), (9, 8, b"data")] {
        assert_eq!(
            net.code(0, 1, &fragment_of(part, msglen, bytes)),
            CsError::InvalidParam as i32,
            "{part} of {msglen}"
        );
    }
    assert_eq!(net.code(0, 1, &fragment_of(partial::FIRST, 8, b"whole")), 1);
    net.nodes[0].host.full = true;
    assert_ne!(net.code(0, 1, &fragment_of(partial::LAST, 8, b"one")), 1);
    net.nodes[0].host.full = false;
    assert_eq!(net.code(0, 1, &fragment_of(partial::LAST, 8, b"one")), 1, "refused the same fragment with room");
    net.flush();
    assert_eq!(net.events(0, 1), ["part 1 of 8 from 1:100", "part 3 of 8 from 1:100"]);
}

#[test]
fn invalid_fragments_from_other_nodes_are_not_delivered() {
    let mut net = Net::new(2);
    net.join(0, 1, 100, b"g");
    net.join(1, 2, 200, b"g");
    net.clear_events();
    let mut send = |pid, part, msglen, bytes: &[u8]| {
        let source = MessageSource::new(2, 2);
        let group = GroupName::new(b"g").unwrap();
        let head = PartialMcast::new(group, pid, source, msglen, bytes.len() as u32, part);
        let header = RequestHeader::new(0, size_of::<RequestHeader>() + size_of::<PartialMcast>() + bytes.len());
        let message = [header.as_bytes(), head.as_bytes(), bytes].concat();
        let Node { cpg, host, .. } = &mut net.nodes[0];
        cpg.deliver(host, exec::message::PARTIAL_MCAST, &message, NodeId(2), false);
        net.events(0, 1)
    };
    assert_eq!(send(200, partial::FIRST, 8, b"more"), ["part 1 of 8 from 2:200"]);
    assert_eq!(send(200, partial::CONTINUED, 8, b"than fits"), [""; 0]);
    assert_eq!(send(200, partial::LAST, 8, b"more"), [""; 0], "delivered the end of a dropped message");
    assert_eq!(send(300, partial::FIRST, 8, b"more"), [""; 0], "delivered a message of a process outside the group");
    assert_eq!(send(200, partial::FIRST, 8, b"more"), ["part 1 of 8 from 2:200"]);
    assert_eq!(send(200, partial::LAST, 8, b"more"), ["part 3 of 8 from 2:200"]);
}

#[test]
fn long_lists_are_split_to_fit_clients() {
    let mut net = Net::new(2);
    net.join(0, 1, 1, b"g");
    for pid in 0..300 {
        net.join(1, 1000 + pid, 1000 + pid as u32, b"g");
    }
    net.clear_events();
    net.regroup(vec![vec![0], vec![1]]);
    let count = |list: &str| list.split_whitespace().count();
    let changes: Vec<String> = net.events(0, 1).into_iter().filter(|event| event.starts_with("g ")).collect();
    let lists: Vec<Vec<_>> = changes.iter().map(|event| event.split(['[', ']']).map(count).collect()).collect();
    // the numbers of members and of processes that left
    assert_eq!(lists.iter().map(|lists| (lists[1], lists[3])).collect::<Vec<_>>(), [(1, 128), (1, 128), (1, 44)]);
    let request = ipc::MembershipRequest {
        header: RequestHeader::new(request::MEMBERSHIP, size_of::<ipc::MembershipRequest>()),
        group: GroupName::new(b"g").unwrap(),
    };
    let reply = net.request(1, 1000, request.as_bytes()).unwrap();
    assert_eq!(ipc::MembershipResponse::read_from_bytes(&reply).unwrap().count, 128);
}

#[test]
fn a_leave_with_the_name_of_another_group_sends_no_event() {
    let mut net = Net::new(1);
    for (conn, pid, group) in [(1, 100, b"g"), (2, 200, b"g"), (3, 300, b"h"), (4, 200, b"h")] {
        net.join(0, conn, pid, group);
    }
    net.clear_events();
    assert_eq!(net.code(0, 1, &leave(300, b"h")), 1);
    net.flush();
    assert_eq!([1, 2, 3].map(|conn| net.events(0, conn)), [const { Vec::<String>::new() }; 3]);
    assert_eq!(net.code(0, 1, &leave(100, b"g")), CsError::NotExist as i32);
    assert_eq!(
        net.code(0, 1, &join(100, b"h", 0)),
        CsError::Exist as i32,
        "libcpg would repeat a busy request forever"
    );
    let Node { cpg, host, .. } = &mut net.nodes[0];
    cpg.disconnected(host, ConnId(1));
    net.flush();
    assert_eq!(net.events(0, 2), ["g [1:200/0] left [1:100/5] joined []"], "the process is still a member");
    assert_eq!(net.code(0, 2, &leave(200, b"h")), 1);
    net.flush();
    assert_eq!(
        net.events(0, 3),
        ["h [1:300/0] left [1:200/2] joined []"],
        "no leave by another connection of the process"
    );
}

#[test]
fn a_message_without_room_disconnects_its_sender() {
    let mut net = Net::new(1);
    net.join(0, 1, 100, b"g");
    net.nodes[0].host.full = true;
    assert!(net.request(0, 1, &mcast(b"lost")).is_none());
    assert!(net.nodes[0].host.ended.contains(&ConnId(1)));
    let requests = net.nodes[0].cpg.requests();
    assert_eq!(requests[request::MCAST as usize], FlowControl::Deferrable);
    assert_eq!(requests.len(), 13);
}

#[test]
fn a_finalized_connection_gets_no_events_and_leaves_at_its_end() {
    let mut net = Net::new(1);
    net.join(0, 1, 100, b"g");
    net.join(0, 2, 200, b"g");
    net.clear_events();
    assert_eq!(net.code(0, 1, &header_only(request::FINALIZE)), 1);
    net.request(0, 2, &mcast(b"x"));
    net.flush();
    assert!(net.events(0, 1).is_empty());
    let Node { cpg, host, .. } = &mut net.nodes[0];
    cpg.disconnected(host, ConnId(1));
    net.flush();
    assert_eq!(net.events(0, 2), ["g 1:200 x", "g [1:200/0] left [1:100/5] joined []"]);
}

fn start_iteration(net: &mut Net, conn: u64, kind: u32, group: &[u8]) -> u64 {
    let request = ipc::IterationInitializeRequest::new(kind, GroupName::new(group).unwrap());
    let reply = net.request(0, conn, request.as_bytes()).unwrap();
    ipc::IterationInitializeResponse::read_from_bytes(&reply).unwrap().handle
}

fn next(net: &mut Net, conn: u64, handle: u64) -> Result<String, i32> {
    let header = RequestHeader::new(request::ITERATION_NEXT, size_of::<ipc::IterationRequest>());
    let reply = net.request(0, conn, ipc::IterationRequest { header, handle }.as_bytes()).unwrap();
    let next = ipc::IterationNextResponse::read_from_bytes(&reply).unwrap();
    let found = || format!("{} {}:{}", next.group, next.nodeid, next.pid);
    if next.header.error == 1 { Ok(found()) } else { Err(next.header.error) }
}

#[test]
fn iterations_have_the_order_of_the_reference() {
    let mut net = Net::new(1);
    for (conn, pid, group) in [(1, 10, "a"), (2, 11, "b"), (3, 12, "a"), (4, 13, "a")] {
        net.join(0, conn, pid, group.as_bytes());
    }
    let all = start_iteration(&mut net, 1, ipc::iteration::ALL, b"");
    let shown: Vec<String> = std::iter::from_fn(|| next(&mut net, 1, all).ok()).collect();
    assert_eq!(shown, ["b 1:11", "a 1:10", "a 1:13", "a 1:12"]);
    assert_eq!(next(&mut net, 1, all).unwrap(), "b 1:11", "the iteration did not start again");
    let names = start_iteration(&mut net, 1, ipc::iteration::NAME_ONLY, b"");
    let shown: Vec<String> = std::iter::from_fn(|| next(&mut net, 1, names).ok()).collect();
    assert_eq!(shown, ["b 0:0", "a 0:0"]);
    assert_eq!(next(&mut net, 2, names), Err(CsError::Library as i32), "used the iteration of another connection");
    let one = start_iteration(&mut net, 1, ipc::iteration::ONE_GROUP, b"b");
    assert_eq!(next(&mut net, 1, one).unwrap(), "b 1:11");
    assert_eq!(next(&mut net, 1, one), Err(CsError::NoSections as i32));
    let handles: Vec<u64> = (0..300).map(|_| start_iteration(&mut net, 1, ipc::iteration::ALL, b"")).collect();
    assert_eq!(handles.iter().filter(|&&handle| handle != 0).count(), 253, "not 256 iterations in all");
}

#[test]
fn a_buffer_is_sent_and_closed_with_its_connection() {
    let mut net = Net::new(1);
    net.join(0, 1, 100, b"g");
    net.clear_events();
    let (head, path) = (size_of::<ipc::ZcHeader>(), b"/dev/shm/buffer");
    let files = net.nodes[0].files.clone();
    files.borrow_mut().shareable.insert(path.to_vec(), [&[0; 16][..], &mcast(b"shared")].concat());
    let header = RequestHeader::new(request::ZC_ALLOC, size_of::<ipc::ZcAllocRequest>());
    let mut alloc = ipc::ZcAllocRequest { header, map_size: 56, path: [0; 128] };
    alloc.path[..path.len()].copy_from_slice(path);
    assert_eq!(net.code(0, 1, alloc.as_bytes()), 1);
    assert_eq!(net.code(0, 1, alloc.as_bytes()), CsError::NotExist as i32, "the file still has its name");
    let (buffer, file) =
        files.borrow_mut().open.first_key_value().map(|(&buffer, file)| (buffer, file.clone())).unwrap();
    let written = ipc::ZcHeader::read_from_bytes(&file[..head]).unwrap();
    assert_eq!(written.server_address, buffer);
    let header = RequestHeader::new(request::ZC_EXECUTE, size_of::<ipc::ZcExecuteRequest>());
    let execute = |server_address| ipc::ZcExecuteRequest { header, server_address }.as_bytes().to_vec();
    assert_eq!(net.code(0, 1, &execute(buffer)), 1);
    net.flush();
    assert_eq!(net.events(0, 1), ["g 1:100 shared"]);
    assert_eq!(net.code(0, 1, &execute(buffer + 1)), CsError::InvalidParam as i32);
    files.borrow_mut().open.get_mut(&buffer).unwrap()[head + 32..head + 36].copy_from_slice(&7000u32.to_ne_bytes());
    assert_eq!(net.code(0, 1, &execute(buffer)), CsError::InvalidParam as i32, "sent a message longer than the buffer");
    let Node { cpg, host, .. } = &mut net.nodes[0];
    cpg.disconnected(host, ConnId(1));
    assert!(files.borrow().open.is_empty());
}

proptest! {
    #[test]
    fn random_requests_get_one_reply_and_random_messages_do_no_harm(
        requests in prop::collection::vec((0i32..14, prop::collection::vec(any::<u8>(), 0..300)), 1..30),
        messages in prop::collection::vec((0u16..9, any::<bool>(), prop::collection::vec(any::<u8>(), 0..700)), 1..30),
    ) {
        let mut net = Net::new(2);
        net.join(0, 1, 100, b"g");
        for (id, body) in requests {
            let header = RequestHeader::new(id, size_of::<RequestHeader>() + body.len());
            let reply = net.request(0, 1, &[header.as_bytes(), &body].concat());
            prop_assert_eq!(reply.is_some(), id != request::MCAST);
        }
        for (id, swapped, body) in messages {
            let message = [RequestHeader::new(0, 16 + body.len()).as_bytes(), &body].concat();
            let Node { cpg, host, .. } = &mut net.nodes[1];
            cpg.deliver(host, id, &message, NodeId(1), swapped);
            cpg.deliver(host, id, &body, NodeId(1), swapped);
        }
        net.regroup(vec![vec![0, 1]]);
    }
}

#[test]
fn the_daemon_learns_whether_dlm_runs_on_any_node() {
    let mut net = Net::new(2);
    net.join(1, 1, 100, b"other");
    net.join(1, 2, 200, b"dlm:controld\0");
    assert_eq!(net.nodes[0].host.requests, [Request::NeedDirectPaths(true)]);
    net.regroup(vec![vec![0], vec![1]]);
    assert_eq!(net.nodes[0].host.requests.last(), Some(&Request::NeedDirectPaths(false)));
}
